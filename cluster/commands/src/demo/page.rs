//! The demo's web page and its API endpoints.
//!
//! ```text
//!   GET /                       page.html, page.js, page.css: embedded in the executable
//!   GET /api/state              nodes, links, strips of the load, steps of the sequence
//!   GET /api/scenario           the faults so far, as a file for `storm run`
//!   POST /api/isolate           {"node":"n1"} ─▶ {"done":"n1 is cut off"}           or 400 {"error":"there is no node n7"}
//!   POST /api/read              {"node":"n1","key":"a","level":"one"} ─▶ the result, the replicas that responded, and whether it is stale
//! ```
//!
//! Cross-site requests are rejected. They are detected by `Sec-Fetch-Site`, by a non-JSON body, and, for DNS rebinding, by `Host`.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::Bytes;
use axum::extract::rejection::BytesRejection;
use axum::extract::{DefaultBodyLimit, Path, Request, State};
use axum::http::header::{
    CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_SECURITY_POLICY, CONTENT_TYPE, HOST, X_CONTENT_TYPE_OPTIONS,
};
use axum::http::{HeaderMap, HeaderValue, Method, StatusCode};
use axum::middleware::{Next, from_fn};
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use serde::Deserialize;
use serde_json::{Value, json};
use stormglass_node::coordinator::Level;
use stormglass_node::limits;
use stormglass_node::world::NodeId;
use tokio::net::TcpListener;

use super::requests::{Asked, ask_once};
use super::{Demo, load, walkthrough};
use crate::error::Failed;

/// The maximum size of a request body.
const BODY_BYTES_MAX: usize = 256 << 10;

/// The longest delay of a link.
const DELAY_MS_MAX: u64 = 10_000;

/// Allows only same-origin resources, and forbids framing.
const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; img-src 'self' data:; \
                      base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

/// A button's action: named by the last path segment, with its fields in the body.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum Action {
    Cut { between: (NodeId, NodeId) },
    Slow { between: (NodeId, NodeId), delay_ms: u64 },
    Mend { between: (NodeId, NodeId) },
    Isolate { node: NodeId },
    Reconnect { node: NodeId },
    Heal {},
    Pause { node: NodeId },
    Resume { node: NodeId },
    Kill { node: NodeId },
    Restart { node: NodeId },
    Add {},
    ShowMe {},
    Write { node: NodeId, key: String, value: String, level: String },
    Read { node: NodeId, key: String, level: String },
}

/// Serves until an I/O error occurs.
pub(super) async fn serve(listener: TcpListener, demo: Arc<Demo>) -> io::Result<()> {
    let file = |kind: &'static str, text: &'static str| get(async move || ([(CONTENT_TYPE, kind)], text));
    let router = Router::new()
        .route("/", file("text/html; charset=utf-8", include_str!("page.html")))
        .route("/page.js", file("text/javascript; charset=utf-8", include_str!("page.js")))
        .route("/page.css", file("text/css; charset=utf-8", include_str!("page.css")))
        .route("/api/state", get(state))
        .route("/api/scenario", get(scenario))
        .route("/api/{action}", post(act))
        .fallback(async || refuse(StatusCode::NOT_FOUND, "unknown path: the page is at /"))
        .method_not_allowed_fallback(async || refuse(StatusCode::METHOD_NOT_ALLOWED, "actions are POST requests"))
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
        .layer(from_fn(guard))
        .with_state(demo);
    axum::serve(listener, router).await
}

async fn guard(request: Request, next: Next) -> Response {
    let mut response = match objection(request.method(), request.uri().path(), request.headers()) {
        Some((status, why)) => refuse(status, why),
        None => next.run(request).await,
    };
    let headers = response.headers_mut();
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(CONTENT_SECURITY_POLICY, HeaderValue::from_static(POLICY));
    headers.insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    response
}

/// The reason to reject a request that is, or could be, cross-site.
fn objection(method: &Method, path: &str, headers: &HeaderMap) -> Option<(StatusCode, &'static str)> {
    let text = |name: &str| headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let host = text(HOST.as_str());
    let name = match host.rsplit_once(':') {
        Some((name, port)) if port.bytes().all(|byte| byte.is_ascii_digit()) => name,
        _ => host,
    };
    if !["127.0.0.1", "localhost", "[::1]"].iter().any(|loopback| name.eq_ignore_ascii_case(loopback)) {
        return Some((StatusCode::FORBIDDEN, "open the demo at 127.0.0.1 or localhost: other names are refused"));
    }
    // Any site may link to the page itself.
    if path.starts_with("/api/") && matches!(text("sec-fetch-site"), "cross-site" | "same-site") {
        return Some((StatusCode::FORBIDDEN, "cross-site requests are not allowed"));
    }
    let kind = text(CONTENT_TYPE.as_str()).split(';').next().unwrap_or_default().trim();
    if method == Method::POST && !kind.eq_ignore_ascii_case("application/json") {
        return Some((StatusCode::UNSUPPORTED_MEDIA_TYPE, "send JSON, with the header Content-Type: application/json"));
    }
    None
}

fn refuse(status: StatusCode, why: &str) -> Response {
    answer(status, &json!({ "error": why }))
}

fn answer(status: StatusCode, body: &Value) -> Response {
    (status, [(CONTENT_TYPE, "application/json")], body.to_string() + "\n").into_response()
}

async fn state(State(demo): State<Arc<Demo>>) -> Response {
    let now = demo.cluster.age();
    let nodes = demo.cluster.nodes();
    let mut strips = demo.strips.lock();
    let node = |seen: &super::cluster::NodeView| {
        let reads = strips.text(seen.node, false, now);
        let writes = strips.text(seen.node, true, now);
        json!({ "node": seen.node, "condition": seen.condition, "address": seen.address, "http": seen.http,
                "reads": reads, "writes": writes })
    };
    let nodes: Vec<Value> = nodes.iter().map(node).collect();
    drop(strips);
    let mut steps = Vec::new();
    demo.tell(|told| steps.clone_from(told));
    let body =
        json!({ "nodes": nodes, "links": demo.cluster.links(), "steps": steps, "faults": demo.cluster.faults() });
    answer(StatusCode::OK, &body)
}

async fn scenario(State(demo): State<Arc<Demo>>) -> Response {
    let headers =
        [(CONTENT_TYPE, "application/yaml"), (CONTENT_DISPOSITION, "attachment; filename=\"from-the-demo.yaml\"")];
    (headers, demo.cluster.scenario()).into_response()
}

async fn act(State(demo): State<Arc<Demo>>, Path(name): Path<String>, body: Result<Bytes, BytesRejection>) -> Response {
    let body = match body {
        Ok(body) => body,
        Err(rejection) => return refuse(rejection.status(), &rejection.body_text()),
    };
    let fields: Value = match serde_json::from_slice(if body.is_empty() { b"{}" } else { &body }) {
        Ok(fields) => fields,
        Err(error) => return refuse(StatusCode::BAD_REQUEST, &format!("invalid JSON: {error}")),
    };
    let action = match serde_json::from_value(json!({ name: fields })) {
        Ok(action) => action,
        Err(error) => {
            let why = error.to_string().replace("unknown variant", "unknown action");
            return refuse(StatusCode::BAD_REQUEST, &why);
        }
    };
    // Run in a separate task, so that a browser disconnect does not cancel the action halfway.
    let done = tokio::spawn(async move { perform(&demo, action).await }).await;
    match done {
        Ok(Ok(body)) => answer(StatusCode::OK, &body),
        Ok(Err(failed)) if failed.is_of_environment() => refuse(StatusCode::SERVICE_UNAVAILABLE, failed.message()),
        Ok(Err(failed)) => refuse(StatusCode::BAD_REQUEST, failed.message()),
        Err(error) => refuse(StatusCode::INTERNAL_SERVER_ERROR, &error.to_string()),
    }
}

async fn perform(demo: &Arc<Demo>, action: Action) -> Result<Value, Failed> {
    let action = match action {
        Action::Write { node, key, value, level } => return request(demo, node, key, Some(value), &level).await,
        Action::Read { node, key, level } => return request(demo, node, key, None, &level).await,
        other => other,
    };
    let _turn = demo.turn.lock().await;
    let cluster = &demo.cluster;
    let done = match action {
        Action::Write { .. } | Action::Read { .. } => unreachable!("answered above"),
        Action::Cut { between } => {
            cluster.cut(between).map(|()| format!("{} and {} are cut off from each other", between.0, between.1))
        }
        Action::Slow { between, delay_ms } => {
            if !(1..=DELAY_MS_MAX).contains(&delay_ms) {
                return Err(Failed::usage(format!("delay_ms is {delay_ms}, and must be from 1 to {DELAY_MS_MAX}")));
            }
            let done = format!("messages between {} and {} take {delay_ms} ms longer", between.0, between.1);
            cluster.slow(between, Duration::from_millis(delay_ms)).map(|()| done)
        }
        Action::Mend { between } => {
            cluster.mend(between).map(|()| format!("{} and {} are connected", between.0, between.1))
        }
        Action::Isolate { node } => cluster.isolate(node).map(|()| format!("{node} is cut off from all other nodes")),
        Action::Reconnect { node } => {
            cluster.reconnect(node).map(|()| format!("{node} is connected to all other nodes"))
        }
        Action::Heal {} => {
            cluster.heal();
            Ok("all links are healed".to_string())
        }
        Action::Pause { node } => cluster.pause(node).map(|()| format!("{node} is paused")),
        Action::Resume { node } => cluster.resume(node).map(|()| format!("{node} resumed")),
        Action::Kill { node } => cluster.kill(node).map(|()| format!("{node} is killed")),
        Action::Restart { node } => cluster.restart(node).await.map(|()| format!("{node} is up again")),
        Action::Add {} => {
            let node = cluster.add().await?;
            walkthrough::settle(demo, &Asked::read(node, "milk")).await?;
            load::start(demo, node);
            Ok(format!("{node} has joined, and takes over its share of the data"))
        }
        Action::ShowMe {} => return Ok(json!({ "steps": walkthrough::run(demo).await? })),
    };
    done.map(|done| json!({ "done": done }))
}

/// Reads, or writes a value.
async fn request(demo: &Demo, node: NodeId, key: String, value: Option<String>, level: &str) -> Result<Value, Failed> {
    let wrong = |error: &dyn std::fmt::Display| Failed::usage(error.to_string());
    let level: Level = level.to_lowercase().parse().map_err(|error| wrong(&error))?;
    limits::check_key(key.as_bytes()).map_err(|error| wrong(&error))?;
    let asked = Asked { node, key: key.into(), value: value.map(Into::into), level };
    let answer = ask_once(&demo.cluster.seen(node)?.address, &demo.ledger, &asked).await;
    serde_json::to_value(answer).map_err(|error| Failed::environment(error.to_string()))
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    fn status(method: Method, path: &str, headers: &[(&'static str, &'static str)]) -> Option<u16> {
        let headers = headers.iter().map(|(name, value)| ((*name).parse().unwrap(), HeaderValue::from_static(value)));
        objection(&method, path, &headers.collect()).map(|(status, _)| status.as_u16())
    }

    #[test]
    fn only_names_of_this_machine_are_served() {
        for host in ["127.0.0.1:8400", "localhost", "LOCALHOST:1", "[::1]:8400", "[::1]"] {
            assert_eq!(status(Method::GET, "/", &[("host", host)]), None, "{host}");
        }
        for host in ["rebound.example:8400", "127.0.0.1.example", "localhost.example", "", "8400"] {
            assert_eq!(status(Method::GET, "/", &[("host", host)]), Some(403), "{host}");
        }
        assert_eq!(status(Method::GET, "/", &[]), Some(403));
    }

    #[test]
    fn pages_of_other_sites_can_link_here_and_do_nothing() {
        let host = ("host", "127.0.0.1:8400");
        let json = ("content-type", "application/json");
        for site in ["cross-site", "same-site"] {
            assert_eq!(status(Method::GET, "/", &[host, ("sec-fetch-site", site)]), None);
            assert_eq!(status(Method::GET, "/api/state", &[host, ("sec-fetch-site", site)]), Some(403));
            assert_eq!(status(Method::POST, "/api/heal", &[host, json, ("sec-fetch-site", site)]), Some(403));
        }
        assert_eq!(status(Method::POST, "/api/heal", &[host, json, ("sec-fetch-site", "same-origin")]), None);
        assert_eq!(status(Method::POST, "/api/heal", &[host]), Some(415));
        assert_eq!(status(Method::POST, "/api/heal", &[host, ("content-type", "text/plain")]), Some(415));
    }

    #[test]
    fn buttons_send_what_actions_need() {
        let read = |name: &str, fields: Value| serde_json::from_value::<Action>(json!({ name: fields }));
        assert_matches!(read("heal", json!({})), Ok(Action::Heal {}));
        assert!(matches!(
            read("cut", json!({ "between": ["n1", "n2"] })),
            Ok(Action::Cut { between: (NodeId(1), NodeId(2)) })
        ));
        for (name, fields) in
            [("heel", json!({})), ("kill", json!({})), ("kill", json!({ "node": 1 })), ("heal", json!([1]))]
        {
            assert!(read(name, fields.clone()).is_err(), "{name} {fields}");
        }
    }
}
