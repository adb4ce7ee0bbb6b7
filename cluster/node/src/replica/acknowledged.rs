//! How far this process has durably acknowledged writes, which other nodes remember (`witness`), and as which sibling actor it writes.
//! Only requests advance the mark. A node's own records do not, or nodes that store each other's marks would never come to rest.

use std::sync::atomic::{AtomicU64, Ordering};

use tokio::sync::Notify;

use crate::wire::Mark;

#[derive(Debug, Default)]
pub(crate) struct Acknowledged {
    run: AtomicU64,
    sequence: AtomicU64,
    actor: AtomicU64,
    raised: Notify,
}

impl Acknowledged {
    pub(crate) fn set_run(&self, run: u64) {
        self.run.store(run, Ordering::Release);
    }

    /// Notes that the engine has made this sequence number durable.
    pub(super) fn raise(&self, sequence: u64) {
        if self.sequence.fetch_max(sequence, Ordering::AcqRel) < sequence {
            self.raised.notify_one();
        }
    }

    /// Waits until the mark has risen since the last call. Only one task may wait.
    pub(crate) async fn risen(&self) {
        self.raised.notified().await;
    }

    pub(crate) fn sequence(&self) -> u64 {
        self.sequence.load(Ordering::Acquire)
    }

    /// `None` until the first write.
    pub(crate) fn mark(&self) -> Option<Mark> {
        Some(Mark { run: self.run.load(Ordering::Acquire), sequence: self.sequence() }).filter(|mark| mark.sequence > 0)
    }

    pub(crate) fn set_actor(&self, actor: u64) {
        self.actor.store(actor, Ordering::Release);
    }

    pub(super) fn actor(&self) -> u64 {
        self.actor.load(Ordering::Acquire)
    }
}
