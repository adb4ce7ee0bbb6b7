//! One replica's cells: what of a selection it has, read without what lies in between; and what of its cells retention has dropped.
//!
//! ```text
//!   partition 7   station-7 │ readings:temperature 13:05 13:00 12:55 … │ readings:wind 13:05 …       latest 1
//!                             taken ────────────────▶ the next column is sought ───▶ taken
//! ```
//!
//! Deletions travel with the cells, so that whoever asked several replicas knows them. A page ends early when nothing is found for long.

use std::collections::BTreeMap;

use bytes::Bytes;
use engine::world::{Clock, World};
use engine::{Direction, IterateOptions, ScanPage, Sequence};

use super::keys::PREFIX_BYTES;
use super::{PAGE_BYTES, Refusal, Replica, engine_key, keys_of};
use crate::cells::{Deleted, Picked, Picker, Reclaimer, Scopes, Selection, row_of};
use crate::metrics::Metrics;
use crate::ring::PartitionId;
use crate::versioning::Stamp;
use crate::wire::{CellsCost, ReplicaCells, ReplicaReply, ReplicaRow};

/// Cells that are passed one by one before the next wanted one is sought.
const PASSED_MOST: u32 = 1;

/// Deletions in a page beside the cells that the reader wants.
const DELETIONS_MOST: usize = 1_000;

/// Cells that are looked at in vain before a page ends.
const IN_VAIN_MOST: u64 = 50_000;

/// Of what retention drops so many cells are removed at once.
const REMOVED_AT_ONCE: usize = 4_000;

/// A write may take so long to its replica.
const ON_ITS_WAY_MICROS: u64 = 60_000_000;

/// What a pass over a partition reads at once from each run.
const READAHEAD_BYTES: usize = 256 << 10;

/// Cells with the deletions that they depend on, in order, and how far they are all of them.
struct Page {
    /// Where it begins: deletions of what this is in the middle of stand before.
    from: Bytes,
    /// Each with whether the reader gets it.
    rows: BTreeMap<Bytes, (Bytes, bool)>,
    /// Cells that the reader wants, and how many there are.
    limit: usize,
    taken: usize,
    bytes: usize,
    complete_until: Option<Bytes>,
    cost: CellsCost,
}

impl Page {
    /// Whether a key is in reach of the page.
    fn reaches(&self, key: &[u8]) -> bool {
        self.complete_until.as_ref().is_none_or(|end| key < end)
    }

    fn add(&mut self, key: Bytes, row: Bytes, is_taken: bool) {
        if !self.reaches(&key) {
            return;
        }
        self.bytes += key.len() + row.len();
        self.taken += usize::from(is_taken);
        self.rows.insert(key, (row, is_taken));
        while self.taken > self.limit || self.rows.len() > DELETIONS_MOST + self.limit || self.is_too_large() {
            let Some((last, _)) = self.rows.last_key_value() else { return };
            self.cut(last.clone());
        }
        if let Some((last, _)) = self.rows.last_key_value().filter(|_| self.taken == self.limit) {
            // Nothing more has to be read to know that.
            self.cut(Bytes::from([&last[..], &[0]].concat()));
        }
    }

    fn is_too_large(&self) -> bool {
        // One cell always fits.
        self.bytes > PAGE_BYTES && self.rows.range(self.from.clone()..).nth(1).is_some()
    }

    /// The page reaches no further than this key.
    fn cut(&mut self, at: Bytes) {
        if self.reaches(&at) {
            for (key, (row, is_taken)) in self.rows.split_off(&at) {
                self.bytes -= key.len() + row.len();
                self.taken -= usize::from(is_taken);
            }
            self.complete_until = Some(at);
        }
    }
}

impl<W: World> Replica<W> {
    /// Answers a coordinator.
    pub(crate) async fn cells(&self, ask: ReplicaCells) -> Result<ReplicaReply, Refusal> {
        self.answers_reads()?;
        let selection = ask.selection.unwrap_or_default();
        selection.check().map_err(Refusal::definite)?;
        let is_wanted = |partition: &PartitionId| ask.partition.is_none_or(|wanted| wanted == u32::from(partition.0));
        let partitions: Vec<PartitionId> = self.placement.held_by(self.node).filter(is_wanted).collect();
        if selection.backwards {
            return self.rows_before(&selection, &partitions).await;
        }
        let layout = self.placement.layout().cloned().ok_or_else(|| Refusal::definite("the keyspace has no cells"))?;
        let cost = CellsCost { node: u32::from(self.node.0), ..CellsCost::default() };
        let (from, limit) = (selection.from.clone(), selection.limit as usize);
        let mut page = Page { from, rows: BTreeMap::new(), limit, taken: 0, bytes: 0, complete_until: None, cost };
        for partition in partitions {
            let mut picker = Picker::new(&selection, &layout, ask.now_micros, ask.whole);
            self.pick_from(partition, &selection, &mut picker, &mut page).await?;
        }
        let Page { rows, complete_until, mut cost, .. } = page;
        cost.sent = rows.len() as u64;
        let rows = rows.into_iter().map(|(key, (row, _))| ReplicaRow { key, row }).collect();
        let complete_until = complete_until.unwrap_or_default();
        Ok(ReplicaReply { rows, complete_until, cells_cost: Some(Box::new(cost)), ..Default::default() })
    }

    async fn pick_from(
        &self,
        partition: PartitionId,
        selection: &Selection,
        picker: &mut Picker<'_>,
        page: &mut Page,
    ) -> Result<(), Refusal> {
        for (key, row, stamp) in self.marks_around(partition, &selection.from).await? {
            picker.pick(&key, stamp, true);
            page.add(key, row, false);
        }
        let (keyspace, snapshot) = (self.placement.keyspace(), self.db.snapshot());
        let until = page.complete_until.clone().unwrap_or_else(|| selection.until.clone());
        let range = keys_of(keyspace, partition, &selection.from, &until);
        let read_error = |error: engine::Error| Refusal::of_read(&error);
        let mut cells = self.db.iterate(range, Direction::Forward, &snapshot).map_err(read_error)?;
        let is_short = self.world.buggify().fires_one_in(4, "a page of cells ends when little was found");
        let in_vain_most = if is_short { 2 } else { IN_VAIN_MOST };
        let (mut target, mut passed, mut in_vain) = (Vec::new(), 0, 0);
        while let Some((key, entry)) = cells.next().await.map_err(read_error)? {
            let key = key.slice(PREFIX_BYTES..);
            page.cost.looked_at += 1;
            in_vain += 1;
            if in_vain > in_vain_most {
                page.cut(key);
                break;
            }
            if key[..] < target[..] {
                passed += 1;
                if passed >= PASSED_MOST {
                    cells.seek(&engine_key(keyspace, partition, &target));
                    page.cost.skips += 1;
                    passed = 0;
                }
                continue;
            }
            passed = 0;
            let (read, behind) = (self.decode(entry.value)?, [&key[..], &[0]].concat());
            let picked = picker.pick(&key, read.row.stamp, read.row.value.is_none());
            if picked != Picked::Passed {
                page.add(key, read.stored, picked == Picked::Taken);
                in_vain = 0;
            }
            if let Some(next) = picker.skip() {
                target = next;
                // Behind the last wanted cell not even the next one is read.
                if (!until.is_empty() && target[..] >= until[..]) || !page.reaches(&target) {
                    break;
                }
            }
            if !page.reaches(&behind) {
                break;
            }
        }
        let cost = cells.cost();
        page.cost.blocks += cost.blocks;
        page.cost.blocks_cached += cost.blocks_cached;
        page.cost.bytes_read += cost.bytes_read;
        page.cost.tables += cost.tables;
        Ok(())
    }

    /// The newest deletion of the row, the family or the column of a cell.
    pub(crate) async fn deletion_above(&self, key: &[u8]) -> Result<Option<Stamp>, Refusal> {
        let marks = self.marks_around(self.placement.partition_of(key), &Bytes::copy_from_slice(key)).await?;
        Ok(marks.into_iter().map(|(_, _, stamp)| stamp).max())
    }

    /// The deletions of the row, the family and the column that a key is in the middle of.
    async fn marks_around(&self, partition: PartitionId, key: &Bytes) -> Result<Vec<(Bytes, Bytes, Stamp)>, Refusal> {
        let scopes = Scopes::of(key);
        if scopes.row == 0 || scopes.row == key.len() || self.placement.partition_of(key) != partition {
            return Ok(Vec::new());
        }
        let mut marks = vec![Deleted::Row(row_of(key)).key()];
        if scopes.family > 0 {
            marks.push([&key[..scopes.family], &[0, 0]].concat().into());
        }
        if scopes.column > 0 {
            marks.push([&key[..scopes.column], &[0; 8]].concat().into());
        }
        let mut found = Vec::new();
        for mark in marks.into_iter().filter(|mark| mark < key) {
            let stored = self.db.get(&engine_key(self.placement.keyspace(), partition, &mark)).await;
            if let Some(entry) = stored.map_err(|error| Refusal::of_read(&error))? {
                let read = self.decode(entry.value)?;
                found.push((mark, read.stored, read.row.stamp));
            }
        }
        Ok(found)
    }

    /// The beginnings of the last rows, as many as are wanted, the last first.
    async fn rows_before(&self, selection: &Selection, partitions: &[PartitionId]) -> Result<ReplicaReply, Refusal> {
        let (keyspace, snapshot) = (self.placement.keyspace(), self.db.snapshot());
        let mut rows: Vec<Bytes> = Vec::new();
        let mut cost = CellsCost { node: u32::from(self.node.0), ..CellsCost::default() };
        for partition in partitions {
            let range = keys_of(keyspace, *partition, &selection.from, &selection.until);
            let cells = self.db.iterate(range, Direction::Backward, &snapshot);
            let mut cells = cells.map_err(|error| Refusal::of_read(&error))?;
            for _ in 0..selection.limit {
                let next = cells.next().await.map_err(|error| Refusal::of_read(&error))?;
                let Some((key, _)) = next else { break };
                cost.looked_at += 1;
                let row = Scopes::of(&key[PREFIX_BYTES..]).row;
                rows.push(key.slice(PREFIX_BYTES..PREFIX_BYTES + row));
                cells.seek(&key[..PREFIX_BYTES + row]);
            }
            let read = cells.cost();
            cost.blocks += read.blocks;
            cost.blocks_cached += read.blocks_cached;
            cost.bytes_read += read.bytes_read;
            cost.tables += read.tables;
        }
        rows.sort_unstable_by(|one, other| other.cmp(one));
        rows.truncate(selection.limit as usize);
        let rows = rows.into_iter().map(|key| ReplicaRow { key, row: Bytes::new() }).collect();
        Ok(ReplicaReply { rows, cells_cost: Some(Box::new(cost)), ..Default::default() })
    }

    /// Leaves out what retention has dropped, here or on another replica, of a page that begins at `from`: no copy of it
    /// is missing anywhere. Returns also how much of that was written before the hybrid time `old`.
    pub(super) async fn leave_out_dropped(
        &self,
        partition: PartitionId,
        from: &Bytes,
        (now_micros, old): (u64, u64),
        mut page: ScanPage,
    ) -> Result<(ScanPage, u64), Refusal> {
        let Some(layout) = self.placement.layout().cloned() else { return Ok((page, 0)) };
        let selection = Selection { from: from.clone(), ..Selection::default() };
        let mut picker = Picker::new(&selection, &layout, now_micros, false);
        for (key, _, stamp) in self.marks_around(partition, from).await? {
            picker.pick(&key, stamp, true);
        }
        let column = Scopes::of(from).column;
        if column > 0 && layout.counts(from) {
            // How many newer cells there are in front of the page.
            let range = keys_of(self.placement.keyspace(), partition, &from[..column], from);
            let snapshot = self.db.snapshot();
            let before = self.db.iterate(range, Direction::Forward, &snapshot);
            let mut before = before.map_err(|error| Refusal::of_read(&error))?;
            while let Some((key, entry)) = before.next().await.map_err(|error| Refusal::of_read(&error))? {
                let row = self.decode(entry.value)?.row;
                picker.pick(&key[PREFIX_BYTES..], row.stamp, row.value.is_none());
                if picker.is_full() {
                    break;
                }
            }
        }
        let (mut kept, mut dropped) = (Vec::with_capacity(page.entries.len()), 0);
        for (key, entry) in page.entries {
            let row = self.decode(entry.value.clone())?.row;
            if picker.pick(&key[PREFIX_BYTES..], row.stamp, row.value.is_none()) != Picked::Passed {
                kept.push((key, entry));
            } else {
                dropped += u64::from(row.stamp.time < old);
            }
        }
        page.entries = kept;
        Ok((page, dropped))
    }

    /// Goes through a partition's cells to remove what nobody will see again; `None` where there are no cells.
    pub(crate) fn reclaimer(&self, partition: PartitionId) -> Option<Reclaimer<Sequence>> {
        let layout = self.placement.layout()?.clone();
        let floor = self.floors.of((self.placement.keyspace(), partition));
        let is_alone = self.placement.concerned(partition).len() == 1 && !self.placement.has_backlog(partition);
        // What the only replica does not know of was never acknowledged.
        let now_micros = self.gc_micros();
        let known = if is_alone { now_micros.saturating_sub(ON_ITS_WAY_MICROS) } else { 0 };
        let closed = floor.closed.max(Stamp::time_of_wall(known));
        let floors = (closed, self.floors.purged(floor, self.world.clock().now()));
        Some(Reclaimer::new(layout, now_micros, floors))
    }

    /// Goes through a page of them, and removes what may go; returns where the next one begins.
    pub(crate) async fn reclaim_page(
        &self,
        partition: PartitionId,
        reclaimer: &mut Reclaimer<Sequence>,
        from: &Bytes,
    ) -> Result<Option<Bytes>, Refusal> {
        let (keyspace, mut next, mut bytes) = (self.placement.keyspace(), None, 0);
        let is_small = self.world.buggify().fires_one_in(2, "retention looks at a few cells at a time");
        let bytes_most = if is_small { 1 << 8 } else { PAGE_BYTES };
        {
            // For a page alone: what is deleted meanwhile is kept for no other.
            let snapshot = self.db.snapshot();
            let range = keys_of(keyspace, partition, from, &[]);
            let options = IterateOptions { fill_cache: false, readahead_bytes: READAHEAD_BYTES };
            let cells = self.db.iterate_with(range, Direction::Forward, &snapshot, options);
            let mut cells = cells.map_err(|error| Refusal::of_read(&error))?;
            while let Some((key, entry)) = cells.next().await.map_err(|error| Refusal::of_read(&error))? {
                bytes += key.len() + entry.value.len();
                let row = self.decode(entry.value)?.row;
                let key = key.slice(PREFIX_BYTES..);
                reclaimer.see(&key, entry.sequence, row.stamp, row.value.is_none());
                if bytes >= bytes_most || reclaimer.gone() >= REMOVED_AT_ONCE {
                    next = Some(Bytes::from([&key[..], &[0]].concat()));
                    break;
                }
            }
        }
        if next.is_none() {
            reclaimer.end();
        }
        let gone = reclaimer.take_gone();
        if !gone.is_empty() {
            Metrics::add(&self.metrics.cells_reclaimed, gone.len() as u64);
            let key = |(key, at): (Bytes, Sequence)| (engine_key(keyspace, partition, &key), at);
            self.remove(gone.into_iter().map(key).collect()).await?;
        }
        Ok(next)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_page_ends_right_behind_its_last_cell() {
        let cost = CellsCost::default();
        let (from, rows) = (Bytes::new(), BTreeMap::new());
        let mut page = Page { from, rows, limit: 2, taken: 0, bytes: 0, complete_until: None, cost };
        for key in ["c", "f", "b", "a"] {
            page.add(Bytes::from(key), Bytes::from_static(b"row"), true);
        }
        assert_eq!(page.rows.keys().collect::<Vec<_>>(), ["a", "b"]);
        assert_eq!((page.complete_until.as_deref(), page.bytes), (Some(&b"b\0"[..]), 8));
        assert!(!page.reaches(b"c"));
    }
}
