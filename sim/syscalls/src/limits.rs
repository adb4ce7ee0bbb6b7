//! Size limits. Every crash state is built in memory and written out in full, so a test must be small.
//! Exceeding a limit is an error, never a partial result.

use crate::error::Error;

/// The total length of all files, holes and deleted files included, and also the total number of bytes written.
pub const DATA_BYTES: usize = 256 << 20;

/// The files, directories and links in the directory.
pub const ENTRIES: usize = 20_000;

/// The changes that a workload makes to the directory.
pub const OPERATIONS: usize = 200_000;

/// The size of the trace. A written byte takes four.
pub const TRACE_BYTES: usize = 512 << 20;

/// The output of one run of the check.
pub const LOG_BYTES: usize = 16 << 20;

/// Fails if `bytes` exceeds [`DATA_BYTES`].
pub(crate) fn data(what: &'static str, bytes: usize) -> Result<(), Error> {
    if bytes > DATA_BYTES { Err(Error::TooLarge { what, limit: DATA_BYTES >> 20, unit: "MiB" }) } else { Ok(()) }
}
