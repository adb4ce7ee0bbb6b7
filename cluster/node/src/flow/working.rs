//! The requests of other nodes that this node is working on.
//! An inquiry about one of them tells its sender to keep waiting.

use std::collections::BTreeSet;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};

use crate::world::NodeId;

/// By sender and request number.
#[derive(Default)]
pub(crate) struct Working(Mutex<BTreeSet<(NodeId, u64)>>);

/// The requests of one frame. Drop it after their replies are queued.
pub(crate) struct InProgress {
    working: Arc<Working>,
    from: NodeId,
    numbers: Vec<u64>,
}

impl Working {
    fn lock(&self) -> MutexGuard<'_, BTreeSet<(NodeId, u64)>> {
        self.0.lock()
    }

    pub(crate) fn begin(self: &Arc<Self>, from: NodeId, numbers: Vec<u64>) -> InProgress {
        self.lock().extend(numbers.iter().map(|number| (from, *number)));
        InProgress { working: self.clone(), from, numbers }
    }

    pub(crate) fn has(&self, from: NodeId, number: u64) -> bool {
        self.lock().contains(&(from, number))
    }
}

impl Drop for InProgress {
    fn drop(&mut self) {
        let mut requests = self.working.lock();
        for number in &self.numbers {
            requests.remove(&(self.from, *number));
        }
    }
}
