//! Commands that work on a directory without a server: `get`, `put` and `delete` on an embedded database, and `explain`, `statistics`,
//! `flush` and `compact` on a node's directory too. Each closes the engine cleanly, so the next needs no recovery.

use std::path::Path;
use std::process::ExitCode;

use bytes::Bytes;
use engine::world::real::RealWorld;
use engine::world::{Clock, WallTime, World};
use engine::{Db, Options};
use serde_json::{Value, json};
use stormglass_node::embedded::{Embedded, key_in_partition};

use crate::arguments::{Delete, Get, Put};
use crate::client_commands::{print_read, value_to_put};
use crate::engine_arguments::EngineArguments;
use crate::operator_arguments::{ExplainKey, Maintain, Statistics};
use crate::output::{Failed, checked, print, ratio, readable, size};
use crate::values::{object_of_key, typed_key, write_value};

async fn open(data: &Path, engine: &EngineArguments, create: bool) -> Result<Embedded<RealWorld>, Failed> {
    Ok(Embedded::open(RealWorld::new(), data, engine.options(create)).await?)
}

pub(crate) async fn get(data: &Path, get: &Get, json: bool) -> Result<ExitCode, Failed> {
    let key = checked_key(&get.key, get.target.key_base64)?;
    let database = open(data, &get.target.engine, false).await?;
    let value = database.get(&key).await?;
    database.close().await?;
    if json {
        return Ok(print_read(object_of_key(&key), value.as_deref()));
    }
    let value = value.ok_or_else(|| Failed::check(format!("{} has no value", get.key)))?;
    write_value(&value)?;
    Ok(ExitCode::SUCCESS)
}

pub(crate) async fn put(data: &Path, put: &Put, json: bool) -> Result<ExitCode, Failed> {
    let key = checked_key(&put.key, put.target.key_base64)?;
    let value = value_to_put(put)?;
    stormglass_node::limits::check_value(&value).map_err(|error| Failed::usage(error.to_string()))?;
    let database = open(data, &put.target.engine, true).await?;
    match put.ttl {
        None => database.put(&key, value).await?,
        Some(ttl) => {
            let now = RealWorld::new().clock().wall().micros;
            let micros = now.saturating_add(u64::try_from(ttl.as_micros()).unwrap_or(u64::MAX));
            database.put_until(&key, value, WallTime { micros }).await?;
        }
    }
    database.close().await?;
    written(&key, json)
}

pub(crate) async fn delete(data: &Path, delete: &Delete, json: bool) -> Result<ExitCode, Failed> {
    let key = checked_key(&delete.key, delete.target.key_base64)?;
    let database = open(data, &delete.target.engine, false).await?;
    database.delete(&key).await?;
    database.close().await?;
    written(&key, json)
}

/// Parses and validates a key argument.
fn checked_key(text: &str, is_base64: bool) -> Result<Bytes, Failed> {
    let key = typed_key(text, is_base64)?;
    stormglass_node::limits::check_key(&key).map_err(|error| Failed::usage(error.to_string()))?;
    Ok(key)
}

fn written(key: &[u8], json: bool) -> Result<ExitCode, Failed> {
    print(&if json { Value::Object(object_of_key(key)).to_string() } else { "ok".to_string() });
    Ok(ExitCode::SUCCESS)
}

/// Opens an embedded database's or a node's directory read-only, even if another process has it open.
async fn look(data: &Path, engine: &EngineArguments) -> Result<Db<RealWorld>, Failed> {
    let (db, _) = Db::open_read_only(RealWorld::new(), data, engine.options(false)).await?;
    Ok(db)
}

pub(crate) async fn explain(explain: &ExplainKey, json: bool) -> Result<ExitCode, Failed> {
    let key = checked_key(&explain.key, explain.key_base64)?;
    let db = look(&explain.data, &explain.engine).await?;
    let explained = db.explain(&key_in_partition(explain.partition, &key)).await?;
    db.close().await?;
    print(&if json {
        serde_json::to_string(&explained).expect("an explanation is plain values")
    } else {
        explained.to_string()
    });
    Ok(if explained.found { ExitCode::SUCCESS } else { ExitCode::from(1) })
}

pub(crate) async fn flush(flush: &Maintain, json: bool) -> Result<ExitCode, Failed> {
    // Flush only; do not compact.
    let options = Options { compaction_jobs: 0, ..flush.engine.options(false) };
    let (db, _) = Db::open(RealWorld::new(), &flush.data, options).await?;
    db.flush().await?;
    tidied(&db, json).await
}

pub(crate) async fn compact(compact: &Maintain, json: bool) -> Result<ExitCode, Failed> {
    let (db, _) = Db::open(RealWorld::new(), &compact.data, compact.engine.options(false)).await?;
    db.compact().await?;
    tidied(&db, json).await
}

/// Closes the database and prints what was flushed and compacted.
async fn tidied(db: &Db<RealWorld>, json: bool) -> Result<ExitCode, Failed> {
    db.close().await?;
    let statistics = db.statistics();
    let (flushed, merged) = (statistics.flushes, statistics.compactions);
    let tables: u64 = statistics.levels.iter().map(|level| level.tables).sum();
    print(&if json {
        json!({ "flushes": flushed, "compactions": merged, "tables": tables, "table_bytes": statistics.table_bytes() })
            .to_string()
    } else {
        format!(
            "{} flushed; {} merged into {}, {} entries dropped; {tables} tables, {}",
            size(flushed.bytes_out),
            size(merged.bytes_in),
            size(merged.bytes_out),
            flushed.entries_dropped + merged.entries_dropped,
            size(statistics.table_bytes())
        )
    });
    Ok(ExitCode::SUCCESS)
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
        size(statistics.memtable_bytes)
    ));
    print(&format!("log: {log_segments} segments, {}", size(log_bytes)));
    print(&format!("{:>5}{:>6}{:>8}{:>12}{:>12}{:>12}", "level", "runs", "tables", "size", "entries", "tombstones"));
    for level in &statistics.levels {
        let engine::LevelStatistics { level, runs, tables, bytes, entries, tombstones } = *level;
        print(&format!("{level:>5}{runs:>6}{tables:>8}{:>12}{entries:>12}{tombstones:>12}", size(bytes)));
    }
    print(&format!(
        "tables: {}; their indexes in memory: {}",
        size(statistics.table_bytes()),
        size(statistics.pinned_bytes)
    ));
    if let Some(rows) = counted {
        show_reading(&statistics, rows);
    }
    if let (Some(living), Some(space)) = (living, space) {
        let (keys, bytes) = (living.keys, size(living.bytes));
        print(&format!("alive in tables: {keys} keys, {bytes}; {space} bytes in tables a live byte"));
    }
    Ok(ExitCode::SUCCESS)
}

/// Scans all keys, then reads an evenly spaced sample of fewer than 20,000 with point reads. Returns the key count.
async fn read_everything(db: &Db<RealWorld>) -> Result<u64, Failed> {
    const SAMPLED: u64 = 10_000;
    let (mut rows, mut sample) = (0, Vec::new());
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
    let (reads, cache) = (&statistics.reads, &statistics.cache);
    print(&format!("read in order: {rows} keys; then {} of them one by one", statistics.gets));
    print(&format!(
        "blocks: {} looked into, {} from the cache; {} read in {} calls",
        reads.blocks,
        reads.blocks_cached,
        size(reads.bytes_read),
        reads.disk_reads
    ));
    let (asked, no, wrong) = (reads.filters_asked, reads.filters_negative, reads.filters_false_positive);
    print(&format!("filters: {asked} asked, {no} said no, {wrong} said perhaps in vain"));
    print(&format!("cache: {} of {}", size(cache.resident_bytes), size(cache.capacity_bytes)));
}
