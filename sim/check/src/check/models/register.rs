//! A register with read, write, delete and compare-and-set.
//!
//! ```text
//!   v ── read v ──▶ v      v ── write w ──▶ w      v ── cas v to w ──▶ w      v ── delete ──▶ nil
//! ```
//!
//! By default a failed cas only means that it had no effect, as with Jepsen's `:fail`: the cause may have been a missing quorum.
//! Optionally it also means that the register held a different value, as in Porcupine's model of etcd.

use super::{Fate, Model, counts, mix, open_fates, token_fates};
use crate::journal::{Call, Ending, Function, Journal, Value};

/// The register of a key.
#[derive(Debug, Clone, Copy)]
pub struct Register {
    /// Whether any action is a cas that found a different value.
    differs: bool,
    initial: Value,
}

/// What a call does to a register.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Action {
    /// A read that returned this value.
    Read(Value),
    /// Writes this value.
    Write(Value),
    /// Replaces the first value with the second.
    Cas(Value, Value),
    /// A failed cas: the register did not hold this value.
    Differ(Value),
}

impl Model for Register {
    type State = Value;
    type Action = Action;

    fn of(journal: &Journal, calls: &[Call]) -> Self {
        let failed = |call: &Call| call.function == Function::Cas && call.ending == Ending::Fail;
        let differs = journal.failed_cas_differed && calls.iter().any(failed);
        Self { differs, initial: journal.initial.value() }
    }

    fn action(&self, journal: &Journal, call: &Call) -> Option<Action> {
        match (call.function, call.ending) {
            (Function::Cas, Ending::Fail) if journal.failed_cas_differed => Some(Action::Differ(call.argument)),
            (_, Ending::Fail) | (Function::Read, Ending::Unknown) => None,
            (Function::Read, Ending::Ok) if journal.says_nothing(call) => None,
            (Function::Read, Ending::Ok) => Some(Action::Read(call.second)),
            (Function::Cas, _) => Some(Action::Cas(call.argument, call.second)),
            (_, _) => Some(Action::Write(call.argument)),
        }
    }

    fn initial(&self) -> Value {
        self.initial
    }

    fn step(&self, state: &Value, action: &Action) -> Option<Value> {
        match *action {
            Action::Read(value) => (value == *state).then_some(value),
            Action::Write(value) => Some(value),
            Action::Cas(old, new) => (old == *state).then_some(new),
            Action::Differ(value) => (value != *state).then_some(*state),
        }
    }

    fn only_shows(&self, action: &Action) -> bool {
        matches!(action, Action::Read(_) | Action::Differ(_))
    }

    fn overwrites(&self, action: &Action) -> bool {
        matches!(action, Action::Write(_))
    }

    fn fingerprint(&self, state: &Value) -> u128 {
        mix(u64::from(state.0))
    }

    fn leaves(&self, action: &Action) -> Option<Value> {
        match *action {
            Action::Read(value) | Action::Write(value) | Action::Cas(_, value) => Some(value),
            Action::Differ(_) => None,
        }
    }

    fn fates(&self, journal: &Journal, calls: &[Call]) -> Vec<(usize, Fate)> {
        if self.differs {
            // Any other value can explain a failed cas, so every unknown write may have been observed.
            return open_fates(calls, |_| true);
        }
        token_fates(calls, self.initial, installed, |call| match call.function {
            Function::Read => (call.ending == Ending::Ok && !journal.says_nothing(call)).then_some(call.second),
            Function::Cas => Some(call.argument),
            _ => None,
        })
    }

    fn describe(&self, journal: &Journal, _: &[Call], state: &Value) -> String {
        journal.show_value(*state)
    }
}

fn installed(call: &Call) -> Option<Value> {
    match call.function {
        Function::Write | Function::Delete if counts(call) => Some(call.argument),
        Function::Cas if counts(call) => Some(call.second),
        _ => None,
    }
}
