//! Every request type of the node port, with every role and every kind of invalid credential.
//! The requests are raw messages, so nothing in the client library can refuse them first.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cluster::config::TlsFiles;
use cluster::outcome::{Error, ErrorCode};
use cluster::wire::{self, Body};
use cluster::world::real::{Ending, TcpNetwork, TcpSettings};
use cluster::world::{ClientId, Network, NodeId, Peer};
use engine::world::Rng;
use serde_json::json;
use stormglass_server::security::{BearerToken, ClientSecurity};
use stormglass_server::tls::{Role, Tls};

use super::secured::{Secured, run_in};
use crate::support::{PATIENCE, lacks};

const ANYONE: &str = "orwbamc";

fn encoded(request: impl Into<Bytes>) -> Body {
    Body::ClientMetadata(wire::ClientMetadata { request: request.into(), timeout_micros: 0 })
}

/// Each request, with the roles that may make it.
pub(super) fn requests() -> Vec<(&'static str, Body)> {
    let (key, keyspace) = (|| Bytes::from_static(b"k"), || "kv".to_string());
    let json = |request: serde_json::Value| encoded(request.to_string());
    let change = |command| json(json!({ "change": command }));
    let extension =
        |command: serde_json::Value| change(json!({ "set": { "name": "/command", "value": command.to_string() } }));
    let read = |prefix: &str| json(json!({ "read": { "prefix": prefix } }));
    let register = |operation: &[u8]| encoded([b"\0register\x0a\x02kv\x1a\x01k", operation].concat());
    let write = |condition| wire::ClientChange { key: key(), keyspace: keyspace(), condition, ..Default::default() };
    let table = |table: &str| wire::ClientStatus {
        table: table.into(),
        key: key(),
        keyspace: keyspace(),
        ..Default::default()
    };
    vec![
        ("rbac", Body::ClientGet(wire::ClientGet { key: key(), keyspace: keyspace(), ..Default::default() })),
        ("c", Body::ClientGet(wire::ClientGet { key: key(), ..Default::default() })),
        ("rbac", Body::ClientScan(wire::ClientScan { keyspace: keyspace(), limit: 1, ..Default::default() })),
        ("rbac", Body::ClientCells(Box::new(wire::ClientCells { keyspace: "wide".into(), ..Default::default() }))),
        ("wbac", Body::ClientPut(wire::ClientPut { key: key(), keyspace: keyspace(), ..Default::default() })),
        ("wbac", encoded(&b"\0put\x0a\x07\x0a\x01k\x32\x02kv"[..])),
        ("wbac", Body::ClientDelete(wire::ClientDelete { key: key(), keyspace: keyspace(), ..Default::default() })),
        ("wbac", Body::ClientChange(Box::new(write(None)))),
        ("bac", Body::ClientChange(Box::new(write(Some(wire::ChangeCondition::default()))))),
        // A read, a put, a conditional put and an increment.
        ("rbac", register(b"\x38\x01")),
        ("wbac", register(b"\x42\x011")),
        ("bac", register(b"\x22\x00\x42\x011")),
        ("bac", register(b"\x60\x02")),
        ("rbac", json(json!({ "batch_get": [], "keyspace": "kv", "level": 0 }))),
        ("wbac", json(json!({ "batch_put": [], "keyspace": "kv", "level": 0 }))),
        ("rwbamc", Body::ClientStatus(wire::ClientStatus { indexes_of: "docs".into(), ..Default::default() })),
        ("rwbamc", json(json!({ "migration_report": "docs" }))),
        ("mc", Body::ClientStatus(wire::ClientStatus::default())),
        ("mc", Body::ClientStatus(table("levels"))),
        ("rbac", Body::ClientStatus(table("explain"))),
        ("mc", Body::ClientHot(wire::ClientHot {})),
        ("mc", Body::ClientRepair(wire::ClientRepair { begin: false })),
        ("c", Body::ClientRepair(wire::ClientRepair { begin: true })),
        ("mc", Body::ClientBackup(wire::ClientBackup { number: 0 })),
        ("c", Body::ClientBackup(wire::ClientBackup { number: 1 })),
        ("c", json(json!({ "backup_commit": { "id": 1 } }))),
        ("c", json(json!({ "maintenance": "scrub", "id": 1 }))),
        (ANYONE, json(json!("status"))),
        (ANYONE, read("member/")),
        (ANYONE, read("keyspace/")),
        ("rwbamc", read("schema/docs")),
        ("c", read("principal/")),
        ("c", read("setting/")),
        ("c", read("change/")),
        ("c", read("")),
        ("c", json(json!({ "transfer": { "to": "n2" } }))),
        ("c", json(json!({ "found": { "cluster": 1, "members": {}, "replication": 1, "partitions": 1 } }))),
        ("c", change(json!({ "set": { "name": "s", "value": "v" } }))),
        ("c", change(json!({ "drain_node": { "node": "n1" } }))),
        ("ac", change(json!({ "drop_keyspace": { "name": "scratch" } }))),
        ("ac", extension(json!({ "truncate": { "keyspace": "kv" } }))),
        ("c", extension(json!({ "set_replication": { "keyspace": "", "replication": 1 } }))),
        ("c", extension(json!({ "set_principal": { "name": "z", "principal": {}, "index": 0 } }))),
        ("c", json(json!("recover"))),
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

pub(super) async fn code(network: &TcpNetwork, number: u64, body: &Body) -> Option<ErrorCode> {
    network.send(Peer::Node(NodeId(1)), wire::encode(number, 0, body.clone()));
    let (_, frame) = tokio::time::timeout(PATIENCE, network.recv()).await.unwrap();
    let Body::ClientReply(reply) = wire::decode(frame).unwrap().body else { panic!("not a reply") };
    reply.failure.map(|failure| Error::from_wire(failure).code)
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
    let (root, of_replica) =
        (connect(&secured, "certs/root", None).await.unwrap(), Body::ReplicaGet(Default::default()));
    assert_eq!(code(&root, 1, &of_replica).await, Some(ErrorCode::InvalidRequest));
}
