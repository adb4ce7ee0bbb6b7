//! Removes the type wrappers with which other databases export JSON.
//!
//! ```text
//!   DynamoDB   {"Item": {"id": {"S": "a"}, "n": {"N": "1.5"}}}      ─▶   {"id":"a","n":1.5}
//!   MongoDB    {"_id": {"$oid": "65e1"}, "n": {"$numberLong": "7"}}  ─▶   {"_id":"65e1","n":7}
//! ```

use crate::parse::base64;
use crate::render::date_text;
use serde_json::Value;
use uuid::Uuid;

use super::record::{Record, array, elements, json_number, members, object};

/// A document may not nest deeper anyway.
const DEPTH_MAX: usize = 128;

/// A row of DynamoDB's export to S3, or an item of its API, as plain JSON; `None` if the row is neither.
pub(super) fn of_dynamodb(record: &Record) -> Option<Record> {
    let json = record.json.as_deref()?;
    let exported = sole_member(json).filter(|(name, _)| name == "Item").and_then(|(_, item)| item_of(&item, 0));
    Record::of_json(&exported.or_else(|| item_of(json, 0))?).ok()
}

fn item_of(json: &str, depth: usize) -> Option<String> {
    let plain = |(name, value): (String, String)| Some((name, attribute(&value, depth + 1)?));
    Some(object(members(json)?.into_iter().map(plain).collect::<Option<Vec<_>>>()?))
}

fn attribute(json: &str, depth: usize) -> Option<String> {
    let (tag, value) = sole_member(json).filter(|_| depth <= DEPTH_MAX)?;
    let each = |convert: &dyn Fn(&str) -> Option<String>| {
        Some(array(elements(&value)?.into_iter().map(convert).collect::<Option<_>>()?))
    };
    let string = |json: &str| json.starts_with('"').then(|| json.to_string());
    match tag.as_str() {
        "S" | "B" => string(&value),
        "N" => quoted_number(&value),
        "BOOL" => matches!(value.as_str(), "true" | "false").then(|| value.clone()),
        "NULL" => Some("null".to_string()),
        "M" => item_of(&value, depth),
        "L" => each(&|element| attribute(element, depth + 1)),
        "SS" | "BS" => each(&string),
        "NS" => each(&quoted_number),
        _ => None,
    }
}

/// One value of MongoDB's Extended JSON as a string or a number; `None` for anything else.
pub(super) fn of_mongodb(json: &str) -> Option<String> {
    let (tag, value) = sole_member(json)?;
    match tag.as_str() {
        "$oid" | "$uuid" | "$date" if value.starts_with('"') => Some(value),
        "$date" => {
            let millis = sole_member(&value).map_or(Some(value), |(_, long)| quoted_number(&long))?;
            Some(Value::from(date_text(millis.parse().ok()?)?).to_string())
        }
        "$binary" => binary_uuid(&value).map(|uuid| Value::from(uuid.to_string()).to_string()),
        "$numberInt" | "$numberLong" | "$numberDouble" | "$numberDecimal" => quoted_number(&value),
        _ => None,
    }
}

/// BSON stores a UUID as binary data of subtype 4.
fn binary_uuid(json: &str) -> Option<Uuid> {
    let binary: Value = serde_json::from_str(json).ok()?;
    let bytes = base64(binary["base64"].as_str()?).ok()?;
    Uuid::from_slice(&bytes).ok().filter(|_| matches!(binary["subType"].as_str(), Some("04" | "4")))
}

/// Applies [`of_mongodb`] throughout a value.
pub(super) fn without_mongodb(json: &str, depth: usize) -> String {
    if depth > DEPTH_MAX || !json.contains("\"$") {
        return json.to_string();
    }
    let inner = |json: &str| without_mongodb(json, depth + 1);
    let as_object = || Some(object(members(json)?.into_iter().map(|(name, value)| (name, inner(&value)))));
    let as_array = || Some(array(elements(json)?.into_iter().map(inner).collect()));
    of_mongodb(json).or_else(as_object).or_else(as_array).unwrap_or_else(|| json.to_string())
}

/// The digits of `ObjectId(...)`, as `mongoexport` writes an id to CSV.
pub(super) fn object_id(text: &[u8]) -> Option<&[u8]> {
    let digits = text.strip_prefix(b"ObjectId(")?.strip_suffix(b")")?;
    (digits.len() == 24 && digits.iter().all(u8::is_ascii_hexdigit)).then_some(digits)
}

fn sole_member(json: &str) -> Option<(String, String)> {
    <[_; 1]>::try_from(members(json)?).ok().map(|[member]| member)
}

fn quoted_number(json: &str) -> Option<String> {
    json_number(serde_json::from_str(json).ok()?)
}
