//! The data model of the internal keyspaces (`metadata/internal.rs`).
//! Their keys are described in `model/internal_keys.rs`.

use crate::data_model::DataModel;

#[derive(Debug)]
pub(super) struct Internal;

impl DataModel for Internal {
    fn is_internal(&self) -> bool {
        true
    }
}
