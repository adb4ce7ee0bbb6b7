//! Long, seeded, randomized executions of a Raft group. They reach states that are too deep for exhaustive exploration.
//!
//! ```text
//!   a step:  deliver, duplicate or drop a message │ tick │ sync │ crash, restart │ propose, read
//!            │ membership change │ leadership transfer │ log compaction │ network partition or silence
//!   the end: faults stop ─▶ one leader and equal logs; every read must see what was committed before it
//! ```

use std::collections::BTreeMap;

use bytes::Bytes;
use cluster::raft::{Machine, Membership, Message, Outputs, Refusal, Settings, Stored};
use cluster::world::NodeId;
use engine::world::Rng;
use stormglass_harness::panics::caught;

use super::group::Node;
use super::invariants::History;

const NODES: u16 = 5;

/// The number of random steps before faults stop.
const STEPS: u64 = 1_500;

struct Walk {
    rng: Rng,
    settings: Settings,
    nodes: Vec<Node>,
    wire: Vec<Message>,
    history: History,
    /// The highest index committed on any node. `reads` holds its value at the time each read was requested.
    committed: u64,
    reads: BTreeMap<u64, u64>,
    reads_answered: u64,
    changes: u64,
    /// While messages are in flight, one step in this many does something other than deliver one.
    calm: u64,
    /// Each node's side of the network partition, by node id.
    parts: [bool; NODES as usize + 1],
    /// A node that has just persisted a term or vote crashes with probability 1 in this many.
    dies_one_in: u64,
    /// A new leader is disrupted (see `harry`) with probability 1 in this many.
    harried_one_in: u64,
    /// How many of four membership changes add or remove a single voter.
    small_changes: u64,
}

impl Walk {
    fn new(seed: u64) -> Self {
        let mut rng = Rng::from_seed(seed).fork("walk");
        let settings = Settings {
            election_ticks: rng.within(2..6) as u32,
            heartbeat_ticks: 1,
            entries_a_message: rng.within(1..5) as usize,
            messages_in_flight: rng.within(1..5) as usize,
            piece_bytes: rng.within(1..4) as usize,
        };
        let calm = 1 << rng.within(1..6);
        let dies_one_in = 1 << rng.within(2..8);
        let harried_one_in = 1 << rng.below(4);
        let small_changes = rng.below(5);
        let founders = rng.within(1..u64::from(NODES) + 1) as u16;
        let membership = Membership::settled((1..=founders).map(NodeId), []);
        let nodes = (1..=NODES).map(|id| {
            let membership = if id <= founders { membership.clone() } else { Membership::default() };
            Node::new(NodeId(id), settings, Stored::founding(membership))
        });
        Self {
            nodes: nodes.collect(),
            rng,
            settings,
            wire: Vec::new(),
            history: History::default(),
            committed: 0,
            reads: BTreeMap::new(),
            reads_answered: 0,
            changes: 0,
            calm,
            parts: [false; NODES as usize + 1],
            dies_one_in,
            harried_one_in,
            small_changes,
        }
    }

    /// Applies an event to a node, then checks the invariants.
    fn call(&mut self, place: usize, call: impl FnOnce(&mut Machine) -> Result<Outputs, Refusal>) {
        let before = self.nodes[place].machine.clone();
        let Some(Ok(outputs)) = self.nodes[place].machine.as_mut().map(call) else { return };
        self.wire.extend(self.nodes[place].take(outputs));
        if self.rng.chance(3, 4) {
            let promised = self.nodes[place].disk.hard_state;
            self.sync(place);
            // The term and vote must survive a crash.
            if self.nodes[place].disk.hard_state != promised && self.rng.chance(1, self.dies_one_in) {
                self.nodes[place].crash();
                self.nodes[place].restart(self.settings);
            }
        }
        self.check(before.as_ref());
        let leads = |machine: Option<&Machine>| machine.is_some_and(Machine::is_leader);
        if leads(self.nodes[place].machine.as_ref())
            && !leads(before.as_ref())
            && self.rng.chance(1, self.harried_one_in)
        {
            self.harry(place);
        }
    }

    /// Ticks a node, with the random stream `label`.
    fn tick(&mut self, place: usize, label: &str) {
        let mut rng = self.rng.fork(label);
        self.call(place, |machine| Ok(machine.tick(&mut rng)));
    }

    fn check(&mut self, before: Option<&Machine>) {
        let machines = self.nodes.iter().filter_map(|node| Some((node.id, node.machine.as_ref()?)));
        if let Err(broken) = self.history.check(before, machines) {
            panic!("{broken}");
        }
    }

    fn sync(&mut self, place: usize) {
        let told = self.nodes[place].sync();
        self.wire.extend(told.messages);
        self.committed = self.committed.max(told.committed.unwrap_or(0));
        for ready in told.reads {
            let Some(least) = self.reads.remove(&ready.read) else { continue };
            let Some(index) = ready.index else { continue };
            assert!(
                index >= least,
                "reads see what is committed: a read was served at index {index}, but {least} was committed before \
                 it began"
            );
            self.reads_answered += 1;
        }
    }

    fn step(&mut self, number: u64) {
        let place = self.rng.below(self.nodes.len() as u64) as usize;
        // Most steps deliver a message. The rate of other events varies by seed.
        if !self.wire.is_empty() && !self.rng.chance(1, self.calm) {
            return self.deliver();
        }
        match self.rng.below(42) {
            0..=15 => self.tick(place, &number.to_string()),
            16..=23 => {
                let command = Bytes::from(number.to_string());
                self.call_leader(|machine| machine.propose(vec![command]).map(|(_, outputs)| outputs));
            }
            24..=28 => {
                self.reads.insert(number, self.committed);
                self.call_leader(|machine| machine.read(number));
            }
            29 | 30 => {
                if let Some(leader) = self.some_leader() {
                    self.change(leader);
                }
            }
            31 => {
                let to = NodeId(self.rng.within(1..u64::from(NODES) + 1) as u16);
                self.call_leader(|machine| machine.transfer(to));
            }
            32 | 33 if self.nodes[place].machine.is_some() => self.nodes[place].crash(),
            34 => self.compact(place),
            35 => self.split(),
            36 => self.fall_silent(number),
            _ if self.nodes[place].machine.is_some() => self.sync(place),
            _ => self.nodes[place].restart(self.settings),
        }
    }

    /// Asks a leader for a membership change: an arbitrary new membership, or one voter added or removed.
    fn change(&mut self, place: usize) {
        let (drawn, is_next) = (self.rng.next_u64(), self.rng.chance(self.small_changes, 4));
        let members = |shift: u32| (1..=NODES).filter(move |id| drawn >> (shift + u32::from(*id)) & 1 == 1);
        let any = Membership::settled(members(0).map(NodeId), members(8).map(NodeId));
        let one = NodeId((drawn % u64::from(NODES)) as u16 + 1);
        let mut is_begun = false;
        self.call(place, |machine| {
            let target = if is_next { with_other(machine.log().membership().0, one) } else { any };
            machine.change(target).inspect(|_| is_begun = true)
        });
        self.changes += u64::from(is_begun);
    }

    /// Heals the network or partitions it in two.
    fn split(&mut self) {
        let drawn = if self.rng.chance(1, 2) { self.rng.next_u64() } else { 0 };
        self.parts = std::array::from_fn(|id| drawn >> id & 1 == 1);
    }

    /// Isolates a new leader with one other node before it has committed anything, and asks it for a membership change.
    fn harry(&mut self, leader: usize) {
        let companion = self.rng.below(u64::from(NODES)) as usize;
        self.parts = std::array::from_fn(|id| id == leader + 1 || id == companion + 1);
        self.change(leader);
    }

    /// Delivers, drops or duplicates a random message.
    fn deliver(&mut self) {
        let chosen = self.rng.below(self.wire.len() as u64) as usize;
        let part_of = |node: NodeId| self.parts[usize::from(node.0)];
        if part_of(self.wire[chosen].from) != part_of(self.wire[chosen].to) {
            // Across a partition, drop half of the messages and delay the rest.
            return if self.rng.chance(1, 2) {
                drop(self.wire.swap_remove(chosen))
            };
        }
        let message = match self.rng.below(20) {
            0 => self.wire[chosen].clone(),
            1 => return drop(self.wire.swap_remove(chosen)),
            _ => self.wire.swap_remove(chosen),
        };
        self.call(usize::from(message.to.0) - 1, |machine| Ok(machine.receive(message)));
    }

    /// Ticks all nodes without delivering messages, so that several may start elections.
    fn fall_silent(&mut self, number: u64) {
        for tick in 0..2 * self.settings.election_ticks {
            for place in 0..self.nodes.len() {
                self.tick(place, &format!("silence {number} {tick} {place}"));
            }
        }
    }

    /// Calls a random node that believes it is the leader; there may be several.
    fn call_leader(&mut self, call: impl FnOnce(&mut Machine) -> Result<Outputs, Refusal>) {
        if let Some(place) = self.some_leader() {
            self.call(place, call);
        }
    }

    fn some_leader(&mut self) -> Option<usize> {
        let leads = |place: &usize| self.nodes[*place].machine.as_ref().is_some_and(Machine::is_leader);
        let leaders: Vec<usize> = (0..self.nodes.len()).filter(leads).collect();
        self.rng.pick(&leaders).copied()
    }

    /// Syncs the node and compacts its log up to the commit index.
    fn compact(&mut self, place: usize) {
        if self.nodes[place].machine.is_some() {
            self.sync(place);
            self.nodes[place].compact("state");
        }
    }

    /// Stops all faults. The group must elect a leader and converge on one log.
    fn settle(&mut self) {
        for place in 0..self.nodes.len() {
            if self.nodes[place].machine.is_none() {
                self.nodes[place].restart(self.settings);
            }
        }
        for round in 0..400 {
            for place in 0..self.nodes.len() {
                self.tick(place, &format!("settle {round} {place}"));
                self.sync(place);
            }
            let mut most = 3_000;
            while !self.wire.is_empty() && most > 0 {
                most -= 1;
                let message = self.wire.remove(0);
                let place = usize::from(message.to.0) - 1;
                self.call(place, |machine| Ok(machine.receive(message)));
                self.sync(place);
            }
            if self.is_settled() {
                return;
            }
        }
        let show = |node: &Node| {
            node.machine.as_ref().map(|machine| {
                let status = machine.status();
                format!(
                    "{} {} term {} last {} committed {} {}",
                    node.id, status.role, status.term, status.last_index, status.committed, status.membership
                )
            })
        };
        let statuses: Vec<_> = self.nodes.iter().filter_map(show).collect();
        panic!("the group does not converge: {}", statuses.join("; "));
    }

    fn is_settled(&self) -> bool {
        let statuses: Vec<_> = self.nodes.iter().filter_map(|node| Some(node.machine.as_ref()?.status())).collect();
        let Some(leader) = statuses.iter().filter(|status| status.role == "leader").max_by_key(|status| status.term)
        else {
            return false;
        };
        let members = leader.membership.nodes();
        let has_all = |(node, status): (&Node, &cluster::raft::Status)| {
            !members.contains(&node.id)
                || (status.committed, status.last_index) == (leader.committed, leader.last_index)
        };
        leader.committed == leader.last_index
            && !leader.membership.is_joint()
            && self.nodes.iter().zip(&statuses).all(has_all)
    }
}

/// The same membership with `one` added to or removed from the voters.
fn with_other(membership: &Membership, one: NodeId) -> Membership {
    let others = membership.voters.iter().copied().filter(|voter| *voter != one);
    let added = (!membership.is_voter(one)).then_some(one);
    let learners = membership.learners.iter().copied().filter(|learner| Some(*learner) != added);
    Membership::settled(others.chain(added), learners)
}

/// Statistics of one randomized execution.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Walked {
    /// The last index that was committed.
    pub committed: u64,
    /// Reads that were answered.
    pub reads: u64,
    /// Membership changes started.
    pub changes: u64,
}

/// Runs the execution for a seed. `Err` names the violated invariant, or says that the group did not converge.
pub fn walk(seed: u64) -> Result<Walked, String> {
    caught(|| {
        let mut walk = Walk::new(seed);
        for number in 0..STEPS {
            walk.step(number);
        }
        walk.settle();
        Walked { committed: walk.committed, reads: walk.reads_answered, changes: walk.changes }
    })
}
