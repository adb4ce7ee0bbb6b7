//! The options that say how to read a file.
//! `import` and `batch put` share them.

use clap::{Args, ValueEnum};
use encoding_rs::Encoding;

use super::Format;

#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Reading the file")]
pub(crate) struct InputArguments {
    /// The file's format [default: detected].
    #[arg(long, value_name = "FORMAT", requires = "file")]
    pub(super) format: Option<Format>,
    /// Store each whole row as a JSON document, under the value of this field. In a wide keyspace, the field is the row key.
    #[arg(long, value_name = "FIELD", requires = "file")]
    pub(super) key: Option<String>,
    /// Store a CSV column as a number, boolean or json instead of a string; can be repeated.
    #[arg(long = "type", value_name = "COLUMN=TYPE", requires = "key", value_parser = column_type)]
    pub(super) types: Vec<(String, ColumnType)>,
    /// With --key in a wide keyspace: store each other field as a cell of this family.
    #[arg(long, value_name = "FAMILY", requires = "key")]
    pub(super) family: Option<String>,
    /// With --family: the field that has the time of the row's cells [default: the start of the import].
    #[arg(long, value_name = "FIELD", requires = "family")]
    pub(super) time: Option<String>,
    /// The CSV delimiter: one character, or `tab` [default: detected].
    #[arg(long, value_name = "CHAR", requires = "file", value_parser = delimiter)]
    pub(super) delimiter: Option<u8>,
    /// The encoding of a file without a byte order mark, such as windows-1252 [default: UTF-8 or UTF-16].
    #[arg(long, value_name = "NAME", requires = "file", value_parser = encoding)]
    pub(super) encoding: Option<&'static Encoding>,
    /// Skip this many lines first, such as a title above the header.
    #[arg(long, value_name = "N", default_value_t = 0, hide_default_value = true, requires = "file")]
    pub(super) skip_lines: u64,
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
