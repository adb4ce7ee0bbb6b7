//! The actions that a call to the machine requests, in the order in which they must be performed.
//!
//! ```text
//!   messages ─▶ persist (one sync) ─▶ replies ─▶ committed ─▶ reads
//! ```
//!
//! Outputs of several calls may be batched: all their messages first, then one sync, and so on.

use stormglass_world::NodeId;

use super::snapshot::Snapshot;
use crate::log::{Entry, Log};
use crate::message::Message;

/// State besides the log that must survive a crash, or a node could vote twice in one term.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct HardState {
    /// The latest term that the node knows.
    pub term: u64,
    /// The candidate that it voted for in that term.
    pub vote: Option<NodeId>,
}

/// State to persist with one sync.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Persist {
    /// Term and vote, as they are now.
    pub hard_state: HardState,
    /// Replaces the stored snapshot and log.
    pub snapshot: Option<Snapshot>,
    /// Truncate the log after this index, then append these entries; `None` if the log is unchanged.
    pub entries: Option<(u64, Vec<Entry>)>,
}

/// Identifies a completed write, for [`super::Machine::persisted`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Mark {
    /// The term that was persisted, with its vote.
    pub term: u64,
    /// The last log index.
    pub last_index: u64,
    /// Its term.
    pub last_term: u64,
}

/// The result of a read-index request.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct ReadReady {
    /// The caller's id for the read.
    pub read: u64,
    /// The index to apply before answering; `None` if this node lost leadership and the read must be retried elsewhere.
    pub index: Option<u64>,
}

/// The actions that the caller must perform, in field order.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
#[must_use = "dropping outputs breaks Raft's guarantees"]
pub struct Outputs {
    /// To be sent at once.
    pub messages: Vec<Message>,
    /// To be persisted, then reported to the machine with this mark.
    pub persist: Option<(Persist, Mark)>,
    /// To be sent once all writes requested so far are durable.
    pub replies: Vec<Message>,
    /// The commit index, if it advanced. Do not apply an entry before it is locally durable.
    pub committed: Option<u64>,
    /// Reads that were confirmed or failed.
    pub reads: Vec<ReadReady>,
}

impl Outputs {
    /// Whether there is nothing to do.
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Merges the outputs of a later call, so that both share one sync.
    pub fn and_then(&mut self, later: Self) {
        self.messages.extend(later.messages);
        self.replies.extend(later.replies);
        self.committed = later.committed.or(self.committed);
        self.reads.extend(later.reads);
        let Some((next, mark)) = later.persist else { return };
        let Some((persist, last)) = &mut self.persist else {
            self.persist = Some((next, mark));
            return;
        };
        *last = mark;
        persist.hard_state = next.hard_state;
        if next.snapshot.is_some() {
            (persist.snapshot, persist.entries) = (next.snapshot, None);
        }
        if let Some((after, entries)) = next.entries {
            let (begin, all) = persist.entries.get_or_insert((after, Vec::new()));
            if after < *begin {
                (*begin, *all) = (after, entries);
            } else {
                all.truncate((after - *begin) as usize);
                all.extend(entries);
            }
        }
    }
}

impl Persist {
    /// The entries after `after`, which overwrite the stored suffix.
    pub(super) fn rest_of(log: &Log, after: u64) -> (u64, Vec<Entry>) {
        (after, log.from(after + 1, usize::MAX).to_vec())
    }
}
