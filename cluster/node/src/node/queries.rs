//! Secondary index queries, and the task that maintains this node's indexes.
//!
//! ```text
//!   query    "address.city" ─▶ index by-city, number 41 ─▶ a scan in the order of its entries (coordinator/scan.rs)
//!   task     the keyspaces have changed ─▶ replica/indexes/build.rs, a page at a time ─▶ until done
//! ```

use std::sync::Arc;
use std::time::Duration;

use engine::world::Clock;

use super::Shared;
use crate::coordinator::{Failure, Listed, Listing};
use crate::documents::Query;
use crate::metadata::{Group, Index, Kind};
use crate::replica::IndexWork;
use crate::wire::{ClientScan, IndexState, QueryCost};
use crate::world::ClusterWorld;

/// The retry delay after an index build or drop fails.
const PAUSE: Duration = Duration::from_secs(1);

/// The minimum pause between two pages of a build.
const MOMENT: Duration = Duration::from_millis(1);

/// A client's scan, and the index that it uses, if any.
pub(super) struct Sought {
    pub(super) listing: Listing,
    by: Option<(String, Index)>,
}

impl Sought {
    /// The cost of a page, for an index query.
    pub(super) fn cost(&self, listed: &Listed) -> Option<QueryCost> {
        let (name, index) = self.by.as_ref()?;
        let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        Some(QueryCost {
            index: name.clone(),
            path: index.on.path.clone(),
            nodes: count(listed.nodes),
            sent: count(listed.sent),
            read_again: count(listed.read_again),
        })
    }
}

impl<W: ClusterWorld> Shared<W> {
    pub(super) fn sought(&self, scan: ClientScan, is_agreed: bool) -> Result<Sought, Failure> {
        let ClientScan { from, until, limit, keyspace, query, .. } = scan;
        let listing = Listing { from, until, limit: limit as usize, by: None, is_agreed };
        let Some(query) = query else { return Ok(Sought { listing, by: None }) };
        let keyspaces = self.group.as_ref().map(|group| group.keyspaces()).unwrap_or_default();
        let known = keyspaces.indexes(&keyspace);
        let by_name = known.iter().find(|(name, _)| *name == query.on);
        let needs_range = query.equals.is_none();
        let by_path = || {
            let mut on_path = known.iter().filter(|(_, index)| index.on.is_on(&query.on));
            let first = on_path.clone().next();
            on_path.find(|(_, index)| index.on.range == needs_range).or(first)
        };
        let Some((name, index)) = by_name.or_else(by_path).cloned() else {
            let on = &query.on;
            return Err(Failure::bad_request(format!(
                "`{keyspace}` has no index on `{on}`: make one with `stormglass keyspace index create {keyspace} NAME --on {on}`"
            )));
        };
        let [equals, from, until] = [&query.equals, &query.from, &query.until].map(Option::as_deref);
        let wanted = Query::new(index.on.clone(), equals, from, until);
        let wanted = wanted.map_err(|error| Failure::bad_request(error.to_string()))?;
        Ok(Sought { listing: Listing { by: Some((index.id, wanted)), ..listing }, by: Some((name, index)) })
    }

    /// The status of a keyspace's indexes on this node.
    pub(super) fn tell_indexes(&self, keyspace: &str) -> Vec<IndexState> {
        let keyspaces = self.group.as_ref().map(|group| group.keyspaces()).unwrap_or_default();
        let coordinator = self.coordinator();
        let usage = coordinator.replica().index_usage();
        let state = |(name, index): &(String, Index)| {
            let usage = usage.of(index.id);
            // A build that has not started counts as entirely pending.
            let (built, partitions) = usage.built.unwrap_or((0, 1));
            let (built, partitions) = if built == partitions { (0, 0) } else { (built, partitions) };
            IndexState {
                name: name.clone(),
                path: index.on.path.clone(),
                range: index.on.range,
                each: index.on.each,
                partitions_built: built as u32,
                partitions_to_build: partitions as u32,
                pages: usage.pages,
                rows: usage.rows,
                row_bytes: usage.row_bytes,
                entries: usage.entries,
                entry_bytes: usage.entry_bytes,
            }
        };
        keyspaces.indexes(keyspace).iter().map(state).collect()
    }
}

/// Builds and drops local indexes to match the cluster metadata. It sleeps as long as it works, leaving half of the disk time to clients.
pub(super) async fn keep_indexes<W: ClusterWorld>(shared: Arc<Shared<W>>, group: Group<W>) {
    let clock = shared.world.clock();
    loop {
        let (keyspaces, began) = (group.keyspaces(), clock.now());
        let (mut is_more, mut has_failed) = (false, false);
        for (name, keyspace) in keyspaces.names().filter_map(|name| Some((name, keyspaces.get(name)?))) {
            let Ok(coordinator) = shared.coordinator_of(keyspace.id, keyspace.replication) else { continue };
            if keyspaces.kind(name) == Kind::Document {
                let wanted = keyspaces.indexes(name).iter().map(|(_, index)| (index.id, index.on.clone()));
                let work = coordinator.replica().keep_indexes(&wanted.collect::<Vec<_>>()).await;
                is_more |= work == Ok(IndexWork::More);
                has_failed |= work.is_err();
            }
        }
        let now = clock.now();
        match (is_more, has_failed) {
            (_, true) => clock.sleep_until(now + PAUSE).await,
            (true, _) => clock.sleep_until(now + now.saturating_since(began).max(MOMENT)).await,
            (false, _) => group.keyspaces_changed(&keyspaces).await,
        }
    }
}
