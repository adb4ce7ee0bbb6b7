//! Entries: the key versions that memtables, tables and cursors exchange.
//!
//! ```text
//!   order      key ascending, then sequence descending: the newest version of a key comes first
//!   key        keyspace u16 big-endian │ user key           an internal key; a keyspace is one contiguous range
//!   value      Some: a put, with an optional expiry         None: a tombstone
//! ```
//!
//! Range tombstones are not entries. They are stored and passed separately (`RangeTombstone`).

use std::cmp::Ordering;

use bytes::Bytes;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::operation::Sequence;

/// A version of a key, borrowed from wherever it is stored.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct EntryRef<'a> {
    /// The internal key.
    pub(crate) key: &'a [u8],
    /// The sequence number of the write.
    pub(crate) sequence: Sequence,
    /// The value; `None` is a tombstone.
    pub(crate) value: Option<&'a [u8]>,
    /// Expiry time in wall-clock microseconds; 0 for never.
    pub(crate) expires_micros: u64,
}

impl EntryRef<'_> {
    /// The order of all cursors: key ascending, newest version first.
    pub(crate) fn order(&self, other: &EntryRef<'_>) -> Ordering {
        self.key.cmp(other.key).then_with(|| other.sequence.cmp(&self.sequence))
    }

    /// The entry's contribution to the set hash of a table or a merge. The set hash is the wrapping sum over all entries, so it is
    /// independent of their order.
    pub(crate) fn set_hash(&self) -> u64 {
        let seed = xxh3_64_with_seed(self.key, self.sequence.0);
        let kind = if self.value.is_some() { self.expires_micros.rotate_left(17) } else { u64::MAX };
        xxh3_64_with_seed(self.value.unwrap_or_default(), seed ^ kind)
    }
}

/// The newest version of a key that a lookup found.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Version {
    /// The sequence number of the write.
    pub(crate) sequence: Sequence,
    /// The value; `None` is a tombstone.
    pub(crate) value: Option<Bytes>,
    /// Expiry time in wall-clock microseconds; 0 for never.
    pub(crate) expires_micros: u64,
}

/// Deletes all older versions of the keys in `start..end`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct RangeTombstone {
    /// The first internal key it covers.
    pub(crate) start: Bytes,
    /// The exclusive end, as an internal key.
    pub(crate) end: Bytes,
    /// Versions with smaller sequences are deleted.
    pub(crate) sequence: Sequence,
}

/// The hash of an internal key for memtables and filters, computed once per lookup.
pub(crate) fn key_hash(key: &[u8]) -> u64 {
    xxh3_64(key)
}
