//! A write on its way to the committer: size limits, back-pressure, range preconditions and the latency metric.
//!
//! Most writes wait for none of these, and reach `commit` without a boxed future.

use std::sync::atomic::Ordering;

use super::{Batch, Handle, commit, recent, shadow};
use crate::erased::{Started, finish};
use crate::error::Error;
use crate::format::Sequence;
use crate::world::{Clock, Instant, World};

impl Handle {
    #[inline(never)]
    pub(super) fn write(&self, batch: Batch) -> Result<Started<'_, Sequence>, Error> {
        let encoded_bytes = batch.check()?;
        let Some(delay) = shadow::delay_of(&batch) else { return self.submit(batch, encoded_bytes) };
        Ok(Started::Waiting(Box::pin(async move {
            self.core.world.clock().sleep_until(self.now() + delay).await;
            finish!(self.submit(batch, encoded_bytes))
        })))
    }

    fn submit(&self, mut batch: Batch, encoded_bytes: usize) -> Result<Started<'_, Sequence>, Error> {
        self.check_writer()?;
        let began = self.core.write_latency.is_next_sampled().then(|| self.now());
        let throttled_until = self.core.pressure.wait(encoded_bytes, self.core.world.clock());
        if began.is_none() && throttled_until.is_none() && !batch.requires_ranges() {
            return commit::write(&self.core, batch, encoded_bytes);
        }
        Ok(Started::Waiting(Box::pin(async move {
            if let Some(until) = throttled_until {
                self.wait_for_pressure(until).await;
            }
            // Boxed, because few writes need this future.
            let _watching = if batch.requires_ranges() {
                Some(Box::pin(recent::look_at_ranges(&self.core, &mut batch)).await?)
            } else {
                None
            };
            let written = finish!(commit::write(&self.core, batch, encoded_bytes));
            if let Some(began) = began {
                self.core.write_latency.record(self.now().saturating_since(began));
            }
            written
        })))
    }

    async fn wait_for_pressure(&self, until: Instant) {
        let clock = self.core.world.clock();
        let began = clock.now();
        clock.sleep_until(until).await;
        let micros = u64::try_from(clock.now().saturating_since(began).as_micros()).unwrap_or(u64::MAX);
        self.core.counters.delayed_writes.fetch_add(1, Ordering::Relaxed);
        self.core.counters.delayed_micros.fetch_add(micros, Ordering::Relaxed);
        self.core.counters.delay_micros_max.fetch_max(micros, Ordering::Relaxed);
    }
}
