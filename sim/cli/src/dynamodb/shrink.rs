//! Reduces a failing seed to the fewest faults for each of its symptoms.
//!
//! Faults are named by key, which survives another order of the requests. If that does not repeat the failure, the keys are random,
//! and they are named by arrival. A result counts as minimal only if it keeps failing while runs without faults keep passing.

use serde::{Deserialize, Serialize};
use stormglass_sim_dynamodb::{Fault, shrink};

use super::trial::{Naming, Trial};

/// Whether each run of the confirmation has the faults. The pattern has no period that a flaky test could share.
const CONFIRMATION: [bool; 5] = [false, true, true, false, true];

/// How far a failure was shrunk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Shrinking {
    NotTried,
    Minimal,
    OutOfTime,
    /// The same faults gave different results.
    NotRepeatable,
}

pub(super) struct Shrunk {
    /// The failing run with the fewest faults.
    pub(super) trial: Trial,
    /// The faults of the first run.
    pub(super) from: usize,
    pub(super) naming: Naming,
    pub(super) shrinking: Shrinking,
}

/// Why there is no further run.
pub(super) enum Halt<E> {
    OutOfTime,
    Error(E),
}

type Rerun<'a, E> = &'a dyn Fn(Vec<Fault>) -> Result<Trial, Halt<E>>;

impl Shrunk {
    pub(super) fn untried(trial: Trial) -> Self {
        Self { from: trial.hits.len(), trial, naming: Naming::ByArrival, shrinking: Shrinking::NotTried }
    }

    fn reduce<E>(&mut self, symptom: &str, rerun: Rerun<'_, E>) -> Result<Shrinking, Halt<E>> {
        let failing = |faults| rerun(faults).map(|trial| trial.symptoms.contains(symptom).then_some(trial));
        if failing(self.trial.faults(Naming::ByKey))?.is_some() {
            self.naming = Naming::ByKey;
        } else if failing(self.trial.faults(Naming::ByArrival))?.is_none() {
            return Ok(Shrinking::NotRepeatable);
        }
        shrink(&mut self.trial, |trial| trial.faults(self.naming), failing)?;
        for has_faults in CONFIRMATION.into_iter().filter(|_| !self.trial.hits.is_empty()) {
            let faults = if has_faults { self.trial.faults(self.naming) } else { Vec::new() };
            if failing(faults)?.is_some() != has_faults {
                return Ok(Shrinking::NotRepeatable);
            }
        }
        Ok(Shrinking::Minimal)
    }
}

/// One result for each symptom that no earlier result shows.
pub(super) fn shrink_each<E>(trial: &Trial, rerun: Rerun<'_, E>) -> Result<Vec<Shrunk>, E> {
    let mut results: Vec<Shrunk> = Vec::new();
    for symptom in &trial.symptoms {
        let shows =
            |known: &Shrunk| known.shrinking != Shrinking::NotRepeatable && known.trial.symptoms.contains(symptom);
        if results.iter().any(shows) {
            continue;
        }
        let mut shrunk = Shrunk::untried(trial.clone());
        shrunk.shrinking = match shrunk.reduce(symptom, rerun) {
            Ok(shrinking) => shrinking,
            Err(Halt::OutOfTime) => Shrinking::OutOfTime,
            Err(Halt::Error(error)) => return Err(error),
        };
        results.push(shrunk);
    }
    Ok(results)
}
