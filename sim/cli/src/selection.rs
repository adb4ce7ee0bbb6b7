//! `--with`: selects the seeds of `swarm` whose scenarios have certain features.
//! It does not change what a seed generates, so a replay needs no flag.

use std::collections::BTreeSet;
use std::path::PathBuf;

use clap::Args;
use clap::builder::PossibleValuesParser;
use stormglass_runner::scenario::Scenario;
use stormglass_runner::swarm;

use crate::{Failed, named};

/// A combination is rejected if this many consecutive seeds lack it.
const SEARCHED_MAX: u64 = 2_000;

#[derive(Debug, Args)]
pub(crate) struct Selection {
    /// With `swarm`: skip the seeds whose scenarios lack one of these features.
    #[arg(long, value_name = "A,B", value_delimiter = ',', value_parser = PossibleValuesParser::new(swarm::feature_names()))]
    pub(crate) with: Vec<String>,
}

impl Selection {
    pub(crate) fn features(&self) -> BTreeSet<&str> {
        self.with.iter().map(String::as_str).collect()
    }

    /// The first selected seed of an inclusive range; `None` without `--with`.
    pub(crate) fn first(&self, scenarios: &[PathBuf], (first, last): (u64, u64)) -> Result<Option<u64>, Failed> {
        let names = self.with.join(",");
        if names.is_empty() {
            return Ok(None);
        }
        if !scenarios.iter().any(|scenario| named::is_swarm(scenario)) {
            return Err(Failed::usage("--with applies only to generated scenarios: name `swarm` as the scenario"));
        }
        let last = last.min(first.saturating_add(SEARCHED_MAX - 1));
        let found = (first..=last).find(|seed| self.features().is_subset(&Scenario::generate(*seed).features()));
        let message = format!("no seed in {first}..{last} has {names}; try other seeds or fewer features");
        found.map(Some).ok_or(Failed::usage(message))
    }
}
