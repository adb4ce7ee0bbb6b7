//! Scheduled backups to a failing object store, while nodes crash. `bucket.rs` checks throughout that the kept backups are whole.
//! Then every disk is erased, and the cluster is restored from the store alone. `ARCHIVE_SEEDS=7..7` replays one seed.
//! `operations.rs` adds membership changes, rebuilds, wrong clocks, an upgrade and overload.

mod bucket;
mod nodes;
mod operations;

use std::collections::BTreeSet;
use std::ops::RangeInclusive;
use std::path::Path;
use std::time::Duration;

use cluster::metadata::CLUSTER_VERSION;
use stormglass_client::Level;
use stormglass_runtime::{Simulator, run_sealed};
use stormglass_server::archive::{Catalog, StoredBackup, Task};
use stormglass_world::NodeId;

use self::bucket::{FAULTS, Fault};
use self::nodes::Cluster;

const SECOND_MICROS: u64 = 1_000_000;
const KEEP: usize = 2;
const NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];
const TIMEOUT: Duration = Duration::from_secs(5);

fn seeds(quick: &str, thorough: &str) -> RangeInclusive<u64> {
    let seeds = std::env::var("ARCHIVE_SEEDS").unwrap_or_else(|_| crate::quick_or_thorough(quick, thorough).into());
    let (first, last) = seeds.split_once("..").expect("ARCHIVE_SEEDS is FIRST..LAST");
    first.parse().unwrap()..=last.parse().unwrap()
}

/// Returns the faults of the store that occurred.
async fn run_with_faults(simulator: Simulator) -> BTreeSet<Fault> {
    let mut rng = simulator.rng("faults");
    let mut cluster = Cluster::form(simulator.clone()).await;
    cluster.bucket.state().faults_per_thousand = rng.within(5..60);
    for _ in 0..10 {
        cluster.write_for(rng.below(10 * SECOND_MICROS)).await;
        let node = *rng.pick(&NODES).unwrap();
        let micros = cluster.begin_fault(node, &mut rng);
        cluster.write_for(micros).await;
        cluster.end_fault(node);
    }
    cluster.expect_retention(&NODES).await;
    cluster.restore_from_nothing().await;
    cluster.bucket.state().faults.clone()
}

/// In seed 9, a former leader and its successor begin backups together.
#[test]
fn kept_backups_stay_whole_under_faults_and_restore_every_acknowledged_write() {
    let seeds = seeds("8..9", "1..300");
    let mut faults = BTreeSet::new();
    for seed in seeds.clone() {
        println!("seed {seed}");
        faults.extend(run_sealed(seed, run_with_faults).value);
    }
    assert!(seeds.count() == 1 || faults == FAULTS.into(), "only {faults:?} occurred");
}

#[test]
fn backups_go_on_without_a_dead_node_and_restore_it_too() {
    let run = async |simulator| {
        let mut cluster = Cluster::form(simulator).await;
        cluster.machines[&NODES[2]].kill();
        cluster.write_for(15 * SECOND_MICROS).await;
        cluster.expect_backups(KEEP + 1, 60).await;
        cluster.restore_from_nothing().await;
    };
    assert_eq!(run_sealed(1, run).trace, run_sealed(1, run).trace);
}

#[test]
fn restored_nodes_with_a_shorter_retention_leave_the_backups_of_the_lost_cluster_alone() {
    run_sealed(1, async |simulator| {
        let mut cluster = Cluster::form_with(simulator, NODES.len(), 10, CLUSTER_VERSION).await;
        cluster.write_for(10 * SECOND_MICROS).await;
        cluster.expect_backups(KEEP + 1, 60).await;
        cluster.restore_from_nothing().await;
    });
}

/// Five nodes keep their metadata quorum without two, so the schedule goes on. Only those two have some of the writes.
async fn lose_two_of_five(simulator: Simulator) -> Cluster {
    let mut cluster = Cluster::form_with(simulator, 5, KEEP, CLUSTER_VERSION).await;
    cluster.machines[&NodeId(3)].kill();
    cluster.write_for(15 * SECOND_MICROS).await;
    cluster.expect_backups(2, 60).await;
    for node in [4, 5] {
        cluster.machines[&NodeId(node)].kill();
    }
    cluster
}

#[test]
fn backups_of_nodes_that_lost_their_disks_do_not_displace_the_last_one_with_their_writes() {
    let run = async |simulator| {
        let mut cluster = lose_two_of_five(simulator).await;
        for node in [4, 5] {
            cluster.machines[&NodeId(node)].disk().replace(None);
        }
        [3, 4, 5].into_iter().for_each(|node| cluster.start(NodeId(node)));
        cluster.expect_backups(KEEP + 4, 90).await;
        let stored = Catalog::read(&*cluster.bucket, None).await.unwrap().complete();
        assert!(stored.len() <= KEEP + 2 && stored.last().unwrap().is_degraded(), "{stored:?}");
        cluster.restore_from_nothing().await;
    };
    for seed in 1..=crate::quick_or_thorough(1, 20) {
        run_sealed(seed, run);
    }
}

#[test]
fn the_last_backup_before_two_nodes_went_down_stays_until_they_return() {
    let run = async |simulator| {
        let cluster = lose_two_of_five(simulator).await;
        cluster.start(NodeId(3));
        cluster.expect_backups(KEEP + 4, 120).await;
        let stored = Catalog::read(&*cluster.bucket, None).await.unwrap().complete();
        assert!(!stored[0].is_degraded() && stored[1..].iter().all(StoredBackup::is_degraded), "{stored:?}");
        let file = format!("/backups/n1/backup-{:020}.log", stored[0].number);
        let is_in_folder = || cluster.machines[&NodeId(1)].disk().content(Path::new(&file)).is_some();
        assert!(is_in_folder());

        [4, 5].into_iter().for_each(|node| cluster.start(NodeId(node)));
        cluster.expect_backups(KEEP + 4, 90).await;
        let later = Catalog::read(&*cluster.bucket, None).await.unwrap().backups();
        assert!(later.len() <= KEEP + 1 && !later.iter().any(StoredBackup::is_degraded), "{later:?}");
        assert!(!is_in_folder());
        assert_eq!(cluster.bucket.state().orphans(), [""; 0]);
    };
    for seed in 1..=crate::quick_or_thorough(1, 20) {
        run_sealed(seed, run);
    }
}

#[test]
fn a_backup_that_does_not_fit_on_the_data_disks_fails_and_no_write_does() {
    run_sealed(1, async |simulator| {
        let mut cluster = Cluster::form(simulator).await;
        let mut rng = cluster.simulator.rng("value");
        let large: Vec<u8> = (0..50_000).flat_map(|_| rng.next_u64().to_le_bytes()).collect();
        cluster.client.put("large", &large[..]).level(Level::All).await.unwrap();
        cluster.expect_backups(2, 60).await;
        // In a new folder, a backup copies every table. There is room for that or for a compaction, but not for both.
        cluster.folder = "/other";
        for node in NODES {
            cluster.machines[&node].kill();
            cluster.machines[&node].disk().leave_room(large.len() as u64 * 5 / 4);
            cluster.start(node);
        }
        cluster.simulator.sleep_micros(5 * SECOND_MICROS).await;
        for number in 0..100 {
            cluster.client.put(number.to_string(), "small").level(Level::All).await.unwrap();
            cluster.simulator.sleep_micros(SECOND_MICROS / 10).await;
        }
        assert!(cluster.status.report().failures[&Task::Schedule] >= 2);
        NODES.iter().for_each(|node| cluster.machines[node].disk().leave_room(1 << 30));
        cluster.expect_backups(2, 60).await;
    });
}

#[test]
fn a_slow_store_does_not_suspend_the_retention_of_the_folder() {
    run_sealed(1, async |simulator| {
        let mut cluster = Cluster::form(simulator).await;
        let mut rng = cluster.simulator.rng("value");
        let large: Vec<u8> = (0..8_000).flat_map(|_| rng.next_u64().to_le_bytes()).collect();
        cluster.client.put("large", large).level(Level::All).await.unwrap();
        cluster.bucket.state().extra_latency_micros = SECOND_MICROS;
        for _ in 0..65 {
            cluster.write_for(4 * SECOND_MICROS).await;
            for node in NODES {
                // Also the one in upload, the next to upload, and two that were made since the last pruning.
                let backups = cluster.backups_in_folder(node);
                assert!(backups <= KEEP + 4, "{node} has {backups} backups");
            }
        }
        let completed = cluster.bucket.state().completed.len();
        assert!(completed >= 5, "{completed} backups reached the bucket");
        assert!(cluster.bucket.state().chunks_deleted > 100);
        assert_eq!(cluster.status.report().failures.values().sum::<u64>(), 0);
    });
}

#[test]
fn backups_complete_in_a_store_that_is_slower_than_the_schedule() {
    run_sealed(1, async |simulator| {
        let cluster = Cluster::form(simulator).await;
        cluster.bucket.state().extra_latency_micros = 2 * SECOND_MICROS;
        cluster.expect_backups(4, 150).await;
    });
}

#[test]
fn unchanged_files_are_not_uploaded_again_even_after_all_backup_folders_are_lost() {
    run_sealed(1, async |simulator| {
        let mut cluster = Cluster::form(simulator).await;
        let mut rng = cluster.simulator.rng("value");
        let large: Vec<u8> = (0..10_000).flat_map(|_| rng.next_u64().to_le_bytes()).collect();
        cluster.client.put("large", large).level(Level::All).await.unwrap();
        cluster.expect_backups(8, 60).await;
        cluster.folder = "/other";
        for node in NODES {
            cluster.machines[&node].kill();
            cluster.start(node);
        }
        cluster.expect_backups(2, 15).await;
        assert!(cluster.status.report().bytes_uploaded > 3 * 80_000);
        assert_eq!(cluster.bucket.state().chunks_repeated, 0);
    });
}
