//! Bounds on the timestamp that a write can have received, from the true error of the nodes' wall clocks.
//!
//! ```text
//!   lowest    the lowest reading of any clock while the write was in flight
//!   highest   the highest reading of any clock until it completed: a hybrid clock never goes back
//! ```

/// For each node, points of (true time, clock error) in microseconds, in time order. The error is linear between two points.
#[derive(Debug, Clone, Default)]
pub(crate) struct Clocks(pub(crate) Vec<Vec<(i64, i64)>>);

impl Clocks {
    /// The highest timestamp of a write that had completed by `until_micros`.
    pub(super) fn highest(&self, until_micros: u64) -> i64 {
        let until = signed(until_micros);
        self.readings(i64::MIN, until).fold(until, i64::max)
    }

    /// The lowest timestamp of a write that was in flight between these times.
    pub(super) fn lowest(&self, from_micros: u64, until_micros: u64) -> i64 {
        let from = signed(from_micros);
        self.readings(from, signed(until_micros)).fold(from, i64::min)
    }

    /// The readings at both ends of each linear piece within an interval.
    fn readings(&self, from: i64, until: i64) -> impl Iterator<Item = i64> {
        let pieces = self.0.iter().flat_map(|points| points.windows(2)).map(|pair| (pair[0], pair[1]));
        let within = pieces.filter(move |((start, _), (end, _))| *start <= until && from <= *end);
        within.flat_map(move |((start, first), (end, last))| {
            [start.max(from), end.min(until)].map(|at| {
                let change = i128::from(last - first) * i128::from(at - start) / i128::from((end - start).max(1));
                at + first + change as i64
            })
        })
    }
}

fn signed(micros: u64) -> i64 {
    i64::try_from(micros).unwrap_or(i64::MAX)
}
