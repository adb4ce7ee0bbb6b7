//! Transactional histories as observed by clients: each transaction's reads, writes and outcome.
//!
//! ```text
//!   T1   ──[ append k1 7, read k2 = [3 4], commit ]───────────     committed
//!   T2   ─────[ read k1 = [], append k2 5, commit ]───             aborted: not applied, and never will be
//!   T3   ──────────[ append k1 8, commit ··················        unknown: may have been applied, or may still be
//!          ▲ invoked                          ▲ completed          event indexes ─▶
//! ```
//!
//! There are two object types, as in Elle (Kingsbury & Alvaro, VLDB 2020): an append-only *list* that is read
//! whole, and a read-write *register*. No value is written to a key twice, so a read identifies the write that it saw.
//! Keys and values are interned as integers; [`TransactionHistory::key_name`] returns the original text.
//!
//! Real-time order is the order of the events, as in Jepsen: a transaction precedes another if its completion comes before the
//! other's invocation. `read` parses any supported format, and `write` writes JSON lines.

mod names;
mod read;
pub mod specimen;
#[cfg(test)]
mod tests;
mod write;

use std::ops::Range;

use serde::{Deserialize, Serialize};

use names::Spellings;
pub(crate) use read::ANONYMOUS;
pub use read::{EdnFault, ReadFault, TransactionReadError, read_transactions, read_transactions_file};
pub use write::write_transactions;

/// The type of object stored under each key.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TransactionModel {
    /// An append-only list; reads return all of it.
    ListAppend,
    /// A register that holds the value written last.
    RwRegister,
}

impl TransactionModel {
    /// The name used by Jepsen and on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::ListAppend => "list-append",
            Self::RwRegister => "rw-register",
        }
    }

    /// The step that adds a value to a key.
    pub(crate) fn write(self, key: u32, value: u32) -> Step {
        match self {
            Self::ListAppend => Step::Append(key, value),
            Self::RwRegister => Step::Write(key, value),
        }
    }

    /// The step that reads a key to which `values` were written, in this order.
    pub(crate) fn read(self, key: u32, values: impl DoubleEndedIterator<Item = u32> + Clone) -> Step {
        match (self, values.clone().next_back()) {
            (_, None) => Step::ReadNothing(key),
            (Self::ListAppend, _) => Step::ReadList(key, values.collect()),
            (Self::RwRegister, Some(last)) => Step::ReadValue(key, last),
        }
    }
}

/// The outcome of a transaction, as observed by its client.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TransactionOutcome {
    /// Its commit was acknowledged.
    Committed,
    /// It was rejected, or abandoned before the client requested a commit.
    Aborted,
    /// The client requested a commit but did not learn the result.
    Unknown,
}

/// One read or write of a transaction. Keys and values are numbers: see
/// [`TransactionHistory::key_name`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MicroOperation {
    /// Adds a value to the end of a list.
    Append {
        /// The key.
        key: u32,
        /// The value, unique for this key.
        value: u32,
    },
    /// Sets a register's value.
    Write {
        /// The key.
        key: u32,
        /// The value, unique for this key.
        value: u32,
    },
    /// A read of a list: its values are `first..end` of the history's elements.
    ReadList {
        /// The key.
        key: u32,
        /// Where its values begin.
        first: u32,
        /// Where they end.
        end: u32,
    },
    /// A read of a register that had been written.
    ReadValue {
        /// The key.
        key: u32,
        /// The value read.
        value: u32,
    },
    /// A read of an empty list or an unwritten register.
    ReadNothing {
        /// The key.
        key: u32,
    },
    /// A read with an unknown result.
    ReadUnknown {
        /// The key.
        key: u32,
    },
}

impl MicroOperation {
    /// The key that it reads or writes.
    pub const fn key(&self) -> u32 {
        match *self {
            Self::Append { key, .. }
            | Self::Write { key, .. }
            | Self::ReadList { key, .. }
            | Self::ReadValue { key, .. }
            | Self::ReadNothing { key }
            | Self::ReadUnknown { key } => key,
        }
    }

    /// The value that it writes or appends.
    pub const fn written(&self) -> Option<u32> {
        match *self {
            Self::Append { value, .. } | Self::Write { value, .. } => Some(value),
            _ => None,
        }
    }
}

/// A read or write, as passed to [`TransactionHistory::push`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// Appends a value to a key.
    Append(u32, u32),
    /// Writes a value to a key.
    Write(u32, u32),
    /// Read a list.
    ReadList(u32, Vec<u32>),
    /// Read a value.
    ReadValue(u32, u32),
    /// Read an empty key.
    ReadNothing(u32),
    /// Read a key, with an unknown result.
    ReadUnknown(u32),
}

/// One transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Transaction {
    /// The process that ran it: one transaction at a time.
    pub process: u64,
    /// How it ended.
    pub outcome: TransactionOutcome,
    /// The event index of its invocation.
    pub invoked: u64,
    /// The event index of its completion; `None` if its outcome is unknown.
    pub completed: Option<u64>,
    /// The line of its invocation in the source file; 0 if it did not come from a file.
    pub line: u32,
    first: u32,
    end: u32,
}

/// Why a transactional history cannot be checked.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum TransactionFault {
    /// Lists and registers in one history.
    #[error(
        "`{found}` is an operation of {}, but earlier operations are of {}; a history must use one model",
        .found_model.name(),
        .model.name()
    )]
    TwoModels {
        /// The operation.
        found: &'static str,
        /// Its model.
        found_model: TransactionModel,
        /// The model of the operations before.
        model: TransactionModel,
    },
    /// A value that two operations write to one key.
    #[error(
        "value {value} is written to key {key} twice, also by the transaction that begins on line {other_line}; \
         values must be unique so that each read identifies its write"
    )]
    WrittenTwice {
        /// The key.
        key: String,
        /// The value.
        value: String,
        /// The line of the transaction that wrote it before.
        other_line: u32,
    },
    /// The number of operations or list elements exceeds `u32::MAX`.
    #[error("the history has more than {} operations or values read", u32::MAX)]
    TooLarge,
}

/// All transactions of a run.
#[derive(Debug, Clone, Default)]
pub struct TransactionHistory {
    keys: Spellings,
    values: Spellings,
    model: Option<TransactionModel>,
    transactions: Vec<Transaction>,
    operations: Vec<MicroOperation>,
    elements: Vec<u32>,
}

impl TransactionHistory {
    /// The transactions, ordered by their invocation once [`TransactionHistory::finish`] was called.
    pub fn transactions(&self) -> &[Transaction] {
        &self.transactions
    }

    /// The reads and writes of a transaction, in order.
    pub fn operations_of(&self, transaction: &Transaction) -> &[MicroOperation] {
        &self.operations[transaction.first as usize..transaction.end as usize]
    }

    /// How many reads and writes there are in all.
    pub fn operations(&self) -> usize {
        self.operations.len()
    }

    /// What a read of a list returned: the span of a [`MicroOperation::ReadList`].
    pub fn elements(&self, first: u32, end: u32) -> &[u32] {
        &self.elements[first as usize..end as usize]
    }

    /// How many keys there are; they are numbered from 0.
    pub fn keys(&self) -> u32 {
        self.keys.len()
    }

    /// The original text of a key.
    pub fn key_name(&self, key: u32) -> &str {
        self.keys.name(key)
    }

    /// The original text of a value.
    pub fn value_name(&self, value: u32) -> &str {
        self.values.name(value)
    }

    /// Interns a key and returns its id.
    pub fn key(&mut self, name: &str) -> u32 {
        self.keys.number(name)
    }

    /// Interns a value and returns its id.
    pub fn value(&mut self, name: &str) -> u32 {
        self.values.number(name)
    }

    /// The model of its operations; `None` until an operation determines it.
    pub fn model(&self) -> Option<TransactionModel> {
        self.model
    }

    /// Adds a transaction. `events` holds the event indexes of its invocation and completion.
    ///
    /// # Errors
    ///
    /// `TwoModels`, `TooLarge`.
    pub fn push(
        &mut self,
        process: u64,
        line: u32,
        events: Range<u64>,
        outcome: TransactionOutcome,
        steps: &[Step],
    ) -> Result<(), TransactionFault> {
        let number = |length: usize| u32::try_from(length).map_err(|_| TransactionFault::TooLarge);
        let first = number(self.operations.len())?;
        for step in steps {
            self.note_model(step)?;
            let operation = match step {
                Step::Append(key, value) => MicroOperation::Append { key: *key, value: *value },
                Step::Write(key, value) => MicroOperation::Write { key: *key, value: *value },
                Step::ReadValue(key, value) => MicroOperation::ReadValue { key: *key, value: *value },
                Step::ReadUnknown(key) => MicroOperation::ReadUnknown { key: *key },
                Step::ReadNothing(key) => MicroOperation::ReadNothing { key: *key },
                Step::ReadList(key, values) if values.is_empty() => MicroOperation::ReadNothing { key: *key },
                Step::ReadList(key, values) => {
                    let first = number(self.elements.len())?;
                    self.elements.extend_from_slice(values);
                    MicroOperation::ReadList { key: *key, first, end: number(self.elements.len())? }
                }
            };
            self.operations.push(operation);
        }
        let end = number(self.operations.len())?;
        let completed = (outcome != TransactionOutcome::Unknown).then_some(events.end);
        self.transactions.push(Transaction { process, outcome, invoked: events.start, completed, line, first, end });
        Ok(())
    }

    fn note_model(&mut self, step: &Step) -> Result<(), TransactionFault> {
        let (found, found_model) = match step {
            Step::Append(..) => ("append", TransactionModel::ListAppend),
            Step::ReadList(..) => ("r of a list", TransactionModel::ListAppend),
            Step::Write(..) => ("w", TransactionModel::RwRegister),
            Step::ReadValue(..) => ("r of a value", TransactionModel::RwRegister),
            Step::ReadNothing(_) | Step::ReadUnknown(_) => return Ok(()),
        };
        match *self.model.get_or_insert(found_model) {
            model if model == found_model => Ok(()),
            model => Err(TransactionFault::TwoModels { found, found_model, model }),
        }
    }

    /// Reassigns event indexes by timestamp. `times` holds each transaction's start and end, in insertion order. Transactions that
    /// touch at one instant overlap.
    fn order_by(&mut self, times: &[(u64, u64)]) {
        let mut events: Vec<(u64, bool, usize)> = Vec::with_capacity(2 * times.len());
        for (number, (transaction, &(begun, ended))) in self.transactions.iter().zip(times).enumerate() {
            events.push((begun, false, number));
            if transaction.completed.is_some() {
                events.push((ended.max(begun), true, number));
            }
        }
        events.sort_unstable();
        for (place, (_, is_end, number)) in (0_u64..).zip(events) {
            let transaction = &mut self.transactions[number];
            match is_end {
                true => transaction.completed = Some(place),
                false => transaction.invoked = place,
            }
        }
    }

    /// Puts the transactions in the order of their invocations.
    ///
    /// # Errors
    ///
    /// `WrittenTwice`, with the line of the later transaction.
    pub fn finish(mut self) -> Result<Self, (u32, TransactionFault)> {
        self.transactions.sort_by_key(|transaction| transaction.invoked);
        let mut written: Vec<(u32, u32, u32)> = Vec::new();
        for (number, transaction) in (0_u32..).zip(&self.transactions) {
            let writes = self.operations_of(transaction).iter();
            written.extend(writes.filter_map(|one| one.written().map(|value| (one.key(), value, number))));
        }
        written.sort_unstable();
        let twice = written.windows(2).filter(|pair| (pair[0].0, pair[0].1) == (pair[1].0, pair[1].1));
        if let Some(pair) = twice.min_by_key(|pair| pair[1].2) {
            let (key, value, number) = pair[1];
            let line_of = |number: u32| self.transactions[number as usize].line;
            let (key, value) = (self.key_name(key).to_string(), self.value_name(value).to_string());
            let fault = TransactionFault::WrittenTwice { key, value, other_line: line_of(pair[0].2) };
            return Err((line_of(number), fault));
        }
        Ok(self)
    }
}
