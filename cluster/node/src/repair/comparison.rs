//! The leader's side of anti-entropy repair: reconciles the replicas of a partition page by page (see `repair`).
//!
//! ```text
//!   local page ─▶ compare with n2: fetch the rows that only n2 has │ send the rows that n2 lacks
//!              ─▶ compare with n3: likewise, and forward to n2 what only n3 had
//!              ─▶ was any row stored? repeat the page : next page
//! ```

use std::time::Duration;

use bytes::Bytes;
use engine::world::{Limit, probe};

use super::Pass;
use crate::coordinator::{Coordinator, refusal_by};
use crate::message::{ReplicaReply, ReplicaRequest};
use crate::metrics::Metrics;
use crate::outcome::Error;
use crate::outcome::ErrorCode;
use crate::replica::Compared;
use crate::ring::PartitionId;
use crate::versioning::merkle_tree::Tree;
use crate::wire::{
    RepairRange, ReplicaCompare, ReplicaCompared, ReplicaHeal, ReplicaMissing, ReplicaRow, ReplicaSettle,
};
use crate::world::NodeId;

/// The timeout and number of attempts for each request. All repair requests are idempotent.
const PATIENCE: Duration = Duration::from_secs(2);
const TRIES: u32 = 3;

/// A page that still has differences after this many rounds is left to the next pass.
const ROUNDS_MAX: Limit<u32> = Limit::new("rounds of repair for a page", 8, 2);

/// The state of a partition's repair in progress.
pub(crate) struct Comparison {
    pub(crate) partition: PartitionId,
    /// Rows at or after this hybrid time are excluded, since they may still be in flight.
    pub(crate) before: u64,
    /// The replicas to compare with. A replica that fails is removed.
    pub(crate) others: Vec<NodeId>,
    /// The replicas that did not respond.
    pub(crate) silent: Vec<NodeId>,
    pub(crate) pass: Pass,
}

/// Why a repair was aborted.
#[derive(Debug)]
pub(crate) enum Stopped {
    /// The epoch changed, so the partition may have other replicas.
    Epoch,
    /// The leader cannot read, or store, its own rows.
    Own(String),
}

/// Why a replica is dropped from the repair.
enum Failed {
    Silent,
    Refused(String),
    Stopped(Stopped),
}

impl Coordinator {
    /// Reconciles a page across all responding replicas. Returns the start of the next page.
    pub(crate) async fn repair_page(
        &self,
        comparison: &mut Comparison,
        from: &Bytes,
    ) -> Result<Option<Bytes>, Stopped> {
        for round in 1.. {
            let mut range = RepairRange {
                partition: u32::from(comparison.partition.0),
                from: from.clone(),
                before: comparison.before,
                ..Default::default()
            };
            let own = |refusal: Error| {
                self.replica().note(&refusal);
                Stopped::Own(refusal.message)
            };
            let Compared { mut tree, old_deletions, .. } = self.replica().own_page(&mut range).await.map_err(own)?;
            let mut stored = 0;
            let mut equal = Vec::new();
            for other in comparison.others.clone() {
                match self.make_equal(other, &equal, &mut range, &mut tree, &mut comparison.pass).await {
                    Ok(healed) => {
                        stored += healed;
                        equal.push(other);
                    }
                    Err(Failed::Stopped(stopped)) => return Err(stopped),
                    Err(failed) => comparison.strike_off(other, failed),
                }
            }
            comparison.pass.healed_rows += stored;
            Metrics::add(&self.metrics().repair_rows_healed, stored);
            if stored == 0 || round == ROUNDS_MAX.get() {
                if stored > 0 {
                    probe("repair: replicas differ after the last round");
                    comparison.pass.obstacle = "replicas still differed after the last repair round".to_string();
                }
                Metrics::add(&self.metrics().repair_pages, 1);
                let others = comparison.others.len() + comparison.silent.len();
                comparison.pass.rows += tree.row_count() as u64;
                comparison.pass.old_deletions += old_deletions;
                comparison.pass.naive_bytes += (tree.bytes() * others) as u64;
                return Ok((!range.until.is_empty()).then_some(range.until));
            }
        }
        unreachable!("the loop returns in its last round")
    }

    /// Advances the tombstone GC watermarks on all replicas of a partition. Returns whether all succeeded.
    pub(crate) async fn settle(&self, comparison: &mut Comparison, promised: u64, closed: u64) -> bool {
        let step = ReplicaSettle { partition: u32::from(comparison.partition.0), promised, closed };
        if !comparison.silent.is_empty() || self.replica().settle(&step).await.is_err() {
            return false;
        }
        for other in comparison.others.clone() {
            if self.ask_to_repair(other, ReplicaRequest::Settle(step), &mut comparison.pass).await.is_err() {
                probe("repair: a replica misses a watermark step");
                return false;
            }
        }
        true
    }

    /// Reconciles this replica with `other` and forwards new rows to `equal`, the replicas already reconciled. Returns the number of rows
    /// stored across all replicas.
    async fn make_equal(
        &self,
        other: NodeId,
        equal: &[NodeId],
        range: &mut RepairRange,
        tree: &mut Tree,
        pass: &mut Pass,
    ) -> Result<u64, Failed> {
        let compare = ReplicaCompare { range: Some(range.clone()), root: tree.root() };
        let (_, compared) = self.ask_to_repair(other, ReplicaRequest::Compare(compare), pass).await?;
        if compared.leaves.is_empty() {
            return Ok(0);
        }
        shorten(range, tree, compared.complete_until);
        let leaves = tree.differing(&compared.leaves);
        if leaves.is_empty() {
            return Ok(0);
        }
        let (keys, digests): (Vec<Bytes>, Vec<u64>) =
            tree.within(&leaves).map(|(key, digest)| (key.clone(), digest)).unzip();
        let missing = ReplicaMissing { range: Some(range.clone()), leaves: leaves.into_iter().collect(), digests };
        let (rows, compared) = self.ask_to_repair(other, ReplicaRequest::Missing(missing), pass).await?;
        let own = |reason: String| Failed::Stopped(Stopped::Own(reason));
        let given: Vec<(Bytes, Bytes)> = rows.into_iter().map(|row| (row.key, row.row)).collect();
        let mut stored = self.replica().take_in(&given).await.map_err(|refusal| own(refusal.message))? as u64;
        let mut new = Vec::new();
        for (key, row) in given {
            if tree.take(&key, &row).map_err(|error| Failed::Refused(error.to_string()))? {
                new.push(ReplicaRow { key, row });
            }
        }
        // Rows beyond this point are left to the next page.
        shorten(range, tree, compared.complete_until);
        let is_new = |key: &Bytes| new.iter().any(|row| row.key == *key);
        let lacking = compared.lacks.iter().filter_map(|place| keys.get(*place as usize)).filter(|key| !is_new(key));
        let lacking = lacking.filter_map(|key| Some(ReplicaRow { key: key.clone(), row: tree.row(key)?.clone() }));
        stored += self.heal(other, lacking.collect(), pass).await?;
        for node in equal {
            // A replica that fails here may lack the rows, so force another round.
            stored += self.heal(*node, new.clone(), pass).await.unwrap_or(1);
        }
        Ok(stored)
    }

    async fn heal(&self, other: NodeId, rows: Vec<ReplicaRow>, pass: &mut Pass) -> Result<u64, Failed> {
        if rows.is_empty() {
            return Ok(0);
        }
        probe("repair: rows are sent to a replica that lacks them");
        let (_, compared) = self.ask_to_repair(other, ReplicaRequest::Heal(ReplicaHeal { rows }), pass).await?;
        Ok(u64::from(compared.stored))
    }

    async fn ask_to_repair(
        &self,
        other: NodeId,
        body: ReplicaRequest,
        pass: &mut Pass,
    ) -> Result<(Vec<ReplicaRow>, ReplicaCompared), Failed> {
        let mut reply = None;
        for _ in 0..TRIES {
            pass.sent_bytes += body.encoded_len() as u64;
            reply = self.ask_one(other, &body, PATIENCE).await;
            if reply.is_none() {
                pass.waited += PATIENCE;
            }
            let is_overloaded = |reply: &ReplicaReply| {
                reply.refused.as_ref().is_some_and(|refused| refused.code == ErrorCode::Overloaded)
            };
            if reply.as_ref().is_some_and(|reply| !is_overloaded(reply)) {
                break;
            }
        }
        let reply = reply.ok_or(Failed::Silent)?;
        pass.sent_bytes += reply.encoded_len() as u64;
        let ReplicaReply { refused, rows, newer_epoch, compared, .. } = reply;
        if newer_epoch > self.placement().epoch() {
            probe("repair: a comparison meets a newer epoch");
            return Err(Failed::Stopped(Stopped::Epoch));
        }
        match (refused, compared) {
            (Some(refused), _) => Err(Failed::Refused(refused.message)),
            (None, None) => {
                Err(Failed::Refused("malformed response; check that all nodes run the same version".into()))
            }
            (None, Some(compared)) => Ok((rows, *compared)),
        }
    }
}

impl Comparison {
    fn strike_off(&mut self, other: NodeId, failed: Failed) {
        probe("repair: a replica is left out of a comparison");
        self.others.retain(|node| *node != other);
        let reason = match failed {
            Failed::Refused(reason) => reason,
            _ => {
                self.silent.push(other);
                "no response".to_string()
            }
        };
        self.pass.obstacle = refusal_by(other, &reason);
    }
}

/// Truncates a page to another replica's page end, if that is earlier.
fn shorten(range: &mut RepairRange, tree: &mut Tree, until: Bytes) {
    if !until.is_empty() && until > range.from && (range.until.is_empty() || until < range.until) {
        probe("repair: a replica shortens a page");
        tree.cut(&until);
        range.until = until;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_ends_at_the_earliest_end_among_the_replicas() {
        let row = |key: &'static str| (Bytes::from(key), Bytes::from("row"));
        let mut tree = Tree::new(["a", "b", "c"].map(row), 1);
        let mut range = RepairRange { from: "a".into(), ..Default::default() };
        // The second end is later, the third is outside the page, and the last replica has scanned the whole range.
        for (until, left) in [("c", 2), ("d", 2), ("a", 2), ("", 2), ("b", 1)] {
            shorten(&mut range, &mut tree, until.into());
            assert_eq!(tree.row_count(), left, "after {until:?}");
        }
        assert_eq!(range.until, "b");
    }
}
