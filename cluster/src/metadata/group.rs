//! The metadata group as its node uses it: a task that runs the member, and a handle for everybody else.
//!
//! ```text
//!   frames, questions ─▶ inbox ─▶ participant ─▶ view: placement, members, leader          for whoever routes requests
//!
//!   a client's request ─▶ this node leads? ask the participant : send it to the leader ─▶ no answer, no leader? once more,
//!                                                                                          with the same number
//! ```
//!
//! A change is made once however often it is asked for. When the time is up and somebody may have taken it, the answer is
//! `unknown`.

use std::collections::BTreeMap;
use std::future::Future;
use std::path::Path;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use arc_swap::{ArcSwap, ArcSwapOption};
use bytes::Bytes;
use engine::Db;
use engine::world::{Clock, Tasks};
use serde::de::DeserializeOwned;
use tokio::sync::{Notify, mpsc, oneshot};

use super::handover::PLACEMENT_PREFIX;
use super::keyspaces::Keyspaces;
use super::kinds::Kind;
use super::participant::{Ask, Event, NodesOfFile, Participant, Restored, TICK};
use super::records::{Answer, Founding, GroupStatus, Keyspace, Reply, Request};
use super::state::Metadata;
use super::store::{Identity, OpenError, Store};
use super::voters;
use crate::outcome::{Failure, FailureKind};
use crate::raft::{HardState, Membership, Snapshot, Stored};
use crate::ring::Placement;
use crate::rpc::Exchanges;
use crate::wire::{self, Body, GroupMessage, MetadataAsk, MetadataReply};
use crate::world::{ClusterWorld, Network, NodeId, Peer};

/// Events that wait for the participant; messages beyond them are lost, questions refused.
const INBOX_EVENTS_MAX: usize = 4_096;

/// How long another node's answer is waited for, at least, before somebody is asked again; else a third of the time there is.
const PATIENCE: Duration = Duration::from_millis(500);

/// Between two questions when there is no leader.
const PAUSE: Duration = Duration::from_millis(50);

/// What everybody may look at.
#[derive(Debug, Clone)]
pub struct View {
    /// Its part in the group.
    pub status: GroupStatus,
    /// A number that is the same for the same metadata after the same entry.
    pub hash: u64,
}

struct Shared<W: ClusterWorld> {
    world: W,
    db: Db<W>,
    node: NodeId,
    inbox: mpsc::Sender<Event>,
    view: ArcSwap<View>,
    /// Who holds what, as far as this node knows; never an older one than before.
    placement: ArcSwap<Placement>,
    /// Rings when that has changed, for everybody who waits for it.
    placement_bell: Notify,
    /// The keyspaces as this node knows them.
    keyspaces: ArcSwap<Keyspaces>,
    /// Rings when they have changed, for the one who waits for it.
    keyspaces_bell: Notify,
    /// Whether a newer placement is being asked for.
    is_learning: AtomicBool,
    exchanges: Exchanges<MetadataReply>,
    /// Whether a file names the nodes of the cluster, and why there is none yet.
    has_file: AtomicBool,
    waits_for: ArcSwapOption<String>,
    /// Where this node listens now, and where the group has it, when it has moved.
    moved: ArcSwapOption<(String, String)>,
    /// How often this node's disk was started.
    starts: AtomicU64,
    /// Whether it was restored from a backup, and no cluster had taken it in when it was started.
    is_restored: bool,
}

/// A handle to the group. Clones are the same member.
pub struct Group<W: ClusterWorld> {
    shared: Arc<Shared<W>>,
}

impl<W: ClusterWorld> Clone for Group<W> {
    fn clone(&self) -> Self {
        Self { shared: self.shared.clone() }
    }
}

impl<W: ClusterWorld> Group<W> {
    /// Starts this node's member with what is on its disk. A disk that has nothing takes part in `founding`, if there is one,
    /// and else waits until a cluster asks for it.
    ///
    /// Whoever has lost its disk must be started without a founding: it may have voted.
    pub async fn start(world: W, node: NodeId, data: &Path, founding: Option<&Founding>) -> Result<Self, OpenError> {
        let (store, mut found) = Store::open(world.clone(), data).await?;
        let db = store.db().clone();
        let (starts, is_restored) = (found.starts, found.restored.is_some());
        if is_restored {
            // Its log may disagree with those of the others. Its term and its vote do no harm.
            found.stored = Stored { hard_state: found.stored.hard_state, ..Stored::default() };
        }
        let restored = found.restored.map(|disk| Restored::new(node, disk, &found.metadata, found.applied));
        let (identity, is_new, stored, state) = match (found.identity, founding) {
            (Some(identity), _) => (identity, false, found.stored, (found.metadata, found.applied)),
            (None, Some(founding)) => begin(node, founding)?,
            (None, None) => {
                let disk = world.rng("disk").next_u64().max(1);
                (Identity { cluster: 0, disk }, true, found.stored, (found.metadata, 0))
            }
        };
        let mut participant = Participant::new(world.clone(), node, (identity, is_new), stored, state, store);
        participant.remember_address(found.listened);
        restored.into_iter().for_each(|restored| participant.was_restored(restored));
        participant.keep_founding().await?;
        let (inbox, events) = mpsc::channel(INBOX_EVENTS_MAX);
        let view = ArcSwap::from_pointee(view(&participant));
        let placement = participant.placement().unwrap_or_else(Placement::nowhere);
        let (placement, is_learning) = (ArcSwap::from_pointee(placement), AtomicBool::new(false));
        let (keyspaces, keyspaces_bell) = (ArcSwap::new(participant.metadata().keyspaces().clone()), Notify::new());
        let exchanges = Exchanges::new(world.rng("metadata exchanges").next_u64());
        let shared = Arc::new(Shared {
            world: world.clone(),
            db,
            node,
            inbox,
            view,
            placement,
            placement_bell: Notify::new(),
            keyspaces,
            keyspaces_bell,
            is_learning,
            exchanges,
            has_file: AtomicBool::new(false),
            waits_for: ArcSwapOption::empty(),
            moved: ArcSwapOption::empty(),
            starts: AtomicU64::new(starts),
            is_restored,
        });
        drop(world.tasks().spawn("metadata group", run(shared.clone(), participant, events)));
        Ok(Self { shared })
    }

    /// What this node knows now.
    pub fn view(&self) -> Arc<View> {
        self.shared.view.load_full()
    }

    /// Where this node keeps what the group has agreed on.
    pub(crate) fn db(&self) -> &Db<W> {
        &self.shared.db
    }

    /// Who holds what, as far as this node knows; epoch 0 while it belongs to no cluster.
    pub fn placement(&self) -> Arc<Placement> {
        self.shared.placement.load_full()
    }

    /// Waits until this node knows the placement of `epoch`, or of a newer one.
    pub(crate) async fn knows_epoch(&self, epoch: u64) {
        loop {
            let mut rung = pin!(self.shared.placement_bell.notified());
            rung.as_mut().enable();
            if self.placement().epoch() >= epoch {
                return;
            }
            rung.await;
        }
    }

    /// The keyspaces as this node knows them.
    pub(crate) fn keyspaces(&self) -> Arc<Keyspaces> {
        self.shared.keyspaces.load_full()
    }

    /// Waits until the keyspaces are others than these.
    pub(crate) async fn keyspaces_changed(&self, since: &Arc<Keyspaces>) {
        loop {
            let mut rung = pin!(self.shared.keyspaces_bell.notified());
            rung.as_mut().enable();
            if !Arc::ptr_eq(&self.keyspaces(), since) {
                return;
            }
            rung.await;
        }
    }

    /// A keyspace by its name, and what its values are. One that this node has not heard of yet is asked for, so that whoever has made it may use it
    /// everywhere at once.
    pub(crate) async fn keyspace(
        &self,
        name: &str,
        number: (u64, u64),
        timeout: Duration,
    ) -> Result<(Keyspace, Kind), Failure> {
        let known = self.keyspaces();
        if let Some(keyspace) = known.get(name) {
            return Ok((keyspace.clone(), known.kind(name)));
        }
        let document = format!("keyspace/{name}");
        if let Some(keyspace) = self.document(&document, number, timeout).await? {
            let kind = self.document(&format!("kind/{name}"), number, timeout).await?;
            // Its replication factor is valid only with a placement that is at least as new.
            let read = Request::Read { prefix: PLACEMENT_PREFIX.to_string(), after: String::new(), stale: false };
            self.hear_placement_documents(self.request(read, number, timeout).await?);
            return Ok((keyspace, kind.unwrap_or_default()));
        }
        if known.was_removed(name) {
            return Err(Failure::not_applied(FailureKind::Refused, format!("the keyspace `{name}` was removed")));
        }
        let reason = format!("there is no keyspace `{name}`: make it with `stormglass keyspace create {name}`");
        Err(Failure::not_applied(FailureKind::Refused, reason))
    }

    /// What the group has under a name, if there is anything.
    async fn document<T: DeserializeOwned>(
        &self,
        name: &str,
        number: (u64, u64),
        timeout: Duration,
    ) -> Result<Option<T>, Failure> {
        let request = Request::Read { prefix: name.to_string(), after: String::new(), stale: false };
        let Answer::Documents { mut documents, .. } = self.request(request, number, timeout).await? else {
            return Ok(None);
        };
        let unreadable = |error| Failure::not_applied(FailureKind::Refused, format!("{name}: {error}"));
        documents.remove(name).map(serde_json::from_value).transpose().map_err(unreadable)
    }

    /// Asks a node that is in a newer epoch for its placement, unless somebody is asked already.
    pub(crate) fn learn_placement(&self, from: NodeId) -> Option<impl Future<Output = ()> + Send + use<W>> {
        if self.shared.is_learning.swap(true, Ordering::Relaxed) {
            return None;
        }
        let group = self.clone();
        Some(async move {
            let request = Request::Read { prefix: PLACEMENT_PREFIX.to_string(), after: String::new(), stale: true };
            let reply = group.ask_other(from, &request, ((0, 0), 0), PATIENCE).await;
            group.shared.is_learning.store(false, Ordering::Relaxed);
            if let Reply::Done(answer) = reply {
                group.hear_placement_documents(answer);
            }
        })
    }

    fn hear_placement_documents(&self, answer: Answer) {
        if let Answer::Documents { mut documents, .. } = answer
            && let Some(plan) = documents.remove("placement")
            && let Ok(plan) = serde_json::from_value(plan)
            && let Some(arrangement) = super::moving::told(documents)
            && let Ok(placement) = super::state::placement(&plan, arrangement)
        {
            self.hear_placement(placement.of_cluster(self.placement().cluster()));
        }
    }

    /// A placement of this node's cluster is known: the newest one counts.
    pub(crate) fn hear_placement(&self, placement: Placement) {
        self.shared.advance(placement);
    }

    /// Brings everything to this node's disk that the group has agreed on until now, for a copy of it. Where no majority answers in
    /// time, it is what this node knows.
    pub(crate) async fn keep_agreed(&self, patience: Duration) {
        let clock = self.shared.world.clock();
        let deadline = clock.now() + patience;
        let request = Request::Read { prefix: "cluster".to_string(), after: String::new(), stale: false };
        if let Ok(Answer::Documents { applied, .. }) = self.request(request, (0, 0), patience).await {
            while self.view().status.applied < applied && clock.now() < deadline {
                clock.sleep_until(clock.now() + PAUSE).await;
            }
        }
        let (done, written) = oneshot::channel();
        if self.shared.inbox.send(Event::Keep(done)).await.is_ok() {
            // A member that has stopped writes nothing more.
            let _ = written.await;
        }
    }

    /// Makes everything durable and lets go of the disk.
    pub async fn close(&self) -> Result<(), engine::Error> {
        let (closed, done) = oneshot::channel();
        // Whoever has stopped has nothing to close.
        if self.shared.inbox.send(Event::Close(closed)).await.is_err() {
            return Ok(());
        }
        done.await.unwrap_or(Ok(()))
    }

    /// A message of another member. Lost when there is no room, as any message may be.
    pub fn hear(&self, from: NodeId, message: Box<GroupMessage>) {
        let _ = self.shared.inbox.try_send(Event::Message(from, message));
    }

    /// A node that a message of this one was not meant for.
    pub fn meet(&self, from: NodeId, stranger: wire::Stranger) {
        let _ = self.shared.inbox.try_send(Event::Stranger(from, stranger));
    }

    /// Founds a cluster of these nodes as soon as all of them are there, unless one of them belongs to a cluster already.
    pub(crate) fn found_by_file(&self, file: NodesOfFile) {
        self.shared.has_file.store(true, Ordering::Release);
        let _ = self.shared.inbox.try_send(Event::File(file));
    }

    /// Where the node's file says that it listens, and where the others do.
    pub(crate) fn read_addresses(&self, addresses: BTreeMap<NodeId, String>) {
        let _ = self.shared.inbox.try_send(Event::Addresses(addresses));
    }

    /// Where this node listens now, and where the group has it, when it has moved.
    pub(crate) fn moved(&self) -> Option<Arc<(String, String)>> {
        self.shared.moved.load_full()
    }

    /// How often this node's disk was started, this time included.
    pub(crate) fn starts(&self) -> u64 {
        self.shared.starts.load(Ordering::Acquire)
    }

    /// Forgets the cluster, and is another disk from now on; returns its number. What the metadata said may be long past: it belonged to
    /// a copy.
    pub(crate) async fn begin_anew(&self) -> Option<u64> {
        let (done, disk) = oneshot::channel();
        self.shared.inbox.send(Event::BeginAnew(done)).await.ok()?;
        let disk = disk.await.ok()?;
        self.shared.starts.store(1, Ordering::Release);
        Some(disk)
    }

    /// Whether this node was started with what a backup had, so that nothing on its disk says who holds what now.
    pub(crate) fn is_restored(&self) -> bool {
        self.shared.is_restored
    }

    /// Whether a file, or a backup, says of which nodes this one's cluster is to be.
    pub(crate) fn has_file(&self) -> bool {
        self.shared.is_restored || self.shared.has_file.load(Ordering::Acquire)
    }

    /// What this node waits for, while it has a file and no cluster.
    pub(crate) fn waits_for(&self) -> Option<Arc<String>> {
        self.shared.waits_for.load_full()
    }

    /// The answer of the leader to a question of this node; false when nobody waits for it any more.
    pub fn hear_reply(&self, exchange: u64, from: NodeId, reply: MetadataReply) -> bool {
        self.shared.exchanges.deliver(exchange, from, reply)
    }

    /// Answers another node's question.
    pub async fn answer(&self, ask: MetadataAsk) -> MetadataReply {
        let reply = match serde_json::from_slice(&ask.request) {
            Ok(request) => self.ask_here(request, (ask.client, ask.sequence), ask.since).await,
            Err(error) => Reply::Refused(format!("the request makes no sense here: {error}")),
        };
        MetadataReply { reply: json(&reply) }
    }

    /// Does what a client asks for, wherever the leader is. `number` is the client's, and that of its request.
    pub async fn request(&self, request: Request, number: (u64, u64), timeout: Duration) -> Result<Answer, Failure> {
        let clock = self.shared.world.clock();
        let deadline = clock.now() + timeout;
        let since = self.view().status.applied;
        let is_local = matches!(
            request,
            Request::Status | Request::Found(_) | Request::Recover | Request::Read { stale: true, .. }
        );
        let mut may_have_applied = false;
        let mut leader = self.view().status.leader;
        loop {
            let reply = match leader {
                Some(leader) if leader != self.shared.node && !is_local => {
                    self.ask_other(leader, &request, (number, since), timeout / 3).await
                }
                _ => tokio::select! {
                    biased;
                    reply = self.ask_here(request.clone(), number, since) => reply,
                    () = clock.sleep_until(deadline) => Reply::Again("this node leads, and hears no majority".to_string()),
                },
            };
            let is_over = clock.now() + PAUSE >= deadline;
            let why = match reply {
                // Whatever an earlier question has begun goes on without this node.
                Reply::Unable(why) if !is_local || is_over => {
                    let failure = if may_have_applied { Failure::unknown } else { Failure::not_applied };
                    return Err(failure(FailureKind::Refused, why));
                }
                Reply::Unable(why) => why,
                Reply::Done(answer) => return Ok(answer),
                Reply::Refused(reason) => return Err(Failure::not_applied(FailureKind::Refused, reason)),
                Reply::Again(why) => {
                    may_have_applied |= matches!(request, Request::Change(_));
                    why
                }
                Reply::AskAnother { .. } => "the metadata group has no leader that can be reached".to_string(),
            };
            if is_over {
                let reason = format!("{why}: no answer in time");
                let failure = if may_have_applied { Failure::unknown } else { Failure::not_applied };
                return Err(failure(FailureKind::Timeout, reason));
            }
            clock.sleep_until(clock.now() + PAUSE).await;
            leader = self.view().status.leader;
        }
    }

    async fn ask_here(&self, request: Request, (client, sequence): (u64, u64), since: u64) -> Reply {
        if request == Request::Status {
            // Also of a member that has stopped, or waits for its disk.
            return Reply::Done(Answer::Status(Box::new(self.view().status.clone())));
        }
        let (reply, answer) = oneshot::channel();
        let ask = Ask { request, client, sequence, since, reply };
        if self.shared.inbox.try_send(Event::Ask(Box::new(ask))).is_err() {
            let stopped = self.view().status.stopped.clone();
            return Reply::Unable(stopped.unwrap_or_else(|| "the metadata group has too much to do".to_string()));
        }
        answer.await.unwrap_or_else(|_| Reply::Again("the metadata group has stopped here".to_string()))
    }

    async fn ask_other(
        &self,
        leader: NodeId,
        request: &Request,
        (number, since): ((u64, u64), u64),
        patience: Duration,
    ) -> Reply {
        let mut exchange = self.shared.exchanges.open();
        let ask = MetadataAsk { request: json(request), client: number.0, sequence: number.1, since };
        let frame = wire::encode_in(self.placement().cluster(), exchange.number(), 0, Body::MetadataAsk(ask));
        self.shared.world.network().send(Peer::Node(leader), frame);
        let clock = self.shared.world.clock();
        let deadline = clock.sleep_until(clock.now() + patience.max(PATIENCE));
        tokio::pin!(deadline);
        let reply = tokio::select! {
            biased;
            (_, reply) = exchange.reply() => reply,
            () = &mut deadline => return Reply::Again(format!("{leader} does not answer")),
        };
        let unreadable = |error| Reply::Again(format!("the answer of {leader} makes no sense: {error}"));
        serde_json::from_slice(&reply.reply).unwrap_or_else(unreadable)
    }
}

impl<W: ClusterWorld> Shared<W> {
    /// A placement is known: the newest one counts.
    fn advance(&self, placement: Placement) {
        let placement = Arc::new(placement);
        self.placement.rcu(|known| if placement.epoch() > known.epoch() { &placement } else { known }.clone());
        self.placement_bell.notify_waiters();
    }
}

fn json<T: serde::Serialize>(value: &T) -> Bytes {
    serde_json::to_vec(value).expect("requests and replies are plain values").into()
}

/// What the first disk of a founder holds.
pub(super) fn begin(
    node: NodeId,
    founding: &Founding,
) -> Result<(Identity, bool, Stored, (Metadata, u64)), super::table::Unreadable> {
    let metadata = Metadata::found(founding)
        .map_err(|error| super::table::Unreadable { name: "the founding".to_string(), reason: error.to_string() })?;
    let disk = founding.members.get(&node).map_or(0, |member| member.disk);
    assert!(disk != 0, "{node} founds no cluster that it is not a member of");
    let membership: Membership = voters::founders(&founding.members);
    // The first entry stands for the founding: whoever comes later must get it as a snapshot.
    let snapshot = Snapshot { index: 1, term: 1, membership, data: metadata.encode() };
    let stored = Stored { hard_state: HardState { term: 1, vote: None }, snapshot, entries: Vec::new() };
    Ok((Identity { cluster: founding.cluster, disk }, true, stored, (metadata, 1)))
}

fn view<W: ClusterWorld>(participant: &Participant<W>) -> View {
    View { status: participant.status(), hash: participant.metadata().hash() }
}

async fn run<W: ClusterWorld>(
    shared: Arc<Shared<W>>,
    mut participant: Participant<W>,
    mut events: mpsc::Receiver<Event>,
) {
    let clock = shared.world.clock().clone();
    let mut next_tick = clock.now() + TICK;
    loop {
        let mut written = Ok(());
        tokio::select! {
            biased;
            done = participant.written() => written = done,
            () = clock.sleep_until(next_tick) => {}
            event = events.recv() => match event {
                Some(Event::Close(closed)) => {
                    let _ = closed.send(participant.close().await);
                    return;
                }
                Some(event) => participant.take(event),
                None => return,
            },
        }
        // Everything that came meanwhile shares one sync.
        let mut closing = None;
        while let Ok(event) = events.try_recv() {
            match event {
                Event::Close(closed) => closing = Some(closed),
                event => participant.take(event),
            }
        }
        let is_tick = clock.now() >= next_tick;
        if is_tick {
            participant.tick();
            next_tick = clock.now() + TICK;
        }
        if participant.is_held_up() {
            written = participant.written().await;
        }
        let done = match written {
            Ok(()) => participant.carry_out(is_tick).await,
            Err(error) => Err(error.into()),
        };
        let mut next = view(&participant);
        if done.is_ok() && next.status.epoch > shared.placement.load().epoch() {
            participant.placement().into_iter().for_each(|placement| shared.advance(placement));
        }
        if done.is_ok() {
            let keyspaces = participant.metadata().keyspaces();
            if !Arc::ptr_eq(&shared.keyspaces.load(), keyspaces) {
                shared.keyspaces.store(keyspaces.clone());
                shared.keyspaces_bell.notify_waiters();
            }
        }
        let waits_for = participant.waits_for();
        if waits_for.as_ref() != shared.waits_for.load().as_deref() {
            shared.waits_for.store(waits_for.map(Arc::new));
        }
        let moved = participant.moved();
        if moved.as_ref() != shared.moved.load().as_deref() {
            shared.moved.store(moved.map(Arc::new));
        }
        next.status.stopped = done.err().map(|stopped| stopped.to_string());
        let is_over = next.status.stopped.is_some();
        shared.view.store(Arc::new(next));
        if let Some(closed) = closing {
            let _ = closed.send(participant.close().await);
            return;
        }
        if is_over {
            return;
        }
    }
}
