//! The guarded time of a running node (`versioning/guarded_clock.rs`), shared by its replica and coordinators.
//!
//! The time reached is stored (`system/0/time`), so that a restart with an earlier wall clock does not put the node behind its own rows.

use std::time::Duration;

use engine::Db;
use parking_lot::Mutex;
use stormglass_world::{AnyClusterWorld, Clock, Instant, WallTime, World};

use super::system_key;
use crate::versioning::{GuardedClock, HOLD, Readings};

const NAME: &[u8] = b"time";

/// See the module.
#[derive(Debug)]
pub(crate) struct NodeTime(Mutex<GuardedClock>);

impl NodeTime {
    /// Starts at the wall clock if there is no readable record.
    pub(crate) async fn load(world: &AnyClusterWorld, db: &Db, max_clock_offset: Duration) -> Self {
        let stored = db.get(&system_key(NAME)).await.ok().flatten();
        let reached = stored.and_then(|stored| stored.value[..].try_into().ok()).map_or(0, u64::from_be_bytes);
        let is_hasty = world.buggify().fires_one_in(2, "a clock jump is believed after a few seconds");
        let limits = (max_clock_offset, if is_hasty { HOLD / 100 } else { HOLD });
        let clock = world.clock();
        Self(Mutex::new(GuardedClock::new(clock.now(), clock.wall(), WallTime { micros: reached }, limits)))
    }

    pub(crate) async fn store(&self, db: &Db, clock: &impl Clock) -> Result<(), engine::Error> {
        db.put(system_key(NAME), self.read(clock).guarded.micros.to_be_bytes().to_vec()).await.map(drop)
    }

    pub(crate) fn read(&self, clock: &impl Clock) -> Readings {
        self.with(clock, |_, _, readings| readings)
    }

    /// Calls `function` with the guard, the monotonic time and both readings.
    pub(crate) fn with<T>(
        &self,
        clock: &impl Clock,
        function: impl FnOnce(&mut GuardedClock, Instant, Readings) -> T,
    ) -> T {
        let mut guard = self.0.lock();
        // Read under the lock, so that the guard sees the readings of all threads in order.
        let (now, wall) = (clock.now(), clock.wall());
        let guarded = guard.read(now, wall);
        function(&mut guard, now, Readings { wall, guarded })
    }

    /// How far the wall clock is ahead of the guarded time; 0 unless a jump is being ignored.
    pub(crate) fn ignored_micros(&self, clock: &impl Clock) -> i64 {
        self.with(clock, |guard, _, _| guard.lead().map_or(0, i64::saturating_neg))
    }
}
