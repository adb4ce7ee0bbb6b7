//! Tests of documents and patches against the RFCs and against `serde_json::Value`.
//!
//! The published test suites of both RFCs are run separately. These cases are derived from them.

use std::assert_matches;

use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;

fn patched(document: &str, patch: &str) -> Result<String, DocumentError> {
    let changed = Patch::Operations(Bytes::copy_from_slice(patch.as_bytes())).apply(Some(document.as_bytes()))?;
    Ok(String::from_utf8(changed.to_vec()).unwrap())
}

fn merged(document: &str, patch: &str) -> String {
    let changed = Patch::Merge(Bytes::copy_from_slice(patch.as_bytes())).apply(Some(document.as_bytes())).unwrap();
    String::from_utf8(changed.to_vec()).unwrap()
}

#[test]
fn what_a_patch_does_not_touch_stays_as_it_was_written() {
    let document =
        r#"{"z": 1.10, "long": 12345678901234567890123, "caf\u00e9": ["\u0041", 1E40], "a": {"b": [1,  2]}}"#;
    let changed = patched(document, r#"[{"op": "add", "path": "/a/c", "value": -0.0}]"#).unwrap();
    let wanted = r#"{"z":1.10,"long":12345678901234567890123,"caf\u00e9":["\u0041", 1E40],"a":{"b":[1,  2],"c":-0.0}}"#;
    assert_eq!(changed, wanted);
    assert_eq!(merged(r#"{"n": 0.10}"#, r#"{"m": 1e2}"#), r#"{"n":0.10,"m":1e2}"#);
}

#[test]
fn operations_do_what_they_say() {
    for (document, patch, wanted) in [
        (
            r#"{"a":[1,3]}"#,
            r#"[{"op":"add","path":"/a/1","value":2},{"op":"add","path":"/a/-","value":4}]"#,
            r#"{"a":[1,2,3,4]}"#,
        ),
        (r#"{"a":{"b":1},"c":2}"#, r#"[{"op":"move","from":"/a/b","path":"/c"}]"#, r#"{"a":{},"c":1}"#),
        (
            r#"{"a/b":1,"m~n":2}"#,
            r#"[{"op":"remove","path":"/a~1b"},{"op":"test","path":"/m~0n","value":2.0}]"#,
            r#"{"m~n":2}"#,
        ),
        (r#"{"a":[1]}"#, r#"[{"op":"copy","from":"/a","path":"/a/0"}]"#, r#"{"a":[[1],1]}"#),
        (r#"[1]"#, r#"[{"op":"replace","path":"","value":null}]"#, "null"),
        (r#"{"":1}"#, r#"[{"op":"replace","path":"/","value":2}]"#, r#"{"":2}"#),
        (
            r#"{"a":{"x":[1],"y":"\u0041"}}"#,
            r#"[{"op":"test","path":"/a","value":{"y":"A","x":[1]}}]"#,
            r#"{"a":{"x":[1],"y":"\u0041"}}"#,
        ),
    ] {
        assert_eq!(patched(document, patch).as_deref(), Ok(wanted), "{patch}");
    }
}

#[test]
fn a_patch_is_atomic_and_reports_why_it_failed() {
    let conflicts = [
        r#"[{"op":"add","path":"/b","value":1},{"op":"test","path":"/a/0","value":"1"}]"#,
        r#"[{"op":"remove","path":"/b"}]"#,
        r#"[{"op":"add","path":"/a/3","value":1}]"#,
        r#"[{"op":"add","path":"/a/01","value":1}]"#,
        r#"[{"op":"replace","path":"/a/-","value":1}]"#,
        r#"[{"op":"add","path":"/x/y","value":1}]"#,
        r#"[{"op":"move","from":"/a","path":"/a/0"}]"#,
    ];
    for patch in conflicts {
        assert!(matches!(patched(r#"{"a":[1,2]}"#, patch), Err(DocumentError::Conflict(_))), "{patch}");
    }
    let malformed = [
        "{}",
        r#"[{"op":"spread","path":"/a"}]"#,
        r#"[{"op":"add","path":"/a"}]"#,
        r#"[{"op":"add","path":"a","value":1}]"#,
        r#"[{"op":"add","path":"/~2","value":1}]"#,
        r#"[{"op":"copy","path":"/a"}]"#,
        r#"[{"op":"add","op":"remove","path":"/a","value":1}]"#,
        r#"[{"path":"/a","value":1}]"#,
    ];
    for patch in malformed {
        let patch = Patch::Operations(Bytes::from(patch));
        assert!(matches!(patch.check(), Err(DocumentError::Malformed(_))), "{patch:?}");
    }
}

#[test]
fn a_small_patch_makes_no_endless_document_and_no_endless_work() {
    let copies = (0..40).map(|_| json!({ "op": "copy", "from": "", "path": "/-" })).collect::<Value>();
    let grown = patched(r#"["0123456789"]"#, &copies.to_string());
    assert_matches!(grown, Err(DocumentError::TooLarge(_)));
    let (long, first) = (vec![0; 1_000_000], json!({ "op": "add", "path": "/0", "value": 0 }));
    let patch = (0..1_000).map(|_| first.clone()).collect::<Value>();
    let slow = patched(&json!(long).to_string(), &patch.to_string());
    assert_matches!(slow, Err(DocumentError::TooLarge(_)));
}

fn too_large(document: &str, operations: impl Iterator<Item = Value>) -> String {
    match patched(document, &operations.collect::<Value>().to_string()) {
        Err(DocumentError::TooLarge(why)) => why,
        other => panic!("{:?}", other.map(|document| document.len())),
    }
}

#[test]
fn no_operation_nests_a_document_beyond_the_limit() {
    let doubling = (0..7).map(|power| json!({ "op": "copy", "from": "", "path": "/a".repeat(1 << power) }));
    assert!(too_large(r#"{"a":1}"#, doubling).contains("127 levels deep"));
    let nested = |depth| (0..depth).fold(json!(1), |inner, _| json!({ "a": inner }));
    let document = json!({ "a": nested(100), "b": nested(27) }).to_string();
    for op in ["add", "replace", "move", "copy"] {
        let at = |depth| json!({ "op": op, "from": "/b", "value": nested(27), "path": "/a".repeat(depth) });
        assert_eq!(check(patched(&document, &json!([at(100)]).to_string()).unwrap().as_bytes()), Ok(()));
        assert!(too_large(&document, [at(101)].into_iter()).contains("127 levels deep"), "{op}");
    }
    let long = json!({ "op": "remove", "path": "/".repeat(100_000) });
    assert!(too_large("{}", [long].into_iter()).len() < 200);
    let deep = Bytes::from(r#"{"a":"#.repeat(50_000) + "1" + &"}".repeat(50_000));
    assert_matches!(Patch::Merge(deep).apply(None), Err(DocumentError::Malformed(_)));
}

#[test]
fn copies_stop_at_the_memory_limit() {
    let copy = |path: String| json!({ "op": "copy", "from": "/a", "path": path });
    let copies = (0..12).map(|_| copy("/a/-".to_string())).chain((0..2_000).map(|name| copy(format!("/b{name}"))));
    assert!(too_large(r#"{"a":[1]}"#, copies).contains("128 MiB of memory"));
}

#[test]
fn long_names_count_as_work() {
    let document = json!({ "\n".repeat(500_000): 1, "z": 1 }).to_string();
    let tests = (0..10_000).map(|_| json!({ "op": "test", "path": "/z", "value": 1 }));
    assert!(too_large(&document, tests).contains("visits too many"));
}

#[test]
fn documents_are_json_without_a_name_twice() {
    for good in ["null", "1", " {\"a\": [1e99, {}]} \r\n", "\u{feff}{}", "\"\\ud83d\\ude00\""] {
        assert_eq!(check(good.as_bytes()), Ok(()), "{good}");
    }
    let deep = "[".repeat(1_000) + &"]".repeat(1_000);
    for bad in ["", "{", "{} {}", r#"{"a":1,"\u0061":2}"#, "NaN", "1e999", "[1,]", "'a'", &deep] {
        assert!(check(bad.as_bytes()).is_err(), "{bad}");
    }
    assert!(check(b"\"\xff\"").is_err());
}

/// Small documents with few distinct member names, so that names often collide.
fn documents() -> impl Strategy<Value = Value> {
    let leaf = prop_oneof![Just(Value::Null), any::<bool>().prop_map(Value::from), (0..3).prop_map(Value::from)];
    leaf.prop_recursive(4, 24, 4, |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..4).prop_map(Value::from),
            prop::collection::btree_map("[a-c]", inner, 0..4).prop_map(|members| members.into_iter().collect()),
        ]
    })
}

/// The rule of RFC 7396, section 2, over serde_json's tree.
fn merge(there: Value, patch: Value) -> Value {
    let Value::Object(changes) = patch else { return patch };
    let mut members = if let Value::Object(members) = there { members } else { Default::default() };
    for (name, change) in changes {
        let before = members.remove(&name).unwrap_or_default();
        if !change.is_null() {
            members.insert(name, merge(before, change));
        }
    }
    Value::Object(members)
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..Default::default() })]

    #[test]
    fn merging_follows_the_rule(document in documents(), patch in documents()) {
        let merged: Value = serde_json::from_str(&merged(&document.to_string(), &patch.to_string())).unwrap();
        prop_assert_eq!(merged, merge(document, patch));
    }

    #[test]
    fn no_bytes_make_a_patch_panic(document in ".{0,40}", patch in r#"[\[\]{}":,a-z0-9/~ -]{0,60}"#) {
        for patch in [Patch::Operations(patch.clone().into()), Patch::Merge(patch.into())] {
            let _ = (patch.check(), patch.apply(Some(document.as_bytes())));
        }
    }
}
