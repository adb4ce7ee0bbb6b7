//! A node that serves HTTP, and a client that checks every response against the node's OpenAPI document.
//! The status, the media type and the JSON body must all be documented.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Command;

use serde_json::value::RawValue;
use serde_json::{Value, json};

use crate::support::{ClusterFiles, Printed, STORMGLASS, Server, free_ports, stormglass};

/// The origin that the node is configured to allow.
pub(crate) const ALLOWED_ORIGIN: &str = "https://app.example";

/// A single node that serves HTTP.
pub(crate) struct Served {
    pub(crate) folder: tempfile::TempDir,
    pub(crate) node: String,
    pub(crate) port: u16,
    pub(crate) server: Server,
    pub(crate) openapi: Value,
}

impl Served {
    pub(crate) fn new() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let (cluster, port) = (ClusterFiles::new(folder.path(), 1, ""), free_ports(1)[0]);
        let mut serve = Command::new(STORMGLASS);
        serve.args(["serve", "--config"]).arg(cluster.config(1));
        serve.args(["--http", &format!("127.0.0.1:{port}"), "--http-origin", ALLOWED_ORIGIN]);
        let server = Server::start(&mut serve);
        let served = Self { node: cluster.address(1), port, server, folder, openapi: Value::Null };
        Self { openapi: served.json("GET /v1/openapi.json", b"").1, ..served }
    }

    /// Runs a command with `--json`. Its words are separated by single spaces.
    pub(crate) fn command(&self, words: &str) -> Printed {
        stormglass(&words.split(' ').chain(["--json", "--node", &self.node]).collect::<Vec<_>>())
    }

    /// Runs a command that must succeed, and returns its output.
    pub(crate) fn must(&self, words: &str) -> String {
        let printed = self.command(words);
        assert_eq!(printed.code, 0, "{words}: {printed:?}");
        printed.out
    }

    pub(crate) fn keyspace(&self, name: &str, conflict: &str) {
        self.must(&format!("keyspace create {name} --conflict {conflict}"));
    }

    /// Sends a request as it is written here; returns status, head and body.
    pub(crate) fn ask(&self, request: &str, body: &[u8]) -> (u16, String, Vec<u8>) {
        let mut stream = TcpStream::connect(("127.0.0.1", self.port)).unwrap();
        let length = format!("Host: localhost\r\nConnection: close\r\nContent-Length: {}\r\n\r\n", body.len());
        let (line, headers) = request.split_once('\n').unwrap_or((request, ""));
        let headers: String = headers.lines().map(|header| format!("{header}\r\n")).collect();
        stream.write_all(format!("{line} HTTP/1.1\r\n{headers}{length}").as_bytes()).unwrap();
        // A node that refuses a long body does not wait for it.
        let _ = stream.write_all(body);
        let mut answer = Vec::new();
        let _ = stream.read_to_end(&mut answer);
        let end = answer.windows(4).position(|four| four == b"\r\n\r\n").unwrap();
        let head = String::from_utf8(answer[..end].to_vec()).unwrap();
        let (status, body) = (head[9..12].parse().unwrap(), answer[end + 4..].to_vec());
        self.assert_documented(line, status, &head, &body);
        (status, head, body)
    }

    pub(crate) fn json(&self, request: &str, body: &[u8]) -> (u16, Value) {
        let (status, _, body) = self.ask(request, body);
        (status, serde_json::from_slice(&body).unwrap())
    }

    /// Sends a request that must have this status, and returns its JSON body.
    pub(crate) fn expect(&self, status: u16, request: &str, body: &str) -> Value {
        let (found, fields) = self.json(request, body.as_bytes());
        assert_eq!(found, status, "{request} {body}: {fields}");
        fields
    }

    fn assert_documented(&self, line: &str, status: u16, head: &str, body: &[u8]) {
        let (method, target) = line.split_once(' ').unwrap();
        let path = target.split('?').next().unwrap();
        let paths = self.openapi["paths"].as_object().into_iter().flatten();
        let item = paths.into_iter().find(|(template, _)| fits(template, path));
        let Some(operation) = item.and_then(|(_, item)| item.get(method.to_lowercase())) else { return };
        let response = &operation["responses"][status.to_string()];
        assert!(response.is_object(), "{line}: status {status} is not documented");
        let Some(media_type) = header(head, "content-type") else { return };
        let mut schema = response["content"][media_type]["schema"].clone();
        assert!(schema.is_object(), "{line}: {media_type} is not documented");
        if media_type.ends_with("json") {
            schema["components"] = self.openapi["components"].clone();
            // A stored document may have a byte order mark, or numbers and depths that a `Value` cannot hold.
            let text = std::str::from_utf8(body).unwrap().trim_start_matches('\u{feff}');
            let Ok(body) = serde_json::from_str::<Value>(serde_json::from_str::<&RawValue>(text).unwrap().get()) else {
                return;
            };
            jsonschema::validate(&schema, &body).unwrap_or_else(|error| panic!("{line}: {error} in {body}"));
            let name = schema["$ref"].as_str().unwrap_or_default().trim_start_matches('#');
            let known = schema.pointer(&format!("{name}/properties")).cloned().unwrap_or(json!(null));
            let mut fields = body.as_object().filter(|_| known.is_object()).into_iter().flatten();
            assert!(fields.all(|(field, _)| known.get(field).is_some()), "{line}: an undocumented field in {body}");
        }
    }
}

fn fits(template: &str, path: &str) -> bool {
    let (template, path) = (template.split('/'), path.split('/'));
    template.clone().count() == path.clone().count()
        && template.zip(path).all(|(wanted, found)| wanted == found || wanted.starts_with('{'))
}

/// The first header with this name, which is in lower case.
pub(crate) fn header<'a>(head: &'a str, name: &str) -> Option<&'a str> {
    head.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(": "))
}
