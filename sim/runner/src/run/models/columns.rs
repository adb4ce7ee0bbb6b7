//! The reference for one column: every write and delete that it ever had, and which cells a read must and may return.
//!
//! The two differ where the manual leaves a choice: a cell expires while the read runs, a purged tombstone stops counting as a
//! version, or a write uncovers a cell that a former `versions` limit had displaced.

use std::collections::BTreeMap;

use cluster::cells::Family;
use cluster::versioning::Stamp;

use super::reference::Interval;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fate {
    Kept,
    Uncertain,
    /// By a former `versions` limit.
    Displaced,
    /// By a former `age` limit.
    Expired,
}

#[derive(Debug, Clone)]
struct Cell {
    /// `None` for a tombstone.
    value: Option<String>,
    version: Stamp,
    fate: Fate,
}

/// What a read asks of each column.
#[derive(Debug, Clone)]
pub(super) struct Filter {
    pub(super) timestamps: std::ops::Range<u64>,
    pub(super) latest: usize,
}

#[derive(Debug, Clone, Default)]
pub(super) struct Column {
    /// By timestamp.
    cells: BTreeMap<u64, Cell>,
    /// The newest delete of the column, its family or its row.
    deleted: Option<Stamp>,
    /// Whether a request with an unknown outcome concerned it, so that it cannot be compared.
    pub(super) is_unknown: bool,
    /// Whether tombstones are purged within the run.
    pub(super) is_purged: bool,
}

/// Whether a read must return a cell, and whether it may.
type Bounds = (bool, bool);

impl Column {
    pub(super) fn timestamps(&self) -> Vec<u64> {
        self.cells.keys().copied().collect()
    }

    /// Writes or deletes one cell. The higher version wins.
    pub(super) fn write(&mut self, timestamp: u64, value: Option<String>, version: Stamp) {
        if self.cells.get(&timestamp).is_some_and(|cell| cell.version > version) {
            return;
        }
        if self.cells.insert(timestamp, Cell { value, version, fate: Fate::Kept }).is_some() {
            let displaced = self.cells.values_mut().filter(|cell| cell.fate == Fate::Displaced);
            displaced.for_each(|cell| cell.fate = Fate::Uncertain);
        }
    }

    pub(super) fn delete(&mut self, version: Stamp) {
        self.deleted = self.deleted.max(Some(version));
    }

    /// Applies the limits that the family had until `changed` for good.
    pub(super) fn end_limits(&mut self, limits: Family, changed: Interval) {
        let by_age = self.bounds(Family { versions: None, ..limits }, changed);
        for ((timestamp, (must, may)), (_, (_, is_young))) in self.bounds(limits, changed).into_iter().zip(by_age) {
            let cell = self.cells.get_mut(&timestamp).expect("bounds are those of cells");
            cell.fate = match () {
                () if must => Fate::Kept,
                () if may => Fate::Uncertain,
                () if is_young => Fate::Displaced,
                () => Fate::Expired,
            };
        }
    }

    /// The cells that count as versions, newest first.
    fn bounds(&self, limits: Family, during: Interval) -> Vec<(u64, Bounds)> {
        let versions = limits.versions.unwrap_or(u32::MAX);
        let is_young = |timestamp: u64, now: u64| limits.age_micros.is_none_or(|age| timestamp + age > now);
        let counts =
            |cell: &Cell| Some(cell.version) > self.deleted && matches!(cell.fate, Fate::Kept | Fate::Uncertain);
        let (mut newer_most, mut newer_least, mut bounds) = (0, 0, Vec::new());
        for (timestamp, cell) in self.cells.iter().rev().filter(|(_, cell)| counts(cell)) {
            let must = cell.fate == Fate::Kept && newer_most < versions && is_young(*timestamp, during.until);
            bounds.push((*timestamp, (must, newer_least < versions && is_young(*timestamp, during.from))));
            newer_most += 1;
            newer_least += u32::from(cell.fate == Fate::Kept && (cell.value.is_some() || !self.is_purged));
        }
        bounds
    }

    /// Compares the timestamps and values that a read returned, in its order.
    pub(super) fn read(
        &self,
        found: &[(u64, String)],
        filter: &Filter,
        limits: Family,
        during: Interval,
    ) -> Result<(), String> {
        let mut rest = found.iter().peekable();
        let mut missing = None;
        for (timestamp, (must, may)) in self.bounds(limits, during) {
            let value = self.cells[&timestamp].value.as_ref().filter(|_| filter.timestamps.contains(&timestamp));
            let Some(value) = value.filter(|_| found.len() - rest.len() < filter.latest) else { continue };
            if rest.next_if(|found| may && found.0 == timestamp && found.1 == *value).is_none() && must {
                missing.get_or_insert(timestamp);
            }
        }
        let fault = match (missing, rest.next()) {
            (None, None) => return Ok(()),
            (_, Some((timestamp, _))) => format!("must not have the cell at {timestamp}"),
            (Some(timestamp), None) => format!("lacks the cell at {timestamp}"),
        };
        Err(format!("{fault}: it returned {found:?} for {filter:?} under {limits:?} at {during:?}, from {self:?}"))
    }
}

#[cfg(test)]
mod tests {
    use cluster::world::NodeId;

    use super::*;

    #[test]
    fn a_read_must_return_exactly_what_the_current_and_former_limits_keep() {
        let (mut column, version) = (Column::default(), |time| Stamp { time, node: NodeId(1) });
        (1..=4).for_each(|time| column.write(time, Some(time.to_string()), version(time)));
        let (now, keep) =
            (Interval { from: 9, until: 9 }, |versions| Family { versions: Some(versions), age_micros: None });
        let allows = |column: &Column, found: &[u64], limits| {
            let found: Vec<_> = found.iter().map(|time| (*time, time.to_string())).collect();
            column.read(&found, &Filter { timestamps: 0..9, latest: 9 }, limits, now).is_ok()
        };
        assert!(allows(&column, &[4, 3], keep(2)));
        assert!([&[4][..], &[3, 4], &[4, 3, 2], &[4, 2]].iter().all(|found| !allows(&column, found, keep(2))));
        column.end_limits(keep(2), now);
        assert!(allows(&column, &[4, 3], keep(5)) && !allows(&column, &[4, 3, 2], keep(5)));
        column.delete(version(5));
        column.write(1, Some("1".to_string()), version(6));
        assert!(allows(&column, &[1], keep(5)) && !allows(&column, &[4, 1], keep(5)));
    }
}
