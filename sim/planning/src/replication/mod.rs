//! Which replication factor and consistency levels meet a workload's targets, and what each costs.
//!
//! ```text
//!   quorums     the candidates, and what the placement guarantees: fresh reads, service and writes after a loss
//!   runs        latency, service after a loss, and lost writes, from simulations
//!   staleness   the chance of a stale read, where quorums need not meet
//! ```

mod advice;
mod quorums;
mod runs;
mod staleness;
#[cfg(test)]
mod tests;

use reports::advice::Finding;
use serde::Serialize;

pub use self::quorums::{Guarantees, Quorums};
pub use self::runs::Latency;
use self::runs::Samples;
pub(crate) use self::runs::victims;
pub use self::staleness::Point;
use self::staleness::Trial;
use crate::file::WorkloadFile;
use crate::work::Work;

pub const RUNS_DEFAULT: u64 = 3;

/// A healthy cluster in which more requests fail than this has no p99.
const FAILED_SHARE_MAX: f64 = 0.01;

#[derive(Debug, Clone, Serialize)]
pub struct Choice {
    #[serde(skip)]
    quorums: Quorums,
    pub replication: usize,
    pub read: String,
    pub write: String,
    #[serde(flatten)]
    pub guarantees: Guarantees,
    pub runs: u64,
    pub reads: Option<Latency>,
    pub writes: Option<Latency>,
    /// Through the other nodes, after the widest tolerated loss.
    pub degraded: Option<Latency>,
    pub degraded_served_share: Option<f64>,
    /// In all runs, each of which loses one disk.
    pub lost_writes: Option<u64>,
    /// Empty if its reads are always fresh.
    pub staleness: Vec<Point>,
    pub staleness_at_target: Option<Point>,
    pub misses: Vec<&'static str>,
    /// The targets for which the samples are too few.
    pub undecided: Vec<&'static str>,
}

#[derive(Debug, Clone, Serialize)]
pub struct Report {
    pub finding: Finding,
    /// A position in `choices`.
    pub recommended: Option<usize>,
    /// The first is the file's own.
    pub choices: Vec<Choice>,
    /// The runs that the time limit left out.
    pub unmeasured: usize,
}

/// A setting, and what is known of it so far.
struct Candidate {
    quorums: Quorums,
    guarantees: Guarantees,
    samples: Samples,
    trials: Vec<Trial>,
}

/// Runs every setting once, and those that may meet the targets `runs` times. All settings get the same seeds.
pub fn report(file: &WorkloadFile, seed: u64, runs: u64, work: &Work<'_>) -> Result<Report, String> {
    let candidates = quorums::candidates(file).into_iter().map(|quorums| Candidate::new(file, quorums));
    let mut candidates = candidates.collect::<Result<Vec<_>, _>>()?;
    let mut unmeasured = 0;
    for round in 0..runs {
        let seed = seed.wrapping_add(round);
        let mut chosen: Vec<usize> = (0..candidates.len()).collect();
        chosen.retain(|place| round == 0 || candidates[*place].is_worth_a_run(file));
        // If the time runs out, it is the hopeless ones that are missing.
        chosen.sort_by_key(|place| !candidates[*place].is_worth_a_run(file));
        let stage = if round == 0 { "all settings" } else { "promising settings" };
        let results = work.map(stage, &chosen, |place| candidates[*place].run(file, seed));
        for (place, result) in chosen.into_iter().zip(results) {
            match result.transpose()? {
                Some((samples, trials)) => {
                    candidates[place].samples.add(samples);
                    candidates[place].trials.extend(trials);
                }
                None => unmeasured += 1,
            }
        }
    }
    let choices: Vec<Choice> = candidates.iter().map(|candidate| candidate.choice(file)).collect();
    let meeting = choices.iter().enumerate().filter(|(_, choice)| choice.finding() == Finding::Meets);
    let recommended = meeting.min_by_key(|(_, choice)| choice.cost(file)).map(|(place, _)| place);
    let finding = choices.iter().map(Choice::finding).min().unwrap_or(Finding::Undecided);
    Ok(Report { finding, recommended, choices, unmeasured })
}

/// The targets that the placement alone shows the file's own setting to miss.
pub(crate) fn certain_misses(file: &WorkloadFile) -> Result<Vec<&'static str>, String> {
    Ok(Candidate::new(file, Quorums::of(file))?.choice(file).misses)
}

impl Candidate {
    fn new(file: &WorkloadFile, quorums: Quorums) -> Result<Self, String> {
        Ok(Self { quorums, guarantees: quorums.guarantees(file)?, samples: Samples::default(), trials: Vec::new() })
    }

    fn run(&self, file: &WorkloadFile, seed: u64) -> Result<(Samples, Vec<Trial>), String> {
        let samples = runs::run(file, self.quorums, seed)?;
        let trials = match Latency::of(&samples.write_micros).filter(|_| !self.guarantees.is_fresh) {
            Some(writes) => staleness::run(file, self.quorums, writes.p50_micros, seed)?,
            None => Vec::new(),
        };
        Ok((samples, trials))
    }

    /// Whether it misses no target, or only the p99 and within the confidence interval.
    fn is_worth_a_run(&self, file: &WorkloadFile) -> bool {
        let choice = self.choice(file);
        let is_near = |target: u64| choice.used(file).all(|(_, latency)| latency.p99_low_micros <= target);
        choice.misses.is_empty() || (choice.misses == ["p99"] && file.targets.p99_micros.is_some_and(is_near))
    }

    fn choice(&self, file: &WorkloadFile) -> Choice {
        let samples = &self.samples;
        let mut choice = Choice {
            quorums: self.quorums,
            replication: self.quorums.replication,
            read: self.quorums.read.to_string(),
            write: self.quorums.write.to_string(),
            guarantees: self.guarantees,
            runs: samples.runs,
            reads: Latency::of(&samples.read_micros),
            writes: Latency::of(&samples.write_micros),
            degraded: Latency::of(&samples.degraded_micros),
            degraded_served_share: (samples.degraded_requests > 0)
                .then(|| samples.degraded_micros.len() as f64 / samples.degraded_requests as f64),
            lost_writes: samples.lost_writes,
            staleness: staleness::curve(file, &self.trials),
            staleness_at_target: staleness::at_target(file, &self.trials),
            misses: Vec::new(),
            undecided: Vec::new(),
        };
        let served = (samples.read_micros.len() + samples.write_micros.len()) as f64;
        let is_failing = samples.failed as f64 > FAILED_SHARE_MAX * served;
        for (target, finding) in choice.findings(file, is_failing) {
            match finding {
                Finding::Meets => {}
                Finding::Undecided => choice.undecided.push(target),
                Finding::Misses => choice.misses.push(target),
            }
        }
        choice
    }
}

impl Choice {
    fn findings(&self, file: &WorkloadFile, is_failing: bool) -> [(&'static str, Finding); 4] {
        let targets = &file.targets;
        let of = |is_met: bool| if is_met { Finding::Meets } else { Finding::Misses };
        let p99 = match targets.p99_micros {
            _ if self.runs == 0 => Finding::Undecided,
            Some(target) => of(self.used(file).all(|(_, latency)| latency.p99_micros <= target)),
            None => Finding::Meets,
        };
        let staleness = match self.staleness_at_target {
            _ if self.guarantees.is_fresh || targets.stale_micros == 0 => of(self.guarantees.is_fresh),
            Some(point) if point.high <= targets.stale_share => Finding::Meets,
            Some(point) if point.low > targets.stale_share => Finding::Misses,
            _ => Finding::Undecided,
        };
        let Guarantees { is_available, is_durable, keeps_a_replica, .. } = self.guarantees;
        [
            ("p99", p99),
            ("staleness", staleness),
            ("service", of(is_available && !is_failing)),
            ("loss", of(is_durable || (targets.may_lose_recent_writes && keeps_a_replica))),
        ]
    }

    fn finding(&self) -> Finding {
        match (self.misses.is_empty(), self.undecided.is_empty()) {
            (false, _) => Finding::Misses,
            (true, false) => Finding::Undecided,
            (true, true) => Finding::Meets,
        }
    }

    /// The latencies of the kinds that the workload has, each with its share.
    fn used(&self, file: &WorkloadFile) -> impl Iterator<Item = (f64, Latency)> {
        let [reads, writes, deletes] = file.shares();
        let kinds = [(reads, self.reads), (writes + deletes, self.writes)];
        kinds.into_iter().filter_map(|(share, latency)| Some((share, latency.filter(|_| share > 0.0)?)))
    }

    /// Fewer replicas come first, then stronger guarantees, then the lower latency.
    fn cost(&self, file: &WorkloadFile) -> (usize, bool, bool, u64) {
        let p50: f64 = self.used(file).map(|(share, latency)| share * latency.p50_micros as f64).sum();
        (self.replication, !self.guarantees.is_durable, !self.guarantees.is_fresh, p50 as u64)
    }
}
