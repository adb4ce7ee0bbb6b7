//! Backups of the whole cluster while clients write and faults happen, and a new cluster made of one of them when all is over.
//!
//! ```text
//!   every few seconds   which backups are there? ─▶ the next number ─▶ every node: make it ─▶ until all have, or have not
//!   at the end          all nodes stop ─▶ data out of the latest backup that all have, or out of one of each node's own
//!                       ─▶ they start ─▶ every key is read
//!                       ─▶ they take writes, and can be backed up again into the same folders
//! ```
//!
//! That is what `stormglass cluster backup` and `cluster restore` do, on the same machines, with data directories of their own. What is
//! promised: all that was acknowledged before the backup began is there, and each write that came later may be there or not. So the
//! history is judged as if it had ended with the backup, by the same checks as any other (`check`).
//!
//! Where a fault has damaged data, it may have damaged a backup: then nothing is restored.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cluster::backup::{self, Manifest};
use cluster::client::{Client, back_up_cluster};
use cluster::config::NodeConfig;
use cluster::coordinator::{Failure, Level};
use cluster::world::{ClientId, NodeId};
use engine::world::{Rng, TaskHandle as _, World as _};
use reports::facts::{ExpectationFact, Held};

use super::machine::{Beginning, Machine};
use super::nodes::{Cluster, LOOK_MICROS, config, keyspace_of};
use super::sessions::{key_name, value_text};
use super::{Observed, budget, carts, cells, settings};
use crate::check::lost_writes::FinalValues;
use crate::check::{AnomalyKind, Index, carts as sets, cells as columns, lost_writes};
use crate::history::{History, Operation, Outcome};
use crate::scenario::{Budget, Expectation, Plan, Target};
use crate::world::{ClientWorld, Laboratory, NodeWorld, SimulatedTask, Survival};

/// Where nodes keep their backups, each in a folder of its name: beside their data.
const BACKUPS: &str = "/backups";

/// The identities of operators who make backups, out of the way of all others.
const FIRST_CLIENT: u64 = 1 << 44;

/// How long an answer may take.
const TIMEOUT: Duration = Duration::from_millis(500);

/// How long the nodes may make a backup before it is given up.
const MAKING_MICROS: u64 = 20_000_000;

/// Within this much virtual time a restored cluster must serve every key, and be backed up again.
const REST_MICROS: u64 = 60_000_000;

/// So many keys are read of what was restored.
const KEYS_MOST: u32 = 64;

/// Why an operation that ended after a backup began may be in it or not.
const LATER: &str = "it ended after the backup had begun";

/// When a backup was made. Times are those of the workload.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
struct Made {
    began_micros: u64,
    /// When every node was known to have it; nothing where some did not say so.
    ended_micros: Option<u64>,
}

impl Made {
    /// Both together have what was there before the first of them.
    fn and(self, other: Self) -> Self {
        let ended_micros = self.ended_micros.zip(other.ended_micros).map(|(one, other)| one.max(other));
        Self { began_micros: self.began_micros.min(other.began_micros), ended_micros }
    }
}

/// What became of the backups of a run.
#[derive(Debug, Clone, Default)]
pub(super) struct Restored {
    /// Which one was restored of each node.
    numbers: BTreeMap<NodeId, u32>,
    made: Made,
    /// What keys hold in the new cluster, and when they were read.
    values: FinalValues,
    read_micros: u64,
    /// What did not go as it should.
    failures: Vec<String>,
}

/// Whoever makes the backups.
pub(super) struct Keeper {
    laboratory: Laboratory,
    cluster: Cluster,
    plan: Arc<Plan>,
    zero: u64,
    rng: Rng,
    clients: BTreeMap<NodeId, Client<ClientWorld>>,
    /// By number.
    made: BTreeMap<u32, Made>,
}

/// Begins to make backups, in every fourth run; ends with the workload. There are none where machines `come_and_go`, since a backup needs
/// each of them, nor where the disks' time is measured.
pub(super) fn begin(
    laboratory: &Laboratory,
    cluster: &Cluster,
    plan: &Arc<Plan>,
    come_and_go: bool,
    zero: u64,
) -> Option<SimulatedTask<Keeper>> {
    let mut rng = laboratory.rng("backups");
    let is_measured = |one: &Expectation| {
        matches!(one, Expectation::Latency { .. } | Expectation::WritesHeldBack(_) | Expectation::Memory(_))
    };
    if come_and_go || plan.expect.iter().any(is_measured) || !rng.chance(1, 4) {
        return None;
    }
    let client = |node: NodeId| {
        let world = laboratory.client(ClientId(FIRST_CLIENT + u64::from(node.0)), Some(node));
        (node, Client::new(world, node).without_session())
    };
    let keeper = Keeper {
        laboratory: laboratory.clone(),
        cluster: cluster.clone(),
        plan: plan.clone(),
        zero,
        rng,
        clients: cluster.nodes().map(client).collect(),
        made: BTreeMap::new(),
    };
    Some(laboratory.spawn(keeper.keep_until(zero + plan.workload.duration_micros)))
}

/// Makes a new cluster of the last backup, where there is one and nothing was damaged.
pub(super) async fn restore(keeping: Option<SimulatedTask<Keeper>>, is_whole: bool) -> Restored {
    let Some(keeping) = keeping else { return Restored::default() };
    let mut keeper = keeping.join().await.expect("nobody cancels a keeper");
    // Nodes that forget deletions after a moment have to be backed up within less than that.
    if !is_whole || keeper.cluster.forgets_deletions() {
        return Restored::default();
    }
    let mut restored = Restored::default();
    if let Err(failure) = keeper.restore(&mut restored).await {
        restored.failures.push(failure);
    }
    restored
}

impl Keeper {
    async fn keep_until(mut self, end: u64) -> Self {
        loop {
            self.laboratory.sleep_micros(self.rng.within(500_000..4_000_000)).await;
            if self.laboratory.now_micros() >= end {
                return self;
            }
            // Where a node is away or fails there is no backup of all, and the next one is tried.
            drop(self.back_up().await);
        }
    }

    /// Has every node make a backup of the next number; says why one has none.
    async fn back_up(&mut self) -> Result<u32, String> {
        if !self.plan.cluster.metadata {
            return self.back_up_fixed_ring().await;
        }
        let began_micros = self.laboratory.now_micros() - self.zero;
        let backup = async {
            let first = self.clients.values_mut().next().expect("a cluster has nodes");
            let cluster = first.topology(TIMEOUT, true).await?.cluster();
            back_up_cluster(cluster, &mut self.clients, &[], TIMEOUT, |_, _| ()).await
        };
        let made = tokio::select! {
            biased;
            made = backup => made.map_err(|failure| failure.reason)?,
            () = self.laboratory.sleep_micros(MAKING_MICROS) => return Err("the backup takes too long".to_string()),
        };
        let (number, defect) = (made.manifest.number, made.manifest.defect());
        let ended_micros = defect.is_none().then(|| self.laboratory.now_micros() - self.zero);
        self.made.insert(number, Made { began_micros, ended_micros });
        let failed = made.nodes.iter().find(|(_, state)| !state.failure.is_empty());
        failed.map(|(node, state)| format!("{node}: {}", state.failure)).or(defect).map_or(Ok(number), Err)
    }

    /// Without a metadata group the placement never changes, and each node makes a backup of its own.
    async fn back_up_fixed_ring(&mut self) -> Result<u32, String> {
        let mut last = 0;
        for (node, client) in &mut self.clients {
            let state = client.backup(0, TIMEOUT).await.map_err(|failure| format!("{node}: {failure}"))?;
            last = last.max(state.last).max(state.making);
        }
        let (number, began) = (last + 1, self.laboratory.now_micros());
        self.made.insert(number, Made { began_micros: began - self.zero, ended_micros: None });
        let mut making = BTreeSet::new();
        let mut failed = None;
        for (node, client) in &mut self.clients {
            match client.backup(number, TIMEOUT).await {
                Ok(_) => drop(making.insert(*node)),
                Err(failure) => failed = Some(format!("{node} begins no backup: {failure}")),
            }
        }
        while let Some(node) = making.first().copied() {
            self.laboratory.sleep_micros(LOOK_MICROS).await;
            let state = self.clients.get_mut(&node).expect("it was asked before").backup(0, TIMEOUT).await;
            let trouble = match state {
                Ok(state) if state.making == number => match self.laboratory.now_micros() < began + MAKING_MICROS {
                    true => continue,
                    false => "takes too long".to_string(),
                },
                Ok(state) if !state.failure.is_empty() => state.failure,
                // A node that was started again meanwhile knows nothing of it.
                Ok(state) if state.last < number => "has none".to_string(),
                Ok(_) => String::new(),
                Err(failure) => failure.to_string(),
            };
            making.remove(&node);
            if !trouble.is_empty() {
                failed = Some(format!("{node} makes no backup {number}: {trouble}"));
            }
        }
        match failed {
            Some(failed) => Err(failed),
            None => {
                let ended = self.laboratory.now_micros() - self.zero;
                self.made.entry(number).or_default().ended_micros = Some(ended);
                Ok(number)
            }
        }
    }

    async fn restore(&mut self, restored: &mut Restored) -> Result<(), String> {
        let nodes: Vec<NodeId> = self.cluster.nodes().collect();
        let loses_power = self.rng.chance(1, 2);
        for node in &nodes {
            if loses_power {
                self.cluster.power_loss(*node)
            } else {
                self.cluster.kill(*node)
            };
        }
        let chosen = self.choose(&nodes).await?;
        let Some(made) =
            chosen.values().map(|number| self.made.get(number).copied().unwrap_or_default()).reduce(Made::and)
        else {
            return Ok(());
        };
        (restored.numbers, restored.made) = (chosen.clone(), made);
        let mut machines = BTreeMap::new();
        for (node, number) in chosen {
            let config = NodeConfig { data: self.restore_one(node, number).await?, ..config(&self.plan, node) };
            let beginning = match self.plan.cluster.metadata {
                true => Beginning::Founds(self.plan.workload.zones.clone()),
                false => Beginning::Fixed,
            };
            machines.insert(node, Machine::new(self.cluster.member(node).machine.clone(), config, beginning));
        }
        machines.values().for_each(Machine::start);
        if self.rng.chance(1, 3) {
            self.laboratory.sleep_micros(self.rng.within(0..4_000_000)).await;
            let node = *self.rng.pick(&nodes).expect("a cluster has nodes");
            machines[&node].strike();
            machines[&node].machine.power_loss(Survival::Random);
            machines[&node].start();
        }
        let deadline = self.laboratory.now_micros() + REST_MICROS;
        let keys = self.plan.workload.key_count;
        let first = self.rng.below(u64::from(keys)) as u32;
        for key in (0..keys.min(KEYS_MOST)).map(|key| (first + key) % keys) {
            let value = self.read(key, deadline).await.map_err(|failure| {
                let troubles: Vec<String> =
                    machines.iter().filter_map(|(node, machine)| machine.trouble(*node)).collect();
                format!("{} cannot be read: {failure} {}", key_name(key), troubles.join("; "))
            })?;
            restored.values.insert(key_name(key), value);
        }
        restored.read_micros = self.laboratory.now_micros() - self.zero;
        // A node whose clock is wrong for good takes none.
        if self.plan.clocks_in_step() {
            self.write_through_each(deadline).await?;
        }
        while let Err(failure) = self.back_up().await {
            if self.laboratory.now_micros() >= deadline {
                return Err(format!("what was restored cannot be backed up: {failure}"));
            }
            self.laboratory.sleep_micros(10 * LOOK_MICROS).await;
        }
        Ok(())
    }

    /// The latest backup that all nodes have, or of each node any one of its own; nothing where some have none. A backup that was
    /// finished must be there. Only backups with the same partition owners are mixed: one from before a partition arrived and one from
    /// after it left have no copy of it between them.
    async fn choose(&mut self, nodes: &[NodeId]) -> Result<BTreeMap<NodeId, u32>, String> {
        let (mut found, mut owners) = (BTreeMap::new(), BTreeMap::new());
        for node in nodes {
            let folder = Path::new(BACKUPS).join(node.to_string());
            let list = async move |world: NodeWorld| backup::list(&world, &folder, false).await;
            let listed = self.run_on(*node, list).await.unwrap_or_default();
            let mut numbers = BTreeSet::new();
            for listed in listed {
                let (folder, number) = (Path::new(BACKUPS).join(node.to_string()), listed.number);
                let load = async move |world: NodeWorld| Manifest::load(world.disk(), &folder, number).await;
                if let Some(manifest) = self.run_on(*node, load).await.map_err(|error| format!("{node}: {error}"))? {
                    if !manifest.is_committed && listed.backup.is_err() {
                        continue;
                    }
                    owners.insert(number, manifest.owners);
                }
                let sound = listed.backup.map_err(|error| format!("{node}, backup {}: {error}", listed.number))?;
                numbers.insert(sound.rows.number);
            }
            let finished = self.made.iter().filter(|(_, made)| made.ended_micros.is_some());
            if let Some((lost, _)) = finished.into_iter().find(|(number, _)| !numbers.contains(number)) {
                return Err(format!("{node} had made backup {lost}, and has {numbers:?}"));
            }
            found.insert(*node, numbers);
        }
        let is_common = |number: &&u32| found.values().all(|numbers| numbers.contains(number));
        let latest = found.values().next().and_then(|numbers| numbers.iter().rev().find(is_common).copied());
        let wanted = latest.and_then(|latest| owners.get(&latest));
        found.values_mut().for_each(|numbers| numbers.retain(|number| owners.get(number) == wanted));
        let are_apart = self.rng.chance(1, 2);
        let mut choose = |numbers: &BTreeSet<u32>| match are_apart {
            true => self.rng.pick(&numbers.iter().copied().collect::<Vec<_>>()).copied(),
            false => latest,
        };
        let chosen: Option<BTreeMap<NodeId, u32>> =
            found.iter().map(|(node, numbers)| Some((*node, choose(numbers)?))).collect();
        Ok(chosen.unwrap_or_default())
    }

    /// Makes a data directory of a backup; now and then the power goes meanwhile, and another directory is made.
    async fn restore_one(&mut self, node: NodeId, number: u32) -> Result<PathBuf, String> {
        let interruptions = if self.rng.chance(1, 4) { 1 } else { 0 };
        for attempt in 0.. {
            let (folder, data) = (Path::new(BACKUPS).join(node.to_string()), format!("/restored-{attempt}"));
            let (data, directory) = (PathBuf::from(&data), PathBuf::from(data));
            let restore = async move |world: NodeWorld| backup::restore(world, &folder, Some(number), &directory).await;
            if attempt < interruptions {
                let machine = &self.cluster.member(node).machine;
                drop(machine.start(restore));
                self.laboratory.sleep_micros(self.rng.within(0..50_000)).await;
                machine.power_loss(Survival::Random);
                continue;
            }
            let restored = self.run_on(node, restore).await;
            return restored.map(|_| data).map_err(|error| format!("{node} cannot be restored: {error}"));
        }
        unreachable!("attempts have no end")
    }

    /// Runs a command on a machine whose node has stopped.
    async fn run_on<T, F>(&self, node: NodeId, command: impl FnOnce(NodeWorld) -> F + Send + 'static) -> T
    where
        F: Future<Output = T> + Send + 'static,
        T: Send + 'static,
    {
        let machine = &self.cluster.member(node).machine;
        let done = machine.start(command).join().await.expect("nobody ends a command");
        machine.kill();
        done
    }

    /// What a key holds, through any node.
    async fn read(&mut self, key: u32, deadline: u64) -> Result<Option<String>, String> {
        let (target, keyspace) = (self.plan.workload.target, keyspace_of(&self.plan));
        let (laboratory, count) = (self.laboratory.clone(), self.clients.len());
        loop {
            let place = self.rng.below(count as u64) as usize;
            let near = *self.clients.keys().nth(place).expect("there is a client for each node");
            let client = self.clients.remove(&near).expect("it was just found");
            let mut client = client.in_keyspace(keyspace);
            let name = key_name(key);
            let read = match target {
                Target::Settings => settings::read(&mut client, &name, TIMEOUT).await,
                Target::Cells => {
                    let now = || laboratory.now_micros();
                    cells::read(&mut client, (&name, key % 3), Level::All, TIMEOUT, &now).await
                }
                _ => {
                    let read = client.get_all(Bytes::from(name), Level::All, TIMEOUT).await.result;
                    read.map(|read| match target {
                        Target::Carts => carts::contents(&read),
                        _ => read.values.first().map(|value| value_text(value)),
                    })
                }
            };
            self.clients.insert(near, client);
            match read {
                Ok(value) => return Ok(value),
                Err(Failure { reason, .. }) if laboratory.now_micros() >= deadline => return Err(reason),
                Err(_) => laboratory.sleep_micros(10 * LOOK_MICROS).await,
            }
        }
    }

    async fn write_through_each(&mut self, deadline: u64) -> Result<(), String> {
        for (node, client) in std::mem::take(&mut self.clients) {
            let mut client = client.in_keyspace("");
            let (key, value) = (Bytes::from(format!("restored through {node}")), Bytes::from_static(b"restored"));
            while let Err(failure) = client.put(key.clone(), value.clone(), Level::Quorum, TIMEOUT).await.result {
                if self.laboratory.now_micros() >= deadline {
                    return Err(format!("{node} was restored and takes no writes: {failure}"));
                }
                self.laboratory.sleep_micros(10 * LOOK_MICROS).await;
            }
            self.clients.insert(node, client);
        }
        Ok(())
    }
}

/// The history as a backup may have it: what had ended when it began, and perhaps what came before it was done.
fn as_backed_up(history: &History, made: Made) -> History {
    let is_early = |operation: &&Operation| made.ended_micros.is_none_or(|ended| operation.invoked_micros <= ended);
    let as_known = |operation: &Operation| {
        let mut operation = operation.clone();
        let is_late = operation.completed_micros.is_none_or(|completed| completed >= made.began_micros);
        if is_late && operation.outcome.is_ok() {
            operation.completed_micros = None;
            operation.outcome = Outcome::Unknown { reason: LATER.to_string() };
        }
        operation
    };
    History { operations: history.operations.iter().take_while(is_early).map(as_known).collect() }
}

/// The verdict on what was restored; `None` where nothing was.
pub(super) fn judge(plan: &Plan, observed: &Observed) -> Option<ExpectationFact> {
    let Restored { numbers, made, values, read_micros, failures } = &observed.restored;
    if numbers.is_empty() && failures.is_empty() {
        return None;
    }
    let numbers = numbers.iter().map(|(node, number)| format!("{node}: {number}")).collect::<Vec<_>>().join(", ");
    let history = as_backed_up(&observed.history, *made);
    let found = match plan.workload.target {
        Target::Carts => {
            let found = sets::check(&history, &observed.rewrites, values, *read_micros);
            [(found.lost, found.phantom)]
        }
        Target::Cells => [columns::check(&history, values, *read_micros)].map(|found| (found.lost, found.phantom)),
        _ => [(lost_writes::check(&Index::of(&history), values, *read_micros), Default::default())],
    };
    let [(lost, phantom)] = found;
    // Where clocks are out of step, the last write may not win.
    let in_step = plan.clocks_in_step() || plan.needs_no_clocks();
    let keeps = Budget::of_damage(plan, &budget::damaged(observed)).keeps() && in_step;
    let is_wrong = |kind: AnomalyKind| keeps || kind != AnomalyKind::LostWrite;
    let anomalies = lost.anomalies.iter().chain(&phantom.anomalies).filter(|anomaly| is_wrong(anomaly.kind));
    let told = anomalies.map(|anomaly| format!("restored from {numbers}: {}", anomaly.explanation));
    let wrong: Vec<String> = failures.iter().cloned().chain(told).collect();
    Some(ExpectationFact {
        name: "backup".to_string(),
        demanded: "all that was there before it".to_string(),
        observed: if wrong.is_empty() { "restored".to_string() } else { format!("{} wrong", wrong.len()) },
        examined: lost.examined + values.len() as u64 + failures.len() as u64,
        held: if wrong.is_empty() { Held::Yes } else { Held::No },
        note: wrong.first().cloned().unwrap_or_default(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::OperationKind;

    fn write(id: u32, (invoked_micros, completed): (u64, u64), value: &str) -> Operation {
        Operation {
            id,
            session: id,
            coordinator: "n1".to_string(),
            key: "k1".to_string(),
            kind: OperationKind::Write,
            written: Some(value.to_string()),
            consistency: "quorum".to_string(),
            invoked_micros,
            completed_micros: Some(completed),
            outcome: Outcome::acknowledged(),
        }
    }

    /// Anomalies where v1 was written before the backup, v2 while it was made, and v3 afterwards.
    fn wrong_with(value: Option<&str>) -> usize {
        let operations = vec![write(0, (10, 20), "v1"), write(1, (90, 150), "v2"), write(2, (300, 310), "v3")];
        let history = as_backed_up(&History { operations }, Made { began_micros: 100, ended_micros: Some(200) });
        let last = FinalValues::from([("k1".to_string(), value.map(str::to_string))]);
        lost_writes::check(&Index::of(&history), &last, 1_000).anomalies.len()
    }

    #[test]
    fn a_backup_has_what_came_before_it_perhaps_what_came_meanwhile_and_nothing_else() {
        assert_eq!([Some("v1"), Some("v2"), Some("v3"), None].map(wrong_with), [0, 0, 1, 1]);
    }
}
