//! Requests from in-process API front ends, such as HTTP. They take the same path as other client requests, without the network.
//!
//! ```text
//!   Client::within(node) ── execute ──▶ inbox.rs ─▶ ... ─▶ reply ─┬─ a pending in-process request ──▶ this module
//!                                                                 ╰─ otherwise ─────────────────────▶ the network
//! ```
//!
//! A front end only translates. Validation, admission control and outcomes are the same for all clients.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use tokio::sync::oneshot;

use super::Node;
use super::clients::failed;
use crate::outcome::{Failure, FailureKind};
use crate::wire::{Body, ClientReply, Message};
use crate::world::{ClientId, ClusterWorld, NodeId};

/// A client id and a request id.
type Asked = (ClientId, u64);

/// Pending in-process requests, by client and request id.
#[derive(Default)]
pub(super) struct Inside {
    waiting: Mutex<BTreeMap<Asked, oneshot::Sender<ClientReply>>>,
    /// The number of pending requests. While it is 0, replies skip the lock.
    count: AtomicUsize,
    clients: AtomicUsize,
}

impl Inside {
    fn waiting(&self) -> MutexGuard<'_, BTreeMap<Asked, oneshot::Sender<ClientReply>>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn wait(&self, asked: Asked) -> (Waits<'_>, oneshot::Receiver<ClientReply>) {
        let (sender, receiver) = oneshot::channel();
        let mut waiting = self.waiting();
        let before = waiting.insert(asked, sender);
        assert!(before.is_none(), "{asked:?} is asked twice");
        self.count.store(waiting.len(), Ordering::Release);
        (Waits { inside: self, asked }, receiver)
    }

    fn take(&self, asked: Asked) -> Option<oneshot::Sender<ClientReply>> {
        let mut waiting = self.waiting();
        let found = waiting.remove(&asked);
        self.count.store(waiting.len(), Ordering::Release);
        found
    }

    /// Delivers a reply to its in-process caller, or returns it if there is none.
    pub(super) fn deliver(&self, asked: Asked, reply: ClientReply) -> Option<ClientReply> {
        let waits = self.count.load(Ordering::Acquire) > 0;
        let Some(sender) = waits.then(|| self.take(asked)).flatten() else { return Some(reply) };
        // The receiver is gone if the caller timed out.
        let _ = sender.send(reply);
        None
    }
}

/// Unregisters a pending request on drop.
struct Waits<'a> {
    inside: &'a Inside,
    asked: Asked,
}

impl Drop for Waits<'_> {
    fn drop(&mut self) {
        drop(self.inside.take(self.asked));
    }
}

impl<W: ClusterWorld> Node<W> {
    pub(crate) fn id(&self) -> NodeId {
        self.shared.config.node
    }

    pub(crate) fn world(&self) -> &W {
        &self.shared.world
    }

    /// Allocates an id for an in-process client.
    pub(crate) fn new_client(&self) -> ClientId {
        let number = self.shared.inside.clients.fetch_add(1, Ordering::Relaxed) as u64;
        ClientId(self.world().rng("clients within").next_u64().wrapping_add(number))
    }

    /// The entry point for all API front ends: executes an in-process request. The request continues if the caller drops the future.
    pub(crate) async fn execute(&self, client: ClientId, request: u64, body: Body) -> ClientReply {
        let (_waits, reply) = self.shared.inside.wait((client, request));
        self.begin(client, Message { request, epoch: 0, cluster: 0, keyspace: None, body });
        let gone = || Failure::unknown(FailureKind::Other, "the request ended without an answer: read to find out");
        reply.await.unwrap_or_else(|_| failed(&gone()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reply_reaches_whoever_waits_for_it_and_no_other() {
        let (inside, reply) = (Inside::default(), |differs| ClientReply { differs, ..Default::default() });
        assert!(inside.deliver((ClientId(1), 1), reply(false)).is_some(), "nobody waits");
        let (waits, mut receiver) = inside.wait((ClientId(1), 1));
        assert!(inside.deliver((ClientId(1), 2), reply(false)).is_some(), "another request");
        assert!(inside.deliver((ClientId(1), 1), reply(true)).is_none());
        assert!(receiver.try_recv().unwrap().differs);
        drop(waits);
        drop(inside.wait((ClientId(1), 3)));
        assert!(inside.deliver((ClientId(1), 3), reply(false)).is_some(), "whoever waited has gone");
    }
}
