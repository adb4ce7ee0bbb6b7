//! One member of the metadata group: the consensus machine, its disk, and the metadata that both agree on.
//!
//! ```text
//!   inbox ─▶ everything that came meanwhile ─▶ machine ─▶ messages ─▶ one write, one sync ─▶ replies ─▶ apply ─▶ answers
//!                                                 ▲                          │
//!                                                 ╰──────── persisted ───────╯
//! ```
//!
//! Nothing is said before what it promises is durable; nothing is applied before it is durable here. Messages come and go while
//! the disk is busy; whatever they leave to be written goes with the next write, as does what was applied, together with the
//! number of the last entry that it reflects.

mod addresses;
mod disk;
mod founding;
mod questions;
mod recovery;
mod restored;

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Instant, Rng};
use tokio::sync::oneshot;

use self::addresses::Addresses;
use self::disk::Writing;
use self::founding::ByFile;
pub(crate) use self::founding::NodesOfFile;
use self::questions::refused;
pub(super) use self::restored::Restored;
use super::group::begin;
use super::outcome::RULES;
use super::records::{Answer, Command, Founding, Member, Proposal, Reply, Request, Stranger};
use super::state::{Diverged, Metadata, NotDone};
use super::store::{Identity, Store};
use super::voters::next_membership;
use crate::raft::{Body, Machine, Outputs, Settings, Stored};
use crate::ring::Placement;
use crate::wire::{self, GroupMessage, SPEAK_VERSION, Said};
use crate::world::{ClusterWorld, Network, NodeId, Peer};

/// Between two ticks of the machine. An election begins after ten to twenty without a leader.
pub(super) const TICK: Duration = Duration::from_millis(100);

/// Entries behind the snapshot, at which a new one is made.
const LOG_ENTRIES_MAX: u64 = 8_192;

/// Entries between two comparisons of the members' states.
const COMPARED_EVERY: u64 = 1_024;

/// What a member is told.
pub(super) enum Event {
    /// A message of another member.
    Message(NodeId, Box<GroupMessage>),
    /// A node that a message was not meant for.
    Stranger(NodeId, wire::Stranger),
    /// This disk is a copy of an older one: it forgets what it knows, and tells its new number.
    BeginAnew(oneshot::Sender<u64>),
    /// The node has a file that names the members of its cluster.
    File(NodesOfFile),
    /// Where the node's file says that it listens, and where the others do.
    Addresses(BTreeMap<NodeId, String>),
    /// Somebody asks.
    Ask(Box<Ask>),
    /// The disk is about to be copied, and is to have all that was applied.
    Keep(oneshot::Sender<()>),
    /// The node is closed.
    Close(oneshot::Sender<Result<(), engine::Error>>),
}

/// A question, and where the answer goes.
pub(super) struct Ask {
    pub(super) request: Request,
    pub(super) client: u64,
    pub(super) sequence: u64,
    pub(super) since: u64,
    pub(super) reply: oneshot::Sender<Reply>,
}

/// A read that waits for the machine's word, or for an entry.
struct Read {
    prefix: String,
    after: String,
    reply: oneshot::Sender<Reply>,
}

/// Why a member takes no part any more.
#[derive(Debug, thiserror::Error)]
pub(super) enum Stopped {
    #[error("{0}")]
    Disk(#[from] engine::Error),
    #[error("{0}")]
    Diverged(#[from] Diverged),
    #[error("{0}")]
    Unreadable(#[from] super::table::Unreadable),
}

/// See the module.
pub(super) struct Participant<W: ClusterWorld> {
    world: W,
    node: NodeId,
    identity: Identity,
    /// Whether the identity is still to be written.
    is_new: bool,
    machine: Machine,
    store: Store<W>,
    /// What the disk is busy with.
    writing: Option<Writing>,
    metadata: Metadata,
    members: BTreeMap<NodeId, Member>,
    applied: u64,
    /// The last entry whose state was to be compared, while this node led.
    compared: u64,
    /// Hashes of the metadata after the last entries.
    hashes: BTreeMap<u64, u64>,
    outputs: Outputs,
    /// Changes to be proposed together.
    proposals: Vec<(Bytes, oneshot::Sender<Reply>)>,
    /// Changes that are in the log: their entries' terms, and who waits.
    proposed: BTreeMap<u64, (u64, oneshot::Sender<Reply>)>,
    reads: BTreeMap<u64, Read>,
    reads_begun: u64,
    /// The entry behind which this leader asks again for what the group has not made yet.
    asked: u64,
    /// Members whose disks are not those that were known: what they have now.
    strangers: BTreeMap<NodeId, Stranger>,
    /// When each other node was last heard of, and the disk that asked for something last: the answers go there.
    heard: BTreeMap<NodeId, (Instant, u64)>,
    /// Something was applied that the node waits for: it is written at once.
    is_urgent: bool,
    /// Whom this node heard lead last, and when; or that it was told to lead itself.
    led_by: Option<(NodeId, Instant)>,
    began: Instant,
    is_called: bool,
    /// While it leads: since when, and why.
    elected: Option<String>,
    /// A cluster that is to be founded here, and who asks.
    founding: Option<(Founding, oneshot::Sender<Reply>)>,
    /// Who has asked this node to go on without most voters.
    recovering: Option<oneshot::Sender<Reply>>,
    /// Who has found out that this disk is a copy.
    beginning_anew: Option<oneshot::Sender<u64>>,
    /// Who waits until the disk has all that was applied.
    copying: Vec<oneshot::Sender<()>>,
    addresses: Addresses,
    /// What this node knows of a cluster that it was backed up in, until one has taken it in.
    restored: Option<Restored>,
    /// The file by which a cluster is to be founded, as long as there is none.
    by_file: Option<ByFile>,
    /// How this node's cluster was founded by its file, for the others that it names; empty when it was not, or in another life.
    founded: Bytes,
    rng: Rng,
    settings: Settings,
    /// Entries behind the snapshot, at which a new one is made.
    log_entries_max: u64,
    /// Entries between two comparisons of the members' states.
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
        // Both are rare where nobody makes thousands of changes. A node asks once a life, so an active site always fires.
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
            hashes: BTreeMap::new(),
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

    /// Who holds what, once the metadata knows this disk: before that it would take itself for the one before.
    pub(super) fn placement(&self) -> Option<Placement> {
        let is_other = |member: &Member| member.disk != 0 && member.disk != self.identity.disk;
        let is_unknown = self.restored.is_some() || self.members.get(&self.node).is_some_and(is_other);
        if is_unknown { None } else { self.metadata.placement() }
    }

    /// Founds the cluster that this node was asked to be a founder of.
    async fn found(&mut self) -> Result<(), Stopped> {
        let Some((founding, reply)) = self.founding.take() else { return Ok(()) };
        while self.writing.is_some() {
            self.written().await?;
        }
        let own = founding.members.get(&self.node).map(|member| member.disk);
        let refused = match self.identity.cluster {
            0 if own == Some(self.identity.disk) => None,
            0 => Some(Reply::Refused(format!("{} is not who it was said to be: look at it again", self.node))),
            // Another founder leads already, and was here first: the beginning comes from there.
            cluster if cluster == founding.cluster => Some(Reply::Done(Answer::Founded)),
            cluster => Some(Reply::Refused(format!("{} belongs to cluster {cluster:016x} already", self.node))),
        };
        if let Some(refused) = refused {
            let _ = reply.send(refused);
            return Ok(());
        }
        match begin(self.node, &founding) {
            Ok((identity, is_new, stored, (metadata, applied))) => {
                self.machine = Machine::new(self.node, self.settings, stored);
                (self.identity, self.is_new, self.applied) = (identity, is_new, applied);
                self.metadata = metadata;
                self.meet_members();
                self.keep_founding().await?;
                self.tell_of_founding();
                let _ = reply.send(Reply::Done(Answer::Founded));
            }
            Err(error) => drop(reply.send(Reply::Refused(error.to_string()))),
        }
        Ok(())
    }

    /// The members are those of the metadata now; the network must know where they listen.
    fn meet_members(&mut self) {
        self.members = self.metadata.members();
        self.reach_members();
    }

    /// Takes what happened; what follows from it is done by `carry_out`.
    pub(super) fn take(&mut self, event: Event) {
        match event {
            Event::Message(from, message) => self.hear(from, *message),
            Event::Stranger(from, wire::Stranger { cluster, disk, speaks, founding, restored }) => {
                let stranger = Stranger { cluster, disk, speaks };
                match self.identity.cluster {
                    _ if self.restored.is_some() => self.meet_restored(from, stranger, restored),
                    0 => self.meet_of_file(from, stranger, &founding),
                    _ => self.meet(from, stranger),
                }
            }
            Event::BeginAnew(done) => self.beginning_anew = Some(done),
            Event::File(file) => {
                self.by_file = Some(ByFile::new(file));
                // A node that is alone in its file need not wait.
                self.found_by_file();
            }
            Event::Addresses(addresses) => self.read_file(addresses),
            Event::Ask(ask) => self.ask(*ask),
            Event::Keep(done) => self.copying.push(done),
            Event::Close(_) => unreachable!("whoever runs the member closes it"),
        }
    }

    fn hear(&mut self, from: NodeId, message: GroupMessage) {
        // A member that only wants to know who is there says where it is; in other messages it is what the group had said.
        if !message.address.is_empty() && (message.said.is_none() || !self.members.contains_key(&from)) {
            self.hear_address(from, message.from_disk, &message.address);
        }
        if message.to_disk == self.identity.disk && message.follows != 0 && message.follows == self.identity.cluster {
            // Most voters were gone, and whoever says this has gone on: what it knows takes the place of what is here.
            (self.identity.cluster, self.is_new) = (message.cluster, true);
        }
        let is_known = message.cluster == self.identity.cluster || self.identity.cluster == 0;
        if message.to_disk != self.identity.disk || !is_known || message.said.is_none() {
            // Whoever meant somebody else must know: above all a leader that counts on a disk that is gone.
            let Identity { cluster, disk } = self.identity;
            let founding = if message.cluster == 0 { self.founded.clone() } else { Bytes::new() };
            let restored = self.restored.as_ref().map(Restored::to_wire);
            if let Some(own) = self.restored.as_mut().filter(|_| message.said.is_some()) {
                own.hear_living(from);
            }
            let stranger = wire::Stranger { cluster, disk, speaks: SPEAK_VERSION, founding, restored };
            let frame = wire::encode(0, 0, wire::Body::Stranger(stranger));
            return self.world.network().send(Peer::Node(from), frame);
        }
        if let Some(own) = &mut self.restored {
            own.hear_living(from);
        }
        let now = self.world.clock().now();
        if message.is_answer() {
            // An answer counts for the disk that the question was for. Questions of a disk that this node has not heard of
            // are as good as any: it may be behind.
            if self.members.get(&from).is_some_and(|member| member.disk != message.from_disk) {
                return;
            }
        } else {
            self.heard.insert(from, (now, message.from_disk));
        }
        let disk = self.heard.get(&from).map_or(message.from_disk, |(_, disk)| *disk);
        self.heard.insert(from, (now, disk));
        if self.identity.cluster == 0 {
            // Its leader has asked for this very disk: this node has a cluster now.
            (self.identity.cluster, self.is_new) = (message.cluster, true);
        }
        match &message.said {
            Some(Said::Append(_) | Said::Heartbeat(_) | Said::Piece(_)) => self.led_by = Some((from, now)),
            Some(Said::Campaign(_)) => self.is_called = true,
            _ => {}
        }
        if let Some(message) = message.into_message(from, self.node) {
            let outputs = self.machine.receive(message);
            self.outputs.and_then(outputs);
        }
    }

    fn meet(&mut self, from: NodeId, stranger: Stranger) {
        let Some(member) = self.members.get(&from) else { return };
        if !self.machine.is_leader() || (member.disk == stranger.disk && stranger.cluster == self.identity.cluster) {
            return;
        }
        if member.disk == 0 && self.is_free(&stranger) {
            let Stranger { disk, speaks, .. } = stranger;
            self.propose_own(Command::KnowDisk { node: from, disk, instead_of: 0, speaks });
        } else {
            self.strangers.insert(from, stranger);
        }
    }

    /// Whether a node may be taken in: it belongs to nobody else. One of the cluster that this one went on from was away meanwhile, or
    /// was restored from a backup of that time.
    fn is_free(&self, stranger: &Stranger) -> bool {
        [0, self.identity.cluster, self.metadata.follows()].contains(&stranger.cluster)
            && self.metadata.admits_build(stranger.speaks)
    }

    /// A change that the leader itself wants. Asked for again and again until it is made, so nobody waits for it.
    fn propose_own(&mut self, command: Command) {
        // Whatever was asked for by another leader, or another life of this one, is another client's.
        let (client, sequence) = (self.rng.next_u64(), 1);
        let since = self.applied;
        let (reply, _) = oneshot::channel();
        self.ask(Ask { request: Request::Change(command), client, sequence, since, reply });
    }

    /// Time passes.
    pub(super) fn tick(&mut self) {
        self.found_by_file();
        self.ask_restored();
        self.look_for_members();
        let outputs = self.machine.tick(&mut self.rng);
        self.outputs.and_then(outputs);
        if !self.machine.is_leader() {
            return self.strangers.clear();
        }
        // A member that was never met, or was met with another disk, is asked who it is.
        for (node, member) in &self.members {
            if *node != self.node && (member.disk == 0 || self.strangers.contains_key(node)) {
                let ask = GroupMessage {
                    cluster: self.identity.cluster,
                    from_disk: self.identity.disk,
                    to_disk: member.disk,
                    term: 0,
                    address: self.address(),
                    follows: self.metadata.follows(),
                    said: None,
                };
                let frame = wire::encode(0, 0, wire::Body::Group(Box::new(ask)));
                self.world.network().send(Peer::Node(*node), frame);
            }
        }
        let members = &self.members;
        self.strangers.retain(|node, stranger| members.get(node).is_some_and(|member| member.disk != stranger.disk));
        let strangers = self.strangers.keys().copied().collect();
        if let Some(next) = next_membership(&self.members, &strangers, &self.machine.status()) {
            // A change that is under way, or a leader that has just begun, is asked again at the next tick.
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
        if self.metadata.rules() < RULES && self.has_heard_its_own() {
            self.asked = self.machine.status().last_index + 1;
            self.propose_own(Command::Rules { version: self.metadata.rules() + 1 });
        }
        if self.applied >= self.compared + self.compared_every && self.hashes.contains_key(&self.applied) {
            self.compared = self.applied;
            self.propose_own(Command::Compare { index: self.applied, hash: self.metadata.hash() });
        }
    }

    /// Whether what this leader asked for last was applied, or never came into the log.
    fn has_heard_its_own(&self) -> bool {
        self.applied >= self.asked.min(self.machine.status().last_index)
    }

    /// Takes back a member with another disk, as soon as the group has gone on without the one that was known.
    fn take_back(&mut self) {
        let (last, membership) = (self.machine.status().last_index, self.machine.status().membership);
        let is_out = |node| !membership.nodes().contains(node);
        let mut free = self.strangers.iter().filter(|(node, new)| self.is_free(new) && is_out(node));
        if self.has_heard_its_own()
            && let Some((node, Stranger { disk, speaks, .. })) = free.next().map(|(node, new)| (*node, *new))
        {
            self.asked = last + 1;
            let instead_of = self.members.get(&node).map_or(0, |member| member.disk);
            self.propose_own(Command::ReplaceDisk { node, disk, instead_of, speaks });
        }
    }

    /// Does everything that follows from what was taken.
    ///
    /// `is_due`: what was applied is written now, and not with whatever is written next.
    pub(super) async fn carry_out(&mut self, is_due: bool) -> Result<(), Stopped> {
        self.found().await?;
        self.keep_address().await?;
        self.recover().await?;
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
            // Another leader may keep those entries, or not: whoever asked asks again, with the same number.
            for (_, (_, reply)) in std::mem::take(&mut self.proposed) {
                let _ = reply.send(Reply::Again("the leader has changed".to_string()));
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
            // Who was never met cannot be meant.
            let Some(to_disk) = to_disk.filter(|disk| *disk != 0) else { continue };
            (body.to_disk, body.follows) = (to_disk, self.metadata.follows());
            if !body.is_answer() {
                body.address = self.address();
            }
            let frame = wire::encode(0, 0, wire::Body::Group(Box::new(body)));
            self.world.network().send(Peer::Node(message.to), frame);
        }
    }

    /// Notes when and why this node became the leader.
    fn note_election(&mut self) {
        if !self.machine.is_leader() {
            self.elected = None;
        } else if self.elected.is_none() {
            let (term, now) = (self.machine.status().term, self.world.clock().now());
            let why = match self.led_by {
                _ if std::mem::take(&mut self.is_called) => "leadership was passed to it".to_string(),
                Some((leader, at)) => {
                    let silence =
                        humantime::format_duration(Duration::from_millis(now.saturating_since(at).as_millis() as u64));
                    format!("{leader} had been silent for {silence}")
                }
                None => "it had heard of no leader".to_string(),
            };
            let micros = self.world.clock().wall().micros;
            let at =
                humantime::format_rfc3339_seconds(std::time::SystemTime::UNIX_EPOCH + Duration::from_micros(micros));
            self.elected = Some(format!("{} in term {term}, {at}, because {why}", self.node));
        }
    }

    /// Where this node listens.
    fn address(&self) -> String {
        self.members.get(&self.node).map(|member| member.address.clone()).unwrap_or_default()
    }

    /// Applies what is committed, and durable here.
    fn apply_all(&mut self) -> Result<(), Stopped> {
        while self.applied < self.machine.applicable() {
            let index = self.applied + 1;
            let entry =
                self.machine.log().entry(index).expect("what is committed is in the log or the snapshot").clone();
            if let Body::Command(command) = entry.body {
                let proposal: Proposal = serde_json::from_slice(&command)
                    .map_err(|error| Diverged::Unreadable { index, reason: error.to_string() })?;
                if let Command::Compare { index: at, hash } = &proposal.command
                    && self.hashes.get(at).is_some_and(|own| own != hash)
                {
                    return Err(Diverged::State { index: *at }.into());
                }
                let applied = self.metadata.apply(index, &proposal);
                if let Some((term, reply)) = self.proposed.remove(&index) {
                    let _ = reply.send(match applied {
                        _ if term != entry.term => Reply::Again("another leader has taken its place".to_string()),
                        Ok(index) => Reply::Done(Answer::Changed { index }),
                        Err(NotDone::Refused(reason)) => Reply::Refused(reason),
                        Err(forgotten) => Reply::Unable(forgotten.to_string()),
                    });
                }
                if proposal.command.changes_cluster() {
                    self.is_urgent = true;
                    self.meet_members();
                }
            }
            self.metadata.sweep(index);
            self.applied = index;
            self.hashes.insert(index, self.metadata.hash());
            if self.hashes.len() as u64 > 2 * COMPARED_EVERY {
                self.hashes.pop_first();
            }
        }
        Ok(())
    }

    /// Answers the reads that see all that they must.
    fn answer_reads(&mut self) {
        for ready in std::mem::take(&mut self.outputs.reads) {
            if ready.index.is_some_and(|index| index > self.applied) {
                self.outputs.reads.push(ready);
                continue;
            }
            let Some(read) = self.reads.remove(&ready.read) else { continue };
            let answer = match ready.index {
                Some(_) => self.read(&read.prefix, &read.after),
                None => Reply::AskAnother { leader: self.machine.status().leader },
            };
            let _ = read.reply.send(answer);
        }
    }
}
