//! Long-tailed latency distributions, sampled with integer arithmetic only.
//!
//! ```text
//!   micros
//!   4 x p99 ┤                                            ╭ the slowest in a thousand: 2 to 4 times p99
//!   2 x p99 ┤                                           ╭╯
//!       p99 ┤                                       ╭───╯
//!    median ┤                  ╭────────────────────╯
//!  median/2 ┼──────────────────╯
//!           0                 50%                 90% 99% 99.9%
//! ```
//!
//! A sample is a uniform point on the horizontal axis, interpolated between the corners. Without logarithms or floats, a seed
//! gives the same latencies on every machine. The shape approximates a log-normal distribution.

use stormglass_world::Rng;

/// A distribution of durations, in microseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Latency {
    /// Micros at each of [`CORNERS`].
    corners: [u64; CORNERS.len()],
}

/// The share of draws below each corner, in parts per million.
const CORNERS: [u64; 6] = [0, 500_000, 900_000, 990_000, 999_000, 1_000_000];

impl Latency {
    /// A constant latency.
    pub const fn fixed(micros: u64) -> Self {
        Self { corners: [micros; CORNERS.len()] }
    }

    /// A distribution with the given median and p99 (raised to the median if lower). Samples range from half the median to four
    /// times p99.
    pub const fn quantiles(median_micros: u64, p99_micros: u64) -> Self {
        let p99 = if p99_micros > median_micros { p99_micros } else { median_micros };
        let p90 = median_micros + (p99 - median_micros) / 4;
        Self { corners: [median_micros / 2, median_micros, p90, p99, p99 * 2, p99 * 4] }
    }

    /// The same shape, `factor` times as long.
    pub fn times(self, factor: u64) -> Self {
        Self { corners: self.corners.map(|micros| micros.saturating_mul(factor)) }
    }

    /// The median, in microseconds.
    pub fn median_micros(&self) -> u64 {
        self.corners[1]
    }

    /// One sample, in microseconds. A fixed latency consumes no random numbers.
    #[inline]
    pub(super) fn draw(&self, rng: &mut Rng) -> u64 {
        if self.corners[0] == self.corners[CORNERS.len() - 1] {
            return self.corners[0];
        }
        let position = rng.below(1_000_000);
        let upper =
            CORNERS.iter().position(|corner| position < *corner).expect("the last quantile exceeds every sample");
        let (from, to) = (CORNERS[upper - 1], CORNERS[upper]);
        let (low, high) = (self.corners[upper - 1], self.corners[upper]);
        low + (high - low) * (position - from) / (to - from)
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

    use super::*;

    #[test]
    fn draws_have_the_asked_median_and_99th_percentile_and_a_tail_of_four_times_that() {
        let latency = Latency::quantiles(1_000, 10_000);
        let mut rng = Rng::from_seed(1);
        let mut draws: Vec<u64> = (0..100_000).map(|_| latency.draw(&mut rng)).collect();
        draws.sort_unstable();
        assert!((980..=1_020).contains(&draws[50_000]), "median {}", draws[50_000]);
        assert!((9_500..=10_500).contains(&draws[99_000]), "p99 {}", draws[99_000]);
        assert!(draws[0] >= 500 && *draws.last().unwrap() <= 40_000);
        assert!(*draws.last().unwrap() > 30_000, "no tail: {:?}", draws.last());
    }

    #[test]
    fn a_fixed_latency_is_always_the_same_and_draws_nothing() {
        let mut rng = Rng::from_seed(1);
        assert_eq!(Latency::fixed(7).draw(&mut rng), 7);
        assert_eq!(rng.next_u64(), Rng::from_seed(1).next_u64());
    }
}
