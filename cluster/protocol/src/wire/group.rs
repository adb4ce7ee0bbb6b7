//! The wire format of the metadata group's `raft` messages, and of log entries both in messages and on disk.
//!
//! ```text
//!   GroupMessage { cluster, from_disk, to_disk, term, ..., said }        Entry { index, term, command | membership | nothing }
//!                  ╰──────────────┴─ on a mismatch, the receiver only replies with its identity (IdentityReply)
//! ```
//!
//! A message with a missing field or an unknown variant is dropped, as if the network had lost it.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use stormglass_raft::{self as raft, Body, Membership, MessageBody};
use stormglass_world::NodeId;

/// A message between two members of the metadata group.
#[derive(Clone, PartialEq, prost::Message)]
pub struct GroupMessage {
    /// The cluster id.
    #[prost(fixed64, tag = "1")]
    pub cluster: u64,
    /// The sender's disk id.
    #[prost(fixed64, tag = "2")]
    pub from_disk: u64,
    /// The receiver's expected disk id. A node that returns without its data is not the member that voted.
    #[prost(fixed64, tag = "3")]
    pub to_disk: u64,
    /// The sender's term, or for a pre-vote the proposed term.
    #[prost(uint64, tag = "4")]
    pub term: u64,
    /// The sender's listen address, which a new member does not know yet. Empty in replies.
    #[prost(string, tag = "5")]
    pub address: String,
    /// The id of the cluster that this one was force-recovered from after quorum loss, if any. Its members now belong to this cluster.
    #[prost(fixed64, tag = "6")]
    pub follows: u64,
    /// The payload.
    #[prost(oneof = "Said", tags = "10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22")]
    pub said: Option<Said>,
}

/// The wire form of [`MessageBody`], variant by variant.
#[derive(Clone, PartialEq, prost::Oneof)]
pub enum Said {
    #[prost(message, tag = "10")]
    PreVote(Candidacy),
    #[prost(bool, tag = "11")]
    PreVoted(bool),
    #[prost(message, tag = "12")]
    Vote(Candidacy),
    #[prost(bool, tag = "13")]
    Voted(bool),
    #[prost(message, tag = "14")]
    Append(Append),
    #[prost(uint64, tag = "15")]
    Appended(u64),
    #[prost(message, tag = "16")]
    Conflict(Conflict),
    #[prost(message, tag = "17")]
    Heartbeat(Heartbeat),
    #[prost(uint64, tag = "18")]
    Alive(u64),
    #[prost(message, tag = "19")]
    Piece(Piece),
    #[prost(message, tag = "20")]
    Received(Received),
    #[prost(bool, tag = "21")]
    Campaign(bool),
    #[prost(bool, tag = "22")]
    NewerTerm(bool),
}

/// The end of a candidate's log.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct Candidacy {
    /// The last entry.
    #[prost(uint64, tag = "1")]
    pub last_index: u64,
    /// Its term.
    #[prost(uint64, tag = "2")]
    pub last_term: u64,
    /// Whether the leader requested this election (leadership transfer).
    #[prost(bool, tag = "3")]
    pub is_asked_for: bool,
}

/// Raft AppendEntries.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Append {
    /// The index of the preceding entry.
    #[prost(uint64, tag = "1")]
    pub previous_index: u64,
    /// Its term.
    #[prost(uint64, tag = "2")]
    pub previous_term: u64,
    /// The entries, in log order.
    #[prost(message, repeated, tag = "3")]
    pub entries: Vec<Entry>,
    /// The commit index.
    #[prost(uint64, tag = "4")]
    pub committed: u64,
}

/// A rejected append, with a hint at where the follower's log may match the leader's.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct Conflict {
    /// The `previous_index` of the rejected append.
    #[prost(uint64, tag = "1")]
    pub previous_index: u64,
    /// The last index that may match.
    #[prost(uint64, tag = "2")]
    pub index: u64,
    /// Its term.
    #[prost(uint64, tag = "3")]
    pub term: u64,
}

/// A leader heartbeat.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct Heartbeat {
    /// The commit index.
    #[prost(uint64, tag = "1")]
    pub committed: u64,
    /// The latest read round.
    #[prost(uint64, tag = "2")]
    pub round: u64,
}

/// A chunk of a snapshot.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Piece {
    /// The last log index included in the snapshot.
    #[prost(uint64, tag = "1")]
    pub index: u64,
    /// Its term.
    #[prost(uint64, tag = "2")]
    pub term: u64,
    /// The membership at that index.
    #[prost(message, optional, tag = "3")]
    pub members: Option<Members>,
    /// The byte offset of the chunk.
    #[prost(uint64, tag = "4")]
    pub offset: u64,
    /// The chunk.
    #[prost(bytes = "bytes", tag = "5")]
    pub data: Bytes,
    /// The size of the whole snapshot.
    #[prost(uint64, tag = "6")]
    pub total_bytes: u64,
    /// CRC-32 of the chunk.
    #[prost(fixed32, tag = "7")]
    pub checksum: u32,
}

/// Acknowledges snapshot chunks.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct Received {
    /// The last log index included in the snapshot.
    #[prost(uint64, tag = "1")]
    pub index: u64,
    /// The offset of the next chunk expected.
    #[prost(uint64, tag = "2")]
    pub offset: u64,
}

/// An entry of the log.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Entry {
    /// The log index.
    #[prost(uint64, tag = "1")]
    pub index: u64,
    /// The term of the leader that wrote it.
    #[prost(uint64, tag = "2")]
    pub term: u64,
    /// The payload; absent for a no-op entry.
    #[prost(oneof = "Does", tags = "3, 4")]
    pub does: Option<Does>,
}

/// The payload of a log entry.
#[derive(Clone, PartialEq, prost::Oneof)]
pub enum Does {
    /// A command of the state machine.
    #[prost(bytes = "bytes", tag = "3")]
    Command(Bytes),
    /// A membership change.
    #[prost(message, tag = "4")]
    Members(Members),
}

/// The members of the group, by number.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Members {
    /// The voting members.
    #[prost(uint32, repeated, tag = "1")]
    pub voters: Vec<u32>,
    /// The voters of the old configuration during joint consensus.
    #[prost(uint32, repeated, tag = "2")]
    pub outgoing: Vec<u32>,
    /// Non-voting members that replicate the log.
    #[prost(uint32, repeated, tag = "3")]
    pub learners: Vec<u32>,
}

/// The identity of a node that received a message meant for another cluster or disk.
#[derive(Clone, PartialEq, prost::Message)]
pub struct IdentityReply {
    /// Its cluster; 0 for none yet.
    #[prost(fixed64, tag = "1")]
    pub cluster: u64,
    /// Its disk.
    #[prost(fixed64, tag = "2")]
    pub disk: u64,
    /// The newest protocol version that it supports.
    #[prost(uint32, tag = "3")]
    pub speaks: u32,
    /// Its cluster's [`stormglass_metadata::Founding`] as JSON, for nodes configured with the same member list. Usually empty.
    #[prost(bytes = "bytes", tag = "4")]
    pub founding: Bytes,
    /// Set if it was restored from a backup and has not joined a cluster since.
    #[prost(message, optional, tag = "5")]
    pub restored: Option<Restored>,
}

/// Which process sends its identity, and to which. Older builds leave it empty.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Responder {
    /// The disk whose message is answered; 0 if unknown. Frames are routed by name, so a response to a copy reaches the original.
    pub to_disk: u64,
    /// The address that the responding process announces.
    pub address: String,
    /// For a member that has moved: where the responder reaches each member, by number.
    pub peers: BTreeMap<u32, String>,
    /// `None` from a node without a cluster.
    pub state: Option<super::PeerState>,
}

/// The highest committed index that disks have acknowledged. It is sent with a [`GroupMessage`], and stored.
#[derive(Clone, PartialEq, prost::Message)]
pub struct Acknowledgements {
    /// The cluster whose log the indexes refer to.
    #[prost(fixed64, tag = "103")]
    pub cluster: u64,
    #[prost(message, repeated, tag = "104")]
    pub disks: Vec<Acknowledgement>,
    /// In a heartbeat: what the leader has applied. Not stored.
    #[prost(message, optional, tag = "105")]
    pub leader: Option<StateHash>,
    /// With the last chunk of a snapshot: the states that led to it. Not stored.
    #[prost(message, repeated, tag = "108")]
    pub history: Vec<StateHash>,
    /// In a probe from a recovered cluster: the end of the log that it was recovered from. Not stored.
    #[prost(message, optional, tag = "110")]
    pub recovered_from: Option<super::LogPosition>,
}

/// The hash of a member's metadata at an applied index.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct StateHash {
    #[prost(uint64, tag = "1")]
    pub index: u64,
    #[prost(fixed64, tag = "2")]
    pub hash: u64,
}

/// One disk of [`Acknowledgements`].
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct Acknowledgement {
    #[prost(uint32, tag = "1")]
    node: u32,
    #[prost(fixed64, tag = "2")]
    disk: u64,
    #[prost(uint64, tag = "3")]
    index: u64,
}

impl Acknowledgement {
    pub fn new(node: NodeId, disk: u64, index: u64) -> Self {
        Self { node: node.0.into(), disk, index }
    }
}

impl Acknowledgements {
    pub fn is_empty(&self) -> bool {
        self.disks.is_empty() && self.leader.is_none() && self.history.is_empty() && self.recovered_from.is_none()
    }

    /// Each node, disk and index, without invalid node ids.
    pub fn entries(&self) -> impl Iterator<Item = (NodeId, u64, u64)> {
        self.disks.iter().filter_map(|one| Some((NodeId(one.node.try_into().ok()?), one.disk, one.index)))
    }
}

/// The state of a node restored from a backup.
#[derive(Clone, Copy, PartialEq, prost::Message)]
pub struct Restored {
    /// The applied log index of its metadata.
    #[prost(fixed64, tag = "1")]
    pub applied: u64,
    /// Whether its disk held all the data that the placement assigned to it.
    #[prost(bool, tag = "2")]
    pub is_filled: bool,
    /// The id in the manifest of its cluster backup; 0 without one.
    #[prost(fixed64, tag = "3")]
    pub backup: u64,
    /// The placement epoch of its metadata. 0.1.5 sends only the first two fields.
    #[prost(uint64, tag = "4")]
    pub epoch: u64,
    /// When its backup was made, in microseconds since 1970.
    #[prost(uint64, tag = "5")]
    pub taken_micros: u64,
}

impl GroupMessage {
    /// Converts a Raft message to the wire format.
    pub fn new(cluster: u64, from_disk: u64, to_disk: u64, message: &raft::Message) -> Self {
        let said = match &message.body {
            MessageBody::PreVote { last_index, last_term } => {
                Said::PreVote(Candidacy { last_index: *last_index, last_term: *last_term, is_asked_for: false })
            }
            MessageBody::PreVoted { is_granted } => Said::PreVoted(*is_granted),
            MessageBody::Vote { last_index, last_term, is_asked_for } => {
                Said::Vote(Candidacy { last_index: *last_index, last_term: *last_term, is_asked_for: *is_asked_for })
            }
            MessageBody::Voted { is_granted } => Said::Voted(*is_granted),
            MessageBody::Append { previous_index, previous_term, entries, committed } => Said::Append(Append {
                previous_index: *previous_index,
                previous_term: *previous_term,
                entries: entries.iter().map(Entry::from).collect(),
                committed: *committed,
            }),
            MessageBody::Appended { index } => Said::Appended(*index),
            MessageBody::Conflict { previous_index, index, term } => {
                Said::Conflict(Conflict { previous_index: *previous_index, index: *index, term: *term })
            }
            MessageBody::Heartbeat { committed, round } => {
                Said::Heartbeat(Heartbeat { committed: *committed, round: *round })
            }
            MessageBody::Alive { round } => Said::Alive(*round),
            MessageBody::Piece { index, term, membership, offset, data, total_bytes } => Said::Piece(Piece {
                index: *index,
                term: *term,
                members: Some(membership.into()),
                offset: *offset,
                data: data.clone(),
                total_bytes: *total_bytes,
                checksum: crc32fast::hash(data),
            }),
            MessageBody::Received { index, offset } => Said::Received(Received { index: *index, offset: *offset }),
            MessageBody::Campaign => Said::Campaign(true),
            MessageBody::NewerTerm => Said::NewerTerm(true),
        };
        Self { cluster, from_disk, to_disk, term: message.term, address: String::new(), follows: 0, said: Some(said) }
    }

    /// Whether it asks for a vote, or grants or denies one.
    pub fn is_of_election(&self) -> bool {
        matches!(self.said, Some(Said::PreVote(_) | Said::PreVoted(_) | Said::Vote(_) | Said::Voted(_)))
    }

    /// Whether this is a reply to another message, and so counts as its sender's vote or acknowledgement.
    pub fn is_answer(&self) -> bool {
        matches!(
            self.said,
            Some(
                Said::PreVoted(_)
                    | Said::Voted(_)
                    | Said::Appended(_)
                    | Said::Conflict(_)
                    | Said::Alive(_)
                    | Said::Received(_)
                    | Said::NewerTerm(_)
            )
        )
    }

    /// Converts to a Raft message; `None` if malformed.
    pub fn into_message(self, from: NodeId, to: NodeId) -> Option<raft::Message> {
        let body = match self.said? {
            Said::PreVote(Candidacy { last_index, last_term, .. }) => MessageBody::PreVote { last_index, last_term },
            Said::PreVoted(is_granted) => MessageBody::PreVoted { is_granted },
            Said::Vote(Candidacy { last_index, last_term, is_asked_for }) => {
                MessageBody::Vote { last_index, last_term, is_asked_for }
            }
            Said::Voted(is_granted) => MessageBody::Voted { is_granted },
            Said::Append(Append { previous_index, previous_term, entries, committed }) => {
                let entries: Option<Vec<raft::Entry>> = entries.into_iter().map(Entry::into_entry).collect();
                let entries = entries.filter(|entries| follow_each_other(previous_index, previous_term, entries))?;
                MessageBody::Append { previous_index, previous_term, entries, committed }
            }
            Said::Appended(index) => MessageBody::Appended { index },
            Said::Conflict(Conflict { previous_index, index, term }) => {
                MessageBody::Conflict { previous_index, index, term }
            }
            Said::Heartbeat(Heartbeat { committed, round }) => MessageBody::Heartbeat { committed, round },
            Said::Alive(round) => MessageBody::Alive { round },
            Said::Piece(Piece { index, term, members, offset, data, total_bytes, checksum }) => {
                if crc32fast::hash(&data) != checksum {
                    return None;
                }
                let membership = members?.into_membership()?;
                MessageBody::Piece { index, term, membership, offset, data, total_bytes }
            }
            Said::Received(Received { index, offset }) => MessageBody::Received { index, offset },
            Said::Campaign(_) => MessageBody::Campaign,
            Said::NewerTerm(_) => MessageBody::NewerTerm,
        };
        Some(raft::Message { from, to, term: self.term, body })
    }
}

/// Whether indexes are consecutive and terms do not decrease, as the Raft state machine assumes.
fn follow_each_other(previous_index: u64, previous_term: u64, entries: &[raft::Entry]) -> bool {
    let mut before = (previous_index, previous_term);
    entries.iter().all(|entry| {
        let follows = before.0.checked_add(1) == Some(entry.index) && entry.term >= before.1;
        before = (entry.index, entry.term);
        follows
    })
}

impl From<&raft::Entry> for Entry {
    fn from(entry: &raft::Entry) -> Self {
        let does = match &entry.body {
            Body::Empty => None,
            Body::Command(command) => Some(Does::Command(command.clone())),
            Body::Membership(membership) => Some(Does::Members(membership.into())),
        };
        Self { index: entry.index, term: entry.term, does }
    }
}

impl Entry {
    /// Converts to a Raft entry; `None` if malformed.
    pub fn into_entry(self) -> Option<raft::Entry> {
        let body = match self.does {
            None => Body::Empty,
            // Copy, so that the log does not keep the whole frame alive.
            Some(Does::Command(command)) => Body::Command(Bytes::copy_from_slice(&command)),
            Some(Does::Members(members)) => Body::Membership(members.into_membership()?),
        };
        Some(raft::Entry { index: self.index, term: self.term, body })
    }
}

impl From<&Membership> for Members {
    fn from(membership: &Membership) -> Self {
        let numbers = |nodes: &BTreeSet<NodeId>| nodes.iter().map(|node| u32::from(node.0)).collect();
        Self {
            voters: numbers(&membership.voters),
            outgoing: numbers(&membership.outgoing),
            learners: numbers(&membership.learners),
        }
    }
}

impl Members {
    /// Converts to a Raft membership; `None` if a node id is invalid or there are no voters.
    pub fn into_membership(self) -> Option<Membership> {
        let nodes = |numbers: Vec<u32>| -> Option<BTreeSet<NodeId>> {
            numbers.into_iter().map(|number| u16::try_from(number).ok().map(NodeId)).collect()
        };
        let membership = Membership {
            voters: nodes(self.voters)?,
            outgoing: nodes(self.outgoing)?,
            learners: nodes(self.learners)?,
        };
        (!membership.voters.is_empty()).then_some(membership)
    }
}

#[cfg(test)]
mod tests {
    use prost::Message as _;

    use super::*;

    fn entry(index: u64, term: u64, body: Body) -> raft::Entry {
        raft::Entry { index, term, body }
    }

    fn bodies() -> Vec<MessageBody> {
        let membership = Membership {
            voters: [NodeId(3), NodeId(4)].into(),
            outgoing: [NodeId(1)].into(),
            learners: [NodeId(9)].into(),
        };
        let entries = vec![
            entry(8, 2, Body::Empty),
            entry(9, 2, Body::Command(Bytes::new())),
            entry(10, 3, Body::Membership(membership.clone())),
        ];
        vec![
            MessageBody::PreVote { last_index: 1, last_term: 2 },
            MessageBody::PreVoted { is_granted: false },
            MessageBody::Vote { last_index: 1, last_term: 2, is_asked_for: true },
            MessageBody::Voted { is_granted: true },
            MessageBody::Append { previous_index: 7, previous_term: 1, entries, committed: 5 },
            MessageBody::Appended { index: 0 },
            MessageBody::Conflict { previous_index: 7, index: 3, term: 1 },
            MessageBody::Heartbeat { committed: 0, round: 0 },
            MessageBody::Alive { round: 5 },
            MessageBody::Piece { index: 4, term: 1, membership, offset: 2, data: "piece".into(), total_bytes: 9 },
            MessageBody::Received { index: 4, offset: 7 },
            MessageBody::Campaign,
            MessageBody::NewerTerm,
        ]
    }

    #[test]
    fn every_message_survives_the_wire() {
        for body in bodies() {
            let message = raft::Message { from: NodeId(1), to: NodeId(2), term: 7, body };
            let bytes = GroupMessage::new(1, 2, 3, &message).encode_to_vec();
            let read = GroupMessage::decode(bytes.as_slice()).unwrap();
            assert_eq!((read.cluster, read.from_disk, read.to_disk), (1, 2, 3));
            assert_eq!(read.into_message(NodeId(1), NodeId(2)), Some(message));
        }
    }

    #[test]
    fn messages_that_would_break_the_state_machine_are_rejected() {
        let of = |said| GroupMessage { cluster: 1, from_disk: 1, to_disk: 1, term: 3, said, ..Default::default() };
        let read = |said| of(Some(said)).into_message(NodeId(1), NodeId(2));
        assert_eq!(of(None).into_message(NodeId(1), NodeId(2)), None);
        let entry = |index, term| Entry { index, term, does: None };
        let append = |entries| Said::Append(Append { previous_index: 4, previous_term: 2, entries, committed: 0 });
        assert!(read(append(vec![entry(5, 2), entry(6, 3)])).is_some());
        for entries in [vec![entry(6, 2)], vec![entry(5, 1)], vec![entry(5, 3), entry(5, 3)]] {
            assert_eq!(read(append(entries)), None);
        }
        let last = Said::Append(Append { previous_index: u64::MAX, entries: vec![entry(0, 9)], ..Append::default() });
        assert_eq!(read(last), None);
        let piece = |members, checksum| {
            Said::Piece(Piece { members, checksum, data: "x".into(), total_bytes: 1, ..Piece::default() })
        };
        let members = |voters| Some(Members { voters, ..Members::default() });
        let right = crc32fast::hash(b"x");
        assert!(read(piece(members(vec![1]), right)).is_some());
        for (members, checksum) in [(None, right), (members(vec![]), right), (members(vec![70_000]), right)] {
            assert_eq!(read(piece(members, checksum)), None);
        }
        assert_eq!(read(piece(members(vec![1]), !right)), None, "a corrupt chunk is dropped, so that it is sent again");
    }
}
