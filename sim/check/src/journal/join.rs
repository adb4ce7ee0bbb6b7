//! Builds calls from events by pairing each completion with its process's invocation.
//!
//! ```text
//!   process 3   invoke read ──────────▶ ok read 5        one call, spanning two positions in the event order
//!   client-4    invoke write 7 ──▶ info                  unknown: it may have happened, or may happen later
//!   process 5   invoke cas [1 2] ·····                   the history ends: also unknown
//!   nemesis     info start, info stop                    not a client: ignored
//! ```
//!
//! Malformed histories are rejected: a completion without an invocation, two concurrent calls by one process, a completion that
//! does not match its invocation, or a function that the model lacks. The key is in the `key` field, in the value as with Jepsen's
//! independent keys (`[k v]`), or absent for a single object. The first invocation determines the style for the whole history.

use std::collections::BTreeMap;

use super::drain::Drains;
use super::order::{By, Order, as_seconds, place};
use super::read::{Details, KeyStyle, NilReads, Options};
use super::values::Values;
use super::{Call, Ending, Function, Journal, ModelName, NEVER, Times, Value};
use crate::events::{Dialect, Event, Fault, Form, FormKind, Phase, Sink, Who, show};

/// Processes below this number are found by index.
const PROCESSES_DENSE: i64 = 1 << 20;
/// Keys that are integers below this number are found by index.
const KEYS_DENSE: u32 = 1 << 22;
/// No call in flight.
pub(super) const IDLE: u32 = u32::MAX;

/// Assigns ids to integers, using an array for small ones and a map for the rest.
#[derive(Debug, Default)]
struct Numbering {
    dense: Vec<u32>,
    sparse: BTreeMap<i64, u32>,
}

impl Numbering {
    /// The number given to `from`; `next` when it is new.
    fn number(&mut self, from: i64, dense_most: i64, next: u32) -> u32 {
        if !(0..dense_most).contains(&from) {
            return *self.sparse.entry(from).or_insert(next);
        }
        let at = from as usize;
        if at >= self.dense.len() {
            self.dense.resize((at + 1).next_power_of_two(), u32::MAX);
        }
        if self.dense[at] == u32::MAX {
            self.dense[at] = next;
        }
        self.dense[at]
    }
}

/// Joins events, in the order of the file.
pub(super) struct Joiner {
    pub(super) keys: KeyStyle,
    pub(super) journal: Journal,
    initial: Option<String>,
    nil_reads: NilReads,
    key_of_word: Vec<u32>,
    key_of_integer: Numbering,
    process_numbers: Numbering,
    clients: BTreeMap<Vec<u8>, u32>,
    /// By process: its call in flight.
    pub(super) in_flight: Vec<u32>,
    /// Client events so far.
    pub(super) position: u32,
    pub(super) order: Order,
    pub(super) drains: Drains,
}

impl Joiner {
    pub(super) fn new(options: &Options, details: &Details, dialect: Dialect) -> Self {
        let mut journal = Journal::new(options.model, Values::new(dialect));
        journal.failed_cas_differed = options.failed_cas_differed;
        journal.has_no_owner = details.has_no_owner;
        journal.spans_keys = details.spans_keys;
        Self {
            keys: if details.spans_keys { KeyStyle::None } else { options.keys },
            journal,
            initial: details.initial.clone(),
            nil_reads: details.nil_reads,
            key_of_word: Vec::new(),
            key_of_integer: Numbering::default(),
            process_numbers: Numbering::default(),
            clients: BTreeMap::new(),
            in_flight: Vec::new(),
            position: 0,
            order: Order::default(),
            drains: Drains::default(),
        }
    }

    /// The id of an event's process; `None` if it is not a client.
    fn process(&mut self, text: &[u8], event: &Event) -> Result<Option<u32>, Fault> {
        match event.who {
            Who::Process(process) => Ok(Some(self.numbered(process))),
            Who::Missing => Err(Fault::MissingField { field: "process" }),
            Who::Named { begin, end } => {
                let name = &text[begin as usize..end as usize];
                let known = self.clients.get(name).copied();
                let is_at_work = known.is_some_and(|process| self.in_flight[process as usize] != IDLE);
                // A named process that logs `info` without a call in flight is a nemesis, whatever its name.
                if event.is_of_nemesis(text) || (event.phase == Phase::Info && !is_at_work) {
                    return Ok(None);
                }
                Ok(Some(known.unwrap_or_else(|| self.named(name))))
            }
        }
    }

    /// Assigns a process id to a named client.
    fn named(&mut self, name: &[u8]) -> u32 {
        let process = self.numbered(-1 - self.clients.len() as i64);
        self.clients.insert(name.to_vec(), process);
        self.journal.names.insert(process, String::from_utf8_lossy(name).into_owned());
        process
    }

    pub(super) fn numbered(&mut self, process: i64) -> u32 {
        let next = self.journal.processes.len() as u32;
        let number = self.process_numbers.number(process, PROCESSES_DENSE, next);
        if number == next {
            self.journal.processes.push(process);
            self.in_flight.push(IDLE);
        }
        number
    }

    fn invoke(&mut self, text: &[u8], event: &Event, process: u32, line: u32) -> Result<(), Fault> {
        let in_flight = self.in_flight[process as usize];
        if in_flight != IDLE {
            let line =
                self.journal.calls.get(in_flight as usize).map_or_else(|| self.drains.line(process), |call| call.line);
            return Err(Fault::TwoInFlight { process: self.journal.processes[process as usize], line });
        }
        self.order.invoked(process);
        if self.is_drain(text, event) {
            return self.begin_drain(text, event, process, line);
        }
        let function = self.function(text, event)?;
        let (key, payload) = self.key_and_payload(text, event)?;
        let (argument, second) = self.arguments(text, function, event, payload)?;
        let key = self.key_number(key)?;
        self.journal.becomes_nil |= match function {
            Function::Delete => true,
            Function::Write => argument == Value::NIL,
            Function::Cas => second == Value::NIL,
            _ => false,
        };
        self.in_flight[process as usize] = self.journal.calls.len() as u32;
        let (invoked, completed) = (self.position, NEVER);
        let ending = Ending::Unknown;
        let call =
            Call { key, process, function, ending, argument, second, invoked, completed, line, completed_line: 0 };
        self.journal.calls.push(call);
        self.journal.times.push(Times { invoked: event.time.unwrap_or(0), completed: 0 });
        Ok(())
    }

    fn complete(&mut self, text: &[u8], event: &Event, process: u32, line: u32, ending: Ending) -> Result<(), Fault> {
        if self.drains.is_draining(process) {
            return self.end_drain(text, event, process, line, ending);
        }
        let number = std::mem::replace(&mut self.in_flight[process as usize], IDLE);
        if number == IDLE {
            let process = self.journal.processes[process as usize];
            return Err(Fault::CompletionWithoutInvocation { process });
        }
        let function = self.function(text, event)?;
        let (key, payload) = match self.key_and_payload(text, event) {
            Ok((key, payload)) => (Some(key), payload),
            // Only a successful completion must include its key.
            Err(Fault::NotATuple { .. }) if ending != Ending::Ok => (None, event.value),
            Err(fault) => return Err(fault),
        };
        let key = key.filter(|_| self.keys != KeyStyle::Field || event.key.kind != FormKind::Missing);
        let invoked = self.journal.calls[number as usize];
        let other_key = match key {
            Some(key) => self.key_number(key)? != invoked.key,
            None => false,
        };
        let is_other_function = function != invoked.function && !self.journal.spans_keys;
        if is_other_function || other_key {
            return Err(self.another(text, event, &invoked, payload));
        }
        let mut call = Call { ending, completed: self.position, completed_line: line, ..invoked };
        if self.journal.spans_keys {
            if ending == Ending::Ok {
                call.second = self.transaction(text, payload, true)?;
            }
        } else if function.returns() {
            if ending == Ending::Ok {
                call.second = self.returned(text, function, payload)?;
            }
        } else if !payload.is_nothing() && ending == Ending::Ok {
            // A completion may carry another value (a counter's new sum), but a write must report the value that it was given.
            let same = match self.arguments(text, function, event, payload) {
                Ok((argument, second)) => (argument, second) == (invoked.argument, invoked.second),
                Err(_) => false,
            };
            let must_be_same =
                matches!(function, Function::Write | Function::Cas | Function::Append | Function::Enqueue);
            if !same && must_be_same {
                return Err(self.another(text, event, &invoked, payload));
            }
        }
        if ending == Ending::Unknown {
            call.completed = NEVER;
        }
        self.journal.calls[number as usize] = call;
        let times = &mut self.journal.times[number as usize];
        times.completed = event.time.unwrap_or(0);
        let begun = event.time.map(|_| times.invoked);
        self.order.completed(process, begun, invoked.line, event.time);
        Ok(())
    }

    fn another(&self, text: &[u8], event: &Event, invoked: &Call, payload: Form) -> Fault {
        let name = String::from_utf8_lossy(event.name.text(text)).into_owned();
        let key = if event.key.kind == FormKind::Missing { String::new() } else { show(text, &event.key) + " " };
        Fault::AnotherCall {
            process: self.journal.processes[invoked.process as usize],
            completed: format!("{name} {key}{}", show(text, &payload)),
            invoked: format!("{} on {}", self.journal.show_call(invoked), self.journal.show_key(invoked.key)),
            line: invoked.line,
        }
    }

    pub(super) fn key_number(&mut self, name: Value) -> Result<u32, Fault> {
        let next = self.journal.keys.len() as u32;
        let number = match name.as_word() {
            Some(word) => {
                let at = word as usize;
                if at >= self.key_of_word.len() {
                    self.key_of_word.resize((at + 1).next_power_of_two(), u32::MAX);
                }
                if self.key_of_word[at] == u32::MAX {
                    self.key_of_word[at] = next;
                }
                self.key_of_word[at]
            }
            None => {
                let integer = if name == Value::NIL { -1 } else { i64::from(name.0) };
                self.key_of_integer.number(integer, i64::from(KEYS_DENSE), next)
            }
        };
        if number == next {
            self.journal.keys.push(name);
        }
        Ok(number)
    }

    /// Returns the journal, with its calls in invocation order.
    ///
    /// # Errors
    ///
    /// Problems that are detectable only from the whole history, with their line.
    pub(super) fn finish(mut self) -> Result<Journal, (u32, Fault)> {
        if let Some(line) = self.drains.unfinished() {
            return Err((line, Fault::UnknownDrain));
        }
        if let Some(initial) = self.initial.take() {
            self.journal.initial = self.initial(&initial).map_err(|fault| (1, fault))?;
        }
        let is_register = matches!(self.journal.model, ModelName::Register | ModelName::CasRegister);
        let is_of_jepsen = self.journal.values.dialect != Dialect::Json && !self.journal.becomes_nil;
        self.journal.nil_is_unknown = is_register
            && match self.nil_reads {
                NilReads::Auto => is_of_jepsen,
                NilReads::Absent => false,
                NilReads::Unknown => true,
            };
        if self.order.mixes_seconds() {
            for times in &mut self.journal.times {
                *times = Times { invoked: as_seconds(times.invoked), completed: as_seconds(times.completed) };
            }
        }
        match self.order.decide(self.journal.processes.len())? {
            By::Time => {
                let times = std::mem::take(&mut self.journal.times);
                place(&mut self.journal.calls, |number, _| (times[number].invoked, times[number].completed));
                self.journal.times = times;
            }
            By::File { has_times } => {
                if !has_times {
                    self.journal.times = Vec::new();
                }
                self.drains.place(&mut self.journal.calls);
            }
        }
        Ok(self.journal)
    }
}

impl Sink for Joiner {
    type Fault = Fault;

    fn event(&mut self, text: &[u8], event: &Event, line: u32) -> Result<(), Fault> {
        if event.phase == Phase::Whole {
            return self.whole(text, event, line);
        }
        let Some(process) = self.process(text, event)? else { return Ok(()) };
        self.order.event(process, event.time, event.unit);
        match event.phase {
            Phase::Missing | Phase::Whole => return Err(Fault::MissingField { field: "type" }),
            Phase::Invoke => self.invoke(text, event, process, line)?,
            Phase::Ok => self.complete(text, event, process, line, Ending::Ok)?,
            Phase::Fail => self.complete(text, event, process, line, Ending::Fail)?,
            Phase::Info => self.complete(text, event, process, line, Ending::Unknown)?,
        }
        self.position += 1;
        if self.position >= NEVER - 1 {
            return Err(Fault::TooMany { most: u64::from(NEVER - 1), what: "events" });
        }
        Ok(())
    }
}
