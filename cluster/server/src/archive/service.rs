//! The backup tasks of one node, as two loops, so that a slow store does not delay the schedule.
//!
//! ```text
//!   on the leader    make a backup if one is due
//!   on every node    list the store ─▶ choose a backup ─▶ prune the folder ─▶ prune the store ─▶ upload
//!                                                                          meanwhile, prune the folder again
//! ```

use std::collections::BTreeSet;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::{Either, join, select};
use stormglass_node::node::Node;
use stormglass_world::any::BoxFuture;
use stormglass_world::failed_jobs::FailedJobs;
use stormglass_world::{Clock, NodeId, World};

use super::catalog::Catalog;
use super::error::Error;
use super::folder::{self, LocalBackup};
use super::index::Index;
use super::schedule::{Connect, back_up_if_due};
use super::status::{Status, Task};
use super::store::Store;
use super::upload::{Upload, choose};

/// The bounds of the pause between rounds, which is a tenth of the interval.
const PAUSE_MIN: Duration = Duration::from_secs(1);
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// What a node does about backups. The default is nothing.
#[derive(Clone)]
#[non_exhaustive]
pub struct Policy {
    /// The time from one backup to the next.
    pub interval: Option<Duration>,
    /// How many complete backups are kept, in the folder and in the store. At least 2: other nodes may lack the commit of the last.
    pub keep: Option<usize>,
    /// Where backups are copied to.
    pub store: Option<Arc<dyn Store>>,
    /// The largest chunk.
    pub chunk_bytes: usize,
}

impl Default for Policy {
    fn default() -> Self {
        Self { interval: None, keep: None, store: None, chunk_bytes: 2 << 20 }
    }
}

impl Policy {
    /// Whether it asks for anything.
    pub fn is_active(&self) -> bool {
        self.interval.is_some() || self.keep.is_some() || self.store.is_some()
    }
}

/// Runs until it is dropped, which is safe at any time.
pub fn run(node: Node, policy: Policy, connect: Connect, status: Status) -> BoxFuture<'static, ()> {
    assert!(policy.keep.is_none_or(|keep| keep >= 2), "the configuration is validated");
    status.lock().interval = policy.interval;
    status.lock().stored_micros = policy.store.as_ref().map(|_| node.world().clock().wall().micros);
    let service = Service { node, policy, status, failed_jobs: FailedJobs::default() };
    Box::pin(async move {
        join(service.keep_scheduling(&connect), service.keep_storing()).await;
    })
}

struct Service {
    node: Node,
    policy: Policy,
    status: Status,
    failed_jobs: FailedJobs,
}

/// What saves requests in the next round.
#[derive(Default)]
struct Cache {
    verified: BTreeSet<String>,
    /// The id of the backup whose time the status has.
    newest: Option<u64>,
}

impl Service {
    async fn sleep(&self, time: Duration) {
        let clock = self.node.world().clock();
        clock.sleep_until(clock.now() + time).await;
    }

    /// Reports an attempt in the metrics, the log and the system tables.
    fn record(&self, task: Task, outcome: Result<(), Error>) {
        let had_failed = self.status.record(task, outcome.is_err());
        let name = task.as_str();
        let failure =
            outcome.err().map(|error| format!("the backup task `{name}` failed and will be retried: {error}"));
        match &failure {
            Some(failure) => {
                let is_due = self.failed_jobs.should_log(name, self.node.world().clock().now());
                if is_due || !had_failed {
                    tracing::error!("{failure}; see the runbook \"Failing backups\"");
                }
            }
            None if had_failed => tracing::info!("the backup task `{name}` no longer fails"),
            None => {}
        }
        self.node.backups().note_task(name, failure);
    }

    fn pause(&self) -> Duration {
        self.policy.interval.map_or(PAUSE_MAX, |interval| (interval / 10).clamp(PAUSE_MIN, PAUSE_MAX))
    }

    async fn keep_scheduling(&self, connect: &Connect) {
        let Some(interval) = self.policy.interval else { return };
        let mut pause = self.pause();
        loop {
            self.sleep(pause).await;
            let outcome = back_up_if_due(&self.node, connect, interval).await;
            // Even an attempt that fails makes the other nodes read all their data.
            pause = if outcome.is_ok() { self.pause() } else { (pause * 2).min(interval) };
            self.record(Task::Schedule, outcome);
        }
    }

    async fn keep_storing(&self) {
        let group = self.node.group();
        let mut cache = Cache::default();
        while self.policy.keep.is_some() || self.policy.store.is_some() {
            let view = group.view();
            // A restored node has the id of the original cluster, and no placement, until it joins its own.
            let is_member = view.status.cluster != 0 && group.placement().cluster() == view.status.cluster;
            // A copy of a node's disk has both.
            if !is_member || !self.node.is_disk_confirmed() {
                self.sleep(PAUSE_MIN).await;
                continue;
            }
            self.round(view.status.cluster, view.status.node, &mut cache).await;
            self.sleep(self.pause()).await;
        }
    }

    async fn round(&self, cluster: u64, name: NodeId, cache: &mut Cache) {
        let local = match folder::list(&self.node, cluster).await {
            Ok(local) => local,
            Err(error) if self.policy.store.is_some() => return self.record(Task::Upload, Err(error)),
            Err(error) => return self.record(Task::PruneFolder, Err(error)),
        };
        let Some(store) = self.policy.store.as_deref() else { return self.prune_folder(&local, &[]).await };
        let catalog = match Catalog::read(store, Some(cluster)).await {
            Ok(catalog) => catalog,
            Err(error) => {
                self.record(Task::Upload, Err(error));
                return self.prune_folder(&local, &[]).await;
            }
        };
        self.node.backups().reserve_numbers(catalog.parts.last().map_or(0, |part| part.number));
        let surveyed = self.survey(store, &catalog, cache).await;
        let chosen = choose(local.iter(), &catalog, name);
        let uploading = chosen.map(|backup| backup.manifest.number);
        self.prune_folder(&local, uploading.as_slice()).await;
        let transfers = async {
            if let Some(keep) = self.policy.keep {
                self.record(Task::PruneStore, super::prune::prune(store, &catalog, name, keep).await);
            }
            let Some(backup) = chosen else { return Ok(()) };
            let upload = Upload {
                world: self.node.world(),
                store,
                status: &self.status,
                node: name,
                folder: self.node.backups().own_backups(),
                chunk_bytes: self.policy.chunk_bytes,
                verified: &mut cache.verified,
            };
            upload.run(backup, &catalog).await
        };
        let uploaded = self.prune_folder_during(transfers, uploading, store, cluster, name).await;
        self.record(Task::Upload, uploaded.and(surveyed));
    }

    /// Transfers can outlast many backups. Pruning spares the one in upload, and the one that would be chosen next.
    async fn prune_folder_during(
        &self,
        transfers: impl Future<Output = Result<(), Error>>,
        uploading: Option<u32>,
        store: &dyn Store,
        cluster: u64,
        name: NodeId,
    ) -> Result<(), Error> {
        let mut transfers = pin!(transfers);
        let mut next = None;
        while self.policy.keep.is_some() {
            let listing = pin!(async {
                self.sleep(self.pause()).await;
                Catalog::read(store, Some(cluster)).await
            });
            // Only the wait is raced with the transfers, so that no removal is abandoned halfway.
            let catalog = match select(transfers.as_mut(), listing).await {
                Either::Left((outcome, _)) => return outcome,
                Either::Right((catalog, _)) => catalog,
            };
            let local = match folder::list(&self.node, cluster).await {
                Ok(local) => local,
                Err(error) => {
                    self.record(Task::PruneFolder, Err(error));
                    continue;
                }
            };
            // The transfers report a store that fails.
            if let Ok(catalog) = catalog {
                let others = local.iter().filter(|backup| Some(backup.manifest.number) != uploading);
                next = choose(others, &catalog, name).map(|backup| backup.manifest.number);
            }
            let spared: Vec<u32> = uploading.into_iter().chain(next).collect();
            self.prune_folder(&local, &spared).await;
        }
        transfers.await
    }

    async fn prune_folder(&self, local: &[LocalBackup], spared: &[u32]) {
        if let Some(keep) = self.policy.keep {
            self.record(Task::PruneFolder, folder::prune(&self.node, local, keep, spared).await);
        }
    }

    async fn survey(&self, store: &dyn Store, catalog: &Catalog, cache: &mut Cache) -> Result<(), Error> {
        let complete = catalog.complete();
        self.status.lock().stored = Some(complete.len());
        self.status.lock().stored_degraded = Some(complete.iter().filter(|backup| backup.is_degraded()).count());
        if let Some(part) = complete.last().and_then(|backup| backup.parts.values().next())
            && cache.newest != Some(part.id)
        {
            let index = Index::read(store, part).await?;
            self.status.lock().stored_micros = Some(index.created_micros);
            cache.newest = Some(part.id);
            tracing::info!("backup {} is complete in the backup store", part.number);
        }
        Ok(())
    }
}
