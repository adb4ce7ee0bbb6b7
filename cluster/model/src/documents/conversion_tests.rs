//! Tests for converting documents between schema versions.

use serde_json::{Value, json};
use stormglass_world::Rng;

use super::*;

const RENAME: &str = r#"[{"move":{"from":"town","to":"address.city"}}]"#;
const CHAIN: &str = r#"[{"move":{"from":"name","to":"login"}},{"move":{"from":"full","to":"name"}}]"#;
const SWAP: &str = r#"[{"move":{"from":"a","to":"t"}},{"move":{"from":"b","to":"a"}},{"move":{"from":"t","to":"b"}}]"#;
const JOIN: &str = r#"[{"join":{"at":"name","by":" ","of":["first","last"]}}]"#;

fn conversion(changes: &str) -> Conversion {
    Conversion::new(&Reshape::read(changes).unwrap())
}

#[test]
fn documents_are_converted_and_converted_back() {
    for (changes, old, new) in [
        (RENAME, r#"{"n":1.0,"town":"Oslo"}"#, r#"{"n":1.0,"address":{"city":"Oslo"}}"#),
        (CHAIN, r#"{"name":"ada","full":"Ada Byron"}"#, r#"{"login":"ada","name":"Ada Byron"}"#),
        (SWAP, r#"{"a":1,"b":2}"#, r#"{"a":2,"b":1}"#),
        (JOIN, r#"{"name":{"first":"Ada","last":"King Byron"}}"#, r#"{"name":"Ada King Byron"}"#),
        (r#"[{"move":{"from":"p","to":"ps"}},{"wrap":{"at":"ps"}}]"#, r#"{"p":"1"}"#, r#"{"ps":["1"]}"#),
        (r#"[{"move":{"from":"l[].a","to":"l[].b.c"}}]"#, r#"{"l":[{"a":1},2,{}]}"#, r#"{"l":[{"b":{"c":1}},2,{}]}"#),
        (r#"[{"wrap":{"at":"l[][]"}}]"#, r#"{"l":[[1,2],[]]}"#, r#"{"l":[[[1],[2]],[]]}"#),
        (r#"[{"move":{"from":"l.1.a","to":"l.1.b"}}]"#, r#"{"l":[{"a":1},{"a":2}]}"#, r#"{"l":[{"a":1},{"b":2}]}"#),
        (r#"[{"move":{"from":"/l[]","to":"m"}}]"#, r#"{"l[]":1}"#, r#"{"m":1}"#),
    ] {
        let conversion = conversion(changes);
        assert_eq!(conversion.apply(old.as_bytes()), Ok(Some(Bytes::from(new))), "{changes}");
        let back = conversion.convert(new.as_bytes(), Side::Old).unwrap().unwrap();
        assert!(are_same(&back, old.as_bytes()), "{changes}: {back:?}");
    }
}

#[test]
fn a_document_that_would_lose_information_is_not_converted() {
    for (changes, document, reason) in [
        (RENAME, r#"{"town":"Rome","address":{"city":"Oslo"}}"#, "`address.city` already exists"),
        (RENAME, r#"{"town":"Rome","address":"none"}"#, "not an object"),
        (RENAME, r#"{"town":"Rome","address":{}}"#, "converting it back"),
        (RENAME, r#"{"address":{"city":"Oslo"}}"#, "already has the target structure"),
        (JOIN, r#"{"name":{"first":"Mary Ann","last":"Evans"}}"#, "converting it back"),
        (JOIN, r#"{"name":{"first":"A","last":"B","title":"Dr"}}"#, "converting it back"),
    ] {
        let error = conversion(changes).apply(document.as_bytes()).unwrap_err();
        assert!(error.contains(reason), "{document}: {error}");
    }
}

#[test]
fn a_version_is_inferred_only_where_the_content_decides_it() {
    for (changes, document, expected) in [
        (RENAME, r#"{"n":1}"#, Inferred::Either),
        (RENAME, r#"{"town":1}"#, Inferred::Is(Side::Old)),
        (RENAME, r#"{"address":{"city":1}}"#, Inferred::Is(Side::New)),
        (RENAME, r#"{"town":1,"address":{"city":1}}"#, Inferred::Ambiguous),
        (CHAIN, r#"{"name":1,"full":2}"#, Inferred::Is(Side::Old)),
        (CHAIN, r#"{"login":1,"name":2}"#, Inferred::Is(Side::New)),
        (CHAIN, r#"{"name":1}"#, Inferred::Ambiguous),
        (SWAP, r#"{"a":1,"b":2}"#, Inferred::Ambiguous),
        (SWAP, r#"{"b":1,"a":1}"#, Inferred::Either),
        (JOIN, r#"{"name":{"first":"Mary Ann"}}"#, Inferred::Is(Side::Old)),
    ] {
        assert_eq!(conversion(changes).infer(document.as_bytes()), expected, "{changes} {document}");
    }
}

#[test]
fn a_committed_path_of_any_length_is_harmless() {
    let change = Reshape::Move { from: "a".to_string(), to: vec!["b"; 30_000].join(".") };
    assert!(Conversion::with_syntax(&[change], Syntax::Plain).apply(br#"{"a":1}"#).is_err());
}

const NAMES: [&str; 3] = ["a", "b", "c"];

fn value(rng: &mut Rng, depth: u32) -> Value {
    match rng.below(if depth == 0 { 3 } else { 7 }) {
        0 => json!(rng.below(3)),
        1 | 2 => json!(rng.pick(&["x", "x y", "x y z", "", " "]).unwrap()),
        3 => (0..rng.below(3)).map(|_| value(rng, depth - 1)).collect(),
        _ => object(rng, depth - 1),
    }
}

fn object(rng: &mut Rng, depth: u32) -> Value {
    let member = |name: &&str| rng.chance(1, 2).then(|| (name.to_string(), value(rng, depth)));
    Value::Object(NAMES.iter().filter_map(member).collect())
}

fn change(rng: &mut Rng) -> Reshape {
    let within = rng.pick(&["", "", "", "a[].", "b.0."]).unwrap();
    let mut path = || {
        let steps: Vec<&str> = (0..=rng.below(2)).map(|_| *rng.pick(&NAMES).unwrap()).collect();
        format!("{within}{}", steps.join("."))
    };
    let (at, to, by, parts) = (path(), path(), " ".to_string(), vec!["a".to_string(), "b".to_string()]);
    match rng.below(7) {
        0 => Reshape::Wrap { at },
        1 => Reshape::Unwrap { at },
        2 => Reshape::Split { at, by, into: parts },
        3 => Reshape::Join { at, by, of: parts },
        _ => Reshape::Move { from: at, to },
    }
}

#[test]
fn migrate_then_undo_is_the_identity_or_the_document_is_reported() {
    let (mut converted, mut reported) = (0, 0);
    for seed in 0..5_000 {
        let mut rng = Rng::from_seed(seed);
        let changes: Vec<Reshape> = (0..=rng.below(3)).map(|_| change(&mut rng)).collect();
        if Reshape::check_new(&changes).is_err() {
            continue;
        }
        let (conversion, old) = (Conversion::new(&changes), object(&mut rng, 3));
        match conversion.apply(old.to_string().as_bytes()) {
            Ok(Some(new)) => {
                let back = conversion.convert(&new, Side::Old).unwrap_or_else(|error| panic!("seed {seed}: {error}"));
                assert_eq!(serde_json::from_slice::<Value>(&back.unwrap_or(new)).unwrap(), old, "seed {seed}");
                converted += 1;
            }
            Ok(None) => {}
            Err(_) => reported += 1,
        }
    }
    assert!(converted > 200 && reported > 200, "{converted} converted, {reported} reported");
}

#[test]
fn a_path_belongs_to_the_version_that_has_a_scalar_there() {
    let changes = r#"[{"move": {"from": "frozen", "to": "flags.frozen"}}, {"wrap": {"at": "phone"}},
        {"split": {"at": "name", "by": " ", "into": ["first", "last"]}}, {"move": {"from": "items[].n", "to": "items[].count"}},
        {"move": {"from": "a", "to": "b"}}, {"move": {"from": "c", "to": "a"}}]"#;
    let conversion = Conversion::new(&Reshape::read(changes).unwrap());
    for (inferred, paths) in [
        (Inferred::Is(Side::Old), "frozen /frozen name items.n items.3.n c c.x"),
        (Inferred::Is(Side::New), "flags.frozen name.last phone.0 items.count items.0.count b"),
        (Inferred::Either, "balance flags.other phone items.price"),
        (Inferred::Ambiguous, "a a.x"),
    ] {
        for path in paths.split(' ') {
            assert_eq!(conversion.infer_path(path), inferred, "{path}");
        }
    }
}
