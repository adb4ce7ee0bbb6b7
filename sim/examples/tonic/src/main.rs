//! tonic, unmodified, with hyper and h2 below it: servers and clients on different hosts, and all four kinds of call.
//!
//! Calls must be linearizable, and arrive unchanged, in order and at most once. Channels must reconnect after every fault.

mod messages;
mod server;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::process::ExitCode;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use http::uri::PathAndQuery;
use stormglass_harness::{
    Error, Executor, Host, Model, NodeId, Operation, Reply, Request, Setting, Simulation, System, Workload, always,
    setting,
};
use stormglass_tokio::net::TcpListener;
use stormglass_tokio::{HttpConnector, TcpIncoming};
use tokio::sync::Notify;
use tonic::client::Grpc;
use tonic::transport::{Channel, Endpoint, Server};
use tonic::{Code, Status};

use crate::messages::{CUT_SHORT, Message, Plain, compression, last_part};
use crate::server::Registers;

/// A setting for which 0 means none.
fn optional(name: &str) -> Option<u32> {
    Some(setting(name)).filter(|value| *value > 0)
}

fn optional_time(name: &str) -> Option<Duration> {
    optional(name).map(|millis| Duration::from_millis(millis.into()))
}

#[derive(Default)]
struct Servers(Registers);

#[derive(Default)]
struct Shutdown {
    asked: Notify,
    done: Notify,
}

impl System for Servers {
    type Node = Arc<Shutdown>;
    const NODES: RangeInclusive<u16> = 1..=2;
    const EXECUTOR: Executor = stormglass_tokio::EXECUTOR;
    const SETTINGS: &[Setting] = &[
        Setting::new("compression", &["none", "gzip", "deflate"]),
        Setting::new("handler_ms", &["0", "5", "50"]),
        Setting::new("message_bytes_max", &["4194304", "50000"]),
        Setting::new("stream_window_bytes", &["0", "16384", "1000000"]),
        Setting::new("connection_window_bytes", &["0", "65535"]),
        Setting::new("adaptive_window", &["false", "true"]),
        Setting::new("frame_bytes_max", &["0", "100000"]),
        Setting::new("streams_max", &["0", "1", "4"]),
        Setting::new("concurrency_limit", &["0", "1", "4"]),
        Setting::new("load_shed", &["false", "true"]),
        Setting::new("keepalive_ms", &["0", "300", "2000"]),
        Setting::new("connection_age_ms", &["0", "1500", "5000"]),
        Setting::new("server_timeout_ms", &["0", "800"]),
        Setting::new("client_timeout_ms", &["0", "900"]),
        Setting::new("deadline_ms", &["0", "850"]),
        Setting::new("connect_timeout_ms", &["0", "500"]),
        Setting::new("buffer_size", &["0", "1"]),
    ];

    async fn start(&self, host: Host) -> Result<Self::Node, Error> {
        let mut server = Server::builder()
            .initial_stream_window_size(optional("stream_window_bytes"))
            .initial_connection_window_size(optional("connection_window_bytes"))
            .http2_adaptive_window(Some(setting("adaptive_window")))
            .max_frame_size(optional("frame_bytes_max"))
            .max_concurrent_streams(optional("streams_max"))
            .load_shed(setting("load_shed"))
            .http2_keepalive_interval(optional_time("keepalive_ms"))
            .http2_keepalive_timeout(optional_time("keepalive_ms"));
        server = optional("concurrency_limit")
            .into_iter()
            .fold(server, |it, limit| it.concurrency_limit_per_connection(limit as usize));
        server = optional_time("connection_age_ms").into_iter().fold(server, Server::max_connection_age);
        server = optional_time("server_timeout_ms").into_iter().fold(server, Server::timeout);
        let (routes, incoming) =
            (server.add_service(self.0.clone()), TcpIncoming::from(TcpListener::bind("0.0.0.0:80").await?));
        let shutdown = Arc::<Shutdown>::default();
        let node = shutdown.clone();
        tokio::spawn(async move {
            let served = routes.serve_with_incoming_shutdown(incoming, shutdown.asked.notified()).await;
            served.unwrap_or_else(|error| host.fail(format!("the server has ended: {error}")));
            shutdown.done.notify_one();
        });
        Ok(node)
    }

    async fn stop(&self, shutdown: &Self::Node) {
        shutdown.asked.notify_one();
        shutdown.done.notified().await;
    }
}

/// Each client keeps one channel to each server.
#[derive(Default)]
struct Clients(Mutex<BTreeMap<(u32, NodeId), Channel>>);

fn connect(node: NodeId) -> Channel {
    let mut endpoint = Endpoint::from_shared(format!("http://{node}"))
        .expect("it is a URI")
        .initial_stream_window_size(optional("stream_window_bytes"))
        .initial_connection_window_size(optional("connection_window_bytes"))
        .http2_adaptive_window(setting("adaptive_window"))
        .buffer_size(optional("buffer_size").map(|size| size as usize));
    if let Some(interval) = optional_time("keepalive_ms") {
        endpoint =
            endpoint.http2_keep_alive_interval(interval).keep_alive_timeout(interval).keep_alive_while_idle(true);
    }
    endpoint =
        optional("concurrency_limit").into_iter().fold(endpoint, |it, limit| it.concurrency_limit(limit as usize));
    endpoint = optional_time("client_timeout_ms").into_iter().fold(endpoint, Endpoint::timeout);
    endpoint = optional_time("connect_timeout_ms").into_iter().fold(endpoint, Endpoint::connect_timeout);
    endpoint.connect_with_connector_lazy(HttpConnector::new())
}

fn tagged<T>(message: T, tag: u64) -> tonic::Request<T> {
    let mut request = tonic::Request::new(message);
    request.metadata_mut().insert("tag", tag.into());
    optional_time("deadline_ms").into_iter().for_each(|deadline| request.set_timeout(deadline));
    request
}

fn untagged<T>(response: tonic::Response<T>, tag: u64) -> T {
    always(
        "a response has its request's metadata",
        response.metadata().get("tag").is_some_and(|it| *it == tag.to_string()),
    );
    response.into_inner()
}

async fn call(channel: Channel, message: Message) -> Result<Message, Status> {
    let mut grpc = Grpc::new(channel);
    if let Some(encoding) = compression() {
        grpc = grpc.accept_compressed(encoding).send_compressed(encoding);
    }
    grpc.ready().await.map_err(|error| Status::unavailable(error.to_string()))?;
    let (tag, path) = (message.new + message.padding, PathAndQuery::from_static);
    let (one, many) = (tagged(message, tag), tagged(tokio_stream::iter(message.parts()), tag));
    let stream = match tag % 4 {
        0 => return Ok(untagged(grpc.unary(one, path("/Registers/Unary"), Plain).await?, tag)),
        1 => return Ok(untagged(grpc.client_streaming(many, path("/Registers/Upload"), Plain).await?, tag)),
        2 => grpc.server_streaming(one, path("/Registers/Download"), Plain).await?,
        _ => grpc.streaming(many, path("/Registers/Exchange"), Plain).await?,
    };
    let last = last_part(untagged(stream, tag)).await;
    always(
        "a response stream that ends without an error is whole",
        !last.as_ref().is_err_and(|status| status.message() == CUT_SHORT),
    );
    last
}

impl Workload<Servers> for Clients {
    const MODEL: Model = Model::CasRegister;
    const REMOTE: bool = true;

    async fn request(&self, node: NodeId, operation: Operation) -> Result<Reply, Error> {
        let channel = self.0.lock()?.entry((operation.client, node)).or_insert_with(|| connect(node)).clone();
        let read = Message { key: operation.key, padding: operation.value_bytes as u64, ..Message::default() };
        let message = match operation.request {
            Request::Write(new) => Message { new, ..read },
            Request::Cas { expected, new } => Message { expected, new, ..read },
            _ => read,
        };
        match call(channel, message).await {
            Ok(found) if operation.request == Request::Read => Ok(Reply::Value((found.new != 0).then_some(found.new))),
            Ok(_) => Ok(Reply::Done),
            Err(status) if status.code() == Code::FailedPrecondition => Err(Error::not_applied(status.message())),
            Err(status) => Err(status.message().into()),
        }
    }
}

fn main() -> ExitCode {
    Simulation::<Servers, Clients>::main()
}
