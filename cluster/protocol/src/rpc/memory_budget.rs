//! The memory budget for replica responses to reads. Row sizes are unknown in advance, so recent rows provide the estimate.
//!
//! ```text
//!   a read of three replicas ──▶ reserve 3 x the largest recent row ──▶ send          budget exhausted: wait until the timeout
//! ```

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use stormglass_world::Clock;
use tokio::sync::{Semaphore, SemaphorePermit};

/// The total budget for all reads in progress.
const BYTES: usize = 32 << 20;

/// Bytes per semaphore permit.
const UNIT: usize = 1 << 10;

/// A memory budget for read responses.
#[derive(Debug)]
pub struct MemoryBudget {
    room: Semaphore,
    /// The size of the largest recent row, in bytes.
    large: AtomicUsize,
}

impl Default for MemoryBudget {
    fn default() -> Self {
        Self { room: Semaphore::new(BYTES / UNIT), large: AtomicUsize::new(0) }
    }
}

impl MemoryBudget {
    /// Reserves memory for one row per replica. Returns the permit and the time waited, or `None` on timeout.
    pub async fn hold(
        &self,
        replicas: usize,
        patience: Duration,
        clock: &impl Clock,
    ) -> Option<(SemaphorePermit<'_>, Duration)> {
        let large = self.large.load(Ordering::Relaxed);
        let units = (replicas * large / UNIT).clamp(1, BYTES / UNIT) as u32;
        if let Ok(room) = self.room.try_acquire_many(units) {
            return Some((room, Duration::ZERO));
        }
        let began = clock.now();
        tokio::select! {
            biased;
            room = self.room.acquire_many(units) => Some((room.ok()?, clock.now().saturating_since(began))),
            () = clock.sleep_until(began + patience) => None,
        }
    }

    /// The bytes currently reserved.
    pub fn bytes(&self) -> usize {
        BYTES - self.room.available_permits() * UNIT
    }

    /// Records a row size. The estimate rises immediately and decays slowly.
    pub fn note(&self, bytes: usize) {
        let before = self.large.load(Ordering::Relaxed);
        self.large.store(bytes.max(before - before / 64), Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use stormglass_real_world::RealWorld;
    use stormglass_world::World;

    use super::*;

    #[tokio::test]
    #[allow(clippy::disallowed_methods, reason = "a test needs a runtime")]
    async fn reads_of_large_rows_wait_for_each_other_and_those_of_small_ones_do_not() {
        let (answers, world) = (MemoryBudget::default(), RealWorld::new());
        let mut small = Vec::new();
        for _ in 0..1_000 {
            small.push(answers.hold(3, Duration::ZERO, world.clock()).await.expect("a thousand small responses fit"));
        }
        drop(small);
        answers.note(4 << 20);
        let (one, two) = (
            answers.hold(3, Duration::ZERO, world.clock()).await,
            answers.hold(3, Duration::ZERO, world.clock()).await,
        );
        assert!(one.is_some() && two.is_some());
        assert!(answers.hold(3, Duration::from_millis(1), world.clock()).await.is_none());
        drop(one);
        assert!(answers.hold(3, Duration::ZERO, world.clock()).await.is_some());
        (0..1_000).for_each(|_| answers.note(100));
        assert!(answers.large.load(Ordering::Relaxed) < 200);
    }
}
