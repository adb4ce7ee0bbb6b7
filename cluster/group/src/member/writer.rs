//! A member's disk writes. One write is in flight at a time, while message processing continues.
//!
//! ```text
//!   entries, a vote ─▶ a write ────────────────────────────────▶ durable ─▶ replies ─▶ the next write
//!                         more entries, applied state, replies ───────wait for it────────╯
//! ```

use std::pin::Pin;
use std::time::Duration;

use stormglass_raft::{Mark, Message};
use stormglass_world::{Clock, Instant};

use super::TICK;
use super::contacts::Contacts;
use super::local::Local;
use crate::store::{Store, StoredHashes, Write};

/// A batch that takes longer blocks the member. A leader that cannot write must stop sending heartbeats, so that the others elect
/// one that can.
const WRITE_TIMEOUT: Duration = TICK.saturating_mul(2);

/// Size of the commands after the snapshot that triggers a new one, regardless of the entry count.
const LOG_BYTES_MAX: usize = 16 << 20;

/// Below that size, the leader keeps the entries that a follower lacks while it hears from the follower this often.
const RESPONSIVE: Duration = Duration::from_millis(400);

/// What waits for a write to be durable.
#[derive(Default)]
pub(super) struct Promised {
    /// Passed to the Raft machine.
    pub(super) mark: Option<Mark>,
    pub(super) replies: Vec<Message>,
}

struct InFlight {
    done: Pin<Box<dyn Future<Output = Result<(), engine::Error>> + Send>>,
    promised: Promised,
    /// When its current batch began.
    began: Instant,
}

pub(super) struct Writer {
    pub(super) store: Store,
    in_flight: Option<InFlight>,
    /// Whether an applied change must be persisted at once, because the node depends on it.
    pub(super) is_urgent: bool,
    /// Number of entries after the snapshot that triggers a new one.
    log_entries_max: u64,
}

impl Writer {
    pub(super) fn new(store: Store, log_entries_max: u64) -> Self {
        Self { store, in_flight: None, is_urgent: false, log_entries_max }
    }

    pub(super) fn is_busy(&self) -> bool {
        self.in_flight.is_some()
    }

    /// Whether the write in flight has taken long enough to block the member.
    pub(super) fn is_stalled(&self, now: Instant) -> bool {
        self.in_flight.as_ref().is_some_and(|write| now.saturating_since(write.began) > WRITE_TIMEOUT)
    }

    pub(super) fn begin(&mut self, write: Write, promised: Promised, now: Instant) {
        self.in_flight = Some(InFlight { done: Box::pin(self.store.write(write)), promised, began: now });
    }

    /// Waits for a batch of the write in flight, and returns the promises if it was the last. Never completes without a write. Cancel safe.
    pub(super) async fn advanced(&mut self, clock: &impl Clock) -> Result<Option<Promised>, engine::Error> {
        let Some(write) = &mut self.in_flight else { return std::future::pending().await };
        let done = tokio::select! {
            biased;
            done = write.done.as_mut() => done,
            () = self.store.progress.notified() => {
                // A member that were blocked for a whole snapshot would be left behind, and sent the next one.
                write.began = clock.now();
                return Ok(None);
            }
        };
        // Clear a failed write too, so that `close` does not await it again.
        let write = self.in_flight.take().expect("a write is in flight");
        done.map(|()| Some(write.promised))
    }

    /// Whether the log has grown too long.
    pub(super) fn should_compact(&self, local: &Local, contacts: &Contacts) -> bool {
        let log = local.machine.log();
        // Wait until the log outweighs the metadata, so that a snapshot costs no more to write than the log it replaces.
        let is_heavy = log.bytes() > LOG_BYTES_MAX.max(local.metadata.bytes());
        let entries_max = if is_heavy { 0 } else { self.log_entries_max };
        if self.is_busy() || local.applied <= log.start_index() + entries_max {
            return false;
        }
        // Under steady changes, a slow follower would otherwise never receive a whole snapshot, and the entries after it.
        let now = local.now();
        let responds = |node: &_| contacts.has_heard(*node, RESPONSIVE, now);
        if !is_heavy && local.machine.followers_behind(local.applied).iter().any(responds) {
            return false;
        }
        // After a restart, the commit index is unknown until the leader sends it.
        local.applied <= local.machine.status().committed
    }

    /// Takes a snapshot, and begins to replace the log with it.
    pub(super) fn begin_compaction(&mut self, local: &mut Local, history: StoredHashes) {
        let snapshot = local.machine.compact(local.applied, local.metadata.encode()).clone();
        // Also write the documents as of the snapshot index, because later entries are applied on top of them.
        let documents = (local.metadata.take_changed(), local.applied);
        let done = Box::pin(self.store.compact(&snapshot, documents, history));
        self.in_flight = Some(InFlight { done, promised: Promised::default(), began: local.now() });
    }
}
