//! What a run with machines records: its requests, its faults and the readings of the meters.
//! Times count from the start of the workload.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use stormglass_runtime::{Meters, Resources, SimulatedNode, SimulatedTask, Simulator};
use stormglass_world::{NodeId, TaskHandle};

use super::{LoadCheck, LoadPlan};
use crate::fault::ResolvedFault;
use crate::yaml::Member;

const INTERVAL_MICROS_MIN: u64 = 100_000;
const SAMPLES_MAX: u64 = 10_000;

/// A resource that is busy for this share of the time has a queue.
pub(super) const SATURATED: f64 = 0.8;

/// What a client got.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Ending {
    Served,
    Refused,
    Unknown,
}

/// One request. A retry is another.
#[derive(Debug, Clone)]
pub struct Attempt {
    pub during: Range<u64>,
    pub node: NodeId,
    pub ending: Ending,
    /// Whether a further request of the same operation follows, as the write of a read-modify-write does.
    pub is_continued: bool,
    /// When the first request of that operation began.
    pub operation_began_micros: u64,
    /// Whether the operation repeats one that failed.
    pub is_retry: bool,
}

/// An injected fault.
#[derive(Debug, Clone)]
pub struct Episode {
    /// Its position in the scenario.
    pub(super) fault: usize,
    pub(super) during: Range<u64>,
    /// The nodes that it makes slow or lossy.
    pub(super) degraded: Vec<NodeId>,
}

impl Episode {
    pub fn new(fault: usize, during: Range<u64>, injection: &ResolvedFault) -> Self {
        use ResolvedFault::{Messages, SlowDisk, SlowLink, SlowNode, ThrottledDisk, Way};
        let degraded = match injection {
            SlowNode { node, .. } | SlowDisk { node, .. } | ThrottledDisk { node, .. } => vec![*node],
            SlowLink { from, to, .. } | Way { from, to, .. } | Messages { from, to, .. } => {
                let fewer = [from, to].into_iter().filter(|side| !side.is_empty()).min_by_key(|side| side.len());
                fewer
                    .into_iter()
                    .flatten()
                    .filter_map(|member| if let Member::Node(node) = member { Some(*node) } else { None })
                    .collect()
            }
            _ => Vec::new(),
        };
        Self { fault, during, degraded }
    }
}

#[derive(Debug, Clone)]
pub(super) struct Sample {
    pub(super) at_micros: u64,
    pub(super) nodes: BTreeMap<NodeId, Meters>,
}

/// Empty for a run without meters.
#[derive(Debug, Clone, Default)]
pub struct LoadRecord {
    pub(super) attempts: Vec<Attempt>,
    pub(super) episodes: Vec<Episode>,
    pub(super) samples: Vec<Sample>,
    /// The last of `samples`, and the readings until the last request has ended.
    trailing: Vec<Sample>,
}

/// How busy one resource was.
#[derive(Debug, Clone, Copy)]
pub(super) struct Utilisation {
    pub(super) node: NodeId,
    pub(super) resource: usize,
    pub(super) share: f64,
}

/// The readings around a period.
#[derive(Clone, Copy)]
pub(super) struct Span<'r> {
    pub(super) first: &'r Sample,
    pub(super) last: &'r Sample,
}

impl Span<'_> {
    fn micros(self) -> f64 {
        (self.last.at_micros - self.first.at_micros) as f64
    }

    /// How much a meter has risen in a second, on all nodes together.
    pub(super) fn rate(self, meter: impl Fn(&Meters) -> u64) -> f64 {
        let sum = |sample: &Sample| sample.nodes.values().map(&meter).sum::<u64>();
        (sum(self.last) - sum(self.first)) as f64 * 1e6 / self.micros()
    }

    pub(super) fn utilisations(self) -> impl Iterator<Item = Utilisation> {
        self.last.nodes.iter().flat_map(move |(&node, after)| {
            (0..Meters::RESOURCES.len()).map(move |resource| {
                let busy = after.busy_micros[resource].saturating_sub(self.first.nodes[&node].busy_micros[resource]);
                Utilisation { node, resource, share: busy as f64 / self.micros() }
            })
        })
    }

    pub(super) fn busiest(self) -> Option<Utilisation> {
        self.utilisations().max_by(|one, other| one.share.total_cmp(&other.share))
    }
}

impl LoadRecord {
    pub(super) fn span(&self, during: &Range<u64>) -> Option<Span<'_>> {
        let first = self.samples.partition_point(|sample| sample.at_micros <= during.start).saturating_sub(1);
        let last = self
            .samples
            .partition_point(|sample| sample.at_micros < during.end)
            .max(first + 1)
            .min(self.samples.len().checked_sub(1)?);
        (first < last).then(|| Span { first: &self.samples[first], last: &self.samples[last] })
    }

    /// Whether some resource was at its limit at some time in a period.
    pub fn is_saturated(&self, during: &Range<u64>) -> bool {
        let first = self.samples.partition_point(|sample| sample.at_micros <= during.start).saturating_sub(1);
        let trailing = self.trailing.windows(2).skip_while(|pair| pair[1].at_micros <= during.start);
        let pairs = self.samples[first..].windows(2).chain(trailing);
        pairs
            .take_while(|pair| pair[0].at_micros <= during.end)
            .flat_map(|pair| Span { first: &pair[0], last: &pair[1] }.utilisations())
            .any(|used| used.share >= SATURATED)
    }

    /// How many requests were in progress at a time.
    pub fn in_progress(&self, micros: u64) -> u64 {
        self.attempts.iter().filter(|attempt| attempt.during.contains(&micros)).count() as u64
    }

    /// Every request.
    pub fn attempts(&self) -> &[Attempt] {
        &self.attempts
    }

    /// Every reading of the meters, with its time.
    pub fn readings(&self) -> impl Iterator<Item = (u64, &BTreeMap<NodeId, Meters>)> {
        self.samples.iter().map(|sample| (sample.at_micros, &sample.nodes))
    }

    pub(super) fn begun(&self, during: &Range<u64>) -> impl Iterator<Item = &Attempt> + Clone {
        self.attempts.iter().filter(move |attempt| during.contains(&attempt.during.start))
    }
}

/// Holds the machines to their resources, and reads their meters.
pub struct Metering {
    machines: Vec<(NodeId, SimulatedNode)>,
    sampling: SimulatedTask<LoadRecord>,
    is_finishing: Arc<AtomicBool>,
}

impl Metering {
    /// Call it before any node starts.
    pub fn prepare(simulator: &Simulator, checks: &[LoadCheck]) {
        if checks.contains(&LoadCheck::Heap) {
            simulator.count_heap();
        }
    }

    /// Call it at the start of the workload. `None` for a scenario that has no use for meters.
    pub fn begin(
        simulator: &Simulator,
        machines: Vec<(NodeId, SimulatedNode)>,
        plan: &LoadPlan,
        checks: &[LoadCheck],
        duration_micros: u64,
    ) -> Option<Self> {
        if plan.is_empty() && checks.is_empty() {
            return None;
        }
        for (node, machine) in &machines {
            machine.set_resources(plan.resources(*node));
        }
        let end = duration_micros + checks.iter().map(|check| check.overtime_micros()).max().unwrap_or(0);
        let interval = INTERVAL_MICROS_MIN.max(end / SAMPLES_MAX);
        let zero = simulator.now_micros();
        let clock = simulator.clone();
        let metered = machines.clone();
        let is_finishing = Arc::new(AtomicBool::new(false));
        let may_stop = is_finishing.clone();
        let sampling = simulator.spawn(async move {
            let read = |at_micros| Sample {
                at_micros,
                nodes: metered.iter().map(|(node, machine)| (*node, machine.meters())).collect(),
            };
            let mut record = LoadRecord::default();
            let mut at_micros = 0;
            while at_micros < end + interval {
                clock.sleep_until_micros(zero + at_micros).await;
                record.samples.push(read(at_micros));
                at_micros += interval;
            }
            record.trailing.extend(record.samples.last().cloned());
            while !may_stop.load(Ordering::Relaxed) {
                clock.sleep_until_micros(zero + at_micros).await;
                record.trailing.push(read(at_micros));
                at_micros += interval;
            }
            record
        });
        Some(Self { machines, sampling, is_finishing })
    }

    /// Waits for the last reading, and lifts the limits for the final checks of the data.
    pub async fn finish(self, attempts: Vec<Attempt>, episodes: Vec<Episode>) -> LoadRecord {
        self.is_finishing.store(true, Ordering::Relaxed);
        let record = self.sampling.join().await.expect("the harness's tasks are not cancelled");
        for (_, machine) in &self.machines {
            machine.set_resources(Resources::default());
        }
        LoadRecord { attempts, episodes, ..record }
    }
}
