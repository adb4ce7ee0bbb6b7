//! Parses and serializes one entry under `faults`: a start condition, a duration and exactly one declared fault.
//!
//! ```text
//!   { at: 5s, for: 1s, disk_error: { node: n2, operation: sync, file: wal, nth: 3 } } ◀──▶ FaultEntry
//!     ╰─ timing keys   ╰─ a fault key; its declaration parses the value
//! ```
//!
//! A fault that might never fire is rejected, because a run without it would be `vacuous`. A fault that overlaps itself is also
//! rejected, because ending the first occurrence would end the second.

use serde::Deserialize;

use super::action::Fault;
use super::declaration::{Declaration, Lasts};
use super::given::Given;
use super::trigger::{Condition, Cue, WhenText};
use super::{all, trigger};
use crate::yaml::{self, Checker, Contradiction, FieldPath, Node, Text, TimeRange, field, map, time_text, units};

const OCCURRENCES_MAX: u64 = 100_000;
const EVERY_MICROS_LEAST: u64 = 1_000;

/// The timing keys that an entry accepts besides the fault key.
const OWN_KEYS: [&str; 6] = ["at", "every", "from", "until", "when", "for"];

/// One entry under `faults`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FaultEntry {
    /// When it begins.
    pub times: Start,
    /// Duration. With `None`, the fault lasts until the workload ends, unless the action sets its own duration.
    pub lasts: Option<TimeRange>,
    /// What it does.
    pub action: Fault,
    /// Whether its node is the one that leads when it begins. Until then, `action` is about any node.
    pub is_on_leader: bool,
}

/// When a fault begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Start {
    /// Once.
    At {
        /// Start time, before the workload ends.
        micros: u64,
    },
    /// Repeatedly: first at `from` + `every`, then at intervals of `every`.
    Every {
        /// The interval, sampled each time; at least 1 ms.
        every: TimeRange,
        /// Start of the window.
        from_micros: u64,
        /// Latest start time; no later than the end of the workload.
        until_micros: u64,
    },
    /// Once, at the moment a trigger fires.
    When(Condition),
}

impl Start {
    /// A lower bound on the start time.
    pub fn from_micros(&self) -> u64 {
        match self {
            Self::At { micros } => *micros,
            Self::Every { from_micros, .. } => *from_micros,
            Self::When(trigger) => trigger.from_micros,
        }
    }
}

/// The unparsed timing fields of an entry.
#[derive(Deserialize)]
struct Timing {
    at: Option<Text>,
    every: Option<Text>,
    from: Option<Text>,
    until: Option<Text>,
    when: Option<WhenText>,
    #[serde(rename = "for")]
    lasts: Option<Text>,
}

impl Checker {
    /// Parses and validates a scenario's faults.
    pub fn faults(&mut self, entries: &[Node]) -> Vec<FaultEntry> {
        let path = FieldPath::root().key("faults");
        let read: Vec<(usize, FaultEntry)> = entries
            .iter()
            .enumerate()
            .filter_map(|(position, entry)| Some((position, self.fault(entry, &path.index(position))?)))
            .collect();
        self.one_owner_a_setting(&read);
        self.somebody_to_crash(&read);
        self.events_happen(&read, entries.len());
        read.into_iter().map(|(_, fault)| fault).collect()
    }

    fn fault(&mut self, entry: &Node, path: &FieldPath) -> Option<FaultEntry> {
        let keys: Vec<&'static str> = OWN_KEYS.into_iter().chain(all().map(|declared| declared.key)).collect();
        let mut entries = yaml::entries(entry, path, &keys, &mut self.notes);
        entries.retain(|(_, value)| *value != Node::Null);
        let own = entries.iter().copied().filter(|(key, _)| OWN_KEYS.contains(&key.as_str()));
        let timing: Timing = yaml::value(&Node::Map(own.cloned().collect()), path, &mut self.notes)?;
        let times = self.times(&timing, path);
        self.has_named_leader = false;
        let action = self.action(&entries, times, path);
        let is_on_leader = self.has_named_leader;
        if is_on_leader && matches!(action, Some(Fault::Bridge { .. } | Fault::RestoreBackup { .. })) {
            self.refuse(
                path.clone(),
                Contradiction::MeansNothing { key: "leader", reason: "this fault must know its node in advance" },
            );
        }
        let lasts = self.optional(&timing.lasts, units::time_range);
        if let (Some(text), Some(TimeRange { least_micros: 0, .. })) = (&timing.lasts, lasts) {
            self.refuse(text.path.clone(), Contradiction::ChangesNothing);
        }
        let (times, action) = (times?, action?);
        if let (Start::When(Condition { what: Cue::Probe { .. }, .. }), Fault::RestoreBackup { .. }) = (times, &action)
        {
            let reason = "the copy would have to be taken before the probe is hit";
            self.refuse(path.key("when"), Contradiction::MeansNothing { key: "probe", reason });
        }
        match (&action.declaration().effects.lasts, times, lasts) {
            (Lasts::OfItself(reason) | Lasts::AtOnce(reason), _, Some(_)) => {
                self.refuse(path.key("for"), Contradiction::ForMeansNothing { reason });
            }
            (Lasts::AsSaid, Start::Every { .. }, None) if timing.lasts.is_none() => {
                self.refuse(path.clone(), Contradiction::EveryNeedsFor);
            }
            (Lasts::AsSaid, Start::Every { every, .. }, Some(lasts)) if lasts.most_micros > every.least_micros => {
                let (longest, shortest) = (time_text(lasts.most_micros), time_text(every.least_micros));
                self.refuse(path.key("for"), Contradiction::OverlapsItself { longest, shortest });
            }
            _ => {}
        }
        Some(FaultEntry { times, lasts, action, is_on_leader })
    }

    /// Parses the entry's single fault key.
    fn action(&mut self, entries: &[&(String, Node)], times: Option<Start>, path: &FieldPath) -> Option<Fault> {
        let found: Vec<(&'static Declaration, &Node)> = all()
            .filter_map(|declared| {
                let (_, value) = entries.iter().find(|(key, _)| key == declared.key)?;
                Some((declared, value))
            })
            .collect();
        let [(declared, value)] = found[..] else {
            let valid = all().map(|declared| declared.key).collect::<Vec<_>>().join(", ");
            let found: Vec<&str> = found.iter().map(|(declared, _)| declared.key).collect();
            let found = if found.is_empty() { "none".to_string() } else { found.join(" and ") };
            self.refuse(path.clone(), Contradiction::OneAction { valid, found });
            return None;
        };
        let first_micros = times.map(|times| match times {
            Start::Every { every, from_micros, .. } => from_micros + every.least_micros,
            times => times.from_micros(),
        });
        (declared.read)(&mut Given::new(self, declared, value, path.key(declared.key), first_micros))
    }

    fn times(&mut self, raw: &Timing, path: &FieldPath) -> Option<Start> {
        match (&raw.at, &raw.every, &raw.when) {
            (None, None, Some(when)) => {
                if let Some(text) = &raw.until {
                    self.refuse(text.path.clone(), Contradiction::OnlyWithEvery { key: "until" });
                }
                let from_micros = self.value(&raw.from, 0, units::time);
                if let Some(text) = &raw.from {
                    self.before_the_end(from_micros, text);
                }
                self.trigger(when, from_micros, &path.key("when")).map(Start::When)
            }
            (Some(at), None, None) => {
                for (field, key) in [(&raw.from, "from"), (&raw.until, "until")] {
                    if let Some(text) = field {
                        self.refuse(text.path.clone(), Contradiction::OnlyWithEvery { key });
                    }
                }
                let micros = self.optional(&raw.at, units::time)?;
                self.before_the_end(micros, at);
                Some(Start::At { micros })
            }
            (None, Some(every), None) => self.times_every(raw, every),
            _ => {
                self.refuse(path.clone(), Contradiction::OneOfAtAndEvery);
                None
            }
        }
    }

    fn times_every(&mut self, raw: &Timing, every_text: &Text) -> Option<Start> {
        let end_micros = self.duration_micros;
        let every = self.optional(&raw.every, |text| units::time_range_from(text, EVERY_MICROS_LEAST))?;
        let from_micros = self.value(&raw.from, 0, units::time);
        let until_micros = self.value(&raw.until, end_micros, units::time);
        if let Some(until) = raw.until.as_ref().filter(|_| until_micros > end_micros) {
            self.refuse(until.path.clone(), Contradiction::AfterTheEnd { end: time_text(end_micros) });
        }
        let first_micros_most = from_micros + every.most_micros;
        if first_micros_most > until_micros || first_micros_most >= end_micros {
            let (first, until) = (time_text(first_micros_most), time_text(until_micros.min(end_micros)));
            self.refuse(every_text.path.clone(), Contradiction::MayNeverFire { first, until });
        }
        let times = until_micros.saturating_sub(from_micros) / every.least_micros;
        if times > OCCURRENCES_MAX {
            self.refuse(every_text.path.clone(), Contradiction::TooOften { times, times_max: OCCURRENCES_MAX });
        }
        Some(Start::Every { every, from_micros, until_micros })
    }

    pub fn before_the_end(&mut self, micros: u64, text: &Text) {
        if micros >= self.duration_micros {
            let end = time_text(self.duration_micros);
            self.refuse(text.path.clone(), Contradiction::AfterTheEnd { end });
        }
    }
}

impl FaultEntry {
    /// One line of YAML.
    pub fn to_yaml(&self) -> String {
        let Self { times, lasts, action, is_on_leader } = self;
        let mut fields = match times {
            Start::At { micros } => vec![field("at", time_text(*micros))],
            Start::Every { every, from_micros, until_micros } => vec![
                field("every", every),
                field("from", time_text(*from_micros)),
                field("until", time_text(*until_micros)),
            ],
            Start::When(waits) => {
                vec![field("when", trigger::write(waits)), field("from", time_text(waits.from_micros))]
            }
        };
        fields.extend(lasts.map(|lasts| field("for", lasts)));
        let declared = action.declaration();
        let value = (declared.write)(action);
        fields.push(field(
            declared.key,
            if *is_on_leader { value.replacen("node: any", "node: leader", 1) } else { value },
        ));
        map(fields)
    }

    /// The inverse of [`Self::to_yaml`]. The entry is not validated against any cluster or workload.
    pub fn from_yaml(text: &str) -> Option<Self> {
        let mut checker = Checker {
            notes: Vec::new(),
            node_count: u16::MAX,
            client_count: u32::MAX,
            duration_micros: units::TIME_MICROS_MAX,
            has_metadata: true,
            has_named_leader: false,
        };
        checker.fault(&yaml::load::tree(text).ok()?, &FieldPath::root())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fault::all;

    #[test]
    fn every_example_round_trips_through_yaml() {
        for declared in all() {
            let entry = FaultEntry::from_yaml(&format!("{{ at: 2s, {}: {} }}", declared.key, declared.example));
            let entry = entry.unwrap_or_else(|| panic!("the example of `{}` is invalid", declared.key));
            assert_eq!(FaultEntry::from_yaml(&entry.to_yaml()), Some(entry));
        }
    }
}
