//! Splits a large write into ordered batches, each of which leaves the store recoverable.
//!
//! ```text
//!   snapshot pieces ─▶ vote, snapshot header, log truncation ─▶ entries ─▶ `applied` is 0, documents ─▶ `applied`
//!                      ╰──────────── one batch ────────────╯    ╰── as many batches as needed ──────────────────╯
//! ```
//!
//! Nothing is acknowledged until the last batch is durable. A power failure in between can leave orphaned pieces, which the next
//! start deletes; a shorter log; or partly written documents, which are rebuilt from the snapshot because `applied` is 0.

use std::sync::Arc;

use engine::{Batch, Db};
use stormglass_world::Limit;
use tokio::sync::{Mutex, Notify};

/// Size limits of a batch and of a snapshot piece, well below the engine's limits.
const BATCH_BYTES: Limit<usize> = Limit::new("bytes in a batch of the metadata store", 4 << 20, 64);
pub(super) const PIECE_BYTES: Limit<usize> = Limit::new("bytes in a stored piece of a metadata snapshot", 1 << 20, 64);

/// An ordered sequence of batches.
#[derive(Default)]
pub(super) struct Steps {
    before: Vec<Batch>,
    last: Batch,
}

impl Steps {
    /// Whether `bytes` more fit in the current batch.
    pub(super) fn has_room(&self, bytes: usize) -> bool {
        self.last.encoded_bytes() + bytes <= BATCH_BYTES.get()
    }

    /// Starts a new batch, which is written after all earlier ones.
    pub(super) fn next(&mut self) {
        if !self.last.is_empty() {
            self.before.push(std::mem::take(&mut self.last));
        }
    }

    /// Adds a put to the current batch.
    pub(super) fn put(&mut self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) {
        self.last.add_put(key.as_ref(), value.as_ref(), 0);
    }

    /// Adds a delete to the current batch.
    pub(super) fn delete(&mut self, key: impl AsRef<[u8]>) {
        self.last.add_delete(key.as_ref());
    }

    /// Adds a put, or a delete for `None`, that may start a new batch: the store must be recoverable without it and all that follows.
    pub(super) fn set_separably(&mut self, key: impl AsRef<[u8]>, value: Option<&[u8]>) {
        if !self.has_room(key.as_ref().len() + value.map_or(0, <[u8]>::len)) {
            self.next();
        }
        match value {
            Some(value) => self.put(key, value),
            None => self.delete(key),
        }
    }

    /// Writes the batches in order, syncing each, and holds `between_batches` if there are several. They may use the disk's reserve,
    /// because freeing space takes a metadata change. `progress` is notified before each batch but the first.
    pub(super) fn write(
        mut self,
        db: Db,
        between_batches: Arc<Mutex<()>>,
        progress: Arc<Notify>,
    ) -> impl Future<Output = Result<(), engine::Error>> + Send + use<> {
        self.next();
        async move {
            let _held = if self.before.len() > 1 { Some(between_batches.lock().await) } else { None };
            for (number, batch) in self.before.into_iter().enumerate() {
                if number > 0 {
                    progress.notify_one();
                }
                db.write_using_reserve(batch).await?;
            }
            Ok(())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    impl Steps {
        /// Drops all but the first steps, as a power failure does. Returns the original count.
        pub(crate) fn keep(&mut self, most: usize) -> usize {
            self.next();
            let count = self.before.len();
            self.before.truncate(most);
            count
        }
    }

    #[test]
    fn what_does_not_fit_one_batch_goes_into_several_in_order() {
        let mut steps = Steps::default();
        for key in [b"a", b"b", b"c"] {
            steps.set_separably(key, Some(&vec![0; BATCH_BYTES.usual() / 2 + 1]));
        }
        steps.put(&b"d"[..], &b"small"[..]);
        steps.next();
        steps.next();
        assert_eq!(steps.before.iter().map(Batch::len).collect::<Vec<_>>(), [1, 1, 2]);
    }
}
