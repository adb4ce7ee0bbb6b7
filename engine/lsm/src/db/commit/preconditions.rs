//! Reads what the preconditions of a commit group refer to: the state of each key, and the newest change in each range.
//!
//! It decides nothing: `group` evaluates the preconditions.

use super::Committer;
use crate::db::batch::{Batch, Expected, Looked, Requirement};
use crate::db::core::Core;
use crate::db::group::{KeyState, StateBefore};
use crate::db::read;
use crate::db::request::WriteRequest;
use crate::error::Error;
use crate::world::probe;

impl Committer {
    /// Reads the state that the group's preconditions refer to. A request whose lookup fails gets the error at once and leaves
    /// the group.
    pub(super) async fn look_up(&self, core: &Core, group: &mut Vec<WriteRequest>) -> StateBefore {
        let mut before = StateBefore::default();
        let mut place = 0;
        while let Some(request) = group.get_mut(place) {
            match self.look_up_batch(core, &mut request.batch, &mut before).await {
                Ok(()) => place += 1,
                Err(error) => {
                    probe("commit: a precondition cannot be read");
                    let _ = group.remove(place).reply.send(Err(error));
                }
            }
        }
        // Read after the last view was used, so the bound covers every compaction that those views reflect.
        before.remembered_from = core.remembered_from();
        before
    }

    async fn look_up_batch(&self, core: &Core, batch: &mut Batch, ranges: &mut StateBefore) -> Result<(), Error> {
        let is_recent = batch.read_at.is_some_and(|read_at| read_at >= self.memtable_after);
        for requirement in &mut batch.requirements {
            match requirement {
                Requirement::Key { key, expected, before } => {
                    *before = match state_as_read(*expected).filter(|_| is_recent) {
                        Some(state) => read::key_state_in(core, &self.memtable, key).unwrap_or(state),
                        None => read::key_state(core, key).await?,
                    };
                }
                Requirement::RangeUnchanged { start, end, looked: Looked { change, at }, .. } => {
                    let change = match change.map(Some).or_else(|| self.recent.change(start, end, *at)) {
                        Some(change) => change,
                        None => read::change_since(core, start, end, *at).await?.0,
                    };
                    ranges.note_range(start, end, change);
                }
            }
        }
        Ok(())
    }
}

/// The state in which a writer has found a key, if its precondition tells.
fn state_as_read(expected: Expected) -> Option<KeyState> {
    match expected {
        Expected::Absent => Some(KeyState::default()),
        Expected::At(sequence) => Some(KeyState { value: Some(sequence), changed: Some(sequence) }),
        Expected::Present | Expected::UnchangedSince(_) => None,
    }
}
