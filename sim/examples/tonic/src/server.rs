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
use tonic::server::{Grpc, NamedService};
use tonic::{Request, Response, Status, Streaming};
use tower::service_fn;

use crate::messages::{Message, Plain, compression, last_part};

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
            return Err(Status::failed_precondition("it has another value"));
        }
        if request.new != 0 {
            always("no request is delivered twice", applied.insert(request.new));
            values.insert(request.key, request.new);
        }
        Ok(Message { new: found, ..request })
    }

    async fn one<T>(&self, request: Request<Message>, reply: impl FnOnce(Message) -> T) -> Result<Response<T>, Status> {
        let (metadata, _, message) = request.into_parts();
        let mut response = Response::new(reply(self.apply(message).await?));
        response.metadata_mut().insert("tag", metadata.get("tag").cloned().ok_or(Status::internal("no tag"))?);
        Ok(response)
    }

    async fn many<T>(
        &self,
        request: Request<Streaming<Message>>,
        reply: impl FnOnce(Message) -> T,
    ) -> Result<Response<T>, Status> {
        let (metadata, extensions, stream) = request.into_parts();
        self.one(Request::from_parts(metadata, extensions, last_part(stream).await?), reply).await
    }

    async fn serve(self, request: http::Request<Body>) -> http::Response<Body> {
        let mut grpc = Grpc::new(Plain).max_decoding_message_size(setting("message_bytes_max"));
        if let Some(encoding) = compression() {
            grpc = grpc.accept_compressed(encoding).send_compressed(encoding);
        }
        let parts = |message: Message| tokio_stream::iter(message.parts().into_iter().map(Ok::<_, Status>));
        match request.uri().path() {
            "/Registers/Unary" => grpc.unary(service_fn(|it| self.one(it, |reply| reply)), request).await,
            "/Registers/Download" => grpc.server_streaming(service_fn(|it| self.one(it, parts)), request).await,
            "/Registers/Upload" => grpc.client_streaming(service_fn(|it| self.many(it, |reply| reply)), request).await,
            _ => grpc.streaming(service_fn(|it| self.many(it, parts)), request).await,
        }
    }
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
