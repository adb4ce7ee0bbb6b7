//! Reads of one key and of a range of keys. Each value comes with the time at which it expires.
//! Batches are in `batch.rs`, and other scans and queries in `search.rs`.

use std::time::Duration;

use bytes::Bytes;
use engine::world::WallTime;

use super::{Client, Rows, Search};
use crate::api::GetReply;
use crate::limits;
use crate::outcome::{Level, Reported};
use crate::versioning::{Expires, Stamp};
use crate::wire::{ClientGet, SiblingValues};
use crate::world::ClusterWorld;

/// The state of one key.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Entry {
    /// The values, newest first. At most one unless the keyspace keeps siblings.
    pub values: Vec<Bytes>,
    /// The version read. A tombstone has a version; a key that was never written has none.
    pub version: Option<Stamp>,
    /// The causal context to pass to [`Client::put_knowing`]. Empty unless the keyspace keeps siblings.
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

impl<W: ClusterWorld> Client<W> {
    /// Reads a key.
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// use cluster::outcome::Level;
    ///
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// let entry = client.read("session".into(), Level::Quorum, timeout).await.result?;
    /// println!("{:?} until {:?}", entry.value(), entry.expires);
    /// # Ok(())
    /// # }
    /// ```
    pub async fn read(&mut self, key: Bytes, level: impl Into<Option<Level>>, timeout: Duration) -> Reported<Entry> {
        if let Err(error) = limits::check_key(&key) {
            return Reported::new(Err(error.into()), None);
        }
        let (level, timeout_micros, keyspace) = self.common(level, timeout);
        let token = self.token(&key);
        let get = ClientGet { key: key.clone(), level, timeout_micros, keyspace, token };
        let read = self.execute(get, timeout).await.map(|GetReply { value, version, siblings, revision, expires }| {
            self.revision = revision;
            let one = || SiblingValues { values: value.into_iter().collect(), context: Bytes::new() };
            let SiblingValues { values, context } = siblings.map_or_else(one, |siblings| *siblings);
            Entry { values, version, context, expires: wall_time(expires) }
        });
        self.note(&key, read.result.as_ref().ok().and_then(|read| read.version));
        read
    }

    /// Reads a page of up to `limit` keys from `from` to `until` (exclusive; empty for no end).
    ///
    /// ```
    /// # use stormglass_node as cluster;
    /// # use cluster::{client::Client, outcome::Error, world::ClusterWorld};
    /// # use std::time::Duration;
    /// # async fn example<W: ClusterWorld>(client: &mut Client<W>, timeout: Duration) -> Result<(), Error> {
    /// let mut next = Some("user:".into());
    /// while let Some(from) = next {
    ///     let page = client.read_range(from, "user;".into(), 100, None, timeout).await.result?;
    ///     page.rows.iter().for_each(|row| println!("{:?}", row.key));
    ///     next = page.next;
    /// }
    /// # Ok(())
    /// # }
    /// ```
    pub async fn read_range(
        &mut self,
        from: Bytes,
        until: Bytes,
        limit: usize,
        level: impl Into<Option<Level>>,
        timeout: Duration,
    ) -> Reported<Rows> {
        self.search(&Search::keys(from, until), Bytes::new(), limit, level, timeout).await
    }
}
