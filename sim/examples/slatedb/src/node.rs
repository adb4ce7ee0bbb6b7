//! A process with its writer, and the actions on it.
//!
//! `take_over` opens a second writer while the first still has requests in progress, so SlateDB must fence the first.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use slatedb::admin::Admin;
use slatedb::config::{CheckpointOptions, CheckpointScope, FlushOptions, FlushType, PutOptions, Ttl, WriteOptions};
use slatedb::{CloneSourceSpec, Db, DbReader, DbReaderMode, DbSnapshot, IterationOrder};
use stormglass_harness::{Error, always};
use stormglass_tokio::sync;
use stormglass_tokio::time::sleep;

use crate::options::{self, PATH};
use crate::rows::{Rows, collect, value};
use crate::store::Connection;

pub const ACTIONS: &[&str] = &["flush_memtable", "checkpoint", "clone", "reader", "snapshot", "take_over"];

pub struct Node {
    pub store: Arc<Connection>,
    db: Mutex<Arc<Db>>,
    /// Writers are opened one at a time, so that `db` is the newest.
    opening: sync::Mutex<()>,
    /// A snapshot, and what it had when it was taken.
    snapshot: Mutex<Option<(Arc<DbSnapshot>, Rows)>>,
    /// The same of a checkpoint.
    checkpoint: Mutex<Option<(DbReaderMode, Rows)>>,
}

async fn rows_of(reader: DbReader) -> Result<Rows, Error> {
    let rows = collect(reader.scan(..).await?, IterationOrder::Ascending).await?;
    reader.close().await?;
    Ok(rows)
}

impl Node {
    pub async fn open(store: Connection) -> Result<Self, Error> {
        let store = Arc::new(store);
        let db = Mutex::new(Arc::new(options::writer(&store).await?));
        Ok(Self {
            store,
            db,
            opening: sync::Mutex::default(),
            snapshot: Mutex::default(),
            checkpoint: Mutex::default(),
        })
    }

    pub fn db(&self) -> Arc<Db> {
        self.db.lock().expect("a panic ends the run").clone()
    }

    pub async fn act(&self, action: &str) -> Result<(), Error> {
        match action {
            "flush_memtable" => {
                Ok(self.db().flush_with_options(FlushOptions { flush_type: FlushType::MemTable }).await?)
            }
            "checkpoint" => self.renew_checkpoint().await,
            "clone" => self.compare_clone().await,
            "reader" => self.follow().await,
            "snapshot" => self.renew_snapshot().await,
            _ => self.take_over().await,
        }
    }

    async fn take_over(&self) -> Result<(), Error> {
        let _opening = self.opening.try_lock()?;
        let db = Arc::new(options::writer(&self.store).await?);
        *self.db.lock()? = db;
        Ok(())
    }

    async fn renew_snapshot(&self) -> Result<(), Error> {
        let scan = async |snapshot: &DbSnapshot| collect(snapshot.scan(..).await?, IterationOrder::Ascending).await;
        let former = self.snapshot.lock()?.take();
        if let Some((snapshot, rows)) = former {
            always("a snapshot does not change", scan(&snapshot).await? == rows);
        }
        let snapshot = self.db().snapshot()?;
        let rows = scan(&snapshot).await?;
        *self.snapshot.lock()? = Some((snapshot, rows));
        Ok(())
    }

    fn admin(&self, path: &str) -> Admin {
        Admin::builder(path, self.store.clone()).with_seed(self.store.draw(u64::MAX)).build()
    }

    async fn renew_checkpoint(&self) -> Result<(), Error> {
        let former = self.checkpoint.lock()?.take();
        if let Some((mode @ DbReaderMode::Checkpoint(id), rows)) = former {
            always(
                "a checkpoint does not change",
                rows_of(options::reader(&self.store, PATH, mode).await?).await? == rows,
            );
            self.admin(PATH).delete_checkpoint(id).await?;
        }
        let created = self.db().create_checkpoint(CheckpointScope::All, &CheckpointOptions::default()).await?;
        let mode = DbReaderMode::Checkpoint(created.id);
        let rows = rows_of(options::reader(&self.store, PATH, mode).await?).await?;
        *self.checkpoint.lock()? = Some((mode, rows));
        Ok(())
    }

    /// A new reader must see a durable write. It then follows the writer until that is deleted.
    async fn follow(&self) -> Result<(), Error> {
        let db = self.db();
        let key = format!("m{}", self.store.draw(u64::MAX));
        let expiring = PutOptions { ttl: Ttl::ExpireAfterMillis(3_600_000) };
        db.put_with_options(&key, value(0, 0), &expiring, &WriteOptions::default()).await?;
        db.flush().await?;
        let reader = options::reader(&self.store, PATH, DbReaderMode::ManagedCheckpoint).await?;
        always("a new reader sees a durable write", reader.get(&key).await?.is_some());
        db.delete(&key).await?;
        db.flush().await?;
        while reader.get(&key).await?.is_some() {
            sleep(Duration::from_secs(1)).await;
        }
        rows_of(reader).await.map(drop)
    }

    async fn compare_clone(&self) -> Result<(), Error> {
        let id = self.db().create_checkpoint(CheckpointScope::All, &CheckpointOptions::default()).await?.id;
        let path = format!("clone-{id}");
        self.admin(&path).create_clone_builder_from_source(CloneSourceSpec::with_checkpoint(PATH, id)).build().await?;
        let source = rows_of(options::reader(&self.store, PATH, DbReaderMode::Checkpoint(id)).await?).await?;
        let clone = rows_of(options::reader(&self.store, &path, DbReaderMode::ManagedCheckpoint).await?).await?;
        always("a clone equals its checkpoint", clone == source);
        Ok(())
    }
}
