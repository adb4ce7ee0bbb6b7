//! The options that say how to read a file.
//! `import` and `batch put` share them.

use clap::{Args, ValueEnum};
use encoding_rs::Encoding;

use super::Format;

#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Reading the file")]
pub struct InputArguments {
    /// The file's format [default: detected].
    #[arg(long, value_name = "FORMAT", requires = "file")]
    pub(super) format: Option<Format>,
    /// Store each whole row as a JSON document, under the value of this field or path; repeat it for a composite key. In a wide keyspace, this is the row key.
    #[arg(long, value_name = "FIELD", requires = "file", group = "keying")]
    pub(super) key: Vec<String>,
    /// What joins the parts of a composite key [default: /].
    #[arg(long, value_name = "TEXT", requires = "key", conflicts_with = "generate_keys", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    pub(super) key_separator: Option<String>,
    /// Like --key, with a new UUID for each row, in the order of the file.
    #[arg(long, requires = "file", group = "keying")]
    pub generate_keys: bool,
    /// Let a row replace an earlier one with the same key, instead of rejecting it.
    #[arg(long, requires = "file", conflicts_with = "generate_keys")]
    pub(super) last_wins: bool,
    /// The path of the array that has the rows, in a JSON object around it.
    #[arg(long, value_name = "PATH", requires = "file")]
    pub(super) rows: Option<String>,
    /// Store CSV columns such as address.city as nested members.
    #[arg(long, requires = "keying", conflicts_with = "family")]
    pub(super) nest: bool,
    /// Replace MongoDB's wrappers of ids, dates and numbers with plain values.
    #[arg(long, requires = "keying")]
    pub(super) plain_values: bool,
    /// Store a CSV column as a number, boolean or json instead of a string; can be repeated.
    #[arg(long = "type", value_name = "COLUMN=TYPE", requires = "keying", value_parser = column_type)]
    pub(super) types: Vec<(String, ColumnType)>,
    /// With --key in a wide keyspace: store each other field as a cell of this family.
    #[arg(long, value_name = "FAMILY", requires = "keying")]
    pub(super) family: Option<String>,
    /// With --family: the field that has the time of the row's cells [default: the start of the import].
    #[arg(long, value_name = "FIELD", requires = "family")]
    pub(super) time: Option<String>,
    /// The CSV delimiter: one character, or `tab` [default: detected].
    #[arg(long, value_name = "CHAR", requires = "file", value_parser = delimiter)]
    pub(super) delimiter: Option<u8>,
    /// The encoding of a file without a byte order mark, such as windows-1252 [default: UTF-8].
    #[arg(long, value_name = "NAME", requires = "file", value_parser = encoding)]
    pub(super) encoding: Option<&'static Encoding>,
    /// Skip this many lines first, such as a title above the header.
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true, requires = "file")]
    pub(super) skip_lines: u64,
}

impl InputArguments {
    /// Whether rows are stored whole, instead of having the fields of an export.
    pub(super) fn stores_whole_rows(&self) -> bool {
        self.generate_keys || !self.key.is_empty()
    }
}

/// The JSON type of a CSV column.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum ColumnType {
    String,
    Number,
    Boolean,
    Json,
}

fn column_type(text: &str) -> Result<(String, ColumnType), String> {
    let parsed = text.rsplit_once('=').and_then(|(name, kind)| Some((name, ColumnType::from_str(kind, true).ok()?)));
    let (name, kind) = parsed.ok_or("expected COLUMN=TYPE, where TYPE is string, number, boolean or json")?;
    Ok((name.to_string(), kind))
}

fn delimiter(text: &str) -> Result<u8, String> {
    match text.as_bytes() {
        b"tab" | b"\\t" => Ok(b'\t'),
        [byte] if !b"\"\r\n".contains(byte) => Ok(*byte),
        _ => Err("expected one ASCII character other than a quote or a line break, or `tab`".to_string()),
    }
}

fn encoding(text: &str) -> Result<&'static Encoding, String> {
    Encoding::for_label_no_replacement(text.as_bytes())
        .ok_or_else(|| "expected a name such as utf-8, utf-16le, windows-1252 or shift_jis".to_string())
}
