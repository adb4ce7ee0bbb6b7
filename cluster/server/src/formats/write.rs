//! Encodes rows for an export. Importing the result restores every byte.
//!
//! ```text
//!   {"key":"a","value":"1"}      {"key_base64":"/w==","value":"1"}                binary fields are base64
//!   {"key":"ada","document":{"n":1.0},"original":"{\n  \"n\": 1.0\n}"}            only if the document is not on one line
//! ```

use crate::render::{context_text, time_text};
use bytes::Bytes;
use serde_json::Value;
use stormglass_node::cells::Address;
use stormglass_node::client::{BatchPut, Expiry};
use stormglass_node::documents::check;
use stormglass_node::outcome::ErrorCode;
use stormglass_node::text::without_mark;

use super::escape::{ESCAPED, escape};
use super::mapping::exported_fields;
use super::record::on_one_line;
use super::{Format, Model};
use crate::Error;

/// Keeps no state, so that an export can resume at any row.
#[derive(Debug, Clone, Copy)]
pub struct Encoder {
    format: Format,
    model: Model,
}

impl Encoder {
    pub fn new(format: Format, model: Model) -> Self {
        Self { format, model }
    }

    pub fn start(self) -> String {
        match self.format {
            Format::Jsonl => String::new(),
            Format::Json => "[".to_string(),
            Format::Csv => format!("{},{ESCAPED}\r\n", exported_fields(self.model).join(",")),
            Format::Tsv => format!("{}\t{ESCAPED}\r\n", exported_fields(self.model).join("\t")),
        }
    }

    pub fn end(self) -> &'static str {
        if self.format == Format::Json { "\n]\n" } else { "" }
    }

    /// Encodes keys and values. `is_first` says that no row precedes them.
    pub fn rows(self, rows: &[BatchPut], is_first: bool) -> Result<Vec<u8>, Error> {
        let names = exported_fields(self.model);
        let delimiter = if self.format == Format::Tsv { b'\t' } else { b',' };
        let mut table =
            csv::WriterBuilder::new().delimiter(delimiter).terminator(csv::Terminator::CRLF).from_writer(Vec::new());
        let mut json = String::new();
        for row in rows {
            let fields = names.iter().copied().zip(self.fields(row)?);
            match self.format {
                Format::Csv | Format::Tsv => {
                    table.write_record(csv_record(fields, delimiter)).expect("every record has the same fields")
                }
                Format::Jsonl => json += &format!("{}\n", json_object(fields)),
                Format::Json if is_first && json.is_empty() => json += &format!("\n{}", json_object(fields)),
                Format::Json => json += &format!(",\n{}", json_object(fields)),
            }
        }
        Ok(if self.format.is_table() { table.into_inner().expect("writing to memory succeeds") } else { json.into() })
    }

    /// In the order of [`exported_fields`].
    fn fields(self, BatchPut { key, value, expiry, .. }: &BatchPut) -> Result<Vec<Bytes>, Error> {
        if self.model != Model::Cells {
            let expires = if let Some(Expiry::At(time)) = expiry { time_text(time.micros) } else { String::new() };
            return Ok(vec![key.clone(), value.clone(), expires.into()]);
        }
        let Address { row, family, qualifier, timestamp } =
            Address::of_key(key).map_err(|error| Error::Refused(ErrorCode::Internal, error.to_string()))?;
        Ok(vec![row, family.into(), qualifier, timestamp.to_string().into(), value.clone()])
    }
}

fn csv_record(fields: impl Iterator<Item = (&'static str, Bytes)>, delimiter: u8) -> Vec<String> {
    let mut record = Vec::new();
    let mut escapes = Vec::new();
    for (name, field) in fields {
        let (text, escape) = escape(&field, delimiter);
        record.push(text);
        escapes.extend(escape.map(|escape| format!("{name}:{escape}")));
    }
    record.push(escapes.join(" "));
    record
}

fn json_object(fields: impl Iterator<Item = (&'static str, Bytes)>) -> String {
    let fields = fields.filter(|(name, field)| *name != "expires" || !field.is_empty());
    let members: Vec<String> = fields.map(|(name, field)| json_member(name, &field)).collect();
    format!("{{{}}}", members.join(","))
}

fn json_member(name: &str, field: &[u8]) -> String {
    match (name, std::str::from_utf8(field)) {
        (_, Err(_)) => format!("\"{name}_base64\":\"{}\"", context_text(field)),
        ("timestamp_micros", Ok(number)) => format!("\"{name}\":{number}"),
        ("document", Ok(text)) if check(field).is_ok() => {
            match on_one_line(without_mark(text).trim_ascii().to_string()) {
                document if document == text => format!("\"document\":{document}"),
                document => format!("\"document\":{document},\"original\":{}", Value::from(text)),
            }
        }
        ("document", Ok(text)) => format!("\"value\":{}", Value::from(text)),
        (_, Ok(text)) => format!("\"{name}\":{}", Value::from(text)),
    }
}
