//! The file that `storm amplify` reads.
//!
//! ```text
//!   name: the orders of a shop
//!   workload:
//!     { keys: 100M, key_bytes: 16, value_bytes: 1000, load: random | ascending, overwrites: 300M,
//!       distribution: uniform | zipf | { zipf: 0.99 }, deletes: 10%, expires: 7d, rate: 50k }        # rate: writes per second
//!   engine:
//!     { preset: stormglass | rocksdb | cassandra_leveled | cassandra_size_tiered }          # or individual settings:
//!     { memtable: 64MiB, compactions: 2, strategy: { kind: leveled | tiered | lazy-leveled | fifo, fanout: 10, ... } }   # as in Options
//!   disk: { rate: 200MB/s, burst: { every: 1h, for: 5m, times: 4 }, day: { times: 3 } }     # combined read and write bandwidth
//! ```
//!
//! Only `keys` is required. For an existing database (`storm amplify --from DIR`), the key count and sizes come from the directory,
//! and the workload consists of `overwrites`, which defaults to the number of keys.

use std::sync::Arc;

use cluster::text::yaml_fault;
use engine::compaction::{LazyLeveled, Leveled, Strategy, Tiered};
use serde::{Deserialize, Deserializer};

use super::arrivals::{Arrivals, Burst};
use super::contents::Habits;
use super::existing::Found;
use super::pace::Pace;
use super::popularity::Distribution;
use super::workload::{Load, Workload};
use crate::quantity;

/// The configuration of a simulation.
#[derive(Debug, Clone, PartialEq)]
pub struct Config {
    /// The name given in the file.
    pub name: String,
    /// The write workload.
    pub workload: Workload,
    /// The compaction strategy.
    pub strategy: Strategy,
    /// The memtable size that triggers a flush, in bytes.
    pub memtable_bytes: u64,
    /// Compactions that run at once.
    pub compaction_jobs: usize,
    /// The disk bandwidth and arrival pattern, if configured.
    pub pace: Option<Pace>,
}

#[derive(Deserialize, Default)]
#[serde(deny_unknown_fields, default)]
struct File {
    name: String,
    workload: RawWorkload,
    engine: RawEngine,
    disk: Option<RawDisk>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawDisk {
    rate: Quantity,
    burst: Option<RawBurst>,
    day: Option<RawDay>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawDay {
    times: f64,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawBurst {
    every: Time,
    #[serde(rename = "for")]
    lasts: Time,
    times: f64,
}

#[derive(Deserialize, Default)]
#[serde(deny_unknown_fields, default)]
struct RawWorkload {
    keys: Option<Count>,
    key_bytes: Option<Quantity>,
    value_bytes: Option<Quantity>,
    load: Option<RawLoad>,
    overwrites: Option<Count>,
    distribution: RawDistribution,
    deletes: Percent,
    expires: Option<Time>,
    rate: Option<Count>,
}

impl RawWorkload {
    /// Builds the workload, on top of an existing database if `found` is given.
    fn workload(self, found: Option<Arc<Found>>) -> Result<Workload, String> {
        let given = |quantity: Option<Quantity>, default: u64| quantity.map_or(default, |quantity| quantity.0);
        let is_own =
            self.keys.is_some() || self.key_bytes.is_some() || self.value_bytes.is_some() || self.load.is_some();
        let (load, keys, key_bytes, value_bytes, overwrites) = match found {
            Some(_) if is_own => {
                return Err(
                    "workload: the key count, sizes and load order come from the data directory; remove them from \
                     the config"
                        .to_string(),
                );
            }
            Some(found) => {
                // The model needs keys long enough to hold a key number.
                let (keys, key_bytes, value_bytes) = (found.keys, found.key_bytes.clamp(8, 1_024), found.value_bytes);
                (Load::Found(found), keys, key_bytes, value_bytes, keys)
            }
            None => {
                let keys = self.keys.ok_or("workload.keys is missing: set it to the number of keys to write")?;
                let load = match self.load {
                    Some(RawLoad::Ascending) => Load::Ascending,
                    _ => Load::Random,
                };
                (load, keys.0, given(self.key_bytes, 16) as usize, given(self.value_bytes, 100) as usize, 0)
            }
        };
        Ok(Workload {
            keys,
            load,
            overwrites: self.overwrites.map_or(overwrites, |count| count.0),
            distribution: self.distribution.0.map_or(Distribution::Uniform, |exponent| Distribution::Zipf { exponent }),
            habits: Habits { deletes: self.deletes.0 / 100.0 },
            key_bytes,
            value_bytes,
            rate: self.rate.map_or(10_000, |count| count.0),
            lives_micros: self.expires.map(|time| time.0),
        })
    }
}

#[derive(Deserialize, Default)]
#[serde(deny_unknown_fields, default)]
struct RawEngine {
    preset: Preset,
    memtable: Option<Quantity>,
    compactions: Option<Quantity>,
    strategy: Option<RawStrategy>,
}

/// The closest approximations of well-known configurations.
#[derive(Debug, Clone, Copy, Deserialize, Default)]
#[serde(rename_all = "snake_case")]
enum Preset {
    /// Our defaults.
    #[default]
    Stormglass,
    /// RocksDB defaults: leveled with dynamic level sizes, 64 MiB files and memtables, 256 MiB in the base level.
    Rocksdb,
    /// Cassandra's LeveledCompactionStrategy: files of 160 MiB, ten of them in the base level.
    CassandraLeveled,
    /// Cassandra's SizeTieredCompactionStrategy: merges four runs of similar size, with one file per run.
    CassandraSizeTiered,
}

impl Preset {
    /// Bytes of a memtable, and the strategy.
    fn settings(self) -> (u64, Strategy) {
        const MIB: u64 = 1 << 20;
        match self {
            Self::Stormglass => (64 * MIB, Strategy::default()),
            Self::Rocksdb => (64 * MIB, Strategy::Leveled(Leveled::default())),
            Self::CassandraLeveled => {
                let table_bytes = 160 * MIB;
                let leveled = Leveled { base_bytes: 10 * table_bytes, table_bytes, ..Leveled::default() };
                (256 * MIB, Strategy::Leveled(leveled))
            }
            Self::CassandraSizeTiered => {
                (256 * MIB, Strategy::Tiered(Tiered { levels: 16, runs: 4, table_bytes: 1 << 40 }))
            }
        }
    }
}

#[derive(Deserialize)]
#[serde(rename_all = "lowercase")]
enum RawLoad {
    Random,
    Ascending,
}

/// The exponent of a Zipf distribution; `None` for the uniform one.
#[derive(Default)]
struct RawDistribution(Option<f64>);

impl<'d> Deserialize<'d> for RawDistribution {
    fn deserialize<D: Deserializer<'d>>(deserializer: D) -> Result<Self, D::Error> {
        let value = serde_yaml::Value::deserialize(deserializer)?;
        let exponent = value.as_mapping().filter(|map| map.len() == 1).and_then(|map| map.get("zipf")?.as_f64());
        match value.as_str().map(str::to_ascii_lowercase).as_deref() {
            Some("uniform") => Ok(Self(None)),
            // The exponent of YCSB.
            Some("zipf" | "zipfian") => Ok(Self(Some(0.99))),
            _ if exponent.is_some() => Ok(Self(exponent)),
            _ => Err(serde::de::Error::custom("invalid distribution: expected uniform, zipf or { zipf: 0.99 }")),
        }
    }
}

struct RawStrategy(Strategy);

impl<'d> Deserialize<'d> for RawStrategy {
    fn deserialize<D: Deserializer<'d>>(deserializer: D) -> Result<Self, D::Error> {
        let text = cluster::config::strategy_text(&serde_yaml::Value::deserialize(deserializer)?);
        text.and_then(|text| cluster::config::parse_strategy(&text)).map(Self).map_err(serde::de::Error::custom)
    }
}

/// A number of keys or writes.
#[derive(Debug, Clone, Copy)]
struct Count(u64);

impl<'d> Deserialize<'d> for Count {
    fn deserialize<D: Deserializer<'d>>(deserializer: D) -> Result<Self, D::Error> {
        from_text(deserializer, |text| cluster::config::parse_count(text).map(Self))
    }
}

/// A whole number, with a unit if there is one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
struct Quantity(u64);

/// A percentage.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
struct Percent(f64);

/// Microseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Time(u64);

/// Deserializes from a number or from text.
fn from_text<'d, D: Deserializer<'d>, T>(deserializer: D, read: fn(&str) -> Result<T, String>) -> Result<T, D::Error> {
    let value = serde_yaml::Value::deserialize(deserializer)?;
    let text = match value {
        serde_yaml::Value::Number(number) => number.to_string(),
        serde_yaml::Value::String(text) => text,
        _ => return Err(serde::de::Error::custom("expected a number with a unit")),
    };
    read(&text).map_err(serde::de::Error::custom)
}

impl<'d> Deserialize<'d> for Quantity {
    fn deserialize<D: Deserializer<'d>>(deserializer: D) -> Result<Self, D::Error> {
        from_text(deserializer, |text| quantity::parse(text).map(Self))
    }
}

impl<'d> Deserialize<'d> for Percent {
    fn deserialize<D: Deserializer<'d>>(deserializer: D) -> Result<Self, D::Error> {
        from_text(deserializer, |text| {
            let number = text.strip_suffix('%').and_then(|number| number.trim().parse::<f64>().ok());
            let number = number.filter(|number| (0.0..=100.0).contains(number));
            number.map(Self).ok_or_else(|| format!("invalid percentage `{text}`: expected a value such as 10%"))
        })
    }
}

impl<'d> Deserialize<'d> for Time {
    fn deserialize<D: Deserializer<'d>>(deserializer: D) -> Result<Self, D::Error> {
        from_text(deserializer, |text| {
            let time = cluster::config::parse_duration(text)?;
            Ok(Self(u64::try_from(time.as_micros()).unwrap_or(u64::MAX / 4)))
        })
    }
}

fn read(text: &str) -> Result<File, String> {
    cluster::text::check_yaml(text)?;
    serde_yaml::from_str(text).map_err(|error| match yaml_fault(text, &error) {
        (Some(line), message) if !message.contains("at line") => format!("line {line}: {message}"),
        (_, message) => message,
    })
}

const YEAR_SECONDS: u64 = 31_557_600;

/// Limits that keep a simulation fast enough for interactive use.
const SECONDS_MOST: u64 = 100 * YEAR_SECONDS;
const BURSTS_MOST: f64 = 1e6;
const MEMTABLES_MOST: f64 = 1e7;

impl Config {
    /// Parses a configuration file. The error says what to change and, if known, on which line.
    pub fn parse(text: &str) -> Result<Self, String> {
        Self::of(read(text)?, None)
    }

    /// Parses a configuration for an existing database. Without `text`, the workload has as many overwrites as there are keys.
    pub fn parse_over(text: Option<&str>, found: Found) -> Result<Self, String> {
        Self::of(text.map(read).transpose()?.unwrap_or_default(), Some(Arc::new(found)))
    }

    fn of(File { name, workload, engine, disk }: File, found: Option<Arc<Found>>) -> Result<Self, String> {
        let workload = workload.workload(found)?;
        let seconds = |time: Time| time.0 as f64 / 1e6;
        let burst = |raw: RawBurst| Burst {
            every_seconds: seconds(raw.every),
            for_seconds: seconds(raw.lasts),
            times: raw.times,
        };
        let pace = disk.map(|raw| Pace {
            disk_bytes_per_second: raw.rate.0,
            arrivals: Arrivals { burst: raw.burst.map(burst), day_times: raw.day.map(|day| day.times), seed: None },
        });
        let (memtable_bytes, strategy) = engine.preset.settings();
        let config = Self {
            name,
            workload,
            strategy: engine.strategy.map_or(strategy, |raw| raw.0),
            memtable_bytes: engine.memtable.map_or(memtable_bytes, |quantity| quantity.0),
            compaction_jobs: engine.compactions.map_or(2, |quantity| quantity.0 as usize),
            pace,
        };
        config.check()?;
        Ok(config)
    }

    /// Validates the configuration.
    fn check(&self) -> Result<(), String> {
        let Workload { keys, rate, key_bytes, value_bytes, distribution, .. } = &self.workload;
        let writes = self.workload.writes();
        if *keys == 0 {
            return Err("workload.keys must be at least 1".to_string());
        }
        if *rate == 0 {
            return Err("workload.rate must be at least 1".to_string());
        }
        if !(8..=1_024).contains(key_bytes) || *value_bytes > 1 << 20 {
            return Err(
                "invalid key or value size: keys must be 8 to 1,024 bytes, and values at most 1 MiB".to_string()
            );
        }
        if matches!(distribution, Distribution::Zipf { exponent } if !(0.01..=5.0).contains(exponent)) {
            return Err("workload.distribution: the zipf exponent must be between 0.01 and 5".to_string());
        }
        if !(64 << 10..=64 << 30).contains(&self.memtable_bytes) {
            return Err("engine.memtable must be between 64 KiB and 64 GiB".to_string());
        }
        if !(1..=64).contains(&self.compaction_jobs) {
            return Err("engine.compactions must be between 1 and 64".to_string());
        }
        if let Some(Pace { disk_bytes_per_second, arrivals }) = &self.pace {
            if *disk_bytes_per_second < 1_000_000 {
                return Err("disk.rate must be at least 1MB per second".to_string());
            }
            arrivals.check()?;
        }
        let seconds = writes / *rate;
        if seconds > SECONDS_MOST {
            return Err(format!(
                "{writes} writes at {rate} per second take {} years: the limit is 100 years",
                seconds / YEAR_SECONDS
            ));
        }
        let bursts = self.pace.as_ref().and_then(|pace| pace.arrivals.burst);
        if bursts.is_some_and(|burst| seconds as f64 / burst.every_seconds > BURSTS_MOST) {
            return Err("disk.burst.every is too short: the run would have more than a million bursts".to_string());
        }
        let data_bytes = self.workload.user_bytes();
        if data_bytes / self.memtable_bytes as f64 > MEMTABLES_MOST {
            return Err("engine.memtable would fill more than ten million times: increase it".to_string());
        }
        if self.memtable_bytes as f64 > data_bytes {
            return Err(format!(
                "engine.memtable is larger than the total data written ({:.0} bytes), so it would never be flushed",
                data_bytes
            ));
        }
        Ok(())
    }
}

/// Leveled compaction whose base level holds four tables.
pub(super) fn leveled(fanout: u64, table_bytes: u64) -> Strategy {
    Strategy::Leveled(Leveled { fanout, table_bytes, base_bytes: 4 * table_bytes, ..Leveled::default() })
}

pub(super) fn tiered(runs: usize, table_bytes: u64) -> Strategy {
    Strategy::Tiered(Tiered { runs, table_bytes, ..Tiered::default() })
}

pub(super) fn lazy_leveled(runs: usize, table_bytes: u64) -> Strategy {
    Strategy::LazyLeveled(LazyLeveled { runs, table_bytes, ..LazyLeveled::default() })
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn a_config_file_overrides_the_defaults() {
        let text = "workload: { keys: 100M, distribution: { zipf: 0.99 }, deletes: 10%, expires: 7d }\n\
                    engine: { memtable: 32MiB, strategy: { kind: tiered, runs: 8 } }";
        let config = Config::parse(text).expect("the config is valid");
        assert_eq!((config.workload.keys, config.memtable_bytes), (100_000_000, 32 << 20));
        assert_eq!(config.workload.lives_micros, Some(7 * 86_400_000_000));
        assert_matches!(config.strategy, Strategy::Tiered(tiered) if tiered.runs == 8);
    }

    #[test]
    fn invalid_configs_are_rejected_with_a_reason() {
        for (text, reason) in [
            ("workload: { keys: 0 }", "workload.keys must be at least 1"),
            ("workload: { keys: 1M }\nengine: { strategy: { kind: leveled, fanout: 1 } }", "fanout"),
            ("workload: { keys: 10 }", "larger than the total data written"),
            ("workload: { keys: 1M, rate: 0 }", "workload.rate must be at least 1"),
            ("workload: { keys: 1M, colour: red }", "colour"),
            ("workload: { keys: many }", "such as 300M"),
            ("workload: { keys: 1B }", "write 1G for billions"),
            ("workload: { keys: 1M, distribution: latest }", "expected uniform, zipf or { zipf: 0.99 }"),
            ("workload: { keys: 1M }\nengine: { strategy: 'tiered,runs=1' }", "invalid `runs` 1"),
            ("workload: { rate: 5 }", "workload.keys is missing"),
            ("workload: { keys: 8000T, rate: 8000T }", "ten million times"),
            ("workload: { keys: 1T, rate: 1 }", "years"),
            ("workload: { keys: 1M }\ndisk: { rate: 0 }", "at least 1MB per second"),
            ("workload: { keys: 1M }\ndisk: { rate: 1GB, burst: { every: 1s, for: 5s, times: 2 } }", "shorter"),
            ("workload: { keys: 1M }\ndisk: { rate: 1GB, day: { times: .nan } }", "peak to off-peak"),
        ] {
            let refused = Config::parse(text).expect_err(text);
            assert!(refused.contains(reason), "{text}: {refused}");
        }
    }
}
