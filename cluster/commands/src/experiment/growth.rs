//! `experiment growth`: the cost of ten times as many tombstones, versions, tables and keyspaces.
//!
//! ```text
//!   for each kind, in a separate process:   N / 10, then N  ─▶ write, get, scan and open times, resident memory
//!
//!   tombstones   deleted keys that a snapshot still needs      tables      small ones, in one tree
//!   versions     of a single key                               keyspaces   each with a few keys
//! ```

use std::process::{Command, ExitCode};
use std::time::{Duration, Instant};

use clap::{Args, ValueEnum};
use engine::compaction::{Leveled, Strategy};
use engine::world::Rng;
use engine::{Compression, Direction, Durability, Options, all_keys};
use serde_json::Value;

use super::measure::{Resident, forget_pages};
use super::table::{Cell, Column, Table};
use super::{Common, Database, Workplace, data, open};
use crate::error::Failed;

#[derive(Debug, Args)]
#[command(
    after_help = "A database can slow down with age: tombstones slow scans, old versions slow reads, and every table and keyspace must \
    be loaded on open. The experiment creates many of each, and compares the results with those for a tenth as many.\n\n\
    `get` is the mean of a thousand reads, `scan` is one full scan, and `open` is the first open with a cold page \
    cache.\n\n\
    Claim: with ten times as many, nothing takes more than twenty times the time or memory, and a get takes at most five \
    times as long, although the data no longer all fits in memory.\n\n\
    Example:\n  \
    stormglass experiment growth --only tombstones"
)]
pub(crate) struct Growth {
    /// Scale factor: 1 means a million tombstones, 100,000 versions, 1,000 tables and 100 keyspaces.
    #[arg(long, value_name = "N", default_value_t = 1.0, value_parser = scale)]
    scale: f64,
    /// Only this kind.
    #[arg(long, value_enum)]
    only: Option<Kind>,
    /// Measure only this count, without a comparison.
    #[arg(long, value_name = "N", requires = "only")]
    count: Option<u64>,
    #[command(flatten)]
    common: Common,
}

fn scale(text: &str) -> Result<f64, String> {
    let number: f64 = text.parse().map_err(|_| format!("invalid number `{text}`"))?;
    let is_possible = (0.1..=1_000.0).contains(&number);
    is_possible.then_some(number).ok_or_else(|| format!("{text}: it must be at least 0.1, and at most 1000"))
}

/// What accumulates.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Kind {
    Tombstones,
    Versions,
    Tables,
    Keyspaces,
}

impl Kind {
    fn name(self) -> &'static str {
        match self {
            Self::Tombstones => "tombstones",
            Self::Versions => "versions",
            Self::Tables => "tables",
            Self::Keyspaces => "keyspaces",
        }
    }

    fn usual_count(self) -> u64 {
        match self {
            Self::Tombstones => 1_000_000,
            Self::Versions => 100_000,
            Self::Tables => 1_000,
            Self::Keyspaces => 100,
        }
    }
}

const COLUMNS: &[Column] = &[
    ("kind", "", 10),
    ("count", "count", 11),
    ("write_ms", "write/ms", 9),
    ("get_micros", "get/us", 7),
    ("scan_ms", "scan/ms", 9),
    ("open_ms", "open/ms", 8),
    ("resident_bytes", "resident/MiB", 9),
];

/// The table size for the many-tables case.
const TABLE_BYTES: u64 = 16 * 1024;

const VALUE_BYTES: usize = 1_000;

/// The number of gets averaged.
const GETS: u64 = 1_000;

/// Floors below which times and memory are too small to compare, in milliseconds, microseconds or bytes.
const FLOORS: [(&str, f64, f64); 5] = [
    ("write_ms", 50.0, 20.0),
    ("get_micros", 10.0, 5.0),
    ("scan_ms", 20.0, 20.0),
    ("open_ms", 20.0, 20.0),
    ("resident_bytes", 64e6, 20.0),
];

pub(super) fn run(arguments: &Growth, json: bool) -> Result<ExitCode, Failed> {
    if let (Some(kind), Some(count)) = (arguments.only, arguments.count) {
        let table = Table::new("The cost of state that accumulates over time.", COLUMNS, json);
        table.row(&measure(arguments, kind, count)?);
        return Ok(ExitCode::SUCCESS);
    }
    let table = Table::new("How costs grow with ten times as much accumulated state.", COLUMNS, json);
    let mut worst = (0.0, String::new());
    for kind in Kind::value_variants().iter().copied().filter(|kind| arguments.only.is_none_or(|only| only == *kind)) {
        let count = (kind.usual_count() as f64 * arguments.scale) as u64;
        let rows = [count / 10, count].map(|count| in_a_process(arguments, kind, count));
        let [one, ten] = rows;
        let one = one?;
        let ten = ten?;
        [&one, &ten].into_iter().for_each(|row| table.row(&cells(row)));
        for (name, floor, most) in FLOORS {
            let value = |row: &Value| row[name].as_f64().unwrap_or(f64::MAX).max(floor);
            let growth = value(&ten) / value(&one);
            if growth / most > worst.0 {
                worst =
                    (growth / most, format!("{name} of {} {growth:.1} times, where {most} are allowed", kind.name()));
            }
        }
    }
    let text = format!("With ten times as much no cost exceeded its limit; the closest was {}.", worst.1);
    let failed = format!("With ten times as much, {}.", worst.1);
    let holds = worst.0 <= 1.0;
    Ok(table.conclude(holds, if holds { &text } else { &failed }))
}

/// Runs one measurement in a fresh process and returns its row.
fn in_a_process(arguments: &Growth, kind: Kind, count: u64) -> Result<Value, Failed> {
    let failed = |error: std::io::Error| Failed::environment(format!("cannot start the measuring process: {error}"));
    let mut process = Command::new(std::env::current_exe().map_err(failed)?);
    process.args(["experiment", "growth", "--json", "--only", kind.name(), "--count", &count.to_string()]);
    process.args(["--seed", &arguments.common.seed.to_string()]);
    if let Some(folder) = &arguments.common.dir {
        process.arg("--dir").arg(folder.join(format!("{}-{count}", kind.name())));
    }
    let output = process.output().map_err(failed)?;
    let row: Option<Value> = serde_json::from_slice(&output.stdout).ok();
    row.filter(|row| row["line"] == "row").ok_or_else(|| {
        let said = [output.stdout, output.stderr].concat();
        Failed::environment(format!("{count} {}: {}", kind.name(), String::from_utf8_lossy(&said).trim()))
    })
}

fn cells(row: &Value) -> Vec<Cell> {
    let number = |name: &str| row[name].as_f64().unwrap_or_default();
    vec![
        Cell::text(row["kind"].as_str().unwrap_or_default()),
        Cell::count(number("count") as u64),
        Cell::number(number("write_ms"), 0),
        Cell::number(number("get_micros"), 1),
        Cell::number(number("scan_ms"), 1),
        Cell::number(number("open_ms"), 1),
        Cell::mib(number("resident_bytes") as u64),
    ]
}

fn options(kind: Kind) -> Options {
    let leveled = match kind {
        Kind::Tables => Leveled { base_bytes: 64 * TABLE_BYTES, table_bytes: TABLE_BYTES, ..Leveled::default() },
        _ => Leveled::default(),
    };
    Options {
        durability: Durability::None,
        memtable_bytes: 8 << 20,
        memory_bytes: 64 << 20,
        compression: Compression::None,
        strategy: Strategy::Leveled(leveled),
        ..Options::default()
    }
}

fn measure(arguments: &Growth, kind: Kind, count: u64) -> Result<Vec<Cell>, Failed> {
    let workplace = Workplace::new(&arguments.common)?;
    let directory = workplace.data("data");
    let mut random = Rng::from_seed(arguments.common.seed).fork(kind.name());
    let database = open(&directory, options(kind))?;
    let begun = Instant::now();
    let written = write(&database, kind, count, &mut random)?;
    let write = begun.elapsed();
    database.flush()?;
    database.close()?;
    drop((written, database));
    forget_pages(&directory)?;
    let begun = Instant::now();
    let database = open(&directory, options(kind))?;
    let opened = begun.elapsed();
    let begun = Instant::now();
    let scan = {
        let snapshot = database.snapshot();
        let mut rows = 0_u64;
        for row in database.iterate(all_keys(), Direction::Forward, &snapshot)? {
            row?;
            rows += 1;
        }
        let expected = match kind {
            Kind::Tombstones | Kind::Versions => 1,
            Kind::Tables => rows_of_tables(count),
            Kind::Keyspaces => 0,
        };
        if rows != expected {
            return Err(Failed::check(format!("found {rows} rows, expected {expected}")));
        }
        begun.elapsed()
    };
    // Runs after the scan has warmed the page cache, so that it measures the tree and not the disk.
    let get = read(&database, kind, count, &mut random)?;
    let resident = Resident::now()?.most;
    database.close()?;
    let millis = |time: Duration| time.as_secs_f64() * 1e3;
    Ok(vec![
        Cell::text(kind.name()),
        Cell::count(count),
        Cell::number(millis(write), 0),
        Cell::number(get.as_secs_f64() * 1e6 / GETS as f64, 1),
        Cell::number(millis(scan), 1),
        Cell::number(millis(opened), 1),
        Cell::mib(resident),
    ])
}

fn rows_of_tables(tables: u64) -> u64 {
    tables * TABLE_BYTES / VALUE_BYTES as u64
}

/// Creates `count` items of a kind. The returned snapshot keeps compaction from dropping them before the database is closed.
fn write(database: &Database, kind: Kind, count: u64, random: &mut Rng) -> Result<Option<engine::Snapshot>, Failed> {
    match kind {
        Kind::Tombstones => {
            // One live key follows all the deleted ones.
            data::write(database, (0..=count).map(data::ordered_key), 16, random, |_| {})?;
            let snapshot = database.snapshot();
            for from in (0..count).step_by(64) {
                let keys = (from..(from + 64).min(count)).map(data::ordered_key);
                database.write(keys.fold(database.batch(), |batch, key| batch.delete(key)))?;
            }
            Ok(Some(snapshot))
        }
        Kind::Versions => {
            let snapshot = database.snapshot();
            data::write(database, (0..count).map(|_| data::ordered_key(0)), 16, random, |_| {})?;
            Ok(Some(snapshot))
        }
        Kind::Tables => {
            data::write(database, (0..rows_of_tables(count)).map(data::ordered_key), VALUE_BYTES, random, |_| {})?;
            database.compact()?;
            let tables: u64 = database.statistics().levels.iter().map(|level| level.tables).sum();
            if tables < count / 2 {
                return Err(Failed::check(format!("created only {tables} tables, expected {count}")));
            }
            Ok(None)
        }
        Kind::Keyspaces => {
            for number in 0..count {
                let keyspace = database.keyspace(&format!("k{number}"))?;
                data::write(&keyspace, (0..100).map(data::ordered_key), 100, random, |_| {})?;
            }
            Ok(None)
        }
    }
}

fn read(database: &Database, kind: Kind, count: u64, random: &mut Rng) -> Result<Duration, Failed> {
    let begun = Instant::now();
    for _ in 0..GETS {
        let found = match kind {
            Kind::Tombstones => database.get(&data::ordered_key(count))?,
            Kind::Versions => database.get(&data::ordered_key(0))?,
            Kind::Tables => database.get(&data::ordered_key(random.below(rows_of_tables(count))))?,
            Kind::Keyspaces => {
                let keyspace = database.keyspace(&format!("k{}", random.below(count)))?;
                keyspace.get(&data::ordered_key(random.below(100)))?
            }
        };
        if found.is_none() {
            return Err(Failed::check("a key is missing"));
        }
    }
    Ok(begun.elapsed())
}
