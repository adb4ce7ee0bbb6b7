//! Waits for the metadata of a keyspace.
//! A replica cannot place the keys of a keyspace whose partitioner it does not know yet.

use std::time::Duration;

use stormglass_metadata::ring::has_partitioner;
use stormglass_world::Clock;

use super::Group;

/// Polling interval while waiting for a keyspace's metadata.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

impl Group {
    /// Whether this node can place the keys of a keyspace.
    pub fn can_place(&self, keyspace: u32) -> bool {
        let keyspaces = self.keyspaces();
        !has_partitioner(keyspace) || keyspaces.name_of(keyspace).is_some() || keyspaces.is_removed(keyspace)
    }

    /// Waits until this node can place the keyspace's keys, or until the timeout.
    pub async fn until_it_can_place(&self, keyspace: u32, clock: &impl Clock, patience: Duration) {
        let deadline = clock.now() + patience;
        while !self.can_place(keyspace) && clock.now() < deadline {
            clock.sleep_until(clock.now() + POLL_INTERVAL).await;
        }
    }
}
