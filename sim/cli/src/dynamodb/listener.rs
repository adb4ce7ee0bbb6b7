//! Passes the HTTP requests of one loopback port to a simulated cluster.
//! Signatures are not checked.

use std::net::Ipv4Addr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use axum::Router;
use axum::body::{Body, Bytes};
use axum::extract::DefaultBodyLimit;
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use stormglass_sim_dynamodb::{BODY_BYTES_MAX, Exchange, Session};
use tokio::net::TcpListener;
use tokio::runtime::Runtime;
use tokio::task::JoinHandle;

use crate::Failed;

pub(super) struct Listener {
    pub(super) url: String,
    served: Arc<Served>,
    task: JoinHandle<()>,
}

struct Served {
    session: Session,
    observe: Box<dyn Fn(&Exchange) + Send + Sync>,
    has_failed: AtomicBool,
}

impl Listener {
    /// `observe` sees each request before its client gets the answer.
    pub(super) fn start(
        runtime: &Runtime,
        port: u16,
        session: Session,
        observe: impl Fn(&Exchange) + Send + Sync + 'static,
    ) -> Result<Self, Failed> {
        let unusable =
            |error| Failed::environment(format!("cannot listen on 127.0.0.1:{port}: {error}; choose another --port"));
        let socket = runtime.block_on(TcpListener::bind((Ipv4Addr::LOCALHOST, port))).map_err(unusable)?;
        let url = format!("http://{}", socket.local_addr().map_err(unusable)?);
        let served = Arc::new(Served { session, observe: Box::new(observe), has_failed: false.into() });
        let own = served.clone();
        let routes = get(async || "healthy").post(move |headers, body| async move { own.answer(headers, body).await });
        let router = Router::new().route("/", routes).layer(DefaultBodyLimit::max(BODY_BYTES_MAX));
        let task = runtime.spawn(async move { drop(axum::serve(socket, router).await) });
        Ok(Self { url, served, task })
    }

    /// Whether a request has found the simulation ended.
    pub(super) fn has_failed(&self) -> bool {
        self.served.has_failed.load(Ordering::Relaxed)
    }

    /// Frees the port, and ends the simulation.
    pub(super) fn finish(self, runtime: &Runtime) -> Result<(), Failed> {
        self.task.abort();
        drop(runtime.block_on(self.task));
        self.served
            .session
            .finish()
            .map_err(|reason| Failed::environment(format!("the simulated cluster failed: {reason}")))
    }
}

impl Served {
    async fn answer(&self, headers: HeaderMap, body: Bytes) -> Response {
        let target = headers.get("x-amz-target").and_then(|value| value.to_str().ok()).unwrap_or_default();
        let Some(exchange) = self.session.send(target, body).await else {
            self.has_failed.store(true, Ordering::Relaxed);
            return StatusCode::SERVICE_UNAVAILABLE.into_response();
        };
        (self.observe)(&exchange);
        let mut response = Response::new(Body::from(exchange.response.body));
        *response.status_mut() = StatusCode::from_u16(exchange.response.status).expect("the status is a constant");
        for (name, value) in exchange.response.headers {
            response.headers_mut().insert(name, HeaderValue::try_from(value).expect("the values are ASCII"));
        }
        response
    }
}
