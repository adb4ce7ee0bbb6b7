//! Serves the front ends in the node's own process, such as the HTTP API.
//! Their requests skip the network and its encodings, but not admission or access control.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use stormglass_client::requester::{LocalNode, Requester};
use stormglass_world::any::BoxFuture;
use stormglass_world::{ClientId, NodeId, World};
use tokio::sync::oneshot;

use super::Parts;
use crate::access::Origin;
use crate::api::{Reply, Request};
use crate::outcome::{Error, ErrorCode, Reported};
use crate::service::{Incoming, ReplyTo};

/// The node, and one client's id and credential.
struct InProcess {
    parts: Arc<Parts>,
    identity: ClientId,
    origin: Origin,
}

pub(super) fn requester(parts: Arc<Parts>, node: NodeId, origin: Origin) -> Requester {
    let world = parts.context.world.clone();
    let number = parts.clients.fetch_add(1, Ordering::Relaxed);
    let identity = ClientId(world.rng("clients within").next_u64().wrapping_add(number));
    Requester::local(world, node, Box::new(InProcess { parts, identity, origin }))
}

impl LocalNode for InProcess {
    /// The request continues if the caller drops the future.
    fn execute(&self, number: u64, request: Request, timeout_micros: u64) -> BoxFuture<'_, Reported<Reply>> {
        let (sender, reply) = oneshot::channel();
        let incoming = Incoming::Decoded(request, timeout_micros);
        self.parts.service.submit((self.identity, number), &self.origin, incoming, ReplyTo::InProcess(sender));
        let ended =
            |_| Reported::new(Err(Error::unknown(ErrorCode::Internal, "the request ended without a reply")), None);
        Box::pin(async move { reply.await.unwrap_or_else(ended) })
    }
}
