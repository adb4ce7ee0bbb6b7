//! Costs that must not grow with history: reads among many versions, flushes of many deletions, conflict checks of large ranges.
//!
//! Costs are counted in blocks and tombstones, not time, so results are machine-independent. The one timing
//! test is run manually: `cargo test -p engine --test storage costs -- --ignored --nocapture`.

use std::time::Instant;

use engine::{Batch, Db, Direction, Durability, Error, Isolation, Options, all_keys};

use crate::support::{MemoryWorld, run, settle};

fn options() -> Options {
    Options { block_bytes: 256, compaction_jobs: 0, ..Options::default() }
}

/// Scans all keys forward and counts the blocks read.
async fn scan(db: &Db) -> (Vec<Vec<u8>>, u64) {
    let before = db.statistics().reads.blocks;
    let mut found = Vec::new();
    let snapshot = db.snapshot();
    let mut iteration = db.iterate(all_keys(), Direction::Forward, &snapshot).expect("an iteration");
    while let Some((key, _)) = iteration.next().await.expect("a key") {
        found.push(key.to_vec());
    }
    drop(iteration);
    (found, db.statistics().reads.blocks - before)
}

#[test]
fn a_scan_passes_a_key_with_many_versions_in_a_table_by_seeking_the_next() {
    run(async {
        let (db, _) = MemoryWorld::new().open(options()).await.expect("an engine");
        let mut snapshots = Vec::new();
        for index in 0..2_000 {
            db.put("hot", format!("{index}")).await.expect("a write");
            snapshots.push(db.snapshot());
        }
        db.put("hot and behind", "1").await.expect("a write");
        db.put("next", "1").await.expect("a write");
        db.flush().await.expect("a flush");
        assert_eq!(db.statistics().levels[0].entries, 2_002, "each snapshot reads a version of its own");
        let (found, blocks) = scan(&db).await;
        assert_eq!(found, [&b"hot"[..], b"hot and behind", b"next"]);
        assert!(blocks < 12, "{blocks} blocks for three keys");
    });
}

#[test]
fn the_memory_budget_follows_the_tables_that_flushes_add_and_compactions_remove() {
    run(async {
        let (db, _) = MemoryWorld::new().open(options()).await.expect("an engine");
        let empty = db.statistics();
        for index in 0..20 {
            db.put(format!("{index:04}"), "value").await.expect("a write");
            db.flush().await.expect("a flush");
        }
        let flushed = db.statistics();
        assert!(empty.pinned_bytes == 0 && flushed.pinned_bytes > 0);
        assert!(flushed.cache.capacity_bytes <= empty.cache.capacity_bytes - flushed.pinned_bytes / 2);
        db.compact().await.expect("a compaction");
        assert!(db.statistics().pinned_bytes < flushed.pinned_bytes / 10);
    });
}

#[test]
fn an_ordered_read_goes_on_where_it_is_told_and_reads_nothing_in_between() {
    run(async {
        let (db, _) = MemoryWorld::new().open(options()).await.expect("an engine");
        for index in 0..2_000 {
            db.put(format!("{index:04}"), "value").await.expect("a write");
        }
        db.flush().await.expect("a flush");
        let snapshot = db.snapshot();
        for (direction, expected) in
            [(Direction::Forward, ["0000", "1000", "0500"]), (Direction::Backward, ["1999", "0999", "0499"])]
        {
            let mut keys = db.iterate(all_keys(), direction, &snapshot).expect("an iteration");
            let mut found = Vec::new();
            for next in ["1000", "0500", ""] {
                found.push(keys.next().await.expect("a read").expect("a key").0);
                keys.seek(next.as_bytes());
            }
            assert_eq!(found, expected);
            let cost = keys.cost();
            assert!(cost.blocks <= 8, "{} blocks for three keys", cost.blocks);
            // Nothing follows the last key or precedes the first.
            keys.seek(if direction == Direction::Forward { b"2" } else { b"" });
            assert_eq!(keys.next().await.expect("a read"), None);
        }
    });
}

#[test]
fn the_cuts_of_a_queue_are_flushed_as_one_tombstone_and_still_cut() {
    run(async {
        let world = MemoryWorld::new();
        let (db, _) = world.open(options()).await.expect("an engine");
        for index in 0..3_000 {
            db.put(format!("{index:06}"), "job").await.expect("a write");
        }
        db.flush().await.expect("a flush");
        for index in 0..2_990 {
            let cut = Batch::new().delete_range("000000", Some(format!("{index:06}").as_bytes()));
            db.write(cut).await.expect("a write");
        }
        assert_eq!(scan(&db).await.0.len(), 11);
        db.flush().await.expect("a flush");
        assert_eq!(db.statistics().levels[0].tombstones, 1);
        db.close().await.expect("closing");
        let (db, _) = world.open(options()).await.expect("reopening");
        assert_eq!(scan(&db).await.0.len(), 11);
    });
}

#[test]
fn whether_a_range_has_changed_is_found_out_without_reading_what_is_older() {
    run(async {
        let world = MemoryWorld::new();
        let (db, _) = world.open(options()).await.expect("an engine");
        for index in 0..1_000 {
            db.put(format!("{index:06}"), "value").await.expect("a write");
        }
        db.close().await.expect("closing");
        let (db, _) = world.open(options()).await.expect("reopening");
        db.flush().await.expect("a flush");
        let mut transaction = db.transaction(Isolation::Serializable);
        assert_eq!(transaction.scan(all_keys(), 1).await.expect("a page").len(), 1);
        transaction.put("000001", "changed");
        let reads = world.disk.count("read");
        transaction.commit().await.expect("no conflicting write");
        // The key that it writes is looked up, the range that it read is not.
        assert!(world.disk.count("read") - reads <= 2, "{} reads", world.disk.count("read") - reads);

        let mut transaction = db.transaction(Isolation::Serializable);
        transaction.scan(all_keys(), 1).await.expect("a page");
        db.put("000500", "faster").await.expect("a write");
        db.flush().await.expect("a flush");
        transaction.put("other", "changed");
        assert!(
            matches!(transaction.commit().await, Err(Error::Conflict { .. })),
            "also when the change is in a table"
        );
    });
}

#[test]
fn of_transactions_that_read_a_range_and_write_into_it_together_one_is_done() {
    run(async {
        let (db, _) = MemoryWorld::new().open(options()).await.expect("an engine");
        for round in 0..20 {
            let mut writers = Vec::new();
            // All have read the range before the first of them is committed.
            for writer in 0..4 {
                let mut transaction = db.transaction(Isolation::Serializable);
                let seen = transaction.scan(all_keys(), 1_000).await.expect("a page").len();
                assert_eq!(seen, round);
                transaction.put(format!("{round:03} {writer}"), "mine");
                writers.push(transaction);
            }
            let commits: Vec<_> = writers.into_iter().map(|writer| tokio::spawn(writer.commit())).collect();
            let mut done = 0;
            for commit in commits {
                match commit.await.expect("a task") {
                    Ok(_) => done += 1,
                    Err(error) => assert!(matches!(error, Error::Conflict { .. }), "{error}"),
                }
            }
            assert_eq!(done, 1, "round {round}");
        }
        db.close().await.expect("closing");
    });
}

#[test]
#[ignore = "measures"]
fn how_long_the_cuts_of_a_queue_take() {
    for count in [10_000, 100_000] {
        run(async {
            // The disk of these tests copies a file at each sync.
            let options = Options { durability: Durability::None, ..options() };
            let (db, _) = MemoryWorld::new().open(options).await.expect("an engine");
            let (began, snapshots) = (Instant::now(), [db.snapshot()]);
            for index in 0..count {
                let cut = Batch::new().delete_range("000000", Some(format!("{index:06}").as_bytes()));
                db.write(cut).await.expect("a write");
            }
            let (written, began) = (began.elapsed(), Instant::now());
            db.flush().await.expect("a flush");
            let (flushed, began) = (began.elapsed(), Instant::now());
            db.put("000000", "1").await.expect("a write");
            assert_eq!(scan(&db).await.0.len(), 1);
            println!("{count} cuts: written in {written:?}, flushed in {flushed:?}, scanned in {:?}", began.elapsed());
            drop(snapshots);
        });
        let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
        println!("{}", status.lines().find(|line| line.starts_with("VmHWM")).unwrap_or("no peak of memory is known"));
    }
}

#[test]
#[ignore = "measures"]
fn how_long_a_scan_of_one_row_with_a_million_versions_takes() {
    run(async {
        let (memtable_bytes, memory_bytes) = (1 << 30, 2 << 30);
        let options = Options { durability: Durability::None, memtable_bytes, memory_bytes, ..options() };
        let (db, _) = MemoryWorld::new().open(options).await.expect("an engine");
        for _ in 0..1_000_000 {
            db.put("hot", "value").await.expect("a write");
        }
        for direction in [Direction::Forward, Direction::Backward] {
            let (began, snapshot) = (Instant::now(), db.snapshot());
            let mut iteration = db.iterate(all_keys(), direction, &snapshot).expect("an iteration");
            assert!(iteration.next().await.expect("a key").is_some());
            assert!(iteration.next().await.expect("the end").is_none());
            println!("{direction:?}: {:?}", began.elapsed());
        }
    });
}

#[test]
fn many_reads_without_a_write_get_level_0_compacted() {
    run(async {
        let (db, _) = MemoryWorld::new().open(Options::default()).await.expect("an engine");
        for _ in 0..3 {
            db.write(db.batch().put("a", "value").put("z", "value")).await.expect("a write");
            db.flush().await.expect("a flush");
        }
        for (reads, runs) in [(10_000, 3), (400_000, 1)] {
            for _ in 0..reads {
                assert_eq!(db.get(b"missing").await.expect("a read"), None);
            }
            settle().await;
            let levels = db.statistics().levels;
            assert_eq!(
                levels.iter().map(|level| level.runs).sum::<u64>(),
                runs,
                "after {reads} more reads: {levels:?}"
            );
        }
    });
}
