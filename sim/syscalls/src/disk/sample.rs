//! Chooses the power losses to try at one crash point: all combinations if there are few, otherwise a sample.
//!
//! ```text
//!   nothing lost │ everything lost │ for the files changed last: the last change, and all changes │ then in turn:
//!     one operation lost │ one write damaged │ a random subset │ a group: all data, all names, one file, a suffix
//! ```
//!
//! A write can be split in too many ways to try them all, so each gets a few: cut short, zero-filled, with holes, or torn.

use std::collections::BTreeSet;

use rand::seq::{IndexedRandom, SliceRandom};
use rand::{RngExt, SeedableRng};
use rand_chacha::ChaCha8Rng;

use super::model::{Loss, Losses, Model, sectors, within_sector};
use crate::history::{Change, History, NodeId, OperationId};

/// A compact description of one power loss.
#[derive(Debug, Clone)]
enum Recipe {
    Exactly(Losses),
    /// Everything from this operation on.
    From(OperationId),
    File(NodeId),
    Data,
    Metadata,
    Random(u64),
}

/// The power losses to try at one crash point. The first loses nothing.
#[derive(Debug)]
pub struct Sample<'a> {
    history: &'a History,
    model: Model,
    pending: Vec<OperationId>,
    recipes: Vec<Recipe>,
    is_complete: bool,
}

impl<'a> Sample<'a> {
    pub(super) fn new(history: &'a History, model: Model, pending: Vec<OperationId>, most: usize, seed: u64) -> Self {
        let mut sample = Self { history, model, pending, recipes: Vec::new(), is_complete: false };
        let rng = &mut ChaCha8Rng::seed_from_u64(seed);
        match sample.combinations(most, rng) {
            Some(all) => (sample.recipes, sample.is_complete) = (all.into_iter().map(Recipe::Exactly).collect(), true),
            None => sample.recipes = sample.selection(most, rng),
        }
        sample
    }

    /// The power losses, in order of priority.
    pub fn iter(&self) -> impl Iterator<Item = Losses> {
        self.recipes.iter().map(|recipe| self.losses(recipe))
    }

    pub(crate) fn get(&self, index: usize) -> Option<Losses> {
        self.recipes.get(index).map(|recipe| self.losses(recipe))
    }

    /// Whether every combination of kept and lost operations is included.
    pub(crate) fn is_complete(&self) -> bool {
        self.is_complete
    }

    /// The number of operations that can be lost.
    pub(crate) fn pending(&self) -> usize {
        self.pending.len()
    }

    fn change(&self, id: OperationId) -> &'a Change {
        &self.history.operations[id].change
    }

    /// All combinations, unless there are more than `most`.
    fn combinations(&self, most: usize, rng: &mut ChaCha8Rng) -> Option<Vec<Losses>> {
        let mut all = vec![Losses::default()];
        for id in &self.pending {
            let (before, partial) = (all.len(), partial_losses(self.model, self.change(*id), rng));
            if before.saturating_mul(partial.len() + 2) > most {
                return None;
            }
            for loss in std::iter::once(Loss::Whole).chain(partial) {
                all.extend_from_within(..before);
                all.iter_mut().rev().take(before).for_each(|losses| drop(losses.0.insert(*id, loss.clone())));
            }
        }
        let everything = self.losses(&Recipe::From(0));
        all.sort_by_key(|losses| (!losses.0.is_empty(), *losses != everything, losses.0.len()));
        Some(all)
    }

    fn selection(&self, most: usize, rng: &mut ChaCha8Rng) -> Vec<Recipe> {
        let mut chosen = self.pending.clone();
        chosen.shuffle(rng);
        chosen.truncate(most);
        let only = |id: OperationId, loss| Recipe::Exactly(Losses([(id, loss)].into()));
        let mut whole: Vec<Recipe> = chosen.iter().map(|id| only(*id, Loss::Whole)).collect();
        let (mut partial, mut groups) = (Vec::new(), Vec::new());
        for id in &chosen {
            partial.extend(partial_losses(self.model, self.change(*id), rng).into_iter().map(|loss| only(*id, loss)));
            groups.push(Recipe::From(*id));
            groups.extend(self.change(*id).file().map(Recipe::File));
        }
        partial.shuffle(rng);
        groups.shuffle(rng);
        groups.extend([Recipe::Metadata, Recipe::Data]);
        let mut recipes = vec![Recipe::Exactly(Losses::default()), Recipe::From(0)];
        recipes.extend(self.latest().take((most / 2).saturating_sub(2)));
        while recipes.len() < most {
            let random = Some(Recipe::Random(rng.random()));
            recipes.extend([partial.pop(), whole.pop(), random, whole.pop(), groups.pop()].into_iter().flatten());
        }
        recipes.truncate(most);
        recipes
    }

    /// Losses confined to one file or name, the one changed last first. Many writes to an unrelated file must not crowd them out.
    fn latest(&self) -> impl Iterator<Item = Recipe> {
        let mut files = BTreeSet::new();
        self.pending.iter().rev().flat_map(move |&id| {
            let file = self.change(id).file();
            let is_last = file.is_none_or(|file| files.insert(file));
            let only = is_last.then(|| Recipe::Exactly(Losses([(id, Loss::Whole)].into())));
            only.into_iter().chain(file.filter(|_| is_last).map(Recipe::File))
        })
    }

    fn losses(&self, recipe: &Recipe) -> Losses {
        let those = |is_lost: &dyn Fn(OperationId) -> bool| {
            Losses(self.pending.iter().filter(|id| is_lost(**id)).map(|id| (*id, Loss::Whole)).collect())
        };
        match recipe {
            Recipe::Exactly(losses) => losses.clone(),
            Recipe::From(first) => those(&|id| id >= *first),
            Recipe::File(file) => those(&|id| self.change(id).file() == Some(*file)),
            Recipe::Data => those(&|id| self.change(id).file().is_some()),
            Recipe::Metadata => those(&|id| self.change(id).file().is_none()),
            Recipe::Random(seed) => self.random(&mut ChaCha8Rng::seed_from_u64(*seed)),
        }
    }

    fn random(&self, rng: &mut ChaCha8Rng) -> Losses {
        // A loss takes its dependents with it, so sparse subsets are needed as well as dense ones.
        let one_in = rng.random_range(2..=self.pending.len().div_ceil(2).max(2));
        let mut losses = Losses::default();
        for id in &self.pending {
            if rng.random_range(0..one_in) == 0 {
                let partial = partial_losses(self.model, self.change(*id), rng);
                let loss = partial.choose(rng).filter(|_| rng.random()).cloned();
                losses.0.insert(*id, loss.unwrap_or(Loss::Whole));
            }
        }
        losses
    }
}

/// A few ways in which only part of a write persists.
fn partial_losses(model: Model, change: &Change, rng: &mut ChaCha8Rng) -> Vec<Loss> {
    let Some(range) = change.range() else { return Vec::new() };
    let mut losses = Vec::new();
    let unit = model.unit(change);
    let boundaries = range.start / unit + 1..range.end.div_ceil(unit);
    if !boundaries.is_empty() {
        losses.push(Loss::Tail { from: rng.random_range(boundaries) * unit });
    }
    if change.changes_length() {
        losses.push(Loss::Sectors(vec![range.clone()]));
    }
    let touched = sectors(&range);
    if touched.len() > 1 {
        losses.push(Loss::Sectors(vec![within_sector(&range, rng.random_range(touched.start..touched.end - 1))]));
    }
    if touched.len() > 2 {
        let scattered: Vec<_> = touched.filter(|_| rng.random()).map(|sector| within_sector(&range, sector)).collect();
        losses.extend((!scattered.is_empty()).then_some(Loss::Sectors(scattered)));
    }
    if range.len() > 1 {
        let mut tear = || rng.random_range(range.start + 1..range.end);
        let (cut, from) = (tear(), tear());
        losses.push(Loss::Tail { from: cut });
        losses.push(Loss::Garbage(within_sector(&(from..range.end), sectors(&(from..range.end)).start)));
    }
    losses.retain(|loss| model.allows(change, loss));
    losses
}
