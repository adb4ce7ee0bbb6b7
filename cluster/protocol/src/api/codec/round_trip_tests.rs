//! Sends every type of request and reply through a frame, and compares what arrives with what was sent.
//! The match of examples is exhaustive, so a new request does not compile without one.

use std::num::NonZeroU64;
use std::time::Duration;

use bytes::Bytes;
use serde_json::value::RawValue;
use stormglass_metadata as metadata;
use stormglass_metadata::{Answer, Command};
use stormglass_model::limits::MAX_BATCH_ITEMS;
use stormglass_model::outcome::ConsistencyReport;
use stormglass_model::outcome::{Cause, ErrorCode, Level};
use stormglass_model::versioning::{Expiry, Stamp};
use stormglass_world::NodeId;

use super::*;
use crate::api::maintenance::{MaintenanceReply, MaintenanceRequest, MaintenanceTask};
use crate::api::requests::*;
use crate::message::{Header, Message};
use crate::wire;

const VERSION: Stamp = Stamp { time: 5, node: NodeId(2) };

fn pair<R: Rpc>(request: R, reply: R::Reply) -> (Request, Reply) {
    (request.into(), R::into_reply(reply))
}

fn example(kind: Kind) -> (Request, Reply) {
    let key = Bytes::from_static(b"k\xff");
    let value = Bytes::from_static(b"\0v");
    let context = Bytes::from_static(b"c");
    let keyspace = "s".to_string();
    let token = Some(VERSION.into());
    let expiry = Expiry::After(Duration::from_secs(3));
    let expires = NonZeroU64::new(4);
    let written = WriteReply { version: VERSION, warnings: vec!["w".to_string()] };
    let current = GetReply { value: Some(value.clone()), version: Some(VERSION), siblings: None, revision: 3, expires };
    let failed = Error::unknown(ErrorCode::Conflict, "why");
    let command = RegisterCommand::new(key.clone(), RegisterOperation::Write(Some(value.clone())));
    let register = RegisterRequest { keyspace: keyspace.clone(), level: 2, command };
    let scanned = ScanReply {
        rows: vec![(key.clone(), value.clone(), expires)],
        next: Some("n".into()),
        cost: Some(Default::default()),
    };
    let backup = wire::BackupState { last: 7, ..Default::default() };
    match kind {
        Kind::Get => {
            let siblings = Some(Box::new(wire::SiblingValues { values: vec![value], context }));
            pair(
                wire::ClientGet { key, level: 2, timeout_micros: 9, keyspace, token },
                GetReply { siblings, ..current },
            )
        }
        Kind::Put => {
            let message = wire::ClientPut { key, value, level: 2, timeout_micros: 9, token, keyspace, context };
            let options = WriteOptions { schema_version: Some(0), expiry: Some(expiry), keeps_expiry: false };
            pair(Put::new(message, options), written)
        }
        Kind::Delete => {
            pair(wire::ClientDelete { key, level: 2, timeout_micros: 9, token, keyspace, context }, written)
        }
        Kind::Change => pair(Box::new(wire::ClientChange { key, ..Default::default() }), ChangeReply::Differs(current)),
        Kind::Register => pair(Box::new(register), RegisterReply::Applied(written, Some(value))),
        Kind::Scan => pair(wire::ClientScan { from: key, limit: 3, ..Default::default() }, scanned),
        Kind::ReadPage => pair(ReadPage { from: key, is_descending: true, ..Default::default() }, scanned.into()),
        Kind::Cells => {
            let page = wire::CellsPage { cells: vec![Default::default()], ..Default::default() };
            pair(Box::new(wire::ClientCells { keyspace, ..Default::default() }), Box::new(page))
        }
        Kind::GetBatch => {
            let found = GetItemReply { values: vec![value, Bytes::new()], version: Some(VERSION), expires, context };
            let absent = GetItemReply { values: Vec::new(), version: None, expires: None, context: Bytes::new() };
            let batch = GetBatch { items: vec![GetItem { key, token: Some(VERSION) }], keyspace, level: 2 };
            pair(batch, vec![Some(Ok(found)), Some(Ok(absent)), None, Some(Err(failed))])
        }
        Kind::PutBatch => {
            let item = PutItem { key, value, context, token: Some(VERSION), expiry: Some(expiry.into()) };
            let empty =
                PutItem { key: "e".into(), value: Bytes::new(), context: Bytes::new(), token: None, expiry: None };
            let batch = PutBatch { items: vec![item, empty], schema_version: Some(1), keyspace, level: 2 };
            pair(batch, vec![Ok(written), Err(failed)])
        }
        Kind::WriteBatch => {
            let items = vec![WriteItem { key, ..Default::default() }];
            let batch = WriteBatch { items, idempotency_key: Some(context), ..Default::default() };
            pair(batch, WriteOutcomes(vec![Ok(written), Err(failed)]))
        }
        Kind::Metadata => {
            let change = metadata::Request::Change(Command::Rules { version: 5 });
            pair(Box::new(change), Answer::Changed { index: 8 })
        }
        Kind::NodeStatus => {
            pair(NodeStatus { probe_micros: 6 }, vec![wire::Fact { name: "a".into(), value: "b".into() }])
        }
        Kind::IndexStatus => pair(IndexStatus { keyspace }, (vec![Default::default()], Some(Default::default()))),
        Kind::MigrationReport => {
            pair(MigrationReportRequest { keyspace }, MigrationReport { unconverted: 2, ..Default::default() })
        }
        Kind::SystemTable => pair(SystemTable { table: "t".into(), key, keyspace }, ("t".into(), vec![1.into()])),
        Kind::Hot => pair(wire::ClientHot {}, wire::HotState { counted: 3, ..Default::default() }),
        Kind::Repair => pair(wire::ClientRepair { begin: true }, wire::RepairState::default()),
        Kind::NodeBackup => pair(wire::ClientBackup { number: 7 }, backup),
        Kind::ClusterBackup => {
            let manifest = RawValue::from_string(r#"{"id":1}"#.into()).unwrap();
            pair(Box::new(BackupRequest::Checkpoint { manifest }), (BackupReply::Failed("why".into()), backup))
        }
        Kind::Maintenance => {
            pair(MaintenanceRequest { maintenance: MaintenanceTask::Scrub, id: 1 }, MaintenanceReply::Working)
        }
        Kind::ExchangeMarks => {
            let mark = Some(Default::default());
            pair(ExchangeMarks { mark }, MarksSeen { marks: vec![Default::default()], is_unsaved: true, own: mark })
        }
        Kind::Transact => {
            let reply = TransactReply { items: vec![ItemReply::of(current).differing()], ..Default::default() };
            pair(TransactRequest { items: vec![register], never_waits: true, ..Default::default() }, reply)
        }
        Kind::AwaitTransaction => {
            pair(AwaitTransaction { wounds: true, ..Default::default() }, PhaseReply { phase: 3, ..Default::default() })
        }
        Kind::ReadFeed => {
            pair(ReadFeed { keyspace, ..Default::default() }, FeedPage { is_at_end: true, ..Default::default() })
        }
        Kind::BuildStatus => {
            pair(BuildStatus { keyspace, index: None }, BuildReport { rows_seen: 2, ..Default::default() })
        }
        Kind::BackupHold => pair(HoldRequest { id: 1 }, HoldState { stage: 2, holds: [(1, 2)].into() }),
    }
}

fn through_a_frame(message: Message) -> Message {
    Message::decode(message.encode(Header::default())).unwrap().1
}

#[test]
fn every_request_and_reply_survives_a_frame() {
    for kind in Kind::ALL.iter().copied() {
        let (request, reply) = example(kind);
        let sent = format!("{request:?}");
        let Message::Request(encoded) = through_a_frame(Message::Request(request.encode(9))) else {
            panic!("{kind:?} does not arrive as a request");
        };
        assert_eq!(format!("{:?}", Request::decode(encoded).unwrap().0), sent);

        for result in [Ok(reply), Err(Error::unknown(ErrorCode::Timeout, "why").with_cause(Cause::Contention))] {
            let reply = Reported::new(result, Some(ConsistencyReport::new(NodeId(1), Level::Quorum, 1, &[NodeId(1)])));
            let sent = format!("{reply:?}");
            let Message::Reply(encoded) = through_a_frame(Message::Reply(Reply::encode(reply))) else {
                panic!("the reply to {kind:?} does not arrive as a reply");
            };
            assert_eq!(format!("{:?}", Reply::decode(kind, encoded)), sent);
        }
    }
}

#[test]
fn tags_never_change() {
    let names = "Register ExchangeMarks ReadPage WriteBatch Transact AwaitTransaction ReadFeed BuildStatus BackupHold Get Put \
                 Delete Change Scan Cells GetBatch PutBatch Metadata NodeStatus IndexStatus MigrationReport SystemTable Hot \
                 Repair NodeBackup ClusterBackup Maintenance";
    for ((tag, name), kind) in (1..).zip(names.split(' ')).zip(Kind::ALL) {
        let (request, _) = example(*kind);
        assert_eq!((request.type_name(), request.into_payload().0), (name, tag));
    }
}

#[test]
fn a_typed_batch_keeps_one_item_more_than_the_limit() {
    // Concatenated protobuf messages add up their items.
    for kind in [Kind::GetBatch, Kind::PutBatch, Kind::WriteBatch] {
        let (tag, payload) = example(kind).0.into_payload();
        let items = match Request::from_payload(tag, payload.repeat(2 * MAX_BATCH_ITEMS).into()).unwrap() {
            Request::GetBatch(batch) => batch.items.len(),
            Request::PutBatch(batch) => batch.items.len(),
            Request::WriteBatch(batch) => batch.items.len(),
            other => panic!("{other:?} is no batch"),
        };
        assert_eq!(items, MAX_BATCH_ITEMS + 1, "{kind:?}");
    }
}

#[test]
fn a_batch_of_puts_cannot_carry_a_condition() {
    let item = WriteItem { value: Some("v".into()), condition: Some(Default::default()), ..Default::default() };
    assert!(PutBatch::from_bytes(WriteBatch { items: vec![item], ..Default::default() }.into_bytes()).is_none());
}

#[test]
fn a_request_keeps_its_payload_and_each_reply_of_a_register_survives() {
    let golden = Call { tag: 1, timeout_micros: 9, payload: "\x0a\x01s\x1a\x01k\x38\x01".into() };
    let command = RegisterCommand::new("k".into(), RegisterOperation::Read);
    let request = Request::from(Box::new(RegisterRequest { keyspace: "s".to_string(), level: 0, command }));
    assert_eq!(request.encode(9), golden);

    let value = Some(Bytes::from("v"));
    let expires = NonZeroU64::new(4);
    for reply in [
        RegisterReply::Applied(WriteReply { version: VERSION, warnings: vec!["w".to_string()] }, value.clone()),
        RegisterReply::Current(GetReply { value, version: Some(VERSION), siblings: None, revision: 3, expires }),
        RegisterReply::Current(GetReply::default()),
        RegisterReply::Inapplicable(stormglass_model::documents::DocumentError::TooLarge("why".to_string())),
    ] {
        let reply = Reported::new(Ok(Reply::Register(reply)), None);
        let sent = format!("{reply:?}");
        assert_eq!(format!("{:?}", Reply::decode(Kind::Register, Reply::encode(reply))), sent);
    }
}

#[test]
fn a_request_that_the_node_does_not_know_needs_an_upgrade() {
    let code = |tag| Request::decode(Call { tag, timeout_micros: 0, payload: "\u{7f}".into() }).unwrap_err().code;
    assert_eq!([code(u32::MAX), code(1)], [ErrorCode::UpgradeRequired, ErrorCode::InvalidRequest]);
}
