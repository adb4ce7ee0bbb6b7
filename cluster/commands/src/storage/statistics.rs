//! `stormglass explain` and `stormglass statistics`.
//! Both open a directory read-only, so they are safe while its node is running.

use std::path::Path;
use std::process::ExitCode;

use engine::Db;
use engine::quantity::format_bytes;
use engine::world::World;
use engine::world::real::RealWorld;
use serde_json::json;
use stormglass_node::embedded::key_in_partition;
use stormglass_server::render::readable;

use super::arguments::{ExplainKey, Statistics};
use crate::arguments::engine::EngineArguments;
use crate::error::{Failed, checked};
use crate::output::{print, ratio};
use crate::values::checked_key;

/// Opens an embedded database's or a node's directory read-only, even if another process has it open.
async fn look(data: &Path, engine: &EngineArguments) -> Result<Db, Failed> {
    let (db, _) = Db::open_read_only(RealWorld::new(), data, engine.options(false)).await?;
    Ok(db)
}

pub(crate) async fn explain(explain: &ExplainKey, json: bool) -> Result<ExitCode, Failed> {
    let key = checked_key(&explain.key, explain.key_base64)?;
    let db = look(&explain.data, &explain.engine).await?;
    let explained = db.explain(&key_in_partition(explain.partition, &key)).await?;
    db.close().await?;
    print(&if json {
        serde_json::to_string(&explained).expect("an explanation is serializable")
    } else {
        explained.to_string()
    });
    Ok(if explained.found { ExitCode::SUCCESS } else { ExitCode::from(1) })
}

pub(crate) async fn statistics(wanted: &Statistics, json: bool) -> Result<ExitCode, Failed> {
    let world = RealWorld::new();
    let db = look(&wanted.data, &wanted.engine).await?;
    let counted = if wanted.count { Some(read_everything(&db).await?) } else { None };
    let statistics = db.statistics();
    db.close().await?;
    let strategy = wanted.engine.options(false).strategy;
    let tree = match engine::inspect::tree(world.disk(), &wanted.data, &strategy, wanted.count, readable).await {
        Ok(tree) => Some(tree),
        // A directory in the first format has only a WAL.
        Err(engine::Error::NotThis { .. }) => None,
        Err(error) => return Err(checked(error)),
    };
    let living = tree.as_ref().and_then(|tree| tree.living);
    let (log_segments, log_bytes) = tree.as_ref().map_or((0, 0), |tree| (tree.log_segments, tree.log_bytes));
    let space = living.and_then(|living| ratio(statistics.table_bytes(), living.bytes));
    if json {
        print(
            &json!({
                "statistics": statistics, "tree": tree, "space_amplification": space, "rows": counted,
            })
            .to_string(),
        );
        return Ok(ExitCode::SUCCESS);
    }
    print(&format!(
        "sequence {}; in memory: {} keys, {} versions, {}",
        statistics.sequence,
        statistics.memtable_keys,
        statistics.memtable_entries,
        format_bytes(statistics.memtable_bytes)
    ));
    print(&format!("log: {log_segments} segments, {}", format_bytes(log_bytes)));
    print(&format!("{:>5}{:>6}{:>8}{:>12}{:>12}{:>12}", "level", "runs", "tables", "size", "entries", "tombstones"));
    for level in &statistics.levels {
        let engine::LevelStatistics { level, runs, tables, bytes, entries, tombstones } = *level;
        print(&format!("{level:>5}{runs:>6}{tables:>8}{:>12}{entries:>12}{tombstones:>12}", format_bytes(bytes)));
    }
    print(&format!(
        "tables: {}; their indexes in memory: {}",
        format_bytes(statistics.table_bytes()),
        format_bytes(statistics.pinned_bytes)
    ));
    if let Some(rows) = counted {
        show_reading(&statistics, rows);
    }
    if let (Some(living), Some(space)) = (living, space) {
        let keys = living.keys;
        let bytes = format_bytes(living.bytes);
        print(&format!("live data in tables: {keys} keys, {bytes}; space amplification {space}"));
    }
    Ok(ExitCode::SUCCESS)
}

/// Scans all keys, then reads an evenly spaced sample of fewer than 20,000 with point reads. Returns the key count.
async fn read_everything(db: &Db) -> Result<u64, Failed> {
    const SAMPLED: u64 = 10_000;
    let mut rows = 0;
    let mut sample = Vec::new();
    let mut every = 1;
    let mut iteration = db.iterate(engine::all_keys(), engine::Direction::Forward, &db.snapshot())?;
    while let Some((key, _)) = iteration.next().await? {
        if rows % every == 0 {
            sample.push(key);
            if sample.len() as u64 == 2 * SAMPLED {
                every *= 2;
                let mut number = 0;
                sample.retain(|_| {
                    number += 1;
                    number % 2 == 1
                });
            }
        }
        rows += 1;
    }
    drop(iteration);
    for key in sample {
        db.get(&key).await?;
    }
    Ok(rows)
}

fn show_reading(statistics: &engine::Statistics, rows: u64) {
    let reads = &statistics.reads;
    let cache = &statistics.cache;
    print(&format!("scanned {rows} keys, then read {} of them with point reads", statistics.gets));
    print(&format!(
        "blocks: {} accessed, {} from the cache; {} read in {} calls",
        reads.blocks,
        reads.blocks_cached,
        format_bytes(reads.bytes_read),
        reads.disk_reads
    ));
    let asked = reads.filters_asked;
    let no = reads.filters_negative;
    let wrong = reads.filters_false_positive;
    print(&format!("filters: {asked} lookups, {no} negative, {wrong} false positives"));
    print(&format!("cache: {} of {}", format_bytes(cache.resident_bytes), format_bytes(cache.capacity_bytes)));
}
