//! Minimal reference objects built on standard library collections. They share no code with the models that the checkers use.
//!
//! ```text
//!   Objects   key ─▶ Object     apply(call) ─▶ the client's result
//! ```

use std::collections::{BTreeSet, VecDeque};

use crate::journal::{Function, ModelName};

/// A value of a generated history.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Written {
    Nil,
    Number(i64),
    Text(String),
    /// The expected and new values of a CAS.
    Pair(i64, i64),
    List(Vec<i64>),
}

/// One key's object.
#[derive(Debug)]
pub(super) enum Object {
    Register(Option<i64>),
    Kv(String),
    Set(BTreeSet<i64>),
    Counter(i64),
    Queue(VecDeque<i64>),
    Lock(Option<u64>),
}

impl Object {
    pub(super) fn new(model: ModelName) -> Self {
        match model {
            ModelName::Register | ModelName::CasRegister => Self::Register(None),
            ModelName::Kv => Self::Kv(String::new()),
            ModelName::Set => Self::Set(BTreeSet::new()),
            ModelName::Counter => Self::Counter(0),
            ModelName::Queue => Self::Queue(VecDeque::new()),
            ModelName::Lock => Self::Lock(None),
        }
    }

    /// Applies a call and returns its result; `None` if the object rejects it without effect.
    pub(super) fn apply(&mut self, function: Function, given: &Written, process: u64) -> Option<Written> {
        match (self, function, given) {
            (Self::Register(value), Function::Read, _) => return Some(value.map_or(Written::Nil, Written::Number)),
            (Self::Register(value), Function::Write, Written::Number(new)) => *value = Some(*new),
            (Self::Register(Some(value)), Function::Cas, Written::Pair(old, new)) if *value == *old => *value = *new,
            (Self::Kv(text), Function::Read, _) => return Some(Written::Text(text.clone())),
            (Self::Kv(text), Function::Write, Written::Text(new)) => text.clone_from(new),
            (Self::Kv(text), Function::Append, Written::Text(more)) => text.push_str(more),
            (Self::Set(elements), Function::Read, _) => return Some(Written::List(elements.iter().copied().collect())),
            (Self::Set(elements), Function::Add, Written::Number(element)) => _ = elements.insert(*element),
            (Self::Counter(sum), Function::Read, _) => return Some(Written::Number(*sum)),
            (Self::Counter(sum), Function::Add, Written::Number(amount)) => *sum += amount,
            (Self::Queue(values), Function::Enqueue, Written::Number(value)) => values.push_back(*value),
            (Self::Queue(values), Function::Dequeue, _) => {
                return Some(values.pop_front().map_or(Written::Nil, Written::Number));
            }
            (Self::Lock(holder), Function::Acquire, _) if holder.is_none() => *holder = Some(process),
            (Self::Lock(holder), Function::Release, _) if *holder == Some(process) => *holder = None,
            _ => return None,
        }
        Some(given.clone())
    }
}
