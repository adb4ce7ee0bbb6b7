//! Reads the cells of a trace: operations, times and sizes.
//! A value with two possible meanings is refused.

use jiff::Timestamp;
use jiff::civil::DateTime;
use jiff::tz::Offset;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Read,
    Scan,
    Write,
    Delete,
}

const KINDS: [(Kind, &[&str]); 4] = [
    (Kind::Read, &["read", "get", "gets", "getitem", "select", "r"]),
    (
        Kind::Write,
        &["write", "put", "set", "insert", "update", "upsert", "add", "replace", "cas", "putitem", "updateitem", "w"],
    ),
    (Kind::Delete, &["delete", "del", "remove", "deleteitem", "d"]),
    (Kind::Scan, &["scan", "query"]),
];

impl Kind {
    /// Its place in a mix.
    pub(super) fn position(self) -> usize {
        match self {
            Self::Read | Self::Scan => 0,
            Self::Write => 1,
            Self::Delete => 2,
        }
    }
}

fn find_kind(cell: &[u8]) -> Option<Kind> {
    let is_named = |names: &[&str]| names.iter().any(|name| name.as_bytes().eq_ignore_ascii_case(cell));
    KINDS.iter().find(|(_, names)| is_named(names)).map(|(kind, _)| *kind)
}

pub(super) fn is_kind(cell: &[u8]) -> bool {
    find_kind(cell.trim_ascii()).is_some()
}

pub(super) fn kind(text: &str) -> Result<Kind, String> {
    find_kind(text.as_bytes())
        .ok_or_else(|| format!("{} is not an operation: expected read, get, write, put, delete or scan", quoted(text)))
}

/// A number, or a date with a time. `unit` is that of the column's name.
pub(super) fn seconds(text: &str, unit: Option<f64>, delimiter: u8) -> Result<f64, String> {
    let number = if delimiter == b';' { text.replacen(',', ".", 1).parse::<f64>() } else { text.parse() };
    if let Some(number) = number.ok().filter(|number| number.is_finite()) {
        // Without a unit, a number that would be thousands of years counts smaller units since 1970.
        let guessed = match number {
            1e17.. => 1e-9,
            1e14.. => 1e-6,
            1e11.. => 1e-3,
            _ => 1.0,
        };
        return Ok(number * unit.unwrap_or(guessed));
    }
    let moment = text.parse::<Timestamp>().or_else(|_| Offset::UTC.to_timestamp(text.parse::<DateTime>()?));
    moment.map(|moment| moment.as_duration().as_secs_f64()).map_err(|_| {
        format!(
            "{} is not a time: expected a number such as 12.5, or a date such as 2026-01-31T12:00:00.5Z",
            quoted(text)
        )
    })
}

/// `None` for a cell without a value.
pub(super) fn bytes(text: &str, delimiter: u8) -> Result<Option<u64>, String> {
    if let Ok(bytes) = text.parse() {
        return Ok(Some(bytes));
    }
    if ["", "-", "na", "n/a", "null", "none"].contains(&text.to_lowercase().as_str()) {
        return Ok(None);
    }
    let wrong =
        || format!("{} is not a size: expected whole bytes without separators, such as 1500 or 1.5kB", quoted(text));
    if text.ends_with(|letter: char| letter.is_ascii_alphabetic()) {
        return engine::quantity::bytes(text).map(Some).map_err(|_| wrong());
    }
    if text.contains(['e', 'E']) {
        let number = text.replacen(',', ".", 1).parse::<f64>().ok();
        let whole = number.filter(|number| *number >= 0.0 && number.fract() == 0.0);
        return whole.map(|number| Some(number as u64)).ok_or_else(wrong);
    }
    // Spreadsheets add `.0` and `.00`. Three digits after the point may be thousands.
    let point = if delimiter == b';' { ',' } else { '.' };
    let whole =
        [".0", ".00", &format!("{point}0"), &format!("{point}00")].iter().find_map(|end| text.strip_suffix(end));
    let mut groups =
        whole.unwrap_or(text).split([if point == '.' { ',' } else { '.' }, ' ', '\u{a0}', '\u{202f}', '\'']);
    let mut digits = groups.next().unwrap_or_default().to_string();
    for group in groups {
        if group.len() != 3 {
            return Err(wrong());
        }
        digits.push_str(group);
    }
    digits.parse().map(Some).map_err(|_| wrong())
}

fn quoted(text: &str) -> String {
    if text.is_empty() {
        return "an empty cell".to_string();
    }
    format!("`{}`", text.chars().take(40).collect::<String>().escape_debug())
}
