//! Carries the requests of `object_store` over the `hyper` and `rustls` that the node's own server uses.
//! The library's default client would add `reqwest`, HTTP/2 and a second cryptography library to the build.

use std::sync::Arc;
use std::time::Duration;

use http_body_util::{BodyExt as _, Limited};
use hyper_rustls::{ConfigBuilderExt as _, HttpsConnector};
use hyper_util::client::legacy::{Client, connect};
use hyper_util::rt::{TokioExecutor, TokioTimer};
use object_store::ClientOptions;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpRequestBody, HttpResponse, HttpService,
};
use rustls::{ClientConfig, RootCertStore};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// For a request and its whole response.
const TIMEOUT: Duration = Duration::from_secs(60);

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

    /// Every request of a backup can be repeated, so every failure is of a kind that the library retries.
    async fn exchange(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let response = self.0.request(request).await.map_err(|error| HttpError::new(HttpErrorKind::Request, error))?;
        let (head, body) = response.into_parts();
        let body = Limited::new(body, RESPONSE_BYTES_MAX).collect().await;
        let body = body.map_err(|error| HttpError::new_boxed(HttpErrorKind::Request, error))?;
        Ok(HttpResponse::from_parts(head, body.to_bytes().into()))
    }
}

impl HttpConnector for Transport {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}

#[async_trait::async_trait]
impl HttpService for Transport {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let late = |_| HttpError::new_boxed(HttpErrorKind::Timeout, format!("no response within {TIMEOUT:?}").into());
        tokio::time::timeout(TIMEOUT, self.exchange(request)).await.map_err(late)?
    }
}
