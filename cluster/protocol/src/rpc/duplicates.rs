//! At-most-once execution of client requests, even if the network duplicates them.
//!
//! A client numbers its requests from 1 and never reuses a number (a restarted client has a new identity). For each client the node
//! keeps the highest number and a 128-bit window of the numbers seen; anything below the window is treated as a duplicate. When there
//! are too many clients, the least recently active are evicted. A duplicate from an evicted client would run again, so the limit is high.

use std::collections::BTreeMap;

use stormglass_world::ClientId;

pub const WINDOW: u64 = 128;
const CLIENTS_MAX: usize = 100_000;

#[derive(Debug, Clone, Copy)]
struct RequestWindow {
    highest: u64,
    /// Bit i: `highest - i` was seen.
    window: u128,
    /// The node's request count at this client's last request.
    heard: u64,
}

/// The deduplication window of each client.
#[derive(Debug, Default)]
pub struct Duplicates {
    clients: BTreeMap<ClientId, RequestWindow>,
    heard: u64,
}

impl Duplicates {
    /// Records a request. Returns false for a duplicate.
    pub fn is_first(&mut self, client: ClientId, request: u64) -> bool {
        self.heard += 1;
        if self.clients.len() >= CLIENTS_MAX && !self.clients.contains_key(&client) {
            self.forget_silent();
        }
        let unseen = RequestWindow { highest: 0, window: 0, heard: 0 };
        let seen = self.clients.entry(client).or_insert(unseen);
        seen.heard = self.heard;
        if request > seen.highest {
            let ahead = request - seen.highest;
            seen.window = if ahead >= WINDOW { 0 } else { seen.window << ahead };
            seen.highest = request;
        }
        let behind = seen.highest - request;
        if behind >= WINDOW || seen.window & (1 << behind) != 0 {
            return false;
        }
        seen.window |= 1 << behind;
        true
    }

    /// Evicts the least recently active half of the clients.
    fn forget_silent(&mut self) {
        let mut heard: Vec<u64> = self.clients.values().map(|seen| seen.heard).collect();
        heard.sort_unstable();
        let median = heard[heard.len() / 2];
        self.clients.retain(|_, seen| seen.heard > median);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_number_runs_once_in_any_order() {
        let mut duplicates = Duplicates::default();
        for request in [1, 3, 2, 100, 50, 200] {
            assert!(duplicates.is_first(ClientId(1), request), "the first copy of {request}");
            assert!(!duplicates.is_first(ClientId(1), request), "the second copy of {request}");
        }
        assert!(duplicates.is_first(ClientId(2), 1), "clients are tracked separately");
    }

    #[test]
    fn a_number_below_the_window_is_treated_as_a_duplicate() {
        let mut duplicates = Duplicates::default();
        assert!(duplicates.is_first(ClientId(1), 1_000));
        assert!(!duplicates.is_first(ClientId(1), 1_000 - WINDOW));
        assert!(duplicates.is_first(ClientId(1), 1_000 - WINDOW + 1));
    }

    #[test]
    fn memory_is_bounded_and_the_recent_are_kept() {
        let mut duplicates = Duplicates::default();
        for client in 0..CLIENTS_MAX as u64 + 10 {
            assert!(duplicates.is_first(ClientId(client), 1));
        }
        assert!(duplicates.clients.len() <= CLIENTS_MAX);
        assert!(!duplicates.is_first(ClientId(CLIENTS_MAX as u64 - 1), 1));
    }
}
