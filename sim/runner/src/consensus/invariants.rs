//! The five safety properties of the Raft paper (figure 3), checked after every event.
//!
//! | property | what must hold |
//! |---|---|
//! | election safety | a term has one leader at most |
//! | leader append-only | a leader never replaces or removes an entry of its log |
//! | log matching | logs that share an entry's index and term are equal up to it |
//! | leader completeness | what was committed is in the log of every later leader |
//! | state machine safety | no two nodes commit different entries at the same index |
//!
//! One additional invariant is checked: nodes with the same log have the same membership.

use std::collections::BTreeMap;

use cluster::raft::{Entry, Machine};
use cluster::world::NodeId;

/// The history of leaders and commits that the invariants need.
#[derive(Debug, Clone, Default, PartialEq, Eq, Hash)]
pub(super) struct History {
    leaders: BTreeMap<u64, NodeId>,
    /// Committed entries by index, each with the term in which it was first seen committed.
    committed: BTreeMap<u64, (Entry, u64)>,
}

impl History {
    /// Checks all invariants. `changed` is the previous state of the machine that just handled an event.
    pub(super) fn check<'m>(
        &mut self,
        changed: Option<&Machine>,
        machines: impl Iterator<Item = (NodeId, &'m Machine)> + Clone,
    ) -> Result<(), String> {
        for (id, machine) in machines.clone() {
            self.elections(id, machine)?;
            self.commits(id, machine)?;
        }
        for (id, machine) in machines.clone().filter(|(_, machine)| machine.is_leader()) {
            self.completeness(id, machine)?;
            let before = changed.filter(|before| before.is_leader() && before.status().term == machine.status().term);
            if let Some(before) = before.filter(|before| before.status().leader == Some(id)) {
                append_only(id, before, machine)?;
            }
        }
        let all: Vec<_> = machines.collect();
        for (place, (one, first)) in all.iter().enumerate() {
            for (other, second) in &all[place + 1..] {
                matching(*one, first, *other, second)?;
                members(*one, first, *other, second)?;
            }
        }
        Ok(())
    }

    fn elections(&mut self, id: NodeId, machine: &Machine) -> Result<(), String> {
        if !machine.is_leader() {
            return Ok(());
        }
        let term = machine.status().term;
        match *self.leaders.entry(term).or_insert(id) {
            leader if leader == id => Ok(()),
            leader => Err(format!("election safety: {leader} and {id} are both leaders of term {term}")),
        }
    }

    fn commits(&mut self, id: NodeId, machine: &Machine) -> Result<(), String> {
        let status = machine.status();
        for index in machine.log().start_index() + 1..=status.committed {
            let entry = machine.log().entry(index).expect("a committed entry is in the log");
            let (known, _) = self.committed.entry(index).or_insert_with(|| (entry.clone(), status.term));
            if known != entry {
                return Err(format!(
                    "state machine safety: at index {index}, {id} committed {entry:?} but another node committed \
                     {known:?}"
                ));
            }
        }
        Ok(())
    }

    fn completeness(&self, id: NodeId, machine: &Machine) -> Result<(), String> {
        let term = machine.status().term;
        for (index, (entry, since)) in self.committed.iter().filter(|(index, _)| **index > machine.log().start_index())
        {
            if *since < term && machine.log().entry(*index) != Some(entry) {
                return Err(format!(
                    "leader completeness: {id} leads term {term} but lacks {entry:?}, committed in term {since}"
                ));
            }
        }
        Ok(())
    }
}

fn append_only(id: NodeId, before: &Machine, after: &Machine) -> Result<(), String> {
    let (before, after) = (before.log(), after.log());
    for index in after.start_index().max(before.start_index()) + 1..=before.last_index() {
        if before.entry(index) != after.entry(index) {
            return Err(format!("leader append-only: leader {id} overwrote entry {index}"));
        }
    }
    Ok(())
}

fn matching(one: NodeId, first: &Machine, other: NodeId, second: &Machine) -> Result<(), String> {
    let (first, second) = (first.log(), second.log());
    let start = first.start_index().max(second.start_index());
    let last = first.last_index().min(second.last_index());
    let shared = (start + 1..=last).rev().find(|index| first.term_at(*index) == second.term_at(*index));
    for index in start + 1..=shared.unwrap_or(start) {
        if first.entry(index) != second.entry(index) {
            return Err(format!("log matching: {one} and {other} share entry {shared:?} and differ at {index}"));
        }
    }
    Ok(())
}

/// The log determines the membership. A node that has not yet learned any membership is exempt.
fn members(one: NodeId, first: &Machine, other: NodeId, second: &Machine) -> Result<(), String> {
    let ((known, _), (also, _)) = (first.log().membership(), second.log().membership());
    let ends = [first, second].map(|machine| (machine.log().last_index(), machine.log().last_term()));
    if ends[0] != ends[1] || known.voters.is_empty() || also.voters.is_empty() || known == also {
        return Ok(());
    }
    Err(format!(
        "members: the logs of {one} and {other} both end at {}, but their memberships differ: {known} and {also}",
        ends[0].0
    ))
}
