//! Exhaustive model checking of a small Raft group: all message orders, losses and duplicates, timeouts, crashes at every point, and
//! a membership change.
//!
//! ```text
//!   state = state machines, disks, every message ever sent, and the remaining event budget
//!   a message stays in the state, so it may arrive at any time, repeatedly or never; loss needs no separate event
//!   a node may crash between events or during one: in that case some messages are sent but nothing is synced
//! ```
//!
//! This explores the production state machine directly, without `stateright`. The machine can be cloned, compared and hashed.
//! A violation is reported with its shortest trace.

use std::collections::BTreeMap;
use std::fmt;
use std::hash::Hash;
use std::ops::Deref;
use std::sync::Arc;

use bytes::Bytes;
use cluster::raft::{Machine, Membership, Message, Outputs, Settings, Stored};
use cluster::world::NodeId;
use engine::world::Rng;
use engine::world::search::{Counterexample, search};
use xxhash_rust::xxh3::Xxh3;

use super::group::Node;
use super::invariants::History;

/// The bounds of an exploration: the group size and the maximum number of each event.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Scope {
    /// The display name.
    pub name: &'static str,
    /// Nodes in the initial membership.
    pub founders: u16,
    /// Additional nodes that start outside the group.
    pub others: u16,
    /// Election timeouts.
    pub timeouts: u8,
    /// Proposals.
    pub proposals: u8,
    /// Crashes, each followed by a restart.
    pub crashes: u8,
    /// Membership changes.
    pub changes: u8,
}

impl Scope {
    /// The built-in scopes, smallest first. Each takes seconds to explore.
    pub const ALL: [Self; 3] = [
        Self { name: "an election and a proposal", proposals: 1, ..Self::ELECTION },
        Self { name: "a change of one voter of two", founders: 2, others: 1, changes: 1, ..Self::ELECTION },
        Self { name: "an election, a proposal and a crash", proposals: 1, crashes: 1, ..Self::ELECTION },
    ];

    const ELECTION: Self =
        Self { name: "an election", founders: 3, others: 0, timeouts: 1, proposals: 0, crashes: 0, changes: 0 };
}

/// Successor states, each with the index of the node that changed and the event.
type Successors = Vec<(usize, Event, State)>;

/// Statistics of an exploration.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Explored {
    /// Distinct states.
    pub states: u64,
    /// Transitions.
    pub steps: u64,
    /// States with a leader.
    pub led: u64,
    /// The highest index that was committed.
    pub committed_most: u64,
}

#[derive(Debug, Clone)]
struct State {
    nodes: Vec<Known<Node>>,
    /// Every message that was ever sent, by its hash.
    messages: Arc<BTreeMap<u128, Arc<Message>>>,
    history: Known<History>,
    left: Scope,
}

/// A value that is shared by many states, with its hash.
#[derive(Debug, Clone)]
struct Known<T> {
    value: Arc<T>,
    hash: u128,
}

impl<T: Hash> Known<T> {
    fn new(value: T) -> Self {
        Self { hash: hash(&value), value: Arc::new(value) }
    }
}

impl<T> Deref for Known<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

fn hash(value: &impl Hash) -> u128 {
    let mut hasher = Xxh3::new();
    value.hash(&mut hasher);
    hasher.digest128()
}

/// The shortest possible timeouts, so that a single tick triggers an election.
const SETTINGS: Settings =
    Settings { election_ticks: 1, heartbeat_ticks: 1, entries_a_message: 2, messages_in_flight: 2, piece_bytes: 1 };

/// A state transition.
#[derive(Debug, Clone)]
enum Event {
    Arrives(Arc<Message>),
    LosesPatience(NodeId),
    Proposes(NodeId),
    ChangesMembers(NodeId),
    Crashes(NodeId),
    /// The node handles the inner event but crashes before syncing.
    DiesOf(Box<Event>, NodeId),
}

impl fmt::Display for Event {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Arrives(message) => {
                let Message { from, to, term, body } = &**message;
                write!(formatter, "{from} > {to}, term {term}: {body:?}")
            }
            Self::LosesPatience(node) => write!(formatter, "{node} times out"),
            Self::Proposes(node) => write!(formatter, "{node} proposes"),
            Self::ChangesMembers(node) => write!(formatter, "{node} changes the membership"),
            Self::Crashes(node) => write!(formatter, "{node} crashes and restarts"),
            Self::DiesOf(event, node) => {
                write!(formatter, "{event}; {node} crashes before syncing, and restarts")
            }
        }
    }
}

/// A node's state after an event, and the messages that it sent.
struct Happened {
    node: Known<Node>,
    sent: Vec<(u128, Arc<Message>)>,
    /// The number of messages sent before the sync.
    at_once: usize,
}

/// Memoized delivery results by (node hash, message hash); `None` if the delivery had no effect.
type Deliveries = BTreeMap<(u128, u128), Option<Happened>>;

impl State {
    fn beginning(scope: Scope) -> Self {
        let founding = Stored::founding(Membership::settled((1..=scope.founders).map(NodeId), []));
        let nodes = (1..=scope.founders + scope.others).map(|id| {
            let stored = if id <= scope.founders { founding.clone() } else { Stored::default() };
            Known::new(Node::new(NodeId(id), SETTINGS, stored))
        });
        Self { nodes: nodes.collect(), messages: Arc::default(), history: Known::new(History::default()), left: scope }
    }

    fn hash(&self) -> u128 {
        let nodes: Vec<u128> = self.nodes.iter().map(|node| node.hash).collect();
        // Message hashes are effectively random, so their sum is a good hash of the set.
        let messages = self.messages.keys().fold(0_u128, |sum, hash| sum.wrapping_add(*hash));
        hash(&(nodes, messages, self.history.hash, self.left))
    }

    /// Applies `call` to a copy of the node and syncs it; `None` if the node rejects the call.
    fn call(&self, place: usize, call: impl FnOnce(&mut Machine) -> Option<Outputs>) -> Option<Happened> {
        let mut node = Node::clone(&self.nodes[place].value);
        let outputs = call(node.machine.as_mut()?)?;
        let mut messages = node.take(outputs);
        let at_once = messages.len();
        messages.extend(node.sync().messages);
        let sent = messages.into_iter().map(|message| (hash(&message), Arc::new(message))).collect();
        Some(Happened { node: Known::new(node), sent, at_once })
    }

    /// Adds the state after an event and, if the crash budget allows, the state in which the node crashed before syncing.
    fn after(&self, place: usize, event: Event, happened: &Happened, left: Scope, next: &mut Successors) {
        if left.crashes > 0 && happened.at_once > 0 {
            let left = Scope { crashes: left.crashes - 1, ..left };
            let died = self.with(place, &self.restarted(place), &happened.sent[..happened.at_once]);
            let event = Event::DiesOf(Box::new(event.clone()), self.nodes[place].id);
            next.push((place, event, Self { left, ..died }));
        }
        next.push((place, event, Self { left, ..self.with(place, &happened.node, &happened.sent) }));
    }

    /// The node after a crash and an immediate restart. Longer downtime is equivalent to receiving no messages.
    fn restarted(&self, place: usize) -> Known<Node> {
        let mut node = Node::clone(&self.nodes[place].value);
        node.crash();
        node.restart(SETTINGS);
        Known::new(node)
    }

    fn with(&self, place: usize, node: &Known<Node>, sent: &[(u128, Arc<Message>)]) -> Self {
        let mut next = self.clone();
        for (hash, message) in sent.iter().filter(|(hash, _)| !self.messages.contains_key(hash)) {
            Arc::make_mut(&mut next.messages).insert(*hash, Arc::clone(message));
        }
        next.nodes[place] = node.clone();
        next
    }

    fn successors(&self, known: &mut Deliveries) -> Successors {
        let mut next = Vec::new();
        for place in 0..self.nodes.len() {
            self.deliveries(place, known, &mut next);
            self.calls(place, &mut next);
        }
        next
    }

    fn deliveries(&self, place: usize, known: &mut Deliveries, next: &mut Successors) {
        let node = &self.nodes[place];
        for (hash, message) in self.messages.iter().filter(|(_, message)| message.to == node.id) {
            // The result depends only on the node and the message, so it can be memoized.
            let happened = known.entry((node.hash, *hash)).or_insert_with(|| {
                let happened = self.call(place, |machine| Some(machine.receive(Message::clone(message))))?;
                (happened.node.hash != node.hash || !happened.sent.is_empty()).then_some(happened)
            });
            if let Some(happened) = happened {
                self.after(place, Event::Arrives(Arc::clone(message)), happened, self.left, next);
            }
        }
    }

    /// Adds the local events of a node: timeouts, proposals, membership changes and crashes.
    fn calls(&self, place: usize, next: &mut Successors) {
        let (node, left) = (&self.nodes[place], self.left);
        let Some(machine) = &node.machine else { return };
        let mut add = |event, happened: Option<Happened>, left: Scope| {
            if let Some(happened) = happened {
                self.after(place, event, &happened, left, next);
            }
        };
        // Symmetry reduction: only the first node may time out first. Any other gives the same states up to renaming.
        let is_like_others = self.messages.is_empty() && place > 0;
        if left.timeouts > 0 && !machine.is_leader() && !is_like_others {
            let happened = self.call(place, |machine| Some(machine.tick(&mut Rng::from_seed(0))));
            add(Event::LosesPatience(node.id), happened, Scope { timeouts: left.timeouts - 1, ..left });
        }
        if left.proposals > 0 && machine.is_leader() {
            let command = Bytes::from(vec![b'a' + left.proposals]);
            let happened = self.call(place, |machine| Some(machine.propose(vec![command]).ok()?.1));
            add(Event::Proposes(node.id), happened, Scope { proposals: left.proposals - 1, ..left });
        }
        if left.changes > 0 && machine.is_leader() {
            // Remove the first voter and make all other nodes voters.
            let first = machine.status().membership.voters.first().copied();
            let others = self.nodes.iter().map(|node| node.id).filter(|id| Some(*id) != first);
            let happened = self.call(place, |machine| machine.change(Membership::settled(others, [])).ok());
            add(Event::ChangesMembers(node.id), happened, Scope { changes: left.changes - 1, ..left });
        }
        if left.crashes > 0 {
            let crashed = self.with(place, &self.restarted(place), &[]);
            let left = Scope { crashes: left.crashes - 1, ..left };
            next.push((place, Event::Crashes(node.id), Self { left, ..crashed }));
        }
    }

    fn machines(&self) -> impl Iterator<Item = (NodeId, &Machine)> + Clone {
        self.nodes.iter().filter_map(|node| Some((node.id, node.machine.as_ref()?)))
    }
}

/// Visits every state within `scope` and checks the invariants. Calls `progress` periodically with the number of states visited.
/// `Err` names the violated invariant and gives the trace.
pub fn explore(scope: Scope, progress: &mut dyn FnMut(u64)) -> Result<Explored, String> {
    let mut known = Deliveries::new();
    let mut explored = Explored::default();
    let visit = |state: &State, successors: &mut Vec<(Event, State)>| {
        explored.states += 1;
        explored.led += u64::from(state.machines().any(|(_, machine)| machine.is_leader()));
        let committed = state.machines().map(|(_, machine)| machine.status().committed).max();
        explored.committed_most = explored.committed_most.max(committed.unwrap_or(0));
        if explored.states.is_multiple_of(4_096) {
            progress(explored.states);
        }
        for (place, event, mut next) in state.successors(&mut known) {
            explored.steps += 1;
            let mut history = History::clone(&next.history.value);
            if let Err(broken) = history.check(state.nodes[place].machine.as_ref(), next.machines()) {
                return Err((broken, event));
            }
            next.history = Known::new(history);
            successors.push((event, next));
        }
        Ok(())
    };
    match search(State::beginning(scope), State::hash, visit) {
        Ok(_) => Ok(explored),
        Err(Counterexample { steps, flaw: (broken, last) }) => {
            let events: Vec<String> = steps.iter().chain([&last]).map(Event::to_string).collect();
            Err(format!("{broken}; counterexample:\n{}", events.join("\n")))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `.ci/night` sets `THOROUGH`.
    #[test]
    fn the_papers_properties_hold_in_every_state_of_the_smallest_scopes() {
        let explored = explore(Scope::ELECTION, &mut |_| ()).unwrap_or_else(|broken| panic!("{broken}"));
        assert!(explored.states > 100 && explored.led > 0 && explored.committed_most >= 1, "{explored:?}");
        for scope in Scope::ALL[..2].iter().filter(|_| std::env::var_os("THOROUGH").is_some()) {
            let explored = explore(*scope, &mut |_| ()).unwrap_or_else(|broken| panic!("{}: {broken}", scope.name));
            assert!(explored.states > 20_000 && explored.committed_most >= 2, "{}: {explored:?}", scope.name);
        }
    }
}
