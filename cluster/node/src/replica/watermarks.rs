//! Tombstone GC watermarks (watermarks): purging tombstones without resurrecting deleted data.
//!
//! ```text
//!   promised   client writes with older stamps are rejected                  their deadlines have long passed
//!   closed     all replicas have confirmed identical data below this         a row that is missing here was deleted
//!                                                                            ─▶ older rows from any source are dropped
//!   purged     trails `closed` until no request can still hold the old value; tombstones below it are removed
//! ```
//!
//! A tombstone is a row, so it supersedes the value on a replica that was down. It can be purged once every replica has it and stale rows
//! (from delayed messages or restored disks) are rejected. Each partition's watermarks are persisted (`system/0/floor/...`) before they
//! are reported. Waiting periods use monotonic time and accumulate across restarts (`system/0/gc`).

use std::collections::BTreeMap;
use std::ops::Bound;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use engine::{Batch, Db, ScanLimits};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use stormglass_model::gc_clock::GcClock;
use stormglass_world::{Instant, WallTime, probe};

use super::system_key;
use crate::flow::refusal;
use crate::outcome::Error;
use crate::ring::PartitionId;

/// The key prefix of watermark records, and the end of that prefix's range.
const NAME: &[u8] = b"floor/";
const BEHIND: &[u8] = b"floor0";

/// The name of the record of [`Waits`].
const WAITS: &[u8] = b"gc";

/// The default GC grace period.
const KEPT: Duration = Duration::from_secs(3_600);

/// The GC watermarks of one partition, in hybrid time.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Watermark {
    pub(crate) promised: u64,
    pub(crate) closed: u64,
    /// Tombstones below this may be purged.
    due: u64,
    /// The next `due`: a past value of `closed`, and its time. Later increases do not restart the wait, so steady deletes cannot stall GC.
    next: (u64, Instant),
    /// How long `next` had waited before the node started.
    waited: Duration,
}

/// The uptime that earlier processes have waited. An outdated or missing record only makes a node wait longer.
#[derive(Debug, Default, Serialize, Deserialize)]
struct Waits {
    clock: Option<GcClock>,
    /// For each keyspace and partition: the next purge watermark, and how long it has waited.
    #[serde(rename = "floors")]
    watermarks: Vec<((u32, PartitionId), u64, Duration)>,
}

impl Watermark {
    /// A loaded floor, treated as if it had just been closed.
    fn stored(promised: u64, closed: u64, now: Instant) -> Self {
        Self { promised, closed, due: 0, next: (closed, now), waited: Duration::ZERO }
    }

    fn waited(&self, now: Instant) -> Duration {
        self.waited.saturating_add(now.saturating_since(self.next.1))
    }

    fn due(&self, kept: Duration, now: Instant) -> u64 {
        if self.waited(now) < kept / 2 { self.due } else { self.next.0 }
    }

    fn raised(self, promised: u64, closed: u64, kept: Duration, now: Instant) -> Self {
        let due = self.due(kept, now);
        // A pending watermark must become due before the next one starts waiting.
        let sets_out = due == self.next.0 && closed > self.closed;
        let (next, waited) = if sets_out { ((closed, now), Duration::ZERO) } else { (self.next, self.waited) };
        Self { promised: promised.max(closed).max(self.promised), closed: closed.max(self.closed), due, next, waited }
    }
}

/// The GC watermarks of all partitions on a node.
#[derive(Debug)]
pub(crate) struct GcWatermarks {
    of: Mutex<BTreeMap<(u32, PartitionId), Watermark>>,
    /// An upper bound of all watermarks.
    highest: AtomicU64,
    kept_micros: AtomicU64,
    /// The GC clock, and when it was last advanced.
    clock: Mutex<Option<(GcClock, Instant)>>,
    /// By partition. Of two concurrent raises, such as from two sources of a stream, the lower one could be stored last.
    raising: [tokio::sync::Mutex<()>; 32],
}

impl Default for GcWatermarks {
    fn default() -> Self {
        let kept_micros = AtomicU64::new(KEPT.as_micros() as u64);
        Self {
            of: Mutex::default(),
            highest: AtomicU64::default(),
            kept_micros,
            clock: Mutex::default(),
            raising: Default::default(),
        }
    }
}

/// Why the stored watermarks cannot be loaded.
#[derive(Debug, thiserror::Error)]
pub(crate) enum LoadError {
    #[error(transparent)]
    Engine(#[from] engine::Error),
    #[error("malformed GC watermark record {0}")]
    Malformed(String),
}

impl GcWatermarks {
    /// Loads the persisted watermarks.
    pub(crate) async fn load(db: &Db, now: Instant) -> Result<Self, LoadError> {
        let records = (Bound::Included(system_key(NAME)), Bound::Excluded(system_key(BEHIND)));
        let limits = ScanLimits { entries: usize::MAX, bytes: usize::MAX };
        let watermarks = Self::default();
        let stored = db.scan(records, limits, &db.snapshot()).await?;
        for (key, record) in stored.entries {
            let unreadable = || LoadError::Malformed(super::readable_key(&key));
            let (of, floor) = read(&key, &record.value, now).ok_or_else(unreadable)?;
            watermarks.put(of, floor);
        }
        let waits = db.get(&system_key(WAITS)).await.ok().flatten();
        watermarks.resume(waits.and_then(|waits| serde_json::from_slice(&waits.value).ok()).unwrap_or_default(), now);
        Ok(watermarks)
    }

    fn resume(&self, waits: Waits, now: Instant) {
        *self.clock.lock() = waits.clock.map(|clock| (clock, now));
        for (of, next, waited) in waits.watermarks {
            let floor = self.of(of);
            if next <= floor.closed {
                self.put(of, Watermark { next: (next, now), waited, ..floor });
            }
        }
    }

    /// The waits to persist. A floor is included until its tombstones have had time to be purged.
    fn waits(&self, now: Instant) -> Waits {
        let all = self.of.lock();
        let watermarks = all.iter().map(|(of, floor)| (*of, floor.next.0, floor.waited(now)));
        let watermarks = watermarks.filter(|(_, next, waited)| *next > 0 && *waited < self.kept()).collect();
        Waits { clock: self.clock.lock().map(|(clock, _)| clock), watermarks }
    }

    /// Stores how long this node has waited. Without tombstones that wait or cells that expire, an idle node writes nothing.
    pub(crate) async fn store_waits(&self, db: &Db, now: Instant, has_cells: bool) -> Result<(), engine::Error> {
        let waits = self.waits(now);
        if has_cells || !waits.watermarks.is_empty() {
            db.put(system_key(WAITS), serde_json::to_vec(&waits).expect("wait times serialize to JSON")).await?;
        }
        Ok(())
    }

    /// Advances the GC clock, and returns its time in microseconds since 1970.
    pub(super) fn gc_micros(&self, now: Instant, wall: WallTime) -> u64 {
        let mut held = self.clock.lock();
        let (before, since) = held.unwrap_or((GcClock::new(wall.micros), now));
        held.insert((before.advanced(now.saturating_since(since), wall.micros, self.kept() / 2), now)).0.trusted
    }

    /// The highest watermark of any partition, in hybrid time.
    pub(crate) fn highest(&self) -> u64 {
        self.highest.load(Ordering::Acquire)
    }

    fn put(&self, of: (u32, PartitionId), floor: Watermark) {
        self.of.lock().insert(of, floor);
        self.highest.fetch_max(floor.promised.max(floor.closed), Ordering::AcqRel);
    }

    /// The floor of a partition; `None` if `time` is above all watermarks.
    pub(crate) fn above(&self, of: (u32, PartitionId), time: u64) -> Option<Watermark> {
        // New writes are above all watermarks, so they skip the lock.
        (time < self.highest.load(Ordering::Acquire)).then(|| self.of(of))
    }

    /// The floor of a partition.
    pub(crate) fn of(&self, of: (u32, PartitionId)) -> Watermark {
        self.of.lock().get(&of).copied().unwrap_or_default()
    }

    /// The first range from this one on that has a floor.
    pub(super) fn first_from(&self, from: (u32, PartitionId)) -> Option<(u32, PartitionId)> {
        self.of.lock().range(from..).next().map(|(of, _)| *of)
    }

    /// The GC grace period.
    pub(crate) fn kept(&self) -> Duration {
        Duration::from_micros(self.kept_micros.load(Ordering::Acquire))
    }

    pub(crate) fn keep_for(&self, kept: Duration) {
        self.kept_micros.store(u64::try_from(kept.as_micros()).unwrap_or(u64::MAX), Ordering::Release);
    }

    /// How long a proposer uses a partition promise. It is renewed well before the GC watermark can reach it.
    pub(crate) fn promise_lifetime(&self) -> Duration {
        self.kept() / 8
    }

    /// The hybrid time below which a partition's tombstones may be purged now.
    pub(crate) fn purged(&self, floor: Watermark, now: Instant) -> u64 {
        floor.due(self.kept(), now)
    }

    /// Raises a partition's floor, persisting it first.
    pub(crate) async fn raise(
        &self,
        db: &Db,
        of: (u32, PartitionId),
        (promised, closed): (u64, u64),
        now: Instant,
    ) -> Result<(), Error> {
        let (_, PartitionId(partition)) = of;
        let _raising = self.raising[usize::from(partition) % self.raising.len()].lock().await;
        let before = self.of(of);
        let floor = before.raised(promised, closed, self.kept(), now);
        if (floor.promised, floor.closed) != (before.promised, before.closed) {
            let record = [floor.promised.to_be_bytes(), floor.closed.to_be_bytes()].concat();
            db.put(name(of), record).await.map_err(|error| refusal::of_write(&error))?;
            db.sync().await.map_err(|error| refusal::of_write(&error))?;
            probe("replica: a GC watermark is raised durably");
            self.put(of, floor);
        }
        Ok(())
    }

    /// The engine keys and values of all stored watermarks, from memory.
    pub(crate) fn records(&self) -> Vec<(Bytes, Bytes)> {
        let all = self.of.lock();
        all.iter()
            .map(|(of, floor)| (name(*of), [floor.promised, floor.closed].map(u64::to_be_bytes).concat().into()))
            .collect()
    }

    /// Deletes the watermarks of a removed keyspace, in the batch that deletes its rows.
    pub(crate) fn forget_keyspace(keyspace: u32, batch: Batch) -> Batch {
        let first = |keyspace: u32| system_key(&[NAME, &keyspace.to_be_bytes()].concat());
        batch.delete_range(first(keyspace), Some(&first(keyspace + 1)))
    }

    /// Deletes a partition's watermarks, in the batch that deletes its rows.
    pub(crate) fn forget(&self, of: (u32, PartitionId), batch: Batch) -> Batch {
        self.of.lock().remove(&of);
        batch.delete(name(of))
    }
}

fn name((keyspace, partition): (u32, PartitionId)) -> Bytes {
    system_key(&[NAME, &keyspace.to_be_bytes(), &partition.0.to_be_bytes()].concat())
}

fn read(key: &[u8], record: &[u8], now: Instant) -> Option<((u32, PartitionId), Watermark)> {
    let name = key.get(super::PREFIX_BYTES + NAME.len()..)?;
    let (keyspace, partition) = name.split_first_chunk::<4>()?;
    let (promised, closed) = times_in(record)?;
    let of = (u32::from_be_bytes(*keyspace), PartitionId(u16::from_be_bytes(partition.try_into().ok()?)));
    Some((of, Watermark::stored(promised, closed, now)))
}

/// An error if a write lowers a stored watermark.
pub(super) fn check_advance(key: &[u8], before: Option<&Bytes>, after: Option<&[u8]>) -> Result<(), String> {
    let is_watermark = key[super::PREFIX_BYTES..].starts_with(NAME);
    match (before.and_then(|before| times_in(before)), after.and_then(times_in)) {
        (Some(before), Some(after)) if is_watermark && (after.0 < before.0 || after.1 < before.1) => {
            Err(format!("{after:?} replaces {before:?}"))
        }
        _ => Ok(()),
    }
}

/// The key of a partition's watermarks, and a test of whether its value has reached these times.
pub(super) fn record_at_least(of: (u32, PartitionId), least: (u64, u64)) -> (Bytes, impl Fn(Option<&Bytes>) -> bool) {
    (name(of), move |record: Option<&Bytes>| {
        let (promised, closed) = record.and_then(|record| times_in(record)).unwrap_or_default();
        promised >= least.0 && closed >= least.1
    })
}

/// The promised and the closed time of a record.
fn times_in(record: &[u8]) -> Option<(u64, u64)> {
    let (promised, closed) = record.split_first_chunk::<8>()?;
    Some((u64::from_be_bytes(*promised), u64::from_be_bytes(closed.try_into().ok()?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tombstones_are_purged_half_a_grace_period_after_the_watermark_closes() {
        let watermarks = GcWatermarks::default();
        let at = Instant::from_micros;
        let floor = Watermark::stored(70, 70, at(1_000_000));
        watermarks.keep_for(Duration::from_secs(8));
        assert_eq!(watermarks.purged(floor, at(4_999_999)), 0);
        assert_eq!(watermarks.purged(floor, at(5_000_000)), 70);
        assert_eq!(watermarks.above((1, PartitionId(3)), 7), None);
        watermarks.put((1, PartitionId(3)), floor);
        assert_eq!(watermarks.above((1, PartitionId(3)), 69), Some(floor));
        assert_eq!(watermarks.above((1, PartitionId(4)), 69), Some(Watermark::default()));
        assert_eq!(watermarks.above((1, PartitionId(3)), 70), None);
    }

    #[test]
    fn tombstones_are_purged_under_continuous_deletes() {
        let kept = Duration::from_secs(8);
        let second = |seconds: u64| Instant::from_micros(seconds * 1_000_000);
        let mut floor = Watermark::default();
        for now in 1..=20 {
            floor = floor.raised(0, now * 10, kept, second(now));
            let due = floor.due(kept, second(now));
            assert!(due <= now.saturating_sub(4) * 10, "{due} was closed less than 4 s before {now}");
            assert!(now <= 9 || due >= (now - 9) * 10, "the purge watermark is only {due} at {now}");
        }
    }

    #[test]
    fn the_wait_adds_up_across_restarts() {
        let of = (1, PartitionId(3));
        let second = |seconds: u64| Instant::from_micros(seconds * 1_000_000);
        let mut waits = Waits::default();
        // Each process runs for 3 s, and the wait is 8 s.
        for purged in [0, 0, 70] {
            let watermarks = GcWatermarks::default();
            watermarks.keep_for(Duration::from_secs(16));
            watermarks.put(of, Watermark::stored(70, 70, second(1)));
            watermarks.resume(waits, second(1));
            assert_eq!(watermarks.purged(watermarks.of(of), second(4)), purged);
            waits = serde_json::from_slice(&serde_json::to_vec(&watermarks.waits(second(4))).unwrap()).unwrap();
        }
    }

    #[test]
    fn a_watermark_record_names_its_partition() {
        let of = (7, PartitionId(300));
        let record = [9_u64.to_be_bytes(), 5_u64.to_be_bytes()].concat();
        let floor = Watermark::stored(9, 5, Instant::from_micros(4));
        assert_eq!(read(&name(of), &record, Instant::from_micros(4)), Some((of, floor)));
        assert_eq!(read(&name(of), b"short", Instant::from_micros(4)), None);
    }

    #[test]
    fn the_stored_waits_keep_their_released_form() {
        let stored = r#"{"clock":null,"floors":[[[2,7],9,{"secs":3,"nanos":0}]]}"#;
        let waits: Waits = serde_json::from_str(stored).unwrap();
        assert_eq!(waits.watermarks, [((2, PartitionId(7)), 9, Duration::from_secs(3))]);
        assert_eq!(serde_json::to_string(&waits).unwrap(), stored);
    }
}
