//! The keys whose outboxes this node is to publish, by feed shard. A proposer notes each key that it leaves with changes.
//!
//! This is only a list of where to look. A key that is missing here is found through the replicas' agendas (`replica/indexes/agenda.rs`).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use tokio::sync::Notify;

use super::Coordinator;
use crate::ring::PartitionId;
use crate::versioning::Stamp;

/// Further keys are not noted while a node has this many bytes of them.
const BYTES_MAX: usize = 16 << 20;
const KEY_OVERHEAD_BYTES: usize = 64;

/// A keyspace id and one of its partitions.
pub(crate) type Shard = (u32, PartitionId);

/// The work for one shard.
#[derive(Debug, Default)]
pub(crate) struct Backlog {
    pub(crate) keys: BTreeSet<Bytes>,
    pub(crate) checks_retention: bool,
    /// The version of a head whose last changes this node has trimmed from their outboxes.
    pub(crate) trimmed: Option<Stamp>,
}

#[derive(Debug, Default)]
pub(super) struct Unpublished {
    state: Mutex<State>,
    bell: Notify,
}

#[derive(Debug, Default)]
struct State {
    backlogs: BTreeMap<Shard, Backlog>,
    /// The shards that a task is working on.
    busy: BTreeSet<Shard>,
    bytes: usize,
}

impl State {
    fn waiting(&self) -> impl Iterator<Item = Shard> {
        let has_work = |backlog: &Backlog| backlog.checks_retention || !backlog.keys.is_empty();
        let waiting =
            self.backlogs.iter().filter(move |(shard, backlog)| has_work(backlog) && !self.busy.contains(shard));
        waiting.map(|(shard, _)| *shard)
    }
}

impl Coordinator {
    fn backlogs(&self) -> MutexGuard<'_, State> {
        self.unpublished.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn note_unpublished(&self, key: &[u8]) {
        let shard = (self.placement.keyspace(), self.placement.partition_of(key));
        let mut state = self.backlogs();
        // The key may be a slice of a large frame.
        if state.bytes < BYTES_MAX && state.backlogs.entry(shard).or_default().keys.insert(Bytes::copy_from_slice(key))
        {
            state.bytes += key.len() + KEY_OVERHEAD_BYTES;
            self.unpublished.bell.notify_one();
        }
    }

    pub(crate) fn note_retention_check(&self, partition: PartitionId) {
        self.backlogs().backlogs.entry((self.placement.keyspace(), partition)).or_default().checks_retention = true;
        self.unpublished.bell.notify_one();
    }

    /// Waits until some shard of any keyspace has work, and no task.
    pub(crate) async fn has_unpublished(&self) {
        while self.backlogs().waiting().next().is_none() {
            self.unpublished.bell.notified().await;
        }
    }

    pub(crate) fn waiting_shards(&self) -> Vec<Shard> {
        self.backlogs().waiting().collect()
    }

    /// Takes a shard's work. It is not offered again before [`Self::end_publishing`].
    pub(crate) fn begin_publishing(&self, shard: Shard) -> Backlog {
        let mut state = self.backlogs();
        let backlog = state.backlogs.remove(&shard).unwrap_or_default();
        state.bytes -= backlog.keys.iter().map(|key| key.len() + KEY_OVERHEAD_BYTES).sum::<usize>();
        state.busy.insert(shard);
        backlog
    }

    pub(crate) fn end_publishing(&self, shard: Shard, trimmed: Option<Stamp>) {
        let mut state = self.backlogs();
        state.busy.remove(&shard);
        if trimmed.is_some() {
            state.backlogs.entry(shard).or_default().trimmed = trimmed;
        }
        self.unpublished.bell.notify_one();
    }
}
