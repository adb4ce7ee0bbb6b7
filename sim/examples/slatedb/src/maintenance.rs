//! Actions that change how the database is stored, and small transactions with a known outcome.
//!
//! Those that remove data use keys of their own, and check that exactly those are gone.

use std::time::Duration;

use slatedb::bytes::Bytes;
use slatedb::compactor::{CompactionSpec, SourceId};
use slatedb::config::{FlushOptions, FlushType, PutOptions, Ttl, WriteOptions};
use slatedb::manifest::{SortedRun, SsTableView};
use slatedb::{Db, DbCacheManagerOps as _, ErrorKind, IsolationLevel, VersionedManifest};
use stormglass_harness::{Error, always, setting};
use stormglass_tokio::time::sleep;

use crate::builders::{PATH, cache_targets};
use crate::node::Node;
use crate::rows::{DRAINED, DROPPED, ERASED, EXPIRING, LEDGER, number, value};
use crate::{options, releases};

pub async fn flush_memtable(db: &Db) -> Result<(), slatedb::Error> {
    db.flush_with_options(FlushOptions { flush_type: FlushType::MemTable }).await
}

/// The L0 tables and the sorted runs of one segment, or of a database without segments.
struct Tree {
    segment: Bytes,
    l0: Vec<SsTableView>,
    runs: Vec<SortedRun>,
}

fn trees(manifest: &VersionedManifest) -> Vec<Tree> {
    let segments = manifest.segments().iter().map(|it| (it.prefix().clone(), it.l0(), it.compacted()));
    let all = segments.chain([(Bytes::new(), manifest.l0(), manifest.compacted())]);
    all.map(|(segment, l0, runs)| Tree { segment, l0: l0.iter().cloned().collect(), runs: runs.clone() }).collect()
}

pub fn tables(manifest: &VersionedManifest) -> Vec<SsTableView> {
    let of_tree = |Tree { l0, runs, .. }| [l0, runs.iter().flat_map(|run| run.sst_views().to_vec()).collect()].concat();
    trees(manifest).into_iter().flat_map(of_tree).collect()
}

/// Flushes, submits a job for the whole tree that holds `key`, and waits until the L0 tables of that moment are gone.
async fn compact_around(node: &Node, db: &Db, key: &str, drains: bool) -> Result<(), Error> {
    flush_memtable(db).await?;
    let trees = trees(&db.manifest());
    let unused = trees.iter().flat_map(|tree| &tree.runs).map(|run| run.id + 1).max().unwrap_or(0);
    let tree = trees.into_iter().find(|tree| key.as_bytes().starts_with(&tree.segment));
    let Tree { segment, l0, runs } = tree.filter(|tree| !tree.l0.is_empty()).ok_or("it is already compacted")?;
    let sources = l0.iter().map(|table| SourceId::SstView(table.id));
    let sources = sources.chain(runs.iter().map(|run| SourceId::SortedRun(run.id))).collect();
    let spec = if drains {
        CompactionSpec::drain_segment(segment, sources)
    } else {
        CompactionSpec::for_segment(segment, sources, runs.last().map_or(unused, |oldest| oldest.id))
    };
    node.builders.admin(PATH).submit_compaction(spec).await?;
    for _ in 0..20 {
        sleep(Duration::from_millis(500)).await;
        db.refresh_manifest().await?;
        if self::trees(&db.manifest()).iter().flat_map(|tree| &tree.l0).all(|table| table.id != l0[0].id) {
            return Ok(());
        }
    }
    Err("the compaction was refused, or is slow".into())
}

pub async fn compact(node: &Node) -> Result<(), Error> {
    let db = node.db();
    compact_around(node, &db, LEDGER, false).await?;
    node.rows_of(&*db).await.map(drop)
}

pub async fn filter(node: &Node) -> Result<(), Error> {
    let (db, key) = (node.db(), node.new_key(if node.draw(2) == 0 { DROPPED } else { ERASED }));
    db.put(&key, value(0, 0)).await?;
    compact_around(node, &db, &key, false).await?;
    let is_kept = db.get(&key).await?.is_some();
    if setting("compaction_filter") {
        // A trivial move rewrites no rows.
        always("a compaction applies its filter", !is_kept || setting("enable_trivial_move"));
    } else {
        always("a compaction without a filter keeps a row", is_kept);
    }
    Ok(())
}

pub async fn drain_segment(node: &Node) -> Result<(), Error> {
    if !setting::<bool>("segments") {
        return Err("there are no segments".into());
    }
    let (db, key) = (node.db(), node.new_key(DRAINED));
    db.put(&key, value(0, 0)).await?;
    compact_around(node, &db, &key, true).await?;
    // An ordinary compaction may have come first, and moved the row to a sorted run.
    let manifest = db.manifest();
    let has_runs = manifest.segment(DRAINED.as_bytes()).is_some_and(|segment| !segment.compacted().is_empty());
    always("a drained segment loses its rows", has_runs || db.get(&key).await?.is_none());
    node.rows_of(&*db).await.map(drop)
}

pub async fn expire(node: &Node) -> Result<(), Error> {
    let (db, key) = (node.db(), node.new_key(EXPIRING));
    db.put(&key, value(1, 0)).await?;
    flush_memtable(&db).await?;
    let brief = PutOptions { ttl: Ttl::ExpireAfterMillis(1) };
    db.put_with_options(&key, value(2, 0), &brief, &WriteOptions::default()).await?;
    sleep(Duration::from_millis(10)).await;
    db.put(node.new_key(EXPIRING), value(0, 0)).await?;
    let compacted = compact_around(node, &db, &key, false).await;
    always("an expired value does not uncover an older one", db.get(&key).await?.as_deref().map(number) != Some(1));
    compacted
}

pub async fn collect_garbage(node: &Node) -> Result<(), Error> {
    let options = options::settings().garbage_collector_options.unwrap_or_default();
    node.builders.admin(PATH).run_gc_once(options).await?;
    node.rows_of(&*node.db()).await.map(drop)
}

/// Loads some tables into the cache, and evicts the others.
pub async fn warm_cache(node: &Node) -> Result<(), Error> {
    let db = node.db();
    for table in tables(&db.manifest()).into_iter().take(8) {
        if node.draw(2) == 0 {
            db.warm_sst(table.sst.id, &cache_targets()).await?;
        } else {
            #[cfg(since_0_17)]
            db.evict_cached_sst(&table.sst, &cache_targets()).await?;
            #[cfg(not(since_0_17))]
            db.evict_cached_sst(table.sst.id).await?;
        }
    }
    node.rows_of(&*db).await.map(drop)
}

/// The first of two transactions writes a key, and commits. Whether the second may commit depends on how it used that key.
pub async fn conflict(node: &Node) -> Result<(), Error> {
    let (db, prefix, case) = (node.db(), node.new_key("w"), node.draw(6));
    let (contested, other) = (format!("{prefix}/1"), format!("{prefix}/2"));
    let level = if case < 2 { IsolationLevel::SerializableSnapshot } else { IsolationLevel::Snapshot };
    let (first, second) = (releases::begin(&db, level).await?, releases::begin(&db, level).await?);
    match case {
        0 | 4 => drop(second.get(&contested).await?),
        1 => drop(second.scan_prefix(&prefix, ..).await?.next().await?),
        2 => second.mark_read([&contested])?,
        3 => second.delete(&contested)?,
        _ => second.put(&contested, value(2, 0)).and_then(|()| second.unmark_write([&contested]))?,
    }
    second.put(&other, value(2, 0))?;
    first.put(&contested, value(1, 0))?;
    first.commit().await?;
    let has_conflict = match second.commit().await {
        Err(error) if error.kind() == ErrorKind::Transaction => true,
        committed => committed.map(|_| false)?,
    };
    always("a transaction conflicts as its isolation level says", has_conflict == (case < 4));
    always("a transaction takes effect unless it conflicts", db.get(&other).await?.is_none() == has_conflict);
    Ok(())
}
