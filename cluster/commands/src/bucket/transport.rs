//! Carries the requests of `object_store` over the `hyper` and `rustls` that the node's own server uses.
//! The library's default client would add `reqwest`, HTTP/2 and a second cryptography library to the build.

use std::sync::Arc;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use http_body_util::{BodyExt, Limited};
use hyper_rustls::{ConfigBuilderExt as _, HttpsConnector};
use hyper_util::client::legacy::{Client, connect};
use hyper_util::rt::{TokioExecutor, TokioTimer};
use object_store::ClientOptions;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpRequestBody, HttpResponse, HttpService,
};
use rustls::{ClientConfig, RootCertStore};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// For the start of a response, and for each further piece of it.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The slowest transfer that succeeds. Buffers hide an upload's progress, so its timeout grows with its size.
const BYTES_PER_SECOND_MIN: u64 = 8 << 10;

/// Enough for the index of several terabytes.
const RESPONSE_BYTES_MAX: usize = 256 << 20;

#[derive(Debug, Clone)]
pub(super) struct Transport(Client<HttpsConnector<connect::HttpConnector>, HttpRequestBody>);

impl Transport {
    #[allow(deprecated, reason = "the node has only ring, which lacks post-quantum algorithms")]
    pub(super) fn new(uses_tls: bool) -> Result<Self, String> {
        let tls = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()))
            .with_safe_default_protocol_versions()
            .expect("ring supports the default versions");
        let tls = if uses_tls {
            tls.with_native_roots()
                .map_err(|error| format!("{error}; install ca-certificates, or set SSL_CERT_FILE"))?
        } else {
            tls.with_root_certificates(RootCertStore::empty())
        };
        let mut tcp = connect::HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        tcp.set_connect_timeout(Some(CONNECT_TIMEOUT));
        let connector = HttpsConnector::from((tcp, tls.with_no_client_auth()));
        Ok(Self(Client::builder(TokioExecutor::new()).pool_timer(TokioTimer::new()).build(connector)))
    }
}

impl HttpConnector for Transport {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}

#[async_trait::async_trait]
impl HttpService for Transport {
    /// Every request of a backup can be repeated, so every failure is of a kind that the library retries.
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let response = within(transfer_timeout(request.body().content_length()), self.0.request(request)).await?;
        let (head, body) = response.map_err(|error| HttpError::new(HttpErrorKind::Request, error))?.into_parts();
        Ok(HttpResponse::from_parts(head, read_body(body, transfer_timeout).await?.into()))
    }
}

fn transfer_timeout(body_bytes: usize) -> Duration {
    TIMEOUT + Duration::from_secs(body_bytes as u64 / BYTES_PER_SECOND_MIN)
}

async fn within<T>(timeout: Duration, work: impl Future<Output = T>) -> Result<T, HttpError> {
    let late = |_| HttpError::new_boxed(HttpErrorKind::Timeout, format!("no response within {timeout:?}").into());
    tokio::time::timeout(timeout, work).await.map_err(late)
}

/// `timeout` is the time that so many bytes may take.
async fn read_body<B>(body: B, timeout: impl Fn(usize) -> Duration) -> Result<Bytes, HttpError>
where
    B: BodyExt<Data = Bytes, Error: std::error::Error + Send + Sync + 'static> + Unpin,
{
    let mut body = Limited::new(body, RESPONSE_BYTES_MAX);
    let mut content = BytesMut::new();
    let began = tokio::time::Instant::now();
    while let Some(frame) = within(TIMEOUT, body.frame()).await? {
        let frame = frame.map_err(|error| HttpError::new_boxed(HttpErrorKind::Request, error))?;
        if let Some(data) = frame.data_ref() {
            content.extend_from_slice(data);
        }
        if began.elapsed() > timeout(content.len()) {
            let message = format!("the response is too slow: {} bytes in {:.0?}", content.len(), began.elapsed());
            return Err(HttpError::new_boxed(HttpErrorKind::Timeout, message.into()));
        }
    }
    Ok(content.freeze())
}

#[cfg(test)]
mod tests {
    use futures_util::{StreamExt, stream};
    use http_body_util::StreamBody;
    use hyper::body::Frame;

    use super::*;

    #[tokio::test]
    async fn a_response_that_trickles_times_out_and_one_that_keeps_pace_does_not() {
        let read = |piece_bytes| {
            let pieces = stream::iter(0..20).then(move |_| async move {
                tokio::time::sleep(Duration::from_millis(5)).await;
                Ok::<_, std::io::Error>(Frame::data(Bytes::from(vec![0; piece_bytes])))
            });
            read_body(StreamBody::new(Box::pin(pieces)), |bytes| Duration::from_millis(20 + bytes as u64))
        };
        assert_eq!(read(1).await.unwrap_err().kind(), HttpErrorKind::Timeout);
        assert_eq!(read(100_000).await.unwrap().len(), 2_000_000);
    }

    #[test]
    fn a_chunk_may_take_minutes() {
        assert_eq!([0, 2 << 20].map(transfer_timeout), [60, 316].map(Duration::from_secs));
    }
}
