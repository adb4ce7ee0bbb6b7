//! A simulated operator that queries the nodes' monitoring interfaces throughout the run and checks the responses.
//!
//! ```text
//!   about once a second   n2 ◀─ status, health, hot keys, every system table     n2 is down: another node a second later
//!   after healing         every node ◀─ the same ─▶ no problems are reported, and the output matches the real state
//! ```
//!
//! | guarantee | source |
//! |---|---|
//! | a node reports its health promptly, under any load | `cluster::node::health` |
//! | counters never decrease during a process's lifetime | `cluster::metrics` |
//! | a node reports that it can write only if `quorum` is reachable and its engine has not stopped | *Watching a node* |
//! | reported partitions, replicas and read costs are accurate | `cluster::system::SYSTEM_TABLES` |
//!
//! A response may be slightly out of date, so it counts as wrong only if it was wrong for the whole time between request and response.
//! Half of the runs have no such operator, so that side effects of the queries cannot hide bugs.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cluster::client::requester::Requester;
use cluster::coordinator::FailureKind;
use cluster::outcome::Error;
use cluster::ring::{Placement, Token};
use cluster::system::SYSTEM_TABLES;
use cluster::wire::HotState;
use cluster::world::{ClientId, NodeId};
use engine::verify::{Report, verify};
use engine::world::{Rng, TaskHandle as _, World as _};
use reports::facts::ExpectationFact;
use serde_json::Value;
use stormglass_harness::load::{LoadCheck, LoadRecord};

use super::nodes::{Cluster, LOOK_MICROS};
use super::setup::DATA;
use super::workloads;
use super::workloads::values::key_name;
use crate::check::soundness::NodeAtRest;
use crate::run::verdict;
use crate::scenario::{KeyspaceKind, Member, Occurrence, ResolvedFault, Scenario};
use crate::world::{DiskSettings, Fate, SimulatedTask, Simulator, SoloMachine, SoloWorld, Survivor};

const FIRST_CLIENT: u64 = 1 << 43;

/// The request timeout, and how much longer the client waits for a response.
const TIMEOUT: Duration = Duration::from_millis(400);
const PATIENCE: Duration = Duration::from_millis(100);

/// How long a summary waits for a silent peer, such as one that has lost its disk and is not readmitted yet.
const SUMMARY_PROBE: Duration = Duration::from_millis(500);

/// How long a fault's effects may remain visible after it ends.
const CALM_MICROS: u64 = 2_000_000;

/// The time within which a node must notice that it has lost quorum.
const NOTICED_MICROS: u64 = 1_000_000;

/// The virtual time after the faults within which nodes must stop reporting problems.
const REST_MICROS: u64 = 60_000_000;

/// The number of keys whose reads are explained after quiescence.
const KEYS_MOST: u32 = 8;

/// Monotonic engine metrics.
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

/// The results of all queries.
#[derive(Debug, Clone, Default)]
pub(super) struct Answers {
    /// The number of responses checked.
    pub(super) examined: u64,
    /// The violations, each with its time in the workload.
    pub(super) wrong: Vec<(u64, String)>,
    /// One node's reported table statistics, and its disk at that moment.
    pub(super) told: Option<ReportedTables>,
}

/// A node's reported table count and size, with a disk image to check them against.
#[derive(Debug, Clone)]
pub(super) struct ReportedTables {
    pub(super) disk: NodeAtRest,
    pub(super) tables: u64,
    pub(super) bytes: u64,
}

/// A network partition, and the interval in which it is certainly active.
struct Cut {
    from_micros: u64,
    until_micros: u64,
    groups: Vec<BTreeSet<NodeId>>,
}

/// The querying operator. Times count from the start of the run.
pub(super) struct Questioner {
    simulator: Simulator,
    cluster: Cluster,
    plan: Arc<Scenario>,
    zero: u64,
    rng: Rng,
    cuts: Vec<Cut>,
    /// Intervals in which faults may have effects; the end is `u64::MAX` if unknown.
    faults: Vec<(u64, u64)>,
    clients: BTreeMap<NodeId, Requester>,
    /// Per node, the incarnation and the last values of its monotonic metrics.
    risen: BTreeMap<NodeId, (u64, BTreeMap<String, u64>)>,
    /// The queries that timed out without a fault, in the workload's time.
    silences: Vec<(Range<u64>, String)>,
    answers: Answers,
}

/// In half of the runs, starts querying until the workload ends.
pub(super) fn begin(
    simulator: &Simulator,
    cluster: &Cluster,
    plan: &Arc<Scenario>,
    (scheduled, is_restless): (&[Occurrence], bool),
    zero: u64,
) -> Option<SimulatedTask<Questioner>> {
    let mut rng = simulator.rng("questions");
    if rng.chance(1, 2) {
        return None;
    }
    let end = zero + plan.workload.duration_micros;
    let nodes: BTreeSet<NodeId> = cluster.nodes().collect();
    let lasts = |fault: &Occurrence| {
        let until = if fault.when.is_some() { u64::MAX } else { fault.until_micros.map_or(u64::MAX, |at| zero + at) };
        (zero + fault.at_micros, until.saturating_add(CALM_MICROS))
    };
    let operator = Questioner {
        simulator: simulator.clone(),
        cluster: cluster.clone(),
        plan: plan.clone(),
        zero,
        rng,
        // A fault on the leader finds its node only when it begins.
        cuts: scheduled
            .iter()
            .filter(|fault| !plan.faults[fault.fault].is_on_leader)
            .filter_map(|fault| cut(fault, &nodes, zero, end))
            .collect(),
        // Operators that move data and restart nodes can interfere at any time.
        faults: scheduled.iter().map(lasts).chain(is_restless.then_some((0, u64::MAX))).collect(),
        clients: BTreeMap::new(),
        risen: BTreeMap::new(),
        silences: Vec::new(),
        answers: Answers::default(),
    };
    Some(simulator.spawn(operator.ask_until(end)))
}

/// Makes the final queries if the cluster is undamaged and converged, and returns all results.
pub(super) async fn finish(asking: Option<SimulatedTask<Questioner>>, is_whole: bool, load: &LoadRecord) -> Answers {
    let Some(asking) = asking else { return Answers::default() };
    let mut operator = asking.join().await.expect("operator tasks are not cancelled");
    // The meters are last read at the end of the workload, but its backlog and the last queries outlast that.
    let last_micros = operator.plan.workload.duration_micros.saturating_sub(1);
    operator.silences.retain(|(during, _)| !load.is_saturated(&(during.start.min(last_micros)..during.end)));
    if is_whole {
        operator.ask_at_rest().await;
    }
    operator.answers.wrong.extend(operator.silences.into_iter().map(|(during, sentence)| (during.end, sentence)));
    operator.answers
}

/// The partition that a timed fault is certain to cause, if any.
fn cut(fault: &Occurrence, nodes: &BTreeSet<NodeId>, zero: u64, end: u64) -> Option<Cut> {
    let groups = match &fault.injection {
        _ if fault.when.is_some() => return None,
        ResolvedFault::Isolate { node } => {
            vec![BTreeSet::from([*node]), nodes.iter().copied().filter(|other| other != node).collect()]
        }
        ResolvedFault::Partition { groups } => {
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
            self.simulator.sleep_micros(self.rng.within(500_000..1_500_000)).await;
            if self.simulator.now_micros() >= end {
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

    /// Sends every query to one node, unless it fails to report its status.
    async fn ask_all(&mut self, node: NodeId) {
        if self.answered(node, "its status", async |client| client.status(TIMEOUT).await).await.is_none() {
            return;
        }
        self.ask_health(node).await;
        self.ask_vitals(node).await;
        if let Some(hot) = self.answered(node, "its hot keys", async |client| client.hot(TIMEOUT).await).await {
            self.judge_hot(node, &hot);
        }
        self.answered(node, "its repair status", async |client| client.repair(false, TIMEOUT).await).await;
        for (table, _) in SYSTEM_TABLES.iter().copied() {
            if table != "requests" || !self.is_measuring_recovery(node) {
                self.table(node, table).await;
            }
        }
    }

    /// A run and its twin must get the same load. But only the run has a full list of slow requests, which takes a scaled-down
    /// link half a second. So that list is read once the workload has ended.
    fn is_measuring_recovery(&self, node: NodeId) -> bool {
        self.plan.load_checks().iter().any(|check| matches!(check, LoadCheck::Recovery { .. }))
            && self.plan.load.resources(node).link_bytes_per_second > 0
            && self.simulator.now_micros() < self.zero + self.plan.workload.duration_micros
    }

    /// Sends a query and returns the response, if any. A timeout without a fault or a saturated resource is a violation.
    async fn answered<T>(
        &mut self,
        node: NodeId,
        what: &str,
        ask: impl AsyncFnOnce(&mut Requester) -> Result<T, Error>,
    ) -> Option<T> {
        let (machine, from) = (self.cluster.member(node).machine.clone(), self.simulator.now_micros());
        let (serves, starts) = (self.cluster.member(node).serving().is_some(), machine.starts());
        let (simulator, keyspace) = (&self.simulator, workloads::of(&self.plan).keyspace());
        let client = self.clients.entry(node).or_insert_with(|| {
            let world = simulator.client(ClientId(FIRST_CLIENT + u64::from(node.0)), Some(node));
            Requester::new(world, node).in_keyspace(keyspace).without_session().with_patience(PATIENCE)
        });
        let answer = ask(client).await;
        let until = self.simulator.now_micros();
        let is_silent = matches!(&answer, Err(failure) if failure.is_unknown() && failure.kind == FailureKind::Timeout);
        let is_alive = serves && machine.is_running() && machine.starts() == starts;
        if is_silent && is_alive && self.is_calm(from, until) {
            let sentence = format!("{node} does not report {what}, although no fault affects it");
            self.silences.push((from - self.zero..until - self.zero, sentence));
        }
        self.answers.examined += u64::from(answer.is_ok());
        answer.ok()
    }

    fn is_calm(&self, from: u64, until: u64) -> bool {
        let is_over = |(begin, end): &(u64, u64)| *end < from || *begin > until;
        // A poisoned engine stays stopped until an operator restarts it.
        let writes = |node| self.cluster.member(node).serving().is_none_or(|serving| serving.poisoned().is_none());
        // The slowest frame takes four times p99, and a round trip takes two frames.
        let slowest_micros = 2 * 4 * self.plan.network.latency.p99_micros;
        slowest_micros < TIMEOUT.as_micros() as u64
            && self.plan.network.loss_ppm == 0
            && self.plan.network.links.is_empty()
            && self.faults.iter().all(is_over)
            && self.cluster.nodes().all(writes)
    }

    async fn ask_health(&mut self, node: NodeId) -> Option<bool> {
        let (from, down) = (self.simulator.now_micros(), self.down());
        let serving = self.cluster.member(node).serving()?;
        let stopped = serving.poisoned();
        let facts = self.answered(node, "whether it can write", async |client| client.health(TIMEOUT).await).await?;
        let until = self.simulator.now_micros();
        let can_write = facts.iter().any(|(name, value)| name == "can_write" && value == "yes");
        if !can_write {
            return Some(false);
        }
        if let (Some(reason), Some(_)) = (stopped, serving.poisoned()) {
            self.wrong(format!("{node} reports that it can write, but its engine has stopped: {reason}"));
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
        let placement = serving.group().placement();
        if !placement.is_moving() && placement.epoch() > 0 && lacks_quorum(&placement, &able) {
            let able = able.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ");
            self.wrong(format!(
                "{node} reports that it can write, but reaches only {able}, which is not a quorum for every partition"
            ));
        }
        Some(true)
    }

    /// As `/metrics` does.
    async fn ask_vitals(&mut self, node: NodeId) {
        let Some(serving) = self.cluster.member(node).serving() else { return };
        let stopped = serving.poisoned();
        let look = async {
            serving.survey_backups().await;
            serving.vitals(TIMEOUT).await
        };
        let Some(vitals) = self.cluster.unless_it_dies(look, TIMEOUT).await else { return };
        if let Some(reason) = stopped.filter(|_| vitals.accepts_writes && serving.poisoned().is_some()) {
            self.wrong(format!("{node} reports that it accepts writes, but its engine has stopped: {reason}"));
        }
    }

    /// The nodes that are down, with their incarnation numbers.
    fn down(&self) -> BTreeMap<NodeId, u64> {
        let machines = self.cluster.nodes().map(|node| (node, &self.cluster.member(node).machine));
        machines.filter(|(_, machine)| !machine.is_running()).map(|(node, machine)| (node, machine.starts())).collect()
    }

    fn judge_hot(&mut self, node: NodeId, hot: &HotState) {
        for count in &hot.most {
            let Some(key) = &count.key else { continue };
            // The key of a table's item begins with its token.
            let token = key.first_chunk().filter(|_| count.keyspace.starts_with("model-tables"));
            let key = String::from_utf8_lossy(key);
            let partition = match token {
                Some(token) => Token(u64::from_be_bytes(*token)).partition(self.cluster.placement().partitions()),
                None => self.cluster.explain(&count.keyspace, &key).partition,
            };
            let partition = u32::from(partition.0);
            if count.partition != partition {
                self.wrong(format!("{node} reports {key} in partition {}, but it is in {partition}", count.partition));
            }
            if count.reads + count.writes > hot.counted {
                self.wrong(format!("{node} counted {} requests in total, but more for {key} alone", hot.counted));
            }
        }
    }

    /// Reads a system table and checks its rows.
    async fn table(&mut self, node: NodeId, table: &'static str) -> Option<Vec<Value>> {
        let starts = self.cluster.member(node).machine.starts();
        let key = Bytes::from(key_name(self.rng.below(u64::from(self.plan.workload.key_count)) as u32));
        let timeout = if table == "summary" { TIMEOUT + SUMMARY_PROBE } else { TIMEOUT };
        let rows = async |client: &mut Requester| client.system_table(table, key, timeout).await;
        let rows = self.answered(node, table, rows).await?;
        // The node restarted, so the response may come from either process.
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
                    self.wrong(format!("{node} does not list each partition exactly once: {told:?}"));
                }
            }
            _ => {}
        }
        Some(rows)
    }

    /// Checks that no counter has decreased within incarnation `starts`.
    fn rise(&mut self, (node, starts): (NodeId, u64), now: Vec<(String, u64)>) {
        let (of, known) = self.risen.entry(node).or_default();
        if *of != starts {
            (*of, *known) = (starts, BTreeMap::new());
        }
        let mut fallen = Vec::new();
        for (name, value) in now {
            let before = known.insert(name.clone(), value).unwrap_or(0);
            if value < before {
                fallen.push(format!("`{name}` of {node} decreased from {before} to {value}"));
            }
        }
        fallen.into_iter().for_each(|sentence| self.wrong(sentence));
    }

    fn wrong(&mut self, sentence: String) {
        let at_micros = self.simulator.now_micros() - self.zero;
        self.answers.wrong.push((at_micros, sentence));
    }

    /// Polls every node until it reports no problems, then checks its output against the real state.
    async fn ask_at_rest(&mut self) {
        let deadline = self.simulator.now_micros() + REST_MICROS;
        for node in self.cluster.nodes().collect::<Vec<_>>() {
            while let Some(trouble) = self.trouble(node).await {
                if self.simulator.now_micros() >= deadline {
                    self.wrong(format!("after all faults healed, {node} still reports: {trouble}"));
                    break;
                }
                self.simulator.sleep_micros(10 * LOOK_MICROS).await;
            }
            self.ask_all(node).await;
            self.explained(node).await;
        }
        let node = *self.rng.pick(&self.cluster.nodes().collect::<Vec<_>>()).expect("a cluster has nodes");
        self.answers.told = self.tables_of(node).await;
    }

    /// A problem that the node's summary reports, if any.
    async fn trouble(&mut self, node: NodeId) -> Option<String> {
        let Some(rows) = self.table(node, "summary").await else { return Some("nothing".to_string()) };
        let summary = rows.into_iter().next().unwrap_or_default();
        // A permanently wrong clock is reported permanently.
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
            .or_else(|| behind.map(|behind| format!("{behind} partitions are behind and need repair")))
    }

    /// Checks a node's reported placement and read explanations.
    async fn explained(&mut self, node: NodeId) {
        let placement = self.cluster.placement();
        // The default keyspace's placement; other keyspaces may have other replication factors.
        let of_all = self.cluster.newest().unwrap_or_else(|| placement.clone());
        let rows = self.table(node, "partitions").await.unwrap_or_default();
        // A rebalance may still be running.
        if placement.epoch() == self.cluster.placement().epoch() && !placement.is_moving() {
            for (partition, row) in of_all.all().zip(&rows) {
                let replicas: Vec<String> = of_all.replicas(partition).iter().map(ToString::to_string).collect();
                if row["replicas"] != Value::from(replicas.clone()) {
                    let (number, told) = (partition.0, &row["replicas"]);
                    self.wrong(format!("{node} reports partition {number} on {told}, but it is on {replicas:?}"));
                }
            }
        }
        if self.plan.workload.target.kind() != Some(KeyspaceKind::Lww) {
            return;
        }
        let keyspace = workloads::of(&self.plan).keyspace();
        for key in (0..self.plan.workload.key_count.min(KEYS_MOST)).map(key_name) {
            if !placement.explain(key.as_bytes()).replicas.contains(&node) {
                continue;
            }
            let Some(serving) = self.cluster.member(node).serving() else { return };
            let held = async || serving.local_bytes(keyspace, key.as_bytes()).await.ok();
            let before = held().await;
            let asked = Bytes::from(key.clone());
            let ask = async |client: &mut Requester| client.system_table("explain", asked, TIMEOUT).await;
            let Some(rows) = self.answered(node, "the cost of a read", ask).await else { continue };
            let told = rows.first().and_then(|row| row["value_bytes"].as_u64());
            if let Some(held) = held().await.filter(|held| before.as_ref() == Some(held)) {
                let held = held.map(|held| held.len() as u64);
                if told != held {
                    self.wrong(format!("{node} reports {told:?} bytes for {key} in `explain`, but holds {held:?}"));
                }
            }
        }
    }

    /// A node's reported table statistics with a disk image; `None` if they changed meanwhile.
    async fn tables_of(&mut self, node: NodeId) -> Option<ReportedTables> {
        let before = self.table(node, "levels").await?;
        let disk = NodeAtRest { node, image: self.cluster.member(node).machine.disk().image() };
        let after = self.table(node, "levels").await?;
        let sum = |name: &str| after.iter().filter_map(|row| row[name].as_u64()).sum();
        (before == after).then(|| ReportedTables { disk, tables: sum("tables"), bytes: sum("bytes") })
    }
}

/// The verdict row for the queries; `None` if no response was checked.
pub(super) fn judge(answers: &Answers) -> Option<ExpectationFact> {
    if answers.examined == 0 {
        return None;
    }
    let mut wrong: Vec<String> = answers.wrong.iter().map(|(_, sentence)| sentence.clone()).collect();
    wrong.extend(answers.told.as_ref().and_then(miscounted));
    Some(verdict::row(
        "answers to operators",
        "right",
        ["right", &format!("{} wrong", wrong.len())],
        answers.examined,
        &wrong,
    ))
}

/// Compares the reported table statistics with the disk. Other checks cover unreadable disks.
fn miscounted(told: &ReportedTables) -> Option<String> {
    let NodeAtRest { node, image } = &told.disk;
    let verified = |state: Survivor| {
        let machine = SoloMachine::found(image, &state, DiskSettings::default(), 0);
        let look = async |world: SoloWorld| verify(world.disk(), Path::new(DATA), |_, _| ()).await;
        machine.run(0, look).ok().filter(Report::is_sound)
    };
    let tables_in = |state| verified(state).map(|found| (found.tables, found.table_bytes));
    let found = verified(image.everything())?;
    // An edit that fills the manifest is durable at once, but readers see it only when the manifest has been replaced.
    if found.harmless.iter().any(|spare| spare.file.to_string_lossy().contains("manifest-")) {
        return None;
    }
    let (there, said) = ((found.tables, found.table_bytes), (told.tables, told.bytes));
    // A flush or compaction counts only once its manifest edit is synced, and that sync may be in progress.
    let synced = Survivor { files: vec![Fate::Lost; image.unsynced_files()], ..image.everything() };
    (there != said && tables_in(synced) != Some(said)).then(|| {
        format!("{node} reports {} tables with {} bytes, but has {} with {}", said.0, said.1, there.0, there.1)
    })
}
