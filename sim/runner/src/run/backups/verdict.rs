//! Checks a restored backup by applying the usual checks to the history as if it had ended at the backup.
//!
//! A backup that excluded nodes is checked only for the write consistency levels that it claims to cover.

use cluster::coordinator::Level;
use reports::facts::{ExpectationFact, Held};

use super::{Made, Restored};
use crate::check::{AnomalyKind, Index, lost_writes};
use crate::history::{History, Operation, Outcome};
use crate::run::workloads;
use crate::run::{Observed, budget};
use crate::scenario::Scenario;

/// The reason given to operations that overlap the backup, which may or may not contain them.
const LATER: &str = "it completed after the backup started";

impl Made {
    /// Whether the backup claims to have the writes of a level.
    fn covers(&self, keyspace: &str, level: Level) -> bool {
        let mut coverage =
            self.coverage.iter().filter(|coverage| coverage.keyspaces.iter().any(|name| name == keyspace));
        coverage.all(|coverage| {
            let replicas = if level == Level::LocalQuorum { Ok(1) } else { level.required(coverage.replication) };
            replicas.is_ok_and(|replicas| replicas >= coverage.write_replicas_min && replicas > self.replicas_lost)
        })
    }
}

/// The history as of the backup: earlier operations are kept, overlapping successes become unknown, and later ones are dropped.
fn as_backed_up(history: &History, made: &Made) -> History {
    let is_early = |operation: &&Operation| made.ended_micros.is_none_or(|ended| operation.invoked_micros <= ended);
    let as_known = |operation: &Operation| {
        let mut operation = operation.clone();
        let is_late = operation.completed_micros.is_none_or(|completed| completed >= made.began_micros);
        if is_late && operation.outcome.is_ok() {
            operation.completed_micros = None;
            operation.outcome = Outcome::Unknown { reason: LATER.to_string() };
        }
        operation
    };
    History { operations: history.operations.iter().take_while(is_early).map(as_known).collect() }
}

/// The covered writes to cold keyspaces that a restored cluster lacks.
fn lost_cold_writes(observed: &Observed) -> Vec<String> {
    let Restored { made, cold, .. } = &observed.restored;
    let mut lost = Vec::new();
    for (written, values) in observed.cold.iter().zip(cold) {
        let is_due = |write: &&Operation| {
            write.completed_micros < Some(made.began_micros)
                && write.consistency.parse().is_ok_and(|level| made.covers(&written.name, level))
        };
        let is_missing = |write: &&Operation| values.get(&write.key).is_some_and(|value| *value != write.written);
        let missing = written.acknowledged().filter(is_due).filter(is_missing);
        lost.extend(missing.map(|write| format!("{} was acknowledged before the backup, and is missing", write.key)));
    }
    lost
}

/// The verdict row for the restore; `None` if nothing was restored, unless the scenario asks for backups.
pub(in crate::run) fn judge(plan: &Scenario, observed: &Observed) -> Option<ExpectationFact> {
    let Restored { numbers, made, values, cold, read_micros, failures, is_refused_mixture } = &observed.restored;
    if *is_refused_mixture {
        return Some(crate::run::verdict::row("backup", "a mixture is refused", ["refused", "wrong"], 1, failures));
    }
    if numbers.is_empty() && failures.is_empty() {
        return (plan.operator.backups == Some(true)).then(|| ExpectationFact {
            name: "backup".to_string(),
            demanded: "restored".to_string(),
            observed: "none".to_string(),
            examined: 0,
            held: Held::Vacuous,
            note: "no backup completed, or a fault damaged what it would restore".to_string(),
        });
    }
    let numbers = numbers.iter().map(|(node, number)| format!("{node}: {number}")).collect::<Vec<_>>().join(", ");
    let history = as_backed_up(&observed.history, made);
    let (lost, phantom) = match workloads::of(plan).check_sets(plan, &history, &observed.rewrites, values, *read_micros)
    {
        Some(sets) => (sets.lost, sets.phantom),
        None => (lost_writes::check(&Index::of(&history), values, *read_micros), Default::default()),
    };
    let levels = plan.workload.consistency;
    let is_covered =
        [levels.write, levels.delete].into_iter().all(|level| made.covers(workloads::of(plan).keyspace(), level));
    let budget = plan.budget_with(&budget::damaged(observed));
    let in_step = plan.clocks_in_step() || plan.needs_no_clocks(&budget);
    // The damage does not show whether a rollback is detectable, but the plan's expectations do.
    let counts_losses = plan.counts_losses();
    let keeps = (budget.keeps_in(plan) || (counts_losses && budget.keeps())) && in_step && is_covered;
    // A cell that outlives its deletion is reported as a stale read: that is a lost delete.
    let is_wrong = |kind: AnomalyKind| keeps || !matches!(kind, AnomalyKind::LostWrite | AnomalyKind::StaleRead);
    let anomalies = lost.anomalies.iter().chain(&phantom.anomalies).filter(|anomaly| is_wrong(anomaly.kind));
    let told = anomalies.map(|anomaly| anomaly.explanation.clone()).chain(lost_cold_writes(observed));
    let told = told.map(|explanation| format!("restored from {numbers}: {explanation}"));
    let wrong: Vec<String> = failures.iter().cloned().chain(told).collect();
    let keys = values.len() + cold.iter().map(|values| values.len()).sum::<usize>();
    Some(ExpectationFact {
        name: "backup".to_string(),
        demanded: "all earlier writes".to_string(),
        observed: if wrong.is_empty() { "restored".to_string() } else { format!("{} wrong", wrong.len()) },
        examined: lost.examined + keys as u64 + failures.len() as u64,
        held: if wrong.is_empty() { Held::Yes } else { Held::No },
        note: wrong.first().cloned().unwrap_or_default(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::check::lost_writes::FinalValues;
    use crate::history::OperationKind;

    fn write(id: u32, (invoked_micros, completed): (u64, u64), value: &str) -> Operation {
        Operation {
            id,
            session: id,
            coordinator: "n1".to_string(),
            key: "k1".to_string(),
            kind: OperationKind::Write,
            written: Some(value.to_string()),
            consistency: "quorum".to_string(),
            invoked_micros,
            completed_micros: Some(completed),
            outcome: Outcome::acknowledged(),
        }
    }

    /// Anomalies where v1 was written before the backup, v2 while it was made, and v3 afterwards.
    fn wrong_with(value: Option<&str>) -> usize {
        let operations = vec![write(0, (10, 20), "v1"), write(1, (90, 150), "v2"), write(2, (300, 310), "v3")];
        let history = as_backed_up(
            &History { operations },
            &Made { began_micros: 100, ended_micros: Some(200), ..Made::default() },
        );
        let last = FinalValues::from([("k1".to_string(), value.map(str::to_string))]);
        lost_writes::check(&Index::of(&history), &last, 1_000).anomalies.len()
    }

    #[test]
    fn a_backup_has_what_came_before_it_perhaps_what_came_meanwhile_and_nothing_else() {
        assert_eq!([Some("v1"), Some("v2"), Some("v3"), None].map(wrong_with), [0, 0, 1, 1]);
    }
}
