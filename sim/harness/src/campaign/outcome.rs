//! The result of one run: what a campaign returns, and the line stored in `results.jsonl`.
//!
//! ```text
//!   {"scenario":"scenarios/x.yaml","seed":17,"verdict":"fails","trace":"67c8...","signature":["lost_writes"],
//!    "unmet":["lost_writes 3 instead of 0 (...)"],"virtual_micros":..,"wall_micros":..,"cpu_micros":..}
//! ```
//!
//! A line has enough information to classify the run and replay it for more detail. Only the
//! wall-clock and CPU times differ on replay.

use reports::RunFacts;
use reports::facts::{Held, Verdict};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use super::signature::Signature;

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

/// The result of running one case.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct CaseResult {
    /// The verdict.
    pub verdict: Judgement,
    /// The trace hash. A repeated run must have the same.
    pub trace: String,
    /// A hash of results that the trace does not cover. A repeated run must have the same.
    pub digest: u64,
    /// What failures with the same cause share; `None` if the run counts as passed.
    pub signature: Option<Signature>,
    /// What went wrong.
    pub unmet: Vec<String>,
    /// Simulated duration.
    pub virtual_micros: u64,
    /// CPU time. If it is 0, the driver records the wall-clock time instead.
    pub cpu_micros: u64,
    /// The distinct abstract states reached.
    pub states: Vec<u32>,
    details: Map<String, Value>,
}

impl CaseResult {
    /// A run that passed.
    pub fn holds() -> Self {
        Self {
            verdict: Judgement::Holds,
            trace: String::new(),
            digest: 0,
            signature: None,
            unmet: Vec::new(),
            virtual_micros: 0,
            cpu_micros: 0,
            states: Vec::new(),
            details: Map::new(),
        }
    }

    /// A run that failed. Failures with the same `signature` count as one cause.
    pub fn fails(signature: impl Into<String>, description: impl Into<String>) -> Self {
        let signature = Some(Signature::single(signature));
        Self { verdict: Judgement::Fails, signature, unmet: vec![description.into()], ..Self::holds() }
    }

    /// Adds the fields of a struct to the run's line in `results.jsonl`. [`Record::details`] returns them, also after a resume.
    ///
    /// # Panics
    ///
    /// `details` does not serialize to a JSON object.
    #[must_use]
    pub fn with_details(self, details: &impl Serialize) -> Self {
        let Ok(Value::Object(details)) = serde_json::to_value(details) else { panic!("details must be a JSON object") };
        Self { details: self.details.into_iter().chain(details).collect(), ..self }
    }

    /// Marks this run as nondeterministic if `other`, a run of the same case, differs from it.
    #[must_use]
    pub fn compared_with(self, other: &Self) -> Self {
        let difference = match () {
            () if self.trace != other.trace => {
                format!("the same seed gave the traces {} and {}", self.trace, other.trace)
            }
            () if self.digest != other.digest => "the same seed gave different results".to_string(),
            () => return self,
        };
        Self {
            verdict: Judgement::NotDeterministic,
            signature: Some(Signature::single(Judgement::NotDeterministic.words())),
            unmet: std::iter::once(difference).chain(self.unmet).collect(),
            ..self
        }
    }

    /// Its line of `results.jsonl`. `new_states` has all its states.
    pub(super) fn into_record(self, scenario: String, seed: u64, twice: bool, wall_micros: u64) -> Record {
        let Self { verdict, trace, digest: _, signature, unmet, virtual_micros, cpu_micros, states, details } = self;
        let cpu_micros = if cpu_micros == 0 { wall_micros } else { cpu_micros };
        let outcome = Outcome {
            scenario,
            seed,
            verdict,
            trace,
            twice,
            signature,
            unmet,
            virtual_micros,
            wall_micros,
            cpu_micros,
            new_states: states,
        };
        Record { outcome, details }
    }
}

/// One line of `results.jsonl`: the fields that every campaign has, and the details of this one.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Record {
    /// The fields that every campaign has.
    #[serde(flatten)]
    pub outcome: Outcome,
    #[serde(flatten)]
    pub(super) details: Map<String, Value>,
}

impl Record {
    /// What the run gave to [`CaseResult::with_details`]; an error if the line lacks it.
    pub fn details<T: DeserializeOwned>(&self) -> Result<T, String> {
        T::deserialize(&self.details).map_err(|error| format!("not a result of this campaign: {error}"))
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

/// The fields of a line of `results.jsonl` that every campaign has.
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::campaign::fixtures;

    #[test]
    fn a_line_round_trips_with_its_details() {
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
        let details = Map::from_iter([("hits".to_string(), Value::from(7))]);
        let line =
            serde_json::to_string(&Record { outcome: outcome.clone(), details: details.clone() }).expect("serializes");
        let record: Record = serde_json::from_str(&line).expect("the record deserializes");
        assert_eq!((record.details(), record.outcome), (Ok(details), outcome));
    }

    #[test]
    fn an_unmet_expectation_is_reported_with_its_note() {
        let facts = fixtures::facts(vec![fixtures::unmet("lost_writes", "0", "k1 = v2 is gone")]);
        assert_eq!(unmet(&facts), ["lost_writes otherwise instead of 0 (k1 = v2 is gone)"]);
    }
}
