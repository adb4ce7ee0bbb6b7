//! The safety of CASPaxos, judged from all proposals of a simulation. A blind write hides from every client that it replaced the wrong row.
//!
//! ```text
//!   4@n1 ◀── 7@n1 (chosen) ◀── 9@n2
//!        ◀─────────────────── 12@n3     violation: a higher ballot does not build on the chosen row
//! ```
//!
//! A lost disk takes its promises with it, so the run must switch these checks on.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use engine::world::{invariant, observer};
use parking_lot::Mutex;

use crate::register::Ballot;
use crate::replica::Replica;
use crate::ring::PartitionId;
use crate::versioning::{ReadRow, RequestId};

/// Tells a simulation whether its disks keep all that they have synced, from now on.
pub fn expect_durable_votes(are_durable: bool) {
    if let Some(proposals) = observer::of_run::<Proposals>() {
        *proposals.0.lock() = are_durable.then(Known::default);
    }
}

#[derive(Default)]
struct Proposals(Mutex<Option<Known>>);

/// By cluster and keyspace.
type Known = BTreeMap<(u64, u32), Keyspace>;

#[derive(Default)]
struct Keyspace {
    /// The partition promises that a majority has given.
    won: BTreeSet<(PartitionId, Ballot)>,
    /// The closed GC watermarks below which a promise was removed.
    closed: BTreeMap<PartitionId, u64>,
    keys: BTreeMap<Vec<u8>, History>,
}

/// The proposals for one key.
#[derive(Default)]
struct History {
    /// With the row that each builds on.
    parents: BTreeMap<Ballot, Option<Ballot>>,
    chosen: BTreeSet<Ballot>,
    /// The highest proposal that tombstone GC may remove.
    last_deletion: Option<Ballot>,
    /// The proposals that applied each request, by its origin and number, each with its attempt.
    applied: BTreeMap<(u64, u64), Vec<(Ballot, u32)>>,
    /// The requests that were reported as not applied, each with the last attempt that this covers. A pool that has given a node up does
    /// not hear its reply, and sends later attempts through another.
    declined: BTreeMap<(u64, u64), u32>,
}

impl History {
    /// `None` if the way leads through a row that no node of this cluster has proposed, such as a restored one.
    fn builds_on(&self, mut ballot: Ballot, earlier: Ballot) -> Option<bool> {
        while ballot > earlier {
            match self.parents.get(&ballot)?.filter(|parent| *parent < ballot) {
                Some(parent) => ballot = parent,
                None => return Some(false),
            }
        }
        Some(ballot == earlier)
    }

    fn check_includes(&self, proposal: Ballot, chosen: Ballot) -> Result<(), String> {
        match self.builds_on(proposal, chosen) {
            Some(false) if self.last_deletion < Some(chosen) => {
                Err(format!("proposal {} does not build on {}, which is chosen", proposal.stamp, chosen.stamp))
            }
            _ => Ok(()),
        }
    }

    fn note_proposed(&mut self, ballot: Ballot, parent: Option<Ballot>, is_deletion: bool) -> Result<(), String> {
        self.parents.insert(ballot, parent);
        let checked =
            self.chosen.range(..ballot).next_back().map_or(Ok(()), |chosen| self.check_includes(ballot, *chosen));
        self.last_deletion = self.last_deletion.max(is_deletion.then_some(ballot));
        checked
    }

    /// A proposal under a promise below `closed` is on all replicas, or can never be stored. So it counts only once it is chosen.
    fn note_chosen(&mut self, ballot: Ballot, closed: u64) -> Result<(), String> {
        self.chosen.insert(ballot);
        if let Some(lower) = self.chosen.range(..ballot).next_back() {
            self.check_includes(ballot, *lower)?;
        }
        let higher = self.parents.range((Bound::Excluded(ballot), Bound::Unbounded)).map(|(proposal, _)| proposal);
        let mut live = higher.filter(|proposal| proposal.promise.time >= closed || self.chosen.contains(proposal));
        live.try_for_each(|proposal| self.check_includes(*proposal, ballot))
    }

    fn check_declined(&self) -> Result<(), String> {
        let Some(chosen) = self.chosen.last() else { return Ok(()) };
        let mut proposals = self.declined.iter().flat_map(|(request, last)| {
            let applied = self.applied.get(request).into_iter().flatten();
            applied.filter(move |(_, attempt)| attempt <= last).map(|(proposal, _)| proposal)
        });
        match proposals.find(|proposal| self.builds_on(*chosen, **proposal) == Some(true)) {
            Some(proposal) => Err(format!("{} has applied it", proposal.stamp)),
            None => Ok(()),
        }
    }

    fn note_applied(&mut self, ballot: Ballot, id: &RequestId) -> Result<(), String> {
        let mut ballots = self.applied.remove(&(id.origin, id.number)).unwrap_or_default();
        let first =
            ballots.iter().map(|(earlier, _)| *earlier).find(|earlier| self.builds_on(ballot, *earlier) == Some(true));
        ballots.push((ballot, id.attempt));
        self.applied.insert((id.origin, id.number), ballots);
        match first {
            Some(first) => Err(format!("{} repeats the write of {}", ballot.stamp, first.stamp)),
            None if ballot.stamp.time > id.deadline => Err(format!("{} is past the write's deadline", ballot.stamp)),
            None => Ok(()),
        }
    }
}

impl Replica {
    fn check_proposals(&self, name: &'static str, check: impl FnOnce(&mut Keyspace) -> Result<(), String>) {
        invariant(name, || {
            let Some(proposals) = observer::of_run::<Proposals>() else { return Ok(()) };
            let mut known = proposals.0.lock();
            let of = (self.placement.cluster(), self.placement.keyspace());
            known.as_mut().map_or(Ok(()), |known| check(known.entry(of).or_default()))
        });
    }

    fn check_history(&self, name: &'static str, key: &[u8], check: impl FnOnce(&mut History) -> Result<(), String>) {
        self.check_proposals(name, |keyspace| {
            check(keyspace.keys.entry(key.to_vec()).or_default())
                .map_err(|what| format!("{}: {what}", key.escape_ascii()))
        });
    }

    /// A majority has promised this node the partition of `key`.
    pub(crate) fn check_claimed(&self, key: &[u8], promised: Ballot) {
        self.check_proposals("a partition promise is won once", |keyspace| {
            match keyspace.won.insert((self.placement.partition_of(key), promised)) {
                true => Ok(()),
                false => Err(format!("{} was won before", promised.stamp)),
            }
        });
    }

    /// This node is about to propose `row` in place of `parent`. `applied` lists the requests that it applies.
    pub(crate) fn check_proposed(
        &self,
        key: &[u8],
        (row, parent): (&ReadRow, Option<&ReadRow>),
        mut applied: impl Iterator<Item = RequestId>,
    ) {
        self.check_proposals("a proposal relies on a promise of its own epoch", |keyspace| {
            let promised = Ballot::of(row).partition_promise().map(|stamp| Ballot::new(row.epoch(), stamp));
            match promised.filter(|promised| !keyspace.won.contains(&(self.placement.partition_of(key), *promised))) {
                Some(Ballot { stamp, epoch, .. }) => Err(format!("no majority has promised {stamp} in epoch {epoch}")),
                None => Ok(()),
            }
        });
        self.check_history(BUILDS_ON_CHOSEN, key, |history| {
            history.note_proposed(Ballot::of(row), parent.map(Ballot::of), row.deleted_at().is_some())
        });
        self.check_history("a write is applied once, and before its deadline", key, |history| {
            applied.try_for_each(|id| history.note_applied(Ballot::of(row), &id))
        });
    }

    /// A majority has voted for `row`.
    pub(crate) fn check_chosen(&self, key: &[u8], row: &ReadRow) {
        self.check_proposals(BUILDS_ON_CHOSEN, |keyspace| {
            let closed = keyspace.closed.get(&self.placement.partition_of(key)).copied().unwrap_or(0);
            let history = keyspace.keys.entry(key.to_vec()).or_default();
            history.note_chosen(Ballot::of(row), closed).map_err(|what| format!("{}: {what}", key.escape_ascii()))
        });
        self.check_history(STAYS_DECLINED, key, |history| history.check_declined());
    }

    /// This replica is about to remove a promise because it is below the closed GC watermark.
    pub(crate) fn note_promise_expired(&self, partition: PartitionId, closed: u64) {
        self.check_proposals(BUILDS_ON_CHOSEN, |keyspace| {
            let known = keyspace.closed.entry(partition).or_default();
            *known = closed.max(*known);
            Ok(())
        });
    }

    /// This node is about to tell its client that a write was not applied.
    pub(crate) fn check_declined(&self, key: &[u8], id: &RequestId) {
        self.check_history(STAYS_DECLINED, key, |history| {
            let last = history.declined.entry((id.origin, id.number)).or_default();
            *last = (id.attempt | (RequestId::ATTEMPTS_OF_NODE - 1)).max(*last);
            history.check_declined()
        });
    }
}

const BUILDS_ON_CHOSEN: &str = "every higher ballot builds on a chosen row";
const STAYS_DECLINED: &str = "a write that was reported as not applied is in no chosen row";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::versioning::Stamp;
    use crate::world::NodeId;

    fn ballot(time: u64) -> Ballot {
        Ballot::new(1, Stamp { time, node: NodeId(1) })
    }

    /// 7 builds on 4, and 12 on `parent`.
    fn history(parent: u64) -> History {
        let parents = [(4, None), (7, Some(4)), (12, Some(parent))];
        History {
            parents: parents.map(|(time, parent)| (ballot(time), parent.map(ballot))).into(),
            ..History::default()
        }
    }

    #[test]
    fn a_fork_is_found_whether_the_row_is_chosen_before_or_after_it() {
        assert!(history(4).note_chosen(ballot(7), 0).is_err());
        let mut history = history(7);
        assert_eq!(history.note_chosen(ballot(7), 0), Ok(()));
        assert_eq!(history.note_proposed(ballot(6), Some(ballot(4)), false), Ok(()), "a lower ballot cannot win");
        assert!(history.note_proposed(ballot(13), Some(ballot(4)), false).is_err());
        assert_eq!(history.note_proposed(ballot(14), Some(ballot(12)), true), Ok(()));
        assert_eq!(history.note_proposed(ballot(15), None, false), Ok(()), "the tombstone may have been purged");
    }

    #[test]
    fn a_proposal_below_the_closed_watermark_is_a_fork_only_if_it_is_chosen() {
        assert!(history(4).note_chosen(ballot(7), 12).is_err());
        for [first, second] in [[7, 12], [12, 7]] {
            let mut history = history(4);
            assert_eq!(history.note_chosen(ballot(first), 13), Ok(()));
            assert!(history.note_chosen(ballot(second), 13).is_err());
        }
    }

    #[test]
    fn a_declined_write_may_be_only_on_a_branch_that_was_not_chosen() {
        for (parent, is_allowed) in [(4, true), (7, false)] {
            let mut history =
                History { declined: [((0, 0), 0)].into(), chosen: [ballot(12)].into(), ..history(parent) };
            history.applied.insert((0, 0), vec![(ballot(7), 0)]);
            assert_eq!(history.check_declined().is_ok(), is_allowed);
        }
    }

    #[test]
    fn a_write_may_be_proposed_again_only_on_another_branch_and_in_time() {
        let id = RequestId { deadline: 12, ..RequestId::default() };
        for (parent, is_allowed) in [(4, true), (7, false)] {
            let mut history = history(parent);
            assert_eq!(history.note_applied(ballot(7), &id), Ok(()));
            assert_eq!(history.note_applied(ballot(12), &id).is_ok(), is_allowed);
        }
        assert!(history(4).note_applied(ballot(12), &RequestId { deadline: 11, ..id }).is_err());
    }
}
