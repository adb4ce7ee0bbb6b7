//! Shrinks a non-linearizable history to a small counterexample.
//!
//! ```text
//!   observations first   a read has no effect, so removing it keeps every valid order valid
//!   then whole values    a write is removed with all reads of its value, an enqueue with its dequeue, an acquire with its release
//! ```
//!
//! A removal never creates a new violation, such as a read whose write was removed, so the result fails only because the original
//! did. Units are removed in halves, quarters and so on down to single units, as in delta debugging (Zeller and Hildebrandt 2002).
//! The limit is on work rather than time, so the result is deterministic.

use std::collections::{BTreeMap, BTreeSet};

use super::{Budget, Decision, decide};
use crate::check::models::{Fate, Model, with_model};
use crate::journal::{Call, Ending, Function, Journal, ModelName, Value};

/// The maximum total number of calls checked.
const WORK_MAX: usize = 20_000_000;
/// The memory limit per check. If a check exceeds it, the calls being removed are kept.
const BYTES_MAX: u64 = 32 << 20;

/// Indexes of calls that must be removed together.
type Unit = Vec<usize>;

struct Shrinking<'j> {
    journal: &'j Journal,
    calls: Vec<Call>,
    work_left: usize,
}

/// Returns the smallest counterexample found.
pub(super) fn shrink(journal: &Journal, calls: Vec<Call>) -> Vec<Call> {
    let mut shrinking = Shrinking { journal, calls, work_left: WORK_MAX };
    for units in [observations, values, observations] {
        shrinking.leave_out(&units(journal, &shrinking.calls));
    }
    seen_only(journal, shrinking.calls)
}

impl Shrinking<'_> {
    fn leave_out(&mut self, units: &[Unit]) {
        let mut kept: Vec<&Unit> = units.iter().collect();
        let mut gone = vec![false; self.calls.len()];
        let mut size = kept.len().div_ceil(2).max(1);
        loop {
            let mut at = 0;
            while at < kept.len() && self.work_left > 0 {
                let part = at..(at + size).min(kept.len());
                let mut tried = gone.clone();
                kept[part.clone()].iter().copied().flatten().for_each(|&place| tried[place] = true);
                if self.still_fails(&tried) {
                    gone = tried;
                    kept.drain(part);
                } else {
                    at += size;
                }
            }
            if size == 1 {
                break;
            }
            size = size.div_ceil(2);
        }
        self.calls = self.without(&gone);
    }

    fn without(&self, gone: &[bool]) -> Vec<Call> {
        self.calls.iter().zip(gone).filter(|&(_, gone)| !gone).map(|(call, _)| *call).collect()
    }

    fn still_fails(&mut self, gone: &[bool]) -> bool {
        let rest = self.without(gone);
        self.work_left = self.work_left.saturating_sub(rest.len() + 100);
        matches!(decide(self.journal, &rest, &Budget::of_bytes(BYTES_MAX)), Decision::Fails(_))
    }
}

/// Calls that have no effect on the object.
fn observations(journal: &Journal, calls: &[Call]) -> Vec<Unit> {
    let only_says = |call: &Call| match (call.function, call.ending) {
        (Function::Read, _) | (_, Ending::Fail) => true,
        (Function::Dequeue, Ending::Ok) => call.second == Value::NIL,
        // Adding zero has no effect.
        (Function::Add, _) => journal.model == ModelName::Counter && journal.integer(call.argument) == Some(0),
        _ => false,
    };
    calls.iter().enumerate().filter(|(_, call)| only_says(call)).map(|(place, _)| vec![place]).collect()
}

/// Groups of calls that can only be removed together.
fn values(journal: &Journal, calls: &[Call]) -> Vec<Unit> {
    match journal.model {
        // Any write may be the reason that a cas failed.
        ModelName::CasRegister if journal.failed_cas_differed => Vec::new(),
        ModelName::Register if journal.spans_keys => Vec::new(),
        ModelName::Register | ModelName::CasRegister => by_value(calls),
        ModelName::Kv => by_text(journal, calls),
        ModelName::Set => by_element(journal, calls),
        ModelName::Queue => by_token(calls),
        ModelName::Lock => by_holder(calls),
        ModelName::Counter => Vec::new(),
    }
}

/// For each value, the calls that install or observe it or any value derived from it by cas.
fn by_value(calls: &[Call]) -> Vec<Unit> {
    let (mut touching, mut made_of) = (BTreeMap::<Value, Unit>::new(), BTreeMap::<Value, BTreeSet<Value>>::new());
    for (place, call) in calls.iter().enumerate() {
        match call.function {
            Function::Read => touching.entry(call.second).or_default().push(place),
            Function::Cas => {
                touching.entry(call.argument).or_default().push(place);
                touching.entry(call.second).or_default().push(place);
                made_of.entry(call.argument).or_default().insert(call.second);
            }
            _ => touching.entry(call.argument).or_default().push(place),
        }
    }
    let unit = |&value: &Value| {
        let (mut all, mut open) = (BTreeSet::from([value]), vec![value]);
        while let Some(value) = open.pop() {
            let next = made_of.get(&value).into_iter().flatten().copied();
            open.extend(next.filter(|next| all.insert(*next)));
        }
        all.iter().filter_map(|value| touching.get(value)).flatten().copied().collect()
    };
    touching.keys().map(unit).collect()
}

/// For each append or write, the call and all reads that contain its string.
fn by_text(journal: &Journal, calls: &[Call]) -> Vec<Unit> {
    let shown: Vec<(usize, String)> = (calls.iter().enumerate())
        .filter(|(_, call)| call.function == Function::Read)
        .map(|(place, call)| (place, whole_text(journal, call.second)))
        .collect();
    let changes = calls.iter().enumerate().filter(|(_, call)| call.function != Function::Read);
    let unit = |(place, call): (usize, &Call)| {
        let text = whole_text(journal, call.argument);
        let reads = shown.iter().filter(|(_, shown)| shown.contains(&text)).map(|&(read, _)| read);
        [place].into_iter().chain(reads).collect()
    };
    changes.map(unit).collect()
}

fn whole_text(journal: &Journal, value: Value) -> String {
    match journal.integer(value) {
        Some(number) if journal.text(value).is_empty() => number.to_string(),
        _ => String::from_utf8_lossy(journal.text(value)).into_owned(),
    }
}

/// For each element, all calls that add or remove it, and all reads that hold it.
fn by_element(journal: &Journal, calls: &[Call]) -> Vec<Unit> {
    let mut changing: BTreeMap<Value, Unit> = BTreeMap::new();
    let changes = calls.iter().enumerate().filter(|(_, call)| call.function != Function::Read);
    changes.for_each(|(place, call)| changing.entry(call.argument).or_default().push(place));
    for (place, read) in calls.iter().enumerate().filter(|(_, call)| call.function == Function::Read) {
        for element in journal.list(read.second) {
            if let Some(unit) = changing.get_mut(element) {
                unit.push(place);
            }
        }
    }
    changing.into_values().collect()
}

/// For each value of a queue, all calls that enqueue or dequeue it.
fn by_token(calls: &[Call]) -> Vec<Unit> {
    let mut touching: BTreeMap<Value, Unit> = BTreeMap::new();
    for (place, call) in calls.iter().enumerate() {
        match (call.function, call.ending) {
            (Function::Dequeue, Ending::Ok) if call.second != Value::NIL => {
                touching.entry(call.second).or_default().push(place);
            }
            (Function::Enqueue, _) => touching.entry(call.argument).or_default().push(place),
            _ => {}
        }
    }
    touching.into_values().collect()
}

/// Each acquire with the release that follows it in its process.
fn by_holder(calls: &[Call]) -> Vec<Unit> {
    let (mut open, mut units) = (BTreeMap::<u32, Option<usize>>::new(), Vec::new());
    for (place, call) in calls.iter().enumerate() {
        let held = open.entry(call.process).or_default();
        match (call.function, call.ending) {
            (Function::Acquire, Ending::Ok) => *held = Some(place),
            (Function::Release, Ending::Ok) => units.extend(held.take().map(|acquire| vec![acquire, place])),
            // Any other outcome makes the pairing ambiguous.
            _ => *held = None,
        }
    }
    units.extend(open.into_values().flatten().map(|acquire| vec![acquire]));
    units
}

/// Drops the calls that cannot have been observed, and reads without a result.
fn seen_only(journal: &Journal, calls: Vec<Call>) -> Vec<Call> {
    if journal.model == ModelName::Counter {
        return calls;
    }
    let fates = with_model!(journal, fates(journal, &calls));
    let unseen: BTreeSet<usize> =
        fates.into_iter().filter(|(_, fate)| *fate == Fate::Unseen).map(|(place, _)| place).collect();
    let is_said = |&(place, call): &(usize, Call)| {
        let says_nothing = call.function == Function::Read && call.ending != Ending::Ok;
        !says_nothing && !unseen.contains(&place)
    };
    calls.into_iter().enumerate().filter(is_said).map(|(_, call)| call).collect()
}

fn fates<M: Model>(journal: &Journal, calls: &[Call]) -> Vec<(usize, Fate)> {
    M::of(journal, calls).fates(journal, calls)
}
