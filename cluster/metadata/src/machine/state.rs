//! The metadata state machine: applies each command, or rejects it with the precondition that failed.
//!
//! ```text
//!   entry 41 { client, sequence, command } ─▶ a retry? stored result ─▶ preconditions ─▶ documents, history entry
//! ```
//!
//! Every node applies the same entries and must compute the same table, so nothing here may use clocks, randomness or node-local
//! state.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use stormglass_model::access::Principals;
use stormglass_model::outcome::Error;
use stormglass_world::observer::probe_named;
use stormglass_world::{Limit, NodeId};

use super::check::check;
use super::command::{Command, Proposal};
use super::effects::{adds_data, affects_requests, places_records};
use super::following::FOLLOWED_MAX;
use super::keyspaces::Keyspaces;
use super::outcome::{Done, Reason, Refused, StoredChange};
use super::rebalance::{OWNERS, arrangement};
use super::records::{ExpectedSetting, Founding, Member, Plan, Setting};
use super::rules::Rule;
use super::succession::Cluster;
use super::table::{Table, Unreadable};
use super::version::{newest_supported, record_version};
use super::{host_zones, stored_text};
use crate::Feature;
use crate::ring::{Arrangement, Placement, PlacementError};

/// Entries between sweeps of expired records in cluster version 1. Later versions use eight times this.
const SWEEP_ENTRIES: Limit<u64> = Limit::new("entries between metadata sweeps", 1_024, 1);

/// For how many entries a client's last result is kept.
const REMEMBERED_ENTRIES: u64 = 1 << 17;

/// For how many entries the change history is kept.
const HISTORY_ENTRIES: u64 = 16_384;

/// Size limit of the metadata in bytes. Above it, commands that add data are rejected, but removals are not.
const BYTES_MAX: usize = 64 << 20;

/// The longest name, in bytes.
pub(super) const NAME_BYTES_MAX: usize = 255;

/// The longest value of a setting, in bytes.
pub(super) const VALUE_BYTES_MAX: usize = 64 << 10;

/// A client's last result, kept to deduplicate retries.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Remembered {
    sequence: u64,
    index: u64,
    /// Why the command was rejected, if it was.
    refused: Option<Reason>,
}

/// Why a command had no effect.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Rejection {
    /// The command was never applied.
    Refused(Error),
    /// The command is too old to deduplicate. It may have been applied earlier.
    Forgotten,
}

/// This node's state cannot match the other members', so it must stop.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Diverged {
    /// The same entries produced a different state hash.
    #[error(
        "the metadata at index {index} differs from the leader's, so this node has stopped serving; keep its data \
         directory, and follow the runbook \"Diverged metadata\""
    )]
    State {
        /// The log index.
        index: u64,
    },
    /// An entry cannot be parsed, typically because a newer build wrote it.
    #[error("cannot parse metadata log entry {index} ({reason}); upgrade this node")]
    Unreadable {
        /// The log index.
        index: u64,
        /// The parse error.
        reason: String,
    },
}

/// The replicated metadata state machine.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Metadata {
    pub table: Table,
    /// This and the following fields cache hot parts of the table. They are rebuilt when it changes.
    plan: Option<Plan>,
    pub(super) arrangement: Arrangement,
    keyspaces: Arc<Keyspaces>,
    principals: Arc<Principals>,
    follows: u64,
}

impl Metadata {
    /// The metadata of a new cluster.
    pub fn found(founding: &Founding) -> Result<Self, PlacementError> {
        let nodes: Vec<NodeId> = founding.members.keys().copied().collect();
        let plan = Plan { epoch: 1, replication: founding.replication, partitions: founding.partitions, nodes };
        placement(&plan, Arrangement::default())?;
        let mut table = Table::default();
        let version = newest_supported(founding.members.values());
        let can_follow = Feature::FollowingFactors.is_in(version) && founding.replication < FOLLOWED_MAX;
        table.put("cluster".to_string(), &Cluster::new(founding.cluster, founding.follows_nodes && can_follow));
        let mut members = founding.members.clone();
        if Feature::HostZones.is_in(version) {
            for (node, zone) in host_zones::of_all(&founding.members) {
                members.entry(node).and_modify(|member| member.zone = zone);
            }
        }
        for (node, member) in &members {
            table.put(format!("member/{node}"), member);
        }
        table.put("placement".to_string(), &plan);
        record_version(&mut table, version);
        super::zones::write_down(&mut table, &members);
        Ok(Self::of(table))
    }

    fn of(table: Table) -> Self {
        let plan = table.get("placement");
        let keyspaces = Arc::new(Keyspaces::of(&table));
        let follows = table.get("cluster").map_or(0, |cluster: Cluster| cluster.follows);
        let principals = Arc::new(super::principals::of(&table));
        Self { plan, arrangement: arrangement(&table), keyspaces, principals, follows, table }
    }

    /// Rebuilds the cached fields. Call after the placement or a keyspace changes.
    pub(super) fn refresh_caches(&mut self) {
        *self = Self::of(std::mem::take(&mut self.table));
    }

    /// The cluster id; 0 for a node that belongs to none.
    pub fn cluster(&self) -> u64 {
        self.table.get("cluster").map_or(0, |cluster: Cluster| cluster.id)
    }

    /// The cluster that this one was recovered from; 0 for none.
    pub fn follows(&self) -> u64 {
        self.follows
    }

    /// Every node of the cluster.
    pub fn members(&self) -> BTreeMap<NodeId, Member> {
        let members = self.table.scan("member/", "").map(|(name, _)| name);
        members.filter_map(|name| Some((name["member/".len()..].parse().ok()?, self.table.get(name)?))).collect()
    }

    /// The placement plan; `None` for a node that belongs to no cluster.
    pub fn plan(&self) -> Option<&Plan> {
        self.plan.as_ref()
    }

    /// The named keyspaces. Returns the same [`Arc`] until one changes.
    pub fn keyspaces(&self) -> &Arc<Keyspaces> {
        &self.keyspaces
    }

    pub fn principals(&self) -> &Arc<Principals> {
        &self.principals
    }

    /// Computes the placement from the plan.
    pub fn placement(&self) -> Option<Placement> {
        let possible =
            |plan| placement(plan, self.arrangement.clone()).expect("a plan is validated before it is stored");
        let placement = self.plan().map(possible);
        placement.map(|placement| placement.of_cluster(self.cluster()))
    }

    /// The documents whose names start with `prefix` and sort after `after`.
    pub fn documents<'m>(&'m self, prefix: &'m str, after: &str) -> impl Iterator<Item = (&'m str, &'m Bytes)> {
        self.table.scan(prefix, after)
    }

    /// A hash of the whole metadata.
    pub fn hash(&self) -> u64 {
        self.table.hash()
    }

    pub fn bytes(&self) -> usize {
        self.table.bytes()
    }

    /// Serializes the metadata for a snapshot.
    pub fn encode(&self) -> Bytes {
        self.table.encode()
    }

    /// Deserializes and validates a snapshot.
    pub fn decode(bytes: &Bytes) -> Result<Self, Unreadable> {
        let table = Table::decode(bytes)?;
        check(&table)?;
        Ok(Self::of(table))
    }

    /// Replaces the state with a snapshot.
    pub fn replace(&mut self, bytes: &Bytes) -> Result<(), Unreadable> {
        let next = Self::decode(bytes)?;
        let gone: Vec<String> = self.table.scan("", "").map(|(name, _)| name.to_string()).collect();
        gone.iter().for_each(|name| self.table.remove(name));
        next.table.scan("", "").for_each(|(name, document)| self.table.put_bytes(name.to_string(), document.clone()));
        self.refresh_caches();
        assert_eq!(self.hash(), next.hash());
        Ok(())
    }

    /// The metadata of a snapshot, whose changes replace these stored documents.
    pub fn replacing(documents: Vec<(String, Bytes)>, snapshot: &Bytes) -> Result<Self, Unreadable> {
        let mut metadata = Self::default();
        documents.into_iter().for_each(|(name, document)| metadata.table.put_bytes(name, document));
        metadata.replace(snapshot)?;
        Ok(metadata)
    }

    pub fn from_documents(documents: Vec<(String, Bytes)>) -> Result<Self, Unreadable> {
        let mut table = Table::default();
        documents.into_iter().for_each(|(name, document)| table.put_bytes(name, document));
        table.take_changed();
        check(&table)?;
        Ok(Self::of(table))
    }

    /// The documents changed since the last call; `None` marks a deletion.
    pub fn take_changed(&mut self) -> Vec<(String, Option<Bytes>)> {
        self.table.take_changed()
    }

    pub fn has_changed(&self) -> bool {
        self.table.has_changed()
    }

    /// Applies an entry's command. A retry returns the result of the first attempt.
    pub fn apply_entry(&mut self, index: u64, proposal: &Proposal) -> Result<u64, Rejection> {
        let name = format!("client/{:016x}", proposal.client);
        let remembered: Option<Remembered> = self.table.get(&name);
        match &remembered {
            Some(before) if before.sequence == proposal.sequence => {
                let Some(reason) = &before.refused else { return Ok(before.index) };
                return Err(Rejection::Refused(self.repeat_rejection(index, &proposal.command, reason)));
            }
            // The client has since sent a later request.
            Some(before) if before.sequence > proposal.sequence => return Err(Rejection::Forgotten),
            Some(_) => {}
            None => {
                let cluster: Option<Cluster> = self.table.get("cluster");
                if cluster.is_some_and(|cluster| proposal.since < cluster.forgotten) {
                    return Err(Rejection::Forgotten);
                }
            }
        }
        let applied = self.change(index, &proposal.command);
        let version = self.version();
        if let Ok(done) = &applied {
            probe_named(|| proposal.command.probe_name());
            self.record_revocation(done, proposal.at_micros);
            let places_records = places_records(&proposal.command) && self.has_rule(Rule::TolerantRecords);
            if affects_requests(&proposal.command) || places_records {
                self.refresh_caches();
                self.follow_nodes();
                self.follow_replication();
            }
            self.expire_abandoned();
            let at_micros = proposal.at_micros;
            let epoch = self.plan().map_or(0, |plan| plan.epoch);
            let (what, done) = if self.has_rule(Rule::ResultCodes) {
                (None, Some(done.clone()))
            } else {
                (Some(stored_text::done(done)), None)
            };
            self.table.put(format!("change/{index:016}"), &StoredChange { at_micros, epoch, what, done });
        }
        let refused = applied.as_ref().err().map(|refused| Reason::of(refused, version));
        self.table.put(name, &Remembered { sequence: proposal.sequence, index, refused });
        applied.map(|_| index).map_err(|refused| Rejection::Refused(refused.error()))
    }

    /// Periodically removes expired client results and history. Call after every entry, of any type.
    pub fn sweep(&mut self, index: u64) {
        let every = if self.has_rule(Rule::ResultCodes) { 8 } else { 1 } * SWEEP_ENTRIES.get();
        if !index.is_multiple_of(every) {
            return;
        }
        let Some(mut cluster) = self.table.get::<Cluster>("cluster") else { return };
        cluster.forgotten = index.saturating_sub(REMEMBERED_ENTRIES);
        let remembered = self.table.scan("client/", "").filter_map(|(name, _)| {
            let remembered: Remembered = self.table.get(name)?;
            (remembered.index <= cluster.forgotten).then(|| name.to_string())
        });
        let oldest = format!("change/{:016}", index.saturating_sub(HISTORY_ENTRIES));
        let changes = self.table.scan("change/", "").map(|(name, _)| name).take_while(|name| **name <= *oldest);
        let old: Vec<String> = remembered.chain(changes.map(ToString::to_string)).collect();
        old.iter().for_each(|name| self.table.remove(name));
        self.table.put("cluster".to_string(), &cluster);
    }

    pub fn change(&mut self, index: u64, command: &Command) -> Result<Done, Refused> {
        if adds_data(command) && self.has_rule(Rule::ResultCodes) && self.table.bytes() > BYTES_MAX {
            return Err(Refused::Full);
        }
        if self.supports(Feature::DeletionProtection) {
            self.check_unprotected(command)?;
        }
        match command {
            Command::AddNode { node, address } => self.add_node(*node, address).inspect(|_| self.share_host(*node)),
            Command::AddNodeInZone { node, address, zone } => self.add_node_in_zone(*node, address, zone),
            Command::AddReplacement { node, of } => self.add_replacement(*node, *of),
            Command::SetZone { node, zone } => self.set_zone(*node, zone),
            Command::DrainNode { node } => self.drain_node(*node),
            Command::ResumeNode { node } => self.resume_node(*node),
            Command::RemoveNode { node } => self.remove_node(*node),
            Command::MoveNode { node, address, instead_of } => self.move_node(*node, address, instead_of),
            Command::KnowDisk { node, disk, instead_of, speaks } => self.know_disk(*node, *disk, *instead_of, *speaks),
            Command::ReplaceDisk { node, disk, instead_of, speaks } => {
                self.replace_disk(*node, *disk, *instead_of, *speaks).inspect(|_| self.record_losses_with(*node))
            }
            Command::DiskStarted { node, disk, starts, by, speaks } => {
                self.disk_started(*node, *disk, (*starts, *by), *speaks)
            }
            Command::DiskRolledBack { node, disk, former } => {
                self.disk_rolled_back(*node, *disk, *former).inspect(|_| self.record_losses_with(*node))
            }
            Command::DiskFilled { node, disk, epoch, unread } => self.disk_filled(*node, *disk, *epoch, unread),
            Command::AcceptLoss { node } => self.accept_and_record_loss(*node),
            Command::ReportLoss { id } => self.report_loss(*id),
            Command::Weigh { node, percent } => self.weigh(*node, *percent),
            Command::Balance(balance) => self.set_balance(*balance),
            Command::MovePartitions { after_epoch, to } => {
                self.change_replica_sets(|this| this.move_partitions(*after_epoch, to))
            }
            Command::PartitionsFilled { node, disk, epoch, unread } => {
                self.change_replica_sets(|this| this.partitions_filled(*node, *disk, *epoch, unread.clone()))
            }
            Command::CaughtUp { node, epoch, read } => {
                self.change_replica_sets(|this| this.caught_up(*node, *epoch, read))
            }
            Command::SetReplication { keyspace, replication } => self.set_replication(keyspace, *replication),
            Command::Resize { after_epoch } => self.begin_resize(*after_epoch),
            Command::Shrink { after_epoch, to } => self.begin_shrink(*after_epoch, to),
            Command::Reinstate { node } => self.end_accepted_loss(*node),
            Command::GiveUpMoving => self.change_replica_sets(Self::give_up_moving),
            Command::Rules { version } => self.upgrade(*version),
            Command::UpgradeOffline => self.upgrade_offline(),
            Command::Place { after_epoch, nodes, replication } => self.place(*after_epoch, nodes, *replication),
            Command::CreateKeyspace { name, keyspace } => self.create_keyspace(index, name, keyspace),
            Command::CreateKeyspaceOfKind { name, keyspace, kind } => {
                self.create_keyspace_of_kind(index, name, keyspace, kind)
            }
            Command::CreateKeyspaceOfModel { name, keyspace, model } => {
                self.create_keyspace_of_model(index, name, keyspace, model)
            }
            Command::DefineTable { name, table, replication, has_feed } => {
                self.define_table(index, name, table, (*replication, *has_feed))
            }
            Command::ArchiveTable { name, archive } => self.archive_table(index, name, archive),
            Command::AlterFamilies { keyspace, families, at_micros: None } => self.alter_families(keyspace, families),
            Command::AlterFamilies { keyspace, families, at_micros: Some(at) } => {
                self.alter_families_at(keyspace, families, *at)
            }
            Command::CreateIndex { keyspace, name, on } => self.create_index(index, keyspace, name, on),
            Command::Migrate { keyspace, step } => self.migrate(index, keyspace, step),
            Command::RestoreSchemaVersion { keyspace, version, migrations } => {
                self.restore_schema_version(index, keyspace, *version, *migrations)
            }
            Command::SetSchema { keyspace, schema } => self.set_schema(index, keyspace, schema.as_ref()),
            Command::DropIndex { keyspace, name } => self.drop_index(keyspace, name),
            Command::MakeUnique { keyspace, name } => self.make_unique(keyspace, name),
            Command::SetFeed { keyspace, retention_micros } => self.set_feed(keyspace, *retention_micros),
            Command::LimitFeed { keyspace, max_bytes } => self.limit_feed(keyspace, *max_bytes),
            Command::FinishBuild { store, round } => self.finish_build(*store, *round),
            Command::EnableTransactions => self.enable_transactions(),
            Command::AlterKeyspace { name, keyspace } => self.alter_keyspace(index, name, keyspace),
            Command::DropKeyspace { name } => self.drop_keyspace(name),
            Command::Truncate { keyspace } => self.truncate_keyspace(keyspace),
            Command::ReleaseName { keyspace, id } => self.release_name(keyspace, *id),
            Command::SetPrincipal { name, principal, index: expected } => {
                self.set_principal(index, name, principal.clone(), *expected)
            }
            Command::Set { name, value, expected } => self.set(index, name, value.as_ref(), expected.as_ref()),
            Command::OpenGate { name } => self.open_gate(index, name),
            Command::Compare { .. } => Ok(Done::Compared),
        }
    }

    fn place(&mut self, after_epoch: u64, nodes: &[NodeId], replication: usize) -> Result<Done, Refused> {
        let before = self.plan().cloned().ok_or(Refused::StalePlan { plan: after_epoch, epoch: 0 })?;
        if after_epoch != before.epoch {
            return Err(Refused::StalePlan { plan: after_epoch, epoch: before.epoch });
        }
        for node in nodes {
            self.member(*node)?;
        }
        let plan = Plan { epoch: before.epoch + 1, replication, partitions: before.partitions, nodes: nodes.to_vec() };
        if plan.nodes == before.nodes && replication == before.replication {
            // Ownership and moves in progress are unchanged.
            self.put_plan(&plan);
            return Ok(Done::Placed(plan.epoch));
        }
        let old = self.placement().filter(|old| !old.is_moving()).ok_or(Refused::MovesAlready)?;
        let new = placement(&plan, Arrangement { zones: self.arrangement.zones.clone(), ..Arrangement::default() })?;
        if replication != before.replication {
            return Err(Refused::OtherReplication { replication: before.replication, asked: replication });
        }
        for replication in self.replications() {
            let old = old.of_keyspace(0, replication)?;
            let new = new.of_keyspace(0, replication)?;
            for partition in new.all() {
                let arrives = new.replicas(partition).iter().find(|node| !old.replicas(partition).contains(node));
                if let Some(to) = arrives {
                    return Err(Refused::WouldMove { partition, to: *to });
                }
            }
        }
        self.table.remove(OWNERS);
        self.put_plan(&plan);
        Ok(Done::Placed(plan.epoch))
    }

    /// The replication factors in use.
    pub(super) fn replications(&self) -> BTreeSet<usize> {
        self.keyspaces.replications().chain(self.plan.iter().map(|plan| plan.replication)).collect()
    }

    fn set(
        &mut self,
        index: u64,
        name: &str,
        value: Option<&String>,
        expected: Option<&ExpectedSetting>,
    ) -> Result<Done, Refused> {
        check_name(name)?;
        let document = format!("setting/{name}");
        let found: Option<Setting> = self.table.get(&document);
        let is_met = |expected: &&ExpectedSetting| match expected {
            ExpectedSetting::Absent => found.is_none(),
            ExpectedSetting::Value(value) => found.as_ref().is_some_and(|found| found.value == *value),
            ExpectedSetting::At(at) => found.as_ref().is_some_and(|found| found.index == *at),
        };
        if let Some(expected) = expected.filter(|expected| !is_met(expected)).map(stored_text::expected_setting) {
            return Err(Refused::OtherSetting { name: name.to_string(), found, expected });
        }
        let Some(value) = value else {
            self.table.remove(&document);
            return Ok(Done::Unset(name.to_string()));
        };
        if value.len() > VALUE_BYTES_MAX {
            return Err(Refused::TooLong);
        }
        self.table.put(document, &Setting { value: value.clone(), index });
        let shown: String = value.chars().take(40).collect();
        let is_longer = shown.len() < value.len();
        Ok(Done::Set(name.to_string(), shown, is_longer))
    }
}

/// Computes the placement from a plan and the changes since its initial assignment.
pub fn placement(plan: &Plan, arrangement: Arrangement) -> Result<Placement, PlacementError> {
    let initial = if arrangement.moving.is_empty() { Placement::new } else { Placement::dealt };
    initial(plan.epoch, &plan.nodes, plan.replication, plan.partitions)?.arranged(arrangement)
}

pub(super) fn check_name(name: &str) -> Result<(), Refused> {
    let is_name = (1..=NAME_BYTES_MAX).contains(&name.len()) && !name.contains('/');
    if is_name { Ok(()) } else { Err(Refused::BadName) }
}

#[cfg(test)]
#[path = "state_tests.rs"]
mod tests;
