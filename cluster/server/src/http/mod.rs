//! The HTTP front end: keys, documents, cells and keyspaces for `curl` and any HTTP client, and the dashboard.
//!
//! ```text
//!   GET /v1/keys/milk ─▶ origin.rs ─▶ access.rs ─▶ input.rs: parameters, headers, body ─▶ keys.rs ─▶ Client::within_as(node)
//!                                                                         200, value, ETag ◀─┴─▶ problem.rs: 412, not applied, why
//! ```
//!
//! This layer only translates requests. `accept.rs` limits the connections.

mod accept;
mod access;
mod batch;
mod cells;
mod changes;
mod compression;
mod conditions;
mod connection;
mod counters;
mod dashboard;
mod definitions;
mod documents;
mod dynamodb;
mod endpoint;
mod headers;
mod idempotency;
mod input;
mod keys;
mod keyspaces;
mod origin;
mod parameters;
mod problem;
mod queries;
mod request_ids;
mod response;
mod schemas;
pub mod tasks;
mod transactions;
mod typed_target;

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, OnceLock};

use axum::Router;
use axum::http::{StatusCode, Uri};
use axum::middleware::from_fn_with_state;
use engine::world::real::RealClock;
use engine::world::{Clock, Rng, World};
use parking_lot::Mutex;
use stormglass_node::node::Node;
use stormglass_node::outcome::ErrorCode;
use stormglass_node::world::NodeId;
use tokio::net::TcpListener;
use tokio::sync::{Semaphore, watch};

use self::dashboard::Console;
pub use self::dynamodb::serve_dynamodb;
use self::endpoint::Api;
use self::input::Input;
pub use self::origin::Origin;
use self::origin::{Site, guard};
use self::problem::Problem;
use crate::Error;
use crate::admin::Description;
use crate::metrics::Responses;
use crate::security::NodeSecurity;

/// The default limit of open connections.
const CONNECTIONS_MAX: usize = 1_024;

/// The memory budget for request bodies. The largest value fits.
fn bodies_bytes_max(request_memory_bytes: usize) -> usize {
    (request_memory_bytes / 4).max(stormglass_node::limits::MAX_VALUE_BYTES)
}

/// State shared by all handlers.
struct Served {
    node: Node,
    security: Option<Arc<NodeSecurity>>,
    /// The body memory budget, one permit per byte.
    bodies: Arc<Semaphore>,
    clock: RealClock,
    identities: Mutex<Rng>,
    console: Console,
    /// The OpenAPI document, set once all routes are declared.
    openapi: OnceLock<String>,
    responses: Arc<Responses>,
    backups: crate::archive::Status,
    /// Ends the streams of events.
    stopping: watch::Sender<bool>,
}

type Shared = Arc<Served>;

impl Served {
    /// The request's keyspace, if it passes `check`. The node's own catalog answers the common case.
    async fn checked_keyspace(
        &self,
        input: &Input,
        check: impl Fn(&Description) -> Result<(), Error>,
    ) -> Result<Description, Problem> {
        match Description::in_catalog(&self.node.keyspaces(), &input.keyspace) {
            Some(keyspace) if check(&keyspace).is_ok() => Ok(keyspace),
            _ => Ok(Box::pin(input.admin(self).checked_keyspace(&input.keyspace, check)).await?),
        }
    }

    /// A new time-ordered id (UUID version 7).
    fn new_identity(&self) -> String {
        let mut identities = self.identities.lock();
        let random = (u128::from(identities.next_u64()) << 64 | u128::from(identities.next_u64())).to_be_bytes();
        let random = random.first_chunk().expect("ten of sixteen bytes");
        uuid::Builder::from_unix_timestamp_millis(self.clock.wall().micros / 1_000, random).into_uuid().to_string()
    }
}

/// A bound address, and the origins whose pages may use it.
pub struct Listener {
    responses: Arc<Responses>,
    socket: TcpListener,
    site: Site,
    connections_max: usize,
    backups: crate::archive::Status,
}

impl Listener {
    /// Limits the connections of clients, which is 1,024 by default. Probes have a reserve beyond that.
    #[must_use]
    pub fn with_connections_max(self, connections_max: usize) -> Self {
        Self { connections_max, ..self }
    }

    /// Adds the node's backup tasks to the metrics.
    #[must_use]
    pub fn with_backups(self, backups: crate::archive::Status) -> Self {
        Self { backups, ..self }
    }

    /// Lets every web page use it.
    #[must_use]
    pub fn with_any_origin(mut self) -> Self {
        self.site.admits_any_origin = true;
        self
    }

    /// Answers plaintext requests for any host name. Through DNS rebinding, a web page can then read from it.
    #[must_use]
    pub fn with_any_host(mut self) -> Self {
        self.site.admits_any_host = true;
        self
    }

    /// Counts this listener's responses in the metrics that `api` serves.
    #[must_use]
    pub fn with_metrics_of(self, api: &Self) -> Self {
        Self { responses: api.responses.clone(), ..self }
    }

    /// The bound address.
    pub fn local_addr(&self) -> std::io::Result<SocketAddr> {
        self.socket.local_addr()
    }
}

/// Binds the address early, so that the node fails to start if it is unavailable.
pub async fn listen(address: &str, origins: &[Origin], security: Option<Arc<NodeSecurity>>) -> Result<Listener, Error> {
    let refused = |error| Error::Unavailable(format!("cannot listen on {address} for HTTP: {error}"));
    let (socket, mut origins) = (TcpListener::bind(address).await.map_err(refused)?, origins.to_vec());
    // An address that is given by name is the node's own under that name too.
    if address.parse::<SocketAddr>().is_err() {
        origins.extend(format!("http://{address}").parse());
    }
    Ok(Listener {
        responses: Arc::default(),
        socket,
        site: Site {
            origins,
            admits_any_origin: false,
            admits_any_host: false,
            origin_option: "serve --http-origin",
            security,
        },
        connections_max: CONNECTIONS_MAX,
        backups: crate::archive::Status::default(),
    })
}

/// Serves until `stop` completes, then finishes in-flight requests. `fixed` lists the members of a cluster without metadata.
pub async fn serve(
    Listener { responses, socket, site, connections_max, backups }: Listener,
    node: &Node,
    fixed: BTreeMap<NodeId, String>,
    stop: impl Future<Output = ()>,
) {
    let stopping = watch::Sender::new(false);
    let served = Served {
        stopping: stopping.clone(),
        node: node.clone(),
        security: site.security.clone(),
        bodies: Arc::new(Semaphore::new(bodies_bytes_max(node.request_memory_bytes()))),
        clock: RealClock,
        identities: Mutex::new(node.world().rng("documents")),
        console: Console::new(fixed),
        openapi: OnceLock::new(),
        responses,
        backups,
    };
    let security = site.security.clone();
    let stop = async {
        stop.await;
        stopping.send_replace(true);
    };
    accept::run(socket, connections_max, security, router(Arc::new(served), site), stop).await;
}

fn router(served: Shared, site: Site) -> Router {
    let mut api = Api::new(served.clone());
    for routes in [
        keys::routes,
        documents::routes,
        queries::routes,
        counters::routes,
        batch::routes,
        transactions::routes,
        changes::routes,
        cells::routes,
        keyspaces::routes,
        definitions::routes,
        dashboard::routes,
    ] {
        routes(&mut api);
    }
    let (router, openapi) = api.finish();
    served.openapi.get_or_init(|| openapi.to_json().expect("the document has only text keys"));
    router
        .fallback(async |uri: Uri| {
            let why = format!("unknown path {}: /v1/openapi.json lists the endpoints", uri.path());
            Problem::new(ErrorCode::NotFound, why)
        })
        .method_not_allowed_fallback(async || {
            Problem::new(ErrorCode::UnsupportedOperation, "method not allowed; see the Allow header")
                .with_status(StatusCode::METHOD_NOT_ALLOWED)
        })
        .layer(from_fn_with_state(Arc::new(site), guard))
}
