//! Raft messages.
//!
//! ```text
//!   candidate ─ pre-vote, vote ─▶ voters      leader ─ append, heartbeat, snapshot ─▶ followers      each with a reply
//!   leader ─ campaign ─▶ its successor        any node ─ newer term ─▶ a stale leader
//! ```
//!
//! Any message may be lost, delayed, duplicated or reordered.

use bytes::Bytes;
use stormglass_world::NodeId;

use super::log::Entry;
use super::membership::Membership;

/// A message between two nodes.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub struct Message {
    /// The sender.
    pub from: NodeId,
    /// The recipient.
    pub to: NodeId,
    /// The sender's term. A pre-vote request or grant carries the proposed term instead.
    pub term: u64,
    /// The payload.
    pub body: MessageBody,
}

/// The payload of a message.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum MessageBody {
    /// A pre-vote request. It changes no state.
    PreVote {
        /// The candidate's last log index.
        last_index: u64,
        /// Its term.
        last_term: u64,
    },
    /// The response to a pre-vote request.
    PreVoted {
        /// Whether the sender would grant its vote.
        is_granted: bool,
    },
    /// A vote request (`RequestVote`).
    Vote {
        /// The candidate's last log index.
        last_index: u64,
        /// Its term.
        last_term: u64,
        /// Whether this is a leadership transfer, in which voters respond even though their leader is alive.
        is_asked_for: bool,
    },
    /// The response to a vote request.
    Voted {
        /// Whether the vote is granted.
        is_granted: bool,
    },
    /// Replicates entries (`AppendEntries`).
    Append {
        /// The index of the preceding entry.
        previous_index: u64,
        /// Its term.
        previous_term: u64,
        /// The entries, in order.
        entries: Vec<Entry>,
        /// The leader's commit index.
        committed: u64,
    },
    /// The follower has durably stored the leader's log up to `index`.
    Appended {
        /// The match index.
        index: u64,
    },
    /// The follower's log does not contain the preceding entry.
    Conflict {
        /// The `previous_index` of the rejected append.
        previous_index: u64,
        /// The follower's last index that may match the leader's log.
        index: u64,
        /// Its term.
        term: u64,
    },
    /// The leader's heartbeat.
    Heartbeat {
        /// The commit index, capped at the follower's match index.
        committed: u64,
        /// The latest read-index round.
        round: u64,
    },
    /// The response to a heartbeat.
    Alive {
        /// The heartbeat's round.
        round: u64,
    },
    /// A snapshot chunk (`InstallSnapshot`).
    Piece {
        /// The last index covered by the snapshot.
        index: u64,
        /// Its term.
        term: u64,
        /// The membership at that index.
        membership: Membership,
        /// The chunk's byte offset.
        offset: u64,
        /// The chunk's data.
        data: Bytes,
        /// The size of the whole snapshot.
        total_bytes: u64,
    },
    /// Acknowledges part of a snapshot.
    Received {
        /// The snapshot's index.
        index: u64,
        /// The offset of the next chunk to send.
        offset: u64,
    },
    /// Tells the transfer target to start an election now (`TimeoutNow`).
    Campaign,
    /// Tells a stale leader that a newer term exists.
    NewerTerm,
}

impl MessageBody {
    /// Whether only a leader sends this message.
    pub(super) fn is_from_leader(&self) -> bool {
        matches!(self, Self::Append { .. } | Self::Heartbeat { .. } | Self::Piece { .. } | Self::Campaign)
    }
}
