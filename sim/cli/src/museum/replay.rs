//! `storm museum --replay`: runs the failing case that is recorded for each mutant, to show quickly that no check has been weakened.
//!
//! Any change of timing gives a seed another run, so a case that now passes proves nothing by itself. With `--time`, its campaign is
//! searched for another. No record changes.

use std::process::ExitCode;
use std::time::Duration;

use serde_json::json;

use super::finder::{Finders, Finding};
use super::mutant::Mutant;
use super::programs::Programs;
use super::record::{Record, Results};
use super::{Museum, directed, progress_bar};
use crate::{Failed, print_as};

/// What became of a recorded case.
#[derive(Debug, PartialEq)]
enum Outcome {
    Fails,
    /// It passes, but this command fails.
    Replaced(String),
    Passes,
}

pub(super) fn run(
    arguments: &Museum,
    mutants: &[Mutant],
    programs: &Programs,
    results: &Results,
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
        let outcome = replay(&programs.compiled(mutant)?, mutant, recorded, arguments.time)?;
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

fn replay(finders: &Finders, mutant: &Mutant, recorded: &Finding, time: Duration) -> Result<Outcome, Failed> {
    if finders.fails_again(recorded)? {
        return Ok(Outcome::Fails);
    }
    let found = directed::search(finders, mutant, Some(recorded), time)?;
    Ok(found.map_or(Outcome::Passes, |found| Outcome::Replaced(found.replay)))
}

fn print_outcome(name: &str, recorded: &Finding, outcome: &Outcome, is_json: bool) {
    let (text, replacement) = match outcome {
        Outcome::Fails => (format!("found   {name}"), None),
        Outcome::Replaced(command) => (format!("found   {name}\n        now by {command}"), Some(command)),
        Outcome::Passes => (format!("PASSES  {name}\n        {}", recorded.replay), None),
    };
    let fails = *outcome == Outcome::Fails;
    let line = json!({ "name": name, "replay": recorded.replay, "fails": fails, "replacement": replacement });
    print_as(is_json, line, &text);
}
