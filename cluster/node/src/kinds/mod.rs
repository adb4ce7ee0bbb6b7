//! The data models that this build supports, one folder each.
//!
//! [`Kind`] is a released, exhaustive type, so a further model is recorded in the metadata by name and listed in [`REGISTERED`].

pub(crate) mod documents;
pub(crate) mod wide;

use std::sync::Arc;

use crate::cells::{Former, Retention};
use crate::data_model::{DataModel, KeyValue};
use crate::metadata::Kind;

type Constructor = fn() -> Arc<dyn DataModel>;

/// The models that `stormglass keyspace create --kind NAME` accepts in addition to those of [`Kind`].
const REGISTERED: &[(&str, Constructor)] = &[];

/// The names of the data models that this build supports in addition to those of [`Kind`].
pub fn registered_models() -> impl Iterator<Item = &'static str> {
    REGISTERED.iter().map(|(name, _)| *name)
}

/// The data model of a keyspace. `None` if `registered` names a model that this build lacks.
pub(crate) fn model_of(kind: &Kind, registered: Option<&str>, history: &[Former]) -> Option<Arc<dyn DataModel>> {
    if let Some(name) = registered {
        return REGISTERED.iter().find(|(known, _)| *known == name).map(|(_, new)| new());
    }
    Some(match kind {
        Kind::Kv => Arc::new(KeyValue),
        Kind::Document => Arc::new(documents::Documents::default()),
        Kind::Wide(layout) => Arc::new(Retention { layout: layout.clone(), history: history.to_vec() }),
    })
}
