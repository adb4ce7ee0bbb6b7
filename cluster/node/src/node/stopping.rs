//! Graceful shutdown: the node rejects new requests and drains those in progress.
//!
//! ```text
//!   stop ─▶ new requests: rejected, not applied ─▶ requests in progress: finish or time out ─▶ close
//! ```

use std::sync::atomic::Ordering;
use std::time::Duration;

use engine::world::Clock;

use super::Node;
use crate::world::ClusterWorld;

/// The polling interval while draining.
const LOOK: Duration = Duration::from_millis(2);

impl<W: ClusterWorld> Node<W> {
    /// Rejects new requests and waits up to the configured `request_timeout` for those in progress. Returns how many remain.
    /// [`Node::serve`] must keep running meanwhile, because it receives the other replicas' replies.
    pub async fn finish_requests(&self) -> usize {
        let shared = &self.shared;
        shared.is_stopping.store(true, Ordering::Release);
        let clock = shared.world.clock();
        let deadline = clock.now() + shared.config.request_timeout;
        loop {
            let left = shared.client_requests.taken() + shared.replica_requests.taken();
            if left == 0 || clock.now() >= deadline {
                return left;
            }
            clock.sleep_until(clock.now() + LOOK).await;
        }
    }
}
