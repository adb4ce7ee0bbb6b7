//! The released encodings of client requests.
//!
//! `ClientMetadata` carries eight types: a put with options and a register request after a marker, and six as JSON, which are told apart
//! by trying each. A node that predates one answers `invalid_request` at once. `ClientStatus` carries three, by the fields that are set.

use bytes::Bytes;
use stormglass_metadata::compat as metadata;
use stormglass_protocol::outcome::Error;
use stormglass_protocol::wire::{Body, ClientMetadata, ClientStatus};

use super::batches::{GetBatch, PutBatch};
use crate::requests::{IndexStatus, NodeStatus, Payload, Put, Request, SystemTable, WriteOptions, json};

const PUT: &[u8] = b"\0put";
const REGISTER: &[u8] = b"\0register";

/// Returns the request itself if it has always been typed.
pub(crate) fn encode(request: Request, timeout_micros: u64) -> Result<Body, Box<Request>> {
    let carried = |request| Body::ClientMetadata(ClientMetadata { request, timeout_micros });
    Ok(match request {
        Request::Get(get) => Body::ClientGet(get),
        Request::Put(put) if put.options == WriteOptions::default() => Body::ClientPut(put.message),
        Request::Put(put) => carried([PUT, &put.into_bytes()].concat().into()),
        Request::Delete(delete) => Body::ClientDelete(delete),
        Request::Change(change) => Body::ClientChange(change),
        Request::Register(request) if request.command.feature().is_none() => {
            carried([REGISTER, &request.into_bytes()].concat().into())
        }
        Request::Scan(scan) => Body::ClientScan(scan),
        Request::Cells(cells) => Body::ClientCells(cells),
        Request::GetBatch(batch) => carried(json(&GetBatch::from(batch))),
        Request::PutBatch(batch) => carried(json(&PutBatch::from(batch))),
        Request::Metadata(request) => carried(metadata::encode_request(*request)),
        Request::NodeStatus(NodeStatus { probe_micros }) => {
            Body::ClientStatus(ClientStatus { patience_micros: probe_micros, ..Default::default() })
        }
        Request::IndexStatus(IndexStatus { keyspace }) => {
            Body::ClientStatus(ClientStatus { indexes_of: keyspace, ..Default::default() })
        }
        Request::MigrationReport(request) => carried(json(&request)),
        Request::SystemTable(SystemTable { table, key, keyspace }) => {
            Body::ClientStatus(ClientStatus { table, key, keyspace, ..Default::default() })
        }
        Request::Hot(hot) => Body::ClientHot(hot),
        Request::Repair(repair) => Body::ClientRepair(repair),
        Request::NodeBackup(backup) => Body::ClientBackup(backup),
        Request::ClusterBackup(request) => carried(json(&request)),
        Request::Maintenance(request) => carried(json(&request)),

        newer => return Err(Box::new(newer)),
    })
}

/// Returns the request and the timeout that it asks for, in microseconds.
pub(crate) fn decode(body: Body) -> Result<(Request, u64), Error> {
    let (timeout_micros, request) = match body {
        Body::ClientGet(get) => (get.timeout_micros, Request::Get(get)),
        Body::ClientPut(put) => {
            (put.timeout_micros, Request::Put(Put { message: put, options: WriteOptions::default() }))
        }
        Body::ClientDelete(delete) => (delete.timeout_micros, Request::Delete(delete)),
        Body::ClientChange(change) => (change.timeout_micros, Request::Change(change)),
        Body::ClientScan(scan) => (scan.timeout_micros, Request::Scan(scan)),
        Body::ClientCells(cells) => (cells.timeout_micros, Request::Cells(cells)),
        Body::ClientMetadata(carrier) => (carrier.timeout_micros, decode_carried(&carrier.request)?),
        Body::ClientStatus(status) => (0, decode_status(status)),
        Body::ClientHot(hot) => (0, Request::Hot(hot)),
        Body::ClientRepair(repair) => (0, Request::Repair(repair)),
        Body::ClientBackup(backup) => (0, Request::NodeBackup(backup)),
        _ => return Err(Error::invalid_request("this message type is not a client request")),
    };
    Ok((request, timeout_micros))
}

fn decode_carried(bytes: &Bytes) -> Result<Request, Error> {
    if bytes.starts_with(REGISTER) {
        let request = Payload::from_bytes(bytes.slice(REGISTER.len()..));
        return request.map(Request::Register).ok_or_else(|| Error::invalid_request("malformed request for a key"));
    }
    if bytes.starts_with(PUT) {
        let put = Payload::from_bytes(bytes.slice(PUT.len()..));
        return put.map(Request::Put).ok_or_else(|| Error::invalid_request("malformed put"));
    }
    (serde_json::from_slice(bytes).map(|batch: PutBatch| Request::PutBatch(batch.into())))
        .or_else(|_| serde_json::from_slice(bytes).map(|batch: GetBatch| Request::GetBatch(batch.into())))
        .or_else(|_| serde_json::from_slice(bytes).map(Request::ClusterBackup))
        .or_else(|_| serde_json::from_slice(bytes).map(Request::Maintenance))
        .or_else(|_| serde_json::from_slice(bytes).map(Request::MigrationReport))
        .or_else(|_| metadata::decode_request(bytes).map(|request| Request::Metadata(Box::new(request))))
        .map_err(|error| Error::invalid_request(format!("malformed request: {error}")))
}

fn decode_status(ClientStatus { patience_micros, indexes_of, table, key, keyspace }: ClientStatus) -> Request {
    if !indexes_of.is_empty() {
        Request::IndexStatus(IndexStatus { keyspace: indexes_of })
    } else if !table.is_empty() {
        Request::SystemTable(SystemTable { table, key, keyspace })
    } else {
        Request::NodeStatus(NodeStatus { probe_micros: patience_micros })
    }
}
