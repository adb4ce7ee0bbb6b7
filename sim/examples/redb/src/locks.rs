//! Byte-range locks on the file, with which redb 5 lets several handles share it.
//!
//! All handles are in one process and take turns, so a call that would wait could never return.

use std::ops::{Bound, RangeInclusive};
use std::sync::{Arc, Mutex, MutexGuard};

use stormglass_harness::always;

type Bounds = (Bound<u64>, Bound<u64>);

#[derive(Debug)]
struct Lock {
    owner: usize,
    bytes: RangeInclusive<u64>,
    is_exclusive: bool,
}

#[derive(Debug, Default)]
struct Table {
    locks: Vec<Lock>,
    last_owner: usize,
}

/// One handle's access to the locks of all.
#[derive(Debug, Default)]
pub struct Locks {
    owner: usize,
    table: Arc<Mutex<Table>>,
}

fn bytes((start, end): Bounds) -> RangeInclusive<u64> {
    let first = match start {
        Bound::Included(first) => first,
        Bound::Excluded(before) => before + 1,
        Bound::Unbounded => 0,
    };
    match end {
        Bound::Included(last) => first..=last,
        Bound::Excluded(after) => first..=after - 1,
        Bound::Unbounded => first..=u64::MAX,
    }
}

impl Locks {
    fn table(&self) -> MutexGuard<'_, Table> {
        self.table.lock().expect("a panic ends the run")
    }

    pub fn for_new_handle(&self) -> Self {
        let mut table = self.table();
        table.last_owner += 1;
        Self { owner: table.last_owner, table: self.table.clone() }
    }

    pub fn conflicts(&self, bounds: Bounds, is_exclusive: bool) -> bool {
        let (wanted, table) = (bytes(bounds), self.table());
        let overlaps = |lock: &&Lock| lock.bytes.start() <= wanted.end() && wanted.start() <= lock.bytes.end();
        table.locks.iter().filter(overlaps).any(|lock| lock.owner != self.owner && (is_exclusive || lock.is_exclusive))
    }

    pub fn try_lock(&self, bounds: Bounds, is_exclusive: bool) -> bool {
        let is_free = !self.conflicts(bounds, is_exclusive);
        self.table().locks.extend(is_free.then(|| Lock { owner: self.owner, bytes: bytes(bounds), is_exclusive }));
        is_free
    }

    pub fn lock(&self, bounds: Bounds, is_exclusive: bool) {
        always("no handle waits for an idle one", self.try_lock(bounds, is_exclusive));
    }

    pub fn release(&self, bounds: Bounds) {
        self.table().locks.retain(|lock| lock.owner != self.owner || lock.bytes != bytes(bounds));
    }

    pub fn release_all(&self) {
        self.table().locks.retain(|lock| lock.owner != self.owner);
    }
}
