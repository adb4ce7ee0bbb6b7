//! The node's interface to the metadata Raft group: a task that runs the local member, and a shared handle.
//!
//! ```text
//!   frames, requests ─▶ inbox ─▶ member ─▶ view: placement, members, leader            used for request routing
//!
//!   client request ─▶ local leader? handle it here : forward to the leader ─▶ no reply or no leader? retry with the
//!                                                                             same sequence number
//! ```
//!
//! A change is applied at most once, however often it is retried. If the request times out after a leader may have accepted it,
//! the outcome is `unknown`.

mod elections;
mod forwarded;
mod forwarding;
mod identity;
mod keyspaces;
mod moves;
mod rollback;
mod task;

use std::collections::BTreeMap;
use std::future::Future;
use std::path::Path;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use arc_swap::{ArcSwap, ArcSwapOption};
use engine::Db;
use serde::de::DeserializeOwned;
use stormglass_metadata::ring::Placement;
use stormglass_metadata::{
    Answer, Founding, GroupStatus, Keyspace, Keyspaces, Kind, PLACEMENT_PREFIX, Request, Response,
};
use stormglass_model::access::Principals;
use stormglass_model::outcome::{Cause, Error, ErrorCode};
use stormglass_protocol::rpc::{Exchanges, Lineage};
use stormglass_protocol::wire::{self, GroupMessage, MetadataAsk, MetadataReply};
use stormglass_raft::Stored;
use stormglass_world::any::BoxFuture;
use stormglass_world::{AnyClusterWorld, AnyWorld, Clock, Instant, NodeId, Tasks, World, probe};
use tokio::sync::{Notify, mpsc, oneshot};

use self::forwarded::{decode_request, encode_response};
use self::forwarding::{LeaderLatency, Numbering, PATIENCE};
use super::founding::begin;
use super::member::{Caller, Event, Participant};
use super::move_pacing::MovePacing;
use super::store::{Identity, OpenError, Store};
use super::upgrade;

/// Capacity of the member's inbox. When it is full, messages are dropped and requests rejected.
const INBOX_EVENTS_MAX: usize = 4_096;

/// Delay between retries, for example while there is no leader.
const PAUSE: Duration = Duration::from_millis(50);

/// A published snapshot of the local member's state.
#[derive(Debug, Clone)]
pub struct View {
    /// The member's Raft status.
    pub status: GroupStatus,
    /// Hash of the metadata; equal on all members at the same applied index.
    pub hash: u64,
    /// The cluster version that the metadata records.
    pub cluster_version: u32,
}

struct Shared {
    world: AnyClusterWorld,
    db: Db,
    between_batches: Arc<tokio::sync::Mutex<()>>,
    node: NodeId,
    inbox: mpsc::Sender<Event>,
    view: ArcSwap<View>,
    outgoing_voters: ArcSwap<Vec<NodeId>>,
    /// The newest known placement. Its epoch never decreases.
    placement: ArcSwap<Placement>,
    /// Wakes all waiters when the placement changes.
    placement_bell: Notify,
    keyspaces: ArcSwap<Keyspaces>,
    /// Notified when the keyspaces change.
    keyspaces_bell: Notify,
    principals: ArcSwap<Principals>,
    /// Whether a request for a newer placement is in flight.
    is_learning: AtomicBool,
    exchanges: Exchanges<MetadataReply>,
    leader_latency: LeaderLatency,
    /// Whether a configuration file, or metadata that awaits its upgrade, lists the cluster's nodes. `waits_for` says why there is no cluster yet.
    has_file: AtomicBool,
    /// Until when requests wait for the bootstrap of a node that is alone in its file.
    bootstraps_by: OnceLock<Instant>,
    waits_for: ArcSwapOption<String>,
    out_of_service: ArcSwapOption<String>,
    is_held_back: AtomicBool,
    may_be_stale: Arc<AtomicBool>,
    /// How many changes of the configured addresses were sent to the task, and how many `moved` reflects.
    addresses_sent: AtomicU64,
    addresses_published: AtomicU64,
    awaits_move: AtomicBool,
    move_pacing: Arc<MovePacing>,
    /// The current listen address and the one in the metadata, if the node has moved.
    moved: ArcSwapOption<(String, String)>,
    /// Whether this node's disk has lost log entries that it acknowledged.
    is_rolled_back: AtomicBool,
    rollback_bell: Notify,
    /// Whether the metadata has matched a leader's since the node started.
    matches_leader: AtomicBool,
    match_bell: Notify,
    lineage: Arc<Lineage>,
    /// Incarnation number of this node's disk.
    starts: AtomicU64,
    /// Whether the node started from a restored backup that had not rejoined a cluster yet.
    is_restored: bool,
    counts_every_opening: bool,
    follows_at_start: u64,
    /// Whether the member has stopped because it could not write.
    has_disk_failed: AtomicBool,
    is_advertised: AtomicBool,
}

/// A handle to the metadata group. Clones share one member.
#[derive(Clone)]
pub struct Group {
    shared: Arc<Shared>,
}

impl Group {
    /// Starts this node's member from its disk. An empty disk bootstraps from `founding` if that is given, and otherwise waits
    /// until a cluster adds it.
    ///
    /// A node that lost its disk must start without `founding`, because it may already have voted.
    pub fn start<'a>(
        world: AnyClusterWorld,
        node: NodeId,
        data: &'a Path,
        founding: Option<&'a Founding>,
    ) -> BoxFuture<'a, Result<Self, OpenError>> {
        Box::pin(async move {
            let (store, mut found) = Store::open(AnyWorld::new(world.clone()), data).await?;
            let db = store.db().clone();
            let between_batches = store.between_batches.clone();
            let starts = found.starts;
            let is_restored = found.restored.is_some();
            if is_restored {
                // A restored log may conflict with those of other members. The term and vote are safe to keep.
                found.stored = Stored { hard_state: found.stored.hard_state, ..Stored::default() };
            }
            let identity = match (found.identity, founding) {
                (Some(identity), _) => identity,
                (None, Some(founding)) => {
                    let identity;
                    (identity, found.stored, found.metadata, found.applied) = begin(node, founding)?;
                    identity
                }
                (None, None) => {
                    found.applied = 0;
                    Identity { cluster: 0, disk: world.rng("disk").next_u64().max(1) }
                }
            };
            let mut participant = Participant::new(world.clone(), node, identity, found, store);
            participant.persist_identity().await?;
            let (inbox, events) = mpsc::channel(INBOX_EVENTS_MAX);
            let view = ArcSwap::from_pointee(view(&participant));
            // With its cluster id, a node learns of the upgrade from any peer that has applied it.
            let awaits_upgrade = !is_restored && upgrade::is_pending(participant.metadata());
            let unplaced = Placement::nowhere().of_cluster(if awaits_upgrade { identity.cluster } else { 0 });
            let placement = participant.placement().unwrap_or(unplaced);
            let placement = ArcSwap::from_pointee(placement);
            let is_learning = AtomicBool::new(false);
            let keyspaces = ArcSwap::new(participant.metadata().keyspaces().clone());
            let keyspaces_bell = Notify::new();
            let exchanges = Exchanges::new(world.rng("metadata exchanges").next_u64());
            let shared = Arc::new(Shared {
                world: world.clone(),
                db,
                between_batches,
                node,
                inbox,
                view,
                outgoing_voters: ArcSwap::default(),
                placement,
                placement_bell: Notify::new(),
                keyspaces,
                keyspaces_bell,
                principals: ArcSwap::new(participant.metadata().principals().clone()),
                is_learning,
                exchanges,
                leader_latency: LeaderLatency::default(),
                has_file: AtomicBool::new(awaits_upgrade),
                addresses_sent: AtomicU64::new(0),
                addresses_published: AtomicU64::new(0),
                bootstraps_by: OnceLock::new(),
                waits_for: ArcSwapOption::empty(),
                out_of_service: ArcSwapOption::empty(),
                is_held_back: AtomicBool::new(false),
                may_be_stale: participant.may_be_stale.clone(),
                awaits_move: AtomicBool::new(false),
                moved: ArcSwapOption::empty(),
                is_rolled_back: AtomicBool::new(false),
                rollback_bell: Notify::new(),
                matches_leader: AtomicBool::new(false),
                match_bell: Notify::new(),
                move_pacing: participant.move_pacing.clone(),
                lineage: participant.lineage().clone(),
                starts: AtomicU64::new(starts),
                is_restored,
                counts_every_opening: upgrade::counts_every_opening(participant.metadata()),
                follows_at_start: participant.metadata().follows(),
                has_disk_failed: AtomicBool::new(false),
                is_advertised: AtomicBool::new(false),
            });
            participant.publish_lineage();
            drop(world.tasks().spawn("metadata group", task::run(shared.clone(), participant, events)));
            Ok(Self { shared })
        })
    }

    /// The latest published state.
    pub fn view(&self) -> Arc<View> {
        self.shared.view.load_full()
    }

    /// The former voters during a membership change, otherwise none. Until the change ends, a majority of them is needed too.
    pub fn outgoing_voters(&self) -> Vec<NodeId> {
        self.shared.outgoing_voters.load().to_vec()
    }

    /// While the result lives, the storage engine holds no part of a write.
    pub async fn hold_split_writes(&self) -> tokio::sync::MutexGuard<'_, ()> {
        self.shared.between_batches.lock().await
    }

    /// The storage engine that holds the metadata.
    pub fn db(&self) -> &Db {
        &self.shared.db
    }

    /// Whether the member has stopped because it could not write, which reopening the node can cure.
    pub fn has_disk_failed(&self) -> bool {
        self.shared.has_disk_failed.load(Ordering::Acquire)
    }

    /// The newest known placement; epoch 0 while the node belongs to no cluster.
    pub fn placement(&self) -> Arc<Placement> {
        self.shared.placement.load_full()
    }

    /// Waits until this node knows the placement of `epoch`, or of a newer one.
    pub async fn knows_epoch(&self, epoch: u64) {
        loop {
            let mut rung = pin!(self.shared.placement_bell.notified());
            rung.as_mut().enable();
            if self.placement().epoch() >= epoch {
                return;
            }
            rung.await;
        }
    }

    pub fn keyspaces(&self) -> Arc<Keyspaces> {
        self.shared.keyspaces.load_full()
    }

    /// The principals, at least as of the applied index of an earlier [`Self::view`].
    pub fn principals(&self) -> Arc<Principals> {
        self.shared.principals.load_full()
    }

    /// Waits until the keyspaces differ from `since`.
    pub async fn keyspaces_changed(&self, since: &Arc<Keyspaces>) {
        loop {
            let mut rung = pin!(self.shared.keyspaces_bell.notified());
            rung.as_mut().enable();
            if !Arc::ptr_eq(&self.keyspaces(), since) {
                return;
            }
            rung.await;
        }
    }

    /// Looks up a keyspace and its kind. An unknown name is read from the leader, so that a client can use a keyspace on any
    /// node right after creating it.
    pub async fn keyspace(&self, name: &str, number: (u64, u64), timeout: Duration) -> Result<(Keyspace, Kind), Error> {
        let known = self.keyspaces();
        if let Some(keyspace) = known.get(name) {
            return Ok((keyspace.clone(), known.kind(name)));
        }
        let document = format!("keyspace/{name}");
        if let Some(keyspace) = self.document(&document, number, timeout).await? {
            let kind = self.document(&format!("kind/{name}"), number, timeout).await?;
            // Its replication factor is valid only with a placement that is at least as new.
            let read = Request::Read { prefix: PLACEMENT_PREFIX.to_string(), after: String::new(), stale: false };
            self.adopt_placement_documents(self.execute(read, number, timeout).await?);
            return Ok((keyspace, kind.unwrap_or_default()));
        }
        let reason = if known.was_removed(name) {
            format!("keyspace `{name}` was dropped")
        } else {
            format!("keyspace `{name}` does not exist; create it with `stormglass keyspace create {name}`")
        };
        Err(Error::not_applied(ErrorCode::KeyspaceNotFound, reason))
    }

    /// Reads one document through the leader.
    async fn document<T: DeserializeOwned>(
        &self,
        name: &str,
        number: (u64, u64),
        timeout: Duration,
    ) -> Result<Option<T>, Error> {
        let request = Request::Read { prefix: name.to_string(), after: String::new(), stale: false };
        let Answer::Documents { mut documents, .. } = self.execute(request, number, timeout).await? else {
            return Ok(None);
        };
        let unreadable = |error| {
            Error::not_applied(ErrorCode::CorruptData, format!("cannot decode metadata record {name}: {error}"))
        };
        documents.remove(name).map(serde_json::from_value).transpose().map_err(unreadable)
    }

    /// Fetches the placement because `from` is in a newer epoch, unless a fetch is already in flight. The leader is asked first, since
    /// the metadata of `from` may have diverged.
    pub fn learn_placement(&self, from: NodeId) -> Option<impl Future<Output = ()> + Send + use<>> {
        if self.shared.is_learning.swap(true, Ordering::Relaxed) {
            return None;
        }
        let group = self.clone();
        Some(async move {
            let read = |stale| Request::Read { prefix: PLACEMENT_PREFIX.to_string(), after: String::new(), stale };
            let reply = if group.view().status.leader.is_some()
                && let Ok(answer) = group.execute(read(false), (0, 0), PATIENCE).await
            {
                Response::Done(answer)
            } else {
                probe("metadata: a placement is fetched from a peer");
                group.forward(from, &read(true), Numbering::default(), PATIENCE).await
            };
            group.shared.is_learning.store(false, Ordering::Relaxed);
            if let Response::Done(answer) = reply {
                group.adopt_placement_documents(answer);
            }
        })
    }

    fn adopt_placement_documents(&self, answer: Answer) {
        if let Answer::Documents { mut documents, .. } = answer
            && let Some(plan) = documents.remove("placement")
            && let Ok(plan) = serde_json::from_value(plan)
            && let Some(arrangement) = stormglass_metadata::arrangement_of(documents)
            && let Ok(placement) = stormglass_metadata::placement(&plan, arrangement)
        {
            self.adopt_placement(placement.of_cluster(self.placement().cluster()));
        }
    }

    /// Adopts a placement of this node's cluster if it is newer than the current one.
    pub fn adopt_placement(&self, placement: Placement) {
        self.shared.advance(placement);
    }

    /// Persists all metadata committed so far, before a backup copies the disk. If no quorum answers in time, persists what this
    /// node has applied.
    pub async fn persist_committed(&self, patience: Duration) {
        let clock = self.shared.world.clock();
        let deadline = clock.now() + patience;
        let request = Request::Read { prefix: "cluster".to_string(), after: String::new(), stale: false };
        if let Ok(Answer::Documents { applied, .. }) = self.execute(request, (0, 0), patience).await {
            while self.view().status.applied < applied && clock.now() < deadline {
                clock.sleep_until(clock.now() + PAUSE).await;
            }
        }
        let (done, written) = oneshot::channel();
        if self.shared.inbox.send(Event::Persist(done)).await.is_ok() {
            // A member that has stopped writes nothing more.
            let _ = written.await;
        }
    }

    /// Persists all state and closes the store.
    pub fn close(&self) -> BoxFuture<'_, Result<(), engine::Error>> {
        Box::pin(async move {
            let (closed, done) = oneshot::channel();
            // A stopped member has nothing to close.
            if self.shared.inbox.send(Event::Close(closed)).await.is_err() {
                return Ok(());
            }
            done.await.unwrap_or(Ok(()))
        })
    }

    /// Delivers a message from another member. Drops it if the inbox is full, which Raft tolerates.
    pub fn hear(&self, from: NodeId, message: Box<GroupMessage>) {
        self.deliver_raft(from, message, wire::Acknowledgements::default());
    }

    pub fn deliver_raft(&self, from: NodeId, message: Box<GroupMessage>, disks: wire::Acknowledgements) {
        let _ = self.shared.inbox.try_send(Event::Message(from, message, disks));
    }

    /// Delivers the identity that a node returned for a probe or a misaddressed message.
    pub fn meet(&self, from: NodeId, identity: wire::IdentityReply) {
        self.deliver_identity(from, identity, wire::Responder::default());
    }

    pub fn deliver_identity(&self, from: NodeId, identity: wire::IdentityReply, responder: wire::Responder) {
        let _ = self.shared.inbox.try_send(Event::Identity(from, identity, responder));
    }

    /// Supplies the addresses from the configuration file, including this node's own.
    pub fn read_addresses(&self, addresses: BTreeMap<NodeId, String>) {
        let _ = self.shared.inbox.try_send(Event::Addresses(addresses));
        self.shared.addresses_sent.fetch_add(1, Ordering::AcqRel);
    }

    /// Makes this node's configured address replace the one in the metadata, whatever that is.
    pub fn advertise(&self) {
        self.shared.is_advertised.store(true, Ordering::Release);
        let _ = self.shared.inbox.try_send(Event::Advertise);
        self.shared.addresses_sent.fetch_add(1, Ordering::AcqRel);
    }

    /// Whether [`Self::advertise`] was called.
    pub fn is_advertised(&self) -> bool {
        self.shared.is_advertised.load(Ordering::Acquire)
    }

    /// The current listen address and the one in the metadata, if the node has moved.
    pub fn moved(&self) -> Option<Arc<(String, String)>> {
        self.shared.moved.load_full()
    }

    /// The current incarnation number of this node's disk.
    pub fn starts(&self) -> u64 {
        self.shared.starts.load(Ordering::Acquire)
    }

    /// Whether the disk's last incarnation may be the number of its openings.
    pub fn counts_every_opening(&self) -> bool {
        self.shared.counts_every_opening
    }

    /// Whether this node started from a restored backup, so that the placement on its disk cannot be trusted.
    pub fn is_restored(&self) -> bool {
        self.shared.is_restored
    }

    /// Whether a configuration file or a backup lists the nodes of this node's cluster.
    pub fn has_file(&self) -> bool {
        self.shared.is_restored || self.shared.has_file.load(Ordering::Acquire)
    }

    /// Why a node with a configuration file has no cluster yet.
    pub fn waits_for(&self) -> Option<Arc<String>> {
        self.shared.waits_for.load_full()
    }

    /// Delivers the reply to a forwarded request. Returns false if the caller is no longer waiting.
    pub fn hear_reply(&self, exchange: u64, from: NodeId, reply: MetadataReply) -> bool {
        self.shared.exchanges.deliver(exchange, from, reply)
    }

    /// Handles a request forwarded by another node.
    pub fn answer(&self, ask: MetadataAsk) -> BoxFuture<'_, MetadataReply> {
        Box::pin(async move {
            let reply = match decode_request(&ask.request) {
                Ok(request) => self.request_here(request, (ask.client, ask.sequence), ask.since).await,
                Err(error) => Response::rejected(
                    ErrorCode::UpgradeRequired,
                    format!("the metadata leader cannot parse the request and may need an upgrade: {error}"),
                ),
            };
            MetadataReply { reply: encode_response(reply) }
        })
    }

    /// Executes a client request, forwarding it to the leader if needed. `number` is the client id and sequence number.
    pub fn execute(
        &self,
        request: Request,
        number: (u64, u64),
        timeout: Duration,
    ) -> BoxFuture<'_, Result<Answer, Error>> {
        Box::pin(async move {
            let clock = self.shared.world.clock();
            let deadline = clock.now() + timeout;
            let since = self.view().status.applied;
            let is_local = request.is_local();
            let mut may_have_applied = false;
            let mut leader = self.view().status.leader;
            loop {
                let reply = match leader {
                    Some(leader) if leader != self.shared.node && !is_local => {
                        let numbering = Numbering { client: number.0, sequence: number.1, since };
                        self.forward_hedged(leader, &request, numbering, timeout / 3).await
                    }
                    _ => tokio::select! {
                        biased;
                        reply = self.request_here(request.clone(), number, since) => reply,
                        () = clock.sleep_until(deadline) => Response::Unknown(match is_local {
                            true => "this node is still working on the request; look at its status before running it elsewhere".to_string(),
                            false => "this node is the metadata leader but cannot reach a quorum".to_string(),
                        }),
                    },
                };
                let is_over = clock.now() + PAUSE >= deadline;
                let why = match reply {
                    // An earlier attempt may still commit without this node.
                    Response::NotStarted(error) if !is_local || is_over => {
                        // Only the leader sheds metadata requests.
                        let cause = (error.code == ErrorCode::Overloaded).then_some(Cause::Saturation);
                        return Err(error.unknown_if(may_have_applied).with_cause(cause));
                    }
                    Response::NotStarted(error) => error.message,
                    Response::Done(answer) => return Ok(answer),
                    Response::Rejected(error) => return Err(error),
                    Response::Unknown(why) => {
                        probe("metadata: a request has an unknown outcome");
                        may_have_applied |= request.has_effect();
                        why
                    }
                    Response::NotLeader { .. } => "no metadata leader is reachable".to_string(),
                };
                if is_over {
                    let error = Error::not_applied(ErrorCode::Timeout, format!("timed out: {why}"))
                        .unknown_if(may_have_applied);
                    let has_no_cluster = !may_have_applied && self.view().status.cluster == 0;
                    return Err(if has_no_cluster { error.with_code(ErrorCode::NoCluster) } else { error });
                }
                clock.sleep_until(clock.now() + PAUSE).await;
                leader = self.view().status.leader;
            }
        })
    }

    async fn request_here(&self, request: Request, (client, sequence): (u64, u64), since: u64) -> Response {
        if request == Request::Status {
            // Works even if the member has stopped or is blocked on its disk.
            return Response::Done(Answer::Status(Box::new(self.view().status.clone())));
        }
        let (reply, answer) = oneshot::channel();
        let caller = Caller { client, sequence, since, reply };
        if self.shared.inbox.try_send(Event::Request(Box::new(request), caller)).is_err() {
            let stopped = self.view().status.stopped.clone();
            return Response::NotStarted(Error::of_reason(
                stopped.as_deref().unwrap_or("the metadata request queue is full"),
            ));
        }
        answer.await.unwrap_or_else(|_| Response::Unknown("the metadata service on this node has stopped".to_string()))
    }
}

impl Shared {
    /// Adopts a placement if its epoch is newer, and a node may serve in it.
    fn advance(&self, placement: Placement) {
        if upgrade::is_outdated(&placement) {
            return;
        }
        let placement = Arc::new(placement);
        self.placement.rcu(|known| if placement.epoch() > known.epoch() { &placement } else { known }.clone());
        self.placement_bell.notify_waiters();
    }
}

fn view(participant: &Participant) -> View {
    let metadata = participant.metadata();
    View { status: participant.status(), hash: metadata.hash(), cluster_version: metadata.version() }
}
