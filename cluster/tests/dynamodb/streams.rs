//! Where a stream begins and ends, and what names it.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};

use serde_json::{Value, json};

use super::{Endpoint, describe, in_memory, item, single, table, things};
use crate::support::{ClusterFiles, stormglass, wait_until};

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
        let is_open = range["EndingSequenceNumber"].is_null();
        // Only an empty page is a reason to wait.
        wait_until("the shard ends", || {
            loop {
                let mut page = node.must("GetRecords", json!({ "ShardIterator": iterator, "Limit": 2 }));
                iterator = page["NextShardIterator"].take();
                let records = page["Records"].as_array().unwrap();
                for record in records {
                    keys.push(record["dynamodb"]["Keys"]["r"]["N"].as_str().unwrap().parse::<u32>().unwrap());
                }
                if iterator.is_null() {
                    return true;
                }
                if records.is_empty() {
                    return is_open;
                }
            }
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

#[test]
fn the_streams_of_a_deleted_table_outlast_a_new_table_of_its_name_and_the_loss_of_a_node() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 3, "");
    let [node, other, third] = [1, 2, 3].map(|node| Endpoint::start(&files, node));
    node.must("CreateTable", table("things"));
    node.put(item("a", 1));
    let first = switch(&node, false);
    let second = switch(&node, true);
    node.put(item("a", 2));
    node.put(item("b", 3));
    node.must("DeleteTable", things(json!({})));
    wait_until("the table is gone", || other.must("ListTables", json!({}))["TableNames"] == json!([]));
    assert_eq!(other.must("ListStreams", things(json!({})))["Streams"][1]["StreamArn"], second);
    other.must("CreateTable", table("things"));
    other.put(item("a", 4));
    node.server.kill();
    let description = third.must("DescribeStream", json!({ "StreamArn": second }))["StreamDescription"].take();
    assert_eq!([&description["StreamStatus"], &description["TableName"]], ["DISABLED", "things"]);
    assert_eq!(read(&third, &first), [1]);
    assert_eq!(read(&third, &second), [2, 3]);
    assert_eq!(third.must("ListStreams", json!({}))["Streams"].as_array().unwrap().len(), 3);
}

#[test]
fn an_iterator_outlasts_the_deletion_of_its_table() {
    let node = in_memory();
    let arn = describe(&node, "things")["LatestStreamArn"].take();
    let start =
        json!({ "StreamArn": arn, "ShardId": shards(&node, &arn)[0]["ShardId"], "ShardIteratorType": "LATEST" });
    let iterator = node.must("GetShardIterator", start)["ShardIterator"].take();
    node.put(item("a", 1));
    node.must("DeleteTable", things(json!({})));
    node.refuses("ResourceNotFoundException", "DescribeTable", things(json!({})));
    let page = node.must("GetRecords", json!({ "ShardIterator": iterator }));
    assert_eq!(page["Records"][0]["dynamodb"]["NewImage"], item("a", 1));
    assert_eq!(page["NextShardIterator"], Value::Null);
}

#[test]
fn dropping_a_keyspace_deletes_the_streams_of_a_table_or_an_archive_at_once() {
    let (node, _folder) = single();
    node.must("CreateTable", table("archived"));
    node.must("DeleteTable", json!({ "TableName": "archived" }));
    let listed = stormglass(&["keyspace", "list", "--node", &node.address]).out;
    let archive = listed.split(['/', ' ']).find(|word| word.starts_with("archived#deleted-")).expect(&listed);
    for keyspace in ["things", archive] {
        node.command(&format!("keyspace drop {keyspace}"));
    }
    assert_eq!(node.must("ListStreams", json!({}))["Streams"], json!([]));
}

#[test]
fn an_iterator_at_a_timestamp_begins_with_the_first_record_of_that_time() {
    let now = || SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs();
    let node = in_memory();
    (1..=3).for_each(|sort| node.put(item("a", sort)));
    let second = now() + 1;
    wait_until("the next second begins", || now() >= second);
    node.put(item("a", 4));
    let arn = switch(&node, false);
    let shard = shards(&node, &arn)[0]["ShardId"].take();
    let start = |seconds: Option<u64>| json!({ "StreamArn": arn, "ShardId": shard, "ShardIteratorType": "AT_TIMESTAMP", "Timestamp": seconds });
    for (seconds, expected) in [(0, 1), (second, 4)] {
        let iterator = node.must("GetShardIterator", start(Some(seconds)))["ShardIterator"].take();
        let page = node.must("GetRecords", json!({ "ShardIterator": iterator, "Limit": 1 }));
        assert_eq!(page["Records"][0]["dynamodb"]["NewImage"], item("a", expected));
    }
    for seconds in [None, Some(second + 3_600)] {
        node.refuses("ValidationException", "GetShardIterator", start(seconds));
    }
}
