//! Combines scheduled backups with the other features. Each seed runs every [`Operation`] once, in its own order, each beside a fault.
//!
//! Backups must go on after each. Half of the seeds lose all machines in the middle of one. The restored cluster must have the puts and
//! deletes that were acknowledged before its backup began.

use std::collections::BTreeMap;
use std::path::Path;

use cluster::backup::Manifest;
use cluster::backup::back_up_cluster;
use cluster::maintenance::MaintenanceTask;
use cluster::metadata::{Balance, CLUSTER_VERSION, Command, Metadata, Request};
use stormglass_client::Level;
use stormglass_runtime::{NodeSettings, Resources, Simulator, run_sealed};
use stormglass_world::{NodeId, Peer, Rng, TaskHandle};

use super::nodes::{Cluster, client, value};
use super::{KEEP, SECOND_MICROS, TIMEOUT, seeds};

const FOUNDERS: u16 = 4;
const NEWCOMER: NodeId = NodeId(FOUNDERS + 1);

/// It stays a member, so the operator and the clients ask it.
const CONTACT: NodeId = NodeId(1);

/// How long an operation may take.
const OPERATION_MICROS_MAX: u64 = 300 * SECOND_MICROS;

#[derive(Debug, Clone, Copy)]
enum Operation {
    /// A node joins, and another is drained and removed.
    Replace,
    /// A node loses its disk, with its backup folder.
    Rebuild,
    /// Rewrites a node's tables, so that later backups share no chunk with earlier ones.
    Compact,
    Upgrade,
    WrongClock,
    Isolate,
    Overload,
    /// `cluster backup`, beside the schedule.
    ManualBackup,
}

const OPERATIONS: [Operation; 8] = [
    Operation::Replace,
    Operation::Rebuild,
    Operation::Compact,
    Operation::Upgrade,
    Operation::WrongClock,
    Operation::Isolate,
    Operation::Overload,
    Operation::ManualBackup,
];

struct Operator<'a> {
    cluster: &'a Cluster,
    members: Vec<NodeId>,
    rng: Rng,
}

impl Operator<'_> {
    async fn run_beside_a_fault(&mut self, operation: Operation) {
        let cluster = self.cluster;
        let node = *self.rng.pick(&self.members[1..]).unwrap();
        let others: Vec<NodeId> = self.members.iter().copied().filter(|other| *other != node).collect();
        let mut rng = cluster.simulator.rng(&format!("fault beside {operation:?}"));
        let victim = *rng.pick(&others).unwrap();
        println!("{} s: {operation:?} of {node}, fault of {victim}", cluster.simulator.now_micros() / SECOND_MICROS);
        let fault = async {
            cluster.simulator.sleep_micros(rng.below(4 * SECOND_MICROS)).await;
            cluster.simulator.sleep_micros(cluster.begin_fault(victim, &mut rng)).await;
            cluster.end_fault(victim);
        };
        tokio::select! {
            biased;
            _ = async { tokio::join!(self.run(operation, node), fault) } => {}
            () = cluster.simulator.sleep_micros(OPERATION_MICROS_MAX) => panic!("{operation:?} did not end"),
        }
        cluster.expect_backups(2, 180).await;
    }

    async fn run(&mut self, operation: Operation, node: NodeId) {
        let cluster = self.cluster;
        let machine = &cluster.machines[&node];
        let micros = self.rng.within(SECOND_MICROS..15 * SECOND_MICROS);
        match operation {
            Operation::Replace => self.replace(node).await,
            Operation::Rebuild => {
                let former = self.topology().await.members()[&node].disk;
                machine.kill();
                machine.disk().replace(None);
                cluster.start(node);
                self.wait_until(|metadata| {
                    let disk = metadata.members()[&node].disk;
                    disk != former && !metadata.placement().unwrap().is_filling(node, disk)
                })
                .await;
            }
            Operation::Compact => {
                cluster.connect(node).await.maintain(MaintenanceTask::Compact, TIMEOUT).await.unwrap();
            }
            Operation::Upgrade => {
                let upgrade = Command::Rules { version: CLUSTER_VERSION };
                self.change(upgrade, |metadata| metadata.version() == CLUSTER_VERSION).await;
            }
            Operation::WrongClock => {
                let step_micros = *self.rng.pick(&[-86_400, -10, 10, 86_400]).unwrap() * SECOND_MICROS.cast_signed();
                machine.clock().step_micros(step_micros);
                cluster.simulator.sleep_micros(micros).await;
                machine.clock().step_micros(-step_micros);
            }
            Operation::Isolate => {
                let others = cluster.machines.keys().filter(|other| **other != node).map(|other| Peer::Node(*other));
                let partition = cluster.simulator.network().split(&[vec![Peer::Node(node)], others.collect()]);
                // It heals even if the machines are lost meanwhile.
                let simulator = cluster.simulator.clone();
                drop(cluster.simulator.spawn(async move {
                    simulator.sleep_micros(micros).await;
                    simulator.network().unblock(partition);
                }));
                cluster.simulator.sleep_micros(micros).await;
            }
            Operation::Overload => self.overload().await,
            Operation::ManualBackup => self.back_up().await,
        }
    }

    async fn replace(&mut self, node: NodeId) {
        self.cluster.start(NEWCOMER);
        let add = Command::AddNode { node: NEWCOMER, address: format!("{NEWCOMER}:7101") };
        self.change(add, |metadata| metadata.members().contains_key(&NEWCOMER)).await;
        self.members.push(NEWCOMER);
        self.change(Command::DrainNode { node }, |metadata| metadata.members()[&node].is_draining).await;
        let balance = Command::Balance(Balance { evenly: true, is_paused: false });
        self.change(balance, |metadata| metadata.placement().unwrap().held_by(node).next().is_none()).await;
        self.change(Command::RemoveNode { node }, |metadata| !metadata.members().contains_key(&node)).await;
        self.members.retain(|member| *member != node);
        self.cluster.machines[&node].kill();
    }

    /// Sends more puts at once than slow machines can serve within their timeout.
    async fn overload(&self) {
        let mut slow = Resources::default();
        slow.cores = 1;
        slow.engine_call_micros = 20_000;
        self.cluster.machines.values().for_each(|machine| machine.set_resources(slow));
        let put = |_| {
            let client = self.cluster.client.clone();
            self.cluster.simulator.spawn(async move { client.put("hot", "value").level(Level::Quorum).await })
        };
        let mut failures = 0;
        for _ in 0..4 {
            for put in (0..150).map(put).collect::<Vec<_>>() {
                if let Err(error) = put.join().await.unwrap() {
                    assert!(!error.code.is_caller_error(), "{error}");
                    failures += 1;
                }
            }
        }
        assert!(failures > 0, "the cluster was not overloaded");
        self.cluster.machines.values().for_each(|machine| machine.set_resources(Resources::default()));
    }

    /// Repeats the command until it succeeds: it can collide with the schedule or the fault.
    async fn back_up(&mut self) {
        let id = self.topology().await.placement().unwrap().cluster();
        let mut clients = BTreeMap::new();
        for node in &self.members {
            clients.insert(*node, self.cluster.connect(*node).await);
        }
        loop {
            let failure = match back_up_cluster(id, &mut clients, &[], TIMEOUT, |_, _| ()).await {
                Ok(made) => made.manifest.defect(),
                Err(failure) => Some(failure.message.clone()),
            };
            let Some(failure) = failure else { return };
            println!("cluster backup: {failure}");
            self.cluster.simulator.sleep_micros(self.rng.below(3 * SECOND_MICROS)).await;
        }
    }

    async fn topology(&self) -> Metadata {
        loop {
            match self.cluster.connect(CONTACT).await.topology(TIMEOUT, false).await {
                Ok(metadata) => return metadata,
                Err(failure) => println!("topology: {}", failure.message),
            }
            self.cluster.simulator.sleep_micros(SECOND_MICROS).await;
        }
    }

    async fn wait_until(&self, is_done: impl Fn(&Metadata) -> bool) {
        while !is_done(&self.topology().await) {
            self.cluster.simulator.sleep_micros(SECOND_MICROS).await;
        }
    }

    /// Repeats a command until it shows.
    async fn change(&self, command: Command, is_done: impl Fn(&Metadata) -> bool) {
        let request = Request::Change(command);
        while !is_done(&self.topology().await) {
            if let Err(failure) = self.cluster.connect(CONTACT).await.administer(request.clone(), TIMEOUT).await {
                println!("{request:?}: {}", failure.message);
            }
            self.cluster.simulator.sleep_micros(SECOND_MICROS).await;
        }
    }
}

/// What the acknowledged writes require of later backups.
#[derive(Default)]
struct Ledger {
    /// The highest backup number that a node has had in its folder.
    last_backup: u32,
    rows: BTreeMap<String, Row>,
}

struct Row {
    is_deleted: bool,
    /// The first backup that began after the write was acknowledged.
    first_backup: u32,
}

impl Ledger {
    async fn keep_writing(&mut self, cluster: &Cluster) {
        let mut rng = cluster.simulator.rng("writes");
        loop {
            // A delete follows its put by more than the clocks of coordinators may differ.
            let old = self.rows.iter().rev().skip(5).find(|(_, row)| !row.is_deleted).filter(|_| rng.chance(1, 4));
            let is_deleted = old.is_some();
            let key = old.map_or(format!("{:012}", cluster.simulator.now_micros()), |(key, _)| key.clone());
            self.rows.remove(&key);
            let written = if is_deleted {
                cluster.client.delete(&key).level(Level::Quorum).await.map(drop)
            } else {
                cluster.client.put(&key, value(&key)).level(Level::Quorum).await.map(drop)
            };
            self.note_backups(cluster);
            match written {
                // The next backup may have its checkpoint already.
                Ok(()) => _ = self.rows.insert(key, Row { is_deleted, first_backup: self.last_backup + 2 }),
                Err(error) => assert!(!error.code.is_caller_error(), "{error}"),
            }
            cluster.simulator.sleep_micros(SECOND_MICROS).await;
        }
    }

    fn note_backups(&mut self, cluster: &Cluster) {
        for number in self.last_backup + 1..self.last_backup + 10 {
            for (node, machine) in &cluster.machines {
                let manifest = Path::new(cluster.folder).join(node.to_string()).join(Manifest::file_name(number));
                if machine.disk().content(&manifest).is_some() {
                    self.last_backup = number;
                }
            }
        }
    }

    async fn check(&self, simulator: &Simulator, backup: u32) {
        let client = client(simulator, 2);
        let rows: Vec<_> = self.rows.iter().filter(|(_, row)| row.first_backup <= backup).collect();
        assert!(rows.len() >= 5, "backup {backup} must have only {} rows", rows.len());
        for (key, row) in rows {
            let expected = (!row.is_deleted).then(|| value(key).into());
            assert_eq!(client.get(key).level(Level::Quorum).await.unwrap(), expected, "{key} in backup {backup}");
        }
    }
}

async fn run(simulator: Simulator) {
    let mut rng = simulator.rng("operations");
    let mut cluster = Cluster::form_with(simulator.clone(), FOUNDERS.into(), KEEP, CLUSTER_VERSION - 1).await;
    let members = cluster.machines.keys().copied().collect();
    cluster.machines.insert(NEWCOMER, simulator.node(NEWCOMER, NodeSettings::default()));
    cluster.bucket.state().faults_per_thousand = rng.below(20);
    let mut operations = OPERATIONS;
    rng.shuffle(&mut operations);
    let mut operator = Operator { cluster: &cluster, members, rng };
    let operate = async {
        cluster.expect_backups(4, 180).await;
        let (last, earlier) = operations.split_last().unwrap();
        for operation in earlier {
            operator.run_beside_a_fault(*operation).await;
        }
        if operator.rng.chance(1, 2) {
            let disaster = simulator.sleep_micros(operator.rng.below(15 * SECOND_MICROS));
            tokio::select! { biased; () = operator.run_beside_a_fault(*last) => {}, () = disaster => {} }
        } else {
            operator.run_beside_a_fault(*last).await;
            cluster.expect_retention(&operator.members).await;
        }
    };
    let mut ledger = Ledger::default();
    tokio::select! { biased; () = operate => {}, () = ledger.keep_writing(&cluster) => {} }
    for machine in cluster.machines.values() {
        machine.clock().step_micros(-machine.clock().skew_micros());
        machine.set_resources(Resources::default());
    }
    let backup = cluster.erase_and_restore().await;
    ledger.check(&simulator, backup).await;
}

#[test]
fn backups_go_on_beside_every_operation_and_restore_the_writes_before_them() {
    for seed in seeds("1..1", "1..100") {
        println!("seed {seed}");
        run_sealed(seed, run);
    }
}
