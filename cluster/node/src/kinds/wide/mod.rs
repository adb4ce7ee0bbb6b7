//! Wide-column keyspaces: each cell is a key, the cells of a row share a partition, and one tombstone can delete a row or a column.
//!
//! `read.rs` and `merge.rs` coordinate reads of many cells, and `reclaim.rs` removes expired ones. The key format is in `model/src/cells`.

mod merge;
mod read;
mod reclaim;

use std::sync::Arc;

use bytes::Bytes;

pub(crate) use self::read::{CellsFound, read_cells, read_local};
pub(crate) use self::reclaim::CellReclaimer;
use super::Registration;
use crate::cells::{Deleted, Layout, NotACell, Retention, Scopes, Selection, row_of};
use crate::data_model::DataModel;
use crate::limits::MAX_SCAN_ROWS;
use crate::message::{CellsRequest, ReplicaRequest};
use crate::metadata::Kind;
use crate::outcome::{Error, ErrorCode};
use crate::ring::Placement;
use crate::wire::ReplicaCells;

pub(super) const REGISTRATION: Registration = Registration::new(Kind::WIDE, |kind, history| {
    let layout = if let Kind::Wide(layout) = kind { layout.clone() } else { Layout::default() };
    Arc::new(Retention { layout, history: history.to_vec() })
});

impl DataModel for Retention {
    fn check_key(&self, key: &[u8], is_value: bool) -> Result<(), Error> {
        self.layout.check_key(key, is_value).map_err(|error| match error {
            NotACell::Key => Error::invalid(ErrorCode::UnsupportedOperation, error),
            _ => Error::invalid_request(error),
        })
    }

    fn has_covering_tombstones(&self) -> bool {
        true
    }

    fn covering_tombstones(&self, key: &Bytes) -> Vec<Bytes> {
        let scopes = Scopes::of(key);
        if scopes.row == 0 || scopes.row == key.len() {
            return Vec::new();
        }
        let mut marks = vec![Deleted::Row(row_of(key)).key()];
        if scopes.family > 0 {
            marks.push([&key[..scopes.family], &[0, 0]].concat().into());
        }
        if scopes.column > 0 {
            marks.push([&key[..scopes.column], &[0; 8]].concat().into());
        }
        marks.retain(|mark| mark < key);
        marks
    }

    /// A page of cells begins with the tombstones that cover its start.
    fn stamps_request(&self, key: &Bytes, from: Bytes, placement: &Placement) -> ReplicaRequest {
        let until = Scopes::of(key).end_of_covered(key);
        let selection = Some(Selection { from, until, limit: MAX_SCAN_ROWS as u32, ..Selection::default() });
        let partition = Some(u32::from(placement.partition_of(key).0));
        let read = ReplicaCells { selection, partition, now_micros: 0, whole: true };
        ReplicaRequest::Cells(Box::new(CellsRequest { read, omits_values: true }))
    }

    fn hot_key(&self, key: &Bytes) -> Bytes {
        Deleted::Row(row_of(key)).key()
    }

    fn hot_key_name(&self, hot_key: Bytes) -> Bytes {
        row_of(&hot_key)
    }
}
