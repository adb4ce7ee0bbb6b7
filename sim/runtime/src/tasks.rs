//! Simulated tasks. They end with their process, and a restart waits until the last one has been dropped.
//!
//! ```text
//!   kill ──▶ the process's tasks are marked ──▶ the executor drops each when it next picks it ──▶ none left
//! ```
//!
//! A panic in any task is a bug and ends the run; joining the task cannot swallow it.

use std::future::Future;
use std::sync::Arc;

use stormglass_world::{TaskEnd, TaskHandle, Tasks};

use super::executor::{self, FallibleTask, Owner, Task};
use super::state::{Identity, Shared};

/// A process's tasks.
#[derive(Debug, Clone)]
pub struct SimulatedTasks {
    identity: Arc<Identity>,
}

impl SimulatedTasks {
    pub(super) fn new(identity: Arc<Identity>) -> Self {
        Self { identity }
    }
}

impl Tasks for SimulatedTasks {
    type Handle<T: Send + 'static> = SimulatedTask<T>;

    fn spawn<F>(&self, _name: &'static str, future: F) -> SimulatedTask<F::Output>
    where
        F: Future + Send + 'static,
        F::Output: Send + 'static,
    {
        SimulatedTask::spawn(&self.identity.shared, self.identity.process.into(), future)
    }

    fn spawn_background<F>(&self, name: &'static str, future: F) -> SimulatedTask<F::Output>
    where
        F: Future + Send + 'static,
        F::Output: Send + 'static,
    {
        // Virtual time does not advance during computation, so background work never delays other tasks.
        self.spawn(name, future)
    }
}

/// A spawned task. Dropping the handle detaches it.
#[derive(Debug)]
pub struct SimulatedTask<T> {
    shared: Arc<Shared>,
    /// `None` once joined or dropped.
    task: Option<Task<T>>,
}

impl<T> SimulatedTask<T> {
    pub(super) fn spawn<F>(shared: &Arc<Shared>, owner: Owner, future: F) -> Self
    where
        F: Future<Output = T> + Send + 'static,
        T: Send + 'static,
    {
        shared.lock().counters.tasks_spawned += 1;
        Self { task: Some(executor::spawn(shared, owner, Box::pin(future))), shared: Arc::clone(shared) }
    }
}

impl<T: Send + 'static> TaskHandle<T> for SimulatedTask<T> {
    fn cancel(&self) {
        self.task.iter().for_each(|task| executor::cancel(&self.shared, task));
    }

    async fn join(mut self) -> Result<T, TaskEnd> {
        let task = self.task.take().expect("a task is joined once");
        let mut joining = Joining(Some(task.fallible()));
        joining.0.as_mut().expect("only its drop takes the task").await.ok_or(TaskEnd::Cancelled)
    }
}

/// Detaches the task when a join is abandoned, as Tokio does. `async_task` would cancel it.
struct Joining<T>(Option<FallibleTask<T>>);

impl<T> Drop for Joining<T> {
    fn drop(&mut self) {
        self.0.take().into_iter().for_each(FallibleTask::detach);
    }
}

impl<T> Drop for SimulatedTask<T> {
    fn drop(&mut self) {
        self.task.take().into_iter().for_each(Task::detach);
    }
}
