//! Extracts the operations and keys that a failing run's violation refers to.
//!
//! ```text
//!   stale_reads: read of k1 at 7.4 s returned v456 ...   ──▶ that read, the write that it missed, the one that it saw
//!   converged: the replicas of k3 differ: ...            ──▶ no operation, but the key
//!
//!   slices   those alone │ their keys, 5 ms before │ 100 ms before │ from the start │ everything until then
//! ```
//!
//! Many violations need a race, such as two writes reordered in flight. Removing any operation shifts the random values for the
//! rest and loses the race, so removing operations one by one gets stuck. A slice is short enough to retry with many seeds until
//! the race recurs.

use std::collections::BTreeSet;

use reports::RunFacts;
use reports::facts::{AnomalyFact, Held};

use super::listed::operations_of;
use crate::history::History;
use crate::run::Run;
use crate::scenario::{ListedOperation, Scenario};

/// How long before the first operation that is named a slice begins.
const BEFORE_MICROS: [u64; 3] = [5_000, 100_000, u64::MAX];

/// The operations and keys that a violation refers to.
#[derive(Debug, Clone, PartialEq, Eq, Default, serde::Serialize, serde::Deserialize)]
pub struct Evidence {
    /// The operations involved, in time order; empty if only the final state shows the violation.
    pub operations: Vec<ListedOperation>,
    /// The numbers of the keys involved.
    pub keys: BTreeSet<u32>,
    /// When the violation became certain; `None` if only the final state shows it.
    pub at_micros: Option<u64>,
}

impl Evidence {
    /// The evidence from the first violation of an unmet expectation.
    pub fn of_run(plan: &Scenario, run: &Run) -> Self {
        let Some(anomaly) = first_violation(&run.facts) else {
            return Self { keys: unmet_notes(&run.facts).flat_map(keys_in).take(1).collect(), ..Self::default() };
        };
        let named: BTreeSet<u64> = anomaly.operations.iter().copied().collect();
        let operations = run.history.operations.iter().filter(|operation| named.contains(&u64::from(operation.id)));
        let operations = operations_of(plan, &History { operations: operations.cloned().collect() });
        let keys = match operations.is_empty() {
            true => keys_in(&anomaly.sentence).take(1).collect(),
            false => operations.iter().map(|operation| operation.key).collect(),
        };
        let at_micros = (!operations.is_empty()).then_some(anomaly.at_micros);
        Self { operations, keys, at_micros }
    }

    /// Subsets of `sent` that may reproduce the violation, shortest first.
    pub(super) fn slices(&self, sent: &[ListedOperation]) -> Vec<Vec<ListedOperation>> {
        let first_micros = self.operations.first().map_or(u64::MAX, |operation| operation.at_micros);
        let last_micros = self.operations.last().map_or(u64::MAX, |operation| operation.at_micros);
        let until_then = || sent.iter().filter(|operation| operation.at_micros <= last_micros);
        let of_keys = |before_micros: u64| {
            let from_micros = first_micros.saturating_sub(before_micros);
            let of_keys = until_then().filter(|operation| self.keys.contains(&operation.key));
            of_keys.filter(|operation| operation.at_micros >= from_micros).copied().collect()
        };
        let mut slices = vec![self.operations.clone()];
        slices.extend(BEFORE_MICROS.map(of_keys));
        slices.push(until_then().copied().collect());
        slices.retain(|slice: &Vec<ListedOperation>| !slice.is_empty() && slice.len() < sent.len());
        slices.dedup_by_key(|slice| slice.len());
        slices
    }
}

/// The notes of the verdict lines that failed.
fn unmet_notes(facts: &RunFacts) -> impl Iterator<Item = &str> {
    facts.expectations.iter().filter(|line| line.held == Held::No).map(|line| line.note.as_str())
}

/// The first anomaly that a failed verdict line quotes.
fn first_violation(facts: &RunFacts) -> Option<&AnomalyFact> {
    facts.anomalies.iter().find(|anomaly| unmet_notes(facts).any(|note| note == anomaly.sentence))
}

/// The numbers of the keys that a sentence names, in its order.
pub(crate) fn keys_in(sentence: &str) -> impl Iterator<Item = u32> {
    let words = sentence.split(|letter: char| !letter.is_ascii_alphanumeric());
    words.filter_map(|word| word.strip_prefix('k')?.parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::campaign::fixtures::read;

    #[test]
    fn slices_grow_from_what_is_named_to_everything_until_then() {
        let sent: Vec<ListedOperation> = (0..2_000).map(|number| read(number * 1_000, 0, number as u32 % 4)).collect();
        let named = vec![sent[1_001], sent[1_005]];
        let evidence = Evidence { operations: named, keys: BTreeSet::from([1]), at_micros: Some(1_006_000) };
        let lengths: Vec<usize> = evidence.slices(&sent).iter().map(Vec::len).collect();
        assert_eq!(lengths, [2, 3, 27, 252, 1_006]);
        let only_a_key = Evidence { keys: BTreeSet::from([3]), ..Evidence::default() };
        assert_eq!(only_a_key.slices(&sent).iter().map(Vec::len).collect::<Vec<_>>(), [500]);
        assert!(Evidence::default().slices(&sent).is_empty());
    }

    #[test]
    fn keys_are_read_from_sentences() {
        assert_eq!(
            keys_in("the replicas of k3 still differ; k12 cannot be read through n1").collect::<Vec<_>>(),
            [3, 12]
        );
        assert_eq!(keys_in("the disk kept 3 k").count(), 0);
    }
}
