//! How much work has recently been completed per second. No I/O.
//!
//! It counts in periods of a second and keeps the last two. The result is a rate that was reached, not the most that is possible.

use std::time::Duration;

use stormglass_world::Instant;

const PERIOD: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(super) struct Throughput {
    began: Instant,
    amount: u64,
    /// The amounts per second of the last two periods, the latest first.
    rates: [f64; 2],
}

impl Throughput {
    pub(super) fn record(&mut self, amount: u32, now: Instant) {
        let elapsed = now.saturating_since(self.began);
        if elapsed >= PERIOD {
            let before = if elapsed < 2 * PERIOD { self.rates[0] } else { 0.0 };
            *self = Self { began: now, amount: 0, rates: [self.amount as f64 / elapsed.as_secs_f64(), before] };
        }
        self.amount += u64::from(amount);
    }

    /// The highest of the last two periods and the current one, because the latest may already include a disturbance.
    pub(super) fn per_second(&self) -> f64 {
        self.rates[0].max(self.rates[1]).max(self.amount as f64 / PERIOD.as_secs_f64())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rate_is_remembered_for_two_periods() {
        let mut throughput = Throughput::default();
        let mut now = Instant::default();
        let mut after = |(units, seconds)| {
            now = now + seconds * PERIOD;
            throughput.record(units, now);
            throughput.per_second()
        };
        assert_eq!([(100, 0), (10, 1), (10, 1), (10, 1), (1, 5)].map(&mut after), [100.0, 100.0, 100.0, 10.0, 2.0]);
    }
}
