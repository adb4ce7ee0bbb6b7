//! Lets the read-modify-write requests to one node take turns on an item, so that only those of different nodes can undo each other's work.
//!
//! Nothing depends on it for correctness: every such write is a compare-and-set.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::sync::OwnedMutexGuard;

use crate::error::{Error, ErrorKind, Result};
use crate::store::{Address, Store};

const WAIT_MAX: Duration = Duration::from_millis(2_500);

type Lock = Arc<tokio::sync::Mutex<()>>;

#[derive(Default)]
pub(super) struct Locks(Mutex<BTreeMap<Address, Lock>>);

/// Holds some items, or waits for them.
pub(super) struct Turn<'l> {
    locks: &'l Locks,
    wanted: Vec<(Address, Lock)>,
    held: Vec<OwnedMutexGuard<()>>,
}

pub(super) fn contended() -> Error {
    Error::new(
        ErrorKind::ProvisionedThroughputExceeded,
        "Too many requests are changing this item at once; nothing was written",
    )
}

impl Locks {
    pub(super) async fn take(&self, store: &dyn Store, mut addresses: Vec<Address>) -> Result<Turn<'_>> {
        // In one order, so that no two requests wait for each other.
        addresses.sort();
        let wanted = {
            let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            addresses
                .into_iter()
                .map(|address| (address.clone(), all.entry(address).or_default().clone()))
                .collect::<Vec<_>>()
        };
        let mut turn = Turn { locks: self, wanted, held: Vec::new() };
        let take_all = async {
            for (_, lock) in &turn.wanted {
                turn.held.push(lock.clone().lock_owned().await);
            }
        };
        tokio::select! {
            biased;
            () = take_all => {}
            () = async { store.sleep(WAIT_MAX).await } => return Err(contended()),
        }
        Ok(turn)
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        self.held.clear();
        let mut all = self.locks.0.lock().unwrap_or_else(PoisonError::into_inner);
        for (address, lock) in self.wanted.drain(..) {
            // The map and this turn.
            if Arc::strong_count(&lock) == 2 {
                all.remove(&address);
            }
        }
    }
}
