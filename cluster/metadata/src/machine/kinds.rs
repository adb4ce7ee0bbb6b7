//! Keyspace kinds (data models), with the indexes and schemas of document keyspaces and the column families of wide ones.
//!
//! ```text
//!   kind/people            "document"                                            immutable; absent for key-value keyspaces
//!   kind/metrics           {"wide":{"families":{"readings":{"versions":3}}}}     families are added or altered, never dropped
//!   model/visits           "counter"                                             a registered data model, instead of a kind
//!   index/people/by-city   {"id":41,"on":"address.city","range":true}            the id is the log index that created it
//!   schema/people          {"id":57,"refuses":true,"text":"{...}"}               likewise
//! ```

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use stormglass_model::cells::{Family, Former, Layout};
use stormglass_model::documents::{IndexDefinition, IndexOn, MAX_SCHEMA_BYTES, Reshape};

use super::outcome::{Done, Refused};
use super::records::{Conflict, Keyspace, Plan};
use super::rules::Rule;
use super::state::{Metadata, check_name};
use crate::ring::with_partitioner;

/// Maximum number of indexes per keyspace. Each adds overhead to every write.
const INDEXES_MAX: usize = 64;

/// The data model of a keyspace.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
pub enum Kind {
    /// Opaque values.
    #[default]
    Kv,
    /// JSON documents.
    Document,
    /// Wide rows of cells, grouped into column families.
    Wide(Layout),
}

impl Kind {
    pub const KV: &str = "kv";
    pub const DOCUMENT: &str = "document";
    pub const WIDE: &str = "wide";
    pub const NAMES: [&str; 3] = [Self::KV, Self::DOCUMENT, Self::WIDE];

    /// The name under which its data model is registered.
    pub fn model_name(&self) -> &'static str {
        match self {
            Self::Kv => Self::KV,
            Self::Document => Self::DOCUMENT,
            Self::Wide(_) => Self::WIDE,
        }
    }
}

/// A secondary index.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Index {
    /// Unique id: the log index that created the index. Ignored in commands.
    #[serde(default)]
    pub id: u64,
    /// The indexed path and index options.
    #[serde(flatten)]
    pub on: IndexOn,
}

/// The schema that a keyspace's documents are validated against.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyspaceSchema {
    /// The log index that set the schema. Ignored in commands.
    #[serde(default)]
    pub id: u64,
    /// Whether an invalid document is rejected. Otherwise the client gets a warning.
    pub refuses: bool,
    /// The JSON Schema text. It is compiled on the write path, not here, because two builds might disagree on its validity.
    pub text: String,
}

impl Metadata {
    pub(super) fn set_schema(
        &mut self,
        index: u64,
        keyspace: &str,
        schema: Option<&KeyspaceSchema>,
    ) -> Result<Done, Refused> {
        self.existing(keyspace)?;
        if self.keyspaces().kind(keyspace) != Kind::Document {
            return Err(Refused::NotDocuments(keyspace.to_string()));
        }
        let name = keyspace.to_string();
        let document = format!("schema/{keyspace}");
        match schema {
            None => self.table.remove(&document),
            Some(schema) if schema.text.len() > MAX_SCHEMA_BYTES => return Err(Refused::TooLong),
            Some(schema) => self.table.put(document, &KeyspaceSchema { id: index, ..schema.clone() }),
        }
        Ok(Done::SchemaSet(name, schema.is_some()))
    }

    pub(super) fn create_keyspace_of_kind(
        &mut self,
        index: u64,
        name: &str,
        keyspace: &Keyspace,
        kind: &Kind,
    ) -> Result<Done, Refused> {
        if *kind == Kind::Document {
            if keyspace.conflict == Conflict::Siblings {
                return Err(Refused::SiblingDocuments);
            }
            self.pass_gate(index, "documents")?;
        }
        if let Kind::Wide(layout) = kind {
            if keyspace.conflict != Conflict::Lww {
                return Err(Refused::CellsAreLww);
            }
            super::keyspaces::check_order(keyspace, kind)?;
            layout.check(self.plan().map_or(0, |plan| plan.partitions))?;
            self.pass_gate(index, "wide")?;
        }
        let done = self.create_keyspace(index, name, keyspace)?;
        if *kind != Kind::Kv {
            self.table.put(format!("kind/{name}"), kind);
        }
        if let Kind::Wide(_) = kind {
            self.require_definition(name);
        }
        Ok(done)
    }

    /// The state machine does not check the model's name, because members may have different builds. A node that lacks the model refuses
    /// to serve the keyspace.
    pub(super) fn create_keyspace_of_model(
        &mut self,
        index: u64,
        name: &str,
        keyspace: &Keyspace,
        model: &str,
    ) -> Result<Done, Refused> {
        check_name(model)?;
        let done = self.create_keyspace(index, name, keyspace)?;
        self.table.put(format!("model/{name}"), &model);
        self.require_definition(name);
        Ok(done)
    }

    /// Flags a new keyspace's id, so that no node serves it before learning its data model.
    fn require_definition(&mut self, name: &str) {
        let document = format!("keyspace/{name}");
        if let Some(made) = self.table.get::<Keyspace>(&document) {
            self.table.put(document, &Keyspace { id: with_partitioner(made.id), ..made });
        }
    }

    /// Adds column families to a wide keyspace, or changes their retention.
    pub(super) fn alter_families(
        &mut self,
        keyspace: &str,
        families: &BTreeMap<String, Family>,
    ) -> Result<Done, Refused> {
        self.existing(keyspace)?;
        let Kind::Wide(mut layout) = self.keyspaces().kind(keyspace) else {
            return Err(Refused::NotWide(keyspace.to_string()));
        };
        layout.families.extend(families.iter().map(|(name, family)| (name.clone(), *family)));
        layout.check(self.plan().map_or(0, |plan| plan.partitions))?;
        self.table.put(format!("kind/{keyspace}"), &Kind::Wide(layout));
        // Start an epoch to fence nodes that still drop cells under the old retention rules.
        if let Some(plan) = self.plan().cloned() {
            self.scope_next_epoch(None);
            self.put_plan(&Plan { epoch: plan.epoch + 1, ..plan });
        }
        Ok(Done::KeyspaceChanged(keyspace.to_string()))
    }

    /// Like [`Metadata::alter_families`], and remembers the limits that it raises.
    pub(super) fn alter_families_at(
        &mut self,
        keyspace: &str,
        families: &BTreeMap<String, Family>,
        at_micros: u64,
    ) -> Result<Done, Refused> {
        let kind = self.keyspaces().kind(keyspace);
        let mut history = self.keyspaces().former_limits(keyspace).to_vec();
        let done = self.alter_families(keyspace, families)?;
        let Kind::Wide(before) = kind else { return Ok(done) };
        let raised =
            |(name, after): (&String, &Family)| Former::of_change(name, *before.families.get(name)?, *after, at_micros);
        families.iter().filter_map(raised).for_each(|former| former.add_to(&mut history));
        if !history.is_empty() {
            self.table.put(format!("retention/{keyspace}"), &history);
        }
        Ok(done)
    }

    pub(super) fn create_index(
        &mut self,
        index: u64,
        keyspace: &str,
        name: &str,
        definition: &IndexDefinition,
    ) -> Result<Done, Refused> {
        check_name(name)?;
        self.existing(keyspace)?;
        if self.keyspaces().kind(keyspace) != Kind::Document {
            return Err(Refused::NotDocuments(keyspace.to_string()));
        }
        let on = IndexOn::from(definition.clone());
        // To an older build, the paths of a compound index are one invalid path.
        if definition.check().is_err() || (definition.is_compound() && !self.has_rule(Rule::CompoundIndexes)) {
            return Err(Refused::BadPath(on.path));
        }
        let before = self.keyspaces().indexes(keyspace);
        if let Some(same) = before.iter().find(|(known, index)| *known == name || index.on == on) {
            return Err(Refused::IndexExists(same.0.clone(), same.1.on.path.clone()));
        }
        if let Some(open) = self.keyspaces().migration(keyspace)
            && open.changes.iter().flat_map(Reshape::paths).any(|path| definition.depends_on(self.migrated_path(path)))
        {
            return Err(Refused::MigrationUnderIndex(open.number));
        }
        if before.len() >= INDEXES_MAX {
            return Err(Refused::TooManyIndexes(before.len()));
        }
        self.table.put(format!("index/{keyspace}/{name}"), &Index { id: index, on });
        Ok(Done::IndexMade(keyspace.to_string(), name.to_string()))
    }

    pub(super) fn drop_index(&mut self, keyspace: &str, name: &str) -> Result<Done, Refused> {
        if !self.keyspaces().indexes(keyspace).iter().any(|(known, _)| known == name) {
            return Err(Refused::NoSuchIndex(keyspace.to_string(), name.to_string()));
        }
        if self.keyspaces().table(keyspace).is_some() {
            return Err(Refused::NotDocuments(keyspace.to_string()));
        }
        self.table.remove(&format!("index/{keyspace}/{name}"));
        self.forget_uniqueness(keyspace, name);
        Ok(Done::IndexRemoved(keyspace.to_string(), name.to_string()))
    }

    /// Removes a keyspace's kind, schema, migration and indexes.
    pub(super) fn forget_kind(&mut self, keyspace: &str) {
        self.table.remove(&format!("kind/{keyspace}"));
        self.table.remove(&format!("model/{keyspace}"));
        self.table.remove(&format!("retention/{keyspace}"));
        self.table.remove(&format!("schema/{keyspace}"));
        self.table.remove(&format!("migration/{keyspace}"));
        self.table.remove(&format!("origin/{keyspace}"));
        if self.keyspaces().table(keyspace).is_some() {
            self.table.remove(&format!("table/{keyspace}"));
        }
        for (index, _) in self.keyspaces().clone().indexes(keyspace) {
            self.table.remove(&format!("index/{keyspace}/{index}"));
        }
    }
}
