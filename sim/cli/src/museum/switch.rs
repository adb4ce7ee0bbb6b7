//! Writes mutants into the text of source files: one directly, or many behind a run-time switch.
//!
//! ```text
//!   { a(); b(); }   ─▶   { if active_mutant("mutant 17") == 17 { a(); } else { a(); b(); } }
//! ```
//!
//! The switch encloses the smallest block that has all of a mutant's edits in an item, so bindings keep their scope. It exists only in the
//! scratch copy of the source tree.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

use super::anchor::{Files, Site};

/// The environment variable with the number of the active mutant.
pub(super) const VARIABLE: &str = "STORM_MUTANT";

/// If this variable is set, passing the switch of mutant N hits the probe `mutant N`.
pub(super) const COUNTING: &str = "STORM_COUNT_MUTANTS";
pub(super) const PROBE_PREFIX: &str = "mutant ";

/// Gets the function that reads the variable. Every package of the database can call it there.
pub(super) const ROOT: &str = "engine/world/src/lib.rs";

/// The files with these edits applied.
pub(super) fn applied(files: &Files, sites: &[Site]) -> Files {
    let mut mutated = files.clone();
    for (file, text) in &mut mutated {
        let mut edits: Vec<_> = sites.iter().filter(|site| site.file == *file).flat_map(|site| &site.edits).collect();
        edits.sort_by_key(|(range, _)| range.start);
        *text = spliced(text, 0..text.len(), edits);
    }
    mutated
}

/// The files with every site behind the number of its mutant. Each site must have a block.
pub(super) fn switched<'a>(files: &Files, sites: impl IntoIterator<Item = (u32, &'a Site)>) -> Files {
    let mut by_file: BTreeMap<&str, Vec<Branch>> = BTreeMap::new();
    for (number, site) in sites {
        let block = site.block.clone().expect("a site without a block gets its own build");
        let owner = if site.file == ROOT { "crate" } else { "stormglass_world" };
        let body = spliced(&files[&site.file], block.clone(), &site.edits);
        let code = format!(" if {owner}::active_mutant(\"{PROBE_PREFIX}{number}\") == {number} {{{body}}} else");
        by_file.entry(&site.file).or_default().push(Branch { block, code });
    }
    let mut mutated = files.clone();
    for (file, mut branches) in by_file {
        branches.sort_by_key(|branch| (branch.block.start, Reverse(branch.block.end)));
        mutated.insert(file.to_string(), with_branches(&files[file], 0..files[file].len(), &branches));
    }
    mutated.entry(ROOT.to_string()).or_default().push_str(&format!(
        r#"
#[doc(hidden)]
pub fn active_mutant(probe: &'static str) -> u32 {{
    static ACTIVE: std::sync::OnceLock<(u32, bool)> = std::sync::OnceLock::new();
    let number = || std::env::var("{VARIABLE}").map_or(0, |number| number.parse().expect("a mutant's number"));
    let (active, counts) = *ACTIVE.get_or_init(|| (number(), std::env::var_os("{COUNTING}").is_some()));
    if counts {{
        crate::probe(probe);
    }}
    active
}}
"#
    ));
    mutated
}

/// One mutant's alternative to a block, up to its `else`.
struct Branch {
    block: Range<usize>,
    code: String,
}

/// `branches` lie within `scope`, each outer block before its inner ones.
fn with_branches(text: &str, scope: Range<usize>, mut branches: &[Branch]) -> String {
    let mut edits = Vec::new();
    while let Some((first, rest)) = branches.split_first() {
        let inner;
        (inner, branches) = rest.split_at(rest.iter().take_while(|next| next.block.end <= first.block.end).count());
        let original = with_branches(text, first.block.clone(), inner);
        edits.push((first.block.clone(), format!("{} {{{original}}} ", first.code)));
    }
    spliced(text, scope, &edits)
}

/// The text of `scope` with `edits`, which are in order and within it.
fn spliced<'a>(text: &str, scope: Range<usize>, edits: impl IntoIterator<Item = &'a (Range<usize>, String)>) -> String {
    let (mut result, mut done) = (String::new(), scope.start);
    for (range, replacement) in edits {
        result.push_str(&text[done..range.start]);
        result.push_str(replacement);
        // A replacement may end in a line comment.
        result.extend(replacement.contains("//").then_some('\n'));
        done = range.end;
    }
    result + &text[done..scope.end]
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::super::anchor::Anchors;
    use super::super::mutant::{Edit, Mutant};
    use super::*;

    const PROGRAM: &str = "const BASE: u32 = 1;\n\
        fn total() -> u32 { let mut sum = BASE; for step in 0..3 { sum += step; } sum }\n\
        fn main() { print!(\"{}\", total()); }\n\
        fn probe(_: &str) {}\n";

    fn sites(files: &Files, edits: &[(&str, &str, &str)]) -> Vec<Site> {
        let mut mutant = Mutant::control();
        let edit = |(item, replace, with): &(&str, &str, &str)| Edit {
            item: item.to_string(),
            replace: replace.to_string(),
            with: with.to_string(),
        };
        mutant.definition.edits = edits.iter().map(edit).collect();
        Anchors::of(files).and_then(|anchors| anchors.sites(&mutant)).expect("it applies")
    }

    #[test]
    fn one_program_behaves_like_each_of_its_mutants_and_like_the_original() {
        let files = Files::from([(ROOT.to_string(), PROGRAM.to_string())]);
        let mutants = [
            sites(&files, &[("total", "sum += step;", "sum += 2 * step; // twice")]),
            sites(&files, &[("total", "+= step", "= step")]),
            sites(
                &files,
                &[("total", "let mut sum = BASE;", "let (mut sum, more) = (0, 9);"), ("total", "step;", "more;")],
            ),
            sites(&files, &[("total", "0..3", "0..1"), ("main", "total()", "total() + 10")]),
        ];
        let numbered = mutants.iter().zip(1..).flat_map(|(sites, number)| sites.iter().map(move |site| (number, site)));
        let folder = tempfile::tempdir().expect("create a temporary directory");
        std::fs::write(folder.path().join("a.rs"), &switched(&files, numbered)[ROOT]).expect("a file");
        let built = Command::new("rustc").arg("a.rs").current_dir(folder.path()).output().expect("rustc runs");
        assert!(built.status.success(), "{}", String::from_utf8_lossy(&built.stderr));
        for (number, total) in ["4", "7", "2", "27", "11"].into_iter().enumerate() {
            let ran =
                Command::new(folder.path().join("a")).env(VARIABLE, number.to_string()).output().expect("it runs");
            assert_eq!(ran.stdout, total.as_bytes(), "mutant {number}");
        }
    }

    #[test]
    fn a_constant_cannot_be_switched_and_is_changed_directly() {
        let files = Files::from([(ROOT.to_string(), PROGRAM.to_string())]);
        let sites = sites(&files, &[("BASE", "1", "5")]);
        assert_eq!(sites[0].block, None);
        assert_eq!(applied(&files, &sites)[ROOT], PROGRAM.replace("= 1;", "= 5;"));
    }
}
