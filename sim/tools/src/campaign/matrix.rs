//! The matrix of faults against features: in how many runs of a campaign each pair was active at the same time.
//!
//! ```text
//!   run ─▶ one reserved abstract state for each pair ─▶ "overlaps":{"crash":["move","repair"]} in results.jsonl ─▶ the report
//! ```
//!
//! As states, the pairs also guide `--grow` towards those that no run has reached.

use std::collections::BTreeMap;
use std::io::{self, BufRead};

use reports::campaign::OverlapMatrix;
use serde::Deserialize;

use crate::fault;
use crate::run::{CLONE, Feature, Overlaps, SWAP};
use crate::swarm;

/// States from here on stand for pairs.
pub(super) const FIRST_STATE: u32 = u32::MAX - 0xffff;

/// The features that overlapped each fault, by name.
pub(super) type Named = BTreeMap<&'static str, Vec<&'static str>>;

fn faults() -> impl Iterator<Item = &'static str> {
    fault::all().map(|declared| declared.key).chain([CLONE, SWAP])
}

pub(super) fn states(overlaps: &Overlaps) -> impl Iterator<Item = u32> {
    overlaps.iter().map(|(key, feature)| {
        let row = faults().position(|known| known == *key).expect("every fault is declared");
        FIRST_STATE + ((row as u32) << 8 | *feature as u32)
    })
}

pub(super) fn named(states: &[u32]) -> Named {
    let mut named = Named::new();
    for pair in states.iter().filter_map(|state| state.checked_sub(FIRST_STATE)) {
        if let (Some(fault), Some((feature, _))) =
            (faults().nth(pair as usize >> 8), Feature::ALL.get(pair as usize & 0xff))
        {
            named.entry(fault).or_default().push(feature);
        }
    }
    named
}

/// Counts the overlaps in a campaign's `results.jsonl`; `None` if it has none. Lines that are not results are skipped.
pub fn read_matrix(results: impl BufRead) -> io::Result<Option<OverlapMatrix>> {
    #[derive(Deserialize)]
    struct Line {
        overlaps: BTreeMap<String, Vec<String>>,
    }
    let mut counts = BTreeMap::<(String, String), u64>::new();
    for line in results.split(b'\n') {
        for (fault, features) in serde_json::from_slice(&line?).map(|line: Line| line.overlaps).unwrap_or_default() {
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
    fn pairs_survive_their_encoding_and_are_counted_once_a_run() {
        let overlaps =
            Overlaps::from([("crash", Feature::Move), ("crash", Feature::Compaction), (SWAP, Feature::Cells)]);
        let named = named(&states(&overlaps).chain([7]).collect::<Vec<_>>());
        assert_eq!(named, Named::from([("crash", vec!["move", "compaction"]), (SWAP, vec!["cells"])]));
        let line = serde_json::json!({ "seed": 1, "overlaps": named }).to_string();
        let matrix =
            read_matrix(format!("{line}\n{{}}\n{line}\n{{\"over").as_bytes()).expect("readable").expect("overlaps");
        assert_eq!((matrix.runs("crash", "move"), matrix.runs("crash", "cells")), (2, 0));
        assert!(read_matrix(&b"{}\n"[..]).expect("readable").is_none());
    }
}
