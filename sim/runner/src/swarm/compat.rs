//! The released functions of the generator, which take and return a [`Plan`].
//!
//! Each converts to or from the `Scenario` that the generator works on.

use cluster::Feature;
use engine::world::Rng;

use super::Corpus;
use crate::scenario::{DataModel, Plan, Scenario};

/// Generates the scenario for a seed. The plan can be written as a scenario file.
pub fn draw(seed: u64) -> Plan {
    Scenario::generate(seed).to_plan()
}

/// Whether a plan was generated, possibly saved and loaded since. Such a plan has no specific purpose, so it passes even if one of its
/// faults has no effect.
pub fn is_generated(plan: &Plan) -> bool {
    Scenario::from(plan).is_generated
}

impl Corpus {
    /// The plan for a seed in this generation, or the retained plan if that seed failed.
    pub fn plan(&self, seed: u64) -> Plan {
        self.scenario(seed).to_plan()
    }
}

/// Every seed from this one on has transactions, and from twice this one on also tables. `--with` selects them among the lower seeds.
pub(super) const FIRST_SEED_OF_TRANSACTIONS: u64 = 1_000_000_000_000_000;

/// The scenario of some lower seed with these features, under the name of this seed.
pub(super) fn of_seed_range(seed: u64) -> Scenario {
    let mut rng = Rng::from_seed(seed).fork("transactions");
    loop {
        let mut plan = Scenario::generate(rng.below(FIRST_SEED_OF_TRANSACTIONS));
        let is_supported = plan.version.as_ref().is_none_or(|version| Feature::Transactions.is_in(version.end()));
        if is_supported && plan.models.contains(&DataModel::Transactions) {
            if seed >= 2 * FIRST_SEED_OF_TRANSACTIONS {
                plan.models.insert(DataModel::Tables);
            }
            return Scenario { name: super::named(seed).0, seed, ..plan };
        }
    }
}
