//! Targets for documents, patches and paths. Results are compared with a plain implementation over `serde_json::Value`.

use cluster::documents::{Comparison, DocumentError, IndexOn, Patch, Refinement, check};
use jsonschema::json::cmp::equal;
use serde_json::{Value, json};

use super::inputs::Inputs;

/// The value of a valid document.
pub(crate) fn parsed(text: &[u8]) -> Option<Value> {
    check(text).ok()?;
    Some(serde_json::from_slice(text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(text)).unwrap())
}

pub(crate) fn json(inputs: &mut Inputs) {
    let document = inputs.document().to_string();
    let text = inputs.mutated(document.into_bytes());
    match parsed(&text) {
        Some(value) => assert_eq!(parsed(value.to_string().as_bytes()), Some(value)),
        None => {
            let why = check(&text).unwrap_err().to_string();
            assert!(
                why.len() < 1_000 && (serde_json::from_slice::<Value>(&text).is_err() || why.contains("duplicate"))
            );
        }
    }
}

pub(crate) fn json_patches(inputs: &mut Inputs) {
    let document = inputs.document();
    // Each operation is drawn for the result of the earlier ones.
    let (mut current, most) = (document.clone(), if inputs.one_in(20) { 12 } else { 4 });
    let patch: Value = inputs.several(most, |inputs| {
        let op = inputs.pick(&["add", "remove", "replace", "move", "copy", "copy", "test"]);
        let (path, from) = (inputs.pointer(&current), inputs.pointer(&current));
        let value = current.pointer(&path).filter(|_| op == "test").cloned().unwrap_or_else(|| inputs.document());
        let operation = json!({ "op": op, "path": path, "from": from, "value": value });
        current = operate(current.clone(), &operation).filter(fits).unwrap_or_else(|| current.clone());
        operation
    });
    let (document, patch) = (inputs.text(&document), inputs.text(&patch));
    let result = Patch::Operations(patch.clone().into()).apply(Some(&document));
    let expected = || parsed(&patch)?.as_array()?.iter().try_fold(parsed(&document)?, operate);
    match result {
        Ok(result) => assert_eq!(Some(parsed(&result).unwrap()), expected()),
        Err(DocumentError::Conflict(why)) => assert!(expected().is_none() || why.contains("`test`"), "{why}"),
        Err(error) => assert!(error.to_string().len() < 1_000 || error.to_string().contains("invalid type")),
    }
}

fn fits(document: &Value) -> bool {
    let text = document.to_string();
    text.len() < 20_000 && check(text.as_bytes()).is_ok()
}

/// One operation of RFC 6902.
fn operate(mut document: Value, operation: &Value) -> Option<Value> {
    let (path, from, value) = (operation["path"].as_str()?, operation["from"].as_str(), operation.get("value"));
    let added = match operation["op"].as_str()? {
        "test" => return equal(document.pointer(path)?, value?).then_some(document),
        "remove" => return remove(&mut document, path).map(|_| document),
        "replace" => {
            *document.pointer_mut(path)? = value?.clone();
            return Some(document);
        }
        "move" if path.starts_with(&format!("{}/", from?)) => return None,
        "move" => remove(&mut document, from?)?,
        "copy" => document.pointer(from?)?.clone(),
        _ => value?.clone(),
    };
    let Some((parent, last)) = split(path) else { return Some(added) };
    match document.pointer_mut(parent)? {
        Value::Object(members) => _ = members.insert(last, added),
        Value::Array(elements) if last == "-" => elements.push(added),
        Value::Array(elements) => elements.insert((0..=elements.len()).find(|place| place.to_string() == last)?, added),
        _ => return None,
    }
    Some(document)
}

fn split(path: &str) -> Option<(&str, String)> {
    path.rsplit_once('/').map(|(parent, last)| (parent, last.replace("~1", "/").replace("~0", "~")))
}

fn remove(document: &mut Value, path: &str) -> Option<Value> {
    document.pointer(path)?;
    let Some((parent, last)) = split(path) else { return Some(document.take()) };
    match document.pointer_mut(parent)? {
        Value::Array(elements) => Some(elements.remove(last.parse().ok()?)),
        other => other.as_object_mut()?.remove(&last),
    }
}

pub(crate) fn merge_patches(inputs: &mut Inputs) {
    let (document, patch) = (inputs.document(), inputs.document());
    let (document, patch) = (inputs.text(&document), inputs.text(&patch));
    let result = Patch::Merge(patch.clone().into()).apply(Some(&document));
    let expected = parsed(&document).zip(parsed(&patch)).map(|(document, patch)| merge(document, patch));
    assert_eq!(result.ok().map(|result| parsed(&result).unwrap()), expected);
}

/// The rule of RFC 7396.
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

pub(crate) fn paths(inputs: &mut Inputs) {
    let document = inputs.document();
    let mut path = inputs.pointer(&document);
    if inputs.one_in(3) {
        path = path.replace('/', ".").chars().skip(1).collect();
    }
    if inputs.one_in(2) {
        path = String::from_utf8_lossy(&inputs.mutated(path.into_bytes())).into_owned();
    }
    let text = inputs.shown(document.to_string().into_bytes());
    let is_path = IndexOn { path: path.clone(), range: true, each: false }.check().is_ok();
    assert!(is_path || path.is_empty() || path.contains('~'));
    if let Ok(refinement) = Refinement::default().field(&path).and_then(|all| all.filter(&path, Comparison::Less, "2"))
        && let Ok(projected) = refinement.project(text.clone().into())
    {
        // A projection keeps what its path leads to, unless a step is a position in an array.
        let is_kept = refinement.matches(&projected) == refinement.matches(&text);
        assert!(is_kept || path.contains(|step: char| step.is_ascii_digit()));
        assert_eq!(parsed(&refinement.project(projected.clone()).unwrap()).unwrap(), parsed(&projected).unwrap());
    }
    let copy = json!([{ "op": "copy", "from": path, "path": "" }]).to_string();
    match Patch::Operations(inputs.shown(copy.into_bytes()).into()).apply(Some(&text)) {
        Ok(found) => assert_eq!(parsed(&found).as_ref(), document.pointer(&path)),
        Err(DocumentError::Conflict(_)) => assert_eq!(document.pointer(&path), None),
        Err(_) => {}
    }
}
