//! Lets the read-modify-write requests to one node take turns on an item, so that only those of different nodes can undo each other's work.
//!
//! Nothing depends on it for correctness: every such write is a compare-and-set.

use std::time::Duration;

use stormglass_node::key_locks::{KeyLocks, Turn};

use crate::error::{Error, ErrorKind, Result};
use crate::store::{Address, Store};

const WAIT_MAX: Duration = Duration::from_millis(2_500);

#[derive(Default)]
pub(super) struct Locks(KeyLocks<Address>);

pub(super) fn contended() -> Error {
    Error::new(
        ErrorKind::ProvisionedThroughputExceeded,
        "Too many requests are changing this item at once; nothing was written",
    )
}

impl Locks {
    /// `None` if another request has the item.
    pub(super) async fn try_take(&self, address: Address) -> Option<Turn<'_, Address>> {
        self.0.take(vec![address], async {}).await
    }

    pub(super) async fn take(&self, store: &dyn Store, addresses: Vec<Address>) -> Result<Turn<'_, Address>> {
        self.0.take(addresses, async { store.sleep(WAIT_MAX).await }).await.ok_or_else(contended)
    }
}
