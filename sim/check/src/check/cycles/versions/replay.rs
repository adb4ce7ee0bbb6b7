//! Executes a schedule against an in-memory store, so that a pass does not rest on the search being right.
//!
//! ```text
//!   begin    every read returns the committed state plus the transaction's own writes
//!   commit   no other transaction has written one of its keys since its begin
//! ```

use std::collections::BTreeMap;

use super::polygraph::Polygraph;
use crate::history::transactions::{MicroOperation, TransactionHistory};

/// Whether the schedule respects every edge and gives every read its recorded result.
pub(super) fn reproduces_history(graph: &Polygraph<'_>, positions: &[i64]) -> bool {
    let history = graph.ledger.history;
    let begin = |number: u32| (positions[graph.begin(number) as usize], number, false);
    let commit = |number: u32| (positions[number as usize], number, true);
    let mut events: Vec<_> = graph.ledger.committed().flat_map(|(number, _)| [begin(number), commit(number)]).collect();
    events.sort_unstable();
    let mut store = vec![Vec::new(); history.keys() as usize];
    let mut last_writers = vec![None; store.len()];
    for (_, number, is_commit) in events {
        let operations = history.operations_of(&history.transactions()[number as usize]);
        if !is_commit {
            if !reads_match(history, operations, &store) {
                return false;
            }
            continue;
        }
        for (key, value) in operations.iter().filter_map(|one| Some((one.key() as usize, one.written()?))) {
            if last_writers[key].replace(number).is_some_and(|other| other != number && commit(other) > begin(number)) {
                return false;
            }
            store[key].push(value);
        }
    }
    graph.incoming.iter().flatten().all(|link| positions[link.from as usize] < positions[link.to as usize])
}

/// `store` holds all values written to each key so far; a register shows the last one.
fn reads_match(history: &TransactionHistory, operations: &[MicroOperation], store: &[Vec<u32>]) -> bool {
    let mut written: BTreeMap<u32, Vec<u32>> = BTreeMap::new();
    operations.iter().all(|operation| {
        let (stored, own) = (&store[operation.key() as usize], written.entry(operation.key()).or_default());
        own.extend(operation.written());
        match *operation {
            MicroOperation::ReadList { first, end, .. } => {
                history.elements(first, end).strip_prefix(&stored[..]) == Some(&own[..])
            }
            MicroOperation::ReadValue { value, .. } => own.last().or(stored.last()) == Some(&value),
            MicroOperation::ReadNothing { .. } => own.is_empty() && stored.is_empty(),
            MicroOperation::Append { .. } | MicroOperation::Write { .. } | MicroOperation::ReadUnknown { .. } => true,
        }
    })
}
