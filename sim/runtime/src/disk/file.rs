//! File handles of the simulated disk. A failed or abandoned write poisons its handle.
//!
//! ```text
//!   append ─┐
//!   truncate├─▶ Ok: the handle stays usable
//!   sync   ─┘   error, or dropped while pending ──▶ poisoned: the handle rejects all later writes and syncs
//! ```
//!
//! Appends are not atomic: a concurrent reader sees the first half of a pending append.
//!
//! A rejected call (read-only or poisoned handle, truncation beyond the end) changes nothing and does not poison the handle.

use std::future::Future;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use stormglass_world::{Access, DiskError, DiskErrorKind, File};
use xxhash_rust::xxh3::{Xxh3, xxh3_64};

use super::blocking::BlockingFile;
use super::file_system::Inode;
use super::operation::{Begun, Call, Class};
use crate::state::{Identity, State};

/// An open file.
#[derive(Debug)]
pub struct SimulatedFile {
    identity: Arc<Identity>,
    inode: Inode,
    path: PathBuf,
    access: Access,
    poisoned: AtomicBool,
}

impl SimulatedFile {
    /// A handle of a file that the file system already counts as open.
    pub(super) fn new(identity: &Arc<Identity>, inode: Inode, path: &Path, access: Access) -> Self {
        let poisoned = AtomicBool::new(false);
        Self { identity: Arc::clone(identity), inode, path: path.to_path_buf(), access, poisoned }
    }

    /// Contents that can be overwritten, and that belong to this file under any of its names. They are apart from what is appended.
    pub fn positional(&self) -> BlockingFile {
        let mut state = self.identity.shared.lock();
        let seat = state.seat_mut(self.identity.seat);
        // Rarely, because it visits every file.
        if seat.positional.files.len() > 2 * seat.files.things.len() {
            seat.positional.free_deleted(&seat.files);
        }
        BlockingFile::of_inode(Arc::clone(&self.identity), self.inode)
    }

    fn call(&self, operation: &'static str) -> Call<'_> {
        Call { identity: &self.identity, operation, path: &self.path, other: None }
    }

    /// Performs a write and poisons the handle unless it succeeds.
    async fn write<T>(
        &self,
        operation: &'static str,
        begin: impl FnOnce(&Call<'_>, &mut State) -> Begun<T>,
    ) -> Result<T, DiskError> {
        let refused = |kind| DiskError::new(kind, operation, &self.path);
        let guard = WriteGuard::begin(self.access, &self.poisoned).map_err(refused)?;
        guard.finish(self.call(operation).perform(begin).await)
    }

    fn begin_append(&self, call: &Call<'_>, state: &mut State, chunks: &[Bytes]) -> Begun<u64> {
        let now = state.now_micros();
        let bytes = chunks.iter().map(|chunk| chunk.len() as u64).sum();
        let result = call.files(state).append(self.inode, chunks);
        let words = [*result.as_ref().unwrap_or(&0), hash_of(chunks)];
        let begun = call.begun(state, Class::Append { bytes }, Some(self.inode), result, words);
        if let (Ok(offset), Ok(content)) = (&begun.result, call.files(state).content_mut(self.inode)) {
            content.reported_at(now, begun.due_micros, *offset as usize);
        }
        begun
    }

    fn begin_read(&self, call: &Call<'_>, state: &mut State, offset: u64, length: usize) -> Begun<Bytes> {
        let now = state.now_micros();
        let files = call.files(state);
        // `read` below reports any error.
        let visible = files.content(self.inode).map_or(u64::MAX, |content| content.visible_bytes(now) as u64);
        let seen = usize::try_from(visible.saturating_sub(offset)).unwrap_or(usize::MAX).min(length);
        let allocated = files.content(self.inode).map_or(0, |content| content.allocated as u64);
        let padded = usize::try_from(allocated.saturating_sub(offset)).unwrap_or(usize::MAX).min(length);
        let result = files.read(self.inode, offset, seen).map(|read| match read.len() == seen && padded > seen {
            true => read.iter().copied().chain(std::iter::repeat(0)).take(padded).collect(),
            false => read,
        });
        let bytes = result.as_ref().map_or(0, |read| read.len() as u64);
        call.begun(state, Class::Read { bytes }, None, result, [offset, length as u64])
    }
}

/// The hash of the concatenated chunks.
fn hash_of(chunks: &[Bytes]) -> u64 {
    match chunks {
        [] => 0,
        [chunk] => xxh3_64(chunk),
        chunks => {
            let mut hasher = Xxh3::new();
            chunks.iter().for_each(|chunk| hasher.update(chunk));
            hasher.digest()
        }
    }
}

/// A write in progress. It poisons its handle unless it finishes successfully.
pub(crate) struct WriteGuard<'a> {
    poisoned: &'a AtomicBool,
    has_succeeded: bool,
}

impl<'a> WriteGuard<'a> {
    pub(crate) fn begin(access: Access, poisoned: &'a AtomicBool) -> Result<Self, DiskErrorKind> {
        if access == Access::Read {
            return Err(DiskErrorKind::ReadOnly);
        }
        if poisoned.load(Ordering::Relaxed) {
            return Err(DiskErrorKind::Poisoned);
        }
        Ok(Self { poisoned, has_succeeded: false })
    }

    pub(crate) fn finish<T>(mut self, result: Result<T, DiskError>) -> Result<T, DiskError> {
        self.has_succeeded = result.is_ok();
        result
    }
}

impl Drop for WriteGuard<'_> {
    fn drop(&mut self) {
        if !self.has_succeeded {
            self.poisoned.store(true, Ordering::Relaxed);
        }
    }
}

impl File for SimulatedFile {
    async fn read_at(&self, offset: u64, length: usize) -> Result<Bytes, DiskError> {
        self.call("read")
            .perform(move |call, state| self.begin_read(call, state, offset, length))
            .await
            .map(crate::heap::own)
    }

    async fn append(&self, chunks: Vec<Bytes>) -> Result<u64, DiskError> {
        self.write("append", |call, state| self.begin_append(call, state, &chunks)).await
    }

    fn len(&self) -> impl Future<Output = Result<u64, DiskError>> + Send {
        self.call("length").perform(move |call, state| {
            let now = state.now_micros();
            let result = call.files(state).content(self.inode).map(|content| content.length(now) as u64);
            call.begun(state, Class::Metadata, None, result, [0; 2])
        })
    }

    async fn truncate(&self, length: u64) -> Result<(), DiskError> {
        let cut = self.write("truncate", |call, state| {
            let result = call.files(state).truncate(self.inode, length);
            call.begun(state, Class::Metadata, Some(self.inode), result, [length, 0])
        });
        // A rejected truncation changes nothing and does not poison the handle.
        match cut.await? {
            true => Ok(()),
            false => Err(DiskError::new(DiskErrorKind::InputOutput, "truncate", &self.path)),
        }
    }

    async fn preallocate(&self, length: u64) {
        let mut state = self.identity.shared.lock();
        if self.access == Access::Append
            && state.is_alive(self.identity.process)
            && let Ok(content) = state.seat_mut(self.identity.seat).files.content_mut(self.inode)
        {
            content.allocated = content.allocated.max(length as usize);
        }
    }

    async fn sync(&self) -> Result<(), DiskError> {
        self.write("sync", |call, state| call.begin_sync(state, Some(self.inode), |files| files.begin_sync(self.inode)))
            .await
    }
}

impl Drop for SimulatedFile {
    fn drop(&mut self) {
        let mut state = self.identity.shared.lock();
        if state.is_alive(self.identity.process) {
            state.seat_mut(self.identity.seat).files.close(self.inode);
        }
    }
}
