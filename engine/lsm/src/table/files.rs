//! A bounded cache of open table files. Many systems limit a process to 1,024 file descriptors, and a terabyte database has more
//! tables than that.
//!
//! ```text
//!   read ─▶ open? ── yes ─▶ the file                      one atomic load, no lock
//!             └─ no ─▶ reopen ─▶ over the limit? ─▶ close the oldest file not read since the last sweep
//! ```
//!
//! Eviction uses second chance (CLOCK). A file stays open while a read is using it. An unlinked file cannot be reopened, so a table
//! that still has readers must be pinned with [`TableFile::keep_open`] before it is removed.

use std::collections::VecDeque;
use std::future::Future;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};

use arc_swap::ArcSwapOption;
use parking_lot::{Mutex, MutexGuard};

use crate::world::{Access, Disk, DiskError, DiskErrorKind, File, Limit, probe};

/// The open file limit if neither the options nor the disk provide one.
const FILES_MOST: Limit<usize> = Limit::new("open table files", 1_000, 1);

type Opening<F> = Pin<Box<dyn Future<Output = Result<F, DiskError>> + Send>>;

/// The open files of one engine's tables.
pub(crate) struct OpenFiles<F> {
    open: Box<dyn Fn(PathBuf) -> Opening<F> + Send + Sync>,
    most: usize,
    /// The CLOCK queue of evictable files.
    closable: Mutex<VecDeque<Weak<Slot<F>>>>,
}

/// The state of one file, open or closed.
struct Slot<F> {
    path: PathBuf,
    file: ArcSwapOption<F>,
    was_read: AtomicBool,
    stays_open: AtomicBool,
}

/// A table's file, reopened on demand.
pub(crate) struct TableFile<F> {
    slot: Arc<Slot<F>>,
    files: Option<Arc<OpenFiles<F>>>,
}

impl<F: File> OpenFiles<F> {
    /// Keeps at most `most` files open; `None` uses the disk's recommended limit.
    pub(crate) fn new<D: Disk<File = F>>(disk: &D, most: Option<usize>) -> Arc<Self> {
        let most = most.or_else(|| disk.open_files_most()).unwrap_or(FILES_MOST.get()).max(1);
        let disk = disk.clone();
        let open = move |path: PathBuf| -> Opening<F> {
            let disk = disk.clone();
            Box::pin(async move { disk.open(&path, Access::Read).await })
        };
        Arc::new(Self { open: Box::new(open), most, closable: Mutex::default() })
    }

    /// Opens the file at `path`.
    pub(crate) async fn open(self: &Arc<Self>, path: &Path) -> Result<TableFile<F>, DiskError> {
        let file = TableFile { slot: Slot::new(path, None), files: Some(Arc::clone(self)) };
        file.get().await?;
        Ok(file)
    }

    async fn open_again(&self, slot: &Arc<Slot<F>>) -> Result<Arc<F>, DiskError> {
        let opened = match (self.open)(slot.path.clone()).await {
            // Other parts of the process may have exhausted the file descriptors. Close some tables and retry.
            Err(error) if error.kind == DiskErrorKind::InputOutput && self.close_half() => {
                probe("table: an open is retried with fewer files");
                (self.open)(slot.path.clone()).await?
            }
            opened => opened?,
        };
        let mut closable = self.closable();
        // Another read may have opened it meanwhile.
        if let Some(file) = slot.file.load_full() {
            return Ok(file);
        }
        let file = Arc::new(opened);
        slot.file.store(Some(Arc::clone(&file)));
        slot.was_read.store(true, Ordering::Relaxed);
        if !slot.stays_open.load(Ordering::Relaxed) {
            closable.push_back(Arc::downgrade(slot));
            close_down_to(&mut closable, self.most);
        }
        Ok(file)
    }

    /// Closes half of the files; false when there was none.
    fn close_half(&self) -> bool {
        let mut closable = self.closable();
        let before = closable.len();
        close_down_to(&mut closable, before / 2);
        before > 0
    }

    fn closable(&self) -> MutexGuard<'_, VecDeque<Weak<Slot<F>>>> {
        // At worst, a panic under this lock leaves a file open until its table is dropped.
        self.closable.lock()
    }
}

/// Closes files until at most `most` are open.
fn close_down_to<F>(closable: &mut VecDeque<Weak<Slot<F>>>, most: usize) {
    while closable.len() > most {
        let Some(oldest) = closable.pop_front() else { return };
        // The table was dropped, which closed its file.
        let Some(slot) = oldest.upgrade() else { continue };
        if slot.stays_open.load(Ordering::Relaxed) {
            continue;
        }
        if slot.was_read.swap(false, Ordering::Relaxed) {
            closable.push_back(oldest);
        } else {
            probe("table: a file is closed at the open-file limit");
            slot.file.store(None);
        }
    }
}

impl<F> Slot<F> {
    fn new(path: &Path, file: Option<F>) -> Arc<Self> {
        let file = ArcSwapOption::from(file.map(Arc::new));
        let (was_read, stays_open) = (AtomicBool::new(false), AtomicBool::new(false));
        Arc::new(Self { path: path.to_path_buf(), file, was_read, stays_open })
    }
}

impl<F: File> TableFile<F> {
    /// A file that stays open as long as its table.
    pub(crate) fn always_open(file: F, path: &Path) -> Self {
        Self { slot: Slot::new(path, Some(file)), files: None }
    }

    /// The file, opened again if it was closed.
    pub(crate) async fn get(&self) -> Result<Arc<F>, DiskError> {
        if let Some(file) = self.slot.file.load_full() {
            // Avoid a redundant store, which would invalidate the cache line for other readers.
            if !self.slot.was_read.load(Ordering::Relaxed) {
                self.slot.was_read.store(true, Ordering::Relaxed);
            }
            return Ok(file);
        }
        let files = self.files.as_ref().expect("a file that cannot be reopened is never closed");
        files.open_again(&self.slot).await
    }

    /// Exempts the file from eviction.
    pub(crate) async fn keep_open(&self) -> Result<(), DiskError> {
        if let Some(files) = &self.files {
            // Eviction holds this lock, so the file was either already closed, and is reopened below, or stays open.
            let _closable = files.closable();
            self.slot.stays_open.store(true, Ordering::Relaxed);
        }
        self.get().await.map(drop)
    }

    pub(crate) fn path(&self) -> &Path {
        &self.slot.path
    }
}
