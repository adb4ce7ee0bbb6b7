//! Bootstraps a cluster from the configuration file that its nodes share.
//!
//! ```text
//!   n1 ── probe ──▶ n2, n3        n2: no cluster, disk 7     n3: no cluster, disk 9     all are reachable and empty
//!   n1 bootstraps { n1 n2 n3 } ◀── probe ── n2        n1: cluster 51, members { n1 n2 n3 } ──▶ n2 starts from the same state
//! ```
//!
//! Only the node with the lowest id bootstraps, so one file cannot produce two clusters. An empty node whose peers belong to a cluster
//! may have lost its disk. It does not bootstrap, but waits to be readmitted or added.

use std::collections::BTreeMap;

use bytes::Bytes;
use tokio::sync::oneshot;

use super::{Participant, Stopped};
use crate::config::is_wildcard;
use crate::message::{Header, Message};
use crate::metadata::command::Response;
use crate::metadata::group::begin;
use crate::metadata::records::{Answer, Founding, Member, Stranger};
use crate::metadata::store::Identity;
use crate::outcome::ErrorCode;
use crate::raft::Machine;
use crate::wire::{self, GroupMessage, SPEAK_VERSION};
use crate::world::{ClusterWorld, Network, NodeId, Peer};

/// The bootstrap settings from a configuration file.
#[derive(Debug, Clone)]
pub(crate) struct NodesOfFile {
    /// Each node's listen address.
    pub(crate) addresses: BTreeMap<NodeId, String>,
    /// The zone of each node that has one.
    pub(crate) zones: BTreeMap<NodeId, String>,
    pub(crate) replication: usize,
    pub(crate) partitions: u32,
}

/// Bootstrap state of a node that has a configuration file but no cluster yet.
#[derive(Debug)]
pub(super) struct ByFile {
    file: NodesOfFile,
    /// The identities that the other nodes reported.
    others: BTreeMap<NodeId, Stranger>,
}

/// The bootstrap decision.
#[derive(Debug, PartialEq, Eq)]
enum Step {
    Found(BTreeMap<NodeId, Member>),
    /// With a human-readable reason.
    Wait(String),
}

impl ByFile {
    pub(super) fn new(file: NodesOfFile) -> Self {
        Self { file, others: BTreeMap::new() }
    }

    fn decide(&self, own: NodeId, disk: u64) -> Step {
        let others = || self.file.addresses.keys().filter(|node| **node != own);
        let in_cluster = others().find(|node| self.others.get(node).is_some_and(|other| other.cluster != 0));
        if let Some(other) = in_cluster {
            let address = &self.file.addresses[&own];
            return Step::Wait(format!(
                "{other} belongs to a cluster, but {own} does not. A former member is readmitted within \
                     seconds; after permanent quorum loss, first run `stormglass cluster recover` on {other}. To \
                     add a new node, run `stormglass cluster add {own} {address}`"
            ));
        }
        let silent: Vec<String> =
            others().filter(|node| !self.others.contains_key(node)).map(ToString::to_string).collect();
        if !silent.is_empty() {
            return Step::Wait(format!(
                "no response yet from {}: the cluster bootstraps once all nodes in the configuration file are \
                     up; to start with fewer, run `stormglass cluster init`",
                silent.join(" and ")
            ));
        }
        let first = self.file.addresses.keys().next().copied().unwrap_or(own);
        if first != own {
            return Step::Wait(format!("{first} is about to bootstrap the cluster"));
        }
        let member = |(node, address): (&NodeId, &String)| {
            let (disk, speaks) =
                self.others.get(node).map_or((disk, SPEAK_VERSION), |other| (other.disk, other.speaks));
            let zone = self.file.zones.get(node).cloned().unwrap_or_default();
            // Other machines cannot reach a wildcard. The peers report the address that their files have instead.
            let is_unknown = is_wildcard(address) && !self.file.addresses.values().all(|other| is_wildcard(other));
            let address = if is_unknown { String::new() } else { address.clone() };
            (*node, Member { address, disk, speaks, zone, ..Member::default() })
        };
        Step::Found(self.file.addresses.iter().map(member).collect())
    }
}

impl<W: ClusterWorld> Participant<W> {
    /// Handles a pending bootstrap request.
    pub(super) async fn found(&mut self) -> Result<(), Stopped> {
        let Some((founding, reply)) = self.founding.take() else { return Ok(()) };
        while self.writing.is_some() {
            self.written().await?;
        }
        let own = founding.members.get(&self.node).map(|member| member.disk);
        let refused = match self.identity.cluster {
            0 if own == Some(self.identity.disk) => None,
            0 => Some(Response::rejected(
                ErrorCode::Conflict,
                format!("the disk id of {} does not match the bootstrap request; run the command again", self.node),
            )),
            // Another bootstrap member is already leader and reached this node first. It will send the initial state.
            cluster if cluster == founding.cluster => Some(Response::Done(Answer::Founded)),
            cluster => Some(Response::rejected(
                ErrorCode::AlreadyExists,
                format!("{} already belongs to cluster {cluster:016x}", self.node),
            )),
        };
        if let Some(refused) = refused {
            let _ = reply.send(refused);
            return Ok(());
        }
        match begin(self.node, &founding) {
            Ok((identity, is_new, stored, (metadata, applied))) => {
                self.machine = Machine::new(self.node, self.settings, stored);
                (self.identity, self.is_new, self.applied) = (identity, is_new, applied);
                self.metadata = metadata;
                self.meet_members();
                self.keep_founding().await?;
                self.tell_of_founding();
                self.awaiting_view.push(reply);
            }
            Err(error) => drop(reply.send(Response::rejected(ErrorCode::InvalidRequest, error.to_string()))),
        }
        Ok(())
    }

    /// What a node without a cluster waits for, if it has a file or was restored.
    pub(in crate::metadata) fn waits_for(&self) -> Option<String> {
        if self.restored.is_some() {
            return self.restored_waits_for();
        }
        let by_file = self.by_file.as_ref().filter(|_| self.identity.cluster == 0)?;
        match by_file.decide(self.node, self.identity.disk) {
            Step::Wait(reason) => Some(reason),
            Step::Found(_) => None,
        }
    }

    /// Probes the other nodes in the file, and bootstraps the cluster if this node is responsible.
    pub(super) fn found_by_file(&mut self) {
        if self.identity.cluster != 0 {
            self.by_file = None;
        }
        let Some(by_file) = &self.by_file else { return };
        let ask = GroupMessage {
            cluster: 0,
            from_disk: self.identity.disk,
            to_disk: 0,
            term: 0,
            address: by_file.file.addresses[&self.node].clone(),
            follows: 0,
            said: None,
        };
        let frame = Message::Raft(Box::new(ask), Default::default()).encode(Header::default());
        for node in by_file.file.addresses.keys().filter(|node| **node != self.node) {
            self.world.network().send(Peer::Node(*node), frame.clone());
        }
        if let Step::Found(members) = by_file.decide(self.node, self.identity.disk) {
            let NodesOfFile { replication, partitions, .. } = by_file.file;
            let cluster = self.rng.next_u64().max(1);
            self.begin_founding(Founding { cluster, members, replication, partitions });
        }
    }

    /// Handles the identity of another node in the file, and its bootstrap record if it has just bootstrapped.
    pub(super) fn meet_of_file(&mut self, from: NodeId, stranger: Stranger, founding: &Bytes) {
        let Some(by_file) = self.by_file.as_mut().filter(|by_file| by_file.file.addresses.contains_key(&from)) else {
            return;
        };
        by_file.others.insert(from, stranger);
        if let Ok(founding) = serde_json::from_slice::<Founding>(founding)
            && founding.members.get(&self.node).is_some_and(|member| member.disk == self.identity.disk)
        {
            self.begin_founding(founding);
        }
    }

    /// Sends the bootstrap record to the other nodes at once, so that they do not reject this node's next messages.
    pub(super) fn tell_of_founding(&self) {
        let is_founder = self.members.keys().next() == Some(&self.node) && !self.founded.is_empty();
        let Identity { cluster, disk } = self.identity;
        let stranger =
            wire::Stranger { cluster, disk, speaks: SPEAK_VERSION, founding: self.founded.clone(), restored: None };
        let frame = Message::Identity(stranger, Default::default()).encode(Header::default());
        for node in self.members.keys().filter(|node| is_founder && **node != self.node) {
            self.world.network().send(Peer::Node(*node), frame.clone());
        }
    }

    fn begin_founding(&mut self, founding: Founding) {
        self.founded = serde_json::to_vec(&founding).expect("a bootstrap record serializes to JSON").into();
        // No caller waits for an automatic bootstrap.
        self.founding = Some((founding, oneshot::channel().0));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn by_file(others: &[(u16, u64)]) -> ByFile {
        let addresses = (1..=3).map(|node| (NodeId(node), format!("h{node}:1"))).collect();
        let mut by_file = ByFile::new(NodesOfFile { addresses, zones: BTreeMap::new(), replication: 3, partitions: 8 });
        for (node, cluster) in others {
            let stranger = Stranger { cluster: *cluster, disk: u64::from(*node) * 10, speaks: 1 };
            by_file.others.insert(NodeId(*node), stranger);
        }
        by_file
    }

    #[track_caller]
    fn waits(by_file: &ByFile, node: u16, reason: &str) {
        let step = by_file.decide(NodeId(node), 10);
        assert!(matches!(&step, Step::Wait(why) if why.contains(reason)), "{step:?}");
    }

    #[test]
    fn the_first_node_bootstraps_once_all_others_are_up_and_in_no_cluster() {
        let Step::Found(members) = by_file(&[(2, 0), (3, 0)]).decide(NodeId(1), 10) else {
            panic!("expected a bootstrap")
        };
        assert_eq!(members.values().map(|member| member.disk).collect::<Vec<_>>(), [10, 20, 30]);
        waits(&by_file(&[(1, 0), (3, 0)]), 2, "n1 is about to bootstrap");
        waits(&by_file(&[(3, 0)]), 1, "no response yet from n2");
    }

    #[test]
    fn the_wildcard_that_the_founder_listens_on_is_not_recorded() {
        let mut by_file = by_file(&[(2, 0), (3, 0)]);
        by_file.file.addresses.insert(NodeId(1), "0.0.0.0:1".to_string());
        let Step::Found(members) = by_file.decide(NodeId(1), 10) else { panic!("expected a bootstrap") };
        assert_eq!(members.values().map(|member| &member.address).collect::<Vec<_>>(), ["", "h2:1", "h3:1"]);
    }

    #[test]
    fn an_empty_node_does_not_bootstrap_beside_cluster_members() {
        waits(&by_file(&[(2, 5), (3, 0)]), 1, "n2 belongs to a cluster, but n1 does not");
        waits(&by_file(&[(2, 5)]), 1, "cluster add n1 h1:1");
    }
}
