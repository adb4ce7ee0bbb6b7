//! Size limits. Every crash state is built in memory and written out, apart from its holes, so a test must be small.
//! Exceeding a limit is an error, never a partial result.

use crate::error::Error;

/// The data in the directory, not counting holes, and also the total number of bytes written.
pub const DATA_BYTES: usize = 256 << 20;

/// The length of one file, holes included.
pub const FILE_BYTES: usize = 1 << 40;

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

/// Fails if `length` exceeds [`FILE_BYTES`].
pub(crate) fn length(length: usize) -> Result<(), Error> {
    let error = Error::TooLarge { what: "the length of a file", limit: FILE_BYTES >> 30, unit: "GiB" };
    if length > FILE_BYTES { Err(error) } else { Ok(()) }
}
