//! Finds a trace's header, its delimiter, and the columns that matter.
//! Names are compared without case, spaces and punctuation, so `Value Size (bytes)` is `valuesizebytes`.

const DELIMITERS: [u8; 4] = *b",;\t|";

/// The header may follow so many lines of titles and comments.
const TITLE_LINES_MAX: usize = 50;

const OPERATION: [&str; 8] = ["operation", "op", "kind", "command", "cmd", "type", "optype", "method"];
const KEY: [&str; 3] = ["key", "keyname", "rowkey"];
const SIZE: [&str; 7] = ["valuebytes", "valuesize", "valuesizebytes", "valuelength", "size", "sizebytes", "bytes"];
const TIME: [&str; 5] = ["timestamp", "time", "ts", "datetime", "at"];

/// What may follow the name of the time, and its seconds.
const TIME_UNITS: [(&[&str], f64); 5] = [
    (&["days"], 86_400.0),
    (&["s", "sec", "seconds"], 1.0),
    (&["ms", "millis", "milliseconds"], 1e-3),
    (&["us", "µs", "micros", "microseconds"], 1e-6),
    (&["ns", "nanos", "nanoseconds"], 1e-9),
];

pub(super) struct Header {
    /// Where it begins, in bytes, and its line.
    pub(super) offset: usize,
    pub(super) line: u64,
    /// Whether its line ends with a carriage return.
    pub(super) ends_with_return: bool,
    pub(super) delimiter: u8,
    pub(super) names: Vec<String>,
    pub(super) operation: usize,
    pub(super) key: usize,
    pub(super) size: Option<usize>,
    /// The column, and its unit in seconds if the name has one.
    pub(super) time: Option<(usize, Option<f64>)>,
}

pub(super) fn dialect(delimiter: u8) -> csv::ReaderBuilder {
    let mut builder = csv::ReaderBuilder::new();
    builder.delimiter(delimiter).has_headers(false).flexible(true);
    builder
}

impl Header {
    pub(super) fn find(head: &[u8]) -> Result<Self, String> {
        if head.starts_with(b"PK\x03\x04") {
            return Err("the file is a zip archive or a workbook; save it as CSV in UTF-8".to_string());
        }
        let ending = if head.contains(&b'\n') { b'\n' } else { b'\r' };
        let mut offset = 0;
        for (line, text) in (1..).zip(head.split_inclusive(|byte| *byte == ending).take(TITLE_LINES_MAX)) {
            if let Some(header) =
                DELIMITERS.into_iter().find_map(|delimiter| Self::parse(text, delimiter, offset, line))
            {
                return header.checked();
            }
            offset += text.len();
        }
        Err("no header names the columns `operation` and `key`; expected a line such as time,operation,key,value_bytes"
            .to_string())
    }

    fn parse(text: &[u8], delimiter: u8, offset: usize, line: u64) -> Option<Self> {
        let row = dialect(delimiter).from_reader(text).into_byte_records().next()?.ok()?;
        let names: Vec<String> = row.iter().map(plain).collect();
        let find = |wanted: &[&str]| wanted.iter().find_map(|wanted| names.iter().position(|name| name == wanted));
        let time = TIME.iter().find_map(|stem| {
            names.iter().enumerate().find_map(|(column, name)| match name.strip_prefix(stem)? {
                "" => Some((column, None)),
                unit => {
                    TIME_UNITS.iter().find(|(words, _)| words.contains(&unit)).map(|(_, unit)| (column, Some(*unit)))
                }
            })
        });
        let ends_with_return = text.ends_with(b"\r\n") || text.ends_with(b"\r");
        Some(Self {
            offset,
            line,
            ends_with_return,
            delimiter,
            operation: find(&OPERATION)?,
            key: find(&KEY)?,
            size: find(&SIZE),
            time,
            names,
        })
    }

    fn checked(self) -> Result<Self, String> {
        let is_repeated = |column: &usize| self.names.iter().filter(|name| **name == self.names[*column]).count() > 1;
        let repeated = self.used().find(is_repeated);
        match repeated {
            Some(column) => Err(format!("line {}: two columns are named `{}`", self.line, self.names[column])),
            None => Ok(self),
        }
    }

    fn used(&self) -> impl Iterator<Item = usize> {
        [Some(self.operation), Some(self.key), self.size, self.time.map(|(column, _)| column)].into_iter().flatten()
    }

    pub(super) fn unused(&self) -> Vec<&str> {
        let is_unused = |column: &usize| self.used().all(|used| used != *column) && !self.names[*column].is_empty();
        (0..self.names.len()).filter(is_unused).map(|column| self.names[column].as_str()).collect()
    }

    /// Whether a row is empty, a comment, or the header, which joined files repeat.
    pub(super) fn skips(&self, row: &csv::ByteRecord) -> bool {
        let operation = row.get(self.operation).unwrap_or_default();
        if super::cells::is_kind(operation) {
            // A spreadsheet's `#VALUE!` is no comment.
            return self.key != 0 && row[0].starts_with(b"# ");
        }
        row.iter().all(|cell| cell.trim_ascii().is_empty() || cell == b"\x1a")
            || row[0].starts_with(b"#")
            || plain(operation) == self.names[self.operation]
    }
}

fn plain(name: &[u8]) -> String {
    String::from_utf8_lossy(name).to_lowercase().chars().filter(|letter| letter.is_alphanumeric()).collect()
}
