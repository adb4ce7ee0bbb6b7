//! Anomaly reports: the kind, an explanation, and the transactions that are the evidence.
//!
//! ```text
//!   kind           G-single
//!   explanation    T3 saw the world both before and after T7: T3 read key 1 as [] before T7 appended 4 to it; T7 ...
//!   transactions   T3  append 1 5, r 1 []    committed, process 0, line 12
//!                  T7  append 1 4            committed, process 1, line 13
//! ```

use std::collections::BTreeMap;

use serde::Serialize;

use super::explain;
use super::ledger::Ledger;
use super::level::{AnomalyKind, Phenomenon};
use crate::history::transactions::TransactionHistory;

/// A violation with its evidence.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Anomaly {
    /// The type of violation.
    pub kind: AnomalyKind,
    /// A human-readable description.
    pub explanation: String,
    /// For a cycle, one sentence per edge: which transaction precedes which, and why.
    pub steps: Vec<String>,
    /// The smallest set of transactions that shows the violation, as indexes into the history.
    pub transactions: Vec<u32>,
    /// The same transactions as text: their reads, writes and outcomes.
    pub sub_history: Vec<String>,
}

impl Anomaly {
    pub(super) fn new(
        history: &TransactionHistory,
        kind: AnomalyKind,
        mut transactions: Vec<u32>,
        explanation: String,
    ) -> Self {
        transactions.sort_unstable();
        transactions.dedup();
        let sub_history = transactions.iter().map(|number| explain::transaction(history, *number)).collect();
        Self { kind, explanation, steps: Vec::new(), transactions, sub_history }
    }
}

/// The maximum number of anomalies reported per kind. All are counted.
const TOLD_MAX: u64 = 10;

/// Collects anomalies.
#[derive(Debug, Default)]
pub(super) struct Found {
    pub(super) counts: BTreeMap<AnomalyKind, u64>,
    pub(super) anomalies: Vec<Anomaly>,
}

impl Found {
    /// Counts an anomaly, and keeps it if its kind is within `TOLD_MAX`.
    pub(super) fn add(&mut self, phenomenon: Phenomenon, tell: impl FnOnce() -> Anomaly) {
        self.add_kind(AnomalyKind::plain(phenomenon), tell);
    }

    /// Like `add`, for an anomaly that may depend on session or real-time order.
    pub(super) fn add_kind(&mut self, kind: AnomalyKind, tell: impl FnOnce() -> Anomaly) {
        let count = self.counts.entry(kind).or_insert(0);
        *count += 1;
        if *count <= TOLD_MAX {
            self.anomalies.push(tell());
        }
    }
}

/// A value of a key that should not have been read.
pub(super) struct Evidence<'a, 'h> {
    pub(super) ledger: &'a Ledger<'h>,
    pub(super) key: u32,
    pub(super) value: u32,
}

impl Evidence<'_, '_> {
    fn names(&self) -> (&str, &str) {
        (self.ledger.history.key_name(self.key), self.ledger.history.value_name(self.value))
    }

    fn anomaly(&self, phenomenon: Phenomenon, transactions: Vec<u32>, explanation: String) -> Anomaly {
        Anomaly::new(self.ledger.history, AnomalyKind::plain(phenomenon), transactions, explanation)
    }

    /// The value was never written.
    pub(super) fn thin_air(&self, reader: u32) -> Anomaly {
        let (key, value) = self.names();
        let explanation = format!("T{reader} read {value} in key {key}, which no transaction wrote");
        self.anomaly(Phenomenon::ThinAir, vec![reader], explanation)
    }

    /// The value appears twice in a list.
    pub(super) fn twice(&self, reader: u32) -> Anomaly {
        let (key, value) = self.names();
        let explanation = format!("T{reader} read {value} twice in the list of key {key}; it was appended once");
        self.anomaly(Phenomenon::DuplicateElements, vec![reader], explanation)
    }

    /// The value's writer aborted.
    pub(super) fn aborted_read(&self, reader: u32, writer: u32) -> Anomaly {
        let (key, value) = self.names();
        let explanation =
            format!("T{reader} read {value} in key {key}, which T{writer} wrote, and T{writer} was aborted");
        self.anomaly(Phenomenon::G1a, vec![reader, writer], explanation)
    }

    /// The value's writer wrote the key again in the same transaction.
    pub(super) fn intermediate_read(&self, reader: u32, writer: u32) -> Anomaly {
        let (key, value) = self.names();
        let explanation = format!(
            "T{reader} read an intermediate state of key {key}: T{writer} wrote {value}, then wrote the key again \
             before it ended"
        );
        self.anomaly(Phenomenon::G1b, vec![reader, writer], explanation)
    }
}
