//! An exact linearizability check for compare-and-set registers with unique values, in time quadratic in the number of chains.
//!
//! ```text
//!   write 3 ─ read 3 ─ cas 3 to 7 ─ read 7 ─ cas 7 to 8         one chain: no other call can come in between
//!   write 5 ─ read 5                                            another chain
//! ```
//!
//! Each value is installed once. A successful CAS directly replaces its expected value, so at most one can succeed per value, and
//! each chain is contiguous in any linearization. Two chains cannot be ordered only if each has a call that completed before a call of
//! the other was invoked. Any longer cycle implies a cycle of two (Gibbons and Korach 1997, whose clusters have one value each).
//!
//! Deletes make absence recur, so histories with deletes are left to the general search.

use std::collections::{BTreeMap, BTreeSet};

use crate::journal::{Call, Ending, Function, Value};

/// Why the calls of a key are not linearizable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Broken {
    /// The calls that contradict each other, by their lines.
    pub(super) calls: Vec<u32>,
    pub(super) reason: &'static str,
}

/// Calls that are contiguous in every linearization.
#[derive(Debug, Clone, Copy)]
struct Chain<'c> {
    /// The call that completes first; `begins` is the call invoked last.
    ends: &'c Call,
    begins: &'c Call,
}

/// The value that a call installs, and the value that it observes.
fn effect(call: &Call) -> (Option<Value>, Option<Value>) {
    match call.function {
        Function::Read => (None, Some(call.second)),
        Function::Cas => (Some(call.second), Some(call.argument)),
        _ => (Some(call.argument), None),
    }
}

/// Whether this check applies: every value is written once, and there are no deletes.
pub(super) fn are_chains(calls: &[Call]) -> bool {
    let mut installed = BTreeSet::from([Value::NIL]);
    calls.iter().filter_map(|call| effect(call).0).all(|value| installed.insert(value))
}

/// Checks the calls of one key, which is initially absent.
pub(super) fn judge(calls: &[Call]) -> Result<(), Broken> {
    let broken = |calls: &[&Call], reason| Err(Broken { calls: calls.iter().map(|call| call.line).collect(), reason });
    let installer: BTreeMap<Value, &Call> = calls.iter().filter_map(|call| Some((effect(call).0?, call))).collect();
    // A write with an unknown outcome took effect if its value was observed. Otherwise it is ignored.
    let mut happened: BTreeMap<u32, &Call> = BTreeMap::new();
    let mut open: Vec<&Call> = calls.iter().filter(|call| call.ending == Ending::Ok).collect();
    let (mut next, mut readers) = (BTreeMap::new(), BTreeMap::<Value, Vec<&Call>>::new());
    while let Some(call) = open.pop() {
        if happened.insert(call.line, call).is_some() {
            continue;
        }
        let (brings, found) = effect(call);
        let Some(found) = found else { continue };
        match installer.get(&found) {
            Some(before) => open.push(before),
            None if found != Value::NIL => return broken(&[call], "it observed a value that was never written"),
            None => {}
        }
        if brings.is_none() {
            readers.entry(found).or_default().push(call);
        } else if let Some(other) = next.insert(found, call) {
            return broken(&[call, other], "both replaced the same value");
        }
    }
    let writes = happened.values().copied().filter(|call| effect(call).1.is_none());
    let (mut chains, mut placed) = (Vec::new(), 0);
    for start in writes.map(Some).chain([None]) {
        let (mut install, mut chain) = (start, None::<Chain<'_>>);
        let mut value = start.map_or(Value::NIL, |call| call.argument);
        loop {
            // The install precedes all reads of its value, which may come in any order.
            let reads = readers.get(&value).into_iter().flatten().copied().collect::<Vec<_>>();
            for group in [install.into_iter().collect(), reads] {
                let before = chain.map(|chain| chain.begins);
                for call in group {
                    placed += 1;
                    if let Some(before) = before.filter(|before| call.completed < before.invoked) {
                        return broken(
                            &[call, before],
                            "it completed before an operation that must precede it was invoked",
                        );
                    }
                    let known = chain.unwrap_or(Chain { ends: call, begins: call });
                    chain = Some(Chain {
                        ends: if call.completed < known.ends.completed { call } else { known.ends },
                        begins: if call.invoked > known.begins.invoked { call } else { known.begins },
                    });
                }
            }
            install = next.get(&value).copied();
            match install {
                Some(call) => value = call.second,
                None => break,
            }
        }
        chains.extend(chain.map(|chain| (chain, start.is_none())));
    }
    if placed < happened.len() {
        let all: Vec<&Call> = happened.values().copied().collect();
        return broken(&all, "each replaced a value written by another of them");
    }
    for (place, (one, is_first)) in chains.iter().enumerate() {
        for (other, is_other_first) in &chains[..place] {
            let before = |one: &Chain<'_>, other: &Chain<'_>| one.ends.completed < other.begins.invoked;
            let [one_before, other_before] = [*is_first || before(one, other), *is_other_first || before(other, one)];
            if one_before && other_before {
                return broken(&[one.begins, other.ends, other.begins, one.ends], "neither can be ordered first");
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use stormglass_world::Rng;

    use super::super::super::order::{Budget, Decision, decide};
    use super::*;
    use crate::journal::{Journal, NEVER, order::place};

    /// Few calls in little time, mostly of a real register, and sometimes with a value that was not there.
    fn calls(rng: &mut Rng) -> Vec<Call> {
        let (mut held, mut number) = (Value::NIL, 0);
        let mut calls = Vec::new();
        let mut times = Vec::new();
        for line in 0..rng.within(2..9) as u32 {
            let found = if rng.chance(1, 6) { Value(rng.below(u64::from(number) + 1) as u32) } else { held };
            let found = if found == Value(0) { Value::NIL } else { found };
            let function = [Function::Read, Function::Write, Function::Cas][rng.below(3) as usize];
            let ending = if rng.chance(1, 5) { Ending::Unknown } else { Ending::Ok };
            let happens = ending == Ending::Ok || rng.chance(1, 2);
            let (mut argument, mut second) = (Value::NIL, found);
            if function != Function::Read {
                number += 1;
                (argument, second) = (Value(number), Value::NIL);
                if function == Function::Cas {
                    (argument, second) = (found, Value(number));
                }
                if happens {
                    held = Value(number);
                }
            }
            let middle = u64::from(line) * 10;
            let invoked = (middle + 30).saturating_sub(rng.below(30));
            times.push((invoked, if ending == Ending::Ok { middle + 31 + rng.below(30) } else { u64::MAX }));
            let completed = if ending == Ending::Ok { 0 } else { NEVER };
            let (process, completed_line) = (line, 0);
            calls.push(Call {
                key: 0,
                process,
                function,
                ending,
                argument,
                second,
                invoked: 0,
                completed,
                line,
                completed_line,
            });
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
            let calls = calls(&mut Rng::from_seed(seed));
            let searched = matches!(decide(&journal, &calls, &budget), Decision::Holds);
            assert!(are_chains(&calls));
            assert_eq!(judge(&calls).is_ok(), searched, "seed {seed}: {:?}\n{calls:#?}", judge(&calls));
            counts[usize::from(searched)] += 1;
        }
        assert!(counts.iter().all(|count| *count > 2_000), "violating and valid histories: {counts:?}");
    }
}
