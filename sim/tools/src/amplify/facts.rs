//! Computes the data for the amplification report from a configuration.
//!
//! ```text
//!   config ─▶ measure (the real engine, once) ─┬─▶ simulate ─▶ bytes written by source, levels, read costs
//!                                              ├─▶ timed simulation, if a disk is configured
//!                                              ╰─▶ single-setting alternatives, best first
//! ```

use std::mem::discriminant;

use engine::Options;
use engine::compaction::{Fifo, LazyLeveled, Leveled, Strategy, Tiered, false_positive_rate, filter_millibits};
use engine::quantity::format_bytes;
use reports::amplification::{AmplificationFacts, BudgetFact, ChangeFact, LevelFact, ReadFact, SampleFact, WayFact};
use reports::count;

use super::config::{Config, lazy_leveled, leveled, tiered};
use super::contents::Contents;
use super::pace::{Paced, simulate_paced};
use super::popularity::{Distribution, Popularity};
use super::real::{self, Measures};
use super::simulate::{Held, Outcome, simulate_flushed};
use super::workload::{Load, Workload};

/// Maximum number of alternatives reported.
const CHANGES_MOST: usize = 3;

/// A progress callback: (settings tried, total).
pub type Progress<'p> = &'p dyn Fn(usize, usize);

/// Computes the report data. `command` is the invoking command line, and passing `sweeping` enables a parameter sweep. Errors come
/// from the real engine, which is measured first.
pub fn facts(
    config: &Config,
    command: String,
    sweeping: Option<Progress<'_>>,
) -> Result<AmplificationFacts, engine::Error> {
    let options = options(config);
    let measures = real::measure(&config.workload, &options)?;
    let paced = config.pace.as_ref().map(|pace| simulate_paced(&config.workload, &options, &measures, pace));
    let outcome = match &paced {
        Some(paced) => paced.outcome.clone(),
        None => simulate_flushed(&config.workload, &options, &measures),
    };
    let live_bytes = live_bytes(&config.workload, &measures);
    let budget = paced.map(|paced| budget(config, &outcome, paced));
    Ok(AmplificationFacts {
        name: config.name.clone(),
        workload: workload_sentence(&config.workload),
        strategy: strategy_sentence(config),
        user_bytes: outcome.user_bytes as u64,
        live_bytes,
        ways: outcome
            .traffic
            .iter()
            .map(|(way, traffic)| WayFact {
                from: way.from.map(|from| from as u64),
                to: way.to as u64,
                jobs: traffic.jobs,
                bytes_moved: traffic.bytes_moved,
                bytes_read: traffic.bytes_read,
                bytes_written: traffic.bytes_written,
            })
            .collect(),
        levels: levels(&outcome),
        reads: reads(&outcome, live_bytes),
        budget,
        changes: changes(config, &measures, live_bytes, &outcome),
        sweep: sweeping.map_or_else(Vec::new, |done| sweep(config, &measures, live_bytes, done)),
        command,
    })
}

pub(super) fn options(config: &Config) -> Options {
    let memtable_bytes = config.memtable_bytes as usize;
    Options { compaction_jobs: config.compaction_jobs, ..real::options(config.strategy.clone(), memtable_bytes) }
}

/// The final live data size, in SSTable bytes.
pub(super) fn live_bytes(workload: &Workload, measures: &Measures) -> u64 {
    let popularity = Popularity::new(workload.keys, workload.distribution);
    let contents = Contents::written(workload.overwrites as f64).over(Contents::loaded(1.0)).purged();
    let mut keys = workload.keys as f64 * contents.entries(&popularity, workload.habits);
    if let Some(lives) = workload.lives_micros {
        // Live data is bounded by what was written within one TTL.
        keys = keys.min(workload.rate as f64 * lives as f64 / 1e6);
    }
    (keys * measures.sizes.value_bytes) as u64
}

fn levels(outcome: &Outcome) -> Vec<LevelFact> {
    let fact = |(level, &Held { runs, tables, bytes, .. })| LevelFact { level, runs: runs as u64, tables, bytes };
    (0..).zip(&outcome.levels).map(fact).collect()
}

fn reads(outcome: &Outcome, live_bytes: u64) -> ReadFact {
    reads_of_levels(&outcome.levels, live_bytes)
}

/// Block reads with a cold cache and 10 filter bits per key, allocated across levels as the engine does.
pub(super) fn reads_of_levels(levels: &[Held], live_bytes: u64) -> ReadFact {
    let entries: Vec<u64> = levels.iter().map(|held| held.entries).collect();
    let bits = filter_millibits(&entries, 10_000);
    let all = entries.iter().sum::<u64>().max(1) as f64;
    let (mut passed, mut hit, mut runs) = (0.0, 0.0, 0.0);
    for (held, bits) in levels.iter().zip(bits) {
        let rate = false_positive_rate(bits);
        let of_level = held.runs as f64 * rate;
        // On average, half of the other runs in the key's level are probed first.
        hit += held.entries as f64 / all * (1.0 + passed + (of_level - rate).max(0.0) / 2.0);
        passed += of_level;
        runs += held.runs as f64;
    }
    // A long scan also reads the obsolete data in its range.
    let scan_bytes = levels.iter().map(|held| held.bytes).sum::<u64>() as f64 / live_bytes.max(1) as f64;
    ReadFact { hit_blocks: hit, miss_blocks: passed, seek_blocks: runs, scan_bytes }
}

fn budget(config: &Config, outcome: &Outcome, paced: Paced) -> BudgetFact {
    let pace = config.pace.as_ref().expect("a timed simulation has a disk");
    BudgetFact {
        given_bytes_per_second: pace.disk_bytes_per_second,
        needed_bytes_per_second: outcome.needed_bytes_per_second(&config.workload) as u64,
        seconds: paced.seconds,
        held_back_seconds: paced.held_back_seconds,
        first_held_back_seconds: paced.first_held_back_seconds,
        samples: paced
            .samples
            .iter()
            .map(|sample| SampleFact {
                seconds: sample.seconds,
                offered: sample.offered_per_second,
                admitted: sample.writes_per_second,
                debt_bytes: sample.debt_bytes,
            })
            .collect(),
    }
}

/// Alternatives are skipped if compactions write more SSTables than this, because they would be slow. Sweeps are unaffected.
const TABLES_MOST: u64 = 400_000;

/// The single-setting alternatives with the lowest write amplification. Empty for a tree so large that each would take seconds.
fn changes(config: &Config, measures: &Measures, live_bytes: u64, now: &Outcome) -> Vec<ChangeFact> {
    if now.compacted_bytes() / config.strategy.table_bytes() > TABLES_MOST {
        return Vec::new();
    }
    let tried = alternatives(config).into_iter();
    let mut found: Vec<ChangeFact> =
        tried.map(|(change, changed)| effect(change, &changed, config, measures, live_bytes)).collect();
    let written = (now.flushed_bytes() + now.compacted_bytes()) as f64 / now.user_bytes;
    found.retain(|change| change.write < written * 0.98);
    found.sort_by(|one, other| one.write.total_cmp(&other.write));
    found.truncate(CHANGES_MOST);
    found
}

/// Simulates a changed configuration. `measures` are those of the original.
fn effect(change: String, changed: &Config, was: &Config, measures: &Measures, live_bytes: u64) -> ChangeFact {
    // Memtable capacity scales with its size.
    let measures = measures.of_memtables(changed.memtable_bytes as f64 / was.memtable_bytes as f64);
    let outcome = simulate_flushed(&changed.workload, &options(changed), &measures);
    let reads = reads(&outcome, live_bytes);
    ChangeFact {
        change,
        write: (outcome.flushed_bytes() + outcome.compacted_bytes()) as f64 / outcome.user_bytes,
        space: outcome.table_bytes() as f64 / live_bytes.max(1) as f64,
        hit_blocks: reads.hit_blocks,
        seek_blocks: reads.seek_blocks,
        needed_bytes_per_second: outcome.needed_bytes_per_second(&changed.workload) as u64,
    }
}

/// Every strategy with several fan-outs and memtables.
fn sweep(config: &Config, measures: &Measures, live_bytes: u64, done: Progress<'_>) -> Vec<ChangeFact> {
    let table_bytes = config.strategy.table_bytes();
    let leveled = [4, 6, 8, 10, 16].map(|fanout| (format!("leveled, fan-out {fanout}"), leveled(fanout, table_bytes)));
    let tiered = [2, 4, 8].map(|runs| (format!("tiered, {runs} runs"), tiered(runs, table_bytes)));
    let lazy = [2, 4, 8].map(|runs| (format!("lazy leveled, {runs} runs"), lazy_leveled(runs, table_bytes)));
    let strategies: Vec<(String, Strategy)> = leveled.into_iter().chain(tiered).chain(lazy).collect();
    let memtables = [config.memtable_bytes, config.memtable_bytes * 4];
    let memtables: Vec<u64> =
        memtables.into_iter().filter(|bytes| (*bytes as f64) < config.workload.user_bytes() / 8.0).collect();
    let (all, mut found) = (strategies.len() * memtables.len(), Vec::new());
    for memtable_bytes in &memtables {
        for (name, strategy) in &strategies {
            done(found.len(), all);
            let changed = Config { strategy: strategy.clone(), memtable_bytes: *memtable_bytes, ..config.clone() };
            let name = format!("{name}, memtable {}", format_bytes(*memtable_bytes));
            found.push(effect(name, &changed, config, measures, live_bytes));
        }
    }
    found
}

/// Candidate configurations, each with one setting changed.
pub(super) fn alternatives(config: &Config) -> Vec<(String, Config)> {
    let strategy = |change: &str, strategy| (change.to_string(), Config { strategy, ..config.clone() });
    let mut tried = Vec::new();
    let table_bytes = config.strategy.table_bytes();
    match &config.strategy {
        Strategy::Leveled(leveled) => {
            for fanout in [leveled.fanout / 2, leveled.fanout * 2].into_iter().filter(|fanout| *fanout >= 2) {
                let changed = Strategy::Leveled(Leveled { fanout, ..leveled.clone() });
                tried.push(strategy(&format!("a fan-out of {fanout}"), changed));
            }
        }
        Strategy::Tiered(tiered) => {
            let runs = tiered.runs * 2;
            tried
                .push(strategy(&format!("{runs} runs per level"), Strategy::Tiered(Tiered { runs, ..tiered.clone() })));
        }
        Strategy::LazyLeveled(lazy) => {
            let runs = lazy.runs * 2;
            let changed = Strategy::LazyLeveled(LazyLeveled { runs, ..lazy.clone() });
            tried.push(strategy(&format!("{runs} runs per level"), changed));
        }
        Strategy::Fifo(_) => return tried,
    }
    let kinds = [
        strategy("tiered compaction", tiered(Tiered::default().runs, table_bytes)),
        strategy("lazy leveled compaction", lazy_leveled(LazyLeveled::default().runs, table_bytes)),
        strategy("leveled compaction", leveled(Leveled::default().fanout, table_bytes)),
    ];
    tried.extend(kinds.into_iter().filter(|(_, kind)| discriminant(&kind.strategy) != discriminant(&config.strategy)));
    let memtable_bytes = config.memtable_bytes * 4;
    if (memtable_bytes as f64) < config.workload.user_bytes() / 8.0 {
        tried.push(("a 4x larger memtable".to_string(), Config { memtable_bytes, ..config.clone() }));
    }
    tried
}

fn workload_sentence(workload: &Workload) -> String {
    let Workload { keys, load, overwrites, distribution, habits, key_bytes, value_bytes, rate, lives_micros } =
        workload;
    let order = match load {
        Load::Random => "written in random order",
        Load::Ascending => "written in key order",
        Load::Found(_) => "loaded from existing tables; overwritten",
    };
    let mut text = format!(
        "{} keys of {key_bytes} bytes with {value_bytes}-byte values, {order}, {} per second",
        count(*keys),
        count(*rate)
    );
    if *overwrites > 0 {
        let how = match distribution {
            Distribution::Uniform => "uniformly distributed".to_string(),
            Distribution::Zipf { exponent } => format!("skewed (zipf {exponent})"),
        };
        text += &format!("; then {} more writes, {how}", count(*overwrites));
    }
    if habits.deletes > 0.0 {
        text += &format!(", {:.0}% of them deletes", habits.deletes * 100.0);
    }
    if let Some(lives) = lives_micros {
        let lives = humantime::format_duration(std::time::Duration::from_micros(*lives)).to_string();
        text += &format!("; values expire after {}", lives.replace("day", " day"));
    }
    text + "."
}

fn strategy_sentence(config: &Config) -> String {
    let strategy = match &config.strategy {
        Strategy::Leveled(Leveled { fanout, .. }) => format!("Leveled compaction with a fan-out of {fanout}"),
        Strategy::Tiered(Tiered { runs, .. }) => format!("Tiered compaction with {runs} runs per level"),
        Strategy::LazyLeveled(LazyLeveled { runs, .. }) => {
            format!("Lazy leveled compaction with {runs} runs per level")
        }
        Strategy::Fifo(Fifo { .. }) => "FIFO compaction: the oldest tables are dropped".to_string(),
    };
    format!(
        "{strategy}; memtables of {}, tables of {}.",
        format_bytes(config.memtable_bytes),
        format_bytes(config.strategy.table_bytes())
    )
}
