//! Runs a workload on the real engine, on a simulated machine without disk latency. Used to validate the model and to measure
//! entry sizes.
//!
//! ```text
//!   write ─▶ pause until all flushes and compactions finish ─▶ write ─▶ ...  ─▶ statistics
//! ```

use std::path::Path;
use std::time::Duration;

use engine::compaction::Strategy;
use engine::world::{Clock, Rng, WallTime, World};
use engine::{Batch, Compression, Db, Durability, Error, Options, Statistics};

use super::merge::Sizes;
use super::popularity::Distribution;
use super::workload::{Load, Workload};
use crate::scenario::KeyDistribution;
use crate::workload::keys::KeyChooser;
use crate::world::{DiskSettings, SoloMachine, SoloWorld};

/// Writes between two pauses.
const WRITES_A_PAUSE: u64 = 16;

/// Measured entry sizes in SSTables and memtables.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Measures {
    /// Entry sizes in an SSTable.
    pub sizes: Sizes,
    /// Writes that fill a memtable when all keys are distinct.
    pub keys_a_memtable: f64,
    /// Writes that fill a memtable when they repeat a few keys.
    pub versions_a_memtable: f64,
    /// Deletes that fill a memtable when all keys are distinct.
    pub tombstones_a_memtable: f64,
}

impl Measures {
    /// Scales the measurements to memtables `times` as large.
    pub(super) fn of_memtables(&self, times: f64) -> Self {
        Self {
            keys_a_memtable: self.keys_a_memtable * times,
            versions_a_memtable: self.versions_a_memtable * times,
            tombstones_a_memtable: self.tombstones_a_memtable * times,
            ..*self
        }
    }
}

/// Engine options for a strategy, without compression or per-write syncs.
pub fn options(strategy: Strategy, memtable_bytes: usize) -> Options {
    Options {
        durability: Durability::None,
        memory_bytes: (memtable_bytes * 4).max(8 << 20),
        memtable_bytes,
        compression: Compression::None,
        strategy,
        compaction_jobs: 1,
        ..Options::default()
    }
}

/// Encodes a key number, padded to `key_bytes`. Keys sort in numeric order.
pub(super) fn key(number: u64, key_bytes: usize) -> Vec<u8> {
    let mut key = number.to_be_bytes().to_vec();
    key.resize(key_bytes.max(8), b'k');
    key
}

/// Runs a workload on the engine and returns its statistics.
pub fn run(workload: &Workload, options: &Options, seed: u64) -> Result<Statistics, Error> {
    run_on(&SoloMachine::new(DiskSettings::default(), seed), workload, options, seed)
}

/// Where the engine keeps its data.
pub(super) const DATA: &str = "data";

/// Like `run`, on a machine whose disk the caller can inspect afterwards.
pub(super) fn run_on(
    machine: &SoloMachine,
    workload: &Workload,
    options: &Options,
    seed: u64,
) -> Result<Statistics, Error> {
    machine.run(seed, |world| async move {
        let mut writer = Writer::open(world, workload, options, seed).await?;
        writer.load().await?;
        writer.overwrite().await?;
        writer.pause().await;
        Ok(writer.db.statistics())
    })
}

struct Writer {
    world: SoloWorld,
    db: Db,
    written: u64,
    rng: Rng,
    workload: Workload,
}

impl Writer {
    async fn open(world: SoloWorld, workload: &Workload, options: &Options, seed: u64) -> Result<Self, Error> {
        let (db, _) = Db::open(world.clone(), Path::new(DATA), options.clone()).await?;
        Ok(Self { world, db, written: 0, rng: Rng::from_seed(seed).fork("amplify"), workload: workload.clone() })
    }

    async fn load(&mut self) -> Result<(), Error> {
        let mut order: Vec<u64> = (0..self.workload.keys).collect();
        if self.workload.load == Load::Random {
            self.rng.shuffle(&mut order);
        }
        for number in order {
            self.write(number, false).await?;
        }
        Ok(())
    }

    async fn overwrite(&mut self) -> Result<(), Error> {
        let keys = u32::try_from(self.workload.keys).expect("the real engine is measured with few keys");
        let distribution = match self.workload.distribution {
            Distribution::Uniform => KeyDistribution::Uniform,
            Distribution::Zipf { exponent } => {
                KeyDistribution::Zipf { exponent_thousandths: libm::round(exponent * 1_000.0) as u32 }
            }
        };
        let chooser = KeyChooser::new(keys, distribution);
        // Scatter the popular keys, as hashing would.
        let mut places: Vec<u64> = (0..self.workload.keys).collect();
        self.rng.shuffle(&mut places);
        for _ in 0..self.workload.overwrites {
            let number = places[chooser.choose(&mut self.rng) as usize];
            let deletes = self.rng.chance((self.workload.habits.deletes * 1_000.0) as u64, 1_000);
            self.write(number, deletes).await?;
        }
        Ok(())
    }

    async fn write(&mut self, number: u64, deletes: bool) -> Result<(), Error> {
        let key = key(number, self.workload.key_bytes);
        let value = vec![0; self.workload.value_bytes];
        let batch = match self.workload.lives_micros {
            _ if deletes => Batch::new().delete(&key),
            None => Batch::new().put(&key, &value),
            Some(lives) => {
                let until = WallTime { micros: self.world.clock().wall().micros + lives };
                Batch::new().put_until(&key, &value, until)
            }
        };
        self.db.write(batch).await?;
        self.written += 1;
        if self.written.is_multiple_of(WRITES_A_PAUSE) {
            self.pause().await;
        }
        Ok(())
    }

    /// Virtual time advances only when all tasks are idle, so all background work finishes during the pause.
    async fn pause(&self) {
        let clock = self.world.clock();
        let pause = Duration::from_micros(WRITES_A_PAUSE * 1_000_000 / self.workload.rate);
        clock.sleep_until(clock.now() + pause).await;
    }
}

/// Keys of the smaller of two tables that are measured.
const MEASURED_KEYS: u64 = 2_000;

/// Number of memtables filled to measure their capacity.
const MEASURED_MEMTABLES: u64 = 4;

/// The capacity of larger memtables is extrapolated linearly.
const MEASURED_MEMTABLE_BYTES_MAX: usize = 2 << 20;

/// Measures a workload's entry sizes, which do not depend on the strategy.
pub fn measure(workload: &Workload, options: &Options) -> Result<Measures, Error> {
    let memtable_bytes = options.memtable_bytes.min(MEASURED_MEMTABLE_BYTES_MAX);
    let larger = options.memtable_bytes as f64 / memtable_bytes as f64;
    let of_memtables = Options { compaction_jobs: 0, memtable_bytes, memory_bytes: 32 << 20, ..options.clone() };
    let of_tables = Options { memory_bytes: 1 << 30, memtable_bytes: 1 << 29, ..of_memtables.clone() };
    let writes = |keys, deletes| Ok::<f64, Error>(writes_a_memtable(workload, &of_memtables, keys, deletes)? * larger);
    let mut sizes = sizes(workload, &of_tables)?;
    if let Load::Found(found) = &workload.load {
        // Use the entry size of the existing database, which reflects any compression.
        sizes.value_bytes = found.entry_bytes;
    }
    Ok(Measures {
        sizes,
        keys_a_memtable: writes(u64::MAX, false)?,
        versions_a_memtable: writes(8, false)?,
        tombstones_a_memtable: writes(u64::MAX, true)?,
    })
}

/// The number of writes that fill a memtable when they are spread over `keys` keys.
fn writes_a_memtable(workload: &Workload, options: &Options, keys: u64, deletes: bool) -> Result<f64, Error> {
    SoloMachine::new(DiskSettings::default(), 1).run(1, |world| async move {
        let mut writer = Writer::open(world, workload, options, 1).await?;
        let mut number = 0_u64;
        while writer.db.statistics().flushes.jobs < MEASURED_MEMTABLES {
            // Scramble the keys to avoid any effect of insertion order.
            writer.write(number.wrapping_mul(0x9e37_79b9_7f4a_7c15) % keys, deletes).await?;
            number += 1;
        }
        Ok(number as f64 / MEASURED_MEMTABLES as f64)
    })
}

/// Measures entry sizes from the difference between a large and a small SSTable.
fn sizes(workload: &Workload, options: &Options) -> Result<Sizes, Error> {
    SoloMachine::new(DiskSettings::default(), 1).run(1, |world| async move {
        let mut writer = Writer::open(world, workload, options, 1).await?;
        let mut flushed = 0;
        let mut table_bytes = async |keys: u64, deletes: bool| {
            for number in 0..keys {
                writer.write(number, deletes).await?;
            }
            writer.db.flush().await?;
            let before = std::mem::replace(&mut flushed, writer.db.statistics().flushes.bytes_out);
            Ok::<f64, Error>((flushed - before) as f64)
        };
        let (few, many) = (MEASURED_KEYS, 5 * MEASURED_KEYS);
        let more = (many - few) as f64;
        let (small, large) = (table_bytes(few, false).await?, table_bytes(many, false).await?);
        let (small_of_tombstones, large_of_tombstones) =
            (table_bytes(few, true).await?, table_bytes(many, true).await?);
        let value_bytes = (large - small) / more;
        Ok(Sizes {
            value_bytes,
            tombstone_bytes: (large_of_tombstones - small_of_tombstones) / more,
            table_bytes: (small - value_bytes * few as f64).max(0.0),
        })
    })
}
