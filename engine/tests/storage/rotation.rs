//! WAL rotations whose syncs run in the background: every crash and failed call during one, and during its recovery.

use std::path::Path;

use engine::{Durability, Options, Sequence};

use crate::support::{
    DIRECTORY, Keep, MemoryDisk, MemoryWorld, Trouble, key_of, numbered_prefix, run, settle, value_of,
};

const WRITES: u64 = 9;
/// The write after which the caller asks for a sync.
const SYNCED: u64 = 5;

fn options() -> Options {
    Options { durability: Durability::None, segment_bytes: 240, ..Options::default() }
}

#[derive(Debug, Default, Clone, Copy)]
struct Promised {
    acknowledged: u64,
    durable: u64,
}

async fn write(disk: &MemoryDisk) -> Promised {
    let mut promised = Promised::default();
    let Ok((db, _)) = MemoryWorld::on(disk.clone()).open(options()).await else { return promised };
    for index in 1..=WRITES {
        if db.put(key_of(index), value_of(index)).await.is_err() {
            break;
        }
        promised.acknowledged = index;
        if index == SYNCED && db.sync().await.is_ok() {
            promised.durable = index;
        }
    }
    drop(db);
    settle().await;
    promised
}

async fn calls_of_all_writes() -> u64 {
    let disk = MemoryDisk::new();
    assert_eq!(write(&disk).await.acknowledged, WRITES);
    disk.calls().len() as u64
}

fn has_provisional(disk: &MemoryDisk) -> bool {
    disk.everything().keys().any(|path| path.extension().is_some_and(|extension| extension == "next"))
}

/// Recovers, and checks that at least `least` writes are there, and all acknowledged ones if the shutdown is called clean.
async fn check(disk: MemoryDisk, least: u64, promised: Promised, what: &str) {
    let world = MemoryWorld::on(disk.clone());
    let (db, recovery) = world.open(options()).await.unwrap_or_else(|error| panic!("{what}: {error}"));
    let recovered = numbered_prefix(&db, WRITES).await;
    assert!(recovered >= least, "{what}: {recovered} of {least} writes");
    assert!(!recovery.closed_cleanly || recovered >= promised.acknowledged, "{what}: a loss is not reported");
    assert!(!has_provisional(&disk), "{what}: a provisional segment remains");
    db.close().await.expect("closing");
}

fn power_losses(disk: &MemoryDisk, seed: u64) -> impl Iterator<Item = MemoryDisk> {
    let parts = (0..6).map(move |part| Keep::Part(seed * 6 + part));
    parts.chain([Keep::Nothing]).map(|keep| disk.after_power_loss(keep))
}

#[test]
fn a_killed_process_keeps_every_write_and_a_power_loss_every_synced_one() {
    run(async {
        let mut provisional = 0;
        for call in 0..=calls_of_all_writes().await {
            let disk = MemoryDisk::new();
            disk.arrange(Trouble::PowerLoss(call));
            let promised = write(&disk).await;
            provisional += u32::from(has_provisional(&disk));
            check(disk.after_kill(), promised.acknowledged, promised, &format!("killed at {call}")).await;
            for survivor in power_losses(&disk, call) {
                check(survivor, promised.durable, promised, &format!("power lost at {call}")).await;
            }
        }
        assert!(provisional > 3, "no rotation was interrupted");
    });
}

#[test]
fn a_failed_call_loses_no_acknowledged_write() {
    run(async {
        for call in 0..calls_of_all_writes().await {
            let disk = MemoryDisk::new();
            disk.arrange(Trouble::FailCall(call));
            let promised = write(&disk).await;
            let (killed, what) = (disk.after_kill(), format!("call {call} failed"));
            check(killed.clone(), promised.acknowledged, promised, &what).await;
            // What was recovered is durable.
            check(killed.after_power_loss(Keep::Nothing), promised.acknowledged, promised, &what).await;
        }
    });
}

#[test]
fn the_recovery_of_an_interrupted_rotation_survives_a_crash_at_every_call() {
    run(async {
        for call in 0..calls_of_all_writes().await {
            let disk = MemoryDisk::new();
            disk.arrange(Trouble::PowerLoss(call));
            let promised = write(&disk).await;
            if !has_provisional(&disk) {
                continue;
            }
            for second in 0.. {
                let (killed, what) = (disk.after_kill(), format!("killed at {call}, and at {second} of recovery"));
                killed.arrange(Trouble::PowerLoss(second));
                if MemoryWorld::on(killed.clone()).open(options()).await.is_ok() {
                    break;
                }
                check(killed.after_kill(), promised.acknowledged, promised, &what).await;
                check(killed.after_power_loss(Keep::Part(second)), promised.durable, promised, &what).await;
            }
        }
    });
}

#[test]
fn a_write_that_rotates_waits_for_no_sync_and_all_readers_see_it() {
    run(async {
        let world = MemoryWorld::new();
        let (db, _) = world.open(options()).await.expect("opening");
        let (syncs, mut written) = (world.disk.count("sync"), 0);
        while !has_provisional(&world.disk) {
            written += 1;
            db.put(key_of(written), value_of(written)).await.expect("a write");
            assert!(written < WRITES, "the log did not rotate in the background");
        }
        assert!(world.disk.count("sync") <= syncs + 2, "the whole rotation was awaited");
        let other = MemoryWorld::on(world.disk.after_kill());
        let (view, _) = engine::Db::open_read_only(other, Path::new(DIRECTORY), options()).await.expect("a view");
        assert_eq!(numbered_prefix(&view, written).await, written);
        assert_eq!(db.changes(Sequence(1)).next(100).await.expect("changes").len() as u64, written);
    });
}

#[test]
fn a_kill_during_a_rotation_of_synced_writes_is_no_clean_shutdown() {
    run(async {
        let options = Options { durability: Durability::Always, ..options() };
        for call in 0.. {
            let world = MemoryWorld::new();
            let (db, _) = world.open(options.clone()).await.expect("opening");
            world.disk.arrange(Trouble::PowerLoss(world.disk.calls().len() as u64 + call));
            let mut is_killed = false;
            for index in 1..=WRITES {
                is_killed |= db.put(key_of(index), value_of(index)).await.is_err();
            }
            if !is_killed {
                return assert!(world.disk.count("create") > 5, "the log did not rotate");
            }
            let (_, recovery) = MemoryWorld::on(world.disk.after_kill()).open(options.clone()).await.expect("recovery");
            assert!(!recovery.closed_cleanly, "killed at {call}");
        }
    });
}
