//! Prepares one object's calls for the search: classifies them as required or optional, and splits the history into pieces.
//!
//! ```text
//!   ok                                    must be placed between invocation and completion
//!   unknown, unique effect observed       must be placed before the observation
//!   unknown, cannot have been observed    omitted
//!   unknown otherwise                     may be placed once, any time after its invocation
//!
//!   ├──┤ ├─────┤    ├──write 5──┤    ├───┤ ├───┤
//!     ├────┤                       ├────┤              after a call that overlaps no other and determines the state,
//!   └─────── piece ────────────┘ └──── piece ───┘      the rest is checked separately, starting from that state
//! ```
//!
//! Every call before a cut precedes every call after it in real time. Optional calls would span every later cut, so a history that has
//! any is not split.

use std::ops::Range;

use super::blocks::Blocks;
use crate::check::models::{Fate, Model};
use crate::journal::{Call, Ending, Journal, NEVER};

/// A call that must be placed.
#[derive(Debug)]
pub(super) struct Step<A> {
    /// Its index among the object's calls.
    pub(super) call: u32,
    pub(super) action: A,
    pub(super) invoked: u32,
    /// The latest event index at which it can take effect.
    pub(super) deadline: u32,
}

/// Interchangeable calls of unknown outcome.
#[derive(Debug)]
pub(super) struct Group<A> {
    pub(super) action: A,
    /// (invocation, call index), sorted. The earliest is used first.
    pub(super) calls: Vec<(u32, u32)>,
}

/// A part of the history that is checked separately.
#[derive(Debug)]
pub(super) struct Piece<S> {
    pub(super) steps: Range<usize>,
    pub(super) begins_with: S,
}

/// One object's calls.
#[derive(Debug)]
pub(super) struct Problem<M: Model> {
    pub(super) model: M,
    /// Ordered by invocation.
    pub(super) steps: Vec<Step<M::Action>>,
    pub(super) groups: Vec<Group<M::Action>>,
    pub(super) pieces: Vec<Piece<M::State>>,
    /// Set if the block rules apply and are enabled.
    pub(super) blocks: Option<Blocks>,
}

impl<M: Model> Problem<M> {
    /// `calls` must be ordered by invocation.
    pub(super) fn of(journal: &Journal, calls: &[Call]) -> Self {
        let model = M::of(journal, calls);
        let fates = if calls.iter().any(|call| call.ending == Ending::Unknown) {
            model.fates(journal, calls)
        } else {
            Vec::new()
        };
        let mut fate_of = vec![Fate::Unseen; if fates.is_empty() { 0 } else { calls.len() }];
        for (number, fate) in fates {
            fate_of[number] = fate;
        }
        let mut steps = Vec::with_capacity(calls.len());
        let mut perhaps: Vec<(M::Action, u32, u32)> = Vec::new();
        for (number, call) in calls.iter().enumerate() {
            let Some(action) = model.action(journal, call) else { continue };
            let (invoked, place) = (call.invoked, number as u32);
            let deadline = match (call.ending, fate_of.get(number)) {
                (Ending::Ok | Ending::Fail, _) => call.completed,
                (Ending::Unknown, Some(&Fate::Before(seen))) => seen.max(invoked),
                (Ending::Unknown, Some(Fate::Perhaps)) => {
                    perhaps.push((action, invoked, place));
                    continue;
                }
                (Ending::Unknown, Some(Fate::Unseen) | None) => continue,
            };
            steps.push(Step { call: place, action, invoked, deadline });
        }
        perhaps.sort();
        let groups: Vec<Group<M::Action>> = perhaps
            .chunk_by(|one, other| one.0 == other.0)
            .map(|chunk| Group {
                action: chunk[0].0.clone(),
                calls: chunk.iter().map(|&(_, invoked, place)| (invoked, place)).collect(),
            })
            .collect();
        let pieces = if groups.is_empty() { cut(&model, &steps) } else { whole(&model, steps.len()) };
        Self { model, steps, groups, pieces, blocks: None }
    }

    /// Enables the block rules if they apply. The search then cannot report the possible states at a violation.
    pub(super) fn in_blocks(self) -> Self {
        match Blocks::of(&self.model, &self.steps, &self.groups) {
            // The block rules make splitting unnecessary.
            Some(blocks) => Self { pieces: whole(&self.model, self.steps.len()), blocks: Some(blocks), ..self },
            None => self,
        }
    }
}

fn whole<M: Model>(model: &M, steps: usize) -> Vec<Piece<M::State>> {
    vec![Piece { steps: 0..steps, begins_with: model.initial() }]
}

/// Smaller pieces are not worth a separate search.
const PIECE_STEPS_MIN: usize = 64;

/// Splits after steps that overlap no other step and determine the state.
fn cut<M: Model>(model: &M, steps: &[Step<M::Action>]) -> Vec<Piece<M::State>> {
    let mut pieces = Vec::new();
    let (mut from, mut begins_with, mut latest) = (0, model.initial(), None);
    for (number, step) in steps.iter().enumerate() {
        let alone_before = latest.is_none_or(|latest| latest < step.invoked);
        let alone_after = steps.get(number + 1).is_some_and(|next| step.deadline < next.invoked);
        if number + 1 - from >= PIECE_STEPS_MIN
            && alone_before
            && alone_after
            && step.deadline != NEVER
            && let Some(state) = model.leaves(&step.action)
        {
            pieces.push(Piece { steps: from..number + 1, begins_with: std::mem::replace(&mut begins_with, state) });
            from = number + 1;
        }
        latest = latest.max(Some(step.deadline));
    }
    pieces.push(Piece { steps: from..steps.len(), begins_with });
    pieces
}
