//! The result of one run: what the runner returns, and the line stored in `results.jsonl`.
//!
//! ```text
//!   {"scenario":"scenarios/x.yaml","seed":17,"verdict":"fails","trace":"67c8...","signature":["lost_writes"],
//!    "unmet":["lost_writes 3 instead of 0 (...)"],"virtual_micros":..,"wall_micros":..,"cpu_micros":..}
//! ```
//!
//! A line has enough information to classify the run and replay it (`storm run SCENARIO --seed N`) for more detail. Only the
//! wall-clock and CPU times differ on replay.

use reports::RunFacts;
use reports::facts::{Held, Verdict};
use serde::{Deserialize, Serialize};

use super::signature::Signature;
use super::work::Item;
use super::{coverage, matrix};
use crate::run::Run;
use crate::scenario::{Plan, Scenario};

/// The verdict for one run of a campaign.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Judgement {
    /// Every expectation was met.
    Holds,
    /// At least one expectation was not met.
    Fails,
    /// Too little happened to prove anything.
    Vacuous,
    /// A checker reached its limit.
    Undecided,
    /// Two runs of the same seed produced different traces. No result can be trusted until that is fixed.
    NotDeterministic,
}

impl Judgement {
    /// The display name.
    pub fn words(self) -> &'static str {
        match self {
            Self::Holds => "holds",
            Self::Fails => "fails",
            Self::Vacuous => "vacuous",
            Self::Undecided => "undecided",
            Self::NotDeterministic => "not deterministic",
        }
    }

    /// Whether it counts as a failure. An undecided run neither fails nor passes.
    pub fn is_failure(self) -> bool {
        match self {
            Self::Fails | Self::Vacuous | Self::NotDeterministic => true,
            Self::Holds | Self::Undecided => false,
        }
    }
}

impl From<Verdict> for Judgement {
    fn from(verdict: Verdict) -> Self {
        match verdict {
            Verdict::Holds => Self::Holds,
            Verdict::Fails => Self::Fails,
            Verdict::Vacuous => Self::Vacuous,
            Verdict::Undecided => Self::Undecided,
        }
    }
}

/// The result that a runner returns for one run.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Ran {
    /// The verdict.
    pub judgement: Judgement,
    /// The trace hash, in hexadecimal digits.
    pub trace: String,
    /// The failure signature; `None` if the run passed.
    pub signature: Option<Signature>,
    /// Descriptions of the unmet expectations.
    pub unmet: Vec<String>,
    /// Simulated duration.
    pub virtual_micros: u64,
    /// CPU time.
    pub cpu_micros: u64,
    /// The distinct abstract states reached.
    pub states: Vec<u32>,
}

impl Ran {
    /// Extracts the result from a run.
    pub fn of(run: &Run) -> Self {
        Self {
            judgement: run.facts.verdict.into(),
            trace: run.facts.trace.clone(),
            signature: Signature::of(&run.facts),
            unmet: unmet(&run.facts),
            virtual_micros: run.facts.virtual_micros,
            cpu_micros: run.cpu_micros,
            states: coverage::states(run),
        }
    }

    /// Runs a plan. Unlike [`Ran::of`], this also records which faults overlapped which features.
    pub fn by_running(plan: &Plan, seed: u64) -> Self {
        let (run, overlaps) = Scenario::from(plan).run_with_overlaps(seed);
        let mut ran = Self::of(&run);
        ran.states.extend(matrix::states(&overlaps));
        ran
    }

    /// The result of a run in which the test harness panicked.
    pub fn broken_off(message: &str) -> Self {
        Self {
            judgement: Judgement::Fails,
            trace: String::new(),
            signature: Some(Signature::single("the test harness panicked")),
            unmet: vec![format!("the test harness panicked (a bug in the simulator): {message}")],
            virtual_micros: 0,
            cpu_micros: 0,
            states: Vec::new(),
        }
    }

    /// Marks this run as nondeterministic: `other` had the same seed and a different trace.
    pub fn differing_from(self, other: &Ran) -> Self {
        let told = format!("the same seed gave the traces {} and {}", self.trace, other.trace);
        Self {
            judgement: Judgement::NotDeterministic,
            signature: Some(Signature::single("not deterministic")),
            unmet: std::iter::once(told).chain(self.unmet).collect(),
            ..self
        }
    }
}

/// Describes each unmet expectation of a run.
pub fn unmet(facts: &RunFacts) -> Vec<String> {
    let unmet = facts.expectations.iter().filter(|expectation| expectation.held != Held::Yes);
    unmet
        .map(|expectation| {
            let note = if expectation.note.is_empty() { String::new() } else { format!(" ({})", expectation.note) };
            match expectation.held {
                Held::Vacuous if expectation.examined == 0 => format!("{} examined nothing{note}", expectation.name),
                _ => format!("{} {} instead of {}{note}", expectation.name, expectation.observed, expectation.demanded),
            }
        })
        .collect()
}

/// One line of `results.jsonl`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    /// The scenario file, or the name of the plan generator.
    pub scenario: String,
    /// The seed.
    pub seed: u64,
    /// The verdict.
    pub verdict: Judgement,
    /// The trace hash, in hexadecimal digits.
    pub trace: String,
    /// Whether it was run twice to check determinism.
    pub twice: bool,
    /// The failure signature.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub signature: Option<Signature>,
    /// Descriptions of the unmet expectations.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub unmet: Vec<String>,
    /// Simulated duration.
    pub virtual_micros: u64,
    /// Wall-clock time, including the second run if there was one.
    pub wall_micros: u64,
    /// CPU time, including the second run if there was one.
    pub cpu_micros: u64,
    /// Abstract states that no earlier run of the campaign had reached.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub new_states: Vec<u32>,
}

/// Sampling interval of the determinism check.
const TWICE_ONE_IN: u64 = 20;

/// Whether a run is sampled for the determinism check. Depends only on the seed and the scenario index.
pub(super) fn is_made_twice(item: Item) -> bool {
    let bytes: Vec<u8> = [item.seed, item.place as u64].iter().flat_map(|word| word.to_le_bytes()).collect();
    xxhash_rust::xxh3::xxh3_64(&bytes).is_multiple_of(TWICE_ONE_IN)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::campaign::fixtures;

    #[test]
    fn one_run_in_twenty_is_made_twice_of_every_scenario() {
        for place in 0..4 {
            let twice = (1..=10_000).filter(|seed| is_made_twice(Item { place, seed: *seed })).count();
            assert!((430..570).contains(&twice), "{twice} of 10,000 runs of scenario {place} are repeated");
        }
    }

    #[test]
    fn a_line_is_read_as_it_was_written() {
        let outcome = Outcome {
            scenario: "a \"b\"\n.yaml".to_string(),
            seed: u64::MAX,
            verdict: Judgement::NotDeterministic,
            trace: "0123".to_string(),
            twice: true,
            signature: Some(Signature::single("lost_writes")),
            unmet: vec!["lost_writes 1 instead of 0".to_string()],
            virtual_micros: 1,
            wall_micros: 2,
            cpu_micros: 3,
            new_states: vec![4, u32::MAX],
        };
        let line = serde_json::to_string(&outcome).expect("serializes to JSON");
        assert!(!line.contains('\n') && line.contains("\"not_deterministic\""), "{line}");
        assert_eq!(serde_json::from_str::<Outcome>(&line).expect("the outcome deserializes"), outcome);
    }

    #[test]
    fn an_unmet_expectation_is_reported_with_its_note() {
        let facts = fixtures::facts(vec![fixtures::unmet("lost_writes", "0", "k1 = v2 is gone")]);
        assert_eq!(unmet(&facts), ["lost_writes otherwise instead of 0 (k1 = v2 is gone)"]);
    }
}
