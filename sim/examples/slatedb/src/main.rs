//! SlateDB, unmodified, on a simulated object store. Each key is a register.
//!
//! Writes are puts, merges, batches and transactions, and are acknowledged once they are durable. Reads are gets and scans of durable data.
//! Beside them, the `ledger` changes other keys, and the actions in `views` and `maintenance` use the rest of the interface.

mod builders;
mod ledger;
mod maintenance;
mod node;
mod options;
mod plugins;
mod releases;
mod rows;
mod store;
mod views;

use std::ops::RangeInclusive;
use std::process::ExitCode;
use std::sync::Arc;

use slatedb::config::{DurabilityLevel, PutOptions, ReadOptions, ScanOptions, Ttl};
use slatedb::object_store::memory::InMemory;
use slatedb::{Db, ErrorKind, IsolationLevel, IterationOrder, WriteBatch, WriteHandle};
use stormglass_harness::{
    Error, Executor, Host, Model, Operation, Reply, Request, Setting, Simulation, System, Workload, always, setting,
    sometimes,
};

use crate::builders::Builders;
use crate::ledger::Ledger;
use crate::node::Node;
use crate::rows::{collect, number, value};
use crate::store::Connection;

#[derive(Default)]
struct Slate {
    main: Arc<InMemory>,
    wal: Arc<InMemory>,
    ledger: Arc<Ledger>,
}

impl System for Slate {
    type Node = Arc<Node>;
    const NODES: RangeInclusive<u16> = 1..=1;
    const FAULTS: &[&str] = &["crash", "rolling_restart", "pause"];
    const EXECUTOR: Executor = stormglass_tokio::EXECUTOR;
    const SETTINGS: &[Setting] = options::SETTINGS;
    const ACTIONS: &[&str] = &[
        "flush_memtable",
        "checkpoint",
        "clone",
        "reader",
        "snapshot",
        "take_over",
        "read_wal",
        "read_table",
        "compact",
        "filter",
        "drain_segment",
        "expire",
        "collect_garbage",
        "warm_cache",
        "conflict",
    ];
    const SOMETIMES: &[&str] = Self::ACTIONS;

    async fn start(&self, host: Host) -> Result<Arc<Node>, Error> {
        let main = Connection::new(self.main.clone(), host.rng("store"));
        let wal = Connection::new(self.wal.clone(), host.rng("WAL store"));
        Node::open(Builders::new(main, wal), self.ledger.clone()).await
    }

    async fn act(&self, node: &Arc<Node>, action: &str) -> Result<(), Error> {
        match action {
            "flush_memtable" => maintenance::flush_memtable(&node.db()).await?,
            "checkpoint" => views::renew_checkpoint(node).await?,
            "clone" => views::compare_clone(node).await?,
            "reader" => views::follow(node).await?,
            "snapshot" => views::renew_snapshot(node).await?,
            "take_over" => node.take_over().await?,
            "read_wal" => views::read_wal(node).await?,
            "read_table" => views::read_table(node).await?,
            "compact" => maintenance::compact(node).await?,
            "filter" => maintenance::filter(node).await?,
            "drain_segment" => maintenance::drain_segment(node).await?,
            "expire" => maintenance::expire(node).await?,
            "collect_garbage" => maintenance::collect_garbage(node).await?,
            "warm_cache" => maintenance::warm_cache(node).await?,
            _ => maintenance::conflict(node).await?,
        }
        Self::ACTIONS.iter().for_each(|name| sometimes(name, *name == action));
        Ok(())
    }

    async fn stop(&self, node: &Arc<Node>) {
        node.close().await;
    }
}

async fn read(node: &Node, key: String) -> Result<Option<u64>, Error> {
    let db = node.db();
    let durability_filter = DurabilityLevel::Remote;
    let ascending = ScanOptions { durability_filter, ..ScanOptions::default() };
    let (scan, order) = match node.draw(64) {
        0..8 => (db.scan_with_options(.., &ascending).await?, ascending.order),
        8..16 => {
            let order = IterationOrder::Descending;
            (db.scan_with_options(.., &ScanOptions { order, ..ascending }).await?, order)
        }
        16..20 => {
            let mut scan = db.scan_prefix_with_options("k", .., &ascending).await?;
            scan.seek(&key).await?;
            (scan, ascending.order)
        }
        _ => {
            let found = db.get_with_options(key, &ReadOptions { durability_filter, ..ReadOptions::default() }).await?;
            return Ok(found.as_deref().map(number));
        }
    };
    let rows = collect(scan, order).await?;
    node.ledger.check(&rows);
    Ok(rows.get(key.as_bytes()).copied())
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
    let transaction = releases::begin(db, level).await?;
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

    async fn invoke(&self, node: &Arc<Node>, operation: Operation) -> Result<Reply, Error> {
        let db = &node.db();
        let key = format!("k{}", operation.key);
        let bytes = operation.value_bytes;
        let written = match operation.request {
            Request::Write(new) => write(db, key, new, value(new, bytes)).await?,
            Request::Cas { expected, new } => swap(db, key, expected, new, value(new, bytes)).await?,
            _ => return Ok(Reply::Value(read(node, key).await?)),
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
