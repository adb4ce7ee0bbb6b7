//! Decides which failures have the same cause.
//!
//! A cause is the check's exit status, or its hang, and the kinds of operation that had to be lost, with their files. Numbers and hashes in file
//! names are masked, so the same missing sync on `wal-1` and `wal-2` is one cause.

use std::collections::BTreeSet;
use std::path::Path;

use crate::history::{Change, History, OperationId};
use crate::process::Outcome;

/// A kind of operation on a kind of file.
pub(crate) type Site = (&'static str, String);

/// What failures are grouped by.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Cause {
    pub(crate) failure: Outcome,
    /// Whether anything must be lost. If not, the site is that of the operation after which the check starts to fail.
    pub(crate) needs_loss: bool,
    pub(crate) sites: BTreeSet<Site>,
}

pub(crate) fn site(history: &History, operation: OperationId) -> Site {
    // A file's last name is steadier than the temporary one under which it was written.
    match &history.operations[operation].change {
        Change::Write { file, .. } => ("write", pattern(&history.path(*file))),
        Change::Resize { file, .. } => ("resize", pattern(&history.path(*file))),
        Change::Mode { node, .. } => ("chmod", pattern(&history.path(*node))),
        Change::Entries { verb, .. } => {
            (verb, history.operations[operation].paths.last().map(|path| pattern(path)).unwrap_or_default())
        }
    }
}

/// Masks numbers, hashes, and the two-digit hexadecimal directories into which stores sort hashes.
fn pattern(path: &Path) -> String {
    let mut pattern = String::new();
    for piece in path.to_string_lossy().split_inclusive(|char: char| !char.is_ascii_alphanumeric()) {
        let word = piece.trim_end_matches(|char: char| !char.is_ascii_alphanumeric());
        let is_hex = word.bytes().all(|byte| byte.is_ascii_hexdigit());
        let is_bucket = word.len() == 2 && piece.ends_with('/') && pattern.ends_with('/');
        let is_hash = is_hex && (word.len() >= 8 || is_bucket);
        for (position, char) in piece.char_indices() {
            let is_masked = char.is_ascii_digit() || is_hash && position < word.len();
            if !is_masked {
                pattern.push(char);
            } else if !pattern.ends_with('#') {
                pattern.push('#');
            }
        }
    }
    pattern
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_and_hashes_are_masked_and_words_are_not() {
        let masked =
            ["db/wal-0012.log", ".git/objects/fe/0a1b2c3d4e", "a/feed.db"].map(|path| pattern(Path::new(path)));
        assert_eq!(masked, ["db/wal-#.log", ".git/objects/#/#", "a/feed.db"]);
    }
}
