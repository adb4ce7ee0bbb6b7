//! A lazily parsed JSON value: only the parts that are accessed are expanded.
//!
//! ```text
//!   Text({"a": 1.0, "b": [1, 2]})  ── open ──▶  Object("a": Text(1.0), "b": Text([1, 2]))  ── write ──▶  {"a":1.0,"b":[1, 2]}
//! ```

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fmt::{Formatter, Result as FmtResult};

use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use serde_json::value::RawValue;

use super::numbers::is_same_number;
use super::{DocumentError, excerpt};
use crate::limits::MAX_VALUE_BYTES;

/// Work limit of a patch, in members and elements visited or moved: about a second. Beyond it, write the whole document.
const STEPS_MAX: u64 = 100_000_000;

/// Memory limit of a patch, for the values that it expands or copies.
const PATCH_BYTES_MAX: usize = 128 << 20;

/// The maximum nesting of arrays and objects, which is that of `serde_json`. It bounds every recursion over a document.
pub(super) const DEPTH_MAX: usize = 127;

/// The work done on a document so far. The default has no memory limit: without copies, memory is proportional to the document.
#[derive(Debug, Default)]
pub(super) struct Work {
    steps: u64,
    bytes_left: Option<usize>,
}

impl Work {
    pub(super) fn of_patch() -> Self {
        Self { steps: 0, bytes_left: Some(PATCH_BYTES_MAX) }
    }

    /// Accounts for a list of values. Memory that is freed again is not credited.
    fn allocate<T>(&mut self, count: usize) -> Result<(), DocumentError> {
        let Some(left) = &mut self.bytes_left else { return Ok(()) };
        *left = left.checked_sub(count * size_of::<T>()).ok_or_else(|| {
            let most = PATCH_BYTES_MAX >> 20;
            let why = format!("the patch needs more than {most} MiB of memory; write the whole document instead");
            DocumentError::TooLarge(why)
        })?;
        Ok(())
    }

    pub(super) fn spend(&mut self, steps: usize) -> Result<(), DocumentError> {
        self.steps += steps as u64;
        if self.steps <= STEPS_MAX {
            return Ok(());
        }
        let why = "the patch visits too many members and elements of this document; write the whole document instead";
        Err(DocumentError::TooLarge(why.to_string()))
    }
}

/// A member name in its original form, with quotes and escapes.
#[derive(Debug, Clone)]
pub(super) struct Name<'a>(Cow<'a, str>);

impl<'a> Name<'a> {
    pub(super) fn new(name: &str) -> Self {
        Self(Cow::Owned(serde_json::to_string(name).expect("a string serializes to JSON")))
    }

    /// The cost of reading it.
    fn steps(&self) -> usize {
        if self.0.contains('\\') { 8 + self.0.len() } else { 1 + self.0.len() / 16 }
    }

    pub(super) fn read(&self) -> Cow<'_, str> {
        match self.0.contains('\\') {
            false => Cow::Borrowed(&self.0[1..self.0.len() - 1]),
            true => Cow::Owned(serde_json::from_str(&self.0).expect("already parsed as a string")),
        }
    }
}

/// The position of the member with this name.
pub(super) fn position(
    members: &[(Name<'_>, Json<'_>)],
    wanted: &str,
    work: &mut Work,
) -> Result<Option<usize>, DocumentError> {
    for (place, (name, _)) in members.iter().enumerate() {
        work.spend(name.steps())?;
        if name.read() == wanted {
            return Ok(Some(place));
        }
    }
    Ok(None)
}

/// How the arrays and objects of a JSON text nest.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Nesting {
    pub(super) depth: usize,
    pub containers: usize,
}

impl Nesting {
    pub fn of(text: &str) -> Self {
        let (mut found, mut depth, mut is_string, mut bytes) = (Self::default(), 0usize, false, text.bytes());
        while let Some(byte) = bytes.next() {
            match byte {
                b'\\' => _ = bytes.next(),
                b'"' => is_string = !is_string,
                b'[' | b'{' if !is_string => {
                    depth += 1;
                    found = Self { depth: found.depth.max(depth), containers: found.containers + 1 };
                }
                b']' | b'}' if !is_string => depth = depth.saturating_sub(1),
                _ => {}
            }
        }
        found
    }
}

/// A JSON value, either as unparsed text or expanded by one level.
#[derive(Debug, Clone)]
pub(super) enum Json<'a> {
    Text(&'a str),
    Array(Vec<Json<'a>>),
    Object(Vec<(Name<'a>, Json<'a>)>),
}

impl<'a> Json<'a> {
    /// Wraps text that is already validated.
    pub(super) fn of(text: &'a str) -> Self {
        Self::Text(text.trim_matches([' ', '\t', '\r', '\n']))
    }

    /// Expands an array or object by one level.
    pub(super) fn open(&mut self, work: &mut Work) -> Result<&mut Self, DocumentError> {
        if let Self::Text(text) = *self {
            let malformed = |error: serde_json::Error| DocumentError::Malformed(error.to_string());
            // Expanding rescans every byte.
            let is_open = text.starts_with(['{', '[']);
            work.spend(if is_open { text.len() } else { 0 })?;
            if text.starts_with('{') {
                let members = Members.deserialize(&mut serde_json::Deserializer::from_str(text)).map_err(malformed)?;
                work.allocate::<(Name<'_>, Self)>(members.capacity())?;
                *self = Self::Object(members);
            } else if text.starts_with('[') {
                let elements: Vec<&RawValue> = serde_json::from_str(text).map_err(malformed)?;
                work.allocate::<Self>(elements.len())?;
                *self = Self::Array(elements.into_iter().map(|element| Self::Text(element.get())).collect());
            }
        }
        Ok(self)
    }

    /// Serializes the value. Fails if it exceeds the document size limit.
    pub(super) fn to_text(&self, work: &mut Work) -> Result<String, DocumentError> {
        let mut text = String::new();
        self.write(&mut text, work)?;
        Ok(text)
    }

    fn write(&self, out: &mut String, work: &mut Work) -> Result<(), DocumentError> {
        match self {
            Self::Text(text) => {
                work.spend(1 + text.len() / 16)?;
                out.push_str(text);
            }
            Self::Array(elements) => {
                work.spend(1)?;
                out.push('[');
                for (place, element) in elements.iter().enumerate() {
                    out.push_str(if place > 0 { "," } else { "" });
                    element.write(out, work)?;
                }
                out.push(']');
            }
            Self::Object(members) => {
                work.spend(1)?;
                out.push('{');
                for (place, (name, value)) in members.iter().enumerate() {
                    out.push_str(if place > 0 { "," } else { "" });
                    out.push_str(&name.0);
                    out.push(':');
                    value.write(out, work)?;
                }
                out.push('}');
            }
        }
        if out.len() > MAX_VALUE_BYTES {
            let why = format!("the document would exceed {MAX_VALUE_BYTES} bytes; split it");
            return Err(DocumentError::TooLarge(why));
        }
        Ok(())
    }

    /// Clones the value and charges the work.
    pub(super) fn copied(&self, work: &mut Work) -> Result<Self, DocumentError> {
        self.pay(work)?;
        Ok(self.clone())
    }

    fn pay(&self, work: &mut Work) -> Result<(), DocumentError> {
        work.spend(1)?;
        match self {
            Self::Text(_) => Ok(()),
            Self::Array(elements) => {
                work.allocate::<Self>(elements.len())?;
                elements.iter().try_for_each(|element| element.pay(work))
            }
            Self::Object(members) => {
                work.allocate::<(Name<'_>, Self)>(members.len())?;
                members.iter().try_for_each(|(name, value)| {
                    work.allocate::<u8>(if let Cow::Owned(name) = &name.0 { name.len() } else { 0 })?;
                    value.pay(work)
                })
            }
        }
    }

    /// JSON equality (RFC 6902, section 4.6), ignoring member order and notation.
    pub(super) fn is_same(&mut self, other: &mut Json<'_>, work: &mut Work) -> Result<bool, DocumentError> {
        let scalar_bytes = |value: &Json<'_>| if let Json::Text(text) = value { text.len() } else { 0 };
        let (one, other) = (self.open(work)?, other.open(work)?);
        work.spend(1 + scalar_bytes(one) + scalar_bytes(other))?;
        match (one, other) {
            (Self::Text(one), Json::Text(other)) => Ok(match (one.as_bytes().first(), other.as_bytes().first()) {
                (Some(b'"'), Some(b'"')) => {
                    let read = |text: &str| serde_json::from_str::<String>(text).ok();
                    one == other || (read(one).is_some() && read(one) == read(other))
                }
                (Some(b'-' | b'0'..=b'9'), Some(b'-' | b'0'..=b'9')) => is_same_number(one, other),
                _ => one == other,
            }),
            (Self::Array(one), Json::Array(other)) => {
                if one.len() != other.len() {
                    return Ok(false);
                }
                for (one, other) in one.iter_mut().zip(other) {
                    if !one.is_same(other, work)? {
                        return Ok(false);
                    }
                }
                Ok(true)
            }
            (Self::Object(one), Json::Object(other)) => {
                if one.len() != other.len() {
                    return Ok(false);
                }
                // Names are unique, so sorting aligns equal ones.
                let names: usize = one.iter().chain(&*other).map(|(name, _)| name.0.len()).sum();
                work.spend(names + 16 * one.len())?;
                one.sort_by_cached_key(|(name, _)| name.read().into_owned());
                other.sort_by_cached_key(|(name, _)| name.read().into_owned());
                for ((name, one), (other_name, other)) in one.iter_mut().zip(other) {
                    if name.read() != other_name.read() || !one.is_same(other, work)? {
                        return Ok(false);
                    }
                }
                Ok(true)
            }
            _ => Ok(false),
        }
    }
}

/// Deserializes an object's members in their original order.
struct Members;

impl<'de> DeserializeSeed<'de> for Members {
    type Value = Vec<(Name<'de>, Json<'de>)>;

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<Self::Value, D::Error> {
        deserializer.deserialize_map(self)
    }
}

impl<'de> Visitor<'de> for Members {
    type Value = Vec<(Name<'de>, Json<'de>)>;

    fn expecting(&self, formatter: &mut Formatter<'_>) -> FmtResult {
        formatter.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut members = Vec::new();
        while let Some((name, value)) = map.next_entry::<&RawValue, &RawValue>()? {
            members.push((Name(Cow::Borrowed(name.get())), Json::Text(value.get())));
        }
        Ok(members)
    }
}

/// Decodes a document or patch as UTF-8 and strips a byte order mark. Does not validate the JSON.
pub fn text(bytes: &[u8]) -> Result<&str, DocumentError> {
    let text = std::str::from_utf8(bytes).map_err(|error| {
        DocumentError::Malformed(format!("the document is not valid UTF-8 at byte {}", error.valid_up_to()))
    })?;
    Ok(text.strip_prefix('\u{feff}').unwrap_or(text))
}

/// Validates a document: exactly one JSON value, with no duplicate name in any object.
pub fn check(bytes: &[u8]) -> Result<(), DocumentError> {
    let text = text(bytes)?;
    let mut deserializer = serde_json::Deserializer::from_str(text);
    let read = Whole.deserialize(&mut deserializer).and_then(|()| deserializer.end());
    read.map_err(|error| DocumentError::Malformed(format!("invalid JSON document: {error}")))
}

/// Validates a value recursively without storing it.
#[derive(Clone, Copy)]
struct Whole;

impl<'de> DeserializeSeed<'de> for Whole {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, deserializer: D) -> Result<(), D::Error> {
        deserializer.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Whole {
    type Value = ();

    fn expecting(&self, formatter: &mut Formatter<'_>) -> FmtResult {
        formatter.write_str("a JSON value")
    }

    fn visit_bool<E>(self, _: bool) -> Result<(), E> {
        Ok(())
    }

    fn visit_i64<E>(self, _: i64) -> Result<(), E> {
        Ok(())
    }

    fn visit_u64<E>(self, _: u64) -> Result<(), E> {
        Ok(())
    }

    fn visit_f64<E>(self, _: f64) -> Result<(), E> {
        Ok(())
    }

    fn visit_str<E>(self, _: &str) -> Result<(), E> {
        Ok(())
    }

    fn visit_unit<E>(self) -> Result<(), E> {
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut elements: A) -> Result<(), A::Error> {
        while elements.next_element_seed(self)?.is_some() {}
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        let mut names = BTreeSet::new();
        while let Some(name) = map.next_key::<Cow<'de, str>>()? {
            if !names.insert(name.clone()) {
                return Err(A::Error::custom(format!("duplicate member name \"{}\" in an object", excerpt(&name))));
            }
            map.next_value_seed(self)?;
        }
        Ok(())
    }
}
