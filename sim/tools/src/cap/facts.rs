//! Converts survey results to the report's types, so that the reports crate does not depend on the simulator.
//!
//! ```text
//!   cells, their runs, settings ──▶ CapFacts { fault descriptions, cells with their theoretical predictions }
//! ```

use reports::cap::{CapCell, CapFacts, CapFault, CapRun};

use super::cell::{Fault, Settings};
use super::surveyed::Surveyed;
use super::theory::theory;

/// Builds the report data. `folder` holds the cells' scenario files, and `command` regenerates the report.
pub fn facts<C: Into<Surveyed> + Copy>(
    cells: &[C],
    runs: Vec<Vec<CapRun>>,
    settings: &Settings,
    folder: &str,
    command: String,
) -> CapFacts {
    let cells: Vec<Surveyed> = cells.iter().map(|cell| (*cell).into()).collect();
    let fault = settings.fault_micros();
    let told = Fault::ALL.into_iter().filter(|fault| cells.iter().any(|one| one.cell().fault == *fault));
    CapFacts {
        seed: settings.seed,
        duration_micros: settings.duration_micros,
        fault_from_micros: fault.start,
        fault_until_micros: fault.end,
        setting: format!(
            "Each cluster of N nodes holds N replicas of each of {} keys, and syncs writes before acknowledging them. \
             Median latency is 1 ms for messages (p99 10 ms) and 80 µs for syncs (p99 2 ms). Clients at every node \
             send {} operations a second in total, half of them reads. Coordinators time out after 1 s, and nothing \
             is retried.",
            Settings::KEYS,
            Settings::RATE
        ),
        command,
        faults: told.map(words).collect(),
        cells: cells.iter().zip(runs).map(|(cell, runs)| cell_facts(cell, runs, settings, folder)).collect(),
    }
}

fn cell_facts(surveyed: &Surveyed, runs: Vec<CapRun>, settings: &Settings, folder: &str) -> CapCell {
    let cell = surveyed.cell();
    let (read_replicas, write_replicas) = cell.replicas();
    CapCell {
        key: surveyed.to_string(),
        nodes: u64::from(cell.nodes),
        read: surveyed.word().map_or_else(|| cell.read.to_string(), str::to_string),
        write: surveyed.word().map_or_else(|| cell.write.to_string(), str::to_string),
        read_replicas: read_replicas as u64,
        write_replicas: write_replicas as u64,
        fault: cell.fault.key().to_string(),
        struck: cell.struck(),
        replay: format!("storm run {folder}/{surveyed}.yaml --seed {}", cell.seed(settings, 0)),
        theory: theory(surveyed, &runs),
        runs,
    }
}

fn words(fault: Fault) -> CapFault {
    let minority = ["on the minority side", "on the majority side"];
    let (title, under, [struck, others], about) = match fault {
        Fault::None => (
            "no fault",
            "Without faults",
            ["", ""],
            "The baseline cost of each consistency level, with no faults injected.",
        ),
        Fault::MinorityCutOff => (
            "minority cut off",
            "With the minority cut off",
            minority,
            "A minority (n1 of three, n1 and n2 of five) is partitioned from the majority in both directions.",
        ),
        Fault::MajoritySplit => (
            "majority split",
            "With no majority on any side",
            ["", ""],
            "The network is partitioned into three groups, none of which is a majority.",
        ),
        Fault::OneWay => (
            "one-way",
            "With a one-way partition",
            minority,
            "The minority receives all messages, but every request and response that it sends is dropped.",
        ),
        Fault::Flapping => (
            "flapping",
            "With a partition that flaps twice a second",
            minority,
            "The minority is partitioned for 100 to 300 ms every 400 to 600 ms.",
        ),
        Fault::SlowNode => (
            "slow node",
            "With one slow node",
            ["through the slow node", "through the others"],
            "The disk of n1 is 50 times slower, and messages to and from n1 take 50 ms (p99 200 ms).",
        ),
        Fault::CrashLoop => (
            "crash loop",
            "With one node in a crash loop",
            ["through the crashing node", "through the others"],
            "n1 loses power about once a second, restarts after 100 to 200 ms, and crashes twice more, each time \
             within 60 ms of restarting.",
        ),
        Fault::SkewedClocks => (
            "skewed clocks",
            "With clocks 400 ms apart",
            ["", ""],
            "Clocks are alternately 200 ms behind and ahead for the whole run, and the last node's is correct. This \
             is within the maximum clock offset.",
        ),
        Fault::MovingData => (
            "moving data",
            "During a rebalance",
            ["", ""],
            "The cluster has one more node than replicas. One node's data moves to the others and back, a few \
             partitions at a time.",
        ),
    };
    let [title, under, struck, others, about] = [title, under, struck, others, about].map(str::to_string);
    CapFault { key: fault.key().to_string(), title, under, struck, others, about }
}
