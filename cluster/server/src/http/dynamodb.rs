//! The DynamoDB endpoint's port. It shares the limits of connections, TLS and the check of origins with the HTTP API.
//!
//! ```text
//!   POST / ─▶ is the access key known? ─▶ the body ─▶ does the signature match? ─▶ decompress ─▶ stormglass_dynamodb::Endpoint
//!   GET /, GET /ready ─▶ can the node serve?
//! ```

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use axum::Router;
use axum::body::{Body, Bytes, HttpBody as _, to_bytes};
use axum::extract::{Request, State};
use axum::http::header::CONTENT_ENCODING;
use axum::http::request::Parts;
use axum::http::{HeaderValue, StatusCode};
use axum::middleware::from_fn_with_state;
use axum::response::Response;
use axum::routing::get;
use engine::world::{Clock, World};
use stormglass_dynamodb::{BODY_BYTES_MAX, Endpoint, Error, ErrorKind};
use stormglass_node::access::{AuditEvent, Credential, Origin};
use stormglass_node::node::Node;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::{Instant, timeout};

use super::compression::Coding;
use super::connection::Connection;
use super::origin::guard;
use super::{Listener, accept, bodies_bytes_max};
use crate::local::{Database, Databases};
use crate::metrics::Responses;
use crate::security::{AccessKeys, NodeSecurity, Signature, claimed_identity};

/// How long a health check waits for the other replicas.
const PROBE_TIMEOUT: Duration = Duration::from_secs(1);

/// The memory budget for request bodies in the local mode.
const LOCAL_BODIES_BYTES: usize = 128 << 20;

const BODY_TIMEOUT: Duration = Duration::from_secs(30);

/// A parsed body takes many times its size.
const MEMORY_PER_BYTE: usize = 4;

/// Where requests are executed.
enum Backend {
    Node(Arc<Database>),
    Local(Arc<Databases>),
}

struct Served {
    backend: Backend,
    /// Words the refusals of requests that reach no database.
    refusals: Endpoint,
    security: Option<(Arc<NodeSecurity>, AccessKeys)>,
    /// One permit for each byte.
    bodies: Semaphore,
    bodies_bytes: usize,
    has_known_leader: AtomicBool,
    responses: Arc<Responses>,
}

/// Serves DynamoDB's protocol until `stop` completes, then finishes in-flight requests.
///
/// # Panics
///
/// The listener is secured, and there are no `keys`.
pub async fn serve_dynamodb(listener: Listener, node: Node, keys: Option<AccessKeys>, stop: impl Future<Output = ()>) {
    let database = Arc::new(Database { node: node.clone(), endpoint: Endpoint::default() });
    let bodies_bytes = bodies_bytes_max(node.request_memory_bytes());
    tokio::select! {
        biased;
        () = run(listener, Backend::Node(database.clone()), keys, bodies_bytes, stop) => {}
        () = database.endpoint.expire_items(&database.node) => {}
    }
}

pub(super) async fn serve_local(mut listener: Listener, databases: Arc<Databases>, stop: impl Future<Output = ()>) {
    listener.site.origin_option = "local --cors";
    run(listener, Backend::Local(databases), None, LOCAL_BODIES_BYTES, stop).await;
}

async fn run(
    Listener { responses, socket, site, connections_max, .. }: Listener,
    backend: Backend,
    keys: Option<AccessKeys>,
    bodies_bytes: usize,
    stop: impl Future<Output = ()>,
) {
    let security = site.security.clone();
    let served = Served {
        backend,
        refusals: Endpoint::default(),
        security: security.clone().map(|security| (security, keys.expect("a secured endpoint has a key"))),
        bodies: Semaphore::new(bodies_bytes),
        bodies_bytes,
        has_known_leader: AtomicBool::new(false),
        responses,
    };
    let router = Router::new()
        .route("/", get(health).post(answer))
        .route("/ready", get(health))
        .layer(from_fn_with_state(Arc::new(site), guard))
        .with_state(Arc::new(served));
    accept::run(socket, connections_max, security, router, stop).await;
}

/// The route is public, so it gives no reason.
async fn health(State(served): State<Arc<Served>>) -> (StatusCode, &'static str) {
    if served.is_ready().await {
        (StatusCode::OK, "healthy: dynamodb.us-east-1.amazonaws.com ")
    } else {
        (StatusCode::SERVICE_UNAVAILABLE, "unhealthy: the node is not ready")
    }
}

async fn answer(State(served): State<Arc<Served>>, request: Request) -> Response {
    let (head, body) = request.into_parts();
    let began = Instant::now();
    let mut reply = served.execute(&head, body).await.unwrap_or_else(|error| served.refusals.refuse(error));
    let target = head.headers.get("x-amz-target").and_then(|target| target.to_str().ok()).unwrap_or_default();
    served.responses.dynamodb.note(target, reply.error, began.elapsed());
    let mut response = Response::new(());
    *response.status_mut() = StatusCode::from_u16(reply.status).expect("the status is a constant");
    let headers = response.headers_mut();
    for (name, value) in reply.headers {
        headers.insert(name, HeaderValue::try_from(value).expect("the values are ASCII"));
    }
    if let Some(coding) = Coding::of_response(&head.headers, reply.body.len()) {
        reply.body = coding.encode(&reply.body);
        headers.insert(CONTENT_ENCODING, HeaderValue::from_static(coding.name()));
        // SDKs check the bytes as they were sent.
        headers.insert("x-amz-crc32", crc32fast::hash(&reply.body).into());
    }
    response.map(|()| Body::from(reply.body))
}

fn busy(what: &str) -> Error {
    Error::new(ErrorKind::ServiceUnavailable, format!("{what}; nothing was changed"))
}

fn too_long() -> Error {
    Error::new(ErrorKind::Validation, format!("Request size exceeded {BODY_BYTES_MAX} bytes"))
}

impl Served {
    async fn is_ready(&self) -> bool {
        let databases = match &self.backend {
            Backend::Node(database) => vec![database.clone()],
            Backend::Local(databases) => databases.all().await,
        };
        for Database { node, .. } in databases.iter().map(Arc::as_ref) {
            // Tables need the first election. A later one does not stop requests for items, and would fail the check on all nodes at once.
            let has_leader = node.group().view().status.leader.is_some();
            let had_leader = self.has_known_leader.fetch_or(has_leader, Ordering::Relaxed);
            if !(has_leader || had_leader) || node.check_ready(PROBE_TIMEOUT).await.is_err() {
                return false;
            }
        }
        true
    }

    async fn execute(&self, head: &Parts, body: Body) -> Result<stormglass_dynamodb::Response, Error> {
        let connection: &Connection = head.extensions.get().expect("every request has its connection");
        if connection.is_in_reserve {
            return Err(busy("the node has too many connections"));
        }
        let database = match &self.backend {
            Backend::Node(database) => database.clone(),
            Backend::Local(databases) => databases.of(claimed_identity(&head.headers)).await?,
        };
        let Database { node, endpoint } = &*database;
        let signature = self.claim(&head.headers).map_err(|error| self.audited(connection, error))?;
        let digest = signature.as_ref().and_then(Signature::token_digest);
        let credential = digest.map_or(Credential::None, |digest| Credential::Token(digest.into()));
        let mut origin = Origin::new(credential, connection.remote);
        origin.trace_id = head.extensions.get().copied();
        let length = body.size_hint().exact().unwrap_or(BODY_BYTES_MAX as u64);
        let length = usize::try_from(length).ok().filter(|length| *length <= BODY_BYTES_MAX).ok_or_else(too_long)?;
        if let Some(slot) = &connection.slot {
            // A stranger cannot guess an access key id, and gets no memory for a body.
            node.authenticate_from(&origin, "dynamodb")?;
            // The signature covers the body, which TLS makes a little longer.
            slot.allow(length + length / 8);
        }
        let (mut body, mut memory) = self.read(body, length).await?;
        if let Some((signature, (_, keys))) = signature.zip(self.security.as_ref()) {
            let now_seconds = (node.world().clock().wall().micros / 1_000_000) as i64;
            let query = head.uri.query().unwrap_or_default();
            signature.verify(keys, query, &body, now_seconds).map_err(|error| self.audited(connection, error))?;
        }
        if let Some(slot) = &connection.slot {
            slot.authenticate();
        }
        if let Some(coding) = Coding::of_request(&head.headers) {
            body = self.decompress(coding, &body, &mut memory)?;
        }
        let header = |name| head.headers.get(name).and_then(|value| value.to_str().ok());
        Ok(endpoint.serve_at(header("host"), node, origin, header("x-amz-target").unwrap_or_default(), &body).await)
    }

    fn permits_for(&self, length: usize) -> u32 {
        (length * MEMORY_PER_BYTE).min(self.bodies_bytes) as u32
    }

    async fn read(&self, body: Body, length: usize) -> Result<(Bytes, SemaphorePermit<'_>), Error> {
        let read = async {
            let memory = self.bodies.acquire_many(self.permits_for(length)).await.expect("it is never closed");
            Ok((to_bytes(body, BODY_BYTES_MAX).await.map_err(|_| too_long())?, memory))
        };
        timeout(BODY_TIMEOUT, read).await.map_err(|_| busy("timed out reading the request"))?
    }

    /// It does not wait for the further memory, because it holds some.
    fn decompress<'s>(&'s self, coding: Coding, body: &[u8], memory: &mut SemaphorePermit<'s>) -> Result<Bytes, Error> {
        let invalid = |error| Error::new(ErrorKind::Serialization, format!("Invalid {} body: {error}", coding.name()));
        let body = coding.decode(body, BODY_BYTES_MAX + 1).map_err(invalid)?;
        if body.len() > BODY_BYTES_MAX {
            return Err(too_long());
        }
        let further = self.permits_for(body.len()).saturating_sub(memory.num_permits() as u32);
        memory.merge(self.bodies.try_acquire_many(further).map_err(|_| busy("the node has too many large requests"))?);
        Ok(body.into())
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
