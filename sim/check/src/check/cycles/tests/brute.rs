//! The cycles against brute force: every order in which a small history could have run is tried.
//!
//! ```text
//!   serial     one committed transaction after the other, unknown ones or not: does each read what it says it did?
//!   snapshot   begins and ends in any order: each reads what was committed when it began, and its own writes; it ends
//!              only if no transaction that committed since it began wrote a key that it writes
//! ```

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};

use super::super::*;
use super::random;
use super::store::Store;
use crate::history::transactions::{MicroOperation, Transaction, TransactionHistory, TransactionModel};

/// The contents of every key; for a register, only the last value.
type State = BTreeMap<u32, Vec<u32>>;

/// The finished transactions, the running ones with the keys written since they began, and the store's contents.
type Moment = (u32, BTreeMap<usize, BTreeSet<u32>>, State);

fn write(operation: &MicroOperation, held: &mut Vec<u32>) {
    match *operation {
        MicroOperation::Append { value, .. } => held.push(value),
        MicroOperation::Write { value, .. } => *held = vec![value],
        _ => {}
    }
}

struct Search<'h> {
    history: &'h TransactionHistory,
    order: Order,
    /// States known to be dead ends.
    tried: RefCell<BTreeSet<Moment>>,
}

impl<'h> Search<'h> {
    fn one(&self, number: usize) -> &'h Transaction {
        &self.history.transactions()[number]
    }

    fn must(&self) -> u32 {
        self.numbers(|outcome| outcome == TransactionOutcome::Committed)
    }

    fn may(&self) -> u32 {
        self.numbers(|outcome| outcome != TransactionOutcome::Aborted)
    }

    fn numbers(&self, is_meant: impl Fn(TransactionOutcome) -> bool) -> u32 {
        let all = self.history.transactions().iter().enumerate();
        all.filter(|(_, one)| is_meant(one.outcome)).fold(0, |bits, (number, _)| bits | 1 << number)
    }

    /// Runs a transaction on a state. `None` when it would not have read what it did.
    fn run(&self, number: usize, before: &State) -> Option<State> {
        let mut state = before.clone();
        for operation in self.history.operations_of(self.one(number)) {
            let held = state.entry(operation.key()).or_default();
            write(operation, held);
            let is_right = match *operation {
                MicroOperation::ReadList { first, end, .. } => held[..] == *self.history.elements(first, end),
                MicroOperation::ReadValue { value, .. } => held[..] == [value],
                MicroOperation::ReadNothing { .. } => held.is_empty(),
                _ => true,
            };
            if !is_right {
                return None;
            }
        }
        Some(state)
    }

    /// Whether `number` may run after only `done`, given session and real-time order.
    fn is_its_time(&self, number: usize, done: u32) -> bool {
        let began = self.one(number).invoked;
        let is_early = |other: usize| {
            let other_one = self.one(other);
            let is_awaited = self.must() & 1 << other != 0 && done & 1 << other == 0;
            let is_ordered = self.order == Order::RealTime || other_one.process == self.one(number).process;
            is_awaited && is_ordered && other != number && other_one.completed.is_some_and(|ended| ended < began)
        };
        self.order == Order::Any || !(0..self.history.transactions().len()).any(is_early)
    }

    fn is_serializable(&self, done: u32, state: &State) -> bool {
        if done & self.must() == self.must() {
            return true;
        }
        (0..self.history.transactions().len()).any(|number| {
            let is_next = self.may() & 1 << number != 0 && done & 1 << number == 0 && self.is_its_time(number, done);
            is_next && self.run(number, state).is_some_and(|state| self.is_serializable(done | 1 << number, &state))
        })
    }

    fn writes(&self, number: usize) -> Vec<u32> {
        let operations = self.history.operations_of(self.one(number)).iter();
        operations.filter(|operation| operation.written().is_some()).map(MicroOperation::key).collect()
    }

    /// `running` holds the started transactions, with the keys that were written since.
    fn is_snapshot(&self, done: u32, state: &State, running: &BTreeMap<usize, BTreeSet<u32>>) -> bool {
        if done & self.must() == self.must() {
            return true;
        }
        if !self.tried.borrow_mut().insert((done, running.clone(), state.clone())) {
            return false;
        }
        for number in 0..self.history.transactions().len() {
            if self.may() & 1 << number == 0 || done & 1 << number != 0 {
                continue;
            }
            let mut next = running.clone();
            let Some(written_since) = next.remove(&number) else {
                // Skip transactions whose reads do not match the current state.
                if self.is_its_time(number, done) && self.run(number, state).is_some() {
                    next.insert(number, BTreeSet::new());
                    if self.is_snapshot(done, state, &next) {
                        return true;
                    }
                }
                continue;
            };
            let writes = self.writes(number);
            if writes.iter().any(|key| written_since.contains(key)) {
                continue;
            }
            next.values_mut().for_each(|since| since.extend(&writes));
            let state = self.end(number, state);
            if self.is_snapshot(done | 1 << number, &state, &next) {
                return true;
            }
        }
        false
    }

    /// Applies its writes to the current state; no other transaction has written its keys since it began.
    fn end(&self, number: usize, state: &State) -> State {
        let mut state = state.clone();
        for operation in self.history.operations_of(self.one(number)) {
            write(operation, state.entry(operation.key()).or_default());
        }
        state
    }

    fn allows(&self, isolation: Isolation) -> bool {
        match isolation {
            Isolation::Snapshot => self.is_snapshot(0, &State::new(), &BTreeMap::new()),
            _ => self.is_serializable(0, &State::new()),
        }
    }
}

/// Compares the checker with brute force at every level above read committed. Returns how many failures needed
/// version-order inference or search.
fn compare(seeds: u64, generate: impl Fn(u64) -> TransactionHistory) -> u32 {
    let (mut outcomes, mut searched) = (BTreeMap::new(), 0);
    for seed in 0..seeds / reduction() {
        let history = generate(seed);
        let allows = |level: &Level| {
            Search { history: &history, order: level.order, tried: RefCell::default() }.allows(level.isolation)
        };
        let allowed: Vec<Level> = Level::ALL[1..].iter().copied().filter(allows).collect();
        for &level in &Level::ALL[1..] {
            let Verification { verdict, report, .. } = verify_transactions(&history, level, None);
            let context = || {
                let lines: Vec<String> = (0..history.transactions().len())
                    .map(|number| explain::transaction(&history, number as u32))
                    .collect();
                format!("seed {seed}, {level}: {:?}\n{}", report.anomalies, lines.join("\n"))
            };
            let is_allowed = allowed.contains(&level);
            let expected = if is_allowed { TransactionVerdict::Holds } else { TransactionVerdict::Fails };
            assert_eq!((verdict, report.holds()), (expected, is_allowed), "{}", context());
            assert!(report.ruled_out().iter().all(|level| !allowed.contains(level)), "{}", context());
            *outcomes.entry((level.name(), is_allowed)).or_insert(0) += 1;
            searched += u32::from(report.anomalies.iter().any(|one| one.explanation.contains("explains the reads")));
        }
    }
    assert!(outcomes.len() == 12 && outcomes.values().all(|count| *count > 100 / reduction()), "{outcomes:?}");
    searched
}

/// Only the thorough tests try all seeds.
fn reduction() -> u64 {
    if std::env::var_os("THOROUGH").is_some() { 1 } else { 4 }
}

/// Up to eight transactions in three sessions, some of which read stale or inconsistent snapshots.
fn nearly_valid(seed: u64, model: TransactionModel) -> TransactionHistory {
    let store =
        Store { model, clients: 3, keys: 2 + seed % 2, lag: seed % 3, stale_reads_percent: 25, is_serializable: false };
    store.run(seed, 4 + seed % 5)
}

#[test]
fn a_list_history_holds_exactly_when_some_order_explains_it() {
    compare(1_500, |seed| random::history(seed, 2 + seed % 4, TransactionModel::ListAppend));
    compare(1_500, |seed| nearly_valid(seed, TransactionModel::ListAppend));
}

#[test]
fn a_register_history_holds_exactly_when_some_order_explains_it() {
    compare(1_500, |seed| random::history(seed, 2 + seed % 4, TransactionModel::RwRegister));
    let searched = compare(3_000, |seed| nearly_valid(seed, TransactionModel::RwRegister));
    assert!(u64::from(searched) > 100 / reduction(), "only {searched} failures were beyond the cycle checks");
}
