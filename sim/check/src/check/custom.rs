//! Linearizability under any model that is given as a function. A step may have several results, as when a value may have expired.
//!
//! ```text
//!   configuration = the required calls placed + the state + the optional calls used
//! ```
//!
//! The search (Wing and Gong 1993) is best-first: it continues the configuration that has placed the most calls with the fewest optional
//! ones. One is dropped if another has reached the same point with a subset of its optional calls. `order` is faster for the models that
//! it knows, because it can tell which unknown outcomes were observed.

use std::collections::{BTreeMap, BinaryHeap};
use std::hash::Hash;

use xxhash_rust::xxh3::Xxh3Default;

/// An optional call sets a configuration back by this many placed calls.
const OPTIONAL_COST: i64 = 3;

/// The most states that a violation lists.
const STATES_MAX: usize = 4;

/// The positions of a call's two events in the history.
#[derive(Debug, Clone, Copy)]
pub struct Span {
    pub invoked: usize,
    /// `None` for an optional call, which may take effect at any later time, or never.
    pub completed: Option<usize>,
}

/// The result of a search.
#[derive(Debug, PartialEq, Eq)]
pub enum Decision<S> {
    Holds,
    /// No order gets past the completion of `call`, which met one of these states.
    Fails {
        call: usize,
        states: Vec<S>,
    },
    Undecided,
}

#[derive(Clone)]
struct Configuration<S> {
    /// The required calls before this one are placed, except those `skipped`.
    next: usize,
    skipped: Vec<usize>,
    used: Vec<usize>,
    state: S,
}

struct Search<'s, S> {
    spans: &'s [Span],
    step: &'s dyn Fn(&S, usize) -> Vec<S>,
    required: Vec<usize>,
    optional: Vec<usize>,
    configurations: Vec<Configuration<S>>,
    /// By priority, and then the newest first.
    queue: BinaryHeap<(i64, usize, Expansion)>,
    /// The configurations at each point, by its hash.
    visited: BTreeMap<u128, Vec<usize>>,
    work: usize,
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Expansion {
    Optional,
    Required,
}

/// `spans` are ordered by invocation. `step` returns the states that the call with that index can leave. `work_max` bounds the steps.
pub fn decide<S: Clone + Eq + Hash>(
    spans: &[Span],
    initial: S,
    step: &dyn Fn(&S, usize) -> Vec<S>,
    work_max: usize,
) -> Decision<S> {
    let (required, optional) = (0..spans.len()).partition(|call| spans[*call].completed.is_some());
    let mut search = Search {
        spans,
        step,
        required,
        optional,
        configurations: Vec::new(),
        queue: BinaryHeap::new(),
        visited: BTreeMap::new(),
        work: 0,
    };
    search.add(Configuration { next: 0, skipped: Vec::new(), used: Vec::new(), state: initial });
    let mut furthest = None;
    let mut states = Vec::new();
    while let Some((_, index, expansion)) = search.queue.pop() {
        let from = search.configurations[index].clone();
        let candidates = search.candidates(&from);
        let completions = candidates.iter().map(|place| (search.completion(*place), search.required[*place]));
        let Some(due) = completions.min() else { return Decision::Holds };
        if Some(due) > furthest {
            furthest = Some(due);
            states.clear();
        }
        if Some(due) == furthest && states.len() < STATES_MAX && !states.contains(&from.state) {
            states.push(from.state.clone());
        }
        match expansion {
            _ if search.work > work_max => return Decision::Undecided,
            Expansion::Required => candidates.into_iter().rev().for_each(|place| search.place(&from, place)),
            Expansion::Optional => search.use_optional(&from, due.0),
        }
    }
    Decision::Fails { call: furthest.expect("the first configuration has a candidate").1, states }
}

impl<S: Clone + Eq + Hash> Search<'_, S> {
    fn completion(&self, place: usize) -> usize {
        self.spans[self.required[place]].completed.unwrap_or(usize::MAX)
    }

    /// The unplaced calls that were invoked before any of them completed, as places in `required`, by completion.
    fn candidates(&self, from: &Configuration<S>) -> Vec<usize> {
        let mut candidates = Vec::new();
        let mut deadline = usize::MAX;
        for place in from.skipped.iter().copied().chain(from.next..self.required.len()) {
            if self.spans[self.required[place]].invoked > deadline {
                break;
            }
            deadline = deadline.min(self.completion(place));
            candidates.push(place);
        }
        candidates.sort_by_key(|place| self.completion(*place));
        candidates
    }

    fn place(&mut self, from: &Configuration<S>, place: usize) {
        self.work += 1;
        for state in (self.step)(&from.state, self.required[place]) {
            let skipped =
                from.skipped.iter().copied().filter(|other| *other != place).chain(from.next..place).collect();
            self.add(Configuration { next: from.next.max(place + 1), skipped, used: from.used.clone(), state });
        }
    }

    fn use_optional(&mut self, from: &Configuration<S>, deadline: usize) {
        for place in 0..self.optional.partition_point(|call| self.spans[*call].invoked < deadline) {
            if from.used.contains(&place) {
                continue;
            }
            self.work += 1;
            for state in (self.step)(&from.state, self.optional[place]).into_iter().filter(|state| *state != from.state)
            {
                let used = [&from.used[..], &[place]].concat();
                self.add(Configuration { next: from.next, skipped: from.skipped.clone(), used, state });
            }
        }
    }

    fn add(&mut self, new: Configuration<S>) {
        let mut hasher = Xxh3Default::new();
        (new.next, &new.skipped, &new.state).hash(&mut hasher);
        let rivals = self.visited.entry(hasher.digest128()).or_default();
        // A comparison costs far less than a step.
        self.work += rivals.len() / 16;
        let dominates = |rival: &Configuration<S>| {
            rival.used.iter().all(|call| new.used.contains(call)) && rival.state == new.state
        };
        if rivals.iter().any(|rival| dominates(&self.configurations[*rival])) {
            return;
        }
        let index = self.configurations.len();
        rivals.push(index);
        let priority = (new.next - new.skipped.len()) as i64 - OPTIONAL_COST * new.used.len() as i64;
        self.queue.push((priority, index, Expansion::Required));
        if new.used.len() < self.optional.len() {
            self.queue.push((priority - OPTIONAL_COST, index, Expansion::Optional));
        }
        self.configurations.push(new);
    }
}

#[cfg(test)]
mod tests {
    use stormglass_world::Rng;

    use super::*;

    fn has_order(spans: &[Span], left: &[usize], state: u64, step: &dyn Fn(&u64, usize) -> Vec<u64>) -> bool {
        let Some(deadline) = left.iter().filter_map(|call| spans[*call].completed).min() else { return true };
        left.iter().filter(|call| spans[**call].invoked < deadline).any(|call| {
            let rest: Vec<usize> = left.iter().copied().filter(|other| other != call).collect();
            step(&state, *call).into_iter().any(|next| has_order(spans, &rest, next, step))
        })
    }

    #[test]
    fn the_search_agrees_with_brute_force_on_random_models() {
        let mut held = 0;
        for seed in 0..2_000 {
            let rng = &mut Rng::from_seed(seed);
            let calls: Vec<usize> = (0..7).collect();
            let span = |call: &usize| Span {
                invoked: 2 * call,
                completed: rng.chance(3, 4).then(|| 2 * (call + rng.below(4) as usize) + 1),
            };
            let spans: Vec<Span> = calls.iter().map(span).collect();
            let table: Vec<Vec<u64>> = (0..21).map(|_| (0..3).filter(|_| rng.chance(1, 4)).collect()).collect();
            let step = |state: &u64, call: usize| table[3 * call + *state as usize].clone();
            let holds = decide(&spans, 0, &step, usize::MAX) == Decision::Holds;
            assert_eq!(holds, has_order(&spans, &calls, 0, &step), "seed {seed}");
            held += u32::from(holds);
        }
        assert!((200..1_800).contains(&held), "{held}");
    }

    #[test]
    fn a_violation_names_its_call_and_a_spent_budget_decides_nothing() {
        let spans: Vec<Span> = (0..9).map(|call| Span { invoked: 2 * call, completed: Some(2 * call + 1) }).collect();
        let step = |sum: &u64, call: usize| if call == 5 { Vec::new() } else { vec![sum + 1] };
        assert_eq!(decide(&spans, 0, &step, 100), Decision::Fails { call: 5, states: vec![5] });
        assert_eq!(decide(&spans, 0, &step, 2), Decision::Undecided);
    }
}
