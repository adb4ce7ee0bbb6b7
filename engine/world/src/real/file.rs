//! Reads, appends and syncs on real files.
//!
//! ```text
//!   read_at   preadv2(RWF_NOWAIT) ── fully cached ──▶ done inline (0.45 microseconds)
//!                  └── a page is missing ──▶ I/O thread: pread until full or end of file
//!   append    up to 256 KiB ──▶ pwrite into the page cache, inline;   larger ──▶ I/O thread: pwrite
//!   sync      I/O thread: fdatasync          truncate   I/O thread: ftruncate
//! ```
//!
//! A page cache miss must not block the thread that also sends heartbeats, while a hit is not worth a thread switch (8 microseconds).
//! Appends are positional writes at an offset that the handle tracks, serialised in the order of their first poll. Syncs on one handle
//! are serialised too: the kernel reports a failed write-back once per open file, so only one of two concurrent syncs would see it.
//!
//! Poisoning (see the contract in `world::disk`): every write and sync arms a guard that poisons the handle on drop, and disarms it only
//! on success. As PostgreSQL found in 2018, the state of the pages is unknown after a failed fsync, and a retry can falsely succeed.
//! Rejected calls (`ReadOnly`, `Poisoned`, truncation beyond the end) neither change the file nor poison the handle.

#![allow(clippy::disallowed_methods, clippy::disallowed_types, reason = "this module wraps the real file system")]

use std::fs;
use std::io::{self, IoSlice};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use tokio::runtime::Handle;
use tokio::sync::Mutex;

use super::io_thread::on_io_thread;
use super::tasks::background;
use crate::{Access, DiskError, DiskErrorKind, File};

/// An append of at most this many bytes is copied into the page cache on the caller's thread.
const INLINE_APPEND_BYTES_MAX: usize = 256 * 1024;

/// Longer reads are first clamped to the file's length, so that a corrupt length cannot cause a huge allocation.
const UNMEASURED_READ_BYTES_MAX: usize = 64 * 1024;

/// The most buffers that one system call takes (IOV_MAX on Linux).
const BUFFERS_A_CALL_MAX: usize = 1024;

/// An open file.
#[derive(Debug)]
pub struct RealFile {
    file: Arc<fs::File>,
    path: PathBuf,
    access: Access,
    threads: Handle,
    /// Offset of the next append. The mutex serialises appends and truncations.
    end: Mutex<u64>,
    /// Serialises syncs.
    sync_turn: Mutex<()>,
    poisoned: AtomicBool,
    /// Set once the file system has reported that it does not support `RWF_NOWAIT`.
    always_waits: AtomicBool,
}

/// Poisons the file on drop unless the write or sync succeeded. Declare it after the mutex guard so that it is dropped first and the
/// next holder of the mutex sees the poison.
struct PoisonUnlessDone<'a>(Option<&'a AtomicBool>);

impl PoisonUnlessDone<'_> {
    fn done(mut self) {
        self.0 = None;
    }
}

impl Drop for PoisonUnlessDone<'_> {
    fn drop(&mut self) {
        if let Some(poisoned) = self.0 {
            poisoned.store(true, Ordering::Release);
        }
    }
}

impl RealFile {
    pub(super) fn new(file: fs::File, path: &Path, access: Access, length_bytes: u64, threads: Handle) -> Self {
        Self {
            file: Arc::new(file),
            path: path.to_path_buf(),
            access,
            threads,
            end: Mutex::new(length_bytes),
            sync_turn: Mutex::new(()),
            poisoned: AtomicBool::new(false),
            always_waits: AtomicBool::new(false),
        }
    }

    fn error(&self, error: &io::Error, operation: &'static str) -> DiskError {
        DiskError::from_io(error, operation, &self.path)
    }

    fn refuse_when_read_only(&self, operation: &'static str) -> Result<(), DiskError> {
        match self.access {
            Access::Read => Err(DiskError::new(DiskErrorKind::ReadOnly, operation, &self.path)),
            Access::Append => Ok(()),
        }
    }

    fn refuse_when_poisoned(&self, operation: &'static str) -> Result<(), DiskError> {
        match self.poisoned.load(Ordering::Acquire) {
            true => Err(DiskError::new(DiskErrorKind::Poisoned, operation, &self.path)),
            false => Ok(()),
        }
    }

    /// Locks `turn` and checks that the handle is writable. Dropping the future while it waits poisons the handle.
    async fn take_turn<'a, T>(
        &'a self,
        turn: &'a Mutex<T>,
        operation: &'static str,
    ) -> Result<(tokio::sync::MutexGuard<'a, T>, PoisonUnlessDone<'a>), DiskError> {
        self.refuse_when_read_only(operation)?;
        self.refuse_when_poisoned(operation)?;
        let guard = PoisonUnlessDone(Some(&self.poisoned));
        let turn = turn.lock().await;
        // The previous holder may have failed. Dropping the guard here is harmless: the file is already poisoned.
        self.refuse_when_poisoned(operation)?;
        Ok((turn, guard))
    }
}

impl File for RealFile {
    async fn read_at(&self, offset: u64, length: usize) -> Result<Bytes, DiskError> {
        let mut wanted = length;
        let no_file_is_that_long = offset > i64::MAX as u64 - UNMEASURED_READ_BYTES_MAX as u64;
        if wanted > UNMEASURED_READ_BYTES_MAX || no_file_is_that_long {
            let file_length = self.file.metadata().map_err(|error| self.error(&error, "read"))?.len();
            wanted = wanted.min(usize::try_from(file_length.saturating_sub(offset)).unwrap_or(usize::MAX));
        }
        let mut buffer = vec![0; wanted];
        let cached = self.read_cached(&mut buffer, offset).map_err(|error| self.error(&error, "read"))?;
        let filled = match cached {
            Cached::All(filled) => filled,
            Cached::Part(filled) => {
                let file = Arc::clone(&self.file);
                // Reads have their own pool. A burst of them starts many threads, and tokio uses idle threads in turn: commits
                // would keep them all alive, and grow a heap on each.
                let read = on_io_thread(background(&self.threads), move || {
                    let filled = read_waiting(&file, &mut buffer, filled, offset)?;
                    Ok((buffer, filled))
                });
                let (read_buffer, filled) = read.await.map_err(|error| self.error(&error, "read"))?;
                buffer = read_buffer;
                filled
            }
        };
        buffer.truncate(filled);
        Ok(Bytes::from(buffer))
    }

    fn read_if_cached(&self, offset: u64, length: usize) -> Bytes {
        // To preadv2, an offset of -1 means the file position.
        if i64::try_from(offset).is_err() || self.always_waits.load(Ordering::Relaxed) {
            return Bytes::new();
        }
        let mut buffer = vec![0; length.min(UNMEASURED_READ_BYTES_MAX)];
        let Ok(Cached::All(filled) | Cached::Part(filled)) = self.read_cached(&mut buffer, offset) else {
            return Bytes::new();
        };
        buffer.truncate(filled);
        Bytes::from(buffer)
    }

    async fn append(&self, chunks: Vec<Bytes>) -> Result<u64, DiskError> {
        let (mut end, guard) = self.take_turn(&self.end, "append").await?;
        let offset = *end;
        let length: usize = chunks.iter().map(Bytes::len).sum();
        let written = if length <= INLINE_APPEND_BYTES_MAX {
            write_all_at(&self.file, &chunks, offset)
        } else {
            let file = Arc::clone(&self.file);
            on_io_thread(&self.threads, move || write_all_at(&file, &chunks, offset)).await
        };
        written.map_err(|error| self.error(&error, "append"))?;
        *end = offset + length as u64;
        guard.done();
        Ok(offset)
    }

    async fn len(&self) -> Result<u64, DiskError> {
        let metadata = self.file.metadata().map_err(|error| self.error(&error, "measure"))?;
        Ok(metadata.len())
    }

    async fn truncate(&self, length: u64) -> Result<(), DiskError> {
        let (mut end, guard) = self.take_turn(&self.end, "truncate").await?;
        if length > *end {
            guard.done();
            let beyond = io::Error::other(format!("cannot truncate to {length} bytes: the file has {}", *end));
            return Err(self.error(&beyond, "truncate"));
        }
        let file = Arc::clone(&self.file);
        let cut = on_io_thread(&self.threads, move || file.set_len(length)).await;
        cut.map_err(|error| self.error(&error, "truncate"))?;
        *end = length;
        guard.done();
        Ok(())
    }

    async fn sync(&self) -> Result<(), DiskError> {
        let (_turn, guard) = self.take_turn(&self.sync_turn, "sync").await?;
        let file = Arc::clone(&self.file);
        let synced = on_io_thread(&self.threads, move || file.sync_data()).await;
        synced.map_err(|error| self.error(&error, "sync"))?;
        guard.done();
        Ok(())
    }

    /// A failure is ignored: the file system lacks the call, or the appends will report the same.
    #[cfg(target_os = "linux")]
    async fn preallocate(&self, length: u64) {
        let end = self.end.lock().await;
        let (file, offset) = (Arc::clone(&self.file), *end);
        if self.access == Access::Append && length > offset {
            let flags = rustix::fs::FallocateFlags::empty();
            _ = on_io_thread(&self.threads, move || Ok(rustix::fs::fallocate(&*file, flags, offset, length - offset)?))
                .await;
        }
    }

    /// `POSIX_FADV_DONTNEED` starts writing the dirty pages without waiting for them, and evicts only clean ones.
    #[cfg(target_os = "linux")]
    fn start_writeback(&self, range: std::ops::Range<u64>) {
        use rustix::fs::{Advice, fadvise};

        let Some(length) = std::num::NonZeroU64::new(range.end.saturating_sub(range.start)) else { return };
        let file = Arc::clone(&self.file);
        drop(self.threads.spawn_blocking(move || fadvise(&*file, range.start, Some(length), Advice::DontNeed)));
    }
}

/// How many bytes of a read the page cache served.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Cached {
    /// The read is complete: the buffer is full or the file ends here.
    All(usize),
    /// Reading the next byte would block.
    Part(usize),
}

impl RealFile {
    /// Reads as much as possible without blocking.
    #[cfg(target_os = "linux")]
    fn read_cached(&self, buffer: &mut [u8], offset: u64) -> io::Result<Cached> {
        use rustix::io::{Errno, ReadWriteFlags};

        if self.always_waits.load(Ordering::Relaxed) {
            return Ok(Cached::Part(0));
        }
        let read = |rest: &mut [u8], offset| {
            let slices = &mut [io::IoSliceMut::new(rest)];
            rustix::io::preadv2(&*self.file, slices, offset, ReadWriteFlags::NOWAIT).map_err(|error| {
                if matches!(error, Errno::OPNOTSUPP | Errno::NOSYS) {
                    self.always_waits.store(true, Ordering::Relaxed);
                    return io::ErrorKind::WouldBlock.into();
                }
                error.into()
            })
        };
        fill_cached(buffer, offset, read, || Ok(self.file.metadata()?.len()))
    }

    /// Other systems have no non-blocking file read, so every read goes to an I/O thread.
    #[cfg(not(target_os = "linux"))]
    fn read_cached(&self, buffer: &mut [u8], _offset: u64) -> io::Result<Cached> {
        self.always_waits.store(true, Ordering::Relaxed);
        Ok(if buffer.is_empty() { Cached::All(0) } else { Cached::Part(0) })
    }
}

/// Fills the buffer with a non-blocking `read`. A result of 0 means end of file only if the file's length confirms it:
/// Linux 5.9 and 5.10 also return 0 for uncached pages (preadv2(2), BUGS).
#[cfg_attr(not(target_os = "linux"), allow(dead_code, reason = "non-blocking reads are Linux-only"))]
pub(super) fn fill_cached(
    buffer: &mut [u8],
    offset: u64,
    mut read: impl FnMut(&mut [u8], u64) -> io::Result<usize>,
    file_bytes: impl Fn() -> io::Result<u64>,
) -> io::Result<Cached> {
    let mut filled = 0;
    while filled < buffer.len() {
        let position = offset + filled as u64;
        match read(&mut buffer[filled..], position) {
            Ok(0) if position < file_bytes()? => return Ok(Cached::Part(filled)),
            Ok(0) => break,
            Ok(read) => filled += read,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) if error.kind() == io::ErrorKind::WouldBlock => return Ok(Cached::Part(filled)),
            Err(error) => return Err(error),
        }
    }
    Ok(Cached::All(filled))
}

/// Reads until the buffer is full or the file ends; returns how many bytes of the buffer are filled.
fn read_waiting(file: &fs::File, buffer: &mut [u8], mut filled: usize, offset: u64) -> io::Result<usize> {
    while filled < buffer.len() {
        match file.read_at(&mut buffer[filled..], offset + filled as u64) {
            Ok(0) => break,
            Ok(read) => filled += read,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(filled)
}

/// Writes all chunks at `offset`, continuing after short writes.
fn write_all_at(file: &fs::File, chunks: &[Bytes], offset: u64) -> io::Result<()> {
    if let [chunk] = chunks {
        return file.write_all_at(chunk, offset);
    }
    let mut slices: Vec<IoSlice<'_>> =
        chunks.iter().filter(|chunk| !chunk.is_empty()).map(|chunk| IoSlice::new(chunk)).collect();
    let mut remaining = slices.as_mut_slice();
    let mut position = offset;
    while !remaining.is_empty() {
        let batch = &remaining[..remaining.len().min(BUFFERS_A_CALL_MAX)];
        match rustix::io::pwritev(file, batch, position) {
            Ok(0) => return Err(io::ErrorKind::WriteZero.into()),
            Ok(written) => {
                position += written as u64;
                IoSlice::advance_slices(&mut remaining, written);
            }
            Err(rustix::io::Errno::INTR) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}
