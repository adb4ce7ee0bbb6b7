//! Explores every order in which the attempts of a few writes reach one register, with the real rules for batches and receipts.
//!
//! ```text
//!   a write is applied at most once        one that was reported as applied is in the row, with its result        any other never is
//! ```
//!
//! Ballots are atomic here; `explore.rs` shows that they are. An attempt is evaluated once, at any later time, alone or with another.
//! Each rule is also left out in turn, which must yield a counterexample.

use std::collections::BTreeSet;

use bytes::Bytes;
use stormglass_model::versioning::{Agreed, ReadRow, RequestId, Stamp, Tagged};
use stormglass_world::NodeId;
use stormglass_world::search::check_states;

use super::{Ballot, Current, Effect, Ended, Newest, Proposer, Update, Wanted, Written, decide};

/// Ballots have this time, or `LATE`, plus a little.
const EARLY: u64 = 1_000;
const LATE: u64 = 9_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Rule {
    /// A row inherits the receipts of its predecessor.
    ReceiptsAreKept,
    /// A repeated attempt that writes nothing voids the earlier ones.
    RepetitionVoidsEarlierAttempts,
    /// Only the latest attempt may report that the write was not applied.
    OnlyTheLatestDeclines,
    /// The floor stays at the lowest unanswered write.
    FloorIsUnanswered,
    /// A write below the floor is refused.
    FloorRefuses,
    /// A write is refused once a ballot has passed its deadline.
    DeadlineRefuses,
}

/// A write appends its name to the value.
struct Write {
    name: u8,
    origin: u64,
    number: u64,
    attempts: u32,
    deadline: u64,
    /// It is applied only if the value has this name.
    needs: Option<u8>,
}

const WRITES: [Write; 3] = [
    Write { name: b'a', origin: 1, number: 1, attempts: 3, deadline: 2_000, needs: Some(b'b') },
    Write { name: b'b', origin: 2, number: 1, attempts: 2, deadline: 2_000, needs: None },
    Write { name: b'c', origin: 1, number: 2, attempts: 1, deadline: 10_000, needs: None },
];

#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    row: Option<Bytes>,
    is_late: bool,
    /// The attempts that were sent and not evaluated: write, attempt and floor.
    in_flight: BTreeSet<(usize, u32, u64)>,
    sent: [u32; 3],
    /// What each client was told: the new value, or that nothing was written.
    answers: [Option<Option<Bytes>>; 3],
}

struct Model(Option<Rule>);

impl Model {
    fn has(&self, rule: Rule) -> bool {
        self.0 != Some(rule)
    }

    fn successors(&self, state: &State) -> Vec<State> {
        let mut all = vec![State { is_late: true, ..state.clone() }];
        for (place, write) in WRITES.iter().enumerate() {
            // A coordinator numbers its writes in the order in which it sends them.
            let is_next = place != 2 || state.sent[0] > 0;
            if is_next && state.answers[place].is_none() && state.sent[place] < write.attempts {
                let awaits_first = place == 2 && state.answers[0].is_none() && self.has(Rule::FloorIsUnanswered);
                let mut next = state.clone();
                next.in_flight.insert((place, state.sent[place], if awaits_first { 1 } else { write.number }));
                next.sent[place] += 1;
                all.push(next);
            }
        }
        for first in &state.in_flight {
            let others = state.in_flight.iter().filter(|other| *other != first).map(|other| vec![*first, *other]);
            others.chain([vec![*first]]).for_each(|batch| all.extend(self.ballot(state, &batch)));
        }
        all
    }

    fn proposer(&self, state: &State, (place, attempt, floor): (usize, u32, u64)) -> Proposer {
        let Write { name, origin, mut number, mut deadline, needs, .. } = WRITES[place];
        let mut update = Update::new(move |current| match value_of(current) {
            value if needs.is_some_and(|needed| !value.contains(&needed)) => Effect::Differs,
            value => {
                let value = Some(Tagged::plain([&value[..], &[name]].concat().into()));
                Effect::Write(Written { value, ..Written::default() })
            }
        });
        update.returned = stormglass_protocol::api::Returned::NewValue;
        // A rule of the row is left out by giving a late copy an id to which it does not apply.
        if !self.has(Rule::FloorRefuses) && place == 0 && value_of(&Current::of(row_of(state).as_ref())).contains(&b'c')
        {
            number += 2 * u64::from(state.answers[0].is_some());
        }
        if !self.has(Rule::DeadlineRefuses) && state.is_late {
            deadline = u64::MAX;
        }
        let attempt = if self.has(Rule::RepetitionVoidsEarlierAttempts) { attempt } else { 0 };
        let mut proposer = Proposer::new(Wanted::Change(update));
        proposer.id = Some(RequestId { origin, number, attempt, floor, deadline });
        proposer
    }

    /// The states after a ballot, with its replies lost and delivered.
    fn ballot(&self, state: &State, batch: &[(usize, u32, u64)]) -> [State; 2] {
        let mut row = row_of(state);
        if !self.has(Rule::ReceiptsAreKept) {
            row = row.map(|read| ReadRow::of_agreed(read.row.clone(), Agreed::after(None, 1, read.version()), None));
        }
        let time = row.as_ref().map_or(0, |row| row.row.stamp.time).max(if state.is_late { LATE } else { EARLY }) + 2;
        let mut proposers: Vec<Proposer> = batch.iter().map(|attempt| self.proposer(state, *attempt)).collect();
        let newest = Newest { row: row.as_ref(), is_chosen: true, ..Newest::default() };
        let decision =
            decide(&mut Vec::from_iter(&mut proposers), Ballot::new(1, Stamp { time, node: NodeId(1) }), newest);
        let mut lost = State { row: decision.row.map(|row| row.stored).or(state.row.clone()), ..state.clone() };
        batch.iter().take(decision.results.len()).for_each(|attempt| _ = lost.in_flight.remove(attempt));
        let mut delivered = lost.clone();
        for ((place, attempt, _), ended) in batch.iter().zip(decision.results) {
            let is_latest = attempt + 1 == state.sent[*place] || !self.has(Rule::OnlyTheLatestDeclines);
            let answer = match ended {
                Some(Ended::Made(_, written)) => Some(written.value.expect("a small result is kept").value),
                Some(Ended::Differs(_)) if is_latest => None,
                // A write that is waited for, within its deadline, must get an answer. This one can never be right.
                Some(Ended::Void(_)) if attempt + 1 == state.sent[*place] && !state.is_late => Some("void".into()),
                _ => continue,
            };
            delivered.answers[*place].get_or_insert(answer);
        }
        [lost, delivered]
    }

    /// The number of states, or one that breaks a promise.
    fn explore(&self) -> Result<usize, Box<State>> {
        let is_kept = |state: &State| {
            let value = value_of(&Current::of(row_of(state).as_ref()));
            WRITES.iter().zip(&state.answers).all(|(write, answer)| {
                let count = value.iter().filter(|name| **name == write.name).count();
                match answer {
                    Some(Some(told)) => count == 1 && value.starts_with(told) && told.ends_with(&[write.name]),
                    Some(None) => count == 0,
                    None => count <= 1,
                }
            })
        };
        check_states(State::default(), |state| self.successors(state), is_kept)
    }
}

fn row_of(state: &State) -> Option<ReadRow> {
    state.row.clone().map(|row| ReadRow::decode(row).expect("the model encoded it"))
}

fn value_of(current: &Current) -> Bytes {
    current.value.as_ref().map(|value| value.value.clone()).unwrap_or_default()
}

#[test]
fn a_write_applies_once_and_its_answer_is_true_in_any_order_of_events() {
    let states = Model(None).explore().unwrap_or_else(|state| panic!("{state:#?}"));
    assert!(states > 10_000, "only {states} states");
}

#[test]
fn each_rule_is_needed() {
    use Rule::*;
    let rules = [
        ReceiptsAreKept,
        RepetitionVoidsEarlierAttempts,
        OnlyTheLatestDeclines,
        FloorIsUnanswered,
        FloorRefuses,
        DeadlineRefuses,
    ];
    assert_eq!(Vec::from_iter(rules.into_iter().filter(|rule| Model(Some(*rule)).explore().is_ok())), []);
}
