//! `ever_lost_writes`: every acknowledged write that was lost at any time, whatever the cause.
//!
//! ```text
//!   on no disk in a snapshot ─────────────╮
//!   missed by a read of every replica ────┴─▶ missing ─▶ read or stored again later? ── no ─▶ lost
//!   beaten by an earlier write (beaten.rs), or missing from the final read ─────────────────▶ lost
//! ```
//!
//! A missing write may still be in a message, a hint or a memtable. It is not lost if it returns from there. A node that runs on a
//! corrupt disk may serve what no image shows, so such a write is only in doubt.

use std::collections::BTreeMap;

use cluster::versioning::Stamp;

use super::beaten::{Versions, beaten};
use super::undone::{delete_of, undone};
use super::writes::{Model, Presence, Writes, acknowledged_micros};
use super::{Clocks, KeyState, Stored};
use crate::check::describe::{mutation, seconds};
use crate::check::lost_writes::FinalValues;
use crate::check::removals::Rewrites;
use crate::check::{Anomaly, AnomalyKind, Findings};
use crate::history::{History, Operation, OperationKind, Outcome};

/// What the replicas did with one key between the snapshots.
#[derive(Debug, Clone, Default)]
pub(crate) struct KeyLog {
    /// When a replica stored a row, in order.
    stores_micros: Vec<u64>,
    /// When each value was last stored.
    values: BTreeMap<String, u64>,
    /// When each tombstone was last stored.
    tombstones: BTreeMap<Stamp, u64>,
    /// When a replica first removed the row. From then on, no row at all may stand for a tombstone.
    purged_micros: Option<u64>,
}

impl KeyLog {
    /// A replica stores this row, or with `None` removes its row.
    pub(crate) fn note(&mut self, at_micros: u64, row: Option<Stored>) {
        let Some(row) = row else {
            self.purged_micros.get_or_insert(at_micros);
            return;
        };
        self.stores_micros.push(at_micros);
        if let Some(version) = row.version.filter(|_| row.values.is_empty()) {
            self.tombstones.insert(version, at_micros);
        }
        self.values.extend(row.values.into_iter().map(|value| (value, at_micros)));
    }

    fn has_store_within(&self, from_micros: u64, until_micros: u64) -> bool {
        let next = self.stores_micros.partition_point(|micros| *micros <= from_micros);
        self.stores_micros.get(next).is_some_and(|micros| *micros <= until_micros)
    }
}

/// What is known about a run, apart from its snapshots.
#[derive(Clone, Copy)]
pub(crate) struct Sources<'h> {
    pub(crate) model: Model,
    pub(crate) history: &'h History,
    pub(crate) rewrites: &'h Rewrites,
    pub(crate) clocks: &'h Clocks,
    pub(crate) versions: &'h Versions,
    /// By key; empty for real processes.
    pub(crate) logs: &'h BTreeMap<String, KeyLog>,
}

/// A moment at which a write was missing.
struct Absence {
    at_micros: u64,
    /// The read that missed it; `None` for a snapshot.
    read: Option<u32>,
    /// Whether a running node may have had it in memory.
    is_doubtful: bool,
    /// The row that a fault removed at this moment, if it accounted for the write.
    removed: Option<Stored>,
}

struct Key<'h> {
    writes: Writes<'h>,
    /// Each acknowledged write, with the time from which it may be gone.
    obligations: Vec<(&'h Operation, u64)>,
    /// When the last read that returned each value began.
    last_reads: BTreeMap<&'h str, u64>,
    /// The reads that found the key absent.
    empty_reads: Vec<&'h Operation>,
}

/// Collects the evidence of lost writes.
pub(crate) struct Losses<'h> {
    sources: Sources<'h>,
    keys: BTreeMap<&'h str, Key<'h>>,
    /// By the id of the write.
    absences: BTreeMap<u32, Vec<Absence>>,
}

impl<'h> Losses<'h> {
    pub(crate) fn new(sources: Sources<'h>) -> Self {
        let mut keys = BTreeMap::new();
        for (name, writes) in Writes::by_key(sources.model, sources.history, sources.clocks) {
            let obligations = writes.obligations(sources.rewrites);
            keys.insert(name, Key { writes, obligations, last_reads: BTreeMap::new(), empty_reads: Vec::new() });
        }
        for read in sources.history.operations.iter().filter(|operation| operation.kind == OperationKind::Read) {
            let (Outcome::Ok { value }, Some(key)) = (&read.outcome, keys.get_mut(read.key.as_str())) else { continue };
            match value {
                Some(values) => key.last_reads.extend(values.split(' ').map(|value| (value, read.invoked_micros))),
                None => key.empty_reads.push(read),
            }
        }
        Self { sources, keys, absences: BTreeMap::new() }
    }

    /// The writes that a snapshot should have, and lacks.
    pub(crate) fn missing(&self, at_micros: u64, state_of: impl Fn(&str) -> KeyState) -> Vec<u32> {
        let mut missing = Vec::new();
        for (name, key) in &self.keys {
            let mut state = None;
            if matches!(self.sources.model, Model::Siblings | Model::Cells) {
                missing.extend(undone(&self.sources, &key.writes, state.insert(state_of(name)), at_micros));
            }
            for (write, until_micros) in &key.obligations {
                if (write.invoked_micros..*until_micros).contains(&at_micros)
                    && self.is_missing(&key.writes, write, state.get_or_insert_with(|| state_of(name)), at_micros)
                {
                    missing.push(write.id);
                }
            }
        }
        missing
    }

    fn is_missing(&self, writes: &Writes<'_>, write: &Operation, state: &KeyState, at_micros: u64) -> bool {
        let log = self.sources.logs.get(&write.key);
        let accounts_for_it = |row: &Stored| self.accounts_for(row, writes, write, at_micros);
        let may_be_purged = log.and_then(|log| log.purged_micros).is_some_and(|micros| micros <= at_micros);
        if state.copies.values().any(accounts_for_it) || (may_be_purged && accounts_for_it(&Stored::default())) {
            return false;
        }
        // A delete is undone only by a value that it had deleted.
        let has_value = |row: &Stored| row.values.iter().any(|value| writes.is_written(value));
        if write.written.is_none() && !state.copies.values().any(has_value) {
            return false;
        }
        let acknowledged = acknowledged_micros(write);
        if acknowledged < at_micros {
            return true;
        }
        // Only its acknowledgement was still in flight.
        state.destroyed.as_ref().is_some_and(|(_, row)| self.holds(row, write))
            && !log.is_some_and(|log| log.has_store_within(at_micros, acknowledged))
    }

    /// Whether a row is that of the write, or may have replaced it.
    fn accounts_for(&self, row: &Stored, writes: &Writes<'_>, write: &Operation, at_micros: u64) -> bool {
        let versions = row.version.zip(self.sources.versions.get(&write.id));
        let is_older = writes.model == Model::LastWriteWins && versions.is_some_and(|(held, own)| held < *own);
        self.holds(row, write) || (!is_older && writes.presence(write, &row.values, at_micros) >= Presence::Possible)
    }

    /// Whether a row is that of this very write.
    fn holds(&self, row: &Stored, write: &Operation) -> bool {
        match &write.written {
            Some(value) => row.values.contains(value),
            None => row.version.is_some() && row.version.as_ref() == self.sources.versions.get(&write.id),
        }
    }

    /// Processes the next snapshot, which lacks the writes `missing`.
    pub(crate) fn observe(
        &mut self,
        at_micros: u64,
        missing: Vec<u32>,
        is_corrupt_node_running: bool,
        state_of: impl Fn(&str) -> KeyState,
    ) {
        let mut states = BTreeMap::new();
        let mut absences = std::mem::take(&mut self.absences);
        absences.retain(|id, earlier| {
            let write = self.operation(*id);
            let state = states.entry(&write.key).or_insert_with(|| state_of(&write.key));
            // The write may have been overwritten before its disk went away. Then only the newer row can return.
            let removed = earlier.first().and_then(|first| first.removed.as_ref());
            let has_returned = |row: &Stored| self.holds(row, write) || removed == Some(row);
            !state.keepers.iter().filter_map(|node| state.copies.get(node)).any(has_returned)
        });
        for id in missing {
            let write = self.operation(id);
            let state = state_of(&write.key);
            let is_doubtful = is_corrupt_node_running && state.corruption.is_some();
            let writes = &self.keys[write.key.as_str()].writes;
            let removed = state.destroyed.map(|(_, row)| row);
            let removed = removed.filter(|row| self.accounts_for(row, writes, write, at_micros));
            absences.entry(id).or_default().push(Absence { at_micros, read: None, is_doubtful, removed });
        }
        self.absences = absences;
    }

    /// Takes the anomalies of reads for which `is_conclusive` says that they would have found any copy.
    pub(crate) fn observe_reads(&mut self, wrong: &Findings, is_conclusive: impl Fn(&Operation) -> bool) {
        for anomaly in &wrong.anomalies {
            let [read, write, ..] = anomaly.operations[..] else { continue };
            let read = self.operation(read);
            let Outcome::Ok { value } = &read.outcome else { continue };
            if let Some(missed) = self.missed(write, value, read.invoked_micros).filter(|_| is_conclusive(read)) {
                let absence =
                    Absence { at_micros: read.invoked_micros, read: Some(read.id), is_doubtful: false, removed: None };
                self.absences.entry(missed).or_default().push(absence);
            }
        }
    }

    /// What a wrong read has missed: the write that its anomaly names, or the delete of that write if it was returned.
    fn missed(&self, id: u32, returned: &Option<String>, at_micros: u64) -> Option<u32> {
        let write = self.operation(id);
        if !contains(returned, write) {
            return Some(id);
        }
        delete_of(&self.keys.get(write.key.as_str())?.writes, write, at_micros)
    }

    /// All lost writes, each once, and how many more are in doubt. `at_the_end` are the anomalies of the final values `last`.
    pub(crate) fn close(self, last: &FinalValues, at_the_end: &[&Anomaly]) -> (Findings, usize) {
        let final_value = |key: &str| last.get(key).unwrap_or(&None);
        let mut lost = BTreeMap::new();
        let mut doubtful = Vec::new();
        for (id, absences) in &self.absences {
            let write = self.operation(*id);
            if contains(final_value(&write.key), write) {
                continue;
            }
            let seen_micros = self.last_seen_micros(write);
            let lasting = absences.iter().filter(|absence| seen_micros < Some(absence.at_micros));
            match lasting.min_by_key(|absence| (absence.is_doubtful, absence.at_micros)) {
                Some(absence) if absence.is_doubtful => doubtful.push(*id),
                Some(absence) => drop(lost.insert(*id, self.destroyed(write, absence))),
                None => {}
            }
        }
        let destroyed_micros: BTreeMap<u32, u64> = lost.iter().map(|(id, loss)| (*id, loss.at_micros)).collect();
        for key in self.keys.values() {
            for (write, winner) in beaten(self.sources.model, key.writes.all(), self.sources.versions) {
                // A write that no longer exists beats none.
                if destroyed_micros.get(&winner.id).is_none_or(|micros| *micros > write.invoked_micros) {
                    lost.insert(write.id, beaten_by(write, winner));
                }
            }
        }
        for anomaly in at_the_end {
            let named = anomaly.operations.first();
            if let Some(id) = named.and_then(|id| self.missed(*id, final_value(&anomaly.key), anomaly.at_micros)) {
                lost.insert(id, Anomaly { kind: AnomalyKind::LostWrite, ..(*anomaly).clone() });
            }
        }
        doubtful.retain(|id| !lost.contains_key(id));
        let writes = self.keys.values().flat_map(|key| key.writes.all());
        let examined = writes.filter(|write| write.outcome.is_ok()).count() as u64;
        (Findings { examined, anomalies: lost.into_values().collect() }.sorted(), doubtful.len())
    }

    /// The last time at which a read or a replica certainly had the write.
    fn last_seen_micros(&self, write: &Operation) -> Option<u64> {
        let key = self.keys.get(write.key.as_str())?;
        let log = self.sources.logs.get(&write.key);
        if let Some(value) = &write.written {
            // A fault in the same microsecond may have followed the store.
            let stored = log.and_then(|log| log.values.get(value)?.checked_sub(1));
            return stored.max(key.last_reads.get(value.as_str()).copied());
        }
        let stored = log.and_then(|log| log.tombstones.get(self.sources.versions.get(&write.id)?)?.checked_sub(1));
        let next_delete = key.writes.all().iter().find(|other| other.written.is_none() && other.id > write.id);
        let until_micros = next_delete.map_or(u64::MAX, |delete| delete.invoked_micros);
        let reads = key.empty_reads.iter().filter(|read| acknowledged_micros(read) < until_micros);
        stored.max(reads.map(|read| read.invoked_micros).max())
    }

    fn destroyed(&self, write: &Operation, absence: &Absence) -> Anomaly {
        let at = seconds(absence.at_micros);
        match absence.read.map(|id| self.operation(id)) {
            None => loss(write, None, absence.at_micros, format!("no disk had a readable copy at {at}")),
            Some(read) => {
                let how = format!("a read at level {} missed it at {at}, and it never returned", read.consistency);
                loss(write, Some(read), acknowledged_micros(read), how)
            }
        }
    }

    fn operation(&self, id: u32) -> &'h Operation {
        &self.sources.history.operations[id as usize]
    }
}

/// Whether the result of a read includes the value of a write.
fn contains(returned: &Option<String>, write: &Operation) -> bool {
    returned.iter().flat_map(|values| values.split(' ')).any(|value| Some(value) == write.written.as_deref())
}

fn beaten_by(write: &Operation, winner: &Operation) -> Anomaly {
    let how = format!(
        "{} gave it a lower timestamp than {} had given {}, which had completed at {}",
        write.coordinator,
        winner.coordinator,
        mutation(winner),
        seconds(acknowledged_micros(winner))
    );
    loss(write, Some(winner), acknowledged_micros(write), how)
}

fn loss(write: &Operation, witness: Option<&Operation>, at_micros: u64, how: String) -> Anomaly {
    let acknowledged = seconds(acknowledged_micros(write));
    Anomaly {
        kind: AnomalyKind::LostWrite,
        key: write.key.clone(),
        operations: [write].into_iter().chain(witness).map(|operation| operation.id).collect(),
        at_micros,
        behind_micros: None,
        explanation: format!("{} of {} was acknowledged at {acknowledged} and lost: {how}", mutation(write), write.key),
    }
}
