//! Changes replication factors online.
//!
//! ```text
//!   SetReplication   replication-targets {"2":3}                  the cluster rebalances first if too few nodes own partitions
//!   Resize           a step: keyspace 2 has {"now":1,"next":3}    operations need their level in both sets
//!   all filled       keyspace 2 has 3 replicas
//! ```
//!
//! An aborted step keeps its target, and the leader starts it again.

use std::collections::{BTreeMap, BTreeSet};

use stormglass_model::outcome::Level;

use super::command::Command;
use super::internal::document_of;
use super::outcome::{Done, Refused};
use super::records::{Balance, Keyspace, Plan};
use super::state::Metadata;
use super::stored_text::DEFAULT_KEYSPACE;
use crate::ring::{DATA_KEYSPACE, Factor};

pub const TARGETS: &str = "replication-targets";

impl Metadata {
    /// The target factor of each keyspace that has not reached it yet, by id.
    pub(super) fn targets(&self) -> BTreeMap<u32, usize> {
        self.table.get(TARGETS).unwrap_or_default()
    }

    /// Unfinished replication changes as (current, target), by keyspace name. The default keyspace has the empty name.
    pub fn replication_changes(&self) -> BTreeMap<String, (usize, usize)> {
        let change = |(id, target)| {
            let name = self.keyspaces().label_of(id)?.to_string();
            Some((name, (self.replication_of(id)?, target)))
        };
        self.targets().into_iter().filter_map(change).collect()
    }

    pub(super) fn set_target(&mut self, keyspace: u32, target: Option<usize>) {
        let mut targets = self.targets();
        targets.remove(&keyspace);
        targets.extend(target.map(|target| (keyspace, target)));
        if !targets.is_empty() {
            self.table.put(TARGETS.to_string(), &targets);
        } else if self.table.has(TARGETS) {
            self.table.remove(TARGETS);
        }
    }

    fn replication_of(&self, keyspace: u32) -> Option<usize> {
        let default = self.plan().map(|plan| (DATA_KEYSPACE, plan.replication));
        self.keyspaces().numbers().chain(default).find(|(id, _)| *id == keyspace).map(|(_, replication)| replication)
    }

    pub(super) fn is_resizing(&self, keyspace: u32) -> bool {
        let factor = self.arrangement.handover.as_ref().and_then(|handover| handover.factors.get(&keyspace));
        factor.is_some_and(|factor| factor.now != factor.next)
    }

    pub(super) fn set_replication(&mut self, name: &str, replication: usize) -> Result<Done, Refused> {
        let plan = self.plan().cloned().ok_or(Refused::NoCluster)?;
        let keyspace = match name {
            "" => Keyspace { id: DATA_KEYSPACE, replication: plan.replication, ..Keyspace::default() },
            name => self.existing(name)?,
        };
        let nodes = self.members().values().filter(|member| !member.is_draining).count().min(plan.partitions as usize);
        if !(1..=nodes).contains(&replication) {
            return Err(Refused::TooFewNodes(replication, nodes));
        }
        check_levels(&keyspace, replication)?;
        if self.is_resizing(keyspace.id) && self.targets().get(&keyspace.id) != Some(&replication) {
            self.give_up_moving()?;
        }
        self.stop_following(name);
        self.set_target(keyspace.id, Some(replication).filter(|target| *target != keyspace.replication));
        if replication > plan.nodes.len() {
            self.set_balance(Balance { evenly: true, ..self.balance() })?;
        }
        Ok(Done::KeyspaceChanged(if name.is_empty() { DEFAULT_KEYSPACE } else { name }.to_string()))
    }

    /// The changes that can begin: enough nodes own partitions, and a set that shrinks has no pending source.
    fn feasible_factors(&self) -> BTreeMap<u32, Factor> {
        let owners = self.plan().map_or(0, |plan| plan.nodes.len());
        let is_handed_over = || self.arrangement.handover.as_ref().is_none_or(|handover| handover.sources().is_empty());
        let wanted = self
            .targets()
            .into_iter()
            .filter_map(|(id, next)| Some((id, Factor { now: self.replication_of(id)?, next })));
        wanted.filter(|(_, Factor { now, next })| *next <= owners && (next > now || is_handed_over())).collect()
    }

    /// Drains and rebuilds go first: a resize would wait for their nodes.
    pub(super) fn may_resize(&self) -> bool {
        let nodes = self.plan().map_or(&[][..], |plan| &plan.nodes);
        let is_draining = |node: &_| self.member(*node).is_ok_and(|member| member.is_draining);
        !nodes.iter().any(is_draining) && !self.is_any_filling(&nodes.iter().copied().collect())
    }

    /// What the leader proposes between steps.
    pub(super) fn next_resize(&self) -> Option<Command> {
        let plan = self.plan().filter(|_| !self.feasible_factors().is_empty() && self.may_resize())?;
        Some(Command::Resize { after_epoch: plan.epoch })
    }

    pub(super) fn begin_resize(&mut self, after_epoch: u64) -> Result<Done, Refused> {
        self.check_epoch(after_epoch)?;
        if self.has_step() {
            return Err(Refused::MovesAlready);
        }
        let factors = self.feasible_factors();
        if factors.is_empty() {
            return Err(Refused::NothingMoves);
        }
        self.update_handover(|handover| handover.factors.extend(factors));
        self.next_epoch();
        let awaited: BTreeSet<_> = self.groups().values().flat_map(|group| group.placement.arriving()).collect();
        self.put_step(BTreeMap::new(), awaited);
        Ok(Done::Placed(after_epoch + 1))
    }

    /// Ends the resizing of a step, with the new factors or with the old ones; returns the plan with the default factor.
    pub(super) fn end_resize(&mut self, mut plan: Plan, is_complete: bool) -> Plan {
        let keyspaces = self.keyspaces().clone();
        let mut factors = BTreeMap::new();
        for (id, factor) in self.handover().unwrap_or_default().factors {
            let replication = if is_complete { factor.next } else { factor.now };
            if replication != factor.now {
                self.set_target(id, None);
            }
            if id == DATA_KEYSPACE {
                plan.replication = replication;
            } else if let Some(name) = keyspaces.name_of(id)
                && let Some(keyspace) = keyspaces.get(name)
            {
                self.table.put(document_of(name), &Keyspace { replication, ..keyspace.clone() });
                factors.insert(id, Factor::stable(replication));
            }
        }
        self.update_handover(|handover| handover.factors = factors);
        plan
    }
}

/// Rejects default consistency levels that this replication factor cannot satisfy.
pub(super) fn check_levels(keyspace: &Keyspace, replication: usize) -> Result<(), Refused> {
    for text in [&keyspace.write, &keyspace.read] {
        let level = text.parse::<Level>().ok();
        if level.is_none_or(|level| level.required(replication).is_err()) {
            return Err(Refused::BadLevel(text.clone()));
        }
    }
    Ok(())
}
