//! Human-readable dumps of the engine's files, with offsets and any damage found.
//!
//! ```text
//!   wal        segments, records, operations; torn or corrupt ranges, with advice
//!   table      properties, layout, rows with their old versions; every damaged block
//!   manifest   each edit: added and removed tables, log position, keyspaces; a torn or corrupt tail
//!   tree       levels, runs and tables: sizes, ranges, overlap, compaction debt; optionally live data
//! ```
//!
//! Inspection is read-only and takes no lock, so it works on a directory in use as well as on a copy. A write in progress may appear as
//! a torn tail.

mod manifest;
mod table;
mod tree;
mod wal;

pub use crate::table::table_name;
pub use manifest::{ManifestLine, ManifestSummary, manifest};
pub use table::{TableLine, TableProperties, TableSummary, table};
pub use tree::{Living, TreeLevel, TreeReport, TreeTable, shape, tree};
pub use wal::{Row, RowKind, Verdict, WalLine, WalSummary, escaped_key, wal};

/// Advice as a dump gives it: without its closing remark, which recommends that dump.
fn in_dump(advice: &'static str) -> &'static str {
    advice.split_once(" (`stormglass inspect ").map_or(advice, |(remedy, _)| remedy)
}

/// Formats a half-open range of internal keys. An end that is a key's successor is shown as that key, inclusive.
fn key_range(start: &[u8], end: &[u8], name_key: fn(&[u8]) -> String) -> String {
    let start = wal::readable(start, name_key);
    match end.split_last() {
        Some((0, last)) if last.len() > 2 => format!("{start} to {}", wal::readable(last, name_key)),
        _ => format!("{start} to before {}", wal::readable(end, name_key)),
    }
}
