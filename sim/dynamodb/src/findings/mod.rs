//! Turns a run that went wrong into a finding: one cause at one line of the application.
//!
//! ```text
//!   evidence   what the trace alone shows        cause    the mistakes and their remedies
//!   accepted   the file of known findings        report   all tests' findings, as text, JSON and JUnit
//! ```

mod accepted;
mod cause;
mod evidence;
mod report;

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_syscalls::supervise::printable;

pub use self::accepted::Accepted;
use self::evidence::Evidence;
pub use self::report::Report;
pub(crate) use self::report::TestResult;
use crate::faults::{Fault, FaultKind, Faults};
use crate::plan::Plan;
use crate::request::Site;
use crate::text::{field, shell_command, unwrapped};
use crate::trace::{Exchange, contended, delayed_turn, recorded_order, recorded_pauses};

/// A test, as a plugin names it.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Test {
    pub(crate) name: String,
    /// The command that runs it alone.
    #[serde(default)]
    command: Vec<String>,
}

/// How a test has failed.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Failure {
    message: String,
    /// The file and the line.
    location: String,
    /// Whether an assertion failed. Otherwise an error was raised.
    assertion: bool,
}

/// One run of a test.
pub(crate) struct Run {
    /// Counts the runs of the test from 0.
    pub(crate) number: usize,
    pub(crate) seed: u64,
    /// When it began, if anything could expire.
    pub(crate) date: Option<Duration>,
    pub(crate) trace: Vec<Exchange>,
    pub(crate) failure: Option<Failure>,
}

impl Run {
    pub(crate) fn faults(&self) -> Vec<Fault> {
        self.trace.iter().flat_map(Exchange::faults).collect()
    }

    /// Whether a fault has struck, under any of its call's names.
    pub(crate) fn has_met(&self, fault: &Fault) -> bool {
        self.trace.iter().any(|exchange| {
            exchange.attempt.struck.contains(&fault.kind) && exchange.call.names().any(|name| *name == fault.call)
        })
    }

    /// The plan that repeats it.
    pub(crate) fn plan(&self) -> Plan {
        Plan {
            faults: Faults::only(self.faults()),
            seed: self.seed,
            order: recorded_order(&self.trace),
            delay: delayed_turn(&self.trace),
            pauses: recorded_pauses(&self.trace),
            date: self.date,
        }
    }

    pub(crate) fn is_contended(&self) -> bool {
        contended(&self.trace).next().is_some()
    }

    /// Leaves out the message, which often contains random ids.
    pub(crate) fn symptom(&self) -> Option<Symptom> {
        match &self.failure {
            Some(Failure { location, assertion, .. }) => Some(Symptom::Failure(location.clone(), *assertion)),
            None => Evidence::find(&self.trace).map(|(evidence, _)| Symptom::Evidence(evidence)),
        }
    }
}

/// What two runs share if they went wrong in the same way.
#[derive(PartialEq, Eq)]
pub(crate) enum Symptom {
    Failure(String, bool),
    Evidence(Evidence),
}

/// The worst comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Severity {
    WrongData,
    Error,
    /// It fails no test.
    Note,
}

#[derive(Debug, Clone, Serialize)]
pub(crate) struct Finding {
    /// Its line in the file of accepted findings. It has no line number, so it survives edits.
    id: String,
    cause: &'static str,
    pub(crate) severity: Severity,
    site: Option<Site>,
    test: String,
    /// Every test that has shown it, and every kind of fault.
    tests: BTreeSet<String>,
    kinds: BTreeSet<&'static str>,
    failure: Option<Failure>,
    events: Vec<String>,
    request: String,
    stale: Option<String>,
    current: Option<String>,
    remedy: &'static str,
    source: Option<String>,
    plan: String,
    replay: String,
}

impl Finding {
    /// `None` if nothing went wrong, or neither a fault nor a race can explain it. Its replay uses `plan`.
    pub(crate) fn of(test: &Test, run: &Run, plan: &Plan) -> Option<Self> {
        let evidence = Evidence::find(&run.trace);
        let severity = match (&run.failure, evidence) {
            (Some(Failure { assertion: true, .. }), _)
            | (_, Some((Evidence::AppliedTwice, _)))
            | (None, Some((Evidence::Dropped, _))) => Severity::WrongData,
            (Some(_), _) => Severity::Error,
            (None, Some(_)) => Severity::Note,
            (None, None) => return None,
        };
        let last_hit = run.trace.iter().rfind(|exchange| !exchange.attempt.struck.is_empty());
        let delayed = run.trace.iter().find(|exchange| exchange.request.is_delayed);
        let blamed = evidence.map(|(_, hit)| hit).or(last_hit).or(delayed).or_else(|| racing_write(&run.trace))?;
        let kind = blamed.attempt.error().or(blamed.attempt.struck.first().copied());
        let cause = match (evidence, kind) {
            (Some((evidence, _)), _) => evidence.cause(),
            (None, Some(kind)) => {
                cause::of_fault(kind, was_retried(blamed, &run.trace), !blamed.attempt.written.is_empty())
            }
            (None, None) => cause::RACE,
        };
        let mut events = if kind.is_some() { fault_events(&run.trace) } else { race_events(&run.trace) };
        if let Some((evidence, _)) = evidence {
            events.push(evidence.text().to_string());
        }
        let site = blamed.request.caller.site.clone();
        let place = site.as_ref().map_or(test.name.clone(), |site| format!("{} {}", site.file, site.function));
        let plan = plan.to_string();
        Some(Self {
            id: accepted::normalized(&format!("{} {} {place}", cause.name, blamed.request.operation)),
            cause: cause.name,
            severity,
            site,
            test: test.name.clone(),
            tests: [test.name.clone()].into(),
            kinds: kind.map(FaultKind::name).into_iter().collect(),
            failure: run.failure.clone(),
            events,
            request: blamed.request(),
            stale: blamed.current.as_ref().map(|_| blamed.returned.clone()),
            current: blamed.current.clone(),
            remedy: cause.remedy,
            source: kind.map(FaultKind::source),
            replay: shell_command(&[&test.command[..], &[format!("--storm-replay={plan}")]].concat()),
            plan,
        })
    }

    pub(crate) fn has_same_cause(&self, other: &Self) -> bool {
        self.id == other.id && self.site == other.site
    }

    /// Of two examples of one cause, the lower is shown.
    pub(crate) fn rank(&self) -> (Severity, bool) {
        (self.severity, self.failure.is_none())
    }

    /// Adds it to a list that has one finding for each cause.
    pub(crate) fn merge_into(mut self, findings: &mut Vec<Self>) {
        let Some(known) = findings.iter_mut().find(|known| known.has_same_cause(&self)) else {
            return findings.push(self);
        };
        if self.rank() < known.rank() {
            std::mem::swap(known, &mut self);
        }
        known.tests.append(&mut self.tests);
        known.kinds.append(&mut self.kinds);
    }

    fn title(&self) -> String {
        let severity = match self.severity {
            Severity::WrongData => "WRONG DATA",
            Severity::Error => "ERROR",
            Severity::Note => "NOTE",
        };
        let function = self.site.as_ref().filter(|site| !site.function.is_empty());
        let function = function.map(|site| format!(" in {}", site.function)).unwrap_or_default();
        printable(&format!("{severity}: {}{}{function}", self.cause, at(self.site.as_ref())))
    }

    fn text(&self) -> String {
        let others = if self.tests.len() > 1 { format!(" and {} more", self.tests.len() - 1) } else { String::new() };
        let mut text = format!("{}\n{}", self.title(), field("test", &format!("{}{others}", self.test)));
        if let Some(Failure { message, location, .. }) = &self.failure {
            text += &field("failure", &format!("{location}\n{message}"));
        }
        text += &field("because", &self.events.join("\n"));
        text += &field("request", &self.request);
        text += &field("stale", self.stale.as_deref().unwrap_or_default());
        text += &field("current", self.current.as_deref().unwrap_or_default());
        text += &field("faults", &self.kinds.iter().copied().collect::<Vec<_>>().join(", "));
        text += &field("remedy", self.remedy);
        if let Some(source) = &self.source {
            text += &unwrapped("see", source);
        }
        text + &unwrapped("replay", &self.replay)
    }
}

fn at(site: Option<&Site>) -> String {
    site.map(|site| format!(" at {}:{}", site.file, site.line)).unwrap_or_default()
}

/// By the SDK or by the application.
fn was_retried(failed: &Exchange, trace: &[Exchange]) -> bool {
    let is_repeat = |later: &Exchange| later.call.id == failed.call.id || later.request.body == failed.request.body;
    trace.iter().any(|later| later.number > failed.number && is_repeat(later))
}

/// The first write that follows a competing write, or else the first that competes at all.
fn racing_write(trace: &[Exchange]) -> Option<&Exchange> {
    let writes: Vec<_> = contended(trace).filter(|exchange| !exchange.attempt.written.is_empty()).collect();
    let overwrites =
        |write: &&&Exchange| writes.iter().any(|other| other.number < write.number && other.competes_with(write));
    writes.iter().find(overwrites).or(writes.first()).copied()
}

fn describe(exchange: &Exchange) -> String {
    format!("{}{}", exchange.request.operation, at(exchange.request.caller.site.as_ref()))
}

fn fault_events(trace: &[Exchange]) -> Vec<String> {
    let hits = trace.iter().flat_map(|exchange| exchange.attempt.struck.iter().map(move |kind| (exchange, kind)));
    hits.map(|(exchange, kind)| format!("{} {}.", describe(exchange), kind.effect())).collect()
}

fn race_events(trace: &[Exchange]) -> Vec<String> {
    let event = |exchange: &Exchange| {
        format!("actor {}: {}", exchange.request.caller.actor.as_deref().unwrap_or_default(), describe(exchange))
    };
    contended(trace).map(event).collect()
}
