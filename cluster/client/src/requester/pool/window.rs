//! Bounds the requests that are in flight to one node. The others wait for their turn.
//! A connection drops the frames that do not fit its send queue, and their requests could only time out.

use tokio::sync::{Semaphore, SemaphorePermit};

/// No frame up to this size is overtaken by a later one.
pub(super) const SMALL_BYTES_MAX: usize = 8 << 10;

/// Below the 4,096 frames of a send queue, which also holds probes.
const SMALL_REQUESTS_MAX: usize = 4_000;

/// Half of a send queue, which may still hold the frames of requests that were given up.
const LARGE_BYTES_MAX: usize = 16 << 20;

/// The space for one node's requests. Small ones do not wait for large ones.
#[derive(Debug)]
pub(super) struct Window {
    small_requests: Semaphore,
    large_bytes: Semaphore,
}

impl Default for Window {
    fn default() -> Self {
        Self { small_requests: Semaphore::new(SMALL_REQUESTS_MAX), large_bytes: Semaphore::new(LARGE_BYTES_MAX) }
    }
}

impl Window {
    /// Waits until a request of this size fits. One that exceeds the window runs alone.
    pub(super) async fn reserve(&self, bytes: usize) -> SemaphorePermit<'_> {
        let reserved = if bytes <= SMALL_BYTES_MAX {
            self.small_requests.acquire().await
        } else {
            self.large_bytes.acquire_many(bytes.min(LARGE_BYTES_MAX) as u32).await
        };
        reserved.expect("a window is never closed")
    }
}
