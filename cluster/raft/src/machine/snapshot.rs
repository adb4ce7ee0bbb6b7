//! Snapshots: log compaction, and chunked transfer to followers that are too far behind.
//!
//! ```text
//!   leader ─ piece at 0 ─▶ follower ─ received, 64 ─▶ leader ─ piece at 64 ─▶ ... ─▶ complete: durable, then `appended`
//! ```
//!
//! A lost chunk is resent after the next heartbeat response. A follower that already has part of the same snapshot replies with the
//! offset to resume from.

use bytes::Bytes;
use stormglass_world::{NodeId, probe};

use super::{Machine, Role};
use crate::log::Log;
use crate::membership::Membership;
use crate::message::MessageBody;
use crate::progress::Mode;

/// The state at a log index. It replaces all entries up to that index.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Snapshot {
    /// The last index covered; 0 for none.
    pub index: u64,
    /// Its term.
    pub term: u64,
    /// The membership at that index.
    pub membership: Membership,
    /// The serialized state machine.
    pub data: Bytes,
}

/// A partly received snapshot.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Incoming {
    index: u64,
    term: u64,
    received: Vec<u8>,
}

impl Machine {
    /// Replaces the log up to the applied `index` with a snapshot of the state at that index.
    ///
    /// Call only when no other snapshot is waiting to be persisted. The snapshot must be durable before the log prefix is deleted
    /// from disk, and before later outputs are persisted.
    pub fn compact(&mut self, index: u64, data: Bytes) -> &Snapshot {
        assert!(index <= self.committed, "only committed entries can be applied");
        if index > self.log.start_index() {
            let term = self.log.term_at(index).expect("entries after the snapshot are in the log");
            let membership = self.log.membership_at(index).clone();
            probe("raft: the log is compacted");
            self.log.compact(index);
            self.snapshot = Snapshot { index, term, membership, data };
        }
        &self.snapshot
    }

    /// The followers that have not acknowledged the log up to `index`. Compacting it may leave them in need of a new snapshot.
    pub fn followers_behind(&self, index: u64) -> Vec<NodeId> {
        let Role::Leader(leadership) = &self.role else { return Vec::new() };
        leadership.progress.iter().filter(|(_, progress)| progress.held < index).map(|(node, _)| *node).collect()
    }

    /// Sends the next piece of the snapshot.
    pub(super) fn send_snapshot(&mut self, to: NodeId) {
        let piece_bytes = self.settings.piece_bytes.max(1);
        let Snapshot { index, term, membership, data } = self.snapshot.clone();
        let Some(progress) = self.progress(to) else { return };
        let offset = match progress.mode {
            Mode::Snapshot { index: of, offset } if of == index => offset,
            _ => 0,
        };
        progress.mode = Mode::Snapshot { index, offset };
        let begin = (offset as usize).min(data.len());
        let piece = data.slice(begin..data.len().min(begin + piece_bytes));
        let total_bytes = data.len() as u64;
        let body = MessageBody::Piece { index, term, membership, offset: begin as u64, data: piece, total_bytes };
        self.send(to, body);
    }

    /// Handles a chunk: `piece.data` starts at `offset`.
    pub(super) fn on_piece(&mut self, from: NodeId, piece: Snapshot, offset: u64, total_bytes: u64) {
        let Snapshot { index, term, membership, data } = piece;
        if index <= self.committed || self.log.term_at(index) == Some(term) {
            // The log already covers the snapshot.
            self.commit(index);
            return self.reply(from, MessageBody::Appended { index });
        }
        let mut incoming = match self.incoming.take() {
            Some(incoming) if (incoming.index, incoming.term) == (index, term) => incoming,
            _ => Incoming { index, term, received: Vec::new() },
        };
        if offset == incoming.received.len() as u64 {
            incoming.received.extend_from_slice(&data);
        }
        let received_bytes = incoming.received.len() as u64;
        if received_bytes < total_bytes {
            probe("raft: a follower stores part of a snapshot");
            self.incoming = Some(incoming);
            return self.reply(from, MessageBody::Received { index, offset: received_bytes });
        }
        probe("raft: a follower installs a snapshot");
        // The snapshot's membership replaces the local one.
        self.log = Log::behind(index, term, membership.clone());
        self.snapshot = Snapshot { index, term, membership, data: incoming.received.into() };
        self.snapshot_changed();
        self.commit(index);
        self.reply(from, MessageBody::Appended { index });
    }

    pub(super) fn on_received(&mut self, from: NodeId, index: u64, offset: u64) {
        let Some(progress) = self.progress(from) else { return };
        progress.is_active = true;
        let at = match progress.mode {
            Mode::Snapshot { index: of, offset: at } if of == index => at,
            _ => return,
        };
        // The offset goes back if the follower restarted, or if its responses were reordered.
        if offset > at || (offset < at && progress.may_ask_at_once()) {
            progress.mode = Mode::Snapshot { index, offset };
            self.send_snapshot(from);
        }
    }
}
