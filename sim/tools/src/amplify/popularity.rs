//! Estimates the number of distinct keys that a number of writes touch, which determines how much a compaction can discard.
//!
//! ```text
//!   key k is chosen with probability p(k); after d writes it has been touched with probability 1 - exp(-p(k) d)
//!   touched(d) = the sum of that over all keys / the number of keys                    from 0 to 1
//!
//!   uniform   1 - exp(-d / keys)          zipf   the same sum, with similar ranks grouped
//! ```
//!
//! Writes are assumed independent, so merging SSTables that hold d1 and d2 writes of one key range gives the keys touched by
//! d1 + d2 writes. A key's position is independent of its popularity, as with hashed keys, so all key ranges have the same
//! distribution.

/// How often each key is written.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Distribution {
    /// All keys are equally likely.
    Uniform,
    /// The k-th most popular key has a probability proportional to k to the power of minus `exponent`.
    Zipf {
        /// From 0 (uniform) to a few.
        exponent: f64,
    },
}

/// Ranks up to this one are summed one by one.
const RANKS_ALONE: u64 = 256;

/// Maximum ratio between the ranks in one group.
const RANKS_TOGETHER: f64 = 1.03;

/// A group of similarly popular keys: their count, and the probability of each.
#[derive(Debug, Clone, Copy)]
struct Group {
    keys: f64,
    probability: f64,
}

/// The keys of a workload, and how many of them some writes touch.
#[derive(Debug, Clone)]
pub(super) struct Popularity {
    keys: u64,
    groups: Vec<Group>,
    /// A lookup table of `touched` at powers of [`STEP`], from [`FIRST`] writes on; empty if there is only one group.
    table: Vec<f64>,
}

/// The first number of writes in the table, and the factor to the next.
const FIRST: f64 = 1.0 / 16.0;
const STEP: f64 = 1.05;

impl Popularity {
    /// The popularity of `keys` keys, of which there is at least one.
    pub(super) fn new(keys: u64, distribution: Distribution) -> Self {
        assert!(keys > 0, "a workload without keys writes nothing");
        let groups = match distribution {
            Distribution::Uniform => vec![Group { keys: keys as f64, probability: 1.0 / keys as f64 }],
            Distribution::Zipf { exponent } => zipf(keys, exponent),
        };
        let mut popularity = Self { keys, groups, table: Vec::new() };
        if popularity.groups.len() > 1 {
            let mut writes = FIRST;
            // Until every key is touched, within floating-point precision.
            while popularity.table.last().is_none_or(|last| *last < 1.0 - 1e-12) && writes < 1e18 {
                popularity.table.push(popularity.sum(writes));
                writes *= STEP;
            }
        }
        popularity
    }

    /// How many keys there are.
    pub(super) fn keys(&self) -> u64 {
        self.keys
    }

    /// The fraction of all keys that `writes` writes touch.
    pub(super) fn touched(&self, writes: f64) -> f64 {
        if writes <= 0.0 {
            return 0.0;
        }
        if self.table.is_empty() {
            return self.sum(writes);
        }
        let place = libm::log(writes / FIRST) / libm::log(STEP);
        if place <= 0.0 {
            // With so few writes, repeated keys are negligible.
            return self.table[0] * writes / FIRST;
        }
        let (below, part) = (place as usize, place - libm::floor(place));
        match (self.table.get(below), self.table.get(below + 1)) {
            (Some(low), Some(high)) => low + (high - low) * part,
            _ => 1.0,
        }
    }

    /// The inverse of `touched`. Returns a large finite number for a fraction of 1.
    pub(super) fn writes_touching(&self, part: f64) -> f64 {
        let (mut least, mut most) = (0.0, 1.0);
        while self.touched(most) < part.min(0.999) {
            most *= 2.0;
        }
        for _ in 0..60 {
            let middle = (least + most) / 2.0;
            if self.touched(middle) < part { least = middle } else { most = middle }
        }
        most
    }

    fn sum(&self, writes: f64) -> f64 {
        let touched = self.groups.iter().map(|group| group.keys * -libm::expm1(-group.probability * writes));
        touched.sum::<f64>() / self.keys as f64
    }
}

fn zipf(keys: u64, exponent: f64) -> Vec<Group> {
    let mut groups = Vec::new();
    let mut first = 1_u64;
    while first <= keys {
        let last =
            if first <= RANKS_ALONE { first } else { ((first as f64 * RANKS_TOGETHER) as u64).clamp(first, keys) };
        let middle = (first as f64 + last as f64) / 2.0;
        groups.push(Group { keys: (last - first + 1) as f64, probability: libm::pow(middle, -exponent) });
        first = last + 1;
    }
    let sum: f64 = groups.iter().map(|group| group.keys * group.probability).sum();
    groups.iter_mut().for_each(|group| group.probability /= sum);
    groups
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::scenario::KeyDistribution;
    use crate::workload::keys::KeyChooser;
    use engine::world::Rng;

    #[test]
    fn as_many_keys_are_touched_as_when_they_are_drawn() {
        for (distribution, drawn) in [
            (Distribution::Uniform, KeyDistribution::Uniform),
            (Distribution::Zipf { exponent: 0.99 }, KeyDistribution::Zipf { exponent_thousandths: 990 }),
        ] {
            let popularity = Popularity::new(10_000, distribution);
            let (chooser, mut rng) = (KeyChooser::new(10_000, drawn), Rng::from_seed(1));
            let mut seen = BTreeSet::new();
            let mut writes = 0;
            for until in [100, 1_000, 10_000, 100_000] {
                while writes < until {
                    seen.insert(chooser.choose(&mut rng));
                    writes += 1;
                }
                let expected = popularity.touched(f64::from(until)) * 10_000.0;
                let off = (seen.len() as f64 / expected - 1.0).abs();
                assert!(off < 0.04, "{distribution:?}: {} keys of {until} writes, expected {expected}", seen.len());
            }
        }
    }

    #[test]
    fn no_writes_touch_no_keys_and_many_writes_touch_all() {
        for distribution in [Distribution::Uniform, Distribution::Zipf { exponent: 0.99 }] {
            let popularity = Popularity::new(1_000_000, distribution);
            assert_eq!(popularity.touched(0.0), 0.0);
            assert!((popularity.touched(1.0) * 1e6 - 1.0).abs() < 0.01);
            assert!(popularity.touched(1e12) > 0.999_999);
        }
    }
}
