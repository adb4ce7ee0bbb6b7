//! What runs the tasks of a user's system: the simulator itself, or another runtime that the simulator drives, such as tokio.
//!
//! The harness starts every call of a `System` or `Workload` through a [`Process`], so that the call finds its runtime.

use std::any::Any;
use std::fmt;
use std::pin::Pin;
use std::sync::Arc;

use stormglass_runtime::{NodeWorld, Simulator};
use stormglass_world::{TaskHandle as _, Tasks as _, World as _};
use tokio::sync::oneshot;

/// Starts a task on the runtime of one process.
pub type Spawner = Arc<dyn Fn(Pin<Box<dyn Future<Output = ()> + Send>>) + Send + Sync>;

/// The runtime of each process. The package `stormglass-tokio` has one for tokio.
#[derive(Debug, Clone, Copy)]
pub struct Executor {
    start: Option<fn(&Simulator, &NodeWorld) -> Spawner>,
    pub(crate) explain_panic: fn(&str) -> Option<&'static str>,
    pub(crate) start_log: fn(bool) -> Option<Box<dyn Any>>,
}

impl Executor {
    /// The simulator's own. Tasks and timers come from the [`Host`](crate::Host).
    pub const SIMULATOR: Self = Self { start: None, explain_panic: explain_missing_tokio, start_log: |_| None };

    /// `start` creates the runtime of a process. `explain_panic` has advice for a panic's message.
    pub const fn new(
        start: fn(&Simulator, &NodeWorld) -> Spawner,
        explain_panic: fn(&str) -> Option<&'static str>,
    ) -> Self {
        Self { start: Some(start), explain_panic, ..Self::SIMULATOR }
    }

    /// `start_log` is called at the beginning of each run, and told whether that is shown to the user. Its result is dropped at the end.
    pub const fn with_log(self, start_log: fn(bool) -> Option<Box<dyn Any>>) -> Self {
        Self { start_log, ..self }
    }

    /// Starts the runtime of a process, and runs `work` on it. `None` if the process ends first.
    pub async fn run<T: Send + 'static>(
        self,
        simulator: &Simulator,
        world: &NodeWorld,
        work: impl Future<Output = T> + Send + 'static,
    ) -> Option<T> {
        self.start(simulator, world).run(work).await
    }

    pub(crate) fn start(self, simulator: &Simulator, world: &NodeWorld) -> Process {
        Process { world: world.clone(), spawner: self.start.map(|start| start(simulator, world)) }
    }
}

fn explain_missing_tokio(message: &str) -> Option<&'static str> {
    let advice = "to give each process a tokio runtime, set `System::EXECUTOR` to `stormglass_tokio::EXECUTOR`";
    message.contains("no reactor running").then_some(advice)
}

/// A process and its runtime.
#[derive(Clone)]
pub(crate) struct Process {
    pub(crate) world: NodeWorld,
    spawner: Option<Spawner>,
}

impl fmt::Debug for Process {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Process")
    }
}

impl Process {
    /// Runs `work` as a task, which goes on if this future is dropped. `None` if the process ends first.
    pub(crate) async fn run<T: Send + 'static>(&self, work: impl Future<Output = T> + Send + 'static) -> Option<T> {
        let Some(spawn) = &self.spawner else { return self.world.tasks().spawn("task", work).join().await.ok() };
        let (sender, result) = oneshot::channel();
        spawn(Box::pin(async move { drop(sender.send(work.await)) }));
        result.await.ok()
    }

    /// Like [`Self::run`], but the task is cancelled when this future is dropped.
    pub(crate) async fn run_attached<T: Send + 'static>(
        &self,
        work: impl Future<Output = T> + Send + 'static,
    ) -> Option<T> {
        let (_waiting, abandoned) = oneshot::channel::<()>();
        let work = async move {
            tokio::select! {
                biased;
                _ = abandoned => None,
                value = work => Some(value),
            }
        };
        self.run(work).await.flatten()
    }
}
