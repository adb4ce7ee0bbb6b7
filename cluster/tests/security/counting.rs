//! Every type of request and every route shows in the metrics.
//! The types come from the node's own table and the routes from `routes.rs`, so a new one fails here until it is counted.

use std::collections::BTreeSet;

use cluster::client::requester::Requester;
use cluster::client::{BatchPut, Item, Start, Transaction, Watch};
use cluster::world::real::RealClusterWorld;

use super::requests::{code, connect, guard, requests};
use super::routes::ROUTES;
use super::secured::Secured;
use crate::support::{PATIENCE, lacks};

const TABLE: &str = include_str!("../../protocol/src/api/requests/mod.rs");

/// The types whose operation has another name than the type.
const OPERATIONS: [(&str, &str); 5] = [
    ("Change", "conditional_delete"),
    ("Register", "increment"),
    ("Cells", "get_cells"),
    ("ReadPage", "scan"),
    ("WriteBatch", "put_batch"),
];

/// The sum of the series that start with this text.
fn count(secured: &Secured, token: &str, series: &str) -> u64 {
    let metrics = secured.curl_with(token, "/metrics").1;
    let values = metrics.lines().filter(|line| line.starts_with(series)).filter_map(|line| line.rsplit(' ').next());
    values.map(|value| value.parse::<f64>().unwrap() as u64).sum()
}

#[tokio::test]
async fn every_type_of_request_is_counted() {
    if lacks("curl") {
        return;
    }
    let secured = Secured::new();
    let (_, token) = secured.roles().pop().unwrap();
    let all = || count(&secured, &token, "stormglass_requests_total");
    let connected = RealClusterWorld::connect_through(&secured.address, Some(guard(&secured, "certs/root", None)));
    let (world, node) = connected.await.unwrap();
    let mut client = Requester::new(world, node).in_keyspace("kv");
    let before = all();
    client.read_range("a".into(), "b".into(), 1, None, PATIENCE).await.result.unwrap();
    assert_eq!(all(), before + 1);
    client.put_batch(&[BatchPut::delete("k")], None, PATIENCE).await.unwrap();
    assert_eq!(all(), before + 3, "the batch and its item");
    let network = connect(&secured, "certs/root", None).await.unwrap();
    for (number, (_, body)) in (1..).zip(requests()) {
        code(&network, number, &body).await;
        assert_eq!(all(), before + 3 + number, "{body:?}");
    }
    let _ = client.transact(&Transaction::new([Item::get("kv", "k")]), PATIENCE).await;
    let _ = client.watch(&mut Watch::new(Start::Now), 1, PATIENCE).await;
    let _ = client.build_progress("kv", None, PATIENCE).await;
    let metrics = secured.curl_with(&token, "/metrics").1;
    let counted = metrics.lines().filter_map(|line| line.strip_prefix("stormglass_requests_total{operation=\""));
    let counted = BTreeSet::from_iter(counted.map(|rest| rest.split('"').next().unwrap().replace('_', "")));
    let types = TABLE.split_once("table::table! {").unwrap().1.lines().filter_map(|line| line.trim().split_once(": "));
    let between_nodes = ["ExchangeMarks", "AwaitTransaction", "BackupHold"];
    let types = Vec::from_iter(types.map(|(name, _)| name).filter(|name| !between_nodes.contains(name)));
    assert!(types.len() > 20, "{types:?}");
    for name in types {
        let operation = OPERATIONS.iter().find(|(other, _)| *other == name).map_or(name, |(_, operation)| operation);
        assert!(counted.contains(&operation.replace('_', "").to_lowercase()), "{name} is not among {counted:?}");
    }
}

#[test]
fn every_route_is_counted_and_those_of_data_have_a_latency() {
    if lacks("curl") {
        return;
    }
    let secured = Secured::new();
    let (_, token) = secured.roles().pop().unwrap();
    let bearer = format!("Authorization: Bearer {token}");
    for (name, _, request, body) in ROUTES {
        let (method, path) = request.split_once(' ').unwrap();
        let series =
            [&format!("stormglass_http_responses_total{{operation=\"{name}\""), "stormglass_request_seconds_count"];
        let before = series.map(|series| count(&secured, &token, series));
        let kind = if *name == "patch_document" { "merge-patch+json" } else { "json" };
        let kind = format!("Content-Type: application/{kind}");
        let mut options = vec!["-X", method, "-H", &bearer];
        options.extend(["-H", &kind, "-d", body].into_iter().filter(|_| !body.is_empty()));
        secured.curl(path, &options);
        let after = series.map(|series| count(&secured, &token, series));
        assert!(after[0] > before[0], "{request}");
        let is_of_data = ["keys", "documents", "counters", "batch", "cells", "why", "transactions", "changes"]
            .contains(&path.split(['/', '?']).nth(2).unwrap_or(""));
        assert_eq!(after[1] - before[1], u64::from(is_of_data), "{request}");
    }
}
