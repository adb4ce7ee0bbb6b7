//! Splits JSON input into records: one per line, or the elements of an array.
//!
//! serde_json can stream an array, but cannot go on after a malformed element, bound its size or tell its line. So the elements are
//! delimited here by their brackets, and parsed one by one.

use std::io::{BufRead, Read};

use super::record::{Record, Strings};
use super::text::{Text, utf8};
use super::{BadRow, Located, ROW_BYTES_MAX, Records, malformed, quoted, too_long, unreadable};
use crate::Error;

pub(super) struct JsonLines {
    text: Text,
}

impl JsonLines {
    pub(super) fn new(text: Text) -> Self {
        Self { text }
    }
}

impl Records for JsonLines {
    fn next(&mut self) -> Result<Option<Located>, Error> {
        loop {
            let line = self.text.line();
            let mut row = Vec::new();
            match self.text.by_ref().take(ROW_BYTES_MAX as u64 + 1).read_until(b'\n', &mut row).map_err(unreadable)? {
                0 => return Ok(None),
                bytes if bytes > ROW_BYTES_MAX => {
                    return Err(too_long(
                        line,
                        "expected one JSON object per line; for an array within an object, use --rows",
                    ));
                }
                _ if row.trim_ascii().is_empty() => {}
                _ => return Ok(Some((line, record(&row)))),
            }
        }
    }
}

/// Reads an array, or a sequence of objects that may span lines, as `jq` prints them, or the arrays within such objects.
pub(super) struct JsonValues {
    text: Text,
    place: Place,
    /// The members that lead from an outer object to its array of rows; empty if the objects are the rows.
    within: Vec<String>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    Outside,
    ArrayStart,
    AfterElement,
    AfterComma,
}

impl JsonValues {
    pub(super) fn new(text: Text, within: Vec<String>) -> Self {
        Self { text, place: Place::Outside, within }
    }

    /// Moves from the start of an outer object to the `[` of its rows.
    fn enter(&mut self) -> Result<(), Error> {
        for wanted in self.within.clone() {
            let missing =
                |line| malformed(line, &format!("--rows: found no member {} that leads to an array", quoted(&wanted)));
            let mut expected = b'{';
            loop {
                if self.next_token()? != Some(expected) {
                    return Err(missing(self.text.line()));
                }
                self.text.consume(1);
                let mut name = Vec::new();
                self.pass(ValueEnd::default(), Some(&mut name))?;
                if self.next_token()? != Some(b':') {
                    return Err(missing(self.text.line()));
                }
                self.text.consume(1);
                if serde_json::from_slice::<String>(&name).is_ok_and(|name| name == wanted) {
                    break;
                }
                self.pass(ValueEnd::default(), None)?;
                expected = b',';
            }
        }
        let is_array = self.next_token()? == Some(b'[');
        if is_array { Ok(()) } else { Err(malformed(self.text.line(), "--rows: the member is not an array")) }
    }

    /// Skips white space, and returns the byte after it without consuming it.
    fn next_token(&mut self) -> Result<Option<u8>, Error> {
        loop {
            match self.text.fill_buf().map_err(unreadable)?.first() {
                Some(byte) if byte.is_ascii_whitespace() => self.text.consume(1),
                other => return Ok(other.copied()),
            }
        }
    }

    fn value(&mut self) -> Result<Located, Error> {
        let line = self.text.line();
        let mut row = Vec::new();
        self.pass(ValueEnd::default(), Some(&mut row))?;
        Ok((line, record(&row)))
    }

    /// Consumes text up to `end`, and appends it to `kept`.
    fn pass(&mut self, mut end: ValueEnd, mut kept: Option<&mut Vec<u8>>) -> Result<(), Error> {
        let line = self.text.line();
        loop {
            let text = self.text.fill_buf().map_err(unreadable)?;
            if text.is_empty() {
                return Err(malformed(line, "the input ends within this row; it may be truncated"));
            }
            let found = end.find(text).map_err(|message| malformed(line, message))?;
            let bytes = found.unwrap_or(text.len());
            kept.iter_mut().for_each(|kept| kept.extend_from_slice(&text[..bytes]));
            self.text.consume(bytes);
            if kept.as_ref().is_some_and(|kept| kept.len() > ROW_BYTES_MAX) {
                return Err(too_long(
                    line,
                    "a closing bracket may be missing; for an array within an object, use --rows",
                ));
            }
            if found.is_some() {
                return Ok(());
            }
        }
    }
}

impl Records for JsonValues {
    fn next(&mut self) -> Result<Option<Located>, Error> {
        loop {
            let token = self.next_token()?;
            let fault = |message| Err(malformed(self.text.line(), message));
            self.place = match (self.place, token) {
                (Place::Outside, None) => return Ok(None),
                (Place::Outside, Some(_)) if !self.within.is_empty() => self.enter().map(|()| Place::ArrayStart)?,
                (Place::Outside, Some(b'[')) => Place::ArrayStart,
                (Place::Outside, Some(b'{')) => return self.value().map(Some),
                (Place::Outside, Some(_)) => return fault("invalid JSON: expected an array or an object"),
                (_, None) => return fault("the input ends before the closing `]`; it may be truncated"),
                (_, Some(b']')) if !self.within.is_empty() => {
                    self.place = Place::Outside;
                    self.pass(ValueEnd { depth: self.within.len() + 1, ..ValueEnd::default() }, None)?;
                    continue;
                }
                (_, Some(b']')) => Place::Outside,
                (Place::AfterElement, Some(b',')) => Place::AfterComma,
                (Place::AfterElement, Some(_)) => return fault("invalid JSON: expected `,` or `]`"),
                (_, Some(b',' | b'}')) => return fault("invalid JSON: expected an object"),
                (_, Some(_)) => {
                    self.place = Place::AfterElement;
                    return self.value().map(Some);
                }
            };
            self.text.consume(1);
        }
    }
}

/// Finds the end of one value in consecutive pieces of text.
#[derive(Default)]
struct ValueEnd {
    strings: Strings,
    depth: usize,
}

impl ValueEnd {
    /// Returns how many bytes of this piece belong to the value; `None` if it goes on.
    fn find(&mut self, text: &[u8]) -> Result<Option<usize>, &'static str> {
        for (position, &byte) in text.iter().enumerate() {
            match (self.strings.pass(byte), byte) {
                (true, b'\n') => return Err("invalid JSON: a string in this row has no closing quote"),
                (false, b'{' | b'[') => self.depth += 1,
                (false, b',' | b':' | b'}' | b']') if self.depth == 0 => return Ok(Some(position)),
                (false, b'}' | b']') if self.depth == 1 => return Ok(Some(position + 1)),
                (false, b'}' | b']') => self.depth -= 1,
                _ => {}
            }
        }
        Ok(None)
    }
}

/// Whether a line opens an object that a later line closes.
pub(super) fn is_unfinished(line: &[u8]) -> bool {
    matches!(line, [b'{'] | [b'{', .., b'[' | b'{' | b',']) && ValueEnd::default().find(line) == Ok(None)
}

fn record(row: &[u8]) -> Result<Record, BadRow> {
    // Files that were concatenated may each have had a byte order mark.
    Ok(Record::of_json(stormglass_node::text::without_mark(utf8(row.trim_ascii_end())?))?)
}
