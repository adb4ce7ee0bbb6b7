//! Detects a data directory that was put back from a snapshot: other nodes have seen it acknowledge more than it holds. No I/O.
//!
//! ```text
//!   n3, run a ── every reply to a write: a is at sequence 900 ──▶ the coordinator, and soon the voters, which store the mark
//!   n3 restarts: a ended at 800 ── what have you seen? ──▶ n1: a at 900        n3 was rolled back, and is rebuilt
//! ```
//!
//! Marks are kept outside the metadata log, where one entry every few seconds would soon push the operators' changes out of the
//! history. `workers/witness.rs` exchanges and stores them, and `workers/disk_check.rs` acts on the result.

mod marks;
mod runs;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;

pub use self::marks::Marks;
pub use self::runs::Runs;
use stormglass_protocol::wire::Mark;
use stormglass_world::{Instant, NodeId};

/// How long an election waits for a member's marks. A voter that has no metadata yet can vote, but cannot answer.
const ELECTION_DELAY_MAX: Duration = Duration::from_secs(2);

/// What this node has seen of the others, and what they have seen of it.
#[derive(Debug, Default)]
pub struct Witness {
    marks: Mutex<Marks>,
    risen: Notify,
    /// Held while the marks are written, so that an earlier copy never replaces a later one.
    pub storing: tokio::sync::Mutex<()>,
    own: Mutex<Comparison>,
    contradiction: Notify,
}

/// This disk's history, and how far it has been compared with the other nodes' marks.
#[derive(Debug, Default)]
pub struct Comparison {
    pub runs: Runs,
    /// Whether the previous run closed the data, so that this is no snapshot of a running process.
    pub was_closed: bool,
    /// The nodes that have answered this process, each with the latest mark that it is known to have stored.
    answered: BTreeMap<NodeId, Option<Mark>>,
    /// When each node that had not answered first sent an election message.
    electing_since: BTreeMap<NodeId, Instant>,
    is_contradicted: bool,
    /// Whether a node has seen a run that this disk does not know. Only the metadata group can tell whether it was an earlier one.
    is_in_doubt: bool,
}

impl Witness {
    pub fn marks(&self) -> MutexGuard<'_, Marks> {
        self.marks.lock()
    }

    pub fn own(&self) -> MutexGuard<'_, Comparison> {
        self.own.lock()
    }

    /// Notes that `node` has acknowledged writes up to `mark`.
    pub fn note(&self, node: NodeId, mark: Mark) {
        if self.marks().note(node, mark) {
            self.risen.notify_one();
        }
    }

    /// Waits until a mark is unsaved. Only one task may wait.
    pub async fn has_unsaved_marks(&self) {
        while self.marks().unsaved().is_empty() {
            self.risen.notified().await;
        }
    }

    /// Compares the marks that `from` has `seen` with this disk, which is at `current` now. `stored` is a mark that it has on its disk.
    /// Returns whether this is the first contradiction.
    pub fn hear(&self, from: NodeId, stored: Option<Mark>, seen: &[Mark], current: u64) -> bool {
        let mut own = self.own();
        own.answered.insert(from, stored);
        own.is_in_doubt |= seen.iter().any(|mark| !own.runs.knows(mark.run));
        let is_first = !own.is_contradicted && seen.iter().any(|mark| own.runs.is_contradicted_by(*mark, current));
        if is_first {
            own.is_contradicted = true;
            self.contradiction.notify_one();
        }
        is_first
    }

    pub fn is_contradicted(&self) -> bool {
        self.own().is_contradicted
    }

    /// Waits until [`Self::is_contradicted`]. Only one task may wait.
    pub async fn contradicted(&self) {
        while !self.is_contradicted() {
            self.contradiction.notified().await;
        }
    }
}

impl Comparison {
    pub fn has_answered(&self, node: NodeId) -> bool {
        self.answered.contains_key(&node)
    }

    /// Whether `node` may have seen more of this disk, and has not said yet.
    pub fn awaits(&self, node: NodeId) -> bool {
        !self.runs.is_first() && !self.has_answered(node)
    }

    /// Whether this node may vote for `node`, or count its vote. That member should first say what it has seen: a rolled-back voter and
    /// one that missed the same changes would fork the metadata.
    pub fn may_elect_with(&mut self, node: NodeId, now: Instant) -> bool {
        !self.awaits(node) || now >= *self.electing_since.entry(node).or_insert(now) + ELECTION_DELAY_MAX
    }

    /// Whether all of `others` have answered, and know of nothing that this disk lacks.
    pub fn is_vouched_for(&self, mut others: impl Iterator<Item = NodeId>) -> bool {
        !self.is_contradicted && !self.is_in_doubt && others.all(|node| self.has_answered(node))
    }

    /// Whether a node is known to have stored `mark`.
    pub fn has_stored(&self, node: NodeId, mark: Option<Mark>) -> bool {
        self.answered.get(&node) == Some(&mark)
    }

    /// Begins a new history, because the disk is rebuilt.
    pub fn renew(&mut self, disk: u64, run: u64) {
        self.runs = Runs::renewed(disk, run);
        self.is_contradicted = false;
    }
}

/// The nodes that `own` keeps informed of its mark. A restart needs a majority of the voters, so it reaches one of them.
pub fn keepers(own: NodeId, voters: &[NodeId], members: impl Iterator<Item = NodeId>) -> BTreeSet<NodeId> {
    let mut keepers: BTreeSet<NodeId> = voters.iter().copied().filter(|voter| *voter != own).collect();
    if keepers.is_empty() {
        keepers.extend(members.filter(|member| *member != own).take(2));
    }
    keepers
}

/// Whether a copy of a disk has heard from enough of its `keepers`: from a majority of the voters without itself, if there are so many.
pub fn can_clear_copy(voters: usize, keepers: usize, answered: usize) -> bool {
    answered >= keepers.min(voters / 2 + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_election_waits_for_a_member_to_answer_but_not_for_ever() {
        let witness = Witness::default();
        let start = Instant::from_micros(5);
        assert!(witness.own().may_elect_with(NodeId(2), start), "no node has seen a first run");

        witness.own().runs = Runs::started(Some(Runs::started(None, 7, 0, 1)), 7, 800, 2);
        assert!(!witness.own().may_elect_with(NodeId(2), start) && !witness.own().may_elect_with(NodeId(3), start));
        witness.hear(NodeId(2), None, &[], 0);
        assert!(witness.own().may_elect_with(NodeId(2), start));
        assert!(!witness.own().may_elect_with(NodeId(3), start + ELECTION_DELAY_MAX / 2));
        assert!(witness.own().may_elect_with(NodeId(3), start + ELECTION_DELAY_MAX));
    }
}
