//! The system tables about keyspaces: their settings, indexes and migrations.
//! They show this node's copy of the catalog, and its own progress.

use serde_json::{Value, json};

use super::monitor::Monitor;
use crate::kinds::documents::index_status;
use crate::metadata::{Conflict, Kind};

impl Monitor {
    pub(super) fn keyspace_rows(&self) -> Vec<Value> {
        let catalog = self.context.keyspaces();
        let default = json!({
            "keyspace": "", "kind": "kv", "conflict": Conflict::Lww,
            "replication": self.context.coordinator().placement().replication(),
            "read": "quorum", "write": "quorum", "indexes": 0, "schema": "none",
        });
        let row = |name: &str| {
            let keyspace = catalog.get(name)?;
            let kind = catalog.model(name).unwrap_or(match catalog.kind(name) {
                Kind::Kv => "kv",
                Kind::Document => "document",
                Kind::Wide(_) => "wide",
            });
            let schema = catalog.schema(name).map_or("none", |schema| if schema.refuses { "refuses" } else { "warns" });
            Some(json!({
                "keyspace": name, "kind": kind, "conflict": keyspace.conflict, "replication": keyspace.replication,
                "read": keyspace.read, "write": keyspace.write, "indexes": catalog.indexes(name).len(), "schema": schema,
            }))
        };
        [default].into_iter().chain(catalog.names().filter_map(row)).collect()
    }

    pub(super) fn index_rows(&self) -> Vec<Value> {
        let mut rows = Vec::new();
        for keyspace in self.context.keyspaces().names() {
            rows.extend(index_status(&self.context, keyspace).into_iter().map(|index| {
                json!({
                    "keyspace": keyspace, "name": index.name, "on": index.path, "range": index.range, "each": index.each,
                    "is_built": index.partitions_to_build == 0, "partitions_built": index.partitions_built,
                    "partitions_to_build": index.partitions_to_build, "pages_read": index.pages,
                })
            }));
        }
        rows
    }

    pub(super) fn migration_rows(&self) -> Vec<Value> {
        let catalog = self.context.keyspaces();
        let row = |keyspace: &str| {
            let state = self.migrations.status(&catalog, keyspace)?;
            Some(json!({
                "keyspace": keyspace, "step": state.number, "is_undone": state.is_undone, "is_paused": state.is_paused,
                "is_rewriting": state.is_rewriting, "is_done": state.is_done, "documents_seen": state.seen,
                "documents_rewritten": state.rewritten,
            }))
        };
        catalog.names().filter_map(row).collect()
    }
}
