//! The interface between a keyspace's data model and the rest of the node.
//!
//! The ring, the coordinator and the replica store opaque keys and values. Wherever a data model needs different behaviour, they ask
//! this trait. The implementations are in `kinds/`.

use std::any::Any;
use std::sync::Arc;

use bytes::Bytes;

pub(crate) use crate::api::Stated;
use crate::documents::{DocumentError, IndexDefinition, Modification, Query, ValueFormat, check};
use crate::message::ReplicaRequest;
use crate::metadata::{Keyspaces, Tracking};
use crate::outcome::{Error, ErrorCode};
use crate::register::{Rejection, Written};
use crate::ring::Placement;
use crate::versioning::Tagged;
use crate::wire::{IndexQuery, ReplicaGet};

/// A keyspace's entry in the catalog, which has the settings that can change at run time.
#[derive(Clone, Copy)]
pub(crate) struct Definition<'a> {
    pub(crate) name: &'a str,
    pub(crate) catalog: &'a Keyspaces,
}

/// What a keyspace kind can change. The defaults are those of a key-value keyspace. No method performs I/O.
pub(crate) trait DataModel: Any + Send + Sync {
    /// Rejects a malformed key. `is_value` is false for reads and deletes.
    fn check_key(&self, _key: &[u8], _is_value: bool) -> Result<(), Error> {
        Ok(())
    }

    /// Rejects an invalid value before it is written. Returns any warnings for the client.
    fn validate(&self, _keyspace: Definition<'_>, _value: &Bytes) -> Result<Vec<String>, Error> {
        Ok(Vec::new())
    }

    /// Whether [`DataModel::revision`] can change. If so, requests wait until the node has applied the metadata of its epoch.
    fn has_schema_versions(&self) -> bool {
        false
    }

    /// Changes whenever [`DataModel::serve`] does; 0 while values are served as stored.
    fn revision(&self, _keyspace: Definition<'_>) -> u64 {
        0
    }

    /// Converts a stored value of a linearizable keyspace to what clients see.
    fn serve(&self, _keyspace: Definition<'_>, stored: Tagged) -> Bytes {
        stored.value
    }

    /// Converts a stored value to the schema version in which the path of a condition is meant.
    fn with_path(
        &self,
        _keyspace: Definition<'_>,
        stored: &Tagged,
        _path: &str,
        _stated: Stated,
    ) -> Result<Bytes, Error> {
        Ok(stored.value.clone())
    }

    /// How a client's value would be served after it was written; `None` if that is unclear. The value need not be valid.
    fn as_served(&self, _keyspace: Definition<'_>, value: Bytes, _stated: Stated) -> Option<Bytes> {
        Some(value)
    }

    /// Validates a client's value for a linearizable keyspace, and converts it to what is stored.
    fn accept(&self, keyspace: Definition<'_>, value: Bytes, stated: Stated) -> Result<Written, Error> {
        if matches!(stated, Stated::Version(_)) {
            let reason = "only a keyspace created with `--kind document` has schema versions";
            return Err(Error::invalid(ErrorCode::UnsupportedOperation, reason));
        }
        let warnings = self.validate(keyspace, &value)?;
        Ok(Written { value: Some(Tagged::plain(value)), warnings })
    }

    /// Like [`DataModel::accept`], for a value that is computed from the current one.
    fn modify(
        &self,
        keyspace: Definition<'_>,
        current: Option<&Tagged>,
        how: &Modification,
        stated: Stated,
    ) -> Result<Written, Rejection> {
        // The modifications work on JSON, which this keyspace does not enforce.
        let current = current.map(|current| &current.value[..]);
        let not_json = |_| DocumentError::Conflict("the current value is not JSON".to_string());
        let modified = current.map_or(Ok(()), check).map_err(not_json).and_then(|()| how.apply(current));
        self.accept(keyspace, modified.map_err(Rejection::Inapplicable)?, stated).map_err(Rejection::Invalid)
    }

    /// Whether a replica must update secondary index entries with each row.
    fn has_indexes(&self) -> bool {
        false
    }

    /// How its indexes read a value. It must never change for a keyspace.
    fn value_format(&self) -> ValueFormat {
        ValueFormat::Json
    }

    /// Interprets the bounds of a client's query on one of its indexes.
    fn query(&self, on: IndexDefinition, query: &IndexQuery) -> Result<Query, Error> {
        let [equals, from, until] = [&query.equals, &query.from, &query.until].map(Option::as_deref);
        Query::new(on, equals, from, until).map_err(Error::invalid_request)
    }

    /// Whether a linearizable keyspace lets one replica answer a read at the level `one`.
    fn has_stale_reads(&self) -> bool {
        false
    }

    /// Whether it is a keyspace of `metadata/src/machine/internal.rs`.
    fn is_internal(&self) -> bool {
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

    /// The read that returns every row which a write of `key` must supersede. `from` is the key, or where the last page has ended.
    fn stamps_request(&self, key: &Bytes, _from: Bytes, _placement: &Placement) -> ReplicaRequest {
        ReplicaRequest::Get(ReplicaGet { key: key.clone() })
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

/// A keyspace's data model with the catalog of one moment. The default keyspace has neither.
#[derive(Clone, Default)]
pub(crate) struct Rules(Option<NamedKeyspace>);

#[derive(Clone)]
struct NamedKeyspace {
    model: Arc<dyn DataModel>,
    name: Arc<str>,
    catalog: Arc<Keyspaces>,
}

impl Rules {
    pub(crate) fn new(model: Arc<dyn DataModel>, name: Arc<str>, catalog: Arc<Keyspaces>) -> Self {
        Self(Some(NamedKeyspace { model, name, catalog }))
    }

    fn parts(&self) -> Option<(&dyn DataModel, Definition<'_>)> {
        self.0.as_ref().map(|NamedKeyspace { model, name, catalog }| (&**model, Definition { name, catalog }))
    }

    pub(crate) fn is_internal(&self) -> bool {
        self.parts().is_some_and(|(model, _)| model.is_internal())
    }

    pub(crate) fn holds_items(&self) -> bool {
        self.parts().is_some_and(|(model, _)| model.value_format() == ValueFormat::Item)
    }

    /// The feed and the unique indexes of the keyspace with this id. After a truncation, those of its name are others.
    pub(crate) fn tracking(&self, keyspace: u32) -> Option<&Tracking> {
        self.definition()?.catalog.tracking(keyspace)
    }

    /// The claims that a value of this keyspace needs: the id of each index's internal keyspace, and the key there.
    pub(crate) fn claims(&self, keyspace: u32, value: Option<&Tagged>) -> Vec<(u32, Bytes)> {
        let Some((tracking, value)) = self.tracking(keyspace).zip(value) else { return Vec::new() };
        tracking.unique.iter().filter_map(|index| Some((index.state.store, index.claim(&value.value)?))).collect()
    }

    pub(crate) fn definition(&self) -> Option<Definition<'_>> {
        self.parts().map(|(_, keyspace)| keyspace)
    }

    /// See [`DataModel::validate`].
    pub(crate) fn validate(&self, value: Option<&Bytes>) -> Result<Vec<String>, Error> {
        self.parts().zip(value).map_or(Ok(Vec::new()), |((model, keyspace), value)| model.validate(keyspace, value))
    }

    /// See [`DataModel::revision`].
    pub(crate) fn revision(&self) -> u64 {
        self.parts().map_or(0, |(model, keyspace)| model.revision(keyspace))
    }

    /// See [`DataModel::serve`].
    pub(crate) fn serve(&self, stored: Tagged) -> Bytes {
        match self.parts() {
            Some((model, keyspace)) => model.serve(keyspace, stored),
            None => stored.value,
        }
    }

    /// See [`DataModel::with_path`].
    pub(crate) fn with_path(&self, stored: &Tagged, path: &str, stated: Stated) -> Result<Bytes, Error> {
        let (model, keyspace) = self.parts().expect("a linearizable keyspace has a name");
        model.with_path(keyspace, stored, path, stated)
    }

    /// See [`DataModel::as_served`].
    pub(crate) fn as_served(&self, value: Bytes, stated: Stated) -> Option<Bytes> {
        self.parts().and_then(|(model, keyspace)| model.as_served(keyspace, value, stated))
    }

    /// See [`DataModel::accept`].
    pub(crate) fn accept(&self, value: Bytes, stated: Stated) -> Result<Written, Error> {
        let (model, keyspace) = self.parts().expect("a linearizable keyspace has a name");
        model.accept(keyspace, value, stated)
    }

    /// See [`DataModel::modify`].
    pub(crate) fn modify(
        &self,
        current: Option<&Tagged>,
        how: &Modification,
        stated: Stated,
    ) -> Result<Written, Rejection> {
        let (model, keyspace) = self.parts().expect("a linearizable keyspace has a name");
        model.modify(keyspace, current, how, stated)
    }
}
