//! Overlapping changes to link settings. Ending one change leaves the others in effect.
//!
//! ```text
//!   plan's links        ─────────────────────────────────────────────
//!   loss 30%                 ├───────────┤
//!   n1 -> n2 slow                  ├───────────────┤
//!   effective           plan │ loss │ both │ slow  │ plan            always: the plan, then each change in order
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use parking_lot::Mutex;
use stormglass_runtime::{Latency, LinkSettings, Simulator};
use stormglass_world::Peer;

/// Link setting overrides; `None` keeps the current value.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Change {
    pub(super) latency: Option<Latency>,
    pub(super) loss_ppm: Option<u32>,
    pub(super) duplicate_ppm: Option<u32>,
}

/// The links that a change applies to.
#[derive(Debug, Clone)]
pub(super) enum Scope {
    /// Everywhere.
    Network,
    /// From each peer in the first list to each in the second.
    Links(Vec<Peer>, Vec<Peer>),
}

/// The active changes. Clones share state.
#[derive(Debug, Clone)]
pub struct LinkChanges {
    state: Arc<Mutex<State>>,
}

#[derive(Debug)]
struct State {
    /// The network without any change.
    default: LinkSettings,
    own: BTreeMap<(Peer, Peer), LinkSettings>,
    /// In the order in which they began.
    changes: Vec<(u64, Scope, Change)>,
    next: u64,
}

impl LinkChanges {
    /// `own` has the links whose settings differ from the network's default.
    pub fn new(simulator: &Simulator, own: BTreeMap<(Peer, Peer), LinkSettings>) -> Self {
        let default = simulator.network().default_link();
        let state = State { default, own, changes: Vec::new(), next: 0 };
        Self { state: Arc::new(Mutex::new(state)) }
    }

    /// Applies a change and returns its id.
    pub(super) fn begin(&self, simulator: &Simulator, scope: Scope, change: Change) -> u64 {
        let mut state = self.state.lock();
        let number = state.next;
        state.next += 1;
        state.changes.push((number, scope, change));
        state.apply(simulator);
        number
    }

    /// Ends a change; returns how many frames were sent over the links that it named.
    pub(super) fn end(&self, simulator: &Simulator, number: u64) -> u64 {
        let mut state = self.state.lock();
        let Some(place) = state.changes.iter().position(|(other, ..)| *other == number) else { return 0 };
        let (_, scope, _) = state.changes.remove(place);
        let network = simulator.network();
        let met = ways(&scope).into_iter().map(|(from, to)| network.clear_link(from, to)).sum();
        state.apply(simulator);
        met
    }
}

impl State {
    /// Recomputes every link's settings from the plan and the active changes.
    fn apply(&self, simulator: &Simulator) {
        let network = simulator.network();
        network.set_default_link(self.settings(None));
        let named = self.changes.iter().flat_map(|(_, scope, _)| ways(scope));
        let links: BTreeSet<(Peer, Peer)> = self.own.keys().copied().chain(named).collect();
        for (from, to) in links {
            network.set_link(from, to, self.settings(Some((from, to))));
        }
    }

    fn settings(&self, way: Option<(Peer, Peer)>) -> LinkSettings {
        let own = way.and_then(|way| self.own.get(&way).copied());
        let mut settings = own.unwrap_or(self.default);
        for (_, scope, change) in &self.changes {
            let holds = match (scope, way) {
                (Scope::Network, _) => true,
                (Scope::Links(..), None) => false,
                (Scope::Links(from, to), Some((one, other))) => from.contains(&one) && to.contains(&other),
            };
            if holds {
                settings.latency = change.latency.unwrap_or(settings.latency);
                settings.loss_ppm = change.loss_ppm.unwrap_or(settings.loss_ppm);
                settings.duplicate_ppm = change.duplicate_ppm.unwrap_or(settings.duplicate_ppm);
            }
        }
        settings
    }
}

fn ways(scope: &Scope) -> Vec<(Peer, Peer)> {
    match scope {
        Scope::Network => Vec::new(),
        Scope::Links(from, to) => from.iter().flat_map(|from| to.iter().map(|to| (*from, *to))).collect(),
    }
}

#[cfg(test)]
mod tests {
    use stormglass_runtime::run_sealed;
    use stormglass_world::NodeId;

    use super::*;

    #[test]
    fn overlapping_changes_end_one_by_one_and_leave_the_network_as_it_was() {
        run_sealed(1, async |simulator: Simulator| {
            let network = simulator.network();
            let before = network.default_link();
            let changes = LinkChanges::new(&simulator, BTreeMap::new());
            let loss = |ppm| Change { loss_ppm: Some(ppm), ..Change::default() };
            let first = changes.begin(&simulator, Scope::Network, loss(1_000_000));
            let second = changes.begin(&simulator, Scope::Network, loss(5));
            let (n1, n2) = (Peer::Node(NodeId(1)), Peer::Node(NodeId(2)));
            let third = changes.begin(&simulator, Scope::Links(vec![n1], vec![n2]), loss(7));
            assert_eq!(network.default_link().loss_ppm, 5);
            changes.end(&simulator, first);
            assert_eq!(network.default_link().loss_ppm, 5);
            changes.end(&simulator, second);
            assert_eq!(network.default_link(), before);
            let way = network.set_link(n1, n2, before).unwrap();
            assert_eq!(way.loss_ppm, 7, "the link's own change is still active");
            changes.end(&simulator, third);
            assert_eq!(network.set_link(n1, n2, before), None, "no change remains");
        });
    }
}
