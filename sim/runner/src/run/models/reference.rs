//! The reference model of keys: plain maps, and what one request does to them.
//! It shares no logic with the node. `possible.rs` applies it to concurrent requests and unknown outcomes.

use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use serde_json::{Value, json};
use stormglass_client::{Comparison, Stamp};

use super::structure::{BALANCE, EMAIL, Record, Structure};

/// The true times between which something happened, in microseconds since 1970.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Interval {
    pub(super) from: u64,
    pub(super) until: u64,
}

/// Whether a rule is in force. It may or may not be while it is built, or while some node has not learned of a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Enforced {
    No,
    Perhaps,
    Yes,
}

/// What the reference knows about a keyspace.
#[derive(Debug, Clone)]
pub(super) struct Definition {
    pub(super) is_linearizable: bool,
    pub(super) has_true_clocks: bool,
    pub(super) served: Structure,
    /// The number of the open or the next migration.
    pub(super) migration: u32,
    /// A backfill gives documents new versions, and other bytes.
    pub(super) was_migrated: bool,
    /// No two documents have the same `EMAIL`.
    pub(super) uniqueness: Enforced,
    /// No write leaves a negative `BALANCE`.
    pub(super) schema: Enforced,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Key {
    pub(super) keyspace: usize,
    pub(super) slot: usize,
}

#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Entry {
    pub(super) record: Record,
    /// The number of a migration, and the document that it must leave as it is.
    pub(super) blocked: Option<(u32, Value)>,
    pub(super) expires: Option<Interval>,
}

#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Row {
    /// `None` after a write with an unknown outcome.
    version: Option<Stamp>,
    entry: Option<Arc<Entry>>,
}

pub(super) type State = BTreeMap<Key, Row>;

#[derive(Debug, Clone)]
pub(super) enum Action {
    Read,
    Put(Entry),
    Delete,
    Merge(Record),
    /// A JSON Patch that tests a field, and then replaces it.
    Swap {
        field: usize,
        old: Value,
        new: Value,
    },
    Increment {
        field: usize,
        by: i64,
    },
}

#[derive(Debug, Clone)]
pub(super) enum Condition {
    Absent,
    Present,
    Version(Stamp),
    OtherVersion(Stamp),
    Document(Value),
    Field(usize, Comparison, Value),
    /// The field, or one of its elements, is in the range.
    Within(usize, Range<u64>),
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Ttl {
    Unstated,
    Never,
    Micros(u64),
}

/// What a request asks of one key.
#[derive(Debug, Clone)]
pub(super) struct Item {
    pub(super) key: Key,
    pub(super) action: Action,
    pub(super) conditions: Vec<Condition>,
    pub(super) ttl: Ttl,
    pub(super) keeps_ttl: bool,
}

/// What a reply says about one key. A field is `None` if it says nothing; a missing document is `null`.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Returned {
    pub(super) document: Option<Value>,
    pub(super) old_document: Option<Value>,
    pub(super) version: Option<Stamp>,
    pub(super) expires: Option<Option<u64>>,
}

#[derive(Debug, Clone, PartialEq)]
pub(super) enum Outcome {
    Applied(Vec<Returned>),
    /// What each key held, and whether its condition failed. `None` if the item has another reason.
    Cancelled(Vec<(Returned, Option<bool>)>),
    /// These two concern a single item.
    ConditionFailed(Returned),
    SchemaViolation,
    UniqueViolation,
    Unknown,
}

/// Items that take effect at one moment, with their outcome.
#[derive(Debug, Clone)]
pub(super) struct Operation {
    pub(super) items: Vec<Item>,
    pub(super) during: Interval,
    pub(super) outcome: Outcome,
}

impl Row {
    fn field(&self, field: usize) -> Option<&Value> {
        self.entry.as_ref()?.record.fields.get(&field)
    }

    /// Whether it may have a value, and whether it may have none, at some time of `during`.
    fn liveness(&self, during: Interval) -> (bool, bool) {
        match self.entry.as_ref().map(|entry| entry.expires) {
            None => (false, true),
            Some(None) => (true, false),
            Some(Some(expires)) => (during.from < expires.until, during.until >= expires.from),
        }
    }

    fn is_document(&self, document: &Value, definition: &Definition) -> bool {
        match self.entry.as_deref() {
            None => document.is_null(),
            // A later migration takes it for a document of its own old version.
            Some(Entry { blocked: Some((migration, blocked)), .. }) => {
                document == blocked || (*migration != definition.migration && !document.is_null())
            }
            Some(entry) => definition.served.render(&entry.record) == *document,
        }
    }

    /// A tombstone may have been purged, and its version with it.
    fn known_version(&self, definition: &Definition) -> Option<Stamp> {
        self.version.filter(|_| self.entry.is_some() && !definition.was_migrated)
    }

    fn explains(&self, returned: &Returned, definition: &Definition) -> bool {
        let expires_in_time = match (self.entry.as_ref().and_then(|entry| entry.expires), returned.expires) {
            (_, None) | (None, Some(None)) => true,
            (Some(Interval { from, until }), Some(Some(time))) => (from..=until).contains(&time),
            _ => false,
        };
        expires_in_time
            && self.known_version(definition).zip(returned.version).is_none_or(|(own, other)| own == other)
            && returned.document.as_ref().is_none_or(|document| self.is_document(document, definition))
    }

    fn violates_schema(&self) -> bool {
        self.field(BALANCE).and_then(Value::as_i64).is_some_and(|balance| balance < 0)
    }
}

/// A value, or the elements of an array.
pub(super) fn elements(value: Option<&Value>) -> &[Value] {
    match value {
        Some(Value::Array(elements)) => elements,
        Some(value) => std::slice::from_ref(value),
        None => &[],
    }
}

fn compare(one: &Value, other: &Value) -> Option<Ordering> {
    match (one, other) {
        (Value::String(one), Value::String(other)) => Some(one.cmp(other)),
        _ => Some(one.as_i64()?.cmp(&other.as_i64()?)),
    }
}

impl Condition {
    /// `None` if the reference cannot tell.
    fn holds(&self, row: &Row, definition: &Definition) -> Option<bool> {
        Some(match self {
            Self::Absent => row.entry.is_none(),
            Self::Present => row.entry.is_some(),
            Self::Version(version) => row.known_version(definition)? == *version,
            Self::OtherVersion(version) => row.entry.is_none() || row.known_version(definition)? != *version,
            Self::Document(_) if definition.was_migrated => return None,
            Self::Document(document) => row.is_document(document, definition),
            Self::Within(field, range) => {
                elements(row.field(*field)).iter().filter_map(Value::as_u64).any(|number| range.contains(&number))
            }
            Self::Field(field, comparison, wanted) => {
                let mut orders = elements(row.field(*field)).iter().filter_map(|value| compare(value, wanted));
                match comparison {
                    Comparison::NotEqual => row.entry.is_some() && !orders.any(Ordering::is_eq),
                    Comparison::Less => orders.any(Ordering::is_lt),
                    Comparison::AtMost => orders.any(Ordering::is_le),
                    Comparison::Greater => orders.any(Ordering::is_gt),
                    Comparison::AtLeast => orders.any(Ordering::is_ge),
                    _ => orders.any(Ordering::is_eq),
                }
            }
        })
    }
}

impl Item {
    pub(super) fn new(key: Key, action: Action) -> Self {
        Self { key, action, conditions: Vec::new(), ttl: Ttl::Unstated, keeps_ttl: false }
    }

    pub(super) fn is_write(&self) -> bool {
        !matches!(self.action, Action::Read)
    }

    /// Whether its conditions may hold, and whether they may fail.
    fn evaluate(&self, row: &Row, definition: &Definition) -> (bool, bool) {
        if matches!(&self.action, Action::Swap { field, old, .. } if row.field(*field) != Some(old)) {
            return (false, true);
        }
        let results = || self.conditions.iter().map(|condition| condition.holds(row, definition));
        (results().all(|holds| holds != Some(false)), results().any(|holds| holds != Some(true)))
    }

    fn apply(&self, row: &Row, during: Interval, version: Option<Stamp>, definition: &Definition) -> Row {
        let mut entry = match &self.action {
            Action::Read => return row.clone(),
            Action::Delete => return Row { version, entry: None },
            Action::Put(entry) => entry.clone(),
            _ => row.entry.as_deref().cloned().unwrap_or_default(),
        };
        let record = &mut entry.record;
        match &self.action {
            Action::Merge(changes) => {
                record.fields.extend(changes.fields.clone());
                record.items = changes.items.clone().or(record.items.take());
            }
            Action::Swap { field, new, .. } => drop(record.fields.insert(*field, new.clone())),
            Action::Increment { field, by } => {
                record.fields.insert(*field, json!(row.field(*field).and_then(Value::as_i64).unwrap_or(0) + by));
            }
            _ => {}
        }
        entry.expires = match (self.ttl, &row.entry) {
            (_, Some(old)) if self.keeps_ttl => old.expires,
            (Ttl::Unstated, _) => entry.expires,
            (Ttl::Never, _) => None,
            (Ttl::Micros(_), _) if !definition.has_true_clocks => Some(Interval { from: 0, until: u64::MAX }),
            (Ttl::Micros(ttl), _) => {
                Some(Interval { from: during.from + ttl, until: during.until.saturating_add(ttl) })
            }
        };
        Row { version, entry: Some(Arc::new(entry)) }
    }
}

impl Operation {
    /// The states that it can leave behind; none if it cannot have had its outcome in `state`. An unknown one is applied.
    pub(super) fn successors(&self, state: &State, definitions: &[Definition]) -> Vec<State> {
        let mut states = vec![state.clone()];
        for (place, item) in self.items.iter().enumerate() {
            let rows = self.rows_after(place, state.get(&item.key), &definitions[item.key.keyspace]);
            let mut next = Vec::new();
            for row in rows {
                for mut state in states.iter().cloned() {
                    state.insert(item.key, row.clone());
                    next.push(state);
                }
            }
            states = next;
        }
        match self.outcome {
            Outcome::Applied(_) => states.retain(|state| !self.has_duplicate(state, definitions, true)),
            Outcome::UniqueViolation => {
                states.retain(|state| self.has_duplicate(state, definitions, false));
                states.fill(state.clone());
            }
            _ => {}
        }
        states
    }

    /// The rows that one item can leave behind.
    pub(super) fn rows_after(&self, place: usize, stored: Option<&Row>, definition: &Definition) -> Vec<Row> {
        let item = &self.items[place];
        let before = stored.cloned().unwrap_or_default();
        let (may_be_live, may_be_absent) = before.liveness(self.during);
        let found = [(may_be_live, before.clone()), (may_be_absent, Row { entry: None, ..before })];
        let mut rows = Vec::new();
        for (_, row) in found.into_iter().filter(|(is_possible, _)| *is_possible) {
            let (may_hold, may_fail) = item.evaluate(&row, definition);
            let apply = |version| item.apply(&row, self.during, version, definition);
            match &self.outcome {
                Outcome::ConditionFailed(returned) if may_fail && row.explains(returned, definition) => rows.push(row),
                Outcome::Cancelled(items) => {
                    let (returned, has_failed) = &items[place];
                    if has_failed.is_none_or(|has_failed| if has_failed { may_fail } else { may_hold })
                        && row.explains(returned, definition)
                    {
                        rows.push(row);
                    }
                }
                Outcome::SchemaViolation if definition.schema != Enforced::No && apply(None).violates_schema() => {
                    rows.push(before.clone());
                }
                Outcome::UniqueViolation if may_hold => rows.push(apply(None)),
                // A path in a condition may have meant another field by the time the write was applied.
                Outcome::Unknown if may_hold || definition.was_migrated => rows.push(apply(None)),
                Outcome::Applied(returned) if may_hold => {
                    let returned = &returned[place];
                    let after = apply(returned.version);
                    if !after.explains(returned, definition)
                        || returned.old_document.as_ref().is_some_and(|old| !row.is_document(old, definition))
                        || (item.is_write() && definition.schema == Enforced::Yes && after.violates_schema())
                    {
                        continue;
                    }
                    if definition.is_linearizable || definition.has_true_clocks {
                        rows.push(after);
                    } else if !item.is_write() {
                        // With wrong clocks an expired value can return.
                        rows.push(before.clone());
                    } else if before.version <= returned.version {
                        // A write of unknown outcome may have a higher timestamp, and take effect later.
                        rows.push(after);
                        rows.extend(stored.filter(|row| row.version.is_none()).cloned());
                    }
                }
                _ => {}
            }
        }
        rows.dedup();
        rows
    }

    /// Whether one of its keys certainly, or else possibly, has the value of another in a unique index.
    fn has_duplicate(&self, state: &State, definitions: &[Definition], is_certain: bool) -> bool {
        let email = |key: &Key| {
            let (may_be_live, may_be_absent) = state[key].liveness(self.during);
            let counts = match definitions[key.keyspace].uniqueness {
                Enforced::Yes if is_certain => !may_be_absent,
                uniqueness => !is_certain && uniqueness != Enforced::No && may_be_live,
            };
            state[key].field(EMAIL).filter(|_| counts).map(|email| (key.keyspace, email))
        };
        let mut keys = self.items.iter().map(|item| &item.key).filter(|key| email(key).is_some());
        keys.any(|key| state.keys().any(|other| other != key && email(other) == email(key)))
    }
}
