//! Raft membership: voters, learners, and quorums during joint consensus.
//!
//! ```text
//!   settled   voters {1 2 3}                     a quorum: 2 of them
//!   joint     voters {3 4 5}  outgoing {1 2 3}   a quorum: 2 of the new ones and 2 of the old ones (thesis, section 4.3)
//!   settled   voters {3 4 5}
//! ```
//!
//! Learners receive the log but count towards no quorum.

use std::collections::BTreeSet;
use std::fmt;

use stormglass_world::NodeId;

/// The members of a group.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub struct Membership {
    /// The voters; during joint consensus, the new set.
    pub voters: BTreeSet<NodeId>,
    /// The old voter set during joint consensus; empty otherwise.
    pub outgoing: BTreeSet<NodeId>,
    /// Members that receive the log but do not vote.
    pub learners: BTreeSet<NodeId>,
}

impl Membership {
    /// A non-joint membership.
    pub fn settled(voters: impl IntoIterator<Item = NodeId>, learners: impl IntoIterator<Item = NodeId>) -> Self {
        Self {
            voters: voters.into_iter().collect(),
            outgoing: BTreeSet::new(),
            learners: learners.into_iter().collect(),
        }
    }

    /// Whether one set of voters is replacing another.
    pub fn is_joint(&self) -> bool {
        !self.outgoing.is_empty()
    }

    /// Whether a node's vote counts, in either set.
    pub fn is_voter(&self, node: NodeId) -> bool {
        self.voters.contains(&node) || self.outgoing.contains(&node)
    }

    /// All voters and learners.
    pub fn nodes(&self) -> BTreeSet<NodeId> {
        self.voters.iter().chain(&self.outgoing).chain(&self.learners).copied().collect()
    }

    /// Whether the agreeing nodes are a majority of the voters and, during joint consensus, of the outgoing voters.
    pub fn is_quorum(&self, agrees: impl Fn(NodeId) -> bool) -> bool {
        let majority = |voters: &BTreeSet<NodeId>| {
            let agreeing = voters.iter().filter(|node| agrees(**node)).count();
            agreeing > voters.len() / 2
        };
        majority(&self.voters) && (!self.is_joint() || majority(&self.outgoing))
    }

    /// The highest index replicated on a quorum, given each voter's match index.
    pub fn held_by_quorum(&self, held: impl Fn(NodeId) -> u64) -> u64 {
        let of = |voters: &BTreeSet<NodeId>| {
            let mut indexes: Vec<u64> = voters.iter().map(|node| held(*node)).collect();
            indexes.sort_unstable_by(|one, other| other.cmp(one));
            // Of five, the third highest is held by three.
            indexes.get(voters.len() / 2).copied().unwrap_or(0)
        };
        let incoming = of(&self.voters);
        if self.is_joint() { incoming.min(of(&self.outgoing)) } else { incoming }
    }

    /// The joint membership for the change to `target`, which must not be joint itself.
    pub(super) fn joined_with(&self, target: &Self) -> Self {
        assert!(!self.is_joint() && !target.is_joint(), "membership changes must not overlap");
        Self { outgoing: self.voters.clone(), ..target.clone() }
    }

    /// The members when the outgoing voters have left.
    pub(super) fn without_outgoing(&self) -> Self {
        Self { outgoing: BTreeSet::new(), ..self.clone() }
    }
}

impl fmt::Display for Membership {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names = |nodes: &BTreeSet<NodeId>| nodes.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ");
        write!(formatter, "voters {}", names(&self.voters))?;
        if self.is_joint() {
            write!(formatter, ", outgoing {}", names(&self.outgoing))?;
        }
        if !self.learners.is_empty() {
            write!(formatter, ", learners {}", names(&self.learners))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn nodes(bits: u32) -> BTreeSet<NodeId> {
        (0..7).filter(|node| bits & 1 << node != 0).map(NodeId).collect()
    }

    /// The reference definition of a majority.
    fn is_majority(voters: u32, agreeing: u32) -> bool {
        let (yes, no) = ((voters & agreeing).count_ones(), (voters & !agreeing).count_ones());
        yes > no
    }

    #[test]
    fn a_quorum_is_more_than_half_of_each_set_for_all_sets_of_up_to_seven() {
        for voters in 1..128_u32 {
            for outgoing in 0..128_u32 {
                let membership = Membership { voters: nodes(voters), outgoing: nodes(outgoing), ..Default::default() };
                // Nodes outside both sets have no effect.
                let members = voters | outgoing;
                let mut agreeing = members;
                loop {
                    let expected = is_majority(voters, agreeing) && (outgoing == 0 || is_majority(outgoing, agreeing));
                    let found = membership.is_quorum(|node| agreeing & 1 << node.0 != 0);
                    assert_eq!(found, expected, "{membership}, agreeing {:?}", nodes(agreeing));
                    if agreeing == 0 {
                        break;
                    }
                    agreeing = (agreeing - 1) & members;
                }
            }
        }
    }

    #[test]
    fn what_a_quorum_holds_is_the_highest_index_that_a_quorum_holds() {
        // For every pair of sets and several logs, the result has a quorum and the next index does not.
        let mut number = 1_u64;
        for voters in 1..128_u32 {
            for outgoing in 0..128_u32 {
                let membership = Membership { voters: nodes(voters), outgoing: nodes(outgoing), ..Default::default() };
                let mut held = [0_u64; 7];
                for held in &mut held {
                    number = number.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
                    *held = number >> 62;
                }
                let found = membership.held_by_quorum(|node| held[usize::from(node.0)]);
                let has_quorum = |index: u64| membership.is_quorum(|node| held[usize::from(node.0)] >= index);
                assert!(has_quorum(found) && !has_quorum(found + 1), "{membership}, {held:?}: {found}");
            }
        }
    }

    #[test]
    fn any_two_quorums_of_neighbouring_memberships_meet() {
        // Settled, joint, settled: a leader of one and a leader of the next cannot both be elected in one term.
        for (old, new) in (1..32_u32).flat_map(|old| (1..32_u32).map(move |new| (old, new))) {
            let before = Membership { voters: nodes(old), ..Default::default() };
            let during = before.joined_with(&Membership { voters: nodes(new), ..Default::default() });
            let after = during.without_outgoing();
            let quorums = |membership: &Membership| -> Vec<u32> {
                (0..32).filter(|set| membership.is_quorum(|node| set & 1 << node.0 != 0)).collect()
            };
            let joint = quorums(&during);
            let meet = |others: &[u32]| joint.iter().all(|one| others.iter().all(|other| one & other != 0));
            assert!(meet(&quorums(&before)) && meet(&quorums(&after)) && meet(&joint), "{during}");
        }
    }

    #[test]
    fn an_empty_set_is_not_a_quorum() {
        assert!(!Membership::default().is_quorum(|_| true));
        assert_eq!(Membership::default().held_by_quorum(|_| 9), 0);
    }
}
