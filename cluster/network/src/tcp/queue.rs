//! The send queue of one connection, bounded in frames, bytes and age.
//!
//! ```text
//!   send ──▶ push: full? drop stale frames ── still full? ──▶ the frame is dropped and counted
//!                │
//!                ▼
//!   small    [ oldest ... newest ]  ──▶ take: small ones, then at least one large: a batch for one write
//!   large    [ oldest ... newest ]  ──▶
//!                │
//!                └── drop_stale on reconnect: these requests have already timed out
//! ```
//!
//! Small frames have priority and their own capacity, so that megabytes of rows neither delay nor displace a leader's heartbeat.
//! Receivers must tolerate reordering anyway.
//!
//! A frame is dequeued once. If its connection then breaks, it is lost and never resent.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::iter::Sum;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::task::{Poll, Waker};
use std::time::Duration;

use bytes::Bytes;
use tokio::time::Instant;

/// The limits of a send queue.
#[derive(Debug, Clone, Copy)]
pub struct QueueLimits {
    /// Maximum number of frames, for small and large frames each.
    pub frames_max: usize,
    /// Maximum total bytes, for small and large frames each.
    pub bytes_max: usize,
    /// The age at which a frame is dropped on reconnect or when the queue is full.
    pub age_max: Duration,
}

#[derive(Debug)]
pub(super) struct Queue {
    limits: QueueLimits,
    waiting: Mutex<Waiting>,
}

/// The maximum size of a priority frame, in bytes.
const SMALL_BYTES_MAX: usize = 16 * 1024;

#[derive(Debug, Default)]
struct Waiting {
    small: Lane,
    large: Lane,
    closed: bool,
    /// Woken when a frame is pushed or the queue is closed.
    consumer: Option<Waker>,
    statistics: QueueStatistics,
}

/// A FIFO of frames.
#[derive(Debug, Default)]
struct Lane {
    frames: VecDeque<(Instant, Bytes)>,
    bytes: usize,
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
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Queue {
    pub(super) fn new(limits: QueueLimits) -> Self {
        Self { limits, waiting: Mutex::default() }
    }

    /// Adds a frame, or drops it if the queue is full or closed.
    pub(super) fn push(&self, frame: Bytes) {
        let mut waiting = locked(&self.waiting);
        if !waiting.lane(&frame).has_room(&self.limits, frame.len()) {
            waiting.drop_older_than(self.limits.age_max);
        }
        if waiting.closed || !waiting.lane(&frame).has_room(&self.limits, frame.len()) {
            waiting.statistics.frames_dropped += 1;
            return;
        }
        waiting.lane(&frame).push(frame);
        wake(waiting);
    }

    pub(super) fn is_closed(&self) -> bool {
        locked(&self.waiting).closed
    }

    /// Waits until the queue is non-empty or closed, without dequeuing.
    pub(super) async fn wait(&self) {
        poll_fn(|context| {
            let mut waiting = locked(&self.waiting);
            if !waiting.is_empty() || waiting.closed {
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
        locked(&self.waiting).is_empty()
    }

    /// Waits for frames and dequeues about `bytes` of the oldest, including at least one from each non-empty lane. Returns `None` once
    /// the queue is closed. Single consumer; cancel safe.
    pub(super) async fn take(&self, bytes: usize) -> Option<Vec<Bytes>> {
        loop {
            self.wait().await;
            let mut waiting = locked(&self.waiting);
            if waiting.closed {
                return None;
            }
            let mut taken = Vec::new();
            let mut taken_bytes = 0;
            let Waiting { small, large, .. } = &mut *waiting;
            for lane in [small, large] {
                let mut is_first = true;
                while is_first || taken_bytes < bytes {
                    let Some(frame) = lane.pop() else { break };
                    taken_bytes += frame.len();
                    taken.push(frame);
                    is_first = false;
                }
            }
            waiting.statistics.frames_sent += taken.len() as u64;
            if !taken.is_empty() {
                return Some(taken);
            }
        }
    }

    /// Drops the frames that exceed the age limit.
    pub(super) fn drop_stale(&self) {
        locked(&self.waiting).drop_older_than(self.limits.age_max);
    }

    /// Closes the queue for both pushes and takes.
    pub(super) fn close(&self) {
        let mut waiting = locked(&self.waiting);
        waiting.closed = true;
        wake(waiting);
    }

    pub(super) fn statistics(&self) -> QueueStatistics {
        let waiting = locked(&self.waiting);
        let Waiting { small, large, statistics, .. } = &*waiting;
        QueueStatistics {
            frames_queued: small.frames.len() + large.frames.len(),
            bytes_queued: small.bytes + large.bytes,
            ..*statistics
        }
    }
}

/// Releases the lock, and then wakes the consumer.
fn wake(mut waiting: MutexGuard<'_, Waiting>) {
    let consumer = waiting.consumer.take();
    drop(waiting);
    consumer.into_iter().for_each(Waker::wake);
}

impl Waiting {
    fn lane(&mut self, frame: &Bytes) -> &mut Lane {
        if frame.len() <= SMALL_BYTES_MAX { &mut self.small } else { &mut self.large }
    }

    fn is_empty(&self) -> bool {
        self.small.frames.is_empty() && self.large.frames.is_empty()
    }

    fn drop_older_than(&mut self, age_max: Duration) {
        let now = Instant::now();
        for lane in [&mut self.small, &mut self.large] {
            while lane.frames.front().is_some_and(|(since, _)| now.duration_since(*since) > age_max) {
                lane.pop();
                self.statistics.frames_stale += 1;
            }
        }
    }
}

impl Lane {
    /// An empty lane accepts any frame, so that the byte limit never blocks a valid one.
    fn has_room(&self, limits: &QueueLimits, length: usize) -> bool {
        let frames = self.frames.len();
        frames == 0 || (frames < limits.frames_max && self.bytes + length <= limits.bytes_max)
    }

    fn push(&mut self, frame: Bytes) {
        self.bytes += frame.len();
        self.frames.push_back((Instant::now(), frame));
    }

    fn pop(&mut self) -> Option<Bytes> {
        let (_, frame) = self.frames.pop_front()?;
        self.bytes -= frame.len();
        Some(frame)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn queue(frames_max: usize, bytes_max: usize, age_max: Duration) -> Queue {
        Queue::new(QueueLimits { frames_max, bytes_max, age_max })
    }

    #[tokio::test]
    async fn a_full_queue_loses_the_newest_and_counts_it() {
        let queue = queue(3, 10, Duration::from_secs(3_600));
        for frame in ["aaaa", "bbbb", "cccc", "d", "e"] {
            queue.push(Bytes::from_static(frame.as_bytes()));
        }
        let statistics = queue.statistics();
        assert_eq!((statistics.frames_queued, statistics.bytes_queued, statistics.frames_dropped), (3, 9, 2));
        assert_eq!(queue.take(100).await, Some(vec!["aaaa".into(), "bbbb".into(), "d".into()]));
        assert_eq!(queue.statistics().bytes_queued, 0);
    }

    #[tokio::test]
    async fn a_frame_longer_than_all_room_passes_alone() {
        let queue = queue(3, 10, Duration::from_secs(3_600));
        queue.push(Bytes::from_static(b"longer than ten"));
        queue.push(Bytes::from_static(b"x"));
        assert_eq!(queue.take(1).await, Some(vec![Bytes::from_static(b"longer than ten")]));
        assert_eq!(queue.statistics().frames_dropped, 1);
    }

    #[tokio::test]
    async fn stale_frames_make_room_for_new_ones() {
        let queue = queue(2, 100, Duration::ZERO);
        queue.push(Bytes::from_static(b"old"));
        queue.push(Bytes::from_static(b"old too"));
        while Instant::now().duration_since(locked(&queue.waiting).small.frames[1].0).is_zero() {}
        queue.push(Bytes::from_static(b"new"));
        assert_eq!(queue.take(100).await, Some(vec![Bytes::from_static(b"new")]));
        assert_eq!((queue.statistics().frames_stale, queue.statistics().frames_dropped), (2, 0));
    }

    #[tokio::test]
    async fn a_batch_ends_at_the_asked_size_and_the_next_goes_on() {
        let queue = queue(10, 100, Duration::from_secs(3_600));
        for frame in ["aa", "bb", "cc"] {
            queue.push(Bytes::from_static(frame.as_bytes()));
        }
        assert_eq!(queue.take(3).await, Some(vec!["aa".into(), "bb".into()]));
        assert_eq!(queue.take(3).await, Some(vec!["cc".into()]));
    }

    #[tokio::test]
    async fn small_frames_overtake_large_ones_and_do_not_starve_them() {
        let queue = queue(10, 100_000, Duration::from_secs(3_600));
        let large = |byte| Bytes::from(vec![byte; 60_000]);
        queue.push(large(1));
        queue.push(large(2));
        for frame in ["aa", "bb", "cc"] {
            queue.push(Bytes::from_static(frame.as_bytes()));
        }
        assert_eq!(queue.statistics().frames_dropped, 1, "the second large frame is dropped, the small ones fit");
        assert_eq!(queue.take(3).await, Some(vec!["aa".into(), "bb".into(), large(1)]));
        assert_eq!(queue.take(3).await, Some(vec!["cc".into()]));
        assert_eq!(queue.statistics().bytes_queued, 0);
    }

    #[tokio::test]
    async fn a_closed_queue_gives_and_takes_nothing() {
        let queue = queue(10, 100, Duration::from_secs(3_600));
        queue.push(Bytes::from_static(b"x"));
        queue.close();
        assert_eq!(queue.take(1).await, None);
        queue.push(Bytes::from_static(b"y"));
        assert_eq!(queue.statistics().frames_dropped, 1);
    }
}
