//! Field parsers shared by all scenario sections: durations, nodes, member groups. Each records errors and continues.
//!
//! A parser always returns a value: the one in the file, the default if the field is missing, or a placeholder if it is invalid.
//! One error therefore does not hide others.

use stormglass_world::NodeId;

use super::contradiction::Contradiction;
use super::flaw::{Flaw, nearest};
use super::link::{Latency, Member};
use super::path::FieldPath;
use super::text::{LatencyText, Text, TextOrMap};
use super::tree::Note;
use super::units;

/// The errors found so far, and the context shared between sections.
#[derive(Default)]
pub struct Checker {
    pub notes: Vec<Note>,
    /// Nodes are `n1` to `n<count>`.
    pub node_count: u16,
    /// Clients are `c0` and so on.
    pub client_count: u32,
    /// How long the workload lasts.
    pub duration_micros: u64,
    /// Whether the cluster has a metadata group.
    pub has_metadata: bool,
    /// Whether the fault that is being read says `node: leader`.
    pub has_named_leader: bool,
}

impl Checker {
    pub fn refuse(&mut self, path: FieldPath, flaw: impl Into<Flaw>) {
        self.notes.push((path, flaw.into()));
    }

    /// The value of a field; `default` where it is missing or wrong.
    pub fn value<T>(&mut self, text: &Option<Text>, default: T, parse: impl FnOnce(&str) -> Result<T, Flaw>) -> T {
        self.optional(text, parse).unwrap_or(default)
    }

    /// Parses a field that others are validated against. Returns `missing` if it is absent. If it is invalid, returns `stand_in`,
    /// which must not cause follow-on errors.
    pub fn measure<T>(
        &mut self,
        text: &Option<Text>,
        missing: T,
        stand_in: T,
        parse: impl FnOnce(&str) -> Result<T, Flaw>,
    ) -> T {
        self.value(text, if text.is_some() { stand_in } else { missing }, parse)
    }

    /// The value of a field; `None` where it is missing or wrong.
    pub fn optional<T>(&mut self, text: &Option<Text>, parse: impl FnOnce(&str) -> Result<T, Flaw>) -> Option<T> {
        self.parsed(text.as_ref()?, parse)
    }

    /// The value of a text; `None` where it is wrong.
    pub fn parsed<T>(&mut self, text: &Text, parse: impl FnOnce(&str) -> Result<T, Flaw>) -> Option<T> {
        parse(&text.text).map_err(|flaw| self.refuse(text.path.clone(), flaw)).ok()
    }

    /// The text of a required field; empty if it is missing.
    pub fn required(
        &mut self,
        text: &Option<Text>,
        around: &FieldPath,
        key: &'static str,
        purpose: &'static str,
    ) -> String {
        match text {
            Some(text) if !text.text.is_empty() => text.text.clone(),
            _ => {
                self.refuse(around.clone(), Flaw::Missing { key, purpose });
                String::new()
            }
        }
    }

    /// Refuses the map at `around` if it lacks `key`, whose value is `field`.
    pub fn refuse_if_missing<T>(
        &mut self,
        field: &Option<T>,
        around: &FieldPath,
        key: &'static str,
        purpose: &'static str,
    ) {
        if field.is_none() {
            self.refuse(around.clone(), Flaw::Missing { key, purpose });
        }
    }

    /// A time that must not be 0.
    pub fn positive_time(&mut self, text: &Option<Text>, default_micros: u64) -> u64 {
        self.value(text, default_micros, positive_time)
    }

    pub fn latency(&mut self, raw: &Option<TextOrMap<LatencyText>>, path: &FieldPath) -> Option<Latency> {
        let (median, p99) = match raw.as_ref()? {
            TextOrMap::Text(text) => {
                let micros = self.parsed(text, units::time)?;
                return Some(Latency { median_micros: micros, p99_micros: micros });
            }
            TextOrMap::Map(latency) => (&latency.median, &latency.p99),
        };
        for (field, key) in [(median, "median"), (p99, "p99")] {
            self.refuse_if_missing(field, path, key, "write { median: 1ms, p99: 10ms }, or 1ms");
        }
        let (median_micros, p99_micros) = (self.optional(median, units::time)?, self.optional(p99, units::time)?);
        if p99_micros < median_micros {
            let (median, p99) = (units::time_text(median_micros), units::time_text(p99_micros));
            self.refuse(path.clone(), Contradiction::PercentileBelowMedian { median, p99 });
        }
        Some(Latency { median_micros, p99_micros })
    }

    /// A node's name; `None` where it is wrong.
    pub fn node(&mut self, text: &Text) -> Option<NodeId> {
        let count = self.node_count;
        self.parsed(text, |name| node_name(name, count))
    }

    /// Parses a required node name.
    pub fn node_required(&mut self, text: &Option<Text>, path: &FieldPath) -> Option<NodeId> {
        self.refuse_if_missing(text, path, "node", "the target node, e.g. n1");
        self.node(text.as_ref()?)
    }

    /// The members of groups that may not overlap.
    pub fn groups(&mut self, groups: &[(&[Text], FieldPath)]) -> Vec<Vec<Member>> {
        let mut seen = Vec::new();
        let mut read = Vec::new();
        for (texts, path) in groups {
            if texts.is_empty() {
                self.refuse(path.clone(), Contradiction::GroupEmpty);
            }
            let mut members = Vec::new();
            for text in *texts {
                let Some(member) = self.member(text) else { continue };
                if seen.contains(&member) {
                    let member = member.to_string();
                    self.refuse(text.path.clone(), Contradiction::GroupsOverlap { member });
                }
                seen.push(member);
                members.push(member);
            }
            read.push(members);
        }
        read
    }

    pub fn member(&mut self, text: &Text) -> Option<Member> {
        let (node_count, client_count) = (self.node_count, self.client_count);
        self.parsed(text, |name| member_name(name, node_count, client_count))
    }

    /// Senders and receivers, as two groups that do not overlap.
    pub fn senders_and_receivers(
        &mut self,
        from: &Option<Vec<Text>>,
        to: &Option<Vec<Text>>,
        path: &FieldPath,
    ) -> (Vec<Member>, Vec<Member>) {
        for (field, key, purpose) in [(from, "from", "the senders, e.g. [n1]"), (to, "to", "the receivers, e.g. [n2]")]
        {
            self.refuse_if_missing(field, path, key, purpose);
        }
        let (Some(from), Some(to)) = (from, to) else { return (Vec::new(), Vec::new()) };
        let mut groups = self.groups(&[(from, path.key("from")), (to, path.key("to"))]).into_iter();
        (groups.next().unwrap_or_default(), groups.next().unwrap_or_default())
    }
}

/// Maps a keyword to its value.
pub fn word<T: Copy>(text: &str, meanings: &[(&'static str, T)]) -> Result<T, Flaw> {
    let plain = |byte: u8| if byte == b'-' { b'_' } else { byte.to_ascii_lowercase() };
    let same = |word: &str| word.bytes().map(plain).eq(text.bytes().map(plain));
    if let Some((_, meaning)) = meanings.iter().find(|(word, _)| same(word)) {
        return Ok(*meaning);
    }
    let valid = || meanings.iter().map(|(word, _)| *word);
    Err(Flaw::UnknownWord {
        word: text.to_string(),
        nearest: nearest(text, valid()),
        valid: valid().map(str::to_string).collect(),
    })
}

pub fn positive_time(text: &str) -> Result<u64, Flaw> {
    units::within_bounds(text, units::time(text)?, 1, units::TIME_MICROS_MAX, units::time_text)
}

pub fn node_name(name: &str, count: u16) -> Result<NodeId, Flaw> {
    match name.parse::<NodeId>() {
        Ok(node) if (1..=count).contains(&node.0) => Ok(node),
        Ok(_) => Err(Flaw::UnknownNode { node: name.to_string(), count: u64::from(count) }),
        Err(_) => Err(Flaw::NotUnderstood { text: name.to_string(), expected: "a node name, e.g. n1" }),
    }
}

pub fn member_name(name: &str, node_count: u16, client_count: u32) -> Result<Member, Flaw> {
    let expected = "a node or client name, e.g. n1 or c0";
    let not_understood = Flaw::NotUnderstood { text: name.to_string(), expected };
    let Some(digits) = name.strip_prefix('c') else {
        return match node_name(name, node_count) {
            Ok(node) => Ok(Member::Node(node)),
            Err(Flaw::NotUnderstood { .. }) => Err(not_understood),
            Err(flaw) => Err(flaw),
        };
    };
    match units::whole_number(digits, 0, u64::from(u32::MAX)) {
        // `c01` and `c1` must not both be names of one client.
        Ok(number) if number.to_string() != digits => Err(not_understood),
        Ok(number) if number < u64::from(client_count) => Ok(Member::Client(number as u32)),
        Ok(_) => Err(Flaw::UnknownClient { client: name.to_string(), count: u64::from(client_count) }),
        Err(_) => Err(not_understood),
    }
}
