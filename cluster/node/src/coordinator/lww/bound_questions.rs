//! Asks the replicas for their bounds of all stamps (`versioning/stamp_bound.rs`), once for all writes that wait.
//!
//! ```text
//!   writes a b c ─▶ question 1 ─▶ a quorum of each has answered ─▶ a, b and c are stamped
//!   writes d e arrive meanwhile ───────────────────────────────▶ question 2
//! ```
//!
//! A write uses only the answers to a question that was sent after it arrived. The question reads no row and syncs nothing.

use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use stormglass_world::{Clock, Instant, World, probe};
use tokio::sync::oneshot;

use crate::coordinator::{Coordinator, Counted, Nodes};
use crate::message::{ReplicaReply, ReplicaRequest};
use crate::metrics::Metrics;
use crate::versioning::{HybridClock, Stamp};
use crate::world::NodeId;

/// When silent replicas are first asked again. The pause then doubles.
const REPEAT_AFTER: Duration = Duration::from_millis(50);

/// For this long after a bound did not serve, writes ask by key at once. That keeps them at one further round trip.
const BY_KEY_FOR: Duration = Duration::from_secs(1);

/// What a write learns from the question.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in crate::coordinator) enum Bounded {
    /// No stamp on a quorum exceeds this hybrid time.
    By(u64),
    /// A quorum has answered, but a bound is unknown or far ahead.
    Unusable,
    /// Too many replicas have refused.
    Refused,
    NewerEpoch(u64),
    /// Only these had answered by the write's deadline.
    TimedOut(Nodes),
}

/// A write that waits for a quorum of answers.
struct Waiter {
    replicas: Nodes,
    counted: Counted,
    required: usize,
    deadline: Instant,
    reply: oneshot::Sender<Bounded>,
}

/// The answers to one question.
#[derive(Debug, Default)]
struct Answers {
    bounded: Nodes,
    unusable: Nodes,
    refused: Nodes,
    highest: u64,
    newer_epoch: Option<u64>,
}

impl Answers {
    fn has(&self, node: NodeId) -> bool {
        [&self.bounded, &self.unusable, &self.refused].iter().any(|nodes| nodes.contains(&node))
    }

    fn note_bound(&mut self, node: NodeId, usable: Option<u64>) {
        match usable {
            Some(bound) => {
                self.bounded.push(node);
                self.highest = self.highest.max(bound);
            }
            None => self.unusable.push(node),
        }
    }

    /// `None` while a write that needs `required` of the `counted` replicas must wait.
    fn decide(&self, counted: &Counted, required: usize) -> Option<Bounded> {
        if let Some(epoch) = self.newer_epoch {
            Some(Bounded::NewerEpoch(epoch))
        } else if counted.sees_all_writes(|node| self.bounded.contains(&node), required) {
            Some(Bounded::By(self.highest))
        } else if self.unusable.is_empty() && self.refused.is_empty() {
            None
        } else if counted.sees_all_writes(|node| self.has(node) && !self.refused.contains(&node), required) {
            Some(Bounded::Unusable)
        } else {
            (!counted.sees_all_writes(|node| !self.refused.contains(&node), required)).then_some(Bounded::Refused)
        }
    }
}

/// The questions of one keyspace in one epoch.
#[derive(Default)]
pub(in crate::coordinator) struct BoundQuestions(Mutex<NextQuestion>);

#[derive(Default)]
struct NextQuestion {
    /// A task has been started for them unless there are none.
    waiters: Vec<Waiter>,
    by_key_until: Instant,
}

impl BoundQuestions {
    fn next(&self) -> MutexGuard<'_, NextQuestion> {
        self.0.lock()
    }
}

impl Coordinator {
    /// Joins the next question. Returns `None` if the bounds have just not served.
    pub(in crate::coordinator) fn ask_for_bound(
        &self,
        replicas: &[NodeId],
        counted: Counted,
        required: usize,
        deadline: Instant,
    ) -> Option<oneshot::Receiver<Bounded>> {
        let replicas = replicas.iter().copied().filter(|node| counted.counts(*node)).collect();
        let (reply, answer) = oneshot::channel();
        let mut next = self.questions.next();
        if self.world.clock().now() < next.by_key_until {
            return None;
        }
        next.waiters.push(Waiter { replicas, counted, required, deadline, reply });
        let is_first = next.waiters.len() == 1;
        drop(next);
        if is_first {
            self.world.spawn_request("stamp bounds", self.clone().ask_waiting());
        }
        Some(answer)
    }

    /// Whether writes may be stamped above a bound. One from the far future would drag all of them along, until replicas refuse them.
    pub(in crate::coordinator) fn is_usable(&self, bound: u64) -> bool {
        let bound = Stamp { time: bound, node: self.node };
        !HybridClock::too_far_ahead(bound, self.time_not_ahead(), self.max_clock_offset / 2)
    }

    async fn ask_waiting(self) {
        let clock = self.world.clock();
        self.outbox.gather().await;
        let mut waiters = std::mem::take(&mut self.questions.next().waiters);
        Metrics::add(&self.metrics.stamp_bound_questions, 1);
        let mut silent = Nodes::new();
        for node in waiters.iter().flat_map(|waiter| &waiter.replicas) {
            if !silent.contains(node) {
                silent.push(*node);
            }
        }
        let mut answers = Answers::default();
        if let Some(bound) = self.replica.stamp_bound_at_once() {
            answers.note_bound(self.node, self.is_usable(bound).then_some(bound));
        }
        let mut exchange = self.exchanges.open();
        let began = clock.now();
        let last_deadline = waiters.iter().map(|waiter| waiter.deadline).max().unwrap_or(began);
        let mut repeat_at = began;
        loop {
            let now = clock.read_again();
            self.answer_waiters(&mut waiters, &answers, now);
            silent.retain(|node| !answers.has(*node));
            if waiters.is_empty() {
                // The other replies are no longer needed, but are not late either.
                if silent.is_empty() || now >= repeat_at {
                    return;
                }
            } else if now >= repeat_at {
                self.ask(&exchange, &silent, &ReplicaRequest::StampBound, last_deadline);
                repeat_at = now + now.saturating_since(began) + REPEAT_AFTER;
            }
            let due = waiters.iter().map(|waiter| waiter.deadline).fold(repeat_at, Instant::min);
            tokio::select! {
                biased;
                (from, reply) = exchange.reply() => self.hear_bound(&mut answers, from, &reply, began),
                () = self.timer(due) => {}
            }
        }
    }

    fn hear_bound(&self, answers: &mut Answers, from: NodeId, reply: &ReplicaReply, asked: Instant) {
        if answers.has(from) {
            return;
        }
        self.watch_clock(from, reply, asked);
        if reply.newer_epoch > self.placement.epoch() {
            answers.newer_epoch = Some(reply.newer_epoch);
        }
        if reply.refused.is_some() {
            answers.refused.push(from);
        } else {
            answers.note_bound(from, reply.stamp_bound.filter(|bound| self.is_usable(*bound)));
        }
    }

    fn answer_waiters(&self, waiters: &mut Vec<Waiter>, answers: &Answers, now: Instant) {
        let outcome = |waiter: &Waiter| {
            let timed_out = || (now >= waiter.deadline).then(|| Bounded::TimedOut(answers.bounded.clone()));
            answers.decide(&waiter.counted, waiter.required).or_else(timed_out)
        };
        for waiter in std::mem::take(waiters) {
            let Some(bounded) = outcome(&waiter) else {
                waiters.push(waiter);
                continue;
            };
            if bounded == Bounded::Unusable {
                probe("coordinator: a bound of stamps does not serve");
                self.questions.next().by_key_until = now + BY_KEY_FOR;
            }
            // The receiver is gone if the request was cancelled.
            let _ = waiter.reply.send(bounded);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replica_set::{Configuration, Disk};

    fn disks(nodes: [u16; 3]) -> Vec<Disk> {
        nodes.map(|node| Disk { node: NodeId(node), number: 0 }).into()
    }

    #[test]
    fn a_quorum_of_bounds_serves_and_any_other_quorum_does_not() {
        let counted = Counted::from(Configuration::founded(1, disks([1, 2, 3])).unwrap());
        let mut answers = Answers::default();
        answers.note_bound(NodeId(1), Some(7));
        answers.refused.push(NodeId(2));
        assert_eq!(answers.decide(&counted, 2), None);
        assert_eq!(answers.decide(&counted, 3), Some(Bounded::Refused));
        answers.note_bound(NodeId(3), None);
        assert_eq!(answers.decide(&counted, 2), Some(Bounded::Unusable));
    }

    #[test]
    fn during_a_move_both_replica_sets_must_answer() {
        let counted = Counted::from(Configuration::between(2, disks([1, 2, 3]), disks([2, 3, 4])).unwrap());
        let mut answers = Answers::default();
        answers.note_bound(NodeId(1), Some(7));
        answers.note_bound(NodeId(2), Some(5));
        assert_eq!(answers.decide(&counted, 2), None);
        answers.note_bound(NodeId(4), Some(9));
        assert_eq!(answers.decide(&counted, 2), Some(Bounded::By(9)));
    }
}
