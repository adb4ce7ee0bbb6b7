//! Access keys on a secured node, with `curl` as an independent signer.
//! A key has the grants of its principal, until its token is revoked.

use std::process::Command;

use serde_json::{Value, json};

use super::{item, key, table, things, with};
use crate::security::secured::{Secured, run_in};
use crate::support::{ClusterFiles, free_ports, lacks, printed, wait_until};

#[test]
fn a_signature_proves_a_principal_and_its_grants_apply() {
    if lacks("curl") {
        return;
    }
    let (folder, port) = (tempfile::tempdir().unwrap(), free_ports(1)[0]);
    assert_eq!(run_in(&folder, "cert init n1").code, 0);
    std::fs::write(folder.path().join("dynamodb.key"), "0123456789abcdef".repeat(4)).unwrap();
    let extra = format!("dynamodb: 127.0.0.1:{port}\ndynamodb_key: dynamodb.key\nsecurity: {{ certs: certs/n1 }}\n");
    let files = ClusterFiles::new(folder.path(), 1, &extra);
    let node = Secured { address: files.address(1), http: port, server: files.serve(1), folder };
    wait_until("the node is ready", || node.run("access list --certs certs/root").code == 0);
    let access_key = |name: &str, grants: &str| {
        node.must(&format!("access create {name} {grants}"));
        let made: Value =
            serde_json::from_str(&node.must(&format!("access token {name} --dynamodb-key dynamodb.key --json")))
                .unwrap();
        format!("{}:{}", made["access_key_id"].as_str().unwrap(), made["secret_access_key"].as_str().unwrap())
    };
    let (owner, reader) =
        (access_key("owner", "--admin things --read things --write things"), access_key("reader", "--read things"));
    let answer_to = |user: &str, operation: &str, request: &Value| {
        std::fs::write(node.folder.path().join("request.json"), request.to_string()).unwrap();
        let mut curl = Command::new("curl");
        curl.current_dir(&node.folder).args([
            "-s",
            "--noproxy",
            "*",
            "--cacert",
            "certs/root/ca.crt",
            "-d",
            "@request.json",
        ]);
        curl.args([
            "-H",
            &format!("X-Amz-Target: DynamoDB_20120810.{operation}"),
            "-H",
            "Content-Type: application/x-amz-json-1.0",
        ]);
        curl.args(
            ["--aws-sigv4", "aws:amz:eu-west-1:dynamodb", "--user", user].into_iter().filter(|_| !user.is_empty()),
        );
        let answer = printed(curl.arg(format!("https://127.0.0.1:{port}/?via=proxy")).output().unwrap()).out;
        serde_json::from_str::<Value>(&answer).unwrap()
    };
    let error_of = |user: &str, operation: &str, request: &Value| {
        let answer = answer_to(user, operation, request);
        answer["__type"].as_str().unwrap_or_default().rsplit('#').next().unwrap().to_string()
    };
    let (put, get) =
        (json!({ "TableName": "things", "Item": item("a", 1) }), json!({ "TableName": "things", "Key": key("a", 1) }));
    let (wrong_secret, unknown_key) = (format!("{owner}x"), format!("{}:x", "A".repeat(64)));
    // Larger than what a connection may otherwise send before it has authenticated.
    let large = things(json!({ "Item": with(item("a", 2), json!({ "text": { "S": "x".repeat(390_000) } })) }));
    let select = json!({ "Statement": "SELECT * FROM things" });
    let delete = json!({ "Statement": "DELETE FROM things WHERE p = 'a' AND r = 2" });
    let returning = json!({ "Statement": "DELETE FROM things WHERE p = 'a' AND r = 2 RETURNING ALL OLD *" });
    let writer = access_key("writer", "--write things");
    for (user, operation, request, expected) in [
        (&reader[..], "CreateTable", &table("things"), "AccessDeniedException"),
        (&owner, "CreateTable", &table("others"), "AccessDeniedException"),
        (&owner, "CreateTable", &table("things"), ""),
        (&owner, "PutItem", &put, ""),
        (&reader, "GetItem", &get, ""),
        (&reader, "PutItem", &put, "AccessDeniedException"),
        (&reader, "TransactWriteItems", &json!({ "TransactItems": [{ "Put": put }] }), "AccessDeniedException"),
        (&reader, "DeleteTable", &json!({ "TableName": "things" }), "AccessDeniedException"),
        (&owner, "PutItem", &large, ""),
        (&reader, "ExecuteStatement", &select, ""),
        (&reader, "ExecuteStatement", &delete, "AccessDeniedException"),
        (&reader, "ExecuteTransaction", &json!({ "TransactStatements": [delete] }), "AccessDeniedException"),
        (&writer, "ExecuteStatement", &select, "AccessDeniedException"),
        (&writer, "ExecuteStatement", &returning, "AccessDeniedException"),
        (&writer, "ExecuteStatement", &delete, ""),
        (&wrong_secret, "GetItem", &get, "InvalidSignatureException"),
        (&unknown_key, "GetItem", &get, "UnrecognizedClientException"),
        ("", "GetItem", &get, "MissingAuthenticationTokenException"),
    ] {
        assert_eq!(error_of(user, operation, request), expected, "{operation} as {user}");
    }
    let connections_of = |user: &str| {
        let mut curl = Command::new("curl");
        curl.current_dir(&node.folder).args(["-s", "--noproxy", "*", "--cacert", "certs/root/ca.crt", "-d", "{}"]);
        curl.args(["--aws-sigv4", "aws:amz:eu-west-1:dynamodb", "--user", user, "-w", "<%{num_connects}>"]);
        curl.args(["-H", "X-Amz-Target: DynamoDB_20120810.DescribeLimits", "-A", &"x".repeat(20_000)]);
        printed(curl.args(vec![format!("https://127.0.0.1:{port}/"); 12]).output().unwrap()).out.matches("<1>").count()
    };
    assert_eq!(connections_of(&owner), 1);
    assert!(connections_of(&wrong_secret) > 1, "a wrong signature has lifted the limit on a connection's input");
    assert_eq!(error_of(&owner, "DeleteTable", &things(json!({}))), "");
    let arn = answer_to(&reader, "ListStreams", &json!({}))["Streams"][0]["StreamArn"].take();
    let start =
        json!({ "StreamArn": arn, "ShardId": "shardId-00000000000000000001-00000000", "ShardIteratorType": "LATEST" });
    assert_eq!(error_of(&reader, "GetShardIterator", &start), "");
    assert_eq!(error_of(&writer, "GetShardIterator", &start), "AccessDeniedException");
    let stranger = access_key("stranger", "--read others");
    assert_eq!(answer_to(&stranger, "ListStreams", &json!({}))["Streams"], json!([]));
    node.revoke("reader");
    assert_eq!(error_of(&reader, "GetItem", &get), "UnrecognizedClientException");
}
