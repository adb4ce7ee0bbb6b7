//! SlateDB, unmodified, on an object store in memory that outlives its crashes. Each key is a register.
//!
//! Writes are puts, merges, batches and transactions, and are acknowledged once they are durable. Reads are gets and scans of durable data.
//! A batch also writes or deletes two twin keys, which every scan must find equal.

mod options;

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::process::ExitCode;
use std::sync::{Arc, Mutex};

use slatedb::bytes::Bytes;
use slatedb::config::{
    CheckpointOptions, CheckpointScope, DurabilityLevel, FlushOptions, FlushType, PutOptions, ReadOptions, ScanOptions,
    Ttl,
};
use slatedb::object_store::memory::InMemory;
use slatedb::{Db, DbIterator, DbSnapshot, ErrorKind, IsolationLevel, IterationOrder, WriteBatch, WriteHandle};
use stormglass_harness::{
    Error, Executor, Host, Model, Operation, Reply, Request, Setting, Simulation, System, Workload, always, setting,
};

/// The number in each value, by key.
type Rows = BTreeMap<Bytes, u64>;

#[derive(Default)]
struct Slate(Arc<InMemory>);

struct Node {
    db: Db,
    /// A snapshot, and what it had when it was taken.
    held: Mutex<Option<(Arc<DbSnapshot>, Rows)>>,
}

fn value(number: u64, bytes: usize) -> Vec<u8> {
    [&number.to_be_bytes()[..], &vec![number as u8; bytes.min(4_000)]].concat()
}

fn number(value: &[u8]) -> u64 {
    let (number, padding) = value.split_first_chunk().expect("a value begins with its number");
    always("a value is unchanged", padding.iter().all(|byte| *byte == number[7]));
    u64::from_be_bytes(*number)
}

async fn collect(mut scan: DbIterator, order: IterationOrder) -> Result<Rows, Error> {
    let mut rows = Rows::new();
    while let Some(row) = scan.next().await? {
        let is_next = match order {
            IterationOrder::Ascending => rows.last_key_value().is_none_or(|(last, _)| *last < row.key),
            IterationOrder::Descending => rows.first_key_value().is_none_or(|(last, _)| *last > row.key),
        };
        always("a scan keeps its order", is_next);
        rows.insert(row.key, number(&row.value));
    }
    let twins =
        |letter: u8| rows.iter().filter(move |(key, _)| key[0] == letter).map(|(key, number)| (&key[1..], number));
    always("a batch is atomic", twins(b'a').eq(twins(b'z')));
    Ok(rows)
}

impl System for Slate {
    type Node = Node;
    const NODES: RangeInclusive<u16> = 1..=1;
    const FAULTS: &[&str] = &["crash", "rolling_restart", "pause"];
    const EXECUTOR: Executor = stormglass_tokio::EXECUTOR;
    const SETTINGS: &[Setting] = options::SETTINGS;
    const ACTIONS: &[&str] = &["flush_memtable", "checkpoint", "snapshot"];

    async fn start(&self, host: Host) -> Result<Node, Error> {
        Ok(Node { db: options::open(self.0.clone(), host.rng("slatedb").next_u64()).await?, held: Mutex::default() })
    }

    async fn act(&self, Node { db, held }: &Node, action: &str) -> Result<(), Error> {
        let scan = async |snapshot: &DbSnapshot| collect(snapshot.scan(..).await?, IterationOrder::Ascending).await;
        match action {
            "flush_memtable" => db.flush_with_options(FlushOptions { flush_type: FlushType::MemTable }).await?,
            "checkpoint" => _ = db.create_checkpoint(CheckpointScope::All, &CheckpointOptions::default()).await?,
            _ => {
                let former = held.lock()?.take();
                if let Some((snapshot, rows)) = former {
                    always("a snapshot does not change", scan(&snapshot).await? == rows);
                }
                let snapshot = db.snapshot()?;
                let rows = scan(&snapshot).await?;
                *held.lock()? = Some((snapshot, rows));
            }
        }
        Ok(())
    }

    async fn stop(&self, node: &Node) {
        always("a database closes", node.db.close().await.is_ok());
    }
}

async fn read(db: &Db, key: String, way: usize) -> Result<Option<u64>, Error> {
    let durability_filter = DurabilityLevel::Remote;
    let order = match way % 8 {
        0 => IterationOrder::Ascending,
        1 => IterationOrder::Descending,
        _ => {
            let found = db.get_with_options(key, &ReadOptions { durability_filter, ..ReadOptions::default() }).await?;
            return Ok(found.as_deref().map(number));
        }
    };
    let scan = db.scan_with_options(.., &ScanOptions { durability_filter, order, ..ScanOptions::default() }).await?;
    Ok(collect(scan, order).await?.get(key.as_bytes()).copied())
}

async fn write(db: &Db, key: String, new: u64, value: Vec<u8>) -> Result<WriteHandle, slatedb::Error> {
    let (mut batch, twins) = (WriteBatch::new(), ["a", "z"].map(|letter| format!("{letter}{key}")));
    match new % 5 {
        0 => return db.put(key, value).await,
        1 => return db.merge(key, value).await,
        2 => twins.iter().for_each(|twin| batch.delete(twin)),
        _ => twins.iter().for_each(|twin| batch.put(twin, &value)),
    }
    batch.delete(&key);
    batch.put_with_options(&key, value, &PutOptions { ttl: Ttl::NoExpiry });
    db.write(batch).await
}

async fn swap(db: &Db, key: String, expected: u64, new: u64, value: Vec<u8>) -> Result<WriteHandle, Error> {
    let level = if new.is_multiple_of(2) { IsolationLevel::Snapshot } else { IsolationLevel::SerializableSnapshot };
    let transaction = db.begin(level)?;
    if transaction.get(&key).await?.as_deref().map(number) != Some(expected) {
        return Err(Error::not_applied("it has another value"));
    }
    transaction.put(&key, value)?;
    always("a transaction reads its own write", transaction.get(&key).await?.as_deref().map(number) == Some(new));
    match transaction.commit().await {
        Err(error) if error.kind() == ErrorKind::Transaction => Err(Error::not_applied("a conflict")),
        committed => Ok(committed?.ok_or("the transaction wrote nothing")?),
    }
}

impl Workload<Self> for Slate {
    const MODEL: Model = Model::CasRegister;

    async fn invoke(&self, Node { db, .. }: &Node, operation: Operation) -> Result<Reply, Error> {
        let (key, bytes) = (format!("k{}", operation.key), operation.value_bytes);
        let written = match operation.request {
            Request::Write(new) => write(db, key, new, value(new, bytes)).await?,
            Request::Cas { expected, new } => swap(db, key, expected, new, value(new, bytes)).await?,
            _ => return Ok(Reply::Value(read(db, key, bytes).await?)),
        };
        if !setting::<bool>("wal_enabled") {
            db.flush().await?;
        }
        written.await_durable().await?;
        Ok(Reply::Done)
    }
}

fn main() -> ExitCode {
    Simulation::<Slate>::main()
}
