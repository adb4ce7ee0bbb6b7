//! Requests from monitoring and administration, with their typed payloads.
//! Their handlers are in the node's `service/monitor.rs`, `service/system_tables.rs` and `service/admin.rs`.

use bytes::Bytes;
use stormglass_metadata as metadata;
use stormglass_metadata::Answer;

use super::Payload;
use super::payload::{json_payloads, protobuf_payloads};
use crate::api::maintenance::{MaintenanceReply, MaintenanceRequest};
use crate::wire::{self, Fact, IndexState, MigrationState};

protobuf_payloads!(NodeStatus, EncodedFacts, IndexStatus, EncodedIndexes, SystemTable);
protobuf_payloads!(wire::ClientHot, wire::HotState, wire::ClientRepair, wire::RepairState);
json_payloads!(Box<metadata::Request>, Answer, MaintenanceRequest, MaintenanceReply, (String, Vec<serde_json::Value>));

/// Asks for a node's status entries.
#[derive(Clone, PartialEq, prost::Message)]
pub struct NodeStatus {
    /// The timeout for checking whether the node can write, in microseconds; 0 to skip the check.
    #[prost(uint64, tag = "1")]
    pub probe_micros: u64,
}

#[derive(Clone, PartialEq, prost::Message)]
struct EncodedFacts {
    #[prost(message, repeated, tag = "1")]
    facts: Vec<Fact>,
}

impl Payload for Vec<Fact> {
    fn into_bytes(self) -> Bytes {
        EncodedFacts { facts: self }.into_bytes()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        Some(EncodedFacts::from_bytes(bytes)?.facts)
    }
}

/// Asks for the progress of a keyspace's indexes and migration on one node.
#[derive(Clone, PartialEq, prost::Message)]
pub struct IndexStatus {
    #[prost(string, tag = "1")]
    pub keyspace: String,
}

#[derive(Clone, PartialEq, prost::Message)]
struct EncodedIndexes {
    #[prost(message, repeated, tag = "1")]
    indexes: Vec<IndexState>,
    #[prost(message, optional, tag = "2")]
    migration: Option<MigrationState>,
}

impl Payload for (Vec<IndexState>, Option<MigrationState>) {
    fn into_bytes(self) -> Bytes {
        let (indexes, migration) = self;
        EncodedIndexes { indexes, migration }.into_bytes()
    }

    fn from_bytes(bytes: Bytes) -> Option<Self> {
        let EncodedIndexes { indexes, migration } = Payload::from_bytes(bytes)?;
        Some((indexes, migration))
    }
}

/// Asks for the rows of a system table.
#[derive(Clone, PartialEq, prost::Message)]
pub struct SystemTable {
    #[prost(string, tag = "1")]
    pub table: String,
    /// For tables that are about one key.
    #[prost(bytes = "bytes", tag = "2")]
    pub key: Bytes,
    #[prost(string, tag = "3")]
    pub keyspace: String,
}
