//! Where a stream begins and ends, and what names it.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};

use serde_json::{Value, json};

use super::{Endpoint, describe, in_memory, item, single, things};
use crate::support::wait_until;

fn shards(node: &Endpoint, arn: &Value) -> Vec<Value> {
    node.must("DescribeStream", json!({ "StreamArn": arn }))["StreamDescription"]["Shards"].as_array().unwrap().clone()
}

/// The sort keys of the published records, sorted. A shard with an ending number must end.
fn read(node: &Endpoint, arn: &Value) -> Vec<u32> {
    let mut keys = Vec::new();
    for shard in shards(node, arn) {
        let range = &shard["SequenceNumberRange"];
        let start = json!({
            "StreamArn": arn, "ShardId": shard["ShardId"], "ShardIteratorType": "AFTER_SEQUENCE_NUMBER",
            "SequenceNumber": range["StartingSequenceNumber"],
        });
        let mut iterator = node.must("GetShardIterator", start)["ShardIterator"].take();
        wait_until("the shard ends", || {
            let mut page = node.must("GetRecords", json!({ "ShardIterator": iterator, "Limit": 2 }));
            iterator = page["NextShardIterator"].take();
            let records = page["Records"].as_array().unwrap();
            keys.extend(
                records
                    .iter()
                    .map(|record| record["dynamodb"]["Keys"]["r"]["N"].as_str().unwrap().parse::<u32>().unwrap()),
            );
            if range["EndingSequenceNumber"].is_null() { records.is_empty() } else { iterator.is_null() }
        });
    }
    keys.sort_unstable();
    keys
}

fn switch(node: &Endpoint, is_enabled: bool) -> Value {
    let stream = json!({ "StreamEnabled": is_enabled, "StreamViewType": is_enabled.then_some("KEYS_ONLY") });
    node.must("UpdateTable", things(json!({ "StreamSpecification": stream })))["TableDescription"]["LatestStreamArn"]
        .take()
}

#[test]
fn a_disabled_stream_keeps_its_own_records_until_its_feed_is_disabled() {
    let (node, _folder) = single();
    (1..=3).for_each(|sort| node.put(item("a", sort)));
    let first = switch(&node, false);
    node.put(item("a", 4));
    let second = switch(&node, true);
    node.put(item("a", 5));
    node.put(item("b", 6));
    assert_eq!(read(&node, &first), [1, 2, 3]);
    wait_until("the new stream has only its own records", || read(&node, &second) == [5, 6]);
    assert_eq!(node.must("ListStreams", json!({ "Limit": 1 }))["LastEvaluatedStreamArn"], first);
    assert_eq!(
        node.must("ListStreams", json!({ "ExclusiveStartStreamArn": first }))["Streams"][0]["StreamArn"],
        second
    );
    assert_eq!(switch(&node, false), second);
    assert_eq!(read(&node, &second), [5, 6]);
    node.command("keyspace feed disable things");
    wait_until("the records are gone", || shards(&node, &first).is_empty() && shards(&node, &second).is_empty());
}

#[test]
fn a_label_is_the_time_of_creation_and_the_local_mode_has_one_shard_without_children() {
    let before = SystemTime::now() - Duration::from_millis(1);
    let node = in_memory();
    let table = describe(&node, "things");
    let label = humantime::parse_rfc3339_weak(table["LatestStreamLabel"].as_str().unwrap()).unwrap();
    assert!((before..SystemTime::now()).contains(&label), "{table}");
    let arn = &table["LatestStreamArn"];
    let [shard]: [Value; 1] = shards(&node, arn).try_into().unwrap();
    let children = json!({ "StreamArn": arn, "ShardFilter": { "Type": "CHILD_SHARDS", "ShardId": shard["ShardId"] } });
    assert_eq!(node.must("DescribeStream", children)["StreamDescription"]["Shards"], json!([]));
}

#[test]
fn a_stream_that_begins_and_ends_among_transactions_has_each_whole_or_not_at_all() {
    const KEYS: [&str; 8] = ["a", "b", "c", "d", "e", "f", "g", "h"];
    const WRITERS: u32 = 3;
    let (node, _folder) = &single();
    let transact = |number: u32| {
        let puts = KEYS.map(|partition| json!({ "Put": things(json!({ "Item": item(partition, number) })) }));
        node.must("TransactWriteItems", json!({ "TransactItems": puts }));
    };
    let is_done = &AtomicBool::new(false);
    let streams = std::thread::scope(|scope| {
        for writer in 0..WRITERS {
            let numbers = (1_000 + writer..10_000).step_by(WRITERS as usize);
            scope.spawn(move || numbers.take_while(|_| !is_done.load(Ordering::Relaxed)).for_each(transact));
        }
        let streams = [0, 1, 2, 3].map(|number| {
            transact(number);
            let arn = switch(node, false);
            switch(node, true);
            arn
        });
        is_done.store(true, Ordering::Relaxed);
        streams
    });
    for (number, arn) in (0..).zip(streams) {
        let mut records = BTreeMap::<u32, usize>::new();
        for transaction in read(node, &arn) {
            *records.entry(transaction).or_default() += 1;
        }
        assert!(records.contains_key(&number), "{records:?}");
        assert!(records.values().all(|count| *count == KEYS.len()), "{records:?}");
    }
}
