//! Runs a workload on an engine in this process: tasks that each have one operation in flight.
//! The body of an `async fn` is compiled in the crate that awaits it, so the loops return boxed futures.

use std::ops::Bound;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use bytes::Bytes;
use engine::world::Rng;
use engine::{Db, Direction, ScanLimits};
use hdrhistogram::Histogram;
use stormglass_node::embedded::key_in_partition;
use stormglass_world::any::BoxFuture;

use super::{Chooser, Notes, Operation, Values};

/// Latencies are capped at 15 minutes.
const LONGEST_NANOS: u64 = 900_000_000_000;

/// Keys per batch when loading.
const LOADED_TOGETHER: u64 = 500;

/// What all tasks share.
pub struct Load {
    pub chooser: Chooser,
    pub values: Values,
    /// The number of the next operation.
    pub next: AtomicU64,
    pub operations: u64,
    pub until: Option<Instant>,
    /// Keys in each write.
    pub batch: u64,
    /// Rows in each scan.
    pub scan: u64,
    pub notes: Option<Notes>,
    /// Gets the number of operations so far, now and then.
    pub progress: Box<dyn Fn(u64) + Send + Sync>,
}

/// One task's results.
pub struct Tally {
    pub latency_nanos: Histogram<u64>,
    pub operations: u64,
    pub reads: u64,
    pub found: u64,
    pub rows: u64,
}

impl Load {
    /// Runs it in this many tasks.
    #[inline(never)]
    pub fn run<'a>(self, db: &'a Db, tasks: u64, random: &'a Rng) -> BoxFuture<'a, Result<Tally, engine::Error>> {
        Box::pin(async move {
            let load = Arc::new(self);
            let mut running = Vec::new();
            for task in 0..tasks {
                let db = db.clone();
                let load = Arc::clone(&load);
                let random = random.fork(&format!("task {task}"));
                running.push(tokio::spawn(async move { work(&db, &load, random).await }));
            }
            let mut total = Tally::new();
            for task in running {
                total.add(&task.await.expect("no task panics or is cancelled")?);
            }
            Ok(total)
        })
    }
}

async fn work(db: &Db, load: &Load, mut random: Rng) -> Result<Tally, engine::Error> {
    let mut tally = Tally::new();
    loop {
        let number = load.next.fetch_add(load.batch, Ordering::Relaxed);
        let begun = Instant::now();
        if number >= load.operations || load.until.is_some_and(|until| begun >= until) {
            return Ok(tally);
        }
        let count = load.batch.min(load.operations - number);
        if count > 1 || load.chooser.workload.batches() {
            let mut changes = Vec::new();
            for number in number..number + count {
                if let Operation::Write(key) = load.chooser.next(number, &mut random) {
                    changes.push((key, load.values.draw(&mut random)));
                }
            }
            write(db, changes, load.notes.as_ref()).await?;
        } else {
            let operation = load.chooser.next(number, &mut random);
            perform(db, load, operation, &mut random, &mut tally).await?;
        }
        let nanos = u64::try_from(begun.elapsed().as_nanos()).unwrap_or(u64::MAX);
        tally.latency_nanos.saturating_record(nanos.max(1));
        tally.operations += count;
        // Showing progress takes a lock, so do it rarely.
        if tally.operations.is_multiple_of(256) {
            (load.progress)(number);
        }
    }
}

/// Writes a batch, and records it in `notes`, if given, before and after.
async fn write(db: &Db, changes: Vec<(u64, Vec<u8>)>, notes: Option<&Notes>) -> Result<(), engine::Error> {
    let noted = notes.map(|notes| (notes, notes.sent(changes.iter().map(|(key, value)| (name_of(*key), &value[..])))));
    let batch = changes.into_iter().fold(db.batch(), |batch, (key, value)| batch.put(key_of(key), value));
    let sequence = db.write(batch).await?;
    if let Some((notes, number)) = noted {
        notes.acked(number, sequence);
    }
    Ok(())
}

/// Writes one key.
async fn put(db: &Db, load: &Load, key: u64, random: &mut Rng) -> Result<(), engine::Error> {
    let value = load.values.draw(random);
    match &load.notes {
        None => db.put(key_of(key), value).await.map(|_sequence| ()),
        notes => write(db, vec![(key, value)], notes.as_ref()).await,
    }
}

async fn perform(
    db: &Db,
    load: &Load,
    operation: Operation,
    random: &mut Rng,
    tally: &mut Tally,
) -> Result<(), engine::Error> {
    match operation {
        Operation::Write(key) => put(db, load, key, random).await?,
        Operation::Read(key) => {
            tally.reads += 1;
            tally.found += u64::from(db.get(&key_of(key)).await?.is_some());
        }
        Operation::ReadMissing(key) => {
            let key = [&key_of(key)[..], b"-"].concat();
            tally.reads += 1;
            tally.found += u64::from(db.get(&key).await?.is_some());
        }
        Operation::ReadModifyWrite(key) => {
            let found = db.get(&key_of(key)).await?;
            tally.reads += 1;
            tally.found += u64::from(found.is_some());
            put(db, load, key, random).await?;
        }
        Operation::Scan(key) => {
            let range = (Bound::Included(key_of(key)), Bound::Unbounded);
            let limits = ScanLimits { entries: load.scan as usize, bytes: usize::MAX };
            let page = db.scan(range, limits, &db.snapshot()).await?;
            tally.reads += 1;
            tally.rows += page.entries.len() as u64;
            tally.found += u64::from(!page.entries.is_empty());
        }
    }
    Ok(())
}

/// Whether the first and last keys exist, which is taken to mean that a fill wrote those between.
pub async fn is_filled(db: &Db, keys: u64) -> Result<bool, engine::Error> {
    Ok(db.get(&key_of(0)).await?.is_some() && db.get(&key_of(keys - 1)).await?.is_some())
}

/// Writes and flushes the keys below `keys`.
#[inline(never)]
pub fn fill<'a>(
    db: &'a Db,
    keys: u64,
    values: &'a Values,
    notes: Option<&'a Notes>,
) -> BoxFuture<'a, Result<(), engine::Error>> {
    Box::pin(async move {
        let mut random = Rng::from_seed(0);
        let mut next = 0;
        while next < keys {
            let end = (next + LOADED_TOGETHER).min(keys);
            let mut changes = Vec::new();
            let mut bytes = 0;
            while next < end && bytes < engine::limits::MAX_BATCH_BYTES / 4 {
                changes.push((next, values.draw(&mut random)));
                bytes += values.value_bytes;
                next += 1;
            }
            write(db, changes, notes).await?;
        }
        db.flush().await?;
        Ok(())
    })
}

/// The total size of all live keys and values.
#[inline(never)]
pub fn live_bytes(db: &Db) -> BoxFuture<'_, Result<u64, engine::Error>> {
    Box::pin(async move {
        let mut iteration = db.iterate(engine::all_keys(), Direction::Forward, &db.snapshot())?;
        let mut bytes = 0;
        while let Some((key, entry)) = iteration.next().await? {
            bytes += (key.len() + entry.value.len()) as u64;
        }
        Ok(bytes)
    })
}

/// Key `number`: twenty-two bytes in the engine, sixteen for `stormglass get --data`.
fn key_of(number: u64) -> Bytes {
    key_in_partition(0, name_of(number).as_bytes())
}

fn name_of(number: u64) -> String {
    format!("key{number:013}")
}

impl Tally {
    fn new() -> Self {
        let latency_nanos =
            Histogram::new_with_max(LONGEST_NANOS, 3).expect("three significant digits is a valid precision");
        Self { latency_nanos, operations: 0, reads: 0, found: 0, rows: 0 }
    }

    fn add(&mut self, other: &Self) {
        self.latency_nanos += &other.latency_nanos;
        self.operations += other.operations;
        self.reads += other.reads;
        self.found += other.found;
        self.rows += other.rows;
    }
}
