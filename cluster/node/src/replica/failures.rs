//! Buffers row read failures for the node's log. The requesting client gets an error, but the operator must also learn of the
//! failure.

use std::collections::BTreeSet;

use parking_lot::Mutex;

/// Maximum distinct failures remembered. A corrupt table causes at most one per block.
const REMEMBERED_MAX: usize = 1_000;

/// Deduplicated read failures.
#[derive(Debug, Default)]
pub(crate) struct Failures {
    kept: Mutex<Kept>,
}

#[derive(Debug, Default)]
struct Kept {
    known: BTreeSet<String>,
    new: Vec<String>,
}

impl Failures {
    /// Records a failure unless it was seen before.
    pub(crate) fn note(&self, reason: &str) {
        let mut kept = self.kept.lock();
        if kept.known.len() < REMEMBERED_MAX && kept.known.insert(reason.to_string()) {
            kept.new.push(reason.to_string());
        }
    }

    /// Takes the failures recorded since the last call.
    pub(crate) fn take(&self) -> Vec<String> {
        std::mem::take(&mut self.kept.lock().new)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_repeated_failure_is_logged_once() {
        let failures = Failures::default();
        failures.note("table 7: corrupt at offset 0");
        failures.note("table 7: corrupt at offset 0");
        assert_eq!(failures.take(), ["table 7: corrupt at offset 0"]);
        failures.note("table 7: corrupt at offset 0");
        assert!(failures.take().is_empty());
    }
}
