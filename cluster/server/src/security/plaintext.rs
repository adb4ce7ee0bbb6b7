//! What a permissive node serves and an enforcing one will refuse. A move to TLS is complete when these counts stand still.
//! The log names a client now and then, so that the operator can find it.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;

const LOG_INTERVAL: Duration = Duration::from_secs(60);

#[derive(Default)]
pub(crate) struct Plaintext {
    requests: AtomicU64,
    /// Requests without a credential that did not reach the node's service, which counts the others.
    pub(crate) anonymous: AtomicU64,
    /// Each open connection to the node's own port holds a clone.
    connections: Arc<()>,
    logged: Mutex<Option<Instant>>,
}

impl Plaintext {
    /// Counts an HTTP request, or a connection to the node's own port.
    pub(crate) fn note(&self, from: SocketAddr) {
        self.requests.fetch_add(1, Ordering::Relaxed);
        let mut logged = self.logged.lock();
        if logged.is_none_or(|at| at.elapsed() >= LOG_INTERVAL) {
            *logged = Some(Instant::now());
            tracing::warn!("{} does not use TLS, and will be refused once security is enforced", from.ip());
        }
    }

    /// Counts a connection for as long as the result lives.
    pub(super) fn open(&self, from: SocketAddr) -> Arc<()> {
        self.note(from);
        self.connections.clone()
    }

    pub(crate) fn requests(&self) -> u64 {
        self.requests.load(Ordering::Relaxed)
    }

    pub(crate) fn connections(&self) -> usize {
        Arc::strong_count(&self.connections) - 1
    }
}
