//! `stormglass demo`, driven as its page drives it: nodes are cut off, killed and restarted, and clients see what they should.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use serde_json::{Value, json};

use crate::support::{STORMGLASS, signal, stormglass, wait_until};

/// The program, with three nodes.
struct Demo {
    child: Child,
    /// Its startup output: the addresses of the page and the nodes.
    addresses: Value,
}

/// SIGTERM first, so that its nodes end with it.
impl Drop for Demo {
    fn drop(&mut self) {
        if let Ok(None) = self.child.try_wait() {
            signal(self.child.id(), "TERM");
        }
        let _ = self.child.wait();
    }
}

impl Demo {
    fn start(temporary: &Path, arguments: &[&str]) -> Self {
        let mut command = Command::new(STORMGLASS);
        command.args(["demo", "--port", "0", "--json"]).args(arguments).env("TMPDIR", temporary);
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let mut line = String::new();
        BufReader::new(child.stdout.take().unwrap()).read_line(&mut line).unwrap();
        // Also dropped if the output is not JSON.
        let mut demo = Self { child, addresses: Value::Null };
        demo.addresses = serde_json::from_str(&line).unwrap();
        demo
    }

    fn ask(&self, request: &str, headers: &str, body: &str) -> (u16, String) {
        let address = self.addresses["page"].as_str().unwrap().trim_start_matches("http://").trim_end_matches('/');
        let mut stream = TcpStream::connect(address).unwrap();
        let length = body.len();
        let head = format!("{request} HTTP/1.1\r\nConnection: close\r\nContent-Length: {length}\r\n{headers}\r\n\r\n");
        stream.write_all((head + body).as_bytes()).unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        let (head, body) = answer.split_once("\r\n\r\n").unwrap();
        (head[9..12].parse().unwrap(), body.to_string())
    }

    fn act(&self, action: &str, fields: &Value) -> (u16, Value) {
        let headers = "Host: localhost\r\nContent-Type: application/json\r\nSec-Fetch-Site: same-origin";
        let (status, body) = self.ask(&format!("POST /api/{action}"), headers, &fields.to_string());
        (status, serde_json::from_str(&body).unwrap())
    }

    fn does(&self, action: &str, fields: &Value) -> Value {
        let (status, body) = self.act(action, fields);
        assert_eq!(status, 200, "{action} {fields}: {body}");
        body
    }

    fn get(&self, path: &str) -> String {
        let (status, body) = self.ask(&format!("GET {path}"), "Host: localhost", "");
        assert_eq!(status, 200, "{path}: {body}");
        body
    }

    fn condition(&self, node: usize) -> String {
        let state: Value = serde_json::from_str(&self.get("/api/state")).unwrap();
        state["nodes"][node - 1]["condition"].as_str().unwrap().to_string()
    }
}

#[test]
fn one_returns_an_old_value_and_quorum_refuses_until_the_links_are_healed() {
    let temporary = tempfile::tempdir().unwrap();
    let mut demo = Demo::start(temporary.path(), &[]);
    let shown = demo.does("show_me", &json!({}));
    let answers =
        shown["steps"].as_array().unwrap().iter().map(|step| &step["answer"]).filter(|answer| !answer.is_null());
    let seen: Vec<_> = answers
        .map(|answer| json!([answer["level"], answer["outcome"], answer["value"], answer["is_stale"]]))
        .collect();
    let expected = [
        json!(["all", "done", "v1", false]),
        json!(["quorum", "done", "v2", false]),
        json!(["one", "done", "v1", true]),
        json!(["quorum", "refused", null, false]),
        json!(["quorum", "done", "v2", false]),
    ];
    assert_eq!(seen, expected, "{shown:#}");
    assert!(demo.get("/api/scenario").contains("isolate: { node: n1 }"));
    assert!(demo.get("/").contains("/page.js"));

    // Invalid actions and cross-site requests.
    for (action, fields, wanted) in [
        ("kill", json!({ "node": "n7" }), "no node n7"),
        ("fly", json!({}), "unknown action `fly`"),
        ("read", json!({ "node": "n1", "key": "", "level": "one" }), "key is empty"),
        ("slow", json!({ "between": ["n1", "n2"], "delay_ms": -1 }), "-1"),
    ] {
        let (status, body) = demo.act(action, &fields);
        assert!(status == 400 && body["error"].as_str().unwrap().contains(wanted), "{action}: {status} {body}");
    }
    let json = "Content-Type: application/json";
    assert_eq!(demo.ask("POST /api/heal", &format!("Host: rebound.example\r\n{json}"), "{}").0, 403);
    assert_eq!(
        demo.ask("POST /api/heal", &format!("Host: localhost\r\n{json}\r\nSec-Fetch-Site: cross-site"), "{}").0,
        403
    );

    signal(demo.child.id(), "INT");
    assert!(demo.child.wait().unwrap().success());
    assert_eq!(std::fs::read_dir(temporary.path()).unwrap().count(), 0, "its folder is gone");
    for node in demo.addresses["nodes"].as_object().unwrap().values() {
        assert!(TcpStream::connect(node["address"].as_str().unwrap()).is_err(), "its nodes are gone");
    }
}

#[test]
fn nodes_are_killed_paused_and_added_and_their_data_is_kept_where_it_was_asked_for() {
    let temporary = tempfile::tempdir().unwrap();
    let data = temporary.path().join("kept");
    let mut demo = Demo::start(temporary.path(), &["--data", data.to_str().unwrap()]);
    let read = |node: &str| {
        let answer = demo.does("read", &json!({ "node": node, "key": "milk", "level": "QUORUM" }));
        (answer["outcome"].as_str().unwrap().to_string(), answer["value"].clone())
    };
    demo.does("kill", &json!({ "node": "n2" }));
    assert_eq!(demo.condition(2), "killed");
    demo.does("write", &json!({ "node": "n1", "key": "milk", "value": "two bottles", "level": "quorum" }));
    assert_eq!(read("n2").0, "unreachable");
    assert_eq!(demo.act("add", &json!({})).0, 400, "a node joins only a healthy cluster");
    demo.does("restart", &json!({ "node": "n2" }));
    wait_until("n2 serves again", || read("n2") == ("done".to_string(), json!("two bottles")));

    demo.does("pause", &json!({ "node": "n3" }));
    assert_eq!(read("n3").0, "unreachable");
    demo.does("resume", &json!({ "node": "n3" }));
    wait_until("n3 goes on", || read("n3").0 == "done");
    demo.does("add", &json!({}));
    wait_until("n4 serves", || read("n4") == ("done".to_string(), json!("two bottles")));

    signal(demo.child.id(), "TERM");
    assert!(demo.child.wait().unwrap().success());
    let scanned = stormglass(&["verify", data.join("data-n1").to_str().unwrap()]);
    assert_eq!(scanned.code, 0, "{}", scanned.err);
}

#[test]
fn nodes_end_with_a_demo_that_is_killed_even_one_that_is_paused() {
    let temporary = tempfile::tempdir().unwrap();
    let mut demo = Demo::start(temporary.path(), &[]);
    demo.does("pause", &json!({ "node": "n2" }));
    demo.child.kill().unwrap();
    for node in demo.addresses["nodes"].as_object().unwrap().values() {
        let address = node["address"].as_str().unwrap();
        wait_until("its nodes are gone", || TcpStream::connect(address).is_err());
    }
}
