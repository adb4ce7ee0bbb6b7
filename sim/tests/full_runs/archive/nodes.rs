//! Simulated nodes that back up to one bucket on a schedule, and their restore from that bucket alone.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use bytes::Bytes;
use cluster::client::requester::Requester;
use cluster::config::NodeConfig;
use cluster::metadata::CLUSTER_VERSION;
use cluster::node::Node;
use serde_json::json;
use stormglass_client::{Client, Level};
use stormglass_runtime::{NodeSettings, NodeWorld, SimulatedNode, Simulator, Survival};
use stormglass_server::archive::{Catalog, Connect, Index, Policy, Status, download};
use stormglass_world::any::AnyClusterWorld;
use stormglass_world::{AnyWorld, ClientId, NodeId, Rng, TaskHandle};

use super::bucket::Bucket;
use super::{KEEP, NODES, SECOND_MICROS, TIMEOUT};

pub(super) struct Cluster {
    pub(super) simulator: Simulator,
    pub(super) machines: BTreeMap<NodeId, SimulatedNode>,
    /// The initial members. Other machines wait to be added.
    founders: Vec<NodeId>,
    /// The cluster version at the bootstrap.
    version: u32,
    pub(super) bucket: Arc<Bucket>,
    pub(super) policy: Policy,
    connect: Connect,
    /// Of all nodes together.
    pub(super) status: Status,
    pub(super) folder: &'static str,
    pub(super) client: Client,
    acknowledged: Vec<String>,
}

pub(super) fn value(key: &str) -> String {
    key.repeat(20)
}

pub(super) fn client(simulator: &Simulator, id: u64) -> Client {
    Client::builder().timeout(Duration::from_secs(1)).in_world(simulator.client(ClientId(id), None), NODES[0], &[])
}

impl Cluster {
    pub(super) async fn form(simulator: Simulator) -> Self {
        Self::form_with(simulator, NODES.len(), KEEP, CLUSTER_VERSION).await
    }

    pub(super) async fn form_with(simulator: Simulator, node_count: usize, keep: usize, version: u32) -> Self {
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
        let founders: Vec<NodeId> = (1..).map(NodeId).take(node_count).collect();
        let cluster = Self {
            machines: founders.iter().map(|node| (*node, simulator.node(*node, NodeSettings::default()))).collect(),
            founders,
            version,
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

    pub(super) fn start(&self, node: NodeId) {
        let nodes: Vec<String> = self.founders.iter().map(|node| format!("{node}: '{node}:7101'")).collect();
        let partitions = nodes.len().next_power_of_two();
        let mut text =
            format!("node: {node}\ndata: /data\npartitions: {partitions}\nnodes: {{ {} }}\n", nodes.join(", "));
        if !self.founders.contains(&node) {
            text += &format!("listen: '{node}:7101'\n");
        }
        let config = NodeConfig::parse(Path::new("/node.yaml"), &text).unwrap();
        let policy = self.policy.clone();
        let connect = self.connect.clone();
        let status = self.status.clone();
        let folder = Path::new(self.folder);
        let version = self.version;
        self.machines[&node].start(async move |world: NodeWorld| {
            let node = Node::start_at_version(world, config, BTreeMap::new(), version).await.unwrap();
            node.keep_backups_in(folder);
            tokio::join!(node.serve(), stormglass_server::archive::run(node.clone(), policy, connect, status));
        });
    }

    /// A client that asks only `node`.
    pub(super) async fn connect(&self, node: NodeId) -> Requester {
        Requester::new((self.connect)(node, String::new()).await.unwrap(), node)
    }

    /// Fails the store or `node`, and returns for how many microseconds.
    pub(super) fn begin_fault(&self, node: NodeId, rng: &mut Rng) -> u64 {
        let micros = rng.below(10 * SECOND_MICROS);
        match rng.below(4) {
            0 => self.bucket.state().down_until_micros = self.simulator.now_micros() + micros,
            1 => self.machines[&node].pause(),
            2 => _ = self.machines[&node].kill(),
            _ => _ = self.machines[&node].power_loss(Survival::Random),
        }
        micros
    }

    pub(super) fn end_fault(&self, node: NodeId) {
        if self.machines[&node].is_running() { self.machines[&node].resume() } else { self.start(node) }
    }

    pub(super) async fn write_for(&mut self, micros: u64) {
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
    pub(super) async fn expect_backups(&self, count: usize, seconds_max: u64) {
        let completed = || self.bucket.state().completed.len();
        let wanted = completed() + count;
        let deadline = self.simulator.now_micros() + seconds_max * SECOND_MICROS;
        while completed() < wanted {
            if self.simulator.now_micros() >= deadline {
                panic!("backups have stopped: {:?}\n{}", self.status.report(), self.describe_backups().await);
            }
            self.simulator.sleep_micros(SECOND_MICROS / 10).await;
        }
    }

    /// Each node's system table, which has the reason for a failing task.
    async fn describe_backups(&self) -> String {
        let mut text = String::new();
        for node in self.machines.keys() {
            let table = self.connect(*node).await.system_table("backups", Bytes::new(), TIMEOUT).await;
            text += &format!("{node}: {:?}\n", table.map(|rows| json!(rows).to_string()));
        }
        text
    }

    pub(super) fn backups_in_folder(&self, node: NodeId) -> usize {
        let files = (1..500).map(|number| format!("/backups/{node}/backup-{number:020}.log"));
        files.filter_map(|file| self.machines[&node].disk().content(Path::new(&file))).count()
    }

    /// Once the faults have ended, the store and the folders of `members` come to hold only the kept backups.
    pub(super) async fn expect_retention(&self, members: &[NodeId]) {
        self.bucket.state().faults_per_thousand = 0;
        self.simulator.sleep_micros(60 * SECOND_MICROS).await;
        self.expect_backups(KEEP + 1, 20).await;

        let stored = Catalog::read(&*self.bucket, None).await.unwrap().backups();
        assert!(stored.len() <= KEEP + 1, "{stored:?}");
        assert!(self.bucket.state().chunks_deleted > 0);
        let state = self.bucket.state();
        for orphan in state.orphans() {
            // Members stop listing a former member's chunks once its last part is pruned. Here a request's delay can exceed the retention.
            let is_of_member = members.iter().any(|node| orphan.contains(&format!("/{node}/")));
            assert!(!is_of_member && state.written_late.contains(orphan), "no index names {orphan}");
        }
        for node in members {
            let backups = self.backups_in_folder(*node);
            assert!((KEEP..=KEEP + 1).contains(&backups), "{node} has {backups} backups");
        }
    }

    /// Restores the cluster, which must have every acknowledged write.
    pub(super) async fn restore_from_nothing(&mut self) {
        self.erase_and_restore().await;
        let client = client(&self.simulator, 2);
        assert!(self.acknowledged.len() >= 10);
        for key in &self.acknowledged {
            assert_eq!(client.get(key).level(Level::Quorum).await.unwrap(), Some(value(key).into()), "{key}");
        }
    }

    /// Restores the newest backup that is not degraded, and returns its number.
    pub(super) async fn erase_and_restore(&mut self) -> u32 {
        for machine in self.machines.values() {
            machine.kill();
            machine.disk().replace(None);
        }
        self.bucket.state().seal();
        let complete = Catalog::read(&*self.bucket, None).await.unwrap().complete();
        let backup = complete.into_iter().rfind(|backup| !backup.is_degraded()).unwrap();
        let mut members = Index::read(&*self.bucket, backup.parts.values().next().unwrap()).await.unwrap().excluded;
        members.extend(backup.parts.keys());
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
        for node in members {
            self.start(node);
            self.simulator.sleep_micros(2 * SECOND_MICROS).await;
        }
        self.expect_backups(KEEP + 1, 120).await;
        backup.number
    }
}
