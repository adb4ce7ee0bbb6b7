//! Size limits for keys, values and batches.
//!
//! The engine checks the limits before it queues a write, so no length on disk can exceed them. Decoders reject larger lengths.

/// Maximum key length in bytes. Empty keys are also rejected.
pub const MAX_KEY_BYTES: usize = 65_535;

/// Maximum length of a range deletion bound in bytes: one more than the longest key, to allow for that key's successor.
pub const MAX_BOUND_BYTES: usize = MAX_KEY_BYTES + 1;

/// The longest value, in bytes: 10 MiB.
pub const MAX_VALUE_BYTES: usize = 10 * 1024 * 1024;

/// The largest atomic batch, in encoded bytes: 16 MiB.
pub const MAX_BATCH_BYTES: usize = 16 * 1024 * 1024;

/// Length of the keyspace number that prefixes every internal key.
pub(crate) const KEYSPACE_BYTES: usize = 2;

/// Maximum length of an internal key or bound.
pub(crate) const MAX_INTERNAL_KEY_BYTES: usize = KEYSPACE_BYTES + MAX_BOUND_BYTES;
