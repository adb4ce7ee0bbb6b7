//! Fills the disk at every write: writes are rejected at once as not applied; reads, deletes and opening still work;
//! writes resume once space is freed.

use std::assert_matches;
use std::path::Path;
use std::time::Duration;

use engine::world::DiskErrorKind;
use engine::{Compression, Db, Durability, Error, Options, Outcome};

use crate::support::outcomes::AllowedValues;
use crate::support::{DIRECTORY, MemoryWorld, Trouble, run, settle, with};

/// Memtables small enough that a few fit in the tests' free space.
fn small() -> Options {
    Options { memtable_bytes: 16 * 1024, compression: Compression::None, ..Options::default() }
}

/// Puts values until one is rejected, which must be for lack of space.
async fn fill(db: &Db, allowed: &mut AllowedValues, name: &str) {
    for number in 0..10_000 {
        let (key, value) = (format!("{name} {number:04}"), "v".repeat(300));
        let answer = db.put(&key, &value).await.map(drop);
        allowed.note(&key, Some(value), answer.clone());
        if let Err(error) = answer {
            assert!(matches!(error, Error::OutOfSpace { .. }), "{error}");
            assert_eq!(error.outcome(), Outcome::NotApplied);
            return;
        }
    }
    panic!("the disk never filled up");
}

async fn delete(db: &Db, allowed: &mut AllowedValues, key: &str) {
    allowed.note(key, None, db.delete(key).await.map(drop));
    assert_eq!(db.get(key.as_bytes()).await.expect("a read"), None, "{key} was not deleted");
}

#[test]
fn a_full_disk_refuses_writes_at_once_and_takes_them_again_by_itself() {
    run(async {
        for options in [Options::default(), small()] {
            let world = MemoryWorld::new();
            let mut allowed = AllowedValues::default();
            let (db, _) = world.open(options.clone()).await.expect("an engine");
            settle().await;
            world.disk.leave_room(Some(40_000));
            fill(&db, &mut allowed, "first").await;
            let statistics = db.statistics();
            assert!(statistics.poisoned.is_none() && statistics.out_of_space.is_some(), "{statistics:?}");
            assert_matches!(db.check_writable(), Err(Error::OutOfSpace { .. }));
            let calls = world.disk.count("append");
            assert_matches!(db.put("more", "").await, Err(Error::OutOfSpace { .. }));
            assert_eq!(world.disk.count("append"), calls, "the disk was already known to be full");
            for number in 0..20 {
                delete(&db, &mut allowed, &format!("first {number:04}")).await;
            }
            let as_value = db.batch().put("first 0021", "deleted").as_deletion();
            allowed.note("first 0021", Some("deleted".to_string()), db.write(as_value).await.map(drop));
            allowed.check(&db, |_| false, "on a full disk").await;
            assert_eq!(&db.get(b"first 0021").await.expect("a read").expect("a value").value[..], b"deleted");

            world.disk.leave_room(Some(1 << 20));
            for _ in 0..3 {
                world.clock.advance(Duration::from_secs(1));
                settle().await;
            }
            assert_eq!(db.statistics().out_of_space, None);
            let answer = db.put("again", "space is available").await.map(drop);
            answer.clone().expect("a write");
            allowed.note("again", Some("space is available".to_string()), answer);
            world.disk.leave_room(None);
            db.compact().await.expect("a merge");
            db.close().await.expect("closing");
            let (db, _) = world.open(options).await.expect("reopening");
            allowed.check(&db, |_| false, "afterwards").await;
        }
    });
}

#[test]
fn a_full_disk_is_opened_read_and_deleted_from() {
    run(async {
        for (is_closed, options) in [(true, Options::default()), (false, Options::default()), (false, small())] {
            let world = MemoryWorld::new();
            let mut allowed = AllowedValues::default();
            let (db, _) = world.open(options.clone()).await.expect("an engine");
            for number in 0..400 {
                let (key, value) = (format!("key {number:04}"), "v".repeat(300));
                allowed.note(&key, Some(value.clone()), db.put(&key, &value).await.map(drop));
            }
            settle().await;
            if is_closed {
                db.close().await.expect("closing");
            }
            let world = MemoryWorld::on(world.disk.after_kill());
            world.disk.leave_room(Some(0));
            let (db, _) = world.open(options.clone()).await.expect("an engine on a full disk");
            allowed.check(&db, |_| false, "on a full disk").await;
            assert_matches!(db.put("more", "").await, Err(Error::OutOfSpace { .. }));
            for number in 0..20 {
                delete(&db, &mut allowed, &format!("key {number:04}")).await;
            }
            drop(db);
            settle().await;
            let disk = world.disk.after_kill();
            disk.leave_room(None);
            let (db, _) = MemoryWorld::on(disk).open(options).await.expect("reopening");
            allowed.check(&db, |_| false, "afterwards").await;
            db.compact().await.expect("a merge");
            allowed.check(&db, |_| false, "merged").await;
        }
    });
}

#[test]
fn deleting_everything_on_a_full_disk_makes_room() {
    run(async {
        let world = MemoryWorld::new();
        world.clock.leap();
        let mut allowed = AllowedValues::default();
        let (db, _) = world.open(small()).await.expect("an engine");
        for number in 0..800 {
            db.put(format!("old {number:04}"), "v".repeat(300)).await.expect("a write");
        }
        db.settle().await.expect("a quiet tree");
        settle().await;
        world.disk.leave_room(Some(4_000));
        fill(&db, &mut allowed, "new").await;
        db.write(db.batch().delete_range("old", Some(b"olf"))).await.expect("a deletion");
        db.compact().await.expect("a merge");
        settle().await;
        db.put("again", "space is available").await.expect("a write");
        allowed.note("again", Some("space is available".to_string()), Ok(()));
        allowed.check(&db, |_| false, "afterwards").await;
    });
}

/// A run on a disk with `room` bytes free. `OutOfSpace` is the only error allowed.
async fn live(room: u64) {
    let what = format!("{room} bytes free");
    let world = MemoryWorld::new();
    world.clock.leap();
    let options = Options { memtable_bytes: 2048, segment_bytes: 3000, block_bytes: 256, ..small() };
    let mut allowed = AllowedValues::default();
    let (db, _) = world.open(options.clone()).await.expect("an engine");
    db.put("key 0", "0").await.expect("a write");
    allowed.note("key 0", Some("0".to_string()), Ok(()));
    settle().await;
    world.disk.leave_room(Some(room));
    for step in 0..30 {
        let key = format!("key {}", step % 7);
        let value = (step % 5 != 4).then(|| format!("{step} {}", "v".repeat(step * 13 % 400)));
        let answer = match &value {
            Some(value) => db.put(&key, value).await.map(drop),
            None => db.delete(&key).await.map(drop),
        };
        assert!(matches!(answer, Ok(()) | Err(Error::OutOfSpace { .. })), "{what}: {answer:?}");
        allowed.note(&key, value, answer);
        if step == 20 {
            let flushed = db.flush().await;
            assert!(matches!(flushed, Ok(()) | Err(Error::OutOfSpace { .. })), "{what}: {flushed:?}");
        }
    }
    allowed.check(&db, |_| false, &what).await;
    assert_eq!(db.statistics().poisoned, None, "{what}");
    let killed = world.disk.after_kill();
    db.close().await.unwrap_or_else(|error| panic!("{what}: {error}"));
    for disk in [killed, world.disk.after_kill()] {
        let (db, _) = MemoryWorld::on(disk).open(options.clone()).await.expect("reopening");
        allowed.check(&db, |_| false, &format!("{what}, opened again")).await;
        db.compact().await.expect("a merge");
        allowed.check(&db, |_| false, &format!("{what}, merged")).await;
    }
}

#[test]
fn a_full_disk_loses_no_acknowledged_write_and_applies_no_rejected_one() {
    run(async {
        for room in (0..9_000).step_by(37) {
            live(room).await;
        }
    });
}

#[test]
fn a_sync_without_space_poisons_the_engine_because_its_outcome_is_unknown() {
    run(async {
        let world = MemoryWorld::new();
        let (db, _) = world.open(with(Durability::Always)).await.expect("an engine");
        settle().await;
        let kind = DiskErrorKind::NoSpace;
        world.disk.arrange(Trouble::FailNamed { operations: &["sync"], prefix: "wal-", kind });
        assert_matches!(db.put("a", "1").await, Err(Error::CommitFailed { .. }));
        world.disk.heal();
        assert_matches!(db.put("b", "2").await, Err(Error::Poisoned { .. }));
    });
}

#[test]
fn opening_without_any_free_space_fails_and_harms_nothing() {
    run(async {
        let world = MemoryWorld::new();
        let (db, _) = world.open(Options::default()).await.expect("an engine");
        db.put("a", "1").await.expect("a write");
        settle().await;
        db.close().await.expect("closing");
        world.disk.unplant(&Path::new(DIRECTORY).join("RESERVE"));
        world.disk.leave_room(Some(0));
        assert_matches!(world.open(Options::default()).await, Err(Error::OutOfSpace { .. }));
        let (reader, _) = Db::open_read_only(world.clone(), Path::new(DIRECTORY), Options::default())
            .await
            .expect("reads need no free space");
        assert!(reader.get(b"a").await.expect("a read").is_some());
        world.disk.leave_room(None);
        let (db, _) = world.open(Options::default()).await.expect("an engine");
        assert!(db.get(b"a").await.expect("a read").is_some());
    });
}

#[test]
fn opening_reclaims_the_space_of_unfinished_tables() {
    run(async {
        let world = MemoryWorld::new();
        let (db, _) = world.open(Options::default()).await.expect("an engine");
        db.put("a", "1").await.expect("a write");
        db.flush().await.expect("a flush");
        db.put("b", "2").await.expect("a write");
        settle().await;
        db.close().await.expect("closing");
        let directory = Path::new(DIRECTORY);
        world.disk.unplant(&directory.join("RESERVE"));
        world.disk.plant(&directory.join("table-00000000000000000099.sst"), &[7; 10_000]);
        world.disk.leave_room(Some(0));
        let (db, _) = world.open(Options::default()).await.expect("an engine on a full disk");
        for key in ["a", "b"] {
            assert!(db.get(key.as_bytes()).await.expect("a read").is_some(), "{key}");
        }
    });
}

#[test]
fn a_restart_does_not_let_puts_use_the_reserve() {
    run(async {
        let options = Options { segment_bytes: 4 << 10, compression: Compression::None, ..Options::default() };
        let world = MemoryWorld::new();
        let mut allowed = AllowedValues::default();
        let (db, _) = world.open(options.clone()).await.expect("an engine");
        settle().await;
        world.disk.leave_room(Some(100_000));
        fill(&db, &mut allowed, "first").await;
        let disk = world.disk.after_kill();
        disk.leave_room(Some(60_000));
        let (db, _) = MemoryWorld::on(disk).open(options).await.expect("an engine on a full disk");
        assert_matches!(db.put("more", "").await, Err(Error::OutOfSpace { .. }));
        delete(&db, &mut allowed, "first 0000").await;
    });
}

#[test]
fn a_disk_smaller_than_the_memtable_fills_with_tables_and_keeps_a_reserve() {
    run(async {
        let world = MemoryWorld::new();
        let (db, _) =
            world.open(Options { compression: Compression::None, ..Options::default() }).await.expect("an engine");
        world.disk.leave_room(Some(12 << 20));
        for number in 0..64 {
            db.put(format!("key {number:02}"), vec![7; 64 << 10]).await.expect("a write");
            settle().await;
        }
        assert!(db.statistics().table_bytes() > 1 << 20, "{:?}", db.statistics());
        assert!(world.disk.content(&Path::new(DIRECTORY).join("RESERVE")).expect("a reserve").len() >= 256 << 10);
    });
}
