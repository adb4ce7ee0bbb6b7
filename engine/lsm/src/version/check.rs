//! Reads a whole table and verifies it against its manifest record.
//!
//! ```text
//!   exists ─▶ length ─▶ footer, properties ─▶ every block and entry, totals ─▶ metadata and set-hash match the record
//! ```

use std::path::Path;
use std::sync::Arc;

use super::edit::TableRecord;
use super::open_table::facts_of;
use crate::cache::{BlockCache, CachePolicy};
use crate::erased::AnyDisk;
use crate::error::Error;
use crate::format::Fault;
use crate::format::properties::Properties;
use crate::table::{ADVICE, Table};
use crate::world::{Access, Disk, DiskErrorKind, File};

/// Verifies that the file at `path` is the table that `record` describes, and returns its properties.
///
/// # Errors
///
/// `Corrupt`, naming file and offset; `NewerFormat`; `Disk`.
pub(crate) async fn check_table(disk: &AnyDisk, path: &Path, record: &TableRecord) -> Result<Properties, Error> {
    let number = record.facts.number;
    let corrupt = |fault, length| Error::Corrupt { file: path.to_path_buf(), offset: 0, length, fault, advice: ADVICE };
    let file = match disk.open(path, Access::Read).await {
        Err(error) if error.kind == DiskErrorKind::NotFound => {
            return Err(corrupt(Fault::FileMissing, record.facts.bytes));
        }
        other => other?,
    };
    let length = file.len().await?;
    if length != record.facts.bytes {
        return Err(corrupt(Fault::NotTheTable { what: "length mismatch" }, length));
    }
    let cache = Arc::new(BlockCache::new(CachePolicy::Lru, 0));
    let table = Table::open(file, path.to_path_buf(), number, cache).await?;
    table.verify(|_| ()).await?;
    let properties = table.properties();
    if properties.tally.set_hash != record.set_hash {
        return Err(corrupt(Fault::NotTheTable { what: "set-hash mismatch" }, length));
    }
    if facts_of(properties) != record.facts {
        return Err(corrupt(Fault::NotTheTable { what: "properties mismatch" }, length));
    }
    Ok(properties.clone())
}
