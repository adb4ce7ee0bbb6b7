//! The task abstraction: spawn, cancel and join.
//!
//! A crash stops every task of a process at an await point and runs no cleanup. No `Drop` may do I/O, and no code may rely on a task
//! shutting down cleanly.

use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Waker};

/// Why a joined task has no result.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TaskEnd {
    /// It was cancelled before it finished.
    #[error("the task was cancelled")]
    Cancelled,
    /// It panicked, which indicates a bug.
    #[error("the task panicked")]
    Panicked,
}

/// A spawned task. Dropping the handle detaches the task.
pub trait TaskHandle<T>: Send {
    /// Requests that the task stop at its next await. Cancellation is complete when `join` returns.
    fn cancel(&self);
    /// Waits for the task to finish. If the future is dropped, the task keeps running.
    fn join(self) -> impl Future<Output = Result<T, TaskEnd>> + Send;
}

/// Spawns tasks.
///
/// A task runs until it finishes, is cancelled or the process crashes, even if its handle is dropped. The order in which tasks run
/// is unspecified.
pub trait Tasks: Clone + Send + Sync + 'static {
    /// A handle to a task with result `T`.
    type Handle<T: Send + 'static>: TaskHandle<T>;

    /// Runs a future concurrently. `name` is a short description for diagnostics.
    fn spawn<F>(&self, name: &'static str, future: F) -> Self::Handle<F::Output>
    where
        F: Future + Send + 'static,
        F::Output: Send + 'static;

    /// Like `spawn`, but the future may run on the caller's thread until it first waits, which saves a task if it never does. The
    /// caller must hold no lock, and the future must not block its thread, as a write to a hung disk can.
    fn spawn_eager(&self, name: &'static str, future: impl Future<Output = ()> + Send + 'static) {
        drop(self.spawn(name, future));
    }

    /// Like `spawn_eager`, for a future that mostly waits for the disk. It may get a thread of its own, on which its disk calls
    /// block instead of each switching to an I/O thread and back.
    fn spawn_io(&self, name: &'static str, mut future: impl Future<Output = ()> + Unpin + Send + 'static) {
        // A no-op waker is enough: the spawned task polls again.
        if Pin::new(&mut future).poll(&mut Context::from_waker(Waker::noop())).is_pending() {
            drop(self.spawn(name, future));
        }
    }

    /// Like `spawn`, for CPU-heavy work. It must not delay tasks started with `spawn`.
    fn spawn_background<F>(&self, name: &'static str, future: F) -> Self::Handle<F::Output>
    where
        F: Future + Send + 'static,
        F::Output: Send + 'static;
}
