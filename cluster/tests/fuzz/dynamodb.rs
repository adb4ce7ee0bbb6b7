//! The targets for DynamoDB's expressions, statements and numbers: requests to a real node, which keeps its data between cases.
//! None may get a server error, and a number must be read back with its value.

use serde_json::{Value, json};

use super::inputs::Inputs;
use crate::dynamodb::{Endpoint, single};

thread_local! {
    static NODE: (Endpoint, tempfile::TempDir) = single();
}

/// `P` stands for a path, `V` for a value and `C` for a condition.
const CONDITIONS: &[&str] = &[
    "P = V",
    "P <> P",
    "P BETWEEN V AND V",
    "P IN (V, V, P)",
    "size(P) > V",
    "contains(P, V)",
    "begins_with(P, V)",
    "attribute_exists(P)",
    "attribute_type(P, V)",
    "NOT C",
    "(C) and C",
    "C or (C)",
];
const UPDATES: &[&str] = &[
    "SET P = V",
    "SET P = P + V, P = V - P",
    "SET P = list_append(P, V) REMOVE P",
    "SET P = if_not_exists(P, P)",
    "add P V delete P V",
    "REMOVE P, P",
];
const KEY_CONDITIONS: &[&str] =
    &["p = V", "p = V and r > V", "(r between V and V) and p = V", "p = V and begins_with(r, V)"];
const STATEMENTS: &[&str] = &[
    "select P, P from things where C",
    "select * from things where p in [ V, 'a'] and r > V order by p, r desc",
    "select * from \"things\".\"by-g\" where g = V and P is not missing -- é",
    "insert into things value {'p': 'a', 'r': 1, 'a': V, 'l': [ V, V], 'm': { V: << V, V>>}}",
    "update things set P = V remove P where p = 'a' and r = 1 returning modified old *",
    "update things set P = P + V, l = list_append(l, V) set b = set_add(b, V) where p = 'a' and r = 1",
    "delete from things /* é */ where p = 'a' and r = 1 and C returning all old *;",
    "exists(select * from things where p = V and r = V and C)",
];
const LITERALS: &[&str] = &["'a'", "'é''s'", "''", "1", "-.5e+3", "null", "<<1, 2>>", "[{'a': true}]"];
const PATHS: &[&str] =
    &["a", "b", "l", "m", "g", "r", "#n", "m.a", "m.#n.b", "l[0]", "l[1].a", "l[4294967296]", "a[0][0]"];

fn text(inputs: &mut Inputs, whole: String) -> String {
    if inputs.one_in(3) { String::from_utf8_lossy(&inputs.mutated(whole.into_bytes())).into_owned() } else { whole }
}

fn number(inputs: &mut Inputs) -> String {
    let digits =
        |inputs: &mut Inputs, most| inputs.several::<_, String>(most, |inputs| inputs.pick(&['0', '0', '1', '5', '9']));
    let (sign, whole, fraction) = (inputs.pick(&["", "", "-", "+"]), digits(inputs, 25), digits(inputs, 20));
    let exponent = if inputs.one_in(2) { String::new() } else { format!("e{}", inputs.below(300) as i64 - 150) };
    format!("{sign}{whole}.{fraction}{exponent}")
}

fn value(inputs: &mut Inputs, depth: usize) -> Value {
    match inputs.below(if depth == 0 { 5 } else { 7 }) {
        0 | 1 => json!({ "S": inputs.pick(&["", "a", "N", "é"]) }),
        2 => json!({ "N": number(inputs) }),
        3 => json!({ "NS": [inputs.pick(&["1", "2"]), "3"] }),
        4 => json!({ "B": inputs.pick(&["", "/w=="]) }),
        5 => json!({ "L": inputs.several::<_, Value>(3, |inputs| value(inputs, depth - 1)) }),
        _ => json!({ "M": { "a": value(inputs, depth - 1) } }),
    }
}

fn expand(inputs: &mut Inputs, shapes: &[&str], depth: usize) -> String {
    let shape = inputs.pick(shapes);
    let word = |word: &str| {
        let (name, rest) = word.split_at(word.trim_end_matches(|it: char| !it.is_ascii_alphabetic()).len());
        let name = match name {
            "P" => inputs.pick(PATHS).to_string(),
            "V" => format!(":{}", inputs.below(3)),
            "C" => expand(inputs, if depth == 0 { &CONDITIONS[..9] } else { CONDITIONS }, depth.saturating_sub(1)),
            _ => name.to_string(),
        };
        name + rest
    };
    shape.split_inclusive([' ', '(']).map(word).collect()
}

fn send(operation: &str, request: &Value) -> (u16, Value) {
    let (status, answer) = NODE.with(|(node, _)| node.send(operation, request.to_string().as_bytes()));
    assert!(status < 500, "{operation} {request}: {answer}");
    (status, answer)
}

pub(super) fn expressions(inputs: &mut Inputs) {
    let (operation, members): (_, &[(_, &[_])]) = match inputs.below(4) {
        0 => ("Query", &[("KeyConditionExpression", KEY_CONDITIONS), ("ProjectionExpression", &["P", "P, P"])]),
        1 => ("Scan", &[("FilterExpression", CONDITIONS)]),
        2 => ("UpdateItem", &[("UpdateExpression", UPDATES), ("ConditionExpression", CONDITIONS)]),
        _ => ("UpdateItem", &[("UpdateExpression", UPDATES)]),
    };
    let key = json!({ "p": { "S": "a" }, "r": { "N": inputs.below(4).to_string() } });
    let mut request = json!({ "TableName": "things", "Key": key, "ReturnValues": "UPDATED_NEW" });
    for (member, shapes) in members {
        let whole = expand(inputs, shapes, 3);
        request[member] = text(inputs, whole).into();
    }
    let all = request.to_string();
    for name in [":0", ":1", ":2"].into_iter().filter(|name| all.contains(name)) {
        request["ExpressionAttributeValues"][name] = value(inputs, 2);
    }
    if all.contains("#n") {
        request["ExpressionAttributeNames"]["#n"] = inputs.pick(&["a", "a.b", "p"]).into();
    }
    send(operation, &request);
}

pub(super) fn statements(inputs: &mut Inputs) {
    let whole = expand(inputs, STATEMENTS, 3).replace("#n", "\"a.b\"").replace(":0", "?");
    let whole = whole.replace(":1", inputs.pick(LITERALS)).replace(":2", inputs.pick(LITERALS));
    let statement = text(inputs, whole);
    let parameters: Vec<_> = statement.matches('?').map(|_| value(inputs, 2)).collect();
    let request = json!({ "Statement": statement, "Parameters": (!parameters.is_empty()).then_some(parameters) });
    match inputs.below(6) {
        0 => send("BatchExecuteStatement", &json!({ "Statements": [request] })),
        1 => send("ExecuteTransaction", &json!({ "TransactStatements": [request] })),
        _ => send("ExecuteStatement", &request),
    };
}

pub(super) fn numbers(inputs: &mut Inputs) {
    let written = number(inputs);
    let written = text(inputs, written);
    let add = |expression: &str, number: &str| {
        let (key, values) = (json!({ "p": { "S": "sum" }, "r": { "N": "0" } }), json!({ ":n": { "N": number } }));
        let request = json!({
            "TableName": "things", "Key": key, "UpdateExpression": expression, "ExpressionAttributeValues": values, "ReturnValues": "ALL_NEW",
        });
        send("UpdateItem", &request).1["Attributes"]["n"]["N"].as_str().map(str::to_string)
    };
    let Some(read) = add("SET n = :n", &written) else { return };
    assert_eq!(written.parse::<f64>(), read.parse::<f64>(), "`{written}` is read as `{read}`");
    assert_eq!(add("SET n = n - :n", &read).as_deref(), Some("0"), "`{written}` minus `{read}`");
}
