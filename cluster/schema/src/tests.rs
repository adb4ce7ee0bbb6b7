//! Tests of schema validation and of its limits.
//!
//! The fuzz target `schemas` compares the verdicts with those of the unmetered library.

use serde_json::json;

use super::*;

#[test]
fn a_schema_says_what_is_wrong_and_where() {
    let schema = r#"{"type": "object", "required": ["name"], "properties": {"age": {"type": "integer"}}}"#;
    let schema = Schema::new(schema).unwrap();
    assert_eq!(schema.faults(r#"{"name": "Ada", "age": 36}"#), [""; 0]);
    let faults = schema.faults(r#"{"age": "old"}"#);
    let expected = ["the document: \"name\" is a required property", "/age: \"old\" is not of type \"integer\""];
    assert_eq!(faults, expected);
    let long = format!("{{\"name\": 1, \"age\": \"{}\"}}", "x".repeat(10_000));
    assert!(schema.faults(&long).iter().all(|fault| fault.len() < 2 * FAULT_CHARS_MAX));
}

#[test]
fn what_is_no_schema_or_asks_the_network_is_refused() {
    for wrong in
        ["", "[]", r#"{"type": "strange"}"#, r#"{"$ref": "http://127.0.0.1:9/schema.json"}"#, r#"{"pattern": "("}"#]
    {
        assert!(Schema::new(wrong).is_err(), "{wrong}");
    }
}

fn compiled(schema: &Value) -> Schema {
    Schema::new(&schema.to_string()).unwrap()
}

fn refusal(schema: &Value) -> String {
    Schema::new(&schema.to_string()).unwrap_err()
}

/// A chain of definitions, each made from a reference to the next.
fn chain(length: usize, link: impl Fn(Value) -> Value) -> Value {
    let next = |number: usize| json!({ "$ref": format!("#/$defs/{number}") });
    let mut all: Value = (0..length).map(|number| (number.to_string(), link(next(number + 1)))).collect();
    all[length.to_string()] = json!({ "items": { "$ref": "#" }, "type": "array" });
    json!({ "$defs": all, "$ref": "#/$defs/0" })
}

/// A schema with a small budget, which ends a validation in the same way, only sooner.
fn impatient(schema: &Value) -> Schema {
    let mut schema = compiled(schema);
    schema.budget.steps /= 100;
    schema
}

#[test]
fn a_typo_deep_in_a_recursive_schema_is_reported() {
    let kind = |kind| {
        let properties = json!({ "type": { "const": kind }, "children": { "items": { "$ref": "#" } } });
        json!({ "required": ["type"], "properties": properties })
    };
    let schema = compiled(&json!({ "oneOf": (["section", "list", "item", "text"].map(kind)) }));
    let tree = |leaf, depth| {
        let nest = |inner, _| json!({ "type": "section", "children": [inner] });
        (0..depth).fold(json!({ "type": leaf }), nest).to_string()
    };
    assert_eq!(schema.faults(&tree("text", 63)), [""; 0]);
    assert!(schema.faults(&tree("txet", 2))[0].contains("'oneOf'"));
    for depth in [12, 63] {
        assert!(schema.faults(&tree("txet", depth))[0].contains("does not match the schema"));
    }
}

#[test]
fn a_long_list_of_violations_yields_its_first() {
    let schema = compiled(&json!({ "items": { "enum": Vec::from_iter(1..5_000) } }));
    let faults = schema.faults(&json!(vec!["x"; 5_000]).to_string());
    assert!(faults.len() == 1 && faults[0].starts_with("/0: \"x\" is not one of"), "{faults:?}");
}

#[test]
fn a_schema_that_loops_or_multiplies_is_refused() {
    assert!(refusal(&json!({ "allOf": [{ "$ref": "#" }] })).contains("leads back to itself"));
    let renamed = json!({ "$id": "urn:a", "not": { "$id": "urn:b", "$anchor": "b", "if": { "$ref": "urn:b#b" } } });
    assert!(refusal(&renamed).contains("leads back to itself"));
    assert!(refusal(&json!({ "$dynamicAnchor": "a", "not": { "$dynamicRef": "#a" } })).contains("leads back"));
    assert!(refusal(&chain(1_500, |next| next)).contains("more than 64 nested"));
    assert!(refusal(&chain(20, |next| json!({ "oneOf": [next, next] }))).contains("more than 10000 subschemas"));
    let deep = format!("{}true{}", r#"{"items":"#.repeat(200), "}".repeat(200));
    assert!(Schema::new(&deep).is_err());
}

#[test]
fn a_schema_that_would_exhaust_the_compiler_is_refused() {
    // Every order in which the resources refer to each other is another dynamic scope.
    let links: Value =
        (0..12).map(|number| (number.to_string(), json!({ "$ref": format!("urn:r{number}") }))).collect();
    let resource = |number| {
        let id = format!("urn:r{number}");
        json!({ "$id": id, "$dynamicAnchor": format!("a{number}"), "properties": links, "const": "x".repeat(2_000) })
    };
    let resources: Value = (0..12).map(|number| (number.to_string(), resource(number))).collect();
    assert!(refusal(&json!({ "$defs": resources, "$ref": "urn:r0" })).contains("too costly to compile"));
    // Whether the stack suffices for this one depends on the build.
    let deep = chain(20, |next| (0..120).fold(next, |inner, _| json!({ "items": inner })));
    assert!(Schema::new(&deep.to_string()).err().is_none_or(|error| error.contains("too costly")));
}

#[test]
fn long_chains_in_deep_documents_do_not_overflow_the_stack() {
    let deep = |leaf: &str| format!("{}{leaf}{}", "[".repeat(127), "]".repeat(127));
    let nested = (0..40).fold(json!(false), |inner, _| json!({ "items": inner }));
    let descending = chain(1_200, |next| json!({ "items": next }));
    for schema in [chain(30, |next| json!({ "anyOf": [next, false] })), chain(60, |next| next), nested, descending] {
        let schema = compiled(&schema);
        schema.faults(&deep(""));
        schema.faults(&deep("1"));
    }
}

#[test]
fn a_validation_that_takes_too_long_is_ended() {
    let many = json!(vec![0; 10_000]).to_string();
    let long = json!("ab".repeat(20_000)).to_string();
    let names = json!({ "ab".repeat(20_000): 1 }).to_string();
    let branches: Vec<bool> = (0..5_000).map(|number| number == 4_999).collect();
    for (schema, document) in [
        (json!({ "items": { "anyOf": branches } }), &many),
        (json!({ "pattern": "a[ab]{500}c" }), &long),
        (json!({ "patternProperties": { "a[ab]{500}c": false } }), &names),
        (json!({ "not": { "pattern": "^(a|a)*\\1b" } }), &json!("a".repeat(40)).to_string()),
    ] {
        let faults = impatient(&schema).faults(document);
        assert!(faults.len() == 1 && faults[0].contains("too costly"), "{faults:?}");
    }
}

#[test]
fn usual_patterns_work_and_huge_ones_are_refused() {
    for (pattern, good, bad) in [
        ("^[a-z]{1,1000}$", &"a".repeat(1_000)[..], "A"),
        (r"^\d{4}-\d\d$", "2026-12", "٢٠٢٦-12"),
        (r"^(?=.*\d)(?!x).{8,}$", "password1", "xpassword1"),
        (r"^((?!no).)*$", &"yes ".repeat(10), "a no"),
        (r"\b(\w+) \1\b", "it is is so", "this is"),
        (r"^\p{L}{1,100}$", "Zoë", "Z0"),
    ] {
        let schema = impatient(&json!({ "items": { "pattern": pattern } }));
        assert_eq!(schema.faults(&json!([good, good, 1]).to_string()), [""; 0], "{pattern}");
        let wanted = format!("/0: \"{bad}\" does not match \"{pattern}\"");
        assert_eq!(schema.faults(&json!([bad]).to_string()), [wanted]);
    }
    assert!(refusal(&json!({ "pattern": "((a{100}){100}){100}" })).contains("need over 32 MiB"));
    assert!(refusal(&json!({ "pattern": "a".repeat(5_000) })).contains("longer than 4096 bytes"));
    let many: Value = (0..1_000).map(|number| (format!("^a{number}"), true)).collect();
    assert!(refusal(&json!({ "patternProperties": many })).contains("need over 32 MiB"));
}

#[test]
fn unique_items_compare_by_value() {
    let schema = compiled(&json!({ "uniqueItems": true }));
    let distinct = r#"[1, "1", [1], [[1]], [1, 1], {"1": 1}, 1.5, 9007199254740993, 9007199254740992.0, null, "null"]"#;
    assert_eq!(schema.faults(distinct), [""; 0]);
    for twice in ["[1, 1.0]", "[0, -0.0]", r#"[{"a": 1, "b": [2]}, {"b": [2e0], "a": 1}]"#] {
        assert_eq!(schema.faults(twice).len(), 1, "{twice}");
    }
}

#[test]
fn every_draft_compiles_with_its_references() {
    let drafts = ["draft-04/schema#", "draft-06/schema#", "draft-07/schema#"].map(|draft| ("http", draft));
    for (scheme, draft) in
        drafts.into_iter().chain([("https", "draft/2019-09/schema"), ("https", "draft/2020-12/schema")])
    {
        let draft = format!("{scheme}://json-schema.org/{draft}");
        let schema = compiled(&json!({ "$schema": draft, "properties": { "inner": { "$ref": draft } } }));
        assert_eq!(schema.faults(r#"{"inner": {"items": {"type": "string"}}}"#), [""; 0], "{draft}");
        assert!(!schema.faults(r#"{"inner": {"items": {"type": 1}}}"#).is_empty(), "{draft}");
    }
}
