//! The most operations that a cluster serves in the workload's own mix.
//!
//! ```text
//!   clients that each wait for their reply ─▶ 30% of the operations: warm-up ─▶ 50%: measured ─▶ the rest, as clients finish
//! ```
//!
//! The goodput of an overloaded cluster is no measure of that: it refuses costly operations more often than cheap ones. Here the
//! timeout is long, so nothing is refused.

use cluster::world::NodeId;
use engine::world::Rng;
use stormglass_check::history::OperationKind;
use stormglass_harness::load::{Ending, LoadRecord};
use stormglass_harness::runtime::{Meters, Resources};
use stormglass_runner::scenario::{ListedOperation, Scenario};
use stormglass_runner::workload::keys::KeyChooser;

use super::machines::{SECOND, Usage, request_micros, simulated_rate, slowed};
use super::outage::Condition;
use crate::file::WorkloadFile;
use crate::work::Work;

/// The clients, as a share of the operations of a second. That is their latency in seconds, which is above admission's target.
const CLIENTS_PER_RATE: f64 = 0.2;
const CLIENTS_PER_NODE_MIN: u32 = 4;
const OPERATIONS_PER_CLIENT: u32 = 16;
const SECONDS_MAX: f64 = 30.0;
const TIMEOUT_MICROS: u64 = 30 * SECOND;

const SEARCH_STEPS_MAX: usize = 6;
const RATE_MIN: f64 = 2.0;
const RATE_MAX: f64 = 1e9;

/// With more failures, the operations that were served have another mix.
const FAILED_SHARE_MAX: f64 = 0.05;

/// A resource that is less busy than this is not the limit.
const SATURATED_MIN: f64 = 0.6;

/// The multiples of this number are spread most evenly over the fractions, so every short run of operations has the mix.
const GOLDEN_RATIO: f64 = 0.618_033_988_749_895;

#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Saturation {
    /// Operations per second, for the file's machines. 0 if the workload is not served.
    pub(crate) goodput: f64,
    /// Of the busiest link, disk and CPU.
    pub(crate) utilisation: [f64; 3],
    /// How many times slower the simulated machines were.
    pub(crate) scale: u64,
    /// The rest is for one operation, on all nodes together.
    pub(crate) polls: f64,
    /// Sent and received.
    pub(crate) messages: f64,
    pub(crate) kilobytes: f64,
    /// For how long the file's processors were busy.
    pub(crate) cpu_micros: f64,
}

impl Saturation {
    /// The load that fills the bottleneck. A fixed number of clients leaves it idle now and then.
    pub(super) fn capacity(&self) -> f64 {
        let busiest = self.utilisation.into_iter().fold(0.0, f64::max);
        if busiest >= SATURATED_MIN { self.goodput / busiest } else { self.goodput }
    }

    /// `link`, `disk` or `CPU`; `None` if all have room.
    pub(super) fn bottleneck(&self) -> Option<&'static str> {
        let resources = self.utilisation.into_iter().zip(Meters::RESOURCES);
        let busiest = resources.max_by(|one, other| one.0.total_cmp(&other.0));
        busiest.filter(|(share, _)| *share >= SATURATED_MIN).map(|(_, resource)| resource)
    }
}

/// Measures a healthy cluster until the machines are slowed by the right factor. `None` if the time ran out.
pub(crate) fn search(
    file: &WorkloadFile,
    guess: f64,
    seed: u64,
    work: &Work<'_>,
) -> Result<Option<Saturation>, String> {
    let mut expected = guess;
    for step in 0..SEARCH_STEPS_MAX {
        if expected >= RATE_MAX {
            return Err(
                "no limit of the machines is reached at any load; set machines.cores and machines.link".to_string()
            );
        }
        if !work.has_time() {
            return Ok(None);
        }
        (work.progress)("search", step, SEARCH_STEPS_MAX);
        let found = measure(file, Condition::Healthy, expected.max(RATE_MIN), seed)?;
        let busiest = found.utilisation.into_iter().fold(0.02, f64::max);
        let next = if found.goodput > 0.0 { found.goodput / busiest } else { expected / 8.0 };
        let is_settled = (0.6..1.6).contains(&(next / expected)) || step + 1 == SEARCH_STEPS_MAX;
        if is_settled && found.goodput >= RATE_MIN {
            return Ok(Some(found));
        }
        if next < RATE_MIN && expected <= RATE_MIN {
            break;
        }
        expected = next;
    }
    Err(format!(
        "the simulated cluster serves fewer than {RATE_MIN} operations a second; check the machines' limits against the size of values"
    ))
}

/// A rough capacity, at which the search begins.
pub(crate) fn guess(file: &WorkloadFile) -> f64 {
    let [reads, writes, _] = file.shares();
    let copies = writes * f64::from(file.scenario.cluster.replication);
    let bytes = file.value_bytes() + 200.0;
    let of_machine = |machine: Resources| {
        let fixed_nanos = 15 * machine.poll_micros + 6 * machine.message_micros + 2 * machine.engine_call_micros;
        let nanos = fixed_nanos as f64 + 2.0 * (copies + reads) * bytes / 1e3 * machine.kilobyte_micros as f64;
        let limits_and_demands = [
            (machine.link_bytes_per_second as f64, bytes * (copies - writes + 1.5 * reads).max(0.1)),
            (machine.disk_bytes_per_second as f64, bytes * copies),
            (machine.cores as f64 * 1e6, nanos),
        ];
        let limited = limits_and_demands.into_iter().filter(|(limit, _)| *limit > 0.0);
        limited.map(|(limit, demand)| limit / demand).fold(f64::INFINITY, f64::min)
    };
    let machines = file.scenario.cluster.nodes().map(|node| file.scenario.load.resources(node));
    file.nodes() as f64 * machines.map(of_machine).fold(f64::INFINITY, f64::min)
}

/// `expected` is roughly the result, and decides the scale and the length of the run.
pub(super) fn measure(
    file: &WorkloadFile,
    condition: Condition,
    expected: f64,
    seed: u64,
) -> Result<Saturation, String> {
    // Over long distances, the same clients saturate only slower machines.
    let slowest_seconds = 2.0 * request_micros(file) as f64 / 1e6;
    let wanted_rate = simulated_rate(file) * (CLIENTS_PER_RATE / slowest_seconds).min(1.0);
    let scale = ((expected / wanted_rate).round() as u64).max(1);
    let rate = expected / scale as f64;
    let clients = (CLIENTS_PER_RATE * simulated_rate(file)).min(rate * SECONDS_MAX / f64::from(OPERATIONS_PER_CLIENT));
    let clients = (clients as u32).max(CLIENTS_PER_NODE_MIN * file.nodes() as u32);
    let micros = (f64::from(clients * OPERATIONS_PER_CLIENT) / rate * 1e6) as u64;

    let mut scenario = slowed(file, scale);
    scenario.load.retries = 0;
    scenario.workload.operations_per_second = 1;
    scenario.workload.duration_micros = condition.lead_micros() + micros.max(SECOND) * 5 / 4;
    let mut scenario = condition.inflict(&scenario)?;
    scenario.cluster.coordinator_timeout_micros = TIMEOUT_MICROS;
    scenario.workload.client_timeout_micros = TIMEOUT_MICROS + SECOND;
    scenario.workload.client_count = clients;
    scenario.workload.operations = operations(file, &scenario, condition, seed);
    let ballast_bytes = condition.ballast_bytes(file, scale, micros);
    let record = scenario.meter(seed, ballast_bytes).map_err(|why| format!("a simulation ended early: {why}"))?;
    Ok(saturation(file, &scenario, &record, scale).unwrap_or(Saturation { scale, ..Saturation::default() }))
}

/// All are due at once, so each client sends its next one when the last is answered. It asks the nodes in turn.
fn operations(file: &WorkloadFile, scenario: &Scenario, condition: Condition, seed: u64) -> Vec<ListedOperation> {
    let workload = &scenario.workload;
    let chooser = KeyChooser::new(workload.key_count, workload.distribution);
    let mut rng = Rng::from_seed(seed).fork("saturation");
    let [reads, writes, _] = file.shares();
    let mut operations = Vec::new();
    for round in 0..OPERATIONS_PER_CLIENT {
        for client in 0..workload.client_count {
            let drawn = (f64::from(client * OPERATIONS_PER_CLIENT + round) * GOLDEN_RATIO).fract();
            let mut kind = if drawn < reads { OperationKind::Read } else { OperationKind::Delete };
            let mut value_bytes = 0;
            if (reads..reads + writes).contains(&drawn) {
                kind = OperationKind::Write;
                let usual = rng.within(u64::from(workload.value_bytes_least)..u64::from(workload.value_bytes_most) + 1);
                value_bytes = scenario.load.value_bytes(usual, &mut rng) as u32;
            }
            let node = NodeId(((client + round) % condition.coordinators(file) + 1) as u16);
            let key = chooser.choose(&mut rng);
            let at_micros = condition.lead_micros();
            operations.push(ListedOperation { at_micros, client, kind, key, value_bytes, through: Some(node) });
        }
    }
    operations
}

/// `None` if too few operations were served.
fn saturation(file: &WorkloadFile, scenario: &Scenario, record: &LoadRecord, scale: u64) -> Option<Saturation> {
    let workload = &scenario.workload;
    let operations = record.attempts().iter().filter(|attempt| !attempt.is_continued);
    let operations = operations.filter(|attempt| attempt.during.end <= workload.duration_micros);
    let served = operations.clone().filter(|attempt| attempt.ending == Ending::Served);
    let mut ends: Vec<u64> = served.map(|attempt| attempt.during.end).collect();
    ends.sort_unstable();
    let failed = operations.count() - ends.len();
    if ends.len() < 2 * workload.client_count as usize || failed as f64 > FAILED_SHARE_MAX * ends.len() as f64 {
        return None;
    }
    let window = ends[ends.len() * 3 / 10]..ends[ends.len() * 8 / 10];
    let count = |from: u64, until: u64| ends.iter().filter(|end| from < **end && **end <= until).count() as f64;
    let per_micro = count(window.start, window.end) / (window.end - window.start).max(1) as f64;
    let usage = Usage::around(scenario, record, &window);
    let metered = count(usage.during.start, usage.during.end).max(1.0);
    // What one node sends, another receives. Clients receive the values of reads, and send those of writes.
    let [reads, writes, _] = file.shares();
    let bytes_sent = usage.bytes_sent as f64 / metered;
    let bytes_received = (bytes_sent + (writes - reads) * file.value_bytes()).max(0.0);
    Some(Saturation {
        goodput: per_micro * 1e6 * scale as f64,
        utilisation: usage.busiest_micros.map(|busy| (busy / metered * per_micro).min(1.0)),
        scale,
        polls: usage.polls as f64 / metered,
        messages: 2.0 * usage.messages_sent as f64 / metered,
        kilobytes: (bytes_sent + bytes_received) / 1e3,
        cpu_micros: usage.cpu_micros as f64 / metered / scale as f64,
    })
}
