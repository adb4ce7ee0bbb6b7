//! The states that a group of keys may be in, given the replies so far.
//!
//! Concurrent operations must fit some order that respects real time. One with an unknown outcome may take effect once, at any later
//! time, or never.

use super::reference::{Definition, Interval, Operation, Outcome, State};

/// A search that visits more states gives its group up.
const VISITS_MAX: usize = 600;

/// A group with this many unknown outcomes gets no further writes.
const UNKNOWN_MAX: usize = 2;

#[derive(Debug, Clone, Default, PartialEq)]
struct Candidate {
    /// One bit for each operation of the current search, and for each unknown one, that has taken effect.
    ordered: u32,
    applied: u32,
    state: State,
}

#[derive(Debug)]
pub(super) struct PossibleStates {
    /// Empty once the group is no longer compared.
    candidates: Vec<Candidate>,
    unknown: Vec<Operation>,
}

impl Default for PossibleStates {
    fn default() -> Self {
        Self { candidates: vec![Candidate::default()], unknown: Vec::new() }
    }
}

impl PossibleStates {
    pub(super) fn is_compared(&self) -> bool {
        !self.candidates.is_empty()
    }

    pub(super) fn takes_writes(&self) -> bool {
        self.is_compared() && self.unknown.len() < UNKNOWN_MAX
    }

    pub(super) fn has_unknown(&self) -> bool {
        !self.unknown.is_empty()
    }

    pub(super) fn give_up(&mut self) {
        self.candidates.clear();
    }

    /// Empties a keyspace. A transaction in doubt could still commit in the others alone.
    pub(super) fn truncate(&mut self, keyspace: usize) {
        if self.unknown.iter().any(|operation| operation.items.len() > 1) {
            self.give_up();
        }
        for candidate in &mut self.candidates {
            candidate.state.retain(|key, _| key.keyspace != keyspace);
        }
    }

    /// Keeps the states that explain these operations, which began after all earlier ones had ended.
    pub(super) fn advance(&mut self, mut operations: Vec<Operation>, definitions: &[Definition]) -> Result<(), String> {
        for operation in operations.extract_if(.., |operation| operation.outcome == Outcome::Unknown) {
            self.unknown.push(Operation { during: Interval { until: u64::MAX, ..operation.during }, ..operation });
        }
        let mut visited = self.candidates.clone();
        let mut place = 0;
        while let Some(candidate) = visited.get(place) {
            for next in self.steps(candidate, &operations, definitions) {
                if !visited.contains(&next) {
                    visited.push(next);
                }
            }
            if visited.len() > VISITS_MAX {
                self.give_up();
                return Ok(());
            }
            place += 1;
        }
        visited.retain(|candidate| candidate.ordered.count_ones() as usize == operations.len());
        if visited.is_empty() && self.is_compared() {
            return Err(self.contradiction(&operations));
        }
        self.candidates = visited.into_iter().map(|candidate| Candidate { ordered: 0, ..candidate }).collect();
        Ok(())
    }

    /// Compares a read of one key that is not ordered with the other reads of its request, as in a scan.
    pub(super) fn allows(&self, read: &Operation, definitions: &[Definition]) -> Result<(), String> {
        let key = read.items[0].key;
        let mut rows = self.candidates.iter().map(|candidate| candidate.state.get(&key));
        if rows.all(|row| read.rows_after(0, row, &definitions[key.keyspace]).is_empty()) {
            return Err(self.contradiction(std::slice::from_ref(read)));
        }
        Ok(())
    }

    /// The candidates after one more operation.
    fn steps(&self, candidate: &Candidate, operations: &[Operation], definitions: &[Definition]) -> Vec<Candidate> {
        let Candidate { ordered, applied, state } = candidate;
        let open = || operations.iter().enumerate().filter(|(place, _)| ordered & 1 << place == 0);
        let mut steps = Vec::new();
        for (place, operation) in open() {
            if open().all(|(_, other)| other.during.until >= operation.during.from) {
                let states = operation.successors(state, definitions).into_iter();
                steps.extend(states.map(|state| Candidate { ordered: ordered | 1 << place, applied: *applied, state }));
            }
        }
        for (place, operation) in self.unknown.iter().enumerate().filter(|(place, _)| applied & 1 << place == 0) {
            let states = operation.successors(state, definitions).into_iter();
            steps.extend(states.map(|state| Candidate { ordered: *ordered, applied: applied | 1 << place, state }));
        }
        steps
    }

    fn contradiction(&self, operations: &[Operation]) -> String {
        let mut state = self.candidates[0].state.clone();
        state.retain(|key, _| operations.iter().flat_map(|operation| &operation.items).any(|item| item.key == *key));
        format!("no possible state explains {operations:?}; the first of {} is {state:?}", self.candidates.len())
    }
}

#[cfg(test)]
mod tests {
    use engine::world::Rng;
    use serde_json::{Value, json};

    use super::super::reference::{Action, Enforced, Item, Key, Returned, Ttl};
    use super::super::structure::{BALANCE, Structure};
    use super::*;

    const ADD: Action = Action::Increment { field: BALANCE, by: 1 };

    /// One action on as many keys as it has `balances`, which it returns; 0 stands for no value.
    fn at(time: u64, action: &Action, balances: &[u64]) -> Operation {
        let document = |balance: &u64| if *balance == 0 { Value::Null } else { json!({ "n": balance }) };
        let returned = |balance| Returned { document: Some(document(balance)), ..Returned::default() };
        Operation {
            items: (0..balances.len()).map(|slot| Item::new(Key { keyspace: 0, slot }, action.clone())).collect(),
            during: Interval { from: time, until: time + 5 },
            outcome: Outcome::Applied(balances.iter().map(returned).collect()),
        }
    }

    fn fits(operations: Vec<Operation>) -> bool {
        let definition = Definition {
            is_linearizable: true,
            has_true_clocks: true,
            served: Structure::draw(&mut Rng::from_seed(1)),
            migration: 1,
            was_migrated: false,
            uniqueness: Enforced::No,
            schema: Enforced::No,
        };
        PossibleStates::default().advance(operations, &[definition]).is_ok()
    }

    #[test]
    fn only_concurrent_operations_are_reordered_and_none_is_lost() {
        assert!(fits(vec![at(0, &ADD, &[2]), at(3, &ADD, &[1])]));
        assert!(!fits(vec![at(0, &ADD, &[2]), at(9, &ADD, &[1])]));
        assert!(!fits(vec![at(0, &ADD, &[1]), at(3, &ADD, &[1])]));
    }

    #[test]
    fn an_unknown_transaction_is_applied_whole_and_at_most_once() {
        let reads = |first: &[u64], second: &[u64]| {
            let unknown = Operation { outcome: Outcome::Unknown, ..at(0, &ADD, &[1, 1]) };
            fits(vec![unknown, at(10, &Action::Read, first), at(20, &Action::Read, second)])
        };
        assert!(reads(&[0, 0], &[0, 0]) && reads(&[0, 0], &[1, 1]));
        assert!(!reads(&[1, 0], &[1, 1]) && !reads(&[1, 1], &[0, 0]) && !reads(&[1, 1], &[2, 2]));
    }

    #[test]
    fn a_value_lives_until_its_expiry_and_does_not_return() {
        let reads = |reads: &[(u64, u64)]| {
            let mut write = Operation { during: Interval { from: 0, until: 30 }, ..at(0, &ADD, &[1]) };
            write.items[0].ttl = Ttl::Micros(100);
            fits(reads.iter().map(|(time, balance)| at(*time, &Action::Read, &[*balance])).chain([write]).collect())
        };
        assert!(reads(&[(105, 1), (115, 0)]));
        assert!(!reads(&[(90, 0)]) && !reads(&[(130, 1)]) && !reads(&[(105, 0), (115, 1)]));
    }
}
