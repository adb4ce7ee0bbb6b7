//! What a strategy costs once the data has stopped growing: the I/O of each write, and the tree that an average read meets.
//!
//! ```text
//!   load ─▶ first third of the overwrites: warm-up ─▶ the rest: traffic is summed, and the tree is sampled after each flush
//! ```

use std::path::Path;

use engine::compaction::{Strategy, Tiered};
use engine::world::Rng;
use engine::{Batch, Compression, Db, Error, Options};

use super::contents::Contents;
use super::facts::{live_bytes, reads_of_levels};
use super::real::{self, Measures};
use super::simulate::{Held, Loading, held};
use super::tree::Tree;
use super::workload::Workload;
use crate::world::{DiskSettings, SoloMachine};

/// Larger values are extrapolated from this size, because measuring writes 12,000 of them.
const MEASURED_VALUE_BYTES_MAX: usize = 4_096;

/// The data from which the compression ratio is measured.
const COMPRESSED_BYTES: usize = 2 << 20;

const YEAR_MICROS: u64 = 365 * 86_400 * 1_000_000;

/// The costs of a steady state.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
#[non_exhaustive]
pub struct Sustained {
    /// Bytes that flushes and compactions write, for each write.
    pub written_bytes: f64,
    /// Bytes that compactions read, for each write.
    pub read_bytes: f64,
    /// The live data, in bytes of tables.
    pub live_bytes: u64,
    /// The largest size of all tables between compactions.
    pub peak_bytes: u64,
    /// The same within a year of writes. A tiered tree keeps gaining runs for longer than can be simulated.
    pub year_peak_bytes: u64,
    /// The mean number of entries in all tables.
    pub entries: f64,
    /// The mean number of sorted runs.
    pub runs: f64,
    /// The mean number of data blocks that a read of a present key needs.
    pub hit_blocks: f64,
}

/// Measures entry sizes with a node's compression, for values of which the share `compressible` is one repeated byte. Also returns
/// the compressed size of a table over its plain size.
pub fn measure_compressed(workload: &Workload, options: &Options, compressible: f64) -> Result<(Measures, f64), Error> {
    let value_bytes = workload.value_bytes.min(MEASURED_VALUE_BYTES_MAX);
    let more_bytes = (workload.value_bytes - value_bytes) as f64;
    let plain = real::options(options.strategy.clone(), options.memtable_bytes);
    // Values that expire during the measurement would distort it.
    let mut measures = real::measure(&Workload { value_bytes, lives_micros: None, ..workload.clone() }, &plain)?;
    let memtable_bytes = options.memtable_bytes as f64;
    for writes in [&mut measures.keys_a_memtable, &mut measures.versions_a_memtable] {
        *writes = (memtable_bytes / (memtable_bytes / *writes + more_bytes)).max(1.0);
    }
    let ratio = table_bytes(workload, options.compression, compressible)?
        / table_bytes(workload, Compression::None, compressible)?;
    measures.sizes.value_bytes = (measures.sizes.value_bytes + more_bytes) * ratio;
    Ok((measures, ratio))
}

fn table_bytes(workload: &Workload, compression: Compression, compressible: f64) -> Result<f64, Error> {
    SoloMachine::new(DiskSettings::default(), 1).run(1, |world| async move {
        let options = Options { compression, ..real::options(Default::default(), 64 << 20) };
        let (db, _) = Db::open(world, Path::new(real::DATA), options).await?;
        let mut rng = Rng::from_seed(1);
        let random_bytes = (workload.value_bytes as f64 * (1.0 - compressible)) as usize;
        for number in 0..(COMPRESSED_BYTES / (workload.key_bytes + workload.value_bytes)).clamp(1, 4_000) {
            let mut value: Vec<u8> =
                std::iter::repeat_with(|| rng.next_u64().to_le_bytes()).flatten().take(random_bytes).collect();
            value.resize(workload.value_bytes, 0);
            db.write(Batch::new().put(real::key(number as u64, workload.key_bytes), value)).await?;
        }
        db.flush().await?;
        Ok(db.statistics().flushes.bytes_out as f64)
    })
}

/// Simulates a workload whose overwrites fill at least three memtables. `None` if `may_continue` stopped it, or they fill fewer.
pub fn sustained(
    workload: &Workload,
    options: &Options,
    measures: &Measures,
    may_continue: &dyn Fn() -> bool,
) -> Option<Sustained> {
    let mut loading = Loading::new(workload, measures);
    let mut tree = loading.tree(options);
    let warm_up_writes = workload.keys + workload.overwrites / 3;
    let mut sum = Sustained { live_bytes: live_bytes(workload, measures), ..Sustained::default() };
    let mut writes = 0;
    let mut measured_writes = 0;
    let mut samples = 0.0;
    while let Some(memtable) = loading.next_memtable(&tree) {
        if !may_continue() {
            return None;
        }
        let is_measured = writes >= warm_up_writes;
        writes += memtable.writes;
        tree.now_micros += memtable.writes * 1_000_000 / workload.rate;
        tree.flush(memtable);
        tree.settle(options.compaction_jobs);
        if is_measured {
            measured_writes += memtable.writes;
            samples += 1.0;
            add_sample(&mut sum, &tree);
        } else {
            tree.traffic.clear();
        }
    }
    sum.year_peak_bytes = sum.peak_bytes;
    if let Strategy::Tiered(tiered) = &options.strategy {
        let newer_bytes = newer_runs_bytes(&tree, workload, tiered, measured_writes as f64 / samples);
        sum.year_peak_bytes = sum.peak_bytes.max(sum.live_bytes.saturating_add(newer_bytes));
    }
    let traffic = || tree.traffic.values();
    (measured_writes > 0).then(|| Sustained {
        written_bytes: traffic().map(|way| way.bytes_written as f64).sum::<f64>() / measured_writes as f64,
        read_bytes: traffic().map(|way| way.bytes_read as f64).sum::<f64>() / measured_writes as f64,
        entries: sum.entries / samples,
        runs: sum.runs / samples,
        hit_blocks: sum.hit_blocks / samples,
        ..sum
    })
}

/// All runs but the oldest, when a tiered tree is fullest. Each level then lacks one run for a merge, and a run of level `n` has the
/// writes of `runs^n` memtables.
fn newer_runs_bytes(tree: &Tree, workload: &Workload, tiered: &Tiered, memtable_writes: f64) -> u64 {
    let kept_micros = workload.lives_micros.unwrap_or(YEAR_MICROS).min(YEAR_MICROS);
    let mut writes_left = workload.rate as f64 * kept_micros as f64 / 1e6;
    let mut bytes = 0.0;
    for run in 0..tiered.levels * (tiered.runs - 1) - 1 {
        let level = run / (tiered.runs - 1);
        let writes = memtable_writes * libm::pow(tiered.runs as f64, level as f64);
        if writes > writes_left {
            break;
        }
        writes_left -= writes;
        bytes += workload.keys as f64 * tree.keys.bytes_a_key(&Contents::written(writes));
    }
    bytes as u64
}

fn add_sample(sum: &mut Sustained, tree: &Tree) {
    let levels: Vec<Held> = (0..tree.shape.depth()).map(|level| held(tree, level)).collect();
    let reads = reads_of_levels(&levels, sum.live_bytes);
    sum.peak_bytes = sum.peak_bytes.max(tree.shape.bytes_total());
    sum.entries += levels.iter().map(|level| level.entries as f64).sum::<f64>();
    sum.runs += reads.seek_blocks;
    sum.hit_blocks += reads.hit_blocks;
}
