//! Test control over one machine's disk: speed, fault injection and inspection.
//!
//! Probabilistic faults are settings; one-shot faults are requested here (see `faults`). The effect of a power loss is an
//! argument of `SimulatedNode::power_loss`.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use bytes::Bytes;
use stormglass_world::Rng;

use super::backup::DiskCopy;
use super::contents::{FileContents, by_path};
use super::image::{Boundary, DiskImage};
use super::rules::{DiskRule, DiskRuleId};
use super::settings::DiskSettings;
use crate::predicate::{FileKind, Hit};
use crate::state::{SeatIndex, Shared};

/// Test control over one machine's disk.
#[derive(Debug, Clone)]
pub struct DiskControl {
    shared: Arc<Shared>,
    seat: SeatIndex,
}

impl DiskControl {
    pub(crate) fn new(shared: Arc<Shared>, seat: SeatIndex) -> Self {
        Self { shared, seat }
    }

    /// The current settings.
    pub fn settings(&self) -> DiskSettings {
        self.shared.lock().seat(self.seat).files.settings
    }

    /// Replaces the settings for subsequent operations. A quota below the current usage makes the disk full.
    pub fn set(&self, settings: DiskSettings) {
        let mut state = self.shared.lock();
        let files = &mut state.seat_mut(self.seat).files;
        files.settings = settings;
        files.ghosts.note_settings(&settings);
    }

    /// Makes the next `count` file syncs fail. Their data is marked clean and is lost at the next power loss, even if later
    /// syncs succeed.
    pub fn fail_next_syncs(&self, count: u32) {
        self.shared.lock().seat_mut(self.seat).files.faults.syncs_to_fail = count;
    }

    /// After `count` more appends, makes one append fail, having written a random prefix.
    pub fn fail_append_after(&self, count: u64) {
        self.shared.lock().seat_mut(self.seat).files.fail_append_after(count);
    }

    /// After `count` more file syncs, makes one sync fail as [`DiskControl::fail_next_syncs`] does.
    pub fn fail_sync_after(&self, count: u64) {
        self.shared.lock().seat_mut(self.seat).files.fail_sync_after(count);
    }

    /// Redirects the next append to any file to `offset` of the file at `path`, without extending that file. The intended
    /// location is filled with zeros. Returns false if the file does not exist.
    pub fn misdirect_next_append(&self, path: &Path, offset: u64) -> bool {
        self.shared.lock().seat_mut(self.seat).files.misdirect_next_append(path, offset)
    }

    /// Flips the bits of `mask` in one stored byte of a file. Returns false if the byte does not exist.
    pub fn rot(&self, path: &Path, offset: u64, mask: u8) -> bool {
        self.shared.lock().seat_mut(self.seat).files.rot(path, offset, mask)
    }

    /// Installs a rule for subsequent calls, with `rng` as its random stream.
    pub fn put_up(&self, rule: DiskRule, rng: Rng) -> DiskRuleId {
        self.shared.lock().seat_mut(self.seat).files.put_up(rule, rng)
    }

    /// Installs a rule that fails the calls of `Disk` with these names, such as `rename`, before they have an effect.
    pub fn fail_calls(&self, names: Vec<&'static str>, hit: Hit, rng: Rng) -> DiskRuleId {
        self.shared.lock().seat_mut(self.seat).files.fail_calls(names, hit, rng)
    }

    /// Removes a rule and returns its hit count.
    pub fn take_down(&self, id: DiskRuleId) -> u64 {
        self.shared.lock().seat_mut(self.seat).files.take_down(id)
    }

    /// Keeps the faults that silently lose synced data away from a folder.
    pub fn protect(&self, folder: &Path) {
        self.shared.lock().seat_mut(self.seat).files.protect(folder.to_path_buf());
    }

    /// Flips one bit in each of `bytes` random bytes in files of the given kind (`None`: any engine file, or else any
    /// blocking file). Returns the number of bits flipped.
    pub fn rot_kind(&self, kind: Option<FileKind>, bytes: u64, rng: &mut Rng) -> u64 {
        let mut state = self.shared.lock();
        let now = state.now_micros();
        let seat = state.seat_mut(self.seat);
        let mut flipped = seat.files.rot_kind(kind, bytes, rng);
        if kind.is_none() && flipped == 0 {
            seat.positional.free_deleted(&seat.files);
            flipped = seat.positional.rot(now, bytes, rng);
        }
        let peer = state.seat(self.seat).peer;
        state.record("rot", peer, &[flipped]);
        flipped
    }

    /// A snapshot of the disk, including unsynced data. Does not affect the run or its trace.
    pub fn copy(&self) -> DiskCopy {
        self.shared.lock().seat(self.seat).files.copy()
    }

    /// The positional files by path. Does not affect the run or its trace.
    pub fn contents(&self) -> BTreeMap<String, FileContents> {
        let state = self.shared.lock();
        let seat = state.seat(self.seat);
        by_path(&seat.files, &seat.positional)
    }

    /// Replaces the disk's contents with `copy`, or wipes it for `None`. Returns the number of files removed or changed. Panics
    /// if a process is running on the machine.
    pub fn replace(&self, copy: Option<&DiskCopy>) -> u64 {
        let mut state = self.shared.lock();
        let seat = state.seat_mut(self.seat);
        assert!(seat.process.is_none(), "the disk of {} is replaced while a process runs", seat.peer);
        let lost = match copy {
            Some(copy) => seat.files.restore(copy),
            None => seat.files.wipe() + seat.positional.wipe(),
        };
        let peer = seat.peer;
        state.record("disk replaced", peer, &[lost, u64::from(copy.is_some())]);
        lost
    }

    /// Makes every file a new one with the same content, as copying them does. A snapshot of the device keeps them.
    pub fn copy_files(&self) {
        self.shared.lock().seat_mut(self.seat).files.times_copied += 1;
    }

    /// When the last call that began on a slowed disk completes, which may be after the slowdown has ended.
    pub fn slowed_until_micros(&self) -> u64 {
        self.shared.lock().seat(self.seat).files.faults.slowed_until_micros
    }

    /// Stalls the disk: no new call completes until `micros` of true time from now.
    pub fn stall_micros(&self, micros: u64) {
        let mut state = self.shared.lock();
        let until = state.now_micros().saturating_add(micros);
        state.seat_mut(self.seat).files.faults.stall_until(until);
    }

    /// Declares that the current bandwidth limit ends at `micros`, so that no call queued under it waits any longer.
    pub fn end_throttle_at(&self, micros: u64) {
        self.shared.lock().seat_mut(self.seat).files.faults.throttled_until_micros = micros;
    }

    /// Sets the quota so that `bytes` of free space remain.
    pub fn leave_room(&self, bytes: u64) {
        let mut state = self.shared.lock();
        let files = &mut state.seat_mut(self.seat).files;
        files.settings.quota_bytes = files.used_bytes().saturating_add(bytes);
    }

    /// Starts taking a disk image at every [`Boundary`]. Returns a live count of the boundaries recorded.
    pub fn record(&self) -> Arc<AtomicU64> {
        self.shared.lock().seat_mut(self.seat).files.record()
    }

    /// Stops recording and returns the recorded boundaries.
    pub fn take_recording(&self) -> Vec<Boundary> {
        self.shared.lock().seat_mut(self.seat).files.take_recording()
    }

    /// An image of the current disk state. Does not affect the run or its trace.
    pub fn image(&self) -> DiskImage {
        self.shared.lock().seat(self.seat).files.image()
    }

    /// Discards what invariants keep about a directory, because something other than its owner has changed it.
    pub fn forget_ghost(&self, directory: &Path) {
        self.shared.lock().seat_mut(self.seat).files.forget_ghost(directory);
    }

    /// The contents of the file at `path`; `None` if it does not exist. Does not affect the run or its trace.
    pub fn content(&self, path: &Path) -> Option<Bytes> {
        let state = self.shared.lock();
        let files = &state.seat(self.seat).files;
        let content = files.content(files.find(path).ok()?).ok()?;
        Some(Bytes::copy_from_slice(content.bytes()))
    }
}
