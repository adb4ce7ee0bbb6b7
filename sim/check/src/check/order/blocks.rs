//! Pruning rules for single-value objects on which every call either installs or reads the value. They remove almost all branching.
//!
//! ```text
//!   whole block    a value with one install is linearized as one block: the install and all its reads. If the whole block
//!                  can come next, place it next: moving it to the front keeps any valid order valid
//!   no way back    overwriting a value with one install while reads of it remain is a dead end
//!   first due      of several installs of one value, place the one with the earliest deadline: swapping two keeps an order valid.
//!                  An unknown install has no deadline, and is only worth placing directly before a read of its value
//! ```
//!
//! Proof of *whole block*: take a valid order of the remaining calls that starts differently. It starts with an install, because every
//! read that could come first is already placed. Move the block to the front. Real-time order holds, because the whole block may precede
//! all remaining calls. Reads stay valid, because the calls that followed the block, and those that now follow it, start with an install.
//!
//! With unique values, only absence has several installs (the deletes), so at most one candidate remains after *whole block*. The
//! search then needs no branching and no visited set, and takes time proportional to calls times concurrency. Only values written more
//! than once make it branch.

use super::problem::{Group, Step};
use crate::check::models::Model;

/// Per-value statistics for the rules.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Facts {
    /// The number of reads of the value.
    pub(super) reads: u32,
    /// The number of installs. The initial state counts as one.
    installs: u32,
    /// The latest invocation of a read of it.
    last_read_invoked: u32,
}

/// The values of an object's calls.
#[derive(Debug)]
pub(super) struct Blocks {
    /// By step: the index of its value, and whether it is a read.
    pub(super) steps: Vec<(u32, bool)>,
    /// By group of unknown installs: the index of their value.
    pub(super) groups: Vec<u32>,
    pub(super) values: Vec<Facts>,
    /// The initial value.
    pub(super) initial: u32,
}

impl Blocks {
    /// `None` if any call is neither a plain install nor a read.
    pub(super) fn of<M: Model>(model: &M, steps: &[Step<M::Action>], groups: &[Group<M::Action>]) -> Option<Self> {
        let value = |action: &M::Action| {
            let is_simple = model.only_shows(action) || model.overwrites(action);
            model.leaves(action).filter(|_| is_simple).map(|state| model.fingerprint(&state))
        };
        let of_steps: Vec<u128> = steps.iter().map(|step| value(&step.action)).collect::<Option<_>>()?;
        let of_groups: Vec<u128> = groups.iter().map(|group| value(&group.action)).collect::<Option<_>>()?;
        let initial = model.fingerprint(&model.initial());
        let mut all: Vec<u128> = of_steps.iter().chain(&of_groups).copied().chain([initial]).collect();
        all.sort_unstable();
        all.dedup();
        let number = |value: &u128| all.partition_point(|other| other < value) as u32;
        let mut blocks = Self {
            steps: steps
                .iter()
                .zip(&of_steps)
                .map(|(step, value)| (number(value), model.only_shows(&step.action)))
                .collect(),
            groups: of_groups.iter().map(number).collect(),
            values: vec![Facts::default(); all.len()],
            initial: number(&initial),
        };
        blocks.values[blocks.initial as usize].installs = 1;
        for (step, &(value, is_read)) in steps.iter().zip(&blocks.steps) {
            let facts = &mut blocks.values[value as usize];
            if is_read {
                facts.reads += 1;
                facts.last_read_invoked = facts.last_read_invoked.max(step.invoked);
            } else {
                facts.installs += 1;
            }
        }
        for (group, &value) in groups.iter().zip(&blocks.groups) {
            blocks.values[value as usize].installs += group.calls.len() as u32;
        }
        Some(blocks)
    }

    pub(super) fn has_one_install(&self, value: u32) -> bool {
        self.values[value as usize].installs == 1
    }

    /// Whether all reads of a value were invoked by `due`.
    pub(super) fn is_read_until(&self, value: u32, due: u32) -> bool {
        self.values[value as usize].last_read_invoked <= due
    }
}
