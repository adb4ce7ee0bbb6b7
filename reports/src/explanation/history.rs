//! The operations on the key of a violation, with the run's faults between them.
//!
//! The terminal and the page show the same entries.

use serde::Serialize;

use super::{Explanation, time};
use crate::numbers::duration;

/// An operation on the key. Times are microseconds since the workload began.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct KeyOperation {
    pub key: String,
    pub invoked_micros: u64,
    pub completed_micros: Option<u64>,
    pub client: String,
    pub coordinator: String,
    pub request: String,
    pub result: String,
    /// The time in the version of an acknowledged write, which a node's clock has supplied.
    pub timestamp_micros: Option<i64>,
    /// Whether it is one of those that show the violation.
    pub is_involved: bool,
}

/// A line of the history. A fault has only a time and a text.
#[derive(Default)]
pub(super) struct Entry {
    pub(super) at_micros: u64,
    pub(super) took: String,
    pub(super) client: String,
    pub(super) coordinator: String,
    pub(super) text: String,
    pub(super) is_involved: bool,
}

impl Explanation {
    /// Adds the next operation on the key of the violation.
    pub fn add_operation(&mut self, operation: KeyOperation) {
        self.history.push(operation);
    }

    /// A violation of a session's guarantees may concern two keys.
    fn keys(&self) -> Vec<&str> {
        let mut keys: Vec<&str> = self.history.iter().map(|operation| operation.key.as_str()).collect();
        keys.sort_unstable();
        keys.dedup();
        keys
    }

    pub(super) fn history_title(&self) -> String {
        format!("History of {}", self.keys().join(" and "))
    }

    /// In time order.
    pub(super) fn history_entries(&self) -> Vec<Entry> {
        let mut entries = Vec::new();
        for fault in &self.faults {
            let name = format!("{} {}", fault.name, fault.targets);
            entries.push(Entry { at_micros: fault.at_micros, text: format!("fault: {name}"), ..Entry::default() });
            if let Some(at_micros) = fault.until_micros {
                entries.push(Entry { at_micros, text: format!("healed: {name}"), ..Entry::default() });
            }
        }
        let names_keys = self.keys().len() > 1;
        for operation in &self.history {
            let key = if names_keys { format!(" of {}", operation.key) } else { String::new() };
            let mut text = format!("{}{key}: {}", operation.request, operation.result);
            if let Some(micros) = operation.timestamp_micros {
                text += &format!(", timestamp {}{}", if micros < 0 { "-" } else { "" }, time(micros.unsigned_abs()));
            }
            let took = operation.completed_micros.map(|end| duration(end.saturating_sub(operation.invoked_micros)));
            entries.push(Entry {
                at_micros: operation.invoked_micros,
                took: took.unwrap_or_default(),
                client: operation.client.clone(),
                coordinator: operation.coordinator.clone(),
                text,
                is_involved: operation.is_involved,
            });
        }
        entries.sort_by_key(|entry| entry.at_micros);
        entries
    }
}
