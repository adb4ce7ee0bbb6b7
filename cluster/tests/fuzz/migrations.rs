//! The fuzz target for migrations: any changes that parse, on any document.

use cluster::documents::{Conversion, Reshape, check};
use serde_json::{Value, json};

use super::inputs::Inputs;

/// A converted document is valid JSON.
pub(crate) fn migrations(inputs: &mut Inputs) {
    let document = inputs.document();
    let changes: Value = inputs.several(4, |inputs| change(inputs, &document));
    let Ok(changes) = Reshape::read(&String::from_utf8_lossy(&inputs.text(&changes))) else { return };
    let text = inputs.text(&document);
    if check(&text).is_ok()
        && let Ok(Some(converted)) = Conversion::new(&changes).apply(&text)
    {
        check(&converted).unwrap();
    }
}

fn change(inputs: &mut Inputs, document: &Value) -> Value {
    let (at, to) = (path(inputs, document), path(inputs, document));
    let by = inputs.pick(&[" ", "a", "é", "\""]);
    match inputs.below(6) {
        0 => json!({ "wrap": { "at": at } }),
        1 => json!({ "unwrap": { "at": at } }),
        2 => json!({ "split": { "at": at, "by": by, "into": ["a", "b"] } }),
        3 => json!({ "join": { "at": at, "by": by, "of": ["a", "b"] } }),
        _ => json!({ "move": { "from": at, "to": format!("{to}x") } }),
    }
}

/// A pointer into the document, or the same as a dotted path through every array element.
fn path(inputs: &mut Inputs, document: &Value) -> String {
    let pointer = inputs.pointer(document);
    if inputs.one_in(2) {
        pointer
    } else {
        pointer.replace("/0", "[]").replace('/', ".").trim_start_matches('.').to_string()
    }
}
