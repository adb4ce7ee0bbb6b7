//! `cargo peers --amplification`: what `storm amplify` foretells, beside what RocksDB writes under like settings.
//!
//! ```text
//!   setting ─┬─▶ a config ─▶ storm amplify --json ─▶ bytes written, bytes kept ─┬─▶ one line
//!            ├─▶ RocksDB's options ─▶ load, overwrite ─▶ its own statistics ────┤
//!            ╰─▶ RocksDB's rules of what to merge, on bare keys (`rules`) ──────╯
//! ```
//!
//! Where the first two differ the third says why: with its rules alone, and with one after the other replaced by ours.
//! Writers wait until RocksDB has no compaction left to do, again and again: the simulator, too, is asked for compactions that
//! keep up. Nothing is compressed, and the log is not counted.

mod rules;

use std::path::Path;
use std::process::Command;

use rocksdb::{DB, DBCompactionStyle, DBCompressionType, Options, UniversalCompactOptions, WriteOptions};
use serde_json::Value;

use crate::data::{Data, Random, key};
use crate::engines::Failure;
use crate::settings::Compression;
use rules::{Counted, Leveled, Sizes, Theirs, universal};

const KEYS: u64 = 500_000;
const OVERWRITES: u64 = 1_000_000;
const VALUE_BYTES: usize = 100;
const MIB: u64 = 1 << 20;

/// Writes between two waits for compactions: a part of a memtable.
const WRITES_A_WAIT: u64 = 2_000;

/// Bytes that a pair takes in RocksDB's memtable: beside itself its lengths, its sequence and its node of the skip list.
const MEMTABLE_PAIR_BYTES: u64 = 150;

/// Bytes of a pair, and about what it takes in a table.
const PAIR_BYTES: u64 = 16 + VALUE_BYTES as u64;

/// Settings that both are given, as near as they come.
struct Setting {
    name: &'static str,
    /// The simulator's strategy, as its config has it.
    strategy: &'static str,
    /// RocksDB's.
    style: Style,
}

/// How RocksDB compacts.
#[derive(Debug, Clone, Copy)]
enum Style {
    Leveled { fanout: f64, level0_runs: usize },
    Universal { runs: usize },
}

const SETTINGS: [Setting; 5] = [
    Setting {
        name: "leveled, fan-out 10",
        strategy: "kind: leveled, fanout: 10, base_bytes: 4194304, table_bytes: 1048576",
        style: Style::Leveled { fanout: 10.0, level0_runs: 4 },
    },
    Setting {
        name: "leveled, fan-out 4",
        strategy: "kind: leveled, fanout: 4, base_bytes: 4194304, table_bytes: 1048576",
        style: Style::Leveled { fanout: 4.0, level0_runs: 4 },
    },
    Setting {
        name: "leveled, 8 runs in level 0",
        strategy: "kind: leveled, fanout: 10, level0_runs: 8, base_bytes: 4194304, table_bytes: 1048576",
        style: Style::Leveled { fanout: 10.0, level0_runs: 8 },
    },
    Setting {
        name: "universal, 4 runs",
        strategy: "kind: tiered, runs: 4, table_bytes: 1048576",
        style: Style::Universal { runs: 4 },
    },
    Setting {
        name: "universal, 8 runs",
        strategy: "kind: tiered, runs: 8, table_bytes: 1048576",
        style: Style::Universal { runs: 8 },
    },
];

impl Style {
    fn set(self, options: &mut Options) {
        match self {
            Self::Leveled { fanout, level0_runs } => {
                // As our levels do: the last one is full, and the others follow from it.
                options.set_level_compaction_dynamic_level_bytes(true);
                options.set_max_bytes_for_level_base(4 * MIB);
                options.set_max_bytes_for_level_multiplier(fanout);
                options.set_level_zero_file_num_compaction_trigger(level0_runs as i32);
            }
            Self::Universal { runs } => {
                options.set_compaction_style(DBCompactionStyle::Universal);
                options.set_universal_compaction_options(&UniversalCompactOptions::default());
                options.set_level_zero_file_num_compaction_trigger(runs as i32);
            }
        }
    }

    /// What its rules alone would write and keep.
    fn play(self, theirs: Theirs, seed: u64) -> Bytes {
        let data = Data::new(KEYS, VALUE_BYTES, Compression::None, seed);
        let mut random = Random::new(seed);
        let indices = (0..KEYS).map(|write| data.permuted(write)).chain((0..OVERWRITES).map(|_| random.below(KEYS)));
        let (writes, entries) = (indices.map(|index| index as u32), |bytes: u64| (bytes / PAIR_BYTES) as usize);
        let memtable = (MIB / MEMTABLE_PAIR_BYTES) as usize;
        let Counted { written, kept } = match self {
            Self::Leveled { fanout, level0_runs } => {
                let sizes = Sizes { memtable, table: entries(MIB), base: entries(4 * MIB) };
                Leveled { fanout, level0_runs, theirs }.play(writes, sizes)
            }
            Self::Universal { runs } => universal(writes, memtable, runs),
        };
        Bytes { written: written as f64 / (KEYS + OVERWRITES) as f64, kept: (kept as u64 * PAIR_BYTES) as f64 }
    }
}

/// Bytes of flushes and compactions for each byte that was put, and bytes of tables at the end.
#[derive(Debug, Clone, Copy)]
struct Bytes {
    written: f64,
    kept: f64,
}

/// RocksDB's rules, and then one after the other replaced by ours.
const STEPS: [Theirs; 4] = [
    Theirs { sizes: true, picks: true, cuts: true },
    Theirs { sizes: true, picks: true, cuts: false },
    Theirs { sizes: true, picks: false, cuts: false },
    Theirs { sizes: false, picks: false, cuts: false },
];

/// Prints a line a setting. `storm` is the program that foretells, `folder` must not exist.
pub(crate) fn run(storm: &Path, folder: &Path, seed: u64) -> Result<(), Failure> {
    println!(
        "{KEYS} keys (16 bytes, values of {VALUE_BYTES}) in random order, then {OVERWRITES}\n\
         uniform overwrites; memtables and tables of 1 MiB.\n\
         Write amplification (flushes and compactions) and final table size in MB:\n\
         measured on RocksDB, modelled from RocksDB's compaction rules alone,\n\
         and predicted by storm amplify for this engine.\n"
    );
    println!("{:26} {:>8} {:>10} {:>7} {:>8} {:>7}", "setting", "RocksDB", "its rules", "off", "amplify", "off");
    std::fs::create_dir(folder).map_err(|error| format!("cannot create {}: {error}", folder.display()))?;
    let told = SETTINGS.iter().try_for_each(|setting| {
        let model = foretold(storm, setting, folder)?;
        let rocksdb = measured(setting, &folder.join("rocksdb"), seed)?;
        let rules = setting.style.play(STEPS[0], seed);
        let line = |name: &str, of: fn(Bytes) -> f64| {
            let [rocksdb, rules, model] = [rocksdb, rules, model].map(of);
            let off = |model: f64| (model / rocksdb - 1.0) * 100.0;
            let (rules_off, model_off) = (off(rules), off(model));
            println!("{name:26} {rocksdb:8.2} {rules:10.2} {rules_off:+6.1}% {model:8.2} {model_off:+6.1}%");
        };
        line(setting.name, |bytes| bytes.written);
        line("                   kept, MB", |bytes| bytes.kept / 1e6);
        Ok(())
    });
    std::fs::remove_dir_all(folder)?;
    told.inspect(|()| explain(seed))
}

/// Says what each of RocksDB's rules is worth.
fn explain(seed: u64) {
    println!(
        "\nEffect of each leveled compaction rule on write amplification, cumulatively:\n\
         all of RocksDB's rules; tables not cut at the next level's boundaries;\n\
         round-robin picking instead of least overlap; levels above the last as small\n\
         as in Stormglass.\n"
    );
    println!("{:26} {:>8} {:>10} {:>8} {:>8}", "setting", "RocksDB", "cut", "turn", "sizes");
    for setting in SETTINGS.iter().filter(|setting| matches!(setting.style, Style::Leveled { .. })) {
        let [all, cut, turn, sizes] = STEPS.map(|theirs| setting.style.play(theirs, seed).written);
        println!("{:26} {all:8.2} {cut:10.2} {turn:8.2} {sizes:8.2}", setting.name);
    }
    println!(
        "\nUniversal compaction merges the newest runs once the next run is barely larger\n\
         than their total, and all runs once the newer ones are twice the size of the\n\
         oldest. Stormglass (tiered) waits until a level is full, and merges each entry\n\
         once per level."
    );
}

/// Asks `storm amplify`, for one compaction at a time, as RocksDB runs them by default.
fn foretold(storm: &Path, setting: &Setting, folder: &Path) -> Result<Bytes, Failure> {
    let config = format!(
        "workload: {{ keys: {KEYS}, key_bytes: 16, value_bytes: {VALUE_BYTES}, overwrites: {OVERWRITES} }}\n\
         engine: {{ memtable: 1MiB, compactions: 1, strategy: {{ {} }} }}\n",
        setting.strategy
    );
    let path = folder.join("config.yaml");
    std::fs::write(&path, config)?;
    let output = Command::new(storm)
        .args(["amplify", "--json"])
        .arg(&path)
        .output()
        .map_err(|error| format!("{}: {error}; build it, or pass its path with --storm", storm.display()))?;
    if !output.status.success() {
        return Err(format!("storm amplify: {}", String::from_utf8_lossy(&output.stderr).trim()).into());
    }
    let facts: Value = serde_json::from_slice(&output.stdout)?;
    let sum = |list: &str, field: &str| {
        let facts = facts[list].as_array().into_iter().flatten();
        facts.map(|fact| fact[field].as_f64().unwrap_or(f64::NAN)).sum::<f64>()
    };
    let user_bytes = facts["user_bytes"].as_f64().unwrap_or(f64::NAN);
    Ok(Bytes { written: sum("ways", "bytes_written") / user_bytes, kept: sum("levels", "bytes") })
}

/// Lets RocksDB take the same writes, and asks it what it wrote.
fn measured(setting: &Setting, folder: &Path, seed: u64) -> Result<Bytes, Failure> {
    let mut options = Options::default();
    options.create_if_missing(true);
    options.enable_statistics();
    options.set_compression_type(DBCompressionType::None);
    options.set_write_buffer_size(MIB as usize);
    options.set_target_file_size_base(MIB);
    setting.style.set(&mut options);
    let database = DB::open(&options, folder)?;
    let mut write_options = WriteOptions::default();
    write_options.disable_wal(true);
    let data = Data::new(KEYS, VALUE_BYTES, Compression::None, seed);
    let (mut random, mut value) = (Random::new(seed), Vec::new());
    for write in 0..KEYS + OVERWRITES {
        let index = if write < KEYS { data.permuted(write) } else { random.below(KEYS) };
        let number = data.loaded(index);
        data.value(number, &mut random, &mut value);
        database.put_opt(key(number), &value, &write_options)?;
        if write % WRITES_A_WAIT == 0 {
            rest(&database)?;
        }
    }
    rest(&database)?;
    let statistics = options.get_statistics().ok_or("RocksDB statistics are not enabled")?;
    let written =
        ticker(&statistics, "rocksdb.flush.write.bytes")? + ticker(&statistics, "rocksdb.compact.write.bytes")?;
    let kept = database.property_int_value("rocksdb.live-sst-files-size")?.unwrap_or(0);
    drop(database);
    std::fs::remove_dir_all(folder)?;
    let user_bytes = (KEYS + OVERWRITES) * data.pair_bytes();
    Ok(Bytes { written: written as f64 / user_bytes as f64, kept: kept as f64 })
}

/// Looks in a row that must find nothing under way.
const IDLE_LOOKS: u32 = 5;

/// Waits until it does nothing in the background. That something is pending tells nothing: universal compaction says so also
/// while there is nothing that it would merge.
fn rest(database: &DB) -> Result<(), Failure> {
    const BUSY: [&str; 3] =
        ["rocksdb.mem-table-flush-pending", "rocksdb.num-running-flushes", "rocksdb.num-running-compactions"];
    let mut idle = 0;
    while idle < IDLE_LOOKS {
        let mut busy = 0;
        for property in BUSY {
            busy += database.property_int_value(property)?.unwrap_or(0);
        }
        idle = if busy == 0 { idle + 1 } else { 0 };
        std::thread::sleep(std::time::Duration::from_micros(100));
    }
    Ok(())
}

/// One count of RocksDB's statistics: by name, for its numbers differ from version to version.
fn ticker(statistics: &str, name: &str) -> Result<u64, Failure> {
    let line = statistics.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(" COUNT : "));
    let count = line.and_then(|count| count.trim().parse().ok());
    count.ok_or_else(|| format!("RocksDB statistics do not include {name}").into())
}
