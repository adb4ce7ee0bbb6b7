//! Chooses the voters of the metadata group: one, three or five members. The rest are learners.
//!
//! ```text
//!   members   1 2   3 4   5 and more          a new member starts as a learner, and can vote once it has nearly caught up;
//!   voters     1     3        5               a member that lost its disk must leave the group before it can rejoin
//! ```
//!
//! Voters are spread over data centres, and then over zones, so that losing one costs as few votes as possible.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_metadata::Member;
use stormglass_metadata::ring::data_centre;
use stormglass_raft::{Membership, Status};
use stormglass_world::{Limit, NodeId};

/// More voters would slow every change for little gain in fault tolerance.
const VOTERS_MAX: usize = 5;

/// The fewest voters that tolerate one failure. A drain never shrinks the group below this.
const SAFE: usize = 3;

/// How many entries a learner may lag and still be promoted.
const BEHIND_MAX: Limit<u64> = Limit::new("entries that a promoted learner may lag", 64, 1);

/// The next membership change towards the desired voters; `None` if none is needed.
///
/// `strangers` are the members that lost their disks. A member that `is_silent` is never promoted. A voter that `is_dead` gives
/// its vote to a learner, if one is ready.
pub(super) fn next_membership(
    members: &BTreeMap<NodeId, Member>,
    strangers: &BTreeSet<NodeId>,
    is_silent: impl Fn(NodeId) -> bool,
    is_dead: impl Fn(NodeId) -> bool,
    status: &Status,
) -> Option<Membership> {
    let now = &status.membership;
    if now.is_joint() {
        return None;
    }
    let is_usable =
        |node: &NodeId| members.get(node).is_some_and(|member| member.disk != 0) && !strangers.contains(node);
    let usable: BTreeSet<NodeId> = members.keys().copied().filter(is_usable).collect();
    let has_log =
        |node: &NodeId| status.held.get(node).is_some_and(|held| held + BEHIND_MAX.get() >= status.last_index);
    let stays = |node: &&NodeId| !members[node].is_draining;
    // Prefer current voters, to avoid needless changes.
    let mut voting: Vec<NodeId> =
        usable.iter().filter(stays).filter(|node| now.voters.contains(node)).copied().collect();
    // In an idle group, a learner still has the log long after it has died.
    let is_ready = |node: &&NodeId| !now.voters.contains(node) && has_log(node) && !is_silent(**node);
    let ready: Vec<NodeId> = usable.iter().filter(stays).filter(is_ready).copied().collect();
    let replaced: Vec<NodeId> = voting.iter().copied().filter(|voter| is_dead(*voter)).take(ready.len()).collect();
    voting.retain(|voter| !replaced.contains(voter));
    // If the group shrinks, the voters that are down leave first.
    voting.sort_by_key(|voter| is_silent(*voter));
    let mut candidates: Vec<NodeId> = voting.iter().copied().chain(ready).collect();
    let mut most = odd(members.keys().filter(stays).count().min(VOTERS_MAX));
    let staying = most.min(candidates.len());
    if staying < SAFE && now.voters.len() >= SAFE {
        // A draining member keeps its vote until it is removed or can be replaced.
        let leaving = usable.iter().filter(|node| members[node].is_draining && now.voters.contains(node));
        candidates.extend(leaving.take(SAFE - staying));
        most = most.max(SAFE);
    }
    let count = most.min(odd(candidates.len()).max(voting.len()));
    let mut spare = candidates.split_off(count.min(candidates.len()));
    spare.retain(|node| stays(&node) && !is_silent(*node));
    // Replacing the leader costs an election, so it goes last.
    candidates.sort_by_key(|node| Some(*node) != status.leader);
    let mut voters = spread(members, candidates, spare);
    if voters.is_empty() {
        // Draining voters stay until a successor has the log, which it gets only as a learner.
        voters = &now.voters & &usable;
    }
    // Voters that cannot elect a leader could never change again.
    let has_quorum = 2 * voters.iter().filter(|voter| !is_silent(**voter)).count() > voters.len();
    if voters.is_empty() || (voters != now.voters && !has_quorum) {
        return None;
    }
    let learners: BTreeSet<NodeId> = usable.difference(&voters).copied().collect();
    let next = Membership { voters, outgoing: BTreeSet::new(), learners };
    (next != *now).then_some(next)
}

/// Exchanges voters for spare members while that spreads them better. Among equal choices, earlier nodes of both lists vote.
fn spread(members: &BTreeMap<NodeId, Member>, mut voters: Vec<NodeId>, mut spare: Vec<NodeId>) -> BTreeSet<NodeId> {
    loop {
        let now = crowding(members, &voters);
        let after = |(out, into): &(usize, usize)| {
            let mut next = voters.clone();
            next[*out] = spare[*into];
            crowding(members, &next)
        };
        let exchanges = (0..voters.len()).rev().flat_map(|out| (0..spare.len()).map(move |into| (out, into)));
        let Some((out, into)) = exchanges.min_by_key(after).filter(|best| after(best) < now) else { break };
        std::mem::swap(&mut voters[out], &mut spare[into]);
    }
    voters.into_iter().collect()
}

/// How many pairs of voters share a data centre, and how many share a zone. Nodes without a zone share only a data centre.
fn crowding(members: &BTreeMap<NodeId, Member>, voters: &[NodeId]) -> (usize, usize) {
    let mut centres = 0;
    let mut zones = 0;
    for (place, one) in voters.iter().enumerate() {
        for other in &voters[..place] {
            let one = &members[one].zone;
            let other = &members[other].zone;
            centres += usize::from(data_centre(one) == data_centre(other));
            zones += usize::from(one == other && !one.is_empty());
        }
    }
    (centres, zones)
}

/// Rounds down to odd. An even number of voters tolerates no more failures than one fewer, and only arises after a loss.
fn odd(count: usize) -> usize {
    if count.is_multiple_of(2) { count.saturating_sub(1) } else { count }
}

/// The Raft membership at bootstrap.
pub(super) fn founders(members: &BTreeMap<NodeId, Member>) -> Membership {
    let count = odd(members.len().min(VOTERS_MAX));
    let first = members.keys().take(count).copied().collect();
    let may_spread = !crate::upgrade::takes_first_voters(members.values());
    let voters = spread(members, first, members.keys().skip(count).filter(|_| may_spread).copied().collect());
    let learners: Vec<NodeId> = members.keys().filter(|node| !voters.contains(node)).copied().collect();
    Membership::settled(voters, learners)
}

#[cfg(test)]
mod tests {
    use stormglass_protocol::wire::SPEAK_VERSION;

    use super::*;

    fn members(nodes: &[u16]) -> BTreeMap<NodeId, Member> {
        let member = |node: &u16| {
            let member = Member { address: format!("n{node}:1"), disk: 7, speaks: 1, ..Member::default() };
            (NodeId(*node), member)
        };
        nodes.iter().map(member).collect()
    }

    fn set(nodes: &[u16]) -> BTreeSet<NodeId> {
        nodes.iter().copied().map(NodeId).collect()
    }

    fn status(voters: &[u16], learners: &[u16], held: &[(u16, u64)]) -> Status {
        Status {
            term: 1,
            role: "leader",
            leader: Some(NodeId(1)),
            last_index: 1_000,
            committed: 1_000,
            held: held.iter().map(|(node, held)| (NodeId(*node), *held)).collect(),
            membership: Membership { voters: set(voters), outgoing: set(&[]), learners: set(learners) },
        }
    }

    fn next(members: &BTreeMap<NodeId, Member>, strangers: &[u16], status: &Status) -> Option<(Vec<u16>, Vec<u16>)> {
        let next = next_membership(members, &set(strangers), |_| false, |_| false, status)?;
        let numbers = |nodes: BTreeSet<NodeId>| nodes.into_iter().map(|node| node.0).collect();
        Some((numbers(next.voters), numbers(next.learners)))
    }

    #[test]
    fn a_group_that_shrinks_keeps_the_voters_that_are_up() {
        let mut all = members(&[1, 2, 3, 4, 5]);
        all.get_mut(&NodeId(5)).unwrap().is_draining = true;
        let status = Status { leader: Some(NodeId(3)), ..status(&[1, 2, 3, 4, 5], &[], &[(4, 1_000), (5, 1_000)]) };
        let next = next_membership(&all, &set(&[]), |node| node.0 <= 2, |_| false, &status).unwrap();
        assert_eq!(next.voters, set(&[1, 3, 4]));
    }

    #[test]
    fn a_dead_voter_is_replaced_only_by_a_learner_that_is_up() {
        let status = status(&[1, 2, 3], &[4], &[(2, 1_000), (3, 1_000), (4, 1_000)]);
        let voters = |dead: &[u16]| {
            let is_dead = |node: NodeId| dead.contains(&node.0);
            next_membership(&members(&[1, 2, 3, 4]), &set(&[]), is_dead, is_dead, &status).map(|next| next.voters)
        };
        assert_eq!(voters(&[3]), Some(set(&[1, 2, 4])));
        assert_eq!(voters(&[3, 4]), None);
    }

    #[test]
    fn a_draining_voter_stays_until_its_successor_has_the_log() {
        let mut all = members(&[1, 2, 3, 4]);
        all.entry(NodeId(2)).and_modify(|member| member.is_draining = true);
        assert_eq!(next(&all, &[], &status(&[1, 2, 3], &[4], &[(4, 2)])), None);
        assert_eq!(next(&all, &[], &status(&[1, 2, 3], &[4], &[(4, 999)])), Some((vec![1, 3, 4], vec![2])));
    }

    #[test]
    fn a_group_grows_from_one_to_three_to_five_by_members_that_have_the_log() {
        let all = members(&[1, 2, 3]);
        assert_eq!(next(&all, &[], &status(&[1], &[], &[])), Some((vec![1], vec![2, 3])));
        assert_eq!(
            next(&all, &[], &status(&[1], &[2, 3], &[(2, 990), (3, 2)])),
            None,
            "two voters are no better than one"
        );
        let ready = status(&[1], &[2, 3], &[(2, 990), (3, 999)]);
        assert_eq!(next(&all, &[], &ready), Some((vec![1, 2, 3], vec![])));
        let seven = members(&[1, 2, 3, 4, 5, 6, 7]);
        let held = [(2, 1_000), (3, 1_000), (4, 1_000), (5, 1_000), (6, 1_000), (7, 1_000)];
        let grown = status(&[1, 2, 3], &[4, 5, 6, 7], &held);
        assert_eq!(next(&seven, &[], &grown), Some((vec![1, 2, 3, 4, 5], vec![6, 7])));
        assert_eq!(next(&seven, &[], &status(&[3, 4, 5, 6, 7], &[1, 2], &held)), None, "existing voters are kept");
    }

    #[test]
    fn a_learner_that_is_down_is_not_promoted() {
        let mut all = members(&[1, 2, 3, 4]);
        let held = [(2, 1_000), (3, 1_000), (4, 1_000)];
        let voters = |all: &BTreeMap<NodeId, Member>, strangers: &[u16], status: Status| {
            next_membership(all, &set(strangers), |node| node.0 == 3, |_| false, &status)
                .unwrap_or(status.membership)
                .voters
        };
        assert_eq!(voters(&all, &[4], status(&[1, 2, 4], &[3], &held)), set(&[1, 2]), "n4 lost its disk");
        assert_eq!(voters(&all, &[], status(&[1, 2], &[3, 4], &held)), set(&[1, 2, 4]), "n4 is back");
        all.entry(NodeId(4)).and_modify(|member| member.is_draining = true);
        assert_eq!(voters(&all, &[], status(&[1, 2, 4], &[3], &held)), set(&[1, 2, 4]), "n4 has no successor");
    }

    /// n1, n2, ... in these zones.
    fn in_zones(zones: &[&str]) -> BTreeMap<NodeId, Member> {
        let member =
            |zone: &&str| Member { disk: 7, speaks: SPEAK_VERSION, zone: zone.to_string(), ..Member::default() };
        (1..).map(NodeId).zip(zones.iter().map(member)).collect()
    }

    #[test]
    fn voters_are_spread_over_zones_at_bootstrap_and_later() {
        let mut nine = in_zones(&["a", "a", "a", "b", "b", "b", "c", "c", "c"]);
        assert_eq!(founders(&nine).voters, set(&[1, 2, 4, 5, 7]));
        let held: Vec<(u16, u64)> = (1..=9).map(|node| (node, 1_000)).collect();
        let crowded = Status { leader: Some(NodeId(3)), ..status(&[1, 2, 3, 4, 5], &[6, 7, 8, 9], &held) };
        assert_eq!(next(&nine, &[], &crowded).unwrap().0, [1, 3, 4, 5, 7], "the leader stays");
        let without_c = next_membership(&nine, &set(&[]), |node| node.0 >= 7, |_| false, &crowded);
        assert_eq!(without_c, None, "a zone that is down gets no vote");
        nine.get_mut(&NodeId(9)).unwrap().speaks = 4;
        assert_eq!(founders(&nine).voters, set(&[1, 2, 3, 4, 5]), "as an older founder computes them");
        let centres = in_zones(&["eu/a", "eu/b", "eu/c", "us", "us", "asia"]);
        assert_eq!(founders(&centres).voters, set(&[1, 2, 4, 5, 6]), "no data centre has a majority");
    }

    #[test]
    fn one_change_reaches_the_best_spread_of_any_layout() {
        let mut rng = stormglass_world::Rng::from_seed(1);
        for _ in 0..200 {
            let names = ["", "eu/a", "eu/b", "eu/c", "us/a", "us/b", "asia"];
            let zones: Vec<&str> = (0..rng.within(3..9)).map(|_| *rng.pick(&names).unwrap()).collect();
            let all = in_zones(&zones);
            let count = odd(zones.len().min(VOTERS_MAX));
            let mut nodes: Vec<u16> = all.keys().map(|node| node.0).collect();
            rng.shuffle(&mut nodes);
            let held: Vec<(u16, u64)> = nodes.iter().map(|node| (*node, 1_000)).collect();
            let (voters, learners) = nodes.split_at(count);
            let (voters, learners) =
                next(&all, &[], &status(voters, learners, &held)).unwrap_or((voters.to_vec(), learners.to_vec()));
            assert_eq!(next(&all, &[], &status(&voters, &learners, &held)), None, "{zones:?}");
            let subset = |bits: u32| all.keys().filter(|node| bits >> (node.0 - 1) & 1 == 1).copied().collect();
            let subsets = (0..1 << zones.len()).map(subset).filter(|nodes: &Vec<NodeId>| nodes.len() == count);
            let best = subsets.map(|nodes| crowding(&all, &nodes)).min();
            assert_eq!(Some(crowding(&all, &Vec::from_iter(set(&voters)))), best, "{zones:?}");
        }
    }

    #[test]
    fn a_sole_voter_that_is_draining_takes_in_its_successors() {
        let mut all = members(&[1, 2]);
        all.get_mut(&NodeId(1)).unwrap().is_draining = true;
        assert_eq!(next(&all, &[], &status(&[1], &[], &[])), Some((vec![1], vec![2])));
        assert_eq!(next(&all, &[], &status(&[1], &[2], &[(2, 1_000)])), Some((vec![2], vec![1])));
    }

    #[test]
    fn a_voter_that_lost_its_disk_or_leaves_is_replaced() {
        let held = [(2, 1_000), (3, 1_000), (4, 1_000)];
        let all = members(&[1, 2, 3, 4]);
        assert_eq!(next(&all, &[2], &status(&[1, 2, 3], &[4], &held)), Some((vec![1, 3, 4], vec![])));
        let mut leaving = all.clone();
        leaving.get_mut(&NodeId(3)).unwrap().is_draining = true;
        assert_eq!(next(&leaving, &[], &status(&[1, 2, 3], &[4], &held)), Some((vec![1, 2, 4], vec![3])));
        let mut small = members(&[1, 2, 3]);
        small.get_mut(&NodeId(3)).unwrap().is_draining = true;
        assert_eq!(
            next(&small, &[], &status(&[1, 2, 3], &[], &held)),
            None,
            "a draining node votes until it is removed"
        );
        small.insert(NodeId(4), all[&NodeId(4)].clone());
        assert_eq!(next(&small, &[], &status(&[1, 2, 3], &[4], &held)), Some((vec![1, 2, 4], vec![3])));
        let mut unknown = all.clone();
        unknown.get_mut(&NodeId(4)).unwrap().disk = 0;
        assert_eq!(
            next(&unknown, &[], &status(&[1, 2, 3], &[], &held)),
            None,
            "a node that was never contacted is not added"
        );
        let three = members(&[1, 2, 3]);
        assert_eq!(next(&three, &[2], &status(&[1, 2, 3], &[], &held)), Some((vec![1, 3], vec![])));
    }
}
