//! A bound of the stamps of all last-write-wins rows on a node. A write at a majority is stamped above the bounds of a quorum.
//!
//! ```text
//!   rows      ·  · ··    ·  ·                   `highest` rises before a row is stored
//!   ceiling   ──────────────────────────┤       stored with or before every row below it, so it survives whenever such a row does
//! ```
//!
//! The ceiling leads the rows by seconds, so that few writes store one. After a restart it stands for the rows of the earlier process.
//! Without a stored ceiling the bound is unknown, until all rows have been read once. No I/O; `explore.rs` checks the rules.

#[cfg(test)]
mod explore;

use std::sync::atomic::AtomicU64;
use std::sync::atomic::Ordering::SeqCst;

use stormglass_world::WallTime;

use super::{ReadRow, Stamp};

/// How far a new ceiling is above the highest stamp.
const LEAD_MICROS: u64 = 8_000_000;

/// In place of the ceiling while the bound is unknown. No row needs a higher one.
const UNKNOWN: u64 = u64::MAX;

/// Whether a write must store a new ceiling together with its rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CeilingNeed {
    /// The stored one is far enough above them.
    None,
    /// It covers them, but will not cover the writes of the next seconds.
    Soon,
    /// It is below them.
    Now,
}

/// The bound of one process. All times are hybrid times.
#[derive(Debug)]
pub struct StampBound {
    /// Of the rows that this process has read or begun to store.
    highest: AtomicU64,
    /// The ceiling that an earlier process stored.
    inherited: u64,
    ceiling: AtomicU64,
}

impl StampBound {
    /// The bound of a process that has found this ceiling on its disk.
    pub fn new(stored: Option<u64>) -> Self {
        Self {
            highest: AtomicU64::new(0),
            inherited: stored.unwrap_or(0),
            ceiling: AtomicU64::new(stored.unwrap_or(UNKNOWN)),
        }
    }

    /// The time that the bound must cover for a row; 0 for siblings and registers, which no stamp orders.
    pub fn time_of(row: &ReadRow) -> u64 {
        if row.siblings.is_none() && row.agreed.is_none() { row.row.stamp.time } else { 0 }
    }

    /// Raises the bound to `time`. Call it before a row of any origin becomes visible.
    pub fn raise(&self, time: u64) -> CeilingNeed {
        if self.highest.load(SeqCst) < time {
            self.highest.fetch_max(time, SeqCst);
        }
        let ceiling = self.ceiling.load(SeqCst);
        if time > ceiling {
            CeilingNeed::Now
        } else if time > 0 && ceiling != UNKNOWN && ceiling - time < Stamp::time_of_wall(LEAD_MICROS / 2) {
            CeilingNeed::Soon
        } else {
            CeilingNeed::None
        }
    }

    /// The ceiling to store next. The caller stores one at a time, so that a lower one never replaces a higher one.
    pub fn next_ceiling(&self) -> u64 {
        assert!(self.is_known(), "a ceiling would claim to cover rows that were never read");
        let next = self.highest().saturating_add(Stamp::time_of_wall(LEAD_MICROS));
        next.max(self.ceiling.load(SeqCst)).min(UNKNOWN - 1)
    }

    /// Records that the engine has committed a ceiling.
    pub fn note_stored(&self, ceiling: u64) {
        let before = self.ceiling.swap(ceiling, SeqCst);
        assert!(before <= ceiling, "the ceiling went back");
    }

    /// Makes the bound known. The caller has raised it to every row that was on the disk when this process started.
    pub fn complete(&self) {
        // A concurrent write either sees this and stores a ceiling, or has raised `highest` before the next ceiling is chosen.
        let _ = self.ceiling.compare_exchange(UNKNOWN, 0, SeqCst, SeqCst);
    }

    /// Whether it covers the rows of earlier processes.
    pub fn is_known(&self) -> bool {
        self.ceiling.load(SeqCst) != UNKNOWN
    }

    /// The highest time that this process has raised it to.
    pub fn highest(&self) -> u64 {
        self.highest.load(SeqCst)
    }

    /// The bound; `None` while it is unknown. So it is while an inherited ceiling is ahead of `now`: writes would be stamped with a time
    /// that no clock has shown.
    pub fn get(&self, now: WallTime) -> Option<u64> {
        let is_known = self.is_known();
        let highest = self.highest();
        let is_passed = self.inherited <= highest.max(Stamp::time_of_wall(now.micros));
        (is_known && is_passed).then_some(highest.max(self.inherited))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn second(number: u64) -> u64 {
        Stamp::time_of_wall(number * 1_000_000)
    }

    fn at(seconds: u64) -> WallTime {
        WallTime { micros: seconds * 1_000_000 }
    }

    #[test]
    fn the_bound_of_old_data_is_unknown_until_its_rows_are_read() {
        let bound = StampBound::new(None);
        assert_eq!(bound.raise(second(100)), CeilingNeed::None);
        assert_eq!(bound.get(at(200)), None);
        bound.complete();
        assert_eq!(bound.get(at(0)), Some(second(100)));
        assert_eq!(bound.raise(second(50)), CeilingNeed::Now);
        assert_eq!(bound.next_ceiling(), second(108));
    }

    #[test]
    fn a_ceiling_is_renewed_before_the_rows_reach_it() {
        let bound = StampBound::new(Some(second(108)));
        let needs = [0, 103, 105, 108, 109].map(|time| bound.raise(second(time)));
        assert_eq!(
            needs,
            [CeilingNeed::None, CeilingNeed::None, CeilingNeed::Soon, CeilingNeed::Soon, CeilingNeed::Now]
        );
        bound.note_stored(bound.next_ceiling());
        assert_eq!(bound.raise(second(110)), CeilingNeed::None);
    }

    #[test]
    fn an_inherited_ceiling_is_reported_only_once_a_clock_has_passed_it() {
        let bound = StampBound::new(Some(second(108)));
        assert_eq!(bound.get(at(107)), None);
        assert_eq!(bound.get(at(108)), Some(second(108)));
        bound.raise(second(109));
        assert_eq!(bound.get(at(0)), Some(second(109)));
    }
}
