//! When a task panics, current and later callers get an error and never hang.
//!
//! ```text
//!   commit       its group: outcome unknown  queued and later writes, syncs, flushes: rejected with the reason
//!   flush, compaction                        the same, except for writes already committed
//!   afterwards   reads still work, closing releases the directory, reopening recovers
//! ```

use std::future::Future;
use std::time::Duration;

use engine::{Db, Durability, Error, Options, Outcome};

use crate::support::{MemoryWorld, Trouble, run, with};

/// Awaits a future with a generous timeout.
async fn soon<T>(future: impl Future<Output = T>) -> T {
    let turns = async {
        for _ in 0..10_000 {
            tokio::task::yield_now().await;
        }
    };
    tokio::select! {
        biased;
        done = future => done,
        () = turns => panic!("it hangs"),
    }
}

fn is_refused_with_the_reason<T>(answer: Result<T, Error>) -> bool {
    let Err(error) = answer else { return false };
    matches!(error, Error::Poisoned { .. }) && error.to_string().contains("a planted bug")
}

/// Checks that writes are rejected, reads work, and the directory can be reopened.
async fn ends_well(world: &MemoryWorld, db: Db) {
    assert!(is_refused_with_the_reason(soon(db.put("later", "value")).await));
    assert!(is_refused_with_the_reason(soon(db.sync()).await));
    assert!(is_refused_with_the_reason(soon(db.flush()).await));
    assert!(is_refused_with_the_reason(soon(db.compact()).await));
    assert!(is_refused_with_the_reason(soon(db.settle()).await));
    assert!(is_refused_with_the_reason(db.check_writable()));
    assert!(db.statistics().poisoned.is_some_and(|reason| reason.contains("a planted bug")));
    assert!(db.get(b"before").await.expect("reads go on").is_some());
    assert!(is_refused_with_the_reason(soon(db.close()).await));
    world.disk.heal();
    let (db, _) = soon(world.open(Options::default())).await.expect("the directory lock was released");
    assert!(db.get(b"before").await.expect("a read").is_some());
    db.put("later", "value").await.expect("a write");
}

#[test]
fn a_commit_that_panics_answers_its_group_what_waits_and_what_comes_later() {
    run(async {
        // Appends are done on the writer's own thread, syncs by a task.
        for operation in ["append", "sync"] {
            let world = MemoryWorld::new();
            let (db, _) = world.open(with(Durability::Always)).await.expect("an engine");
            db.put("before", "value").await.expect("a write");
            world.disk.arrange(Trouble::PanicIn { operation, prefix: "wal-" });
            let (first, second, sync) =
                soon(async { tokio::join!(db.put("a", "1"), db.put("b", "2"), db.sync()) }).await;
            let first = first.expect_err("its commit panicked");
            assert!(first.outcome() == Outcome::Unknown && first.to_string().contains("a planted bug"), "{first}");
            assert!(is_refused_with_the_reason(second), "{operation}");
            assert!(is_refused_with_the_reason(sync), "{operation}");
            ends_well(&world, db).await;
        }
    });
}

#[test]
fn a_flush_that_panics_leaves_nobody_waiting() {
    run(async {
        let world = MemoryWorld::new();
        let (db, _) = world.open(Options::default()).await.expect("an engine");
        db.put("before", "value").await.expect("a write");
        world.disk.arrange(Trouble::PanicIn { operation: "create", prefix: "table-" });
        assert!(is_refused_with_the_reason(soon(db.flush()).await));
        ends_well(&world, db).await;
    });
}

#[test]
fn a_compaction_that_panics_leaves_nobody_waiting() {
    run(async {
        let world = MemoryWorld::new();
        let (db, _) = world.open(Options::default()).await.expect("an engine");
        for _ in 0..2 {
            db.put("before", "value").await.expect("a write");
            db.flush().await.expect("a flush");
        }
        world.disk.arrange(Trouble::PanicIn { operation: "create", prefix: "table-" });
        assert!(is_refused_with_the_reason(soon(db.compact()).await));
        world.clock.advance(Duration::from_secs(60));
        ends_well(&world, db).await;
    });
}
