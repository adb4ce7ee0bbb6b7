//! A gRPC service with one method of each kind. All of them read or change a register.
//!
//! The registers are shared by all servers and outlive crashes, like an external database.

use std::collections::{BTreeMap, BTreeSet};
use std::convert::Infallible;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use std::task::{Context, Poll};
use std::time::Duration;

use stormglass_harness::{always, setting};
use tonic::body::Body;
use tonic::codegen::BoxStream;
use tonic::server::{Grpc, NamedService};
use tonic::{Request, Response, Status, Streaming};
use tower::service_fn;

use crate::messages::{Message, Plain, last_part, paced};
use crate::metadata;
use crate::settings::{ORIGIN, compression, message_bytes_max};

#[derive(Clone, Default)]
pub struct Registers(Arc<Mutex<Contents>>);

#[derive(Default)]
struct Contents {
    values: BTreeMap<u64, u64>,
    applied: BTreeSet<u64>,
}

impl Registers {
    async fn apply(&self, request: Message) -> Result<Message, Status> {
        tokio::time::sleep(Duration::from_millis(setting("handler_ms"))).await;
        let Contents { values, applied } = &mut *self.0.lock().expect("a panic ends the run");
        let found = values.get(&request.key).copied().unwrap_or(0);
        if request.expected != 0 && request.expected != found {
            return Err(metadata::mismatch(request));
        }
        if request.new != 0 {
            always("no request is delivered twice", applied.insert(request.new));
            values.insert(request.key, request.new);
        }
        Ok(Message { new: found, ..request })
    }

    async fn one<T>(&self, request: Request<Message>, reply: Reply<T>) -> Result<Response<T>, Status> {
        let message = *request.get_ref();
        always("a request has its metadata", metadata::is_of(request.metadata(), message));
        let limit = message_bytes_max("client_encoding").min(message_bytes_max("server_decoding"));
        always("a request keeps to the limit", message.bytes() <= limit || compression("requests").is_some());
        let mut response = Response::new(reply(message, self.apply(message).await)?);
        *response.metadata_mut() = metadata::of(message);
        if message.key % 2 == 1 {
            response.disable_compression();
        }
        Ok(response)
    }

    async fn many<T>(&self, request: Request<Streaming<Message>>, reply: Reply<T>) -> Result<Response<T>, Status> {
        let (metadata, extensions, stream) = request.into_parts();
        self.one(Request::from_parts(metadata, extensions, last_part(stream).await?), reply).await
    }

    async fn serve(self, request: http::Request<Body>) -> http::Response<Body> {
        always("a request names its origin", request.uri().host() == Some(ORIGIN));
        let mut grpc = Grpc::new(Plain)
            .max_decoding_message_size(message_bytes_max("server_decoding"))
            .max_encoding_message_size(message_bytes_max("server_encoding"));
        grpc = compression("requests").into_iter().fold(grpc, Grpc::accept_compressed);
        grpc = compression("responses").into_iter().fold(grpc, Grpc::send_compressed);
        match request.uri().path() {
            "/Registers/Unary" => grpc.unary(service_fn(|it| self.one(it, single)), request).await,
            "/Registers/Download" => grpc.server_streaming(service_fn(|it| self.one(it, stream)), request).await,
            "/Registers/Upload" => grpc.client_streaming(service_fn(|it| self.many(it, single)), request).await,
            _ => grpc.streaming(service_fn(|it| self.many(it, stream)), request).await,
        }
    }
}

/// Makes the body of a response from the request and its result.
type Reply<T> = fn(Message, Result<Message, Status>) -> Result<T, Status>;

fn single(_: Message, result: Result<Message, Status>) -> Result<Message, Status> {
    result
}

/// An error comes after the first message, so its status travels in the trailers.
fn stream(request: Message, result: Result<Message, Status>) -> Result<BoxStream<Message>, Status> {
    Ok(Box::pin(paced(match result {
        Ok(found) => found.parts().into_iter().map(Ok).collect(),
        Err(status) => vec![Ok(Message { part: 0, ..request }), Err(status)],
    })))
}

impl NamedService for Registers {
    const NAME: &str = "Registers";
}

impl tower::Service<http::Request<Body>> for Registers {
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = Pin<Box<dyn Future<Output = Result<Self::Response, Infallible>> + Send>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        let served = self.clone().serve(request);
        Box::pin(async move { Ok(served.await) })
    }
}
