//! The HTTP API: every example in the manual, and error responses.

mod administration;
mod expiry;
mod input;
mod pages;
pub(crate) mod served;
mod transactions;

use std::net::TcpStream;
use std::path::Path;
use std::process::Command;
use std::thread;

use serde_json::{Value, json};
use served::Served;

use crate::support::{STORMGLASS, lacks, stormglass, wait_until};

const MANUAL: &str = concat!(
    include_str!("../../docs/http.md"),
    include_str!("../../docs/documents.md"),
    include_str!("../../docs/transactions.md"),
    include_str!("../../docs/change-feed.md")
);

/// Masks versions, which differ between runs.
fn without_versions(text: &str) -> String {
    let is_of_version = |letter: char| letter.is_ascii_alphanumeric() || matches!(letter, '.' | '+' | '@');
    let mut shown = String::new();
    for part in text.split_inclusive(|letter| !is_of_version(letter)) {
        let word = part.trim_end_matches(|letter| !is_of_version(letter));
        shown.push_str(if word.contains('+') && word.contains("@n") { "VERSION" } else { word });
        shown.push_str(&part[word.len()..]);
    }
    shown
}

#[test]
fn the_manual_shows_what_happens() {
    if lacks("curl") {
        return;
    }
    let served = Served::new();
    let examples = MANUAL.split("```").skip(1).step_by(2).filter_map(|block| block.strip_prefix("text\n$ "));
    let mut count = 0;
    for example in examples.flat_map(|block| block.split("\n$ ").map(str::to_string).collect::<Vec<_>>()) {
        let (mut command, mut wanted) = (String::new(), Vec::new());
        for line in example.trim_end().lines() {
            match command.is_empty() || command.ends_with('\\') {
                true => command = command.trim_end_matches('\\').to_string() + line,
                false => wanted.push(line),
            }
        }
        let command = command.replace("127.0.0.1:8101", &format!("127.0.0.1:{}", served.port));
        let tools = Path::new(STORMGLASS).parent().unwrap().display().to_string();
        let path = format!("{tools}:{}", std::env::var("PATH").unwrap());
        let mut shell = Command::new("sh");
        shell.args(["-c", &command]).env("PATH", path).env("STORMGLASS_NODE", &served.node);
        shell.current_dir(served.folder.path());
        let done = shell.output().unwrap();
        assert!(done.status.success(), "{command}");
        let printed = String::from_utf8(done.stdout).unwrap();
        count += 1;
        if wanted.is_empty() {
            continue;
        }
        assert_eq!(without_versions(printed.trim_end()), without_versions(&wanted.join("\n")), "{command}");
    }
    assert!(count >= 8, "{count} examples");
}

#[test]
fn any_bytes_go_in_and_come_out() {
    let served = Served::new();
    let value: Vec<u8> = (0..=u8::MAX).collect();
    assert_eq!(served.ask("PUT /v1/keys/%00%ffa%2Fb", &value).0, 200);
    let (status, head, read) = served.ask("GET /v1/keys/%00%ffa/b?report", b"");
    assert_eq!((status, &read), (200, &value));
    for part in ["application/octet-stream", "nosniff", "sandbox", "stormglass-report: {", "etag: \""] {
        assert!(head.contains(part), "{head}");
    }
    let (_, page) = served.json("GET /v1/keys?prefix=%00", b"");
    assert_eq!(page["rows"][0]["key_base64"], "AP9hL2I=");
    let (status, fields) = served.json("GET /v1/keys/%00%ffa/b\nAccept: application/json", b"");
    assert_eq!((status, fields["value_base64"].as_str().unwrap().len()), (200, 344));
    served.keyspace("plain", "lww");
    assert_eq!(served.ask("PUT /v1/keys/a?keyspace=plain", &value).0, 200);
    assert!(served.ask("GET /v1/documents/plain/a", b"").1.contains("application/octet-stream"));
}

#[test]
fn pages_lead_to_the_next_one_until_the_end() {
    let served = Served::new();
    for key in ["a1", "a&2", "a3", "b"] {
        assert_eq!(served.ask(&format!("PUT /v1/keys/{}", key.replace('&', "%26")), b"x").0, 200);
    }
    let (mut next, mut keys) = (json!("/v1/keys?prefix=a&limit=1"), Vec::new());
    while let Some(path) = next.as_str() {
        let (status, page) = served.json(&format!("GET {path}"), b"");
        assert_eq!(status, 200, "{page}");
        keys.extend(page["rows"].as_array().unwrap().iter().map(|row| row["key"].as_str().unwrap().to_string()));
        next = page["next"].clone();
    }
    assert_eq!(keys, ["a&2", "a1", "a3"]);
}

#[test]
fn a_small_page_passes_over_tombstones() {
    let served = Served::new();
    for number in 0..30 {
        assert_eq!(served.ask(&format!("DELETE /v1/keys/job{number}"), b"").0, 200);
    }
    for key in ["next", "overnext"] {
        assert_eq!(served.ask(&format!("PUT /v1/keys/{key}"), b"x").0, 200);
    }
    let (_, page) = served.json("GET /v1/keys?limit=1", b"");
    assert!(page["rows"][0]["key"] == "next" && page["rows"][1].is_null(), "{page}");
    let (_, page) = served.json(&format!("GET {}", page["next"].as_str().unwrap()), b"");
    assert_eq!(page["rows"][0]["key"], "overnext");
}

#[test]
fn invalid_requests_are_rejected_as_not_applied() {
    let served = Served::new();
    served.keyspace("users", "linearizable");
    let large = vec![b'x'; (4 << 20) + 1];
    let wrong: [(&str, &[u8], u16); 15] = [
        ("GET /v1/keys/missing", b"", 404),
        ("GET /v2", b"", 404),
        ("POST /v1/keys/a", b"", 405),
        ("GET /v1/keys/a?consistency=most", b"", 400),
        ("GET /v1/keys/a?keyspaces=users", b"", 400),
        ("GET /v1/keys?limit=0", b"", 400),
        ("PUT /v1/keys/a", &large, 413),
        ("PUT /v1/keys/a\nIf-None-Match: *", b"x", 400),
        ("PUT /v1/keys/a?keyspace=nowhere", b"x", 404),
        ("PUT /v1/keys/a\nSec-Fetch-Site: cross-site", b"x", 403),
        ("PUT /v1/documents/users/a", b"{", 400),
        ("PATCH /v1/documents/users/a\nContent-Type: application/json", b"{}", 415),
        ("PATCH /v1/documents/users/a\nContent-Type: application/json-patch+json", b"[]", 409),
        ("PATCH /v1/documents/users/a\nIf-Match: *\nContent-Type: application/merge-patch+json", b"{}", 412),
        ("PUT /v1/keys/a?keyspace=users\nIf-Match: *", b"x", 412),
    ];
    for (request, body, status) in wrong {
        let (said, problem) = served.json(request, body);
        assert_eq!(
            (said, &problem["outcome"], &problem["status"]),
            (status, &json!("not_applied"), &json!(status)),
            "{request}"
        );
        assert!(problem["code"].is_string(), "{request}: {problem}");
    }
    assert_eq!(served.ask("GET /v1/keys/a", b"").0, 404);
}

#[test]
fn errors_have_the_same_codes_over_http_and_on_the_command_line() {
    let served = Served::new();
    served.keyspace("users", "linearizable");
    let command = |words: &str| {
        let printed =
            stormglass(&[&["--json"], &words.split(' ').collect::<Vec<_>>()[..], &["--node", &served.node]].concat());
        (printed.code, serde_json::from_str::<Value>(&printed.out).unwrap())
    };
    for (words, request, code) in [
        ("put a { --keyspace nowhere", "PUT /v1/keys/a?keyspace=nowhere", "keyspace_not_found"),
        ("document put a { --keyspace users", "PUT /v1/documents/users/a", "invalid_document"),
        ("put a { --no-such-flag", "PUT /v1/keys/a?no-such-flag", "invalid_request"),
    ] {
        let ((exit_code, error), (_, problem)) = (command(words), served.json(request, b"{"));
        assert_eq!((exit_code, &error["code"], &problem["code"]), (2, &json!(code), &json!(code)), "{error} {problem}");
        assert!(
            ![&error["error"], &problem["detail"]].iter().any(|text| text.to_string().contains(code)),
            "{error} {problem}"
        );
    }
    let (exit_code, error) = command("keyspace create users");
    assert_eq!((exit_code, &error["code"]), (2, &json!("already_exists")), "{error}");
    served.keyspace("carts", "siblings");
    let put = |value: &[u8]| served.json("PUT /v1/keys/a?keyspace=carts", value);
    let (status, problem) = put(&vec![b'x'; (1 << 20) + 1]);
    assert_eq!((status, &problem["code"]), (413, &json!("value_too_large")), "{problem}");
    (0..100).for_each(|_| assert_eq!(served.ask("PUT /v1/keys/a?keyspace=carts", b"x").0, 200));
    let (status, problem) = put(b"x");
    assert_eq!((status, &problem["code"]), (409, &json!("invalid_state")), "{problem}");
}

#[test]
fn many_clients_patch_one_document_and_every_change_is_there_once() {
    let served = Served::new();
    served.keyspace("users", "linearizable");
    assert_eq!(served.ask("PUT /v1/documents/users/log", b"{\"seen\": []}").0, 200);
    thread::scope(|scope| {
        for client in 0..4 {
            let served = &served;
            scope.spawn(move || {
                for number in 0..25 {
                    let patch = json!([{ "op": "add", "path": "/seen/-", "value": client * 100 + number }]).to_string();
                    let request =
                        "PATCH /v1/documents/users/log?timeout=30s\nContent-Type: application/json-patch+json";
                    let (status, said) = served.json(request, patch.as_bytes());
                    assert_eq!(status, 200, "{said}");
                }
            });
        }
    });
    let (_, document) = served.json("GET /v1/documents/users/log", b"");
    let mut seen: Vec<u64> = serde_json::from_value(document["seen"].clone()).unwrap();
    seen.sort_unstable();
    let wanted: Vec<u64> = (0..4).flat_map(|client| (0..25).map(move |number| client * 100 + number)).collect();
    assert_eq!(seen, wanted);
}

#[test]
fn a_document_from_standard_input_is_stored_whole() {
    let served = Served::new();
    served.keyspace("users", "linearizable");
    let document = "{\"name\": \"Ada\"}";
    let file = served.folder.path().join("ada.json");
    std::fs::write(&file, document).unwrap();
    for condition in [&[][..], &["--if-value", document]] {
        let mut put = Command::new(STORMGLASS);
        put.args(["document", "put", "ada", "--file", "-", "--keyspace", "users", "--node", &served.node])
            .args(condition);
        assert!(put.stdin(std::fs::File::open(&file).unwrap()).status().unwrap().success());
        assert_eq!(served.ask("GET /v1/documents/users/ada", b"").2, document.as_bytes());
    }
}

#[test]
fn a_posted_document_gets_an_id_and_http_stops_with_the_node() {
    let served = Served::new();
    served.keyspace("users", "linearizable");
    let (status, head, _) = served.ask("POST /v1/documents/users", b"{\"name\": \"Ada\"}");
    let place = head.lines().find_map(|line| line.strip_prefix("location: ")).unwrap();
    assert_eq!(status, 201);
    assert_eq!(served.ask(&format!("GET {place}"), b"").2, b"{\"name\": \"Ada\"}");
    // An idle connection does not block shutdown.
    let _idle = TcpStream::connect(("127.0.0.1", served.port)).unwrap();
    assert!(served.server.stop().success());
}

#[test]
fn the_dashboard_and_the_commands_say_the_same() {
    let served = Served::new();
    // The node records its start in the background, and that must not become the newest change later.
    wait_until("n1 has recorded its start", || {
        served.json("GET /v1/system/history", b"").1.to_string().contains("n1 started")
    });
    for key in 0..50 {
        assert_eq!(served.ask(&format!("PUT /v1/keys/k{key}"), &[b'v'; 1_000]).0, 200);
    }
    let (status, seen) = served.json("GET /v1/overview", b"");
    assert_eq!((status, &seen["level"], &seen["nodes"][0]["node"]), (200, &json!("warning"), &json!("n1")), "{seen}");
    let command = |arguments: &[&str]| -> Value {
        let said = stormglass(&[arguments, &["--node", &served.node, "--json"]].concat());
        assert_eq!(said.code, 0, "{}", said.err);
        serde_json::from_str(&said.out).unwrap()
    };
    let top = command(&["top"]);
    assert_eq!((&top["headline"], &top["partitions"]), (&seen["headline"], &seen["partitions"]));
    assert!(seen["nodes"][0]["summary"]["data_bytes"].as_u64().unwrap() > 50_000);
    // The node writes records of its own, which may fall between two requests.
    wait_until("both report the same data size", || {
        let (_, seen) = served.json("GET /v1/overview", b"");
        command(&["status"])["data_bytes"].as_str() == Some(&seen["nodes"][0]["summary"]["data_bytes"].to_string())
    });
    command(&["metadata", "set", "motd", "hello"]);
    for table in ["levels", "pressure", "hints", "partitions", "tables_set_aside", "history"] {
        wait_until(&format!("both show the same {table}"), || {
            served.json(&format!("GET /v1/system/{table}"), b"") == (200, command(&["system", table]))
        });
    }
    let (_, changes) = served.json("GET /v1/system/history", b"");
    assert_eq!(changes[0]["what"], "set motd to `hello`", "the newest first: {changes}");
    let (_, _, metrics) = served.ask("GET /metrics", b"");
    let metrics = String::from_utf8(metrics).unwrap();
    assert!(metrics.contains("stormglass_request_seconds_count{kind=\"write\"} 50\n"), "{metrics}");
    assert_eq!((served.ask("GET /ready", b"").0, served.ask("GET /health", b"").0), (200, 200));
    let stop = |node: &str| served.ask(&format!("GET /v1/ok-to-stop/{node}"), b"").0;
    assert_eq!(["n1", "n2", "one", "n1?ignore_keyspace=none"].map(stop), [409, 404, 400, 404]);
}

#[test]
fn the_page_loads_only_what_the_node_serves_and_keys_stay_text() {
    let served = Served::new();
    let (status, head, page) = served.ask("GET /\nSec-Fetch-Site: same-site", b"");
    let page = String::from_utf8(page).unwrap();
    assert!(
        status == 200 && head.to_lowercase().contains("content-security-policy: default-src 'none'; script-src 'self'"),
        "{head}"
    );
    let addresses = page.split(&['"', '\''][..]).filter(|text| text.starts_with("http") || text.starts_with("//"));
    assert_eq!(addresses.collect::<Vec<_>>(), Vec::<&str>::new());
    for file in ["console.js", "console.css"] {
        assert!(page.contains(file) && served.ask(&format!("GET /{file}"), b"").0 == 200, "{file}");
    }
    let script = String::from_utf8(served.ask("GET /console.js", b"").2).unwrap();
    assert!(
        ["innerHTML", "insertAdjacentHTML", "document.write", "eval("]
            .iter()
            .all(|unsafe_way| !script.contains(unsafe_way))
    );
    served.ask("PUT /v1/keys/%3Cb%3E%FF", b"v");
    assert_eq!(served.json("GET /v1/why/a?consistency=most", b"").1["code"], "invalid_consistency_level");
    let (status, why) = served.json("GET /v1/why/%3Cb%3E%FF", b"");
    assert_eq!(
        (status, &why["key_base64"], &why["outcome"]),
        (200, &json!("PGI+/w=="), &json!("found, 1 bytes")),
        "{why}"
    );
    assert_eq!(json!([why["kind"], why["conflict"], why["replication"]]), json!(["kv", "lww", 1]));
    assert!(!why["reasons"].as_array().unwrap().is_empty(), "{why}");
    let (status, problem) = served.json("GET /v1/system/nothing", b"");
    assert!(status == 400 && problem["detail"].as_str().unwrap().contains("summary, samples"), "{problem}");
}
