//! Folds the waiting requests for one key into one ballot.
//!
//! ```text
//!   newest row: 5      add 1      read      put 9 if it is 5      add 1          proposed row: 7, at ballot 900@n1
//!                      899@n1     6         differs: 6            900@n1
//! ```
//!
//! Each write gets its own version, counting down from the ballot, and its own receipt. Only the last one enters the row's history, so a
//! request without an id remembers the ballot of its batch, together with its own result.

use std::collections::BTreeSet;

use bytes::Bytes;
use engine::world::{Limit, probe};

use super::{Ballot, Current, Effect, Ended, Proposer, Rejection, Wanted, Written};
use crate::documents::DocumentError;
use crate::outcome::{Error, ErrorCode};
use crate::versioning::{Agreed, Applied, Expires, ReadRow, Receipts, Row, Stamp, Status, Tagged};

/// The most requests in one ballot.
pub(crate) const BATCH_MAX: Limit<usize> = Limit::new("requests in a ballot", 256, 1);

/// No further request joins a batch that has computed this many bytes.
const BATCH_BYTES: Limit<usize> = Limit::new("bytes computed in a ballot", 8 << 20, 1);

/// The next action after a majority has promised.
#[derive(Debug)]
pub(crate) struct Decision {
    /// The row to propose. The results hold only once it is accepted.
    pub(crate) row: Option<ReadRow>,
    /// For the first requests, at least one; the rest wait for another ballot. `None` if it is unknown whether an earlier ballot applied
    /// the request.
    pub(crate) results: Vec<Option<Ended>>,
}

/// The newest row of the majority that promised a ballot.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Newest<'r> {
    pub(crate) row: Option<&'r ReadRow>,
    pub(crate) is_chosen: bool,
    /// If so, the batch begins by deleting the value.
    pub(crate) has_expired: bool,
}

/// A result whose version is not known yet.
enum Step {
    /// By an earlier ballot or attempt.
    Settled(Option<Ended>),
    Write(Written),
    Read,
    Differs,
    Reject(Rejection),
}

/// Decides what to propose under `ballot`.
pub(crate) fn decide(proposers: &mut [&mut Proposer], ballot: Ballot, newest: Newest<'_>) -> Decision {
    let mut receipts = Receipts::of(newest.row);
    let steps = evaluate(proposers, ballot, newest, &receipts);
    let Newest { row: newest, is_chosen, has_expired } = newest;
    let mut writes_left = steps.iter().filter(|step| matches!(step, Step::Write(_))).count() as u64;
    let (mut state, mut last, mut results) = (Current::of(newest), None, Vec::with_capacity(steps.len()));
    if has_expired {
        let version = Stamp { time: ballot.stamp.time - writes_left, ..ballot.stamp };
        (state, last) = (Current { value: None, version: Some(version) }, Some(None));
    }
    for (step, proposer) in steps.into_iter().zip(proposers.iter_mut()) {
        // An attempt that reports no write must keep the earlier ones from making it later.
        if let Some(id) = proposer.id.filter(|_| proposer.is_repeated())
            && matches!(step, Step::Differs | Step::Reject(_))
        {
            probe("paxos: a repeated request voids its earlier attempts");
            receipts.record(&id, None);
        }
        results.push(match step {
            Step::Settled(ended) => ended,
            Step::Read => Some(Ended::Holds(state.clone())),
            Step::Differs => Some(Ended::Differs(state.clone())),
            Step::Reject(rejection) => Some(Ended::Rejected(rejection)),
            Step::Write(written) => {
                writes_left -= 1;
                let version = Stamp { time: ballot.stamp.time - writes_left, ..ballot.stamp };
                state = Current { value: written.value.clone(), version: Some(version) };
                last = Some(written.value.clone());
                if let (Some(id), Wanted::Change(update)) = (&proposer.id, &proposer.wanted) {
                    let computed = written.value.clone().filter(|_| update.returns_value);
                    receipts.record(id, Some(Applied { version, computed, warnings: written.warnings.clone() }));
                }
                Some(proposer.send(ballot.stamp, Ended::Made(version, written)))
            }
        });
    }
    // Only a chosen row may be returned, or later reads might miss it. A request that reports no write must also supersede its earlier
    // proposals, which other requests in their batches may have made succeed.
    let mut unsettled = proposers.iter().zip(&mut results).filter(|(it, ended)| !it.is_settled_by(ended.as_ref()));
    let row = match (last, newest) {
        (Some(value), _) => Some(written_row(value, newest, ballot, receipts)),
        (None, Some(row)) => {
            let is_final = is_chosen && unsettled.next().is_none();
            (!is_final && results.iter().any(Option::is_some)).then(|| carry(row, ballot, receipts))
        }
        (None, None) => {
            // Only a tombstone can supersede them. A request without an id may come from a cluster version that writes none.
            let (with_id, without): (Vec<_>, Vec<_>) = unsettled.partition(|(it, _)| it.id.is_some());
            without.into_iter().for_each(|(_, ended)| *ended = None);
            (!with_id.is_empty()).then(|| written_row(None, None, ballot, receipts))
        }
    };
    Decision { row, results }
}

/// Runs the requests in order, as many as fit.
fn evaluate(proposers: &[&mut Proposer], ballot: Ballot, newest: Newest<'_>, receipts: &Receipts) -> Vec<Step> {
    let Newest { row: newest, has_expired, .. } = newest;
    // The versions must exceed that of the newest row.
    let versions = ballot.stamp.time.saturating_sub(newest.map_or(0, |row| row.row.stamp.time));
    let versions = versions.saturating_sub(has_expired.into());
    let count = usize::try_from(versions).unwrap_or(usize::MAX).clamp(1, BATCH_MAX.get());
    let (mut state, mut bytes, mut steps) = (Current::of(newest), 0, Vec::new());
    if has_expired {
        state = Current { value: None, version: Some(ballot.stamp) };
    }
    let mut numbers = BTreeSet::new();
    for proposer in proposers.iter().take(count) {
        // A second attempt of a request needs the receipt of the first.
        if proposer.id.is_some_and(|id| !numbers.insert((id.origin, id.number))) {
            probe("paxos: two attempts of a request wait for one ballot");
            break;
        }
        let step = match (earlier_step(proposer, ballot, newest, receipts), &proposer.wanted) {
            (Some(step), _) => step,
            (None, Wanted::Read) => Step::Read,
            (None, Wanted::Change(update)) => match update.effect(&state) {
                Effect::Write(written) => Step::Write(written),
                Effect::Differs => Step::Differs,
                Effect::Reject(rejection) => Step::Reject(rejection),
            },
        };
        if let Step::Write(written) = &step {
            // No client can know a version from this batch yet, so any of them fails a condition.
            state = Current { value: written.value.clone(), version: Some(ballot.stamp) };
        }
        // An update that exhausts its limits may have taken a second.
        let is_costly = matches!(&step, Step::Reject(Rejection::Inapplicable(DocumentError::TooLarge(_))));
        steps.push(step);
        bytes += state.value.as_ref().map_or(0, |value| value.value.len());
        if bytes >= BATCH_BYTES.get() || is_costly {
            break;
        }
    }
    steps
}

/// The step of a request that must not be evaluated on the newest row.
fn earlier_step(proposer: &Proposer, ballot: Ballot, newest: Option<&ReadRow>, receipts: &Receipts) -> Option<Step> {
    let Some(id) = &proposer.id else { return proposer.earlier_result(newest).map(Step::Settled) };
    match receipts.status(id, ballot.stamp.time) {
        Status::Open => None,
        Status::Applied(applied) => {
            probe("paxos: a request finds its receipt");
            Some(Step::Settled(Some(proposer.result_of(applied))))
        }
        Status::Void => {
            probe("paxos: a request id is no longer valid");
            Some(Step::Settled(Some(Ended::Void(ballot.stamp.time))))
        }
        Status::Full => {
            let reason = "this key is overloaded with writes that have not been answered; try again later";
            Some(Step::Reject(Rejection::Invalid(Error::not_applied(ErrorCode::Overloaded, reason))))
        }
    }
}

/// The row of a new write, or of a tombstone.
fn written_row(value: Option<Tagged>, newest: Option<&ReadRow>, ballot: Ballot, receipts: Receipts) -> ReadRow {
    let agreed = Agreed::after(newest, ballot.epoch, ballot.stamp);
    let agreed = agreed.with_migration(value.as_ref().map_or(0, |value| value.migration));
    let expires = value.as_ref().and_then(|value| value.expires);
    proposed(value.map(|value| value.value), expires, agreed, (ballot, receipts))
}

/// Re-proposes the same write under `ballot`.
fn carry(row: &ReadRow, ballot: Ballot, receipts: Receipts) -> ReadRow {
    let agreed = row.agreed.as_deref().cloned().unwrap_or_else(|| Agreed::after(None, ballot.epoch, row.row.stamp));
    proposed(row.row.value.clone(), row.expires, agreed, (ballot, receipts))
}

fn proposed(value: Option<Bytes>, expires: Expires, agreed: Agreed, (ballot, receipts): (Ballot, Receipts)) -> ReadRow {
    let agreed = agreed.under(ballot.epoch, ballot.partition_promise()).with_receipts(receipts, ballot.stamp.time);
    ReadRow::of_agreed(Row { stamp: ballot.stamp, value }, agreed, expires)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::register::Update;
    use crate::world::NodeId;

    fn ballot(time: u64) -> Ballot {
        Ballot::new(1, Stamp { time, node: NodeId(1) })
    }

    fn number(current: &Current) -> u8 {
        current.value.as_ref().map_or(0, |value| value.value[0])
    }

    /// Adds one, if the value is `expected`.
    fn add(expected: Option<u8>) -> Proposer {
        Proposer::new(Wanted::Change(Update::new(move |current| match number(current) {
            number if expected.is_some_and(|expected| expected != number) => Effect::Differs,
            number => {
                let value = Some(Tagged::plain(Bytes::from(vec![number + 1])));
                Effect::Write(Written { value, ..Written::default() })
            }
        })))
    }

    fn describe(decision: &Decision) -> Vec<String> {
        let describe = |ended: &Option<Ended>| match ended {
            Some(Ended::Made(version, _)) => format!("made {}", version.time),
            Some(Ended::Holds(current)) => format!("holds {} at {}", number(current), current.version.unwrap().time),
            Some(Ended::Differs(current)) => format!("differs {}", number(current)),
            other => format!("{other:?}"),
        };
        decision.results.iter().map(describe).collect()
    }

    fn decide(proposers: &mut [&mut Proposer], ballot: Ballot, row: Option<&ReadRow>, is_chosen: bool) -> Decision {
        super::decide(proposers, ballot, Newest { row, is_chosen, has_expired: false })
    }

    fn first_row() -> ReadRow {
        decide(&mut [&mut add(None)], ballot(100), None, true).row.unwrap()
    }

    #[test]
    fn each_request_sees_the_earlier_ones_and_each_write_has_its_own_version() {
        let mut proposers = [add(None), Proposer::new(Wanted::Read), add(Some(1)), add(Some(2))];
        let decision = decide(&mut proposers.each_mut(), ballot(900), Some(&first_row()), true);
        assert_eq!(describe(&decision), ["made 899", "holds 2 at 899", "differs 2", "made 900"]);
        let row = Current::of(decision.row.as_ref());
        assert_eq!((number(&row), row.version), (3, Some(ballot(900).stamp)));
    }

    #[test]
    fn an_expired_value_is_deleted_before_the_first_request_even_if_all_only_read() {
        let (row, mut read) = (first_row(), Proposer::new(Wanted::Read));
        let newest = Newest { row: Some(&row), is_chosen: true, has_expired: true };
        let decision = super::decide(&mut [&mut read], ballot(900), newest);
        assert_eq!(describe(&decision), ["holds 0 at 900"]);
        assert_eq!(Current::of(decision.row.as_ref()), Current { value: None, version: Some(ballot(900).stamp) });
        let decision = super::decide(&mut [&mut read, &mut add(Some(1)), &mut add(None)], ballot(900), newest);
        assert_eq!(describe(&decision), ["holds 0 at 899", "differs 0", "made 900"]);
    }

    #[test]
    fn a_batch_ends_before_its_versions_reach_the_previous_row() {
        let mut proposers = [add(None), add(None), add(None)];
        let decision = decide(&mut proposers.each_mut(), ballot(102), Some(&first_row()), true);
        assert_eq!(describe(&decision), ["made 101", "made 102"]);
    }

    #[test]
    fn a_batch_that_another_proposer_completed_is_not_applied_again() {
        let [mut first, mut second] = [add(None), add(None)];
        let sent = decide(&mut [&mut first, &mut second], ballot(900), Some(&first_row()), true).row.unwrap();
        let later = decide(&mut [&mut add(None)], ballot(950), Some(&sent), false).row.unwrap();
        let decision = decide(&mut [&mut second, &mut first], ballot(990), Some(&later), true);
        assert_eq!((describe(&decision), decision.row), (vec!["made 900".into(), "made 899".into()], None));
    }

    #[test]
    fn a_condition_that_held_only_in_an_earlier_batch_supersedes_it_before_failing() {
        let (row, mut second) = (first_row(), add(Some(2)));
        let earlier = decide(&mut [&mut add(None), &mut second], ballot(900), Some(&row), true);
        assert_eq!(describe(&earlier), ["made 899", "made 900"]);
        let decision = decide(&mut [&mut second], ballot(990), Some(&row), true);
        assert_eq!(describe(&decision), ["differs 1"]);
        assert_eq!(decision.row.map(|row| row.row.stamp), Some(ballot(990).stamp));
    }
}
