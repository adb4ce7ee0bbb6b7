//! The sizes of background reads and appends. On a slow device the WAL and clients' reads queue behind each of them, so they start small,
//! and double while they are quick. A flush or a compaction also pauses between them while commits wait for the device.

use std::time::Duration;

use crate::world::Limit;

const BYTES_MIN: usize = 8 * 1024;
const WRITE_BYTES_MAX: usize = 512 * 1024;
const READ_BYTES_MAX: Limit<usize> = Limit::new("bytes of readahead in a compaction", 256 * 1024, 128);

/// How long one append should take at most. It usually reaches only the page cache.
const WRITE_TIME_MAX: Duration = Duration::from_millis(4);

/// How much longer than the quickest a read should take at most, or else twice as long. On a device that is slow to respond, smaller reads
/// would only be more. On a busy one even the quickest has queued, so a larger multiple would let one read block all others.
const READ_TIME_MAX: Duration = Duration::from_millis(50);

/// A commit that has taken this long is probably queued.
const SLOW_COMMIT: Duration = Duration::from_millis(20);

/// A pause is this many times as long as the read or append before it, up to a limit.
const PAUSE_FACTOR: u32 = 4;
const PAUSE_MAX: Duration = Duration::from_millis(500);

/// The pause after a read or an append that took `took`, given the age of the commit in progress.
pub(crate) fn pause_for_commit(took: Duration, commit_age: Duration) -> Option<Duration> {
    // I/O that only reached the page cache has delayed nobody.
    (commit_age >= SLOW_COMMIT && took >= WRITE_TIME_MAX).then(|| took.saturating_mul(PAUSE_FACTOR).min(PAUSE_MAX))
}

/// The sizes of the next read and the next append.
#[derive(Debug)]
pub(crate) struct Pace {
    pub(crate) read_bytes: usize,
    pub(crate) write_bytes: usize,
    quickest_read: Duration,
}

impl Pace {
    pub(crate) fn new() -> Self {
        Self { read_bytes: BYTES_MIN.min(READ_BYTES_MAX.get()), write_bytes: BYTES_MIN, quickest_read: Duration::MAX }
    }

    pub(crate) fn note_read(&mut self, took: Duration) {
        self.quickest_read = self.quickest_read.min(took);
        let time_max = READ_TIME_MAX.max(self.quickest_read);
        self.read_bytes = resized(self.read_bytes, took - self.quickest_read, time_max).min(READ_BYTES_MAX.get());
    }

    pub(crate) fn note_write(&mut self, took: Duration) {
        self.write_bytes = resized(self.write_bytes, took, WRITE_TIME_MAX).min(WRITE_BYTES_MAX);
    }
}

fn resized(bytes: usize, took: Duration, time_max: Duration) -> usize {
    if took > time_max {
        (bytes / 2).max(BYTES_MIN)
    } else if took < time_max / 2 {
        bytes * 2
    } else {
        bytes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The largest of twenty reads from a device, after one of an index block. The latency includes any queue.
    fn largest_read(latency_micros: u64, bytes_per_second: u64) -> usize {
        let mut pace = Pace::new();
        pace.note_read(Duration::from_micros(latency_micros));
        let mut largest = 0;
        for _ in 0..20 {
            largest = largest.max(pace.read_bytes);
            let transfer_micros = pace.read_bytes as u64 * 1_000_000 / bytes_per_second;
            pace.note_read(Duration::from_micros(latency_micros + transfer_micros));
        }
        largest
    }

    #[test]
    fn a_compaction_pauses_only_if_both_it_and_a_commit_wait_for_the_device() {
        let pause = |took, age| pause_for_commit(Duration::from_millis(took), Duration::from_millis(age));
        assert_eq!([pause(30, 5), pause(1, 100)], [None, None]);
        assert_eq!([pause(30, 25), pause(900, 25)], [Some(Duration::from_millis(120)), Some(PAUSE_MAX)]);
    }

    #[test]
    fn reads_stay_small_only_where_their_size_makes_them_slow() {
        assert_eq!(largest_read(100, 500_000), 16 * 1024);
        assert_eq!(largest_read(60_000, 500_000), 16 * 1024);
        assert_eq!(largest_read(100, 500_000_000), 256 * 1024);
        assert_eq!(largest_read(200_000, 500_000_000), 256 * 1024);
    }
}
