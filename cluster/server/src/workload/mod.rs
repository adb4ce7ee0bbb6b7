//! Workloads of `stormglass bench --data`: each chooses the next operation and its key.
//!
//! ```text
//!   fills        every key exactly once, in sequential or pseudo-random order
//!   uniform      overwrite, read-random, read-missing, seek
//!   zipfian      the mixes of YCSB (Cooper et al., SoCC 2010): rank r is drawn with weight 1 / r^0.99, ranks are spread over
//!                the keys; in mix d the newest key has rank 1
//! ```
//!
//! `run.rs` applies one to an engine. They are here because this package is optimised, and the command line is not.

mod ack_log;
mod run;
mod values;
mod zipf;

use std::sync::atomic::{AtomicU64, Ordering};

use clap::ValueEnum;
use engine::world::Rng;

pub use self::ack_log::Notes;
pub use self::run::{Load, Tally, fill, is_filled, live_bytes};
pub use self::values::{Values, pad_with_letters};
pub use self::zipf::Zipf;

/// A workload by name.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Workload {
    /// Write every key once, in order.
    FillSequential,
    /// Write every key once, in random order.
    FillRandom,
    /// Overwrite random existing keys.
    Overwrite,
    /// Read random existing keys.
    ReadRandom,
    /// Read absent keys that lie between existing ones.
    ReadMissing,
    /// Seek to random keys and read a few after each.
    Seek,
    /// Half reads, half updates.
    A,
    /// 95% reads, 5% updates.
    B,
    /// Reads only.
    C,
    /// 95% reads of the newest keys, 5% inserts.
    D,
    /// 95% short scans, 5% inserts.
    E,
    /// Half reads, half read-modify-writes.
    F,
}

/// What to do with a key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Operation {
    Write(u64),
    Read(u64),
    /// A key between this one and the next.
    ReadMissing(u64),
    Scan(u64),
    ReadModifyWrite(u64),
}

/// The key range and distribution, shared by all tasks.
pub struct Chooser {
    workload: Workload,
    keys: u64,
    /// Keys that were inserted so far, by the mixes that insert.
    inserted: AtomicU64,
    zipf: Zipf,
}

impl Workload {
    /// Its name on the command line.
    pub fn name(self) -> String {
        self.to_possible_value().map(|value| value.get_name().to_string()).unwrap_or_default()
    }

    /// Whether it creates the keys instead of requiring them.
    pub fn fills(self) -> bool {
        matches!(self, Self::FillSequential | Self::FillRandom)
    }

    /// Whether several writes may go into one batch.
    pub fn batches(self) -> bool {
        self.fills() || self == Self::Overwrite
    }
}

impl Chooser {
    /// Chooses among the keys below `keys`, which must not be 0.
    pub fn new(workload: Workload, keys: u64) -> Self {
        Self { workload, keys, inserted: AtomicU64::new(keys), zipf: Zipf::new(keys) }
    }

    /// Operation `number` of the run.
    fn next(&self, number: u64, random: &mut Rng) -> Operation {
        match self.workload {
            Workload::FillSequential => Operation::Write(number % self.keys),
            Workload::FillRandom => Operation::Write(scattered(number % self.keys, self.keys)),
            Workload::Overwrite => Operation::Write(random.below(self.keys)),
            Workload::ReadRandom => Operation::Read(random.below(self.keys)),
            Workload::ReadMissing => Operation::ReadMissing(random.below(self.keys)),
            Workload::Seek => Operation::Scan(random.below(self.keys)),
            Workload::A if random.chance(1, 2) => Operation::Write(self.popular(random)),
            Workload::B if random.chance(5, 100) => Operation::Write(self.popular(random)),
            Workload::F if random.chance(1, 2) => Operation::ReadModifyWrite(self.popular(random)),
            Workload::A | Workload::B | Workload::C | Workload::F => Operation::Read(self.popular(random)),
            Workload::D | Workload::E if random.chance(5, 100) => {
                Operation::Write(self.inserted.fetch_add(1, Ordering::Relaxed))
            }
            Workload::D => {
                let newest = self.inserted.load(Ordering::Relaxed) - 1;
                Operation::Read(newest - self.zipf.rank(random).min(newest))
            }
            Workload::E => Operation::Scan(self.popular(random)),
        }
    }

    /// A Zipf-distributed key.
    fn popular(&self, random: &mut Rng) -> u64 {
        scattered(self.zipf.rank(random), self.keys)
    }
}

/// Element `index` of a pseudo-random permutation of `0..count`.
fn scattered(index: u64, count: u64) -> u64 {
    let bits = u64::BITS - (count - 1).max(1).leading_zeros();
    let mask = u64::MAX >> (u64::BITS - bits);
    let shift = bits.div_ceil(2);
    let mut number = index;
    // Cycle walking: apply a bijection on `bits`-bit numbers until the result is below `count`.
    loop {
        for factor in [0x9e37_79b9_7f4a_7c15_u64, 0xbf58_476d_1ce4_e5b9] {
            number = number.wrapping_mul(factor) & mask;
            number ^= number >> shift;
        }
        number = number.wrapping_add(0x5851_f42d_4c95_7f2d) & mask;
        if number < count {
            return number;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_random_fill_writes_every_key_once_and_not_in_order() {
        for count in [1, 2, 3, 100, 1024, 1025, 10_000] {
            let drawn: Vec<u64> = (0..count).map(|index| scattered(index, count)).collect();
            let mut sorted = drawn.clone();
            sorted.sort_unstable();
            assert_eq!(sorted, (0..count).collect::<Vec<_>>(), "{count}");
            let in_order = drawn.windows(2).filter(|pair| pair[0] + 1 == pair[1]).count() as u64;
            assert!(count < 100 || in_order < count / 10, "{in_order} of {count} in order");
        }
    }

    #[test]
    fn popular_ranks_are_drawn_as_often_as_the_law_says() {
        let zipf = Zipf::new(100_000);
        let mut random = Rng::from_seed(1);
        let drawn: Vec<u64> = (0..100_000).map(|_| zipf.rank(&mut random)).collect();
        let share = |below: u64| drawn.iter().filter(|rank| **rank < below).count() as f64 / drawn.len() as f64;
        // The sum of 1 / r^0.99 up to 1, and up to 1000, over that up to 100,000.
        assert!((share(1) - 0.078).abs() < 0.01, "{}", share(1));
        assert!((share(1_000) - 0.60).abs() < 0.03, "{}", share(1_000));
        assert!(drawn.iter().all(|rank| *rank < 100_000));
        let one = Zipf::new(1);
        let mut random = Rng::from_seed(1);
        assert!((0..100).all(|_| one.rank(&mut random) == 0));
    }

    #[test]
    fn what_is_inserted_is_read_and_no_key_is_inserted_twice() {
        let chooser = Chooser::new(Workload::D, 1_000);
        let mut random = Rng::from_seed(1);
        let mut inserted = Vec::new();
        for number in 0..10_000 {
            match chooser.next(number, &mut random) {
                Operation::Write(key) => inserted.push(key),
                Operation::Read(key) => assert!(key < 1_000 + inserted.len() as u64),
                other => panic!("{other:?}"),
            }
        }
        let expected: Vec<u64> = (1_000..1_000 + inserted.len() as u64).collect();
        assert_eq!(inserted, expected);
        assert!((300..700).contains(&inserted.len()), "{}", inserted.len());
    }
}
