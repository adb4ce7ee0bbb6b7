//! The layout of a wide keyspace: its column families, their retention, and the split points of ordered rows.
//!
//! ```text
//!   hashed     the row key's hash selects the partition               any row key is fine; a range scan reads all partitions
//!   ordered    split at g and p:  ..g │ g..p │ p..                    a range scan reads few; sequential writes all go to one
//!   partition                      0     21     42   of 64
//! ```

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::key::{NotACell, check};

/// Maximum number of families. Every copy of the keyspace's definition lists them all.
const FAMILIES_MAX: usize = 100;

/// Maximum length of a family name, which is part of every cell key.
const NAME_BYTES_MAX: usize = 64;

/// Longest split point.
const SPLIT_BYTES_MAX: usize = 256;

/// The highest version limit. To keep more, use age-based retention.
pub(super) const VERSIONS_MAX: u32 = 10_000;

/// The minimum age limit, to allow for clock skew.
const AGE_MICROS_LEAST: u64 = 1_000_000;

/// A column family's retention policy. The default keeps everything.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Family {
    /// Keep only this many of the newest cells per column.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub versions: Option<u32>,
    /// Keep only cells whose timestamp is within this age, in microseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub age_micros: Option<u64>,
}

/// The column families and row partitioning of a wide keyspace.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Layout {
    /// The column families, by name.
    pub families: BTreeMap<String, Family>,
    /// The first row key of each range after the first; empty if rows are hashed. Cannot be changed after creation.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub splits: Vec<String>,
}

/// An invalid layout.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "snake_case")]
pub enum LayoutError {
    /// There are no families, or too many.
    #[error("a wide keyspace needs 1 to {FAMILIES_MAX} column families, got {0}; specify them with `--family`")]
    Families(usize),
    /// A family name is invalid.
    #[error("invalid column family name `{0}`: expected 1 to {NAME_BYTES_MAX} letters, digits, `-` or `_`")]
    Name(String),
    /// A retention limit is out of range.
    #[error(
        "invalid retention for column family `{0}`: expected 1 to {VERSIONS_MAX} versions and an age of at least \
         one second"
    )]
    Retention(String),
    /// A split point is invalid or out of order.
    #[error(
        "invalid split point `{0}`: expected distinct row keys in ascending order, each 1 to {SPLIT_BYTES_MAX} \
         bytes"
    )]
    Split(String),
    /// There are more ranges than partitions. Each range needs its own.
    #[error("{ranges} row ranges exceed the cluster's {partitions} partitions; use fewer split points")]
    TooManyRanges {
        /// The number of split points plus one.
        ranges: usize,
        /// The cluster's fixed partition count.
        partitions: u32,
    },
}

/// Validates a family name. Valid names need no escaping in a key.
pub fn check_family_name(name: &str) -> Result<(), LayoutError> {
    let is_usual = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
    let is_name = (1..=NAME_BYTES_MAX).contains(&name.len()) && name.bytes().all(is_usual);
    if is_name { Ok(()) } else { Err(LayoutError::Name(name.chars().take(NAME_BYTES_MAX).collect())) }
}

impl Layout {
    /// Validates the layout for a cluster with this many partitions.
    pub fn check(&self, partitions: u32) -> Result<(), LayoutError> {
        if !(1..=FAMILIES_MAX).contains(&self.families.len()) {
            return Err(LayoutError::Families(self.families.len()));
        }
        for (name, Family { versions, age_micros }) in &self.families {
            check_family_name(name)?;
            let keeps_some = versions.is_none_or(|versions| (1..=VERSIONS_MAX).contains(&versions))
                && age_micros.is_none_or(|age| age >= AGE_MICROS_LEAST);
            if !keeps_some {
                return Err(LayoutError::Retention(name.clone()));
            }
        }
        for (place, split) in self.splits.iter().enumerate() {
            let is_row = (1..=SPLIT_BYTES_MAX).contains(&split.len()) && !split.contains('\0');
            if !is_row || (place > 0 && self.splits[place - 1] >= *split) {
                return Err(LayoutError::Split(split.chars().take(NAME_BYTES_MAX).collect()));
            }
        }
        let ranges = self.splits.len() + 1;
        if ranges > partitions as usize {
            return Err(LayoutError::TooManyRanges { ranges, partitions });
        }
        Ok(())
    }

    /// Whether rows are partitioned by key range instead of by hash.
    pub fn is_ordered(&self) -> bool {
        !self.splits.is_empty()
    }

    /// The range that contains a key or key prefix. Split points have no zero byte, so they compare directly with encoded keys.
    pub fn range_of(&self, key: &[u8]) -> usize {
        self.splits.partition_point(|split| split.as_bytes() <= key)
    }

    /// The last range below an exclusive end key. An empty key means no upper bound.
    pub fn range_before(&self, key: &[u8]) -> usize {
        if key.is_empty() { self.splits.len() } else { self.splits.partition_point(|split| split.as_bytes() < key) }
    }

    /// The partition that stores a range.
    pub fn partition_of_range(&self, range: usize, partitions: u32) -> u16 {
        (range as u64 * u64::from(partitions) / (self.splits.len() as u64 + 1)) as u16
    }

    /// A family's retention. A family that this node does not know yet keeps everything.
    pub(super) fn family(&self, name: &str) -> Family {
        self.families.get(name).copied().unwrap_or_default()
    }

    /// Validates a key for a write. A deletion may name a family that this node does not know yet.
    pub fn check_key(&self, key: &[u8], is_value: bool) -> Result<(), NotACell> {
        let scopes = check(key, !is_value)?;
        let name = scopes.family_name(key);
        if is_value && !self.families.contains_key(name) {
            let known = self.families.keys().map(String::as_str).collect::<Vec<_>>().join(", ");
            return Err(NotACell::NoFamily(name.to_string(), known));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn layout(families: &[(&str, Family)], splits: &[&str]) -> Layout {
        let families = families.iter().map(|(name, family)| (name.to_string(), *family)).collect();
        Layout { families, splits: splits.iter().map(ToString::to_string).collect() }
    }

    #[test]
    fn each_range_of_ordered_rows_has_a_partition_of_its_own_in_their_order() {
        let layout = layout(&[("f", Family::default())], &["g", "p"]);
        let partition = |key: &str| layout.partition_of_range(layout.range_of(key.as_bytes()), 64);
        assert_eq!(["a", "fz", "g", "ga", "p", "z"].map(partition), [0, 0, 21, 21, 42, 42]);
        assert_eq!(["g", "gz", "p", ""].map(|until| layout.range_before(until.as_bytes())), [0, 1, 1, 2]);
    }

    #[test]
    fn a_layout_that_keeps_nothing_or_splits_nowhere_is_refused() {
        let (all, check) = (Family::default(), |layout: Layout| layout.check(4));
        assert_eq!(check(layout(&[("f", all)], &["a", "b", "c"])), Ok(()));
        assert_eq!(check(layout(&[], &[])), Err(LayoutError::Families(0)));
        assert_eq!(check(layout(&[("a:b", all)], &[])), Err(LayoutError::Name("a:b".to_string())));
        let nothing = Family { versions: Some(0), age_micros: None };
        assert_eq!(check(layout(&[("f", nothing)], &[])), Err(LayoutError::Retention("f".to_string())));
        assert_eq!(check(layout(&[("f", all)], &["b", "a"])), Err(LayoutError::Split("a".to_string())));
        let too_many = LayoutError::TooManyRanges { ranges: 5, partitions: 4 };
        assert_eq!(check(layout(&[("f", all)], &["a", "b", "c", "d"])), Err(too_many));
    }
}
