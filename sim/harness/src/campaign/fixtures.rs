//! Test fixtures: synthetic facts that stand in for runs.
//!
//! Only tests use this module. It does not run the simulator.

use reports::RunFacts;
use reports::facts::{ExpectationFact, Held, Verdict};

use super::{CaseResult, Outcome};

/// A run of `a.yaml` that passed.
pub(super) fn outcome(seed: u64) -> Outcome {
    CaseResult::holds().into_record("a.yaml".to_string(), seed, false, 1_000).outcome
}

/// Run facts in which only the expectations matter. The run fails if there are any.
pub(super) fn facts(expectations: Vec<ExpectationFact>) -> RunFacts {
    RunFacts {
        scenario: "made up".to_string(),
        about: String::new(),
        file: "made-up.yaml".to_string(),
        seed: 1,
        cluster: String::new(),
        verdict: if expectations.is_empty() { Verdict::Holds } else { Verdict::Fails },
        failure: None,
        trace: "0123456789abcdef".to_string(),
        expectations,
        phases: Vec::new(),
        faults: Vec::new(),
        anomalies: Vec::new(),
        kinds: Vec::new(),
        latencies: Vec::new(),
        bucket_micros: 1,
        throughput: Vec::new(),
        counters: Vec::new(),
        virtual_micros: 10_000_000,
        wall_micros: 10_000,
        speed_ratio: 1_000.0,
    }
}

/// An expectation that was not met.
pub(super) fn unmet(name: &str, demanded: &str, note: &str) -> ExpectationFact {
    ExpectationFact {
        name: name.to_string(),
        demanded: demanded.to_string(),
        observed: "otherwise".to_string(),
        examined: 1,
        held: Held::No,
        note: note.to_string(),
    }
}
