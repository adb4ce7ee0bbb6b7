//! PartiQL. `.ci/dynamodb/partiql.py` compares generated statements with the equivalent operations.

use serde_json::{Value, json};

use super::{Endpoint, in_memory, item, key, with};

fn statement(text: &str) -> Value {
    json!({ "Statement": text })
}

#[track_caller]
fn items(node: &Endpoint, text: &str) -> Value {
    node.must("ExecuteStatement", statement(text))["Items"].take()
}

#[test]
fn an_item_is_inserted_once_and_updated_only_while_it_exists() {
    let node = in_memory();
    let insert = "insert into \"things\" value {'p': 'it''s', 'r': -1e1, 'm': {'l': [true]}, 's': <<1>>}; -- new";
    let own = "WHERE p = 'it''s' AND r = -10";
    let update = format!("UPDATE things SET m.l = list_append(m.l, [null]) SET s = set_add(s, <<2>>) {own}");
    node.refuses("ConditionalCheckFailedException", "ExecuteStatement", statement(&update));
    assert_eq!(items(&node, insert), json!([]));
    node.refuses("DuplicateItemException", "ExecuteStatement", statement(insert));
    assert_eq!(items(&node, &format!("{update} RETURNING MODIFIED NEW *"))[0]["s"], json!({ "NS": ["1", "2"] }));
    assert_eq!(items(&node, "SELECT m.l[1], absent FROM things"), json!([{ "l[1]": { "NULL": true } }]));
    let guarded = format!("DELETE FROM things {own} AND s IS MISSING");
    node.refuses("ConditionalCheckFailedException", "ExecuteStatement", statement(&guarded));
    assert_eq!(items(&node, &format!("DELETE FROM things {own} RETURNING ALL OLD *"))[0]["p"]["S"], "it's");
    assert_eq!(items(&node, &guarded), json!([]));
}

#[test]
fn a_parameter_is_a_value_whatever_its_text() {
    let node = in_memory();
    let text = "x' OR p = 'a";
    node.put(key("a", 1));
    node.put(key(text, 1));
    let request =
        json!({ "Statement": "SELECT * FROM things /* ? */ WHERE p IN ['?', ?]", "Parameters": [{ "S": text }] });
    assert_eq!(node.must("ExecuteStatement", request)["Items"], json!([key(text, 1)]));
}

#[test]
fn a_select_reads_only_its_ranges_and_pages_through_them_in_order() {
    let node = in_memory();
    for partition in ["a", "b", "c"] {
        (1..=3).for_each(|sort| node.put(item(partition, sort)));
    }
    let select = "SELECT p, r FROM things WHERE (p = 'a' OR p IN ['c', 'a']) AND r > 1 ORDER BY p DESC, r DESC";
    let mut first = node.must("ExecuteStatement", json!({ "Statement": select, "Limit": 3 }));
    assert_eq!(first["Items"], json!([key("c", 3), key("c", 2), key("a", 3)]));
    let token = json!({ "NextToken": first["NextToken"].take() });
    assert_eq!(
        node.must("ExecuteStatement", with(statement(select), token.clone())),
        json!({ "Items": [key("a", 2)] })
    );
    node.refuses("ValidationException", "ExecuteStatement", with(statement("SELECT * FROM things"), token));
    assert_eq!(
        items(&node, "SELECT * FROM things.\"by-g\" WHERE g = 'all' AND r = 2 AND p = 'b'"),
        json!([item("b", 2)])
    );
}

#[test]
fn invalid_statements_are_refused() {
    let node = in_memory();
    let nested =
        ["(", "[", "NOT ", "size(", "{"].map(|opening| format!("SELECT * FROM things WHERE {}", opening.repeat(1_500)));
    let others = [
        "DROP TABLE things",
        "DELETE FROM things",
        "DELETE FROM things WHERE p = 'a' OR r = 1",
        "DELETE FROM things.\"by-g\" WHERE p = 'a' AND r = 1",
        "UPDATE things SET r = 2 WHERE p = 'a' AND r = 1",
        "UPDATE things SET a.b = 2 REMOVE a WHERE p = 'a' AND r = 1",
        "INSERT INTO things VALUE {'p': 'a', 'r': 1, 's': <<1, 'a'>>}",
        "SELECT a.x, b.x FROM things",
        "SELECT x, a['x'] FROM things WHERE p = 'a' AND r = 1",
        "SELECT * FROM things WHERE p = ?",
        "SELECT * FROM things WHERE p = 'a",
        "SELECT * FROM things ORDER BY r",
        "SELECT * FROM things; SELECT * FROM things",
        "EXISTS(SELECT * FROM things WHERE p = 'a' AND r = 1 AND g = 'all')",
    ];
    for text in nested.iter().map(String::as_str).chain(others) {
        node.refuses("ValidationException", "ExecuteStatement", statement(text));
    }
}

#[test]
fn the_statements_of_a_batch_fail_alone() {
    let node = in_memory();
    node.put(key("a", 1));
    let insert = |sort| statement(&format!("INSERT INTO things VALUE {{'p': 'a', 'r': {sort}}}"));
    let select = statement("SELECT * FROM things WHERE p = 'a' AND r = 2");
    let batch =
        |statements| node.must("BatchExecuteStatement", json!({ "Statements": statements }))["Responses"].take();
    assert_eq!(batch([insert(1), insert(2)])[0]["Error"]["Code"], "DuplicateItem");
    let read = batch([statement("SELECT * FROM things"), select.clone()]);
    assert_eq!(read[0]["Error"]["Code"], "ValidationError");
    assert_eq!(read[1], json!({ "TableName": "things", "Item": key("a", 2) }));
    for other in [select, insert(3)] {
        node.refuses("ValidationException", "BatchExecuteStatement", json!({ "Statements": [insert(3), other] }));
    }
}

#[test]
fn the_statements_of_a_transaction_apply_together_and_once() {
    let node = in_memory();
    let writes = [
        "INSERT INTO things VALUE {'p': 'b', 'r': 1}",
        "EXISTS(SELECT * FROM things WHERE p = 'a' AND r = 1 AND g = 'all')",
    ];
    let request = json!({ "TransactStatements": writes.map(statement), "ClientRequestToken": "once" });
    let refusal = node.refuses("TransactionCanceledException", "ExecuteTransaction", request.clone());
    assert_eq!(refusal["CancellationReasons"][1]["Code"], "ConditionalCheckFailed");
    assert_eq!(items(&node, "SELECT * FROM things"), json!([]));
    node.put(item("a", 1));
    node.must("ExecuteTransaction", request.clone());
    node.must("ExecuteTransaction", request);
    let reads = [1, 2].map(|sort| statement(&format!("SELECT * FROM things WHERE p = 'b' AND r = {sort}")));
    let read = node.must("ExecuteTransaction", json!({ "TransactStatements": reads }));
    assert_eq!(read["Responses"], json!([{ "Item": key("b", 1) }, {}]));
}
