//! Scheduled backups to a failing object store, while nodes crash. `bucket.rs` checks throughout that the kept backups are whole.
//! Then every disk is erased, and the cluster is restored from the store alone. `ARCHIVE_SEEDS=7..7` replays one seed.

mod bucket;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use cluster::config::NodeConfig;
use cluster::metadata::CLUSTER_VERSION;
use cluster::node::Node;
use stormglass_archive::{Catalog, Connect, Policy, Status, StoredBackup, Task, download};
use stormglass_client::{Client, Level};
use stormglass_runtime::{NodeSettings, NodeWorld, SimulatedNode, Simulator, Survival, run_sealed};
use stormglass_world::any::AnyClusterWorld;
use stormglass_world::{AnyWorld, ClientId, NodeId, TaskHandle};

use self::bucket::{Bucket, FAULTS, Fault};

const SECOND_MICROS: u64 = 1_000_000;
const KEEP: usize = 2;
const NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

struct Cluster {
    simulator: Simulator,
    machines: BTreeMap<NodeId, SimulatedNode>,
    bucket: Arc<Bucket>,
    policy: Policy,
    connect: Connect,
    /// Of all nodes together.
    status: Status,
    folder: &'static str,
    client: Client,
    acknowledged: Vec<String>,
}

fn value(key: &str) -> String {
    key.repeat(20)
}

fn client(simulator: &Simulator, id: u64) -> Client {
    Client::builder().timeout(Duration::from_secs(1)).in_world(simulator.client(ClientId(id), None), NODES[0], &[])
}

impl Cluster {
    async fn form(simulator: Simulator) -> Self {
        Self::form_with(simulator, NODES.len(), KEEP).await
    }

    async fn form_with(simulator: Simulator, node_count: usize, keep: usize) -> Self {
        let bucket = Arc::new(Bucket::new(&simulator));
        let mut policy = Policy::default();
        policy.interval = Some(Duration::from_secs(3));
        policy.keep = Some(keep);
        policy.store = Some(bucket.clone());
        policy.chunk_bytes = 1024;
        let ids = AtomicU64::new(100);
        let dialler = simulator.clone();
        let connect: Connect = Arc::new(move |node, _| {
            let world = dialler.client(ClientId(ids.fetch_add(1, Ordering::Relaxed)), Some(node));
            Box::pin(std::future::ready(Ok(AnyClusterWorld::new(world))))
        });
        let nodes = (1..).map(NodeId).take(node_count);
        let cluster = Self {
            machines: nodes.map(|node| (node, simulator.node(node, NodeSettings::default()))).collect(),
            client: client(&simulator, 1),
            simulator,
            bucket,
            policy,
            connect,
            status: Status::default(),
            folder: "/backups",
            acknowledged: Vec::new(),
        };
        cluster.machines.keys().for_each(|node| cluster.start(*node));
        cluster.simulator.sleep_micros(5 * SECOND_MICROS).await;
        cluster
    }

    fn start(&self, node: NodeId) {
        let nodes: Vec<String> = self.machines.keys().map(|node| format!("{node}: '{node}:7101'")).collect();
        let partitions = nodes.len().next_power_of_two();
        let text = format!("node: {node}\ndata: /data\npartitions: {partitions}\nnodes: {{ {} }}\n", nodes.join(", "));
        let config = NodeConfig::parse(Path::new("/node.yaml"), &text).unwrap();
        let policy = self.policy.clone();
        let connect = self.connect.clone();
        let status = self.status.clone();
        let folder = Path::new(self.folder);
        self.machines[&node].start(async move |world: NodeWorld| {
            let node = Node::start_at_version(world, config, BTreeMap::new(), CLUSTER_VERSION).await.unwrap();
            node.keep_backups_in(folder);
            tokio::join!(node.serve(), stormglass_archive::run(node.erased(), policy, connect, status));
        });
    }

    async fn write_for(&mut self, micros: u64) {
        let end = self.simulator.now_micros() + micros;
        while self.simulator.now_micros() < end {
            let key = self.simulator.now_micros().to_string();
            match self.client.put(&key, value(&key)).level(Level::Quorum).await {
                Ok(_) => self.acknowledged.push(key),
                Err(error) => assert!(!error.code.is_caller_error(), "{error}"),
            }
            self.simulator.sleep_until_micros(end.min(self.simulator.now_micros() + SECOND_MICROS / 2)).await;
        }
    }

    /// Waits until so many more backups have become complete in the store.
    async fn expect_backups(&self, count: usize, seconds_max: u64) {
        let completed = || self.bucket.state().completed.len();
        let wanted = completed() + count;
        let deadline = self.simulator.now_micros() + seconds_max * SECOND_MICROS;
        while completed() < wanted {
            assert!(self.simulator.now_micros() < deadline, "backups have stopped: {:?}", self.status.report());
            self.simulator.sleep_micros(SECOND_MICROS / 10).await;
        }
    }

    fn backups_in_folder(&self, node: NodeId) -> usize {
        let files = (1..500).map(|number| format!("/backups/{node}/backup-{number:020}.log"));
        files.filter_map(|file| self.machines[&node].disk().content(Path::new(&file))).count()
    }

    /// Restores the newest backup that is not degraded.
    async fn restore_from_nothing(&mut self) {
        for machine in self.machines.values() {
            machine.kill();
            machine.disk().replace(None);
        }
        self.bucket.state().seal();
        let complete = Catalog::read(&*self.bucket, None).await.unwrap().complete();
        let backup = complete.into_iter().rfind(|backup| !backup.is_degraded()).unwrap();
        for (node, part) in backup.parts {
            let bucket = self.bucket.clone();
            let restoring = self.machines[&node].start(async move |world: NodeWorld| {
                let folder = Path::new("/download");
                download(&AnyWorld::new(world.clone()), &*bucket, &part, folder).await.unwrap();
                cluster::backup::restore(world, folder, None, Path::new("/data")).await.unwrap();
            });
            restoring.join().await.unwrap();
            self.machines[&node].power_loss(Survival::Nothing);
        }
        self.policy.keep = Some(KEEP);
        for node in self.machines.keys() {
            self.start(*node);
            self.simulator.sleep_micros(2 * SECOND_MICROS).await;
        }
        self.expect_backups(KEEP + 1, 120).await;
        let client = client(&self.simulator, 2);
        assert!(self.acknowledged.len() >= 10);
        for key in &self.acknowledged {
            assert_eq!(client.get(key).level(Level::Quorum).await.unwrap(), Some(value(key).into()), "{key}");
        }
    }
}

/// Returns the faults of the store that occurred.
async fn run_with_faults(simulator: Simulator) -> BTreeSet<Fault> {
    let mut rng = simulator.rng("faults");
    let mut cluster = Cluster::form(simulator.clone()).await;
    cluster.bucket.state().faults_per_thousand = rng.within(5..60);
    for _ in 0..10 {
        cluster.write_for(rng.below(10 * SECOND_MICROS)).await;
        let node = *rng.pick(&NODES).unwrap();
        let micros = rng.below(10 * SECOND_MICROS);
        match rng.below(4) {
            0 => cluster.bucket.state().down_until_micros = simulator.now_micros() + micros,
            1 => cluster.machines[&node].pause(),
            2 => _ = cluster.machines[&node].kill(),
            _ => _ = cluster.machines[&node].power_loss(Survival::Random),
        }
        cluster.write_for(micros).await;
        if cluster.machines[&node].is_running() { cluster.machines[&node].resume() } else { cluster.start(node) }
    }
    cluster.bucket.state().faults_per_thousand = 0;
    simulator.sleep_micros(60 * SECOND_MICROS).await;
    cluster.expect_backups(KEEP + 1, 20).await;

    let stored = Catalog::read(&*cluster.bucket, None).await.unwrap().backups();
    assert!(stored.len() <= KEEP + 1, "{stored:?}");
    assert!(cluster.bucket.state().chunks_deleted > 0);
    assert_eq!(cluster.bucket.state().orphans(), [""; 0]);
    for node in NODES {
        let backups = cluster.backups_in_folder(node);
        assert!((KEEP..=KEEP + 1).contains(&backups), "{node} has {backups} backups");
    }
    cluster.restore_from_nothing().await;
    cluster.bucket.state().faults.clone()
}

/// In seed 9, a former leader and its successor begin backups together.
#[test]
fn kept_backups_stay_whole_under_faults_and_restore_every_acknowledged_write() {
    let seeds = std::env::var("ARCHIVE_SEEDS").unwrap_or_else(|_| crate::quick_or_thorough("8..9", "1..300").into());
    let (first, last) = seeds.split_once("..").expect("ARCHIVE_SEEDS is FIRST..LAST");
    let mut faults = BTreeSet::new();
    for seed in first.parse::<u64>().unwrap()..=last.parse().unwrap() {
        println!("seed {seed}");
        faults.extend(run_sealed(seed, run_with_faults).value);
    }
    assert!(first == last || faults == FAULTS.into(), "only {faults:?} occurred");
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
        let mut cluster = Cluster::form_with(simulator, NODES.len(), 10).await;
        cluster.write_for(10 * SECOND_MICROS).await;
        cluster.expect_backups(KEEP + 1, 60).await;
        cluster.restore_from_nothing().await;
    });
}

/// Five nodes keep their metadata quorum without two, so the schedule goes on. Only those two have some of the writes.
async fn lose_two_of_five(simulator: Simulator) -> Cluster {
    let mut cluster = Cluster::form_with(simulator, 5, KEEP).await;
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
        for _ in 0..40 {
            cluster.write_for(4 * SECOND_MICROS).await;
            for node in NODES {
                // Also the one in upload, the next to upload, and two that were made since the last pruning.
                let backups = cluster.backups_in_folder(node);
                assert!(backups <= KEEP + 4, "{node} has {backups} backups");
            }
        }
        assert!(cluster.bucket.state().completed.len() >= 5);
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
