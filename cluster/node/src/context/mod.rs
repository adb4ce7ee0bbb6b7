//! What request handlers and workers share: the node's I/O, configuration, metadata, and a coordinator for each keyspace.
//!
//! `epochs.rs` retries operations across epoch changes, and `keyspaces.rs` resolves a request's keyspace. Everything else keeps its
//! own state.

mod access;
mod epochs;
mod feed_ends;
mod handler;
mod keyspaces;
mod peers;
mod transactions;

use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use arc_swap::ArcSwap;
use bytes::Bytes;
use engine::Db;
use stormglass_group::Group;
use stormglass_world::{AnyClusterWorld, Clock, Tasks, World};

pub(crate) use self::epochs::{FollowUp, FollowUpRunner, Operation, Outcome};
pub(crate) use self::feed_ends::{End, FeedEnds};
pub(crate) use self::handler::{Call, Handler};
use self::keyspaces::Coordinators;
pub(crate) use self::keyspaces::{Access, ModelFactory, Route, Target};
pub(crate) use self::peers::{Sent, lane_of};
pub(crate) use self::transactions::{Running, Transactions};
use crate::config::NodeConfig;
use crate::coordinator::Coordinator;
use crate::flow::Flow;
use crate::interceptor::Interceptor;
use crate::key_locks::KeyLocks;
use crate::limits::MAX_TIMEOUT_MICROS;
use crate::message::{Return, SenderState};
use crate::metadata::Keyspaces;
use crate::metrics::Metrics;
use crate::outcome::{Error, ErrorCode};
use crate::rpc::Exchanges;
use crate::swim::DownNodes;
use crate::witness::Witness;
use crate::world::NodeId;

/// See the module.
pub(crate) struct NodeContext {
    pub(crate) world: AnyClusterWorld,
    pub(crate) config: NodeConfig,
    /// The source of epochs.
    pub(crate) group: Group,
    pub(crate) metrics: Arc<Metrics>,
    pub(crate) flow: Arc<Flow>,
    pub(crate) down: Arc<DownNodes>,
    pub(crate) access: access::Access,
    pub(crate) witness: Witness,
    /// The requests that this node has sent to the services of others.
    pub(crate) forwarded: Exchanges<Return>,
    pub(crate) transactions: Arc<Transactions>,
    /// For transactions of one item, by keyspace id and key.
    pub(crate) item_locks: KeyLocks<(u32, Bytes)>,
    pub(crate) feed_ends: FeedEnds,
    /// For the tasks that a request leaves behind.
    this: Weak<Self>,
    pub(crate) interceptor: OnceLock<Box<dyn Interceptor>>,
    /// Set by the service.
    pub(crate) follow_ups: OnceLock<Weak<dyn FollowUpRunner>>,
    /// The coordinator of the default keyspace.
    coordinator: ArcSwap<Coordinator>,
    of_keyspaces: Coordinators,
}

impl NodeContext {
    pub(crate) fn new(config: NodeConfig, group: Group, coordinator: Coordinator, models: ModelFactory) -> Arc<Self> {
        let origin = crate::rpc::new_origin(coordinator.world());
        Arc::new_cyclic(|this| Self {
            world: coordinator.world().clone(),
            transactions: Arc::new(Transactions::new(config.node, origin)),
            item_locks: KeyLocks::default(),
            feed_ends: FeedEnds::default(),
            this: this.clone(),
            interceptor: OnceLock::new(),
            follow_ups: OnceLock::new(),
            config,
            group,
            metrics: coordinator.metrics().clone(),
            flow: coordinator.flow().clone(),
            down: coordinator.gone().clone(),
            access: access::Access::default(),
            witness: Witness::default(),
            forwarded: Exchanges::new(coordinator.world().rng("forwarded requests").next_u64()),
            coordinator: ArcSwap::from_pointee(coordinator),
            of_keyspaces: Coordinators::new(models),
        })
    }

    pub(crate) fn shared(&self) -> Arc<Self> {
        self.this.upgrade().expect("a borrowed context is alive")
    }

    /// The default keyspace's coordinator in the current epoch. The epoch never decreases, even across threads.
    pub(crate) fn coordinator(&self) -> Arc<Coordinator> {
        let coordinator = self.coordinator.load_full();
        let placement = self.group.placement();
        if placement.epoch() <= coordinator.placement().epoch() {
            return coordinator;
        }
        let next = Arc::new(coordinator.in_epoch_of(placement));
        let is_newer = |present: &Coordinator| next.placement().epoch() > present.placement().epoch();
        self.coordinator.rcu(|present| if is_newer(present) { next.clone() } else { present.clone() });
        self.coordinator.load_full()
    }

    /// The storage engine that holds this node's rows.
    pub(crate) fn db(&self) -> Db {
        self.coordinator().replica().db().clone()
    }

    /// The catalog of named keyspaces that this node has applied.
    pub(crate) fn keyspaces(&self) -> Arc<Keyspaces> {
        self.group.keyspaces()
    }

    /// The values for the envelope of an outgoing message.
    pub(crate) fn cluster_and_epoch(&self) -> (u64, u64) {
        let coordinator = self.coordinator.load();
        (coordinator.placement().cluster(), coordinator.placement().epoch())
    }

    /// Lets a node whose metadata is of another history drop a message.
    pub(crate) fn sender_state(&self) -> Option<SenderState> {
        self.group.lineage().sender_state()
    }

    /// Observes a peer's epoch, and fetches its placement if it is a newer epoch of this cluster. Returns whether the peer is in this
    /// cluster. None is, once this node's metadata has diverged.
    pub(crate) fn observe_epoch(&self, node: NodeId, cluster: u64, epoch: u64) -> bool {
        let group = &self.group;
        let known = group.placement();
        // A node without a cluster does not join this way: its disk may be new and must be admitted first.
        let is_ours = cluster != 0 && cluster == known.cluster() && group.check_not_diverged().is_ok();
        if is_ours
            && epoch > known.epoch()
            && let Some(learning) = group.learn_placement(node)
        {
            drop(self.world.tasks().spawn("a newer placement", learning));
        }
        is_ours
    }

    /// See [`Group::check_not_diverged`].
    pub(crate) fn check_not_diverged(&self) -> Result<(), Error> {
        self.group.check_not_diverged()
    }

    /// Whether this node has applied the metadata of the epoch in which it serves.
    pub(crate) fn knows_epoch(&self) -> bool {
        let epoch = self.coordinator().placement().epoch();
        self.group.view().status.epoch >= epoch
    }

    /// Waits until this node has joined the cluster of its configured members. Returns the time waited.
    pub(crate) async fn wait_for_cluster(&self, timeout: Duration) -> Result<Duration, Error> {
        let group = &self.group;
        if group.placement().epoch() > 0 {
            return Ok(Duration::ZERO);
        }
        if !group.has_file() {
            return Err(self.no_cluster());
        }
        let started = self.world.clock().now();
        tokio::select! {
            biased;
            () = group.knows_epoch(1) => Ok(self.world.clock().now().saturating_since(started)),
            () = self.sleep(timeout) => Err(self.no_cluster()),
        }
    }

    /// The failure of a node that has not joined a cluster.
    pub(crate) fn no_cluster(&self) -> Error {
        let general = "this node is not a member of a cluster yet; a former member is readmitted automatically (at a new address, \
            after `stormglass cluster move`), a new node joins with `stormglass cluster add`, and only a new cluster needs \
            `stormglass cluster init`";
        let reason = self.group.waits_for().map_or(general.into(), |reason| reason.to_string());
        Error::not_applied(ErrorCode::NoCluster, reason)
    }

    /// The timeout of a request that asks for this many microseconds; 0 selects the configured default.
    pub(crate) fn timeout(&self, asked_micros: u64) -> Duration {
        let asked = match asked_micros {
            0 => self.config.request_timeout,
            micros => Duration::from_micros(micros.min(MAX_TIMEOUT_MICROS)),
        };
        // A request must not outlive the tombstones that it could have missed.
        asked.min(self.coordinator.load().replica().watermarks().kept() / 4)
    }

    pub(crate) async fn sleep(&self, time: Duration) {
        self.world.clock().sleep_until(self.world.clock().now() + time).await;
    }

    /// A buggify site that pauses more often than `linger`, and long enough for a whole transaction to pass.
    pub(crate) async fn stall(&self, site: &'static str) {
        let buggify = self.world.buggify();
        if buggify.fires_one_in(4, site) {
            // A longer pause outlasts another task's stall, and the longest the build of an index.
            let mut millis = 20;
            while millis < 320 && buggify.fires_one_in(3, site) {
                millis *= 4;
            }
            Box::pin(self.sleep(Duration::from_millis(millis))).await;
        }
    }
}
