//! Serves the requests that other coordinators send to this node's replica.
//!
//! ```text
//!   deduplicate ─▶ admit ─▶ wait for metadata that the sender already has ─▶ same cluster and epoch? ─▶ replica ─▶ reply
//! ```
//!
//! A replica that is ahead rejects the request with its epoch, and the coordinator retries there. A replica that is behind fetches the
//! placement from the coordinator first.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use stormglass_group::Group;
use stormglass_world::send_queue::SMALL_BYTES_MAX;
use stormglass_world::{Clock, Delivery, Lane, World, linger};

use super::Admission;
use crate::context::NodeContext;
use crate::coordinator::Coordinator;
use crate::flow::{Slot, Slots};
use crate::message::{Digests, Header, Inquiry, Message, ReplicaReply, ReplicaRequest};
use crate::metrics::Metrics;
use crate::outcome::{Cause, Error, ErrorCode};
use crate::repair::Repairs;
use crate::replica::{is_point_read, outdated, serve_batch, serve_replica, serve_with_digests};
use crate::ring::{DATA_KEYSPACE, PartitionId};
use crate::rpc::RecentRequests;
use crate::world::{ClusterWorld, Network, NodeId, Peer};

/// How long a request waits for this node to learn of the cluster, the keyspace or the epoch that it names.
const METADATA_TIMEOUT: Duration = Duration::from_millis(500);

/// See the module.
pub(crate) struct ReplicaService {
    context: Arc<NodeContext>,
    admission: Arc<Admission>,
    repairs: Arc<Repairs>,
    recent_writes: Mutex<RecentRequests>,
    /// The allowances of each coordinator's scans in progress.
    pages: Mutex<BTreeMap<NodeId, Slots>>,
}

impl ReplicaService {
    pub(crate) fn new(context: Arc<NodeContext>, admission: Arc<Admission>, repairs: Arc<Repairs>) -> Self {
        Self { context, admission, repairs, recent_writes: Mutex::default(), pages: Mutex::default() }
    }

    /// Starts a request in its own task, or rejects it at once. A duplicate of a write gets no reply.
    pub(crate) fn submit(
        self: &Arc<Self>,
        from: NodeId,
        header: Header,
        request: ReplicaRequest,
        digests: Option<Box<Digests>>,
    ) {
        use ReplicaRequest::{Claim, Put, Update, Vote};
        Metrics::add(&self.context.metrics.replica_requests, 1);
        if matches!(request, Put(_) | Update(_) | Vote(_) | Claim(_)) && !self.is_first(from, &header) {
            return;
        }
        let lane = if request.lane() == Lane::Request { Lane::Reply } else { request.lane() };
        let slot = match self.reserve_link(from, &header, &request).and_then(|page| Ok((self.admit()?, page))) {
            Ok(slot) => slot,
            Err(failure) => {
                return self.reply(from, vec![(header.request, self.refusal(failure))], false, Delivery::new(lane));
            }
        };
        let service = self.clone();
        let is_brief = is_point_read(&request);
        let is_write = request.is_write();
        let working = (!is_brief).then(|| self.context.flow.working.begin(from, vec![header.request]));
        let mut delivery = Delivery::new(lane);
        // Even a late acknowledgement saves a hint.
        delivery.lifetime =
            (header.timeout_millis > 0 && !is_write).then(|| Duration::from_millis(header.timeout_millis.into()));
        let serving = async move {
            let reply = match service.coordinator(from, &header, &request).await {
                Ok(coordinator) => {
                    let reply = match digests {
                        Some(digests) => {
                            Box::pin(serve_with_digests(coordinator.replica(), request, &header, &digests)).await
                        }
                        None => serve_replica(coordinator.replica(), request, header.reply_bytes_max as usize).await,
                    };
                    linger(&service.context.world, "a replica answers late").await;
                    reply
                }
                Err(refusal) => *refusal,
            };
            service.reply(from, vec![(header.request, reply)], is_write, delivery);
            drop((slot, working));
        };
        let world = &self.context.world;
        if is_brief { world.spawn_brief_request("replica", serving) } else { world.spawn_request("replica", serving) }
    }

    /// Like `submit`, for a batch of writes. It takes one task and one slot.
    pub(crate) fn submit_batch(self: &Arc<Self>, from: NodeId, header: Header, writes: Vec<(u64, ReplicaRequest)>) {
        Metrics::add(&self.context.metrics.replica_requests, writes.len() as u64);
        if !self.is_first(from, &header) {
            return;
        }
        let slot = match self.admit() {
            Ok(slot) => slot,
            Err(failure) => return self.refuse_all(from, &writes, &self.refusal(failure)),
        };
        let service = self.clone();
        let working = self.context.flow.working.begin(from, writes.iter().map(|(number, _)| *number).collect());
        let serving = async move {
            match service.coordinator(from, &header, &writes[0].1).await {
                Ok(coordinator) => {
                    serve_batch(coordinator.replica(), writes, |replies| service.reply_to_batch(from, replies)).await
                }
                Err(refusal) => service.refuse_all(from, &writes, &refusal),
            }
            drop((slot, working));
        };
        self.context.world.spawn_request("replica", serving);
    }

    /// A large row gets a frame of its own, because several might not fit one.
    fn reply_to_batch(&self, to: NodeId, mut replies: Vec<(u64, ReplicaReply)>) {
        let send = |replies| self.reply(to, replies, true, Delivery::new(Lane::Reply));
        let is_large = |(_, reply): &mut (u64, ReplicaReply)| reply.row_bytes() > SMALL_BYTES_MAX;
        replies.extract_if(.., is_large).for_each(|large| send(vec![large]));
        if !replies.is_empty() {
            send(replies);
        }
    }

    /// Answers an inquiry at once, behind any reply that it may be about.
    pub(crate) fn answer(&self, from: NodeId, number: u64, inquiry: &Inquiry) {
        let context = &self.context;
        let mut reply = ReplicaReply::default();
        if let Some(about) = inquiry.about {
            reply.is_working = context.flow.working.has(from, about);
        } else {
            context.flow.slow_nodes.hear(from, &inquiry.slow, context.world.clock().now());
            let of_metadata = context.group.db().stalled_for();
            reply.disk_micros =
                u32::try_from(context.db().stalled_for().max(of_metadata).as_micros()).unwrap_or(u32::MAX);
            reply.sync_micros = u32::try_from(context.db().sync_floor().as_micros()).unwrap_or(u32::MAX);
        }
        let mut delivery = Delivery::new(if inquiry.is_background { Lane::Background } else { Lane::Reply });
        delivery.is_ordered = inquiry.about.is_some();
        self.reply(from, vec![(number, reply)], false, delivery);
    }

    /// Refuses a read while its sender has not taken the replies to earlier ones. Other replicas have probably answered those.
    /// A scan counts from its start, because many can be waiting for the disk.
    fn reserve_link(&self, from: NodeId, header: &Header, request: &ReplicaRequest) -> Result<Option<Slot>, Error> {
        if header.reply_bytes_max == 0 {
            return Ok(None);
        }
        let pages = matches!(request, ReplicaRequest::Scan(_) | ReplicaRequest::Cells(_)).then(|| {
            let mut pages = self.pages.lock();
            pages.entry(from).or_insert_with(|| Slots::new(usize::MAX)).clone()
        });
        let bytes =
            self.context.world.network().queued_bytes(Peer::Node(from)) + pages.as_ref().map_or(0, Slots::bytes);
        if bytes > self.context.flow.budgets.total() / 8 {
            Metrics::add(&self.context.metrics.replica_overloaded, 1);
            return Err(Error::not_applied(ErrorCode::Overloaded, format!("its link to {from} is full"))
                .with_cause(Cause::Backlog));
        }
        Ok(pages.map(|pages| pages.overdraw(header.reply_bytes_max as usize)))
    }

    fn is_first(&self, from: NodeId, header: &Header) -> bool {
        let is_first = self.recent_writes.lock().is_first(from, header.request);
        if !is_first {
            Metrics::add(&self.context.metrics.replica_duplicates, 1);
        }
        is_first
    }

    fn admit(&self) -> Result<Slot, Error> {
        let refuses = self.context.world.buggify().fires_one_in(50, "a replica refuses although it has room");
        self.admission.admit_replica(refuses, &self.context.metrics)
    }

    fn refuse_all(&self, to: NodeId, writes: &[(u64, ReplicaRequest)], refusal: &ReplicaReply) {
        self.reply(
            to,
            writes.iter().map(|(number, _)| (*number, refusal.clone())).collect(),
            false,
            Delivery::new(Lane::Reply),
        );
    }

    /// The coordinator whose replica serves the header's keyspace and epoch, or the reply if there is none.
    async fn coordinator(
        &self,
        from: NodeId,
        header: &Header,
        request: &ReplicaRequest,
    ) -> Result<Arc<Coordinator>, Box<ReplicaReply>> {
        let coordinator = self.resolve(from, header, request).await.map_err(|failure| self.refusal(failure))?;
        // Compare with the coordinator that serves: another thread may have advanced the epoch just now.
        let own_epoch = coordinator.placement().epoch();
        if header.epoch != own_epoch {
            Metrics::add(&self.context.metrics.replica_epoch_refused, 1);
            let wall_micros = coordinator.replica().guarded_time().micros;
            return Err(Box::new(ReplicaReply { wall_micros, ..outdated(header.epoch, own_epoch) }));
        }
        Ok(coordinator)
    }

    async fn resolve(
        &self,
        from: NodeId,
        header: &Header,
        request: &ReplicaRequest,
    ) -> Result<Arc<Coordinator>, Error> {
        let context = &self.context;
        context.check_not_diverged()?;
        let group = &context.group;
        if is_behind(group, header) {
            // Boxed to keep the future of every other request small.
            Box::pin(self.catch_up(group, from, header)).await;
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
        if let ReplicaRequest::Hints(hints) = request
            && !hints.beyond.is_empty()
        {
            let keyspace = header.keyspace.map_or(DATA_KEYSPACE, |(keyspace, _)| keyspace);
            self.repairs.hasten(hints.beyond.iter().map(|partition| (keyspace, PartitionId(*partition as u16))));
        }
        let mut coordinator = match header.keyspace {
            Some((keyspace, count)) if header.epoch == own_epoch => context.coordinator_of(keyspace, count)?,
            _ => coordinator,
        };
        if header.epoch == own_epoch && applies_retention(request) {
            let deadline = context.world.clock().now() + METADATA_TIMEOUT;
            coordinator = Box::pin(context.with_current_retention(&coordinator, deadline)).await?;
        }
        Ok(coordinator)
    }

    /// Waits briefly for the metadata that the sender has. The request is answered either way.
    async fn catch_up(&self, group: &Group, from: NodeId, header: &Header) {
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

    fn reply(&self, to: NodeId, mut replies: Vec<(u64, ReplicaReply)>, is_write: bool, delivery: Delivery) {
        let (cluster, epoch) = self.context.cluster_and_epoch();
        // Advertise a newer epoch, so that the coordinator fetches its placement and retries.
        let epoch = replies.iter().map(|(_, reply)| reply.newer_epoch).fold(epoch, u64::max);
        let mark = if is_write { self.context.coordinator().replica().mark() } else { None };
        let header = Header { mark, ..Header::new(replies[0].0, (cluster, epoch)) };
        let message = match replies.len() {
            1 => Message::ReplicaReply(replies.remove(0).1),
            _ => Message::ReplicaReplies(replies),
        };
        self.context.world.network().send_with(
            Peer::Node(to),
            message.encode(header.with_sender(self.context.sender_state())),
            delivery,
        );
    }
}

/// Whether the reply leaves out expired cells.
fn applies_retention(request: &ReplicaRequest) -> bool {
    matches!(request, ReplicaRequest::Cells(_) | ReplicaRequest::Compare(_) | ReplicaRequest::Missing(_))
}

/// Whether the sender knows of a cluster, an epoch or a keyspace that this node does not.
fn is_behind(group: &Group, header: &Header) -> bool {
    header.epoch > group.placement().epoch() || header.keyspace.is_some_and(|(keyspace, _)| !group.can_place(keyspace))
}
