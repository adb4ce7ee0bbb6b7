//! What `storm dynamodb` prints: each fault beside the request that it hit, a command that replays a failure, and a summary.
//! Requests and output come from the application, so their control characters are escaped.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

use reports::facts::Verdict;
use serde::{Deserialize, Serialize};
use serde_json::json;
use stormglass_harness::campaign::CaseResult;
use stormglass_sim_dynamodb::{Exchange, Faults};
use stormglass_syscalls::supervise::printable;

use super::Dynamodb;
use super::shrink::{Shrinking, Shrunk};
use super::trial::Trial;

const COLUMNS: usize = 76;
const REQUEST_LINES_SHOWN: usize = 3;
const FAULTS_SHOWN: usize = 20;

/// A fault that has changed an answer.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Hit {
    pub(super) fault: String,
    pub(super) fault_by_key: String,
    kind: String,
    effect: String,
    operation: String,
    request_number: u64,
    /// The start of the body.
    request: String,
}

pub(super) fn hits(exchange: &Exchange) -> impl Iterator<Item = Hit> {
    exchange.hits().map(|[fault, by_key]| Hit {
        fault: fault.to_string(),
        fault_by_key: by_key.to_string(),
        kind: fault.kind.name().to_string(),
        effect: fault.kind.effect().to_string(),
        operation: fault.call.operation,
        request_number: exchange.number,
        request: exchange.request(),
    })
}

impl Hit {
    pub(super) fn line(&self, json: bool) -> String {
        if json {
            return json!(self).to_string();
        }
        let mut text = format!("  {}\n    request {} {}", self.fault, self.request_number, self.effect);
        let request: Vec<char> = printable(&self.request).chars().collect();
        for line in request.chunks(COLUMNS - 4).take(REQUEST_LINES_SHOWN) {
            write!(text, "\n    {}", line.iter().collect::<String>()).expect("strings grow");
        }
        text + if request.len() > (COLUMNS - 4) * REQUEST_LINES_SHOWN { "..." } else { "" }
    }
}

/// One way in which a seed fails.
#[derive(Serialize, Deserialize)]
pub(super) struct Failure {
    seed: u64,
    outcome: String,
    output: String,
    symptoms: BTreeSet<String>,
    pub(super) faults: Vec<Hit>,
    shrunk_from: usize,
    shrinking: Shrinking,
    replay: Option<String>,
}

impl Failure {
    pub(super) fn new(arguments: &Dynamodb, seed: u64, Shrunk { trial, from, naming, shrinking }: Shrunk) -> Self {
        let replay = arguments.seeds.map(|_| arguments.replay_command(seed, &Faults::only(trial.faults(naming))));
        let Trial { failure, output, symptoms, hits: faults, .. } = trial;
        Self {
            seed,
            outcome: failure.unwrap_or_default(),
            output,
            symptoms,
            faults,
            shrunk_from: from,
            shrinking,
            replay,
        }
    }

    pub(super) fn text(&self) -> String {
        let count = self.faults.len();
        let from = self.shrunk_from;
        let faults = match self.shrinking {
            _ if count == 0 => "It fails without any injected fault.".to_string(),
            Shrinking::NotTried => "Its faults:".to_string(),
            Shrinking::Minimal => format!("It needs {count} of the seed's {from} faults:"),
            Shrinking::OutOfTime => format!("--shrink-time ran out at {count} of the seed's {from} faults:"),
            Shrinking::NotRepeatable => {
                "Equal runs gave different results, so these faults may not be the cause:".to_string()
            }
        };
        let mut lines = vec![format!("seed {}: the command {}", self.seed, self.outcome)];
        lines.extend(self.output.lines().map(|line| format!("  | {}", printable(line))));
        lines.push(faults);
        lines.extend(self.faults.iter().take(FAULTS_SHOWN).map(|hit| hit.line(false)));
        if count > FAULTS_SHOWN {
            lines.push(format!("  and {} more, which --json lists", count - FAULTS_SHOWN));
        }
        lines.extend(self.replay.iter().map(|replay| format!("Replay: {replay}")));
        lines.join("\n") + "\n"
    }
}

/// The first run of a seed, and its shrunk failures.
#[derive(Serialize, Deserialize)]
pub(super) struct SeedResult {
    requests: u64,
    withstood: u64,
    /// The driver stores it.
    #[serde(skip)]
    virtual_micros: u64,
    faults: BTreeMap<String, u64>,
    pub(super) failures: Vec<Failure>,
}

impl SeedResult {
    pub(super) fn new(trial: &Trial, failures: Vec<Failure>) -> Self {
        let mut faults = BTreeMap::new();
        for hit in &trial.hits {
            *faults.entry(hit.kind.clone()).or_default() += 1;
        }
        let Trial { requests, withstood, virtual_micros, .. } = *trial;
        Self { requests, withstood, virtual_micros, faults, failures }
    }

    pub(super) fn case_result(&self) -> CaseResult {
        let mut result = match self.failures.iter().flat_map(|failure| &failure.symptoms).next() {
            Some(symptom) => CaseResult::fails(symptom, self.failures.iter().map(Failure::text).collect::<String>()),
            None => CaseResult::holds(),
        };
        result.virtual_micros = self.virtual_micros;
        result.with_details(self)
    }
}

/// All runs, without those of shrinking.
#[derive(Default)]
pub(super) struct Report {
    pub(super) seeds: u64,
    requests: u64,
    withstood: u64,
    expects_faults: bool,
    has_idle_run: bool,
    pub(super) is_interrupted: bool,
    /// With a scenario: how far the longest run has come in it.
    virtual_micros: Option<u64>,
    faults: BTreeMap<String, u64>,
    failures: Vec<Failure>,
}

impl Report {
    pub(super) fn new(arguments: &Dynamodb) -> Self {
        let virtual_micros = arguments.scenario.as_ref().map(|_| 0);
        Self { virtual_micros, expects_faults: !arguments.faults.is_none(), ..Self::default() }
    }

    pub(super) fn add(&mut self, result: SeedResult, virtual_micros: u64) {
        self.seeds += 1;
        self.requests += result.requests;
        self.withstood += result.withstood;
        self.has_idle_run |= result.requests == 0 && result.failures.is_empty();
        self.virtual_micros = self.virtual_micros.map(|longest| longest.max(virtual_micros));
        for (kind, count) in result.faults {
            *self.faults.entry(kind).or_default() += count;
        }
        self.failures.extend(result.failures);
    }

    pub(super) fn verdict(&self) -> Verdict {
        if !self.failures.is_empty() {
            Verdict::Fails
        } else if !self.has_idle_run && (self.is_interrupted || self.seeds == 0) {
            Verdict::Undecided
        } else if self.has_idle_run || (self.expects_faults && self.faults.is_empty() && self.withstood == 0) {
            Verdict::Vacuous
        } else {
            Verdict::Holds
        }
    }

    pub(super) fn text(&self) -> String {
        let mut lines = vec![format!(
            "seeds: {}, requests: {}, faults: {}",
            self.seeds,
            self.requests,
            self.faults.values().sum::<u64>()
        )];
        lines.extend(self.faults.iter().map(|(kind, count)| format!("  {kind:<15}{count:>6}")));
        if self.withstood > 0 {
            lines.push(format!("stale reads that ConsistentRead prevented: {}", self.withstood));
        }
        let reach = |micros| format!("The longest run met the scenario's faults up to {:.1} s.", micros as f64 / 1e6);
        lines.extend(self.virtual_micros.map(reach));
        if self.has_idle_run {
            lines.push("The command sent no request. Does its client read AWS_ENDPOINT_URL_DYNAMODB?".to_string());
        } else if self.verdict() == Verdict::Vacuous {
            lines.push("No fault struck. Try more seeds, or other --faults.".to_string());
        }
        if self.is_interrupted {
            lines.push("Interrupted: the remaining seeds were not tried.".to_string());
        }
        let mut failing: Vec<_> = self.failures.iter().map(|failure| failure.seed.to_string()).collect();
        failing.dedup();
        lines.push(match self.verdict() {
            Verdict::Fails => format!("FAILS for seeds: {}", failing.join(" ")),
            verdict => verdict.word().to_uppercase(),
        });
        lines.join("\n")
    }

    pub(super) fn json(&self) -> String {
        json!({
            "verdict": self.verdict(),
            "interrupted": self.is_interrupted,
            "seeds": self.seeds,
            "requests": self.requests,
            "virtual_micros": self.virtual_micros,
            "faults": self.faults,
            "withstood": self.withstood,
            "failures": self.failures,
        })
        .to_string()
    }
}
