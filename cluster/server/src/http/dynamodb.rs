//! The DynamoDB endpoint's port. It shares the limits of connections, TLS and the check of origins with the HTTP API.
//!
//! ```text
//!   POST / ─▶ is the access key known? ─▶ the body ─▶ does the signature match? ─▶ stormglass_dynamodb::Endpoint
//! ```

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::{Body, HttpBody as _, to_bytes};
use axum::extract::Request;
use axum::http::{HeaderValue, StatusCode};
use axum::middleware::from_fn_with_state;
use axum::response::Response;
use axum::routing::get;
use engine::world::Clock;
use stormglass_dynamodb::{BODY_BYTES_MAX, Endpoint, Error, ErrorKind};
use stormglass_node::access::{AuditEvent, Credential, Origin};
use stormglass_node::node::Node;
use stormglass_node::world::ClusterWorld;
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::connection::Connection;
use super::origin::guard;
use super::{Listener, accept, bodies_bytes_max};
use crate::security::{AccessKeys, NodeSecurity, Signature};

const BODY_TIMEOUT: Duration = Duration::from_secs(30);

/// A parsed body takes many times its size.
const MEMORY_PER_BYTE: usize = 4;

struct Served<W: ClusterWorld> {
    node: Node<W>,
    endpoint: Endpoint,
    security: Option<(Arc<NodeSecurity>, AccessKeys)>,
    /// One permit for each byte.
    bodies: Semaphore,
}

/// Serves DynamoDB's protocol until `stop` completes, then finishes in-flight requests.
///
/// # Panics
///
/// The listener is secured, and there are no `keys`.
pub async fn serve_dynamodb<W: ClusterWorld>(
    Listener { socket, site, connections_max }: Listener,
    node: Node<W>,
    keys: Option<AccessKeys>,
    stop: impl Future<Output = ()>,
) {
    let security = site.security.clone();
    let served = Arc::new(Served {
        bodies: Semaphore::new(bodies_bytes_max(node.request_memory_bytes())),
        node,
        endpoint: Endpoint::default(),
        security: security.clone().map(|security| (security, keys.expect("a secured endpoint has a key"))),
    });
    let own = served.clone();
    let routes = get(async || "healthy: dynamodb.us-east-1.amazonaws.com ").post(move |request: Request| async move {
        let reply = own.execute(request).await.unwrap_or_else(|error| own.endpoint.refuse(error));
        let mut response = Response::new(Body::from(reply.body));
        *response.status_mut() = StatusCode::from_u16(reply.status).expect("the status is a constant");
        for (name, value) in reply.headers {
            response.headers_mut().insert(name, HeaderValue::try_from(value).expect("the values are ASCII"));
        }
        response
    });
    let router = Router::new().route("/", routes).layer(from_fn_with_state(Arc::new(site), guard));
    tokio::select! {
        biased;
        () = accept::run(socket, connections_max, security, router, stop) => {}
        () = served.endpoint.expire_items(&served.node) => {}
    }
}

impl<W: ClusterWorld> Served<W> {
    async fn execute(&self, request: Request) -> Result<stormglass_dynamodb::Response, Error> {
        let (head, body) = request.into_parts();
        let connection: &Connection = head.extensions.get().expect("every request has its connection");
        let busy = |what: &str| Error::new(ErrorKind::ServiceUnavailable, format!("{what}; nothing was changed"));
        if connection.is_in_reserve {
            return Err(busy("the node has too many connections"));
        }
        let signature = self.claim(&head.headers).map_err(|error| self.audited(connection, error))?;
        let digest = signature.as_ref().and_then(Signature::token_digest);
        let origin = Origin::new(digest.map_or(Credential::None, |it| Credential::Token(it.into())), connection.remote);
        if let Some(slot) = &connection.slot {
            // A stranger cannot guess an access key id, and gets no memory for a body.
            self.node.authenticate_from(&origin, "dynamodb")?;
            slot.authenticate();
        }
        let too_long = || Error::new(ErrorKind::Validation, format!("Request size exceeded {BODY_BYTES_MAX} bytes"));
        let length = body.size_hint().exact().unwrap_or(BODY_BYTES_MAX as u64);
        let length = usize::try_from(length).ok().filter(|length| *length <= BODY_BYTES_MAX).ok_or_else(too_long)?;
        let read = async {
            let bytes = (length * MEMORY_PER_BYTE).min(bodies_bytes_max(self.node.request_memory_bytes()));
            let memory = self.bodies.acquire_many(bytes as u32).await;
            to_bytes(body, BODY_BYTES_MAX).await.map(|body| (body, memory))
        };
        let read = timeout(BODY_TIMEOUT, read).await.map_err(|_| busy("timed out reading the request"))?;
        let (body, _memory) = read.map_err(|_| too_long())?;
        if let Some((signature, (_, keys))) = signature.zip(self.security.as_ref()) {
            let now_seconds = (self.node.world().clock().wall().micros / 1_000_000) as i64;
            signature.verify(keys, &body, now_seconds).map_err(|error| self.audited(connection, error))?;
        }
        let target = head.headers.get("x-amz-target").and_then(|value| value.to_str().ok()).unwrap_or_default();
        Ok(self.endpoint.serve(&self.node, origin, target, &body).await)
    }

    /// The signature that must be checked, if any. SDKs always sign, so a node that needs none ignores a foreign one.
    fn claim<'h>(&self, headers: &'h axum::http::HeaderMap) -> Result<Option<Signature<'h>>, Error> {
        let Some((security, _)) = &self.security else { return Ok(None) };
        match Signature::of(headers) {
            Ok(signature) if signature.token_digest().is_some() => Ok(Some(signature)),
            _ if security.policy.is_permissive => Ok(None),
            Ok(_) => {
                Err(Error::new(ErrorKind::UnrecognizedClient, "The security token included in the request is invalid."))
            }
            Err(error) => Err(error),
        }
    }

    fn audited(&self, connection: &Connection, error: Error) -> Error {
        if let Some((security, _)) = &self.security {
            security
                .audit
                .record(&AuditEvent::refused_connection(connection.remote.to_string(), format!("{:?}", error.kind())));
        }
        error
    }
}
