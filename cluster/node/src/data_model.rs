//! The interface between a keyspace's data model and the rest of the node.
//!
//! The ring, the coordinator and the replica store opaque keys and values. Wherever a data model needs different behaviour, they ask
//! this trait. The implementations are in `kinds/`.

use std::any::Any;
use std::sync::Arc;

use bytes::Bytes;

use crate::metadata::Keyspaces;
use crate::outcome::Failure;
use crate::ring::Partitioner;

/// A keyspace's entry in the catalog, which has the settings that can change at run time.
#[derive(Clone, Copy)]
pub(crate) struct Definition<'a> {
    pub(crate) name: &'a str,
    pub(crate) catalog: &'a Keyspaces,
}

/// What a keyspace kind can change. The defaults are those of a key-value keyspace. No method performs I/O.
pub(crate) trait DataModel: Any + Send + Sync {
    /// The rule that assigns keys to partitions; `None` to hash the whole key. It must never change for a keyspace.
    fn partitioner(self: Arc<Self>) -> Option<Arc<dyn Partitioner>> {
        None
    }

    /// Rejects a malformed key. `is_value` is false for reads and deletes.
    fn check_key(&self, _key: &[u8], _is_value: bool) -> Result<(), Failure> {
        Ok(())
    }

    /// Rejects an invalid value before it is written. Returns any warnings for the client.
    fn validate(&self, _keyspace: Definition<'_>, _value: &Bytes) -> Result<Vec<String>, Failure> {
        Ok(Vec::new())
    }

    /// Whether [`DataModel::schema_version`] can change. If so, requests wait until the node has applied the metadata of its epoch.
    fn has_schema_versions(&self) -> bool {
        false
    }

    /// The conversion applied to every value that a client reads or writes.
    fn schema_version(&self, _keyspace: Definition<'_>) -> SchemaVersion {
        SchemaVersion::default()
    }

    /// Whether a replica must update secondary index entries with each row.
    fn has_indexes(&self) -> bool {
        false
    }

    /// Whether one tombstone can delete many keys.
    fn has_covering_tombstones(&self) -> bool {
        false
    }

    /// The keys of the tombstones that would delete `key`. They sort before it, in the same partition.
    fn covering_tombstones(&self, _key: &Bytes) -> Vec<Bytes> {
        Vec::new()
    }

    /// The key under which a request counts in the hot key statistics. It is in the same partition.
    fn hot_key(&self, key: &Bytes) -> Bytes {
        key.clone()
    }

    /// A result of [`DataModel::hot_key`] as an operator sees it.
    fn hot_key_name(&self, hot_key: Bytes) -> Bytes {
        hot_key
    }
}

/// Opaque keys and values.
pub(crate) struct KeyValue;

impl DataModel for KeyValue {}

/// Stands in for a keyspace that this node has not learned of yet. It may turn out to have indexes.
pub(crate) struct Provisional;

impl DataModel for Provisional {
    fn has_indexes(&self) -> bool {
        true
    }
}

/// Returns the converted value, or `None` if it needs no conversion.
type Conversion = Box<dyn Fn(&Bytes) -> Option<Bytes> + Send + Sync>;

/// The form in which clients currently see a keyspace's values, regardless of what is stored.
#[derive(Default)]
pub(crate) struct SchemaVersion(Option<(u64, Conversion)>);

impl SchemaVersion {
    pub(crate) fn new(number: u64, convert: impl Fn(&Bytes) -> Option<Bytes> + Send + Sync + 'static) -> Self {
        Self(Some((number, Box::new(convert))))
    }

    /// The version number; 0 if values are served as stored.
    pub(crate) fn number(&self) -> u64 {
        self.0.as_ref().map_or(0, |(number, _)| *number)
    }

    /// Converts a value to this version.
    pub(crate) fn apply(&self, value: Bytes) -> Bytes {
        self.0.as_ref().and_then(|(_, convert)| convert(&value)).unwrap_or(value)
    }
}
