//! Serves one HTTP connection. On a secured node it may be TLS, and it is bounded until a request has authenticated.
//!
//! The same port takes plaintext, so that a permissive node serves old clients and an enforcing one can tell them to use `https`.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::Router;
use axum::http::Request;
use hyper::server::conn::http1;
use hyper::service::{Service, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::server::graceful::Watcher;
use hyper_util::service::TowerToHyperService;
use stormglass_node::access::Credential;
use stormglass_node::world::real::{AuthenticationSlot, Duplex, Ending, MeteredStream};

use super::typed_target::TypedTarget;
use crate::security::NodeSecurity;
use crate::tls::starts_tls;

/// Size limit of a request's path and headers. A path is limited to 64 KiB, so a fully percent-encoded key gets a third of that.
pub(super) const HEAD_BYTES_MAX: usize = 128 << 10;

/// What a request knows about its connection.
#[derive(Clone)]
pub(super) struct Connection {
    /// The address at which it arrived.
    pub(super) local: SocketAddr,
    pub(super) remote: SocketAddr,
    /// Whether it came when all places for clients were taken. It then serves one request, and only a probe.
    pub(super) is_in_reserve: bool,
    pub(super) is_tls: bool,
    /// What its client certificate proves.
    pub(super) credential: Credential,
    /// `None` on a node without security.
    pub(super) slot: Option<Arc<AuthenticationSlot>>,
}

impl Connection {
    pub(super) fn plain(local: SocketAddr, remote: SocketAddr) -> Self {
        Self { local, remote, is_in_reserve: false, is_tls: false, credential: Credential::None, slot: None }
    }

    pub(super) async fn serve(self, stream: impl Duplex + 'static, router: Router, watcher: Watcher) {
        let is_kept_alive = !self.is_in_reserve;
        let router = TowerToHyperService::new(router);
        let service = service_fn(move |mut request: Request<_>| {
            request.extensions_mut().insert(self.clone());
            router.call(request)
        });
        let mut builder = http1::Builder::new();
        builder.timer(TokioTimer::new()).max_buf_size(HEAD_BYTES_MAX).keep_alive(is_kept_alive);
        // A disconnect or protocol error affects only that client.
        let _ = watcher.watch(builder.serve_connection(TokioIo::new(TypedTarget::new(stream)), service)).await;
    }

    /// Like [`Self::serve`], until the connection's certificate is no longer trusted.
    pub(super) async fn serve_secured(
        mut self,
        stream: MeteredStream,
        security: &NodeSecurity,
        (router, watcher): (Router, Watcher),
    ) -> Result<(), Ending> {
        if !starts_tls(stream.socket()).await? {
            self.serve(stream, router, watcher).await;
            return Ok(());
        }
        let (stream, chain) = security.tls.accept(stream).await?;
        self.credential = security.tls.trust().check_client(&chain).map_err(Ending::unauthenticated)?;
        self.is_tls = true;
        tokio::select! {
            biased;
            () = self.serve(stream, router, watcher) => Ok(()),
            ending = security.tls.clone().distrusted(chain, None) => Err(ending),
        }
    }
}
