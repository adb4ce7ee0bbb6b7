//! The CASPaxos acceptor: decides what a replica may promise and accept, given its last promise and its row.
//!
//! ```text
//!   promised 4, 9@n1   prepare 4, 7@n2 ─▶ refused: 9@n1 is ahead      accept 4, 9@n1 ─▶ stored, and the promise is kept
//!                      prepare 4, 12@n2 ▶ promised                    accept 4, 9@n1 ─▶ refused: 12@n2 is ahead
//!
//!   holds 4, 5@n3, promised 4, 9@n1, then repair delivers 4, 7@n2: stored, but not a vote, because n1 was sent 5@n3
//! ```
//!
//! A promise for the partition counts as if each of its keys had been prepared with it. It is written down for a key only when repair
//! replaces that key's row, because `told` can no longer be derived afterwards.

use super::Ballot;
use stormglass_model::versioning::Stamp;

/// A promise to accept nothing below a ballot.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) struct Promise {
    pub ballot: Ballot,
    /// The ballot of the row returned to the proposer; the lowest one if several proposers are outstanding.
    pub told: Option<Ballot>,
}

/// A replica's acceptor state for one key.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Acceptor {
    /// The highest promise in any epoch.
    pub promised: Option<Promise>,
    /// The ballot of its row.
    pub held: Option<Ballot>,
}

/// A higher ballot exists. The proposer must exceed this stamp.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Refused(pub Stamp);

impl Acceptor {
    /// The state that results from also honouring the partition's promise.
    pub(crate) fn under(self, partition: Option<Ballot>) -> Self {
        let highest = self.promised.map(|promise| promise.ballot).max(self.held);
        match partition.filter(|ballot| Some(*ballot) > highest) {
            Some(ballot) => Self { promised: Some(Promise { ballot, told: self.told(ballot.epoch) }), ..self },
            None => self,
        }
    }

    /// Checks that the partition may be promised to `ballot`, and that this key has nothing higher. Returns `false` if it already is.
    /// The proposer's first request must find a lower promise, or a restarted node could use one twice.
    pub(crate) fn claim(self, partition: Option<Ballot>, ballot: Ballot, is_first: bool) -> Result<bool, Refused> {
        if let Some(promised) = partition.filter(|promised| *promised > ballot || (is_first && *promised == ballot)) {
            return Err(Refused(promised.stamp));
        }
        let highest = self.promised.map(|promise| promise.ballot).max(self.held);
        match highest.filter(|ahead| (ahead.epoch, ahead.promise) > (ballot.epoch, ballot.promise)) {
            Some(ahead) => Err(Refused(ahead.stamp)),
            None => Ok(partition != Some(ballot)),
        }
    }

    /// The promise to store for this key when repair replaces its row with one at `ballot`, if any.
    pub(crate) fn before_repair(self, partition: Option<Ballot>, ballot: Ballot) -> Option<Promise> {
        let partition = partition.filter(|promised| promised.epoch == ballot.epoch && *promised > ballot);
        self.under(partition).promised.filter(|promise| Some(*promise) != self.promised)
    }

    /// Promises to accept nothing below `ballot`. No ballot is promised twice, because a node whose clock stepped back might reuse it for
    /// another value.
    pub(crate) fn prepare(self, ballot: Ballot) -> Result<Promise, Refused> {
        let promised = self.promised.map(|promise| promise.ballot).filter(|promised| *promised >= ballot);
        // A key's stamps must increase across epochs too: versions and GC watermarks depend on it.
        let held = self.held.map(|held| held.stamp).filter(|held| *held >= ballot.stamp);
        if let Some(ahead) = promised.map(|promised| promised.stamp).max(held) {
            return Err(Refused(ahead));
        }
        Ok(Promise { ballot, told: self.told(ballot.epoch) })
    }

    /// Checks that a row may be accepted at `ballot`, with a promise of `next` to the same proposer. Returns `false` if already done.
    pub(crate) fn accept(self, ballot: Ballot, next: Option<Ballot>) -> Result<bool, Refused> {
        let promised = self.promised.map(|promise| promise.ballot);
        if self.held == Some(ballot) && self.votes(ballot.epoch) && (next.is_none() || promised == next) {
            return Ok(false);
        }
        let ahead = promised.max(self.held).filter(|ahead| *ahead > ballot);
        ahead.map_or(Ok(true), |ahead| Err(Refused(ahead.stamp)))
    }

    /// Whether the stored row counts as a vote in this epoch: every outstanding higher proposer has seen it.
    pub(crate) fn votes(self, epoch: u64) -> bool {
        self.outstanding(epoch).is_none_or(|promise| promise.told == self.held)
    }

    /// The lowest row that a new proposer, or an outstanding one, builds on.
    fn told(self, epoch: u64) -> Option<Ballot> {
        self.outstanding(epoch).map_or(self.held, |promise| promise.told.min(self.held))
    }

    /// The promise of this epoch, if it is above the stored row's ballot.
    fn outstanding(self, epoch: u64) -> Option<Promise> {
        self.promised.filter(|promise| promise.ballot.epoch == epoch && Some(promise.ballot) > self.held)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use stormglass_world::NodeId;

    fn ballot(epoch: u64, time: u64) -> Ballot {
        Ballot::new(epoch, Stamp { time, node: NodeId(1) })
    }

    fn acceptor(promised: Option<(Ballot, Option<Ballot>)>, held: Option<Ballot>) -> Acceptor {
        Acceptor { promised: promised.map(|(ballot, told)| Promise { ballot, told }), held }
    }

    fn refused<T>(time: u64) -> Result<T, Refused> {
        Err(Refused(ballot(0, time).stamp))
    }

    #[test]
    fn what_was_promised_is_kept_within_an_epoch() {
        let held = Some(ballot(4, 5));
        let acceptor = acceptor(Some((ballot(4, 9), held)), held);
        assert_eq!(acceptor.prepare(ballot(4, 9)), refused(9), "a ballot is promised once");
        assert_eq!(acceptor.prepare(ballot(4, 10)), Ok(Promise { ballot: ballot(4, 10), told: held }));
        assert_eq!((acceptor.accept(ballot(4, 9), None), acceptor.accept(ballot(4, 8), None)), (Ok(true), refused(9)));
        assert_eq!(acceptor.prepare(ballot(5, 7)), Ok(Promise { ballot: ballot(5, 7), told: held }));
        assert_eq!((acceptor.accept(ballot(5, 7), None), acceptor.prepare(ballot(5, 5))), (Ok(true), refused(5)));
    }

    #[test]
    fn a_repaired_row_is_not_a_vote_while_a_proposer_may_be_unaware_of_it() {
        let (told, came) = (Some(ballot(4, 5)), Some(ballot(4, 7)));
        let below = acceptor(Some((ballot(4, 9), told)), came);
        assert!(!below.votes(4) && below.votes(5) && acceptor(Some((ballot(4, 9), told)), told).votes(4));
        let next = below.prepare(ballot(4, 12)).unwrap();
        assert_eq!(next.told, told, "the first proposal may still reach other acceptors");
        assert!(!Acceptor { promised: Some(next), held: came }.votes(4));
        let beyond = acceptor(Some((ballot(4, 9), told)), Some(ballot(4, 10)));
        assert!(beyond.votes(4));
        assert_eq!(beyond.prepare(ballot(4, 12)).unwrap().told, Some(ballot(4, 10)));
        assert_eq!((beyond.accept(ballot(4, 10), None), beyond.accept(ballot(4, 9), None)), (Ok(false), refused(10)));
        assert_eq!(below.accept(ballot(4, 7), None), refused(9));
    }

    #[test]
    fn a_proposer_that_asks_again_gets_the_same_answer() {
        let (row, next) = (Some(ballot(4, 5)), Some(ballot(4, 6)));
        let accepted = acceptor(Some((ballot(4, 6), row)), row);
        assert_eq!((accepted.accept(ballot(4, 5), next), accepted.accept(ballot(4, 5), None)), (Ok(false), Ok(false)));
        let other = acceptor(Some((ballot(4, 9), row)), row);
        assert_eq!(other.accept(ballot(4, 5), next), refused(9), "the next ballot belongs to another proposer");
        assert_eq!(acceptor(None, row).accept(ballot(4, 5), next), Ok(true));
    }
}
