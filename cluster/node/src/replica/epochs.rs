//! Epoch fencing on a replica. It never serves an epoch older than the newest it has seen. It persists an epoch before serving in it, so
//! the fence survives a restart.
//!
//! ```text
//!   request in epoch 7 ─▶ newest is 8?  reject     stored is 6?  wait until 7 is stored     else ─▶ execute ─▶ still 7? ─▶ reply
//! ```
//!
//! The second check covers requests in progress during an epoch change: a replica rebuilt in epoch 8 may have missed them, so they must
//! not count in epoch 7.
//!
//! An epoch that is limited to one keyspace leaves the others as they were. Their requests for one key do not wait for its sync, and
//! those in progress do not start over. Either takes most of a timeout on a saturated disk.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use engine::world::{Clock, Instant, World, probe};
use parking_lot::Mutex;
use tokio::sync::Notify;

use super::Replica;
use crate::flow::refusal;
use crate::message::ReplicaRequest;
use crate::outcome::Error;
use crate::ring::Placement;
use crate::rpc::Lineage;

/// How long a request waits for its epoch to be persisted.
const PATIENCE: Duration = Duration::from_millis(500);

const UNCONFIRMED: &str = "the node restarted and is waiting for the metadata group to confirm its disk; a majority \
    of voters must be reachable, not counting this node if its data directory is a copy of files";

/// The epoch state of a replica.
#[derive(Debug)]
pub(crate) struct Epochs {
    /// The newest epoch seen.
    newest: AtomicU64,
    /// Its placement, unless the node started with it.
    newest_placement: Mutex<Option<Arc<Placement>>>,
    /// The newest epoch persisted.
    stored: AtomicU64,
    /// Whether the last attempt to persist an epoch failed.
    has_failed: AtomicBool,
    /// The deadline in microseconds until which requests wait for the group to confirm that the disk is not a stale copy; 0 once confirmed.
    unknown_until_micros: AtomicU64,
    /// Whether every other member has answered that this disk lacks no write. That suffices for a sole replica, and needs no leader.
    is_vouched_for: AtomicBool,
    bell: Notify,
    /// The history of the metadata that these epochs belong to.
    lineage: Arc<Lineage>,
}

impl Epochs {
    pub(crate) fn new(newest: u64, stored: u64) -> Self {
        let (newest, stored) = (AtomicU64::new(newest), AtomicU64::new(stored));
        let (has_failed, unknown_until_micros) = (AtomicBool::new(false), AtomicU64::new(0));
        Self {
            newest,
            newest_placement: Mutex::default(),
            stored,
            has_failed,
            unknown_until_micros,
            is_vouched_for: AtomicBool::new(false),
            bell: Notify::new(),
            lineage: Arc::default(),
        }
    }

    pub(crate) fn of_lineage(self, lineage: Arc<Lineage>) -> Self {
        Self { lineage, ..self }
    }

    pub(crate) fn lineage(&self) -> &Lineage {
        &self.lineage
    }

    /// Marks the disk as unconfirmed. Requests wait for the metadata group until `until` and are rejected afterwards.
    pub(crate) fn wait_for_group(&self, until: Instant) {
        self.is_vouched_for.store(false, Ordering::Release);
        self.unknown_until_micros.store(until.as_micros(), Ordering::Release);
    }

    /// Marks the disk as confirmed by the metadata group.
    pub(crate) fn is_known(&self) {
        self.unknown_until_micros.store(0, Ordering::Release);
        self.bell.notify_waiters();
    }

    pub(crate) fn vouch(&self) {
        self.is_vouched_for.store(true, Ordering::Release);
        self.bell.notify_waiters();
    }

    pub(crate) fn is_confirmed(&self) -> bool {
        self.unknown_until_micros.load(Ordering::Acquire) == 0
    }

    /// Whether requests may be waiting for the confirmation.
    pub(crate) fn awaits_group(&self, now: Instant) -> bool {
        now.as_micros() < self.unknown_until_micros.load(Ordering::Acquire)
    }

    /// Waits until the group has confirmed the disk, or for a sole replica, until all members have vouched for it.
    pub(crate) async fn confirmed(&self, clock: &impl Clock, is_sole_replica: bool) -> Result<(), Error> {
        loop {
            let mut rung = std::pin::pin!(self.bell.notified());
            rung.as_mut().enable();
            let until = match self.unknown_until_micros.load(Ordering::Acquire) {
                0 => return Ok(()),
                _ if is_sole_replica && self.is_vouched_for.load(Ordering::Acquire) => return Ok(()),
                micros => Instant::from_micros(micros),
            };
            tokio::select! {
                biased;
                () = &mut rung => {}
                () = clock.sleep_until(until) => {
                    probe("replica: an unconfirmed disk refuses a request");
                    return Err(refusal::unavailable(UNCONFIRMED));
                }
            }
        }
    }

    /// Observes an epoch, fencing off all older ones.
    pub(crate) fn hear(&self, placement: &Arc<Placement>) {
        let mut newest_placement = self.newest_placement.lock();
        if self.newest.fetch_max(placement.epoch(), Ordering::AcqRel) < placement.epoch() {
            *newest_placement = Some(placement.clone());
        }
    }

    /// Whether all epochs after `epoch` are limited to other keyspaces.
    fn is_unchanged(&self, keyspace: u32, epoch: u64) -> bool {
        let newest = self.newest_placement.lock();
        newest.as_ref().is_some_and(|newest| newest.unchanged_since(keyspace) <= epoch)
    }

    /// Records that an epoch was persisted; `None` if persisting failed.
    pub(crate) fn store(&self, epoch: Option<u64>) {
        match epoch {
            Some(epoch) => {
                self.stored.fetch_max(epoch, Ordering::AcqRel);
                self.has_failed.store(false, Ordering::Release);
            }
            None => self.has_failed.store(true, Ordering::Release),
        }
        self.bell.notify_waiters();
    }

    /// The newest epoch persisted.
    pub(crate) fn stored(&self) -> u64 {
        self.stored.load(Ordering::Acquire)
    }

    /// The newer epoch in which a request from `epoch` must be retried, if there is one.
    pub(crate) fn newer_than(&self, epoch: u64) -> Option<u64> {
        let newest = self.newest.load(Ordering::Acquire);
        (newest > epoch).then_some(newest)
    }

    /// Whether a request of this epoch need not wait.
    pub(crate) fn is_entered(&self, epoch: u64) -> bool {
        self.stored() >= epoch && self.is_confirmed()
    }

    /// Waits until `epoch` is persisted.
    pub(crate) async fn enter(&self, epoch: u64, clock: &impl Clock) -> Result<(), Error> {
        if self.stored() >= epoch {
            return Ok(());
        }
        let deadline = clock.sleep_until(clock.now() + PATIENCE);
        tokio::pin!(deadline);
        loop {
            let mut rung = std::pin::pin!(self.bell.notified());
            rung.as_mut().enable();
            if self.stored() >= epoch {
                return Ok(());
            }
            if self.has_failed.load(Ordering::Acquire) {
                probe("replica: an epoch could not be stored");
                return Err(refusal::unavailable(format!(
                    "the replica cannot persist epoch {epoch}; free disk space, or repair the disk if it has failed"
                )));
            }
            tokio::select! {
                biased;
                () = &mut rung => {}
                () = &mut deadline => {
                    probe("replica: storing an epoch times out");
                    return Err(refusal::unavailable(format!("the replica timed out persisting epoch {epoch}: its disk \
                        is too slow")));
                }
            }
        }
    }
}

/// The epochs that a request waits for, and that restart it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fence {
    AllEpochs,
    /// All but those that are limited to another keyspace.
    OwnKeyspace,
}

impl Replica {
    pub(super) fn fence_of(&self, request: &ReplicaRequest) -> Fence {
        use ReplicaRequest::{Claim, Get, Put, StampBound, Update, Vote};
        match request {
            Get(_) | StampBound | Put(_) | Update(_) | Vote(_) | Claim(_) => self.fence_of_keys(),
            _ => Fence::AllEpochs,
        }
    }

    /// The fence of requests for a single key.
    pub(crate) fn fence_of_keys(&self) -> Fence {
        // The reader of a feed learns from its shards that the keyspace of the feed has changed.
        if self.model.is_internal() { Fence::AllEpochs } else { Fence::OwnKeyspace }
    }

    /// Waits until the replica may serve in the epoch of its placement.
    pub(crate) async fn enter(&self) -> Result<(), Error> {
        self.enter_behind(Fence::AllEpochs).await
    }

    pub(super) async fn enter_behind(&self, fence: Fence) -> Result<(), Error> {
        if self.epochs.is_entered(self.placement.epoch()) {
            return Ok(());
        }
        // Boxed to keep the future of every request small.
        Box::pin(async move {
            // A sole replica cannot be stale relative to another, but other nodes can tell that it has lost writes.
            let has_witnesses = self.placement.members().len() > 1;
            if self.placement.replication() > 1 || has_witnesses {
                self.epochs.confirmed(self.world.clock(), self.placement.replication() == 1).await?;
            }
            let epoch = match fence {
                Fence::AllEpochs => self.placement.epoch(),
                Fence::OwnKeyspace => self.placement.unchanged_since(self.placement.keyspace()),
            };
            self.epochs.enter(epoch, self.world.clock()).await
        })
        .await
    }

    /// The newer epoch in which a request must be retried, if there is one.
    pub(crate) fn newer_epoch(&self) -> Option<u64> {
        self.epochs.newer_than(self.placement.epoch())
    }

    pub(crate) fn newer_epoch_behind(&self, fence: Fence) -> Option<u64> {
        let newer = self.newer_epoch()?;
        if fence == Fence::OwnKeyspace && self.epochs.is_unchanged(self.placement.keyspace(), self.placement.epoch()) {
            probe("replica: a request outlasts an epoch of another keyspace");
            return None;
        }
        Some(newer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::world::NodeId;

    #[test]
    fn what_was_begun_in_an_older_epoch_does_not_count_in_it_any_more() {
        let epochs = Epochs::new(3, 3);
        assert_eq!((epochs.newer_than(3), epochs.newer_than(2)), (None, Some(3)));
        for epoch in [5, 4] {
            epochs.hear(&Arc::new(Placement::new(epoch, &[NodeId(1)], 1, 1).unwrap()));
        }
        assert!(epochs.is_unchanged(1, 5) && !epochs.is_unchanged(1, 4));
        assert_eq!((epochs.newer_than(3), epochs.newer_than(5), epochs.stored()), (Some(5), None, 3));
    }
}
