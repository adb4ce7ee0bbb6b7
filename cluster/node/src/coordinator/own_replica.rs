//! Reads of this node's replica alone, without any quorum. What they return may be stale, or not committed.
//!
//! Each returns `None` unless this node is a settled replica of everything that is asked for, and answers in time.

use std::time::Duration;

use bytes::Bytes;
use stormglass_world::{Clock, World};

use super::{Coordinator, Listing};
use crate::message::{ReplicaReply, ReplicaRequest};
use crate::ring::PartitionId;
use crate::versioning::ReadRow;
use crate::wire::ReplicaGet;

/// One replica's page of a scan.
pub(crate) struct OwnPage {
    /// Keys and their rows, with the tombstones.
    pub(crate) rows: Vec<(Bytes, ReadRow)>,
    pub(crate) next: Option<Bytes>,
}

impl Coordinator {
    pub(crate) async fn get_own(&self, key: &Bytes, timeout: Duration) -> Option<Option<ReadRow>> {
        let request = ReplicaRequest::Get(ReplicaGet { key: key.clone() });
        let reply = self.ask_own([self.placement.partition_of(key)], request, timeout).await?;
        reply.row.map(ReadRow::decode).transpose().ok()
    }

    pub(crate) async fn scan_own(&self, listing: &Listing, timeout: Duration) -> Option<OwnPage> {
        let request = Listing { is_agreed: false, ..listing.clone() }.ask();
        let reply = self.ask_own(listing.partitions(&self.placement), request, timeout).await?;
        let rows = reply.rows.into_iter().map(|row| Some((listing.key(&row.key), ReadRow::decode(row.row).ok()?)));
        let next = Some(reply.complete_until).filter(|next| !next.is_empty());
        Some(OwnPage { rows: rows.collect::<Option<_>>()?, next })
    }

    async fn ask_own(
        &self,
        partitions: impl IntoIterator<Item = PartitionId>,
        request: ReplicaRequest,
        timeout: Duration,
    ) -> Option<ReplicaReply> {
        let placement = &self.placement;
        let is_held =
            |partition| placement.replicas(partition).contains(&self.node) && !placement.has_backlog(partition);
        if placement.is_moving() || !partitions.into_iter().all(is_held) {
            return None;
        }
        let mut allowance = self.reserve(request, 1, self.world.clock().now() + timeout / 2).await.ok()?;
        loop {
            let reply = self.serve_until(allowance.request.clone(), allowance.deadline, allowance.bytes).await?;
            if allowance.suffices(&reply) {
                return reply.refused.is_none().then_some(reply);
            }
            allowance.enlarge(&reply).await.ok()?;
        }
    }
}
