//! Shares the [`SendQueue`] of one connection between its senders and the task that writes.
//! A frame is dequeued once. If its connection then breaks, it is lost and never resent.

use std::future::poll_fn;
use std::iter::Sum;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::task::{Poll, Waker};
use std::time::Duration;

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use stormglass_world::Delivery;
use stormglass_world::send_queue::{Queued, SendQueue};
use tokio::time::Instant;

/// The limits of a send queue.
#[derive(Debug, Clone, Copy)]
pub struct QueueLimits {
    /// Maximum number of frames, for small replies, other small frames and large frames each.
    pub frames_max: usize,
    /// Maximum total bytes, for small replies, other small frames and large frames each.
    pub bytes_max: usize,
    /// The age at which a frame is dropped on reconnect or when the queue is full.
    pub age_max: Duration,
}

#[derive(Debug)]
pub(super) struct Queue {
    created: Instant,
    /// Counts the dropped and the expired frames of all queues of a network.
    losses: Arc<AtomicU64>,
    waiting: Mutex<Waiting>,
    /// How many bytes the consumer will take as soon as it runs. Zero while it waits for its socket.
    ready_for: AtomicUsize,
}

#[derive(Debug, Default)]
struct Waiting {
    frames: SendQueue,
    closed: bool,
    /// Woken when a frame is pushed or the queue is closed.
    consumer: Option<Waker>,
    sent: u64,
}

/// The statistics of a send queue.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct QueueStatistics {
    /// Frames currently queued.
    pub frames_queued: usize,
    /// Bytes currently queued.
    pub bytes_queued: usize,
    /// Frames handed to a connection, since the start.
    pub frames_sent: u64,
    /// Frames lost because the queue was full, since the start.
    pub frames_dropped: u64,
    /// Frames dropped for exceeding the age limit, since the start.
    pub frames_stale: u64,
}

impl Sum for QueueStatistics {
    fn sum<I: Iterator<Item = Self>>(queues: I) -> Self {
        queues.fold(Self::default(), |sum, queue| Self {
            frames_queued: sum.frames_queued + queue.frames_queued,
            bytes_queued: sum.bytes_queued + queue.bytes_queued,
            frames_sent: sum.frames_sent + queue.frames_sent,
            frames_dropped: sum.frames_dropped + queue.frames_dropped,
            frames_stale: sum.frames_stale + queue.frames_stale,
        })
    }
}

/// Locks a mutex, ignoring poisoning: every update is complete before anything can panic.
pub(super) fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}

impl Queue {
    pub(super) fn new(limits: QueueLimits, losses: Arc<AtomicU64>) -> Self {
        let frames = SendQueue::new(limits.frames_max, limits.bytes_max, limits.age_max);
        let waiting = Mutex::new(Waiting { frames, ..Waiting::default() });
        Self { created: Instant::now(), losses, waiting, ready_for: AtomicUsize::new(0) }
    }

    /// Calls `change` with the time, and counts the frames that it loses.
    fn update(&self, frames: &mut SendQueue, change: impl FnOnce(&mut SendQueue, stormglass_world::Instant)) {
        let before = frames.dropped + frames.expired;
        change(frames, stormglass_world::Instant::default() + self.created.elapsed());
        let lost = frames.dropped + frames.expired - before;
        if lost > 0 {
            self.losses.fetch_add(lost, Ordering::Relaxed);
        }
    }

    /// Adds a frame, or drops it if the queue is full or closed.
    pub(super) fn push(&self, frame: Bytes, delivery: Delivery) {
        let mut waiting = locked(&self.waiting);
        if waiting.closed {
            return self.update(&mut waiting.frames, |frames, _| frames.dropped += 1);
        }
        self.update(&mut waiting.frames, |frames, now| frames.push(frame, delivery, now));
        wake(waiting);
    }

    pub(super) fn is_closed(&self) -> bool {
        locked(&self.waiting).closed
    }

    /// Waits until the queue is non-empty or closed, without dequeuing.
    pub(super) async fn wait(&self) {
        poll_fn(|context| {
            let mut waiting = locked(&self.waiting);
            if waiting.frames.frames() > 0 || waiting.closed {
                return Poll::Ready(());
            }
            waiting.consumer = Some(context.waker().clone());
            Poll::Pending
        })
        .await;
    }

    /// Stops pushes from waking the consumer, which must poll the queue again before it sleeps.
    pub(super) fn mute(&self) {
        let consumer = locked(&self.waiting).consumer.take();
        drop(consumer);
    }

    pub(super) fn is_empty(&self) -> bool {
        locked(&self.waiting).frames.frames() == 0
    }

    /// Waits for frames and moves about `bytes` of them to `taken`, which must be empty. Returns `false` once
    /// the queue is closed. Single consumer; cancel safe.
    pub(super) async fn take(&self, bytes: usize, taken: &mut Vec<Queued>) -> bool {
        loop {
            self.wait().await;
            let mut waiting = locked(&self.waiting);
            if waiting.closed {
                return false;
            }
            let mut taken_bytes = 0;
            self.update(&mut waiting.frames, |frames, now| {
                while taken_bytes < bytes
                    && let Some(queued) = frames.pop(now)
                {
                    taken_bytes += queued.frame.len();
                    taken.push(queued);
                }
            });
            waiting.sent += taken.len() as u64;
            if !taken.is_empty() {
                return true;
            }
        }
    }

    pub(super) fn set_ready_for(&self, bytes: usize) {
        self.ready_for.store(bytes, Ordering::Relaxed);
    }

    /// The bytes that wait for the link. Every frame is queued for a moment, even on an idle link, and those do not count.
    pub(super) fn backlog_bytes(&self) -> usize {
        locked(&self.waiting).frames.bytes().saturating_sub(self.ready_for.load(Ordering::Relaxed))
    }

    /// Drops the frames that exceed the age limit.
    pub(super) fn drop_stale(&self) {
        self.update(&mut locked(&self.waiting).frames, SendQueue::drop_stale);
    }

    /// Closes the queue for both pushes and takes.
    pub(super) fn close(&self) {
        let mut waiting = locked(&self.waiting);
        waiting.closed = true;
        wake(waiting);
    }

    pub(super) fn statistics(&self) -> QueueStatistics {
        let waiting = locked(&self.waiting);
        QueueStatistics {
            frames_queued: waiting.frames.frames(),
            bytes_queued: waiting.frames.bytes(),
            frames_sent: waiting.sent,
            frames_dropped: waiting.frames.dropped,
            frames_stale: waiting.frames.expired,
        }
    }
}

/// Releases the lock, and then wakes the consumer.
fn wake(mut waiting: MutexGuard<'_, Waiting>) {
    let consumer = waiting.consumer.take();
    drop(waiting);
    consumer.into_iter().for_each(Waker::wake);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_batch_ends_at_the_asked_size_and_a_closed_queue_counts_what_it_drops() {
        let queue = Queue::new(QueueLimits { frames_max: 10, bytes_max: 100, age_max: Duration::MAX }, Arc::default());
        for frame in ["aa", "bb", "cc"] {
            queue.push(frame.into(), Delivery::default());
        }
        let mut taken = Vec::new();
        assert!(queue.take(3, &mut taken).await);
        assert!(taken.iter().map(|queued| &queued.frame).eq(["aa", "bb"]));
        queue.close();
        assert!(!queue.take(1, &mut Vec::new()).await);
        queue.push("dd".into(), Delivery::default());
        assert_eq!((queue.statistics().frames_dropped, queue.losses.load(Ordering::Relaxed)), (1, 1));
    }
}
