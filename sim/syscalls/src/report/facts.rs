//! The results of a crash test, as plain data.
//! The field names are those of the JSON report.

use serde::Serialize;

use crate::describe::counted;
use crate::disk::Model;
use crate::history::History;
use crate::options::Options;

/// The overall result.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Verdict {
    /// The check passed on every crash state that was planned.
    Holds,
    /// The check failed, repeatably, on a state that the disk model allows.
    Fails,
    /// The workload changed nothing.
    Vacuous,
    /// The search was cut short, the check was unreliable, or the trace is incomplete. The notes say which.
    Undecided,
}

impl Verdict {
    /// The exit code of `storm` for this verdict.
    pub fn exit_code(self) -> u8 {
        match self {
            Self::Holds => 0,
            Self::Fails | Self::Vacuous => 1,
            Self::Undecided => 4,
        }
    }

    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Holds => "HOLDS",
            Self::Fails => "FAILS",
            Self::Vacuous => "VACUOUS",
            Self::Undecided => "UNDECIDED",
        }
    }
}

/// The result of a crash test.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct Report {
    /// The overall result.
    pub verdict: Verdict,
    /// The workload command.
    pub workload: String,
    /// The check command.
    pub check: String,
    /// The disk model of the search.
    pub model: Model,
    /// The seed of the sample.
    pub seed: u64,
    /// The calls in the trace.
    pub system_calls: usize,
    /// The changes to the directory.
    pub operations: usize,
    /// The moments at which the power was cut.
    pub crash_points: usize,
    /// The crash points that have more states than were tried.
    pub sampled_points: usize,
    /// How much of the space of crash states was tried.
    pub coverage: Coverage,
    /// The recoveries during which the check itself was crashed.
    pub recoveries: usize,
    /// The distinct crash states checked, not counting those of reductions.
    pub states: u64,
    /// Those on which the check failed.
    pub failing_states: u64,
    /// One per cause. They are unconfirmed unless the verdict is [`Verdict::Fails`].
    pub findings: Vec<Finding>,
    /// What was not modelled or not tested.
    pub notes: Vec<String>,
    /// The directory with the reports, if any was written.
    pub out: Option<String>,
    /// The duration of the test.
    pub seconds: f64,
}

/// How many of the simplest power losses of the workload were tried.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Coverage {
    /// The ways to cut the latest write at a sector, or to leave out one of its sectors.
    pub single_tears: usize,
    /// Those that were tried.
    pub single_tears_tried: usize,
    /// The ways to lose one unsynced operation alone, at any crash point.
    pub single_losses: usize,
    /// Those that were tried.
    pub single_losses_tried: usize,
    /// The most operations that are unsynced at once. Each of their subsets is a power loss.
    pub unsynced_max: usize,
}

/// A cause of failures, with its smallest example.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct Finding {
    /// The cause, in one sentence.
    pub cause: String,
    /// The mildest model under which it was reproduced; `None` if nothing has to be lost.
    pub model: Option<Model>,
    /// When the power failed.
    pub crash: String,
    /// For a finding in a recovery: the crash that was being recovered. Trace lines are then those of the recovery.
    pub first_crash: Option<String>,
    /// For a wrong order: the later operation that persisted without the lost ones.
    pub overtaken_by: Option<Event>,
    /// The operations that must be lost.
    pub lost: Vec<Lost>,
    /// The number of later operations that cannot persist without them.
    pub dependents: usize,
    /// False if time ran out during the reduction.
    pub is_minimal: bool,
    /// The number of failing states with this cause.
    pub states: u64,
    /// The last lines that the workload had printed.
    pub workload_output: String,
    /// The check's exit status; 124 if it hangs.
    pub check_status: i32,
    /// Whether the check does not finish within its timeout.
    pub check_hangs: bool,
    /// The last lines that the check printed.
    pub check_output: String,
    /// The lost operations, and the last events before the crash.
    pub timeline: Vec<Event>,
    /// The directory with the state, the output and a `replay` script.
    pub kept: String,
}

/// A lost operation.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct Lost {
    /// Its line in the trace.
    pub line: u32,
    /// What it was.
    pub operation: String,
    /// How much of it was lost.
    pub outcome: String,
    /// The line, after the crash, at which it would have become durable.
    pub synced_at_line: Option<u32>,
}

/// An operation, a sync or an output.
#[derive(Debug, Clone, Serialize)]
#[non_exhaustive]
pub struct Event {
    /// Its line in the trace.
    pub line: u32,
    /// What it was.
    pub what: String,
    /// What became of it.
    pub fate: Fate,
}

/// What became of an event in a crash.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Fate {
    /// An operation that was synced.
    Durable,
    /// An unsynced operation that persisted.
    Kept,
    /// An operation that was lost in whole or in part.
    Lost,
    /// An operation that was lost because an earlier one was.
    Dependent,
    /// A sync that returned.
    Completed,
    /// A sync that had not returned.
    Interrupted,
    /// An output.
    Printed,
}

impl Report {
    /// The report of a recording, before the search.
    pub(crate) fn new(options: &Options, system_calls: usize, history: &History) -> Self {
        Self {
            verdict: Verdict::Undecided,
            workload: options.workload.clone(),
            check: options.check.clone(),
            model: options.model,
            seed: options.seed,
            system_calls,
            operations: history.operations.len(),
            crash_points: 0,
            sampled_points: 0,
            coverage: Coverage::default(),
            recoveries: 0,
            states: 0,
            failing_states: 0,
            findings: Vec::new(),
            notes: history.notes.iter().cloned().collect(),
            out: None,
            seconds: 0.0,
        }
    }

    /// The report as one line of JSON.
    pub fn json(&self) -> String {
        serde_json::to_string(self).expect("a report has only strings, numbers and lists")
    }

    pub(super) fn headline(&self) -> String {
        let states = counted(self.states as usize, "crash state");
        let causes =
            counted(self.findings.len(), if self.verdict == Verdict::Fails { "cause" } else { "unconfirmed cause" });
        match self.failing_states {
            _ if self.operations == 0 => "the workload made no change that can be traced".into(),
            0 if self.verdict == Verdict::Holds => format!("the check passed on {states}"),
            0 => format!("no failure in {states}, but the test is incomplete"),
            failing => format!("the check failed on {failing} of {states}, from {causes}"),
        }
    }

    /// The scope of the test, as labelled values.
    pub(super) fn scope(&self) -> Vec<(&'static str, String)> {
        let calls = counted(self.system_calls, "system call");
        let operations = counted(self.operations, "file operation");
        let points = counted(self.crash_points, "crash point");
        let recoveries = match self.recoveries {
            0 => String::new(),
            1 => " and 1 recovery".into(),
            many => format!(" and {many} recoveries"),
        };
        let mut scope = vec![
            ("model", self.model.to_string()),
            ("recorded", format!("{calls}, {operations}")),
            ("searched", format!("{points}{recoveries} in {:.1} s", self.seconds)),
        ];
        if self.crash_points > 0 {
            scope.push(("covered", self.covered()));
        }
        scope
    }

    fn covered(&self) -> String {
        let Coverage { single_tears, single_tears_tried, single_losses, single_losses_tried, unsynced_max } =
            self.coverage;
        let singles = format!(
            "{single_tears_tried} of {single_tears} single tears, {single_losses_tried} of {single_losses} single losses"
        );
        match self.sampled_points {
            0 => singles,
            at => format!(
                "{singles}; at {}, with up to {}, only a sample of the combinations (--seed {}; --survivors tries more)",
                counted(at, "crash point"),
                counted(unsynced_max, "unsynced operation"),
                self.seed
            ),
        }
    }
}

impl Finding {
    /// How the check ended.
    pub(super) fn ending(&self) -> String {
        if self.check_hangs {
            "hangs until --check-timeout".into()
        } else {
            format!("exit status {}", self.check_status)
        }
    }

    /// The details, as labelled values.
    pub(super) fn details(&self) -> Vec<(&'static str, String)> {
        let needs =
            self.model.map_or_else(|| "no data loss: killing the process is enough".into(), |model| model.to_string());
        let mut details = vec![("needs", needs)];
        match &self.first_crash {
            Some(first) => details.extend([("crash", first.clone()), ("again", self.crash.clone())]),
            None => details.push(("crash", self.crash.clone())),
        }
        for Lost { line, operation, outcome, synced_at_line } in &self.lost {
            let how = if outcome == "lost" { String::new() } else { format!(": {outcome}") };
            let synced = synced_at_line.map(|line| format!(", not durable until line {line}")).unwrap_or_default();
            details.push(("lost", format!("{operation}{how} (trace line {line}{synced})")));
        }
        if self.dependents > 0 {
            details.push(("lost", format!("{} as a result", counted(self.dependents, "later operation"))));
        }
        if let Some(Event { line, what, .. }) = &self.overtaken_by {
            details.push(("overtook", format!("{what} (trace line {line})")));
        }
        if !self.is_minimal {
            details.push(("note", "time ran out before this was reduced to the fewest lost operations".into()));
        }
        details.push(("states", self.states.to_string()));
        details
    }
}
