//! Records what clients observe as a transactional history.
//!
//! ```text
//!   begin ─▶ event 17 ── reads, writes ── commit requested ─▶ committed, conflict, ...   ─▶ event 23
//!                                         │ crash before the request: aborted
//!                                         ╰ crash after the request:  unknown
//! ```

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use serde::Serialize;
use tokio::sync::Notify;

use crate::history::transactions::{Step, TransactionHistory, TransactionModel, TransactionOutcome};

/// Transaction counts by outcome.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, serde::Deserialize)]
pub struct Tally {
    /// Acknowledged.
    pub committed: u64,
    /// Aborted by a conflict.
    pub conflicts: u64,
    /// Aborted because their snapshot was too old.
    pub too_old: u64,
    /// In flight when the process ended, before requesting a commit.
    pub cut_off: u64,
    /// Committing when the process ended.
    pub unknown: u64,
    /// Abandoned by their client while committing.
    pub given_up: u64,
}

impl Tally {
    /// Adds another tally.
    pub fn add(&mut self, other: &Self) {
        let Self { committed, conflicts, too_old, cut_off, unknown, given_up } = other;
        self.committed += committed;
        self.conflicts += conflicts;
        self.too_old += too_old;
        self.cut_off += cut_off;
        self.unknown += unknown;
        self.given_up += given_up;
    }

    /// The total number of transactions.
    pub fn transactions(&self) -> u64 {
        let Self { committed, conflicts, too_old, cut_off, unknown, given_up } = self;
        committed + conflicts + too_old + cut_off + unknown + given_up
    }
}

/// The outcome of a transaction, as observed by its client.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Ended {
    Committed,
    Conflict,
    TooOld,
    GivenUp,
}

struct Open {
    process: u64,
    began: u64,
    steps: Vec<Step>,
    is_committing: bool,
}

#[derive(Default)]
struct Inner {
    history: TransactionHistory,
    tally: Tally,
    open: BTreeMap<u64, Open>,
    /// Begun transactions and events so far.
    begun: u64,
    events: u64,
    /// Client steps remaining before the crash. `enough` is notified when they run out.
    steps_left: Option<u64>,
    enough: Arc<Notify>,
    values: u64,
    processes: u64,
}

/// A shared recorder for all clients.
#[derive(Clone, Default)]
pub(super) struct Record {
    inner: Arc<Mutex<Inner>>,
}

/// A transaction that was begun.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Begun(u64);

impl Record {
    fn inner(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock()
    }

    /// A new process.
    pub(super) fn process(&self) -> u64 {
        let mut inner = self.inner();
        inner.processes += 1;
        inner.processes - 1
    }

    /// A value that was never written.
    pub(super) fn value(&self) -> u64 {
        let mut inner = self.inner();
        inner.values += 1;
        inner.values
    }

    /// Sets the number of client steps before the crash; `None` is unlimited.
    pub(super) fn allow(&self, steps: Option<u64>) {
        let mut inner = self.inner();
        // Use a new `Notify`, so that a notification from an earlier lifetime is discarded.
        (inner.steps_left, inner.enough) = (steps, Arc::default());
    }

    /// Waits until clients have taken the steps that were allowed.
    pub(super) async fn enough(&self) {
        let enough = Arc::clone(&self.inner().enough);
        enough.notified().await;
    }

    pub(super) fn begin(&self, process: u64) -> Begun {
        let mut inner = self.inner();
        let (number, began) = (inner.begun, inner.events);
        inner.begun += 1;
        inner.events += 1;
        inner.open.insert(number, Open { process, began, steps: Vec::new(), is_committing: false });
        Begun(number)
    }

    /// Records a read or write. Keys and values are interned by their decimal text.
    pub(super) fn step(&self, begun: Begun, step: &MicroOperation) {
        let mut inner = self.inner();
        let step = step.spelled(&mut inner.history);
        inner.open.get_mut(&begun.0).expect("only an open transaction has operations").steps.push(step);
        if let Some(left) = inner.steps_left {
            inner.steps_left = Some(left.saturating_sub(1));
            if left <= 1 {
                inner.enough.notify_one();
            }
        }
    }

    /// Records a commit request. From now on, a crash leaves the outcome unknown.
    pub(super) fn commits(&self, begun: Begun) {
        self.inner().open.get_mut(&begun.0).expect("only an open transaction commits").is_committing = true;
    }

    pub(super) fn end(&self, begun: Begun, ended: Ended) {
        let mut inner = self.inner();
        let tally = &mut inner.tally;
        let (count, outcome) = match ended {
            Ended::Committed => (&mut tally.committed, TransactionOutcome::Committed),
            Ended::Conflict => (&mut tally.conflicts, TransactionOutcome::Aborted),
            Ended::TooOld => (&mut tally.too_old, TransactionOutcome::Aborted),
            Ended::GivenUp => (&mut tally.given_up, TransactionOutcome::Unknown),
        };
        *count += 1;
        let open = inner.open.remove(&begun.0).expect("a transaction ends once");
        inner.close(open, outcome);
    }

    /// Records that the process ended, and closes all open transactions.
    pub(super) fn died(&self) {
        let mut inner = self.inner();
        for (_, open) in std::mem::take(&mut inner.open) {
            if open.is_committing {
                inner.tally.unknown += 1;
                inner.close(open, TransactionOutcome::Unknown);
            } else {
                inner.tally.cut_off += 1;
                inner.close(open, TransactionOutcome::Aborted);
            }
        }
    }

    /// Takes the finished history and the tally.
    pub(super) fn take(&self) -> (TransactionHistory, Tally) {
        let mut inner = self.inner();
        let history = std::mem::take(&mut inner.history).finish();
        (history.expect("written values are unique"), inner.tally)
    }
}

impl Inner {
    fn close(&mut self, open: Open, outcome: TransactionOutcome) {
        let place = self.events;
        self.events += 1;
        let Open { process, began, steps, .. } = open;
        let pushed = self.history.push(process, 0, began..place, outcome, &steps);
        pushed.expect("a seed has one model and few operations");
    }
}

/// A read or write, with the workload's key and value numbers.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum MicroOperation {
    /// It appended or wrote a value to a key.
    Appended(u64, u64),
    Wrote(u64, u64),
    /// It read a list, or a value.
    List(u64, Vec<u64>),
    Value(u64, Option<u64>),
}

impl MicroOperation {
    /// A read that found `values`.
    pub(super) fn read(model: TransactionModel, key: u64, values: &[u64]) -> Self {
        match model {
            TransactionModel::ListAppend => Self::List(key, values.to_vec()),
            TransactionModel::RwRegister => Self::Value(key, values.last().copied()),
        }
    }

    fn spelled(&self, history: &mut TransactionHistory) -> Step {
        let (Self::Appended(key, _) | Self::Wrote(key, _) | Self::List(key, _) | Self::Value(key, _)) = self;
        let key = history.key(&key.to_string());
        let mut value = |value: &u64| history.value(&value.to_string());
        match self {
            Self::Appended(_, appended) => Step::Append(key, value(appended)),
            Self::Wrote(_, wrote) => Step::Write(key, value(wrote)),
            Self::List(_, list) => Step::ReadList(key, list.iter().map(value).collect()),
            Self::Value(_, None) => Step::ReadNothing(key),
            Self::Value(_, Some(read)) => Step::ReadValue(key, value(read)),
        }
    }
}
