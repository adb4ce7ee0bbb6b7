//! The public range iterator, and the metrics of a scan. `iterate` finds the rows.
//!
//! A row that is in memory is returned without a boxed future. Only loading a block has one.

use std::sync::Arc;
use std::task::Poll;

use bytes::Bytes;

use super::core::Core;
use super::iterate::Iteration;
use super::keyspace::{self, Keyspace};
use super::{Entry, Handle};
use crate::cost::ReadCost;
use crate::erased::{BoxFuture, Opaque};
use crate::error::Error;
use crate::world::{Instant, World};

/// A range iterator: see [`Db::iterate`](super::Db::iterate). It pins its memtables and tables, including those that compaction has since replaced.
/// Its cost and latency are recorded when it is dropped.
pub struct Iter {
    core: Opaque<Arc<Core>>,
    keyspace: Keyspace,
    pub(super) inner: Opaque<Iteration>,
    entries: u64,
    cost: ReadCost,
    began: Instant,
}

impl Iter {
    pub(super) fn new(handle: &Handle, iteration: Iteration) -> Self {
        Self {
            core: handle.core.clone(),
            keyspace: handle.keyspace,
            inner: Opaque::new(iteration),
            entries: 0,
            cost: ReadCost::default(),
            began: handle.now(),
        }
    }

    /// The next key and its value, or `None` at the end.
    ///
    /// # Errors
    ///
    /// `Disk` and `Corrupt` when a table cannot be read. The iterator must not be used after an error.
    pub async fn next(&mut self) -> Result<Option<(Bytes, Entry)>, Error> {
        loop {
            if let Poll::Ready(row) = self.inner.try_next() {
                self.entries += u64::from(row.is_some());
                return Ok(row);
            }
            self.load().await?;
        }
    }

    #[inline(never)]
    fn load(&mut self) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(self.inner.load())
    }

    /// Repositions within the range without reading the keys in between: at the first key at or after `key` when iterating forward,
    /// or at the last key before it when iterating backward.
    pub fn seek(&mut self, key: &[u8]) {
        self.inner.seek(&keyspace::internal_key(self.keyspace, key));
    }

    /// The read cost so far.
    pub fn cost(&mut self) -> ReadCost {
        let more = self.inner.take_cost();
        self.cost.add(&more);
        self.cost
    }
}

impl Drop for Iter {
    fn drop(&mut self) {
        let cost = self.cost();
        self.core.count_scan(self.entries, &cost);
        self.core.scan_latency.record(self.core.world.clock().read_again().saturating_since(self.began));
    }
}
