//! What a node's backup tasks have done, for its metrics.
//! Every outcome passes through [`Status::record`].

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};

/// A recurring task.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Task {
    /// Making a cluster backup when one is due.
    Schedule,
    /// Reading the store, and copying this node's part to it.
    Upload,
    /// Removing old backups from the node's folder.
    PruneFolder,
    /// Removing old backups from the store.
    PruneStore,
}

impl Task {
    /// Its name in metrics and logs.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Schedule => "schedule",
            Self::Upload => "upload",
            Self::PruneFolder => "prune_folder",
            Self::PruneStore => "prune_store",
        }
    }
}

/// The state of the tasks at one time.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Report {
    /// The configured time between backups.
    pub interval: Option<Duration>,
    /// The failures of each task that has run.
    pub failures: BTreeMap<Task, u64>,
    /// The tasks whose last attempt failed.
    pub failing: BTreeSet<Task>,
    /// The complete backups at the last listing of the store.
    pub stored: Option<usize>,
    /// How many of them are degraded.
    pub stored_degraded: Option<usize>,
    /// The wall time of the newest complete one, or of the node's start while it knows of none. `None` without a store.
    pub stored_micros: Option<u64>,
    /// The size of the chunks that were written to the store.
    pub bytes_uploaded: u64,
}

/// A shared [`Report`].
#[derive(Debug, Clone, Default)]
pub struct Status(Arc<Mutex<Report>>);

impl Status {
    /// The current state.
    pub fn report(&self) -> Report {
        self.lock().clone()
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, Report> {
        self.0.lock()
    }

    /// Counts an attempt, and returns whether the one before it had failed.
    pub(crate) fn record(&self, task: Task, has_failed: bool) -> bool {
        let mut report = self.lock();
        *report.failures.entry(task).or_default() += u64::from(has_failed);
        if has_failed { !report.failing.insert(task) } else { report.failing.remove(&task) }
    }
}
