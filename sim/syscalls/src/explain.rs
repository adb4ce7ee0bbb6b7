//! Turns a witness into a finding: what was lost, which sync was missing, and what led up to the crash.
//! Only what the trace shows is stated; the check's own output says what is wrong with the state.

use std::path::PathBuf;

use crate::describe::{self, counted, printable};
use crate::disk::Loss;
use crate::history::{History, OperationId, Time};
use crate::oracle::Crash;
use crate::process::{Outcome, last_lines};
use crate::report::{Event, Fate, Finding, Lost};
use crate::triage::Witness;

/// A timeline shows this many events before the crash, and the lost operations before those.
const RECENT_EVENTS: usize = 25;

/// An output event shows this many characters.
const OUTPUT_CHARS: usize = 60;

pub(crate) fn explain(witness: &Witness<'_>, overtaker: Option<OperationId>, kept: PathBuf) -> Finding {
    let Crash { disk, point, losses } = &witness.crash;
    let history = disk.history;
    let lost = losses.0.iter().map(|(id, loss)| Lost {
        line: history.operations[*id].during.start.line,
        operation: describe::operation(&history.operations[*id]),
        outcome: describe::loss(loss),
        synced_at_line: Some(disk.durable_at(*id)).filter(|time| *time != Time::NEVER).map(|time| time.line),
    });
    let affected = disk.affected(*point, losses);
    let timeline = timeline(&witness.crash, &affected);
    let crash = moment(&witness.crash, &timeline);
    let overtaken_by = overtaker.map(|id| Event {
        line: history.operations[id].during.start.line,
        what: describe::operation(&history.operations[id]),
        fate: if disk.durable_at(id) < *point { Fate::Durable } else { Fate::Kept },
    });
    let order = overtaken_by.as_ref().map(|event| format!("; {} can persist first", event.what));
    Finding {
        cause: cause(&witness.crash) + &order.unwrap_or_default(),
        overtaken_by,
        first_crash: None,
        check_hangs: witness.cause.failure == Outcome::TimedOut,
        model: witness.cause.needs_loss.then_some(disk.model),
        crash,
        lost: lost.collect(),
        dependents: affected.iter().filter(|id| !losses.0.contains_key(id)).count(),
        is_minimal: witness.is_minimal,
        states: witness.states,
        workload_output: last_lines(&witness.crash.output()),
        check_status: witness.cause.failure.status(),
        check_output: witness.log.clone(),
        timeline,
        kept: kept.to_string_lossy().into_owned(),
    }
}

/// A crash in one line, for the findings in its recovery.
pub(crate) fn summary(crash: &Crash<'_>) -> String {
    let lost = match crash.losses.0.len() {
        0..=2 => crash.disk.describe(&crash.losses),
        many => format!("{many} operations were lost or torn"),
    };
    format!("{}; {lost}", moment(crash, &timeline(crash, &[])))
}

fn moment(crash: &Crash<'_>, timeline: &[Event]) -> String {
    let history = crash.disk.history;
    match timeline.last() {
        _ if crash.point == Time::end_of(history.runs) => format!("after {} exited", command(history)),
        Some(event) => format!("after {} (trace line {})", event.what, event.line),
        None => "before the first change".into(),
    }
}

/// The command that was recorded. In a recovery, the workload's output is there from the start.
fn command(history: &History) -> &'static str {
    if history.outputs().any(|(time, _)| time == Time::BEFORE) { "the recovery" } else { "the workload" }
}

fn cause(crash: &Crash<'_>) -> String {
    let history = crash.disk.history;
    let Some((first, loss)) = crash.losses.0.first_key_value() else { return not_atomic(history, crash.point) };
    let operation = &history.operations[*first];
    let (what, sync) = (describe::operation(operation), describe::missing_sync(&operation.change));
    let mut cause = match crash.disk.durable_at(*first) {
        Time::NEVER => format!("{what} was not followed by {sync}"),
        _ if *loss == Loss::Whole => format!("{what} was not followed by {sync} before the crash"),
        _ => format!("{what} can persist in part until it is synced"),
    };
    if crash.losses.0.len() > 1 {
        cause += &format!(", and is lost with {}", counted(crash.losses.0.len() - 1, "other operation"));
    }
    cause
}

/// The cause of a failure for which nothing has to be lost.
fn not_atomic(history: &History, point: Time) -> String {
    let issued = history.issued(point);
    let after = issued.last().map(|last| format!("after {}", describe::operation(last)));
    let before = history.operations.get(issued.len()).map(|next| format!("before {}", describe::operation(next)));
    format!(
        "the check fails if {} stops {}",
        command(history),
        after.into_iter().chain(before).collect::<Vec<_>>().join(" and ")
    )
}

fn timeline(crash: &Crash<'_>, affected: &[OperationId]) -> Vec<Event> {
    let (history, point) = (crash.disk.history, crash.point);
    let mut events: Vec<(Time, String, Fate)> = Vec::new();
    for (id, operation) in history.issued(point).iter().enumerate() {
        let fate = match () {
            () if crash.losses.0.contains_key(&id) => Fate::Lost,
            () if affected.binary_search(&id).is_ok() => Fate::Dependent,
            () if crash.disk.durable_at(id) < point => Fate::Durable,
            () => Fate::Kept,
        };
        events.push((operation.during.start, describe::operation(operation), fate));
    }
    for sync in history.syncs.iter().filter(|sync| sync.during.start < point) {
        events.push(match sync.during.end < point {
            true => (sync.during.end, describe::sync(sync), Fate::Completed),
            false => (sync.during.start, format!("the start of {}", describe::sync(sync)), Fate::Interrupted),
        });
    }
    for (time, bytes) in history.outputs().take_while(|(time, _)| *time < point) {
        if bytes.trim_ascii().is_empty() || time == Time::BEFORE {
            continue;
        }
        let text: String = String::from_utf8_lossy(bytes).trim_end().chars().take(OUTPUT_CHARS).collect();
        events.push((time, format!("the output \"{}\"", printable(&text)), Fate::Printed));
    }
    events.sort_by_key(|(time, ..)| *time);
    let recent = events.len().saturating_sub(RECENT_EVENTS);
    let shown = events.into_iter().enumerate().filter(|(index, (.., fate))| *index >= recent || *fate == Fate::Lost);
    shown.map(|(_, (time, what, fate))| Event { line: time.line, what, fate }).collect()
}
