//! Continuous anti-entropy repair. Each partition's leader runs it in the background, throttled to minimize the effect on clients.
//!
//! ```text
//!   partitions, least recently repaired first ─▶ page by page (coordinator/repair.rs) ─▶ sleep 200 times as long as a page took
//!   `stormglass repair` ─▶ all partitions now, sleeping only as long as each page took
//! ```
//!
//! The first responding replica in the preference list leads. A replica that is notified of dropped hints repairs those partitions
//! immediately, even if it does not lead them.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Instant};

use super::Shared;
use crate::coordinator::{Comparison, Coordinator, Stopped};
use crate::repair::Pass;
use crate::ring::{DATA_KEYSPACE, PartitionId};
use crate::versioning::Stamp;
use crate::wire::{Body, ReplicaScan};
use crate::world::{ClusterWorld, NodeId};

/// Rows younger than this are excluded, since they may still be in flight to some replicas.
const ON_THEIR_WAY: Duration = Duration::from_secs(2);

/// The delay before the first pass after startup.
const FIRST: Duration = Duration::from_secs(3);

/// The pause between full passes.
const REST: Duration = Duration::from_secs(60);

/// The pause after each page as a multiple of its duration: normally, when rows are known to be missing, and while a client waits.
/// The first is high because each replica also serves the repairs that other nodes lead.
const RESTS: [u32; 3] = [200, 10, 1];
const REST_MAX: Duration = Duration::from_secs(60);

/// The timeout for a liveness probe. A node that has just started first waits for its cluster.
const PATIENCE: Duration = Duration::from_secs(4);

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

/// The background repair task.
pub(super) async fn keep_equal<W: ClusterWorld>(shared: Arc<Shared<W>>) {
    shared.repairs.load(shared.coordinator().replica().db()).await;
    let mut begun = 0;
    shared.rest(FIRST, begun).await;
    loop {
        begun = shared.repairs.begun();
        pass_over_all(&shared, begun).await;
        shared.repairs.end(begun);
        shared.repairs.keep(&shared.world, shared.coordinator().replica().db()).await;
        let is_restless = shared.world.buggify().fires_one_in(2, "replicas are compared again at once");
        // Tombstones are purged in the second pass after their grace period.
        let rest = REST.min(shared.coordinator().replica().floors().kept() / 2);
        shared.rest(if is_restless { PAUSE } else { rest }, begun).await;
    }
}

/// Repairs all local partitions. Returns early if a new pass is requested.
async fn pass_over_all<W: ClusterWorld>(shared: &Shared<W>, begun: u64) {
    let mut heard = Heard::default();
    let partitions = shared.repairs.begin(&shared.held());
    for (keyspace, partition) in partitions {
        for tried in 1..=EPOCHS_MAX {
            let Some(coordinator) = shared.coordinator_for(keyspace) else { break };
            let leads = shared.leads(&coordinator, partition, &mut heard).await;
            if !leads && !shared.repairs.is_hasty((keyspace, partition)) {
                shared.repairs.is_led_by_another(keyspace, partition);
                break;
            }
            if let Some(pass) = shared.make_equal(&coordinator, (partition, leads), &mut heard, begun).await {
                shared.repairs.note(keyspace, partition, pass);
                break;
            }
            if shared.repairs.begun() > begun {
                return;
            }
            if tried == EPOCHS_MAX {
                let equal_micros = shared.repairs.equal_micros(&coordinator, partition);
                let obstacle = "data moves, or disks are replaced: ask again".to_string();
                let ended_micros = shared.world.clock().wall().micros;
                shared.repairs.note(
                    keyspace,
                    partition,
                    Pass { equal_micros, ended_micros, obstacle, ..Pass::default() },
                );
            }
        }
        shared.repairs.done();
    }
}

impl<W: ClusterWorld> Shared<W> {
    /// Every partition that this node holds, of each keyspace.
    fn held(&self) -> Vec<(u32, PartitionId)> {
        let keyspaces = self.group.as_ref().map(|group| group.keyspaces()).unwrap_or_default();
        let keyspaces = keyspaces.numbers().map(|(keyspace, _)| keyspace).chain([DATA_KEYSPACE]);
        let coordinators = keyspaces.filter_map(|keyspace| self.coordinator_for(keyspace));
        let held = coordinators.flat_map(|coordinator| {
            let placement = coordinator.placement();
            let held = placement.held_by(self.config.node).map(|partition| (placement.keyspace(), partition));
            held.collect::<Vec<_>>()
        });
        held.collect()
    }

    pub(super) fn coordinator_for(&self, keyspace: u32) -> Option<Arc<Coordinator<W>>> {
        if keyspace == DATA_KEYSPACE {
            return Some(self.coordinator()).filter(|coordinator| coordinator.placement().epoch() > 0);
        }
        let keyspaces = self.group.as_ref()?.keyspaces();
        let (_, replication) = keyspaces.numbers().find(|(number, _)| *number == keyspace)?;
        self.coordinator_of(keyspace, replication).ok()
    }

    /// Whether this node leads a partition's repair: no more preferred replica responds. Moving partitions are skipped until they arrive.
    async fn leads(&self, coordinator: &Coordinator<W>, partition: PartitionId, heard: &mut Heard) -> bool {
        let (node, placement) = (self.config.node, coordinator.placement());
        let replicas = placement.replicas(partition);
        if placement.next_replicas(partition) != replicas || !replicas.contains(&node) {
            return false;
        }
        for other in replicas.iter().take_while(|other| **other != node) {
            if !heard.there.contains(other) && !heard.away.contains(other) {
                let ask = Body::ReplicaScan(ReplicaScan { is_probe: true, ..Default::default() });
                let answer = coordinator.ask_one(*other, &ask, PATIENCE).await;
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
        coordinator: &Coordinator<W>,
        (partition, leads): (PartitionId, bool),
        heard: &mut Heard,
        begun: u64,
    ) -> Option<Pass> {
        let (clock, node) = (self.world.clock(), self.config.node);
        let before = clock.wall().micros.saturating_sub(ON_THEIR_WAY.as_micros() as u64);
        let others = coordinator.placement().replicas(partition).iter().copied().filter(|other| *other != node);
        let (silent, others): (Vec<NodeId>, Vec<NodeId>) = others.partition(|other| heard.away.contains(other));
        let mut pass = Pass { equal_micros: self.repairs.equal_micros(coordinator, partition), ..Pass::default() };
        if let Some(away) = silent.first() {
            pass.obstacle = format!("{away}: does not answer");
        }
        let before_time = Stamp::time_of_wall(before);
        let mut comparison = Comparison { partition, before: before_time, others, silent, pass };
        let floor = if leads { self.next_floor(coordinator, partition) } else { 0 };
        let is_promised = floor > 0 && coordinator.settle(&mut comparison, floor, 0).await;
        let mut from = Some(Bytes::new());
        while let Some(next) = from.take() {
            let began = clock.now();
            if coordinator.replica().enter().await.is_err() {
                self.rest(PAUSE, begun).await;
                return None;
            }
            let healed = comparison.pass.healed_rows;
            match coordinator.repair_page(&mut comparison, &next).await {
                Ok(next) => from = next,
                Err(Stopped::Epoch) => {
                    self.rest(PAUSE, begun).await;
                    return None;
                }
                Err(Stopped::Own(reason)) => comparison.pass.obstacle = format!("{node}: {reason}"),
            }
            let is_hasty = self.repairs.is_hasty((coordinator.placement().keyspace(), partition));
            self.rest_after_page(began, is_hasty || comparison.pass.healed_rows > healed, begun).await;
            if self.repairs.begun() > begun || self.coordinator().placement().epoch() > coordinator.placement().epoch()
            {
                return None;
            }
        }
        // Every replica reconfirms its promise before any of them closes the watermark.
        if is_promised && comparison.pass.obstacle.is_empty() && coordinator.settle(&mut comparison, floor, 0).await {
            coordinator.settle(&mut comparison, floor, floor).await;
        }
        let Comparison { mut pass, silent, .. } = comparison;
        heard.away.extend(silent);
        pass.ended_micros = clock.wall().micros;
        if pass.obstacle.is_empty() {
            pass.equal_micros = before;
        }
        Some(pass)
    }

    /// The next tombstone GC watermark of a partition; 0 if there are no old tombstones or its replicas are changing.
    fn next_floor(&self, coordinator: &Coordinator<W>, partition: PartitionId) -> u64 {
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
        let floors = coordinator.replica().floors();
        let kept_micros = floors.kept().as_micros() as u64;
        let floor_micros = coordinator.replica().gc_micros().saturating_sub(kept_micros / 2);
        // Advance in large steps under continuous deletes, because each step syncs on all replicas.
        let is_soon = Stamp::time_of_wall(floor_micros.saturating_sub(kept_micros / 8))
            < floors.of((placement.keyspace(), partition)).closed;
        if is_soon { 0 } else { Stamp::time_of_wall(floor_micros) }
    }

    async fn rest_after_page(&self, began: Instant, is_hasty: bool, begun: u64) {
        let took = self.world.clock().now().saturating_since(began);
        let [usual, healing, hurried] = RESTS;
        let rests = if self.repairs.is_awaited() {
            hurried
        } else if is_hasty || self.world.buggify().fires_one_in(2, "replicas are compared in a hurry") {
            healing
        } else {
            usual
        };
        self.rest((took * rests).min(REST_MAX), begun).await;
    }

    /// Sleeps, waking early if a pass after number `begun` is requested.
    async fn rest(&self, time: Duration, begun: u64) {
        let clock = self.world.clock();
        tokio::select! {
            biased;
            () = self.repairs.is_begun_after(begun) => {}
            () = clock.sleep_until(clock.now() + time) => {}
        }
    }
}
