//! Tests of corrupt, missing or swapped tables, manifests and CURRENT, and of stray files.
//!
//! ```text
//!   a bit flipped            an error naming the file, on open or on the affected read; never a wrong result
//!   missing or foreign       opening fails and changes nothing
//!   unreferenced             engine files are removed on open; other files are left alone
//! ```

use std::assert_matches;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::Duration;

use engine::compaction::{Leveled, Strategy};
use engine::world::DiskErrorKind;
use engine::{Compression, Db, Error, Options, inspect};

use crate::support::outcomes::AllowedValues;
use crate::support::{DIRECTORY, Keep, MemoryDisk, MemoryWorld, Trouble, run, settle};

fn inside(name: &str) -> PathBuf {
    Path::new(DIRECTORY).join(name)
}

fn options() -> Options {
    Options { block_bytes: 256, compaction_jobs: 0, compression: Compression::None, ..Options::default() }
}

/// Two tables, a manifest of some edits, and what was written.
async fn two_tables() -> (MemoryDisk, AllowedValues) {
    let world = MemoryWorld::new();
    let mut allowed = AllowedValues::default();
    let (db, _) = world.open(options()).await.expect("an engine");
    for round in 0..2 {
        for index in round * 6..round * 6 + 12 {
            let (key, value) = (format!("key {index:02}"), format!("{round} and {index} {}", "v".repeat(40)));
            let answer = db.put(&key, &value).await.map(drop);
            allowed.note(&key, Some(value), answer);
        }
        let answer = db.delete(format!("key {:02}", round + 3)).await.map(drop);
        allowed.note(&format!("key {:02}", round + 3), None, answer);
        let answer = db.write(db.batch().delete_range("key 10", Some(b"key 11"))).await.map(drop);
        allowed.note("key 10", None, answer);
        db.flush().await.expect("a flush");
    }
    db.close().await.expect("closing");
    assert_eq!(allowed.refused, 0);
    (world.disk, allowed)
}

fn files(disk: &MemoryDisk, prefix: &str) -> Vec<PathBuf> {
    let is_it = |path: &PathBuf| path.file_name().expect("a name").to_string_lossy().starts_with(prefix);
    disk.everything().into_keys().filter(is_it).collect()
}

fn is_corrupt(error: &Error, path: &Path) -> bool {
    matches!(error, Error::Corrupt { file, .. } if file == path)
}

/// The directory's contents, except the lock file, which opening may create.
fn content(disk: &MemoryDisk) -> BTreeMap<PathBuf, Vec<u8>> {
    let mut content = disk.everything();
    content.remove(&inside("LOCK"));
    content
}

/// Returns the error of an open that must fail without changing anything.
async fn refusal(disk: &MemoryDisk) -> Error {
    let before = content(disk);
    let opened = MemoryWorld::on(disk.clone()).open(options()).await;
    let error = opened.map(drop).expect_err("it must not open");
    assert_eq!(content(disk), before, "a refusal changed the disk");
    error
}

/// Flips every byte of a file in turn. Returns the flips that went undetected.
async fn flip_every_byte(original: &MemoryDisk, allowed: &AllowedValues, path: &Path) -> Vec<usize> {
    let whole = original.content(path).expect("a file");
    let mut unmet = Vec::new();
    for index in 0..whole.len() {
        for mask in [0x01, 0x80] {
            let mut flipped = whole.clone();
            flipped[index] ^= mask;
            let disk = original.after_kill();
            disk.plant(path, &flipped);
            let what = format!("byte {index} of {} of {}", whole.len(), path.display());
            match MemoryWorld::on(disk.clone()).open(options()).await {
                Err(error) => assert!(is_corrupt(&error, path), "{what}: {error}"),
                Ok((db, _)) => {
                    let met = std::cell::Cell::new(false);
                    let is_named = |error: &Error| {
                        met.set(true);
                        is_corrupt(error, path)
                    };
                    allowed.check(&db, is_named, &what).await;
                    if !met.get() {
                        unmet.push(index);
                    }
                }
            }
        }
    }
    unmet
}

#[test]
fn a_flip_of_any_byte_of_a_table_is_met_by_opening_or_by_a_read_and_named() {
    run(async {
        let (disk, allowed) = two_tables().await;
        let tables = files(&disk, "table-");
        assert_eq!(tables.len(), 2);
        for table in tables {
            assert_eq!(flip_every_byte(&disk, &allowed, &table).await, [0; 0]);
        }
    });
}

#[test]
fn a_flip_of_any_byte_of_the_pointer_or_of_a_manifest_is_refused() {
    run(async {
        let (disk, allowed) = two_tables().await;
        assert_eq!(flip_every_byte(&disk, &allowed, &inside("CURRENT")).await, [0; 0]);
        let manifest = files(&disk, "manifest-").pop().expect("a manifest");
        // A later edit proves that earlier ones were synced; nothing proves that for the last edit.
        let (db, _) = MemoryWorld::on(disk.clone()).open(options()).await.expect("opens");
        db.keyspace("birds").await.expect("a keyspace");
        db.close().await.expect("closing");
        assert_eq!(disk.content(&manifest), None, "every opening begins a manifest");
        let manifest = files(&disk, "manifest-").pop().expect("a manifest");
        let length = disk.content(&manifest).expect("a manifest").len();
        let last_edit = 32 + "birds".len() + 7;
        let unmet = flip_every_byte(&disk, &allowed, &manifest).await;
        assert!(
            unmet.iter().all(|index| *index >= length - last_edit),
            "only the last edit may be treated as torn: {unmet:?}"
        );
        assert!(!unmet.is_empty(), "nothing proves the last edit");
    });
}

#[test]
fn a_merge_that_meets_damage_is_undone_and_the_damage_named() {
    run(async {
        let (disk, allowed) = two_tables().await;
        let table = files(&disk, "table-").remove(0);
        let mut bytes = disk.content(&table).expect("a table");
        bytes[20] ^= 4;
        disk.plant(&table, &bytes);
        let (db, _) = MemoryWorld::on(disk.clone()).open(options()).await.expect("a block is not read when opening");
        let before = files(&disk, "table-");
        let error = db.compact().await.expect_err("the block is read");
        assert!(is_corrupt(&error, &table), "{error}");
        assert_eq!(files(&disk, "table-"), before);
        allowed.check(&db, |error| is_corrupt(error, &table), "after a merge that failed").await;
        db.put("and", "writes go on").await.expect("a write");
    });
}

/// Compaction starts automatically once level 0 has two tables.
fn eager() -> Options {
    let leveled = Leveled { levels: 3, level0_runs: 2, ..Leveled::default() };
    Options { compaction_jobs: 1, strategy: Strategy::Leveled(leveled), ..options() }
}

#[test]
fn a_damaged_table_is_left_alone_after_one_merge_and_the_others_are_merged() {
    run(async {
        let (disk, allowed) = two_tables().await;
        let table = files(&disk, "table-").remove(0);
        let mut bytes = disk.content(&table).expect("a table");
        bytes[20] ^= 4;
        disk.plant(&table, &bytes);
        let world = MemoryWorld::on(disk.clone());
        let (db, _) = world.open(eager()).await.expect("a block is not read when opening");
        settle().await;
        let (failed, begun) = (db.statistics().jobs_failed, disk.count("create"));
        assert_eq!(failed, 1);
        for _ in 0..100 {
            world.clock.advance(Duration::from_secs(60));
            settle().await;
        }
        assert_eq!((db.statistics().jobs_failed, disk.count("create")), (1, begun), "the compaction was retried");
        let [aside] = &db.statistics().tables_set_aside[..] else { panic!("one table is quarantined: {db:?}") };
        assert!((aside.table, aside.failures, aside.is_retried) == (1, 1, false), "{aside:?}");
        assert!(aside.reason.contains(&table.display().to_string()), "{aside:?}");

        for index in 0..6 {
            db.put("and", format!("writes go on {index}")).await.expect("a write");
            db.flush().await.expect("a flush");
        }
        db.settle().await.expect("what can be merged is merged");
        let statistics = db.statistics();
        assert!(statistics.compactions.jobs > 0 && statistics.levels[0].runs < 5, "{statistics:?}");
        assert_eq!(statistics.jobs_failed, 1);
        allowed.check(&db, |error| is_corrupt(error, &table), "beside a damaged table").await;
        // A manual compaction retries.
        assert!(is_corrupt(&db.compact().await.expect_err("it is still damaged"), &table));
    });
}

#[test]
fn a_table_that_cannot_be_read_is_tried_again_less_and_less_often_until_it_can() {
    run(async {
        let (disk, _) = two_tables().await;
        let world = MemoryWorld::on(disk.clone());
        let (db, _) = world.open(eager()).await.expect("an engine");
        let prefix = "table-00000000000000000001";
        disk.arrange(Trouble::FailNamed { operations: &["read"], prefix, kind: DiskErrorKind::InputOutput });
        for _ in 0..600 {
            settle().await;
            world.clock.advance(Duration::from_millis(100));
        }
        let failed = db.statistics().jobs_failed;
        assert!((5..12).contains(&failed), "{failed} tries in a minute");
        assert!(db.statistics().tables_set_aside.iter().all(|aside| aside.table == 1 && aside.is_retried));
        disk.heal();
        world.clock.advance(Duration::from_secs(60));
        db.settle().await.expect("it can be read again");
        assert_eq!((db.statistics().compactions.jobs, db.statistics().tables_set_aside), (1, vec![]));
    });
}

#[test]
fn a_table_that_is_missing_short_long_or_anothers_is_refused_by_name() {
    run(async {
        let (original, _) = two_tables().await;
        let [first, second]: [PathBuf; 2] = files(&original, "table-").try_into().expect("two tables");
        let contents = [&first, &second].map(|path| original.content(path).expect("a table"));

        let disk = original.after_kill();
        disk.unplant(&first);
        let error = refusal(&disk).await;
        assert!(is_corrupt(&error, &first) && error.to_string().contains("missing"), "{error}");

        let (short, long) = (contents[0][..contents[0].len() - 1].to_vec(), [&contents[0][..], b"x"].concat());
        for altered in [short, long, Vec::new(), contents[1].clone()] {
            let disk = original.after_kill();
            disk.plant(&first, &altered);
            let error = refusal(&disk).await;
            assert!(is_corrupt(&error, &first), "{error}");
        }

        // A valid table with the same name and length, written by another engine.
        let elsewhere = MemoryWorld::new();
        let (db, _) = elsewhere.open(options()).await.expect("an engine");
        for index in 0..12 {
            db.put(format!("key {index:02}"), format!("0 and {index} {}", "w".repeat(40))).await.expect("a write");
        }
        db.delete("key 03").await.expect("a write");
        db.write(db.batch().delete_range("key 10", Some(b"key 11"))).await.expect("a write");
        db.flush().await.expect("a flush");
        let alien = elsewhere.disk.content(&first).expect("a table of the same number");
        assert_eq!(alien.len(), contents[0].len());
        let disk = original.after_kill();
        disk.plant(&first, &alien);
        let error = refusal(&disk).await;
        assert!(is_corrupt(&error, &first), "{error}");
    });
}

#[test]
fn a_lost_pointer_is_rewritten_only_for_a_manifest_that_fits() {
    run(async {
        let (original, allowed) = two_tables().await;
        let (directory, manifest) = (Path::new(DIRECTORY), files(&original, "manifest-").remove(0));
        let relink = async |disk: &MemoryDisk| engine::db::relink(&MemoryWorld::on(disk.clone()), directory).await;
        assert_eq!(relink(&original.after_kill()).await.expect("an intact pointer"), None);
        let dangling = {
            let world = MemoryWorld::on(original.after_kill());
            world.open(options()).await.expect("an engine").0.close().await.expect("closing");
            world.disk.content(&inside("CURRENT")).expect("a pointer")
        };
        for pointer in [None, Some(&b""[..]), Some(b"\0\0\0"), Some(&dangling)] {
            let disk = original.after_kill();
            disk.unplant(&inside("CURRENT"));
            pointer.into_iter().for_each(|pointer| disk.plant(&inside("CURRENT"), pointer));
            assert!(refusal(&disk).await.to_string().contains("stormglass relink"));
            let mut dump = String::new();
            let show = |line: inspect::ManifestLine| dump.push_str(&line.to_string());
            let summary = inspect::manifest(&disk, directory, inspect::escaped_key, show).await.expect("a dump");
            assert_eq!((summary.tables, summary.corruptions), (2, 1), "{dump}");
            assert!(dump.contains("stormglass relink") && !dump.contains("stormglass inspect"), "{dump}");
            // A rotation that was interrupted left this behind.
            disk.plant(&inside("manifest-00000000000000000099.log"), b"");
            assert_eq!(relink(&disk).await.expect("a manifest fits"), Some(manifest.clone()));
            let (db, _) =
                MemoryWorld::on(disk.after_power_loss(Keep::Nothing)).open(options()).await.expect("it opens");
            allowed.check(&db, |_| false, "after relinking").await;
        }
        for lost in [manifest, files(&original, "table-").remove(0)] {
            let disk = original.after_kill();
            disk.plant(&inside("CURRENT"), b"");
            disk.unplant(&lost);
            let before = content(&disk);
            let error = relink(&disk).await.expect_err("no manifest fits").to_string();
            assert!(error.contains("from a backup") && !error.contains("relink"), "{error}");
            assert_eq!(content(&disk), before);
        }
    });
}

#[test]
fn without_its_pointer_or_manifest_a_directory_with_tables_is_refused() {
    run(async {
        let (original, _) = two_tables().await;
        let disk = original.after_kill();
        disk.unplant(&inside("CURRENT"));
        let error = refusal(&disk).await;
        assert!(is_corrupt(&error, &inside("CURRENT")), "{error}");

        let manifest = files(&original, "manifest-").remove(0);
        let disk = original.after_kill();
        disk.unplant(&manifest);
        let error = refusal(&disk).await;
        assert!(is_corrupt(&error, &manifest), "{error}");
    });
}

#[test]
fn orphans_are_removed_on_open_and_foreign_files_are_left_alone() {
    run(async {
        let (disk, allowed) = two_tables().await;
        let ours = ["table-00000000000000000077.sst", "manifest-00000000000000000099.log", "CURRENT.tmp"];
        let foreign = ["notes.txt", "table-77.sst", "manifest-old.log", "wal.log", "CURRENT.bak", "tables"];
        for name in ours.iter().chain(&foreign) {
            disk.plant(&inside(name), b"something");
        }
        let (db, _) = MemoryWorld::on(disk.clone()).open(options()).await.expect("opens");
        allowed.check(&db, |_| false, "with orphans").await;
        for name in ours {
            assert_eq!(disk.content(&inside(name)), None, "{name} was left");
        }
        for name in foreign {
            assert_eq!(disk.content(&inside(name)).as_deref(), Some(&b"something"[..]), "{name} was touched");
        }
        // File numbers are never reused, even those of orphans.
        db.put("a", "1").await.expect("a write");
        db.flush().await.expect("a flush");
        assert!(disk.content(&inside("table-00000000000000000078.sst")).is_some());
        assert_eq!(files(&disk, "manifest-").iter().filter(|path| !path.ends_with("manifest-old.log")).count(), 1);
    });
}

#[test]
fn a_copy_that_was_not_finished_is_no_data_directory_and_the_original_goes_on() {
    run(async {
        let (disk, allowed) = two_tables().await;
        let world = MemoryWorld::on(disk.clone());
        let (db, _) = world.open(options()).await.expect("opens");
        let target = Path::new("/data/copy");
        disk.arrange(crate::support::Trouble::FailNamed {
            operations: &["create"],
            prefix: "CURRENT",
            kind: engine::world::DiskErrorKind::InputOutput,
        });
        assert_matches!(db.checkpoint(target).await, Err(Error::Disk(_)));
        disk.heal();
        let opened = Db::open(world.clone(), target, options()).await.map(drop);
        assert_matches!(opened, Err(Error::NotOurs { .. }));
        settle().await;
        allowed.check(&db, |_| false, "the original").await;
        db.checkpoint(Path::new("/data/another")).await.expect("a copy");
    });
}
