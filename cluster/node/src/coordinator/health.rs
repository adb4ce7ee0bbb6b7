//! Checks, without writing, whether a write at the default consistency level would succeed.
//!
//! ```text
//!   own engine, own clock ──▶ ReplicaScan { is_probe } to all others ──▶ a quorum for every partition? ─▶ no obstacle
//!                                                                          timeout ─▶ report unresponsive and refusing nodes
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use engine::world::Clock;

use super::{Coordinator, majority};
use crate::ring::Placement;
use crate::wire::{Body, ReplicaScan};
use crate::world::{ClusterWorld, NodeId};

impl<W: ClusterWorld> Coordinator<W> {
    /// The reasons why a write at the default level would fail, each with a remedy; empty if it would succeed. `patience` is the timeout
    /// for probing the other replicas.
    pub(crate) async fn obstacles(&self, patience: Duration) -> Vec<String> {
        let mut obstacles = Vec::new();
        let own = self.replica.takes_writes();
        obstacles.extend(own.as_ref().err().map(|refusal| refusal.reason.clone()));
        obstacles.extend(self.check_clock().err().map(|failure| failure.message().to_string()));
        let able = if own.is_ok() { BTreeSet::from([self.node]) } else { BTreeSet::new() };
        obstacles.extend(self.missing_quorum(able, patience).await);
        obstacles
    }

    /// Probes the other replicas until every partition has a write quorum. Returns the reason if one does not.
    async fn missing_quorum(&self, mut able: BTreeSet<NodeId>, patience: Duration) -> Option<String> {
        let others: Vec<NodeId> =
            self.placement.members().iter().copied().filter(|member| *member != self.node).collect();
        if others.is_empty() {
            // On a single node, the local checks cover everything.
            return None;
        }
        let mut refused = BTreeMap::<_, String>::new();
        let mut exchange = self.exchanges.open();
        self.ask(
            &exchange,
            &others,
            &Body::ReplicaScan(ReplicaScan { limit: 1, is_probe: true, ..Default::default() }),
        );
        let deadline = self.world.clock().sleep_until(self.world.clock().now() + patience);
        tokio::pin!(deadline);
        loop {
            let lacking = without_quorum(&self.placement, &able);
            if lacking == 0 {
                return None;
            }
            let silent = others.iter().filter(|node| !able.contains(node) && !refused.contains_key(*node));
            let silent: Vec<String> = silent.map(|node| format!("{node} does not respond")).collect();
            let answer = tokio::select! {
                biased;
                answer = exchange.reply(), if !silent.is_empty() => Some(answer),
                () = &mut deadline, if !silent.is_empty() => None,
                else => None,
            };
            let Some((node, reply)) = answer else {
                let refused = refused.iter().map(|(node, reason)| super::refusal_by(*node, reason));
                let reasons: Vec<String> = silent.into_iter().chain(refused).collect();
                return Some(too_few(lacking, &self.placement, &reasons));
            };
            match reply.refused {
                None => drop(able.insert(node)),
                Some(refusal) => drop(refused.insert(node, refusal.reason)),
            }
        }
    }
}

fn too_few(lacking: usize, placement: &Placement, reasons: &[String]) -> String {
    let partitions = placement.partitions();
    let why = if reasons.is_empty() { String::new() } else { format!(": {}", reasons.join("; ")) };
    format!("{lacking} of {partitions} partitions have too few replicas for a quorum{why}")
}

/// How many partitions have no quorum among the nodes that take writes.
fn without_quorum(placement: &Placement, able: &BTreeSet<NodeId>) -> usize {
    let has_quorum = |partition: &_| {
        let answering = |replicas: &[NodeId]| replicas.iter().filter(|node| able.contains(node)).count();
        let least = answering(placement.replicas(*partition)).min(answering(placement.next_replicas(*partition)));
        least >= majority(placement.replication())
    };
    placement.all().filter(|partition| !has_quorum(partition)).count()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_without_a_majority_of_its_replicas_has_no_quorum() {
        let members: Vec<NodeId> = (1..=3).map(NodeId).collect();
        let placement = Placement::new(1, &members, 3, 16).unwrap();
        assert_eq!(without_quorum(&placement, &BTreeSet::from([NodeId(1), NodeId(3)])), 0);
        assert_eq!(without_quorum(&placement, &BTreeSet::from([NodeId(1)])), 16);
        // With two replicas a quorum needs both, so only partitions without a replica on n3 stay available.
        let placement = Placement::new(1, &members, 2, 16).unwrap();
        let lacking = without_quorum(&placement, &BTreeSet::from([NodeId(1), NodeId(2)]));
        assert_eq!(lacking, placement.held_by(NodeId(3)).count());
    }
}
