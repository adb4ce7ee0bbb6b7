//! Running compactions are cancelled on close and do not block each other.
//!
//! ```text
//!   closing           a large compaction stops within its current output table and leaves no files
//!   a full merge      newer tables are compacted concurrently
//!   many tables       few files stay open, including those that a scan reads after a compaction removed them
//! ```

use engine::compaction::{LazyLeveled, Leveled, Strategy, Tiered};
use engine::{Compression, Db, Options};

use crate::support::{MemoryWorld, run, settle};

/// Tables of 4 KiB, so that a full compaction involves hundreds of them.
fn options(compaction_jobs: usize) -> Options {
    let leveled = Leveled { levels: 3, level0_runs: 2, base_bytes: 1 << 20, fanout: 4, table_bytes: 4096 };
    Options {
        memtable_bytes: 32 * 1024,
        compression: Compression::None,
        compaction_jobs,
        strategy: Strategy::Leveled(leveled),
        ..Options::default()
    }
}

async fn write(db: &Db, round: u64, keys: u64) {
    for key in 0..keys {
        db.put(format!("key {key:05}"), format!("{round} {}", "v".repeat(200))).await.expect("a write");
    }
    db.flush().await.expect("a flush");
}

/// Requests a full compaction and returns once it has written its first table.
async fn begin_merging(world: &MemoryWorld, db: &Db) -> tokio::task::JoinHandle<Result<(), engine::Error>> {
    let before = tables_begun(world);
    let merging = tokio::spawn({
        let db = db.clone();
        async move { db.compact().await }
    });
    while tables_begun(world) < before + 2 {
        tokio::task::yield_now().await;
    }
    merging
}

fn tables_begun(world: &MemoryWorld) -> usize {
    let is_table = |path: &std::path::Path| path.to_string_lossy().contains("/table-");
    world.disk.calls().iter().filter(|call| call.operation == "create" && is_table(&call.path)).count()
}

#[test]
fn closing_gives_up_a_merge_under_way_and_leaves_nothing_of_it() {
    run(async {
        let world = MemoryWorld::new();
        let (db, _) = world.open(options(0)).await.expect("an engine");
        write(&db, 1, 2_000).await;
        let before: Vec<_> = world.disk.everything().into_keys().filter(|path| path.extension().is_some()).collect();
        let merging = begin_merging(&world, &db).await;
        let begun = tables_begun(&world);
        db.close().await.expect("closing");
        assert!(tables_begun(&world) <= begun + 2, "{} more tables were written", tables_begun(&world) - begun);
        assert!(merging.await.expect("a task").is_err(), "it was not done");
        settle().await;
        let is_table = |path: &&std::path::PathBuf| path.extension().is_some_and(|extension| extension == "sst");
        let left: Vec<_> = world.disk.everything().into_keys().filter(|path| is_table(&path)).collect();
        assert_eq!(left, before.into_iter().filter(|path| is_table(&path)).collect::<Vec<_>>());
    });
}

#[test]
fn newer_tables_are_merged_beside_a_merge_of_everything() {
    let tiered = Tiered { levels: 3, runs: 2, table_bytes: 4096 };
    let lazy = LazyLeveled { levels: 3, runs: 2, table_bytes: 4096 };
    merges_newer_tables_beside_everything(options(1), "intra-level-0");
    for strategy in [Strategy::Tiered(tiered), Strategy::LazyLeveled(lazy)] {
        merges_newer_tables_beside_everything(Options { strategy, ..options(1) }, "runs, limit is");
    }
}

fn merges_newer_tables_beside_everything(options: Options, reason: &str) {
    run(async {
        let world = MemoryWorld::new();
        let (db, _) = world.open(options).await.expect("an engine");
        write(&db, 1, 2_000).await;
        db.settle().await.expect("a quiet tree");
        let merging = begin_merging(&world, &db).await;
        for round in 2..8 {
            write(&db, round, 3).await;
        }
        merging.await.expect("a task").expect("a merge");
        db.settle().await.expect("a quiet tree");
        let reasons: Vec<String> = db.statistics().recent_jobs.into_iter().map(|job| job.reason).collect();
        let asked = reasons.iter().position(|reason| reason.contains("requested")).expect("it was done");
        assert!(reasons[..asked].iter().any(|found| found.contains(reason)), "{reasons:#?}");
        for key in 0..2_000 {
            let found = db.get(format!("key {key:05}").as_bytes()).await.expect("a read").expect("a value");
            let round = if key < 3 { "7 " } else { "1 " };
            assert!(found.value.starts_with(round.as_bytes()), "key {key}");
        }
        db.close().await.expect("closing");
    });
}

#[test]
fn few_files_are_open_however_many_tables_there_are_and_a_scan_outlives_the_tables_that_it_reads() {
    run(async {
        let world = MemoryWorld::new();
        let few = Options { open_files_most: Some(4), memory_bytes: 64 * 1024, ..options(0) };
        let (db, _) = world.open(few.clone()).await.expect("an engine");
        write(&db, 1, 1_500).await;
        db.compact().await.expect("a merge");
        db.close().await.expect("closing");
        drop(db);
        settle().await;
        world.disk.take_open_most();
        let (db, _) = world.open(few).await.expect("an engine");
        let tables: u64 = db.statistics().levels.iter().map(|level| level.tables).sum();
        assert!(tables > 50, "{tables} tables");
        let snapshot = db.snapshot();
        let mut scan = db.iterate(engine::all_keys(), engine::Direction::Forward, &snapshot).expect("a scan");
        let mut keys = 0;
        while keys < 700 {
            scan.next().await.expect("a step").expect("a key");
            keys += 1;
        }
        for key in (0..1_500).step_by(7) {
            assert!(db.get(format!("key {key:05}").as_bytes()).await.expect("a read").is_some(), "key {key}");
        }
        // The log, the manifest, and one more file during a rotation.
        assert!(world.disk.take_open_most() <= 4 + 4, "too many files were open");
        write(&db, 2, 1_500).await;
        db.compact().await.expect("a merge");
        while let Some((_, entry)) = scan.next().await.expect("a step") {
            assert!(entry.value.starts_with(b"1 "), "what the snapshot did not see");
            keys += 1;
        }
        assert_eq!(keys, 1_500);
        drop(scan);
        db.close().await.expect("closing");
    });
}
