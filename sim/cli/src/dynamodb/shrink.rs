//! Reduces a failing run to faults of which none can be left out.
//! It removes runs of faults, and halves their length until it is one.

use stormglass_sim_dynamodb::Fault;

use super::trial::Trial;

/// How far a failure was shrunk.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Shrinking {
    NotTried,
    Minimal,
    OutOfTime,
    /// The same faults did not fail the command again.
    NotRepeatable,
}

pub(super) struct Shrunk {
    /// The failing run with the fewest faults.
    pub(super) trial: Trial,
    /// The faults of the first run.
    pub(super) from: usize,
    pub(super) shrinking: Shrinking,
}

impl Shrunk {
    pub(super) fn untried(trial: Trial) -> Self {
        Self { from: trial.hits.len(), trial, shrinking: Shrinking::NotTried }
    }
}

pub(super) fn shrink<E>(
    mut trial: Trial,
    mut rerun: impl FnMut(&[Fault]) -> Result<Trial, E>,
    has_time: impl Fn() -> bool,
) -> Result<Shrunk, E> {
    let faults_of = |trial: &Trial| Vec::from_iter(trial.hits.iter().map(|hit| hit.fault.clone()));
    let from = trial.hits.len();
    // An interruption ends a run with an error, which must not discard the failure.
    let mut rerun = |faults: &[Fault]| match has_time().then(|| rerun(faults)) {
        Some(Err(_)) if !has_time() => Ok(None),
        result => result.transpose(),
    };
    if rerun(&faults_of(&trial))?.is_some_and(|again| !again.has_failed()) {
        return Ok(Shrunk { trial, from, shrinking: Shrinking::NotRepeatable });
    }
    let (mut length, mut start, mut has_shrunk) = (from, 0, false);
    let shrinking = loop {
        let mut faults = faults_of(&trial);
        if start >= faults.len() {
            // Without one fault, an earlier one may have become needless.
            if faults.is_empty() || (length == 1 && !has_shrunk) {
                break Shrinking::Minimal;
            }
            (length, start, has_shrunk) = (length.min(faults.len()).div_ceil(2), 0, false);
            continue;
        }
        faults.drain(start..(start + length).min(faults.len()));
        match rerun(&faults)? {
            None => break Shrinking::OutOfTime,
            Some(smaller) if smaller.has_failed() && smaller.hits.len() < trial.hits.len() => {
                (trial, has_shrunk) = (smaller, true)
            }
            Some(_) => start += length,
        }
    };
    Ok(Shrunk { trial, from, shrinking })
}

#[cfg(test)]
mod tests {
    use stormglass_sim_dynamodb::FaultKind;

    use super::super::report::Hit;
    use super::*;

    fn trial(faults: &[Fault], needed: &[u64]) -> Trial {
        let fails = needed.iter().all(|number| faults.iter().any(|fault| fault.number == *number));
        let hits = faults.iter().map(|fault| Hit { fault: fault.clone(), request_number: 0, request: String::new() });
        Trial { failure: fails.then(String::new), hits: hits.collect(), ..Trial::default() }
    }

    #[test]
    fn exactly_the_needed_faults_remain() {
        let all = Vec::from_iter((1..=100).map(|number| Fault {
            kind: FaultKind::StaleRead,
            operation: "GetItem".into(),
            number,
        }));
        for needed in [&[][..], &[1], &[100], &[7, 8], &[3, 50, 99]] {
            let mut runs = 0;
            let rerun = |faults: &[Fault]| {
                runs += 1;
                Ok::<_, ()>(trial(faults, needed))
            };
            let shrunk = shrink(trial(&all, needed), rerun, || true).unwrap();
            assert_eq!(Vec::from_iter(shrunk.trial.hits.iter().map(|hit| hit.fault.number)), needed);
            assert_eq!((shrunk.from, shrunk.shrinking), (100, Shrinking::Minimal));
            assert!(runs <= 2 + 16 * needed.len(), "{runs} runs for {needed:?}");
        }
    }
}
