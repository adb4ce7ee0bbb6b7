//! Checks that a replica's indexes match its rows: every entry has its row, and every row has its entries.
//!
//! ```text
//!   rows ─▶ expected entries      index ─▶ actual entries      any difference is a fault
//! ```

use std::collections::BTreeSet;

use bytes::Bytes;
use engine::ScanLimits;
use engine::world::World;

use super::{ENTRIES, Stage, prefix};
use crate::replica::{PREFIX_BYTES, Refusal, Replica, keys_of};

/// Maximum faults reported.
const FAULTS_MAX: usize = 10;

impl<W: World> Replica<W> {
    /// Returns the number of entries checked and the faults found, or `None` while an index is being built, swept or dropped. For tests and
    /// tools only: it holds all entries in memory.
    pub(crate) async fn check_indexes(&self) -> Result<Option<(usize, Vec<String>)>, Refusal> {
        let snapshot = self.db.snapshot();
        let indexes = self.catalogue_at(&snapshot).await?.indexes;
        if indexes.iter().any(|index| index.stage != Stage::Built) {
            return Ok(None);
        }
        let keyspace = self.placement.keyspace();
        let (mut expected, mut found) = (BTreeSet::new(), BTreeSet::new());
        for partition in self.placement.all() {
            let all = ScanLimits { entries: usize::MAX, bytes: usize::MAX };
            let rows = self.db.scan(keys_of(keyspace, partition, &[], &[]), all, &snapshot).await;
            for (key, entry) in rows.map_err(|error| Refusal::of_read(&error))?.entries {
                let Some(document) = self.decode(entry.value)?.row.value else { continue };
                for index in &indexes {
                    let entries = index.on.entries(&key[PREFIX_BYTES..], &document);
                    let prefix = prefix(keyspace, partition, index.id);
                    expected.extend(entries.keys().map(|entry| Bytes::from([&prefix, &entry[..]].concat())));
                }
            }
            let entries = self.db.scan(keys_of(keyspace | ENTRIES, partition, &[], &[]), all, &snapshot).await;
            found.extend(entries.map_err(|error| Refusal::of_read(&error))?.entries.into_iter().map(|(key, _)| key));
        }
        // After the scans, so that corruption which blocks a sweep is reported as such.
        if indexes.iter().any(|index| !index.unswept.is_empty()) {
            return Ok(None);
        }
        let told = |what: &str, entry: &Bytes| format!("{what} {}", entry[PREFIX_BYTES..].escape_ascii());
        let missing = expected.difference(&found).map(|entry| told("missing index entry:", entry));
        let stale = found.difference(&expected).map(|entry| told("index entry without a row:", entry));
        Ok(Some((expected.len(), missing.chain(stale).take(FAULTS_MAX).collect())))
    }
}
