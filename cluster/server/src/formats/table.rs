//! Reads CSV as spreadsheets save it: any common delimiter, any line ending, quoted line breaks, empty rows and columns.
//!
//! The `csv` crate accepts every input: after a stray quote it merges the following rows into one field. So the raw text of each record is
//! kept, to check its quotes, bound its size and count its lines.

use std::collections::{BTreeSet, VecDeque};
use std::io::{self, Read};

use bytes::Bytes;
use csv::{ByteRecord, ReaderBuilder};
use serde_json::value::RawValue;

use super::arguments::{ColumnType, InputArguments};
use super::escape::{ESCAPED, unescape};
use super::mapping::Mapping;
use super::record::{FIELDS_MAX, Field, Record, compact, json_number};
use super::text::{LineCounter, Text, utf8};
use super::{BadRow, Located, ROW_BYTES_MAX, Records, malformed, quoted, too_long, unreadable};
use crate::Error;

const DELIMITERS: [u8; 4] = *b",;\t|";

/// The name of a first column that has none, in which pandas and R write the labels of the rows.
const INDEX: &str = "index";

/// What R, pandas and SQL clients write for a missing number or truth value.
const MISSING: [&str; 5] = ["", "NA", "NaN", "NULL", "\\N"];

pub(super) struct Table {
    rows: RawRows,
    header: ByteRecord,
    /// A column without a name must be empty.
    columns: Vec<(String, ColumnType)>,
    /// Whether the file may list escaped fields, as an export does.
    has_escapes: bool,
    /// Whether the header has a space after each delimiter.
    is_padded: bool,
    /// Whether the first column has no name of its own.
    has_index: bool,
    /// Whether the header has no field for that column at all.
    pub(super) lacks_first_name: bool,
}

impl Table {
    pub(super) fn open(mut text: Text, arguments: &InputArguments, mapping: &Mapping) -> Result<Self, Error> {
        // Excel's hint: a first line such as `sep=;`.
        let hinted = match *text.peek().map_err(unreadable)? {
            [b's', b'e', b'p', b'=', delimiter, b'\r' | b'\n', ..] => text.skip_lines(1).map(|()| Some(delimiter))?,
            _ => None,
        };
        let start = text.peek().map_err(unreadable)?;
        let delimiter = arguments.delimiter.or(hinted).unwrap_or_else(|| detect_delimiter(start, mapping));
        let lacks_first_name = arguments.stores_whole_rows() && has_row_names(start, delimiter);
        let mut rows = RawRows::new(text, delimiter);
        let mut header = ByteRecord::new();
        let has_escapes = !arguments.stores_whole_rows();
        let Some((line, read)) = rows.next(&mut header)? else {
            return Ok(Self {
                rows,
                header,
                columns: Vec::new(),
                has_escapes,
                is_padded: false,
                has_index: false,
                lacks_first_name,
            });
        };
        let mut names = Vec::from_iter(lacks_first_name.then_some(&b""[..]).into_iter().chain(&header));
        let has_index = !has_escapes && names[0].trim_ascii().is_empty() && !names.contains(&INDEX.as_bytes());
        if has_index {
            names[0] = INDEX.as_bytes();
        }
        let columns = read.and_then(|()| columns(&names, arguments, mapping));
        let is_padded = header.iter().skip(1).all(|name| name.starts_with(b" "));
        Ok(Self {
            rows,
            header,
            columns: columns.map_err(|bad| malformed(line, &bad.message))?,
            has_escapes,
            is_padded,
            has_index,
            lacks_first_name,
        })
    }

    /// A column whose name a path would not find.
    pub(super) fn dotted_column(&self) -> Option<&str> {
        self.columns.iter().map(|(name, _)| name.as_str()).find(|name| name.contains('.'))
    }

    fn record(&self, row: &ByteRecord) -> Result<Record, BadRow> {
        if *row == self.header {
            return Err("the row repeats the header".to_string().into());
        }
        let named = self.columns.iter().rposition(|(name, _)| !name.is_empty()).map_or(0, |last| last + 1);
        if row.len() < named || row.len() > self.columns.len() {
            let found = row.len();
            let expected = self.columns.len();
            let is_numbered = found == expected + 1 && &row[0] == b"1";
            let hint = if is_numbered { "; if the first is a row name of R, save with row.names=FALSE" } else { "" };
            return Err(format!("expected {expected} fields as in the header, found {found}{hint}").into());
        }
        let mut record = Record::default();
        for (position, ((name, kind), field)) in self.columns.iter().zip(row).enumerate() {
            let field = match field {
                [b' ', b'"', ..] if self.is_padded => {
                    return Err(format!("column {}: remove the space before the opening quote", position + 1).into());
                }
                [b' ', rest @ ..] if self.is_padded && position > 0 => rest,
                field => field,
            };
            if position == 0 && self.has_index && field.is_empty() {
                continue;
            }
            if !name.is_empty() {
                let field = typed(utf8(field)?, *kind).map_err(|why| format!("column {}: {why}", quoted(name)))?;
                record.fields.push((name.clone(), field));
            } else if !field.is_empty() {
                return Err(format!("column {} has a value, but no name in the header", position + 1).into());
            }
        }
        if self.has_escapes {
            remove_escapes(&mut record)?;
        }
        Ok(record)
    }
}

impl Records for Table {
    fn next(&mut self) -> Result<Option<Located>, Error> {
        let mut row = ByteRecord::new();
        Ok(self.rows.next(&mut row)?.map(|(line, read)| (line, read.and_then(|()| self.record(&row)))))
    }
}

/// Prefers a delimiter with which the header has the key column, and then the one that gives the most columns.
fn detect_delimiter(start: &[u8], mapping: &Mapping) -> u8 {
    let score = |delimiter: &u8| {
        let mut rows = reader(*delimiter).from_reader(start).into_byte_records().map_while(Result::ok);
        let header = rows.find(|row| !is_blank(row)).unwrap_or_default();
        let is_key = |name| mapping.is_key_column(&mapping.column_name(&String::from_utf8_lossy(name)));
        (header.iter().any(is_key), header.len())
    };
    // R separates quoted names with spaces.
    let first_line = start.split(|byte| *byte == b'\n').next().unwrap_or_default();
    let space = (start.starts_with(b"\"") && first_line.windows(3).any(|it| it == b"\" \"")).then_some(b' ');
    DELIMITERS.into_iter().chain(space).rev().max_by_key(score).unwrap_or(b',')
}

/// Whether the rows start with a quoted label for which the header has no field, as R's `write.table` saves them.
/// One such row may be a mistake, unless it is separated by spaces, as only R does.
fn has_row_names(start: &[u8], delimiter: u8) -> bool {
    let mut rows = reader(delimiter).from_reader(start).into_byte_records().map_while(Result::ok);
    let Some(header) = rows.next() else { return false };
    let sample = Vec::from_iter(rows.take(2));
    let is_quoted = start.split(|byte| *byte == b'\n').take(1 + sample.len()).all(|line| line.starts_with(b"\""));
    let is_labelled = |row: &ByteRecord| row.len() == header.len() + 1;
    is_quoted
        && sample.len() > usize::from(delimiter != b' ')
        && sample.iter().all(is_labelled)
        && sample.iter().any(|row| !row[header.len()].is_empty())
}

fn columns(
    header: &[&[u8]],
    arguments: &InputArguments,
    mapping: &Mapping,
) -> Result<Vec<(String, ColumnType)>, BadRow> {
    if header.len() > FIELDS_MAX {
        return Err(format!("the header has more than {FIELDS_MAX} columns").into());
    }
    let names = header.iter().map(|name| Ok(mapping.column_name(utf8(name)?))).collect::<Result<Vec<_>, BadRow>>()?;
    let named: Vec<&str> = names.iter().map(String::as_str).filter(|name| !name.is_empty()).collect();
    mapping.check_header(&named)?;
    let mut seen = BTreeSet::new();
    if let Some(name) = named.iter().find(|name| !seen.insert(**name)) {
        return Err(format!("the header has the column {} twice", quoted(name)).into());
    }
    if let Some((name, _)) = arguments.types.iter().find(|(name, _)| !seen.remove(name.as_str())) {
        return Err(format!("--type: the column {} is not in the header, or has two types", quoted(name)).into());
    }
    let kind = |name: &String| {
        arguments.types.iter().find(|typed| typed.0 == *name).map_or(ColumnType::String, |typed| typed.1)
    };
    Ok(names.iter().map(|name| (name.clone(), kind(name))).collect())
}

/// Converts a field to the type of its column. A missing value of any type but string is null.
fn typed(text: &str, kind: ColumnType) -> Result<Field, String> {
    let trimmed = text.trim();
    let json = || serde_json::from_str::<&RawValue>(text).ok().map(|json| compact(json.get()));
    let (converted, expected) = match kind {
        ColumnType::String => return Ok(Field::Plain(Bytes::from(text.to_string()))),
        _ if MISSING.contains(&trimmed) => return Ok(Field::Json("null".to_string())),
        ColumnType::Number => (
            json_number(trimmed),
            "a number such as -1234.5, with a decimal point and without leading zeros or thousands separators",
        ),
        ColumnType::Boolean => (
            ["true", "false"].into_iter().find(|word| trimmed.eq_ignore_ascii_case(word)).map(String::from),
            "true or false",
        ),
        ColumnType::Json => (json(), "JSON"),
    };
    converted.map(Field::Json).ok_or_else(|| format!("expected {expected}, found {}", quoted(text)))
}

fn remove_escapes(record: &mut Record) -> Result<(), BadRow> {
    let Some(list) = record.take(ESCAPED) else { return Ok(()) };
    for entry in utf8(&list.into_bytes()?)?.split_whitespace() {
        let (name, escape) = entry.split_once(':').unwrap_or_default();
        let Some((_, Field::Plain(field))) = record.fields.iter_mut().find(|(found, _)| found == name) else {
            return Err(format!("column `{ESCAPED}`: expected COLUMN:ESCAPE, found {}", quoted(entry)).into());
        };
        *field = unescape(utf8(field)?, escape)?;
    }
    Ok(())
}

fn reader(delimiter: u8) -> ReaderBuilder {
    let mut builder = ReaderBuilder::new();
    builder.delimiter(delimiter).has_headers(false).flexible(true);
    builder
}

/// Spreadsheets save an empty row as delimiters alone.
fn is_blank(row: &ByteRecord) -> bool {
    row.as_slice().trim_ascii().is_empty() && (row.as_slice().is_empty() || row.len() == 1)
}

/// The records that are not blank, with their lines.
struct RawRows {
    reader: csv::Reader<Recorder>,
    delimiter: u8,
    lines: LineCounter,
}

/// The line of a record, and whether its quotes are in order.
type Checked = (u64, Result<(), BadRow>);

impl RawRows {
    fn new(text: Text, delimiter: u8) -> Self {
        let lines = LineCounter::at(text.line());
        Self { reader: reader(delimiter).from_reader(Recorder { text, kept: VecDeque::new() }), delimiter, lines }
    }

    fn next(&mut self, row: &mut ByteRecord) -> Result<Option<Checked>, Error> {
        loop {
            let start = self.reader.position().byte();
            let read = self.reader.read_byte_record(row);
            let bytes = (self.reader.position().byte() - start) as usize;
            let raw: Vec<u8> = self.reader.get_mut().kept.drain(..bytes).collect();
            let (empty_lines, raw) = raw.split_at(raw.iter().take_while(|byte| b"\r\n".contains(byte)).count());
            self.lines.pass(empty_lines);
            let line = self.lines.line;
            self.lines.pass(raw);
            match read {
                Ok(false) => return Ok(None),
                Ok(true) => {}
                Err(_) if bytes > ROW_BYTES_MAX => return Err(too_long(line, "a closing quote may be missing")),
                Err(error) => return Err(unreadable(error.into())),
            }
            match check_quotes(raw, self.delimiter) {
                // The record has swallowed other rows, and the next one may start within a field.
                Err(why) if raw.trim_ascii_end().iter().any(|byte| b"\r\n".contains(byte)) => {
                    return Err(malformed(line, why));
                }
                Ok(()) if is_blank(row) => {}
                checked => return Ok(Some((line, checked.map_err(|why| why.to_string().into())))),
            }
        }
    }
}

/// A quoted field must end with a quote (RFC 4180). A quote within an unquoted field, as in `5" disk`, is ordinary text.
fn check_quotes(raw: &[u8], delimiter: u8) -> Result<(), &'static str> {
    #[derive(Clone, Copy, PartialEq)]
    enum State {
        FieldStart,
        Unquoted,
        Quoted,
        AfterQuote,
    }
    let mut state = State::FieldStart;
    for &byte in raw {
        state = match (state, byte) {
            (State::Quoted, b'"') => State::AfterQuote,
            (State::Quoted, _) | (State::FieldStart | State::AfterQuote, b'"') => State::Quoted,
            _ if [delimiter, b'\r', b'\n'].contains(&byte) => State::FieldStart,
            (State::AfterQuote, _) => return Err("text follows a closing quote; write a quote within a field as \"\""),
            _ => State::Unquoted,
        };
    }
    if state == State::Quoted { Err("a quoted field has no closing quote") } else { Ok(()) }
}

/// Keeps what the CSV reader has read, until its record is complete.
struct Recorder {
    text: Text,
    kept: VecDeque<u8>,
}

impl Read for Recorder {
    fn read(&mut self, into: &mut [u8]) -> io::Result<usize> {
        if self.kept.len() > ROW_BYTES_MAX {
            return Err(io::Error::other("the row is too long"));
        }
        let bytes = self.text.read(into)?;
        self.kept.extend(&into[..bytes]);
        Ok(bytes)
    }
}
