//! The partition-to-node table, precomputed from the members, the replication factor and the partition count.
//!
//! Initial owners are assigned in rounds. Each round gives every member one partition, in an order shuffled with a seed that depends
//! only on the round. Shares therefore differ by at most one partition, ring neighbours vary, and every node and client computes the
//! same table. Later moves are recorded in an [`Arrangement`].
//!
//! ```text
//!   owners   … n2 │ n4 │ n1 │ n4 …        partition 23, N = 3: n4 n1 n3 serve reads
//!   next     … n2 │ n5 │ n1 │ n4 …                             n5 n1 n4 are next: n5 streams, and writes go to all four
//! ```

mod sets;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use stormglass_world::{NodeId, Rng};

pub use self::sets::KeyspaceGroup;
use super::handover::{Factor, Handover};
use super::partitioner::{CustomPartitioner, Partitioner};
use super::token::{PartitionId, Token};
use super::zones::{Zones, data_centre, preference_lists};
use crate::replica_set::{Disk, NewDisk, must_read_locally};

/// The maximum partition count: the partition id takes two bytes of every engine key.
pub const MAX_PARTITIONS: u32 = 65_536;

/// The id of the default keyspace. Named keyspaces have higher ids.
pub const DATA_KEYSPACE: u32 = 1;

/// Invalid placement parameters.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum PlacementError {
    /// The partition count must be a power of two, because a partition is the top bits of a token.
    #[error("invalid partition count {0}: expected a power of two from 1 to {MAX_PARTITIONS}")]
    PartitionsNotPowerOfTwo(u32),
    /// Replicas live on distinct nodes.
    #[error(
        "replication factor {replication} exceeds the cluster's {members} node(s); each replica needs its own node"
    )]
    MoreReplicasThanNodes {
        /// The requested replication factor.
        replication: usize,
        /// How many nodes there are.
        members: usize,
    },
    /// The replication factor is 0.
    #[error("invalid replication factor 0: each key needs at least one replica")]
    NoReplicas,
    /// Every member must own at least one partition.
    #[error("too few partitions ({partitions}) for {members} nodes: each node needs at least one; use more partitions")]
    FewerPartitionsThanNodes {
        /// The requested partition count.
        partitions: u32,
        /// How many nodes there are.
        members: usize,
    },
}

/// Which nodes hold which partition, in one numbered epoch.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Placement {
    cluster: u64,
    epoch: u64,
    keyspace: u32,
    replication: usize,
    members: Vec<NodeId>,
    owners: Vec<NodeId>,
    /// The preference lists of all partitions, one after the other, `replication` entries each.
    preference: Vec<NodeId>,
    /// The owners after the current move, and their preference lists; empty if no move is in progress.
    next: Vec<NodeId>,
    next_preference: Vec<NodeId>,
    /// The current disk of each node whose disk was ever replaced.
    new_disks: BTreeMap<NodeId, NewDisk>,
    zones: Arc<Zones>,
    handover: Option<Arc<Handover>>,
    /// `None` if whole keys are hashed.
    partitioner: Option<CustomPartitioner>,
}

/// How a placement differs from its initial assignment.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Arrangement {
    /// The owner of each partition; empty if none has ever moved.
    pub owners: Vec<NodeId>,
    /// The new owner of each moving partition.
    pub moving: BTreeMap<PartitionId, NodeId>,
    /// The current disk of each node whose disk was ever replaced.
    pub new_disks: BTreeMap<NodeId, NewDisk>,
    /// The zone of each node that has one.
    pub zones: BTreeMap<NodeId, String>,
    /// `None` before cluster version 3.
    pub handover: Option<Handover>,
}

/// Where one key lives, and why: key -> token -> partition -> nodes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyPlacement {
    /// The key's point on the ring.
    pub token: Token,
    /// The partition that contains the token.
    pub partition: PartitionId,
    /// The partition's first and last token.
    pub bounds: (Token, Token),
    /// The nodes that hold the key, most preferred first.
    pub replicas: Vec<NodeId>,
}

impl Placement {
    /// Computes the placement of `partitions` over `members` (duplicates count once).
    pub fn new(epoch: u64, members: &[NodeId], replication: usize, partitions: u32) -> Result<Self, PlacementError> {
        let members = checked_members(members, replication, partitions)?;
        check_enough_partitions(partitions, members.len())?;
        Self::dealt(epoch, &members, replication, partitions)
    }

    /// Like [`Self::new`], but some members may own nothing. While partitions move, the members are their old and new owners.
    pub fn dealt(epoch: u64, members: &[NodeId], replication: usize, partitions: u32) -> Result<Self, PlacementError> {
        let members = checked_members(members, replication, partitions)?;
        let owners = deal(&members, partitions as usize);
        Self { epoch, members, ..Self::nowhere() }.owned(owners, Vec::new(), replication)
    }

    /// Fails unless every member can own a partition.
    pub fn check_enough_partitions(&self) -> Result<(), PlacementError> {
        check_enough_partitions(self.owners.len() as u32, self.members.len())
    }

    /// Sets the current and next owners, and computes their preference lists.
    fn owned(self, owners: Vec<NodeId>, next: Vec<NodeId>, replication: usize) -> Result<Self, PlacementError> {
        let Factor { now: replication, next: next_replication } = self.factor_of(self.keyspace, replication);
        if replication == 0 || next_replication == 0 {
            return Err(PlacementError::NoReplicas);
        }
        let preference = |owners: &[NodeId], replication: usize| -> Result<Vec<NodeId>, PlacementError> {
            let members = owners.iter().collect::<BTreeSet<_>>().len();
            if replication > members && members > 0 {
                return Err(PlacementError::MoreReplicasThanNodes { replication, members });
            }
            Ok(preference_lists(owners, &self.zones, replication))
        };
        let (preference, next_preference) = (preference(&owners, replication)?, preference(&next, next_replication)?);
        Ok(Self { replication, owners, preference, next, next_preference, ..self })
    }

    /// Applies the changes made since the initial assignment.
    pub fn arranged(self, arrangement: Arrangement) -> Result<Self, PlacementError> {
        let Arrangement { owners, moving, new_disks, zones, handover } = arrangement;
        let is_stable = moving.is_empty() && !handover.as_ref().is_some_and(Handover::is_resizing);
        let placement =
            Self { new_disks, zones: Arc::new(Zones::new(zones)), handover: handover.map(Arc::new), ..self };
        if owners.is_empty() && is_stable && placement.zones.is_empty() {
            return Ok(placement);
        }
        let owners = if owners.is_empty() { placement.owners.clone() } else { owners };
        if owners.len() != placement.owners.len() || moving.keys().any(|moved| usize::from(moved.0) >= owners.len()) {
            return Err(PlacementError::PartitionsNotPowerOfTwo(owners.len() as u32));
        }
        let mut next = if is_stable { Vec::new() } else { owners.clone() };
        moving.iter().for_each(|(partition, to)| next[usize::from(partition.0)] = *to);
        let replication = placement.replication;
        placement.owned(owners, next, replication)
    }

    /// How this placement differs from its initial assignment.
    pub fn arrangement(&self) -> Arrangement {
        let is_dealt = self.owners == deal(&self.members, self.owners.len());
        let owners = if is_dealt { Vec::new() } else { self.owners.clone() };
        let moving = self.all().zip(self.owners.iter().zip(&self.next)).filter(|(_, (now, next))| now != next);
        let moving = moving.map(|(partition, (_, next))| (partition, *next)).collect();
        let zones = self.zones.names().clone();
        let handover = self.handover().cloned();
        Arrangement { owners, moving, new_disks: self.new_disks.clone(), zones, handover }
    }

    /// The empty placement, epoch 0, of a node that is not a member of a cluster yet.
    pub fn nowhere() -> Self {
        Self {
            cluster: 0,
            epoch: 0,
            keyspace: DATA_KEYSPACE,
            replication: 0,
            members: Vec::new(),
            owners: vec![NodeId(0)],
            preference: Vec::new(),
            next: Vec::new(),
            next_preference: Vec::new(),
            new_disks: BTreeMap::new(),
            zones: Arc::default(),
            handover: None,
            partitioner: None,
        }
    }

    /// Sets the cluster id, for a cluster with a metadata group.
    pub fn of_cluster(self, cluster: u64) -> Self {
        Self { cluster, ..self }
    }

    /// Sets the replacement disks.
    pub fn with_new_disks(self, new_disks: BTreeMap<NodeId, NewDisk>) -> Self {
        Self { new_disks, ..self }
    }

    /// Spreads replicas over these zones. `eu/a` is zone `a` of data centre `eu`.
    pub fn in_zones(self, zones: BTreeMap<NodeId, String>) -> Result<Self, PlacementError> {
        let arrangement = Arrangement { zones, ..self.arrangement() };
        self.arranged(arrangement)
    }

    /// The placement of a keyspace with its own replication factor: the same ring, with longer or shorter preference lists.
    pub fn of_keyspace(&self, keyspace: u32, replication: usize) -> Result<Self, PlacementError> {
        let owners = self.owners.clone();
        let next = self.next.clone();
        Self { keyspace, partitioner: None, ..self.clone() }.owned(owners, next, replication)
    }

    /// Sets the rule that assigns keys to partitions.
    pub fn partitioned_by(self, partitioner: Option<Arc<dyn Partitioner>>) -> Self {
        Self { partitioner: partitioner.map(CustomPartitioner), ..self }
    }

    /// The keyspace id that prefixes the keys.
    pub fn keyspace(&self) -> u32 {
        self.keyspace
    }

    /// The cluster id; 0 for no cluster or for static membership.
    pub fn cluster(&self) -> u64 {
        self.cluster
    }

    /// The placement's epoch. Requests carry it, and replicas reject any other.
    pub fn epoch(&self) -> u64 {
        self.epoch
    }

    /// N: how many distinct nodes hold each key.
    pub fn replication(&self) -> usize {
        self.replication
    }

    /// How many partitions the ring has.
    pub fn partitions(&self) -> u32 {
        self.owners.len() as u32
    }

    /// The nodes' failure domains.
    pub fn zones(&self) -> &Zones {
        &self.zones
    }

    /// A node's data centre. Nodes without a zone share the one with the empty name.
    pub fn data_centre_of(&self, node: NodeId) -> &str {
        self.zones.names().get(&node).map_or("", |zone| data_centre(zone))
    }

    /// Whether two nodes are in the same data centre.
    pub fn is_near(&self, one: NodeId, other: NodeId) -> bool {
        self.zones.centre(one) == self.zones.centre(other)
    }

    /// Every node, ordered.
    pub fn members(&self) -> &[NodeId] {
        &self.members
    }

    /// The partition of a user key.
    pub fn partition_of(&self, key: &[u8]) -> PartitionId {
        match &self.partitioner {
            None => Token::of(key).partition(self.partitions()),
            Some(CustomPartitioner(partitioner)) => partitioner.partition_of(key, self.partitions()),
        }
    }

    /// The nodes that hold a partition, most preferred first: always `replication` distinct nodes.
    pub fn replicas(&self, partition: PartitionId) -> &[NodeId] {
        let start = usize::from(partition.0) * self.replication;
        &self.preference[start..start + self.replication]
    }

    /// Whether a partition move or a replication factor change is in progress.
    pub fn is_moving(&self) -> bool {
        !self.next.is_empty()
    }

    /// A partition's replicas after the current move; the current ones if there is no move.
    pub fn next_replicas(&self, partition: PartitionId) -> &[NodeId] {
        if self.next.is_empty() {
            return self.replicas(partition);
        }
        let replication = self.next_preference.len() / self.next.len();
        let start = usize::from(partition.0) * replication;
        &self.next_preference[start..start + replication]
    }

    /// The union of a partition's current and next replicas.
    pub fn concerned(&self, partition: PartitionId) -> Cow<'_, [NodeId]> {
        let replicas = self.replicas(partition);
        if self.next.is_empty() {
            return Cow::Borrowed(replicas);
        }
        let mut arrive = self.next_replicas(partition).iter().filter(|node| !replicas.contains(node)).peekable();
        if arrive.peek().is_none() {
            return Cow::Borrowed(replicas);
        }
        Cow::Owned(replicas.iter().chain(arrive).copied().collect())
    }

    /// Whether a node must read a partition before the current move ends: it does not hold it yet, or stays in a set that shrinks, as a
    /// whole or in its data centre.
    pub fn arrives(&self, partition: PartitionId, node: NodeId) -> bool {
        let now = self.replicas(partition);
        let next = self.next_replicas(partition);
        let near = |set: &[NodeId]| set.iter().filter(|other| self.is_near(**other, node)).count();
        let shrinks_locally = || self.handover.is_some() && must_read_locally(near(now), near(next));
        next.contains(&node) && (next.len() < now.len() || !now.contains(&node) || shrinks_locally())
    }

    /// The partitions that this disk must stream before it serves them, sorted.
    pub fn filled_by(&self, node: NodeId, disk: u64) -> Vec<PartitionId> {
        if self.new_disks.get(&node).is_some_and(|new| new.disk != disk) {
            return Vec::new();
        }
        let is_new = self.is_filling(node, disk);
        let fills = |partition: &PartitionId| {
            self.arrives(*partition, node) || (is_new && self.replicas(*partition).contains(&node))
        };
        self.all().filter(fills).collect()
    }

    /// The nodes that must stream data in the current move, sorted.
    pub fn arriving(&self) -> Vec<NodeId> {
        let is_awaited = |node: &NodeId| self.is_moving() && self.all().any(|partition| self.arrives(partition, *node));
        self.members.iter().copied().filter(is_awaited).collect()
    }

    /// A node's disk. Its number is 0 until the disk is first replaced.
    pub fn disk(&self, node: NodeId) -> Disk {
        Disk { node, number: self.new_disks.get(&node).map_or(0, |new| new.disk) }
    }

    /// The current disk of each node whose disk was ever replaced.
    pub fn new_disks(&self) -> &BTreeMap<NodeId, NewDisk> {
        &self.new_disks
    }

    /// Whether this disk must still be rebuilt before it serves reads.
    pub fn is_filling(&self, node: NodeId, disk: u64) -> bool {
        self.new_disks.get(&node).is_some_and(|new| new.disk == disk && new.instead_of != 0)
    }

    /// The partitions that `node` holds a replica of, ordered.
    pub fn held_by(&self, node: NodeId) -> impl Iterator<Item = PartitionId> {
        self.all().filter(move |partition| self.replicas(*partition).contains(&node))
    }

    /// The owner of each partition, in partition order.
    pub fn owners(&self) -> &[NodeId] {
        &self.owners
    }

    /// The partitions that `node` owns, its virtual nodes, ordered.
    pub fn owned_by(&self, node: NodeId) -> impl Iterator<Item = PartitionId> {
        self.all().filter(move |partition| self.owners[usize::from(partition.0)] == node)
    }

    /// Every partition, ordered.
    pub fn all(&self) -> impl Iterator<Item = PartitionId> + use<> {
        let range: Range<u32> = 0..self.partitions();
        range.map(|number| PartitionId(number as u16))
    }

    /// The partitions that can have keys from `from` to `until` (empty for no end).
    pub fn of_range(&self, from: &[u8], until: &[u8]) -> impl Iterator<Item = PartitionId> + Clone + use<> {
        let range = self.partitioner.as_ref().and_then(|it| it.0.partitions_of_range(from, until, self.partitions()));
        let (first, last) = range.map_or((0, (self.partitions() - 1) as u16), |it| (it.start().0, it.end().0));
        (first..=last).map(PartitionId)
    }

    /// Where `key` lives and why.
    pub fn explain(&self, key: &[u8]) -> KeyPlacement {
        let token = Token::of(key);
        let partition = token.partition(self.partitions());
        let replicas = self.replicas(partition).to_vec();
        KeyPlacement { token, partition, bounds: partition.bounds(self.partitions()), replicas }
    }

    /// How many partitions each member owns.
    pub fn shares(&self) -> BTreeMap<NodeId, usize> {
        let mut shares: BTreeMap<NodeId, usize> = self.members.iter().map(|member| (*member, 0)).collect();
        for owner in &self.owners {
            *shares.entry(*owner).or_default() += 1;
        }
        shares
    }
}

/// The distinct members in order, if the other two numbers suit them.
fn checked_members(members: &[NodeId], replication: usize, partitions: u32) -> Result<Vec<NodeId>, PlacementError> {
    let mut members = members.to_vec();
    members.sort_unstable();
    members.dedup();
    if !partitions.is_power_of_two() || partitions > MAX_PARTITIONS {
        return Err(PlacementError::PartitionsNotPowerOfTwo(partitions));
    }
    if replication == 0 {
        return Err(PlacementError::NoReplicas);
    }
    if replication > members.len() {
        return Err(PlacementError::MoreReplicasThanNodes { replication, members: members.len() });
    }
    Ok(members)
}

fn check_enough_partitions(partitions: u32, members: usize) -> Result<(), PlacementError> {
    if (partitions as usize) < members {
        return Err(PlacementError::FewerPartitionsThanNodes { partitions, members });
    }
    Ok(())
}

/// Assigns partitions to members in shuffled rounds.
fn deal(members: &[NodeId], partitions: usize) -> Vec<NodeId> {
    let stream = Rng::from_seed(0x5704_96a5);
    let mut owners = Vec::with_capacity(partitions);
    let mut round_number = 0_u64;
    while owners.len() < partitions {
        let mut round = members.to_vec();
        stream.fork(&format!("round {round_number}")).shuffle(&mut round);
        owners.extend(round.into_iter().take(partitions - owners.len()));
        round_number += 1;
    }
    owners
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    fn members(count: u16) -> Vec<NodeId> {
        (1..=count).map(NodeId).collect()
    }

    #[test]
    fn every_partition_has_distinct_replicas_and_the_owner_comes_first() {
        let placement = Placement::new(1, &members(5), 3, 128).unwrap();
        for partition in placement.all() {
            let mut replicas = placement.replicas(partition).to_vec();
            assert!(placement.owned_by(replicas[0]).any(|owned| owned == partition));
            replicas.sort_unstable();
            replicas.dedup();
            assert_eq!(replicas.len(), 3);
        }
    }

    #[test]
    fn ownership_is_even_to_within_one_partition() {
        for count in 1..=16 {
            let shares = Placement::new(1, &members(count), 1, 256).unwrap().shares();
            let least = shares.values().min().unwrap();
            let most = shares.values().max().unwrap();
            assert!(most - least <= 1, "{count} nodes: {shares:?}");
        }
    }

    #[test]
    fn replicas_held_are_even_to_within_a_third() {
        let placement = Placement::new(1, &members(5), 3, 256).unwrap();
        for node in placement.members() {
            let held = placement.held_by(*node).count();
            assert!((110..=200).contains(&held), "{node} holds {held} of 256 partitions, 154 would be even");
        }
    }

    #[test]
    fn a_keyspace_with_fewer_replicas_has_the_most_preferred_ones() {
        let placement = Placement::new(1, &members(5), 3, 64).unwrap();
        for replication in 1..=5 {
            let other = placement.of_keyspace(9, replication).unwrap();
            assert_eq!((other.keyspace(), other.epoch(), other.replication()), (9, 1, replication));
            for partition in placement.all() {
                let one = placement.replicas(partition);
                let two = other.replicas(partition);
                assert!(one.iter().zip(two).all(|(one, two)| one == two), "{one:?} and {two:?}");
            }
        }
        assert!(placement.of_keyspace(9, 6).is_err());
    }

    #[test]
    fn each_partition_is_in_every_zone_and_what_is_written_down_gives_the_same_again() {
        let zones: BTreeMap<NodeId, String> =
            [(1, "eu/a"), (2, "eu/a"), (3, "eu/b"), (4, "us/a")].map(|(node, zone)| (NodeId(node), zone.into())).into();
        let plain = Placement::new(1, &members(4), 3, 64).unwrap();
        let zoned = plain.clone().in_zones(zones.clone()).unwrap();
        for partition in zoned.all() {
            let of: BTreeSet<&String> = zoned.replicas(partition).iter().map(|node| &zones[node]).collect();
            assert_eq!(of.len(), 3, "{:?}", zoned.replicas(partition));
        }
        assert_eq!(plain.clone().arranged(zoned.arrangement()).unwrap(), zoned);
        assert_eq!(plain.clone().arranged(plain.arrangement()).unwrap(), plain);
    }

    #[test]
    fn the_placement_depends_on_the_set_of_members_not_on_their_order() {
        let forward = Placement::new(1, &members(5), 3, 64).unwrap();
        let mut reversed = members(5);
        reversed.reverse();
        reversed.push(NodeId(3));
        assert_eq!(forward, Placement::new(1, &reversed, 3, 64).unwrap());
    }

    #[test]
    fn impossible_placements_are_refused() {
        let refused = |replication, partitions| Placement::new(1, &members(3), replication, partitions).unwrap_err();
        assert_matches!(refused(4, 64), PlacementError::MoreReplicasThanNodes { .. });
        assert_matches!(refused(0, 64), PlacementError::NoReplicas);
        assert_matches!(refused(3, 100), PlacementError::PartitionsNotPowerOfTwo(100));
        assert_matches!(refused(3, 131_072), PlacementError::PartitionsNotPowerOfTwo(_));
        assert_matches!(refused(3, 2), PlacementError::FewerPartitionsThanNodes { .. });
    }

    #[test]
    fn keys_spread_over_partitions_evenly() {
        let placement = Placement::new(1, &members(5), 3, 16).unwrap();
        let mut counts = [0_u32; 16];
        for number in 0..16_000 {
            counts[usize::from(placement.partition_of(format!("key{number}").as_bytes()).0)] += 1;
        }
        assert!(counts.iter().all(|count| (850..1_150).contains(count)), "{counts:?}");
    }
}
