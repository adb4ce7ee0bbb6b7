//! The target for schemas. Within its limits, a schema must decide as the unmetered library does.

use cluster::documents::Schema;
use serde_json::{Value, json};

use super::documents::parsed;
use super::inputs::{Inputs, NAMES};

const DRAFTS: &[&str] = &[
    "http://json-schema.org/draft-04/schema#",
    "http://json-schema.org/draft-07/schema#",
    "https://json-schema.org/draft/2019-09/schema",
];

const PATTERN_PARTS: &[&str] =
    &["a", "b", ".", "\\d", "[a-c]", "(a|ab)", "(a*)", "(?=a)", "(?!b)", "(?<=a)", "\\b", "(a)\\1", "((?!b).)"];

fn pattern(inputs: &mut Inputs) -> String {
    let parts: String = inputs.several(3, |inputs| {
        let part = inputs.pick(PATTERN_PARTS);
        let is_repeatable = !part.starts_with("(?") && part != "\\b";
        format!("{part}{}", if is_repeatable { inputs.pick(&["", "", "*", "+", "?", "{2}", "{1,40}"]) } else { "" })
    });
    format!("{}{parts}{}", inputs.pick(&["", "^"]), inputs.pick(&["", "$"]))
}

fn schema(inputs: &mut Inputs, depth: usize) -> Value {
    if inputs.one_in(10) { inputs.one_in(2).into() } else { inputs.several(3, |inputs| keyword(inputs, depth)) }
}

fn keyword(inputs: &mut Inputs, depth: usize) -> (&'static str, Value) {
    let inner = |inputs: &mut Inputs| schema(inputs, depth - 1);
    match inputs.below(if depth == 0 { 9 } else { 18 }) {
        0 => ("type", inputs.pick(&["object", "array", "string", "integer", "number"]).into()),
        1 => ("const", inputs.value(1)),
        2 => ("enum", json!([inputs.value(1), inputs.value(0)])),
        3 => ("required", json!([inputs.pick(NAMES)])),
        4 => ("pattern", pattern(inputs).into()),
        5 => (inputs.pick(&["minimum", "maxItems", "minLength", "maxLength", "minProperties"]), inputs.below(3).into()),
        6 => match inputs.below(3) {
            0 => ("uniqueItems", true.into()),
            1 => ("multipleOf", inputs.pick(&[2.0, 0.1, 1e-300]).into()),
            _ => ("format", inputs.pick(&["regex", "date", "email"]).into()),
        },
        7 => ("$ref", inputs.pick(&["#", "#/$defs/a", "#/$defs/b", "urn:b"]).into()),
        8 => ("$dynamicRef", "urn:b#node".into()),
        9..=11 => {
            let list = (0..=inputs.below(4)).map(|_| inner(inputs)).collect();
            (inputs.pick(&["allOf", "anyOf", "oneOf", "oneOf", "prefixItems"]), list)
        }
        12 | 13 => {
            let named = inputs.several(3, |inputs| (inputs.pick(NAMES), inner(inputs)));
            (inputs.pick(&["properties", "properties", "properties", "dependentSchemas"]), named)
        }
        14 => ("patternProperties", inputs.several(2, |inputs| (pattern(inputs), inner(inputs)))),
        15 => (inputs.pick(&["not", "if", "then", "else", "propertyNames", "contains"]), inner(inputs)),
        _ => (
            inputs.pick(&["items", "additionalProperties", "unevaluatedProperties", "unevaluatedItems"]),
            inner(inputs),
        ),
    }
}

pub(crate) fn schemas(inputs: &mut Inputs) {
    let mut root = Value::from_iter([keyword(inputs, 3), keyword(inputs, 3)]);
    // Inside a resource of its own, a relative reference would have no target.
    let b = json!({ "$id": "urn:b", "$dynamicAnchor": "node", "items": { "$dynamicRef": "#node" }, "maxItems": 2 });
    root["$defs"] = json!({ "a": schema(inputs, 2), "b": b });
    if inputs.one_in(4) {
        root["$schema"] = inputs.pick(DRAFTS).into();
    } else if inputs.one_in(4) {
        root["$dynamicAnchor"] = "node".into();
    }
    let text = String::from_utf8_lossy(&inputs.text(&root)).into_owned();
    let Ok(metered) = Schema::new(&text) else { return };
    let root: Value = serde_json::from_str(text.trim_start_matches('\u{feff}')).unwrap();
    let plain = jsonschema::options().offline().build(&root).unwrap();
    for _ in 0..4 {
        let document = inputs.document();
        let document = inputs.text(&document);
        let faults = metered.faults(&document);
        assert!(faults.len() <= 5 && faults.iter().all(|fault| fault.len() < 2_000));
        let is_decided = faults.iter().all(|fault| !fault.contains("too costly") && !fault.contains("backtrack"));
        if let Some(document) = parsed(&document).filter(|_| is_decided) {
            assert_eq!(faults.is_empty(), plain.is_valid(&document), "{faults:?}");
        }
    }
}
