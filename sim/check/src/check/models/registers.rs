//! Multiple registers. Each call is an atomic transaction of reads and writes on some of them.
//!
//! ```text
//!   x 0, y 0 ── write x 1, read y 0 ──▶ x 1, y 0 ── write y 2 ──▶ x 1, y 2
//! ```

use std::rc::Rc;

use super::{Fate, Model, mix, open_fates};
use crate::journal::{Call, Ending, Journal, Value};

/// The registers of a history.
#[derive(Debug)]
pub struct Registers {
    /// Sorted.
    keys: Vec<Value>,
    initial: Rc<[Value]>,
}

/// A read or write of one register.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Step {
    /// An index into `Registers::keys`.
    key: u32,
    value: Value,
    is_read: bool,
}

impl Model for Registers {
    /// A value for each key.
    type State = Rc<[Value]>;
    type Action = Rc<[Step]>;

    fn of(journal: &Journal, calls: &[Call]) -> Self {
        let mut keys: Vec<Value> =
            calls.iter().flat_map(|call| journal.steps(call.second)).map(|(key, _, _)| key).collect();
        keys.sort_unstable();
        keys.dedup();
        let initial = keys.iter().map(|&key| journal.initial.of_key(key)).collect();
        Self { keys, initial }
    }

    fn action(&self, journal: &Journal, call: &Call) -> Option<Rc<[Step]>> {
        let place = |key| self.keys.partition_point(|other| *other < key) as u32;
        let steps = journal.steps(call.second).map(|(key, value, is_read)| Step { key: place(key), value, is_read });
        let steps: Rc<[Step]> = steps.collect();
        (call.ending != Ending::Fail && !steps.is_empty()).then_some(steps)
    }

    fn initial(&self) -> Rc<[Value]> {
        Rc::clone(&self.initial)
    }

    fn step(&self, state: &Rc<[Value]>, action: &Rc<[Step]>) -> Option<Rc<[Value]>> {
        let mut values = state.to_vec();
        for step in action.iter() {
            match step.is_read {
                true if values[step.key as usize] != step.value => return None,
                true => {}
                false => values[step.key as usize] = step.value,
            }
        }
        Some(values.into())
    }

    fn only_shows(&self, action: &Rc<[Step]>) -> bool {
        action.iter().all(|step| step.is_read)
    }

    fn fingerprint(&self, state: &Rc<[Value]>) -> u128 {
        state.iter().fold(0, |hash: u128, value| hash.rotate_left(29) ^ mix(u64::from(value.0) ^ hash as u64))
    }

    fn leaves(&self, _: &Rc<[Step]>) -> Option<Rc<[Value]>> {
        None
    }

    fn fates(&self, _: &Journal, calls: &[Call]) -> Vec<(usize, Fate)> {
        open_fates(calls, |_| true)
    }

    fn describe(&self, journal: &Journal, _: &[Call], state: &Rc<[Value]>) -> String {
        let named = self.keys.iter().zip(state.iter());
        let named: Vec<String> =
            named.map(|(&key, &value)| format!("{} {}", journal.show(key), journal.show_value(value))).collect();
        format!("({})", named.join(", "))
    }
}
