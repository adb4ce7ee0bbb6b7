//! Validates written values against the kind and schema of their keyspace.
//!
//! ```text
//!   kv         any bytes
//!   document   JSON ─▶ does it match the schema? ─┬─ refuses: not applied      /age: "x" is not of type "integer"
//!                                                 ╰─ warns: written, with the same message in the reply
//! ```

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;

use super::Shared;
use super::keyspaces::Addressed;
use crate::coordinator::Failure;
use crate::documents::{Reshape, Schema, check};
use crate::metadata::{Command, KeyspaceSchema, Keyspaces, Kind, MigrationStep, Request};
use crate::world::ClusterWorld;

/// The latest compiled schema of each keyspace, by the Raft log index that set it. `None` if this build cannot read it.
#[derive(Debug, Default)]
pub(super) struct Schemas(Mutex<BTreeMap<u64, Option<Arc<Schema>>>>);

impl Schemas {
    fn compiled(&self, schema: &KeyspaceSchema, keyspaces: &Keyspaces) -> Option<Arc<Schema>> {
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if !known.contains_key(&schema.id) {
            let present =
                |id: &u64| keyspaces.names().any(|name| keyspaces.schema(name).is_some_and(|has| has.id == *id));
            known.retain(|id, _| present(id));
            known.insert(schema.id, Schema::new(&schema.text).ok().map(Arc::new));
        }
        known.get(&schema.id).cloned().flatten()
    }
}

/// Refuses an invalid schema or migration step before it reaches the metadata log.
pub(super) fn check_command(request: &Request) -> Result<(), Failure> {
    match request {
        Request::Change(Command::SetSchema { schema: Some(schema), .. }) => {
            Schema::new(&schema.text).map(drop).map_err(|error| Failure::bad_request(error.to_string()))
        }
        Request::Change(Command::Migrate { step: MigrationStep::Begin { changes }, .. }) => {
            Reshape::check_new(changes).map_err(Failure::bad_request)
        }
        _ => Ok(()),
    }
}

impl<W: ClusterWorld> Shared<W> {
    /// Rejects a value that is invalid for its keyspace. Returns any warnings for the client.
    pub(super) fn check_value(&self, addressed: &Addressed<W>, value: Option<&Bytes>) -> Result<Vec<String>, Failure> {
        let (Kind::Document, Some(value)) = (&addressed.kind, value) else { return Ok(Vec::new()) };
        check(value).map_err(|error| Failure::bad_request(error.to_string()))?;
        let keyspaces = self.group.as_ref().map(|group| group.keyspaces()).unwrap_or_default();
        let name = &addressed.name;
        let Some(wanted) = keyspaces.schema(name) else { return Ok(Vec::new()) };
        let Some(schema) = self.schemas.compiled(wanted, &keyspaces) else {
            return Ok(vec![format!("the schema of `{name}` cannot be read by this node: upgrade it")]);
        };
        match schema.faults(value) {
            faults if wanted.refuses && !faults.is_empty() => {
                let faults = faults.join("; ");
                Err(Failure::bad_request(format!("the document does not match the schema of `{name}`: {faults}")))
            }
            faults => Ok(faults),
        }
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
