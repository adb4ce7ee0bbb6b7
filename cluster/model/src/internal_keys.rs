//! The keys of the internal keyspaces, which hold transaction records, idempotency keys, unique claims and change feeds.
//!
//! ```text
//!   partition (2) │ r │ transaction id             record             partition (2) │ h                 head of a feed shard
//!   hash (2)      │ i │ principal, 0, its key      idempotency key    partition (2) │ s │ number (8)    segment of that shard
//!   hash (2)      │ c │ indexed value              claim
//! ```
//!
//! A key begins with its partition, so a record can lie on its coordinator, and a shard beside the rows whose changes it holds.

use bytes::Bytes;
use xxhash_rust::xxh3::{xxh3_64, xxh3_128};

use super::versioning::TransactionId;

const RECORD: u8 = b'r';
const HEAD: u8 = b'h';
const SEGMENT: u8 = b's';

/// A longer value is claimed by this prefix and a hash.
const CLAIM_BYTES_MAX: usize = 256;

fn key(partition: u16, tag: u8, rest: &[u8]) -> Bytes {
    [&partition.to_be_bytes()[..], &[tag], rest].concat().into()
}

fn hashed(tag: u8, rest: &[u8]) -> Bytes {
    key(xxh3_64(rest) as u16, tag, rest)
}

pub fn partition_of(key: &[u8], partitions: u32) -> u16 {
    (key.first_chunk().map_or(0, |bytes| u32::from(u16::from_be_bytes(*bytes))) % partitions) as u16
}

pub fn record(id: TransactionId) -> Bytes {
    key(id.partition(), RECORD, &id.to_bytes())
}

/// `None` for a key of another type.
pub fn transaction_of(key: &[u8]) -> Option<TransactionId> {
    Some(TransactionId::from_bytes(key.get(2..)?.strip_prefix(&[RECORD])?.try_into().ok()?))
}

pub fn idempotency(principal: &str, key: &[u8]) -> Bytes {
    hashed(b'i', &[principal.as_bytes(), &[0], key].concat())
}

pub fn claim(value: &[u8]) -> Bytes {
    match value.get(..CLAIM_BYTES_MAX) {
        Some(prefix) => hashed(b'c', &[prefix, &xxh3_128(value).to_be_bytes()].concat()),
        None => hashed(b'c', value),
    }
}

pub fn head(shard: u16) -> Bytes {
    key(shard, HEAD, &[])
}

pub fn segment(shard: u16, number: u64) -> Bytes {
    key(shard, SEGMENT, &number.to_be_bytes())
}

pub fn is_head(key: &[u8]) -> bool {
    key.get(2) == Some(&HEAD)
}

pub fn is_segment(key: &[u8]) -> bool {
    key.get(2) == Some(&SEGMENT)
}
