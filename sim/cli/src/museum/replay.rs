//! `storm museum --replay`: runs the failing case that is recorded for each mutant, to show quickly that no check has been weakened.
//!
//! It changes no record. A case that now passes needs a new search.

use std::process::ExitCode;

use serde_json::json;

use super::mutant::Mutant;
use super::programs::Programs;
use super::progress_bar;
use super::record::{Record, Results};
use crate::{Failed, print_as};

pub(super) fn run(
    mutants: &[Mutant],
    programs: &Programs,
    results: &Results,
    is_json: bool,
) -> Result<ExitCode, Failed> {
    let mutants: Vec<&Mutant> = mutants.iter().filter(|mutant| !mutant.is_control()).collect();
    let bar = progress_bar(is_json, mutants.len());
    let (mut failing, mut passing) = (0, 0);
    for mutant in bar.wrap_iter(mutants.iter()) {
        let name = &mutant.name;
        let recorded = results.of(name).and_then(Record::case);
        let Some(recorded) = recorded.filter(|found| !found.replay.is_empty()) else { continue };
        let fails = programs.compiled(mutant)?.fails_again(recorded)?;
        *(if fails { &mut failing } else { &mut passing }) += 1;
        let text =
            if fails { format!("found   {name}") } else { format!("PASSES  {name}\n        {}", recorded.replay) };
        bar.suspend(|| print_as(is_json, json!({ "name": name, "replay": recorded.replay, "fails": fails }), &text));
    }
    bar.finish_and_clear();
    let (all, unrecorded) = (mutants.len(), mutants.len() - failing - passing);
    let text =
        format!("{failing} of {all} mutants found again; {passing} now pass; {unrecorded} have no recorded case");
    print_as(is_json, json!({ "bugs": all, "found": failing, "passing": passing, "unrecorded": unrecorded }), &text);
    Ok(ExitCode::from(u8::from(passing > 0)))
}
