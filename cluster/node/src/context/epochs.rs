//! Runs a coordinator's operation, and retries it when a replica reports a newer epoch.
//!
//! ```text
//!   attempt in epoch 7 ─▶ a replica is in epoch 8 ─▶ fetch that placement ─▶ attempt in epoch 8
//! ```
//!
//! A quorum therefore counts responses from a single epoch, and an epoch change costs a request one extra round trip. What survives
//! between attempts is up to the [`Operation`]: a write keeps its row and timestamp, and a read starts from scratch.

use std::sync::{Arc, Weak};
use std::time::Duration;

use stormglass_world::{Clock, Instant, World, probe};

use super::{NodeContext, Target};
use crate::coordinator::{Coordinator, Late, Tried};
use crate::metrics::Metrics;
use crate::outcome::{Error, Level, Reported};

/// A request that can be attempted once in each epoch.
pub(crate) trait Operation: Send {
    /// The result of a successful attempt.
    type Output: Send;

    /// Runs in the epoch of `coordinator`, for at most `timeout`.
    fn attempt(
        &mut self,
        coordinator: &Coordinator,
        level: Level,
        timeout: Duration,
    ) -> impl Future<Output = (Tried<Self::Output>, Option<Late>)> + Send;
}

impl<O: Operation> Operation for &mut O {
    type Output = O::Output;

    fn attempt(
        &mut self,
        coordinator: &Coordinator,
        level: Level,
        timeout: Duration,
    ) -> impl Future<Output = (Tried<Self::Output>, Option<Late>)> + Send {
        O::attempt(self, coordinator, level, timeout)
    }
}

/// Runs the follow-ups of operations that are not a client's whole request.
pub(crate) trait FollowUpRunner: Send + Sync {
    fn spawn(self: Arc<Self>, follow_up: FollowUp);
}

/// The read repair or hinting that remains after replying to a client.
pub(crate) struct FollowUp {
    pub(crate) coordinator: Arc<Coordinator>,
    pub(crate) late: Late,
}

/// The result of a request, its consistency report, and any work that remains.
pub(crate) struct Outcome<T> {
    pub(crate) completed: Reported<T>,
    pub(crate) follow_up: Option<FollowUp>,
}

impl<T> Outcome<T> {
    /// The outcome of a request that involved no quorum.
    pub(crate) fn of(result: Result<T, Error>) -> Self {
        Self { completed: Reported::new(result, None), follow_up: None }
    }

    pub(crate) fn map<U>(self, convert: impl FnOnce(T) -> U) -> Outcome<U> {
        self.and_then(|value| Ok(convert(value)))
    }

    pub(crate) fn and_then<U>(self, convert: impl FnOnce(T) -> Result<U, Error>) -> Outcome<U> {
        Outcome { completed: self.completed.and_then(convert), follow_up: self.follow_up }
    }
}

impl NodeContext {
    /// Starts what remains of an operation in a task of its own, and returns the rest.
    pub(crate) fn detach<T>(&self, Outcome { completed, follow_up }: Outcome<T>) -> Reported<T> {
        if let Some((follow_up, runner)) = follow_up.zip(self.follow_ups.get().and_then(Weak::upgrade)) {
            runner.spawn(follow_up);
        }
        completed
    }

    /// Runs `operation` until an attempt ends within its epoch, or the target's timeout expires.
    pub(crate) async fn across_epochs<O: Operation>(&self, target: &Target, mut operation: O) -> Outcome<O::Output> {
        let clock = self.world.clock();
        let mut coordinator = target.coordinator.clone();
        let started = clock.now();
        let deadline = started + target.timeout;
        let mut left = target.timeout;
        loop {
            let (Tried { mut completed, newer_epoch }, late) =
                operation.attempt(&coordinator, target.level, left).await;
            if let Some(next) = self.follow(&coordinator, newer_epoch, deadline).await {
                (coordinator, left) = (next, deadline.saturating_since(clock.now()));
                continue;
            }
            if let Some(report) = &mut completed.report {
                report.took_micros = (target.waited + clock.read_again().saturating_since(started)).as_micros() as u64;
            }
            return Outcome { completed, follow_up: late.map(|late| FollowUp { coordinator, late }) };
        }
    }

    /// Waits until this node knows `newer_epoch`, and returns the keyspace's coordinator in it. `None` if there is no newer epoch, or on
    /// timeout.
    pub(crate) async fn follow(
        &self,
        coordinator: &Coordinator,
        newer_epoch: Option<u64>,
        deadline: Instant,
    ) -> Option<Arc<Coordinator>> {
        let epoch = newer_epoch?;
        tokio::select! {
            biased;
            () = self.group.knows_epoch(epoch) => {}
            () = self.world.clock().sleep_until(deadline) => return None,
        }
        probe("coordinator: an operation restarts in a newer epoch");
        Metrics::add(&self.metrics.operations_begun_again, 1);
        self.successor(coordinator.placement()).ok()
    }
}
