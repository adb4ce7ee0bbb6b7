//! One burst of concurrent writers, readers and counters on a database. Each operation is checked when it completes.
//!
//! ```text
//!   pair 7   "p07a" = "23:xxxx"   "p07b" = "23:xxxx"      one batch; a snapshot must show the same number for both, or neither key
//!            deleted individually or as a range
//!   counter  "c1"   = "105"                               must equal the number of successful conditional writes
//! ```

use std::collections::BTreeMap;
use std::ops::Bound;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use engine::world::Rng;
use engine::{Batch, Db, Direction, Error, Expected};
use parking_lot::Mutex;
use tokio::task::JoinSet;

use super::register::{DELETED_ONE_IN, Register, is_deletion};
use super::{cold, within};

const PAIRS: usize = 48;
const WRITERS: usize = 6;
const READERS: usize = 4;
const SCANNERS: usize = 2;
const COUNTERS: usize = 2;
const OPERATIONS_A_TASK: u64 = 400;
const PAIRS_A_WRITER: usize = PAIRS / WRITERS;

/// The number of writes before a writer moves on to the next pair.
const WRITES_A_PAIR: u64 = 12;

/// The backoff after a write is rejected because flushes are behind.
const BEHIND: Duration = Duration::from_millis(1);

/// The expected state and counters, shared by all tasks.
#[derive(Debug)]
pub(super) struct Ledger {
    pairs: Vec<Register>,
    counters: Vec<AtomicU64>,
    writes: AtomicU64,
    reads: AtomicU64,
    /// The first violation. Once it is set, all tasks stop.
    wrong: Mutex<Option<String>>,
}

impl Default for Ledger {
    fn default() -> Self {
        Self {
            pairs: (0..PAIRS).map(|_| Register::default()).collect(),
            counters: (0..COUNTERS).map(|_| AtomicU64::new(0)).collect(),
            writes: AtomicU64::new(0),
            reads: AtomicU64::new(0),
            wrong: Mutex::default(),
        }
    }
}

/// Runs all tasks to completion.
pub(super) async fn burst((db, directory): (&Db, &Path), ledger: &Arc<Ledger>, rng: &Rng) -> Result<(), String> {
    let mut tasks = JoinSet::new();
    // A single writer produces non-overlapping tables, which exercises trivial moves.
    let is_alone = rng.fork("alone").chance(1, 3);
    for task in (0..WRITERS + READERS + SCANNERS + COUNTERS).filter(|task| !is_alone || *task == 0) {
        let (db, ledger, mut rng) = (db.clone(), ledger.clone(), rng.fork(&task.to_string()));
        tasks.spawn(async move {
            // Vary the task lengths so that the last task runs alone.
            for operation in 0..1 + rng.below(OPERATIONS_A_TASK) {
                if ledger.wrong().is_some() {
                    return;
                }
                let done = match task {
                    task if task < WRITERS => {
                        let turn = operation / WRITES_A_PAIR + rng.below(2);
                        ledger.write(&db, task * PAIRS_A_WRITER + turn as usize % PAIRS_A_WRITER).await
                    }
                    task if task < WRITERS + READERS => ledger.get(&db, &mut rng).await,
                    task if task < WRITERS + READERS + SCANNERS => ledger.scan(&db, &mut rng).await,
                    task => ledger.count(&db, task % COUNTERS, &mut rng).await,
                };
                if let Err(wrong) = done {
                    ledger.wrong().get_or_insert(wrong);
                }
            }
        });
    }
    let mut pages = rng.fork("pages");
    let forgets = pages.chance(1, 3);
    let end = async {
        while let Some(ended) = tasks.join_next().await {
            ended.map_err(|panicked| panicked.to_string())?;
        }
        Ok::<_, String>(())
    };
    tokio::select! {
        biased;
        ended = end => ended?,
        () = kernel_forgets(directory, pages), if forgets => {}
    }
    ledger.wrong().take().map_or(Ok(()), Err)
}

/// Evicts files from the page cache until the future is dropped.
async fn kernel_forgets(directory: &Path, mut rng: Rng) {
    loop {
        let (directory, mut drawn) = (directory.to_path_buf(), Rng::from_seed(rng.next_u64()));
        let _ = tokio::task::spawn_blocking(move || cold::forget_one(&directory, &mut drawn)).await;
    }
}

fn key(pair: usize, side: char) -> String {
    format!("p{pair:02}{side}")
}

fn counter(number: usize) -> String {
    format!("c{number}")
}

/// Parses the change number at the start of a value, and checks the value's length against it.
fn number(value: &[u8]) -> Result<u64, String> {
    let text = std::str::from_utf8(value).map_err(|_| "a value is not valid text".to_string())?;
    let (number, padding) = text.split_once(':').unwrap_or((text, ""));
    let number: u64 = number.parse().map_err(|_| format!("a value begins with {number:?}"))?;
    let is_whole = padding.is_empty() || padding.len() == padding_of(number).len();
    if is_whole { Ok(number) } else { Err(format!("the value of change {number} has {} bytes", value.len())) }
}

fn padding_of(change: u64) -> String {
    "x".repeat(1 + (change * 37 % 200) as usize)
}

impl Ledger {
    fn wrong(&self) -> parking_lot::MutexGuard<'_, Option<String>> {
        self.wrong.lock()
    }

    /// The numbers of acknowledged batches and checked reads.
    pub(super) fn counts(&self) -> (u64, u64) {
        (self.writes.load(Ordering::Relaxed), self.reads.load(Ordering::Relaxed))
    }

    async fn write(&self, db: &Db, pair: usize) -> Result<(), String> {
        let change = self.pairs[pair].begin();
        let value = format!("{change}:{}", padding_of(change));
        let write = |batch: Batch, side| match is_deletion(change) {
            true => batch.delete(key(pair, side)),
            false => batch.put(key(pair, side), &value),
        };
        loop {
            let batch = match change.is_multiple_of(2 * DELETED_ONE_IN) {
                true => db.batch().delete_range(key(pair, 'a'), Some(key(pair, 'c').as_bytes())),
                false => write(write(db.batch(), 'a'), 'b'),
            };
            match within(db.write(batch), "a write").await? {
                Ok(_) => break,
                // Nothing was written: flushes are behind.
                Err(Error::Overloaded { .. }) => tokio::time::sleep(BEHIND).await,
                Err(error) => return Err(format!("a write failed: {error}")),
            }
        }
        self.pairs[pair].acknowledge(change);
        self.writes.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }

    async fn get(&self, db: &Db, rng: &mut Rng) -> Result<(), String> {
        let (pair, side) = (rng.below(PAIRS as u64) as usize, if rng.chance(1, 2) { 'a' } else { 'b' });
        let (name, least) = (key(pair, side), self.pairs[pair].least());
        let found = within(db.get(name.as_bytes()), "a get").await?;
        let found = found.map_err(|error| format!("a get failed: {error}"))?;
        let found = found.map(|entry| number(&entry.value)).transpose()?;
        self.reads.fetch_add(1, Ordering::Relaxed);
        self.pairs[pair].judge(least, found).map_err(|wrong| format!("reads: {name}: {wrong}"))
    }

    /// Scans all pairs in one snapshot.
    async fn scan(&self, db: &Db, rng: &mut Rng) -> Result<(), String> {
        let least: Vec<u64> = self.pairs.iter().map(Register::least).collect();
        let snapshot = db.snapshot();
        let direction = if rng.chance(1, 2) { Direction::Forward } else { Direction::Backward };
        let found = changes(db, &snapshot, direction).await?;
        if rng.chance(1, 4) && changes(db, &snapshot, Direction::Forward).await? != found {
            return Err("snapshots do not change: a snapshot returned different data when read again".to_string());
        }
        self.reads.fetch_add(1, Ordering::Relaxed);
        for (pair, (register, least)) in self.pairs.iter().zip(least).enumerate() {
            let side = |side| found.get(key(pair, side).as_bytes()).copied();
            let (one, other) = (side('a'), side('b'));
            if one != other {
                return Err(format!("batches are whole: a snapshot has {one:?} and {other:?} for pair {pair}"));
            }
            register.judge(least, one).map_err(|wrong| format!("reads: pair {pair}, in a scan: {wrong}"))?;
        }
        Ok(())
    }

    /// Increments a counter with a conditional write, which fails if another task got there first.
    async fn count(&self, db: &Db, which: usize, rng: &mut Rng) -> Result<(), String> {
        let name = counter(which);
        let there = within(db.get(name.as_bytes()), "a get").await?;
        let there = there.map_err(|error| format!("a get failed: {error}"))?;
        let value = there.as_ref().map_or(Ok(0), |entry| number(&entry.value))?;
        let expected = there.map_or(Expected::Absent, |entry| Expected::At(entry.sequence));
        if rng.chance(1, 8) {
            tokio::task::yield_now().await;
        }
        let batch = db.batch().require(&name, expected).put(&name, (value + 1).to_string());
        match within(db.write(batch), "a conditional write").await? {
            Ok(_) => drop(self.counters[which].fetch_add(1, Ordering::Relaxed)),
            Err(Error::PreconditionFailed { .. }) => {}
            Err(Error::Overloaded { .. }) => tokio::time::sleep(BEHIND).await,
            Err(error) => return Err(format!("a conditional write failed: {error}")),
        }
        Ok(())
    }

    /// With no writers running, checks that the database matches the acknowledged writes exactly.
    pub(super) async fn check_at_rest(&self, db: &Db) -> Result<(), String> {
        let found = changes(db, &db.snapshot(), Direction::Forward).await?;
        for (pair, register) in self.pairs.iter().enumerate() {
            let last = register.least();
            let expected = (last > 0 && !is_deletion(last)).then_some(last);
            for side in ['a', 'b'] {
                let name = key(pair, side);
                let by_key = within(db.get(name.as_bytes()), "a get").await?;
                let by_key = by_key.map_err(|error| format!("a get failed: {error}"))?;
                let by_key = by_key.map(|entry| number(&entry.value)).transpose()?;
                let by_scan = found.get(name.as_bytes()).copied();
                if (by_key, by_scan) != (expected, expected) {
                    return Err(format!(
                        "reads: after all writes, {name} is {by_key:?} in a get and {by_scan:?} in a scan; the last \
                         change was {last}"
                    ));
                }
            }
        }
        for (which, made) in self.counters.iter().enumerate() {
            let (made, there) = (made.load(Ordering::Relaxed), found.get(counter(which).as_bytes()).copied());
            if there.unwrap_or(0) != made {
                return Err(format!(
                    "conditions: after all writes, counter {which} is {there:?}, but it was incremented {made} times"
                ));
            }
        }
        Ok(())
    }
}

/// The number of every key in a snapshot.
async fn changes(db: &Db, snapshot: &engine::Snapshot, direction: Direction) -> Result<BTreeMap<Bytes, u64>, String> {
    let told = |error: Error| format!("a scan failed: {error}");
    let all = (Bound::Unbounded, Bound::Unbounded);
    let (mut found, mut iteration) = (BTreeMap::new(), db.iterate(all, direction, snapshot).map_err(told)?);
    while let Some((key, entry)) = within(iteration.next(), "a scan").await?.map_err(told)? {
        found.insert(key, number(&entry.value)?);
    }
    Ok(found)
}
