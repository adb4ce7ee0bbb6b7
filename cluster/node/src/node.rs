//! A cluster node, generic over the world: the storage engine and its replica, a coordinator, a metadata Raft member, and the loop that
//! dispatches incoming frames to them.
//!
//! ```text
//!   recv ──▶ client request ──▶ deduplicate ──▶ a task: coordinator ──▶ ClientReply ──▶ read repair of late responses
//!        ──▶ replica request ─▶ check epoch ──▶ a task: replica ──────▶ ReplicaReply
//!        ──▶ replica reply ───▶ the pending exchange
//!        ──▶ metadata group message ──▶ the group's inbox
//! ```
//!
//! | file | responsibility |
//! |---|---|
//! | `inbox.rs`, `clients.rs` | frame dispatch; client requests |
//! | `epochs.rs`, `placement_record.rs` | switching to the newest epoch; persisting an epoch before serving in it |
//! | `founding.rs`, `starting.rs`, `filling.rs`, `ownership.rs` | bootstrap; stale disk detection; replica rebuild; directory ownership |
//! | `keyspaces.rs`, `health.rs`, `stopping.rs` | keyspace lookup; health checks; graceful shutdown |
//! | `release.rs` | deleting partitions that were handed over |
//! | `backups.rs` | online backups |
//! | `repairing.rs`, `repairs.rs` | anti-entropy repair |
//! | `attending.rs` | failure detection |
//! | `hinting.rs` | hinted handoff |
//! | `registers.rs` | linearizable registers |
//! | `cells.rs` | wide-column cells and their retention |
//! | `maintenance.rs`, `healing.rs` | reclaiming deleted ranges, scrubbing tables, rebuilding corrupt blocks |
//! | `service.rs` | requests from in-process API front ends |

mod attending;
mod backups;
mod catalogue;
mod cells;
mod clients;
mod epochs;
mod filling;
mod founding;
mod healing;
mod health;
mod hinting;
mod inbox;
mod incarnation;
mod keyspaces;
mod maintenance;
mod ownership;
mod placement_record;
mod queries;
mod registers;
mod release;
mod repairing;
mod repairs;
mod reshaping;
mod schemas;
mod service;
mod starting;
mod stopping;

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use arc_swap::ArcSwap;
use bytes::Bytes;
use engine::world::{Clock, Tasks};
use engine::{Db, Recovery};

use self::attending::Said;
use self::backups::Backups;
pub use self::backups::usual_folder as usual_backups_folder;
use self::ownership::Before;
pub(crate) use self::ownership::claim;
use self::repairs::Repairs;
use self::reshaping::Reshaping;
use self::schemas::Schemas;
use self::service::Inside;
use crate::config::NodeConfig;
use crate::coordinator::Coordinator;
use crate::hints::Hints;
use crate::hot::Hot;
use crate::metadata::{self, Founding, Group};
use crate::metrics::Metrics;
use crate::presence::Gone;
use crate::replica::{Epochs, Floors, Replica};
use crate::ring::{Placement, PlacementError};
use crate::rpc::{Answers, Duplicates, RecentRequests, Slots};
use crate::system::{Requests, Samples};
use crate::transfer::Progress;
use crate::versioning::{ReadRow, Row};
use crate::world::{ClusterWorld, Network, NodeId};

/// Maximum concurrent client requests. Further ones are rejected before any work starts.
const CLIENT_REQUESTS_MAX: usize = 4_096;

/// Maximum concurrent coordinator requests. Further ones are rejected before any work starts.
const REPLICA_REQUESTS_MAX: usize = 16_384;

/// Replaces both limits when buggify injects overload.
const FEW_REQUESTS: usize = 6;

/// Maximum completed reads still waiting to repair slow replicas. Beyond it, the repair is left to the next read.
const LATE_REPAIRS_MAX: usize = 1_024;
const LATE_REPAIRS_BYTES_MAX: usize = 16 << 20;

/// The error returned by a node that has not joined a cluster.
const NO_CLUSTER: &str = "this node belongs to no cluster yet: found one with `stormglass cluster init`";

/// Why a node failed to start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The storage engine failed to open.
    #[error(transparent)]
    Engine(#[from] engine::Error),
    /// The node's metadata Raft member failed to open.
    #[error(transparent)]
    Metadata(#[from] metadata::OpenError),
    /// The configured placement is invalid.
    #[error(transparent)]
    Placement(#[from] PlacementError),
    /// The cluster state stored on disk cannot be decoded.
    #[error("the placement that this data was served by cannot be read ({reason}): was it written by a newer version?")]
    PlacementRecord {
        /// Why.
        reason: String,
    },
    /// The data directory belongs to another node, cluster or embedded database.
    #[error(
        "{directory} holds the data of {found}, not of {expected}: use another directory, or the configuration that it was \
         written with"
    )]
    OtherOwner {
        /// The data directory.
        directory: String,
        /// The owner recorded in the directory.
        found: String,
        /// The owner that tried to open it.
        expected: String,
    },
}

/// Loads the tombstone GC watermarks.
async fn floors<W: ClusterWorld>(world: &W, db: &Db<W>) -> Result<Floors, StartError> {
    let floors = Floors::load(db, world.clock().now()).await;
    floors.map_err(|refusal| StartError::PlacementRecord { reason: refusal.reason })
}

/// A running node. Clones are the same node.
pub struct Node<W: ClusterWorld> {
    shared: Arc<Shared<W>>,
    recovery: Recovery,
}

struct Shared<W: ClusterWorld> {
    world: W,
    config: NodeConfig,
    /// The coordinator for the current epoch.
    coordinator: ArcSwap<Coordinator<W>>,
    /// Coordinators of named keyspaces, created on demand in this epoch.
    of_keyspaces: Mutex<BTreeMap<u32, Arc<Coordinator<W>>>>,
    /// The source of epochs; `None` with static membership.
    group: Option<Group<W>>,
    duplicates: Mutex<Duplicates>,
    client_requests: Slots,
    replica_requests: Slots,
    late_repairs: Slots,
    /// Memory budgets for read responses and scan pages.
    answers: Answers,
    pages: Answers,
    /// Deduplicates puts from coordinators.
    recent_puts: Mutex<RecentRequests>,
    /// Deduplicates metadata requests forwarded by other nodes.
    recent_asks: Mutex<RecentRequests>,
    metrics: Arc<Metrics>,
    /// Progress of the replica rebuild, if one is running.
    filling: Mutex<Option<Progress>>,
    /// Throughput of the last rebuild; 0 if there was none.
    filled_bytes_per_second: AtomicU64,
    backups: Mutex<Backups>,
    repairs: Repairs,
    hints: Hints,
    gone: Arc<Gone>,
    said: Said,
    hot: Hot,
    requests: Requests,
    samples: Samples,
    inside: Inside,
    schemas: Schemas,
    reshaping: Reshaping,
    maintenance: maintenance::Maintenance,
    /// Whether new requests are refused.
    is_stopping: AtomicBool,
}

impl<W: ClusterWorld> Clone for Node<W> {
    fn clone(&self) -> Self {
        Self { shared: self.shared.clone(), recovery: self.recovery.clone() }
    }
}

impl<W: ClusterWorld> Node<W> {
    /// Opens a node with static membership whose members never lose a disk, as in the simulator. The node handles no requests until
    /// [`Node::serve`] is called.
    pub async fn start(world: W, config: NodeConfig) -> Result<Self, StartError> {
        let placement = Arc::new(config.placement()?);
        let opened = Db::open(world.clone(), &config.data, config.engine_options()).await?;
        claim(&opened.0, &config.data, &ownership::of_fixed_members(&config)).await?;
        let epochs = Epochs::new(placement.epoch(), placement.epoch());
        let floors = floors(&world, &opened.0).await?;
        Ok(Self::assemble(world, config, opened, placement, (epochs, floors), None))
    }

    /// Opens a node that gets its cluster state from the metadata group: from its disk, from `founding` if the disk has none, or from the
    /// cluster that adds it. A node that has lost its disk must not bootstrap again.
    pub async fn start_in_group(world: W, config: NodeConfig, founding: Option<&Founding>) -> Result<Self, StartError> {
        let opened = Db::open(world.clone(), &config.data, config.engine_options()).await?;
        claim(&opened.0, &config.data, &ownership::of_group(config.node)).await?;
        Self::join(world, config, opened, founding).await
    }

    /// Opens a node whose configuration lists the members. They bootstrap the cluster together once; after that the metadata group controls
    /// membership.
    pub async fn start_by_file(world: W, config: NodeConfig) -> Result<Self, StartError> {
        Self::start_in_zones(world, config, BTreeMap::new()).await
    }

    /// Like `start_by_file`, with the zone of each node at bootstrap. `eu/a` is zone a of data centre eu.
    pub async fn start_in_zones(
        world: W,
        config: NodeConfig,
        zones: BTreeMap<NodeId, String>,
    ) -> Result<Self, StartError> {
        let placement = config.placement()?;
        let opened = Db::open(world.clone(), &config.data, config.engine_options()).await?;
        let before = ownership::claim_by_file(&opened.0, &config, &placement).await?;
        let founding = (before == Before::OfFixedMembers).then(|| founding::of_fixed_members(&config));
        let node = Self::join(world, config, opened, founding.as_ref()).await?;
        let (config, group) = (&node.shared.config, node.group().expect("it was just given one"));
        if founding.is_some() {
            ownership::join_group(node.shared.coordinator().replica().db(), config.node).await?;
        }
        if group.view().status.cluster == 0 {
            group.found_by_file(founding::nodes_of(config, zones));
        }
        Ok(node)
    }

    async fn join(
        world: W,
        config: NodeConfig,
        (db, recovery): (Db<W>, Recovery),
        founding: Option<&Founding>,
    ) -> Result<Self, StartError> {
        let group = Group::start(world.clone(), config.node, &config.data, founding).await?;
        group.read_addresses(config.nodes.clone());
        if group.is_restored() {
            placement_record::forget(&db).await?;
        }
        let stored = placement_record::load(&db).await?;
        let stored = stored.filter(|stored| stored.cluster() == group.view().status.cluster);
        let stored_epoch = stored.as_ref().map_or(0, Placement::epoch);
        stored.into_iter().for_each(|stored| group.hear_placement(stored));
        let placement = group.placement();
        let epochs = Epochs::new(placement.epoch(), stored_epoch);
        // A disk cannot be a stale copy on its first start.
        if group.starts() > 1 {
            epochs.wait_for_group(world.clock().now() + starting::UNKNOWN);
        }
        let floors = floors(&world, &db).await?;
        Ok(Self::assemble(world, config, (db, recovery), placement, (epochs, floors), Some(group)))
    }

    fn assemble(
        world: W,
        config: NodeConfig,
        (db, recovery): (Db<W>, Recovery),
        placement: Arc<Placement>,
        (epochs, floors): (Epochs, Floors),
        group: Option<Group<W>>,
    ) -> Self {
        let metrics = Arc::new(Metrics::default());
        let has_little_room = world.buggify().fires_one_in(2, "a node has room for few requests");
        let slots = |most| Slots::new(if has_little_room { FEW_REQUESTS } else { most });
        let disk = group.as_ref().map_or(0, |group| group.view().status.disk);
        let own = (config.node, disk);
        let offset = (config.max_clock_offset, config.durability == engine::Durability::Always);
        let replica =
            Replica::new(world.clone(), db, own, placement.clone(), (epochs, floors), offset, metrics.clone());
        let coordinator =
            Coordinator::new(world.clone(), config.node, placement, replica, config.max_clock_offset, metrics.clone());
        let gone = coordinator.gone().clone();
        let backups = Mutex::new(Backups::of(&config.data));
        let shared = Shared {
            world,
            config,
            coordinator: ArcSwap::from_pointee(coordinator),
            of_keyspaces: Mutex::default(),
            group,
            duplicates: Mutex::new(Duplicates::default()),
            client_requests: slots(CLIENT_REQUESTS_MAX),
            replica_requests: slots(REPLICA_REQUESTS_MAX),
            late_repairs: Slots::within(LATE_REPAIRS_MAX, LATE_REPAIRS_BYTES_MAX),
            answers: Answers::default(),
            pages: Answers::default(),
            recent_puts: Mutex::default(),
            recent_asks: Mutex::default(),
            metrics,
            filling: Mutex::default(),
            filled_bytes_per_second: AtomicU64::new(0),
            backups,
            repairs: Repairs::default(),
            hints: Hints::default(),
            gone,
            said: Said::default(),
            hot: Hot::default(),
            requests: Requests::default(),
            samples: Samples::default(),
            inside: Inside::default(),
            schemas: Schemas::default(),
            reshaping: Reshaping::default(),
            maintenance: Default::default(),
            is_stopping: AtomicBool::new(false),
        };
        Self { shared: Arc::new(shared), recovery }
    }

    /// Sets the tombstone GC grace period (default: one hour). Requests may take at most a quarter of it. It must be the same on all nodes.
    pub fn keep_deletions_for(&self, time: Duration) {
        self.shared.coordinator().replica().floors().keep_for(time);
    }

    /// Sets the hint quota per target node (default: 128 MiB). Beyond it, only the affected partitions are recorded.
    pub fn keep_hints_within(&self, bytes: u64) {
        self.shared.hints.keep_within(bytes);
    }

    /// The result of the engine's recovery at startup.
    pub fn recovery(&self) -> &Recovery {
        &self.recovery
    }

    /// The node's counters.
    pub fn metrics(&self) -> &Metrics {
        &self.shared.metrics
    }

    /// Engine statistics since it was opened.
    pub fn engine_statistics(&self) -> engine::Statistics {
        self.shared.coordinator().replica().db().statistics()
    }

    /// Memory in use: memtables, cached blocks, and the rows of requests in progress.
    pub fn memory_bytes(&self) -> u64 {
        let (shared, coordinator) = (&self.shared, self.shared.coordinator());
        let engines = [Some(coordinator.replica().db()), shared.group.as_ref().map(Group::db)];
        let in_engines = engines.into_iter().flatten().map(|db| {
            let engine::Statistics { memtable_bytes, cache, .. } = db.statistics();
            memtable_bytes + cache.resident_bytes
        });
        let rows = coordinator.replica().load().bytes() + shared.late_repairs.bytes();
        in_engines.sum::<u64>() + (rows + shared.answers.bytes() + shared.pages.bytes()) as u64
    }

    /// Reads a key's row from the local replica only, for tests and tools that inspect individual replicas. `keyspace` is empty for the
    /// default keyspace. The error says why the row cannot be read.
    pub async fn local_row(&self, keyspace: &str, key: &[u8]) -> Result<Option<Row>, String> {
        Ok(self.local(keyspace, key).await?.map(|read| read.row))
    }

    /// Like `local_row`, but returns the encoded row, including all siblings.
    pub async fn local_bytes(&self, keyspace: &str, key: &[u8]) -> Result<Option<Bytes>, String> {
        Ok(self.local(keyspace, key).await?.map(|read| read.stored))
    }

    /// Checks the local indexes of a keyspace. Returns the number of entries checked and the faults found, or `None` while an index is
    /// being built. For tests and tools only: it holds all entries in memory.
    pub async fn check_indexes(&self, keyspace: &str) -> Result<Option<(usize, Vec<String>)>, String> {
        let coordinator = self.shared.coordinator_of_name(keyspace).map_err(|failure| failure.reason)?;
        coordinator.replica().check_indexes().await.map_err(|refusal| refusal.reason)
    }

    async fn local(&self, keyspace: &str, key: &[u8]) -> Result<Option<ReadRow>, String> {
        let coordinator = match keyspace {
            "" => self.shared.coordinator(),
            name => self.shared.coordinator_of_name(name).map_err(|failure| failure.reason)?,
        };
        coordinator.replica().get(key).await.map_err(|refusal| refusal.reason)
    }

    /// The error that makes the engine reject writes until the node restarts; `None` if it is healthy.
    pub fn poisoned(&self) -> Option<String> {
        let stopped = self.group().and_then(|group| group.view().status.stopped.clone());
        self.engine_statistics().poisoned.or(stopped)
    }

    /// Takes the row read failures since the last call, for logging. Each failure is reported once per process.
    pub fn take_read_failures(&self) -> Vec<String> {
        self.shared.coordinator().replica().take_failures()
    }

    /// What this node is waiting for, while the nodes listed in its configuration have not yet bootstrapped the cluster.
    pub fn waits_for(&self) -> Option<Arc<String>> {
        self.group().and_then(Group::waits_for)
    }

    /// Progress of this node's replica rebuild; `None` if none is needed.
    pub fn filling(&self) -> Option<Progress> {
        self.shared.filling()
    }

    /// This node's member of the metadata group, if the cluster has one.
    pub fn group(&self) -> Option<&Group<W>> {
        self.shared.group.as_ref()
    }

    /// Serves until the task that runs it is cancelled, or the process ends.
    pub async fn serve(&self) {
        if let Some(group) = self.group() {
            let tasks = self.shared.world.tasks();
            drop(tasks.spawn("indexes", queries::keep_indexes(self.shared.clone(), group.clone())));
            drop(tasks.spawn("shapes", reshaping::keep_shapes(self.shared.clone(), group.clone())));
            drop(tasks.spawn("removed keyspaces", keyspaces::forget_removed(self.shared.clone(), group.clone())));
            drop(tasks.spawn("stored epochs", placement_record::keep_all(self.shared.clone(), group.clone())));
            drop(tasks.spawn("a start", starting::tell_start(self.shared.clone(), group.clone())));
            let (world, config) = (self.shared.world.clone(), self.shared.config.clone());
            if !config.nodes.is_empty() {
                drop(tasks.spawn("addresses", founding::tell_addresses(world, config, group.clone())));
            }
            drop(tasks.spawn("a new disk", filling::keep_filled(self.shared.clone(), group.clone())));
            drop(tasks.spawn("reclaiming cells", cells::reclaim(self.shared.clone())));
            maintenance::start(&self.shared);
        }
        let tasks = self.shared.world.tasks();
        drop(tasks.spawn("comparing replicas", repairing::keep_equal(self.shared.clone())));
        drop(tasks.spawn("who is there", attending::attend(self.shared.clone())));
        drop(tasks.spawn("keeping hints", hinting::keep(self.shared.clone())));
        drop(tasks.spawn("giving hints", hinting::give(self.shared.clone())));
        loop {
            let (from, frame) = self.shared.world.network().recv().await;
            self.receive(from, frame);
        }
    }

    /// Makes all writes durable and closes the engines, so that the next start needs no recovery.
    pub async fn close(&self) -> Result<(), engine::Error> {
        // Close both, even if the first fails.
        let closed = match self.group() {
            Some(group) => group.close().await,
            None => Ok(()),
        };
        self.shared.coordinator().replica().db().close().await.and(closed)
    }
}
