//! Persists the newest placement in which a node has served. After a restart the node serves no older epoch, even if its copy of the
//! metadata lags. `replica/epochs.rs` says which requests need not wait for it.
//!
//! ```text
//!   engine key   system/0/placement   {"cluster":7,"plan":{"epoch":5,...},"new_disks":{...}}      written before serving in it
//! ```

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use engine::{Batch, Db};
use serde::{Deserialize, Serialize};
use stormglass_group::Group;
use stormglass_world::probe;

use super::release::Release;
use super::{Next, Worker, report_failure, streaming};
use crate::context::NodeContext;
use crate::interceptor::WorkerKind;
use crate::metadata::{Plan, placement};
use crate::replica::{store_system_record, system_key};
use crate::replica_set::NewDisk;
use crate::ring::{Arrangement, Handover, PartitionId, Placement};
use crate::startup::StartError;
use crate::world::NodeId;

const NAME: &[u8] = b"placement";

/// The retry delay after a failure to persist an epoch.
const PAUSE: Duration = Duration::from_millis(200);

#[derive(Serialize, Deserialize)]
struct Record {
    cluster: u64,
    plan: Plan,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    owners: Vec<NodeId>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    moving: BTreeMap<PartitionId, NodeId>,
    new_disks: BTreeMap<NodeId, NewDisk>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    zones: BTreeMap<NodeId, String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    handover: Option<Handover>,
}

/// Loads the stored placement; `None` if the disk has never served.
pub(crate) async fn load(db: &Db) -> Result<Option<Placement>, StartError> {
    let Some(found) = db.get(&system_key(NAME)).await? else { return Ok(None) };
    let unreadable = |reason: String| StartError::PlacementRecord { reason };
    let Record { cluster, plan, owners, moving, new_disks, zones, handover } =
        serde_json::from_slice(&found.value).map_err(|error| unreadable(error.to_string()))?;
    Ok(Some(placement(&plan, Arrangement { owners, moving, new_disks, zones, handover })?.of_cluster(cluster)))
}

/// Deletes the stored placement and rebuild progress from restored data, because their epoch numbers may be reused.
pub(crate) async fn forget(db: &Db) -> Result<(), engine::Error> {
    probe("placement: the stored record is deleted");
    db.write(streaming::forget(Batch::new()).delete(system_key(NAME))).await?;
    db.sync().await
}

async fn keep(db: &Db, placement: &Placement) -> Result<(), engine::Error> {
    let (epoch, replication, partitions) = (placement.epoch(), placement.replication(), placement.partitions());
    let plan = Plan { epoch, replication, partitions, nodes: placement.members().to_vec() };
    let Arrangement { owners, moving, new_disks, zones, handover } = placement.arrangement();
    let record = Record { cluster: placement.cluster(), plan, owners, moving, new_disks, zones, handover };
    let record = serde_json::to_vec(&record).expect("the placement record serializes to JSON");
    // Sync regardless of the durability setting: a streaming source must never serve an older epoch again.
    store_system_record(db, NAME, &record).await
}

/// Persists each new epoch, after which the replica may serve in it.
pub(crate) struct EpochKeeper {
    context: Arc<NodeContext>,
    group: Group,
    release: Release,
    /// The last epoch handled.
    epoch: u64,
}

impl EpochKeeper {
    pub(crate) fn new(context: Arc<NodeContext>, group: Group) -> Self {
        Self { context, group, release: Release::default(), epoch: 0 }
    }
}

impl Worker for EpochKeeper {
    const KIND: WorkerKind = WorkerKind::EpochKeeper;

    async fn step(&mut self) -> Next {
        let Self { context, group, release, epoch } = self;
        let coordinator = context.coordinator();
        let epochs = coordinator.replica().epochs();
        group.knows_epoch(*epoch + 1).await;
        let (keyspaces, placement) = (group.keyspaces(), group.placement());
        // After a restart, the epoch may be stored while its partition deletions are still pending.
        let is_stored = placement.epoch() <= epochs.stored();
        let kept = if is_stored { Ok(()) } else { keep(coordinator.replica().db(), &placement).await };
        epochs.store(kept.is_ok().then_some(placement.epoch()));
        if let Err(error) = kept {
            report_failure(context, "storing the placement", &error);
            probe("placement: storing an epoch is retried");
            // A full disk may regain space. On a failed disk, the retries fail until the node restarts.
            return Next::Sleep(PAUSE);
        }
        probe("placement: a node enters an epoch");
        // Delete in this task: no later move is served until it is done, so no partition is deleted after moving back here.
        *epoch = placement.epoch();
        release.plan(&placement, &keyspaces, context.config.node);
        release.run(context, group, *epoch).await;
        Next::Continue
    }
}
