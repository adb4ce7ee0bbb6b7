//! What happened in a failing run: every operation on the key of the violation, and the steps of the operations that show it.
//!
//! A violated invariant has no key. Its steps are the chain of events that woke one another.

use cluster::world::Peer;
use reports::explanation::{Explanation, KeyOperation, StepKind};
use reports::facts::ExpectationFact;

use super::detail;
use crate::campaign::shrink::keys_in;
use crate::history::{Operation, OperationKind, Outcome};
use crate::run::Studied;
use crate::run::workloads::values::key_name;
use crate::world::{Deed, Step, WALL_ZERO_MICROS};

/// How many steps are followed back from a violation or a reply.
const STEPS_MAX: usize = 40;

/// How many operations of an anomaly are drawn.
const OPERATIONS_MAX: usize = 6;

/// All clients share a lane.
const CLIENTS: &str = "c";

/// A row of the diagram. Its time counts from the workload's start.
#[derive(PartialEq)]
struct Row {
    at_micros: u64,
    lane: String,
    kind: StepKind,
    text: String,
}

pub(super) fn describe(studied: &Studied, unmet: &ExpectationFact) -> Explanation {
    let Studied { run, violated, causes, zero_micros, .. } = studied;
    let mut explanation = Explanation::new(&run.facts, &unmet.name, &detail(unmet));
    let anomaly = run.facts.anomalies.iter().find(|anomaly| unmet.note.contains(&anomaly.sentence));
    let ids = anomaly.iter().flat_map(|anomaly| &anomaly.operations);
    let involved: Vec<&Operation> = ids.filter_map(|id| run.history.operations.get(*id as usize)).collect();
    let mut keys: Vec<String> = involved.iter().map(|operation| operation.key.clone()).collect();
    if keys.is_empty() {
        keys.extend(keys_in(&unmet.note).take(1).map(key_name));
    }
    for operation in run.history.operations.iter().filter(|operation| keys.contains(&operation.key)) {
        explanation.add_operation(listed(studied, operation, involved.contains(&operation)));
    }
    let mut rows = Vec::new();
    if violated.is_some() {
        rows.extend(causes.before_violation(STEPS_MAX).into_iter().filter_map(|step| row(step, *zero_micros)));
    }
    for row in involved.iter().take(OPERATIONS_MAX).flat_map(|operation| rows_of(studied, operation)) {
        if !rows.contains(&row) {
            rows.push(row);
        }
    }
    rows.sort_by_key(|row| row.at_micros);
    for Row { at_micros, lane, kind, text } in rows {
        explanation.add_step(at_micros, lane, kind, text);
    }
    explanation
}

fn listed(studied: &Studied, operation: &Operation, is_involved: bool) -> KeyOperation {
    let version = studied.versions.get(&operation.id);
    KeyOperation {
        key: operation.key.clone(),
        invoked_micros: operation.invoked_micros,
        completed_micros: operation.completed_micros,
        client: format!("c{}", operation.session),
        coordinator: operation.coordinator.clone(),
        request: request(operation),
        result: result(operation),
        timestamp_micros: version
            .map(|version| version.wall_micros() as i64 - (WALL_ZERO_MICROS + studied.zero_micros) as i64),
        is_involved,
    }
}

fn request(operation: &Operation) -> String {
    match &operation.written {
        Some(value) => format!("{} {value}", operation.kind),
        None => operation.kind.to_string(),
    }
}

fn result(operation: &Operation) -> String {
    match &operation.outcome {
        Outcome::Ok { value: Some(value) } => value.clone(),
        Outcome::Ok { value: None } if operation.kind == OperationKind::Read => "absent".to_string(),
        Outcome::Ok { value: None } => "ok".to_string(),
        Outcome::Fail { reason } => format!("failed: {reason}"),
        Outcome::Unknown { reason } => format!("unknown: {reason}"),
    }
}

/// An operation's start, the steps that led to its reply, and its end.
fn rows_of(Studied { causes, zero_micros, .. }: &Studied, operation: &Operation) -> Vec<Row> {
    let of_client = |at_micros, text| Row { at_micros, lane: CLIENTS.to_string(), kind: StepKind::Operation, text };
    let request = request(operation);
    let Operation { key, consistency, coordinator, .. } = operation;
    let mut rows =
        vec![of_client(operation.invoked_micros, format!("{request} of {key} at {consistency} through {coordinator}"))];
    if let Some(completed) = operation.completed_micros {
        let steps = causes.before_reply(zero_micros + completed, STEPS_MAX).into_iter();
        let own = steps.filter(|step| step.micros >= zero_micros + operation.invoked_micros);
        rows.extend(own.filter_map(|step| row(step, *zero_micros)));
        rows.push(of_client(completed, format!("{request} ends: {}", result(operation))));
    }
    rows
}

/// `None` for the sending of a message, which is drawn when it arrives.
fn row(Step { micros, peer, deed, .. }: Step, zero_micros: u64) -> Option<Row> {
    let (kind, text) = match deed {
        Deed::Received(from, name) => (StepKind::Message { from: lane(from) }, name.to_string()),
        Deed::Disk(call, path, has_failed) => {
            let outcome = if has_failed { " fails" } else { "" };
            (StepKind::Disk, format!("{call} {}{outcome}", path.trim_start_matches("/data/")))
        }
        Deed::Probe(name) => (StepKind::Probe, name.to_string()),
        Deed::Violated(name) => (StepKind::Violation, name.to_string()),
        _ => return None,
    };
    Some(Row { at_micros: micros.saturating_sub(zero_micros), lane: lane(peer), kind, text })
}

fn lane(peer: Peer) -> String {
    match peer {
        Peer::Node(node) => node.to_string(),
        Peer::Client(_) => CLIENTS.to_string(),
    }
}
