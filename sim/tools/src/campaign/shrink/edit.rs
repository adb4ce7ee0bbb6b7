//! Edits that make a plan smaller: fewer nodes, less time, renumbered members. Each edit also removes what it invalidates, such as
//! a fault on a removed node or a window past the end.
//!
//! ```text
//!   nodes 1 3 of n1 n2 n3    partition [[n1, n2], [n3]]  ──▶  partition [[n1], [n2]]     n3 is n2 now
//! ```
//!
//! An edit may produce an invalid plan. The search validates each candidate with the `scenario` module before running it.

use std::collections::BTreeSet;

use crate::scenario::{Check, Fault, FaultEntry, ListedOperation, Member, Scenario, Start, TimeRange, VersionPlan};
use cluster::world::NodeId;

/// Truncates operations, faults and windows at `duration_micros`. Returns `None` if no listed operation would remain.
pub(super) fn with_duration(plan: &Scenario, duration_micros: u64) -> Option<Scenario> {
    let mut plan = plan.clone();
    plan.workload.duration_micros = duration_micros;
    plan.faults.retain_mut(|fault| match &mut fault.times {
        Start::At { micros } => *micros < duration_micros,
        Start::Every { every, from_micros, until_micros } => {
            *until_micros = (*until_micros).min(duration_micros);
            *from_micros + every.most_micros < duration_micros && *from_micros + every.most_micros <= *until_micros
        }
        Start::When(trigger) => trigger.from_micros < duration_micros,
    });
    if let Some(version) = &mut plan.version {
        version.upgrades.retain(|upgrade| upgrade.at_micros < duration_micros);
    }
    for window in windows(&mut plan) {
        window.until_micros = window.until_micros.min(duration_micros);
    }
    let operations = plan.workload.operations.clone();
    with_listed(&plan, operations.into_iter().filter(|operation| operation.at_micros < duration_micros).collect())
}

/// Shifts the whole plan earlier by `micros`, clamping times at zero.
pub(super) fn sooner(plan: &Scenario, micros: u64) -> Scenario {
    let mut plan = plan.clone();
    plan.workload.duration_micros = plan.workload.duration_micros.saturating_sub(micros);
    for fault in &mut plan.faults {
        match &mut fault.times {
            Start::At { micros: at } => *at = at.saturating_sub(micros),
            Start::Every { from_micros, until_micros, .. } => {
                *from_micros = from_micros.saturating_sub(micros);
                *until_micros = until_micros.saturating_sub(micros);
            }
            Start::When(trigger) => trigger.from_micros = trigger.from_micros.saturating_sub(micros),
        }
        if let Fault::RestoreBackup { taken_micros, .. } = &mut fault.action {
            *taken_micros = taken_micros.saturating_sub(micros);
        }
    }
    for window in windows(&mut plan) {
        window.from_micros = window.from_micros.saturating_sub(micros);
        window.until_micros = window.until_micros.saturating_sub(micros);
    }
    for operation in &mut plan.workload.operations {
        operation.at_micros = operation.at_micros.saturating_sub(micros);
    }
    upgrade_times(&mut plan).for_each(|at| *at = at.saturating_sub(micros));
    plan
}

fn upgrade_times(plan: &mut Scenario) -> impl Iterator<Item = &mut u64> {
    plan.version.iter_mut().flat_map(|version| &mut version.upgrades).map(|upgrade| &mut upgrade.at_micros)
}

/// The plans with one upgrade less.
pub(super) fn without_an_upgrade(plan: &Scenario) -> Vec<Scenario> {
    let Some(version) = &plan.version else { return Vec::new() };
    let edited = |edit: &dyn Fn(&mut VersionPlan)| edited(plan, |plan| plan.version.iter_mut().for_each(edit));
    (0..version.upgrades.len()).map(|position| edited(&|version| _ = version.upgrades.remove(position))).collect()
}

/// The time of the first fault or listed operation.
pub(super) fn first_micros(plan: &Scenario) -> u64 {
    let faults = plan.faults.iter().map(|fault| fault.times.from_micros());
    faults.chain(plan.workload.operations.iter().map(|operation| operation.at_micros)).min().unwrap_or(0)
}

/// The number of distinct start times among the listed operations.
pub(super) fn moments(plan: &Scenario) -> usize {
    plan.workload.operations.iter().map(|operation| operation.at_micros).collect::<BTreeSet<_>>().len()
}

/// Rounds times to multiples of `unit_micros`. Start times and fault durations round down, but a duration never becomes zero.
/// The workload duration rounds up.
pub(super) fn rounded(plan: &Scenario, unit_micros: u64) -> Scenario {
    let mut plan = plan.clone();
    let down = |micros: &mut u64| *micros -= *micros % unit_micros;
    let range = |range: &mut TimeRange| {
        for micros in [&mut range.least_micros, &mut range.most_micros] {
            *micros = (*micros - *micros % unit_micros).max(unit_micros.min(*micros));
        }
    };
    for fault in &mut plan.faults {
        if let Start::At { micros } = &mut fault.times {
            down(micros);
        }
        fault.lasts.iter_mut().for_each(range);
        fault.action.down_mut().into_iter().for_each(range);
    }
    plan.workload.operations.iter_mut().for_each(|operation| down(&mut operation.at_micros));
    upgrade_times(&mut plan).for_each(down);
    plan.workload.duration_micros = plan.workload.duration_micros.next_multiple_of(unit_micros);
    plan
}

/// Replaces the listed operations. Returns `None` if that would empty the list, because the workload would then generate
/// random operations.
pub(super) fn with_listed(plan: &Scenario, operations: Vec<ListedOperation>) -> Option<Scenario> {
    match (operations.is_empty(), plan.workload.operations.is_empty()) {
        (true, true) => Some(plan.clone()),
        (true, false) => None,
        (false, _) => Some(plan.with_operations(operations)),
    }
}

/// Keeps only the nodes in `left`, and renumbers them.
pub(super) fn with_nodes(plan: &Scenario, left: &[NodeId]) -> Scenario {
    let renamed = |node: NodeId| {
        let place = left.iter().position(|known| *known == node);
        place.map(|place| NodeId(place as u16 + 1))
    };
    let mut plan = plan.clone();
    plan.cluster.node_count = left.len() as u16;
    plan.cluster.replication = plan.cluster.replication.min(plan.cluster.node_count);
    for keyspace in &mut plan.keyspaces {
        keyspace.replication = keyspace.replication.min(plan.cluster.node_count);
    }
    with_members(&mut plan, &|member| match member {
        Member::Node(node) => renamed(node).map(Member::Node),
        Member::Client(_) => Some(member),
    });
    plan.disk.nodes.retain_mut(|(node, _)| renamed(*node).map(|new| *node = new).is_some());
    plan.clocks.retain_mut(|clock| renamed(clock.node).map(|new| clock.node = new).is_some());
    let zones = std::mem::take(&mut plan.zones);
    plan.zones = zones.into_iter().filter_map(|(node, zone)| Some((renamed(node)?, zone))).collect();
    for operation in &mut plan.workload.operations {
        operation.through = operation.through.and_then(renamed);
    }
    for expectation in &mut plan.expect {
        if let Check::Availability { of, .. } | Check::Latency { of, .. } = expectation {
            of.through = of.through.iter().copied().filter_map(renamed).collect();
        }
    }
    plan
}

/// The plan with fewer clients; those that are left keep their numbers.
pub(super) fn with_clients(plan: &Scenario, client_count: u32) -> Scenario {
    let mut plan = plan.clone();
    plan.workload.client_count = client_count;
    with_members(&mut plan, &|member| match member {
        Member::Client(number) if number >= client_count => None,
        member => Some(member),
    });
    plan
}

/// Renames or removes the members that faults and links refer to.
pub(super) fn with_members(plan: &mut Scenario, renamed: &dyn Fn(Member) -> Option<Member>) {
    let group = |members: &mut Vec<Member>| *members = members.iter().copied().filter_map(renamed).collect();
    plan.network.links.retain_mut(|link| {
        group(&mut link.from);
        group(&mut link.to);
        !link.from.is_empty() && !link.to.is_empty()
    });
    plan.faults.retain_mut(|fault: &mut FaultEntry| {
        let is_triggered = match &mut fault.times {
            Start::When(trigger) => trigger.rename(renamed),
            Start::At { .. } | Start::Every { .. } => true,
        };
        is_triggered && fault.action.rename(renamed)
    });
}

/// The time windows of all expectations.
fn windows(plan: &mut Scenario) -> impl Iterator<Item = &mut crate::scenario::Window> {
    plan.expect.iter_mut().filter_map(|expectation| match expectation {
        Check::Availability { of, .. } | Check::Latency { of, .. } => of.during.as_mut(),
        _ => None,
    })
}

/// A copy of `plan` with a change.
pub(super) fn edited(plan: &Scenario, change: impl FnOnce(&mut Scenario)) -> Scenario {
    let mut plan = plan.clone();
    change(&mut plan);
    plan
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::campaign::fixtures::{plan, read};

    const LINES: &str = "cluster: { nodes: 5 }\nworkload: { duration: 20s, clients: 6 }\n\
        clocks: [{ node: n2, skew: 1s }, { node: n5, skew: 2s }]\nfaults:\n\
        \x20 - { at: 3s, for: 2s, partition: [[n1, n2, c5], [n4, n5]] }\n\
        \x20 - { at: 4s, for: 2s, partition: [[n1], [n4, c4]] }\n\
        \x20 - { at: 5.123456s, crash: { node: n4, down: 1.5s } }\n\
        \x20 - { at: 6s, for: 1s, isolate: { node: n2 } }\n\
        \x20 - { every: 2s..3s, from: 7s, until: 18s, for: 1s, isolate: { node: any } }\n";

    fn faults(plan: &Scenario) -> Vec<String> {
        assert!(plan.is_valid(), "{}", plan.to_yaml(&[]));
        let text = plan.to_yaml(&[]);
        text.lines().filter_map(|line| line.strip_prefix("  - ")).map(str::to_string).collect()
    }

    #[test]
    fn remaining_nodes_are_renumbered_and_faults_on_removed_nodes_are_dropped() {
        let left = with_nodes(&plan("x.yaml", LINES), &[NodeId(1), NodeId(2), NodeId(5)]);
        assert_eq!(
            faults(&left),
            [
                "{ at: 3s, for: 2s, partition: [[n1, n2, c5], [n3]] }",
                "{ at: 4s, for: 2s, partition: [[n1], [c4]] }",
                "{ at: 6s, for: 1s, isolate: { node: n2 } }",
                "{ every: 2s..3s, from: 7s, until: 18s, for: 1s, isolate: { node: any } }",
            ]
        );
        assert_eq!(left.clocks.iter().map(|clock| clock.node.0).collect::<Vec<_>>(), [2, 3]);
    }

    #[test]
    fn upgrades_are_moved_cut_off_and_removed() {
        let whole = plan("x.yaml", "cluster: { version: 5, upgrades: [{ at: 6100ms }] }");
        let versions = |plan: &Scenario| {
            assert!(plan.is_valid(), "{}", plan.to_yaml(&[]));
            let VersionPlan { start, upgrades } = plan.version.as_ref().unwrap();
            (*start, Vec::from_iter(upgrades.iter().map(|upgrade| (upgrade.at_micros / 1_000, upgrade.to))))
        };
        assert_eq!(versions(&with_duration(&whole, 6_000_000).unwrap()), (5, vec![]));
        assert_eq!(versions(&sooner(&whole, 3_000_000)), (5, vec![(3_100, 6)]));
        assert_eq!(versions(&rounded(&whole, 1_000_000)), (5, vec![(6_000, 6)]));
        let fewer: Vec<_> = without_an_upgrade(&whole).iter().map(versions).collect();
        assert_eq!(fewer, [(5, vec![])]);
    }

    #[test]
    fn clients_that_are_gone_leave_their_groups() {
        let left = faults(&with_clients(&plan("x.yaml", LINES), 5));
        assert_eq!(left[0], "{ at: 3s, for: 2s, partition: [[n1, n2], [n4, n5]] }");
        assert_eq!(left[1], "{ at: 4s, for: 2s, partition: [[n1], [n4, c4]] }");
    }

    #[test]
    fn less_time_drops_what_would_come_after_it_and_sooner_moves_everything() {
        let plan = plan("x.yaml", LINES);
        assert_eq!(faults(&with_duration(&plan, 6_000_000).expect("the workload lists no operations")).len(), 3);
        let every = faults(&with_duration(&plan, 15_000_000).expect("the workload lists no operations")).pop();
        assert_eq!(every.as_deref(), Some("{ every: 2s..3s, from: 7s, until: 15s, for: 1s, isolate: { node: any } }"));
        assert_eq!(first_micros(&plan), 3_000_000);
        let sooner = sooner(&plan, 2_900_000);
        assert_eq!(first_micros(&sooner), 100_000);
        assert_eq!(sooner.workload.duration_micros, 17_100_000);
    }

    #[test]
    fn a_list_of_which_nothing_is_left_is_no_plan() {
        let drawn = plan("x.yaml", LINES);
        let listed = drawn.with_operations(vec![read(9_000_000, 0, 0)]);
        assert!(with_listed(&listed, Vec::new()).is_none() && with_duration(&listed, 9_000_000).is_none());
        assert_eq!(with_listed(&drawn, Vec::new()), Some(drawn));
    }

    #[test]
    fn times_are_rounded_and_lengths_never_become_nothing() {
        let rounded = faults(&rounded(&plan("x.yaml", LINES), 1_000_000));
        assert_eq!(rounded[2], "{ at: 5s, crash: { node: n4, power: lost, down: 1s } }");
        let mut short = plan("x.yaml", LINES);
        short.faults[0].lasts = Some(TimeRange::fixed(1_500));
        assert_eq!(super::rounded(&short, 1_000_000).faults[0].lasts, Some(TimeRange::fixed(1_500)));
        assert_eq!(super::rounded(&short, 1_000).faults[0].lasts, Some(TimeRange::fixed(1_000)));
    }
}
