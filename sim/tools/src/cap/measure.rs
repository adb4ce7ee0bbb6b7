//! Measures one run of a cell: availability, stale reads and their age, lost writes, and latency.
//!
//! ```text
//!   fault active     ├──────────────────────────────────────────┤
//!   counted          ╰─ 100 ms ─ operations invoked here ─ 560 ms ─╯   the margins exclude operations that span an edge
//! ```
//!
//! Stale reads and lost writes are those of `stale_reads` and `lost_writes`, over the whole run.

use std::collections::BTreeMap;

use reports::cap::{AGE_CLASSES, CapRun, age_class};

use super::cell::{Case, Keys, Settings};
use crate::check::{Findings, Phase};
use crate::history::{History, Operation, OperationKind};
use crate::run::Measured;
use crate::scenario::Scenario;

/// Margin at both ends of the fault, longer than the slowest message plus the slowest sync. Without it, when only responses are
/// lost, a request that takes 15 ms could be answered successfully after the fault ends.
const MARGIN_MICROS: u64 = 100_000;

/// Extra end margin for other operations. One may wait a third of the timeout for admission, and a read asks its remaining
/// replicas up to an eighth later.
const HEDGE_MICROS: u64 = 460_000;

/// Extra end margin for consensus operations, and for writes that ask for stamps. They repeat their questions until the timeout, and
/// succeed once the fault heals.
const PATIENCE_MICROS: u64 = 1_000_000;

impl Case {
    /// Runs it once and measures it.
    ///
    /// # Panics
    /// If its scenario text is invalid, which is a bug.
    pub fn measure(&self, settings: &Settings, run: u64) -> CapRun {
        let plan =
            self.scenario(settings, run).unwrap_or_else(|error| panic!("cell {self} is not a valid scenario: {error}"));
        of_observations(self, settings, &plan.measure(plan.seed), &plan)
    }
}

fn of_observations(cell: &Case, settings: &Settings, run: &Measured, plan: &Scenario) -> CapRun {
    let Measured { seen, declined, stale_reads, ever_lost_writes } = run;
    let fault = settings.fault_micros();
    let is_patient = plan.workload.target.uses_consensus() || (cell.keys == Keys::Rows && cell.replicas().1 > 1);
    let waits_micros = if is_patient { PATIENCE_MICROS } else { HEDGE_MICROS };
    let (from_micros, until_micros) = (fault.start + MARGIN_MICROS, fault.end - MARGIN_MICROS - waits_micros);
    let window = Phase { name: String::new(), from_micros, until_micros };
    let counted = seen.history.operations.iter().filter(|operation| window.contains(operation.invoked_micros));
    let (reads, writes): (Vec<&Operation>, Vec<&Operation>) =
        counted.partition(|operation| operation.kind == OperationKind::Read && !declined.contains(&operation.id));
    let mut measured = CapRun {
        seed: plan.seed,
        trace: seen.trace.to_string(),
        reads: answered(cell, &reads),
        writes: answered(cell, &writes),
        kept: ever_lost_writes.examined,
        lost: ever_lost_writes.anomalies.len() as u64,
        read_micros: percentiles(&reads),
        write_micros: percentiles(&writes),
        unsettled: (!seen.unsettled.is_empty()).then(|| seen.unsettled.join("; ")),
        ..CapRun::default()
    };
    add_staleness(&mut measured, stale_reads, &seen.history, &window);
    measured
}

/// By node: (successful, total) operations.
fn answered(cell: &Case, counted: &[&Operation]) -> Vec<(u64, u64)> {
    let mut by_node = vec![(0, 0); usize::from(cell.nodes)];
    for operation in counted {
        let number = operation.coordinator.trim_start_matches('n').parse::<usize>().ok();
        let place = number.and_then(|number| number.checked_sub(1));
        if let Some((ok, all)) = place.and_then(|place| by_node.get_mut(place)) {
            *ok += u64::from(operation.outcome.is_ok());
            *all += 1;
        }
    }
    by_node
}

/// Median and 99th percentile of the operations that were answered.
fn percentiles(counted: &[&Operation]) -> Option<(u64, u64)> {
    let answered = counted.iter().filter(|operation| operation.outcome.is_ok());
    let took: Vec<u64> =
        answered.filter_map(|operation| Some(operation.completed_micros? - operation.invoked_micros)).collect();
    if took.is_empty() {
        return None;
    }
    let percentiles = stormglass_check::check::latency::percentiles(took);
    Some((percentiles.micros_p50, percentiles.micros_p99))
}

fn add_staleness(measured: &mut CapRun, stale: &Findings, history: &History, window: &Phase) {
    // A read that misses several writes counts as one stale read, with the age of the most recent.
    let mut by_read: BTreeMap<u32, u64> = BTreeMap::new();
    for anomaly in &stale.anomalies {
        if let Some(id) = anomaly.operations.first() {
            let age = anomaly.behind_micros.unwrap_or_default();
            by_read.entry(*id).and_modify(|least| *least = age.min(*least)).or_insert(age);
        }
    }
    let ages = ages(history);
    (measured.examined_whole, measured.stale_whole) = (ages.len() as u64, by_read.len() as u64);
    (measured.reads_by_age, measured.stale_by_age) = (vec![0; AGE_CLASSES], vec![0; AGE_CLASSES]);
    for (read, age) in ages {
        if window.contains(read.invoked_micros) {
            measured.examined += 1;
            measured.reads_by_age[age_class(age)] += 1;
        }
    }
    let mut behind: Vec<u64> = Vec::new();
    for (id, age) in by_read {
        if let Some(read) = history.operations.get(id as usize)
            && window.contains(read.invoked_micros)
        {
            measured.stale_by_age[age_class(age)] += 1;
            behind.push(age);
        }
    }
    behind.sort_unstable();
    measured.stale = behind.len() as u64;
    measured.stale_age_p50_micros = behind.get(behind.len().saturating_sub(1) / 2).copied();
    measured.stale_age_max_micros = behind.last().copied();
}

/// Each successful read that follows an acknowledged write to its key, with the time since that acknowledgement. As in
/// `stale_reads`, the reference is the last-invoked write among those acknowledged before the read.
fn ages(history: &History) -> Vec<(&Operation, u64)> {
    let mut by_key: BTreeMap<&str, Vec<Acknowledged>> = BTreeMap::new();
    for operation in &history.operations {
        if operation.kind != OperationKind::Read
            && operation.outcome.is_ok()
            && let Some(completed) = operation.completed_micros
        {
            let newest = (operation.invoked_micros, completed);
            by_key.entry(&operation.key).or_default().push(Acknowledged { completed, newest });
        }
    }
    for acknowledged in by_key.values_mut() {
        acknowledged.sort_by_key(|one| one.completed);
        let mut newest = (0, 0);
        for one in acknowledged.iter_mut() {
            newest = one.newest.max(newest);
            one.newest = newest;
        }
    }
    let reads = history.operations.iter().filter(|one| one.kind == OperationKind::Read && one.outcome.is_ok());
    reads
        .filter_map(|read| {
            let acknowledged = by_key.get(read.key.as_str())?;
            let before = acknowledged.partition_point(|one| one.completed < read.invoked_micros);
            Some((read, read.invoked_micros - acknowledged[..before].last()?.newest.1))
        })
        .collect()
}

/// An acknowledged write or delete.
struct Acknowledged {
    completed: u64,
    /// The (invocation, completion) times of the last-invoked write among those completed so far.
    newest: (u64, u64),
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cap::{Condition, Keys};
    use crate::check::{Index, stale_reads};
    use crate::history::{Invocation, Outcome, Recorder};
    use crate::run::Observations;
    use crate::world::TraceHash;
    use cluster::coordinator::Level;

    const CELL: Case =
        Case { nodes: 3, read: Level::ONE, write: Level::ONE, fault: Condition::MinorityCutOff, keys: Keys::Rows };
    const SETTINGS: Settings = Settings { seed: 1, duration_micros: 8_000_000 };

    /// Session, node, written value or what a read returned, from, until (in milliseconds), whether it was ok.
    type Drafted<'a> = (u32, &'a str, Result<&'a str, Option<&'a str>>, u64, u64, bool);

    fn seen(operations: &[Drafted<'_>]) -> Measured {
        let mut recorder = Recorder::new();
        for (session, node, effect, from, until, ok) in operations {
            let id = recorder.invoke(Invocation {
                session: *session,
                coordinator: (*node).to_string(),
                key: "k".to_string(),
                kind: if effect.is_ok() { OperationKind::Write } else { OperationKind::Read },
                written: effect.ok().map(str::to_string),
                consistency: "one".to_string(),
                invoked_micros: from * 1_000,
            });
            let value = effect.err().flatten().map(str::to_string);
            let outcome = if *ok { Outcome::Ok { value } } else { Outcome::Unknown { reason: "late".to_string() } };
            recorder.complete(id, until * 1_000, outcome);
        }
        let seen = Observations {
            history: recorder.finish(),
            rewrites: Default::default(),
            final_values: [("k".to_string(), Some("v2".to_string()))].into(),
            settled_micros: 9_000_000,
            unsettled: Vec::new(),
            trace: TraceHash(1),
        };
        let stale_reads = stale_reads::check(&Index::of(&seen.history)).stale;
        let ever_lost_writes = Findings { examined: 2, anomalies: Vec::new() };
        Measured { seen, declined: Default::default(), stale_reads, ever_lost_writes }
    }

    #[test]
    fn operations_count_by_node_and_only_while_the_fault_is_in_force() {
        let run = of_observations(
            &CELL,
            &SETTINGS,
            &seen(&[
                (1, "n1", Ok("v1"), 1_000, 1_010, true),
                (1, "n1", Ok("v2"), 2_500, 2_520, true),
                (2, "n3", Err(Some("v1")), 3_000, 3_001, true),
                (2, "n3", Err(Some("v2")), 3_020, 3_030, true),
                (3, "n1", Err(None), 3_050, 4_050, false),
                (2, "n2", Err(Some("v2")), 5_905, 5_909, true),
            ]),
            &CELL.scenario(&SETTINGS, 0).unwrap(),
        );
        assert_eq!((run.reads, run.writes), (vec![(0, 1), (0, 0), (2, 2)], vec![(1, 1), (0, 0), (0, 0)]));
        assert_eq!((run.examined, run.stale, run.examined_whole, run.stale_whole), (2, 1, 3, 1));
        assert_eq!((run.stale_age_p50_micros, run.stale_age_max_micros), (Some(480_000), Some(480_000)));
        assert_eq!(run.reads_by_age[age_class(480_000)], 1);
        assert_eq!((run.kept, run.lost), (2, 0));
        assert_eq!((run.read_micros, run.write_micros), (Some((1_000, 10_000)), Some((20_000, 20_000))));
    }
}
