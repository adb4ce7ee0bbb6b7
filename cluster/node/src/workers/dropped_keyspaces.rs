//! Deletes the data of dropped keyspaces, at startup and after each drop.
//! Rows that arrive after the deletion are removed at the next restart.

use std::collections::BTreeSet;
use std::ops::Bound;
use std::sync::Arc;
use std::time::Duration;

use engine::{Batch, Db, ScanLimits};
use stormglass_group::Group;
use stormglass_world::probe;

use super::{Next, Worker, report_failure};
use crate::context::NodeContext;
use crate::interceptor::WorkerKind;
use crate::replica::{
    DroppedIds, GcWatermarks, catalogue_key, engine_key, forget_entries_of_keyspace, forget_promises_of_keyspace,
};
use crate::ring::PartitionId;

/// The retry delay after a failed deletion. A full disk may regain space, and a corrupt block may be rebuilt.
const RETRY: Duration = Duration::from_secs(1);

pub(crate) struct DroppedKeyspaces {
    context: Arc<NodeContext>,
    group: Group,
    dropped: DroppedIds,
    deleted: BTreeSet<u32>,
}

impl DroppedKeyspaces {
    pub(crate) fn new(context: Arc<NodeContext>, group: Group) -> Self {
        let dropped = context.coordinator().replica().dropped.clone();
        Self { context, group, dropped, deleted: BTreeSet::new() }
    }
}

impl Worker for DroppedKeyspaces {
    const KIND: WorkerKind = WorkerKind::DroppedKeyspaces;

    async fn step(&mut self) -> Next {
        let keyspaces = self.group.keyspaces();
        for keyspace in keyspaces.removed() {
            self.dropped.insert(keyspace);
            if !self.deleted.contains(&keyspace)
                && let Err(error) = forget(&self.context.db(), keyspace).await
            {
                report_failure(&self.context, "deleting a dropped keyspace", &error);
                probe("keyspaces: a deletion is retried");
                return Next::Sleep(RETRY);
            }
            self.deleted.insert(keyspace);
        }
        self.group.keyspaces_changed(&keyspaces).await;
        Next::Continue
    }
}

async fn forget(db: &Db, keyspace: u32) -> Result<(), engine::Error> {
    let first = |keyspace| engine_key(keyspace, PartitionId(0), &[]);
    let from = first(keyspace);
    let until = first(keyspace + 1);
    let range = (Bound::Included(from.clone()), Bound::Excluded(until.clone()));
    let page = db.scan(range, ScanLimits { entries: 1, bytes: 1 }, &db.snapshot()).await?;
    if !page.entries.is_empty() || db.get(&catalogue_key(keyspace)).await?.is_some() {
        probe("keyspaces: the rows of a dropped keyspace are deleted");
        let batch = forget_promises_of_keyspace(keyspace, Batch::new().delete_range(from, Some(&until)));
        let batch = forget_entries_of_keyspace(keyspace, batch);
        db.write_using_reserve(GcWatermarks::forget_keyspace(keyspace, batch)).await?;
    }
    Ok(())
}
