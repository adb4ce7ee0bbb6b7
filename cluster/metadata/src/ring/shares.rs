//! Computes each node's target share of replicas from its weight, within the constraints of its zone.
//!
//! ```text
//!   N = 3, weights equal      a: n1 n2 n3     b: n4 n5     c: n6           every partition has one replica in each zone
//!                                a third each    half each    all of them
//! ```
//!
//! Replicas are assigned to zones in rounds ([`super::zones`]). Full rounds are fixed. The last, partial round is divided among zones
//! and data centres by weight, up to one replica of each partition.

use std::collections::BTreeMap;

use stormglass_world::NodeId;

use super::zones::Zones;

/// Each node's target replica count.
pub(super) fn shares(
    weights: &BTreeMap<NodeId, u32>,
    zones: &Zones,
    replication: usize,
    partitions: usize,
) -> BTreeMap<NodeId, i64> {
    if zones.is_empty() {
        return shares_of_one(weights, partitions * replication, partitions);
    }
    let mut shares: BTreeMap<NodeId, i64> = weights.keys().map(|node| (*node, 0)).collect();
    let partitions = partitions as u64;
    let mut centres = centres(weights, zones);
    let by_centre: Vec<Part> = last_round(&mut centres, replication)
        .into_iter()
        .zip(&centres)
        .map(|(round, zones)| {
            let least = zones.iter().map(|zone| zone.rounds).sum::<u64>() + round.sure;
            let weight = zones.iter().map(Zone::weight).sum();
            Part { least: least * partitions, most: (least + u64::from(round.may_have_more)) * partitions, weight }
        })
        .collect();
    for (of_centre, zones) in divide(partitions * replication as u64, &by_centre).into_iter().zip(&centres) {
        let by_zone = zones.iter().map(|zone| Part {
            least: zone.rounds * partitions,
            most: (zone.rounds + u64::from(zone.has_more())) * partitions,
            weight: zone.weight(),
        });
        for (of_zone, zone) in divide(of_centre, &by_zone.collect::<Vec<_>>()).into_iter().zip(zones) {
            let by_node = zone.nodes.iter().map(|(_, weight)| Part { least: 0, most: partitions, weight: *weight });
            let of_nodes = divide(of_zone, &by_node.collect::<Vec<_>>());
            shares.extend(zone.nodes.iter().zip(of_nodes).map(|((node, _), share)| (*node, share as i64)));
        }
    }
    shares
}

/// A zone's nodes of non-zero weight, with their weights.
#[derive(Debug, Default)]
struct Zone {
    nodes: Vec<(NodeId, u64)>,
    /// Replicas per partition that the zone gets from full rounds.
    rounds: u64,
}

impl Zone {
    fn weight(&self) -> u64 {
        self.nodes.iter().map(|(_, weight)| weight).sum()
    }

    /// Whether it has a node for one more replica.
    fn has_more(&self) -> bool {
        self.nodes.len() as u64 > self.rounds
    }
}

/// The zones of each data centre.
fn centres(weights: &BTreeMap<NodeId, u32>, zones: &Zones) -> Vec<Vec<Zone>> {
    let mut centres: BTreeMap<usize, BTreeMap<usize, Zone>> = BTreeMap::new();
    for (node, weight) in weights.iter().filter(|(_, weight)| **weight > 0) {
        let centre = centres.entry(zones.centre(*node)).or_default();
        centre.entry(zones.zone(*node)).or_default().nodes.push((*node, u64::from(*weight)));
    }
    centres.into_values().map(|zones| zones.into_values().collect()).collect()
}

/// A data centre's part of the last round, in which not every zone gets a replica.
#[derive(Debug, Clone, Copy, Default)]
struct Round {
    /// Replicas that it gets of every partition.
    sure: u64,
    /// Whether it gets one more replica of some partitions.
    may_have_more: bool,
}

/// Assigns the full rounds, and returns each data centre's part of the remainder.
fn last_round(centres: &mut [Vec<Zone>], replication: usize) -> Vec<Round> {
    let mut left = replication as u64;
    loop {
        let open = centres.iter().flatten().filter(|zone| zone.has_more()).count() as u64;
        if open == 0 || open > left {
            break;
        }
        centres.iter_mut().flatten().filter(|zone| zone.has_more()).for_each(|zone| zone.rounds += 1);
        left -= open;
    }
    let mut rounds = vec![Round::default(); centres.len()];
    while left > 0 {
        let has = |centre: usize| centres[centre].iter().map(|zone| zone.rounds).sum::<u64>() + rounds[centre].sure;
        let open = |centre: &usize| {
            centres[*centre].iter().filter(|zone| zone.has_more()).count() as u64 > rounds[*centre].sure
        };
        let Some(fewest) = (0..centres.len()).filter(open).map(has).min() else { break };
        let next: Vec<usize> = (0..centres.len()).filter(open).filter(|centre| has(*centre) == fewest).collect();
        if next.len() as u64 > left {
            next.into_iter().for_each(|centre| rounds[centre].may_have_more = true);
            break;
        }
        left -= next.len() as u64;
        next.into_iter().for_each(|centre| rounds[centre].sure += 1);
    }
    rounds
}

/// The bounds and weight of one part in [`divide`].
#[derive(Debug, Clone, Copy)]
struct Part {
    least: u64,
    most: u64,
    weight: u64,
}

/// Divides `total` by weight, within the bounds of each part.
fn divide(total: u64, parts: &[Part]) -> Vec<u64> {
    /// Fixed-point scale: steps per unit at weight 1.
    const FINE: u128 = 1 << 16;
    let at = |level: u128| -> Vec<u64> {
        let share = |part: &Part| {
            let share = u64::try_from(u128::from(part.weight) * level / FINE).unwrap_or(u64::MAX);
            share.clamp(part.least, part.most)
        };
        parts.iter().map(share).collect()
    };
    let (mut low, mut high) = (0_u128, (u128::from(total) + 1) * FINE);
    while low + 1 < high {
        let middle = (low + high) / 2;
        if at(middle).iter().sum::<u64>() <= total { low = middle } else { high = middle }
    }
    let mut shares = at(low);
    let mut left = total.saturating_sub(shares.iter().sum());
    for (share, part) in shares.iter_mut().zip(parts) {
        let more = u64::from(left > 0 && *share < part.most);
        *share += more;
        left -= more;
    }
    shares
}

/// Shares by weight alone, without zones. No node can hold more than one replica of a partition.
fn shares_of_one(weights: &BTreeMap<NodeId, u32>, replicas: usize, partitions: usize) -> BTreeMap<NodeId, i64> {
    let mut shares: BTreeMap<NodeId, i64> = weights.keys().map(|node| (*node, 0)).collect();
    let (mut left, mut open) = (replicas as u64, weights.clone());
    loop {
        let all: u64 = open.values().map(|weight| u64::from(*weight)).sum();
        if all == 0 {
            return shares;
        }
        let share = |weight: u32| (left * u64::from(weight) + all / 2) / all;
        let full: Vec<NodeId> =
            open.iter().filter(|(_, weight)| share(**weight) > partitions as u64).map(|(node, _)| *node).collect();
        if full.is_empty() {
            open.iter().for_each(|(node, weight)| _ = shares.insert(*node, share(*weight) as i64));
            return shares;
        }
        for node in full {
            open.remove(&node);
            shares.insert(node, partitions as i64);
            left = left.saturating_sub(partitions as u64);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn shares_in(replication: usize, nodes: &[(u16, u32, &str)]) -> Vec<i64> {
        let weights = nodes.iter().map(|(node, weight, _)| (NodeId(*node), *weight)).collect();
        let named = nodes.iter().filter(|(_, _, zone)| !zone.is_empty());
        let zones = Zones::new(named.map(|(node, _, zone)| (NodeId(*node), zone.to_string())).collect());
        shares(&weights, &zones, replication, 60).into_values().collect()
    }

    #[test]
    fn a_zone_holds_one_of_each_partition_however_few_nodes_it_has() {
        let uneven = [(1, 100, "a"), (2, 100, "a"), (3, 100, "a"), (4, 100, "b"), (5, 100, "b"), (6, 100, "c")];
        assert_eq!(shares_in(3, &uneven), [20, 20, 20, 30, 30, 60]);
        assert_eq!(shares_in(2, &uneven), [20, 20, 20, 20, 20, 20]);
        assert_eq!(shares_in(4, &uneven), [36, 36, 36, 36, 36, 60]);
    }

    #[test]
    fn data_centres_share_what_their_zones_could_hold_alone() {
        // Two replicas are never both in eu, whose zones could take them.
        let nodes = [(1, 100, "eu/a"), (2, 100, "eu/b"), (3, 100, "us/a")];
        assert_eq!(shares_in(2, &nodes), [30, 30, 60]);
    }

    #[test]
    fn weights_count_within_a_zone_and_a_node_that_leaves_gets_nothing() {
        assert_eq!(shares_in(2, &[(1, 200, "a"), (2, 100, "a"), (3, 100, "b"), (4, 0, "b")]), [40, 20, 60, 0]);
        assert_eq!(shares_in(3, &[(1, 100, ""), (2, 100, ""), (3, 100, ""), (4, 100, "")]), [45, 45, 45, 45]);
    }
}
