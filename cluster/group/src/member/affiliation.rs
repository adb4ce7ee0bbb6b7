//! Which cluster a node without metadata belongs to: that of its rows, of its configuration, or of the members that still call it.
//!
//! ```text
//!   rows of 51, or `cluster: 51`   never bootstraps; joins only 51, or a cluster that was recovered from it
//!   called by a member of 51       does not bootstrap until it is restarted
//!   `nodes:` lists only others     bootstraps only together with one of them
//!   `nodes:` lists only itself     admits no other member until it has `cluster:`
//! ```
//!
//! Keyspace ids and epochs start again in a new cluster, which would serve old rows under new names. No I/O.

use std::collections::BTreeSet;
use std::time::Duration;

use stormglass_world::{Instant, NodeId};

/// How long a founder listens for the members of an existing cluster. It outlasts their reconnect backoff and a tick.
pub(crate) const LISTENING: Duration = Duration::from_millis(500);

/// The clusters that a node is tied to when it starts; 0 for none.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Ties {
    /// The cluster in which its rows were last served.
    pub rows: u64,
    /// The cluster that its configuration names.
    pub pinned: u64,
}

#[derive(Debug)]
pub(super) struct Affiliation {
    pub(super) ties: Ties,
    pub(super) initial_members: BTreeSet<NodeId>,
    /// The last member of a cluster that called, and its cluster.
    caller: Option<(NodeId, u64)>,
    listens_until: Instant,
}

impl Affiliation {
    pub(super) fn new(now: Instant) -> Self {
        Self { ties: Ties::default(), initial_members: BTreeSet::new(), caller: None, listens_until: now + LISTENING }
    }

    /// Notes a message from a node of `cluster`.
    pub(super) fn hear(&mut self, from: NodeId, cluster: u64) {
        if cluster != 0 {
            self.caller = Some((from, cluster));
        }
    }

    /// Whether the node may join `cluster`, which was recovered from `follows`.
    pub(super) fn admits(&self, cluster: u64, follows: u64) -> bool {
        [self.ties.rows, self.ties.pinned].iter().all(|tie| [0, cluster, follows].contains(tie))
    }

    /// The cluster that the node reports to a node of `cluster`; 0 if that may take it in.
    pub(super) fn reported_to(&self, cluster: u64, follows: u64) -> u64 {
        let tie = [self.ties.rows, self.ties.pinned].into_iter().find(|tie| ![0, cluster, follows].contains(tie));
        let called_by = self.caller.filter(|_| cluster == 0).map(|(_, cluster)| cluster);
        tie.or(called_by).unwrap_or(0)
    }

    /// Why the node must not be an initial member of the new cluster `founded`, which is 0 if it has no id yet.
    pub(super) fn forbids_bootstrap(&self, own: NodeId, founded: u64) -> Option<String> {
        let Ties { rows, pinned } = self.ties;
        let moved = format!(
            "If its address has changed and no other {own} runs, run `stormglass cluster move {own} HOST:PORT --node MEMBER_ADDRESS`"
        );
        if rows != 0 {
            return Some(format!(
                "{own} has rows of cluster {rows:016x} but no metadata, so it waits to be readmitted there. {moved}. If no member \
                 has the metadata, restore a backup; to start a new cluster, empty the data directory"
            ));
        }
        if pinned != 0 {
            return Some(format!(
                "the configuration of {own} names cluster {pinned:016x}, so it waits to be readmitted or added there. {moved}. To \
                 start a new cluster, remove the `cluster` key"
            ));
        }
        let (node, cluster) = self.caller.filter(|(_, cluster)| *cluster != founded)?;
        Some(format!(
            "{node} of cluster {cluster:016x} knows {own} as a member. {moved}. At its recorded address it is readmitted \
             within seconds; after permanent quorum loss, first run `stormglass cluster recover` on {node}. To start a new cluster, \
             stop the existing cluster and restart this node"
        ))
    }

    /// Why the node must not bootstrap with just these nodes: those of its file may have a cluster, and it has not asked them.
    pub(super) fn forbids_founders<'a>(
        &self,
        own: NodeId,
        mut founders: impl Iterator<Item = &'a NodeId>,
    ) -> Option<String> {
        let listed = self.initial_members.first()?;
        (!founders.any(|node| self.initial_members.contains(node))).then(|| {
            format!(
                "the configuration of {own} lists other initial members, such as {listed}. To join their cluster, run \
                 `stormglass cluster add {own} HOST:PORT --node MEMBER_ADDRESS`, or `cluster move` if {own} was a member. To start a new \
                 cluster without them, remove the `nodes` key"
            )
        })
    }

    /// Why `cluster` must not grow: with an empty disk, this node's file would make it bootstrap another one.
    pub(super) fn forbids_growth(&self, own: NodeId, cluster: u64) -> Option<String> {
        (self.ties.pinned == 0 && self.initial_members.iter().eq([&own])).then(|| {
            format!(
                "the configuration of {own} lists only itself, so on an empty disk it would start a second cluster; add \
                 `cluster: {cluster:016x}` to it (or set STORMGLASS_SERVE_CLUSTER), restart {own}, and repeat the command"
            )
        })
    }

    pub(super) fn listen_again(&mut self, now: Instant) {
        self.listens_until = now + LISTENING;
    }

    /// Whether the members of an existing cluster have had time to call.
    pub(super) fn has_listened(&self, now: Instant) -> bool {
        now >= self.listens_until
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OWN: NodeId = NodeId(1);

    fn at(millis: u64) -> Instant {
        Instant::from_micros(millis * 1_000)
    }

    #[test]
    fn a_tied_node_joins_only_its_cluster_or_a_successor() {
        for ties in [Ties { rows: 51, pinned: 0 }, Ties { rows: 0, pinned: 51 }] {
            let affiliation = Affiliation { ties, ..Affiliation::new(at(0)) };
            assert!(affiliation.admits(51, 0) && affiliation.admits(87, 51) && !affiliation.admits(87, 0));
            assert_eq!(
                [(51, 0), (87, 51), (87, 0), (0, 0)].map(|(to, of)| affiliation.reported_to(to, of)),
                [0, 0, 51, 51]
            );
            assert!(affiliation.forbids_bootstrap(OWN, 51).is_some());
        }
    }

    #[test]
    fn an_unlisted_node_bootstraps_only_with_a_listed_one() {
        let forbids = |listed: &[NodeId], founders: &[NodeId]| {
            let affiliation =
                Affiliation { initial_members: listed.iter().copied().collect(), ..Affiliation::new(at(0)) };
            affiliation.forbids_founders(OWN, founders.iter()).is_some()
        };
        assert!(forbids(&[NodeId(2), NodeId(3)], &[OWN, NodeId(4)]));
        assert!(!forbids(&[NodeId(2), NodeId(3)], &[OWN, NodeId(3)]));
        assert!(!forbids(&[], &[OWN]) && !forbids(&[OWN, NodeId(2)], &[OWN]));
    }

    #[test]
    fn a_call_from_a_member_prevents_a_bootstrap() {
        let mut affiliation = Affiliation::new(at(0));
        affiliation.hear(NodeId(2), 0);
        assert_eq!(affiliation.forbids_bootstrap(OWN, 0), None, "that node has no cluster either");
        assert!(!affiliation.has_listened(at(200)));

        affiliation.hear(NodeId(2), 51);
        assert!(affiliation.forbids_bootstrap(OWN, 0).is_some());
        assert_eq!(affiliation.reported_to(0, 0), 51, "the other nodes of the file wait too");
        assert_eq!(affiliation.forbids_bootstrap(OWN, 51), None, "another founder was faster");
    }
}
