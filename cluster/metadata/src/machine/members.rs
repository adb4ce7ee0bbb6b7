//! The commands that add, move, drain and remove members.
//! `disks.rs` has those about their disks, and `zones.rs` those about their zones.

use stormglass_world::NodeId;

use super::outcome::{Done, Refused};
use super::rebalance::weight_of;
use super::records::Member;
use super::rules::Rule;
use super::state::Metadata;
use crate::ring::{Placement, PlacementError};

fn check_address(address: &str) -> Result<(), Refused> {
    let is_address =
        address.rsplit_once(':').is_some_and(|(host, port)| !host.is_empty() && port.parse::<u16>().is_ok());
    if is_address { Ok(()) } else { Err(Refused::BadAddress(address.to_string())) }
}

impl Metadata {
    pub(super) fn member(&self, node: NodeId) -> Result<Member, Refused> {
        self.table.get(&format!("member/{node}")).ok_or(Refused::NoSuchNode(node))
    }

    pub(super) fn add_node(&mut self, node: NodeId, address: &str) -> Result<Done, Refused> {
        check_address(address)?;
        for (known, member) in self.members() {
            if known == node {
                return Err(Refused::NodeExists(node, member.address));
            }
            if member.address == address {
                return Err(Refused::AddressTaken(known, member.address));
            }
        }
        let member = Member { address: address.to_string(), disk: 0, speaks: 0, ..Member::default() };
        self.table.put(format!("member/{node}"), &member);
        Ok(Done::Added(node, address.to_string()))
    }

    /// Changes a member's address, if it still is `instead_of`. A restore calls it outside the log.
    pub fn move_node(&mut self, node: NodeId, address: &str, instead_of: &str) -> Result<Done, Refused> {
        check_address(address)?;
        let member = self.member(node)?;
        if member.address != instead_of {
            return Err(Refused::OtherAddress(node));
        }
        // Members that swap addresses move one after the other. The leader refuses an address at which another member still runs.
        let is_taken = |other: NodeId| other == node || !self.has_rule(Rule::AddressSwaps);
        let mut members = self.members().into_iter();
        if let Some((taken_by, _)) = members.find(|(other, member)| member.address == address && is_taken(*other)) {
            return Err(Refused::AddressTaken(taken_by, address.to_string()));
        }
        self.table.put(format!("member/{node}"), &Member { address: address.to_string(), ..member });
        Ok(Done::Moved(node, address.to_string()))
    }

    pub(super) fn drain_node(&mut self, node: NodeId) -> Result<Done, Refused> {
        let member = self.member(node)?;
        if member.is_draining {
            return Err(Refused::DrainsAlready(node));
        }
        let left = self.members().values().filter(|member| !member.is_draining).count() - 1;
        let replication = self.members_needed();
        if left < replication {
            return Err(Refused::TooFewLeft { node, left, replication });
        }
        self.table.put(format!("member/{node}"), &Member { is_draining: true, ..member });
        Ok(Done::Leaving(node))
    }

    pub(super) fn resume_node(&mut self, node: NodeId) -> Result<Done, Refused> {
        let member = self.member(node)?;
        if !member.is_draining {
            return Err(Refused::StaysAnyway(node));
        }
        self.table.put(format!("member/{node}"), &Member { is_draining: false, ..member });
        Ok(Done::Stays(node))
    }

    pub(super) fn remove_node(&mut self, node: NodeId) -> Result<Done, Refused> {
        self.member(node)?;
        let held = self.held(node)?;
        if held > 0 {
            return Err(Refused::HoldsPartitions(node, held));
        }
        self.table.remove(&format!("member/{node}"));
        self.look_at_zones();
        // A node that later reuses this id joins as a new member.
        self.forget_disks(node);
        self.table.remove(&weight_of(node));
        self.abandon(node);
        Ok(Done::Left(node))
    }

    /// How many partitions a node holds or is receiving, at the highest replication factor in use.
    pub fn held(&self, node: NodeId) -> Result<usize, PlacementError> {
        let widest = |placement: Placement| {
            let (keyspace, most) = self.distinct_factors(&placement).pop().unwrap_or((0, 1));
            placement.of_keyspace(keyspace, most)
        };
        let placement = self.placement().map(widest).transpose()?;
        let is_concerned = |placement: &Placement, partition| placement.concerned(partition).contains(&node);
        let count = |placement: Placement| placement.all().filter(|held| is_concerned(&placement, *held)).count();
        Ok(placement.map_or(0, count))
    }

    pub(super) fn know_disk(&mut self, node: NodeId, disk: u64, instead_of: u64, speaks: u32) -> Result<Done, Refused> {
        let member = self.member(node)?;
        if member.disk != instead_of {
            return Err(Refused::OtherDisk(node));
        }
        self.check_build(node, speaks)?;
        self.table.put(format!("member/{node}"), &Member { disk, speaks, ..member });
        Ok(if instead_of == 0 { Done::Met(node) } else { Done::NewDisk(node) })
    }
}
