//! One replica's page of a scan: the rows of all its partitions, merged in user key order, including tombstones.
//!
//! ```text
//!   partition 3   a    f k          the partition that is furthest behind gives its next row, until all are beyond the page
//!   partition 7     c  g   q        cut at `limit`; every row before `complete_until` is in the page
//! ```

use std::collections::BTreeMap;
use std::ops::Bound;

use bytes::Bytes;
use engine::world::World;
use engine::{Direction, Iter, ScanLimits, ScanPage, Snapshot};
use stormglass_world::AnyWorld;

use super::keys::PREFIX_BYTES;
use super::{Refusal, Replica, keys_of};
use crate::message::ScanRequest;
use crate::order::Order;
use crate::replica_set::Request;

/// Bytes after which a page ends early, so that it fits a frame.
pub(crate) const PAGE_BYTES: usize = 4 * 1024 * 1024;

/// A page of rows in the order of its scan.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ReplicaPage {
    /// User keys with encoded rows.
    pub(crate) rows: Vec<(Bytes, Bytes)>,
    /// The boundary up to which every row is in the page; `None` when the page reaches the end of the range.
    pub(crate) complete_until: Option<Bytes>,
    /// The positions of rows that do not count as this replica's vote, because another value may still be chosen.
    pub(crate) undecided: Vec<u32>,
}

impl Replica {
    /// Fails if this disk cannot serve reads yet.
    pub(crate) fn answers_reads(&self) -> Result<(), Refusal> {
        // A disk is rebuilt as a whole, so checking one partition is enough.
        self.placement.held_by(self.node).next().map_or(Ok(()), |first| self.admit(first, Request::Read))
    }

    /// Fails if the limit is invalid or the disk cannot serve reads.
    pub(super) fn check_page(&self, limit: usize) -> Result<(), Refusal> {
        if limit == 0 || limit > crate::limits::MAX_SCAN_ROWS {
            let most = crate::limits::MAX_SCAN_ROWS;
            return Err(Refusal::definite(format!("invalid page size {limit}: expected 1 to {most} rows")));
        }
        self.answers_reads()
    }

    /// The byte limit of the next page.
    pub(super) fn page_bytes(&self) -> usize {
        let is_small = self.world.buggify().fires_one_in(4, "a page of a scan ends after a few rows");
        if is_small { 1 << 9 } else { PAGE_BYTES }
    }

    /// One page of a range of keys.
    pub(crate) async fn scan(&self, request: &ScanRequest, reply_bytes_max: usize) -> Result<ReplicaPage, Refusal> {
        let ScanRequest { from, until, order, .. } = request;
        let limit = request.limit as usize;
        self.check_page(limit)?;
        // Enough to show that the page exceeds what may be returned.
        let read_bytes = self.page_bytes().min(reply_bytes_max.saturating_mul(2));
        let mut page = Merged::new(limit, read_bytes, *order);
        let snapshot = self.db.snapshot();
        let is_held = |partition: &_| self.placement.replicas(*partition).contains(&self.node);
        let held = self.placement.of_range(from, until).filter(is_held);
        let direction = if *order == Order::Ascending { Direction::Forward } else { Direction::Backward };
        let mut cursors = Cursors::default();
        for partition in held {
            let (from, until) = order.up_to((from.clone(), until.clone()), page.complete_until());
            let keys = keys_of(self.placement.keyspace(), partition, &from, &until);
            let rows = self.db.iterate(keys, direction, &snapshot).map_err(|error| Refusal::of_read(&error))?;
            cursors.advance(Box::new(rows), &mut page).await?;
        }
        while let Some(rows) = cursors.take_nearest(*order) {
            cursors.advance(rows, &mut page).await?;
        }
        let mut page = page.into_page();
        if request.is_linearizable {
            for (place, (key, row)) in page.rows.iter().enumerate() {
                if !self.is_vote_at(key, &self.decode(row.clone())?, &snapshot).await? {
                    page.undecided.push(place as u32);
                }
            }
        }
        Ok(page)
    }

    /// Like the engine's scan, in either order. `next` is the first key that was left out.
    pub(super) async fn read_entries(
        &self,
        range: (Bound<Bytes>, Bound<Bytes>),
        limits: ScanLimits,
        order: Order,
        snapshot: &Snapshot,
    ) -> Result<ScanPage, Refusal> {
        let unreadable = |error| Refusal::of_read(&error);
        if order == Order::Ascending {
            return self.db.scan(range, limits, snapshot).await.map_err(unreadable);
        }
        let mut entries = self.db.iterate(range, Direction::Backward, snapshot).map_err(unreadable)?;
        let mut page = ScanPage::default();
        let mut bytes = 0;
        while let Some((key, entry)) = entries.next().await.map_err(unreadable)? {
            if page.entries.len() >= limits.entries || bytes >= limits.bytes {
                page.next = Some(key);
                break;
            }
            bytes += key.len() + entry.value.len();
            page.entries.push((key, entry));
        }
        Ok(page)
    }
}

/// The partitions that may have further rows for a page, by the last row that each has given.
#[derive(Default)]
struct Cursors(BTreeMap<Bytes, Box<Iter<AnyWorld>>>);

impl Cursors {
    /// Adds a partition's next row to the page, and closes the partitions that are then beyond its end.
    async fn advance(&mut self, mut rows: Box<Iter<AnyWorld>>, page: &mut Merged) -> Result<(), Refusal> {
        let Some((key, entry)) = rows.next().await.map_err(|error| Refusal::of_read(&error))? else { return Ok(()) };
        let key = key.slice(PREFIX_BYTES..);
        page.add(key.clone(), entry.value);
        self.0.insert(key, rows);
        while let Some(end) = page.complete_until()
            && let Some(furthest) =
                if page.order == Order::Ascending { self.0.last_entry() } else { self.0.first_entry() }
            && !page.order.reaches(end, furthest.key())
        {
            furthest.remove();
        }
        Ok(())
    }

    fn take_nearest(&mut self, order: Order) -> Option<Box<Iter<AnyWorld>>> {
        let nearest = if order == Order::Ascending { self.0.pop_first() } else { self.0.pop_last() };
        nearest.map(|(_, rows)| rows)
    }
}

/// The first rows of all partitions that were read so far.
pub(super) struct Merged {
    limit: usize,
    bytes_most: usize,
    order: Order,
    rows: BTreeMap<Bytes, Bytes>,
    bytes: usize,
    complete_until: Option<Bytes>,
}

impl Merged {
    pub(super) fn new(limit: usize, bytes_most: usize, order: Order) -> Self {
        Self { limit, bytes_most, order, rows: BTreeMap::new(), bytes: 0, complete_until: None }
    }

    pub(super) fn complete_until(&self) -> Option<&Bytes> {
        self.complete_until.as_ref()
    }

    pub(super) fn into_page(self) -> ReplicaPage {
        let Self { rows, complete_until, order, .. } = self;
        ReplicaPage { rows: order.arrange(rows), complete_until, undecided: Vec::new() }
    }

    pub(super) fn add(&mut self, key: Bytes, row: Bytes) {
        if self.complete_until.as_ref().is_some_and(|end| !self.order.reaches(end, &key)) {
            return;
        }
        self.bytes += key.len() + row.len();
        self.rows.insert(key, row);
        while self.rows.len() > self.limit || (self.bytes > self.bytes_most && self.rows.len() > 1) {
            let last =
                if self.order == Order::Ascending { self.rows.last_key_value() } else { self.rows.first_key_value() };
            let Some((last, _)) = last else { return };
            self.cut_before(&last.clone());
        }
    }

    /// Leaves this position, and all later ones, to the next page.
    pub(super) fn cut_before(&mut self, position: &Bytes) {
        if self.complete_until.as_ref().is_none_or(|end| self.order.reaches(end, position)) {
            let boundary = self.order.boundary_before(position);
            let mut beyond = self.rows.split_off(&boundary);
            if self.order == Order::Descending {
                std::mem::swap(&mut beyond, &mut self.rows);
            }
            self.bytes -= beyond.iter().map(|(key, row)| key.len() + row.len()).sum::<usize>();
            self.complete_until = Some(boundary);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_never_holds_more_rows_than_it_may_and_reaches_as_far_as_it_is_whole() {
        let mut page = Merged::new(2, PAGE_BYTES, Order::Ascending);
        let keys =
            |page: &Merged| page.rows.keys().map(|key| String::from_utf8_lossy(key).into_owned()).collect::<String>();
        for (key, expected) in [("k", "k"), ("f", "fk"), ("q", "fk"), ("c", "cf"), ("g", "cf")] {
            page.add(Bytes::from_static(key.as_bytes()), Bytes::from_static(b"row"));
            assert_eq!(keys(&page), expected, "after {key}");
        }
        assert_eq!(page.complete_until.as_deref(), Some(&b"g"[..]));
        page.cut_before(&Bytes::from_static(b"d"));
        assert_eq!((keys(&page).as_str(), page.bytes), ("c", 4));
        let mut large = Merged::new(9, PAGE_BYTES, Order::Ascending);
        for key in [&b"a"[..], b"b", b"c"] {
            large.add(Bytes::copy_from_slice(key), Bytes::from(vec![0; PAGE_BYTES]));
        }
        assert_eq!((large.rows.len(), large.complete_until.as_deref()), (1, Some(&b"b"[..])));
    }
}
