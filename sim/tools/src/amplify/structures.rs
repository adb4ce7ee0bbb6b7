//! Measures the disk and memory use of the engine's data structures, by running one workload on a simulated machine and inspecting
//! every resulting SSTable.
//!
//! ```text
//!   load, overwrite ─▶ statistics: bytes of WAL, manifest, SSTables
//!   final disk state ─▶ inspect::table ─▶ data │ indexes │ filters │ properties       SSTable breakdown
//!                    ╰▶ reopen, random reads ─▶ statistics: memory
//! ```

use std::collections::BTreeMap;
use std::path::Path;

use engine::inspect::{TableLine, escaped_key, table};
use engine::world::{Disk, Rng, World};
use engine::{Db, Error, Options, Statistics};
use reports::evidence::{StructureFact, StructureFacts};

use super::config::leveled;
use super::real;
use super::workload::Workload;
use crate::world::{DiskSettings, SoloMachine, SoloWorld};

const KEYS: u64 = 100_000;
const MIB: u64 = 1 << 20;

/// Block cache size for the read phase, in bytes: a third of the data.
const CACHE_BYTES: usize = 4 << 20;

/// Disk usage, in bytes.
#[derive(Default)]
struct Files {
    /// Parts of tables, by the names that the engine's dump gives them.
    parts: BTreeMap<&'static str, u64>,
    filters: u64,
    tables: u64,
    manifest: u64,
    log: u64,
    reserve: u64,
}

/// Measures every structure of the engine. The same seed gives the same figures.
pub fn structures(seed: u64) -> Result<StructureFacts, Error> {
    let workload = Workload { rate: 10_000, ..Workload::uniform(KEYS, KEYS) };
    let options = real::options(leveled(4, MIB), MIB as usize);
    let machine = SoloMachine::new(DiskSettings::default(), seed);
    let written = real::run_on(&machine, &workload, &options, seed)?;
    let files = machine.run(seed, files)?;
    let read = machine.run(seed, |world| read(world, options, seed))?;
    Ok(StructureFacts {
        workload: format!(
            "{} keys of 16 bytes with 100-byte values, each written twice; leveled compaction, {} memtables, and \
             a {} block cache for random reads.",
            reports::count(KEYS),
            engine::quantity::format_bytes(MIB),
            engine::quantity::format_bytes(CACHE_BYTES as u64)
        ),
        keys: KEYS,
        structures: told(&files, &written, &read),
    })
}

/// Totals the disk usage of every file.
async fn files(world: SoloWorld) -> Result<Files, Error> {
    let (disk, folder, mut found) = (world.disk(), Path::new(real::DATA), Files::default());
    for entry in disk.list(folder).await? {
        if entry.name.starts_with("manifest-") {
            found.manifest += entry.length_bytes;
        } else if entry.name.starts_with("wal-") {
            found.log += entry.length_bytes;
        } else if entry.name == "RESERVE" {
            found.reserve += entry.length_bytes;
        } else if entry.name.ends_with(".sst") {
            found.tables += entry.length_bytes;
            let count = |line| match line {
                TableLine::Properties(properties) => found.filters += properties.filter_bytes,
                TableLine::Parts { part, bytes, .. } => *found.parts.entry(part).or_default() += bytes,
                _ => {}
            };
            table(disk, &folder.join(&entry.name), false, escaped_key, count).await?;
        }
    }
    Ok(found)
}

/// Reads as many keys as there are, at random.
async fn read(world: SoloWorld, options: Options, seed: u64) -> Result<Statistics, Error> {
    let memtable_bytes = 64 << 10;
    let memory_bytes = memtable_bytes + CACHE_BYTES;
    let options = Options { memtable_bytes, memory_bytes, compaction_jobs: 0, ..options };
    let (db, _) = Db::open(world, Path::new(real::DATA), options).await?;
    let mut rng = Rng::from_seed(seed).fork("reads");
    for _ in 0..KEYS {
        db.get(&real::key(rng.below(KEYS), 16)).await?;
    }
    Ok(db.statistics())
}

fn told(files: &Files, written: &Statistics, read: &Statistics) -> Vec<StructureFact> {
    let part = |name| files.parts.get(name).copied().unwrap_or(0);
    let structure = |name: &str, purpose: &str, disk_bytes, written_bytes, memory_bytes| StructureFact {
        name: name.to_string(),
        purpose: purpose.to_string(),
        disk_bytes,
        written_bytes,
        memory_bytes,
    };
    let indexes = part("partition") + part("top index") - files.filters;
    let data = part("data block");
    let others = files.tables - data - indexes - files.filters;
    let tables = written.flushes.bytes_out + written.compactions.bytes_out;
    let (memtables, cache) = (written.memtable_bytes, read.cache.resident_bytes);
    vec![
        structure("tables", "all flushed and compacted data", files.tables, Some(tables), None),
        structure("tables: data blocks", "sorted keys and values", data, None, None),
        structure("tables: indexes", "locate the block for a key", indexes, None, Some(read.pinned_bytes)),
        structure("tables: filters", "skip tables that cannot contain a key", files.filters, None, None),
        structure("tables: properties", "key ranges, counts and checksums for verification", others, None, None),
        structure("log", "restores the memtables after a crash", files.log, Some(written.wal_bytes_written), None),
        structure("manifest", "lists the live tables", files.manifest, Some(written.manifest_bytes_written), None),
        structure(
            "reserve",
            "space reserved for deletes on a full disk",
            files.reserve,
            Some(written.reserve_bytes_written),
            None,
        ),
        structure("memtables", "the most recent writes, sorted", 0, None, Some(memtables)),
        structure("cache", "recently read blocks, filters and indexes", 0, None, Some(cache)),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_parts_of_tables_make_up_their_files_and_no_structure_is_free() {
        let facts = structures(1).expect("the engine runs");
        let [tables, parts @ ..] = &facts.structures[..5] else {
            unreachable!("tables are listed first, followed by their components")
        };
        assert_eq!(tables.disk_bytes, parts.iter().map(|part| part.disk_bytes).sum::<u64>());
        let cost = |fact: &StructureFact| fact.disk_bytes + fact.memory_bytes.unwrap_or(0);
        assert!(facts.structures.iter().all(|fact| cost(fact) > 0), "{facts:?}");
    }
}
