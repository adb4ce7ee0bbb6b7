//! A statistical summary of an SSTable's contents: the fraction of keys in its range that it holds, and when they were written.
//!
//! ```text
//!   loaded    fraction of the keys from the initial load                              0 to 1 on average
//!   writes    later writes that it covers, counted over the whole key space           0 or more
//!   deletes   the newest of those writes, whose tombstones are not yet purged         0 to `writes`
//!
//!   merge     newest first: the fields are added               a key in both inputs counts once
//!   purge     no older data below: tombstones and expired values are dropped
//! ```
//!
//! An SSTable that covers half the key space and the last 1,000 writes received about 500 of them. Its `writes` is still 1,000, so
//! that SSTables with any key ranges can be added.

use super::popularity::Popularity;

/// The mix of operations other than puts.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct Habits {
    /// The fraction of writes that are deletes.
    pub deletes: f64,
}

/// What a range of keys holds.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub(super) struct Contents {
    /// The fraction of its keys written by the initial load.
    pub(super) loaded: f64,
    /// Writes after the load.
    pub(super) writes: f64,
    /// The newest writes, whose tombstones are not yet purged.
    pub(super) deletes: f64,
}

impl Contents {
    /// The contents produced by `writes` new writes.
    pub(super) fn written(writes: f64) -> Self {
        Self { loaded: 0.0, writes, deletes: writes }
    }

    /// The contents produced by loading a fraction of the keys once each.
    pub(super) fn loaded(part: f64) -> Self {
        Self { loaded: part, ..Self::default() }
    }

    /// Merges these contents with older ones.
    pub(super) fn over(self, older: Self) -> Self {
        Self {
            // The load writes each key once, so the inputs hold different keys. A table spreads its keys evenly over its
            // range, which can lift the sum above 1 in one place and lowers it elsewhere: a cap would lose those keys.
            loaded: self.loaded + older.loaded,
            writes: self.writes + older.writes,
            // Only the bottommost data is purged, so the purged writes remain the oldest.
            deletes: self.writes + older.deletes,
        }
    }

    /// The same without tombstones.
    pub(super) fn purged(self) -> Self {
        Self { deletes: 0.0, ..self }
    }

    /// The fraction of keys in the range that have an entry, including tombstones.
    pub(super) fn entries(&self, popularity: &Popularity, habits: Habits) -> f64 {
        let (all, recent) = (popularity.touched(self.writes), popularity.touched(self.deletes));
        recent + (1.0 - habits.deletes) * (all - recent) + (1.0 - all) * self.loaded
    }

    /// The fraction of keys in the range that have a tombstone.
    pub(super) fn tombstones(&self, popularity: &Popularity, habits: Habits) -> f64 {
        habits.deletes * popularity.touched(self.deletes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::amplify::popularity::Distribution;

    #[test]
    fn merging_holds_each_key_once_and_purging_leaves_those_that_live() {
        let popularity = Popularity::new(1_000, Distribution::Uniform);
        let habits = Habits { deletes: 0.5 };
        let all = Contents::loaded(1.0);
        assert_eq!(all.entries(&popularity, habits), 1.0);
        let merged = Contents::written(100.0).over(all);
        assert!((merged.entries(&popularity, habits) - 1.0).abs() < 1e-9, "every loaded key is live or deleted");
        let touched = popularity.touched(100.0);
        let purged = merged.purged().entries(&popularity, habits);
        assert!((purged - (1.0 - 0.5 * touched)).abs() < 1e-9, "half of the touched keys should be purged: {purged}");
        // What is written over a purged table is held beside what lives in it.
        let again = Contents::written(100.0).over(merged.purged());
        let expected = touched + 0.5 * (popularity.touched(200.0) - touched) + (1.0 - popularity.touched(200.0));
        assert!((again.entries(&popularity, habits) - expected).abs() < 1e-9);
    }
}
