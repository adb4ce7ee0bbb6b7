//! `cargo museum --replay`: runs the failing case that is recorded for each mutant, to show quickly that no check has been weakened.
//!
//! Any change of timing gives a seed another run, so a case that now passes proves nothing by itself. With `--time`, its campaign is
//! searched for another. That replacement is kept in its own file, because a record describes the search that the score is from.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::ExitCode;
use std::time::Duration;

use serde::{Deserialize, Serialize};
use serde_json::json;

use super::finder::{Finders, Finding};
use super::mutant::Mutant;
use super::programs::Programs;
use super::record::{Record, Results};
use super::{Museum, directed, journal, progress_bar};
use crate::{Failed, print_as};

/// The replacements, in the museum's folder and in the output folder.
pub(super) const FILE: &str = "replacements.jsonl";

/// A failing case that was found after the mutant's recorded one had begun to pass.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Replacement {
    name: String,
    case: Finding,
}

/// The newest replacement of each mutant, by name.
pub(super) fn read(kept: &Path, out: &Path) -> Result<BTreeMap<String, Replacement>, Failed> {
    let replacements: Vec<Replacement> = journal::read(&[&kept.join(FILE), &out.join(FILE)])?;
    Ok(replacements.into_iter().map(|replacement| (replacement.name.clone(), replacement)).collect())
}

/// What became of a recorded case.
#[derive(Debug, PartialEq)]
enum Outcome {
    Fails,
    /// It passes, but this case fails.
    Replaced(Finding),
    Passes,
}

pub(super) fn run(
    arguments: &Museum,
    mutants: &[Mutant],
    programs: &Programs,
    results: &Results,
    replacements: &BTreeMap<String, Replacement>,
    is_json: bool,
) -> Result<ExitCode, Failed> {
    let mutants: Vec<&Mutant> = mutants.iter().filter(|mutant| !mutant.is_control()).collect();
    let mut cases = Vec::new();
    for mutant in &mutants {
        let recorded = results.of(&mutant.name).and_then(Record::case);
        cases.extend(recorded.filter(|case| !case.replay.is_empty()).map(|case| (*mutant, case)));
    }
    let bar = progress_bar(is_json, cases.len());
    let outcomes = arguments.in_parallel(&cases, |(mutant, recorded)| {
        let replacement = replacements.get(&mutant.name).map(|replacement| &replacement.case);
        let outcome = replay(&programs.compiled(mutant)?, mutant, recorded, replacement, arguments.time)?;
        if let Outcome::Replaced(case) = &outcome {
            journal::append(
                &programs.out().join(FILE),
                [Replacement { name: mutant.name.clone(), case: case.clone() }],
            )?;
        }
        bar.suspend(|| print_outcome(&mutant.name, recorded, &outcome, is_json));
        bar.inc(1);
        Ok(outcome)
    })?;
    bar.finish_and_clear();

    let passing = outcomes.iter().filter(|outcome| **outcome == Outcome::Passes).count();
    let replaced = outcomes.iter().filter(|outcome| matches!(outcome, Outcome::Replaced(_))).count();
    let found = outcomes.len() - passing;
    let all = mutants.len();
    let unrecorded = all - outcomes.len();
    let text = format!(
        "{found} of {all} mutants found again, {replaced} of them by a new case;\n{passing} now pass; {unrecorded} have no recorded case"
    );
    let summary =
        json!({ "bugs": all, "found": found, "replaced": replaced, "passing": passing, "unrecorded": unrecorded });
    print_as(is_json, summary, &text);
    Ok(ExitCode::from(u8::from(passing > 0)))
}

fn replay(
    finders: &Finders,
    mutant: &Mutant,
    recorded: &Finding,
    replacement: Option<&Finding>,
    time: Duration,
) -> Result<Outcome, Failed> {
    for case in replacement.into_iter().chain([recorded]) {
        if finders.fails_again(case)? {
            return Ok(Outcome::Fails);
        }
    }
    let found = directed::search(finders, mutant, Some(recorded), time)?;
    Ok(found.map_or(Outcome::Passes, Outcome::Replaced))
}

fn print_outcome(name: &str, recorded: &Finding, outcome: &Outcome, is_json: bool) {
    let (text, replacement) = match outcome {
        Outcome::Fails => (format!("found   {name}"), None),
        Outcome::Replaced(case) => (format!("found   {name}\n        now by {}", case.replay), Some(&case.replay)),
        Outcome::Passes => (format!("PASSES  {name}\n        {}", recorded.replay), None),
    };
    let fails = *outcome == Outcome::Fails;
    let line = json!({ "name": name, "replay": recorded.replay, "fails": fails, "replacement": replacement });
    print_as(is_json, line, &text);
}

#[cfg(test)]
mod tests {
    use super::super::finder::Finder;
    use super::*;

    fn case(replay: &str) -> Finding {
        let replay = replay.to_string();
        Finding { finder: Finder::Swarm, check: String::new(), words: String::new(), seeds: 1, replay, failing: None }
    }

    #[test]
    fn a_replacement_is_read_back_and_fails_in_place_of_a_case_that_passes() {
        let folder = tempfile::tempdir().expect("create a temporary directory");
        let folder = folder.path();
        // `sh` takes a case's command for the script to run.
        std::fs::write(folder.join("fails"), "exit 1").expect("a file");
        std::fs::write(folder.join("passes"), "exit 0").expect("a file");
        std::fs::create_dir(folder.join("scenarios")).expect("a folder");
        std::fs::write(folder.join("scenarios/a.yaml"), "").expect("a file");
        for command in ["storm passes", "storm fails"] {
            journal::append(&folder.join(FILE), [Replacement { name: "a".into(), case: case(command) }])
                .expect("written");
        }
        let replacements = read(&folder.join("nothing"), folder).expect("one file");
        let finders = Finders::of("sh".into(), 1, folder, &[]).expect("a library");
        let outcome = |replacement| {
            replay(&finders, &Mutant::control(), &case("storm passes"), replacement, Duration::ZERO).expect("sh runs")
        };
        assert_eq!(outcome(Some(&replacements["a"].case)), Outcome::Fails);
        assert_eq!(outcome(None), Outcome::Passes);
    }
}
