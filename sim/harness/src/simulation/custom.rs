//! Judges a run under the user's own model, key by key.
//!
//! The end of a process is an entry in every key's history, so that a model can say what it loses.

use std::collections::BTreeMap;
use std::time::Duration;

use reports::facts::{AnomalyFact, ExpectationFact, Held};
use stormglass_check::check::custom::Span;

use super::record::Record;
use crate::system::{Call, CustomModel, Entry, KeyVerdict, Request};

/// The most keys whose violations are reported.
const ANOMALIES_MAX: usize = 5;

/// Each key's entries, in the order of their invocations. Line `n` has the position `2n + 1`, and crashes lie between the lines.
fn histories(record: &Record) -> BTreeMap<u64, Vec<(Span, Entry)>> {
    let mut spans = vec![Span { invoked: 0, completed: None }; record.calls.len()];
    for (line, (call, is_end)) in record.lines.iter().enumerate() {
        if *is_end {
            spans[*call].completed = Some(2 * line + 1);
        } else {
            spans[*call].invoked = 2 * line + 1;
        }
    }
    let mut histories: BTreeMap<u64, Vec<(Span, Entry)>> = BTreeMap::new();
    for (call, mut span) in record.calls.iter().zip(spans) {
        let Request::Custom { row } = call.operation.request else { continue };
        let completed = match &call.ended {
            Some((micros, Ok(_))) => Some(Duration::from_micros(*micros)),
            Some((_, Err(error))) if !error.may_have_applied => continue,
            _ => None,
        };
        span.completed = completed.and(span.completed);
        let invoked = Duration::from_micros(call.invoked_micros);
        let entry =
            Call { request: row, reply: completed.map(drop), client: call.client, node: call.node, invoked, completed };
        histories.entry(call.operation.key).or_default().push((span, Entry::Call(entry)));
    }
    for history in histories.values_mut() {
        for (lines, node) in &record.crashes {
            history.push((Span { invoked: 2 * lines, completed: Some(2 * lines) }, Entry::Crash(*node)));
        }
        history.sort_by_key(|(span, _)| span.invoked);
    }
    histories
}

pub(super) fn judge(model: &dyn CustomModel, record: &Record, beat: &dyn Fn()) -> (ExpectationFact, Vec<AnomalyFact>) {
    let mut anomalies = Vec::new();
    let mut undecided = None;
    for (key, history) in histories(record) {
        let (entry, kind, reason) = match model.judge(&history, beat) {
            KeyVerdict::Holds => continue,
            KeyVerdict::Undecided => {
                undecided.get_or_insert(key);
                continue;
            }
            KeyVerdict::Rejected { entry, reason } => (entry, "history rejected", format!("is rejected: {reason}")),
            KeyVerdict::NotLinearizable { entry, states } => (
                entry,
                "not linearizable",
                format!("cannot be linearized: the model had states such as {}", states.join(", or ")),
            ),
        };
        anomalies.push(anomaly(record, record.lines[history[entry].0.invoked / 2].0, kind, &reason));
    }
    anomalies.sort_by_key(|anomaly| anomaly.at_micros);
    anomalies.truncate(ANOMALIES_MAX);
    let examined = record.calls.iter().filter(|call| matches!(call.ended, Some((_, Ok(_))))).count() as u64;
    let (held, observed, note) = match undecided {
        _ if !anomalies.is_empty() => (Held::No, "false", String::new()),
        Some(key) => (
            Held::Undecided,
            "unknown",
            format!("k{key} has too many concurrent or unknown outcomes; use more keys or fewer clients"),
        ),
        None if record.acknowledged() == 0 => (Held::Vacuous, "true", "no generated request was answered".to_string()),
        None => (Held::Yes, "true", String::new()),
    };
    let name = "conforms to the model".to_string();
    (
        ExpectationFact { name, demanded: "true".to_string(), observed: observed.to_string(), examined, held, note },
        anomalies,
    )
}

fn anomaly(record: &Record, id: usize, kind: &str, reason: &str) -> AnomalyFact {
    let call = &record.calls[id];
    let at_micros = call.ended.as_ref().map_or(call.invoked_micros, |(micros, _)| *micros);
    let [from, until] = [call.invoked_micros, at_micros].map(|micros| micros as f64 / 1e6);
    let request = call.request_text.as_deref().unwrap_or_default();
    let reply = call.reply_text.as_deref().unwrap_or("no reply");
    let sentence = format!(
        "{request} -> {reply} on key {} by client {} ({from:.6} s to {until:.6} s) {reason}",
        call.key(),
        call.client
    );
    AnomalyFact { at_micros, kind: kind.to_string(), sentence, operations: vec![id as u64] }
}
