//! Lists the unfinished work of a keyspace from the agendas of its replicas (`replica/indexes/agenda.rs`).
//! A chosen row is on a majority, so the agendas of any majority have every transaction record and every row with an outbox.

use std::collections::BTreeMap;

use bytes::Bytes;
use stormglass_world::Instant;

use super::scan_quorum::Through;
use super::{Coordinator, Level};
use crate::message::{IndexRange, ReplicaRequest, ScanRequest};
use crate::order::Order;
use crate::outcome::Error;
use crate::replica::AGENDA;
use crate::ring::PartitionId;
use crate::versioning::Stamp;

const PAGE_KEYS: u32 = 1_000;

/// Keys with the newest version that any replica has listed. Their work may be done by now.
pub(crate) struct AgendaPage {
    pub(crate) keys: Vec<(Bytes, Stamp)>,
    pub(crate) next: Option<Bytes>,
}

impl Coordinator {
    /// One page from the key `from` on, of one partition or of all.
    pub(crate) async fn list_agendas(
        &self,
        from: Bytes,
        only: Option<PartitionId>,
        deadline: Instant,
        newer_epoch: &mut Option<u64>,
    ) -> Result<AgendaPage, Error> {
        let index =
            Some(Box::new(IndexRange { id: AGENDA, bounds: Default::default(), in_value_order: false, keys: None }));
        let request = ScanRequest {
            from,
            until: Bytes::new(),
            limit: PAGE_KEYS,
            is_linearizable: true,
            index,
            order: Order::Ascending,
            skipped_from: None,
        };
        let is_wanted = |partition| only.is_none_or(|only| only == partition);
        let partitions: Vec<_> = self.placement.all().filter(|partition| is_wanted(*partition)).collect();
        let through = Through { placement: &self.placement, level: Level::Quorum, node: self.node };
        let mut allowance =
            self.reserve(ReplicaRequest::Scan(request), self.placement.members().len(), deadline).await?;
        let pages = self.gather(partitions.into_iter(), through, &mut allowance, newer_epoch).await?;
        let next = pages.values().filter_map(|page| page.complete_until.clone()).min();
        let mut keys = BTreeMap::new();
        for (key, row) in pages.into_values().flat_map(|page| page.rows) {
            if next.as_ref().is_none_or(|next| key < *next) && is_wanted(self.placement.partition_of(&key)) {
                let newest = keys.entry(key).or_insert(row.version());
                *newest = row.version().max(*newest);
            }
        }
        Ok(AgendaPage { keys: keys.into_iter().collect(), next })
    }
}
