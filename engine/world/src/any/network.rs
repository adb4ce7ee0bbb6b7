//! The type-erased network.
//!
//! Sending a frame, or delivering one to a receiver, is one indirect call and allocates nothing.

use std::sync::Arc;

use bytes::Bytes;

use super::{BoxFuture, downcast};
use crate::network::Reservation;
use crate::{Delivery, Network, NodeId, Peer};

/// A [`Network`] of any type.
#[derive(Clone)]
pub struct AnyNetwork(Arc<dyn DynNetwork>);

impl AnyNetwork {
    /// Erases the type of `network`.
    pub fn new(network: impl Network) -> Self {
        match downcast::<Self>(&network) {
            Some(erased) => erased.clone(),
            None => Self(Arc::new(network)),
        }
    }
}

impl Network for AnyNetwork {
    #[inline]
    fn identity(&self) -> Peer {
        self.0.identity()
    }

    #[inline]
    fn know(&self, node: NodeId, address: &str) {
        self.0.know(node, address)
    }

    #[inline]
    fn send(&self, to: Peer, frame: Bytes) {
        self.0.send(to, frame)
    }

    #[inline]
    fn send_at(&self, node: NodeId, address: &str, frame: Bytes) {
        self.0.send_at(node, address, frame)
    }

    fn send_with(&self, to: Peer, frame: Bytes, delivery: Delivery) {
        self.0.send_with(to, frame, delivery)
    }

    fn queued_bytes(&self, to: Peer) -> usize {
        self.0.queued_bytes(to)
    }

    fn frames_dropped(&self) -> u64 {
        self.0.frames_dropped()
    }

    fn partial_reads(&self, node: NodeId) -> u64 {
        self.0.partial_reads(node)
    }

    #[inline]
    fn recv(&self) -> impl Future<Output = (Peer, Bytes)> + Send {
        self.0.recv()
    }

    fn deliver_to(&self, receiver: impl Fn(Peer, Bytes) + Send + Sync + 'static) -> impl Future<Output = ()> + Send {
        self.0.deliver_to(Box::new(receiver))
    }

    fn deliver_reserved(
        &self,
        receiver: impl Fn(Peer, Bytes, Reservation) + Send + Sync + 'static,
    ) -> impl Future<Output = ()> + Send {
        self.0.deliver_reserved(Box::new(receiver))
    }
}

/// The dyn-compatible form of [`Network`].
trait DynNetwork: Send + Sync {
    fn identity(&self) -> Peer;
    fn know(&self, node: NodeId, address: &str);
    fn send(&self, to: Peer, frame: Bytes);
    fn send_at(&self, node: NodeId, address: &str, frame: Bytes);
    fn send_with(&self, to: Peer, frame: Bytes, delivery: Delivery);
    fn queued_bytes(&self, to: Peer) -> usize;
    fn frames_dropped(&self) -> u64;
    fn partial_reads(&self, node: NodeId) -> u64;
    fn recv(&self) -> BoxFuture<'_, (Peer, Bytes)>;
    fn deliver_to(&self, receiver: Box<dyn Fn(Peer, Bytes) + Send + Sync>) -> BoxFuture<'_, ()>;
    fn deliver_reserved(&self, receiver: Box<dyn Fn(Peer, Bytes, Reservation) + Send + Sync>) -> BoxFuture<'_, ()>;
}

impl<N: Network> DynNetwork for N {
    fn identity(&self) -> Peer {
        Network::identity(self)
    }

    fn know(&self, node: NodeId, address: &str) {
        Network::know(self, node, address)
    }

    fn send(&self, to: Peer, frame: Bytes) {
        Network::send(self, to, frame)
    }

    fn send_at(&self, node: NodeId, address: &str, frame: Bytes) {
        Network::send_at(self, node, address, frame)
    }

    fn send_with(&self, to: Peer, frame: Bytes, delivery: Delivery) {
        Network::send_with(self, to, frame, delivery)
    }

    fn queued_bytes(&self, to: Peer) -> usize {
        Network::queued_bytes(self, to)
    }

    fn frames_dropped(&self) -> u64 {
        Network::frames_dropped(self)
    }

    fn partial_reads(&self, node: NodeId) -> u64 {
        Network::partial_reads(self, node)
    }

    fn recv(&self) -> BoxFuture<'_, (Peer, Bytes)> {
        Box::pin(Network::recv(self))
    }

    fn deliver_to(&self, receiver: Box<dyn Fn(Peer, Bytes) + Send + Sync>) -> BoxFuture<'_, ()> {
        Box::pin(Network::deliver_to(self, receiver))
    }

    fn deliver_reserved(&self, receiver: Box<dyn Fn(Peer, Bytes, Reservation) + Send + Sync>) -> BoxFuture<'_, ()> {
        Box::pin(Network::deliver_reserved(self, receiver))
    }
}
