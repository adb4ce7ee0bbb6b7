//! Compaction strategies, which trade off read, write and space amplification.
//!
//! ```text
//!   leveled        one run per level, each `fanout` times the one above    low read and space, high write amplification
//!   tiered         `runs` runs per level, merged into one run of the next  low write, high read and space amplification
//!   lazy leveled   tiered, with one run in the last level                  in between: that run holds most of the data
//!   fifo           no merging; the oldest tables are dropped               for data that ages out
//! ```
//!
//! Based on LevelDB and RocksDB (leveled, dynamic level sizes, universal, FIFO) and Dostoevsky (Dayan and Idreos, SIGMOD 2018: lazy
//! leveling). Every strategy can take over a tree that another one built.

use serde::{Deserialize, Serialize};

use crate::quantity::deserialize_bytes;
use crate::shape::LEVELS_MOST;

const MIB: u64 = 1 << 20;

/// A compaction strategy and its options.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum Strategy {
    /// One sorted run per level.
    Leveled(Leveled),
    /// Several sorted runs per level.
    Tiered(Tiered),
    /// Several sorted runs per level, but one in the last.
    #[serde(alias = "lazy-leveled")]
    LazyLeveled(LazyLeveled),
    /// No merging; the oldest tables are dropped.
    Fifo(Fifo),
}

/// One sorted run per level below level 0. Target sizes derive from the actual size of the last level: each level's target is
/// 1/`fanout` of the next, up to the base level, into which level 0 is compacted.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Leveled {
    /// Levels, level 0 included. Default 7.
    pub levels: usize,
    /// Number of level 0 runs that triggers a compaction into the base level. Default 4.
    pub level0_runs: usize,
    /// Maximum target size of the base level. Default 256 MiB.
    #[serde(deserialize_with = "deserialize_bytes")]
    pub base_bytes: u64,
    /// How many times larger each level is than the one above. Default 10.
    pub fanout: u64,
    /// Target size of an output table. Default 64 MiB.
    #[serde(deserialize_with = "deserialize_bytes")]
    pub table_bytes: u64,
}

/// Up to `runs` sorted runs per level; a full level is merged into one run of the next.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Tiered {
    /// Levels, level 0 included; the last one is merged within itself. Default 7.
    pub levels: usize,
    /// Number of runs at which a level is full. Default 4.
    pub runs: usize,
    /// Target size of an output table. Default 64 MiB.
    #[serde(deserialize_with = "deserialize_bytes")]
    pub table_bytes: u64,
}

/// Tiered, except that the last non-empty level is one run. The tree gains a level when that run exceeds the memtable size times
/// `runs`^(level + 1).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct LazyLeveled {
    /// Levels, level 0 included. Default 7.
    pub levels: usize,
    /// Number of runs at which a level is full. Default 4.
    pub runs: usize,
    /// Target size of an output table. Default 64 MiB.
    #[serde(deserialize_with = "deserialize_bytes")]
    pub table_bytes: u64,
}

/// Drops whole tables, oldest first, even if a snapshot could still read them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Fifo {
    /// Total size above which the oldest tables are dropped; 0 for no limit. Default 1 GiB.
    #[serde(deserialize_with = "deserialize_bytes")]
    pub max_bytes: u64,
    /// Age in microseconds at which a table is dropped; 0 for no limit. Default 0.
    pub max_age_micros: u64,
}

impl Default for Leveled {
    fn default() -> Self {
        Self { levels: 7, level0_runs: 4, base_bytes: 256 * MIB, fanout: 10, table_bytes: 64 * MIB }
    }
}

impl Default for Tiered {
    fn default() -> Self {
        Self { levels: 7, runs: 4, table_bytes: 64 * MIB }
    }
}

impl Default for LazyLeveled {
    fn default() -> Self {
        Self { levels: 7, runs: 4, table_bytes: 64 * MIB }
    }
}

impl Default for Fifo {
    fn default() -> Self {
        Self { max_bytes: 1024 * MIB, max_age_micros: 0 }
    }
}

impl Default for Strategy {
    fn default() -> Self {
        Self::Leveled(Leveled::default())
    }
}

/// An invalid strategy option.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum StrategyError {
    /// A field outside its bounds.
    #[error("invalid `{field}` {value}: expected {least} to {most}")]
    OutOfBounds {
        /// The field.
        field: &'static str,
        /// Its value.
        value: u64,
        /// The minimum allowed.
        least: u64,
        /// The maximum allowed.
        most: u64,
    },
}

impl Strategy {
    /// Target size of an output table in a full compaction.
    pub fn table_bytes(&self) -> u64 {
        match self {
            Self::Leveled(Leveled { table_bytes, .. })
            | Self::Tiered(Tiered { table_bytes, .. })
            | Self::LazyLeveled(LazyLeveled { table_bytes, .. }) => *table_bytes,
            Self::Fifo(_) => 64 * MIB,
        }
    }

    /// Output level of a full compaction, unless a deeper level holds data.
    pub fn last_level(&self) -> usize {
        match self {
            Self::Leveled(Leveled { levels, .. }) => levels - 1,
            Self::Tiered(_) | Self::LazyLeveled(_) => 1,
            Self::Fifo(_) => 0,
        }
    }

    /// Checks that all options are within bounds.
    pub fn validate(&self) -> Result<(), StrategyError> {
        match self {
            Self::Leveled(options) => {
                levels(options.levels)?;
                within("level0_runs", options.level0_runs as u64, 1, 1_000)?;
                within("base_bytes", options.base_bytes, 1, 1 << 50)?;
                within("fanout", options.fanout, 2, 1_000)?;
                within("table_bytes", options.table_bytes, 1, 1 << 40)
            }
            Self::Tiered(Tiered { levels: count, runs, table_bytes })
            | Self::LazyLeveled(LazyLeveled { levels: count, runs, table_bytes }) => {
                levels(*count)?;
                within("runs", *runs as u64, 2, 1_000)?;
                within("table_bytes", *table_bytes, 1, 1 << 40)
            }
            Self::Fifo(_) => Ok(()),
        }
    }
}

fn levels(levels: usize) -> Result<(), StrategyError> {
    within("levels", levels as u64, 2, LEVELS_MOST as u64)
}

fn within(field: &'static str, value: u64, least: u64, most: u64) -> Result<(), StrategyError> {
    if (least..=most).contains(&value) { Ok(()) } else { Err(StrategyError::OutOfBounds { field, value, least, most }) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_defaults_are_valid_and_what_cannot_work_is_refused_by_name() {
        for strategy in [
            Strategy::default(),
            Strategy::Tiered(Tiered::default()),
            Strategy::LazyLeveled(LazyLeveled::default()),
            Strategy::Fifo(Fifo::default()),
        ] {
            assert_eq!(strategy.validate(), Ok(()));
        }
        let refused = Strategy::Tiered(Tiered { runs: 1, ..Tiered::default() }).validate();
        assert_eq!(refused.map_err(|error| error.to_string()), Err("invalid `runs` 1: expected 2 to 1000".into()));
        assert!(Strategy::Leveled(Leveled { fanout: 1, ..Leveled::default() }).validate().is_err());
        assert!(Strategy::Leveled(Leveled { levels: 1, ..Leveled::default() }).validate().is_err());
    }
}
