//! The YAML value of one fault, and the field parsers that declarations use on it.
//!
//! ```text
//!   slow_disk: { node: any, by: 50 }
//!              given.node() ──▶ NodeChoice::Any          given.factor() ──▶ 50
//! ```
//!
//! The declaration supplies the default or the error text for a missing field, so parsers repeat neither. As in `yaml`, a parser
//! records each error and returns a placeholder.

use std::ops::RangeInclusive;

use serde::Deserialize;

use super::declaration::{Declaration, Form, Missing};
use super::parts::NodeChoice;
use crate::yaml::{
    self, Checker, Contradiction, FieldPath, Flaw, Latency, LatencyText, Member, Node, Text, TextOrMap, TimeRange,
    WHOLE_PPM, units, word,
};
use stormglass_runtime::{FileKind, Hit, MessageClass};

const FACTOR_MAX: u64 = 1_000_000;
const HITS_MAX: u64 = 1_000_000_000;
const BYTES_PER_SECOND_MAX: u64 = 1 << 40;

/// The value under a fault's key.
pub(super) struct Given<'g> {
    pub(super) checker: &'g mut Checker,
    pub(super) path: FieldPath,
    /// The fault's earliest start time, if it could be parsed.
    pub(super) first_micros: Option<u64>,
    declaration: &'static Declaration,
    value: &'g Node,
    entries: Vec<&'g (String, Node)>,
}

impl<'g> Given<'g> {
    /// Records errors for unknown and inapplicable fields.
    pub(super) fn new(
        checker: &'g mut Checker,
        declaration: &'static Declaration,
        value: &'g Node,
        path: FieldPath,
        first_micros: Option<u64>,
    ) -> Self {
        let mut entries = Vec::new();
        if let Form::Fields(fields) = &declaration.form {
            let keys: Vec<&'static str> = fields.iter().map(|field| field.key).collect();
            entries = yaml::entries(value, &path, &keys, &mut checker.notes);
            for field in fields.iter() {
                let is_given = entries.iter().any(|(key, value)| key == field.key && *value != Node::Null);
                if let (true, Missing::Must(reason)) = (is_given, field.missing) {
                    checker.refuse(path.key(field.key), Contradiction::MeansNothing { key: field.key, reason });
                }
            }
        }
        Self { checker, path, first_micros, declaration, value, entries }
    }

    /// Deserializes a field. Returns `None` if it is missing, and records an error if it is required.
    pub(super) fn field<'de, T: Deserialize<'de>>(&mut self, key: &'static str) -> Option<T> {
        let declared = self.declaration.fields().iter().find(|field| field.key == key);
        let declared =
            declared.unwrap_or_else(|| panic!("`{}` reads the undeclared field `{key}`", self.declaration.key));
        match self.entries.iter().find(|(name, value)| name == key && *value != Node::Null) {
            Some((_, value)) => yaml::value(value, &self.path.key(key), &mut self.checker.notes),
            None => {
                if declared.missing == Missing::Refused {
                    self.refuse(Flaw::Missing { key, purpose: declared.purpose });
                }
                None
            }
        }
    }

    /// Whether a field is present, valid or not.
    pub(super) fn has(&self, key: &str) -> bool {
        self.entries.iter().any(|(name, value)| name == key && *value != Node::Null)
    }

    /// Deserializes the fault's entire value.
    pub(super) fn whole<'de, T: Deserialize<'de>>(&mut self) -> Option<T> {
        yaml::value(self.value, &self.path, &mut self.checker.notes)
    }

    /// Records an error against the fault as a whole.
    pub(super) fn refuse(&mut self, flaw: impl Into<Flaw>) {
        self.checker.refuse(self.path.clone(), flaw);
    }

    /// Parses a field or its declared default. Returns `stand_in` if there is neither or the value is invalid.
    pub(super) fn value<T>(&mut self, key: &'static str, stand_in: T, parse: impl Fn(&str) -> Result<T, Flaw>) -> T {
        let text: Option<Text> = self.field(key);
        let declared = self.declaration.fields().iter().find(|field| field.key == key).map(|field| field.missing);
        match (text, declared) {
            (None, Some(Missing::Is(default))) => parse(default).unwrap_or(stand_in),
            (text, _) => self.checker.value(&text, stand_in, parse),
        }
    }

    /// Parses an optional field. Returns `None` if it is missing or invalid.
    pub(super) fn optional<T>(&mut self, key: &'static str, parse: impl FnOnce(&str) -> Result<T, Flaw>) -> Option<T> {
        let text = self.field(key);
        self.checker.optional(&text, parse)
    }

    pub(super) fn number(&mut self, key: &'static str, bounds: RangeInclusive<u64>) -> u64 {
        let (least, most) = bounds.into_inner();
        self.value(key, least, |text| units::whole_number(text, least, most))
    }

    pub(super) fn range(&mut self, key: &'static str) -> TimeRange {
        self.value(key, TimeRange::fixed(0), units::time_range)
    }

    /// Parses a duration range with a minimum.
    pub(super) fn range_from(&mut self, key: &'static str, least_micros: u64) -> TimeRange {
        self.value(key, TimeRange::fixed(least_micros), |text| units::time_range_from(text, least_micros))
    }

    /// Parses a duration with a minimum.
    pub(super) fn time_from(&mut self, key: &'static str, least_micros: u64) -> u64 {
        self.value(key, least_micros, |text| {
            let most = units::TIME_MICROS_MAX;
            units::within_bounds(text, units::time(text)?, least_micros, most, units::time_text)
        })
    }

    /// Parses `node`: a name, `any` or `leader`. Returns `Any` on error.
    pub(super) fn node(&mut self) -> NodeChoice {
        let text = self.field("node");
        self.named(text.as_ref())
    }

    /// Parses a node name, `any` or `leader`. Returns `Any` on error.
    pub(super) fn named(&mut self, text: Option<&Text>) -> NodeChoice {
        match text {
            Some(text) if text.text == "leader" => {
                self.checker.has_named_leader = true;
                NodeChoice::Any
            }
            Some(text) if text.text != "any" => self.checker.node(text).map_or(NodeChoice::Any, NodeChoice::Named),
            _ => NodeChoice::Any,
        }
    }

    /// Parses `by` as a slowdown factor.
    pub(super) fn factor(&mut self) -> u32 {
        self.number("by", 2..=FACTOR_MAX) as u32
    }

    /// Parses `by` as a nonzero offset.
    pub(super) fn shift(&mut self, parse: impl Fn(&str) -> Result<i64, Flaw>) -> i64 {
        let by = self.value("by", 1, parse);
        if by == 0 {
            self.checker.refuse(self.path.key("by"), Contradiction::ChangesNothing);
        }
        by
    }

    /// The field `bytes_per_second`, of a disk or of a link.
    pub(super) fn speed(&mut self) -> u64 {
        self.number("bytes_per_second", 1..=BYTES_PER_SECOND_MAX)
    }

    /// Parses `file` as a file type; `None` matches all.
    pub(super) fn file(&mut self) -> Option<FileKind> {
        self.optional("file", file_kind)
    }

    pub(super) fn latency(&mut self, key: &'static str) -> Option<Latency> {
        let raw: Option<TextOrMap<LatencyText>> = self.field(key);
        self.checker.latency(&raw, &self.path.key(key))
    }

    /// The fields `from` and `to`: two groups that do not overlap.
    pub(super) fn ends(&mut self) -> (Vec<Member>, Vec<Member>) {
        let (from, to): (Option<Vec<Text>>, Option<Vec<Text>>) = (self.field("from"), self.field("to"));
        let (Some(from), Some(to)) = (from, to) else { return (Vec::new(), Vec::new()) };
        let groups = [(&from[..], self.path.key("from")), (&to[..], self.path.key("to"))];
        let mut groups = self.checker.groups(&groups).into_iter();
        (groups.next().unwrap_or_default(), groups.next().unwrap_or_default())
    }

    /// Validates the partition groups at `path`.
    pub(super) fn partition(&mut self, groups: &[Vec<Text>], path: &FieldPath) -> Vec<Vec<Member>> {
        if groups.len() < 2 {
            self.checker.refuse(path.clone(), Contradiction::PartitionOfOneGroup);
        }
        let placed: Vec<_> =
            groups.iter().enumerate().map(|(position, group)| (group.as_slice(), path.index(position))).collect();
        self.checker.groups(&placed)
    }

    /// Parses the mutually exclusive `share`, `nth` and `count`, which select among the matching operations or messages.
    pub(super) fn hit(&mut self) -> Hit {
        if ["share", "nth", "count"].into_iter().filter(|key| self.has(key)).count() > 1 {
            self.refuse(Contradiction::OneHit);
        }
        let share = self.optional("share", |text| {
            let ppm = units::share(text)?;
            units::within_bounds(text, u64::from(ppm), 1, u64::from(WHOLE_PPM), |ppm| units::share_text(ppm as u32))
        });
        let number = |text: &str| units::whole_number(text, 1, HITS_MAX);
        match (share, self.optional("nth", number), self.optional("count", number)) {
            (Some(ppm), ..) => Hit::Share { ppm: ppm as u32 },
            (None, Some(number), _) => Hit::Nth { number },
            (None, None, Some(count)) => Hit::First { count },
            (None, None, None) => Hit::All,
        }
    }

    /// Rejects the fault if the cluster is too small for it to partition anything.
    pub(super) fn nodes_at_least(&mut self, least: u16, what: &'static str) {
        if self.checker.node_count < least {
            self.refuse(Contradiction::TooFewNodes { what, least });
        }
    }
}

/// A kind of message; `None` for any.
pub(super) fn message_kind(text: &str) -> Result<Option<MessageClass>, Flaw> {
    let mut kinds: Vec<(&'static str, Option<MessageClass>)> =
        MessageClass::all().iter().map(|kind| (kind.name(), Some(*kind))).collect();
    kinds.push(("any", None));
    word(text, &kinds)
}

/// A kind of file.
pub(super) fn file_kind(text: &str) -> Result<FileKind, Flaw> {
    word(text, &FileKind::ALL.map(|kind| (kind.name(), kind)))
}
