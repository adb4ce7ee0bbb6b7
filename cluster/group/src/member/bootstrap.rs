//! Bootstraps a cluster from the configuration file that its nodes share.
//!
//! ```text
//!   n1 ── probe ──▶ n2, n3        n2: no cluster, disk 7     n3: no cluster, disk 9     all are reachable and empty
//!   n1 bootstraps { n1 n2 n3 } ◀── probe ── n2        n1: cluster 51, members { n1 n2 n3 } ──▶ n2 starts from the same state
//! ```
//!
//! Only the node with the lowest id bootstraps, so one file cannot produce two clusters. An empty node whose peers belong to a cluster
//! may have lost its disk. It does not bootstrap, but waits to be readmitted or added. So does one that `affiliation.rs` ties to a cluster.

use std::collections::BTreeMap;

use bytes::Bytes;
use stormglass_metadata::{Answer, Founding, Member, PeerIdentity, Response, newest_protocol_version_of};
use stormglass_model::outcome::ErrorCode;
use stormglass_protocol::message::Message;
use stormglass_protocol::wire::{IdentityReply, Responder, SPEAK_VERSION};
use stormglass_world::NodeId;

use super::affiliation::Affiliation;
use super::local::Local;
use crate::listened::is_wildcard;
use crate::store::Identity;

/// The bootstrap settings from a configuration file.
#[derive(Debug, Clone)]
pub struct ConfiguredNodes {
    /// Each node's listen address.
    pub addresses: BTreeMap<NodeId, String>,
    /// The zone of each node that has one.
    pub zones: BTreeMap<NodeId, String>,
    pub replication: usize,
    /// Whether the file leaves `replication` unset.
    pub follows_nodes: bool,
    pub partitions: u32,
    /// The highest cluster version to bootstrap at.
    pub cluster_version: u32,
}

/// Bootstrap state of a node that has a configuration file but no cluster yet.
#[derive(Debug)]
struct FileBootstrap {
    file: ConfiguredNodes,
    /// The identities that the other nodes reported.
    others: BTreeMap<NodeId, PeerIdentity>,
    /// Where `cluster init` has reached this node.
    reached_at: Option<String>,
}

/// The bootstrap decision.
#[derive(Debug, PartialEq, Eq)]
enum Step {
    Bootstrap(BTreeMap<NodeId, Member>),
    /// With a human-readable reason.
    Wait(String),
}

impl FileBootstrap {
    fn new(file: ConfiguredNodes) -> Self {
        Self { file, others: BTreeMap::new(), reached_at: None }
    }

    /// Where the other nodes are asked to respond.
    fn own_address(&self, own: NodeId) -> &String {
        self.reached_at.as_ref().unwrap_or(&self.file.addresses[&own])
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
                     up; to start with fewer, run `stormglass cluster init`, but only if they have no cluster yet: it would \
                     create a second one",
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
            // Each node reports its real protocol version once it has started.
            let speaks = speaks.min(newest_protocol_version_of(self.file.cluster_version));
            let zone = self.file.zones.get(node).cloned().unwrap_or_default();
            // Other machines cannot reach a wildcard. The peers report the address that their files have instead.
            let is_unknown = is_wildcard(address) && !self.file.addresses.values().all(|other| is_wildcard(other));
            let address = if is_unknown { String::new() } else { address.clone() };
            (*node, Member { address, disk, speaks, zone, ..Member::default() })
        };
        Step::Bootstrap(self.file.addresses.iter().map(member).collect())
    }
}

/// The state of a node that bootstraps from its configuration file.
#[derive(Debug, Default)]
pub(super) struct Bootstrap {
    /// Until there is a cluster.
    from_file: Option<FileBootstrap>,
    /// The encoded bootstrap record, for the other nodes in the file. Empty unless this process bootstrapped from the file.
    pub(super) record: Bytes,
}

impl Bootstrap {
    pub(super) fn configure(&mut self, file: ConfiguredNodes) {
        self.from_file = Some(FileBootstrap::new(file));
    }

    /// Notes this node's address in a bootstrap request. Returns whether it is new: the other nodes of the file may then have been
    /// responding to an outdated one, and their silence means nothing.
    pub(super) fn learn_address(&mut self, own: NodeId, founding: &Founding) -> bool {
        let Some((from_file, member)) = self.from_file.as_mut().zip(founding.members.get(&own)) else { return false };
        let is_new = *from_file.own_address(own) != member.address;
        from_file.reached_at = Some(member.address.clone());
        is_new
    }

    /// What a node without a cluster waits for.
    pub(super) fn waits_for(&self, local: &Local) -> Option<String> {
        let from_file = self.from_file.as_ref().filter(|_| local.identity.cluster == 0)?;
        match from_file.decide(local.node, local.identity.disk) {
            Step::Wait(reason) => Some(reason),
            Step::Bootstrap(_) => Some(format!("{} is about to bootstrap the cluster", local.node)),
        }
    }

    /// Probes the other nodes in the file. Returns the cluster to bootstrap, if this node is responsible.
    pub(super) fn tick(&mut self, local: &mut Local, affiliation: &Affiliation) -> Option<Founding> {
        if local.identity.cluster != 0 {
            self.from_file = None;
        }
        let now = local.now();
        let from_file = self.from_file.as_ref().filter(|_| affiliation.forbids_bootstrap(local.node, 0).is_none())?;
        let ConfiguredNodes { ref addresses, replication, follows_nodes, partitions, .. } = from_file.file;
        for node in addresses.keys().filter(|node| **node != local.node) {
            local.probe_disk((*node, 0), from_file.own_address(local.node).clone(), 0);
        }
        if !affiliation.has_listened(now) {
            return None;
        }
        let Step::Bootstrap(members) = from_file.decide(local.node, local.identity.disk) else { return None };
        let founding = Founding { cluster: local.new_id(), members, replication, partitions, follows_nodes };
        Some(self.adopt(founding))
    }

    /// Handles the identity of another node in the file. Returns its cluster, if it has just bootstrapped one with this disk.
    pub(super) fn hear_identity(
        &mut self,
        local: &Local,
        from: NodeId,
        peer: PeerIdentity,
        record: &Bytes,
    ) -> Option<Founding> {
        let from_file = self.from_file.as_mut().filter(|from_file| from_file.file.addresses.contains_key(&from))?;
        from_file.others.insert(from, peer);
        let founding: Founding = serde_json::from_slice(record).ok()?;
        let has_this_disk = founding.members.get(&local.node).is_some_and(|member| member.disk == local.identity.disk);
        has_this_disk.then(|| self.adopt(founding))
    }

    /// Sends the bootstrap record to the other nodes at once, so that they do not reject this node's next messages.
    pub(super) fn announce(&self, local: &Local) {
        if local.members.keys().next() != Some(&local.node) || self.record.is_empty() {
            return;
        }
        let Identity { cluster, disk } = local.identity;
        let identity =
            IdentityReply { cluster, disk, speaks: SPEAK_VERSION, founding: self.record.clone(), restored: None };
        local
            .other_members()
            .for_each(|node| local.send(node, Message::Identity(identity.clone(), Responder::default())));
    }

    fn adopt(&mut self, founding: Founding) -> Founding {
        self.record = serde_json::to_vec(&founding).expect("a bootstrap record serializes to JSON").into();
        founding
    }
}

/// The response to a bootstrap request that this node must not execute.
pub(super) fn refusal(local: &Local, affiliation: &Affiliation, founding: &Founding) -> Option<Response> {
    let node = local.node;
    let objection = affiliation
        .forbids_bootstrap(node, founding.cluster)
        .or_else(|| affiliation.forbids_founders(node, founding.members.keys()));
    match local.identity.cluster {
        0 if let Some(reason) = objection => Some(Response::rejected(ErrorCode::InvalidState, reason)),
        0 if founding.members.get(&node).is_some_and(|member| member.disk == local.identity.disk) => None,
        0 => Some(Response::rejected(
            ErrorCode::Conflict,
            format!("the disk id of {node} does not match the bootstrap request; run the command again"),
        )),
        // Another bootstrap member is already leader and reached this node first. It will send the initial state.
        cluster if cluster == founding.cluster => Some(Response::Done(Answer::Founded)),
        cluster => Some(Response::rejected(
            ErrorCode::AlreadyExists,
            format!("{node} already belongs to cluster {cluster:016x}"),
        )),
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    fn from_file(others: &[(u16, u64)]) -> FileBootstrap {
        let addresses = (1..=3).map(|node| (NodeId(node), format!("h{node}:1"))).collect();
        let mut from_file = FileBootstrap::new(ConfiguredNodes {
            follows_nodes: false,
            addresses,
            zones: BTreeMap::new(),
            replication: 3,
            partitions: 8,
            cluster_version: 4,
        });
        for (node, cluster) in others {
            let peer = PeerIdentity { cluster: *cluster, disk: u64::from(*node) * 10, speaks: 1 };
            from_file.others.insert(NodeId(*node), peer);
        }
        from_file
    }

    #[track_caller]
    fn waits(from_file: &FileBootstrap, node: u16, reason: &str) {
        let step = from_file.decide(NodeId(node), 10);
        assert_matches!(&step, Step::Wait(why) if why.contains(reason));
    }

    #[test]
    fn the_first_node_bootstraps_once_all_others_are_up_and_in_no_cluster() {
        let Step::Bootstrap(members) = from_file(&[(2, 0), (3, 0)]).decide(NodeId(1), 10) else {
            panic!("expected a bootstrap")
        };
        assert_eq!(members.values().map(|member| member.disk).collect::<Vec<_>>(), [10, 20, 30]);
        waits(&from_file(&[(1, 0), (3, 0)]), 2, "n1 is about to bootstrap");
        waits(&from_file(&[(3, 0)]), 1, "no response yet from n2");
    }

    #[test]
    fn the_wildcard_that_the_founder_listens_on_is_not_recorded() {
        let mut from_file = from_file(&[(2, 0), (3, 0)]);
        from_file.file.addresses.insert(NodeId(1), "0.0.0.0:1".to_string());
        let Step::Bootstrap(members) = from_file.decide(NodeId(1), 10) else { panic!("expected a bootstrap") };
        assert_eq!(members.values().map(|member| &member.address).collect::<Vec<_>>(), ["", "h2:1", "h3:1"]);
    }

    #[test]
    fn an_empty_node_does_not_bootstrap_beside_cluster_members() {
        waits(&from_file(&[(2, 5), (3, 0)]), 1, "n2 belongs to a cluster, but n1 does not");
        waits(&from_file(&[(2, 5)]), 1, "cluster add n1 h1:1");
    }
}
