//! Random options, keys and values for the second engine.
//!
//! No I/O: the parent module makes the calls.

use std::ops::Bound;
use std::time::Duration;

use bytes::Bytes;
use engine::compaction::{LazyLeveled, Leveled, Strategy, Tiered};
use engine::world::Rng;
use engine::{CachePolicy, Compression, Durability, Options};

use crate::fault::dice::one_of;

/// Everything is small, so that a few writes cause a flush, a compaction or a new WAL segment.
pub(super) fn options(rng: &mut Rng) -> Options {
    let memtable_bytes = one_of(rng, &[1 << 10, 2 << 10, 4 << 10, 16 << 10]);
    let interval = Durability::Interval(Duration::from_millis(5));
    Options {
        durability: one_of(rng, &[Durability::Always, Durability::Always, interval, Durability::None]),
        segment_bytes: one_of(rng, &[500, 2_000, 1 << 20]),
        group_bytes_max: one_of(rng, &[256, 1 << 20]),
        memory_bytes: memtable_bytes * one_of(rng, &[4, 64]),
        memtable_bytes,
        block_bytes: one_of(rng, &[64, 200, 600, 4_096]),
        compression: one_of(rng, &[Compression::None, Compression::Lz4, Compression::Lz4]),
        filter_millibits_per_key: one_of(rng, &[0, 2_000, 10_000, 10_000]),
        cache_policy: one_of(rng, &[CachePolicy::S3Fifo, CachePolicy::Lru]),
        strategy: strategy(rng),
        compaction_jobs: rng.within(1..4) as usize,
        snapshot_age_max: rng.chance(1, 8).then_some(Duration::from_millis(50)),
        change_retention_bytes: one_of(rng, &[0, 4_000]),
        open_files_most: rng.chance(1, 8).then_some(2),
        ..Options::default()
    }
}

fn strategy(rng: &mut Rng) -> Strategy {
    let runs = rng.within(2..5) as usize;
    let table_bytes = rng.within(500..4_000);
    match rng.below(3) {
        0 => {
            let base_bytes = rng.within(1_000..6_000);
            Strategy::Leveled(Leveled { levels: 3, level0_runs: runs, base_bytes, fanout: 2, table_bytes })
        }
        1 => Strategy::Tiered(Tiered { levels: 3, runs, table_bytes }),
        _ => Strategy::LazyLeveled(LazyLeveled { levels: 3, runs, table_bytes }),
    }
}

/// Keys over a few bytes, the lowest and the highest among them, so that many are prefixes or neighbours of others.
pub(super) fn keys(rng: &mut Rng) -> Vec<Bytes> {
    let count = one_of(rng, &[6, 20, 60]);
    let key = |_| (0..rng.within(1..5)).map(|_| one_of(rng, &[0, b'a', b'b', u8::MAX])).collect();
    (0..count).map(key).collect()
}

/// The first keys are the most popular.
pub(super) fn key(keys: &[Bytes], rng: &mut Rng) -> Bytes {
    let among = rng.below(keys.len() as u64) + 1;
    keys[rng.below(among) as usize].clone()
}

/// Two different keys, in order.
pub(super) fn interval(keys: &[Bytes], rng: &mut Rng) -> (Bytes, Bytes) {
    let one = key(keys, rng);
    let other = key(keys, rng);
    match one.cmp(&other) {
        std::cmp::Ordering::Less => (one, other),
        std::cmp::Ordering::Greater => (other, one),
        std::cmp::Ordering::Equal => (one, [&other[..], b"a"].concat().into()),
    }
}

pub(super) fn range(keys: &[Bytes], rng: &mut Rng) -> (Bound<Bytes>, Bound<Bytes>) {
    let (start, end) = interval(keys, rng);
    let mut bound = |key| match rng.below(3) {
        0 => Bound::Included(key),
        1 => Bound::Excluded(key),
        _ => Bound::Unbounded,
    };
    (bound(start), bound(end))
}

/// A value begins with its number and its expiry, which is 0 for none.
pub(super) fn value(number: u64, expires_micros: u64, rng: &mut Rng) -> Vec<u8> {
    let mut value = [number.to_be_bytes(), expires_micros.to_be_bytes()].concat();
    let is_compressible = rng.chance(2, 3);
    value.resize_with(one_of(rng, &[16, 16, 40, 100, 100, 600]), || {
        if is_compressible { b'.' } else { rng.next_u64() as u8 }
    });
    value
}

/// The number and the expiry of a [`value`].
pub(super) fn parts_of(value: &[u8]) -> (u64, u64) {
    let word = |at: usize| value.get(at..at + 8).and_then(|bytes| bytes.try_into().ok()).map_or(0, u64::from_be_bytes);
    (word(0), word(8))
}
