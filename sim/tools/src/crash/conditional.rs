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

impl<W: World> Process<W> {
    /// Writes each batch, conditional on the versions just read for its keys.
    pub(super) async fn claim_all(&self, batches: &[Vec<Change>]) -> Result<Result<(), Error>, String> {
        for changes in batches {
            if let Err(error) = self.claim(changes).await? {
                return Ok(Err(error));
            }
        }
        Ok(Ok(()))
    }

    async fn claim(&self, changes: &[Change]) -> Result<Result<(), Error>, String> {
        let mut shown = Vec::with_capacity(changes.len());
        for (key, _) in changes {
            match self.handles.get(key).await {
                Ok(found) => shown.push(found),
                Err(error) => return Ok(Err(error)),
            }
        }
        let asked = self.world.clock().wall();
        let conditions = changes.iter().zip(&shown).fold(Batch::new(), |batch, ((key, _), found)| {
            let expected = found.as_ref().map_or(Expected::Absent, |(_, at)| Expected::At(Sequence(*at)));
            batch.within(self.handles.keyspace(key.0)).require(&key.1, expected)
        });
        let batch = self.handles.add(conditions, changes, asked);
        let is_durable = self.durability == Durability::Always;
        let written = write_batch(&self.handles, &self.ledger, batch, (changes.to_vec(), asked), is_durable).await;
        let Err(Error::PreconditionFailed { key: refused }) = &written else { return Ok(written) };
        for ((key, _), found) in changes.iter().zip(&shown) {
            match self.handles.get(key).await {
                Ok(now) if now == *found => {}
                // It has expired since.
                Ok(_) => return Ok(Ok(())),
                Err(error) => return Ok(Err(error)),
            }
        }
        let key = changes.iter().find(|(key, _)| key.1 == refused).map_or_else(String::new, |(key, _)| words(key));
        Err(format!("a conditional write on the value just read from {key} was refused, with no concurrent writer"))
    }
}
