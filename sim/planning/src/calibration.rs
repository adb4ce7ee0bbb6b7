//! Fits the simulator's CPU costs to what real nodes use.
//!
//! ```text
//!   for each workload:   the sum over the costs of   how often an operation incurs it x the cost   ≈   CPU time per operation
//!                                                    ╰── counted in a simulation ───╯                  measured by the caller
//! ```
//!
//! Concurrent requests share messages and commits, so both sides are saturated, by the same number of clients.

use serde::Serialize;

use crate::capacity::machines::charge_for_disks;
use crate::capacity::saturation::{self, Saturation};
use crate::compaction::{DiskLoad, log_bytes};
use crate::file::{COST_NAMES, WorkloadFile};
use crate::work::Work;

/// Of every workload.
pub const KEYS: u64 = 1_000;
pub const CLIENTS: u64 = 200;

/// What a poll, a message and an engine call cost while they are counted.
const COUNTING_MICROS: f64 = 100.0;

/// Polls, messages and calls rise together, so noise could put all of the time on one. This weight prefers to spread it.
const RIDGE: f64 = 0.002;

/// A figure for each of [`COST_NAMES`] but the last.
type PerCost = [f64; 5];

/// A workload on three nodes, at `quorum`.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Workload {
    pub read_percent: u64,
    pub value_bytes: u64,
}

pub const WORKLOADS: [Workload; 6] = [
    Workload { read_percent: 0, value_bytes: 100 },
    Workload { read_percent: 50, value_bytes: 100 },
    Workload { read_percent: 100, value_bytes: 100 },
    Workload { read_percent: 0, value_bytes: 8_000 },
    Workload { read_percent: 50, value_bytes: 8_000 },
    Workload { read_percent: 100, value_bytes: 8_000 },
];

/// The position of the workload that also runs on nodes with small memtables.
pub const COMPACTED: usize = 3;

/// What an operation of that workload costs there, on all nodes together.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Compacted {
    pub micros: f64,
    /// Written by flushes and compactions.
    pub table_bytes: f64,
}

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Fit {
    /// In the order of [`COST_NAMES`], to two decimals.
    pub cost_micros: Vec<f64>,
    /// For each workload, the CPU time of an operation with these costs.
    pub fitted_micros: Vec<f64>,
}

/// What real nodes have shown.
#[derive(Debug, Clone, Copy)]
pub struct Measurements {
    /// The CPU time of all nodes for an operation of each of [`WORKLOADS`].
    pub micros: [f64; WORKLOADS.len()],
    pub compacted: Compacted,
    /// The median and the p99.
    pub sync_micros: [u64; 2],
}

/// A workload in a simulation.
#[derive(Debug, Clone, Copy)]
struct Simulated {
    workload: Workload,
    sync_micros: [u64; 2],
}

pub fn calibrate(measured: &Measurements, work: &Work<'_>) -> Result<Fit, String> {
    let all = |results: Vec<Option<Result<PerCost, String>>>| -> Result<Vec<PerCost>, String> {
        results.into_iter().map(|counts| counts.unwrap_or(Err("the time ran out".to_string()))).collect()
    };
    let simulations = WORKLOADS.map(|workload| Simulated { workload, sync_micros: measured.sync_micros });
    let counts = all(work.map("counting", &simulations, Simulated::counts))?;
    let costs = fit(&counts, &measured.micros);
    let counted: Vec<(Simulated, PerCost)> = simulations.into_iter().zip(counts).collect();
    let counts = all(work.map("simulation", &counted, |(simulation, counts)| simulation.corrected(counts, &costs, 1)))?;
    let costs = fit(&counts, &measured.micros);
    let Compacted { micros, table_bytes } = measured.compacted;
    let added_micros = (micros - measured.micros[COMPACTED]).max(0.0);
    let table_kilobyte = if table_bytes > 0.0 { rounded(1e3 * added_micros / table_bytes) } else { 0.0 };
    Ok(Fit {
        cost_micros: costs.into_iter().chain([table_kilobyte]).collect(),
        fitted_micros: counts.iter().map(|counts| total(counts, &costs)).collect(),
    })
}

fn rounded(micros: f64) -> f64 {
    (100.0 * micros).round() / 100.0
}

fn total(counts: &PerCost, costs: &PerCost) -> f64 {
    counts.iter().zip(costs).map(|(count, cost)| count * cost).sum()
}

fn saturate(file: &WorkloadFile, expected: f64, seed: u64) -> Result<Saturation, String> {
    saturation::search(file, expected, seed, &Work::QUIET)?.ok_or("the time ran out".to_string())
}

impl Simulated {
    fn file(&self, costs: &PerCost) -> Result<WorkloadFile, String> {
        let Workload { read_percent, value_bytes } = self.workload;
        let [median, p99] = self.sync_micros;
        let costs: Vec<String> =
            COST_NAMES.iter().zip(costs).map(|(name, micros)| format!("{name}: {:.0}ns", 1e3 * micros)).collect();
        let text = format!(
            "calibration: {{ cores: 1, sync: {{ median: {median}us, p99: {p99}us }}, costs: {{ {} }} }}\n\
             network: {{ latency: 50us }}\n\
             workload: {{ keys: {KEYS}, value_bytes: {value_bytes}, mix: {{ read: {read_percent}, write: {} }} }}",
            costs.join(", "),
            100 - read_percent
        );
        WorkloadFile::parse("calibration", &text)
    }

    /// How often an operation incurs each cost.
    fn counts(&self) -> Result<PerCost, String> {
        let file = self.file(&[COUNTING_MICROS, COUNTING_MICROS, 0.0, COUNTING_MICROS, 0.0])?;
        let found = saturate(&file, 2.0 * saturation::guess(&file), 1)?;
        // No meter counts engine calls, but they take the rest of the time.
        let calls = (found.cpu_micros / COUNTING_MICROS - found.polls - found.messages).max(0.0);
        let copies = file.shares()[1] * f64::from(file.scenario.cluster.replication);
        Ok([found.polls, found.messages, found.kilobytes, calls, copies * log_bytes(&file) / 1e3])
    }

    /// How much requests share depends on the costs. This scales the counts to the time that a simulation with `costs` takes.
    fn corrected(&self, counts: &PerCost, costs: &PerCost, seed: u64) -> Result<PerCost, String> {
        let [_, _, kilobytes, _, log_kilobytes] = *counts;
        let load = DiskLoad { written_bytes: [1e3 * log_kilobytes, 0.0], ..DiskLoad::default() };
        let file = charge_for_disks(&self.file(costs)?, &load, kilobytes);
        let micros = total(counts, costs);
        let found = saturate(&file, file.nodes() as f64 * 1e6 / micros, seed)?;
        Ok(counts.map(|count| count * found.cpu_micros / micros))
    }
}

/// Least squares of the relative errors, without negative costs, by coordinate descent.
fn fit(counts: &[PerCost], measured_micros: &[f64]) -> PerCost {
    let rows: Vec<PerCost> =
        counts.iter().zip(measured_micros).map(|(counts, micros)| counts.map(|count| count / micros)).collect();
    let mut costs = PerCost::default();
    for _ in 0..20_000 {
        for cost in 0..costs.len() {
            let slope: f64 = rows.iter().map(|row| row[cost] * (1.0 - total(row, &costs))).sum();
            let weight: f64 = rows.iter().map(|row| row[cost] * row[cost]).sum();
            costs[cost] = ((costs[cost] + slope / weight) / (1.0 + RIDGE)).max(0.0);
        }
    }
    costs.map(rounded)
}

#[cfg(test)]
mod tests {
    use super::*;

    const COUNTS: [PerCost; 5] = [
        [30.0, 10.0, 1.0, 6.0, 0.5],
        [21.0, 8.0, 0.8, 4.0, 0.3],
        [12.0, 6.0, 0.5, 2.0, 0.0],
        [31.0, 10.0, 40.0, 6.0, 24.0],
        [12.0, 6.0, 24.0, 2.0, 0.0],
    ];

    #[test]
    fn costs_that_explain_the_measurements_are_found_and_none_is_negative() {
        let micros = |[polls, messages, kilobytes, _, stored]: PerCost| {
            3.0 * polls + 9.0 * messages + 0.4 * kilobytes + 20.0 * stored
        };
        let measured = COUNTS.map(micros);
        let costs = fit(&COUNTS, &measured);
        let is_near = |(counts, measured): (&PerCost, f64)| (total(counts, &costs) / measured - 1.0).abs() < 0.02;
        assert!(COUNTS.iter().zip(measured).all(is_near), "{costs:?}");
        assert!((0.3..0.7).contains(&costs[2]) && (18.0..21.0).contains(&costs[4]), "{costs:?}");
        let cheaper_when_large = fit(&COUNTS, &[200.0, 150.0, 100.0, 150.0, 70.0]);
        assert_eq!([cheaper_when_large[2], cheaper_when_large[4]], [0.0; 2]);
    }

    #[test]
    #[ignore = "slow"]
    fn corrected_counts_predict_the_cpu_time_of_another_run() {
        let simulated = Simulated { workload: WORKLOADS[COMPACTED], sync_micros: [500, 2_000] };
        let counts = simulated.counts().unwrap();
        // The coordinator receives the value and sends two copies, which two replicas receive. All three log it.
        assert!((39.0..43.0).contains(&counts[2]) && (24.0..25.0).contains(&counts[4]), "{counts:?}");
        let costs = [4.0, 9.0, 0.5, 20.0, 10.0];
        let [first, second] = [1, 2].map(|seed| total(&simulated.corrected(&counts, &costs, seed).unwrap(), &costs));
        assert!((first / second - 1.0).abs() < 0.1 && first > 240.0, "{first} us, and then {second} us");
    }
}
