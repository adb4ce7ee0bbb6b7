//! What surrounds the operations: health checks and compression.

use std::io::Read;

use flate2::Compression;
use flate2::read::{GzDecoder, GzEncoder};
use serde_json::{Value, json};

use super::{Endpoint, in_memory, key, table, things, with};
use crate::support::{ClusterFiles, wait_until};

#[test]
fn a_node_is_healthy_only_while_it_can_serve() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 2, "");
    let node = Endpoint::start(&files, 1);
    let statuses = || ["GET /", "GET /ready"].map(|line| node.exchange(line, "", b"").0);
    assert_eq!(statuses(), [503; 2]);
    let other = files.serve(2);
    wait_until("it is healthy", || statuses() == [200; 2]);
    assert_eq!(node.send("CreateTable", table("things").to_string().as_bytes()).0, 200);
    other.kill();
    wait_until("it is unhealthy", || statuses() == [503; 2]);
}

#[test]
fn requests_and_large_responses_are_compressed() {
    let node = in_memory();
    let gzip = |bytes: &[u8]| {
        let mut compressed = Vec::new();
        GzEncoder::new(bytes, Compression::fast()).read_to_end(&mut compressed).unwrap();
        compressed
    };
    let put = |body: &[u8]| node.post("PutItem", "Content-Encoding: gzip\r\n", body).0;
    let item = with(key("a", 1), json!({ "text": { "S": "la ".repeat(5_000) } }));
    let body = gzip(things(json!({ "Item": item })).to_string().as_bytes());
    let spaces = gzip(&vec![b' '; 1 << 20]);
    assert_eq!(put(&[&body[..], &spaces].concat()), 200);
    assert_eq!(put(&[&body[..], &spaces.repeat(16)].concat()), 400);
    assert_eq!(put(&body[..body.len() - 1]), 400);
    let (_, head, body) = node.post("Scan", "Accept-Encoding: gzip\r\n", br#"{"TableName": "things"}"#);
    assert!(head.contains(&format!("x-amz-crc32: {}\r", crc32fast::hash(&body))), "{head}");
    assert_eq!(serde_json::from_reader::<_, Value>(GzDecoder::new(&body[..])).unwrap()["Items"], json!([item]));
}
