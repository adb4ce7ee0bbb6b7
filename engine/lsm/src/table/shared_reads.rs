//! Lets concurrent readers of one block share a disk read. Otherwise each would miss the cache until the first read ends, and after a flush
//! the copies of a few popular blocks could fill a slow disk's queue.
//!
//! Any of the readers can drive the read, so one that is dropped or no longer polled does not hold up the others.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::Shared;
use parking_lot::Mutex;

use crate::cost::ReadCost;
use crate::erased::BoxFuture;
use crate::format::seal::Handle;
use crate::world::{DiskError, File, probe};

type Read = BoxFuture<'static, Result<Bytes, DiskError>>;

/// By offset and length.
type Reads = BTreeMap<(u64, u32), Shared<Read>>;

/// The reads of one file that wait for the disk.
#[derive(Default)]
pub(super) struct SharedReads {
    waiting: Mutex<Reads>,
    /// Spares reads from the page cache the lock.
    is_any_waiting: AtomicBool,
}

/// Withdraws a read when the reader that began it has ended.
struct Offer<'a> {
    reads: &'a SharedReads,
    key: (u64, u32),
}

impl Drop for Offer<'_> {
    fn drop(&mut self) {
        self.reads.change(|waiting| waiting.remove(&self.key));
    }
}

impl SharedReads {
    fn change<T>(&self, change: impl FnOnce(&mut Reads) -> T) -> T {
        let mut waiting = self.waiting.lock();
        let result = change(&mut waiting);
        self.is_any_waiting.store(!waiting.is_empty(), Ordering::Relaxed);
        result
    }

    /// Only the reader that begins a read is charged for it.
    pub(super) async fn read(
        &self,
        file: Arc<impl File>,
        handle: Handle,
        cost: &mut ReadCost,
    ) -> Result<Bytes, DiskError> {
        let key = (handle.offset, handle.length_bytes);
        if self.is_any_waiting.load(Ordering::Relaxed)
            && let Some(read) = self.change(|waiting| waiting.get(&key).cloned())
        {
            probe("table: readers share the read of a block");
            return read.await;
        }
        let mut read: Read = Box::pin(async move { file.read_at(handle.offset, handle.length_bytes as usize).await });
        let bytes = match read.as_mut().now_or_never() {
            Some(result) => result?,
            None => {
                let read = read.shared();
                self.change(|waiting| waiting.insert(key, read.clone()));
                let _offer = Offer { reads: self, key };
                read.await?
            }
        };
        cost.disk_reads += 1;
        cost.bytes_read += bytes.len() as u64;
        Ok(bytes)
    }
}
