//! Which nodes of a simulation have stored which rows, according to their engines and not to their replies.
//!
//! A node counts as a holder from the moment that it writes a row, and for good: whether a later fault may destroy the row is for the
//! checks of the history to decide.

use std::collections::BTreeMap;
use std::sync::{Arc, Weak};

use bytes::Bytes;
use engine::db::Shadow;
use engine::world::{invariant, observer};
use parking_lot::{Mutex, MutexGuard};

use crate::outcome::{Level, majority};
use crate::replica::Replica;
use crate::replica::keys::{engine_key, readable_key};
use crate::ring::PartitionId;
use crate::versioning::{Merged, ReadRow, merge};
use crate::world::NodeId;

#[derive(Default)]
pub(super) struct Holders(Mutex<Known>);

#[derive(Default)]
struct Known {
    /// By engine key.
    rows: BTreeMap<Bytes, Copies>,
    /// Each node's current engine.
    shadows: BTreeMap<NodeId, Weak<Shadow>>,
    /// Nodes that have opened a directory with unknown rows.
    may_hold_anything: Vec<NodeId>,
}

#[derive(Default)]
struct Copies {
    /// The merge of all rows that each node has stored.
    newest: BTreeMap<NodeId, ReadRow>,
    /// Whether a node has purged the key. Replicas acknowledge a purged tombstone without storing it.
    is_purged: bool,
}

impl Holders {
    fn lock(&self) -> MutexGuard<'_, Known> {
        self.0.lock()
    }

    pub(super) fn register(&self, node: NodeId, shadow: &Arc<Shadow>) {
        let mut known = self.lock();
        known.may_hold_anything.extend(shadow.is_partial().then_some(node));
        known.shadows.insert(node, Arc::downgrade(shadow));
    }

    pub(super) fn note(&self, node: NodeId, key: &[u8], row: Option<ReadRow>) {
        let mut known = self.lock();
        let copies = known.rows.entry(Bytes::copy_from_slice(key)).or_default();
        let Some(row) = row else { return copies.is_purged = true };
        match merge(copies.newest.get(&node), &row, 0) {
            Merged::Held => {}
            Merged::Incoming => _ = copies.newest.insert(node, row),
            Merged::Both(both) => _ = copies.newest.insert(node, both),
        }
    }

    fn check(&self, key: &Bytes, row: &ReadRow, required: usize) -> Result<(), String> {
        let known = self.lock();
        let copies = known.rows.get(key);
        if copies.is_some_and(|copies| copies.is_purged) && row.deleted_at().is_some() {
            return Ok(());
        }
        let holds = |node: &&NodeId| {
            let newest = copies.and_then(|copies| copies.newest.get(node));
            known.may_hold_anything.contains(node) || merge(newest, row, 0) == Merged::Held
        };
        match known.shadows.keys().filter(holds).count() {
            count if count >= required => Ok(()),
            count => Err(format!(
                "version {} of {} has reached {count} nodes instead of {required}",
                row.row.stamp,
                readable_key(key)
            )),
        }
    }
}

impl Replica {
    /// This node is about to acknowledge a write of `row` at `level`.
    pub(crate) fn check_written(&self, key: &[u8], row: impl FnOnce() -> Option<ReadRow>, level: Level) {
        invariant("an acknowledged write is on as many replicas as its level promises", || {
            row().map_or(Ok(()), |row| self.check_holders(key, &row, level, |_, required| required))
        });
    }

    /// This node is about to return `row` for a read at `level`. From a majority on, no later read at that level may miss it.
    pub(crate) fn check_returned(&self, key: &[u8], row: &ReadRow, level: Level) {
        invariant("a returned row is on as many replicas as its level promises", || {
            self.check_holders(key, row, level, |replicas, required| match required >= majority(replicas) {
                true => majority(replicas).max(replicas - required + 1),
                false => 1,
            })
        });
    }

    fn check_holders(
        &self,
        key: &[u8],
        row: &ReadRow,
        level: Level,
        holders: impl FnOnce(usize, usize) -> usize,
    ) -> Result<(), String> {
        let partition = self.placement.partition_of(key);
        let counts = |node: &&NodeId| level != Level::LocalQuorum || self.placement.is_near(**node, self.node);
        let replicas = self.placement.replicas(partition).iter().filter(counts).count();
        let (Ok(required), Some(known)) = (level.required(replicas), observer::of_run::<Holders>()) else {
            return Ok(());
        };
        known.check(&engine_key(self.placement.keyspace(), partition, key), row, holders(replicas, required))
    }

    /// This replica is about to purge `tombstone`.
    pub(in crate::replica) fn check_purge(&self, partition: PartitionId, key: &[u8], tombstone: &Bytes) {
        invariant("a tombstone is purged only when no replica has an older value", || {
            let (Some(known), Ok(tombstone)) = (observer::of_run::<Holders>(), ReadRow::decode(tombstone.clone()))
            else {
                return Ok(());
            };
            let configuration = self.placement.configuration(partition);
            let serves = |node: &&NodeId| configuration.disk_of(**node).is_some_and(|disk| configuration.serves(disk));
            for node in self.placement.replicas(partition).iter().filter(serves) {
                let shadow = known.lock().shadows.get(node).and_then(Weak::upgrade);
                let stored = shadow.and_then(|shadow| shadow.value(key, engine::Sequence(u64::MAX))).flatten();
                let Some(row) = stored.and_then(|stored| ReadRow::decode(stored).ok()) else { continue };
                if row.deleted_at().is_none() && merge(Some(&tombstone), &row, 0) == Merged::Held {
                    return Err(format!("{node} still has version {} of {}", row.row.stamp, readable_key(key)));
                }
            }
            Ok(())
        });
    }
}
