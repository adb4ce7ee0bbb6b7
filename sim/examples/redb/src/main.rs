//! redb, unmodified, on a simulated disk. Each key is a register, and each operation a transaction.
//!
//! Every write also changes the `tables`. Actions add commits that are not durable, aborts, long readers, savepoints, compaction and
//! further `handles`.

mod backend;
mod contents;
mod handles;
#[cfg(five)]
mod locks;
mod queries;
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

use crate::handles::Opener;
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
    /// A handle that only reads, and one of its transactions.
    #[cfg(five)]
    follower: Option<(ReadTransaction, redb::ReadOnlyDatabase)>,
    /// A second handle that writes, which may take the place of `database`.
    #[cfg(five)]
    other: Option<Database>,
    database: Database,
    opener: Opener,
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
        #[cfg(five)]
        if let Some((reader, follower)) = &self.follower {
            references.check(reader)?;
            references.check(&follower.begin_read()?)?;
        }
        self.reader.iter().try_for_each(|reader| references.check(reader))
    }

    /// Opens another handle, if the concurrency mode allows it, and closes the one before.
    #[cfg(five)]
    fn share(&mut self, action: &str) -> Result<(), Error> {
        use redb::{ConcurrencyMode, DatabaseError};

        let is_refused = |error: Option<&DatabaseError>| matches!(error, Some(DatabaseError::DatabaseAlreadyOpen));
        if action == "open_reader" {
            self.follower.take().map(|(_, follower)| follower.close()).transpose()?;
            let opened = self.opener.reader();
            let is_exclusive = handles::concurrency() == ConcurrencyMode::ExclusiveWriter;
            always("only an exclusive writer excludes readers", is_refused(opened.as_ref().err()) == is_exclusive);
            let follower = opened?;
            self.follower = Some((follower.begin_read()?, follower));
            return Ok(());
        }
        // The reader may belong to the handle that closes.
        self.reader = None;
        self.other.take().map(Database::close).transpose()?;
        let opened = self.opener.writer();
        let is_shared = handles::concurrency() == ConcurrencyMode::MultiWriter;
        always("only one mode allows two writers", is_refused(opened.as_ref().err()) != is_shared);
        let transaction = self.other.insert(opened?).begin_write()?;
        always("writers take turns", self.database.try_begin_write().is_err());
        Ok(transaction.abort()?)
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

    /// Whether redb documents a reason to refuse it that may hold now.
    fn may_refuse(&self, action: &str) -> bool {
        let mode = setting::<String>("concurrency");
        match action {
            "commit_without_sync" => mode != "exclusive_writer",
            "ephemeral_savepoint" => mode == "multi_writer" || self.savepoint.is_some(),
            _ => matches!(action, "compact" | "check_integrity" | "open_reader" | "open_writer"),
        }
    }

    fn act(&mut self, action: &str) -> Result<(), Error> {
        match action {
            "compact" | "check_integrity" => {
                (self.reader, self.savepoint) = (None, None);
                #[cfg(five)]
                drop(self.follower.take());
                if action == "check_integrity" {
                    let checked = self.database.check_integrity();
                    always(
                        "a database is intact",
                        !matches!(checked, Err(redb::DatabaseError::Storage(redb::StorageError::Corrupted(_)))),
                    );
                    return Ok(checked.map(drop)?);
                }
                #[cfg(five)]
                self.database.compact(if setting("full_compaction") {
                    redb::CompactionMode::Maximum
                } else {
                    redb::CompactionMode::Balanced
                })?;
                #[cfg(not(five))]
                self.database.compact()?;
            }
            "hold_reader" => self.reader = Some(self.database.begin_read()?),
            #[cfg(five)]
            "open_reader" | "open_writer" => self.share(action)?,
            #[cfg(not(five))]
            "open_reader" | "open_writer" => return Err("it needs redb 5".into()),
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
            #[cfg(five)]
            ("panic_in_predicate", _) => {
                return tables::panic_in_predicate(transaction, self.references.lock()?.count());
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
        Setting::new("range_changes", &["0", "2"]),
        Setting::new("queries", &["false", "true"]),
        Setting::new("concurrency", &["exclusive_writer", "single_writer", "multi_writer"]),
        Setting::new("check_on_open", &["false", "true"]),
        Setting::new("full_compaction", &["false", "true"]),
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
        "open_reader",
        "open_writer",
        #[cfg(five)]
        "panic_in_predicate",
    ];

    async fn start(&self, host: Host) -> Result<Self::Node, Error> {
        // A file whose creation was interrupted holds no data, and redb may refuse it. So a second file says that it is complete.
        let (file, created) = (host.file(handles::FILE), host.file("created"));
        if created.length()? == 0 {
            file.set_len(0)?;
            file.sync()?;
        }
        let opener = Opener::new(host);
        let node = Node {
            reader: None,
            savepoint: None,
            #[cfg(five)]
            follower: None,
            #[cfg(five)]
            other: None,
            database: opener.writer()?,
            opener,
            references: self.0.clone(),
        };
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
        let may_refuse = node.may_refuse(action);
        let result = node.act(action);
        if may_refuse { result } else { node.opener.expect(result) }?;
        node.opener.expect(node.check())
    }
}

fn read(table: &impl ReadableTable<u64, Value<'static>>, key: u64) -> Result<Option<u64>, Error> {
    Ok(table.get(key)?.map(|found| found.value().0))
}

impl Workload<Self> for Redb {
    const MODEL: Model = Model::CasRegister;

    async fn invoke(&self, node: &Mutex<Node>, operation: Operation) -> Result<Reply, Error> {
        let node = &mut *node.lock()?;
        let result = perform(node, operation);
        node.opener.expect(result)?.ok_or(Error::not_applied("it has another value"))
    }

    /// Every run ends with a comparison of all tables.
    async fn state(&self, node: &Mutex<Node>) -> Result<stormglass_harness::Value, Error> {
        node.lock()?.check().map(|()| true.into())
    }
}

/// `None` if a comparison fails.
fn perform(node: &mut Node, Operation { key, request, value_bytes, .. }: Operation) -> Result<Option<Reply>, Error> {
    #[cfg(five)]
    if let Some(other) = node.other.as_mut().filter(|_| value_bytes.is_multiple_of(3)) {
        std::mem::swap(other, &mut node.database);
    }
    let (Request::Write(new) | Request::Cas { new, .. }) = request else {
        if value_bytes.is_multiple_of(16) {
            node.check()?;
        }
        return Ok(Some(Reply::Value(read(&node.database.begin_read()?.open_table(TABLE)?, key)?)));
    };
    let transaction = node.begin()?;
    let mut table = transaction.open_table(TABLE)?;
    if let Request::Cas { expected, .. } = request
        && read(&table, key)? != Some(expected)
    {
        return Ok(None);
    }
    table.insert(key, (new, vec![new as u8; value_bytes].as_slice()))?;
    drop(table);
    node.change(&transaction, value_bytes)?;
    transaction.commit()?;
    Ok(Some(Reply::Done))
}

fn main() -> ExitCode {
    Simulation::<Redb>::main()
}
