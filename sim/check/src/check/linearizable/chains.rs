//! An exact linearizability check for compare-and-set registers with unique values, with or without deletes.
//!
//! ```text
//!   write 3 ─ read 3 ─ cas 3 to 7 ─ read 7 ─ cas 7 to nil       one chain: no other call can come in between
//!   cas nil to 5 ─ read 5                                       another, which needs an absent key
//! ```
//!
//! Each value is installed once. A successful CAS directly replaces its expected value, so at most one can succeed per value, and
//! each chain is contiguous in any linearization (Gibbons and Korach 1997, whose clusters have one value each). Absence may recur, so it
//! links no calls: a delete, and a read of an absent key, are chains of their own. `chain_order.rs` then orders the chains.

use std::collections::{BTreeMap, BTreeSet};

use super::chain_order::{self, Chain, Order};
use crate::journal::{Call, Ending, Function, Value};

/// Why the calls of a key are not linearizable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Broken {
    /// The calls that contradict each other, by their lines.
    pub(super) calls: Vec<u32>,
    pub(super) reason: &'static str,
}

impl Broken {
    fn of(calls: &[&Call], reason: &'static str) -> Self {
        let mut seen = BTreeSet::new();
        Self { calls: calls.iter().map(|call| call.line).filter(|line| seen.insert(*line)).collect(), reason }
    }
}

/// The value that a call installs.
fn installed(call: &Call) -> Option<Value> {
    match call.function {
        Function::Read => None,
        Function::Cas => Some(call.second),
        _ => Some(call.argument),
    }
}

/// The value that a call observes.
fn observed(call: &Call) -> Option<Value> {
    match call.function {
        Function::Read => Some(call.second),
        Function::Cas => Some(call.argument),
        _ => None,
    }
}

fn is_present(value: &Value) -> bool {
    *value != Value::NIL
}

/// Whether this check applies: every value is written once.
pub(super) fn are_chains(calls: &[Call]) -> bool {
    let mut values = BTreeSet::new();
    calls.iter().filter_map(installed).filter(is_present).all(|value| values.insert(value))
}

/// Checks the calls of one key, which is initially absent. Returns whether that was decided within `steps`.
pub(super) fn judge(calls: &[Call], steps: u64) -> Result<bool, Broken> {
    let links = Links::of(calls)?;
    let (mut chains, mut linked) = (Vec::new(), 0);
    for head in calls.iter().filter(|call| !observed(call).is_some_and(|value| is_present(&value))) {
        if links.happened.contains_key(&head.line) {
            chains.push(links.chain(head, &mut linked)?);
        } else if observed(head).is_none() {
            // An unobserved write matters only if it can lead to absence.
            chains.extend(links.deleted_by(head).map(Chain::optional_delete));
        }
    }
    if linked < links.happened.len() {
        let all: Vec<&Call> = links.happened.values().copied().collect();
        return Err(Broken::of(&all, "each replaced a value written by another of them"));
    }
    match chain_order::search(&chains, steps) {
        Order::Exists => Ok(true),
        Order::Undecided => Ok(false),
        Order::Cycle(one, other) => {
            Err(Broken::of(&[one.begins, other.ends, other.begins, one.ends], "neither can be ordered first"))
        }
        Order::NotAbsent(chain, last) => {
            let reason = "the first found the key absent, but no delete can come after the second and before it";
            Err(Broken::of(&[chain.head, last.head], reason))
        }
    }
}

/// How the calls of a key depend on each other.
#[derive(Default)]
struct Links<'c> {
    /// The calls that took effect, by line: those that succeeded, and those whose value such a call observed.
    happened: BTreeMap<u32, &'c Call>,
    readers: BTreeMap<Value, Vec<&'c Call>>,
    /// The CAS that replaced a value.
    next: BTreeMap<Value, &'c Call>,
    /// The CASes of unknown outcome that may have replaced a value.
    perhaps_next: BTreeMap<Value, Vec<&'c Call>>,
}

impl<'c> Links<'c> {
    fn of(calls: &'c [Call]) -> Result<Self, Broken> {
        let installer: BTreeMap<Value, &Call> =
            calls.iter().filter_map(|call| Some((installed(call)?, call))).collect();
        let mut links = Self::default();
        let mut open: Vec<&Call> = calls.iter().filter(|call| call.ending == Ending::Ok).collect();
        while let Some(call) = open.pop() {
            if links.happened.insert(call.line, call).is_some() {
                continue;
            }
            let Some(found) = observed(call).filter(is_present) else { continue };
            let unwritten = || Broken::of(&[call], "it observed a value that was never written");
            open.push(installer.get(&found).ok_or_else(unwritten)?);
            if call.function == Function::Read {
                links.readers.entry(found).or_default().push(call);
            } else if let Some(other) = links.next.insert(found, call) {
                return Err(Broken::of(&[call, other], "both replaced the same value"));
            }
        }
        for call in calls.iter().filter(|call| call.function == Function::Cas) {
            if !links.happened.contains_key(&call.line) && is_present(&call.argument) {
                links.perhaps_next.entry(call.argument).or_default().push(call);
            }
        }
        Ok(links)
    }

    /// The chain that starts with `head`. Adds the number of its calls to `linked`.
    fn chain(&self, head: &'c Call, linked: &mut usize) -> Result<Chain<'c>, Broken> {
        let (mut ends, mut begins, mut last) = (head, head, head);
        *linked += 1;
        while let Some(value) = installed(last).filter(is_present) {
            // The install precedes all reads of its value, which may come in any order.
            let (reads, next) = (self.readers.get(&value).map_or(&[][..], Vec::as_slice), self.next.get(&value));
            for group in [reads, next.map_or(&[][..], std::slice::from_ref)] {
                let before = begins;
                for &call in group {
                    if call.completed < before.invoked {
                        let reason = "it completed before an operation that must precede it was invoked";
                        return Err(Broken::of(&[call, before], reason));
                    }
                    ends = if call.completed < ends.completed { call } else { ends };
                    begins = if call.invoked > begins.invoked { call } else { begins };
                }
                *linked += group.len();
            }
            let Some(next) = next else { break };
            last = next;
        }
        let leaves_absent = !installed(last).is_some_and(|value| is_present(&value));
        let deleted_from = self.deleted_by(last).filter(|_| !leaves_absent).map(|call| call.invoked);
        Ok(Chain { head, ends, begins, needs_absent: observed(head).is_some(), leaves_absent, deleted_from })
    }

    /// The earliest way in which calls of unknown outcome lead from `install` to absence, as the one of them that is invoked last.
    fn deleted_by(&self, install: &'c Call) -> Option<&'c Call> {
        // Values are installed once, so these calls form a tree.
        let (mut open, mut earliest) = (vec![(install, install)], None::<&Call>);
        while let Some((call, last)) = open.pop() {
            let value = installed(call)?;
            if !is_present(&value) && earliest.is_none_or(|known| last.invoked < known.invoked) {
                earliest = Some(last);
            }
            let later = |next: &&'c Call| (*next, if next.invoked > last.invoked { *next } else { last });
            open.extend(self.perhaps_next.get(&value).into_iter().flatten().map(later));
        }
        earliest
    }
}

#[cfg(test)]
mod tests {
    use stormglass_world::Rng;

    use super::super::super::order::{Budget, Decision, decide};
    use super::*;
    use crate::journal::{Journal, NEVER, order::place};

    /// A successful call of a process of its own, which overlaps all others.
    fn call(line: u32, function: Function, argument: Value, second: Value) -> Call {
        Call {
            key: 0,
            process: line,
            function,
            ending: Ending::Ok,
            argument,
            second,
            invoked: line,
            completed: 1_000 + line,
            line,
            completed_line: 0,
        }
    }

    /// Few calls in little time, mostly of a real register, and sometimes with a value that was not there.
    fn calls(rng: &mut Rng, deletes: bool) -> Vec<Call> {
        let (mut held, mut number) = (Value::NIL, 0);
        let mut calls = Vec::new();
        let mut times = Vec::new();
        for line in 0..rng.within(2..13) as u32 {
            let found = if rng.chance(1, 6) { Value(rng.below(u64::from(number) + 1) as u32) } else { held };
            let found = if found == Value(0) { Value::NIL } else { found };
            let function = [Function::Read, Function::Write, Function::Cas][rng.below(3) as usize];
            let ending = if rng.chance(1, 3) { Ending::Unknown } else { Ending::Ok };
            let happens = ending == Ending::Ok || rng.chance(1, 2);
            let (mut argument, mut second) = (Value::NIL, found);
            if function != Function::Read {
                number += 1;
                let new = if deletes && rng.chance(1, 3) { Value::NIL } else { Value(number) };
                (argument, second) = if function == Function::Cas { (found, new) } else { (new, Value::NIL) };
                if happens {
                    held = new;
                }
            }
            let is_delete = function == Function::Write && argument == Value::NIL;
            let function = if is_delete { Function::Delete } else { function };
            let middle = u64::from(line) * 10;
            let invoked = (middle + 30).saturating_sub(rng.below(30));
            times.push((invoked, if ending == Ending::Ok { middle + 31 + rng.below(30) } else { u64::MAX }));
            let completed = if ending == Ending::Ok { 0 } else { NEVER };
            calls.push(Call { ending, completed, ..call(line, function, argument, second) });
        }
        calls.retain(|call| call.ending == Ending::Ok || call.function != Function::Read);
        place(&mut calls, |number, _| times[number]);
        calls.sort_by_key(|call| call.invoked);
        calls
    }

    #[test]
    fn the_verdict_is_that_of_the_search() {
        let (journal, budget) = (Journal::of_registers(), Budget::of_bytes(1 << 30));
        let mut counts = [0, 0];
        for seed in 0..30_000 {
            let calls = calls(&mut Rng::from_seed(seed), seed % 4 != 0);
            let searched = matches!(decide(&journal, &calls, &budget), Decision::Holds);
            assert!(are_chains(&calls));
            let judged = judge(&calls, u64::MAX);
            assert_eq!(judged.clone().ok(), searched.then_some(true), "seed {seed}: {judged:?}\n{calls:#?}");
            counts[usize::from(searched)] += 1;
        }
        assert!(counts.iter().all(|count| *count > 2_000), "violating and valid histories: {counts:?}");
    }

    #[test]
    fn hundreds_of_overlapping_writes_and_deletes_are_decided() {
        // Each insert needs a delete of its own, except for the first.
        let history = |inserts: u32| {
            let write = |line| call(line, Function::Write, Value(line + 1), Value::NIL);
            let delete = |line| call(line, Function::Delete, Value::NIL, Value::NIL);
            let insert = |line| call(line, Function::Cas, Value::NIL, Value(line + 1));
            (0..200)
                .map(write)
                .chain((200..240).map(delete))
                .chain((240..240 + inserts).map(insert))
                .collect::<Vec<_>>()
        };
        assert_eq!(judge(&history(41), 5_000_000), Ok(true));
        assert!(judge(&history(42), 5_000_000).is_err());
        assert_eq!(judge(&history(42), 100), Ok(false));
    }
}
