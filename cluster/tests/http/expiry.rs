//! Values with a TTL, through every way to write, read and copy them. Also batches and refined queries over HTTP.

use serde_json::{Value, json};

use super::served::{Served, header};
use crate::support::{stormglass, wait_until};

fn expires(served: &Served, keyspace: &str, key: &str) -> Value {
    serde_json::from_str::<Value>(&served.must(&format!("get {key} --keyspace {keyspace}"))).unwrap()["expires"].clone()
}

#[test]
fn a_ttl_survives_patches_migrations_exports_and_restores_and_then_ends_the_value() {
    let served = Served::new();
    let file = |name: &str| served.folder.path().join(name).display().to_string();
    for words in ["d --kind document", "copy --kind document --conflict lww", "s --conflict siblings"] {
        served.must(&format!("keyspace create {words}"));
    }
    served.must("keyspace index create d n --on n");
    served.expect(200, "PUT /v1/documents/d/long?ttl=1h", r#"{"n":1,"a":1}"#);
    let time = expires(&served, "d", "long");
    assert_eq!(header(&served.ask("GET /v1/documents/d/long", b"").1, "stormglass-expires"), time.as_str());
    served.must(r#"document patch long --merge {"b":1} --keyspace d"#);
    served.must("increment long --path a --keyspace d");
    served.must(r#"keyspace migration begin d [{"move":{"from":"a","to":"c"}}]"#);
    served.must(&format!("export {} --keyspace d", file("d.csv")));
    served.must(&format!("import {} --keyspace copy --ttl 5h", file("d.csv")));
    served.must("cluster backup");
    served.must(r#"document patch long --merge {} --ttl none --keyspace d"#);
    assert!(time.is_string() && expires(&served, "d", "long").is_null());
    let restore = format!("cluster restore --into {} --backups {} --keyspace d", served.node, file("backups"));
    assert_eq!(stormglass(&Vec::from_iter(restore.split(' ').chain(["--existing", "overwrite"]))).code, 0);
    assert_eq!([expires(&served, "d", "long"), expires(&served, "copy", "long")], [time.clone(), time]);

    for keyspace in ["d", "copy"] {
        served.must(&format!(r#"put short {{"n":1}} --ttl 300ms --keyspace {keyspace}"#));
        wait_until("the value expires", || served.command(&format!("get short --keyspace {keyspace}")).code == 1);
        assert!(!served.must(&format!("scan --keyspace {keyspace}")).contains("short"));
    }
    served.must(r#"put short {"n":1} --ttl 1us --if-absent --keyspace d"#);
    assert_eq!(served.expect(200, "GET /v1/documents/d?on=n&equals=1&count", "")["count"], 1);
    assert_eq!(served.expect(400, "PUT /v1/keys/a?keyspace=s&ttl=1s", "x")["code"], "unsupported_operation");
    for ttl in ["0s", "51y", "soon", ""] {
        served.expect(400, &format!("PUT /v1/keys/a?ttl={ttl}"), "x");
    }
}

#[test]
fn a_batch_has_an_outcome_for_each_item_and_a_query_filters_projects_and_counts() {
    let served = Served::new();
    served.must("keyspace create d --kind document");
    served.must("keyspace index create d n --on n");
    let puts = json!({ "items": [
        { "key": "a", "document": { "n": 1, "age": 17 }, "ttl": "1h" },
        { "key": "b", "value": "{" },
        { "key_base64": "Yw==", "value": r#"{"n":1,"age":30}"# },
    ] });
    let field = |reply: &Value, name: &str| {
        Value::from_iter(reply["items"].as_array().unwrap().iter().map(|it| it[name].clone()))
    };
    let written = served.expect(200, "POST /v1/batch/put?keyspace=d", &puts.to_string());
    assert_eq!(field(&written, "code"), json!([null, "invalid_document", null]));
    let read =
        served.expect(200, "POST /v1/batch/get?keyspace=d", r#"{"items":[{"key":"c"},{"key":"b"},{"key":"a"}]}"#);
    assert_eq!(field(&read, "value"), json!([r#"{"n":1,"age":30}"#, null, r#"{"age":17,"n":1}"#]));
    assert!(read["items"][2]["expires"].is_string() && read["items"][0]["expires"].is_null());
    served.expect(400, "POST /v1/batch/put?keyspace=d", r#"{"items":[{"key":"a"}]}"#);
    served.expect(404, "POST /v1/batch/get?keyspace=nowhere", r#"{"items":[]}"#);

    served.expect(201, "POST /v1/keyspaces/d/indexes", r#"{"name":"both","on":["n","age"]}"#);
    wait_until("the compound index is built", || {
        served.json("GET /v1/documents/d?on=both&equals=[1,30]", b"").1["documents"][0]["key"] == "c"
    });
    served.expect(400, "POST /v1/keyspaces/d/indexes", r#"{"name":"each","on":"items[].n","each":true}"#);
    served.expect(400, "GET /v1/documents/d?on=n&equals=1&where=items[].n=1", "");

    let query = |more: &str| served.json(&format!("GET /v1/documents/d?on=n&equals=1&{more}"), b"");
    wait_until("the index is built", || query("count").0 == 200);
    let adults = query("where=age%3E%3D18&field=age").1["documents"].take();
    assert!(adults[0]["version"].is_string(), "{adults}");
    assert_eq!(adults, json!([{ "key": "c", "document": { "age": 30 }, "version": adults[0]["version"] }]));
    assert_eq!((query("count").1["count"].as_u64(), query("count&limit=1").0), (Some(2), 400));
}
