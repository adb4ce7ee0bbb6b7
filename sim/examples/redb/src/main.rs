//! redb, unmodified, on a simulated disk. Each key is a register, and each operation a transaction.
//!
//! The disk keeps redb's stated assumptions: syncs work, and a write never changes bytes outside its range.

use std::io;
use std::ops::RangeInclusive;
use std::process::ExitCode;

use redb::{Database, ReadableDatabase as _, ReadableTable, StorageBackend, TableDefinition};
use stormglass_harness::{BlockingFile, Error, Host, Model, Operation, Reply, Request, Simulation, System, Workload};

/// A register's value, and padding.
type Value<'v> = (u64, &'v [u8]);

const TABLE: TableDefinition<u64, Value> = TableDefinition::new("registers");

#[derive(Debug)]
struct Backend(BlockingFile);

impl StorageBackend for Backend {
    fn len(&self) -> io::Result<u64> {
        self.0.length()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> io::Result<()> {
        self.0.read_exact_at(out, offset)
    }

    fn set_len(&self, length: u64) -> io::Result<()> {
        self.0.set_len(length)
    }

    fn sync_data(&self) -> io::Result<()> {
        self.0.sync()
    }

    fn write(&self, offset: u64, data: &[u8]) -> io::Result<()> {
        self.0.write_all_at(data, offset)
    }
}

#[derive(Default)]
struct Redb;

impl System for Redb {
    type Node = Database;
    const NODES: RangeInclusive<u16> = 1..=1;

    async fn start(&self, host: Host) -> Result<Database, Error> {
        // A file whose creation was interrupted holds no data, and redb may refuse it. So a second file says that it is complete.
        let (file, created) = (host.file("data.redb"), host.file("created"));
        if created.length()? == 0 {
            file.set_len(0)?;
            file.sync()?;
        }
        let database = Database::builder().create_with_backend(Backend(file))?;
        let transaction = database.begin_write()?;
        transaction.open_table(TABLE)?;
        transaction.commit()?;
        created.set_len(1)?;
        created.sync()?;
        Ok(database)
    }
}

fn read(table: &impl ReadableTable<u64, Value<'static>>, key: u64) -> Result<Option<u64>, Error> {
    Ok(table.get(key)?.map(|found| found.value().0))
}

impl Workload<Self> for Redb {
    const MODEL: Model = Model::CasRegister;

    async fn invoke(&self, database: &Database, operation: Operation) -> Result<Reply, Error> {
        let Operation { key, request, value_bytes, .. } = operation;
        let (Request::Write(new) | Request::Cas { new, .. }) = request else {
            return Ok(Reply::Value(read(&database.begin_read()?.open_table(TABLE)?, key)?));
        };
        let transaction = database.begin_write()?;
        let mut table = transaction.open_table(TABLE)?;
        if let Request::Cas { expected, .. } = request
            && read(&table, key)? != Some(expected)
        {
            return Err(Error::not_applied("it has another value"));
        }
        table.insert(key, (new, vec![new as u8; value_bytes].as_slice()))?;
        drop(table);
        transaction.commit()?;
        Ok(Reply::Done)
    }
}

fn main() -> ExitCode {
    Simulation::<Redb>::main()
}
