//! Document keyspaces: values are JSON, optionally validated against a schema, with secondary indexes and online migrations.
//!
//! ```text
//!   write ─▶ JSON? ─▶ does it match the schema? ─┬─ refuses: not applied      /age: "x" is not of type "integer"
//!                                                ╰─ warns: written, with the same message in the reply
//! ```
//!
//! `indexes.rs` plans queries and builds indexes. During a migration `versions.rs` converts documents, and `backfill.rs` rewrites them.

mod backfill;
mod indexes;
mod versions;

use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;

pub(crate) use self::backfill::{Backfill, Migrations};
pub(crate) use self::indexes::{IndexBuilder, IndexScan, index_status};
pub(crate) use self::versions::SchemaVersions;
use super::Registration;
use crate::data_model::{DataModel, Definition, Stated};
use crate::documents::{DocumentError, Modification, Reshape, Schema, check};
use crate::metadata::{Command, KeyspaceSchema, Kind, MigrationStep};
use crate::outcome::{Error, ErrorCode};
use crate::register::{Rejection, Written};
use crate::versioning::Tagged;

pub(super) const REGISTRATION: Registration =
    Registration { check_command, ..Registration::new(Kind::DOCUMENT, |_, _| Arc::new(Documents::default())) };

/// The data model of one document keyspace.
#[derive(Default)]
struct Documents {
    /// The compiled schema, with the Raft log index that set it. The inner `None` means that this build cannot compile it.
    schema: Mutex<Option<(u64, Option<Arc<Schema>>)>>,
}

impl Documents {
    fn compiled(&self, schema: &KeyspaceSchema) -> Option<Arc<Schema>> {
        let mut cached = self.schema.lock();
        cached.take_if(|(id, _)| *id != schema.id);
        cached.get_or_insert_with(|| (schema.id, Schema::new(&schema.text).ok().map(Arc::new))).1.clone()
    }

    /// During a migration the schema may describe either version, so a document passes if it matches in one of them.
    fn check_either_version(
        &self,
        keyspace: Definition<'_>,
        versions: &SchemaVersions,
        mut written: Written,
    ) -> Result<Written, Error> {
        let Some(stored) = &written.value else { return Ok(written) };
        let faults = self.check_schema(keyspace, &stored.value);
        let matches = |faults: &Result<Vec<String>, Error>| faults.as_ref().is_ok_and(Vec::is_empty);
        if !matches(&faults)
            && !versions.other_form(stored).is_some_and(|other| matches(&self.check_schema(keyspace, &other)))
        {
            written.warnings.extend(faults?);
        }
        Ok(written)
    }

    fn check_schema(&self, Definition { name, catalog }: Definition<'_>, value: &Bytes) -> Result<Vec<String>, Error> {
        let Some(wanted) = catalog.schema(name) else { return Ok(Vec::new()) };
        let Some(schema) = self.compiled(wanted) else {
            let reason =
                format!("this build cannot compile the schema of `{name}`; set a simpler schema, or remove it");
            let refusal = Error::invalid(ErrorCode::InvalidState, &reason);
            return if wanted.refuses { Err(refusal) } else { Ok(vec![reason]) };
        };
        match schema.faults(value) {
            faults if wanted.refuses && !faults.is_empty() => {
                let reason = format!("the document does not match the schema of `{name}`: {}", faults.join("; "));
                Err(Error::invalid(ErrorCode::SchemaViolation, reason))
            }
            faults => Ok(faults),
        }
    }
}

fn invalid(error: DocumentError) -> Error {
    Error::invalid(ErrorCode::InvalidDocument, error)
}

impl DataModel for Documents {
    fn validate(&self, keyspace: Definition<'_>, value: &Bytes) -> Result<Vec<String>, Error> {
        check(value).map_err(invalid)?;
        self.check_schema(keyspace, value)
    }

    fn has_schema_versions(&self) -> bool {
        true
    }

    fn revision(&self, Definition { name, catalog }: Definition<'_>) -> u64 {
        catalog.migration(name).map_or(0, |migration| migration.id)
    }

    fn serve(&self, keyspace: Definition<'_>, stored: Tagged) -> Bytes {
        SchemaVersions::of(keyspace).serve(stored)
    }

    fn with_path(&self, keyspace: Definition<'_>, stored: &Tagged, path: &str, stated: Stated) -> Result<Bytes, Error> {
        SchemaVersions::of(keyspace).with_path(stored, path, stated)
    }

    fn as_served(&self, keyspace: Definition<'_>, value: Bytes, stated: Stated) -> Option<Bytes> {
        check(&value).ok()?;
        let versions = SchemaVersions::of(keyspace);
        versions.write(value, stated).ok()?.value.map(|stored| versions.serve(stored))
    }

    fn accept(&self, keyspace: Definition<'_>, value: Bytes, stated: Stated) -> Result<Written, Error> {
        check(&value).map_err(invalid)?;
        let versions = SchemaVersions::of(keyspace);
        self.check_either_version(keyspace, &versions, versions.write(value, stated)?)
    }

    fn modify(
        &self,
        keyspace: Definition<'_>,
        current: Option<&Tagged>,
        how: &Modification,
        stated: Stated,
    ) -> Result<Written, Rejection> {
        let versions = SchemaVersions::of(keyspace);
        let written = versions.modify(current, how, stated)?;
        let checked = written.value.as_ref().map_or(Ok(()), |stored| check(&stored.value).map_err(invalid));
        checked.and_then(|()| self.check_either_version(keyspace, &versions, written)).map_err(Rejection::Invalid)
    }

    fn has_indexes(&self) -> bool {
        true
    }
}

/// Rejects an invalid schema, index or migration step before it reaches the metadata log.
fn check_command(command: &Command) -> Result<(), Error> {
    match command {
        Command::SetSchema { schema: Some(schema), .. } => {
            Schema::new(&schema.text).map(drop).map_err(Error::invalid_request)
        }
        Command::Migrate { step: MigrationStep::Begin { changes }, .. } => {
            Reshape::check_new(changes).map_err(Error::invalid_request)
        }
        Command::CreateIndex { on, .. } => on.check_new().map_err(Error::invalid_request),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_validates_migration_steps_from_any_client() {
        let begin = |paths: &[&str]| {
            let changes = paths.iter().map(|at| Reshape::Wrap { at: at.to_string() }).collect();
            let step = MigrationStep::Begin { changes };
            check_command(&Command::Migrate { keyspace: "users".to_string(), step })
        };
        assert_eq!(begin(&["a", "a.b"]), Ok(()));
        assert!(begin(&[&"/a".repeat(30_000)]).unwrap_err().message.contains("at most 127"));
    }
}
