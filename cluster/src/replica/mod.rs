//! A replica: one node's rows, and the rule by which a new one takes the place of an old one.
//!
//! ```text
//!   engine key   keyspace (4) │ partition (2) │ user key          so a partition is one contiguous range
//!   write        read the row ──▶ compare stamps ──▶ put, if the row is still the one that was read
//! ```
//!
//! The last step is one conditional batch of the engine: of two writes that race on one replica the newer survives,
//! whatever their order. A row is stored again only when it is newer, so applying it twice changes nothing. Of two rows with
//! one stamp the one with the higher bytes is the newer, on every replica.

mod cells;
mod compare;
mod epochs;
mod failures;
mod fill;
mod floors;
mod gc_clock;
pub(crate) mod generation;
mod indexes;
mod inventory;
mod keys;
mod load;
mod owner;
mod promises;
pub(crate) mod rebuild;
mod scan;
mod update;
mod vote;

use std::sync::Arc;
use std::sync::atomic::{self, AtomicBool, AtomicU64};
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, WallTime, World};
use engine::{Batch, Db, Expected};

use crate::metrics::Metrics;
use crate::replica_set::{Admission, Disk, Request, admit};
use crate::ring::{PartitionId, Placement};
use crate::versioning::{HybridClock, Merged, ReadRow, Stamp, merge};
use crate::world::NodeId;
use failures::Failures;
use load::Load;

pub(crate) use compare::Compared;
pub(crate) use epochs::Epochs;
pub(crate) use floors::Floors;
pub(crate) use indexes::{IndexUsage, Work as IndexWork, catalogue_key, forget_entries, forget_entries_of_keyspace};
pub(crate) use inventory::{INVENTORY, range_of};
pub use keys::readable_key;
pub(crate) use keys::{PREFIX_BYTES, SYSTEM_KEYSPACE, engine_key, keys_of};
pub(crate) use owner::{OF_GROUP, is_of_group, system_key};
pub(crate) use promises::{forget_promises, forget_promises_of_keyspace};
pub(crate) use scan::{PAGE_BYTES, ReplicaPage};

/// A clock that was set back across a restart can give one stamp to two rows; the one with the higher bytes wins everywhere.
const TWICE: &str = "another row carries this very stamp: a clock was set back; write again";

/// A value that was deleted since: it was long on its way, or a disk from the past still has it.
const DELETED: &str = "the key was deleted long ago, and another replica has its old value again: delete it once more";

/// Where a row comes from, which decides whether its stamp is judged.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    /// A client's new write: refused when its stamp lies too far in the future.
    New,
    /// Write-back or repair of a row that some replica has accepted: never judged again.
    Repair,
}

/// Why a replica did not do what it was asked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Refusal {
    /// Whether the row may have been stored all the same.
    pub(crate) may_have_applied: bool,
    /// Whether stored rows cannot be read: of interest to the operator, whoever asked.
    pub(crate) is_damage: bool,
    /// For people.
    pub(crate) reason: String,
}

impl Origin {
    /// The origin as messages carry it.
    pub(crate) fn to_wire(self) -> u32 {
        match self {
            Self::New => 1,
            Self::Repair => 2,
        }
    }

    /// The origin of a message; anything unknown is refused, because it would decide wrongly.
    pub(crate) fn from_wire(number: u32) -> Result<Self, Refusal> {
        match number {
            1 => Ok(Self::New),
            2 => Ok(Self::Repair),
            _ => Err(Refusal::definite(format!("a row of unknown origin {number}: do both ends run the same build?"))),
        }
    }
}

impl Refusal {
    pub(crate) fn definite(reason: impl Into<String>) -> Self {
        Self { may_have_applied: false, is_damage: false, reason: reason.into() }
    }

    fn of_read(error: &engine::Error) -> Self {
        let is_damage = matches!(error, engine::Error::Corrupt { .. } | engine::Error::Disk(_));
        Self { is_damage, ..Self::definite(error.to_string()) }
    }

    fn of_write(error: &engine::Error) -> Self {
        let may_have_applied = error.outcome() == engine::Outcome::Unknown;
        Self { may_have_applied, ..Self::definite(error.to_string()) }
    }
}

/// The rows of one node.
#[derive(Clone)]
pub(crate) struct Replica<W: World> {
    world: W,
    db: Db<W>,
    node: NodeId,
    /// The number of the node's disk; 0 where the members are fixed.
    disk: Arc<AtomicU64>,
    /// Whether it has become another one while the node runs: then it is not the one that the node began with.
    is_another: Arc<AtomicBool>,
    placement: Arc<Placement>,
    epochs: Arc<Epochs>,
    /// When it started, if it may forget what it has stored; otherwise 0.
    life: u64,
    max_clock_offset: Duration,
    failures: Arc<Failures>,
    load: Load,
    floors: Arc<Floors>,
    /// The newest hybrid time of a cell, or a deletion of cells, that a client has stored here.
    newest_cell: Arc<AtomicU64>,
    /// Unless it is known that its keyspace has none.
    may_have_indexes: bool,
    index_usage: Arc<IndexUsage>,
    metrics: Arc<Metrics>,
}

impl<W: World> Replica<W> {
    pub(crate) fn new(
        world: W,
        db: Db<W>,
        (node, disk): (NodeId, u64),
        placement: Arc<Placement>,
        (epochs, floors): (Epochs, Floors),
        (max_clock_offset, is_durable): (Duration, bool),
        metrics: Arc<Metrics>,
    ) -> Self {
        let life = if is_durable { 0 } else { world.clock().wall().micros };
        let (epochs, disk, is_another) = (Arc::new(epochs), Arc::new(AtomicU64::new(disk)), Arc::default());
        Self {
            world,
            db,
            node,
            disk,
            is_another,
            placement,
            epochs,
            life,
            max_clock_offset,
            failures: Arc::default(),
            load: Load::default(),
            floors: Arc::new(floors),
            newest_cell: Arc::default(),
            may_have_indexes: false,
            index_usage: Arc::default(),
            metrics,
        }
    }

    /// The rows of another epoch, or of another keyspace.
    pub(crate) fn placed_by(&self, placement: Arc<Placement>) -> Self {
        Self { placement, ..self.clone() }
    }

    /// What its indexes have cost, and how far they are.
    pub(crate) fn index_usage(&self) -> &IndexUsage {
        &self.index_usage
    }

    /// What it has to do.
    pub(crate) fn load(&self) -> &Load {
        &self.load
    }

    /// Below which times deletions may go.
    pub(crate) fn floors(&self) -> &Floors {
        &self.floors
    }

    pub(crate) fn db(&self) -> &Db<W> {
        &self.db
    }

    /// The disk turned out to be a copy, and is this new one from now on.
    pub(crate) fn becomes(&self, disk: u64) {
        self.is_another.store(true, atomic::Ordering::Release);
        self.disk.store(disk, atomic::Ordering::Release);
    }

    /// Which of its rows are whose.
    pub(crate) fn placement(&self) -> &Placement {
        &self.placement
    }

    /// The epochs that it answers in.
    pub(crate) fn epochs(&self) -> &Epochs {
        &self.epochs
    }

    /// Waits until it may answer in the epoch that it is placed by.
    pub(crate) async fn enter(&self) -> Result<(), Refusal> {
        let epoch = self.placement.epoch();
        if self.epochs.is_entered(epoch) {
            return Ok(());
        }
        // On the heap: every request would carry its size along.
        Box::pin(async {
            // A single replica has no other that it could be behind.
            if self.placement.replication() > 1 {
                self.epochs.confirmed(self.world.clock()).await?;
            }
            self.epochs.enter(epoch, self.world.clock()).await
        })
        .await
    }

    /// The epoch in which a request must begin again, if one has begun since.
    pub(crate) fn newer_epoch(&self) -> Option<u64> {
        self.epochs.newer_than(self.placement.epoch())
    }

    /// Refuses, and says why, when the engine takes no writes.
    pub(crate) fn takes_writes(&self) -> Result<(), Refusal> {
        self.db.check_writable().map_err(|error| match error {
            engine::Error::Poisoned { cause } => Refusal::definite(format!(
                "its engine stopped writing after a failure ({cause}): make room or mend the disk, then restart the node"
            )),
            error => Refusal::definite(error.to_string()),
        })
    }

    /// Keeps a refusal that tells of damage for the node's log.
    pub(crate) fn note(&self, refusal: &Refusal) {
        if refusal.is_damage {
            self.failures.note(&refusal.reason);
        }
    }

    /// What was kept since the last call.
    pub(crate) fn take_failures(&self) -> Vec<String> {
        self.failures.take()
    }

    /// What this node's wall clock says.
    pub(crate) fn wall(&self) -> WallTime {
        self.world.clock().wall()
    }

    /// Syncs the log on a node that acknowledges ordinary writes before they are synced.
    pub(crate) async fn sync_relaxed_writes(&self) -> Result<(), Refusal> {
        if self.life == 0 {
            return Ok(());
        }
        self.db.sync().await.map_err(|error| Refusal::of_write(&error))
    }

    /// The time by which data may be removed from this disk (`gc_clock.rs`), in microseconds since 1970.
    pub(crate) fn gc_micros(&self) -> u64 {
        self.floors.gc_micros(self.world.clock())
    }

    /// The row of a key that this node holds a replica of, or is to: what that counts for while it is being filled, whoever asks decides.
    pub(crate) async fn get(&self, key: &[u8]) -> Result<Option<ReadRow>, Refusal> {
        let key = self.own_key(key, Request::Confirm)?;
        match self.db.get(&key).await.map_err(|error| Refusal::of_read(&error))? {
            Some(entry) => Ok(Some(self.decode(entry.value)?)),
            None => Ok(None),
        }
    }

    /// What reading a key costs on this disk.
    pub(crate) async fn explain(&self, key: &[u8]) -> Result<engine::Explanation, Refusal> {
        let key = self.own_key(key, Request::Confirm)?;
        self.db.explain(&key).await.map_err(|error| Refusal::of_read(&error))
    }

    /// Stores `row` unless a newer one is there; returns the stamp that is there now.
    pub(crate) async fn put(&self, key: &[u8], row: Bytes, origin: Origin) -> Result<Stamp, Refusal> {
        let incoming = ReadRow::decode(row).map_err(|error| Refusal::definite(error.to_string()))?;
        let stamp = incoming.row.stamp;
        let engine_key = self.own_key(key, Request::Write)?;
        let of = (self.placement.keyspace(), self.placement.partition_of(key));
        let mut taken = None;
        loop {
            let entry = self.db.get(&engine_key).await.map_err(|error| Refusal::of_read(&error))?;
            let held = entry.as_ref().map(|entry| self.decode(entry.value.clone())).transpose()?;
            let merged = match &held {
                Some(held) if held.siblings.is_some() => merge(Some(held), &incoming, self.floors.of(of).closed),
                held => merge(held.as_ref(), &incoming, 0),
            };
            let expected = match (entry, &held) {
                (Some(_), Some(held)) if merged == Merged::Held => {
                    let is_another = held.siblings.is_none() && held.row.stamp == stamp && *held != incoming;
                    return if is_another { Err(Refusal::definite(TWICE)) } else { Ok(held.row.stamp) };
                }
                (Some(entry), _) => Expected::At(entry.sequence),
                (None, _) => Expected::Absent,
            };
            let new = if let Merged::Both(both) = &merged { both } else { &incoming };
            // Judged only where it would change something: a copy of what is stored already is not refused.
            if let Some(floor) = self.floors.above(of, stamp.time) {
                if origin == Origin::New && stamp.time < floor.promised {
                    return Err(Refusal::definite(format!(
                        "the write's stamp {stamp} is older than any request may be: set the clock of {}",
                        stamp.node
                    )));
                }
                if expected == Expected::Absent && stamp.time < floor.closed {
                    // Its deletion was here, and is gone from everywhere.
                    let is_deletion = incoming.row.value.is_none();
                    return if is_deletion { Ok(stamp) } else { Err(Refusal::definite(DELETED)) };
                }
            }
            if origin == Origin::New {
                self.judge(stamp)?;
                if taken.is_none() {
                    taken = Some(self.load.take(stamp, self.world.clock().now())?);
                }
            }
            let batch = Batch::new().put(engine_key.clone(), &new.stored).require(engine_key.clone(), expected);
            let batch = self.with_entries(batch, key, held.as_ref(), Some(new)).await?;
            let batch = if new.row.value.is_none() { batch.as_deletion() } else { batch };
            match self.db.write(batch).await {
                Ok(_) => {
                    if origin == Origin::New && self.placement.layout().is_some() {
                        self.newest_cell.fetch_max(new.row.stamp.time, atomic::Ordering::AcqRel);
                    }
                    taken.into_iter().for_each(|taken| taken.done(self.world.clock().now()));
                    return Ok(new.row.stamp);
                }
                // Another write of this key came between; it may be the newer one. Somebody made progress.
                Err(engine::Error::PreconditionFailed { .. }) => {}
                Err(error) => return Err(Refusal::of_write(&error)),
            }
        }
    }

    /// The newest version of a cell that a client has stored here. What deletes cells has a key of its own, and is to exceed all of them.
    pub(crate) fn newest_cell(&self) -> Stamp {
        Stamp { time: self.newest_cell.load(atomic::Ordering::Acquire), node: self.node }
    }

    /// Whether a version is from further in the future of this node's clock than clocks may differ.
    pub(crate) fn is_too_far_ahead(&self, stamp: Stamp) -> bool {
        HybridClock::too_far_ahead(stamp, self.wall(), self.max_clock_offset)
    }

    fn judge(&self, stamp: Stamp) -> Result<(), Refusal> {
        let wall = self.wall();
        if HybridClock::too_far_ahead(stamp, wall, self.max_clock_offset) {
            let ahead = Duration::from_micros(stamp.wall_micros() - wall.micros);
            return Err(Refusal::definite(format!(
                "the write's stamp {stamp} is {ahead:?} ahead of this node's clock, more than max_clock_offset \
                 ({:?}): set the clocks",
                self.max_clock_offset
            )));
        }
        Ok(())
    }

    /// The engine key of a user key, unless this disk has nothing to do with it.
    fn own_key(&self, key: &[u8], request: Request) -> Result<Bytes, Refusal> {
        crate::limits::check_key(key).map_err(|error| Refusal::definite(error.to_string()))?;
        let partition = self.placement.partition_of(key);
        self.admit(partition, request)?;
        Ok(engine_key(self.placement.keyspace(), partition, key))
    }

    /// Refuses what this disk has no say in. Of the epoch it is known already that it is the present one, and stored.
    fn admit(&self, partition: PartitionId, request: Request) -> Result<(), Refusal> {
        let is_another = self.is_another.load(atomic::Ordering::Acquire);
        if self.placement.new_disks().is_empty()
            && !is_another
            && !self.placement.is_moving()
            && self.placement.replicas(partition).contains(&self.node)
        {
            // Where no disk was ever replaced, every member serves.
            return Ok(());
        }
        if self.placement.replicas(partition).is_empty() {
            return Err(Refusal::definite(format!("{} belongs to no cluster yet", self.node)));
        }
        let configuration = self.placement.configuration(partition);
        let own = self.own_disk();
        match admit(&configuration, own, configuration.epoch(), request) {
            Admission::Serve => Ok(()),
            _ if !self.placement.concerned(partition).contains(&self.node) => {
                Err(Refusal::definite(format!("{} holds no replica of partition {partition}", self.node)))
            }
            _ if configuration.has(own) => Err(Refusal::definite("it is being filled")),
            _ => Err(Refusal::definite("the cluster knows it with another disk")),
        }
    }

    /// This disk as placements name it.
    fn own_disk(&self) -> Disk {
        // A disk that no other has replaced is the one that the node began with, whatever its number.
        let known = self.placement.disk(self.node);
        let is_first = known.number == 0 && !self.is_another.load(atomic::Ordering::Acquire);
        if is_first { known } else { Disk { number: self.disk.load(atomic::Ordering::Acquire), ..known } }
    }

    /// Refuses unless the metadata group has confirmed this disk as the node's, and it is not being rebuilt.
    fn check_source(&self) -> Result<(), Refusal> {
        let own = self.own_disk();
        let is_complete = own == self.placement.disk(self.node) && !self.placement.is_filling(self.node, own.number);
        if is_complete && self.epochs.is_confirmed() {
            Ok(())
        } else {
            Err(Refusal::definite("its disk is not in service yet"))
        }
    }

    fn decode(&self, value: Bytes) -> Result<ReadRow, Refusal> {
        let damaged =
            |error| Refusal { is_damage: true, ..Refusal::definite(format!("the stored row is damaged: {error}")) };
        ReadRow::decode(value).map_err(damaged)
    }
}
