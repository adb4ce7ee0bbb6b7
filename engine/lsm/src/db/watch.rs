//! Turns a panic in an engine task into an error, so that callers waiting for the task do not hang.
//!
//! ```text
//!   commit, flush, compaction ── panic ──▶ engine poisoned with the message ──▶ waiters and later writes get an error
//!                                     └──▶ resumed in a separate task, for the runtime or the simulator to report
//! ```
//!
//! A panic is a bug and leaves unknown partial state. As after a failed sync, reads continue but writing requires a reopen.

use std::any::Any;
use std::future::{Future, poll_fn};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::pin;
use std::task::Poll;

use super::core::Core;
use crate::world::{DiskError, DiskErrorKind, Tasks, World};

/// Runs `work` and returns false if it panicked.
pub(super) async fn watched(core: &Core, task: &'static str, work: impl Future<Output = ()>) -> bool {
    let mut work = pin!(work);
    poll_fn(|context| {
        // Unwind safety: `work` is never polled again after a panic, and the engine accepts no more writes.
        let panic = match catch_unwind(AssertUnwindSafe(|| work.as_mut().poll(context))) {
            Ok(polled) => return polled.map(|()| true),
            Err(panic) => panic,
        };
        core.poison(reason(core, task, &*panic));
        core.done_bell.notify_waiters();
        core.world.tasks().spawn(task, async move { resume_unwind(panic) });
        Poll::Ready(false)
    })
    .await
}

fn reason(core: &Core, task: &'static str, panic: &(dyn Any + Send)) -> DiskError {
    let text = panic.downcast_ref::<&str>().copied().or_else(|| panic.downcast_ref::<String>().map(String::as_str));
    let detail = format!("task panicked (this is a bug): {}", text.unwrap_or("no panic message"));
    DiskError { kind: DiskErrorKind::InputOutput, operation: task, path: core.directory.clone(), detail }
}
