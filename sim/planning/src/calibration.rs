//! Fits the simulator's four CPU costs to what real nodes use.
//!
//! ```text
//!   for each workload:   polls x poll + messages x message + kilobytes x kilobyte + calls x engine_call  ≈  CPU time per operation
//!                        ╰──────────────── counted in a simulation ──────────────────╯                      measured by the caller
//! ```

use serde::Serialize;

use crate::capacity::Condition;
use crate::capacity::trial::Trial;
use crate::file::WorkloadFile;
use crate::work::Work;

pub const COST_NAMES: [&str; 4] = ["poll", "message", "kilobyte", "engine_call"];

/// The keys of every workload.
pub const KEYS: u64 = 200;

/// With as many cores, a cost of as many microseconds adds one to the meter.
const UNIT: u64 = 1_000;
const RATE: f64 = 1_000.0;

/// A workload on three nodes, at `quorum`.
#[derive(Debug, Clone, Copy, Serialize)]
pub struct Workload {
    pub read_percent: u64,
    pub value_bytes: u64,
}

/// Each reads the values that the one before it wrote.
pub const WORKLOADS: [Workload; 5] = [
    Workload { read_percent: 0, value_bytes: 100 },
    Workload { read_percent: 50, value_bytes: 100 },
    Workload { read_percent: 100, value_bytes: 100 },
    Workload { read_percent: 0, value_bytes: 8_000 },
    Workload { read_percent: 100, value_bytes: 8_000 },
];

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct Fit {
    /// In the order of [`COST_NAMES`].
    pub cost_micros: [u64; 4],
    /// For each workload, the CPU time of an operation with these costs.
    pub fitted_micros: Vec<f64>,
}

/// `measured_micros` is the CPU time of all nodes for an operation of each of [`WORKLOADS`].
pub fn calibrate(measured_micros: &[f64], work: &Work<'_>) -> Result<Fit, String> {
    let counts = work.map("simulation", &WORKLOADS, |workload| counts(*workload));
    let counts: Vec<[f64; 4]> = counts
        .into_iter()
        .map(|counts| counts.unwrap_or(Err("the time ran out".to_string())))
        .collect::<Result<_, _>>()?;
    Ok(fit(&counts, measured_micros))
}

/// How often an operation incurs each cost.
fn counts(workload: Workload) -> Result<[f64; 4], String> {
    let [polls, messages, kilobytes, calls] = COST_NAMES.map(|cost| count(workload, cost));
    Ok([polls?, messages?, kilobytes?, calls?])
}

fn count(Workload { read_percent, value_bytes }: Workload, cost: &str) -> Result<f64, String> {
    let costs = COST_NAMES.map(|name| format!("{name}: {}us", if name == cost { UNIT } else { 0 }));
    let text = format!(
        "machines: {{ cores: {UNIT}, costs: {{ {} }} }}\n\
         workload: {{ keys: {KEYS}, value_bytes: {value_bytes}, mix: {{ read: {read_percent}, write: {} }} }}",
        costs.join(", "),
        100 - read_percent
    );
    let trial = Trial { condition: Condition::Healthy, offered: RATE, scale: 1, is_short: true };
    let outcome = trial.run(&WorkloadFile::parse("calibration", &text)?, 1)?;
    Ok(outcome.cpu_micros as f64 / outcome.latency.ok_or("the simulation served nothing")?.requests as f64)
}

/// Least squares of the relative errors, without negative costs, by coordinate descent.
fn fit(counts: &[[f64; 4]], measured_micros: &[f64]) -> Fit {
    let total =
        |counts: &[f64; 4], costs: &[f64; 4]| counts.iter().zip(costs).map(|(count, cost)| count * cost).sum::<f64>();
    let rows: Vec<[f64; 4]> =
        counts.iter().zip(measured_micros).map(|(counts, micros)| counts.map(|count| count / micros)).collect();
    let mut costs = [0.0; 4];
    // A scenario takes whole microseconds. Each cost is rounded in turn, and the others make up for it.
    let order = [2, 0, 1, 3];
    for rounded in 0..order.len() {
        for _ in 0..20_000 {
            for &cost in &order[rounded..] {
                let slope: f64 = rows.iter().map(|row| row[cost] * (1.0 - total(row, &costs))).sum();
                let weight: f64 = rows.iter().map(|row| row[cost] * row[cost]).sum();
                costs[cost] = (costs[cost] + slope / weight).max(0.0);
            }
        }
        costs[order[rounded]] = costs[order[rounded]].round();
    }
    Fit {
        cost_micros: costs.map(|cost| cost as u64),
        fitted_micros: counts.iter().map(|counts| total(counts, &costs)).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const COUNTS: [[f64; 4]; 5] = [
        [30.0, 10.0, 1.0, 6.0],
        [21.0, 8.0, 0.8, 4.0],
        [12.0, 6.0, 0.5, 2.0],
        [31.0, 10.0, 40.0, 6.0],
        [12.0, 6.0, 24.0, 2.0],
    ];

    #[test]
    fn costs_that_explain_the_measurements_are_found_and_none_is_negative() {
        let measured = COUNTS.map(|[polls, messages, kilobytes, _]| 3.0 * polls + 9.0 * messages + 2.0 * kilobytes);
        let fitted = fit(&COUNTS, &measured);
        assert!(
            fitted.fitted_micros.iter().zip(measured).all(|(fitted, measured)| (fitted / measured - 1.0).abs() < 0.02),
            "{fitted:?}"
        );
        assert_eq!(fitted.cost_micros[2], 2);
        assert_eq!(fit(&COUNTS, &[200.0, 150.0, 100.0, 150.0, 70.0]).cost_micros[2], 0);
    }

    #[test]
    fn a_write_is_counted_as_its_messages() {
        let messages = count(Workload { read_percent: 0, value_bytes: 100 }, "message").unwrap();
        // The coordinator receives the value and sends two copies, which two replicas receive. Each has a reply.
        assert!((10.0..11.0).contains(&messages), "{messages}");
    }
}
