//! Tests the engine's transactions: many run concurrently, interleaved at every I/O, across flushes, compactions, process kills
//! and power losses. The resulting history is checked for dependency cycles.
//!
//! ```text
//!   plan      isolation, options, keys, clients and process lifetimes, generated from the seed
//!   play      runs each lifetime on one simulated machine: clients, flushes and compactions, then close, kill or power loss
//!   client    transactions on lists or registers: get, scan, put, delete, and a commit that may be abandoned
//!   layout    how a list or register is stored: one row, a moving row that leaves tombstones, or a row per value
//!   record    client observations ─▶ history ─▶ check::cycles
//! ```
//!
//! Snapshot isolation is checked as strong snapshot isolation, and serializable as strict serializability, because the engine's
//! snapshots are current: every transaction sees all commits that precede it. Snapshot isolation allows write skew (G2-item),
//! and a campaign must observe some to show that the check is not vacuous.

mod client;
mod layout;
mod plan;
mod play;
mod record;

use crate::check::cycles::{CycleReport, Level, TransactionVerdict, Verification, verify_transactions};
use crate::crash::caught;
use crate::history::transactions::{TransactionHistory, TransactionModel};
pub use engine::Isolation as EngineIsolation;
pub use layout::Layout;
pub use record::Tally;

/// Overrides for parameters that are otherwise random.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Settings {
    /// The isolation of every transaction.
    pub isolation: Option<EngineIsolation>,
    /// The kind of objects.
    pub model: Option<TransactionModel>,
    /// The storage layout.
    pub layout: Option<Layout>,
}

/// The result of running one seed.
#[derive(Debug, Clone)]
pub struct Trial {
    /// The seed.
    pub seed: u64,
    /// The isolation of its transactions.
    pub isolation: EngineIsolation,
    /// The level that the history was checked against.
    pub level: Level,
    /// The kind of its objects.
    pub model: TransactionModel,
    /// The storage layout.
    pub layout: Layout,
    /// Transaction counts by outcome.
    pub tally: Tally,
    /// The history that clients observed.
    pub history: TransactionHistory,
    /// The result of the cycle check.
    pub report: CycleReport,
    /// Any other failure: an unexpected error, a panic or an undecided check.
    pub failure: Option<String>,
}

impl Trial {
    /// Whether the trial passed.
    pub fn holds(&self) -> bool {
        self.failure.is_none() && self.report.holds()
    }

    /// A one-sentence description of the first failure.
    pub fn complaint(&self) -> Option<String> {
        let anomaly = self.report.anomalies.iter().find(|anomaly| self.level.forbids(anomaly.kind));
        let of_cycles = || anomaly.map(|anomaly| format!("{}: {}", anomaly.kind, anomaly.explanation));
        self.failure.clone().or_else(of_cycles)
    }
}

/// The name of an isolation.
pub fn isolation_name(isolation: EngineIsolation) -> &'static str {
    match isolation {
        EngineIsolation::Snapshot => "snapshot",
        EngineIsolation::Serializable => "serializable",
    }
}

/// Runs and checks one seed. The same seed and settings give the same trial.
pub fn try_seed(seed: u64, settings: &Settings) -> Trial {
    let plan = std::sync::Arc::new(plan::Plan::of(seed, settings));
    let record = record::Record::default();
    let failure = caught(|| play::play(&plan, &record)).flatten().err();
    record.died();
    let (history, tally) = record.take();
    let level = match plan.isolation {
        EngineIsolation::Snapshot => Level::STRONG_SNAPSHOT,
        EngineIsolation::Serializable => Level::STRICT_SERIALIZABLE,
    };
    let Verification { verdict, report, .. } = verify_transactions(&history, level, None);
    let undecided = (verdict == TransactionVerdict::Undecided)
        .then(|| "undecided: no forbidden anomaly was found, but the search was incomplete".to_string());
    let plan::Plan { isolation, model, layout, .. } = *plan;
    Trial { seed, isolation, level, model, layout, tally, history, report, failure: failure.or(undecided) }
}
