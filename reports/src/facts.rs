//! The results of one run: plain serde structs that the caller fills.
//!
//! ```text
//!   0 µs                                                          virtual_micros
//!   ├──────── phase "faults" ────────────────────┬──── phase "healed" ────┤
//!   │  ████ fault (at, until, targets, met)   │ momentary fault (no until) │
//!   │            ◆ anomaly                                                │
//!   ├─bucket─┼─bucket─┼─bucket─┼─ ...  each bucket_micros wide            │
//! ```
//!
//! All times except `wall_micros` are virtual microseconds since the run began. `report.json` is a serialised [`RunFacts`]; scripts
//! compare its `trace` and `speed_ratio` keys. Latency percentiles exclude operations that ended `fail` or `unknown`.

use std::fmt;

use serde::{Deserialize, Serialize};

/// The verdict on a whole run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    /// The run passed: every expectation was exercised and met.
    Holds,
    /// At least one expectation was not met.
    Fails,
    /// Too little happened to prove anything: a fault hit no traffic, or a kind of operation hardly ran.
    Vacuous,
    /// A check reached its limit without a result.
    Undecided,
}

impl Verdict {
    /// Every verdict, in the order in which they are explained.
    pub const ALL: [Self; 4] = [Self::Holds, Self::Fails, Self::Vacuous, Self::Undecided];

    /// The verdict in one lower-case word.
    pub fn word(self) -> &'static str {
        match self {
            Self::Holds => "holds",
            Self::Fails => "fails",
            Self::Vacuous => "vacuous",
            Self::Undecided => "undecided",
        }
    }

    /// What the verdict says, in one sentence.
    pub fn meaning(self) -> &'static str {
        match self {
            Self::Holds => "every expectation was met, and the run had enough activity to test each one.",
            Self::Fails => "at least one expectation was not met; the same seed reproduces the failure.",
            Self::Vacuous => {
                "the run had too little activity to prove anything (a fault hit no traffic, or an operation type \
                 barely ran)."
            }
            Self::Undecided => {
                "a check hit its search limit before reaching a verdict; raise the limit or shorten the history."
            }
        }
    }
}

impl fmt::Display for Verdict {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.pad(self.word())
    }
}

/// Whether one expectation was met.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Held {
    /// It was met.
    Yes,
    /// It was not.
    No,
    /// There was nothing, or not enough, to examine.
    Vacuous,
    /// The check reached its limit without a result.
    Undecided,
}

impl Held {
    /// The answer in one lower-case word.
    pub fn word(self) -> &'static str {
        match self {
            Self::Yes => "yes",
            Self::No => "no",
            Self::Vacuous => "vacuous",
            Self::Undecided => "undecided",
        }
    }
}

/// The result of one expectation, declared by the scenario or built in.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExpectationFact {
    /// As the scenario names it: `stale_reads`.
    pub name: String,
    /// The required value, as the scenario writes it: `>= 1`.
    pub demanded: String,
    /// The observed value, in the same form.
    pub observed: String,
    /// How many operations, pairs or rows the check looked at.
    pub examined: u64,
    /// Whether the expectation was met.
    pub held: Held,
    /// One sentence for the reader, or empty.
    pub note: String,
}

impl ExpectationFact {
    /// The name shown in terminal, Markdown and HTML reports. JSON reports keep `name`, which scripts match on.
    pub(crate) fn label(&self) -> &str {
        match self.name.as_str() {
            "comes to rest" => "recovers after faults",
            "files are sound" => "file integrity",
            "refused only if need be" => "request failures",
            "metadata agrees" => "metadata consistency",
            "answers to operators" => "monitoring output",
            "enough happened" => "fault coverage",
            "carried out" => "executed",
            name => name,
        }
    }
}

/// A named window of the run. An operation belongs to the phase in which it was invoked.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PhaseFact {
    /// The name: `healed`.
    pub name: String,
    /// The first microsecond.
    pub from_micros: u64,
    /// The end, exclusive.
    pub until_micros: u64,
    /// Operations invoked; the sum of the three outcomes.
    pub operations: u64,
    /// Of those, answered: acknowledged, or declined by a condition or a schema.
    pub ok: u64,
    /// Of those, failed without effect.
    pub fail: u64,
    /// Of those, indeterminate: an operation that timed out may still take effect.
    pub unknown: u64,
}

/// One fault that was injected.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FaultFact {
    /// What it was: `power lost`, `partition`. Faults with the same name and targets share a row.
    pub name: String,
    /// The affected nodes: `n3`, `n1 n2 | n3 n4 n5`. May be empty.
    pub targets: String,
    /// When it began.
    pub at_micros: u64,
    /// When it was healed; `None` for an instantaneous fault (a clock step, a wiped disk).
    pub until_micros: Option<u64>,
    /// Hit count: the messages or operations affected. A fault without hits proves nothing.
    pub met: u64,
}

/// An observation that a fault-free database would not have produced.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnomalyFact {
    /// When the operation that showed it ended.
    pub at_micros: u64,
    /// What it is: `stale read`.
    pub kind: String,
    /// Which operation saw what, and what it should have seen.
    pub sentence: String,
    /// The minimal sub-history, as operation ids in [`RunDetail`](crate::detail::RunDetail): first the anomalous operation, then the
    /// witnesses. Empty if the anomaly involves no operation.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub operations: Vec<u64>,
}

/// The operations of one kind at one consistency level.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KindFact {
    /// `read`, `write`, `delete`, ...
    pub kind: String,
    /// `one`, `quorum`, `all`, ...
    pub consistency: String,
    /// Operations invoked; the sum of the three outcomes.
    pub operations: u64,
    /// Of those, answered: acknowledged, or declined by a condition or a schema.
    pub ok: u64,
    /// Of those, failed without effect.
    pub fail: u64,
    /// Of those, indeterminate.
    pub unknown: u64,
}

/// Latency percentiles of the acknowledged operations of one kind, in virtual microseconds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LatencyFact {
    /// `read`, `write`, `delete`, ...
    pub kind: String,
    /// The phase that was measured; `None` for the whole run.
    pub phase: Option<String>,
    /// Operations measured; with 0 the percentiles mean nothing and are shown as `-`.
    pub count: u64,
    /// The median.
    pub p50_micros: u64,
    /// The 90th percentile.
    pub p90_micros: u64,
    /// The 99th percentile.
    pub p99_micros: u64,
    /// The 99.9th percentile.
    pub p999_micros: u64,
    /// The maximum.
    pub max_micros: u64,
}

/// The operations that ended in one interval of `bucket_micros`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BucketFact {
    /// Where the bucket begins.
    pub at_micros: u64,
    /// Operations answered: acknowledged, or declined by a condition or a schema.
    pub ok: u64,
    /// Operations that failed without effect.
    pub fail: u64,
    /// Operations with an indeterminate outcome.
    pub unknown: u64,
    /// Latency of acknowledged operations, p50; `None` if there were none or it was not measured.
    #[serde(default)]
    pub p50_micros: Option<u64>,
    /// Latency of acknowledged operations, p99; `None` if there were none.
    pub p99_micros: Option<u64>,
}

/// A named counter, such as messages sent, syncs or read repairs.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CounterFact {
    /// What was counted, unit included: `bytes written`.
    pub name: String,
    /// How many.
    pub value: u64,
}

impl CounterFact {
    /// The name shown in terminal, Markdown and HTML reports. JSON reports keep `name`, which scripts match on.
    pub(crate) fn label(&self) -> &str {
        match self.name.as_str() {
            "disk calls failed or spoilt" => "disk faults injected",
            "names lost at power losses" => "directory entries lost",
            "hints beyond room" => "hints dropped over quota",
            "hints given" => "hints replayed",
            "hints kept" => "hints stored",
            "operations begun again" => "retries in a new epoch",
            "proposals beaten" => "proposals preempted",
            name => name,
        }
    }
}

/// Everything that a report of one run shows.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RunFacts {
    /// The scenario's name, which reads like a sentence.
    pub scenario: String,
    /// The scenario's description.
    pub about: String,
    /// Its file, as the user gave it: the report shows how to replay it.
    pub file: String,
    /// The seed of this run.
    pub seed: u64,
    /// The cluster in one line: `5 nodes, replication 3, 128 partitions`.
    pub cluster: String,
    /// The verdict.
    pub verdict: Verdict,
    /// Why the run aborted or failed, if the expectations do not explain it.
    pub failure: Option<String>,
    /// The trace hash in hexadecimal digits.
    pub trace: String,
    /// One row each in the verdict table, in the scenario's order.
    pub expectations: Vec<ExpectationFact>,
    /// The phases, in time order.
    pub phases: Vec<PhaseFact>,
    /// The injected faults, in time order.
    pub faults: Vec<FaultFact>,
    /// The anomalies, in time order.
    pub anomalies: Vec<AnomalyFact>,
    /// Outcomes by kind of operation, in display order.
    pub kinds: Vec<KindFact>,
    /// Latency percentiles, in display order.
    pub latencies: Vec<LatencyFact>,
    /// Width of each bucket of `throughput`.
    pub bucket_micros: u64,
    /// Outcomes per time bucket, in time order.
    pub throughput: Vec<BucketFact>,
    /// The counters, in display order.
    pub counters: Vec<CounterFact>,
    /// Simulated duration of the run.
    pub virtual_micros: u64,
    /// Wall time of the run. The seed does not determine it.
    pub wall_micros: u64,
    /// Virtual over wall time, see [`speed_ratio`].
    pub speed_ratio: f64,
}

/// Virtual time over wall time. A wall time of 0 counts as one microsecond, so that the ratio is always a number.
pub fn speed_ratio(virtual_micros: u64, wall_micros: u64) -> f64 {
    virtual_micros as f64 / wall_micros.max(1) as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_speed_ratio_is_a_number_even_when_no_wall_time_passed() {
        assert_eq!(speed_ratio(60_000_000, 400_000), 150.0);
        assert!(speed_ratio(60_000_000, 0).is_finite());
    }

    #[test]
    fn verdicts_are_written_in_one_lower_case_word() {
        for verdict in Verdict::ALL {
            let json = serde_json::to_string(&verdict).expect("a unit variant serializes");
            assert_eq!(json, format!("\"{verdict}\""));
        }
    }
}
