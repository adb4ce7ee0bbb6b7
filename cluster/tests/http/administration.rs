//! Keyspaces, indexes, schemas and migrations over HTTP.
//! The checks share one node.

use serde_json::{Value, json};

use super::served::{Served, header};
use crate::support::wait_until;

#[test]
fn keyspaces_are_administered_over_http() {
    let served = Served::new();
    a_keyspace_is_created_altered_truncated_and_dropped(&served);
    one_of_several_creates_takes_a_dropped_name(&served);
    served.expect(201, "POST /v1/keyspaces", r#"{"name": "d", "kind": "document"}"#);
    served.expect(200, "PUT /v1/documents/d/ada", r#"{"town": "London"}"#);
    an_index_is_built_and_dropped(&served);
    a_schema_is_set_and_removed(&served);
    a_migration_is_begun_paused_and_undone(&served);
}

fn one_of_several_creates_takes_a_dropped_name(served: &Served) {
    let create = || served.ask("POST /v1/keyspaces", br#"{"name": "again"}"#).0;
    for _ in 0..3 {
        let mut statuses =
            std::thread::scope(|scope| [(); 4].map(|()| scope.spawn(create)).map(|it| it.join().unwrap()));
        statuses.sort_unstable();
        assert_eq!(statuses, [201, 409, 409, 409]);
        served.expect(200, "DELETE /v1/keyspaces/again", "");
    }
}

fn a_keyspace_is_created_altered_truncated_and_dropped(served: &Served) {
    let new = r#"{"name": "w x", "kind": "wide", "families": [{"name": "f", "age": "7d"}], "splits": ["m", "g"]}"#;
    let (status, head, _) = served.ask("POST /v1/keyspaces", new.as_bytes());
    assert_eq!((status, header(&head, "location")), (201, Some("/v1/keyspaces/w%20x")));
    assert_eq!(served.expect(409, "POST /v1/keyspaces", new)["code"], "already_exists");
    for wrong in
        [r#"{"name": "a", "kinds": "kv"}"#, r#"{"name": "a", "kind": "graph"}"#, r#"{"name": "a/b"}"#, "[\"a\"]"]
    {
        served.expect(400, "POST /v1/keyspaces", wrong);
    }
    served.expect(400, "PATCH /v1/keyspaces/w%20x", r#"{"write": "one", "families": [{"name": "g", "versions": 0}]}"#);
    served.expect(200, "PATCH /v1/keyspaces/w%20x", r#"{"read": "all", "families": [{"name": "g", "versions": 2}]}"#);
    served.expect(200, "PATCH /v1/keyspaces/w%20x", r#"{"replication": 1}"#);
    let wanted = json!({
        "name": "w x", "kind": "wide", "conflict": "lww", "replication": 1, "read": "all", "write": "quorum",
        "order": "quorum",
        "families": [{ "name": "f", "versions": null, "age": "7days" }, { "name": "g", "versions": 2, "age": null }],
        "splits": ["g", "m"],
    });
    assert_eq!(served.expect(200, "GET /v1/keyspaces", "")["keyspaces"], json!([wanted]));
    served.expect(200, "PUT /v1/cells/w%20x/a?column=g:q", "1");
    served.expect(200, "POST /v1/keyspaces/w%20x/truncate", "");
    assert_eq!(served.expect(200, "GET /v1/cells/w%20x", "")["cells"], json!([]));
    served.expect(200, "DELETE /v1/keyspaces/w%20x", "");
    served.expect(404, "GET /v1/keyspaces/w%20x", "");
    served.expect(201, "POST /v1/keyspaces", &wanted.to_string());
    assert_eq!(served.expect(200, "GET /v1/keyspaces/w%20x", ""), wanted);
}

fn an_index_is_built_and_dropped(served: &Served) {
    served.expect(201, "POST /v1/keyspaces/d/indexes", r#"{"name": "by-town", "on": "town", "range": true}"#);
    wait_until("the index is built", || {
        served.expect(200, "GET /v1/keyspaces/d/indexes/by-town", "")["is_built"] == true
    });
    let listed: Value = serde_json::from_str(&served.must("keyspace index list d")).unwrap();
    assert_eq!(served.expect(200, "GET /v1/keyspaces/d/indexes", "")["indexes"], json!([listed]));
    assert_eq!(served.expect(200, "GET /v1/documents/d?on=town&from=A&report", "")["documents"][0]["key"], "ada");
    served.expect(200, "DELETE /v1/keyspaces/d/indexes/by-town", "");
    for request in
        ["DELETE /v1/keyspaces/d/indexes/by-town", "GET /v1/keyspaces/d/indexes/by-town", "GET /v1/keyspaces/e/indexes"]
    {
        served.expect(404, request, "");
    }
}

fn a_schema_is_set_and_removed(served: &Served) {
    let schema = r#"{"type": "object"}"#;
    served.expect(400, "PUT /v1/keyspaces/d/schema", r#"{"type": 7}"#);
    served.expect(200, "PUT /v1/keyspaces/d/schema?refuse", schema);
    assert_eq!(served.expect(200, "GET /v1/keyspaces/d/schema", ""), json!({ "refuses": true, "schema": schema }));
    assert_eq!(served.expect(400, "PUT /v1/documents/d/bob", "[]")["code"], "schema_violation");
    served.expect(200, "DELETE /v1/keyspaces/d/schema", "");
    assert_eq!(served.expect(404, "GET /v1/keyspaces/d/schema", "")["code"], "not_found");
}

fn a_migration_is_begun_paused_and_undone(served: &Served) {
    let step = |status, name: &str| served.expect(status, &format!("POST /v1/keyspaces/d/migration/{name}"), "");
    let state = || served.expect(200, "GET /v1/keyspaces/d/migration", "");
    step(409, "close");
    served.expect(404, "GET /v1/keyspaces/d/migration", "");
    served.expect(400, "POST /v1/keyspaces/d/migration", r#"{"changes": [{"rename": {}}]}"#);
    served.expect(200, "POST /v1/keyspaces/d/migration", r#"{"changes": [{"move": {"from": "town", "to": "city"}}]}"#);
    assert_eq!(served.expect(200, "GET /v1/documents/d/ada", ""), json!({ "city": "London" }));
    step(200, "pause");
    assert_eq!(state()["is_paused"], true);
    step(200, "resume");
    step(200, "undo");
    // A backfill takes at least a minute.
    assert_eq!((&state()["is_undone"], &step(409, "close")["code"]), (&json!(true), &json!("invalid_state")));
    assert_eq!(served.expect(200, "GET /v1/documents/d/ada", ""), json!({ "town": "London" }));
}
