//! Aims faults at the probes of a user's system. Nothing is known about how rare they are, so all count alike.
//!
//! The start of each maintenance action is a probe too, and the look-alikes of tokio's files have some.

use std::collections::BTreeSet;

use parking_lot::Mutex;
use stormglass_world::Rng;

use super::{Run, locked};
use crate::Verdict;
use crate::aim::{self, CHEAP_EVENTS, RARE, Target, Tried};
use crate::fault::FaultEntry;
use crate::scenario::Scenario;

/// Replays get less than half of the time, however many probes a system has.
const CHAINS_THOUSANDTHS_MAX: u64 = 500;

struct System<'r> {
    run: &'r dyn Fn(&Scenario) -> Run,
    /// The first run, unless a later one failed.
    reported: Option<Run>,
}

/// Runs a generated scenario and its replays. Returns the first run that fails, or else the scenario's own.
pub(super) fn search(scenario: &Scenario, run: &dyn Fn(&Scenario) -> Run) -> Run {
    let mut system = System { run, reported: None };
    aim::search(&mut system, scenario, &mut Rng::from_seed(scenario.seed).fork("aim"));
    system.reported.expect("the scenario itself was run")
}

/// The name of a probe, which has come from another process. A program has only so many.
fn interned(name: &str) -> &'static str {
    static NAMES: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());
    let mut names = locked(&NAMES);
    let name = names.get(name).copied().unwrap_or_else(|| name.to_string().leak());
    names.insert(name);
    name
}

impl Target for System<'_> {
    type Scenario = Scenario;

    fn run(&mut self, scenario: &Scenario) -> Tried {
        let run = (self.run)(scenario);
        let has_failed = run.verdict() == Verdict::Fails;
        let hits = run.data.probes.iter().map(|(probe, hits)| (interned(probe), hits.clone())).collect();
        let events = run.data.events;
        if has_failed || self.reported.is_none() {
            self.reported = Some(run);
        }
        Tried { has_failed, hits, workload: 0..scenario.duration_micros, events }
    }

    fn with_fault(&self, scenario: &Scenario, fault: FaultEntry) -> Option<Scenario> {
        let is_possible = scenario.declared.faults.contains(&fault.action.declaration().key);
        let mut replay = scenario.clone();
        replay.faults.push(fault);
        (is_possible && replay.is_valid()).then_some(replay)
    }

    fn share(&self, _: &str) -> u64 {
        4 * RARE
    }

    fn chains(&self, weight: u64, events: u64) -> u64 {
        weight.min(CHAINS_THOUSANDTHS_MAX) * CHEAP_EVENTS / events.max(CHEAP_EVENTS)
    }
}
