//! Lets other tasks run between two commits.
//! It wakes its own task, and so needs no call to the executor.

use std::future::poll_fn;
use std::task::Poll;

/// Yields once.
pub(super) async fn give_way() {
    let mut is_given = false;
    poll_fn(|context| {
        if std::mem::replace(&mut is_given, true) {
            return Poll::Ready(());
        }
        context.waker().wake_by_ref();
        Poll::Pending
    })
    .await;
}
