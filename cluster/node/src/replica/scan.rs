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

use super::keys::PREFIX_BYTES;
use super::scan_gaps::Gap;
use super::{Replica, keys_of};
use crate::flow::refusal;
use crate::message::{KeyRange, ScanRequest};
use crate::order::Order;
use crate::outcome::Error;
use crate::replica_set::Request;
use crate::ring::PartitionId;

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
    pub(crate) fn answers_reads(&self) -> Result<(), Error> {
        // A disk is rebuilt as a whole, so checking one partition is enough.
        self.placement.held_by(self.node).next().map_or(Ok(()), |first| self.admit(first, Request::Read))
    }

    /// Fails if the limit is invalid or the disk cannot serve reads.
    pub(super) fn check_page(&self, limit: usize) -> Result<(), Error> {
        if limit == 0 || limit > crate::limits::MAX_SCAN_ROWS {
            let most = crate::limits::MAX_SCAN_ROWS;
            return Err(refusal::unavailable(format!("invalid page size {limit}: expected 1 to {most} rows")));
        }
        self.answers_reads()
    }

    /// The byte limit of the next page.
    pub(super) fn page_bytes(&self) -> usize {
        let is_small = self.world.buggify().fires_one_in(4, "a page of a scan ends after a few rows");
        if is_small { 1 << 9 } else { PAGE_BYTES }
    }

    /// One page of a range of keys.
    pub(crate) async fn scan(&self, request: &ScanRequest, reply_bytes_max: usize) -> Result<ReplicaPage, Error> {
        let limit = request.limit as usize;
        self.check_page(limit)?;
        // Enough to show that the page exceeds what may be returned.
        let read_bytes = self.page_bytes().min(reply_bytes_max.saturating_mul(2));
        let page = Merged::new(limit, read_bytes, request.order);
        let snapshot = self.db.snapshot();
        let range = KeyRange { from: request.from.clone(), until: request.until.clone() };
        let gaps = self.flow.row_sizes.are_large(self.placement.keyspace()).then(BTreeMap::new);
        let merge = PartitionMerge { replica: self, snapshot: &snapshot, range, page, cursors: BTreeMap::new(), gaps };
        let mut page = merge.run().await?;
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
    ) -> Result<ScanPage, Error> {
        let unreadable = |error| refusal::of_read(&error);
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

type Rows = Box<Iter>;

/// Fills a page from the partitions of a range.
struct PartitionMerge<'a> {
    replica: &'a Replica,
    snapshot: &'a Snapshot,
    range: KeyRange,
    page: Merged,
    /// The partitions that may have further rows for the page, by the last row that each has given. One without an iterator has given
    /// none, and this is its first.
    cursors: BTreeMap<Bytes, (PartitionId, Option<Rows>)>,
    /// What lies before the last row that was read in each partition. Only kept if rows are large.
    gaps: Option<BTreeMap<PartitionId, Gap>>,
}

impl PartitionMerge<'_> {
    async fn run(mut self) -> Result<ReplicaPage, Error> {
        let replica = self.replica;
        let order = self.page.order;
        let partitions = replica.placement.of_range(&self.range.from, &self.range.until);
        for partition in partitions.filter(|partition| replica.holds(*partition)) {
            let mut known = None;
            if self.gaps.is_some() {
                known = replica.known_gap(partition, (&self.range, order), self.snapshot).await?;
            }
            match known.map(|gap| gap.next) {
                Some(Some(first)) => self.keep(first, partition, None),
                Some(None) => {}
                None => self.advance(partition, None, self.open(partition, None)?).await?,
            }
        }
        while let Some((key, (partition, rows))) =
            if order == Order::Ascending { self.cursors.pop_first() } else { self.cursors.pop_last() }
        {
            match rows {
                Some(rows) => self.advance(partition, Some(key), rows).await?,
                None => self.advance(partition, None, self.open(partition, Some(&key))?).await?,
            }
        }
        self.gaps.into_iter().for_each(|gaps| replica.remember_gaps(gaps, order));
        Ok(self.page.into_page())
    }

    /// Adds a partition's next row to the page. `last_key` is that of the row that `rows` gave before.
    async fn advance(&mut self, partition: PartitionId, last_key: Option<Bytes>, mut rows: Rows) -> Result<(), Error> {
        let order = self.page.order;
        let next = rows.next().await.map_err(|error| refusal::of_read(&error))?;
        let next = next.map(|(key, entry)| (key.slice(PREFIX_BYTES..), entry.value));
        if let Some(gaps) = &mut self.gaps {
            let keys = (last_key.as_ref(), next.as_ref().map(|(key, _)| key));
            gaps.insert(partition, Gap::between(keys, (&self.range, order), self.snapshot.sequence()));
        }
        if let Some((key, row)) = next {
            self.page.add(key.clone(), row);
            self.keep(key, partition, Some(rows));
        }
        Ok(())
    }

    /// A seek to the `first` row, if that is known, need not read the block of the row before.
    fn open(&self, partition: PartitionId, first: Option<&Bytes>) -> Result<Rows, Error> {
        let order = self.page.order;
        // The first row beyond the page is read in any case, and a gap must know its key.
        let end = self.page.complete_until().filter(|_| self.gaps.is_none());
        let start = first.map(|first| order.boundary_before(first)).unwrap_or_default();
        let (from, until) = order.up_to(order.beyond((self.range.from.clone(), self.range.until.clone()), start), end);
        let keys = keys_of(self.replica.placement.keyspace(), partition, &from, &until);
        let direction = if order == Order::Ascending { Direction::Forward } else { Direction::Backward };
        self.replica.db.iterate(keys, direction, self.snapshot).map(Box::new).map_err(|error| refusal::of_read(&error))
    }

    /// Adds a cursor, and closes those that are beyond the end of the page.
    fn keep(&mut self, key: Bytes, partition: PartitionId, rows: Option<Rows>) {
        let order = self.page.order;
        self.cursors.insert(key, (partition, rows));
        while let Some(end) = self.page.complete_until()
            && let Some(furthest) =
                if order == Order::Ascending { self.cursors.last_entry() } else { self.cursors.first_entry() }
            && !order.reaches(end, furthest.key())
        {
            furthest.remove();
        }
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
