//! What `storm dynamodb` prints: each fault beside the request that it hit, a command that replays a failure, and a summary.
//! Requests and output come from the application, so their control characters are escaped.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use reports::facts::Verdict;
use serde_json::{Value as Json, json};
use stormglass_sim_dynamodb::{Exchange, Fault};
use stormglass_syscalls::supervise::printable;

use super::Dynamodb;
use super::shrink::{Shrinking, Shrunk};
use super::trial::Trial;

const REQUEST_BYTES_KEPT: usize = 1_000;
const COLUMNS: usize = 76;
const REQUEST_LINES_SHOWN: usize = 3;
const FAULTS_SHOWN: usize = 20;

/// A fault that has changed an answer.
#[derive(Debug)]
pub(super) struct Hit {
    pub(super) fault: Fault,
    pub(super) request_number: u64,
    /// The start of the body.
    pub(super) request: String,
}

pub(super) fn hits(exchange: &Exchange) -> impl Iterator<Item = Hit> + use<> {
    let request =
        String::from_utf8_lossy(&exchange.request[..exchange.request.len().min(REQUEST_BYTES_KEPT)]).into_owned();
    let request_number = exchange.number;
    exchange.faults.clone().into_iter().map(move |fault| Hit { fault, request_number, request: request.clone() })
}

impl Hit {
    pub(super) fn line(&self, json: bool) -> String {
        if json {
            return self.json().to_string();
        }
        let mut text = format!("  {}\n    request {} {}", self.fault, self.request_number, self.fault.kind.effect());
        let request: Vec<char> = printable(&self.request).chars().collect();
        for line in request.chunks(COLUMNS - 4).take(REQUEST_LINES_SHOWN) {
            write!(text, "\n    {}", String::from_iter(line)).expect("strings grow");
        }
        text + if request.len() > (COLUMNS - 4) * REQUEST_LINES_SHOWN { "..." } else { "" }
    }

    fn json(&self) -> Json {
        json!({
            "fault": self.fault.to_string(),
            "kind": self.fault.kind.name(),
            "operation": self.fault.operation,
            "request_number": self.request_number,
            "request": self.request,
        })
    }
}

/// A failing seed.
pub(super) struct Failure {
    seed: u64,
    outcome: String,
    output: String,
    pub(super) faults: Vec<Hit>,
    shrunk_from: usize,
    shrinking: Shrinking,
    replay: Option<String>,
}

impl Failure {
    pub(super) fn new(arguments: &Dynamodb, seed: u64, Shrunk { trial, from, shrinking }: Shrunk) -> Self {
        let names = Vec::from_iter(trial.hits.iter().map(|hit| hit.fault.to_string()));
        let mut words = vec!["storm".to_string(), "dynamodb".to_string()];
        words.extend(arguments.scenario.iter().map(|path| path.to_string_lossy().into_owned()));
        words.extend(arguments.port.map(|port| format!("--port={port}")));
        let faults = if names.is_empty() { "none".to_string() } else { names.join(",") };
        words.extend(["--seed".into(), seed.to_string(), "--faults".into(), faults, "--".into()]);
        words.extend(arguments.command.iter().map(|word| word.to_string_lossy().into_owned()));
        let replay = arguments.seeds.map(|_| Vec::from_iter(words.iter().map(|word| for_shell(word))).join(" "));
        let outcome = trial.failure.unwrap_or_default();
        Self { seed, outcome, output: trial.output, faults: trial.hits, shrunk_from: from, shrinking, replay }
    }

    pub(super) fn text(&self) -> String {
        let (count, from) = (self.faults.len(), self.shrunk_from);
        let faults = match self.shrinking {
            _ if count == 0 => "It fails without any injected fault.".to_string(),
            Shrinking::NotTried => "Its faults:".to_string(),
            Shrinking::Minimal => format!("It needs {count} of the seed's {from} faults:"),
            Shrinking::OutOfTime => format!("--shrink-time ran out at {count} of the seed's {from} faults:"),
            Shrinking::NotRepeatable => {
                "It passed with the same faults again, so its requests vary between runs:".to_string()
            }
        };
        let mut lines = vec![format!("seed {}: the command {}", self.seed, self.outcome)];
        lines.extend(self.output.lines().map(|line| format!("  | {}", printable(line))));
        lines.push(faults);
        lines.extend(self.faults.iter().take(FAULTS_SHOWN).map(|hit| hit.line(false)));
        lines
            .extend((count > FAULTS_SHOWN).then(|| format!("  and {} more, which --json lists", count - FAULTS_SHOWN)));
        lines.extend(self.replay.iter().map(|replay| format!("Replay: {replay}")));
        lines.join("\n") + "\n"
    }

    fn json(&self) -> Json {
        json!({
            "seed": self.seed,
            "outcome": self.outcome,
            "output": self.output,
            "faults": Vec::from_iter(self.faults.iter().map(Hit::json)),
            "shrunk_from": self.shrunk_from,
            "shrinking": self.shrinking,
            "replay": self.replay,
        })
    }
}

fn for_shell(word: &str) -> String {
    let is_plain = !word.is_empty() && word.chars().all(|it| it.is_ascii_alphanumeric() || "-_./,@=:+".contains(it));
    if is_plain { word.to_string() } else { format!("'{}'", word.replace('\'', r"'\''")) }
}

/// All runs, without those of shrinking.
#[derive(Default)]
pub(super) struct Report {
    seeds: u64,
    requests: u64,
    has_idle_run: bool,
    pub(super) is_interrupted: bool,
    /// With a scenario: how far the longest run has come in it.
    virtual_micros: Option<u64>,
    faults: BTreeMap<&'static str, u64>,
    pub(super) failures: Vec<Failure>,
}

impl Report {
    pub(super) fn new(has_scenario: bool) -> Self {
        Self { virtual_micros: has_scenario.then_some(0), ..Self::default() }
    }

    pub(super) fn count(&mut self, trial: &Trial) {
        self.seeds += 1;
        self.requests += trial.requests;
        self.has_idle_run |= trial.requests == 0 && !trial.has_failed();
        self.virtual_micros = self.virtual_micros.map(|longest| longest.max(trial.virtual_micros));
        for hit in &trial.hits {
            *self.faults.entry(hit.fault.kind.name()).or_default() += 1;
        }
    }

    pub(super) fn verdict(&self) -> Verdict {
        match (self.failures.is_empty(), self.has_idle_run) {
            (false, _) => Verdict::Fails,
            (true, true) => Verdict::Vacuous,
            (true, false) if self.is_interrupted => Verdict::Undecided,
            (true, false) => Verdict::Holds,
        }
    }

    pub(super) fn text(&self) -> String {
        let mut lines = vec![format!(
            "seeds: {}, requests: {}, faults: {}",
            self.seeds,
            self.requests,
            self.faults.values().sum::<u64>()
        )];
        lines.extend(self.faults.iter().map(|(kind, count)| format!("  {kind:<14}{count:>7}")));
        let reach = |micros| format!("The longest run met the scenario's faults up to {:.1} s.", micros as f64 / 1e6);
        lines.extend(self.virtual_micros.map(reach));
        if self.has_idle_run {
            lines.push("The command sent no request. Does its client read AWS_ENDPOINT_URL_DYNAMODB?".to_string());
        }
        if self.is_interrupted {
            lines.push("Interrupted: the remaining seeds were not tried.".to_string());
        }
        let failing = Vec::from_iter(self.failures.iter().map(|failure| failure.seed.to_string()));
        lines.push(match self.verdict() {
            Verdict::Fails => format!("FAILS for seeds: {}", failing.join(" ")),
            verdict => verdict.word().to_uppercase(),
        });
        lines.join("\n")
    }

    pub(super) fn json(&self) -> String {
        let failures = Vec::from_iter(self.failures.iter().map(Failure::json));
        json!({
            "verdict": self.verdict(),
            "interrupted": self.is_interrupted,
            "seeds": self.seeds,
            "requests": self.requests,
            "virtual_micros": self.virtual_micros,
            "faults": self.faults,
            "failures": failures,
        })
        .to_string()
    }
}
