//! JSON Patch (RFC 6902). Operations are applied in order; if one fails, none takes effect.
//!
//! ```text
//!   test /version 3   add /tags/- "new"   replace /name "n"   remove /old   move /a -> /b   copy /a -> /b
//! ```

use std::borrow::Cow;

use serde::Deserialize;
use serde_json::value::RawValue;

use super::DocumentError;
use super::json::{Json, Name, Work, check};
use super::pointer::{Pointer, missing, place};

/// An operation in its JSON form.
#[derive(Deserialize)]
struct Written<'a> {
    #[serde(borrow)]
    op: Cow<'a, str>,
    #[serde(borrow)]
    path: Cow<'a, str>,
    #[serde(borrow)]
    from: Option<Cow<'a, str>>,
    /// `null` is a value, distinct from an absent field.
    #[serde(borrow, default, deserialize_with = "present")]
    value: Option<&'a RawValue>,
}

fn present<'de: 'a, 'a, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Option<&'a RawValue>, D::Error> {
    <&RawValue>::deserialize(deserializer).map(Some)
}

#[derive(Debug)]
pub(super) enum Operation<'a> {
    Test(Pointer, Json<'a>),
    Add(Pointer, Json<'a>),
    Replace(Pointer, Json<'a>),
    Remove(Pointer),
    Move { from: Pointer, to: Pointer },
    Copy { from: Pointer, to: Pointer },
}

/// Parses a patch.
pub(super) fn operations(text: &str) -> Result<Vec<Operation<'_>>, DocumentError> {
    check(text.as_bytes())?;
    let written: Vec<Written<'_>> = serde_json::from_str(text).map_err(|error| {
        let why = format!("invalid JSON Patch: expected a list of operations with `op` and `path`: {error}");
        DocumentError::Malformed(why)
    })?;
    written.into_iter().map(operation).collect()
}

fn operation(written: Written<'_>) -> Result<Operation<'_>, DocumentError> {
    let Written { op, path, from, value } = written;
    let lacks = |what: &str| DocumentError::Malformed(format!("`{op}` at `{path}` is missing `{what}`"));
    let value = || value.map(|value| Json::of(value.get())).ok_or_else(|| lacks("value"));
    let from = || Pointer::parse(from.as_deref().ok_or_else(|| lacks("from"))?);
    let path_read = Pointer::parse(&path)?;
    match &op[..] {
        "test" => Ok(Operation::Test(path_read, value()?)),
        "add" => Ok(Operation::Add(path_read, value()?)),
        "replace" => Ok(Operation::Replace(path_read, value()?)),
        "remove" => Ok(Operation::Remove(path_read)),
        "move" => Ok(Operation::Move { from: from()?, to: path_read }),
        "copy" => Ok(Operation::Copy { from: from()?, to: path_read }),
        other => {
            let why = format!("unknown patch operation `{other}`: expected add, remove, replace, move, copy or test");
            Err(DocumentError::Malformed(why))
        }
    }
}

/// Applies a patch to a document.
pub(super) fn apply<'a>(root: &mut Json<'a>, text: &'a str, work: &mut Work) -> Result<(), DocumentError> {
    operations(text)?.into_iter().try_for_each(|operation| make(root, operation, work))
}

fn make<'a>(root: &mut Json<'a>, operation: Operation<'a>, work: &mut Work) -> Result<(), DocumentError> {
    match operation {
        Operation::Test(path, mut value) => match path.find(root, work)?.copied(work)?.is_same(&mut value, work)? {
            true => Ok(()),
            false => Err(DocumentError::Conflict("a `test` operation of the patch failed".to_string())),
        },
        Operation::Add(path, value) => add(root, &path, value, work),
        Operation::Replace(path, value) => {
            *path.find(root, work)? = value;
            Ok(())
        }
        Operation::Remove(path) => remove(root, &path, work).map(drop),
        Operation::Move { from, to } => {
            if from.holds(&to) {
                return Err(DocumentError::Conflict("cannot move a value into itself".to_string()));
            }
            let moved = remove(root, &from, work)?;
            add(root, &to, moved, work)
        }
        Operation::Copy { from, to } => {
            // Repeated copies grow exponentially, so check each against the document size limit.
            let copied = from.find(root, work)?;
            copied.to_text(work)?;
            let copied = copied.copied(work)?;
            add(root, &to, copied, work)
        }
    }
}

fn add<'a>(root: &mut Json<'a>, path: &Pointer, value: Json<'a>, work: &mut Work) -> Result<(), DocumentError> {
    let Some((holder, last)) = path.split() else {
        *root = value;
        return Ok(());
    };
    match holder.find(root, work)?.open(work)? {
        Json::Object(members) => {
            work.spend(members.len())?;
            match members.iter_mut().find(|(name, _)| name.read() == last) {
                Some((_, there)) => *there = value,
                None => members.push((Name::new(last), value)),
            }
        }
        Json::Array(elements) => {
            let place = if last == "-" { Some(elements.len()) } else { place(last) };
            let place = place.filter(|place| *place <= elements.len()).ok_or_else(|| missing(last))?;
            work.spend(elements.len() - place)?;
            elements.insert(place, value);
        }
        Json::Text(_) => return Err(missing(last)),
    }
    Ok(())
}

fn remove<'a>(root: &mut Json<'a>, path: &Pointer, work: &mut Work) -> Result<Json<'a>, DocumentError> {
    let Some((holder, last)) = path.split() else {
        return Ok(std::mem::replace(root, Json::Text("null")));
    };
    match holder.find(root, work)?.open(work)? {
        Json::Object(members) => {
            work.spend(members.len())?;
            let place = members.iter().position(|(name, _)| name.read() == last).ok_or_else(|| missing(last))?;
            Ok(members.remove(place).1)
        }
        Json::Array(elements) => {
            let place = place(last).filter(|place| *place < elements.len()).ok_or_else(|| missing(last))?;
            work.spend(elements.len() - place)?;
            Ok(elements.remove(place))
        }
        Json::Text(_) => Err(missing(last)),
    }
}
