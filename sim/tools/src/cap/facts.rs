//! Converts survey results to the report's types, so that the reports crate does not depend on the simulator.
//!
//! ```text
//!   cells, their runs, settings ──▶ CapFacts { fault descriptions, cells with their theoretical predictions }
//! ```

use reports::cap::{CapCell, CapFacts, CapFault, CapRun};

use super::cell::{Case, Condition, Settings};
use super::theory::theory;

/// Builds the report data. `folder` holds the cells' scenario files, and `command` regenerates the report.
pub fn facts_of_cases(
    cells: &[Case],
    runs: Vec<Vec<CapRun>>,
    settings: &Settings,
    folder: &str,
    command: String,
) -> CapFacts {
    let fault = settings.fault_micros();
    let told = Condition::ALL.into_iter().filter(|fault| cells.iter().any(|one| one.fault == *fault));
    CapFacts {
        seed: settings.seed,
        duration_micros: settings.duration_micros,
        fault_from_micros: fault.start,
        fault_until_micros: fault.end,
        setting: format!(
            "Workload: ten clients at each node send {} operations a second in total, half reads and half writes of 16 \
             to 100 bytes, to {} equally popular keys, without retries or session tokens. Cluster: each of N nodes \
             holds every key, with the defaults of a production node (a metadata group, 64 partitions, 64 MiB \
             memtables, a sync before each acknowledgement, a timeout of 1 s). Median latency is 1 ms for messages \
             (p99 10 ms) and 80 µs for syncs (p99 2 ms).",
            Settings::RATE,
            Settings::KEYS
        ),
        command,
        faults: told.map(words).collect(),
        cells: cells.iter().zip(runs).map(|(cell, runs)| cell_facts(cell, runs, settings, folder)).collect(),
    }
}

fn cell_facts(cell: &Case, runs: Vec<CapRun>, settings: &Settings, folder: &str) -> CapCell {
    let (read_replicas, write_replicas) = cell.replicas();
    CapCell {
        key: cell.to_string(),
        nodes: u64::from(cell.nodes),
        read: cell.keys.label().map_or_else(|| cell.read.to_string(), str::to_string),
        write: cell.keys.label().map_or_else(|| cell.write.to_string(), str::to_string),
        read_replicas: read_replicas as u64,
        write_replicas: write_replicas as u64,
        fault: cell.fault.key().to_string(),
        struck: cell.struck(),
        replay: format!("storm run {folder}/{cell}.yaml --seed {}", cell.seed(settings, 0)),
        theory: theory(cell, &runs),
        runs,
    }
}

fn words(fault: Condition) -> CapFault {
    let minority = ["on the minority side", "on the majority side"];
    let (title, under, [struck, others], about) = match fault {
        Condition::None => (
            "no fault",
            "Without faults",
            ["", ""],
            "The baseline cost of each consistency level, with no faults injected.",
        ),
        Condition::MinorityCutOff => (
            "minority cut off",
            "With the minority cut off",
            minority,
            "A minority (n1 of three, n1 and n2 of five) is partitioned from the majority in both directions.",
        ),
        Condition::MajoritySplit => (
            "majority split",
            "With no majority on any side",
            ["", ""],
            "The network is partitioned into three groups, none of which is a majority.",
        ),
        Condition::OneWay => (
            "one-way",
            "With a one-way partition",
            minority,
            "The minority receives all messages, but every request and response that it sends is dropped.",
        ),
        Condition::Flapping => (
            "flapping",
            "With a partition that flaps twice a second",
            minority,
            "The minority is partitioned for 100 to 300 ms every 400 to 600 ms.",
        ),
        Condition::SlowNode => (
            "slow node",
            "With one slow node",
            ["through the slow node", "through the others"],
            "The disk of n1 is 50 times slower, and messages to and from n1 take 50 ms (p99 200 ms).",
        ),
        Condition::CrashLoop => (
            "crash loop",
            "With one node in a crash loop",
            ["through the crashing node", "through the others"],
            "n1 loses power about once a second, restarts after 100 to 200 ms, and crashes twice more, each time \
             within 60 ms of restarting.",
        ),
        Condition::SkewedClocks => (
            "skewed clocks",
            "With clocks 400 ms apart",
            ["", ""],
            "Clocks are alternately 200 ms behind and ahead for the whole run, and the last node's is correct. This \
             is within the maximum clock offset. A write at `quorum` or `all` first asks the replicas for their highest \
             timestamp. Clocks order the writes at `one`.",
        ),
        Condition::ClockOrder => (
            "clock order",
            "With clocks 400 ms apart that order all writes",
            ["", ""],
            "The same clocks, in a keyspace with `order: clock`, which saves each write a round trip. Every coordinator \
             is a replica, and timestamps a write above those that it has received, so a cluster with more nodes than \
             replicas loses more.",
        ),
        Condition::MovingData => (
            "moving data",
            "During a rebalance",
            ["", ""],
            "The cluster has one more node than replicas. One node's data moves to the others and back, a few \
             partitions at a time.",
        ),
        Condition::LostDisk => (
            "lost disk",
            "After a lost disk",
            ["through the node that lost it", "through the others"],
            "n1 is cut off from the other nodes for 300 ms and then loses its disk. It restarts empty after 500 ms, and \
             is rebuilt from the others.",
        ),
    };
    let [title, under, struck, others, about] = [title, under, struck, others, about].map(str::to_string);
    CapFault { key: fault.key().to_string(), title, under, struck, others, about }
}
