//! Chooses the address at which to reach a member, when there is another candidate than the recorded one. No I/O.
//!
//! ```text
//!   n3 announces h:9 ─▶ probe n3 at the recorded h:3 ─┬─ a response as h:3   the announcer is a copy: ignore it while it runs
//!                                                     ├─ a response as h:9   one process with two addresses: h:3 works
//!                                                     ╰─ none for 3 s        use h:9, until that is silent for 10 s
//! ```
//!
//! A copy of a data directory has the member's name, cluster and disk id. Only the original's response tells them apart.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_world::{Instant, NodeId};

/// How long the recorded address must be silent before the candidate is used. It outlasts the reconnect backoff.
const CHALLENGE: Duration = Duration::from_secs(3);

/// How long a candidate in use may be silent. Two members that have both moved must overlap in trying each other's candidates.
const TRIAL: Duration = Duration::from_secs(10);

/// Where a candidate address comes from, the least reliable first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Source {
    /// This node's configuration file, or its own former address.
    File,
    /// A third member.
    Peer,
    /// A message from the member, or from a copy of it.
    Member,
}

#[derive(Debug)]
struct Candidate {
    address: String,
    source: Source,
    /// The recorded address when the candidate appeared.
    instead_of: String,
    is_used: bool,
    /// Whether another process has responded at the recorded address for as long as a challenge takes. It is then never used.
    is_copy: bool,
    first_offered: Instant,
    offered: Instant,
    /// The last response at the address in use, or when its trial began.
    responded: Instant,
    /// The address that the responding process announces.
    responds_as: String,
    /// A disk that has responded at this address before it was the member's.
    new_disk: Option<u64>,
}

/// The candidate address of each member that has one.
#[derive(Debug, Default)]
pub(super) struct Routes {
    candidates: BTreeMap<NodeId, Candidate>,
}

impl Routes {
    /// Offers an address that differs from the `recorded` one. It replaces only a candidate from a less reliable source.
    pub(super) fn offer(&mut self, node: NodeId, (address, source): (&str, Source), recorded: &str, now: Instant) {
        match self.candidates.get_mut(&node) {
            Some(known) if known.address == address => (known.offered, known.source) = (now, known.source.max(source)),
            Some(known) if known.source >= source => {}
            _ => {
                let candidate = Candidate {
                    address: address.to_string(),
                    source,
                    instead_of: recorded.to_string(),
                    is_used: false,
                    is_copy: false,
                    first_offered: now,
                    offered: now,
                    responded: now,
                    responds_as: String::new(),
                    new_disk: None,
                };
                self.candidates.insert(node, candidate);
            }
        }
    }

    /// Records the member's response at the address in use. Returns the candidate, the first time that it proves to be a copy.
    pub(super) fn hear(&mut self, node: NodeId, responds_as: String, now: Instant) -> Option<&str> {
        let known = self.candidates.get_mut(&node)?;
        let is_news = known.responds_as != responds_as;
        (known.responded, known.responds_as) = (now, responds_as);
        let is_copy = known.source == Source::Member && !known.is_used && known.responds_as != known.address;
        known.is_copy |= is_copy && now.saturating_since(known.first_offered) >= CHALLENGE;
        (is_news && is_copy).then_some(&known.address)
    }

    /// Handles a message from the process at the recorded address. Returns whether a detour to another process has ended.
    pub(super) fn return_to_recorded(&mut self, node: NodeId, now: Instant) -> bool {
        let Some(known) =
            self.candidates.get_mut(&node).filter(|known| known.is_used && known.source == Source::Member)
        else {
            return false;
        };
        known.is_used = false;
        known.responded = now;
        known.responds_as.clear();
        true
    }

    /// Whether the process that announces `address` is the one that this node's frames reach.
    pub(super) fn reaches(&self, node: NodeId, address: &str) -> bool {
        let known = self.candidates.get(&node);
        known.is_some_and(|known| known.responds_as == address || (known.is_used && known.address == address))
    }

    /// The address to use instead of the recorded one.
    pub(super) fn detour(&self, node: NodeId) -> Option<&str> {
        self.candidates.get(&node).filter(|known| known.is_used).map(|known| known.address.as_str())
    }

    /// Records a response at the address in use from another disk than the member's.
    pub(super) fn hear_new_disk(&mut self, node: NodeId, disk: u64) {
        if let Some(known) = self.candidates.get_mut(&node).filter(|known| known.is_used) {
            known.new_disk = Some(disk);
        }
    }

    /// The address to which a member had moved before it got this disk, which knows of no move.
    pub(super) fn forgotten_move(&self, node: NodeId, disk: u64) -> Option<&str> {
        let known = self.candidates.get(&node)?;
        (known.is_used && known.source > Source::File && known.new_disk == Some(disk)).then_some(&known.address)
    }

    /// The members to probe.
    pub(super) fn in_doubt(&self) -> impl Iterator<Item = NodeId> {
        self.candidates.keys().copied()
    }

    /// For each of those members, the address that is not in use.
    pub(super) fn unused(&self) -> impl Iterator<Item = (NodeId, &str)> {
        let all = self.candidates.iter();
        let all = all.map(|(node, known)| (*node, if known.is_used { &*known.instead_of } else { &*known.address }));
        all.filter(|(_, address)| !address.is_empty())
    }

    /// Forgets the candidates of members whose recorded address has changed.
    pub(super) fn keep_current<'a>(&mut self, recorded: impl Fn(NodeId) -> Option<&'a str>) {
        self.candidates.retain(|node, known| recorded(*node) == Some(&known.instead_of));
    }

    /// Forgets the file's addresses at which nothing has responded, because a wrong one cuts a member off. Returns whether there were any.
    pub(super) fn forget_guesses(&mut self, is_needless: impl Fn(NodeId) -> bool) -> bool {
        let count = self.candidates.len();
        self.candidates.retain(|node, known| {
            known.source != Source::File || (known.is_used && !known.responds_as.is_empty()) || !is_needless(*node)
        });
        self.candidates.len() < count
    }

    /// Applies the timeouts.
    pub(super) fn tick(&mut self, now: Instant) {
        self.candidates.retain(|_, known| {
            let silence = now.saturating_since(known.responded);
            if known.is_used {
                return silence < TRIAL;
            }
            if silence >= CHALLENGE && !known.is_copy {
                (known.is_used, known.responded) = (true, now);
                known.responds_as.clear();
            }
            now.saturating_since(known.offered) < CHALLENGE
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const N3: NodeId = NodeId(3);

    /// Offers h:9 once a second, with a response as `responds_as` if there is one.
    fn run(routes: &mut Routes, seconds: std::ops::Range<u64>, responds_as: Option<&str>) {
        for now in seconds.map(|second| Instant::from_micros(second * 1_000_000)) {
            routes.offer(N3, ("h:9", Source::Member), "h:3", now);
            responds_as.into_iter().for_each(|address| _ = routes.hear(N3, address.to_string(), now));
            routes.tick(now);
        }
    }

    #[test]
    fn a_process_that_has_run_beside_the_original_is_never_followed() {
        let mut routes = Routes::default();
        run(&mut routes, 0..5, Some("h:3"));
        for second in 5..60 {
            run(&mut routes, second..second + 1, None);
            assert_eq!(routes.detour(N3), None);
        }
    }

    #[test]
    fn a_member_is_followed_to_a_new_address_only_once_the_old_one_is_silent() {
        let mut routes = Routes::default();
        run(&mut routes, 58..60, Some("h:3"));
        run(&mut routes, 60..62, None);
        assert!(routes.detour(N3).is_none() && !routes.reaches(N3, "h:9"), "a copy, while the original runs");
        run(&mut routes, 62..63, None);
        run(&mut routes, 63..120, Some("h:9"));
        assert!(routes.detour(N3) == Some("h:9") && routes.reaches(N3, "h:9"));
        run(&mut routes, 120..130, None);
        assert_eq!(routes.detour(N3), None, "the recorded address gets another chance");
    }

    #[test]
    fn a_member_that_responds_at_its_recorded_address_is_heard_whatever_it_announces() {
        let mut routes = Routes::default();
        run(&mut routes, 0..60, Some("h:9"));
        assert!(routes.detour(N3).is_none() && routes.reaches(N3, "h:9"));
        routes.keep_current(|_| Some("h:9"));
        assert_eq!(routes.in_doubt().count(), 0);
    }

    #[test]
    fn a_move_is_forgotten_only_by_a_new_disk_at_the_new_address() {
        let mut routes = Routes::default();
        run(&mut routes, 0..2, None);
        routes.hear_new_disk(N3, 2);
        run(&mut routes, 2..6, None);
        assert_eq!(routes.forgotten_move(N3, 2), None, "it responded at the recorded address");
        run(&mut routes, 6..7, Some("h:3"));
        assert_eq!(routes.forgotten_move(N3, 1), None, "a paused original responds late");
        routes.hear_new_disk(N3, 3);
        assert_eq!([1, 3].map(|disk| routes.forgotten_move(N3, disk)), [None, Some("h:9")]);
    }

    #[test]
    fn a_guess_from_the_file_is_dropped_unless_the_member_responds_there() {
        for (responds, detour) in [(false, None), (true, Some("file:3"))] {
            let mut routes = Routes::default();
            let now = Instant::from_micros(0);
            for now in [now, now + CHALLENGE] {
                routes.offer(N3, ("file:3", Source::File), "h:3", now);
                routes.tick(now);
            }
            if responds {
                routes.hear(N3, "file:3".to_string(), now + CHALLENGE);
            }
            assert_eq!((routes.forget_guesses(|_| true), routes.detour(N3)), (!responds, detour));
        }
    }

    #[test]
    fn an_announcement_replaces_an_outdated_file() {
        let mut routes = Routes::default();
        let start = Instant::from_micros(0);
        routes.offer(N3, ("file:3", Source::File), "h:3", start);
        run(&mut routes, 0..4, None);
        routes.offer(N3, ("file:3", Source::File), "h:3", start);
        assert_eq!(routes.detour(N3), Some("h:9"));
    }
}
