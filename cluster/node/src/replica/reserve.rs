//! Which votes a full disk still takes: deletions, and what a change feed must write before it can delete.
//! They use the engine's reserve, so none of them may add data.

use engine::Batch;

use super::Replica;
use crate::internal_keys::{is_head, is_segment};
use crate::versioning::ReadRow;

/// How much retention can add to the head of a feed shard.
const HEAD_GROWTH_BYTES: usize = 24;

fn value_bytes(row: Option<&ReadRow>) -> usize {
    row.and_then(|row| row.row.value.as_ref()).map_or(0, |value| value.len())
}

impl Replica {
    /// An empty batch for a promise.
    pub(super) fn promise_batch(&self, key: &[u8]) -> Batch {
        let is_of_feed = self.model.is_internal() && (is_head(key) || is_segment(key));
        if is_of_feed { Batch::new().as_deletion() } else { Batch::new() }
    }

    /// A batch that replaces the row `held` with `new`. `row_key` is the engine key.
    pub(super) fn accept_batch(&self, (key, row_key): (&[u8], &[u8]), held: Option<&ReadRow>, new: &ReadRow) -> Batch {
        let mut batch = Batch::new();
        if new.images().next().is_none() {
            batch = batch.as_deletion();
            // The engine frees a deleted range even without the space for a compaction.
            if value_bytes(held) > new.stored.len() && self.db.is_short_of_space() {
                batch = batch.delete_range(row_key, Some(&[row_key, &[0]].concat()));
            }
        } else if self.model.is_internal() && is_head(key) {
            let is_proposed_again = new.version() != new.row.stamp;
            if is_proposed_again || value_bytes(Some(new)) <= value_bytes(held) + HEAD_GROWTH_BYTES {
                batch = batch.as_deletion();
            }
        }
        batch.put(row_key, &new.stored)
    }
}
