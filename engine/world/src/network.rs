//! The network interface used by the protocols: frames between identities, with no delivery guarantee.
//!
//! ```text
//!   n1 ── send(n2, frame) ──▶  lost | delayed | duplicated | reordered  ──▶ recv() = (n1, frame) ── n2
//! ```
//!
//! Peers are addressed by the identity exchanged in a versioned handshake, not by socket. A reply goes to the sender's identity,
//! even if that is a client that connected to this node. Retries, deadlines and deduplication are in `rpc`.

use std::fmt;
use std::future::Future;
use std::str::FromStr;
use std::time::Duration;

use bytes::Bytes;
use serde::{Deserialize, Serialize};

/// The maximum frame size. The largest message carries one value of at most `limits::MAX_VALUE_BYTES`, with its key and header.
pub const MAX_FRAME_BYTES: usize = 16 * 1024 * 1024;

/// A node's identity: `n1`, `n2`, ... as written in `node.yaml`. It is part of every version timestamp that the node issues.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct NodeId(pub u16);

/// A client's identity, chosen at random on every start.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ClientId(pub u64);

/// The sender or recipient of a frame.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Peer {
    /// A member of the cluster.
    Node(NodeId),
    /// A client of it.
    Client(ClientId),
}

/// The purpose of a frame.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Lane {
    /// Raft, gossip and probes.
    Control,
    /// The reply to a request.
    Reply,
    /// Work for which a client waits.
    #[default]
    Request,
    /// Repair, hints and streaming, with their replies.
    Background,
}

impl Lane {
    /// Which connection carries it between two nodes.
    pub fn connection(self) -> usize {
        match self {
            Self::Reply | Self::Request => 0,
            Self::Control => 1,
            Self::Background => 2,
        }
    }
}

/// How a frame is queued.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Delivery {
    /// Its purpose.
    pub lane: Lane,
    /// How long it is worth sending.
    pub lifetime: Option<Duration>,
    /// Whether it leaves only after every earlier frame of its connection.
    pub is_ordered: bool,
    /// The sender's own budget for it, which then replaces the queue's limit on bytes.
    pub reservation: Option<Reservation>,
}

impl Delivery {
    /// Without a lifetime.
    pub fn new(lane: Lane) -> Self {
        Self { lane, ..Self::default() }
    }

    /// With one.
    pub fn expiring(lane: Lane, lifetime: Duration) -> Self {
        Self { lifetime: Some(lifetime), ..Self::new(lane) }
    }
}

impl fmt::Display for NodeId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "n{}", self.0)
    }
}

impl fmt::Display for ClientId {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "c{:x}", self.0)
    }
}

impl fmt::Display for Peer {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Node(node) => node.fmt(formatter),
            Self::Client(client) => client.fmt(formatter),
        }
    }
}

/// A name that is not `n` and a number from 0 to 65535.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid node name `{0}`: expected n and a number from 0 to 65535, such as n1")]
pub struct InvalidNodeName(pub String);

impl From<NodeId> for String {
    fn from(node: NodeId) -> Self {
        node.to_string()
    }
}

impl TryFrom<String> for NodeId {
    type Error = InvalidNodeName;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse()
    }
}

impl FromStr for NodeId {
    type Err = InvalidNodeName;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let digits = text.strip_prefix('n').filter(|digits| digits.bytes().all(|byte| byte.is_ascii_digit()));
        let number = digits.and_then(|digits| digits.parse().ok());
        // `n01` and `n1` must not both be names of one node.
        match number.map(NodeId) {
            Some(node) if node.to_string() == text => Ok(node),
            _ => Err(InvalidNodeName(text.to_string())),
        }
    }
}

/// A received frame's share of the memory budget for frames. While the budget is used up, the network stops reading large frames.
#[derive(Default)]
pub struct Reservation(#[expect(dead_code, reason = "it acts by being dropped")] Option<Box<dyn Send + Sync>>);

impl fmt::Debug for Reservation {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("Reservation")
    }
}

impl Reservation {
    /// Dropping the reservation drops `permit`.
    pub fn new(permit: impl Send + Sync + 'static) -> Self {
        Self(Some(Box::new(permit)))
    }
}

/// One process's end of the network.
///
/// Guaranteed: a received frame is exactly (by checksum) a frame that the stated identity sent to this one. A frame sent to an
/// earlier incarnation of this process is not delivered twice across a restart.
///
/// Not guaranteed: delivery, latency, ordering, absence of duplicates, symmetric connectivity, or notification of failure. `send`
/// never blocks: if the bounded send queue is full, the frame is dropped.
pub trait Network: Clone + Send + Sync + 'static {
    /// This endpoint's identity.
    fn identity(&self) -> Peer;
    /// Sets a node's current address (`host:port`), for networks that need addresses.
    fn know(&self, node: NodeId, address: &str);
    /// Sends a frame of at most [`MAX_FRAME_BYTES`], best effort.
    fn send(&self, to: Peer, frame: Bytes);
    /// Like `send`, to the node of this name at `address`, whatever its current address is. A network without addresses drops the frame.
    fn send_at(&self, _node: NodeId, _address: &str, _frame: Bytes) {}

    /// Like `send`, with instructions for the send queue.
    fn send_with(&self, to: Peer, frame: Bytes, _delivery: Delivery) {
        self.send(to, frame);
    }
    /// The bytes of the requests and replies that wait to be sent to a peer.
    fn queued_bytes(&self, _to: Peer) -> usize {
        0
    }
    /// How many frames the send queues have dropped so far, because they were full or the frame had expired.
    fn frames_dropped(&self) -> u64 {
        0
    }
    /// A count that rises while parts of a large frame arrive from `node`. It tells a slow link from a silent node.
    fn partial_reads(&self, _node: NodeId) -> u64 {
        0
    }
    /// The next frame that arrives. One task at a time receives; dropping the future loses no frame.
    fn recv(&self) -> impl Future<Output = (Peer, Bytes)> + Send;
    /// Passes every frame to `receiver` until the future is dropped; it never completes. It takes the place of `recv`. Frames of
    /// different senders may be passed on several threads at once, so `receiver` must not block.
    fn deliver_to(&self, receiver: impl Fn(Peer, Bytes) + Send + Sync + 'static) -> impl Future<Output = ()> + Send {
        async move {
            loop {
                let (from, frame) = self.recv().await;
                receiver(from, frame);
            }
        }
    }
    /// Like `deliver_to`, for a receiver that works on a frame after it returns. The frame counts against the network's memory budget
    /// until its reservation is dropped.
    fn deliver_reserved(
        &self,
        receiver: impl Fn(Peer, Bytes, Reservation) + Send + Sync + 'static,
    ) -> impl Future<Output = ()> + Send {
        self.deliver_to(move |from, frame| receiver(from, frame, Reservation::default()))
    }
}
