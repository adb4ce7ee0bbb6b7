//! The released functions of the generator, which take and return a [`Plan`].
//!
//! Each converts to or from the `Scenario` that the generator works on.

use super::Corpus;
use crate::scenario::{Plan, Scenario};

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
