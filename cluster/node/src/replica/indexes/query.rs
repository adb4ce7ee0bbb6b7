//! Reads a page of an index query from this replica's local index.
//!
//! ```text
//!   partition 3   London/ada  London/eve        the entries of all partitions, merged and cut at `limit`
//!   partition 7   London/bob  London/zoe   ─▶   ada bob eve ─▶ their rows, from the same snapshot
//! ```
//!
//! An entry is normally the position of its document. The exceptions (`Query::is_displaced`) are placed by reading their documents.

use std::ops::Bound;

use bytes::Bytes;
use engine::{ScanLimits, Snapshot};

use super::{AGENDA, Stage, prefix};
use crate::documents::{Query, key_of};
use crate::flow::refusal;
use crate::message::{IndexRange, KeyRange, ScanRequest};
use crate::order::Order;
use crate::outcome::Error;
use crate::replica::scan::{Merged, ReplicaPage};
use crate::replica::{Replica, engine_key};
use crate::versioning::ReadRow;

/// The summaries and displaced documents that one page may read, in bytes.
const EXAMINED_BYTES_MAX: usize = 256 << 20;

/// What an entry outside the wanted keys counts for.
const OTHER_KEY_BYTES: usize = 2 << 10;

/// The search for the positions of one page.
struct Search<'a> {
    query: &'a Query,
    snapshot: &'a Snapshot,
    /// The half-open range of the positions wanted. An empty end is none.
    wanted: (Bytes, Bytes),
    /// The keys of the rows wanted.
    keys: KeyRange,
    order: Order,
    limits: ScanLimits,
    found: Merged,
    examined_bytes: usize,
}

impl Replica {
    /// One page of the documents that this index finds.
    pub(crate) async fn scan_index(
        &self,
        range: &IndexRange,
        request: &ScanRequest,
        reply_bytes_max: usize,
    ) -> Result<ReplicaPage, Error> {
        let limit = request.limit as usize;
        let order = request.order;
        self.check_page(limit)?;
        if range.id == AGENDA {
            return self.scan_agenda(request).await;
        }
        let keyspace = self.placement.keyspace();
        let snapshot = self.db.snapshot();
        // Use the same snapshot: an index is incomplete before it is built and after it is dropped.
        let catalogue = self.catalogue_at(&snapshot).await?;
        let not_yet = || {
            refusal::unavailable(
                "the index is still being built on this replica; try again later, or lower the consistency level",
            )
        };
        let IndexRange { id, bounds, in_value_order, keys } = range.clone();
        let keys = keys.unwrap_or_default();
        let index = catalogue.indexes.into_iter().find(|index| index.id == id && index.stage == Stage::Built);
        let query =
            Query::of(self.model.value_format(), index.ok_or_else(not_yet)?.on, bounds).in_value_order(in_value_order);
        self.index_usage.note_page(id);
        let page_bytes = self.page_bytes();
        let limits = ScanLimits { entries: limit, bytes: page_bytes };
        let found = Merged::new(limit, page_bytes, order);
        let wanted = (request.from.clone(), request.until.clone());
        let partitions = self.placement.of_range(&keys.from, &keys.until);
        let mut search =
            Search { query: &query, snapshot: &snapshot, wanted, keys, order, limits, found, examined_bytes: 0 };
        for partition in partitions.filter(|partition| self.holds(*partition)) {
            for part in 0..Query::PARTS {
                self.search(&prefix(keyspace, partition, id), part, &mut search).await?;
            }
        }
        let mut page = search.found.into_page();
        let mut rows = Vec::new();
        let mut bytes = 0;
        for (entry, _) in std::mem::take(&mut page.rows) {
            let Some((key, row)) = self.row_of_entry(&entry, &snapshot).await? else { continue };
            // The document may also have an entry for another of its values.
            if !row.images().any(|document| query.finds(&entry, document)) {
                continue;
            }
            bytes += entry.len() + row.stored.len();
            if bytes > page_bytes.min(reply_bytes_max.saturating_mul(2)) && !rows.is_empty() {
                page.complete_until = Some(order.boundary_before(&entry));
                break;
            }
            if !self.is_vote_at(&key, &row, &snapshot).await? {
                page.undecided.push(rows.len() as u32);
            }
            rows.push((entry, row.stored));
        }
        Ok(ReplicaPage { rows, ..page })
    }

    /// Adds the positions from one range of entries in one partition. No position is before its entry.
    async fn search(&self, prefix: &Bytes, part: usize, search: &mut Search<'_>) -> Result<(), Error> {
        let order = search.order;
        let mut resume = Bytes::new();
        loop {
            let (from, until) = order.up_to(search.wanted.clone(), search.found.complete_until());
            let entries = Order::Ascending.up_to(search.query.ranges(&from)[part].clone(), Some(&until));
            let (first, until) = order.beyond(entries, resume);
            if first >= until {
                return Ok(());
            }
            let [start, end] = [&first, &until].map(|entry| Bytes::from([prefix, &entry[..]].concat()));
            let range = (Bound::Included(start), Bound::Excluded(end));
            let page = self.read_entries(range, search.limits, order, search.snapshot).await?;
            let mut has_excluded = false;
            for (key, summary) in page.entries {
                let entry = key.slice(prefix.len()..);
                let is_other_key = key_of(&entry).is_some_and(|key| !search.keys.contains(&key));
                search.examined_bytes += if is_other_key { OTHER_KEY_BYTES } else { summary.value.len() };
                if !is_other_key && search.query.may_match(&summary.value) {
                    self.add_position(entry, search).await?;
                } else {
                    has_excluded = true;
                }
            }
            let Some(next) = page.next.map(|next| next.slice(prefix.len()..)) else { return Ok(()) };
            let has_room = search.examined_bytes <= EXAMINED_BYTES_MAX;
            // A page cannot end among displaced entries, because any of them may hold the next document.
            if !(search.query.is_displaced(&next) || (has_excluded && has_room)) {
                search.found.cut_before(&next);
                return Ok(());
            }
            resume = order.boundary_before(&next);
        }
    }

    async fn add_position(&self, entry: Bytes, search: &mut Search<'_>) -> Result<(), Error> {
        let mut positions = vec![entry.clone()];
        if search.query.is_displaced(&entry) {
            let Some((key, row)) = self.row_of_entry(&entry, search.snapshot).await? else { return Ok(()) };
            search.examined_bytes += row.stored.len();
            if search.examined_bytes > EXAMINED_BYTES_MAX {
                return Err(refusal::unavailable(format!(
                    "the range needs over {} MiB of documents sorted, whose indexed values are long and begin alike, \
                     or are very many; query single values, or index another field",
                    EXAMINED_BYTES_MAX >> 20
                )));
            }
            positions = row.images().filter_map(|document| search.query.place(&key, document)).collect();
        }
        let (from, until) = &search.wanted;
        for position in positions.into_iter().filter(|it| it >= from && (until.is_empty() || it < until)) {
            search.found.add(position, Bytes::new());
        }
        Ok(())
    }

    /// The key and row that an entry or position refers to.
    async fn row_of_entry(&self, entry: &Bytes, snapshot: &Snapshot) -> Result<Option<(Bytes, ReadRow)>, Error> {
        let malformed = || refusal::corrupt("corrupt index entry");
        let key = key_of(entry).ok_or_else(malformed)?;
        let row_key = engine_key(self.placement.keyspace(), self.placement.partition_of(&key), &key);
        let row = self.db.get_at(&row_key, snapshot).await.map_err(|error| refusal::of_read(&error))?;
        row.map(|row| Ok((key, self.decode(row.value)?))).transpose()
    }
}
