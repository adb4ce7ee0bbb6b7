//! Ends a segment in the background, so that writes which need no sync do not wait for those of a rotation.
//!
//! ```text
//!   writer       create wal-8.log.next, recording the length of wal-7.log ─▶ append ─▶ append ─▶ append ...
//!   background   sync wal-7.log ─▶ rename to wal-8.log ─▶ sync it ─▶ sync the directory
//! ```
//!
//! A segment's name proves that its predecessor was synced, so the successor has a provisional name until then (see `provisional`).

use std::future::Future;
use std::path::PathBuf;
use std::sync::Arc;

use tokio::sync::Mutex;

use super::names::{provisional_name, segment_name};
use crate::erased::{AnyDisk, AnyFile};
use crate::world::{Access, Disk, DiskError, DiskErrorKind, File};

/// The result of a writer's latest background rotation. It is locked while one is in progress.
#[derive(Debug, Clone, Default)]
pub(crate) struct Sealing(Arc<Mutex<Option<DiskError>>>);

/// What is left of a rotation.
pub(super) struct Rotation {
    pub(super) disk: AnyDisk,
    pub(super) directory: PathBuf,
    pub(super) old: Arc<AnyFile>,
    pub(super) new: Arc<AnyFile>,
    /// The number of the new segment.
    pub(super) number: u32,
}

impl Sealing {
    /// Waits until the current segment is durably part of the log, and all earlier ones are synced.
    pub(crate) async fn finished(&self) -> Result<(), DiskError> {
        self.0.lock().await.clone().map_or(Ok(()), Err)
    }

    /// Returns the work to spawn. If that is dropped, the rotation has failed.
    pub(super) async fn begin(&self, rotation: Rotation) -> impl Future<Output = Result<(), DiskError>> + Send + use<> {
        let mut failure = Arc::clone(&self.0).lock_owned().await;
        assert!(failure.is_none(), "no segment follows a failed rotation");
        *failure = Some(DiskError::new(DiskErrorKind::Poisoned, "sync", &rotation.directory));
        async move {
            let finished = rotation.finish().await;
            *failure = finished.clone().err();
            finished
        }
    }
}

impl Rotation {
    async fn finish(self) -> Result<(), DiskError> {
        let Self { disk, directory, old, new, number } = self;
        old.sync().await?;
        disk.rename(&directory.join(provisional_name(number)), &directory.join(segment_name(number))).await?;
        match new.sync().await {
            // An append has failed meanwhile. If it only lacked space, the writer waits for this rotation and then undoes it.
            Err(error) if error.kind == DiskErrorKind::Poisoned => {
                disk.open(&directory.join(segment_name(number)), Access::Append).await?.sync().await?;
            }
            synced => synced?,
        }
        disk.sync_dir(&directory).await
    }
}
