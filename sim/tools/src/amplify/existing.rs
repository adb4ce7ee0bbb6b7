//! Builds the model's starting tree from the manifest of a real data directory.
//!
//! ```text
//!   real keys      a ───── f ── k ────────── q ─ z          each SSTable's start and end keys are boundaries
//!   tables         [ 900 entries   ]                        entries are assumed uniform over an SSTable's range
//!                          [ 200 ][ 800        ]
//!   key space      0 ───── 600 ─ 900 ──────── 1,600         keys between two boundaries: the maximum over the SSTables
//! ```
//!
//! An SSTable that overlaps older data is modeled as overwrites, and any other as keys written once. The manifest does not record
//! the key distribution between boundaries, so it is interpolated from the first bytes in which they differ.

use std::collections::BTreeMap;
use std::path::Path;

use engine::Error;
use engine::compaction::{HasFacts, Shape, TableFacts};
use engine::inspect::{self, TableLine};
use engine::world::Disk;

/// The tables of a data directory.
#[derive(Debug, Clone, PartialEq)]
pub struct Found {
    /// Runs with their levels, the newest first.
    pub(super) runs: Vec<(usize, Vec<Spread>)>,
    /// The number of keys, estimated from the manifest.
    pub keys: u64,
    /// Bytes of a key, on average.
    pub key_bytes: usize,
    /// Bytes of a value, on average.
    pub value_bytes: usize,
    /// Bytes that an entry takes in a table.
    pub entry_bytes: f64,
}

/// A table, and where it lies in the key space of the model.
#[derive(Debug, Clone, PartialEq)]
pub(super) struct Spread {
    pub(super) facts: TableFacts,
    pub(super) from: u64,
    pub(super) to: u64,
    /// Whether it overlaps older data.
    pub(super) is_over: bool,
}

/// Size of the keyspace id that prefixes each key.
const KEYSPACE_BYTES: u64 = 2;

/// Reads what a data directory holds; `None` when it has no tables yet. Only the manifest is read, and one table.
///
/// # Errors
///
/// `NotThis` for a folder without a manifest; `Corrupt`, `Disk`, `NewerFormat`.
pub async fn found<D: Disk>(disk: &D, directory: &Path) -> Result<Option<Found>, Error> {
    let shape = inspect::shape(disk, directory).await?;
    let all = || shape.newest_first().flat_map(|(_, run)| run.iter());
    let Some(largest) = all().max_by_key(|table| (table.entries, table.number)) else { return Ok(None) };
    let mut key_bytes = 0;
    let mut value_bytes = 0;
    let path = directory.join(inspect::table_name(largest.number));
    let measure = |line| {
        if let TableLine::Properties(properties) = line {
            let entries = properties.entries.max(1);
            key_bytes = (properties.raw_key_bytes / entries).saturating_sub(KEYSPACE_BYTES) as usize;
            value_bytes = (properties.raw_value_bytes / entries) as usize;
        }
    };
    inspect::table(disk, &path, false, |_| String::new(), measure).await?;
    let bytes: u64 = all().map(|table| table.bytes).sum();
    let entries: u64 = all().map(|table| table.entries).sum();
    let (runs, keys) = spread(&shape);
    Ok(Some(Found { runs, keys, key_bytes, value_bytes, entry_bytes: bytes as f64 / entries.max(1) as f64 }))
}

/// Maps every SSTable to a range of the model's key space, and counts the keys.
fn spread(shape: &Shape<TableFacts>) -> (Vec<(usize, Vec<Spread>)>, u64) {
    let tables = || shape.newest_first().flat_map(|(_, run)| run.iter());
    let bounds = tables().flat_map(|table| [&table.smallest[..], &table.end[..]]);
    // The key count from each boundary to the next: the maximum over the SSTables that cover it.
    let mut keys: BTreeMap<&[u8], u64> = bounds.map(|bound| (bound, 1)).collect();
    for table in tables() {
        let (first, end) = (&table.smallest[..], &table.end[..]);
        let inner: Vec<&[u8]> = keys.range(first..=end).map(|(bound, _)| *bound).collect();
        for pair in inner.windows(2) {
            let part = place_between(pair[1], first, end) - place_between(pair[0], first, end);
            let held = libm::round(table.entries as f64 * part) as u64;
            let most = keys.get_mut(pair[0]).expect("every table boundary is in the map");
            *most = (*most).max(held);
        }
    }
    let (mut places, mut all) = (BTreeMap::new(), 0);
    for (bound, held) in &keys {
        places.insert(*bound, all);
        all += held;
    }
    let runs: Vec<_> = shape.newest_first().collect();
    let spread = runs.iter().enumerate().map(|(age, (level, run))| {
        let is_over = |table: &TableFacts| {
            runs[age + 1..].iter().any(|(_, older)| older.overlapping(&table.smallest, &table.end).next().is_some())
        };
        let tables = run.iter().map(|table| Spread {
            facts: table.facts().clone(),
            from: places[&table.smallest[..]],
            to: places[&table.end[..]],
            is_over: is_over(table),
        });
        (*level, tables.collect())
    });
    (spread.collect(), all)
}

/// Where a key lies between two others, from 0 to 1, by the first eight bytes in which those differ.
fn place_between(key: &[u8], first: &[u8], end: &[u8]) -> f64 {
    let alike = first.iter().zip(end).take_while(|(one, other)| one == other).count();
    let number =
        |key: &[u8]| (alike..alike + 8).fold(0_u64, |sum, at| sum << 8 | u64::from(*key.get(at).unwrap_or(&0)));
    let (from, to) = (number(first), number(end));
    if key >= end || to <= from {
        return if key >= end { 1.0 } else { 0.0 };
    }
    (number(key).clamp(from, to) - from) as f64 / (to - from) as f64
}

#[cfg(test)]
mod tests {
    use engine::Sequence;
    use engine::compaction::{Edit, apply};

    use super::*;
    use crate::amplify::merge::empty_facts;

    fn table(number: u64, entries: u64, smallest: &'static str, end: &'static str) -> TableFacts {
        let sequence = Sequence(number);
        let empty = empty_facts(smallest.into(), end.into());
        TableFacts { number, bytes: entries * 10, entries, min_sequence: sequence, max_sequence: sequence, ..empty }
    }

    #[test]
    fn tables_get_as_much_of_the_key_space_as_they_have_keys() {
        let mut shape = Shape::new();
        apply(&mut shape, &Edit::flush(vec![table(1, 1_000, "a", "k"), table(2, 3_000, "k", "u")])).unwrap();
        apply(&mut shape, &Edit::flush(vec![table(3, 100, "f", "p")])).unwrap();
        let (runs, keys) = spread(&shape);
        assert!((4_000..4_010).contains(&keys), "{keys}");
        let [(0, newest), (0, oldest)] = &runs[..] else { panic!("{runs:?}") };
        assert!(newest[0].is_over && !oldest[0].is_over);
        assert_eq!((oldest[0].from, oldest[0].to), (0, 1_000));
        assert_eq!((newest[0].from, newest[0].to), (500, 2_500), "half of the first, half of the second");
    }
}
