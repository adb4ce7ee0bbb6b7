//! Requests from operators and monitoring, with their replies.
//! Three of them share the wire message `ClientStatus`, and are told apart by the fields that are set.

use bytes::Bytes;
use serde_json::Value;

use super::{JsonRpc, Rpc, json_body, json_reply, malformed};
use crate::backup::{BackupReply, BackupRequest};
use crate::compat::metadata::encode_request;
use crate::maintenance::{MaintenanceReply, MaintenanceRequest};
use crate::metadata::{Answer, command};
use crate::outcome::{Error, ErrorCode};
use crate::wire::{
    BackupState, Body, ClientBackup, ClientHot, ClientRepair, ClientReply, ClientStatus, DocumentReply, Fact, HotState,
    IndexState, MigrationState, RepairState,
};

impl Rpc for command::Request {
    type Reply = Answer;

    fn into_body(self, timeout_micros: u64) -> Body {
        Body::ClientMetadata(crate::wire::ClientMetadata { request: encode_request(self), timeout_micros })
    }

    fn encode(answer: Answer) -> ClientReply {
        json_reply(&answer)
    }

    fn decode(reply: ClientReply) -> Result<Answer, Error> {
        serde_json::from_slice(&reply.metadata).map_err(|_| malformed())
    }
}

impl JsonRpc for MaintenanceRequest {
    type Reply = MaintenanceReply;
}

/// Asks for a node's status entries.
pub(crate) struct NodeStatus {
    /// The timeout for checking whether the node can write, in microseconds; 0 to skip the check.
    pub(crate) probe_micros: u64,
}

impl Rpc for NodeStatus {
    type Reply = Vec<Fact>;

    fn into_body(self, _: u64) -> Body {
        Body::ClientStatus(ClientStatus { patience_micros: self.probe_micros, ..Default::default() })
    }

    fn encode(facts: Vec<Fact>) -> ClientReply {
        ClientReply { facts, ..Default::default() }
    }

    fn decode(reply: ClientReply) -> Result<Vec<Fact>, Error> {
        Ok(reply.facts)
    }
}

/// Asks for the progress of a keyspace's indexes and migration on one node.
pub(crate) struct IndexStatus {
    pub(crate) keyspace: String,
}

impl Rpc for IndexStatus {
    type Reply = (Vec<IndexState>, Option<MigrationState>);

    fn into_body(self, _: u64) -> Body {
        Body::ClientStatus(ClientStatus { indexes_of: self.keyspace, ..Default::default() })
    }

    fn encode((indexes, migration): Self::Reply) -> ClientReply {
        ClientReply {
            documents: DocumentReply { indexes, migration, ..Default::default() }.boxed(),
            ..Default::default()
        }
    }

    fn decode(reply: ClientReply) -> Result<Self::Reply, Error> {
        Ok(reply.documents.map(|documents| (documents.indexes, documents.migration)).unwrap_or_default())
    }
}

/// Asks for the rows of a system table.
pub(crate) struct SystemTable {
    pub(crate) table: String,
    /// For tables that are about one key.
    pub(crate) key: Bytes,
    pub(crate) keyspace: String,
}

impl Rpc for SystemTable {
    /// The table's name and rows.
    type Reply = (String, Vec<Value>);

    fn into_body(self, _: u64) -> Body {
        let Self { table, key, keyspace } = self;
        Body::ClientStatus(ClientStatus { table, key, keyspace, ..Default::default() })
    }

    fn encode((name, rows): Self::Reply) -> ClientReply {
        ClientReply { facts: vec![Fact { name, value: Value::Array(rows).to_string() }], ..Default::default() }
    }

    fn decode(reply: ClientReply) -> Result<Self::Reply, Error> {
        // A node without system tables replies with all its status entries.
        let Ok([Fact { name, value }]) = <[Fact; 1]>::try_from(reply.facts) else {
            let reason = "this node's version has no system tables; upgrade it";
            return Err(Error::not_applied(ErrorCode::UpgradeRequired, reason));
        };
        Ok((name, serde_json::from_str(&value).map_err(|_| malformed())?))
    }
}

impl Rpc for ClientHot {
    type Reply = HotState;

    fn into_body(self, _: u64) -> Body {
        Body::ClientHot(self)
    }

    fn encode(state: HotState) -> ClientReply {
        ClientReply { hot: Some(Box::new(state)), ..Default::default() }
    }

    fn decode(reply: ClientReply) -> Result<HotState, Error> {
        Ok(*reply.hot.ok_or_else(malformed)?)
    }
}

impl Rpc for ClientRepair {
    type Reply = RepairState;

    fn into_body(self, _: u64) -> Body {
        Body::ClientRepair(self)
    }

    fn encode(state: RepairState) -> ClientReply {
        ClientReply { repair: Some(Box::new(state)), ..Default::default() }
    }

    fn decode(reply: ClientReply) -> Result<RepairState, Error> {
        Ok(*reply.repair.ok_or_else(malformed)?)
    }
}

impl Rpc for ClientBackup {
    type Reply = BackupState;

    fn into_body(self, _: u64) -> Body {
        Body::ClientBackup(self)
    }

    fn encode(state: BackupState) -> ClientReply {
        ClientReply { backup: Some(state), ..Default::default() }
    }

    fn decode(reply: ClientReply) -> Result<BackupState, Error> {
        reply.backup.ok_or_else(malformed)
    }
}

impl Rpc for BackupRequest {
    type Reply = (BackupReply, BackupState);

    fn into_body(self, timeout_micros: u64) -> Body {
        json_body(&self, timeout_micros)
    }

    fn encode((reply, state): Self::Reply) -> ClientReply {
        ClientReply { backup: Some(state), ..json_reply(&reply) }
    }

    fn decode(reply: ClientReply) -> Result<Self::Reply, Error> {
        serde_json::from_slice(&reply.metadata).ok().zip(reply.backup).ok_or_else(malformed)
    }
}
