//! A short path for a write that finds the committer idle, needs no sync and has no preconditions.
//!
//! It takes the committer, appends and publishes, without a queue entry, a group or a reply channel. Everything unusual, such as a full
//! memtable or a full disk, is left to the queue.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll, Waker};

use tokio::sync::oneshot;

use super::{Committer, abandon, release};
use crate::db::batch::Batch;
use crate::db::core::Core;
use crate::db::group::Admission;
use crate::db::options::Durability;
use crate::db::request::{Request, WriteRequest};
use crate::db::watch::watched;
use crate::db::write::Submitted;
use crate::error::Error;
use crate::format::Sequence;
use crate::wal::Append;
use crate::world::{Clock, TaskHandle, Tasks, World, probe};

enum Attempt {
    Done(Result<Sequence, Error>),
    /// The write is now the first in the queue.
    Queued(oneshot::Receiver<Result<Sequence, Error>>),
    Panicked,
}

/// Takes the committer if `batch` may use the short path.
pub(super) fn claim(core: &Core, batch: &Batch) -> Option<Box<Committer>> {
    let is_plain = core.options.durability != Durability::Always && batch.requirements.is_empty() && !batch.is_empty();
    if !is_plain || core.world.buggify().fires_one_in(2, "a lone write goes through the queue") {
        return None;
    }
    core.queue().committer.take_if(|committer| {
        // Read under the lock, because the previous commit may have just failed.
        !core.is_troubled.load(Ordering::Acquire)
            && !committer.closed
            && !committer.is_full(core.options.memtable_bytes)
            && !committer.writer.is_full()
    })
}

/// Commits `batch` with the committer that [`claim`] returned. Dropping the future does not cancel that.
pub(super) fn write(core: &Arc<Core>, mut committer: Box<Committer>, batch: Batch) -> Result<Submitted<'_>, Error> {
    let owner = Arc::clone(core);
    let mut writing = Box::pin(async move {
        let mut attempt = Attempt::Panicked;
        // Pinned here, so that the allocation holds one copy of it.
        let is_sound =
            watched(&owner, "commit", pin!(async { attempt = commit(&owner, &mut committer, batch).await })).await;
        match is_sound {
            true => release(&owner, committer),
            false => abandon(&owner),
        }
        attempt
    });
    // A no-op waker is enough: the spawned task polls again.
    let polled = writing.as_mut().poll(&mut Context::from_waker(Waker::noop()));
    if let Poll::Ready(Attempt::Done(written)) = polled {
        return written.map(Submitted::Done);
    }
    Ok(Submitted::Waiting(Box::pin(async move {
        let attempt = match polled {
            Poll::Ready(attempt) => attempt,
            Poll::Pending => core.world.tasks().spawn("commit", writing).join().await.unwrap_or(Attempt::Panicked),
        };
        match attempt {
            Attempt::Done(written) => written,
            Attempt::Queued(answer) => answer.await.unwrap_or_else(|_| Err(core.lost_answer())),
            Attempt::Panicked => Err(core.lost_answer()),
        }
    })))
}

async fn commit(core: &Arc<Core>, committer: &mut Committer, batch: Batch) -> Attempt {
    let _timed = core.watchdog.commit.start(core.world.clock().now());
    let first = core.published().plus(1);
    if let Some(shadowed) = &core.shadowed {
        shadowed.record(core.published(), [(&batch, &Admission::Admitted(first))].into_iter());
    }
    match committer.writer.append(&[as_append(&batch, first)]).await {
        Ok(()) => {
            committer.schedule_sync(core);
            Attempt::Done(Ok(committer.publish(core, [(&batch, first)].into_iter())))
        }
        Err(cause) if committer.is_only_full(&cause) => {
            probe("commit: a lone write finds no space, and is queued");
            let (reply, answer) = oneshot::channel();
            let request = WriteRequest { encoded_bytes: batch.encoded_bytes(), batch, reply, _permit: None };
            core.queue().requests.push_front(Request::Write(request));
            Attempt::Queued(answer)
        }
        Err(cause) => Attempt::Done(Err(Error::CommitFailed { cause: core.poison(cause) })),
    }
}

fn as_append(batch: &Batch, first_sequence: Sequence) -> Append<'_> {
    Append { first_sequence, count: batch.count(), encoded: batch.encoded() }
}
