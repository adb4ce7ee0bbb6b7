//! Passes the requests that wait for one key to `register::decide`, and its results back to them.
//! `caspaxos.rs` runs the ballot in between.

use std::sync::Arc;

use smallvec::SmallVec;

use super::proposal_queue::{Pending, Terms};
use crate::coordinator::ConsistencyReport;
use crate::register::{self, BATCH_MAX, Ballot, Decision, Ended, Newest, Proposer};
use crate::versioning::{ReadRow, RequestId, Stamp};

/// A stamp that leaves space above `stamp` for the versions of a batch.
pub(in crate::coordinator) fn above_batch(stamp: Stamp) -> Stamp {
    Stamp { time: stamp.time.saturating_add(BATCH_MAX.get() as u64), ..stamp }
}

/// Decides for those of the `waiting` requests that are still there and fit the ballot, and returns them. The first always does.
pub(in crate::coordinator) fn decide<'w>(
    waiting: &'w [Arc<Pending>],
    terms: Terms,
    ballot: Ballot,
    newest: Newest<'_>,
) -> (SmallVec<&'w Pending, 1>, Decision) {
    let lent = waiting.iter().filter_map(|pending| Some((&**pending, pending.lend(terms)?)));
    let (batch, mut proposers): (SmallVec<_, _>, SmallVec<Proposer, 1>) = lent.unzip();
    let decision = register::decide(&mut proposers.iter_mut().collect::<SmallVec<_, 1>>(), ballot, newest);
    batch.iter().zip(proposers).for_each(|(pending, proposer): (&&Pending, _)| pending.give_back(proposer));
    (batch, decision)
}

/// The requests that a batch applies, as opposed to those that find their receipt in `newest`.
pub(in crate::coordinator) fn applied(
    batch: &[&Pending],
    results: &[Option<Ended>],
    newest: Option<&ReadRow>,
) -> impl Iterator<Item = RequestId> {
    let before = newest.map(|row| row.row.stamp);
    let is_new = move |ended: &Option<Ended>| matches!(ended, Some(Ended::Made(version, _)) if Some(*version) > before);
    batch
        .iter()
        .zip(results)
        .filter(move |(_, ended)| is_new(ended))
        .filter_map(|(pending, _)| pending.state().proposer.id)
}

/// Returns the result of the batch's first request, and delivers the others.
pub(in crate::coordinator) fn answer(
    batch: &[&Pending],
    results: Vec<Option<Ended>>,
    report: &ConsistencyReport,
) -> Option<Ended> {
    let mut results = batch.iter().zip(results);
    let (_, own) = results.next().expect("a batch includes the request that proposes it");
    results.for_each(|(pending, ended)| pending.answer(ended, report));
    own
}
