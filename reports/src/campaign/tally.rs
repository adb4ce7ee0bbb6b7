//! What a campaign judged: the replies that it compared with a model, and the errors that it excused, by reason.
//! Each line of `results.jsonl` has the fields of its own runs.

use std::collections::BTreeMap;
use std::io::{self, BufRead};

use serde::{Deserialize, Serialize};

use crate::facts::CounterFact;
use crate::numbers::{count, share};
use crate::tables::{Column, Rows};

/// Sums over runs.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Tally {
    /// Replies compared with a model.
    pub replies_compared: u64,
    /// How many errors each reason excused.
    pub excused: BTreeMap<String, u64>,
    /// CPU time of the aimed replays.
    pub replay_cpu_micros: u64,
}

impl Tally {
    /// Takes the counters `replies compared` and `excused: REASON` of a run.
    pub fn of(counters: &[CounterFact]) -> Self {
        let mut tally = Self::default();
        for CounterFact { name, value } in counters {
            if name == "replies compared" {
                tally.replies_compared += value;
            } else if let Some(reason) = name.strip_prefix("excused: ") {
                *tally.excused.entry(reason.to_string()).or_default() += value;
            }
        }
        tally
    }

    /// Sums `results.jsonl`. Lines that are not results are skipped.
    pub fn read(results: impl BufRead) -> io::Result<Self> {
        let mut tally = Self::default();
        for line in results.split(b'\n') {
            tally.add(serde_json::from_slice(&line?).unwrap_or_default());
        }
        Ok(tally)
    }

    /// Adds other runs.
    pub fn add(&mut self, other: Self) {
        self.replies_compared = self.replies_compared.saturating_add(other.replies_compared);
        self.replay_cpu_micros = self.replay_cpu_micros.saturating_add(other.replay_cpu_micros);
        for (reason, uses) in other.excused {
            let sum = self.excused.entry(reason).or_default();
            *sum = sum.saturating_add(uses);
        }
    }

    /// Replies compared for each second of `cpu_micros`.
    pub fn rate(&self, cpu_micros: u64) -> u64 {
        self.replies_compared.saturating_mul(1_000_000).checked_div(cpu_micros).unwrap_or(0)
    }

    /// Its lines for a terminal; none if nothing was counted.
    pub fn lines(&self, cpu_micros: u64) -> Vec<String> {
        let excused = self.excused.iter().map(|(reason, uses)| format!("{} x excused: {reason}", count(*uses)));
        self.notes(cpu_micros).into_iter().chain(excused).map(|line| crate::text::wrapped(&line)).collect()
    }

    pub(super) fn notes(&self, cpu_micros: u64) -> Vec<String> {
        let mut notes = Vec::new();
        if self.replay_cpu_micros > 0 {
            notes.push(format!("{} of the CPU time in aimed replays", share(self.replay_cpu_micros, cpu_micros)));
        }
        if self.replies_compared > 0 {
            let rate = count(self.rate(cpu_micros));
            notes.push(format!("{} replies compared, {rate} per CPU second", count(self.replies_compared)));
        }
        notes
    }

    pub(super) fn rows(&self) -> Rows {
        let mut rows = Rows::new(vec![Column::Words("reason"), Column::Number("errors excused")]);
        self.excused.iter().for_each(|(reason, uses)| rows.push(vec![reason.clone(), count(*uses)]));
        rows
    }
}
