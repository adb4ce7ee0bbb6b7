//! Applies a disk model to a history: where the power can fail, what can be lost there, and what remains.
//!
//! ```text
//!   model    the named models                     order    dependencies, and when each operation is durable
//!   sample   the losses to try at a crash point   state    the directory after those losses
//!   tears    the single tears of a write
//! ```

mod model;
mod order;
mod sample;
mod state;
mod tears;

use std::collections::BTreeSet;

use xxhash_rust::xxh3::xxh3_64_with_seed;

pub(crate) use self::model::Loss;
pub use self::model::{FileSystem, Losses, Model, Sectors};
use self::order::Constraints;
pub use self::sample::Sample;
use crate::history::{History, OperationId, Time};
use crate::tree::Tree;

/// A history under a disk model.
#[derive(Debug)]
pub struct Disk<'a> {
    pub(crate) history: &'a History,
    pub(crate) model: Model,
    constraints: Vec<Constraints>,
}

impl<'a> Disk<'a> {
    /// Applies `model` to `history`.
    pub fn new(history: &'a History, model: Model) -> Self {
        Self { history, model, constraints: order::constraints(history, model.file_system) }
    }

    /// The last moment of each period in which the possible states stay the same. By then the most has been acknowledged.
    pub fn crash_points(&self) -> BTreeSet<Time> {
        let begun = self.history.operations.iter().map(|operation| operation.during.start);
        let durable = self.constraints.iter().map(|constraints| constraints.durable_at);
        let exits = (1..=self.history.runs).map(Time::end_of);
        begun.chain(durable).chain(exits).filter(|time| *time != Time::NEVER).collect()
    }

    /// Up to `most` power losses at a crash point. The same arguments give the same sample.
    pub fn sample(&self, point: Time, most: usize, seed: u64) -> Sample<'a> {
        let pending = (0..self.history.issued(point).len()).filter(|id| self.durable_at(*id) >= point).collect();
        let position = [point.run, point.line, u32::from(point.is_end)].map(u32::to_le_bytes);
        Sample::new(self.history, self.model, pending, most, xxh3_64_with_seed(position.as_flattened(), seed))
    }

    /// The last crash point at which an operation is the latest one, and not yet durable.
    pub(crate) fn last_point_of(&self, operation: OperationId) -> Time {
        let next = self.history.operations.get(operation + 1).map_or(Time::NEVER, |next| next.during.start);
        let exit = Time::end_of(self.history.operations[operation].during.start.run);
        self.durable_at(operation).min(next).min(exit)
    }

    /// The single tears of an operation that are worth trying, and how many it has.
    pub(crate) fn single_tears(&self, operation: OperationId) -> (Vec<Loss>, usize) {
        tears::single_tears(self.model, &self.history.operations[operation].change)
    }

    /// The directory after a power loss.
    ///
    /// # Panics
    ///
    /// May panic if `losses` was not sampled from this disk at this point.
    pub fn state(&self, point: Time, losses: &Losses) -> Tree {
        state::tree(self.history, point, &state::damage(self.history, &self.constraints, point, losses))
    }

    pub(crate) fn durable_at(&self, operation: OperationId) -> Time {
        self.constraints[operation].durable_at
    }

    /// The operations that are lost in whole or in part, dependents included.
    pub(crate) fn affected(&self, point: Time, losses: &Losses) -> Vec<OperationId> {
        state::damage(self.history, &self.constraints, point, losses).into_keys().collect()
    }

    /// The closest equivalent of another model's losses; `None` if one of the operations is durable under this model.
    pub(crate) fn adapt(&self, point: Time, losses: &Losses) -> Option<Losses> {
        let adapted = losses.0.iter().map(|(id, loss)| {
            let is_allowed = self.model.allows(&self.history.operations[*id].change, loss);
            (self.durable_at(*id) >= point).then(|| (*id, if is_allowed { loss.clone() } else { Loss::Whole }))
        });
        adapted.collect::<Option<_>>().map(Losses)
    }
}
