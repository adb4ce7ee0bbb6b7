//! The type-erased file.
//!
//! Dropping a pending call drops the implementation's future, so it poisons the handle as it would without erasure.

use std::ops::Range;

use bytes::Bytes;

use super::BoxFuture;
use crate::{DiskError, File};

/// An open [`File`] of any type.
pub struct AnyFile(Box<dyn DynFile>);

impl AnyFile {
    pub(super) fn new(file: impl File) -> Self {
        Self(Box::new(file))
    }
}

impl File for AnyFile {
    #[inline]
    fn read_at(&self, offset: u64, length: usize) -> impl Future<Output = Result<Bytes, DiskError>> + Send {
        self.0.read_at(offset, length)
    }

    #[inline]
    fn append(&self, chunks: Vec<Bytes>) -> impl Future<Output = Result<u64, DiskError>> + Send {
        self.0.append(chunks)
    }

    #[inline]
    fn len(&self) -> impl Future<Output = Result<u64, DiskError>> + Send {
        self.0.len()
    }

    #[inline]
    fn truncate(&self, length: u64) -> impl Future<Output = Result<(), DiskError>> + Send {
        self.0.truncate(length)
    }

    #[inline]
    fn sync(&self) -> impl Future<Output = Result<(), DiskError>> + Send {
        self.0.sync()
    }

    #[inline]
    fn preallocate(&self, length: u64) -> impl Future<Output = ()> + Send {
        self.0.preallocate(length)
    }

    #[inline]
    fn start_writeback(&self, range: Range<u64>) {
        self.0.start_writeback(range)
    }

    #[inline]
    fn read_if_cached(&self, offset: u64, length: usize) -> Bytes {
        self.0.read_if_cached(offset, length)
    }
}

/// The dyn-compatible form of [`File`].
trait DynFile: Send + Sync {
    fn read_at(&self, offset: u64, length: usize) -> BoxFuture<'_, Result<Bytes, DiskError>>;
    fn append(&self, chunks: Vec<Bytes>) -> BoxFuture<'_, Result<u64, DiskError>>;
    fn len(&self) -> BoxFuture<'_, Result<u64, DiskError>>;
    fn truncate(&self, length: u64) -> BoxFuture<'_, Result<(), DiskError>>;
    fn sync(&self) -> BoxFuture<'_, Result<(), DiskError>>;
    fn preallocate(&self, length: u64) -> BoxFuture<'_, ()>;
    fn start_writeback(&self, range: Range<u64>);
    fn read_if_cached(&self, offset: u64, length: usize) -> Bytes;
}

impl<F: File> DynFile for F {
    fn read_at(&self, offset: u64, length: usize) -> BoxFuture<'_, Result<Bytes, DiskError>> {
        Box::pin(File::read_at(self, offset, length))
    }

    fn append(&self, chunks: Vec<Bytes>) -> BoxFuture<'_, Result<u64, DiskError>> {
        Box::pin(File::append(self, chunks))
    }

    fn len(&self) -> BoxFuture<'_, Result<u64, DiskError>> {
        Box::pin(File::len(self))
    }

    fn truncate(&self, length: u64) -> BoxFuture<'_, Result<(), DiskError>> {
        Box::pin(File::truncate(self, length))
    }

    fn sync(&self) -> BoxFuture<'_, Result<(), DiskError>> {
        Box::pin(File::sync(self))
    }

    fn preallocate(&self, length: u64) -> BoxFuture<'_, ()> {
        Box::pin(File::preallocate(self, length))
    }

    fn start_writeback(&self, range: Range<u64>) {
        File::start_writeback(self, range)
    }

    fn read_if_cached(&self, offset: u64, length: usize) -> Bytes {
        File::read_if_cached(self, offset, length)
    }
}
