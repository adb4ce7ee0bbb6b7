//! A row of a file as named fields, whatever the format.
//! JSON values keep their text, so that numbers and the order of members survive.

use std::collections::BTreeSet;

use bytes::Bytes;
use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::Value;
use serde_json::value::RawValue;

use super::quoted;

/// The most fields of one row, not counting nested ones.
pub(super) const FIELDS_MAX: usize = 100_000;

#[derive(Debug, Clone)]
pub(super) enum Field {
    /// A field of a CSV file. It is binary only if it was encoded in base64.
    Plain(Bytes),
    /// A valid JSON value.
    Json(String),
}

impl Field {
    pub(super) fn is_null(&self) -> bool {
        matches!(self, Self::Json(text) if text == "null")
    }

    /// A member of an object, or an element of an array.
    pub(super) fn child(self, step: &str) -> Option<Self> {
        let Self::Json(json) = self else { return None };
        let member = || members(&json)?.into_iter().find(|(name, _)| name == step).map(|(_, value)| value);
        let element = || elements(&json)?.get(step.parse::<usize>().ok()?).map(ToString::to_string);
        member().or_else(element).map(Self::Json)
    }

    /// The content of a string, or the text of any other value.
    pub(super) fn into_bytes(self) -> Result<Bytes, String> {
        match self {
            Self::Plain(bytes) => Ok(bytes),
            Self::Json(text) if text.starts_with('"') => serde_json::from_str::<String>(&text)
                .map(Bytes::from)
                .map_err(|_| format!("the string {} has an unpaired surrogate", quoted(&text))),
            Self::Json(text) => Ok(on_one_line(text).into()),
        }
    }
}

#[derive(Debug, Default)]
pub(super) struct Record {
    pub(super) fields: Vec<(String, Field)>,
    /// The whole row, if it is JSON.
    pub(super) json: Option<String>,
}

impl Record {
    pub(super) fn of_json(text: &str) -> Result<Self, String> {
        let Members(fields) = serde_json::from_str(text).map_err(|error| match error.is_data() {
            true => format!("expected a JSON object, found {}", quoted(text)),
            false => json_fault(&error) + likely_cause(text, &error),
        })?;
        if fields.len() > FIELDS_MAX {
            return Err(format!("the row has more than {FIELDS_MAX} fields"));
        }
        let mut names = BTreeSet::new();
        if let Some((name, _)) = fields.iter().find(|(name, _)| !names.insert(name)) {
            return Err(format!("the field {} appears twice", quoted(name)));
        }
        Ok(Self { fields, json: Some(text.to_string()) })
    }

    pub(super) fn get(&self, name: &str) -> Option<&Field> {
        self.fields.iter().find(|(found, _)| found == name).map(|(_, field)| field)
    }

    pub(super) fn take(&mut self, name: &str) -> Option<Field> {
        let position = self.fields.iter().position(|(found, _)| found == name)?;
        Some(self.fields.remove(position).1)
    }
}

/// The members of a JSON object, each with its text; `None` for another value, or for too many.
pub(super) fn members(json: &str) -> Option<Vec<(String, String)>> {
    let Members(fields) = serde_json::from_str(json).ok().filter(|it: &Members| it.0.len() <= FIELDS_MAX)?;
    fields
        .into_iter()
        .map(|(name, field)| if let Field::Json(json) = field { Some((name, json)) } else { None })
        .collect()
}

/// The elements of a JSON array.
pub(super) fn elements(json: &str) -> Option<Vec<&str>> {
    Some(serde_json::from_str::<Vec<&RawValue>>(json).ok()?.into_iter().map(RawValue::get).collect())
}

/// The text of an object, from names and JSON texts.
pub(super) fn object(members: impl IntoIterator<Item = (String, String)>) -> String {
    let members = members.into_iter().map(|(name, json)| format!("{}:{json}", Value::from(name)));
    format!("{{{}}}", Vec::from_iter(members).join(","))
}

pub(super) fn array(elements: Vec<String>) -> String {
    format!("[{}]", elements.join(","))
}

/// A number in JSON's notation. Tables also write `.5`, `+1` and `1.`; a leading zero marks a code, and is refused.
pub(super) fn json_number(text: &str) -> Option<String> {
    let (sign, rest) = text.strip_prefix('-').map_or(("", text.strip_prefix('+').unwrap_or(text)), |rest| ("-", rest));
    let number = match rest.as_bytes() {
        [b'.', ..] => format!("{sign}0{rest}"),
        [b'0'..=b'9', ..] => format!("{sign}{}", rest.strip_suffix('.').filter(|it| !it.contains('.')).unwrap_or(rest)),
        _ => return None,
    };
    serde_json::from_str::<&RawValue>(&number).is_ok().then_some(number)
}

/// serde_json counts lines from the start of the row, which would contradict the line of the file.
fn json_fault(error: &serde_json::Error) -> String {
    let message = error.to_string();
    let column = error.column();
    let message = message.split(" at line ").next().unwrap_or_default();
    match error.line() {
        0 | 1 => format!("invalid JSON: {message} at byte {column} of the row"),
        line => format!("invalid JSON: {message} in line {line} of the row"),
    }
}

/// What tools write that is not JSON, as the end of a message.
fn likely_cause(text: &str, error: &serde_json::Error) -> &'static str {
    let line = text.split('\n').nth(error.line().saturating_sub(1)).unwrap_or_default();
    let (before, rest) = line.split_at_checked(error.column().saturating_sub(1)).unwrap_or_default();
    match () {
        () if rest.starts_with("NaN") || rest.starts_with("Infinity") => "; JSON has no NaN or Infinity, so write null",
        () if before.ends_with("}\r") => "; the lines end with a carriage return alone, so add --format json",
        () if ["#", "//", "/*", "```"].iter().any(|mark| text.starts_with(mark)) => {
            "; remove comments and Markdown fences, or see --skip-lines"
        }
        () => "",
    }
}

/// The members of an object, in their order.
struct Members(Vec<(String, Field)>);

impl<'de> Deserialize<'de> for Members {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Self(Vec::new()))
    }
}

impl<'de> Visitor<'de> for Members {
    type Value = Self;

    fn expecting(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut members: A) -> Result<Self, A::Error> {
        while let Some((name, value)) = members.next_entry::<String, &RawValue>()? {
            if self.0.len() <= FIELDS_MAX {
                self.0.push((name, Field::Json(value.get().to_string())));
            }
        }
        Ok(self)
    }
}

/// Tracks whether a position in JSON text is within a string.
#[derive(Default)]
pub(super) struct Strings {
    pub(super) is_inside: bool,
    is_escaped: bool,
}

impl Strings {
    /// Returns whether the byte is part of a string, including its quotes.
    pub(super) fn pass(&mut self, byte: u8) -> bool {
        let was_inside = self.is_inside;
        self.is_inside ^= byte == b'"' && !self.is_escaped;
        self.is_escaped = was_inside && byte == b'\\' && !self.is_escaped;
        was_inside || self.is_inside
    }
}

/// Valid JSON without the white space between its tokens.
pub(super) fn compact(json: &str) -> String {
    let mut strings = Strings::default();
    let kept = json.bytes().filter(|byte| strings.pass(*byte) || !byte.is_ascii_whitespace()).collect();
    String::from_utf8(kept).expect("only ASCII bytes were removed")
}

/// Valid JSON as it is, unless it spans lines.
pub(super) fn on_one_line(json: String) -> String {
    if json.contains(['\n', '\r']) { compact(&json) } else { json }
}
