//! JSON Patch (RFC 6902). Operations are applied in order; if one fails, none takes effect.
//!
//! ```text
//!   test /version 3   add /tags/- "new"   replace /name "n"   remove /old   move /a -> /b   copy /a -> /b
//! ```

use std::borrow::Cow;

use serde::Deserialize;
use serde_json::value::RawValue;

use super::json::{DEPTH_MAX, Json, Name, Nesting, Work, check, position};
use super::pointer::{Pointer, missing, place};
use super::{DocumentError, excerpt};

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
enum Operation<'a> {
    Test(Pointer, Json<'a>),
    Add(Pointer, Json<'a>),
    Replace(Pointer, Json<'a>),
    Remove(Pointer),
    Move { from: Pointer, to: Pointer },
    Copy { from: Pointer, to: Pointer },
}

/// Parses a patch. Paths are parsed one operation at a time, because they take many times the memory of their text.
fn operations(text: &str) -> Result<impl Iterator<Item = Result<Operation<'_>, DocumentError>>, DocumentError> {
    check(text.as_bytes())?;
    let written: Vec<Written<'_>> = serde_json::from_str(text).map_err(|error| {
        let why = format!("invalid JSON Patch: expected a list of operations with `op` and `path`: {error}");
        DocumentError::Malformed(why)
    })?;
    Ok(written.into_iter().map(operation))
}

/// Validates a patch without a document.
pub(super) fn check_operations(text: &str) -> Result<(), DocumentError> {
    operations(text)?.try_for_each(|operation| operation.map(drop))
}

fn pointer(text: &str) -> Result<Pointer, DocumentError> {
    if text.matches('/').count() > DEPTH_MAX {
        return Err(DocumentError::TooLarge(format!("the path `{}` has more than {DEPTH_MAX} levels", excerpt(text))));
    }
    Pointer::parse(text)
}

fn operation(written: Written<'_>) -> Result<Operation<'_>, DocumentError> {
    let Written { op, path, from, value } = written;
    let lacks = |what: &str| DocumentError::Malformed(format!("`{op}` at `{}` is missing `{what}`", excerpt(&path)));
    let value = || value.map(|value| Json::of(value.get())).ok_or_else(|| lacks("value"));
    let from = || pointer(from.as_deref().ok_or_else(|| lacks("from"))?);
    let path_read = pointer(&path)?;
    match &op[..] {
        "test" => Ok(Operation::Test(path_read, value()?)),
        "add" => Ok(Operation::Add(path_read, value()?)),
        "replace" => Ok(Operation::Replace(path_read, value()?)),
        "remove" => Ok(Operation::Remove(path_read)),
        "move" => Ok(Operation::Move { from: from()?, to: path_read }),
        "copy" => Ok(Operation::Copy { from: from()?, to: path_read }),
        other => {
            let other = excerpt(other);
            let why = format!("unknown patch operation `{other}`: expected add, remove, replace, move, copy or test");
            Err(DocumentError::Malformed(why))
        }
    }
}

/// Applies a patch to a document.
pub(super) fn apply<'a>(root: &mut Json<'a>, text: &'a str, work: &mut Work) -> Result<(), DocumentError> {
    operations(text)?.try_for_each(|operation| make(root, operation?, work))
}

fn make<'a>(root: &mut Json<'a>, operation: Operation<'a>, work: &mut Work) -> Result<(), DocumentError> {
    match operation {
        Operation::Test(path, mut value) => match path.find(root, work)?.copied(work)?.is_same(&mut value, work)? {
            true => Ok(()),
            false => Err(DocumentError::Conflict("a `test` operation of the patch failed".to_string())),
        },
        Operation::Add(path, value) => {
            check_fit(&value, &path, work)?;
            add(root, &path, value, work)
        }
        Operation::Replace(path, value) => {
            check_fit(&value, &path, work)?;
            *path.find(root, work)? = value;
            Ok(())
        }
        Operation::Remove(path) => remove(root, &path, work).map(drop),
        Operation::Move { from, to } => {
            if from.holds(&to) {
                return Err(DocumentError::Conflict("cannot move a value into itself".to_string()));
            }
            let moved = remove(root, &from, work)?;
            if to.steps().len() > from.steps().len() {
                check_fit(&moved, &to, work)?;
            }
            add(root, &to, moved, work)
        }
        Operation::Copy { from, to } => {
            let copied = from.find(root, work)?;
            check_fit(copied, &to, work)?;
            let copied = copied.copied(work)?;
            add(root, &to, copied, work)
        }
    }
}

/// Checks a value against the size and depth limits before it is placed. Each copy can double both.
fn check_fit(value: &Json<'_>, at: &Pointer, work: &mut Work) -> Result<(), DocumentError> {
    let text = value.to_text(work)?;
    work.spend(text.len() / 4)?;
    if at.steps().len() + Nesting::of(&text).depth > DEPTH_MAX {
        return Err(DocumentError::TooLarge(format!("the document would be nested more than {DEPTH_MAX} levels deep")));
    }
    Ok(())
}

fn add<'a>(root: &mut Json<'a>, path: &Pointer, value: Json<'a>, work: &mut Work) -> Result<(), DocumentError> {
    let Some((holder, last)) = path.split() else {
        *root = value;
        return Ok(());
    };
    match holder.find(root, work)?.open(work)? {
        Json::Object(members) => match position(members, last, work)? {
            Some(place) => members[place].1 = value,
            None => members.push((Name::new(last), value)),
        },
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
            let place = position(members, last, work)?.ok_or_else(|| missing(last))?;
            work.spend(members.len() - place)?;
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
