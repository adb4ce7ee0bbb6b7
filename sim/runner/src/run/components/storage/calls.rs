//! One client of the second engine, which makes random calls.
//!
//! Each client leaves out half of the kinds of call, because they mask each other.

use std::ops::{Bound, Range};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use engine::world::{Clock, Rng, WallTime, World};
use engine::{
    Batch, Changes, Db, Direction, Durability, Error, Expected, Isolation, Options, Outcome, ScanLimits, Sequence,
    Snapshot, all_keys, backup,
};
use stormglass_harness::aim::log_uniform;

use super::{Storage, answers, draw, sleep};
use crate::fault::dice::one_of;
use crate::world::NodeWorld;

const BACKUPS: &str = "/engine-backups";

/// How many snapshots a client keeps.
const SNAPSHOTS_MAX: usize = 3;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Call {
    Write,
    DeleteRange,
    Conditional,
    Transact,
    Get,
    Snapshot,
    Iterate,
    Page,
    Follow,
    Keyspace,
    Sync,
    Maintain,
    Reclaim,
    Copy,
}

/// With their weights.
const CALLS: [(Call, usize); 14] = [
    (Call::Write, 40),
    (Call::DeleteRange, 6),
    (Call::Conditional, 10),
    (Call::Transact, 10),
    (Call::Get, 30),
    (Call::Snapshot, 6),
    (Call::Iterate, 12),
    (Call::Page, 4),
    (Call::Follow, 6),
    (Call::Keyspace, 2),
    (Call::Sync, 3),
    (Call::Maintain, 3),
    (Call::Reclaim, 4),
    (Call::Copy, 2),
];

pub(super) struct Client {
    storage: Arc<Storage>,
    world: NodeWorld,
    /// The default keyspace, and the one in use.
    whole: Db,
    db: Db,
    durability: Durability,
    rng: Rng,
    /// Each with the wall-clock time at which it was taken.
    snapshots: Vec<(Arc<Snapshot>, Range<u64>)>,
    stream: Option<Changes>,
    /// The number of a backup that it has made.
    backup: Option<u32>,
}

impl Client {
    pub(super) fn new(storage: Arc<Storage>, world: NodeWorld, db: Db, durability: Durability) -> Self {
        let rng = storage.rng();
        Self {
            storage,
            world,
            whole: db.clone(),
            db,
            durability,
            rng,
            snapshots: Vec::new(),
            stream: None,
            backup: None,
        }
    }

    /// Makes calls until that time, or until the engine must be reopened.
    pub(super) async fn run(mut self, until_micros: u64) {
        let chosen = CALLS.into_iter().filter(|(call, _)| *call == Call::Write || self.rng.chance(1, 2));
        let mut calls: Vec<Call> = chosen.flat_map(|(call, weight)| std::iter::repeat_n(call, weight)).collect();
        // Some states take many calls of one kind, such as overlapping range deletions.
        let (favourite, weight) = one_of(&mut self.rng, &CALLS);
        calls.extend(std::iter::repeat_n(favourite, 6 * weight));
        while self.storage.simulator.now_micros() < until_micros {
            self.storage.lock().calls += 1;
            let call = one_of(&mut self.rng, &calls);
            if let Err(error) = self.call(call).await {
                self.storage.check_error(&error);
                // Some go on, because an engine that has failed must go on refusing.
                let has_failed = matches!(self.db.check_writable(), Err(Error::Poisoned { .. } | Error::Closed));
                if has_failed && self.rng.chance(1, 3) {
                    return;
                }
            }
            self.pause().await;
        }
    }

    async fn pause(&mut self) {
        sleep(&self.world, Duration::from_micros(log_uniform(15, &mut self.rng))).await;
    }

    async fn call(&mut self, call: Call) -> Result<(), Error> {
        match call {
            Call::Write => self.write(self.db.batch()).await,
            Call::DeleteRange => {
                let (start, end) = draw::interval(&self.storage.keys, &mut self.rng);
                let end = self.rng.chance(7, 8).then_some(&end[..]);
                self.write(self.db.batch().delete_range(start, end)).await
            }
            Call::Conditional => self.write_conditionally().await,
            Call::Transact => self.transact().await,
            Call::Get if self.rng.chance(1, 10) => {
                let key = self.key();
                self.db.explain(&key).await.map(drop)
            }
            Call::Get => self.get().await,
            Call::Snapshot => {
                let snapshot = self.new_snapshot();
                self.snapshots.push(snapshot);
                if self.snapshots.len() > SNAPSHOTS_MAX {
                    self.snapshots.remove(self.rng.below(SNAPSHOTS_MAX as u64) as usize);
                }
                Ok(())
            }
            Call::Iterate => self.iterate().await,
            Call::Page => self.read_pages().await,
            Call::Follow => self.follow().await,
            Call::Keyspace => {
                self.db = match one_of(&mut self.rng, &[None, None, Some("one"), Some("other")]) {
                    Some(name) => self.whole.keyspace(name).await?,
                    None => self.whole.clone(),
                };
                Ok(())
            }
            Call::Sync => {
                let written = answers::published(&self.db);
                self.db.sync().await?;
                self.storage.check_survives(written, "sync");
                Ok(())
            }
            Call::Maintain => self.maintain().await,
            Call::Reclaim => self.db.reclaimer().run().await,
            Call::Copy => Box::pin(self.copy()).await,
        }
    }

    fn key(&mut self) -> Bytes {
        draw::key(&self.storage.keys, &mut self.rng)
    }

    fn wall(&self) -> u64 {
        self.world.clock().wall().micros
    }

    fn new_snapshot(&self) -> (Arc<Snapshot>, Range<u64>) {
        let before = self.wall();
        (Arc::new(self.db.snapshot()), before..self.wall())
    }

    fn some_snapshot(&mut self) -> (Arc<Snapshot>, Range<u64>) {
        let old = self.rng.pick(&self.snapshots).cloned().filter(|_| self.rng.chance(3, 4));
        old.unwrap_or_else(|| self.new_snapshot())
    }

    /// Adds some puts and deletes to `batch`, and writes it.
    async fn write(&mut self, mut batch: Batch) -> Result<(), Error> {
        let mut numbers = Vec::new();
        for _ in 0..one_of(&mut self.rng, &[1, 1, 1, 2, 6]) - usize::from(!batch.is_empty()) {
            let key = self.key();
            let number = self.storage.next_number();
            numbers.push(number);
            batch = match self.rng.below(8) {
                0 | 1 => batch.delete(key),
                2 => {
                    let micros = self.wall() + 1_000 * log_uniform(9, &mut self.rng);
                    batch.put_until(key, draw::value(number, micros, &mut self.rng), WallTime { micros })
                }
                _ => batch.put(key, draw::value(number, 0, &mut self.rng)),
            };
        }
        let written = self.db.write(batch).await;
        self.note(written, numbers).map(drop)
    }

    fn note(&self, written: Result<Sequence, Error>, numbers: Vec<u64>) -> Result<Sequence, Error> {
        match &written {
            Ok(sequence) => {
                answers::check_visible(&self.db, *sequence);
                if self.durability == Durability::Always {
                    answers::check_durable(&self.db, *sequence);
                }
            }
            Err(error) if error.outcome() == Outcome::NotApplied => self.storage.lock().rejected.extend(numbers),
            Err(_) => {}
        }
        written
    }

    async fn write_conditionally(&mut self) -> Result<(), Error> {
        let key = self.key();
        let (snapshot, _) = self.some_snapshot();
        let since = snapshot.sequence();
        let batch = match self.rng.below(6) {
            0 => self.db.batch().require(key, one_of(&mut self.rng, &[Expected::Absent, Expected::Present])),
            1 => self.db.batch().require(key, Expected::UnchangedSince(since)),
            2 => {
                let read = self.db.get(&key).await?;
                self.db.batch().require(key, read.map_or(Expected::Absent, |entry| Expected::At(entry.sequence)))
            }
            _ => {
                let (start, end) = draw::interval(&self.storage.keys, &mut self.rng);
                self.db.batch().require_range((Bound::Included(start), Bound::Excluded(end)), since)
            }
        };
        self.write(batch).await
    }

    /// Reads a key, writes another and reads a range, and commits a moment later.
    async fn transact(&mut self) -> Result<(), Error> {
        let isolation = one_of(&mut self.rng, &[Isolation::Snapshot, Isolation::Serializable]);
        let before = self.wall();
        let mut transaction = self.whole.transaction(isolation);
        let wall = before..self.wall();
        let began = transaction.sequence();
        self.pause().await;
        let read = self.key();
        let found = transaction.get(&read).await?;
        self.storage.check_read(&self.whole, &read, began, wall, found.as_ref());
        let alone = |key: &Bytes| (Bound::Included(key.clone()), Bound::Included(key.clone()));
        let mut depends_on = vec![alone(&read)];
        let key = self.key();
        let number = self.storage.next_number();
        let value = self.rng.chance(3, 4).then(|| Bytes::from(draw::value(number, 0, &mut self.rng)));
        match &value {
            Some(value) => transaction.put(&key, value),
            None => transaction.delete(&key),
        }
        if self.rng.chance(1, 2) {
            let range = draw::range(&self.storage.keys, &mut self.rng);
            let found = transaction.scan(range.clone(), usize::MAX).await?;
            answers::check_own_scan(&self.whole, began, &range, (key.clone(), value), found);
            depends_on.push(range);
        }
        if isolation == Isolation::Snapshot {
            depends_on.clear();
        }
        depends_on.push(alone(&key));
        self.pause().await;
        let committed = transaction.commit().await;
        let committed = self.note(committed, vec![number])?;
        depends_on.iter().for_each(|range| answers::check_isolated(&self.whole, range, began, committed));
        Ok(())
    }

    async fn get(&mut self) -> Result<(), Error> {
        let key = self.key();
        let (at, found, wall) = if self.rng.chance(1, 2) {
            let (snapshot, wall) = self.some_snapshot();
            (snapshot.sequence(), self.db.get_at(&key, &snapshot).await?, wall)
        } else {
            let before = self.wall();
            (answers::published(&self.db), self.db.get(&key).await?, before..self.wall())
        };
        self.storage.check_read(&self.db, &key, at, wall, found.as_ref().map(|entry| &entry.value));
        Ok(())
    }

    /// Now and then it seeks, or waits while tables are replaced.
    async fn iterate(&mut self) -> Result<(), Error> {
        let (snapshot, wall) = self.some_snapshot();
        let range = draw::range(&self.storage.keys, &mut self.rng);
        let direction = one_of(&mut self.rng, &[Direction::Forward, Direction::Backward]);
        let mut iteration = self.db.iterate(range, direction, &snapshot)?;
        while let Some((key, entry)) = iteration.next().await? {
            self.storage.check_read(&self.db, &key, snapshot.sequence(), wall.clone(), Some(&entry.value));
            match self.rng.below(40) {
                0 => iteration.seek(&self.key()),
                1 => self.pause().await,
                _ => {}
            }
        }
        Ok(())
    }

    /// Each page is checked by the engine, so only what lies between two pages is left.
    async fn read_pages(&mut self) -> Result<(), Error> {
        let (snapshot, _) = self.some_snapshot();
        let limits = ScanLimits { entries: self.rng.within(1..8) as usize, ..ScanLimits::default() };
        let mut found = Vec::new();
        let mut from = Some(Bound::Unbounded);
        while let Some(start) = from {
            let page = self.whole.scan((start, Bound::Unbounded), limits, &snapshot).await?;
            found.extend(page.entries.into_iter().map(|(key, entry)| (key, entry.value)));
            from = page.next.map(Bound::Included);
        }
        found.retain(|(_, value)| answers::never_expires(value));
        answers::check_copy(&self.whole, snapshot.sequence(), &found);
        Ok(())
    }

    async fn follow(&mut self) -> Result<(), Error> {
        let last = answers::published(&self.whole);
        let from = Sequence(last.0.saturating_sub(self.rng.below(30)));
        let mut stream = self.stream.take().unwrap_or_else(|| self.whole.changes(from));
        let position = stream.position();
        let changes = stream.next(one_of(&mut self.rng, &[1, 10, 1_000])).await;
        answers::check_position(position, changes.as_ref().map_or(0, Vec::len), stream.position());
        answers::check_changes(&self.whole, position, last, &changes?);
        self.stream = Some(stream);
        Ok(())
    }

    async fn maintain(&mut self) -> Result<(), Error> {
        let written = answers::published(&self.db);
        match self.rng.below(5) {
            0 => self.db.compact().await?,
            1 => self.db.settle().await?,
            2 => {
                let tables = self.db.live_tables();
                let Some(table) = self.rng.pick(&tables) else { return Ok(()) };
                return self.db.scrub(table.number).await;
            }
            _ => self.db.flush().await?,
        }
        self.storage.check_survives(written, "flush");
        Ok(())
    }

    /// Takes a checkpoint, or makes a backup and restores it, and reads the copy.
    async fn copy(&mut self) -> Result<(), Error> {
        let directory = PathBuf::from(format!("/engine-copy-{}", self.storage.next_number()));
        let backups = Path::new(BACKUPS);
        let at = if self.rng.chance(1, 2) {
            self.whole.checkpoint(&directory).await?
        } else {
            let made = backup::backup(&self.whole, backups).await?;
            if self.rng.chance(1, 2)
                && let Some(older) = self.backup.replace(made.backup.number)
            {
                // They share tables.
                backup::remove(self.world.disk(), backups, older).await?;
            }
            backup::restore(self.world.disk(), backups, Some(made.backup.number), &directory).await?.sequence
        };
        let options = Options { memory_bytes: 1 << 20, memtable_bytes: 1 << 16, ..Options::default() };
        let (copy, _) = Db::open_read_only(self.world.clone(), &directory, options).await?;
        let snapshot = copy.snapshot();
        let mut everything = copy.iterate(all_keys(), Direction::Forward, &snapshot)?;
        let mut found = Vec::new();
        while let Some((key, entry)) = everything.next().await? {
            found.extend(answers::never_expires(&entry.value).then_some((key, entry.value)));
        }
        answers::check_copy(&self.whole, at, &found);
        Ok(())
    }
}
