//! Every route of the node's OpenAPI document, with every role and every kind of invalid credential.
//! A route without a row in the table fails the test.

use std::collections::BTreeSet;
use std::time::Duration;

use serde_json::Value;

use super::secured::{Secured, run_in};
use crate::support::{lacks, wait_until};

const PUBLIC: &str = "public";
const DESCRIBE: &str = "rwbamc";
const ADMIN: &str = "ac";

/// An operation, the roles that may use it, a valid request and its body.
pub(super) const ROUTES: &[(&str, &str, &str, &str)] = &[
    ("get_dashboard", PUBLIC, "GET /", ""),
    ("get_script", PUBLIC, "GET /console.js", ""),
    ("get_style", PUBLIC, "GET /console.css", ""),
    ("get_health", PUBLIC, "GET /health", ""),
    ("get_readiness", PUBLIC, "GET /ready", ""),
    ("get_openapi", "orwbamc", "GET /v1/openapi.json", ""),
    ("list_keyspaces", "orwbamc", "GET /v1/keyspaces", ""),
    ("get_metrics", "mc", "GET /metrics", ""),
    ("get_overview", "mc", "GET /v1/overview", ""),
    ("list_system_tables", "mc", "GET /v1/system", ""),
    ("get_system_table", "mc", "GET /v1/system/levels?node=all", ""),
    ("get_system_table", "c", "GET /v1/system/explain?node=all&keyspace=kv&key=k", ""),
    ("explain_read", "c", "GET /v1/why/k?keyspace=kv", ""),
    ("check_ok_to_stop", "mc", "GET /v1/ok-to-stop/n1", ""),
    ("put_key", "wbac", "PUT /v1/keys/k?keyspace=kv", "1"),
    ("put_key", "c", "PUT /v1/keys/k", "1"),
    ("get_key", "rbac", "GET /v1/keys/k?keyspace=kv", ""),
    ("scan_keys", "rbac", "GET /v1/keys?keyspace=kv", ""),
    ("increment", "bac", "POST /v1/counters/kv/n", ""),
    ("delete_key", "wbac", "DELETE /v1/keys/k?keyspace=kv", ""),
    ("get_batch", "rbac", "POST /v1/batch/get?keyspace=kv", r#"{"items": [{"key": "k"}]}"#),
    ("put_batch", "wbac", "POST /v1/batch/put?keyspace=kv", r#"{"items": [{"key": "k", "value": "1"}]}"#),
    ("put_document", "wbac", "PUT /v1/documents/docs/k", r#"{"a": 1}"#),
    ("post_document", "bac", "POST /v1/documents/docs", r#"{"a": 1}"#),
    ("get_document", "rbac", "GET /v1/documents/docs/k", ""),
    ("patch_document", "bac", "PATCH /v1/documents/docs/k", r#"{"a": 2}"#),
    ("create_index", ADMIN, "POST /v1/keyspaces/docs/indexes", r#"{"name": "i", "on": "a"}"#),
    ("query_documents", "rbac", "GET /v1/documents/docs?on=a&equals=2", ""),
    ("delete_document", "wbac", "DELETE /v1/documents/docs/k", ""),
    ("transact", "rbac", "POST /v1/transactions", r#"{"items": [{"keyspace": "kv", "key": "k"}]}"#),
    ("transact", "wbac", "POST /v1/transactions", r#"{"items": [{"keyspace": "kv", "key": "k", "value": "1"}]}"#),
    (
        "transact",
        "bac",
        "POST /v1/transactions",
        r#"{"items": [{"keyspace": "kv", "key": "k", "value": "1"}], "return_values": true}"#,
    ),
    (
        "transact",
        "c",
        "POST /v1/transactions",
        r#"{"items": [{"keyspace": "kv", "key": "k"}, {"keyspace": "other", "key": "k"}]}"#,
    ),
    // Without a feed, the stream ends.
    ("follow_changes", "rbac", "GET /v1/changes/kv/events", ""),
    ("enable_feed", ADMIN, "PUT /v1/keyspaces/kv/feed", ""),
    ("get_feed", DESCRIBE, "GET /v1/keyspaces/kv/feed", ""),
    ("list_changes", "rbac", "GET /v1/changes/kv", ""),
    ("disable_feed", ADMIN, "DELETE /v1/keyspaces/kv/feed", ""),
    ("put_cell", "wbac", "PUT /v1/cells/wide/r?column=f:q", "1"),
    ("get_cells", "rbac", "GET /v1/cells/wide/r", ""),
    ("scan_cells", "rbac", "GET /v1/cells/wide", ""),
    ("delete_cells", "wbac", "DELETE /v1/cells/wide/r", ""),
    ("list_indexes", DESCRIBE, "GET /v1/keyspaces/docs/indexes", ""),
    ("get_index", DESCRIBE, "GET /v1/keyspaces/docs/indexes/i", ""),
    ("drop_index", ADMIN, "DELETE /v1/keyspaces/docs/indexes/i", ""),
    ("set_schema", ADMIN, "PUT /v1/keyspaces/docs/schema", "{}"),
    ("get_schema", DESCRIBE, "GET /v1/keyspaces/docs/schema", ""),
    ("remove_schema", ADMIN, "DELETE /v1/keyspaces/docs/schema", ""),
    (
        "begin_migration",
        ADMIN,
        "POST /v1/keyspaces/docs/migration",
        r#"{"changes": [{"move": {"from": "a", "to": "b"}}]}"#,
    ),
    ("get_migration", DESCRIBE, "GET /v1/keyspaces/docs/migration", ""),
    ("pause_migration", ADMIN, "POST /v1/keyspaces/docs/migration/pause", ""),
    ("resume_migration", ADMIN, "POST /v1/keyspaces/docs/migration/resume", ""),
    ("undo_migration", ADMIN, "POST /v1/keyspaces/docs/migration/undo", ""),
    ("close_migration", ADMIN, "POST /v1/keyspaces/docs/migration/close", ""),
    ("create_keyspace", ADMIN, "POST /v1/keyspaces", r#"{"name": "scratch", "replication": 1}"#),
    ("get_keyspace", DESCRIBE, "GET /v1/keyspaces/scratch", ""),
    ("alter_keyspace", ADMIN, "PATCH /v1/keyspaces/scratch", r#"{"read": "one"}"#),
    ("truncate_keyspace", ADMIN, "POST /v1/keyspaces/scratch/truncate", ""),
    ("drop_keyspace", ADMIN, "DELETE /v1/keyspaces/scratch", ""),
];

#[test]
fn every_route_admits_exactly_its_roles() {
    if lacks("curl") {
        return;
    }
    let secured = Secured::new();
    let mut roles = secured.roles();
    let (expired, revoked) =
        (secured.principal("x", "--cluster-admin --ttl 1ms"), secured.principal("y", "--cluster-admin"));
    secured.revoke("y");
    for words in ["cert init --dir foreign", "cert client x --valid-for 1ms", "cert client unknown"] {
        assert_eq!(run_in(&secured.folder, words).code, 0);
    }
    // A certificate's validity has whole seconds.
    std::thread::sleep(Duration::from_millis(1_100));

    let openapi: Value = serde_json::from_str(&secured.curl_with(&roles[0].1, "/v1/openapi.json").1).unwrap();
    let operations = openapi["paths"].as_object().unwrap().values().flat_map(|item| item.as_object().unwrap().values());
    let declared: BTreeSet<&str> = operations.map(|operation| operation["operationId"].as_str().unwrap()).collect();
    assert_eq!(declared, ROUTES.iter().map(|route| route.0).collect(), "every route needs a row");

    let bearer = |token: &str| vec!["-H".to_string(), format!("Authorization: Bearer {token}")];
    let certificate =
        |name: &str| vec!["--cert".into(), format!("{name}/tls.crt"), "--key".into(), format!("{name}/tls.key")];
    let mut wrong = Vec::new();
    for (name, allowed, request, body) in ROUTES {
        let (method, path) = request.split_once(' ').unwrap();
        let kind = if *name == "patch_document" {
            "Content-Type: application/merge-patch+json"
        } else {
            "Content-Type: application/json"
        };
        let send = |credential: Vec<String>| {
            let mut options = vec!["-X", method];
            options.extend(["-H", kind, "-d", body].into_iter().filter(|_| !body.is_empty()));
            options.extend(credential.iter().map(String::as_str));
            secured.curl(path, &options)
        };
        let refused = if *allowed == PUBLIC { 200 } else { 401 };
        for (what, credential, expected) in [
            ("no credential", Vec::new(), refused),
            ("an expired token", bearer(&expired), refused),
            ("a revoked token", bearer(&revoked), refused),
            ("a certificate without a principal", certificate("certs/unknown"), refused),
            ("an expired certificate", certificate("certs/x"), 0),
            ("a foreign CA", certificate("foreign/root"), 0),
        ] {
            let (status, _) = send(credential);
            wrong.extend((status != expected).then(|| format!("{request} with {what}: {status}")));
        }
        if *name == "query_documents" {
            wait_until("the index is built", || send(certificate("certs/root")).0 == 200);
        }
        // Those that must be refused go first, while the request is still valid.
        let is_allowed = |letter: char| *allowed == PUBLIC || allowed.contains(letter);
        roles.sort_by_key(|(letter, _)| is_allowed(*letter));
        for (letter, token) in &roles {
            let (status, body) = send(bearer(token));
            let is_right =
                if is_allowed(*letter) { matches!(status, 200..=202 | 400 | 404 | 409) } else { status == 403 };
            wrong.extend((!is_right).then(|| format!("{request} as {letter}: {status} {body}")));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn another_host_name_and_plain_http_are_refused() {
    if lacks("curl") {
        return;
    }
    let secured = Secured::new();
    for (host, status) in [("db.example", 200), ("DB.example.:8101", 200), ("[::1]", 200), ("other.example", 421)] {
        assert_eq!(secured.curl("/health", &["-H", &format!("Host: {host}")]).0, status, "{host}");
    }
    let plain = format!("http://127.0.0.1:{}/health", secured.http);
    assert!(secured.curl("/health", &[&plain]).1.contains("this node requires TLS"));
}
