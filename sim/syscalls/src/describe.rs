//! Describes operations and losses in words, such as "the unlink of `db-journal`".
//! File names come from the program under test, so control characters in them are escaped.

use std::path::Path;

use crate::disk::{Disk, Loss, Losses};
use crate::history::{Change, Operation, SyncCall};

/// Escapes the control characters that a terminal would act on, and the characters that XML cannot represent.
pub fn printable(text: &str) -> String {
    let mut printable = String::new();
    for char in text.chars() {
        match char {
            '\t' => printable.push(' '),
            _ if char.is_control() || matches!(char, '\u{fffe}' | '\u{ffff}') => {
                printable.extend(char.escape_default())
            }
            _ => printable.push(char),
        }
    }
    printable
}

pub(crate) fn quoted(path: &Path) -> String {
    let path = if path.as_os_str().is_empty() { Path::new(".") } else { path };
    format!("`{}`", printable(&path.to_string_lossy()))
}

/// A number with its noun, such as "1 state" or "2 states".
pub(crate) fn counted(number: usize, noun: &str) -> String {
    format!("{number} {noun}{}", if number == 1 { "" } else { "s" })
}

pub(crate) fn operation(operation: &Operation) -> String {
    let paths: Vec<String> = operation.paths.iter().map(|path| quoted(path)).collect();
    let path =
        paths.join(if matches!(operation.change, Change::Entries { verb: "exchange", .. }) { " and " } else { " to " });
    match &operation.change {
        Change::Entries { verb, .. } => format!("the {verb} of {path}"),
        Change::Write { offset, bytes, .. } => {
            format!("the write of {} at offset {offset} of {path}", counted(bytes.len(), "byte"))
        }
        Change::Resize { length, old_length, .. } => {
            let verb = if length < old_length { "truncation" } else { "extension" };
            format!("the {verb} of {path} to {}", counted(*length, "byte"))
        }
        Change::Mode { mode, .. } => format!("the chmod of {path} to {mode:03o}"),
    }
}

pub(crate) fn sync(sync: &SyncCall) -> String {
    sync.path
        .as_ref()
        .map_or_else(|| format!("the {}", sync.call), |path| format!("the {} of {}", sync.call, quoted(path)))
}

/// The sync that would have made a change durable.
pub(crate) fn missing_sync(change: &Change) -> &'static str {
    match change {
        Change::Entries { updates, .. } if updates.iter().any(|update| update.directory != updates[0].directory) => {
            "an fsync of its new directory"
        }
        Change::Entries { .. } => "an fsync of its directory",
        Change::Write { .. } | Change::Resize { .. } | Change::Mode { .. } => "an fsync of the file",
    }
}

/// What became of a lost operation.
pub(crate) fn loss(loss: &Loss) -> String {
    match loss {
        Loss::Whole => "lost".into(),
        Loss::Tail { from } => format!("lost from offset {from}"),
        Loss::Garbage(range) => format!("torn: bytes {}..{} are random", range.start, range.end),
        Loss::Sectors(ranges) => match &ranges[..] {
            [range] => format!("bytes {}..{} lost, file length kept", range.start, range.end),
            _ => format!("{} sectors lost, file length kept", ranges.len()),
        },
    }
}

impl Disk<'_> {
    /// Lists the lost operations in one line.
    pub fn describe(&self, losses: &Losses) -> String {
        let each =
            losses.0.iter().map(|(id, how)| format!("{}: {}", operation(&self.history.operations[*id]), loss(how)));
        if losses.0.is_empty() { "nothing was lost".into() } else { each.collect::<Vec<_>>().join("; ") }
    }
}
