//! What a member without a leader learns from the others, which it probes in turn.
//!
//! The probes also tell a node that has lost its disk that its cluster still exists (`affiliation.rs`).

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_metadata::PeerIdentity;
use stormglass_protocol::wire::PeerState;
use stormglass_world::{Instant, NodeId};

use super::contacts::Contacts;
use super::local::Local;

/// A leader that returns at once with an empty disk must be called while it still listens.
const PROBING_AFTER: Duration = Duration::from_millis(250);

/// Probes in one tick.
const PROBES_MAX: usize = 5;

/// How long a response stays valid. The largest cluster is probed once in this time.
const FRESH: Duration = Duration::from_secs(3);

#[derive(Debug, Default)]
pub(super) struct Survivors {
    /// The latest response of each member.
    states: BTreeMap<NodeId, (Instant, PeerState)>,
    probes_sent: usize,
    /// Whether this node has been removed from the cluster. The leader stops talking to it first, so only the others can say so.
    pub(super) is_removed: bool,
}

/// This member's state, for the node that probed it.
pub(super) fn own_state(local: &Local, contacts: &Contacts, prober: NodeId) -> Option<PeerState> {
    (local.applied > 0).then(|| PeerState {
        log: local.log_position(),
        applied: local.applied,
        has_leader: local.machine.status().leader.is_some() && !contacts.is_lost(local),
        lists_prober: local.members.contains_key(&prober),
    })
}

impl Survivors {
    /// `address` is the one that this node announces.
    pub(super) fn tick(&mut self, local: &Local, contacts: &Contacts, address: &str) {
        if local.machine.is_leader() || contacts.without_leader(local.now()) < PROBING_AFTER {
            *self = Self::default();
            return;
        }
        self.is_removed |=
            contacts.is_lost(local) && !local.members.is_empty() && !local.members.contains_key(&local.node);
        let others: Vec<NodeId> = local.other_members().filter(|_| !self.is_removed).collect();
        for _ in 0..others.len().min(PROBES_MAX) {
            local.probe(others[self.probes_sent % others.len()], address.to_string(), 0);
            self.probes_sent += 1;
        }
    }

    pub(super) fn hear(&mut self, local: &Local, from: NodeId, peer: PeerIdentity, state: PeerState) {
        if peer.cluster == local.identity.cluster {
            self.is_removed |= !state.lists_prober && state.applied > local.applied;
            self.states.insert(from, (local.now(), state));
        }
    }

    /// The members that responded recently.
    pub(super) fn present(&self, now: Instant) -> impl Iterator<Item = (NodeId, PeerState)> {
        let present = self.states.iter().filter(move |(_, (at, _))| now.saturating_since(*at) < FRESH);
        present.map(|(node, (_, state))| (*node, *state))
    }
}
