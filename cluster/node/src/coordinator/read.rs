//! The read state machine: which version to return, and which replicas must hold it first.
//!
//! ```text
//!   ask     ──R responses──▶ newest of them ──held by max(majority, N - R + 1)?──▶ yes: return it
//!                                              no: write it back to every replica not known to hold it,
//!                                                  wait until that many do, then return it
//! ```
//!
//! The write-back (ABD, Attiya, Bar-Noy and Dolev 1995) makes quorum reads linearizable: a version is on a majority before it is
//! returned, so no later quorum read can miss it. It is also needed when the responding replicas agree but are too few. Levels below a
//! majority give no such guarantee and return immediately. Replicas that respond late with a stale version are repaired after the reply.

use std::collections::{BTreeMap, BTreeSet};

use super::write::join;
use super::{ConsistencyReport, Counted, Said, majority};
use crate::outcome::{Cause, Error, ErrorCode};
use crate::versioning::{Merged, ReadRow, Stamp, covers, merge};
use crate::world::NodeId;

/// The next action of a read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum ReadStep {
    /// Store this row on these replicas, and report each with `on_stored`.
    WriteBack { row: ReadRow, to: Vec<NodeId> },
    /// Return this.
    Answer(Option<ReadRow>),
    /// Return this error.
    Fail(Error),
}

#[derive(Debug, PartialEq, Eq)]
enum Phase {
    Gathering,
    WritingBack,
    Decided,
}

/// A replica's response: the whole row if it has siblings to merge, otherwise only the version.
#[derive(Debug)]
enum Held {
    Version(Stamp),
    Row(Box<ReadRow>),
}

impl Held {
    fn of(row: &ReadRow) -> Self {
        if row.siblings.is_some() { Self::Row(Box::new(row.clone())) } else { Self::Version(row.row.stamp) }
    }

    fn covers(&self, row: &ReadRow) -> bool {
        match self {
            Self::Version(stamp) => *stamp >= row.row.stamp,
            Self::Row(held) => covers(held, row),
        }
    }
}

/// One read in progress.
#[derive(Debug)]
pub(crate) struct ReadOperation {
    pub(super) report: ConsistencyReport,
    /// A newer epoch reported by a replica.
    pub(super) newer_epoch: Option<u64>,
    /// The replicas that count toward the quorum.
    counted: Counted,
    phase: Phase,
    held: BTreeMap<NodeId, Option<Held>>,
    refused: BTreeMap<NodeId, Error>,
    newest: Option<ReadRow>,
    /// The newest version that the client has seen.
    token: Option<Stamp>,
    /// Replicas that have stored `newest`, or something newer, since they answered.
    stored: BTreeSet<NodeId>,
    /// Replicas that were asked to store the newest row before the reply.
    written_back: BTreeSet<NodeId>,
    /// Replicas that refused the write-back.
    not_stored: BTreeSet<NodeId>,
}

impl ReadOperation {
    pub(super) fn new(report: ConsistencyReport, counted: impl Into<Counted>) -> Self {
        assert!(report.required >= 1 && report.required <= report.answers.len(), "unsatisfiable consistency level");
        Self {
            report,
            newer_epoch: None,
            counted: counted.into(),
            phase: Phase::Gathering,
            held: BTreeMap::new(),
            refused: BTreeMap::new(),
            newest: None,
            token: None,
            stored: BTreeSet::new(),
            written_back: BTreeSet::new(),
            not_stored: BTreeSet::new(),
        }
    }

    /// Sets the client's session token.
    pub(super) fn after(self, token: Option<Stamp>) -> Self {
        Self { token, ..self }
    }

    /// Whether the result is at least as new as the session token, or all replicas have responded.
    fn is_recent(&self) -> bool {
        stamp_of(self.newest.as_ref()) >= self.token || self.held.len() == self.report.answers.len()
    }

    fn is_read(&self) -> bool {
        self.counted.is_read(|node| self.held.contains_key(&node), self.report.required)
    }

    /// The encoded size of the newest row.
    pub(super) fn newest_bytes(&self) -> usize {
        self.newest.as_ref().map_or(0, |row| row.stored.len())
    }

    /// How many replicas must hold a version before a read that asks `required` of `replication` may return it.
    pub(crate) fn holders_required(replication: usize, required: usize) -> usize {
        if required >= majority(replication) { majority(replication).max(replication - required + 1) } else { 1 }
    }

    /// Whether a replica is known to hold the chosen version or a newer one. If the key is absent, any response qualifies.
    fn holds(&self, node: NodeId) -> bool {
        let covers_newest = |held: &Option<Held>| match (&self.newest, held) {
            (None, _) => true,
            (Some(newest), Some(held)) => held.covers(newest),
            (Some(_), None) => false,
        };
        self.stored.contains(&node) || self.held.get(&node).is_some_and(covers_newest)
    }

    /// Handles one replica's row or refusal. Duplicate responses are ignored.
    pub(super) fn on_answer(
        &mut self,
        from: NodeId,
        answer: Result<Option<ReadRow>, Error>,
        after_micros: u64,
    ) -> Option<ReadStep> {
        if !self.report.answers.contains_key(&from) || self.held.contains_key(&from) || self.refused.contains_key(&from)
        {
            return None;
        }
        if self.phase != Phase::Decided {
            let said = match &answer {
                Ok(_) if !self.counted.serves(from) => {
                    Said::Refused("the replica is being rebuilt and does not serve reads yet".to_string())
                }
                Ok(row) => Said::Holds(stamp_of(row.as_ref())),
                Err(error) => Said::refusal(error),
            };
            self.report.note(from, said, after_micros);
        }
        match answer {
            Ok(row) => self.on_row(from, row),
            Err(error) => self.on_refusal(from, error),
        }
    }

    fn on_row(&mut self, from: NodeId, row: Option<ReadRow>) -> Option<ReadStep> {
        self.held.insert(from, row.as_ref().map(Held::of));
        match self.phase {
            Phase::Gathering => {
                if let Some(row) = row.filter(|_| self.counted.serves(from)) {
                    match merge(self.newest.as_ref(), &row, 0) {
                        Merged::Held => {}
                        Merged::Incoming => self.newest = Some(row),
                        Merged::Both(both) => self.newest = Some(both),
                    }
                }
                let is_enough = self.is_read() && self.is_recent();
                if is_enough { self.gathered() } else { self.in_vain() }
            }
            // A late response may show that this replica needs no write-back. It does not change the result.
            Phase::WritingBack => self.confirmed(),
            Phase::Decided => None,
        }
    }

    fn gathered(&mut self) -> Option<ReadStep> {
        self.phase = Phase::WritingBack;
        if let Some(answer) = self.confirmed() {
            return Some(answer);
        }
        // An absent key cannot be written back, but the next replica set must still confirm that it has not taken over.
        let row = self.newest.clone()?;
        let to: Vec<NodeId> = self
            .report
            .answers
            .keys()
            .copied()
            .filter(|node| self.counted.counts(*node) && !self.holds(*node))
            .collect();
        self.written_back.extend(&to);
        Some(ReadStep::WriteBack { row, to })
    }

    /// A replica stored the row that was written back (or holds a newer one).
    pub(super) fn on_stored(&mut self, from: NodeId) -> Option<ReadStep> {
        if self.phase != Phase::WritingBack || !self.report.answers.contains_key(&from) {
            return None;
        }
        if !self.holds(from) {
            self.report.note_repaired(from);
        }
        self.stored.insert(from);
        self.confirmed()
    }

    /// A replica did not store the row that was written back.
    pub(super) fn on_not_stored(&mut self, from: NodeId, cause: Option<Cause>) -> Option<ReadStep> {
        if self.phase != Phase::WritingBack || self.holds(from) || !self.report.answers.contains_key(&from) {
            return None;
        }
        self.not_stored.insert(from);
        if self.counted.is_held(|node| !self.not_stored.contains(&node), self.report.required) {
            return None;
        }
        self.phase = Phase::Decided;
        let required = self.must_hold();
        let refused = join(&self.not_stored.iter().copied().collect::<Vec<_>>());
        let reason = format!("the newest version must be on {required} replicas, but {refused} cannot store it");
        Some(ReadStep::Fail(Error::not_applied(ErrorCode::Unavailable, reason).with_cause(cause)))
    }

    fn confirmed(&mut self) -> Option<ReadStep> {
        if !self.counted.is_held(|node| self.holds(node), self.report.required) {
            return None;
        }
        self.phase = Phase::Decided;
        Some(ReadStep::Answer(self.chosen()))
    }

    fn on_refusal(&mut self, from: NodeId, error: Error) -> Option<ReadStep> {
        let cause = error.cause;
        self.refused.insert(from, error);
        if self.phase == Phase::WritingBack && self.newest.is_none() {
            return self.on_not_stored(from, cause);
        }
        if self.phase == Phase::Gathering { self.in_vain() } else { None }
    }

    /// Fails the read if too few replicas can still respond.
    fn in_vain(&mut self) -> Option<ReadStep> {
        let has_spoken = |node: &NodeId| {
            self.refused.contains_key(node) || (self.held.contains_key(node) && !self.counted.serves(*node))
        };
        let counted = self.report.answers.keys().filter(|node| self.counted.counts(**node));
        let can_still_answer = counted.filter(|node| !has_spoken(node)).count();
        if can_still_answer >= self.report.required && self.awaits_answers() {
            return None;
        }
        self.phase = Phase::Decided;
        if can_still_answer >= self.report.required && !self.is_read() {
            return Some(ReadStep::Fail(Error::not_applied(ErrorCode::Unavailable, self.counted.transfer_obstacle())));
        }
        if can_still_answer >= self.report.required {
            let others = join(&self.refused.keys().copied().collect::<Vec<_>>());
            let reason = format!(
                "no responding replica has the version that this session has seen, and {others} rejected the read; \
                 try again, or read without a session"
            );
            return Some(ReadStep::Fail(Error::not_applied(ErrorCode::Unavailable, reason)));
        }
        let refusals = self.refused.iter().map(|(node, error)| super::refusal_by(*node, &error.message));
        let cause = self.refused.values().filter_map(|error| error.cause).max();
        let filling = self.held.keys().filter(|node| !self.counted.serves(**node));
        let reasons: Vec<String> =
            refusals.chain(filling.map(|node| format!("{node}: the replica is being rebuilt"))).collect();
        let required = self.report.required;
        let reason =
            format!("only {can_still_answer} of {required} required replicas can respond; {}", reasons.join("; "));
        Some(ReadStep::Fail(Error::not_applied(ErrorCode::Unavailable, reason).with_cause(cause)))
    }

    /// Fails the read with a timeout.
    pub(super) fn on_deadline(&mut self) -> Error {
        let reason = match self.phase {
            Phase::WritingBack => format!(
                "read repair timed out: the newest version is on {} of the {} replicas that must store it before \
                 it is returned",
                self.report.answers.keys().filter(|node| self.counted.counts(**node) && self.holds(**node)).count(),
                self.must_hold()
            ),
            _ if self.is_read() && self.report.silent().is_empty() => {
                "timed out: the replies came too late".to_string()
            }
            _ => {
                let silent = join(&self.report.silent());
                let answered = self.held.keys().filter(|node| self.counted.counts(**node)).count();
                if self.is_read() {
                    return self.not_recent(&silent);
                }
                if answered >= self.report.required {
                    self.phase = Phase::Decided;
                    return Error::unknown(ErrorCode::Timeout, self.counted.transfer_obstacle());
                }
                format!(
                    "timed out: {answered} of {} replicas responded, no response from {silent}",
                    self.report.required
                )
            }
        };
        self.phase = Phase::Decided;
        Error::unknown(ErrorCode::Timeout, format!("{reason}; try again, or lower the consistency level"))
    }

    fn not_recent(&mut self, silent: &str) -> Error {
        self.phase = Phase::Decided;
        let reason = format!(
            "no response from {silent}, and no other replica has the version that this session has seen; try again"
        );
        Error::unknown(ErrorCode::Timeout, reason)
    }

    /// Aborts the attempt because a replica is in a newer epoch, where these responses do not count.
    pub(super) fn on_newer_epoch(&mut self, epoch: u64) -> Error {
        self.phase = Phase::Decided;
        self.newer_epoch = Some(epoch);
        let reason = format!("the coordinator has not received epoch {epoch} yet; try again");
        Error::not_applied(ErrorCode::Unavailable, reason)
    }

    fn must_hold(&self) -> usize {
        Self::holders_required(self.counted.quorum().size(), self.report.required)
    }

    /// Whether some replica has neither answered nor refused.
    fn awaits_answers(&self) -> bool {
        self.held.len() + self.refused.len() < self.report.answers.len()
    }

    /// The replicas that have neither answered nor refused.
    pub(super) fn awaited(&self) -> impl Iterator<Item = NodeId> {
        let has_spoken = |node: &NodeId| self.held.contains_key(node) || self.refused.contains_key(node);
        self.report.answers.keys().copied().filter(move |node| !has_spoken(node))
    }

    /// The row to repair `from` with, when it answered with something older than what the read returned.
    pub(super) fn repair_of(&self, from: NodeId) -> Option<&ReadRow> {
        let held = self.held.get(&from)?;
        let has_it = |row: &ReadRow| held.as_ref().is_some_and(|held| held.covers(row));
        // A local-quorum read leaves other data centres to anti-entropy repair.
        let is_ours = self.counted.counts(from) && !self.written_back.contains(&from);
        self.newest.as_ref().filter(|row| is_ours && !has_it(row))
    }

    /// The replicas that responded with a stale version and have not been repaired.
    pub(super) fn stale(&self) -> Vec<NodeId> {
        self.held.keys().copied().filter(|node| self.repair_of(*node).is_some()).collect()
    }

    fn chosen(&self) -> Option<ReadRow> {
        self.newest.clone()
    }
}

fn stamp_of(row: Option<&ReadRow>) -> Option<Stamp> {
    row.map(|row| row.row.stamp)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use bytes::Bytes;

    use super::*;
    use crate::coordinator::Level;
    use crate::replica_set::NewDisk;
    use crate::ring::{PartitionId, Placement};
    use crate::versioning::Row;

    fn operation(replicas: u16, level: Level) -> ReadOperation {
        let nodes: Vec<NodeId> = (1..=replicas).map(NodeId).collect();
        let required = level.required(nodes.len()).unwrap();
        let placement = Placement::new(1, &nodes, nodes.len(), 8).unwrap();
        let report = ConsistencyReport::new(NodeId(1), level, required, &nodes);
        ReadOperation::new(report, placement.configuration(PartitionId(0)))
    }

    fn row(time: u64) -> Row {
        Row { stamp: Stamp { time, node: NodeId(1) }, value: None }
    }

    fn held(time: u64) -> ReadRow {
        ReadRow::decode(row(time).encode()).unwrap()
    }

    #[test]
    fn agreeing_quorums_answer_at_once() {
        let mut read = operation(3, Level::Quorum);
        assert_eq!(read.on_answer(NodeId(1), Ok(Some(held(5))), 1), None);
        assert_eq!(read.on_answer(NodeId(2), Ok(Some(held(5))), 2), Some(ReadStep::Answer(Some(held(5)))));
    }

    #[test]
    fn a_version_that_only_one_replica_holds_is_written_back_before_it_is_returned() {
        let mut read = operation(3, Level::Quorum);
        read.on_answer(NodeId(1), Ok(Some(held(5))), 1);
        let step = read.on_answer(NodeId(2), Ok(Some(held(9))), 2);
        assert_eq!(step, Some(ReadStep::WriteBack { row: held(9), to: vec![NodeId(1), NodeId(3)] }));
        assert_eq!(read.on_stored(NodeId(1)), Some(ReadStep::Answer(Some(held(9)))));
        assert_eq!(read.report.repaired(), [NodeId(1)]);
    }

    #[test]
    fn a_late_answer_with_the_newest_version_takes_the_place_of_a_write_back() {
        let mut read = operation(3, Level::Quorum);
        read.on_answer(NodeId(1), Ok(None), 1);
        read.on_answer(NodeId(2), Ok(Some(held(9))), 2);
        assert_eq!(read.on_answer(NodeId(3), Ok(Some(held(9))), 3), Some(ReadStep::Answer(Some(held(9)))));
        assert!(read.report.repaired().is_empty());
    }

    #[test]
    fn agreement_of_too_few_is_not_enough_when_reads_ask_fewer_than_writes_reach() {
        // N = 5, R = 3: three replicas agree, and three must store the version.
        let mut read = operation(5, Level::Quorum);
        read.on_answer(NodeId(1), Ok(Some(held(5))), 1);
        read.on_answer(NodeId(2), Ok(Some(held(5))), 1);
        assert_eq!(
            read.on_answer(NodeId(3), Ok(Some(held(4))), 1),
            Some(ReadStep::WriteBack { row: held(5), to: vec![NodeId(3), NodeId(4), NodeId(5)] })
        );
        assert_eq!(read.on_stored(NodeId(5)), Some(ReadStep::Answer(Some(held(5)))));
    }

    #[test]
    fn one_returns_what_it_got_and_repairs_later() {
        let mut read = operation(3, Level::ONE);
        assert_eq!(read.on_answer(NodeId(1), Ok(Some(held(5))), 1), Some(ReadStep::Answer(Some(held(5)))));
        assert_eq!(read.on_answer(NodeId(2), Ok(Some(held(4))), 2), None);
        assert_eq!(read.on_answer(NodeId(3), Ok(Some(held(7))), 2), None);
        assert_eq!(read.repair_of(NodeId(2)), Some(&held(5)));
        assert_eq!(read.repair_of(NodeId(3)), None);
        assert_eq!(read.stale(), [NodeId(2)]);
    }

    #[test]
    fn a_session_read_waits_while_a_replica_may_have_the_version_it_has_seen() {
        let seen = Some(row(7).stamp);
        let mut read = operation(3, Level::ONE).after(seen);
        assert_eq!(read.on_answer(NodeId(1), Ok(Some(held(5))), 1), None);
        assert_eq!(read.on_answer(NodeId(2), Ok(Some(held(7))), 1), Some(ReadStep::Answer(Some(held(7)))));

        let mut nobody = operation(3, Level::ONE).after(seen);
        assert_eq!((1..3).find_map(|node| nobody.on_answer(NodeId(node), Ok(None), 1)), None);
        assert_eq!(nobody.on_answer(NodeId(3), Ok(None), 1), Some(ReadStep::Answer(None)), "the tombstone was purged");

        let mut refused = operation(3, Level::ONE).after(seen);
        assert_eq!((1..3).find_map(|node| refused.on_answer(NodeId(node), Ok(Some(held(5))), 1)), None);
        let last = refused.on_answer(NodeId(3), Err(Error::not_applied(ErrorCode::Unavailable, "no")), 1);
        assert_matches!(last, Some(ReadStep::Fail(failure)) if !failure.is_unknown());
    }

    #[test]
    fn absence_needs_no_write_back() {
        let mut read = operation(3, Level::Quorum);
        read.on_answer(NodeId(1), Ok(None), 1);
        assert_eq!(read.on_answer(NodeId(3), Ok(None), 1), Some(ReadStep::Answer(None)));
    }

    #[test]
    fn a_read_fails_when_too_many_refuse_and_goes_on_when_enough_are_left() {
        let mut read = operation(3, Level::Quorum);
        assert_eq!(read.on_answer(NodeId(1), Err(Error::not_applied(ErrorCode::Unavailable, "poisoned")), 1), None);
        let step = read.on_answer(NodeId(2), Err(Error::not_applied(ErrorCode::Unavailable, "poisoned")), 1);
        assert!(
            matches!(step, Some(ReadStep::Fail(failure)) if !failure.is_unknown() && failure.message.contains("n1: poisoned"))
        );
    }

    #[test]
    fn a_read_fails_at_once_when_too_few_replicas_can_take_the_write_back() {
        let mut read = operation(3, Level::Quorum);
        read.on_answer(NodeId(1), Ok(Some(held(5))), 1);
        read.on_answer(NodeId(2), Ok(Some(held(9))), 2);
        assert_eq!(read.on_not_stored(NodeId(1), None), None);
        assert_matches!(read.on_not_stored(NodeId(3), None), Some(ReadStep::Fail(failure)) if !failure.is_unknown());
    }

    #[test]
    fn a_rebuilding_replica_does_not_count_toward_a_write_back() {
        let nodes = [NodeId(1), NodeId(2), NodeId(3)];
        let mut read = operation(3, Level::Quorum);
        let filling = BTreeMap::from([(NodeId(1), NewDisk { disk: 9, instead_of: 1 })]);
        let placement = Placement::new(1, &nodes, 3, 8).unwrap().with_new_disks(filling);
        read.counted = placement.configuration(PartitionId(0)).into();
        read.on_answer(NodeId(1), Err(Error::not_applied(ErrorCode::Unavailable, "the replica is being rebuilt")), 1);
        read.on_answer(NodeId(2), Ok(Some(held(5))), 1);
        assert_matches!(read.on_answer(NodeId(3), Ok(None), 1), Some(ReadStep::WriteBack { .. }));
        assert_eq!(read.on_stored(NodeId(1)), None, "a rebuilding replica does not count toward the quorum");
        assert_eq!(read.on_stored(NodeId(3)), Some(ReadStep::Answer(Some(held(5)))));
    }

    #[test]
    fn during_a_rebalance_the_new_replicas_confirm_every_read_even_of_an_absent_key() {
        let nodes = [1, 2, 3, 4].map(NodeId);
        let moving = |required| {
            let placement = Placement::new(1, &nodes[..3], 3, 4).unwrap();
            let owners = placement.owners().to_vec();
            let moving = BTreeMap::from([(PartitionId(0), NodeId(4))]);
            let arrangement = crate::ring::Arrangement { owners, moving, ..Default::default() };
            let placement = Placement::new(1, &nodes, 3, 4).unwrap().arranged(arrangement).unwrap();
            let concerned = placement.concerned(PartitionId(0)).into_owned();
            let [first, second] = [0, 1].map(|place| placement.replicas(PartitionId(0))[place]);
            let stays = |node: NodeId| placement.next_replicas(PartitionId(0)).contains(&node);
            assert!(concerned.len() == 4 && !stays(first) && stays(second));
            let report = ConsistencyReport::new(NodeId(1), Level::Quorum, required, &concerned);
            (ReadOperation::new(report, placement.configuration(PartitionId(0))), first, second)
        };
        let (mut read, leaves, stays) = moving(2);
        assert_eq!(read.on_answer(leaves, Ok(None), 1), None);
        assert_eq!(read.on_answer(stays, Ok(None), 1), None, "only one of the new replicas has confirmed this epoch");
        assert_eq!(read.on_answer(NodeId(4), Ok(None), 1), Some(ReadStep::Answer(None)));

        let (mut read, leaves, stays) = moving(2);
        read.on_answer(NodeId(4), Ok(Some(held(9))), 1);
        read.on_answer(leaves, Ok(Some(held(5))), 1);
        // A new replica's row does not count toward the read quorum, but can be newer than the quorum's.
        assert_eq!(read.on_answer(stays, Ok(Some(held(5))), 1), Some(ReadStep::Answer(Some(held(5)))));
    }

    #[test]
    fn answers_that_arrive_twice_count_once() {
        let mut read = operation(3, Level::Quorum);
        assert_eq!(read.on_answer(NodeId(1), Ok(None), 1), None);
        assert_eq!(read.on_answer(NodeId(1), Ok(None), 1), None);
    }

    #[test]
    fn what_a_newer_version_put_into_a_row_is_written_back_with_it() {
        // Field 15, which this version does not know.
        let stored = Bytes::from([&row(9).encode()[..], &[0x78, 1]].concat());
        let mut read = operation(3, Level::Quorum);
        read.on_answer(NodeId(1), Ok(None), 1);
        let step = read.on_answer(NodeId(2), Ok(Some(ReadRow::decode(stored.clone()).unwrap())), 2);
        assert!(
            matches!(step, Some(ReadStep::WriteBack { row, .. }) if row.stored == stored && row.row == self::row(9))
        );
    }
}
