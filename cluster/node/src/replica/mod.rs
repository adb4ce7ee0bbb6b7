//! A replica: one node's rows, and the rule for replacing a row with a newer one.
//!
//! ```text
//!   engine key   keyspace (4) │ partition (2) │ user key          so a partition is one contiguous range
//!   write        read the row ──▶ compare stamps ──▶ put, if the row is still the one that was read
//! ```
//!
//! The last step is a conditional engine batch, so the newer of two racing writes survives in either order. A row is stored only if it is
//! newer, which makes writes idempotent. Equal stamps are resolved by the greater bytes, identically on every replica.

mod acceptor;
mod acknowledged;
mod bound;
mod cells;
mod compare;
mod contention;
mod digests;
mod dropped;
mod epochs;
mod failures;
mod fitness;
pub(crate) mod generation;
mod hold;
mod indexes;
mod invariants;
mod inventory;
mod keys;
mod owner;
mod promises;
pub(crate) mod rebuild;
mod reserve;
mod scan;
mod scan_gaps;
mod serve;
mod skipped;
mod streaming;
#[cfg(test)]
mod tests;
mod time;
mod tombstones;
mod update;
mod watermarks;

use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::{self, AtomicBool, AtomicU64};
use std::time::Duration;

use bytes::Bytes;
use engine::{Batch, Db, Entry, Expected, Sequence};
use stormglass_world::{AnyClusterWorld, Clock, WallTime, World, probe};

use crate::data_model::{DataModel, KeyValue};
use crate::flow::replica_admission::Load;
use crate::flow::{Flow, refusal};
use crate::metrics::Metrics;
use crate::outcome::{Error, ErrorCode};
use crate::replica_set::{Admission, Disk, Request, admit};
use crate::ring::{PartitionId, Placement};
use crate::versioning::{HybridClock, Merged, ReadRow, Readings, Stamp, StampBound, merge};
use crate::wire::{Mark, ReplicaPut};
use crate::world::NodeId;
pub(crate) use acceptor::OwnState;
use acknowledged::Acknowledged;
pub(crate) use bound::StoredBound;
pub(crate) use compare::Compared;
use contention::Contention;
pub(crate) use digests::serve_with_digests;
pub(crate) use dropped::DroppedIds;
pub(crate) use epochs::Epochs;
use failures::Failures;
pub(crate) use fitness::{HUNG_AFTER, disk_fault};
pub(crate) use indexes::{
    AGENDA, ActiveRanges, Due, IndexUsage, Work as IndexWork, catalogue_key, forget_entries, forget_entries_of_keyspace,
};
pub use invariants::{expect_durable_votes, watch_rows};
pub(crate) use inventory::range_of;
pub use keys::readable_key;
use keys::{InlineKey, inline_key};
pub(crate) use keys::{PREFIX_BYTES, SYSTEM_KEYSPACE, engine_key, keys_of};
pub(crate) use owner::{OF_GROUP, is_of_group, store_system_record, system_key};
pub(crate) use promises::{forget_promises, forget_promises_of_keyspace};
pub(crate) use scan::{PAGE_BYTES, ReplicaPage};
pub(crate) use serve::{is_point_read, outdated, serve_batch, serve_replica, serve_write};
pub(crate) use skipped::row_digest;
pub(crate) use time::NodeTime;
pub(crate) use watermarks::{GcWatermarks, LoadError};

/// An older build, or an old copy of a disk, can give two rows the same stamp. The row with the greater bytes wins everywhere.
const TWICE: &str = "another write has the same timestamp because a clock was set back; write again";

/// The error for a purged value that reappears from a long-delayed message or a stale disk.
const DELETED: &str =
    "the key's tombstone was purged, but its old value reappeared on another replica; delete the key again";

/// The source of a row, which determines whether its stamp is checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    /// A client's new write: refused when its stamp lies too far in the future.
    New,
    /// A write-back or repair of a row that another replica accepted. Its stamp is not checked again.
    Repair,
}

impl Origin {
    /// Converts to the wire format.
    pub(crate) fn to_wire(self) -> u32 {
        match self {
            Self::New => ReplicaPut::ORIGIN_NEW,
            Self::Repair => ReplicaPut::ORIGIN_REPAIR,
        }
    }

    /// Converts from the wire format. An unknown origin is rejected, since guessing could skip or misapply the stamp check.
    pub(crate) fn from_wire(number: u32) -> Result<Self, Error> {
        match number {
            ReplicaPut::ORIGIN_NEW => Ok(Self::New),
            ReplicaPut::ORIGIN_REPAIR => Ok(Self::Repair),
            _ => Err(refusal::unavailable(format!(
                "unknown write origin {number}; check that all nodes run the same version"
            ))),
        }
    }
}

/// What a replica reads from its disk when the node starts.
pub(crate) struct Recovered {
    pub(crate) epochs: Epochs,
    pub(crate) watermarks: GcWatermarks,
    pub(crate) time: NodeTime,
    pub(crate) stamps: StoredBound,
}

/// The rows of one node. Each request clones it.
#[derive(Clone)]
pub(crate) struct Replica(Arc<Parts>);

impl Deref for Replica {
    type Target = Parts;

    fn deref(&self) -> &Parts {
        &self.0
    }
}

/// What a replica has under one placement and data model.
#[derive(Clone)]
pub(crate) struct Parts {
    world: AnyClusterWorld,
    db: Db,
    node: NodeId,
    /// The disk id.
    disk: Arc<AtomicU64>,
    /// Whether the disk id was replaced while the node was running.
    is_another: Arc<AtomicBool>,
    placement: Arc<Placement>,
    epochs: Arc<Epochs>,
    acknowledged: Arc<Acknowledged>,
    /// The start time if the node may lose unsynced writes; otherwise 0.
    life: u64,
    max_clock_offset: Duration,
    failures: Arc<Failures>,
    load: Load,
    contention: Arc<Contention>,
    scan_gaps: Arc<scan_gaps::Gaps>,
    skipped: Arc<skipped::Digests>,
    flow: Arc<Flow>,
    watermarks: Arc<GcWatermarks>,
    time: Arc<NodeTime>,
    stamps: Arc<StoredBound>,
    model: Arc<dyn DataModel>,
    index_usage: Arc<IndexUsage>,
    pub(crate) active_ranges: Arc<ActiveRanges>,
    /// The keyspaces whose rows are being deleted, or have been.
    pub(crate) dropped: DroppedIds,
    /// See `hold.rs`.
    hold: Arc<tokio::sync::RwLock<()>>,
    metrics: Arc<Metrics>,
}

impl Replica {
    pub(crate) fn new(
        world: AnyClusterWorld,
        db: Db,
        (node, disk): (NodeId, u64),
        placement: Arc<Placement>,
        Recovered { epochs, watermarks, time, stamps }: Recovered,
        (max_clock_offset, is_durable): (Duration, bool),
        metrics: Arc<Metrics>,
    ) -> Self {
        invariants::watch_writes(&db, node);
        let life = if is_durable { 0 } else { world.clock().wall().micros };
        let epochs = Arc::new(epochs);
        let disk = Arc::new(AtomicU64::new(disk));
        let is_another = Arc::default();
        Self(Arc::new(Parts {
            world,
            db,
            node,
            disk,
            is_another,
            placement,
            epochs,
            acknowledged: Arc::default(),
            life,
            max_clock_offset,
            failures: Arc::default(),
            load: Load::new(metrics.clone()),
            contention: Arc::default(),
            scan_gaps: Arc::default(),
            skipped: Arc::default(),
            flow: Arc::default(),
            watermarks: Arc::new(watermarks),
            time: Arc::new(time),
            stamps: Arc::new(stamps),
            model: Arc::new(KeyValue),
            index_usage: Arc::default(),
            active_ranges: Arc::default(),
            dropped: DroppedIds::default(),
            hold: Arc::default(),
            metrics,
        }))
    }

    /// This replica under the placement of another epoch or keyspace.
    pub(crate) fn placed_by(&self, placement: Arc<Placement>) -> Self {
        Self(Arc::new(Parts { placement, ..Parts::clone(self) }))
    }

    /// This replica for a keyspace with another data model.
    pub(crate) fn with_model(self, model: Arc<dyn DataModel>) -> Self {
        Self(Arc::new(Parts { model, ..Arc::unwrap_or_clone(self.0) }))
    }

    pub(crate) fn model(&self) -> &Arc<dyn DataModel> {
        &self.model
    }

    pub(crate) fn world(&self) -> &AnyClusterWorld {
        &self.world
    }

    /// Index usage and build progress.
    pub(crate) fn index_usage(&self) -> &IndexUsage {
        &self.index_usage
    }

    /// Admission control state.
    pub(crate) fn load(&self) -> &Load {
        &self.load
    }

    pub(crate) fn metrics(&self) -> &Metrics {
        &self.metrics
    }

    pub(crate) fn flow(&self) -> &Arc<Flow> {
        &self.flow
    }

    /// The tombstone GC watermarks.
    pub(crate) fn watermarks(&self) -> &GcWatermarks {
        &self.watermarks
    }

    pub(crate) fn db(&self) -> &Db {
        &self.db
    }

    /// Adopts a new disk id after the disk was found to be a copy.
    pub(crate) fn becomes(&self, disk: u64) {
        self.is_another.store(true, atomic::Ordering::Release);
        self.disk.store(disk, atomic::Ordering::Release);
    }

    pub(crate) fn placement(&self) -> &Placement {
        &self.placement
    }

    /// The epochs in which this replica serves.
    pub(crate) fn epochs(&self) -> &Epochs {
        &self.epochs
    }

    pub(crate) fn acknowledged(&self) -> &Acknowledged {
        &self.acknowledged
    }

    /// The mark for a frame to another node.
    pub(crate) fn mark(&self) -> Option<Mark> {
        self.acknowledged.mark()
    }

    pub(crate) fn syncs_every_write(&self) -> bool {
        self.life == 0
    }

    /// Call after a write. Without syncs for every write, [`Self::sync_relaxed_writes`] advances the mark instead.
    fn note_written(&self) {
        if self.life == 0 {
            self.acknowledged.raise(self.db.sequence().0);
        }
    }

    /// Records a refusal caused by unreadable data, for the node's log.
    pub(crate) fn note(&self, refusal: &Error) {
        if refusal.code == ErrorCode::CorruptData {
            self.failures.note(&refusal.message);
        }
    }

    /// Takes the failures recorded since the last call.
    pub(crate) fn take_failures(&self) -> Vec<String> {
        self.failures.take()
    }

    pub(crate) fn time(&self) -> &NodeTime {
        &self.time
    }

    pub(crate) fn guarded_time(&self) -> WallTime {
        self.time.read(self.world.clock()).guarded
    }

    /// Syncs the log on a node that acknowledges ordinary writes before they are synced.
    pub(crate) async fn sync_relaxed_writes(&self) -> Result<(), Error> {
        if self.life == 0 {
            return Ok(());
        }
        let written = self.db.sequence();
        // The caller's write is in the log already, even if the engine refuses the sync.
        self.db.sync().await.map_err(|error| refusal::of_write(&error).unknown_if(true))?;
        self.acknowledged.raise(written.0);
        Ok(())
    }

    /// The GC clock (`gc_clock.rs` of `stormglass-model`), in microseconds since 1970.
    pub(crate) fn gc_micros(&self) -> u64 {
        let Readings { wall, guarded } = self.time.read(self.world.clock());
        self.watermarks.gc_micros(self.world.clock().now(), wall.min(guarded))
    }

    /// Reads a key of which this node is a current or next replica. During a rebuild, the coordinator decides whether the response counts.
    pub(crate) async fn get(&self, key: &[u8]) -> Result<Option<ReadRow>, Error> {
        let key = self.own_key(key, Request::Confirm)?;
        match self.db.get(&key).await.map_err(|error| refusal::of_read(&error))? {
            Some(entry) => self.decode(entry.value).inspect(|row| self.check_bounded(row)).map(Some),
            None => Ok(None),
        }
    }

    /// What reading a key costs on this disk.
    pub(crate) async fn explain(&self, key: &[u8]) -> Result<engine::Explanation, Error> {
        let key = self.own_key(key, Request::Confirm)?;
        self.db.explain(&key).await.map_err(|error| refusal::of_read(&error))
    }

    /// Stores `row` unless a newer one exists. Returns the stamp now stored.
    pub(crate) async fn put(&self, key: &[u8], row: Bytes, origin: Origin) -> Result<Stamp, Error> {
        let incoming = ReadRow::decode(row).map_err(|error| refusal::unavailable(error.to_string()))?;
        let stamp = incoming.row.stamp;
        let engine_key = self.own_key(key, Request::Write)?;
        let of = (self.placement.keyspace(), self.placement.partition_of(key));
        if origin == Origin::New {
            // A deferred put asks forty times a second. A read each time would take the processor from the admitted ones.
            self.load.check_deferral(stamp, self.world.clock().now())?;
        }
        let mut taken = None;
        let mut contender = self.contention.contender(of.1, &engine_key, stamp);
        loop {
            let (entry, read_at) = self.read_for_write(&engine_key).await?;
            let held = entry.as_ref().map(|entry| self.decode(entry.value.clone())).transpose()?;
            let merged = match &held {
                Some(held) if held.siblings.is_some() => merge(Some(held), &incoming, self.watermarks.of(of).closed),
                held => merge(held.as_ref(), &incoming, 0),
            };
            let expected = match (entry, &held) {
                (Some(_), Some(held)) if merged == Merged::Held => {
                    let is_another = held.siblings.is_none() && held.row.stamp == stamp && *held != incoming;
                    return if is_another { Err(refusal::unavailable(TWICE)) } else { Ok(held.row.stamp) };
                }
                (Some(entry), _) => Expected::At(entry.sequence),
                (None, _) => Expected::Absent,
            };
            let new = if let Merged::Both(both) = &merged { both } else { &incoming };
            // Check the stamp only if the row would change: a duplicate of a stored row is not rejected.
            if let Some(floor) = self.watermarks.above(of, stamp.time) {
                if origin == Origin::New && stamp.time < floor.promised {
                    probe("replica: a write is below the GC watermark");
                    return Err(refusal::unavailable(format!(
                        "the write's timestamp {stamp} is below the tombstone GC watermark; correct the clock of {}",
                        stamp.node
                    )));
                }
                if expected == Expected::Absent && stamp.time < floor.closed {
                    probe("replica: a write arrives for a purged key");
                    // The row was deleted, and its tombstone has been purged.
                    let is_deletion = incoming.deleted_at().is_some_and(|time| time < floor.closed);
                    return if is_deletion { Ok(stamp) } else { Err(refusal::unavailable(DELETED)) };
                }
            }
            if origin == Origin::New {
                self.judge(stamp)?;
                if incoming.siblings.is_none()
                    && let Err(ended) = contender.take_turn()
                {
                    probe("replica: a put waits for another of its key");
                    ended.await;
                    continue;
                }
                if taken.is_none() {
                    taken = Some(self.load.take(stamp, self.world.clock().now())?);
                }
            }
            let batch = Batch::new().put(&engine_key, &new.stored).require(&engine_key, expected).as_read_at(read_at);
            let batch = self.with_entries(batch, key, held.as_ref(), Some(new)).await?;
            let batch = if new.row.value.is_none() { batch.as_deletion() } else { batch };
            match self.write_rows(batch, StampBound::time_of(new)).await {
                Ok(_) => {
                    taken.into_iter().for_each(|taken| taken.done(self.world.clock().now(), self.db.sync_floor()));
                    return Ok(new.row.stamp);
                }
                // A concurrent write changed this key and may be newer; retry.
                Err(engine::Error::PreconditionFailed { .. }) => {
                    probe("replica: a put races with another write");
                }
                Err(error) => {
                    probe("replica: a put cannot be stored");
                    return Err(refusal::of_write(&error));
                }
            }
        }
    }

    async fn read_for_write(&self, engine_key: &[u8]) -> Result<(Option<Entry>, Sequence), Error> {
        let reader = self.db.reader();
        Ok((reader.get(engine_key).await.map_err(|error| refusal::of_read(&error))?, reader.sequence()))
    }

    /// The stamp of a key's row, which a new write must exceed.
    pub(crate) async fn stamp_of(&self, key: &[u8]) -> Result<Option<Stamp>, Error> {
        let (entry, _) = self.read_for_write(&self.own_key(key, Request::Confirm)?).await?;
        entry.map(|entry| Ok(self.decode(entry.value)?.row.stamp)).transpose()
    }

    /// Whether this node is a serving replica of the partition.
    fn holds(&self, partition: PartitionId) -> bool {
        self.placement.replicas(partition).contains(&self.node)
    }

    /// Whether a stamp is more than `max_clock_offset` ahead of this node's clock.
    pub(crate) fn is_too_far_ahead(&self, stamp: Stamp) -> bool {
        HybridClock::too_far_ahead(stamp, self.guarded_time(), self.max_clock_offset)
    }

    fn judge(&self, stamp: Stamp) -> Result<(), Error> {
        let wall = self.guarded_time();
        if HybridClock::too_far_ahead(stamp, wall, self.max_clock_offset) {
            probe("replica: a write is too far ahead of the clock");
            let ahead = Duration::from_micros(stamp.wall_micros() - wall.micros);
            return Err(refusal::unavailable(format!(
                "the write's timestamp {stamp} is {ahead:?} ahead of this node's clock, more than max_clock_offset \
                 ({:?}); synchronize the clocks",
                self.max_clock_offset
            )));
        }
        Ok(())
    }

    /// The engine key of a user key. Fails if this disk may not serve the request.
    fn own_key(&self, key: &[u8], request: Request) -> Result<InlineKey, Error> {
        crate::limits::check_key(key).map_err(|error| refusal::unavailable(error.to_string()))?;
        let partition = self.placement.partition_of(key);
        self.admit(partition, request)?;
        Ok(inline_key(self.placement.keyspace(), partition, key))
    }

    /// Rejects requests that this disk may not serve. The caller has checked that the epoch is current and persisted.
    fn admit(&self, partition: PartitionId, request: Request) -> Result<(), Error> {
        let is_another = self.is_another.load(atomic::Ordering::Acquire);
        if self.placement.new_disks().is_empty()
            && !is_another
            && !self.placement.is_moving()
            && self.placement.replicas(partition).contains(&self.node)
        {
            // If no disk was ever replaced, every member serves.
            return Ok(());
        }
        if self.placement.replicas(partition).is_empty() {
            return Err(refusal::unavailable(format!("{} is not a member of a cluster yet", self.node)));
        }
        let configuration = self.placement.configuration(partition);
        let own = self.own_disk();
        match admit(&configuration, own, configuration.epoch(), request) {
            Admission::Serve => Ok(()),
            _ if !self.placement.concerned(partition).contains(&self.node) => {
                Err(refusal::unavailable(format!("{} is not a replica of partition {partition}", self.node)))
            }
            _ if configuration.has(own) => {
                probe("replica: a request arrives during a rebuild");
                Err(refusal::unavailable("the replica is being rebuilt"))
            }
            _ => {
                probe("replica: another disk is registered for the node");
                Err(refusal::unavailable("the cluster has a different disk registered for this node"))
            }
        }
    }

    /// This disk's identity in placements.
    fn own_disk(&self) -> Disk {
        // A node's original disk has number 0 in the placement, regardless of its own id.
        let known = self.placement.disk(self.node);
        let is_first = known.number == 0 && !self.is_another.load(atomic::Ordering::Acquire);
        if is_first { known } else { Disk { number: self.disk.load(atomic::Ordering::Acquire), ..known } }
    }

    /// Refuses unless the metadata group has confirmed this disk as the node's, and it is not being rebuilt.
    fn check_source(&self) -> Result<(), Error> {
        let own = self.own_disk();
        let is_complete = own == self.placement.disk(self.node) && !self.placement.is_filling(self.node, own.number);
        if is_complete && self.epochs.is_confirmed() {
            Ok(())
        } else {
            Err(refusal::unavailable("the node's disk is not in service yet"))
        }
    }

    fn decode(&self, value: Bytes) -> Result<ReadRow, Error> {
        let damaged = |error| refusal::corrupt(format!("the stored row is corrupt: {error}"));
        ReadRow::decode(value).map_err(damaged)
    }
}
