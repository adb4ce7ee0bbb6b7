//! Tracks hot keys and partitions in bounded memory with the Space-Saving algorithm.
//!
//! ```text
//!   sample 1 request in 16 ─▶ increment the key's counter │ if it has none and all are in use: evict the lowest, inherit its count
//!   current and previous minute ─▶ the highest counters
//! ```
//!
//! Any key with more than 1/256 of the requests has a counter, which overestimates by at most the lowest count (Metwally
//! and others, "Efficient Computation of Frequent and Top-k Elements in Data Streams", ICDT 2005).

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use engine::world::Instant;
use parking_lot::Mutex;

use crate::ring::PartitionId;

/// The number of counters for keys, and separately for partitions.
const COUNTERS: usize = 256;

/// The sampling interval: one request in this many is counted.
pub(crate) const COUNTED_ONE_IN: u64 = 16;

/// Longer keys are counted only toward their partition.
const KEY_BYTES_MAX: usize = 1_024;

/// Length of a counting window.
const PERIOD: Duration = Duration::from_secs(60);

/// Requests of one key or partition.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Count {
    pub(crate) reads: u64,
    pub(crate) writes: u64,
    /// The count inherited on eviction, which bounds the overestimate.
    pub(crate) uncertain: u64,
}

impl Count {
    fn all(&self) -> u64 {
        self.reads + self.writes + self.uncertain
    }
}

/// Space-Saving counters for the most frequent items.
#[derive(Debug)]
struct Counters<K> {
    counts: BTreeMap<K, Count>,
    /// The items that had the lowest count at the last search, and that count. One search serves many evictions.
    candidates: Vec<K>,
    lowest: u64,
}

impl<K: Ord + Clone> Counters<K> {
    fn new() -> Self {
        Self { counts: BTreeMap::new(), candidates: Vec::new(), lowest: 0 }
    }

    fn count(&mut self, of: K, is_write: bool) {
        if self.counts.len() >= COUNTERS && !self.counts.contains_key(&of) {
            self.evict();
        }
        let count = self.counts.entry(of).or_insert(Count { uncertain: self.lowest, ..Count::default() });
        if is_write { count.writes += 1 } else { count.reads += 1 }
    }

    fn evict(&mut self) {
        loop {
            while let Some(candidate) = self.candidates.pop() {
                if self.counts[&candidate].all() == self.lowest {
                    self.counts.remove(&candidate);
                    return;
                }
            }
            self.lowest = self.counts.values().map(Count::all).min().expect("all counters are in use");
            let lowest = self.counts.iter().filter(|(_, count)| count.all() == self.lowest);
            self.candidates.extend(lowest.map(|(of, _)| of.clone()));
        }
    }
}

/// One counting window.
#[derive(Debug)]
pub(crate) struct Minute {
    since: Instant,
    keys: Counters<(u32, Bytes)>,
    partitions: Counters<(u32, PartitionId)>,
    all: u64,
}

/// Sampled request counts for the last one to two minutes.
#[derive(Debug, Default)]
pub(crate) struct Hottest {
    pub(crate) keys: BTreeMap<(u32, Bytes), Count>,
    pub(crate) partitions: BTreeMap<(u32, PartitionId), Count>,
    /// The number of sampled requests.
    pub(crate) counted: u64,
    pub(crate) period: Duration,
}

/// Samples the client requests of one node.
#[derive(Debug, Default)]
pub(crate) struct Hot {
    requests: AtomicU64,
    minutes: Mutex<[Option<Minute>; 2]>,
}

impl Hot {
    /// Whether to sample the next request. Hashing the request number avoids aliasing with periodic client patterns.
    pub(crate) fn is_counted(&self) -> bool {
        let number = self.requests.fetch_add(1, Ordering::Relaxed);
        number.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 60 == 0
    }

    pub(crate) fn count(&self, keyspace: u32, partition: PartitionId, key: &Bytes, is_write: bool, now: Instant) {
        let mut minutes = self.minutes.lock();
        let minute = present(&mut minutes, now);
        minute.all += 1;
        minute.partitions.count((keyspace, partition), is_write);
        if key.len() <= KEY_BYTES_MAX {
            // Copy the key, or it would keep its whole network frame alive.
            minute.keys.count((keyspace, Bytes::copy_from_slice(key)), is_write);
        }
    }

    pub(crate) fn hottest(&self, now: Instant) -> Hottest {
        let mut minutes = self.minutes.lock();
        present(&mut minutes, now);
        let mut hottest = Hottest::default();
        for minute in minutes.iter().flatten() {
            hottest.period = hottest.period.max(now.saturating_since(minute.since));
            hottest.counted += minute.all;
            minute.keys.counts.iter().for_each(|(of, count)| add(hottest.keys.entry(of.clone()).or_default(), count));
            minute
                .partitions
                .counts
                .iter()
                .for_each(|(of, count)| add(hottest.partitions.entry(*of).or_default(), count));
        }
        hottest
    }
}

fn add(sum: &mut Count, count: &Count) {
    sum.reads += count.reads;
    sum.writes += count.writes;
    sum.uncertain += count.uncertain;
}

/// Returns the current window, rotating if it has ended. Only the previous window is retained.
fn present(minutes: &mut [Option<Minute>; 2], now: Instant) -> &mut Minute {
    let age = minutes[0].as_ref().map(|minute| now.saturating_since(minute.since));
    if age.is_none_or(|age| age >= PERIOD) {
        let before = minutes[0].take().filter(|_| age.is_some_and(|age| age < PERIOD * 2));
        *minutes = [Some(Minute { since: now, keys: Counters::new(), partitions: Counters::new(), all: 0 }), before];
    }
    minutes[0].as_mut().expect("the slot was just filled")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(seconds: u64) -> Instant {
        Instant::from_micros(seconds * 1_000_000)
    }

    #[test]
    fn a_hot_key_is_found_among_many_cold_keys() {
        let hot = Hot::default();
        for number in 0..100_000_u32 {
            let key = if number % 50 == 0 { "hot".to_string() } else { format!("{number}") };
            hot.count(1, PartitionId((number % 700) as u16), &Bytes::from(key), number % 100 == 0, at(1));
        }
        let hottest = hot.hottest(at(2));
        assert_eq!((hottest.counted, hottest.keys.len(), hottest.partitions.len()), (100_000, COUNTERS, COUNTERS));
        let (key, count) = hottest.keys.iter().max_by_key(|(_, count)| count.all()).unwrap();
        assert_eq!((&key.1[..], count.reads, count.writes, count.uncertain), (&b"hot"[..], 1_000, 1_000, 0));
    }

    #[test]
    fn what_was_asked_for_two_minutes_ago_is_forgotten() {
        let hot = Hot::default();
        hot.count(1, PartitionId(0), &Bytes::from_static(b"k"), false, at(10));
        hot.count(1, PartitionId(0), &Bytes::from_static(b"k"), false, at(80));
        assert_eq!(hot.hottest(at(90)).counted, 2);
        assert_eq!(hot.hottest(at(145)).counted, 1);
        assert_eq!(hot.hottest(at(400)).counted, 0);
    }

    #[test]
    fn one_request_in_sixteen_is_counted_whatever_clients_do_in_turns() {
        let hot = Hot::default();
        let mut counted = [0; 16];
        (0..160_000).for_each(|number| counted[number % 16] += u32::from(hot.is_counted()));
        assert!(counted.iter().all(|count| (500..750).contains(count)), "{counted:?}");
    }
}
