//! Removes nodes that are needed for the current replication factor, or that are dead. From cluster version 4.
//!
//! ```text
//!   n1..n6, factor 6; n4 n5 n6 are lost ─▶ target 3, accept-loss, drain ─▶ one step: {n1..n6} ─▶ {n1 n2 n3}
//! ```
//!
//! A resize alone would keep dead nodes in the smaller sets, and a part of a drain can shift replicas to them. Either would wait for
//! them forever. So one step moves all that they own and lowers the factors, and only staying nodes receive rows.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_world::NodeId;

use super::command::Command;
use super::internal::TRANSACTIONS;
use super::outcome::{Done, Refused};
use super::rules::Rule;
use super::state::Metadata;
use crate::ring::{DATA_KEYSPACE, Factor, PartitionId, Placement, moves};

impl Metadata {
    /// The factor of each keyspace, by id, and the one that it will have.
    fn eventual_factors(&self) -> impl Iterator<Item = (u32, Factor)> {
        let targets = self.targets();
        let default = self.plan().map(|plan| (DATA_KEYSPACE, plan.replication));
        let factor = move |(id, now)| (id, Factor { now, next: targets.get(&id).copied().unwrap_or(now) });
        self.keyspaces().numbers().chain(default).map(factor)
    }

    /// One keyspace id and replication factor for each group that shares its replica sets. The id matters only while a step both moves
    /// partitions and lowers factors: the next owners are then too few for a factor that stays.
    pub(super) fn distinct_factors(&self, placement: &Placement) -> Vec<(u32, usize)> {
        let mut distinct = BTreeMap::new();
        let changing = placement.handover().filter(|_| self.has_rule(Rule::RemovingDeadNodes));
        for (id, Factor { now, .. }) in self.eventual_factors() {
            let next = changing.and_then(|handover| handover.factors.get(&id)).map_or(now, |factor| factor.next);
            distinct.insert((now, next), (if next == now { 0 } else { id }, now));
        }
        distinct.into_values().collect()
    }

    /// How many members must stay undrained.
    pub(super) fn members_needed(&self) -> usize {
        let may_shrink = self.has_rule(Rule::RemovingDeadNodes);
        let needed = |(_, Factor { now, next })| if may_shrink { next } else { now.max(next) };
        // The records follow the members that stay.
        let records = self.keyspaces().get(TRANSACTIONS).filter(|_| self.has_rule(Rule::TolerantRecords));
        self.eventual_factors()
            .filter(|(id, _)| records.is_none_or(|records| records.id != *id))
            .map(needed)
            .max()
            .unwrap_or(1)
    }

    /// The draining nodes whose loss was accepted.
    pub(super) fn lost_for_good(&self) -> BTreeSet<NodeId> {
        let abandoned = self.arrangement.handover.iter().flat_map(|handover| &handover.abandoned);
        let is_draining = |node: &NodeId| self.member(*node).is_ok_and(|member| member.is_draining);
        abandoned.copied().filter(is_draining).filter(|_| self.has_rule(Rule::RemovingDeadNodes)).collect()
    }

    /// The factors that exceed the number of staying members.
    fn oversized_factors(&self) -> BTreeMap<u32, Factor> {
        let staying = self.members().values().filter(|member| !member.is_draining && member.disk != 0).count();
        self.eventual_factors().filter(|(_, factor)| factor.now > staying).collect()
    }

    /// The step that empties the draining nodes at once, if smaller steps cannot.
    pub(super) fn next_shrink(&self) -> Option<Command> {
        let placement = self.placement().filter(|_| self.has_rule(Rule::RemovingDeadNodes))?;
        let oversized = self.oversized_factors();
        if oversized.is_empty() && !self.lost_for_good().iter().any(|node| placement.members().contains(node)) {
            return None;
        }
        let next_factor = |(id, factor): (u32, Factor)| oversized.get(&id).map_or(factor.now, |factor| factor.next);
        let most = self.eventual_factors().map(next_factor).max()?;
        let default = oversized.get(&DATA_KEYSPACE).map_or(placement.replication(), |factor| factor.next);
        let weights = self.weights(false);
        let owners = placement.owners();
        let to = BTreeMap::from_iter(moves(owners, placement.zones(), (default, most), &weights, false, owners.len()));
        // Try it, because it may leave too few owners, or need a node that is being rebuilt.
        let mut trial = self.clone();
        trial.begin_shrink(placement.epoch(), &to).ok().filter(|_| !trial.is_step_futile())?;
        Some(Command::Shrink { after_epoch: placement.epoch(), to })
    }

    pub(super) fn begin_shrink(
        &mut self,
        after_epoch: u64,
        to: &BTreeMap<PartitionId, NodeId>,
    ) -> Result<Done, Refused> {
        self.check_epoch(after_epoch)?;
        let factors = self.oversized_factors();
        // As in any resize, a set that shrinks must have no pending source.
        let has_sources = self.placement().is_some_and(|placement| !placement.pending_sources().is_empty());
        if to.is_empty() || (has_sources && !factors.is_empty()) {
            return Err(Refused::NothingMoves);
        }
        // A rejected command must change nothing, so the factors are stored only with the step.
        let mut trial = self.clone();
        for metadata in [&mut trial, self] {
            metadata.update_handover(|handover| handover.factors.extend(factors.clone()));
            metadata.move_partitions(after_epoch, to)?;
        }
        Ok(Done::Moving(to.len()))
    }

    /// What the leader proposes if a node whose loss was accepted responds again.
    pub fn next_reinstatement(&self, is_up: impl Fn(NodeId) -> bool) -> Option<Command> {
        let abandoned = self.arrangement.handover.iter().flat_map(|handover| &handover.abandoned);
        let mut returned = abandoned.copied().filter(|node| is_up(*node) && self.filling(*node).is_err());
        returned.next().filter(|_| self.has_rule(Rule::RemovingDeadNodes)).map(|node| Command::Reinstate { node })
    }

    pub(super) fn end_accepted_loss(&mut self, node: NodeId) -> Result<Done, Refused> {
        if self.filling(node).is_ok() {
            return Err(Refused::OtherDisk(node));
        }
        self.member(node)?;
        self.reinstate(node);
        Ok(Done::OldDisk(node))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::SPEAK_VERSION;
    use crate::machine::records::{Founding, Member};

    /// Every node is a replica of every key. Those from `first_lost` on are in another data centre.
    fn cluster(count: u16, first_lost: u16) -> Metadata {
        let member = |node: u16| {
            let zone = format!("{}/{node}", if node < first_lost { "us" } else { "eu" });
            (
                NodeId(node),
                Member {
                    address: format!("h:{node}"),
                    disk: node.into(),
                    speaks: SPEAK_VERSION,
                    zone,
                    is_draining: false,
                },
            )
        };
        let members = (1..=count).map(member).collect();
        Metadata::found(&Founding {
            cluster: 1,
            members,
            replication: count.into(),
            partitions: 16,
            follows_nodes: false,
        })
        .unwrap()
    }

    fn apply(metadata: &mut Metadata, command: &Command) -> Result<Done, Refused> {
        let done = metadata.change(1, command);
        metadata.refresh_caches();
        metadata.expire_abandoned();
        done
    }

    /// Lets the leader and the nodes below `first_lost` do what they can.
    fn settle(metadata: &mut Metadata, first_lost: u16) {
        for _ in 0..20 {
            while let Some(command) = metadata.next_step() {
                apply(metadata, &command).unwrap();
            }
            let epoch = metadata.plan().unwrap().epoch;
            for node in 1..first_lost {
                let _ = apply(
                    metadata,
                    &Command::PartitionsFilled { node: NodeId(node), disk: node.into(), epoch, unread: Vec::new() },
                );
            }
        }
    }

    #[test]
    fn dead_nodes_leave_without_spares_in_either_order() {
        for (count, first_lost, accepts_first) in
            [(6, 4, true), (6, 4, false), (3, 3, true), (3, 3, false), (3, 2, true)]
        {
            let mut metadata = cluster(count, first_lost);
            let left = usize::from(first_lost - 1);
            assert!(apply(&mut metadata, &Command::DrainNode { node: NodeId(count) }).is_err());
            let mut commands = vec![Command::SetReplication { keyspace: String::new(), replication: left }];
            for node in (first_lost..=count).map(NodeId) {
                commands.insert(if accepts_first { 0 } else { commands.len() }, Command::AcceptLoss { node });
                commands.push(Command::DrainNode { node });
            }
            commands.extend((first_lost..=count).map(|node| Command::RemoveNode { node: NodeId(node) }));
            for command in commands {
                apply(&mut metadata, &command).unwrap_or_else(|refused| panic!("{count} {command:?}: {refused}"));
                settle(&mut metadata, first_lost);
            }
            let placement = metadata.placement().unwrap();
            assert_eq!(
                (placement.members().len(), placement.replication(), placement.is_moving()),
                (left, left, false)
            );
        }
    }

    #[test]
    fn an_accepted_loss_lasts_until_the_node_returns() {
        let mut metadata = cluster(3, 3);
        apply(&mut metadata, &Command::AcceptLoss { node: NodeId(3) }).unwrap();
        assert_eq!(metadata.next_reinstatement(|node| node.0 < 3), None);
        let command = metadata.next_reinstatement(|_| true).unwrap();
        apply(&mut metadata, &command).unwrap();
        assert_eq!(metadata.next_reinstatement(|_| true), None);
    }
}
