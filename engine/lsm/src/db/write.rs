//! A write on its way to the committer: size limits, back-pressure, range preconditions and the latency metric.
//!
//! Most writes wait for none of these, and reach `commit` without a boxed future.

use std::pin::Pin;
use std::sync::atomic::Ordering;
use std::task::{Context, Poll};

use tokio::sync::oneshot;

use super::core::Core;
use super::{Batch, Handle, commit, recent, shadow};
use crate::erased::BoxFuture;
use crate::error::Error;
use crate::format::Sequence;
use crate::world::{Clock, Instant, World};

/// A write that has gone as far as it can without waiting. Await it for the result.
#[must_use]
pub(super) enum Submitted<'a> {
    Done(Sequence),
    Queued(oneshot::Receiver<Result<Sequence, Error>>, &'a Core),
    Waiting(BoxFuture<'a, Result<Sequence, Error>>),
}

impl Future for Submitted<'_> {
    type Output = Result<Sequence, Error>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        match &mut *self {
            Self::Done(sequence) => Poll::Ready(Ok(*sequence)),
            Self::Queued(answer, core) => {
                Pin::new(answer).poll(context).map(|answer| answer.unwrap_or_else(|_| Err(core.lost_answer())))
            }
            Self::Waiting(future) => future.as_mut().poll(context),
        }
    }
}

impl Handle {
    #[inline(never)]
    pub(super) fn write(&self, batch: Batch) -> Result<Submitted<'_>, Error> {
        let encoded_bytes = batch.check()?;
        let Some(delay) = shadow::delay_of(&batch) else { return self.submit(batch, encoded_bytes) };
        Ok(Submitted::Waiting(Box::pin(async move {
            self.core.world.clock().sleep_until(self.now() + delay).await;
            self.submit(batch, encoded_bytes)?.await
        })))
    }

    fn submit(&self, mut batch: Batch, encoded_bytes: usize) -> Result<Submitted<'_>, Error> {
        self.check_writer()?;
        let began = self.core.write_latency.is_next_sampled().then(|| self.now());
        let throttled_until = self.core.pressure.wait(encoded_bytes, self.core.world.clock());
        if began.is_none() && throttled_until.is_none() && !batch.requires_ranges() {
            return commit::write(&self.core, batch, encoded_bytes);
        }
        Ok(Submitted::Waiting(Box::pin(async move {
            if let Some(until) = throttled_until {
                self.wait_for_pressure(until).await;
            }
            // Boxed, because few writes need this future.
            let _watching = if batch.requires_ranges() {
                Some(Box::pin(recent::look_at_ranges(&self.core, &mut batch)).await?)
            } else {
                None
            };
            let written = commit::write(&self.core, batch, encoded_bytes)?.await;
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
