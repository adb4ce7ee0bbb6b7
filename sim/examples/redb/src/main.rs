//! redb, unmodified, on a simulated disk. Each key is a register, and each operation a transaction.
//!
//! Every write also changes the `tables`. Actions add commits that are not durable, aborts, long readers, savepoints and compaction.

mod backend;
mod tables;

use std::ops::RangeInclusive;
use std::process::ExitCode;
use std::sync::{Arc, Mutex};

use redb::{
    Database, Durability, ReadTransaction, ReadableDatabase as _, ReadableTable, Savepoint, TableDefinition,
    WriteTransaction,
};
use stormglass_harness::{
    Error, Host, Model, Operation, Reply, Request, Setting, Simulation, System, Workload, always, setting,
};

use crate::backend::Backend;
use crate::tables::References;

/// A register's value, and padding.
type Value<'v> = (u64, &'v [u8]);

const TABLE: TableDefinition<u64, Value> = TableDefinition::new("registers");

#[derive(Default)]
struct Redb(Arc<Mutex<References>>);

/// Its fields are dropped in this order.
struct Node {
    reader: Option<ReadTransaction>,
    savepoint: Option<Savepoint>,
    database: Database,
    references: Arc<Mutex<References>>,
}

impl Node {
    fn begin(&self) -> Result<WriteTransaction, Error> {
        let mut transaction = self.database.begin_write()?;
        transaction.set_two_phase_commit(setting("two_phase_commit"));
        transaction.set_quick_repair(setting("quick_repair"));
        Ok(transaction)
    }

    fn change(&self, transaction: &WriteTransaction, value_bytes: usize) -> Result<(), Error> {
        self.references.lock()?.change(transaction, setting("changes"), value_bytes.min(20_000))
    }

    fn check(&self) -> Result<(), Error> {
        let references = self.references.lock()?;
        references.check(&self.database.begin_read()?)?;
        self.reader.iter().try_for_each(|reader| references.check(reader))
    }

    /// Goes back to a savepoint, but keeps the registers.
    fn restore(&self, mut transaction: WriteTransaction, savepoint: &Savepoint) -> Result<(), Error> {
        let mut registers = Vec::new();
        for register in transaction.open_table(TABLE)?.iter()? {
            let (key, value) = register?;
            registers.push((key.value(), value.value().0));
        }
        transaction.restore_savepoint(savepoint)?;
        for (key, value) in registers {
            transaction.open_table(TABLE)?.insert(key, (value, &[][..]))?;
        }
        Ok(transaction.commit()?)
    }

    fn act(&mut self, action: &str) -> Result<(), Error> {
        match action {
            "compact" | "check_integrity" => {
                (self.reader, self.savepoint) = (None, None);
                if action == "check_integrity" {
                    let checked = self.database.check_integrity();
                    always(
                        "a database is intact",
                        !matches!(checked, Err(redb::DatabaseError::Storage(redb::StorageError::Corrupted(_)))),
                    );
                    return Ok(checked.map(drop)?);
                }
                #[cfg(five)]
                self.database.compact(redb::CompactionMode::Balanced)?;
                #[cfg(not(five))]
                self.database.compact()?;
            }
            "hold_reader" => self.reader = Some(self.database.begin_read()?),
            _ => self.act_in_transaction(action)?,
        }
        Ok(())
    }

    fn act_in_transaction(&mut self, action: &str) -> Result<(), Error> {
        let mut transaction = self.begin()?;
        let oldest = transaction.list_persistent_savepoints()?.next();
        match (action, oldest) {
            ("commit_without_sync", _) => {
                transaction.set_durability(Durability::None)?;
                self.change(&transaction, 5_000)?;
            }
            ("abort", _) => {
                self.change(&transaction, 5_000)?;
                return Ok(transaction.abort()?);
            }
            ("ephemeral_savepoint", _) => match self.savepoint.take() {
                Some(savepoint) => return self.restore(transaction, &savepoint),
                None => self.savepoint = Some(transaction.ephemeral_savepoint()?),
            },
            ("restore_savepoint", Some(oldest)) => {
                let savepoint = transaction.get_persistent_savepoint(oldest)?;
                return self.restore(transaction, &savepoint);
            }
            ("delete_savepoint", Some(oldest)) => _ = transaction.delete_persistent_savepoint(oldest)?,
            _ => _ = transaction.persistent_savepoint()?,
        }
        Ok(transaction.commit()?)
    }
}

impl System for Redb {
    type Node = Mutex<Node>;
    const NODES: RangeInclusive<u16> = 1..=1;
    const FAULTS: &[&str] = &["crash", "rolling_restart", "slow_disk", "full_disk"];
    const SETTINGS: &[Setting] = &[
        Setting::new("cache_bytes", &["1073741824", "65536", "0"]),
        Setting::new("two_phase_commit", &["false", "true"]),
        Setting::new("quick_repair", &["false", "true"]),
        Setting::new("changes", &["0", "1", "8"]),
        Setting::new("key_bytes", &["3", "300"]),
    ];
    const ACTIONS: &[&str] = &[
        "compact",
        "check_integrity",
        "hold_reader",
        "commit_without_sync",
        "abort",
        "ephemeral_savepoint",
        "persistent_savepoint",
        "restore_savepoint",
        "delete_savepoint",
    ];

    async fn start(&self, host: Host) -> Result<Self::Node, Error> {
        // A file whose creation was interrupted holds no data, and redb may refuse it. So a second file says that it is complete.
        let (file, created) = (host.file("data.redb"), host.file("created"));
        if created.length()? == 0 {
            file.set_len(0)?;
            file.sync()?;
        }
        let database = Database::builder().set_cache_size(setting("cache_bytes")).create_with_backend(Backend(file))?;
        let node = Node { reader: None, savepoint: None, database, references: self.0.clone() };
        let transaction = node.begin()?;
        transaction.open_table(TABLE)?;
        node.change(&transaction, 100)?;
        transaction.commit()?;
        created.set_len(1)?;
        created.sync()?;
        node.check()?;
        Ok(Mutex::new(node))
    }

    async fn act(&self, node: &Self::Node, action: &str) -> Result<(), Error> {
        let mut node = node.lock()?;
        node.act(action)?;
        node.check()
    }
}

fn read(table: &impl ReadableTable<u64, Value<'static>>, key: u64) -> Result<Option<u64>, Error> {
    Ok(table.get(key)?.map(|found| found.value().0))
}

impl Workload<Self> for Redb {
    const MODEL: Model = Model::CasRegister;

    async fn invoke(&self, node: &Mutex<Node>, operation: Operation) -> Result<Reply, Error> {
        let (node, Operation { key, request, value_bytes, .. }) = (node.lock()?, operation);
        let (Request::Write(new) | Request::Cas { new, .. }) = request else {
            if value_bytes.is_multiple_of(16) {
                node.check()?;
            }
            return Ok(Reply::Value(read(&node.database.begin_read()?.open_table(TABLE)?, key)?));
        };
        let transaction = node.begin()?;
        let mut table = transaction.open_table(TABLE)?;
        if let Request::Cas { expected, .. } = request
            && read(&table, key)? != Some(expected)
        {
            return Err(Error::not_applied("it has another value"));
        }
        table.insert(key, (new, vec![new as u8; value_bytes].as_slice()))?;
        drop(table);
        node.change(&transaction, value_bytes)?;
        transaction.commit()?;
        Ok(Reply::Done)
    }
}

fn main() -> ExitCode {
    Simulation::<Redb>::main()
}
