//! The life cycle of one disk call, from taking effect to completing.
//!
//! ```text
//!   first poll:  alive? ──▶ effect ──▶ count, trace ──▶ due at: device queue + latency x slow factor,
//!                                                       not before the file's last write or the end of a stall
//!   when due:    alive? ──▶ result to the caller; a dead process's call never completes
//! ```

use std::future::pending;
use std::path::Path;
use std::sync::Arc;

use stormglass_world::{DiskError, DiskErrorKind, Peer};
use xxhash_rust::xxh3::xxh3_64;

use super::file_system::{FileSystem, Inode};
use super::settings::DiskSettings;
use crate::causes;
use crate::counters::DiskCounters;
use crate::events::{Action, Wait};
use crate::latency::Latency;
use crate::machine::Machine;
use crate::observer::Installed;
use crate::predicate::FileOperation;
use crate::state::{Audits, Identity, SeatIndex, State};

/// An operation's class, which selects its latency and counter.
#[derive(Debug, Clone, Copy)]
pub(super) enum Class {
    Read { bytes: u64 },
    Append { bytes: u64 },
    Sync,
    Metadata,
}

impl Class {
    fn latency(self, settings: &DiskSettings) -> Latency {
        match self {
            Self::Read { .. } => settings.read,
            Self::Append { .. } => settings.append,
            Self::Sync => settings.sync,
            Self::Metadata => settings.metadata,
        }
    }

    /// The transfer size in bytes and the bandwidth in bytes per second.
    fn transfer(self, settings: &DiskSettings) -> (u64, u64) {
        match self {
            Self::Read { bytes } => (bytes, settings.read_bytes_per_second),
            Self::Append { bytes } => (bytes, settings.append_bytes_per_second),
            // A sync waits for the queue to drain but adds nothing to it.
            Self::Sync => (0, settings.append_bytes_per_second),
            Self::Metadata => (0, 0),
        }
    }

    /// Queues it on the disk of a machine with resources, and returns when that has served it.
    fn occupy(self, machine: &mut Machine, now: u64) -> u64 {
        let Machine { resources, meters, disk, .. } = machine;
        let (meter, count, bytes, operations) = match self {
            Self::Read { bytes } => (&mut meters.bytes_read, bytes, bytes, 1),
            Self::Append { bytes } => (&mut meters.bytes_written, bytes, bytes, 0),
            Self::Sync => (&mut meters.syncs, 1, 0, 1),
            Self::Metadata => return now,
        };
        *meter += count;
        disk.serve(now, bytes, resources.disk_bytes_per_second).max(disk.serve(now, operations, resources.iops))
    }

    fn count(self, counters: &mut DiskCounters) {
        match self {
            Self::Read { .. } => counters.reads += 1,
            Self::Append { bytes } => {
                counters.appends += 1;
                counters.bytes_appended += bytes;
            }
            Self::Sync => counters.syncs += 1,
            Self::Metadata => counters.metadata += 1,
        }
    }
}

/// A call that has taken effect but not yet completed.
pub(super) struct Begun<T> {
    pub(super) result: Result<T, DiskErrorKind>,
    pub(super) due_micros: u64,
}

/// A call that is about to take effect.
pub(super) struct Call<'a> {
    pub(super) identity: &'a Arc<Identity>,
    pub(super) operation: &'static str,
    pub(super) path: &'a Path,
    /// The second path, of a call that has one.
    pub(super) other: Option<&'a Path>,
}

impl Call<'_> {
    /// Applies the call if its process is alive, then waits for its completion time.
    pub(super) async fn perform<T>(self, begin: impl FnOnce(&Self, &mut State) -> Begun<T>) -> Result<T, DiskError> {
        if let Some(wait) = self.identity.blocked() {
            wait.await;
        }
        let begun = {
            let mut state = self.identity.shared.lock();
            state.is_alive(self.identity.process).then(|| begin(&self, &mut state))
        };
        let Some(Begun { result, due_micros }) = begun else { return pending().await };
        self.audit();
        Wait::until(&self.identity.shared, Some(self.identity.process), due_micros).await;
        result.map_err(|kind| DiskError::new(kind, self.operation, self.path))
    }

    /// Counts and traces the call and picks its completion time. Writes to one `file` complete in order.
    pub(super) fn begun<T>(
        &self,
        state: &mut State,
        class: Class,
        file: Option<Inode>,
        result: Result<T, DiskErrorKind>,
        words: [u64; 2],
    ) -> Begun<T> {
        let now = state.now_micros();
        let mut due_micros = state.account(self.identity.seat, class, now);
        let seat = state.seat_mut(self.identity.seat);
        let files = &mut seat.files;
        if let Some(content) = file.and_then(|inode| files.content_mut(inode).ok()) {
            due_micros = due_micros.max(content.busy_until_micros);
            content.busy_until_micros = due_micros;
        }
        let injected = files.faults_struck();
        seat.counters.disk.faults_injected += injected;
        state.counters.disk.faults_injected += injected;
        let outcome = result.as_ref().err().map_or(0, |kind| 1 + *kind as u64);
        state.record(self.operation, self.identity.peer, &[path_hash(self.path), outcome, words[0], words[1]]);
        // Sound reads would crowd out the calls that change something.
        if !matches!(class, Class::Read { .. }) || injected > 0 {
            causes::disk(now, self.identity.peer, (self.operation, self.path), result.is_err());
        }
        state.watch_operation(self.identity.peer, self.operation, (self.path, self.other), now);
        Begun { result, due_micros }
    }

    /// Starts a sync with `begin` and schedules it to become durable on completion.
    pub(super) fn begin_sync(
        &self,
        state: &mut State,
        file: Option<Inode>,
        begin: impl FnOnce(&mut FileSystem) -> Result<u64, DiskErrorKind>,
    ) -> Begun<()> {
        let result = begin(self.files(state));
        let begun = self.begun(state, Class::Sync, file, result, [*result.as_ref().unwrap_or(&0), 0]);
        if let Ok(sync) = begun.result {
            state.schedule.push(begun.due_micros, Action::Synced { seat: self.identity.seat.0, sync });
        }
        Begun { result: begun.result.map(|_sync| ()), due_micros: begun.due_micros }
    }

    /// Shows the auditor the directory that this call has changed.
    fn audit(&self) {
        let Identity { shared, seat, peer, .. } = &**self.identity;
        let operation = FileOperation::of_call(self.operation).filter(|operation| *operation != FileOperation::Read);
        let (Some(operation), Peer::Node(node)) = (operation, *peer) else { return };
        let state = shared.lock();
        let Some(Audits(auditor)) = &state.auditor else { return };
        let files = &state.seat(*seat).files;
        let Some((directory, ghost)) = files.ghost_around(self.path) else { return };
        let _unobserved = Installed::none();
        let audited = auditor(operation, directory, ghost, &|| files.image());
        drop(state);
        if let Err((invariant, detail)) = audited {
            shared.lock().note_violation(invariant, detail, Some(node));
        }
    }

    /// The file system the call is made on.
    pub(super) fn files<'s>(&self, state: &'s mut State) -> &'s mut FileSystem {
        &mut state.seat_mut(self.identity.seat).files
    }
}

impl State {
    /// Counts a call that begins at `now`, and returns when the device has done it.
    pub(super) fn account(&mut self, seat: SeatIndex, class: Class, now: u64) -> u64 {
        class.count(&mut self.counters.disk);
        let seat = self.seat_mut(seat);
        class.count(&mut seat.counters.disk);
        let now = seat.machine.as_mut().map_or(now, |machine| class.occupy(machine, now));
        let files = &mut seat.files;
        let latency = class.latency(&files.settings).draw(&mut files.rng);
        let (bytes, bytes_per_second) = class.transfer(&files.settings);
        let begins = if bytes_per_second > 0 { files.faults.transfer(now, bytes, bytes_per_second) } else { now };
        let due_micros = begins.saturating_add(slowed(latency, files.settings.slow_factor).max(1));
        if files.settings.slow_factor > 1 {
            files.faults.slowed_until_micros = files.faults.slowed_until_micros.max(due_micros);
        }
        files.faults.not_while_stalled(due_micros)
    }

    /// A sync is done.
    pub(crate) fn complete_sync(&mut self, seat: SeatIndex, sync: u64) {
        let place = self.seat_mut(seat);
        if place.files.complete_sync(sync) {
            let peer = place.peer;
            self.record("synced", peer, &[sync]);
        }
    }
}

/// A path's representation in the trace.
pub(super) fn path_hash(path: &Path) -> u64 {
    xxh3_64(path.as_os_str().as_encoded_bytes())
}

/// Caps a slowed operation's latency. Overlapping slowdowns multiply, and their operations must finish after the faults heal.
const SLOWED_MICROS_MAX: u64 = 10_000_000;

fn slowed(latency_micros: u64, factor: u64) -> u64 {
    latency_micros.saturating_mul(factor).min(SLOWED_MICROS_MAX.max(latency_micros))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overlapping_slowdowns_are_capped() {
        assert_eq!([slowed(100, 1), slowed(100, 50), slowed(50_000, 1_000_000)], [100, 5_000, SLOWED_MICROS_MAX]);
        assert_eq!(slowed(60_000_000, 10), 60_000_000, "the disk's configured latency remains in effect");
    }
}
