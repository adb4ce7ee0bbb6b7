//! Online migrations of the documents in a keyspace.
//!
//! ```text
//!   begin 3 ─▶ reads return the new shape, old and new writers keep working, documents are backfilled ─▶ close 3
//!              pause, resume                                       undo ─▶ the same, back to the old shape ─▶ close 3
//!
//!   migration/people   {"id":57,"number":3,"changes":[{"move":{...}}],"is_undone":false,"is_paused":false}
//!   origin/people      {"tag":57,"old_version":2}
//! ```
//!
//! Begin, undo and close each start an epoch, so a node that has not applied them cannot reach a quorum.
//!
//! Only one migration is open at a time. A closed one keeps its record, with no changes, so that numbering continues.

use serde::{Deserialize, Serialize};
use stormglass_model::documents::{Reshape, outside_arrays};

use super::internal::Feed;
use super::kinds::Kind;
use super::outcome::{Done, Refused};
use super::records::{Conflict, Plan};
use super::rules::Rule;
use super::state::Metadata;

/// The latest migration of a keyspace.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Migration {
    /// The log index that last changed it.
    pub id: u64,
    /// Sequence number within the keyspace.
    pub number: u32,
    /// The transformations applied to old documents; empty once closed.
    pub changes: Vec<Reshape>,
    /// Whether the migration is being rolled back.
    pub is_undone: bool,
    /// Whether the backfill is paused. Reads still return the target shape.
    pub is_paused: bool,
}

/// An operation on a migration.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum MigrationStep {
    /// Starts the next migration.
    Begin {
        /// The transformations, in order.
        changes: Vec<Reshape>,
    },
    /// Pauses the backfill.
    Pause,
    /// Resumes the backfill.
    Resume,
    /// Reverses the direction: rolls back, or rolls forward again.
    Undo,
    /// Ends the migration. Reads no longer transform documents.
    Close,
}

/// A state transition of a migration.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum Turn {
    #[error("started")]
    Begun,
    #[error("paused")]
    Paused,
    #[error("resumed")]
    Resumed,
    #[error("changed direction")]
    Undone,
    #[error("closed")]
    Closed,
}

impl Migration {
    /// The schema version that it starts from. Its own number is the version that it leads to.
    pub fn old_version(&self, origin: Option<MigrationOrigin>) -> u32 {
        origin.map_or(self.number.saturating_sub(1), |origin| origin.old_version)
    }
}

/// What cluster version 3 records when a migration begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MigrationOrigin {
    /// Stored with each document that has the new version: the log index at which the migration began.
    pub tag: u64,
    /// Skips the migrations that were closed after an undo.
    pub old_version: u32,
}

impl Metadata {
    /// The path that decides whether an index depends on a change.
    pub(super) fn migrated_path<'p>(&self, path: &'p str) -> &'p str {
        if self.has_rule(Rule::SchemaVersions) { outside_arrays(path) } else { path }
    }

    pub(super) fn migrate(&mut self, index: u64, keyspace: &str, step: &MigrationStep) -> Result<Done, Refused> {
        let settings = self.existing(keyspace)?;
        if self.keyspaces().kind(keyspace) != Kind::Document {
            return Err(Refused::NotDocuments(keyspace.to_string()));
        }
        let name = format!("migration/{keyspace}");
        let before: Migration = self.table.get(&name).unwrap_or_default();
        let is_open = !before.changes.is_empty();
        let next = match step {
            MigrationStep::Begin { .. } if is_open => return Err(Refused::MigrationIsOpen(before.number)),
            MigrationStep::Begin { changes } => {
                if settings.conflict != Conflict::Linearizable {
                    return Err(Refused::NotLinearizable(keyspace.to_string()));
                }
                Reshape::check(changes).map_err(|_| Refused::BadChanges)?;
                let touched = |path: &str| {
                    let indexes = self.keyspaces().indexes(keyspace).iter();
                    indexes
                        .clone()
                        .find(|(_, index)| index.on.definition().depends_on(self.migrated_path(path)))
                        .map(|(name, _)| name.clone())
                };
                if let Some(index) = changes.iter().flat_map(Reshape::paths).find_map(touched) {
                    return Err(Refused::IndexOnMigration(index));
                }
                if self.has_rule(Rule::SchemaVersions) {
                    let origin = format!("origin/{keyspace}");
                    let old_version =
                        if before.is_undone { before.old_version(self.table.get(&origin)) } else { before.number };
                    self.table.put(origin, &MigrationOrigin { tag: index, old_version });
                }
                Migration { number: before.number + 1, changes: changes.clone(), ..Migration::default() }
            }
            _ if !is_open => return Err(Refused::NoMigration(keyspace.to_string())),
            MigrationStep::Pause => Migration { is_paused: true, ..before },
            MigrationStep::Resume => Migration { is_paused: false, ..before },
            MigrationStep::Undo => Migration { is_undone: !before.is_undone, is_paused: false, ..before },
            MigrationStep::Close => Migration { changes: Vec::new(), ..before },
        };
        let number = next.number;
        if *step == MigrationStep::Undo
            && self.has_rule(Rule::ReversedMigrations)
            && let Some(feed) = self.keyspaces().feed(keyspace)
        {
            self.table.put(format!("feed/{keyspace}"), &Feed { reversed_migration: Some(number), ..feed });
        }
        self.table.put(name, &Migration { id: index, ..next });
        // Start an epoch, so that nodes still serving the previous shape cannot reach a quorum.
        if !matches!(step, MigrationStep::Pause | MigrationStep::Resume)
            && let Some(plan) = self.plan().cloned()
        {
            self.scope_next_epoch(Some(settings.id));
            self.put_plan(&Plan { epoch: plan.epoch + 1, ..plan });
        }
        Ok(Done::Migrated(keyspace.to_string(), number, step.turn()))
    }

    /// Stores the record that the last closed migration of the backed-up keyspace has left.
    pub(super) fn restore_schema_version(
        &mut self,
        index: u64,
        keyspace: &str,
        version: u32,
        migrations: u32,
    ) -> Result<Done, Refused> {
        let id = self.existing(keyspace)?.id;
        if self.keyspaces().kind(keyspace) != Kind::Document {
            return Err(Refused::NotDocuments(keyspace.to_string()));
        }
        let has_version = self.keyspaces().last_migration(keyspace).is_some();
        if has_version || version > migrations || !(1..u32::MAX / 2).contains(&migrations) {
            return Err(Refused::BadChanges);
        }
        let closed =
            Migration { id: index, number: migrations, is_undone: version < migrations, ..Migration::default() };
        let origin = MigrationOrigin { tag: index, old_version: version.min(migrations - 1) };
        self.table.put(format!("migration/{keyspace}"), &closed);
        self.table.put(format!("origin/{keyspace}"), &origin);
        // Start an epoch, so that nodes that still accept version 0 cannot reach a quorum.
        if let Some(plan) = self.plan().cloned() {
            self.scope_next_epoch(Some(id));
            self.put_plan(&Plan { epoch: plan.epoch + 1, ..plan });
        }
        Ok(Done::KeyspaceChanged(keyspace.to_string()))
    }
}

impl MigrationStep {
    fn turn(&self) -> Turn {
        match self {
            Self::Begin { .. } => Turn::Begun,
            Self::Pause => Turn::Paused,
            Self::Resume => Turn::Resumed,
            Self::Undo => Turn::Undone,
            Self::Close => Turn::Closed,
        }
    }
}

#[cfg(test)]
mod tests {
    use stormglass_world::NodeId;

    use super::*;
    use crate::{Founding, Keyspace, Member, SPEAK_VERSION};

    #[test]
    fn the_next_migration_starts_from_a_restored_schema_version() {
        for (version, migrations) in [(0, 1), (1, 3), (3, 3)] {
            let member = Member { address: "h:1".to_string(), disk: 1, speaks: SPEAK_VERSION, ..Member::default() };
            let founding = Founding {
                cluster: 7,
                members: [(NodeId(1), member)].into(),
                replication: 1,
                partitions: 1,
                follows_nodes: false,
            };
            let mut metadata = Metadata::found(&founding).unwrap();
            let keyspace = Keyspace { replication: 1, conflict: Conflict::Linearizable, ..Keyspace::default() };
            metadata.create_keyspace_of_kind(2, "users", &keyspace, &Kind::Document).unwrap();
            let reloaded = |metadata: Metadata| Metadata::decode(&metadata.encode()).unwrap();
            metadata = reloaded(metadata);
            assert!(metadata.restore_schema_version(3, "users", migrations + 1, migrations).is_err());
            metadata.restore_schema_version(3, "users", version, migrations).unwrap();
            metadata = reloaded(metadata);
            assert!(metadata.restore_schema_version(4, "users", 1, 1).is_err(), "a keyspace keeps its own version");
            let begin = MigrationStep::Begin { changes: vec![Reshape::Wrap { at: "a".into() }] };
            metadata.migrate(5, "users", &begin).unwrap();
            metadata = reloaded(metadata);
            let (migration, origin) = metadata.keyspaces().last_migration("users").unwrap();
            assert_eq!((migration.old_version(origin), migration.number), (version, migrations + 1));
        }
    }
}
