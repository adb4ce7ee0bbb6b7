//! Snapshots, and the registry that tells flushes and compactions which versions to retain.
//!
//! ```text
//!   take      register the published sequence and the time ─▶ Snapshot
//!   horizon   (flush, compaction) list the live sequences, and expire snapshots that are too old
//!   drop      unregister
//! ```
//!
//! One mutex guards the registry. A flush or compaction queries it once, at its start. This is safe because a later snapshot reads
//! at or after the sequence published then, and the newest version of each key up to that sequence is always retained.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};

use crate::error::Error;
use crate::format::Sequence;
use crate::world::{Instant, WallTime};

/// A point-in-time view of the engine. Dropping it allows old versions to be compacted away.
///
/// ```
/// # let folder = tempfile::tempdir()?;
/// # let db = stormglass_engine::open(folder.path().join("data"))?;
/// db.put("weather", "calm")?;
/// let snapshot = db.snapshot();
/// db.put("weather", "storm")?;
///
/// assert_eq!(db.get_at(b"weather", &snapshot)?.map(|entry| entry.value), Some("calm".into()));
/// assert_eq!(db.get(b"weather")?.map(|entry| entry.value), Some("storm".into()));
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug)]
pub struct Snapshot {
    place: Place,
    wall: WallTime,
    given_up: Arc<AtomicBool>,
    registry: Arc<Registry>,
}

impl Snapshot {
    /// The latest sequence it sees.
    pub fn sequence(&self) -> Sequence {
        self.place.sequence
    }

    /// The wall-clock time at which it evaluates expiry.
    pub(super) fn wall(&self) -> WallTime {
        self.wall
    }

    /// Fails if the snapshot has expired.
    pub(super) fn check(&self, now: Instant) -> Result<(), Error> {
        let age = now.saturating_since(self.place.taken);
        let too_old = self.registry.age_max.is_some_and(|most| age > most);
        if too_old || self.given_up.load(Ordering::Acquire) {
            return Err(Error::SnapshotTooOld { sequence: self.sequence(), age });
        }
        Ok(())
    }
}

impl Drop for Snapshot {
    fn drop(&mut self) {
        self.registry.lock().remove(&self.place);
    }
}

/// A snapshot's key in the registry, ordered by sequence, then by creation time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Place {
    sequence: Sequence,
    taken: Instant,
    number: u64,
}

#[derive(Debug)]
struct Entry {
    wall: WallTime,
    given_up: Arc<AtomicBool>,
}

/// The live snapshots of an engine.
#[derive(Debug)]
pub(super) struct Registry {
    live: Mutex<BTreeMap<Place, Entry>>,
    taken: AtomicU64,
    age_max: Option<Duration>,
}

/// The snapshots for which a flush or compaction must retain versions.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Horizon {
    /// Their distinct sequences, ascending.
    pub(super) sequences: Vec<Sequence>,
    /// The earliest wall-clock time at which a snapshot evaluates expiry.
    pub(super) oldest_wall: Option<WallTime>,
}

impl Registry {
    pub(super) fn new(age_max: Option<Duration>) -> Self {
        Self { live: Mutex::default(), taken: AtomicU64::new(0), age_max }
    }

    /// Registers a snapshot. Calls `published` while holding the registry lock.
    pub(super) fn take(
        registry: &Arc<Self>,
        published: impl FnOnce() -> Sequence,
        now: Instant,
        wall: WallTime,
    ) -> Snapshot {
        let number = registry.taken.fetch_add(1, Ordering::Relaxed);
        let given_up = Arc::new(AtomicBool::new(false));
        let mut live = registry.lock();
        let place = Place { sequence: published(), taken: now, number };
        live.insert(place, Entry { wall, given_up: Arc::clone(&given_up) });
        drop(live);
        Snapshot { place, wall, given_up, registry: Arc::clone(registry) }
    }

    /// Expires snapshots that are too old and returns the horizon of the rest.
    pub(super) fn horizon(&self, now: Instant) -> Horizon {
        let mut live = self.lock();
        if let Some(most) = self.age_max {
            live.retain(|place, entry| {
                let keep = now.saturating_since(place.taken) <= most;
                entry.given_up.fetch_or(!keep, Ordering::Release);
                keep
            });
        }
        let mut sequences: Vec<Sequence> = live.keys().map(|place| place.sequence).collect();
        sequences.dedup();
        Horizon { sequences, oldest_wall: live.values().map(|entry| entry.wall).min() }
    }

    /// The number of live snapshots and the sequence of the oldest.
    pub(super) fn count(&self) -> (u64, Option<Sequence>) {
        let live = self.lock();
        (live.len() as u64, live.keys().next().map(|place| place.sequence))
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<Place, Entry>> {
        // Every update under this lock is a single insertion or removal, so a panic cannot leave the map inconsistent.
        self.live.lock()
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    fn take(registry: &Arc<Registry>, sequence: u64, seconds: u64) -> Snapshot {
        let now = Instant::from_micros(seconds * 1_000_000);
        Registry::take(registry, || Sequence(sequence), now, WallTime { micros: seconds })
    }

    #[test]
    fn a_sequence_is_kept_while_any_snapshot_reads_at_it() {
        let registry = Arc::new(Registry::new(None));
        let one = take(&registry, 5, 1);
        let other = take(&registry, 5, 2);
        let newer = take(&registry, 9, 3);
        let sequences = || registry.horizon(Instant::from_micros(0)).sequences;
        assert_eq!(sequences(), [Sequence(5), Sequence(9)]);
        drop(one);
        assert_eq!(sequences(), [Sequence(5), Sequence(9)]);
        drop(other);
        assert_eq!((sequences(), registry.count()), (vec![Sequence(9)], (1, Some(Sequence(9)))));
        drop(newer);
        assert_eq!(registry.horizon(Instant::from_micros(0)), Horizon::default());
    }

    #[test]
    fn a_snapshot_that_is_too_old_is_given_up_and_says_so() {
        let registry = Arc::new(Registry::new(Some(Duration::from_secs(10))));
        let old = take(&registry, 5, 1);
        let young = take(&registry, 6, 8);
        let later = Instant::from_micros(12_000_000);
        assert!(old.check(Instant::from_micros(11_000_000)).is_ok());
        assert_matches!(old.check(later), Err(Error::SnapshotTooOld { sequence: Sequence(5), .. }));
        assert_eq!(registry.horizon(later).sequences, [Sequence(6)]);
        assert!(old.check(Instant::from_micros(0)).is_err(), "an expired snapshot stays expired");
        assert!(young.check(later).is_ok());
        drop((old, young));
        assert_eq!(registry.count().0, 0);
    }
}
