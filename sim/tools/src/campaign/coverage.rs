//! Coverage as abstract states: hashes that are comparable across runs, so that a campaign can count distinct states.
//!
//! ```text
//!   operation    read │ ok │ 2 replicas newest, 1 older │ while "n2 stalled disk" │ which is the coordinator
//!   faults       a pair that was active at the same time
//!   counters     name │ 0, 1, 2..3, 4..7, 8..15, ...
//! ```
//!
//! A state records which fault overlapped which operation, and the state of the key's replicas. It omits keys, times and node ids.
//! Line coverage would be less useful, because protocol bugs depend on state.

use std::collections::BTreeSet;
use std::hash::Hasher as _;

use reports::facts::FaultFact;
use xxhash_rust::xxh3::Xxh3Default;

use crate::history::{Operation, Outcome};
use crate::run::Run;

/// How long an instantaneous fault counts as active.
const AFTERMATH_MICROS: u64 = 500_000;

/// The distinct states that a run reached.
pub(super) fn states(run: &Run) -> Vec<u32> {
    let mut states = BTreeSet::new();
    let faults: Vec<&FaultFact> = run.facts.faults.iter().filter(|fault| fault.met > 0).collect();
    for operation in &run.history.operations {
        let replicas = run.replica_states.get(&operation.id).copied().unwrap_or_default();
        let seen = [operation.kind as u32, outcome(&operation.outcome), replicas];
        let met: Vec<&&FaultFact> = faults.iter().filter(|fault| is_in_force(fault, operation)).collect();
        if met.is_empty() {
            states.insert(state("calm", "", &seen));
        }
        for fault in met {
            let is_struck = fault.targets.split_whitespace().any(|target| target == operation.coordinator);
            states.insert(state("operation", &fault.name, &[&seen[..], &[u32::from(is_struck)]].concat()));
        }
    }
    for (place, one) in faults.iter().enumerate() {
        for other in &faults[place + 1..] {
            if one.at_micros < end(other) && other.at_micros < end(one) {
                let (one, other) = (one.name.as_str().min(&other.name), one.name.as_str().max(&other.name));
                states.insert(state(one, other, &[]));
            }
        }
    }
    for counter in &run.facts.counters {
        states.insert(state("counter", &counter.name, &[counter.value.checked_ilog2().map_or(0, |power| power + 1)]));
    }
    states.into_iter().collect()
}

fn end(fault: &FaultFact) -> u64 {
    fault.until_micros.unwrap_or(fault.at_micros + AFTERMATH_MICROS)
}

fn is_in_force(fault: &FaultFact, operation: &Operation) -> bool {
    let completed_micros = operation.completed_micros.unwrap_or(operation.invoked_micros);
    fault.at_micros <= completed_micros && operation.invoked_micros < end(fault)
}

fn outcome(outcome: &Outcome) -> u32 {
    match outcome {
        Outcome::Ok { value: Some(_) } => 0,
        Outcome::Ok { value: None } => 1,
        Outcome::Fail { .. } => 2,
        Outcome::Unknown { .. } => 3,
    }
}

/// Hashes a state to its id.
fn state(one: &str, other: &str, words: &[u32]) -> u32 {
    let mut hasher = Xxh3Default::new();
    for text in [one, other] {
        hasher.update(text.as_bytes());
        hasher.update(&[0]);
    }
    words.iter().for_each(|word| hasher.update(&word.to_le_bytes()));
    hasher.finish() as u32 % super::matrix::FIRST_STATE
}
