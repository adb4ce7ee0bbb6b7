//! Lets a simulation hold back a write that is about to be queued, so that another write of the same key can overtake it.
//!
//! Code that reads, decides and then writes is safe only with a precondition or a lock, and its window is otherwise microseconds long.

use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};

use crate::db::batch::Batch;
use crate::format::operation::OperationRef;
use crate::limits::KEYSPACE_BYTES;
use crate::world::observer;

/// Is shown a key that is about to be written, and says how long the write should wait.
pub type Delayer = Box<dyn FnMut(&[u8]) -> Option<Duration> + Send>;

/// The delayer of all engines of a run, which is found with `observer::of_run`.
#[derive(Default)]
pub struct Races(Mutex<Option<Delayer>>);

impl Races {
    /// Replaces the delayer; `None` lets every write pass.
    pub fn set(&self, delayer: Option<Delayer>) {
        *self.lock() = delayer;
    }

    fn lock(&self) -> MutexGuard<'_, Option<Delayer>> {
        self.0.lock()
    }
}

/// How long `batch` waits before it is queued; always `None` in production.
#[inline]
pub(in crate::db) fn delay_of(batch: &Batch) -> Option<Duration> {
    let races = observer::of_run::<Races>()?;
    let mut delayer = races.lock();
    let delayer = delayer.as_mut()?;
    batch.operations().find_map(|operation| match operation {
        OperationRef::Put { key, .. } | OperationRef::Delete { key } => delayer(&key[KEYSPACE_BYTES..]),
        OperationRef::DeleteRange { .. } => None,
    })
}
