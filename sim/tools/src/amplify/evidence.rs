//! Validation data for the amplification report: the model compared with the engine and with theory.
//!
//! ```text
//!   compare   24 workloads, simulated and run by the real engine     textbook   12 growing trees, simulated and by formula
//! ```

use engine::Error;
use reports::evidence::{CaseFact, GrowthFact};

use super::compare::{cases, compare};
use super::facts::Progress;
use super::textbook::{Spill, Textbook};

/// Every case of [`cases`] in the simulator and in the real engine.
pub fn against_engine(seed: u64, done: Progress<'_>) -> Result<Vec<CaseFact>, Error> {
    let cases = cases();
    let compared = cases.iter().enumerate().map(|(place, case)| {
        done(place, cases.len());
        let compared = compare(case, seed)?;
        Ok(CaseFact {
            strategy: case.strategy_name.to_string(),
            workload: case.workload_name.to_string(),
            simulated_write: compared.write_amplification.0,
            engine_write: compared.write_amplification.1,
            simulated_bytes: compared.table_bytes.0,
            engine_bytes: compared.table_bytes.1,
        })
    });
    compared.collect()
}

/// Growing trees of three levels, in the simulator and by their formulas.
pub fn against_theory() -> Vec<GrowthFact> {
    let mut growths = Vec::new();
    for fanout in [4, 10] {
        for (name, merges_upper, merges_last) in
            [("leveled", true, true), ("tiered", false, false), ("lazy leveled", false, true)]
        {
            for (spill, spills) in [(Spill::StraightDown, "before full"), (Spill::WhenFull, "when full")] {
                let tree = Textbook { fanout, levels: 3, merges_upper, merges_last, spill };
                growths.push(GrowthFact {
                    fanout,
                    tree: name.to_string(),
                    spills: spills.to_string(),
                    simulated: tree.simulated().iter().sum(),
                    expected: tree.expected().iter().sum(),
                });
            }
        }
    }
    growths
}
