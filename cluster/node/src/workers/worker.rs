//! Background jobs. Each [`Worker`] owns its state, and runs in a task of its own until the node stops.
//! The worker of a feature is in that feature's folder; the others are beside this file.

use std::fmt::Display;
use std::time::Duration;

use stormglass_world::{Clock, Tasks, World};

use crate::context::NodeContext;
use crate::interceptor::WorkerKind;
use crate::metrics::Metrics;

/// When a worker's next step runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Next {
    /// At once. The step itself must have waited for something, or it would starve other tasks.
    Continue,
    Sleep(Duration),
    Stop,
}

/// A background job.
pub(crate) trait Worker: Send + 'static {
    const KIND: WorkerKind;

    /// Runs once before the first step, for example to load saved progress.
    fn start(&mut self) -> impl Future<Output = Next> + Send {
        async { Next::Continue }
    }

    /// Does one unit of work.
    fn step(&mut self) -> impl Future<Output = Next> + Send;
}

/// Runs a worker in a new task.
pub(crate) fn spawn<K: Worker>(context: &NodeContext, mut worker: K) {
    if context.interceptor.get().is_some_and(|interceptor| !interceptor.starts(K::KIND)) {
        return;
    }
    let world = &context.world;
    let own = world.clone();
    drop(world.tasks().spawn(K::KIND.name(), async move {
        let mut next = worker.start().await;
        loop {
            match next {
                Next::Continue => {}
                Next::Sleep(time) => own.clock().sleep_until(own.clock().now() + time).await,
                Next::Stop => return,
            }
            next = worker.step().await;
        }
    }));
}

/// Counts and logs a failed step of a job, which will be retried.
pub(crate) fn report_failure(context: &NodeContext, job: &'static str, reason: &dyn Display) {
    Metrics::add(&context.metrics.background_failures, 1);
    if context.flow.failed_jobs.should_log(job, context.world.clock().now()) {
        tracing::warn!("{job} failed and will be retried: {reason}");
    }
}

/// The part of a worker's state that appears in `stormglass status`.
pub(crate) trait Status {
    /// Entries by name. One without a value is left out.
    fn entries(&self) -> Vec<(&'static str, Option<String>)>;
}

/// A count as a status value; `None` for 0.
pub(crate) fn unless_zero(count: u64) -> Option<String> {
    (count > 0).then(|| count.to_string())
}
