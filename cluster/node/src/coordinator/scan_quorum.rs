//! Quorum tracking for scans: which replicas count, and when every partition has enough responses.
//!
//! ```text
//!   partition 7   n1 n2 n3   quorum     pages from n1 and n3 cover it; while it moves, some next replicas must respond too
//! ```

use std::borrow::Cow;
use std::collections::BTreeMap;

use super::Level;
use super::quorum::{Counted, wanted};
use super::read::ReadOperation;
use crate::outcome::{Error, ErrorCode};
use crate::ring::{PartitionId, Placement};
use crate::world::NodeId;

/// The quorum rules of a multi-key read.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Through<'p> {
    pub(crate) placement: &'p Placement,
    pub(crate) level: Level,
    /// The coordinator.
    pub(crate) node: NodeId,
}

impl Through<'_> {
    /// The replicas that count and how many must respond; empty if none counts.
    pub(crate) fn wanted<'r>(self, replicas: &'r [NodeId]) -> (Cow<'r, [NodeId]>, usize) {
        wanted(self.placement, replicas, self.level, self.node).unwrap_or_default()
    }

    /// The failure of a read that has no quorum after all nodes responded. Lists their refusals and any pending sources.
    pub(crate) fn refusal(self, refused: &BTreeMap<NodeId, Error>) -> Error {
        let pending = self.placement.all().find(|partition| self.placement.has_backlog(*partition));
        let pending =
            pending.map(|partition| Counted::from(self.placement.configuration(partition)).transfer_obstacle());
        let reasons: Vec<String> =
            refused.iter().map(|(node, error)| super::refusal_by(*node, &error.message)).chain(pending).collect();
        let cause = refused.values().filter_map(|error| error.cause).max();
        Error::not_applied(ErrorCode::Unavailable, reasons.join("; ")).with_cause(cause)
    }

    /// Whether a version that these nodes hold may be returned without a write-back, by the rule of a single read.
    pub(crate) fn is_held(self, partition: PartitionId, holds: impl Fn(NodeId) -> bool) -> bool {
        let (_, required) = self.wanted(self.placement.replicas(partition));
        let counted = Counted::of(self.placement, partition, self.level, self.node);
        counted.is_ok_and(|counted| counted.is_held(holds, required))
    }

    /// Whether enough replicas of a partition are among those that have sent a page.
    pub(crate) fn covers<P>(self, partition: PartitionId, pages: &BTreeMap<NodeId, P>) -> bool {
        let placement = self.placement;
        let answered = |replicas: &[NodeId]| replicas.iter().filter(|node| pages.contains_key(node)).count();
        let (replicas, required) = self.wanted(placement.replicas(partition));
        let (next, of_next) = self.wanted(placement.next_replicas(partition));
        let is_read = |counted: Counted| counted.is_read(|node| pages.contains_key(&node), required);
        let is_changing = placement.is_moving() || placement.has_backlog(partition);
        if is_changing && !Counted::of(placement, partition, self.level, self.node).is_ok_and(is_read) {
            return false;
        }
        // The next replicas must confirm that they have not taken over yet, or the scan could miss newer writes.
        let confirmed = if next.is_empty() { 0 } else { ReadOperation::holders_required(next.len(), of_next) };
        answered(&replicas) >= required && (!placement.is_moving() || answered(&next) >= confirmed)
    }
}
