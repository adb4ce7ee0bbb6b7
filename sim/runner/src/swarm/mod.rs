//! Generates a complete scenario from a seed: cluster, settings, workload, faults and expectations.
//!
//! ```text
//!   seed ─▶ size          one part alone (`components`), or a world that is `small`, `medium`, `long`, `large` or `loaded`
//!        ─▶ setting       nodes, consistency levels, durability, network, disks, clocks, keys, operation mix
//!        ─▶ faults        independent ones of a few kinds, or the chain of an `incident`
//!        ─▶ background    GC grace period, buggify sites, cold keyspaces, data models, backups; `versions`
//!        ─▶ expectations  what levels, damage and clocks guarantee ─▶ a plan that can be saved as a file
//!   corpus   coverage-guided mutation of scenarios that reached new states
//! ```
//!
//! Omitting most fault kinds from each run finds more bugs than mixing all of them, because kinds mask one another (Groce et
//! al., Swarm Testing, ISSTA 2012). Expectations are derived with the same fault budget as for the scenario library, so a
//! failing run is either a bug or an unsound expectation.
//!
//! This module only generates plans; it does not run them.

mod agreement;
mod background;
mod components;
mod corpus;
mod expectations;
mod faults;
mod features;
mod incident;
mod large;
mod loaded;
mod long;
mod medium;
mod proposers;
mod setting;
mod size;
mod small;
mod transactions;
mod versions;

use engine::world::Rng;
pub use features::feature_names;

use self::size::Size;
use crate::run::Feature;
use crate::scenario::{Fault, FaultEntry, PerKind, Recoveries, Scenario};
pub use corpus::{Corpus, GROWN};

/// The name of generated scenarios in results and, together with a seed, on the command line.
pub const NAME: &str = "swarm";

const SECOND: u64 = 1_000_000;

/// How long nodes may need after a fault: two elections, or the detection of a dead node.
const RECOVERY_MICROS: u64 = 4_000_000;

/// How long clients send operations, in virtual time.
const DURATION_MICROS: u64 = 10_000_000;

impl Scenario {
    /// Generates the scenario for a seed. It can be written as a scenario file.
    pub fn generate(seed: u64) -> Self {
        let rng = Rng::from_seed(seed).fork("small");
        match Size::of(seed) {
            Size::Component(component) => complete(components::draw(seed, component, &rng)),
            Size::Small => complete(small::draw(seed, &rng)),
            Size::Medium => complete(medium::draw(seed, &rng)),
            Size::Long => complete(long::draw(seed, &rng)),
            Size::Loaded => complete(loaded::draw(seed, &rng)),
            Size::Large => large(seed),
        }
    }

    /// A generated scenario with one more fault, and the expectations that then hold; `None` if it cannot have that fault.
    pub fn with_fault(&self, fault: FaultEntry) -> Option<Self> {
        let mut plan = self.clone();
        plan.faults.push(fault);
        // The load checks allow only for the trouble that they were drawn with.
        plan.expect.clear();
        Some(complete(plan)).filter(|plan| plan.faults.len() > self.faults.len())
    }
}

fn large(seed: u64) -> Scenario {
    complete(large::draw(seed, &mut Rng::from_seed(seed).fork(NAME)))
}

/// Why no generated run combines a fault with a feature; `None` if some do.
pub fn why_never(fault: &str, feature: Feature) -> Option<&'static str> {
    let loses_acknowledged_writes = ["misdirected_write", "lost_write", "stale_block"].contains(&fault);
    (loses_acknowledged_writes && !feature.is_basic())
        .then_some("a disk that silently loses synced writes is beyond the feature's fault budget")
}

/// Derives a plan's expectations and removes conflicting faults.
fn complete(mut plan: Scenario) -> Scenario {
    agreement::keep_to_what_a_group_bears(&mut plan);
    setting::choose_order(&mut plan);
    // Time during which a machine is suspended does not count towards the revocation timeout.
    let freezes = plan.faults.iter().any(|fault| matches!(fault.action, Fault::Freeze { .. }));
    plan.operator.access &= !freezes;
    plan.operator.disasters &= background::bears_disasters(&plan);
    if !plan.keeps_models() {
        plan.models.clear();
    }
    plan.expect = expectations::of(&plan);
    if !plan.is_valid() {
        plan.faults = plan.possible_faults();
        plan.expect = expectations::of(&plan);
    }
    plan
}

/// The name, description and file name of a generated plan.
fn named(seed: u64) -> (String, String, String) {
    let name = format!("generated from seed {seed}");
    let about = "Cluster, workload and faults are generated from the seed; expectations follow from the consistency \
        levels, disk damage and clocks.";
    (name, about.to_string(), NAME.to_string())
}

/// No minimum activity is required, because a random fault may have no effect.
const NOTHING_ASKED: (PerKind<u64>, Recoveries) =
    (PerKind { read: 0, write: 0, delete: 0 }, Recoveries { torn_tails: 0, interrupted: 0 });

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::sync::LazyLock;

    use super::*;
    use crate::{fault, scenario};

    #[test]
    fn every_seed_draws_a_scenario_that_a_file_could_have() {
        for seed in 0..400 {
            let plan = Scenario::generate(seed);
            assert!(plan.is_valid(), "seed {seed}:\n{}", plan.to_yaml(&[]));
            assert_eq!(plan, Scenario::generate(seed), "the same seed generates the same plan");
        }
    }

    #[test]
    fn a_light_load_keeps_the_faults_that_it_is_about() {
        let is_light = |plan: &Scenario| {
            plan.expect.iter().any(|check| matches!(check, crate::scenario::Check::Availability { .. }))
        };
        let drawn = (0..200).map(|seed| loaded::draw(seed, &Rng::from_seed(seed)));
        let faults: Vec<_> = drawn.filter(is_light).map(|plan| complete(plan).faults.len()).collect();
        assert!(faults.len() > 5 && !faults.contains(&0), "{faults:?}");
    }

    #[test]
    fn every_kind_of_fault_is_drawn_sooner_or_later() {
        let of = |seed| large(seed).faults;
        let drawn: BTreeSet<String> =
            (0..3_000).flat_map(of).map(|fault| fault.action.declaration().key.to_string()).collect();
        let declared: BTreeSet<String> = fault::all().map(|declared| declared.key.to_string()).collect();
        assert_eq!(
            drawn, declared,
            "a fault missing on the left is declared in sim/harness/src/fault/ but never generated"
        );
    }

    /// Asserts that at least `least` of 2,000 plans have a property.
    #[track_caller]
    fn assert_drawn(least: usize, has: impl Fn(&Scenario) -> bool) {
        static PLANS: LazyLock<Vec<Scenario>> =
            LazyLock::new(|| (1..=2_000).map(|turn| large(turn * size::CYCLE)).collect());
        let count = PLANS.iter().filter(|plan| has(plan)).count();
        assert!(count >= least, "{count} plans, expected at least {least}");
    }

    #[test]
    fn many_workloads_have_cold_keys() {
        assert_drawn(600, |plan| plan.workload.key_count >= 128);
    }

    fn count(plan: &Scenario, key: &str) -> usize {
        plan.faults.iter().filter(|fault| fault.action.declaration().key == key).count()
    }

    #[test]
    fn data_moves_during_absences_at_levels_below_a_majority() {
        assert_drawn(100, |plan| {
            let budget = plan.budget();
            budget.write * 2 <= budget.copies && count(plan, "partition") > 0 && count(plan, "metadata") > 0
        });
    }

    #[test]
    fn some_clusters_have_two_data_centres_of_three() {
        assert_drawn(50, |plan| {
            let size = |name| plan.cluster.nodes().filter(|node| plan.data_centre(*node) == name).count();
            (size("eu"), size("us")) == (3, 3)
        });
    }

    #[test]
    fn some_groups_meet_an_old_copy_of_a_disk() {
        assert_drawn(80, |plan| count(plan, "restore_backup") > 0);
    }

    #[test]
    fn some_clocks_are_wrong_by_more_than_the_gc_grace_period() {
        assert_drawn(15, |plan| plan.cluster.buggify && plan.clocks.iter().any(|clock| clock.skew_micros < -4_000_000));
    }

    #[test]
    fn most_runs_delete_keys_with_a_grace_period_that_ends_within_them() {
        assert_drawn(1_000, |plan| {
            plan.workload.mix.delete > 0 && plan.gc_grace_micros == Some(scenario::SHORT_GC_GRACE_MICROS)
        });
    }

    #[test]
    fn no_choice_beside_the_workload_is_left_to_the_seed_of_the_run() {
        assert_drawn(2_000, |plan| {
            let has_sites = plan.buggify_sites.is_some() == plan.cluster.buggify;
            has_sites && plan.gc_grace_micros.is_some() && plan.operator.backups.is_some()
        });
    }

    #[test]
    fn many_clusters_have_keyspaces_with_different_replication_factors() {
        assert_drawn(600, |plan| plan.keyspaces.iter().any(|cold| cold.replication != plan.cluster.replication));
    }

    #[test]
    fn every_kind_of_keyspace_is_backed_up_while_data_moves() {
        for (_, kind) in scenario::KeyspaceKind::ALL {
            assert_drawn(15, |plan| {
                let moves = |fault: &scenario::FaultEntry| {
                    fault.action == scenario::Fault::Metadata(scenario::MetadataFault::Rebalance)
                };
                let has_kind = plan.keyspaces.iter().any(|cold| cold.kind == kind);
                has_kind && plan.operator.backups == Some(true) && plan.faults.iter().any(moves)
            });
        }
    }

    #[test]
    fn every_data_model_meets_lost_disks_and_wrong_clocks() {
        for (_, model) in scenario::DataModel::ALL {
            assert_drawn(30, |plan| plan.models.contains(&model) && count(plan, "wipe") > 0);
            assert_drawn(30, |plan| plan.models.contains(&model) && !plan.clocks_in_step());
        }
    }

    #[test]
    fn some_disks_silently_lose_synced_writes() {
        assert_drawn(20, |plan| count(plan, "lost_write") + count(plan, "misdirected_write") > 0);
    }

    #[test]
    fn every_earlier_cluster_version_is_kept_by_some_runs_and_upgraded_by_others() {
        let latest = cluster::metadata::CLUSTER_VERSION;
        for start in cluster::metadata::OLDEST_SERVED_VERSION..latest {
            let goes_to =
                |plan: &Scenario, end| plan.version.iter().any(|plan| plan.start == start && plan.end() == end);
            assert_drawn(5, |plan| goes_to(plan, start));
            assert_drawn(40, |plan| goes_to(plan, latest));
        }
    }

    #[test]
    fn some_groups_meet_bit_rot() {
        assert_drawn(50, |plan| count(plan, "bit_rot") > 0);
    }

    #[test]
    fn some_groups_run_with_relaxed_durability() {
        assert_drawn(200, |plan| plan.cluster.durability != scenario::Durability::Always);
    }

    #[test]
    fn some_groups_lose_several_disks() {
        assert_drawn(40, |plan| count(plan, "wipe") > 1);
    }
}
