//! Transactions, idempotency keys, unique indexes and change feeds over HTTP and on the command line.
//! The manual's examples cover the usual cases.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::process::Command;

use serde_json::{Value, json};

use super::served::{Served, header};
use crate::support::{ClusterFiles, PATIENCE, STORMGLASS, Server, free_ports, stormglass, wait_until};

fn shop() -> Served {
    let served = Served::new();
    served.must("keyspace create shop --kind document");
    served
}

#[test]
fn every_write_honours_its_idempotency_key() {
    let served = shop();
    let merge = "Content-Type: application/merge-patch+json";
    for (number, (request, body, status)) in [
        ("PUT /v1/keys/a?keyspace=shop\nIf-None-Match: *", "{}", 200),
        ("PUT /v1/documents/shop/a", "{}", 200),
        ("PUT /v1/documents/shop/a?ttl=1h\nIf-Match: *", "{}", 200),
        (&*format!("PATCH /v1/documents/shop/a\n{merge}"), r#"{"b": 1}"#, 200),
        (&format!("PATCH /v1/documents/shop/a?consistency=all\nIf-Match: *\n{merge}"), r#"{"c": 1}"#, 200),
        ("POST /v1/counters/shop/a?path=n", "", 200),
        ("POST /v1/documents/shop", "{}", 201),
        ("POST /v1/batch/put?keyspace=shop", r#"{"items": [{"key": "b", "document": {}, "if_absent": true}]}"#, 200),
        ("DELETE /v1/documents/shop/a\nIf-Match: *", "", 200),
        ("DELETE /v1/keys/b?keyspace=shop", "", 200),
        ("PUT /v1/documents/shop/a\nIf-Match: *", "{}", 412),
    ]
    .into_iter()
    .enumerate()
    {
        let (found, head, first) = served.ask(&format!("{request}\nIdempotency-Key: k{number}"), body.as_bytes());
        assert_eq!((found, header(&head, "stormglass-idempotency")), (status, Some("honoured")), "{request}");
        let (found, _, second) = served.ask(&format!("{request}\nIdempotency-Key: \"k{number}\""), body.as_bytes());
        assert_eq!((found, String::from_utf8(second)), (status, String::from_utf8(first)), "{request}");
        let other = served.expect(422, &format!("PUT /v1/documents/shop/other\nIdempotency-Key: k{number}"), "{}");
        assert_eq!(other["code"], "idempotency_key_reused");
    }
    assert_eq!(served.expect(200, "GET /v1/documents/shop?count", "")["count"], 1);
    served.expect(
        422,
        "POST /v1/batch/put?keyspace=shop\nIdempotency-Key: k7",
        r#"{"items": [{"key": "c", "value": "1"}]}"#,
    );
    served.expect(400, &format!("PUT /v1/documents/shop/a\nIdempotency-Key: {}", "k".repeat(256)), "{}");
    for request in ["PUT /v1/keys/a", "POST /v1/keyspaces/shop/truncate"] {
        let refused = served.expect(400, &format!("{request}\nIdempotency-Key: k"), "");
        assert_eq!(refused["code"], "unsupported_operation", "{request}");
    }
    served.expect(404, "GET /v1/keys/a", "");
    assert_eq!(served.expect(200, "GET /v1/documents/shop?count", "")["count"], 1);
    let increment = "increment n --keyspace shop --idempotency-key once";
    assert_eq!(served.must(increment), served.must(increment));
    assert_eq!(served.command("put a b --idempotency-key k").code, 2);
}

#[test]
fn a_cancellation_has_the_reason_and_the_value_of_every_item() {
    let served = shop();
    served.expect(200, "PUT /v1/documents/shop/a", r#"{"n": 1}"#);
    let items = json!([
        { "keyspace": "shop", "key": "a", "if": ["n>1"], "delete": true },
        { "keyspace": "shop", "key": "b", "if_absent": true, "document": {} },
        { "keyspace": "shop", "key": "c", "patch": [] },
    ]);
    let problem = served.expect(409, "POST /v1/transactions?json_values", &json!({ "items": items }).to_string());
    let codes = Value::from_iter(problem["items"].as_array().unwrap().iter().map(|item| item["code"].clone()));
    assert_eq!(codes, json!(["condition_failed", null, "condition_failed"]));
    assert_eq!(problem["items"][0]["document"], json!({ "n": 1 }));
    served.expect(404, "GET /v1/documents/shop/b", "");
    served.keyspace("plain", "lww");
    for (items, status) in [
        (json!([]), 400),
        (json!([items[1], items[1]]), 400),
        (json!([{ "keyspace": "plain", "key": "a" }]), 400),
        (json!([{ "keyspace": "/transactions", "key": "a" }]), 404),
        (json!([{ "keyspace": "shop", "key": "a", "ttl": "1s" }]), 400),
    ] {
        served.expect(status, "POST /v1/transactions", &json!({ "items": items }).to_string());
    }
}

#[test]
fn a_unique_index_names_its_duplicates_and_is_built_once_they_are_gone() {
    let served = shop();
    let put = |key: &str, status| served.expect(status, &format!("PUT /v1/documents/shop/{key}"), r#"{"email": "a"}"#);
    let _ = (put("ada", 200), put("eve", 200));
    let blocked = served.command("keyspace index create shop by-email --on email --unique");
    assert!(blocked.code == 1 && blocked.out.contains("ada") && blocked.out.contains("eve"), "{blocked:?}");
    let index = || served.expect(200, "GET /v1/keyspaces/shop/indexes/by-email", "");
    let (ada, eve) = (json!({ "key": "ada" }), json!({ "key": "eve" }));
    assert!([json!([[ada, eve]]), json!([[eve, ada]])].contains(&index()["duplicates"]));
    assert_eq!(put("bob", 409)["code"], "unique_violation");
    served.expect(200, "DELETE /v1/documents/shop/ada", "");
    wait_until("the index is built", || index()["is_built"] == true);
    put("ada", 409);
    served.expect(200, "PUT /v1/documents/shop/nameless", "{}");
    served.expect(200, "PUT /v1/documents/shop/null", r#"{"email": null}"#);
    for number in 1..=8 {
        let created =
            served.command(&format!("keyspace index create shop u{number} --on u{number} --unique --no-wait"));
        assert_eq!(created.code, if number < 8 { 0 } else { 2 }, "{created:?}");
    }
    served.expect(404, "GET /v1/keyspaces/shop/indexes/u8", "");
    served.must("keyspace index drop shop by-email");
    put("ada", 200);
}

/// The first events of a stream: their ids, and their data.
fn events(served: &Served, target: &str, last: &str, count: usize) -> Vec<(String, Value)> {
    let mut stream = TcpStream::connect(("127.0.0.1", served.port)).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    // HTTP/1.0 has no chunks.
    write!(stream, "GET {target} HTTP/1.0\r\nHost: localhost\r\nLast-Event-ID: {last}\r\n\r\n").unwrap();
    let mut id = String::new();
    let event = |line: String| {
        line.strip_prefix("id: ").into_iter().for_each(|new| id = new.to_string());
        let data: Value = serde_json::from_str(line.strip_prefix("data: ")?).unwrap();
        (data["type"] != "cursor").then(|| (id.clone(), data))
    };
    BufReader::new(stream).lines().map(Result::unwrap).filter_map(event).take(count).collect()
}

#[test]
fn a_stream_resumes_after_any_event_until_its_cursor_expires() {
    let served = shop();
    served.expect(409, "GET /v1/changes/shop", "");
    served.expect(200, "PUT /v1/documents/shop/old", "1");
    served.must("keyspace feed enable shop");
    assert_eq!(events(&served, "/v1/changes/shop/events?start=rows", "", 1)[0].1["type"], "row");
    served.expect(200, "PUT /v1/documents/shop/a", "1");
    served.expect(200, "PUT /v1/documents/shop/a?ttl=10ms", "2");
    let all = events(&served, "/v1/changes/shop/events?start=oldest", "", 3);
    let summary = Value::from_iter(all.iter().map(|(_, it)| json!([it["type"], it["old"]["value"], it["value"]])));
    assert_eq!(summary, json!([["insert", null, "1"], ["update", "1", "2"], ["expire", "2", null]]));
    assert_eq!(events(&served, "/v1/changes/shop/events?start=rows", &all[0].0, 2), all[1..]);
    assert_eq!(
        served.expect(200, &format!("GET /v1/changes/shop?after={}", all[1].0), "")["changes"],
        json!([all[2].1])
    );
    served.expect(400, "GET /v1/changes/shop?after=AAAA", "");
    let rows_of = |shard| served.must(&format!("watch --keyspace shop --start rows --no-follow --shard {shard}"));
    assert_eq!(String::from_iter((0..16).map(rows_of)).matches("\"row\"").count(), 1);
    served.expect(400, "GET /v1/changes/shop?shard=16", "");
    assert_eq!(served.expect(200, "GET /v1/keyspaces/shop/feed", "")["retention"], "1d");
    served.must("repair");
    served.must("keyspace feed disable shop");
    assert_eq!(served.expect(410, &format!("GET /v1/changes/shop?after={}", all[2].0), "")["code"], "cursor_expired");
}

#[test]
fn a_transaction_without_values_is_whole_in_the_next_page_of_its_feed() {
    let served = shop();
    served.expect(400, "PUT /v1/keyspaces/shop/feed?max_size=5", "");
    served.must("keyspace feed enable shop --max-size 2MiB");
    served.must("keyspace feed enable shop --retention 2d");
    assert_eq!(served.expect(200, "GET /v1/keyspaces/shop/feed", "")["max_bytes"], 2 << 20);
    let add = |key| json!({ "keyspace": "shop", "key": key, "increment": { "path": "n", "by": 1 } });
    let mut body = json!({ "items": [add("a"), add("b"), { "keyspace": "shop", "key": "absent", "delete": true }] });
    body["no_values"] = true.into();
    assert_eq!(served.expect(200, "POST /v1/transactions", &body.to_string())["items"][0].get("value"), None);
    let page = served.expect(200, "GET /v1/changes/shop?start=oldest&timeout=30s", "");
    let counts: Value =
        page["changes"].as_array().unwrap().iter().map(|change| change["transaction_changes"].clone()).collect();
    assert_eq!((counts, &page["is_at_end"]), (json!([2, 2]), &json!(true)));
    body["return_values"] = true.into();
    served.expect(400, "POST /v1/transactions", &body.to_string());
}

#[test]
fn a_condition_holds_in_either_version_of_a_migration() {
    let served = shop();
    served.expect(200, "PUT /v1/documents/shop/a", r#"{"frozen": true}"#);
    served.must(r#"keyspace migration begin shop [{"move":{"from":"frozen","to":"flags.frozen"}}]"#);
    for (condition, status) in
        [("frozen!=true", 409), ("frozen=true", 200), ("flags.frozen!=true", 409), ("flags.frozen=true", 200)]
    {
        for version in [0, 1] {
            let item = json!({ "keyspace": "shop", "key": "a", "if": [condition], "schema_version": version });
            served.expect(status, "POST /v1/transactions", &json!({ "items": [item] }).to_string());
        }
    }
}

#[test]
fn a_stream_ends_with_a_failure_when_its_node_has_no_quorum() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 2, "");
    let address = format!("127.0.0.1:{}", free_ports(1)[0]);
    let _own =
        Server::start(Command::new(STORMGLASS).args(["serve", "--http", &address, "--config"]).arg(files.config(1)));
    let other = files.serve(2);
    for command in ["keyspace create shop --kind document", "keyspace feed enable shop"] {
        let line = format!("{command} --timeout 30s --node {}", files.address(1));
        wait_until(command, || stormglass(&line.split(' ').collect::<Vec<_>>()).code == 0);
    }
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(PATIENCE)).unwrap();
    write!(stream, "GET /v1/changes/shop/events?timeout=5s HTTP/1.0\r\nHost: localhost\r\n\r\n").unwrap();
    let mut lines = BufReader::new(stream).lines().map(Result::unwrap);
    assert!(lines.any(|line| line == "event: cursor"));
    other.kill();
    assert!(lines.take(12).any(|line| line == "event: failure"));
}
