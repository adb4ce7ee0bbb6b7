//! Garbage collection of cells. One pass in key order finds the cells that can never be visible again and are safe to remove locally.
//!
//! ```text
//!   deleted with its row, family or column       by a delete marker on this replica
//!   expired                                      after a grace period, to allow for clock skew
//!   displaced by as many newer cells as its      each of them also written later, so that a marker in flight that deletes one of
//!   family keeps                                 them deletes this cell too
//!   tombstones and markers                       once every replica has them (`replica/watermarks.rs`) and what they hide is gone
//! ```
//!
//! A displaced cell that was written late, with an old timestamp, is removed only once its write is below the GC watermark. Until then
//! another replica may hold a marker that deletes the newer cells but not this one.

use std::sync::Arc;

use bytes::Bytes;

use super::key::{Place, Scopes};
use super::retention::{Counts, Retention, Verdict};
use crate::versioning::Stamp;

/// Bounds of the grace period after expiry, which is otherwise an eighth of the age limit.
const GRACE_MICROS: (u64, u64) = (2_000_000, 600_000_000);

/// Scans all cells of a partition. `T` identifies the stored version of a cell.
pub struct Reclaimer<T> {
    retention: Arc<Retention>,
    now_micros: u64,
    /// GC watermarks, in hybrid time: every replica has all writes before `closed`, and tombstones before `purged` may be removed.
    closed: u64,
    purged: u64,
    column: Vec<u8>,
    scopes: Scopes,
    /// The delete markers of the current row, family and column.
    marks: [Option<(Stamp, Bytes, T)>; 3],
    newer: u32,
    former: Counts,
    /// The write stamps of the newer cells, latest first, up to the version limit.
    written: Vec<Stamp>,
    /// The column's tombstones that every replica has.
    deletions: Vec<(Bytes, T)>,
    /// Whether a cell remains that only those tombstones hide.
    hides: bool,
    gone: Vec<(Bytes, T)>,
}

impl<T> Reclaimer<T> {
    pub fn new(retention: Arc<Retention>, now_micros: u64, (closed, purged): (u64, u64)) -> Self {
        Self {
            retention,
            now_micros,
            closed,
            purged,
            column: Vec::new(),
            scopes: Scopes::default(),
            marks: [None, None, None],
            newer: 0,
            former: Counts::default(),
            written: Vec::new(),
            deletions: Vec::new(),
            hides: false,
            gone: Vec::new(),
        }
    }

    /// The removable cells, in the order in which they must be removed.
    pub fn take_gone(&mut self) -> Vec<(Bytes, T)> {
        std::mem::take(&mut self.gone)
    }

    /// The number of removable cells.
    pub fn gone(&self) -> usize {
        self.gone.len()
    }

    /// Processes the next cell.
    pub fn see(&mut self, key: &Bytes, at: T, stamp: Stamp, is_deletion: bool) {
        let scopes = Scopes::of(key);
        let Some(place) = scopes.place(key) else { return };
        self.enter(key, scopes);
        let timestamp = match place {
            Place::Row => return self.marks[0] = Some((stamp, key.clone(), at)),
            Place::Family => return self.marks[1] = Some((stamp, key.clone(), at)),
            Place::Column => return self.marks[2] = Some((stamp, key.clone(), at)),
            Place::Cell(timestamp) => timestamp,
        };
        let family = self.retention.layout.family(scopes.family_name(key));
        let is_deleted = self.marks.iter().flatten().any(|(deleted, ..)| stamp < *deleted);
        let is_too_old = family.age_micros.is_some_and(|age| {
            let grace = (age / 8).clamp(GRACE_MICROS.0, GRACE_MICROS.1);
            timestamp.saturating_add(age).saturating_add(grace) <= self.now_micros
        });
        if is_deleted || is_too_old {
            return self.gone.push((key.clone(), at));
        }
        match self.retention.judge(scopes.family_name(key), (timestamp, stamp), &mut self.former) {
            Verdict::Kept => {}
            Verdict::Displaced(by) if stamp.time >= self.closed && by < Some(stamp) => return self.hides = true,
            Verdict::TooOld | Verdict::Displaced(_) => return self.gone.push((key.clone(), at)),
        }
        if let Some(versions) = family.versions {
            let most = versions as usize;
            if self.newer >= versions {
                if stamp.time < self.closed || self.written.get(most - 1).is_some_and(|last| *last > stamp) {
                    return self.gone.push((key.clone(), at));
                }
                self.hides = true;
            }
            self.newer = self.newer.saturating_add(1);
            let place = self.written.partition_point(|written| *written > stamp);
            self.written.insert(place, stamp);
            self.written.truncate(most);
        }
        if is_deletion && stamp.time < self.purged {
            self.deletions.push((key.clone(), at));
        }
    }

    /// Call after the last cell.
    pub fn end(&mut self) {
        self.leave(0);
        (self.column, self.scopes) = (Vec::new(), Scopes::default());
    }

    fn enter(&mut self, key: &[u8], scopes: Scopes) {
        let Scopes { row, family, column } = scopes;
        let is_same = |end: usize, known: usize| end == known && self.column[..end] == key[..end];
        if is_same(column, self.scopes.column) && is_same(family, self.scopes.family) && is_same(row, self.scopes.row) {
            return;
        }
        let left = match () {
            () if !is_same(row, self.scopes.row) => 0,
            () if !is_same(family, self.scopes.family) => 1,
            () => 2,
        };
        self.leave(left);
        self.column.clear();
        self.column.extend_from_slice(&key[..column.max(family).max(row)]);
        self.scopes = scopes;
    }

    /// Finishes the current column, and also the family if `outermost` is 1, or the family and row if it is 0.
    fn leave(&mut self, outermost: usize) {
        if !std::mem::take(&mut self.hides) {
            self.gone.append(&mut self.deletions);
        }
        self.deletions.clear();
        self.written.clear();
        (self.newer, self.former) = (0, Counts::default());
        for scope in (outermost..self.marks.len()).rev() {
            if let Some((_, key, at)) = self.marks[scope].take().filter(|(stamp, ..)| stamp.time < self.purged) {
                self.gone.push((key, at));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use stormglass_world::NodeId;

    use super::*;
    use crate::cells::{Address, Deleted, Family, Layout};

    const SECOND: u64 = 1_000_000;

    /// The reclaimed cells. Each input has a timestamp in seconds, a write time and a tombstone flag.
    fn gone(family: Family, watermarks: (u64, u64), mark: Option<u64>, cells: &[(u64, u64, bool)]) -> Vec<usize> {
        let layout = Layout { families: [("f".to_string(), family)].into(), splits: Vec::new() };
        let mut reclaimer =
            Reclaimer::new(Arc::new(Retention { layout, history: Vec::new() }), 100 * SECOND, watermarks);
        let stamp = |time| Stamp { time, node: NodeId(1) };
        if let Some(time) = mark {
            reclaimer.see(&Deleted::Row("r".into()).key(), 0, stamp(time), true);
        }
        for (number, (timestamp, time, is_deletion)) in (1..).zip(cells) {
            let address =
                Address { row: "r".into(), family: "f".into(), qualifier: "q".into(), timestamp: timestamp * SECOND };
            reclaimer.see(&address.key(), number, stamp(*time), *is_deletion);
        }
        reclaimer.end();
        reclaimer.take_gone().into_iter().map(|(_, number)| number).collect()
    }

    #[test]
    fn cells_go_that_are_too_old_for_a_while_or_pushed_out_by_later_ones() {
        let cells = [(99, 9, false), (90, 8, false), (89, 7, false), (70, 6, false)];
        let kept_for = |seconds| Family { versions: None, age_micros: Some(seconds * SECOND) };
        assert_eq!(
            gone(kept_for(10), (0, 0), None, &cells),
            [4],
            "the third is expired, but within the clock skew margin"
        );
        let two = Family { versions: Some(2), age_micros: None };
        assert_eq!(gone(two, (0, 0), None, &cells), [3, 4]);
        let written_late = [(99, 5, false), (90, 4, false), (88, 7, false), (70, 3, false)];
        assert_eq!(gone(two, (0, 0), None, &written_late), [4]);
        assert_eq!(gone(two, (8, 0), None, &written_late), [3, 4], "every earlier tombstone has arrived by now");
    }

    #[test]
    fn a_tombstone_is_reclaimed_after_the_cells_it_covers() {
        let cells = [(99, 9, false), (90, 3, false), (88, 2, true)];
        assert_eq!(gone(Family::default(), (0, 0), Some(5), &cells), [2, 3]);
        assert_eq!(gone(Family::default(), (6, 6), Some(5), &cells), [2, 3, 0]);
    }

    #[test]
    fn a_deletion_stays_as_long_as_it_keeps_something_away() {
        let two = Family { versions: Some(2), age_micros: None };
        let cells = [(99, 5, true), (90, 4, false), (88, 7, false)];
        assert_eq!(gone(two, (6, 6), None, &cells), [0; 0], "the third would be resurrected");
        assert_eq!(gone(two, (8, 6), None, &cells), [3, 1]);
        assert_eq!(gone(Family::default(), (6, 6), None, &cells), [1]);
    }
}
