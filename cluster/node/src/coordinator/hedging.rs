//! Hedged reads: a read first asks only as many replicas as it needs, and the others if those are slow, refuse or do not suffice.
//!
//! ```text
//!   quorum of n1 n2 n3 ─▶ n1 (this node) and n3 (the fastest) ─▶ no answer within twice their mean latency ─▶ n2
//! ```
//!
//! Now and then a read asks all replicas, which keeps their latencies current. Anti-entropy repairs those that no read asks.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use stormglass_world::{Clock, Instant, World, probe};

use super::{ConsistencyReport, Coordinator, Counted, Level, wanted};
use crate::ring::PartitionId;
use crate::world::NodeId;

/// Nodes whose ids are equal modulo this share their latencies, so that a sample takes no lock.
const SLOTS: usize = 256;

/// One read in this many asks all replicas.
const SURVEY_INTERVAL: u64 = 64;

/// Timers have a resolution of a millisecond.
const DELAY_MIN: Duration = Duration::from_millis(2);

/// Each sample moves the mean by one part in this many.
const WEIGHT: u64 = 16;

/// How long each node has recently taken to answer a read.
#[derive(Debug)]
pub(super) struct ReadLatencies {
    /// 0 before the first sample. A sample that is lost to a concurrent one does no harm.
    mean_micros: [AtomicU64; SLOTS],
    reads: AtomicU64,
}

/// Which replicas a read has asked.
#[derive(Debug)]
pub(crate) struct Hedge {
    began: Instant,
    /// Those that were asked at the beginning and have not answered.
    awaited: Vec<NodeId>,
    /// Those that were not asked.
    rest: Vec<NodeId>,
    /// Those that were asked later and have not answered.
    added: Vec<NodeId>,
    /// When to ask the rest, or when they were asked.
    due: Instant,
}

impl Default for ReadLatencies {
    fn default() -> Self {
        Self { mean_micros: std::array::from_fn(|_| AtomicU64::new(0)), reads: AtomicU64::new(0) }
    }
}

impl ReadLatencies {
    fn mean_micros(&self, node: NodeId) -> u64 {
        self.mean_micros[usize::from(node.0) % SLOTS].load(Ordering::Relaxed)
    }

    fn note(&self, node: NodeId, took: Duration) {
        let (before, took) = (self.mean_micros(node), (took.as_micros() as u64).max(1));
        let mean = if before == 0 { took } else { (before * (WEIGHT - 1) + took).div_ceil(WEIGHT) };
        self.mean_micros[usize::from(node.0) % SLOTS].store(mean, Ordering::Relaxed);
    }
}

/// How long a read waits for replicas with this mean latency. If queues made every read ask the others, they would never drain.
/// So it waits for up to a third of its timeout, as long as that leaves the others time to answer.
fn delay(mean: Duration, timeout: Duration) -> Duration {
    let longest = timeout.saturating_sub(2 * mean).clamp(timeout / 8, timeout / 3);
    (2 * mean).max(DELAY_MIN).min(longest)
}

impl Coordinator {
    /// Chooses which of `replicas` a read asks first, given that it needs `required` answers within `timeout`.
    pub(super) fn hedge(
        &self,
        replicas: &[NodeId],
        (counted, required): (&Counted, usize),
        timeout: Duration,
    ) -> Hedge {
        let latencies = &self.read_latencies;
        let began = self.world.clock().now();
        let mut hedge = Hedge::of_all(replicas, began);
        let is_survey = || latencies.reads.fetch_add(1, Ordering::Relaxed).is_multiple_of(SURVEY_INTERVAL);
        let is_moving = counted.quorum().is_changing();
        if required >= replicas.len()
            || is_moving
            || is_survey()
            || self.world.buggify().fires("a read asks all replicas")
        {
            return hedge;
        }
        // The own replica costs no message, so it goes first unless its disk is slow. Samples arrive during the sort.
        let rank = |node: &NodeId| {
            let mean = latencies.mean_micros(*node);
            let is_useless = self.gone.has(*node) || !counted.counts(*node) || !counted.serves(*node);
            (is_useless, mean == 0, if *node == self.node { mean / 4 } else { mean })
        };
        hedge.awaited.sort_by_cached_key(rank);
        let first = &hedge.awaited[..required];
        let mean = |node: &NodeId| latencies.mean_micros(*node);
        if first.iter().any(|node| mean(node) == 0) || !counted.is_read(|node| first.contains(&node), required) {
            return hedge;
        }
        let slowest = Duration::from_micros(first.iter().map(mean).max().unwrap_or(0));
        hedge.due = began + delay(slowest, timeout);
        hedge.rest = hedge.awaited.split_off(required);
        hedge
    }

    /// The same for the cells of a row; `None` if its replicas cannot meet the level.
    pub(crate) fn hedge_row(
        &self,
        partition: PartitionId,
        level: Level,
        replicas: &[NodeId],
        timeout: Duration,
    ) -> Option<Hedge> {
        let (_, required) = wanted(&self.placement, self.placement.replicas(partition), level, self.node).ok()?;
        let counted = Counted::of(&self.placement, partition, level, self.node).ok()?;
        Some(self.hedge(replicas, (&counted, required), timeout))
    }

    /// Records a replica's reply to a read.
    pub(crate) fn note_answer(&self, hedge: &mut Hedge, from: NodeId) {
        if let Some(place) = hedge.awaited.iter().position(|node| *node == from) {
            hedge.awaited.swap_remove(place);
            self.read_latencies.note(from, self.world.clock().now().saturating_since(hedge.began));
        } else if let Some(place) = hedge.added.iter().position(|node| *node == from) {
            // Otherwise a replica without a sample would stay behind a slow one until a read asks all.
            hedge.added.swap_remove(place);
            self.read_latencies.note(from, self.world.clock().now().saturating_since(hedge.due));
        }
    }

    /// The replicas that were not asked yet, which the caller now asks.
    pub(crate) fn widen(&self, hedge: &mut Hedge) -> Vec<NodeId> {
        let now = self.world.clock().now();
        if hedge.due().is_some_and(|due| now >= due) {
            probe("coordinator: a slow read is hedged");
            // A node that never answers must lose its rank too.
            let at_least = 2 * now.saturating_since(hedge.began);
            hedge.awaited.iter().for_each(|node| self.read_latencies.note(*node, at_least));
        }
        if !hedge.rest.is_empty() {
            hedge.added.clone_from(&hedge.rest);
            hedge.due = now;
        }
        std::mem::take(&mut hedge.rest)
    }
}

impl Hedge {
    /// A read that asks all of `replicas` at once.
    pub(crate) fn of_all(replicas: &[NodeId], began: Instant) -> Self {
        Self { began, awaited: replicas.to_vec(), rest: Vec::new(), added: Vec::new(), due: began }
    }

    /// The replicas to ask at the beginning.
    pub(crate) fn first(&self) -> &[NodeId] {
        &self.awaited
    }

    /// When to ask the other replicas; `None` if there are none.
    pub(crate) fn due(&self) -> Option<Instant> {
        (!self.rest.is_empty()).then_some(self.due)
    }

    /// Whether no further answer can come without asking the other replicas.
    pub(crate) fn is_exhausted(&self) -> bool {
        self.awaited.is_empty() && !self.rest.is_empty()
    }

    pub(super) fn is_asked(&self, node: NodeId) -> bool {
        !self.rest.contains(&node)
    }

    /// Removes the replicas that took no part in the read.
    pub(super) fn trim(&self, report: &mut ConsistencyReport) {
        report.answers.retain(|node, answer| answer.repaired || self.is_asked(*node));
    }
}
