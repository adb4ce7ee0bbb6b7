//! A driver's connection to the cluster: its clients, its changes to the metadata, and its findings.
//!
//! A node that has not applied a change may serve the former definition, so requests go only to nodes that have applied the last one.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::Arc;
use std::time::Duration;

use cluster::metadata::{Answer, Keyspaces};
use cluster::metadata::{Command, Request};
use cluster::world::{ClientId, NodeId};
use engine::world::Rng;
use stormglass_client::{Client, Error, ErrorCode};

use super::super::judge::MODEL_CLIENTS;
use super::super::nodes::{Cluster, LOOK_MICROS};
use super::Findings;
use super::reference::Interval;
use crate::scenario::Scenario;
use crate::world::{ClientWorld, Simulator};

pub(in crate::run) const TIMEOUT: Duration = Duration::from_millis(500);

/// The last comparisons must succeed on any network.
const FINAL_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a healed cluster may take for one of them, or to decide a change.
const FINISH_MICROS: u64 = 60_000_000;

pub(in crate::run) struct Session {
    pub(in crate::run) simulator: Simulator,
    pub(in crate::run) cluster: Cluster,
    pub(in crate::run) findings: Findings,
    pub(in crate::run) rng: Rng,
    /// The node of the current request.
    pub(in crate::run) node: NodeId,
    pub(super) timeout: Duration,
    pub(super) has_true_clocks: bool,
    /// Whether the run has no judge, and nothing in it can make an outcome unknown before its deadline.
    pub(super) is_undisturbed: bool,
    clients: BTreeMap<NodeId, Client>,
    routed: Option<Client>,
    last_client: u64,
    /// The log index of the last change, and how far each node was last seen to have applied the log.
    changed: u64,
    applied: BTreeMap<NodeId, u64>,
    /// Whether a change may or may not have been applied. Nothing more can be compared then.
    is_uncertain: bool,
    zero: u64,
    end: u64,
}

impl Session {
    /// Each session of a run has its own `number`.
    pub(in crate::run) fn new(
        simulator: &Simulator,
        cluster: &Cluster,
        plan: &Scenario,
        zero: u64,
        number: u64,
    ) -> Self {
        let mut session = Self {
            simulator: simulator.clone(),
            cluster: cluster.clone(),
            findings: Findings::default(),
            rng: simulator.rng(&format!("session {number}")),
            node: NodeId(1),
            timeout: TIMEOUT.min(Duration::from_micros(plan.cluster.coordinator_timeout_micros)),
            has_true_clocks: plan.keeps_true_time(),
            is_undisturbed: plan.faults.is_empty()
                && plan.keeps_true_time()
                && !plan.cluster.buggify
                && plan.version.is_none()
                && !plan.is_generated,
            clients: BTreeMap::new(),
            routed: None,
            last_client: MODEL_CLIENTS.start + (number << 32),
            changed: 0,
            applied: BTreeMap::new(),
            is_uncertain: false,
            zero,
            end: zero + plan.workload.duration_micros,
        };
        for node in cluster.machines().keys() {
            let client = session.connect(*node);
            session.clients.insert(*node, client);
        }
        session.require_current_metadata();
        session
    }

    /// Sends further requests only to nodes that have applied what any has by now.
    pub(super) fn require_current_metadata(&mut self) {
        self.choose_node();
        self.changed = self.applied.values().copied().fold(self.changed, u64::max);
    }

    pub(in crate::run) fn new_world(&mut self, near: NodeId) -> ClientWorld {
        self.last_client += 1;
        self.simulator.client(ClientId(self.last_client), Some(near))
    }

    fn connect(&mut self, node: NodeId) -> Client {
        Client::builder().pinned().without_session().timeout(TIMEOUT).in_world(self.new_world(node), node, &[])
    }

    /// Chooses the node for the next request. Returns false if none has the last change.
    pub(super) fn choose_node(&mut self) -> bool {
        let mut current = Vec::new();
        for node in self.cluster.nodes() {
            let Some(serving) = self.cluster.member(node).serving() else { continue };
            let applied = serving.group().view().status.applied;
            self.applied.insert(node, applied);
            if applied >= self.changed {
                current.push(node);
            }
        }
        self.node = self.rng.pick(&current).copied().unwrap_or(self.node);
        !current.is_empty()
    }

    /// Waits, and chooses a node. Returns false when the time is up or a reply was wrong.
    pub(super) async fn pause(&mut self, most_micros: u64) -> bool {
        self.simulator.sleep_micros(1 + self.rng.below(most_micros)).await;
        while self.simulator.now_micros() < self.end && !self.is_uncertain && self.findings.wrong.is_empty() {
            if self.choose_node() {
                return true;
            }
            self.simulator.sleep_micros(LOOK_MICROS).await;
        }
        false
    }

    /// Whether every node has applied the last change.
    pub(in crate::run) fn is_change_everywhere(&mut self) -> bool {
        self.choose_node() && self.cluster.nodes().all(|node| self.applied.get(&node) >= Some(&self.changed))
    }

    /// Allows more requests from now on.
    pub(in crate::run) fn prolong(&mut self, micros: u64) {
        self.end = self.simulator.now_micros() + micros;
        self.timeout = FINAL_TIMEOUT;
    }

    /// Whether the workload has ended.
    pub(super) fn is_finishing(&self) -> bool {
        self.timeout == FINAL_TIMEOUT
    }

    /// Repeats something that a healed cluster must be able to do.
    pub(super) async fn insist(&mut self, what: &str, mut attempt: impl AsyncFnMut(&mut Self) -> Result<(), Error>) {
        self.prolong(FINISH_MICROS);
        let mut last = None;
        while self.pause(if last.is_some() { 50 * LOOK_MICROS } else { 1 }).await {
            match attempt(self).await {
                Ok(()) => return,
                Err(error) => last = Some(error),
            }
        }
        if let Some(error) = last {
            self.wrong(format_args!("{what} does not succeed after the faults: {}", error.message));
        }
    }

    /// The catalog of the current node.
    pub(in crate::run) fn catalog(&self) -> Option<Arc<Keyspaces>> {
        Some(self.cluster.member(self.node).serving()?.keyspaces())
    }

    /// A client of the current node.
    pub(in crate::run) fn client(&self, keyspace: &str) -> Client {
        self.client_of(self.node, keyspace)
    }

    pub(in crate::run) fn client_of(&self, node: NodeId, keyspace: &str) -> Client {
        self.clients[&node].keyspace(keyspace)
    }

    /// A client that chooses its nodes, fails over and retries.
    pub(super) fn routed_client(&mut self) -> Client {
        let client = self.routed.take().unwrap_or_else(|| {
            let others: Vec<NodeId> = self.cluster.nodes().filter(|node| *node != self.node).collect();
            Client::builder().without_session().in_world(self.new_world(self.node), self.node, &others)
        });
        self.routed.insert(client).clone()
    }

    pub(in crate::run) fn now(&self) -> u64 {
        self.clients[&self.node].timestamp()
    }

    pub(super) fn since(&self, from: u64) -> Interval {
        Interval { from, until: self.now() }
    }

    /// Changes the metadata. While the outcome is unknown it repeats the request under the same number, which applies it at most once.
    pub(in crate::run) async fn try_change(&mut self, command: Command) -> Result<(), Error> {
        let mut request = Request::Change(command);
        let mut result = self.connect(self.node).requester().administer(request.clone(), self.timeout).await;
        self.is_uncertain = result.as_ref().is_err_and(Error::is_unknown);
        // A repeat bypasses the service, which would set this time.
        if let Request::Change(Command::AlterFamilies { at_micros, .. }) = &mut request {
            *at_micros = Some(self.now());
        }
        while self.is_uncertain && self.simulator.now_micros() < self.end + FINISH_MICROS {
            self.simulator.sleep_micros(LOOK_MICROS).await;
            if let Some(repeated) = self.cluster.submit(request.clone(), self.last_client, TIMEOUT).await {
                let is_final = |error: &Error| error.code.is_caller_error() || error.code == ErrorCode::UpgradeRequired;
                self.is_uncertain = repeated.as_ref().is_err_and(|error| error.is_unknown() || !is_final(error));
                result = repeated;
            }
        }
        if let Answer::Changed { index } = result? {
            self.changed = index;
        }
        Ok(())
    }

    /// Makes a change that the model takes for valid. Returns whether it was applied.
    pub(super) async fn change(&mut self, command: Command) -> bool {
        let result = self.try_change(command.clone()).await;
        self.accept(format_args!("{command:?}"), result).is_some()
    }

    /// Ends the comparisons, because the definitions are not those that the model expects.
    pub(super) fn give_up(&mut self) {
        self.is_uncertain = true;
    }

    /// Records the comparison of one key, column or change.
    pub(super) fn compared(&mut self, what: impl Display, result: Result<(), String>) {
        self.findings.compared += 1;
        if let Err(reason) = result {
            self.wrong(format_args!("{what}: {reason}"));
        }
    }

    /// Takes the reply to a valid request. The judge decides about the errors that do not blame the caller.
    pub(super) fn accept<T>(&mut self, what: impl Display, result: Result<T, Error>) -> Option<T> {
        match &result {
            Ok(_) => self.findings.replies += 1,
            Err(error) if blames_caller(error) => {
                self.wrong(format_args!("{what} is valid, but was refused as {}: {}", error.code, error.message));
            }
            Err(_) => {}
        }
        result.ok()
    }

    pub(in crate::run) fn wrong(&mut self, what: impl Display) {
        let seconds = (self.simulator.now_micros() - self.zero) as f64 / 1e6;
        self.findings.wrong.push(format!("through {} at {seconds:.3} s: {what}", self.node));
    }
}

/// A node that lags behind the metadata may not know a keyspace yet, or a principal.
pub(super) fn blames_caller(error: &Error) -> bool {
    error.code.is_caller_error() && error.code != ErrorCode::KeyspaceNotFound && !error.code.is_denial()
}

/// The error of an attempt whose replies were right, but not yet the awaited ones.
pub(super) fn not_yet(reason: impl Into<String>) -> Error {
    Error::not_applied(ErrorCode::Timeout, reason)
}
