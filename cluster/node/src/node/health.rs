//! A node's health checks, and what a program needs to recover it from a disk failure.
//!
//! ```text
//!   a write or sync fails ─▶ needs_reopening ─▶ check_reopening, until it passes ─▶ release ─▶ start the node again
//! ```
//!
//! Recovery takes the path of a restart. After a failed sync neither the files nor the state in memory that was derived from them can be
//! trusted, so nothing is resumed in place. The node starts no task for any of this: the program calls it, as `stormglass serve` does.

use std::sync::atomic::Ordering;
use std::time::Duration;

use engine::{Db, Error, Options};
use stormglass_world::any::BoxFuture;
use stormglass_world::{DiskError, DiskErrorKind};

use super::{Node, Parts};
use crate::metadata::FOLDER;
use crate::vitals::Vitals;

impl Node {
    /// The figures for monitoring. The node probes the other replicas, and waits up to `timeout` for them.
    pub async fn vitals(&self, timeout: Duration) -> Vitals {
        self.parts.vitals(timeout).await
    }

    /// Measures the round trip to each member that is not down, for at most `timeout`.
    pub async fn round_trips(&self, timeout: Duration) -> Vec<(crate::world::NodeId, Duration)> {
        self.context().coordinator().round_trips(timeout).await.into_iter().collect()
    }

    /// Checks that the node serves its replicas and can write to some keyspace at that keyspace's level. It waits up to `timeout`
    /// for the other replicas.
    ///
    /// # Errors
    ///
    /// The reason why it is not ready.
    pub async fn check_ready(&self, timeout: Duration) -> Result<(), String> {
        self.parts.check_ready(timeout).await
    }

    /// Tests the disk with a small write. Call it every few seconds, so that the health of an idle node shows a hung or failed disk too.
    pub async fn probe_disk(&self) {
        // The engine keeps the result.
        let _ = self.context().db().probe_disk().await;
    }

    /// Describes the disk if it hangs or has failed its last probe.
    pub fn disk_fault(&self) -> Option<String> {
        self.parts.service.handlers.monitor.disk_fault()
    }

    /// Reads the backup folder for [`Node::vitals`], if a minute has passed or a backup has ended. Call it every second.
    pub async fn survey_backups(&self) {
        self.parts.survey_backups().await;
    }

    /// Whether a disk failure has stopped the node's writes until its data is reopened.
    pub fn needs_reopening(&self) -> bool {
        // The member itself notices a failed flush only at its next write.
        let group = &self.context().group;
        self.engine_statistics().poisoned.is_some()
            || group.has_disk_failed()
            || group.db().statistics().poisoned.is_some()
    }

    /// Checks that the disk accepts writes and that the data would open. Until then the node is more useful as it is, serving reads.
    ///
    /// # Errors
    ///
    /// The failure that reopening would meet.
    pub async fn check_reopening(&self) -> Result<(), Error> {
        self.parts.check_reopening().await
    }

    /// Closes both engines, whatever state they are in, and unlocks the data directory. The caller must then stop the node's tasks.
    pub async fn release(&self) {
        // A failed engine reports its failure again, and still releases its lock.
        let _ = self.close().await;
        let _ = self.context().group.db().close().await;
    }

    /// Sets how often this process has reopened the node's data, for its status and metrics.
    pub fn set_reopenings(&self, count: u64) {
        self.parts.service.handlers.monitor.reopenings.store(count, Ordering::Relaxed);
    }

    /// Names the program's build in the node's status and metrics. Only the first call counts. The default is this package's version.
    pub fn set_build(&self, build: &'static str) {
        self.parts.service.handlers.monitor.build.get_or_init(|| build);
    }
}

impl Parts {
    fn vitals(&self, timeout: Duration) -> BoxFuture<'_, Vitals> {
        Box::pin(async move { self.service.handlers.monitor.vitals(timeout).await })
    }

    fn check_ready(&self, timeout: Duration) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(async move {
            let health = self.service.handlers.monitor.health(&self.context.keyspaces(), timeout).await;
            health.not_ready().map_or(Ok(()), Err)
        })
    }

    fn survey_backups(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            self.service.handlers.backups.survey().await;
        })
    }

    fn check_reopening(&self) -> BoxFuture<'_, Result<(), Error>> {
        Box::pin(async move {
            let context = &self.context;
            let data = &context.config.data;
            for (db, directory) in [(context.db(), data.clone()), (context.group.db().clone(), data.join(FOLDER))] {
                db.probe_disk().await?;
                Db::open_read_only(context.world.clone(), &directory, Options::default()).await?.0.close().await?;
            }
            if self.service.handlers.monitor.has_room().await {
                Ok(())
            } else {
                Err(DiskError::new(DiskErrorKind::NoSpace, "reopen", data).into())
            }
        })
    }
}
