//! Expands seed-dependent faults into explicit ones: one fault per occurrence, with a fixed time and node.
//!
//! ```text
//!   { every: 4s..8s, until: 25s, crash: { node: any, down: 1s..3s } }
//!     ──seed 7──▶  { at: 6.204511s, crash: { node: n4, down: 1.900072s } }
//!                  { at: 12.91s,    crash: { node: n1, down: 2.4s } } ...
//! ```
//!
//! The shrinker can then remove one occurrence without shifting the others, and find out which ones matter. A multi-node crash
//! becomes one crash per node, and each repeated crash becomes a separate fault.

use crate::scenario::{
    Fault, FaultEntry, NodeChoice, Occurrence, Power, ResolvedFault, Scenario, Start, TimeRange, Victim, Victims,
};

/// Returns `plan` with its faults replaced by the occurrences that its seed schedules.
pub fn concrete(plan: &Scenario) -> Scenario {
    let end = plan.workload.duration_micros;
    let mut faults: Vec<FaultEntry> =
        plan.fault_schedule(plan.seed).iter().flat_map(|fault| occurrence(plan, fault)).collect();
    faults.retain(|fault| at_micros(fault) < end);
    faults.sort_by_key(at_micros);
    Scenario { faults, ..plan.clone() }
}

/// Whether the faults are independent of the seed.
pub(super) fn is_concrete(plan: &Scenario) -> bool {
    concrete(plan).faults == plan.faults
}

fn at_micros(fault: &FaultEntry) -> u64 {
    fault.times.from_micros()
}

fn occurrence(plan: &Scenario, scheduled: &Occurrence) -> Vec<FaultEntry> {
    let planned = &plan.faults[scheduled.fault];
    if let ResolvedFault::Crash { power, victims } = &scheduled.injection
        && scheduled.when.is_none()
        && !planned.is_on_leader
    {
        return victims.iter().flat_map(|victim| crashes(scheduled.at_micros, *power, victim)).collect();
    }
    let mut action = planned.action.clone();
    // Pin the chosen node. Actions that select their targets differently are unchanged.
    if let (Some(struck), Some(node)) = (scheduled.injection.node(), action.node_mut())
        && !planned.is_on_leader
    {
        *node = NodeChoice::Named(struck);
    }
    // A triggered fault keeps its trigger.
    if scheduled.when.is_some() {
        return vec![FaultEntry { action, ..planned.clone() }];
    }
    if let (ResolvedFault::ReplaceDisk { down_micros, .. }, Some(down)) = (&scheduled.injection, action.down_mut()) {
        *down = TimeRange::fixed(*down_micros);
    }
    let lasts = scheduled.until_micros.map(|until| TimeRange::fixed(until - scheduled.at_micros));
    let lasts = if action.down_mut().is_some() { None } else { lasts };
    vec![FaultEntry {
        times: Start::At { micros: scheduled.at_micros },
        lasts,
        action,
        is_on_leader: planned.is_on_leader,
    }]
}

/// The first crash of a node, and those after its restarts.
fn crashes(at_micros: u64, power: Power, victim: &Victim) -> Vec<FaultEntry> {
    let crash = |micros, down_micros| FaultEntry {
        times: Start::At { micros },
        lasts: None,
        action: Fault::Crash {
            victims: Victims::One(NodeChoice::Named(victim.node)),
            power,
            down: TimeRange::fixed(down_micros),
            again: None,
        },
        is_on_leader: false,
    };
    let mut all = vec![crash(at_micros, victim.down_micros)];
    let mut back_micros = at_micros + victim.down_micros;
    for again in &victim.again {
        // The node must be up for at least 1 µs, or the next crash would be skipped.
        let at_micros = back_micros + again.after_micros.max(1);
        all.push(crash(at_micros, again.down_micros));
        back_micros = at_micros + again.down_micros;
    }
    all
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::campaign::fixtures::plan;

    #[test]
    fn a_concrete_plan_meets_the_same_faults_whatever_its_seed() {
        let lines = "cluster: { nodes: 5 }\nworkload: { duration: 30s }\nfaults:\n\
            \x20 - { every: 2s..4s, until: 25s, crash: { node: any, down: 200ms..900ms, again: { after: 1ms..5ms, times: 2 } } }\n\
            \x20 - { every: 3s..5s, for: 100ms..900ms, isolate: { node: any } }\n\
            \x20 - { at: 7s, for: 1s..2s, partition: [[n1], [n2, c0]] }\n\
            \x20 - { at: 8s, network: { loss: 5% } }\n\
            \x20 - { at: 9s, crash: { node: all, power: kept, down: 1ms..2ms } }\n";
        let plan = plan("x.yaml", lines);
        let made = concrete(&plan);
        assert!(!is_concrete(&plan) && is_concrete(&made));
        assert!(made.is_valid(), "{}", made.to_yaml(&[]));
        let outages = |plan: &Scenario, seed| -> BTreeSet<(u64, String)> {
            let scheduled = plan.fault_schedule(seed);
            let strikes = scheduled.iter().flat_map(|fault| match &fault.injection {
                ResolvedFault::Crash { victims, .. } => victims
                    .iter()
                    .flat_map(|victim| {
                        let mut at = fault.at_micros;
                        let mut all = vec![(at, victim.node.to_string())];
                        at += victim.down_micros;
                        for again in &victim.again {
                            all.push((at + again.after_micros, victim.node.to_string()));
                            at += again.after_micros + again.down_micros;
                        }
                        all
                    })
                    .collect(),
                other => vec![(fault.at_micros, other.to_string())],
            });
            strikes.filter(|(at, _)| *at < plan.workload.duration_micros).collect()
        };
        assert_eq!(outages(&plan, plan.seed), outages(&made, plan.seed));
        assert_eq!(outages(&made, 1), outages(&made, 99));
        assert!(outages(&made, 1).len() > 30, "{:?}", outages(&made, 1));
    }

    #[test]
    fn faults_of_every_kind_become_concrete_and_those_that_wait_go_on_waiting() {
        let lines = "cluster: { nodes: 5 }\nworkload: { duration: 30s }\nfaults:\n\
            \x20 - { every: 4s..6s, wipe: { node: any, down: 100ms..900ms } }\n\
            \x20 - { at: 9s, restore_backup: { node: any, taken: 2s, down: 100ms..900ms } }\n\
            \x20 - { every: 2s..3s, bit_rot: { node: any, file: table } }\n\
            \x20 - { every: 2s..3s, for: 1s, disk_error: { node: any, operation: sync, share: 5% } }\n\
            \x20 - { at: 5s, for: 1s..2s, flapping: { groups: [[n1], [n2]], cut: 100ms, whole: 50ms } }\n\
            \x20 - { at: 20s, rolling_restart: { down: 100ms, between: 200ms } }\n\
            \x20 - { when: { message: write_back, after: restart }, from: 1s, crash: { node: any, down: 1s } }\n";
        let plan = plan("x.yaml", lines);
        let made = concrete(&plan);
        assert!(!is_concrete(&plan) && is_concrete(&made));
        assert!(made.is_valid(), "{}", made.to_yaml(&[]));
        let waiting: Vec<_> = made.faults.iter().filter(|fault| matches!(fault.times, Start::When(_))).collect();
        let [FaultEntry { times, action: Fault::Crash { victims, .. }, .. }] = waiting[..] else {
            panic!("{waiting:?}")
        };
        assert_eq!(times.from_micros(), 1_000_000);
        assert!(matches!(victims, Victims::One(NodeChoice::Named(_))), "the schedule has resolved every random choice");
    }
}
