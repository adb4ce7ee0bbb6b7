//! Startup of a node restored from a backup. It probes its peers to learn whether the whole cluster was restored or is still running.
//!
//! ```text
//!   n1, of cluster 51, entry 90 ── probe ──▶ n2: restored, entry 97      n3: restored, entry 95
//!                               all were restored: n2 is the most recent and forms cluster 87, which follows 51, in a new epoch
//!
//!   n1, of cluster 51, entry 90 ── probe ──▶ n2: cluster 51, not restored
//!                               cluster 51 is live: it readmits n1 with a new disk, which is rebuilt before it serves reads
//! ```
//!
//! Nodes are backed up one after another, so their logs may conflict in ways that Raft rules out: a node forgets entries that it
//! acknowledged, and an index could be committed twice. A restored node therefore discards its log and takes a new disk id, so its
//! old vote does not count. It serves no reads or writes until it belongs to a cluster again.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_metadata::{Member, Metadata, PeerIdentity, RestoredDisk};
use stormglass_model::outcome::{Error, ErrorCode};
use stormglass_protocol::wire::{self, SPEAK_VERSION};
use stormglass_world::{Instant, NodeId};

use super::local::Local;
use crate::store::RestoreMark;

/// Half of the GC grace period: backups of single nodes that are further apart can bring deleted keys back.
const APART_MICROS_MAX: u64 = 30 * 60 * 1_000_000;

/// How long a restored node waits before forming a cluster, in case live members unknown to its backup contact it.
const LISTENING: Duration = Duration::from_secs(2);

/// How long a probe response stays valid.
const FRESH: Duration = Duration::from_secs(1);

/// A restored node's progress. The node with the highest applied index forms the cluster.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Progress {
    /// The applied index of its metadata.
    applied: u64,
    /// Whether its disk held all its replicas at backup time.
    is_filled: bool,
    /// The id of its cluster backup; 0 for the backup of a single directory.
    backup: u64,
    /// The placement epoch of its metadata; 0 if that is unknown.
    epoch: u64,
    /// When its backup was made, in microseconds since 1970; 0 if that is unknown.
    taken_micros: u64,
}

impl Progress {
    /// Whether rows may be missing between the two, or their transactions be split. Without a manifest, only a move or time shows that.
    fn is_of_other_backup(&self, other: &Self) -> bool {
        let is_known = self.epoch != 0 && other.epoch != 0;
        let (earlier, later) = (self.taken_micros.min(other.taken_micros), self.taken_micros.max(other.taken_micros));
        let are_apart = self.epoch != other.epoch || (earlier != 0 && later - earlier > APART_MICROS_MAX);
        is_known && (self.backup != other.backup || (self.backup == 0 && are_apart))
    }
}

/// Another member's latest probe response.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Other {
    peer: PeerIdentity,
    /// `None` when it was not restored.
    progress: Option<Progress>,
}

/// State of a restored node that has not rejoined a cluster yet.
#[derive(Debug)]
pub(super) struct Restored {
    /// The cluster id at backup time.
    cluster: u64,
    progress: Progress,
    others: BTreeMap<NodeId, (Instant, Other)>,
    /// A live cluster member that was not restored. While one is known, this node must not form a cluster.
    living: Option<NodeId>,
}

/// The restored node's decision.
#[derive(Debug, PartialEq, Eq)]
enum Step {
    Restart,
    /// With a human-readable reason.
    Wait(String),
}

impl Restored {
    pub(super) fn new(
        node: NodeId,
        RestoreMark { disk, backup, taken_micros }: RestoreMark,
        metadata: &Metadata,
        applied: u64,
    ) -> Self {
        let is_own = metadata.members().get(&node).is_some_and(|member| member.disk == disk);
        let is_filled = is_own && metadata.placement().is_some_and(|placement| !placement.is_filling(node, disk));
        let progress =
            Progress { applied, is_filled, backup, taken_micros, epoch: metadata.plan().map_or(0, |plan| plan.epoch) };
        Self { cluster: metadata.cluster(), progress, others: BTreeMap::new(), living: None }
    }

    pub(super) fn to_wire(&self) -> wire::Restored {
        let Progress { applied, is_filled, backup, epoch, taken_micros } = self.progress;
        wire::Restored { applied, is_filled, backup, epoch, taken_micros }
    }

    /// Records that a member of a live cluster contacted this node.
    pub(super) fn hear_live_member(&mut self, node: NodeId) {
        self.living = Some(node);
    }

    /// Handles a probe response.
    pub(super) fn hear_identity(
        &mut self,
        node: NodeId,
        now: Instant,
        peer: PeerIdentity,
        restored: Option<wire::Restored>,
    ) {
        let progress = restored.map(|wire::Restored { applied, is_filled, backup, epoch, taken_micros }| Progress {
            applied,
            is_filled,
            backup,
            epoch,
            taken_micros,
        });
        if progress.is_none() && peer.cluster != 0 {
            self.living = Some(node);
        } else if self.living == Some(node) {
            // That node has since been restored too.
            self.living = None;
        }
        self.others.insert(node, (now, Other { peer, progress }));
    }

    /// The members that responded recently.
    fn present(&self, now: Instant) -> BTreeMap<NodeId, Other> {
        let is_fresh = |at: Instant| now.saturating_since(at) < FRESH;
        self.others.iter().filter(|(_, (at, _))| is_fresh(*at)).map(|(node, (_, other))| (*node, *other)).collect()
    }

    /// The reason why this node must not form the cluster, if there is one.
    fn successor(&self, own: NodeId, present: &BTreeMap<NodeId, Other>) -> Option<String> {
        if let Some(living) = self.living {
            return Some(format!(
                "{own} was restored from a backup, but {living} was not. Its cluster readmits {own} with a new \
                     disk within seconds; after permanent quorum loss, first run `stormglass cluster recover` on \
                     {living}"
            ));
        }
        let is_other = |other: &Other| ![0, self.cluster].contains(&other.peer.cluster);
        if let Some((other, _)) = present.iter().find(|(_, other)| is_other(other)) {
            return Some(format!(
                "{own} and {other} were restored from backups of different clusters; restore both from the \
                     same backup, or delete the data of the wrong node so that it is rebuilt from the others"
            ));
        }
        let is_mixed =
            |other: &Other| other.progress.is_some_and(|progress| progress.is_of_other_backup(&self.progress));
        if let Some((other, _)) = present.iter().find(|(_, other)| is_mixed(other)) {
            return Some(format!(
                "{own} and {other} were restored from different backups, which together may lack rows; restore all nodes \
                 with the same `--backup`, or delete the data of a node that lacks it so that it is rebuilt from the others"
            ));
        }
        // Ties go to the lowest node id.
        let rank = |node: NodeId, progress: Progress| (progress.applied, std::cmp::Reverse(node));
        let restored = present.iter().filter_map(|(node, other)| Some(rank(*node, other.progress?)));
        let (_, std::cmp::Reverse(first)) = restored.chain([rank(own, self.progress)]).max()?;
        (first != own).then(|| {
            format!(
                "{first} was restored with the latest metadata and restarts the cluster once all members are \
                     up; to start with fewer, run `stormglass cluster recover` on {first}"
            )
        })
    }

    fn decide(&self, own: NodeId, members: &BTreeMap<NodeId, Member>, now: Instant) -> Step {
        let present = self.present(now);
        let silent: Vec<String> = members
            .keys()
            .filter(|node| **node != own && !present.contains_key(node))
            .map(ToString::to_string)
            .collect();
        match self.successor(own, &present) {
            Some(reason) if self.living.is_some() || silent.is_empty() => Step::Wait(reason),
            _ if !silent.is_empty() => Step::Wait(format!(
                "{own} was restored from a backup and is waiting for {}: the cluster restarts once all members \
                     are up; to start with fewer, run `stormglass cluster recover`",
                silent.join(" and ")
            )),
            _ => Step::Restart,
        }
    }

    /// Why the node does not serve yet.
    pub(super) fn waits_for(&self, local: &Local) -> String {
        match self.decide(local.node, &local.members, local.now()) {
            Step::Wait(reason) => reason,
            Step::Restart => format!("{} was restored from a backup and is about to restart the cluster", local.node),
        }
    }

    /// Whether all members were restored, and this one has the most recent metadata.
    pub(super) fn may_restart(&self, local: &Local, started: Instant) -> bool {
        let now = local.now();
        now.saturating_since(started) >= LISTENING && self.decide(local.node, &local.members, now) == Step::Restart
    }

    /// Fails if an operator may not force this node to form a cluster with the reachable members.
    pub(super) fn check_recovery(&self, local: &Local) -> Result<(), Error> {
        let obstacle = self.successor(local.node, &self.present(local.now()));
        obstacle.map_or(Ok(()), |message| Err(Error::not_applied(ErrorCode::InvalidState, message)))
    }

    /// The reachable members that start with an empty disk.
    pub(super) fn empty_members(&self, now: Instant) -> Vec<NodeId> {
        self.present(now).into_iter().filter(|(_, other)| other.progress.is_none()).map(|(node, _)| node).collect()
    }

    /// The disks of this node and of the reachable members. The others are readmitted when they return.
    pub(super) fn disks(&self, local: &Local) -> BTreeMap<NodeId, RestoredDisk> {
        let disk = |(node, other): (NodeId, Other)| {
            let is_filled = other.progress.is_some_and(|progress| progress.is_filled);
            (node, RestoredDisk { disk: other.peer.disk, speaks: other.peer.speaks, is_filled })
        };
        let own = RestoredDisk { disk: local.identity.disk, speaks: SPEAK_VERSION, is_filled: self.progress.is_filled };
        self.present(local.now()).into_iter().map(disk).chain([(local.node, own)]).collect()
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    const NOW: Instant = Instant::from_micros(10_000_000);

    fn members(nodes: &[u16]) -> BTreeMap<NodeId, Member> {
        let member = |node: &u16| {
            (NodeId(*node), Member { address: format!("h{node}:1"), disk: 7, speaks: 1, ..Member::default() })
        };
        nodes.iter().map(member).collect()
    }

    /// A node with metadata up to index 90. Each peer is given with its cluster and its applied index if it was
    /// restored.
    fn restored(others: &[(u16, u64, Option<u64>)]) -> Restored {
        let progress = |applied| Progress { applied, is_filled: true, backup: 4, epoch: 2, taken_micros: 1 };
        let mut restored = Restored { cluster: 51, progress: progress(90), others: BTreeMap::new(), living: None };
        for (node, cluster, applied) in others {
            let peer = PeerIdentity { cluster: *cluster, disk: 9, speaks: 1 };
            let reported = applied.map(|applied| wire::Restored {
                applied,
                is_filled: true,
                backup: 4,
                epoch: 2,
                taken_micros: 1,
            });
            restored.hear_identity(NodeId(*node), NOW, peer, reported);
        }
        restored
    }

    #[track_caller]
    fn waits(restored: &Restored, own: u16, reason: &str) {
        let step = restored.decide(NodeId(own), &members(&[1, 2, 3]), NOW);
        assert_matches!(&step, Step::Wait(why) if why.contains(reason));
    }

    #[test]
    fn the_latest_metadata_restarts_the_cluster_when_all_are_restored_or_empty() {
        let restarts =
            |restored: &Restored, own| restored.decide(NodeId(own), &members(&[1, 2, 3]), NOW) == Step::Restart;
        assert!(restarts(&restored(&[(2, 51, Some(80)), (3, 51, Some(90))]), 1));
        assert!(restarts(&restored(&[(2, 51, Some(80)), (3, 0, None)]), 1));
        waits(&restored(&[(2, 51, Some(91)), (3, 51, Some(90))]), 1, "n2 was restored with the latest");
        waits(&restored(&[(1, 51, Some(90)), (3, 51, Some(90))]), 2, "n1 was restored with the latest");
    }

    #[test]
    fn nodes_of_different_backups_form_no_cluster() {
        let with_n3 = |own_backup, backup, epoch, taken_micros| {
            let mut restored = restored(&[(2, 0, None)]);
            restored.progress.backup = own_backup;
            let peer = PeerIdentity { cluster: 51, disk: 9, speaks: 1 };
            let reported = wire::Restored { applied: 80, is_filled: true, backup, epoch, taken_micros };
            restored.hear_identity(NodeId(3), NOW, peer, Some(reported));
            restored
        };
        let mixed = "n1 and n3 were restored from different backups";
        waits(&with_n3(4, 5, 2, 1), 1, mixed);
        waits(&with_n3(0, 0, 2, 2 * APART_MICROS_MAX), 1, mixed);
        waits(&with_n3(0, 0, 3, 1), 1, mixed);
        for same in [with_n3(4, 4, 3, 2 * APART_MICROS_MAX), with_n3(0, 0, 2, APART_MICROS_MAX)] {
            assert_eq!(same.decide(NodeId(1), &members(&[1, 2, 3]), NOW), Step::Restart);
        }
    }

    #[test]
    fn a_restored_node_waits_for_live_or_unreachable_members() {
        waits(&restored(&[(2, 51, None), (3, 51, Some(80))]), 1, "n2 was not");
        waits(&restored(&[(2, 51, Some(80))]), 1, "is waiting for n3");
        waits(
            &restored(&[(2, 52, Some(80)), (3, 51, Some(80))]),
            1,
            "n1 and n2 were restored from backups of different",
        );
        let mut later = restored(&[(2, 51, Some(80)), (3, 51, Some(80))]);
        later.others.insert(NodeId(3), (Instant::from_micros(0), later.others[&NodeId(3)].1));
        waits(&later, 1, "is waiting for n3");
        let mut restored_since = restored(&[(2, 51, None), (3, 51, Some(80))]);
        let peer = PeerIdentity { cluster: 51, disk: 9, speaks: 1 };
        restored_since.hear_identity(
            NodeId(2),
            NOW,
            peer,
            Some(wire::Restored { applied: 80, is_filled: true, backup: 4, epoch: 2, taken_micros: 1 }),
        );
        assert_eq!(restored_since.decide(NodeId(1), &members(&[1, 2, 3]), NOW), Step::Restart);
        // Contact from a member that is not in the backup.
        let mut alone = restored(&[]);
        alone.hear_live_member(NodeId(4));
        assert_matches!(alone.decide(NodeId(1), &members(&[1]), NOW), Step::Wait(why) if why.contains("n4 was not"));
    }
}
