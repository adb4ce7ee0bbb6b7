//! The scenario library: the entries that `storm list` shows, and lookup of a scenario by name.
//!
//! ```text
//!   scenarios/network-minority-partition.yaml   a node cut off ... refuses quorum operations   With three nodes and ...
//!   └──────────────────file───────────────┘     └────────────────name───────────────────┘     └──about, sentence 1──▶
//! ```
//!
//! An invalid file is listed with its errors and does not hide the others.
//!
//! The library is also embedded in the binary (crate `scenarios`), so it works in an empty directory. Files take precedence:
//!
//! ```text
//!   storm run standard     ./standard  ─ no such file ─▶  ./scenarios/standard.yaml  ─ none ─▶  the built-in scenario
//! ```

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use super::ScenarioError;
use super::plan::Scenario;
use crate::yaml::nearest;

/// The directory that holds the library in a checkout, or a user's own scenarios elsewhere.
const FOLDER: &str = "scenarios";

/// One scenario of the library.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LibraryEntry {
    /// The file's path, including the directory as given.
    pub file: String,
    /// The scenario's name.
    pub name: String,
    /// The first sentence of its `about`, on one line.
    pub summary: String,
}

/// An entry or a load error for every `.yaml` file in the directory, sorted by name. Fails if the directory cannot be read.
pub fn library(folder: &Path) -> Result<Vec<Result<LibraryEntry, ScenarioError>>, ScenarioError> {
    let unreadable = |source| ScenarioError::Unreadable { file: folder.display().to_string(), source };
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).map_err(unreadable)? {
        let path = entry.map_err(unreadable)?.path();
        if path.extension().is_some_and(|extension| extension == "yaml") {
            files.push(path);
        }
    }
    files.sort();
    Ok(files.iter().map(|path| Scenario::load(path).map(LibraryEntry::of)).collect())
}

/// The scenarios in `./scenarios`, or the built-in ones if that directory does not exist.
pub fn library_at_hand() -> Result<Vec<Result<LibraryEntry, ScenarioError>>, ScenarioError> {
    let folder = Path::new(FOLDER);
    if folder.is_dir() {
        return library(folder);
    }
    Ok(scenarios::LIBRARY.iter().map(|scenario| built_in(scenario).map(LibraryEntry::of)).collect())
}

/// Loads a scenario by path or by library name. For a library name, the directory and extension are optional.
pub(super) fn find(named: &Path) -> Result<Scenario, ScenarioError> {
    let name = name_in_library(named);
    let mut given = [Some(named.to_path_buf()), name.map(file_in_library)].into_iter().flatten();
    if let Some(file) = given.find(|file| file.exists()) {
        return Scenario::load(&file);
    }
    match name.and_then(scenarios::named) {
        Some(scenario) => built_in(scenario),
        None => Err(ScenarioError::Unreadable { file: named.display().to_string(), source: unknown(name) }),
    }
}

/// Maps `standard`, `standard.yaml` and `[./]scenarios/standard.yaml` to one name; `None` for a path in any other directory.
fn name_in_library(named: &Path) -> Option<&str> {
    let below = named.strip_prefix(".").unwrap_or(named).strip_prefix(FOLDER);
    let inside = below.unwrap_or(named).to_str()?;
    let name = inside.strip_suffix(".yaml").unwrap_or(inside);
    (!name.contains(['/', '\\'])).then_some(name)
}

fn file_in_library(name: &str) -> PathBuf {
    Path::new(FOLDER).join(format!("{name}.yaml"))
}

fn built_in(scenario: &scenarios::Scenario) -> Result<Scenario, ScenarioError> {
    Scenario::parse(&file_in_library(scenario.name).to_string_lossy(), scenario.text)
}

fn unknown(name: Option<&str>) -> io::Error {
    let names = scenarios::LIBRARY.iter().map(|scenario| scenario.name);
    let meant = name.and_then(|name| nearest(name, names));
    let hint = meant.map_or_else(
        || "`storm list` lists the library's scenarios".to_string(),
        |meant| format!("did you mean `{meant}`? `storm list` lists all scenarios"),
    );
    io::Error::new(io::ErrorKind::NotFound, format!("no such file or scenario: {hint}"))
}

impl LibraryEntry {
    fn of(plan: Scenario) -> Self {
        Self { summary: first_sentence(&plan.about), file: plan.file, name: plan.name }
    }
}

/// The text up to the first `.`, `!` or `?` that is followed by a space or the end.
fn first_sentence(text: &str) -> String {
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    let ends = text.char_indices().filter(|(_, letter)| matches!(letter, '.' | '!' | '?'));
    let end =
        ends.map(|(position, _)| position + 1).find(|end| text[*end..].is_empty() || text[*end..].starts_with(' '));
    text[..end.unwrap_or(text.len())].to_string()
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn the_first_sentence_ends_at_a_full_stop_before_a_blank_and_not_inside_a_number() {
        assert_eq!(first_sentence("Loss of 0.1%\n  is little. More follows."), "Loss of 0.1% is little.");
        assert_eq!(first_sentence("No end"), "No end");
        assert_eq!(first_sentence("Ärger! Und é. x"), "Ärger!");
    }

    #[test]
    fn a_broken_file_is_listed_as_broken_beside_the_others() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let good = "name: a\nabout: One thing. Two things.\nexpect: { linearizable: true }\n";
        fs::write(folder.path().join("a-good.yaml"), good).expect("written");
        fs::write(folder.path().join("b-broken.yaml"), "name: [\n").expect("written");
        fs::write(folder.path().join("notes.txt"), "nothing").expect("written");
        let listed = library(folder.path()).expect("the directory exists");
        assert_eq!(listed.len(), 2);
        assert_eq!(listed[0].as_ref().map(|entry| entry.summary.as_str()).ok(), Some("One thing."));
        assert_matches!(listed[1], Err(ScenarioError::Refused(_)));
        assert_matches!(library(&folder.path().join("none")), Err(ScenarioError::Unreadable { .. }));
    }

    #[test]
    fn a_scenario_of_the_library_has_one_name_with_or_without_folder_and_ending() {
        for named in ["standard", "standard.yaml", "scenarios/standard.yaml"] {
            let plan = find(Path::new(named)).unwrap_or_else(|error| panic!("{error}"));
            assert_eq!((plan.file.as_str(), plan.seed), ("scenarios/standard.yaml", 42), "{named}");
        }
    }

    #[test]
    fn a_file_wins_over_a_name_of_the_library() {
        let folder = tempfile::tempdir().expect("a temporary directory");
        let file = folder.path().join("standard");
        fs::write(&file, "name: mine\nabout: One thing.\nexpect: { linearizable: true }\n").expect("written");
        assert_eq!(find(&file).map(|plan| plan.name).ok().as_deref(), Some("mine"));
    }

    #[test]
    fn an_unknown_name_is_reported_with_a_suggestion() {
        let told = |named: &str| find(Path::new(named)).expect_err("the scenario does not exist").to_string();
        assert!(told("standart").contains("did you mean `standard`?"), "{}", told("standart"));
        assert!(
            told("elsewhere/standard.yaml").contains("`storm list`"),
            "a path into another directory is not a scenario name"
        );
    }
}
