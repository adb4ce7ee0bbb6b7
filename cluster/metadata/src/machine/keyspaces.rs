//! Keyspace commands, and the keyspace catalog that requests use.
//!
//! ```text
//!   keyspace/users  {"id":2,"replication":3,...}       requests name `users`; its keys have the prefix 2
//!   removed/users   2                                  keys with the prefix 2 may be deleted
//!   kind/..., index/...                                see `kinds.rs`
//! ```
//!
//! Ids are never reused. A name can be reused only after it is released, because a node that has not applied the drop may still
//! accept writes for the old keyspace. `removed/users/2` keeps the id of a released or truncated keyspace.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use stormglass_model::cells::Former;

use super::following::FOLLOWED_MAX;
use super::internal::{Feed, INTERNAL_MODEL, Tracking, Uniqueness, is_internal};
use super::kinds::{Index, KeyspaceSchema, Kind};
use super::migrations::{Migration, MigrationOrigin};
use super::outcome::{Done, Refused};
use super::records::{Conflict, Keyspace, WriteOrder};
use super::replication::check_levels;
use super::rules::Rule;
use super::state::{Metadata, check_name};
use super::succession::Cluster;
use super::table::Table;
use super::tables::TableDefinition;
use crate::ring::{DATA_KEYSPACE, PlacementError, has_partitioner, with_partitioner};

/// The catalog of named keyspaces at some log index.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Keyspaces {
    named: BTreeMap<String, Keyspace>,
    removed: BTreeMap<String, u32>,
    removed_ids: BTreeSet<u32>,
    kinds: BTreeMap<String, Kind>,
    indexes: BTreeMap<String, Vec<(String, Index)>>,
    schemas: BTreeMap<String, KeyspaceSchema>,
    migrations: BTreeMap<String, Migration>,
    origins: BTreeMap<String, MigrationOrigin>,
    /// The names of registered data models, by keyspace.
    models: BTreeMap<String, String>,
    former_limits: BTreeMap<String, Vec<Former>>,
    names_by_id: BTreeMap<u32, String>,
    /// By keyspace id.
    tracking: BTreeMap<u32, Tracking>,
    tables: BTreeMap<String, Arc<TableDefinition>>,
}

impl Keyspaces {
    pub(super) fn of(table: &Table) -> Self {
        let named = table.scan("keyspace/", "").filter_map(|(name, _)| Some((last(name), table.get(name)?)));
        let internal = table.scan("internal/", "").map(|(name, _)| name);
        let named = named.chain(internal.filter_map(|name| Some((format!("/{}", last(name)), table.get(name)?))));
        let removed = table.scan("removed/", "").filter_map(|(name, _)| Some((last(name), table.get(name)?)));
        let kinds = table.scan("kind/", "").filter_map(|(name, _)| Some((last(name), table.get(name)?)));
        let mut indexes: BTreeMap<String, Vec<(String, Index)>> = BTreeMap::new();
        for (document, _) in table.scan("index/", "") {
            if let (Some((keyspace, name)), Some(index)) = (last(document).split_once('/'), table.get(document)) {
                indexes.entry(keyspace.to_string()).or_default().push((name.to_string(), index));
            }
        }
        let schemas = table.scan("schema/", "").filter_map(|(name, _)| Some((last(name), table.get(name)?)));
        let migrations = table.scan("migration/", "").filter_map(|(name, _)| Some((last(name), table.get(name)?)));
        let schemas = schemas.collect();
        let migrations = migrations.collect();
        let (named, kinds): (BTreeMap<String, Keyspace>, BTreeMap<String, Kind>) = (named.collect(), kinds.collect());
        let models = table.scan("model/", "").filter_map(|(name, _)| Some((last(name), table.get(name)?))).collect();
        let former = table.scan("retention/", "").filter_map(|(name, _)| Some((last(name), table.get(name)?)));
        let names_by_id = named.iter().map(|(name, keyspace)| (keyspace.id, name.clone())).collect();
        let removed: BTreeMap<String, u32> = removed.collect();
        Self {
            named,
            removed_ids: removed.values().copied().collect(),
            removed,
            kinds,
            indexes,
            schemas,
            migrations,
            origins: table.scan("origin/", "").filter_map(|(name, _)| Some((last(name), table.get(name)?))).collect(),
            models,
            former_limits: former.collect(),
            names_by_id,
            tracking: Tracking::of_all(table),
            tables: (table.scan("table/", ""))
                .filter_map(|(name, _)| Some((last(name), Arc::new(table.get(name)?))))
                .collect(),
        }
    }

    /// Looks up a keyspace by name.
    pub fn get(&self, name: &str) -> Option<&Keyspace> {
        self.named.get(name)
    }

    /// The keyspace's data model.
    pub fn kind(&self, name: &str) -> Kind {
        self.kinds.get(name).cloned().unwrap_or_default()
    }

    /// The name of the keyspace's data model, if it is none of [`Kind`].
    pub fn model(&self, name: &str) -> Option<&str> {
        if is_internal(name) { Some(INTERNAL_MODEL) } else { self.models.get(name).map(String::as_str) }
    }

    /// `None` unless the keyspace is a table.
    pub fn table(&self, name: &str) -> Option<&Arc<TableDefinition>> {
        self.tables.get(name)
    }

    pub fn can_have_indexes(&self, name: &str) -> bool {
        self.kind(name) == Kind::Document || self.table(name).is_some()
    }

    /// `None` for a keyspace that has no unique index, and has never had a feed.
    pub fn tracking(&self, id: u32) -> Option<&Tracking> {
        self.tracking.get(&id)
    }

    pub fn tracked(&self) -> impl Iterator<Item = (u32, &Tracking)> {
        self.tracking.iter().map(|(id, tracking)| (*id, tracking))
    }

    /// The keyspace's change feed, if it is enabled.
    pub fn feed(&self, name: &str) -> Option<Feed> {
        self.tracking(self.get(name)?.id)?.feed.filter(|feed| feed.store.is_some())
    }

    /// `None` unless the index is unique.
    pub fn uniqueness(&self, keyspace: &str, index: &str) -> Option<Uniqueness> {
        self.tracking(self.get(keyspace)?.id)?.unique.iter().find(|it| it.name == index).map(|it| it.state)
    }

    /// The limits that the keyspace's column families had before they were raised, oldest first.
    pub fn former_limits(&self, name: &str) -> &[Former] {
        self.former_limits.get(name).map_or(&[], |former| former)
    }

    /// The keyspace's indexes, with their names.
    pub fn indexes(&self, name: &str) -> &[(String, Index)] {
        self.indexes.get(name).map_or(&[], |indexes| indexes)
    }

    /// The schema that the keyspace's documents are validated against.
    pub fn schema(&self, name: &str) -> Option<&KeyspaceSchema> {
        self.schemas.get(name)
    }

    /// The keyspace's open migration, if any.
    pub fn migration(&self, name: &str) -> Option<&Migration> {
        self.migrations.get(name).filter(|migration| !migration.changes.is_empty())
    }

    /// The keyspace's latest migration, open or closed. It has no origin if it began below cluster version 3.
    pub fn last_migration(&self, name: &str) -> Option<(&Migration, Option<MigrationOrigin>)> {
        Some((self.migrations.get(name)?, self.origins.get(name).copied()))
    }

    /// All keyspace names, sorted.
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.named.keys().map(String::as_str).filter(|name| !is_internal(name))
    }

    /// The keyspaces of transaction records, change feeds and unique indexes. Each name begins with a slash.
    pub fn internal_names(&self) -> impl Iterator<Item = &str> {
        self.named.keys().map(String::as_str).filter(|name| is_internal(name))
    }

    /// The name of the keyspace with this id.
    pub fn name_of(&self, id: u32) -> Option<&str> {
        self.names_by_id.get(&id).map(String::as_str)
    }

    /// Like [`Self::name_of`], with the empty name for the default keyspace. A dropped or truncated id never gets that name, which would
    /// show its keys to the readers of the default keyspace.
    pub fn label_of(&self, id: u32) -> Option<&str> {
        if id == crate::ring::DATA_KEYSPACE { Some("") } else { self.name_of(id) }
    }

    /// Whether the name belongs to a dropped keyspace and has not been released.
    pub fn was_removed(&self, name: &str) -> bool {
        self.removed.contains_key(name)
    }

    /// The ids of dropped and truncated keyspaces.
    pub fn removed(&self) -> impl Iterator<Item = u32> {
        self.removed.values().copied()
    }

    pub fn is_removed(&self, id: u32) -> bool {
        self.removed_ids.contains(&id)
    }

    /// The id and replication factor of each keyspace.
    pub fn numbers(&self) -> impl Iterator<Item = (u32, usize)> {
        self.named.values().map(|keyspace| (keyspace.id, keyspace.replication))
    }

    pub fn wide_ids(&self) -> impl Iterator<Item = u32> {
        let wide = self.kinds.iter().filter(|(_, kind)| matches!(kind, Kind::Wide(_)));
        wide.filter_map(|(name, _)| Some(self.get(name)?.id))
    }

    pub(super) fn replications(&self) -> impl Iterator<Item = usize> {
        self.named.values().map(|keyspace| keyspace.replication)
    }
}

fn last(document: &str) -> String {
    document.split_once('/').map_or(document, |(_, name)| name).to_string()
}

/// Siblings and registers have no use for clocks. A cell's time is its client's, and its stamp must order it among the deletions.
pub(super) fn check_order(keyspace: &Keyspace, kind: &Kind) -> Result<(), Refused> {
    let can_choose = keyspace.conflict == Conflict::Lww && !matches!(kind, Kind::Wide(_));
    if keyspace.order == WriteOrder::Clock && !can_choose { Err(Refused::NoClockOrder) } else { Ok(()) }
}

impl Metadata {
    pub(super) fn create_keyspace(&mut self, index: u64, name: &str, keyspace: &Keyspace) -> Result<Done, Refused> {
        check_name(name)?;
        if self.keyspaces().get(name).is_some() {
            return Err(Refused::KeyspaceExists(name.to_string()));
        }
        if self.keyspaces().was_removed(name) {
            return Err(Refused::KeyspaceWasRemoved(name.to_string()));
        }
        self.check_fits_step(keyspace.replication)?;
        check_order(keyspace, &Kind::Kv)?;
        self.check_settings(index, keyspace)?;
        let id = self.new_keyspace_id()?;
        let follows_nodes =
            keyspace.follows_nodes && keyspace.replication < FOLLOWED_MAX && self.default_follows_nodes();
        self.table.put(format!("keyspace/{name}"), &Keyspace { id, follows_nodes, ..keyspace.clone() });
        Ok(Done::KeyspaceMade(name.to_string()))
    }

    /// A new keyspace must also fit the owners that the step in progress leaves.
    pub(super) fn check_fits_step(&self, replication: usize) -> Result<(), Refused> {
        match self.too_few_owners(replication) {
            Some(owners) if self.has_rule(Rule::RemovingDeadNodes) => Err(Refused::TooFewNodes(replication, owners)),
            _ => Ok(()),
        }
    }

    /// The highest factor up to `replication` that there are enough owners for, both before and after the step in progress.
    pub(super) fn highest_fitting_step(&self, replication: usize) -> usize {
        self.too_few_owners(replication).map_or(replication, |owners| self.highest_fitting_step(owners))
    }

    /// The number of owners before or after the step in progress, if it is below `replication`.
    fn too_few_owners(&self, replication: usize) -> Option<usize> {
        match self.placement()?.of_keyspace(0, replication) {
            Err(PlacementError::MoreReplicasThanNodes { members, .. }) => Some(members),
            _ => None,
        }
    }

    pub(super) fn new_keyspace_id(&mut self) -> Result<u32, Refused> {
        let mut cluster: Cluster = self.table.get("cluster").ok_or(Refused::NoCluster)?;
        let id = cluster.keyspaces.max(DATA_KEYSPACE) + 1;
        cluster.keyspaces = id;
        self.table.put("cluster".to_string(), &cluster);
        Ok(id)
    }

    pub(super) fn alter_keyspace(&mut self, index: u64, name: &str, keyspace: &Keyspace) -> Result<Done, Refused> {
        let before = self.existing(name)?;
        if keyspace.conflict != before.conflict {
            return Err(Refused::ConflictIsFixed(name.to_string()));
        }
        if keyspace.replication != before.replication {
            let asked = keyspace.replication;
            let replication = before.replication;
            return Err(Refused::ReplicationIsFixed { name: name.to_string(), replication, asked });
        }
        self.targets().get(&before.id).map_or(Ok(()), |target| check_levels(keyspace, *target))?;
        check_order(keyspace, &self.keyspaces().kind(name))?;
        self.check_settings(index, keyspace)?;
        let altered = Keyspace { id: before.id, follows_nodes: before.follows_nodes, ..keyspace.clone() };
        self.table.put(format!("keyspace/{name}"), &altered);
        Ok(Done::KeyspaceChanged(name.to_string()))
    }

    pub(super) fn drop_keyspace(&mut self, name: &str) -> Result<Done, Refused> {
        let id = self.existing(name)?.id;
        self.stop_resizing(id)?;
        self.table.remove(&format!("keyspace/{name}"));
        self.forget_kind(name);
        self.table.put(format!("removed/{name}"), &id);
        self.forget_handover_of(id);
        self.forget_tracking(name);
        Ok(Done::KeyspaceRemoved(name.to_string()))
    }

    /// Assigns the keyspace a new id. Rows under the old id are deleted like those of a dropped keyspace.
    pub(super) fn truncate_keyspace(&mut self, name: &str) -> Result<Done, Refused> {
        let before = self.existing(name)?;
        let old = before.id;
        let id = self.new_keyspace_id()?;
        let id = if has_partitioner(old) { with_partitioner(id) } else { id };
        self.stop_resizing(old)?;
        // An empty keyspace has nothing to copy. If it joined the next resize, each truncation would cancel that resize for the others.
        let target = self.targets().get(&old).copied();
        let owners = self.plan().map_or(0, |plan| plan.nodes.len());
        let at_once = target.filter(|target| *target <= owners && !self.has_step());
        let replication = at_once.unwrap_or(before.replication);
        self.table.put(format!("keyspace/{name}"), &Keyspace { id, replication, ..before });
        self.table.put(format!("removed/{name}/{old}"), &old);
        self.set_target(id, target.filter(|_| at_once.is_none()));
        self.forget_handover_of(old);
        self.renew_tracking(name, replication);
        Ok(Done::KeyspaceChanged(name.to_string()))
    }

    pub(super) fn stop_resizing(&mut self, keyspace: u32) -> Result<(), Refused> {
        if self.is_resizing(keyspace) { self.give_up_moving().map(drop) } else { Ok(()) }
    }

    pub(super) fn release_name(&mut self, name: &str, id: u32) -> Result<Done, Refused> {
        check_name(name)?;
        if self.keyspaces().removed.get(name) != Some(&id) {
            return Err(Refused::NoSuchKeyspace(name.to_string()));
        }
        self.table.remove(&format!("removed/{name}"));
        self.table.put(format!("removed/{name}/{id}"), &id);
        Ok(Done::Unset(format!("removed/{name}")))
    }

    pub(super) fn existing(&self, name: &str) -> Result<Keyspace, Refused> {
        let found = self.keyspaces().get(name).filter(|_| !is_internal(name));
        found.cloned().ok_or_else(|| Refused::NoSuchKeyspace(name.to_string()))
    }

    fn check_settings(&mut self, index: u64, keyspace: &Keyspace) -> Result<(), Refused> {
        let nodes = self.plan().map_or(0, |plan| plan.nodes.len());
        if !(1..=nodes).contains(&keyspace.replication) {
            return Err(Refused::TooFewNodes(keyspace.replication, nodes));
        }
        check_levels(keyspace, keyspace.replication)?;
        let gate = match keyspace.conflict {
            Conflict::Lww => None,
            Conflict::Siblings => Some("siblings"),
            Conflict::Linearizable => Some("linearizable"),
        };
        gate.map_or(Ok(()), |gate| self.pass_gate(index, gate))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_keyspace_is_found_by_its_name_with_or_without_others() {
        let mut table = Table::default();
        let keyspace = |id| Keyspace { id, ..Keyspace::default() };
        table.put("keyspace/users".to_string(), &keyspace(2));
        table.put("keyspace/orders".to_string(), &keyspace(3));
        table.put("removed/old".to_string(), &4);
        let keyspaces = Keyspaces::of(&table);
        assert_eq!(keyspaces.get("users"), Some(&keyspace(2)));
        assert_eq!((keyspaces.get("old"), keyspaces.was_removed("old")), (None, true));
        assert_eq!(keyspaces.removed().collect::<Vec<_>>(), [4]);
    }
}
