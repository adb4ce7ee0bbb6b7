//! Coordinates wide-column reads. A single row is read from its replicas, and a row range from all nodes that hold part of it. The
//! consistency level applies to each cell.
//!
//! ```text
//!   n1  13:05  13:00           latest 2 ─▶ merge both responses: a tombstone (†) on either deletes the cell
//!   n2  13:05† 13:00           latest 2 ─▶ 13:00, but 12:55 is missing: short read, retry with the whole column
//! ```
//!
//! A cell or tombstone that too few replicas hold is re-read individually, which writes it back. A reverse read first finds the rows and
//! then reads them forwards. If one row exceeds a page, its paging token points into that row.

mod gather;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use bytes::Bytes;
use stormglass_world::{AnyClusterWorld, Clock, Instant, Limit, World, probe};

use super::merge::{Answers, Behind, Merged, merge, stops};
use crate::cells::{Layout, Picked, Picker, Resume, Retention, Scopes, Selection};
use crate::context::{NodeContext, Operation, Outcome, Target};
use crate::coordinator::{Coordinator, Late, Through, Tried, wanted};
use crate::limits::MAX_SCAN_ROWS;
use crate::message::{CellsRequest, ReplicaRequest};
use crate::metrics::Metrics;
use crate::outcome::{Error, ErrorCode, Level, Reported};
use crate::replica::{Origin, PAGE_BYTES};
use crate::ring::{PartitionId, Placement};
use crate::rpc::together;
use crate::versioning::Row;
use crate::wire::{CellsCost, ReplicaCells, ReplicaPut, ReplicaRow};
use crate::world::NodeId;

/// Cells re-read concurrently.
const READ_AT_ONCE: Limit<usize> = Limit::new("cells read again concurrently", 16, 1);

/// Rows located per step of a reverse read.
const ROWS_BACK: Limit<usize> = Limit::new("rows in a step of a reverse read", 64, 1);

/// A page of cells for the client.
#[derive(Debug, Default)]
pub(crate) struct CellsFound {
    pub(crate) cells: Vec<(Bytes, Bytes)>,
    pub(crate) next: Option<Resume>,
    pub(crate) costs: BTreeMap<NodeId, CellsCost>,
}

/// The parameters of a read. Retention is evaluated at `now_micros`.
#[derive(Debug, Clone, Copy)]
struct Terms {
    level: Level,
    deadline: Instant,
    now_micros: u64,
    /// Whether only the keys of the cells are needed.
    omits_values: bool,
    /// Whether cells that too few replicas hold are read again.
    confirms: bool,
    /// Whether that read waits for a replica with the version that was seen. Otherwise its quorum may be one that lacks it.
    awaits_holders: bool,
}

/// The part of a selection that is read together.
#[derive(Debug, PartialEq)]
struct Section {
    /// `None` if it may span all partitions.
    partition: Option<PartitionId>,
    selection: Selection,
    /// The start of the next section, or its end in a reverse read.
    next: Option<Bytes>,
}

impl Section {
    fn first_of(placement: &Placement, layout: &Layout, selection: &Selection) -> Self {
        let mut selection = selection.clone();
        let mut next = None;
        let Selection { from, until, .. } = &selection;
        if selection.is_single_row() {
            return Self { partition: Some(placement.partition_of(from)), selection, next };
        }
        let row = Scopes::of(until).row;
        if selection.backwards && row > 0 && until.len() > row {
            // Finish the row in which the last page ended, then go on with the rows before it.
            let partition = Some(placement.partition_of(until));
            let next = Some(until.slice(..row));
            let from = until.clone();
            let until = next_row(until, row).into();
            return Self { partition, selection: Selection { from, until, backwards: false, ..selection }, next };
        }
        if !layout.is_ordered() {
            return Self { partition: None, selection, next };
        }
        let range = if selection.backwards { layout.range_before(until) } else { layout.range_of(from) };
        if selection.backwards {
            let start = range.checked_sub(1).map(|before| Bytes::from(layout.splits[before].clone()));
            if let Some(start) = start.filter(|start| start > from) {
                selection.from = start.clone();
                next = Some(start);
            }
        } else if let Some(end) = layout.splits.get(range).filter(|end| until.is_empty() || end.as_bytes() < until) {
            selection.until = Bytes::from(end.clone());
            next = Some(selection.until.clone());
        }
        Self { partition: Some(PartitionId(layout.partition_of_range(range, placement.partitions()))), selection, next }
    }

    fn partitions<'p>(&self, placement: &'p Placement) -> Box<dyn Iterator<Item = PartitionId> + Send + 'p> {
        match self.partition {
            Some(partition) => Box::new(std::iter::once(partition)),
            None => Box::new(placement.all()),
        }
    }
}

/// The first key after a row.
fn next_row(key: &[u8], row: usize) -> Vec<u8> {
    let mut next = key[..row].to_vec();
    next[row - 1] += 1;
    next
}

/// Reads a page of cells for a client.
pub(crate) async fn read_cells(context: &NodeContext, target: &Target, selection: &Selection) -> Outcome<CellsFound> {
    context.across_epochs(target, CellRead { context, selection }).await
}

struct CellRead<'r> {
    context: &'r NodeContext,
    selection: &'r Selection,
}

impl Operation for CellRead<'_> {
    type Output = CellsFound;

    async fn attempt(
        &mut self,
        coordinator: &Coordinator,
        level: Level,
        timeout: Duration,
    ) -> (Tried<CellsFound>, Option<Late>) {
        let tried = |result, newer_epoch| (Tried { completed: Reported::new(result, None), newer_epoch }, None);
        let deadline = coordinator.world().clock().now() + timeout;
        let coordinator = &*match self.context.with_current_retention(coordinator, deadline).await {
            Ok(current) => current,
            Err(failure) => return tried(Err(failure), None),
        };
        let world = coordinator.world();
        let placement = &**coordinator.placement();
        let node = coordinator.node();
        coordinator.refresh_clocks(deadline).await;
        let mut newer_epoch = None;
        let now_micros = coordinator.time_of_most().micros;
        let reader = CellReader { coordinator, world, placement, node };
        let terms = Terms { level, deadline, now_micros, omits_values: false, confirms: true, awaits_holders: false };
        let result = reader.cells_in_epoch(self.selection.clone().ordered(), terms, &mut newer_epoch).await;
        tried(result, newer_epoch)
    }
}

/// One attempt of a read, in the epoch of its coordinator.
struct CellReader<'c> {
    coordinator: &'c Coordinator,
    world: &'c AnyClusterWorld,
    placement: &'c Placement,
    node: NodeId,
}

impl CellReader<'_> {
    async fn cells_in_epoch(
        &self,
        mut selection: Selection,
        terms: Terms,
        newer_epoch: &mut Option<u64>,
    ) -> Result<CellsFound, Error> {
        let layout = self.coordinator.replica().layout().ok_or_else(|| {
            Error::invalid(ErrorCode::UnsupportedOperation, "cells need a keyspace created with `--kind wide`")
        })?;
        selection.check().map_err(Error::invalid_request)?;
        // A single row is always read forwards.
        selection.backwards &= !selection.is_single_row();
        let began = self.world.clock().now();
        let half = began + terms.deadline.saturating_since(began) / 2;
        let limit = selection.limit as usize;
        let mut found = CellsFound::default();
        let mut bytes = 0;
        loop {
            let section = Section::first_of(self.placement, &layout.layout, &selection);
            for partition in section.partitions(self.placement) {
                wanted(self.placement, self.placement.replicas(partition), terms.level, self.node)?;
            }
            let page = if section.selection.backwards {
                Box::pin(self.backwards(&section, &layout, terms, newer_epoch)).await?
            } else {
                self.forwards(&section, &layout, terms, newer_epoch).await?
            };
            bytes += page.cells.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>();
            found.cells.extend(page.cells);
            add_costs(&mut found.costs, page.costs);
            let next = page.next.or(section.next.map(|key| Resume { key, ..Resume::default() }));
            let Some(next) = next else { return Ok(found) };
            // A long range may be empty, so return a partial page before the timeout.
            if found.cells.len() >= limit || bytes >= PAGE_BYTES || self.world.clock().now() >= half {
                found.next = Some(next);
                return Ok(found);
            }
            selection = selection.after(next);
            selection.limit = (limit - found.cells.len()) as u32;
        }
    }

    async fn forwards(
        &self,
        section: &Section,
        layout: &Retention,
        terms: Terms,
        newer_epoch: &mut Option<u64>,
    ) -> Result<CellsFound, Error> {
        let mut found = self.forwards_from_token(section, layout, terms, newer_epoch).await?;
        if let Some(column) = section.selection.resumed_column(layout, &found.cells) {
            Box::pin(self.remove_evicted(&mut found, column, layout, terms, newer_epoch)).await?;
        }
        Ok(found)
    }

    /// Keeps only those cells of a resumed column that a read from its start finds too.
    ///
    /// A token counts the newer cells that an earlier quorum had. A replica with more of them may have reclaimed the next ones, so
    /// that evicted cells of a stale replica would take their place.
    async fn remove_evicted(
        &self,
        found: &mut CellsFound,
        column: Selection,
        layout: &Retention,
        terms: Terms,
        newer_epoch: &mut Option<u64>,
    ) -> Result<(), Error> {
        let terms = Terms { omits_values: true, ..terms };
        let unconfirmed = Terms { confirms: false, ..terms };
        if self.evicted(found, column.clone(), layout, unconfirmed, newer_epoch).await?.is_empty() {
            return Ok(());
        }
        // The newer cells must be on enough replicas, or those that they evict could return for the next reader.
        let evicted = self.evicted(found, column, layout, terms, newer_epoch).await?;
        if !evicted.is_empty() {
            probe("cells: a resumed column has evicted cells");
            tracing::debug!("left {} cells out of a page, because newer ones have evicted them", evicted.len());
            found.cells.retain(|(key, _)| !evicted.contains(key));
        }
        Ok(())
    }

    /// The keys of a page that are within `column`, and that a read of it does not find. Adds the cost of that read to the page.
    async fn evicted(
        &self,
        found: &mut CellsFound,
        column: Selection,
        layout: &Retention,
        terms: Terms,
        newer_epoch: &mut Option<u64>,
    ) -> Result<BTreeSet<Bytes>, Error> {
        let until = column.until.clone();
        let partition = Some(self.placement.partition_of(&column.from));
        let mut section = Section { partition, selection: column, next: None };
        let keys = found.cells.iter().map(|(key, _)| key.clone());
        let mut evicted: BTreeSet<Bytes> = keys.filter(|key| *key < until).collect();
        loop {
            let retained = self.forwards_from_token(&section, layout, terms, newer_epoch).await?;
            for (key, _) in &retained.cells {
                evicted.remove(key);
            }
            add_costs(&mut found.costs, retained.costs);
            let Some(next) = retained.next.filter(|next| next.key < until) else { return Ok(evicted) };
            section.selection = section.selection.after(next);
        }
    }

    async fn forwards_from_token(
        &self,
        section: &Section,
        layout: &Retention,
        mut terms: Terms,
        newer_epoch: &mut Option<u64>,
    ) -> Result<CellsFound, Error> {
        loop {
            let (found, has_vanished) = self.forwards_once(section, layout, terms, newer_epoch).await?;
            // Retry if a cell was deleted concurrently (an older one may now qualify) or a tombstone could not be confirmed.
            if !has_vanished {
                return Ok(found);
            }
            if self.world.clock().now() >= terms.deadline {
                let reason = "timed out because cells kept being deleted during the read; try again";
                return Err(Error::not_applied(ErrorCode::Timeout, reason));
            }
            // Pages and single cells may keep coming from different quorums, and the read would repeat itself until its deadline.
            // But the only holder may have fallen silent, and then the next page comes from the others.
            terms.awaits_holders = !terms.awaits_holders;
        }
    }

    /// One attempt. The flag is set if a selected cell has since been deleted or a tombstone is not on enough replicas.
    async fn forwards_once(
        &self,
        section: &Section,
        layout: &Retention,
        terms: Terms,
        newer_epoch: &mut Option<u64>,
    ) -> Result<(CellsFound, bool), Error> {
        let mut costs = BTreeMap::new();
        let mut whole = false;
        let Answers { cells: merged, next, behind, .. } = loop {
            let pages = self.gather_cells(section, whole, terms, newer_epoch).await?;
            add_costs(&mut costs, pages.iter().map(|(node, page)| (*node, page.cost)).collect());
            let picker = || Picker::new(&section.selection, layout, terms.now_micros, false);
            let through = Through { placement: self.placement, level: terms.level, node: self.node };
            let stops = if whole { BTreeMap::new() } else { stops(&pages, picker) };
            let answers = merge(through, &pages, &stops, picker(), section.selection.limit as usize);
            if whole || !answers.is_short {
                break answers;
            }
            whole = true;
        };
        if !terms.omits_values {
            self.bring_up_to_date(behind);
        }
        let mut cells = Vec::with_capacity(merged.len());
        let mut has_vanished = false;
        let merged = if terms.confirms { merged } else { merged.into_iter().filter_map(Merged::assume_held).collect() };
        let mut merged = merged.into_iter().peekable();
        while merged.peek().is_some() {
            // Each round may wait for a write-back, so only the cells that are read again count towards its size.
            let mut several = Vec::new();
            let mut differing = 0;
            while differing < READ_AT_ONCE.get()
                && let Some(cell) = merged.next()
            {
                differing += usize::from(!matches!(cell, Merged::Agreed(..)));
                several.push(cell);
            }
            let left = terms.deadline.saturating_since(self.world.clock().now());
            let left = if terms.awaits_holders { left / 2 } else { left };
            let read = several.iter().filter_map(|cell| match cell {
                Merged::Differs(key, seen) | Merged::Hides(key, seen) => {
                    let token = terms.awaits_holders.then_some(*seen);
                    Some(Box::pin(self.coordinator.get(key.clone(), terms.level, left, token)))
                }
                Merged::Agreed(..) => None,
            });
            let mut read = together(read.collect()).await.into_iter();
            for cell in several {
                let (key, hidden_by) = match cell {
                    Merged::Agreed(key, value) => {
                        cells.push((key, value));
                        continue;
                    }
                    Merged::Differs(key, _) => (key, None),
                    Merged::Hides(key, stamp) => (key, Some(stamp)),
                };
                let Some((read, late)) = read.next() else { continue };
                drop(late);
                *newer_epoch = (*newer_epoch).max(read.newer_epoch);
                let row = match read.completed.result {
                    Err(error) if terms.awaits_holders && error.code == ErrorCode::Timeout => {
                        return Ok((CellsFound::default(), true));
                    }
                    result => result?.map(|read| read.row),
                };
                if let Some(stamp) = hidden_by {
                    // This quorum may lack the tombstone, so the cells that it hides could reappear for the next reader.
                    has_vanished |= row.is_none_or(|row| row.stamp < stamp);
                } else {
                    let value = row.and_then(|row| row.value);
                    has_vanished |= value.is_none();
                    cells.extend(value.map(|value| (key, if terms.omits_values { Bytes::new() } else { value })));
                }
            }
        }
        Ok((CellsFound { cells, next, costs }, has_vanished))
    }

    /// Best-effort background read repair.
    fn bring_up_to_date(&self, behind: Vec<Behind>) {
        Metrics::add(&self.coordinator.metrics().read_repairs_late, behind.len() as u64);
        for Behind { key, row, nodes } in behind {
            let put = ReplicaPut { key, row, origin: Origin::Repair.to_wire() };
            self.coordinator.send_repair(&nodes, &ReplicaRequest::Put(put));
        }
    }

    /// Fills a page, continuing if replicas end their pages early after skipping many unselected cells.
    async fn forwards_on(
        &self,
        mut section: Section,
        layout: &Retention,
        terms: Terms,
        newer_epoch: &mut Option<u64>,
    ) -> Result<CellsFound, Error> {
        let mut all = CellsFound::default();
        let mut bytes = 0;
        loop {
            let found = self.forwards(&section, layout, terms, newer_epoch).await?;
            bytes += found.cells.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>();
            all.cells.extend(found.cells);
            add_costs(&mut all.costs, found.costs);
            let left = MAX_SCAN_ROWS.saturating_sub(all.cells.len());
            match found.next {
                Some(next) if left > 0 && bytes < PAGE_BYTES => {
                    section.selection = Selection { limit: left as u32, ..section.selection.after(next) };
                }
                next => return Ok(CellsFound { next, ..all }),
            }
        }
    }

    /// Reads the last rows of a section in reverse row order. Cells within a row stay in forward order.
    async fn backwards(
        &self,
        section: &Section,
        layout: &Retention,
        terms: Terms,
        newer_epoch: &mut Option<u64>,
    ) -> Result<CellsFound, Error> {
        let Selection { from, until, limit, .. } = &section.selection;
        let count = ROWS_BACK.get().min(*limit as usize);
        let ask = Selection { limit: count as u32, ..section.selection.clone() };
        let ask = Section { partition: section.partition, selection: ask, next: None };
        let pages = self.gather_cells(&ask, false, terms, newer_epoch).await?;
        let mut costs = BTreeMap::new();
        add_costs(&mut costs, pages.iter().map(|(node, page)| (*node, page.cost)).collect());
        // A replica that returned a full page may have more rows before it.
        let told = pages.values().filter(|page| page.rows.len() >= count);
        let told_from = told.filter_map(|page| page.rows.keys().next()).max();
        let known_from = told_from.unwrap_or(from).clone();
        let has_more = told_from.is_some();
        let mut rows: Vec<Bytes> = pages.values().flat_map(|page| page.rows.keys().cloned()).collect();
        rows.retain(|row| *row >= known_from);
        rows.sort_unstable_by(|one, other| other.cmp(one));
        rows.dedup();
        let limit = *limit as usize;
        let mut cells: Vec<(Bytes, Bytes)> = Vec::new();
        let mut bytes = 0;
        let mut reached = until.clone();
        let mut rows_read = 0;
        // Rows that do not fit the page would be read in vain, so the first one shows how many will.
        let mut step = rows.len().min(1);
        while step > 0 {
            let start = rows[rows_read + step - 1].clone();
            let forwards = Selection {
                from: start.clone(),
                until: reached.clone(),
                backwards: false,
                limit: MAX_SCAN_ROWS as u32,
                ..section.selection.clone()
            };
            let forwards = Section { partition: section.partition, selection: forwards, next: None };
            let found = self.forwards_on(forwards, layout, terms, newer_epoch).await?;
            add_costs(&mut costs, found.costs);
            let may_split = rows.len() == 1;
            if found.next.is_some()
                || (may_split && self.world.buggify().fires_one_in(2, "a reverse page ends within a row"))
            {
                if step == 1 {
                    return Ok(CellsFound { cells, next: Some(resume_within(&start)), costs });
                }
                step = (step / 4).max(1);
                continue;
            }
            let row_of = |cell: &(Bytes, Bytes)| cell.0.slice(..Scopes::of(&cell.0).row);
            for row in found.cells.chunk_by(|one, other| row_of(one) == row_of(other)).rev() {
                if let Some(last) = cells.last().filter(|_| cells.len() + row.len() > limit) {
                    // The page ends with the previous row.
                    let next = Some(Resume { key: row_of(last), ..Resume::default() });
                    return Ok(CellsFound { cells, next, costs });
                }
                bytes += row.iter().map(|(key, value)| key.len() + value.len()).sum::<usize>();
                cells.extend_from_slice(row);
            }
            reached = start;
            rows_read += step;
            let by_cells = limit.saturating_sub(cells.len()) * rows_read / cells.len().max(1);
            let by_bytes = PAGE_BYTES.saturating_sub(bytes) * rows_read / bytes.max(1);
            step = (rows.len() - rows_read).min(by_cells).min(by_bytes);
        }
        let next = (has_more || rows_read < rows.len()).then(|| Resume { key: reached, ..Resume::default() });
        Ok(CellsFound { cells, next, costs })
    }
}

/// The token that makes a reverse read page through a row.
fn resume_within(row: &[u8]) -> Resume {
    Resume { key: [row, &[0]].concat().into(), ..Resume::default() }
}

/// Reads a selection from the local replica only, as keys and stored rows.
pub(crate) async fn read_local(coordinator: &Coordinator, selection: &Selection) -> Result<Vec<(Bytes, Row)>, String> {
    let layout = coordinator.replica().layout().ok_or("not a wide-column keyspace")?;
    let now_micros = coordinator.time_of_most().micros;
    let mut picker = Picker::new(selection, &layout, now_micros, false);
    let mut cells = Vec::new();
    let mut page = selection.clone();
    loop {
        let read = ReplicaCells { selection: Some(page.clone()), partition: None, now_micros, whole: false };
        let ask = CellsRequest { read, omits_values: false };
        let held = coordinator.replica().cells(ask).await.map_err(|refusal| refusal.message)?;
        for ReplicaRow { key, row } in held.rows {
            let row = Row::decode(row).map_err(|error| error.to_string())?;
            if picker.pick(&key, row.stamp, row.value.is_none()) == Picked::Taken {
                cells.push((key, row));
            }
        }
        let key = held.complete_until;
        if key.is_empty() || cells.len() >= selection.limit as usize {
            return Ok(cells);
        }
        let (newer, taken) = picker.counted_before(&key);
        page = page.after(Resume { key, newer, taken });
    }
}

fn add_costs(costs: &mut BTreeMap<NodeId, CellsCost>, more: BTreeMap<NodeId, CellsCost>) {
    for (node, cost) in more {
        costs.entry(node).and_modify(|before| *before = before.and(cost)).or_insert(cost);
    }
}

#[cfg(test)]
#[path = "read_tests.rs"]
mod tests;
