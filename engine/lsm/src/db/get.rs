//! The start and the end of a point read: it chooses a view and a sequence, evaluates expiry and records metrics.
//!
//! `read` searches the view. A read that memtables and cached blocks can answer completes without a boxed future.

use std::sync::Arc;

use super::keyspace::InternalKey;
use super::latency::Latency;
use super::read::{self, Lookup};
use super::{Entry, Handle, Snapshot};
use crate::cost::ReadCost;
use crate::erased::Started;
use crate::error::Error;
use crate::format::entry::Version;
use crate::world::{Clock, Instant, World};

impl Handle {
    #[inline(never)]
    pub(super) fn get<'a>(&'a self, key: &'a InternalKey) -> Result<Started<'a, Option<Entry>>, Error> {
        self.core.check_open()?;
        let mut cost = ReadCost::default();
        let hash = read::hash_of(key);
        let began = Latency::is_sampled(hash).then(|| self.now());
        let (view, published) = self.core.read_view();
        let lookup = Lookup::hashed(key.as_slice(), hash, published);
        let paused = match read::try_newest(&view, lookup, &mut cost) {
            Ok(found) => return Ok(Started::Done(self.finish_get(lookup, found?, &cost, began))),
            Err(paused) => paused,
        };
        // Clone the `Arc` only if the view must be held across an await.
        let view = Arc::clone(&view);
        Ok(Started::Waiting(Box::pin(async move {
            let found = read::resume(&view, lookup, paused, &mut cost).await?;
            Ok(self.finish_get(lookup, found, &cost, began))
        })))
    }

    #[inline(always)]
    fn finish_get(
        &self,
        lookup: Lookup<'_>,
        found: Option<Version>,
        cost: &ReadCost,
        began: Option<Instant>,
    ) -> Option<Entry> {
        let value = found.and_then(|version| read::value_of(version, || self.core.world.clock().wall()));
        lookup.check(&self.core, value.as_ref());
        self.core.count_get(value.is_some(), cost);
        if let Some(began) = began {
            self.core.get_latency.record(self.now().saturating_since(began));
        }
        value.map(|(value, sequence)| Entry { value, sequence })
    }

    #[inline(never)]
    pub(super) fn get_at<'a>(
        &'a self,
        key: &'a InternalKey,
        snapshot: &'a Snapshot,
    ) -> Result<Started<'a, Option<Entry>>, Error> {
        self.core.check_open()?;
        snapshot.check(self.core.world.clock().now())?;
        let view = self.core.view.load_full();
        let lookup = Lookup::new(key.as_slice(), snapshot.sequence());
        let mut cost = ReadCost::default();
        match read::try_newest(&view, lookup, &mut cost) {
            Ok(found) => self.finish_get_at(lookup, found?, &cost, snapshot).map(Started::Done),
            Err(paused) => Ok(Started::Waiting(Box::pin(async move {
                let found = read::resume(&view, lookup, paused, &mut cost).await?;
                self.finish_get_at(lookup, found, &cost, snapshot)
            }))),
        }
    }

    #[inline(always)]
    fn finish_get_at(
        &self,
        lookup: Lookup<'_>,
        found: Option<Version>,
        cost: &ReadCost,
        snapshot: &Snapshot,
    ) -> Result<Option<Entry>, Error> {
        // The snapshot may have expired during the lookup.
        snapshot.check(self.core.world.clock().now())?;
        let value = found.and_then(|version| read::value_of(version, || snapshot.wall()));
        lookup.check(&self.core, value.as_ref());
        self.core.count_get(value.is_some(), cost);
        Ok(value.map(|(value, sequence)| Entry { value, sequence }))
    }
}
