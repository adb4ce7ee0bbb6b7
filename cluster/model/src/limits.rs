//! Size limits, defined once so that every API front end enforces the same ones.
//!
//! A key or value that passes these checks also fits the engine's own limits (with the row's header and the key's
//! prefix) and one network frame.

/// Longest user key, in bytes. The engine's key adds 6 bytes of keyspace and partition.
pub const MAX_KEY_BYTES: usize = 32 * 1024;

/// Longest value, in bytes.
pub const MAX_VALUE_BYTES: usize = 4 * 1024 * 1024;

/// Maximum number of rows in one scan page.
pub const MAX_SCAN_ROWS: usize = 1_000;

/// Maximum number of items in a batch.
pub const MAX_BATCH_ITEMS: usize = 1_000;

/// Maximum total size of a batch's keys, values and causal contexts, in bytes. Also limits the values in one reply.
pub const MAX_BATCH_BYTES: usize = 8 * 1024 * 1024;

/// Maximum number of keys in a transaction.
pub const MAX_TRANSACTION_ITEMS: usize = 100;

/// The most unique indexes of a keyspace. Each one that a write changes adds a key to its transaction.
pub const MAX_UNIQUE_INDEXES: usize = 8;

/// The most conditions on one key of a transaction.
pub const MAX_REQUIREMENTS: usize = 16;

/// Maximum total size of a transaction's values, patches and expected values, in bytes. Also limits the values in its reply.
pub const MAX_TRANSACTION_BYTES: usize = 4 * 1024 * 1024;

/// Longest idempotency key, in bytes.
pub const MAX_IDEMPOTENCY_KEY_BYTES: usize = 255;

/// Maximum request timeout, in microseconds.
pub const MAX_TIMEOUT_MICROS: u64 = 60_000_000;

/// Why a key or value was refused before anything was sent or written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum LimitError {
    /// Keys have at least one byte.
    #[error("the key is empty: expected 1 to {MAX_KEY_BYTES} bytes")]
    EmptyKey,
    /// The key is too long.
    #[error("the key is {0} bytes, above the limit of {MAX_KEY_BYTES}; store the long part in the value")]
    KeyTooLong(usize),
    /// The value is too long.
    #[error("the value is {0} bytes, above the limit of {MAX_VALUE_BYTES}; split it across several keys")]
    ValueTooLong(usize),
}

/// Checks a user key.
pub fn check_key(key: &[u8]) -> Result<(), LimitError> {
    match key.len() {
        0 => Err(LimitError::EmptyKey),
        length if length > MAX_KEY_BYTES => Err(LimitError::KeyTooLong(length)),
        _ => Ok(()),
    }
}

/// Checks a value.
pub fn check_value(value: &[u8]) -> Result<(), LimitError> {
    if value.len() > MAX_VALUE_BYTES { Err(LimitError::ValueTooLong(value.len())) } else { Ok(()) }
}

// One value with its key and headers always fits one frame.
const _: () = assert!(MAX_VALUE_BYTES + MAX_KEY_BYTES + 4096 < stormglass_world::MAX_FRAME_BYTES);
