//! Document keyspaces: values are JSON, optionally validated against a schema, with secondary indexes and online migrations.
//!
//! ```text
//!   write ─▶ JSON? ─▶ does it match the schema? ─┬─ refuses: not applied      /age: "x" is not of type "integer"
//!                                                ╰─ warns: written, with the same message in the reply
//! ```
//!
//! `indexes.rs` plans queries and builds indexes, and `backfill.rs` rewrites documents during a migration.

mod backfill;
mod indexes;

use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;

pub(crate) use self::backfill::{Backfill, Migrations};
pub(crate) use self::indexes::{IndexBuilder, IndexScan, index_status};
use crate::data_model::{DataModel, Definition, SchemaVersion};
use crate::documents::{DocumentError, Reshape, Schema, check, reshaped};
use crate::metadata::{Command, KeyspaceSchema, MigrationStep, Request};
use crate::outcome::{ErrorCode, Failure};

/// The data model of one document keyspace.
#[derive(Default)]
pub(super) struct Documents {
    /// The compiled schema, with the Raft log index that set it. The inner `None` means that this build cannot compile it.
    schema: Mutex<Option<(u64, Option<Arc<Schema>>)>>,
}

impl Documents {
    fn compiled(&self, schema: &KeyspaceSchema) -> Option<Arc<Schema>> {
        let mut cached = self.schema.lock().unwrap_or_else(PoisonError::into_inner);
        cached.take_if(|(id, _)| *id != schema.id);
        cached.get_or_insert_with(|| (schema.id, Schema::new(&schema.text).ok().map(Arc::new))).1.clone()
    }
}

impl DataModel for Documents {
    fn validate(&self, Definition { name, catalog }: Definition<'_>, value: &Bytes) -> Result<Vec<String>, Failure> {
        let invalid = |error: DocumentError| Failure::bad_request(error).with_code(ErrorCode::InvalidDocument);
        check(value).map_err(invalid)?;
        let Some(wanted) = catalog.schema(name) else { return Ok(Vec::new()) };
        let Some(schema) = self.compiled(wanted) else {
            return Ok(vec![format!("this node cannot compile the schema of `{name}`; upgrade it")]);
        };
        match schema.faults(value) {
            faults if wanted.refuses && !faults.is_empty() => {
                let reason = format!("the document does not match the schema of `{name}`: {}", faults.join("; "));
                Err(Failure::bad_request(reason).with_code(ErrorCode::SchemaViolation))
            }
            faults => Ok(faults),
        }
    }

    fn has_schema_versions(&self) -> bool {
        true
    }

    fn schema_version(&self, Definition { name, catalog }: Definition<'_>) -> SchemaVersion {
        let Some(migration) = catalog.migration(name) else { return SchemaVersion::default() };
        let changes = migration.wanted();
        SchemaVersion::new(migration.id, move |document| reshaped(document, &changes))
    }

    fn has_indexes(&self) -> bool {
        true
    }
}

/// Rejects an invalid schema or migration step before it reaches the metadata log.
pub(crate) fn check_command(request: &Request) -> Result<(), Failure> {
    match request {
        Request::Change(Command::SetSchema { schema: Some(schema), .. }) => {
            Schema::new(&schema.text).map(drop).map_err(Failure::bad_request)
        }
        Request::Change(Command::Migrate { step: MigrationStep::Begin { changes }, .. }) => {
            Reshape::check_new(changes).map_err(Failure::bad_request)
        }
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
            check_command(&Request::Change(Command::Migrate { keyspace: "users".to_string(), step }))
        };
        assert_eq!(begin(&["a", "b"]), Ok(()));
        assert!(begin(&["a", "a.b"]).unwrap_err().reason.contains("overlapping paths"));
        assert!(begin(&[&"/a".repeat(30_000)]).unwrap_err().reason.contains("at most 127"));
    }
}
