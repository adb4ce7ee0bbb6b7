//! Validates the model against the real engine, using the same workloads, strategies and options for both.
//!
//! ```text
//!   workload x strategy ─┬─▶ simulate ─▶ bytes written, bytes stored ─┬─▶ relative error
//!                        ╰─▶ the engine on a simulated machine ───────╯
//! ```
//!
//! The last four cases are held out: the model was not tuned on them.

use engine::Error;
use engine::compaction::{LazyLeveled, Leveled, Strategy, Tiered};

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

fn workload() -> Workload {
    Workload {
        keys: 50_000,
        load: Load::Random,
        overwrites: 200_000,
        distribution: Distribution::Uniform,
        habits: Habits::default(),
        key_bytes: 16,
        value_bytes: 100,
        rate: 1_000,
        lives_micros: None,
    }
}

/// Every case.
pub fn cases() -> Vec<Case> {
    let leveled = |fanout| {
        let leveled = Leveled { base_bytes: 4 * TABLE_BYTES, fanout, table_bytes: TABLE_BYTES, ..Leveled::default() };
        Strategy::Leveled(leveled)
    };
    let tiered = |runs| Strategy::Tiered(Tiered { runs, table_bytes: TABLE_BYTES, ..Tiered::default() });
    let lazy = |runs| Strategy::LazyLeveled(LazyLeveled { runs, table_bytes: TABLE_BYTES, ..LazyLeveled::default() });
    let strategies =
        [("leveled 4", leveled(4)), ("leveled 10", leveled(10)), ("tiered 4", tiered(4)), ("lazy 4", lazy(4))];
    let ascending = Workload { load: Load::Ascending, keys: 250_000, overwrites: 0, ..workload() };
    let workloads = [
        ("uniform", workload()),
        ("zipf 0.99", Workload { distribution: Distribution::Zipf { exponent: 0.99 }, ..workload() }),
        ("ascending", ascending.clone()),
        ("ascending, living 60 s", Workload { lives_micros: Some(60_000_000), ..ascending }),
        ("40% deletes", Workload { habits: Habits { deletes: 0.4 }, ..workload() }),
    ];
    let all = strategies.iter().flat_map(|(strategy_name, strategy)| {
        workloads.iter().map(move |(workload_name, workload)| Case {
            strategy_name,
            workload_name,
            strategy: strategy.clone(),
            workload: workload.clone(),
        })
    });
    let zipf = |exponent| Distribution::Zipf { exponent };
    let late = [
        ("tiered 8", "zipf 0.8", tiered(8), Workload { distribution: zipf(0.8), ..workload() }),
        (
            "leveled 6",
            "few keys, 1 kB",
            leveled(6),
            Workload { keys: 8_000, value_bytes: 1_000, overwrites: 40_000, ..workload() },
        ),
        (
            "lazy 3",
            "20% deletes, zipf",
            lazy(3),
            Workload { distribution: zipf(0.99), habits: Habits { deletes: 0.2 }, ..workload() },
        ),
        (
            "tiered 3",
            "in order, then zipf 1.2",
            tiered(3),
            Workload { load: Load::Ascending, distribution: zipf(1.2), ..workload() },
        ),
    ];
    let late = late.into_iter().map(|(strategy_name, workload_name, strategy, workload)| Case {
        strategy_name,
        workload_name,
        strategy,
        workload,
    });
    all.chain(late).collect()
}

/// Runs a case in the model and in the engine.
pub fn compare(case: &Case, seed: u64) -> Result<Comparison, Error> {
    let options = real::options(case.strategy.clone(), MEMTABLE_BYTES);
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
