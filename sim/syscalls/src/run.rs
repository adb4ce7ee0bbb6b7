//! A crash test from start to end.
//!
//! ```text
//!   validate ─▶ check the initial state ─▶ record ─▶ check the final state ─▶ search ─▶ search recoveries ─▶ report
//! ```

use std::sync::atomic::{AtomicBool, AtomicU64};
use std::time::Instant;

use crate::cause::Cause;
use crate::check::Checker;
use crate::describe::{counted, printable, quoted};
use crate::disk::Disk;
use crate::error::Error;
use crate::explain::{explain, summary};
use crate::history::Time;
use crate::options::Options;
use crate::oracle::{Crash, Oracle, output_before};
use crate::original::Original;
use crate::out::{Out, copy_readably, temporary};
use crate::overtaking::overtaker;
use crate::owners::open_passage;
use crate::process::Outcome;
use crate::record::{Recording, record};
use crate::recovery::Recoveries;
use crate::report::{Finding, Report, Verdict};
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
    Error::require_linux()?;
    let started = Instant::now();
    let original = Original::read(options.validate()?)?;
    let out = Out::new(options.out.as_deref(), &original.path)?;
    let scratch = temporary("storm-scratch-")?;
    // Other users may pass through both directories, but cannot list the name of the inner one.
    let inner =
        tempfile::Builder::new().rand_bytes(12).tempdir_in(scratch.path()).map_err(Error::io(scratch.path()))?;
    open_passage(scratch.path()).and_then(|()| open_passage(inner.path()))?;
    let checker = Checker { options, scratch: inner.path(), cancel, slowest_micros: AtomicU64::new(0) };
    let oracle = Oracle::new(&checker, started);
    let test =
        Test { checker: &checker, original: &original, oracle, out, started, causes: Vec::new(), is_decided: true };
    let report = test.run(watch);
    // Unlike `scratch`'s destructor, this removes read-only directories. A leftover only wastes space.
    let _ = tree::remove(scratch.path());
    original.require_unchanged()?;
    report
}

struct Test<'a> {
    checker: &'a Checker<'a>,
    original: &'a Original,
    oracle: Oracle<'a>,
    out: Out,
    started: Instant,
    /// The causes of the findings in recoveries, each with its index in the report.
    causes: Vec<(Cause, usize)>,
    is_decided: bool,
}

impl Test<'_> {
    fn run(mut self, watch: &mut dyn FnMut(Progress)) -> Result<Report, Error> {
        let Checker { options, scratch, cancel, .. } = *self.checker;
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
            if output.is_empty() || self.checker.check(options.check_timeout, 0, first, &output)? == Outcome::PASSED {
                let reason = if output.is_empty() {
                    "The workload prints nothing"
                } else {
                    "The check accepts the initial directory with all output"
                };
                report.notes.push(format!("{reason}, so a loss of acknowledged work may go unnoticed."));
            }
            self.search_all(&recording, &mut report, watch)?;
        }
        if !is_trusted {
            report.verdict = Verdict::Undecided;
        }
        report.out = self.out.existing().map(|path| path.to_string_lossy().into_owned());
        report.seconds = self.started.elapsed().as_secs_f64();
        self.out.finish(&report, &recording.trace)?;
        Ok(report)
    }

    /// Searches the workload, and then the recoveries.
    fn search_all(
        &mut self,
        recording: &Recording,
        report: &mut Report,
        watch: &mut dyn FnMut(Progress),
    ) -> Result<(), Error> {
        let options = self.checker.options;
        let models = Models::of(options, recording);
        let (mut stop, passed) = self.search(recording, &models, None, report, watch)?;
        let mut recoveries = Recoveries::new(passed, options.recoveries, options.seed);
        while stop.is_none()
            && let Some((first, recovery)) = recoveries.next(self.checker, &mut self.oracle)?
        {
            report.recoveries += 1;
            stop = self.search(&recovery, &Models::of(options, &recovery), Some(&first), report, watch)?.0;
        }
        if let Some(obstacle) = &recoveries.obstacle {
            report.notes.push(format!("Some recoveries were not tested: {obstacle}"));
            self.is_decided &= report.recoveries == options.recoveries;
        } else if options.recoveries > 0 && report.recoveries == 0 && stop.is_none() {
            report
                .notes
                .push("The check changed none of the states that were tried, so it had no recovery to crash.".into());
        }
        report.notes.extend(stop.map(stop_note));
        report.verdict = match (report.findings.is_empty(), self.is_decided && stop.is_none()) {
            (false, _) => Verdict::Fails,
            (true, true) => Verdict::Holds,
            (true, false) => Verdict::Undecided,
        };
        Ok(())
    }

    /// Searches the workload, or the recovery from the crash `first`. Returns why it stopped early, and the states that passed.
    fn search<'d>(
        &mut self,
        recording: &Recording,
        models: &'d Models<'d>,
        first: Option<&Crash<'_>>,
        report: &mut Report,
        watch: &mut dyn FnMut(Progress),
    ) -> Result<(Option<Stop>, Vec<Crash<'d>>), Error> {
        let options = self.checker.options;
        let Models { disks, points } = models;
        let harshest = disks.last().expect("a model is among its milder models");
        let percent = if first.is_some() { 99 } else { 0 };
        let earlier = Progress { states: report.states, findings: report.findings.len(), percent };
        let mut search = Search::new(options, &mut self.oracle, Triage::new(disks, points), earlier);
        let stop = search.run(harshest, self.checker.cancel, watch)?;
        if first.is_none() {
            report.crash_points = points.len();
            report.sampled_points = search.sampled.len();
            report.coverage = search.coverage();
        }
        report.states += search.states();
        report.failing_states += search.failing;
        let Search { triage, passed, unfinished, .. } = search;
        for witness in &triage.witnesses {
            if let Some((_, index)) = self.causes.iter().find(|(cause, _)| *cause == witness.cause) {
                report.findings[*index].states += witness.states;
                continue;
            }
            let crash = &witness.crash;
            let overtaker = overtaker(&mut self.oracle, points, crash, witness.cause.failure)?;
            let name = format!("finding-{}", report.findings.len() + 1);
            let kept = self.out.keep(&name, &crash.tree(), &crash.output(), &options.check)?;
            if first.is_some() {
                copy_readably(&recording.trace, &kept.join("trace.txt")).map_err(Error::io(&kept))?;
                self.causes.push((witness.cause.clone(), report.findings.len()));
            }
            report.findings.push(Finding { first_crash: first.map(summary), ..explain(witness, overtaker, kept) });
        }
        if let Some(crash) = unfinished.first().filter(|_| self.is_decided) {
            let kept = self.out.keep("unfinished", &crash.tree(), &crash.output(), &options.check)?;
            report.notes.push(format!(
                "On {}, the check printed too much, or exceeded a --check-timeout that is too short to show a hang. One is kept in {}",
                counted(unfinished.len(), "crash state"),
                printable(&kept.to_string_lossy())
            ));
        }
        if triage.unrepeatable > 0 {
            let failures = counted(triage.unrepeatable as usize, "failure");
            report.notes.push(format!("{failures} did not recur on the same state: the check is not deterministic."));
        }
        self.is_decided &= unfinished.is_empty() && triage.unrepeatable == 0;
        Ok((stop, passed))
    }
}

/// A recording under each disk model, mildest first, and the crash points of them all.
struct Models<'a> {
    disks: Vec<Disk<'a>>,
    points: Vec<Time>,
}

impl<'a> Models<'a> {
    fn of(options: &Options, recording: &'a Recording) -> Self {
        let disks = Vec::from_iter(options.model.and_milder().into_iter().map(|it| Disk::new(&recording.history, it)));
        let mut points: Vec<Time> = disks.iter().flat_map(Disk::crash_points).collect();
        points.sort_unstable();
        points.dedup();
        Self { disks, points }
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
    let ignored = options.ignored_mappings();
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
