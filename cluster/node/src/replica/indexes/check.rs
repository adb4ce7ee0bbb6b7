//! Checks that a replica's indexes match its rows: every entry has its row, and every row has its entries.
//!
//! ```text
//!   rows ─▶ expected entries      index ─▶ actual entries      any difference is a fault
//! ```

use std::collections::BTreeSet;

use bytes::Bytes;
use engine::ScanLimits;
use engine::world::{invariant, observer};

use super::agenda::AGENDA;
use super::{ENTRIES, KeptIndex, Stage, catalogue_key, prefix};
use crate::flow::refusal;
use crate::outcome::Error;
use crate::replica::{PREFIX_BYTES, Replica, keys_of};
use crate::ring::PartitionId;

/// Maximum faults reported.
const FAULTS_MAX: usize = 10;

/// A partition with more rows is checked only at rest.
const ROWS_MAX: usize = 16;

impl Replica {
    /// In a simulation, checks the built indexes of one partition against the engine's shadow.
    pub(in crate::replica) fn check_entries_of(&self, partition: PartitionId) {
        let Some((shadow, at)) = self.db.shadow().filter(|_| self.model.has_indexes() && observer::is_disk_sound())
        else {
            return;
        };
        if !stormglass_group::sampling::is_due(at) {
            return;
        }
        let keyspace = self.placement.keyspace();
        let stored = |keyspace| self.shadowed_entries(keyspace, partition, (&[], &[]), at);
        let Some(rows) = stored(keyspace).filter(|rows| rows.len() <= ROWS_MAX) else { return };
        let Some(catalogue) = shadow.value(&catalogue_key(keyspace), at).flatten() else { return };
        let Some(entries) = stored(keyspace | ENTRIES) else { return };
        invariant("index entries equal those recomputed from the rows", || {
            let indexes: Vec<KeptIndex> = serde_json::from_slice(&catalogue).map_err(|error| error.to_string())?;
            let (mut expected, mut found) = (BTreeSet::new(), BTreeSet::new());
            for index in indexes.iter().filter(|index| index.stage == Stage::Built && index.unswept.is_empty()) {
                for (key, row) in &rows {
                    expected
                        .extend(self.entries_of_row(index, partition, key, row).map_err(|refusal| refusal.message)?);
                }
                let prefix = prefix(keyspace, partition, index.id);
                found.extend(entries.iter().map(|(key, _)| key.clone()).filter(|key| key.starts_with(&prefix)));
            }
            faults(&expected, &found).into_iter().next().map_or(Ok(()), Err)
        });
    }

    /// The engine keys of a stored row's entries in an index.
    fn entries_of_row(
        &self,
        index: &KeptIndex,
        partition: PartitionId,
        key: &[u8],
        row: &Bytes,
    ) -> Result<Vec<Bytes>, Error> {
        let prefix = prefix(self.placement.keyspace(), partition, index.id);
        let entries = index.entries(self.model.value_format(), &key[PREFIX_BYTES..], &self.decode(row.clone())?);
        Ok(entries.keys().map(|entry| Bytes::from([&prefix, &entry[..]].concat())).collect())
    }
    /// Returns the number of entries checked and the faults found, or `None` while an index is being built, swept or dropped. For tests and
    /// tools only: it holds all entries in memory.
    pub(crate) async fn check_indexes(&self) -> Result<Option<(usize, Vec<String>)>, Error> {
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
            for (key, entry) in rows.map_err(|error| refusal::of_read(&error))?.entries {
                for index in &indexes {
                    expected.extend(self.entries_of_row(index, partition, &key, &entry.value)?);
                }
            }
            let entries = self.db.scan(keys_of(keyspace | ENTRIES, partition, &[], &[]), all, &snapshot).await;
            let keys = entries.map_err(|error| refusal::of_read(&error))?.entries.into_iter().map(|(key, _)| key);
            let agenda = prefix(keyspace, partition, AGENDA);
            found.extend(keys.filter(|key| !key.starts_with(&agenda)));
        }
        // After the scans, so that corruption which blocks a sweep is reported as such.
        if indexes.iter().any(|index| !index.unswept.is_empty()) {
            return Ok(None);
        }
        Ok(Some((expected.len(), faults(&expected, &found))))
    }
}

fn faults(expected: &BTreeSet<Bytes>, found: &BTreeSet<Bytes>) -> Vec<String> {
    let told = |what: &str, entry: &Bytes| format!("{what} {}", entry[PREFIX_BYTES..].escape_ascii());
    let missing = expected.difference(found).map(|entry| told("missing index entry:", entry));
    let stale = found.difference(expected).map(|entry| told("index entry without a row:", entry));
    missing.chain(stale).take(FAULTS_MAX).collect()
}
