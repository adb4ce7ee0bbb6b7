//! Estimates the probability of write stalls under randomized bursts, for a configuration and for alternatives that change one
//! setting.
//!
//! ```text
//!   seeds 1 ─▶ bursts, hours ─▶ simulate_paced ─▶ stalled? from when? for how long? ─┐
//!         2 ─▶ ...                                                                   ├─▶ the baseline, then each alternative,
//!         n ─▶ ...                                                                   ┘    best first
//! ```

use serde::Serialize;

use super::arrivals::Arrivals;
use super::config::Config;
use super::facts::{Progress, alternatives, options};
use super::pace::{Pace, Paced, simulate_paced};
use super::real::{self, Measures};

/// The results for one configuration over all seeds.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Odds {
    /// The changed setting; empty for the baseline.
    pub change: String,
    /// Seeds that were tried.
    pub seeds: u64,
    /// Number of seeds in which writes stalled for at least one second in total.
    pub stalls: u64,
    /// The median time to the first stall among those seeds, in seconds.
    pub first_seconds_median: Option<f64>,
    /// The fraction of time for which writes were stalled, over all seeds.
    pub held_back_part: f64,
    /// The disk bandwidth needed at the base write rate, in bytes per second.
    pub needed_bytes_per_second: f64,
    /// The available disk bandwidth, in bytes per second.
    pub given_bytes_per_second: u64,
}

/// A shorter total delay, in seconds, does not count as a stall.
const STALL_SECONDS: f64 = 1.0;

/// Maximum number of alternatives reported.
const CHANGES_MOST: usize = 3;

impl Odds {
    /// The fraction of seeds in which writes stalled.
    pub fn probability(&self) -> f64 {
        self.stalls as f64 / self.seeds.max(1) as f64
    }

    /// The fraction of disk bandwidth left at the base write rate. If negative, compaction never catches up.
    pub fn headroom(&self) -> f64 {
        1.0 - self.needed_bytes_per_second / self.given_bytes_per_second.max(1) as f64
    }
}

/// The stall odds for `config`, followed by the most helpful alternatives, best first. Empty if no disk is configured.
/// Errors come from the real engine, which is measured first.
pub fn odds(config: &Config, seeds: u64, done: Progress<'_>) -> Result<Vec<Odds>, engine::Error> {
    let Some(pace) = &config.pace else { return Ok(Vec::new()) };
    let measures = real::measure(&config.workload, &options(config))?;
    let mut tried = alternatives(config);
    let compaction_jobs = config.compaction_jobs * 2;
    tried.push((format!("{compaction_jobs} concurrent compactions"), Config { compaction_jobs, ..config.clone() }));
    let all = tried.len() + 2;
    done(0, all);
    let now = of(String::new(), config, &measures, seeds, pace);
    // Compactions are bursty and delay flushes, so allow twice the average bandwidth.
    let disk_bytes_per_second = (now.needed_bytes_per_second * 2.0).ceil() as u64;
    if disk_bytes_per_second > pace.disk_bytes_per_second {
        let change = format!("a {:.1} MB/s disk", disk_bytes_per_second as f64 / 1e6);
        let pace = Some(Pace { disk_bytes_per_second, ..pace.clone() });
        tried.push((change, Config { pace, ..config.clone() }));
    }
    let mut changes: Vec<Odds> = Vec::new();
    for (number, (change, changed)) in tried.into_iter().enumerate() {
        done(number + 1, all);
        let larger = changed.memtable_bytes as f64 / config.memtable_bytes as f64;
        let pace = changed.pace.as_ref().unwrap_or(pace);
        changes.push(of(change, &changed, &measures.of_memtables(larger), seeds, pace));
    }
    changes.retain(|change| (change.stalls, change.held_back_part) < (now.stalls, now.held_back_part));
    changes.sort_by(|one, other| {
        let of_time = one.held_back_part.total_cmp(&other.held_back_part);
        one.stalls.cmp(&other.stalls).then(of_time).then_with(|| one.change.cmp(&other.change))
    });
    changes.truncate(CHANGES_MOST);
    changes.insert(0, now);
    Ok(changes)
}

fn of(change: String, config: &Config, measures: &Measures, seeds: u64, pace: &Pace) -> Odds {
    let runs: Vec<Paced> = (1..=seeds)
        .map(|seed| {
            let pace = Pace { arrivals: Arrivals { seed: Some(seed), ..pace.arrivals.clone() }, ..pace.clone() };
            simulate_paced(&config.workload, &options(config), measures, &pace)
        })
        .collect();
    let stalled = runs.iter().filter(|run| run.held_back_seconds >= STALL_SECONDS);
    let mut first: Vec<f64> = stalled.filter_map(|run| run.first_held_back_seconds).collect();
    first.sort_by(f64::total_cmp);
    let sum = |of: fn(&Paced) -> f64| runs.iter().map(of).sum::<f64>();
    let needed = runs.iter().map(|run| run.outcome.needed_bytes_per_second(&config.workload)).sum::<f64>();
    Odds {
        change,
        seeds,
        stalls: first.len() as u64,
        first_seconds_median: first.get(first.len() / 2).copied(),
        held_back_part: sum(|run| run.held_back_seconds) / sum(|run| run.seconds).max(1.0),
        needed_bytes_per_second: needed / seeds.max(1) as f64,
        given_bytes_per_second: pace.disk_bytes_per_second,
    }
}
