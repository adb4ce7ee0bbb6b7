//! Hinted handoff storage. The coordinator records the writes that a node missed until that node is back. Hints never count toward a
//! consistency level.
//!
//! ```text
//!   write of k at quorum ─▶ n1 stored, n2 stored ─▶ ok       no response from n3 ─▶ hint "n3 lacks k"
//!   n3 is back ─▶ replay in batches of up to 256 KiB ─▶ stored ─▶ delete those hints
//!
//!   engine key   system/0/hint/ │ node (2) │ number (8)      value   keyspace, key, and the row if the coordinator has no replica
//!                                                                    or fewer than a majority stored it
//! ```
//!
//! A hint without a row is replayed from the local replica, so only the newest row of a frequently written key is sent. Each node has a
//! byte quota per target. Beyond it only the affected partitions are recorded, and they are repaired first when the target returns.
//! Hints are written asynchronously in batches; `repair` covers any lost in a power failure.

mod handoff;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;
use std::sync::atomic::{AtomicU64, Ordering};

use bytes::Bytes;
use engine::{Batch, Db, ScanLimits};
use parking_lot::{Mutex, MutexGuard};
use prost::Message;
use stormglass_world::{Limit, probe};
use tokio::sync::Notify;

pub(crate) use self::handoff::{HintReplay, HintWriter};
use crate::replica::{PREFIX_BYTES, system_key};
use crate::ring::PartitionId;
use crate::world::NodeId;

const NAME: &[u8] = b"hint/";

/// The default quota per target node: the keys of a million writes, or many thousands of rows.
const ROOM_BYTES: u64 = 128 << 20;

/// The limit on buffered hints not yet written, across all targets.
const WAITING_BYTES_MAX: Limit<u64> = Limit::new("bytes of hints waiting to be stored", 8 << 20, 64);

/// The bytes charged per hint in addition to its key and row.
const OVERHEAD_BYTES: u64 = 32;

/// One write that a node has missed.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Hint {
    #[prost(uint32, tag = "1")]
    pub(crate) keyspace: u32,
    #[prost(bytes = "bytes", tag = "2")]
    pub(crate) key: Bytes,
    /// Absent if both the coordinator's own replica and a majority have the row.
    #[prost(bytes = "bytes", optional, tag = "3")]
    pub(crate) row: Option<Bytes>,
    /// How many more times to forward the row to all replicas of the partition; 0 if a majority stored it.
    #[prost(uint32, tag = "4")]
    pub(crate) passes: u32,
}

/// A partition, and its keyspace.
pub(crate) type Of = (u32, PartitionId);

/// A batch of the oldest hints for a node.
pub(crate) struct Page {
    pub(crate) hints: Vec<Hint>,
    last: u64,
    bytes: u64,
}

/// All hints that a node keeps.
#[derive(Debug)]
pub(crate) struct Hints {
    queues: Mutex<Queues>,
    bell: Notify,
    room_bytes: AtomicU64,
}

#[derive(Debug, Default)]
struct Queues {
    of: BTreeMap<NodeId, Queue>,
    waiting: Vec<(NodeId, PartitionId, Hint)>,
    waiting_bytes: u64,
    /// The sequence number of the last hint written.
    last: u64,
    /// The first stored hint that `load` has not counted yet.
    loaded_until: Option<Bytes>,
    is_suspended: bool,
}

/// Hint accounting for one target node.
#[derive(Debug, Default)]
struct Queue {
    bytes: u64,
    /// Partitions for which hints were dropped.
    beyond: BTreeSet<Of>,
    /// Whether `bytes` may include hints that a corrupt block destroyed.
    is_overcounted: bool,
}

impl Default for Hints {
    fn default() -> Self {
        Self { queues: Mutex::default(), bell: Notify::new(), room_bytes: AtomicU64::new(ROOM_BYTES) }
    }
}

impl Hint {
    fn bytes(&self) -> u64 {
        OVERHEAD_BYTES + (self.key.len() + self.row.as_ref().map_or(0, Bytes::len)) as u64
    }
}

impl Hints {
    fn lock(&self) -> MutexGuard<'_, Queues> {
        self.queues.lock()
    }

    /// Sets the quota per target node.
    pub(crate) fn keep_within(&self, bytes: u64) {
        self.room_bytes.store(bytes, Ordering::Relaxed);
    }

    /// While suspended, only the partitions of missed writes are recorded.
    fn set_suspended(&self, is_suspended: bool) {
        self.lock().is_suspended = is_suspended;
    }

    /// Buffers a hint for `node`. Returns false if a limit was reached and only the partition was recorded.
    pub(crate) fn note(&self, node: NodeId, partition: PartitionId, hint: Hint) -> bool {
        let mut queues = self.lock();
        let bytes = hint.bytes();
        let has_room = !queues.is_suspended && queues.waiting_bytes + bytes <= WAITING_BYTES_MAX.get();
        let queue = queues.of.entry(node).or_default();
        if !has_room || queue.bytes + bytes > self.room_bytes.load(Ordering::Relaxed) {
            probe("hints: there is no room for a hint");
            queue.beyond.insert((hint.keyspace, partition));
            return false;
        }
        queue.bytes += bytes;
        queues.waiting_bytes += bytes;
        queues.waiting.push((node, partition, hint));
        drop(queues);
        self.bell.notify_one();
        true
    }

    /// Waits until there are buffered hints to write.
    pub(crate) async fn rung(&self) {
        self.bell.notified().await;
    }

    /// The nodes that have missed writes, with the bytes of hints held for each.
    pub(crate) fn nodes(&self) -> Vec<(NodeId, u64)> {
        let queues = self.lock();
        let missed = queues.of.iter().filter(|(_, queue)| queue.bytes > 0 || !queue.beyond.is_empty());
        missed.map(|(node, queue)| (*node, queue.bytes)).collect()
    }

    /// Rebuilds the accounting from the stored hints at startup. After a failure, the next call continues where this one stopped.
    pub(crate) async fn load(&self, db: &Db) -> Result<(), engine::Error> {
        let mut from = self.lock().loaded_until.clone().unwrap_or_else(|| system_key(NAME));
        let until = Bound::Excluded(system_key(b"hint0"));
        loop {
            let limits = ScanLimits { entries: usize::MAX, bytes: 1 << 20 };
            let page = db.scan((Bound::Included(from), until.clone()), limits, &db.snapshot()).await?;
            let mut queues = self.lock();
            for (name, entry) in &page.entries {
                let Some((node, number)) = read_name(name) else { continue };
                let bytes = Hint::decode(entry.value.clone()).map_or(0, |hint| hint.bytes());
                queues.of.entry(node).or_default().bytes += bytes;
                queues.last = queues.last.max(number);
            }
            let Some(next) = page.next else { return Ok(()) };
            queues.loaded_until = Some(next.clone());
            from = next;
        }
    }

    /// Writes the buffered hints.
    pub(crate) async fn store(&self, db: &Db) -> Result<(), engine::Error> {
        let (waiting, first) = {
            let mut queues = self.lock();
            queues.waiting_bytes = 0;
            let (waiting, first) = (std::mem::take(&mut queues.waiting), queues.last + 1);
            queues.last += waiting.len() as u64;
            (waiting, first)
        };
        let batch = (first..).zip(&waiting).fold(Batch::new(), |batch, (number, (node, _, hint))| {
            batch.put(name(*node, number), hint.encode_to_vec())
        });
        if waiting.is_empty() {
            return Ok(());
        }
        let stored = db.write(batch).await.map(drop);
        if stored.is_err() {
            probe("hints: a batch cannot be stored");
            let mut queues = self.lock();
            for (node, partition, hint) in waiting {
                let queue = queues.of.entry(node).or_default();
                queue.bytes = queue.bytes.saturating_sub(hint.bytes());
                queue.beyond.insert((hint.keyspace, partition));
            }
        }
        stored
    }

    /// Reads the oldest hints for a node, up to `bytes`.
    pub(crate) async fn page(&self, db: &Db, node: NodeId, bytes: usize) -> Result<Page, engine::Error> {
        let keys = (Bound::Included(name(node, 0)), Bound::Excluded(name(node, u64::MAX)));
        let found = db.scan(keys, ScanLimits { entries: usize::MAX, bytes }, &db.snapshot()).await?;
        let mut page = Page { hints: Vec::new(), last: 0, bytes: 0 };
        for (name, entry) in found.entries {
            page.last = read_name(&name).map_or(page.last, |(_, number)| number);
            // Skip undecodable hints; `repair` covers them.
            if let Ok(hint) = Hint::decode(entry.value) {
                page.bytes += hint.bytes();
                page.hints.push(hint);
            }
        }
        if page.is_empty()
            && let Queues { of, waiting, .. } = &mut *self.lock()
            && let Some(queue) = of.get_mut(&node)
            && std::mem::take(&mut queue.is_overcounted)
        {
            queue.bytes = waiting.iter().filter(|(to, ..)| *to == node).map(|(.., hint)| hint.bytes()).sum();
        }
        Ok(page)
    }

    /// Stored hints may have been destroyed. Each queue's size is corrected when it runs empty.
    pub(crate) fn note_loss(&self) {
        self.lock().of.values_mut().for_each(|queue| queue.is_overcounted = queue.bytes > 0);
    }

    /// Deletes a page of hints that were delivered or are no longer needed.
    pub(crate) async fn forget(&self, db: &Db, node: NodeId, page: &Page) -> Result<(), engine::Error> {
        db.write(Batch::new().delete_range(name(node, 0), Some(&name(node, page.last + 1)))).await?;
        let mut queues = self.lock();
        let queue = queues.of.entry(node).or_default();
        queue.bytes = queue.bytes.saturating_sub(page.bytes);
        Ok(())
    }

    /// The partitions for which hints to `node` were dropped.
    pub(crate) fn beyond(&self, node: NodeId) -> BTreeSet<Of> {
        self.lock().of.get(&node).map(|queue| queue.beyond.clone()).unwrap_or_default()
    }

    /// Clears the overflowed partitions that `node` has been notified of.
    pub(crate) fn forget_beyond(&self, node: NodeId, told: &BTreeSet<Of>) {
        self.lock().of.entry(node).or_default().beyond.retain(|of| !told.contains(of));
    }
}

impl Page {
    pub(crate) fn is_empty(&self) -> bool {
        self.last == 0
    }
}

fn name(node: NodeId, number: u64) -> Bytes {
    system_key(&[NAME, &node.0.to_be_bytes(), &number.to_be_bytes()].concat())
}

fn read_name(name: &[u8]) -> Option<(NodeId, u64)> {
    let (node, number) = name.get(PREFIX_BYTES + NAME.len()..)?.split_first_chunk::<2>()?;
    Some((NodeId(u16::from_be_bytes(*node)), u64::from_be_bytes(number.try_into().ok()?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hint(row_bytes: usize) -> Hint {
        Hint { keyspace: 1, key: Bytes::from_static(b"k"), row: Some(Bytes::from(vec![1; row_bytes])), passes: 0 }
    }

    #[test]
    fn above_the_quota_only_the_partition_of_a_hint_is_kept() {
        let hints = Hints::default();
        hints.keep_within(300);
        let node = NodeId(3);
        assert!(hints.note(node, PartitionId(7), hint(200)));
        assert!(!hints.note(node, PartitionId(8), hint(200)));
        assert!(hints.note(NodeId(4), PartitionId(8), hint(200)), "each node has its own quota");
        let beyond = hints.beyond(node);
        assert_eq!(beyond, BTreeSet::from([(1, PartitionId(8))]));
        hints.forget_beyond(node, &beyond);
        assert_eq!(hints.beyond(node), BTreeSet::new());
        assert_eq!(hints.nodes(), [(node, 233), (NodeId(4), 233)]);
    }

    #[test]
    fn a_hint_key_names_its_target_node() {
        assert_eq!(read_name(&name(NodeId(300), 9)), Some((NodeId(300), 9)));
        assert_eq!(read_name(&system_key(b"hint/x")), None);
        assert!(name(NodeId(1), u64::MAX) < name(NodeId(2), 0));
    }
}
