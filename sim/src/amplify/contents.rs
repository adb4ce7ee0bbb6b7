//! What a table holds, without holding it: which part of the keys in its range, written when.
//!
//! ```text
//!   loaded    part of the keys that were written once each, at the beginning          0 to 1 on average
//!   writes    writes after that, to the whole key space, as many as its range saw of  0 on
//!   deletes   the newest of them among which tombstones are still there               0 to `writes`
//!
//!   merge     newest first: everything is added                keys that both hold are held once
//!   purge     nothing older lies below: tombstones and what has expired go
//! ```
//!
//! A table that covers half of the key space and holds the last thousand writes saw about five hundred of them; it is said
//! to hold a thousand, so that tables of any ranges can be added.

use super::popularity::Popularity;

/// What happens to keys beside being written.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct Habits {
    /// Part of the writes that delete a key.
    pub deletes: f64,
}

/// What a range of keys holds.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub(super) struct Contents {
    /// Part of its keys that the load wrote.
    pub(super) loaded: f64,
    /// Writes since.
    pub(super) writes: f64,
    /// The newest of them among which tombstones are left.
    pub(super) deletes: f64,
}

impl Contents {
    /// What `writes` new writes leave.
    pub(super) fn written(writes: f64) -> Self {
        Self { loaded: 0.0, writes, deletes: writes }
    }

    /// What writing a part of all keys once each leaves.
    pub(super) fn loaded(part: f64) -> Self {
        Self { loaded: part, ..Self::default() }
    }

    /// This and what is older.
    pub(super) fn over(self, older: Self) -> Self {
        Self {
            // The load writes each key once, so the inputs hold different keys. A table spreads its keys evenly over its
            // range, which can lift the sum above 1 in one place and lowers it elsewhere: a cap would lose those keys.
            loaded: self.loaded + older.loaded,
            writes: self.writes + older.writes,
            // What is older is purged only where nothing is below it, so its purged part stays the oldest.
            deletes: self.writes + older.deletes,
        }
    }

    /// The same without tombstones.
    pub(super) fn purged(self) -> Self {
        Self { deletes: 0.0, ..self }
    }

    /// The part of the keys of a range that it has an entry of, tombstones included.
    pub(super) fn entries(&self, popularity: &Popularity, habits: Habits) -> f64 {
        let (all, recent) = (popularity.touched(self.writes), popularity.touched(self.deletes));
        recent + (1.0 - habits.deletes) * (all - recent) + (1.0 - all) * self.loaded
    }

    /// The part of the keys of a range that it has a tombstone of.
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
        assert!((merged.entries(&popularity, habits) - 1.0).abs() < 1e-9, "what was loaded is there or was deleted");
        let touched = popularity.touched(100.0);
        let purged = merged.purged().entries(&popularity, habits);
        assert!((purged - (1.0 - 0.5 * touched)).abs() < 1e-9, "half of what was touched is gone: {purged}");
        // What is written over a purged table is held beside what lives in it.
        let again = Contents::written(100.0).over(merged.purged());
        let expected = touched + 0.5 * (popularity.touched(200.0) - touched) + (1.0 - popularity.touched(200.0));
        assert!((again.entries(&popularity, habits) - expected).abs() < 1e-9);
    }
}
