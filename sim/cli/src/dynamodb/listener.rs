//! Passes the HTTP requests of one loopback port to the simulated endpoint.
//! It accepts the connections itself, because a fault may reset one.

use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::http::header::HOST;
use axum::http::uri::Authority;
use axum::http::{HeaderValue, Method, Request, StatusCode};
use axum::response::{IntoResponse, Response};
use cluster::access::can_be_rebound;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use stormglass_sim_dynamodb::{BODY_BYTES_MAX, Delivery, Service};
use tokio::net::{TcpListener, TcpStream};
use tokio::runtime::Runtime;
use tokio::task::JoinHandle;

use crate::Failed;

/// The pause after `accept` has failed, as it does while no file descriptor is free.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

pub(super) struct Listener {
    pub(super) url: String,
    pub(super) service: Arc<Service>,
    task: JoinHandle<()>,
}

impl Listener {
    pub(super) fn start(runtime: &Runtime, port: u16, service: Service) -> Result<Self, Failed> {
        let unusable =
            |error| Failed::environment(format!("cannot listen on 127.0.0.1:{port}: {error}; choose another --port"));
        let socket = runtime.block_on(TcpListener::bind((Ipv4Addr::LOCALHOST, port))).map_err(unusable)?;
        let url = format!("http://{}", socket.local_addr().map_err(unusable)?);
        let service = Arc::new(service);
        let task = runtime.spawn(accept(socket, service.clone()));
        Ok(Self { url, service, task })
    }

    /// Frees the port, and ends the simulations.
    pub(super) fn finish(self, runtime: &Runtime) -> Result<(), Failed> {
        self.task.abort();
        drop(runtime.block_on(self.task));
        self.service.finish().map_err(|reason| Failed::environment(format!("the simulated cluster failed: {reason}")))
    }
}

async fn accept(socket: TcpListener, service: Arc<Service>) {
    loop {
        match socket.accept().await {
            Ok((stream, _)) => drop(tokio::spawn(serve(stream, service.clone()))),
            Err(_) => tokio::time::sleep(ACCEPT_PAUSE).await,
        }
    }
}

async fn serve(mut stream: TcpStream, service: Arc<Service>) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let handler = service_fn(move |request| answer(service.clone(), request));
    let served = http1::Builder::new().serve_connection(TokioIo::new(&mut stream), handler).await;
    if served.is_err_and(|error| error.is_user()) { stream.set_zero_linger() } else { Ok(()) }
}

/// An error resets the connection.
async fn answer(service: Arc<Service>, request: Request<Incoming>) -> io::Result<Response> {
    let (head, body) = request.into_parts();
    let host = head.headers.get(HOST).map(|host| Authority::try_from(host.as_bytes()));
    if host.is_some_and(|host| host.ok().is_none_or(|host| can_be_rebound(host.host()))) {
        return Ok((StatusCode::MISDIRECTED_REQUEST, "unknown host: use localhost or 127.0.0.1").into_response());
    }
    let path = head.uri.path();
    match head.method {
        _ if path != "/" && !path.starts_with("/storm/") => return Ok(StatusCode::NOT_FOUND.into_response()),
        Method::GET | Method::HEAD if path == "/" => return Ok("healthy".into_response()),
        Method::POST => {}
        _ => return Ok(StatusCode::METHOD_NOT_ALLOWED.into_response()),
    }
    let Ok(body) = to_bytes(Body::new(body), BODY_BYTES_MAX).await else {
        return Ok(StatusCode::PAYLOAD_TOO_LARGE.into_response());
    };
    let header =
        |name: &str| head.headers.get(name).map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned());
    let pending = service.post(path, &header, body);
    let Ok(reply) = pending.await else { return Ok(StatusCode::SERVICE_UNAVAILABLE.into_response()) };
    match reply.delivery {
        Delivery::Now => {}
        Delivery::After(time) => tokio::time::sleep(time).await,
        Delivery::Reset => return Err(io::ErrorKind::ConnectionReset.into()),
    }
    let mut response = Response::new(Body::from(reply.body));
    *response.status_mut() = StatusCode::from_u16(reply.status).expect("the status is a constant");
    for (name, value) in reply.headers {
        response.headers_mut().insert(name, HeaderValue::try_from(value).expect("the values are ASCII"));
    }
    Ok(response)
}
