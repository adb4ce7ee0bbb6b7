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
use axum::http::{HeaderName, HeaderValue, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use stormglass_node::client::Client;
use stormglass_node::system::TABLES;
use stormglass_node::world::NodeId;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::Door;
use super::problem::Problem;
use super::query::{Query, rest_of_path};
use crate::console::gather::{Ask, Connections, look, roster};
use crate::console::tables::with_node;
use crate::console::{metrics, why};
use crate::output::Failed;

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
#[derive(Clone, Default)]
pub(super) struct Console {
    connections: Connections,
    /// The members, for a cluster with fixed membership.
    fixed: Arc<BTreeMap<NodeId, String>>,
    seen: Arc<Mutex<Known>>,
}

impl Console {
    pub(super) fn of(fixed: BTreeMap<NodeId, String>) -> Self {
        Self { fixed: Arc::new(fixed), ..Self::default() }
    }
}

fn json_of(text: String) -> Response {
    ([(CONTENT_TYPE, "application/json"), (CACHE_CONTROL, "no-store")], text).into_response()
}

fn problem_of(failed: &Failed) -> Problem {
    let status = if failed.is_of_environment() { StatusCode::SERVICE_UNAVAILABLE } else { StatusCode::BAD_REQUEST };
    Problem::new(status, failed.message())
}

pub(super) async fn page() -> Response {
    static_file("text/html; charset=utf-8", include_str!("../console/page/index.html"))
}

pub(super) async fn script() -> Response {
    static_file("text/javascript; charset=utf-8", include_str!("../console/page/console.js"))
}

pub(super) async fn style() -> Response {
    static_file("text/css; charset=utf-8", include_str!("../console/page/console.css"))
}

fn static_file(kind: &'static str, text: &'static str) -> Response {
    let headers: [(HeaderName, &str); 3] =
        [(CONTENT_TYPE, kind), (CONTENT_SECURITY_POLICY, PAGE_POLICY), (CACHE_CONTROL, "no-cache")];
    (headers, text).into_response()
}

pub(super) async fn overview(State(door): Door) -> Response {
    let console = &door.console;
    let mut seen = console.seen.lock().await;
    if let Some((_, known)) = seen.as_ref().filter(|(at, _)| at.elapsed() < FRESH) {
        return json_of(known.to_string());
    }
    let mut client = Client::within(&door.node);
    let text = look(&mut client, &console.fixed, &console.connections).await.to_string();
    *seen = Some((Instant::now(), Arc::new(text.clone())));
    json_of(text)
}

pub(super) async fn tables() -> Response {
    let rows = TABLES.iter().map(|(name, about)| json!({ "table": name, "about": about }));
    json_of(Value::Array(rows.collect()).to_string())
}

pub(super) async fn table(State(door): Door, Path(table): Path<String>, uri: Uri) -> Result<Response, Problem> {
    let query = Query::of(&uri, &["node", "key"])?;
    let (mut client, connections) =
        (Client::within(&door.node).in_keyspace(&query.keyspace), &door.console.connections);
    let ask = Ask { table, key: query.bytes("key"), keyspace: query.keyspace.clone() };
    let of = query.text("node")?;
    let Some(of) = of else {
        let rows = client.system_table(&ask.table, ask.key, query.timeout).await;
        let rows = rows.map_err(|failure| Problem::of_read(failure, None))?;
        return Ok(json_of(Value::Array(rows).to_string()));
    };
    let mut nodes = roster(&mut client, &door.console.fixed).await;
    if of != "all" {
        nodes.addresses.retain(|node, _| node.to_string() == of);
        if nodes.addresses.is_empty() {
            return Err(Problem::new(StatusCode::NOT_FOUND, format!("{of} is no member of this cluster")));
        }
    }
    let mut rows = Vec::new();
    for (node, answer) in connections.rows_of_all(&nodes, &ask).await {
        match answer {
            Ok(of_node) => rows.extend(of_node.into_iter().map(|row| with_node(&node.to_string(), row))),
            Err(error) if of != "all" => return Err(Problem::new(StatusCode::SERVICE_UNAVAILABLE, error)),
            Err(error) => rows.push(json!({ "node": node.to_string(), "error": error })),
        }
    }
    Ok(json_of(Value::Array(rows).to_string()))
}

pub(super) async fn explain(State(door): Door, uri: Uri) -> Result<Response, Problem> {
    let query = Query::of(&uri, &[])?;
    let (mut client, console) = (query.client(&door), &door.console);
    let asked = (rest_of_path(&uri, "/v1/why/"), query.keyspace.clone(), query.level, query.timeout);
    let answer = why::explain(&mut client, asked, &console.fixed, &console.connections).await;
    Ok(json_of(answer.map_err(|failed| problem_of(&failed))?.to_string()))
}

pub(super) async fn metrics(State(door): Door) -> Response {
    let text = metrics::text(&metrics::of(&door.node));
    ([(CONTENT_TYPE, HeaderValue::from_static("text/plain; version=0.0.4; charset=utf-8"))], text).into_response()
}

/// Liveness: succeeds whenever the process responds.
pub(super) async fn health() -> Response {
    json_of(json!({ "status": "ok" }).to_string())
}

/// Readiness: whether the node can write. A load balancer should route around it while it cannot.
pub(super) async fn ready(State(door): Door) -> Result<Response, Problem> {
    let facts = Client::within(&door.node).health(PATIENCE).await.map_err(|failure| Problem::of_read(failure, None))?;
    let fact = |name: &str| facts.iter().find(|(found, _)| found == name).map(|(_, value)| value.as_str());
    match fact("can_write") {
        Some("yes") => Ok(json_of(json!({ "can_write": true }).to_string())),
        _ => Err(Problem::new(
            StatusCode::SERVICE_UNAVAILABLE,
            fact("cannot_write_reason").unwrap_or("it does not say why"),
        )),
    }
}
