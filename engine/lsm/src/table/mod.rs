//! Tables (SSTables): immutable sorted files, written once sequentially and then read concurrently.
//!
//! ```text
//!   sorted entries ──▶ Builder ──▶ file ──▶ Table ── get      top index (in memory) ▶ partition ▶ data block
//!                                             ├───── cursor   forward or backward, with optional readahead
//!                                             ├───── verify   checks every byte against the table's metadata
//!                                             └───── survey   lists every damaged block, continuing past errors
//! ```
//!
//! This module does not know whether a table is live or which tables hold newer versions. Reads check the block cache first.
//! Everything read from disk is validated, and errors report the file, offset and length.

mod builder;
mod cursor;
mod files;
mod filters;
mod quarantine;
mod reader;
mod scrub;
mod shared_reads;
mod source;
mod survey;
mod top;
mod verify;

pub(crate) use builder::Builder;
pub(crate) use cursor::{CursorSettings, TableCursor};
pub(crate) use files::OpenFiles;
pub(crate) use quarantine::Gap;
pub(crate) use reader::{Miss, Table};
pub(crate) use survey::{PartKind, Survey, survey};

use crate::format::Compression;

/// The remedy shown for a corrupt table.
pub(crate) const ADVICE: &str = "nothing was changed; a running node rebuilds the block from other replicas \
                                 (`stormglass scrub`); otherwise restore this file from a backup, or move the data \
                                 directory away and rebuild it from the other replicas (`stormglass inspect table` \
                                 shows what is readable)";

/// How a table is laid out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct TableOptions {
    /// The target data block size before compression. A larger entry gets its own block.
    pub(crate) block_bytes: usize,
    /// How data blocks are compressed.
    pub(crate) compression: Compression,
    /// Filter bits per key, in thousandths of a bit; 0 for no filter.
    pub(crate) filter_millibits_per_key: u32,
}

impl Default for TableOptions {
    /// 4 KiB blocks, LZ4, 10 filter bits per key.
    fn default() -> Self {
        Self { block_bytes: 4096, compression: Compression::default(), filter_millibits_per_key: 10_000 }
    }
}

/// The name of the file of table `number`.
pub fn table_name(number: u64) -> String {
    format!("table-{number:020}.sst")
}

/// Parses the table number from a file name; `None` if it is not a table's name.
pub(crate) fn table_number(name: &str) -> Option<u64> {
    let digits = name.strip_prefix("table-")?.strip_suffix(".sst")?;
    let number = digits.bytes().all(|byte| byte.is_ascii_digit()).then(|| digits.parse().ok())??;
    (digits.len() == 20).then_some(number)
}

#[cfg(test)]
mod tests;
