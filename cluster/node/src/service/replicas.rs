//! Serves the requests that other coordinators send to this node's replica.
//!
//! ```text
//!   deduplicate ─▶ admit ─▶ wait for metadata that the sender already has ─▶ same cluster and epoch? ─▶ replica ─▶ reply
//! ```
//!
//! A replica that is ahead rejects the request with its epoch, and the coordinator retries there. A replica that is behind fetches the
//! placement from the coordinator first.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use engine::world::{Clock, Tasks, linger};

use super::Admission;
use crate::context::NodeContext;
use crate::message::{Header, Message, ReplicaReply, ReplicaRequest};
use crate::metadata::Group;
use crate::metrics::Metrics;
use crate::outcome::{Error, ErrorCode};
use crate::replica::{is_point_read, outdated, serve_replica};
use crate::ring::{DATA_KEYSPACE, PartitionId};
use crate::rpc::RecentRequests;
use crate::wire::Mark;
use crate::workers::Repairs;
use crate::world::{ClusterWorld, Network, NodeId, Peer};

/// How long a request waits for this node to learn of the cluster, the keyspace or the epoch that it names.
const METADATA_TIMEOUT: Duration = Duration::from_millis(500);

/// See the module.
pub(crate) struct ReplicaService<W: ClusterWorld> {
    context: Arc<NodeContext<W>>,
    admission: Arc<Admission>,
    repairs: Arc<Repairs>,
    recent_writes: Mutex<RecentRequests>,
}

impl<W: ClusterWorld> ReplicaService<W> {
    pub(crate) fn new(context: Arc<NodeContext<W>>, admission: Arc<Admission>, repairs: Arc<Repairs>) -> Self {
        Self { context, admission, repairs, recent_writes: Mutex::default() }
    }

    /// Starts a request in its own task, or rejects it at once. A duplicate of a write gets no reply.
    pub(crate) fn submit(self: &Arc<Self>, from: NodeId, header: Header, request: ReplicaRequest) {
        let context = &self.context;
        Metrics::add(&context.metrics.replica_requests, 1);
        if matches!(request, ReplicaRequest::Put(_) | ReplicaRequest::Update(_) | ReplicaRequest::Vote(_)) {
            let mut recent = self.recent_writes.lock().unwrap_or_else(PoisonError::into_inner);
            if !recent.is_first(from, header.request) {
                return Metrics::add(&context.metrics.replica_duplicates, 1);
            }
        }
        let refuses = context.world.buggify().fires_one_in(50, "a replica refuses although it has room");
        let slot = match self.admission.admit_replica(refuses, &context.metrics) {
            Ok(slot) => slot,
            Err(failure) => return self.reply(from, header.request, self.refusal(failure), None),
        };
        let service = self.clone();
        let is_brief = is_point_read(&request);
        let is_write = request.is_write();
        let serving = async move {
            let reply = service.serve(from, header, request).await.unwrap_or_else(|failure| service.refusal(failure));
            let mark = if is_write { service.context.coordinator().replica().mark() } else { None };
            service.reply(from, header.request, reply, mark);
            drop(slot);
        };
        match is_brief {
            true => context.world.tasks().spawn_eager("replica", serving),
            false => drop(context.world.tasks().spawn("replica", serving)),
        }
    }

    async fn serve(&self, from: NodeId, header: Header, request: ReplicaRequest) -> Result<ReplicaReply, Error> {
        let context = &self.context;
        context.check_not_diverged()?;
        if let Some(group) = context.group.as_ref().filter(|group| is_behind(group, &header)) {
            // Boxed to keep the future of every other request small.
            Box::pin(self.catch_up(group, from, &header)).await;
        }
        let coordinator = context.coordinator();
        let own_cluster = coordinator.placement().cluster();
        let own_epoch = coordinator.placement().epoch();
        if !context.observe_epoch(from, header.cluster, header.epoch) {
            Metrics::add(&context.metrics.replica_epoch_refused, 1);
            let own = if own_cluster == 0 { "none".to_string() } else { format!("{own_cluster:016x}") };
            let reason = format!("the request is from cluster {:016x}, but this node belongs to {own}", header.cluster);
            return Err(Error::not_applied(ErrorCode::Unavailable, reason));
        }
        if let ReplicaRequest::Hints(hints) = &request
            && !hints.beyond.is_empty()
        {
            let keyspace = header.keyspace.map_or(DATA_KEYSPACE, |(keyspace, _)| keyspace);
            self.repairs.hasten(hints.beyond.iter().map(|partition| (keyspace, PartitionId(*partition as u16))));
        }
        let mut coordinator = match header.keyspace {
            Some((keyspace, count)) if header.epoch == own_epoch => context.coordinator_of(keyspace, count)?,
            _ => coordinator,
        };
        if header.epoch == own_epoch && applies_retention(&request) {
            let deadline = context.world.clock().now() + METADATA_TIMEOUT;
            coordinator = Box::pin(context.with_current_retention(&coordinator, deadline)).await?;
        }
        // Compare with the coordinator that serves: another thread may have advanced the epoch just now.
        let own_epoch = coordinator.placement().epoch();
        if header.epoch != own_epoch {
            Metrics::add(&context.metrics.replica_epoch_refused, 1);
            return Ok(ReplicaReply {
                wall_micros: coordinator.replica().guarded_time().micros,
                ..outdated(header.epoch, own_epoch)
            });
        }
        let reply = serve_replica(coordinator.replica(), request).await;
        linger(&context.world, "a replica answers late").await;
        Ok(reply)
    }

    /// Waits briefly for the metadata that the sender has. The request is answered either way.
    async fn catch_up(&self, group: &Group<W>, from: NodeId, header: &Header) {
        let context = &self.context;
        let _ = context.wait_for_cluster(METADATA_TIMEOUT).await;
        if !context.observe_epoch(from, header.cluster, header.epoch) {
            return;
        }
        if let Some((keyspace, _)) = header.keyspace {
            group.until_it_can_place(keyspace, context.world.clock(), METADATA_TIMEOUT).await;
        }
        tokio::select! {
            biased;
            () = group.knows_epoch(header.epoch) => {}
            () = context.sleep(METADATA_TIMEOUT) => {}
        }
    }

    fn refusal(&self, failure: Error) -> ReplicaReply {
        let wall_micros = self.context.coordinator().replica().guarded_time().micros;
        ReplicaReply { refused: Some(failure), wall_micros, ..Default::default() }
    }

    fn reply(&self, to: NodeId, request: u64, reply: ReplicaReply, mark: Option<Mark>) {
        let (cluster, epoch) = self.context.cluster_and_epoch();
        // Advertise a newer epoch, so that the coordinator fetches its placement and retries.
        let header = Header { mark, ..Header::new(request, (cluster, epoch.max(reply.newer_epoch))) };
        let sender = self.context.sender_state();
        self.context
            .world
            .network()
            .send(Peer::Node(to), Message::ReplicaReply(reply).encode(header.with_sender(sender)));
    }
}

/// Whether the reply leaves out expired cells.
fn applies_retention(request: &ReplicaRequest) -> bool {
    matches!(request, ReplicaRequest::Cells(_) | ReplicaRequest::Compare(_) | ReplicaRequest::Missing(_))
}

/// Whether the sender knows of a cluster, an epoch or a keyspace that this node does not.
fn is_behind<W: ClusterWorld>(group: &Group<W>, header: &Header) -> bool {
    header.epoch > group.placement().epoch() || header.keyspace.is_some_and(|(keyspace, _)| !group.can_place(keyspace))
}
