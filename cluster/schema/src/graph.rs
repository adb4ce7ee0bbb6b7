//! The structure of a schema, checked before it is compiled: which subschemas apply to the same value, through references too.
//!
//! ```text
//!   {"items": {"$ref": "#"}}       recurses into the document, whose depth is limited       accepted
//!   {"allOf": [{"$ref": "#"}]}     applies itself to the same value                          rejected
//!   a: [b, b]  b: [c, c]  …        applies 2^n subschemas to one value                       rejected
//! ```
//!
//! These limits bound the work and the stack between two calls of the `meter`.

use std::collections::{BTreeMap, BTreeSet};

use jsonschema::{Draft, Registry, uri};
use serde_json::Value;

/// The longest chain of subschemas that apply to the same value.
const CHAIN_MAX: usize = 64;

/// The most subschemas that apply to one value, counted once for each way to reach them.
const APPLIED_MAX: u64 = 10_000;

/// The keywords whose subschemas apply to the same value as their parent.
const IN_PLACE: [&str; 7] = ["allOf", "anyOf", "oneOf", "not", "if", "then", "else"];
const IN_PLACE_BY_NAME: [&str; 2] = ["dependentSchemas", "dependencies"];

/// The keywords whose subschemas apply to members and elements, or only through references.
const ELSEWHERE: [&str; 9] = [
    "items",
    "prefixItems",
    "additionalItems",
    "unevaluatedItems",
    "contains",
    "additionalProperties",
    "unevaluatedProperties",
    "propertyNames",
    "contentSchema",
];
const ELSEWHERE_BY_NAME: [&str; 4] = ["properties", "patternProperties", "$defs", "definitions"];

/// What the walk found.
#[derive(Debug, Default)]
pub(super) struct Outline {
    /// The addresses of all subschemas.
    pub(super) subschemas: BTreeSet<usize>,
    /// The expressions of `pattern` and of `patternProperties`.
    pub(super) patterns: Vec<String>,
    pub(super) name_patterns: Vec<String>,
    /// Whether a `multipleOf` has a fraction or an exponent.
    pub(super) divides: bool,
    /// The most subschemas that apply to one value.
    pub(super) applied: u64,
}

/// The subschemas, numbered in the order of discovery.
#[derive(Default)]
struct Graph<'s> {
    numbers: BTreeMap<usize, usize>,
    schemas: Vec<&'s Value>,
    /// For each subschema, those that it applies to the same value.
    in_place: Vec<Vec<usize>>,
}

/// Walks a schema and the targets of its references. Fails if a limit is exceeded.
pub(super) fn outline(schema: &Value) -> Result<Outline, String> {
    let text = |error: jsonschema::ReferencingError| error.to_string();
    let draft = Draft::default().detect(schema);
    let root = draft.create_resource_ref(schema);
    let base = uri::from_str(root.id().unwrap_or("json-schema:///")).map_err(text)?;
    let registry = Registry::new().draft(draft).add(base.as_str(), root).map_err(text)?.prepare().map_err(text)?;
    let mut graph = Graph::default();
    let mut pending = vec![(graph.number(schema).0, registry.resolver(base), draft)];
    while let Some((number, resolver, draft)) = pending.pop() {
        let schema = graph.schemas[number];
        let mut next = Vec::new();
        for (child, is_in_place) in children(schema) {
            let draft = draft.detect(child);
            let resolver = resolver.in_subresource(draft.create_resource_ref(child)).map_err(text)?;
            next.push(((child, resolver, draft), is_in_place));
        }
        for reference in ["$ref", "$dynamicRef", "$recursiveRef"].iter().filter_map(|name| schema.get(name)?.as_str()) {
            // The compiler reports a reference without a target, if it is used.
            next.extend(resolver.lookup(reference).ok().map(|target| (target.into_inner(), true)));
        }
        for ((child, resolver, draft), is_in_place) in next {
            let (child, is_new) = graph.number(child);
            graph.in_place[number].extend(is_in_place.then_some(child));
            pending.extend(is_new.then_some((child, resolver, draft)));
        }
    }
    graph.link_dynamic_references();
    let (mut outline, mut known) = (Outline::default(), vec![None; graph.schemas.len()]);
    for (number, schema) in graph.schemas.iter().enumerate() {
        outline.applied = outline.applied.max(graph.measure(number, &mut Vec::new(), &mut known)?.1);
        outline.patterns.extend(schema["pattern"].as_str().map(str::to_string));
        outline
            .name_patterns
            .extend(schema["patternProperties"].as_object().into_iter().flat_map(|all| all.keys().cloned()));
        outline.divides |= schema["multipleOf"].is_f64();
    }
    outline.subschemas = graph.numbers.into_keys().collect();
    outline.name_patterns.sort();
    outline.name_patterns.dedup();
    Ok(outline)
}

/// The direct subschemas, and whether each applies to the same value.
fn children(schema: &Value) -> Vec<(&Value, bool)> {
    let mut found = Vec::new();
    for (keyword, value) in schema.as_object().into_iter().flatten() {
        let is_in = |keywords: &[&str]| keywords.contains(&&keyword[..]);
        let is_in_place = is_in(&IN_PLACE) || is_in(&IN_PLACE_BY_NAME);
        let values = match value {
            Value::Object(named) if is_in(&IN_PLACE_BY_NAME) || is_in(&ELSEWHERE_BY_NAME) => named.values().collect(),
            _ if !is_in(&IN_PLACE) && !is_in(&ELSEWHERE) => Vec::new(),
            Value::Array(list) => list.iter().collect(),
            one => vec![one],
        };
        let schemas = values.into_iter().filter(|value| value.is_object() || value.is_boolean());
        found.extend(schemas.map(|schema| (schema, is_in_place)));
    }
    found
}

/// Whether the value of a keyword consists of subschemas.
pub(super) fn holds_subschemas(keyword: &str) -> bool {
    [&IN_PLACE[..], &IN_PLACE_BY_NAME, &ELSEWHERE, &ELSEWHERE_BY_NAME].iter().any(|all| all.contains(&keyword))
}

/// The identity of a subschema.
pub(super) fn address(schema: &Value) -> usize {
    std::ptr::from_ref(schema).addr()
}

impl<'s> Graph<'s> {
    /// The number of a subschema, and whether it is new.
    fn number(&mut self, schema: &'s Value) -> (usize, bool) {
        let next = self.schemas.len();
        let number = *self.numbers.entry(address(schema)).or_insert(next);
        if number == next {
            self.schemas.push(schema);
            self.in_place.push(Vec::new());
        }
        (number, number == next)
    }

    /// A dynamic reference may lead to any subschema with its anchor.
    fn link_dynamic_references(&mut self) {
        let mut anchors: BTreeMap<Option<&str>, Vec<usize>> = BTreeMap::new();
        for (number, schema) in self.schemas.iter().enumerate() {
            let recursive = (schema["$recursiveAnchor"] == true).then_some(None);
            for anchor in schema["$dynamicAnchor"].as_str().map(Some).into_iter().chain(recursive) {
                anchors.entry(anchor).or_default().push(number);
            }
        }
        for (schema, targets) in self.schemas.iter().zip(&mut self.in_place) {
            let dynamic = schema["$dynamicRef"].as_str().and_then(|uri| Some(Some(uri.split_once('#')?.1)));
            for anchor in dynamic.into_iter().chain(schema["$recursiveRef"].is_string().then_some(None)) {
                targets.extend(anchors.get(&anchor).into_iter().flatten());
            }
            targets.dedup();
        }
    }

    /// The longest chain from a subschema, and the number of subschemas that it applies to the same value.
    fn measure(
        &self,
        number: usize,
        path: &mut Vec<usize>,
        known: &mut [Option<(usize, u64)>],
    ) -> Result<(usize, u64), String> {
        let too_long = || format!("more than {CHAIN_MAX} nested subschemas and references apply to the same value");
        if let Some(known) = known[number] {
            return Ok(known);
        }
        if path.contains(&number) {
            return Err("a reference leads back to itself without descending into a member or element".to_string());
        }
        if path.len() >= CHAIN_MAX {
            return Err(too_long());
        }
        path.push(number);
        let (mut chain, mut applied) = (1, 1);
        for next in &self.in_place[number] {
            let (below, more) = self.measure(*next, path, known)?;
            (chain, applied) = (chain.max(below + 1), applied + more);
        }
        path.pop();
        if chain > CHAIN_MAX {
            return Err(too_long());
        }
        if applied > APPLIED_MAX {
            return Err(format!("more than {APPLIED_MAX} subschemas apply to the same value"));
        }
        known[number] = Some((chain, applied));
        Ok((chain, applied))
    }
}
