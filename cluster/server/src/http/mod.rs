//! The HTTP front end: keys, documents and cells for `curl` and any HTTP client, and the dashboard.
//!
//! ```text
//!   GET /v1/keys/milk ─▶ router ─▶ query.rs: keyspace, level, timeout ────▶ keys.rs ─▶ Client::within(node)
//!                                                            200, value, ETag ◀─┴─▶ problem.rs: 412, not applied, why
//! ```
//!
//! This layer only translates requests. Connections may idle for 30 seconds. At most 1,024 are open at once; the rest wait.

mod cells;
mod dashboard;
mod documents;
mod keys;
mod problem;
mod query;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::header::{CONTENT_SECURITY_POLICY, X_CONTENT_TYPE_OPTIONS};
use axum::http::{HeaderValue, Method, StatusCode, Uri};
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use engine::world::{Clock, Rng};
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::graceful::GracefulShutdown;
use hyper_util::service::TowerToHyperService;
use stormglass_node::node::Node;
use stormglass_node::outcome::ErrorCode;
use stormglass_node::world::ClusterWorld;
use stormglass_node::world::NodeId;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;

use self::dashboard::Console;
use self::problem::Problem;
use crate::Error;
use crate::members::Dial;

/// Maximum open connections; further ones wait.
const CONNECTIONS_MAX: usize = 1_024;

/// Size limit of a request's path and headers. A path is limited to 64 KiB, so a fully percent-encoded key gets a third of that.
const HEAD_BYTES_MAX: usize = 128 << 10;

/// Backoff after a failed accept, which usually means too many open files.
const REST: Duration = Duration::from_millis(100);

/// Memory budget for all request bodies in flight. Each is held until its request ends.
const BODIES_BYTES_MAX: usize = 128 << 20;

/// State shared by all handlers.
#[derive(Clone)]
struct Served<W: ClusterWorld> {
    node: Node<W>,
    /// The body memory budget, one permit per byte.
    bodies: Arc<Semaphore>,
    clock: W::Clock,
    identities: Arc<Mutex<Rng>>,
}

type Shared<W> = State<Served<W>>;

impl<W: ClusterWorld> Served<W> {
    /// A new time-ordered id (UUID version 7).
    fn new_identity(&self) -> String {
        let mut identities = self.identities.lock().unwrap_or_else(PoisonError::into_inner);
        let random = (u128::from(identities.next_u64()) << 64 | u128::from(identities.next_u64())).to_be_bytes();
        let random = random.first_chunk().expect("ten of sixteen bytes");
        uuid::Builder::from_unix_timestamp_millis(self.clock.wall().micros / 1_000, random).into_uuid().to_string()
    }
}

/// Binds the address early, so that the node fails to start if it is unavailable.
pub async fn listen(address: &str) -> Result<TcpListener, Error> {
    let refused = |error| Error::Unavailable(format!("cannot listen on {address} for HTTP: {error}"));
    TcpListener::bind(address).await.map_err(refused)
}

/// Serves until `stop` completes, then finishes in-flight requests. `fixed` lists the members of a cluster without metadata.
pub async fn serve<W: Dial>(
    listener: TcpListener,
    (node, world): (&Node<W>, &W),
    fixed: BTreeMap<NodeId, String>,
    stop: impl Future<Output = ()>,
) {
    let served = Served {
        node: node.clone(),
        bodies: Arc::new(Semaphore::new(BODIES_BYTES_MAX)),
        clock: world.clock().clone(),
        identities: Arc::new(Mutex::new(world.rng("documents"))),
    };
    let (service, open) = (TowerToHyperService::new(router(served, fixed)), GracefulShutdown::new());
    let mut connections = http1::Builder::new();
    connections.timer(TokioTimer::new()).max_buf_size(HEAD_BYTES_MAX);
    let places = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    tokio::pin!(stop);
    loop {
        let accepted = async {
            let place = places.clone().acquire_owned().await.expect("the semaphore is never closed");
            (place, listener.accept().await)
        };
        let (place, accepted) = tokio::select! {
            biased;
            () = &mut stop => break,
            accepted = accepted => accepted,
        };
        match accepted {
            Ok((stream, _)) => {
                // Responses are small and latency-sensitive.
                let _ = stream.set_nodelay(true);
                let served = open.watch(connections.serve_connection(TokioIo::new(stream), service.clone()));
                tokio::spawn(async move {
                    // A disconnect or protocol error affects only that client.
                    let _ = served.await;
                    drop(place);
                });
            }
            Err(error) => {
                tracing::warn!("cannot accept an HTTP connection: {error}");
                tokio::time::sleep(REST).await;
            }
        }
    }
    drop(listener);
    open.shutdown().await;
}

/// The routes for keys, documents and cells. They use no network except through the node.
fn data_routes<W: ClusterWorld>(served: Served<W>) -> Router {
    Router::new()
        .route("/v1/keys", get(keys::scan))
        .route("/v1/keys/{*key}", get(keys::get).put(keys::put).delete(keys::delete))
        .route("/v1/documents/{keyspace}", get(documents::query).post(documents::post))
        .route("/v1/cells/{keyspace}", get(cells::scan))
        .route("/v1/cells/{keyspace}/{*row}", get(cells::get).put(cells::put).delete(cells::delete))
        .route(
            "/v1/documents/{keyspace}/{*id}",
            get(documents::get).put(documents::put).patch(documents::patch).delete(documents::delete),
        )
        .with_state(served)
}

fn router<W: Dial>(served: Served<W>, fixed: BTreeMap<NodeId, String>) -> Router {
    Router::new()
        .route("/", get(dashboard::page))
        .route("/console.js", get(dashboard::script))
        .route("/console.css", get(dashboard::style))
        .route("/v1/overview", get(dashboard::overview))
        .route("/v1/system", get(dashboard::tables))
        .route("/v1/system/{table}", get(dashboard::table))
        .route("/v1/why/{*key}", get(dashboard::explain))
        .route("/metrics", get(dashboard::metrics))
        .route("/health", get(dashboard::health))
        .route("/ready", get(dashboard::ready))
        .with_state(Console::of(served.clone(), fixed))
        .merge(data_routes(served))
        .fallback(async |uri: Uri| {
            let why = format!("unknown path {}: the endpoints are listed in cluster/docs/http.md", uri.path());
            Problem::new(ErrorCode::NotFound, why)
        })
        .method_not_allowed_fallback(async || {
            Problem::new(ErrorCode::UnsupportedOperation, "method not allowed; see the Allow header")
                .with_status(StatusCode::METHOD_NOT_ALLOWED)
        })
        .layer(from_fn(guard))
}

/// Rejects cross-site requests, and stops browsers from executing stored values.
async fn guard(request: Request, next: Next) -> Response {
    // Other sites may only link to the dashboard. Its own requests are then same-origin.
    let is_link_to_page = request.uri().path() == "/" && request.method() == Method::GET;
    let is_of_another_site = !is_link_to_page
        && request
            .headers()
            .get("sec-fetch-site")
            .is_some_and(|site| matches!(site.as_bytes(), b"cross-site" | b"same-site"));
    let mut response = if is_of_another_site {
        Problem::new(ErrorCode::InvalidRequest, "cross-site requests are not allowed")
            .with_status(StatusCode::FORBIDDEN)
            .into_response()
    } else {
        next.run(request).await
    };
    let headers = response.headers_mut();
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    // The dashboard's files set their own policy.
    headers.entry(CONTENT_SECURITY_POLICY).or_insert(HeaderValue::from_static("default-src 'none'; sandbox"));
    response
}
