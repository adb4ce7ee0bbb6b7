//! Runs several futures concurrently in one task.
//!
//! Every wakeup polls all pending futures in order, which is deterministic. Intended for up to a few dozen futures.

use std::future::poll_fn;
use std::pin::Pin;
use std::task::Poll;

/// Waits for all futures and returns their outputs in input order.
pub async fn together<F: Future>(mut parts: Vec<Pin<Box<F>>>) -> Vec<F::Output> {
    let mut done: Vec<Option<F::Output>> = parts.iter().map(|_| None).collect();
    poll_fn(|context| {
        for (part, done) in parts.iter_mut().zip(&mut done).filter(|(_, done)| done.is_none()) {
            if let Poll::Ready(output) = part.as_mut().poll(context) {
                *done = Some(output);
            }
        }
        if done.iter().all(Option::is_some) { Poll::Ready(()) } else { Poll::Pending }
    })
    .await;
    done.into_iter().flatten().collect()
}
