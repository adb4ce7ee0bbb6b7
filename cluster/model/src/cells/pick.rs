//! Decides cell visibility in key order. Each replica filters its own cells, and the coordinator filters the merged responses again,
//! so that a cell deleted or expired on one replica is hidden on all.
//!
//! ```text
//!   column, family keeps 3      13:20   13:15 deleted   13:10   13:05   13:00       latest 1, before 13:12
//!   newer cells                 0       1               2       3 ─▶ seek to the next column
//!                               counts  counts          taken
//! ```
//!
//! A deleted cell still counts towards the family's version limit, so the versions that it displaced do not reappear.

use super::key::{Place, Scopes, behind};
use super::retention::{Counts, Retention, Verdict};
use super::selection::Selection;
use crate::versioning::Stamp;

/// The decision for one cell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Picked {
    /// Returned to the client.
    Taken,
    /// Not returned, but affects other cells: a tombstone, or a version outside the requested time range.
    Counts,
    /// Not returned, and affects no other cell.
    Passed,
}

/// Filters a stream of cells for a selection.
#[derive(Debug)]
pub struct Picker<'s> {
    selection: &'s Selection,
    retention: &'s Retention,
    /// The coordinator's time, used by all replicas.
    now_micros: u64,
    /// Whether to read whole columns, ignoring version limits.
    whole: bool,
    /// The last key's prefix, through its row, family and column.
    column: Vec<u8>,
    scopes: Scopes,
    /// The stamps of the current row, family and column delete markers.
    deleted: [Option<Stamp>; 3],
    newer: u32,
    former: Counts,
    pub taken: u32,
    is_full: bool,
    skip: Option<Vec<u8>>,
}

impl<'s> Picker<'s> {
    /// Starts at the beginning of the selection.
    pub fn new(selection: &'s Selection, retention: &'s Retention, now_micros: u64, whole: bool) -> Self {
        let scopes = Scopes::of(&selection.from);
        let (newer, former) = retention.unpack(scopes.family_name(&selection.from), selection.newer);
        let mut picker = Self {
            selection,
            retention,
            now_micros,
            whole,
            column: Vec::new(),
            scopes: Scopes::default(),
            deleted: [None; 3],
            newer,
            former,
            taken: selection.taken,
            is_full: false,
            skip: None,
        };
        picker.column.extend_from_slice(&selection.from[..scopes.column.max(scopes.family).max(scopes.row)]);
        picker.scopes = scopes;
        picker
    }

    /// Whether the current column has reached the requested or retained number of versions. It may have more cells.
    pub fn is_full(&self) -> bool {
        self.is_full
    }

    /// The key prefix of the current column.
    pub fn column(&self) -> &[u8] {
        &self.column[..self.scopes.column]
    }

    /// How many cells of the key's column precede it: (newer, taken). `newer` includes the counts of former limits.
    pub fn counted_before(&self, key: &[u8]) -> (u32, u32) {
        let is_same = self.scopes.column > 0 && key.starts_with(self.column());
        let newer = || self.retention.pack(self.scopes.family_name(&self.column), self.newer, &self.former);
        if is_same { (newer(), self.taken) } else { (0, 0) }
    }

    /// The key to seek to after the last cell, if cells can be skipped.
    pub fn skip(&mut self) -> Option<Vec<u8>> {
        self.skip.take()
    }

    /// Decides on the next cell.
    pub fn pick(&mut self, key: &[u8], stamp: Stamp, is_deletion: bool) -> Picked {
        self.skip = None;
        let scopes = Scopes::of(key);
        // Ignore malformed keys, which Stormglass never writes.
        let Some(place) = scopes.place(key) else { return Picked::Passed };
        self.enter(key, scopes);
        if let Some(next) = self.selection.next_wanted(&key[..scopes.row], &key[scopes.row..]) {
            self.skip = Some(next);
            return Picked::Passed;
        }
        let timestamp = match place {
            Place::Row => return self.mark(0, stamp),
            Place::Family => return self.mark(1, stamp),
            Place::Column => return self.mark(2, stamp),
            Place::Cell(timestamp) => timestamp,
        };
        let name = scopes.family_name(key);
        let family = self.retention.layout.family(name);
        self.is_full |= self.has_all(family.versions);
        if self.is_full {
            return self.leave_column(scopes);
        }
        if self.deleted.iter().flatten().any(|deleted| stamp < *deleted) {
            return Picked::Passed;
        }
        let is_too_old = family.age_micros.is_some_and(|age| timestamp.saturating_add(age) <= self.now_micros);
        if is_too_old || timestamp < self.selection.since {
            return self.leave_column(scopes);
        }
        match self.retention.judge(name, (timestamp, stamp), &mut self.former) {
            Verdict::Kept => {}
            Verdict::Displaced(_) if self.whole => {}
            // A cell that was written later may follow.
            Verdict::TooOld | Verdict::Displaced(_) => return Picked::Passed,
        }
        let is_too_new = self.selection.before > 0 && timestamp >= self.selection.before;
        if is_too_new && !self.retention.counts(key) {
            let first = !(self.selection.before - 1);
            self.skip = Some([&key[..scopes.column], &first.to_be_bytes()].concat());
            return Picked::Passed;
        }
        self.newer += 1;
        let is_taken = !is_too_new && !is_deletion;
        self.taken += u32::from(is_taken);
        if self.has_all(family.versions) {
            self.is_full = true;
            _ = self.leave_column(scopes);
        }
        if is_taken { Picked::Taken } else { Picked::Counts }
    }

    fn has_all(&self, versions: Option<u32>) -> bool {
        let latest = self.selection.latest;
        !self.whole && ((latest > 0 && self.taken >= latest) || versions.is_some_and(|versions| self.newer >= versions))
    }

    fn mark(&mut self, scope: usize, stamp: Stamp) -> Picked {
        self.deleted[scope] = self.deleted[scope].max(Some(stamp));
        Picked::Counts
    }

    /// Skips the rest of the column.
    fn leave_column(&mut self, scopes: Scopes) -> Picked {
        let end = behind(&self.column[..scopes.column]);
        let next = self.selection.next_wanted(&end[..scopes.row], &end[scopes.row..]);
        self.skip = Some(next.unwrap_or(end));
        Picked::Passed
    }

    /// Resets the state on entering a new row, family or column. A marker's key leaves the inner scopes unspecified.
    fn enter(&mut self, key: &[u8], scopes: Scopes) {
        let Scopes { row, family, column } = scopes;
        let is_known = |end: usize, known: usize| end == 0 || (end == known && self.column[..end] == key[..end]);
        let same_row = is_known(row, self.scopes.row);
        let same_family = same_row && is_known(family, self.scopes.family);
        let same_column = same_family && is_known(column, self.scopes.column);
        if same_column {
            return;
        }
        if !same_row {
            self.deleted[0] = None;
        }
        if !same_family {
            self.deleted[1] = None;
        }
        self.deleted[2] = None;
        (self.newer, self.taken, self.is_full) = (0, 0, false);
        self.former = Counts::default();
        self.column.clear();
        self.column.extend_from_slice(&key[..column.max(family).max(row)]);
        self.scopes = scopes;
    }
}

#[cfg(test)]
mod tests {
    use stormglass_world::NodeId;

    use super::*;
    use crate::cells::{Address, Column, Deleted, Family, Layout, Resume, Rows};

    fn stamp(time: u64) -> Stamp {
        Stamp { time, node: NodeId(1) }
    }

    fn cell(row: &str, family: &str, qualifier: &str, timestamp: u64) -> bytes::Bytes {
        let (row, qualifier) = (row.to_string().into(), qualifier.to_string().into());
        Address { row, family: family.to_string(), qualifier, timestamp }.key()
    }

    fn layout(versions: Option<u32>, age_micros: Option<u64>) -> Retention {
        let families = [("f".to_string(), Family { versions, age_micros }), ("g".to_string(), Family::default())];
        Retention { layout: Layout { families: families.into(), splits: Vec::new() }, history: Vec::new() }
    }

    /// The timestamps that a read returns. Each cell was written at its timestamp.
    fn taken(layout: &Retention, selection: &Selection, now: u64, cells: &[(bytes::Bytes, u64, bool)]) -> Vec<u64> {
        let mut picker = Picker::new(selection, layout, now, false);
        let mut skip = Vec::new();
        let mut taken = Vec::new();
        for (key, time, is_deletion) in cells {
            // Like a replica, never visit skipped cells.
            if key[..] < skip[..] {
                continue;
            }
            if picker.pick(key, stamp(*time), *is_deletion) == Picked::Taken {
                taken.push(Address::of_key(key).unwrap().timestamp);
            }
            skip = picker.skip().unwrap_or_default();
        }
        taken
    }

    fn column(times: &[u64]) -> Vec<(bytes::Bytes, u64, bool)> {
        times.iter().map(|time| (cell("r", "f", "q", *time), *time, false)).collect()
    }

    fn all() -> Selection {
        Selection::of(&Rows::One("r".into()), &[])
    }

    #[test]
    fn the_latest_few_of_what_is_kept_and_of_the_wanted_time_are_taken() {
        let cells = column(&[9, 8, 7, 6, 5]);
        assert_eq!(taken(&layout(None, None), &all(), 9, &cells), [9, 8, 7, 6, 5]);
        assert_eq!(taken(&layout(Some(3), None), &all(), 9, &cells), [9, 8, 7]);
        assert_eq!(taken(&layout(None, Some(3)), &all(), 9, &cells), [9, 8, 7]);
        assert_eq!(taken(&layout(None, None), &Selection { latest: 2, ..all() }, 9, &cells), [9, 8]);
        assert_eq!(taken(&layout(None, None), &Selection { before: 8, latest: 2, ..all() }, 9, &cells), [7, 6]);
        assert_eq!(taken(&layout(Some(3), None), &Selection { before: 8, latest: 2, ..all() }, 9, &cells), [7]);
        assert_eq!(taken(&layout(None, None), &Selection { since: 6, before: 8, ..all() }, 9, &cells), [7, 6]);
    }

    #[test]
    fn what_a_deleted_cell_had_pushed_out_stays_away() {
        let mut cells = column(&[9, 8, 7, 6]);
        (cells[0].1, cells[0].2) = (20, true);
        assert_eq!(taken(&layout(Some(3), None), &all(), 9, &cells), [8, 7]);
        assert_eq!(taken(&layout(None, None), &Selection { latest: 2, ..all() }, 9, &cells), [8, 7]);
    }

    #[test]
    fn a_tombstone_deletes_earlier_cells_of_its_row_family_or_column() {
        let deleted = [
            (Deleted::Row("r".into()), vec![12, 11]),
            (Deleted::Family("r".into(), "f".into()), vec![12, 11, 3]),
            (Deleted::Column("r".into(), "f".into(), "p".into()), vec![12, 5, 11, 3]),
        ];
        for (mark, expected) in deleted {
            let mut cells = vec![
                (mark.key(), 10, true),
                (cell("r", "f", "p", 12), 12, false),
                (cell("r", "f", "p", 4), 4, false),
                (cell("r", "f", "q", 5), 5, false),
                (cell("r", "f", "q", 11), 11, false),
                (cell("r", "g", "q", 3), 3, false),
            ];
            cells.sort();
            let mut found = taken(&layout(None, None), &all(), 9, &cells);
            found.sort_unstable_by(|one, other| other.cmp(one));
            let mut expected = expected;
            expected.sort_unstable_by(|one, other| other.cmp(one));
            assert_eq!(found, expected, "{mark:?}");
        }
    }

    #[test]
    fn the_next_page_resumes_within_a_column() {
        let (layout, cells) = (layout(Some(4), None), column(&[9, 8, 7, 6, 5]));
        let first = Selection { latest: 3, ..all() };
        let resume = Resume { key: cells[2].0.clone(), newer: 2, taken: 2 };
        assert_eq!(taken(&layout, &first.clone().after(resume), 9, &cells[2..]), [7]);
        let resume = Resume { key: cells[2].0.clone(), newer: 3, taken: 0 };
        assert_eq!(taken(&layout, &first.after(resume), 9, &cells[2..]), [7], "one more is kept");
    }

    #[test]
    fn other_families_and_columns_are_skipped() {
        let wanted = Column { family: "g".into(), qualifier: Some("q".into()) };
        let selection = Selection::of(&Rows::Between("a".into(), "z".into()), &[wanted]);
        let (layout, mut skips) = (layout(None, None), Vec::new());
        let mut picker = Picker::new(&selection, &layout, 9, false);
        for key in [cell("r", "f", "p", 1), cell("r", "g", "p", 2), cell("r", "g", "q", 3), cell("r", "g", "s", 4)] {
            let picked = picker.pick(&key, stamp(1), false);
            skips.push((picked, picker.skip().map(|skip| skip.escape_ascii().to_string())));
        }
        let to = |key: &str| (Picked::Passed, Some(key.to_string()));
        let expected = [
            to("r\\x00\\x01g\\x00\\x00\\x00"),
            to("r\\x00\\x01g\\x00q\\x00\\x01"),
            (Picked::Taken, None),
            to("r\\x00\\x02"),
        ];
        assert_eq!(skips, expected);
    }
}
