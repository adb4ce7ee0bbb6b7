//! Fetches a table's blocks from the cache or the file, and builds corruption errors.
//!
//! ```text
//!   handle ──▶ cache ── hit ──▶ payload
//!                └─ miss ──▶ file ──▶ length, checksum, decompression ──▶ payload ──▶ cache, if wanted
//! ```

use std::sync::Arc;

use bytes::Bytes;

use super::ADVICE;
use super::files::TableFile;
use super::quarantine::Quarantine;
use super::shared_reads::SharedReads;
use crate::cache::{BlockCache, BlockKey};
use crate::cost::ReadCost;
use crate::error::Error;
use crate::format::Fault;
use crate::format::seal::{self, Handle};
use crate::world::File;

/// The file of a table, and what is needed to read blocks of it.
pub(super) struct Source<F> {
    pub(super) file: TableFile<F>,
    pub(super) number: u64,
    pub(super) file_bytes: u64,
    pub(super) cache: Arc<BlockCache>,
    pub(super) quarantine: Quarantine,
    reads: SharedReads,
}

impl<F: File> Source<F> {
    pub(super) fn new(file: TableFile<F>, number: u64, file_bytes: u64, cache: Arc<BlockCache>) -> Self {
        Self { file, number, file_bytes, cache, quarantine: Quarantine::default(), reads: SharedReads::default() }
    }

    /// Marks the table as suspect and returns the error for a fault at `handle`.
    pub(super) fn corrupt(&self, handle: Handle, fault: Fault) -> Error {
        self.quarantine.set_suspect(true);
        let (file, length) = (self.file.path().to_path_buf(), u64::from(handle.length_bytes));
        Error::Corrupt { file, offset: handle.offset, length, fault, advice: ADVICE }
    }

    /// A block, if it is cached.
    pub(super) fn cached(&self, handle: Handle, cost: &mut ReadCost) -> Option<Bytes> {
        let block = self.cache.get(BlockKey { table: self.number, offset: handle.offset })?;
        cost.blocks += 1;
        cost.blocks_cached += 1;
        cost.bytes_cached += block.len() as u64;
        self.quarantine.check(handle.offset).is_ok().then_some(block)
    }

    /// Keeps a block in the cache.
    pub(super) fn keep(&self, handle: Handle, block: Bytes) {
        self.cache.insert(BlockKey { table: self.number, offset: handle.offset }, block);
    }

    /// Offers the cache a block that a scan passes through.
    pub(super) fn keep_scanned(&self, handle: Handle, block: &Bytes) {
        self.cache.insert_scanned(BlockKey { table: self.number, offset: handle.offset }, block);
    }

    /// Reads a block from the file, bypassing the cache.
    pub(super) async fn load(&self, handle: Handle, cost: &mut ReadCost) -> Result<Bytes, Error> {
        let sealed = self.read(handle, cost).await?;
        cost.blocks += 1;
        self.open(handle, &sealed)
    }

    /// Verifies and decompresses a block, unless it is quarantined.
    pub(super) fn open(&self, handle: Handle, sealed: &Bytes) -> Result<Bytes, Error> {
        self.quarantine.check(handle.offset)?;
        seal::open(self.number, handle.offset, sealed).map_err(|fault| self.corrupt(handle, fault))
    }

    /// Reads as much of the start of `range` as the page cache holds.
    pub(super) async fn read_if_cached(&self, range: Handle, cost: &mut ReadCost) -> Result<Bytes, Error> {
        let bytes = self.file.get().await?.read_if_cached(range.offset, range.length_bytes as usize);
        cost.disk_reads += u64::from(!bytes.is_empty());
        cost.bytes_read += bytes.len() as u64;
        Ok(bytes)
    }

    /// Reads exactly the bytes at `handle`.
    pub(super) async fn read(&self, handle: Handle, cost: &mut ReadCost) -> Result<Bytes, Error> {
        let needed = u64::from(handle.length_bytes);
        let available = self.file_bytes.saturating_sub(handle.offset);
        // Reject an out-of-range handle before allocating or reading.
        if available < needed {
            return Err(self.corrupt(handle, Fault::ShortBlock { available, needed }));
        }
        let bytes = self.reads.read(self.file.get().await?, handle, cost).await?;
        if (bytes.len() as u64) < needed {
            let available = bytes.len() as u64;
            return Err(self.corrupt(handle, Fault::ShortBlock { available, needed }));
        }
        Ok(bytes)
    }
}
