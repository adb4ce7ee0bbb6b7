//! Where all connections put their frames: a receiver that they call directly, or else a queue. It is bounded in frames and bytes.
//!
//! ```text
//!   connection 1 ──put, waits for space──┬──▶ the receiver, on the connection's own task
//!   connection 2 ──put, waits for space──┤
//!   loopback     ──offer, never waits────┴──▶ [ (from, frame) ... ] ──▶ recv
//! ```
//!
//! A frame counts against the budget while it is queued, and then for as long as the receiver keeps its reservation, which a node does
//! until it has answered a client. Small frames that are passed on directly do not count: the limits on requests bound them.
//!
//! Clients and nodes have separate byte budgets, so that requests waiting on other nodes cannot block those nodes' replies. Slow
//! processing applies backpressure to the sender.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use arc_swap::ArcSwapOption;
use bytes::Bytes;
use stormglass_world::network::Reservation;
use stormglass_world::{MAX_FRAME_BYTES, NodeId, Peer};
use tokio::sync::mpsc::error::TrySendError;
use tokio::sync::{Mutex, OwnedSemaphorePermit, Semaphore, mpsc};

use super::queue::locked;

/// The size up to which a frame is passed to a receiver without a reservation.
const SMALL_BYTES_MAX: usize = 2 << 10;

/// A queued frame.
struct Held {
    frame: Bytes,
    room: OwnedSemaphorePermit,
}

type Receiver = Box<dyn Fn(Peer, Bytes, Reservation) + Send + Sync>;

/// Removes the receiver when it is dropped.
struct Installed<'a>(&'a ArcSwapOption<Receiver>);

impl Drop for Installed<'_> {
    fn drop(&mut self) {
        self.0.store(None);
    }
}

/// The sending half, used by connections.
#[derive(Clone)]
pub(super) struct InboxSender {
    frames: mpsc::Sender<(Peer, Held)>,
    receiver: Arc<ArcSwapOption<Receiver>>,
    of_nodes: Arc<Semaphore>,
    of_clients: Arc<Semaphore>,
    /// Budget for large client frames that are still being received.
    arriving: Arc<Semaphore>,
    /// The reads that ended within a large frame, by sender.
    partial_reads: Arc<parking_lot::Mutex<BTreeMap<NodeId, u64>>>,
}

/// The receiving half.
pub(super) struct Inbox {
    frames: Mutex<mpsc::Receiver<(Peer, Held)>>,
    receiver: Arc<ArcSwapOption<Receiver>>,
}

/// Creates an inbox. Nodes and clients each get `bytes_max`, raised to at least the maximum frame size.
pub(super) fn inbox(frames_max: usize, bytes_max: usize) -> (InboxSender, Inbox) {
    let (sender, queued) = mpsc::channel(frames_max.max(1));
    let receiver = Arc::new(ArcSwapOption::empty());
    let room = || Arc::new(Semaphore::new(bytes_max.clamp(MAX_FRAME_BYTES, Semaphore::MAX_PERMITS)));
    (
        InboxSender {
            frames: sender,
            receiver: Arc::clone(&receiver),
            of_nodes: room(),
            of_clients: room(),
            arriving: room(),
            partial_reads: Arc::default(),
        },
        Inbox { frames: Mutex::new(queued), receiver },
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

    pub(super) fn count_partial_read(&self, node: NodeId) {
        *locked(&self.partial_reads).entry(node).or_default() += 1;
    }

    pub(super) fn partial_reads(&self, node: NodeId) -> u64 {
        locked(&self.partial_reads).get(&node).copied().unwrap_or(0)
    }

    /// Adds a frame, waiting for space. Drops it if the receiver is gone.
    pub(super) async fn put(&self, from: Peer, frame: Bytes) {
        if frame.len() <= SMALL_BYTES_MAX
            && let Some(receiver) = &*self.receiver.load()
        {
            return pass(receiver, from, frame, Reservation::default());
        }
        // Trying costs less than waiting. It overtakes no connection, because freed space goes to those that wait.
        let room = match self.room(from).try_acquire_many_owned(frame.len() as u32) {
            Ok(room) => Ok(room),
            Err(_) => self.room(from).acquire_many_owned(frame.len() as u32).await,
        };
        let Ok(room) = room else { return };
        if let Some(receiver) = &*self.receiver.load() {
            return pass(receiver, from, frame, Reservation::new(room));
        }
        if let Err(TrySendError::Full(arrived)) = self.frames.try_send((from, Held { frame, room })) {
            let _ = self.frames.send(arrived).await;
        }
    }

    /// Adds a frame if there is space now, and returns whether it did.
    pub(super) fn offer(&self, from: Peer, frame: Bytes) -> bool {
        let room = self.room(from).try_acquire_many_owned(frame.len() as u32);
        room.is_ok_and(|room| self.frames.try_send((from, Held { frame, room })).is_ok())
    }
}

impl Inbox {
    /// The next frame, which no longer counts against the budget. Cancel safe.
    pub(super) async fn recv(&self) -> (Peer, Bytes) {
        let (from, held) = self.next().await;
        (from, held.frame)
    }

    async fn next(&self) -> (Peer, Held) {
        match self.frames.lock().await.recv().await {
            Some(arrived) => arrived,
            // Every sender is gone: this end of the network was closed, and nothing will ever arrive.
            None => std::future::pending().await,
        }
    }

    /// Passes all frames to `receiver`, until the future is dropped.
    pub(super) async fn deliver_to(&self, receiver: Receiver) {
        let (receiver, _installed) = (Arc::new(receiver), Installed(&self.receiver));
        self.receiver.store(Some(Arc::clone(&receiver)));
        loop {
            let (from, Held { frame, room }) = self.next().await;
            pass(&receiver, from, frame, Reservation::new(room));
        }
    }
}

/// A panic loses the frame, but not the connection: nothing would restart a link's task.
fn pass(receiver: &Receiver, from: Peer, frame: Bytes, held: Reservation) {
    let _ = catch_unwind(AssertUnwindSafe(|| receiver(from, frame, held)));
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;
    use std::pin::pin;
    use std::task::Poll;

    use super::*;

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
    async fn a_receiver_gets_earlier_frames_and_survives_a_panic_until_it_is_removed() {
        let ((sender, inbox), (received, mut frames)) = (inbox(10, 0), mpsc::unbounded_channel());
        sender.put(FROM, Bytes::from_static(b"earlier")).await;
        let mut delivering = Box::pin(inbox.deliver_to(Box::new(move |_, frame, _| {
            assert_ne!(frame, "fatal");
            let _ = received.send(frame);
        })));
        assert!(poll_fn(|context| Poll::Ready(delivering.as_mut().poll(context))).await.is_pending());
        sender.put(FROM, Bytes::from_static(b"fatal")).await;
        sender.put(FROM, Bytes::from_static(b"direct")).await;
        drop(delivering);
        sender.put(FROM, Bytes::from_static(b"later")).await;
        assert_eq!([frames.recv().await, frames.recv().await], [Some("earlier".into()), Some("direct".into())]);
        assert_eq!(frames.recv().await, None);
        assert_eq!(inbox.recv().await.1, "later");
    }

    #[tokio::test]
    async fn a_frame_counts_until_its_reservation_is_dropped_and_small_ones_pass_meanwhile() {
        let ((sender, inbox), (received, mut frames)) = (inbox(10, 0), mpsc::unbounded_channel());
        let mut delivering =
            Box::pin(inbox.deliver_to(Box::new(move |_, frame, held| _ = received.send((frame, held)))));
        assert!(poll_fn(|context| Poll::Ready(delivering.as_mut().poll(context))).await.is_pending());
        sender.put(FROM, Bytes::from(vec![0; MAX_FRAME_BYTES])).await;
        sender.put(FROM, Bytes::from_static(b"small")).await;
        let (_frame, held) = frames.recv().await.unwrap();
        assert!(!sender.offer(FROM, Bytes::from_static(b"queued")));
        drop(held);
        assert!(sender.offer(FROM, Bytes::from_static(b"queued")), "the frame's bytes are still in use");
    }

    #[tokio::test]
    async fn frames_are_bounded_in_number_too() {
        let (sender, _inbox) = inbox(2, 0);
        let offered: Vec<bool> = (0..3).map(|_| sender.offer(FROM, Bytes::new())).collect();
        assert_eq!(offered, [true, true, false]);
    }
}
