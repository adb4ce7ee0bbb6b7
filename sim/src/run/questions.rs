//! An operator who asks the nodes how they are, all the time and whatever happens, and whether the answers are right.
//!
//! ```text
//!   about once a second   n2 ◀─ status, health, hot keys, every system table     n2 is dead: the next one, a second later
//!   when all has healed   every node ◀─ the same ─▶ nothing is wrong any more, and what is told is what there is
//! ```
//!
//! | promised | by |
//! |---|---|
//! | a node says at once how it is, however much there is to do | `cluster::node::health` |
//! | counters only rise, for as long as a process runs | `cluster::metrics` |
//! | a node can write when `quorum` can be had, and its own engine has not stopped | *Watching a node* |
//! | partitions, replicas and what a read costs are those that there are | `cluster::system::TABLES` |
//!
//! An answer may be about a moment ago: something is wrong only when it has been wrong all the time between question and answer. Every
//! second run has no operator, so that whatever questions change does not hide anything.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cluster::client::Client;
use cluster::coordinator::{Failure, FailureKind};
use cluster::ring::Placement;
use cluster::system::TABLES;
use cluster::wire::HotState;
use cluster::world::{ClientId, NodeId};
use engine::verify::{Report, verify};
use engine::world::{Rng, TaskHandle as _, World as _};
use reports::facts::{ExpectationFact, Held};
use serde_json::Value;

use super::nodes::{Cluster, LOOK_MICROS};
use super::sessions::key_name;
use super::setup::{DATA, keyspace_of};
use crate::check::soundness::NodeAtRest;
use crate::scenario::{Injection, Member, Plan, ScheduledFault, Target};
use crate::world::{ClientWorld, DiskSettings, Laboratory, SimulatedTask, SoloMachine, SoloWorld};

/// The identities of operators who ask begin here, out of the way of all others.
const FIRST_CLIENT: u64 = 1 << 43;

/// How long an answer may take, and how much longer the operator waits for it.
const TIMEOUT: Duration = Duration::from_millis(400);
const PATIENCE: Duration = Duration::from_millis(100);

/// What a fault has changed may show for so long after it.
const CALM_MICROS: u64 = 2_000_000;

/// A node may be told late that it lacks a quorum, but not later than this.
const NOTICED_MICROS: u64 = 1_000_000;

/// Within this much virtual time after the faults all troubles must be over.
const REST_MICROS: u64 = 60_000_000;

/// Keys whose reads are explained when everything rests.
const KEYS_MOST: u32 = 8;

/// Figures of the engine that only rise.
const RISE: [&str; 16] = [
    "sequence",
    "wal_syncs",
    "wal_appends",
    "wal_bytes_written",
    "manifest_bytes_written",
    "batches_committed",
    "batches_refused",
    "operations_committed",
    "user_bytes_written",
    "trivial_moves",
    "tables_dropped",
    "jobs_failed",
    "gets",
    "gets_found",
    "scans",
    "delayed_writes",
];

/// What became of all questions.
#[derive(Debug, Clone, Default)]
pub(super) struct Answers {
    /// Answers that were looked at.
    pub(super) examined: u64,
    /// Those that were wrong, with the microsecond of the workload.
    pub(super) wrong: Vec<(u64, String)>,
    /// What a node said of its tables, and its disk at that moment.
    pub(super) told: Option<Told>,
}

/// The tables of a node as it tells them.
#[derive(Debug, Clone)]
pub(super) struct Told {
    pub(super) disk: NodeAtRest,
    pub(super) tables: u64,
    pub(super) bytes: u64,
}

/// Groups of nodes between which no frame passes, for as long as that is certain.
struct Cut {
    from_micros: u64,
    until_micros: u64,
    groups: Vec<BTreeSet<NodeId>>,
}

/// The operator who asks. All times are those of the run.
pub(super) struct Questioner {
    laboratory: Laboratory,
    cluster: Cluster,
    plan: Arc<Plan>,
    zero: u64,
    rng: Rng,
    cuts: Vec<Cut>,
    /// When something may be out of order; the end is `u64::MAX` where nobody knows it.
    faults: Vec<(u64, u64)>,
    clients: BTreeMap<NodeId, Client<ClientWorld>>,
    /// Of each node's present process the figures that only rise.
    risen: BTreeMap<NodeId, (u64, BTreeMap<String, u64>)>,
    answers: Answers,
}

/// Begins to ask, in every second run; ends with the workload.
pub(super) fn begin(
    laboratory: &Laboratory,
    cluster: &Cluster,
    plan: &Arc<Plan>,
    (scheduled, is_restless): (&[ScheduledFault], bool),
    zero: u64,
) -> Option<SimulatedTask<Questioner>> {
    let mut rng = laboratory.rng("questions");
    if rng.chance(1, 2) {
        return None;
    }
    let end = zero + plan.workload.duration_micros;
    let nodes: BTreeSet<NodeId> = cluster.nodes().collect();
    let lasts = |fault: &ScheduledFault| {
        let until = if fault.when.is_some() { u64::MAX } else { fault.until_micros.map_or(u64::MAX, |at| zero + at) };
        (zero + fault.at_micros, until.saturating_add(CALM_MICROS))
    };
    let operator = Questioner {
        laboratory: laboratory.clone(),
        cluster: cluster.clone(),
        plan: plan.clone(),
        zero,
        rng,
        cuts: scheduled.iter().filter_map(|fault| cut(fault, &nodes, zero, end)).collect(),
        // Whoever moves data and restarts nodes may be in the way at any time.
        faults: scheduled.iter().map(lasts).chain(is_restless.then_some((0, u64::MAX))).collect(),
        clients: BTreeMap::new(),
        risen: BTreeMap::new(),
        answers: Answers::default(),
    };
    Some(laboratory.spawn(operator.ask_until(end)))
}

/// Asks a last time, where everything has healed, and tells what became of all questions.
pub(super) async fn finish(asking: Option<SimulatedTask<Questioner>>, is_whole: bool) -> Answers {
    let Some(asking) = asking else { return Answers::default() };
    let mut operator = asking.join().await.expect("nobody cancels an operator");
    if is_whole {
        operator.ask_at_rest().await;
    }
    operator.answers
}

/// Between whom a fault lets nothing pass, for certain and from its time on.
fn cut(fault: &ScheduledFault, nodes: &BTreeSet<NodeId>, zero: u64, end: u64) -> Option<Cut> {
    let groups = match &fault.injection {
        _ if fault.when.is_some() => return None,
        Injection::Isolate { node } => {
            vec![BTreeSet::from([*node]), nodes.iter().copied().filter(|other| other != node).collect()]
        }
        Injection::Partition { groups } => {
            let node = |member: &Member| if let Member::Node(node) = member { Some(*node) } else { None };
            groups.iter().map(|group| group.iter().filter_map(node).collect()).collect()
        }
        _ => return None,
    };
    let until_micros = fault.until_micros.map_or(end, |at| zero + at);
    Some(Cut { from_micros: zero + fault.at_micros, until_micros, groups })
}

impl Cut {
    fn stands_between(&self, one: NodeId, other: NodeId, (from, until): (u64, u64)) -> bool {
        let group = |node| self.groups.iter().position(|group| group.contains(&node));
        let (one, other) = (group(one), group(other));
        self.from_micros <= from && until <= self.until_micros && one.is_some() && other.is_some() && one != other
    }
}

/// Whether some partition has no majority of its replicas among these nodes.
fn lacks_quorum(placement: &Placement, able: &BTreeSet<NodeId>) -> bool {
    let count = |partition| placement.replicas(partition).iter().filter(|node| able.contains(node)).count();
    placement.all().any(|partition| count(partition) < placement.replication() / 2 + 1)
}

impl Questioner {
    async fn ask_until(mut self, end: u64) -> Self {
        let nodes: Vec<NodeId> = self.cluster.nodes().collect();
        let mut sampled = 0;
        loop {
            self.laboratory.sleep_micros(self.rng.within(500_000..1_500_000)).await;
            if self.laboratory.now_micros() >= end {
                return self;
            }
            sampled += 1;
            // As `serve` does.
            if sampled % 5 == 0 {
                let serving = nodes.iter().filter_map(|node| self.cluster.member(*node).serving());
                serving.for_each(|node| node.take_sample());
            }
            let node = *self.rng.pick(&nodes).expect("a cluster has nodes");
            self.ask_all(node).await;
        }
    }

    /// Asks one node everything, until it does not answer.
    async fn ask_all(&mut self, node: NodeId) {
        if self.answered(node, "its status", async |client| client.status(TIMEOUT).await).await.is_none() {
            return;
        }
        self.ask_health(node).await;
        if let Some(hot) = self.answered(node, "what is hot", async |client| client.hot(TIMEOUT).await).await {
            self.judge_hot(node, &hot);
        }
        self.answered(node, "its comparisons", async |client| client.repair(false, TIMEOUT).await).await;
        for (table, _) in TABLES {
            self.table(node, table).await;
        }
    }

    /// An answer, if there is one. In calm weather there must be.
    async fn answered<T>(
        &mut self,
        node: NodeId,
        what: &str,
        ask: impl AsyncFnOnce(&mut Client<ClientWorld>) -> Result<T, Failure>,
    ) -> Option<T> {
        let (machine, from) = (self.cluster.member(node).machine.clone(), self.laboratory.now_micros());
        let (serves, starts) = (self.cluster.member(node).serving().is_some(), machine.starts());
        let (laboratory, keyspace) = (&self.laboratory, keyspace_of(&self.plan));
        let client = self.clients.entry(node).or_insert_with(|| {
            let world = laboratory.client(ClientId(FIRST_CLIENT + u64::from(node.0)), Some(node));
            Client::new(world, node).in_keyspace(keyspace).without_session().with_patience(PATIENCE)
        });
        let answer = ask(client).await;
        let until = self.laboratory.now_micros();
        let is_silent = matches!(&answer, Err(failure) if failure.unknown && failure.kind == FailureKind::Timeout);
        let is_alive = serves && machine.is_running() && machine.starts() == starts;
        if is_silent && is_alive && self.is_calm(from, until) {
            self.wrong(format!("{node} does not tell {what}, and nothing is in its way"));
        }
        self.answers.examined += u64::from(answer.is_ok());
        answer.ok()
    }

    fn is_calm(&self, from: u64, until: u64) -> bool {
        let is_over = |(begin, end): &(u64, u64)| *end < from || *begin > until;
        // Whose engine has stopped writing waits for its operator.
        let writes = |node| self.cluster.member(node).serving().is_none_or(|serving| serving.poisoned().is_none());
        // The slowest frame takes four times as long as 99 of 100 do, and an answer takes two frames.
        let slowest_micros = 2 * 4 * self.plan.network.latency.p99_micros;
        slowest_micros < TIMEOUT.as_micros() as u64
            && self.plan.network.loss_ppm == 0
            && self.plan.network.links.is_empty()
            && self.faults.iter().all(is_over)
            && self.cluster.nodes().all(writes)
    }

    async fn ask_health(&mut self, node: NodeId) -> Option<bool> {
        let (from, down) = (self.laboratory.now_micros(), self.down());
        let serving = self.cluster.member(node).serving()?;
        let stopped = serving.poisoned();
        let facts = self.answered(node, "whether it can write", async |client| client.health(TIMEOUT).await).await?;
        let until = self.laboratory.now_micros();
        let can_write = facts.iter().any(|(name, value)| name == "can_write" && value == "yes");
        if !can_write {
            return Some(false);
        }
        if let (Some(reason), Some(_)) = (stopped, serving.poisoned()) {
            self.wrong(format!("{node} says that it can write, and its engine has stopped: {reason}"));
        }
        let is_still_down = |(other, starts): (&NodeId, &u64)| {
            let machine = &self.cluster.member(*other).machine;
            (!machine.is_running() && machine.starts() == *starts).then_some(*other)
        };
        let down: BTreeSet<NodeId> = down.iter().filter_map(is_still_down).collect();
        let is_cut = |other| {
            let noticed = (from.saturating_sub(NOTICED_MICROS), until);
            other != node && self.cuts.iter().any(|cut| cut.stands_between(node, other, noticed))
        };
        let able = self.cluster.nodes().filter(|other| !down.contains(other) && !is_cut(*other)).collect();
        let placement = serving.group().map_or_else(|| self.cluster.placement(), |group| group.placement());
        if !placement.is_moving() && placement.epoch() > 0 && lacks_quorum(&placement, &able) {
            let able = able.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ");
            self.wrong(format!(
                "{node} says that it can write, and reaches only {able}, which is no quorum everywhere"
            ));
        }
        Some(true)
    }

    /// Nodes without a process, and how many they have had.
    fn down(&self) -> BTreeMap<NodeId, u64> {
        let machines = self.cluster.nodes().map(|node| (node, &self.cluster.member(node).machine));
        machines.filter(|(_, machine)| !machine.is_running()).map(|(node, machine)| (node, machine.starts())).collect()
    }

    fn judge_hot(&mut self, node: NodeId, hot: &HotState) {
        for count in &hot.most {
            let Some(key) = &count.key else { continue };
            let key = String::from_utf8_lossy(key);
            let partition = u32::from(self.cluster.explain(&count.keyspace, &key).partition.0);
            if count.partition != partition {
                self.wrong(format!("{node} counts {key} for partition {}, and it is in {partition}", count.partition));
            }
            if count.reads + count.writes > hot.counted {
                self.wrong(format!("{node} has counted {} requests, and more of {key}", hot.counted));
            }
        }
    }

    /// The rows of a table, and whether they can be right.
    async fn table(&mut self, node: NodeId, table: &'static str) -> Option<Vec<Value>> {
        let starts = self.cluster.member(node).machine.starts();
        let key = Bytes::from(key_name(self.rng.below(u64::from(self.plan.workload.key_count)) as u32));
        let rows = async |client: &mut Client<ClientWorld>| client.system_table(table, key, TIMEOUT).await;
        let rows = self.answered(node, table, rows).await?;
        // What a process has said counts for that process alone.
        if self.cluster.member(node).machine.starts() != starts {
            return None;
        }
        let number = |row: &Value, name: &str| row[name].as_u64();
        match table {
            "counters" => {
                let risen =
                    rows.iter().filter_map(|row| Some((row["name"].as_str()?.to_string(), number(row, "value")?)));
                self.rise((node, starts), risen.collect());
            }
            "engine" => {
                let row = rows.first()?;
                let risen = RISE.iter().filter_map(|name| Some(((*name).to_string(), number(row, name)?)));
                self.rise((node, starts), risen.collect());
            }
            "partitions" => {
                let told: Vec<u64> = rows.iter().filter_map(|row| number(row, "partition")).collect();
                if told.iter().zip(0..).any(|(told, partition)| *told != partition) {
                    self.wrong(format!("{node} does not tell each partition once: {told:?}"));
                }
            }
            _ => {}
        }
        Some(rows)
    }

    /// Counters of a process that was started as the `starts`-th of its machine.
    fn rise(&mut self, (node, starts): (NodeId, u64), now: Vec<(String, u64)>) {
        let (of, known) = self.risen.entry(node).or_default();
        if *of != starts {
            (*of, *known) = (starts, BTreeMap::new());
        }
        let mut fallen = Vec::new();
        for (name, value) in now {
            let before = known.insert(name.clone(), value).unwrap_or(0);
            if value < before {
                fallen.push(format!("`{name}` of {node} has gone back from {before} to {value}"));
            }
        }
        fallen.into_iter().for_each(|sentence| self.wrong(sentence));
    }

    fn wrong(&mut self, sentence: String) {
        let at_micros = self.laboratory.now_micros() - self.zero;
        self.answers.wrong.push((at_micros, sentence));
    }

    /// Asks every node until its troubles are over, and whether it knows what there is.
    async fn ask_at_rest(&mut self) {
        let deadline = self.laboratory.now_micros() + REST_MICROS;
        for node in self.cluster.nodes().collect::<Vec<_>>() {
            while let Some(trouble) = self.trouble(node).await {
                if self.laboratory.now_micros() >= deadline {
                    self.wrong(format!("when everything has healed, {node} still says: {trouble}"));
                    break;
                }
                self.laboratory.sleep_micros(10 * LOOK_MICROS).await;
            }
            self.ask_all(node).await;
            self.explained(node).await;
        }
        let node = *self.rng.pick(&self.cluster.nodes().collect::<Vec<_>>()).expect("a cluster has nodes");
        self.answers.told = self.tables_of(node).await;
    }

    /// What is not as it should be, in a node's own words.
    async fn trouble(&mut self, node: NodeId) -> Option<String> {
        let Some(rows) = self.table(node, "summary").await else { return Some("nothing".to_string()) };
        let summary = rows.into_iter().next().unwrap_or_default();
        // A clock that is wrong for good is a trouble that stays.
        let obstacles = summary["obstacles"].as_array().filter(|_| self.plan.clocks_in_step());
        let obstacles = obstacles.into_iter().flatten().filter_map(Value::as_str).collect::<Vec<_>>().join("; ");
        let text = |name: &str| summary[name].as_str().map(|text| format!("{name}: {text}"));
        let list = |name: &str| {
            let list = summary[name].as_array().filter(|list| !list.is_empty())?;
            Some(format!("{name}: {}", Value::Array(list.clone())))
        };
        let behind = summary["partitions_behind"].as_u64().filter(|behind| *behind > 0);
        (!obstacles.is_empty())
            .then_some(obstacles)
            .or_else(|| text("engine_state"))
            .or_else(|| text("filling"))
            .or_else(|| list("away"))
            .or_else(|| list("hints"))
            .or_else(|| behind.map(|behind| format!("{behind} partitions have missed too much")))
    }

    /// Whether a node knows who holds what, and what reading it costs.
    async fn explained(&mut self, node: NodeId) {
        let placement = self.cluster.placement();
        // That of the keyspace without a name: others may have more replicas, or fewer.
        let of_all = self.cluster.newest().unwrap_or_else(|| placement.clone());
        let rows = self.table(node, "partitions").await.unwrap_or_default();
        // Data may go on moving.
        if placement.epoch() == self.cluster.placement().epoch() && !placement.is_moving() {
            for (partition, row) in of_all.all().zip(&rows) {
                let replicas: Vec<String> = of_all.replicas(partition).iter().map(ToString::to_string).collect();
                if row["replicas"] != Value::from(replicas.clone()) {
                    let (number, told) = (partition.0, &row["replicas"]);
                    self.wrong(format!("{node} says that partition {number} is at {told}, and it is at {replicas:?}"));
                }
            }
        }
        if !matches!(self.plan.workload.target, Target::Rows | Target::Keyspace | Target::Defaults) {
            return;
        }
        let keyspace = keyspace_of(&self.plan);
        for key in (0..self.plan.workload.key_count.min(KEYS_MOST)).map(key_name) {
            if !placement.explain(key.as_bytes()).replicas.contains(&node) {
                continue;
            }
            let Some(serving) = self.cluster.member(node).serving() else { return };
            let held = async || serving.local_bytes(keyspace, key.as_bytes()).await.ok();
            let before = held().await;
            let asked = Bytes::from(key.clone());
            let ask = async |client: &mut Client<ClientWorld>| client.system_table("explain", asked, TIMEOUT).await;
            let Some(rows) = self.answered(node, "what a read costs", ask).await else { continue };
            let told = rows.first().and_then(|row| row["value_bytes"].as_u64());
            if let Some(held) = held().await.filter(|held| before.as_ref() == Some(held)) {
                let held = held.map(|held| held.len() as u64);
                if told != held {
                    self.wrong(format!("{node} explains {key} with {told:?} bytes, and holds {held:?}"));
                }
            }
        }
    }

    /// What a node says of its tables, if that does not change meanwhile.
    async fn tables_of(&mut self, node: NodeId) -> Option<Told> {
        let before = self.table(node, "levels").await?;
        let disk = NodeAtRest { node, image: self.cluster.member(node).machine.disk().image() };
        let after = self.table(node, "levels").await?;
        let sum = |name: &str| after.iter().filter_map(|row| row[name].as_u64()).sum();
        (before == after).then(|| Told { disk, tables: sum("tables"), bytes: sum("bytes") })
    }
}

/// The verdict on the answers; `None` where nobody has asked.
pub(super) fn judge(answers: &Answers) -> Option<ExpectationFact> {
    if answers.examined == 0 {
        return None;
    }
    let mut wrong: Vec<String> = answers.wrong.iter().map(|(_, sentence)| sentence.clone()).collect();
    wrong.extend(answers.told.as_ref().and_then(miscounted));
    Some(ExpectationFact {
        name: "answers to operators".to_string(),
        demanded: "right".to_string(),
        observed: if wrong.is_empty() { "right".to_string() } else { format!("{} wrong", wrong.len()) },
        examined: answers.examined,
        held: if wrong.is_empty() { Held::Yes } else { Held::No },
        note: wrong.first().cloned().unwrap_or_default(),
    })
}

/// What is on a disk and was told otherwise. A disk that cannot be read is for others to judge.
fn miscounted(told: &Told) -> Option<String> {
    let NodeAtRest { node, image } = &told.disk;
    let machine = SoloMachine::found(image, &image.everything(), DiskSettings::default(), 0);
    let look = async |world: SoloWorld| verify(world.disk(), Path::new(DATA), |_, _| ()).await;
    let found = machine.run(0, look).ok().filter(Report::is_sound)?;
    let (there, said) = ((found.tables, found.table_bytes), (told.tables, told.bytes));
    (there != said).then(|| {
        format!("{node} tells of {} tables with {} bytes, and has {} with {}", said.0, said.1, there.0, there.1)
    })
}
