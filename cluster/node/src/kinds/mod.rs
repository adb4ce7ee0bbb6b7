//! The data models that this build supports, one folder each.
//! A model is found by the name that `stormglass keyspace create --kind NAME` takes.

pub(crate) mod documents;
mod internal;
pub(crate) mod tables;
pub(crate) mod wide;

use std::sync::Arc;
use std::time::Duration;

use crate::cells::Former;
use crate::data_model::{DataModel, KeyValue};
use crate::metadata::Command;
use crate::metadata::{Feed, Kind};
use crate::outcome::Error;

const REGISTERED: &[Registration] =
    &[KEY_VALUE, documents::REGISTRATION, wide::REGISTRATION, tables::REGISTRATION, internal::REGISTRATION];

/// Creates the model of one keyspace, from its settings and the retention limits that it had before.
type Constructor = fn(&Kind, &[Former]) -> Arc<dyn DataModel>;

/// What the node knows of a data model before any keyspace has it.
struct Registration {
    name: &'static str,
    new: Constructor,
    /// Whether only a metadata command of its own creates its keyspaces, so that `--kind` does not offer it.
    has_own_command: bool,
    /// Rejects a command with invalid settings for this model, before it reaches the metadata log.
    check_command: fn(&Command) -> Result<(), Error>,
}

impl Registration {
    const fn new(name: &'static str, new: Constructor) -> Self {
        Self { name, new, has_own_command: false, check_command: |_| Ok(()) }
    }
}

const KEY_VALUE: Registration = Registration::new(Kind::KV, |_, _| Arc::new(KeyValue));

/// The names of the data models that this build supports in addition to those of [`Kind`].
pub fn registered_models() -> impl Iterator<Item = &'static str> {
    REGISTERED
        .iter()
        .filter(|model| !model.has_own_command)
        .map(|model| model.name)
        .filter(|name| !Kind::NAMES.contains(name))
}

/// The data model of a keyspace. `None` if `named` is a model that this build lacks.
pub(crate) fn model_of(kind: &Kind, named: Option<&str>, history: &[Former]) -> Option<Arc<dyn DataModel>> {
    let name = named.unwrap_or(kind.model_name());
    REGISTERED.iter().find(|model| model.name == name).map(|model| (model.new)(kind, history))
}

/// Lets every model reject a command before it reaches the metadata log.
pub(crate) fn check_command(command: &Command) -> Result<(), Error> {
    if let Command::CreateKeyspaceOfModel { model, .. } = command
        && !registered_models().any(|known| known == model)
    {
        return Err(Error::invalid_request(format!(
            "unknown keyspace kind `{model}`; see `stormglass keyspace create --help`"
        )));
    }
    if let Command::SetFeed { retention_micros: Some(micros), .. } = command
        && !(Feed::RETENTION_MIN..=Feed::RETENTION_MAX).contains(&Duration::from_micros(*micros))
    {
        return Err(Error::invalid_request("invalid retention: expected 1 second to 365 days"));
    }
    REGISTERED.iter().try_for_each(|model| (model.check_command)(command))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::metadata::{INTERNAL_MODEL, Keyspace, TABLE_MODEL};

    #[test]
    fn models_are_found_by_name_and_those_with_settings_cannot_be_created_without_them() {
        assert!(model_of(&Kind::Document, None, &[]).unwrap().has_indexes());
        assert!(!model_of(&Kind::Kv, None, &[]).unwrap().has_indexes());
        assert!(model_of(&Kind::Kv, Some("of a newer build"), &[]).is_none());
        for model in Kind::NAMES.into_iter().chain([TABLE_MODEL, INTERNAL_MODEL]) {
            assert!(REGISTERED.iter().any(|registered| registered.name == model));
            let create =
                Command::CreateKeyspaceOfModel { name: "k".into(), keyspace: Keyspace::default(), model: model.into() };
            assert!(check_command(&create).is_err(), "{model}");
        }
    }
}
