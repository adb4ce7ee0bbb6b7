//! A crash test from start to end.
//!
//! ```text
//!   validate ─▶ check the initial state ─▶ record ─▶ check the final state ─▶ search ─▶ explain, save, report
//! ```

use std::path::{Component, PathBuf};
use std::sync::atomic::AtomicBool;
use std::time::Instant;

use crate::check::Checker;
use crate::describe::{counted, printable, quoted};
use crate::disk::Disk;
use crate::error::Error;
use crate::explain::explain;
use crate::history::Time;
use crate::options::Options;
use crate::oracle::{Oracle, output_before};
use crate::original::Original;
use crate::out::{Out, temporary};
use crate::process::Outcome;
use crate::record::{Recording, record};
use crate::report::{Report, Verdict};
use crate::search::{Progress, Search, Stop};
use crate::tree;
use crate::triage::Triage;

/// Records the workload, and runs the check on the states that a power loss may leave.
///
/// `watch` is called as the search advances. Setting `cancel` stops the running command and returns [`Error::Interrupted`].
///
/// # Errors
///
/// Fails if the options are invalid, either command fails without a crash, or the workload cannot be modelled.
pub fn crash_test(options: &Options, cancel: &AtomicBool, watch: &mut dyn FnMut(Progress)) -> Result<Report, Error> {
    let started = Instant::now();
    let original = Original::read(options.validate()?)?;
    let out = Out::new(options.out.as_deref(), &original.path)?;
    let scratch = temporary("storm-scratch-")?;
    let checker = Checker { options, scratch: scratch.path(), cancel };
    let report = Test { checker: &checker, original: &original, out, started }.run(watch);
    // Unlike `scratch`'s destructor, this removes read-only directories. A leftover only wastes space.
    let _ = tree::remove(scratch.path());
    original.require_unchanged()?;
    report
}

struct Test<'a> {
    checker: &'a Checker<'a>,
    original: &'a Original,
    out: Out,
    started: Instant,
}

impl Test<'_> {
    fn run(mut self, watch: &mut dyn FnMut(Progress)) -> Result<Report, Error> {
        let Checker { options, scratch, cancel } = *self.checker;
        let first = &self.original.tree;
        self.checker.baseline("the initial directory, with no output", first, b"", self.original)?;
        let recording = record(options, first, scratch, cancel)?;
        let history = &recording.history;
        let output = output_before(history, Time::NEVER);
        self.checker.baseline("the directory that the workload left", &recording.last, &output, self.original)?;
        let mut report = Report::new(options, recording.calls, history);
        let is_trusted = note_mappings(options, &recording, &mut report.notes)?;
        if history.operations.is_empty() {
            report.verdict = Verdict::Vacuous;
            let hint = "The workload changed nothing in its directory. Does it use relative paths?";
            report.notes.extend(recording.mapped.is_empty().then(|| hint.into()));
        } else {
            if output.is_empty() || self.checker.check(0, first, &output)? == Outcome::PASSED {
                let reason = if output.is_empty() {
                    "The workload prints nothing"
                } else {
                    "The check accepts the initial directory with all output"
                };
                report.notes.push(format!("{reason}, so a loss of acknowledged work may go unnoticed."));
            }
            self.search(&recording, &mut report, watch)?;
        }
        if !is_trusted {
            report.verdict = Verdict::Undecided;
        }
        report.out = self.out.existing().map(|path| path.to_string_lossy().into_owned());
        report.seconds = self.started.elapsed().as_secs_f64();
        self.out.finish(&report, &scratch.join("trace"))?;
        Ok(report)
    }

    fn search(
        &mut self,
        recording: &Recording,
        report: &mut Report,
        watch: &mut dyn FnMut(Progress),
    ) -> Result<(), Error> {
        let options = self.checker.options;
        let models = options.model.and_milder();
        let disks: Vec<Disk<'_>> = models.into_iter().map(|model| Disk::new(&recording.history, model)).collect();
        let mut points: Vec<Time> = disks.iter().flat_map(Disk::crash_points).collect();
        points.sort_unstable();
        points.dedup();
        let harshest = disks.last().expect("a model is among its milder models");
        let mut search = Search::new(options, Oracle::new(self.checker, self.started), Triage::new(&disks, &points));
        let stop = search.run(harshest, &points, self.checker.cancel, watch)?;

        (report.crash_points, report.sampled_points) = (points.len(), search.sampled.len());
        (report.states, report.failing_states) = (search.states(), search.failing);
        for (witness, number) in search.triage.witnesses.iter().zip(1..) {
            let (name, crash) = (format!("finding-{number}"), &witness.crash);
            report
                .findings
                .push(explain(witness, self.out.keep(&name, &crash.tree(), &crash.output(), &options.check)?));
        }
        if let Some(crash) = search.unfinished.first() {
            let kept = self.out.keep("unfinished", &crash.tree(), &crash.output(), &options.check)?;
            report.notes.push(format!(
                "On {}, the check exceeded --check-timeout or printed too much. One is kept in {}",
                counted(search.unfinished.len(), "crash state"),
                printable(&kept.to_string_lossy())
            ));
        }
        if search.triage.unrepeatable > 0 {
            let failures = counted(search.triage.unrepeatable as usize, "failure");
            report.notes.push(format!("{failures} did not recur on the same state: the check is not deterministic."));
        }
        report.notes.extend(stop.map(stop_note));
        let is_decided = stop.is_none() && search.unfinished.is_empty() && search.triage.unrepeatable == 0;
        report.verdict = match (report.findings.is_empty(), is_decided) {
            (false, _) => Verdict::Fails,
            (true, true) => Verdict::Holds,
            (true, false) => Verdict::Undecided,
        };
        Ok(())
    }
}

fn stop_note(stop: Stop) -> String {
    let reason = match stop {
        Stop::Time => "at the --time limit",
        Stop::States => "at the --states limit",
        Stop::Causes => "at the limit on findings",
        Stop::Undecided => "because the check gave no reliable answers",
    };
    format!("The search stopped early, {reason}.")
}

/// Names the mapped files. Returns whether the user has declared all of them irrelevant.
fn note_mappings(options: &Options, recording: &Recording, notes: &mut Vec<String>) -> Result<bool, Error> {
    let normalized = |path: &PathBuf| path.components().filter(|part| *part != Component::CurDir).collect();
    let ignored: Vec<PathBuf> = options.ignore_mapped.iter().map(normalized).collect();
    if let Some(unused) = ignored.iter().find(|path| !recording.mapped.contains(*path)) {
        let mapped: Vec<String> = recording.mapped.iter().map(|path| quoted(path)).collect();
        let mapped = if mapped.is_empty() { "none".into() } else { mapped.join(", ") };
        let reason = format!("{} has no shared writable mapping; mapped files: {mapped}", quoted(unused));
        return Err(Error::Option { option: "--ignore-mapped", reason });
    }
    for path in &recording.mapped {
        notes.push(match ignored.contains(path) {
            true => format!("Stores to the mapped file {} are missing from all crash states.", quoted(path)),
            false => format!(
                "{} has a shared writable mapping. Stores to it cannot be traced, so the crash states may be impossible and \
                 no finding is confirmed. If its contents do not matter after a crash, name it with --ignore-mapped.",
                quoted(path)
            ),
        });
    }
    Ok(recording.mapped.iter().all(|path| ignored.contains(path)))
}
