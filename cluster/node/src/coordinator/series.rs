//! Reserves the series of stamps that this process may use (`versioning/hybrid_clock.rs`), so that no later one repeats a stamp.
//! `system/0/series` holds the first series that is free.

use std::ops::Range;

use engine::Db;
use stormglass_world::{AnyClusterWorld, World, probe};

use super::Coordinator;
use crate::replica::{store_system_record, system_key};

const NAME: &[u8] = b"series";

/// How many are reserved at a time. A clock that is set back takes one.
const RESERVED: u64 = 4;

/// The series of a new process. They are random if the disk has no record or cannot store one, because the node must still coordinate.
pub(crate) async fn reserve_series(world: &AnyClusterWorld, db: &Db) -> Range<u64> {
    let random = world.rng("series of stamps").next_u64() >> 32;
    let record = db.get(&system_key(NAME)).await.ok().flatten();
    let first = record.and_then(|record| record.value[..].try_into().ok()).map_or(random, u64::from_be_bytes);
    let is_stored = store_system_record(db, NAME, &(first + RESERVED).to_be_bytes()).await.is_ok();
    let first = if is_stored { first } else { random };
    first..first + RESERVED
}

/// Makes the next series random, because the original of a copy may have used those that follow its record.
pub(crate) async fn forget_series(db: &Db) {
    let _ = store_system_record(db, NAME, b"").await;
}

impl Coordinator {
    /// Reserves further series if few are left.
    pub(crate) async fn replenish_series(&self) {
        let lock = || self.clock.lock();
        let series = lock().series();
        let end = series.start + RESERVED;
        if end > series.end && store_system_record(self.replica.db(), NAME, &end.to_be_bytes()).await.is_ok() {
            probe("coordinator: further series of stamps are reserved");
            lock().extend_series(end);
        }
    }
}
