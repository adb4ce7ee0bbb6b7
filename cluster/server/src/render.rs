//! The JSON that HTTP and `--json` share.
//! Bytes that are not UTF-8 get an escaped field for display and an exact `_base64` field.

mod changes;

use std::time::{Duration, SystemTime};

use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use base64::{Engine as _, alphabet};
use bytes::Bytes;
use engine::world::WallTime;
use serde_json::value::RawValue;
use serde_json::{Map, Value, json};
use stormglass_node::cells::{Address, Resume};
use stormglass_node::client::Written;
use stormglass_node::client::{Cell, Entry, MigrationReport, Row};
use stormglass_node::coordinator::{ConsistencyReport, Said};
use stormglass_node::documents::Patch;
use stormglass_node::outcome::Error;
use stormglass_node::wire::{CellsCost, IndexState, MigrationState, QueryCost};
use stormglass_node::world::NodeId;

pub use self::changes::{event_json, items_json, transacted_json};

/// The token of the next page. It needs no escaping in a URL.
pub fn token_text(position: &[u8]) -> String {
    URL_SAFE_NO_PAD.encode(position)
}

/// Milliseconds since 1970, which may be negative, as an RFC 3339 timestamp; `None` beyond the year 9999.
pub fn date_text(millis: i64) -> Option<String> {
    jiff::Timestamp::from_millisecond(millis).ok().map(|time| time.to_string())
}

/// Encodes the position of the next page for `--after`.
pub fn place_text(place: &Resume) -> String {
    context_text(&place.to_bytes())
}

/// Microseconds since 1970 as an RFC 3339 timestamp.
pub fn time_text(micros: u64) -> String {
    // humantime cannot format dates after the year 9999.
    let time = SystemTime::UNIX_EPOCH.checked_add(Duration::from_micros(micros));
    match time.filter(|_| micros < 253_402_300_800_000_000) {
        Some(time) => humantime::format_rfc3339_micros(time).to_string(),
        None => micros.to_string(),
    }
}

/// A replica's read cost as JSON.
pub fn cells_cost_json(cost: &CellsCost) -> Value {
    json!({
        "node": NodeId(cost.node as u16).to_string(), "looked_at": cost.looked_at, "sent": cost.sent, "skips": cost.skips,
        "blocks": cost.blocks, "blocks_cached": cost.blocks_cached, "bytes_read": cost.bytes_read, "tables": cost.tables,
    })
}

/// A cell as JSON.
pub fn cell_json(cell: &Cell) -> Value {
    let Cell { address: Address { row, family, qualifier, timestamp }, value } = cell;
    let mut fields = Map::new();
    add_bytes(&mut fields, "row", row);
    fields.insert("family".to_string(), family.clone().into());
    add_bytes(&mut fields, "qualifier", qualifier);
    fields.insert("timestamp".to_string(), (*timestamp).into());
    fields.insert("time".to_string(), time_text(*timestamp).into());
    add_bytes(&mut fields, "value", value);
    Value::Object(fields)
}

/// A read result as JSON fields.
pub fn read_fields(key: &[u8], read: &Entry, report: Option<&ConsistencyReport>) -> Map<String, Value> {
    let mut fields = object_of_key(key);
    fields.insert("version".to_string(), read.version.map(|version| version.to_string()).into());
    fields.insert("report".to_string(), report.map(report_json).into());
    if !read.context.is_empty() {
        fields.insert("context".to_string(), context_text(&read.context).into());
        let sibling = |value: &Bytes| {
            let mut fields = Map::new();
            add_bytes(&mut fields, "value", value);
            Value::Object(fields)
        };
        fields.insert("siblings".to_string(), read.values.iter().map(sibling).collect());
    }
    add_value(&mut fields, read.values.first().map(|value| &value[..]));
    fields
}

/// Adds the field `expires` to a value that has a TTL.
pub fn with_expiry(mut fields: Map<String, Value>, expires: Option<WallTime>) -> Map<String, Value> {
    fields.extend(expires.map(|time| ("expires".to_string(), time_text(time.micros).into())));
    fields
}

/// The outcome of one read of a batch. See [`fields_json`] for `as_document`.
pub fn batch_entry_text(key: &[u8], read: &Result<Entry, Error>, as_document: bool) -> String {
    let mut fields = match read {
        Ok(entry) => with_expiry(read_fields(key, entry, None), entry.expires),
        Err(_) => object_of_key(key),
    };
    fields.remove("report");
    fields_json(with_outcome(fields, read.as_ref().err().map(|error| ("not_read", error))), as_document)
}

/// The outcome of one write of a batch, added to the fields that identify it.
pub fn batch_write_json(mut fields: Map<String, Value>, written: &Result<Written, Error>) -> Value {
    if let Ok(written) = written {
        fields.insert("version".to_string(), written.version.to_string().into());
        fields.insert("warnings".to_string(), written.warnings.clone().into());
    }
    let failure = written.as_ref().err();
    with_outcome(fields, failure.map(|failure| (if failure.is_unknown() { "unknown" } else { "not_applied" }, failure)))
        .into()
}

fn with_outcome(mut fields: Map<String, Value>, failed: Option<(&str, &Error)>) -> Map<String, Value> {
    if let Some((_, failure)) = failed {
        fields.insert("code".to_string(), failure.code.as_str().into());
        fields.insert("error".to_string(), failure.message.as_str().into());
    }
    fields.insert("outcome".to_string(), failed.map_or("ok", |(outcome, _)| outcome).into());
    fields
}

/// Adds the field `value`, which is null if there is none.
pub fn add_value(fields: &mut Map<String, Value>, value: Option<&[u8]>) {
    match value {
        Some(value) => add_bytes(fields, "value", value),
        None => drop(fields.insert("value".to_string(), Value::Null)),
    }
}

/// Adds the node's name to a row.
pub fn with_node(node: &str, row: Value) -> Value {
    let Value::Object(fields) = row else { return row };
    let mut named = serde_json::Map::new();
    named.insert("node".to_string(), node.into());
    named.extend(fields);
    Value::Object(named)
}

/// The cost of a patch as JSON. The whole document is rewritten.
pub fn patch_cost_json(patch: &Patch, document: &Bytes) -> Value {
    json!({ "bytes_asked": patch.bytes(), "bytes_written": document.len(), "begun_again": 0 })
}

/// The consistency report as JSON.
pub fn report_json(report: &ConsistencyReport) -> Value {
    let answers = report.answers.iter().map(|(node, answer)| {
        let (said, version) = match &answer.said {
            Said::Nothing => ("nothing", None),
            Said::Holds(version) => ("holds", *version),
            Said::Applied => ("applied", None),
            Said::Superseded(version) => ("superseded", Some(*version)),
            Said::Refused(_) => ("refused", None),
        };
        json!({
            "node": node.to_string(),
            "said": said,
            "version": version.map(|version| version.to_string()),
            "after_micros": answer.after_micros,
            "repaired": answer.repaired,
            "reason": if let Said::Refused(reason) = &answer.said { Some(reason) } else { None },
        })
    });
    json!({
        "level": report.level.to_string(),
        "required": report.required,
        "coordinator": report.coordinator.to_string(),
        "took_micros": report.took_micros,
        "answers": answers.collect::<Vec<_>>(),
    })
}

/// Bytes for display: unchanged if they are UTF-8, otherwise escaped.
pub fn readable(bytes: &[u8]) -> String {
    std::str::from_utf8(bytes).map_or_else(|_| bytes.escape_ascii().to_string(), str::to_string)
}

/// A query's cost as JSON.
pub fn query_cost_json(cost: &QueryCost, pages: u32) -> Value {
    json!({
        "index": cost.index,
        "on": cost.path,
        "pages": pages,
        "nodes": cost.nodes,
        "documents_sent": cost.sent,
        "documents_read_again": cost.read_again,
    })
}

/// An index with its build progress and usage, as JSON.
pub fn index_json(state: &IndexState) -> Value {
    json!({
        "name": state.name,
        "on": state.path,
        "range": state.range,
        "each": state.each,
        "is_built": state.partitions_to_build == 0,
        "partitions_built": state.partitions_built,
        "partitions_to_build": state.partitions_to_build,
        "pages_read": state.pages,
        "rows_written": state.rows,
        "rows_written_bytes": state.row_bytes,
        "entries_written": state.entries,
        "entries_written_bytes": state.entry_bytes,
        "write_cost_increase_percent": index_overhead_percent(state),
    })
}

/// The bytes of an index's entries in proportion to those of the rows written; `None` before the first write.
pub fn index_overhead_percent(state: &IndexState) -> Option<f64> {
    (state.row_bytes > 0).then(|| 100.0 * state.entry_bytes as f64 / state.row_bytes as f64)
}

/// The progress of a migration as JSON.
pub fn migration_json(state: &MigrationState, report: Option<&MigrationReport>) -> Value {
    let mut fields = json!({
        "step": state.number, "is_undone": state.is_undone, "is_paused": state.is_paused, "documents_seen": state.seen,
        "documents_rewritten": state.rewritten, "is_done": state.is_done,
    });
    if let Some(report) = report {
        fields["schema_version"] = report.schema_version.into();
        fields["other_schema_version"] = report.other_schema_version.into();
        fields["documents_unconverted"] = report.unconverted.into();
        fields["unconverted"] = report.examples.iter().map(|it| unconverted_json(&it.key, &it.reason)).collect();
    }
    fields
}

/// A document that a migration cannot convert, as JSON.
pub fn unconverted_json(key: &[u8], reason: &str) -> Value {
    let mut fields = object_of_key(key);
    fields.insert("reason".to_string(), reason.into());
    Value::Object(fields)
}

/// The key and document as a JSON object, preserving the document's number formatting and field order.
pub fn document_json(key: &[u8], document: &[u8], expires: Option<WallTime>) -> String {
    with_member(with_expiry(object_of_key(key), expires), "document", as_json(document).as_deref().unwrap_or("null"))
}

/// A row of a query: like [`document_json`], with the version.
pub fn found_json(row: &Row) -> String {
    with_member(row_fields(row), "document", as_json(&row.value).as_deref().unwrap_or("null"))
}

/// A row of a scan.
pub fn row_json(row: &Row, as_document: bool) -> String {
    let mut fields = row_fields(row);
    add_bytes(&mut fields, "value", &row.value);
    fields_json(fields, as_document)
}

fn row_fields(row: &Row) -> Map<String, Value> {
    let mut fields = with_expiry(object_of_key(&row.key), row.expires);
    fields.extend(row.version.map(|version| ("version".to_string(), version.to_string().into())));
    fields.extend((row.other_siblings > 0).then(|| ("other_siblings".to_string(), row.other_siblings.into())));
    fields
}

/// The text of an object. With `as_document`, a `value` that holds JSON becomes the member `document`, in its own notation.
pub fn fields_json(mut fields: Map<String, Value>, as_document: bool) -> String {
    let text =
        fields.get("value").and_then(Value::as_str).filter(|_| as_document && !fields.contains_key("value_base64"));
    let Some(document) = text.and_then(|text| as_json(text.as_bytes())) else {
        return Value::Object(fields).to_string();
    };
    fields.remove("value");
    with_member(fields, "document", &document)
}

/// An object that has fields, and one more whose value is this JSON text.
pub(crate) fn with_member(fields: Map<String, Value>, name: &str, json: &str) -> String {
    append_member(&Value::Object(fields).to_string(), name, json)
}

fn append_member(object: &str, name: &str, json: &str) -> String {
    format!("{}{}\"{name}\":{json}}}", &object[..object.len() - 1], if object == "{}" { "" } else { "," })
}

/// Valid JSON on one line, even if it was written with line breaks.
fn as_json(value: &[u8]) -> Option<String> {
    let text = std::str::from_utf8(value).ok()?.trim_start_matches('\u{feff}');
    Some(serde_json::from_str::<&RawValue>(text).ok()?.get().replace(['\n', '\r'], " "))
}

/// Encodes with padding; decodes with or without it.
pub(crate) const BASE64: GeneralPurpose = GeneralPurpose::new(
    &alphabet::STANDARD,
    GeneralPurposeConfig::new().with_decode_padding_mode(DecodePaddingMode::Indifferent),
);

/// A context as `get` shows it.
pub fn context_text(context: &[u8]) -> String {
    BASE64.encode(context)
}

/// The bytes in base64, unless they are text.
pub fn base64_unless_text(bytes: &[u8]) -> Option<String> {
    std::str::from_utf8(bytes).is_err().then(|| BASE64.encode(bytes))
}

/// Adds the field `name`. For bytes that are not UTF-8, also adds `name_base64`, which is the exact value.
pub fn add_bytes(fields: &mut Map<String, Value>, name: &str, bytes: &[u8]) {
    fields.insert(name.to_string(), readable(bytes).into());
    if let Some(encoded) = base64_unless_text(bytes) {
        fields.insert(format!("{name}_base64"), encoded.into());
    }
}

/// A JSON object that begins with a key.
pub fn object_of_key(key: &[u8]) -> Map<String, Value> {
    let mut fields = Map::new();
    add_bytes(&mut fields, "key", key);
    fields
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_after_the_year_9999_stays_a_number() {
        assert_eq!(time_text(2_000_000), "1970-01-01T00:00:02.000000Z");
        assert_eq!(time_text(u64::MAX), u64::MAX.to_string());
    }

    #[test]
    fn a_document_is_shown_on_one_line_as_it_was_written() {
        assert_eq!(document_json(b"a", b"{\n \"n\": 1.0}", None), "{\"key\":\"a\",\"document\":{  \"n\": 1.0}}");
    }

    #[test]
    fn text_that_looks_like_an_escape_is_distinguished_from_bytes() {
        let mut text = Map::new();
        let mut bytes = Map::new();
        add_bytes(&mut text, "value", b"\\xff");
        add_bytes(&mut bytes, "value", b"\xff");
        assert_eq!(text["value"], bytes["value"], "programs that read only `value` keep working");
        assert_eq!((text.get("value_base64"), &bytes["value_base64"]), (None, &Value::from("/w==")));
    }
}
