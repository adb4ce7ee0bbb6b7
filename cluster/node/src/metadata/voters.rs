//! Chooses the voters of the metadata group: one, three or five members. The rest are learners.
//!
//! ```text
//!   members   1 2   3 4   5 and more          a new member starts as a learner, and can vote once it has nearly caught up;
//!   voters     1     3        5               a member that lost its disk must leave the group before it can rejoin
//! ```

use std::collections::{BTreeMap, BTreeSet};

use super::records::Member;
use crate::raft::{Membership, Status};
use crate::world::NodeId;

/// More voters would slow every change for little gain in fault tolerance.
const VOTERS_MAX: usize = 5;

/// The fewest voters that tolerate one failure. A drain never shrinks the group below this.
const SAFE: usize = 3;

/// How many entries a learner may lag and still be promoted.
const BEHIND_MAX: u64 = 64;

/// The next membership change towards the desired voters; `None` if none is needed.
///
/// `strangers` are the members that lost their disks.
pub(super) fn next_membership(
    members: &BTreeMap<NodeId, Member>,
    strangers: &BTreeSet<NodeId>,
    status: &Status,
) -> Option<Membership> {
    let now = &status.membership;
    if now.is_joint() {
        return None;
    }
    let is_usable =
        |node: &NodeId| members.get(node).is_some_and(|member| member.disk != 0) && !strangers.contains(node);
    let usable: BTreeSet<NodeId> = members.keys().copied().filter(is_usable).collect();
    let has_log = |node: &NodeId| status.held.get(node).is_some_and(|held| held + BEHIND_MAX >= status.last_index);
    let stays = |node: &&NodeId| !members[node].is_draining;
    // Prefer current voters, to avoid needless changes.
    let voting: Vec<NodeId> = usable.iter().filter(stays).filter(|node| now.voters.contains(node)).copied().collect();
    let ready = usable.iter().filter(stays).filter(|node| !now.voters.contains(node) && has_log(node)).copied();
    let mut candidates: Vec<NodeId> = voting.iter().copied().chain(ready).collect();
    let mut most = odd(members.keys().filter(stays).count().min(VOTERS_MAX));
    if most < SAFE && now.voters.len() >= SAFE {
        // A draining member keeps its vote until it is removed or can be replaced.
        let leaving = usable.iter().filter(|node| members[node].is_draining && now.voters.contains(node));
        candidates.extend(leaving.take(SAFE - most));
        most = SAFE;
    }
    let count = most.min(odd(candidates.len()).max(voting.len()));
    let mut voters: BTreeSet<NodeId> = candidates.into_iter().take(count).collect();
    if voters.is_empty() {
        // Draining voters stay until a successor has the log, which it gets only as a learner.
        voters = &now.voters & &usable;
    }
    if voters.is_empty() {
        return None;
    }
    let learners: BTreeSet<NodeId> = usable.difference(&voters).copied().collect();
    let next = Membership { voters, outgoing: BTreeSet::new(), learners };
    (next != *now).then_some(next)
}

/// Rounds down to odd. An even number of voters tolerates no more failures than one fewer, and only arises after a loss.
fn odd(count: usize) -> usize {
    if count.is_multiple_of(2) { count.saturating_sub(1) } else { count }
}

/// The Raft membership at bootstrap.
pub(super) fn founders(members: &BTreeMap<NodeId, Member>) -> Membership {
    let count = odd(members.len().min(VOTERS_MAX));
    let (voters, learners) = (members.keys().take(count).copied(), members.keys().skip(count).copied());
    Membership::settled(voters, learners)
}

#[cfg(test)]
mod tests {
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
        let next = next_membership(members, &set(strangers), status)?;
        let numbers = |nodes: BTreeSet<NodeId>| nodes.into_iter().map(|node| node.0).collect();
        Some((numbers(next.voters), numbers(next.learners)))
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
