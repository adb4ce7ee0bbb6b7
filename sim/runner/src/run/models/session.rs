//! A model's connection to the cluster: its clients, its changes to the keyspace's definition, and its findings.
//!
//! A node that has not applied a change may serve the former definition, so requests go only to nodes whose catalog has it.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use cluster::Feature;
use cluster::client::{Client, Pool};
use cluster::coordinator::{Failure, Level};
use cluster::metadata::Keyspaces;
use cluster::metadata::command::{Command, Request};
use cluster::outcome::ErrorCode;
use cluster::world::{ClientId, NodeId};
use engine::world::Rng;

use super::super::nodes::{Cluster, LOOK_MICROS};
use super::{Findings, keyspace_name};
use crate::scenario::{DataModel, Scenario, data_centre};
use crate::world::{ClientWorld, Simulator};

pub(super) const LEVEL: Level = Level::Quorum;
pub(super) const TIMEOUT: Duration = Duration::from_millis(500);

/// How long a healed cluster may take for the last comparison.
const FINISH_MICROS: u64 = 30_000_000;

pub(super) const FIRST_CLIENT: u64 = 5 << 45;

/// The true times between which something happened, in microseconds since 1970.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Interval {
    pub(super) from: u64,
    pub(super) until: u64,
}

/// Whether a catalog has the definition that the model expects.
pub(super) type IsCurrent = Box<dyn Fn(&Keyspaces) -> bool + Send + Sync>;

pub(super) struct Session {
    pub(super) simulator: Simulator,
    pub(super) cluster: Cluster,
    pub(super) keyspace: String,
    pub(super) findings: Findings,
    /// Whether the nodes keep the true time.
    pub(super) has_true_clocks: bool,
    /// Whether the run may take the minute that a migration needs to finish.
    pub(super) awaits_backfills: bool,
    pub(super) is_backed_up: bool,
    clients: BTreeMap<NodeId, Client<ClientWorld>>,
    /// The node of the current request.
    pub(super) node: NodeId,
    /// A node of each data centre. A pool uses only those of its seeds, and the operator may remove one as a whole.
    seeds: Vec<NodeId>,
    is_current: IsCurrent,
    /// Whether a change of the definition may or may not have been applied. Nothing more can be compared then.
    is_uncertain: bool,
    rng: Rng,
    zero: u64,
    end: u64,
}

impl Session {
    pub(super) fn new(simulator: &Simulator, cluster: &Cluster, plan: &Scenario, model: DataModel, zero: u64) -> Self {
        let keyspace = keyspace_name(model);
        let client = |node: NodeId| {
            let world =
                simulator.client(ClientId(FIRST_CLIENT + ((model as u64) << 16) + u64::from(node.0)), Some(node));
            (node, Client::new(world, node).in_keyspace(&keyspace).without_session())
        };
        let name = keyspace.clone();
        let centres = BTreeMap::from_iter(cluster.nodes().map(|node| (data_centre(&plan.zones, node), node)));
        Self {
            simulator: simulator.clone(),
            cluster: cluster.clone(),
            findings: Findings::default(),
            has_true_clocks: plan.keeps_true_time(),
            awaits_backfills: !plan.operator.skips_chores,
            is_backed_up: plan.operator.backups == Some(true),
            clients: cluster.machines().keys().copied().map(client).collect(),
            node: NodeId(1),
            seeds: if centres.len() > 1 { centres.into_values().collect() } else { Vec::new() },
            is_current: Box::new(move |catalog| catalog.get(&name).is_some()),
            is_uncertain: false,
            rng: simulator.rng(&keyspace).fork("session"),
            zero,
            end: zero + plan.workload.duration_micros,
            keyspace,
        }
    }

    /// Waits, and chooses the node for the next request. Returns false when the time is up or a reply was wrong.
    pub(super) async fn pause(&mut self, most_micros: u64) -> bool {
        loop {
            self.simulator.sleep_micros(1 + self.rng.below(most_micros)).await;
            if self.simulator.now_micros() >= self.end || self.is_uncertain || !self.findings.wrong.is_empty() {
                return false;
            }
            let current: Vec<NodeId> = self.cluster.nodes().filter(|node| self.has(*node, &self.is_current)).collect();
            if let Some(node) = self.rng.pick(&current) {
                self.node = *node;
                return true;
            }
        }
    }

    /// A pool that starts at the current node.
    pub(super) fn pool(&self, world: ClientWorld) -> Pool<ClientWorld> {
        Pool::new(world, self.node, &Vec::from_iter(self.seeds.iter().copied().filter(|seed| *seed != self.node)))
    }

    /// Allows more requests from now on.
    pub(super) fn prolong(&mut self, micros: u64) {
        self.end = self.simulator.now_micros() + micros;
    }

    /// Repeats a read of all data until it succeeds.
    pub(super) async fn insist(&mut self, mut read: impl AsyncFnMut(&mut Self) -> Result<(), Failure>) {
        self.prolong(FINISH_MICROS);
        let mut last = None;
        while self.pause(10 * LOOK_MICROS).await {
            match read(self).await {
                Ok(()) => return,
                Err(failure) => last = Some(failure.reason),
            }
        }
        last.into_iter().for_each(|reason| self.wrong(format_args!("the final scan failed: {reason}")));
    }

    fn has(&self, node: NodeId, is_current: &IsCurrent) -> bool {
        self.cluster.member(node).serving().is_some_and(|serving| is_current(&serving.keyspaces()))
    }

    /// The catalog of the current request's node.
    pub(super) fn catalog(&self) -> Option<Arc<Keyspaces>> {
        Some(self.cluster.member(self.node).serving()?.keyspaces())
    }

    /// Sends further requests only to nodes with such a catalog.
    pub(super) fn expect(&mut self, is_current: IsCurrent) {
        self.is_current = is_current;
    }

    /// Ends the comparisons, because the definition is not the one that the model expects.
    pub(super) fn give_up(&mut self) {
        self.is_uncertain = true;
    }

    pub(super) fn may_descend(&self) -> bool {
        self.cluster.placement().supports(Feature::DescendingScans)
    }

    pub(super) fn client(&mut self) -> &mut Client<ClientWorld> {
        self.clients.get_mut(&self.node).expect("every node has a client")
    }

    /// Sends requests to another keyspace.
    pub(super) async fn in_keyspace<T>(
        &mut self,
        keyspace: &str,
        requests: impl AsyncFnOnce(&mut Client<ClientWorld>) -> T,
    ) -> T {
        let mut client = self.clients.remove(&self.node).expect("every node has a client").in_keyspace(keyspace);
        let result = requests(&mut client).await;
        self.clients.insert(self.node, client.in_keyspace(&self.keyspace));
        result
    }

    /// When the workload ends.
    pub(super) fn end(&self) -> u64 {
        self.end
    }

    pub(super) fn now(&self) -> u64 {
        self.clients[&self.node].timestamp()
    }

    pub(super) fn since(&self, from: u64) -> Interval {
        Interval { from, until: self.now() }
    }

    /// Submits a change that does not affect the model, whatever its outcome.
    pub(super) async fn submit(&mut self, command: impl Into<Command>) {
        _ = self.client().administer(Request::Change(command.into()), TIMEOUT).await;
    }

    /// Changes the definition, and returns whether that was applied. It is never retried, because a second undo would redo.
    pub(super) async fn change(&mut self, command: impl Into<Command>, is_applied: IsCurrent) -> bool {
        match self.client().administer(Request::Change(command.into()), TIMEOUT).await {
            Ok(_) => {}
            Err(failure) if !failure.unknown => return false,
            Err(_) => {
                while !self.cluster.nodes().any(|node| self.has(node, &is_applied)) {
                    if self.simulator.now_micros() >= self.end {
                        self.is_uncertain = true;
                        return false;
                    }
                    self.simulator.sleep_micros(LOOK_MICROS).await;
                }
            }
        }
        self.is_current = is_applied;
        true
    }

    /// Records the result of one comparison.
    pub(super) fn compared(&mut self, what: impl Display, result: Result<(), String>) {
        self.findings.compared += 1;
        result.err().into_iter().for_each(|reason| self.wrong(format_args!("{what} {reason}")));
    }

    /// Records a valid request that was refused as invalid.
    pub(super) fn failed(&mut self, what: impl Display, failure: &Failure) {
        use ErrorCode::{AmbiguousSchemaVersion, InvalidDocument, InvalidRequest, SchemaVersionMismatch};
        if matches!(failure.code(), AmbiguousSchemaVersion | InvalidDocument | InvalidRequest | SchemaVersionMismatch)
            || failure.code() == ErrorCode::UnsupportedOperation
        {
            self.wrong(format_args!("{what} is valid, but was refused: {}", failure.reason));
        }
    }

    pub(super) fn wrong(&mut self, what: impl Display) {
        let seconds = (self.simulator.now_micros() - self.zero) as f64 / 1e6;
        self.findings.wrong.push(format!("{} through {} at {seconds:.3} s: {what}", self.keyspace, self.node));
    }
}
