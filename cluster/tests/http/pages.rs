//! Pages in either order, filters without an index, and the writes that batches, decimals and kept TTLs allow.

use serde_json::{Value, json};

use super::served::Served;
use crate::support::wait_until;

/// The keys on all pages, which it follows by their tokens.
fn keys(served: &Served, request: &str) -> Vec<String> {
    let mut found = Vec::new();
    let mut page = served.expect(200, request, "");
    loop {
        for row in page.get("rows").unwrap_or(&page["documents"]).as_array().unwrap() {
            assert!(row["version"].is_string(), "{row}");
            found.push(row["key"].as_str().unwrap().to_string());
        }
        let Some(after) = page["after"].as_str() else { return found };
        page = served.expect(200, &format!("{request}&after={after}"), "");
    }
}

#[test]
fn descending_pages_are_the_ascending_ones_reversed() {
    let served = Served::new();
    served.must("keyspace create d --kind document");
    served.must("keyspace index create d by-v --on v --range --each");
    wait_until("it is built", || served.expect(200, "GET /v1/keyspaces/d/indexes/by-v", "")["is_built"] == true);
    // Long values that begin alike, and documents with too many values, are not at their entries in the index.
    let long = |end: usize| format!("{}{end:02}", "m".repeat(600));
    let document = |number: usize| match number % 4 {
        0 => json!({ "v": long(99 - number), "n": number }),
        1 => json!({ "v": Vec::from_iter((0..9_000).map(|value| format!("n{}-{value}", 99 - number))), "n": number }),
        2 => json!({ "v": ["z", format!("b{}", number % 8)], "n": number }),
        _ => json!({ "v": "m".repeat(511), "n": number }),
    };
    for number in 0..24 {
        served.expect(200, &format!("PUT /v1/documents/d/k{number:02}"), &document(number).to_string());
    }
    served.expect(200, "DELETE /v1/documents/d/k07", "");
    for (request, count) in [
        ("/v1/keys?keyspace=d&prefix=k1", 10),
        ("/v1/documents/d?on=v", 23),
        ("/v1/documents/d?on=v&from=c&until=o", 17),
        ("/v1/documents/d?on=v&equals=z", 6),
        ("/v1/documents/d?on=v&where=n>=10", 14),
        ("/v1/documents/d?where=n+lt+10", 9),
    ] {
        let mut expected = keys(&served, &format!("GET {request}&limit=100"));
        assert_eq!(expected.len(), count, "{request}");
        expected.reverse();
        for limit in [1, 3, 100] {
            assert_eq!(keys(&served, &format!("GET {request}&limit={limit}&reverse")), expected, "{request} {limit}");
        }
    }
    assert_eq!(served.expect(200, "GET /v1/documents/d?where=n=3&count", "")["examined"], 23);
    let printed = served.command("document query --where n=3 --keyspace d");
    assert!(printed.out.contains("k03") && printed.err.contains(r#""examined":23"#), "{printed:?}");
    assert!(served.must("scan --reverse --limit 1 --keyspace d").contains("k23"));
    for refused in ["equals=1", "where=n=1+and+v=z", "on=v&equals='z'", "where=v[0]=z"] {
        served.expect(400, &format!("GET /v1/documents/d?{refused}"), "");
    }
}

#[test]
fn a_batch_deletes_and_checks_conditions() {
    let served = Served::new();
    served.keyspace("s", "linearizable");
    let write = |items: Value| {
        let outcomes = served.expect(200, "POST /v1/batch/put?keyspace=s", &json!({ "items": items }).to_string());
        outcomes["items"].as_array().unwrap().clone()
    };
    let first =
        write(json!([{ "key": "a", "value": "1" }, { "key": "b", "value": "1" }, { "key": "c", "value": "1" }]));
    let second = write(json!([
        { "key": "a", "value": "2", "if_absent": true },
        { "key": "b", "delete": true, "if_version": first[1]["version"] },
        { "key": "c", "delete": true, "if_version": first[1]["version"] },
        { "key": "d", "document": { "n": 1 }, "if_absent": true },
    ]));
    let codes = Vec::from_iter(second.iter().map(|item| item["code"].as_str().unwrap_or("ok")));
    assert_eq!(codes, ["condition_failed", "ok", "condition_failed", "ok"]);
    served.expect(
        400,
        "POST /v1/batch/put?keyspace=s",
        r#"{"items": [{"key": "e", "value": "1", "if_version": null}]}"#,
    );
    assert_eq!(served.command("batch put a 3 --if-absent --keyspace s").code, 1);
    served.must("batch delete a --keyspace s");
    assert_eq!(keys(&served, "GET /v1/keys?keyspace=s"), ["c", "d"]);
    let read = served.expect(200, "POST /v1/batch/get?keyspace=s&json_values", r#"{"items": [{"key": "d"}]}"#);
    assert_eq!(read["items"][0]["document"], json!({ "n": 1 }));
}

#[test]
fn a_decimal_counter_gets_its_ttl_only_when_it_is_created() {
    let served = Served::new();
    served.keyspace("s", "linearizable");
    let read = || served.expect(200, "GET /v1/keys/spent?keyspace=s&json_values", "");
    served.expect(200, "POST /v1/counters/s/spent?by=0.1&ttl=1h&keep_ttl", "");
    let expires = read()["expires"].clone();
    assert!(expires.is_string());
    assert_eq!(served.expect(200, "POST /v1/counters/s/spent?by=0.2&ttl=9h&keep_ttl", "")["value"], "0.3");
    assert_eq!(read()["expires"], expires);
    served.must("put spent 7 --keep-ttl --keyspace s");
    assert_eq!([&read()["expires"], &read()["document"]], [&expires, &json!(7)]);
    served.expect(400, "PUT /v1/keys/k?keep_ttl", "last-write-wins cannot read the TTL");
}
