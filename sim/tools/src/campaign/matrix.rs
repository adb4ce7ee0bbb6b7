//! The matrix of faults against features: in how many runs of a campaign each pair was active at the same time.
//!
//! ```text
//!   run ─▶ "overlaps":{"crash":["move","repair"]} in results.jsonl ─▶ the report
//! ```
//!
//! Each pair is also an abstract state, which guides `--grow` towards those that no run has reached.

use std::collections::BTreeMap;
use std::io::{self, BufRead};

use reports::campaign::OverlapMatrix;
use serde::{Deserialize, Serialize};

use crate::fault;
use crate::run::{CLONE, Feature, Overlaps, SWAP};
use crate::swarm;

/// States from here on stand for pairs.
pub(super) const FIRST_STATE: u32 = u32::MAX - 0xffff;

/// What a scenario's line of `results.jsonl` adds.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Details {
    /// The features that overlapped each fault, by name.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    overlaps: BTreeMap<String, Vec<String>>,
}

impl Details {
    pub(super) fn of(overlaps: &Overlaps) -> Self {
        let mut details = Self::default();
        for (fault, feature) in overlaps {
            details.overlaps.entry(fault.to_string()).or_default().push(Feature::ALL[*feature as usize].0.to_string());
        }
        details
    }
}

pub(super) fn faults() -> impl Iterator<Item = &'static str> {
    fault::all().map(|declared| declared.key).chain([CLONE, SWAP])
}

pub(super) fn states(overlaps: &Overlaps) -> impl Iterator<Item = u32> {
    overlaps.iter().map(|(key, feature)| {
        let row = faults().position(|known| known == *key).expect("every fault is declared");
        FIRST_STATE + ((row as u32) << 8 | *feature as u32)
    })
}

/// Counts the overlaps in a campaign's `results.jsonl`; `None` if it has none. Lines that are not results are skipped.
pub fn read_matrix(results: impl BufRead) -> io::Result<Option<OverlapMatrix>> {
    let mut counts = BTreeMap::<(String, String), u64>::new();
    for line in results.split(b'\n') {
        for (fault, features) in serde_json::from_slice(&line?).map(|line: Details| line.overlaps).unwrap_or_default() {
            features.into_iter().for_each(|feature| *counts.entry((fault.clone(), feature)).or_default() += 1);
        }
    }
    let mut matrix = OverlapMatrix::new(Feature::ALL.iter().map(|(name, _)| *name).collect());
    for fault in faults() {
        let cell = |(name, feature): &(&str, Feature)| {
            let runs = counts.get(&(fault.to_string(), name.to_string())).copied().unwrap_or(0);
            (runs, swarm::why_never(fault, *feature))
        };
        matrix.push(fault, Feature::ALL.iter().map(cell).collect());
    }
    Ok((!counts.is_empty()).then_some(matrix))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pairs_have_states_of_their_own_and_are_counted_once_a_run() {
        let overlaps =
            Overlaps::from([("crash", Feature::Move), ("crash", Feature::Compaction), (SWAP, Feature::Cells)]);
        let states: std::collections::BTreeSet<u32> = states(&overlaps).collect();
        assert!(states.len() == overlaps.len() && states.iter().all(|state| *state >= FIRST_STATE), "{states:?}");
        let line = serde_json::to_string(&Details::of(&overlaps)).expect("serializes");
        assert!(line.contains(r#""crash":["move","compaction"]"#), "{line}");
        let matrix =
            read_matrix(format!("{line}\n{{}}\n{line}\n{{\"over").as_bytes()).expect("readable").expect("overlaps");
        assert_eq!((matrix.runs("crash", "move"), matrix.runs("crash", "cells")), (2, 0));
        assert!(read_matrix(&b"{}\n"[..]).expect("readable").is_none());
    }
}
