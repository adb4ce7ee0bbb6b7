//! This node's part in an online backup. The client chooses the backup number, so that all nodes use the same one.
//!
//! ```text
//!   BackupRequest       checkpoint ─▶ wait for Copy ─▶ copy ─▶ wait for Commit ─▶ commit the manifest
//!   ClientBackup { 7 }  checkpoint ─▶ copy                     a backup of this node alone, without a manifest
//!   ClientBackup { 0 }  the last number, and the progress of a running backup
//! ```

mod hold;
mod job;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use engine::backup::Checkpoint;
use parking_lot::{Mutex, MutexGuard};
use stormglass_metadata::ring::Placement;
use stormglass_world::{AnyWorld, Clock, Disk, DiskError, DiskErrorKind, Instant, Tasks, World};
use tokio::sync::RwLock;

use self::job::{Job, Stage};
use super::{BackupReply, BackupRequest, Manifest, NodeCheckpoint};
use crate::backup;
use crate::context::{Call, Handler, NodeContext, Outcome};
use crate::outcome::{Error, ErrorCode};
use crate::wire::{BackupState, ClientBackup};

/// How often a job checks whether it may enter its next stage.
const POLL: Duration = Duration::from_millis(20);

/// The folder beside the data directories of a machine, with one folder of backups for each node.
const FOLDER: &str = "backups";

/// How long a backup waits to catch up with metadata changes committed before it.
const AGREED: Duration = Duration::from_secs(2);

/// How often the backup folder is read, to notice what other programs have added or removed.
const SURVEY_INTERVAL: Duration = Duration::from_secs(60);

/// Why a job ends before its commit.
enum Interruption {
    /// The client did not ask for the next stage. This node is not at fault.
    Abandoned,
    Reply(BackupReply),
}

impl From<BackupReply> for Interruption {
    fn from(reply: BackupReply) -> Self {
        Self::Reply(reply)
    }
}

/// The complete backups in a node's folder.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Stock {
    pub(crate) complete: usize,
    /// When the newest was made, in microseconds since 1970.
    pub(crate) newest_micros: Option<u64>,
}

/// The default backup directory, next to the data directory.
pub fn usual_folder(data: &Path) -> PathBuf {
    data.parent().unwrap_or(data).join(FOLDER)
}

/// Makes this node's backups, one at a time.
pub struct Backups {
    context: Arc<NodeContext>,
    inner: Mutex<Inner>,
    /// A removal holds it exclusively: a copy or a listing beside it would fail.
    folder_lock: RwLock<()>,
}

struct Inner {
    folder: PathBuf,
    state: BackupState,
    /// The latest cluster backup.
    job: Option<Job>,
    stock: Option<Stock>,
    /// When `stock` is next refreshed.
    survey_at: Instant,
    /// The highest number in use outside the folder.
    reserved: u32,
    /// Why each task of the schedule failed, if its last attempt did.
    task_failures: BTreeMap<&'static str, Option<String>>,
}

impl Handler<ClientBackup> for Arc<Backups> {
    async fn handle(&self, _: Call, ClientBackup { number }: ClientBackup) -> Result<Outcome<BackupState>, Error> {
        if number == 0 {
            return Ok(Outcome::of(self.backup_state().await.map_err(unreadable_folder)));
        }
        let state = self.begin_backup(number).await?;
        let backups = self.clone();
        drop(self.context.world.tasks().spawn("a backup", async move {
            let made = backups.back_up_alone(number).await;
            backups.end_backup(made);
        }));
        Ok(Outcome::of(Ok(state)))
    }
}

impl Handler<Box<BackupRequest>> for Arc<Backups> {
    async fn handle(&self, _: Call, request: Box<BackupRequest>) -> Result<Outcome<(BackupReply, BackupState)>, Error> {
        let request = *request;
        Ok(Outcome::of(Ok(self.serve_backup(request)?)))
    }
}

fn unreadable_folder(error: engine::Error) -> Error {
    tracing::error!("a backup request failed, because the backup folder cannot be read: {error}");
    Error::not_applied(ErrorCode::Unavailable, error.to_string())
}

impl Backups {
    pub(crate) fn new(context: Arc<NodeContext>) -> Self {
        let folder = usual_folder(&context.config.data);
        let survey_at = Instant::default();
        let state = BackupState::default();
        let task_failures = BTreeMap::new();
        let inner = Inner { folder, state, job: None, stock: None, survey_at, reserved: 0, task_failures };
        Self { context, inner: Mutex::new(inner), folder_lock: RwLock::new(()) }
    }

    pub(crate) fn set_folder(&self, folder: &Path) {
        self.backups().folder = folder.to_path_buf();
    }

    /// Makes later backups take numbers above `number`, even if the folder is empty.
    pub fn reserve_numbers(&self, number: u32) {
        self.backups().reserved = number;
    }

    /// Records the last attempt of a scheduled task, for the system tables.
    pub fn note_task(&self, task: &'static str, failure: Option<String>) {
        self.backups().task_failures.insert(task, failure);
    }

    /// Why a scheduled task is failing.
    pub(crate) fn task_failure(&self) -> Option<String> {
        self.backups().task_failures.values().flatten().next().cloned()
    }

    /// Lists the folder, which may not exist yet.
    pub async fn list(&self) -> Result<Vec<backup::Listed>, engine::Error> {
        let _shared = self.folder_lock.read().await;
        match backup::list(&self.context.world, &self.own_backups(), false).await {
            Err(engine::Error::Disk(disk)) if disk.kind == DiskErrorKind::NotFound => Ok(Vec::new()),
            // An operator created it, or the first backup crashed before it wrote the marker. A backup refuses it if it has other files.
            Err(engine::Error::NotThis { .. }) => Ok(Vec::new()),
            listed => listed,
        }
    }

    /// Removes a backup unless the folder is in use, and returns whether it did.
    pub async fn remove_if_idle(&self, number: u32) -> Result<bool, engine::Error> {
        let Ok(_exclusive) = self.folder_lock.try_write() else { return Ok(false) };
        backup::remove(&self.context.world, &self.own_backups(), number).await?;
        self.backups().survey_at = Instant::default();
        Ok(true)
    }

    fn backups(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock()
    }

    /// The bytes done and the total of the running backup.
    pub(crate) fn progress(&self) -> Option<(u64, u64)> {
        let state = &self.backups().state;
        (state.making > 0).then_some((state.bytes_done, state.bytes_total))
    }

    /// The row of the system table.
    pub(crate) fn row(&self) -> serde_json::Value {
        let task_failure = self.task_failure();
        let Inner { folder, state, stock, .. } = &*self.backups();
        serde_json::json!({
            "folder": folder.to_string_lossy(),
            "complete": stock.map(|stock| stock.complete),
            "newest_micros": stock.and_then(|stock| stock.newest_micros),
            "in_progress": (state.making > 0).then_some(state.making),
            "done_bytes": state.bytes_done,
            "total_bytes": state.bytes_total,
            "last_failure": Some(&state.failure).filter(|failure| !failure.is_empty()),
            "task_failure": task_failure,
        })
    }

    /// The result of the last survey.
    pub(crate) fn stock(&self) -> Option<Stock> {
        self.backups().stock
    }

    /// Reads the backup folder if that is due. A folder that cannot be read holds no usable backup.
    pub(crate) async fn survey(&self) {
        let now = self.context.world.clock().now();
        {
            let mut backups = self.backups();
            if now < backups.survey_at || backups.state.making != 0 {
                return;
            }
            backups.survey_at = now + SURVEY_INTERVAL;
        }
        let listed = self.list().await.unwrap_or_default();
        let made = listed.iter().filter_map(|listed| Some(listed.backup.as_ref().ok()?.rows.created_micros));
        self.backups().stock = Some(Stock { complete: made.clone().count(), newest_micros: made.max() });
    }

    /// Starts or advances a cluster backup, and reports its progress.
    fn serve_backup(self: &Arc<Self>, request: BackupRequest) -> Result<(BackupReply, BackupState), Error> {
        let (id, manifest) = match &request {
            BackupRequest::Checkpoint { manifest } => {
                let manifest = Manifest::from_json(manifest).map_err(Error::invalid_request)?;
                (manifest.id, Some(manifest))
            }
            BackupRequest::Copy { id } | BackupRequest::Commit { id } => (*id, None),
        };
        let now = self.context.world.clock().now();
        let mut guard = self.backups();
        let backups = &mut *guard;
        let reply = match (&mut backups.job, manifest) {
            (Some(job), _) if job.id() == id => job.ask(Stage::of(&request), now),
            (job, Some(manifest)) => {
                if backups.state.making != 0 || job.as_ref().is_some_and(Job::is_writing) {
                    BackupReply::Failed("another backup is running; wait for it to finish".to_string())
                } else {
                    *job = Some(Job::new(manifest.id, now));
                    drop(self.context.world.tasks().spawn("a cluster backup", Arc::clone(self).run_job(manifest)));
                    BackupReply::Working
                }
            }
            _ => BackupReply::Failed("the node restarted, or another backup began".to_string()),
        };
        Ok((reply, backups.state.clone()))
    }

    async fn run_job(self: Arc<Self>, manifest: Manifest) {
        let id = manifest.id;
        let reply = match self.run_stages(manifest).await {
            Ok(()) => return,
            Err(Interruption::Abandoned) => {
                tracing::info!("a cluster backup was abandoned by its client, or failed on another node");
                BackupReply::Failed("the node timed out waiting for the client".to_string())
            }
            Err(Interruption::Reply(reply)) => {
                if let BackupReply::Failed(reason) = &reply {
                    tracing::error!("this node's part of a cluster backup failed: {reason}");
                }
                reply
            }
        };
        self.with_job(id, |job| job.fail(reply));
    }

    async fn run_stages(&self, manifest: Manifest) -> Result<(), Interruption> {
        let id = manifest.id;
        let number = manifest.number;
        self.require_placement(&manifest)?;
        let checkpoint = self.checkpoint_with_all(&manifest).await?;
        self.require_placement(&manifest)?;
        self.finish_stage(id, Stage::Checkpoint).await?;

        self.begin_backup(number).await.map_err(|error| BackupReply::Failed(error.message))?;
        let pending = Manifest { is_committed: false, ..manifest };
        let made = self.copy(checkpoint, number, Some(&pending)).await.map_err(|error| error.to_string());
        self.end_backup(made.clone());
        made.map_err(BackupReply::Failed)?;
        self.finish_stage(id, Stage::Copy).await?;

        let committed = Manifest { is_committed: true, ..pending };
        let stored = committed.store(self.context.world.disk(), &self.own_backups()).await;
        stored.map_err(|error| BackupReply::Failed(error.to_string()))?;
        self.backups().survey_at = Instant::default();
        self.with_job(id, |job| job.finish(Stage::Commit));
        Ok(())
    }

    /// Both the applied metadata and the placement that decides which rows are deleted must be those of the manifest.
    fn require_placement(&self, manifest: &Manifest) -> Result<Arc<Placement>, BackupReply> {
        let group = &self.context.group;
        let status = &group.view().status;
        let placement = group.placement();
        let agrees = status.cluster == manifest.cluster
            && manifest.nodes.get(&status.node) == Some(&status.disk)
            && status.epoch == manifest.epoch
            && placement.epoch() == manifest.epoch;
        if agrees { Ok(placement) } else { Err(BackupReply::PlacementChanged) }
    }

    /// Records that a stage is done, and waits until the client asks for the next one.
    async fn finish_stage(&self, id: u64, stage: Stage) -> Result<(), Interruption> {
        let clock = self.context.world.clock();
        self.with_job(id, |job| job.finish(stage));
        loop {
            match self.with_job(id, |job| (job.is_writing(), job.is_abandoned(clock.now()))) {
                Some((true, _)) => return Ok(()),
                Some((false, false)) => clock.sleep_until(clock.now() + POLL).await,
                _ => return Err(Interruption::Abandoned),
            }
        }
    }

    /// `None` if another job has replaced this one.
    fn with_job<T>(&self, id: u64, action: impl FnOnce(&mut Job) -> T) -> Option<T> {
        self.backups().job.as_mut().filter(|job| job.id() == id).map(action)
    }

    /// This node's folder.
    pub fn own_backups(&self) -> PathBuf {
        self.backups().folder.join(self.context.config.node.to_string())
    }

    /// Fails if another backup is running or `number` is not above the last backup's.
    async fn begin_backup(&self, number: u32) -> Result<BackupState, Error> {
        let before = {
            let state = &mut self.backups().state;
            if state.making != 0 {
                return Err(Error::invalid_request(format!(
                    "backup {} is running; wait for it to finish",
                    state.making
                )));
            }
            std::mem::replace(state, BackupState { making: number, ..state.clone() })
        };
        let begun = match self.list_backups().await {
            Ok(listed) if listed.last < number => Ok(BackupState { making: number, failure: String::new(), ..listed }),
            Ok(BackupState { last, .. }) => Err(Error::invalid_request(format!(
                "invalid backup number {number}: it must be greater than {last}, the last one"
            ))),
            Err(error) => Err(unreadable_folder(error)),
        };
        self.backups().state = begun.clone().unwrap_or(before);
        begun
    }

    async fn backup_state(&self) -> Result<BackupState, engine::Error> {
        let state = self.backups().state.clone();
        // The directory of a running backup may be incomplete.
        if state.making != 0 {
            return Ok(state);
        }
        let BackupState { last, folder, failure, .. } = self.list_backups().await?;
        let failure = if state.failure.is_empty() { failure } else { state.failure };
        Ok(BackupState { last, folder, failure, ..state })
    }

    /// The folder, its last backup, and why that cannot be restored, if it cannot.
    async fn list_backups(&self) -> Result<BackupState, engine::Error> {
        let folder = self.own_backups();
        let listed = self.list().await?;
        let last = listed.last().map_or(0, |listed| listed.number).max(self.backups().reserved);
        let failure = listed.last().and_then(|listed| listed.backup.as_ref().err());
        let failure = failure.map(ToString::to_string).unwrap_or_default();
        Ok(BackupState { last, folder: folder.display().to_string(), failure, ..Default::default() })
    }

    fn end_backup(&self, made: Result<backup::Made, String>) {
        let Inner { state, survey_at, .. } = &mut *self.backups();
        match &made {
            Ok(_) => tracing::info!("backup {} is written", state.making),
            Err(reason) => tracing::error!("backup {} was not written: {reason}", state.making),
        }
        (state.making, *survey_at) = (0, Instant::default());
        match made {
            Ok(made) => {
                let metadata = |part: fn(&engine::backup::Made) -> u64| made.metadata.as_ref().map_or(0, part);
                state.bytes_copied = made.rows.bytes_copied + metadata(|made| made.bytes_copied);
                state.bytes_total = made.rows.backup.bytes + metadata(|made| made.backup.bytes);
                state.bytes_done = state.bytes_total;
            }
            Err(reason) => state.failure = reason,
        }
    }

    async fn back_up_alone(&self, number: u32) -> Result<backup::Made, String> {
        let epoch = self.context.coordinator().placement().epoch();
        let checkpoint = self.checkpoint().await.map_err(|error| error.to_string())?;
        if self.context.coordinator().placement().epoch() != epoch {
            return Err("the placement changed during the checkpoint; run the backup again".to_string());
        }
        self.copy(checkpoint, number, None).await.map_err(|error| error.to_string())
    }

    async fn checkpoint(&self) -> Result<NodeCheckpoint, engine::Error> {
        let rows = Checkpoint::of(self.context.coordinator().replica().db()).await?;
        let group = &self.context.group;
        group.persist_committed(AGREED).await;
        let _whole = group.hold_split_writes().await;
        NodeCheckpoint::of(rows, Some(group.db())).await
    }

    async fn copy(
        &self,
        checkpoint: NodeCheckpoint,
        number: u32,
        manifest: Option<&Manifest>,
    ) -> Result<backup::Made, engine::Error> {
        let _shared = self.folder_lock.read().await;
        let folder = self.backups().folder.clone();
        create_dir_durably(self.context.world.disk(), &folder).await?;
        let progress = |done, all| {
            let state = &mut self.backups().state;
            (state.bytes_done, state.bytes_total) = (done, all);
        };
        checkpoint
            .back_up(&AnyWorld::new(self.context.world.clone()), &self.own_backups(), Some(number), manifest, progress)
            .await
    }
}

/// Creates a directory if it is missing, and syncs its parent so that it survives a power failure.
async fn create_dir_durably<D: Disk>(disk: &D, folder: &Path) -> Result<(), DiskError> {
    match disk.create_dir(folder).await {
        Err(error) if error.kind != DiskErrorKind::AlreadyExists => return Err(error),
        _ => {}
    }
    let parent = folder.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."));
    match disk.sync_dir(parent).await {
        // Without access to the parent, this process cannot have created the directory.
        Err(error) if error.kind == DiskErrorKind::PermissionDenied => Ok(()),
        synced => synced,
    }
}
