//! The replica's side of anti-entropy `repair`: compares a key range of one partition with the leader's.
//!
//! ```text
//!   ReplicaCompare   rows of the range that are old enough ─▶ Merkle tree ─▶ same root? nothing : its leaves
//!   ReplicaMissing   rebuild the same tree ─▶ the rows that the leader lacks, and the leader's rows that are missing here
//! ```
//!
//! No state is kept between requests. Rows that change in between are compared again.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use engine::ScanLimits;
use engine::world::{Clock, World};

use super::{PREFIX_BYTES, Replica, keys_of};
use crate::flow::refusal;
use crate::metrics::Metrics;
use crate::outcome::Error;
use crate::register::Ballot;
use crate::replica_set::Request;
use crate::ring::PartitionId;
use crate::versioning::merkle_tree::{LEAVES_MAX, Missing, Tree, leaves_for};
use crate::versioning::{ReadRow, Stamp};
use crate::wire::{RepairRange, ReplicaCompared, ReplicaSettle};

/// The size of the leader's page. Other replicas read up to twice as much, since they may have more rows.
const PAGE_BYTES: usize = 1 << 20;

/// The local Merkle tree of a range.
pub(crate) struct Compared {
    pub(crate) tree: Tree,
    /// The key at which the range was truncated to fit one page.
    pub(crate) next: Option<Bytes>,
    /// Tombstones old enough to purge once all replicas have them.
    pub(crate) old_deletions: u64,
}

/// The rows read from a range.
struct Rows {
    rows: Vec<(Bytes, Bytes)>,
    next: Option<Bytes>,
    old_deletions: u64,
}

impl Replica {
    /// Builds the leader's page, and sets the end, leaf count and watermark of `range` for the other replicas.
    pub(crate) async fn own_page(&self, range: &mut RepairRange) -> Result<Compared, Error> {
        let partition = PartitionId(range.partition as u16);
        range.closed = self.watermarks.of((self.placement.keyspace(), partition)).closed;
        let Rows { rows, next, old_deletions } = self.rows_of(range, PAGE_BYTES).await?;
        range.leaves = leaves_for(rows.len());
        if let Some(next) = &next {
            range.until = next.clone();
        }
        Ok(Compared { tree: Tree::new(rows, range.leaves), next, old_deletions })
    }

    /// Advances the tombstone GC watermarks of a partition.
    pub(crate) async fn settle(&self, step: &ReplicaSettle) -> Result<(), Error> {
        let partition = self.partition(step.partition)?;
        self.admit(partition, Request::Fill)?;
        let of = (self.placement.keyspace(), partition);
        let kept_micros = self.watermarks.kept().as_micros() as u64;
        if step.promised > Stamp::time_of_wall(self.guarded_time().micros.saturating_sub(kept_micros / 4)) {
            return Err(refusal::unavailable(
                "the requested GC watermark is too recent: clients may still write below it; synchronize the clocks",
            ));
        }
        if step.closed > self.watermarks.of(of).promised {
            return Err(refusal::unavailable(
                "the requested GC watermark exceeds the one that this replica has promised",
            ));
        }
        // Repaired rows must be durable before the watermark that covers them.
        self.db.sync().await.map_err(|error| refusal::of_write(&error))?;
        self.watermarks.raise(&self.db, of, (step.promised, step.closed), self.world.clock().now()).await
    }

    /// Whether a row is older than the promised GC watermark. Only repair may deliver such a row: a hint that arrived after the
    /// comparison would stay on this replica alone, because the others keep it out once the watermark is closed.
    pub(super) fn is_below_promise(&self, key: &[u8], row: &Bytes) -> bool {
        let promised = self.watermarks.of((self.placement.keyspace(), self.placement.partition_of(key))).promised;
        promised > 0 && ReadRow::decode(row.clone()).is_ok_and(|read| read.row.stamp.time < promised)
    }

    fn partition(&self, number: u32) -> Result<PartitionId, Error> {
        let partition = u16::try_from(number).ok().filter(|_| number < self.placement.partitions());
        partition.map(PartitionId).ok_or_else(|| refusal::unavailable("no such partition"))
    }

    /// Compares a range with the leader's root hash.
    pub(crate) async fn compare(&self, range: &RepairRange, root: u64) -> Result<ReplicaCompared, Error> {
        let Compared { tree, next, .. } = self.same_page(range).await?;
        if next.is_none() && tree.root() == root {
            return Ok(ReplicaCompared::default());
        }
        let complete_until = next.unwrap_or_default();
        Ok(ReplicaCompared { leaves: tree.leaves().to_vec(), complete_until, ..Default::default() })
    }

    /// The differences from the leader's digests in these leaves. Also returns the truncation key if the range has outgrown a page since
    /// it was compared.
    pub(crate) async fn missing(
        &self,
        range: &RepairRange,
        leaves: &[u32],
        digests: &[u64],
    ) -> Result<(Missing, Bytes), Error> {
        let leaves: BTreeSet<u32> = leaves.iter().copied().collect();
        let Compared { tree, next, .. } = self.same_page(range).await?;
        Ok((tree.missing(&leaves, digests, PAGE_BYTES), next.unwrap_or_default()))
    }

    async fn same_page(&self, range: &RepairRange) -> Result<Compared, Error> {
        if !range.leaves.is_power_of_two() || range.leaves > LEAVES_MAX {
            let reason =
                format!("invalid Merkle tree size {}: expected a power of two up to {LEAVES_MAX} leaves", range.leaves);
            return Err(refusal::unavailable(reason));
        }
        let Rows { rows, next, old_deletions } = self.rows_of(range, 2 * PAGE_BYTES).await?;
        Ok(Compared { tree: Tree::new(rows, range.leaves), next, old_deletions })
    }

    /// Reads the rows older than `range.before`, and the start of the next page. Tombstones below the closed watermark are excluded, and
    /// purged when due.
    async fn rows_of(&self, range: &RepairRange, bytes: usize) -> Result<Rows, Error> {
        let is_small = self.world.buggify().fires_one_in(2, "a page that is compared ends after a few rows");
        let bytes = if is_small { 1 << 8 } else { bytes };
        let partition = self.partition(range.partition)?;
        self.admit(partition, Request::Fill)?;
        let keys = keys_of(self.placement.keyspace(), partition, &range.from, &range.until);
        let limits = ScanLimits { entries: usize::MAX, bytes };
        let page = self.db.scan(keys, limits, &self.db.snapshot()).await.map_err(|error| refusal::of_read(&error))?;
        let has_cells = self.model.has_covering_tombstones();
        let now_micros = Stamp { time: range.before, node: self.node }.wall_micros();
        let floor = self.watermarks.of((self.placement.keyspace(), partition));
        let purged = self.watermarks.purged(floor, self.world.clock().now());
        // A replaced proposer may have given a row a stamp this much later than that of the tombstone which outranks it. An old disk
        // could bring that row back, unless the watermark has passed it too.
        let overlap = Stamp::time_of_wall(self.watermarks.promise_lifetime().as_micros() as u64);
        let old = Stamp::time_of_wall(
            self.guarded_time().micros.saturating_sub(self.watermarks.kept().as_micros() as u64 / 2),
        );
        // Cells dropped by retention are treated like deleted rows.
        let (page, mut old_deletions) = self.leave_out_dropped(partition, &range.from, (now_micros, old), page).await?;
        let mut rows = Vec::with_capacity(page.entries.len());
        let mut gone = Vec::new();
        let mut ballots = BTreeMap::new();
        for (key, entry) in page.entries {
            let read = self.decode(entry.value)?;
            if read.agreed.is_some() {
                ballots.insert(key.slice(PREFIX_BYTES..), Ballot::of(&read));
            }
            let deleted_at = read.deleted_at();
            let is_deleted_before = |time: u64| deleted_at.is_some_and(|deleted_at| deleted_at < time);
            let is_covered = read.agreed.is_none() || is_deleted_before(floor.closed.saturating_sub(overlap));
            let ReadRow { row, stored, siblings, .. } = read;
            // A recently written row may hold an old sibling, which the watermark must not pass before all replicas have it.
            let has_old_sibling =
                siblings.is_some_and(|siblings| siblings.has_value_within(range.closed..floor.promised));
            if !is_covered && is_deleted_before(range.closed) {
                old_deletions += 1;
            } else if is_covered && is_deleted_before(purged) {
                if !has_cells {
                    self.check_purge(partition, &key, &stored);
                }
                gone.push((key, entry.sequence));
            } else if (row.stamp.time < range.before || has_old_sibling) && !is_deleted_before(range.closed) {
                old_deletions += u64::from(is_deleted_before(old));
                rows.push((key.slice(PREFIX_BYTES..), stored));
            }
        }
        // Cell tombstones are purged only after the cells that they hide (`cells.rs`).
        if !gone.is_empty() && !has_cells {
            let count = gone.len() as u64;
            // If the write fails, a later pass purges them.
            if self.remove(gone).await.is_ok() {
                Metrics::add(&self.metrics.deletions_purged, count);
            }
        }
        let next = page.next.map(|next| next.slice(PREFIX_BYTES..));
        let within = (&range.from[..], next.as_deref().unwrap_or(&range.until));
        old_deletions += self.drop_promises(partition, within, &ballots, (floor.closed, old)).await?;
        Ok(Rows { rows, next, old_deletions })
    }
}
