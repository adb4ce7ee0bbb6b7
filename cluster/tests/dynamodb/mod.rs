//! The DynamoDB endpoint on real nodes, through HTTP.
//! `.ci/dynamodb` compares it with another implementation, and runs AWS's clients against it.

mod errors;
mod items;
mod lifecycle;
mod local;
mod signatures;
mod statements;
mod streams;
mod tables;
mod transport;

use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Command;

use serde_json::{Value, json};

use crate::support::{ClusterFiles, STORMGLASS, Server, free_ports, stormglass, wait_until};

/// A running node.
pub(crate) struct Endpoint {
    port: u16,
    address: String,
    server: Server,
}

impl Endpoint {
    pub(crate) fn start(files: &ClusterFiles, node: usize) -> Self {
        let port = free_ports(1)[0];
        let mut serve = Command::new(STORMGLASS);
        serve.args(["serve", "--dynamodb", &format!("127.0.0.1:{port}"), "--config"]).arg(files.config(node));
        Self { port, address: files.address(node), server: Server::start(&mut serve) }
    }

    /// The local mode on a free port.
    fn local(options: &[&str]) -> Self {
        let server = Server::start(Command::new(STORMGLASS).args(["local", "-port", "0"]).args(options));
        let (_, rest) = server.greeting.split_once("serves on 127.0.0.1:").unwrap();
        Self { port: rest.split(',').next().unwrap().parse().unwrap(), address: String::new(), server }
    }

    /// Returns the status, the head and the body. Each of `headers` ends its line.
    fn exchange(&self, line: &str, headers: &str, body: &[u8]) -> (u16, String, Vec<u8>) {
        let mut stream = TcpStream::connect(("127.0.0.1", self.port)).unwrap();
        let length = body.len();
        let head = format!(
            "{line} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n{headers}Content-Length: {length}\r\n\r\n"
        );
        stream.write_all(&[head.as_bytes(), body].concat()).unwrap();
        let mut answer = Vec::new();
        stream.read_to_end(&mut answer).unwrap();
        let body = answer.split_off(answer.windows(4).position(|bytes| bytes == b"\r\n\r\n").unwrap() + 4);
        let head = String::from_utf8(answer).unwrap();
        (head[9..12].parse().unwrap(), head, body)
    }

    fn post(&self, operation: &str, headers: &str, body: &[u8]) -> (u16, String, Vec<u8>) {
        self.exchange("POST /", &format!("X-Amz-Target: DynamoDB_20120810.{operation}\r\n{headers}"), body)
    }

    /// Returns the status and the body.
    pub(crate) fn send(&self, operation: &str, body: &[u8]) -> (u16, Value) {
        let (status, _, body) = self.post(operation, "", body);
        (status, serde_json::from_slice(&body).unwrap())
    }

    /// Into `things`.
    #[track_caller]
    fn put(&self, item: Value) {
        self.must("PutItem", things(json!({ "Item": item })));
    }

    /// Repeats the request after server errors, as an SDK does.
    fn call(&self, operation: &str, request: &Value) -> (u16, Value) {
        let mut last = (0, Value::Null);
        wait_until(operation, || {
            last = self.send(operation, request.to_string().as_bytes());
            last.0 < 500
        });
        last
    }

    #[track_caller]
    pub(crate) fn must(&self, operation: &str, request: Value) -> Value {
        let (status, answer) = self.call(operation, &request);
        assert_eq!(status, 200, "{operation}: {answer}");
        answer
    }

    /// Returns the error, which must have this type.
    #[track_caller]
    fn refuses(&self, kind: &str, operation: &str, request: Value) -> Value {
        let (_, answer) = self.call(operation, &request);
        assert!(answer["__type"].as_str().is_some_and(|it| it.ends_with(&format!("#{kind}"))), "{operation}: {answer}");
        answer
    }

    /// The items of all pages.
    fn all(&self, operation: &str, mut request: Value) -> Vec<Value> {
        let mut items = Vec::new();
        loop {
            let mut page = self.must(operation, request.clone());
            items.append(page["Items"].as_array_mut().unwrap());
            match page["LastEvaluatedKey"].take() {
                Value::Null => return items,
                last => request["ExclusiveStartKey"] = last,
            }
        }
    }

    #[track_caller]
    fn command(&self, words: &str) {
        let printed = stormglass(&Vec::from_iter(words.split(' ').chain(["--node", &self.address])));
        assert_eq!(printed.code, 0, "{words}: {printed:?}");
    }
}

fn key_schema(hash: &str, range: &str) -> Value {
    json!([{ "AttributeName": hash, "KeyType": "HASH" }, { "AttributeName": range, "KeyType": "RANGE" }])
}

fn definitions() -> Value {
    Value::from_iter(
        [("p", "S"), ("r", "N"), ("g", "S")]
            .map(|(name, kind)| json!({ "AttributeName": name, "AttributeType": kind })),
    )
}

/// With the keys `p` and `r`, the index `by-g`, and a stream.
pub(crate) fn table(name: &str) -> Value {
    json!({
        "TableName": name, "BillingMode": "PAY_PER_REQUEST", "KeySchema": key_schema("p", "r"), "AttributeDefinitions": definitions(),
        "GlobalSecondaryIndexes": [{ "IndexName": "by-g", "KeySchema": key_schema("g", "r"), "Projection": { "ProjectionType": "ALL" } }],
        "StreamSpecification": { "StreamEnabled": true, "StreamViewType": "NEW_AND_OLD_IMAGES" },
    })
}

fn key(partition: &str, sort: impl ToString) -> Value {
    json!({ "p": { "S": partition }, "r": { "N": sort.to_string() } })
}

fn item(partition: &str, sort: impl ToString) -> Value {
    let mut item = key(partition, sort);
    item["g"] = json!({ "S": "all" });
    item
}

/// The items whose attribute is this string.
fn query(table: &str, attribute: &str, value: &str) -> Value {
    json!({ "TableName": table, "KeyConditionExpression": format!("{attribute} = :v"), "ExpressionAttributeValues": { ":v": { "S": value } } })
}

fn with(mut request: Value, more: Value) -> Value {
    request.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    request
}

/// A single node with the table `things`.
pub(crate) fn single() -> (Endpoint, tempfile::TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let node = Endpoint::start(&ClusterFiles::new(folder.path(), 1, ""), 1);
    node.must("CreateTable", table("things"));
    (node, folder)
}

/// The local mode with the table `things`.
fn in_memory() -> Endpoint {
    let node = Endpoint::local(&["-inMemory"]);
    node.must("CreateTable", table("things"));
    node
}

/// A request for the table `things`.
fn things(request: Value) -> Value {
    with(request, json!({ "TableName": "things" }))
}

fn describe(node: &Endpoint, name: &str) -> Value {
    node.must("DescribeTable", json!({ "TableName": name }))["Table"].take()
}
