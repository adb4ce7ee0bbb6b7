//! The target for HTTP parameters: requests to a real node, drawn from its OpenAPI document, with plausible and mutated values.
//! Every response must be documented and none may be a server error. The node keeps its data between cases.

use serde_json::{Value, json};

use super::inputs::Inputs;
use crate::http::served::Served;

thread_local! {
    static NODE: Served = start();
}

/// Plausible values by the name of a parameter.
const VALUES: &[(&[&str], &[&str])] = &[
    (&["keyspace"], &["d", "d", "d", "w", "w", "s", "r", "nowhere"]),
    (&["consistency"], &["one", "quorum", "all", "local_quorum", "1", "256"]),
    (&["ttl"], &["1s", "1ns", "none", "0.5h", "49y", "51y", "99999999999999999999s"]),
    (&["at", "since", "before"], &["2026-12-22T12:00:00.25+02:00", "5m", "@1797940800ms", "1797940800000000", "0"]),
    (&["column"], &["f", "f:q", "f:", "f:a,f:b", ":", "g"]),
    (&["on", "index", "path", "field"], &["a", "i", "c", "a.b", "/a/0", "a[].b"]),
    (&["start"], &["now", "oldest", "rows"]),
    (&["where"], &["a>=1", "a.b!=x", "b=null", "a<[1]"]),
    (&["limit", "latest", "by", "schema_version", "shard"], &["0", "1", "2", "1000", "-1", "9223372036854775807"]),
    (&["report", "reverse", "count", "refuse"], &["", "true", "false"]),
    (&["after", "Stormglass-Context"], &["", "AA==", "CgFr", "CgMBAgMQ/////w8=", "/////w=="]),
    (&["If-Match", "If-None-Match"], &["*", "\"1790000000.000007+2@n1\"", "W/\"x\", \"y\"", "\"\""]),
];
const OTHER_VALUES: &[&str] = &["k", "a", "1", "1.0", "\"x\"", "[1,2]", "\0", "é/..", ""];

fn start() -> Served {
    let served = Served::new();
    for words in
        ["create d --kind document", "create w --kind wide --family f:versions=2", "create s --conflict siblings"]
    {
        served.must(&format!("keyspace {words}"));
    }
    served.keyspace("r", "linearizable");
    served.must("keyspace feed enable d");
    for index in ["u --on a.b --unique", "i --on a --range", "c --on b --on a --range"] {
        served.must(&format!("keyspace index create d {index}"));
    }
    crate::support::wait_until("the indexes are built", || {
        served.ask("GET /v1/documents/d?on=c&equals=[1,2]", b"").0 == 200
    });
    served
}

fn value(inputs: &mut Inputs, name: &str) -> Vec<u8> {
    let own = VALUES.iter().find(|(names, _)| names.contains(&name)).filter(|_| !inputs.one_in(20));
    let value = inputs.pick(own.map_or(OTHER_VALUES, |(_, values)| values)).as_bytes().to_vec();
    if inputs.one_in(8) { inputs.mutated(value).into_iter().take(8_000).collect() } else { value }
}

/// Percent-encodes, and sometimes leaves the syntax of a query in place.
fn encoded(inputs: &mut Inputs, bytes: &[u8]) -> String {
    let kept: &[u8] = if inputs.one_in(10) { b"%&=+," } else { b"" };
    let is_kept = |byte: &u8| byte.is_ascii_alphanumeric() || kept.contains(byte);
    bytes
        .iter()
        .map(|byte| if is_kept(byte) { char::from(*byte).to_string() } else { format!("%{byte:02x}") })
        .collect()
}

fn body(inputs: &mut Inputs, path: &str) -> Vec<u8> {
    let item = |inputs: &mut Inputs| {
        let names = ["key"].into_iter().chain(path.ends_with("put").then(|| inputs.pick(&["value", "document"])));
        let names: Vec<_> =
            names.chain(inputs.one_in(4).then(|| inputs.pick(&["ttl", "context", "key_base64"]))).collect();
        Value::from_iter(
            names.into_iter().map(|name| (name, String::from_utf8_lossy(&value(inputs, name)).into_owned())),
        )
    };
    let step = |inputs: &mut Inputs| {
        let mut item = json!({ "keyspace": inputs.pick(&["d", "d", "r", "s"]), "key": inputs.pick(OTHER_VALUES) });
        let name = inputs.pick(&["document", "merge", "patch", "increment", "if", "if_absent", "if_value", "delete"]);
        item[name] = match name {
            "increment" => json!({ "path": inputs.pick(&["", "a", "/a/0"]), "by": inputs.value(0) }),
            "if" => json!([String::from_utf8_lossy(&value(inputs, "where"))]),
            "if_absent" | "delete" => true.into(),
            _ => inputs.document(),
        };
        item
    };
    let body = if path.ends_with("/transactions") {
        json!({ "items": inputs.several::<_, Value>(3, step) })
    } else if path.contains("/batch/") {
        json!({ "items": inputs.several::<_, Value>(3, item) })
    } else {
        inputs.document()
    };
    inputs.text(&body)
}

pub(crate) fn parameters(inputs: &mut Inputs) {
    NODE.with(|served| {
        // Administration would remove the keyspaces that the other requests need.
        let paths = served.openapi["paths"].as_object().unwrap().iter();
        let operations =
            paths.flat_map(|(path, item)| item.as_object().unwrap().iter().map(move |(method, it)| (path, method, it)));
        let operations: Vec<_> =
            operations.filter(|(path, method, _)| *method == "get" || !path.starts_with("/v1/keyspaces")).collect();
        // A stream of events does not end.
        let operations = Vec::from_iter(operations.into_iter().filter(|(path, ..)| !path.ends_with("/events")));
        let (template, method, operation) = inputs.pick(&operations);
        let (mut path, mut query, mut headers) = (template.clone(), Vec::new(), String::new());
        for parameter in operation["parameters"].as_array().into_iter().flatten() {
            let name = parameter["name"].as_str().unwrap();
            // A short timeout fails on a healthy node too.
            if name == "timeout" || (parameter["required"] != true && !inputs.one_in(4)) {
                continue;
            }
            let value = value(inputs, name);
            match parameter["in"].as_str().unwrap() {
                "path" => path = path.replace(&format!("{{{name}}}"), &encoded(inputs, &value)),
                "query" => query.push(format!("{name}={}", encoded(inputs, &value))),
                _ => headers += &format!("\n{name}: {}", String::from_utf8_lossy(&value).replace(char::is_control, "")),
            }
        }
        let media_types: Vec<_> = operation["requestBody"]["content"].as_object().into_iter().flatten().collect();
        let mut content = Vec::new();
        if !media_types.is_empty() {
            headers += &format!("\nContent-Type: {}", inputs.pick(&media_types).0);
            content = body(inputs, &path);
        }
        let request = format!("{} {path}?{}{headers}", method.to_uppercase(), query.join("&"));
        let (status, _, reply) =
            served.ask(std::str::from_utf8(&inputs.shown(request.clone().into())).unwrap(), &content);
        assert!(status < 500, "{request}: {}", String::from_utf8_lossy(&reply));
    });
}
