//! Decides, without I/O, whether a keyspace is created, loaded, resumed or refused.
//!
//! ```text
//!   setting restore.users:   creating ─▶ loading, with the number of partitions done ─▶ done
//! ```
//!
//! The record is kept in the target cluster, so another machine can resume the restore. It is written before the keyspace is created.

use std::collections::BTreeSet;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::{Existing, Options, RestoreError, Source, describe_keyspace};
use crate::cells::Retention;
use crate::data_model;
use crate::documents::{Reshape, Side};
use crate::kinds::documents::SchemaVersions;
use crate::metadata::{
    Command, Index, Keyspace, KeyspaceSchema, Kind, Metadata, Migration, MigrationStep, TableDefinition,
};
use crate::outcome::Level;
use crate::ring::DATA_KEYSPACE;

/// Everything that the metadata says about one keyspace.
#[derive(Debug, Clone, Default)]
pub(super) struct Definition {
    pub(super) settings: Keyspace,
    pub(super) partitions: u32,
    pub(super) kind: Kind,
    /// Set for a wide keyspace.
    pub(super) retention: Option<Retention>,
    pub(super) model: Option<String>,
    pub(super) indexes: Vec<(String, Index)>,
    pub(super) schema: Option<KeyspaceSchema>,
    pub(super) migration: Option<Migration>,
    /// Set if it has ever had a migration.
    pub(super) versions: Option<SchemaVersions>,
    /// The id of the keyspace of transaction records.
    pub(super) records: Option<u32>,
    /// The names of the unique indexes.
    unique: Vec<String>,
    /// Those among them that were built.
    pub(super) enforced: Vec<String>,
    feed_retention: Option<Duration>,
    feed_max_bytes: Option<u64>,
    table: Option<TableDefinition>,
}

impl Definition {
    pub(super) fn of(metadata: &Metadata, name: &str) -> Option<Self> {
        let (plan, keyspaces) = (metadata.plan()?, metadata.keyspaces());
        let settings = match name {
            "" => Keyspace { id: DATA_KEYSPACE, replication: plan.replication, ..Keyspace::default() },
            name => keyspaces.get(name)?.clone(),
        };
        Some(Self {
            settings,
            records: super::records::records_of(metadata),
            unique: (keyspaces.indexes(name).iter().map(|(index, _)| index.clone()))
                .filter(|index| keyspaces.uniqueness(name, index).is_some())
                .collect(),
            enforced: (keyspaces.indexes(name).iter().map(|(index, _)| index.clone()))
                .filter(|index| keyspaces.uniqueness(name, index).is_some_and(|state| state.is_built))
                .collect(),
            feed_max_bytes: keyspaces.feed(name).and_then(|feed| feed.max_bytes),
            feed_retention: keyspaces.feed(name).and_then(|feed| feed.retention()),
            table: keyspaces.table(name).map(|table| TableDefinition::clone(table)),
            partitions: plan.partitions,
            kind: keyspaces.kind(name),
            retention: match keyspaces.kind(name) {
                Kind::Wide(layout) => Some(Retention { layout, history: keyspaces.former_limits(name).to_vec() }),
                _ => None,
            },
            model: keyspaces.model(name).map(str::to_string),
            indexes: keyspaces.indexes(name).to_vec(),
            schema: keyspaces.schema(name).cloned(),
            migration: keyspaces.migration(name).cloned(),
            versions: keyspaces
                .last_migration(name)
                .map(|_| SchemaVersions::of(data_model::Definition { name, catalog: keyspaces })),
        })
    }

    /// The open migration, if this build would begin it.
    fn migration_to_reopen(&self) -> Option<&Migration> {
        self.migration.as_ref().filter(|open| Reshape::check_new(&open.changes).is_ok())
    }

    /// The schema version and the number of migrations that a copy starts from, before an open migration is begun again. `None` if it
    /// starts like a new keyspace.
    fn closed_version(&self) -> Option<(u32, u32)> {
        let versions = self.versions.as_ref()?;
        let last = versions.number(Side::New);
        let closed = match self.migration_to_reopen() {
            Some(_) => (versions.number(Side::Old), last.saturating_sub(1)),
            None => (versions.number(versions.target), last),
        };
        Some(closed).filter(|(_, migrations)| *migrations > 0)
    }

    /// The schema versions in which this keyspace takes the documents of `source`. Fails if they would be mistaken for another version.
    fn versions_for(&self, source: &Self) -> Result<Option<StatedVersions>, String> {
        let Some(own) = &self.versions else { return Ok(None) };
        let number = |side| source.versions.as_ref().map_or(0, |versions| versions.number(side));
        let changes = |keyspace: &Self| keyspace.migration.as_ref().map(|open| open.changes.clone());
        // An earlier restore may have created this keyspace, and renumbered its migration.
        let may_be_same = self.settings.id != source.settings.id || own.number(Side::New) == number(Side::New);
        if may_be_same && self.migration.is_some() && changes(self) == changes(source) {
            return Ok(Some(StatedVersions { old: own.number(Side::Old), new: own.number(Side::New), served: None }));
        }
        let served = source.versions.as_ref().map_or(0, |versions| versions.number(versions.target));
        if !own.accepts(served) {
            let has = own.number(own.target);
            return Err(format!(
                "has schema version {has}, but the backup's documents have version {served}; restore under a new name with `--as`"
            ));
        }
        Ok(Some(StatedVersions { old: number(Side::Old), new: number(Side::New), served: Some(served) }))
    }

    /// Checks that this keyspace can hold the rows of `source`.
    fn check_accepts(&self, source: &Self) -> Result<(), String> {
        if self.table.as_ref().zip(source.table.as_ref()).is_some_and(|(own, wanted)| own.key != wanted.key) {
            return Err("is a table with another key; restore under a new name with `--as`".into());
        }
        match (&self.kind, &source.kind) {
            (Kind::Wide(own), Kind::Wide(wanted)) => {
                let missing = wanted.families.keys().find(|family| !own.families.contains_key(*family));
                missing
                    .map_or(Ok(()), |family| Err(format!("lacks the family `{family}`; add it with `keyspace alter`")))
            }
            (own, wanted)
                if (own, &self.model) == (wanted, &source.model)
                    && self.settings.conflict == source.settings.conflict =>
            {
                Ok(())
            }
            _ => Err("exists with another kind or conflict mode; restore under a new name with `--as`".into()),
        }
    }
}

/// The schema versions that a restore states for its documents.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct StatedVersions {
    old: u32,
    new: u32,
    /// `None` if the keyspace has the backup's open migration, and can therefore infer the version.
    served: Option<u32>,
}

impl StatedVersions {
    /// `side` is that of a document whose content does not tell.
    pub(super) fn of(self, side: Option<Side>) -> Option<u32> {
        side.map(|side| if side == Side::Old { self.old } else { self.new }).or(self.served)
    }
}

/// What the target cluster has under a keyspace name.
#[derive(Debug, Default)]
pub(super) struct Found {
    pub(super) nodes: usize,
    pub(super) partitions: u32,
    pub(super) keyspace: Option<Definition>,
    pub(super) has_rows: bool,
    pub(super) record: Option<Record>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Stage {
    Creating,
    Loading,
    Done,
}

/// The durable progress of the latest restore into a keyspace.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Record {
    backup: u32,
    backup_id: u64,
    pub(super) from: String,
    /// The id of the target keyspace; 0 until it is created.
    pub(super) keyspace_id: u32,
    /// Whether the restore creates the keyspace, and therefore defines it.
    pub(super) creates: bool,
    pub(super) existing: Option<Existing>,
    pub(super) stage: Stage,
    pub(super) partitions_done: u32,
}

impl Record {
    /// Where the restore starts. `self` is its record for a keyspace that does not exist yet.
    fn resume(self, found: &Found) -> Result<Self, String> {
        let Some(keyspace) = &found.keyspace else { return Ok(self) };
        let keyspace_id = keyspace.settings.id;
        let earlier = found.record.as_ref().filter(|record| [0, keyspace_id].contains(&record.keyspace_id));
        let same = earlier.filter(|record| (record.backup_id, &record.from) == (self.backup_id, &self.from));
        let may_write = !found.has_rows || self.existing.is_some();
        let restart = Self { keyspace_id, creates: false, stage: Stage::Loading, ..self.clone() };
        match same.map(|record| (record.stage, record)) {
            Some((Stage::Creating, _)) if may_write => Ok(self),
            Some((Stage::Loading, record)) if found.has_rows && record.existing == self.existing => Ok(record.clone()),
            Some((Stage::Loading, record)) if may_write => Ok(Self { creates: record.creates, ..restart }),
            _ if may_write => Ok(restart),
            Some((Stage::Done, record)) => Ok(record.clone()),
            _ => {
                let unfinished =
                    earlier.filter(|record| record.stage == Stage::Loading).map(|Record { backup, .. }| {
                        format!(". To resume its unfinished restore, repeat that command with `--backup {backup}`")
                    });
                Err(format!(
                    "already has rows; pass `--existing keep` or `--existing overwrite`, or restore under a new name with `--as`{}",
                    unfinished.unwrap_or_default()
                ))
            }
        }
    }
}

/// The keyspaces of the backup that the options select.
pub(super) fn select(backup: &Metadata, options: &Options) -> Result<Vec<(String, Definition)>, RestoreError> {
    let all = || [""].into_iter().chain(backup.keyspaces().names());
    let mut names: BTreeSet<&str> = options.keyspaces.iter().map(String::as_str).collect();
    if options.rename.is_some() && names.len() != 1 {
        return Err(RestoreError::Refused("`--as` needs exactly one `--keyspace`".into()));
    }
    if names.is_empty() {
        names.extend(all());
    }
    let define = |name: &str| {
        let found = Definition::of(backup, name).filter(|_| !crate::metadata::is_internal(name));
        found.map(|definition| (name.to_string(), definition)).ok_or_else(|| {
            let known: Vec<String> = all().map(|name| format!("'{}'", name.escape_debug())).collect();
            RestoreError::Refused(format!("the backup has no {}; it has {}", describe_keyspace(name), known.join(", ")))
        })
    };
    names.into_iter().map(define).collect()
}

/// The restore of one keyspace.
#[derive(Debug)]
pub(super) struct Plan {
    /// The name in the target cluster.
    pub(super) name: String,
    pub(super) source: Definition,
    /// The settings in the target cluster.
    pub(super) settings: Keyspace,
    pub(super) record: Record,
    pub(super) notices: Vec<String>,
    pub(super) schema_versions: Option<StatedVersions>,
    /// The schema version and the number of migrations that a created keyspace gets.
    closed_version: Option<(u32, u32)>,
}

impl Plan {
    pub(super) fn new(
        backup: &Source,
        from: String,
        source: Definition,
        found: &Found,
        options: &Options,
    ) -> Result<Self, RestoreError> {
        let name = options.rename.clone().unwrap_or_else(|| from.clone());
        let described = describe_keyspace(&name);
        let refused = |reason: String| RestoreError::Refused(format!("{described} {reason}"));
        let mut notices = Vec::new();
        let settings = match &found.keyspace {
            None => new_settings(&source, found, options.replication, &mut notices).map_err(refused)?,
            Some(keyspace) => keyspace.check_accepts(&source).map(|()| keyspace.settings.clone()).map_err(refused)?,
        };
        if options.replication.is_some_and(|wanted| wanted != settings.replication) {
            let reason = format!("has replication factor {}, which a restore does not change", settings.replication);
            // The default keyspace always exists, and must not block a restore of several keyspaces.
            if !name.is_empty() || options.keyspaces.len() == 1 {
                return Err(refused(reason));
            }
            notices.push(reason);
        }
        let record = Record {
            backup: backup.number(),
            backup_id: backup.id(),
            from,
            keyspace_id: 0,
            creates: true,
            existing: options.existing,
            stage: Stage::Creating,
            partitions_done: 0,
        };
        let record = record.resume(found).map_err(refused)?;
        if record.stage == Stage::Done {
            notices.push("was already restored from this backup; pass `--existing` to load it again".into());
        } else if !record.creates && (source.kind != Kind::Kv || source.table.is_some()) {
            notices.push("exists and keeps its own definition; only rows are restored".into());
        } else if let Some(Err(error)) = source.migration.as_ref().map(|open| Reshape::check_new(&open.changes)) {
            notices.push(format!("gets migrated documents, but its migration cannot be reopened: {error}"));
        }
        let closed_version = source.closed_version();
        for index in source.unique.iter().filter(|index| record.creates && !source.enforced.contains(index)) {
            notices
                .push(format!("was still building its unique index `{index}`; that build continues after the restore"));
        }
        let schema_versions = match &found.keyspace {
            Some(own) if !record.creates && record.stage != Stage::Done => {
                own.versions_for(&source).map_err(refused)?
            }
            // An earlier run has begun the migration, perhaps below the cluster version that keeps its number.
            Some(Definition { migration: Some(_), versions: Some(own), .. }) if source.migration.is_some() => {
                Some(StatedVersions { old: own.number(Side::Old), new: own.number(Side::New), served: None })
            }
            _ => {
                let (old, migrations) = closed_version.unwrap_or_default();
                source.migration_to_reopen().map(|_| StatedVersions { old, new: migrations + 1, served: None })
            }
        };
        let notices = notices.iter().map(|notice| format!("{described} {notice}")).collect();
        Ok(Self { name, source, settings, record, notices, schema_versions, closed_version })
    }

    /// What makes a created keyspace's indexes unique and enables its feed, once it is loaded. Each can be repeated.
    pub(super) fn tracking_commands(&self) -> Vec<Command> {
        let keyspace = || self.name.clone();
        let unique =
            self.source.unique.iter().map(|name| Command::MakeUnique { keyspace: keyspace(), name: name.clone() });
        let feed = self.source.feed_retention.map(|retention| Command::SetFeed {
            keyspace: keyspace(),
            retention_micros: Some(retention.as_micros() as u64),
        });
        let limit =
            self.source.feed_max_bytes.map(|bytes| Command::LimitFeed { keyspace: keyspace(), max_bytes: Some(bytes) });
        unique.chain(feed).chain(limit).filter(|_| self.record.creates).collect()
    }

    /// The next change that the keyspace needs before it is loaded. The schema comes after the rows, which may predate it.
    pub(super) fn next_command(&self, current: Option<&Definition>) -> Option<Command> {
        let Some(current) = current else {
            let (name, keyspace) = (self.name.clone(), self.settings.clone());
            if let Some(table) = &self.source.table {
                let (table, replication) = (TableDefinition { id: 0, ..table.clone() }, Some(keyspace.replication));
                return Some(Command::DefineTable { name, table, replication, has_feed: None });
            }
            let create = match (self.source.kind.clone(), &self.source.model) {
                (_, Some(model)) => Command::CreateKeyspaceOfModel { name, keyspace, model: model.to_string() },
                (Kind::Kv, None) => Command::CreateKeyspace { name, keyspace },
                (kind, None) => Command::CreateKeyspaceOfKind { name, keyspace, kind },
            };
            return Some(create);
        };
        let keyspace = self.name.clone();
        let exists = |name: &String| current.indexes.iter().any(|(other, _)| other == name);
        // Oldest first, because a query by path uses the oldest index.
        let missing = self.source.indexes.iter().filter(|(name, _)| !exists(name));
        if let Some((name, index)) = missing.min_by_key(|(_, index)| index.id) {
            return Some(Command::CreateIndex { keyspace, name: name.clone(), on: index.on.definition() });
        }
        if let Some((version, migrations)) = self.closed_version.filter(|_| current.versions.is_none()) {
            return Some(Command::RestoreSchemaVersion { keyspace, version, migrations });
        }
        let wanted = self.source.migration_to_reopen()?;
        let step = match &current.migration {
            None => MigrationStep::Begin { changes: wanted.changes.clone() },
            Some(open) if open.is_undone != wanted.is_undone => MigrationStep::Undo,
            Some(open) if wanted.is_paused && !open.is_paused => MigrationStep::Pause,
            Some(_) => return None,
        };
        Some(Command::Migrate { keyspace, step })
    }

    /// A quorum, or the keyspace's write level if that is higher: its readers may rely on it.
    pub(super) fn level(&self) -> Level {
        let required = |level: Level| level.required(self.settings.replication).ok();
        let own = self.settings.write.parse::<Level>().ok();
        own.filter(|own| required(*own) > required(Level::Quorum)).unwrap_or(Level::Quorum)
    }
}

fn new_settings(
    source: &Definition,
    found: &Found,
    replication: Option<usize>,
    notices: &mut Vec<String>,
) -> Result<Keyspace, String> {
    let follows_nodes = source.settings.follows_nodes && replication.is_none();
    let (replication, nodes) = (replication.unwrap_or(source.settings.replication), found.nodes);
    if !(1..=nodes).contains(&replication) {
        return Err(format!("cannot have {replication} replicas on {nodes} node(s); pass `--replication {nodes}`"));
    }
    if let Kind::Wide(layout) = &source.kind {
        layout.check(found.partitions).map_err(|error| format!("must be created before the restore: {error}"))?;
    }
    let mut settings = Keyspace { replication, follows_nodes, ..source.settings.clone() };
    for (what, level) in [("read", &mut settings.read), ("write", &mut settings.write)] {
        if level.parse::<Level>().is_ok_and(|level| level.required(replication).is_err()) {
            notices.push(format!("gets the {what} level `all`, because {level} exceeds its replication factor"));
            *level = "all".into();
        }
    }
    Ok(settings)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fresh(existing: Option<Existing>) -> Record {
        let (from, stage) = ("users".into(), Stage::Creating);
        Record { backup: 1, backup_id: 7, from, keyspace_id: 0, creates: true, existing, stage, partitions_done: 0 }
    }

    fn halfway() -> Record {
        Record { keyspace_id: 2, stage: Stage::Loading, partitions_done: 32, ..fresh(None) }
    }

    fn found(id: u32, has_rows: bool, record: Record) -> Found {
        let keyspace = Definition { settings: Keyspace { id, ..Keyspace::default() }, ..Definition::default() };
        Found { keyspace: Some(keyspace), has_rows, record: Some(record), ..Found::default() }
    }

    #[test]
    fn only_the_same_backup_resumes_and_only_into_the_same_keyspace() {
        assert_eq!(fresh(None).resume(&found(2, true, halfway())), Ok(halfway()));
        assert!(fresh(None).resume(&found(3, true, halfway())).is_err());
        assert!(fresh(None).resume(&found(2, true, Record { backup_id: 8, ..halfway() })).is_err());
    }

    #[test]
    fn an_emptied_keyspace_or_another_policy_restarts_the_load() {
        for (has_rows, existing) in [(false, None), (true, Some(Existing::Overwrite))] {
            let restarted = Record { partitions_done: 0, existing, ..halfway() };
            assert_eq!(fresh(existing).resume(&found(2, has_rows, halfway())), Ok(restarted));
        }
    }

    #[test]
    fn documents_are_restored_only_into_a_keyspace_that_accepts_their_schema_version() {
        let keyspace = |number, is_open: bool| {
            let changes = Vec::from_iter(is_open.then(|| Reshape::Wrap { at: "a".into() }));
            let migration = Migration { number, changes, ..Migration::default() };
            let versions = Some(SchemaVersions::of_migration(&migration, None));
            Definition { versions, migration: is_open.then_some(migration), ..Definition::default() }
        };
        let stated = |own: Definition, source| own.versions_for(&source).map(|versions| versions.unwrap().of(None));
        assert_eq!(stated(keyspace(1, true), Definition::default()), Ok(Some(0)));
        assert_eq!(stated(keyspace(1, false), keyspace(1, true)), Ok(Some(1)));
        assert_eq!(stated(keyspace(2, true), keyspace(1, true)), Ok(Some(1)));
        assert_eq!(stated(keyspace(1, true), keyspace(1, true)), Ok(None));
        assert!(stated(keyspace(1, false), Definition::default()).is_err());
        assert!(stated(keyspace(3, true), keyspace(1, false)).is_err());
    }

    #[test]
    fn an_interrupted_creation_does_not_adopt_a_keyspace_with_rows() {
        assert_eq!(fresh(None).resume(&found(2, false, fresh(None))), Ok(fresh(None)));
        assert!(fresh(None).resume(&found(2, true, fresh(None))).is_err());
    }

    #[test]
    fn a_copy_continues_at_the_schema_version_of_its_source() {
        let closed_version = |number, old_version, is_open: bool, is_undone| {
            let changes = Vec::from_iter(is_open.then(|| Reshape::Wrap { at: "a".into() }));
            let migration = Migration { number, changes, is_undone, ..Migration::default() };
            let origin = crate::metadata::MigrationOrigin { tag: 9, old_version };
            let versions = Some(SchemaVersions::of_migration(&migration, Some(origin)));
            Definition { versions, migration: is_open.then_some(migration), ..Definition::default() }.closed_version()
        };
        assert_eq!(closed_version(1, 0, true, false), None);
        assert_eq!(closed_version(1, 0, false, false), Some((1, 1)));
        assert_eq!(closed_version(3, 1, false, true), Some((1, 3)));
        assert_eq!(closed_version(3, 1, true, false), Some((1, 2)));
    }
}
