//! The durability ledger: follows each acknowledged write through snapshots of the disks.
//!
//! ```text
//!   v7 acknowledged ─▶ on n1 n4 ─▶ n1 is wiped ─▶ on n4 ─▶ the partition moves ─▶ on no disk     lost
//!   v8 acknowledged ─▶ on n1    ─▶ n1 is wiped ─▶ on no disk                                     excused
//! ```
//!
//! From its acknowledgement until it is replaced, deleted or expired, a write must be on a disk in every snapshot, and the final read
//! must return it. A loss is excused if a fault destroyed the last copy, an operator discarded the disk with it, or last-write-wins
//! preferred an earlier write that was closer than the clock error. An excuse lapses when the write is seen on a replica again.
//!
//! Concurrent writes have no known order, so the check is conservative: a write is missing only if no stored row *may*
//! account for it, and it survives a fault only if a remaining row *certainly* does.
//!
//! `losses.rs` counts the lost writes in the same snapshots, and excuses none.

mod beaten;
mod clocks;
mod losses;
#[cfg(test)]
mod tests;
mod undone;
mod writes;

use std::collections::BTreeMap;

use cluster::versioning::Stamp;
use cluster::world::NodeId;

pub(crate) use self::beaten::Versions;
pub(crate) use self::clocks::Clocks;
pub(crate) use self::losses::{KeyLog, Losses, Sources};
pub(crate) use self::writes::Model;
use self::writes::{Presence, Writes, acknowledged_micros};
use super::describe::{mutation, seconds};
use super::lost_writes::FinalValues;
use super::removals::Rewrites;
use super::{Anomaly, AnomalyKind, Findings};
use crate::history::{History, Operation};

/// What one disk holds of one key. The default is no row at all.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Stored {
    /// Names of the values, cart items or cells; empty for a tombstone.
    pub(crate) values: Vec<String>,
    /// Hash of the stored bytes. It distinguishes tombstones without interpreting their timestamps.
    pub(crate) fingerprint: Option<u64>,
    /// The version of the row; for cells, that of the newest tombstone.
    pub(crate) version: Option<Stamp>,
}

/// How a copy was destroyed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Cause {
    /// An operator discarded the disk.
    Operator,
    /// A fault that the database can detect, such as a wiped disk or a corrupt table.
    Detectable,
    /// A power loss where writes are acknowledged before they are synced.
    Unsynced,
    /// A rollback that the database may be unable to detect.
    Silent,
}

/// One key in a snapshot.
#[derive(Debug, Clone, Default)]
pub(crate) struct KeyState {
    /// The disks that have a row.
    pub(crate) copies: BTreeMap<NodeId, Stored>,
    /// Replicas with an intact disk that are neither joining nor leaving. Only their copies count as having survived a fault: a
    /// leaving node may already have been told to delete its rows.
    pub(crate) keepers: Vec<NodeId>,
    /// The row that was destroyed at this moment.
    pub(crate) destroyed: Option<(Cause, Stored)>,
    /// Set if a replica's disk is corrupt, and so may have lost a copy at any time.
    pub(crate) corruption: Option<Cause>,
}

/// The verdict of the ledger.
#[derive(Debug, Default)]
pub(crate) struct Balance {
    /// Unexcused losses. Every acknowledged write counts as examined.
    pub(crate) lost: Findings,
    /// Writes whose last copy a fault destroyed.
    pub(crate) excused_by_fault: u64,
    /// Writes whose last copy was on a disk that an operator discarded.
    pub(crate) excused_by_operator: u64,
    /// Writes that lost to an earlier one within the clock error.
    pub(crate) excused_by_clock: u64,
}

impl Balance {
    /// Combines the results of two keyspaces. Operation ids refer to the main workload, so those of `other` are dropped.
    pub(crate) fn and(mut self, other: Self) -> Self {
        self.lost.examined += other.lost.examined;
        self.lost
            .anomalies
            .extend(other.lost.anomalies.into_iter().map(|loss| Anomaly { operations: Vec::new(), ..loss }));
        self.excused_by_fault += other.excused_by_fault;
        self.excused_by_operator += other.excused_by_operator;
        self.excused_by_clock += other.excused_by_clock;
        self
    }
}

/// Every acknowledged write of a history, by key.
pub(crate) struct Ledger<'h> {
    keys: BTreeMap<&'h str, (Writes<'h>, Vec<Entry<'h>>)>,
}

impl<'h> Ledger<'h> {
    pub(crate) fn new(model: Model, history: &'h History, rewrites: &Rewrites, clocks: &'h Clocks) -> Self {
        let keys = Writes::by_key(model, history, clocks).into_iter().map(|(key, writes)| {
            let entry = |(write, until_micros)| Entry { write, until_micros, seen: None, excuse: None, loss: None };
            let entries = writes.obligations(rewrites).into_iter().map(entry).collect();
            (key, (writes, entries))
        });
        Self { keys: keys.collect() }
    }

    /// Processes the next snapshot.
    pub(crate) fn observe(&mut self, at_micros: u64, state_of: impl Fn(&str) -> KeyState) {
        for (key, (writes, entries)) in &mut self.keys {
            let mut state = None;
            for entry in entries.iter_mut().filter(|entry| entry.is_open(at_micros)) {
                entry.observe(writes, state.get_or_insert_with(|| state_of(key)), at_micros);
            }
        }
    }

    /// Compares with the final reads, since a copy that no client can reach is lost too.
    pub(crate) fn close(self, last: &FinalValues, read_micros: u64) -> Balance {
        let mut balance = Balance::default();
        for (key, (writes, entries)) in self.keys {
            let read: Option<Vec<String>> =
                last.get(key).map(|value| value.iter().flat_map(|text| text.split(' ')).map(String::from).collect());
            for mut entry in entries {
                if let Some(read) = read.as_ref().filter(|_| entry.is_open(read_micros)) {
                    entry.judge(writes.presence(entry.write, read, read_micros), "the final read", read_micros);
                }
                balance.lost.examined += 1;
                match entry.loss {
                    None => {}
                    Some(Loss::Excused(Cause::Operator)) => balance.excused_by_operator += 1,
                    Some(Loss::Excused(_)) => balance.excused_by_fault += 1,
                    Some(Loss::ClockError) => balance.excused_by_clock += 1,
                    Some(Loss::Unexcused(anomaly)) => balance.lost.anomalies.push(anomaly),
                }
            }
        }
        Balance { lost: balance.lost.sorted(), ..balance }
    }
}

/// One acknowledged write.
struct Entry<'h> {
    write: &'h Operation,
    /// From this time the write may be gone: replaced, deleted or expired.
    until_micros: u64,
    /// When it was last seen, and on which disks.
    seen: Option<(u64, Vec<NodeId>)>,
    /// What would excuse its loss now.
    excuse: Option<Cause>,
    loss: Option<Loss>,
}

enum Loss {
    Excused(Cause),
    ClockError,
    Unexcused(Anomaly),
}

/// Whether losing one copy can destroy the others too. An acceptor that forgets a vote lets a majority choose the older value again,
/// and a replica that forgets a dot covers it with its next one.
fn spreads(cause: Cause, model: Model) -> bool {
    cause == Cause::Silent && matches!(model, Model::Linearizable | Model::Siblings)
}

impl Entry<'_> {
    /// Includes a write in flight, whose copy may be destroyed before the acknowledgement arrives.
    fn is_open(&self, at_micros: u64) -> bool {
        (self.write.invoked_micros..self.until_micros).contains(&at_micros)
            && !matches!(self.loss, Some(Loss::Unexcused(_)))
    }

    fn observe(&mut self, writes: &Writes<'_>, state: &KeyState, at_micros: u64) {
        let write = self.write;
        let presence = |stored: &Stored| writes.presence(write, &stored.values, at_micros);
        let mut best = presence(&Stored::default());
        let mut holders = Vec::new();
        for (node, stored) in &state.copies {
            let presence = presence(stored);
            best = best.max(presence);
            holders.extend((presence == Presence::Certain).then_some(*node));
        }
        let survives = holders.iter().any(|node| state.keepers.contains(node));
        let has_twin = |row: &Stored| state.keepers.iter().any(|node| state.copies.get(node) == Some(row));
        let destroyed = state.destroyed.as_ref().filter(|(cause, row)| {
            presence(row) > Presence::Missing && (spreads(*cause, writes.model) || !has_twin(row))
        });
        let causes = [self.excuse, destroyed.map(|(cause, _)| *cause), state.corruption];
        self.excuse = causes.into_iter().flatten().filter(|cause| !survives || spreads(*cause, writes.model)).max();
        if !holders.is_empty() {
            self.seen = Some((at_micros, holders));
        }
        if acknowledged_micros(write) < at_micros {
            self.judge(best, "every disk", at_micros);
        }
    }

    fn judge(&mut self, presence: Presence, place: &str, at_micros: u64) {
        self.loss = match (presence, self.excuse) {
            (Presence::Certain, _) => None,
            (Presence::Possible, _) => return,
            (_, Some(cause)) => Some(Loss::Excused(cause)),
            (Presence::ClockError, None) => Some(Loss::ClockError),
            (Presence::Missing, None) => Some(Loss::Unexcused(self.anomaly(place, at_micros))),
        };
    }

    fn anomaly(&self, place: &str, missing_micros: u64) -> Anomaly {
        let (key, at_micros) = (self.write.key.clone(), acknowledged_micros(self.write));
        let seen = self.seen.as_ref().map(|(micros, nodes)| {
            let nodes: Vec<String> = nodes.iter().map(ToString::to_string).collect();
            format!(", was on {} at {}", nodes.join(" "), seconds(*micros))
        });
        let explanation = format!(
            "{} of {key} was acknowledged at {}{} and is missing from {place} at {}",
            mutation(self.write),
            seconds(at_micros),
            seen.unwrap_or_default(),
            seconds(missing_micros)
        );
        let (kind, operations) = (AnomalyKind::LostWrite, vec![self.write.id]);
        Anomaly { kind, key, operations, at_micros, behind_micros: None, explanation }
    }
}
