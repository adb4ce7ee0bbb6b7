//! Starts a quarter of the clusters at an earlier version, and upgrades most of them during the workload.
//!
//! Version 2 lacks the rules that keep data safe when a disk is replaced, or when data moves at levels below a majority. A scenario
//! with such risks starts at version 3.

use cluster::Feature;
use cluster::metadata::CLUSTER_VERSION;
use engine::world::Rng;

use crate::scenario::{OLDEST_CLUSTER_VERSION, Scenario, Upgrade, VersionPlan, damage};

pub(super) fn draw(scenario: &mut Scenario, rng: &mut Rng) {
    if !scenario.cluster.metadata || !rng.chance(1, 4) {
        return;
    }
    // Many scenarios rule out the oldest version, so it is tried more often.
    let later = rng.within(u64::from(OLDEST_CLUSTER_VERSION) + 1..u64::from(CLUSTER_VERSION)) as u32;
    let start = if rng.chance(1, 2) { earliest_safe(scenario) } else { later };
    // Most runs end at the latest version. Half of the versions on the way are skipped.
    let is_taken = |to: &u32| if *to == CLUSTER_VERSION { rng.chance(4, 5) } else { rng.chance(1, 2) };
    let mut versions: Vec<u32> = (start + 1..=CLUSTER_VERSION).filter(is_taken).collect();
    // Otherwise each new version would halve the runs that stay at the oldest.
    if rng.fork("stays").chance(1, 7) {
        versions.clear();
    }
    let millis = scenario.workload.duration_micros / 1_000;
    let mut times: Vec<u64> = versions.iter().map(|_| rng.below(millis) * 1_000).collect();
    times.sort_unstable();
    let upgrades = times.into_iter().zip(versions).map(|(at_micros, to)| Upgrade { at_micros, to }).collect();
    if !Feature::Expiry.is_in(start) {
        scenario.models.clear();
    }
    scenario.operator.access &= Feature::Principals.is_in(start);
    scenario.version = Some(VersionPlan { start, upgrades });
}

/// Starts at a later version if the scenario has a risk for the first one, such as a fault that a mutation has added.
pub(super) fn raise_to_safe(scenario: &mut Scenario) {
    let earliest = earliest_safe(scenario);
    scenario.version.iter_mut().for_each(|version| version.start_at(earliest));
}

/// The earliest version at which the scenario's expectations are guaranteed.
fn earliest_safe(scenario: &Scenario) -> u32 {
    let budget = scenario.budget();
    let is_damaged = scenario.faults.iter().any(|fault| damage(scenario, &fault.action).is_some());
    let needs = [
        (is_damaged || budget.write * 2 <= budget.copies, Feature::Handover),
        (scenario.operator.uses_addresses(), Feature::AddressSwaps),
    ];
    let versions = needs.into_iter().filter(|(is_needed, _)| *is_needed).map(|(_, feature)| feature.since());
    versions.max().unwrap_or(OLDEST_CLUSTER_VERSION)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lost_disk_raises_the_first_version_and_keeps_the_last() {
        let raised = |faults: &str| {
            let text = format!(
                "name: a\nabout: b\ncluster: {{ metadata: true, version: 2, upgrades: [{{ at: 1s, to: 3 }}, {{ at: 2s, to: 4 }}] }}\nfaults: [{faults}]\n\
                 expect: {{ lost_writes: 0 }}\n"
            );
            let mut scenario = Scenario::parse("x.yaml", &text).unwrap();
            raise_to_safe(&mut scenario);
            scenario.version.unwrap()
        };
        assert_eq!(raised("").start, 2);
        assert_eq!(
            raised("{ at: 3s, wipe: { node: n1, down: 1s } }"),
            VersionPlan { start: 3, upgrades: vec![Upgrade { at_micros: 2_000_000, to: 4 }] }
        );
    }
}
