//! Decides the verdict of an executed scenario.
//!
//! A run fails if its history is not linearizable, or if it ended with a violation: a panic, an invariant, a node that does not start,
//! no recovery or no convergence. It is vacuous if no read was answered or no change acknowledged.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc;
use std::time::Duration;

use reports::facts::{AnomalyFact, ExpectationFact, Held, Verdict};
use stormglass_check::check::order::{self, Bounds};
use stormglass_check::journal::{self, KeyStyle, ModelName, Options};

use super::clients::RECOVERY_MICROS;
use super::execute::Executed;
use super::record::Record;
use crate::host::{Violation, ViolationKind};
use crate::panics::PANICKED_AT;
use crate::system::{Model, Reply};
use crate::yaml::time_text;

/// A search that needs more memory or time than this is undecided.
const SEARCH_BYTES: u64 = 64 << 20;
const SEARCH_TIME: Duration = Duration::from_secs(5);

const NOT_LINEARIZABLE: &str = "not linearizable";

pub(super) struct Judged {
    pub(super) verdict: Verdict,
    pub(super) expectations: Vec<ExpectationFact>,
    /// The earliest first.
    pub(super) anomalies: Vec<AnomalyFact>,
    /// What failures with the same cause as the first anomaly have in common.
    pub(super) signature: Option<String>,
}

impl Judged {
    /// Adds the row of a load check.
    pub(super) fn add(&mut self, row: ExpectationFact, at_micros: u64) {
        if row.held == Held::No {
            self.verdict = Verdict::Fails;
            self.signature.get_or_insert(row.name.clone());
            self.anomalies.push(AnomalyFact {
                at_micros,
                kind: row.name.clone(),
                sentence: row.note.clone(),
                operations: Vec::new(),
            });
        } else if row.held == Held::Undecided && self.verdict != Verdict::Fails {
            self.verdict = Verdict::Undecided;
        }
        self.expectations.push(row);
    }
}

/// Checks the history under a built-in model. Without one, it only requires progress.
pub(super) fn history(model: Option<Model>, record: &Record) -> (ExpectationFact, Vec<AnomalyFact>) {
    model
        .and_then(Model::checked_as)
        .map_or_else(|| (progress(record), Vec::new()), |model| linearizability(model, record))
}

pub(super) fn judge(
    (history, mut anomalies): (ExpectationFact, Vec<AnomalyFact>),
    Executed { record, violation, .. }: &Executed,
) -> Judged {
    let of_kind = |kind| violation.as_ref().filter(|it| it.kind == kind);
    let (no_recovery, no_convergence) = (of_kind(ViolationKind::NoRecovery), of_kind(ViolationKind::NoConvergence));
    let other = violation.as_ref().filter(|_| no_recovery.or(no_convergence).is_none());
    let row = |name: &str, demanded: String, examined, failure: Option<&Violation>| ExpectationFact {
        name: name.to_string(),
        demanded,
        observed: if failure.is_some() { "no" } else { "yes" }.to_string(),
        examined,
        held: if failure.is_some() { Held::No } else { Held::Yes },
        note: String::new(),
    };
    let mut expectations =
        vec![history, row("no panic or violation", "true".to_string(), record.calls.len() as u64, other)];
    let within = format!("within {}", time_text(RECOVERY_MICROS));
    if other.is_none() {
        expectations.push(row("recovers after faults", within.clone(), record.keys_recovered, no_recovery));
    }
    if other.is_none() && record.states_checked > 0 {
        expectations.push(row("converges", within, record.states_checked, no_convergence));
    }
    let first = anomalies.iter().min_by_key(|anomaly| anomaly.at_micros);
    let signature = match violation {
        Some(violation) if first.is_none_or(|first| violation.at_micros < first.at_micros) => {
            Some(signature(violation))
        }
        _ => first.map(|first| first.kind.clone()),
    };
    anomalies.extend(violation.iter().map(|it| AnomalyFact {
        at_micros: it.at_micros,
        kind: it.kind.name().to_string(),
        sentence: it.sentence.clone(),
        operations: Vec::new(),
    }));
    anomalies.sort_by_key(|anomaly| anomaly.at_micros);
    let verdict = match expectations[0].held {
        _ if !anomalies.is_empty() => Verdict::Fails,
        Held::Undecided => Verdict::Undecided,
        Held::Vacuous => Verdict::Vacuous,
        Held::Yes | Held::No => Verdict::Holds,
    };
    Judged { verdict, expectations, anomalies, signature }
}

impl Model {
    /// Its name for `storm check --model`.
    pub(super) fn checked_as(self) -> Option<ModelName> {
        Some(match self {
            Self::Register => ModelName::Register,
            Self::CasRegister => ModelName::CasRegister,
            Self::Counter => ModelName::Counter,
            Self::Set => ModelName::Set,
            Self::Queue => ModelName::Queue,
            Self::Custom => return None,
        })
    }
}

fn search(journal: &journal::Journal) -> order::Judgement {
    let (stop, (done, is_done)) = (&AtomicBool::new(false), mpsc::channel::<()>());
    std::thread::scope(|scope| {
        scope.spawn(move || {
            // It returns early when the search drops the sender.
            let _ = is_done.recv_timeout(SEARCH_TIME);
            stop.store(true, Ordering::Relaxed);
        });
        let _done = done;
        order::judge_until(journal, &Bounds { memory_bytes: SEARCH_BYTES, jobs: 1 }, stop)
    })
}

/// Without an acknowledged change, the other checks prove nothing.
fn progress(record: &Record) -> ExpectationFact {
    let changes = record.acknowledged() as u64;
    ExpectationFact {
        name: "changes acknowledged".to_string(),
        demanded: ">= 1".to_string(),
        observed: changes.to_string(),
        examined: record.calls.len() as u64,
        held: if changes == 0 { Held::Vacuous } else { Held::Yes },
        note: String::new(),
    }
}

fn linearizability(model: ModelName, record: &Record) -> (ExpectationFact, Vec<AnomalyFact>) {
    let replies = || record.calls.iter().filter_map(|call| call.ended.as_ref()?.1.as_ref().ok());
    let mut fact = ExpectationFact {
        name: "linearizable".to_string(),
        demanded: "true".to_string(),
        observed: "true".to_string(),
        examined: replies().count() as u64,
        held: Held::Yes,
        note: String::new(),
    };
    if replies().all(|reply| *reply == Reply::Done) {
        (fact.held, fact.note) = (Held::Vacuous, "no read was answered".to_string());
        return (fact, Vec::new());
    }
    let options = Options { model, keys: KeyStyle::Field, failed_cas_differed: false, jobs: 1 };
    let journal = journal::read(record.history().as_bytes(), &options).expect("the record is a valid history").journal;
    let judgement = search(&journal);
    if !judgement.failed_keys.is_empty() {
        (fact.held, fact.observed) = (Held::No, "false".to_string());
    } else if let Some(undecided) = judgement.undecided.first() {
        (fact.held, fact.observed) = (Held::Undecided, "unknown".to_string());
        fact.note = format!("{} has too many concurrent or unknown outcomes", journal.show_key(undecided.key));
    } else if !replies().any(|reply| *reply == Reply::Done) {
        (fact.held, fact.note) = (Held::Vacuous, "no change was acknowledged".to_string());
    }
    let id = |call: &journal::Call| record.lines[call.line as usize - 1].0;
    let anomaly = |violation: &order::Violation| {
        let culprit = id(&violation.culprit);
        let others = violation.needed.iter().map(id).filter(|other| *other != culprit);
        AnomalyFact {
            at_micros: record.calls[culprit].ended.as_ref().map_or(0, |(micros, _)| *micros),
            kind: NOT_LINEARIZABLE.to_string(),
            sentence: violation.sentence.clone(),
            operations: [culprit].into_iter().chain(others).map(|id| id as u64).collect(),
        }
    };
    (fact, judgement.violations.iter().map(anomaly).collect())
}

/// What violations with one cause have in common.
fn signature(Violation { kind, sentence, .. }: &Violation) -> String {
    match kind {
        ViolationKind::NoRecovery
        | ViolationKind::NoConvergence
        | ViolationKind::WrongReply
        | ViolationKind::Abort
        | ViolationKind::Exit
        | ViolationKind::Deadlock
        | ViolationKind::EndlessLoop => kind.name().to_string(),
        ViolationKind::NotSimulated { rule } => rule.to_string(),
        ViolationKind::Panic { location } => format!("{PANICKED_AT}{location}"),
        // The system supplies the text, in which names, counts and lists vary.
        ViolationKind::Invariant | ViolationKind::Start => {
            let words = sentence.split_whitespace().filter(|word| !word.contains(|it: char| it.is_ascii_digit()));
            words.take(16).collect::<Vec<_>>().join(" ")
        }
    }
}
