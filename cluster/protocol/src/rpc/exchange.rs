//! Matches replies to requests. An exchange may address many nodes; its replies share one queue, which is dropped with it.
//!
//! ```text
//!   deliver(number) ──▶ open exchanges: number ─▶ [ reply, reply ] + waker ──▶ reply().await
//! ```
//!
//! The queues are stored inline in the table. An operation opens one or two exchanges with a few replies each, so a channel per exchange
//! would be too expensive.

use std::collections::{BTreeMap, VecDeque};
use std::future::poll_fn;
use std::sync::Arc;
use std::task::{Context, Poll, Waker};

use parking_lot::{Mutex, MutexGuard};
use stormglass_model::versioning::digests::KnownValues;
use stormglass_world::NodeId;

use crate::message::ReplicaReply;

/// Every exchange that a node has open.
#[derive(Debug)]
pub struct Exchanges<R = ReplicaReply> {
    open: Arc<Mutex<Open<R>>>,
}

#[derive(Debug)]
struct Open<R> {
    next: u64,
    replies_to: BTreeMap<u64, Replies<R>>,
}

/// Queued replies and the task waiting for them.
#[derive(Debug)]
struct Replies<R> {
    arrived: VecDeque<(NodeId, R)>,
    waiting: Option<Waker>,
    /// The values that replies may leave out.
    known: Option<Box<KnownValues>>,
}

/// One request to one or more nodes. Dropping it unregisters it.
#[derive(Debug)]
pub struct Exchange<R = ReplicaReply> {
    number: u64,
    exchanges: Exchanges<R>,
}

impl<R> Clone for Exchanges<R> {
    fn clone(&self) -> Self {
        Self { open: self.open.clone() }
    }
}

impl<R> Exchanges<R> {
    /// `first` must be random: a reply to an earlier incarnation of this node must not match a number of this one.
    pub fn new(first: u64) -> Self {
        Self { open: Arc::new(Mutex::new(Open { next: first, replies_to: BTreeMap::new() })) }
    }

    /// Opens an exchange with a unique number.
    pub fn open(&self) -> Exchange<R> {
        let mut open = self.lock();
        let number = open.next;
        open.next = open.next.wrapping_add(1);
        let earlier = open.replies_to.insert(number, Replies { arrived: VecDeque::new(), waiting: None, known: None });
        assert!(earlier.is_none(), "an exchange number was used twice");
        drop(open);
        Exchange { number, exchanges: self.clone() }
    }

    /// Delivers a reply. Returns false if its exchange is closed.
    pub fn deliver(&self, number: u64, from: NodeId, reply: R) -> bool {
        let mut open = self.lock();
        let Some(replies) = open.replies_to.get_mut(&number) else { return false };
        replies.arrived.push_back((from, reply));
        let waiting = replies.waiting.take();
        drop(open);
        if let Some(waiting) = waiting {
            waiting.wake();
        }
        true
    }

    /// Keeps values for as long as an exchange is open.
    pub fn keep_values(&self, number: u64, values: KnownValues) {
        if let Some(replies) = self.lock().replies_to.get_mut(&number) {
            replies.known.get_or_insert_default().extend(values);
        }
    }

    /// The values that an open exchange keeps.
    pub fn values(&self, number: u64) -> Option<Box<KnownValues>> {
        self.lock().replies_to.get(&number)?.known.clone()
    }

    pub fn open_count(&self) -> usize {
        self.lock().replies_to.len()
    }

    fn lock(&self) -> MutexGuard<'_, Open<R>> {
        // Nothing panics while holding the lock, so the map is consistent even if the mutex is poisoned.
        self.open.lock()
    }
}

impl<R> Exchange<R> {
    /// The request id that replies must echo.
    pub fn number(&self) -> u64 {
        self.number
    }

    /// Waits for the next reply. It has no timeout, so pair it with a deadline. Cancel-safe.
    pub async fn reply(&mut self) -> (NodeId, R) {
        poll_fn(|context| self.poll_reply(context)).await
    }

    pub fn poll_reply(&mut self, context: &mut Context<'_>) -> Poll<(NodeId, R)> {
        let mut open = self.exchanges.lock();
        let replies = open.replies_to.get_mut(&self.number).expect("an exchange is in the table until it is dropped");
        if let Some(reply) = replies.arrived.pop_front() {
            return Poll::Ready(reply);
        }
        let outdated = replies.waiting.replace(context.waker().clone());
        drop(open);
        drop(outdated);
        Poll::Pending
    }
}

impl<R> Drop for Exchange<R> {
    fn drop(&mut self) {
        let forgotten = self.exchanges.lock().replies_to.remove(&self.number);
        // Wake the waiter, as closing a channel would.
        if let Some(waiting) = forgotten.and_then(|replies| replies.waiting) {
            waiting.wake();
        }
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;
    use std::future::Future;
    use std::pin::pin;
    use std::task::Context;

    use super::*;

    #[test]
    fn a_reply_reaches_its_own_exchange_and_none_after_it_was_dropped() {
        let exchanges = Exchanges::new(u64::MAX);
        let first = exchanges.open();
        let mut second = exchanges.open();
        assert!(exchanges.deliver(second.number(), NodeId(3), ReplicaReply::default()));
        let next = pin!(second.reply()).poll(&mut Context::from_waker(Waker::noop()));
        assert_matches!(next, Poll::Ready((NodeId(3), _)));
        let number = first.number();
        drop(first);
        assert!(!exchanges.deliver(number, NodeId(3), ReplicaReply::default()));
    }
}
