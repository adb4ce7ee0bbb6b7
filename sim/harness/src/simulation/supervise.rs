//! Executes and judges a scenario in a process of its own.
//!
//! If that process dies, a second one replays the run up to the fatal poll. So an abort or a hang has a history and a timeline too.

use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use stormglass_runtime::{Event, Recording};

use super::execute::{Executed, Execution, execute};
use super::run::{Run, RunData};
use super::{custom, judge, locked, report, uncovered};
use crate::host::{Violation, ViolationKind};
use crate::isolation::{Death, DeathCause, Hang, Progress, isolated};
use crate::load::{Subject, Twin};
use crate::panics::PanicSlot;
use crate::scenario::Scenario;
use crate::system::{System, Workload};

/// The most events of a run that are compared with those of its repetition.
const EVENTS_COMPARED_MAX: usize = 2_000_000;

/// Once a hang has been found, further runs get a twentieth of `System::WATCHDOG`, but not less than this.
const WATCHDOG_AFTER_A_HANG: Duration = Duration::from_millis(500);

/// What a run keeps besides its verdict.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Keep {
    Nothing,
    /// Its page, its notes and its log.
    Details,
    Events,
}

pub(super) fn run<S: System, W: Workload<S>>(scenario: &Scenario, keep: Keep, expects_hang: bool) -> Run {
    PanicSlot::install();
    let data = if S::ISOLATED {
        let patience =
            if expects_hang { (S::WATCHDOG / 20).max(WATCHDOG_AFTER_A_HANG).min(S::WATCHDOG) } else { S::WATCHDOG };
        isolated(patience, &|progress| evaluate::<S, W>(scenario, keep, progress, None)).unwrap_or_else(|death| {
            let replayed = isolated(patience, &|progress| evaluate::<S, W>(scenario, keep, progress, Some(&death)));
            replayed.unwrap_or_else(|_| without_history(scenario, keep, &death))
        })
    } else {
        evaluate::<S, W>(scenario, keep, &Progress::new().expect("a page of memory is free"), None)
    };
    Run { scenario: scenario.clone(), data }
}

fn violation(Death { cause, position }: &Death) -> Violation {
    let (kind, what) = match cause {
        DeathCause::Hung(Hang::Blocked) => (
            ViolationKind::Deadlock,
            "blocks its thread for ever, as in a deadlock or with a `std` lock held across an await".to_string(),
        ),
        DeathCause::Hung(Hang::Busy) => (
            ViolationKind::EndlessLoop,
            "computes for ever without yielding; System::WATCHDOG is the limit".to_string(),
        ),
        DeathCause::Ended(status) if status.code().is_some() => {
            (ViolationKind::Exit, format!("called `std::process::exit` ({status})"))
        }
        DeathCause::Ended(status) if position.panic.is_some() => {
            (ViolationKind::Abort, format!("aborted with {status}"))
        }
        DeathCause::Ended(status) => (
            ViolationKind::Abort,
            format!("aborted with {status}; standard error may name a stack overflow or a failed allocation"),
        ),
    };
    let actor = position.node.map_or("the workload or a destructor".to_string(), |node| format!("a task of {node}"));
    let panic = position.panic.as_ref().map(|panic| format!(", after {panic}")).unwrap_or_default();
    Violation { at_micros: position.micros, kind, sentence: format!("{actor} {what}{panic}") }
}

/// For a run whose replay died too.
fn without_history(scenario: &Scenario, keep: Keep, death: &Death) -> RunData {
    let executed = Executed::only(violation(death));
    let judged = judge::judge(judge::history(None, &executed.record), &executed);
    let signature = judged.signature.clone();
    let facts = report::facts((scenario, None), &executed, judged, 0);
    RunData::new(scenario, facts, signature, &executed, keep == Keep::Details)
}

fn record_events(events: Arc<Mutex<Vec<String>>>) -> Recording {
    let each = move |event: &Event<'_>| {
        let mut events = locked(&events);
        if events.len() < EVENTS_COMPARED_MAX {
            events.push(event.to_string());
        }
    };
    Recording { last: 0, each: Some(Box::new(each)) }
}

fn evaluate<S: System, W: Workload<S>>(
    scenario: &Scenario,
    keep: Keep,
    progress: &Progress,
    death: Option<&Death>,
) -> RunData {
    let began = Instant::now();
    let events = Arc::default();
    let recording = if keep == Keep::Events { record_events(Arc::clone(&events)) } else { Recording::default() };
    let is_detailed = keep == Keep::Details;
    let stop = death.map(|death| (death.position.polls, violation(death)));
    let mut executed =
        execute::<S, W>(scenario, Execution { is_detailed, progress: progress.clone(), stop }, recording);
    let model = W::LINEARIZABLE.then_some(W::MODEL);
    // The user's model may be what killed the process.
    let own_model = executed.record.model.clone().filter(|_| death.is_none());
    let history = own_model.and_then(|model| {
        let at_micros = executed.sealed.virtual_micros;
        progress.set_exempt(false);
        let judged =
            PanicSlot::catch(|| custom::judge(&*model, &executed.record, &|| _ = progress.advance(at_micros, None)));
        progress.set_exempt(true);
        judged.map_err(|panic| executed.violation.get_or_insert(Violation::of_panic(panic, at_micros))).ok()
    });
    let mut judged = judge::judge(history.unwrap_or_else(|| judge::history(model, &executed.record)), &executed);
    let run_twin = |Twin { load, faults, check, .. }| {
        let twin = Scenario { load, faults, expect: vec![check], ..scenario.clone() };
        let execution = Execution { is_detailed: false, progress: progress.clone(), stop: None };
        execute::<S, W>(&twin, execution, Recording::default()).record.load
    };
    let subject = Subject {
        load: &scenario.load,
        faults: &scenario.faults,
        duration_micros: scenario.duration_micros,
        per_second: scenario.operations_per_second,
        timeout_micros: scenario.timeout_micros,
        bulk_work: Vec::new(),
        record: &executed.record.load,
        run_twin: &run_twin,
    };
    for check in scenario.expect.iter().filter(|_| death.is_none()) {
        judged.add(check.judge(&subject), scenario.duration_micros);
    }
    let signature = judged.signature.clone();
    let facts = report::facts((scenario, model), &executed, judged, began.elapsed().as_micros() as u64);
    let mut data = RunData::new(scenario, facts, signature, &executed, is_detailed);
    data.has_hung |= death.is_some_and(|death| matches!(death.cause, DeathCause::Hung(_)));
    data.uncovered = uncovered::of::<S, W>(scenario, &executed);
    data.event_texts = std::mem::take(&mut *locked(&events));
    data
}
