//! The addresses at which a node has listened, from which it decides whether it has moved.
//!
//! ```text
//!   settled at h:1 ─▶ starts at h:2, announces it ─▶ the group records h:2 ─▶ the node learns that ─▶ settled at h:2
//!                                                 └─▶ the node stops first, and starts at h:3: either h:1 or h:2 is its own
//! ```

use std::net::IpAddr;

/// How many unconfirmed moves in a row a node remembers.
const ANNOUNCED_MAX: usize = 8;

/// What a node stores about its own addresses.
#[derive(Debug, Default, Clone, PartialEq, Eq)]
pub(super) struct Listened {
    /// The listen address when the node last had no move to announce.
    pub(super) settled: String,
    /// The addresses that it has announced since, oldest first.
    pub(super) announced: Vec<String>,
}

impl Listened {
    /// Whether `listens` is to replace the recorded address. A node with none is found through its peers' files: its own listen address
    /// may be unreachable for them. A wildcard reaches only its own machine, so it replaces only another wildcard.
    pub(super) fn is_move(&self, recorded: &str, listens: &str) -> bool {
        let was_own = recorded == self.settled || self.announced.iter().any(|address| address == recorded);
        !recorded.is_empty() && was_own && recorded != listens && (is_wildcard(recorded) || !is_wildcard(listens))
    }

    /// Notes that the node announces this address. Returns whether that is new.
    pub(super) fn announce(&mut self, listens: &str) -> bool {
        if self.announced.iter().any(|address| address == listens) {
            return false;
        }
        if self.announced.len() >= ANNOUNCED_MAX {
            self.announced.remove(0);
        }
        self.announced.push(listens.to_string());
        true
    }

    /// Notes that the node listens here and has no move to announce. Returns whether that is new.
    pub(super) fn settle(&mut self, listens: &str) -> bool {
        // A node that is back at its settled address may yet learn that an announcement was recorded.
        if self.settled == listens && self.announced.last().is_none_or(|last| last != listens) {
            return false;
        }
        *self = Self { settled: listens.to_string(), announced: Vec::new() };
        true
    }
}

/// Whether `host:port` stands for all interfaces of the machine that binds it, as `0.0.0.0:7101` does.
pub fn is_wildcard(address: &str) -> bool {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']']);
    host.parse::<IpAddr>().is_ok_and(|ip| ip.is_unspecified())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(address: &str) -> Listened {
        Listened { settled: address.to_string(), announced: Vec::new() }
    }

    #[test]
    fn a_node_has_moved_only_if_the_metadata_had_its_previous_address() {
        assert!(at("h:1").is_move("h:1", "h:2"));
        assert!(!at("h:1").is_move("h:1", "h:1"));
        assert!(!at("h:1").is_move("mapped:9", "h:2"));
        assert!(!at("").is_move("", "localhost:1"));
    }

    #[test]
    fn a_wildcard_never_replaces_the_address_of_a_host() {
        assert!(!at("h:1").is_move("h:1", "0.0.0.0:1"));
        assert!(!at("h:1").is_move("h:1", "[::]:1"));
        assert!(at("0.0.0.0:1").is_move("0.0.0.0:1", "0.0.0.0:2"));
        assert!(at("0.0.0.0:1").is_move("0.0.0.0:1", "h:1"));
    }

    #[test]
    fn a_move_that_was_recorded_unnoticed_is_followed_by_the_next() {
        let mut listened = at("h:1");
        assert!(listened.announce("h:2"));
        assert!(!listened.announce("h:2"));
        assert!(listened.is_move("h:2", "h:3"));
        assert!(!listened.settle("h:1"), "the node returns before it has learned of the record");
        assert!(listened.is_move("h:2", "h:1"));
        assert!(listened.announce("h:1"));
        assert!(listened.settle("h:1"));
        assert!(!listened.is_move("h:2", "h:1"), "from now on `cluster move` decides");
    }
}
