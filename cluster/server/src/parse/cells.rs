//! Columns, filters and deletions of wide keyspaces.
//!
//! [`Selection`] uses 0 for "no limit", so a 0 from the user is refused here instead of selecting everything.

use bytes::Bytes;
use stormglass_node::cells::{Address, Column, Deleted, Resume, Rows, Selection, check_family_name};

use super::token;

/// FAMILY or FAMILY:QUALIFIER.
pub fn column(text: &str) -> Result<Column, String> {
    let (family, qualifier) = match text.split_once(':') {
        Some((family, qualifier)) => (family, Some(Bytes::from(qualifier.to_string()))),
        None => (text, None),
    };
    check_family_name(family).map_err(|error| error.to_string())?;
    Ok(Column { family: family.to_string(), qualifier })
}

/// Parses the column of a single cell, which needs a qualifier.
pub fn column_of_cell(text: &str) -> Result<Column, String> {
    column(text).and_then(|column| match column.qualifier {
        Some(_) => Ok(column),
        None => {
            Err(format!("column `{text}` has no qualifier: expected {text}:QUALIFIER, or {text}: for an empty one"))
        }
    })
}

/// Parses the position at which a read of cells resumes.
pub fn place(text: &str) -> Result<Resume, String> {
    let place = token(text).ok().and_then(|bytes| Resume::of_bytes(&bytes)).filter(|place| !place.key.is_empty());
    place.ok_or_else(|| format!("invalid resume position `{text}`: use the one that the previous read returned"))
}

/// What a delete removes: the row, a family, a column, or with `at` one cell.
pub fn deletion(row: Bytes, column: Option<Column>, at: Option<u64>) -> Result<Deleted, String> {
    match (column, at) {
        (None, None) => Ok(Deleted::Row(row)),
        (Some(Column { family, qualifier: None }), None) => Ok(Deleted::Family(row, family)),
        (Some(Column { family, qualifier: Some(qualifier) }), None) => Ok(Deleted::Column(row, family, qualifier)),
        (Some(Column { family, qualifier: Some(qualifier) }), Some(timestamp)) => {
            Ok(Deleted::Cell(Address { row, family, qualifier, timestamp }))
        }
        (_, Some(_)) => Err("`at` needs a column: FAMILY:QUALIFIER".to_string()),
    }
}

/// The filters of a read of cells, as the user gave them.
#[derive(Debug, Default)]
pub struct CellFilter {
    /// Empty for all columns.
    pub columns: Vec<Column>,
    /// The number of newest cells per column.
    pub latest: Option<u32>,
    /// The inclusive lower bound on timestamps.
    pub since: Option<u64>,
    /// The exclusive upper bound on timestamps.
    pub before: Option<u64>,
    /// Whether rows come in descending order.
    pub reverse: bool,
    /// Where the previous page ended. The caller passes it to [`Selection::after`].
    pub after: Option<Resume>,
}

impl CellFilter {
    /// The selection from its start, with the default page size.
    pub fn selection(&self, rows: &Rows) -> Result<Selection, String> {
        if self.latest == Some(0) {
            return Err("invalid `latest` 0: the minimum is 1; omit it to read all cells".to_string());
        }
        if self.before == Some(0) {
            return Err("invalid `before`: no cell is older than 1970".to_string());
        }
        if matches!(rows, Rows::One(row) if row.is_empty()) {
            return Err("the row key is empty: expected at least one byte".to_string());
        }
        let Selection { from, until, .. } = Selection::of(rows, &[]);
        if self.after.as_ref().is_some_and(|after| after.key < from || (!until.is_empty() && after.key > until)) {
            return Err("the resume position lies outside the selected rows: it belongs to another read".to_string());
        }
        Ok(Selection {
            latest: self.latest.unwrap_or(0),
            since: self.since.unwrap_or(0),
            before: self.before.unwrap_or(0),
            backwards: self.reverse,
            ..Selection::of(rows, &self.columns)
        })
    }
}
