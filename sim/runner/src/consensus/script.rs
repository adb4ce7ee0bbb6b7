//! Golden-file tests for Raft: `scripts/*.txt` hold commands and their expected output, readable as protocol traces.
//!
//! ```text
//!   > timeout n1                                  a command; see `Stage::command` for the list
//!   n1: pre-candidate t0                          its immediate effect
//!   > deliver
//!   n1 > n2 pre-vote t1, log 0 t0                 a delivered message
//!   n2 > n1 pre-voted t1 yes => n1: candidate t1, stores vote n1      and its effect on the receiver
//! ```
//!
//! `REWRITE=1 cargo test -p sim --test runner script` regenerates the expected output; review the diff. The
//! properties in `invariants` are checked after every line.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;
use std::path::Path;

use bytes::Bytes;
use cluster::raft::{
    Body, Entry, HardState, Machine, Membership, Message, MessageBody, Outputs, Refusal, Settings, Stored,
};
use cluster::world::NodeId;
use engine::world::Rng;

use super::group::{Effects, Node};
use super::invariants::History;

const SETTINGS: Settings =
    Settings { election_ticks: 3, heartbeat_ticks: 1, entries_a_message: 100, messages_in_flight: 100, piece_bytes: 8 };

struct Stage {
    nodes: BTreeMap<NodeId, Node>,
    wire: Vec<Message>,
    /// Directed links that drop all messages.
    cut: BTreeSet<(NodeId, NodeId)>,
    /// Nodes whose disks sync only on the `sync` command.
    slow: BTreeSet<NodeId>,
    history: History,
    rng: Rng,
    settings: Settings,
    trace: String,
}

impl Stage {
    fn new() -> Self {
        Self {
            nodes: BTreeMap::new(),
            wire: Vec::new(),
            cut: BTreeSet::new(),
            slow: BTreeSet::new(),
            history: History::default(),
            rng: Rng::from_seed(1),
            settings: SETTINGS,
            trace: String::new(),
        }
    }

    fn command(&mut self, line: &str) {
        let words: Vec<&str> = line.split_whitespace().collect();
        let (command, rest) = words.split_first().expect("a command is not empty");
        let named = |place: usize| rest.get(place).unwrap_or_else(|| panic!("`{line}` is missing an argument"));
        let node =
            |place: usize| -> NodeId { named(place).parse().unwrap_or_else(|error| panic!("`{line}`: {error}")) };
        match *command {
            // The maximum number of entries per message.
            "limit" => self.settings.entries_a_message = named(0).parse().expect("a limit is a number"),
            // The initial members, then `|` and the nodes that start outside the group.
            "group" => self.group(rest),
            // Restarts a node with a log whose entries have these terms.
            "disk" => {
                let terms = rest[1..].iter().map(|term| term.parse().expect("a term is a number"));
                self.start_with(node(0), terms.collect());
            }
            // Ticks the node until it produces output.
            "timeout" => {
                let mut rng = self.rng.fork(line);
                self.call(node(0), None, move |machine| {
                    let ticks = (0..4 * SETTINGS.election_ticks).map(|_| machine.tick(&mut rng));
                    // Stop at the first tick that sends a message or persists state.
                    let role = |outputs: &Outputs| !outputs.messages.is_empty() || outputs.persist.is_some();
                    Ok(ticks.into_iter().find(role).unwrap_or_default())
                });
            }
            // A leader receives no messages for an election timeout.
            "lonely" => {
                for _ in 0..2 * SETTINGS.election_ticks {
                    let mut rng = self.rng.fork(line);
                    self.call(node(0), None, |machine| Ok(machine.tick(&mut rng)));
                    self.wire.clear();
                }
            }
            "tick" => {
                let mut rng = self.rng.fork(line);
                self.call(node(0), None, |machine| Ok(machine.tick(&mut rng)));
            }
            "propose" => {
                let commands = rest[1..].iter().map(|word| Bytes::copy_from_slice(word.as_bytes())).collect();
                self.call(node(0), None, |machine| machine.propose(commands).map(|(_, outputs)| outputs));
            }
            "read" => {
                let read = named(1).parse().expect("a read has a number");
                self.call(node(0), None, |machine| machine.read(read));
            }
            "change" => {
                let target = membership(&rest[1..]);
                self.call(node(0), None, |machine| machine.change(target));
            }
            "transfer" => self.call(node(0), None, |machine| machine.transfer(node(1))),
            // The first node campaigns as if the second, its leader, had asked for that.
            "depose" => self.call(node(0), None, |machine| {
                let term = machine.status().term;
                Ok(machine.receive(Message { from: node(1), to: node(0), term, body: MessageBody::Campaign }))
            }),
            "deliver" => self.deliver(rest),
            "lose" => self.wire.clear(),
            "cut" => self.cut(rest),
            "heal" => self.cut.clear(),
            "crash" => self.nodes.get_mut(&node(0)).expect("the node is in the group").crash(),
            "start" => self.nodes.get_mut(&node(0)).expect("the node is in the group").restart(self.settings),
            "slow" => drop(self.slow.insert(node(0))),
            "sync" => {
                self.slow.remove(&node(0));
                self.call(node(0), None, |_| Ok(Outputs::default()));
            }
            "compact" => self.nodes.get_mut(&node(0)).expect("the node is in the group").compact("state after"),
            "show" => self.show(),
            _ => panic!("unknown command `{command}`"),
        }
    }

    fn group(&mut self, words: &[&str]) {
        let (founders, others) = words.split_at(words.iter().position(|word| *word == "|").unwrap_or(words.len()));
        let founding = membership(founders);
        for id in founding.voters.iter().copied() {
            self.nodes.insert(id, Node::new(id, self.settings, Stored::founding(founding.clone())));
        }
        for id in others.iter().skip(1).map(|word| word.parse().expect("a valid node name")) {
            self.nodes.insert(id, Node::new(id, self.settings, Stored::default()));
        }
    }

    fn start_with(&mut self, id: NodeId, terms: Vec<u64>) {
        let node = self.nodes.get_mut(&id).expect("the node is in the group");
        node.disk.hard_state = HardState { term: terms.last().copied().unwrap_or(0), vote: None };
        node.disk.entries = (1..).zip(terms).map(|(index, term)| Entry { index, term, body: Body::Empty }).collect();
        node.crash();
        node.restart(self.settings);
    }

    /// `n3` cuts all links of that node; `n1 > n2` cuts one direction.
    fn cut(&mut self, words: &[&str]) {
        let names: Vec<NodeId> = words.iter().filter_map(|word| word.parse().ok()).collect();
        if words.contains(&">") {
            self.cut.insert((names[0], names[1]));
            return;
        }
        for (one, other) in self.nodes.keys().flat_map(|one| names.iter().map(move |other| (*one, *other))) {
            self.cut.extend([(one, other), (other, one)]);
        }
    }

    /// Delivers messages until none is left. With `n1 n2`, delivers only those already in flight from n1 to n2.
    fn deliver(&mut self, words: &[&str]) {
        let names: Vec<NodeId> = words.iter().map(|word| word.parse().expect("a valid node name")).collect();
        if let [from, to] = names[..] {
            let (now, later) = self.wire.drain(..).partition(|message| (message.from, message.to) == (from, to));
            self.wire = later;
            let now: Vec<Message> = now;
            return now.into_iter().for_each(|message| self.arrive(message));
        }
        while !self.wire.is_empty() {
            let message = self.wire.remove(0);
            self.arrive(message);
        }
    }

    fn arrive(&mut self, message: Message) {
        let words = message_text(&message);
        self.call(message.to, Some(words), |machine| Ok(machine.receive(message)));
    }

    /// Applies an event to a node, records the changes in the trace and checks the invariants.
    fn call(&mut self, id: NodeId, cause: Option<String>, call: impl FnOnce(&mut Machine) -> Result<Outputs, Refusal>) {
        let node = self.nodes.get_mut(&id).expect("the node is in the group");
        let Some(machine) = &mut node.machine else { return };
        let before = machine.clone();
        let (mut changes, mut told) = (Vec::new(), Effects::default());
        match call(machine) {
            Ok(outputs) => {
                let mut messages = node.take(outputs);
                if !self.slow.contains(&id) {
                    told = node.sync();
                    messages.append(&mut told.messages);
                }
                self.wire
                    .extend(messages.into_iter().filter(|message| !self.cut.contains(&(message.from, message.to))));
            }
            Err(refusal) => changes.push(format!("refused: {refusal}")),
        }
        changes.extend(changed(&before, node.machine.as_ref().expect("the node is running"), &told));
        let changes = if changes.is_empty() { String::new() } else { format!("{id}: {}", changes.join(", ")) };
        match (cause, changes.is_empty()) {
            (Some(cause), true) => self.trace += &format!("{cause}\n"),
            (Some(cause), false) => self.trace += &format!("{cause} => {changes}\n"),
            (None, true) => {}
            (None, false) => self.trace += &format!("{changes}\n"),
        }
        let machines = self.nodes.iter().filter_map(|(id, node)| Some((*id, node.machine.as_ref()?)));
        if let Err(broken) = self.history.check(Some(&before), machines) {
            panic!("{broken}, after\n{}", self.trace);
        }
    }

    fn show(&mut self) {
        for (id, node) in &self.nodes {
            let Some(machine) = &node.machine else {
                let _ = writeln!(self.trace, "{id} is down");
                continue;
            };
            let (status, log) = (machine.status(), machine.log());
            let entries: Vec<String> =
                log.from(log.start_index() + 1, usize::MAX).iter().map(|entry| entry.term.to_string()).collect();
            let start = if log.start_index() > 0 { format!("[to {}] ", log.start_index()) } else { String::new() };
            let (role, term, committed) = (status.role, status.term, status.committed);
            let entries = if entries.is_empty() { "-".to_string() } else { entries.join(" ") };
            let _ = writeln!(
                self.trace,
                "{id} {role} t{term}, log {start}{entries}, committed {committed}; {}",
                status.membership
            );
        }
    }
}

/// Parses `n1 n2 | n3`: voters, then `|` and learners.
fn membership(words: &[&str]) -> Membership {
    let (voters, learners) = words.split_at(words.iter().position(|word| *word == "|").unwrap_or(words.len()));
    let names = |words: &[&str]| -> Vec<NodeId> { words.iter().filter_map(|word| word.parse().ok()).collect() };
    Membership::settled(names(voters), names(learners))
}

/// Describes the changes between two states of a node.
fn changed(before: &Machine, after: &Machine, told: &Effects) -> Vec<String> {
    let (was, is) = (before.status(), after.status());
    let mut changes = Vec::new();
    if (was.role, was.term) != (is.role, is.term) {
        changes.push(format!("{} t{}", is.role, is.term));
    }
    for persist in &told.persisted {
        if let Some(snapshot) = &persist.snapshot {
            changes.push(format!("takes over the state after {}", snapshot.index));
        }
        if let Some(vote) = persist.hard_state.vote.filter(|_| is.role != "leader" && persist.entries.is_none()) {
            changes.push(format!("votes for {vote}"));
        }
        if let Some((after, entries)) = &persist.entries {
            let lost = if *after < was.last_index {
                format!(" over {} of its own", was.last_index - after)
            } else {
                String::new()
            };
            let entries: Vec<String> = entries.iter().map(entry_text).collect();
            changes.push(format!("stores {}{lost}", entries.join(", ")));
        }
    }
    if is.committed != was.committed {
        changes.push(format!("commits {}", is.committed));
    }
    for read in &told.reads {
        changes.push(match read.index {
            Some(index) => format!("read {} may be answered at {index}", read.read),
            None => format!("read {} must be asked of another", read.read),
        });
    }
    changes
}

/// Formats an entry compactly: `5:t2 x`.
fn entry_text(entry: &Entry) -> String {
    let Entry { index, term, body } = entry;
    match body {
        Body::Empty => format!("{index}:t{term}"),
        Body::Command(command) => format!("{index}:t{term} {}", command.escape_ascii()),
        Body::Membership(membership) => format!("{index}:t{term} ({membership})"),
    }
}

fn message_text(message: &Message) -> String {
    use cluster::raft::MessageBody as Says;
    let answer = |is_granted: bool| if is_granted { "yes" } else { "no" };
    let Message { from, to, term, body } = message;
    let words = match body {
        Says::PreVote { last_index, last_term } => format!("pre-vote t{term}, log {last_index} t{last_term}"),
        Says::PreVoted { is_granted } => format!("pre-voted t{term} {}", answer(*is_granted)),
        Says::Vote { last_index, last_term, .. } => format!("vote t{term}, log {last_index} t{last_term}"),
        Says::Voted { is_granted } => format!("voted t{term} {}", answer(*is_granted)),
        Says::Append { previous_index, previous_term, entries, committed } => {
            let entries: Vec<String> = entries.iter().map(entry_text).collect();
            let entries = if entries.is_empty() { "nothing".to_string() } else { entries.join(", ") };
            format!("append t{term} behind {previous_index} t{previous_term}: {entries}; committed {committed}")
        }
        Says::Appended { index } => format!("appended t{term} {index}"),
        Says::Conflict { previous_index, index, term: of } => {
            format!("conflict t{term} at {previous_index}, perhaps {index} t{of}")
        }
        Says::Heartbeat { committed, round } => format!("heartbeat t{term}, committed {committed}, round {round}"),
        Says::Alive { round } => format!("alive t{term}, round {round}"),
        Says::Piece { index, offset, data, total_bytes, .. } => {
            format!("state after {index} t{term}: bytes {offset} to {} of {total_bytes}", offset + data.len() as u64)
        }
        Says::Received { index, offset } => format!("received t{term} {offset} bytes of {index}"),
        Says::Campaign => format!("campaign t{term}"),
        Says::NewerTerm => format!("newer term t{term}"),
    };
    format!("{from} > {to} {words}")
}

/// Replays a script. Returns its commands and comments with the current output.
fn play(script: &str) -> String {
    let mut stage = Stage::new();
    for line in script.lines() {
        let command = line.strip_prefix("> ");
        // Other lines are the previously recorded output.
        if command.is_some() || line.starts_with('#') || line.is_empty() {
            let _ = writeln!(stage.trace, "{line}");
        }
        if let Some(command) = command {
            stage.command(command);
        }
    }
    stage.trace
}

#[test]
fn every_script_produces_its_recorded_output() {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("runner/src/consensus/scripts");
    let mut scripts: Vec<_> = std::fs::read_dir(&folder)
        .expect("the scripts are readable")
        .map(|entry| entry.expect("the scripts are readable").path())
        .collect();
    scripts.sort();
    let is_rewritten = std::env::var_os("REWRITE").is_some();
    let mut different = Vec::new();
    for path in &scripts {
        let script = std::fs::read_to_string(path).expect("the scripts are readable");
        let now = play(&script);
        if is_rewritten {
            std::fs::write(path, &now).expect("the scripts are readable");
        } else if now != script {
            let line = now.lines().zip(script.lines()).position(|(now, then)| now != then).unwrap_or(0);
            let (now, then) = (now.lines().nth(line), script.lines().nth(line));
            different.push(format!("{}, line {}: got {now:?}, expected {then:?}", path.display(), line + 1));
        }
    }
    assert!(scripts.len() >= 12, "the scripts are in {}", folder.display());
    assert!(different.is_empty(), "{}\nrun with REWRITE=1 to update the scripts", different.join("\n"));
}
