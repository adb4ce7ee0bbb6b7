//! The client's side of a call: it picks one of the four kinds, and checks the metadata or the status that comes back.
//!
//! An interceptor adds the token without which the server's interceptor refuses a call.

use http::uri::PathAndQuery;
use stormglass_harness::{Error, NodeId, always, setting};
use stormglass_tokio::HttpConnector;
use tonic::client::Grpc;
use tonic::service::interceptor::InterceptedService;
use tonic::transport::{Channel, ClientTlsConfig};
use tonic::{Code, Request, Response, Status};

use crate::messages::{CUT_SHORT, Message, Plain, last_part, paced};
use crate::metadata::{self, TOKEN};
use crate::settings::{self, compression, is, message_bytes_max, optional_time};
use crate::tls;

pub async fn connect(node: NodeId) -> Result<Channel, Error> {
    connect_with(node, (!is("tls", "off")).then(|| tls::client(tls::DOMAIN, is("tls", "mutual")))).await
}

async fn connect_with(node: NodeId, tls: Option<ClientTlsConfig>) -> Result<Channel, Error> {
    let endpoint = settings::endpoint(node, tls)?;
    if setting("lazy_channels") {
        return Ok(endpoint.connect_with_connector_lazy(HttpConnector::new()));
    }
    Ok(endpoint.connect_with_connector(HttpConnector::new()).await?)
}

fn request<T>(body: T, message: Message) -> Request<T> {
    let mut request = Request::new(body);
    *request.metadata_mut() = metadata::of(message);
    optional_time("deadline_ms").into_iter().for_each(|deadline| request.set_timeout(deadline));
    #[cfg(since_0_14_7)]
    if let Some(delay) = optional_time("cancel_ms").filter(|_| message.new % 3 == 1) {
        let handle = request.cancellation_handle();
        tokio::spawn(async move {
            tokio::time::sleep(delay).await;
            handle.cancel();
        });
    }
    request
}

fn body<T>(response: Response<T>, message: Message) -> T {
    always("a response has its request's metadata", metadata::is_of(response.metadata(), message));
    response.into_inner()
}

fn authorize(mut request: Request<()>) -> Result<Request<()>, Status> {
    request.metadata_mut().insert(TOKEN, 1.into());
    Ok(request)
}

pub async fn call(channel: Channel, message: Message) -> Result<Message, Status> {
    let result = send(channel, message).await;
    if let Some(status) = result.as_ref().err().filter(|status| status.code() == Code::FailedPrecondition) {
        let sent = metadata::mismatch(message);
        let is_same = status.message() == sent.message() && status.details() == sent.details();
        always("a status arrives unchanged", is_same && metadata::is_of(status.metadata(), message));
    }
    result
}

async fn send(channel: Channel, message: Message) -> Result<Message, Status> {
    let mut grpc = Grpc::new(InterceptedService::new(channel, authorize))
        .max_decoding_message_size(message_bytes_max("client_decoding"))
        .max_encoding_message_size(message_bytes_max("client_encoding"));
    grpc = compression("requests").into_iter().fold(grpc, Grpc::send_compressed);
    grpc = compression("responses").into_iter().fold(grpc, Grpc::accept_compressed);
    grpc.ready().await.map_err(|error| Status::unavailable(error.to_string()))?;
    let (one, many) = (|| request(message, message), || request(paced(message.parts()), message));
    let path = PathAndQuery::from_static;
    let stream = match (message.new + message.padding) % 4 {
        0 => return Ok(body(grpc.unary(one(), path("/Registers/Unary"), Plain).await?, message)),
        1 => return Ok(body(grpc.client_streaming(many(), path("/Registers/Upload"), Plain).await?, message)),
        2 => grpc.server_streaming(one(), path("/Registers/Download"), Plain).await?,
        _ => grpc.streaming(many(), path("/Registers/Exchange"), Plain).await?,
    };
    let last = last_part(body(stream, message)).await;
    always(
        "a response stream that ends without an error is whole",
        !last.as_ref().is_err_and(|status| status.message() == CUT_SHORT),
    );
    last
}

/// Makes a call that must be refused. A fault may make it fail in another way, which is an error of the action.
pub async fn call_wrongly(node: NodeId, action: &str) -> Result<(), Error> {
    let channel = match action {
        "wrong_domain" => connect_with(node, Some(tls::client("other.test", true))).await,
        "no_certificate" if is("tls", "mutual") => connect_with(node, Some(tls::client(tls::DOMAIN, false))).await,
        "no_certificate" => return Err("none is required".into()),
        _ => Ok(connect(node).await?),
    };
    let Ok(channel) = channel else { return Ok(()) };
    let (mut grpc, message) = (Grpc::new(channel), Message::default());
    let mut request = request(message, message);
    if action != "no_token" {
        request.metadata_mut().insert(TOKEN, 1.into());
    }
    let path = if action == "unknown_service" { "/Other/Unary" } else { "/Registers/Unary" };
    grpc.ready().await?;
    let result = grpc.unary(request, PathAndQuery::from_static(path), Plain).await;
    always("a wrong call is refused", result.is_err());
    match (action, result.err().map(|status| status.code())) {
        ("no_token", code) if code != Some(Code::Unauthenticated) => Err(format!("{code:?}").into()),
        ("unknown_service", code) if code != Some(Code::Unimplemented) => Err(format!("{code:?}").into()),
        _ => Ok(()),
    }
}
