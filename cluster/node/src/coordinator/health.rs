//! Checks, without writing, whether a write at each keyspace's default consistency level would succeed.
//!
//! ```text
//!   own engine, own clock ──▶ a probe to all others ──▶ a quorum for every partition? ─▶ no obstacle
//!                                                                          timeout ─▶ report unresponsive and refusing nodes
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use stormglass_world::{Clock, World};

use super::{Coordinator, Demand};
use crate::message::ReplicaRequest;
use crate::metadata::Keyspaces;
use crate::ring::PartitionId;
use crate::world::NodeId;

/// The reasons why writes would fail, each with a remedy.
#[derive(Debug, Default)]
pub(crate) struct Obstacles {
    /// Those of the node itself.
    pub(crate) own: Vec<String>,
    pub(crate) of_default_keyspace: Option<String>,
    /// Whether no partition of any keyspace has enough replicas.
    pub(crate) is_cut_off: bool,
    pub(crate) of_named_keyspaces: Vec<String>,
    /// Counted once per keyspace.
    pub(crate) partitions_without_quorum: usize,
    /// The epoch of a replica that is ahead of this coordinator, and ended the probe.
    pub(crate) newer_epoch: Option<u64>,
}

/// The partitions of each demand that the responses so far do not satisfy.
struct Tally {
    coordinator: NodeId,
    able: BTreeSet<NodeId>,
    lacking: Vec<(Demand, Vec<PartitionId>)>,
    /// Whether the responses have satisfied a partition.
    has_met_any: bool,
    newer_epoch: Option<u64>,
}

impl Tally {
    fn new(coordinator: NodeId, demands: Vec<Demand>) -> Self {
        let able = BTreeSet::new();
        let unmet = |demand: Demand| {
            let partitions =
                demand.placement().all().filter(|partition| !demand.is_met(*partition, coordinator, &able));
            let partitions = partitions.collect();
            (demand, partitions)
        };
        Self {
            coordinator,
            lacking: demands.into_iter().map(unmet).collect(),
            able,
            has_met_any: false,
            newer_epoch: None,
        }
    }

    fn count(&mut self, node: NodeId) {
        self.able.insert(node);
        for (demand, partitions) in &mut self.lacking {
            let before = partitions.len();
            partitions.retain(|partition| {
                !(demand.placement().concerned(*partition).contains(&node)
                    && demand.is_met(*partition, self.coordinator, &self.able))
            });
            self.has_met_any |= partitions.len() < before;
        }
    }

    fn is_complete(&self) -> bool {
        self.lacking.iter().all(|(_, partitions)| partitions.is_empty())
    }
}

impl Coordinator {
    /// Probes each member that is not down. One that does not answer gets the timeout.
    pub(crate) async fn round_trips(&self, timeout: Duration) -> BTreeMap<NodeId, Duration> {
        let clock = self.world.clock();
        let mut silent = self.placement.members().to_vec();
        silent.retain(|node| *node != self.node && !self.gone.has(*node));
        let mut times = BTreeMap::new();
        let mut exchange = self.exchanges.open();
        let began = clock.now();
        self.ask(&exchange, &silent, &ReplicaRequest::Probe, began + timeout);
        while !silent.is_empty() {
            let (from, _) = tokio::select! {
                biased;
                reply = exchange.reply() => reply,
                () = clock.sleep_until(began + timeout) => break,
            };
            silent.retain(|node| *node != from);
            times.entry(from).or_insert(clock.now().saturating_since(began));
        }
        times.extend(silent.into_iter().map(|node| (node, timeout)));
        times
    }

    /// What keeps writes to the default keyspace and to `keyspaces` from succeeding. `patience` is the timeout for probing the replicas.
    pub(crate) async fn obstacles(&self, keyspaces: &Keyspaces, patience: Duration) -> Obstacles {
        let mut obstacles = Obstacles::default();
        let own = self.replica.takes_writes();
        obstacles.own.extend(own.as_ref().err().map(|refusal| refusal.message.clone()));
        let deadline = self.world.clock().now() + patience;
        if self.placement.members() == [self.node] {
            // On a single node, the local checks cover everything.
            return obstacles;
        }
        let mut tally = Tally::new(self.node, Demand::of_writes(&self.placement, keyspaces));
        let causes = self.probe(&mut tally, own.is_ok(), patience).await;
        obstacles.newer_epoch = tally.newer_epoch;
        obstacles.is_cut_off = !tally.has_met_any;
        let why = if causes.is_empty() { String::new() } else { format!(": {}", causes.join("; ")) };
        for shortfall in tally.lacking.iter().filter_map(|(demand, partitions)| demand.short_of(partitions.len())) {
            obstacles.partitions_without_quorum += shortfall.partitions * shortfall.keyspaces.len().max(1);
            match shortfall.keyspaces.is_empty() {
                true => obstacles.of_default_keyspace = Some(format!("{shortfall}{why}")),
                false => obstacles.of_named_keyspaces.push(format!("{shortfall}{why}")),
            }
        }
        // Like a write at `quorum`, wait for a majority to confirm the clock.
        let needs_confirmation =
            obstacles.own.is_empty() && obstacles.of_default_keyspace.is_none() && self.placement.replication() > 1;
        let clock = if needs_confirmation { self.know_clock(deadline).await } else { self.check_clock() };
        obstacles.own.extend(clock.err().map(|failure| failure.message));
        obstacles
    }

    /// Probes the replicas until the tally is complete. If it stays incomplete, says what is wrong with the nodes that do not count.
    async fn probe(&self, tally: &mut Tally, takes_writes: bool, patience: Duration) -> Vec<String> {
        let mut asked: Vec<NodeId> =
            self.placement.members().iter().copied().filter(|node| *node != self.node).collect();
        if takes_writes
            && self.replica.epochs().is_entered(self.placement.epoch())
            && self.replica.answers_reads().is_ok()
        {
            tally.count(self.node);
        } else if takes_writes {
            // Like a write, the probe waits for the disk's confirmation.
            asked.push(self.node);
        }
        let mut refused = BTreeMap::<_, String>::new();
        let mut exchange = self.exchanges.open();
        let began = self.world.clock().now();
        self.ask(&exchange, &asked, &ReplicaRequest::Probe, began + patience);
        let deadline = self.world.clock().sleep_until(began + patience);
        tokio::pin!(deadline);
        while !tally.is_complete() {
            let silent = asked.iter().filter(|node| !tally.able.contains(node) && !refused.contains_key(*node));
            // A readiness probe has a short timeout, and must not spend it on nodes that are known to be down.
            let is_awaited = silent.clone().any(|node| !(tally.has_met_any && self.gone.has(*node)));
            let silent: Vec<String> = silent.map(|node| format!("{node} does not respond")).collect();
            let answer = tokio::select! {
                biased;
                answer = exchange.reply(), if is_awaited => Some(answer),
                () = &mut deadline, if is_awaited => None,
                else => None,
            };
            let Some((node, reply)) = answer else {
                let refused = refused.iter().map(|(node, reason)| super::refusal_by(*node, reason));
                return silent.into_iter().chain(refused).collect();
            };
            self.watch_clock(node, &reply, began);
            match reply.refused {
                None => tally.count(node),
                Some(refusal) if reply.newer_epoch > self.placement.epoch() => {
                    tally.newer_epoch = Some(reply.newer_epoch);
                    return vec![super::refusal_by(node, &refusal.message)];
                }
                Some(refusal) => drop(refused.insert(node, refusal.message)),
            }
        }
        Vec::new()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ring::Placement;

    fn without_quorum(placement: &Placement, able: &[u16]) -> usize {
        let mut tally = Tally::new(NodeId(1), Demand::of_writes(placement, &Keyspaces::default()));
        able.iter().for_each(|node| tally.count(NodeId(*node)));
        tally.lacking[0].1.len()
    }

    #[test]
    fn a_partition_without_a_majority_of_its_replicas_has_no_quorum() {
        let members: Vec<NodeId> = (1..=3).map(NodeId).collect();
        let placement = Placement::new(1, &members, 3, 16).unwrap();
        assert_eq!((without_quorum(&placement, &[1, 3]), without_quorum(&placement, &[1])), (0, 16));
        // With two replicas a quorum needs both, so only partitions without a replica on n3 stay available.
        let placement = Placement::new(1, &members, 2, 16).unwrap();
        assert_eq!(without_quorum(&placement, &[1, 2]), placement.held_by(NodeId(3)).count());
    }
}
