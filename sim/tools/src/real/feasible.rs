//! Determines, before the run, which parts of a scenario can be applied to real processes.
//!
//! ```text
//!   partition, isolate, slow links, bandwidth       the proxy           clock, disk and per-frame faults          omitted
//!   crash, pause, wipe, unmount, rolling restart    the processes       power loss                                a kill
//! ```
//!
//! A scenario is rejected if none of its faults remain, or if it expects anomalies and any part of it is omitted or changed.

use std::collections::BTreeMap;

use crate::scenario::{
    Check, Fault, Occurrence, OperatorPlan, Power, Recoveries, ResolvedFault, Scenario, Start, WayVerdict,
};
use crate::world::simulator_rng;

/// The part of a scenario that can run on real processes.
#[derive(Debug, Clone)]
pub struct RealScenario {
    /// The scenario without its unsupported parts.
    pub plan: Scenario,
    /// The omitted parts, each with the reason.
    pub left_out: Vec<String>,
    /// The approximated parts, each with its substitute.
    pub instead: Vec<String>,
    /// Maps a retained fault's original index to its index in `plan`.
    pub(super) places: BTreeMap<usize, usize>,
    pub(super) whole: Scenario,
}

/// Splits a scenario into the parts that real processes support and those that they do not.
fn split(whole: &Scenario) -> Result<RealScenario, String> {
    let mut plan = Scenario { faults: Vec::new(), ..whole.clone() };
    let (mut places, mut instead) = (BTreeMap::new(), Vec::new());
    let mut left_out = left_out_of_the_world(&mut plan);
    for (place, fault) in whole.faults.iter().enumerate() {
        let mut fault = fault.clone();
        let obstacle = match fault.times {
            Start::When(_) => Some("only the simulator can observe its trigger"),
            _ if fault.is_on_leader => Some("only the simulator aims a fault at the leader; name a node"),
            _ => obstacle(&fault.action),
        };
        if let Some(obstacle) = obstacle {
            left_out.push(format!("faults[{place}]: {obstacle}"));
            continue;
        }
        match &mut fault.action {
            Fault::Crash { power, .. } | Fault::RollingRestart { power, .. } if *power == Power::Lost => {
                *power = Power::Kept;
                instead.push(format!("faults[{place}]: the process is killed, without a power loss"));
            }
            Fault::Network { loss_ppm, duplicate_ppm, .. } if loss_ppm.is_some() || duplicate_ppm.is_some() => {
                (*loss_ppm, *duplicate_ppm) = (None, None);
                instead.push(format!(
                    "faults[{place}]: only the latency changes, since TCP does not drop or duplicate frames"
                ));
            }
            _ => {}
        }
        places.insert(place, plan.faults.len());
        plan.faults.push(fault);
    }
    if plan.faults.is_empty() && !left_out.is_empty() {
        return Err(format!("none of its faults can be injected into real processes: {}", left_out.join("; ")));
    }
    let demand = plan.expect.iter().find(|check| check.demands_anomalies());
    if let Some(demand) = demand.filter(|_| !left_out.is_empty() || !instead.is_empty()) {
        let missing: Vec<String> = left_out.into_iter().chain(instead).collect();
        return Err(format!("`{demand}` depends on unsupported parts of the scenario: {}", missing.join("; ")));
    }
    if plan.expect.iter().all(Check::needs_simulator) {
        return Err("only the simulator can check its expectations".to_string());
    }
    Ok(RealScenario { plan, left_out, instead, places, whole: whole.clone() })
}

/// Removes the scenario-wide settings that real processes do not support.
fn left_out_of_the_world(plan: &mut Scenario) -> Vec<String> {
    let mut left_out = Vec::new();
    if !plan.clocks.is_empty() {
        plan.clocks.clear();
        left_out.push("clocks: all processes on a machine share one clock".to_string());
    }
    let loses = plan.network.links.iter().any(|link| link.loss_ppm.is_some() || link.duplicate_ppm.is_some());
    if plan.network.loss_ppm > 0 || plan.network.duplicate_ppm > 0 || loses {
        (plan.network.loss_ppm, plan.network.duplicate_ppm) = (0, 0);
        left_out.push("network: TCP does not drop or duplicate frames".to_string());
    }
    if !plan.disk.nodes.is_empty() {
        plan.disk.nodes.clear();
        left_out.push("disk.nodes: no real disk can be slowed".to_string());
    }
    if plan.cluster.buggify {
        plan.cluster.buggify = false;
        left_out.push("cluster.buggify: production binaries have no fault injection".to_string());
    }
    let is_recovery = |check: &Check| matches!(check, Check::RecoversWithin { .. });
    let background = [
        (plan.version.is_some(), "cluster.version: real nodes start at the latest version"),
        (plan.gc_grace_micros.is_some(), "cluster.gc_grace: real nodes keep their default"),
        (!plan.keyspaces.is_empty(), "keyspaces: only the simulator's durability ledger checks them"),
        (!plan.models.is_empty(), "models: only simulated runs compare with reference models"),
        (!plan.components.is_empty(), "components: only simulated runs test them"),
        (!plan.load.is_empty(), "machines, load: only simulated runs have them"),
        (
            plan.expect.iter().any(|check| matches!(check, Check::Load(_))),
            "expect: only a simulated run has a twin and meters",
        ),
        (plan.workload.races, "workload.races: only the simulator can hold back a write"),
        (plan.expect.iter().any(is_recovery), "expect.recovers_within: only the simulator knows which nodes work"),
        (plan.operator != OperatorPlan::default(), "operator: only simulated runs have one"),
    ];
    left_out.extend(background.into_iter().filter(|(is_given, _)| *is_given).map(|(_, reason)| reason.to_string()));
    plan.clear_background();
    plan.expect.retain(|check| !is_recovery(check));
    if plan.at_least_recoveries != Recoveries::default() {
        plan.at_least_recoveries = Recoveries::default();
        left_out.push("at_least: only the simulator counts recoveries".to_string());
    }
    left_out
}

/// Why an action cannot be applied to real processes.
#[allow(unreachable_patterns)] // A new fault is omitted unless it is listed.
fn obstacle(action: &Fault) -> Option<&'static str> {
    match action {
        Fault::Partition { .. }
        | Fault::PartitionOneWay { .. }
        | Fault::Isolate { .. }
        | Fault::Bridge { .. }
        | Fault::MajoritiesRing
        | Fault::Flapping { .. }
        | Fault::SlowLink { .. }
        | Fault::Network { latency: Some(_), .. }
        | Fault::Way { verdict: WayVerdict::Clog | WayVerdict::Capacity { .. }, .. }
        | Fault::Pause { .. }
        | Fault::Crash { .. }
        | Fault::RollingRestart { .. }
        | Fault::Wipe { .. }
        | Fault::Unmount { .. }
        | Fault::RestoreBackup { .. }
        | Fault::Metadata(_) => None,
        Fault::Network { .. } => Some("TCP does not drop or duplicate frames"),
        Fault::Messages { .. } | Fault::Way { .. } => Some("the proxy forwards bytes and does not parse messages"),
        Fault::Disk { .. }
        | Fault::FullDisk { .. }
        | Fault::ThrottledDisk { .. }
        | Fault::SlowDisk { .. }
        | Fault::StalledDisk { .. }
        | Fault::ReadOnlyDisk { .. }
        | Fault::DirectoryError { .. }
        | Fault::BitRot { .. } => Some("no real disk can be made to fail or to fake a sync"),
        Fault::SlowNode { .. } => Some("no real node can be slowed by a factor"),
        Fault::ClockStep { .. }
        | Fault::ClockSkew { .. }
        | Fault::ClockDrift { .. }
        | Fault::ClockStrobe { .. }
        | Fault::Freeze { .. } => Some("all processes on a machine share one clock"),
        _ => Some("only the simulator can inject it"),
    }
}

impl RealScenario {
    /// The part of `whole` that real processes support, or why it would be meaningless with them.
    pub fn of(whole: &Scenario) -> Result<Self, String> {
        split(whole)
    }

    /// The fault schedule of a simulated run with this seed, without the unsupported faults.
    pub(super) fn schedule(&self, seed: u64) -> Vec<Occurrence> {
        let scheduled = self.whole.schedule(&simulator_rng(seed).fork(crate::run::FAULTS));
        let kept = scheduled.into_iter().filter_map(|fault| Some((*self.places.get(&fault.fault)?, fault)));
        kept.map(|(place, fault)| Occurrence { fault: place, injection: killed(fault.injection), ..fault }).collect()
    }
}

/// Replaces a power loss with a process kill.
fn killed(mut injection: ResolvedFault) -> ResolvedFault {
    if let ResolvedFault::Crash { power, .. } | ResolvedFault::RollingRestart { power, .. } = &mut injection {
        *power = Power::Kept;
    }
    injection
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(lines: &str) -> Result<RealScenario, String> {
        let text = format!("name: x\nabout: y\n{lines}");
        split(&Scenario::parse("x.yaml", &text).unwrap_or_else(|error| panic!("{error}")))
    }

    #[test]
    fn unsupported_faults_are_skipped_and_the_others_keep_their_times() {
        let two = "expect: { lost_writes: 0 }\nfaults:\n  - { at: 1s, clock_step: { node: n1, by: 1s } }\n  - { every: 1s..2s, crash: { node: any } }\n";
        let found = of(two).unwrap();
        assert_eq!((found.plan.faults.len(), found.left_out.len(), found.instead.len()), (1, 1, 1));
        let whole = found.whole.fault_schedule(3);
        let times = |faults: &[Occurrence], place| {
            faults.iter().filter(|fault| fault.fault == place).map(|fault| fault.at_micros).collect::<Vec<_>>()
        };
        assert_eq!(times(&found.schedule(3), 0), times(&whole, 1));
    }

    #[test]
    fn a_scenario_whose_point_cannot_be_shown_is_refused() {
        let lying = "expect: { lost_writes: 0 }\nfaults: [{ at: 1s, lying_sync: { node: n1 } }]\n";
        assert!(of(lying).unwrap_err().contains("no real disk"));
        let power = "expect: { lost_writes: '>= 1' }\nfaults: [{ at: 1s, crash: { node: n1, power: lost } }]\n";
        assert!(of(power).unwrap_err().contains("lost_writes"));
        let held_back = "cluster: { nodes: 1 }\nexpect: { writes_held_back: '<= 1%' }\n";
        assert!(of(held_back).unwrap_err().contains("expectations"));
    }
}
