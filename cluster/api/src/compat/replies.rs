//! The released encoding of replies. One `ClientReply` serves all requests, so only the request's type says how to read it.
//!
//! Expiry times and system tables travel as facts. `metadata` holds JSON, or the error of a register request after a letter.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use stormglass_model::documents::DocumentError;
use stormglass_model::versioning::{Expires, Stamp};
use stormglass_protocol::outcome::{Error, ErrorCode};
use stormglass_protocol::wire::{self, ClientReply, DocumentReply, Fact, KeyValue, Report, Version};

use super::batches::{GetItemReply, PutItemReply};
use crate::requests::{ChangeReply, GetReply, Kind, RegisterReply, Reply, ScanReply, WriteReply, json, malformed};

pub(crate) fn encode(result: Result<Reply, Error>, report: Option<Report>) -> ClientReply {
    let failed = |error: Error| ClientReply { failure: Some(error.to_wire()), ..Default::default() };
    ClientReply { report, ..result.and_then(encode_reply).unwrap_or_else(failed) }
}

fn encode_reply(reply: Reply) -> Result<ClientReply, Error> {
    let carried = |metadata| ClientReply { metadata, ..Default::default() };
    Ok(match reply {
        Reply::Get(get) => encode_get(get),
        Reply::Put(written) | Reply::Delete(written) | Reply::Change(ChangeReply::Applied(written)) => {
            encode_write(written)
        }
        Reply::Change(ChangeReply::Differs(current)) | Reply::Register(RegisterReply::Current(current)) => {
            ClientReply { differs: true, ..encode_get(current) }
        }
        Reply::Register(RegisterReply::Applied(written, value)) => ClientReply { value, ..encode_write(written) },
        Reply::Register(RegisterReply::Inapplicable(error)) => carried(
            match error {
                DocumentError::Malformed(why) => format!("m{why}"),
                DocumentError::Conflict(why) => format!("c{why}"),
                DocumentError::TooLarge(why) => format!("l{why}"),
            }
            .into(),
        ),
        Reply::Scan(ScanReply { rows, next, cost }) => {
            let facts = expiry_facts(rows.iter().map(|(.., expires)| *expires));
            let rows = rows.into_iter().map(|(key, value, _)| KeyValue { key, value }).collect();
            let documents = DocumentReply { query_cost: cost, ..Default::default() }.boxed();
            ClientReply { rows, next: next.unwrap_or_default(), documents, facts, ..Default::default() }
        }
        Reply::Cells(page) => ClientReply { cells: Some(page), ..Default::default() },
        Reply::GetBatch(items) => {
            let items: Vec<Option<Result<GetItemReply, _>>> =
                items.into_iter().map(|item| item.map(encode_item)).collect();
            carried(json(&items))
        }
        Reply::PutBatch(items) => {
            let items: Vec<Result<PutItemReply, _>> = items.into_iter().map(encode_item).collect();
            carried(json(&items))
        }
        Reply::Metadata(answer) => carried(json(&answer)),
        Reply::NodeStatus(facts) => ClientReply { facts, ..Default::default() },
        Reply::IndexStatus((indexes, migration)) => ClientReply {
            documents: DocumentReply { indexes, migration, ..Default::default() }.boxed(),
            ..Default::default()
        },
        Reply::MigrationReport(report) => carried(json(&report)),
        Reply::SystemTable((name, rows)) => {
            ClientReply { facts: vec![Fact { name, value: Value::Array(rows).to_string() }], ..Default::default() }
        }
        Reply::Hot(state) => ClientReply { hot: Some(Box::new(state)), ..Default::default() },
        Reply::Repair(state) => ClientReply { repair: Some(Box::new(state)), ..Default::default() },
        Reply::NodeBackup(state) => ClientReply { backup: Some(state), ..Default::default() },
        Reply::ClusterBackup((reply, state)) => ClientReply { backup: Some(state), ..carried(json(&reply)) },
        Reply::Maintenance(reply) => carried(json(&reply)),
        _ => return Err(malformed()),
    })
}

pub(crate) fn decode(kind: Kind, mut reply: ClientReply) -> Result<Reply, Error> {
    if let Some(failure) = reply.failure.take() {
        return Err(Error::from_wire(failure));
    }
    Ok(match kind {
        Kind::Get => Reply::Get(decode_get(reply)?),
        Kind::Put => Reply::Put(decode_write(reply)?),
        Kind::Delete => Reply::Delete(decode_write(reply)?),
        Kind::Change if reply.differs => Reply::Change(ChangeReply::Differs(decode_get(reply)?)),
        Kind::Change => Reply::Change(ChangeReply::Applied(decode_write(reply)?)),
        Kind::Register => Reply::Register(decode_register(reply)?),
        Kind::Scan => {
            let expiries = expiries(&reply.facts, reply.rows.len())?;
            let rows =
                reply.rows.into_iter().zip(expiries).map(|(row, expires)| (row.key, row.value, expires)).collect();
            let cost = reply.documents.and_then(|documents| documents.query_cost);
            Reply::Scan(ScanReply { rows, next: Some(reply.next).filter(|next| !next.is_empty()), cost })
        }
        Kind::Cells => Reply::Cells(reply.cells.ok_or_else(malformed)?),
        Kind::GetBatch => {
            let items: Vec<Option<Result<GetItemReply, ItemFailure>>> = parse(&reply.metadata)?;
            Reply::GetBatch(items.into_iter().map(|item| item.map(decode_item)).collect())
        }
        Kind::PutBatch => {
            let items: Vec<Result<PutItemReply, ItemFailure>> = parse(&reply.metadata)?;
            Reply::PutBatch(items.into_iter().map(decode_item).collect())
        }
        Kind::Metadata => Reply::Metadata(parse(&reply.metadata)?),
        Kind::NodeStatus => Reply::NodeStatus(reply.facts),
        Kind::IndexStatus => Reply::IndexStatus(
            reply.documents.map(|documents| (documents.indexes, documents.migration)).unwrap_or_default(),
        ),
        Kind::MigrationReport => Reply::MigrationReport(parse(&reply.metadata)?),
        Kind::SystemTable => {
            // A node without system tables replies with all its status entries.
            let Ok([Fact { name, value }]) = <[Fact; 1]>::try_from(reply.facts) else {
                return Err(Error::not_applied(
                    ErrorCode::UpgradeRequired,
                    "this node's version has no system tables; upgrade it",
                ));
            };
            Reply::SystemTable((name, parse(value.as_bytes())?))
        }
        Kind::Hot => Reply::Hot(*reply.hot.ok_or_else(malformed)?),
        Kind::Repair => Reply::Repair(*reply.repair.ok_or_else(malformed)?),
        Kind::NodeBackup => Reply::NodeBackup(reply.backup.ok_or_else(malformed)?),
        Kind::ClusterBackup => Reply::ClusterBackup((parse(&reply.metadata)?, reply.backup.ok_or_else(malformed)?)),
        Kind::Maintenance => Reply::Maintenance(parse(&reply.metadata)?),
        _ => return Err(malformed()),
    })
}

fn parse<T: DeserializeOwned>(json: &[u8]) -> Result<T, Error> {
    serde_json::from_slice(json).map_err(|_| malformed())
}

fn encode_get(GetReply { value, version, siblings, revision, expires }: GetReply) -> ClientReply {
    let documents = DocumentReply { shape: revision, ..Default::default() }.boxed();
    ClientReply {
        value,
        version: version.map(Into::into),
        siblings,
        documents,
        facts: expiry_facts([expires]),
        ..Default::default()
    }
}

fn decode_get(ClientReply { value, version, siblings, documents, facts, .. }: ClientReply) -> Result<GetReply, Error> {
    let revision = documents.map_or(0, |documents| documents.shape);
    Ok(GetReply { value, version: stamp(version)?, siblings, revision, expires: expiries(&facts, 1)?[0] })
}

fn encode_write(WriteReply { version, warnings }: WriteReply) -> ClientReply {
    let documents = DocumentReply { warnings, ..Default::default() }.boxed();
    ClientReply { version: Some(version.into()), documents, ..Default::default() }
}

fn decode_write(ClientReply { version, documents, .. }: ClientReply) -> Result<WriteReply, Error> {
    let warnings = documents.map(|documents| documents.warnings).unwrap_or_default();
    Ok(WriteReply { version: stamp(version)?.ok_or_else(malformed)?, warnings })
}

fn decode_register(mut reply: ClientReply) -> Result<RegisterReply, Error> {
    if let Some((letter, why)) = reply.metadata.split_first() {
        let why = String::from_utf8_lossy(why).into_owned();
        return Ok(RegisterReply::Inapplicable(match letter {
            b'c' => DocumentError::Conflict(why),
            b'l' => DocumentError::TooLarge(why),
            _ => DocumentError::Malformed(why),
        }));
    }
    if reply.differs {
        return decode_get(reply).map(RegisterReply::Current);
    }
    let value = reply.value.take();
    Ok(RegisterReply::Applied(decode_write(reply)?, value))
}

/// The error of one item of a batch. Its reason always ends with the code.
#[derive(Serialize, Deserialize)]
struct ItemFailure {
    unknown: bool,
    kind: u32,
    reason: String,
}

fn encode_item<T>(item: Result<impl Into<T>, Error>) -> Result<T, ItemFailure> {
    item.map(Into::into).map_err(|error| {
        let message = Error::from_wire(error.to_wire()).message;
        ItemFailure { unknown: error.is_unknown(), kind: error.kind.to_wire(), reason: error.code.attach(&message) }
    })
}

fn decode_item<T>(item: Result<impl Into<T>, ItemFailure>) -> Result<T, Error> {
    item.map(Into::into).map_err(|ItemFailure { unknown, kind, reason }| {
        Error::from_wire(wire::Failure { certainly_not_applied: !unknown, kind, reason })
    })
}

/// Each expiry time is a fact that is named after the position of its value.
fn expiry_facts(expiries: impl IntoIterator<Item = Expires>) -> Vec<Fact> {
    let fact = |(position, expires): (usize, Expires)| {
        expires.map(|micros| Fact { name: position.to_string(), value: micros.to_string() })
    };
    expiries.into_iter().enumerate().filter_map(fact).collect()
}

fn expiries(facts: &[Fact], values: usize) -> Result<Vec<Expires>, Error> {
    let mut expiries = vec![None; values];
    for Fact { name, value } in facts {
        let slot = name.parse().ok().and_then(|position: usize| expiries.get_mut(position)).ok_or_else(malformed)?;
        *slot = Some(value.parse().map_err(|_| malformed())?);
    }
    Ok(expiries)
}

fn stamp(version: Option<Version>) -> Result<Option<Stamp>, Error> {
    version.map(Stamp::try_from).transpose().map_err(|_| malformed())
}
