//! Golden requests and replies: the released encodings in both directions, and typed ones between builds of different ages.
//! A request that decodes and encodes to the same body has lost nothing.

use std::assert_matches;
use std::num::NonZeroU64;

use stormglass_model::documents::DocumentError;
use stormglass_model::versioning::Stamp;
use stormglass_protocol::wire::{self, Body, ClientMetadata, ClientReply, ClientStatus, Fact};
use stormglass_world::NodeId;

use super::*;
use crate::requests::{GetReply, RegisterCommand, RegisterOperation, RegisterReply, RegisterRequest, WriteReply};

fn register() -> Request {
    let command = RegisterCommand::new("k".into(), RegisterOperation::Read);
    Box::new(RegisterRequest { keyspace: "s".to_string(), level: 0, command }).into()
}

fn reported(reply: Reply) -> Reported<Reply> {
    Reported::new(Ok(reply), None)
}

#[test]
fn released_requests_are_recognized_and_encoded_as_before() {
    let carried =
        |request: &'static [u8]| Body::ClientMetadata(ClientMetadata { request: request.into(), timeout_micros: 9 });
    let status = |indexes_of: &str, table: &str| {
        Body::ClientStatus(ClientStatus { indexes_of: indexes_of.into(), table: table.into(), ..Default::default() })
    };
    type Is = fn(&Request) -> bool;
    let cases: [(Body, Is); 11] = [
        (
            carried(b"\0put\x0a\x03\x0a\x01k\x10\x02"),
            |it| matches!(it, Request::Put(put) if put.options.schema_version == Some(2)),
        ),
        (
            carried(b"\0register\x0a\x01s\x1a\x01k\x38\x01"),
            |it| matches!(it, Request::Register(it) if it.keyspace == "s"),
        ),
        (carried(br#"{"batch_get":[{"key":"YQ==","token":null}],"keyspace":"","level":0}"#), |it| {
            matches!(it, Request::GetBatch(_))
        }),
        (carried(br#"{"batch_put":[],"schema_version":null,"keyspace":"","level":0}"#), |it| {
            matches!(it, Request::PutBatch(_))
        }),
        (carried(br#"{"backup_copy":{"id":1}}"#), |it| matches!(it, Request::ClusterBackup(_))),
        (carried(br#"{"maintenance":"scrub","id":1}"#), |it| matches!(it, Request::Maintenance(_))),
        (
            carried(br#"{"migration_report":"s"}"#),
            |it| matches!(it, Request::MigrationReport(it) if it.keyspace == "s"),
        ),
        (carried(br#""status""#), |it| matches!(it, Request::Metadata(_))),
        (status("", ""), |it| matches!(it, Request::NodeStatus(_))),
        (status("s", ""), |it| matches!(it, Request::IndexStatus(_))),
        (status("", "levels"), |it| matches!(it, Request::SystemTable(_))),
    ];
    for (body, is_expected) in cases {
        let golden = EncodedRequest::Released(body);
        let (request, timeout_micros) = Request::decode(golden.clone()).unwrap();
        assert!(is_expected(&request), "{golden:?}");
        assert_eq!(request.encode(Encoding::Released, timeout_micros), golden);
    }
}

#[test]
fn released_replies_are_read_and_encoded_as_before() {
    let expiry = vec![Fact { name: "0".to_string(), value: "77".to_string() }];
    let carried = |metadata: &'static [u8]| ClientReply { metadata: metadata.into(), ..Default::default() };
    type Is = fn(&Reply) -> bool;
    let cases: [(Kind, ClientReply, Is); 4] = [
        (
            Kind::Get,
            ClientReply { facts: expiry.clone(), ..Default::default() },
            |it| matches!(it, Reply::Get(get) if get.expires == NonZeroU64::new(77)),
        ),
        (
            Kind::Scan,
            ClientReply { facts: expiry, rows: vec![wire::KeyValue::default()], ..Default::default() },
            |it| matches!(it, Reply::Scan(scan) if scan.rows[0].2 == NonZeroU64::new(77)),
        ),
        (
            Kind::Register,
            carried(b"cwhy"),
            |it| matches!(it, Reply::Register(RegisterReply::Inapplicable(DocumentError::Conflict(why))) if why == "why"),
        ),
        (
            Kind::PutBatch,
            carried(br#"[{"Err":{"unknown":true,"kind":2,"reason":"why [timeout]"}}]"#),
            |it| matches!(it, Reply::PutBatch(items) if matches!(&items[0], Err(error) if *error == Error::unknown(ErrorCode::Timeout, "why"))),
        ),
    ];
    for (kind, reply, is_expected) in cases {
        let golden = EncodedReply::Released(reply, None);
        let decoded = Reply::decode(kind, Encoding::Released, golden.clone());
        assert!(decoded.result.as_ref().is_ok_and(is_expected), "{golden:?}");
        assert_eq!(Reply::encode(decoded, Encoding::Released), golden);
    }
}

#[test]
fn a_typed_request_and_each_of_its_replies_survive_the_wire() {
    let golden =
        EncodedRequest::Typed(Call { tag: 1, timeout_micros: 9, payload: "\x0a\x01s\x1a\x01k\x38\x01".into() });
    assert_eq!(register().encode(Encoding::Typed, 9), golden);
    assert_matches!(Request::decode(golden), Ok((Request::Register(request), 9)) if request.command.key == "k");

    let version = Stamp { time: 5, node: NodeId(2) };
    let replies = || {
        let current = GetReply {
            value: Some("v".into()),
            version: Some(version),
            siblings: None,
            revision: 3,
            expires: NonZeroU64::new(4),
        };
        [
            RegisterReply::Applied(WriteReply { version, warnings: vec!["w".to_string()] }, Some("v".into())),
            RegisterReply::Current(current),
            RegisterReply::Current(GetReply::default()),
            RegisterReply::Inapplicable(DocumentError::TooLarge("why".to_string())),
        ]
    };
    for (sent, expected) in replies().into_iter().zip(replies()) {
        let received = Reply::decode(
            Kind::Register,
            Encoding::Typed,
            Reply::encode(reported(Reply::Register(sent)), Encoding::Typed),
        );
        assert_eq!(
            Reply::encode(received, Encoding::Released),
            Reply::encode(reported(Reply::Register(expected)), Encoding::Released)
        );
    }
}

#[test]
fn a_request_that_the_node_does_not_know_needs_an_upgrade() {
    let call = |tag| EncodedRequest::Typed(Call { tag, timeout_micros: 0, payload: "\u{7f}".into() });
    assert_eq!(Request::decode(call(u32::MAX)).err().map(|error| error.code), Some(ErrorCode::UpgradeRequired));
    assert_eq!(Request::decode(call(1)).err().map(|error| error.code), Some(ErrorCode::InvalidRequest));

    let older =
        Request::decode(EncodedRequest::Released(stormglass_protocol::message::compat::refused_by_older_nodes()))
            .err()
            .unwrap();
    let reply = Reply::encode(Reported::new(Err(older), None), Encoding::Released);
    let error = Reply::decode(Kind::Register, Encoding::Typed, reply).result.err().unwrap();
    assert_eq!((error.code, error.is_unknown()), (ErrorCode::UpgradeRequired, false));
}
