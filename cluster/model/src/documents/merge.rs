//! JSON Merge Patch (RFC 7396).
//!
//! ```text
//!   {"a": 1, "b": {"c": 2, "d": 3}}   with   {"b": {"c": null}, "e": 4}   is   {"a": 1, "b": {"d": 3}, "e": 4}
//! ```

use std::collections::BTreeMap;

use super::DocumentError;
use super::json::{Json, Work};

/// Applies a merge patch. A patch that is not an object replaces the value.
pub(super) fn apply<'a>(there: &mut Json<'a>, mut patch: Json<'a>, work: &mut Work) -> Result<(), DocumentError> {
    patch.open(work)?;
    let Json::Object(changes) = patch else {
        *there = patch;
        return Ok(());
    };
    if !matches!(there.open(work)?, Json::Object(_)) {
        *there = Json::Object(Vec::new());
    }
    let Json::Object(members) = there else { return Ok(()) };
    work.spend(members.len() + changes.len())?;
    let mut places: BTreeMap<String, usize> =
        members.iter().enumerate().map(|(place, (name, _))| (name.read().into_owned(), place)).collect();
    let mut removed = vec![false; members.len()];
    for (name, change) in changes {
        let is_removal = matches!(change, Json::Text("null"));
        match places.get(&*name.read()).copied() {
            Some(place) if is_removal => removed[place] = true,
            Some(place) => apply(&mut members[place].1, change, work)?,
            None if is_removal => {}
            None => {
                places.insert(name.read().into_owned(), members.len());
                members.push((name, Json::Text("null")));
                removed.push(false);
                let last = members.last_mut().expect("the member was just inserted");
                apply(&mut last.1, change, work)?;
            }
        }
    }
    let mut removed = removed.into_iter();
    members.retain(|_| !removed.next().unwrap_or_default());
    Ok(())
}
