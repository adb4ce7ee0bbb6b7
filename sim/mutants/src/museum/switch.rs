//! Writes mutants into the text of source files: one directly, or many behind a run-time switch.
//!
//! ```text
//!   { a(); b(); }   ─▶   { if mutants::is_on(17) { a(); } else { a(); b(); } }
//! ```
//!
//! The switch encloses the smallest block that has all of a mutant's edits in an item, so bindings keep their scope. It exists only in the
//! scratch copy of the source tree.

use std::cmp::Reverse;
use std::ops::Range;

use super::anchor::{Files, Site};
use super::items::items;
use super::sites::NUMBER_MIN;

/// The environment variable with the number of the active mutant.
pub(super) const VARIABLE: &str = "STORM_MUTANT";

/// If this variable is set, the program prints the switches that it passes.
pub(super) const COUNTING: &str = "STORM_COUNT_MUTANTS";

/// Gets `injected.rs` as its module `mutants`. Every package of the database can call it there.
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

/// The code that one mutant puts around a range of a file. With the mutant off, the range means what it did.
#[derive(Debug, Clone)]
pub(super) struct Branch {
    pub(super) number: u32,
    pub(super) file: String,
    pub(super) range: Range<usize>,
    pub(super) before: String,
    pub(super) after: String,
}

impl Branch {
    /// `None` if the site is not in a block.
    pub(super) fn of_site(files: &Files, number: u32, site: &Site) -> Option<Self> {
        let range = site.block.clone()?;
        let body = spliced(&files[&site.file], range.clone(), &site.edits);
        let before = format!("if stormglass_world::mutants::is_on({number}) {{{body}}} else {{");
        Some(Self { number, file: site.file.clone(), range, before, after: "}".to_string() })
    }
}

/// The files with every branch in place.
pub(super) fn switched(files: &Files, branches: &[Branch]) -> Files {
    let mut mutated = files.clone();
    for (file, text) in &mut mutated {
        let mut branches: Vec<&Branch> = branches.iter().filter(|branch| branch.file == *file).collect();
        branches.sort_by_key(|branch| (branch.range.start, Reverse(branch.range.end), branch.number));
        *text = with_branches(text, 0..text.len(), &branches);
    }
    let module =
        concat!("extern crate self as stormglass_world;\npub mod mutants {\n", include_str!("injected.rs"), "}");
    mutated.entry(ROOT.to_string()).or_default().push_str(module);
    mutated
}

/// `branches` lie within `scope`, each outer one before its inner ones.
fn with_branches(text: &str, scope: Range<usize>, mut branches: &[&Branch]) -> String {
    let mut edits = Vec::new();
    while let Some((Branch { number, range, before, after, .. }, rest)) = branches.split_first() {
        let inner;
        (inner, branches) = rest.split_at(rest.iter().take_while(|next| next.range.end <= range.end).count());
        let original = with_branches(text, range.clone(), inner);
        edits.push((range.clone(), format!(" /*<{number}*/ {before}{original}{after} /*{number}>*/ ")));
    }
    spliced(text, scope, &edits)
}

/// The mutants to blame for a compiler error at these offsets of a switched file. An error can be far from its cause, so these are all
/// mechanical mutants of the same item. Without any, it is the innermost mutant around the error, or else the last one of the item.
pub(super) fn blame(text: &str, offsets: &[usize]) -> Vec<u32> {
    let has_error = |range: &Range<usize>| offsets.iter().any(|offset| range.contains(offset));
    let mut items = items(text).unwrap_or_default();
    items.retain(|item| has_error(&item.range));
    let branches = text.rmatch_indices("/*<").filter_map(|(start, marker)| {
        let number: u32 = text[start + marker.len()..].split_once('*')?.0.parse().ok()?;
        let is_around = has_error(&(start..start + text[start..].find(&format!("/*{number}>*/"))?));
        (is_around || items.iter().any(|item| item.range.contains(&start))).then_some((number, is_around))
    });
    let (mut blamed, written): (Vec<_>, Vec<_>) = branches.partition(|(number, _)| u64::from(*number) >= NUMBER_MIN);
    if blamed.is_empty() {
        blamed.extend(written.iter().min_by_key(|(_, is_around)| !is_around));
    }
    blamed.into_iter().map(|(number, _)| number).collect()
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
    use super::super::sites;
    use super::*;

    const PROGRAM: &str = "const BASE: u32 = 1;\n\
        fn total() -> u32 { let mut sum = BASE; for step in 0..3 { sum += step; } if sum < 4 { 0 } else { sum + 1 + u32::from(sum > 99) } }\n\
        fn main() { print!(\"{}\", total()); }\n";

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
        let mut branches: Vec<_> =
            numbered.filter_map(|(number, site)| Branch::of_site(&files, number, site)).collect();
        branches
            .extend(sites::of_file(ROOT, PROGRAM).expect("Rust").into_iter().filter_map(|mutant| mutant.mechanical));
        let folder = tempfile::tempdir().expect("create a temporary directory");
        std::fs::write(folder.path().join("a.rs"), &switched(&files, &branches)[ROOT]).expect("a file");
        let built = Command::new("rustc")
            .args(["--edition=2024", "a.rs"])
            .current_dir(folder.path())
            .output()
            .expect("rustc runs");
        assert!(built.status.success(), "{}", String::from_utf8_lossy(&built.stderr));
        let output = |variable, number: u32| {
            let ran = Command::new(folder.path().join("a")).env(variable, number.to_string()).output();
            String::from_utf8(ran.expect("it runs").stdout).expect("text")
        };
        assert_eq!([0, 1, 2, 3, 4].map(|number| output(VARIABLE, number)), ["5", "8", "0", "28", "10"]);
        // The dropped addition, the guard forced to true, `<=`, `+ 0`, and `>=`.
        let mechanical = [5, 6, 7, 8, 9].map(|place| branches[place].number);
        assert_eq!(mechanical.map(|number| output(VARIABLE, number)), ["0", "0", "0", "4", "5"]);
        let counted = output(COUNTING, 1);
        for (number, differs) in mechanical.iter().zip([true, true, true, true, false]) {
            assert!(counted.contains(&format!("[{number},{differs}]")), "{counted}");
        }
    }

    #[test]
    fn a_compiler_error_is_blamed_on_the_mechanical_mutants_of_its_function_or_on_the_innermost_branch() {
        let text = "fn f() { /*<9*/ A; /*<2*/ B; /*2>*/ C; /*9>*/ D; } fn g() { E; }";
        let blamed = ['A', 'B', 'C', 'D', 'E'].map(|letter| blame(text, text.find(letter).as_slice()));
        assert_eq!(blamed, [&[9][..], &[2], &[9], &[2], &[]]);
        let text = text.replace('2', "200000000");
        assert_eq!(blame(&text, text.find('A').as_slice()), [200_000_000]);
    }

    #[test]
    fn a_constant_cannot_be_switched_and_is_changed_directly() {
        let files = Files::from([(ROOT.to_string(), PROGRAM.to_string())]);
        let sites = sites(&files, &[("BASE", "1", "5")]);
        assert_eq!(sites[0].block, None);
        assert_eq!(applied(&files, &sites)[ROOT], PROGRAM.replace("= 1;", "= 5;"));
    }
}
