//! Imported operation histories from any database or client library: each call, its start and end, and its result.
//!
//! ```text
//!   events     the history parser (a separate module)
//!        │ join      invocation and completion ─▶ call; rejects malformed histories, with the line number
//!        │ order     file order, or timestamp order if the file was concatenated from several logs
//!        ▼
//!   Journal    40 bytes per call; keys and values are interned
//! ```
//!
//! | file | purpose |
//! |---|---|
//! | `read.rs` | read options and entry points |
//! | `join.rs`, `arguments.rs` | events to calls; arguments and results |
//! | `drain.rs`, `operations.rs` | converts queue drains, and Porcupine and etcd operations, to calls |
//! | `order.rs` | detects whether the events are in real-time order |
//! | `values.rs`, `intern.rs` | value and string interning |
//! | `generate/` | generates histories from a linearizable reference object |
//!
//! `history` is the test harness's own, narrower record of a run: strings, microseconds, unique values. Neither module checks
//! anything. The checker is `check::order`, and `check::models` defines the semantics of the calls.

mod arguments;
mod drain;
pub mod generate;
mod intern;
mod join;
mod operations;
pub(crate) mod order;
mod read;
#[cfg(test)]
mod tests;
mod values;

pub use crate::events::{Fault, Function, ModelName};
pub use read::{Details, KeyStyle, NilReads, Options, ReadError, Reading, read, read_file, read_file_with, read_with};

use std::collections::BTreeMap;

use crate::events::Dialect;
use values::Values;

/// The position of a completion that never came.
pub const NEVER: u32 = u32::MAX;

/// How a call ended, as its client knows it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum Ending {
    /// It happened.
    Ok,
    /// It did not happen, and never will.
    Fail,
    /// It may have happened, and may still.
    Unknown,
}

/// An interned value: equal values have equal ids. Small integers represent themselves. Other values have the top bit set and
/// refer to text stored in the journal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Value(pub u32);

impl Value {
    /// No value: nil, null, absent.
    pub const NIL: Self = Self(u32::MAX);
    /// Ids from this one up refer to interned text.
    const FIRST_WORD: u32 = 1 << 31;

    /// An integer that needs no text.
    const fn integer(number: u32) -> Option<Self> {
        if number < Self::FIRST_WORD { Some(Self(number)) } else { None }
    }

    const fn word(number: u32) -> Self {
        Self(Self::FIRST_WORD | number)
    }

    fn as_word(self) -> Option<u32> {
        (self != Self::NIL && self.0 >= Self::FIRST_WORD).then_some(self.0 & !Self::FIRST_WORD)
    }
}

/// One call: invocation and completion, joined.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Call {
    /// The number of its key.
    pub key: u32,
    /// The number of its process: one call in flight at a time.
    pub process: u32,
    /// What was called.
    pub function: Function,
    /// How it ended.
    pub ending: Ending,
    /// The value to write, add, append or enqueue, or the expected value of a CAS.
    pub argument: Value,
    /// The new value of a CAS, or the result of a read or dequeue. For a set read, the id of its element list.
    pub second: Value,
    /// The position of its invocation in the event order.
    pub invoked: u32,
    /// The position of its completion, or [`NEVER`].
    pub completed: u32,
    /// The line of its invocation.
    pub line: u32,
    /// The line of its completion; 0 when there is none.
    pub completed_line: u32,
}

/// A call's start and end times in nanoseconds, if the file has timestamps.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct Times {
    /// The invocation time.
    pub invoked: u64,
    /// The completion time; 0 if there is none.
    pub completed: u64,
}

/// A parsed history.
#[derive(Debug)]
pub struct Journal {
    /// The object model.
    pub model: ModelName,
    /// The calls, in the file order of their invocations.
    pub calls: Vec<Call>,
    /// One for each call, or none at all when the file has no times.
    pub times: Vec<Times>,
    /// The name of each key; NIL where the history has only one object and does not name it.
    pub keys: Vec<Value>,
    /// The id of each process in the file.
    pub processes: Vec<i64>,
    /// Whether a CAS `:fail` means that the comparison failed, rather than only that the call had no effect.
    pub failed_cas_differed: bool,
    /// Whether a nil read means "unknown" instead of "absent".
    pub(crate) nil_is_unknown: bool,
    /// Whether a register may lose its value: something is deleted, or nil written.
    pub(crate) becomes_nil: bool,
    /// The initial value of each object.
    pub(crate) initial: Initial,
    /// Whether the calls are transactions over several keys of one register.
    pub(crate) spans_keys: bool,
    /// Whether any process may release a lock.
    pub(crate) has_no_owner: bool,
    /// The names of non-numeric processes, by index in `processes`.
    names: BTreeMap<u32, String>,
    values: Values,
}

/// An object's initial value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Initial {
    /// A single value; NIL means absent.
    Value(Value),
    /// A value for each of these keys of one register.
    Keys(Vec<(Value, Value)>),
}

impl Initial {
    /// The initial value of a single-key object.
    pub(crate) fn value(&self) -> Value {
        match self {
            Self::Value(value) => *value,
            Self::Keys(_) => Value::NIL,
        }
    }

    /// The value that a key of a register begins with.
    pub(crate) fn of_key(&self, key: Value) -> Value {
        match self {
            Self::Value(value) => *value,
            Self::Keys(keys) => keys.iter().find(|(other, _)| *other == key).map_or(Value::NIL, |(_, value)| *value),
        }
    }
}

impl Journal {
    /// An empty journal whose objects are initially absent.
    fn new(model: ModelName, values: Values) -> Self {
        Self {
            model,
            calls: Vec::new(),
            times: Vec::new(),
            keys: Vec::new(),
            processes: Vec::new(),
            failed_cas_differed: false,
            nil_is_unknown: false,
            becomes_nil: false,
            initial: Initial::Value(Value::NIL),
            spans_keys: false,
            has_no_owner: false,
            names: BTreeMap::new(),
            values,
        }
    }

    /// A journal of registers whose values are only numbers.
    pub(crate) fn of_registers() -> Self {
        Self::new(ModelName::Register, Values::new(Dialect::Json))
    }

    /// The name of the object that was called, as the command line spells it.
    pub const fn object(&self) -> &'static str {
        match self.model {
            ModelName::Lock if self.has_no_owner => "mutex",
            ModelName::Register if self.spans_keys => "multi-register",
            model => model.name(),
        }
    }

    /// The elements that a read of a set returned.
    pub fn list(&self, read: Value) -> &[Value] {
        self.values.list(read)
    }

    /// Whether a read returned a nil that means "unknown".
    pub(crate) fn says_nothing(&self, read: &Call) -> bool {
        self.nil_is_unknown && read.second == Value::NIL
    }

    /// The text of an interned value; empty for nil and small integers.
    pub fn text(&self, value: Value) -> &[u8] {
        value.as_word().map_or(&[], |word| self.values.words.text(word))
    }

    /// The value as a whole number.
    pub fn integer(&self, value: Value) -> Option<i64> {
        match value.as_word() {
            Some(word) => std::str::from_utf8(self.values.words.text(word)).ok()?.parse().ok(),
            None if value == Value::NIL => None,
            None => Some(i64::from(value.0)),
        }
    }

    /// Formats a value for display, abbreviating long ones.
    pub fn show(&self, value: Value) -> String {
        const CHARACTERS_MAX: usize = 60;
        match value.as_word() {
            _ if value == Value::NIL => "nil".to_string(),
            None => value.0.to_string(),
            Some(word) => {
                let text = self.values.words.text(word);
                // Keep both ends of a long value. A character split by the cut shows as U+FFFD.
                if text.len() <= CHARACTERS_MAX {
                    return String::from_utf8_lossy(text).into_owned();
                }
                let (head, tail) = (&text[..CHARACTERS_MAX / 2], &text[text.len() - CHARACTERS_MAX / 2..]);
                format!("{}…{} ({} bytes)", String::from_utf8_lossy(head), String::from_utf8_lossy(tail), text.len())
            }
        }
    }

    /// Like `show`, but quotes a string that could be mistaken for another type, except in the kv model, which has only strings.
    pub(crate) fn show_value(&self, value: Value) -> String {
        let shown = self.show(value);
        let is_text = value.as_word().is_some_and(|word| self.values.words.is_string(word));
        let looks_like_another = shown.is_empty() || shown == "nil" || shown == "null" || shown.parse::<f64>().is_ok();
        if is_text && looks_like_another && self.model != ModelName::Kv { format!("\"{shown}\"") } else { shown }
    }

    /// Formats a key for display.
    pub fn show_key(&self, key: u32) -> String {
        match self.keys[key as usize] {
            Value::NIL => "the object".to_string(),
            name => format!("key {}", self.show(name)),
        }
    }

    /// `process 3`, or the name of a client.
    pub fn show_process(&self, process: u32) -> String {
        match self.names.get(&process) {
            Some(name) => name.clone(),
            None => format!("process {}", self.processes[process as usize]),
        }
    }

    /// The named clients, with their ids in `processes`.
    pub fn client_names(&self) -> impl Iterator<Item = (i64, &str)> {
        self.names.iter().map(|(&place, name)| (self.processes[place as usize], name.as_str()))
    }

    /// `write 5`, `read 5`, `cas 3 to 5`, `acquire`: what was called, and what came back.
    pub fn show_call(&self, call: &Call) -> String {
        let function = call.function;
        match function {
            _ if self.spans_keys => self.show_transaction(call.second),
            Function::Read | Function::Dequeue if call.ending != Ending::Ok => function.to_string(),
            Function::Read if self.model == ModelName::Set => format!("read {}", self.show_list(call.second)),
            Function::Dequeue if call.second == Value::NIL => "dequeue nothing".to_string(),
            Function::Read | Function::Dequeue => format!("{function} {}", self.show_value(call.second)),
            Function::Cas => format!("cas {} to {}", self.show_value(call.argument), self.show_value(call.second)),
            Function::Delete | Function::Acquire | Function::Release => function.to_string(),
            _ => format!("{function} {}", self.show_value(call.argument)),
        }
    }

    /// The reads and writes of a transaction over several keys: key, value, and whether it was read.
    pub(crate) fn steps(&self, transaction: Value) -> impl Iterator<Item = (Value, Value, bool)> {
        let (steps, _) = self.list(transaction).as_chunks();
        steps.iter().map(|&[key, value, kind]| (key, value, kind == READ))
    }

    fn show_transaction(&self, transaction: Value) -> String {
        let step = |(key, value, is_read)| {
            let function = if is_read { "read" } else { "write" };
            format!("{function} {} {}", self.show(key), self.show_value(value))
        };
        let steps: Vec<String> = self.steps(transaction).map(step).collect();
        if steps.is_empty() { "no known operations".to_string() } else { steps.join(", ") }
    }

    /// Formats a list for display, abbreviating long ones.
    pub fn show_list(&self, read: Value) -> String {
        const NAMED_MAX: usize = 12;
        let list = self.list(read);
        let mut named: Vec<String> = list.iter().take(NAMED_MAX).map(|&element| self.show_value(element)).collect();
        if list.len() > NAMED_MAX {
            named.push(format!("… {} more", list.len() - NAMED_MAX));
        }
        format!("{{{}}}", named.join(" "))
    }
}

/// Step types in a multi-key transaction.
const READ: Value = Value(0);
const WRITE: Value = Value(1);
