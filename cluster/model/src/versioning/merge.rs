//! Row merging. It is commutative, associative and idempotent, so replicas that receive the same rows converge.
//!
//! ```text
//!   merge(5@n1 "a", 7@n2 "b") = 7@n2 "b"        the newer stamp wins
//!   merge(7@n2 "b", 7@n2 "c") = 7@n2 "c"        equal stamps (possible after a clock steps back): the greater bytes win
//! ```
//!
//! Rows with siblings merge into a new row (`siblings.rs`). Rows of linearizable registers are ordered by epoch and promise first (`register.rs`).
//!
//! Rows are forwarded and stored as their original bytes, which preserves fields added by newer versions.

use super::ReadRow;

/// Whether `row` equals or supersedes `other`.
pub fn covers(row: &ReadRow, other: &ReadRow) -> bool {
    match (&row.siblings, &other.siblings) {
        (Some(_), Some(_)) => matches!(merge(Some(row), other, 0), Merged::Held),
        _ => (row.rank(), &row.stored) >= (other.rank(), &other.stored),
    }
}

/// The result of merging an incoming row into the stored one.
#[derive(Debug, PartialEq, Eq)]
pub enum Merged {
    /// The stored row wins.
    Held,
    /// The incoming row wins.
    Incoming,
    /// A new row that combines both.
    Both(ReadRow),
}

/// `row` without its purged siblings, if it has any. `complete` is the row of a replica whose GC watermark is `closed`.
pub fn without_purged(row: &ReadRow, complete: Option<&ReadRow>, closed: u64) -> Option<ReadRow> {
    let siblings = row.siblings.as_deref().filter(|siblings| siblings.has_value_within(0..closed))?;
    let kept = siblings.without_purged(complete.and_then(|row| row.siblings.as_deref()), closed);
    (kept != *siblings).then(|| ReadRow::of_siblings(kept))
}

/// Merges two rows. Incoming siblings older than the GC watermark `closed` are ignored: they are already stored or were replaced.
pub fn merge(held: Option<&ReadRow>, incoming: &ReadRow, closed: u64) -> Merged {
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
    use stormglass_world::NodeId;

    use super::*;
    use crate::versioning::{Row, Stamp};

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
