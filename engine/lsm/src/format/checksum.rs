//! The checksum for all engine files: a masked CRC32, seeded with the file number and offset.
//!
//! ```text
//!   mask( crc32( log number u32   | offset u64 | bytes ) )      logs
//!   mask( crc32( table number u64 | offset u64 | bytes ) )      tables
//! ```
//!
//! The seed makes a checksum valid at one location only. This rejects misdirected writes, stale records from an older file, and
//! record images embedded in user values. The mask (from LevelDB) keeps the CRC of data that itself contains CRCs from
//! degenerating. Integers on disk are little-endian.
//!
//! The checksum detects accidental corruption. It does not authenticate: anyone who can write the file can compute it.

/// LevelDB's constant: any number that makes the mask differ from a plain rotation.
const MASK_DELTA: u32 = 0xa282_ead8;

/// A running checksum.
pub(crate) struct Checksum(crc32fast::Hasher);

impl Checksum {
    /// Starts a checksum for bytes at `offset` in log file `log_number`.
    pub(crate) fn seeded(log_number: u32, offset: u64) -> Self {
        let mut hasher = crc32fast::Hasher::new();
        hasher.update(&log_number.to_le_bytes());
        hasher.update(&offset.to_le_bytes());
        Self(hasher)
    }

    /// Starts a checksum for bytes at `offset` in table `table_number`.
    pub(crate) fn of_table(table_number: u64, offset: u64) -> Self {
        let mut hasher = crc32fast::Hasher::new();
        hasher.update(&table_number.to_le_bytes());
        hasher.update(&offset.to_le_bytes());
        Self(hasher)
    }

    /// Adds bytes.
    pub(crate) fn update(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    /// The masked checksum of all bytes added.
    pub(crate) fn finish(self) -> u32 {
        self.0.finalize().rotate_right(15).wrapping_add(MASK_DELTA)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn checksum(log_number: u32, offset: u64, bytes: &[u8]) -> u32 {
        let mut checksum = Checksum::seeded(log_number, offset);
        checksum.update(bytes);
        checksum.finish()
    }

    #[test]
    fn the_same_bytes_elsewhere_have_another_checksum() {
        let here = checksum(1, 60, b"storm");
        assert_eq!(here, checksum(1, 60, b"storm"));
        assert_ne!(here, checksum(1, 61, b"storm"));
        assert_ne!(here, checksum(2, 60, b"storm"));
        assert_ne!(here, checksum(1, 60, b"storn"));
    }
}
