//! Deletes the rows of partitions that this node no longer has to keep.
//!
//! ```text
//!   served here, and the metadata group has recorded the hand-over ─────────────────▶ delete
//!   any other rows ─▶ offer them to every current replica ─▶ all have stored them ─▶ delete
//! ```
//!
//! The other rows are those of a pending source or an abandoned move, those found at startup or in a restored backup, and all rows
//! below cluster version 3.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, World, probe};
use engine::{Batch, ScanLimits};
use stormglass_group::Group;

use crate::context::NodeContext;
use crate::message::ReplicaRequest;
use crate::metadata::Keyspaces;
use crate::replica::{Replica, forget_entries, forget_promises, generation, keys_of};
use crate::ring::{KeyspaceGroup, PartitionId, Placement};
use crate::versioning::ReadRow;
use crate::wire::{ReplicaHeal, ReplicaRow};
use crate::world::NodeId;

/// How long a replica may take to store an offered page.
const OFFER_TIMEOUT: Duration = Duration::from_secs(10);

/// The retry delay for the remaining ranges.
const PAUSE: Duration = Duration::from_secs(1);

/// One partition of one keyspace.
type Range = (u32, PartitionId);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Role {
    None,
    /// The node holds the partition until a hand-over is recorded.
    Recorded,
    /// The node holds the partition and may lose it without a recorded hand-over.
    Unrecorded,
}

impl Role {
    fn of(placement: &Placement, partition: PartitionId, node: NodeId) -> Self {
        // A receiver's move may be abandoned, and so may a pending source.
        let is_recorded = placement.handover().is_some_and(|handover| !handover.abandoned.contains(&node));
        match () {
            () if is_recorded && placement.replicas(partition).contains(&node) => Self::Recorded,
            () if placement.is_retained_by(partition, node) => Self::Unrecorded,
            () => Self::None,
        }
    }
}

/// The ranges that may have rows to delete.
#[derive(Debug, Default)]
pub(super) struct Release {
    epoch: u64,
    /// By keyspace, the role in each partition in that epoch.
    roles: BTreeMap<u32, Vec<Role>>,
    /// The ranges to delete, each with the key from which it must still be offered. Once all replicas store a page, they are responsible
    /// for it, so the cursor stays valid in later epochs.
    due: BTreeMap<Range, Option<Bytes>>,
}

impl Release {
    /// Updates the ranges to delete for a new placement. `keyspaces` must not be newer than it.
    pub(super) fn plan(&mut self, placement: &Placement, keyspaces: &Keyspaces, node: NodeId) {
        let mut before = std::mem::take(&mut self.roles);
        let due = std::mem::take(&mut self.due);
        // This node may have been abandoned as a source in an epoch that it missed.
        let has_gap = std::mem::replace(&mut self.epoch, placement.epoch()) + 1 != placement.epoch();
        for KeyspaceGroup { placement, keyspaces } in placement.groups(keyspaces.numbers()).into_values() {
            let roles: Vec<Role> = placement.all().map(|partition| Role::of(&placement, partition, node)).collect();
            // Nothing has moved in the first epoch.
            let unknown = if placement.epoch() > 1 { Role::Unrecorded } else { Role::None };
            for keyspace in keyspaces {
                let before = before.remove(&keyspace).unwrap_or_default();
                for (partition, _) in placement.all().zip(&roles).filter(|(_, role)| **role == Role::None) {
                    let cursor = match before.get(usize::from(partition.0)).unwrap_or(&unknown) {
                        Role::None => due.get(&(keyspace, partition)).cloned(),
                        role => Some((*role == Role::Unrecorded || has_gap).then(Bytes::new)),
                    };
                    self.due.extend(cursor.map(|cursor| ((keyspace, partition), cursor)));
                }
                self.roles.insert(keyspace, roles.clone());
            }
        }
    }

    /// Works until nothing is due, or `epoch` is over. No deletion is in flight when it returns.
    pub(super) async fn run(&mut self, context: &NodeContext, group: &Group, epoch: u64) {
        let coordinator = context.coordinator();
        while !self.due.is_empty() {
            for range in Vec::from_iter(self.due.keys().copied()) {
                let cursor = self.due.get_mut(&range).expect("the entry was just listed");
                let may_delete = tokio::select! {
                    biased;
                    () = group.knows_epoch(epoch + 1) => {
                        probe("release: a new epoch interrupts a hand-over");
                        return;
                    }
                    offered = offer(context, range, cursor) => offered.is_some(),
                };
                if may_delete && delete(coordinator.replica(), range).await.is_ok() {
                    self.due.remove(&range);
                }
            }
            tokio::select! {
                biased;
                () = group.knows_epoch(epoch + 1) => return,
                () = context.sleep(PAUSE) => {}
            }
        }
    }
}

/// Sends a range to all its replicas, from `cursor` on; `None` unless each has synced all of it.
async fn offer(context: &NodeContext, (keyspace, partition): Range, cursor: &mut Option<Bytes>) -> Option<()> {
    while let Some(from) = cursor {
        let coordinator = context.coordinator_for(keyspace)?;
        let began = context.world.clock().now();
        let (mut page, _) = coordinator.replica().stored_page(partition, from).await.ok()?;
        // Feeds and unique indexes have started again without the rows that were given up, so those must not return.
        let is_tracked =
            context.keyspaces().tracking(keyspace).is_some() || coordinator.replica().model().is_internal();
        let given_up =
            coordinator.placement().handover().and_then(|handover| handover.given_up.get(&coordinator.node()));
        if let Some(epoch) = given_up.filter(|_| is_tracked) {
            page.rows.retain(|(_, row)| ReadRow::decode(row.clone()).is_ok_and(|row| row.epoch() > *epoch));
        }
        if !page.rows.is_empty() {
            // The rows of an unconfirmed disk may be of a diverged epoch.
            coordinator.replica().enter().await.ok()?;
            probe("release: rows are offered to the new replicas");
            let rows = page.rows.into_iter().map(|(key, row)| ReplicaRow { key, row }).collect();
            let heal = ReplicaRequest::Heal(ReplicaHeal { rows });
            for replica in coordinator.placement().concerned(partition).iter() {
                coordinator.ask_one(*replica, &heal, OFFER_TIMEOUT).await.filter(|reply| reply.refused.is_none())?;
            }
        }
        *cursor = page.complete_until;
        if cursor.is_some() {
            context.sleep(context.world.clock().now().saturating_since(began)).await;
        }
    }
    Some(())
}

async fn delete(replica: &Replica, range @ (keyspace, partition): Range) -> Result<(), engine::Error> {
    let db = replica.db();
    let watermarks = replica.watermarks();
    let keys = keys_of(keyspace, partition, &[], &[]);
    let (Bound::Included(from), Bound::Excluded(until)) = keys.clone() else {
        unreachable!("a partition is a half-open range")
    };
    // Unreadable rows are deleted too.
    let first = db.scan(keys, ScanLimits { entries: 1, bytes: 1 }, &db.snapshot()).await;
    if first.is_ok_and(|first| first.entries.is_empty()) && watermarks.of(range).promised == 0 {
        return Ok(());
    }
    probe("release: a partition is deleted");
    let batch = generation::advance(db, partition, Batch::new().delete_range(from, Some(&until))).await?;
    let batch = forget_entries(keyspace, partition, forget_promises(keyspace, partition, batch));
    db.write_using_reserve(watermarks.forget(range, batch)).await.map(drop)
}
