//! Reads a scenario file of any format: limits its size, parses it, and gives each error its line.
//!
//! The format's owner supplies the shape of the file and its validation.

use std::fs::File;
use std::io::Read as _;
use std::path::Path;

use serde::de::DeserializeOwned;

use crate::errors::{PROBLEMS_SHOWN_MAX, Problem, Problems, ScenarioError};
use crate::yaml::{self, FieldPath, Flaw, Node, Note, PlacedFlaw, load};

/// The maximum size of a scenario file, about thirty times a typical one.
pub const FILE_BYTES_MAX: usize = 64 * 1024;

/// Reading stops here, so that an endless file is an error too.
const READ_BYTES_MAX: u64 = 64 << 20;

/// The text of a file.
pub fn read(path: &Path) -> Result<String, ScenarioError> {
    let (file, mut bytes) = (path.display().to_string(), Vec::new());
    match File::open(path).and_then(|opened| opened.take(READ_BYTES_MAX).read_to_end(&mut bytes)) {
        Err(source) => Err(ScenarioError::Unreadable { file, source }),
        Ok(_) => stormglass_text::decode(bytes)
            .map_err(|message| refused(&file, vec![(None, FieldPath::root(), Flaw::Syntax { message })], 0)),
    }
}

/// Parses a text and converts its tree. `file` is the name shown in errors.
pub fn parse<T>(
    file: &str,
    text: &str,
    convert: impl FnOnce(&Node) -> Result<T, Vec<Note>>,
) -> Result<T, ScenarioError> {
    if text.len() > FILE_BYTES_MAX {
        let flaw = Flaw::TooBig { bytes: text.len(), bytes_max: FILE_BYTES_MAX };
        return Err(refused(file, vec![(None, FieldPath::root(), flaw)], 0));
    }
    stormglass_text::check_yaml(text)
        .map_err(|message| refused(file, vec![(None, FieldPath::root(), Flaw::Syntax { message })], 0))?;
    let tree = load::tree(text).map_err(|placed| refused(file, vec![*placed], 0))?;
    convert(&tree).map_err(|notes| refused_notes(file, text, notes))
}

/// Reads a tree in the shape `Raw`, and validates it.
pub fn validate<Raw: DeserializeOwned, T>(
    tree: &Node,
    validate: impl FnOnce(&Raw) -> Result<T, Vec<Note>>,
) -> Result<T, Vec<Note>> {
    let mut notes = Vec::new();
    let raw = yaml::value(tree, &FieldPath::root(), &mut notes);
    let plan = raw.map_or_else(|| Err(Vec::new()), |raw| validate(&raw));
    if let Err(more) = &plan {
        notes.extend(more.iter().cloned());
    }
    // A value of the wrong shape was read as empty, so the other errors may be consequences of it.
    if notes.iter().any(|(_, flaw)| flaw.is_of_shape()) {
        notes.retain(|(_, flaw)| flaw.is_of_shape());
    }
    if notes.is_empty() { plan } else { Err(notes) }
}

/// Finds line numbers for the errors shown. Each lookup rescans the text, so their number is limited.
fn refused_notes(file: &str, text: &str, mut notes: Vec<Note>) -> ScenarioError {
    let hidden_count = notes.len().saturating_sub(PROBLEMS_SHOWN_MAX);
    notes.truncate(PROBLEMS_SHOWN_MAX);
    let placed = notes.into_iter().map(|(path, flaw)| (load::line_of(text, &path), path, flaw)).collect();
    refused(file, placed, hidden_count)
}

fn refused(file: &str, placed: Vec<PlacedFlaw>, hidden_count: usize) -> ScenarioError {
    let mut problems: Vec<Problem> =
        placed.into_iter().map(|(line, path, flaw)| Problem { line, path, flaw }).collect();
    problems.sort_by_key(|problem| problem.line);
    ScenarioError::Refused(Problems { file: file.to_string(), problems, hidden_count })
}
