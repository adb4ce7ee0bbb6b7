//! One member of the metadata Raft group: it drives the Raft machine, its storage and the replicated metadata.
//!
//! ```text
//!   inbox ─▶ batch of queued events ─▶ machine ─▶ messages ─▶ one write, one sync ─▶ replies ─▶ apply ─▶ client responses
//!                                         ▲                          │
//!                                         ╰──────── persisted ───────╯
//! ```
//!
//! A reply is sent only once the state that it promises is durable, and an entry is applied only once it is durable locally.
//! Messages are still processed while a write is in flight. Their changes go into the next write, as do the applied documents and
//! the applied index.

mod addresses;
mod bootstrap;
mod disk;
mod forks;
mod recovery;
mod rejoin;
mod requests;
mod restored;
mod rollback;
mod routes;
mod strangers;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Instant, Rng};
use tokio::sync::oneshot;

use self::addresses::Addresses;
use self::bootstrap::ByFile;
pub(crate) use self::bootstrap::NodesOfFile;
use self::disk::Writing;
use self::rejoin::Successors;
use self::requests::refused;
pub(super) use self::restored::Restored;
use super::acknowledged::Acknowledged;
use super::command::{Command, Request, Response};
use super::comparison::Comparison;
use super::records::{Answer, Founding, Member, Stranger};
use super::state::{Diverged, Metadata, Rejection};
use super::store::{Identity, Store};
use super::voters::next_membership;
use crate::Feature;
use crate::compat::metadata::decode_entry;
use crate::message::{Header, Message};
use crate::outcome::{Error, ErrorCode};
use crate::raft::{Body, Machine, Outputs, Settings, Stored};
use crate::ring::Placement;
use crate::rpc::Lineage;
use crate::wire::{self, GroupMessage, SPEAK_VERSION, Said, StateHash};
use crate::world::{ClusterWorld, Network, NodeId, Peer};

/// The Raft tick interval. An election starts after 10 to 20 ticks without a leader.
pub(super) const TICK: Duration = Duration::from_millis(100);

/// Number of entries after the snapshot that triggers a new one.
const LOG_ENTRIES_MAX: u64 = 8_192;

/// Number of entries between comparisons of the members' state hashes.
const COMPARED_EVERY: u64 = 1_024;

const FORGOTTEN: &str =
    "the request is too old to deduplicate and may already have been applied; check the current state before retrying";

/// An input to the member.
pub(super) enum Event {
    /// A message from another member.
    Message(NodeId, Box<GroupMessage>, wire::Acknowledgements),
    /// A node's identity, returned for a probe or a misaddressed message.
    Stranger(NodeId, wire::Stranger, wire::Responder),
    /// This disk is a stale copy: discard its state and return a new disk id.
    BeginAnew(oneshot::Sender<u64>),
    /// The cluster's members, from the configuration file.
    File(NodesOfFile),
    /// The addresses from the configuration file, including this node's own.
    Addresses(BTreeMap<NodeId, String>),
    /// This node's configured address is one that its peers can reach.
    Advertise,
    /// A metadata request.
    Ask(Box<Ask>),
    /// Persist all applied state, before a backup copies the disk.
    Keep(oneshot::Sender<()>),
    /// Shut down.
    Close(oneshot::Sender<Result<(), engine::Error>>),
}

/// A request and its reply channel.
pub(super) struct Ask {
    pub(super) request: Request,
    pub(super) client: u64,
    pub(super) sequence: u64,
    pub(super) since: u64,
    pub(super) reply: oneshot::Sender<Response>,
}

/// A read that is waiting for its read index to be confirmed or applied.
struct Read {
    prefix: String,
    after: String,
    reply: oneshot::Sender<Response>,
}

/// Why a member has stopped.
#[derive(Debug, thiserror::Error)]
pub(super) enum Stopped {
    #[error("{0}")]
    Disk(#[from] engine::Error),
    #[error("{0}")]
    Diverged(#[from] Diverged),
    #[error("{0}")]
    Unreadable(#[from] super::table::Unreadable),
}

impl Stopped {
    pub(super) fn error(&self) -> Error {
        let is_corrupt = matches!(self, Self::Disk(error) if error.is_corruption());
        Error::not_applied(if is_corrupt { ErrorCode::CorruptData } else { ErrorCode::Unavailable }, self.to_string())
    }
}

/// A member of the metadata group. See the module docs.
pub(super) struct Participant<W: ClusterWorld> {
    world: W,
    node: NodeId,
    identity: Identity,
    /// Whether the identity is still to be written.
    is_new: bool,
    machine: Machine,
    store: Store<W>,
    /// The write in flight.
    writing: Option<Writing>,
    metadata: Metadata,
    members: BTreeMap<NodeId, Member>,
    applied: u64,
    /// The last index at which this node, as leader, proposed a state comparison.
    compared: u64,
    pub(super) lineage: Arc<Lineage>,
    outputs: Outputs,
    /// Changes to be proposed together.
    proposals: Vec<(Bytes, oneshot::Sender<Response>)>,
    /// Proposed changes by log index, with the entry's term and the reply channel.
    proposed: BTreeMap<u64, (u64, oneshot::Sender<Response>)>,
    reads: BTreeMap<u64, Read>,
    reads_begun: u64,
    /// The index that must be applied before this leader proposes another change of its own.
    asked: u64,
    /// The reported identity of members whose disk differs from the recorded one.
    strangers: BTreeMap<NodeId, Stranger>,
    /// When each node was last heard from, and the disk of its last request, which responses are addressed to.
    heard: BTreeMap<NodeId, (Instant, u64)>,
    /// Whether an applied change must be persisted at once, because the node depends on it.
    is_urgent: bool,
    /// The last leader heard from, and when. `is_called` is set by a leadership transfer to this node.
    led_by: Option<(NodeId, Instant)>,
    began: Instant,
    is_called: bool,
    /// While this node leads: when and why it was elected.
    elected: Option<String>,
    /// A pending bootstrap request.
    founding: Option<(Founding, oneshot::Sender<Response>)>,
    /// A pending request to recover from quorum loss.
    recovering: Option<oneshot::Sender<Response>>,
    /// Requests that have changed the cluster id. Their callers read it next, so the reply waits until the status is published.
    pub(super) awaiting_view: Vec<oneshot::Sender<Response>>,
    successors: Successors,
    acknowledged: Acknowledged,
    /// Whether this disk has lost log entries that it acknowledged.
    pub(super) is_rolled_back: bool,
    comparison: Comparison,
    /// A pending request to reset this disk, which is a stale copy.
    beginning_anew: Option<oneshot::Sender<u64>>,
    /// Callers waiting for all applied state to be persisted.
    copying: Vec<oneshot::Sender<()>>,
    addresses: Addresses,
    /// State of a node restored from a backup, until it rejoins a cluster.
    restored: Option<Restored>,
    /// State of a bootstrap from the configuration file, until there is a cluster.
    by_file: Option<ByFile>,
    /// The encoded bootstrap record, for the other nodes in the file. Empty unless this process bootstrapped from the file.
    founded: Bytes,
    rng: Rng,
    settings: Settings,
    /// Number of entries after the snapshot that triggers a new one.
    log_entries_max: u64,
    /// Number of entries between comparisons of the members' state hashes.
    compared_every: u64,
}

impl<W: ClusterWorld> Participant<W> {
    pub(super) fn new(
        world: W,
        node: NodeId,
        (identity, is_new): (Identity, bool),
        stored: Stored,
        (metadata, applied): (Metadata, u64),
        store: Store<W>,
    ) -> Self {
        let rng = world.rng("elections");
        // Both normally take thousands of changes. The site is evaluated once per process, so an active site always fires.
        let is_hasty =
            world.buggify().fires_one_in(1, "the metadata's log is cut early, and its states often compared");
        let (log_entries_max, compared_every) = if is_hasty { (8, 8) } else { (LOG_ENTRIES_MAX, COMPARED_EVERY) };
        let mut settings = Settings::default();
        if is_hasty {
            settings.piece_bytes = 512;
        }
        let began = world.clock().now();
        let mut participant = Self {
            world,
            node,
            identity,
            is_new,
            machine: Machine::new(node, settings, stored),
            store,
            writing: None,
            metadata,
            members: BTreeMap::new(),
            applied,
            compared: 0,
            lineage: Arc::default(),
            outputs: Outputs::default(),
            proposals: Vec::new(),
            proposed: BTreeMap::new(),
            reads: BTreeMap::new(),
            reads_begun: 0,
            asked: 0,
            strangers: BTreeMap::new(),
            heard: BTreeMap::new(),
            is_urgent: false,
            led_by: None,
            began,
            is_called: false,
            elected: None,
            settings,
            log_entries_max,
            compared_every,
            founding: None,
            recovering: None,
            awaiting_view: Vec::new(),
            successors: Successors::default(),
            acknowledged: Acknowledged::default(),
            is_rolled_back: false,
            comparison: Comparison::default(),
            beginning_anew: None,
            copying: Vec::new(),
            addresses: Addresses::default(),
            restored: None,
            by_file: None,
            founded: Bytes::new(),
            rng,
        };
        participant.meet_members();
        participant
    }

    pub(super) fn metadata(&self) -> &Metadata {
        &self.metadata
    }

    /// The placement, once the metadata records this disk. Before that, the node would mistake itself for its previous disk.
    pub(super) fn placement(&self) -> Option<Placement> {
        let is_other = |member: &Member| member.disk != 0 && member.disk != self.identity.disk;
        let is_unknown = self.restored.is_some() || self.members.get(&self.node).is_some_and(is_other);
        if is_unknown { None } else { self.metadata.placement() }
    }

    /// Reloads the members from the metadata and passes their addresses to the network.
    fn meet_members(&mut self) {
        self.members = self.metadata.members();
        self.reach_members();
    }

    /// Processes an event. `carry_out` performs the resulting work.
    pub(super) fn take(&mut self, event: Event) {
        match event {
            Event::Message(from, message, acknowledgements) => self.hear(from, *message, &acknowledgements),
            // The response is for another process with this node's name.
            Event::Stranger(_, _, responder) if ![0, self.identity.disk].contains(&responder.to_disk) => {}
            Event::Stranger(from, wire::Stranger { cluster, disk, speaks, founding, restored }, responder) => {
                let stranger = Stranger { cluster, disk, speaks };
                self.hear_response(from, disk, responder);
                match self.identity.cluster {
                    _ if self.restored.is_some() => self.meet_restored(from, stranger, restored),
                    0 => self.meet_of_file(from, stranger, &founding),
                    _ => self.meet(from, stranger),
                }
            }
            Event::BeginAnew(done) => self.beginning_anew = Some(done),
            Event::File(file) => {
                self.by_file = Some(ByFile::new(file));
                // A node that is alone in its file can bootstrap at once.
                self.found_by_file();
            }
            Event::Addresses(addresses) => self.read_file(addresses),
            Event::Advertise => self.addresses.advertise(),
            Event::Ask(ask) => self.ask(*ask),
            Event::Keep(done) => self.copying.push(done),
            Event::Close(_) => unreachable!("the group task handles `Close`"),
        }
    }

    fn hear(&mut self, from: NodeId, message: GroupMessage, acknowledgements: &wire::Acknowledgements) {
        if !self.hear_address(from, &message) {
            return;
        }
        if message.follows != 0 && message.follows == self.identity.cluster {
            self.hear_successor(from, &message);
        }
        let is_known = message.cluster == self.identity.cluster || self.identity.cluster == 0;
        if message.to_disk != self.identity.disk || !is_known || message.said.is_none() {
            // Tell the sender who is really here. Above all, a leader must learn that a disk it counts on is gone.
            let Identity { cluster, disk } = self.identity;
            let founding = if message.cluster == 0 { self.founded.clone() } else { Bytes::new() };
            let restored = self.restored.as_ref().map(Restored::to_wire);
            if let Some(own) = self.restored.as_mut().filter(|_| message.said.is_some()) {
                own.hear_living(from);
            }
            let stranger = wire::Stranger { cluster, disk, speaks: SPEAK_VERSION, founding, restored };
            let responder = self.responder(from, &message);
            return self
                .world
                .network()
                .send(Peer::Node(from), Message::Identity(stranger, responder).encode(Header::default()));
        }
        if let Some(own) = &mut self.restored {
            own.hear_living(from);
        }
        let now = self.world.clock().now();
        if message.is_answer() {
            // A response counts only if it comes from the disk that the request was sent to. Requests from an unknown disk are
            // accepted, because this node's metadata may be stale.
            if self.members.get(&from).is_some_and(|member| member.disk != message.from_disk) {
                return;
            }
        } else {
            self.heard.insert(from, (now, message.from_disk));
        }
        let disk = self.heard.get(&from).map_or(message.from_disk, |(_, disk)| *disk);
        self.heard.insert(from, (now, disk));
        if self.identity.cluster == 0 {
            // A leader addressed this exact disk, so this node joins its cluster.
            (self.identity.cluster, self.is_new) = (message.cluster, true);
        }
        match &message.said {
            Some(Said::Append(_) | Said::Heartbeat(_) | Said::Piece(_)) => self.led_by = Some((from, now)),
            Some(Said::Campaign(_)) => self.is_called = true,
            _ => {}
        }
        self.hear_acknowledgements(acknowledgements);
        let message = message.into_message(from, self.node);
        if let Some(message) = message.and_then(|message| self.screen(message, acknowledgements)) {
            let outputs = self.machine.receive(message);
            self.outputs.and_then(outputs);
        }
    }

    /// Proposes a change on the leader's own behalf. Callers retry until it is applied, so the reply is discarded.
    fn propose_own(&mut self, command: Command) {
        // A fresh client id avoids collisions with proposals from other leaders and earlier incarnations.
        let (client, sequence) = (self.rng.next_u64(), 1);
        let since = self.applied;
        let (reply, _) = oneshot::channel();
        self.ask(Ask { request: Request::Change(command), client, sequence, since, reply });
    }

    pub(super) fn tick(&mut self) {
        self.found_by_file();
        self.ask_restored();
        self.look_for_members();
        self.record_acknowledgements();
        self.tick_comparison();
        let outputs = self.machine.tick(&mut self.rng);
        self.outputs.and_then(outputs);
        if !self.machine.is_leader() {
            return self.strangers.clear();
        }
        // Probe members that were never contacted or that reported a different disk.
        for (node, member) in &self.members {
            if *node != self.node && (member.disk == 0 || self.strangers.contains_key(node)) {
                self.probe(*node, self.address(), self.metadata.follows());
            }
        }
        let (members, cluster) = (&self.members, self.identity.cluster);
        self.strangers.retain(|node, stranger| {
            members.get(node).is_some_and(|member| (member.disk, cluster) != (stranger.disk, stranger.cluster))
        });
        let strangers = self.new_disks().map(|(node, _)| node).collect();
        let is_silent = |node| self.is_silent(node);
        if let Some(next) = next_membership(&self.members, &strangers, is_silent, &self.machine.status()) {
            // If a change is in progress or the leader is new, retry on the next tick.
            if let Ok(outputs) = self.machine.change(next) {
                self.outputs.and_then(outputs);
            }
        }
        self.take_back();
        if self.has_heard_its_own()
            && let Some(command) = self.metadata.next_step()
        {
            self.asked = self.machine.status().last_index + 1;
            self.propose_own(command);
        }
        if !self.metadata.supports(Feature::ResultCodes) && self.has_heard_its_own() {
            self.asked = self.machine.status().last_index + 1;
            self.propose_own(Command::Rules { version: self.metadata.version() + 1 });
        }
        if self.applied >= self.compared + self.compared_every {
            self.compared = self.applied;
            self.propose_own(Command::Compare { index: self.applied, hash: self.metadata.hash() });
        }
    }

    /// Whether this leader's last proposal of its own was applied, or never entered the log.
    fn has_heard_its_own(&self) -> bool {
        self.applied >= self.asked.min(self.machine.status().last_index)
    }

    /// Performs all work that results from the processed events.
    ///
    /// If `is_due`, applied state is persisted now instead of with the next write.
    pub(super) async fn carry_out(&mut self, is_due: bool) -> Result<(), Stopped> {
        if let Some(index) = self.comparison.differs_at {
            return Err(Diverged::State { index }.into());
        }
        self.found().await?;
        self.keep_address().await?;
        self.recover().await?;
        self.rejoin().await?;
        self.go_on_restored().await?;
        self.begin_anew().await?;
        self.keep_applied().await?;
        self.propose();
        let messages = std::mem::take(&mut self.outputs.messages);
        self.send(messages);
        self.write_next(is_due)?;
        self.apply_all()?;
        if self.is_urgent {
            self.write_next(is_due)?;
        }
        self.answer_reads();
        self.note_election();
        if !self.machine.is_leader() {
            // The next leader may or may not keep these entries. Clients retry with the same sequence number.
            for (_, (_, reply)) in std::mem::take(&mut self.proposed) {
                let _ = reply.send(Response::Unknown("the metadata leader changed".to_string()));
            }
        }
        Ok(())
    }

    fn propose(&mut self) {
        if self.proposals.is_empty() {
            return;
        }
        let (entries, replies): (Vec<Bytes>, Vec<_>) = std::mem::take(&mut self.proposals).into_iter().unzip();
        match self.machine.propose(entries) {
            Ok((first, outputs)) => {
                self.outputs.and_then(outputs);
                let term = self.machine.status().term;
                self.proposed.extend((first..).zip(replies.into_iter().map(|reply| (term, reply))));
            }
            Err(refusal) => {
                for reply in replies {
                    let _ = reply.send(refused(refusal));
                }
            }
        }
    }

    fn send(&self, messages: Vec<crate::raft::Message>) {
        for message in messages {
            let Identity { cluster, disk } = self.identity;
            let mut body = GroupMessage::new(cluster, disk, 0, &message);
            let to_disk = if body.is_answer() {
                self.heard.get(&message.to).map(|(_, disk)| *disk)
            } else {
                self.members.get(&message.to).map(|member| member.disk)
            };
            // A member that was never contacted has no disk id to address.
            let Some(to_disk) = to_disk.filter(|disk| *disk != 0) else { continue };
            (body.to_disk, body.follows) = (to_disk, self.metadata.follows());
            if !body.is_answer() {
                body.address = self.address();
            }
            let raft = Message::Raft(Box::new(body), self.acknowledgements_for(&message, to_disk));
            let header = Header::default().with_sender(self.sender_state(&message));
            self.world.network().send(Peer::Node(message.to), raft.encode(header));
        }
    }

    /// Notes when and why this node became the leader.
    fn note_election(&mut self) {
        if !self.machine.is_leader() {
            self.elected = None;
        } else if self.elected.is_none() {
            let (term, now) = (self.machine.status().term, self.world.clock().now());
            let why = match self.led_by {
                _ if std::mem::take(&mut self.is_called) => "leadership was transferred to it".to_string(),
                Some((leader, at)) => {
                    let silence =
                        humantime::format_duration(Duration::from_millis(now.saturating_since(at).as_millis() as u64));
                    format!("{leader} had been silent for {silence}")
                }
                None => "there was no known leader".to_string(),
            };
            let micros = self.world.clock().wall().micros;
            let at =
                humantime::format_rfc3339_seconds(std::time::SystemTime::UNIX_EPOCH + Duration::from_micros(micros));
            self.elected = Some(format!("{} in term {term}, {at}, because {why}", self.node));
        }
    }

    /// Asks a member for its identity. `address` is this node's, or empty.
    fn probe(&self, node: NodeId, address: String, follows: u64) {
        let Identity { cluster, disk: from_disk } = self.identity;
        let to_disk = self.members.get(&node).map_or(0, |member| member.disk);
        let ask = GroupMessage { cluster, from_disk, to_disk, term: 0, address, follows, said: None };
        self.world
            .network()
            .send(Peer::Node(node), Message::Raft(Box::new(ask), Default::default()).encode(Header::default()));
    }

    /// Applies the entries that are committed and locally durable.
    fn apply_all(&mut self) -> Result<(), Stopped> {
        while self.applied < self.machine.applicable() {
            let index = self.applied + 1;
            let entry =
                self.machine.log().entry(index).expect("a committed entry is in the log or the snapshot").clone();
            if let Body::Command(command) = entry.body {
                let proposal = decode_entry(&command, self.metadata.version())
                    .map_err(|error| Diverged::Unreadable { index, reason: error.to_string() })?;
                if let Command::Compare { index: at, hash } = &proposal.command
                    && self.lineage.history().contradicts(self.identity.cluster, StateHash { index: *at, hash: *hash })
                {
                    return Err(Diverged::State { index: *at }.into());
                }
                let applied = self.metadata.apply_entry(index, &proposal);
                if let Some((term, reply)) = self.proposed.remove(&index) {
                    let _ = reply.send(match applied {
                        _ if term != entry.term => {
                            Response::Unknown("a new metadata leader replaced the log entry".to_string())
                        }
                        Ok(index) => Response::Done(Answer::Changed { index }),
                        Err(Rejection::Refused(error)) => Response::Rejected(error),
                        Err(Rejection::Forgotten) => Response::not_started(ErrorCode::Unavailable, FORGOTTEN),
                    });
                }
                if proposal.command.changes_cluster() {
                    self.is_urgent = true;
                    self.meet_members();
                }
            }
            self.metadata.sweep(index);
            self.applied = index;
            self.comparison.applied(self.state_hash());
            self.record_state();
        }
        Ok(())
    }

    /// Answers the reads whose read index has been applied.
    fn answer_reads(&mut self) {
        for ready in std::mem::take(&mut self.outputs.reads) {
            if ready.index.is_some_and(|index| index > self.applied) {
                self.outputs.reads.push(ready);
                continue;
            }
            let Some(read) = self.reads.remove(&ready.read) else { continue };
            let answer = match ready.index {
                Some(_) => self.read(&read.prefix, &read.after),
                None => Response::NotLeader { leader: self.machine.status().leader },
            };
            let _ = read.reply.send(answer);
        }
    }
}
