//! The report of a campaign: summarises `results.jsonl`, one line per run, by failure cause and coverage.
//!
//! ```text
//!   {"scenario":"scenarios/standard.yaml","seed":7,"verdict":"fails","signature":"lost_writes","cpu_micros":21000,...}
//!     └─ read ─▶ [ResultLine] ─ figures ─▶ causes, scenarios, growth, speed ─▶ page, markdown, two charts
//! ```
//!
//! The reader tolerates missing and unknown fields, which other builds may write. It rejects a line that is not a JSON object, except for
//! a partial last line left by an interrupted campaign.

mod charts;
mod figures;
mod markdown;
mod matrix;
mod page;
mod probes;
mod tally;

use std::io::{self, BufRead, Read};

use serde::{Deserialize, Serialize};
use serde_json::Value;

pub use charts::{coverage_svg, speed_svg};
pub use markdown::campaign_markdown;
pub(crate) use markdown::markdown_with;
pub use matrix::OverlapMatrix;
pub use page::campaign_page;
pub(crate) use page::page_with;
pub use probes::ProbeTable;
pub use tally::Tally;

/// Maximum length of a result line.
const LINE_BYTES_MOST: u64 = 1 << 20;

/// One run of a campaign. Missing fields are empty or 0.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ResultLine {
    /// The scenario's file, or its name.
    pub scenario: String,
    /// The seed.
    pub seed: u64,
    /// `holds`, `fails`, `vacuous`, `undecided`, or whatever else the campaign calls it.
    pub verdict: String,
    /// The trace hash.
    pub trace: String,
    /// Groups failures that have the same cause.
    pub signature: String,
    /// The expectations that were not met.
    pub unmet: Vec<String>,
    /// Wall time.
    pub wall_micros: u64,
    /// Processor time.
    pub cpu_micros: u64,
    /// Abstract states reached by the campaign so far: from the line itself, or accumulated from `new_states`.
    pub coverage: u64,
}

impl ResultLine {
    /// Whether the run passed. A generated run passes even if it is vacuous; it then has no signature.
    pub fn holds(&self) -> bool {
        self.verdict == "holds" || (self.verdict == "vacuous" && self.signature.is_empty())
    }

    /// Parses a line, accepting the field names of any build.
    fn of(value: &Value) -> Option<Self> {
        let fields = value.as_object()?;
        let get = |names: &[&str]| names.iter().find_map(|name| fields.get(*name).filter(|value| !value.is_null()));
        let text = |names: &[&str]| get(names).map(words).unwrap_or_default();
        let number = |names: &[&str]| {
            get(names).and_then(|value| value.as_u64().or_else(|| Some(value.as_array()?.len() as u64))).unwrap_or(0)
        };
        let unmet = match get(&["unmet", "expectations", "not_held", "expectations_not_held", "why"]) {
            Some(Value::Array(items)) => items.iter().map(words).collect(),
            Some(other) => vec![words(other)],
            None => Vec::new(),
        };
        Some(Self {
            scenario: text(&["scenario", "file", "name"]),
            seed: number(&["seed"]),
            verdict: text(&["verdict"]),
            trace: text(&["trace"]),
            signature: text(&["signature"]),
            unmet,
            wall_micros: number(&["wall_micros"]),
            cpu_micros: number(&["cpu_micros"]),
            coverage: number(&["coverage", "coverage_count", "states", "coverage_states"]),
        })
    }
}

/// Formats a JSON value: strings unquoted, arrays joined, objects by their `name` if they have one.
fn words(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Array(items) => items.iter().map(words).collect::<Vec<_>>().join("; "),
        Value::Object(fields) => fields.get("name").map_or_else(|| value.to_string(), words),
        other => other.to_string(),
    }
}

/// The results of a campaign.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CampaignFacts {
    /// The input's name, as the user gave it.
    pub source: String,
    /// The runs, in file order.
    pub runs: Vec<ResultLine>,
    /// Whether the last line was cut short and left out.
    pub torn: bool,
}

impl CampaignFacts {
    /// The CPU time of all runs.
    pub fn cpu_micros(&self) -> u64 {
        self.runs.iter().map(figures::cost).fold(0, u64::saturating_add)
    }
}

/// An error in reading a campaign's results.
#[derive(Debug, thiserror::Error)]
pub enum ResultsError {
    /// The file could not be read.
    #[error("line {line}: {source}")]
    Io {
        /// The line, counted from 1.
        line: u64,
        /// The cause.
        source: io::Error,
    },
    /// The line is not a JSON object.
    #[error("line {line} is not a run result ({reason}); expected a results.jsonl from `storm fuzz --out DIR`")]
    Line {
        /// The line, counted from 1.
        line: u64,
        /// What is wrong with it.
        reason: String,
    },
}

/// Reads a campaign's results. `source` is the input's name on the page.
pub fn read_results(source: &str, mut reader: impl BufRead) -> Result<CampaignFacts, ResultsError> {
    let mut facts = CampaignFacts { source: source.to_string(), ..CampaignFacts::default() };
    let (mut bytes, mut line, mut reached) = (Vec::new(), 0, 0_u64);
    loop {
        line += 1;
        bytes.clear();
        // Bounds memory use: an overlong line is truncated and then fails to parse.
        let read = reader.by_ref().take(LINE_BYTES_MOST).read_until(b'\n', &mut bytes);
        if read.map_err(|source| ResultsError::Io { line, source })? == 0 {
            return Ok(facts);
        }
        let is_whole = bytes.last() == Some(&b'\n');
        let text = bytes.trim_ascii();
        if text.is_empty() {
            continue;
        }
        let parsed = serde_json::from_slice::<Value>(text);
        match parsed.as_ref().ok().and_then(ResultLine::of) {
            Some(mut run) => {
                let new_states =
                    parsed.ok().and_then(|value| value.get("new_states").and_then(Value::as_array).map(Vec::len));
                reached = run.coverage.max((new_states.unwrap_or(0) as u64).saturating_add(reached));
                run.coverage = reached;
                facts.runs.push(run);
            }
            None if !is_whole && (bytes.len() as u64) < LINE_BYTES_MOST && !facts.runs.is_empty() => facts.torn = true,
            None => {
                let reason = parsed.err().map_or("not an object".to_string(), |error| error.to_string());
                return Err(ResultsError::Line { line, reason });
            }
        }
    }
}

/// What only some campaigns record.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Extras {
    /// Faults against features.
    pub matrix: Option<OverlapMatrix>,
    /// The probes that were hit.
    pub probes: Option<ProbeTable>,
    /// The replies compared, and the errors excused.
    pub tally: Tally,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<CampaignFacts, ResultsError> {
        read_results("results.jsonl", text.as_bytes())
    }

    #[test]
    fn the_counters_of_all_runs_are_summed_in_every_format() {
        let counters = [("replies compared", 900), ("excused: no quorum", 617), ("kills", 1)];
        let counters = counters.map(|(name, value)| crate::facts::CounterFact { name: name.to_string(), value });
        let line = serde_json::to_string(&Tally::of(&counters)).unwrap();
        let text = format!("{line}\n{line}\n{{\"cpu_micros\":3000000}}\n");
        let facts = read(&text).unwrap();
        let extras = Extras { tally: Tally::read(text.as_bytes()).unwrap(), ..Extras::default() };
        let lines = extras.tally.lines(facts.cpu_micros());
        assert_eq!(lines, ["1,800 replies compared, 600 per CPU second", "1,234 x excused: no quorum"]);
        for page in [page_with(&facts, &extras).unwrap(), markdown_with(&facts, &extras)] {
            assert!([&lines[0], "no quorum", "1,234"].iter().all(|part| page.contains(part)), "{page}");
        }
    }

    #[test]
    fn fields_may_be_missing_or_more_and_still_a_line_is_read() {
        let text = "{\"seed\":3,\"verdict\":\"holds\",\"new\":{}}\n\n{\"file\":\"a.yaml\",\"verdict\":\"fails\",\
                    \"signature\":[\"lost_writes\",\"converged\"],\"unmet\":[{\"name\":\"x\"},\"y\"],\"coverage\":null}\n";
        let runs = read(text).expect("two runs").runs;
        assert_eq!((runs.len(), runs[0].seed, runs[0].holds()), (2, 3, true));
        assert_eq!((runs[1].scenario.as_str(), runs[1].signature.as_str()), ("a.yaml", "lost_writes; converged"));
        assert_eq!(runs[1].unmet, ["x", "y"]);
    }

    #[test]
    fn new_states_of_each_run_add_up_to_what_was_reached() {
        let text = "{\"new_states\":[1,2,3,4,5]}\n{\"seed\":1}\n{\"new_states\":[6,7]}\n";
        assert_eq!(read(text).expect("three runs").runs.iter().map(|run| run.coverage).collect::<Vec<_>>(), [5, 5, 7]);
    }

    #[test]
    fn a_line_that_is_no_run_is_refused_with_its_number() {
        let error = read("{\"seed\":1}\nrubbish\n{\"seed\":2}\n").expect_err("line 2").to_string();
        assert!(error.starts_with("line 2 ") && error.contains("results.jsonl"), "{error}");
        assert!(read("[1]\n").is_err() && read("rubbish").is_err());
    }

    #[test]
    fn a_truncated_last_line_is_skipped_and_reported() {
        let facts = read("{\"seed\":1}\n{\"seed\":2,\"verd").expect("one run");
        assert_eq!((facts.runs.len(), facts.torn), (1, true));
    }

    #[test]
    fn a_line_without_an_end_is_refused_in_bounded_memory() {
        let endless = io::repeat(b'x').take(100 << 20);
        let error = read_results("x", io::BufReader::new(endless)).expect_err("no line");
        assert!(matches!(error, ResultsError::Line { line: 1, .. }), "{error}");
    }
}
