//! Keys and values, and what every scan must show.
//!
//! A value is a number and padding. A key's first letter says what it is for, and is its segment. The registers are `k…`, and their
//! twins `a…` and `z…` are always written or deleted together.

use std::collections::BTreeMap;

use slatedb::bytes::Bytes;
use slatedb::{DbIterator, Error, IterationOrder};
use stormglass_harness::always;

/// The keys of the `ledger`.
pub const LEDGER: &str = "p";
/// Keys that the compaction filter drops, and that it turns into tombstones.
pub const DROPPED: &str = "d";
pub const ERASED: &str = "e";
/// Keys whose segment is drained.
pub const DRAINED: &str = "f";
/// Keys with a short TTL.
pub const EXPIRING: &str = "t";

/// The number in each value, by key.
pub type Rows = BTreeMap<Bytes, u64>;

pub fn value(number: u64, bytes: usize) -> Vec<u8> {
    [&number.to_be_bytes()[..], &vec![number as u8; bytes.min(4_000)]].concat()
}

pub fn number(value: &[u8]) -> u64 {
    let (number, padding) = value.split_first_chunk().expect("a value begins with its number");
    always("a value is unchanged", padding.iter().all(|byte| *byte == number[7]));
    u64::from_be_bytes(*number)
}

/// Leaves out the keys that a compaction may remove, even from a snapshot.
pub async fn collect(mut scan: DbIterator, order: IterationOrder) -> Result<Rows, Error> {
    let mut rows = Rows::new();
    while let Some(row) = scan.next().await? {
        let is_next = match order {
            IterationOrder::Ascending => rows.last_key_value().is_none_or(|(last, _)| *last < row.key),
            IterationOrder::Descending => rows.first_key_value().is_none_or(|(last, _)| *last > row.key),
        };
        always("a scan keeps its order", is_next);
        rows.insert(row.key, number(&row.value));
    }
    rows.retain(|key, _| ![DROPPED, ERASED, DRAINED, EXPIRING].iter().any(|prefix| key.starts_with(prefix.as_bytes())));
    let twins =
        |letter: u8| rows.iter().filter(move |(key, _)| key[0] == letter).map(|(key, number)| (&key[1..], number));
    always("a batch is atomic", twins(b'a').eq(twins(b'z')));
    Ok(rows)
}
