//! The transactions that this node coordinates, for the requests that meet their intents.
//!
//! Only its coordinator commits a transaction. Until it begins to, it can therefore abort one without writing anything.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::Notify;

use crate::api::{ChangeCounts, Phase, PhaseReply};
use crate::versioning::TransactionId;
use crate::world::NodeId;

#[derive(Debug)]
pub(crate) struct Transactions {
    node: NodeId,
    origin: u64,
    /// The last number, and the attempts that are not finished.
    state: Mutex<(u64, BTreeMap<TransactionId, Arc<Entry>>)>,
}

#[derive(Debug)]
struct Entry {
    phase: Mutex<Phase>,
    /// Set before it commits.
    changes: Mutex<ChangeCounts>,
    decided: Notify,
}

/// One attempt. Once it is dropped, only its record knows it.
#[derive(Debug)]
pub(crate) struct Running {
    table: Arc<Transactions>,
    entry: Arc<Entry>,
    pub(crate) id: TransactionId,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}

impl Entry {
    fn status(&self) -> PhaseReply {
        let phase = *lock(&self.phase);
        PhaseReply { phase: phase.into(), changes: lock(&self.changes).clone() }
    }

    /// Returns whether it was in the phase `from`.
    fn change(&self, from: Phase, to: Phase) -> bool {
        let mut phase = lock(&self.phase);
        let is_changed = *phase == from;
        if is_changed {
            *phase = to;
            self.decided.notify_waiters();
        }
        is_changed
    }
}

impl Transactions {
    /// `origin` must be random, so that each start has its own.
    pub(crate) fn new(node: NodeId, origin: u64) -> Self {
        Self { node, origin, state: Mutex::default() }
    }

    /// Begins an attempt. `partition` chooses the partition of its record, given its number.
    pub(crate) fn begin(self: &Arc<Self>, partition: impl FnOnce(u64) -> u16) -> Running {
        let number = {
            let last = &mut lock(&self.state).0;
            *last += 1;
            *last
        };
        let id = TransactionId::new(partition(number), self.node, self.origin, number);
        let entry =
            Arc::new(Entry { phase: Mutex::new(Phase::Pending), changes: Mutex::default(), decided: Notify::new() });
        lock(&self.state).1.insert(id, entry.clone());
        Running { table: self.clone(), entry, id }
    }

    /// A client and a sequence number for a metadata command of this node, which no other command has.
    pub(crate) fn new_caller(self: &Arc<Self>) -> (u64, u64) {
        (xxhash_rust::xxh3::xxh3_64(&self.begin(|_| 0).id.to_bytes()), 1)
    }

    pub(crate) fn count(&self) -> usize {
        lock(&self.state).1.len()
    }

    fn entry(&self, id: TransactionId) -> Option<Arc<Entry>> {
        lock(&self.state).1.get(&id).cloned()
    }

    pub(crate) fn status(&self, id: TransactionId) -> PhaseReply {
        self.entry(id).map_or(Phase::Unknown.into(), |entry| entry.status())
    }

    /// Aborts a transaction unless it has begun to commit. Returns whether that was done now.
    pub(crate) fn wound(&self, id: TransactionId) -> bool {
        self.entry(id).is_some_and(|entry| entry.change(Phase::Pending, Phase::Aborted))
    }

    /// Waits until the phase is none of `undecided`, and returns it.
    pub(crate) async fn leaves(&self, id: TransactionId, undecided: &[Phase]) -> PhaseReply {
        let Some(entry) = self.entry(id) else { return Phase::Unknown.into() };
        loop {
            let mut decided = pin!(entry.decided.notified());
            decided.as_mut().enable();
            let status = entry.status();
            if !undecided.contains(&status.phase()) {
                return status;
            }
            decided.await;
        }
    }
}

impl Running {
    pub(crate) fn status(&self) -> PhaseReply {
        self.entry.status()
    }

    pub(crate) fn set_changes(&self, changes: ChangeCounts) {
        *lock(&self.entry.changes) = changes;
    }

    pub(crate) fn phase(&self) -> Phase {
        *lock(&self.entry.phase)
    }

    /// Returns whether it was in the phase `from`.
    pub(crate) fn change(&self, from: Phase, to: Phase) -> bool {
        self.entry.change(from, to)
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        lock(&self.table.state).1.remove(&self.id);
        let _ = self.change(Phase::Pending, Phase::Aborted) || self.change(Phase::Committing, Phase::Unknown);
    }
}
