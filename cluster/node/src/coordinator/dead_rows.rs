//! Takes a scan past the tombstones at its start, as at the head of a queue.
//!
//! ```text
//!   first scan   † † † † † † a      pages grow until one has a row; the coordinator remembers the run of tombstones, with its digest
//!   later scans  ───────────▶ a      replicas skip the run, and report their digest of it; if one differs, the scan starts again
//! ```
//!
//! A run has only tombstones on which enough replicas agreed. Equal digests say that a quorum still holds exactly those, which is what
//! comparing them again would find. "No live row" would not do: a new tombstone on one replica must be written back before it counts.

#[cfg(test)]
mod explore;

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use stormglass_world::{Clock, Instant, Limit, World, probe};

use super::scan::{Listed, Listing, Merged, NodePage, Registers};
use super::{Coordinator, Level};
use crate::limits::MAX_SCAN_ROWS;
use crate::metrics::Metrics;
use crate::order::Order;
use crate::outcome::{Error, ErrorCode};
use crate::replica::row_digest;
use crate::ring::{PartitionId, Placement};
use crate::versioning::Stamp;
use crate::world::NodeId;

/// After a page without a live row, the coordinator reads one that is this many times larger.
const PAGE_GROWTH: usize = 4;
/// A shorter run is compared each time.
pub(crate) const RUN_ROWS_MIN: Limit<usize> = Limit::new("tombstones before a scan skips them", 32, 1);
/// A replica that has no digest reads the whole run within one request.
const RUN_ROWS_MAX: usize = 250_000;
/// A younger tombstone may still be on its way to a replica, or be written again, which would void the whole run.
const SETTLED_MILLIS: Limit<u64> = Limit::new("milliseconds before a tombstone may be skipped", 1_000, 1);
/// All runs are forgotten beyond this many.
const RUNS_MAX: usize = 256;

/// A keyspace id, an epoch, and the level, the order and the start of a scan.
type ScanStart = (u32, u64, u32, Order, Bytes);

#[derive(Default)]
pub(super) struct DeadRuns(Mutex<BTreeMap<ScanStart, DeadRun>>);

/// The tombstones with which a scan starts.
#[derive(Clone, Default)]
pub(super) struct DeadRun {
    order: Order,
    /// The boundary after the last of them.
    end: Bytes,
    rows: usize,
    digests: BTreeMap<PartitionId, u64>,
    /// Whether this scan has met nothing else yet.
    is_open: bool,
    is_outdated: bool,
}

impl DeadRuns {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<ScanStart, DeadRun>> {
        self.0.lock()
    }
}

impl DeadRun {
    /// The listing that skips it; `None` if that would leave no keys.
    fn skipped_by(&self, listing: &Listing) -> Option<Listing> {
        let skipped_from = Some(self.order.start((&listing.from, &listing.until)).clone());
        let (from, until) = self.order.beyond((listing.from.clone(), listing.until.clone()), self.end.clone());
        let limit = listing.limit.saturating_add(PAGE_GROWTH).min(MAX_SCAN_ROWS);
        (until.is_empty() || from < until).then(|| Listing { from, until, limit, skipped_from, ..listing.clone() })
    }

    /// Fails unless every node holds exactly its rows.
    pub(super) fn check(&mut self, placement: &Placement, pages: &BTreeMap<NodeId, NodePage>) -> Result<(), Error> {
        let expected = |node| {
            let held = self.digests.iter().filter(|(partition, _)| placement.replicas(**partition).contains(node));
            held.fold(0, |all, (_, digest)| all ^ digest)
        };
        if pages.iter().all(|(node, page)| page.skipped_digest == Some(expected(node))) {
            return Ok(());
        }
        self.is_outdated = true;
        Err(Error::not_applied(ErrorCode::Unavailable, "the skipped rows have changed"))
    }
}

impl Coordinator {
    pub(super) async fn scan_past_dead_rows(
        &self,
        (listing, registers): (&Listing, &dyn Registers),
        (level, timeout): (Level, Duration),
        newer_epoch: &mut Option<u64>,
    ) -> Result<Listed, Error> {
        let clock = self.world.clock();
        let started = clock.now();
        let placement = &self.placement;
        let order = listing.order;
        let is_plain = listing.by.is_none() && !listing.rewrites && !placement.is_moving();
        let new = DeadRun { order, is_open: is_plain, ..DeadRun::default() };
        let start = order.start((&listing.from, &listing.until));
        let id = (placement.keyspace(), placement.epoch(), level.to_wire(), order, Bytes::copy_from_slice(start));
        let known = self.dead_runs.lock().get(&id).filter(|_| new.is_open).cloned();
        let mut skipping = known.as_ref().and_then(|run| run.skipped_by(listing));
        let mut dead = DeadRun { is_open: new.is_open, ..known.filter(|_| skipping.is_some()).unwrap_or(new.clone()) };
        let skipped_rows = dead.rows;
        let mut page = loop {
            let terms = (level, (started + timeout).saturating_since(clock.now()));
            let first = skipping.as_ref().unwrap_or(listing);
            let page = self.scan_in_epoch((first, registers), (listing.limit, &mut dead), terms, newer_epoch).await;
            if page.is_err() && skipping.is_some() {
                self.dead_runs.lock().remove(&id);
            }
            if !dead.is_outdated {
                break page?;
            }
            probe("scan: skipped tombstones have changed");
            skipping = None;
            dead = new.clone();
        };
        if skipping.is_some() {
            probe("scan: tombstones are skipped by their digest");
            Metrics::add(&self.metrics.tombstones_skipped, skipped_rows as u64);
        }
        if page.rows.is_empty() {
            page = Box::pin(self.skip_dead_rows((listing, registers), (page, &mut dead), level, started + timeout / 2))
                .await;
        }
        if dead.rows >= RUN_ROWS_MIN.get() {
            let mut runs = self.dead_runs.lock();
            if runs.len() >= RUNS_MAX {
                runs.clear();
            }
            dead.end = Bytes::copy_from_slice(&dead.end);
            runs.insert(id, dead);
        }
        Ok(page)
    }

    /// Adds the tombstones with which a page begins.
    pub(super) fn extend_dead_run(&self, run: &mut DeadRun, merged: &[Merged], pages: &BTreeMap<NodeId, NodePage>) {
        let mut settled = None;
        for row in merged {
            let (Merged::Agreed(key, None), true) = (row, run.is_open && run.rows < RUN_ROWS_MAX) else {
                run.is_open = false;
                return;
            };
            let settled = *settled.get_or_insert_with(|| {
                self.hybrid_time().saturating_sub(Stamp::time_of_wall(1_000 * SETTLED_MILLIS.get()))
            });
            let partition = self.placement.partition_of(key);
            let held = self.placement.replicas(partition).iter().filter_map(|node| pages.get(node)?.rows.get(key));
            // A feed or a transaction will write a row again that it still needs.
            let newest = held.max_by_key(|row| row.rank()).filter(|row| row.deleted_at().is_some());
            let Some(tombstone) = newest.filter(|row| row.row.stamp.time <= settled) else {
                run.is_open = false;
                return;
            };
            *run.digests.entry(partition).or_default() ^= row_digest(key, &tombstone.stored);
            run.end = run.order.boundary_after(key);
            run.rows += 1;
        }
    }

    /// Continues an empty page until it has a row. Tombstones and expired rows count towards a replica's limit, so a client with a small
    /// limit would otherwise need a request for every few of them. After a failure or the deadline, the page ends where it has got to.
    async fn skip_dead_rows(
        &self,
        (listing, registers): (&Listing, &dyn Registers),
        (mut page, dead): (Listed, &mut DeadRun),
        level: Level,
        deadline: Instant,
    ) -> Listed {
        let mut wider = listing.clone();
        while let Some(next) = page.next.clone().filter(|_| page.rows.is_empty()) {
            let timeout = deadline.saturating_since(self.world.clock().now());
            // A document can move in an index, to a position that an earlier read has passed. So one read must cover the whole page.
            let starts_over = listing.by.is_some();
            if timeout.is_zero() || (starts_over && wider.limit == MAX_SCAN_ROWS) {
                break;
            }
            probe("scan: a page of dead rows is skipped");
            if !starts_over {
                (wider.from, wider.until) = listing.order.beyond((wider.from, wider.until), next);
            }
            wider.limit = (wider.limit * PAGE_GROWTH).min(MAX_SCAN_ROWS);
            let Ok(more) =
                self.scan_in_epoch((&wider, registers), (listing.limit, &mut *dead), (level, timeout), &mut None).await
            else {
                break;
            };
            page = Listed { sent: page.sent + more.sent, read_again: page.read_again + more.read_again, ..more };
        }
        page
    }
}
