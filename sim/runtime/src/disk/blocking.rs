//! Blocking file I/O at any offset, for code that is not async.
//!
//! ```text
//!   one poll of a task:   write   write   sync   write   sync          each call returns at once,
//!   the disk's time:      ├───────┼───────┼──────┼───────┼──────┤      but takes effect after the one before it
//! ```
//!
//! A crash undoes the calls whose time has not come, so it can fall between any two of them. Until the last one has ended, nothing leaves
//! the process: its frames and its async disk calls wait.
//!
//! These files have names but no directory, and are apart from those of the async `Disk`. Creating one is durable at once. The exception
//! is [`SimulatedFile::positional`](super::SimulatedFile::positional), whose calls also queue on their handle and block nothing else.

use std::io::{self, ErrorKind};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use xxhash_rust::xxh3::xxh3_64;

use super::file_system::Inode;
use super::operation::{Class, path_hash};
use super::positional::{Change, PositionalFile, name_of};
use super::rules::{DiskFault, Struck};
use crate::events::Wait;
use crate::state::Identity;

/// The largest file. It is held in memory twice.
const FILE_BYTES_MAX: u64 = 1 << 30;

/// An open file. After its process has died, every call fails and changes nothing.
#[derive(Debug, Clone)]
pub struct BlockingFile {
    identity: Arc<Identity>,
    name: String,
    /// When this handle's last call ends, if its calls do not block the process.
    queue: Option<Arc<AtomicU64>>,
}

impl BlockingFile {
    pub(crate) fn new(identity: Arc<Identity>, name: &str) -> Self {
        Self { identity, name: name.to_string(), queue: None }
    }

    pub(super) fn of_inode(identity: Arc<Identity>, inode: Inode) -> Self {
        Self { identity, name: name_of(inode), queue: Some(Arc::default()) }
    }

    /// Waits until the calls of a handle from `SimulatedFile::positional` have ended.
    pub fn idle(&self) -> impl Future<Output = ()> + Send + use<> {
        let until = self.queue.as_ref().map_or(0, |queue| queue.load(Ordering::Relaxed));
        let is_busy = until > self.identity.shared.lock().now_micros();
        let wait = is_busy.then(|| Wait::until(&self.identity.shared, Some(self.identity.process), until));
        async move {
            if let Some(wait) = wait {
                wait.await;
            }
        }
    }

    /// The length, without a disk call.
    pub fn cached_length(&self) -> u64 {
        let state = self.identity.shared.lock();
        state.seat(self.identity.seat).positional.files.get(&self.name).map_or(0, |file| file.cached.len() as u64)
    }

    /// The length in bytes.
    pub fn length(&self) -> io::Result<u64> {
        self.read(Class::Metadata, 0, |file| Ok(file.cached.len() as u64))
    }

    /// Fills `buffer` from `offset`. Fails with `UnexpectedEof` if the file ends before.
    pub fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        if self.struck(&[DiskFault::ReadError]).is_some() {
            return self.spend("read", Class::Metadata, [offset, 0]).and(Err(input_output()));
        }
        self.read(Class::Read { bytes: buffer.len() as u64 }, offset, |file| {
            let rest = usize::try_from(offset).ok().and_then(|offset| file.cached.get(offset..));
            buffer.copy_from_slice(rest.and_then(|rest| rest.get(..buffer.len())).ok_or(ErrorKind::UnexpectedEof)?);
            Ok(())
        })
    }

    /// Writes at `offset`, and extends the file if need be. Triggers know it as `append`.
    pub fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        if bytes.is_empty() {
            return Ok(());
        }
        let (class, end) = (Class::Append { bytes: bytes.len() as u64 }, offset.saturating_add(bytes.len() as u64));
        let struck = self.struck(&[DiskFault::AppendError]);
        let written = struck.as_ref().map_or(bytes, |struck| &bytes[..struck.below(bytes.len() as u64) as usize]);
        let change = Change::Write { offset: offset as usize, bytes: written.to_vec(), is_dropped: false };
        self.change("append", class, [end, xxh3_64(written)], change)?;
        struck.map_or(Ok(()), |_| Err(input_output()))
    }

    /// Truncates the file, or extends it with zeros.
    pub fn set_len(&self, length: u64) -> io::Result<()> {
        self.change("set_len", Class::Metadata, [length, 0], Change::Length(length as usize))
    }

    /// Makes all earlier writes and the length durable.
    pub fn sync(&self) -> io::Result<()> {
        match self.struck(&[DiskFault::SyncError, DiskFault::LyingSync]).map(|struck| struck.fault) {
            None => self.change("sync", Class::Sync, [0; 2], Change::Sync),
            Some(DiskFault::LyingSync) => self.spend("sync", Class::Sync, [0, 1]).map(drop),
            Some(_) => {
                self.spend("sync", Class::Sync, [0, 2])?;
                let mut state = self.identity.shared.lock();
                let files = &mut state.seat_mut(self.identity.seat).positional.files;
                files.get_mut(&self.name).into_iter().for_each(PositionalFile::drop_unsynced);
                Err(input_output())
            }
        }
    }

    /// The one of `faults` that a rule injects into this call.
    fn struck(&self, faults: &[DiskFault]) -> Option<Struck> {
        let mut state = self.identity.shared.lock();
        if !state.is_alive(self.identity.process) {
            return None;
        }
        let seat = state.seat_mut(self.identity.seat);
        let struck = seat.files.struck_positional(faults)?;
        seat.counters.disk.faults_injected += 1;
        state.counters.disk.faults_injected += 1;
        Some(struck)
    }

    fn read<T>(&self, class: Class, offset: u64, read: impl FnOnce(&PositionalFile) -> io::Result<T>) -> io::Result<T> {
        self.spend("read", class, [offset, 0])?;
        let mut state = self.identity.shared.lock();
        read(state.seat_mut(self.identity.seat).positional.files.entry(self.name.clone()).or_default())
    }

    /// The first of `words` is the length that the file needs.
    fn change(&self, operation: &'static str, class: Class, words: [u64; 2], change: Change) -> io::Result<()> {
        let (begins, ends) = self.spend(operation, class, words)?;
        let mut state = self.identity.shared.lock();
        let now = state.now_micros();
        let seat = state.seat_mut(self.identity.seat);
        let (settings, file) = (seat.files.settings, seat.positional.files.entry(self.name.clone()).or_default());
        let is_full = words[0] > settings.quota_bytes.min(FILE_BYTES_MAX).max(file.cached.len() as u64);
        if settings.read_only || is_full {
            seat.counters.disk.faults_injected += 1;
            state.counters.disk.faults_injected += 1;
            return Err(if is_full { ErrorKind::StorageFull } else { ErrorKind::ReadOnlyFilesystem }.into());
        }
        // A queued write is still in the process until it ends.
        file.change(now, if matches!(change, Change::Sync) || self.queue.is_some() { ends } else { begins }, change);
        Ok(())
    }

    /// Counts and traces a call, and returns when it begins and ends.
    fn spend(&self, operation: &'static str, class: Class, words: [u64; 2]) -> io::Result<(u64, u64)> {
        let Identity { shared, process, seat, peer, .. } = &*self.identity;
        let (mut state, path) = (shared.lock(), Path::new(&self.name));
        if !state.is_alive(*process) {
            return Err(io::Error::other("the process has crashed"));
        }
        let begins = state.now_micros().max(state.seat(*seat).positional.busy_until_micros);
        let begins = begins.max(self.queue.as_ref().map_or(0, |queue| queue.load(Ordering::Relaxed)));
        let ends = state.account(*seat, class, begins);
        match &self.queue {
            Some(queue) => queue.store(ends, Ordering::Relaxed),
            None => state.seat_mut(*seat).positional.busy_until_micros = ends,
        }
        state.record(operation, *peer, &[path_hash(path), 0, words[0], words[1]]);
        state.watch_operation(*peer, operation, (path, None), begins);
        Ok((begins, ends))
    }
}

fn input_output() -> io::Error {
    io::Error::from_raw_os_error(rustix::io::Errno::IO.raw_os_error())
}
