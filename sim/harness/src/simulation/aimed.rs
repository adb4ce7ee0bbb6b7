//! Aims faults at the probes of a user's system. Nothing is known about how rare they are, so all count alike.
//!
//! A system without probes has no replays.

use stormglass_world::Rng;

use super::Run;
use crate::Verdict;
use crate::aim::{self, RARE, Target, Tried};
use crate::fault::FaultEntry;
use crate::scenario::Scenario;

struct System {
    run: fn(&Scenario) -> Run,
    /// The keys of the faults that it can have.
    faults: &'static [&'static str],
    /// The first run, unless a later one failed.
    reported: Option<Run>,
}

/// Runs a generated scenario and its replays. Returns the first run that fails, or else the scenario's own.
pub(super) fn search(scenario: &Scenario, run: fn(&Scenario) -> Run, faults: &'static [&'static str]) -> Run {
    let mut system = System { run, faults, reported: None };
    aim::search(&mut system, scenario, &mut Rng::from_seed(scenario.seed).fork("aim"));
    system.reported.expect("the scenario itself was run")
}

impl Target for System {
    type Scenario = Scenario;

    fn run(&mut self, scenario: &Scenario) -> Tried {
        let run = (self.run)(scenario);
        let has_failed = run.verdict() == Verdict::Fails;
        let hits = run.executed.record.probes.clone();
        let events = run.executed.sealed.events;
        if has_failed || self.reported.is_none() {
            self.reported = Some(run);
        }
        Tried { has_failed, hits, workload: 0..scenario.duration_micros, events }
    }

    fn with_fault(&self, scenario: &Scenario, fault: FaultEntry) -> Option<Scenario> {
        let is_possible = self.faults.contains(&fault.action.declaration().key);
        let mut replay = scenario.clone();
        replay.faults.push(fault);
        (is_possible && replay.is_valid()).then_some(replay)
    }

    fn share(&self, _: &str) -> u64 {
        4 * RARE
    }
}
