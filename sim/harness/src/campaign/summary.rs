//! A bounded-size summary of a campaign: counts by scenario, and failures by cause.
//!
//! ```text
//!   17 x lost_writes       first: a.yaml seed 3; also seeds 9, 12, 40, 77
//!    2 x panic at ...      first: b.yaml seed 8
//! ```
//!
//! Failures with the same signature count as one cause. A cause lists its first seeds; the others are in `results.jsonl`.

use std::collections::BTreeMap;

use super::outcome::{Judgement, Outcome};
use super::signature::Signature;
use super::work::Item;

/// Maximum number of seeds listed per cause and per scenario.
pub const NAMED_MAX: usize = 5;
/// Maximum number of distinct causes. More are not useful until the first ones are fixed.
const CAUSES_MAX: usize = 1_000;

/// The results of a campaign so far.
#[derive(Debug, Clone, Default)]
pub struct Summary {
    /// Number of runs, excluding repeats.
    pub runs: u64,
    /// Runs repeated for the determinism check.
    pub twice: u64,
    /// Generated runs that count as passed although they were vacuous.
    pub vacuous: u64,
    /// Virtual time of all runs.
    pub virtual_micros: u64,
    /// CPU time of all runs.
    pub cpu_micros: u64,
    /// Number of distinct abstract states reached.
    pub states: u64,
    /// Runs that did not pass, by signature.
    pub causes: BTreeMap<Signature, Cause>,
    /// Runs that did not pass and whose cause exceeded the limit on distinct causes.
    pub causes_beyond: u64,
    /// Results by scenario index.
    pub scenarios: BTreeMap<usize, ScenarioSummary>,
}

/// The runs that share a signature.
#[derive(Debug, Clone)]
pub struct Cause {
    /// Number of runs.
    pub count: u64,
    /// Their verdict.
    pub judgement: Judgement,
    /// The first of them.
    pub first: Vec<Item>,
    /// The unmet expectations of the first run.
    pub unmet: Vec<String>,
}

/// The runs of one scenario.
#[derive(Debug, Clone, Default)]
pub struct ScenarioSummary {
    /// Number of runs.
    pub runs: u64,
    /// Number of runs that passed.
    pub held: u64,
    /// The first runs that did not pass: seed, verdict and unmet expectations.
    pub named: Vec<(u64, Judgement, String)>,
}

impl Summary {
    /// Adds a run.
    pub fn add(&mut self, item: Item, outcome: &Outcome) {
        self.runs += 1;
        self.twice += u64::from(outcome.twice);
        self.virtual_micros += outcome.virtual_micros;
        self.cpu_micros += outcome.cpu_micros;
        self.states += outcome.new_states.len() as u64;
        let scenario = self.scenarios.entry(item.place).or_default();
        scenario.runs += 1;
        let Some(signature) = outcome.signature.as_ref().filter(|_| outcome.verdict != Judgement::Holds) else {
            scenario.held += 1;
            self.vacuous += u64::from(outcome.verdict == Judgement::Vacuous);
            return;
        };
        if scenario.named.len() < NAMED_MAX {
            scenario.named.push((outcome.seed, outcome.verdict, outcome.unmet.join("; ")));
        }
        if self.causes.len() == CAUSES_MAX && !self.causes.contains_key(signature) {
            self.causes_beyond += 1;
            return;
        }
        let cause = self.causes.entry(signature.clone()).or_insert_with(|| Cause {
            count: 0,
            judgement: outcome.verdict,
            first: Vec::new(),
            unmet: outcome.unmet.clone(),
        });
        cause.count += 1;
        if cause.first.len() < NAMED_MAX {
            cause.first.push(item);
        }
    }

    /// Number of failed runs, excluding undecided ones.
    pub fn failures(&self) -> u64 {
        let failed = |cause: &&Cause| cause.judgement.is_failure();
        self.causes.values().filter(failed).map(|cause| cause.count).sum::<u64>() + self.causes_beyond
    }

    /// The exit code: 1 if any run failed, otherwise 4 if any was undecided, otherwise 0.
    pub fn exit_code(&self) -> u8 {
        match (self.failures(), self.causes.is_empty()) {
            (0, true) => 0,
            (0, false) => 4,
            _ => 1,
        }
    }

    /// The causes, the most frequent first.
    pub fn causes_by_count(&self) -> Vec<(&Signature, &Cause)> {
        let mut causes: Vec<_> = self.causes.iter().collect();
        causes.sort_by_key(|(_, cause)| std::cmp::Reverse(cause.count));
        causes
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outcome(seed: u64, verdict: Judgement, part: &str) -> Outcome {
        Outcome {
            verdict,
            signature: (verdict != Judgement::Holds).then(|| Signature::single(part)),
            unmet: vec![part.to_string()],
            new_states: vec![seed as u32],
            ..crate::campaign::fixtures::outcome(seed)
        }
    }

    fn summary(outcomes: &[Outcome]) -> Summary {
        let mut summary = Summary::default();
        outcomes.iter().for_each(|outcome| summary.add(Item { place: 0, seed: outcome.seed }, outcome));
        summary
    }

    #[test]
    fn failures_of_one_signature_are_one_cause_that_names_its_first_seeds() {
        let mut outcomes: Vec<Outcome> = (1..=9).map(|seed| outcome(seed, Judgement::Fails, "lost_writes")).collect();
        outcomes.push(outcome(10, Judgement::Fails, "panic at a.rs:1"));
        outcomes.push(outcome(11, Judgement::Holds, ""));
        let summary = summary(&outcomes);
        let causes = summary.causes_by_count();
        assert_eq!((causes.len(), causes[0].1.count, causes[1].1.count), (2, 9, 1));
        assert_eq!(causes[0].1.first.iter().map(|item| item.seed).collect::<Vec<_>>(), [1, 2, 3, 4, 5]);
        assert_eq!((summary.runs, summary.failures(), summary.states), (11, 10, 11));
        let scenario = &summary.scenarios[&0];
        assert_eq!((scenario.runs, scenario.held, scenario.named.len()), (11, 1, NAMED_MAX));
    }

    #[test]
    fn the_exit_code_is_that_of_the_worst_run() {
        let holds = outcome(1, Judgement::Holds, "");
        let undecided = outcome(2, Judgement::Undecided, "undecided: linearizable");
        assert_eq!(summary(&[]).exit_code(), 0);
        assert_eq!(summary(std::slice::from_ref(&holds)).exit_code(), 0);
        assert_eq!(summary(&[holds.clone(), undecided.clone()]).exit_code(), 4);
        for verdict in [Judgement::Fails, Judgement::Vacuous, Judgement::NotDeterministic] {
            assert_eq!(summary(&[undecided.clone(), outcome(3, verdict, "x")]).exit_code(), 1, "{verdict:?}");
        }
    }

    #[test]
    fn many_causes_use_bounded_memory() {
        let outcomes: Vec<Outcome> =
            (0..3_000).map(|seed| outcome(seed, Judgement::Fails, &format!("cause {seed}"))).collect();
        let summary = summary(&outcomes);
        assert_eq!((summary.causes.len(), summary.causes_beyond, summary.failures()), (CAUSES_MAX, 2_000, 3_000));
    }
}
