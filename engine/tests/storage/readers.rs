//! Reads without a snapshot, and the writes that depend on them. The answers must be the same wherever a later write has got to.

use std::ops::Bound;

use bytes::Bytes;
use engine::{Db, Error, Expected, Options};

use crate::support::{MemoryWorld, run, settle};

#[derive(Debug, Clone, Copy)]
enum Place {
    Memtable,
    Flushed,
    Compacted,
}

const PLACES: [Place; 3] = [Place::Memtable, Place::Flushed, Place::Compacted];

/// With `a` and `m` in a table.
async fn open() -> Db {
    let (db, _) = MemoryWorld::new().open(Options::default()).await.expect("an engine");
    db.write(db.batch().put("a", "old").put("m", "old")).await.expect("a write");
    db.flush().await.expect("a flush");
    db
}

async fn move_to(db: &Db, place: Place) {
    if !matches!(place, Place::Memtable) {
        db.flush().await.expect("a flush");
    }
    if matches!(place, Place::Compacted) {
        db.compact().await.expect("a compaction");
    }
    settle().await;
}

#[test]
fn a_reader_keeps_its_view() {
    run(async {
        for place in PLACES {
            let db = open().await;
            let reader = db.reader();
            db.write(db.batch().put("a", "new").delete("m").put("z", "new")).await.expect("a write");
            move_to(&db, place).await;
            for (key, expected) in [("a", Some("old")), ("m", Some("old")), ("z", None)] {
                let found = reader.get(key.as_bytes()).await.expect("a read");
                assert_eq!(found.map(|entry| entry.value), expected.map(Bytes::from), "{key}, {place:?}");
            }
        }
    });
}

#[test]
fn a_write_that_depends_on_a_read_fails_only_if_its_key_has_changed() {
    run(async {
        for place in PLACES {
            for change in 0..5 {
                let db = open().await;
                let reader = db.reader();
                let read = reader.get(b"a").await.expect("a read").expect("a value");
                let write = db.batch().require("a", Expected::At(read.sequence)).require("z", Expected::Absent);
                let write = write.put("a", "mine").as_read_at(reader.sequence());
                drop(reader);
                let other = match change {
                    0 => db.batch().put("m", "unrelated"),
                    1 => db.batch().put("a", "theirs"),
                    2 => db.batch().delete("a"),
                    3 => db.batch().delete_range("a", Some(&b"b"[..])),
                    _ => db.batch().put("z", "theirs"),
                };
                db.write(other).await.expect("a write");
                move_to(&db, place).await;
                match db.write(write).await {
                    Ok(_) => assert_eq!(change, 0, "{place:?}"),
                    Err(Error::PreconditionFailed { .. }) => assert_ne!(change, 0, "{place:?}"),
                    Err(error) => panic!("{error}"),
                }
            }
        }
    });
}

#[test]
fn a_range_has_changed_if_a_key_in_it_was_written() {
    run(async {
        for place in PLACES {
            let db = open().await;
            let since = db.sequence();
            db.put("g", "new").await.expect("a write");
            move_to(&db, place).await;
            let snapshot = db.snapshot();
            db.put("x", "too late").await.expect("a write");
            for (from, until, expected) in [("a", "g", false), ("g", "h", true), ("a", "z", true), ("h", "z", false)] {
                let range = (Bound::Included(Bytes::from(from)), Bound::Excluded(Bytes::from(until)));
                let has_changed = db.has_changed(range, since, &snapshot).await.expect("a read");
                assert_eq!(has_changed, expected, "{from}..{until}, {place:?}");
            }
        }
    });
}
