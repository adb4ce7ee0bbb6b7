//! A cluster node, generic over the world. This module opens the storage engine and wires the components together.
//!
//! ```text
//!   Network ─▶ inbox.rs ─┬─▶ Service ────────▶ replication ─▶ coordinator ─▶ replicas
//!   HTTP ────────────────╯   ReplicaService ─▶ replica ─────▶ engine
//!                            metadata group, workers
//! ```
//!
//! `bootstrap.rs` creates a cluster from a configured member list, `dispatch.rs` starts the workers, and `inspect.rs` has the node's read-only accessors.

mod access;
mod bootstrap;
mod dispatch;
mod health;
mod inbox;
mod inspect;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use engine::world::Clock;
use engine::{Db, Recovery};
use tokio::sync::oneshot;

use self::dispatch::Dispatch;
use self::inbox::Inbox;
use crate::access::Origin;
use crate::api::{Reply, Request};
use crate::config::NodeConfig;
use crate::context::NodeContext;
use crate::coordinator::Coordinator;
use crate::kinds;
use crate::kinds::documents::Migrations;
pub use crate::kinds::registered_models;
use crate::metadata::{CLUSTER_VERSION, Founding, Group, Ties};
use crate::metrics::Metrics;
use crate::outcome::{Error, ErrorCode, Reported};
use crate::replica::{Epochs, GcWatermarks, LoadError, NodeTime, Replica};
use crate::ring::Placement;
pub use crate::service::usual_folder as usual_backups_folder;
use crate::service::{Admission, Incoming, ReplicaService, ReplyTo, Service};
pub use crate::startup::StartError;
pub(crate) use crate::startup::ownership::claim;
use crate::startup::ownership::{self, Before};
use crate::workers::{CONFIRMATION_TIMEOUT, WorkerStatus, begin_run, placement_record};
use crate::world::network::Reservation;
use crate::world::{ClientId, ClusterWorld, Network, NodeId, Peer};

/// The polling interval while draining requests.
const DRAIN_POLL: Duration = Duration::from_millis(2);

/// Loads the tombstone GC watermarks and the guarded time.
async fn times<W: ClusterWorld>(
    world: &W,
    db: &Db<W>,
    config: &NodeConfig,
) -> Result<(GcWatermarks, NodeTime), StartError> {
    let watermarks = GcWatermarks::load(db, world.clock().now()).await;
    let watermarks = watermarks.map_err(|error| match error {
        LoadError::Engine(error) => StartError::Engine(error),
        LoadError::Malformed(_) => StartError::PlacementRecord { reason: error.to_string() },
    })?;
    Ok((watermarks, NodeTime::load(world, db, config.max_clock_offset).await))
}

/// A running node. Clones are the same node.
pub struct Node<W: ClusterWorld> {
    parts: Arc<Parts<W>>,
    /// The same parts.
    dispatch: Arc<dyn Dispatch>,
    recovery: Recovery,
}

struct Parts<W: ClusterWorld> {
    context: Arc<NodeContext<W>>,
    admission: Arc<Admission>,
    service: Arc<Service<W>>,
    inbox: Inbox<W>,
    workers: WorkerStatus<W>,
    migrations: Arc<Migrations>,
    /// The number of in-process clients created so far.
    clients: AtomicU64,
}

impl<W: ClusterWorld> Clone for Node<W> {
    fn clone(&self) -> Self {
        Self { parts: self.parts.clone(), dispatch: self.dispatch.clone(), recovery: self.recovery.clone() }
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
        let (watermarks, time) = times(&world, &opened.0, &config).await?;
        Ok(Self::assemble(world, config, opened, placement, (epochs, watermarks, time), None))
    }

    /// Opens a node that gets its cluster state from the metadata group: from its disk, from `founding` if the disk has none, or from the
    /// cluster that adds it. A node that has lost its disk must not bootstrap again.
    pub async fn start_in_group(world: W, config: NodeConfig, founding: Option<&Founding>) -> Result<Self, StartError> {
        Self::start_unlisted(world, config, founding, 0).await
    }

    async fn start_unlisted(
        world: W,
        config: NodeConfig,
        founding: Option<&Founding>,
        pinned: u64,
    ) -> Result<Self, StartError> {
        let opened = Db::open(world.clone(), &config.data, config.engine_options()).await?;
        claim(&opened.0, &config.data, &ownership::of_group(config.node)).await?;
        Self::join(world, config, opened, founding, pinned).await
    }

    /// Opens a node as `stormglass serve` does. With a `cluster` id, it never bootstraps and belongs to no other cluster.
    pub async fn start_as_configured(world: W, config: NodeConfig, cluster: Option<u64>) -> Result<Self, StartError> {
        let pinned = cluster.unwrap_or(0);
        match config.is_in_group {
            true => Self::start_unlisted(world, config, None, pinned).await,
            false => Self::start_listed(world, config, (BTreeMap::new(), CLUSTER_VERSION), pinned).await,
        }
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
        Self::start_at_version(world, config, zones, CLUSTER_VERSION).await
    }

    /// Like `start_in_zones`, but a new cluster begins at an older cluster version, as if older builds had bootstrapped it.
    #[doc(hidden)]
    pub async fn start_at_version(
        world: W,
        config: NodeConfig,
        zones: BTreeMap<NodeId, String>,
        cluster_version: u32,
    ) -> Result<Self, StartError> {
        Self::start_listed(world, config, (zones, cluster_version), 0).await
    }

    async fn start_listed(
        world: W,
        config: NodeConfig,
        (zones, cluster_version): (BTreeMap<NodeId, String>, u32),
        pinned: u64,
    ) -> Result<Self, StartError> {
        let placement = config.placement()?;
        let opened = Db::open(world.clone(), &config.data, config.engine_options()).await?;
        let before = ownership::claim_by_file(&opened.0, &config, &placement).await?;
        let founding = (before == Before::OfFixedMembers).then(|| bootstrap::of_fixed_members(&config));
        let node = Self::join(world, config, opened, founding.as_ref(), pinned).await?;
        let config = &node.context().config;
        let group = node.group().expect("`join` starts the metadata group");
        if founding.is_some() {
            ownership::join_group(&node.context().db(), config.node).await?;
        }
        if group.view().status.cluster == 0 {
            group.bootstrap_from(bootstrap::nodes_of(config, zones, cluster_version));
        }
        Ok(node)
    }

    async fn join(
        world: W,
        config: NodeConfig,
        (db, recovery): (Db<W>, Recovery),
        founding: Option<&Founding>,
        pinned: u64,
    ) -> Result<Self, StartError> {
        let stored = placement_record::load(&db).await?;
        let founding = founding.filter(|_| stored.is_none());
        let group = Group::start(world.clone(), config.node, &config.data, founding).await?;
        group.read_addresses(config.nodes.clone());
        if group.is_restored() {
            placement_record::forget(&db).await?;
        }
        let stored = stored.filter(|_| !group.is_restored());
        let cluster = group.view().status.cluster;
        if let Err(error) = ownership::check_pinned(&db, &config, pinned, (cluster, group.follows_at_start())).await {
            group.close().await?;
            return Err(error);
        }
        group.tie(Ties { rows: stored.as_ref().map_or(0, Placement::cluster), pinned });
        let stored = stored.filter(|stored| stored.cluster() == cluster);
        let stored_epoch = stored.as_ref().map_or(0, Placement::epoch);
        stored.into_iter().for_each(|stored| group.adopt_placement(stored));
        let placement = group.placement();
        let epochs = Epochs::new(placement.epoch(), stored_epoch).of_lineage(group.lineage().clone());
        // A disk cannot be a stale copy on its first start.
        if group.starts() > 1 {
            epochs.wait_for_group(world.clock().now() + CONFIRMATION_TIMEOUT);
        }
        let (watermarks, time) = times(&world, &db, &config).await?;
        let disk = group.view().status.disk;
        let node = Self::assemble(world, config, (db, recovery), placement, (epochs, watermarks, time), Some(group));
        begin_run(node.context(), disk, &node.recovery).await;
        Ok(node)
    }

    fn assemble(
        world: W,
        config: NodeConfig,
        (db, recovery): (Db<W>, Recovery),
        placement: Arc<Placement>,
        (epochs, watermarks, time): (Epochs, GcWatermarks, NodeTime),
        group: Option<Group<W>>,
    ) -> Self {
        let metrics = Arc::new(Metrics::default());
        let admission = Arc::new(Admission::new(world.buggify().fires_one_in(2, "a node has room for few requests")));
        let disk = group.as_ref().map_or(0, |group| group.view().status.disk);
        let own = (config.node, disk);
        let offset = (config.max_clock_offset, config.durability == engine::Durability::Always);
        let replica = Replica::new(
            world.clone(),
            db,
            own,
            placement.clone(),
            (epochs, watermarks, time),
            offset,
            metrics.clone(),
        );
        let coordinator = Coordinator::new(world, config.node, placement, replica, config.max_clock_offset, metrics);
        let context = NodeContext::new(config, group, coordinator, kinds::model_of);
        let workers = WorkerStatus::new(&context);
        let migrations = Arc::<Migrations>::default();
        let service = Arc::new(Service::new(context.clone(), admission.clone(), &workers, migrations.clone()));
        let inbox = Inbox {
            context: context.clone(),
            service: service.clone(),
            replicas: Arc::new(ReplicaService::new(context.clone(), admission.clone(), workers.repairs.clone())),
            gossip: Arc::default(),
            client_requests: Mutex::default(),
            forwarded: Mutex::default(),
        };
        let parts = Parts { context, admission, service, inbox, workers, migrations, clients: AtomicU64::new(0) };
        let parts = Arc::new(parts);
        Self { dispatch: parts.clone(), parts, recovery }
    }

    fn context(&self) -> &Arc<NodeContext<W>> {
        &self.parts.context
    }

    /// Stores this node's backups in a subdirectory of `folder` named after the node. `folder` is created if missing.
    pub fn keep_backups_in(&self, folder: &Path) {
        self.parts.service.handlers.backups.set_folder(folder);
    }

    /// Declares that the other nodes can reach this node at its address in the configuration, as with `advertise` in
    /// [`ServeConfig`](crate::config::ServeConfig). That address then replaces the one in the metadata. Call before [`Node::serve`].
    pub fn advertise(&self) {
        self.group().into_iter().for_each(Group::advertise);
    }

    /// Makes the node refuse to bootstrap a cluster that has none of these nodes, unless the set is empty. Call before [`Node::serve`].
    pub fn set_initial_members(&self, nodes: BTreeSet<NodeId>) {
        if let Some(group) = self.group() {
            group.set_initial_members(nodes);
        }
    }

    /// Sets the tombstone GC grace period (default: one hour). Requests may take at most a quarter of it. It must be the same on all nodes.
    pub fn keep_deletions_for(&self, time: Duration) {
        self.context().coordinator().replica().watermarks().keep_for(time);
    }

    /// Sets the hint quota per target node (default: 128 MiB). Beyond it, only the affected partitions are recorded.
    pub fn keep_hints_within(&self, bytes: u64) {
        self.parts.workers.hints.keep_within(bytes);
    }

    /// Serves until the task that runs it is cancelled, or the process ends.
    pub async fn serve(&self) {
        self.dispatch.start_workers();
        // A future that held the trait object itself would not be `Send` in every context.
        let node = self.clone();
        self.world().network().deliver_reserved(move |from, frame, held| node.receive(from, frame, held)).await;
    }

    fn receive(&self, from: Peer, frame: Bytes, held: Reservation) {
        self.dispatch.receive(from, frame, held);
    }

    /// Rejects new requests and waits up to the configured `request_timeout` for those in progress. Returns how many remain.
    /// [`Node::serve`] must keep running meanwhile, because it receives the other replicas' replies.
    pub async fn finish_requests(&self) -> usize {
        let context = self.context();
        let admission = &self.parts.admission;
        admission.stop();
        let deadline = context.world.clock().now() + context.config.request_timeout;
        loop {
            let left = admission.in_progress();
            if left == 0 || context.world.clock().now() >= deadline {
                return left;
            }
            context.sleep(DRAIN_POLL).await;
        }
    }

    pub(crate) fn id(&self) -> NodeId {
        self.context().config.node
    }

    /// Its clock, disk and network, for a front end in its process.
    pub fn world(&self) -> &W {
        &self.context().world
    }

    /// Allocates an id for an in-process client.
    pub(crate) fn new_client(&self) -> ClientId {
        let number = self.parts.clients.fetch_add(1, Ordering::Relaxed);
        ClientId(self.world().rng("clients within").next_u64().wrapping_add(number))
    }

    /// Executes a request from an in-process front end. The request continues if the caller drops the future.
    pub(crate) async fn execute(
        &self,
        number: (ClientId, u64),
        origin: &Origin,
        request: Request,
        timeout_micros: u64,
    ) -> Reported<Reply> {
        let (sender, reply) = oneshot::channel();
        self.dispatch.submit(number, origin, Incoming::Decoded(request, timeout_micros), ReplyTo::InProcess(sender));
        let ended =
            |_| Reported::new(Err(Error::unknown(ErrorCode::Internal, "the request ended without a reply")), None);
        reply.await.unwrap_or_else(ended)
    }

    /// Makes all writes durable and closes the engines, so that the next start needs no recovery.
    pub async fn close(&self) -> Result<(), engine::Error> {
        // Close both, even if the first fails.
        let closed = match self.group() {
            Some(group) => group.close().await,
            None => Ok(()),
        };
        self.context().coordinator().replica().db().close().await.and(closed)
    }
}
