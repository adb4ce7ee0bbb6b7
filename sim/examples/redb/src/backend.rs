//! redb's storage on a simulated file.
//!
//! The disk keeps redb's stated assumptions: syncs work, and a write never changes bytes outside its range.

#[cfg(five)]
use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use redb::StorageBackend;
use stormglass_harness::BlockingFile;

#[cfg(five)]
use crate::locks::Locks;

#[cfg(five)]
type Result<T> = std::result::Result<T, redb::BackendError>;
#[cfg(not(five))]
type Result<T> = std::io::Result<T>;

#[derive(Debug)]
pub struct Backend {
    pub file: BlockingFile,
    pub has_failed: Arc<AtomicBool>,
    #[cfg(five)]
    pub locks: Locks,
}

#[allow(clippy::needless_question_mark, reason = "from 5.0 on, it converts the error")]
impl Backend {
    fn note<T>(&self, result: std::io::Result<T>) -> Result<T> {
        self.has_failed.fetch_or(result.is_err(), Ordering::Relaxed);
        Ok(result?)
    }
}

impl StorageBackend for Backend {
    fn len(&self) -> Result<u64> {
        self.note(self.file.length())
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<()> {
        self.note(self.file.read_exact_at(out, offset))
    }

    fn set_len(&self, length: u64) -> Result<()> {
        self.note(self.file.set_len(length))
    }

    fn sync_data(&self) -> Result<()> {
        self.note(self.file.sync())
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<()> {
        self.note(self.file.write_all_at(data, offset))
    }

    #[cfg(five)]
    fn close(&self) -> Result<()> {
        self.locks.release_all();
        Ok(())
    }

    #[cfg(five)]
    fn try_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool> {
        Ok(self.locks.try_lock((start, end), true))
    }

    #[cfg(five)]
    fn try_lock_shared_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool> {
        Ok(self.locks.try_lock((start, end), false))
    }

    #[cfg(five)]
    fn lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<()> {
        self.locks.lock((start, end), true);
        Ok(())
    }

    #[cfg(five)]
    fn lock_shared_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<()> {
        self.locks.lock((start, end), false);
        Ok(())
    }

    #[cfg(five)]
    fn unlock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<()> {
        self.locks.release((start, end));
        Ok(())
    }

    #[cfg(five)]
    fn query_lock_range(&self, start: Bound<u64>, end: Bound<u64>) -> Result<bool> {
        Ok(self.locks.conflicts((start, end), true))
    }
}
