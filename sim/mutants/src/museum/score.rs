//! Searches for each mutant as for an unknown bug, and records what was found.
//!
//! An interrupted run resumes from its records.

use std::process::ExitCode;

use parking_lot::Mutex;
use serde_json::json;

use super::finder::{Finders, Search};
use super::mutant::Mutant;
use super::programs::Programs;
use super::record::{self, Budget, Record, Results};
use super::{Museum, directed, progress_bar, shrink};
use crate::{Failed, print, print_as};

/// The distance between the first seeds of a mutant's searches.
const SEEDS_APART: u64 = 1_000_000;

/// The search with all finders.
pub(super) struct Scoring<'a> {
    pub(super) arguments: &'a Museum,
    pub(super) is_json: bool,
    pub(super) programs: Programs,
    pub(super) results: Results,
}

impl Scoring<'_> {
    pub(super) fn run(mut self, mutants: &[Mutant]) -> Result<ExitCode, Failed> {
        let bar = progress_bar(self.is_json, mutants.len());
        let (mut scored, mut unbuildable) = (Vec::new(), Vec::new());
        for mutant in bar.wrap_iter(mutants.iter()) {
            bar.set_message(mutant.name.clone());
            let earlier = self.results.current(mutant, self.programs.source_hash());
            let record = if let Some(record) = earlier.filter(|record| record.answers(self.budget())) {
                record.clone()
            } else if let Some(why) = self.programs.error(mutant) {
                let text = format!("BROKEN  {}: it does not build:\n{why}", mutant.name);
                bar.suspend(|| print_as(self.is_json, json!({ "name": mutant.name, "unbuildable": why }), &text));
                unbuildable.push(mutant.name.as_str());
                continue;
            } else {
                let record = self.look_for(mutant, &self.programs.compiled(mutant)?)?;
                self.results.add(record.clone())?;
                record
            };
            bar.suspend(|| self.print_record(&record));
            scored.push((mutant, record));
        }
        bar.finish_and_clear();
        let code = self.sum_up(&scored);
        if unbuildable.is_empty() {
            return Ok(ExitCode::from(code));
        }
        Err(Failed::usage(format!("these mutants do not compile; update their edits: {}", unbuildable.join(", "))))
    }

    fn budget(&self) -> Budget {
        Budget { runs: self.arguments.runs, seconds: self.arguments.time.as_secs_f64() }
    }

    fn look_for(&self, mutant: &Mutant, finders: &Finders) -> Result<Record, Failed> {
        let mut record = Record {
            name: mutant.name.clone(),
            title: mutant.definition.title.clone(),
            patch: mutant.hash(),
            source: self.programs.source_hash().to_string(),
            build_seconds: self.programs.build_seconds,
            budget: Some(self.budget()),
            searches: self.search(finders, mutant)?,
            ..Record::default()
        };
        if record.median().is_none() && !record.is_control() {
            let earlier = self.results.of(&mutant.name).and_then(Record::case);
            record.directed = directed::find(finders, mutant, earlier, self.arguments.time)?;
        }
        let failing = record.median().and_then(|search| search.found.as_ref()?.failing.clone());
        if let Some(failing) = failing.filter(|_| !self.arguments.no_shrink && !record.is_control()) {
            let to = self.programs.out().join("shrunk").join(format!("{}.yaml", record.name));
            record.shrunk = shrink::shrink(finders, &failing, &to)?;
        }
        Ok(record)
    }

    /// Runs the searches for one mutant. Each gets only the time in which it can still change the median.
    fn search(&self, finders: &Finders, mutant: &Mutant) -> Result<Vec<Search>, Failed> {
        let first_seeds: Vec<u64> = (0..self.arguments.runs).map(|run| 1 + run * SEEDS_APART).collect();
        let ended = Mutex::new(Vec::new());
        let ended = || ended.lock();
        self.arguments.in_parallel(&first_seeds, |first_seed| {
            let bound = record::middle_at_most(&ended(), first_seeds.len()).filter(|_| !mutant.is_control());
            let limit = bound.unwrap_or(self.arguments.time);
            if !limit.is_zero() {
                let search = finders.search(*first_seed, limit)?;
                ended().push(search);
            }
            Ok(())
        })?;
        let mut searches = ended().clone();
        searches.sort_by_key(|search| search.first_seed);
        Ok(searches)
    }

    fn print_record(&self, record: &Record) {
        if self.is_json {
            return print(&serde_json::to_string(record).expect("a record serializes to JSON"));
        }
        let Record { name, build_seconds, searches, .. } = record;
        let shown = if record.is_control() { record.first_found() } else { record.median() };
        let Some((search, found)) = shown.and_then(|search| Some((search, search.found.as_ref()?))) else {
            let seconds: f64 = searches.iter().map(|search| search.processor_seconds).sum();
            let seeds: u64 = searches.iter().map(|search| search.seeds).sum();
            let word = if record.is_control() { "clean" } else { "MISSED" };
            print(&format!("{word:6}  {name}: nothing in {seeds} seeds, {seconds:.0} CPU s"));
            return record
                .directed
                .iter()
                .for_each(|case| print(&format!("        a directed run fails: {}", case.replay)));
        };
        let word = if record.is_control() { "FOUND" } else { "found" };
        let times = searches.iter().filter(|search| search.found.is_some()).count();
        let (seeds, seconds) = (found.seeds, search.processor_seconds);
        print(&format!(
            "{word:6}  {name}: {} ({}), {times} of {}; {seeds} seeds, {seconds:.1} CPU s; built in {build_seconds:.0} s",
            found.check,
            found.finder,
            searches.len()
        ));
        print(&format!("        {}", found.words));
        if let Some(shrunk) = &record.shrunk {
            print(&format!("        shrunk to {shrunk}"));
        }
        print(&format!("        {}", found.replay));
    }

    /// Prints the score and returns the exit code.
    fn sum_up(&self, seen: &[(&Mutant, Record)]) -> u8 {
        let bugs: Vec<_> = seen.iter().filter(|(_, record)| !record.is_control()).collect();
        let found = bugs.iter().filter(|(_, record)| record.is_as_it_should_be()).count();
        let is_enough = found as u64 * 100 >= bugs.len() as u64 * self.arguments.at_least;
        let must_be = |mutant: &Mutant, record: &Record| mutant.is_canary() || record.is_control();
        let is_broken = seen.iter().any(|(mutant, record)| must_be(mutant, record) && !record.is_as_it_should_be());
        if self.is_json {
            print(&json!({ "bugs": bugs.len(), "found": found, "holds": is_enough && !is_broken }).to_string());
        } else if !bugs.is_empty() {
            print(&format!("{found} of {} bugs found", bugs.len()));
        }
        u8::from(!is_enough || is_broken)
    }
}
