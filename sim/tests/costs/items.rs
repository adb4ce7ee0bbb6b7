//! DynamoDB's requests, at the endpoint of the first node. Their costs lack the HTTP exchange with the client.

use std::sync::Arc;

use cluster::node::Node;
use serde_json::{Value, json};
use stormglass_dynamodb::Endpoint;
use stormglass_world::{TaskHandle, Tasks, World};

use super::cluster::{Cluster, SECOND_MICROS};
use super::operations::{KEYS, key};

/// The operation and the request for a number.
type Request = fn(u64) -> (&'static str, Value);

/// With their names in the table.
pub(super) const ALL: [(&str, Request); 8] = [
    ("PutItem", put),
    ("GetItem, consistent", |number| {
        ("GetItem", json!({ "TableName": "items", "Key": key_of(number), "ConsistentRead": true }))
    }),
    ("UpdateItem", |number| ("UpdateItem", update(number))),
    ("the same, all one item", |_| ("UpdateItem", update(0))),
    ("Query 16 items", |number| query(json!({ ":p": key_of(number)["p"] }), None)),
    ("the same, local index", |number| query(json!({ ":p": key_of(number)["p"] }), Some("by-n"))),
    ("TransactWriteItems, two", |number| {
        let items = [0, KEYS].map(|offset| json!({ "Put": put(number + offset).1 }));
        ("TransactWriteItems", json!({ "TransactItems": items }))
    }),
    // It takes a round more, so that its result cannot be lost in a failover.
    ("UpdateItem, 2 kB result", |number| {
        let mut request = update(number);
        request["UpdateExpression"] = "SET filler = :filler ADD hits :one".into();
        request["ExpressionAttributeValues"][":filler"] = json!({ "S": "x".repeat(2_000) });
        request["ReturnValues"] = "ALL_NEW".into();
        ("UpdateItem", request)
    }),
];

/// Sixteen items share a partition key.
fn key_of(number: u64) -> Value {
    json!({ "p": { "S": key(number / 16) }, "s": { "S": key(number) } })
}

fn put(number: u64) -> (&'static str, Value) {
    let mut item = key_of(number);
    item["n"] = json!({ "N": number.to_string() });
    item["text"] = json!({ "S": "x".repeat(70) });
    ("PutItem", json!({ "TableName": "items", "Item": item }))
}

fn update(number: u64) -> Value {
    json!({
        "TableName": "items",
        "Key": key_of(number),
        "UpdateExpression": "ADD hits :one",
        "ExpressionAttributeValues": { ":one": { "N": "1" } },
    })
}

fn query(values: Value, index: Option<&str>) -> (&'static str, Value) {
    let request = json!({
        "TableName": "items",
        "IndexName": index,
        "KeyConditionExpression": "p = :p",
        "ExpressionAttributeValues": values,
        "ConsistentRead": true,
    });
    ("Query", request)
}

#[derive(Clone)]
pub(super) struct Items {
    endpoint: Arc<Endpoint>,
    node: Node,
}

impl Items {
    /// Creates the table and its items.
    pub(super) async fn prepare(cluster: &Cluster) -> Self {
        let items = Self { endpoint: Arc::default(), node: cluster.first_node.clone() };
        let schema = |range| json!([{ "AttributeName": "p", "KeyType": "HASH" }, { "AttributeName": range, "KeyType": "RANGE" }]);
        let attributes = [("p", "S"), ("s", "S"), ("n", "N")]
            .map(|(name, kind)| json!({ "AttributeName": name, "AttributeType": kind }));
        let table = json!({
            "TableName": "items",
            "BillingMode": "PAY_PER_REQUEST",
            "AttributeDefinitions": attributes,
            "KeySchema": schema("s"),
            "LocalSecondaryIndexes": [{ "IndexName": "by-n", "KeySchema": schema("n"), "Projection": { "ProjectionType": "ALL" } }],
        });
        cluster.run(1, 1, |_, _| items.clone().send(("CreateTable", table.clone()))).await;
        cluster.simulator.sleep_micros(5 * SECOND_MICROS).await;
        cluster.run(16, KEYS, |_, number| items.clone().send(put(number))).await;
        items
    }

    pub(super) async fn send(self, (operation, request): (&'static str, Value)) {
        let world = self.node.world().clone();
        let (target, body) = (format!("DynamoDB_20120810.{operation}"), request.to_string());
        let served = world.tasks().spawn("dynamodb request", async move {
            self.endpoint.serve(&self.node, cluster::access::Credential::Node.into(), &target, body.as_bytes()).await
        });
        let response = served.join().await.unwrap();
        assert_eq!(response.status, 200, "{}", String::from_utf8_lossy(&response.body));
    }
}
