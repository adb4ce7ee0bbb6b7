//! Rebalancing: partitions move to other nodes a few at a time. Each step is one replica set change, and ends when every receiver
//! has streamed its data.
//!
//! ```text
//!   balance            {"evenly":true}                                  the operator's goal: every node holds its share
//!   placement-owners   ["n1","n3",...]                                  the owner of each partition, once any has moved
//!   placement-step     {"moving":{"17":"n4"},"awaited":["n4"],...}      epoch 8: 17 is moving; in epoch 9 n4 owns it
//! ```
//!
//! The leader derives each step from this state alone, so a new leader can continue. In a newer epoch every receiver reports
//! again, at once if its replica sets are unchanged. An aborted step leaves ownership unchanged.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use stormglass_world::NodeId;

use super::command::Command;
use super::disks::{new_disks, node_of};
use super::handover::{HANDOVER, SetSources};
use super::outcome::{Done, Refused};
use super::records::{Balance, Member, Plan};
use super::rules::Rule;
use super::state::Metadata;
use super::table::{Table, Unreadable};
use super::zones::{ZONES, zones};
use crate::ring::{Arrangement, PartitionId, moves, preference_lists};

pub(super) const BALANCE: &str = "balance";
pub(super) const OWNERS: &str = "placement-owners";
pub(super) const STEP: &str = "placement-step";

/// The default node weight, in percent.
const WEIGHT_USUAL: u32 = 100;
pub(super) const WEIGHT_MAX: u32 = 1_000;

/// The name of a node's weight document, which is absent for the default weight.
pub(super) fn weight_of(node: NodeId) -> String {
    format!("weight/{node}")
}

/// A step moves at most 1/`PARTS` of all partitions.
const PARTS: usize = 8;

/// The rebalance step in progress.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Step {
    /// The new owner of each moving partition.
    pub(super) moving: BTreeMap<PartitionId, NodeId>,
    /// Nodes that must stream data. Keyspaces created during the step need none: all their writes go to both sets.
    awaited: BTreeSet<NodeId>,
    /// Nodes that have finished streaming in this epoch.
    filled: BTreeSet<NodeId>,
    /// The sources that those nodes could not read.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    unread: BTreeMap<NodeId, Vec<SetSources>>,
}

/// How the placement differs from the initial assignment.
pub(super) fn arrangement(table: &Table) -> Arrangement {
    let moving = table.get(STEP).map(|step: Step| step.moving).unwrap_or_default();
    Arrangement {
        owners: table.get(OWNERS).unwrap_or_default(),
        moving,
        new_disks: new_disks(table),
        zones: zones(table),
        handover: table.get(HANDOVER),
    }
}

/// Builds the arrangement from another node's placement documents, excluding the plan.
pub fn arrangement_of(documents: BTreeMap<String, serde_json::Value>) -> Option<Arrangement> {
    let mut arrangement = Arrangement::default();
    for (name, document) in documents {
        match name.as_str() {
            OWNERS => arrangement.owners = serde_json::from_value(document).ok()?,
            STEP => arrangement.moving = serde_json::from_value::<Step>(document).ok()?.moving,
            HANDOVER => arrangement.handover = Some(serde_json::from_value(document).ok()?),
            ZONES => arrangement.zones = serde_json::from_value(document).ok()?,
            name => _ = arrangement.new_disks.insert(node_of(name)?, serde_json::from_value(document).ok()?),
        }
    }
    Some(arrangement)
}

/// The projected effect of a rebalance.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Planned {
    /// Number of partitions that change owner.
    pub partitions: usize,
    /// The effect on each member.
    pub nodes: BTreeMap<NodeId, PlannedNode>,
}

/// A node's replica counts in a rebalance, at the default replication factor.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PlannedNode {
    /// Replicas held now.
    pub held: usize,
    /// Replicas streamed to the node.
    pub arrive: usize,
    /// Replicas that the node gives up.
    pub leave: usize,
}

impl Metadata {
    /// Builds metadata from documents fetched from a node.
    ///
    /// # Errors
    ///
    /// A document is unknown to this build, or cannot be parsed.
    pub fn told(documents: BTreeMap<String, serde_json::Value>) -> Result<Self, Unreadable> {
        let bytes = |document: serde_json::Value| Bytes::from(document.to_string());
        Self::from_documents(documents.into_iter().map(|(name, document)| (name, bytes(document))).collect())
    }

    /// Projects the moves that `balance` would cause.
    pub fn planned(&self, balance: Balance) -> Planned {
        let Some(placement) = self.placement() else { return Planned::default() };
        let moves = self.next_moves(balance, true);
        let mut owners = placement.owners().to_vec();
        moves.iter().for_each(|(partition, to)| owners[usize::from(partition.0)] = *to);
        let mut nodes: BTreeMap<NodeId, PlannedNode> =
            self.members().into_keys().map(|node| (node, PlannedNode::default())).collect();
        let replication = self.default_factor_with(self::nodes(&owners).len());
        let after = preference_lists(&owners, placement.zones(), replication);
        for (partition, after) in placement.all().zip(after.chunks(replication)) {
            let before = placement.replicas(partition);
            before.iter().for_each(|node| nodes.entry(*node).or_default().held += 1);
            before
                .iter()
                .filter(|node| !after.contains(node))
                .for_each(|node| nodes.entry(*node).or_default().leave += 1);
            after
                .iter()
                .filter(|node| !before.contains(node))
                .for_each(|node| nodes.entry(*node).or_default().arrive += 1);
        }
        Planned { partitions: moves.len(), nodes }
    }

    /// Stores the plan of a new epoch. Receivers must report again in that epoch.
    pub(super) fn put_plan(&mut self, plan: &Plan) {
        if let Some(step) = self.table.get::<Step>(STEP) {
            self.table.put(STEP.to_string(), &Step { filled: BTreeSet::new(), unread: BTreeMap::new(), ..step });
        }
        self.table.put("placement".to_string(), plan);
    }

    /// The rebalance settings chosen by the operator.
    pub fn balance(&self) -> Balance {
        self.table.get(BALANCE).unwrap_or_default()
    }

    /// Sets a node's weight. No data moves until a rebalance is requested.
    pub(super) fn weigh(&mut self, node: NodeId, percent: u32) -> Result<Done, Refused> {
        self.member(node)?;
        if !(1..=WEIGHT_MAX).contains(&percent) {
            return Err(Refused::BadWeight(percent));
        }
        if percent == WEIGHT_USUAL {
            self.table.remove(&weight_of(node));
        } else {
            self.table.put(weight_of(node), &percent);
        }
        Ok(Done::Weighed(node, percent))
    }

    pub(super) fn set_balance(&mut self, balance: Balance) -> Result<Done, Refused> {
        if balance == Balance::default() {
            self.table.remove(BALANCE);
        } else {
            self.table.put(BALANCE.to_string(), &balance);
        }
        Ok(Done::Balance(balance))
    }

    /// A node's effective weight in percent; 0 while it is draining.
    fn weight(&self, node: NodeId, member: &Member) -> u32 {
        if member.is_draining { 0 } else { self.table.get(&weight_of(node)).unwrap_or(WEIGHT_USUAL) }
    }

    pub(super) fn weights(&self, includes_new: bool) -> BTreeMap<NodeId, u32> {
        let members = self.members();
        // A node that has never been contacted cannot receive partitions yet.
        let is_known = |(node, member): &(&NodeId, &Member)| {
            includes_new || member.disk != 0 || self.plan().is_some_and(|plan| plan.nodes.contains(node))
        };

        members.iter().filter(is_known).map(|(node, member)| (*node, self.weight(*node, member))).collect()
    }

    /// The next partitions to move and their new owners: the whole plan if `is_all`, otherwise one step of it.
    pub fn next_moves(&self, balance: Balance, is_all: bool) -> Vec<(PartitionId, NodeId)> {
        let (Some(plan), Some(placement)) = (self.plan(), self.placement()) else { return Vec::new() };
        let weights = self.weights(is_all);
        // The highest replication factor sets the minimum number of nodes.
        let most = self.replications().last().copied().unwrap_or(plan.replication);
        if balance.is_paused || weights.values().filter(|weight| **weight > 0).count() < most {
            return Vec::new();
        }
        let owners: Vec<NodeId> = placement.owners().to_vec();
        let step = if is_all { owners.len() } else { owners.len().div_ceil(PARTS) };
        let owners_min = self.targets().into_values().fold(most, usize::max);
        moves(&owners, placement.zones(), (plan.replication, owners_min), &weights, balance.evenly, step)
    }

    /// The next rebalance command for the leader to propose, if any.
    pub fn next_step(&self) -> Option<Command> {
        let balance = self.balance();
        let members = self.members();
        if self.has_step() {
            return self.is_step_futile().then_some(Command::GiveUpMoving);
        }
        let is_leaving = members.values().any(|member| member.is_draining);
        if is_leaving
            && !balance.is_paused
            && let Some(shrink) = self.next_shrink()
        {
            return Some(shrink);
        }
        if let Some(resize) = self.next_resize().filter(|_| !balance.is_paused) {
            return Some(resize);
        }
        if balance.is_paused || !(balance.evenly || is_leaving) {
            return None;
        }
        let to: BTreeMap<PartitionId, NodeId> = self.next_moves(balance, false).into_iter().collect();
        // A step that would be refused is not proposed.
        let awaited = self.arrivals(&to).ok()?;
        if self.is_any_filling(&awaited) || !awaited.is_disjoint(&self.lost_for_good()) {
            return None;
        }
        match (to.is_empty(), balance.evenly) {
            (false, _) => Some(Command::MovePartitions { after_epoch: self.plan()?.epoch, to }),
            // Wait for first contact with a newly added member.
            (true, true) if members.values().any(|member| member.disk == 0 && !member.is_draining) => None,
            // Every node holds its share.
            (true, true) => Some(Command::Balance(Balance::default())),
            (true, false) => None,
        }
    }

    /// Whether the step in progress should be aborted.
    pub(super) fn is_step_futile(&self) -> bool {
        let Some(Step { moving, awaited, .. }) = self.table.get(STEP) else { return false };
        let members = self.members();
        // Never move partitions to a draining node.
        let is_vain = moving.values().any(|to| members.get(to).is_none_or(|member| member.is_draining));
        // A resize must not keep a node from being replaced.
        let is_vain = is_vain || (moving.is_empty() && !self.may_resize());
        // A node that was awaited only for a keyspace that has been dropped would never report.
        let is_vain = is_vain || (!moving.is_empty() && self.awaits_idle_node(&moving, &awaited));
        is_vain || self.is_any_filling(&awaited) || !awaited.is_disjoint(&self.lost_for_good())
    }

    fn awaits_idle_node(&self, moving: &BTreeMap<PartitionId, NodeId>, awaited: &BTreeSet<NodeId>) -> bool {
        self.keyspaces().removed().next().is_some()
            && self.arrivals(moving).is_ok_and(|needed| !awaited.is_subset(&needed))
    }

    pub(super) fn has_step(&self) -> bool {
        self.table.has(STEP)
    }

    pub(super) fn put_step(&mut self, moving: BTreeMap<PartitionId, NodeId>, awaited: BTreeSet<NodeId>) {
        self.table.put(STEP.to_string(), &Step { moving, awaited, ..Step::default() });
    }

    /// Whether any of these nodes is rebuilding a disk. The rebuild must finish before the node receives more partitions, or the
    /// rebuild and the step would wait for each other.
    pub(super) fn is_any_filling(&self, nodes: &BTreeSet<NodeId>) -> bool {
        let Some(placement) = self.placement() else { return false };
        let is_filling =
            |node: &NodeId| self.member(*node).is_ok_and(|member| placement.is_filling(*node, member.disk));
        nodes.iter().any(is_filling)
    }

    /// The nodes that must stream data if these partitions move to these owners.
    fn arrivals(&self, to: &BTreeMap<PartitionId, NodeId>) -> Result<BTreeSet<NodeId>, Refused> {
        let before = self.plan().cloned().ok_or(Refused::NoCluster)?;
        let plan = Plan { nodes: nodes(before.nodes.iter().chain(to.values())), ..before };
        let owners = self.placement().ok_or(Refused::NoCluster)?.owners().to_vec();
        let arranged = Arrangement { owners, moving: to.clone(), ..arrangement(&self.table) };
        let placement = super::state::placement(&plan, arranged)?;
        if !self.has_rule(Rule::LastPartitionMoves) {
            placement.check_enough_partitions()?;
        }
        let mut awaited = BTreeSet::new();
        for (keyspace, replication) in self.distinct_factors(&placement) {
            awaited.extend(placement.of_keyspace(keyspace, replication)?.arriving());
        }
        Ok(awaited)
    }

    pub(super) fn move_partitions(
        &mut self,
        after_epoch: u64,
        to: &BTreeMap<PartitionId, NodeId>,
    ) -> Result<Done, Refused> {
        let before = self.plan().cloned().ok_or(Refused::NoCluster)?;
        if after_epoch != before.epoch {
            return Err(Refused::StalePlan { plan: after_epoch, epoch: before.epoch });
        }
        if self.table.get::<Step>(STEP).is_some() {
            return Err(Refused::MovesAlready);
        }
        for node in to.values() {
            self.member(*node)?;
        }
        let plan = Plan { epoch: before.epoch + 1, nodes: nodes(before.nodes.iter().chain(to.values())), ..before };
        let awaited = self.arrivals(to)?;
        let owners = self.placement().ok_or(Refused::NoCluster)?.owners().to_vec();
        self.table.put(OWNERS.to_string(), &owners);
        self.put_step(to.clone(), awaited);
        self.put_plan(&plan);
        self.refresh_caches();
        // The step ends at once if no node needs data.
        self.end_step_when_filled(plan);
        Ok(Done::Moving(to.len()))
    }

    /// Records that a node has streamed all its incoming partitions.
    pub(super) fn partitions_filled(
        &mut self,
        node: NodeId,
        disk: u64,
        epoch: u64,
        unread: Vec<SetSources>,
    ) -> Result<Done, Refused> {
        let plan = self.plan().cloned().ok_or(Refused::NoCluster)?;
        let step: Step = self.table.get(STEP).ok_or(Refused::NotFilling(node))?;
        if plan.epoch != epoch {
            return Err(Refused::StalePlan { plan: epoch, epoch: plan.epoch });
        }
        // A replacement disk must be rebuilt first: reads still count on its predecessor, which has none of this data.
        if self.member(node)?.disk != disk || self.placement().is_some_and(|placement| placement.is_filling(node, disk))
        {
            return Err(Refused::OtherDisk(node));
        }
        let mut step = step;
        step.filled.insert(node);
        step.unread.extend((!unread.is_empty()).then_some((node, unread)));
        self.table.put(STEP.to_string(), &step);
        self.end_step_when_filled(plan);
        Ok(Done::PartitionsFilled(node))
    }

    fn end_step_when_filled(&mut self, plan: Plan) {
        let (Some(step), Some(placement)) = (self.table.get::<Step>(STEP), self.placement()) else { return };
        if step.awaited.is_subset(&step.filled) {
            let mut owners = placement.owners().to_vec();
            step.moving.iter().for_each(|(partition, to)| owners[usize::from(partition.0)] = *to);
            self.record_step(&step.unread);
            let plan = self.end_resize(plan, true);
            self.end_step(plan, owners);
        }
    }

    /// Aborts the current step, leaving ownership unchanged.
    pub(super) fn give_up_moving(&mut self) -> Result<Done, Refused> {
        let (plan, placement) = self.plan().cloned().zip(self.placement()).ok_or(Refused::NoCluster)?;
        self.table.get::<Step>(STEP).ok_or(Refused::NothingMoves)?;
        let plan = self.end_resize(plan, false);
        self.end_step(plan, placement.owners().to_vec());
        Ok(Done::GivenUp)
    }

    fn end_step(&mut self, plan: Plan, owners: Vec<NodeId>) {
        self.table.remove(STEP);
        self.table.put(OWNERS.to_string(), &owners);
        self.put_plan(&Plan { epoch: plan.epoch + 1, nodes: nodes(&owners), ..plan });
        self.refresh_caches();
    }
}

/// Sorts and deduplicates.
fn nodes<'n>(nodes: impl IntoIterator<Item = &'n NodeId>) -> Vec<NodeId> {
    nodes.into_iter().copied().collect::<BTreeSet<_>>().into_iter().collect()
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::super::records::Founding;
    use super::*;
    use crate::{Proposal, Rejection};

    /// Applies each command as a log entry from a new client.
    struct Tried(Metadata, u64);

    impl Tried {
        fn new(nodes: u16, replication: usize) -> Self {
            Self::speaking(1, nodes, replication, 32)
        }

        fn speaking(speaks: u32, nodes: u16, replication: usize, partitions: u32) -> Self {
            let member = |node: u16| {
                let member =
                    Member { address: format!("h:{node}"), disk: u64::from(node), speaks, ..Member::default() };
                (NodeId(node), member)
            };
            let members = (1..=nodes).map(member).collect();
            Self(
                Metadata::found(&Founding { cluster: 7, members, replication, partitions, follows_nodes: false })
                    .unwrap(),
                1,
            )
        }

        fn apply(&mut self, command: Command) -> Result<u64, Rejection> {
            self.1 += 1;
            self.0.apply_entry(self.1, &Proposal { client: self.1, sequence: 1, since: 1, at_micros: 0, command })
        }

        fn add(&mut self, node: u16) {
            let (node, address, disk) = (NodeId(node), format!("h:{node}"), u64::from(node));
            self.apply(Command::AddNode { node, address }).unwrap();
            let speaks = self.0.member(NodeId(1)).unwrap().speaks;
            self.apply(Command::KnowDisk { node, disk, instead_of: 0, speaks }).unwrap();
        }

        fn held(&self, node: u16) -> usize {
            self.0.placement().unwrap().held_by(NodeId(node)).count()
        }

        /// Applies the leader's proposals and the receivers' reports until the rebalance ends.
        fn settle(&mut self) -> usize {
            let mut steps = 0;
            while let Some(command) = self.0.next_step() {
                self.apply(command).unwrap();
                steps += 1;
                let placement = self.0.placement().unwrap();
                let epoch = self.0.plan().unwrap().epoch;
                for node in placement.arriving() {
                    assert!(self.0.next_step().is_none(), "a step must end before the next begins");
                    self.apply(Command::PartitionsFilled { node, disk: u64::from(node.0), epoch, unread: Vec::new() })
                        .unwrap();
                }
            }
            steps
        }
    }

    #[test]
    fn a_node_gets_its_share_step_by_step_and_gives_it_back_before_it_leaves() {
        let mut tried = Tried::new(3, 3);
        tried.add(4);
        assert_eq!((tried.settle(), tried.held(4)), (0, 0), "no rebalance was requested");
        tried.apply(Command::Balance(Balance { evenly: true, is_paused: false })).unwrap();
        assert!(tried.settle() > 2);
        assert!((1..=4).all(|node| (23..=25).contains(&tried.held(node))));
        assert_eq!(tried.0.balance(), Balance::default(), "the rebalance has finished");
        assert!(tried.apply(Command::RemoveNode { node: NodeId(2) }).is_err());
        tried.apply(Command::DrainNode { node: NodeId(2) }).unwrap();
        tried.settle();
        assert_eq!([1, 2, 3, 4].map(|node| tried.held(node)), [32, 0, 32, 32]);
        tried.apply(Command::RemoveNode { node: NodeId(2) }).unwrap();
        let again = Metadata::decode(&tried.0.encode()).unwrap();
        assert_eq!(again.placement(), tried.0.placement());
    }

    #[test]
    fn a_node_is_replaced_in_a_cluster_with_as_many_nodes_as_partitions() {
        // These protocol versions found clusters of version 3 and 4.
        for (speaks, held) in [(5, [4, 0]), (6, [0, 4])] {
            let mut tried = Tried::speaking(speaks, 4, 4, 4);
            tried.add(5);
            tried.apply(Command::DrainNode { node: NodeId(2) }).unwrap();
            tried.settle();
            assert_eq!([2, 5].map(|node| tried.held(node)), held, "protocol version {speaks}");
            assert_eq!(Metadata::decode(&tried.0.encode()).unwrap().placement(), tried.0.placement());
        }
    }

    #[test]
    fn a_node_holds_partitions_in_proportion_to_its_weight() {
        let mut tried = Tried::new(4, 2);
        for (node, percent) in [(1, 200), (2, 50)] {
            tried.apply(Command::Weigh { node: NodeId(node), percent }).unwrap();
        }
        assert!(tried.apply(Command::Weigh { node: NodeId(1), percent: 0 }).is_err());
        assert!(tried.apply(Command::Weigh { node: NodeId(9), percent: 50 }).is_err());
        assert_eq!(tried.settle(), 0, "no rebalance was requested");
        tried.apply(Command::Balance(Balance { evenly: true, is_paused: false })).unwrap();
        tried.settle();
        // 64 replicas over 200 + 50 + 100 + 100.
        let held = [1, 2, 3, 4].map(|node| tried.held(node));
        assert_eq!(Metadata::decode(&tried.0.encode()).unwrap().placement(), tried.0.placement());
        assert!(held.iter().zip([28_usize, 7, 14, 14]).all(|(held, share)| held.abs_diff(share) <= 1), "{held:?}");
        tried.apply(Command::Weigh { node: NodeId(1), percent: 100 }).unwrap();
        assert!(!tried.0.table.has("weight/n1"));
    }

    #[test]
    fn a_rebalance_waits_for_a_member_that_was_never_contacted() {
        let mut tried = Tried::new(3, 3);
        tried.apply(Command::AddNode { node: NodeId(4), address: "h:4".to_string() }).unwrap();
        tried.apply(Command::Balance(Balance { evenly: true, is_paused: false })).unwrap();
        assert_eq!(tried.0.next_step(), None);
        tried.apply(Command::KnowDisk { node: NodeId(4), disk: 4, instead_of: 0, speaks: 1 }).unwrap();
        assert_matches!(tried.0.next_step(), Some(Command::MovePartitions { .. }));
    }

    #[test]
    fn a_node_receives_no_partitions_until_its_rebuild_ends() {
        let mut tried = Tried::new(4, 3);
        tried.add(5);
        tried.apply(Command::Balance(Balance { evenly: true, is_paused: false })).unwrap();
        tried.apply(tried.0.next_step().unwrap()).unwrap();
        let placement = tried.0.placement().unwrap();
        let awaited = placement.arriving().into_iter().find(|node| *node != NodeId(5)).unwrap_or(NodeId(5));
        let old = u64::from(awaited.0);
        let new = 11;
        tried.apply(Command::ReplaceDisk { node: awaited, disk: new, instead_of: old, speaks: 1 }).unwrap();
        assert_eq!(tried.0.next_step(), Some(Command::GiveUpMoving));
        tried.apply(Command::GiveUpMoving).unwrap();
        if let Some(Command::MovePartitions { to, .. }) = tried.0.next_step() {
            assert!(!tried.0.arrivals(&to).unwrap().contains(&awaited));
        }
        let epoch = tried.0.plan().unwrap().epoch;
        tried.apply(Command::DiskFilled { node: awaited, disk: new, epoch, unread: Vec::new() }).unwrap();
        assert_matches!(tried.0.next_step(), Some(Command::MovePartitions { .. }));
    }

    #[test]
    fn a_step_counts_in_one_epoch_only_and_may_be_given_up() {
        let mut tried = Tried::new(3, 2);
        tried.add(4);
        let before = tried.0.placement().unwrap().owners().to_vec();
        tried.apply(Command::Balance(Balance { evenly: true, is_paused: false })).unwrap();
        let step = tried.0.next_step().unwrap();
        tried.apply(step.clone()).unwrap();
        assert!(tried.apply(step).is_err(), "the step was planned for an earlier epoch");
        let moving = tried.0.placement().unwrap();
        let epoch = tried.0.plan().unwrap().epoch;
        assert!(moving.is_moving() && moving.arriving().contains(&NodeId(4)));
        // Another disk was replaced since, and the receivers have not read it.
        tried.apply(Command::ReplaceDisk { node: NodeId(1), disk: 11, instead_of: 1, speaks: 1 }).unwrap();
        assert!(
            tried.apply(Command::PartitionsFilled { node: NodeId(4), disk: 4, epoch, unread: Vec::new() }).is_err()
        );
        let epoch = epoch + 1;
        assert!(
            tried.apply(Command::PartitionsFilled { node: NodeId(4), disk: 9, epoch, unread: Vec::new() }).is_err(),
            "wrong disk id"
        );
        tried.apply(Command::GiveUpMoving).unwrap();
        let placement = tried.0.placement().unwrap();
        assert_eq!((placement.is_moving(), placement.owners()), (false, &before[..]));
        assert!(tried.apply(Command::GiveUpMoving).is_err());
        // A draining node receives nothing, even from a move in progress.
        let step = tried.0.next_step().unwrap();
        tried.apply(step).unwrap();
        tried.apply(Command::DrainNode { node: NodeId(4) }).unwrap();
        assert_eq!(tried.0.next_step(), Some(Command::GiveUpMoving));
        tried.apply(Command::Balance(Balance { evenly: true, is_paused: true })).unwrap();
        tried.apply(Command::GiveUpMoving).unwrap();
        assert_eq!(tried.0.next_step(), None, "the rebalance is paused");
    }
}
