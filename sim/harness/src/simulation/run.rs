//! The results of one run, as its process sends them and as a user reads them.
//!
//! Only a detailed run has what its page needs. A user gets no other.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{Hash as _, Hasher as _};
use std::path::Path;
use std::{fs, io};

use reports::RunDetail;
use reports::facts::{FaultFact, RunFacts, Verdict};
use reports::load::LoadFacts;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use stormglass_world::NodeId;

use super::execute::Executed;
use super::{command_line, report, uncovered};
use crate::host::ViolationKind;
use crate::scenario::Scenario;

/// The most notes in the text report.
const NOTES_SHOWN_MAX: usize = 12;

#[derive(Serialize, Deserialize)]
pub(super) struct RunData {
    pub(super) facts: RunFacts,
    signature: Option<String>,
    /// A hash of the operations and their outcomes.
    pub(super) digest: u64,
    pub(super) operations: usize,
    pub(super) events: u64,
    pub(super) cpu_micros: u64,
    pub(super) has_hung: bool,
    /// With the position of each in the scenario.
    pub(super) faults: Vec<(usize, FaultFact)>,
    pub(super) probes: BTreeMap<String, BTreeMap<NodeId, Vec<u64>>>,
    pub(super) actions: BTreeMap<String, bool>,
    pub(super) requests: BTreeMap<String, bool>,
    pub(super) uncovered: BTreeSet<String>,
    pub(super) event_texts: Vec<String>,
    details: Details,
}

#[derive(Default, Serialize, Deserialize)]
struct Details {
    notes: Vec<String>,
    timeline: RunDetail,
    load: LoadFacts,
    history: String,
}

impl RunData {
    pub(super) fn new(
        scenario: &Scenario,
        facts: RunFacts,
        signature: Option<String>,
        executed: &Executed,
        is_detailed: bool,
    ) -> Self {
        let Executed { record, sealed, violation } = executed;
        let mut hasher = xxhash_rust::xxh3::Xxh3Default::new();
        record.calls.hash(&mut hasher);
        let details = is_detailed.then(|| Details {
            notes: notes(scenario, &facts, executed),
            timeline: report::detail(scenario, &facts, executed),
            load: record.load.facts(),
            history: record.history(),
        });
        let kind = violation.as_ref().map(|violation| &violation.kind);
        Self {
            facts,
            signature,
            digest: hasher.finish(),
            operations: record.calls.len(),
            events: sealed.events,
            cpu_micros: sealed.cpu_micros,
            has_hung: matches!(kind, Some(ViolationKind::Deadlock | ViolationKind::EndlessLoop)),
            faults: record.faults.clone(),
            probes: record.probes.iter().map(|(probe, hits)| (probe.to_string(), hits.clone())).collect(),
            actions: record.actions.clone(),
            requests: record.requests(),
            uncovered: BTreeSet::new(),
            event_texts: Vec::new(),
            details: details.unwrap_or_default(),
        }
    }
}

fn notes(scenario: &Scenario, facts: &RunFacts, Executed { record, violation, .. }: &Executed) -> Vec<String> {
    let mut notes = Vec::new();
    if violation.is_none() {
        let has_started = |place: &usize| record.faults.iter().any(|(started, _)| started == place);
        let unused = (0..scenario.faults.len()).filter(|place| !has_started(place));
        notes.extend(unused.map(|place| format!("faults[{place}] never started")));
    }
    let end_micros = facts.anomalies.first().map_or(u64::MAX, |anomaly| anomaly.at_micros);
    let timed = record.notes.iter().filter(|(micros, _)| *micros <= end_micros);
    notes.extend(timed.map(|(micros, text)| format!("{:.3} s: {text}", *micros as f64 / 1e6)));
    notes
}

/// One run of a scenario.
pub struct Run {
    pub(super) scenario: Scenario,
    pub(super) data: RunData,
}

impl Run {
    /// What was run.
    pub fn scenario(&self) -> &Scenario {
        &self.scenario
    }

    /// Its verdict.
    pub fn verdict(&self) -> Verdict {
        self.data.facts.verdict
    }

    /// Its results: expectations, faults, anomalies and counters.
    pub fn facts(&self) -> &RunFacts {
        &self.data.facts
    }

    /// The report for a terminal.
    pub fn text(&self) -> String {
        let uncovered =
            if self.verdict() == Verdict::Fails { String::new() } else { uncovered::text(self.uncovered()) };
        reports::text(&self.data.facts, reports::Style::default()) + &self.last_notes(NOTES_SHOWN_MAX) + &uncovered
    }

    /// Sentences that may explain the result. The faults that never started come first. What power losses undid, and failed actions and
    /// shutdowns, follow in order of time, up to the first anomaly.
    pub fn notes(&self) -> Vec<String> {
        self.data.details.notes.clone()
    }

    /// What its verdict says nothing about.
    pub fn uncovered(&self) -> &BTreeSet<String> {
        &self.data.uncovered
    }

    pub(super) fn last_notes(&self, count: usize) -> String {
        let notes = self.notes();
        let last = notes[notes.len().saturating_sub(count)..].iter();
        last.map(|note| reports::wrapped(&format!("note:     {note}")) + "\n").collect()
    }

    pub(super) fn json(&self) -> Value {
        let mut json = json!(self.data.facts);
        json["notes"] = json!(self.notes());
        json["uncovered"] = json!(self.uncovered());
        json
    }

    /// Writes `report.html`, `report.json`, `history.jsonl` and `scenario.yaml` to a directory, which is created if need be.
    pub fn save(&self, directory: &Path) -> io::Result<()> {
        let Details { timeline, load, history, .. } = &self.data.details;
        let replay = command_line::replay_command(Some(&directory.join("scenario.yaml")));
        let page =
            reports::run_page_with_load(&self.data.facts, timeline, Some(&replay), load).map_err(io::Error::other)?;
        fs::create_dir_all(directory)?;
        fs::write(directory.join("report.html"), page)?;
        fs::write(directory.join("report.json"), serde_json::to_string_pretty(&self.json())? + "\n")?;
        fs::write(directory.join("history.jsonl"), history)?;
        fs::write(directory.join("scenario.yaml"), self.scenario.to_yaml())
    }

    /// The signature and the sentence of its first anomaly.
    pub(super) fn failure(&self) -> Option<(String, String)> {
        self.data.signature.clone().zip(self.data.facts.anomalies.first().map(|anomaly| anomaly.sentence.clone()))
    }
}
