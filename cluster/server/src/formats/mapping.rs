//! Turns a record into the keys and values to write.
//!
//! ```text
//!   as exported        {"key": "ada", "document": {...}}      the fields of the keyspace's model; any other field is an error
//!   --key id           {"id": "ada", "city": "London"}        the whole record is the value
//!   --key --family     {"id": "ada", "city": "London"}        each other field is a cell
//! ```

use crate::parse::{self, base64};
use bytes::Bytes;
use engine::world::WallTime;
use serde_json::Value;
use stormglass_node::cells::{Address, check_family_name};
use stormglass_node::client::{BatchPut, Expiry};
use stormglass_node::documents::path_steps;
use stormglass_node::limits::{check_key, check_value};
use stormglass_node::text::without_mark;

use super::arguments::InputArguments;
use super::escape::ESCAPED;
use super::keys::{Keys, key_part};
use super::nesting::nested;
use super::record::{Field, Record, compact, object, on_one_line};
use super::text::utf8;
use super::{BadRow, Model, ROW_BYTES_MAX, quoted};
use crate::Error;

/// Early 1973, in microseconds since 1970.
const DATE_MICROS_MIN: u64 = 10_u64.pow(14);

pub(super) enum Mapping {
    Exported { model: Model, now_micros: u64 },
    Whole { keys: Keys, nests: bool },
    Cells { keys: Keys, family: String, time: Option<String>, now_micros: u64 },
}

/// The fields that an export writes.
pub(super) fn exported_fields(model: Model) -> &'static [&'static str] {
    match model {
        Model::Values => &["key", "value", "expires"],
        Model::Siblings => &["key", "value"],
        Model::Documents => &["key", "document", "expires"],
        Model::Cells => &["row", "family", "qualifier", "timestamp_micros", "value"],
    }
}

/// The fields that an import reads. They include those of `scan --json` and `cell scan --json`.
fn accepted_fields(model: Model) -> &'static [&'static str] {
    match model {
        Model::Values | Model::Siblings => &["key", "value", "expires"],
        Model::Documents => &["key", "document", "original", "value", "expires"],
        Model::Cells => &["row", "family", "qualifier", "timestamp_micros", "timestamp", "time", "value"],
    }
}

impl Mapping {
    pub(super) fn new(arguments: &InputArguments, model: Model, now_micros: u64) -> Result<Self, Error> {
        if !arguments.stores_whole_rows() {
            return Ok(Self::Exported { model, now_micros });
        }
        let keys = Keys::new(arguments, now_micros)?;
        match (arguments.family.clone(), model) {
            (Some(family), Model::Cells) => {
                check_family_name(&family).map_err(|error| Error::Invalid(error.to_string()))?;
                Ok(Self::Cells { keys, family, time: arguments.time.clone(), now_micros })
            }
            (None, Model::Cells) => Err(Error::Invalid("in a wide keyspace, --key needs --family".to_string())),
            (Some(_), _) => Err(Error::Invalid("--family applies only to a wide keyspace".to_string())),
            (None, _) => Ok(Self::Whole { keys, nests: arguments.nest }),
        }
    }

    /// Whether a record has the fields from which its key comes.
    pub(super) fn finds_key(&self, record: &Record) -> bool {
        match self {
            Self::Exported { .. } => record.fields.iter().any(|(name, _)| self.is_key_column(name)),
            Self::Whole { keys, .. } | Self::Cells { keys, .. } => keys.of(record, 0).is_ok(),
        }
    }

    /// The field name of a CSV column. Case matters only where the name is stored.
    pub(super) fn column_name(&self, title: &str) -> String {
        match self {
            Self::Exported { .. } => title.trim().to_ascii_lowercase(),
            Self::Whole { .. } | Self::Cells { .. } => title.trim().to_string(),
        }
    }

    pub(super) fn is_key_column(&self, name: &str) -> bool {
        match self {
            Self::Exported { model, .. } => without_base64(name) == exported_fields(*model)[0],
            Self::Whole { keys, .. } | Self::Cells { keys, .. } => keys.names().iter().any(|key| key == name),
        }
    }

    /// Rejects a CSV header with which every row would fail.
    pub(super) fn check_header(&self, names: &[&str]) -> Result<(), String> {
        let wanted = match self {
            Self::Exported { model, .. } => {
                let is_unknown =
                    |name: &&&str| **name != ESCAPED && !accepted_fields(*model).contains(&without_base64(name));
                return names.iter().find(is_unknown).map_or(Ok(()), |name| Err(unknown_field(name, *model)));
            }
            Self::Whole { keys, nests } => {
                if *nests {
                    nested(&Vec::from_iter(names.iter().map(|name| (name.to_string(), String::new()))))?;
                }
                keys.names().iter().chain(None)
            }
            Self::Cells { keys, time, .. } => keys.names().iter().chain(time.as_ref()),
        };
        let leads_into_column = |name: &str| path_steps(name).is_ok_and(|steps| names.contains(&steps[0].as_str()));
        wanted.into_iter().find(|name| !names.contains(&name.as_str()) && !leads_into_column(name)).map_or(
            Ok(()),
            |missing| {
                let found: Vec<String> = names.iter().take(10).map(|name| quoted(name)).collect();
                Err(format!(
                    "the header has no column {}, only {}; see --key, --delimiter and --skip-lines",
                    quoted(missing),
                    found.join(", ")
                ))
            },
        )
    }

    /// `number` counts the rows of the file.
    pub(super) fn puts(&self, mut record: Record, number: u64) -> Result<Vec<BatchPut>, BadRow> {
        let puts = match self {
            Self::Exported { model, now_micros } => vec![exported(record, *model, *now_micros)?],
            Self::Whole { keys, nests } => vec![BatchPut::new(keys.of(&record, number)?, whole(&record, *nests)?)],
            Self::Cells { keys, family, time, now_micros } => {
                let row = keys.of(&record, number)?;
                let timestamp = match time {
                    Some(name) => date(&key_part(&record, name)?)?,
                    None => *now_micros,
                };
                keys.names().iter().chain(time).for_each(|name| _ = record.take(name));
                cells(record, &Address { row, family: family.clone(), qualifier: Bytes::new(), timestamp })?
            }
        };
        puts.iter().try_for_each(|put| check_key(&put.key).and_then(|()| check_value(&put.value)))?;
        Ok(puts)
    }
}

fn exported(mut record: Record, model: Model, now_micros: u64) -> Result<BatchPut, BadRow> {
    let is_unknown = |name: &&String| !accepted_fields(model).contains(&without_base64(name));
    if let Some(name) = record.fields.iter().map(|(name, _)| name).find(is_unknown) {
        return Err(unknown_field(name, model).into());
    }
    decode_base64(&mut record)?;
    let expires = optional(&mut record, "expires")?.filter(|time| !time.is_empty());
    let expiry = expires.map(|time| date(&time)).transpose()?.map(|micros| Expiry::At(WallTime { micros }));
    let put = match model {
        Model::Values | Model::Siblings => BatchPut::new(key_of(&mut record, "key")?, required(&mut record, "value")?),
        Model::Documents => BatchPut::new(key_of(&mut record, "key")?, document(&mut record)?),
        Model::Cells => BatchPut::cell(&address(&mut record, now_micros)?, required(&mut record, "value")?),
    };
    match record.fields.first() {
        Some((name, _)) => Err(format!("the field {} conflicts with another field of the row", quoted(name)).into()),
        None => Ok(put.with_expiry(expiry)),
    }
}

fn without_base64(name: &str) -> &str {
    name.strip_suffix("_base64").unwrap_or(name)
}

fn unknown_field(name: &str, model: Model) -> String {
    let name = quoted(name);
    let expected = exported_fields(model).join(", ");
    format!("unknown field {name}: expected {expected}; to store whole rows, name their key with --key FIELD")
}

/// Replaces `NAME` with the content of `NAME_base64`. Where both exist, the former is only for display.
fn decode_base64(record: &mut Record) -> Result<(), BadRow> {
    while let Some(position) = record.fields.iter().position(|(name, _)| name.ends_with("_base64")) {
        let (encoded_name, field) = record.fields.remove(position);
        let name = without_base64(&encoded_name);
        let is_null = field.is_null();
        let text = field.into_bytes()?;
        if is_null || (text.is_empty() && record.fields.iter().any(|(found, _)| found == name)) {
            continue;
        }
        let bytes = base64(utf8(&text)?).map_err(|error| format!("`{encoded_name}` is not base64: {error}"))?;
        record.take(name);
        record.fields.push((name.to_string(), Field::Plain(bytes)));
    }
    Ok(())
}

fn optional(record: &mut Record, name: &str) -> Result<Option<Bytes>, String> {
    record.take(name).filter(|field| !field.is_null()).map(Field::into_bytes).transpose()
}

fn required(record: &mut Record, name: &str) -> Result<Bytes, String> {
    optional(record, name)?.ok_or_else(|| format!("the field {} is missing or null", quoted(name)))
}

fn key_of(record: &mut Record, name: &str) -> Result<Bytes, BadRow> {
    if let Some((_, Field::Json(json))) = record.fields.iter().find(|(found, _)| found == name)
        && json.starts_with(['{', '[', 't', 'f'])
    {
        return Err(format!("the key {} must be a string or a number, found {}", quoted(name), quoted(json)).into());
    }
    let key = required(record, name)?;
    check_key(&key)?;
    Ok(key)
}

/// `original` restores the white space of `document`, unless the document was edited after the export.
fn document(record: &mut Record) -> Result<Bytes, BadRow> {
    match record.take("document") {
        Some(Field::Plain(text)) => Ok(text),
        Some(Field::Json(json)) => match optional(record, "original")? {
            Some(original) if compact(without_mark(utf8(&original)?)) == compact(&json) => Ok(original),
            _ => Ok(on_one_line(json).into()),
        },
        None => Ok(optional(record, "value")?.ok_or("the field `document` is missing".to_string())?),
    }
}

fn whole(record: &Record, nests: bool) -> Result<String, BadRow> {
    if let Some(json) = &record.json {
        return Ok(compact(json));
    }
    let member = |(name, field): &(String, Field)| match field {
        Field::Plain(text) => Ok((name.clone(), Value::from(utf8(text)?).to_string())),
        Field::Json(json) => Ok((name.clone(), json.clone())),
    };
    let members = record.fields.iter().map(member).collect::<Result<Vec<_>, BadRow>>()?;
    Ok(if nests { nested(&members)? } else { object(members) })
}

fn address(record: &mut Record, now_micros: u64) -> Result<Address, BadRow> {
    let row = key_of(record, "row")?;
    let family = utf8(&required(record, "family")?)?.to_string();
    check_family_name(&family).map_err(|error| error.to_string())?;
    let qualifier = required(record, "qualifier")?;
    let timestamp = if let Some(micros) = optional(record, "timestamp_micros")? {
        let text = utf8(&micros)?;
        text.parse().map_err(|_| format!("`timestamp_micros` must be a whole number, found {}", quoted(text)))?
    } else {
        // `cell scan --json` prints both, for the same instant.
        let mut times = Vec::from_iter(optional(record, "timestamp")?.map(|time| timestamp(&time)).transpose()?);
        times.extend(optional(record, "time")?.map(|time| date(&time)).transpose()?);
        if times.first() != times.last() {
            return Err("`timestamp` and `time` differ; remove one of them".to_string().into());
        }
        times.pop().unwrap_or(now_micros)
    };
    Ok(Address { row, family, qualifier, timestamp })
}

/// A time as on the command line, but not an age: that would change when the import resumes.
fn timestamp(field: &[u8]) -> Result<u64, BadRow> {
    let text = utf8(field)?.trim();
    let is_number = text.bytes().all(|byte| byte.is_ascii_digit());
    let invalid =
        || format!("invalid time {}: expected 2026-12-22T12:00:00Z, or a count such as @1797940800s", quoted(text));
    if !(is_number || text.starts_with('@') || text.as_bytes().get(4) == Some(&b'-')) || text.len() > 64 {
        return Err(invalid().into());
    }
    // A time before 1970 is well-formed, and has a reason of its own.
    Ok(parse::timestamp(text)
        .map_err(|reason| if is_number || parse::moment(text).is_ok() { reason } else { invalid() })?)
}

/// Like [`timestamp`], for a field that holds dates. A small number there is a spreadsheet's serial day or a duration, not 1970.
fn date(field: &[u8]) -> Result<u64, BadRow> {
    let micros = timestamp(field)?;
    if micros < DATE_MICROS_MIN && field.trim_ascii().iter().all(u8::is_ascii_digit) {
        return Err(format!(
            "ambiguous time `{micros}`: expected 2026-12-22T12:00:00Z, or @{micros}us for microseconds since 1970"
        )
        .into());
    }
    Ok(micros)
}

/// One cell for each field that is not null.
fn cells(record: Record, row: &Address) -> Result<Vec<BatchPut>, BadRow> {
    if record.fields.len().saturating_mul(row.row.len()) > ROW_BYTES_MAX {
        return Err("the row has too many cells for so long a key; split it".to_string().into());
    }
    let mut puts = Vec::new();
    for (name, field) in record.fields.into_iter().filter(|(_, field)| !field.is_null()) {
        puts.push(BatchPut::cell(&Address { qualifier: name.into(), ..row.clone() }, field.into_bytes()?));
    }
    if puts.is_empty() { Err("the row has no field to store as a cell".to_string().into()) } else { Ok(puts) }
}
