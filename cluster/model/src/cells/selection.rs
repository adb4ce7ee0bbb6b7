//! The cells that a read requests: a key range, and optionally some families or columns of each row.
//!
//! ```text
//!   rows a..b, readings, about:place          keys    a ─────────────▶ b
//!                                             after each row key 00 │ about 00 00 00 │ about 00 place 00 01 │ readings 00
//!                                                                ╰ delete markers of the row and family
//! ```
//!
//! The scan seeks over everything between these prefixes.

use bytes::{BufMut, Bytes};
use prost::Message as _;

use super::key::{Scopes, behind, escape, prefix_of_column, prefix_of_family, prefix_of_row};
use super::retention::Retention;

/// Most columns that one request may name.
const COLUMNS_MAX: usize = 1_000;

/// The rows to read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Rows {
    /// A single row.
    One(Bytes),
    /// From the first (inclusive) to the second (exclusive; empty for no end).
    Between(Bytes, Bytes),
}

/// A family, or one column of it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Column {
    /// The family's name.
    pub family: String,
    /// The column; `None` selects the whole family.
    pub qualifier: Option<Bytes>,
}

/// A paging token.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Resume {
    /// The first key not yet scanned. In a reverse scan, the last row scanned, unless the page ended within a row.
    #[prost(bytes = "bytes", tag = "1")]
    pub key: Bytes,
    /// The number of newer cells in that column, including deleted ones.
    #[prost(uint32, tag = "2")]
    pub newer: u32,
    /// How many of those were returned.
    #[prost(uint32, tag = "3")]
    pub taken: u32,
}

impl Resume {
    /// Encodes the token for a client.
    pub fn to_bytes(&self) -> Bytes {
        self.encode_to_vec().into()
    }

    /// Decodes a token; `None` if it is malformed.
    pub fn of_bytes(bytes: &[u8]) -> Option<Self> {
        Self::decode(bytes).ok()
    }
}

/// A read of cells. Create it with [`Selection::of`], then set the other fields directly.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Selection {
    /// The inclusive start key.
    #[prost(bytes = "bytes", tag = "1")]
    pub from: Bytes,
    /// The exclusive end key; empty for no end.
    #[prost(bytes = "bytes", tag = "2")]
    pub until: Bytes,
    /// The sorted key prefixes to read after each row key; empty for all columns.
    #[prost(bytes = "bytes", repeated, tag = "3")]
    pub columns: Vec<Bytes>,
    /// Return only this many of the newest cells per column; 0 for all.
    #[prost(uint32, tag = "4")]
    pub latest: u32,
    /// The inclusive lower bound on timestamps.
    #[prost(uint64, tag = "5")]
    pub since: u64,
    /// The exclusive upper bound on timestamps; 0 for none.
    #[prost(uint64, tag = "6")]
    pub before: u64,
    /// Maximum number of cells per page.
    #[prost(uint32, tag = "7")]
    pub limit: u32,
    /// See [`Resume`].
    #[prost(uint32, tag = "8")]
    pub newer: u32,
    /// See [`Resume`].
    #[prost(uint32, tag = "9")]
    pub taken: u32,
    /// Whether to scan rows in reverse. The cells within a row keep their order.
    #[prost(bool, tag = "10")]
    pub backwards: bool,
}

impl Selection {
    /// Selects these rows and columns. An empty `columns` selects all.
    pub fn of(rows: &Rows, columns: &[Column]) -> Self {
        let mut behind_row: Vec<Bytes> = Vec::new();
        for Column { family, qualifier } in columns {
            let prefix = |key: bytes::BytesMut| key.freeze().slice(2..);
            match qualifier {
                None => behind_row.push(prefix(prefix_of_family(&[], family))),
                Some(qualifier) => {
                    let mut mark = prefix_of_family(&[], family);
                    mark.put_slice(&[0, 0]);
                    behind_row.push(prefix(mark));
                    behind_row.push(prefix(prefix_of_column(&[], family, qualifier)));
                }
            }
        }
        if !behind_row.is_empty() {
            behind_row.push(Bytes::from_static(&[0]));
        }
        let (from, until) = match rows {
            Rows::One(row) => (prefix_of_row(row).freeze(), behind(&prefix_of_row(row)).into()),
            Rows::Between(from, until) => (escape(from), escape(until)),
        };
        Self { from, until, columns: behind_row, limit: 1_000, ..Self::default() }.ordered()
    }

    /// Normalizes a selection from any source: sorts and deduplicates the columns, and narrows a single-row read to the range from
    /// the first column to the last.
    pub fn ordered(mut self) -> Self {
        self.columns.sort_unstable();
        let mut before = Bytes::new();
        self.columns.retain(|column| {
            let is_new = !column.is_empty() && (before.is_empty() || !column.starts_with(&before));
            if is_new {
                before = column.clone();
            }
            is_new
        });
        let row = Scopes::of(&self.from).row;
        if let Some(last) = self.columns.last()
            && row > 0
            && !self.backwards
            && self.until == behind(&self.from[..row])
        {
            self.until = behind(&[&self.from[..row], last].concat()).into();
            // Earlier delete markers are fetched by point lookups, which a filter usually answers.
            let is_mark = |column: &&Bytes| column[..] == [0] || column.ends_with(&[0, 0, 0]);
            if let Some(first) = self.columns.iter().find(|column| !is_mark(column)).filter(|_| self.from.len() == row)
            {
                self.from = [&self.from[..], first].concat().into();
            }
        }
        self
    }

    /// Continues the selection after a page.
    pub fn after(mut self, resume: Resume) -> Self {
        let Resume { key, newer, taken } = resume;
        if self.backwards && !self.is_single_row() {
            self.until = key
        } else {
            self.from = key
        }
        Self { newer, taken, ..self }
    }

    /// If this selection resumes a column with a version limit: that column from its start, through its last cell on this page.
    pub fn resumed_column(&self, retention: &Retention, page: &[(Bytes, Bytes)]) -> Option<Self> {
        let column = Scopes::of(&self.from).column;
        if column == 0 || column == self.from.len() || !retention.counts(&self.from) {
            return None;
        }
        let from = self.from.slice(..column);
        let (last, _) = page.iter().take_while(|(key, _)| key.starts_with(&from)).last()?;
        let until = [last, &[0][..]].concat().into();
        let limit = crate::limits::MAX_SCAN_ROWS as u32;
        Some(Self { from, until, limit, latest: 0, newer: 0, taken: 0, ..self.clone() })
    }

    /// Whether the first key names a row. A paging token may point between two rows.
    pub fn starts_at_a_row(&self) -> bool {
        Scopes::of(&self.from).row > 0
    }

    /// Whether all selected keys are in one row. Such a selection is read forwards.
    pub fn is_single_row(&self) -> bool {
        let row = Scopes::of(&self.from).row;
        row > 0 && !self.until.is_empty() && self.until[..] <= behind(&self.from[..row])[..]
    }

    /// Validates the request's limits.
    pub fn check(&self) -> Result<(), String> {
        if self.limit == 0 || self.limit as usize > crate::limits::MAX_SCAN_ROWS {
            return Err(format!(
                "invalid page size {}: expected 1 to {} cells",
                self.limit,
                crate::limits::MAX_SCAN_ROWS
            ));
        }
        if self.columns.len() > 2 * COLUMNS_MAX + 1 {
            return Err(format!(
                "more than {COLUMNS_MAX} columns requested; select whole families, or split the request"
            ));
        }
        Ok(())
    }

    /// The next key after `row` and `rest` that may be selected; `None` if `rest` itself is selected.
    pub(super) fn next_wanted(&self, row: &[u8], rest: &[u8]) -> Option<Vec<u8>> {
        if self.columns.is_empty() {
            return None;
        }
        let place = self.columns.partition_point(|column| column[..] <= *rest);
        if place > 0 && rest.starts_with(&self.columns[place - 1]) {
            return None;
        }
        Some(self.columns.get(place).map_or_else(|| behind(row), |next| [row, next].concat()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_are_looked_for_in_their_order_and_what_is_between_them_is_passed() {
        let column = |family: &str, qualifier: Option<&'static str>| Column {
            family: family.to_string(),
            qualifier: qualifier.map(Bytes::from),
        };
        let rows = Rows::Between("a".into(), "b".into());
        let selection = Selection::of(&rows, &[column("t", None), column("f", Some("q")), column("t", Some("x"))]);
        let wanted: [&[u8]; 4] = [b"\0", b"f\0\0\0", b"f\0q\0\x01", b"t\0"];
        assert_eq!(selection.columns, wanted);
        let next = |rest: &[u8]| selection.next_wanted(b"a\0\x01", rest);
        assert_eq!(next(b"t\0x\0\x01"), None);
        assert_eq!(next(b"a\0").unwrap(), b"a\0\x01f\0\0\0");
        assert_eq!(next(b"f\0r").unwrap(), b"a\0\x01t\0");
        assert_eq!(next(b"u\0").unwrap(), b"a\0\x02", "the next row");
        assert_eq!(Selection::of(&rows, &[]).next_wanted(b"a\0\x01", b"f"), None);
    }

    #[test]
    fn of_one_row_nothing_beside_the_wanted_column_is_read() {
        let of = |qualifier: Option<&'static str>| {
            let column = Column { family: "f".to_string(), qualifier: qualifier.map(Bytes::from) };
            let selection = Selection::of(&Rows::One("a".into()), &[column]);
            (selection.from.escape_ascii().to_string(), selection.until.escape_ascii().to_string())
        };
        assert_eq!(of(None), ("a\\x00\\x01f\\x00".to_string(), "a\\x00\\x01f\\x01".to_string()));
        let column = ("a\\x00\\x01f\\x00q\\x00\\x01".to_string(), "a\\x00\\x01f\\x00q\\x00\\x02".to_string());
        assert_eq!(of(Some("q")), column);
    }
}
