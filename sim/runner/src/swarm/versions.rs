//! Starts an eighth of the clusters at the version of the last release, and upgrades most of them during the workload.
//! That is the state of a cluster after a rolling upgrade.

use cluster::metadata::{CLUSTER_VERSION, OLDEST_SERVED_VERSION};
use engine::world::Rng;

use crate::scenario::{Scenario, Upgrade, VersionPlan};

pub(super) fn draw(scenario: &mut Scenario, rng: &mut Rng) {
    if !rng.chance(1, 8) {
        return;
    }
    let mut upgrades = Vec::new();
    if rng.chance(3, 4) {
        let at_micros = rng.below(scenario.workload.duration_micros / 1_000) * 1_000;
        upgrades.push(Upgrade { at_micros, to: CLUSTER_VERSION });
    }
    scenario.version = Some(VersionPlan { start: OLDEST_SERVED_VERSION, upgrades });
}
