//! Writes to keys that keep siblings: the first replica to accept one atomically derives the new row from its own.
//!
//! ```text
//!   ReplicaUpdate { key, causal context, value } ─▶ local row ─▶ new row, stored and synced ─▶ replicated like any other row
//! ```

use bytes::Bytes;
use engine::world::{Clock, World};
use engine::{Batch, Expected};

use super::{Replica, generation};
use crate::flow::refusal;
use crate::outcome::{Cause, Error, ErrorCode};
use crate::replica_set::Request;
use crate::versioning::{Actor, ReadRow, SIBLING_BYTES_MAX, Stamp, VersionVector};

impl Replica {
    /// Replaces the siblings covered by the client's causal context, and returns the stored row. `time` is the coordinator's hybrid time.
    pub(crate) async fn update(
        &self,
        key: &[u8],
        knowing: Bytes,
        value: Option<Bytes>,
        time: u64,
    ) -> Result<Bytes, Error> {
        let knowing = VersionVector::decode(knowing).map_err(|error| {
            Error::not_applied(ErrorCode::InvalidRequest, format!("invalid causal context: {error}"))
        })?;
        if value.as_ref().is_some_and(|value| value.len() > SIBLING_BYTES_MAX) {
            let reason = format!(
                "a value in a keyspace with siblings is limited to {SIBLING_BYTES_MAX} bytes; split it over \
                 several keys"
            );
            return Err(Error::not_applied(ErrorCode::ValueTooLarge, reason));
        }
        let engine_key = self.own_key(key, Request::Read)?;
        self.judge(Stamp { time, node: self.node })?;
        let taken = self.load.take(Stamp { time, node: self.node }, self.world.clock().now())?;
        let partition = self.placement.partition_of(key);
        loop {
            let entry = self.db.get(&engine_key).await.map_err(|error| refusal::of_read(&error))?;
            // Read the generation after the row, which may just have been rebuilt.
            let generation = generation::read(&self.db, partition).await.map_err(|error| refusal::of_read(&error))?;
            let life = (self.life + generation).wrapping_add(self.acknowledged.actor());
            let actor = Actor { node: self.node, disk: self.disk.load(std::sync::atomic::Ordering::Acquire), life };
            let held = entry.as_ref().map(|entry| self.decode(entry.value.clone())).transpose()?;
            let mut siblings = held.and_then(|held| held.siblings).map(|held| *held).unwrap_or_default();
            let promised = self.watermarks.of((self.placement.keyspace(), partition)).promised;
            siblings.apply(&knowing, value.clone(), (actor, time), promised).map_err(|too_many| {
                Error::not_applied(ErrorCode::InvalidState, too_many.to_string()).with_cause(Cause::Contention)
            })?;
            let row = ReadRow::of_siblings(siblings);
            let expected = entry.map_or(Expected::Absent, |entry| Expected::At(entry.sequence));
            let batch = Batch::new().put(engine_key.clone(), &row.stored).require(engine_key.clone(), expected);
            let batch = if row.row.value.is_none() { batch.as_deletion() } else { batch };
            match self.db.write(batch).await {
                Ok(_) => {
                    taken.done(self.world.clock().now(), self.db.sync_floor());
                    return Ok(row.stored);
                }
                // A concurrent write changed this key; retry.
                Err(engine::Error::PreconditionFailed { .. }) => {}
                Err(error) => return Err(refusal::of_write(&error)),
            }
        }
    }
}
