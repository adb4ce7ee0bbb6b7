//! Every request type of the node port, with every role and every kind of invalid credential.
//! The requests are raw messages, so nothing in the client library can refuse them first.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cluster::config::TlsFiles;
use cluster::outcome::ErrorCode;
use cluster::wire;
use cluster::world::real::{Ending, TcpNetwork, TcpSettings};
use cluster::world::{ClientId, Network, NodeId, Peer};
use engine::world::Rng;
use serde_json::json;
use stormglass_client::tls::{BearerToken, ClientSecurity, Role, Tls};
use stormglass_protocol::api::{self, Request};
use stormglass_protocol::message::{Call, Header, Message, ReplicaRequest};

use super::secured::{Secured, run_in};
use crate::support::{PATIENCE, lacks};

const ANYONE: &str = "orwbamc";

fn typed(request: impl Into<Request>) -> Message {
    Message::Request(request.into().encode(0))
}

/// The request with this tag and payload.
fn raw(tag: u32, payload: impl Into<Bytes>) -> Message {
    Message::Request(Call { tag, timeout_micros: 0, payload: payload.into() })
}

/// Each request, with the roles that may make it.
pub(super) fn requests() -> Vec<(&'static str, Message)> {
    let key = || Bytes::from_static(b"k");
    let keyspace = || "kv".to_string();
    let metadata = |request: serde_json::Value| raw(18, request.to_string());
    let change = |command| metadata(json!({ "change": command }));
    let read = |prefix: &str| metadata(json!({ "read": { "prefix": prefix, "after": "", "stale": false } }));
    let register = |operation: &[u8]| raw(1, [b"\x0a\x02kv\x1a\x01k", operation].concat());
    let write = |condition| {
        typed(Box::new(wire::ClientChange { key: key(), keyspace: keyspace(), condition, ..Default::default() }))
    };
    let table = |table: &str| typed(api::SystemTable { table: table.into(), key: key(), keyspace: keyspace() });
    let put = wire::ClientPut { key: key(), keyspace: keyspace(), ..Default::default() };
    vec![
        ("rbac", typed(wire::ClientGet { key: key(), keyspace: keyspace(), ..Default::default() })),
        ("c", typed(wire::ClientGet { key: key(), ..Default::default() })),
        ("rbac", typed(wire::ClientScan { keyspace: keyspace(), limit: 1, ..Default::default() })),
        ("rbac", typed(Box::new(wire::ClientCells { keyspace: "wide".into(), ..Default::default() }))),
        ("wbac", typed(api::Put::new(put, Default::default()))),
        ("wbac", typed(wire::ClientDelete { key: key(), keyspace: keyspace(), ..Default::default() })),
        ("wbac", write(None)),
        ("bac", write(Some(wire::ChangeCondition::default()))),
        // A read, a put, a conditional put and an increment.
        ("rbac", register(b"\x38\x01")),
        ("wbac", register(b"\x42\x011")),
        ("bac", register(b"\x22\x00\x42\x011")),
        ("bac", register(b"\x60\x02")),
        ("rbac", typed(api::GetBatch { items: Vec::new(), keyspace: keyspace(), level: 0 })),
        ("wbac", typed(api::PutBatch { items: Vec::new(), schema_version: None, keyspace: keyspace(), level: 0 })),
        ("rwbamc", typed(api::IndexStatus { keyspace: "docs".into() })),
        ("rwbamc", raw(21, json!({ "migration_report": "docs" }).to_string())),
        ("mc", typed(api::NodeStatus::default())),
        ("mc", table("levels")),
        ("rbac", table("explain")),
        ("mc", typed(wire::ClientHot {})),
        ("mc", typed(wire::ClientRepair { begin: false })),
        ("c", typed(wire::ClientRepair { begin: true })),
        ("mc", typed(wire::ClientBackup { number: 0 })),
        ("c", typed(wire::ClientBackup { number: 1 })),
        ("c", raw(26, json!({ "backup_commit": { "id": 1 } }).to_string())),
        ("c", raw(27, json!({ "maintenance": "scrub", "id": 1 }).to_string())),
        (ANYONE, metadata(json!("status"))),
        (ANYONE, read("member/")),
        (ANYONE, read("keyspace/")),
        ("rwbamc", read("schema/docs")),
        ("c", read("principal/")),
        ("c", read("setting/")),
        ("c", read("change/")),
        ("c", read("")),
        ("c", metadata(json!({ "transfer": { "to": "n2" } }))),
        ("c", metadata(json!({ "rejoin": { "cluster": 1, "mode": "refuse" } }))),
        ("c", change(json!({ "set": { "name": "s", "value": "v" } }))),
        ("c", change(json!({ "drain_node": { "node": "n1" } }))),
        ("ac", change(json!({ "drop_keyspace": { "name": "scratch" } }))),
        ("ac", change(json!({ "truncate": { "keyspace": "kv" } }))),
        ("c", change(json!({ "set_replication": { "keyspace": "", "replication": 1 } }))),
        ("c", change(json!({ "set_principal": { "name": "z", "principal": {}, "index": 0 } }))),
        ("c", metadata(json!("recover"))),
    ]
}

pub(super) fn guard(secured: &Secured, certs: &str, token: Option<&str>) -> Arc<ClientSecurity> {
    let mut files = TlsFiles::in_directory(&secured.path(certs));
    files.ca = secured.path("certs/ca.crt");
    Arc::new(ClientSecurity::new(
        Tls::load(&files, Role::Client).unwrap(),
        token.map(|it| BearerToken::parse(it).unwrap()),
    ))
}

/// Every client has the same id, which must not let one take over another's connection.
pub(super) async fn connect(secured: &Secured, certs: &str, token: Option<&str>) -> Result<TcpNetwork, Ending> {
    let (settings, guard) = (TcpSettings::new(0, Rng::from_seed(1)), guard(secured, certs, token));
    let network = TcpNetwork::client_guarded(ClientId(1), BTreeMap::new(), settings, Some(guard));
    network.dial(&secured.address).await.map(|_| network)
}

pub(super) async fn code(network: &TcpNetwork, number: u64, body: &Message) -> Option<ErrorCode> {
    network.send(Peer::Node(NodeId(1)), body.clone().encode(Header::new(number, (0, 0))));
    let (_, frame) = tokio::time::timeout(PATIENCE, network.recv()).await.unwrap();
    let (_, Message::Reply(reply)) = Message::decode(frame).unwrap() else { panic!("not a reply") };
    reply.into_result().err().map(|error| error.code)
}

#[tokio::test(flavor = "multi_thread")]
async fn every_request_type_admits_exactly_its_roles() {
    if lacks("curl") {
        return;
    }
    let secured = Secured::new();
    let mut clients = Vec::new();
    for (letter, token) in secured.roles() {
        clients.push((letter, connect(&secured, "certs", Some(&token)).await.unwrap()));
    }
    // These credentials end while their connections are open.
    let revoked = connect(&secured, "certs", Some(&secured.principal("y", "--cluster-admin"))).await.unwrap();
    secured.principal("dropped", "--cluster-admin");
    run_in(&secured.folder, "cert client dropped");
    let dropped = connect(&secured, "certs/dropped", None).await.unwrap();
    let expired = connect(&secured, "certs", Some(&secured.principal("x", "--cluster-admin --ttl 5s"))).await.unwrap();
    secured.revoke("y");
    secured.must("access drop dropped");
    tokio::time::sleep(Duration::from_secs(5)).await;

    let mut wrong = Vec::new();
    for (number, (allowed, body)) in (1..).zip(requests()) {
        for client in [&revoked, &dropped, &expired] {
            assert_eq!(code(client, number, &body).await, Some(ErrorCode::Unauthenticated), "{body:?}");
        }
        for (letter, client) in &clients {
            let code = code(client, number, &body).await;
            let is_right = code != Some(ErrorCode::Unauthenticated)
                && (code != Some(ErrorCode::PermissionDenied)) == allowed.contains(*letter);
            wrong.extend((!is_right).then(|| format!("{body:?} as {letter}: {code:?}")));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[tokio::test(flavor = "multi_thread")]
async fn no_request_is_possible_without_a_valid_credential_and_no_client_is_a_node() {
    if lacks("curl") {
        return;
    }
    let secured = Secured::new();
    for words in ["cert init n2 --dir foreign", "cert client old --valid-for 1ms"] {
        assert_eq!(run_in(&secured.folder, words).code, 0);
    }
    secured.principal("old", "--cluster-admin");
    tokio::time::sleep(Duration::from_millis(1_100)).await;
    let unknown = BearerToken::generate();
    for (certs, token) in
        [("certs", None), ("certs", Some(unknown.reveal())), ("certs/old", None), ("foreign/root", None)]
    {
        let refused = connect(&secured, certs, token).await.err().unwrap();
        assert!(refused.is_unauthenticated(), "{certs}: {refused}");
    }
    let plaintext = secured.run("get k");
    assert!(plaintext.code == 2 && plaintext.err.contains("requires TLS"), "{plaintext:?}");

    for (node, certs, is_accepted) in [
        (2, "certs/n2", true),
        (3, "certs/n2", false),
        (2, "certs/root", false),
        (2, "foreign/n2", false),
        (2, "certs", false),
    ] {
        let (settings, any) = (TcpSettings::new(0, Rng::from_seed(1)), "127.0.0.1:0".parse().unwrap());
        let network = TcpNetwork::listen_guarded(
            NodeId(node),
            any,
            BTreeMap::new(),
            settings,
            Some(guard(&secured, certs, None)),
        );
        let dialled = network.await.unwrap().dial(&secured.address).await;
        assert_eq!(
            dialled.map_err(|it| it.is_unauthenticated()),
            if is_accepted { Ok(NodeId(1)) } else { Err(true) },
            "n{node} {certs}"
        );
    }
    let (root, of_replica) = (
        connect(&secured, "certs/root", None).await.unwrap(),
        Message::Replica(ReplicaRequest::Get(Default::default())),
    );
    assert_eq!(code(&root, 1, &of_replica).await, Some(ErrorCode::InvalidRequest));
}
