//! Test fixtures: synthetic scenarios for the tests of campaigns and of the shrinker.
//!
//! Only tests use this module. It does not run the simulator.

use crate::history::OperationKind;
use crate::scenario::{ListedOperation, Scenario};

/// A scenario with these lines beside the required ones.
pub(crate) fn plan(file: &str, lines: &str) -> Scenario {
    let text = format!("name: made up\nabout: For tests.\nexpect: {{ lost_writes: 0, converged: true }}\n{lines}");
    Scenario::parse(file, &text).unwrap_or_else(|error| panic!("{error}"))
}

/// A listed read through the client's own node.
pub(crate) fn read(at_micros: u64, client: u32, key: u32) -> ListedOperation {
    ListedOperation { at_micros, client, kind: OperationKind::Read, key, value_bytes: 0, through: None }
}
