//! The cluster of a run: simulated machines configured from the plan, each running the production node code.
//!
//! ```text
//!   machine n1 ── process ──▶ Node (recovery) ──▶ serving, seen through its slot ── crash ──▶ slot empty
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use cluster::cells::Layout;
use cluster::config::NodeConfig;
use cluster::metadata::{Answer, Command, Kind, Request};
use cluster::node::Node;
use cluster::outcome::Error;
use cluster::ring::{KeyPlacement, Placement};
use cluster::versioning::{MalformedRow, Row};
use cluster::world::{ClientId, NodeId};
use parking_lot::Mutex;
use stormglass_protocol::api::Reply;

use super::judge::{Judge, KnockOut};
pub(super) use super::machine::EngineWrites;
use super::machine::{Machine, address};
use super::membership::Membership;
use super::setup::{config, gc_grace, others_follow_nodes, replication_of_others, set_up_network, settings};
use super::workloads::{self, cells};
use super::{cold, models, operators};
use crate::check::soundness::NodeAtRest;
use crate::fault::Circumstances;
use crate::scenario::{self, GC_GRACE_MICROS, Recoveries, Scenario};
use crate::world::{Simulator, Survival};

/// How long the nodes of a new cluster may take to start.
const START_MICROS: u64 = 30_000_000;

/// The timeout for a graceful shutdown.
const CLOSING: Duration = Duration::from_secs(5);

/// The test harness's polling interval.
pub(super) const LOOK_MICROS: u64 = 10_000;

/// The first client id for operator requests.
const OPERATOR: u64 = 1 << 50;

/// A row, and its bytes on disk.
pub(super) type HeldRow = (Row, Bytes);

/// All machines. Cheap to clone.
#[derive(Clone)]
pub struct Cluster {
    simulator: Simulator,
    members: Arc<BTreeMap<NodeId, Machine>>,
    /// The initial placement, used until a metadata group publishes one.
    first: Arc<Placement>,
    /// The cached placement of the workload's keyspace, if its replication factor differs from the cluster's.
    own: Arc<Mutex<Arc<Placement>>>,
    /// The id of that keyspace, once its replication factor may change.
    resized: Arc<OnceLock<u32>>,
    /// The names of wide keyspaces.
    wide: Arc<BTreeMap<String, Layout>>,
    survival: Survival,
    pub(super) is_buggified: bool,
    /// The minimum time for which nodes keep tombstones.
    pub(super) gc_grace: Duration,
    /// Whether some fault wipes or damages a disk, so that a rebuild may legitimately need `accept-loss`.
    pub(super) may_lose_disks: bool,
    /// Whether an old disk comes back as a copy of its files, which a node can tell from a snapshot of the device.
    pub(super) restores_files: bool,
    /// Whether synced data always survives, even with a power loss.
    keeps_what_is_synced: bool,
    /// The number of operator requests sent to the metadata group.
    requests: Arc<Mutex<u64>>,
    /// Nodes that a fault has crashed and will start again.
    away: Arc<Mutex<BTreeSet<NodeId>>>,
    /// Takes the snapshots for the durability ledger.
    pub(super) ledger: super::ledger::Recorder,
    pub(super) activity: super::activity::Activity,
    pub(super) judge: Judge,
}

impl Cluster {
    /// Sets up the network and machines and waits until every node serves. Also returns any startup failures.
    pub(super) async fn start(
        simulator: &Simulator,
        plan: &Scenario,
        knock_out: Option<KnockOut>,
    ) -> (Self, Vec<String>) {
        let judge = Judge::new(simulator, plan, knock_out);
        set_up_network(simulator, plan);
        plan.buggify_sites.clone().into_iter().for_each(|sites| simulator.list_buggify_sites(sites));
        let (mut members, gc_grace) = (BTreeMap::new(), gc_grace(simulator, plan));
        let (replication, follows_nodes) =
            (replication_of_others(simulator, plan), others_follow_nodes(simulator, plan));
        let newcomer = operators::newcomer(simulator, plan);
        for node in plan.cluster.nodes().chain(newcomer) {
            let machine = simulator.node(node, settings(plan, node));
            let mut config = NodeConfig { replication, follows_nodes, ..config(plan, node) };
            let membership = if newcomer == Some(node) { Membership::Join } else { Membership::of_founders(plan) };
            if membership == Membership::Join {
                config.nodes = BTreeMap::from([(node, address(node, 0))]);
            }
            let (member, operator) = (Machine::new(machine, config, membership, gc_grace), plan.operator);
            member.lock().address = operator.uses_addresses().then(|| address(node, 0));
            member.lock().shares_host = newcomer == Some(node) && simulator.rng("shared host").chance(1, 2);
            member.lock().request_memory = super::load::request_memory(plan, node);
            member.lock().reopens = operator.reopens;
            member.lock().is_secured = operator.access;
            member.lock().judge = (plan.is_generated || super::load::has_meters(plan)).then(|| judge.clone());
            members.insert(node, member);
        }
        let placement = config(plan, NodeId(1)).placement();
        let placement = placement.and_then(|placement| placement.in_zones(plan.zones.clone()));
        let first = Arc::new(placement.expect("validation rejects impossible placements"));
        let survival = match plan.disk.survival {
            scenario::Survival::Random => Survival::Random,
            scenario::Survival::Nothing => Survival::Nothing,
            scenario::Survival::Everything => Survival::Everything,
        };
        let synced = Circumstances { is_volatile: false, loses_power: true };
        let of_workload = workloads::of(plan).create_keyspace(plan).into_iter().chain(cold::create_keyspaces(plan));
        let mut keyspaces: Vec<Command> = of_workload.chain(models::create_keyspaces(simulator, plan)).collect();
        if plan.operator.feed {
            keyspaces.push(Command::SetFeed {
                keyspace: workloads::of(plan).keyspace().to_string(),
                retention_micros: Some(3_600_000_000),
            });
        }
        let cluster = Self {
            simulator: simulator.clone(),
            members: Arc::new(members),
            own: Arc::new(Mutex::new(first.clone())),
            first,
            resized: Arc::default(),
            wide: Arc::new(keyspaces.iter().filter_map(wide_layout).collect()),
            survival,
            is_buggified: plan.cluster.buggify,
            gc_grace,
            restores_files: plan.is_generated && simulator.rng("a copy of files").chance(1, 2),
            may_lose_disks: plan.faults.iter().any(|fault| fault.action.damage(synced).is_some()),
            keeps_what_is_synced: plan.faults.iter().all(|fault| fault.action.damage(synced).is_none()),
            requests: Arc::default(),
            away: Arc::default(),
            ledger: super::ledger::Recorder::new(simulator, plan),
            activity: Default::default(),
            judge,
        };
        cluster.nodes().for_each(|node| cluster.member(node).start());
        let deadline = simulator.now_micros() + START_MICROS;
        let failures = cluster.wait_until_serving(simulator, deadline).await;
        while cluster.metadata_leader().is_none() && simulator.now_micros() < deadline {
            simulator.sleep_micros(LOOK_MICROS).await;
        }
        for create in keyspaces {
            // Under a new id, a repeat of an attempt that timed out could be refused as a second creation.
            let client = cluster.next_operator();
            while simulator.now_micros() < deadline {
                let request = Request::Change(create.clone());
                if let Some(Ok(_)) = cluster.submit(request, client, Duration::from_secs(1)).await {
                    break;
                }
            }
        }
        workloads::of(plan).prepare(simulator, &cluster, deadline).await;
        (cluster, failures)
    }

    /// This cluster with one more machine, which waits to be added.
    pub(super) fn with_spare(&self, plan: &Scenario, node: NodeId) -> Self {
        let config = NodeConfig { nodes: BTreeMap::from([(node, address(node, 0))]), ..config(plan, node) };
        let machine = self.simulator.node(node, settings(plan, node));
        let mut members = BTreeMap::clone(&self.members);
        members.insert(node, Machine::new(machine, config, Membership::Join, self.gc_grace));
        Self { members: Arc::new(members), ..self.clone() }
    }

    pub(super) fn member(&self, node: NodeId) -> &Machine {
        &self.members[&node]
    }

    /// Every machine, also one that is not a member.
    pub(super) fn machines(&self) -> &BTreeMap<NodeId, Machine> {
        &self.members
    }

    /// The members of the cluster.
    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.members.iter().filter(|(_, member)| !member.lock().is_outside).map(|(node, _)| *node)
    }

    /// The newest placement known to any serving node; `None` if no metadata group has published one.
    pub(super) fn newest(&self) -> Option<Arc<Placement>> {
        let known = self.members.values().filter_map(|member| Some(member.serving()?.group().placement()));
        known.max_by_key(|placement| placement.epoch()).filter(|known| known.epoch() > 0)
    }

    /// The newest placement epoch, or 0.
    pub(super) fn epoch(&self) -> u64 {
        self.newest().map_or(0, |newest| newest.epoch())
    }

    /// The placement of the workload's keyspace.
    pub(super) fn placement(&self) -> Arc<Placement> {
        let replication = self.first.replication();
        let Some(newest) = self.newest() else { return self.first.clone() };
        let resized = self.resized.get().copied();
        if resized.map_or(newest.replication() == replication, |id| id == newest.keyspace()) {
            return newest;
        }
        let mut own = self.own.lock();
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

    /// The placement of a key in a keyspace.
    pub(super) fn explain(&self, keyspace: &str, key: &str) -> KeyPlacement {
        match self.wide.get(keyspace) {
            Some(layout) => cells::explain_in(&self.placement(), layout, key),
            None => self.placement().explain(key.as_bytes()),
        }
    }

    /// A replica's local row for a key. With a short GC grace period, replicas purge tombstones at different times, so a tombstone counts
    /// as no row.
    pub(super) async fn row_on(&self, node: NodeId, keyspace: &str, key: &str) -> Result<Option<HeldRow>, String> {
        let serving = self.member(node).serving().ok_or("the node is not serving")?;
        if keyspace == cells::KEYSPACE {
            return Ok(cells::held(serving.local_cells(keyspace, &cells::latest_of(key)).await?));
        }
        let stored = serving.local_bytes(keyspace, key.as_bytes()).await?;
        let row = stored.map(|stored| Ok((Row::decode(stored.clone())?, stored))).transpose();
        let row = row.map_err(|error: MalformedRow| error.to_string())?;
        let forgets = self.forgets_deletions();
        Ok(row.filter(|(row, _)| row.value.is_some() || !forgets))
    }

    /// Whether tombstones may be purged within a run.
    pub(super) fn forgets_deletions(&self) -> bool {
        self.gc_grace < Duration::from_micros(GC_GRACE_MICROS)
    }

    /// The metadata leader with the highest term.
    pub(super) fn metadata_leader(&self) -> Option<NodeId> {
        let views = self.members.iter().filter_map(|(node, member)| Some((*node, member.serving()?.group().view())));
        let leaders = views.filter(|(_, view)| view.status.role == "leader");
        leaders.max_by_key(|(_, view)| view.status.term).map(|(node, _)| node)
    }

    /// Sends a request to the metadata group through a serving node; `None` if there is none or it does not respond.
    pub(super) async fn operate(&self, request: Request, patience: Duration) -> Option<Result<Answer, Error>> {
        self.operator_node()?;
        let asked = async { self.submit(request.clone(), self.next_operator(), patience).await };
        self.ledger.operate(self, &request, asked).await
    }

    /// Like [`Self::operate`], as the first request of `client`. The group applies a repeat at most once.
    pub(super) async fn submit(
        &self,
        request: Request,
        client: u64,
        patience: Duration,
    ) -> Option<Result<Answer, Error>> {
        let (node, serving) = self.operator_node()?;
        let judged = self.judge.at(node).begin(&Box::new(request.clone()).into(), Some(ClientId(client)), patience);
        let answer = self.unless_it_dies(serving.group().execute(request, (client, 1), patience), patience).await?;
        judged.end(answer.clone().map(Reply::Metadata).as_ref());
        Some(answer)
    }

    fn operator_node(&self) -> Option<(NodeId, Arc<Node>)> {
        let asked = self.metadata_leader().into_iter().chain(self.nodes());
        asked.filter_map(|node| Some((node, self.member(node).serving()?))).find(|(_, node)| node.poisoned().is_none())
    }

    /// Each request uses a new client id, because two faults may send requests concurrently.
    fn next_operator(&self) -> u64 {
        let mut requests = self.requests.lock();
        *requests += 1;
        OPERATOR + *requests
    }

    /// The members that serve now.
    pub(super) fn serving(&self) -> Vec<(NodeId, Arc<Node>)> {
        self.nodes().filter_map(|node| Some((node, self.member(node).serving()?))).collect()
    }

    /// Awaits a node's own future for twice `patience`; `None` on timeout. A dead or paused node's own timeouts never fire.
    pub(super) async fn unless_it_dies<T>(&self, answer: impl Future<Output = T>, patience: Duration) -> Option<T> {
        let patience_micros = 2 * u64::try_from(patience.as_micros()).unwrap_or(u64::MAX);
        tokio::select! {
            biased;
            answer = answer => Some(answer),
            () = self.simulator.sleep_micros(patience_micros) => None,
        }
    }

    /// Claims a node for a fault, which must restart it. Returns false if it is already claimed.
    pub(super) fn leaves(&self, node: NodeId) -> bool {
        self.away.lock().insert(node)
    }

    /// Releases a node claimed with `leaves`.
    pub(super) fn is_back(&self, node: NodeId) {
        self.away.lock().remove(&node);
    }

    /// Cuts a machine's power.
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

    /// Shuts a node down gracefully: it finishes its requests and closes its storage. The machine may then lose power, which must be safe
    /// at any durability setting.
    pub(super) async fn shut_down(&self, node: NodeId) -> u64 {
        let closed = async {
            let serving = self.member(node).serving()?;
            self.member(node).begin_stopping();
            serving.finish_requests().await;
            // A failed engine may have been closed already. Closing it again succeeds, and says nothing about its WAL.
            let has_failed = serving.needs_reopening();
            serving.close().await.ok().filter(|()| !has_failed)
        };
        match self.unless_it_dies(closed, CLOSING).await.flatten() {
            Some(()) if self.keeps_what_is_synced => 1 + self.power_loss(node),
            _ => self.kill(node),
        }
    }

    /// Waits until all nodes serve; returns why some do not.
    pub(super) async fn wait_until_serving(&self, simulator: &Simulator, deadline_micros: u64) -> Vec<String> {
        loop {
            let failures: Vec<String> =
                self.members.iter().filter_map(|(node, member)| member.trouble(*node)).collect();
            let refused = self.nodes().any(|node| self.member(node).lock().failure.is_some());
            if failures.is_empty() || refused || simulator.now_micros() >= deadline_micros {
                return failures;
            }
            simulator.sleep_micros(LOOK_MICROS).await;
        }
    }

    /// Restarts every node that failed to start or whose engine is poisoned, as the error message tells an operator to do.
    pub(super) fn reopen_what_stopped(&self) {
        let away = self.away.lock().clone();
        for node in self.nodes().filter(|node| !away.contains(node)) {
            let member = self.member(node);
            let (serving, failed) = (member.serving(), member.lock().failure.is_some());
            if failed || member.lock().waits_for_restart() || serving.is_some_and(|node| node.needs_reopening()) {
                self.kill(node);
                member.start();
            }
        }
    }

    /// Waits until every node serves or has failed to start. Returns the nodes still starting and those that failed.
    pub(super) async fn wait_until_started(
        &self,
        simulator: &Simulator,
        deadline_micros: u64,
    ) -> (Vec<String>, BTreeMap<NodeId, String>) {
        loop {
            let starting: Vec<String> =
                self.members.iter().filter_map(|(node, member)| member.starting(*node)).collect();
            if starting.is_empty() || simulator.now_micros() >= deadline_micros {
                let refusal = |node| Some((node, self.member(node).lock().failure.clone()?));
                return (starting, self.nodes().filter_map(refusal).collect());
            }
            simulator.sleep_micros(LOOK_MICROS).await;
        }
    }

    /// Recovery counts, summed over nodes and processes.
    pub(super) fn recoveries(&self) -> Recoveries {
        self.members.values().fold(Recoveries::default(), |sum, member| {
            let met = member.lock().recoveries;
            let (torn_tails, interrupted) = (sum.torn_tails + met.torn_tails, sum.interrupted + met.interrupted);
            Recoveries { torn_tails, interrupted }
        })
    }

    /// Write counts, summed over nodes and processes that have ended.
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

    /// The nodes' metrics, summed over nodes and processes. Releases every node, so call it only at the end of a run.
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

/// The name and layout of the keyspace that a command creates, if it is wide.
fn wide_layout(create: &Command) -> Option<(String, Layout)> {
    let Command::CreateKeyspaceOfKind { name, kind: Kind::Wide(layout), .. } = create else { return None };
    Some((name.clone(), layout.clone()))
}
