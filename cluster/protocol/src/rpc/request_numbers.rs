//! Numbers the linearizable writes of a coordinator or of a client, and knows which of them are unanswered (see `versioning/receipts.rs`).
//!
//! The floor is kept for each key. One floor for the node would let a single slow request fill every hot row with receipts.

use std::collections::BTreeSet;
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use stormglass_model::versioning::RequestId;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

/// Set in the origins of clients.
const OF_CLIENT: u64 = 1;

#[derive(Debug)]
pub struct RequestNumbers {
    origin: u64,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    last: u64,
    /// Key hashes with numbers. Keys that share a hash only lower each other's floor.
    unanswered: BTreeSet<(u64, u64)>,
}

/// A write that is being coordinated. Once it is dropped, later writes of its key void all its attempts.
#[derive(Debug)]
pub struct Numbered {
    numbers: Arc<RequestNumbers>,
    key_hash: u64,
    /// Of its first attempt.
    pub id: RequestId,
}

impl RequestNumbers {
    /// `origin` must be random, so that each start has its own.
    pub fn of_coordinator(origin: u64) -> Self {
        Self { origin: origin & !OF_CLIENT, state: Mutex::default() }
    }

    pub fn of_client(origin: u64) -> Self {
        Self { origin, state: Mutex::default() }
    }

    /// The id under which a row records a client's write. A client can thus void no write of a coordinator or of another principal.
    pub fn adopt(id: RequestId, principal: &str) -> RequestId {
        RequestId { origin: xxh3_64_with_seed(principal.as_bytes(), id.origin) | OF_CLIENT, ..id }
    }

    pub fn next(self: &Arc<Self>, key: &[u8], deadline: u64) -> Numbered {
        let key_hash = xxh3_64(key);
        let mut state = self.lock();
        state.last += 1;
        let number = state.last;
        state.unanswered.insert((key_hash, number));
        let floor = state.unanswered.range((key_hash, 0)..).next().map_or(number, |(_, lowest)| *lowest);
        let id = RequestId { origin: self.origin, number, attempt: 0, floor, deadline };
        Numbered { numbers: self.clone(), key_hash, id }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl Drop for Numbered {
    fn drop(&mut self) {
        self.numbers.lock().unanswered.remove(&(self.key_hash, self.id.number));
    }
}

/// A number that no earlier node or pool has had. A world's random streams repeat for as long as its process runs.
pub fn new_origin(world: &impl stormglass_world::World) -> u64 {
    use stormglass_world::Clock;
    world.rng("origin").fork(&format!("{:?}", world.clock().now())).next_u64()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_floor_is_the_lowest_unanswered_write_of_the_same_key() {
        let numbers = Arc::new(RequestNumbers::of_coordinator(7));
        let [first, other, second] = [b"a", b"b", b"a"].map(|key| numbers.next(key, 0));
        assert_eq!([first.id.floor, other.id.floor, second.id.floor], [1, 2, 1]);
        drop(first);
        assert_eq!(numbers.next(b"a", 0).id.floor, 3);
    }
}
