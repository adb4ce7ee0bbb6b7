//! Draws the items of a request for keys, each as the reference sees it and as a client sends it.
//!
//! ```text
//!   g007-0 … g007-3   any action       g007-4, g007-5   accounts: only transfers       g007-6   a document that blocks a migration
//! ```
//!
//! A request stays within one group of keys. After a few unknown outcomes the driver goes on with the next group.

use std::collections::BTreeMap;

use engine::world::Rng;
use serde_json::{Value, json};
use stormglass_client::{Bytes, Comparison, Patch, Requirement, Stamp};
use stormglass_protocol::api::Kind;

use super::grammar::{Grammar, Rule};
use super::keyspace::Keyspace;
use super::reference::{Action, Condition, Entry, Item, Key, Ttl};
use super::structure::{BALANCE, COUNTER, EMAIL, RANK, Record, SERIAL, Structure, TAGS, VALUES, WORD};
use crate::fault::dice::one_of;

pub(super) const SLOTS: usize = 7;
pub(super) const ACCOUNTS: [usize; 2] = [4, 5];
const BLOCKED: usize = 6;

pub(super) fn key_name(group: usize, slot: usize) -> Bytes {
    format!("g{group:03}-{slot}").into()
}

pub(super) fn is_account(key: &[u8]) -> bool {
    ACCOUNTS.iter().any(|slot| key.ends_with(slot.to_string().as_bytes()))
}

/// An action as a client sends it.
#[derive(Debug, Clone)]
pub(super) enum Body {
    Read,
    Put(Bytes),
    Delete,
    Patch(Patch),
    Increment(String, i64),
}

#[derive(Debug, Clone)]
pub(super) struct DrawnItem {
    pub(super) item: Item,
    pub(super) keyspace: String,
    pub(super) name: Bytes,
    pub(super) body: Body,
    pub(super) requirements: Vec<Requirement>,
    pub(super) schema_version: Option<u32>,
    /// Whether it states the version that is not served, and a path in its conditions names a different field in each version.
    pub(super) is_ambiguous: bool,
}

/// The last version and the last whole value that each key was given, so that conditions on them often hold.
#[derive(Debug, Default)]
pub(super) struct Recent {
    pub(super) versions: BTreeMap<Key, Stamp>,
    pub(super) values: BTreeMap<Key, Bytes>,
}

/// Draws the items of one request.
pub(super) struct ItemGenerator<'a> {
    pub(super) grammar: &'a Grammar,
    pub(super) keyspaces: &'a [Keyspace],
    pub(super) recent: &'a Recent,
    pub(super) group: usize,
    /// Whether writes use the new schema version of an open migration.
    pub(super) prefers_new: bool,
    pub(super) rng: &'a mut Rng,
}

impl ItemGenerator<'_> {
    /// Items on the first `slots` keys of `keyspace`, or for a transaction of others too. None if the keyspace lacks the request.
    pub(super) fn draw(&mut self, kind: Kind, keyspace: usize, slots: usize) -> Vec<DrawnItem> {
        let is_linearizable = self.keyspaces[keyspace].is_linearizable;
        if !is_linearizable && matches!(kind, Kind::Change | Kind::Register | Kind::Transact) {
            return Vec::new();
        }
        let spans_keyspaces = kind == Kind::Transact && self.rng.chance(1, 2);
        let mut keys = Vec::new();
        for (other, definition) in self.keyspaces.iter().enumerate() {
            if other == keyspace || (spans_keyspaces && definition.is_linearizable) {
                keys.extend((0..slots).map(|slot| Key { keyspace: other, slot }));
            }
        }
        let only_reads =
            matches!(kind, Kind::Get | Kind::GetBatch) || (kind == Kind::Transact && self.rng.chance(1, 4));
        let takes_blocked = matches!(kind, Kind::Put | Kind::Delete | Kind::PutBatch);
        keys.retain(|key| only_reads || key.slot < ACCOUNTS[0] || (key.slot == BLOCKED && takes_blocked));
        self.rng.shuffle(&mut keys);
        let is_single = matches!(kind, Kind::Get | Kind::Put | Kind::Delete | Kind::Change | Kind::Register);
        keys.truncate(if is_single { 1 } else { self.rng.within(1..5) as usize });
        let mut items = Vec::new();
        for key in keys {
            let action = match (kind, self.rng.below(8)) {
                _ if only_reads => Action::Read,
                (Kind::Transact, 0 | 1) => Action::Read,
                (Kind::Delete, _) | (Kind::Change | Kind::Transact, 2) => Action::Delete,
                // A batch of plain puts is another request.
                (Kind::WriteBatch, _) if items.is_empty() => Action::Delete,
                (Kind::Register, _) | (Kind::Transact, 3..6) => self.modification(key),
                _ => Action::Put(self.entry(key, items.last())),
            };
            let mut drawn = self.encode(Item::new(key, action));
            if !only_reads {
                self.add_options(kind, &mut drawn);
            }
            items.push(drawn);
        }
        items
    }

    /// Moves an amount between two accounts. Their sum shows whether a backup has split a transaction.
    pub(super) fn transfer(&mut self, keyspaces: [usize; 2]) -> Vec<DrawnItem> {
        let amount = self.rng.below(19) as i64 - 9;
        let add = |side: usize, by| {
            let key = Key { keyspace: keyspaces[side], slot: ACCOUNTS[side] };
            self.encode(Item::new(key, Action::Increment { field: BALANCE, by }))
        };
        vec![add(0, amount), add(1, -amount)]
    }

    /// Reads one document, and writes another that often has the same unique value.
    pub(super) fn copy(&mut self, keyspace: usize) -> Vec<DrawnItem> {
        let mut slots: Vec<usize> = (0..ACCOUNTS[0]).collect();
        self.rng.shuffle(&mut slots);
        let source = self.encode(Item::new(Key { keyspace, slot: slots[0] }, Action::Read));
        let key = Key { keyspace, slot: slots[1] };
        let put = Action::Put(self.entry(key, Some(&source)));
        vec![source, self.encode(Item::new(key, put))]
    }

    fn migrates(&self, key: Key) -> bool {
        let keyspace = &self.keyspaces[key.keyspace];
        self.grammar.has(Rule::Migrations) && keyspace.has_documents && keyspace.is_linearizable
    }

    fn written_version(&self, key: Key) -> (u32, &Structure) {
        let keyspace = &self.keyspaces[key.keyspace];
        let version = if keyspace.is_migrating && self.prefers_new { &keyspace.new } else { &keyspace.old };
        (version.number, &version.structure)
    }

    fn record(&mut self, key: Key) -> Record {
        let mut record = self.keyspaces[key.keyspace].old.structure.record(self.group as u64, self.rng);
        let is_large = self.grammar.has(Rule::LargeValues) && self.rng.chance(1, 8);
        let padding = if is_large { 1 << self.rng.within(8..16) } else { 0 };
        record.fields.insert(SERIAL, json!(format!("{:x}{}", self.rng.next_u64() >> 24, ".".repeat(padding))));
        record
    }

    fn entry(&mut self, key: Key, previous: Option<&DrawnItem>) -> Entry {
        let mut record = self.record(key);
        // Applications move and copy unique values between the keys of a request.
        let source = previous.and_then(|previous| self.recent.values.get(&previous.item.key));
        if let Some(email) = parse(source).get("email").filter(|_| self.rng.chance(1, 2)) {
            record.fields.insert(EMAIL, email.clone());
        }
        let Keyspace { old, new, .. } = &self.keyspaces[key.keyspace];
        let blocks = key.slot == BLOCKED && self.migrates(key) && self.written_version(key).0 == old.number;
        let blocked = blocks.then(|| old.structure.blocked(&new.structure, &record)).flatten();
        Entry { record, blocked: blocked.map(|document| (new.number, document)), expires: None }
    }

    fn modification(&mut self, key: Key) -> Action {
        let field = one_of(self.rng, &[BALANCE, COUNTER]);
        match self.rng.below(5) {
            0 => Action::Swap { field, old: json!(self.rng.below(3)), new: json!(self.rng.below(3)) },
            1 | 2 => Action::Increment { field, by: one_of(self.rng, &[-3, -1, 1, 2, 1_000]) },
            _ => {
                let mut record = self.record(key);
                record.fields.retain(|field, _| *field == SERIAL || self.rng.chance(1, 3));
                Action::Merge(record)
            }
        }
    }

    fn encode(&self, item: Item) -> DrawnItem {
        let (number, structure) = self.written_version(item.key);
        let body = match &item.action {
            Action::Read => Body::Read,
            Action::Delete => Body::Delete,
            Action::Put(Entry { blocked: Some((_, document)), .. }) => Body::Put(text(document)),
            Action::Put(entry) => Body::Put(text(&structure.render(&entry.record))),
            Action::Merge(record) => Body::Patch(Patch::Merge(text(&structure.render(record)))),
            Action::Increment { field, by } => Body::Increment(structure.path(*field), *by),
            Action::Swap { field, old, new } => {
                let path = format!("/{}", structure.path(*field).replace('.', "/"));
                let step = |op, value| json!({ "op": op, "path": path, "value": value });
                Body::Patch(Patch::Operations(text(&json!([step("test", old), step("replace", new)]))))
            }
        };
        DrawnItem {
            keyspace: self.keyspaces[item.key.keyspace].name.clone(),
            name: key_name(self.group, item.key.slot),
            schema_version: (item.is_write() && self.migrates(item.key)).then_some(number),
            requirements: Vec::new(),
            is_ambiguous: false,
            body,
            item,
        }
    }

    fn add_options(&mut self, kind: Kind, drawn: &mut DrawnItem) {
        let item = &mut drawn.item;
        let is_linearizable = self.keyspaces[item.key.keyspace].is_linearizable;
        if self.grammar.has(Rule::Ttls) && !matches!(item.action, Action::Read | Action::Delete) {
            let micros = one_of(self.rng, &[5, 20, 200, 1_000, 3_000, 600_000]) * 1_000;
            item.ttl = one_of(self.rng, &[Ttl::Unstated, Ttl::Unstated, Ttl::Never, Ttl::Micros(micros)]);
            item.keeps_ttl =
                is_linearizable && !matches!(kind, Kind::PutBatch | Kind::WriteBatch) && self.rng.chance(1, 5);
        }
        let one_in = if self.keyspaces[item.key.keyspace].is_migrating { 2 } else { 4 };
        let is_conditional = is_linearizable && self.grammar.has(Rule::Conditions) && self.rng.chance(1, one_in);
        // How many conditions, from how many of the kinds in `condition`. All after the sixth are on a field.
        let (count, kinds) = match kind {
            Kind::Change => (1, 3),
            Kind::WriteBatch if is_conditional => (1, 3),
            Kind::Register if is_conditional && self.recent.versions.contains_key(&item.key) => (1, 1),
            Kind::Transact if is_conditional => (self.rng.within(1..3), one_of(self.rng, &[9, 30])),
            _ => (0, 0),
        };
        for _ in 0..count {
            let (condition, requirement) = self.condition(drawn, kinds);
            drawn.item.conditions.push(condition);
            drawn.requirements.push(requirement);
        }
    }

    /// The path of a field in either version of an open migration. Without a stated version, an ambiguous one is as served.
    fn path(&mut self, drawn: &mut DrawnItem, field: usize) -> String {
        let keyspace = &self.keyspaces[drawn.item.key.keyspace];
        let served = keyspace.served();
        if !keyspace.is_migrating {
            return served.structure.path(field);
        }
        let versions = [&keyspace.old, &keyspace.new];
        let mut path = one_of(self.rng, &versions).structure.path(field);
        if versions.iter().any(|version| version.structure.has_other_field_at(&path, field)) {
            drawn.is_ambiguous = drawn.schema_version.is_some_and(|stated| stated != served.number);
            if !drawn.is_ambiguous {
                path = served.structure.path(field);
            }
        }
        path
    }

    fn condition(&mut self, drawn: &mut DrawnItem, kinds: u64) -> (Condition, Requirement) {
        use Comparison::{AtLeast, AtMost, Equal, Greater, Less, NotEqual};
        let key = drawn.item.key;
        match (self.rng.below(kinds), self.recent.versions.get(&key).copied(), self.recent.values.get(&key)) {
            (0, Some(version), _) => (Condition::Version(version), Requirement::Version(version)),
            (1, _, Some(value)) => (Condition::Document(parse(Some(value))), Requirement::Value(value.clone())),
            (0..3, ..) => (Condition::Absent, Requirement::Absent),
            (3, Some(version), _) => (Condition::Version(version), Requirement::AnyVersion(vec![version])),
            (4, Some(version), _) => (Condition::OtherVersion(version), Requirement::NoVersion(vec![version])),
            (3..6, ..) => (Condition::Present, Requirement::Present),
            _ => {
                let field = one_of(self.rng, &[RANK, WORD, TAGS, BALANCE, EMAIL, COUNTER, COUNTER, COUNTER]);
                let comparison = one_of(self.rng, &[Equal, NotEqual, Less, AtMost, Greater, AtLeast]);
                let number = self.rng.below(VALUES);
                let value =
                    if (field == WORD) == self.rng.chance(7, 8) { json!(format!("w{number}")) } else { json!(number) };
                let path = self.path(drawn, field);
                (
                    Condition::Field(field, comparison, value.clone()),
                    Requirement::Field(path, comparison, value.to_string()),
                )
            }
        }
    }
}

fn text(document: &Value) -> Bytes {
    document.to_string().into()
}

/// `null` for no value. A value that is not JSON becomes a string, which equals no document.
pub(super) fn parse(value: Option<&Bytes>) -> Value {
    let Some(value) = value else { return Value::Null };
    serde_json::from_slice(value).unwrap_or_else(|_| String::from_utf8_lossy(value).into())
}
