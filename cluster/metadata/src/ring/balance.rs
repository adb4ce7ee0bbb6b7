//! Plans partition moves, so that every node reaches its share with as little data movement as possible.
//!
//! ```text
//!   held now    n1 40   n2 38   n3 38   n4 38   n5 38   n6 0        a sixth node of equal weight
//!   wanted         32      32      32      32      32     32
//!   greedy: each move is the one that reduces the imbalance most per replica copied
//! ```
//!
//! Load is counted in replicas, not owned partitions, because replicas also depend on the neighbouring owners. The plan is
//! deterministic for given owners and weights, and replanning after a prefix of it yields the rest.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_world::NodeId;

use super::shares::shares;
use super::token::PartitionId;
use super::zones::{Met, Zones, owners_of_zones, preference_lists};

/// Maximum number of candidate partitions per move. More would not noticeably improve the plan.
const LOOKED_AT_MAX: usize = 128;

/// Up to `most` ownership changes, in plan order.
///
/// A node of weight 0 is emptied. Unless `evenly`, only the partitions of such nodes move. Shares are computed for the default
/// replication factor. At least `owners_min` nodes keep or get a partition, for keyspaces with a higher factor.
pub fn moves(
    owners: &[NodeId],
    zones: &Zones,
    (replication, owners_min): (usize, usize),
    weights: &BTreeMap<NodeId, u32>,
    evenly: bool,
    most: usize,
) -> Vec<(PartitionId, NodeId)> {
    let mut wanted = shares(weights, zones, replication, owners.len());
    if wanted.values().filter(|share| **share > 0).count() < owners_min {
        wanted.iter_mut().filter(|(node, share)| **share == 0 && weights[node] > 0).for_each(|(_, share)| *share = 1);
    }
    if weights.values().filter(|weight| **weight > 0).count() < replication {
        return Vec::new();
    }
    let mut balance = Balance::new(owners.to_vec(), zones, replication, &wanted);
    let (mut moves, mut moved) = (Vec::new(), BTreeSet::new());
    while moves.len() < most
        && let Some((place, to)) = balance.next(evenly, owners_min)
        // Moving a partition twice would lengthen the plan without improving it.
        && moved.insert(place)
    {
        balance.give(place, to);
        moves.push((PartitionId(place as u16), to));
    }
    moves
}

/// Partition owners and the counts derived from them.
struct Balance<'w> {
    owners: Vec<NodeId>,
    /// How many partitions each owns.
    owned: BTreeMap<NodeId, usize>,
    zones: &'w Zones,
    owners_of_zones: BTreeMap<usize, usize>,
    replication: usize,
    held: BTreeMap<NodeId, i64>,
    wanted: &'w BTreeMap<NodeId, i64>,
}

/// The effect of changing one partition's owner.
struct Effect {
    /// The change in each node's replica count.
    held: BTreeMap<NodeId, i64>,
    /// Replicas that must be copied.
    copied: i64,
}

impl<'w> Balance<'w> {
    fn new(owners: Vec<NodeId>, zones: &'w Zones, replication: usize, wanted: &'w BTreeMap<NodeId, i64>) -> Self {
        let mut held: BTreeMap<NodeId, i64> = wanted.keys().map(|node| (*node, 0)).collect();
        for node in preference_lists(&owners, zones, replication) {
            *held.entry(node).or_default() += 1;
        }
        let mut owned = BTreeMap::new();
        owners.iter().for_each(|owner| *owned.entry(*owner).or_default() += 1);
        let owners_of_zones = owners_of_zones(owners.iter().copied(), zones);
        Self { owners, owned, zones, owners_of_zones, replication, held, wanted }
    }

    fn is_leaving(&self, node: NodeId) -> bool {
        self.wanted.get(&node).is_none_or(|wanted| *wanted == 0)
    }

    /// How many replicas a node holds above its share.
    fn excess(&self, node: NodeId) -> i64 {
        self.held.get(&node).copied().unwrap_or(0) - self.wanted.get(&node).copied().unwrap_or(0)
    }

    /// The best partition to move, and its new owner.
    fn next(&self, evenly: bool, owners_min: usize) -> Option<(usize, NodeId)> {
        let leaving = self.owners.iter().position(|owner| self.is_leaving(*owner));
        if leaving.is_none() && !evenly {
            return None;
        }
        let mut takers: Vec<NodeId> = self.wanted.keys().copied().filter(|node| !self.is_leaving(*node)).collect();
        let is_new = |node: &NodeId| !self.owned.contains_key(node);
        let needs_owner = takers.iter().filter(|node| !is_new(node)).count() < owners_min && takers.iter().any(is_new);
        takers.retain(|node| !needs_owner || is_new(node));
        takers.sort_by_key(|node| self.excess(*node));
        let emptiest = *takers.first()?;
        takers.truncate(2);
        takers.retain(|taker| *taker == emptiest || self.excess(*taker) < 0);
        let stride = self.owners.len().div_ceil(LOOKED_AT_MAX);
        let mut best: Option<(i64, usize, NodeId)> = None;
        for taker in takers {
            // Vary the sample between moves, or a large ring would run out of candidates.
            let first = self.owners.iter().filter(|owner| **owner == taker).count() % stride;
            for place in (first..self.owners.len()).step_by(stride) {
                let owner = self.owners[place];
                if owner == taker || (leaving.is_some() && !self.is_leaving(owner)) {
                    continue;
                }
                let is_needed =
                    self.owned[&owner] == 1 && (needs_owner || self.owned.len() <= owners_min && !is_new(&taker));
                if is_needed && !self.is_leaving(owner) {
                    continue;
                }
                let effect = self.effect(place, taker);
                let better = |(node, more): (&NodeId, &i64)| {
                    let excess = self.excess(*node);
                    excess * excess - (excess + more) * (excess + more)
                };
                // In thousandths, per replica copied.
                let gain = effect.held.iter().map(better).sum::<i64>() * 1_000 / effect.copied.max(1);
                if (gain > 500 || leaving.is_some() || needs_owner) && best.is_none_or(|(most, _, _)| gain > most) {
                    best = Some((gain, place, taker));
                }
            }
        }
        // A draining node must be emptied even if the sample contained none of its partitions.
        best.map(|(_, place, taker)| (place, taker)).or_else(|| leaving.map(|place| (place, emptiest)))
    }

    fn give(&mut self, place: usize, to: NodeId) {
        for (node, more) in self.effect(place, to).held {
            *self.held.entry(node).or_default() += more;
        }
        let owner = std::mem::replace(&mut self.owners[place], to);
        *self.owned.entry(to).or_default() += 1;
        self.owned.entry(owner).and_modify(|owned| *owned -= 1);
        self.owned.retain(|_, owned| *owned > 0);
        self.owners_of_zones = owners_of_zones(self.owned.keys().copied(), self.zones);
    }

    /// Walks backwards from `place` over the partitions whose replicas depend on its owner, until all replicas are found before it.
    fn effect(&self, place: usize, to: NodeId) -> Effect {
        let mut effect = Effect { held: BTreeMap::new(), copied: 0 };
        let (owner, all) = (self.owners[place], self.owners.len());
        let (is_last, is_first) = (self.owned[&owner] == 1, !self.owned.contains_key(&to));
        // The move would leave too few owners.
        if self.owned.len() + usize::from(is_first) - usize::from(is_last) < self.replication {
            return effect;
        }
        let (left, arrived) = (self.zones.zone(owner), self.zones.zone(to));
        let is_gone = is_last && self.owners_of_zones[&left] == 1 && left != arrived;
        let is_new = !self.owners_of_zones.contains_key(&arrived);
        let zones = self.owners_of_zones.len() - usize::from(is_gone);
        // Adding or removing a zone can change every partition's replicas. So can an owner, when zones hold several replicas.
        let changes = is_gone || is_new || (zones < self.replication && (is_last || is_first));
        let concerns_all = changes && !self.zones.is_empty();
        let mut before = Met::new(self.zones, self.replication, zones);
        let behind = self.owners[place + 1..].iter().chain(&self.owners[..place]).copied();
        let owners = |(zone, owners): (&usize, &usize)| owners - usize::from(is_last && *zone == left);
        before.look_ahead(behind, self.owners_of_zones.iter().map(owners));
        let mut after = before.clone();
        before.step_back(owner);
        after.step_back(to);
        let mut between = Vec::new();
        for back in 1..=all {
            let (had, has) = (before.replicas(), after.replicas());
            if !concerns_all && had.iter().all(|node| between.contains(node)) {
                break;
            }
            for node in has.iter().filter(|node| !had.contains(node)) {
                *effect.held.entry(*node).or_default() += 1;
                effect.copied += 1;
            }
            for node in had.iter().filter(|node| !has.contains(node)) {
                *effect.held.entry(*node).or_default() -= 1;
            }
            let earlier = self.owners[(place + all - back) % all];
            before.step_back(earlier);
            after.step_back(earlier);
            if !between.contains(&earlier) {
                between.push(earlier);
            }
        }
        effect
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ring::Placement;

    fn nodes(count: u16) -> Vec<NodeId> {
        (1..=count).map(NodeId).collect()
    }

    fn held(owners: &[NodeId], zones: &Zones) -> BTreeMap<NodeId, usize> {
        let mut held = BTreeMap::new();
        preference_lists(owners, zones, 3).into_iter().for_each(|node| *held.entry(node).or_default() += 1);
        held
    }

    fn zones(names: &[&str]) -> Zones {
        Zones::new((1..).map(NodeId).zip(names.iter().map(ToString::to_string)).collect())
    }

    #[track_caller]
    fn try_out(partitions: u32, before: u16, weights: &[(u16, u32)]) {
        try_out_in(&Zones::default(), partitions, before, weights);
    }

    /// Executes the plan in steps, and compares the number of copies with the minimum.
    #[track_caller]
    fn try_out_in(zones: &Zones, partitions: u32, before: u16, weights: &[(u16, u32)]) {
        let placement = Placement::new(1, &nodes(before), 3, partitions).unwrap();
        let weights: BTreeMap<NodeId, u32> = weights.iter().map(|(node, weight)| (NodeId(*node), *weight)).collect();
        let first: Vec<NodeId> = placement.owners().to_vec();
        let whole = moves(&first, zones, (3, 3), &weights, true, usize::MAX);
        let (mut owners, mut steps) = (first.clone(), Vec::new());
        loop {
            let step = moves(&owners, zones, (3, 3), &weights, true, 7);
            if step.is_empty() {
                break;
            }
            step.iter().for_each(|(partition, to)| owners[usize::from(partition.0)] = *to);
            steps.extend(step);
            assert!(steps.len() <= 2 * owners.len(), "the plan must terminate");
        }
        assert_eq!(
            steps[..7.min(steps.len())],
            whole[..7.min(whole.len())],
            "a partial plan is a prefix of the full plan"
        );
        let (was, is, wanted) = (held(&first, zones), held(&owners, zones), shares(&weights, zones, 3, owners.len()));
        let least: i64 =
            wanted.iter().map(|(node, wanted)| (wanted - was.get(node).copied().unwrap_or(0) as i64).max(0)).sum();
        let lists = [&first, &owners].map(|owners| preference_lists(owners, zones, 3));
        let copied: usize = lists[1]
            .chunks(3)
            .zip(lists[0].chunks(3))
            .map(|(has, had)| has.iter().filter(|node| !had.contains(node)).count())
            .sum();
        assert!(copied as f64 <= 1.1 * least as f64 + 2.0, "{copied} copied, the minimum is {least}");
        for (node, wanted) in wanted {
            let is = is.get(&node).copied().unwrap_or(0) as i64;
            assert!((is - wanted).abs() as f64 <= 0.1 * wanted as f64, "{node} has {is}, expected {wanted}");
        }
    }

    #[test]
    fn the_incremental_effect_of_an_owner_change_matches_a_full_recount() {
        let mut rng = stormglass_world::Rng::from_seed(5);
        let zoned = zones(&["eu/a", "eu/a", "eu/b", "us/a", "us/b", "us/b"]);
        for round in 0..600 {
            let zones = if round % 2 == 0 { &zoned } else { &Zones::default() };
            let (members, replication) = (rng.within(3..8), rng.within(1..4) as usize);
            let mut owners: Vec<NodeId> = (0..16).map(|_| NodeId(rng.within(1..members + 1) as u16)).collect();
            if owners.iter().collect::<BTreeSet<_>>().len() < replication {
                continue;
            }
            let (place, to) = (rng.within(0..16) as usize, NodeId(rng.within(1..9) as u16));
            let wanted = BTreeMap::new();
            let effect = Balance::new(owners.clone(), zones, replication, &wanted).effect(place, to);
            let before = preference_lists(&owners, zones, replication);
            owners[place] = to;
            let mut held: BTreeMap<NodeId, i64> = BTreeMap::new();
            if owners.iter().collect::<BTreeSet<_>>().len() >= replication {
                before.into_iter().for_each(|node| *held.entry(node).or_default() -= 1);
                let after = preference_lists(&owners, zones, replication);
                after.into_iter().for_each(|node| *held.entry(node).or_default() += 1);
            }
            let moved =
                |held: BTreeMap<NodeId, i64>| held.into_iter().filter(|(_, more)| *more != 0).collect::<Vec<_>>();
            assert_eq!(moved(effect.held), moved(held), "{owners:?}, {place} to {to}");
        }
    }

    #[test]
    fn every_node_ends_near_its_share_and_hardly_more_is_copied_than_must_be() {
        for partitions in [64, 256, 1_024] {
            try_out(partitions, 3, &[(1, 1), (2, 1), (3, 1), (4, 1)]);
            try_out(partitions, 5, &[(1, 1), (2, 1), (3, 1), (4, 1), (5, 1), (6, 1)]);
            try_out(partitions, 5, &[(1, 1), (2, 0), (3, 1), (4, 1), (5, 1)]);
            try_out(partitions, 5, &[(1, 1), (2, 1), (3, 0), (4, 1), (5, 1), (6, 1), (7, 1)]);
        }
        try_out(256, 5, &[(1, 1), (2, 1), (3, 1), (4, 1), (5, 1), (6, 2)]);
    }

    #[test]
    fn the_same_holds_for_what_is_possible_in_its_zone() {
        let equal = |nodes: u16| (1..=nodes).map(|node| (node, 1)).collect::<Vec<_>>();
        for partitions in [64, 256] {
            let three = ["a", "b", "c", "a", "b", "c", "a"];
            for (before, after) in [(3, 4), (3, 6), (5, 6), (6, 7)] {
                try_out_in(&zones(&three), partitions, before, &equal(after));
            }
            try_out_in(&zones(&three), partitions, 6, &[(1, 1), (2, 1), (3, 1), (4, 0), (5, 1), (6, 1)]);
            try_out_in(&zones(&["eu/a", "eu/b", "us/a", "us/b", "eu/a", "us/a"]), partitions, 4, &equal(6));
            try_out_in(&zones(&["a", "a", "b", "b", "c"]), partitions, 4, &equal(5));
        }
    }

    #[test]
    fn every_step_leaves_enough_owners_for_the_highest_replication_factor() {
        let mut rng = stormglass_world::Rng::from_seed(9);
        let count = |owners: &[NodeId]| owners.iter().collect::<BTreeSet<_>>().len();
        for _ in 0..2_000 {
            let mut owners: Vec<NodeId> = (0..8).map(|_| NodeId(rng.within(1..5) as u16)).collect();
            let weight = |node| (node, *rng.pick(&[0, 1, 100, 100, 400]).unwrap());
            let weights: BTreeMap<NodeId, u32> = nodes(6).into_iter().map(weight).collect();
            let owners_min = weights.values().filter(|weight| **weight > 0).count().min(rng.within(1..6) as usize);
            let (first, evenly) = (count(&owners), rng.chance(1, 2));
            for _ in 0..40 {
                for (partition, to) in moves(&owners, &Zones::default(), (1, owners_min), &weights, evenly, 1) {
                    owners[usize::from(partition.0)] = to;
                }
                assert!(count(&owners) >= owners_min.min(first), "{owners:?} by {weights:?}");
            }
            assert!(owners_min == 0 || owners.iter().all(|owner| weights[owner] > 0), "{owners:?} by {weights:?}");
            assert!(!evenly || count(&owners) >= owners_min, "{owners:?} by {weights:?}");
        }
    }

    #[test]
    fn a_balanced_ring_is_unchanged_and_by_default_only_leaving_nodes_are_drained() {
        let owners: Vec<NodeId> = {
            let placement = Placement::new(1, &nodes(3), 3, 64).unwrap();
            placement.owners().to_vec()
        };
        let weights =
            |leaving: u32| [(1, leaving), (2, 1), (3, 1), (4, 1)].map(|(node, weight)| (NodeId(node), weight));
        assert_eq!(
            moves(&owners, &Zones::default(), (3, 3), &BTreeMap::from_iter(weights(1).into_iter().take(3)), true, 9),
            []
        );
        assert_eq!(moves(&owners, &Zones::default(), (3, 3), &weights(1).into(), false, 9), []);
        let emptied = moves(&owners, &Zones::default(), (3, 3), &weights(0).into(), false, usize::MAX);
        assert_eq!(emptied.len(), owners.iter().filter(|owner| **owner == NodeId(1)).count());
        // Partitions stay if no node can take them.
        assert_eq!(
            moves(&owners, &Zones::default(), (3, 3), &BTreeMap::from_iter(weights(0).into_iter().take(3)), true, 9),
            []
        );
    }
}
