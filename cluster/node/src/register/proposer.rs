//! The CASPaxos proposer: counts the replicas' votes, finds the current value, and remembers what a request has proposed.
//!
//! ```text
//!   votes ─▶ Tally: quorum reached, or impossible?     newest row, chosen or not ─▶ batch::decide ─▶ a row to propose, or the result
//! ```
//!
//! Before a write is evaluated, the proposer looks for its receipt in the newest row. A write that has one was applied. An earlier
//! proposal without one never will be, once a higher ballot is accepted. A write without a request id has only the row's short history
//! to go by, so later writes can leave its outcome unknown.

use std::collections::BTreeMap;

use smallvec::SmallVec;
use stormglass_metadata::replica_set::Configuration;
use stormglass_model::versioning::{Applied, Holder, Intent, ReadRow, RequestId, Stamp, StoredChange, covers};
use stormglass_world::{NodeId, probe};

use super::{Ballot, Current, Effect, Rejection, Resolution, Update, Upkeep, Written};

/// The requested operation.
#[derive(Debug, Clone)]
pub(crate) enum Wanted {
    /// Read the current value.
    Read,
    /// Write or delete, depending on the current state.
    Change(Update),
    /// The same as the intent of a transaction.
    Stage(Holder, Update),
    Upkeep(Upkeep),
}

/// The row that a replica reports.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Vote {
    pub row: Option<ReadRow>,
    /// False while an outstanding proposer has seen a different row.
    pub is_vote: bool,
}

/// Counts granted and refused votes.
#[derive(Debug)]
pub(crate) struct Tally<'c> {
    configuration: &'c Configuration,
    /// The votes required in each replica set of the configuration.
    required: usize,
    given: SmallVec<NodeId, 8>,
    refused: SmallVec<NodeId, 8>,
}

/// The state of a tally.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Standing {
    Enough,
    Open,
    /// A quorum is no longer possible.
    InVain,
}

impl<'c> Tally<'c> {
    pub(crate) fn new(configuration: &'c Configuration, required: usize) -> Self {
        Self { configuration, required, given: SmallVec::new(), refused: SmallVec::new() }
    }

    /// Records a replica's first response. Later ones are ignored.
    pub(crate) fn note(&mut self, node: NodeId, is_given: bool) {
        if !self.given.contains(&node) && !self.refused.contains(&node) {
            if is_given { &mut self.given } else { &mut self.refused }.push(node);
        }
    }

    pub(crate) fn standing(&self) -> Standing {
        let written = |said: &dyn Fn(NodeId) -> bool| {
            self.configuration.is_written(self.configuration.by_nodes(said), self.required)
        };
        match () {
            () if written(&|node| self.given.contains(&node)) => Standing::Enough,
            () if written(&|node| !self.refused.contains(&node)) => Standing::Open,
            () => Standing::InVain,
        }
    }
}

/// One request for a key, over all its ballots.
#[derive(Debug, Clone)]
pub(crate) struct Proposer {
    pub wanted: Wanted,
    /// `None` for a read, a conversion, and before cluster version 4.
    pub id: Option<RequestId>,
    /// The fate of the transaction whose intent this request has met.
    pub resolution: Option<Resolution>,
    /// The stamps of proposed rows that a replica may have accepted, each with the result that it gives this request.
    sent: Vec<(Stamp, Ended)>,
}

/// The result of a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Ended {
    /// The state that was read.
    Holds(Current),
    /// The change was applied with this version. The value is the one before it, if the update returns that.
    Made(Stamp, Written),
    /// The condition failed against this state.
    Differs(Current),
    /// The change cannot be made to the current value.
    Rejected(Rejection),
    /// The request id was no longer valid in a ballot at this hybrid time. This says nothing about earlier proposals.
    Void(u64),
    /// What a read found. The fate of the intent decides which value counts.
    Covered(Current, Box<Intent>),
    /// A change has met an intent, or with `None` a full outbox, and must be proposed again.
    Blocked(Option<Holder>),
    /// The transaction holds the key in this state. A commit would write the rest.
    Staged(Current, Option<Box<(Stamp, Written)>>),
    /// The transaction's change cannot be made to this state.
    Unstaged(Current, Rejection),
    /// The transaction held the key, and has been aborted since.
    Lost,
    Changes(Vec<StoredChange>),
    /// An intent was resolved, or an outbox trimmed.
    Done,
}

impl Proposer {
    pub(crate) fn new(wanted: Wanted) -> Self {
        Self { wanted, id: None, resolution: None, sent: Vec::new() }
    }

    /// The intent to resolve before the request.
    pub(crate) fn resolves(&self) -> Option<Resolution> {
        if let Wanted::Upkeep(Upkeep::Resolve(resolution)) = self.wanted { Some(resolution) } else { self.resolution }
    }

    /// Whether a write may have been made.
    pub(crate) fn may_have_applied(&self) -> bool {
        !self.sent.is_empty() || self.is_repeated()
    }

    /// Whether another proposer may have the same request.
    pub(crate) fn is_repeated(&self) -> bool {
        self.id.is_some_and(|id| id.attempt > 0)
    }

    /// The result that a receipt stands for. If this proposer made it, it still knows a value that was too large to keep.
    pub(crate) fn result_of(&self, Applied { version, computed, warnings, .. }: Applied) -> Ended {
        let mut own = self.sent.iter().filter(|(_, ended)| matches!(ended, Ended::Made(made, _) if *made == version));
        match (own.next(), own.next()) {
            (Some((_, ended)), None) if computed.is_none() => ended.clone(),
            _ => Ended::Made(version, Written { value: computed, warnings }),
        }
    }

    /// Forgets a proposal that every replica has refused.
    pub(crate) fn retract(&mut self, stamp: Stamp) {
        self.sent.pop_if(|(sent, _)| *sent == stamp);
    }

    /// Whether to read before preparing. Reads and put-if-absent polls should not preempt other proposers.
    pub(crate) fn looks_first(&self) -> bool {
        use Wanted::{Change, Read};
        matches!(self.wanted, Read | Change(Update { is_poll: true, .. }) | Wanted::Upkeep(Upkeep::ReadOutbox(_)))
            && self.resolution.is_none()
    }

    /// The result if the chosen `row` settles the request without a proposal.
    pub(crate) fn seen(&self, row: Option<&ReadRow>) -> Option<Ended> {
        let current = Current::of(row);
        match (&self.wanted, row.and_then(ReadRow::intent).filter(|intent| intent.write.is_some())) {
            (Wanted::Read, None) => Some(Ended::Holds(current)),
            (Wanted::Read, Some(intent)) => Some(Ended::Covered(current, Box::new(intent.clone()))),
            (Wanted::Change(update), None) => {
                matches!(update.effect(&current), Effect::Differs).then_some(Ended::Differs(current))
            }
            (Wanted::Upkeep(Upkeep::ReadOutbox(feed)), _) => Some(Ended::Changes(
                row.map(|row| row.outbox(*feed).changes(current.value.as_ref())).unwrap_or_default(),
            )),
            _ => None,
        }
    }

    /// The newest row of all that replicas hold.
    pub(crate) fn newest(votes: &BTreeMap<NodeId, Option<Vote>>) -> Option<&ReadRow> {
        let rows = votes.values().filter_map(|vote| vote.as_ref()?.row.as_ref());
        rows.reduce(|newest, row| if covers(newest, row) { newest } else { row })
    }

    /// The newest reported row and whether it is chosen; `None` while further responses could change that.
    pub(crate) fn look(
        votes: &BTreeMap<NodeId, Option<Vote>>,
        (configuration, required): (&Configuration, usize),
        epoch: u64,
    ) -> Option<(Option<ReadRow>, bool)> {
        let newest = Self::newest(votes);
        let (mut heard, mut chosen) = (Tally::new(configuration, required), Tally::new(configuration, required));
        for (node, vote) in votes {
            heard.note(*node, vote.is_some());
            chosen.note(*node, vote.as_ref().is_some_and(|vote| is_for(vote, newest, epoch)));
        }
        let may_be_chosen = newest.is_none_or(|row| row.epoch() == epoch);
        match (heard.standing(), chosen.standing()) {
            (Standing::Open, _) => None,
            (_, Standing::Open) if may_be_chosen => None,
            (_, standing) => Some((newest.cloned(), standing == Standing::Enough)),
        }
    }

    /// The result of an earlier ballot that `newest` builds on. `Some(None)` if its history is too short to tell.
    pub(crate) fn earlier_result(&self, newest: Option<&ReadRow>) -> Option<Option<Ended>> {
        let mut made = None;
        for (version, ended) in &self.sent {
            // A row with a lower stamp cannot include this attempt, which would supersede it.
            match newest.filter(|row| row.row.stamp >= *version).map(|row| includes(row, *version)) {
                Some(Some(true)) => {
                    probe("paxos: a retry finds its earlier write applied");
                    made = Some(Some(ended.clone()));
                }
                Some(None) => return Some(None),
                Some(Some(false)) | None => {}
            }
        }
        made
    }

    /// Records that the row with this stamp applies the request, and returns `ended`.
    pub(crate) fn send(&mut self, stamp: Stamp, ended: Ended) -> Ended {
        self.sent.push((stamp, ended.clone()));
        ended
    }

    /// Whether a result stays true whatever becomes of the rows that were sent.
    pub(crate) fn is_settled_by(&self, ended: Option<&Ended>) -> bool {
        use Ended::{Blocked, Lost, Made, Staged, Void};
        !self.may_have_applied() || matches!(ended, Some(Made(..) | Staged(..) | Lost | Void(_) | Blocked(_)) | None)
    }
}

/// Whether a replica votes for `newest`. An absent row needs no valid vote, since nothing can have been chosen.
fn is_for(vote: &Vote, newest: Option<&ReadRow>, epoch: u64) -> bool {
    match (newest, &vote.row) {
        (None, None) => true,
        (Some(newest), Some(row)) => Ballot::of(row) == Ballot::of(newest) && row.epoch() == epoch && vote.is_vote,
        _ => false,
    }
}

fn includes(row: &ReadRow, version: Stamp) -> Option<bool> {
    row.agreed.as_ref().map_or(Some(false), |agreed| agreed.includes(version))
}
