//! One member of the metadata Raft group: it passes each event to the job that it concerns, and then performs the resulting work.
//!
//! ```text
//!   inbox ─▶ batch of queued events ─▶ machine ─▶ messages ─▶ one write, one sync ─▶ replies ─▶ apply ─▶ client responses
//!                                         ▲                          │
//!                                         ╰──────── persisted ───────╯
//! ```
//!
//! Messages are still processed while a write is in flight. Their changes go into the next write, as do the applied documents and
//! the applied index. `effects.rs` performs the work, and `transitions.rs` replaces the log. Every other file has one job and its state.

mod addresses;
mod affiliation;
mod backlog;
mod bootstrap;
mod clearance;
mod contacts;
mod effects;
mod forks;
mod leadership;
mod local;
mod preconditions;
mod recovery;
mod rejoin;
mod requests;
mod restored;
mod rollback;
mod routes;
mod survivors;
mod transitions;
mod upgrading;
mod writer;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use stormglass_metadata::ring::Placement;
use stormglass_metadata::{Answer, Command, Diverged, GroupStatus, Member, Metadata, PeerIdentity, Request, Response};
use stormglass_model::outcome::{Error, ErrorCode};
use stormglass_protocol::message::Message;
use stormglass_protocol::rpc::Lineage;
use stormglass_protocol::wire::{Acknowledgements, GroupMessage, IdentityReply, Responder, SPEAK_VERSION};
use stormglass_raft::{Machine, MessageBody, Outputs, Settings};
use stormglass_world::{AnyClusterWorld, Clock, NodeId, World, probe};
use tokio::sync::oneshot;

use self::addresses::Addresses;
use self::affiliation::Affiliation;
pub(crate) use self::affiliation::LISTENING;
pub use self::affiliation::Ties;
use self::bootstrap::Bootstrap;
pub use self::bootstrap::ConfiguredNodes;
pub use self::clearance::Clearance;
use self::contacts::Contacts;
use self::forks::Forks;
use self::leadership::Leadership;
use self::local::Local;
use self::rejoin::Successors;
pub(super) use self::requests::Caller;
use self::requests::{Requests, read_page, transfer_leadership};
use self::restored::Restored;
use self::rollback::Rollbacks;
use self::survivors::Survivors;
use self::transitions::Pending;
use self::writer::Writer;
use super::move_pacing::MovePacing;
use super::store::{Found, Identity, Store};
use super::upgrade::{self, Census};

/// The Raft tick interval. An election starts after 10 to 20 ticks without a leader.
pub(super) const TICK: Duration = Duration::from_millis(100);

/// Number of entries after the snapshot that triggers a new one.
const LOG_ENTRIES_MAX: u64 = 8_192;

/// Number of entries between comparisons of the members' state hashes.
const COMPARED_EVERY: u64 = 1_024;

/// How long a voter may be silent before a learner takes its vote. A restart takes less.
const DEAD_AFTER: Duration = Duration::from_secs(60);

/// An input to the member.
pub(super) enum Event {
    /// A message from another member.
    Message(NodeId, Box<GroupMessage>, Acknowledgements),
    /// A node's identity, returned for a probe or a misaddressed message.
    Identity(NodeId, IdentityReply, Responder),
    /// A node of this cluster knows this one as a member.
    MembershipNotice(NodeId, u64),
    /// This disk is a stale copy: discard its state and return a new disk id.
    ResetDisk(oneshot::Sender<u64>),
    /// What ties the node to a cluster even if it has no metadata.
    Ties(Ties),
    /// The nodes that the configuration file lists, whether or not this one is among them.
    InitialMembers(BTreeSet<NodeId>),
    /// The cluster's members, from the configuration file.
    Bootstrap(ConfiguredNodes),
    /// The addresses from the configuration file, including this node's own.
    Addresses(BTreeMap<NodeId, String>),
    /// This node's configured address is one that its peers can reach.
    Advertise,
    /// Start an election now.
    Campaign,
    Clearance(Clearance),
    /// This leader is too slow.
    Depose(NodeId),
    Request(Box<Request>, Caller),
    /// Persist all applied state, before a backup copies the disk: a restored node discards its log.
    Persist(oneshot::Sender<()>),
    /// Shut down.
    Close(oneshot::Sender<Result<(), engine::Error>>),
}

/// Why a member has stopped.
#[derive(Debug, thiserror::Error)]
pub(super) enum Stopped {
    #[error("{0}")]
    Disk(#[from] engine::Error),
    #[error("{0}")]
    Diverged(#[from] Diverged),
    #[error("{0}")]
    Unreadable(#[from] stormglass_metadata::Unreadable),
}

impl Stopped {
    pub(super) fn error(&self) -> Error {
        let is_corrupt = matches!(self, Self::Disk(error) if error.is_corruption());
        Error::not_applied(if is_corrupt { ErrorCode::CorruptData } else { ErrorCode::Unavailable }, self.to_string())
    }
}

/// A member of the metadata group. See the module docs.
pub(super) struct Participant {
    local: Local,
    writer: Writer,
    requests: Requests,
    contacts: Contacts,
    leadership: Leadership,
    pub(super) move_pacing: Arc<MovePacing>,
    addresses: Addresses,
    clearance: Clearance,
    /// Whether the data directory is a copy of the member's files, or was rolled back, so that its log may lack entries.
    pub(super) may_be_stale: Arc<AtomicBool>,
    affiliation: Affiliation,
    bootstrap: Bootstrap,
    survivors: Survivors,
    /// Until a node that was restored from a backup belongs to a cluster again.
    restored: Option<Restored>,
    successors: Successors,
    rollbacks: Rollbacks,
    forks: Forks,
    /// While the cluster has yet to be upgraded.
    census: Option<Census>,
    pending: Pending,
    /// See [`Event::Persist`].
    awaiting_persistence: Vec<oneshot::Sender<()>>,
}

impl Participant {
    /// `found` is what the store holds, or what a bootstrap puts there. `identity` is written first if `found` has none.
    pub(super) fn new(world: AnyClusterWorld, node: NodeId, identity: Identity, found: Found, store: Store) -> Self {
        let rng = world.rng("elections");
        // Both normally take thousands of changes. The site is evaluated once per process, so an active site always fires.
        let is_hasty =
            world.buggify().fires_one_in(1, "the metadata's log is cut early, and its states often compared");
        let mut settings = Settings::default();
        if is_hasty {
            settings.piece_bytes = 512;
        }
        let contacts = Contacts::new(world.clock().now());
        let restored = found.restored.map(|mark| Restored::new(node, mark, &found.metadata, found.applied));
        let local = Local {
            world,
            node,
            identity,
            is_identity_unsaved: found.identity.is_none(),
            machine: Machine::new(node, settings, found.stored),
            outputs: Outputs::default(),
            settings,
            metadata: found.metadata,
            members: BTreeMap::new(),
            applied: found.applied,
            rng,
        };
        let mut participant = Self {
            writer: Writer::new(store, if is_hasty { 8 } else { LOG_ENTRIES_MAX }),
            requests: Requests::default(),
            contacts,
            leadership: if is_hasty {
                Leadership::new(8, DEAD_AFTER / 15)
            } else {
                Leadership::new(COMPARED_EVERY, DEAD_AFTER)
            },
            move_pacing: Arc::default(),
            addresses: Addresses::new(found.listened),
            clearance: Clearance::default(),
            may_be_stale: Arc::default(),
            affiliation: Affiliation::new(local.now()),
            bootstrap: Bootstrap::default(),
            survivors: Survivors::default(),
            restored,
            successors: Successors::default(),
            rollbacks: Rollbacks::new(&found.acknowledged),
            forks: Forks::new(&local, found.history),
            census: None,
            pending: Pending::default(),
            awaiting_persistence: Vec::new(),
            local,
        };
        participant.reload_members();
        participant
    }

    /// Reloads the members from the metadata and passes their addresses to the network.
    fn reload_members(&mut self) {
        self.local.members = self.local.metadata.members();
        self.addresses.reach_members(&self.local);
    }

    /// Whether this member's metadata is about to be replaced by a leader's.
    fn is_provisional(&self) -> bool {
        self.rollbacks.is_rolled_back || self.restored.is_some() || self.successors.is_joining
    }

    /// Whether this process may be a copy of the member, and so takes no part in Raft.
    pub(super) fn is_held_back(&self) -> bool {
        let has_moved = || {
            matches!(self.clearance, Clearance::Pending | Clearance::Withdrawn)
                && self.addresses.moved(&self.local).is_some()
                // After a restore, no other member can answer before this one has led.
                && self.local.metadata.has_started(self.local.node)
        };
        // A leader that is contradicted has been elected already, and could not step down while it is held back.
        let may_be_stale = self.may_be_stale.load(Ordering::Acquire) && !self.local.machine.is_leader();
        (may_be_stale || has_moved())
            && self.restored.is_none()
            // Its checks need a placement. Until then, `withholds_vote` applies.
            && !upgrade::is_pending(&self.local.metadata)
            // A new disk that is still replaying the log sees the records of its predecessor, and must go on.
            && self.local.members.get(&self.local.node).is_some_and(|own| own.disk == self.local.identity.disk)
    }

    /// Processes an event. `carry_out` performs the resulting work.
    pub(super) fn take(&mut self, event: Event) {
        match event {
            Event::Message(from, message, acknowledgements) => self.hear(from, *message, &acknowledgements),
            Event::Identity(from, identity, responder) => self.hear_identity(from, identity, responder),
            Event::MembershipNotice(from, cluster) => {
                if self.local.identity.cluster == 0 {
                    self.affiliation.hear(from, cluster);
                }
            }
            Event::ResetDisk(done) => self.pending.reset = Some(done),
            Event::Ties(ties) => self.affiliation.ties = ties,
            Event::InitialMembers(nodes) => self.affiliation.initial_members = nodes,
            Event::Bootstrap(nodes) => self.bootstrap.configure(nodes),
            Event::Addresses(addresses) => self.addresses.configure(&self.local, addresses),
            Event::Clearance(clearance) => self.clearance = clearance,
            Event::Advertise => self.addresses.advertise(),
            Event::Depose(leader) => self.depose(leader),
            Event::Campaign => self.local.outputs.and_then(self.local.machine.time_out()),
            Event::Request(request, caller) => self.serve(*request, caller),
            Event::Persist(done) => self.awaiting_persistence.push(done),
            Event::Close(_) => unreachable!("the group task handles `Close`"),
        }
    }

    fn hear(&mut self, from: NodeId, message: GroupMessage, acknowledgements: &Acknowledgements) {
        let local = &mut self.local;
        if !self.addresses.hear_sender(local, from, &message, self.restored.is_some()) {
            return;
        }
        if message.follows != 0 && message.follows == local.identity.cluster {
            if self.restored.is_none() {
                self.successors.hear(message.cluster, from, acknowledgements.recovered_from, local.now());
            } else if message.to_disk == local.identity.disk {
                // It addresses the disk id that the restore chose, so it has met this node since.
                local.identity.cluster = message.cluster;
                local.is_identity_unsaved = true;
            }
        }
        if let Some(restored) = self.restored.as_mut().filter(|_| message.said.is_some()) {
            restored.hear_live_member(from);
        }
        let is_known = match local.identity.cluster {
            0 => {
                self.affiliation.hear(from, message.cluster);
                self.affiliation.admits(message.cluster, message.follows)
            }
            cluster => cluster == message.cluster,
        };
        if message.to_disk != local.identity.disk || !is_known || message.said.is_none() {
            // Above all, a leader must learn that a disk it counts on is gone.
            return self.send_identity(from, &message);
        }
        // A response counts only if it comes from the disk that the request was sent to. Requests from an unknown disk are accepted,
        // because this node's metadata may be stale.
        if message.is_answer() && local.members.get(&from).is_some_and(|member| member.disk != message.from_disk) {
            probe("metadata: a reply from a replaced disk is ignored");
            return;
        }
        self.contacts.hear(from, &message, local.now());
        if local.identity.cluster == 0 {
            probe("metadata: a new disk joins the cluster");
            // A leader addressed this exact disk, so this node joins its cluster.
            local.identity.cluster = message.cluster;
            local.is_identity_unsaved = true;
        }
        self.rollbacks.hear_acknowledgements(local, acknowledgements);
        let Some(message) = message.into_message(from, local.node) else { return };
        self.rollbacks.hear(local, &message);
        let is_provisional = self.is_provisional();
        self.forks.compare_with_leader(&self.local, &message, acknowledgements, is_provisional);
        if let Some(message) =
            self.rollbacks.filter(message, self.is_held_back()).filter(|_| self.forks.differs_at().is_none())
            && !self.withholds_vote(&message.body)
        {
            let outputs = self.local.machine.receive(message);
            self.local.outputs.and_then(outputs);
        }
    }

    /// Campaigns as if the leader had asked for it. Safety never depends on when an election starts.
    fn depose(&mut self, leader: NodeId) {
        let status = self.local.machine.status();
        let takes_part = !self.is_provisional() && !self.is_held_back() && self.forks.differs_at().is_none();
        if status.leader == Some(leader) && takes_part {
            let call = stormglass_raft::Message {
                from: leader,
                to: self.local.node,
                term: status.term,
                body: MessageBody::Campaign,
            };
            let outputs = self.local.machine.receive(call);
            self.local.outputs.and_then(outputs);
        }
    }

    /// Tells the sender of a probe or a misaddressed message who is really here.
    fn send_identity(&self, to: NodeId, message: &GroupMessage) {
        if self.clearance == Clearance::Withdrawn {
            return;
        }
        let disk = self.local.identity.disk;
        let cluster = match self.local.identity.cluster {
            0 => self.affiliation.reported_to(message.cluster, message.follows),
            cluster => cluster,
        };
        let founding = if message.cluster == 0 { self.bootstrap.record.clone() } else { Bytes::new() };
        let restored = self.restored.as_ref().map(Restored::to_wire);
        let identity = IdentityReply { cluster, disk, speaks: SPEAK_VERSION, founding, restored };
        let state = survivors::own_state(&self.local, &self.contacts, to).filter(|_| !self.is_provisional());
        let responder = Responder { state, ..self.addresses.responder(&self.local, to, message) };
        self.local.send(to, Message::Identity(identity, responder));
    }

    fn hear_identity(&mut self, from: NodeId, identity: IdentityReply, responder: Responder) {
        if ![0, self.local.identity.disk].contains(&responder.to_disk) {
            // The response is for another process with this node's name.
            return;
        }
        let peer = PeerIdentity { cluster: identity.cluster, disk: identity.disk, speaks: identity.speaks };
        if let Some(census) = &mut self.census
            && self.local.members.get(&from).is_some_and(|member| member.disk == peer.disk)
        {
            census.hear(from, peer.speaks, self.local.now());
            census.hear_log(from, responder.state.map(|state| state.log).unwrap_or_default());
        }
        if let Some(state) = responder.state {
            self.survivors.hear(&self.local, from, peer, state);
        }
        self.addresses.hear_response(&self.local, from, peer.disk, responder, self.restored.is_some());
        if let Some(restored) = &mut self.restored {
            restored.hear_identity(from, self.local.now(), peer, identity.restored);
        } else if self.local.identity.cluster == 0 {
            self.pending.bootstrap_automatically(self.bootstrap.hear_identity(
                &self.local,
                from,
                peer,
                &identity.founding,
            ));
        } else if let Some(command) = self.leadership.hear_identity(&self.local, from, peer) {
            self.propose_own(command);
        }
    }

    fn serve(&mut self, request: Request, caller: Caller) {
        if let Request::Change(command) = &request
            && let Err(error) = self.check_upgraded(command)
        {
            return caller.respond(Response::NotStarted(error));
        }
        let local = &mut self.local;
        let epoch = local.metadata.plan().map_or(0, |plan| plan.epoch);
        match request {
            Request::Status => caller.respond(Response::Done(Answer::Status(Box::new(self.status())))),
            Request::Bootstrap(founding) => self.pending.bootstrap = Some((founding, Some(caller.reply))),
            Request::Rejoin { cluster, mode } => self.pending.rejoin = Some((cluster, mode, caller.reply)),
            Request::CheckRecovery => {
                let status = || Response::Done(Answer::Status(Box::new(self.status())));
                caller.respond(self.check_recovery().map_or_else(Response::Rejected, |()| status()));
            }
            Request::Recover => self.pending.recovery = Some(caller.reply),
            Request::Read { prefix, after, stale: true } => caller.respond(read_page(local, &prefix, &after)),
            _ if !local.machine.is_leader() => {
                caller.respond(Response::NotLeader { leader: local.machine.status().leader })
            }
            Request::Read { prefix, after, stale: false } => self.requests.begin_read(local, prefix, after, caller),
            Request::Transfer { to } => caller.respond(transfer_leadership(local, to)),
            Request::Change(command) if self.move_pacing.defers(&command, epoch, local.now()) => {
                caller.respond(Response::not_started(ErrorCode::Overloaded, "the move waits for an overload to end"));
            }
            Request::Change(command) => {
                match preconditions::check(&command, local, &self.contacts, &self.addresses, &self.affiliation) {
                    Ok(()) => self.requests.queue(local, command, caller),
                    Err(error) => caller.respond(Response::NotStarted(error)),
                }
            }
        }
    }

    /// Proposes a change on the leader's own behalf. It is proposed again until it is applied, so the reply is discarded.
    fn propose_own(&mut self, command: Command) {
        // A fresh client id avoids collisions with proposals from other leaders and earlier incarnations.
        let client = self.local.rng.next_u64();
        let caller = Caller { client, sequence: 1, since: self.local.applied, reply: oneshot::channel().0 };
        self.serve(Request::Change(command), caller);
    }

    pub(super) fn tick(&mut self) {
        if self.clearance == Clearance::Withdrawn {
            return;
        }
        let is_held_back = self.is_held_back();
        let local = &mut self.local;
        self.pending.bootstrap_automatically(self.bootstrap.tick(local, &self.affiliation));
        if self.restored.is_some() {
            local.other_members().for_each(|node| local.probe_disk((node, 0), self.addresses.announced(local), 0));
        } else {
            self.survivors.tick(local, &self.contacts, &self.addresses.announced(local));
        }
        self.addresses.tick(local, &self.contacts);
        self.rollbacks.tick(local);
        self.forks.tick(local);
        if is_held_back {
            return;
        }
        let outputs = local.machine.tick(&mut local.rng);
        local.outputs.and_then(outputs);
        if self.restored.is_none() && upgrade::is_pending(&local.metadata) {
            return self.advance_upgrade();
        }
        if self.census.take().is_some() {
            tracing::info!("the cluster has been upgraded to version {}", local.metadata.version());
        }
        for command in self.leadership.tick(local, &self.contacts, &self.addresses) {
            self.propose_own(command);
        }
    }
}

/// What the group's task publishes.
impl Participant {
    pub(super) fn metadata(&self) -> &Metadata {
        &self.local.metadata
    }

    pub(super) fn lineage(&self) -> &Arc<Lineage> {
        &self.forks.lineage
    }

    /// The placement, once the metadata records this disk. Before that, the node would mistake itself for its previous disk.
    pub(super) fn placement(&self) -> Option<Placement> {
        let local = &self.local;
        let is_other = |member: &Member| member.disk != 0 && member.disk != local.identity.disk;
        let is_unknown = self.restored.is_some() || local.members.get(&local.node).is_some_and(is_other);
        if is_unknown || upgrade::is_pending(&local.metadata) { None } else { local.metadata.placement() }
    }

    /// What a node without a placement waits for, if it has a file, rows or a backup.
    pub(super) fn waits_for(&self) -> Option<String> {
        let restored = self.restored.as_ref().map(|restored| restored.waits_for(&self.local));
        let local = &self.local;
        let tied = || self.affiliation.forbids_bootstrap(local.node, 0).filter(|_| local.identity.cluster == 0);
        restored.or_else(|| self.awaited_upgrade()).or_else(tied).or_else(|| self.bootstrap.waits_for(local))
    }

    /// Whether only `cluster move` lets this process serve.
    pub(super) fn awaits_move(&self) -> bool {
        matches!(self.clearance, Clearance::Withdrawn | Clearance::Ambiguous) && self.moved().is_some()
    }

    /// Why this member must not count as ready, if the metadata group gives a reason.
    pub(super) fn out_of_service(&self) -> Option<String> {
        let node = self.local.node;
        match (self.clearance, self.moved()) {
            _ if self.survivors.is_removed => Some("the node was removed from the cluster; stop it".to_string()),
            _ if self.may_be_stale.load(Ordering::Acquire) && self.is_held_back() => Some(format!(
                "the data directory is a copy of files or a snapshot, and may lack writes that {node} has acknowledged; \
                 start the other voters, which can tell. If they are lost, run `stormglass cluster recover`"
            )),
            (Clearance::Pending, Some(_)) if self.is_held_back() => Some(format!(
                "{node} has a new address, and waits for another member to confirm that it is not a copy; if all are lost, run \
                 `stormglass cluster recover`"
            )),
            (clearance, moved) => clearance.advice(node, &moved?.0),
        }
    }

    /// The current address and the recorded one, if the node has moved away from the recorded one.
    pub(super) fn moved(&self) -> Option<(String, String)> {
        self.addresses.moved(&self.local)
    }

    pub(super) fn outgoing_voters(&self) -> Vec<NodeId> {
        self.local.machine.log().membership().0.outgoing.iter().copied().collect()
    }

    /// Whether the write in flight has taken long enough to block the member.
    pub(super) fn is_stalled(&self) -> bool {
        self.writer.is_stalled(self.local.now())
    }

    pub(super) fn is_rolled_back(&self) -> bool {
        self.rollbacks.is_rolled_back
    }

    /// Whether this member's metadata is known to be of the same history as the leader's.
    pub(super) fn matches_leader(&self) -> bool {
        self.forks.has_matched_leader() || self.local.machine.is_leader()
    }

    pub(super) fn publish_lineage(&self) {
        self.forks.publish(&self.local, self.is_provisional());
    }

    /// Answers the requests that waited for the status to be published.
    pub(super) fn status_published(&mut self) {
        self.pending.answer();
    }

    /// This node's view of the group.
    pub(super) fn status(&self) -> GroupStatus {
        let local = &self.local;
        let status = local.machine.status();
        let is_silent = |voter: &NodeId| local.machine.is_leader() && self.contacts.is_silent(local, *voter);
        GroupStatus {
            node: local.node,
            cluster: local.identity.cluster,
            disk: local.identity.disk,
            speaks: SPEAK_VERSION,
            role: status.role.to_string(),
            term: status.term,
            leader: status.leader,
            epoch: local.metadata.plan().map_or(0, |plan| plan.epoch),
            last: status.last_index,
            committed: status.committed,
            applied: local.applied,
            voters: status.membership.voters.iter().copied().collect(),
            learners: status.membership.learners.iter().copied().collect(),
            disks: local.members.iter().map(|(node, member)| (*node, member.disk)).collect(),
            held: status.held,
            silent: status.membership.voters.iter().copied().filter(is_silent).collect(),
            strangers: self.leadership.mismatches.clone(),
            elected: self.contacts.election.clone(),
            stopped: None,
        }
    }
}
