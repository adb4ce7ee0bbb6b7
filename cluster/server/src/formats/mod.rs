//! The file formats of imports and exports: JSON Lines, JSON arrays and CSV. Both directions stream, one row at a time.
//!
//! ```text
//!   read    bytes ─▶ text.rs (UTF-8) ─▶ json.rs or table.rs (a record and its line) ─▶ mapping.rs (keys and values)
//!                                                wrappers.rs: other databases' types       keys.rs, nesting.rs
//!   write   keys and values ─▶ write.rs ─▶ bytes                    escape.rs: CSV fields that a spreadsheet cannot execute
//! ```

mod arguments;
mod duplicates;
mod escape;
#[cfg(test)]
mod foreign_tests;
mod json;
mod keys;
mod mapping;
mod nesting;
mod record;
mod table;
#[cfg(test)]
mod tests;
mod text;
mod wrappers;
mod write;

use std::io::{self, Read};
use std::path::Path;

use clap::ValueEnum;
use serde::{Deserialize, Serialize};
use stormglass_node::client::BatchPut;
use stormglass_node::documents::path_steps;
use stormglass_node::limits::LimitError;
use stormglass_node::outcome::{self, ErrorCode};

pub use self::arguments::InputArguments;
use self::json::{JsonLines, JsonValues};
use self::mapping::Mapping;
use self::record::{Field, Record};
use self::table::Table;
pub use self::write::Encoder;
use crate::Error;

/// The longest row of a file. It has room for the largest value with every byte escaped.
const ROW_BYTES_MAX: usize = 32 << 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Format {
    /// One JSON object per line.
    #[value(alias = "ndjson")]
    Jsonl,
    /// A JSON array of objects.
    Json,
    /// A table with a header line.
    Csv,
    /// The same, separated by tabs.
    Tsv,
}

impl Format {
    /// The format that a name states, such as `users.csv.gz`.
    pub fn of_extension(path: &Path) -> Option<Self> {
        Self::from_str(&extensions(path).0, true).ok()
    }

    pub fn is_table(self) -> bool {
        matches!(self, Self::Csv | Self::Tsv)
    }
}

/// A name's extension in lower case, and whether `.gz` follows it.
pub fn extensions(path: &Path) -> (String, bool) {
    let of = |path: &Path| path.extension().unwrap_or_default().to_string_lossy().to_ascii_lowercase();
    if of(path) == "gz" { (of(&path.with_extension("")), true) } else { (of(path), false) }
}

/// What the rows of a keyspace are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Model {
    Values,
    /// One row for each sibling of a key.
    Siblings,
    Documents,
    Cells,
}

/// A row of the input.
#[derive(Debug)]
pub struct Row {
    /// The line on which it starts, from 1.
    pub line: u64,
    pub puts: Result<Vec<BatchPut>, BadRow>,
}

/// Why a row cannot be imported. The rows after it can still be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BadRow {
    pub code: ErrorCode,
    pub message: String,
}

impl From<String> for BadRow {
    fn from(message: String) -> Self {
        Self { code: ErrorCode::InvalidRequest, message }
    }
}

impl From<outcome::Error> for BadRow {
    fn from(failure: outcome::Error) -> Self {
        Self { code: failure.code, message: failure.message }
    }
}

impl From<LimitError> for BadRow {
    fn from(error: LimitError) -> Self {
        outcome::Error::from(error).into()
    }
}

/// A record and the line on which it starts.
type Located = (u64, Result<Record, BadRow>);

/// Splits text into records. After an error, the start of the next record is unknown, so reading must stop.
trait Records: Send {
    fn next(&mut self) -> Result<Option<Located>, Error>;
}

/// Reads the rows of a file.
pub struct Reader {
    records: Box<dyn Records>,
    mapping: Mapping,
    /// `None` if a key may repeat, or cannot.
    duplicates: Option<duplicates::Duplicates>,
    generates_keys: bool,
    has_plain_values: bool,
    /// Whether the first record may turn out to be an object around the rows.
    may_be_wrapped: bool,
    /// What was read to find out that it is not.
    ahead: Option<Result<Option<Located>, Error>>,
    rows: u64,
    notices: Vec<String>,
}

impl Reader {
    /// `path` only hints at the format. `now_micros` is the timestamp of cells that have none.
    pub fn new(
        (input, path): (Box<dyn Read + Send>, &Path),
        arguments: &InputArguments,
        model: Model,
        now_micros: u64,
    ) -> Result<Self, Error> {
        if arguments.last_wins && model == Model::Siblings {
            return Err(Error::Invalid(
                "--last-wins does not apply to a keyspace with siblings, where each row adds one".to_string(),
            ));
        }
        let mapping = Mapping::new(arguments, model, now_micros)?;
        let mut text = text::Text::open(input, arguments.encoding)?;
        text.skip_lines(arguments.skip_lines)?;
        let start = text.peek().map_err(unreadable)?;
        if start.get(257..262) == Some(b"ustar") && start.contains(&0) {
            return Err(Error::Invalid("the input is a tar archive; unpack it".to_string()));
        }
        let format = arguments.format.unwrap_or_else(|| guess_format(start.trim_ascii_start(), path));
        if !format.is_table() && (arguments.delimiter.is_some() || !arguments.types.is_empty() || arguments.nest) {
            return Err(Error::Invalid(
                "--delimiter, --type and --nest apply only to CSV, and the input is JSON".to_string(),
            ));
        }
        let within = arguments
            .rows
            .as_deref()
            .map(path_steps)
            .transpose()
            .map_err(|error| Error::Invalid(format!("--rows: {error}")))?;
        let may_be_wrapped = within.is_none() && !format.is_table();
        let mut notices = Vec::new();
        let records: Box<dyn Records> = match (format, within) {
            (Format::Csv | Format::Tsv, Some(_)) => {
                return Err(Error::Invalid("--rows applies only to JSON, and the input is CSV".to_string()));
            }
            (Format::Jsonl, None) => Box::new(JsonLines::new(text)),
            (Format::Json | Format::Jsonl, within) => Box::new(JsonValues::new(text, within.unwrap_or_default())),
            (Format::Csv | Format::Tsv, None) => {
                let tab = (arguments.format == Some(Format::Tsv)).then_some(b'\t');
                let table = Table::open(
                    text,
                    &InputArguments { delimiter: arguments.delimiter.or(tab), ..arguments.clone() },
                    &mapping,
                )?;
                let dotted = table.dotted_column().filter(|_| matches!(mapping, Mapping::Whole { nests: false, .. }));
                notices.extend(dotted.map(|name| {
                    format!("the column {} is stored under that one name; for nested members, add --nest", quoted(name))
                }));
                if table.lacks_first_name {
                    notices
                        .push("the rows have one field more than the header; reading the first as `index`".to_string());
                }
                Box::new(table)
            }
        };
        let generates_keys = arguments.generate_keys;
        let has_plain_values = arguments.plain_values;
        let duplicates = (model != Model::Siblings && !generates_keys && !arguments.last_wins).then(Default::default);
        Ok(Self {
            records,
            mapping,
            duplicates,
            generates_keys,
            has_plain_values,
            may_be_wrapped,
            ahead: None,
            rows: 0,
            notices,
        })
    }

    /// Returns `None` at the end of the input.
    pub fn next_row(&mut self) -> Result<Option<Row>, Error> {
        let Some((line, record)) = self.ahead.take().unwrap_or_else(|| self.records.next())? else { return Ok(None) };
        if std::mem::take(&mut self.may_be_wrapped)
            && let Ok(record) = &record
            && let Some(member) = self.array_of_rows(record)
        {
            self.ahead = Some(self.records.next());
            let is_alone = matches!(self.ahead, Some(Ok(None)));
            // Without a key to look for, an order with its items looks like an envelope around rows.
            if is_alone && self.generates_keys && record.fields.len() > 1 {
                self.notices.push(format!("the file is one row; to import its array {}, use --rows", quoted(&member)));
            } else if is_alone {
                self.ahead = None;
                self.notices.push(format!("reading the rows of the array {}", quoted(&member)));
                let text = text::Text::at_line(record.json.clone().unwrap_or_default(), line);
                self.records = Box::new(JsonValues::new(text, vec![member]));
                return self.next_row();
            }
        }
        self.rows += 1;
        let mut puts = record.and_then(|record| self.mapping.puts(self.unwrapped(record)?, self.rows));
        if let Some(duplicates) = &mut self.duplicates {
            puts = puts.and_then(|puts| duplicates.admit(puts));
        }
        Ok(Some(Row { line, puts }))
    }

    /// What the user should know about how the file is read.
    pub fn take_notices(&mut self) -> Vec<String> {
        std::mem::take(&mut self.notices)
    }

    /// The only member of a record without a key that is an array of records with one.
    fn array_of_rows(&self, record: &Record) -> Option<String> {
        if self.mapping.finds_key(record) && !self.generates_keys {
            return None;
        }
        let has_rows = |field: &Field| {
            let Some(Field::Json(first)) = field.clone().child("0") else { return false };
            let first = Record::of_json(&first).map_err(BadRow::from).and_then(|first| self.unwrapped(first));
            first.is_ok_and(|first| self.mapping.finds_key(&first))
        };
        let mut arrays = record
            .fields
            .iter()
            .filter(|(_, field)| matches!(field, Field::Json(json) if json.starts_with('[')) && has_rows(field));
        arrays.next().filter(|_| arrays.next().is_none()).map(|(name, _)| name.clone())
    }

    /// DynamoDB's wrappers are removed when they hide the key, and MongoDB's on request.
    fn unwrapped(&self, mut record: Record) -> Result<Record, BadRow> {
        if !matches!(self.mapping, Mapping::Exported { .. })
            && (self.generates_keys || !self.mapping.finds_key(&record))
            && let Some(plain) = wrappers::of_dynamodb(&record)
        {
            return Ok(plain);
        }
        if !self.has_plain_values {
            return Ok(record);
        }
        if let Some(json) = &record.json {
            return Ok(Record::of_json(&wrappers::without_mongodb(json, 0))?);
        }
        for (_, field) in &mut record.fields {
            match field {
                Field::Plain(text) => *text = wrappers::object_id(text).map_or(text.clone(), |id| text.slice_ref(id)),
                Field::Json(json) => *json = wrappers::without_mongodb(json, 0),
            }
        }
        Ok(record)
    }
}

/// Files named `.json` often hold JSON Lines and the reverse, so the content decides between those two.
fn guess_format(start: &[u8], path: &Path) -> Format {
    let first_line = start.split(|byte| *byte == b'\n').next().unwrap_or_default().trim_ascii_end();
    match (Format::of_extension(path), first_line) {
        (Some(Format::Csv | Format::Tsv), _) => Format::Csv,
        (_, [b'[', ..]) => Format::Json,
        _ if start.contains(&b'\n') && json::is_unfinished(first_line) => Format::Json,
        (Some(_), _) | (_, [b'{', ..] | []) => Format::Jsonl,
        (None, _) => Format::Csv,
    }
}

/// A fault after which the rest of the input cannot be read.
fn malformed(line: u64, message: &str) -> Error {
    Error::Invalid(format!("line {line}: {message}"))
}

fn too_long(line: u64, hint: &str) -> Error {
    let reason = format!("line {line}: the row is longer than {} MiB; {hint}", ROW_BYTES_MAX >> 20);
    Error::Refused(ErrorCode::ValueTooLarge, reason)
}

fn unreadable(error: io::Error) -> Error {
    let reason = format!("cannot read the input: {error}");
    if error.kind() == io::ErrorKind::InvalidData { Error::Invalid(reason) } else { Error::Unavailable(reason) }
}

/// The start of a user's text, for a message.
fn quoted(text: &str) -> String {
    let start: String = text.chars().take(40).collect();
    let ellipsis = if start.len() < text.len() { "..." } else { "" };
    format!("`{}{ellipsis}`", start.replace('\n', "\\n").replace('\r', "\\r").replace('\t', "\\t"))
}
