//! The exhaustive search under every model checker of the workspace.
//! It goes breadth first, so a counterexample is as short as possible.

use std::collections::{BTreeSet, VecDeque};

/// The way from the first state to one with a flaw.
#[derive(Debug)]
pub struct Counterexample<Step, Flaw> {
    /// The steps, in order.
    pub steps: Vec<Step>,
    /// What the visit of the last state returned.
    pub flaw: Flaw,
}

/// Visits every state that can be reached from `start` once, and returns their number. States with equal keys are the same state.
/// `visit` checks a state, and adds its successors, each with the step that leads there.
///
/// # Errors
///
/// The first flaw that a visit returns.
pub fn search<State, Key: Ord, Step, Flaw>(
    start: State,
    key: impl Fn(&State) -> Key,
    mut visit: impl FnMut(&State, &mut Vec<(Step, State)>) -> Result<(), Flaw>,
) -> Result<usize, Counterexample<Step, Flaw>> {
    let mut seen = BTreeSet::from([key(&start)]);
    // For each state, in the order of discovery: the number of its predecessor, and the step from there.
    let mut origins: Vec<Option<(usize, Step)>> = vec![None];
    let mut open = VecDeque::from([(0, start)]);
    let mut successors = Vec::new();
    while let Some((number, state)) = open.pop_front() {
        if let Err(flaw) = visit(&state, &mut successors) {
            return Err(Counterexample { steps: steps_to(number, origins), flaw });
        }
        for (step, next) in successors.drain(..) {
            if seen.insert(key(&next)) {
                open.push_back((origins.len(), next));
                origins.push(Some((number, step)));
            }
        }
    }
    Ok(origins.len())
}

fn steps_to<Step>(mut number: usize, mut origins: Vec<Option<(usize, Step)>>) -> Vec<Step> {
    let mut steps = Vec::new();
    while let Some((predecessor, step)) = origins[number].take() {
        steps.push(step);
        number = predecessor;
    }
    steps.reverse();
    steps
}

/// Like [`search`], for a small model whose states explain themselves.
///
/// # Errors
///
/// A state that is not safe.
pub fn check_states<State: Ord + Clone>(
    start: State,
    successors: impl Fn(&State) -> Vec<State>,
    mut is_safe: impl FnMut(&State) -> bool,
) -> Result<usize, Box<State>> {
    let visit = |state: &State, next: &mut Vec<((), State)>| {
        if !is_safe(state) {
            return Err(Box::new(state.clone()));
        }
        next.extend(successors(state).into_iter().map(|successor| ((), successor)));
        Ok(())
    };
    search(start, State::clone, visit).map_err(|counterexample| counterexample.flaw)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Counts modulo 100 by adding one or doubling, and fails at `bad`.
    fn count(bad: u32) -> Result<usize, Counterexample<&'static str, u32>> {
        search(1, u32::clone, |number, next| {
            next.extend([("add", (number + 1) % 100), ("double", number * 2 % 100)]);
            if *number == bad { Err(bad) } else { Ok(()) }
        })
    }

    #[test]
    fn every_state_of_a_cycle_is_counted_once() {
        assert_eq!(count(100).unwrap(), 100);
    }

    #[test]
    fn a_counterexample_is_a_shortest_way() {
        assert_eq!(count(10).unwrap_err().steps, ["add", "double", "add", "double"]);
        assert!(count(1).unwrap_err().steps.is_empty());
    }
}
