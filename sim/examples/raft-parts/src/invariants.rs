//! Raft's safety properties, checked whenever a node applies an entry.
//!
//! Both err on the lenient side: a disk counts as holding an entry from the moment that its sync is called, and for ever.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

/// The sets of voters of one membership. A joint one has two.
type Voters = Vec<BTreeSet<u64>>;

/// What all nodes of a run have done. An `Id` names a log entry.
pub struct Invariants<Id> {
    holders: BTreeMap<Id, BTreeSet<u64>>,
    memberships: BTreeMap<Id, Voters>,
    applied: BTreeMap<u64, Id>,
}

impl<Id> Default for Invariants<Id> {
    fn default() -> Self {
        Self { holders: BTreeMap::new(), memberships: BTreeMap::new(), applied: BTreeMap::new() }
    }
}

impl<Id: Copy + Ord + Display> Invariants<Id> {
    pub fn note_synced(&mut self, node: u64, id: Id) {
        self.holders.entry(id).or_default().insert(node);
    }

    pub fn note_membership(&mut self, id: Id, voters: &[BTreeSet<u64>]) {
        self.memberships.insert(id, voters.to_vec());
    }

    /// `membership` is the last one up to this entry. A leader may have counted with any later one.
    pub fn check_applied(&mut self, index: u64, id: Id, membership: Option<Id>) -> Result<(), String> {
        match self.applied.insert(index, id) {
            Some(other) if other != id => {
                return Err(format!("applied entry {id}, where another node applied {other}"));
            }
            Some(_) => return Ok(()),
            None => {}
        }
        let holders = self.holders.get(&id).cloned().unwrap_or_default();
        let has_quorum = |sets: &Voters| sets.iter().all(|set| 2 * set.intersection(&holders).count() > set.len());
        if self.memberships.iter().any(|(at, voters)| Some(*at) >= membership && has_quorum(voters)) {
            return Ok(());
        }
        let voters = membership.and_then(|at| self.memberships.get(&at)).cloned().unwrap_or_default();
        let holders = format!("{holders:?}").replace(' ', "");
        let voters = format!("{voters:?}").replace(' ', "");
        Err(format!("entry {id} was committed without a quorum: it is on {holders} of {voters}"))
    }
}
