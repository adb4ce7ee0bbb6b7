//! Explains a failing run: what led to the first violation, and from which moment on the failure was inevitable.
//!
//! ```text
//!   the run up to moment t ─▶ other latencies, losses and orders; each later fault may not happen ─▶ does it still fail?
//!   share that fails   ▁▁▁▁▂▂▂▂▇▇▇▇██     evenly spaced moments first, then more within the steepest rise
//! ```
//!
//! The idea is that of Antithesis's probability analysis.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use cluster::world::Peer;
use reports::explanation::{Explanation, StepKind};
use reports::facts::{Held, Verdict};

use crate::run::{Branch, Studied, Study};
use crate::scenario::Scenario;
use crate::world::{Deed, Step};

/// How many steps before the violation are shown.
const STEPS_SHOWN: usize = 40;

/// The intervals between the first moments, and how often the steepest one is halved.
const INTERVALS: u64 = 8;
const HALVINGS: u64 = 8;

/// How many moments [`explain`] tries at most.
pub const MOMENTS: u64 = INTERVALS + 1 + HALVINGS;

/// How much work [`explain`] may do.
pub struct Effort {
    /// Replays from each moment; with 0 there are none.
    pub branches: u64,
    pub jobs: usize,
    /// No further moment is begun after this.
    pub deadline: Option<Instant>,
}

/// Explains the run of `scenario` with `seed`, and calls `progress` after each moment. Returns its verdict if it does not fail.
pub fn explain(scenario: &Scenario, seed: u64, effort: &Effort, progress: &dyn Fn()) -> Result<Explanation, Verdict> {
    let studied = scenario.study(seed, Study { keeps_causes: true, branch: None });
    if studied.run.facts.verdict != Verdict::Fails {
        return Err(studied.run.facts.verdict);
    }
    let (mut explanation, seen_micros) = describe(&studied);
    let last = seen_micros.unwrap_or(scenario.workload.duration_micros);
    let mut failing = BTreeMap::new();
    // From coarse to fine, so that any prefix covers the whole run.
    let even = [0, 8, 4, 2, 6, 1, 3, 5, 7].map(|place| last * place / INTERVALS);
    for turn in 0..if effort.branches == 0 { 0 } else { MOMENTS as usize } {
        let is_late = effort.deadline.is_some_and(|deadline| Instant::now() >= deadline);
        let moment = even.get(turn).copied().or_else(|| middle_of_steepest_rise(&failing));
        let Some(moment) = moment.filter(|_| !is_late) else { break };
        failing.entry(moment).or_insert_with(|| count_failing(scenario, seed, moment, effort));
        progress();
    }
    failing.into_iter().for_each(|(moment, count)| explanation.add_moment(moment, count, effort.branches));
    Ok(explanation)
}

/// The violation and its causes, and when it was seen if that is known.
fn describe(Studied { run, zero_micros, violated, causes, .. }: &Studied) -> (Explanation, Option<u64>) {
    let unmet = run.facts.expectations.iter().find(|expectation| expectation.held == Held::No);
    let (name, note) = unmet.map(|unmet| (unmet.name.as_str(), unmet.note.as_str())).unwrap_or_default();
    let anomaly = run.facts.anomalies.iter().find(|anomaly| anomaly.sentence == note);
    let (steps, seen_micros) = match (violated, anomaly) {
        (Some(violated), _) => {
            (causes.before_violation(STEPS_SHOWN), Some(violated.at_micros.saturating_sub(*zero_micros)))
        }
        // A write may be lost long after the time of its anomaly, which is that of its acknowledgement.
        (None, Some(anomaly)) => (causes.before_reply(zero_micros + anomaly.at_micros, STEPS_SHOWN), None),
        (None, None) => (Vec::new(), None),
    };
    let mut explanation = Explanation::new(&run.facts, name, note);
    for Step { micros, peer, deed, .. } in steps {
        let (kind, text) = match deed {
            Deed::Received(from, name) => (StepKind::Message { from: lane(from) }, name.to_string()),
            Deed::Disk(call, path, has_failed) => (
                StepKind::Disk,
                format!("{call} {}{}", path.trim_start_matches("/data/"), if has_failed { " fails" } else { "" }),
            ),
            Deed::Probe(name) => (StepKind::Probe, name.to_string()),
            Deed::Violated(name) => (StepKind::Violation, name.to_string()),
            _ => continue,
        };
        explanation.add_step(micros.saturating_sub(*zero_micros), lane(peer), kind, text);
    }
    (explanation, seen_micros)
}

/// All clients share a lane.
fn lane(peer: Peer) -> String {
    match peer {
        Peer::Node(node) => node.to_string(),
        Peer::Client(_) => "c".to_string(),
    }
}

fn middle_of_steepest_rise(failing: &BTreeMap<u64, u64>) -> Option<u64> {
    let pairs = failing.iter().zip(failing.iter().skip(1)).filter(|((from, _), (until, _))| *until - *from > 1);
    let ((from, _), (until, _)) = pairs.max_by_key(|((_, before), (_, after))| after.saturating_sub(**before))?;
    Some(from.midpoint(*until))
}

fn count_failing(scenario: &Scenario, seed: u64, at_micros: u64, effort: &Effort) -> u64 {
    let (next, failing) = (AtomicU64::new(0), AtomicU64::new(0));
    let work = || {
        while let Some(number) = Some(next.fetch_add(1, Ordering::Relaxed)).filter(|number| *number < effort.branches) {
            let studied =
                scenario.study(seed, Study { keeps_causes: false, branch: Some(Branch { at_micros, number }) });
            failing.fetch_add(u64::from(studied.run.facts.verdict == Verdict::Fails), Ordering::Relaxed);
        }
    };
    std::thread::scope(|scope| (0..effort.jobs.max(1)).for_each(|_| _ = scope.spawn(work)));
    failing.into_inner()
}
