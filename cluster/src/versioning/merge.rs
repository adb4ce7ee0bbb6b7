//! Rows as state that merges: replicas that got the same rows hold the same, in whatever order these came, and however often.
//!
//! ```text
//!   merge(5@n1 "a", 7@n2 "b") = 7@n2 "b"        the newer stamp; of two rows with one stamp, which a clock that was set back can
//!   merge(7@n2 "b", 7@n2 "c") = 7@n2 "c"        make, the one with the higher bytes
//! ```
//!
//! Of a key that keeps siblings both are merged into a third row (`siblings.rs`). Where writes are agreed on the newer epoch wins first
//! (`agreed.rs`).
//!
//! Rows are forwarded and stored as the bytes that they came in: a newer version may have put in more than this one reads.

use super::ReadRow;

/// Whether `row` makes `other` superfluous: it is the same, or newer.
pub(crate) fn covers(row: &ReadRow, other: &ReadRow) -> bool {
    match (&row.siblings, &other.siblings) {
        (Some(_), Some(_)) => matches!(merge(Some(row), other, 0), Merged::Held),
        _ => (row.epoch(), row.row.stamp, &row.stored) >= (other.epoch(), other.row.stamp, &other.stored),
    }
}

/// What a replica holds when another row arrives.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Merged {
    /// What it held.
    Held,
    /// What has come.
    Incoming,
    /// What is made of both.
    Both(ReadRow),
}

/// `row` without its purged siblings, if it has any. `complete` is the row of a replica whose GC watermark is `closed`.
pub(crate) fn without_purged(row: &ReadRow, complete: Option<&ReadRow>, closed: u64) -> Option<ReadRow> {
    let siblings = row.siblings.as_deref().filter(|siblings| siblings.has_value_within(0..closed))?;
    let kept = siblings.without_purged(complete.and_then(|row| row.siblings.as_deref()), closed);
    (kept != *siblings).then(|| ReadRow::of_siblings(kept))
}

/// Brings two rows together. Of siblings those that are older than `closed` are known, or were replaced.
pub(crate) fn merge(held: Option<&ReadRow>, incoming: &ReadRow, closed: u64) -> Merged {
    let Some(held) = held else { return Merged::Incoming };
    if let (Some(own), Some(other)) = (&held.siblings, &incoming.siblings) {
        let both = own.merge(other, closed);
        return match both {
            both if both == **own => Merged::Held,
            both if both == **other => Merged::Incoming,
            both => Merged::Both(ReadRow::of_siblings(both)),
        };
    }
    if covers(held, incoming) { Merged::Held } else { Merged::Incoming }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use proptest::prelude::*;

    use super::*;
    use crate::versioning::{Row, Stamp};
    use crate::world::NodeId;

    fn row() -> impl Strategy<Value = ReadRow> {
        let value = proptest::option::of(proptest::collection::vec(any::<u8>(), 0..2));
        (0..3_u64, 0..2_u16, value).prop_map(|(time, node, value)| {
            let row = Row { stamp: Stamp { time, node: NodeId(node) }, value: value.map(Bytes::from) };
            ReadRow::decode(row.encode()).unwrap()
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn neither_order_nor_repetition_matters((a, b, c) in (row(), row(), row())) {
            let both = |one: &ReadRow, other: &ReadRow| match merge(Some(one), other, 0) {
                Merged::Held => one.clone(),
                Merged::Incoming => other.clone(),
                Merged::Both(row) => row,
            };
            prop_assert_eq!(both(&a, &b), both(&b, &a));
            prop_assert_eq!(both(&both(&a, &b), &c), both(&a, &both(&b, &c)));
            prop_assert_eq!(&both(&a, &a), &a);
            prop_assert!(covers(&both(&a, &b), &a) && covers(&both(&a, &b), &b));
        }
    }
}
