//! A sorted run: tables that are disjoint in key range, ordered by key.
//!
//! ```text
//!   │ smallest ── end │   │ smallest ───── end │ │ ...        subtrees cache total sizes and earliest timestamps
//! ```

use bytes::Bytes;

use super::edit::Misfit;
use super::facts::{HasFacts, TableFacts};
use super::tree::{Item, Tree, mixed};
use crate::format::Sequence;

/// Aggregates over a set of tables.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Totals {
    pub(crate) tables: u64,
    pub(crate) bytes: u64,
    pub(crate) entries: u64,
    pub(crate) max_sequence: Sequence,
    /// Minimum `max_sequence` among the tombstone-dense tables; `u64::MAX` if there are none.
    pub(crate) dense_sequence_min: u64,
    /// The earliest time at which a table fully expires; `u64::MAX` for never.
    pub(crate) expires_min_micros: u64,
    /// When the oldest table was made.
    pub(crate) created_min_micros: u64,
}

impl Totals {
    const NOTHING: Totals = Totals {
        tables: 0,
        bytes: 0,
        entries: 0,
        max_sequence: Sequence::ZERO,
        dense_sequence_min: u64::MAX,
        expires_min_micros: u64::MAX,
        created_min_micros: u64::MAX,
    };
}

#[derive(Debug, Clone)]
struct Table<T>(T);

impl<T: HasFacts + Clone> Item for Table<T> {
    type Key = [u8];
    type Summary = Totals;

    fn key(&self) -> &[u8] {
        &self.0.facts().smallest
    }

    fn priority(&self) -> u64 {
        mixed(self.0.facts().number)
    }

    fn summary(&self) -> Totals {
        let facts = self.0.facts();
        Totals {
            tables: 1,
            bytes: facts.bytes,
            entries: facts.entries,
            max_sequence: facts.max_sequence,
            dense_sequence_min: if facts.is_dense() { facts.max_sequence.0 } else { u64::MAX },
            expires_min_micros: if facts.max_expires_micros == 0 { u64::MAX } else { facts.max_expires_micros },
            created_min_micros: facts.created_micros,
        }
    }

    fn combined(left: Totals, right: Totals) -> Totals {
        Totals {
            tables: left.tables + right.tables,
            bytes: left.bytes.saturating_add(right.bytes),
            entries: left.entries.saturating_add(right.entries),
            max_sequence: left.max_sequence.max(right.max_sequence),
            dense_sequence_min: left.dense_sequence_min.min(right.dense_sequence_min),
            expires_min_micros: left.expires_min_micros.min(right.expires_min_micros),
            created_min_micros: left.created_min_micros.min(right.created_min_micros),
        }
    }
}

/// A sorted run. Cloning is O(1); an edit costs O(log tables) per table.
#[derive(Debug, Clone)]
pub struct Run<T: HasFacts + Clone> {
    tables: Tree<Table<T>>,
}

impl<T: HasFacts + Clone> Default for Run<T> {
    fn default() -> Self {
        Self { tables: Tree::default() }
    }
}

impl<T: HasFacts + Clone> Run<T> {
    /// Builds a run from tables in any order. Fails on an overlapping or empty key range.
    pub fn of(tables: impl IntoIterator<Item = T>) -> Result<Self, Misfit> {
        let mut run = Self::default();
        tables.into_iter().try_for_each(|table| run.insert(table))?;
        Ok(run)
    }

    /// Number of tables.
    pub fn len(&self) -> u64 {
        self.totals().tables
    }

    /// Whether it has no table.
    pub fn is_empty(&self) -> bool {
        self.tables.is_empty()
    }

    /// Bytes of its tables.
    pub fn bytes(&self) -> u64 {
        self.totals().bytes
    }

    /// Entries of its tables.
    pub fn entries(&self) -> u64 {
        self.totals().entries
    }

    /// The smallest key covered.
    pub fn smallest(&self) -> Option<&Bytes> {
        self.tables.iter().next().map(|table| &table.0.facts().smallest)
    }

    /// Exclusive upper bound of the keys covered.
    pub fn end(&self) -> Option<&Bytes> {
        self.tables.last().map(|table| &table.0.facts().end)
    }

    /// The one table that may hold a key.
    pub fn find(&self, key: &[u8]) -> Option<&T> {
        let table = &self.tables.at_or_before(key)?.0;
        (*key < table.facts().end[..]).then_some(table)
    }

    /// Its tables in order.
    pub fn iter(&self) -> impl Iterator<Item = &T> {
        self.tables.iter().map(|table| &table.0)
    }

    /// The tables in order, from the first that starts at or after `key`.
    pub fn from<'a>(&'a self, key: &[u8]) -> impl Iterator<Item = &'a T> + use<'a, T> {
        self.tables.from(key).map(|table| &table.0)
    }

    /// The tables that overlap `smallest..end`, in order.
    pub fn overlapping<'a, 'b>(
        &'a self,
        smallest: &[u8],
        end: &'b [u8],
    ) -> impl Iterator<Item = &'a T> + use<'a, 'b, T> {
        let first = self.find(smallest).map_or(smallest, |table| &table.facts().smallest[..]);
        self.tables.from(first).map(|table| &table.0).take_while(move |table| table.facts().smallest[..] < *end)
    }

    /// Bytes of the tables that overlap `smallest..end`.
    pub fn bytes_overlapping(&self, smallest: &[u8], end: &[u8]) -> u64 {
        let first = self.find(smallest).map_or(smallest, |table| &table.facts().smallest[..]);
        let before = |key| self.tables.summary_before(key).map_or(0, |totals| totals.bytes);
        before(end).saturating_sub(before(first))
    }

    /// The table at which the cumulative size, counted from `smallest`, first exceeds `bytes`.
    pub(crate) fn beyond(&self, smallest: &[u8], bytes: u64) -> Option<&T> {
        let before = self.tables.summary_before(smallest).map_or(0, |totals| totals.bytes);
        let most = before.saturating_add(bytes);
        self.tables.reaching(|totals| totals.bytes > most).map(|table| &table.0)
    }

    /// Inserts a table. Fails if its range is empty or overlaps another table's.
    pub(super) fn insert(&mut self, table: T) -> Result<(), Misfit> {
        let facts = table.facts();
        if facts.smallest >= facts.end {
            return Err(Misfit::EmptyRange { number: facts.number });
        }
        if let Some(other) = self.overlapping(&facts.smallest, &facts.end).next() {
            return Err(Misfit::Overlap { number: facts.number, other: other.facts().number });
        }
        self.tables.insert(Table(table));
        Ok(())
    }

    /// Inserts tables, in one operation if they are sorted and adjacent, as a job's outputs are.
    pub(super) fn insert_all(&mut self, tables: &[T]) -> Result<(), Misfit> {
        let (Some(first), Some(last)) = (tables.first(), tables.last()) else { return Ok(()) };
        let is_table = |table: &T| table.facts().smallest < table.facts().end;
        let is_ordered = |pair: &[T]| pair[0].facts().end <= pair[1].facts().smallest;
        if tables.iter().all(is_table)
            && tables.windows(2).all(is_ordered)
            && self.overlapping(&first.facts().smallest, &last.facts().end).next().is_none()
        {
            self.tables.insert_together(tables.iter().cloned().map(Table));
            return Ok(());
        }
        tables.iter().cloned().try_for_each(|table| self.insert(table))
    }

    /// Removes the tables whose smallest keys are in `first..=last`.
    pub(super) fn remove(&mut self, first: &[u8], last: &[u8]) {
        self.tables.remove_together(first, last);
    }

    /// Returns a copy with `table` added. Fails if its range is empty or overlaps another table's.
    pub fn with(&self, table: T) -> Result<Self, Misfit> {
        let mut run = self.clone();
        run.insert(table)?;
        Ok(run)
    }

    /// Returns a copy with `removed` taken out and `added` inserted, or an error if any change does not apply.
    pub fn with_edit(&self, removed: &[&TableFacts], added: impl IntoIterator<Item = T>) -> Result<Self, Misfit> {
        let mut run = self.clone();
        for facts in removed {
            if self.find(&facts.smallest).is_none_or(|table| table.facts().number != facts.number) {
                return Err(Misfit::Missing { number: facts.number });
            }
            run.remove(&facts.smallest, &facts.smallest);
        }
        added.into_iter().try_for_each(|table| run.insert(table))?;
        Ok(run)
    }

    pub(crate) fn totals(&self) -> Totals {
        self.tables.summary().unwrap_or(Totals::NOTHING)
    }

    /// The first `most` tables, in order, that satisfy `wants`, in O(log tables) each. `wants` must hold for an aggregate whenever it
    /// holds for one of its tables.
    pub(crate) fn wanted(&self, most: usize, wants: impl Fn(&Totals) -> bool) -> Vec<&T> {
        self.tables.wanted(most, &wants).into_iter().map(|table| &table.0).collect()
    }
}
