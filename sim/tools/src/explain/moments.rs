//! Finds the moment from which a failure was inevitable. The idea is that of Antithesis's probability analysis.
//!
//! ```text
//!   the run up to moment t ─▶ other latencies, losses and orders; each later fault may not happen ─▶ does it still fail?
//!   share that fails   ▁▁▁▁▂▂▂▂▇▇▇▇██     evenly spaced moments first, then more within the steepest rise
//! ```

use std::collections::BTreeMap;

use reports::facts::ExpectationFact;

use super::{Effort, same_failure};
use crate::run::{Branch, Study};
use crate::scenario::Scenario;

/// The first moments, in eighths of the run. From coarse to fine, so that any prefix covers all of it.
const EIGHTHS: [u64; 9] = [0, 8, 4, 2, 6, 1, 3, 5, 7];

/// Each further moment halves the steepest rise.
const MOMENTS: usize = 17;

/// For moments up to `last_micros`, how many replays fail the check `unmet`.
pub(super) fn replay(
    scenario: &Scenario,
    unmet: &ExpectationFact,
    last_micros: u64,
    effort: &Effort,
    progress: &dyn Fn(String),
) -> BTreeMap<u64, u64> {
    let mut failing = BTreeMap::new();
    for turn in (0..MOMENTS).take_while(|_| effort.branches > 0 && !effort.is_spent()) {
        let even = EIGHTHS.get(turn).map(|eighths| last_micros * eighths / 8);
        let Some(at_micros) = even.or_else(|| middle_of_steepest_rise(&failing)) else { break };
        progress(format!("replaying from moment {} of {MOMENTS}", turn + 1));
        let run = |number| {
            let study = Study { branch: Some(Branch { at_micros, number }), ..Study::default() };
            same_failure(scenario.study(scenario.seed, study).run.facts, unmet)
        };
        failing.entry(at_micros).or_insert_with(|| effort.run_all(effort.branches, run).len() as u64);
    }
    failing
}

fn middle_of_steepest_rise(failing: &BTreeMap<u64, u64>) -> Option<u64> {
    let pairs = failing.iter().zip(failing.iter().skip(1));
    let rises = pairs.filter(|((from, before), (until, after))| *until - *from > 1 && after > before);
    let ((from, _), (until, _)) = rises.max_by_key(|((_, before), (_, after))| *after - *before)?;
    Some(from.midpoint(*until))
}
