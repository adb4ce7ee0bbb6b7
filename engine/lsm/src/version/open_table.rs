//! Open tables, and cursors over sorted runs of them.
//!
//! ```text
//!   run       [ table ][ table ][ table ]        disjoint, in key order: one cursor concatenates them
//!   source    a memtable or a run: what a merge reads from
//! ```

use std::fmt;
use std::sync::Arc;

use super::edit::TableRecord;
use crate::cost::ReadCost;
use crate::cursor::{At, Cursor, Seek};
use crate::erased::AnyFile;
use crate::error::Error;
use crate::format::entry::EntryRef;
use crate::format::properties::Properties;
use crate::memtable::MemtableCursor;
use crate::shape::{HasFacts, Shape, TableFacts};
use crate::table::{CursorSettings, Gap, Table, TableCursor};

/// An open, live table.
pub(crate) struct OpenTable {
    pub(crate) facts: TableFacts,
    pub(crate) table: Arc<Table<AnyFile>>,
}

/// All tables of a version, in levels and runs.
pub(crate) type TableShape = Shape<Arc<OpenTable>>;

impl OpenTable {
    pub(crate) fn new(table: Table<AnyFile>) -> Self {
        Self { facts: facts_of(table.properties()), table: Arc::new(table) }
    }
}

impl OpenTable {
    /// Whether it holds range tombstones.
    pub(crate) fn covers_ranges(&self) -> bool {
        !self.table.range_tombstones().is_empty()
    }

    /// The table's manifest record.
    pub(crate) fn record(&self) -> TableRecord {
        TableRecord { facts: self.facts.clone(), set_hash: self.table.properties().tally.set_hash }
    }
}

impl fmt::Debug for OpenTable {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("OpenTable").field("facts", &self.facts).finish_non_exhaustive()
    }
}

impl HasFacts for OpenTable {
    fn facts(&self) -> &TableFacts {
        &self.facts
    }
}

/// Extracts the metadata that the compaction picker needs.
pub(crate) fn facts_of(properties: &Properties) -> TableFacts {
    let tally = &properties.tally;
    let all_expire = tally.expiring == tally.entries && tally.range_tombstones == 0;
    TableFacts {
        number: properties.number,
        bytes: properties.file_bytes,
        entries: tally.entries,
        tombstones: tally.tombstones + tally.range_tombstones,
        expiring: tally.expiring,
        smallest: properties.smallest.clone(),
        end: properties.end.clone(),
        min_sequence: tally.min_sequence,
        max_sequence: tally.max_sequence,
        max_expires_micros: if all_expire { tally.max_expires_micros } else { 0 },
        created_micros: properties.created_micros,
    }
}

/// A cursor over some neighbouring tables of a run.
pub(crate) struct RunCursor {
    tables: Vec<Arc<OpenTable>>,
    settings: CursorSettings,
    /// Index and cursor of the current table.
    current: Option<(usize, TableCursor<AnyFile>)>,
    cost: ReadCost,
    forward: bool,
    /// Quarantined blocks that count as empty: index of the table, and offset.
    skipped: Vec<(usize, u64)>,
}

impl RunCursor {
    pub(crate) fn new(tables: Vec<Arc<OpenTable>>, settings: CursorSettings) -> Self {
        Self { tables, settings, current: None, cost: ReadCost::default(), forward: true, skipped: Vec::new() }
    }

    /// Returns and resets the read counters.
    pub(crate) fn take_cost(&mut self) -> ReadCost {
        let mut cost = std::mem::take(&mut self.cost);
        if let Some((_, cursor)) = &mut self.current {
            cost.add(&cursor.take_cost());
        }
        cost
    }

    fn enter(&mut self, index: usize, target: Seek<'_>) {
        match &mut self.current {
            Some((current, cursor)) if *current == index => cursor.seek(target),
            _ => {
                let mut cursor = self.tables[index].table.cursor(self.settings);
                cursor.skip_blocks(self.skipped.iter().filter(|(table, _)| *table == index).map(|(_, offset)| *offset));
                cursor.seek(target);
                if let Some((_, mut left)) = self.current.replace((index, cursor)) {
                    self.cost.add(&left.take_cost());
                }
            }
        }
    }

    /// Moves to the adjacent table while the current one is exhausted.
    fn pass_on(&mut self) {
        while let Some((index, cursor)) = &self.current {
            if cursor.at() != At::End {
                return;
            }
            let index = *index;
            let neighbour = if self.forward { index.checked_add(1) } else { index.checked_sub(1) };
            match neighbour.filter(|neighbour| *neighbour < self.tables.len()) {
                Some(neighbour) => self.enter(neighbour, if self.forward { Seek::First } else { Seek::Last }),
                None => return,
            }
        }
    }
}

impl Cursor for RunCursor {
    fn at(&self) -> At {
        self.current.as_ref().map_or(At::End, |(_, cursor)| cursor.at())
    }

    #[inline(always)]
    fn entry(&self) -> EntryRef<'_> {
        let (_, cursor) = self.current.as_ref().expect("a valid cursor has a current table");
        cursor.entry()
    }

    fn seek(&mut self, target: Seek<'_>) {
        let behind = |key: &[u8]| self.tables.partition_point(|table| table.facts.smallest[..] < *key);
        let index = match target {
            Seek::First => Some(0),
            Seek::Last => self.tables.len().checked_sub(1),
            // The last table that begins at or before the key, or the first.
            Seek::AtOrBehind(key) => {
                let at_or_before = self.tables.partition_point(|table| table.facts.smallest[..] <= *key);
                Some(at_or_before.saturating_sub(1))
            }
            Seek::Before(key) => behind(key).checked_sub(1),
        };
        self.forward = matches!(target, Seek::First | Seek::AtOrBehind(_));
        match index.filter(|index| *index < self.tables.len()) {
            Some(index) => {
                self.enter(index, target);
                self.pass_on();
            }
            None => {
                if let Some((_, mut left)) = self.current.take() {
                    self.cost.add(&left.take_cost());
                }
            }
        }
    }

    #[inline(always)]
    fn next(&mut self) {
        self.forward = true;
        if let Some((_, cursor)) = &mut self.current {
            cursor.next();
        }
        self.pass_on();
    }

    fn previous(&mut self) {
        self.forward = false;
        if let Some((_, cursor)) = &mut self.current {
            cursor.previous();
        }
        self.pass_on();
    }

    async fn load(&mut self) -> Result<(), Error> {
        while self.at() == At::Unloaded {
            if let Some((_, cursor)) = &mut self.current {
                cursor.load().await?;
            }
            self.pass_on();
        }
        Ok(())
    }

    fn set_readahead(&mut self, bytes: usize) {
        self.settings.readahead_bytes = bytes;
        if let Some((_, cursor)) = &mut self.current {
            cursor.set_readahead(bytes);
        }
    }
}

/// What a merge reads from.
#[expect(clippy::large_enum_variant, reason = "few instances exist, and boxing would slow every step")]
pub(crate) enum Source {
    Memtable(MemtableCursor),
    Run(RunCursor),
}

impl Source {
    /// Treats the chosen quarantined blocks as empty. Must precede the first seek.
    pub(crate) fn skip_gaps(&mut self, is_skipped: impl Fn(&TableFacts, &Gap) -> bool) {
        let Self::Run(run) = self else { return };
        for (index, open) in run.tables.iter().enumerate() {
            let gaps = open.table.quarantine().gaps().into_iter().filter(|gap| is_skipped(&open.facts, gap));
            run.skipped.extend(gaps.map(|gap| (index, gap.offset)));
        }
    }

    /// Returns and resets the read counters.
    pub(crate) fn take_cost(&mut self) -> ReadCost {
        match self {
            Self::Memtable(_) => ReadCost::default(),
            Self::Run(run) => run.take_cost(),
        }
    }
}

impl Cursor for Source {
    fn set_readahead(&mut self, bytes: usize) {
        if let Self::Run(cursor) = self {
            cursor.set_readahead(bytes);
        }
    }

    fn at(&self) -> At {
        match self {
            Self::Memtable(cursor) => cursor.at(),
            Self::Run(cursor) => cursor.at(),
        }
    }

    #[inline(always)]
    fn entry(&self) -> EntryRef<'_> {
        match self {
            Self::Memtable(cursor) => cursor.entry(),
            Self::Run(cursor) => cursor.entry(),
        }
    }

    fn seek(&mut self, target: Seek<'_>) {
        match self {
            Self::Memtable(cursor) => cursor.seek(target),
            Self::Run(cursor) => cursor.seek(target),
        }
    }

    #[inline(always)]
    fn next(&mut self) {
        match self {
            Self::Memtable(cursor) => cursor.next(),
            Self::Run(cursor) => cursor.next(),
        }
    }

    fn previous(&mut self) {
        match self {
            Self::Memtable(cursor) => cursor.previous(),
            Self::Run(cursor) => cursor.previous(),
        }
    }

    async fn load(&mut self) -> Result<(), Error> {
        match self {
            Self::Memtable(cursor) => cursor.load().await,
            Self::Run(cursor) => cursor.load().await,
        }
    }
}
