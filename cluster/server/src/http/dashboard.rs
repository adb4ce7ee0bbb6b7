//! The dashboard and its endpoints: system tables, read explanations, metrics and health.
//!
//! ```text
//!   GET /                       the dashboard, served entirely by this node
//!   GET /v1/overview            cluster health, as `stormglass top --json`; cached for one second
//!   GET /v1/system/levels       this node's rows, as `stormglass system levels --json`; ?node=n2 or ?node=all for other nodes
//!   GET /v1/why/user1           where the time of a read goes, as `stormglass why user1 --json`
//!   GET /metrics /health /ready for monitoring
//! ```

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Path, State};
use axum::http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::http::{HeaderName, HeaderValue, Uri};
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use stormglass_node::client::Client;
use stormglass_node::outcome::ErrorCode;
use stormglass_node::system::TABLES;
use stormglass_node::world::NodeId;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::Served;
use super::problem::Problem;
use super::query::{Query, rest_of_path};
use crate::diagnostics;
use crate::diagnostics::{Ask, Connections, look, roster};
use crate::members::Dial;
use crate::render::with_node;

/// How long an overview is cached.
const FRESH: Duration = Duration::from_secs(1);

/// Timeout of the readiness check.
const PATIENCE: Duration = Duration::from_secs(1);

/// The dashboard may load only its own script and style, and data from this node.
const PAGE_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; \
                           base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

/// The last overview, and when it was taken.
type Known = Option<(Instant, Arc<String>)>;

/// What the console keeps between requests.
#[derive(Clone)]
pub(super) struct Console<W: Dial> {
    served: Served<W>,
    connections: Connections<W>,
    /// The members, for a cluster with fixed membership.
    fixed: Arc<BTreeMap<NodeId, String>>,
    seen: Arc<Mutex<Known>>,
}

impl<W: Dial> Console<W> {
    pub(super) fn of(served: Served<W>, fixed: BTreeMap<NodeId, String>) -> Self {
        Self { served, connections: Connections::default(), fixed: Arc::new(fixed), seen: Arc::default() }
    }
}

fn json_of(text: String) -> Response {
    ([(CONTENT_TYPE, "application/json"), (CACHE_CONTROL, "no-store")], text).into_response()
}

pub(super) async fn page() -> Response {
    static_file("text/html; charset=utf-8", include_str!("../../assets/index.html"))
}

pub(super) async fn script() -> Response {
    static_file("text/javascript; charset=utf-8", include_str!("../../assets/console.js"))
}

pub(super) async fn style() -> Response {
    static_file("text/css; charset=utf-8", include_str!("../../assets/console.css"))
}

fn static_file(kind: &'static str, text: &'static str) -> Response {
    let headers: [(HeaderName, &str); 3] =
        [(CONTENT_TYPE, kind), (CONTENT_SECURITY_POLICY, PAGE_POLICY), (CACHE_CONTROL, "no-cache")];
    (headers, text).into_response()
}

pub(super) async fn overview<W: Dial>(State(console): State<Console<W>>) -> Response {
    let mut seen = console.seen.lock().await;
    if let Some((_, known)) = seen.as_ref().filter(|(at, _)| at.elapsed() < FRESH) {
        return json_of(known.to_string());
    }
    let mut client = Client::within(&console.served.node);
    let text = look(&mut client, &console.fixed, &console.connections).await.to_string();
    *seen = Some((Instant::now(), Arc::new(text.clone())));
    json_of(text)
}

pub(super) async fn tables() -> Response {
    let rows = TABLES.iter().map(|(name, about)| json!({ "table": name, "about": about }));
    json_of(Value::Array(rows.collect()).to_string())
}

pub(super) async fn table<W: Dial>(
    State(console): State<Console<W>>,
    Path(table): Path<String>,
    uri: Uri,
) -> Result<Response, Problem> {
    let query = Query::of(&uri, &["node", "key"])?;
    let (mut client, connections) =
        (Client::within(&console.served.node).in_keyspace(&query.keyspace), &console.connections);
    let ask = Ask { table, key: query.bytes("key"), keyspace: query.keyspace.clone() };
    let of = query.text("node")?;
    let Some(of) = of else {
        let rows = client.system_table(&ask.table, ask.key, query.timeout).await;
        let rows = rows.map_err(|failure| Problem::of_read(failure, None))?;
        return Ok(json_of(Value::Array(rows).to_string()));
    };
    let mut nodes = roster(&mut client, &console.fixed).await;
    if of != "all" {
        nodes.addresses.retain(|node, _| node.to_string() == of);
        if nodes.addresses.is_empty() {
            return Err(Problem::new(ErrorCode::NotFound, format!("{of} is not a member of this cluster")));
        }
    }
    let mut rows = Vec::new();
    for (node, answer) in connections.rows_of_all(&nodes, &ask).await {
        match answer {
            Ok(of_node) => rows.extend(of_node.into_iter().map(|row| with_node(&node.to_string(), row))),
            Err(error) if of != "all" => return Err(error.into()),
            Err(error) => rows
                .push(json!({ "node": node.to_string(), "error": error.to_string(), "code": error.code().as_str() })),
        }
    }
    Ok(json_of(Value::Array(rows).to_string()))
}

pub(super) async fn explain<W: Dial>(State(console): State<Console<W>>, uri: Uri) -> Result<Response, Problem> {
    let query = Query::of(&uri, &[])?;
    let mut client = query.client(&console.served);
    let asked = (rest_of_path(&uri, "/v1/why/"), query.keyspace.clone(), query.level, query.timeout);
    let answer = diagnostics::explain(&mut client, asked, &console.fixed, &console.connections).await;
    Ok(json_of(answer?.to_string()))
}

pub(super) async fn metrics<W: Dial>(State(console): State<Console<W>>) -> Response {
    let text = crate::metrics::text(crate::metrics::of(&console.served.node));
    ([(CONTENT_TYPE, HeaderValue::from_static(crate::metrics::CONTENT_TYPE))], text).into_response()
}

/// Liveness: succeeds whenever the process responds.
pub(super) async fn health() -> Response {
    json_of(json!({ "status": "ok" }).to_string())
}

/// Readiness: whether the node can write. A load balancer should route around it while it cannot.
pub(super) async fn ready<W: Dial>(State(console): State<Console<W>>) -> Result<Response, Problem> {
    let facts = Client::within(&console.served.node)
        .health(PATIENCE)
        .await
        .map_err(|failure| Problem::of_read(failure, None))?;
    let fact = |name: &str| facts.iter().find(|(found, _)| found == name).map(|(_, value)| value.as_str());
    match fact("can_write") {
        Some("yes") => Ok(json_of(json!({ "can_write": true }).to_string())),
        _ => Err(Problem::new(ErrorCode::Unavailable, fact("cannot_write_reason").unwrap_or("no reason reported"))),
    }
}
