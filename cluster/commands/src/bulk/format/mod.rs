//! The file formats of imports and exports: JSON Lines, JSON arrays and CSV. Both directions stream, one row at a time.
//!
//! ```text
//!   read    bytes ─▶ text.rs (UTF-8) ─▶ json.rs or table.rs (a record and its line) ─▶ mapping.rs (keys and values)
//!   write   keys and values ─▶ write.rs ─▶ bytes                    escape.rs: CSV fields that a spreadsheet cannot execute
//! ```

mod arguments;
mod escape;
mod json;
mod mapping;
mod record;
mod table;
#[cfg(test)]
mod tests;
mod text;
mod write;

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use clap::ValueEnum;
use serde::{Deserialize, Serialize};
use stormglass_node::client::BatchPut;
use stormglass_node::limits::LimitError;
use stormglass_node::outcome::{ErrorCode, Failure};

pub(super) use self::arguments::InputArguments;
use self::json::{JsonLines, JsonValues};
use self::mapping::Mapping;
use self::record::Record;
use self::table::Table;
pub(super) use self::write::Encoder;
use super::checkpoint::file_failed;
use crate::error::Failed;

/// The longest row of a file. It has room for the largest value with every byte escaped.
const ROW_BYTES_MAX: usize = 32 << 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Format {
    /// One JSON object per line.
    #[value(alias = "ndjson")]
    Jsonl,
    /// A JSON array of objects.
    Json,
    /// A table with a header line.
    Csv,
}

impl Format {
    pub(super) fn of_extension(path: &Path) -> Option<Self> {
        Self::from_str(path.extension()?.to_str()?, true).ok()
    }
}

/// What the rows of a keyspace are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Model {
    Values,
    /// One row for each sibling of a key.
    Siblings,
    Documents,
    Cells,
}

/// A row of the input.
#[derive(Debug)]
pub(super) struct Row {
    /// The line on which it starts, from 1.
    pub(super) line: u64,
    pub(super) puts: Result<Vec<BatchPut>, BadRow>,
}

/// Why a row cannot be imported. The rows after it can still be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct BadRow {
    pub(super) code: ErrorCode,
    pub(super) message: String,
}

impl From<String> for BadRow {
    fn from(message: String) -> Self {
        Self { code: ErrorCode::InvalidRequest, message }
    }
}

impl From<Failure> for BadRow {
    fn from(failure: Failure) -> Self {
        Self { code: failure.code(), message: failure.message().to_string() }
    }
}

impl From<LimitError> for BadRow {
    fn from(error: LimitError) -> Self {
        Failure::from(error).into()
    }
}

/// A record and the line on which it starts.
type Located = (u64, Result<Record, BadRow>);

/// Splits text into records. After an error, the start of the next record is unknown, so reading must stop.
trait Records: Send {
    fn next(&mut self) -> Result<Option<Located>, Failed>;
}

/// Reads the rows of a file.
pub(super) struct Reader {
    records: Box<dyn Records>,
    mapping: Mapping,
}

impl Reader {
    /// `path` only hints at the format. `now_micros` is the timestamp of cells that have none.
    pub(super) fn new(
        (input, path): (Box<dyn Read + Send>, &Path),
        arguments: &InputArguments,
        model: Model,
        now_micros: u64,
    ) -> Result<Self, Failed> {
        let mapping = Mapping::new(arguments, model, now_micros)?;
        let mut text = text::Text::open(input, arguments.encoding)?;
        text.skip_lines(arguments.skip_lines)?;
        let start = text.peek().map_err(unreadable)?.trim_ascii_start();
        let format = arguments.format.unwrap_or_else(|| guess_format(start, path));
        if format != Format::Csv && (arguments.delimiter.is_some() || !arguments.types.is_empty()) {
            return Err(Failed::usage("--delimiter and --type apply only to CSV, and the input is JSON"));
        }
        let records: Box<dyn Records> = match format {
            Format::Jsonl => Box::new(JsonLines::new(text)),
            Format::Json => Box::new(JsonValues::new(text)),
            Format::Csv => Box::new(Table::open(text, arguments, &mapping)?),
        };
        Ok(Self { records, mapping })
    }

    /// Returns `None` at the end of the input.
    pub(super) fn next_row(&mut self) -> Result<Option<Row>, Failed> {
        let Some((line, record)) = self.records.next()? else { return Ok(None) };
        Ok(Some(Row { line, puts: record.and_then(|record| self.mapping.puts(record)) }))
    }
}

/// Files named `.json` often hold JSON Lines and the reverse, so the content decides between those two.
fn guess_format(start: &[u8], path: &Path) -> Format {
    let first_line = start.split(|byte| *byte == b'\n').next().unwrap_or_default().trim_ascii_end();
    match (Format::of_extension(path), first_line) {
        (Some(Format::Csv), _) => Format::Csv,
        (_, [b'[', ..] | [b'{']) => Format::Json,
        (Some(_), _) | (_, [b'{', ..] | []) => Format::Jsonl,
        (None, _) => Format::Csv,
    }
}

/// A fault after which the rest of the input cannot be read.
fn malformed(line: u64, message: &str) -> Failed {
    Failed::usage(format!("line {line}: {message}"))
}

fn too_long(line: u64, hint: &str) -> Failed {
    let reason = format!("line {line}: the row is longer than {} MiB; {hint}", ROW_BYTES_MAX >> 20);
    Failed::new(ErrorCode::ValueTooLarge, reason)
}

fn unreadable(error: io::Error) -> Failed {
    Failed::environment(format!("cannot read the input: {error}"))
}

/// The start of a user's text, for a message.
fn quoted(text: &str) -> String {
    let start: String = text.chars().take(40).collect();
    let ellipsis = if start.len() < text.len() { "..." } else { "" };
    format!("`{}{ellipsis}`", start.replace('\n', "\\n").replace('\r', "\\r").replace('\t', "\\t"))
}

/// Opens a file, or standard input for `-`. Also returns the size of a regular file.
pub(super) fn open_input(path: &Path) -> Result<(Box<dyn Read + Send>, Option<u64>), Failed> {
    if path.as_os_str() == "-" {
        return Ok((Box::new(io::stdin()), None));
    }
    let open = || {
        let file = File::open(path)?;
        let metadata = file.metadata()?;
        if metadata.is_dir() { Err(io::ErrorKind::IsADirectory.into()) } else { Ok((file, metadata)) }
    };
    let (file, metadata) = open().map_err(|error| file_failed(path, &error))?;
    Ok((Box::new(file), metadata.is_file().then_some(metadata.len())))
}
