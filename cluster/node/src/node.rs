//! A cluster node in any world. `start.rs` opens the storage engine and wires the components together.
//!
//! ```text
//!   Network ─▶ inbox.rs ─┬─▶ Service ────────▶ replication ─▶ coordinator ─▶ replicas
//!   HTTP ────────────────╯   ReplicaService ─▶ replica ─────▶ engine
//!                            metadata group, workers
//! ```
//!
//! `workers.rs` starts the workers, and `inspect.rs` has the node's read-only accessors.

mod access;
mod health;
mod in_process;
mod inbox;
mod inspect;
mod start;
mod workers;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::time::Duration;

use engine::Recovery;
use stormglass_client::Client;
use stormglass_client::requester::Requester;
use stormglass_world::any::BoxFuture;
use stormglass_world::{AnyClusterWorld, Clock, World};

use self::inbox::Inbox;
use crate::access::{Credential, Origin};
pub use crate::backup::usual_folder as usual_backups_folder;
use crate::config::NodeConfig;
use crate::context::NodeContext;
use crate::flow::Admission;
use crate::interceptor::Interceptor;
use crate::kinds::documents::Migrations;
pub use crate::kinds::registered_models;
use crate::metadata::{CLUSTER_VERSION, Founding};
use crate::service::Service;
use crate::service::WorkerStatus;
pub use crate::startup::StartError;
pub(crate) use crate::startup::ownership::claim;
use crate::workers::hand_over_marks;
use crate::world::{ClusterWorld, Network, NodeId};

/// The polling interval while draining requests.
const DRAIN_POLL: Duration = Duration::from_millis(2);

/// A running node. Clones are the same node.
#[derive(Clone)]
pub struct Node {
    parts: Arc<Parts>,
}

/// What the clones of a node share.
struct Parts {
    context: Arc<NodeContext>,
    admission: Arc<Admission>,
    service: Arc<Service>,
    inbox: Inbox,
    workers: WorkerStatus,
    migrations: Arc<Migrations>,
    /// The number of in-process clients created so far.
    clients: AtomicU64,
    recovery: Recovery,
    /// Whether the node has started on a copy of its files.
    is_file_copy: bool,
}

impl Parts {
    fn serve(self: &Arc<Self>) -> BoxFuture<'_, ()> {
        self.start_workers();
        let parts = self.clone();
        Box::pin(
            self.context
                .world
                .network()
                .deliver_reserved(move |from, frame, held| parts.inbox.receive(from, frame, held)),
        )
    }
}

impl Node {
    /// Opens a node that gets its cluster state from the metadata group: from its disk, from `founding` if the disk has none, or from the
    /// cluster that adds it. A node that has lost its disk must not bootstrap again.
    pub async fn start_in_group<W: ClusterWorld>(
        world: W,
        config: NodeConfig,
        founding: Option<&Founding>,
    ) -> Result<Self, StartError> {
        let parts = Parts::start_unlisted(AnyClusterWorld::new(world), config, founding, 0).await?;
        Ok(Self::of(parts))
    }

    /// Opens a node as `stormglass serve` does. With a `cluster` id, it never bootstraps and belongs to no other cluster. A node
    /// handles no requests until [`Node::serve`] is called.
    pub async fn start_as_configured<W: ClusterWorld>(
        world: W,
        config: NodeConfig,
        cluster: Option<u64>,
    ) -> Result<Self, StartError> {
        let pinned = cluster.unwrap_or(0);
        let erased = AnyClusterWorld::new(world);
        let starting = if config.is_in_group {
            Parts::start_unlisted(erased, config, None, pinned)
        } else {
            Parts::start_listed(erased, config, BTreeMap::new(), CLUSTER_VERSION, pinned)
        };
        Ok(Self::of(starting.await?))
    }

    /// Opens a node whose configuration lists the members. A new cluster begins with these zones, and at most at this cluster version.
    pub async fn start_at_version<W: ClusterWorld>(
        world: W,
        config: NodeConfig,
        zones: BTreeMap<NodeId, String>,
        cluster_version: u32,
    ) -> Result<Self, StartError> {
        let parts = Parts::start_listed(AnyClusterWorld::new(world), config, zones, cluster_version, 0).await?;
        Ok(Self::of(parts))
    }

    fn of(parts: Parts) -> Self {
        Self { parts: Arc::new(parts) }
    }

    fn context(&self) -> &Arc<NodeContext> {
        &self.parts.context
    }

    /// The owner of this node's backup folder, for the retention.
    pub fn backups(&self) -> &crate::backup::Backups {
        &self.parts.service.handlers.backups
    }

    /// Stores this node's backups in a subdirectory of `folder` named after the node. `folder` is created if missing.
    pub fn keep_backups_in(&self, folder: &Path) {
        self.parts.service.handlers.backups.set_folder(folder);
    }

    /// Declares that the other nodes can reach this node at its address in the configuration, as with `advertise` in
    /// [`ServeConfig`](crate::config::ServeConfig). That address then replaces the one in the metadata. Call before [`Node::serve`].
    pub fn advertise(&self) {
        self.context().group.advertise();
    }

    /// Makes the node refuse to bootstrap a cluster that has none of these nodes, unless the set is empty. Call before [`Node::serve`].
    pub fn set_initial_members(&self, nodes: BTreeSet<NodeId>) {
        self.context().group.set_initial_members(nodes);
    }

    /// Sets the tombstone GC grace period (default: one hour). Requests may take at most a quarter of it. It must be the same on all nodes.
    pub fn keep_deletions_for(&self, time: Duration) {
        self.context().coordinator().replica().watermarks().keep_for(time);
    }

    /// Sets the hint quota per target node (default: 128 MiB). Beyond it, only the affected partitions are recorded.
    pub fn keep_hints_within(&self, bytes: u64) {
        self.parts.workers.hints.keep_within(bytes);
    }

    /// Lowers the memory for the values of requests in progress (default: 512 MiB). With their copies, they can take three times as much.
    pub fn keep_requests_within(&self, bytes: usize) {
        self.context().flow.budgets.reduce_to(bytes);
    }

    /// Shows every request and worker to a simulator. Call before [`Node::serve`].
    pub fn intercept(&self, interceptor: Box<dyn Interceptor>) {
        self.context().interceptor.get_or_init(|| interceptor);
    }

    /// Serves until the task that runs it is cancelled, or the process ends.
    pub async fn serve(&self) {
        self.parts.serve().await;
    }

    /// The requests of clients and of other nodes that hold a slot.
    pub fn requests_in_progress(&self) -> usize {
        self.parts.admission.in_progress()
    }

    /// Rejects new requests and waits up to the configured `request_timeout` for those in progress. Returns how many remain.
    /// It then leaves its last writes with the witnesses of rollback detection.
    /// [`Node::serve`] must keep running meanwhile, because it receives the other replicas' replies.
    pub async fn finish_requests(&self) -> usize {
        let context = self.context();
        let admission = &self.parts.admission;
        admission.stop();
        let deadline = context.world.clock().now() + context.config.request_timeout;
        while admission.in_progress() > 0 && context.world.clock().now() < deadline {
            context.sleep(DRAIN_POLL).await;
        }
        hand_over_marks(context, &context.group).await;
        admission.in_progress()
    }

    /// Its clock, disk and network, for a front end in its process.
    pub fn world(&self) -> &AnyClusterWorld {
        &self.context().world
    }

    /// A client for a front end in this process, with the permissions of `origin`. It has no session.
    pub fn client(&self, origin: Origin, keyspace: &str) -> Client {
        Client::in_process(in_process::connect(self.parts.clone(), origin), keyspace)
    }

    /// A requester in this process, with the node's own permissions.
    pub fn requester(&self) -> Requester {
        Requester::local(in_process::connect(self.parts.clone(), Credential::Node.into()))
    }

    /// Makes all writes durable and closes the engines, so that the next start needs no recovery.
    pub async fn close(&self) -> Result<(), engine::Error> {
        // Close both, even if the first fails.
        let closed = self.context().group.close().await;
        self.context().coordinator().replica().db().close().await.and(closed)
    }
}
