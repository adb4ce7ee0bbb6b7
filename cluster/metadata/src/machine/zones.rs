//! Member zones, and the copy of them that is distributed with the placement for replica selection.
//!
//! ```text
//!   member/n1          {"address":"10.0.0.1:7101","zone":"eu/a",...}      as set by the operator
//!   placement-zones    {"n1":"eu/a","n2":"eu/b"}                          read together with `placement`; absent without zones
//! ```
//!
//! Changing an owner's zone would immediately assign partitions to replicas that have no data. A zone can therefore be set only at
//! bootstrap or on a node that holds no partitions.

use std::collections::BTreeMap;

use stormglass_world::NodeId;

use super::outcome::{Done, Refused};
use super::records::{Member, Plan};
use super::state::Metadata;
use super::table::Table;
use crate::ring::is_zone_name;

pub(super) const ZONES: &str = "placement-zones";

/// The zones of those members that have one.
pub(super) fn zones(table: &Table) -> BTreeMap<NodeId, String> {
    table.get(ZONES).unwrap_or_default()
}

/// Updates the placement's copy of the zones, and returns whether it changed.
pub(super) fn write_down(table: &mut Table, members: &BTreeMap<NodeId, Member>) -> bool {
    let named = members.iter().filter(|(_, member)| !member.zone.is_empty());
    let now: BTreeMap<NodeId, String> = named.map(|(node, member)| (*node, member.zone.clone())).collect();
    let is_new = now != zones(table);
    match (is_new, now.is_empty()) {
        (true, true) => table.remove(ZONES),
        (true, false) => table.put(ZONES.to_string(), &now),
        (false, _) => {}
    }
    is_new
}

fn check_zone(zone: &str) -> Result<(), Refused> {
    if zone.is_empty() || is_zone_name(zone) { Ok(()) } else { Err(Refused::BadZone(zone.to_string())) }
}

impl Metadata {
    /// Call after members change. Starts an epoch if the zones changed, because nodes adopt a placement only in a new epoch, and
    /// each must know its data centre.
    pub(super) fn look_at_zones(&mut self) {
        let members = self.members();
        if write_down(&mut self.table, &members)
            && let Some(plan) = self.plan().cloned()
        {
            self.put_plan(&Plan { epoch: plan.epoch + 1, ..plan });
        }
    }

    pub(super) fn add_node_in_zone(&mut self, node: NodeId, address: &str, zone: &str) -> Result<Done, Refused> {
        check_zone(zone)?;
        self.add_node(node, address)?;
        self.put_zone(node, zone)?;
        self.refresh_caches();
        self.share_host(node);
        Ok(Done::AddedInZone(node, address.to_string(), zone.to_string()))
    }

    /// A connection names the node that it expects, so the old member counts as down while the new one has its address.
    pub(super) fn add_replacement(&mut self, node: NodeId, of: NodeId) -> Result<Done, Refused> {
        let Member { address, zone, .. } = self.member(of)?;
        if let Ok(member) = self.member(node) {
            return Err(Refused::NodeExists(node, member.address));
        }
        self.table.put(format!("member/{node}"), &Member { address: address.clone(), ..Member::default() });
        self.put_zone(node, &zone)?;
        Ok(Done::Added(node, address))
    }

    pub(super) fn set_zone(&mut self, node: NodeId, zone: &str) -> Result<Done, Refused> {
        check_zone(zone)?;
        if self.member(node)?.zone != zone {
            let held = self.held(node)?;
            if held > 0 {
                return Err(Refused::ZoneIsFixed(node, held));
            }
            self.put_zone(node, zone)?;
        }
        Ok(Done::InZone(node, zone.to_string()))
    }

    fn put_zone(&mut self, node: NodeId, zone: &str) -> Result<(), Refused> {
        let member = Member { zone: zone.to_string(), ..self.member(node)? };
        self.table.put(format!("member/{node}"), &member);
        self.look_at_zones();
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::rebalance::{arrangement, arrangement_of};
    use crate::{Balance, Command, Founding, Proposal};

    struct Tried(Metadata, u64);

    impl Tried {
        fn found(zones: &[&str]) -> Self {
            let member = |(node, zone): (u16, &&str)| {
                let address = format!("h:{node}");
                (NodeId(node), Member { address, disk: 1, speaks: 2, zone: zone.to_string(), ..Member::default() })
            };
            let members = (1..).zip(zones).map(member).collect();
            Self(
                Metadata::found(&Founding {
                    cluster: 7,
                    members,
                    replication: 2,
                    partitions: 32,
                    follows_nodes: false,
                })
                .unwrap(),
                1,
            )
        }

        fn apply(&mut self, command: Command) -> Result<u64, String> {
            self.1 += 1;
            let proposal = Proposal { client: self.1, sequence: 1, since: 1, at_micros: 0, command };
            self.0.apply_entry(self.1, &proposal).map_err(|rejection| format!("{rejection:?}"))
        }

        fn set(&mut self, node: u16, zone: &str) -> Result<u64, String> {
            self.apply(Command::SetZone { node: NodeId(node), zone: zone.to_string() })
        }

        /// Runs the rebalance to completion.
        fn settle(&mut self) {
            while let Some(command) = self.0.next_step() {
                self.apply(command).unwrap();
                let epoch = self.0.plan().unwrap().epoch;
                for node in self.0.placement().unwrap().arriving() {
                    self.apply(Command::PartitionsFilled { node, disk: 1, epoch, unread: Vec::new() }).unwrap();
                }
            }
        }
    }

    #[test]
    fn only_empty_nodes_change_zone_and_placement_follows_zones() {
        let mut tried = Tried::found(&["eu", "eu", "us"]);
        let placement = tried.0.placement().unwrap();
        assert!(
            placement.all().all(|partition| placement.replicas(partition).contains(&NodeId(3))),
            "n3 is the only node in us"
        );
        assert!(tried.set(3, "eu").unwrap_err().contains("n3 holds 32 partitions"));
        assert!(tried.set(1, "a/b/c").unwrap_err().contains("invalid zone"));
        assert!(tried.set(3, "us").is_ok(), "the zone is unchanged");
        let node = NodeId(4);
        let address = "h:4".to_string();
        let zone = "us".to_string();
        tried.apply(Command::AddNodeInZone { node, address, zone }).unwrap();
        tried.apply(Command::KnowDisk { node, disk: 1, instead_of: 0, speaks: 2 }).unwrap();
        let epoch = tried.0.plan().unwrap().epoch;
        tried.set(4, "asia").unwrap();
        tried.set(4, "us").unwrap();
        assert_eq!(tried.0.plan().unwrap().epoch, epoch + 2, "a new epoch announces the zone");
        tried.apply(Command::Balance(Balance { evenly: true, is_paused: false })).unwrap();
        tried.settle();
        let placement = tried.0.placement().unwrap();
        let held = [1, 2, 3, 4].map(|node| placement.held_by(NodeId(node)).count());
        assert!(held.iter().all(|held| (15..=17).contains(held)), "{held:?}");
        assert_eq!(Metadata::decode(&tried.0.encode()).unwrap().placement(), Some(placement));
    }

    #[test]
    fn another_node_that_reads_the_placement_knows_the_zones_too() {
        for zones in [["eu/a", "eu/b", "us/a"], ["", "", ""]] {
            let tried = Tried::found(&zones);
            let read = tried.0.documents("placement", "").filter(|(name, _)| *name != "placement");
            let documents: BTreeMap<String, serde_json::Value> =
                read.map(|(name, document)| (name.to_string(), serde_json::from_slice(document).unwrap())).collect();
            assert_eq!(documents.len(), usize::from(!zones[0].is_empty()), "nothing is stored without zones");
            assert_eq!(arrangement_of(documents), Some(arrangement(&tried.0.table)));
        }
    }

    #[test]
    fn an_emptied_node_takes_its_new_zone_along_when_it_stays() {
        let mut tried = Tried::found(&["a", "a", "a"]);
        tried.apply(Command::DrainNode { node: NodeId(3) }).unwrap();
        tried.settle();
        tried.set(3, "b").unwrap();
        tried.apply(Command::ResumeNode { node: NodeId(3) }).unwrap();
        tried.apply(Command::Balance(Balance { evenly: true, is_paused: false })).unwrap();
        tried.settle();
        assert_eq!(tried.0.placement().unwrap().held_by(NodeId(3)).count(), 32, "n3 is the only node in its zone");
        assert!(tried.apply(Command::RemoveNode { node: NodeId(3) }).is_err());
    }
}
