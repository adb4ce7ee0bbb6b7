//! Restores a backup into stopped nodes at the end of a run, as `stormglass cluster restore` does, and reads it back.
//!
//! The nodes get new data directories on the same machines. A node excluded from the backup starts with an empty one.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crate::run::membership::Membership;
use bytes::Bytes;
use cluster::backup::{self, Manifest};
use cluster::config::NodeConfig;
use cluster::coordinator::Level;
use cluster::metadata::{Command, Request};
use cluster::world::NodeId;
use engine::world::{Disk as _, TaskHandle as _, World as _};

use super::{Keeper, Made, TIMEOUT};
use crate::check::lost_writes::FinalValues;
use crate::run::machine::Machine;
use crate::run::nodes::LOOK_MICROS;
use crate::run::setup::config;
use crate::run::workloads::values::key_name;
use crate::run::workstation::BACKUPS;
use crate::run::{Injected, Observed, cold, models, workloads};
use crate::scenario::{DataModel, Fault};
use crate::world::{NodeWorld, SimulatedTask, Survival};

/// Within this much virtual time a restored cluster must serve every key, and be backed up again.
const REST_MICROS: u64 = 60_000_000;

/// Longer than restored nodes take to form a cluster.
const MIXTURE_MICROS: u64 = 5_000_000;

/// The maximum number of workload keys read back after a restore.
const KEYS_MOST: u32 = 64;

/// The result of restoring a run's backup.
#[derive(Debug, Clone, Default)]
pub(in crate::run) struct Restored {
    /// The backup number restored on each node.
    pub(super) numbers: BTreeMap<NodeId, u32>,
    pub(super) made: Made,
    /// The values read from the restored workload keyspace and from each cold keyspace, and when they were read.
    pub(super) values: FinalValues,
    pub(super) cold: Vec<FinalValues>,
    pub(super) read_micros: u64,
    pub(super) failures: Vec<String>,
    /// Whether the nodes got parts of different backups, and have refused to form a cluster.
    pub(super) is_refused_mixture: bool,
}

/// Restores a backup into a new cluster, if the old one `rests` and has a backup that no fault may have damaged.
pub(in crate::run) async fn restore(
    keeping: Option<SimulatedTask<Keeper>>,
    rests: bool,
    observed: &Observed,
) -> Restored {
    let mut restored = Restored::default();
    let Some(keeping) = keeping else { return restored };
    let mut keeper = keeping.join().await.expect("the task is not cancelled");
    // Few runs close a migration, and only at their end. So each of them restores a backup that has its schema version.
    let wants_latest = observed.models.has_closed_migration;
    let is_drawn = !keeper.aims_at_transactions && keeper.simulator.rng("backup at rest").chance(1, 3);
    if rests && (wants_latest || is_drawn) {
        drop(keeper.back_up_without(&[]).await);
    }
    if rests
        && keeper.keep_undamaged(&observed.injected)
        && let Err(failure) = keeper.restore(&mut restored, &observed.cold, wants_latest).await
    {
        restored.failures.push(failure);
    }
    restored
}

impl Keeper {
    /// Forgets the backups from before a wipe, which destroyed a part of each. Returns false after any other damage.
    fn keep_undamaged(&mut self, injected: &[Injected]) -> bool {
        let damaging: Vec<&Injected> = injected.iter().filter(|fault| !fault.damaged.is_empty()).collect();
        let [wipe] = damaging[..] else { return damaging.is_empty() };
        let cold = self.plan.keyspaces.iter().copied().map(|cold| cold.replication);
        let is_redundant = cold.chain([self.plan.cluster.replication]).all(|replication| replication >= 3);
        self.has_lost_backups = true;
        self.made.retain(|_, made| made.began_micros > wipe.at_micros);
        self.made.values_mut().for_each(|made| made.replicas_lost = 1);
        let is_wipe = matches!(self.plan.faults[wipe.fault].action, Fault::Wipe { .. });
        is_wipe && is_redundant
    }

    async fn restore(
        &mut self,
        restored: &mut Restored,
        cold: &[cold::Written],
        wants_latest: bool,
    ) -> Result<(), String> {
        let nodes: Vec<NodeId> = self.cluster.nodes().collect();
        let loses_power = self.rng.chance(1, 2);
        let damaged = self.cluster.ledger.damaged_nodes();
        for node in &nodes {
            if damaged.contains(node) {
                // A disk that lied about a sync of the backup must write it back before it loses power.
                self.cluster.kill(*node);
                self.cluster.member(*node).machine.power_loss(Survival::Everything);
            } else if loses_power {
                self.cluster.power_loss(*node);
            } else {
                self.cluster.kill(*node);
            }
        }
        let chosen = self.choose(&nodes, wants_latest).await?;
        let made = chosen.values().map(|number| self.made.get(number).cloned().unwrap_or_default()).reduce(Made::and);
        // Documented limit: node backups more than half the GC grace period apart can resurrect deleted keys.
        let limit = self.cluster.forgets_deletions().then_some(self.cluster.gc_grace.as_micros() as u64 / 2);
        let is_close = |made: &Made| {
            limit.is_none_or(|limit| made.ended_micros.is_some_and(|end| end - made.began_micros < limit))
        };
        let Some(made) = made.filter(is_close) else { return Ok(()) };
        (restored.numbers, restored.made) = (chosen.clone(), made);
        let mut machines = BTreeMap::new();
        for node in nodes.iter().copied() {
            let data = match chosen.get(&node) {
                Some(number) => self.restore_one(node, *number).await?,
                None => PathBuf::from("/empty"),
            };
            let config = NodeConfig { data, ..config(&self.plan, node) };
            let membership = Membership::of_founders(&self.plan);
            let machine = self.cluster.member(node).machine.clone();
            let restored = Machine::new(machine, config, membership, self.cluster.gc_grace);
            // The backup may record other addresses.
            let address = self.plan.operator.uses_addresses().then(|| restored.address());
            restored.lock().address = address;
            restored.lock().judge = self.cluster.member(node).lock().judge.clone();
            machines.insert(node, restored);
        }
        machines.values().for_each(Machine::start);
        if chosen.values().min() != chosen.values().max() {
            restored.is_refused_mixture = true;
            return self.expect_no_cluster().await;
        }
        if self.rng.chance(1, 3) {
            self.simulator.sleep_micros(self.rng.within(0..4_000_000)).await;
            let node = *self.rng.pick(&nodes).expect("a cluster has nodes");
            machines[&node].strike();
            machines[&node].machine.power_loss(Survival::Random);
            machines[&node].start();
        }
        if restored.made.excluded.len() + restored.made.replicas_lost > 1 {
            self.accept_losses(&machines).await;
        }
        let mut keyspace = workloads::of(&self.plan).keyspace();
        let numbers: BTreeSet<u32> = chosen.values().copied().collect();
        // A node with a permanently wrong clock rejects writes.
        let may_reload = self.plan.workload.target.kind().is_some() && self.plan.clocks_in_step();
        let Made { ended_micros, excluded, replicas_lost, .. } = &restored.made;
        let has_quorums = (excluded.len() + replicas_lost) * 2 < usize::from(self.plan.model_replication());
        let is_one_backup = numbers.len() == 1 && ended_micros.is_some();
        let has_bank = self.plan.models.contains(&DataModel::Transactions) && has_quorums && is_one_backup;
        let mut workstation = None;
        if may_reload
            && damaged.is_empty()
            && restored.made.ended_micros.is_some()
            && let [number] = Vec::from_iter(numbers)[..]
            && (wants_latest || self.aims_at_transactions || self.simulator.rng("reload").chance(1, 2))
        {
            let fetched = self.fetch(chosen.keys().copied().collect(), number).await?;
            Box::pin(self.restore_copies(workstation.insert(fetched))).await?;
            keyspace = super::reload::KEYSPACE;
        }
        let deadline = self.simulator.now_micros() + REST_MICROS;
        let keys = self.plan.workload.key_count;
        let first = self.rng.below(u64::from(keys)) as u32;
        for key in (0..keys.min(KEYS_MOST)).map(|key| (first + key) % keys) {
            let value = self.read((keyspace, key), deadline).await.map_err(|failure| {
                let troubles: Vec<String> = machines.iter().map(|(node, machine)| machine.describe(*node)).collect();
                format!("{} cannot be read: {failure} ({})", key_name(key), troubles.join("; "))
            })?;
            restored.values.insert(key_name(key), value);
        }
        restored.read_micros = self.simulator.now_micros() - self.zero;
        for written in cold {
            let (node, client) = self.clients.pop_first().expect("a cluster has nodes");
            let mut client = client.in_keyspace(&written.name);
            let (values, failure) = written.read_back(&self.simulator, &mut client).await;
            self.clients.insert(node, client);
            restored.cold.push(values);
            failure.map_or(Ok(()), Err)?;
        }
        let deadline = self.simulator.now_micros() + REST_MICROS;
        // A node with a permanently wrong clock rejects writes.
        if self.plan.clocks_in_step() {
            self.write_through_each(deadline).await?;
        }
        if has_bank && self.plan.clocks_in_step() {
            Box::pin(self.check_sum(models::BANKS)).await?;
        }
        if has_bank && workstation.is_some() {
            Box::pin(self.check_sum(super::reload::BANKS)).await?;
        }
        if let Some(workstation) = &mut workstation {
            Box::pin(self.restore_in_place(workstation, deadline)).await?;
        }
        let deadline = self.simulator.now_micros() + REST_MICROS;
        while let Err(failure) = self.back_up_without(&[]).await {
            if self.simulator.now_micros() >= deadline {
                return Err(format!("the restored cluster cannot be backed up: {failure}"));
            }
            self.simulator.sleep_micros(10 * LOOK_MICROS).await;
        }
        Ok(())
    }

    /// Nodes that were restored from different backups must serve nothing, and say why.
    async fn expect_no_cluster(&mut self) -> Result<(), String> {
        // Not a key of the workload, which may be a setting: a request for the metadata only finds no leader.
        let (_, client) = self.clients.pop_first().expect("a cluster has nodes");
        let mut client = client.in_keyspace("");
        let deadline = self.simulator.now_micros() + REST_MICROS;
        loop {
            self.simulator.sleep_micros(MIXTURE_MICROS).await;
            let read = client.read(Bytes::from_static(b"restored"), Some(Level::ONE), TIMEOUT).await;
            match read.result.map_err(|failure| failure.to_reason()) {
                Ok(_) => return Err("parts of different backups have formed a cluster".to_string()),
                Err(reason) if reason.contains("different backups") => return Ok(()),
                Err(reason) if self.simulator.now_micros() >= deadline => {
                    return Err(format!("the refusal of a mixture does not name its cause: {reason}"));
                }
                Err(_) => {}
            }
        }
    }

    /// Where a backup left out most replicas of a partition, their rebuilds wait for `accept-loss`.
    async fn accept_losses(&mut self, machines: &BTreeMap<NodeId, Machine>) {
        let deadline = self.simulator.now_micros() + REST_MICROS;
        let is_ready = |machine: &Machine| {
            machine.serving().is_some_and(|node| {
                let placement = node.group().placement();
                let status = &node.group().view().status;
                placement.epoch() > 0 && !placement.is_filling(status.node, status.disk)
            })
        };
        while !machines.values().all(is_ready) && self.simulator.now_micros() < deadline {
            for (node, _) in machines.iter().filter(|(_, machine)| machine.asks_to_accept_loss()) {
                let client = self.clients.get_mut(node).expect("there is a client for each node");
                drop(client.administer(Request::Change(Command::AcceptLoss { node: *node }), TIMEOUT).await);
            }
            self.simulator.sleep_micros(10 * LOOK_MICROS).await;
        }
    }

    /// The backups that a node can restore, each with its manifest. One that succeeded must be among them.
    async fn restorable(&self, node: NodeId) -> Result<BTreeMap<u32, Option<Manifest>>, String> {
        let folder = || Path::new(BACKUPS).join(node.to_string());
        let (path, mut found) = (folder(), BTreeMap::new());
        let list = async move |world: NodeWorld| backup::list(&world, &path, false).await;
        for listed in self.run_on(node, list).await.unwrap_or_default() {
            let (path, number) = (folder(), listed.number);
            let load = async move |world: NodeWorld| Manifest::load(world.disk(), &path, number).await;
            let manifest = self.run_on(node, load).await.map_err(|error| format!("{node}: {error}"))?;
            if listed.backup.is_err() && manifest.as_ref().is_some_and(|manifest| manifest.defect().is_some()) {
                continue;
            }
            listed.backup.map_err(|error| format!("{node}, backup {number}: {error}"))?;
            found.insert(number, manifest);
        }
        let mut due =
            self.made.iter().filter(|(_, made)| made.ended_micros.is_some() && !made.excluded.contains(&node));
        match due.find(|(number, _)| !found.contains_key(number)) {
            Some((lost, _)) => Err(format!("backup {lost} succeeded, but {node} has only {:?}", found.keys())),
            None => Ok(found),
        }
    }

    /// Picks a backup that excluded nodes, the latest common to all nodes, or a random one per node.
    async fn choose(&mut self, nodes: &[NodeId], wants_latest: bool) -> Result<BTreeMap<NodeId, u32>, String> {
        let mut found = BTreeMap::new();
        for node in nodes {
            found.insert(*node, self.restorable(*node).await?);
        }
        let is_partial = |made: &Made| !made.excluded.is_empty();
        let partial = self.made.iter().rev().find(|(_, made)| made.ended_micros.is_some() && is_partial(made));
        if let Some((number, made)) = partial {
            return Ok(nodes
                .iter()
                .filter(|node| !made.excluded.contains(node))
                .map(|node| (*node, *number))
                .collect());
        }
        let is_full = |number: &u32| self.made.get(number).map_or(!self.has_lost_backups, |made| !is_partial(made));
        found.values_mut().for_each(|backups| backups.retain(|number, _| is_full(number)));
        let is_common = |(number, _): &(&u32, _)| found.values().all(|backups| backups.contains_key(number));
        let Some((latest, _)) = found.values().next().and_then(|backups| backups.iter().rev().find(is_common)) else {
            return Ok(BTreeMap::new());
        };
        let are_apart = self.rng.chance(1, 4) && !wants_latest && !self.aims_at_transactions;
        let choose = |(node, backups): (&NodeId, &BTreeMap<u32, Option<Manifest>>)| {
            let numbers: Vec<u32> = backups.keys().copied().filter(|number| are_apart || number == latest).collect();
            (*node, self.rng.pick(&numbers).copied().unwrap_or(*latest))
        };
        Ok(found.iter().map(choose).collect())
    }

    /// Restores a backup into a new data directory. Sometimes a power loss interrupts it, and it is retried in another directory.
    async fn restore_one(&mut self, node: NodeId, number: u32) -> Result<PathBuf, String> {
        let interruptions = if self.rng.chance(1, 4) { 1 } else { 0 };
        if interruptions > 0 && self.made.get(&number).is_none_or(|made| made.ended_micros.is_none()) {
            // A backup that was killed before its last sync is listed, but was never acknowledged, and need not survive a power loss.
            let folder = Path::new(BACKUPS).join(node.to_string());
            let sync = async move |world: NodeWorld| world.disk().sync_dir(&folder).await;
            self.run_on(node, sync).await.map_err(|error| format!("{node}: {error}"))?;
        }
        for attempt in 0.. {
            let (folder, data) = (Path::new(BACKUPS).join(node.to_string()), format!("/restored-{attempt}"));
            let (data, directory) = (PathBuf::from(&data), PathBuf::from(data));
            let restore = async move |world: NodeWorld| backup::restore(world, &folder, Some(number), &directory).await;
            if attempt < interruptions {
                let machine = &self.cluster.member(node).machine;
                drop(machine.start(restore));
                self.simulator.sleep_micros(self.rng.within(0..50_000)).await;
                machine.power_loss(Survival::Random);
                continue;
            }
            let restored = self.run_on(node, restore).await;
            return restored.map(|_| data).map_err(|error| format!("{node} cannot be restored: {error}"));
        }
        unreachable!("the retry loop never ends")
    }

    /// Runs a command on a machine whose node has stopped.
    async fn run_on<T, F>(&self, node: NodeId, command: impl FnOnce(NodeWorld) -> F + Send + 'static) -> T
    where
        F: Future<Output = T> + Send + 'static,
        T: Send + 'static,
    {
        let machine = &self.cluster.member(node).machine;
        let done = machine.start(command).join().await.expect("commands are not cancelled");
        machine.kill();
        done
    }

    /// Reads a key through random nodes, retrying until the deadline.
    async fn read(&mut self, (keyspace, key): (&str, u32), deadline: u64) -> Result<Option<String>, String> {
        let workload = workloads::operations(&self.plan);
        let (simulator, count) = (self.simulator.clone(), self.clients.len());
        loop {
            let place = self.rng.below(count as u64) as usize;
            let near = *self.clients.keys().nth(place).expect("there is a client for each node");
            let client = self.clients.remove(&near).expect("it was just found");
            let mut client = client.in_keyspace(keyspace);
            let now_micros = &|| simulator.now_micros();
            let read =
                workloads::Read { key: &key_name(key), way: key, level: Level::All, timeout: TIMEOUT, now_micros };
            let read = workload.read(&mut client, read).await;
            self.clients.insert(near, client);
            match read {
                Ok(value) => return Ok(value),
                Err(error) if simulator.now_micros() >= deadline => return Err(error.to_reason()),
                Err(_) => simulator.sleep_micros(10 * LOOK_MICROS).await,
            }
        }
    }

    async fn write_through_each(&mut self, deadline: u64) -> Result<(), String> {
        for (node, client) in std::mem::take(&mut self.clients) {
            let mut client = client.in_keyspace("");
            let (key, value) = (Bytes::from(format!("restored through {node}")), Bytes::from_static(b"restored"));
            while let Err(failure) = client.put(key.clone(), value.clone(), Some(Level::Quorum), TIMEOUT).await.result {
                if self.simulator.now_micros() >= deadline {
                    return Err(format!("{node} accepts no writes after the restore: {failure}"));
                }
                self.simulator.sleep_micros(10 * LOOK_MICROS).await;
            }
            self.clients.insert(node, client);
        }
        Ok(())
    }
}
