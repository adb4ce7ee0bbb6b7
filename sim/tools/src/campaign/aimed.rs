//! One seed of `storm fuzz swarm`: its generated scenario, and the replays that aim more faults at its rare probes.
//!
//! ```text
//!   results.jsonl   "runs":4,"disturbed":3,"probes":"1c9e2 07b41"      one line for the seed; a probe is the hash of its name
//! ```
//!
//! All of it is a function of the seed, so `storm run swarm --seed N` finds the same failing replay.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead};

use engine::world::Rng;
use reports::campaign::Tally;
use serde::{Deserialize, Serialize};
use stormglass_harness::aim::{self, ALL_RUNS, Target, Tried};
use stormglass_harness::campaign::CaseResult;
use xxhash_rust::xxh3::xxh3_64;

use super::Judgement;
use super::scenarios::result_of_study;
use crate::run::{Run, Study};
use crate::scenario::{FaultEntry, Scenario};
use crate::world::{PROBES, Reach};

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct Details {
    /// The scenario and its replays.
    runs: u64,
    /// Those in which a fault had an effect while an operation was in progress.
    disturbed: u64,
    probes: Option<String>,
}

struct Family<'f> {
    on_replay: &'f dyn Fn(&Scenario),
    results: Vec<CaseResult>,
    tally: Tally,
    disturbed: u64,
    probes: BTreeSet<&'static str>,
}

impl Target for Family<'_> {
    type Scenario = Scenario;

    fn run(&mut self, scenario: &Scenario) -> Tried {
        if !self.results.is_empty() {
            (self.on_replay)(scenario);
        }
        let studied = scenario.study(scenario.seed, Study::default());
        let result = result_of_study(&studied);
        let has_failed = result.verdict == Judgement::Fails;
        self.results.push(result);
        self.tally.add(Tally::of(&studied.run.facts.counters));
        self.disturbed += u64::from(is_disturbed(&studied.run));
        self.probes.extend(studied.probes.keys());
        let workload = studied.zero_micros..studied.zero_micros + scenario.workload.duration_micros;
        Tried { has_failed, hits: studied.probes, workload, events: studied.events }
    }

    fn with_fault(&self, scenario: &Scenario, fault: FaultEntry) -> Option<Scenario> {
        scenario.with_fault(fault)
    }

    fn chains(&self, weight: u64, _: u64) -> u64 {
        aim::chains_for_a_tenth(weight)
    }

    fn share(&self, probe: &str) -> u64 {
        match PROBES.get(probe) {
            Some(Reach::Share(share)) => *share,
            Some(Reach::Never(_)) => 0,
            None => u64::MAX,
        }
    }
}

fn is_disturbed(run: &Run) -> bool {
    run.facts.faults.iter().filter(|fault| fault.met > 0).any(|fault| {
        run.history.operations.iter().any(|operation| {
            fault.until_micros.is_none_or(|until| operation.invoked_micros <= until)
                && operation.completed_micros.is_none_or(|completed| completed >= fault.at_micros)
        })
    })
}

/// The outcome of one seed.
#[derive(Debug)]
pub struct Searched {
    /// The first replay that fails, or else the generated scenario.
    pub scenario: Scenario,
    /// Its result, with the time and the coverage of all runs.
    pub result: CaseResult,
    pub probes: BTreeSet<&'static str>,
}

/// Runs a generated scenario and its replays.
pub fn search_from(scenario: &Scenario) -> Searched {
    search_watched(scenario, &|_| ())
}

/// Like [`search_from`], and calls `on_replay` before each replay.
pub fn search_watched(scenario: &Scenario, on_replay: &dyn Fn(&Scenario)) -> Searched {
    let mut family =
        Family { on_replay, results: Vec::new(), tally: Tally::default(), disturbed: 0, probes: BTreeSet::new() };
    let failing = aim::search(&mut family, scenario, &mut Rng::from_seed(scenario.seed).fork("aim"));
    let Family { results, disturbed, probes, mut tally, .. } = family;
    let mut result = results[if failing.is_some() { results.len() - 1 } else { 0 }].clone();
    result.cpu_micros = results.iter().map(|result| result.cpu_micros).sum();
    tally.replay_cpu_micros = result.cpu_micros - results[0].cpu_micros;
    result.virtual_micros = results.iter().map(|result| result.virtual_micros).sum();
    result.digest = xxh3_64(results.iter().map(|result| result.trace.as_str()).collect::<String>().as_bytes());
    result.states = Vec::from_iter(results.iter().flat_map(|result| &result.states).copied().collect::<BTreeSet<_>>());
    let names = Some(probes.iter().map(|name| short_name(name)).collect::<Vec<_>>().join(" "));
    let result =
        result.with_details(&tally).with_details(&Details { runs: results.len() as u64, disturbed, probes: names });
    Searched { scenario: failing.unwrap_or_else(|| scenario.clone()), result, probes }
}

fn short_name(probe: &str) -> String {
    format!("{:06x}", xxh3_64(probe.as_bytes()) >> 40)
}

/// How often a campaign of generated scenarios hit each probe.
#[derive(Debug, Default)]
pub struct ProbeCounts {
    pub seeds: u64,
    /// Replays included.
    pub runs: u64,
    /// The runs in which a fault had an effect while an operation was in progress.
    pub disturbed: u64,
    /// Every probe of this build, with the number of seeds that hit it.
    pub hits: BTreeMap<&'static str, u64>,
}

impl ProbeCounts {
    /// Reads `results.jsonl`; `None` if it is not of generated scenarios.
    pub fn read(results: impl BufRead) -> io::Result<Option<Self>> {
        let mut counts = Self::default();
        let mut by_hash = BTreeMap::<String, u64>::new();
        for line in results.split(b'\n') {
            let Ok(Details { runs, disturbed, probes: Some(probes) }) = serde_json::from_slice(&line?) else {
                continue;
            };
            counts.seeds += 1;
            counts.runs = counts.runs.saturating_add(runs);
            counts.disturbed = counts.disturbed.saturating_add(disturbed);
            probes.split(' ').for_each(|hash| *by_hash.entry(hash.to_string()).or_default() += 1);
        }
        let hits = |name: &str| by_hash.get(&short_name(name)).copied().unwrap_or(0);
        counts.hits = PROBES.keys().map(|name| (name.as_str(), hits(name))).collect();
        Ok((counts.seeds > 0).then_some(counts))
    }

    /// The probes that were never hit, each with its stated reason.
    pub fn never_hit(&self) -> impl Iterator<Item = (&'static str, Option<&'static str>)> {
        self.hits.iter().filter(|(_, seeds)| **seeds == 0).map(|(name, _)| match &PROBES[*name] {
            Reach::Never(reason) => (*name, Some(reason.as_str())),
            Reach::Share(_) => (*name, None),
        })
    }

    /// The table of probes with these shares. A reason stays unless its probe was hit.
    pub fn shares(&self) -> BTreeMap<String, Reach> {
        let reach = |name: &str, seeds: u64| match &PROBES[name] {
            never @ Reach::Never(_) if seeds == 0 => never.clone(),
            _ => Reach::Share((seeds * ALL_RUNS).div_ceil(self.seeds)),
        };
        self.hits.iter().map(|(name, seeds)| (name.to_string(), reach(name, *seeds))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_two_probes_have_the_same_short_name() {
        assert_eq!(PROBES.keys().map(|name| short_name(name)).collect::<BTreeSet<_>>().len(), PROBES.len());
    }

    #[test]
    fn a_probe_that_no_seed_hit_is_listed() {
        let first = PROBES.keys().next().unwrap();
        let lines =
            format!("{{\"runs\":3,\"probes\":\"{}\"}}\n{{\"runs\":1,\"probes\":\"\"}}\n{{}}\n", short_name(first));
        let counts = ProbeCounts::read(lines.as_bytes()).unwrap().unwrap();
        assert_eq!((counts.seeds, counts.runs, counts.never_hit().count()), (2, 4, PROBES.len() - 1));
        assert_eq!(counts.shares()[first], Reach::Share(5_000));
    }
}
