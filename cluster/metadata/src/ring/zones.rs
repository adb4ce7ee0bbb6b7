//! Zone-aware replica selection. Nodes in one zone are likely to fail together, so they should not hold the same keys.
//!
//! ```text
//!   eu/a   zone a of the data centre eu          eu   zone and data centre in one          no name   a zone of its own
//!
//!   owners clockwise from partition 23   n1 eu/a    n2 eu/a    n3 eu/b    n4 us/a
//!   replicas of 23 for N = 3             n1         -          n3         n4          three zones, two data centres
//! ```
//!
//! Each replica goes to the zone with the fewest replicas of the partition. Ties go to the data centre with the fewest, then to the
//! first owner in ring order. Nodes without a zone share one unnamed data centre, which also has the zones of hosts, `/10.0.0.1`.
//! If no node has a zone, the replicas are simply the
//! first owners, and the whole cluster is one data centre.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_world::NodeId;

/// The longest name, in bytes.
const NAME_BYTES_MAX: usize = 100;

/// Whether `name` is a valid zone name: `eu/a` for zone `a` of data centre `eu`, or one name for both.
pub fn is_zone_name(name: &str) -> bool {
    let is_part = |part: &str| {
        !part.is_empty()
            && part.chars().all(|letter| letter.is_ascii_alphanumeric() || matches!(letter, '-' | '_' | '.'))
    };
    name.len() <= NAME_BYTES_MAX && name.split('/').count() <= 2 && name.split('/').all(is_part)
}

/// The data centre that a zone belongs to.
pub fn data_centre(zone: &str) -> &str {
    zone.split_once('/').map_or(zone, |(centre, _)| centre)
}

/// The zones of those nodes that have one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Zones {
    names: BTreeMap<NodeId, String>,
    /// Indexed by node id.
    places: Vec<Option<Place>>,
    /// The number of zones and of data centres.
    all: Place,
}

/// Numeric ids of a zone and its data centre.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Place {
    zone: usize,
    centre: usize,
}

impl Zones {
    pub(crate) fn new(names: BTreeMap<NodeId, String>) -> Self {
        let zones: BTreeSet<&str> = names.values().map(String::as_str).collect();
        let centres: BTreeSet<&str> = zones.iter().copied().map(data_centre).filter(|name| !name.is_empty()).collect();
        let number =
            |of: &BTreeSet<&str>, name: &str| if name.is_empty() { of.len() } else { of.range(..name).count() };
        let mut places = vec![None; names.keys().next_back().map_or(0, |last| usize::from(last.0) + 1)];
        for (node, name) in &names {
            let place = Place { zone: number(&zones, name), centre: number(&centres, data_centre(name)) };
            places[usize::from(node.0)] = Some(place);
        }
        let all = Place { zone: zones.len(), centre: centres.len() };
        Self { names, places, all }
    }

    pub(crate) fn names(&self) -> &BTreeMap<NodeId, String> {
        &self.names
    }

    /// Whether no node has a zone.
    pub(super) fn is_empty(&self) -> bool {
        self.names.is_empty()
    }

    /// The number of a node's zone. A node without one has a zone of its own.
    pub(super) fn zone(&self, node: NodeId) -> usize {
        self.place(node).map_or(self.all.zone + usize::from(node.0), |place| place.zone)
    }

    /// The number of a node's data centre. Nodes without a zone share one.
    pub(super) fn centre(&self, node: NodeId) -> usize {
        self.place(node).map_or(self.all.centre, |place| place.centre)
    }

    fn place(&self, node: NodeId) -> Option<Place> {
        self.places.get(usize::from(node.0)).copied().flatten()
    }
}

/// The candidate replicas of a partition, in ring order from that partition.
#[derive(Debug, Clone)]
pub(super) struct Met<'z> {
    zones: &'z Zones,
    /// The replication factor.
    count: usize,
    /// Maximum number of candidates per zone.
    of_zone: usize,
    owners: Vec<NodeId>,
}

impl<'z> Met<'z> {
    /// An empty list, for a ring whose owners span `zones_of_owners` zones.
    pub(super) fn new(zones: &'z Zones, count: usize, zones_of_owners: usize) -> Self {
        // No zone gets a second replica while another has none.
        let of_zone = if zones_of_owners >= count { 1 } else { count };
        Self { zones, count, of_zone, owners: Vec::with_capacity(count + 1) }
    }

    /// Walks the ring until no later owner could be chosen. `owned` gives the number of owners in each zone.
    pub(super) fn look_ahead(&mut self, owners: impl IntoIterator<Item = NodeId>, owned: impl Iterator<Item = usize>) {
        let all: usize = owned.map(|owners| owners.min(self.of_zone)).sum();
        let enough = if self.zones.is_empty() { all.min(self.count) } else { all };
        for owner in owners {
            if self.owners.len() == enough {
                break;
            }
            let zone = self.zones.zone(owner);
            let is_of_zone = |known: &&NodeId| self.zones.zone(**known) == zone;
            if !self.owners.contains(&owner) && self.owners.iter().filter(is_of_zone).count() < self.of_zone {
                self.owners.push(owner);
            }
        }
    }

    /// Moves the start back by one partition, which `owner` owns.
    pub(super) fn step_back(&mut self, owner: NodeId) {
        if let Some(place) = self.owners.iter().position(|known| *known == owner) {
            self.owners[..=place].rotate_right(1);
            return;
        }
        self.owners.insert(0, owner);
        if self.zones.is_empty() {
            self.owners.truncate(self.count);
            return;
        }
        let zone = self.zones.zone(owner);
        let mut of_zone = self.owners.iter().enumerate().filter(|(_, known)| self.zones.zone(**known) == zone);
        if let Some((too_many, _)) = of_zone.nth(self.of_zone) {
            self.owners.remove(too_many);
        }
    }

    /// The replicas of the partition, most preferred first.
    pub(super) fn replicas(&self) -> Vec<NodeId> {
        assert!(self.owners.len() >= self.count, "the ring has at least as many owners as replicas");
        if self.zones.is_empty() {
            return self.owners[..self.count].to_vec();
        }
        let mut chosen: Vec<NodeId> = Vec::with_capacity(self.count);
        while chosen.len() < self.count {
            let crowd = |node: &NodeId| {
                let (zone, centre) = (self.zones.zone(*node), self.zones.centre(*node));
                let in_zone = chosen.iter().filter(|other| self.zones.zone(**other) == zone).count();
                (in_zone, chosen.iter().filter(|other| self.zones.centre(**other) == centre).count())
            };
            let left = self.owners.iter().copied().filter(|node| !chosen.contains(node));
            chosen.push(left.min_by_key(crowd).expect("there are more candidates than chosen replicas"));
        }
        chosen
    }
}

/// How many owners there are in each zone that has any.
pub(super) fn owners_of_zones(owners: impl IntoIterator<Item = NodeId>, zones: &Zones) -> BTreeMap<usize, usize> {
    let mut owned = BTreeMap::new();
    let distinct: BTreeSet<NodeId> = owners.into_iter().collect();
    distinct.into_iter().for_each(|owner| *owned.entry(zones.zone(owner)).or_default() += 1);
    owned
}

/// The preference lists of all partitions, concatenated, with `count` nodes each.
pub fn preference_lists(owners: &[NodeId], zones: &Zones, count: usize) -> Vec<NodeId> {
    let owned = owners_of_zones(owners.iter().copied(), zones);
    let mut met = Met::new(zones, count, owned.len());
    met.look_ahead(owners.iter().copied(), owned.into_values());
    let mut preference = vec![NodeId(0); owners.len() * count];
    for (place, owner) in owners.iter().enumerate().rev() {
        met.step_back(*owner);
        preference[place * count..][..count].copy_from_slice(&met.replicas());
    }
    preference
}

#[cfg(test)]
mod tests {
    use super::*;

    fn zones(names: &[(u16, &str)]) -> Zones {
        Zones::new(names.iter().map(|(node, name)| (NodeId(*node), name.to_string())).collect())
    }

    /// The replicas of the first partition of a ring with these owners.
    fn chosen(zones: &Zones, owners: &[u16], count: usize) -> Vec<u16> {
        let owners: Vec<NodeId> = owners.iter().copied().map(NodeId).collect();
        preference_lists(&owners, zones, count)[..count].iter().map(|node| node.0).collect()
    }

    #[test]
    fn replicas_are_in_as_many_zones_as_there_are_and_then_in_as_many_data_centres() {
        let zones = zones(&[(1, "eu/a"), (2, "eu/a"), (3, "eu/b"), (4, "us/a"), (5, "eu/c")]);
        assert_eq!(chosen(&zones, &[1, 2, 3, 4, 5], 3), [1, 4, 3]);
        assert_eq!(chosen(&zones, &[1, 2, 3, 4, 5], 5), [1, 4, 3, 5, 2]);
        assert_eq!(chosen(&zones, &[2, 1, 3], 3), [2, 3, 1], "two zones, then the next owner");
    }

    #[test]
    fn without_zones_the_first_owners_hold_a_partition() {
        assert_eq!(chosen(&Zones::default(), &[4, 2, 4, 9], 2), [4, 2]);
        assert_eq!(chosen(&Zones::default(), &[4, 4, 2, 9], 3), [4, 2, 9]);
        // A node without a zone shares it with no other.
        assert_eq!(chosen(&zones(&[(1, "eu"), (2, "eu")]), &[1, 2, 3, 4], 3), [1, 3, 4]);
    }

    #[test]
    fn a_name_is_a_zone_or_a_data_centre_and_a_zone() {
        assert!(["eu", "eu/a", "eu-west.1/rack_7"].into_iter().all(is_zone_name));
        assert!(!["", "/", "eu/", "/a", "eu/a/b", "e u", "eu/ä"].into_iter().any(is_zone_name));
    }

    #[test]
    fn what_is_kept_of_the_ring_is_enough_to_choose_from() {
        let mut rng = stormglass_world::Rng::from_seed(3);
        for _ in 0..300 {
            let names = ["a", "b", "c/1", "c/2", "d/1"].map(ToString::to_string);
            let named = (1..=8).filter(|node| node % 4 != 0);
            let zones = Zones::new(named.map(|node| (NodeId(node), rng.pick(&names).unwrap().clone())).collect());
            let owners: Vec<NodeId> = (0..24).map(|_| NodeId(rng.within(1..9) as u16)).collect();
            let distinct: BTreeSet<NodeId> = owners.iter().copied().collect();
            let count = 1 + rng.below(distinct.len() as u64) as usize;
            let lists = preference_lists(&owners, &zones, count);
            for start in 0..owners.len() {
                // All owners, in order of first appearance.
                let mut all = Met { zones: &zones, count, of_zone: usize::MAX, owners: Vec::new() };
                all.look_ahead(owners[start..].iter().chain(&owners[..start]).copied(), std::iter::once(usize::MAX));
                assert_eq!(lists[start * count..][..count], all.replicas(), "{owners:?} from {start} on, {zones:?}");
            }
        }
    }
}
