//! The operations on tables and their tags, and rules for items that the comparison with emulators does not check.

use serde_json::{Value, json};

use super::lifecycle::await_indexes;
use super::{describe, in_memory, item, key, key_schema, table, things, with};

#[test]
fn only_the_arn_of_the_table_itself_names_it() {
    let node = in_memory();
    let table = describe(&node, "things");
    for arn in [&table["GlobalSecondaryIndexes"][0]["IndexArn"], &table["LatestStreamArn"]] {
        for (operation, request) in [
            ("DeleteTable", json!({ "TableName": arn })),
            ("DeleteItem", json!({ "TableName": arn, "Key": key("a", 1) })),
            ("BatchGetItem", json!({ "RequestItems": { arn.as_str().unwrap(): { "Keys": [key("a", 1)] } } })),
            ("UntagResource", json!({ "ResourceArn": arn, "TagKeys": ["a"] })),
            ("ExecuteStatement", json!({ "Statement": format!("SELECT * FROM {arn}") })),
        ] {
            node.refuses("ValidationException", operation, request);
        }
    }
    node.must("DeleteTable", json!({ "TableName": table["TableArn"] }));
    node.refuses("TableNotFoundException", "DescribeContinuousBackups", things(json!({})));
}

#[test]
fn descriptions_have_sizes_settings_and_the_address_of_the_endpoint() {
    let node = in_memory();
    node.put(item("a", 1));
    node.put(key("a", 2));
    node.must("UpdateTable", things(json!({ "TableClass": "STANDARD_INFREQUENT_ACCESS" })));
    let table = describe(&node, "things");
    let index = &table["GlobalSecondaryIndexes"][0];
    assert_eq!(
        [&table["ItemCount"], &table["TableSizeBytes"], &index["ItemCount"], &index["IndexSizeBytes"]],
        [2, 14, 1, 9]
    );
    assert_eq!([&table["WarmThroughput"]["Status"], &index["WarmThroughput"]["Status"]], ["ACTIVE"; 2]);
    assert!(table["TableClassSummary"]["LastUpdateDateTime"].is_number());
    assert_eq!(node.must("DescribeEndpoints", json!({}))["Endpoints"][0]["Address"], "localhost");
    assert_eq!(node.must("DescribeLimits", json!({}))["TableMaxReadCapacityUnits"], 40_000);
    for (is_enabled, status) in [(true, "ENABLED"), (false, "DISABLED")] {
        let lifetime = json!({ "Enabled": is_enabled, "AttributeName": "expires" });
        node.must("UpdateTimeToLive", things(json!({ "TimeToLiveSpecification": lifetime })));
        assert_eq!(
            node.must("DescribeTimeToLive", things(json!({})))["TimeToLiveDescription"]["TimeToLiveStatus"],
            status
        );
    }
}

#[test]
fn tables_are_listed_in_pages_and_tags_come_and_go() {
    let node = in_memory();
    let arn = node.must("CreateTable", table("others"))["TableDescription"]["TableArn"].take();
    assert_eq!(node.must("ListTables", json!({ "Limit": 1 }))["LastEvaluatedTableName"], "others");
    assert_eq!(
        node.must("ListTables", json!({ "ExclusiveStartTableName": "others" })),
        json!({ "TableNames": ["things"] })
    );
    let tags = json!([{ "Key": "a", "Value": "1" }, { "Key": "b", "Value": "" }]);
    node.must("TagResource", json!({ "ResourceArn": arn, "Tags": tags }));
    node.must("UntagResource", json!({ "ResourceArn": arn, "TagKeys": ["a"] }));
    assert_eq!(node.must("ListTagsOfResource", json!({ "ResourceArn": arn }))["Tags"], json!([tags[1]]));
}

#[test]
fn a_creation_that_meets_a_deletion_is_not_called_invalid() {
    let node = &in_memory();
    std::thread::scope(|scope| {
        for (operation, refusal) in [("CreateTable", "ResourceInUse"), ("DeleteTable", "ResourceNotFound")].repeat(2) {
            scope.spawn(move || {
                for _ in 0..40 {
                    let (status, answer) = node.call(operation, &table("things"));
                    assert!(status == 200 || answer["__type"].as_str().unwrap().contains(refusal), "{answer}");
                }
            });
        }
    });
}

#[test]
fn a_new_index_leaves_out_values_that_are_too_long_for_its_key() {
    let node = in_memory();
    for length in [1_024, 1_025, 2_049] {
        node.put(with(key("a", length), json!({ "link": { "S": "u".repeat(length) } })));
    }
    let definitions = ["p", "link"].map(|name| json!({ "AttributeName": name, "AttributeType": "S" }));
    for (name, schema, count) in [("as-range", key_schema("p", "link"), 1), ("as-hash", key_schema("link", "p"), 2)] {
        let index = json!({ "IndexName": name, "KeySchema": schema, "Projection": { "ProjectionType": "ALL" } });
        let change =
            json!({ "AttributeDefinitions": definitions, "GlobalSecondaryIndexUpdates": [{ "Create": index }] });
        node.must("UpdateTable", things(change));
        await_indexes(&node, "things");
        assert_eq!(node.all("Scan", things(json!({ "IndexName": name, "Limit": 1 }))).len(), count);
    }
}

#[test]
fn an_update_that_only_removes_creates_no_item() {
    let node = in_memory();
    let update = |more| with(things(json!({ "Key": key("a", 1) })), more);
    let remove = update(
        json!({ "UpdateExpression": "REMOVE a DELETE b :b", "ExpressionAttributeValues": { ":b": { "SS": ["x"] } } }),
    );
    node.must("TransactWriteItems", json!({ "TransactItems": [{ "Update": remove }] }));
    node.must("UpdateItem", remove);
    node.must("UpdateItem", update(json!({ "AttributeUpdates": { "a": { "Action": "DELETE" } } })));
    assert_eq!(node.must("GetItem", update(json!({})))["Item"], Value::Null);
    node.must("UpdateItem", update(json!({})));
    assert_eq!(node.must("DeleteItem", update(json!({ "ReturnValues": "ALL_OLD" })))["Attributes"], key("a", 1));
}

#[test]
fn rare_conditions_are_evaluated() {
    let node = in_memory();
    node.put(key("a", 1));
    let test = |operator| json!({ "ComparisonOperator": operator, "AttributeValueList": [{ "S": "a" }] });
    let lacks = json!({ "absent": test("NOT_CONTAINS") });
    node.refuses(
        "ConditionalCheckFailedException",
        "PutItem",
        things(json!({ "Item": key("a", 1), "Expected": lacks })),
    );
    assert_eq!(node.all("Scan", things(json!({ "ScanFilter": lacks }))).len(), 1);
    let query = json!({
        "KeyConditions": { "p": test("EQ") }, "FilterExpression": "size(:s) = :n AND attribute_type(:s, :s)",
        "ExpressionAttributeValues": { ":s": { "S": "S" }, ":n": { "N": "1" } },
    });
    assert_eq!(node.all("Query", things(query)).len(), 1);
}

#[test]
fn members_outside_the_constraints_of_the_api_are_refused() {
    let node = in_memory();
    let made = describe(&node, "things");
    let long = &"n".repeat(65_536);
    let mut repeated = table("others");
    repeated["GlobalSecondaryIndexes"][0]["Projection"] =
        json!({ "ProjectionType": "INCLUDE", "NonKeyAttributes": ["a", "a"] });
    for (operation, request) in [
        ("Scan", things(json!({ "FilterExpression": "attribute_type(a, b)" }))),
        ("Scan", things(json!({ "ProjectionExpression": "a[4294967296]" }))),
        ("Scan", things(json!({ "AttributesToGet": [long] }))),
        ("Scan", things(json!({ "ProjectionExpression": "#n", "ExpressionAttributeNames": { "#n": long } }))),
        ("PutItem", things(json!({ "Item": with(key("a", 1), json!({ long: { "N": "1" } })) }))),
        ("CreateTable", repeated),
        ("CreateTable", with(table("others"), json!({ "GlobalTableSourceArn": made["TableArn"] }))),
        ("UpdateTable", things(json!({ "TableClass": "STANDARD", "DisassociationProtectionEnabled": true }))),
        ("TagResource", json!({ "ResourceArn": made["TableArn"], "Tags": [{ "Key": "a" }] })),
        ("DescribeStream", json!({ "StreamArn": made["LatestStreamArn"], "ShardFilter": { "Type": "OTHERS" } })),
    ] {
        node.refuses("ValidationException", operation, request);
    }
}
