//! A consistent cut of a change feed, at which a stream begins or ends.
//!
//! Shards are published independently, so one position in each would split the transactions that are in progress. A cut also has the
//! rest of those, and the earlier changes of their keys. The letters are transactions, and the capitals are in the cut:
//!
//! ```text
//!                      positions
//!   shard 0   ── A ── B ──│── c ──▶
//!   shard 1   ── A ───────│── c ── B ──▶
//! ```

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use serde::{Deserialize, Serialize};
use stormglass_node::client::TransactionId;

/// The changes of a feed up to some moment. The default has none.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Cut {
    /// For each shard, the position before which it has every change.
    positions: Vec<u64>,
    /// By shard, the later changes that it has, as ascending half-open ranges.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    completions: BTreeMap<u16, Vec<[u64; 2]>>,
}

/// A change without its values.
pub(crate) struct Entry {
    pub(crate) shard: u16,
    pub(crate) sequence: u64,
    pub(crate) key: Bytes,
    pub(crate) transaction: Option<TransactionId>,
}

impl Cut {
    pub(crate) fn at(positions: Vec<u64>) -> Self {
        Self { positions, completions: BTreeMap::new() }
    }

    /// Adds the rest of each transaction that it has in part. `recent` has all changes of those, in the order of each shard.
    pub(crate) fn complete(mut self, recent: &[Entry]) -> Self {
        let (inside, later): (Vec<&Entry>, Vec<&Entry>) =
            recent.iter().partition(|entry| self.has(entry.shard, entry.sequence));
        let mut transactions: BTreeSet<_> = inside.iter().filter_map(|entry| entry.transaction).collect();
        let mut added = BTreeSet::new();
        // An earlier change of a key may belong to a further transaction, which the next pass adds.
        loop {
            let known = transactions.len();
            let mut keys = BTreeSet::new();
            for entry in later.iter().rev() {
                if keys.contains(&entry.key) || entry.transaction.is_some_and(|id| transactions.contains(&id)) {
                    keys.insert(&entry.key);
                    transactions.extend(entry.transaction);
                    added.insert((entry.shard, entry.sequence));
                }
            }
            if transactions.len() == known {
                break;
            }
        }
        for (shard, sequence) in added {
            let ranges = self.completions.entry(shard).or_default();
            match ranges.last_mut() {
                Some([_, until]) if *until == sequence => *until += 1,
                _ => ranges.push([sequence, sequence + 1]),
            }
        }
        self
    }

    pub(crate) fn has(&self, shard: u16, sequence: u64) -> bool {
        sequence < self.position(shard)
            || self.ranges(shard).iter().any(|&[from, until]| (from..until).contains(&sequence))
    }

    /// The position before which it has every change of a shard.
    pub(crate) fn position(&self, shard: u16) -> u64 {
        self.positions.get(usize::from(shard)).copied().unwrap_or(0)
    }

    /// The position from which it has no change of a shard.
    pub(crate) fn end(&self, shard: u16) -> u64 {
        self.ranges(shard).last().map_or(self.position(shard), |&[_, until]| until)
    }

    fn ranges(&self, shard: u16) -> &[[u64; 2]] {
        self.completions.get(&shard).map_or(&[], Vec::as_slice)
    }
}

#[cfg(test)]
mod tests {
    use stormglass_world::NodeId;

    use super::*;

    #[test]
    fn a_cut_has_whole_transactions_and_the_earlier_changes_of_their_keys() {
        // The shard, the sequence number, the key, the transaction, and whether the cut must have the change.
        let feed = [
            (0, 9, "a", Some(1), true),
            (0, 10, "b", Some(3), false),
            (0, 11, "c", Some(2), true),
            (1, 10, "d", None, true),
            (1, 11, "d", Some(2), true),
            (1, 12, "e", None, false),
            (1, 13, "d", Some(1), true),
            (1, 14, "d", Some(3), false),
        ];
        for shards in [[0, 1], [1, 0]] {
            let mut recent = feed.map(|(shard, sequence, key, number, _)| Entry {
                shard,
                sequence,
                key: key.into(),
                transaction: number.map(|number| TransactionId::new(0, NodeId(1), 0, number)),
            });
            recent.sort_by_key(|entry| shards[usize::from(entry.shard)]);
            let stored = serde_json::to_string(&Cut::at(vec![10, 10]).complete(&recent)).unwrap();
            let cut: Cut = serde_json::from_str(&stored).unwrap();
            for (shard, sequence, .., expected) in feed {
                assert_eq!(cut.has(shard, sequence), expected, "{sequence} of shard {shard} in {stored}");
            }
            assert_eq!([cut.end(0), cut.end(1)], [12, 14]);
        }
    }
}
