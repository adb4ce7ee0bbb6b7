//! Compares the latencies of the other nodes while anything is slow, and takes the metadata leadership from a slow node.
//! It also tells admission how far away a majority is, and how long it takes to sync.
//! A sample is a round trip on the data connection, plus the time for which the peer's disk has been on its current write.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use stormglass_world::{Clock, Instant, World, probe};

use super::{Next, Worker};
use crate::context::NodeContext;
use crate::coordinator::Coordinator;
use crate::flow::{LEADER_HANDICAP, Survey};
use crate::interceptor::WorkerKind;
use crate::message::{Inquiry, ReplicaRequest};
use crate::metadata::Request;
use crate::metrics::Metrics;
use crate::world::NodeId;

const INTERVAL: Duration = Duration::from_millis(200);

/// A round without a majority by this time is void.
const ROUND_TIMEOUT: Duration = Duration::from_secs(1);

/// Rounds before a quiet period of this length no longer count.
const FORGET_AFTER: Duration = Duration::from_secs(5);

/// How long a slow leader has to resign.
const RESIGNATION_TIMEOUT: Duration = Duration::from_millis(600);

pub(crate) struct SlowNodeDetector {
    context: Arc<NodeContext>,
    survey: Survey,
    /// Each peer's last reply at the end of the last round.
    last_replies: BTreeMap<NodeId, u64>,
    /// Since when enough nodes have found the metadata leader slow.
    leader_slow_since: Option<Instant>,
}

/// Counts from one.
fn nth_quickest<'a>(latencies: impl Iterator<Item = &'a Duration>, nth: usize) -> Option<Duration> {
    let mut sorted: Vec<Duration> = latencies.copied().collect();
    sorted.sort_unstable();
    sorted.get(nth - 1).copied()
}

impl SlowNodeDetector {
    pub(crate) fn new(context: Arc<NodeContext>) -> Self {
        Self { context, survey: Survey::default(), last_replies: BTreeMap::new(), leader_slow_since: None }
    }

    async fn run_round(&mut self, coordinator: &Coordinator) {
        let clock = self.context.world.clock();
        let members = coordinator.placement().members();
        let peers: Vec<NodeId> = members
            .iter()
            .copied()
            .filter(|node| *node != coordinator.node() && !self.context.down.has(*node))
            .collect();
        // With this node, these many are a majority.
        let needed = (members.len() / 2).max(1);
        if peers.len() < needed {
            self.survey = Survey::default();
            return;
        }
        let mut exchange = coordinator.exchanges().open();
        let began = clock.now();
        let slow = self.survey.slow.iter().map(|node| node.0.into()).collect();
        coordinator.inquire(&exchange, &peers, Inquiry { slow, ..Inquiry::default() });
        let mut latencies: BTreeMap<_, _> = peers.iter().map(|node| (*node, None)).collect();
        let mut probes = coordinator.exchanges().open();
        coordinator.ask(&probes, &peers, &ReplicaRequest::Probe, began + ROUND_TIMEOUT);
        let mut bypassing = BTreeMap::new();
        let mut disks = BTreeMap::new();
        let mut syncs = BTreeMap::new();
        let mut majority = None;
        while latencies.values().any(Option::is_none) || bypassing.len() < peers.len() {
            let (node, reply) = tokio::select! {
                biased;
                (node, _) = probes.reply() => {
                    bypassing.entry(node).or_insert(clock.now().saturating_since(began));
                    continue;
                }
                reply = exchange.reply() => reply,
                () = clock.sleep_until(began + majority.map_or(ROUND_TIMEOUT, |took| self.survey.limit(took))) => break,
            };
            let disk = *disks.entry(node).or_insert(Duration::from_micros(reply.disk_micros.into()));
            syncs.insert(node, Duration::from_micros(reply.sync_micros.into()));
            let took = clock.now().saturating_since(began) + disk;
            latencies.entry(node).or_default().get_or_insert(took);
            majority = nth_quickest(latencies.values().flatten(), needed).filter(|took| *took < ROUND_TIMEOUT);
        }
        if let Some(round_trip) = nth_quickest(bypassing.values(), needed) {
            // This node may be one of a majority that is slow.
            let own = self.context.db().sync_floor();
            let sync = nth_quickest(syncs.values().chain([&own]), needed + 1).unwrap_or_default();
            self.context.flow.gate.record_distance(round_trip, sync, clock).await;
        }
        // A bare majority has no node to spare for a role.
        if peers.len() == needed {
            self.survey = Survey::default();
            return;
        }
        for (node, latency) in &mut bypassing {
            *latency += disks.get(node).copied().unwrap_or_default();
        }
        // A backlog of background work would only move with the role, and the two proposers would compete meanwhile.
        if self.survey.slow.is_empty() && !self.context.flow.slow_nodes.are_clients_affected(clock.now()) {
            latencies.extend(bypassing.iter().map(|(node, latency)| (*node, Some(*latency))));
        }
        if let Some(leader) = self.suspected_leader(clock.now()) {
            let samples = latencies.get_mut(&leader).into_iter().flatten().chain(bypassing.get_mut(&leader));
            samples.for_each(|latency| *latency += LEADER_HANDICAP);
        }
        let last_replies = peers.iter().map(|node| (*node, coordinator.last_reply_of(*node))).collect();
        let before = std::mem::replace(&mut self.last_replies, last_replies);
        let silent: Vec<_> = peers.into_iter().filter(|node| before.get(node) == self.last_replies.get(node)).collect();
        if let Some(majority) = majority {
            self.survey.record(majority, &latencies, &bypassing, &silent);
        }
    }

    fn suspected_leader(&self, now: Instant) -> Option<NodeId> {
        let leader = self.context.group.view().status.leader?;
        self.context.flow.slow_nodes.suspects_leader(leader, now).then_some(leader)
    }

    fn publish(&self, slow: BTreeSet<NodeId>) {
        let flow = &self.context.flow;
        let before = flow.slow_nodes.all();
        for node in slow.difference(&before) {
            probe("slow nodes: a node is found to be slow");
            Metrics::add(&self.context.metrics.slow_nodes_found, 1);
            tracing::warn!(
                "{node} is down or much slower than the others, and loses its roles; check its disk, link and processors"
            );
        }
        for node in before.difference(&slow) {
            if !self.context.down.has(*node) {
                tracing::info!("{node} is no longer marked as slow");
            }
            // The next round withdraws the report. Otherwise that node would decline its roles until the report expires.
            flow.slow_nodes.bell.notify_one();
        }
        flow.slow_nodes.set(slow);
    }

    /// A transfer needs a round trip within an election timeout. If the leader is too slow for that, one of its followers campaigns.
    fn depose_slow_leader(&mut self, reports_needed: usize, now: Instant) {
        let since = self.leader_slow_since.take();
        let group = &self.context.group;
        let status = &group.view().status;
        let Some(leader) = status.leader.filter(|leader| self.survey.slow.contains(leader)) else { return };
        let mut reporters = self.context.flow.slow_nodes.reporters(leader, now);
        reporters.push(status.node);
        let candidate = reporters.iter().filter(|node| status.voters.contains(node)).min();
        if reporters.len() < reports_needed || candidate != Some(&status.node) {
            return;
        }
        if since.is_some_and(|since| now >= since + RESIGNATION_TIMEOUT) {
            probe("slow nodes: a slow leader is deposed");
            group.depose(leader);
        } else {
            self.leader_slow_since = since.or(Some(now));
        }
    }

    async fn resign(&self, successors: &[NodeId]) {
        let group = &self.context.group;
        let status = &group.view().status;
        let successor = successors.iter().find(|node| status.voters.contains(node));
        if let Some(&to) = successor.filter(|_| status.leader == Some(status.node)) {
            probe("slow nodes: a slow leader resigns");
            // After a failure, the next round tries again.
            let _ = group.execute(Request::Transfer { to }, (0, 0), Duration::ZERO).await;
        }
    }
}

impl Worker for SlowNodeDetector {
    const KIND: WorkerKind = WorkerKind::SlowNodeDetector;

    async fn step(&mut self) -> Next {
        let context = self.context.clone();
        let slow_nodes = &context.flow.slow_nodes;
        let clock = context.world.clock();
        if !self.survey.has_suspect() && slow_nodes.all().is_empty() {
            let idle_since = clock.now();
            slow_nodes.bell.notified().await;
            if clock.now().saturating_since(idle_since) > FORGET_AFTER {
                self.survey = Survey::default();
            }
        }
        let next = clock.now() + INTERVAL;
        let coordinator = context.coordinator();
        self.run_round(&coordinator).await;
        let reporters = slow_nodes.reporters(coordinator.node(), clock.now());
        // One report may be about the link between the two.
        let reports_needed = (coordinator.placement().members().len() / 2).max(2);
        if reporters.len() >= reports_needed {
            // Its own measurements only reflect its own trouble.
            self.survey = Survey::default();
            self.publish([coordinator.node()].into());
            self.resign(&reporters).await;
        } else {
            self.publish(self.survey.slow.clone());
        }
        self.depose_slow_leader(reports_needed, clock.now());
        Next::Sleep(next.saturating_since(clock.now()))
    }
}
