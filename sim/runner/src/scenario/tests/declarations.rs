//! Checks each declaration against everything derived from it. A failure names the file to fix.
//!
//! `swarm` tests that each fault is generated, and `sim/tests/full_runs/faults.rs` that it has an effect.

use std::collections::BTreeSet;
use std::path::Path;

use engine::world::Rng;

use crate::fault::*;
use crate::scenario::Scenario;

/// Faults that no library scenario uses. Do not add names: write a scenario instead.
const SHOWN_BY_NO_SCENARIO: [&str; 8] =
    ["bridge", "corrupt", "clog", "half_open", "drip", "misdirected_write", "lost_write", "clock_drift"];

/// A plan with the example of one declaration.
fn example(declared: &Declaration) -> Scenario {
    let Declaration { key, example, .. } = declared;
    let lasts = if declared.lasts_as_said() { "for: 1s, " } else { "" };
    let text = format!(
        "name: x\nabout: y\ncluster: {{ nodes: 5 }}\nexpect: {{ lost_writes: 0 }}\n\
         faults: [{{ at: 2s, {lasts}{key}: {example} }}]\n"
    );
    Scenario::parse("x.yaml", &text)
        .unwrap_or_else(|error| panic!("the example of `{key}` in sim/harness/src/fault is invalid: {error}"))
}

#[test]
fn the_example_of_every_fault_reads_back_as_it_is_written() {
    for declared in all() {
        let plan = example(declared);
        let [fault] = &plan.faults[..] else { panic!("expected one fault: {:?}", plan.faults) };
        assert_eq!(fault.action.declaration().key, declared.key, "`read` returns another declaration's action");
        assert!(plan.is_valid(), "`write` of `{}` does not round-trip: {}", declared.key, fault.to_yaml());
    }
}

#[test]
fn the_example_of_every_fault_is_scheduled_and_described() {
    for declared in all() {
        let scheduled = example(declared).schedule(&Rng::from_seed(1));
        let [fault] = &scheduled[..] else {
            panic!("`{}` is never scheduled: resolve its action in sim/harness/src/schedule.rs", declared.key)
        };
        let (name, targets) = fault.injection.label();
        assert!(
            !name.is_empty() && !targets.is_empty(),
            "`label` of `{}` returns name {name:?} and targets {targets:?}",
            declared.key
        );
        assert_eq!(fault.injection.is_of_the_network(), declared.is_of_the_network());
    }
}

#[test]
fn every_key_and_every_field_is_declared_once() {
    let keys: BTreeSet<&str> = all().map(|declared| declared.key).collect();
    assert_eq!(keys.len(), all().count(), "two declarations share a key: {keys:?}");
    for declared in all() {
        let fields: BTreeSet<&str> = declared.fields().iter().map(|field| field.key).collect();
        assert_eq!(fields.len(), declared.fields().len(), "`{}` declares a field twice", declared.key);
    }
}

#[test]
fn every_fault_is_shown_by_a_scenario() {
    let faults = super::entries().into_iter().flat_map(|entry| Scenario::load(Path::new(&entry.file)).unwrap().faults);
    let shown: BTreeSet<&str> = faults.map(|fault| fault.action.declaration().key).collect();
    for declared in all() {
        let is_excused = SHOWN_BY_NO_SCENARIO.contains(&declared.key);
        let key = declared.key;
        assert!(shown.contains(key) || is_excused, "no scenario in scenarios/ uses `{key}`: write one");
        assert!(
            !(shown.contains(key) && is_excused),
            "a scenario now uses `{key}`: remove it from SHOWN_BY_NO_SCENARIO"
        );
    }
}
