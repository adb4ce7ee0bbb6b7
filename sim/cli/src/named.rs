//! Resolves a scenario argument: a file, a library scenario, or `swarm`, which generates a scenario from the seed.
//! Every command that takes a scenario accepts all three.

use std::path::Path;

use stormglass_runner::scenario::Scenario;
use stormglass_runner::swarm;

use crate::Failed;
use crate::watchdog::Watch;
use crate::workers::Workers;

/// Whether the argument is `swarm`.
pub(crate) fn is_swarm(scenario: &Path) -> bool {
    scenario.as_os_str() == swarm::NAME
}

/// The scenario to run, and its seed. A seed of `swarm` stands for its first replay that fails, so this runs them.
pub(crate) fn plan(scenario: &Path, seed: Option<u64>) -> Result<(Scenario, u64), Failed> {
    let (plan, seed) = load(scenario, seed)?;
    if is_swarm(scenario) {
        let workers = Workers::new()?;
        // A supervised command must notice the end of its parent while it waits.
        return Ok((Watch { may_block: true, ..Watch::default() }.during(|| workers.search(&plan).1), seed));
    }
    Ok((plan, seed))
}

/// The named scenario and its seed: the given one, or else the scenario's own. Runs nothing.
pub(crate) fn load(scenario: &Path, seed: Option<u64>) -> Result<(Scenario, u64), Failed> {
    if is_swarm(scenario) {
        let seed =
            seed.ok_or_else(|| Failed::usage("swarm needs a seed to generate a scenario: pass one, as in --seed 17"))?;
        return Ok((Scenario::generate(seed), seed));
    }
    let plan = Scenario::find(scenario).map_err(Failed::usage)?;
    let seed = seed.unwrap_or(plan.seed);
    Ok((plan, seed))
}
