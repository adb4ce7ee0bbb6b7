//! Asks the replicas for one page of cells.
//!
//! A read of one row is hedged like that of a key, because each further replica would send its whole page. A range asks all nodes.

use std::collections::BTreeMap;

use stormglass_world::{Clock, World};

use super::super::merge::{NodePage, decode_page};
use super::{CellReader, Section, Terms};
use crate::coordinator::{Hedge, Through, join};
use crate::message::{CellsRequest, ReplicaRequest};
use crate::outcome::{Error, ErrorCode, Level};
use crate::wire::ReplicaCells;
use crate::world::NodeId;

impl CellReader<'_> {
    /// Collects responses until every partition of the section has a quorum.
    pub(super) async fn gather_cells(
        &self,
        section: &Section,
        whole: bool,
        terms: Terms,
        newer_epoch: &mut Option<u64>,
    ) -> Result<BTreeMap<NodeId, NodePage>, Error> {
        let through = Through { placement: self.placement, level: terms.level, node: self.node };
        let concerned = match section.partition {
            Some(partition) => self.placement.concerned(partition).into_owned(),
            None => self.placement.members().to_vec(),
        };
        let is_asked = |node: &NodeId| terms.level != Level::LocalQuorum || self.placement.is_near(*node, self.node);
        let members: Vec<NodeId> = concerned.into_iter().filter(is_asked).collect();
        let read = ReplicaCells {
            selection: Some(section.selection.clone()),
            partition: section.partition.map(|partition| u32::from(partition.0)),
            now_micros: terms.now_micros,
            whole,
        };
        let ask = CellsRequest { read, omits_values: terms.omits_values };
        let mut exchange = self.coordinator.exchanges().open();
        let mut allowance =
            self.coordinator.reserve(ReplicaRequest::Cells(Box::new(ask)), members.len(), terms.deadline).await?;
        let asked = self.world.clock().now();
        let partition_of_row = section.partition.filter(|_| section.selection.is_single_row());
        let timeout = terms.deadline.saturating_since(asked);
        let hedge = partition_of_row
            .and_then(|partition| self.coordinator.hedge_row(partition, terms.level, &members, timeout));
        let mut hedge = hedge.unwrap_or_else(|| Hedge::of_all(&members, asked));
        allowance.ask(&exchange, hedge.first());
        let mut timer = std::pin::pin!(self.world.clock().sleep_until(hedge.due().unwrap_or(terms.deadline)));
        let mut pages = BTreeMap::new();
        let mut refused = BTreeMap::new();
        loop {
            let (node, reply) = tokio::select! {
                biased;
                reply = exchange.reply() => reply,
                () = &mut timer => {
                    if hedge.due().is_some() && self.world.clock().now() < terms.deadline {
                        allowance.ask(&exchange, &self.coordinator.widen(&mut hedge));
                        timer.set(self.world.clock().sleep_until(terms.deadline));
                        continue;
                    }
                    let silent: Vec<NodeId> = members.iter().filter(|node| !pages.contains_key(*node)).copied().collect();
                    let silent = join(&silent);
                    let reason = format!("timed out waiting for {silent}, which some cells need for a quorum; try a \
                        lower consistency level");
                    return Err(Error::unknown(ErrorCode::Timeout, reason));
                }
            };
            self.coordinator.watch_clock(node, &reply, asked);
            if reply.newer_epoch > self.placement.epoch() {
                *newer_epoch = Some(reply.newer_epoch);
                let reason = format!("the coordinator has not received epoch {} yet; try again", reply.newer_epoch);
                return Err(Error::not_applied(ErrorCode::Unavailable, reason));
            }
            if !allowance.suffices(&reply) {
                allowance.ask_again(&exchange, node, &reply).await?;
                continue;
            }
            // The time of a range says little about that of a row.
            if partition_of_row.is_some() {
                self.coordinator.note_answer(&mut hedge, node);
            }
            match decode_page(reply) {
                Ok(page) => {
                    refused.remove(&node);
                    pages.insert(node, page);
                }
                // If the request was duplicated, a page takes precedence over a refusal.
                Err(reason) if !pages.contains_key(&node) => _ = refused.insert(node, reason),
                Err(_) => {}
            }
            if section.partitions(self.placement).all(|partition| through.covers(partition, &pages)) {
                return Ok(pages);
            }
            if pages.len() + refused.len() == members.len() {
                return Err(through.refusal(&refused));
            }
            if !refused.is_empty() || hedge.is_exhausted() {
                allowance.ask(&exchange, &self.coordinator.widen(&mut hedge));
                timer.set(self.world.clock().sleep_until(terms.deadline));
            }
        }
    }
}
