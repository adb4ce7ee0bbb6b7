//! The Raft state machine: node state, ticks, term checks and message dispatch.
//!
//! ```text
//!              election timeout                  pre-vote quorum              vote quorum
//!   follower ───────────────────────▶ pre-candidate ─────────────▶ candidate ───────────────────▶ leader
//!      ▲                                                                                           │
//!      ╰──────────── a newer term, a leader of this term, or loss of contact with a quorum ────────╯
//! ```

mod change;
mod election;
pub(crate) mod outputs;
mod reads;
mod replication;
pub(crate) mod snapshot;

use std::collections::BTreeMap;
use std::mem;

use stormglass_world::{Limit, NodeId, Rng, probe};

use self::outputs::{HardState, Mark, Outputs, Persist, ReadReady};
use self::reads::Reads;
use self::snapshot::{Incoming, Snapshot};
use super::log::{Body, Entry, Log};
use super::membership::Membership;
use super::message::{Message, MessageBody};
use super::progress::Progress;

/// The defaults of the [`Settings`] of the same names.
const ENTRIES_A_MESSAGE: Limit<usize> = Limit::new("entries in a Raft append", 64, 1);
const MESSAGES_IN_FLIGHT: Limit<usize> = Limit::new("Raft appends in flight", 64, 1);

/// Tuning parameters. They may differ between members.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Settings {
    /// The minimum election timeout, in ticks. The actual timeout is random, between one and two times this.
    pub election_ticks: u32,
    /// Ticks between two heartbeats.
    pub heartbeat_ticks: u32,
    /// Maximum number of entries per message.
    pub entries_a_message: usize,
    /// Maximum number of append messages in flight to one follower.
    pub messages_in_flight: usize,
    /// Maximum size of a snapshot chunk, in bytes.
    pub piece_bytes: usize,
}

impl Default for Settings {
    fn default() -> Self {
        Self {
            election_ticks: 10,
            heartbeat_ticks: 1,
            entries_a_message: ENTRIES_A_MESSAGE.get(),
            messages_in_flight: MESSAGES_IN_FLIGHT.get(),
            piece_bytes: 1 << 20,
        }
    }
}

/// The persistent state that a node loads at startup.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Stored {
    /// Term and vote.
    pub hard_state: HardState,
    /// The latest snapshot.
    pub snapshot: Snapshot,
    /// The entries after the snapshot.
    pub entries: Vec<Entry>,
}

impl Stored {
    /// The initial state of every bootstrap member: only the membership.
    pub fn founding(membership: Membership) -> Self {
        Self { snapshot: Snapshot { membership, ..Snapshot::default() }, ..Self::default() }
    }
}

/// Why the machine refused a request. Its state is unchanged.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// This node is not the leader.
    #[error(
        "this node is not the metadata leader{}",
        .leader.map_or(String::new(), |leader| format!("; the leader is {leader}"))
    )]
    NotLeader {
        /// The leader, if known.
        leader: Option<NodeId>,
    },
    /// A leadership transfer is in progress.
    #[error("leadership is being transferred to {to}; retry there shortly")]
    Transferring {
        /// The transfer's target.
        to: NodeId,
    },
    /// Another membership change is in progress.
    #[error("a membership change is in progress; retry when it has finished")]
    ChangeUnderWay,
    /// The leader has not committed an entry of its own term yet, so its commit index may be stale.
    #[error("the leader has not yet committed an entry in its term; retry shortly")]
    NotSettled,
    /// The target membership has no voters, so it could never commit again.
    #[error("a Raft group needs at least one voter")]
    NoVoters,
    /// The transfer target is not a voter, or is already the leader.
    #[error("cannot transfer leadership to {node}: it is not a voter, or is already the leader")]
    NoSuccessor {
        /// The requested target.
        node: NodeId,
    },
}

/// A node's Raft role.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
enum Role {
    Follower,
    /// With the pre-vote responses so far.
    PreCandidate(BTreeMap<NodeId, bool>),
    /// With the vote responses so far.
    Candidate(BTreeMap<NodeId, bool>),
    Leader(Leadership),
}

/// Leader-only state.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
struct Leadership {
    progress: BTreeMap<NodeId, Progress>,
    reads: Reads,
    successor: Option<Successor>,
    /// Ticks since the last quorum check.
    quorum_ticks: u32,
}

/// The target of a leadership transfer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
struct Successor {
    node: NodeId,
    /// Ticks since the transfer started.
    ticks: u32,
    /// Whether it was told to campaign since the last tick.
    is_called: bool,
}

/// The changes of the current call that must be persisted.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
struct Changed {
    hard_state: bool,
    snapshot: bool,
    /// The log changed after this index.
    log_after: Option<u64>,
}

/// One Raft node, as a pure state machine. See the module docs.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Machine {
    id: NodeId,
    settings: Settings,
    hard_state: HardState,
    log: Log,
    snapshot: Snapshot,
    committed: u64,
    /// The last locally durable index.
    persisted: u64,
    role: Role,
    leader: Option<NodeId>,
    incoming: Option<Incoming>,
    /// Ticks since the election timer was reset.
    idle_ticks: u32,
    /// The randomized election timeout; 0 until chosen.
    patience_ticks: u32,
    /// After this many idle ticks, a candidate that was rejected may try again.
    retry_ticks: Option<u32>,
    changed: Changed,
    outputs: Outputs,
}

/// A node's state, for monitoring.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Status {
    /// The latest term.
    pub term: u64,
    /// `follower`, `pre-candidate`, `candidate` or `leader`.
    pub role: &'static str,
    /// The leader, if known.
    pub leader: Option<NodeId>,
    /// The last log index.
    pub last_index: u64,
    /// The commit index known to this node.
    pub committed: u64,
    /// Leader only: each follower's match index.
    pub held: BTreeMap<NodeId, u64>,
    /// The members.
    pub membership: Membership,
}

impl Machine {
    /// Creates a follower from its persistent state.
    pub fn new(id: NodeId, settings: Settings, stored: Stored) -> Self {
        let Stored { hard_state, snapshot, entries } = stored;
        let mut log = Log::behind(snapshot.index, snapshot.term, snapshot.membership.clone());
        entries.into_iter().for_each(|entry| log.push(entry));
        assert!(hard_state.term >= log.last_term(), "{id}: the log is of a later term than the node has seen");
        let (committed, persisted) = (snapshot.index, log.last_index());
        Self {
            id,
            settings,
            hard_state,
            log,
            snapshot,
            committed,
            persisted,
            role: Role::Follower,
            leader: None,
            incoming: None,
            idle_ticks: 0,
            patience_ticks: 0,
            retry_ticks: None,
            changed: Changed::default(),
            outputs: Outputs::default(),
        }
    }

    /// Advances logical time by one tick.
    pub fn tick(&mut self, rng: &mut Rng) -> Outputs {
        if matches!(self.role, Role::Leader(_)) {
            self.tick_leader();
            return self.finish();
        }
        self.tick_election(rng);
        self.finish()
    }

    /// Ends the election timeout at once.
    pub fn time_out(&mut self) -> Outputs {
        if !self.is_leader() {
            self.pre_campaign();
        }
        self.finish()
    }

    /// Handles an incoming message.
    pub fn receive(&mut self, message: Message) -> Outputs {
        let is_better_successor = self.is_better_successor(&message);
        if message.to == self.id && message.from != self.id && self.is_of_this_term(&message) {
            self.answer(message);
            if is_better_successor {
                self.campaign_soon();
            }
        }
        self.finish()
    }

    /// Reports that the write with this mark, and all earlier ones, are durable.
    pub fn persisted(&mut self, mark: Mark) -> Outputs {
        // Ignore the mark if its entries were overwritten meanwhile.
        if self.log.term_at(mark.last_index) == Some(mark.last_term) {
            self.persisted = self.persisted.max(mark.last_index);
        }
        match &self.role {
            // Like any vote, the candidate's own counts only once it is durable.
            Role::Candidate(_) if mark.term == self.hard_state.term => self.count_vote(self.id, true),
            Role::Leader(_) => self.advance(),
            _ => {}
        }
        self.finish()
    }

    /// Appends commands and returns the index of the first. They take effect once committed. A later leader may overwrite them,
    /// leaving the outcome unknown, so give each an id that the state machine can deduplicate.
    ///
    /// # Errors
    ///
    /// `NotLeader`, `Transferring`.
    pub fn propose(&mut self, commands: Vec<bytes::Bytes>) -> Result<(u64, Outputs), Refusal> {
        self.check_leading()?;
        let first = self.log.last_index() + 1;
        for command in commands {
            self.append(Body::Command(command));
        }
        self.send_to_all();
        Ok((first, self.finish()))
    }

    /// The node's current state.
    pub fn status(&self) -> Status {
        let (role, held) = match &self.role {
            Role::Follower => ("follower", BTreeMap::new()),
            Role::PreCandidate(_) => ("pre-candidate", BTreeMap::new()),
            Role::Candidate(_) => ("candidate", BTreeMap::new()),
            Role::Leader(leadership) => {
                ("leader", leadership.progress.iter().map(|(node, progress)| (*node, progress.held)).collect())
            }
        };
        Status {
            term: self.hard_state.term,
            role,
            leader: self.leader,
            last_index: self.log.last_index(),
            committed: self.committed,
            held,
            membership: self.log.membership().0.clone(),
        }
    }

    /// The last index that may be applied: committed and locally durable.
    pub fn applicable(&self) -> u64 {
        self.committed.min(self.persisted)
    }

    /// The log, from which the caller applies entries.
    pub fn log(&self) -> &Log {
        &self.log
    }

    /// The hard state and the snapshot.
    pub fn stored(&self) -> (HardState, Snapshot) {
        (self.hard_state, self.snapshot.clone())
    }

    /// Whether this node leads the group, as far as it knows.
    pub fn is_leader(&self) -> bool {
        matches!(self.role, Role::Leader(_))
    }

    /// Adopts a newer term and rejects messages from older ones. Returns whether to process the message: it is from the current
    /// term, or is a pre-vote for a later one.
    fn is_of_this_term(&mut self, message: &Message) -> bool {
        let (term, body) = (self.hard_state.term, &message.body);
        if message.term > term {
            match body {
                // That term has not started yet.
                MessageBody::PreVote { .. } | MessageBody::PreVoted { is_granted: true } => return true,
                // Ignore vote requests while the leader is alive, so that a rejoining node cannot depose it (thesis, section 4.2.3).
                MessageBody::Vote { is_asked_for: false, .. } if self.hears_leader() => return false,
                _ => self.follow(message.term, body.is_from_leader().then_some(message.from)),
            }
            return true;
        }
        if message.term < term {
            match body {
                // Tell a stale leader about the newer term. Otherwise this node, whose term may have run ahead in a failed election,
                // would ignore that leader forever.
                body if body.is_from_leader() => {
                    probe("raft: a stale leader is told of a newer term");
                    self.reply(message.from, MessageBody::NewerTerm)
                }
                MessageBody::PreVote { .. } => {
                    self.reply(message.from, MessageBody::PreVoted { is_granted: false });
                }
                MessageBody::Vote { .. } => self.reply(message.from, MessageBody::Voted { is_granted: false }),
                _ => {}
            }
            return false;
        }
        true
    }

    fn answer(&mut self, message: Message) {
        let Message { from, term, body, .. } = message;
        if body.is_from_leader() {
            if self.is_leader() {
                // There is one leader per term, so the sender must have lost its disk. Ignore it.
                return;
            }
            self.follow(term, Some(from));
        }
        match body {
            MessageBody::PreVote { last_index, last_term } => self.on_pre_vote(from, term, last_index, last_term),
            MessageBody::PreVoted { is_granted } => self.on_pre_voted(from, term, is_granted),
            MessageBody::Vote { last_index, last_term, .. } => self.on_vote(from, last_index, last_term),
            MessageBody::Voted { is_granted } => self.count_vote(from, is_granted),
            MessageBody::Append { previous_index, previous_term, entries, committed } => {
                self.on_append(from, previous_index, previous_term, entries, committed);
            }
            MessageBody::Appended { index } => self.on_appended(from, index),
            MessageBody::Conflict { previous_index, index, term } => {
                self.on_conflict(from, previous_index, index, term)
            }
            MessageBody::Heartbeat { committed, round } => {
                self.commit(committed.min(self.log.last_index()));
                self.reply(from, MessageBody::Alive { round });
            }
            MessageBody::Alive { round } => self.on_alive(from, round),
            MessageBody::Piece { index, term, membership, offset, data, total_bytes } => {
                self.on_piece(from, Snapshot { index, term, membership, data }, offset, total_bytes);
            }
            MessageBody::Received { index, offset } => self.on_received(from, index, offset),
            MessageBody::Campaign => self.campaign(true),
            MessageBody::NewerTerm => {}
        }
    }

    /// Becomes a follower in `term`, whose leader may be unknown.
    fn follow(&mut self, term: u64, leader: Option<NodeId>) {
        if term > self.hard_state.term {
            probe("raft: a follower adopts a newer term");
            self.set_hard_state(HardState { term, vote: None });
        }
        if let Role::Leader(leadership) = mem::replace(&mut self.role, Role::Follower) {
            probe("raft: a leader steps down");
            let reads = leadership.reads.numbers().map(|read| ReadReady { read, index: None });
            self.outputs.reads.extend(reads);
        }
        self.leader = leader;
        self.rest();
    }

    /// Resets the election timer.
    fn rest(&mut self) {
        self.idle_ticks = 0;
        self.patience_ticks = 0;
        self.retry_ticks = None;
    }

    /// Whether this node leads, or heard from a leader within the minimum election timeout.
    fn hears_leader(&self) -> bool {
        self.leader.is_some() && (self.is_leader() || self.idle_ticks < self.settings.election_ticks)
    }

    /// Checks that this node is the leader and is not transferring leadership.
    fn check_leading(&self) -> Result<(), Refusal> {
        match &self.role {
            Role::Leader(Leadership { successor: Some(successor), .. }) => {
                Err(Refusal::Transferring { to: successor.node })
            }
            Role::Leader(_) => Ok(()),
            _ => Err(Refusal::NotLeader { leader: self.leader }),
        }
    }

    fn set_hard_state(&mut self, hard_state: HardState) {
        assert!(hard_state.term >= self.hard_state.term, "the term must increase");
        self.hard_state = hard_state;
        self.changed.hard_state = true;
    }

    /// Adds an entry of this term at the end of the log.
    fn append(&mut self, body: Body) {
        let after = self.log.last_index();
        self.log.push(Entry { index: after + 1, term: self.hard_state.term, body });
        self.log_changed(after);
    }

    /// Records that the log changed after this index.
    fn log_changed(&mut self, after: u64) {
        assert!(after >= self.committed, "committed entries must not be truncated");
        self.persisted = self.persisted.min(after);
        self.changed.log_after = Some(self.changed.log_after.map_or(after, |before| before.min(after)));
    }

    /// Records that a snapshot replaced the log.
    fn snapshot_changed(&mut self) {
        self.persisted = 0;
        self.changed = Changed { snapshot: true, log_after: None, ..self.changed };
    }

    /// Advances the commit index.
    fn commit(&mut self, index: u64) {
        if index > self.committed {
            assert!(index <= self.log.last_index(), "the commit index must not exceed the last index");
            self.committed = index;
            self.outputs.committed = Some(index);
        }
    }

    /// Queues a message that does not depend on durable state.
    fn send(&mut self, to: NodeId, body: MessageBody) {
        let term = self.hard_state.term;
        self.outputs.messages.push(Message { from: self.id, to, term, body });
    }

    /// Queues a message that may be sent only once all changes so far are durable.
    fn reply(&mut self, to: NodeId, body: MessageBody) {
        self.reply_of_term(to, self.hard_state.term, body);
    }

    fn reply_of_term(&mut self, to: NodeId, term: u64, body: MessageBody) {
        self.outputs.replies.push(Message { from: self.id, to, term, body });
    }

    /// The outputs of a call.
    fn finish(&mut self) -> Outputs {
        let changed = mem::take(&mut self.changed);
        if changed != Changed::default() {
            let persist = Persist {
                hard_state: self.hard_state,
                snapshot: changed.snapshot.then(|| self.snapshot.clone()),
                entries: changed.log_after.map(|after| Persist::rest_of(&self.log, after)),
            };
            let (last_index, last_term) = (self.log.last_index(), self.log.last_term());
            self.outputs.persist = Some((persist, Mark { term: self.hard_state.term, last_index, last_term }));
        }
        mem::take(&mut self.outputs)
    }
}
