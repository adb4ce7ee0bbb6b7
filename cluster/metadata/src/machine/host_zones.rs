//! Nodes without a zone that have the same host share a zone, so that the loss of a machine takes few replicas of a key.
//!
//! ```text
//!   n1 10.0.0.1:7101   n2 10.0.0.1:7102   n3 10.0.0.2:7101        n1 and n2 are in `/10.0.0.1`; n3 is a zone of its own
//! ```
//!
//! No operator can choose such a name. Its data centre is the unnamed one, which all nodes without a zone share. A member gets the zone
//! when it or another member joins, and only if that changes no partition's replicas. It keeps the zone if its address changes.

use std::collections::BTreeMap;

use stormglass_world::{NodeId, probe};

use super::records::Member;
use super::state::Metadata;
use crate::Feature;

/// `None` for a member whose address is not known yet.
fn zone_of_host(member: &Member) -> Option<String> {
    let (host, _) = member.address.rsplit_once(':')?;
    let host = host.trim_end_matches('.').to_ascii_lowercase();
    Some(format!("/{}", if host == "localhost" { "127.0.0.1" } else { &host }))
}

/// Whether zones could change nothing, as on a developer's machine.
fn is_one_host<'m>(members: impl IntoIterator<Item = &'m Member>) -> bool {
    let mut first = None;
    members.into_iter().all(|member| {
        let own = zone_of_host(member);
        member.zone.is_empty() && *first.get_or_insert_with(|| own.clone()) == own
    })
}

/// The zone of each member that has none, and shares its host with another such member.
pub(super) fn of_all(members: &BTreeMap<NodeId, Member>) -> BTreeMap<NodeId, String> {
    if is_one_host(members.values()) {
        return BTreeMap::new();
    }
    let without_zone = members.iter().filter(|(_, member)| member.zone.is_empty());
    let mut zones: BTreeMap<NodeId, String> =
        without_zone.filter_map(|(node, member)| Some((*node, zone_of_host(member)?))).collect();
    let all: Vec<String> = zones.values().cloned().collect();
    zones.retain(|_, zone| all.iter().filter(|other| *other == zone).count() > 1);
    zones
}

/// The zones that members get when `joining` joins them. It holds no partitions yet.
fn on_joining(members: &BTreeMap<NodeId, Member>, joining: NodeId) -> BTreeMap<NodeId, String> {
    let others = || members.iter().filter(|(node, _)| **node != joining);
    // One zone for all owners places the replicas as no zones do.
    if is_one_host(others().map(|(_, member)| member)) {
        return of_all(members);
    }
    let own = &members[&joining];
    let Some(zone) = zone_of_host(own).filter(|_| own.zone.is_empty()) else { return BTreeMap::new() };
    if others().any(|(_, member)| member.zone == zone) {
        return BTreeMap::from([(joining, zone)]);
    }
    // So does a name for the zone that one owner has to itself.
    let neighbour = others().find(|(_, member)| member.zone.is_empty() && zone_of_host(member).as_ref() == Some(&zone));
    neighbour.map(|(node, _)| BTreeMap::from([(*node, zone.clone()), (joining, zone.clone())])).unwrap_or_default()
}

impl Metadata {
    /// Call after a member was added.
    pub(super) fn share_host(&mut self, joining: NodeId) {
        if !self.supports(Feature::HostZones) {
            return;
        }
        let members = self.members();
        let zones = on_joining(&members, joining);
        if zones.is_empty() {
            return;
        }
        probe("metadata: a new member shares the zone of its host");
        let replicas = |metadata: &Self| {
            let placement = metadata.placement().expect("a cluster with members has a placement");
            placement.all().map(|partition| placement.concerned(partition).into_owned()).collect::<Vec<_>>()
        };
        let before = replicas(self);
        for (node, zone) in zones {
            self.table.put(format!("member/{node}"), &Member { zone, ..members[&node].clone() });
        }
        self.look_at_zones();
        self.refresh_caches();
        assert_eq!(before, replicas(self), "the zone of a host has moved replicas without their data");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{CLUSTER_VERSION, Command, Founding, Proposal};

    fn founded(hosts: &[&str], speaks: u32) -> Metadata {
        let member = |(number, host): (u16, &&str)| {
            let address = format!("{host}:{number}");
            (NodeId(number), Member { address, disk: number.into(), speaks, ..Member::default() })
        };
        let members = (1..).zip(hosts).map(member).collect();
        Metadata::found(&Founding { cluster: 7, members, replication: 3, partitions: 16, follows_nodes: false })
            .unwrap()
    }

    fn zones(metadata: &Metadata) -> Vec<String> {
        metadata.members().into_values().map(|member| member.zone).collect()
    }

    #[test]
    fn no_key_has_two_replicas_on_a_host_if_there_are_three() {
        let metadata = founded(&["a", "A.", "b", "c"], crate::SPEAK_VERSION);
        assert_eq!(metadata.version(), CLUSTER_VERSION);
        assert_eq!(zones(&metadata), ["/a", "/a", "", ""]);
        let placement = metadata.placement().unwrap();
        for partition in placement.all() {
            let replicas = placement.replicas(partition);
            assert!(!(replicas.contains(&NodeId(1)) && replicas.contains(&NodeId(2))), "{replicas:?}");
        }
        assert!(placement.is_near(NodeId(1), NodeId(4)), "they are in one data centre");
    }

    #[test]
    fn one_machine_and_an_earlier_cluster_version_have_no_zones() {
        assert_eq!(zones(&founded(&["a", "a", "a"], crate::SPEAK_VERSION)), ["", "", ""]);
        assert_eq!(zones(&founded(&["a", "a", "b"], 1)), ["", "", ""]);
    }

    #[test]
    fn a_joining_node_shares_the_zone_of_its_host() {
        let mut metadata = founded(&["a", "b", "c"], crate::SPEAK_VERSION);
        let command = Command::AddNode { node: NodeId(4), address: "b:4".to_string() };
        metadata.apply_entry(2, &Proposal { client: 1, sequence: 1, since: 1, at_micros: 0, command }).unwrap();
        assert_eq!(zones(&metadata), ["", "/b", "", "/b"]);
    }
}
