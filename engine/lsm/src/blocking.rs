//! Blocking API for programs without an async runtime.
//!
//! ```text
//!   let world = RealWorld::standalone();                       owns its I/O threads and background tasks
//!   let (db, _) = BlockingDb::open(world, real::wait, path, Options::default())?;
//!   db.put("storm", "glass")?;                                 runs on the calling thread, with no context switch
//! ```
//!
//! How to block on a future depends on the `World`, so the caller passes that function in. Everything else delegates to [`Db`].

use std::future::Future;
use std::ops::Bound;
use std::path::Path;
use std::pin::{Pin, pin};

use bytes::Bytes;

use crate::db::{
    Batch, Changes, Db, Direction, Entry, Explanation, Isolation, Iter, IterateOptions, Options, ScanLimits, ScanPage,
    Snapshot, Statistics, Transaction,
};
use crate::error::Error;
use crate::format::Sequence;
use crate::wal::Recovery;
use crate::world::World;

/// Blocks until a future completes.
pub type Wait = fn(Pin<&mut (dyn Future<Output = ()> + '_)>);

/// Runs `future` with `wait` and returns its output.
fn block<T>(wait: Wait, future: impl Future<Output = T>) -> T {
    let mut result = None;
    {
        let waiting = pin!(async { result = Some(future.await) });
        wait(waiting);
    }
    result.expect("the wait ends only when the future completes")
}

/// A blocking wrapper around [`Db`].
#[derive(Clone)]
pub struct BlockingDb {
    db: Db,
    wait: Wait,
}

impl BlockingDb {
    /// See [`Db::open`].
    ///
    /// # Errors
    ///
    /// Those of [`Db::open`].
    pub fn open<W: World>(world: W, wait: Wait, directory: &Path, options: Options) -> Result<(Self, Recovery), Error> {
        let (db, recovery) = block(wait, Db::open(world, directory, options))?;
        Ok((Self { db, wait }, recovery))
    }

    /// See [`Db::open_read_only`].
    ///
    /// ```
    /// use stormglass_engine::world::real::{self, RealWorld};
    /// use stormglass_engine::{Database, Error, Options};
    ///
    /// # let folder = tempfile::tempdir()?;
    /// # let directory = folder.path().join("data");
    /// let writer = stormglass_engine::open(&directory)?;
    /// writer.put("storm", "glass")?;
    ///
    /// let (reader, _) = Database::open_read_only(RealWorld::standalone(), real::wait, &directory, Options::default())?;
    /// assert!(reader.get(b"storm")?.is_some());
    /// assert!(matches!(reader.put("storm", "cloud"), Err(Error::ReadOnly)));
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// Those of [`Db::open_read_only`].
    pub fn open_read_only<W: World>(
        world: W,
        wait: Wait,
        directory: &Path,
        options: Options,
    ) -> Result<(Self, Recovery), Error> {
        let (db, recovery) = block(wait, Db::open_read_only(world, directory, options))?;
        Ok((Self { db, wait }, recovery))
    }

    /// The underlying [`Db`], for methods that have no blocking form.
    pub fn db(&self) -> &Db {
        &self.db
    }

    /// See [`Db::get`].
    ///
    /// # Errors
    ///
    /// Those of [`Db::get`].
    pub fn get(&self, key: &[u8]) -> Result<Option<Entry>, Error> {
        block(self.wait, self.db.get(key))
    }

    /// See [`Db::get_at`].
    ///
    /// # Errors
    ///
    /// Those of [`Db::get_at`].
    pub fn get_at(&self, key: &[u8], snapshot: &Snapshot) -> Result<Option<Entry>, Error> {
        block(self.wait, self.db.get_at(key, snapshot))
    }

    /// See [`Db::put`].
    ///
    /// # Errors
    ///
    /// Those of [`Db::put`].
    pub fn put(&self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) -> Result<Sequence, Error> {
        block(self.wait, self.db.put(key, value))
    }

    /// See [`Db::delete`].
    ///
    /// # Errors
    ///
    /// Those of [`Db::delete`].
    pub fn delete(&self, key: impl AsRef<[u8]>) -> Result<Sequence, Error> {
        block(self.wait, self.db.delete(key))
    }

    /// See [`Db::batch`].
    pub fn batch(&self) -> Batch {
        self.db.batch()
    }

    /// See [`Db::write`].
    ///
    /// # Errors
    ///
    /// Those of [`Db::write`].
    pub fn write(&self, batch: Batch) -> Result<Sequence, Error> {
        block(self.wait, self.db.write(batch))
    }

    /// See [`Db::snapshot`].
    pub fn snapshot(&self) -> Snapshot {
        self.db.snapshot()
    }

    /// See [`Db::scan`].
    ///
    /// # Errors
    ///
    /// Those of [`Db::scan`].
    pub fn scan(
        &self,
        range: (Bound<Bytes>, Bound<Bytes>),
        limits: ScanLimits,
        snapshot: &Snapshot,
    ) -> Result<ScanPage, Error> {
        block(self.wait, self.db.scan(range, limits, snapshot))
    }

    /// See [`Db::iterate`].
    ///
    /// ```
    /// use stormglass_engine::{Direction, prefix_range};
    ///
    /// # let folder = tempfile::tempdir()?;
    /// # let db = stormglass_engine::open(folder.path().join("data"))?;
    /// db.write(db.batch().put("order/1", "tea").put("user/1", "Ada").put("user/2", "Grace"))?;
    ///
    /// let mut names = Vec::new();
    /// for row in db.iterate(prefix_range(b"user/"), Direction::Backward, &db.snapshot())? {
    ///     let (_key, entry) = row?;
    ///     names.push(entry.value);
    /// }
    /// assert_eq!(names, ["Grace", "Ada"]);
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// Those of [`Db::iterate`]. Each step of the iterator can also fail.
    pub fn iterate(
        &self,
        range: (Bound<Bytes>, Bound<Bytes>),
        direction: Direction,
        snapshot: &Snapshot,
    ) -> Result<BlockingIter, Error> {
        self.iterate_with(range, direction, snapshot, IterateOptions::default())
    }

    /// See [`Db::iterate_with`].
    ///
    /// # Errors
    ///
    /// Those of [`Db::iterate`]. Each step of the iterator can also fail.
    pub fn iterate_with(
        &self,
        range: (Bound<Bytes>, Bound<Bytes>),
        direction: Direction,
        snapshot: &Snapshot,
        options: IterateOptions,
    ) -> Result<BlockingIter, Error> {
        Ok(BlockingIter { iter: self.db.iterate_with(range, direction, snapshot, options)?, wait: self.wait })
    }

    /// See [`Db::transaction`].
    pub fn transaction(&self, isolation: Isolation) -> BlockingTransaction {
        BlockingTransaction { transaction: self.db.transaction(isolation), wait: self.wait }
    }

    /// See [`Db::changes`].
    pub fn changes(&self, from: Sequence) -> BlockingChanges {
        BlockingChanges { changes: self.db.changes(from), wait: self.wait }
    }

    /// See [`Db::keyspace`].
    ///
    /// # Errors
    ///
    /// Those of [`Db::keyspace`].
    pub fn keyspace(&self, name: &str) -> Result<Self, Error> {
        Ok(Self { db: block(self.wait, self.db.keyspace(name))?, wait: self.wait })
    }

    /// See [`Db::explain`].
    ///
    /// # Errors
    ///
    /// Those of [`Db::explain`].
    pub fn explain(&self, key: &[u8]) -> Result<Explanation, Error> {
        block(self.wait, self.db.explain(key))
    }

    /// See [`Db::statistics`].
    pub fn statistics(&self) -> Statistics {
        self.db.statistics()
    }

    /// See [`Db::sync`].
    ///
    /// # Errors
    ///
    /// Those of [`Db::sync`].
    pub fn sync(&self) -> Result<(), Error> {
        block(self.wait, self.db.sync())
    }

    /// See [`Db::flush`].
    ///
    /// # Errors
    ///
    /// Those of [`Db::flush`].
    pub fn flush(&self) -> Result<(), Error> {
        block(self.wait, self.db.flush())
    }

    /// See [`Db::settle`].
    ///
    /// # Errors
    ///
    /// Those of [`Db::settle`].
    pub fn settle(&self) -> Result<(), Error> {
        block(self.wait, self.db.settle())
    }

    /// See [`Db::compact`].
    ///
    /// # Errors
    ///
    /// Those of [`Db::compact`].
    pub fn compact(&self) -> Result<(), Error> {
        block(self.wait, self.db.compact())
    }

    /// See [`Db::checkpoint`].
    ///
    /// ```
    /// # let folder = tempfile::tempdir()?;
    /// # let db = stormglass_engine::open(folder.path().join("data"))?;
    /// # let copy_directory = folder.path().join("copy");
    /// db.put("storm", "glass")?;
    /// db.checkpoint(&copy_directory)?;
    /// db.delete("storm")?;
    ///
    /// let copy = stormglass_engine::open(&copy_directory)?;
    /// assert!(copy.get(b"storm")?.is_some());
    /// # Ok::<(), Box<dyn std::error::Error>>(())
    /// ```
    ///
    /// # Errors
    ///
    /// Those of [`Db::checkpoint`].
    pub fn checkpoint(&self, directory: &Path) -> Result<Sequence, Error> {
        block(self.wait, self.db.checkpoint(directory))
    }

    /// See [`Db::close`].
    ///
    /// # Errors
    ///
    /// Those of [`Db::close`].
    pub fn close(&self) -> Result<(), Error> {
        block(self.wait, self.db.close())
    }
}

/// A blocking wrapper around [`Iter`].
pub struct BlockingIter {
    iter: Iter,
    wait: Wait,
}

impl Iterator for BlockingIter {
    type Item = Result<(Bytes, Entry), Error>;

    fn next(&mut self) -> Option<Self::Item> {
        block(self.wait, self.iter.next()).transpose()
    }
}

/// A blocking wrapper around [`Transaction`].
pub struct BlockingTransaction {
    transaction: Transaction,
    wait: Wait,
}

impl BlockingTransaction {
    /// See [`Transaction::get`].
    ///
    /// # Errors
    ///
    /// Those of [`Transaction::get`].
    pub fn get(&mut self, key: &[u8]) -> Result<Option<Bytes>, Error> {
        block(self.wait, self.transaction.get(key))
    }

    /// See [`Transaction::put`].
    pub fn put(&mut self, key: impl AsRef<[u8]>, value: impl AsRef<[u8]>) {
        self.transaction.put(key, value);
    }

    /// See [`Transaction::delete`].
    pub fn delete(&mut self, key: impl AsRef<[u8]>) {
        self.transaction.delete(key);
    }

    /// See [`Transaction::commit`].
    ///
    /// # Errors
    ///
    /// Those of [`Transaction::commit`].
    pub fn commit(self) -> Result<Sequence, Error> {
        block(self.wait, self.transaction.commit())
    }
}

/// A blocking wrapper around [`Changes`].
pub struct BlockingChanges {
    changes: Changes,
    wait: Wait,
}

impl BlockingChanges {
    /// See [`Changes::next`].
    ///
    /// # Errors
    ///
    /// Those of [`Changes::next`].
    pub fn next(&mut self, most: usize) -> Result<Vec<crate::db::Change>, Error> {
        block(self.wait, self.changes.next(most))
    }
}
