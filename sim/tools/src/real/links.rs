//! Tracks overlapping faults on the links between nodes and clients, and applies their combined effect to the proxy.
//!
//! ```text
//!   the plan's latency   ─────────────────────────
//!   n1 | n2 n3 cut            ├───────┤
//!   n1 -> n2 slow                 ├──────────┤        each directed link combines all its active faults
//! ```
//!
//! Only the median of a latency is used: bytes on a connection are ordered, so frames cannot overtake each other.

use std::collections::BTreeSet;
use std::time::Duration;

use cluster::world::real::{Link, Proxy};
use cluster::world::{NodeId, Peer};
use parking_lot::{Mutex, MutexGuard};

use crate::run::sessions::client_id;
use crate::scenario::{Latency, Member, Scenario};

/// A directed link: (sender, receiver).
pub(super) type Way = (Peer, Peer);

/// A fault on a link.
#[derive(Debug, Clone, Copy)]
pub(super) enum Change {
    /// Nothing passes.
    Cut,
    /// A fixed latency.
    Delay(Duration),
    /// A bandwidth limit.
    BytesPerSecond(u64),
}

/// The proxy and the active link faults.
#[derive(Debug, Default)]
pub(super) struct Links {
    proxy: Proxy,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    /// In the order in which they began. The plan's own latencies come first and last until healing.
    changes: Vec<(u64, Vec<Way>, Change)>,
    next: u64,
}

impl Links {
    pub(super) fn proxy(&self) -> &Proxy {
        &self.proxy
    }

    /// Applies the plan's latencies. By default, links between clients and nodes have none.
    pub(super) fn begin_plan(&self, plan: &Scenario) {
        self.begin(between_nodes(plan), Change::Delay(median(plan.network.latency)));
        for link in &plan.network.links {
            let Some(latency) = link.latency else { continue };
            self.begin(ways(&link.from, &link.to), Change::Delay(median(latency)));
        }
    }

    /// Activates a fault and returns its id.
    pub(super) fn begin(&self, ways: Vec<Way>, change: Change) -> u64 {
        let mut state = self.lock();
        let number = state.next;
        state.next += 1;
        state.changes.push((number, ways.clone(), change));
        self.apply(&state, ways);
        number
    }

    /// Ends one fault, leaving the others active.
    pub(super) fn end(&self, number: u64) {
        let mut state = self.lock();
        if let Some(place) = state.changes.iter().position(|(other, ..)| *other == number) {
            let (_, ways, _) = state.changes.remove(place);
            self.apply(&state, ways);
        }
    }

    /// Removes all faults and base latencies.
    pub(super) fn heal(&self) {
        *self.lock() = State::default();
        self.proxy.heal();
    }

    fn apply(&self, state: &State, ways: Vec<Way>) {
        for way in ways.into_iter().collect::<BTreeSet<_>>() {
            self.proxy.set(way.0, way.1, state.link(way));
        }
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }
}

impl State {
    fn link(&self, way: Way) -> Link {
        let mut link = Link::default();
        for (_, _, change) in self.changes.iter().filter(|(_, ways, _)| ways.contains(&way)) {
            match change {
                Change::Cut => link.is_cut = true,
                Change::Delay(delay) => link.delay = *delay,
                Change::BytesPerSecond(bytes) => link.bytes_per_second = Some(*bytes),
            }
        }
        link
    }
}

pub(super) fn median(latency: Latency) -> Duration {
    Duration::from_micros(latency.median_micros)
}

/// From each node to each other node.
pub(super) fn between_nodes(plan: &Scenario) -> Vec<Way> {
    let nodes: Vec<Member> = plan.cluster.nodes().map(Member::Node).collect();
    ways(&nodes, &nodes)
}

/// All links from a member of `from` to a member of `to`.
pub(super) fn ways(from: &[Member], to: &[Member]) -> Vec<Way> {
    let all = from.iter().flat_map(|from| to.iter().map(|to| (peer(*from), peer(*to))));
    all.filter(|(from, to)| from != to).collect()
}

/// Between members of different groups, in both directions.
pub(super) fn across(groups: &[Vec<Member>]) -> Vec<Way> {
    let pairs = groups.iter().enumerate().flat_map(|(place, group)| {
        let others = groups.iter().enumerate().filter(move |(other, _)| *other != place);
        others.flat_map(move |(_, other)| ways(group, other))
    });
    pairs.collect()
}

/// Between a node and all other nodes, in both directions.
pub(super) fn around(node: NodeId, plan: &Scenario) -> Vec<Way> {
    let others = plan.cluster.nodes().filter(|other| *other != node).map(Member::Node).collect();
    across(&[vec![Member::Node(node)], others])
}

fn peer(member: Member) -> Peer {
    match member {
        Member::Node(node) => Peer::Node(node),
        Member::Client(number) => Peer::Client(client_id(number)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overlapping_changes_end_one_by_one() {
        let (links, way) = (Links::default(), (Peer::Node(NodeId(1)), Peer::Node(NodeId(2))));
        let cut = links.begin(vec![way], Change::Cut);
        let slow = links.begin(vec![way], Change::Delay(Duration::from_secs(1)));
        links.end(cut);
        assert_eq!(links.proxy().link(way.0, way.1), Link { delay: Duration::from_secs(1), ..Link::default() });
        links.end(slow);
        assert_eq!(links.proxy().link(way.0, way.1), Link::default());
    }

    #[test]
    fn a_partition_cuts_both_directions_between_different_groups_only() {
        let node = |number| Member::Node(NodeId(number));
        let cut = across(&[vec![node(1), node(2)], vec![node(3)]]);
        assert_eq!(cut.len(), 4);
        assert!(cut.iter().all(|(from, to)| (*from == Peer::Node(NodeId(3))) != (*to == Peer::Node(NodeId(3)))));
    }
}
