//! Drives a key-value or document keyspace: puts, deletes, batches, patches and increments, with and without a TTL, and reads of all kinds.
//!
//! During a migration each write states the old or the new schema version at random.

use std::collections::BTreeMap;
use std::time::Duration;

use bytes::Bytes;
use cluster::client::{BatchPut, Changed, Condition, Expiry, Patched, Row, Search};
use cluster::coordinator::Failure;
use cluster::documents::Patch;
use cluster::metadata::{Conflict, Kind};
use cluster::outcome::ErrorCode;
use cluster::versioning::Stamp;
use engine::world::Rng;
use serde_json::{Value, json};

use super::migrations::Versions;
use super::records::{Content, Entry, Key, ReadResult, State};
use super::session::{Interval, LEVEL, Session, TIMEOUT};
use super::structure::{COUNTER, Record, Structure};
use super::{lifecycle, queries};
use crate::fault::dice::one_of;

/// The keys that are being written.
const OPEN_KEYS: usize = 10;

/// How long requests continue after a migration was closed and the next has begun.
const AFTER_CLOSE_MICROS: u64 = 1_000_000;

pub(super) struct Documents {
    has_indexes: bool,
    is_linearizable: bool,
    versions: Versions,
    /// Keys that are not compared any more have `None`.
    keys: BTreeMap<String, Option<Key>>,
    /// Under last-write-wins, the newest version of each key: with wrong clocks, a later write may lose to it.
    newest: BTreeMap<String, Stamp>,
    /// Whether the current write keeps the expiry of an existing value.
    keeps_expiry: bool,
    serial: u64,
    rng: Rng,
}

/// A write, as the reference sees it.
enum Write {
    Put(Content),
    PutIfAbsent(Content),
    Delete,
    Merge(Record),
    Increment(i64),
}

impl Write {
    /// `expires` is `None` if the request does not mention a TTL.
    fn apply(&self, state: State, expires: Option<Option<Interval>>, keeps_expiry: bool) -> State {
        let expires = state.as_ref().filter(|_| keeps_expiry).map(|entry| entry.expires).or(expires);
        let mut record = state.as_ref().and_then(Entry::record).cloned().unwrap_or_default();
        match self {
            Self::PutIfAbsent(_) if state.is_some() => return state,
            Self::Put(content) | Self::PutIfAbsent(content) => {
                return Some(Entry { content: content.clone(), expires: expires.flatten() });
            }
            Self::Delete => return None,
            Self::Merge(changes) => {
                record.fields.extend(changes.fields.clone());
                record.items = changes.items.clone().or(record.items);
            }
            Self::Increment(by) => {
                let counter = record.fields.get(&COUNTER).and_then(Value::as_i64).unwrap_or(0);
                record.fields.insert(COUNTER, json!(counter + by));
            }
        }
        let expires = expires.unwrap_or(state.and_then(|entry| entry.expires));
        Some(Entry { content: Content::Record(record), expires })
    }
}

/// The reply to a write.
enum Reply {
    /// With the new document, if the node computed it.
    Applied(Stamp, Option<Value>),
    /// The key has a value.
    Differs,
}

impl Documents {
    pub(super) fn draw(mut rng: Rng, has_indexes: bool) -> Self {
        let (is_linearizable, versions) = (rng.chance(if has_indexes { 4 } else { 2 }, 5), Versions::draw(&mut rng));
        Self {
            has_indexes,
            is_linearizable,
            versions,
            keys: BTreeMap::new(),
            newest: BTreeMap::new(),
            keeps_expiry: false,
            serial: 0,
            rng,
        }
    }

    pub(super) fn keyspace(&self) -> (Kind, Conflict) {
        let conflict = if self.is_linearizable { Conflict::Linearizable } else { Conflict::Lww };
        (if self.has_indexes { Kind::Document } else { Kind::Kv }, conflict)
    }

    fn migrates(&self) -> bool {
        self.has_indexes && self.is_linearizable
    }

    pub(super) async fn step(&mut self, session: &mut Session) {
        match self.rng.below(100) {
            0..3 if self.migrates() => self.versions.step(session, &mut self.rng).await,
            3..6 if self.has_indexes => queries::change_indexes(session, self.versions.served(), &mut self.rng).await,
            6..22 if self.has_indexes => {
                queries::query(session, self.versions.served(), &self.keys, &mut self.rng).await
            }
            22 if self.rng.chance(1, 2) => self.empty(session).await,
            23 if self.has_indexes => describe(session).await,
            0..30 => self.get(session).await,
            30..40 => _ = self.scan(session).await,
            40..50 => self.put_batch(session).await,
            _ => self.write(session).await,
        }
    }

    /// Sometimes closes the migration and begins another. Then compares all keys.
    pub(super) async fn finish(&mut self, session: &mut Session) {
        let closes = session.awaits_backfills && (self.rng.chance(1, 3) || session.is_backed_up);
        if closes && self.versions.close(session, &mut self.rng).await {
            session.findings.has_closed_migration = true;
            session.insist(async |session| self.scan(session).await).await;
            // The next migration would take a blocked document for one of its own old version.
            self.keys.values_mut().for_each(|key| _ = key.take_if(|key| key.is_blocked()));
            session.prolong(AFTER_CLOSE_MICROS);
            while session.pause(super::PAUSE_MICROS / 2).await {
                match self.rng.chance(1, 10) {
                    true => self.versions.step(session, &mut self.rng).await,
                    false => self.step(session).await,
                }
            }
        }
        session.insist(async |session| self.scan(session).await).await;
    }

    /// Truncates the keyspace or, if it has no definition to lose, drops it and creates another of its name.
    async fn empty(&mut self, session: &mut Session) {
        let is_emptied = match self.has_indexes || self.rng.chance(1, 2) {
            true => lifecycle::truncate(session).await,
            false => lifecycle::recreate(session).await,
        };
        if is_emptied {
            // A write with an unknown outcome may still arrive, and then finds the new keyspace.
            self.keys
                .values_mut()
                .for_each(|key| *key = key.take().filter(|key| !key.is_frozen).map(|_| Key::default()));
            self.newest.clear();
        }
    }

    /// Distinct keys that may be written.
    fn open_keys(&mut self, count: usize) -> Vec<String> {
        let is_open = |(_, key): &(&String, &Option<Key>)| key.as_ref().is_some_and(|key| !key.is_frozen);
        let mut open: Vec<String> = self.keys.iter().filter(is_open).map(|(name, _)| name.clone()).collect();
        while open.len() < OPEN_KEYS {
            open.push(format!("m{}", self.keys.len()));
            self.keys.insert(format!("m{}", self.keys.len()), Some(Key::default()));
        }
        self.rng.shuffle(&mut open);
        open.truncate(count);
        open
    }

    /// Chooses the schema version of the next write and whether it keeps a TTL, and returns the version's structure.
    fn state_version(&mut self, session: &mut Session) -> Structure {
        self.keeps_expiry = self.is_linearizable && self.rng.chance(1, 5);
        session.client().set_keeps_expiry(self.keeps_expiry);
        let (number, structure) = self.versions.writable(&mut self.rng);
        session.client().set_schema_version(self.migrates().then_some(number));
        structure
    }

    fn expiry(&mut self) -> Option<Expiry> {
        let ttl = Expiry::After(Duration::from_millis(one_of(&mut self.rng, &[20, 200, 1_000, 3_000, 600_000])));
        one_of(&mut self.rng, &[None, None, None, Some(Expiry::Never), Some(ttl), Some(ttl)])
    }

    /// A new value, and its text.
    fn content(&mut self, structure: &Structure) -> (Content, Bytes) {
        self.serial += 1;
        let record = structure.record(self.serial, &mut self.rng);
        let may_block = self.migrates() && self.rng.chance(1, 8);
        match may_block.then(|| self.versions.blocked(structure, &record)).flatten() {
            Some(document) => (Content::Blocked(document.clone()), document.to_string().into()),
            None => (Content::Record(record.clone()), structure.render(&record).to_string().into()),
        }
    }

    async fn write(&mut self, session: &mut Session) {
        let (name, structure, expiry) = (self.open_keys(1).remove(0), self.state_version(session), self.expiry());
        let (key, (content, text), from) = (Bytes::from(name.clone()), self.content(&structure), session.now());
        let may_modify = self.is_linearizable && !self.keys[&name].as_ref().is_some_and(Key::is_blocked);
        let (client, applied) = (session.client(), |version| Reply::Applied(version, None));
        client.set_expiry(expiry);
        let (write, reply) = match (self.rng.below(10), content) {
            (0, _) => (Write::Delete, client.delete(key, LEVEL, TIMEOUT).await.result.map(applied)),
            (1..4, Content::Record(mut record)) if may_modify => {
                record.fields.retain(|_, _| self.rng.chance(1, 3));
                let patch = Patch::Merge(structure.render(&record).to_string().into());
                (Write::Merge(record), client.patch(key, &patch, None, LEVEL, TIMEOUT).await.result.and_then(computed))
            }
            (4..6, _) if may_modify => {
                let (path, by) = (structure.path(COUNTER), self.rng.below(200) as i64 - 100);
                let reply = client.increment(key, (&path, by), None, LEVEL, TIMEOUT).await;
                (Write::Increment(by), reply.result.and_then(computed))
            }
            (6, content) if self.is_linearizable => {
                let reply = client.put_if(key, text, Condition::Absent, LEVEL, TIMEOUT).await.result;
                let reply =
                    reply.map(
                        |changed| if let Changed::Made(version) = changed { applied(version) } else { Reply::Differs },
                    );
                (Write::PutIfAbsent(content), reply)
            }
            (_, content) => (Write::Put(content), client.put(key, text, LEVEL, TIMEOUT).await.result.map(applied)),
        };
        self.settle(session, (&name, from), (&write, expiry), reply);
    }

    async fn put_batch(&mut self, session: &mut Session) {
        let (count, structure, from) = (self.rng.within(1..5) as usize, self.state_version(session), session.now());
        let names = self.open_keys(count);
        let mut puts = Vec::new();
        let mut writes = Vec::new();
        for name in &names {
            let (content, text) = self.content(&structure);
            let put = BatchPut::new(name.clone(), text).with_expiry(self.expiry());
            let (put, write) = match self.rng.below(8) {
                0 => (BatchPut::delete(name.clone()), Write::Delete),
                1 if self.is_linearizable => (put.with_condition(Some(Condition::Absent)), Write::PutIfAbsent(content)),
                _ => (put, Write::Put(content)),
            };
            puts.push(put);
            writes.push(write);
        }
        session.client().set_expiry(None);
        let replies = session.client().put_batch(&puts, LEVEL, TIMEOUT).await.expect("the batch is small");
        for (((name, put), write), reply) in names.iter().zip(puts).zip(writes).zip(replies) {
            let reply = match reply {
                Err(failure) if failure.code() == ErrorCode::ConditionFailed => Ok(Reply::Differs),
                reply => reply.map(|written| Reply::Applied(written.version, None)),
            };
            self.settle(session, (name, from), (&write, put.expiry), reply);
        }
    }

    /// Applies a write that began at `from` to the reference, and compares its reply.
    fn settle(
        &mut self,
        session: &mut Session,
        (name, from): (&str, u64),
        (write, expiry): (&Write, Option<Expiry>),
        reply: Result<Reply, Failure>,
    ) {
        let (during, has_true_clocks) = (session.since(from), session.has_true_clocks);
        let expires = |until: u64| {
            expiry.map(|expiry| match expiry {
                Expiry::After(_) if !has_true_clocks => Some(Interval { from: 0, until: u64::MAX }),
                Expiry::After(ttl) => {
                    let ttl = ttl.as_micros() as u64;
                    Some(Interval { from: from + ttl, until: until.saturating_add(ttl) })
                }
                _ => None,
            })
        };
        let key = self.keys.get_mut(name).and_then(Option::as_mut).expect("an open key is compared");
        let is_conditional = matches!(write, Write::PutIfAbsent(_));
        let result = match reply {
            Err(failure) if failure.unknown => {
                return key.freeze(from, |state| write.apply(state, expires(u64::MAX), self.keeps_expiry));
            }
            Err(failure) => return session.failed(format_args!("a write of {name}"), &failure),
            Ok(Reply::Differs) => key.advance(during, |state| state.is_some().then_some(state)),
            Ok(Reply::Applied(version, _)) if !self.is_linearizable && self.newest.get(name) > Some(&version) => Ok(()),
            Ok(Reply::Applied(version, document)) => {
                self.newest.insert(name.to_string(), version);
                let next = |state: State| {
                    let next = (!is_conditional || state.is_none())
                        .then(|| write.apply(state, expires(during.until), self.keeps_expiry))?;
                    let served = next.as_ref().map(|entry| entry.document(self.versions.served()));
                    (document.is_none() || document == served).then_some(next)
                };
                key.advance(during, next).map_err(|reason| format!("returned {document:?}, which {reason}"))
            }
        };
        session.compared(format_args!("a write of {name}"), result);
    }

    fn compare(&mut self, session: &mut Session, (request, name): (&str, &str), seen: &ReadResult, from: u64) {
        if let Some(key) = self.keys.get_mut(name).and_then(Option::as_mut) {
            let result = key.read(seen, session.since(from), self.versions.served(), self.is_linearizable);
            session.compared(format_args!("a {request} of {name}"), result);
        }
    }

    /// Reads one key, or several in a batch.
    async fn get(&mut self, session: &mut Session) {
        let name = |_| Bytes::from(format!("m{}", self.rng.below(self.keys.len() as u64 + 1)));
        let (mut names, from): (Vec<Bytes>, _) = ((0..3).map(name).collect(), session.now());
        names.sort_unstable();
        names.dedup();
        let reads = match self.rng.chance(1, 2) {
            true => vec![session.client().get_all(names[0].clone(), LEVEL, TIMEOUT).await.result],
            false => session.client().get_batch(&names, LEVEL, TIMEOUT).await.expect("the batch is small"),
        };
        for (name, read) in names.iter().zip(reads) {
            let Ok(read) = read else { continue };
            let seen = read.values.first().map(|value| seen(session, name, value));
            self.compare(session, ("get", &String::from_utf8_lossy(name)), &seen, from);
        }
    }

    /// Reads all keys, on pages of a random size.
    async fn scan(&mut self, session: &mut Session) -> Result<(), Failure> {
        let (limit, from) = (one_of(&mut self.rng, &[3, 7, 1_000]), session.now());
        let is_descending = session.may_descend() && self.rng.chance(1, 2);
        let search = Search::default().descending(is_descending);
        let mut found = BTreeMap::new();
        let mut next = Some(Bytes::new());
        while let Some(after) = next {
            let page = session.client().search(&search, after, limit, LEVEL, TIMEOUT).await.result?;
            for row in &page.rows {
                let name = String::from_utf8_lossy(&row.key).into_owned();
                let is_passed = |other: &String| *other == name || (*other > name) != is_descending;
                if found.keys().any(is_passed) || !self.keys.contains_key(&name) {
                    session
                        .wrong(format_args!("a scan returned {name} out of order, or although it was never written"));
                }
                let is_settled = self.keys.get(&name).is_some_and(|key| key.as_ref().is_some_and(|key| !key.is_frozen));
                // A migration writes documents too.
                if is_settled && !self.migrates() && row.version.as_ref() != self.newest.get(&name) {
                    session.wrong(format_args!(
                        "a scan returned {name} at version {:?}, not {:?}",
                        row.version,
                        self.newest.get(&name)
                    ));
                }
                found.insert(name, seen_in(row));
            }
            next = page.next;
        }
        for name in Vec::from_iter(self.keys.keys().cloned()) {
            self.compare(session, ("scan", &name), &found.remove(&name), from);
        }
        Ok(())
    }
}

/// Asks for the state of indexes and migrations, which a node must answer at any stage of them.
async fn describe(session: &mut Session) {
    let keyspace = session.keyspace.clone();
    let indexes = session.client().indexes(&keyspace, TIMEOUT).await;
    let report = session.client().migration_report(&keyspace, TIMEOUT).await;
    for failure in indexes.as_ref().err().into_iter().chain(report.as_ref().err()) {
        session.failed("a request for the keyspace's state", failure);
    }
    if let Some(index) = indexes.iter().flatten().find(|index| index.partitions_built > index.partitions_to_build) {
        session.wrong(format_args!("an index reports more partitions built than it has: {index:?}"));
    }
}

/// A row's value and expiry.
pub(super) fn seen_in(row: &Row) -> (Value, Option<u64>) {
    (serde_json::from_slice(&row.value).unwrap_or_default(), row.expires.map(|time| time.micros))
}

/// A value of the last reply, with its expiry.
fn seen(session: &mut Session, key: &[u8], value: &[u8]) -> (Value, Option<u64>) {
    (serde_json::from_slice(value).unwrap_or_default(), session.client().expiry_of(key).map(|time| time.micros))
}

fn computed(patched: Patched) -> Result<Reply, Failure> {
    match patched {
        Patched::Made { version, document, .. } => {
            Ok(Reply::Applied(version, Some(serde_json::from_slice(&document).unwrap_or_default())))
        }
        other => Err(Failure::bad_request(format!("{other:?}"))),
    }
}
