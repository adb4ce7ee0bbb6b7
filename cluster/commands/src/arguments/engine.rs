//! Engine options, shared by every command that opens a data directory.
//!
//! ```text
//!   --strategy leveled            the defaults of a strategy
//!   --strategy tiered,runs=6      overrides one field; names and units are as in the engine's documentation
//!   --memory 256MiB               bytes, or KiB, MiB, GiB
//! ```

use clap::{Args, ValueEnum};
use engine::compaction::Strategy;
use engine::{CachePolicy, Compression, Durability, Options};
use stormglass_node::config::parse_durability;
pub(crate) use stormglass_node::config::parse_strategy;

/// Block compression algorithm.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum CompressionName {
    None,
    Lz4,
    Zstd,
}

/// Block cache eviction policy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum CacheName {
    S3Fifo,
    Lru,
}

/// Engine options. Omitted options keep the engine's defaults.
#[derive(Debug, Clone, Default, Args)]
#[command(next_help_heading = "Engine, with --data")]
pub(crate) struct EngineArguments {
    /// Compaction strategy: leveled, tiered, lazy-leveled or fifo, with optional fields, as in leveled,fanout=8,table_bytes=33554432.
    #[arg(long, requires = "data", value_name = "NAME", value_parser = parse_strategy)]
    pub(crate) strategy: Option<Strategy>,
    /// Total memory budget for memtables, block cache, filters and indexes.
    #[arg(long, requires = "data", value_name = "SIZE", value_parser = parse_bytes)]
    pub(crate) memory: Option<usize>,
    /// Size at which a memtable is flushed.
    #[arg(long, requires = "data", value_name = "SIZE", value_parser = parse_bytes)]
    pub(crate) memtable: Option<usize>,
    /// Uncompressed size of a data block.
    #[arg(long, requires = "data", value_name = "SIZE", value_parser = parse_bytes)]
    pub(crate) block: Option<usize>,
    /// Block compression algorithm.
    #[arg(long, requires = "data", value_name = "NAME")]
    pub(crate) compression: Option<CompressionName>,
    /// Filter bits per key, such as 10 or 7.5; 0 disables filters.
    #[arg(long, requires = "data", value_name = "BITS", value_parser = parse_bits)]
    pub(crate) filter_bits: Option<u32>,
    /// Block cache eviction policy.
    #[arg(long, requires = "data", value_name = "NAME")]
    pub(crate) cache: Option<CacheName>,
    /// When the WAL is synced: always, "interval 10ms" or none.
    #[arg(long, requires = "data", value_name = "WHEN", value_parser = parse_durability)]
    pub(crate) durability: Option<Durability>,
    /// Maximum concurrent compactions; 0 disables automatic compaction.
    #[arg(long, requires = "data", value_name = "N")]
    pub(crate) compaction_jobs: Option<usize>,
}

impl EngineArguments {
    /// The engine's options.
    pub(crate) fn options(&self, create_if_missing: bool) -> Options {
        let default = Options::default();
        let memtable_bytes = self.memtable.unwrap_or(default.memtable_bytes);
        // With only `--memory`, cap the memtable at a quarter of it, which is the default ratio.
        let memtable_bytes = match (self.memory, self.memtable) {
            (Some(memory), None) => memtable_bytes.min(memory / 4),
            _ => memtable_bytes,
        };
        Options {
            create_if_missing,
            durability: self.durability.unwrap_or(default.durability),
            memory_bytes: self.memory.unwrap_or(default.memory_bytes),
            memtable_bytes,
            block_bytes: self.block.unwrap_or(default.block_bytes),
            compression: match self.compression {
                None => default.compression,
                Some(CompressionName::None) => Compression::None,
                Some(CompressionName::Lz4) => Compression::Lz4,
                Some(CompressionName::Zstd) => Compression::Zstd,
            },
            filter_millibits_per_key: self.filter_bits.unwrap_or(default.filter_millibits_per_key),
            cache_policy: match self.cache {
                None => default.cache_policy,
                Some(CacheName::S3Fifo) => CachePolicy::S3Fifo,
                Some(CacheName::Lru) => CachePolicy::Lru,
            },
            strategy: self.strategy.clone().unwrap_or_default(),
            compaction_jobs: self.compaction_jobs.unwrap_or(default.compaction_jobs),
            ..default
        }
    }
}

/// Reads a number of bytes such as `4096`, `64KiB`, `256MiB`, `1GB`.
pub(crate) fn parse_bytes(text: &str) -> Result<usize, String> {
    usize::try_from(engine::quantity::bytes(text)?).map_err(|_| format!("size `{text}` is too large"))
}

/// Parses bits per key into thousandths of a bit.
fn parse_bits(text: &str) -> Result<u32, String> {
    let wrong = || format!("`{text}` is not a number of bits between 0 and 32, with at most three decimals");
    let (whole, decimals) = text.split_once('.').unwrap_or((text, ""));
    if decimals.len() > 3 || !decimals.bytes().all(|byte| byte.is_ascii_digit()) {
        return Err(wrong());
    }
    let thousandths: u32 = format!("{decimals:0<3}").parse().map_err(|_| wrong())?;
    let whole: u32 = whole.parse().map_err(|_| wrong())?;
    whole.checked_mul(1000).map(|bits| bits + thousandths).filter(|bits| *bits <= 32_000).ok_or_else(wrong)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn bits_have_at_most_three_decimals() {
        assert_eq!(parse_bits("7.5"), Ok(7_500));
        assert_eq!(parse_bits("10"), Ok(10_000));
        for text in ["", "x", "33", "32.001", "1.2345", "-1"] {
            assert!(parse_bits(text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_strategy_takes_fields_and_refuses_others_by_name() {
        let Ok(Strategy::Tiered(tiered)) = parse_strategy("tiered,runs=6,table_bytes=1MiB") else {
            panic!("expected a tiered strategy")
        };
        assert_eq!((tiered.runs, tiered.table_bytes, tiered.levels), (6, 1 << 20, 7));
        assert_matches!(parse_strategy("lazy-leveled"), Ok(Strategy::LazyLeveled(_)));
        let unknown = parse_strategy("leveled,fanuot=8").map_err(|error| error.contains("fanuot"));
        assert_eq!(unknown, Err(true));
        assert!(parse_strategy("leveled,fanout=1").is_err() && parse_strategy("tired").is_err());
    }
}
