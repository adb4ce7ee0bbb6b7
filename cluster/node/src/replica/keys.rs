//! The engine key layout: keyspace, partition, user key. The numbers are big-endian, so byte order matches numeric order.
//!
//! ```text
//!   0            4           6
//!   ┌────────────┬───────────┬──────────┐
//!   │ keyspace   │ partition │ user key │
//!   └────────────┴───────────┴──────────┘
//! ```

use std::ops::Bound;

use bytes::{BufMut, Bytes};
use smallvec::SmallVec;

use crate::ring::{DATA_KEYSPACE, PartitionId};

// A row can hold a value, the value of an intent, and an outbox that is not yet full.
const _: () = assert!(2 * crate::limits::MAX_VALUE_BYTES + (2 << 20) <= engine::limits::MAX_VALUE_BYTES);

/// Bytes before the user key.
pub(crate) const PREFIX_BYTES: usize = 6;

/// The keyspace of node-local system records.
pub(crate) const SYSTEM_KEYSPACE: u32 = 0;

/// The engine key of a user key.
pub(crate) fn engine_key(keyspace: u32, partition: PartitionId, key: &[u8]) -> Bytes {
    let mut bytes = Vec::with_capacity(PREFIX_BYTES + key.len());
    bytes.put_u32(keyspace);
    bytes.put_u16(partition.0);
    bytes.put_slice(key);
    bytes.into()
}

/// The partition of an engine key.
pub(super) fn partition_in(key: &[u8]) -> Option<PartitionId> {
    let [.., high, low] = *key.first_chunk::<PREFIX_BYTES>()?;
    Some(PartitionId(u16::from_be_bytes([high, low])))
}

/// An engine key for one read or write. Most need no allocation.
pub(super) type InlineKey = SmallVec<u8, 64>;

/// Like [`engine_key`].
pub(super) fn inline_key(keyspace: u32, partition: PartitionId, key: &[u8]) -> InlineKey {
    let mut bytes = InlineKey::with_capacity(PREFIX_BYTES + key.len());
    for part in [&keyspace.to_be_bytes()[..], &partition.0.to_be_bytes(), key] {
        bytes.extend(part);
    }
    bytes
}

/// The engine key range of a partition's user keys from `from` (inclusive) to `until` (exclusive; empty for no end).
pub(crate) fn keys_of(
    keyspace: u32,
    partition: PartitionId,
    from: &[u8],
    until: &[u8],
) -> (Bound<Bytes>, Bound<Bytes>) {
    let end = match partition.0.checked_add(1) {
        _ if !until.is_empty() => engine_key(keyspace, partition, until),
        Some(next) => engine_key(keyspace, PartitionId(next), &[]),
        None => engine_key(keyspace + 1, PartitionId(0), &[]),
    };
    (Bound::Included(engine_key(keyspace, partition, from)), Bound::Excluded(end))
}

/// Formats an engine key as `data/23/user key`, escaping non-printable bytes.
pub fn readable_key(key: &[u8]) -> String {
    let escape = |bytes: &[u8]| bytes.escape_ascii().to_string();
    let Some((prefix, user_key)) = key.split_at_checked(PREFIX_BYTES) else { return escape(key) };
    let keyspace = u32::from_be_bytes([prefix[0], prefix[1], prefix[2], prefix[3]]);
    let partition = u16::from_be_bytes([prefix[4], prefix[5]]);
    match keyspace {
        SYSTEM_KEYSPACE => format!("system/{partition}/{}", escape(user_key)),
        DATA_KEYSPACE => format!("data/{partition}/{}", escape(user_key)),
        _ => format!("keyspace {keyspace}/{partition}/{}", escape(user_key)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_partition_is_one_contiguous_range_in_key_order() {
        let key = |partition, key: &str| engine_key(DATA_KEYSPACE, PartitionId(partition), key.as_bytes());
        assert!(key(1, "z") < key(2, "a"));
        assert!(key(255, "z") < key(256, "a"));
        assert!(key(2, "a") < key(2, "aa"));
        assert_eq!(&key(2, "ab")[..], b"\x00\x00\x00\x01\x00\x02ab");
    }

    #[test]
    fn keys_are_shown_as_people_think_of_them() {
        assert_eq!(readable_key(&engine_key(DATA_KEYSPACE, PartitionId(23), b"user\n1")), "data/23/user\\n1");
        assert_eq!(readable_key(b"short"), "short");
        assert_eq!(readable_key(&engine_key(7, PartitionId(23), b"user1")), "keyspace 7/23/user1");
    }
}
