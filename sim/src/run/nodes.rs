//! The cluster of a run: machines set up as the plan says, each running the real node.
//!
//! ```text
//!   machine n1 ── process ──▶ Node::start (recovery) ──▶ serving, seen through its slot ── crash ──▶ slot empty
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use cluster::config::NodeConfig;
use cluster::coordinator::Failure;
use cluster::metadata::{self, Answer, Request};
use cluster::node::Node;
use cluster::ring::{KeyPlacement, Placement};
use cluster::versioning::{MalformedRow, Row};
use cluster::world::{NodeId, Peer};
use engine::compaction::{LazyLeveled, Leveled, Strategy, Tiered};

pub(super) use super::machine::EngineWrites;
use super::machine::{Beginning, Machine, address};
use super::{cells, defaults, documents, operators};
use crate::check::soundness::NodeAtRest;
use crate::fault::Circumstances;
use crate::scenario::{self, Compaction, Member, Plan, Recoveries, Target};
use crate::world::{DiskSettings, Laboratory, Latency, LinkSettings, NodeSettings, NodeWorld, Survival};

/// How long the nodes of a new cluster may take to start.
const START_MICROS: u64 = 30_000_000;

/// When nothing was filled for so long nothing more will be.
const STANDSTILL_MICROS: u64 = 10_000_000;

/// How long a node may take to close its data.
const CLOSING: Duration = Duration::from_secs(5);

/// How often the laboratory looks whether something has happened.
pub(super) const LOOK_MICROS: u64 = 10_000;

/// The identities of operators, out of the way of clients.
const OPERATOR: u64 = 1 << 50;

/// All machines. Cheap to clone.
#[derive(Clone)]
pub(super) struct Cluster {
    laboratory: Laboratory,
    members: Arc<BTreeMap<NodeId, Machine>>,
    /// Who holds what as long as no group says otherwise.
    first: Arc<Placement>,
    /// The newest that was computed for the keyspace of the clients, where its replication is not the cluster's.
    own: Arc<Mutex<Arc<Placement>>>,
    /// The id of that keyspace, once its replication factor may change.
    resized: Arc<OnceLock<u32>>,
    survival: Survival,
    /// Whether what is legal but rare is common.
    pub(super) is_buggified: bool,
    /// Whether no fault has a disk forget what was synced, with the power or without.
    keeps_what_is_synced: bool,
    /// How often the metadata group was asked for something by operators.
    requests: Arc<Mutex<u64>>,
    /// Nodes that a fault has crashed and will start again.
    away: Arc<Mutex<BTreeSet<NodeId>>>,
    /// Takes the snapshots for the durability ledger.
    pub(super) ledger: super::ledger::Recorder,
}

impl Cluster {
    /// Sets up network and machines, and waits until every node serves; also says why some do not.
    pub(super) async fn start(laboratory: &Laboratory, plan: &Plan) -> (Self, Vec<String>) {
        set_up_network(laboratory, plan);
        let mut members = BTreeMap::new();
        let replication = replication_of_others(laboratory, plan);
        let newcomer = operators::newcomer(laboratory, plan);
        for node in plan.cluster.nodes().chain(newcomer) {
            let machine = laboratory.node(node, settings(plan, node));
            let mut config = NodeConfig { replication, ..config(plan, node) };
            let beginning = match plan.cluster.metadata {
                _ if newcomer == Some(node) => Beginning::Joins,
                true => Beginning::Founds(plan.workload.zones.clone()),
                false => Beginning::Fixed,
            };
            if beginning == Beginning::Joins {
                config.nodes = BTreeMap::from([(node, address(node, 0))]);
            }
            members.insert(node, Machine::new(machine, config, beginning));
        }
        let placement = config(plan, NodeId(1)).placement();
        let placement = placement.and_then(|placement| placement.in_zones(plan.workload.zones.clone()));
        let first = Arc::new(placement.expect("validation refuses impossible placements"));
        let survival = match plan.disk.survival {
            scenario::Survival::Random => Survival::Random,
            scenario::Survival::Nothing => Survival::Nothing,
            scenario::Survival::Everything => Survival::Everything,
        };
        let synced = Circumstances { is_volatile: false, loses_power: true, fills_disks: false };
        let cluster = Self {
            laboratory: laboratory.clone(),
            members: Arc::new(members),
            own: Arc::new(Mutex::new(first.clone())),
            first,
            resized: Arc::default(),
            survival,
            is_buggified: plan.cluster.buggify,
            keeps_what_is_synced: plan.faults.iter().all(|fault| fault.action.damage(synced).is_none()),
            requests: Arc::default(),
            away: Arc::default(),
            ledger: super::ledger::Recorder::new(laboratory, plan),
        };
        cluster.nodes().for_each(|node| cluster.member(node).start());
        let deadline = laboratory.now_micros() + START_MICROS;
        let failures = cluster.wait_until_serving(laboratory, deadline).await;
        while plan.cluster.metadata && cluster.metadata_leader().is_none() && laboratory.now_micros() < deadline {
            laboratory.sleep_micros(LOOK_MICROS).await;
        }
        while let Some(create) = create_keyspace(plan)
            && laboratory.now_micros() < deadline
        {
            if let Some(Ok(_)) = cluster.operate(Request::Change(create), Duration::from_secs(1)).await {
                break;
            }
        }
        if plan.workload.target == Target::Documents {
            documents::prepare(laboratory, &cluster, deadline).await;
        }
        (cluster, failures)
    }

    pub(super) fn member(&self, node: NodeId) -> &Machine {
        &self.members[&node]
    }

    /// The members of the cluster.
    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.members.iter().filter(|(_, member)| !member.lock().is_outside).map(|(node, _)| *node)
    }

    /// Who holds what, as the node knows it that has heard most; `None` where no group says so.
    pub(super) fn newest(&self) -> Option<Arc<Placement>> {
        let known = self.members.values().filter_map(|member| Some(member.serving()?.group()?.placement()));
        known.max_by_key(|placement| placement.epoch()).filter(|known| known.epoch() > 0)
    }

    /// Its number; 0 where there is none.
    pub(super) fn epoch(&self) -> u64 {
        self.newest().map_or(0, |newest| newest.epoch())
    }

    /// That of the keyspace that clients use.
    pub(super) fn placement(&self) -> Arc<Placement> {
        let replication = self.first.replication();
        let Some(newest) = self.newest() else { return self.first.clone() };
        let resized = self.resized.get().copied();
        if resized.map_or(newest.replication() == replication, |id| id == newest.keyspace()) {
            return newest;
        }
        let mut own = self.own.lock().unwrap_or_else(PoisonError::into_inner);
        if own.epoch() != newest.epoch() || own.cluster() != newest.cluster() {
            let of_keyspace = newest.of_keyspace(resized.unwrap_or(0), replication);
            *own = Arc::new(of_keyspace.expect("nodes are only drained while enough are left for each keyspace"));
        }
        own.clone()
    }

    /// From now on [`Self::placement`] follows changes of this keyspace's replication factor.
    pub(super) fn follow_keyspace(&self, id: u32) {
        self.resized.get_or_init(|| id);
    }

    /// Where a key of a keyspace lives.
    pub(super) fn explain(&self, keyspace: &str, key: &str) -> KeyPlacement {
        match keyspace {
            CELLS => cells::explain(&self.placement(), key),
            _ => self.placement().explain(key.as_bytes()),
        }
    }

    /// A replica's own row of a key. Where deletions are kept only for a moment, some may have gone and others not yet: they count as
    /// nothing.
    pub(super) async fn row_on(&self, node: NodeId, keyspace: &str, key: &str) -> Result<Option<HeldRow>, String> {
        let serving = self.member(node).serving().ok_or("it does not serve")?;
        if keyspace == CELLS {
            return Ok(cells::held(serving.local_cells(keyspace, &cells::latest_of(key)).await?));
        }
        let stored = serving.local_bytes(keyspace, key.as_bytes()).await?;
        let row = stored.map(|stored| Ok((Row::decode(stored.clone())?, stored))).transpose();
        let row = row.map_err(|error: MalformedRow| error.to_string())?;
        let forgets = self.forgets_deletions();
        Ok(row.filter(|(row, _)| row.value.is_some() || !forgets))
    }

    /// Whether deletions leave the disks within a run: the seed has the nodes keep them for seconds only.
    pub(super) fn forgets_deletions(&self) -> bool {
        self.laboratory.buggified().contains_key("deletions are kept for a moment")
    }

    /// Whoever leads the metadata group in the latest term.
    pub(super) fn metadata_leader(&self) -> Option<NodeId> {
        let views = self.members.iter().filter_map(|(node, member)| Some((*node, member.serving()?.group()?.view())));
        let leaders = views.filter(|(_, view)| view.status.role == "leader");
        leaders.max_by_key(|(_, view)| view.status.term).map(|(node, _)| node)
    }

    /// Asks the metadata group for something, through any node that serves; `None` when none does.
    pub(super) async fn operate(&self, request: Request, patience: Duration) -> Option<Result<Answer, Failure>> {
        let asked = self.metadata_leader().into_iter().chain(self.nodes());
        let node = asked.filter_map(|node| self.member(node).serving()).find(|node| node.poisoned().is_none())?;
        let sequence = {
            let mut requests = self.requests.lock().unwrap_or_else(PoisonError::into_inner);
            *requests += 1;
            *requests
        };
        // Each request is that of a client of its own: two faults may ask at once.
        let group = node.group()?.clone();
        let asked = async { group.request(request.clone(), (OPERATOR + sequence, 1), patience).await };
        self.ledger.operate(self, &request, self.unless_it_dies(asked, patience)).await
    }

    /// What a node's own code answers; `None` when it is dead or stands still: its clocks say nothing more then.
    pub(super) async fn unless_it_dies<T>(&self, answer: impl Future<Output = T>, patience: Duration) -> Option<T> {
        let patience_micros = 2 * u64::try_from(patience.as_micros()).unwrap_or(u64::MAX);
        tokio::select! {
            biased;
            answer = answer => Some(answer),
            () = self.laboratory.sleep_micros(patience_micros) => None,
        }
    }

    /// Gives a node into a fault's hands, which will start it again; false when it is in another's.
    pub(super) fn leaves(&self, node: NodeId) -> bool {
        self.away.lock().unwrap_or_else(PoisonError::into_inner).insert(node)
    }

    /// Takes a node back from a fault.
    pub(super) fn is_back(&self, node: NodeId) {
        self.away.lock().unwrap_or_else(PoisonError::into_inner).remove(&node);
    }

    /// Takes a machine's power.
    pub(super) fn power_loss(&self, node: NodeId) -> u64 {
        let member = self.member(node);
        member.strike();
        let lost = member.machine.power_loss(self.survival);
        lost.files_unsynced + lost.names_kept + lost.names_lost
    }

    /// Kills a node's process.
    pub(super) fn kill(&self, node: NodeId) -> u64 {
        let member = self.member(node);
        member.strike();
        member.machine.kill().tasks
    }

    /// Ends a node as one ends that is told to stop: it answers what it has begun, and closes its data. Then its machine may lose
    /// power, whatever the durability of writes.
    pub(super) async fn shut_down(&self, node: NodeId) -> u64 {
        let closed = async {
            let serving = self.member(node).serving()?;
            serving.finish_requests().await;
            serving.close().await.ok()
        };
        match self.unless_it_dies(closed, CLOSING).await.flatten() {
            Some(()) if self.keeps_what_is_synced => 1 + self.power_loss(node),
            _ => self.kill(node),
        }
    }

    /// Waits until all nodes serve; returns why some do not.
    pub(super) async fn wait_until_serving(&self, laboratory: &Laboratory, deadline_micros: u64) -> Vec<String> {
        loop {
            let failures: Vec<String> =
                self.members.iter().filter_map(|(node, member)| member.trouble(*node)).collect();
            let refused = self.nodes().any(|node| self.member(node).lock().failure.is_some());
            if failures.is_empty() || refused || laboratory.now_micros() >= deadline_micros {
                return failures;
            }
            laboratory.sleep_micros(LOOK_MICROS).await;
        }
    }

    /// Does what an operator does when the faults are over: starts again every node that could not start, and every one
    /// whose engine has stopped writing, which is what its error asks for.
    pub(super) fn reopen_what_stopped(&self) {
        for node in self.nodes() {
            let member = self.member(node);
            let (serving, failed) = (member.serving(), member.lock().failure.is_some());
            if failed || serving.is_some_and(|node| node.poisoned().is_some()) {
                self.kill(node);
                member.start();
            }
        }
    }

    /// Waits until every node serves or has said why it does not. Returns those that have not come that far, and those
    /// that refuse.
    pub(super) async fn wait_until_started(
        &self,
        laboratory: &Laboratory,
        deadline_micros: u64,
    ) -> (Vec<String>, BTreeMap<NodeId, String>) {
        loop {
            let starting: Vec<String> =
                self.members.iter().filter_map(|(node, member)| member.starting(*node)).collect();
            if starting.is_empty() || laboratory.now_micros() >= deadline_micros {
                let refusal = |node| Some((node, self.member(node).lock().failure.clone()?));
                return (starting, self.nodes().filter_map(refusal).collect());
            }
            laboratory.sleep_micros(LOOK_MICROS).await;
        }
    }

    /// Waits until every new disk is filled and all is handed over; says what is not. One that goes on may take longer: over a slow link many partitions
    /// take minutes. Where nobody has what a disk had, the operator does without.
    pub(super) async fn wait_until_filled(&self, laboratory: &Laboratory, deadline_micros: u64) -> Option<String> {
        let (mut before, mut went_on_micros) = (Vec::new(), 0);
        loop {
            let serving = || self.members.iter().filter_map(|(node, member)| Some((*node, member.serving()?)));
            let is_hopeless = |serving: &Node<NodeWorld>| serving.filling().is_some_and(|filling| filling.is_hopeless);
            for node in serving().filter(|(_, serving)| is_hopeless(serving)).map(|(node, _)| node).collect::<Vec<_>>()
            {
                let accept = Request::Change(metadata::Command::AcceptLoss { node });
                self.operate(accept, Duration::from_secs(1)).await;
            }
            let filling = serving().filter_map(|(node, serving)| match (serving.filling(), serving.group()) {
                (Some(progress), _) => Some(format!("the disk of {node} is not filled: {progress}")),
                (None, Some(group)) if group.placement().epoch() == 0 => {
                    Some(format!("{node} was not taken back with its new disk"))
                }
                _ => None,
            });
            let pending = self.newest().map(|newest| newest.pending_sources()).unwrap_or_default();
            let pending = pending
                .iter()
                .map(|(node, partitions)| format!("{node} has not handed over {} partitions", partitions.len()));
            let filling: Vec<String> = filling.chain(pending).collect();
            let now_micros = laboratory.now_micros();
            let stands_still = now_micros >= went_on_micros + STANDSTILL_MICROS || now_micros >= 10 * deadline_micros;
            if filling.is_empty() || (now_micros >= deadline_micros && stands_still) {
                return (!filling.is_empty()).then(|| filling.join("; "));
            }
            if filling != before {
                (before, went_on_micros) = (filling, now_micros);
            }
            laboratory.sleep_micros(LOOK_MICROS).await;
        }
    }

    /// What recoveries met, summed over nodes and processes.
    pub(super) fn recoveries(&self) -> Recoveries {
        self.members.values().fold(Recoveries::default(), |sum, member| {
            let met = member.lock().recoveries;
            let (torn_tails, interrupted) = (sum.torn_tails + met.torn_tails, sum.interrupted + met.interrupted);
            Recoveries { torn_tails, interrupted }
        })
    }

    /// What became of writes, summed over nodes and processes that have ended.
    pub(super) fn writes(&self) -> EngineWrites {
        self.members.values().fold(EngineWrites::default(), |sum, member| {
            let EngineWrites { committed, held_back } = member.lock().writes;
            EngineWrites { committed: sum.committed + committed, held_back: sum.held_back + held_back }
        })
    }

    /// Every machine's disk as it is now.
    pub(super) fn disks(&self) -> Vec<NodeAtRest> {
        let at_rest =
            |(node, member): (&NodeId, &Machine)| NodeAtRest { node: *node, image: member.machine.disk().image() };
        self.members.iter().filter(|(_, member)| member.machine.starts() > 0).map(at_rest).collect()
    }

    /// The nodes' own counters, summed over nodes and processes. Lets go of every node: for the end of a run.
    pub(super) fn take_counters(&self) -> Vec<(&'static str, u64)> {
        let mut sums: BTreeMap<&'static str, u64> = BTreeMap::new();
        for member in self.members.values() {
            member.forget();
            for (name, count) in &member.lock().counters {
                *sums.entry(name).or_default() += count;
            }
        }
        sums.into_iter().collect()
    }
}

/// A member of the plan as the network knows it.
pub(super) fn peer(member: &Member) -> Peer {
    match member {
        Member::Node(node) => Peer::Node(*node),
        Member::Client(number) => Peer::Client(super::sessions::client_id(*number)),
    }
}

pub(super) fn latency(latency: scenario::Latency) -> Latency {
    if latency.median_micros == latency.p99_micros {
        Latency::fixed(latency.median_micros)
    } else {
        Latency::quantiles(latency.median_micros, latency.p99_micros)
    }
}

fn set_up_network(laboratory: &Laboratory, plan: &Plan) {
    let network = laboratory.network();
    let default = LinkSettings {
        latency: latency(plan.network.latency),
        loss_ppm: plan.network.loss_ppm,
        duplicate_ppm: plan.network.duplicate_ppm,
    };
    network.set_default_link(default);
    network.set_near_link(LinkSettings { latency: Latency::fixed(50), ..default });
    for ((from, to), settings) in plan_links(plan, default) {
        network.set_link(from, to, settings);
    }
}

/// The links that the plan gives settings of their own.
pub(super) fn plan_links(plan: &Plan, default: LinkSettings) -> BTreeMap<(Peer, Peer), LinkSettings> {
    let mut links = BTreeMap::new();
    for link in &plan.network.links {
        let settings = LinkSettings {
            latency: link.latency.map_or(default.latency, latency),
            loss_ppm: link.loss_ppm.unwrap_or(default.loss_ppm),
            duplicate_ppm: link.duplicate_ppm.unwrap_or(default.duplicate_ppm),
        };
        for from in &link.from {
            links.extend(link.to.iter().map(|to| ((peer(from), peer(to)), settings)));
        }
    }
    links
}

fn settings(plan: &Plan, node: NodeId) -> NodeSettings {
    let sync = plan.disk.nodes.iter().find(|(named, _)| *named == node).map_or(plan.disk.latency, |(_, own)| *own);
    let clock = plan.clocks.iter().find(|clock| clock.node == node);
    NodeSettings {
        skew_micros: clock.map_or(0, |clock| clock.skew_micros),
        drift_ppm: clock.map_or(0, |clock| clock.drift_ppm),
        disk: DiskSettings { sync: latency(sync), ..DiskSettings::default() },
        buggify: plan.cluster.buggify,
    }
}

/// Where a node keeps its data.
pub(super) const DATA: &str = "/data";

/// How a node compacts: unless the plan says, nodes differ. Levels are small, so that there are some; where the plan says,
/// tables are as large as memtables, for what is looked at then is the bytes and not the price of a file.
fn compaction(plan: &Plan, node: NodeId) -> Strategy {
    let table_bytes = match plan.cluster.compaction {
        Compaction::Mixed => 16 << 10,
        _ => plan.cluster.memtable_bytes,
    };
    match (plan.cluster.compaction, node.0 % 3) {
        (Compaction::Leveled, _) | (Compaction::Mixed, 1) => {
            Strategy::Leveled(Leveled { base_bytes: 32 << 10, fanout: 4, table_bytes, ..Leveled::default() })
        }
        (Compaction::Tiered, _) | (Compaction::Mixed, 2) => {
            Strategy::Tiered(Tiered { table_bytes, ..Tiered::default() })
        }
        (Compaction::LazyLeveled | Compaction::Mixed, _) => {
            Strategy::LazyLeveled(LazyLeveled { table_bytes, ..LazyLeveled::default() })
        }
    }
}

/// A row, and its bytes on disk.
pub(super) type HeldRow = (Row, Bytes);

/// The name of the wide keyspace.
const CELLS: &str = "cells";

/// The name of the keyspace that clients use; empty for the one without a name.
pub(crate) fn keyspace_of(plan: &Plan) -> &'static str {
    match plan.workload.target {
        Target::Keyspace => "users",
        Target::Defaults => defaults::KEYSPACE,
        Target::Carts => "carts",
        Target::Cells => CELLS,
        Target::Registers => "registers",
        Target::Documents => documents::KEYSPACE,
        Target::Rows | Target::Settings => "",
    }
}

/// Creates the keyspace that clients use; `None` for the one that is always there.
pub(crate) fn create_keyspace(plan: &Plan) -> Option<metadata::Command> {
    let name = keyspace_of(plan).to_string();
    let conflict = match plan.workload.target {
        Target::Carts => metadata::Conflict::Siblings,
        Target::Registers | Target::Documents => metadata::Conflict::Linearizable,
        _ => metadata::Conflict::Lww,
    };
    let keyspace = match plan.workload.target {
        Target::Defaults => defaults::keyspace(plan),
        _ => metadata::Keyspace { replication: usize::from(plan.cluster.replication), conflict, ..Default::default() },
    };
    let kind = match plan.workload.target {
        Target::Cells => metadata::Kind::Wide(cells::layout(plan.cluster.partition_count)),
        Target::Documents => metadata::Kind::Document,
        _ => return (!name.is_empty()).then_some(metadata::Command::CreateKeyspace { name, keyspace }),
    };
    Some(metadata::Command::CreateKeyspaceOfKind { name, keyspace, kind })
}

/// How many replicas keys have outside of the keyspace that clients use: in half of the clusters that do what is legal but rare it is
/// another number, and data moves for both.
fn replication_of_others(laboratory: &Laboratory, plan: &Plan) -> usize {
    let mut rng = laboratory.rng("replication of others");
    let may_differ = plan.cluster.buggify && plan.cluster.metadata && !keyspace_of(plan).is_empty();
    match may_differ && rng.chance(1, 2) {
        true => 1 + rng.below(u64::from(plan.cluster.node_count)) as usize,
        false => usize::from(plan.cluster.replication),
    }
}

pub(super) fn config(plan: &Plan, node: NodeId) -> NodeConfig {
    NodeConfig {
        node,
        data: PathBuf::from(DATA),
        is_in_group: plan.cluster.metadata,
        nodes: plan.cluster.nodes().map(|node| (node, address(node, 0))).collect(),
        replication: usize::from(plan.cluster.replication),
        partitions: plan.cluster.partition_count,
        durability: match plan.cluster.durability {
            scenario::Durability::Always => engine::Durability::Always,
            scenario::Durability::Interval { micros } => engine::Durability::Interval(Duration::from_micros(micros)),
            scenario::Durability::None => engine::Durability::None,
        },
        max_clock_offset: Duration::from_micros(plan.cluster.max_clock_offset_micros),
        request_timeout: Duration::from_micros(plan.cluster.coordinator_timeout_micros),
        wal_segment_bytes: plan.cluster.wal_segment_bytes,
        memory_bytes: plan.cluster.memory_bytes.max(plan.cluster.memtable_bytes * 4) as usize,
        memtable_bytes: plan.cluster.memtable_bytes as usize,
        compaction: compaction(plan, node),
    }
}
