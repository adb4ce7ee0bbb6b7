//! Converts a run to the input of the text report and the timeline page. It counts and sorts, and checks nothing.
//!
//! The page shows the messages around the first anomaly, or else around the first fault.

use std::collections::BTreeMap;

use reports::detail::{MessageFact, MessagesFact, OperationFact, OutcomeFact};
use reports::facts::{BucketFact, CounterFact, KindFact, PhaseFact, speed_ratio};
use reports::{RunDetail, RunFacts};
use serde_json::Value;
use stormglass_runtime::{MessageLog, SeenMessage};

use super::execute::Executed;
use super::judge::Judged;
use super::record::{Call, Record};
use crate::scenario::Scenario;
use crate::system::Model;
use crate::yaml::time_text;

const BUCKETS: u64 = 120;
const MESSAGES_DRAWN_MAX: usize = 3_000;
const AROUND_MICROS: u64 = 200_000;

pub(super) fn facts(
    (scenario, model): (&Scenario, Option<Model>),
    executed: &Executed,
    judged: Judged,
    wall_micros: u64,
) -> RunFacts {
    let Executed { record, sealed, .. } = executed;
    let virtual_micros = sealed.virtual_micros.max(1);
    let bucket_micros = virtual_micros.div_ceil(BUCKETS);
    let (ok, fail, unknown) = tally(&record.calls);
    let operations = record.calls.len() as u64;
    let whole =
        PhaseFact { name: "run".into(), from_micros: 0, until_micros: virtual_micros, operations, ok, fail, unknown };
    RunFacts {
        scenario: scenario.name.clone(),
        about: about(scenario, model),
        file: String::new(),
        seed: scenario.seed,
        cluster: format!("nodes: {}, clients: {}, keys: {}", scenario.nodes, scenario.clients, scenario.keys),
        verdict: judged.verdict,
        failure: None,
        trace: sealed.trace.to_string(),
        expectations: judged.expectations,
        phases: vec![whole],
        faults: record.faults.iter().map(|(_, fault)| fault.clone()).collect(),
        anomalies: judged.anomalies,
        kinds: kinds(record),
        latencies: Vec::new(),
        bucket_micros,
        throughput: throughput(record, bucket_micros, virtual_micros),
        counters: counters(executed),
        virtual_micros,
        wall_micros,
        speed_ratio: speed_ratio(virtual_micros, wall_micros),
    }
}

fn about(scenario: &Scenario, model: Option<Model>) -> String {
    let checked = model.map(|model| match model.checked_as() {
        Some(model) => format!("Each key is checked as a {}.", model.name()),
        None => "Each key is checked against the workload's own model.".to_string(),
    });
    let mut about = checked.unwrap_or_else(|| "The history need not be linearizable.".to_string());
    if !scenario.settings.is_empty() {
        let settings: Vec<String> = scenario.settings.iter().map(|(name, value)| format!("{name} = {value}")).collect();
        about += &format!(" Settings: {}.", settings.join(", "));
    }
    about
}

/// A text without its quotes.
fn plain(value: Value) -> String {
    if let Value::String(text) = value { text } else { value.to_string() }
}

fn outcome(call: &Call) -> OutcomeFact {
    match &call.ended {
        Some((_, Ok(_))) => OutcomeFact::Ok { value: call.returned().filter(|value| !value.is_null()).map(plain) },
        Some((_, Err(error))) if error.may_have_applied => OutcomeFact::Unknown { reason: error.message.clone() },
        Some((_, Err(error))) => OutcomeFact::Fail { reason: error.message.clone() },
        None => OutcomeFact::Unknown { reason: "never completed".to_string() },
    }
}

/// How many ended ok, failed, and have an unknown outcome.
fn tally<'c>(calls: impl IntoIterator<Item = &'c Call>) -> (u64, u64, u64) {
    calls.into_iter().fold((0, 0, 0), |(ok, fail, unknown), call| match &call.ended {
        Some((_, Ok(_))) => (ok + 1, fail, unknown),
        Some((_, Err(error))) if !error.may_have_applied => (ok, fail + 1, unknown),
        _ => (ok, fail, unknown + 1),
    })
}

fn kinds(record: &Record) -> Vec<KindFact> {
    let mut by_kind: BTreeMap<&str, Vec<&Call>> = BTreeMap::new();
    record.calls.iter().for_each(|call| by_kind.entry(call.request().0).or_default().push(call));
    let fact = |(kind, calls): (&str, Vec<&Call>)| {
        let (operations, (ok, fail, unknown)) = (calls.len() as u64, tally(calls));
        KindFact { kind: kind.to_string(), consistency: String::new(), operations, ok, fail, unknown }
    };
    by_kind.into_iter().map(fact).collect()
}

fn throughput(record: &Record, width: u64, duration_micros: u64) -> Vec<BucketFact> {
    let mut ended: Vec<Vec<&Call>> = vec![Vec::new(); duration_micros.div_ceil(width) as usize];
    for call in &record.calls {
        let bucket = call.ended.as_ref().and_then(|(micros, _)| ended.get_mut((micros / width) as usize));
        bucket.into_iter().for_each(|bucket| bucket.push(call));
    }
    let fact = |(place, calls): (u64, Vec<&Call>)| {
        let took =
            |call: &&Call| Some(call.ended.as_ref().filter(|(_, result)| result.is_ok())?.0 - call.invoked_micros);
        let mut took: Vec<u64> = calls.iter().filter_map(took).collect();
        took.sort_unstable();
        let at = |percent: usize| took.get((took.len() * percent).div_ceil(100).saturating_sub(1)).copied();
        let (ok, fail, unknown) = tally(calls);
        BucketFact { at_micros: place * width, ok, fail, unknown, p50_micros: at(50), p99_micros: at(99) }
    };
    (0..).zip(ended).map(fact).collect()
}

fn counters(executed: &Executed) -> Vec<CounterFact> {
    let counted = &executed.sealed.counters;
    let counters = [
        ("messages sent", counted.messages_sent),
        ("messages lost by links", counted.dropped_loss),
        ("messages lost by faults", counted.dropped_partition + counted.dropped_rule + counted.dropped_corrupt),
        ("messages lost by crashes", counted.dropped_down + counted.dropped_reset),
        ("disk writes", counted.disk.appends),
        ("disk syncs", counted.disk.syncs),
        ("disk faults injected", counted.disk.faults_injected),
        ("process starts", counted.starts),
        ("power losses", counted.power_losses),
        ("sectors lost at power losses", counted.sectors_lost),
        ("sectors torn at power losses", counted.sectors_torn),
        ("actions done", executed.record.actions_done),
        ("actions failed", executed.record.actions_failed),
    ];
    counters
        .into_iter()
        .filter(|(_, value)| *value > 0)
        .map(|(name, value)| CounterFact { name: name.into(), value })
        .collect()
}

pub(super) fn detail(scenario: &Scenario, facts: &RunFacts, executed: &Executed) -> RunDetail {
    let operation = |(id, call): (u64, &Call)| {
        let (kind, argument) = call.request();
        OperationFact {
            id,
            session: call.client.into(),
            coordinator: call.node.to_string(),
            key: call.key(),
            kind: kind.to_string(),
            consistency: String::new(),
            written: (!argument.is_null()).then(|| plain(argument)),
            outcome: outcome(call),
            invoked_micros: call.invoked_micros,
            completed_micros: call.ended.as_ref().map(|(micros, _)| *micros),
            report: None,
        }
    };
    let first_fault = facts.faults.first().map(|fault| fault.at_micros);
    let moment = facts.anomalies.first().map(|anomaly| anomaly.at_micros).or(first_fault).unwrap_or(0);
    RunDetail {
        nodes: scenario.node_ids().iter().map(ToString::to_string).collect(),
        operations: (0..).zip(&executed.record.calls).map(operation).collect(),
        messages: messages(&executed.sealed.value, moment),
    }
}

/// All messages if they are few, and otherwise those around `moment`.
fn messages(log: &MessageLog, moment: u64) -> MessagesFact {
    let end = log.messages.partition_point(|message| message.sent_micros <= moment + AROUND_MICROS);
    let end = end.max(MESSAGES_DRAWN_MAX).min(log.messages.len());
    let fact = |message: &SeenMessage| MessageFact {
        from: format!("n{}", message.from),
        to: format!("n{}", message.to),
        what: message.what.to_string(),
        sent_micros: message.sent_micros,
        ended_micros: message.ended_micros,
        lost: message.lost.map(str::to_string),
    };
    let mut shown: Vec<MessageFact> =
        log.messages[end.saturating_sub(MESSAGES_DRAWN_MAX)..end].iter().map(fact).collect();
    shown.sort_by_key(|message| message.sent_micros);
    let [from, until] = [shown.first(), shown.last()].map(|it| time_text(it.map_or(0, |it| it.sent_micros)));
    // The log has an entry for each copy of a duplicated message.
    MessagesFact {
        shown,
        total: log.total.max(log.messages.len() as u64),
        chosen: format!("those sent from {from} to {until}"),
    }
}
