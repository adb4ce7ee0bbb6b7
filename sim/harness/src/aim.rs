//! Aims faults at probes: replays a run that hit a rare probe, with one more fault on that node right after it.
//!
//! ```text
//!   run ─▶ rare probes ─▶ the same run + a fault 0 to 131 ms after one of them ─▶ later probes ─▶ + another fault ─▶ + a third
//! ```
//!
//! A rare event, such as a retry or a change of role, leaves a node in a state that few tests have seen, and briefly. Determinism
//! brings the replay back to that state, so the fault need not hit it by chance. Each replay is an ordinary scenario.

use std::ops::Range;

use stormglass_runtime::{DiskFault, Hit, ProbeHits};
use stormglass_world::{NodeId, Rng};

use crate::fault::dice::one_of;
use crate::fault::{Condition, Cue, Fault, FaultEntry, MessageVerdict, NodeChoice, Power, Start, Victims};
use crate::yaml::{Member, TimeRange};

/// Shares of runs are parts of this.
pub const ALL_RUNS: u64 = 10_000;

/// A probe that this share of the runs hits gets one replay each time; a rarer one more, up to [`WEIGHT_MAX`].
/// A replay costs as much as a new scenario, and varies far less.
pub const RARE: u64 = 25;

/// Weights are thousandths of a replay.
const REPLAY: u64 = 1_000;
const WEIGHT_MAX: u64 = 2 * REPLAY;

/// The most chains of replays that one run starts, and the most faults that a chain adds.
const CHAINS_MAX: u64 = 3;
const DEPTH_MAX: usize = 3;

/// A run with more events than this gets fewer replays, in proportion.
pub(crate) const CHEAP_EVENTS: u64 = 8_000;

/// The longest delay between a probe and its fault is 2 to this power, in microseconds.
const DELAY_BITS: u64 = 17;

/// What a search needs to know of a finished run.
pub struct Tried {
    pub has_failed: bool,
    pub hits: ProbeHits,
    /// When its workload ran, in the time of `hits`.
    pub workload: Range<u64>,
    /// The number of events in its trace, which stands for its cost.
    pub events: u64,
}

/// The scenarios of a system, for [`search`].
pub trait Target {
    type Scenario;

    fn run(&mut self, scenario: &Self::Scenario) -> Tried;

    /// The scenario with one more fault; `None` if it cannot have that one.
    fn with_fault(&self, scenario: &Self::Scenario, fault: FaultEntry) -> Option<Self::Scenario>;

    /// The share of a campaign's runs that hit a probe, of [`ALL_RUNS`].
    fn share(&self, probe: &str) -> u64;

    /// How many chains of replays a run starts, in thousandths. `weight` is what its probes ask for, and `events` its cost.
    fn chains(&self, weight: u64, events: u64) -> u64 {
        weight.min(CHAINS_MAX * REPLAY) * CHEAP_EVENTS / events.max(CHEAP_EVENTS)
    }
}

/// A rule for [`Target::chains`] that gives replays up to a tenth of the time, whatever the runs cost. A chain averages 1.75
/// replays, each as costly as its run, so one run in sixteen may start one.
pub fn chains_for_a_tenth(weight: u64) -> u64 {
    (weight / 4).min(REPLAY / 16)
}

/// Runs `scenario` and then its replays, until one fails. Returns that one, if it is not `scenario` itself.
pub fn search<T: Target>(target: &mut T, scenario: &T::Scenario, rng: &mut Rng) -> Option<T::Scenario> {
    let first = target.run(scenario);
    if first.has_failed {
        return None;
    }
    let weight: u64 = aims(target, &first, 0).iter().map(|(weight, _)| weight).sum();
    let chains = (target.chains(weight, first.events) + rng.below(REPLAY)) / REPLAY;
    (0..chains).find_map(|_| deepen(target, (scenario, &first), (0, 1), rng))
}

/// Adds a fault at a probe that was hit from `since_micros` on, and half of the time goes on from there.
fn deepen<T: Target>(
    target: &mut T,
    (scenario, tried): (&T::Scenario, &Tried),
    (since_micros, depth): (u64, usize),
    rng: &mut Rng,
) -> Option<T::Scenario> {
    let hit = choose(&aims(target, tried, since_micros), rng)?;
    let delay_micros = if rng.chance(1, 4) { 0 } else { log_uniform(DELAY_BITS, rng) };
    let what = Cue::Probe { probe: hit.probe, node: Some(hit.node) };
    let times = Start::When(Condition { what, count: hit.count, after: None, from_micros: 0, delay_micros });
    // Some faults need other nodes, or conflict with the scenario's own.
    let replay = (0..4).find_map(|_| target.with_fault(scenario, brief_fault(hit.node, times, rng)))?;
    let tried = target.run(&replay);
    if tried.has_failed {
        return Some(replay);
    }
    let goes_on = depth < DEPTH_MAX && rng.chance(1, 2);
    goes_on.then(|| deepen(target, (&replay, &tried), (hit.micros + delay_micros, depth + 1), rng))?
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct ProbeHit {
    probe: &'static str,
    node: NodeId,
    /// Its number among that node's hits, from 1.
    count: u64,
    micros: u64,
}

/// For each probe, its weight and its hits during the workload.
fn aims(target: &impl Target, tried: &Tried, since_micros: u64) -> Vec<(u64, Vec<ProbeHit>)> {
    let mut aims = Vec::new();
    for (probe, of_nodes) in &tried.hits {
        let hits = of_nodes.iter().flat_map(|(node, times)| {
            times.iter().zip(1..).map(|(micros, count)| ProbeHit { probe, node: *node, count, micros: *micros })
        });
        let hits: Vec<_> =
            hits.filter(|hit| hit.micros >= since_micros && tried.workload.contains(&hit.micros)).collect();
        if !hits.is_empty() {
            aims.push(((RARE * REPLAY / target.share(probe).max(1)).min(WEIGHT_MAX), hits));
        }
    }
    aims
}

fn choose(aims: &[(u64, Vec<ProbeHit>)], rng: &mut Rng) -> Option<ProbeHit> {
    let mut left = rng.below(aims.iter().map(|(weight, _)| weight).sum::<u64>().max(1));
    let (_, hits) = aims.iter().find(|(weight, _)| left.checked_sub(*weight).map(|rest| left = rest).is_none())?;
    rng.pick(hits).copied()
}

/// From 1 up to 2 to the power of `bits`, with every power of two equally likely.
pub fn log_uniform(bits: u64, rng: &mut Rng) -> u64 {
    let least = 1 << rng.below(bits);
    rng.within(least..2 * least)
}

/// A fault on `node` that lasts at most a quarter of a second.
fn brief_fault(node: NodeId, times: Start, rng: &mut Rng) -> FaultEntry {
    let length = TimeRange::fixed(1_000 * log_uniform(8, rng));
    let (own, node) = (vec![Member::Node(node)], NodeChoice::Named(node));
    let hit = one_of(rng, &[Hit::All, Hit::First { count: 1 }, Hit::Nth { number: 2 }]);
    let drop = |from, to| Fault::Messages { verdict: MessageVerdict::Drop, message: None, from, to, hit };
    let crash = |power| Fault::Crash { victims: Victims::One(node), power, down: length, again: None };
    let disk = |fault| Fault::Disk { node, fault, file: None, hit };
    let action = match rng.below(15) {
        0..=3 => crash(Power::Lost),
        4 => crash(Power::Kept),
        5 => Fault::Pause { node },
        6 => Fault::Isolate { node },
        7 => drop(own, Vec::new()),
        8 => drop(Vec::new(), own),
        9 => disk(DiskFault::SyncError),
        10 => disk(DiskFault::AppendError),
        11 => disk(DiskFault::ReadError),
        12 => Fault::FullDisk { node, room_bytes: 0 },
        13 => Fault::DirectoryError { node, operation: None, hit },
        _ => Fault::StalledDisk { node },
    };
    FaultEntry { times, lasts: action.declaration().lasts_as_said().then_some(length), action, is_on_leader: false }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    /// Each added fault reveals one more probe, and the third fault is fatal.
    struct Ladder {
        share: u64,
        runs: u64,
    }

    impl Target for Ladder {
        type Scenario = Vec<FaultEntry>;

        fn run(&mut self, faults: &Vec<FaultEntry>) -> Tried {
            self.runs += 1;
            let probes = ["first", "second", "third"].into_iter().zip(1..).take(faults.len() + 1);
            let hits = probes.map(|(probe, second)| (probe, BTreeMap::from([(NodeId(2), vec![second * 1_000_000])])));
            Tried { has_failed: faults.len() == 3, hits: hits.collect(), workload: 0..u64::MAX, events: 1 }
        }

        fn with_fault(&self, faults: &Vec<FaultEntry>, fault: FaultEntry) -> Option<Vec<FaultEntry>> {
            Some([&faults[..], &[fault]].concat())
        }

        fn share(&self, _: &str) -> u64 {
            self.share
        }
    }

    #[test]
    fn rare_probes_are_followed_three_faults_deep() {
        let mut ladder = Ladder { share: 1, runs: 0 };
        let found = (0..20).find_map(|seed| search(&mut ladder, &Vec::new(), &mut Rng::from_seed(seed))).unwrap();
        assert!(found.iter().all(|fault| fault.to_yaml().contains("probe: ") && fault.to_yaml().contains("node: n2")));
        assert_eq!(
            found.iter().map(|fault| FaultEntry::from_yaml(&fault.to_yaml()).unwrap()).collect::<Vec<_>>(),
            found
        );
    }

    struct Rationed(Ladder);

    impl Target for Rationed {
        type Scenario = Vec<FaultEntry>;

        fn run(&mut self, faults: &Vec<FaultEntry>) -> Tried {
            self.0.run(faults)
        }

        fn with_fault(&self, faults: &Vec<FaultEntry>, fault: FaultEntry) -> Option<Vec<FaultEntry>> {
            self.0.with_fault(faults, fault)
        }

        fn share(&self, _: &str) -> u64 {
            self.0.share
        }

        fn chains(&self, weight: u64, _: u64) -> u64 {
            chains_for_a_tenth(weight)
        }
    }

    #[test]
    fn rationed_replays_are_a_tenth_of_the_runs_however_rare_the_probes() {
        let mut target = Rationed(Ladder { share: 1, runs: 0 });
        (0..9_000).for_each(|seed| _ = search(&mut target, &Vec::new(), &mut Rng::from_seed(seed)));
        assert!((9_850..10_150).contains(&target.0.runs), "{} runs for 9,000 seeds", target.0.runs);
    }

    #[test]
    fn a_probe_that_every_run_hits_is_seldom_aimed_at() {
        let mut ladder = Ladder { share: ALL_RUNS, runs: 0 };
        (0..1_000).for_each(|seed| _ = search(&mut ladder, &Vec::new(), &mut Rng::from_seed(seed)));
        assert!((1_001..1_050).contains(&ladder.runs), "{} runs for 1,000 seeds", ladder.runs);
    }
}
