//! Validates the model against the real engine, using the same workloads, strategies and options for both.
//!
//! ```text
//!   workload x strategy ─┬─▶ simulate ─▶ bytes written, bytes stored ─┬─▶ relative error
//!                        ╰─▶ the engine on a simulated machine ───────╯
//! ```
//!
//! The last four cases are held out: the model was not tuned on them.

use engine::compaction::Strategy;
use engine::{Error, Options};

use super::config::{lazy_leveled, leveled, tiered};
use super::contents::Habits;
use super::popularity::Distribution;
use super::workload::{Load, Workload};
use super::{real, simulate};

/// A workload under a strategy.
#[derive(Debug, Clone, PartialEq)]
pub struct Case {
    /// A short label for the strategy.
    pub strategy_name: &'static str,
    /// A short label for the workload.
    pub workload_name: &'static str,
    /// The strategy.
    pub strategy: Strategy,
    /// The workload.
    pub workload: Workload,
}

/// The results of the model and the engine.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Comparison {
    /// Flush and compaction bytes per user byte: (model, engine).
    pub write_amplification: (f64, f64),
    /// Final SSTable bytes: (model, engine).
    pub table_bytes: (u64, u64),
}

impl Comparison {
    /// The model's relative error in bytes written.
    pub fn writes_off(&self) -> f64 {
        self.write_amplification.0 / self.write_amplification.1 - 1.0
    }

    /// The model's relative error in space used.
    pub fn space_off(&self) -> f64 {
        self.table_bytes.0 as f64 / self.table_bytes.1 as f64 - 1.0
    }
}

/// The memtable size in all cases.
const MEMTABLE_BYTES: usize = 128 << 10;

/// Target size of compaction output files.
const TABLE_BYTES: u64 = 128 << 10;

/// Every case.
pub fn cases() -> Vec<Case> {
    let leveled = |fanout| leveled(fanout, TABLE_BYTES);
    let tiered = |runs| tiered(runs, TABLE_BYTES);
    let lazy = |runs| lazy_leveled(runs, TABLE_BYTES);
    let strategies =
        [("leveled 4", leveled(4)), ("leveled 10", leveled(10)), ("tiered 4", tiered(4)), ("lazy 4", lazy(4))];
    let uniform = || Workload::uniform(50_000, 200_000);
    let zipf = |exponent| Workload { distribution: Distribution::Zipf { exponent }, ..uniform() };
    let ascending = Workload { load: Load::Ascending, ..Workload::uniform(250_000, 0) };
    let workloads = [
        ("uniform", uniform()),
        ("zipf 0.99", zipf(0.99)),
        ("ascending", ascending.clone()),
        ("ascending, living 60 s", Workload { lives_micros: Some(60_000_000), ..ascending }),
        ("40% deletes", Workload { habits: Habits { deletes: 0.4 }, ..uniform() }),
    ];
    let case =
        |strategy_name, strategy, workload_name, workload| Case { strategy_name, workload_name, strategy, workload };
    let mut cases = Vec::new();
    for (strategy_name, strategy) in strategies {
        cases.extend(workloads.clone().map(|(name, workload)| case(strategy_name, strategy.clone(), name, workload)));
    }
    let large = Workload { value_bytes: 1_000, ..Workload::uniform(8_000, 40_000) };
    cases.extend([
        case("tiered 8", tiered(8), "zipf 0.8", zipf(0.8)),
        case("leveled 6", leveled(6), "few keys, 1 kB", large),
        case("lazy 3", lazy(3), "20% deletes, zipf", Workload { habits: Habits { deletes: 0.2 }, ..zipf(0.99) }),
        case("tiered 3", tiered(3), "in order, then zipf 1.2", Workload { load: Load::Ascending, ..zipf(1.2) }),
    ]);
    cases
}

/// Runs a case in the model and in the engine.
pub fn compare(case: &Case, seed: u64) -> Result<Comparison, Error> {
    let compaction_jobs = Options::default().compaction_jobs;
    let options = Options { compaction_jobs, ..real::options(case.strategy.clone(), MEMTABLE_BYTES) };
    let measures = real::measure(&case.workload, &options)?;
    let model = simulate(&case.workload, &options, &measures);
    let engine = real::run(&case.workload, &options, seed)?;
    let written = |bytes: u64| bytes as f64 / model.user_bytes;
    Ok(Comparison {
        write_amplification: (
            written(model.flushed_bytes() + model.compacted_bytes()),
            written(engine.flushes.bytes_out + engine.compactions.bytes_out),
        ),
        table_bytes: (model.table_bytes(), engine.table_bytes()),
    })
}
