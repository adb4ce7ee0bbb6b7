//! Admission control on a replica: limits request memory, and sheds writes that the disk cannot complete in time.
//!
//! ```text
//!   a write arrives ──▶ few writes are in progress, or the oldest is recent ──▶ admit all
//!                       it is late: queueing delay = writes in progress / writes stored per second
//!                                   above the target?                       ──▶ admit at or below the completion rate until it drops
//!                       it was late recently, delay over half the target    ──▶ the same: 100 ms of arrivals can be a second of work
//! ```
//!
//! Admission is decided by a hash of the write's stamp, so all replicas shed the same writes and the admitted ones reach a quorum.
//! Otherwise each of three replicas would spend half its work on writes that fail. A disk that is slow without queueing, such as one with
//! 100 ms syncs, is detected from small syncs and from writes that start on an idle disk, and is allowed more time.
//!
//! A stall looks like overload until it ends. So for the first second, a write that is not admitted is deferred instead of shed: it waits
//! in memory, where it costs the disk nothing, and asks again.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use engine::world::{Instant, probe};
use parking_lot::Mutex;
use xxhash_rust::xxh3::xxh3_64;

use super::{Slot, Slots, refusal};
use crate::metrics::Metrics;
use crate::outcome::{Cause, Error};
use crate::versioning::Stamp;

/// A write in progress for longer than this is late and triggers load shedding.
const YOUNG: Duration = Duration::from_millis(100);

/// The target queueing delay. Client timeouts are typically one second.
const PATIENCE: Duration = Duration::from_millis(200);

/// For this long after a late write, queue length also triggers shedding.
const WATCHED: Duration = Duration::from_secs(1);

/// Up to this many writes in progress do not count as a queue, however late they are: shedding would not speed up a slow sync.
const QUEUE_LEAST: usize = 8;

/// Nor do this many, up to this age. Coordinators admit about as many, and a write that only some replicas shed ends as unknown.
const SHORT_QUEUE: usize = 32;
const SHORT_QUEUE_AGE: Duration = Duration::from_millis(500);

/// For this long after the first write that is not admitted, writes are deferred instead of shed.
const GRACE: Duration = Duration::from_secs(1);

/// The rows that may wait for a disk that is still stalled after that. Those that wait for a read, or for another write of their key, have
/// not asked for admission yet.
const STALLED_BYTES_MAX: usize = 16 << 20;

/// A deferred write asks again after this long.
pub(crate) const DEFERRAL: Duration = Duration::from_millis(25);

/// The approximate averaging window for rates.
const MEMORY: Duration = Duration::from_millis(500);

/// The minimum latency is taken over one to two such windows of writes that started on an idle disk.
const QUICKEST_KEPT: Duration = Duration::from_secs(10);

/// The scale of the admitted share, and its minimum, which lets the replica notice when the disk recovers.
const ALL: u64 = 1 << 10;
const LEAST: u64 = ALL / 64;

/// Shared by all epochs and keyspaces of a node's replica.
#[derive(Debug, Clone)]
pub(crate) struct Load {
    metrics: Arc<Metrics>,
    share: Arc<Mutex<Share>>,
}

/// Measurements of disk throughput and demand.
#[derive(Debug, Default)]
struct Share {
    asked: Rate,
    stored: Rate,
    /// When the writes in progress began, the oldest first.
    began: VecDeque<Instant>,
    prepares: Prepares,
    quickest: Quickest,
    /// The engine's measure. Under a steady load no write starts on an idle disk, and `quickest` goes stale.
    sync_floor: Duration,
    /// When a write was last seen to be late.
    late_at: Option<Instant>,
    congestion: Congestion,
}

/// The latest period in which some writes were not admitted.
#[derive(Debug, Default)]
struct Congestion {
    since: Instant,
    /// When it is over, unless another write is turned away before.
    until: Instant,
}

/// The Paxos prepares in progress. A coordinator repeats its prepare during a slow sync, which is no sign of more demand.
#[derive(Debug, Default)]
struct Prepares {
    by_key_hash: BTreeMap<u64, usize>,
    total: usize,
}

/// Events per second.
#[derive(Debug, Default)]
struct Rate {
    at: Instant,
    a_second: f64,
}

/// The minimum latency in the current and previous windows.
#[derive(Debug, Default)]
struct Quickest {
    since: Instant,
    now: Option<Duration>,
    before: Option<Duration>,
}

/// An admitted write.
#[derive(Debug)]
pub(crate) struct Taken {
    share: Arc<Mutex<Share>>,
    began: Instant,
    /// Whether it started on an idle disk, so that its latency includes no queueing.
    is_alone: bool,
    is_done: bool,
    /// The hash of the key, if it is a prepare.
    prepare: Option<u64>,
}

impl Load {
    pub(crate) fn new(metrics: Arc<Metrics>) -> Self {
        Self { metrics, share: Arc::default() }
    }

    fn reject(&self, cause: Cause, reason: &str) -> Error {
        Metrics::add(&self.metrics.replica_overloaded, 1);
        refusal::unavailable(format!("{reason}; try again later")).with_cause(cause)
    }

    /// Reserves a slot and `bytes` of memory for a request, or rejects it.
    pub(crate) fn hold(&self, budget: &Slots, bytes: usize, stalled_for: impl Fn() -> Duration) -> Result<Slot, Error> {
        if bytes > 0 && budget.bytes() > STALLED_BYTES_MAX && stalled_for() > YOUNG + GRACE {
            probe("replica: a stalled disk refuses further rows");
            return Err(self.reject(Cause::Saturation, "the replica's disk is stalled"));
        }
        let full = || self.reject(Cause::Backlog, "the replica is overloaded: too many requests in progress");
        budget.take_with(bytes).ok_or_else(full)
    }

    /// Admits a write, unless the disk is overloaded and the write is outside the admitted share.
    pub(crate) fn take(&self, stamp: Stamp, now: Instant) -> Result<Taken, Error> {
        let mut share = self.share.lock();
        let taken = share.taken(now);
        if lot(stamp) >= taken && share.defers(now) {
            return Err(refusal::deferral());
        }
        // A deferred write asks many times, and counts once.
        share.asked.count(now);
        if lot(stamp) >= taken {
            let percent = taken * 100 / ALL;
            return Err(self.reject(
                Cause::Saturation,
                &format!("the replica's disk is overloaded and admits {percent}% of writes"),
            ));
        }
        let is_alone = share.began.is_empty();
        share.began.push_back(now);
        Ok(Taken { share: self.share.clone(), began: now, is_alone, is_done: false, prepare: None })
    }

    /// Fails if [`take`](Self::take) would defer this write.
    pub(crate) fn check_deferral(&self, stamp: Stamp, now: Instant) -> Result<(), Error> {
        let mut share = self.share.lock();
        if lot(stamp) >= share.taken(now) && share.defers(now) { Err(refusal::deferral()) } else { Ok(()) }
    }

    /// Refuses hints while writes are turned away. Each shed write returns as a hint, and would displace a client's write, which
    /// would return as a hint too.
    pub(crate) fn admit_hints(&self, now: Instant) -> Result<(), Error> {
        match now < self.share.lock().congestion.until {
            true => Err(refusal::unavailable("the replica's disk is overloaded, and takes hints later")),
            false => Ok(()),
        }
    }

    /// Like [`take`](Self::take), for a prepare. All prepares of one key count once towards [`QUEUE_LEAST`].
    pub(crate) fn take_prepare(&self, key: &[u8], stamp: Stamp, now: Instant) -> Result<Taken, Error> {
        let (mut taken, key_hash) = (self.take(stamp, now)?, xxh3_64(key));
        self.share.lock().prepares.add(key_hash);
        taken.prepare = Some(key_hash);
        Ok(taken)
    }
}

impl Taken {
    /// Marks the write as stored.
    pub(crate) fn done(mut self, now: Instant, sync_floor: Duration) {
        self.is_done = true;
        let mut share = self.share.lock();
        share.end(self.prepare);
        share.stored.count(now);
        share.sync_floor = sync_floor;
        if self.is_alone {
            share.quickest.note(now, now.saturating_since(self.began));
        }
    }
}

impl Drop for Taken {
    fn drop(&mut self) {
        if !self.is_done {
            self.share.lock().end(self.prepare);
        }
    }
}

impl Share {
    fn end(&mut self, prepare: Option<u64>) {
        self.began.pop_front();
        if let Some(key_hash) = prepare {
            self.prepares.remove(key_hash);
        }
    }

    /// Whether a write that is not admitted now may ask again.
    fn defers(&mut self, now: Instant) -> bool {
        let since = if now < self.congestion.until { self.congestion.since } else { now };
        let is_hung = self.began.front().is_some_and(|oldest| now.saturating_since(*oldest) > YOUNG + GRACE);
        let defers = !is_hung && now.saturating_since(since) < GRACE;
        // A stall is over once no deferred write is left. Overload has pauses, which must not renew the grace period.
        self.congestion = Congestion { since, until: now + if defers { 4 * DEFERRAL } else { WATCHED } };
        defers
    }

    /// The share of writes to admit now, out of [`ALL`].
    fn taken(&mut self, now: Instant) -> u64 {
        let slow = self.quickest.of_late().max(self.sync_floor).saturating_mul(2);
        let is_late = self.began.front().is_some_and(|oldest| now.saturating_since(*oldest) > YOUNG + slow);
        if is_late {
            self.late_at = Some(now);
        }
        let stored = self.stored.at(now).max(1.0);
        let waits = self.began.len() as f64 / stored / (PATIENCE + slow).as_secs_f64();
        let is_watched = self.late_at.is_some_and(|late_at| now.saturating_since(late_at) < WATCHED);
        let is_moving = self.began.front().is_some_and(|oldest| now.saturating_since(*oldest) < SHORT_QUEUE_AGE);
        let harmless = if is_moving { SHORT_QUEUE } else { QUEUE_LEAST };
        let is_queue = self.began.len() > harmless + self.prepares.repeated();
        let is_busy = is_queue && (is_late || (is_watched && waits > 0.5));
        if !is_busy {
            return ALL;
        }
        let share = stored / self.asked.at(now).max(1.0) * (2.0 - waits);
        ((share * ALL as f64) as u64).clamp(LEAST, ALL)
    }
}

impl Prepares {
    fn add(&mut self, key_hash: u64) {
        *self.by_key_hash.entry(key_hash).or_default() += 1;
        self.total += 1;
    }

    fn remove(&mut self, key_hash: u64) {
        match self.by_key_hash.get_mut(&key_hash) {
            Some(count) if *count > 1 => *count -= 1,
            _ => _ = self.by_key_hash.remove(&key_hash),
        }
        self.total -= 1;
    }

    fn repeated(&self) -> usize {
        self.total - self.by_key_hash.len()
    }
}

impl Rate {
    fn at(&self, now: Instant) -> f64 {
        let passed = now.saturating_since(self.at).as_secs_f64() / MEMORY.as_secs_f64();
        self.a_second * (1.0 - passed).max(0.0)
    }

    fn count(&mut self, now: Instant) {
        *self = Self { at: now, a_second: self.at(now) + 1.0 / MEMORY.as_secs_f64() };
    }
}

impl Quickest {
    fn note(&mut self, now: Instant, took: Duration) {
        if now.saturating_since(self.since) > QUICKEST_KEPT {
            *self = Self { since: now, now: None, before: self.now };
        }
        self.now = Some(self.now.map_or(took, |quickest| quickest.min(took)));
    }

    fn of_late(&self) -> Duration {
        self.now.into_iter().chain(self.before).min().unwrap_or_default()
    }
}

/// A write's admission rank, identical on every replica.
fn lot(stamp: Stamp) -> u64 {
    let mixed = (stamp.time ^ u64::from(stamp.node.0)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    mixed >> 54
}

#[cfg(test)]
mod tests {
    use engine::world::Rng;

    use super::*;
    use crate::world::NodeId;

    /// Models a replica whose disk commits all waiting writes as a group, with a cost per sync and per write that varies by
    /// `noise_percent`. Returns the writes stored within a second, by arrival time.
    fn stored(asked_a_second: u64, (sync_micros, write_micros): (u64, u64), noise_percent: u64, seed: u64) -> Vec<u64> {
        let (load, mut rng) = (Load::new(Arc::default()), Rng::from_seed(seed));
        let mut noisy = |micros: u64| micros * (100 - noise_percent + rng.below(2 * noise_percent + 1)) / 100;
        let (mut waiting, mut group, mut done_at) = (Vec::new(), Vec::new(), 0);
        let mut stored = Vec::new();
        // The disk was quick once.
        load.share.lock().quickest.note(Instant::default(), Duration::ZERO);
        for now in (0..20_000_000).step_by(1_000_000 / asked_a_second as usize) {
            while !group.is_empty() && done_at <= now {
                for (began, taken) in std::mem::take(&mut group) {
                    Taken::done(taken, Instant::from_micros(done_at), Duration::from_micros(sync_micros));
                    stored.extend((done_at - began < 1_000_000).then_some(began));
                }
                group = std::mem::take(&mut waiting);
                done_at += noisy(sync_micros) + noisy(write_micros) * group.len() as u64;
            }
            let stamp = Stamp { time: now << 12, node: NodeId(1) };
            if let Ok(taken) = load.take(stamp, Instant::from_micros(now)) {
                waiting.push((now, taken));
                if group.is_empty() {
                    group = std::mem::take(&mut waiting);
                    done_at = now + sync_micros + write_micros;
                }
            }
        }
        stored
    }

    #[test]
    fn a_disk_that_can_do_it_takes_everything_however_slow_its_syncs_are() {
        for sync_micros in [1_000, 20_000, 80_000, 150_000] {
            let stored = stored(200, (sync_micros, 10), 0, 0).len();
            assert!(stored > 200 * 20 * 95 / 100, "{stored} of 4000 with syncs of {sync_micros} µs");
        }
    }

    #[test]
    fn under_any_load_replicas_stay_near_capacity_and_admit_the_same_writes() {
        for noise_percent in [0, 50, 80] {
            for times in [2, 4, 10] {
                let store = |seed| stored(1_000 * times, (5_000, 1_000 + 50 * seed), noise_percent, seed);
                let stored = [0, 1, 2].map(store);
                let mut all: Vec<u64> = stored.iter().flatten().copied().collect();
                all.sort_unstable();
                all.dedup();
                let by = |began: &u64| stored.iter().filter(|stored| stored.binary_search(began).is_ok()).count();
                let quorums = all.iter().filter(|began| by(began) >= 2).count();
                let counts = stored.each_ref().map(Vec::len);
                assert!(
                    quorums > 950 * 20 * 3 / 4,
                    "{times} times the load, noise of {noise_percent}%: {quorums} of {counts:?} by a quorum"
                );
            }
        }
    }

    #[test]
    fn a_stalled_sync_sheds_nothing_until_a_queue_forms() {
        let load = Load::new(Arc::default());
        let take = |now: u64| load.take(Stamp { time: now << 12, node: NodeId(1) }, Instant::from_micros(now));
        let writes: Vec<_> = (0..100).map(|write| take(write * 150_000)).collect();
        let (first, later) = writes.split_at(QUEUE_LEAST + 1);
        assert!(first.iter().all(Result::is_ok));
        let shed = later.iter().filter(|write| write.is_err()).count() as u64;
        assert!(shed > 80);
        assert_eq!(load.metrics.replica_overloaded.load(std::sync::atomic::Ordering::Relaxed), shed);
    }

    #[test]
    fn hints_wait_until_shedding_has_ended() {
        let load = Load::new(Arc::default());
        let admits_hints = |now| load.admit_hints(Instant::from_micros(now)).is_ok();
        assert!(admits_hints(0));
        let take = |now: u64| load.take(Stamp { time: now << 12, node: NodeId(1) }, Instant::from_micros(now));
        let _stalled: Vec<_> = (0..=100).map(|write| take(write * 100_000)).collect();
        assert_eq!([10_500_000, 11_000_000].map(admits_hints), [false, true]);
    }

    /// Offers writes for five seconds to a disk with syncs of 5 ms, none of which ends during `stalls`. Returns how many are shed.
    fn shed_during(asked_a_second: u64, stalls: &[std::ops::Range<u64>]) -> u64 {
        let load = Load::new(Arc::default());
        let mut asking: BTreeMap<u64, Vec<Stamp>> = BTreeMap::new();
        for micros in (0..5_000_000).step_by(1_000_000 / asked_a_second as usize) {
            asking.entry(micros / 1_000).or_default().push(Stamp { time: micros << 12, node: NodeId(1) });
        }
        let mut waiting = Vec::new();
        let mut syncing: Vec<Taken> = Vec::new();
        for millis in 0..7_000 {
            let now = Instant::from_micros(millis * 1_000);
            if millis % 5 == 0 && !stalls.iter().any(|stall| stall.contains(&millis)) {
                std::mem::replace(&mut syncing, std::mem::take(&mut waiting))
                    .into_iter()
                    .for_each(|it| it.done(now, Duration::ZERO));
            }
            for stamp in asking.remove(&millis).unwrap_or_default() {
                match load.take(stamp, now) {
                    Ok(taken) => waiting.push(taken),
                    Err(refusal) if refusal::is_deferral(&refusal) => {
                        asking.entry(millis + DEFERRAL.as_millis() as u64).or_default().push(stamp);
                    }
                    Err(_) => {}
                }
            }
        }
        assert!(asking.is_empty(), "no write is deferred for ever");
        load.metrics.replica_overloaded.load(std::sync::atomic::Ordering::Relaxed)
    }

    #[test]
    fn stalls_of_half_a_second_shed_nothing_and_a_long_one_does() {
        for asked_a_second in [40, 160, 5_000] {
            assert_eq!(shed_during(asked_a_second, &[500..1_000, 1_500..2_000, 2_500..3_000]), 0, "{asked_a_second}/s");
            assert!(shed_during(asked_a_second, &[200..700, 1_000..4_000]) > 2 * asked_a_second);
        }
    }

    #[test]
    fn repeated_prepares_form_no_queue() {
        let (load, mut now) = (Load::new(Arc::default()), 0);
        let mut admitted = |keys: u8| {
            let prepares = (0..100).flat_map(|prepare| {
                now += 150_000;
                let stamp = Stamp { time: now << 12, node: NodeId(1) };
                load.take_prepare(&[prepare % keys], stamp, Instant::from_micros(now))
            });
            let in_progress: Vec<Taken> = prepares.collect();
            in_progress.len()
        };
        assert_eq!(admitted(8), 100);
        assert!(admitted(100) < 20);
    }

    #[test]
    fn requests_are_bounded_in_bytes() {
        let load = Load::new(Arc::default());
        let budget = &Slots::within(100, 32 << 20);
        let held: Vec<Slot> = (0..8).map(|_| load.hold(budget, 4 << 20, Duration::default).unwrap()).collect();
        assert!(load.hold(budget, 4 << 20, Duration::default).is_err());
        drop(held);
        assert!(load.hold(budget, 4 << 20, Duration::default).is_ok());
    }
}
