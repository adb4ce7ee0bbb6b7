//! Backups are incremental, atomic under any fault, and rejected if any byte is corrupt.

use std::assert_matches;
use std::path::{Path, PathBuf};
use std::time::Duration;

use engine::backup::{backup, backup_with, list, remove, restore, restore_with, verify};
use engine::world::DiskErrorKind;
use engine::{Db, Error, Options};

use crate::operator::{flipped, options};
use crate::support::{
    DIRECTORY, Keep, MemoryDisk, MemoryWorld, Trouble, key_of, numbered_prefix, run, settle, value_of,
};

const BACKUPS: &str = "/data/backups";
const NEW: &str = "/data/restored";

fn backups() -> &'static Path {
    Path::new(BACKUPS)
}

async fn write(db: &Db, numbers: std::ops::RangeInclusive<u64>) {
    for number in numbers {
        db.put(key_of(number), value_of(number)).await.expect("a write");
    }
}

/// Two backups, of 10 and of 20 writes, the second with one table more.
async fn sample() -> MemoryWorld {
    let world = MemoryWorld::new();
    let (db, _) = world.open(options()).await.expect("an engine");
    write(&db, 1..=10).await;
    let first = backup(&db, backups()).await.expect("a backup");
    assert_eq!((first.backup.number, first.tables_copied), (1, 1));
    write(&db, 11..=20).await;
    let second = backup(&db, backups()).await.expect("a backup");
    assert_eq!((second.backup.number, second.backup.tables, second.tables_copied), (2, 2, 1));
    assert!(second.bytes_copied < second.backup.bytes, "only what is new is copied");
    let third = backup(&db, backups()).await.expect("a backup");
    assert_eq!((third.backup.number, third.tables_copied), (3, 0));
    remove(&world.disk, backups(), 3).await.expect("removing");
    db.close().await.expect("closing");
    world
}

/// How many of the numbered writes the data directory holds.
async fn held(disk: &MemoryDisk, directory: &str) -> u64 {
    let world = MemoryWorld::on(disk.after_kill());
    let (db, _) = Db::open(world, Path::new(directory), Options::default()).await.expect("a data directory");
    let held = numbered_prefix(&db, 50).await;
    db.put("and it", "goes on").await.expect("a write");
    db.close().await.expect("closing");
    held
}

fn stored(disk: &MemoryDisk) -> Vec<PathBuf> {
    let everything = disk.everything().into_keys().filter(|path| path.starts_with(BACKUPS));
    everything.filter(|path| path.extension().is_some_and(|extension| extension == "sst")).collect()
}

#[test]
fn each_backup_gives_back_what_was_committed_when_it_was_made() {
    run(async {
        let world = sample().await;
        let listed = list(&world.disk, backups()).await.expect("a list");
        let numbers: Vec<_> = listed.iter().map(|listed| listed.number).collect();
        assert_eq!(numbers, [1, 2]);
        let restored = restore(&world.disk, backups(), Some(1), Path::new(NEW)).await.expect("restoring");
        assert_eq!(restored.number, 1);
        assert_eq!(held(&world.disk, NEW).await, 10);
        let latest = restore(&world.disk, backups(), None, Path::new("/data/latest")).await.expect("restoring");
        assert_eq!(latest.number, 2);
        assert_eq!(held(&world.disk, "/data/latest").await, 20);
    });
}

#[test]
fn a_restored_database_may_be_backed_up_beside_the_one_it_came_from() {
    run(async {
        let world = sample().await;
        restore(&world.disk, backups(), Some(1), Path::new(NEW)).await.expect("restoring");
        let (db, _) = Db::open(world.clone(), Path::new(NEW), options()).await.expect("a data directory");
        // The next table gets the same number as the other database's second table.
        write(&db, 11..=13).await;
        let made = backup(&db, backups()).await.expect("a backup");
        assert_eq!((made.backup.number, made.tables_copied), (3, 1));
        db.close().await.expect("closing");
        for (number, writes) in [(2, 20), (made.backup.number, 13)] {
            let directory = format!("/data/again{number}");
            restore(&world.disk, backups(), Some(number), Path::new(&directory)).await.expect("restoring");
            assert_eq!(held(&world.disk, &directory).await, writes);
        }
    });
}

#[test]
fn a_restored_database_that_does_the_same_again_leaves_the_tables_of_earlier_backups_alone() {
    run(async {
        let world = sample().await;
        world.clock.advance(Duration::from_secs(60));
        restore(&world.disk, backups(), Some(1), Path::new(NEW)).await.expect("restoring");
        let (db, _) = Db::open(world.clone(), Path::new(NEW), options()).await.expect("a data directory");
        // The same writes get the same sequences, and fill a table with the number, the entries and the length of the other
        // database's: only the flush time differs.
        write(&db, 11..=20).await;
        let made = backup(&db, backups()).await.expect("a backup");
        assert_eq!((made.backup.number, made.tables_copied), (3, 1));
        assert_eq!(backup(&db, backups()).await.expect("a backup").tables_copied, 0, "it is found again");
        db.close().await.expect("closing");
        for number in [1, 2, 3, 4] {
            verify(&world.disk, backups(), Some(number)).await.expect("a whole backup");
        }
        remove(&world.disk, backups(), 2).await.expect("removing");
        assert_eq!(stored(&world.disk).len(), 2, "the one that both began with, and the restored database's");
        restore(&world.disk, backups(), Some(4), Path::new("/data/again")).await.expect("restoring");
        assert_eq!(held(&world.disk, "/data/again").await, 20);
    });
}

#[test]
fn removing_a_backup_keeps_the_tables_that_others_name() {
    run(async {
        let world = sample().await;
        let removed = remove(&world.disk, backups(), 1).await.expect("removing");
        assert_eq!(removed.tables, 0, "the second backup names the first one's table");
        assert_eq!(stored(&world.disk).len(), 2);
        restore(&world.disk, backups(), None, Path::new(NEW)).await.expect("restoring");
        let removed = remove(&world.disk, backups(), 2).await.expect("removing");
        assert_eq!((removed.tables, stored(&world.disk).len()), (2, 0));
        assert!(list(&world.disk, backups()).await.expect("a list").is_empty());
        let none = restore(&world.disk, backups(), None, Path::new("/data/none")).await;
        assert_matches!(none, Err(Error::NotThis { .. }));
        let gone = remove(&world.disk, backups(), 2).await;
        assert_matches!(gone, Err(Error::NotThis { .. }));
    });
}

#[test]
fn a_flip_of_any_byte_of_a_backup_is_refused_with_its_place_and_nothing_is_restored() {
    run(async {
        let world = sample().await;
        let disk = &world.disk;
        let files =
            disk.everything().into_iter().filter(|(path, content)| path.starts_with(BACKUPS) && !content.is_empty());
        let named = |path: &PathBuf| !path.to_string_lossy().contains("backup-00000000000000000001");
        for (path, content) in files.filter(|(path, _)| named(path)) {
            for index in 0..content.len() {
                disk.plant(&path, &flipped(&content, index));
                let refused = restore(disk, backups(), Some(2), Path::new(NEW)).await;
                match refused.expect_err("a damaged backup was restored") {
                    Error::Corrupt { file, offset, length, .. } => {
                        assert_eq!(file, path, "byte {index}");
                        let range = offset..offset + length;
                        assert!(range.contains(&(index as u64)), "byte {index} of {}: {range:?}", path.display());
                    }
                    Error::MarkerDamaged { path: marker } => assert_eq!(marker, path),
                    Error::NewerFormat { path: marker, .. } => assert_eq!(marker, path),
                    other => panic!("byte {index} of {}: {other}", path.display()),
                }
                assert!(verify(disk, backups(), Some(2)).await.is_err(), "byte {index} of {}", path.display());
                assert!(!disk.everything().keys().any(|path| path.starts_with(NEW)), "byte {index}");
            }
            for length in 0..content.len() {
                disk.plant(&path, &content[..length]);
                assert!(restore(disk, backups(), Some(2), Path::new(NEW)).await.is_err(), "cut at {length}");
            }
            disk.plant(&path, &content);
        }
        restore(disk, backups(), Some(2), Path::new(NEW)).await.expect("whole again");
    });
}

#[test]
fn a_table_that_rotted_since_the_last_backup_is_copied_anew_and_repairs_the_earlier_ones() {
    run(async {
        let world = sample().await;
        let (db, _) = world.open(options()).await.expect("an engine");
        for (number, path) in (3..).zip(stored(&world.disk)) {
            let content = world.disk.content(&path).expect("a table");
            world.disk.plant(&path, &flipped(&content, content.len() / 2));
            assert!(verify(&world.disk, backups(), Some(2)).await.is_err());
            let made = backup(&db, backups()).await.expect("a backup");
            assert_eq!((made.backup.number, made.tables_copied), (number, 1), "{}", path.display());
            for number in [2, number] {
                verify(&world.disk, backups(), Some(number)).await.expect("whole again");
            }
        }
        db.close().await.expect("closing");
    });
}

#[test]
fn a_damaged_backup_is_listed_as_such_and_stops_the_removal_of_others() {
    run(async {
        let world = sample().await;
        let path = backups().join("backup-00000000000000000001.log");
        let content = world.disk.content(&path).expect("a backup");
        world.disk.plant(&path, &flipped(&content, 40));
        let listed = list(&world.disk, backups()).await.expect("a list");
        assert!(listed[0].backup.is_err() && listed[1].backup.is_ok(), "{listed:?}");
        let refused = remove(&world.disk, backups(), 2).await;
        assert_matches!(refused, Err(Error::Corrupt { .. }));
        assert_eq!(stored(&world.disk).len(), 2);
        remove(&world.disk, backups(), 1).await.expect("the damaged one itself may go");
    });
}

#[test]
fn a_backup_that_would_fill_the_disk_is_refused_before_it_copies() {
    run(async {
        let world = sample().await;
        let (db, _) = world.open(options()).await.expect("an engine");
        write(&db, 21..=50).await;
        db.flush().await.expect("a flush");
        let new_bytes = backup(&db, backups()).await.expect("a backup").bytes_copied;
        remove(&world.disk, backups(), 3).await.expect("removing");
        let before = stored(&world.disk);

        world.disk.leave_room(Some(new_bytes + 1));
        let refused = backup(&db, backups()).await.expect_err("it leaves no room");
        assert!(refused.to_string().contains("must leave"), "{refused}");
        assert_eq!(stored(&world.disk), before);
        world.disk.leave_room(Some(new_bytes * 4));
        assert_eq!(backup(&db, backups()).await.expect("a backup").backup.number, 3);
    });
}

#[test]
fn a_backup_whose_disk_fills_up_deletes_its_copy_and_spares_earlier_backups() {
    run(async {
        let world = sample().await;
        let (db, _) = world.open(options()).await.expect("an engine");
        for numbers in [21..=30, 31..=40] {
            write(&db, numbers).await;
            db.flush().await.expect("a flush");
        }
        let files = || Vec::from_iter(world.disk.everything().into_keys().filter(|path| path.starts_with(BACKUPS)));
        let before = files();
        let fill = async |_| {
            world.disk.leave_room(Some(1));
            Ok(())
        };
        let failed = backup_with(&db, backups(), None, |_, _| (), fill).await;
        assert_matches!(failed, Err(Error::Disk(error)) if error.kind == DiskErrorKind::NoSpace);
        assert_eq!(files(), before);
        for number in [1, 2] {
            verify(&world.disk, backups(), Some(number)).await.expect("an earlier backup is whole");
        }
    });
}

#[test]
fn a_folder_of_somebody_else_is_left_alone() {
    run(async {
        let world = MemoryWorld::new();
        world.disk.plant(Path::new("/data/backups/thesis.tex"), b"years of work");
        let (db, _) = world.open(options()).await.expect("an engine");
        let refused = backup(&db, backups()).await;
        assert_matches!(&refused, Err(Error::NotOurs { file, .. }) if file == "thesis.tex");
        let listed = list(&world.disk, backups()).await;
        assert_matches!(listed, Err(Error::NotThis { .. }));
        let into = restore(&world.disk, backups(), None, Path::new(DIRECTORY)).await;
        assert!(into.is_err());
    });
}

#[test]
fn whatever_call_fails_or_loses_power_a_listed_backup_can_be_restored() {
    run(async {
        let begin = sample().await.disk.after_kill();
        let life = async |disk: &MemoryDisk, trouble: Option<Trouble>| {
            let world = MemoryWorld::on(disk.clone());
            let (db, _) = world.open(options()).await.expect("an engine");
            write(&db, 21..=25).await;
            db.flush().await.expect("a flush");
            let from = disk.calls().len() as u64;
            if let Some(trouble) = trouble {
                disk.arrange(match trouble {
                    Trouble::FailCall(call) => Trouble::FailCall(from + call),
                    Trouble::PowerLoss(call) => Trouble::PowerLoss(from + call),
                    other => other,
                });
            }
            let made = backup(&db, backups()).await;
            let calls = disk.calls().len() as u64 - from;
            drop(db);
            settle().await;
            (made, calls)
        };
        let (made, calls) = life(&begin.after_kill(), None).await;
        assert!(made.is_ok() && calls > 10, "{made:?}, {calls} calls");
        for call in 0..calls {
            for trouble in [Trouble::FailCall(call), Trouble::PowerLoss(call)] {
                let disk = begin.after_kill();
                let (made, _) = life(&disk, Some(trouble)).await;
                let parts = (0..24).map(|seed| Keep::Part(call * 100 + seed));
                for keep in [Keep::Nothing, Keep::Everything].into_iter().chain(parts) {
                    let disk = disk.after_power_loss(keep);
                    let listed = list(&disk, backups()).await.expect("a list");
                    let last = listed.last().expect("two were there before");
                    assert!(last.backup.is_ok(), "{trouble:?} {keep:?}: {listed:?}");
                    verify(&disk, backups(), None)
                        .await
                        .unwrap_or_else(|error| panic!("{trouble:?} {keep:?}: {error}"));
                    assert!(made.is_err() || last.number == 3, "{trouble:?} {keep:?}: an acknowledged backup is gone");
                    let world = MemoryWorld::on(disk.clone());
                    let (db, _) = world.open(options()).await.expect("an engine");
                    let next = backup(&db, backups()).await;
                    let next = next.unwrap_or_else(|error| panic!("{trouble:?} {keep:?}: the next backup: {error}"));
                    verify(&disk, backups(), Some(next.backup.number)).await.expect("the next backup is whole");
                    db.close().await.expect("closing");
                }
            }
        }
    });
}

#[test]
fn what_belongs_together_is_backed_up_and_restored_as_a_whole_or_not_at_all() {
    run(async {
        let world = sample().await;
        let (db, _) = world.open(options()).await.expect("an engine");
        let fails = async |_| Err(Error::EmptyKey);
        assert!(backup_with(&db, backups(), None, |_, _| (), fails).await.is_err());
        assert_eq!(list(&world.disk, backups()).await.expect("a list").len(), 2, "it does not count");
        let (mut others, mut progress) = (None, Vec::new());
        let made = backup_with(
            &db,
            backups(),
            None,
            |done, all| progress.push((done, all)),
            async |number| {
                others = Some(number);
                Ok(())
            },
        );
        let made = made.await.expect("a backup");
        assert_eq!((made.backup.number, others), (3, Some(3)));
        assert!(progress[0].0 == 0 && progress.iter().all(|(done, all)| done < all), "{progress:?}");
        let again = backup_with(&db, backups(), Some(3), |_, _| (), async |_| Ok(())).await.expect("a backup");
        assert_eq!((again.backup.number, again.tables_copied), (3, 0), "it takes the place of the other one");
        db.close().await.expect("closing");

        let new = Path::new(NEW);
        assert!(restore_with(&world.disk, backups(), None, new, fails).await.is_err());
        restore_with(&world.disk, backups(), None, new, async |number| {
            assert_eq!(number, 3);
            Ok(())
        })
        .await
        .expect("nothing was left behind");
        assert_eq!(held(&world.disk, NEW).await, 20);
    });
}
