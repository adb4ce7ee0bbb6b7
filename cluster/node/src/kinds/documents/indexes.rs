//! Secondary index queries, and the worker that builds and drops this node's indexes.
//!
//! ```text
//!   query    "address.city" ─▶ index by-city, number 41 ─▶ a scan in the order of its entries (coordinator/scan.rs)
//!   worker   the keyspaces have changed ─▶ replica/indexes/build.rs, a page at a time ─▶ until done
//! ```

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use stormglass_group::Group;
use stormglass_world::{Clock, World};

use crate::context::NodeContext;
use crate::coordinator::{Listed, ScanOrder};
use crate::data_model::{DataModel, Definition};
use crate::documents::{Query, key_of};
use crate::interceptor::WorkerKind;
use crate::message::{IndexRange, KeyRange};
use crate::metadata::Index;
use crate::outcome::{Error, ErrorCode};
use crate::replica::IndexWork;
use crate::wire::{IndexQuery, IndexState, QueryCost};
use crate::workers::{Next, Worker, report_failure};

/// The retry delay after an index build or drop fails.
const RETRY: Duration = Duration::from_secs(1);

/// The minimum pause between two pages of a build.
const PAUSE_MIN: Duration = Duration::from_millis(1);

/// A query, and the index chosen for it.
#[derive(Debug)]
pub(crate) struct IndexScan {
    name: String,
    index: Index,
    query: Query,
    keys: Option<KeyRange>,
}

impl IndexScan {
    /// Chooses the index by name, or else the oldest one on the path that can serve the query. Indexes on one path may differ in what
    /// they find and in its order, so a new one must not take over.
    pub(crate) fn plan(
        model: &dyn DataModel,
        Definition { name: keyspace, catalog }: Definition<'_>,
        query: &IndexQuery,
    ) -> Result<Self, Error> {
        let known = catalog.indexes(keyspace);
        let by_name = known.iter().find(|(name, _)| *name == query.on);
        let needs_range = query.equals.is_none();
        let by_path = || {
            let on_path = known.iter().filter(|(_, index)| index.on.definition().is_on(&query.on));
            on_path.min_by_key(|(_, index)| (needs_range && !index.on.range, index.id))
        };
        let Some((name, index)) = by_name.or_else(by_path).cloned() else {
            let on = &query.on;
            let reason = if keyspace.is_empty() {
                format!("the default keyspace has no index on `{on}`; name a keyspace of documents")
            } else {
                format!(
                    "`{keyspace}` has no index on `{on}`; create one with `stormglass keyspace index create {keyspace} NAME --on {on}`"
                )
            };
            return Err(Error::invalid(ErrorCode::IndexNotFound, reason));
        };
        let query = model.query(index.on.definition(), query)?;
        Ok(Self { name, index, query: query.in_value_order(true), keys: None })
    }

    /// Restricts it to the rows with these keys.
    pub(crate) fn among(self, keys: Option<KeyRange>) -> Self {
        Self { keys, ..self }
    }

    /// The cost of a page.
    pub(crate) fn cost(&self, listed: &Listed) -> QueryCost {
        let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        QueryCost {
            index: self.name.clone(),
            path: self.index.on.path.clone(),
            nodes: count(listed.nodes),
            sent: count(listed.sent),
            read_again: count(listed.read_again),
        }
    }
}

impl ScanOrder for IndexScan {
    fn key_at(&self, position: &Bytes) -> Bytes {
        // Nodes are trusted to send valid entries. A malformed one matches no document.
        key_of(position).unwrap_or_default()
    }

    fn position_of(&self, key: &Bytes, value: &[u8]) -> Option<Bytes> {
        self.query.place(key, value)
    }

    fn range(&self) -> IndexRange {
        let keys = self.keys.clone();
        IndexRange { id: self.index.id, bounds: self.query.bounds(), in_value_order: true, keys }
    }

    fn keys(&self) -> Option<&KeyRange> {
        self.keys.as_ref()
    }
}

/// The status of a keyspace's indexes on this node.
pub(crate) fn index_status(context: &NodeContext, keyspace: &str) -> Vec<IndexState> {
    let coordinator = context.coordinator();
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
    context.keyspaces().indexes(keyspace).iter().map(state).collect()
}

/// Builds and drops local indexes to match the cluster metadata. It sleeps as long as it works, leaving half of the disk time to clients.
pub(crate) struct IndexBuilder {
    pub(crate) context: Arc<NodeContext>,
    pub(crate) group: Group,
}

impl Worker for IndexBuilder {
    const KIND: WorkerKind = WorkerKind::IndexBuilder;

    async fn step(&mut self) -> Next {
        let clock = self.context.world.clock();
        let keyspaces = self.group.keyspaces();
        let began = clock.now();
        let mut is_more = false;
        let mut has_failed = false;
        for (name, keyspace) in keyspaces.names().filter_map(|name| Some((name, keyspaces.get(name)?))) {
            let Ok(coordinator) = self.context.coordinator_of(keyspace.id, keyspace.replication) else { continue };
            if keyspaces.can_have_indexes(name) {
                let wanted = keyspaces.indexes(name).iter().map(|(_, index)| (index.id, index.on.definition()));
                let work = coordinator.replica().keep_indexes(&wanted.collect::<Vec<_>>()).await;
                is_more |= work == Ok(IndexWork::More);
                if let Err(refusal) = work {
                    report_failure(&self.context, "building an index", &refusal.message);
                    has_failed = true;
                }
            }
        }
        match (is_more, has_failed) {
            (_, true) => Next::Sleep(RETRY),
            (true, _) => Next::Sleep(clock.now().saturating_since(began).max(PAUSE_MIN)),
            (false, _) => {
                self.group.keyspaces_changed(&keyspaces).await;
                Next::Continue
            }
        }
    }
}
