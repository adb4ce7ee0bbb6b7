//! Write rate variation: bursts and a daily cycle. A seed randomizes the timing and size of the bursts.
//!
//! ```text
//!   no seed    ─────────┐▔▔▔▔┌─────────┐▔▔▔▔┌──      a burst at the end of each period
//!   a seed     ───┐▔▔▔▔┌──────────────┐▁▁▁▁┌───      anywhere in its period, with 0.5 to 1.5 times the extra load
//!   day        ▁▂▃▅▇█▇▅▃▂▁▁▂▃▅▇█▇▅▃▂▁                 hourly steps, twelve hours from trough to peak
//! ```

use engine::world::Rng;

/// The write rate multiplier over time.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Arrivals {
    /// Bursts, if there are any.
    pub burst: Option<Burst>,
    /// The ratio of the busiest hour's rate to the quietest hour's.
    pub day_times: Option<f64>,
    /// The seed for the bursts and the starting hour; `None` for strictly periodic bursts.
    pub seed: Option<u64>,
}

/// A recurring interval with a higher write rate.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Burst {
    /// The period, in seconds.
    pub every_seconds: f64,
    /// The duration of a burst, in seconds.
    pub for_seconds: f64,
    /// The rate multiplier during a burst.
    pub times: f64,
}

const HOUR_SECONDS: f64 = 3_600.0;

/// Tolerance for time comparisons, in seconds.
const TICK_SECONDS: f64 = 1e-6;

impl Arrivals {
    /// The rate multiplier at a time, and the earliest time at which it can change.
    pub(super) fn at(&self, seconds: f64) -> (f64, f64) {
        let (of_burst, burst_changes) = self.burst.map_or((1.0, f64::INFINITY), |burst| self.burst_at(burst, seconds));
        let Some(day_times) = self.day_times else { return (of_burst, burst_changes) };
        let hour = libm::floor((seconds + TICK_SECONDS) / HOUR_SECONDS);
        let begins = self.seed.map_or(0, |seed| Rng::from_seed(seed).fork("hour").below(24)) as f64;
        let wave = (1.0 - libm::cos((hour + begins) * core::f64::consts::TAU / 24.0)) / 2.0;
        let next_hour = (hour + 1.0) * HOUR_SECONDS;
        (of_burst * (1.0 + (day_times - 1.0) * wave), burst_changes.min(next_hour))
    }

    fn burst_at(&self, burst: Burst, seconds: f64) -> (f64, f64) {
        let Burst { every_seconds, for_seconds, times } = burst;
        let period = libm::floor((seconds + TICK_SECONDS) / every_seconds);
        let quiet = every_seconds - for_seconds;
        let (quiet, times) = self.seed.map_or((quiet, times), |seed| {
            let mut rng = Rng::from_seed(seed).fork(&format!("burst {period}"));
            let mut part = || rng.below(1_001) as f64 / 1_000.0;
            (quiet * part(), 1.0 + (times - 1.0) * (0.5 + part()))
        });
        let begins = period * every_seconds + quiet;
        let ends = begins + for_seconds;
        let now = seconds + TICK_SECONDS;
        if now < begins {
            (1.0, begins)
        } else if now < ends {
            (times, ends)
        } else {
            (1.0, (period + 1.0) * every_seconds)
        }
    }

    /// Validates the settings.
    pub(super) fn check(&self) -> Result<(), String> {
        if let Some(Burst { every_seconds, for_seconds, times }) = self.burst {
            if !(for_seconds >= 1.0 && for_seconds < every_seconds) {
                return Err("invalid disk.burst: `for` must be at least 1s and shorter than `every`".to_string());
            }
            if !(0.0..=1_000.0).contains(&times) {
                return Err("disk.burst.times must be between 0 and 1,000".to_string());
            }
        }
        match self.day_times {
            Some(times) if !(1.0..=1_000.0).contains(&times) => {
                Err("disk.day.times (the ratio of peak to off-peak load) must be between 1 and 1,000".to_string())
            }
            _ => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BURST: Burst = Burst { every_seconds: 3_600.0, for_seconds: 300.0, times: 5.0 };

    /// Seconds in bursts, and what came over what is usual, of ten periods.
    fn walked(arrivals: &Arrivals) -> (f64, f64) {
        let (mut now, mut busy, mut more) = (0.0, 0.0, 0.0);
        while now < 36_000.0 - 1.0 {
            let (times, until) = arrivals.at(now);
            assert!(until > now, "time must advance: {until} after {now}");
            if times > 1.0 {
                busy += until - now;
                more += (until - now) * (times - 1.0);
            }
            now = until;
        }
        (busy, more)
    }

    #[test]
    fn every_period_has_its_burst_with_and_without_a_seed() {
        let (busy, more) = walked(&Arrivals { burst: Some(BURST), ..Arrivals::default() });
        assert!((busy - 3_000.0).abs() < 0.01 && (more - 12_000.0).abs() < 0.1, "{busy} {more}");
        let drawn = [1, 2].map(|seed| walked(&Arrivals { burst: Some(BURST), day_times: None, seed: Some(seed) }));
        for (busy, more) in drawn {
            assert!((busy - 3_000.0).abs() < 0.01 && (6_000.0..18_000.0).contains(&more), "{busy} {more}");
        }
        assert_ne!(drawn[0], drawn[1]);
    }

    #[test]
    fn a_day_has_a_quiet_and_a_busy_hour() {
        let day = Arrivals { day_times: Some(3.0), ..Arrivals::default() };
        let hours: Vec<f64> = (0..24).map(|hour| day.at(f64::from(hour) * HOUR_SECONDS).0).collect();
        assert!((hours[0] - 1.0).abs() < 1e-9 && (hours[12] - 3.0).abs() < 1e-9, "{hours:?}");
    }
}
