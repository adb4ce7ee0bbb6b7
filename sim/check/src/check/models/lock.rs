//! A lock that one process at a time can acquire, and that only its holder can release.
//!
//! ```text
//!   free ── acquire by 3 ──▶ held by 3 ── release by 3 ──▶ free
//! ```
//!
//! A mutex has no owner: any process may release it. An acquire with an unknown outcome is omitted if its process never releases,
//! because it could only have blocked other calls.

use std::collections::BTreeSet;

use super::{Fate, Model, counts, mix};
use crate::journal::{Call, Ending, Function, Journal};

/// The lock of a key.
#[derive(Debug, Clone, Copy)]
pub struct Lock;

/// What a call does to a lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Action {
    /// This process acquires the free lock.
    Acquire(u32),
    /// This process releases the lock that it holds.
    Release(u32),
}

impl Model for Lock {
    /// The process that holds it.
    type State = Option<u32>;
    type Action = Action;

    fn of(_: &Journal, _: &[Call]) -> Self {
        Self
    }

    fn action(&self, journal: &Journal, call: &Call) -> Option<Action> {
        match (call.function, call.ending) {
            (_, Ending::Fail) => None,
            (Function::Acquire, _) => Some(Action::Acquire(holder(journal, call))),
            (_, _) => Some(Action::Release(holder(journal, call))),
        }
    }

    fn initial(&self) -> Option<u32> {
        None
    }

    fn step(&self, state: &Option<u32>, action: &Action) -> Option<Option<u32>> {
        match *action {
            Action::Acquire(process) => state.is_none().then_some(Some(process)),
            Action::Release(process) => (*state == Some(process)).then_some(None),
        }
    }

    fn only_shows(&self, _: &Action) -> bool {
        false
    }

    fn fingerprint(&self, state: &Option<u32>) -> u128 {
        mix(state.map_or(u64::MAX, u64::from))
    }

    fn leaves(&self, action: &Action) -> Option<Option<u32>> {
        Some(match *action {
            Action::Acquire(process) => Some(process),
            Action::Release(_) => None,
        })
    }

    fn fates(&self, journal: &Journal, calls: &[Call]) -> Vec<(usize, Fate)> {
        let releases = calls.iter().filter(|call| call.function == Function::Release && counts(call));
        let releasing: BTreeSet<u32> = releases.map(|call| holder(journal, call)).collect();
        let unknown = calls.iter().enumerate().filter(|(_, call)| call.ending == Ending::Unknown);
        let fate = |(number, call): (usize, &Call)| {
            let is_unseen = call.function == Function::Acquire && !releasing.contains(&holder(journal, call));
            (number, if is_unseen { Fate::Unseen } else { Fate::Perhaps })
        };
        unknown.map(fate).collect()
    }

    fn describe(&self, journal: &Journal, _: &[Call], state: &Option<u32>) -> String {
        match state {
            Some(_) if journal.has_no_owner => "held".to_string(),
            Some(process) => format!("held by {}", journal.show_process(*process)),
            None => "free".to_string(),
        }
    }
}

/// The id of the holder: the process, or 0 for all processes if the lock has no owner.
fn holder(journal: &Journal, call: &Call) -> u32 {
    if journal.has_no_owner { 0 } else { call.process }
}
