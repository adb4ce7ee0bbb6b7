//! Raft's safety properties, checked whenever a node applies an entry.
//!
//! Both err on the lenient side: a disk counts as holding an entry from the moment that it is written, and for ever.

use std::collections::{BTreeMap, BTreeSet};

use openraft::{EmptyNode, Entry, EntryPayload, LogId, Membership, StoredMembership};

use crate::Types;

/// What all nodes of a run have done.
#[derive(Default)]
pub struct Invariants {
    holders: BTreeMap<LogId<u64>, BTreeSet<u64>>,
    memberships: BTreeMap<LogId<u64>, Membership<u64, EmptyNode>>,
    applied: BTreeMap<u64, LogId<u64>>,
}

impl Invariants {
    pub fn note_written(&mut self, node: u64, entry: &Entry<Types>) {
        self.holders.entry(entry.log_id).or_default().insert(node);
        if let EntryPayload::Membership(membership) = &entry.payload {
            self.memberships.insert(entry.log_id, membership.clone());
        }
    }

    /// `membership` is the last one up to this entry. A leader may have counted with any later one.
    pub fn check_applied(
        &mut self,
        id: LogId<u64>,
        membership: &StoredMembership<u64, EmptyNode>,
    ) -> Result<(), String> {
        match self.applied.insert(id.index, id) {
            Some(other) if other != id => {
                return Err(format!("applied entry {id}, where another node applied {other}"));
            }
            Some(_) => return Ok(()),
            None => {}
        }
        let holders = self.holders.get(&id).cloned().unwrap_or_default();
        let has_quorum = |membership: &Membership<u64, EmptyNode>| {
            membership.get_joint_config().iter().all(|voters| 2 * voters.intersection(&holders).count() > voters.len())
        };
        let mut possible = self.memberships.iter().filter(|(at, _)| Some(**at) >= *membership.log_id());
        if possible.any(|(_, membership)| has_quorum(membership)) {
            return Ok(());
        }
        let compact = |text: String| text.replace(' ', "");
        let (holders, voters) = (format!("{holders:?}"), format!("{:?}", membership.membership().get_joint_config()));
        Err(format!("entry {id} was committed without a quorum: it is on {} of {}", compact(holders), compact(voters)))
    }
}
