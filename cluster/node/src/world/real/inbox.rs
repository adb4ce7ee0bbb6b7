//! The receive queue shared by all connections, bounded in frames and bytes.
//!
//! ```text
//!   connection 1 ──put, waits for space──┐
//!   connection 2 ──put, waits for space──┼──▶ [ (from, frame) ... ] ──recv──▶ the node's one receiving task
//!   loopback     ──offer, never waits────┘      a frame's bytes are released when its last slice is dropped
//! ```
//!
//! Clients and nodes have separate byte budgets, so that requests waiting on other nodes cannot block those nodes' replies. Slow
//! processing applies backpressure to the sender.

use std::sync::Arc;

use bytes::Bytes;
use tokio::sync::{Mutex, OwnedSemaphorePermit, Semaphore, mpsc};

use crate::world::{MAX_FRAME_BYTES, Peer};

/// A frame that releases its budget when its last slice is dropped.
struct Held {
    frame: Bytes,
    _room: OwnedSemaphorePermit,
}

impl AsRef<[u8]> for Held {
    fn as_ref(&self) -> &[u8] {
        &self.frame
    }
}

/// The sending half, used by connections.
#[derive(Clone)]
pub(super) struct InboxSender {
    frames: mpsc::Sender<(Peer, Bytes)>,
    of_nodes: Arc<Semaphore>,
    of_clients: Arc<Semaphore>,
    /// Budget for large client frames that are still being received.
    arriving: Arc<Semaphore>,
}

/// The receiving half.
pub(super) struct Inbox {
    frames: Mutex<mpsc::Receiver<(Peer, Bytes)>>,
}

/// Creates an inbox. Nodes and clients each get `bytes_max`, raised to at least the maximum frame size.
pub(super) fn inbox(frames_max: usize, bytes_max: usize) -> (InboxSender, Inbox) {
    let (sender, receiver) = mpsc::channel(frames_max.max(1));
    let room = || Arc::new(Semaphore::new(bytes_max.clamp(MAX_FRAME_BYTES, Semaphore::MAX_PERMITS)));
    (
        InboxSender { frames: sender, of_nodes: room(), of_clients: room(), arriving: room() },
        Inbox { frames: Mutex::new(receiver) },
    )
}

impl InboxSender {
    fn room(&self, from: Peer) -> Arc<Semaphore> {
        Arc::clone(if matches!(from, Peer::Client(_)) { &self.of_clients } else { &self.of_nodes })
    }

    /// Reserves budget for a large frame from a client before it is read. Nodes need no reservation.
    pub(super) async fn begin(&self, from: Peer, bytes: usize) -> Option<OwnedSemaphorePermit> {
        match from {
            Peer::Client(_) => Arc::clone(&self.arriving).acquire_many_owned(bytes as u32).await.ok(),
            Peer::Node(_) => None,
        }
    }

    /// Adds a frame, waiting for space. Drops it if the receiver is gone.
    pub(super) async fn put(&self, from: Peer, frame: Bytes) {
        if let Ok(room) = self.room(from).acquire_many_owned(frame.len() as u32).await {
            let _ = self.frames.send((from, Bytes::from_owner(Held { frame, _room: room }))).await;
        }
    }

    /// Adds a frame if there is space now, and returns whether it did.
    pub(super) fn offer(&self, from: Peer, frame: Bytes) -> bool {
        let room = self.room(from).try_acquire_many_owned(frame.len() as u32);
        room.is_ok_and(|room| self.frames.try_send((from, Bytes::from_owner(Held { frame, _room: room }))).is_ok())
    }
}

impl Inbox {
    /// The next frame. Cancel safe.
    pub(super) async fn recv(&self) -> (Peer, Bytes) {
        match self.frames.lock().await.recv().await {
            Some(arrived) => arrived,
            // Every sender is gone: this end of the network was closed, and nothing will ever arrive.
            None => std::future::pending().await,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;
    use std::pin::pin;
    use std::task::Poll;

    use super::*;
    use crate::world::NodeId;

    const FROM: Peer = Peer::Node(NodeId(1));

    #[tokio::test]
    async fn a_full_inbox_makes_connections_wait_and_refuses_offers() {
        let (sender, inbox) = inbox(10, 0);
        sender.put(FROM, Bytes::from(vec![0; MAX_FRAME_BYTES])).await;
        assert!(!sender.offer(FROM, Bytes::from_static(b"no room")));
        let mut put = pin!(sender.put(FROM, Bytes::from_static(b"waits")));
        poll_fn(|context| {
            assert!(put.as_mut().poll(context).is_pending());
            Poll::Ready(())
        })
        .await;
        assert_eq!(inbox.recv().await.1.len(), MAX_FRAME_BYTES);
        put.await;
        assert_eq!(inbox.recv().await, (FROM, Bytes::from_static(b"waits")));
    }

    #[tokio::test]
    async fn frames_are_bounded_in_number_too() {
        let (sender, _inbox) = inbox(2, 0);
        let offered: Vec<bool> = (0..3).map(|_| sender.offer(FROM, Bytes::new())).collect();
        assert_eq!(offered, [true, true, false]);
    }
}
