//! Starts a cluster at the scenario's version, and upgrades it while the workload runs.
//!
//! ```text
//!   bootstrap at 5 ─▶ at the time of each upgrade, ask for its version until that is committed
//! ```
//!
//! Faults may delay an upgrade beyond the workload. It must then complete once they are healed.

use cluster::metadata::Command;
use engine::world::TaskHandle as _;
use reports::facts::{ExpectationFact, Held};

use super::members::Operator;
use super::nodes::{Cluster, LOOK_MICROS};
use crate::scenario::{Scenario, VersionPlan};
use crate::world::{SimulatedTask, Simulator};

/// The metadata document that holds the cluster version.
const VERSION_DOCUMENT: &str = "rules";

/// How long a healed cluster may take for the remaining upgrades.
const HEALED_MICROS: u64 = 30_000_000;

/// The upgrades of a run.
pub(super) struct Upgrades {
    simulator: Simulator,
    cluster: Cluster,
    plan: VersionPlan,
    task: SimulatedTask<()>,
}

/// Starts the operator who upgrades the cluster; `None` if the scenario names no version.
pub(super) fn begin(simulator: &Simulator, cluster: &Cluster, scenario: &Scenario, zero: u64) -> Option<Upgrades> {
    let plan = scenario.version.clone()?;
    let end = zero + scenario.workload.duration_micros;
    let task = simulator.spawn(upgrade_on_time(simulator.clone(), cluster.clone(), plan.clone(), zero, end));
    Some(Upgrades { simulator: simulator.clone(), cluster: cluster.clone(), plan, task })
}

async fn upgrade_on_time(simulator: Simulator, cluster: Cluster, plan: VersionPlan, zero: u64, end: u64) {
    let operator = Operator { simulator: &simulator, cluster: &cluster };
    for upgrade in plan.upgrades {
        simulator.sleep_until_micros(zero + upgrade.at_micros).await;
        upgrade_to(&operator, upgrade.to, end).await;
    }
}

/// Asks for a version until the cluster has it. Returns the last version that it read.
async fn upgrade_to(operator: &Operator<'_>, wanted: u32, deadline: u64) -> Option<u32> {
    let mut known = None;
    while operator.simulator.now_micros() < deadline {
        let documents = operator.read(VERSION_DOCUMENT, deadline).await;
        let Some(version) = documents.get(VERSION_DOCUMENT).and_then(serde_json::Value::as_u64) else { break };
        let version = *known.insert(version as u32);
        if version >= wanted {
            break;
        }
        // Refused until every member has announced its build, or if an earlier attempt succeeded and its response was lost.
        if !operator.ask(Command::Rules { version: wanted }, deadline).await {
            operator.simulator.sleep_micros(10 * LOOK_MICROS).await;
        }
    }
    known
}

impl Upgrades {
    /// Completes the upgrades and returns the cluster version, if it can be read. Call it once all faults have ended.
    pub(super) async fn finish(self) -> Option<u32> {
        self.task.join().await.expect("the task is not cancelled");
        let operator = Operator { simulator: &self.simulator, cluster: &self.cluster };
        upgrade_to(&operator, self.plan.end(), self.simulator.now_micros() + HEALED_MICROS).await
    }
}

/// Compares the final version with the planned one. Damaged disks may leave the group without a quorum, and so excuse an earlier one.
pub(super) fn judge(plan: &VersionPlan, reached: Option<u32>, is_damaged: bool) -> ExpectationFact {
    let held = match reached {
        Some(version) if version == plan.end() => Held::Yes,
        _ if is_damaged && reached < Some(plan.end()) => Held::Vacuous,
        _ => Held::No,
    };
    ExpectationFact {
        name: "cluster version".to_string(),
        demanded: plan.end().to_string(),
        observed: reached.map_or_else(|| "unknown".to_string(), |version| version.to_string()),
        examined: u64::from(held != Held::Vacuous),
        held,
        note: String::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::Upgrade;

    #[test]
    fn only_damage_excuses_an_unfinished_upgrade() {
        let plan = VersionPlan { start: 2, upgrades: vec![Upgrade { at_micros: 1, to: 3 }] };
        let held = |reached, is_damaged| judge(&plan, reached, is_damaged).held;
        assert_eq!([held(Some(3), false), held(Some(3), true)], [Held::Yes; 2]);
        assert_eq!([held(Some(2), false), held(None, false), held(Some(4), true)], [Held::No; 3]);
        assert_eq!([held(Some(2), true), held(None, true)], [Held::Vacuous; 2]);
    }
}
