//! How long a commit's sync takes however little is written. No I/O.
//!
//! A disk that syncs slowly serves more writers in the same time, and a saturated one does not. The syncs of a saturated disk are slow
//! for their bytes, so only small ones can raise the estimate. Any quicker sync lowers it.

use std::time::Duration;

const SMALL_BYTES_MAX: u64 = 16 * 1024;

/// So many small syncs in a row must be slow, because some wait for a flush or for reads.
const SYNCS_TO_RISE: u32 = 6;

#[derive(Debug, Default)]
pub(super) struct SyncFloor {
    floor: Duration,
    /// The quickest since `floor` was last replaced.
    quickest: Option<Duration>,
    small_syncs: u32,
}

impl SyncFloor {
    pub(super) fn record(&mut self, bytes: u64, took: Duration) {
        if bytes == 0 {
            return;
        }
        let quickest = self.quickest.unwrap_or(took).min(took);
        self.floor = self.floor.min(took);
        self.quickest = Some(quickest);
        self.small_syncs += u32::from(bytes <= SMALL_BYTES_MAX);
        if self.small_syncs == SYNCS_TO_RISE {
            *self = Self { floor: quickest, quickest: None, small_syncs: 0 };
        }
    }

    pub(super) fn get(&self) -> Duration {
        self.floor
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_series_of_small_slow_syncs_raises_it() {
        let mut floor = SyncFloor::default();
        let mut after = |(syncs, bytes, millis)| {
            for _ in 0..syncs {
                floor.record(bytes, Duration::from_millis(millis));
            }
            floor.get().as_millis()
        };
        let series = [(6, 100, 1), (50, 1 << 20, 200), (5, 100, 80), (1, 100, 900), (9, 0, 0), (1, 1 << 20, 5)];
        assert_eq!(series.map(&mut after), [1, 1, 1, 80, 80, 5]);
    }
}
