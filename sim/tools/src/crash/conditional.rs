//! Checks conditional writes without concurrent writers: a condition built from a read of each key must succeed.
//!
//! ```text
//!   get ─▶ absent, or the value at sequence 7 ─▶ conditional write ─┬─▶ accepted
//!                                                                   ╰─▶ rejected: valid only if a value has expired
//! ```

use engine::world::{Clock, World};
use engine::{Batch, Durability, Error, Expected, Sequence};

use super::live::{Process, words, write_batch};
use super::plan::Change;
use super::recover::Unfit;

impl<W: World> Process<W> {
    /// Writes a batch, conditional on the versions just read for its keys.
    pub(super) async fn claim(&self, changes: &[Change]) -> Result<(), Unfit> {
        let mut shown = Vec::with_capacity(changes.len());
        for (key, _) in changes {
            shown.push(self.handles.get(key).await?);
        }
        let asked = self.world.clock().wall();
        let conditions = changes.iter().zip(&shown).fold(Batch::new(), |batch, ((key, _), found)| {
            let expected = found.as_ref().map_or(Expected::Absent, |(_, at)| Expected::At(Sequence(*at)));
            batch.within(self.handles.keyspace(key.0)).require(&key.1, expected)
        });
        let batch = self.handles.add(conditions, changes, asked);
        let is_durable = self.durability == Durability::Always;
        let written = write_batch(&self.handles, &self.ledger, batch, (changes.to_vec(), asked), is_durable).await;
        let Err(Error::PreconditionFailed { key: refused }) = &written else { return Ok(written?) };
        for ((key, _), found) in changes.iter().zip(&shown) {
            if self.handles.get(key).await? != *found {
                // It has expired since.
                return Ok(());
            }
        }
        let key = changes.iter().find(|(key, _)| key.1 == refused).map_or_else(String::new, |(key, _)| words(key));
        Err(format!("a conditional write on the value just read from {key} was refused, with no concurrent writer")
            .into())
    }
}
