//! The engine used directly, without a server: `stormglass put --data DIR`.
//!
//! The first open marks the directory as embedded, just as a node marks its own, so neither opens the other's data by mistake.
//! Keys use the node's layout (keyspace, partition 0). Values are stored raw, without a stamp.

use std::ops::Bound;
use std::path::Path;

use bytes::Bytes;
use engine::world::{Access, Disk, DiskErrorKind, WallTime, World};
use engine::{Batch, Db, Direction, Options, ScanLimits};

use crate::limits;
use crate::node::{StartError, claim};
use crate::replica::{PREFIX_BYTES, engine_key};
use crate::ring::{DATA_KEYSPACE, PartitionId};

const OWNER: &str = "an embedded database";

/// A database directory without a cluster.
pub struct Embedded {
    db: Db,
}

impl Embedded {
    /// Opens the directory; creates it when `options` say so.
    pub async fn open<W: World>(world: W, directory: &Path, options: Options) -> Result<Self, StartError> {
        refuse_other_owner(&world, directory, &options).await?;
        let (db, _) = Db::open(world, directory, options).await?;
        if let Err(error) = claim(&db, directory, OWNER).await {
            db.close().await?;
            return Err(error);
        }
        Ok(Self { db })
    }

    /// Like [`Embedded::open`], for a caller that only reads. A directory without write access, such as a snapshot, is opened read-only.
    pub async fn open_for_reading<W: World>(world: W, directory: &Path, options: Options) -> Result<Self, StartError> {
        match Self::open(world.clone(), directory, options.clone()).await {
            Err(StartError::Engine(engine::Error::Disk(error))) if error.kind == DiskErrorKind::PermissionDenied => {}
            opened => return opened,
        }
        let (db, _) = Db::open_read_only(world, directory, options).await?;
        match claim(&db, directory, OWNER).await {
            // A directory without an owner stays without one.
            Ok(()) | Err(StartError::Engine(engine::Error::ReadOnly)) => Ok(Self { db }),
            Err(error) => Err(error),
        }
    }

    /// The underlying storage engine.
    pub fn db(&self) -> &Db {
        &self.db
    }

    /// A key's value.
    pub async fn get(&self, key: &[u8]) -> Result<Option<Bytes>, engine::Error> {
        Ok(self.db.get(&own_key(key)).await?.map(|entry| entry.value))
    }

    /// Stores a value.
    pub async fn put(&self, key: &[u8], value: Bytes) -> Result<(), engine::Error> {
        self.db.put(own_key(key), value).await.map(|_| ())
    }

    /// Stores a value that expires at `expires`.
    pub async fn put_until(&self, key: &[u8], value: Bytes, expires: WallTime) -> Result<(), engine::Error> {
        self.db.write(Batch::new().put_until(own_key(key), value, expires)).await.map(|_| ())
    }

    /// Deletes a key.
    pub async fn delete(&self, key: &[u8]) -> Result<(), engine::Error> {
        self.db.delete(own_key(key)).await.map(|_| ())
    }

    /// Up to `limit` keys with values from `from` to `until` (exclusive; empty for no end), and where the next page begins.
    pub async fn scan(
        &self,
        from: &[u8],
        until: &[u8],
        limit: usize,
    ) -> Result<(Vec<(Bytes, Bytes)>, Option<Bytes>), engine::Error> {
        let range = own_range(from, until);
        let limits = ScanLimits { entries: limit, bytes: limits::MAX_VALUE_BYTES };
        let page = self.db.scan(range, limits, &self.db.snapshot()).await?;
        let rows = page.entries.into_iter().map(|(key, entry)| (key.slice(PREFIX_BYTES..), entry.value));
        Ok((rows.collect(), page.next.map(|next| next.slice(PREFIX_BYTES..))))
    }

    /// Scans in reverse: up to `limit` keys with values from `from` to `until` (exclusive; empty for no end). For the next page, pass the
    /// last key returned as `until`.
    pub async fn scan_back(
        &self,
        from: &[u8],
        until: &[u8],
        limit: usize,
    ) -> Result<Vec<(Bytes, Bytes)>, engine::Error> {
        let mut rows = Vec::new();
        let mut iteration = self.db.iterate(own_range(from, until), Direction::Backward, &self.db.snapshot())?;
        while rows.len() < limit
            && let Some((key, entry)) = iteration.next().await?
        {
            rows.push((key.slice(PREFIX_BYTES..), entry.value));
        }
        Ok(rows)
    }

    /// Makes all writes durable and releases the directory.
    pub async fn close(&self) -> Result<(), engine::Error> {
        self.db.close().await
    }
}

/// Opening a directory writes to it, so a node's directory is recognized before that. Other faults are left for the open to report.
async fn refuse_other_owner<W: World>(world: &W, directory: &Path, options: &Options) -> Result<(), StartError> {
    let Ok((db, _)) = Db::open_read_only(world.clone(), directory, options.clone()).await else { return Ok(()) };
    let Err(other @ StartError::OtherOwner { .. }) = claim(&db, directory, OWNER).await else { return Ok(()) };
    let lock = directory.join("LOCK");
    let is_in_use = world.disk().open(&lock, Access::Read).await.is_ok()
        && world.disk().lock(&lock).await.is_err_and(|error| error.kind == DiskErrorKind::Locked);
    Err(if is_in_use { engine::Error::InUse { directory: directory.into() }.into() } else { other })
}

fn own_key(key: &[u8]) -> Bytes {
    engine_key(DATA_KEYSPACE, PartitionId(0), key)
}

fn own_range(from: &[u8], until: &[u8]) -> (Bound<Bytes>, Bound<Bytes>) {
    let end = if until.is_empty() { engine_key(DATA_KEYSPACE, PartitionId(1), &[]) } else { own_key(until) };
    (Bound::Included(own_key(from)), Bound::Excluded(end))
}

/// The engine key for a user key in a partition. An embedded database uses only partition 0.
pub fn key_in_partition(partition: u16, key: &[u8]) -> Bytes {
    engine_key(DATA_KEYSPACE, PartitionId(partition), key)
}
