//! The dashboard and its endpoints: system tables, read explanations, metrics and health.
//!
//! ```text
//!   GET /                       the dashboard, served entirely by this node
//!   GET /v1/overview            cluster health, as `stormglass top --json`; cached for one second
//!   GET /v1/system/levels       this node's rows, as `stormglass system levels --json`; ?node=n2 or ?node=all for other nodes
//!   GET /v1/why/user1           where the time of a read goes, as `stormglass why user1 --json`
//!   GET /v1/ok-to-stop/n2       200 if the cluster can do without n2, as `stormglass cluster ok-to-stop n2 --json`; or else 409
//!   GET /v1/openapi.json        the description of all endpoints
//!   GET /metrics /health /ready for monitoring
//! ```

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use axum::http::header::{CACHE_CONTROL, CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::http::{HeaderName, HeaderValue, Method};
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use stormglass_node::access::{Credential, Need};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::system::SYSTEM_TABLES;
use stormglass_node::world::NodeId;
use tokio::sync::Mutex;
use tokio::time::Instant;

use super::access::Rule;
use super::endpoint::{Api, Endpoint, Media};
use super::input::{Input, decoded};
use super::parameters::{CONSISTENCY, KEY, KEYSPACE, Parameter, Shape, TIMEOUT};
use super::problem::Problem;
use super::response::Reply;
use super::{Shared, schemas};
use crate::diagnostics;
use crate::diagnostics::{Ask, Connections, look, roster};
use crate::render::with_node;

/// How long an overview is cached.
const FRESH: Duration = Duration::from_secs(1);

/// How long the readiness check and a scrape wait for the other replicas.
const PATIENCE: Duration = Duration::from_secs(1);

/// The dashboard may load only its own script and style, and data from this node.
const PAGE_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; \
                           base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

/// The last overview, and when it was taken.
type Known = Option<(Instant, Arc<String>)>;

/// What the console keeps between requests.
pub(super) struct Console {
    connections: Connections,
    /// The members, for a cluster with fixed membership.
    fixed: BTreeMap<NodeId, String>,
    seen: Mutex<Known>,
}

impl Console {
    pub(super) fn new(fixed: BTreeMap<NodeId, String>) -> Self {
        Self { connections: Connections::default(), fixed, seen: Mutex::default() }
    }
}

/// The dashboard's files: path, operation name, media type and text.
const FILES: [(&str, &str, &str, &str); 3] = [
    ("/", "get_dashboard", "text/html; charset=utf-8", include_str!("../../assets/index.html")),
    ("/console.js", "get_script", "text/javascript; charset=utf-8", include_str!("../../assets/console.js")),
    ("/console.css", "get_style", "text/css; charset=utf-8", include_str!("../../assets/console.css")),
];

pub(super) fn routes(api: &mut Api) {
    let get = |path, name, summary, media| {
        Endpoint::new(Method::GET, path, name, summary).open_to(Rule::Monitor).returns(200, "OK", [media])
    };
    api.tag = "dashboard";
    for (path, name, kind, text) in FILES {
        let endpoint = get(path, name, "A file of the dashboard", Media::text(kind)).file();
        api.add(endpoint, move |_, _| std::future::ready(Ok(static_file(kind, text))));
    }
    api.tag = "monitoring";
    let (fields, rows) = (Media::json::<schemas::Fields>, Media::json::<schemas::Table>);
    api.add(get("/v1/overview", "get_overview", "Show the cluster's health", fields()), overview);
    api.add(get("/v1/system", "list_system_tables", "List the system tables", rows()), tables);
    api.add(
        get("/v1/system/{table}", "get_system_table", "Read a system table", rows()).takes(&[
            Parameter::path("table", "The table's name."),
            Parameter::query("node", "A member such as `n2`, or `all`. The default is this node."),
            Parameter::query("key", "The key, for the table `explain`."),
            KEYSPACE,
            TIMEOUT,
        ]),
        table,
    );
    let why = get("/v1/why/{*key}", "explain_read", "Read a key, and show where the time goes", fields());
    api.add(why.takes(&[KEY, KEYSPACE, CONSISTENCY, TIMEOUT]), explain);
    api.add(
        get("/metrics", "get_metrics", "Prometheus metrics", Media::text(crate::metrics::CONTENT_TYPE)).probe(),
        metrics,
    );
    api.add(
        get("/health", "get_health", "Check that the process responds", fields()).open_to(Rule::Public).probe(),
        health,
    );
    let readiness = get("/ready", "get_readiness", "Check that the node serves its replicas and can write", fields());
    api.add(readiness.open_to(Rule::Public).probe(), ready);
    let summary = "Check that all keyspaces and the metadata group keep their quorums without a node; 409 if not";
    api.add(
        get("/v1/ok-to-stop/{node}", "check_ok_to_stop", summary, Media::json::<schemas::OkToStop>())
            .takes(&[
                Parameter::path("node", "A member such as `n2`."),
                Parameter::query("ignore_keyspace", "A keyspace that may become unavailable.").of(Shape::Texts),
                TIMEOUT,
            ])
            .returns(
                409,
                "Not now; `detail` says why.",
                [Media::json::<schemas::Problem>().named("application/problem+json")],
            ),
        ok_to_stop,
    );
    api.add(get("/v1/openapi.json", "get_openapi", "This document", fields()).open_to(Rule::Service), openapi);
}

fn json_of(text: String) -> Response {
    ([(CONTENT_TYPE, "application/json"), (CACHE_CONTROL, "no-store")], text).into_response()
}

fn static_file(kind: &'static str, text: &'static str) -> Response {
    let headers: [(HeaderName, &str); 3] =
        [(CONTENT_TYPE, kind), (CONTENT_SECURITY_POLICY, PAGE_POLICY), (CACHE_CONTROL, "no-cache")];
    (headers, text).into_response()
}

async fn openapi(served: Shared, _: Input) -> Reply {
    Ok(json_of(served.openapi.get().cloned().unwrap_or_default()))
}

async fn overview(served: Shared, _: Input) -> Reply {
    let console = &served.console;
    let mut seen = console.seen.lock().await;
    if let Some((_, known)) = seen.as_ref().filter(|(at, _)| at.elapsed() < FRESH) {
        return Ok(json_of(known.to_string()));
    }
    let client = served.node.client(Credential::Node.into(), "");
    let text = look(&client, &console.fixed, &console.connections).await.to_string();
    *seen = Some((Instant::now(), Arc::new(text.clone())));
    Ok(json_of(text))
}

async fn tables(_: Shared, _: Input) -> Reply {
    let rows = SYSTEM_TABLES.iter().map(|(name, about)| json!({ "table": name, "about": about }));
    Ok(json_of(Value::Array(rows.collect()).to_string()))
}

async fn table(served: Shared, input: Input) -> Reply {
    let (console, parameters) = (&served.console, &input.parameters);
    let client = input.client(&served);
    let connections = &console.connections;
    let table = parameters.text("table")?.unwrap_or_default();
    let ask = Ask { table, key: parameters.bytes("key"), keyspace: input.keyspace.clone() };
    if ask.table != "explain" && !(ask.key.is_empty() && ask.keyspace.is_empty()) {
        return Err(Problem::bad_request("only the table `explain` takes `key` and `keyspace`"));
    }
    let of = parameters.text("node")?;
    let Some(of) = of else {
        let rows = client.admin().system_table(&ask.table, ask.key).await;
        let rows = rows.map_err(|failure| Problem::of_read(failure, None))?;
        return Ok(json_of(Value::Array(rows).to_string()));
    };
    // The other nodes answer this node, not the caller.
    served.authorize(&input.identity, Need::of_table(&ask.table, &ask.keyspace), "get_system_table")?;
    let mut nodes = roster(&client, &console.fixed).await;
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
    input.identity.caller.iter().for_each(|caller| caller.redact(&ask.table, &mut rows));
    Ok(json_of(Value::Array(rows).to_string()))
}

async fn explain(served: Shared, input: Input) -> Reply {
    let client = input.client(&served);
    let console = &served.console;
    let asked = (input.parameters.bytes("key"), input.keyspace.clone(), input.level, input.timeout);
    let answer = diagnostics::explain(&client, asked, &console.fixed, &console.connections).await;
    Ok(json_of(answer?.to_string()))
}

async fn metrics(served: Shared, _: Input) -> Reply {
    let vitals = served.node.vitals(PATIENCE).await;
    let text = crate::metrics::text(
        crate::metrics::of(
            &served.node,
            &vitals,
            served.security.as_deref(),
            &served.responses,
            &served.backups.report(),
        )
        .await,
    );
    Ok(([(CONTENT_TYPE, HeaderValue::from_static(crate::metrics::CONTENT_TYPE))], text).into_response())
}

/// Liveness: succeeds whenever the process responds.
async fn health(_: Shared, _: Input) -> Reply {
    Ok(json_of(json!({ "status": "ok" }).to_string()))
}

/// Readiness: whether the node serves its replicas and can write. A load balancer should route around it until then.
async fn ready(served: Shared, _: Input) -> Reply {
    // The endpoint is public, and the reason describes the cluster.
    let hidden = served.security.as_ref().map(|_| "the node is not ready; `stormglass health` says why".to_string());
    let ready = served.node.check_ready(PATIENCE).await;
    ready.map_err(|reason| Problem::new(ErrorCode::Unavailable, hidden.unwrap_or(reason)))?;
    Ok(json_of(json!({ "can_write": true }).to_string()))
}

async fn ok_to_stop(served: Shared, input: Input) -> Reply {
    let node = input.parameters.parsed("node", |text| text.parse::<NodeId>().map_err(|error| error.to_string()))?;
    let node = node.ok_or_else(|| Problem::bad_request("the path names no node"))?;
    let ignored: Result<Vec<String>, _> = input.parameters.encoded("ignore_keyspace").map(decoded).collect();
    let ignored = ignored.map_err(|reason| Problem::bad_request(format!("parameter `ignore_keyspace`: {reason}")))?;
    let client = served.node.client(Credential::Node.into(), "");
    let connections = &served.console.connections;
    let verdict = diagnostics::ok_to_stop(&client, connections, (node, &ignored), input.timeout).await?;
    if !verdict.ok_to_stop {
        let detail = format!("{node} cannot be stopped now: {}", verdict.reasons.join("; "));
        return Err(Problem::new(ErrorCode::InvalidState, detail));
    }
    Ok(json_of(json!(verdict).to_string()))
}
