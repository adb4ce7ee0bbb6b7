//! Accepts HTTP connections, and keeps a reserve that clients cannot take.
//!
//! ```text
//!   a place is free ─▶ any requests, until the connection has idled for 30 s
//!   none is ────────▶ the reserve: one request; a probe is answered, anything else gets 503
//! ```
//!
//! In the reserve, as among the connections that have not authenticated, a new connection displaces the oldest.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use hyper_util::server::graceful::GracefulShutdown;
use stormglass_node::world::real::Unauthenticated;
use tokio::net::TcpListener;
use tokio::sync::Semaphore;

use super::connection::{Connection, HEAD_BYTES_MAX};
use crate::security::NodeSecurity;

/// How long a connection may stay in the reserve or without an authenticated request, and how much it may send until then.
const UNAUTHENTICATED_LIFETIME: Duration = Duration::from_secs(10);
const UNAUTHENTICATED_BYTES_MAX: usize = HEAD_BYTES_MAX + (32 << 10);

/// Backoff after a failed accept, which usually means too many open files.
const REST: Duration = Duration::from_millis(100);

/// Serves until `stop` completes, then finishes the requests in progress.
pub(super) async fn run(
    listener: TcpListener,
    connections_max: usize,
    security: Option<Arc<NodeSecurity>>,
    router: Router,
    stop: impl Future<Output = ()>,
) {
    let open = GracefulShutdown::new();
    let mut unauthenticated = Unauthenticated::new(UNAUTHENTICATED_LIFETIME, UNAUTHENTICATED_BYTES_MAX);
    let places = Arc::new(Semaphore::new(connections_max));
    tokio::pin!(stop);
    loop {
        let accepted = tokio::select! {
            biased;
            () = &mut stop => break,
            accepted = listener.accept() => accepted,
        };
        let (stream, remote) = match accepted {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::warn!("cannot accept an HTTP connection: {error}");
                tokio::time::sleep(REST).await;
                continue;
            }
        };
        // Responses are small and latency-sensitive.
        let _ = stream.set_nodelay(true);
        // Only a connection that is already closed has no address.
        let Ok(local) = stream.local_addr() else { continue };
        let place = places.clone().try_acquire_owned().ok();
        let mut connection = Connection { is_in_reserve: place.is_none(), ..Connection::plain(local, remote) };
        let router = router.clone();
        let watcher = open.watcher();
        let security = security.clone();
        if security.is_none() && place.is_some() {
            tokio::spawn(async move { (connection.serve(stream, router, watcher).await, drop(place)) });
            continue;
        }
        let (stream, slot) = unauthenticated.enter(stream).await;
        connection.slot = place.is_some().then(|| slot.clone());
        let serving = async move {
            let Some(security) = security else { return connection.serve(stream, router, watcher).await };
            if let Err(ending) = connection.serve_secured(stream, &security, (router, watcher)).await {
                security.audit_refusal(remote, &ending);
            }
        };
        tokio::spawn(async move {
            tokio::select! {
                biased;
                () = serving => {}
                () = slot.expired() => {}
            }
            drop(place);
        });
    }
    drop(listener);
    open.shutdown().await;
}
