//! JSON Patches for the document workload: some with a result independent of the previous contents, and some that must be rejected.
//!
//! ```text
//!   items of v17    3 2 3 26        built with add, copy, move and remove, then checked with test
//!   in vain         adds a value, then fails, as on a test against a near match: nothing may be applied
//!   schema          no document has a `note`
//! ```

use serde_json::{Value, json};

/// A field that documents have only during a patch, or before the keyspace has a schema.
pub(super) const NOTE: &str = "note";

/// The `items` list for a value. It contains duplicates, and no element is common to all values.
pub(super) fn items(number: u64) -> [u64; 4] {
    [number % 7, number % 3, number % 7, 20 + number % 11]
}

/// The keyspace's JSON Schema.
pub(super) fn schema() -> String {
    json!({ "required": ["of", "group"], "properties": { NOTE: false, "group": { "type": "integer" } } }).to_string()
}

/// A patch that sets these fields regardless of the document's previous contents.
pub(super) fn operations(fields: &Value, number: u64) -> String {
    let [first, second, third, last] = items(number);
    let add = |path: &str, value: Value| json!({ "op": "add", "path": path, "value": value });
    let set = ["of", "group", "value"].map(|name| add(&format!("/{name}"), fields[name].clone()));
    let made = [
        add("/items", json!([second])),
        add("/items/0", json!(first)),
        add("/items/1", json!("for a moment")),
        add("/note", json!({ "last": [last], "a/b": { "c~d": 10 } })),
    ];
    // An equal value with a different key order, escaping and number format.
    let test = format!(r#"{{"op":"test","path":"/note","value":{{"a\u002fb":{{"c~d":1.0e1}},"last":[{last}.0]}}}}"#);
    let changed = [
        json!({ "op": "move", "from": "/note/last/0", "path": "/items/-" }),
        json!({ "op": "copy", "from": "/items/0", "path": "/items/3" }),
        json!({ "op": "remove", "path": "/items/1" }),
        json!({ "op": "replace", "path": "/note/a~1b/c~0d", "value": [] }),
        json!({ "op": "test", "path": "/note", "value": { "last": [], "a/b": { "c~d": [] } } }),
        json!({ "op": "remove", "path": "/note" }),
        json!({ "op": "test", "path": "/items", "value": [first, second, third, last] }),
    ];
    let all: Vec<String> = set.iter().chain(&made).map(Value::to_string).chain([test]).collect();
    let changed: Vec<String> = changed.iter().map(Value::to_string).collect();
    format!("[{},{}]", all.join(","), changed.join(","))
}

/// A patch whose last operation fails, so that none may be applied.
pub(super) fn in_vain(number: u64) -> String {
    let test = |value: &str| format!(r#"{{"op":"test","path":"/note","value":{value}}}"#);
    let at = |op: &str, path: &str| format!(r#"{{"op":"{op}","path":"/note{path}","value":0}}"#);
    let (note, last) = match number / 32 % 12 {
        0 => ("[1,2]", test("[2,1]")),
        1 => ("[1,2]", test("[1]")),
        2 => ("[1]", test("[1,2]")),
        3 => (r#"{"a":1}"#, test(r#"{"a":1,"b":1}"#)),
        4 => (r#"{"a":1,"b":2}"#, test(r#"{"b":2,"c":1}"#)),
        5 => (r#"[1,{"a":[2]}]"#, test(r#"[1,{"a":[3]}]"#)),
        6 => ("10000000000000000001", test("10000000000000000002")),
        7 => ("1", test(r#""1""#)),
        8 => ("[1,2]", at("remove", "/2")),
        9 => ("[1,2]", at("add", "/3")),
        10 => ("[1,2]", at("replace", "/01")),
        _ => (r#"{"a":1}"#, at("remove", "/b")),
    };
    let refused = r#"{"op":"add","path":"/value","value":"of a patch that cannot be made"}"#;
    format!(r#"[{refused},{{"op":"add","path":"/note","value":{note}}},{last}]"#)
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use cluster::documents::Patch;

    use super::*;

    fn patched(document: &str, operations: String) -> Option<Value> {
        let patched = Patch::Operations(Bytes::from(operations)).apply(Some(document.as_bytes()));
        patched.ok().map(|document| serde_json::from_slice(&document).unwrap())
    }

    #[test]
    fn the_outcome_does_not_depend_on_what_was_there() {
        for number in 0..100 {
            let fields = json!({ "of": "k3", "group": 2, "value": "v17" });
            for document in [r#"{"items":[1,2,3,4,5,6],"of":"k1"}"#, r#"{"items":"none","note":[]}"#, "{}"] {
                let mut expected = fields.clone();
                expected["items"] = json!(items(number));
                assert_eq!(patched(document, operations(&fields, number)), Some(expected), "{document}");
            }
        }
    }

    #[test]
    fn an_inapplicable_patch_is_not_applied() {
        for number in 0..12 {
            assert_eq!(patched(r#"{"value":"v1"}"#, in_vain(32 * number)), None, "{}", in_vain(32 * number));
        }
    }
}
