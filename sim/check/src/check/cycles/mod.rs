//! Checks transaction isolation by searching for cycles in the dependency graph.
//!
//! ```text
//!   history ─▶ ledger     indexes reads and writes; an unknown transaction whose write was read counts as committed
//!           ─▶ internal   internal consistency of each transaction; lost updates
//!           ─▶ list_append, rw_register      version orders ─▶ ww, wr, rw
//!           ─▶ graph      adds session or real-time edges if the level guarantees that order
//!           ─▶ components ─▶ search          the shortest cycle of each kind in each strongly connected component
//!           ─▶ explain    an explanation, and the smallest sub-history that shows the anomaly
//!           ─▶ versions   if no forbidden anomaly was found: inference and search over the open version orders
//! ```
//!
//! The cycle checks follow Elle (Kingsbury & Alvaro, VLDB 2020) and Adya (1999). They use only dependencies that are
//! certain, so every anomaly is real, but finding none does not prove snapshot isolation or serializability. `versions`
//! then finds a schedule, proves that none exists, or reaches its bound: see [`TransactionVerdict`].

mod components;
mod evidence;
mod explain;
mod graph;
mod internal;
mod ledger;
mod level;
mod list_append;
mod rw_register;
mod search;
#[cfg(test)]
mod tests;
mod versions;

use std::collections::BTreeMap;

use serde::Serialize;

use crate::history::transactions::{TransactionHistory, TransactionModel, TransactionOutcome};
pub use evidence::Anomaly as TransactionAnomaly;
use evidence::Found;
use graph::{EdgeKind, Graph};
use ledger::Ledger;
pub use level::{AnomalyKind as TransactionAnomalyKind, Isolation, Level, Order, Phenomenon};
use versions::Decision;

/// The default bound of the search is this many steps, plus [`SEARCH_STEPS_PER_OPERATION`] for each read and write.
const SEARCH_STEPS_BASE: u64 = 200_000_000;
const SEARCH_STEPS_PER_OPERATION: u64 = 1_000;

/// What was proven about a history.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum TransactionVerdict {
    /// The history satisfies the level.
    Holds,
    /// The history violates the level; the report lists the anomalies.
    Fails,
    /// No forbidden anomaly was found, but the search for a version order was incomplete.
    Undecided,
}

/// The result of [`verify_transactions`].
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Verification {
    /// What was proven.
    pub verdict: TransactionVerdict,
    /// The anomalies, and what was examined.
    pub report: CycleReport,
    /// The bound that applied to the search, in steps.
    pub search_steps_max: u64,
}

/// The anomalies and statistics of a transactional history.
#[derive(Debug, Clone, Serialize)]
pub struct CycleReport {
    /// The level that was checked.
    pub level: Level,
    /// Counts of what was examined.
    pub examined: Examined,
    /// How often each anomaly was found, whether the level forbids it or not. Of cycles, one of each kind is counted in
    /// each strongly connected component.
    pub counts: BTreeMap<TransactionAnomalyKind, u64>,
    /// The first few anomalies of each kind. Those that the level forbids come first.
    pub anomalies: Vec<TransactionAnomaly>,
}

/// Counts of the transactions, operations and dependencies examined.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize)]
pub struct Examined {
    /// Transactions whose commit was acknowledged.
    pub committed: u64,
    /// Aborted transactions.
    pub aborted: u64,
    /// Transactions with an unknown outcome.
    pub unknown: u64,
    /// Unknown transactions that must have committed, because their writes were read.
    pub unknown_seen: u64,
    /// Total reads and writes.
    pub operations: u64,
    /// Reads of committed transactions with a known result.
    pub reads: u64,
    /// Write-write dependencies.
    pub write_write: u64,
    /// Write-read dependencies.
    pub write_read: u64,
    /// Read-write dependencies (anti-dependencies).
    pub read_write: u64,
}

impl CycleReport {
    /// Whether nothing was found that the level forbids. This is also true after an incomplete search, which
    /// [`verify_transactions`] distinguishes.
    pub fn holds(&self) -> bool {
        self.counts.keys().all(|kind| !self.level.forbids(*kind))
    }

    /// Whether the history has no reads or no dependencies, so that the check proves nothing.
    pub fn is_vacuous(&self) -> bool {
        self.examined.reads == 0 || self.examined.write_read + self.examined.read_write + self.examined.write_write == 0
    }

    /// The levels that the anomalies rule out.
    pub fn ruled_out(&self) -> Vec<Level> {
        Level::ALL.into_iter().filter(|level| self.counts.keys().any(|kind| level.forbids(*kind))).collect()
    }
}

/// Finds the anomalies of a history. Use [`verify_transactions`] to learn whether the search was complete.
pub fn check_transactions(history: &TransactionHistory, level: Level) -> CycleReport {
    verify_transactions(history, level, None).report
}

/// Proves or refutes that a history satisfies a level.
///
/// `search_steps_max` bounds the search for a version order. The default is 200 million plus 1,000 per operation.
pub fn verify_transactions(history: &TransactionHistory, level: Level, search_steps_max: Option<u64>) -> Verification {
    let search_steps_max =
        search_steps_max.unwrap_or(SEARCH_STEPS_BASE + SEARCH_STEPS_PER_OPERATION * history.operations() as u64);
    let ledger = Ledger::new(history);
    let (mut found, mut edges) = (Found::default(), Vec::new());
    internal::internal(&ledger, &mut found);
    internal::future_reads(&ledger, &mut found);
    internal::lost_updates(&ledger, &mut found);
    match history.model() {
        Some(TransactionModel::RwRegister) => rw_register::infer(&ledger, level.order, &mut edges, &mut found),
        _ => list_append::infer(&ledger, &mut edges, &mut found),
    }
    let graph = Graph::new(history, &ledger.committed, edges, level.order);
    for mut cycle in search::cycles(&graph, level.order) {
        if cycle.edges.iter().any(|edge| rw_register::is_inferred_from_time(history, graph.edge(*edge))) {
            cycle.kind.order = level.order;
        }
        found.add_kind(cycle.kind, || explain::circle(history, &graph, &cycle));
    }
    let examined = examined(&ledger, &graph);
    drop(graph);
    let verdict = if found.counts.keys().any(|kind| level.forbids(*kind)) {
        TransactionVerdict::Fails
    } else {
        match versions::decide(&ledger, level, search_steps_max) {
            Decision::Valid => TransactionVerdict::Holds,
            Decision::Undecided => TransactionVerdict::Undecided,
            Decision::Invalid(anomaly) => {
                found.add_kind(anomaly.kind, || anomaly);
                TransactionVerdict::Fails
            }
        }
    };
    let Found { counts, mut anomalies } = found;
    anomalies.sort_by_key(|anomaly| {
        (!level.forbids(anomaly.kind), anomaly.kind, anomaly.transactions.len(), anomaly.transactions.clone())
    });
    Verification { verdict, report: CycleReport { level, examined, counts, anomalies }, search_steps_max }
}

fn examined(ledger: &Ledger<'_>, graph: &Graph) -> Examined {
    let mut examined = Examined {
        operations: ledger.history.operations() as u64,
        reads: ledger.reads() as u64,
        ..Examined::default()
    };
    for (number, transaction) in ledger.history.transactions().iter().enumerate() {
        match transaction.outcome {
            TransactionOutcome::Committed => examined.committed += 1,
            TransactionOutcome::Aborted => examined.aborted += 1,
            TransactionOutcome::Unknown => {
                examined.unknown += 1;
                examined.unknown_seen += u64::from(ledger.committed[number]);
            }
        }
    }
    for edge in graph.edges() {
        match edge.kind {
            EdgeKind::WriteWrite => examined.write_write += 1,
            EdgeKind::WriteRead => examined.write_read += 1,
            EdgeKind::ReadWrite => examined.read_write += 1,
            EdgeKind::Session | EdgeKind::Ended | EdgeKind::Began => {}
        }
    }
    examined
}
