//! Leaves the large values that a receiver already has out of a row, and puts them back there.
//!
//! ```text
//!   stamp │ value │ ballot │ old value in the outbox   ─▶   stamp │ value │ ballot      and: at this offset, the value with this digest
//! ```
//!
//! The receiver restores the exact bytes, or fails. Each request has its own seed, and no digest is stored.

use std::collections::BTreeMap;

use bytes::Bytes;
use prost::Message;
use stormglass_world::{Limit, MAX_FRAME_BYTES};
use xxhash_rust::xxh3::xxh3_128_with_seed;

use super::{Outbox, ReadRow};

/// Smaller values are always sent.
pub const MEDIUM_BYTES_MIN: usize = 512;

/// Smaller values are worth a digest only on full links.
pub const VALUE_BYTES_MIN: Limit<usize> = Limit::new("bytes of a value that a digest replaces", 8 << 10, 1);

/// Identifies a value within one request.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Message)]
pub struct Digest {
    #[prost(fixed64, tag = "1")]
    high: u64,
    #[prost(fixed64, tag = "2")]
    low: u64,
}

impl Digest {
    pub fn of(value: &[u8], seed: u64) -> Self {
        let hash = xxh3_128_with_seed(value, seed);
        Self { high: (hash >> 64) as u64, low: hash as u64 }
    }
}

/// A value that a message leaves out.
#[derive(Clone, Copy, PartialEq, Eq, Message)]
pub struct Elision {
    /// The position of its row in the message.
    #[prost(uint32, tag = "1")]
    row: u32,
    /// The bytes of that row since the previous elision.
    #[prost(uint32, tag = "2")]
    gap: u32,
    #[prost(message, required, tag = "3")]
    digest: Digest,
}

/// The large values of an encoded row, by their offsets in it.
fn large_values(stored: &Bytes) -> BTreeMap<usize, Bytes> {
    let least = VALUE_BYTES_MIN.get().min(MEDIUM_BYTES_MIN);
    let Some(Ok(row)) = (stored.len() >= least).then(|| ReadRow::decode(stored.clone())) else {
        return BTreeMap::new();
    };
    let attachments = row.agreed.as_ref().and_then(|agreed| agreed.attachments.as_ref());
    let outbox = attachments.map_or_else(Outbox::default, |attachments| row.outbox(attachments.feed));
    let replaced = outbox.changes(None).into_iter().filter_map(|change| change.old);
    let values = row.images().cloned().chain(replaced);
    // Decoding makes slices of `stored`.
    values
        .filter(|value| value.len() >= least && stored.as_ptr_range().contains(&value.as_ptr()))
        .map(|value| (value.as_ptr().addr() - stored.as_ptr().addr(), value))
        .collect()
}

/// Removes the values with these digests, which are in order, from encoded rows. Also returns their size.
pub fn elide<'r>(rows: impl IntoIterator<Item = &'r mut Bytes>, known: &[Digest], seed: u64) -> (Vec<Elision>, usize) {
    let mut elisions = Vec::new();
    let mut saved = 0;
    for (position, row) in (0..).zip(rows) {
        let mut kept = Vec::new();
        let mut next = 0;
        for (offset, value) in large_values(row) {
            let digest = Digest::of(&value, seed);
            if known.binary_search(&digest).is_ok() {
                elisions.push(Elision { row: position, gap: (offset - next) as u32, digest });
                kept.push(&row[next..offset]);
                next = offset + value.len();
                saved += value.len();
            }
        }
        if next > 0 {
            kept.push(&row[next..]);
            *row = kept.concat().into();
        }
    }
    (elisions, saved)
}

/// The large values of some rows.
#[derive(Debug, Clone, Default)]
pub struct KnownValues(BTreeMap<Digest, Bytes>);

impl KnownValues {
    pub fn of<'r>(rows: impl IntoIterator<Item = &'r Bytes>, seed: u64) -> Self {
        let values = rows.into_iter().flat_map(|row| large_values(row).into_values());
        Self(values.map(|value| (Digest::of(&value, seed), value)).collect())
    }

    /// In order.
    pub fn digests(&self) -> Vec<Digest> {
        self.0.keys().copied().collect()
    }

    pub fn extend(&mut self, other: Self) {
        self.0.extend(other.0);
    }

    /// Undoes [`elide`]. `None` if a value is unknown or the elisions are malformed; the rows are then useless.
    #[must_use]
    pub fn restore<'r>(&self, rows: impl IntoIterator<Item = &'r mut Bytes>, elisions: &[Elision]) -> Option<()> {
        let mut elisions = elisions.iter().peekable();
        let mut bytes_left = MAX_FRAME_BYTES;
        for (position, row) in (0..).zip(rows) {
            let mut parts = Vec::new();
            let mut rest = &row[..];
            while let Some(elision) = elisions.next_if(|elision| elision.row == position) {
                let value = self.0.get(&elision.digest)?;
                bytes_left = bytes_left.checked_sub(value.len())?;
                parts.extend([rest.split_off(..elision.gap as usize)?, &value[..]]);
            }
            if !parts.is_empty() {
                parts.push(rest);
                *row = parts.concat().into();
            }
        }
        elisions.next().is_none().then_some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::versioning::{Agreed, Cause, Row, Stamp, Tagged};

    const BYTES: usize = 10_000;

    fn row(value: u8, old: u8) -> Bytes {
        let stamp = Stamp { time: value.into(), node: stormglass_world::NodeId(1) };
        let mut outbox = Outbox::default();
        outbox.push(stamp, Some(&Tagged::plain(vec![old; BYTES].into())), Cause::Write);
        let agreed = Agreed::after(None, 1, stamp).with_attachments(None, Some((7, &outbox)));
        ReadRow::of_agreed(Row { stamp, value: Some(vec![value; BYTES].into()) }, agreed, None).stored
    }

    #[test]
    fn known_values_are_left_out_wherever_they_stand_and_restored_exactly() {
        let known = KnownValues::of([&row(2, 1)], 9);
        let original = [row(3, 2), row(5, 4), Bytes::from_static(b"no row"), row(1, 2)];
        let mut rows = original.clone();
        let (elisions, saved) = elide(&mut rows, &known.digests(), 9);
        assert_eq!((saved, rows.each_ref().map(|row| row.len() / BYTES)), (3 * BYTES, [1, 2, 0, 0]));
        assert!(KnownValues::of([&row(3, 2)], 9).restore(&mut rows.clone(), &elisions).is_none());
        for malformed in [Elision { gap: u32::MAX, ..elisions[0] }, Elision { row: 4, ..elisions[0] }] {
            assert!(known.restore(&mut rows.clone(), &[malformed]).is_none());
        }
        assert!(known.restore(&mut rows.clone(), &vec![Elision { gap: 0, ..elisions[0] }; 100_000]).is_none());
        known.restore(&mut rows, &elisions).unwrap();
        assert_eq!(rows, original);
    }
}
