//! Tables: linearizable keyspaces whose key, indexes and change feed are defined by one command.
//!
//! ```text
//!   table/orders                {"id":41,"key":[{"name":"id","type":"S"}],"indexes":[..],"description":".."}
//!   index/orders/key-9f3a..     {"id":41,"on":"/customer/S ~ /total/N","range":true}        one for each of `indexes`
//! ```
//!
//! The feed of a deleted table can live on in an archive: an empty table with a name such as `orders#deleted-57`.

use std::collections::BTreeMap;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use stormglass_model::documents::IndexDefinition;
use stormglass_model::tables::{KeyAttribute, index_name};

use super::command::Command;
use super::kinds::Index;
use super::outcome::{Done, Refused};
use super::records::{Conflict, Keyspace};
use super::state::Metadata;

/// The name of the data model of tables.
pub const TABLE_MODEL: &str = "table";

/// A description has room for 25 indexes with their projections, and for 50 tags.
const DESCRIPTION_BYTES_MAX: usize = 256 << 10;
const INDEXES_MAX: usize = 32;
const INDEX_ATTRIBUTES_MAX: usize = 8;

/// No table of DynamoDB can have this in its name.
const ARCHIVE_MARK: &str = "#deleted-";

/// The definition of a table.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TableDefinition {
    /// The log index that stored it. In a command, that of the definition to replace, or 0 for a new table.
    pub id: u64,
    /// The partition key, and the sort key if there is one. It cannot be changed.
    pub key: Vec<KeyAttribute>,
    /// The attributes of each secondary index.
    pub indexes: Vec<Vec<KeyAttribute>>,
    /// What only the front end reads, except for its member `is_protected`.
    pub description: String,
}

impl TableDefinition {
    /// How long a table's feed keeps its changes.
    pub const RETENTION: Duration = Duration::from_secs(86_400);

    /// How the names of a table's archives begin. It is short enough for a log index to follow.
    pub fn archive_prefix(table: &str) -> String {
        format!("{table:.200}{ARCHIVE_MARK}")
    }

    /// Whether this is the name of an archive.
    pub fn is_archive(name: &str) -> bool {
        name.contains(ARCHIVE_MARK)
    }

    /// Whether it has DynamoDB's deletion protection.
    pub fn is_protected(&self) -> bool {
        serde_json::from_str::<serde_json::Value>(&self.description)
            .is_ok_and(|members| members["is_protected"] == true)
    }

    fn check(&self) -> Result<(), Refused> {
        let is_valid =
            |key: &[KeyAttribute], most| (1..=most).contains(&key.len()) && key.iter().all(KeyAttribute::is_valid);
        if !is_valid(&self.key, 2) || !self.indexes.iter().all(|key| is_valid(key, INDEX_ATTRIBUTES_MAX)) {
            Err(Refused::BadName)
        } else if self.indexes.len() > INDEXES_MAX {
            Err(Refused::TooManyIndexes(INDEXES_MAX))
        } else if self.description.len() > DESCRIPTION_BYTES_MAX {
            Err(Refused::TooLong)
        } else {
            Ok(())
        }
    }
}

impl Metadata {
    /// Refuses a command that would erase a table with deletion protection.
    pub fn check_unprotected(&self, command: &Command) -> Result<(), Refused> {
        let (Command::DropKeyspace { name }
        | Command::ArchiveTable { name, .. }
        | Command::Truncate { keyspace: name }) = command
        else {
            return Ok(());
        };
        let is_protected = self.keyspaces().table(name).is_some_and(|table| table.is_protected());
        if is_protected { Err(Refused::Protected(name.clone())) } else { Ok(()) }
    }

    /// Creates a table, or replaces its definition. `replication` applies to a new one, and defaults to the cluster's.
    pub(super) fn define_table(
        &mut self,
        index: u64,
        name: &str,
        table: &TableDefinition,
        (replication, has_feed): (Option<usize>, Option<bool>),
    ) -> Result<Done, Refused> {
        table.check()?;
        let done = match self.keyspaces().table(name).cloned() {
            _ if table.id == 0 => {
                let follows_nodes = replication.is_none();
                let replication = replication.or(self.plan().map(|plan| plan.replication)).unwrap_or(1);
                let conflict = Conflict::Linearizable;
                let keyspace = Keyspace { replication, conflict, follows_nodes, ..Keyspace::default() };
                let done = self.create_keyspace_of_model(index, name, &keyspace, TABLE_MODEL)?;
                self.refresh_caches();
                done
            }
            Some(before) if before.id == table.id && before.key == table.key => Done::KeyspaceChanged(name.to_string()),
            Some(before) => return Err(Refused::StalePlan { plan: table.id, epoch: before.id }),
            None => return Err(Refused::NoSuchKeyspace(name.to_string())),
        };
        // For a new table it cannot fail, because the feed fits wherever its keyspace does.
        if let Some(has_feed) = has_feed {
            self.set_feed(name, has_feed.then_some(TableDefinition::RETENTION.as_micros() as u64))?;
        }
        let mut missing = BTreeMap::from_iter(table.indexes.iter().map(|key| (index_name(key), key)));
        for (existing, _) in self.keyspaces().clone().indexes(name) {
            if missing.remove(existing).is_none() {
                self.table.remove(&format!("index/{name}/{existing}"));
            }
        }
        for (number, (missing, key)) in (0..).zip(missing) {
            let on = IndexDefinition::of_table_key(key.iter().map(KeyAttribute::path).collect());
            // One entry creates several indexes, so its log index alone is no unique id.
            self.table.put(format!("index/{name}/{missing}"), &Index { id: index | number << 56, on: on.into() });
        }
        self.table.put(format!("table/{name}"), &TableDefinition { id: index, ..table.clone() });
        Ok(done)
    }

    /// Drops a table. If it has a feed, that moves to a new archive.
    pub(super) fn archive_table(&mut self, index: u64, name: &str, archive: &TableDefinition) -> Result<Done, Refused> {
        let Keyspace { id, replication, .. } = self.existing(name)?;
        let current = self.keyspaces().table(name).ok_or_else(|| Refused::NoSuchKeyspace(name.to_string()))?.id;
        if current != archive.id {
            return Err(Refused::StalePlan { plan: archive.id, epoch: current });
        }
        if self.keyspaces().feed(name).is_some() {
            let archive_name = format!("{}{index}", TableDefinition::archive_prefix(name));
            // A replication factor that is being lowered stays low.
            let replication = self.targets().get(&id).map_or(replication, |target| replication.min(*target));
            let archive = TableDefinition { id: 0, ..archive.clone() };
            self.define_table(index, &archive_name, &archive, (Some(replication), None))?;
            self.move_feed(name, &archive_name);
        }
        self.drop_keyspace(name)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use stormglass_world::NodeId;

    use super::super::keyspaces::Keyspaces;
    use super::*;
    use crate::Command;
    use crate::{Founding, Member};

    fn key(name: &str) -> Vec<KeyAttribute> {
        vec![KeyAttribute { name: name.to_string(), kind: 'S' }]
    }

    #[test]
    fn a_definition_is_replaced_only_by_its_reader_and_keeps_the_indexes_that_it_still_has() {
        let members = [(NodeId(1), Member { address: "h:1".into(), speaks: 4, ..Member::default() })].into();
        let mut metadata =
            Metadata::found(&Founding { cluster: 7, members, replication: 1, partitions: 4, follows_nodes: false })
                .unwrap();
        let mut define = |index, id, indexes: &[&str]| {
            let indexes = indexes.iter().map(|name| key(name)).collect();
            let table = TableDefinition { id, key: key("id"), indexes, description: String::new() };
            let command = Command::DefineTable { name: "t".into(), table, replication: None, has_feed: Some(true) };
            metadata.change(index, &command)?;
            metadata.refresh_caches();
            assert!(metadata.keyspaces().feed("t").is_some());
            Ok::<_, Refused>(BTreeSet::from_iter(metadata.keyspaces().indexes("t").iter().map(|(_, index)| index.id)))
        };
        let first = define(5, 0, &["a", "b", "a"]).unwrap();
        assert_eq!(first.len(), 2);
        assert_eq!(define(6, 0, &[]), Err(Refused::KeyspaceExists("t".into())));
        assert!(define(7, 4, &[]).is_err());
        let second = define(8, 5, &["b", "c"]).unwrap();
        assert_eq!((second.len(), second.intersection(&first).count()), (2, 1));
    }

    #[test]
    fn an_archive_keeps_the_feed_of_its_table_until_it_is_dropped() {
        let members = [(NodeId(1), Member { address: "h:1".into(), speaks: 5, ..Member::default() })].into();
        let mut metadata =
            Metadata::found(&Founding { cluster: 7, members, replication: 1, partitions: 4, follows_nodes: false })
                .unwrap();
        let mut apply = |index, command: Command| {
            metadata.change(index, &command)?;
            metadata.refresh_caches();
            Ok::<_, Refused>(Keyspaces::clone(metadata.keyspaces()))
        };
        let table = |id| TableDefinition { id, key: key("id"), indexes: Vec::new(), description: String::new() };
        let create =
            Command::DefineTable { name: "t".into(), table: table(0), replication: None, has_feed: Some(true) };
        let feed = apply(5, create).unwrap().feed("t").unwrap().id().unwrap();
        assert!(apply(6, Command::ArchiveTable { name: "t".into(), archive: table(4) }).is_err());
        let archived = apply(7, Command::ArchiveTable { name: "t".into(), archive: table(5) }).unwrap();
        assert_eq!(archived.names().collect::<Vec<_>>(), ["t#deleted-7"]);
        assert_eq!(archived.feed("t#deleted-7").unwrap().id(), Some(feed));
        assert!(!archived.is_removed(feed));
        assert!(apply(8, Command::DropKeyspace { name: "t#deleted-7".into() }).unwrap().is_removed(feed));
    }
}
