//! A general linearizability checker (Herlihy and Wing 1990). It decides whether an object's calls have a sequential order that
//! respects real time and conforms to the object's model.
//!
//! ```text
//!   Journal ─▶ calls by key ─▶ in parallel, largest key first:
//!                                zones     registers with unique values        sorting only
//!                                fifo      queues with unique values           four violation patterns
//!                                search    everything else                     Wing, Gong and Lowe, within a budget;
//!                                                                              with block rules for plain reads and writes
//!              ─▶ Judgement: passes; fails, with an explanation; or undecided, with the reason
//! ```
//!
//! | file | purpose |
//! |---|---|
//! | `problem.rs` | required and optional calls; splits a history where its state is known and no calls overlap |
//! | `search.rs`, `visited.rs` | the backtracking search and its visited set |
//! | `blocks.rs` | pruning rules for single-value objects |
//! | `zones.rs`, `fifo.rs` | fast paths that need no search |
//! | `readings.rs` | whether the verdict depends on how the history is interpreted |
//! | `explain.rs`, `shrink.rs` | the first completion that cannot be linearized, and a shrunk counterexample |
//!
//! Tests compare the fast paths with the search, and all of them with brute force. `../linearizable/` applies this checker to
//! simulator histories.

mod blocks;
mod explain;
mod fifo;
mod problem;
mod readings;
mod search;
mod shrink;
#[cfg(test)]
mod tests;
mod visited;
mod zones;

pub use explain::{Bar, Violation, place};
pub(crate) use explain::{first_misfit, last_before};
pub use readings::{OtherReading, other_readings};
pub(crate) use search::Budget;

use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread;

use parking_lot::Mutex;

use self::problem::Problem;
use self::search::{Found, NO_STOP, search};
use super::models::{Model, with_model};
use crate::journal::{Call, Ending, Function, Journal, ModelName, NEVER, Value};

/// The maximum number of violations explained. Other failing keys are only listed.
const EXPLAINED_MAX: usize = 5;

/// Resource limits for the checker.
#[derive(Debug, Clone, Copy)]
pub struct Bounds {
    /// Total memory for visited configurations.
    pub memory_bytes: u64,
    /// The number of keys checked in parallel.
    pub jobs: usize,
}

impl Bounds {
    fn bytes_per_key(&self, keys: usize) -> u64 {
        self.memory_bytes / self.jobs.min(keys).max(1) as u64
    }
}

/// A key without a verdict.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UndecidedKey {
    /// The key's id.
    pub key: u32,
    /// The number of calls on the key.
    pub calls: usize,
    /// Why the check did not finish.
    pub reason: String,
}

/// The result of checking a journal.
#[derive(Debug, Default)]
pub struct Judgement {
    /// The number of keys.
    pub keys: usize,
    /// The number of calls that did not fail.
    pub calls: u64,
    /// The keys that are not linearizable, ordered by the position of their violation.
    pub failed_keys: Vec<u32>,
    /// Explanations for the first few failed keys.
    pub violations: Vec<Violation>,
    /// Keys that could not be decided within the limits.
    pub undecided: Vec<UndecidedKey>,
}

/// The verdict for one key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Decision {
    Holds,
    /// Holds the event index of the first completion that cannot be linearized, if known.
    Fails(Option<u32>),
    Undecided {
        configurations: u64,
    },
}

/// Whether any call returned a result that could contradict the others. If none did, the check is vacuous.
pub fn is_observed(journal: &Journal) -> bool {
    let says = |call: &Call| match (call.function, call.ending) {
        (_, Ending::Unknown) => false,
        (Function::Cas, Ending::Fail) => journal.failed_cas_differed,
        (_, Ending::Fail) => false,
        (_, Ending::Ok) if journal.spans_keys => journal.steps(call.second).any(|(_, _, is_read)| is_read),
        (Function::Read, Ending::Ok) => !journal.says_nothing(call),
        (function, Ending::Ok) => {
            matches!(function, Function::Cas | Function::Dequeue | Function::Acquire | Function::Release)
        }
    };
    journal.calls.iter().any(says)
}

/// Checks every key. The verdicts do not depend on the number of threads that reach them.
pub fn judge(journal: &Journal, bounds: &Bounds) -> Judgement {
    judge_until(journal, bounds, &NO_STOP)
}

/// Checks every key until `stop` is set. Searches that have not finished by then are undecided.
pub fn judge_until(journal: &Journal, bounds: &Bounds, stop: &AtomicBool) -> Judgement {
    let by_key = ByKey::of(journal);
    let unheld = decide_all(journal, &by_key, bounds, stop);
    let mut judgement = Judgement { keys: journal.keys.len(), ..Judgement::default() };
    judgement.calls = journal.calls.iter().filter(|call| call.ending != Ending::Fail).count() as u64;
    let mut failed: Vec<(u32, u32)> = Vec::new();
    let is_late = stop.load(Ordering::Relaxed);
    // The time limit does not apply to explaining violations that were already found.
    let budget = Budget::of_bytes(bounds.bytes_per_key(journal.keys.len()));
    let mut calls = Vec::new();
    for (key, decision) in unheld {
        by_key.calls(journal, key, &mut calls);
        match decision {
            Decision::Holds => {}
            Decision::Fails(at) => {
                failed.push((at.unwrap_or_else(|| first_misfit(journal, &calls, &budget)), key));
            }
            Decision::Undecided { configurations } => {
                let limit = stormglass_world::quantity::format_bytes(budget.bytes);
                let reason = if is_late {
                    format!("the time limit was reached after {configurations} configurations; raise it with --time")
                } else {
                    format!(
                        "{configurations} configurations filled the {limit} allowed per key; raise the limit with \
                         --memory"
                    )
                };
                judgement.undecided.push(UndecidedKey { key, calls: calls.len(), reason });
            }
        }
    }
    failed.sort_unstable();
    judgement.undecided.sort_by_key(|undecided| undecided.key);
    for &(at, key) in failed.iter().take(EXPLAINED_MAX) {
        by_key.calls(journal, key, &mut calls);
        judgement.violations.push(explain::explain(journal, key, &calls, at, &budget));
    }
    judgement.failed_keys = failed.into_iter().map(|(_, key)| key).collect();
    judgement
}

/// Returns the keys that fail or are undecided.
fn decide_all(journal: &Journal, by_key: &ByKey, bounds: &Bounds, stop: &AtomicBool) -> Vec<(u32, Decision)> {
    let mut keys: Vec<u32> = (0..journal.keys.len() as u32).collect();
    keys.sort_by_key(|&key| std::cmp::Reverse(by_key.places(key).len()));
    let budget = Budget { stop, ..Budget::of_bytes(bounds.bytes_per_key(keys.len())) };
    let next = AtomicUsize::new(0);
    let unheld: Mutex<Vec<(u32, Decision)>> = Mutex::default();
    let work = || {
        let mut calls = Vec::new();
        while let Some(&key) = keys.get(next.fetch_add(1, Ordering::Relaxed)) {
            by_key.calls(journal, key, &mut calls);
            let decision = decide(journal, &calls, &budget);
            if decision != Decision::Holds {
                unheld.lock().push((key, decision));
            }
        }
    };
    thread::scope(|scope| {
        for _ in 1..bounds.jobs.min(keys.len()) {
            scope.spawn(work);
        }
        work();
    });
    unheld.into_inner()
}

/// Checks the calls of one object, which must be ordered by invocation.
pub(crate) fn decide(journal: &Journal, calls: &[Call], budget: &Budget<'_>) -> Decision {
    let is_empty = |value: Value| journal.integer(value).is_none() && journal.text(value).is_empty();
    let without_search = match journal.model {
        ModelName::Register if journal.spans_keys => None,
        ModelName::Register | ModelName::CasRegister => zones::judge(journal, calls, |value| value),
        ModelName::Kv => zones::judge(journal, calls, |value| if is_empty(value) { Value::NIL } else { value }),
        ModelName::Queue => fifo::judge(calls),
        _ => None,
    };
    if let Some(holds) = without_search {
        return if holds { Decision::Holds } else { Decision::Fails(None) };
    }
    match with_model!(journal, decide_by_search(journal, calls, budget)) {
        // The queue model looks ahead to later dequeues, so the search may fail before the true first violation.
        Decision::Fails(_) if journal.model == ModelName::Queue => Decision::Fails(None),
        other => other,
    }
}

fn decide_by_search<M: Model>(journal: &Journal, calls: &[Call], budget: &Budget<'_>) -> Decision {
    let problem = Problem::<M>::of(journal, calls).in_blocks();
    match search(&problem, budget) {
        Found::Order(_) => Decision::Holds,
        // The block rules look ahead to later reads, so `at` may be too early.
        Found::None { at, .. } => Decision::Fails(problem.blocks.is_none().then_some(at)),
        Found::Full { configurations } => Decision::Undecided { configurations },
    }
}

/// The indexes of the journal's calls, grouped by key.
struct ByKey {
    places: Vec<u32>,
    /// The start of each key's range, followed by the total count.
    begins: Vec<usize>,
}

impl ByKey {
    /// Uses a counting sort.
    fn of(journal: &Journal) -> Self {
        let mut begins = vec![0_usize; journal.keys.len() + 1];
        for call in &journal.calls {
            begins[call.key as usize + 1] += 1;
        }
        for key in 1..begins.len() {
            begins[key] += begins[key - 1];
        }
        let mut next = begins.clone();
        let mut places = vec![0; journal.calls.len()];
        for (place, call) in journal.calls.iter().enumerate() {
            places[next[call.key as usize]] = place as u32;
            next[call.key as usize] += 1;
        }
        Self { places, begins }
    }

    fn places(&self, key: u32) -> &[u32] {
        &self.places[self.begins[key as usize]..self.begins[key as usize + 1]]
    }

    /// The calls of a key, ordered by invocation.
    fn calls(&self, journal: &Journal, key: u32, calls: &mut Vec<Call>) {
        calls.clear();
        calls.extend(self.places(key).iter().map(|&place| journal.calls[place as usize]));
        // File order is invocation order, unless the file's timestamps disagree.
        if !calls.is_sorted_by_key(|call| call.invoked) {
            calls.sort_by_key(|call| call.invoked);
        }
    }
}

/// The prefix of the history up to and including event `place`. Calls still in flight become unknown.
fn until(calls: &[Call], place: u32) -> Vec<Call> {
    let begun = calls.iter().filter(|call| call.invoked <= place);
    let known = begun.map(|call| match call.completed > place && call.ending == Ending::Ok {
        true => Call { ending: Ending::Unknown, completed: NEVER, ..*call },
        false => *call,
    });
    // Drop calls that fail later: they are still in flight, but never take effect.
    known.filter(|call| call.ending != Ending::Fail || call.completed <= place).collect()
}
