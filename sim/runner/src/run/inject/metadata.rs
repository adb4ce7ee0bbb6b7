//! Injects faults into the metadata Raft group: failures of the current leader, and operator commands.
//!
//! ```text
//!   leader crash, pause or isolation ─▶ healed at the end
//!   leadership transfer, new epoch, drain and resume, rebalance: retried until applied
//! ```

use std::ops::Deref;
use std::time::Duration;

use cluster::metadata::{Answer, Balance, Command, Plan, Request};
use cluster::world::NodeId;
use stormglass_harness::inject::{Injector, Machines as _};

use super::Cluster;
use crate::run::members::Operator;
use crate::scenario::{MetadataFault, Power, ResolvedFault};

/// The timeout of one operator request.
const TRY: Duration = Duration::from_millis(500);

/// The timeout for undoing a change.
const LATE_MICROS: u64 = 30_000_000;

/// An injector that also knows the metadata group.
pub(super) struct MetadataInjector<'i>(pub(super) &'i Injector<Cluster>);

impl Deref for MetadataInjector<'_> {
    type Target = Injector<Cluster>;

    fn deref(&self) -> &Injector<Cluster> {
        self.0
    }
}

impl MetadataInjector<'_> {
    /// Injects the fault, heals it at `end`, and returns its hit count: 0 if there was no leader or the command had no effect.
    pub(super) async fn inject_metadata(&self, fault: MetadataFault, end: u64) -> u64 {
        match fault {
            MetadataFault::CrashLeader => {
                let Some(leader) = self.leader(end).await.filter(|leader| self.machines.leaves(*leader)) else {
                    return 0;
                };
                self.machines.strike(Power::Lost, leader);
                self.wait_until(end).await;
                self.restart(leader);
                self.machines.is_back(leader);
                1
            }
            MetadataFault::PauseLeader => match self.leader(end).await {
                Some(leader) => self.pause(leader, end, false).await.max(1),
                None => 0,
            },
            MetadataFault::IsolateLeader => match self.leader(end).await {
                Some(node) => self.inject(&ResolvedFault::Isolate { node }, end).await.unwrap_or(0),
                None => 0,
            },
            MetadataFault::StrandLeader => {
                let Some(node) = self.leader(end).await else { return 0 };
                let awake = self.now() + self.micros_until(end) * 3 / 4;
                let injection = ResolvedFault::Isolate { node };
                let (cut, paused) = tokio::join!(self.inject(&injection, end), self.pause(node, awake, false));
                cut.unwrap_or(0) + paused
            }
            MetadataFault::TransferLeader => {
                let Some(leader) = self.leader(end).await else { return 0 };
                let others: Vec<NodeId> = self.machines.nodes().filter(|node| *node != leader).collect();
                let Some(to) = self.rng.fork("successor").pick(&others).copied() else { return 0 };
                let met = self.operate(Request::Transfer { to }, end).await;
                self.wait_until(end).await;
                u64::from(met)
            }
            MetadataFault::NewEpoch => {
                let met = self.new_epoch(end).await;
                self.wait_until(end).await;
                u64::from(met)
            }
            MetadataFault::Drain => {
                let nodes: Vec<NodeId> = self.machines.nodes().collect();
                let Some(node) = self.rng.fork("leaving").pick(&nodes).copied() else { return 0 };
                let left = self.operate(Request::Change(Command::DrainNode { node }), end).await;
                self.wait_until(end).await;
                u64::from(self.resume(node).await || left)
            }
            MetadataFault::Rebalance => u64::from(self.rebalance(end).await),
        }
    }

    /// Moves data away from a node, and back after half the time. Returns whether the group accepted both.
    async fn rebalance(&self, end: u64) -> bool {
        let (nodes, mut rng) = (self.machines.nodes().collect::<Vec<_>>(), self.rng.fork("emptied"));
        let Some(node) = rng.pick(&nodes).copied() else { return false };
        let evenly = || Request::Change(Command::Balance(Balance { evenly: true, is_paused: false }));
        let weigh = |percent| Request::Change(Command::Weigh { node, percent });
        let left = self.operate(Request::Change(Command::DrainNode { node }), end).await;
        // One keyspace with a replica on every node forbids a drain, but the others can still move.
        let is_weighed = !left && self.machines.placement().replication() < nodes.len();
        let shrinks = is_weighed && self.operate(weigh(10), end).await && self.operate(evenly(), end).await;
        self.wait_until(self.now() + self.micros_until(end) / 2).await;
        if rng.chance(1, 4) {
            // Sent whether or not a move is in progress.
            self.operate(Request::Change(Command::GiveUpMoving), end).await;
        }
        let met = self.resume(node).await || left || shrinks;
        if is_weighed {
            self.operate(weigh(100), self.now() + LATE_MICROS).await;
        }
        let moves = self.operate(evenly(), self.now() + LATE_MICROS).await;
        self.wait_until(end).await;
        met && moves
    }

    /// Cancels a drain, because the run must end with its initial members. A drain that appeared to fail may have been applied with its
    /// response lost, so this is always sent; the group rejects it if the node is not draining.
    async fn resume(&self, node: NodeId) -> bool {
        self.operate(Request::Change(Command::ResumeNode { node }), self.now() + LATE_MICROS).await
    }

    /// Waits for a leader until `end`.
    async fn leader(&self, end: u64) -> Option<NodeId> {
        while self.now() < end {
            if let Some(leader) = self.machines.metadata_leader() {
                return Some(leader);
            }
            self.wait_until(self.now() + super::super::nodes::LOOK_MICROS).await;
        }
        None
    }

    /// Starts a new epoch with the same placement.
    async fn new_epoch(&self, end: u64) -> bool {
        let read = Request::Read { prefix: "placement".to_string(), after: String::new(), stale: false };
        while self.now() < end {
            if let Some(Ok(Answer::Documents { mut documents, .. })) = self.machines.operate(read.clone(), TRY).await
                && let Some(plan) = documents.remove("placement")
            {
                let plan: Plan = serde_json::from_value(plan).expect("the placement document is a valid plan");
                let Plan { epoch: after_epoch, nodes, replication, .. } = plan;
                let place = Request::Change(Command::Place { after_epoch, nodes, replication });
                if let Some(Ok(_)) = self.machines.operate(place, TRY).await {
                    return true;
                }
            }
            self.wait_until(self.now() + super::super::nodes::LOOK_MICROS).await;
        }
        false
    }

    /// Retries until the request succeeds, is rejected, or `end` passes.
    async fn operate(&self, request: Request, end: u64) -> bool {
        let deadline = self.simulator.now_micros() + self.micros_until(end);
        Operator { simulator: &self.simulator, cluster: &self.machines }.send(request, deadline).await
    }
}
