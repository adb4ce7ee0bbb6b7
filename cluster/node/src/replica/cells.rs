//! Wide-column reads on one replica, using seeks to skip unselected cells, and removal of cells dropped by retention.
//!
//! ```text
//!   partition 7   station-7 │ readings:temperature 13:05 13:00 12:55 … │ readings:wind 13:05 …       latest 1
//!                             selected ─────────────▶ seek to the next column ─────▶ selected
//! ```
//!
//! Pages include tombstones, so that the coordinator can merge replicas. A page ends early after a long run without a match.

use std::any::Any;
use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use engine::world::{Clock, Limit, World, probe};
use engine::{Direction, IterateOptions, ScanPage, Sequence};
use parking_lot::Mutex;

use super::keys::PREFIX_BYTES;
use super::{PAGE_BYTES, Replica, engine_key, keys_of};
use crate::cells::{Picked, Picker, Reclaimer, Retention, Scopes, Selection};
use crate::flow::refusal;
use crate::message::{CellsRequest, ReplicaReply};
use crate::metrics::Metrics;
use crate::outcome::Error;
use crate::ring::PartitionId;
use crate::rpc::together;
use crate::versioning::{ReadRow, Row, Stamp};
use crate::wire::{CellsCost, ReplicaRow};

/// Cells to step over before seeking to the next selected one.
const PASSED_MOST: u32 = 1;

/// Maximum tombstones in a page, in addition to the selected cells.
const DELETIONS_MOST: Limit<usize> = Limit::new("tombstones in a page of cells", 1_000, 4);

/// Consecutive non-matching cells after which a page ends.
const IN_VAIN_MOST: u64 = 50_000;

/// The bytes of values after which a page that omits them ends.
const OMITTED_BYTES_MAX: Limit<usize> = Limit::new("bytes of values omitted from a page of cells", 64 << 20, 64);

/// Maximum cells removed by retention in one batch.
const REMOVED_AT_ONCE: usize = 4_000;

/// The longest that a write can be in flight to its replica.
const ON_ITS_WAY_MICROS: u64 = 60_000_000;

/// Readahead per sorted run during a pass over a partition.
const READAHEAD_BYTES: usize = 256 << 10;

/// The partitions that a range reads at a time. On a busy disk, each block that is not cached waits for a commit. With more,
/// ranges would take that disk from the writes.
const CONCURRENT_PARTITIONS: usize = 2;

/// A page under construction: cells and the tombstones that affect them, in key order.
struct Page {
    /// The start key. Tombstones of the enclosing row, family or column sort before it.
    from: Bytes,
    /// Each row, and whether it is a selected cell.
    rows: BTreeMap<Bytes, (Bytes, bool)>,
    /// The maximum and current number of selected cells.
    limit: usize,
    /// The limit on all rows, tombstones included.
    rows_most: usize,
    taken: usize,
    bytes: usize,
    /// `None` if the page has the values.
    omitted_bytes: Option<usize>,
    complete_until: Option<Bytes>,
    cost: CellsCost,
}

impl Page {
    /// Whether a key is before the end of the page.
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
        while self.taken > self.limit || self.rows.len() > self.rows_most || self.is_too_large() {
            probe("cells: a page is cut at its limit");
            let Some((last, _)) = self.rows.last_key_value() else { return };
            self.cut(last.clone());
        }
        if let Some((last, _)) = self.rows.last_key_value().filter(|_| self.taken == self.limit) {
            // The page is full, so end it right after this key.
            self.cut(Bytes::from([&last[..], &[0]].concat()));
        }
    }

    /// Adds a cell, with an empty value if values are omitted.
    fn add_cell(&mut self, key: Bytes, read: ReadRow, is_taken: bool) {
        let (Some(omitted_bytes), Some(value)) = (self.omitted_bytes, &read.row.value) else {
            return self.add(key, read.stored, is_taken);
        };
        let omitted_bytes = omitted_bytes + value.len();
        self.omitted_bytes = Some(omitted_bytes);
        let row = Row { stamp: read.row.stamp, value: Some(Bytes::new()) };
        // A slice would hold the whole block.
        self.add(Bytes::copy_from_slice(&key), row.encode(), is_taken);
        if omitted_bytes > OMITTED_BYTES_MAX.get() {
            self.cut(Bytes::from([&key[..], &[0]].concat()));
        }
    }

    fn is_too_large(&self) -> bool {
        // One cell always fits.
        self.bytes > PAGE_BYTES && self.rows.range(self.from.clone()..).nth(1).is_some()
    }

    /// Truncates the page before `at`.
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

impl Replica {
    /// The keyspace's column families, their former limits, and split points; `None` unless it is wide.
    pub(crate) fn layout(&self) -> Option<Arc<Retention>> {
        (self.model.clone() as Arc<dyn Any + Send + Sync>).downcast().ok()
    }

    /// Serves a coordinator's cell read.
    pub(crate) async fn cells(&self, request: CellsRequest) -> Result<ReplicaReply, Error> {
        let CellsRequest { read: ask, omits_values } = request;
        self.answers_reads()?;
        let selection = ask.selection.unwrap_or_default();
        selection.check().map_err(refusal::unavailable)?;
        let is_wanted = |partition: &PartitionId| ask.partition.is_none_or(|wanted| wanted == u32::from(partition.0));
        let partitions: Vec<PartitionId> = self.placement.held_by(self.node).filter(is_wanted).collect();
        if selection.backwards {
            return self.rows_before(&selection, &partitions).await;
        }
        let layout = self.layout().ok_or_else(|| refusal::unavailable("not a wide-column keyspace"))?;
        let cost = CellsCost { node: u32::from(self.node.0), ..CellsCost::default() };
        let from = selection.from.clone();
        let limit = selection.limit as usize;
        let rows_most = limit + DELETIONS_MOST.get();
        let page = Mutex::new(Page {
            from,
            rows: BTreeMap::new(),
            limit,
            rows_most,
            taken: 0,
            bytes: 0,
            omitted_bytes: omits_values.then_some(0),
            complete_until: None,
            cost,
        });
        let pick = |partition: &PartitionId| {
            let picker = Picker::new(&selection, &layout, ask.now_micros, ask.whole);
            self.pick_from(*partition, &selection, picker, &page)
        };
        for some in partitions.chunks(CONCURRENT_PARTITIONS) {
            if let [partition] = some {
                pick(partition).await?;
                continue;
            }
            for picked in together(some.iter().map(|partition| Box::pin(pick(partition))).collect()).await {
                picked?;
            }
        }
        let Page { rows, complete_until, mut cost, .. } = page.into_inner();
        cost.sent = rows.len() as u64;
        let rows = rows.into_iter().map(|(key, (row, _))| ReplicaRow { key, row }).collect();
        let complete_until = complete_until.unwrap_or_default();
        Ok(ReplicaReply { rows, complete_until, cells_cost: Some(Box::new(cost)), ..Default::default() })
    }

    /// Adds the cells of one partition to a page, which other partitions may shorten meanwhile.
    async fn pick_from(
        &self,
        partition: PartitionId,
        selection: &Selection,
        mut picker: Picker<'_>,
        page: &Mutex<Page>,
    ) -> Result<(), Error> {
        let lock_page = || page.lock();
        for (key, row, stamp) in self.marks_around(partition, &selection.from).await? {
            picker.pick(&key, stamp, true);
            lock_page().add(key, row, false);
        }
        let keyspace = self.placement.keyspace();
        let snapshot = self.db.snapshot();
        let until = lock_page().complete_until.clone().unwrap_or_else(|| selection.until.clone());
        let range = keys_of(keyspace, partition, &selection.from, &until);
        let read_error = |error: engine::Error| refusal::of_read(&error);
        let mut cells = self.db.iterate(range, Direction::Forward, &snapshot).map_err(read_error)?;
        let is_short = self.world.buggify().fires_one_in(4, "a page of cells ends when little was found");
        let in_vain_most = if is_short { 2 } else { IN_VAIN_MOST };
        let mut target = Vec::new();
        let mut passed = 0;
        let mut in_vain = 0;
        while let Some((key, entry)) = cells.next().await.map_err(read_error)? {
            let key = key.slice(PREFIX_BYTES..);
            let mut page = lock_page();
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
            let read = self.decode(entry.value)?;
            let behind = [&key[..], &[0]].concat();
            let picked = picker.pick(&key, read.row.stamp, read.row.value.is_none());
            if picked != Picked::Passed {
                page.add_cell(key, read, picked == Picked::Taken);
                in_vain = 0;
            }
            if let Some(next) = picker.skip() {
                target = next;
                // Do not read past the last selected cell.
                if (!until.is_empty() && target[..] >= until[..]) || !page.reaches(&target) {
                    break;
                }
            }
            if !page.reaches(&behind) {
                break;
            }
        }
        let cost = cells.cost();
        let mut page = lock_page();
        page.cost.blocks += cost.blocks;
        page.cost.blocks_cached += cost.blocks_cached;
        page.cost.bytes_read += cost.bytes_read;
        page.cost.tables += cost.tables;
        Ok(())
    }

    /// The start keys of the last rows in the selection, up to its limit, in reverse order.
    async fn rows_before(&self, selection: &Selection, partitions: &[PartitionId]) -> Result<ReplicaReply, Error> {
        let snapshot = &self.db.snapshot();
        let last_rows = async |partition: PartitionId| {
            let range = keys_of(self.placement.keyspace(), partition, &selection.from, &selection.until);
            let mut cells = self.db.iterate(range, Direction::Backward, snapshot)?;
            let mut rows = Vec::new();
            while rows.len() < selection.limit as usize
                && let Some((key, _)) = cells.next().await?
            {
                let row = Scopes::of(&key[PREFIX_BYTES..]).row;
                rows.push(key.slice(PREFIX_BYTES..PREFIX_BYTES + row));
                cells.seek(&key[..PREFIX_BYTES + row]);
            }
            Ok::<_, engine::Error>((rows, cells.cost()))
        };
        let mut rows: Vec<Bytes> = Vec::new();
        let mut cost = CellsCost { node: u32::from(self.node.0), ..CellsCost::default() };
        for some in partitions.chunks(CONCURRENT_PARTITIONS) {
            let mut reads = Vec::new();
            for partition in some {
                reads.push(Box::pin(last_rows(*partition)));
            }
            for found in together(reads).await {
                let (found, read) = found.map_err(|error| refusal::of_read(&error))?;
                cost.looked_at += found.len() as u64;
                rows.extend(found);
                cost.blocks += read.blocks;
                cost.blocks_cached += read.blocks_cached;
                cost.bytes_read += read.bytes_read;
                cost.tables += read.tables;
            }
        }
        rows.sort_unstable_by(|one, other| other.cmp(one));
        rows.truncate(selection.limit as usize);
        let rows = rows.into_iter().map(|key| ReplicaRow { key, row: Bytes::new() }).collect();
        Ok(ReplicaReply { rows, cells_cost: Some(Box::new(cost)), ..Default::default() })
    }

    /// Filters out of a page the cells dropped by retention, here or on another replica, so that repair does not treat them as missing.
    /// Also returns how many of them were written before the hybrid time `old`.
    pub(super) async fn leave_out_dropped(
        &self,
        partition: PartitionId,
        from: &Bytes,
        (now_micros, old): (u64, u64),
        mut page: ScanPage,
    ) -> Result<(ScanPage, u64), Error> {
        let Some(layout) = self.layout() else { return Ok((page, 0)) };
        let selection = Selection { from: from.clone(), ..Selection::default() };
        let mut picker = Picker::new(&selection, &layout, now_micros, false);
        for (key, _, stamp) in self.marks_around(partition, from).await? {
            picker.pick(&key, stamp, true);
        }
        let column = Scopes::of(from).column;
        if column > 0 && layout.counts(from) {
            // Count the newer versions that precede the page.
            let range = keys_of(self.placement.keyspace(), partition, &from[..column], from);
            let snapshot = self.db.snapshot();
            let before = self.db.iterate(range, Direction::Forward, &snapshot);
            let mut before = before.map_err(|error| refusal::of_read(&error))?;
            while let Some((key, entry)) = before.next().await.map_err(|error| refusal::of_read(&error))? {
                let row = self.decode(entry.value)?.row;
                picker.pick(&key[PREFIX_BYTES..], row.stamp, row.value.is_none());
                if picker.is_full() {
                    break;
                }
            }
        }
        let mut kept = Vec::with_capacity(page.entries.len());
        let mut dropped = 0;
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

    /// Creates the state for reclaiming a partition's permanently hidden cells; `None` if the keyspace is not wide.
    pub(crate) fn reclaimer(&self, partition: PartitionId) -> Option<Reclaimer<Sequence>> {
        let layout = self.layout()?;
        let floor = self.watermarks.of((self.placement.keyspace(), partition));
        let is_alone = self.placement.concerned(partition).len() == 1 && !self.placement.has_backlog(partition);
        // With a single replica, any write that it lacks was never acknowledged.
        let now_micros = self.gc_micros();
        let known = if is_alone { now_micros.saturating_sub(ON_ITS_WAY_MICROS) } else { 0 };
        let closed = floor.closed.max(Stamp::time_of_wall(known));
        let watermarks = (closed, self.watermarks.purged(floor, self.world.clock().now()));
        Some(Reclaimer::new(layout, now_micros, watermarks))
    }

    /// Reclaims one page of cells. Returns the start of the next page.
    pub(crate) async fn reclaim_page(
        &self,
        partition: PartitionId,
        reclaimer: &mut Reclaimer<Sequence>,
        from: &Bytes,
    ) -> Result<Option<Bytes>, Error> {
        let keyspace = self.placement.keyspace();
        let mut next = None;
        let mut bytes = 0;
        let is_small = self.world.buggify().fires_one_in(2, "retention looks at a few cells at a time");
        let bytes_most = if is_small { 1 << 8 } else { PAGE_BYTES };
        {
            // Hold the snapshot for one page only, so that it does not pin deleted data.
            let snapshot = self.db.snapshot();
            let range = keys_of(keyspace, partition, from, &[]);
            let options = IterateOptions { fill_cache: false, readahead_bytes: READAHEAD_BYTES };
            let cells = self.db.iterate_with(range, Direction::Forward, &snapshot, options);
            let mut cells = cells.map_err(|error| refusal::of_read(&error))?;
            while let Some((key, entry)) = cells.next().await.map_err(|error| refusal::of_read(&error))? {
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
            probe("cells: dropped cells are removed");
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
        let from = Bytes::new();
        let rows = BTreeMap::new();
        let rows_most = 2 + DELETIONS_MOST.usual();
        let mut page = Page {
            from,
            rows,
            limit: 2,
            rows_most,
            taken: 0,
            bytes: 0,
            omitted_bytes: None,
            complete_until: None,
            cost,
        };
        for key in ["c", "f", "b", "a"] {
            page.add(Bytes::from(key), Bytes::from_static(b"row"), true);
        }
        assert_eq!(page.rows.keys().collect::<Vec<_>>(), ["a", "b"]);
        assert_eq!((page.complete_until.as_deref(), page.bytes), (Some(&b"b\0"[..]), 8));
        assert!(!page.reaches(b"c"));
    }
}
