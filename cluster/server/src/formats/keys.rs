//! The key of a row that is stored whole: one field, several joined, or a generated one.
//! A field is named as it is in the file, or by a path into its JSON.

use bytes::Bytes;
use stormglass_node::documents::path_steps;
use stormglass_node::limits::check_key;
use xxhash_rust::xxh3::xxh3_64;

use super::arguments::InputArguments;
use super::record::{Field, Record};
use super::{BadRow, quoted, wrappers};
use crate::Error;

pub(super) enum Keys {
    Fields {
        names: Vec<String>,
        separator: String,
    },
    /// They follow from the start of the import and the row's number, so a resumed import repeats them.
    Generated {
        now_micros: u64,
    },
}

impl Keys {
    pub(super) fn new(arguments: &InputArguments, now_micros: u64) -> Result<Self, Error> {
        if arguments.key_separator.is_some() && arguments.key.len() < 2 {
            return Err(Error::Invalid("--key-separator needs several --key fields".to_string()));
        }
        let separator = arguments.key_separator.clone().unwrap_or_else(|| "/".to_string());
        let fields = Self::Fields { names: arguments.key.clone(), separator };
        Ok(if arguments.generate_keys { Self::Generated { now_micros } } else { fields })
    }

    pub(super) fn names(&self) -> &[String] {
        if let Self::Fields { names, .. } = self { names } else { &[] }
    }

    /// `number` counts the rows of the file.
    pub(super) fn of(&self, record: &Record, number: u64) -> Result<Bytes, BadRow> {
        let (names, separator) = match self {
            Self::Fields { names, separator } => (names, separator.as_bytes()),
            Self::Generated { now_micros } => return Ok(generated(*now_micros, number).into()),
        };
        let parts = names.iter().map(|name| key_part(record, name)).collect::<Result<Vec<_>, _>>()?;
        let is_ambiguous = |part: &Bytes| part.windows(separator.len()).any(|window| window == separator);
        if let Some(place) = parts[..parts.len() - 1].iter().position(is_ambiguous) {
            let name = quoted(&names[place]);
            return Err(format!("the key field {name} contains the separator; choose another --key-separator").into());
        }
        let key = Bytes::from(parts.join(separator));
        check_key(&key)?;
        Ok(key)
    }
}

/// A UUID of version 7.
fn generated(now_micros: u64, number: u64) -> String {
    let bits = u128::from(xxh3_64(&now_micros.to_be_bytes())) << 48 | u128::from(number);
    let bits = bits.to_be_bytes();
    let bits = bits.last_chunk().expect("ten of sixteen bytes");
    uuid::Builder::from_unix_timestamp_millis(now_micros / 1_000, bits).into_uuid().to_string()
}

const PANDAS_HINT: &str = r#"; in pandas, save with orient="records""#;

/// The text of a field that must be a string or a number.
pub(super) fn key_part(record: &Record, name: &str) -> Result<Bytes, BadRow> {
    let missing = || {
        let is_split = record.get("columns").and(record.get("data")).is_some();
        format!("the field {} is missing or null{}", quoted(name), if is_split { PANDAS_HINT } else { "" })
    };
    let field = match find(record, name)?.filter(|field| !field.is_null()).ok_or_else(missing)? {
        Field::Json(json) => Field::Json(wrappers::of_mongodb(&json).unwrap_or(json)),
        plain => plain,
    };
    if let Field::Json(json) = &field
        && json.starts_with(['{', '[', 't', 'f'])
    {
        let hint = if json.starts_with(r#"{"0":"#) { PANDAS_HINT } else { "" };
        return Err(
            format!("the key {} must be a string or a number, found {}{hint}", quoted(name), quoted(json)).into()
        );
    }
    Ok(field.into_bytes()?)
}

fn find(record: &Record, name: &str) -> Result<Option<Field>, BadRow> {
    if let Some(field) = record.get(name) {
        return Ok(Some(field.clone()));
    }
    let steps = path_steps(name).map_err(|error| error.to_string())?;
    let first = steps.first().and_then(|step| record.get(step)).cloned();
    Ok(steps.iter().skip(1).fold(first, |field, step| field?.child(step)))
}
