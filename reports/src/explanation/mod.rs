//! The explanation of a failing run: the first violation, its causes, the key's history, the steps that led to it, and when it became
//! inevitable.
//!
//! ```text
//!   text   80 columns: a lane for each node, and a bar for each moment          page   the same as pictures
//! ```

mod causes;
mod history;
mod page;
mod text;

use serde::Serialize;

pub use self::causes::Need;
use self::causes::{Part, ShrunkRun};
pub use self::history::KeyOperation;
use crate::facts::{FaultFact, RunFacts};

/// Fewer replays from each moment do not locate one.
const REPLAYS_LEAST: u64 = 8;

/// Why a run failed. Times are microseconds since the workload began.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct Explanation {
    scenario: String,
    seed: u64,
    /// The invariant, or else the first expectation that was not met.
    violated: String,
    detail: String,
    faults: Vec<FaultFact>,
    parts: Vec<Part>,
    shrunk: Option<ShrunkRun>,
    history: Vec<KeyOperation>,
    steps: Vec<Step>,
    moments: Vec<Moment>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
struct Step {
    at_micros: u64,
    lane: String,
    #[serde(flatten)]
    kind: StepKind,
    text: String,
}

/// What a node or client did.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
#[non_exhaustive]
pub enum StepKind {
    /// It received a message.
    Message {
        /// The sender's lane.
        from: String,
    },
    /// It called its disk.
    Disk,
    /// It hit a probe.
    Probe,
    /// It violated the invariant.
    Violation,
    /// A client began or ended an operation.
    Operation,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
struct Moment {
    at_micros: u64,
    failing: u64,
    replays: u64,
}

impl Explanation {
    /// An explanation without steps or moments.
    pub fn new(run: &RunFacts, violated: &str, detail: &str) -> Self {
        Self {
            scenario: run.scenario.clone(),
            seed: run.seed,
            violated: violated.to_string(),
            detail: detail.to_string(),
            faults: run.faults.clone(),
            parts: Vec::new(),
            shrunk: None,
            history: Vec::new(),
            steps: Vec::new(),
            moments: Vec::new(),
        }
    }

    /// Adds the next step towards the violation.
    pub fn add_step(&mut self, at_micros: u64, lane: String, kind: StepKind, text: String) {
        self.steps.push(Step { at_micros, lane, kind, text });
    }

    /// Adds the next moment: how many of the replays that made other choices from then on still fail.
    pub fn add_moment(&mut self, at_micros: u64, failing: u64, replays: u64) {
        self.moments.push(Moment { at_micros, failing, replays: replays.max(1) });
    }

    /// The names of the lanes: the clients, then the nodes.
    fn lanes(&self) -> Vec<&str> {
        let ends = self.steps.iter().flat_map(|step| [Some(step.lane.as_str()), step.sender()]).flatten();
        let mut lanes: Vec<&str> = ends.collect();
        lanes.sort_by_key(|lane| (lane.len(), *lane));
        lanes.dedup();
        lanes
    }

    /// The two neighbouring moments between which the share rises most.
    fn steepest_rise(&self) -> Option<(Moment, Moment)> {
        let pairs = self.moments.windows(2).map(|pair| (pair[0], pair[1]));
        pairs
            .filter(|(before, after)| after.failing > before.failing)
            .max_by_key(|(before, after)| after.failing - before.failing)
    }

    /// What the moments show, as a sentence.
    fn conclusion(&self) -> String {
        use crate::numbers::share;
        if self.moments.iter().all(|moment| moment.failing == moment.replays) {
            return "Every replay fails, from the start on: no single moment decides the failure.".to_string();
        }
        let Some((before, after)) = self.steepest_rise() else {
            return "No moment stands out: the share that fails never rises.".to_string();
        };
        if after.replays < REPLAYS_LEAST {
            return format!("With fewer than {REPLAYS_LEAST} replays from each moment, a rise may be chance.");
        }
        let during = self.faults.iter().filter(|fault| (before.at_micros..=after.at_micros).contains(&fault.at_micros));
        let during: String =
            during.map(|fault| format!(" In that time a fault begins: {} {}.", fault.name, fault.targets)).collect();
        format!(
            "Between {} and {} the share that fails rises from {} to {}.{during}",
            time(before.at_micros),
            time(after.at_micros),
            share(before.failing, before.replays),
            share(after.failing, after.replays),
        )
    }
}

impl Step {
    fn sender(&self) -> Option<&str> {
        match &self.kind {
            StepKind::Message { from } => Some(from),
            _ => None,
        }
    }

    fn mark(&self) -> char {
        match self.kind {
            StepKind::Message { .. } => '↺',
            StepKind::Disk => '■',
            StepKind::Probe => '◆',
            StepKind::Violation => '✗',
            StepKind::Operation => '○',
        }
    }
}

/// Seconds, to the microsecond: causes are often that close together.
fn time(micros: u64) -> String {
    format!("{}.{:06} s", micros / 1_000_000, micros % 1_000_000)
}
