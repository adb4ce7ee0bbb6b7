//! Tables: items that are partitioned by their partition key and ordered by their sort key (`model/tables.rs`).
//!
//! A table is linearizable, except that a read at the level `one` may be stale (`stale.rs`).

mod stale;

use bytes::Bytes;

pub(crate) use self::stale::StaleReads;
use crate::data_model::{DataModel, Definition};
use crate::outcome::{Error, ErrorCode};
use crate::tables::key_payloads;

#[derive(Debug)]
pub(super) struct Table;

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

    fn has_stale_reads(&self) -> bool {
        true
    }
}
