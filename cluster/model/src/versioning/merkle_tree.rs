//! A two-level Merkle tree over one replica's rows in a key range.
//!
//! ```text
//!   root 8f3a ── leaf 0   k1 k7 k9          the key's hash selects the leaf, identically on every replica
//!             ├─ leaf 1   k2 k3             a leaf is the sum of its row digests, so row order does not matter
//!             ╰─ leaf 2   k4 k5 k8
//! ```

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use stormglass_world::Limit;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::{MalformedRow, Merged, ReadRow, merge};

/// Target rows per leaf. It trades off the digests sent per differing leaf against the leaves sent per differing page.
const ROWS_IN_LEAF: Limit<usize> = Limit::new("rows in a Merkle leaf", 32, 1);

/// Most leaves that a tree may have.
pub const LEAVES_MAX: u32 = 4_096;

/// The leaf count for `rows` rows, a power of two.
pub fn leaves_for(rows: usize) -> u32 {
    let leaves = (rows / ROWS_IN_LEAF.get()).clamp(1, LEAVES_MAX as usize / 2).next_power_of_two();
    leaves as u32
}

/// A Merkle tree and its rows.
#[derive(Debug, Clone)]
pub struct Tree {
    leaves: Vec<u64>,
    rows: BTreeMap<Bytes, Held>,
}

#[derive(Debug, Clone)]
struct Held {
    row: Bytes,
    leaf: u32,
    digest: u64,
}

/// The differences between two replicas within some leaves.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Missing {
    /// Rows that the requester lacks.
    pub rows: Vec<(Bytes, Bytes)>,
    /// The positions of the requester's digests that this replica lacks.
    pub lacks: Vec<u32>,
}

impl Tree {
    /// Builds a tree from user keys and encoded rows.
    pub fn new(rows: impl IntoIterator<Item = (Bytes, Bytes)>, leaves: u32) -> Self {
        assert!(leaves.is_power_of_two() && leaves <= LEAVES_MAX, "{leaves} leaves");
        let mut tree = Self { leaves: vec![0; leaves as usize], rows: BTreeMap::new() };
        rows.into_iter().for_each(|(key, row)| tree.put(key, row));
        tree
    }

    fn put(&mut self, key: Bytes, row: Bytes) {
        let hash = xxh3_64(&key);
        // Use the low bits: the high bits select the partition and are the same for all keys.
        let leaf = hash as u32 & (self.leaves.len() as u32 - 1);
        let held = Held { leaf, digest: xxh3_64_with_seed(&row, hash), row };
        let sum = &mut self.leaves[leaf as usize];
        *sum = sum.wrapping_add(held.digest);
        if let Some(before) = self.rows.insert(key, held) {
            *sum = sum.wrapping_sub(before.digest);
        }
    }

    /// The root hash. Equal roots indicate equal rows.
    pub fn root(&self) -> u64 {
        let bytes: Vec<u8> = self.leaves.iter().flat_map(|sum| sum.to_le_bytes()).collect();
        xxh3_64(&bytes)
    }

    /// The leaf sums, which are sent when the roots differ.
    pub fn leaves(&self) -> &[u64] {
        &self.leaves
    }

    /// How many rows there are.
    pub fn row_count(&self) -> usize {
        self.rows.len()
    }

    /// The total size of the keys and rows.
    pub fn bytes(&self) -> usize {
        self.rows.iter().map(|(key, held)| key.len() + held.row.len()).sum()
    }

    /// Removes all rows from `until` on.
    pub fn cut(&mut self, until: &[u8]) {
        for held in self.rows.split_off(until).into_values() {
            let sum = &mut self.leaves[held.leaf as usize];
            *sum = sum.wrapping_sub(held.digest);
        }
    }

    /// The leaves that differ from another replica's.
    pub fn differing(&self, others: &[u64]) -> BTreeSet<u32> {
        let differs = |leaf: &u32| others.get(*leaf as usize) != self.leaves.get(*leaf as usize);
        (0..self.leaves.len() as u32).filter(differs).collect()
    }

    /// The rows in these leaves, in key order.
    pub fn within(&self, leaves: &BTreeSet<u32>) -> impl Iterator<Item = (&Bytes, u64)> {
        self.rows.iter().filter(|(_, held)| leaves.contains(&held.leaf)).map(|(key, held)| (key, held.digest))
    }

    /// Compares these leaves with another replica's row digests. Returns up to `bytes_max` of differing rows; the first always fits.
    pub fn missing(&self, leaves: &BTreeSet<u32>, digests: &[u64], bytes_max: usize) -> Missing {
        let theirs: BTreeSet<u64> = digests.iter().copied().collect();
        let mut own = BTreeSet::new();
        let (mut rows, mut bytes) = (Vec::new(), 0);
        for (key, held) in self.rows.iter().filter(|(_, held)| leaves.contains(&held.leaf)) {
            own.insert(held.digest);
            if !theirs.contains(&held.digest) && (rows.is_empty() || bytes + held.row.len() <= bytes_max) {
                bytes += key.len() + held.row.len();
                rows.push((key.clone(), held.row.clone()));
            }
        }
        let lacks = (0..).zip(digests).filter(|(_, digest)| !own.contains(digest)).map(|(place, _)| place).collect();
        Missing { rows, lacks }
    }

    /// Merges in another replica's row. Returns whether the tree changed.
    pub fn take(&mut self, key: &Bytes, row: &Bytes) -> Result<bool, MalformedRow> {
        let incoming = ReadRow::decode(row.clone())?;
        let held = self.rows.get(key).map(|held| ReadRow::decode(held.row.clone())).transpose()?;
        match merge(held.as_ref(), &incoming, 0) {
            Merged::Held => return Ok(false),
            Merged::Incoming => self.put(key.clone(), row.clone()),
            Merged::Both(both) => self.put(key.clone(), both.stored),
        }
        Ok(true)
    }

    /// The row of a key.
    pub fn row(&self, key: &[u8]) -> Option<&Bytes> {
        self.rows.get(key).map(|held| &held.row)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use stormglass_world::NodeId;

    use super::*;
    use crate::versioning::{Row, Stamp};

    fn rows(count: usize) -> impl Strategy<Value = BTreeMap<Bytes, Bytes>> {
        let row = (0..40_u8, 1..4_u64).prop_map(|(key, time)| {
            let row = Row { stamp: Stamp { time, node: NodeId(1) }, value: Some(Bytes::from(vec![key; 3])) };
            (Bytes::from(vec![key]), row.encode())
        });
        proptest::collection::vec(row, 0..count).prop_map(|rows| rows.into_iter().collect())
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn roots_are_equal_when_rows_are(one in rows(30), other in rows(30), bits in 0..4_u32) {
            let tree = |rows: &BTreeMap<Bytes, Bytes>| Tree::new(rows.clone(), 1 << bits);
            prop_assert_eq!(tree(&one).root() == tree(&other).root(), one == other);
        }

        #[test]
        fn two_replicas_that_tell_each_other_what_is_missing_are_equal_afterwards(
            one in rows(30), other in rows(30), bits in 0..4_u32, bytes_max in 1..200_usize,
        ) {
            let (mut one, mut other) = (Tree::new(one, 1 << bits), Tree::new(other, 1 << bits));
            // Each round gives at least one row.
            for _ in 0..41 {
                let leaves = one.differing(other.leaves());
                let (keys, digests): (Vec<Bytes>, Vec<u64>) = one.within(&leaves).map(|(key, digest)| (key.clone(), digest)).unzip();
                let Missing { rows, lacks } = other.missing(&leaves, &digests, bytes_max);
                for (key, row) in &rows {
                    one.take(key, row).unwrap();
                }
                for place in lacks {
                    let key = &keys[place as usize];
                    other.take(key, one.row(key).unwrap()).unwrap();
                }
            }
            prop_assert_eq!(one.root(), other.root());
            prop_assert!(one.rows.keys().eq(other.rows.keys()));
        }

        #[test]
        fn what_is_cut_off_is_as_if_it_had_never_been_there(rows in rows(30), at in 0..40_u8) {
            let mut cut = Tree::new(rows.clone(), 4);
            cut.cut(&[at]);
            let rows = rows.into_iter().filter(|(key, _)| key[..] < [at][..]);
            prop_assert_eq!(cut.root(), Tree::new(rows, 4).root());
        }
    }

    #[test]
    fn a_leaf_has_about_as_many_rows_whatever_their_number() {
        assert_eq!([0, 31, 64, 7_500, usize::MAX].map(leaves_for), [1, 1, 2, 256, 2_048]);
    }
}
