//! A counter with add and read. It starts at 0 or at the journal's initial value. Amounts may be negative.
//!
//! ```text
//!   0 ── add 3 ──▶ 3 ── add -1 ──▶ 2 ── read 2 ──▶ 2
//! ```

use super::{Fate, Model, mix, open_fates};
use crate::journal::{Call, Ending, Function, Journal};

/// The counter of a key.
#[derive(Debug, Clone, Copy)]
pub struct Counter;

/// What a call does to a counter.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Action {
    /// A read that returned this sum, relative to the initial value.
    Read(i64),
    /// Adds this amount.
    Add(i64),
}

impl Model for Counter {
    type State = i64;
    type Action = Action;

    fn of(_: &Journal, _: &[Call]) -> Self {
        Self
    }

    fn action(&self, journal: &Journal, call: &Call) -> Option<Action> {
        match (call.function, call.ending) {
            (_, Ending::Fail) | (Function::Read, Ending::Unknown) => None,
            (Function::Read, Ending::Ok) => {
                journal.integer(call.second).map(|sum| Action::Read(sum.wrapping_sub(begins(journal))))
            }
            (_, _) => journal.integer(call.argument).map(Action::Add),
        }
    }

    fn initial(&self) -> i64 {
        0
    }

    fn step(&self, state: &i64, action: &Action) -> Option<i64> {
        match *action {
            Action::Read(sum) => (sum == *state).then_some(sum),
            // The parser limits amounts so that fewer than 2^23 of them cannot overflow. Beyond that, wrap instead of panicking.
            Action::Add(amount) => Some(state.wrapping_add(amount)),
        }
    }

    fn only_shows(&self, action: &Action) -> bool {
        matches!(action, Action::Read(_))
    }

    fn fingerprint(&self, state: &i64) -> u128 {
        mix(*state as u64)
    }

    fn leaves(&self, action: &Action) -> Option<i64> {
        match *action {
            Action::Read(sum) => Some(sum),
            Action::Add(_) => None,
        }
    }

    fn fates(&self, _: &Journal, calls: &[Call]) -> Vec<(usize, Fate)> {
        open_fates(calls, |_| true)
    }

    fn describe(&self, journal: &Journal, _: &[Call], state: &i64) -> String {
        state.wrapping_add(begins(journal)).to_string()
    }
}

/// The initial value. States are relative to it.
fn begins(journal: &Journal) -> i64 {
    journal.integer(journal.initial.value()).unwrap_or(0)
}
