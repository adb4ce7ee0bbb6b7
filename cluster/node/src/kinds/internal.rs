//! The data model of the internal keyspaces (`metadata/src/machine/internal.rs`).
//! Their keys are described in `model/src/internal_keys.rs`.

use std::sync::Arc;

use super::Registration;
use crate::data_model::DataModel;
use crate::metadata::INTERNAL_MODEL;

pub(super) const REGISTRATION: Registration =
    Registration { has_own_command: true, ..Registration::new(INTERNAL_MODEL, |_, _| Arc::new(Internal)) };

struct Internal;

impl DataModel for Internal {
    fn is_internal(&self) -> bool {
        true
    }
}
