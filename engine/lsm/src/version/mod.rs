//! The set of live tables: open in levels and sorted runs, and recorded in the manifest.
//!
//! ```text
//!   names        manifest file names
//!   edit         one version edit and its encoding
//!   manifest     the log of edits, and the CURRENT file that points to it
//!   state        the result of replaying the edits
//!   open_table   open tables; cursors over runs of them
//!   check        verifies a whole table against its manifest record
//! ```

mod check;
mod edit;
mod manifest;
mod names;
mod open_table;
mod state;

pub(crate) use check::check_table;
pub(crate) use edit::{TableRecord, VersionEdit};
pub(crate) use manifest::{
    ADVICE, ManifestContent, POINTER_ADVICE, Piece, current_number, encode, look, point_to, pointer_fault, read,
    read_current,
};
pub(crate) use names::{CURRENT, CURRENT_TEMPORARY, manifest_name, manifest_number};
pub(crate) use open_table::{OpenTable, RunCursor, Source, TableShape};
pub(crate) use state::{ManifestState, VersionState, placing_all};
