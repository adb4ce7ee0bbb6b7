//! One simulation at one offered load, whose requests arrive whether or not the earlier ones were served.
//!
//! ```text
//!   every key is written ─▶ lead: a trickle, while a failure is detected ─▶ warm-up ─▶ window
//! ```
//!
//! Slower machines take longer over each request, so latency needs a short run at full speed.

use std::ops::Range;

use stormglass_harness::load::{Ending, LoadRecord, Spike};
use stormglass_runner::scenario::Scenario;

use super::machines::{SECOND, Usage, request_micros, simulated_rate, slowed};
use super::outage::{Condition, PAUSE_MICROS, RECOVERY_MICROS, retries};
use crate::file::WorkloadFile;
use crate::replication::Latency;

/// The steady arrivals, to which spikes add the rest. Spikes have random times at any rate.
const TRICKLE_PER_SECOND: f64 = 20.0;

const WARM_UP_MICROS: u64 = 2 * SECOND;
const WINDOW_MICROS_MAX: u64 = 20 * SECOND;

/// A short run doubles its load so many times, because admission widens its windows only step by step.
const RAMP_STEPS: u64 = 4;

/// A short run is too costly with more requests in flight.
const IN_FLIGHT_MAX: f64 = 1_000.0;

#[derive(Debug, Clone, Copy)]
pub(super) struct Trial {
    pub(super) condition: Condition,
    /// Operations per second, for the file's machines.
    pub(super) offered: f64,
    /// How many times slower the simulated machines are.
    pub(super) scale: u64,
    /// Whether it ends after a fixed number of requests, however soon that is.
    pub(super) is_short: bool,
}

/// What happened in the window. Rates are operations per second, for the file's machines.
#[derive(Debug, Clone, Copy)]
pub(super) struct Outcome {
    pub(super) sent_per_second: f64,
    pub(super) served_per_second: f64,
    pub(super) failed_share: f64,
    pub(super) latency: Option<Latency>,
    /// Of the busiest link, disk and CPU.
    pub(super) utilisation: [f64; 3],
    /// The share of the window for which a rebuild lasted.
    pub(super) rebuilding_share: f64,
}

impl Trial {
    pub(super) fn run(self, file: &WorkloadFile, seed: u64) -> Result<Outcome, String> {
        let window = self.window(file);
        let scenario = self.scenario(file, &window)?;
        let ballast_bytes = self.condition.ballast_bytes(file, self.scale, window.end);
        let record = scenario.meter(seed, ballast_bytes).map_err(|why| format!("a simulation ended early: {why}"))?;
        let mut outcome = self.outcome(&scenario, &record, &window);
        outcome.rebuilding_share = super::outage::rebuilding_share(&scenario, &record, &window, ballast_bytes);
        Ok(outcome)
    }

    /// The same load on the file's own machines, or on the fastest that are affordable.
    pub(super) fn at_full_speed(self, file: &WorkloadFile) -> Self {
        let in_flight = self.offered * request_micros(file) as f64 / 1e6;
        Self { scale: ((in_flight / IN_FLIGHT_MAX).ceil() as u64).clamp(1, self.scale), is_short: true, ..self }
    }

    fn rate(self) -> f64 {
        self.offered / self.scale as f64
    }

    fn micros_for(self, requests: f64) -> u64 {
        ((requests / self.rate() * 1e6) as u64).clamp(1, WINDOW_MICROS_MAX)
    }

    /// The length of one step of a short run.
    fn step_micros(self, file: &WorkloadFile) -> u64 {
        self.micros_for(simulated_rate(file) / 2.0).max(2 * request_micros(file))
    }

    fn window(self, file: &WorkloadFile) -> Range<u64> {
        let length = self.micros_for(simulated_rate(file));
        let (warm_up, length) = match self.condition {
            _ if self.is_short => {
                ((RAMP_STEPS + 1) * self.step_micros(file), (2 * length).max(2 * self.step_micros(file)))
            }
            Condition::AfterPause => (SECOND + PAUSE_MICROS + RECOVERY_MICROS, (length / 2).max(SECOND)),
            _ => (WARM_UP_MICROS, length.max(2 * SECOND)),
        };
        let start = self.condition.lead_micros() + warm_up;
        start..start + length
    }

    fn scenario(self, file: &WorkloadFile, window: &Range<u64>) -> Result<Scenario, String> {
        let mut scenario = slowed(file, self.scale);
        let trickle = (self.rate() / 4.0).clamp(1.0, TRICKLE_PER_SECOND) as u64;
        let per_second = (self.rate().round() as u64).saturating_sub(trickle);
        let mut start = self.condition.lead_micros();
        if self.is_short {
            for halvings in (1..=RAMP_STEPS).rev() {
                let during = start..start + self.step_micros(file);
                start = during.end;
                scenario.load.spikes.push(Spike { during, per_second: per_second >> halvings });
            }
            scenario.disk.latency = file.scenario.disk.latency;
            keep_the_latency_of_the_network(&mut scenario);
        }
        scenario.load.spikes.extend([start..window.start, window.clone()].map(|during| Spike { during, per_second }));
        scenario.load.retries = if self.condition == Condition::AfterPause { retries(file) } else { 0 };
        scenario.workload.operations_per_second = trickle;
        // Spikes end with the last steady arrival, and the load must outlast the window.
        scenario.workload.duration_micros = window.end + 2 * SECOND / trickle;
        // Clients go to the nodes in order.
        scenario.workload.client_count = self.condition.coordinators(file);
        self.condition.inflict(&scenario)
    }

    fn outcome(self, scenario: &Scenario, record: &LoadRecord, window: &Range<u64>) -> Outcome {
        let per_second = |count: usize| (count as u64 * self.scale) as f64 * 1e6 / (window.end - window.start) as f64;
        // An operation may be several requests. The last one stands for it.
        let operations = record.attempts().iter().filter(|attempt| !attempt.is_continued);
        let sent = operations.clone().filter(|attempt| window.contains(&attempt.during.start));
        let served = sent.clone().filter(|attempt| attempt.ending == Ending::Served);
        let micros: Vec<u64> = served.map(|attempt| attempt.during.end - attempt.during.start).collect();
        let sent = sent.count();
        // By their end, because requests that only join a growing queue are no goodput.
        let ended =
            operations.filter(|attempt| attempt.ending == Ending::Served && window.contains(&attempt.during.end));
        let usage = Usage::around(scenario, record, window);
        Outcome {
            sent_per_second: per_second(sent),
            served_per_second: per_second(ended.count()),
            failed_share: (sent - micros.len()) as f64 / sent.max(1) as f64,
            latency: Latency::of(&micros),
            utilisation: usage.busiest_micros.map(|busy| (busy / usage.micros()).min(1.0)),
            rebuilding_share: 0.0,
        }
    }
}

/// The simulator draws a delay for each frame. On an ordered connection with thousands of frames a second, all would wait for the
/// slowest draws, and the median would be above the file's p99. A lossy network keeps its order, which stands for retransmission.
fn keep_the_latency_of_the_network(scenario: &mut Scenario) {
    let network = &scenario.network;
    if network.loss_ppm == 0 && network.links.iter().all(|link| link.loss_ppm.unwrap_or(0) == 0) {
        scenario.load.machines.iter_mut().for_each(|machine| machine.resources.is_ordered = false);
    }
}
