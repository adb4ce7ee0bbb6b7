//! Builds a document from columns whose names are paths.
//!
//! ```text
//!   id, address.city, address.zip   ─▶   {"id":…,"address":{"city":…,"zip":…}}
//! ```

use std::collections::BTreeMap;

use stormglass_node::documents::path_steps;

use super::quoted;
use super::record::object;

/// A document may not nest deeper anyway.
const DEPTH_MAX: usize = 128;

/// The steps that are left of a column's path, its name, and its JSON.
type Column<'a> = (&'a [String], &'a str, &'a str);

/// Members keep the order of their first columns.
pub(super) fn nested(columns: &[(String, String)]) -> Result<String, String> {
    let steps = |(name, _): &(String, String)| match path_steps(name) {
        Ok(steps) if steps.len() <= DEPTH_MAX => Ok(steps),
        Ok(_) => Err(format!("the column {} has more than {DEPTH_MAX} levels", quoted(name))),
        Err(error) => Err(format!("--nest: {error}")),
    };
    let paths = columns.iter().map(steps).collect::<Result<Vec<_>, _>>()?;
    build(paths.iter().zip(columns).map(|(steps, (name, json))| (&steps[..], &name[..], &json[..])).collect())
}

fn build(columns: Vec<Column<'_>>) -> Result<String, String> {
    match (&columns[..], columns.iter().find(|(steps, ..)| steps.is_empty())) {
        ([_], Some((.., json))) => return Ok(json.to_string()),
        (_, Some((_, name, _))) => {
            return Err(format!("--nest: the column {} is also the parent of another", quoted(name)));
        }
        _ => {}
    }
    let mut members: Vec<(String, Vec<Column<'_>>)> = Vec::new();
    let mut places = BTreeMap::new();
    for (steps, name, json) in columns {
        let place = *places.entry(&steps[0]).or_insert(members.len());
        if place == members.len() {
            members.push((steps[0].clone(), Vec::new()));
        }
        members[place].1.push((&steps[1..], name, json));
    }
    let members = members.into_iter().map(|(name, columns)| Ok((name, build(columns)?)));
    Ok(object(members.collect::<Result<Vec<_>, String>>()?))
}
