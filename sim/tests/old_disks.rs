//! Opens the disks of clusters below version 5, also with a dead member and under crashes.
//!
//! 0.1.5 stopped each simulated cluster in mid-work. The archive has its files, the writes that it had acknowledged, and the program
//! that recorded them. `cluster/group/src/upgrade` is what this tests.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use bytes::Bytes;
use cluster::config::NodeConfig;
use cluster::metadata::{Answer, Command as Change, Metadata, OLDEST_SERVED_VERSION, Request};
use cluster::node::Node;
use serde::Deserialize;
use serde_json::Value;
use stormglass_client::{Client, Error, Event, Level, Start, cells};
use stormglass_runtime::{NodeSettings, NodeWorld, SimulatedNode, Simulator, Survival, run_sealed};
use stormglass_world::{ClientId, Disk, File, NodeId, Rng, TaskHandle, World};

const ARCHIVE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../.ci/released/simulated/d0f6c74d-disks.txz");
const SECOND_MICROS: u64 = 1_000_000;

/// How long a cluster without faults may take to serve a read, or to finish what it had begun.
const PATIENCE_MICROS: u64 = 60 * SECOND_MICROS;

/// The file `writes.json`.
#[derive(Clone, Deserialize)]
struct Recording {
    /// 0 for a fixed ring.
    version: u32,
    work: String,
    stopped_micros: u64,
    /// By keyspace and key: the last acknowledged value, and later ones of unknown outcome. `null` is no value.
    possible: BTreeMap<String, BTreeMap<String, Vec<Value>>>,
}

/// The stored files of one node.
#[derive(Clone)]
struct OldDisk {
    config: NodeConfig,
    /// Parents come first. A folder has no content.
    entries: Vec<(PathBuf, Option<Bytes>)>,
}

impl OldDisk {
    fn read(root: &Path) -> Self {
        let text = std::fs::read_to_string(root.join("node.yaml")).unwrap();
        let config = NodeConfig::parse(Path::new("/node.yaml"), &text).unwrap();
        let mut entries = Vec::new();
        let mut unread = vec![PathBuf::from("data")];
        while let Some(path) = unread.pop() {
            let stored = root.join(&path);
            if stored.is_dir() {
                unread.extend(stored.read_dir().unwrap().map(|entry| path.join(entry.unwrap().file_name())));
            }
            let content = stored.is_file().then(|| std::fs::read(&stored).unwrap().into());
            entries.push((Path::new("/").join(path), content));
        }
        entries.sort();
        Self { config, entries }
    }

    async fn write_to(self, world: NodeWorld) {
        let disk = world.disk();
        for (path, content) in self.entries {
            if let Some(content) = content {
                let file = disk.create(&path).await.unwrap();
                file.append(vec![content]).await.unwrap();
                file.sync().await.unwrap();
            } else {
                disk.create_dir(&path).await.unwrap();
            }
            disk.sync_dir(path.parent().unwrap()).await.unwrap();
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Condition {
    AllStart,
    /// It starts only after the others have served every write.
    DeadMember,
    Crashes,
}

struct Machine {
    machine: SimulatedNode,
    config: NodeConfig,
}

impl Machine {
    fn start(&self) {
        let config = self.config.clone();
        self.machine.start(async move |world: NodeWorld| {
            Node::start_as_configured(world, config, None).await.unwrap().serve().await;
        });
    }
}

struct Cluster {
    simulator: Simulator,
    machines: Vec<Machine>,
    recording: Recording,
}

impl Cluster {
    async fn load(simulator: Simulator, recording: Recording, disks: Vec<OldDisk>) -> Self {
        simulator.sleep_micros(recording.stopped_micros + SECOND_MICROS).await;
        let mut machines = Vec::new();
        for disk in disks {
            let config = disk.config.clone();
            let machine = simulator.node(config.node, NodeSettings::default());
            machine.start(move |world| disk.write_to(world)).join().await.unwrap();
            machine.kill();
            machines.push(Machine { machine, config });
        }
        Self { simulator, machines, recording }
    }

    /// Crashes nodes from their first start until well after the upgrade.
    async fn crash_nodes(&self, rng: &mut Rng) {
        for _ in 0..12 {
            let longest = *rng.pick(&[20_000, 400_000, 2 * SECOND_MICROS]).unwrap();
            self.simulator.sleep_micros(rng.below(longest)).await;
            let victim = rng.pick(&self.machines).unwrap();
            victim.machine.power_loss(Survival::Random);
            victim.start();
        }
    }

    fn client(&self, id: u64, node: NodeId) -> Client {
        let world = self.simulator.client(ClientId(id), None);
        Client::builder().timeout(Duration::from_secs(2)).without_session().in_world(world, node, &[])
    }

    /// Repeats an attempt until it succeeds.
    async fn eventually<T>(&self, what: &str, attempt: impl AsyncFn() -> Result<T, Error>) -> T {
        let deadline = self.simulator.now_micros() + PATIENCE_MICROS;
        loop {
            match attempt().await {
                Ok(value) => return value,
                Err(error) => assert!(self.simulator.now_micros() < deadline, "{what}: {error}"),
            }
            self.simulator.sleep_micros(SECOND_MICROS / 5).await;
        }
    }

    async fn metadata(&self, client: &Client) -> Metadata {
        self.eventually("the metadata", async || client.admin().topology(false).await).await
    }

    async fn check_writes(&self, client: &Client) {
        for (keyspace, keys) in &self.recording.possible {
            for (key, possible) in keys {
                let what = format!("`{key}` of `{keyspace}`");
                let found = self.eventually(&what, async || read(client, keyspace, key).await).await;
                assert!(possible.contains(&found), "{what} is {found}, and should be one of {possible:?}");
            }
        }
        assert!(self.metadata(client).await.version() == OLDEST_SERVED_VERSION);
    }

    /// The index and the feed agree with their rows.
    async fn check_derived(&self, client: &Client) {
        if self.recording.version >= 2 {
            let documents = client.keyspace("documents");
            let rows = self.eventually("a scan", async || documents.scan().await).await;
            let mut indexed = Vec::new();
            for group in 0..3 {
                indexed.extend(self.eventually("a query", async || documents.query("group").equals(group).await).await);
            }
            indexed.sort_by(|left, right| left.key.cmp(&right.key));
            assert!(!rows.is_empty() && rows.iter().map(|row| &row.value).eq(indexed.iter().map(|row| &row.value)));
        }
        if self.recording.version >= 4 {
            let left = client.keyspace("left");
            let rows = self.eventually("a scan", async || left.scan().await).await;
            let rows: BTreeMap<Bytes, Option<Bytes>> = rows.into_iter().map(|row| (row.key, Some(row.value))).collect();
            assert!(!rows.is_empty());
            assert_eq!(self.eventually("the feed", async || replay_feed(&left).await).await, rows);
        }
    }

    /// Moves and rebuilds end, and a fixed ring has learned its addresses.
    async fn check_settles(&self, client: &Client) {
        let is_settled = async || {
            let metadata = client.admin().topology(false).await?;
            let placement = metadata.placement().unwrap();
            let is_filling = |node: &NodeId| placement.is_filling(*node, placement.disk(*node).number);
            let is_busy = placement.is_moving() || placement.members().iter().any(is_filling);
            let lacks_address = metadata.members().values().any(|member| member.address.is_empty());
            if is_busy || lacks_address { Err(Error::invalid_request(format!("{placement:?}"))) } else { Ok(()) }
        };
        self.eventually("the cluster settles", is_settled).await;
    }
}

fn parse(value: Option<&[u8]>) -> Value {
    value.map_or(Value::Null, |value| serde_json::from_slice(value).unwrap())
}

/// Reads what the recorder wrote under this name.
async fn read(client: &Client, keyspace: &str, key: &str) -> Result<Value, Error> {
    let get = async |keyspace| client.keyspace(keyspace).get(key).level(Level::Quorum).await;
    let value = match keyspace {
        "pairs" => {
            let left = get("left").await?;
            assert_eq!(left, get("right").await?, "the transactions on `{key}` are atomic");
            left
        }
        "cells" => {
            let selection = cells::Selection::of(&cells::Rows::One(key.to_string().into()), &[]);
            client.keyspace(keyspace).cells(selection).await?.pop().map(|cell| cell.value)
        }
        "settings" => {
            let name = format!("setting/{key}");
            let read = Request::Read { prefix: name.clone(), after: String::new(), stale: false };
            let Answer::Documents { documents, .. } = client.admin().metadata(read).await? else {
                panic!("no documents")
            };
            documents.get(&name).map(|setting| setting["value"].as_str().unwrap().to_string().into())
        }
        _ => get(keyspace).await?,
    };
    Ok(parse(value.as_deref()))
}

/// The last value of each key in the feed.
async fn replay_feed(client: &Client) -> Result<BTreeMap<Bytes, Option<Bytes>>, Error> {
    let mut rows = BTreeMap::new();
    let mut feed = client.watch(Start::Oldest);
    loop {
        for event in feed.page().await? {
            if let Event::Change(change) = event {
                rows.insert(change.key, change.value);
            }
        }
        if feed.is_at_end() {
            return Ok(rows);
        }
    }
}

async fn open(simulator: Simulator, recording: Recording, disks: Vec<OldDisk>, condition: Condition) {
    let mut rng = simulator.rng("old disks");
    let cluster = Cluster::load(simulator, recording, disks).await;
    // The other two have the only complete copies of a node that is rebuilt, and both are needed for a factor of two.
    let dead = match cluster.recording.work.as_str() {
        _ if condition != Condition::DeadMember => None,
        "resize" => return,
        "rebuild" => Some(2),
        _ => Some(rng.below(cluster.machines.len() as u64) as usize),
    };
    for (place, machine) in cluster.machines.iter().enumerate() {
        if Some(place) != dead {
            machine.start();
        }
    }
    if condition == Condition::Crashes {
        cluster.crash_nodes(&mut rng).await;
    }
    let client = cluster.client(1, NodeId(if dead == Some(0) { 2 } else { 1 }));
    cluster.check_writes(&client).await;
    if let Some(place) = dead {
        cluster.machines[place].start();
        cluster.check_writes(&cluster.client(2, cluster.machines[place].config.node)).await;
    }
    cluster.check_settles(&client).await;
    cluster.check_writes(&client).await;
    cluster.check_derived(&client).await;
}

fn unpack() -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    assert!(Command::new("tar").args(["-xf", ARCHIVE, "-C"]).arg(folder.path()).status().unwrap().success());
    folder
}

fn sorted_folders(parent: &Path) -> Vec<PathBuf> {
    let mut folders: Vec<PathBuf> = parent.read_dir().unwrap().map(|entry| entry.unwrap().path()).collect();
    folders.retain(|path| path.is_dir());
    folders.sort();
    folders
}

fn read_cluster(folder: &Path) -> (Recording, Vec<OldDisk>) {
    let recording = serde_json::from_slice(&std::fs::read(folder.join("writes.json")).unwrap()).unwrap();
    (recording, sorted_folders(folder).iter().map(|root| OldDisk::read(root)).collect())
}

fn open_all(condition: Condition) {
    let folder = unpack();
    let clusters = sorted_folders(folder.path());
    assert_eq!(clusters.len(), 54);
    let rounds = if condition == Condition::AllStart { 1 } else { crate::quick_or_thorough(1, 10) };
    for (seed, cluster) in (1..).zip(clusters.iter().cycle().take(rounds * clusters.len())) {
        println!("{} with seed {seed}", cluster.display());
        let (recording, disks) = read_cluster(cluster);
        run_sealed(seed, move |simulator| open(simulator, recording, disks, condition));
    }
}

#[test]
fn every_old_cluster_opens_whole() {
    open_all(Condition::AllStart);
}

#[test]
fn every_old_cluster_opens_with_a_dead_member() {
    open_all(Condition::DeadMember);
}

#[test]
fn every_old_cluster_opens_under_crashes() {
    open_all(Condition::Crashes);
}

#[test]
fn a_copy_from_before_the_upgrade_does_not_upgrade_the_cluster_again() {
    let (recording, disks) = read_cluster(&unpack().path().join("v4-write-1"));
    run_sealed(1, async move |simulator: Simulator| {
        let cluster = Cluster::load(simulator, recording, disks).await;
        let [upgraded, absent, copied] = &cluster.machines[..] else { panic!("not three nodes") };
        copied.start();
        cluster.simulator.sleep_micros(SECOND_MICROS).await;
        copied.machine.kill();
        let old_files = copied.machine.disk().copy();

        upgraded.start();
        copied.start();
        let client = cluster.client(1, upgraded.config.node);
        let change =
            Request::Change(Change::Set { name: "new".to_string(), value: Some("1".to_string()), expected: None });
        cluster.eventually("the change", async || client.admin().metadata(change.clone()).await).await;
        upgraded.machine.kill();
        copied.machine.kill();
        copied.machine.disk().replace(Some(&old_files));
        copied.machine.disk().copy_files();

        absent.start();
        copied.start();
        cluster.simulator.sleep_micros(20 * SECOND_MICROS).await;
        let client = cluster.client(2, absent.config.node);
        assert!(client.admin().topology(false).await.is_err(), "the two have forked the metadata");
        upgraded.start();
        let read = Request::Read { prefix: "setting/new".to_string(), after: String::new(), stale: false };
        let answer = cluster.eventually("the read", async || client.admin().metadata(read.clone()).await).await;
        assert!(matches!(answer, Answer::Documents { documents, .. } if documents.len() == 1));
        cluster.check_writes(&client).await;
    });
}

#[test]
fn a_cluster_whose_files_were_all_copied_is_upgraded() {
    let (recording, disks) = read_cluster(&unpack().path().join("v4-lag-1"));
    run_sealed(1, async move |simulator: Simulator| {
        let cluster = Cluster::load(simulator, recording, disks).await;
        // Each node records its files, and shuts down.
        for machine in &cluster.machines {
            let config = machine.config.clone();
            let open_and_close = async move |world: NodeWorld| {
                Node::start_as_configured(world, config, None).await.unwrap().close().await.unwrap();
            };
            machine.machine.start(open_and_close).join().await.unwrap();
            machine.machine.kill();
            machine.machine.disk().copy_files();
        }
        cluster.machines.iter().for_each(Machine::start);
        cluster.check_writes(&cluster.client(1, NodeId(1))).await;
    });
}
