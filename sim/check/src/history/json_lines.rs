//! The history file format: JSON lines modelled on Jepsen's events, with two lines per operation.
//!
//! ```text
//!   {"type":"invoke","process":3,"f":"write","key":"k1","value":"v17","time_micros":120,"node":"n1","consistency":"quorum"}
//!   {"type":"ok","process":3,"f":"write","key":"k1","value":"v17","time_micros":340,"node":"n1","consistency":"quorum"}
//!   {"type":"invoke","process":4,"f":"read","key":"k1","value":null,"time_micros":350,"node":"n2","consistency":"one"}
//!   {"type":"info","process":4,"f":"read","key":"k1","value":null,"time_micros":950,...,"error":"deadline passed"}
//! ```
//!
//! `type` is `invoke`, then `ok`, `fail` (not applied) or `info` (outcome unknown). An invocation without a second line
//! never completed. `value` is the value written or read, and null for an absent key. A completion is matched
//! to its invocation by `process`, and must repeat `f` and `key`. Unknown fields are ignored, so
//! other tools may add their own. `node` and `consistency` are optional, and so is `code`, the error code beside `error`.
//!
//! The reader rejects histories that the checkers cannot handle, and reports the line: see [`LineFault`]. `journal` reads
//! histories from other tools.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
use std::io::{self, BufRead, Write};

use serde::Serialize;

use crate::events::{self, Failure, Fault, Fields, Phase, Sink, Who};

use super::{History, HistoryFault, Invocation, Operation, OperationKind, Outcome, Recorder};

/// A history that could not be read.
#[derive(Debug, thiserror::Error)]
pub enum HistoryReadError {
    /// The file could not be read.
    #[error("line {line}: {source}")]
    Io {
        /// The line, counted from 1.
        line: usize,
        /// The cause.
        source: io::Error,
    },
    /// A line is invalid.
    #[error("line {line}: {fault}")]
    Line {
        /// The line, counted from 1.
        line: usize,
        /// What is wrong with it.
        fault: LineFault,
    },
}

/// What is wrong with a line.
#[derive(Debug, thiserror::Error)]
pub enum LineFault {
    /// It is not a JSON object with the fields of an event.
    #[error("not an event: {0}")]
    NotAnEvent(#[from] serde_json::Error),
    /// A completion of a process that has nothing in flight.
    #[error("process {process} completes an operation that it did not invoke")]
    CompletionWithoutInvocation {
        /// The process.
        process: u32,
    },
    /// A completion that differs from its invocation.
    #[error("process {process} invoked `{invoked}` and completes `{completed}`")]
    AnotherOperation {
        /// The process.
        process: u32,
        /// Kind, key and written value as invoked.
        invoked: String,
        /// The same as completed.
        completed: String,
    },
    /// The history is impossible or cannot be checked.
    #[error(transparent)]
    Impossible(#[from] HistoryFault),
}

/// One line.
#[derive(Debug, Serialize)]
struct Event<'a> {
    #[serde(rename = "type")]
    event_type: &'static str,
    process: u32,
    f: OperationKind,
    key: &'a str,
    value: Option<&'a str>,
    time_micros: u64,
    node: &'a str,
    consistency: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    error: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    code: Option<&'static str>,
}

/// The error codes of a history's failed operations, by operation id.
pub type ErrorCodes = BTreeMap<u32, &'static str>;

/// Writes a history's events in time order. At equal times completions come first, so that a session's next
/// operation follows its previous one.
pub fn write_json_lines(history: &History, output: &mut impl Write) -> io::Result<()> {
    write_json_lines_with_codes(history, &ErrorCodes::new(), output)
}

/// Like [`write_json_lines`], with a `code` beside each error that has one.
pub fn write_json_lines_with_codes(history: &History, codes: &ErrorCodes, output: &mut impl Write) -> io::Result<()> {
    let completion = |id: u32, micros| Event {
        code: codes.get(&id).copied(),
        ..completion_event(&history.operations[id as usize], micros)
    };
    let mut completions = BinaryHeap::new();
    for operation in &history.operations {
        while let Some(&Reverse((micros, id))) = completions.peek()
            && micros <= operation.invoked_micros
        {
            completions.pop();
            write_event(output, &completion(id, micros))?;
        }
        write_event(output, &invocation_event(operation))?;
        if let Some(micros) = operation.completed_micros {
            completions.push(Reverse((micros, operation.id)));
        }
    }
    while let Some(Reverse((micros, id))) = completions.pop() {
        write_event(output, &completion(id, micros))?;
    }
    Ok(())
}

fn write_event(output: &mut impl Write, event: &Event<'_>) -> io::Result<()> {
    serde_json::to_writer(&mut *output, event)?;
    output.write_all(b"\n")
}

fn invocation_event(operation: &Operation) -> Event<'_> {
    Event {
        event_type: "invoke",
        process: operation.session,
        f: operation.kind,
        key: &operation.key,
        value: operation.written.as_deref(),
        time_micros: operation.invoked_micros,
        node: &operation.coordinator,
        consistency: &operation.consistency,
        error: None,
        code: None,
    }
}

fn completion_event(operation: &Operation, micros: u64) -> Event<'_> {
    let (event_type, read, error) = match &operation.outcome {
        Outcome::Ok { value } => ("ok", value.as_deref(), None),
        Outcome::Fail { reason } => ("fail", None, Some(reason)),
        Outcome::Unknown { reason } => ("info", None, Some(reason)),
    };
    Event {
        event_type,
        value: operation.written.as_deref().or(read),
        time_micros: micros,
        error: error.map(String::as_str),
        ..invocation_event(operation)
    }
}

/// Reads a history; empty lines are skipped.
pub fn read_json_lines(input: impl BufRead) -> Result<History, HistoryReadError> {
    match events::read(input, |_| Recorder::new()) {
        Ok((recorder, _)) => Ok(recorder.finish()),
        Err(Failure::Io(source)) => Err(HistoryReadError::Io { line: 1, source }),
        Err(Failure::At { line, fault, .. }) => Err(HistoryReadError::Line { line: line as usize, fault }),
    }
}

impl From<Fault> for LineFault {
    fn from(fault: Fault) -> Self {
        Self::NotAnEvent(serde::de::Error::custom(fault))
    }
}

/// Assembles events into operations.
impl Sink for Recorder {
    type Fault = LineFault;

    const MAY_BE_EMPTY: bool = true;

    fn event(&mut self, text: &[u8], event: &events::Event, _: u32) -> Result<(), LineFault> {
        let fields = Fields::of_event(text, event);
        let session = match event.who {
            Who::Process(process) => u32::try_from(process).ok(),
            _ => None,
        };
        let session = session.ok_or(Fault::MissingField { field: "process" })?;
        let function = String::from_utf8_lossy(event.name.text(text)).into_owned();
        let kind = OperationKind::ALL.into_iter().find(|kind| kind.name() == function);
        let kind = kind.ok_or(Fault::WrongField { field: "f", what: "read, write or delete", found: function })?;
        let micros = event.time.ok_or(Fault::MissingField { field: "time_micros" })? / 1_000;
        let value = (!event.value.is_nothing()).then(|| fields.string("value"));
        let reason = || match fields.get(&["error"]).is_nothing() {
            true => "no reason given".to_string(),
            false => fields.string("error"),
        };
        let outcome = match event.phase {
            Phase::Missing | Phase::Whole => return Err(Fault::MissingField { field: "type" }.into()),
            Phase::Invoke => {
                self.try_invoke(Invocation {
                    session,
                    coordinator: fields.string("node"),
                    key: fields.string("key"),
                    kind,
                    written: value,
                    consistency: fields.string("consistency"),
                    invoked_micros: micros,
                })?;
                return Ok(());
            }
            Phase::Ok if kind == OperationKind::Read => Outcome::Ok { value: value.clone() },
            Phase::Ok => Outcome::acknowledged(),
            Phase::Fail => Outcome::Fail { reason: reason() },
            Phase::Info => Outcome::Unknown { reason: reason() },
        };
        let id = self.in_flight(session).ok_or(LineFault::CompletionWithoutInvocation { process: session })?;
        let invoked = self.operation(id);
        let key = fields.string("key");
        let same_value = kind == OperationKind::Read || invoked.written == value;
        if invoked.kind != kind || invoked.key != key || !same_value {
            let spell = |kind, key: &str, value: Option<&str>| format!("{kind} {key} {}", value.unwrap_or("null"));
            return Err(LineFault::AnotherOperation {
                process: session,
                invoked: spell(invoked.kind, &invoked.key, invoked.written.as_deref()),
                completed: spell(kind, &key, value.as_deref()),
            });
        }
        Ok(self.try_complete(id, micros, outcome)?)
    }
}
