//! One node, wired out of the rooms for any world: the engine under a replica, a coordinator, its part in the metadata group, and the
//! loop that hands every frame to the right one of them.
//!
//! ```text
//!   recv ──▶ client request ──▶ first copy? ──▶ a task: coordinator ──▶ ClientReply ──▶ read repair of late answers
//!        ──▶ replica request ─▶ own epoch? ───▶ a task: replica ──────▶ ReplicaReply
//!        ──▶ replica reply ───▶ the exchange that waits for it
//!        ──▶ anything of the metadata group ──▶ its inbox
//! ```
//!
//! | file | what the node does there |
//! |---|---|
//! | `inbox.rs`, `clients.rs` | hands on what arrives; does what clients ask |
//! | `epochs.rs`, `placement_record.rs` | serves in the newest epoch, and in none that its disk does not know |
//! | `founding.rs`, `starting.rs`, `filling.rs`, `ownership.rs` | whose cluster it is, whether its disk is a copy, a new disk, whose data |
//! | `keyspaces.rs`, `health.rs`, `stopping.rs` | whose keys are meant; whether it can write; how it ends |
//! | `release.rs` | deletes partitions that were handed over |
//! | `backups.rs` | backups of all that it holds, while it serves |
//! | `repairing.rs`, `repairs.rs` | finds what replicas lack, and gives it to them |
//! | `attending.rs` | who is there |
//! | `hinting.rs` | what others have missed while they were away, kept and given to them |
//! | `registers.rs` | keys whose writes are agreed on |
//! | `cells.rs` | cells of wide keyspaces, and what retention drops of them |
//! | `maintenance.rs`, `healing.rs` | frees deleted ranges, scrubs tables, rebuilds corrupt blocks |
//! | `service.rs` | requests of doors in this process |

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

/// Client requests in progress at once; more are refused before anything is begun.
const CLIENT_REQUESTS_MAX: usize = 4_096;

/// Requests of coordinators in progress at once; more are refused before anything is begun.
const REPLICA_REQUESTS_MAX: usize = 16_384;

/// The same for both, where the world wants a node to have no room now and then.
const FEW_REQUESTS: usize = 6;

/// Reads that have been answered and still wait for slow replicas to repair; more leave them to the next read.
const LATE_REPAIRS_MAX: usize = 1_024;
const LATE_REPAIRS_BYTES_MAX: usize = 16 << 20;

/// What a node without a cluster answers.
const NO_CLUSTER: &str = "this node belongs to no cluster yet: found one with `stormglass cluster init`";

/// A node that cannot start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The storage engine does not open.
    #[error(transparent)]
    Engine(#[from] engine::Error),
    /// The node's part of the metadata group does not open.
    #[error(transparent)]
    Metadata(#[from] metadata::OpenError),
    /// The configuration asks for a placement that cannot be.
    #[error(transparent)]
    Placement(#[from] PlacementError),
    /// What the disk knows of its cluster makes no sense.
    #[error("the placement that this data was served by cannot be read ({reason}): was it written by a newer version?")]
    PlacementRecord {
        /// Why.
        reason: String,
    },
    /// The data belongs to somebody else.
    #[error(
        "{directory} holds the data of {found}, not of {expected}: use another directory, or the configuration that it was \
         written with"
    )]
    OtherOwner {
        /// The data directory.
        directory: String,
        /// Whose data it is.
        found: String,
        /// Who was to start.
        expected: String,
    },
}

/// Below which times the deletions on this disk may have gone.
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
    /// Serves in the present epoch.
    coordinator: ArcSwap<Coordinator<W>>,
    /// Those of keyspaces with names that were asked for in this epoch.
    of_keyspaces: Mutex<BTreeMap<u32, Arc<Coordinator<W>>>>,
    /// Where epochs come from; none in a cluster whose members are fixed.
    group: Option<Group<W>>,
    duplicates: Mutex<Duplicates>,
    client_requests: Slots,
    replica_requests: Slots,
    late_repairs: Slots,
    /// Room for what reads are answered, and for what scans are.
    answers: Answers,
    pages: Answers,
    /// Puts of coordinators whose first copy was seen.
    recent_puts: Mutex<RecentRequests>,
    /// What other nodes have asked the metadata group here.
    recent_asks: Mutex<RecentRequests>,
    metrics: Arc<Metrics>,
    /// How far the filling of a new disk is.
    filling: Mutex<Option<Progress>>,
    /// How fast it was last; 0 when it never was.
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
    /// Opens the data of a node whose members never change and never lose a disk, as in a laboratory, and gets it ready to serve.
    /// Nothing is answered before [`Node::serve`].
    pub async fn start(world: W, config: NodeConfig) -> Result<Self, StartError> {
        let placement = Arc::new(config.placement()?);
        let opened = Db::open(world.clone(), &config.data, config.engine_options()).await?;
        claim(&opened.0, &config.data, &ownership::of_fixed_members(&config)).await?;
        let epochs = Epochs::new(placement.epoch(), placement.epoch());
        let floors = floors(&world, &opened.0).await?;
        Ok(Self::assemble(world, config, opened, placement, (epochs, floors), None))
    }

    /// The same for a node that takes everything about its cluster from the metadata group: from what is on its disk, from
    /// `founding` when nothing is, or from the cluster that asks for it. Whoever has lost its disk founds nothing again.
    pub async fn start_in_group(world: W, config: NodeConfig, founding: Option<&Founding>) -> Result<Self, StartError> {
        let opened = Db::open(world.clone(), &config.data, config.engine_options()).await?;
        claim(&opened.0, &config.data, &ownership::of_group(config.node)).await?;
        Self::join(world, config, opened, founding).await
    }

    /// The same for a node whose file names the members: together they found a cluster once, and from then on the cluster says who
    /// belongs to it.
    pub async fn start_by_file(world: W, config: NodeConfig) -> Result<Self, StartError> {
        Self::start_in_zones(world, config, BTreeMap::new()).await
    }

    /// The same for a cluster whose nodes are in these zones when it is founded: `eu/a` is the zone a of the data centre eu.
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
        // A disk cannot be an old copy at its first start.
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

    /// Keeps deletions for at least this long, an hour unless it is told: requests take a quarter of it at most. The same for all nodes
    /// of a cluster.
    pub fn keep_deletions_for(&self, time: Duration) {
        self.shared.coordinator().replica().floors().keep_for(time);
    }

    /// Remembers at most so many bytes of what another node has missed, 128 MiB unless it is told; of the rest only the partitions.
    pub fn keep_hints_within(&self, bytes: u64) {
        self.shared.hints.keep_within(bytes);
    }

    /// What the engine found when it opened.
    pub fn recovery(&self) -> &Recovery {
        &self.recovery
    }

    /// The node's counters.
    pub fn metrics(&self) -> &Metrics {
        &self.shared.metrics
    }

    /// What its engine has done since it was opened.
    pub fn engine_statistics(&self) -> engine::Statistics {
        self.shared.coordinator().replica().db().statistics()
    }

    /// What this node has in memory: memtables, cached blocks, and the rows of requests in progress.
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

    /// This node's own row of a key, as its disk has it; for tests and tools that look at replicas one by one. `keyspace` is
    /// empty for the one without a name. The error says why it cannot be read.
    pub async fn local_row(&self, keyspace: &str, key: &[u8]) -> Result<Option<Row>, String> {
        Ok(self.local(keyspace, key).await?.map(|read| read.row))
    }

    /// The same row as it is stored: with all values of a key that keeps siblings.
    pub async fn local_bytes(&self, keyspace: &str, key: &[u8]) -> Result<Option<Bytes>, String> {
        Ok(self.local(keyspace, key).await?.map(|read| read.stored))
    }

    /// What is wrong with the indexes of a keyspace on this node's disk, and how many entries were looked at; `None` while one is being
    /// built. For tests and tools: all entries are held in memory.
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

    /// Why this node's engine accepts no write until the node is started again; `None` while it does.
    pub fn poisoned(&self) -> Option<String> {
        let stopped = self.group().and_then(|group| group.view().status.stopped.clone());
        self.engine_statistics().poisoned.or(stopped)
    }

    /// Rows that could not be read since the last call, each failure once for as long as the node runs: for its log.
    pub fn take_read_failures(&self) -> Vec<String> {
        self.shared.coordinator().replica().take_failures()
    }

    /// What this node waits for, while its file names nodes and they have founded no cluster with it.
    pub fn waits_for(&self) -> Option<Arc<String>> {
        self.group().and_then(Group::waits_for)
    }

    /// How far the filling of this node's disk is; `None` while it needs none.
    pub fn filling(&self) -> Option<Progress> {
        self.shared.filling()
    }

    /// This node's part in the metadata group, if its cluster has one.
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

    /// Makes everything durable and closes the data, so that the next start has nothing to recover.
    pub async fn close(&self) -> Result<(), engine::Error> {
        // Both, whatever becomes of the first.
        let closed = match self.group() {
            Some(group) => group.close().await,
            None => Ok(()),
        };
        self.shared.coordinator().replica().db().close().await.and(closed)
    }
}
