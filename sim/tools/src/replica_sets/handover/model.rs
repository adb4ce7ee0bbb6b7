//! The states and steps of the exploration. Every decision is made by `cluster::replica_set`.
//!
//! A read is a predicate on one state. That loses nothing: while a node answers in an epoch it only gains rows, so a read that can miss the
//! row can miss it at once.

use std::collections::{BTreeMap, BTreeSet};

use cluster::coordinator::Level;
use cluster::replica_set::{Backlog, Configuration, Disk, majority, must_read_locally};
use cluster::world::NodeId;

use super::{Rule, Scope};

const NODES: usize = 7;

/// A bitmask of nodes.
type Nodes = u8;

/// A, B, C and G.
const LOCAL: Nodes = 0b100_0111;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
enum Write {
    #[default]
    NotBegun,
    Running {
        epoch: u8,
        stored: Nodes,
    },
    Acknowledged,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default)]
pub(super) struct State {
    /// The latest decision of the metadata group.
    decision: u32,
    holders: Nodes,
    lost: Nodes,
    /// The newest epoch that each node has stored.
    epochs: [u8; NODES],
    /// The sources that each node has read.
    read: [Nodes; NODES],
    write: Write,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Step {
    Decided,
    Lost(NodeId),
    Deleted(NodeId),
    Read { receiver: NodeId, source: NodeId },
    Stored { node: NodeId, epoch: u8 },
}

/// An epoch, as a node of the tree of all sequences of decisions.
struct Decision {
    set: Configuration,
    fingerprint: u64,
    /// How many of the scope's sets were begun.
    begun: usize,
    parent: Option<u32>,
    children: Vec<u32>,
}

pub(super) struct Model<'s> {
    scope: &'s Scope,
    without: Option<Rule>,
    decisions: Vec<Decision>,
}

fn disks(names: &str) -> Vec<Disk> {
    names.bytes().map(|name| Disk { node: NodeId(u16::from(name - b'A')), number: 0 }).collect()
}

fn name(node: NodeId) -> char {
    char::from(b'A' + node.0 as u8)
}

fn bit(node: NodeId) -> Nodes {
    1 << node.0
}

fn is_local(node: NodeId) -> bool {
    LOCAL & bit(node) != 0
}

fn among(nodes: Nodes) -> impl Fn(Disk) -> bool {
    move |disk| nodes & bit(disk.node) != 0
}

impl State {
    fn has_read(&self, receiver: NodeId, source: NodeId) -> bool {
        receiver == source || self.read[usize::from(receiver.0)] & bit(source) != 0
    }

    fn answers_in(&self, node: NodeId, epoch: u64) -> bool {
        self.lost & bit(node) == 0 && u64::from(self.epochs[usize::from(node.0)]) <= epoch
    }

    fn entered(mut self, node: NodeId, epoch: u64) -> Self {
        self.epochs[usize::from(node.0)] = epoch as u8;
        self
    }
}

impl<'s> Model<'s> {
    pub(super) fn new(scope: &'s Scope, without: Option<Rule>) -> Self {
        let set = Configuration::founded(0, disks(scope.sets[0])).expect("a scope has replica sets");
        let first = Decision { fingerprint: set.fingerprint(), set, begun: 1, parent: None, children: Vec::new() };
        Self { scope, without, decisions: vec![first] }
    }

    fn keeps(&self, rule: Rule) -> bool {
        self.without != Some(rule)
    }

    fn current(&self, state: &State) -> &Configuration {
        &self.decisions[state.decision as usize].set
    }

    /// Each epoch's configuration as seen by an operation at `level`, with its quorum size.
    fn epochs(&self, state: &State, level: Level) -> impl Iterator<Item = (Configuration, usize)> {
        let numbers = std::iter::successors(Some(state.decision), |number| self.decisions[*number as usize].parent);
        numbers.map(move |number| {
            let (set, quorum) = (&self.decisions[number as usize].set, |size| level.required(size).unwrap_or(size));
            let set = match level {
                Level::LocalQuorum if !set.is_all_local(is_local) => {
                    set.among(is_local).expect("some members are local")
                }
                _ if self.keeps(Rule::LevelsApplyToEachSet) => set.clone().with_next_quorum(quorum),
                _ => set.clone(),
            };
            let wanted = quorum(set.size());
            (set, wanted)
        })
    }

    pub(super) fn violation(&self, state: &State) -> Option<String> {
        if state.write != Write::Acknowledged {
            return None;
        }
        if state.holders == 0 {
            return Some("the last copy of the row is lost".to_string());
        }
        let (set, _) = self.epochs(state, self.scope.read).find(|(set, wanted)| self.may_miss(state, set, *wanted))?;
        Some(format!("a read in epoch {} finds nothing", set.epoch()))
    }

    fn may_miss(&self, state: &State, set: &Configuration, wanted: usize) -> bool {
        let answers = |disk: Disk| state.answers_in(disk.node, set.epoch());
        // The coordinator ignores the row of a member that does not serve yet.
        let is_blank = |disk: Disk| answers(disk) && !(set.serves(disk) && among(state.holders)(disk));
        set.is_read(is_blank, wanted)
            && (!self.keeps(Rule::ReadsCoverSources) || set.is_covered(is_blank, wanted))
            && (!self.keeps(Rule::ReadsAskTheNextSet) || set.is_current(is_blank, wanted))
            && (wanted < majority(set.size()) || set.is_held(answers, wanted))
    }

    pub(super) fn successors(&mut self, state: &State) -> Vec<(State, Step)> {
        let mut next = [self.writes(state), self.transfers(state), self.removals(state)].concat();
        for (set, begun) in self.possible_decisions(state) {
            next.push((self.decide(state, set, begun), Step::Decided));
        }
        next
    }

    fn writes(&self, state: &State) -> Vec<(State, Step)> {
        let mut steps = Vec::new();
        for (set, wanted) in self.epochs(state, self.scope.write) {
            let epoch = set.epoch() as u8;
            let before = match state.write {
                Write::NotBegun => 0,
                Write::Running { epoch: begun, stored } if begun == epoch => stored,
                Write::Running { .. } => continue,
                Write::Acknowledged => break,
            };
            for node in set.members().map(|disk| disk.node).filter(|node| state.answers_in(*node, set.epoch())) {
                let stored = before | bit(node);
                let is_fenced = !self.keeps(Rule::WritesFenceSources) || set.is_fenced(among(stored), wanted);
                let is_done = is_fenced && set.is_written(among(stored), wanted);
                let write = if is_done { Write::Acknowledged } else { Write::Running { epoch, stored } };
                let next = State { write, holders: state.holders | bit(node), ..state.entered(node, set.epoch()) };
                steps.push((next, Step::Stored { node, epoch }));
            }
        }
        steps
    }

    /// The members that must read the old set before the current change ends.
    fn receivers(&self, state: &State) -> Vec<Disk> {
        let Decision { set, begun, .. } = &self.decisions[state.decision as usize];
        let local = |disks: &[Disk]| disks.iter().copied().filter(|disk| among(LOCAL)(*disk)).collect::<Vec<_>>();
        let (now, next) = (local(set.serving()), local(&disks(self.scope.sets[begun - 1])));
        let is_due = self.scope.read == Level::LocalQuorum && set.is_changing() && self.keeps(Rule::LocalMembersRead);
        let staying = (is_due && must_read_locally(now.len(), next.len())).then_some(next);
        Vec::from_iter(set.receivers().chain(staying.into_iter().flatten()).collect::<BTreeSet<_>>())
    }

    fn transfers(&self, state: &State) -> Vec<(State, Step)> {
        let set = self.current(state);
        let intact = || set.serving().iter().map(|disk| disk.node).filter(|node| state.lost & bit(*node) == 0);
        let fills =
            self.receivers(state).into_iter().flat_map(|receiver| intact().map(move |source| (receiver.node, source)));
        // A pending source that lost its disk is read when it is back with an empty one.
        let catch_ups =
            set.backlogs().iter().flat_map(|(member, backlog)| backlog.sources.iter().map(|source| (*member, *source)));
        let read = |(receiver, source): (NodeId, NodeId)| {
            let mut next = state.entered(receiver, set.epoch()).entered(source, set.epoch());
            next.read[usize::from(receiver.0)] |= bit(source);
            next.holders |= if state.holders & bit(source) == 0 { 0 } else { bit(receiver) };
            (next, Step::Read { receiver, source })
        };
        let is_due = |(receiver, source): &(NodeId, NodeId)| {
            state.lost & bit(*receiver) == 0 && !state.has_read(*receiver, *source)
        };
        fills.chain(catch_ups).filter(is_due).map(read).collect()
    }

    fn removals(&self, state: &State) -> Vec<(State, Step)> {
        let (set, mut steps) = (self.current(state), Vec::new());
        for disk @ Disk { node, .. } in disks("ABCDEFG") {
            let emptied = State { holders: state.holders & !bit(node), ..*state };
            // Losing the last copy is outside the guarantee.
            if self.scope.may_be_lost.contains(name(node)) && state.holders != bit(node) {
                steps.push((State { lost: state.lost | bit(node), ..emptied }, Step::Lost(node)));
            }
            let is_pending = || self.keeps(Rule::SourcesKeepRows) && set.pending_sources().contains(&node);
            if emptied != *state && !set.has(disk) && !is_pending() {
                steps.push((emptied.entered(node, set.epoch()), Step::Deleted(node)));
            }
        }
        steps
    }

    fn possible_decisions(&self, state: &State) -> Vec<(Configuration, usize)> {
        let Decision { set, begun, .. } = &self.decisions[state.decision as usize];
        let towards = |target: &str, backlogs| {
            let joint = Configuration::joint(set.epoch() + 1, set.serving().to_vec(), disks(target));
            joint.expect("a scope has replica sets").with_backlogs(backlogs)
        };
        let mut decisions: Vec<_> = self.completed(state).map(|set| (set, *begun)).into_iter().collect();
        decisions
            .extend(self.scope.sets.get(*begun).map(|target| (towards(target, set.backlogs().clone()), begun + 1)));
        for (member, backlog) in set.backlogs() {
            let mut left = backlog.clone();
            left.sources.retain(|source| !state.has_read(*member, *source));
            if left != *backlog {
                if !self.keeps(Rule::LostDisksCount) {
                    left.missed.clone_from(&left.sources);
                }
                let mut backlogs = set.backlogs().clone();
                backlogs.insert(*member, left);
                decisions.push((towards(self.scope.sets[begun - 1], backlogs), *begun));
            }
        }
        decisions
    }

    fn completed(&self, state: &State) -> Option<Configuration> {
        let set = self.current(state);
        let must_read = |disk: Disk| self.keeps(Rule::StayingMembersRead) || !set.serves(disk);
        let receivers: Vec<Disk> = self.receivers(state).into_iter().filter(|disk| must_read(*disk)).collect();
        let is_ready = |disk: &Disk| {
            let read = |source: Disk| state.has_read(disk.node, source.node);
            if self.keeps(Rule::ShrinkingReadsAll) { set.is_received(read) } else { set.is_filled(read) }
        };
        let next = set.completed(|_| true).filter(|_| receivers.iter().all(is_ready))?;
        let mut backlogs: BTreeMap<NodeId, Backlog> = set.backlogs().clone();
        let before = if self.keeps(Rule::BacklogsAreInherited) {
            set.clone()
        } else {
            set.clone().with_backlogs(BTreeMap::new())
        };
        for receiver in receivers {
            let unread =
                set.serving().iter().map(|disk| disk.node).filter(|source| !state.has_read(receiver.node, *source));
            backlogs.insert(receiver.node, before.backlog_after(receiver, &unread.collect()));
        }
        for backlog in backlogs.values_mut().filter(|_| self.keeps(Rule::OutgrownSourcesAnswer)) {
            let outgrown = set.outgrown_by_change(backlog, |one, other| is_local(one) == is_local(other));
            backlog.outgrown.extend(outgrown);
        }
        Some(next.with_backlogs(backlogs))
    }

    fn decide(&mut self, state: &State, set: Configuration, begun: usize) -> State {
        let parent = state.decision as usize;
        let is_it = |number: &u32| {
            self.decisions[*number as usize].set == set && self.decisions[*number as usize].begun == begun
        };
        let known = self.decisions[parent].children.iter().copied().find(is_it);
        let decision = known.unwrap_or(self.decisions.len() as u32);
        if known.is_none() {
            let fingerprint = set.fingerprint();
            self.decisions.push(Decision {
                set,
                fingerprint,
                begun,
                parent: Some(state.decision),
                children: Vec::new(),
            });
            self.decisions[parent].children.push(decision);
        }
        let is_same = self.decisions[decision as usize].fingerprint == self.decisions[parent].fingerprint;
        let read = if is_same || !self.keeps(Rule::ProgressNeedsTheSameSet) { state.read } else { [0; NODES] };
        State { decision, read, ..*state }
    }

    /// A step that led to `state`.
    pub(super) fn describe(&self, state: &State, step: Step) -> String {
        match step {
            Step::Decided => {
                let Decision { set, begun, .. } = &self.decisions[state.decision as usize];
                let serving: String = set.serving().iter().map(|disk| name(disk.node)).collect();
                let next =
                    if set.is_changing() { format!(" to {}", self.scope.sets[begun - 1]) } else { String::new() };
                let pending = set.pending_sources().into_iter().map(|node| format!(", {} is pending", name(node)));
                format!("epoch {}: {serving}{next}{}", set.epoch(), pending.collect::<String>())
            }
            Step::Lost(node) => format!("the disk of {} is lost", name(node)),
            Step::Deleted(node) => format!("{} deletes its rows", name(node)),
            Step::Read { receiver, source } => format!("{} reads {}", name(receiver), name(source)),
            Step::Stored { node, epoch } => {
                let end = if state.write == Write::Acknowledged { ", which is acknowledged" } else { "" };
                format!("in epoch {epoch} {} stores the write{end}", name(node))
            }
        }
    }
}
