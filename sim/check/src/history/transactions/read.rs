//! Reads transactional histories in any format that `events` supports.
//!
//! ```text
//!   {:type :invoke, :f :txn, :value [[:append 1 2] [:r 3 nil]],   :process 0, :time 1, :index 0}
//!   {:type :ok,     :f :txn, :value [[:append 1 2] [:r 3 [4 5]]], :process 0, :time 9, :index 1}
//!   {:type :ok, :value [[:append :x 1] [:r :y [1]]]}                                       Elle's examples: no invocations
//!   {"type":"invoke","f":"txn","value":[["w",1,2],["r",3,null]],"process":0}
//! ```
//!
//! `:type` is `:invoke`, then `:ok`, `:fail` (not applied) or `:info` (outcome unknown). An invocation without a completion
//! is also unknown. A completion is matched to its invocation by `:process`, and must repeat its functions, keys and
//! written values. Before the first invocation, a completion is a whole transaction with an unknown start time.
//! `:f` is ignored. In a history without `:process`, each transaction is its own session, and a completion is matched to
//! the one pending invocation with the same operations.
//! A history that cannot be checked is rejected with the offending line.

use std::collections::BTreeMap;
use std::io::{self, BufRead};
use std::path::Path;

use super::{Step, TransactionFault, TransactionHistory, TransactionOutcome};
use crate::events::{
    self, Dialect, Event, Failure, Fault, Form, FormKind, Phase, Sink, Who, WordKind, items, spell, string,
};
use crate::journal::order::{By, Order, as_seconds};

/// A history that could not be read.
#[derive(Debug, thiserror::Error)]
#[error("line {line}: {fault}")]
pub struct TransactionReadError {
    /// The line, counted from 1.
    pub line: u32,
    /// What is wrong with it.
    pub fault: ReadFault,
}

/// What is wrong with a line.
#[derive(Debug, thiserror::Error)]
pub enum ReadFault {
    /// The text is malformed or truncated.
    #[error(transparent)]
    Edn(#[from] EdnFault),
    /// It is not JSON.
    #[error("invalid JSON event: {0}")]
    Json(#[from] serde_json::Error),
    /// The file could not be read.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// A line is too long.
    #[error("the line is too long: the input is not a history")]
    TooLong,
    /// The event is not a map or an object.
    #[error("not an event: expected a map with `type`, `f`, `value` and `process`")]
    NotAnEvent,
    /// A field is missing or invalid.
    #[error("`{field}` {wanted}")]
    Field {
        /// The field.
        field: &'static str,
        /// What it should be.
        wanted: &'static str,
    },
    /// A read or write is malformed.
    #[error("operation {place} of the transaction {wanted}")]
    Operation {
        /// Its 1-based position in the transaction.
        place: usize,
        /// What it should be.
        wanted: &'static str,
    },
    /// A process invoked a transaction while its previous one was in flight.
    #[error(
        "process {process} begins a transaction while the one on line {line} is in flight; give every concurrent \
         transaction its own process"
    )]
    TwoInFlight {
        /// The process.
        process: u64,
        /// The line of the first.
        line: u32,
    },
    /// A completion without an invocation.
    #[error("process {process} completes a transaction that it did not begin")]
    CompletionWithoutInvocation {
        /// The process.
        process: u64,
    },
    /// A completion that differs from its invocation.
    #[error("process {process} completes operations that differ from those it invoked on line {line}")]
    AnotherTransaction {
        /// The process.
        process: u64,
        /// The line of the invocation.
        line: u32,
    },
    /// The history cannot be checked.
    #[error(transparent)]
    Impossible(#[from] TransactionFault),
    /// An error from the shared event parser.
    #[error(transparent)]
    Event(Fault),
}

/// What is wrong with the text.
#[derive(Debug, thiserror::Error)]
pub enum EdnFault {
    /// The file could not be read.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// It ends within a form.
    #[error("the history is truncated in the middle of an event; remove that event")]
    Truncated,
    /// An unexpected character.
    #[error("unexpected `{}`", char::from(*.0).escape_default())]
    Unexpected(u8),
    /// A map with a key and no value.
    #[error("a map has a key without a value")]
    OddMap,
    /// An event exceeds the size limit.
    #[error("the event is too long: the input is not a history")]
    TooLong,
    /// Brackets are nested too deeply.
    #[error("brackets are nested too deeply: the input is not a history")]
    TooDeep,
    /// A name is not valid UTF-8.
    #[error("a name is not UTF-8")]
    NotText,
}

impl From<Fault> for ReadFault {
    fn from(fault: Fault) -> Self {
        match fault {
            Fault::Truncated => EdnFault::Truncated.into(),
            Fault::TooLong { .. } => EdnFault::TooLong.into(),
            Fault::TooDeep { .. } => EdnFault::TooDeep.into(),
            other => Self::Event(other),
        }
    }
}

impl From<Failure<ReadFault>> for TransactionReadError {
    fn from(failure: Failure<ReadFault>) -> Self {
        match failure {
            Failure::Io(error) => Self { line: 1, fault: error.into() },
            Failure::At { line, fault, .. } => Self { line: u32::try_from(line).unwrap_or(u32::MAX), fault },
        }
    }
}

/// Reads a history, detecting its format.
///
/// # Errors
///
/// The first I/O or parse error.
pub fn read_transactions(input: impl BufRead) -> Result<TransactionHistory, TransactionReadError> {
    events::read(input, Joiner::new)?.0.finish()
}

/// Reads a history file, scanning it with `jobs` threads.
///
/// # Errors
///
/// The first I/O or parse error.
pub fn read_transactions_file(path: &Path, jobs: usize) -> Result<TransactionHistory, TransactionReadError> {
    events::read_file(path, jobs, Joiner::new)?.0.finish()
}

/// A transaction that has begun.
struct Begun {
    line: u32,
    place: u64,
    time: Option<u64>,
    steps: Vec<Step>,
}

/// The first id assigned to processes that have a name instead of a number.
const NAMELESS: u64 = 1 << 32;
/// The first process id assigned to transactions that have no process.
pub(crate) const ANONYMOUS: u64 = 2 * NAMELESS;

/// Assembles events into transactions.
#[derive(Default)]
struct Joiner {
    history: TransactionHistory,
    dialect: Dialect,
    in_flight: BTreeMap<u64, Begun>,
    clients: BTreeMap<Vec<u8>, u64>,
    /// Pending invocations without a process, by the key and written value of each operation.
    anonymous: BTreeMap<Vec<(u32, Option<u32>)>, u64>,
    /// A dense index for each process seen.
    processes: BTreeMap<u64, u32>,
    events: u64,
    has_invocations: bool,
    order: Order,
    /// When each transaction began and ended.
    times: Vec<(u64, u64)>,
}

impl Joiner {
    fn new(dialect: Dialect) -> Self {
        Self { dialect, ..Self::default() }
    }

    /// The process of an event; `None` if it is not a client event.
    fn process(&mut self, text: &[u8], event: &Event) -> Result<Option<u64>, ReadFault> {
        match event.who {
            Who::Process(process) => {
                let wanted = "must be a non-negative integer, or the name of a client or of the nemesis";
                u64::try_from(process).map(Some).map_err(|_| ReadFault::Field { field: "process", wanted })
            }
            Who::Missing => self.anonymous_process(text, event).map(Some),
            Who::Named { begin, end } => {
                let name = &text[begin as usize..end as usize];
                let known = self.clients.get(name).copied();
                let is_at_work = known.is_some_and(|process| self.in_flight.contains_key(&process));
                if event.is_of_nemesis(text) || (event.phase == Phase::Info && !is_at_work) {
                    return Ok(None);
                }
                let next = NAMELESS + self.clients.len() as u64;
                Ok(Some(known.unwrap_or_else(|| *self.clients.entry(name.to_vec()).or_insert(next))))
            }
        }
    }

    /// Assigns a process to an event that names none.
    fn anonymous_process(&mut self, text: &[u8], event: &Event) -> Result<u64, ReadFault> {
        let fresh = ANONYMOUS + self.events;
        let refuse = |wanted| ReadFault::Field { field: "process", wanted };
        if event.phase != Phase::Invoke && !self.has_invocations {
            return Ok(fresh);
        }
        if self.processes.range(..ANONYMOUS).next().is_some() {
            return Err(refuse("is missing, although earlier events have one"));
        }
        let unmatched = || refuse("is missing, and the operations do not identify a pending invocation");
        if event.phase != Phase::Invoke && event.value.kind != FormKind::Sequence {
            let only = self.anonymous.pop_first().filter(|_| self.anonymous.is_empty());
            return only.map(|(_, process)| process).ok_or_else(unmatched);
        }
        let operations = self.steps(text, event, false)?.into_iter().map(|step| match step {
            Step::Append(key, value) | Step::Write(key, value) => (key, Some(value)),
            Step::ReadList(key, _) | Step::ReadValue(key, _) | Step::ReadNothing(key) | Step::ReadUnknown(key) => {
                (key, None)
            }
        });
        let operations: Vec<_> = operations.collect();
        if event.phase != Phase::Invoke {
            return self.anonymous.remove(&operations).ok_or_else(unmatched);
        }
        // Guessing which of two equal invocations completes first could invent or hide a real-time anomaly.
        match self.anonymous.insert(operations, fresh) {
            None => Ok(fresh),
            Some(_) => {
                Err(refuse("is missing, and is needed to tell concurrent transactions with equal operations apart"))
            }
        }
    }

    fn complete(
        &mut self,
        text: &[u8],
        event: &Event,
        process: u64,
        line: u32,
        outcome: TransactionOutcome,
    ) -> Result<(), ReadFault> {
        let place = self.events;
        let is_committed = outcome == TransactionOutcome::Committed;
        let begun = match self.in_flight.remove(&process) {
            Some(begun) => begun,
            None if self.has_invocations => return Err(ReadFault::CompletionWithoutInvocation { process }),
            None => Begun { line, place: 0, time: None, steps: self.steps(text, event, is_committed)? },
        };
        // The completion of an uncommitted transaction may omit its operations.
        let steps = match is_committed || event.value.kind == FormKind::Sequence {
            true => self.steps(text, event, is_committed)?,
            false => begun.steps.clone(),
        };
        let is_same = steps.len() == begun.steps.len() && steps.iter().zip(&begun.steps).all(is_same);
        if !is_same {
            return Err(ReadFault::AnotherTransaction { process, line: begun.line });
        }
        self.order.completed(self.processes[&process], begun.time, begun.line, event.time);
        self.times.push((begun.time.unwrap_or(0), event.time.unwrap_or(0)));
        Ok(self.history.push(process, begun.line, begun.place..place, outcome, &steps)?)
    }

    fn begin(&mut self, text: &[u8], event: &Event, process: u64, line: u32) -> Result<(), ReadFault> {
        if let Some(begun) = self.in_flight.get(&process) {
            return Err(ReadFault::TwoInFlight { process, line: begun.line });
        }
        self.has_invocations = true;
        self.order.invoked(self.processes[&process]);
        let mut steps = self.steps(text, event, false)?;
        for step in &mut steps {
            if let Step::ReadList(key, _) | Step::ReadValue(key, _) | Step::ReadNothing(key) = *step {
                *step = Step::ReadUnknown(key);
            }
        }
        self.in_flight.insert(process, Begun { line, place: self.events, time: event.time, steps });
        Ok(())
    }

    /// The reads and writes of an event. A nil read result means empty if the transaction committed, and unknown otherwise.
    fn steps(&mut self, text: &[u8], event: &Event, is_committed: bool) -> Result<Vec<Step>, ReadFault> {
        if event.value.kind != FormKind::Sequence {
            let wanted = "must be a list of operations, such as [[:append 1 2] [:r 3 nil]]";
            return Err(ReadFault::Field { field: "value", wanted });
        }
        let operations = items(text, event.value, self.dialect);
        let step = |(index, operation): (usize, &Form)| {
            let step = self.step(text, operation, is_committed);
            step.map_err(|wanted| ReadFault::Operation { place: index + 1, wanted })
        };
        operations.iter().enumerate().map(step).collect()
    }

    fn step(&mut self, text: &[u8], operation: &Form, is_committed: bool) -> Result<Step, &'static str> {
        if operation.kind != FormKind::Sequence {
            return Err("must be a list of a function, a key and a value");
        }
        let parts = items(text, *operation, self.dialect);
        let &[function, key, value] = parts.as_slice() else {
            return Err("must have three elements: function, key, value");
        };
        let key = self.name(text, &key).ok_or("has a composite key; keys must be numbers, keywords or strings")?;
        let key = self.history.key(&key);
        let function = function.text(text);
        let is_nil = value.kind == FormKind::Nil;
        match function.strip_prefix(b":").unwrap_or(function) {
            b"append" | b"w" | b"write" if is_nil => {
                Err("writes nil, which a read cannot distinguish from an absent value")
            }
            b"append" => Ok(Step::Append(key, self.value(text, &value)?)),
            b"w" | b"write" => Ok(Step::Write(key, self.value(text, &value)?)),
            b"r" | b"read" if is_nil && is_committed => Ok(Step::ReadNothing(key)),
            b"r" | b"read" if is_nil => Ok(Step::ReadUnknown(key)),
            b"r" | b"read" if value.kind == FormKind::Sequence => {
                let values = items(text, value, self.dialect);
                let values: Result<Vec<u32>, _> = values.iter().map(|value| self.value(text, value)).collect();
                Ok(Step::ReadList(key, values?))
            }
            b"r" | b"read" => Ok(Step::ReadValue(key, self.value(text, &value)?)),
            _ => Err("has an unknown function; expected `append`, `w` or `r`"),
        }
    }

    fn value(&mut self, text: &[u8], form: &Form) -> Result<u32, &'static str> {
        let name = self.name(text, form).ok_or("has a composite value; values must be numbers, keywords or strings")?;
        Ok(self.history.value(&name))
    }

    /// The canonical text of a scalar, with strings quoted; `None` for a collection.
    fn name(&self, text: &[u8], form: &Form) -> Option<String> {
        match form.kind {
            FormKind::Sequence | FormKind::Map | FormKind::Missing => None,
            FormKind::Word(WordKind::String) | FormKind::Escaped => {
                serde_json::to_string(&String::from_utf8_lossy(&string(text, form))).ok()
            }
            _ => {
                let mut spelled = Vec::new();
                spell(text, form, self.dialect, &mut spelled);
                Some(String::from_utf8_lossy(&spelled).into_owned())
            }
        }
    }

    fn finish(mut self) -> Result<TransactionHistory, TransactionReadError> {
        for (process, begun) in std::mem::take(&mut self.in_flight) {
            let Begun { line, place, time, steps } = begun;
            let pushed = self.history.push(process, line, place..place, TransactionOutcome::Unknown, &steps);
            pushed.map_err(|fault| TransactionReadError { line, fault: fault.into() })?;
            self.times.push((time.unwrap_or(0), 0));
        }
        let by = self.order.decide(self.processes.len());
        let by = by.map_err(|(line, fault)| TransactionReadError { line, fault: fault.into() })?;
        if by == By::Time {
            let seconds = |time| if self.order.mixes_seconds() { as_seconds(time) } else { time };
            let times: Vec<_> = self.times.iter().map(|&(begun, ended)| (seconds(begun), seconds(ended))).collect();
            self.history.order_by(&times);
        }
        self.history.finish().map_err(|(line, fault)| TransactionReadError { line, fault: fault.into() })
    }
}

impl Sink for Joiner {
    type Fault = ReadFault;

    fn event(&mut self, text: &[u8], event: &Event, line: u32) -> Result<(), ReadFault> {
        let Some(process) = self.process(text, event)? else { return Ok(()) };
        let next = self.processes.len() as u32;
        let number = *self.processes.entry(process).or_insert(next);
        self.order.event(number, event.time, event.unit);
        match event.phase {
            Phase::Invoke => self.begin(text, event, process, line)?,
            Phase::Ok => self.complete(text, event, process, line, TransactionOutcome::Committed)?,
            Phase::Fail => self.complete(text, event, process, line, TransactionOutcome::Aborted)?,
            Phase::Info => self.complete(text, event, process, line, TransactionOutcome::Unknown)?,
            Phase::Missing | Phase::Whole => {
                return Err(ReadFault::Field {
                    field: "type",
                    wanted: "must be one of `invoke`, `ok`, `fail`, `info`",
                });
            }
        }
        self.events += 1;
        Ok(())
    }
}

/// Whether a completed operation matches the invoked one.
fn is_same((completed, begun): (&Step, &Step)) -> bool {
    let read = |step: &Step| match step {
        Step::ReadList(key, _) | Step::ReadValue(key, _) | Step::ReadNothing(key) | Step::ReadUnknown(key) => {
            Some(*key)
        }
        Step::Append(..) | Step::Write(..) => None,
    };
    match (read(completed), read(begun)) {
        (None, None) => completed == begun,
        (completed, begun) => completed == begun,
    }
}
