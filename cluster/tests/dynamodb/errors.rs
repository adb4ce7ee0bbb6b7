//! The messages of invalid requests, and which of two mistakes is reported.
//! `.ci/dynamodb/differential.py` compares many more with other implementations.

use serde_json::{Value, json};

use super::{key, query, single, with};

#[test]
fn an_error_names_the_mistake_that_takes_precedence() {
    let (node, _folder) = single();
    let largest = json!({ "N": "9".repeat(38) });
    node.must("PutItem", json!({ "TableName": "things", "Item": with(key("a", 1), json!({ "n": largest })) }));
    let update = |more: Value| with(json!({ "TableName": "things", "Key": key("a", 1) }), more);
    let by = |expression: &str| {
        update(json!({ "UpdateExpression": expression, "ExpressionAttributeValues": { ":n": { "N": "0.5" } } }))
    };
    let legacy =
        json!({ "Expected": { "s": {} }, "AttributeUpdates": { "s": { "Action": "ADD", "Value": { "S": "" } } } });
    let count = json!({ "Select": "COUNT", "ProjectionExpression": "n", "FilterExpression": "#x = :v" });
    let lacks_set = json!({ "ComparisonOperator": "NOT_CONTAINS", "AttributeValueList": [{ "SS": ["a"] }] });
    let cases = [
        ("UpdateItem", by("DELETE n :n REMOVE #x"), "attribute name: #x"),
        ("UpdateItem", by("ADD n :n SET a = b"), "does not exist in the item"),
        ("UpdateItem", by("ADD n :n SET a.b = :n"), "invalid for update"),
        ("UpdateItem", by("ADD n :n"), "more than 38 significant digits"),
        ("UpdateItem", by("SET a = size(n)"), "not allowed in an update expression"),
        ("UpdateItem", update(json!({ "Expected": { "n": lacks_set } })), "NOT_CONTAINS is not valid for SS"),
        ("UpdateItem", by("DELETE n :n REMOVE n"), "paths overlap"),
        ("UpdateItem", update(legacy), "ADD action is not supported"),
        ("Query", with(query("things", "p", "a"), count), "attribute name: #x"),
        ("BatchGetItem", json!({ "RequestItems": { "things": {} } }), "null at 'requestItems.things.member.keys'"),
        (
            "BatchWriteItem",
            json!({ "RequestItems": { "things": [{ "PutRequest": {} }] } }),
            "1.member.putRequest.item'",
        ),
    ];
    for (operation, request, expected) in cases {
        let error = node.refuses("ValidationException", operation, request);
        assert!(error["message"].as_str().unwrap().contains(expected), "{expected}: {error}");
    }
}
