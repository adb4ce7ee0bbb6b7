//! The ranges whose agendas may have work soon. A pass reads only these, so an idle keyspace costs it nothing.
//!
//! A write notes its range before it commits, and may be cancelled afterwards. So a range stays for a while even if its agenda is
//! empty. The worker adds all ranges from time to time, which finds later expiries, and any write that took longer still.

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use stormglass_world::Instant;

use crate::ring::PartitionId;

/// How long a range stays after a write.
const COMMIT_TIME_MAX: Duration = Duration::from_secs(30);

/// A keyspace id and one of its partitions.
type Range = (u32, PartitionId);

#[derive(Debug, Default)]
pub(crate) struct ActiveRanges(Mutex<BTreeMap<Range, LastWrite>>);

#[derive(Debug, Clone, Copy)]
enum LastWrite {
    None,
    /// Since the last pass. Writes do not read the clock.
    New,
    Before(Instant),
}

impl ActiveRanges {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<Range, LastWrite>> {
        self.0.lock()
    }

    pub(super) fn note_write(&self, range: Range) {
        self.lock().insert(range, LastWrite::New);
    }

    pub(crate) fn add(&self, ranges: impl Iterator<Item = Range>) {
        let mut active = self.lock();
        for range in ranges {
            active.entry(range).or_insert(LastWrite::None);
        }
    }

    /// The ranges for a pass, each with whether it may leave.
    pub(crate) fn begin_pass(&self, now: Instant) -> Vec<(Range, bool)> {
        let mut ranges = Vec::new();
        for (range, last) in self.lock().iter_mut() {
            *last = match *last {
                LastWrite::New => LastWrite::Before(now),
                LastWrite::Before(time) if now.saturating_since(time) >= COMMIT_TIME_MAX => LastWrite::None,
                last => last,
            };
            ranges.push((*range, matches!(last, LastWrite::None)));
        }
        ranges
    }

    /// Removes a range, unless it has had a recent write.
    pub(crate) fn remove(&self, range: Range) {
        let mut active = self.lock();
        if matches!(active.get(&range), Some(LastWrite::None)) {
            active.remove(&range);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_range_stays_until_its_last_write_has_had_time_to_commit() {
        let active = ActiveRanges::default();
        let range = (2, PartitionId(0));
        let start = Instant::default();
        active.add([range].into_iter());
        assert_eq!(active.begin_pass(start), [(range, true)]);
        active.note_write(range);
        active.remove(range);
        assert_eq!(active.begin_pass(start), [(range, false)]);
        active.remove(range);
        assert_eq!(active.begin_pass(start + COMMIT_TIME_MAX), [(range, true)]);
        active.remove(range);
        assert_eq!(active.begin_pass(start + COMMIT_TIME_MAX), []);
    }
}
