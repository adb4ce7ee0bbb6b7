//! Continuous anti-entropy repair. Each partition's leader runs it in the background, throttled to minimize the effect on clients.
//!
//! ```text
//!   partitions, least recently repaired first ─▶ page by page (coordinator/repair.rs) ─▶ sleep 200 times as long as a page took
//!   `stormglass repair` ─▶ all partitions now, sleeping only as long as each page took
//! ```
//!
//! The first responding replica in the preference list leads. A replica that is notified of dropped hints repairs those partitions
//! immediately, even if it does not lead them.

mod status;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use stormglass_world::{Clock, World, probe};

pub(crate) use self::status::Repairs;
use super::Pass;
use super::comparison::{Comparison, Stopped};
use super::inventories::Inventories;
use crate::context::NodeContext;
use crate::coordinator::Coordinator;
use crate::interceptor::WorkerKind;
use crate::message::ReplicaRequest;
use crate::ring::{DATA_KEYSPACE, PartitionId};
use crate::versioning::Stamp;
use crate::workers::{Next, Worker};
use crate::world::NodeId;

/// Rows younger than this are excluded, since they may still be in flight to some replicas.
const IN_FLIGHT: Duration = Duration::from_secs(2);

/// The delay before the first pass after startup.
const FIRST_DELAY: Duration = Duration::from_secs(3);

/// The pause between full passes.
const INTERVAL: Duration = Duration::from_secs(60);

/// The pause after each page as a multiple of its duration: normally, when rows are known to be missing, and while a client waits.
/// The first is high because each replica also serves the repairs that other nodes lead.
const THROTTLE: [u32; 3] = [200, 10, 1];
const THROTTLE_MAX: Duration = Duration::from_secs(60);

/// The timeout for a liveness probe. A node that has just started first waits for its cluster.
const PROBE_TIMEOUT: Duration = Duration::from_secs(4);

/// The retry delay.
const PAUSE: Duration = Duration::from_secs(1);

/// Maximum attempts at a partition whose repair is interrupted by epoch changes.
const EPOCHS_MAX: u32 = 10;

/// The nodes found up or down in this pass.
#[derive(Default)]
struct Heard {
    there: BTreeSet<NodeId>,
    away: BTreeSet<NodeId>,
}

/// See the module. One step is one pass over all local partitions.
pub(crate) struct AntiEntropy {
    pub(crate) context: Arc<NodeContext>,
    pub(crate) repairs: Arc<Repairs>,
}

impl Worker for AntiEntropy {
    const KIND: WorkerKind = WorkerKind::AntiEntropy;

    async fn start(&mut self) -> Next {
        self.repairs.load(&self.context.world, &self.context.db()).await;
        self.rest(FIRST_DELAY, 0).await;
        Next::Continue
    }

    async fn step(&mut self) -> Next {
        let context = &self.context;
        let begun = self.repairs.begun();
        self.pass_over_all(begun).await;
        self.repairs.end(begun);
        self.repairs.keep(&context.world, &context.db()).await;
        let is_restless = context.world.buggify().fires_one_in(2, "replicas are compared again at once");
        // Tombstones are purged in the second pass after their grace period.
        let rest = INTERVAL.min(context.coordinator().replica().watermarks().kept() / 2);
        self.rest(if is_restless { PAUSE } else { rest }, begun).await;
        Next::Continue
    }
}

impl AntiEntropy {
    /// Repairs all local partitions. Returns early if a new pass is requested.
    async fn pass_over_all(&self, begun: u64) {
        let mut heard = Heard::default();
        let partitions = self.repairs.begin(&self.held());
        for (keyspace, partition) in self.pass_over_empty(partitions, &mut heard).await {
            for tried in 1..=EPOCHS_MAX {
                let Some(coordinator) = self.context.coordinator_for(keyspace) else {
                    // The keyspace was dropped during this pass.
                    self.repairs.forget(keyspace, partition);
                    break;
                };
                if let Err(failure) = self.context.check_not_diverged() {
                    self.repairs.note(keyspace, partition, self.blocked(&coordinator, partition, &failure.message));
                    break;
                }
                let leads = self.leads(&coordinator, partition, &mut heard).await;
                if !leads && !self.repairs.is_hasty((keyspace, partition)) {
                    self.repairs.is_led_by_another(keyspace, partition);
                    break;
                }
                let deadline = self.context.world.clock().now() + PROBE_TIMEOUT;
                let pass = match self.context.with_current_retention(&coordinator, deadline).await {
                    Ok(current) if current.placement().epoch() == coordinator.placement().epoch() => {
                        self.make_equal(&current, (partition, leads), &mut heard, begun).await
                    }
                    Ok(_) => None,
                    Err(failure) => Some(self.blocked(&coordinator, partition, &failure.message)),
                };
                if let Some(pass) = pass {
                    self.repairs.note(keyspace, partition, pass);
                    break;
                }
                if self.repairs.begun() > begun {
                    return;
                }
                if tried == EPOCHS_MAX {
                    let obstacle = "interrupted by a rebalance or a disk replacement; run the repair again";
                    self.repairs.note(keyspace, partition, self.blocked(&coordinator, partition, obstacle));
                }
            }
            self.repairs.done();
        }
    }

    /// Records the partitions that this node leads, and that are empty on all replicas, as equal. Returns the others.
    async fn pass_over_empty(&self, partitions: Vec<(u32, PartitionId)>, heard: &mut Heard) -> Vec<(u32, PartitionId)> {
        if self.context.check_not_diverged().is_err() {
            return partitions;
        }
        let ended_micros = self.context.coordinator().replica().guarded_time().micros;
        let equal_micros = ended_micros.saturating_sub(IN_FLIGHT.as_micros() as u64);
        let mut inventories = Inventories::new(&self.context);
        let mut others = Vec::new();
        for (keyspace, partition) in partitions {
            if let Some(coordinator) = self.context.coordinator_for(keyspace)
                && self.leads(&coordinator, partition, heard).await
                && inventories.is_empty(&coordinator, partition).await
                && !self.repairs.is_hasty((keyspace, partition))
            {
                probe("repair: a partition is empty on all replicas");
                self.repairs.note(keyspace, partition, Pass { ended_micros, equal_micros, ..Pass::default() });
                self.repairs.done();
            } else {
                others.push((keyspace, partition));
            }
        }
        others
    }

    /// The record of a repair that could not run.
    fn blocked(&self, coordinator: &Coordinator, partition: PartitionId, obstacle: &str) -> Pass {
        let equal_micros = self.repairs.equal_micros(coordinator, partition);
        let ended_micros = coordinator.replica().guarded_time().micros;
        Pass { equal_micros, ended_micros, obstacle: obstacle.to_string(), ..Pass::default() }
    }

    /// Every partition that this node holds, of each keyspace.
    fn held(&self) -> Vec<(u32, PartitionId)> {
        let keyspaces = self.context.keyspaces();
        let keyspaces = keyspaces.numbers().map(|(keyspace, _)| keyspace).chain([DATA_KEYSPACE]);
        let coordinators = keyspaces.filter_map(|keyspace| self.context.coordinator_for(keyspace));
        let held = coordinators.flat_map(|coordinator| {
            let placement = coordinator.placement();
            let held = placement.held_by(self.context.config.node).map(|partition| (placement.keyspace(), partition));
            held.collect::<Vec<_>>()
        });
        held.collect()
    }

    /// Whether this node leads a partition's repair: no more preferred replica responds. Moving partitions are skipped until they arrive.
    async fn leads(&self, coordinator: &Coordinator, partition: PartitionId, heard: &mut Heard) -> bool {
        let node = self.context.config.node;
        let placement = coordinator.placement();
        let replicas = placement.replicas(partition);
        if placement.next_replicas(partition) != replicas || !replicas.contains(&node) {
            return false;
        }
        for other in replicas.iter().take_while(|other| **other != node) {
            if !heard.there.contains(other) && !heard.away.contains(other) {
                let ask = ReplicaRequest::Probe;
                let answer = coordinator.ask_one(*other, &ask, PROBE_TIMEOUT).await;
                let heard_in = if answer.is_some() { &mut heard.there } else { &mut heard.away };
                heard_in.insert(*other);
            }
            if heard.there.contains(other) {
                return false;
            }
        }
        true
    }

    /// Repairs a whole partition; `None` if the repair must be restarted.
    async fn make_equal(
        &self,
        coordinator: &Coordinator,
        (partition, leads): (PartitionId, bool),
        heard: &mut Heard,
        begun: u64,
    ) -> Option<Pass> {
        let clock = self.context.world.clock();
        let node = self.context.config.node;
        // The comparison must reach the GC watermark that it closes, however short the grace period is.
        let in_flight = IN_FLIGHT.min(coordinator.replica().watermarks().kept() / 2);
        let before = coordinator.replica().guarded_time().micros.saturating_sub(in_flight.as_micros() as u64);
        let others = coordinator.placement().replicas(partition).iter().copied().filter(|other| *other != node);
        let (silent, others): (Vec<NodeId>, Vec<NodeId>) = others.partition(|other| heard.away.contains(other));
        let mut pass = Pass { equal_micros: self.repairs.equal_micros(coordinator, partition), ..Pass::default() };
        if let Some(away) = silent.first() {
            pass.obstacle = format!("{away}: no response");
        }
        let before_time = Stamp::time_of_wall(before);
        let mut comparison = Comparison { partition, before: before_time, others, silent, pass };
        let floor = if leads { self.next_watermark(coordinator, partition).min(before_time) } else { 0 };
        // With a fast clock this node would promise a watermark from the future, and then reject every write below it.
        let is_promised =
            floor > 0 && coordinator.knows_time().await && coordinator.settle(&mut comparison, floor, 0).await;
        let mut from = Some(Bytes::new());
        while let Some(next) = from.take() {
            let began = clock.now();
            if coordinator.replica().enter().await.is_err() {
                self.rest(PAUSE, begun).await;
                return None;
            }
            let healed = comparison.pass.healed_rows;
            let waited = comparison.pass.waited;
            match coordinator.repair_page(&mut comparison, &next).await {
                // A slice would hold a replica's whole reply, and its part of the receive budget, during the rest.
                Ok(next) => from = next.as_deref().map(Bytes::copy_from_slice),
                Err(Stopped::Epoch) => {
                    self.rest(PAUSE, begun).await;
                    return None;
                }
                Err(Stopped::Own(reason)) => {
                    probe("repair: the local page cannot be read");
                    comparison.pass.obstacle = format!("{node}: {reason}")
                }
            }
            let is_hasty = self.repairs.is_hasty((coordinator.placement().keyspace(), partition));
            // The wait for a lost frame is no work. Multiplied, it would stop the repair for a minute.
            let took = clock.now().saturating_since(began).saturating_sub(comparison.pass.waited - waited);
            self.rest_after_page(took, is_hasty || comparison.pass.healed_rows > healed, begun).await;
            if self.repairs.begun() > begun
                || self.context.coordinator().placement().epoch() > coordinator.placement().epoch()
            {
                return None;
            }
        }
        // Every replica confirms the epoch before any of them closes the watermark. None promises again: a disk that was rolled back
        // since the comparison has lost its promise, and must not close.
        if is_promised && comparison.pass.obstacle.is_empty() && coordinator.settle(&mut comparison, 0, 0).await {
            probe("repair: a pass closes a GC watermark");
            coordinator.settle(&mut comparison, floor, floor).await;
        }
        let Comparison { mut pass, silent, .. } = comparison;
        heard.away.extend(silent);
        pass.ended_micros = coordinator.replica().guarded_time().micros;
        if pass.obstacle.is_empty() {
            pass.equal_micros = before;
        }
        Some(pass)
    }

    /// The next tombstone GC watermark of a partition; 0 if there are no old tombstones or its replicas are changing.
    fn next_watermark(&self, coordinator: &Coordinator, partition: PartitionId) -> u64 {
        let placement = coordinator.placement();
        let changes = |node: &NodeId| placement.is_filling(*node, placement.disk(*node).number);
        let old_deletions = self.repairs.old_deletions((placement.keyspace(), partition));
        if old_deletions == 0 || placement.replicas(partition).iter().any(changes) {
            return 0;
        }
        // Rows from a pending source would look purged below the watermark.
        if placement.has_backlog(partition) {
            return 0;
        }
        let watermarks = coordinator.replica().watermarks();
        let kept_micros = watermarks.kept().as_micros() as u64;
        let floor_micros = coordinator.replica().gc_micros().saturating_sub(kept_micros / 2);
        // Advance in large steps under continuous deletes, because each step syncs on all replicas.
        let is_soon = Stamp::time_of_wall(floor_micros.saturating_sub(kept_micros / 8))
            < watermarks.of((placement.keyspace(), partition)).closed;
        if is_soon { 0 } else { Stamp::time_of_wall(floor_micros) }
    }

    async fn rest_after_page(&self, took: Duration, is_hasty: bool, begun: u64) {
        let [usual, healing, hurried] = THROTTLE;
        let rests = if self.repairs.is_awaited() {
            hurried
        } else if is_hasty || self.context.world.buggify().fires_one_in(2, "replicas are compared in a hurry") {
            healing
        } else {
            usual
        };
        self.rest((took * rests).min(THROTTLE_MAX), begun).await;
    }

    /// Sleeps, waking early if a pass after number `begun` is requested.
    async fn rest(&self, time: Duration, begun: u64) {
        let clock = self.context.world.clock();
        tokio::select! {
            biased;
            () = self.repairs.is_begun_after(begun) => {}
            () = clock.sleep_until(clock.now() + time) => {}
        }
    }
}
