//! Reads of one key and of a range of keys. Each value comes with the time at which it expires.
//! Batches are in `batch.rs`, and other scans and queries in `search.rs`.

use std::time::Duration;

use bytes::Bytes;
use stormglass_model::limits;
use stormglass_model::outcome::{Level, Reported};
use stormglass_model::versioning::{Expires, Stamp};
use stormglass_protocol::api::GetReply;
use stormglass_protocol::wire::{ClientGet, SiblingValues};
use stormglass_world::WallTime;
use stormglass_world::any::BoxFuture;

use super::{Requester, Rows, Search};

/// The state of one key.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Entry {
    /// The values, newest first. At most one unless the keyspace keeps siblings.
    pub values: Vec<Bytes>,
    /// The version read. A tombstone has a version; a key that was never written has none.
    pub version: Option<Stamp>,
    /// The causal context for a write that replaces these values. Empty unless the keyspace keeps siblings.
    pub context: Bytes,
    /// When the value expires; `None` if it does not.
    pub expires: Option<WallTime>,
}

impl Entry {
    /// The newest value; `None` if the key has none.
    pub fn value(&self) -> Option<&Bytes> {
        self.values.first()
    }
}

pub(super) fn wall_time(expires: Expires) -> Option<WallTime> {
    expires.map(|micros| WallTime { micros: micros.get() })
}

impl Requester {
    /// Reads a key.
    #[inline(never)]
    pub fn read(&mut self, key: Bytes, level: Option<Level>, timeout: Duration) -> BoxFuture<'_, Reported<Entry>> {
        Box::pin(async move {
            if let Err(error) = limits::check_key(&key) {
                return Reported::new(Err(error.into()), None);
            }
            let (level, timeout_micros, keyspace) = self.common(level, timeout);
            let token = self.token(&key);
            let get = ClientGet { key: key.clone(), level, timeout_micros, keyspace, token };
            let read =
                self.execute(get, timeout).await.map(|GetReply { value, version, siblings, expires, .. }| {
                    let one = || SiblingValues { values: value.into_iter().collect(), context: Bytes::new() };
                    let SiblingValues { values, context } = siblings.map_or_else(one, |siblings| *siblings);
                    Entry { values, version, context, expires: wall_time(expires) }
                });
            self.note(&key, read.result.as_ref().ok().and_then(|read| read.version));
            read
        })
    }

    /// Reads a page of up to `limit` keys from `from` to `until` (exclusive; empty for no end).
    #[inline(never)]
    pub fn read_range(
        &mut self,
        from: Bytes,
        until: Bytes,
        limit: usize,
        level: Option<Level>,
        timeout: Duration,
    ) -> BoxFuture<'_, Reported<Rows>> {
        Box::pin(async move { self.search(&Search::keys(from, until), Bytes::new(), limit, level, timeout).await })
    }
}
