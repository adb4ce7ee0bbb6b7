//! Explains a linearizability violation with a sentence and the calls for a timeline diagram.
//!
//! ```text
//!   process 1  ├─● write 5 ─┤                              ●  linearization points of the valid prefix
//!   process 2        ├─● write 7 ──┤                       ✗  the first completion that cannot be linearized
//!   process 3                          ├── read 5 ──┤ ✗    states: the object can only have held 7
//! ```
//!
//! Every prefix of a linearizable history is linearizable, so there is a first completion that causes the violation. The general search
//! finds it directly; after a fast-path verdict, a binary search finds it. The calls that completed earlier form the longest
//! linearizable prefix.

use std::collections::BTreeSet;

use super::problem::Problem;
use super::search::{Budget, Found, search};
use super::{Decision, decide, shrink, until};
use crate::check::models::{Model, with_model};
use crate::journal::{Call, Ending, Function, Journal, ModelName, Times, Value};

/// The memory limit for searches that only produce the diagram.
const PICTURE_BYTES: u64 = 64 << 20;
/// The step limit for computing the object's possible states.
const STATES_STEPS: u64 = 50_000_000;
/// The number of calls drawn before the culprit as context.
const BEFORE_MAX: usize = 24;
/// The maximum number of calls drawn.
const BARS_MAX: usize = 160;

/// One call in the diagram.
#[derive(Debug, Clone)]
pub struct Bar {
    /// The call.
    pub call: Call,
    /// Its linearization point in the longest linearizable prefix, as a fractional event index.
    pub point: Option<f64>,
    /// Whether it belongs to the shrunk counterexample.
    pub is_needed: bool,
}

/// One key that is not linearizable.
#[derive(Debug, Clone)]
pub struct Violation {
    /// The key.
    pub key: u32,
    /// The first call that cannot be linearized.
    pub culprit: Call,
    /// The number of completed calls in the linearizable prefix.
    pub prefix_calls: usize,
    /// The total number of completed calls on the key.
    pub completed_calls: usize,
    /// Descriptions of the object's possible states before the culprit.
    pub states: Vec<String>,
    /// Whether `states` is incomplete.
    pub more_states: bool,
    /// The smallest counterexample found, ordered by invocation.
    pub needed: Vec<Call>,
    /// The calls to draw, ordered by invocation.
    pub bars: Vec<Bar>,
    /// A one-sentence, human-readable description.
    pub sentence: String,
}

/// The event index of the first completion at which the calls stop being linearizable.
pub(crate) fn first_misfit(journal: &Journal, calls: &[Call], budget: &Budget<'_>) -> u32 {
    let completed = calls.iter().filter(|call| call.ending != Ending::Unknown);
    let mut completions: Vec<u32> = completed.map(|call| call.completed).collect();
    completions.sort_unstable();
    // An undecided prefix counts as linearizable, so the reported culprit may be later than the true one.
    let fails = |&place: &u32| matches!(decide(journal, &until(calls, place), budget), Decision::Fails(_));
    let first = completions.partition_point(|place| !fails(place));
    completions.get(first).or(completions.last()).copied().unwrap_or(0)
}

/// The last call in a linearization of the prefix before event `at`; `None` if the linearization is empty.
pub(crate) fn last_before(journal: &Journal, calls: &[Call], at: u32, budget: &Budget<'_>) -> Option<Call> {
    let before = until(calls, at.checked_sub(1)?);
    let order = with_model!(journal, order_of(journal, &before, budget));
    order.last().map(|&place| before[place as usize])
}

/// Explains a key's violation. `at` is the first completion that cannot be linearized.
pub(super) fn explain(journal: &Journal, key: u32, calls: &[Call], at: u32, budget: &Budget<'_>) -> Violation {
    let culprit =
        *calls.iter().find(|call| call.completed == at).expect("an operation completed at the point of failure");
    let prefix = until(calls, at);
    let (states, more_states) = with_model!(journal, states_of(journal, &prefix, at));
    let needed = shrink::shrink(journal, prefix);
    let before = until(calls, at.saturating_sub(1));
    let order = with_model!(journal, order_of(journal, &before, &Budget::of_bytes(budget.bytes.min(PICTURE_BYTES))));
    let completed = |calls: &[Call]| calls.iter().filter(|call| call.ending == Ending::Ok).count();
    Violation {
        key,
        culprit,
        prefix_calls: completed(&before),
        completed_calls: completed(calls),
        sentence: sentence(journal, calls, &culprit, &states, more_states),
        bars: bars(&before, &order, &culprit, &needed),
        states,
        more_states,
        needed,
    }
}

/// The object's possible states before the completion at `at`; empty if the search exceeds its budget.
fn states_of<M: Model>(journal: &Journal, calls: &[Call], at: u32) -> (Vec<String>, bool) {
    let problem = Problem::<M>::of(journal, calls);
    match search(&problem, &Budget { steps: STATES_STEPS, ..Budget::of_bytes(PICTURE_BYTES) }) {
        Found::None { at: found, states, more } if found == at => {
            let mut told: Vec<String> =
                states.iter().map(|state| problem.model.describe(journal, calls, state)).collect();
            told.sort();
            told.dedup();
            (told, more)
        }
        _ => (Vec::new(), true),
    }
}

/// A linearization of `calls`; empty if none was found within the budget.
fn order_of<M: Model>(journal: &Journal, calls: &[Call], budget: &Budget<'_>) -> Vec<u32> {
    match search(&Problem::<M>::of(journal, calls).in_blocks(), budget) {
        Found::Order(order) => order,
        Found::None { .. } | Found::Full { .. } => Vec::new(),
    }
}

/// Selects the calls to draw: the counterexample, calls concurrent with the culprit, and those just before it.
fn bars(before: &[Call], order: &[u32], culprit: &Call, needed: &[Call]) -> Vec<Bar> {
    let mut points: Vec<Option<f64>> = vec![None; before.len()];
    let mut now = 0.0_f64;
    for &place in order {
        // Use the earliest point that the order allows, and offset coinciding points slightly.
        now = (now + 0.01).max(f64::from(before[place as usize].invoked) + 0.1);
        points[place as usize] = Some(now);
    }
    let is_needed: BTreeSet<u32> = needed.iter().map(|call| call.invoked).collect();
    let overlaps = |call: &Call| call.invoked <= culprit.completed && call.completed >= culprit.invoked;
    let earlier = before.iter().filter(|call| call.completed < culprit.invoked).count();
    let (mut seen, mut bars) = (0, Vec::new());
    for (call, &point) in before.iter().zip(&points) {
        let is_early = call.completed < culprit.invoked;
        seen += usize::from(is_early);
        let is_recent = is_early && seen + BEFORE_MAX > earlier;
        let needed = is_needed.contains(&call.invoked);
        if call.invoked == culprit.invoked {
            bars.push(Bar { call: *culprit, point: None, is_needed: true });
        } else if needed || is_recent || (overlaps(call) && call.ending == Ending::Ok) || point.is_some() && !is_early {
            bars.push(Bar { call: *call, point, is_needed: needed });
        }
    }
    while bars.len() > BARS_MAX {
        let Some(least) = bars.iter().position(|bar| !bar.is_needed) else { break };
        bars.remove(least);
    }
    if bars.len() > BARS_MAX {
        let surplus = bars.len() - BARS_MAX;
        bars.drain(..surplus);
    }
    bars
}

/// Describes a call's line numbers and times.
pub fn place(journal: &Journal, call: &Call) -> String {
    let lines = match call.completed_line {
        0 => format!("line {}", call.line),
        end => format!("lines {} and {end}", call.line),
    };
    match times(journal, call) {
        Some(Times { invoked, completed }) if call.completed_line != 0 => {
            format!("{lines}, {} to {}", seconds(invoked), seconds(completed))
        }
        Some(Times { invoked, .. }) => format!("{lines}, from {}", seconds(invoked)),
        None => lines,
    }
}

fn times(journal: &Journal, call: &Call) -> Option<Times> {
    // Calls are in file order, and several may share a line.
    let from = journal.calls.partition_point(|other| other.line < call.line);
    let found = journal.calls[from..].iter().position(|other| other.invoked == call.invoked)?;
    journal.times.get(from + found).copied()
}

fn seconds(nanos: u64) -> String {
    super::super::describe::seconds(nanos / 1_000)
}

fn sentence(journal: &Journal, calls: &[Call], culprit: &Call, states: &[String], more: bool) -> String {
    let what = format!(
        "{} of {} by {} ({}) cannot be linearized",
        journal.show_call(culprit),
        journal.show_key(culprit.key),
        journal.show_process(culprit.process),
        place(journal, culprit)
    );
    let object = match journal.model {
        ModelName::Register if journal.spans_keys => "the registers can only have held",
        ModelName::Register | ModelName::CasRegister => "the register can only have held",
        ModelName::Kv => "the string can only have been",
        ModelName::Set => "the set can only have held",
        ModelName::Counter => "the counter can only have been",
        ModelName::Queue => "the queue can only have held",
        ModelName::Lock => "the lock can only have been",
    };
    let held = match (states, more) {
        ([], _) => None,
        ([only], false) => Some(format!("{object} {only}")),
        ([first @ .., last], false) => Some(format!("{object} {} or {last}", first.join(", "))),
        (some, true) => Some(format!("{object} {}, among others", some.join(", "))),
    };
    match (from_nowhere(journal, calls, culprit), held) {
        (Some(reason), Some(held)) => format!("{what}: {reason}, and {held}"),
        (Some(reason), None) => format!("{what}: {reason}"),
        (None, Some(held)) => format!("{what}: {held}"),
        (None, None) => format!("{what}: no order of the operations explains it"),
    }
}

/// Returns the value that a call adds to the object.
type Brings = fn(&Call) -> Option<Value>;

/// Explains a call that observed a value that no call had written by then.
fn from_nowhere(journal: &Journal, calls: &[Call], culprit: &Call) -> Option<String> {
    let (value, brings, done): (Value, Brings, &str) = match (journal.model, culprit.function) {
        _ if journal.spans_keys => return None,
        (ModelName::Register | ModelName::CasRegister, Function::Read | Function::Cas) => {
            let seen = if culprit.function == Function::Read { culprit.second } else { culprit.argument };
            let installs = |call: &Call| match call.function {
                Function::Write => Some(call.argument),
                Function::Cas => Some(call.second),
                _ => None,
            };
            (seen, installs, "written")
        }
        (ModelName::Queue, Function::Dequeue) => {
            let enqueues = |call: &Call| (call.function == Function::Enqueue).then_some(call.argument);
            (culprit.second, enqueues, "enqueued")
        }
        (ModelName::Set, Function::Read) => {
            let adds = |call: &Call| (call.function == Function::Add).then_some(call.argument);
            let is_added = |element: &&Value| calls.iter().any(|call| adds(call) == Some(**element));
            (*journal.list(culprit.second).iter().find(|element| !is_added(element))?, adds, "added")
        }
        _ => return None,
    };
    if value == Value::NIL || value == journal.initial.value() {
        return None;
    }
    let shown = journal.show_value(value);
    let bringing: Vec<&Call> =
        calls.iter().filter(|call| call.invoked != culprit.invoked && brings(call) == Some(value)).collect();
    match bringing.first() {
        None => Some(format!("{shown} was never {done}")),
        Some(first) if bringing.iter().all(|call| call.ending == Ending::Fail) => {
            Some(format!("{shown} was {done} only by an operation that failed (line {})", first.completed_line))
        }
        Some(first) if bringing.iter().all(|call| call.invoked > culprit.completed) => {
            Some(format!("{shown} was {done} only later (line {})", first.line))
        }
        Some(_) => None,
    }
}
