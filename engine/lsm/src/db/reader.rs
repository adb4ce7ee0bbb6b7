//! A few reads at one sequence, for a caller that then writes with preconditions.
//!
//! A reader holds its memtables and tables, as an iterator does. So unlike a snapshot it is registered nowhere, and needs no lock, no
//! allocation and no clock. It keeps them from being freed, and should be dropped before its owner waits for anything else.

use std::ops::Bound;
use std::sync::Arc;

use bytes::Bytes;
use stormglass_world::transient;

use super::core::View;
use super::keyspace::InternalKey;
use super::read::{self, Lookup};
use super::{Db, Entry, Handle, Snapshot, iterate};
use crate::cost::ReadCost;
use crate::erased::{BoxFuture, Opaque, Started, finish};
use crate::error::Error;
use crate::format::Sequence;
use crate::format::entry::Version;
use crate::world::{Clock, World};

/// Reads one keyspace as it was when [`Db::reader`] was called.
pub struct Reader<'a> {
    handle: &'a Handle,
    view: Opaque<Arc<View>>,
    at: Sequence,
}

impl Db {
    /// A reader of the present state, for several point reads.
    pub fn reader(&self) -> Reader<'_> {
        Reader::new(&self.handle)
    }

    /// The latest sequence that readers see.
    pub fn sequence(&self) -> Sequence {
        self.handle.core.published()
    }

    /// Whether a key in `range` was written after `since`, as far as `snapshot` sees. It reads only the memtables and tables with such
    /// late writes. A key that was deleted again may go unnoticed.
    pub async fn has_changed(
        &self,
        range: (Bound<Bytes>, Bound<Bytes>),
        since: Sequence,
        snapshot: &Snapshot,
    ) -> Result<bool, Error> {
        Ok(since < snapshot.sequence() && self.handle.has_changed(range, since, snapshot).await?)
    }
}

impl Handle {
    #[inline(never)]
    fn has_changed<'a>(
        &'a self,
        range: (Bound<Bytes>, Bound<Bytes>),
        since: Sequence,
        snapshot: &'a Snapshot,
    ) -> BoxFuture<'a, Result<bool, Error>> {
        Box::pin(async move {
            self.core.check_open()?;
            let (start, end) = self.keyspace.range(&range);
            let view = self.core.view.load_full();
            let at = snapshot.sequence();
            let has_changed = start < end && iterate::change_since(&view, (&start, &end), since, at).await?.is_some();
            snapshot.check(self.core.world.clock().now())?;
            Ok(has_changed)
        })
    }
}

impl<'a> Reader<'a> {
    #[inline(never)]
    fn new(handle: &'a Handle) -> Self {
        let (view, at) = handle.core.read_view();
        Self { handle, view: Opaque::new(Arc::clone(&view)), at }
    }

    /// The latest sequence that it sees: see [`Batch::as_read_at`](super::Batch::as_read_at).
    pub fn sequence(&self) -> Sequence {
        self.at
    }

    /// Like [`Db::get`]. The value is [transient](stormglass_world::transient).
    pub async fn get(&self, key: &[u8]) -> Result<Option<Entry>, Error> {
        let key = InternalKey::new(self.handle.keyspace, key);
        finish!(self.start(&key))
    }

    #[inline(never)]
    fn start<'k>(&'k self, key: &'k InternalKey) -> Result<Started<'k, Option<Entry>>, Error> {
        self.handle.core.check_open()?;
        let mut lookup = Lookup::new(key.as_slice(), self.at);
        lookup.copy = transient::copy;
        let mut cost = ReadCost::default();
        match read::try_newest(&self.view, lookup, &mut cost) {
            Ok(found) => Ok(Started::Done(self.entry_of(lookup, found?, &cost))),
            Err(paused) => Ok(Started::Waiting(Box::pin(async move {
                let found = read::resume(&self.view, lookup, paused, &mut cost).await?;
                Ok(self.entry_of(lookup, found, &cost))
            }))),
        }
    }

    fn entry_of(&self, lookup: Lookup<'_>, found: Option<Version>, cost: &ReadCost) -> Option<Entry> {
        let core = &self.handle.core;
        let value = found.and_then(|version| read::value_of(version, || core.world.clock().wall()));
        lookup.check(core, value.as_ref());
        core.count_get(value.is_some(), cost);
        value.map(|(value, sequence)| Entry { value, sequence })
    }
}
