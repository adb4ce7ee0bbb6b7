//! Tables: items that are partitioned by their partition key and ordered by their sort key (`model/src/tables.rs`).
//!
//! A table is linearizable, except that a read at the level `one` may be stale (`stale.rs`).

mod stale;

use std::sync::Arc;

use bytes::Bytes;

pub(crate) use self::stale::StaleReads;
use super::Registration;
use crate::data_model::{DataModel, Definition};
use crate::documents::{IndexDefinition, Query, ValueFormat};
use crate::metadata::TABLE_MODEL;
use crate::outcome::{Error, ErrorCode};
use crate::tables::{all_index_values, key_payloads};
use crate::wire::IndexQuery;

pub(super) const REGISTRATION: Registration =
    Registration { has_own_command: true, ..Registration::new(TABLE_MODEL, |_, _| Arc::new(Table)) };

struct Table;

impl DataModel for Table {
    fn validate(&self, Definition { name, catalog }: Definition<'_>, value: &Bytes) -> Result<Vec<String>, Error> {
        let gone = || Error::not_applied(ErrorCode::KeyspaceNotFound, format!("table `{name}` was dropped"));
        let key = catalog.table(name).ok_or_else(gone)?.key.iter().map(|it| (it.name.as_str(), it.kind as u8));
        let reason = "the value is no item of this table; write it through the DynamoDB endpoint";
        key_payloads(value, key).map(|_| Vec::new()).ok_or_else(|| Error::invalid(ErrorCode::InvalidDocument, reason))
    }

    fn has_indexes(&self) -> bool {
        true
    }

    fn value_format(&self) -> ValueFormat {
        ValueFormat::Item
    }

    /// A range of its index is given by positions, not by values.
    fn query(&self, on: IndexDefinition, query: &IndexQuery) -> Result<Query, Error> {
        if query.equals.is_some() || query.from.is_some() || query.until.is_some() {
            return Err(Error::invalid(ErrorCode::UnsupportedOperation, "query a table through the DynamoDB endpoint"));
        }
        Ok(Query::of(ValueFormat::Item, on, all_index_values()))
    }

    fn has_stale_reads(&self) -> bool {
        true
    }
}
