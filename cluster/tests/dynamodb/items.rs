//! Operations on items: order, paging, expressions, transactions and limits.
//! The last test has three nodes, of which one is killed.

use serde_json::{Value, json};

use super::{Endpoint, item, key, query, single, table, with};
use crate::support::ClusterFiles;

fn sort_keys(items: &[Value]) -> Vec<&str> {
    items.iter().map(|item| item["r"]["N"].as_str().unwrap()).collect()
}

#[test]
fn pages_follow_the_numeric_order_and_segments_divide_a_scan() {
    let (node, _folder) = single();
    let largest = "9".repeat(38);
    let mut numbers = ["-100", "-2.5", "-0.001", "0", "0.001", "2", "10", &largest];
    for partition in ["a", "aa", "b", "c"] {
        let puts = numbers.map(|number| json!({ "PutRequest": { "Item": item(partition, number) } }));
        assert_eq!(
            node.must("BatchWriteItem", json!({ "RequestItems": { "things": puts } }))["UnprocessedItems"],
            json!({})
        );
    }
    assert_eq!(sort_keys(&node.all("Query", with(query("things", "p", "a"), json!({ "Limit": 3 })))), numbers);
    numbers.reverse();
    let backwards = json!({ "Limit": 3, "ScanIndexForward": false });
    assert_eq!(sort_keys(&node.all("Query", with(query("things", "p", "a"), backwards.clone()))), numbers);
    let by_index =
        node.all("Query", with(with(query("things", "g", "all"), backwards), json!({ "IndexName": "by-g" })));
    assert_eq!(sort_keys(&by_index), numbers.map(|number| [number; 4]).concat());
    let segment =
        |number| node.all("Scan", json!({ "TableName": "things", "Limit": 5, "Segment": number, "TotalSegments": 3 }));
    let texts = |items: Vec<Value>| {
        let mut texts = Vec::from_iter(items.iter().map(Value::to_string));
        texts.sort();
        texts
    };
    assert_eq!(texts([0, 1, 2].map(segment).concat()), texts(by_index));
}

#[test]
fn a_page_ends_at_one_mebibyte_and_an_item_at_400_kibibytes() {
    let (node, _folder) = single();
    let put = |sort, bytes: usize| json!({ "TableName": "things", "Item": with(key("a", sort), json!({ "s": { "S": "x".repeat(bytes) } })) });
    (0..5).for_each(|sort| drop(node.must("PutItem", put(sort, 400_000))));
    node.refuses("ValidationException", "PutItem", put(5, 409_600));
    let page = node.must("Query", with(query("things", "p", "a"), json!({ "Select": "COUNT" })));
    assert_eq!((&page["Count"], &page["LastEvaluatedKey"]), (&json!(3), &key("a", 2)));
}

#[test]
fn an_update_computes_exactly_and_a_failed_condition_returns_the_item() {
    let (node, _folder) = single();
    let update = json!({
        "TableName": "things", "Key": key("a", 1), "ReturnValues": "UPDATED_NEW",
        "UpdateExpression": "ADD n :n, tags :tags SET l = list_append(if_not_exists(l, :l), :l)",
        "ConditionExpression": "attribute_not_exists(n) OR size(l) < :three",
        "ExpressionAttributeValues": {
            ":n": { "N": format!("0.{}", "1".repeat(38)) }, ":tags": { "SS": ["x"] }, ":l": { "L": [{ "BOOL": true }] }, ":three": { "N": "3" },
        },
        "ReturnValuesOnConditionCheckFailure": "ALL_OLD",
    });
    node.must("UpdateItem", update.clone());
    let second = node.must("UpdateItem", update.clone())["Attributes"].take();
    let expected = json!({ "n": { "N": format!("0.{}", "2".repeat(38)) }, "tags": { "SS": ["x"] }, "l": { "L": vec![json!({ "BOOL": true }); 3] } });
    assert_eq!(second, expected);
    assert_eq!(
        node.refuses("ConditionalCheckFailedException", "UpdateItem", update)["Item"],
        with(expected, key("a", 1))
    );
}

#[test]
fn deep_and_long_input_and_unsupported_operations_are_refused() {
    let (node, _folder) = single();
    let deep = format!("{}p = r{}", "(".repeat(2_000), ")".repeat(2_000));
    for filter in [deep, format!("{}p = r", "NOT ".repeat(1_000)), vec!["p = r"; 1_000].join(" OR ")] {
        node.refuses("ValidationException", "Scan", json!({ "TableName": "things", "FilterExpression": filter }));
    }
    for number in ["1e99999999999999999999".to_string(), "1".repeat(1 << 20)] {
        node.refuses("ValidationException", "GetItem", json!({ "TableName": "things", "Key": key("a", number) }));
    }
    assert_eq!(node.send("PutItem", "{\"Item\":".repeat(100_000).as_bytes()).0, 400);
    let refusal = node.refuses("UnknownOperationException", "CreateBackup", json!({ "TableName": "things" }));
    assert!(refusal.to_string().contains("CreateBackup"), "{refusal}");
}

#[test]
fn an_expression_has_at_most_300_operators_and_placeholders_of_255_bytes() {
    let (node, _folder) = single();
    let scan = |filter: String, placeholder: &str| json!({ "TableName": "things", "FilterExpression": filter, "ExpressionAttributeValues": { placeholder: { "N": "1" } } });
    let tests = |count| vec!["a=:v"; count].join(" OR ");
    node.must("Scan", scan(format!("NOT {}", tests(150)), ":v"));
    node.refuses("ValidationException", "Scan", scan(tests(151), ":v"));
    let [longest, too_long] = [254, 255].map(|letters| format!(":{}", "v".repeat(letters)));
    node.must("Scan", scan(format!("a = {longest}"), &longest));
    node.refuses("ValidationException", "Scan", scan(format!("a = {too_long}"), &too_long));
}

fn add(sort: u64, amount: i64) -> Value {
    let values = json!({ ":n": { "N": amount.to_string() } });
    json!({ "TableName": "things", "Key": key("account", sort), "UpdateExpression": "ADD n :n", "ExpressionAttributeValues": values })
}

#[test]
fn a_request_token_applies_once_through_any_node_also_after_a_kill() {
    let folder = tempfile::tempdir().unwrap();
    let files = ClusterFiles::new(folder.path(), 3, "");
    let [first, second, third] = [1, 2, 3].map(|node| Endpoint::start(&files, node));
    first.must("CreateTable", table("things"));
    let transfer = |token: u64, amount: i64| json!({ "ClientRequestToken": token.to_string(), "TransactItems": [{ "Update": add(1, -amount) }, { "Update": add(2, amount) }] });
    (0..5).for_each(|token| drop(first.must("TransactWriteItems", transfer(token, 10))));
    first.server.kill();
    for (token, node) in (0..10).zip([&second, &third].into_iter().cycle()) {
        crate::support::wait_until("no conflict", || node.call("TransactWriteItems", &transfer(token, 10)).0 == 200);
    }
    second.refuses("IdempotentParameterMismatchException", "TransactWriteItems", transfer(3, 11));
    let check =
        json!({ "TableName": "things", "Key": key("account", 3), "ConditionExpression": "attribute_exists(n)" });
    let cancelled = json!({ "TransactItems": [{ "Update": add(1, 1) }, { "ConditionCheck": check }] });
    let reasons =
        third.refuses("TransactionCanceledException", "TransactWriteItems", cancelled)["CancellationReasons"].take();
    assert_eq!([&reasons[0]["Code"], &reasons[1]["Code"]], ["None", "ConditionalCheckFailed"]);
    let gets = [1, 2].map(|sort| json!({ "Get": { "TableName": "things", "Key": key("account", sort) } }));
    let read = third.must("TransactGetItems", json!({ "TransactItems": gets }));
    assert_eq!([0, 1].map(|at| &read["Responses"][at]["Item"]["n"]["N"]), ["-100", "100"]);
}
