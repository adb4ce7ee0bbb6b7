//! Runtime disk faults: I/O errors, misdirected reads and writes, bit flips and a slow device.
//!
//! ```text
//!   append   fails after any prefix │ out of space: writes what fits │ misdirected: writes elsewhere, leaves zeros in place
//!   sync     fails: its range is doomed (see `content`) │ lies: reports success and does nothing
//!   read     fails │ short read │ returns bytes from another offset
//!   at rest  a bit flips or a range is overwritten, both cached and durable
//!   device   one queue with limited bandwidth; a stall delays every call
//! ```
//!
//! Faults aimed at specific files or calls are in `rules`. A disabled fault consumes no random numbers, so it does not change
//! runs that do not use it.

use std::path::Path;

use bytes::Bytes;
use stormglass_world::DiskErrorKind;

use super::file_system::{FileSystem, Inode};
use super::rules::{DiskFault, Rules};
use super::settings::DiskSettings;
use crate::predicate::FileOperation;

const MILLION: u64 = 1_000_000;

/// Pending one-shot faults and device state.
#[derive(Debug, Default)]
pub(super) struct Faults {
    /// The number of upcoming file syncs that fail.
    pub(super) syncs_to_fail: u32,
    /// Successful appends left before one fails.
    append_fails_after: Option<u64>,
    /// Successful appends left before one runs out of space.
    room_ends_after: Option<u64>,
    /// Successful file syncs left before one fails.
    sync_fails_after: Option<u64>,
    /// Successful file syncs left before one runs out of space.
    sync_lacks_space_after: Option<u64>,
    /// The file and offset to which the next append is redirected.
    pub(super) misdirected_append: Option<(Inode, u64)>,
    /// Faults injected since the last call of `faults_struck`.
    pub(super) injected: u64,
    pub(super) rules: Rules,
    /// When the device queue drains.
    free_micros: u64,
    /// When a throttle ends. Whatever it has queued by then is transferred at once.
    pub(super) throttled_until_micros: u64,
    /// When the last call that began on a slowed disk completes.
    pub(super) slowed_until_micros: u64,
    /// No call completes before this time.
    stalled_until_micros: u64,
}

/// Decrements a countdown; returns true once, when it expires.
fn has_come(countdown: &mut Option<u64>) -> bool {
    match countdown {
        None => false,
        Some(0) => countdown.take().is_some(),
        Some(left) => {
            *left -= 1;
            false
        }
    }
}

impl Faults {
    /// Queues a transfer of `bytes` and returns when it finishes, excluding the call's own latency.
    pub(super) fn transfer(&mut self, now_micros: u64, bytes: u64, bytes_per_second: u64) -> u64 {
        if let Some(micros) = bytes.saturating_mul(MILLION).checked_div(bytes_per_second) {
            self.free_micros = self.free_micros.max(now_micros).saturating_add(micros);
            if now_micros < self.throttled_until_micros {
                self.free_micros = self.free_micros.min(self.throttled_until_micros);
            }
        }
        now_micros.max(self.free_micros)
    }

    /// Delays completions until `micros`.
    pub(super) fn stall_until(&mut self, micros: u64) {
        self.stalled_until_micros = self.stalled_until_micros.max(micros);
    }

    /// Postpones `due_micros` to the end of any stall.
    pub(super) fn not_while_stalled(&self, due_micros: u64) -> u64 {
        due_micros.max(self.stalled_until_micros)
    }
}

impl FileSystem {
    /// See `DiskControl`.
    pub(crate) fn fail_append_after(&mut self, count: u64) {
        self.faults.append_fails_after = Some(count);
    }

    /// After `count` more appends, makes one append run out of space.
    pub(crate) fn end_room_after(&mut self, count: u64) {
        self.faults.room_ends_after = Some(count);
    }

    /// See `DiskControl`.
    pub(crate) fn fail_sync_after(&mut self, count: u64) {
        self.faults.sync_fails_after = Some(count);
    }

    /// After `count` more file syncs, makes one sync run out of space.
    pub(crate) fn exhaust_space_at_sync(&mut self, count: u64) {
        self.faults.sync_lacks_space_after = Some(count);
    }

    /// The number of faults injected since the previous call.
    pub(crate) fn faults_struck(&mut self) -> u64 {
        std::mem::take(&mut self.faults.injected)
    }

    fn strikes(&mut self, ppm: u32) -> bool {
        ppm > 0 && self.rng.chance(u64::from(ppm), MILLION)
    }

    /// Reads from a file, applying any read faults.
    pub(crate) fn read(&mut self, inode: Inode, offset: u64, length: usize) -> Result<Bytes, DiskErrorKind> {
        let DiskSettings { read_error_ppm, short_read_ppm, misdirected_read_ppm, .. } = self.settings;
        if self.strikes(read_error_ppm) {
            self.faults.injected += 1;
            return Err(DiskErrorKind::InputOutput);
        }
        let whole = self.content(inode)?.bytes().len();
        let start = usize::try_from(offset).unwrap_or(usize::MAX).min(whole);
        let (mut start, mut length) = (start, length.min(whole - start));
        if length > 0 && self.strikes(short_read_ppm) {
            self.faults.injected += 1;
            length = self.rng.below(length as u64) as usize;
        }
        if length > 0 && self.strikes(misdirected_read_ppm) {
            self.faults.injected += 1;
            start = self.rng.below((whole - length) as u64 + 1) as usize;
        }
        if let Some(struck) = self.struck(FileOperation::Read, inode) {
            match struck.fault {
                DiskFault::ShortRead => length = struck.below(length as u64) as usize,
                DiskFault::MisdirectedRead => start = struck.below((whole - length) as u64 + 1) as usize,
                _ => return Err(DiskErrorKind::InputOutput),
            }
        }
        Ok(Bytes::copy_from_slice(&self.content(inode)?.bytes()[start..start + length]))
    }

    /// How many bytes of an append fit on the disk.
    pub(super) fn room_for(&mut self, length: u64) -> u64 {
        let mut room = self.available_bytes().min(length);
        if length > 0 && has_come(&mut self.faults.room_ends_after) {
            room = room.min(self.rng.below(length));
        }
        self.faults.injected += u64::from(room < length);
        room
    }

    /// Whether this append is to fail.
    pub(super) fn append_fails(&mut self) -> bool {
        let fails = has_come(&mut self.faults.append_fails_after) || self.strikes(self.settings.append_error_ppm);
        self.faults.injected += u64::from(fails);
        fails
    }

    /// The error with which this sync of a file is to fail, if any.
    pub(super) fn sync_error(&mut self) -> Option<DiskErrorKind> {
        let is_next = self.faults.syncs_to_fail > 0;
        self.faults.syncs_to_fail -= u32::from(is_next);
        let fails =
            is_next || has_come(&mut self.faults.sync_fails_after) || self.strikes(self.settings.sync_error_ppm);
        let no_space = has_come(&mut self.faults.sync_lacks_space_after).then_some(DiskErrorKind::NoSpace);
        let error = no_space.or(fails.then_some(DiskErrorKind::InputOutput));
        self.faults.injected += u64::from(error.is_some());
        error
    }

    /// Fails if the disk is mounted read-only.
    pub(super) fn check_mounted_for_writing(&mut self) -> Result<(), DiskErrorKind> {
        if self.settings.read_only {
            self.faults.injected += 1;
            return Err(DiskErrorKind::PermissionDenied);
        }
        Ok(())
    }

    /// Flips the bits of `mask` in the byte at `offset` of a file, on the medium and in the page cache. False when there
    /// is no such byte.
    pub(crate) fn rot(&mut self, path: &Path, offset: u64, mask: u8) -> bool {
        self.ghosts.note_damage();
        let Ok(inode) = self.find(path) else { return false };
        self.content_mut(inode).is_ok_and(|content| content.change(offset, 1, |_, byte| byte ^ mask) == 1)
    }

    /// Overwrites bytes at `offset`, on the medium and in the page cache, without extending the file. Returns the number of
    /// bytes overwritten.
    pub(crate) fn overwrite(&mut self, path: &Path, offset: u64, bytes: &[u8]) -> usize {
        let Ok(inode) = self.find(path) else { return 0 };
        self.overwrite_inode(inode, offset, bytes)
    }

    pub(super) fn overwrite_inode(&mut self, inode: Inode, offset: u64, bytes: &[u8]) -> usize {
        self.ghosts.note_damage();
        let change = |index: usize, _| bytes[index];
        self.content_mut(inode).map_or(0, |content| content.change(offset, bytes.len(), change))
    }

    /// Redirects the next append to `offset` of the file at `path`. Returns false if the file does not exist.
    pub(crate) fn misdirect_next_append(&mut self, path: &Path, offset: u64) -> bool {
        let Ok(inode) = self.find(path) else { return false };
        self.faults.misdirected_append = Some((inode, offset));
        true
    }
}
