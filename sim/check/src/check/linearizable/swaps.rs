//! Compare-and-set operations of simulated clients. The history records them as writes, and a side table holds the expected values.
//!
//! ```text
//!   write v9 if the value is v3, ok         cas v3 to v9
//!   write v9 if the value is v3, rejected   the value was v5: a read of v5
//! ```

use std::collections::BTreeMap;

use super::chains::Broken;
use crate::check::describe::interval;
use crate::check::index::{Index, KeyIndex};
use crate::check::{Anomaly, AnomalyKind};
use crate::history::{History, Operation, OperationKind, Outcome};
use crate::journal::{Call, Function, Value};

/// A value that no operation wrote or read.
const NOWHERE: Value = Value((1 << 31) - 1);

/// The condition and result of a compare-and-set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Swap {
    /// The expected value; `None` for absent.
    pub expected: Option<String>,
    /// The actual value, if the comparison failed and the response included it.
    pub found: Option<Option<String>>,
}

/// Returns the history with each failed comparison replaced by a read of the value that it found.
pub fn with_what_swaps_saw(history: &History, swaps: &BTreeMap<u32, Swap>) -> History {
    let mut history = history.clone();
    for (id, swap) in swaps {
        if let (Some(operation), Some(found)) = (history.operations.get_mut(*id as usize), &swap.found) {
            operation.kind = OperationKind::Read;
            operation.written = None;
            operation.outcome = Outcome::Ok { value: found.clone() };
        }
    }
    history
}

/// Reports the calls that contradict each other.
pub(super) fn explain(index: &Index<'_>, key: &KeyIndex<'_>, broken: &Broken) -> Anomaly {
    let operations: Vec<&Operation> = broken.calls.iter().map(|line| index.operation(*line)).collect();
    let named: Vec<String> = operations.iter().map(|operation| interval(operation)).collect();
    let at_micros = operations.iter().filter_map(|operation| operation.completed_micros).max().unwrap_or_default();
    let explanation = format!("the key has no valid linearization: {}: {}", broken.reason, named.join(", "));
    Anomaly::new(AnomalyKind::NotLinearizable, key.key, broken.calls.clone(), at_micros, explanation)
}

/// Converts the writes and deletes listed in `swaps` to compare-and-set calls.
pub(super) fn compare(calls: &mut [Call], swaps: &BTreeMap<u32, Swap>, number: impl Fn(&str) -> Option<u32>) {
    for call in calls.iter_mut().filter(|call| call.function != Function::Read) {
        if let Some(swap) = swaps.get(&call.line) {
            let expected = swap.expected.as_deref().map(|value| number(value).map_or(NOWHERE, Value));
            (call.function, call.second) = (Function::Cas, call.argument);
            call.argument = expected.unwrap_or(Value::NIL);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use super::super::{DEFAULT_STEPS_PER_KEY, check_with_swaps};
    use super::*;
    use crate::check::tests::operation;

    fn write(id: u32, at: Range<u64>, outcome: Outcome) -> Operation {
        operation(id, OperationKind::Write, at, Some(&format!("v{id}")), outcome)
    }

    fn swap(expected: &str, found: Option<&str>) -> Swap {
        let found = found.map(|found| Some(found.to_string()));
        Swap { expected: Some(expected.to_string()), found }
    }

    #[test]
    fn of_two_that_compare_with_the_same_only_one_can_have_succeeded() {
        let is_linearizable = |second: Outcome, swaps: &BTreeMap<u32, Swap>| {
            let ok = Outcome::acknowledged;
            let operations = vec![write(0, 1..5, ok()), write(1, 6..9, ok()), write(2, 6..12, second)];
            let history = with_what_swaps_saw(&History { operations }, swaps);
            let checked = check_with_swaps(&Index::of(&history), swaps, DEFAULT_STEPS_PER_KEY);
            checked.findings.anomalies.is_empty() && checked.undecided.is_empty()
        };
        let refused = Outcome::Fail { reason: "another value".to_string() };
        let both = BTreeMap::from([(1, swap("v0", None)), (2, swap("v0", None))]);
        assert!(!is_linearizable(Outcome::acknowledged(), &both));
        assert!(is_linearizable(refused.clone(), &both));
        let in_turn = BTreeMap::from([(1, swap("v0", None)), (2, swap("v1", None))]);
        assert!(is_linearizable(Outcome::acknowledged(), &in_turn));
        let saw = |value| BTreeMap::from([(1, swap("v0", None)), (2, swap("v0", Some(value)))]);
        assert!(is_linearizable(refused.clone(), &saw("v1")));
        assert!(!is_linearizable(refused, &saw("v9")), "that value was never written");
    }
}
