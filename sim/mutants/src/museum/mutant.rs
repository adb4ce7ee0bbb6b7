//! A mutant: a known bug, stored as edits to the engine or the cluster in `sim/museum/NNN-name.yaml`.
//!
//! ```yaml
//! title: a failed sync is tried again
//! origin: PostgreSQL and others (Rebello and others, ATC 2020)
//! mechanism: The kernel marks pages clean when a write fails, so the second sync succeeds without them.
//! check: durability by prefix after a failed sync
//! campaign: storm crashes
//! edits:
//!   - item: Writer::sync
//!     replace: self.file.sync().await?;
//!     with: if self.file.sync().await.is_err() { self.file.sync().await?; }
//! ```
//!
//! `check` and `campaign` are notes for the reader. Every mutant gets the same search.

use std::fs;
use std::path::Path;

use serde::Deserialize;
use xxhash_rust::xxh3::xxh3_64;

use super::switch::Branch;
use crate::Failed;

/// The name of the unchanged program, in which nothing may be found.
pub(super) const CONTROL: &str = "control";

const FILE_BYTES_MAX: u64 = 64 * 1024;

#[derive(Debug, Clone)]
pub(super) struct Mutant {
    /// The file name without its extension.
    pub(super) name: String,
    /// The number at the start of the name, which switches it on; 0 for the control.
    pub(super) number: u32,
    pub(super) definition: Definition,
    /// What a mechanical mutant has instead of edits.
    pub(super) mechanical: Option<Branch>,
}

/// The content of a mutant's file.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Definition {
    pub(super) title: String,
    /// The system in which the bug occurred.
    pub(super) origin: String,
    /// What goes wrong.
    pub(super) mechanism: String,
    /// The check that should detect it.
    pub(super) check: String,
    /// The campaign that should trigger it.
    pub(super) campaign: String,
    /// Held out: written without a look at the checks, while those were frozen.
    #[serde(default)]
    pub(super) blind: bool,
    /// Set if it does not compile behind a switch, for example because its block has another type than the original.
    #[serde(default)]
    pub(super) own_build: bool,
    pub(super) edits: Vec<Edit>,
}

/// Replaces the one occurrence of some code in an item.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Edit {
    /// `function`, `CONSTANT`, `Type` or `Type::method`.
    pub(super) item: String,
    pub(super) replace: String,
    pub(super) with: String,
}

impl Mutant {
    pub(super) fn control() -> Self {
        let definition = Definition { title: "nothing is wrong".to_string(), ..Definition::default() };
        Self { name: CONTROL.to_string(), number: 0, definition, mechanical: None }
    }

    pub(super) fn is_control(&self) -> bool {
        self.name == CONTROL
    }

    /// Whether a glob matches its name, with or without the number.
    pub(super) fn is_selected(&self, patterns: &str) -> bool {
        let unnumbered = self.name.split_once('-').map_or("", |(_, rest)| rest);
        let mut patterns = patterns.split(',').map(str::as_bytes);
        patterns.any(|pattern| matches(pattern, self.name.as_bytes()) || matches(pattern, unnumbered.as_bytes()))
    }

    /// Whether missing it fails the whole run.
    pub(super) fn is_canary(&self) -> bool {
        self.name.contains("canary")
    }

    /// A hash of its edits.
    pub(super) fn hash(&self) -> String {
        let parts = self.definition.edits.iter().flat_map(|edit| [&*edit.item, &*edit.replace, &*edit.with]);
        format!("{:016x}", xxh3_64(parts.collect::<Vec<_>>().join("\0").as_bytes()))
    }
}

/// The mutants of a folder, by number.
pub(super) fn all(folder: &Path) -> Result<Vec<Mutant>, Failed> {
    let failed = |error| Failed::usage(format!("{}: {error}", folder.display()));
    let mut mutants = Vec::new();
    for entry in fs::read_dir(folder).map_err(failed)? {
        let path = entry.map_err(failed)?.path();
        let mutant = match path.extension().and_then(|extension| extension.to_str()) {
            Some("yaml") => read(&path),
            Some("yml" | "patch") => Err("a mutant is a .yaml file: see README.md beside it".to_string()),
            _ => continue,
        };
        mutants.push(mutant.map_err(|why| Failed::usage(format!("{}: {why}", path.display())))?);
    }
    mutants.sort_by_key(|mutant| mutant.number);
    match mutants.windows(2).find(|pair| pair[0].number == pair[1].number) {
        Some(pair) => Err(Failed::usage(format!("{} and {} have the same number", pair[0].name, pair[1].name))),
        None => Ok(mutants),
    }
}

fn read(path: &Path) -> Result<Mutant, String> {
    let length = fs::metadata(path).map_err(|error| error.to_string())?.len();
    if length > FILE_BYTES_MAX {
        return Err(format!("it has {length} bytes; the limit is {FILE_BYTES_MAX}"));
    }
    let text = fs::read_to_string(path).map_err(|error| error.to_string())?;
    parse(&path.file_stem().unwrap_or_default().to_string_lossy(), &text)
}

fn parse(name: &str, text: &str) -> Result<Mutant, String> {
    let number = name.split_once('-').and_then(|(number, _)| number.parse().ok()).filter(|number| *number > 0);
    let number = number.ok_or("its name must start with a number above 0 and a hyphen")?;
    let text = text.trim_start_matches('\u{feff}');
    let definition: Definition = serde_yaml::from_str(text).map_err(|error| error.to_string())?;
    if definition.edits.is_empty() {
        return Err("it has no edits".to_string());
    }
    Ok(Mutant { name: name.to_string(), number, definition, mechanical: None })
}

/// Whether a name matches a glob, in which `*` stands for any text and `?` for one byte.
pub(crate) fn matches(pattern: &[u8], name: &[u8]) -> bool {
    match (pattern.split_first(), name.split_first()) {
        (None, None) => true,
        (Some((b'*', rest)), _) => (0..=name.len()).any(|skipped| matches(rest, &name[skipped..])),
        (Some((b'?', rest)), Some((_, behind))) => matches(rest, behind),
        (Some((letter, rest)), Some((found, behind))) => letter == found && matches(rest, behind),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOTES: &str = "title: a b\norigin: c\nmechanism: >-\n  d\n  e\ncheck: f\ncampaign: g\n";

    #[test]
    fn a_mutant_needs_a_number_all_notes_and_an_edit() {
        let text = format!("{NOTES}edits: [{{ item: f, replace: a, with: b }}]\n");
        let Mutant { number, definition, .. } = parse("007-a", &text).expect("a mutant");
        assert_eq!((number, definition.mechanism.as_str(), definition.blind), (7, "d e", false));
        assert!(parse("007-a", &text.replace("check: f\n", "")).expect_err("no check").contains("check"));
        assert!(parse("007-a", &text.replace("with", "wiht")).is_err());
        assert!(parse("007-a", &format!("{NOTES}edits: []")).expect_err("no edits").contains("no edits"));
        assert!(["a", "0-a", "7"].iter().all(|name| parse(name, &text).is_err()));
    }

    #[test]
    fn a_glob_matches_names_with_or_without_their_numbers() {
        let mutant = Mutant { name: "001-canary-a-b".to_string(), ..Mutant::control() };
        for pattern in ["*", "001*", "canary*", "canary-a-?", "*a-b"] {
            assert!(mutant.is_selected(pattern), "{pattern}");
        }
        for pattern in ["", "001", "anary*", "canary-a-??"] {
            assert!(!mutant.is_selected(pattern), "{pattern}");
        }
        assert!(Mutant::control().is_selected("control") && Mutant::control().is_selected("*"));
    }
}
