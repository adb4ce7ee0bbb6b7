//! Turns a plan's faults into a concrete schedule: times are sampled, each `any` becomes a node, and the result is sorted by time.
//!
//! ```text
//!   plan                                            schedule for one seed
//!   { at: 5s, for: 10s, partition: [..] }           5 s   partition n1 n2 | n3 n4 n5   until 15 s
//!   { every: 4s..8s, until: 25s,                    6.2 s crash n4, power lost, down 1.9 s
//!     crash: { node: any, power: lost } }           12 s  crash n1, power lost, down 2.4 s
//! ```
//!
//! Each fault has its own random stream, labelled by its index, so one fault's choices do not change another's times. A triggered fault
//! (`when`) has everything resolved except its time. A node that is down or paused is not crashed or paused again: one-off faults claim
//! their nodes first, then recurring faults take the remaining ones. An occurrence with no available node is omitted.

use std::collections::BTreeMap;

use stormglass_world::NodeId;
use stormglass_world::Rng;

use crate::fault::Cue;
use crate::fault::{
    Again, Condition, Fault, FaultEntry, NodeChoice, Recrash, ResolvedFault, Start, Turn, Victim, Victims,
};
use crate::yaml::TimeRange;

/// One concrete occurrence of a fault.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Occurrence {
    /// Its index in `plan.faults`, used to attribute hit counts to declared faults.
    pub fault: usize,
    /// The start time, in microseconds of the workload. For a triggered fault, the earliest start.
    pub at_micros: u64,
    /// The trigger, if any.
    pub when: Option<Condition>,
    /// The duration; `None` if it lasts until the workload ends or is permanent.
    pub lasts_micros: Option<u64>,
    /// When it is undone or the last crashed node restarts. `None` if it is healed at the end of the workload, is permanent (a clock
    /// step), or is triggered.
    pub until_micros: Option<u64>,
    /// What it does.
    pub injection: ResolvedFault,
    /// The display name, such as `faults[0] partition n1 n2 | n3 n4 n5`.
    pub name: String,
}

impl Occurrence {
    /// The probe that it waits for, and on which node.
    pub fn probe(&self) -> Option<(&'static str, Option<NodeId>)> {
        match self.when?.what {
            Cue::Probe { probe, node } => Some((probe, node)),
            _ => None,
        }
    }
}

/// All fault occurrences in time order. The same plan and seed give the same schedule; `rng` is not advanced.
pub fn schedule(faults: &[FaultEntry], nodes: &[NodeId], duration_micros: u64, rng: &Rng) -> Vec<Occurrence> {
    let mut streams: Vec<Rng> = (0..faults.len()).map(|fault| rng.fork(&format!("fault {fault}"))).collect();
    let mut occurrences = Vec::new();
    for (fault, planned) in faults.iter().enumerate() {
        let times = begin_times(planned.times, duration_micros, &mut streams[fault]);
        occurrences.extend(times.into_iter().map(|at_micros| (claim_rank(planned), at_micros, fault)));
    }
    occurrences.sort_unstable();

    let mut claims = Claims::default();
    let mut scheduled = Vec::new();
    for (_, at_micros, fault) in occurrences {
        let planned = &faults[fault];
        let rng = &mut streams[fault];
        let lasts_micros = planned.lasts.map(|lasts| lasts.draw(rng));
        let when = match planned.times {
            Start::When(trigger) => Some(trigger),
            _ => None,
        };
        // Which nodes are down when a trigger fires is only known at run time.
        let mut nobody = Claims::default();
        let claims = if when.is_some() { &mut nobody } else { &mut claims };
        let mut slot = Slot { at_micros, lasts_micros, end_micros: duration_micros, nodes, claims, rng };
        let Some((injection, lasts_micros)) = slot.resolve(&planned.action) else { continue };
        let until_micros = lasts_micros.filter(|_| when.is_none()).map(|length| at_micros + length);
        scheduled.push(Occurrence {
            fault,
            at_micros,
            when,
            lasts_micros,
            until_micros: until_micros.filter(|until| *until < duration_micros),
            name: format!("faults[{fault}] {injection}"),
            injection,
        });
    }
    // Faults at probes come last, so that adding one changes no other fault's place and random stream.
    scheduled.sort_by_key(|scheduled| (scheduled.probe().is_some(), scheduled.at_micros, scheduled.fault));
    scheduled
}

/// The order in which faults claim nodes: one-off before recurring, and named nodes before `any`.
fn claim_rank(fault: &FaultEntry) -> u8 {
    let choosy = match &fault.action {
        Fault::Crash { victims, .. } => *victims != Victims::One(NodeChoice::Any),
        Fault::Pause { node }
        | Fault::Freeze { node }
        | Fault::Unmount { node }
        | Fault::Wipe { node, .. }
        | Fault::RestoreBackup { node, .. } => *node != NodeChoice::Any,
        Fault::RollingRestart { .. } => true,
        _ => return 0,
    };
    match (fault.times, choosy) {
        (Start::When(_), _) => 0,
        (Start::At { .. }, true) => 0,
        (Start::At { .. }, false) => 1,
        (Start::Every { .. }, true) => 2,
        (Start::Every { .. }, false) => 3,
    }
}

fn begin_times(times: Start, duration_micros: u64, rng: &mut Rng) -> Vec<u64> {
    let (every, from_micros, until_micros) = match times {
        Start::At { micros } => return vec![micros],
        Start::When(trigger) => return vec![trigger.from_micros],
        Start::Every { every, from_micros, until_micros } => (every, from_micros, until_micros),
    };
    assert!(every.least_micros > 0, "validation rejects a zero fault interval");
    let mut begins = Vec::new();
    let mut at_micros = from_micros + every.draw(rng);
    while at_micros <= until_micros && at_micros < duration_micros {
        begins.push(at_micros);
        at_micros += every.draw(rng);
    }
    begins
}

/// The intervals in which each node is out of service, so that outages do not overlap.
#[derive(Debug, Default)]
struct Claims(BTreeMap<NodeId, Vec<(u64, u64)>>);

impl Claims {
    fn is_free(&self, node: NodeId, from_micros: u64, until_micros: u64) -> bool {
        // Inclusive bounds: a node must be up for a moment between outages.
        let overlaps = |(from, until): &(u64, u64)| from_micros <= *until && *from <= until_micros;
        !self.0.get(&node).is_some_and(|claims| claims.iter().any(overlaps))
    }

    fn take(&mut self, node: NodeId, from_micros: u64, until_micros: u64) {
        assert!(self.is_free(node, from_micros, until_micros), "{node} is already out of service");
        self.0.entry(node).or_default().push((from_micros, until_micros));
    }
}

/// An occurrence that is not resolved yet: its time, and what its choices are drawn from.
struct Slot<'a> {
    at_micros: u64,
    lasts_micros: Option<u64>,
    end_micros: u64,
    nodes: &'a [NodeId],
    claims: &'a mut Claims,
    rng: &'a mut Rng,
}

impl Slot<'_> {
    /// The concrete injection and its duration; `None` if every candidate node is out of service.
    fn resolve(&mut self, action: &Fault) -> Option<(ResolvedFault, Option<u64>)> {
        let injection = match action {
            Fault::Crash { victims, power, down, again } => {
                let victims = self.victims(*victims, *down, *again);
                let length_micros = victims.iter().map(Victim::outage_micros).max()?;
                return Some((ResolvedFault::Crash { power: *power, victims }, Some(length_micros)));
            }
            Fault::Wipe { node, down } => return self.replacement(*node, None, *down),
            Fault::RestoreBackup { node, taken_micros, down } => {
                return self.replacement(*node, Some(*taken_micros), *down);
            }
            Fault::RollingRestart { power, down, between } => {
                let turns = self.turns(*down, *between);
                let length_micros = turns.last().map(|turn| turn.after_micros + turn.down_micros)?;
                return Some((ResolvedFault::RollingRestart { power: *power, turns }, Some(length_micros)));
            }
            Fault::Pause { node } => ResolvedFault::Pause { node: self.stood_still(*node)? },
            Fault::Unmount { node } => ResolvedFault::Unmount { node: self.stood_still(*node)? },
            Fault::Freeze { node } => ResolvedFault::Freeze { node: self.stood_still(*node)? },
            action => action.settled(self.nodes, |choice| self.named(choice))?,
        };
        Some((injection, self.lasts_micros))
    }

    /// Picks and claims a node for a disk replacement.
    fn replacement(
        &mut self,
        node: NodeChoice,
        taken_micros: Option<u64>,
        down: TimeRange,
    ) -> Option<(ResolvedFault, Option<u64>)> {
        let down_micros = down.draw(self.rng);
        let node = self.claim(node, self.at_micros + down_micros)?;
        Some((ResolvedFault::ReplaceDisk { node, taken_micros, down_micros }, Some(down_micros)))
    }

    /// The steps of a rolling restart, skipping nodes that are out of service at their turn.
    fn turns(&mut self, down: TimeRange, between: TimeRange) -> Vec<Turn> {
        let (mut turns, mut after_micros) = (Vec::new(), 0);
        for node in self.nodes {
            let down_micros = down.draw(self.rng);
            let (from, until) = (self.at_micros + after_micros, self.at_micros + after_micros + down_micros);
            if self.claims.is_free(*node, from, until) {
                self.claims.take(*node, from, until);
                turns.push(Turn { node: *node, after_micros, down_micros });
            }
            after_micros += down_micros + between.draw(self.rng);
        }
        turns
    }

    /// Picks and claims a node for the duration of the fault.
    fn stood_still(&mut self, node: NodeChoice) -> Option<NodeId> {
        let until_micros = self.lasts_micros.map_or(self.end_micros, |lasts| self.at_micros + lasts);
        self.claim(node, until_micros)
    }

    fn named(&mut self, choice: NodeChoice) -> Option<NodeId> {
        match choice {
            NodeChoice::Named(node) => Some(node),
            NodeChoice::Any => self.rng.pick(self.nodes).copied(),
        }
    }

    /// Claims the named node or a random one, provided that it is in service until `until_micros`.
    fn claim(&mut self, choice: NodeChoice, until_micros: u64) -> Option<NodeId> {
        let mut candidates = match choice {
            NodeChoice::Named(node) => vec![node],
            NodeChoice::Any => self.nodes.to_vec(),
        };
        candidates.retain(|node| self.claims.is_free(*node, self.at_micros, until_micros));
        let node = *self.rng.pick(&candidates)?;
        self.claims.take(node, self.at_micros, until_micros);
        Some(node)
    }

    fn victims(&mut self, victims: Victims, down: TimeRange, again: Option<Again>) -> Vec<Victim> {
        let choices = match victims {
            Victims::One(choice) => vec![choice],
            Victims::All => self.nodes.iter().copied().map(NodeChoice::Named).collect(),
        };
        let mut chosen = Vec::new();
        for choice in choices {
            let down_micros = down.draw(self.rng);
            let again = match again {
                Some(again) => (0..again.times)
                    .map(|_| Recrash { after_micros: again.after.draw(self.rng), down_micros: down.draw(self.rng) })
                    .collect(),
                None => Vec::new(),
            };
            let mut victim = Victim { node: NodeId(0), down_micros, again };
            let Some(node) = self.claim(choice, self.at_micros + victim.outage_micros()) else { continue };
            victim.node = node;
            chosen.push(victim);
        }
        chosen
    }
}
