//! Determines when an item removed from a cart may be absent, and when it may still be present.
//!
//! ```text
//!   A removes milk     reads "milk tea", writes "tea"          ├─────────┤ acknowledged
//!   B adds rum         reads "milk tea", writes "milk tea rum"       ├─────────┤       concurrent with A: milk stays
//!   C adds jam         reads "tea", writes "tea jam"                        ├──────┤   C never read milk
//! ```
//!
//! A write replaces exactly the values that its client read (Dynamo, SOSP 2007, 4.4). An item therefore survives its removal only if
//! a causally concurrent write kept it. Values derived from that write also contain the item and are traced back to it. Reads observe all
//! earlier acknowledged writes, so an update precedes a removal if it completed before the removal began, or if the removal read the
//! item that the update added.
//!
//! An item may be absent only if some removal could have observed every write that kept it.

use std::collections::{BTreeMap, BTreeSet};

use crate::history::{History, Operation, OperationKind, Outcome};

/// What a cart update read, and which of those items it did not write back. Items are separated by spaces.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Rewrite {
    /// All items read.
    pub found: String,
    /// The items removed.
    pub taken: String,
}

/// Cart updates by operation id.
pub type Rewrites = BTreeMap<u32, Rewrite>;

/// The distinct items of a space-separated list.
pub(super) fn things(text: &str) -> BTreeSet<&str> {
    text.split(' ').filter(|thing| !thing.is_empty()).collect()
}

/// An item that a client removed or tried to remove.
#[derive(Default)]
struct Thing<'h> {
    removals: Vec<&'h Operation>,
    /// Updates whose result contained the item, including the one that added it.
    kept_by: Vec<&'h Operation>,
    /// The first acknowledged removal after which the item must be absent.
    gone: Option<&'h Operation>,
}

/// The removals of one cart.
#[derive(Default)]
pub(super) struct Removals<'h> {
    things: BTreeMap<&'h str, Thing<'h>>,
    /// Updates that were invoked but have no recorded `Rewrite`.
    open: Vec<&'h Operation>,
}

impl<'h> Removals<'h> {
    /// The removals of each cart, by its key.
    pub(super) fn of(history: &'h History, rewrites: &'h Rewrites) -> BTreeMap<&'h str, Self> {
        let mut carts: BTreeMap<&str, Self> = BTreeMap::new();
        let is_change = |operation: &&Operation| {
            operation.kind != OperationKind::Read && !matches!(operation.outcome, Outcome::Fail { .. })
        };
        let changes: Vec<&Operation> = history.operations.iter().filter(is_change).collect();
        for change in &changes {
            let cart = carts.entry(&change.key).or_default();
            match rewrites.get(&change.id) {
                Some(rewrite) => things(&rewrite.taken)
                    .into_iter()
                    .for_each(|thing| cart.things.entry(thing).or_default().removals.push(change)),
                None => cart.open.push(change),
            }
        }
        for change in &changes {
            let (Some(cart), Some(rewrite)) = (carts.get_mut(&change.key[..]), rewrites.get(&change.id)) else {
                continue;
            };
            if cart.things.is_empty() {
                continue;
            }
            let taken = things(&rewrite.taken);
            let left = things(&rewrite.found).into_iter().filter(|thing| !taken.contains(thing));
            for thing in left.chain(change.written.as_deref()) {
                cart.things.entry(thing).and_modify(|thing| thing.kept_by.push(change));
            }
        }
        carts.values_mut().for_each(|cart| cart.decide(rewrites));
        carts
    }

    /// Finds the removals that no concurrent update can have undone.
    fn decide(&mut self, rewrites: &Rewrites) {
        for thing in self.things.values_mut() {
            let is_final = |removal: &&&Operation| {
                let found = rewrites.get(&removal.id).map(|rewrite| things(&rewrite.found)).unwrap_or_default();
                let others = thing.kept_by.iter().chain(&self.open);
                removal.outcome.is_ok() && !others.into_iter().any(|other| may_be_beside(other, removal, &found))
            };
            thing.gone = thing.removals.iter().filter(is_final).min_by_key(|removal| removal.completed_micros).copied();
        }
    }

    /// The removal after which an item must be absent, if it was acknowledged before `from_micros`.
    pub(super) fn gone(&self, thing: &str, from_micros: u64) -> Option<&'h Operation> {
        let gone = self.things.get(thing)?.gone?;
        gone.completed_micros.is_some_and(|at| at < from_micros).then_some(gone)
    }

    /// The number of items that must be absent at `from_micros`.
    pub(super) fn gone_count(&self, from_micros: u64) -> u64 {
        self.things.keys().filter(|thing| self.gone(thing, from_micros).is_some()).count() as u64
    }

    /// Whether an item added before a read may be absent from it.
    pub(super) fn may_lack(&self, thing: &str, (from_micros, until_micros): (u64, u64)) -> bool {
        let has_begun = |removal: &&Operation| removal.invoked_micros <= until_micros;
        let is_open = |open: &&&Operation| open.kind == OperationKind::Delete && has_begun(open);
        if self.open.iter().any(|open| is_open(&open)) {
            return true;
        }
        let Some(thing) = self.things.get(thing) else { return false };
        let is_there = |keeper: &&&Operation| {
            keeper.outcome.is_ok() && keeper.completed_micros.is_some_and(|completed| completed < from_micros)
        };
        let last_micros = thing.kept_by.iter().filter(is_there).map(|keeper| keeper.invoked_micros).max();
        // A removal cannot have observed an update invoked after it returned, whatever its outcome.
        let may_know = |removal: &&Operation| removal.completed_micros.is_none_or(|end| Some(end) >= last_micros);
        thing.removals.iter().any(|removal| has_begun(removal) && may_know(removal))
    }
}

/// Whether an operation removed an item that another update, unknown to it, wrote back. If reads can miss acknowledged writes, the two
/// are causally concurrent whatever their times, and the item stays although nothing was lost.
pub fn may_be_undone_by_stale_read(history: &History, rewrites: &Rewrites, id: u32) -> bool {
    let Some(removal) = rewrites.get(&id) else { return false };
    history.operations.iter().any(|other| {
        let Some(rewrite) = rewrites.get(&other.id) else { return false };
        let kept = &things(&rewrite.found) - &things(&rewrite.taken);
        let is_known = other.written.as_deref().is_some_and(|written| things(&removal.found).contains(written));
        !matches!(other.outcome, Outcome::Fail { .. }) && !is_known && !kept.is_disjoint(&things(&removal.taken))
    })
}

/// Whether an update may be causally concurrent with a removal that read `found`.
fn may_be_beside(other: &Operation, removal: &Operation, found: &BTreeSet<&str>) -> bool {
    let is_before = |one: &Operation, other: &Operation| {
        one.outcome.is_ok() && one.completed_micros.is_some_and(|completed| completed < other.invoked_micros)
    };
    let is_known = other.written.as_deref().is_some_and(|written| found.contains(written));
    other.id != removal.id && !is_known && !is_before(other, removal) && !is_before(removal, other)
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use super::super::carts::{Carts, check};
    use super::super::lost_writes::FinalValues;
    use super::super::tests::operation;
    use super::*;

    /// Changes and reads of one cart, each through a session of its own.
    #[derive(Default)]
    struct Draft {
        history: History,
        rewrites: Rewrites,
    }

    impl Draft {
        fn then(&mut self, kind: OperationKind, at: Range<u64>, written: Option<&str>, outcome: Outcome) -> u32 {
            let id = self.history.operations.len() as u32;
            self.history.operations.push(operation(id, kind, at, written, outcome));
            id
        }

        fn add(&mut self, at: Range<u64>, found: &str, thing: &str) -> u32 {
            let id = self.then(OperationKind::Write, at, Some(thing), Outcome::acknowledged());
            self.rewrites.insert(id, Rewrite { found: found.to_string(), taken: String::new() });
            id
        }

        fn take(&mut self, at: Range<u64>, found: &str, taken: &str) -> u32 {
            let id = self.then(OperationKind::Delete, at, None, Outcome::acknowledged());
            self.rewrites.insert(id, Rewrite { found: found.to_string(), taken: taken.to_string() });
            id
        }

        fn forget(&mut self, id: u32) {
            self.history.operations[id as usize].outcome = Outcome::Unknown { reason: "late".to_string() };
        }

        fn read(&mut self, at: Range<u64>, value: &str) {
            self.then(OperationKind::Read, at, None, Outcome::Ok { value: Some(value.to_string()) });
        }

        /// What is wrong in the reads, and in the end: things that have risen, and things that are missing.
        fn judge(&self, last: &str) -> (usize, usize) {
            let last = FinalValues::from([("k".to_string(), Some(last.to_string()))]);
            let Carts { lost, stale, phantom, risen, .. } = check(&self.history, &self.rewrites, &last, 1_000);
            assert_eq!(phantom.anomalies, []);
            (risen.anomalies.len(), lost.anomalies.len() + stale.anomalies.len())
        }
    }

    #[test]
    fn what_was_taken_out_is_gone_from_later_reads_and_in_the_end() {
        let mut draft = Draft::default();
        draft.add(1..5, "", "milk");
        draft.add(6..9, "milk", "tea");
        draft.take(10..20, "milk tea", "milk");
        draft.read(15..30, "milk tea");
        assert_eq!(draft.judge("tea"), (0, 0));
        assert_eq!(draft.judge("milk tea"), (1, 0));
        assert_eq!(draft.judge(""), (0, 1), "the tea was never removed");
        draft.read(21..30, "milk tea");
        assert_eq!(draft.judge("tea"), (1, 0));
    }

    #[test]
    fn a_writer_that_had_not_seen_the_removal_puts_the_thing_back() {
        let mut draft = Draft::default();
        draft.add(1..5, "", "milk");
        draft.take(10..20, "milk", "milk");
        draft.add(15..25, "milk", "rum");
        // This one has read what the other wrote.
        draft.add(30..35, "milk rum", "jam");
        assert_eq!(draft.judge("milk rum jam"), (0, 0));
        assert_eq!(draft.judge("rum jam"), (0, 1), "the removal had not observed the writes that kept the milk");
        draft.take(40..50, "milk rum jam", "milk");
        assert_eq!(draft.judge("milk rum jam"), (1, 0));
        assert_eq!(draft.judge("rum jam"), (0, 0));
    }

    #[test]
    fn a_write_whose_thing_the_removal_had_found_was_known_to_it() {
        for (found, risen) in [("milk rum", 1), ("milk", 0)] {
            let mut draft = Draft::default();
            draft.add(1..5, "", "milk");
            let rum = draft.add(6..18, "milk", "rum");
            draft.forget(rum);
            draft.take(10..20, found, "milk");
            assert_eq!(draft.judge("milk rum"), (risen, 0));
        }
    }

    #[test]
    fn a_removal_without_an_answer_may_be_made_at_any_time_or_never() {
        let mut draft = Draft::default();
        draft.add(1..5, "", "milk");
        let removal = draft.take(10..20, "milk", "milk");
        draft.forget(removal);
        draft.read(30..31, "milk");
        assert_eq!(draft.judge(""), (0, 0));
        assert_eq!(draft.judge("milk"), (0, 0));
        draft.add(40..50, "milk", "rum");
        assert_eq!(draft.judge("rum"), (0, 1), "the client that removed the milk had read none of the later writes");
        draft.rewrites.remove(&removal);
        assert_eq!(draft.judge("rum"), (0, 0), "its read is unknown");
    }
}
