//! Triggers: faults that start on an event (`when`) instead of at a time (`at`).
//!
//! ```text
//!   when: { node: n2, operation: sync, file: wal, count: 3 }             n2's third sync of a log
//!   when: { message: write_back, from: n1, to: any, after: heal }        the first write-back of n1 after a heal
//!   when: { event: restart, node: n2 }                                   n2 is started again
//!   when: { probe: a flush fails, node: n1, delay: 3ms }                 3 ms after n1 hits that probe
//! ```
//!
//! A trigger fires when a disk operation takes effect, before its completion is reported, or when a message is handed to the
//! network. It fires once. A trigger that never fires makes the run `vacuous`.

use std::collections::BTreeSet;
use std::fmt;

use parking_lot::Mutex;
use serde::Deserialize;
use stormglass_runtime::{FileKind, FileOperation, MessageClass};
use stormglass_world::NodeId;

use super::action::Fault;
use super::declaration::Ends;
use super::entry::{FaultEntry, Start};
use super::given::{file_kind, message_kind};
use crate::yaml::{Checker, Contradiction, FieldPath, Member, Text, field, map, time_text, units, word};

const COUNT_MAX: u64 = 1_000_000_000;

const OF_OPERATIONS: &str = "it is only for a trigger that waits for an `operation`";
const OF_MESSAGES: &str = "it is only for a trigger that waits for a `message`";
const OF_NODES: &str = "use `from` and `to` to select a message's sender and receiver";
const HEAL_OF_NOBODY: &str = "a heal is not specific to a node";

/// A condition that starts a fault on the nth occurrence of an event.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Condition {
    /// What is counted.
    pub what: Cue,
    /// The occurrence that fires the trigger, from 1.
    pub count: u64,
    /// Counting starts after this event.
    pub after: Option<Event>,
    /// Nothing is counted before this time.
    pub from_micros: u64,
    /// How long after the event the fault begins.
    pub delay_micros: u64,
}

/// What a trigger counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cue {
    /// A disk operation.
    Operation {
        /// The node; `None` matches any.
        node: Option<NodeId>,
        /// The operation type.
        operation: FileOperation,
        /// The file type; `None` matches every file and directory.
        file: Option<FileKind>,
    },
    /// A message.
    Message {
        /// Which kind; `None` for any.
        message: Option<MessageClass>,
        /// The sender; `None` matches any.
        from: Option<Member>,
        /// The receiver; `None` matches any.
        to: Option<Member>,
    },
    /// An event caused by another fault.
    Event(Event),
    /// A hit of a probe in the code under test.
    Probe {
        /// Its name.
        probe: &'static str,
        /// The node; `None` for any node.
        node: Option<NodeId>,
    },
}

/// An event caused by a fault.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Event {
    /// A network fault ends.
    Heal,
    /// A crashed node restarts.
    Restart {
        /// Which; `None` for any.
        node: Option<NodeId>,
    },
}

impl Condition {
    /// Renames the members that the trigger refers to. Returns false if one of them was removed.
    pub fn rename(&mut self, renamed: &dyn Fn(Member) -> Option<Member>) -> bool {
        let node = |node: &mut Option<NodeId>| match *node {
            None => true,
            Some(known) => match renamed(Member::Node(known)) {
                Some(Member::Node(new)) => node.replace(new).is_some(),
                _ => false,
            },
        };
        let member = |member: &mut Option<Member>| match *member {
            None => true,
            Some(known) => renamed(known).is_some_and(|new| member.replace(new).is_some()),
        };
        match &mut self.what {
            Cue::Operation { node: whose, .. }
            | Cue::Probe { node: whose, .. }
            | Cue::Event(Event::Restart { node: whose }) => node(whose),
            Cue::Message { from, to, .. } => member(from) && member(to),
            Cue::Event(Event::Heal) => true,
        }
    }
}

impl fmt::Display for Condition {
    /// Formats as `number 3 of sync of a wal on n2 after heal`.
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "number {} of ", self.count)?;
        match self.what {
            Cue::Operation { node, operation, file } => {
                write!(formatter, "{operation}")?;
                clause(formatter, "of a", file)?;
                clause(formatter, "on", node)?;
            }
            Cue::Message { message, from, to } => {
                formatter.write_str(message.map_or("message", MessageClass::name))?;
                clause(formatter, "from", from)?;
                clause(formatter, "to", to)?;
            }
            Cue::Event(event) => write!(formatter, "{event}")?,
            Cue::Probe { probe, node } => {
                write!(formatter, "probe `{probe}`")?;
                clause(formatter, "on", node)?;
            }
        }
        clause(formatter, "after", self.after)?;
        if self.from_micros > 0 {
            write!(formatter, " from {} on", time_text(self.from_micros))?;
        }
        if self.delay_micros > 0 {
            write!(formatter, ", {} later", time_text(self.delay_micros))?;
        }
        Ok(())
    }
}

impl fmt::Display for Event {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Heal => formatter.write_str("heal"),
            Self::Restart { node: None } => formatter.write_str("restart"),
            Self::Restart { node: Some(node) } => write!(formatter, "restart of {node}"),
        }
    }
}

/// An unparsed trigger.
#[derive(Debug, Clone, Default, Deserialize)]
pub(super) struct WhenText {
    node: Option<Text>,
    operation: Option<Text>,
    file: Option<Text>,
    message: Option<Text>,
    from: Option<Text>,
    to: Option<Text>,
    event: Option<Text>,
    count: Option<Text>,
    after: Option<Text>,
    probe: Option<Text>,
    delay: Option<Text>,
}

impl Checker {
    pub(super) fn trigger(&mut self, raw: &WhenText, from_micros: u64, path: &FieldPath) -> Option<Condition> {
        let what = match (&raw.operation, &raw.message, &raw.event, &raw.probe) {
            (Some(_), None, None, None) => self.operation_of(raw)?,
            (None, Some(_), None, None) => self.message_of(raw),
            (None, None, Some(_), None) => Cue::Event(self.event_of(raw)?),
            (None, None, None, Some(probe)) => self.probe_of(raw, probe),
            _ => {
                self.refuse(path.clone(), Contradiction::OneHappening);
                return None;
            }
        };
        let count = self.value(&raw.count, 1, |text| units::whole_number(text, 1, COUNT_MAX));
        let events = [("heal", Event::Heal), ("restart", Event::Restart { node: None })];
        let after = self.optional(&raw.after, |text| word(text, &events));
        let delay_micros = self.value(&raw.delay, 0, units::time);
        Some(Condition { what, count, after, from_micros, delay_micros })
    }

    fn probe_of(&mut self, raw: &WhenText, probe: &Text) -> Cue {
        let after = (&raw.after, "after", "a probe is counted from the start, or from the time in `from`");
        self.not_here(&[
            (&raw.from, "from", OF_MESSAGES),
            (&raw.to, "to", OF_MESSAGES),
            (&raw.file, "file", OF_OPERATIONS),
            after,
        ]);
        Cue::Probe { probe: interned(&probe.text), node: self.node_or_any(&raw.node) }
    }

    fn operation_of(&mut self, raw: &WhenText) -> Option<Cue> {
        self.not_here(&[(&raw.from, "from", OF_MESSAGES), (&raw.to, "to", OF_MESSAGES)]);
        let operation = self.optional(&raw.operation, |text| {
            word(text, &FileOperation::ALL.map(|operation| (operation.name(), operation)))
        })?;
        Some(Cue::Operation { node: self.node_or_any(&raw.node), operation, file: self.optional(&raw.file, file_kind) })
    }

    fn message_of(&mut self, raw: &WhenText) -> Cue {
        self.not_here(&[(&raw.node, "node", OF_NODES), (&raw.file, "file", OF_OPERATIONS)]);
        Cue::Message {
            message: self.value(&raw.message, None, message_kind),
            from: self.member_or_any(&raw.from),
            to: self.member_or_any(&raw.to),
        }
    }

    fn event_of(&mut self, raw: &WhenText) -> Option<Event> {
        let others =
            [(&raw.from, "from", OF_MESSAGES), (&raw.to, "to", OF_MESSAGES), (&raw.file, "file", OF_OPERATIONS)];
        self.not_here(&others);
        let is_restart = self.optional(&raw.event, |text| word(text, &[("heal", false), ("restart", true)]))?;
        if !is_restart {
            self.not_here(&[(&raw.node, "node", HEAL_OF_NOBODY)]);
            return Some(Event::Heal);
        }
        Some(Event::Restart { node: self.node_or_any(&raw.node) })
    }

    fn not_here(&mut self, fields: &[(&Option<Text>, &'static str, &'static str)]) {
        for (text, key, reason) in fields {
            if let Some(text) = text {
                self.refuse(text.path.clone(), Contradiction::MeansNothing { key, reason });
            }
        }
    }

    fn node_or_any(&mut self, raw: &Option<Text>) -> Option<NodeId> {
        raw.as_ref().filter(|text| text.text != "any").and_then(|text| self.node(text))
    }

    fn member_or_any(&mut self, raw: &Option<Text>) -> Option<Member> {
        raw.as_ref().filter(|text| text.text != "any").and_then(|text| self.member(text))
    }

    /// Rejects triggers that wait for an event that no other fault causes. Skipped unless every fault parsed.
    pub(super) fn events_happen(&mut self, read: &[(usize, FaultEntry)], count: usize) {
        if read.len() < count {
            return;
        }
        for (position, fault) in read {
            let Start::When(trigger) = fault.times else { continue };
            let waited = match trigger.what {
                Cue::Event(event) => Some(event),
                _ => None,
            };
            for event in waited.into_iter().chain(trigger.after) {
                let happens = read.iter().any(|(other, fault)| other != position && causes(&fault.action, event));
                if !happens {
                    let path = FieldPath::root().key("faults").index(*position).key("when");
                    self.refuse(path, Contradiction::EventNeverHappens { event: event.to_string() });
                }
            }
        }
    }
}

/// Whether the end of a fault causes `event`.
fn causes(action: &Fault, event: Event) -> bool {
    let ends = match event {
        Event::Heal => Ends::Healed,
        Event::Restart { .. } => Ends::Restarted,
    };
    action.declaration().effects.ends == ends
}

/// Serializes a trigger, except for `from_micros`.
pub(super) fn write(trigger: &Condition) -> String {
    let Condition { what, count, after, from_micros: _, delay_micros } = trigger;
    let mut fields = match what {
        Cue::Operation { node, operation, file } => {
            let mut fields = vec![or_any("node", node), field("operation", operation)];
            fields.extend(file.map(|file| field("file", file)));
            fields
        }
        Cue::Message { message, from, to } => vec![or_any("message", message), or_any("from", from), or_any("to", to)],
        Cue::Probe { probe, node } => vec![field("probe", serde_json::Value::from(*probe)), or_any("node", node)],
        Cue::Event(Event::Heal) => vec![field("event", "heal")],
        Cue::Event(Event::Restart { node }) => vec![field("event", "restart"), or_any("node", node)],
    };
    fields.push(field("count", count));
    fields.extend((*delay_micros > 0).then(|| field("delay", time_text(*delay_micros))));
    fields.extend(after.map(|after| match after {
        Event::Heal => field("after", "heal"),
        Event::Restart { .. } => field("after", "restart"),
    }));
    map(fields)
}

fn or_any(key: &str, value: &Option<impl fmt::Display>) -> String {
    value.as_ref().map_or_else(|| field(key, "any"), |value| field(key, value))
}

/// Writes ` on n2`, or nothing without a value.
fn clause(formatter: &mut fmt::Formatter<'_>, words: &str, value: Option<impl fmt::Display>) -> fmt::Result {
    value.map_or(Ok(()), |value| write!(formatter, " {words} {value}"))
}

/// A probe's name, which lives as long as those in the code.
fn interned(name: &str) -> &'static str {
    static NAMES: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
    let mut names = NAMES.lock();
    names.get(name).copied().unwrap_or_else(|| {
        let name: &'static str = String::leak(name.to_string());
        names.insert(name);
        name
    })
}
