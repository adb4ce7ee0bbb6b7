//! The leader's replication state for each follower.
//!
//! ```text
//!   probe      one message at a time, until one matches       ◀── after a rejection
//!   stream     pipelined messages, each continuing the previous one
//!   snapshot   the needed entries have been compacted
//! ```

use std::collections::VecDeque;

/// The replication mode of a follower.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum Mode {
    /// The point where the logs diverge is unknown.
    Probe {
        /// Whether a probe is in flight.
        is_waiting: bool,
    },
    /// The last index of each message in flight.
    Stream(VecDeque<u64>),
    /// Sending the snapshot with this index, from this byte offset.
    Snapshot { index: u64, offset: u64 },
}

/// One follower's replication state.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) struct Progress {
    /// The match index: the follower has durably stored the log up to here.
    pub(super) held: u64,
    /// The next entry to send.
    pub(super) next: u64,
    pub(super) mode: Mode,
    /// Whether it responded since the last quorum check.
    pub(super) is_active: bool,
    /// The last read-index round that it acknowledged.
    pub(super) round: u64,
    /// Immediate retries since its last heartbeat response.
    pub(super) denials: u8,
}

/// Limit on immediate retries. With reordered or duplicated messages, each retry can cause several rejections.
const DENIALS_MAX: u8 = 32;

impl Progress {
    /// A follower whose log is unknown. It counts as active for one election timeout.
    pub(super) fn unknown(next: u64) -> Self {
        Self { held: 0, next, mode: Mode::Probe { is_waiting: false }, is_active: true, round: 0, denials: 0 }
    }

    /// Records that the follower has the log up to `index`.
    pub(super) fn holds(&mut self, index: u64) {
        self.held = self.held.max(index);
        self.next = self.next.max(index + 1);
        match &mut self.mode {
            Mode::Probe { .. } => self.mode = Mode::Stream(VecDeque::new()),
            Mode::Stream(sent) => sent.retain(|last| *last > index),
            Mode::Snapshot { index: of, .. } if index >= *of => self.mode = Mode::Probe { is_waiting: false },
            Mode::Snapshot { .. } => {}
        }
    }

    /// Whether to retry at once after a rejection, instead of at the next heartbeat.
    pub(super) fn may_ask_at_once(&mut self) -> bool {
        self.denials = (self.denials + 1).min(DENIALS_MAX);
        self.denials < DENIALS_MAX
    }

    /// Returns to probing, starting at `next`.
    pub(super) fn probe(&mut self, next: u64) {
        self.next = next.max(self.held + 1);
        self.mode = Mode::Probe { is_waiting: false };
    }
}
