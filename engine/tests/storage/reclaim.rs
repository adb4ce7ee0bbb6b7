//! Reclaiming deleted ranges, and replacing corrupt blocks by means of them.
//!
//! Neither may change what a reader sees, with snapshots, concurrent compactions or a power loss.

use std::assert_matches;
use std::collections::BTreeMap;

use engine::compaction::{Leveled, Strategy, Tiered};
use engine::world::World;
use engine::{Batch, Compression, Db, Direction, Error, Options, all_keys};

use crate::support::{Keep, MemoryWorld, run};

type Rows = BTreeMap<Vec<u8>, Vec<u8>>;

fn options() -> Options {
    let strategy = Strategy::Leveled(Leveled { table_bytes: 200_000, ..Leveled::default() });
    Options { compression: Compression::None, strategy, ..Options::default() }
}

fn world() -> MemoryWorld {
    let world = MemoryWorld::new();
    world.clock().leap();
    world
}

fn key(index: u64) -> Vec<u8> {
    format!("key {index:05}").into_bytes()
}

async fn write(db: &Db, keys: impl Iterator<Item = u64>, version: u8) -> Rows {
    let rows: Rows = keys.map(|index| (key(index), vec![version; 1_000])).collect();
    db.write(rows.iter().fold(Batch::new(), |batch, (key, value)| batch.put(key, value))).await.expect("a write");
    rows
}

async fn delete(db: &Db, from: u64, until: u64) {
    db.write(Batch::new().delete_range(key(from), Some(&key(until)))).await.expect("a write");
}

async fn read(db: &Db, direction: Direction) -> Result<Rows, Error> {
    let (mut rows, mut iteration) = (Rows::new(), db.iterate(all_keys(), direction, &db.snapshot())?);
    while let Some((key, entry)) = iteration.next().await? {
        rows.insert(key.to_vec(), entry.value.to_vec());
    }
    Ok(rows)
}

async fn assert_holds(db: &Db, rows: &Rows) {
    for direction in [Direction::Forward, Direction::Backward] {
        assert!(read(db, direction).await.expect("a scan") == *rows, "{direction:?}");
    }
}

async fn after_power_loss(world: &MemoryWorld) -> Db {
    MemoryWorld::on(world.disk().after_power_loss(Keep::Nothing)).open(options()).await.expect("it opens").0
}

#[test]
fn a_deleted_range_is_freed_after_its_last_snapshot_and_only_its_edges_are_rewritten() {
    run(async {
        let (db, _) = world().open(options()).await.expect("it opens");
        write(&db, 0..4_000, 1).await;
        db.compact().await.expect("a compaction");
        let (before, snapshot, mut reclaimer) = (db.statistics(), db.snapshot(), db.reclaimer());
        delete(&db, 1_100, 3_050).await;
        reclaimer.run().await.expect("a pass");
        assert!(db.get_at(&key(2_000), &snapshot).await.expect("a read").is_some());
        drop(snapshot);
        reclaimer.run().await.expect("a pass");
        let after = db.statistics();
        assert!(after.table_bytes() < before.table_bytes() * 55 / 100, "{after:?}");
        assert!(after.compactions.bytes_in - before.compactions.bytes_in < 450_000, "{after:?}");
        assert_eq!(read(&db, Direction::Forward).await.expect("a scan").len(), 2_050);
    });
}

#[test]
fn a_range_deleted_in_the_memtable_releases_the_log() {
    run(async {
        let (db, _) = world().open(options()).await.expect("it opens");
        write(&db, 0..2_000, 1).await;
        delete(&db, 0, 2_000).await;
        db.reclaimer().run().await.expect("a pass");
        crate::support::settle().await;
        assert!(db.statistics().wal_bytes + db.statistics().table_bytes() < 100_000);
    });
}

#[test]
fn reclaiming_during_compactions_changes_no_read() {
    let tiered = Strategy::Tiered(Tiered { table_bytes: 200_000, ..Tiered::default() });
    for strategy in [options().strategy, tiered] {
        run(async {
            let world = world();
            let (db, _) = world.open(Options { strategy, ..options() }).await.expect("it opens");
            let (mut rows, mut reclaimer) = (Rows::new(), db.reclaimer());
            for round in 0..40_u64 {
                rows.extend(write(&db, (round * 331 % 900..).take(500), round as u8).await);
                db.flush().await.expect("a flush");
                let from = round * 577 % 1_200;
                delete(&db, from, from + 250).await;
                rows.retain(|found, _| !(key(from)..key(from + 250)).contains(found));
                rows.extend(write(&db, from + 5..from + 9, 200).await);
                reclaimer.run().await.expect("a pass");
                assert_holds(&db, &rows).await;
                assert_holds(&after_power_loss(&world).await, &rows).await;
            }
        });
    }
}

#[test]
fn a_corrupt_block_fails_reads_until_its_range_is_replaced() {
    // From the end of the file: footer, properties, indexes, then data blocks.
    for distance in (1..600).step_by(37).chain((600..60_000).step_by(4_500)) {
        run(async {
            let world = world();
            let (db, _) = world.open(options()).await.expect("it opens");
            write(&db, 0..60, 1).await;
            db.flush().await.expect("a flush");
            let rows = write(&db, 0..60, 2).await;
            db.flush().await.expect("a flush");
            assert_holds(&db, &rows).await;
            let mut files = world.disk().everything().into_iter();
            let (path, content) = files.rfind(|(path, _)| path.to_string_lossy().ends_with(".sst")).expect("a table");
            world.disk().flip(&path, content.len() - distance);
            db.scrub(db.live_tables()[0].number).await.expect("a scrub");
            let [block] = &db.quarantined()[..] else { panic!("one block is corrupt at {distance}") };
            for (start, end) in &block.ranges {
                db.reclaimer().run().await.expect("a pass");
                assert!(db.compact().await.is_err());
                assert!(read(&after_power_loss(&world).await, Direction::Forward).await.is_err());
                let mut batch = Batch::new().delete_range(start, end.as_deref());
                for (key, value) in &rows {
                    if let Err(error) = db.get(key).await {
                        assert!(db.is_quarantined(&error));
                        batch = batch.put(key, value);
                    }
                }
                db.write(batch).await.expect("a write");
            }
            assert_holds(&db, &rows).await;
            db.reclaimer().run().await.expect("a pass");
            assert!(db.quarantined().is_empty() && db.statistics().tables_set_aside.is_empty());
            assert_holds(&after_power_loss(&world).await, &rows).await;
            db.compact().await.expect("a compaction");
            assert_holds(&db, &rows).await;
        });
    }
}

#[test]
fn a_full_disk_frees_a_deleted_range_that_it_cannot_flush() {
    for rows_in_tables in [2_000, 0] {
        run(async {
            let world = world();
            let (db, _) = world.open(options()).await.expect("it opens");
            write(&db, 0..rows_in_tables, 1).await;
            db.flush().await.expect("a flush");
            write(&db, 2_000..4_000, 1).await;
            let kept = write(&db, 4_000..4_010, 1).await;
            crate::support::settle().await;
            world.disk().leave_room(Some(50_000));
            assert_matches!(db.flush().await, Err(Error::OutOfSpace { .. }));
            delete(&db, 0, 4_000).await;
            db.reclaimer().run().await.expect("a pass");
            assert_holds(&after_power_loss(&world).await, &kept).await;
            db.flush().await.expect("the survivors fit");
            crate::support::settle().await;
            assert!(db.statistics().wal_bytes + db.statistics().table_bytes() < 100_000);
            assert_holds(&db, &kept).await;
            assert_holds(&after_power_loss(&world).await, &kept).await;
        });
    }
}

#[test]
fn a_full_disk_accepts_a_record_that_may_use_the_reserve() {
    run(async {
        let world = world();
        let (db, _) = world.open(options()).await.expect("it opens");
        crate::support::settle().await;
        world.disk().leave_room(Some(0));
        assert_matches!(db.put("row", "value").await, Err(Error::OutOfSpace { .. }));
        db.write_using_reserve(Batch::new().put("record", "value")).await.expect("the reserve has room");
        assert!(after_power_loss(&world).await.get(b"record").await.expect("a read").is_some());
    });
}
