//! The send queue of one connection, without I/O. The TCP network and the simulated machines both use it.
//!
//! ```text
//!   control     ─▶ a connection of its own        Within a connection, small replies, other small frames and large frames
//!   replies   ─┬─▶ the data connection            get equal shares of the bytes. A frame is dropped once its lifetime is
//!   requests  ─╯                                  over, or if its class is full.
//!   background  ─▶ a connection of its own
//! ```

use std::collections::VecDeque;
use std::time::Duration;

use bytes::Bytes;

use super::Instant;
use super::network::{Delivery, Lane};

/// The connections from one node to another. A client has only the first.
pub const CONNECTIONS: usize = 3;

/// No frame up to this size waits for all larger ones.
pub const SMALL_BYTES_MAX: usize = 16 << 10;

/// A frame in a queue. Dropping it releases its reservation.
#[derive(Debug)]
pub struct Queued {
    /// The payload.
    pub frame: Bytes,
    number: u64,
    since: Instant,
    delivery: Delivery,
}

impl Queued {
    fn is_older_than(&self, age: Duration, now: Instant) -> bool {
        now.saturating_since(self.since) > age
    }

    fn has_expired(&self, now: Instant) -> bool {
        self.delivery.lifetime.is_some_and(|lifetime| self.is_older_than(lifetime, now))
    }
}

#[derive(Debug, Default)]
struct Class {
    frames: VecDeque<Queued>,
    bytes: usize,
    /// The bytes that it has sent, or could have. The class with the fewest is next.
    served: u64,
}

impl Class {
    fn pop(&mut self) -> Option<Queued> {
        let queued = self.frames.pop_front()?;
        self.bytes -= queued.frame.len();
        Some(queued)
    }

    fn drop_while(&mut self, is_stale: impl Fn(&Queued) -> bool) -> u64 {
        let mut dropped = 0;
        while self.frames.front().is_some_and(&is_stale) {
            self.pop();
            dropped += 1;
        }
        dropped
    }
}

/// The positions of the classes.
const ORDERED: usize = 0;
const REPLIES: usize = 1;
const SMALL: usize = 2;
const LARGE: usize = 3;

/// The frames that wait for one connection.
#[derive(Debug, Default)]
pub struct SendQueue {
    frames_max: usize,
    bytes_max: usize,
    age_max: Duration,
    classes: [Class; 4],
    pushed: u64,
    /// What the class of the last frame had been served before it.
    served: u64,
    /// The frames that did not fit.
    pub dropped: u64,
    /// The frames that were too old to be sent.
    pub expired: u64,
}

impl SendQueue {
    /// The limits apply to each class. In a full one, frames without a lifetime expire at `age_max`.
    pub fn new(frames_max: usize, bytes_max: usize, age_max: Duration) -> Self {
        Self { frames_max, bytes_max, age_max, ..Self::default() }
    }

    /// Adds a frame, or drops it. An empty class takes a frame of any size.
    pub fn push(&mut self, frame: Bytes, delivery: Delivery, now: Instant) {
        let class = &mut self.classes[match delivery.lane {
            _ if delivery.is_ordered => ORDERED,
            _ if frame.len() > SMALL_BYTES_MAX => LARGE,
            Lane::Reply => REPLIES,
            _ => SMALL,
        }];
        let has_room = |class: &Class| {
            let fits = delivery.reservation.is_some() || class.bytes + frame.len() <= self.bytes_max;
            class.frames.is_empty() || (fits && class.frames.len() < self.frames_max)
        };
        let default_lifetime = if has_room(class) { Duration::MAX } else { self.age_max };
        self.expired +=
            class.drop_while(|queued| queued.is_older_than(queued.delivery.lifetime.unwrap_or(default_lifetime), now));
        if !has_room(class) {
            self.dropped += 1;
            return;
        }
        self.pushed += 1;
        class.served = class.served.max(self.served);
        class.bytes += frame.len();
        class.frames.push_back(Queued { frame, number: self.pushed, since: now, delivery });
    }

    /// The next frame to send.
    pub fn pop(&mut self, now: Instant) -> Option<Queued> {
        for class in &mut self.classes {
            self.expired += class.drop_while(|queued| queued.has_expired(now));
        }
        let first = |class: &Class| class.frames.front().map(|queued| queued.number);
        if first(&self.classes[ORDERED]) == self.classes.iter().filter_map(first).min() {
            return self.classes[ORDERED].pop();
        }
        let waiting = self.classes[REPLIES..].iter_mut().filter(|class| !class.frames.is_empty());
        let class = waiting.min_by_key(|class| class.served)?;
        let queued = class.pop()?;
        self.served = class.served;
        class.served += queued.frame.len() as u64;
        Some(queued)
    }

    /// For a new connection: drops the frames that are older than `age_max`.
    pub fn drop_stale(&mut self, now: Instant) {
        for class in &mut self.classes {
            self.expired += class.drop_while(|queued| queued.is_older_than(self.age_max, now));
        }
    }

    /// The number of frames.
    pub fn frames(&self) -> usize {
        self.classes.iter().map(|class| class.frames.len()).sum()
    }

    /// Their size.
    pub fn bytes(&self) -> usize {
        self.classes.iter().map(|class| class.bytes).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    fn push(queue: &mut SendQueue, bytes: usize, delivery: Delivery) {
        queue.push(vec![0; bytes].into(), delivery, Instant::default());
    }

    fn sizes(queue: &mut SendQueue, after: Duration) -> Vec<usize> {
        std::iter::from_fn(|| queue.pop(Instant::default() + after)).map(|queued| queued.frame.len()).collect()
    }

    #[test]
    fn a_full_class_drops_the_newest_frame_unless_it_has_a_reservation() {
        let mut queue = SendQueue::new(4, 10, SECOND);
        for bytes in [4, 4, 3, 1] {
            push(&mut queue, bytes, Delivery::default());
        }
        for bytes in [20, 21] {
            push(&mut queue, bytes, Delivery { reservation: Some(Default::default()), ..Delivery::default() });
        }
        assert_eq!(sizes(&mut queue, SECOND), [4, 4, 1, 20]);
        assert_eq!((queue.dropped, queue.bytes()), (2, 0));
    }

    #[test]
    fn an_oversized_frame_passes_alone_and_makes_room_once_it_is_stale() {
        let mut queue = SendQueue::new(4, 10, SECOND);
        push(&mut queue, 15, Delivery::default());
        push(&mut queue, 1, Delivery::default());
        assert_eq!(queue.bytes(), 15);
        queue.push("new".into(), Delivery::default(), Instant::default() + 2 * SECOND);
        assert_eq!((sizes(&mut queue, 9 * SECOND), queue.expired), (vec![3], 1));
    }

    #[test]
    fn small_frames_overtake_large_ones_but_an_ordered_frame_overtakes_none() {
        let mut queue = SendQueue::new(10, 1 << 20, SECOND);
        for bytes in [60_000, 60_001, 100, 101] {
            push(&mut queue, bytes, Delivery::default());
        }
        push(&mut queue, 1, Delivery { is_ordered: true, ..Delivery::default() });
        push(&mut queue, 10, Delivery::new(Lane::Reply));
        assert_eq!(sizes(&mut queue, SECOND), [10, 100, 60_000, 101, 60_001, 1]);
    }

    #[test]
    fn an_expired_frame_is_not_sent() {
        let mut queue = SendQueue::new(10, 100, SECOND);
        for seconds in [3, 1, 4] {
            push(&mut queue, seconds as usize, Delivery::expiring(Lane::Request, seconds * SECOND));
        }
        assert_eq!((sizes(&mut queue, 2 * SECOND), queue.expired), (vec![3, 4], 1));
    }
}
