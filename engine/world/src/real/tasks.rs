//! Tasks on tokio.
//!
//! ```text
//!   spawn              the runtime in which the world was created: short polls, heartbeats, requests
//!   spawn_eager        the same, after one poll on the caller's thread
//!   spawn_io           an I/O thread, after one poll on the caller's thread if that may block
//!   spawn_background   a second, process-wide runtime: compaction, encoding, long scans
//! ```
//!
//! Tokio does not preempt, so enough CPU-heavy tasks would occupy all worker threads and delay heartbeats. With a separate runtime the
//! kernel's scheduler shares the CPUs between the two. That runtime starts on first use and runs until the process exits, as `Tasks`
//! requires. Its I/O threads serve the reads that miss the page cache.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "this module wraps real threads")]

use std::future::Future;
use std::mem::size_of;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::Pin;
use std::sync::OnceLock;
use std::task::{Context, Poll, Waker};
use std::thread::available_parallelism;

use tokio::runtime::{Builder, Handle, Runtime};
use tokio::task::JoinHandle;

use super::blocking::{block_on_io_thread, may_block};
use crate::{TaskEnd, TaskHandle, Tasks};

/// Futures larger than this are boxed first, because tokio moves a task about six times while starting and finishing it.
const MOVED_BYTES_MAX: usize = 256;

/// Spawns tasks on tokio.
#[derive(Debug, Clone)]
pub struct RealTasks {
    foreground: Handle,
}

impl RealTasks {
    pub(super) fn new(foreground: Handle) -> Self {
        Self { foreground }
    }
}

/// The background runtime. Falls back to `foreground` if it cannot be started.
pub(super) fn background(foreground: &Handle) -> &Handle {
    static BACKGROUND: OnceLock<Option<Runtime>> = OnceLock::new();
    let runtime = BACKGROUND.get_or_init(|| {
        let threads = available_parallelism().map_or(1, usize::from);
        let mut builder = Builder::new_multi_thread();
        builder.worker_threads(threads).thread_name("stormglass-background").enable_all().build().ok()
    });
    runtime.as_ref().map_or(foreground, Runtime::handle)
}

impl Tasks for RealTasks {
    type Handle<T: Send + 'static> = RealTaskHandle<T>;

    fn spawn<F>(&self, _name: &'static str, future: F) -> RealTaskHandle<F::Output>
    where
        F: Future + Send + 'static,
        F::Output: Send + 'static,
    {
        RealTaskHandle { task: spawn_on(&self.foreground, future) }
    }

    fn spawn_eager(&self, _name: &'static str, future: impl Future<Output = ()> + Send + 'static) {
        let (mut future, _runtime) = (Box::pin(future), self.foreground.enter());
        // A no-op waker is enough: the spawned task polls again. As in a task, a panic ends only this future.
        let poll = AssertUnwindSafe(|| future.as_mut().poll(&mut Context::from_waker(Waker::noop())));
        if let Ok(Poll::Pending) = catch_unwind(poll) {
            drop(self.foreground.spawn(future));
        }
    }

    fn spawn_io(&self, _name: &'static str, mut future: impl Future<Output = ()> + Unpin + Send + 'static) {
        if may_block() && Pin::new(&mut future).poll(&mut Context::from_waker(Waker::noop())).is_ready() {
            return;
        }
        drop(self.foreground.spawn_blocking(move || block_on_io_thread(future)));
    }

    fn spawn_background<F>(&self, _name: &'static str, future: F) -> RealTaskHandle<F::Output>
    where
        F: Future + Send + 'static,
        F::Output: Send + 'static,
    {
        RealTaskHandle { task: spawn_on(background(&self.foreground), future) }
    }
}

fn spawn_on<F>(runtime: &Handle, future: F) -> JoinHandle<F::Output>
where
    F: Future + Send + 'static,
    F::Output: Send + 'static,
{
    if size_of::<F>() > MOVED_BYTES_MAX { runtime.spawn(Box::pin(future)) } else { runtime.spawn(future) }
}

/// A tokio task. Dropping the handle detaches the task.
#[derive(Debug)]
pub struct RealTaskHandle<T> {
    task: JoinHandle<T>,
}

impl<T: Send + 'static> TaskHandle<T> for RealTaskHandle<T> {
    fn cancel(&self) {
        self.task.abort();
    }

    async fn join(self) -> Result<T, TaskEnd> {
        self.task.await.map_err(|end| if end.is_panic() { TaskEnd::Panicked } else { TaskEnd::Cancelled })
    }
}
