//! Serves the front ends in the node's own process, such as the HTTP API.
//! Their requests skip the network and its encodings, but not admission or access control.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use stormglass_client::requester::LocalNode;
use stormglass_world::any::BoxFuture;
use stormglass_world::{AnyClusterWorld, ClientId, NodeId, World};
use tokio::sync::oneshot;

use super::Parts;
use crate::access::Origin;
use crate::api::{Reply, Request};
use crate::metadata::Keyspace;
use crate::outcome::{Error, ErrorCode, Reported};
use crate::service::{Incoming, ReplyTo};

/// The node, and one client's id and credential.
struct InProcess {
    parts: Arc<Parts>,
    identity: ClientId,
    origin: Origin,
    last_request: AtomicU64,
}

pub(super) fn connect(parts: Arc<Parts>, origin: Origin) -> Arc<dyn LocalNode> {
    let number = parts.clients.fetch_add(1, Ordering::Relaxed);
    let identity = ClientId(parts.context.world.rng("clients within").next_u64().wrapping_add(number));
    Arc::new(InProcess { parts, identity, origin, last_request: AtomicU64::new(0) })
}

impl LocalNode for InProcess {
    fn world(&self) -> &AnyClusterWorld {
        &self.parts.context.world
    }

    fn id(&self) -> NodeId {
        self.parts.context.config.node
    }

    fn keyspace(&self, name: &str) -> Option<Keyspace> {
        self.parts.context.keyspaces().get(name).cloned()
    }

    /// The request continues if the caller drops the future.
    fn execute(&self, request: Request, timeout_micros: u64) -> BoxFuture<'_, Reported<Reply>> {
        let number = self.last_request.fetch_add(1, Ordering::Relaxed) + 1;
        let (sender, reply) = oneshot::channel();
        let incoming = Incoming::Decoded(request, timeout_micros);
        self.parts.service.submit((self.identity, number), &self.origin, incoming, ReplyTo::InProcess(sender));
        let ended =
            |_| Reported::new(Err(Error::unknown(ErrorCode::Internal, "the request ended without a reply")), None);
        Box::pin(async move { reply.await.unwrap_or_else(ended) })
    }
}
