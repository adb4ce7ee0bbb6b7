//! `storm museum --try-seeds`, which the museum runs in the mutated program: tries generated seeds in order, until one fails.
//!
//! ```text
//!   {"seed":17,"cpu_micros":41200,"traces":9114..,"failure":null,"reached":[3,41]}      one line for each seed, as soon as it ends
//! ```

use std::process::ExitCode;

use serde::{Deserialize, Serialize};
use stormglass_runner::scenario::Scenario;
use stormglass_runner::world::thread_cpu_micros;
use stormglass_tools::campaign::{Judgement, search_from};

use super::switch::PROBE_PREFIX;
use crate::arguments::parse_seeds;
use crate::{Failed, print};

/// One seed of `storm fuzz swarm`, with its replays.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Trial {
    pub(super) seed: u64,
    pub(super) cpu_micros: u64,
    /// A hash of the traces of all its runs.
    pub(super) traces: u64,
    /// The signature, if it fails.
    pub(super) failure: Option<String>,
    /// The mutants whose switch was passed; empty unless the program counts that.
    pub(super) reached: Vec<u32>,
}

/// `seeds` are ranges, separated by commas.
pub(super) fn try_seeds(seeds: &str) -> Result<ExitCode, Failed> {
    let ranges = seeds.split(',').map(parse_seeds).collect::<Result<Vec<_>, _>>().map_err(Failed::usage)?;
    for seed in ranges.into_iter().flat_map(|(first, last)| first..=last) {
        let began = thread_cpu_micros();
        let scenario = Scenario::generate(seed);
        let generating = thread_cpu_micros() - began;
        let searched = search_from(&scenario);
        let result = searched.result;
        let trial = Trial {
            seed,
            cpu_micros: generating + result.cpu_micros,
            traces: result.digest,
            failure: result.signature.filter(|_| result.verdict == Judgement::Fails).map(|it| it.to_string()),
            reached: searched.probes.iter().filter_map(|name| name.strip_prefix(PROBE_PREFIX)?.parse().ok()).collect(),
        };
        print(&serde_json::to_string(&trial).expect("a trial serializes to JSON"));
        if trial.failure.is_some() {
            return Ok(ExitCode::from(1));
        }
    }
    Ok(ExitCode::SUCCESS)
}
