//! Folds the waiting requests for one key into one ballot.
//!
//! ```text
//!   newest row: 5      add 1      read      put 9 if it is 5      add 1          proposed row: 7, at ballot 900@n1
//!                      899@n1     6         differs: 6            900@n1
//! ```
//!
//! Each write gets its own version, counting down from the ballot, and its own receipt. Only the last one enters the row's history, so a
//! request without an id remembers the ballot of its batch, together with its own result.

use bytes::Bytes;
use smallvec::SmallVec;
use stormglass_model::documents::DocumentError;
use stormglass_model::outcome::{Cause, Error, ErrorCode};
use stormglass_model::versioning::{Applied, Holder, ReadRow, Receipts, Status, Tagged};
use stormglass_protocol::api::Returned;
use stormglass_world::{Limit, probe};

use super::state::{Newest, State};
use super::{Ballot, Effect, Ended, Proposer, Rejection, Update, Upkeep, Wanted, Written};

/// The most requests in one ballot.
pub(crate) const BATCH_MAX: Limit<usize> = Limit::new("requests in a ballot", 256, 1);

/// No further request joins a batch that has computed this many bytes.
const BATCH_BYTES: Limit<usize> = Limit::new("bytes computed in a ballot", 8 << 20, 1);

/// The next action after a majority has promised.
#[derive(Debug)]
pub(crate) struct Decision {
    /// The row to propose. The results hold only once it is accepted.
    pub row: Option<ReadRow>,
    /// For the first requests, at least one; the rest wait for another ballot. `None` if it is unknown whether an earlier ballot applied
    /// the request.
    pub results: Vec<Option<Ended>>,
}

/// A result whose version is not known yet.
enum Step {
    /// By an earlier ballot or attempt, or by an obstacle.
    Settled(Option<Ended>),
    Write(Written),
    Read,
    Differs,
    Reject(Rejection),
    Stage(Holder, Option<Written>),
    /// An earlier attempt has staged the intent, with these warnings.
    Restage(Holder, Vec<String>),
    Upkeep(Upkeep),
}

/// Whether a result says anything about the row that it came from.
pub(crate) fn is_observation(ended: &Option<Ended>) -> bool {
    !matches!(ended, None | Some(Ended::Blocked(_)))
}

/// Decides what to propose under `ballot`, which must satisfy [`Newest::has_room_below`].
pub(crate) fn decide(proposers: &mut [&mut Proposer], ballot: Ballot, newest: Newest<'_>) -> Decision {
    let mut receipts = Receipts::of(newest.row);
    let (steps, versions) = evaluate(proposers, ballot, newest, &receipts);
    let (mut state, mut results) = (State::new(newest, ballot, versions), Vec::with_capacity(steps.len()));
    let Newest { row: newest, is_chosen, .. } = newest;
    for (step, proposer) in steps.into_iter().zip(proposers.iter_mut()) {
        state.clear(proposer.resolves());
        // An attempt that reports no write must keep the earlier ones from making it later.
        if let Some(id) = proposer.id.filter(|_| proposer.is_repeated())
            && matches!(step, Step::Differs | Step::Reject(_))
        {
            probe("paxos: a repeated request voids its earlier attempts");
            receipts.record(&id, None);
        }
        results.push(apply(step, proposer, ballot, (&mut state, &mut receipts)));
    }
    // Only a chosen row may be returned, or later reads might miss it. A request that reports no write must also supersede its earlier
    // proposals, which other requests in their batches may have made succeed.
    let mut unsettled = proposers.iter().zip(&mut results).filter(|(it, ended)| !it.is_settled_by(ended.as_ref()));
    let proposes = match newest {
        _ if state.is_changed => true,
        Some(_) => {
            let is_final = is_chosen && unsettled.next().is_none();
            !is_final && results.iter().any(is_observation)
        }
        None => {
            // Only a tombstone can supersede them. A request without an id may come from a cluster version that writes none.
            let (with_id, without): (Vec<_>, Vec<_>) = unsettled.partition(|(it, _)| it.id.is_some());
            without.into_iter().for_each(|(_, ended)| *ended = None);
            !with_id.is_empty()
        }
    };
    Decision { row: proposes.then(|| state.into_row(newest, ballot, receipts)), results }
}

/// Takes a step with its real version, and returns the request's result.
fn apply(
    step: Step,
    proposer: &mut Proposer,
    ballot: Ballot,
    (state, receipts): (&mut State, &mut Receipts),
) -> Option<Ended> {
    Some(match step {
        Step::Settled(ended) => return ended,
        Step::Read => state.read(),
        Step::Differs => Ended::Differs(state.current.clone()),
        Step::Reject(rejection) if matches!(proposer.wanted, Wanted::Stage(..)) => {
            Ended::Unstaged(state.current.clone(), rejection)
        }
        Step::Reject(rejection) => Ended::Rejected(rejection),
        Step::Write(mut written) => {
            let old = state.current.value.clone();
            let version = state.write(written.value.clone());
            let returned =
                if let Wanted::Change(update) = &proposer.wanted { update.returned } else { Returned::Nothing };
            if returned == Returned::OldValue {
                written.value = Some(old.unwrap_or(Tagged::plain(Bytes::new())));
            }
            if let Some(id) = &proposer.id {
                let computed = written.value.clone().filter(|_| returned != Returned::Nothing);
                let is_previous = returned == Returned::OldValue;
                receipts
                    .record(id, Some(Applied { version, computed, is_previous, warnings: written.warnings.clone() }));
            }
            proposer.send(ballot.stamp, Ended::Made(version, written))
        }
        Step::Stage(holder, written) => {
            let version = state.stage(holder, written.as_ref());
            let warnings = written.as_ref().map(|written| written.warnings.clone()).unwrap_or_default();
            proposer.id.into_iter().for_each(|id| {
                receipts.record(
                    &id,
                    Some(Applied { version, computed: None, is_previous: false, warnings: warnings.clone() }),
                );
            });
            let staged = written.map(|written| Box::new((version, written)));
            proposer.send(ballot.stamp, Ended::Staged(state.current.clone(), staged))
        }
        Step::Restage(holder, warnings) => match state.intent.clone().filter(|intent| intent.holder == holder) {
            Some(intent) => {
                let staged = intent.write.map(|(version, value)| Box::new((version, Written { value, warnings })));
                Ended::Staged(state.current.clone(), staged)
            }
            None => Ended::Lost,
        },
        Step::Upkeep(Upkeep::Resolve(_)) => Ended::Done,
        Step::Upkeep(Upkeep::Rewrite) => {
            state.is_changed = true;
            state.read()
        }
        Step::Upkeep(Upkeep::ReadOutbox(feed)) => state.changes(feed),
        Step::Upkeep(Upkeep::Trim(published)) => {
            state.trim(published);
            Ended::Done
        }
    })
}

/// Runs the requests in order, as many as fit. Also returns how many versions they need.
fn evaluate(
    proposers: &[&mut Proposer],
    ballot: Ballot,
    newest: Newest<'_>,
    receipts: &Receipts,
) -> (SmallVec<Step, 1>, u64) {
    // No client can know a version from this batch yet, so any of them fails a condition.
    let mut state = State::new(newest, ballot, 0);
    let versions = newest.versions_up_to(ballot);
    let Newest { row: newest, has_expired, staged_has_expired, .. } = newest;
    let versions = versions.saturating_sub((has_expired || staged_has_expired).into());
    let count = usize::try_from(versions).unwrap_or(usize::MAX).clamp(1, BATCH_MAX.get());
    let mut bytes = 0;
    let mut steps = SmallVec::new();
    let mut needs_history = false;
    let number = |proposer: &Proposer| proposer.id.map(|id| (id.origin, id.number));
    for (place, proposer) in proposers.iter().enumerate().take(count) {
        // A second attempt of a request needs the receipt of the first.
        if proposer.id.is_some() && proposers[..place].iter().any(|earlier| number(earlier) == number(proposer)) {
            probe("paxos: two attempts of a request wait for one ballot");
            break;
        }
        // A write without an id finds itself by the ballot's stamp, so that must be the row's version and not an intent's.
        if needs_history && matches!(proposer.wanted, Wanted::Stage(..)) {
            break;
        }
        state.clear(proposer.resolves());
        let step = match (earlier_step(proposer, ballot, newest, receipts), &proposer.wanted) {
            (Some(step), _) => step,
            (None, Wanted::Read) => Step::Read,
            (None, Wanted::Upkeep(upkeep)) => Step::Upkeep(*upkeep),
            (None, Wanted::Change(update)) => change(&state, update, None),
            (None, Wanted::Stage(holder, update)) => change(&state, update, Some(*holder)),
        };
        match &step {
            Step::Write(written) => {
                state.write(written.value.clone());
                needs_history |= proposer.id.is_none();
            }
            Step::Stage(holder, written) => _ = state.stage(*holder, written.as_ref()),
            Step::Upkeep(Upkeep::Trim(published)) => state.trim(*published),
            _ => {}
        }
        // An update that exhausts its limits may have taken a second.
        let is_costly = matches!(&step, Step::Reject(Rejection::Inapplicable(DocumentError::TooLarge(_))));
        steps.push(step);
        bytes += state.current.value.as_ref().map_or(0, |value| value.value.len());
        if bytes >= BATCH_BYTES.get() || is_costly {
            break;
        }
    }
    (steps, state.versions_used)
}

/// The step of a write, or with `holder` of an intent.
fn change(state: &State, update: &Update, holder: Option<Holder>) -> Step {
    if let Some(intent) = &state.intent {
        return Step::Settled(Some(Ended::Blocked(Some(intent.holder))));
    }
    match (update.effect(&state.current), holder) {
        (Effect::Write(_), _) if state.is_backlogged() => Step::Settled(Some(Ended::Blocked(None))),
        (Effect::Write(written), None) => Step::Write(written),
        (Effect::Write(written), Some(holder)) => Step::Stage(holder, Some(written)),
        (Effect::Keep, None) => Step::Read,
        (Effect::Keep, Some(holder)) => Step::Stage(holder, None),
        (Effect::Differs, _) => Step::Differs,
        (Effect::Reject(rejection), _) => Step::Reject(rejection),
    }
}

/// The step of a request that must not be evaluated on the newest row.
fn earlier_step(proposer: &Proposer, ballot: Ballot, newest: Option<&ReadRow>, receipts: &Receipts) -> Option<Step> {
    let Some(id) = &proposer.id else { return proposer.earlier_result(newest).map(Step::Settled) };
    match receipts.status(id, ballot.stamp.time) {
        Status::Open => None,
        Status::Applied(applied) => {
            probe("paxos: a request finds its receipt");
            Some(match proposer.wanted {
                Wanted::Stage(holder, _) => Step::Restage(holder, applied.warnings),
                _ => Step::Settled(Some(proposer.result_of(applied))),
            })
        }
        Status::Void => {
            probe("paxos: a request id is no longer valid");
            Some(Step::Settled(Some(Ended::Void(ballot.stamp.time))))
        }
        Status::Full => {
            let reason = "this key is overloaded with writes that have not been answered; try again later";
            Some(Step::Reject(Rejection::Invalid(
                Error::not_applied(ErrorCode::Overloaded, reason).with_cause(Cause::Backlog),
            )))
        }
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use stormglass_model::versioning::{Stamp, Tagged, TransactionId};
    use stormglass_world::NodeId;

    use super::*;
    use crate::register::{Current, Resolution};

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
        super::decide(proposers, ballot, Newest { row, is_chosen, ..Newest::default() })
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
        let newest = Newest { row: Some(&row), is_chosen: true, has_expired: true, ..Newest::default() };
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
    fn an_expiry_and_the_next_write_each_need_a_version_above_the_previous_row() {
        let row = first_row();
        let expired = Newest { row: Some(&row), has_expired: true, feed: Some(7), ..Newest::default() };
        assert_eq!([100, 101, 102].map(|time| expired.has_room_below(ballot(time))), [false, false, true]);
        assert!(Newest { has_expired: false, ..expired }.has_room_below(ballot(101)));
        let row = super::decide(&mut [&mut add(None), &mut add(None)], ballot(102), expired).row.unwrap();
        let versions: Vec<_> = row.outbox(7).changes(None).iter().map(|change| change.version().time).collect();
        assert_eq!(versions, [101, 102]);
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

    fn stage(number: u64) -> Proposer {
        let holder = Holder { transaction: TransactionId::new(0, NodeId(1), 0, number), since: 0 };
        let Wanted::Change(update) = add(None).wanted else { unreachable!() };
        let mut proposer = Proposer::new(Wanted::Stage(holder, update));
        proposer.id =
            Some(stormglass_model::versioning::RequestId { number, deadline: u64::MAX, ..Default::default() });
        proposer
    }

    fn resolve(number: u64, is_committed: bool) -> Proposer {
        let transaction = TransactionId::new(0, NodeId(1), 0, number);
        Proposer::new(Wanted::Upkeep(Upkeep::Resolve(Resolution { transaction, is_committed, changes: 1 })))
    }

    #[test]
    fn an_aborted_intent_keeps_the_version_and_a_committed_one_brings_its_own() {
        for before in [None, Some(first_row())] {
            let staged = decide(&mut [&mut stage(1)], ballot(900), before.as_ref(), true).row.unwrap();
            assert_eq!((Current::of(Some(&staged)), staged.deleted_at()), (Current::of(before.as_ref()), None));
            let after = |is_committed| {
                Current::of(decide(&mut [&mut resolve(1, is_committed)], ballot(950), Some(&staged), true).row.as_ref())
            };
            assert_eq!(after(false), Current::of(before.as_ref()));
            assert_eq!(after(true).version, Some(ballot(900).stamp));
        }
    }

    #[test]
    fn a_write_that_meets_an_intent_proposes_nothing_until_it_knows_the_fate() {
        let staged = decide(&mut [&mut stage(1)], ballot(900), Some(&first_row()), true).row.unwrap();
        let mut write = add(None);
        let blocked = decide(&mut [&mut write], ballot(950), Some(&staged), false);
        assert!(blocked.row.is_none() && matches!(blocked.results[..], [Some(Ended::Blocked(Some(_)))]));
        write.resolution = resolve(1, true).resolves();
        let row = decide(&mut [&mut write], ballot(990), Some(&staged), false).row.unwrap();
        assert_eq!((number(&Current::of(Some(&row))), row.intent()), (3, None));
        assert_eq!(decide(&mut [&mut stage(1)], ballot(999), Some(&row), true).results, [Some(Ended::Lost)]);
    }

    #[test]
    fn a_tombstone_stays_until_its_feed_has_the_deletion() {
        let row = first_row();
        let expired = Newest { row: Some(&row), has_expired: true, feed: Some(7), ..Newest::default() };
        let row = super::decide(&mut [&mut Proposer::new(Wanted::Read)], ballot(900), expired).row.unwrap();
        assert_eq!((row.deleted_at(), row.due_for_feed()), (None, Some(0)));
        assert!(row.outbox(7).changes(None)[0].is_expiry && row.outbox(8).is_empty());
        let mut trim = Proposer::new(Wanted::Upkeep(Upkeep::Trim(row.version())));
        let newest = Newest { row: Some(&row), feed: Some(7), ..Newest::default() };
        assert!(super::decide(&mut [&mut trim], ballot(950), newest).row.unwrap().deleted_at().is_some());
    }
}
