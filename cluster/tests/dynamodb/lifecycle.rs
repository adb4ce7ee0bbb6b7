//! What happens to a table as a whole: a new index, its stream, expiry, a backup, and its deletion.
//! Each test has a node of its own.

use serde_json::{Value, json};

use super::{Endpoint, definitions, describe, item, key, key_schema, query, single, table, with};
use crate::support::{ClusterFiles, wait_until};

fn fill(node: &Endpoint) {
    (0..20).for_each(|sort| drop(node.must("PutItem", json!({ "TableName": "things", "Item": item("a", sort) }))));
}

pub(super) fn await_indexes(node: &Endpoint, name: &str) {
    wait_until("the indexes are built", || {
        describe(node, name)["GlobalSecondaryIndexes"]
            .as_array()
            .unwrap()
            .iter()
            .all(|index| index["IndexStatus"] == "ACTIVE")
    });
}

#[test]
fn an_index_added_later_has_the_old_items_and_a_new_table_of_the_same_name_has_none() {
    let (node, _folder) = single();
    fill(&node);
    let index = json!({ "IndexName": "later", "KeySchema": key_schema("g", "p"), "Projection": { "ProjectionType": "KEYS_ONLY" } });
    let change = json!({ "TableName": "things", "AttributeDefinitions": definitions(), "GlobalSecondaryIndexUpdates": [{ "Create": index }] });
    node.must("UpdateTable", change);
    await_indexes(&node, "things");
    assert_eq!(
        node.all("Query", with(query("things", "g", "all"), json!({ "IndexName": "later", "Limit": 7 }))).len(),
        20
    );
    let projected = |paths| json!({ "TableName": "things", "IndexName": "later", "ProjectionExpression": paths });
    node.must("Scan", projected("g, r"));
    node.refuses("ValidationException", "Scan", projected("g, unprojected"));
    let both = ["later", "by-g"].map(|name| json!({ "Delete": { "IndexName": name } }));
    node.refuses(
        "LimitExceededException",
        "UpdateTable",
        json!({ "TableName": "things", "GlobalSecondaryIndexUpdates": both }),
    );
    let units = json!({ "ReadCapacityUnits": 1, "WriteCapacityUnits": 1 });
    let only_of_table = json!({ "BillingMode": "PROVISIONED", "ProvisionedThroughput": units });
    node.refuses("ValidationException", "CreateTable", with(table("other"), only_of_table));
    node.refuses("ResourceInUseException", "CreateTable", table("things"));
    node.must("DeleteTable", json!({ "TableName": "things" }));
    node.refuses("ResourceNotFoundException", "GetItem", json!({ "TableName": "things", "Key": key("a", 1) }));
    node.must("CreateTable", table("things"));
    assert_eq!(node.all("Scan", json!({ "TableName": "things" })), [] as [Value; 0]);
}

#[test]
fn the_stream_has_each_change_once_and_marks_an_expiry() {
    let (node, _folder) = single();
    node.must("CreateTable", table("counted"));
    node.must("PutItem", json!({ "TableName": "counted", "Item": item("a", 1) }));
    let lifetime = json!({ "Enabled": true, "AttributeName": "expires" });
    node.must("UpdateTimeToLive", json!({ "TableName": "things", "TimeToLiveSpecification": lifetime }));
    let yesterday = std::time::UNIX_EPOCH.elapsed().unwrap().as_secs() - 86_400;
    let expired = with(item("a", 1), json!({ "expires": { "N": yesterday.to_string() } }));
    // A write that changes nothing has no record.
    for item in [&item("a", 1), &item("a", 1), &expired] {
        node.must("PutItem", json!({ "TableName": "things", "Item": item }));
    }
    let arn = describe(&node, "things")["LatestStreamArn"].take();
    let shards = node.must("DescribeStream", json!({ "StreamArn": arn }))["StreamDescription"]["Shards"].take();
    let start =
        |shard: &Value| json!({ "StreamArn": arn, "ShardId": shard["ShardId"], "ShardIteratorType": "TRIM_HORIZON" });
    let iterator = |shard| node.must("GetShardIterator", start(shard))["ShardIterator"].take();
    let (mut iterators, mut records) = (Vec::from_iter(shards.as_array().unwrap().iter().map(iterator)), Vec::new());
    wait_until("the item has expired", || {
        std::thread::sleep(std::time::Duration::from_millis(500));
        for iterator in &mut iterators {
            let mut page = node.must("GetRecords", json!({ "ShardIterator": iterator }));
            records.append(page["Records"].as_array_mut().unwrap());
            *iterator = page["NextShardIterator"].take();
        }
        records.len() >= 3
    });
    assert_eq!(Vec::from_iter(records.iter().map(|record| &record["eventName"])), ["INSERT", "MODIFY", "REMOVE"]);
    assert_eq!(
        (&records[2]["dynamodb"]["OldImage"], &records[2]["userIdentity"]["Type"]),
        (&expired, &json!("Service"))
    );
    // The same round of background work counts the items.
    wait_until("the items are counted", || describe(&node, "counted")["ItemCount"] == 1);
}

#[test]
fn a_stream_whose_feed_is_replaced_has_another_arn() {
    let (node, _folder) = single();
    let arn = || describe(&node, "things")["LatestStreamArn"].take();
    let first = arn();
    node.command("keyspace truncate things");
    let second = arn();
    node.command("keyspace feed disable things");
    assert_eq!(describe(&node, "things")["StreamSpecification"], Value::Null);
    let stream = json!({ "StreamEnabled": true, "StreamViewType": "KEYS_ONLY" });
    let third = node.must("UpdateTable", json!({ "TableName": "things", "StreamSpecification": stream }));
    assert_eq!(third["TableDescription"]["LatestStreamArn"], arn());
    for old in [first, second] {
        node.refuses("ResourceNotFoundException", "DescribeStream", json!({ "StreamArn": old }));
    }
}

#[test]
fn a_stream_keeps_its_arn_after_a_restart_but_not_after_a_restore_of_the_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 1, "");
    let node = Endpoint::start(&files, 1);
    let arn = node.must("CreateTable", table("things"))["TableDescription"]["LatestStreamArn"].take();
    node.command("cluster backup");
    drop(node);
    assert_eq!(describe(&Endpoint::start(&files, 1), "things")["LatestStreamArn"], arn);
    std::fs::remove_dir_all(files.data(1)).unwrap();
    let printed = crate::support::stormglass(&["cluster", "restore", files.config(1).to_str().unwrap()]);
    assert_eq!(printed.code, 0, "{printed:?}");
    let node = Endpoint::start(&files, 1);
    let start = |arn| json!({ "StreamArn": arn, "ShardId": "shardId-00000000000000000001-00000000", "ShardIteratorType": "LATEST" });
    node.refuses("ResourceNotFoundException", "GetShardIterator", start(arn));
    node.must("GetShardIterator", start(describe(&node, "things")["LatestStreamArn"].take()));
}

#[test]
fn a_backup_restores_a_table_with_its_index_into_another_cluster() {
    let (node, folder) = single();
    fill(&node);
    node.command("cluster backup");
    let other = tempfile::tempdir().unwrap();
    let target = Endpoint::start(&ClusterFiles::new(other.path(), 1, ""), 1);
    target.must("ListTables", json!({}));
    let backups = folder.path().join("backups");
    let words = ["cluster", "restore", "--into", &target.address, "--keyspace", "things", "--as", "copy", "--backups"];
    let printed = crate::support::stormglass(&[&words[..], &[backups.to_str().unwrap()]].concat());
    assert_eq!(printed.code, 0, "{printed:?}");
    await_indexes(&target, "copy");
    let by_index =
        |node: &Endpoint, name| node.all("Query", with(query(name, "g", "all"), json!({ "IndexName": "by-g" })));
    assert_eq!((by_index(&target, "copy"), 20), (by_index(&node, "things"), by_index(&target, "copy").len()));
}

#[test]
fn deletion_protection_stops_every_command_that_erases_a_table() {
    let (node, _folder) = single();
    let protect =
        |is_on: bool| node.must("UpdateTable", json!({ "TableName": "things", "DeletionProtectionEnabled": is_on }));
    let run = |words: &str| {
        crate::support::stormglass(&Vec::from_iter(["keyspace"].into_iter().chain(words.split(' ')).chain([
            "things",
            "--node",
            &node.address,
        ])))
    };
    protect(true);
    for refused in ["drop", "truncate", "drop --dry-run"].map(run) {
        assert!(refused.code == 2 && refused.err.contains("protection"), "{refused:?}");
    }
    protect(false);
    assert_eq!(run("drop").code, 0);
}
