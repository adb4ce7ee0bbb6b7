//! A backtracking search that finds a linearization of an object's calls, proves that none exists, or exhausts its budget.
//!
//! The search places one call at a time (Wing and Gong 1993). The candidates are the calls invoked before the first remaining
//! completion. It tries each candidate and memoizes failed configurations (Lowe 2017). Four rules reduce the work without excluding
//! any valid order:
//!
//! ```text
//!   at once      place a valid read-only candidate immediately: it cannot affect later calls
//!   likely first try the candidate with the earliest midpoint first, since calls take effect there on average
//!                (among enqueues, the one whose value is dequeued first)
//!   equals       of identical unknown calls, use the earliest: they are interchangeable and have no deadline
//!   cuts         check the calls between two known states separately (problem.rs)
//! ```
//!
//! `blocks.rs` adds stronger rules for objects whose calls only install and read values.
//!
//! The furthest completion that the search cannot get past is the first violation: the search has tried everything that could be
//! placed before it, and nothing invoked after it.

use std::sync::atomic::{AtomicBool, Ordering};

use super::blocks::{Blocks, Facts};
use super::problem::{Piece, Problem};
use super::visited::{Full, Visited};
use crate::check::models::{Model, mix};
use crate::check::timeline::{END, Event, Timeline};

/// The maximum number of possible states reported.
const STATES_MAX: usize = 8;

/// Resource limits for one search.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Budget<'s> {
    /// Memory for visited configurations.
    pub(crate) bytes: u64,
    /// The maximum number of events visited.
    pub(crate) steps: u64,
    /// Set when the time limit expires.
    pub(crate) stop: &'s AtomicBool,
}

/// Never set.
pub(crate) static NO_STOP: AtomicBool = AtomicBool::new(false);

impl Budget<'_> {
    /// A memory limit with no step or time limit.
    pub(crate) const fn of_bytes(bytes: u64) -> Self {
        Self { bytes, steps: u64::MAX, stop: &NO_STOP }
    }
}

/// What a search found.
#[derive(Debug, Clone, PartialEq)]
pub(super) enum Found<S> {
    /// A valid linearization, as indexes into the object's calls.
    Order(Vec<u32>),
    /// No linearization exists.
    None {
        /// The event index of the completion that cannot be linearized.
        at: u32,
        /// Some of the object's possible states before it.
        states: Vec<S>,
        /// Whether `states` is incomplete.
        more: bool,
    },
    /// The budget ran out.
    Full {
        /// The number of configurations visited.
        configurations: u64,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Move {
    /// Place this step.
    Step(u32),
    /// Use a call of this group.
    Group(u32),
}

/// A backtracking point: the number of placed moves, and the start of its alternatives in `untried`.
#[derive(Debug)]
struct Choice {
    placed: usize,
    untried: usize,
}

/// Searches for a linearization.
pub(super) fn search<M: Model>(problem: &Problem<M>, budget: &Budget<'_>) -> Found<M::State> {
    let mut order = Vec::new();
    let mut visited = Visited::new(budget.bytes);
    for piece in &problem.pieces {
        visited.clear();
        match Search::new(problem, piece, &mut visited, *budget).run() {
            Found::Order(more) => order.extend(more),
            other => return other,
        }
    }
    Found::Order(order)
}

struct Search<'p, M: Model> {
    problem: &'p Problem<M>,
    /// The index of the piece's first step. Timeline step numbers are relative to it.
    first_step: u32,
    timeline: Timeline,
    state: M::State,
    /// The Zobrist hash of the placed calls.
    hash: u128,
    /// By group: how many of its calls are placed.
    used: Vec<u32>,
    placed: Vec<Move>,
    choices: Vec<Choice>,
    untried: Vec<(Move, M::State)>,
    visited: &'p mut Visited,
    budget: Budget<'p>,
    steps_left: u64,
    furthest: u32,
    states: Vec<M::State>,
    more_states: bool,
    /// For the block rules: the current value. `missing` counts the unplaced reads of each value.
    value: u32,
    missing: Vec<u32>,
    /// For the block rules: the values that candidate reads are waiting for.
    wanted: Vec<u32>,
}

impl<'p, M: Model> Search<'p, M> {
    fn new(problem: &'p Problem<M>, piece: &Piece<M::State>, visited: &'p mut Visited, budget: Budget<'p>) -> Self {
        let steps = &problem.steps[piece.steps.clone()];
        let span = |step: &super::problem::Step<M::Action>| (u64::from(step.invoked), u64::from(step.deadline));
        Self {
            problem,
            first_step: piece.steps.start as u32,
            timeline: Timeline::of(steps, span),
            state: piece.begins_with.clone(),
            hash: 0,
            used: vec![0; problem.groups.len()],
            placed: Vec::with_capacity(steps.len()),
            choices: Vec::new(),
            untried: Vec::new(),
            visited,
            budget,
            steps_left: budget.steps,
            furthest: 0,
            states: Vec::new(),
            more_states: false,
            value: problem.blocks.as_ref().map_or(0, |blocks| blocks.initial),
            missing: problem
                .blocks
                .iter()
                .flat_map(|blocks| blocks.values.iter().map(|facts: &Facts| facts.reads))
                .collect(),
            wanted: Vec::new(),
        }
    }

    fn run(mut self) -> Found<M::State> {
        for turn in 0_u64.. {
            let is_over = turn % 1024 == 0 && self.budget.stop.load(Ordering::Relaxed);
            if is_over || self.steps_left == 0 {
                break;
            }
            let from = self.untried.len();
            let due = self.look_ahead();
            if self.timeline.first() == END {
                return Found::Order(self.order());
            }
            self.note(due);
            let is_choice = self.untried.len() - from > 1 || !self.choices.is_empty();
            if is_choice {
                // Without an open choice, the search cannot reach this configuration again.
                match self.visited.insert(self.configuration()) {
                    Ok(true) => {}
                    Ok(false) => self.untried.truncate(from),
                    Err(Full) => return Found::Full { configurations: self.visited.len() as u64 },
                }
            }
            if self.untried.len() > from {
                self.choices.push(Choice { placed: self.placed.len(), untried: from });
            }
            if !self.next() {
                return Found::None { at: self.furthest, states: self.states, more: self.more_states };
            }
        }
        Found::Full { configurations: self.visited.len() as u64 }
    }

    /// Rehashes the state's fingerprint so that it cannot equal the hash of a call.
    fn configuration(&self) -> u128 {
        let state = self.problem.model.fingerprint(&self.state);
        self.hash ^ mix(state as u64).wrapping_add(mix((state >> 64) as u64).rotate_left(64))
    }

    fn order(&self) -> Vec<u32> {
        let mut used = vec![0; self.used.len()];
        let call = |&placed: &Move| match placed {
            Move::Step(number) => self.step(number).call,
            Move::Group(group) => {
                let used: &mut usize = &mut used[group as usize];
                *used += 1;
                self.problem.groups[group as usize].calls[*used - 1].1
            }
        };
        self.placed.iter().map(call).collect()
    }

    fn step(&self, number: u32) -> &'p super::problem::Step<M::Action> {
        &self.problem.steps[(self.first_step + number) as usize]
    }

    /// Places valid read-only candidates, and pushes the other candidates on `untried`, likeliest last. Returns the
    /// first remaining completion.
    fn look_ahead(&mut self) -> u32 {
        let from = self.untried.len();
        let mut due = u32::MAX;
        let mut place = self.timeline.first();
        self.wanted.clear();
        while place != END {
            self.steps_left = self.steps_left.saturating_sub(1);
            let number = match self.timeline.event(place) {
                Event::Invoked(number) => number,
                Event::Due(number) => {
                    due = self.step(number).deadline;
                    break;
                }
            };
            match self.problem.model.step(&self.state, &self.step(number).action) {
                Some(_) if self.problem.model.only_shows(&self.step(number).action) => {
                    let before = self.timeline.previous(place);
                    self.place(Move::Step(number));
                    place = self.timeline.next(before);
                }
                Some(next) => {
                    self.untried.push((Move::Step(number), next));
                    place = self.timeline.next(place);
                }
                None => {
                    if let Some(blocks) = &self.problem.blocks {
                        self.wanted.push(blocks.steps[number as usize].0);
                    }
                    place = self.timeline.next(place);
                }
            }
        }
        self.add_unknown(due);
        if let Some(blocks) = &self.problem.blocks {
            self.leave_needless(blocks, from, due);
        }
        if self.untried.len() - from > 1 {
            let (problem, first) = (self.problem, self.first_step);
            self.untried[from..].sort_by_key(|(next, state)| {
                let (action, middle) = match next {
                    Move::Step(number) => {
                        let step = &problem.steps[(first + number) as usize];
                        (&step.action, u64::from(step.invoked) + u64::from(step.deadline))
                    }
                    // Unknown calls are usually tried last.
                    Move::Group(group) => (&problem.groups[*group as usize].action, u64::MAX),
                };
                std::cmp::Reverse(problem.model.likely_at(action, state, middle))
            });
        }
        due
    }

    /// Prunes the untried moves with the block rules.
    fn leave_needless(&mut self, blocks: &Blocks, from: usize, due: u32) {
        if blocks.has_one_install(self.value) && self.missing[self.value as usize] > 0 {
            self.untried.truncate(from); // *No way back*.
            return;
        }
        let (due_value, other_due) = self.other_due(blocks);
        let value = |next: &Move| match *next {
            Move::Step(number) => blocks.steps[number as usize].0,
            Move::Group(group) => blocks.groups[group as usize],
        };
        let is_whole = |(next, _): &(Move, M::State)| {
            let value = value(next);
            let until = if value == due_value { other_due } else { due };
            matches!(next, Move::Step(_)) && blocks.has_one_install(value) && blocks.is_read_until(value, until)
        };
        if let Some(block) = self.untried[from..].iter().position(is_whole) {
            self.untried.swap(from, from + block);
            self.untried.truncate(from + 1);
            return;
        }
        let mut first_due: Vec<(u32, u32, u32)> = Vec::new();
        for (next, _) in &self.untried[from..] {
            if let Move::Step(number) = *next
                && !blocks.has_one_install(value(next))
            {
                first_due.push((value(next), self.step(number).deadline, number));
            }
        }
        first_due.sort_unstable();
        first_due.dedup_by_key(|install| install.0);
        let mut place = from;
        while place < self.untried.len() {
            let next = self.untried[place].0;
            let installed = first_due.iter().find(|install| install.0 == value(&next));
            let is_needed = match next {
                Move::Step(number) => installed.is_some_and(|install| install.2 == number),
                Move::Group(_) => installed.is_none() && self.wanted.contains(&value(&next)),
            };
            match is_needed {
                true => place += 1,
                false => drop(self.untried.swap_remove(place)),
            }
        }
    }

    /// The value of the first remaining completion, and the earliest deadline of a call with a different value.
    fn other_due(&mut self, blocks: &Blocks) -> (u32, u32) {
        let mut first = None;
        let mut place = self.timeline.first();
        while place != END {
            self.steps_left = self.steps_left.saturating_sub(1);
            if let Event::Due(number) = self.timeline.event(place) {
                let value = blocks.steps[number as usize].0;
                if *first.get_or_insert(value) != value {
                    return (first.unwrap_or(value), self.step(number).deadline);
                }
            }
            place = self.timeline.next(place);
        }
        (first.unwrap_or(u32::MAX), u32::MAX)
    }

    /// Adds the unknown calls that could come next to `untried`.
    fn add_unknown(&mut self, due: u32) {
        for (number, group) in self.problem.groups.iter().enumerate() {
            let Some(&(invoked, _)) = group.calls.get(self.used[number] as usize) else { continue };
            if invoked > due {
                continue;
            }
            match self.problem.model.step(&self.state, &group.action) {
                Some(next) if next != self.state => self.untried.push((Move::Group(number as u32), next)),
                _ => {}
            }
        }
    }

    /// Records the possible states at the furthest point reached.
    fn note(&mut self, due: u32) {
        if due > self.furthest {
            self.furthest = due;
            self.states.clear();
            self.more_states = false;
        }
        if due == self.furthest && !self.states.contains(&self.state) {
            match self.states.len() {
                STATES_MAX => self.more_states = true,
                _ => self.states.push(self.state.clone()),
            }
        }
    }

    /// Backtracks to the latest choice and makes its next move; returns false if none is left.
    fn next(&mut self) -> bool {
        let Some(choice) = self.choices.last() else { return false };
        let (placed, untried) = (choice.placed, choice.untried);
        while self.placed.len() > placed {
            self.take_back();
        }
        let (next, state) = self.untried.pop().expect("exhausted choices are removed");
        if self.untried.len() == untried {
            self.choices.pop();
        }
        self.place(next);
        self.state = state;
        true
    }

    fn place(&mut self, next: Move) {
        match next {
            Move::Step(number) => self.timeline.lift(number),
            Move::Group(group) => self.used[group as usize] += 1,
        }
        if let Some(blocks) = &self.problem.blocks {
            match next {
                Move::Step(number) => match blocks.steps[number as usize] {
                    (value, true) => self.missing[value as usize] -= 1,
                    (value, false) => self.value = value,
                },
                Move::Group(group) => self.value = blocks.groups[group as usize],
            }
        }
        self.placed.push(next);
        self.hash ^= self.key(next);
    }

    fn take_back(&mut self) {
        let last = self.placed.pop().expect("the caller checked that an operation is placed");
        self.hash ^= self.key(last);
        match last {
            Move::Step(number) => {
                self.timeline.unlift(number);
                if let Some(blocks) = &self.problem.blocks
                    && let (value, true) = blocks.steps[number as usize]
                {
                    self.missing[value as usize] += 1;
                }
            }
            Move::Group(group) => self.used[group as usize] -= 1,
        }
    }

    /// The Zobrist key of a move. Each use of a group has its own key.
    fn key(&self, placed: Move) -> u128 {
        match placed {
            Move::Step(number) => mix(u64::from(number)),
            Move::Group(group) => mix((1 << 63) | (u64::from(group) << 32) | u64::from(self.used[group as usize])),
        }
    }
}
