//! Makes CSV fields safe to open in a spreadsheet, reversibly (OWASP, "CSV injection").
//!
//! ```text
//!   key,value,escaped
//!   a,'=1+1,value:apostrophe          a spreadsheet would run it as a formula
//!   /w==,x,key:base64                 not text, or a formula would appear if the line were split at another delimiter
//! ```
//!
//! The last column lists what was done, so an apostrophe that belongs to the user's text is never removed.

use crate::parse::base64;
use crate::render::context_text;
use bytes::Bytes;

use super::quoted;

/// The name of the column that lists a row's escaped fields.
pub(super) const ESCAPED: &str = "escaped";

/// Returns the field's text, and the name of its escape if it has one.
pub(super) fn escape(field: &[u8], delimiter: u8) -> (String, Option<&'static str>) {
    let other = if delimiter == b',' { '\t' } else { ',' };
    let is_unprintable = |letter: char| letter.is_control() && !matches!(letter, '\t' | '\r' | '\n');
    let is_safe = |text: &&str| {
        !text.contains(is_unprintable) && !text.split([other, ';', '\t', '\r', '\n']).skip(1).any(is_formula)
    };
    match std::str::from_utf8(field).ok().filter(is_safe) {
        Some(text) if is_formula(text) || text.starts_with(['\t', '\r', '\n']) => {
            (format!("'{text}"), Some("apostrophe"))
        }
        Some(text) => (text.to_string(), None),
        None => {
            let text = context_text(field);
            (if is_formula(&text) { format!("'{text}") } else { text }, Some("base64"))
        }
    }
}

/// Reverses [`escape`]. A spreadsheet may have removed the apostrophe already.
pub(super) fn unescape(text: &str, escape: &str) -> Result<Bytes, String> {
    let text = text.strip_prefix('\'').unwrap_or(text);
    match escape {
        "apostrophe" => Ok(Bytes::from(text.to_string())),
        "base64" => base64(text).map_err(|error| format!("{} is not base64: {error}", quoted(text))),
        _ => Err(format!("unknown escape {}: expected apostrophe or base64", quoted(escape))),
    }
}

/// Spreadsheets may trim spaces and quotes first, and some accept the full-width signs.
fn is_formula(text: &str) -> bool {
    let text = text.trim_start_matches(|letter: char| letter.is_whitespace() || matches!(letter, '"' | '\u{feff}'));
    text.starts_with(['=', '+', '-', '@', '＝', '＋', '－', '＠'])
}
