//! Every declaration, held against everything that is made of it: what is forgotten of a new fault is told with its file.
//!
//! Whether it is drawn is asked in `swarm`, whether it meets anything in `sim/tests/laboratory/faults.rs`.

use std::collections::BTreeSet;
use std::path::Path;

use engine::world::Rng;

use super::*;
use crate::scenario::{Plan, library, parse, schedule};

/// Declared before the library showed every fault. No name may be added: write a scenario instead.
const SHOWN_BY_NO_SCENARIO: [&str; 12] = [
    "bridge",
    "slow_link",
    "duplicate",
    "corrupt",
    "clog",
    "half_open",
    "drip",
    "misdirected_read",
    "misdirected_write",
    "lost_write",
    "clock_skew",
    "clock_drift",
];

/// A plan with the example of one declaration.
fn example(declared: &Declaration) -> Plan {
    let Declaration { key, example, .. } = declared;
    let lasts = if declared.lasts_as_said() { "for: 1s, " } else { "" };
    let text = format!(
        "name: x\nabout: y\ncluster: {{ nodes: 5, metadata: true }}\nexpect: {{ lost_writes: 0 }}\n\
         faults: [{{ at: 2s, {lasts}{key}: {example} }}]\n"
    );
    parse("x.yaml", &text)
        .unwrap_or_else(|error| panic!("the example of `{key}` in sim/src/fault is no fault: {error}"))
}

#[test]
fn the_example_of_every_fault_reads_back_as_it_is_written() {
    for declared in all() {
        let plan = example(declared);
        let [fault] = &plan.faults[..] else { panic!("one fault: {:?}", plan.faults) };
        assert_eq!(fault.action.declaration().key, declared.key, "`read` makes an action of another declaration");
        assert!(crate::scenario::is_valid(&plan), "`write` of `{}` makes another: {}", declared.key, fault_text(fault));
    }
}

#[test]
fn the_example_of_every_fault_is_scheduled_and_told() {
    for declared in all() {
        let scheduled = schedule(&example(declared), &Rng::from_seed(1));
        let [fault] = &scheduled[..] else {
            panic!("`{}` is never scheduled: settle its action in sim/src/scenario/schedule.rs", declared.key)
        };
        let (name, targets) = fault.injection.told();
        assert!(!name.is_empty() && !targets.is_empty(), "`told` of `{}` says {name:?} of {targets:?}", declared.key);
        assert_eq!(fault.injection.is_of_the_network(), declared.is_of_the_network());
    }
}

#[test]
fn every_key_and_every_field_is_declared_once() {
    let keys: BTreeSet<&str> = all().map(|declared| declared.key).collect();
    assert_eq!(keys.len(), all().count(), "two declarations have one key: {keys:?}");
    for declared in all() {
        let fields: BTreeSet<&str> = declared.fields().iter().map(|field| field.key).collect();
        assert_eq!(fields.len(), declared.fields().len(), "`{}` declares a field twice", declared.key);
    }
}

#[test]
fn every_fault_is_shown_by_a_scenario() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../scenarios");
    let entries = library(&folder).expect("the folder is there");
    let shown: BTreeSet<&str> = entries
        .into_iter()
        .flat_map(|entry| crate::scenario::load(Path::new(&entry.expect("it is right").file)).expect("a plan").faults)
        .map(|fault| fault.action.declaration().key)
        .collect();
    for declared in all() {
        let is_excused = SHOWN_BY_NO_SCENARIO.contains(&declared.key);
        let key = declared.key;
        assert!(shown.contains(key) || is_excused, "no scenario in scenarios/ has `{key}`: write one that shows it");
        assert!(!(shown.contains(key) && is_excused), "`{key}` is shown by now: strike it from SHOWN_BY_NO_SCENARIO");
    }
}
