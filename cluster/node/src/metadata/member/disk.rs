//! A member's disk writes. One write is in flight at a time, while message processing continues.
//!
//! ```text
//!   entries, a vote ─▶ a write ────────────────────────────────▶ durable ─▶ replies ─▶ the next write
//!                         more entries, applied state, replies ───────wait for it────────╯
//! ```

use std::pin::Pin;
use std::time::Duration;

use engine::world::{Clock, Instant};

use super::{Participant, Stopped, TICK};
use crate::metadata::store::Write;
use crate::raft::{Mark, Message, Persist};
use crate::world::ClusterWorld;

/// A write that takes longer blocks the member. A leader that cannot write must stop sending heartbeats, so that the others elect
/// one that can.
const PATIENCE: Duration = TICK.saturating_mul(2);

/// Size of the commands after the snapshot that triggers a new one, regardless of the entry count.
const LOG_BYTES_MAX: usize = 16 << 20;

/// Below that size, the leader keeps the entries that a follower lacks while it hears from the follower this often.
const RESPONSIVE: std::time::Duration = std::time::Duration::from_millis(400);

/// A write in flight.
pub(super) struct Writing {
    done: Pin<Box<dyn Future<Output = Result<(), engine::Error>> + Send>>,
    /// Passed to the Raft machine on completion.
    mark: Option<Mark>,
    /// Sent on completion.
    replies: Vec<Message>,
    began: Instant,
}

impl<W: ClusterWorld> Participant<W> {
    /// Starts the next write, unless one is in flight. Pending changes then wait for a later call.
    pub(super) fn write_next(&mut self, is_due: bool) -> Result<(), Stopped> {
        if self.writing.is_none() {
            self.compact();
        }
        if self.writing.is_some() {
            return Ok(());
        }
        let (persist, mark) = self.outputs.persist.take().unzip();
        if let Some(Persist { snapshot: Some(snapshot), .. }) = &persist {
            // Install the leader's snapshot.
            self.metadata.replace(&snapshot.data)?;
            self.applied = snapshot.index;
            // The node has rejoined a cluster.
            self.restored = None;
            self.is_new |= std::mem::take(&mut self.successors.is_joining);
            self.meet_members();
        }
        let is_due = std::mem::take(&mut self.is_urgent) || is_due || persist.is_some();
        let documents = (is_due && self.metadata.has_changed()).then(|| (self.metadata.take_changed(), self.applied));
        let replies = std::mem::take(&mut self.outputs.replies);
        let acknowledged = is_due.then(|| self.acknowledged.take_unsaved()).flatten();
        if persist.is_some() || documents.is_some() || acknowledged.is_some() {
            let identity = (persist.is_some() && std::mem::take(&mut self.is_new)).then_some(self.identity);
            let history = self.unsaved_history();
            let done = Box::pin(self.store.write(Write { identity, persist, documents, acknowledged, history }));
            self.writing = Some(Writing { done, mark, replies, began: self.world.clock().now() });
            return Ok(());
        }
        self.send(replies);
        Ok(())
    }

    /// Waits for the write in flight; never completes if there is none. Cancel safe.
    pub(in crate::metadata) async fn written(&mut self) -> Result<(), engine::Error> {
        let Some(writing) = &mut self.writing else { return std::future::pending().await };
        let done = writing.done.as_mut().await;
        // Clear a failed write too, so that `close` does not await it again.
        let Writing { mark, replies, .. } = self.writing.take().expect("a write is in flight");
        done?;
        self.send(replies);
        if let Some(mark) = mark {
            let outputs = self.machine.persisted(mark);
            self.outputs.and_then(outputs);
        }
        Ok(())
    }

    /// Whether the write in flight has taken long enough to block the member.
    pub(in crate::metadata) fn is_held_up(&self) -> bool {
        let now = self.world.clock().now();
        self.writing.as_ref().is_some_and(|writing| now.saturating_since(writing.began) > PATIENCE)
    }

    /// Persists a new member's initial state before it sends any message.
    pub(in crate::metadata) async fn keep_founding(&mut self) -> Result<(), engine::Error> {
        if !self.is_new {
            return Ok(());
        }
        self.is_new = false;
        let stored = self.machine.stored();
        let persist = (self.identity.cluster != 0).then(|| Persist {
            hard_state: stored.0,
            snapshot: Some(stored.1),
            entries: None,
        });
        let documents = Some((self.metadata.take_changed(), self.applied));
        self.store
            .write(Write {
                identity: Some(self.identity),
                persist,
                documents,
                acknowledged: None,
                history: self.unsaved_history(),
            })
            .await
    }

    /// Takes a snapshot and compacts the log if it has grown too long.
    fn compact(&mut self) {
        let log = self.machine.log();
        // Wait until the log outweighs the metadata, so that a snapshot costs no more to write than the log it replaces.
        let is_heavy = log.bytes() > LOG_BYTES_MAX.max(self.metadata.bytes());
        let entries_max = if is_heavy { 0 } else { self.log_entries_max };
        if self.applied <= log.start_index() + entries_max {
            return;
        }
        // Under steady changes, a slow follower would otherwise never receive a whole snapshot, and the entries after it.
        let now = self.world.clock().now();
        let responds = |node| self.heard.get(node).is_some_and(|(at, _)| now.saturating_since(*at) < RESPONSIVE);
        if !is_heavy && self.machine.followers_behind(self.applied).iter().any(responds) {
            return;
        }
        // After a restart, the commit index is unknown until the leader sends it.
        if self.applied > self.machine.status().committed {
            return;
        }
        let data = self.metadata.encode();
        let snapshot = self.machine.compact(self.applied, data).clone();
        // Also write the documents as of the snapshot index, because later entries are applied on top of them.
        let documents = (self.metadata.take_changed(), self.applied);
        let done = Box::pin(self.store.compact(&snapshot, documents, self.unsaved_history()));
        self.writing = Some(Writing { done, mark: None, replies: Vec::new(), began: self.world.clock().now() });
    }

    /// Persists the applied state before a backup, because a restored node discards its log.
    pub(super) async fn keep_applied(&mut self) -> Result<(), engine::Error> {
        if self.copying.is_empty() {
            return Ok(());
        }
        self.write_applied().await?;
        for done in self.copying.drain(..) {
            // The caller may have stopped waiting.
            let _ = done.send(());
        }
        Ok(())
    }

    async fn write_applied(&mut self) -> Result<(), engine::Error> {
        while self.writing.is_some() {
            self.written().await?;
        }
        let documents = self.metadata.has_changed().then(|| (self.metadata.take_changed(), self.applied));
        let acknowledged = self.acknowledged.take_unsaved();
        if documents.is_some() || acknowledged.is_some() {
            self.store
                .write(Write { documents, acknowledged, history: self.unsaved_history(), ..Write::default() })
                .await?;
        }
        Ok(())
    }

    /// Persists all state and closes the store.
    pub(in crate::metadata) async fn close(&mut self) -> Result<(), engine::Error> {
        self.write_applied().await?;
        self.store.close().await
    }
}
