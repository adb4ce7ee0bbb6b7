//! Disasters after the workload, with an operator who first makes mistakes and then follows the runbooks.
//!
//! ```text
//!   writes ─▶ perhaps a node stops, and misses some ─▶ a disaster ─▶ any command at any node ─▶ the runbooks ─▶ the oracles ─▶ again
//!             events.rs                                              mistakes.rs                runbooks.rs     oracles.rs
//! ```
//!
//! The other checks assume one cluster id and one metadata log, so this runs when they have their observations, on keyspaces of its
//! own. It stays within what the database promises: some witness of a rollback is reachable, and some member calls an empty founder.

mod constraints;
mod events;
mod full_disks;
mod mistakes;
mod oracles;
mod runbooks;
mod writes;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use cluster::client::requester::Requester;
use cluster::metadata::{Answer, GroupStatus, Metadata};
use cluster::metadata::{Command, Request};
use cluster::outcome::Error;
use cluster::world::NodeId;
use engine::world::Rng;
use reports::facts::{ExpectationFact, Held};

use self::events::Disaster;
use self::oracles::Obligations;
use super::nodes::Cluster;
use crate::scenario::Scenario;
use crate::world::Simulator;

/// The timeout of one request.
const TIMEOUT: Duration = Duration::from_secs(1);
const SECOND: u64 = 1_000_000;

/// What happened, for the verdict.
#[derive(Debug, Clone, Default)]
pub(super) struct Outcome {
    disasters: Vec<Disaster>,
    writes_checked: u64,
    /// The first violation, with the steps that led to it.
    violation: Option<String>,
}

/// A violation ends the drill.
type Step<T = ()> = Result<T, String>;

struct Drill<'r> {
    simulator: &'r Simulator,
    cluster: &'r Cluster,
    scenario: &'r Scenario,
    rng: Rng,
    /// The members that are not dead for good.
    nodes: Vec<NodeId>,
    /// A machine that has never run.
    spare: Option<NodeId>,
    obligations: Obligations,
    /// The first cluster, and those that an operator has recovered from it, in order.
    lineage: Vec<u64>,
    round: Round,
}

/// What has happened since the cluster was last whole.
#[derive(Debug, Default)]
struct Round {
    /// The nodes whose disks have lost something.
    damaged: BTreeSet<NodeId>,
    dead: BTreeSet<NodeId>,
    /// The dead nodes whose loss has been accepted.
    given_up: BTreeSet<NodeId>,
    /// The spare that has yet to join, and the dead node that it replaces.
    replacement: Option<(NodeId, NodeId)>,
    /// When nodes were last started.
    started: BTreeMap<NodeId, u64>,
    /// Whether half of the voters or more have lost their metadata.
    is_quorum_lost: bool,
    has_recovered: bool,
    /// Whether the operator recovered while a node that had kept its disk was down.
    has_recovered_blindly: bool,
    has_accepted_loss: bool,
    /// The changes that `rejoin --dry-run` listed before they were discarded.
    discarded: Vec<String>,
    steps: Vec<String>,
}

/// Runs the disasters if the scenario asks for them. `is_whole` says that the workload has left a healthy, undamaged cluster.
pub(super) async fn run(
    simulator: &Simulator,
    cluster: &Cluster,
    scenario: &Scenario,
    is_whole: bool,
) -> Option<Outcome> {
    if !scenario.operator.disasters {
        return None;
    }
    let mut outcome = Outcome::default();
    if is_whole {
        // The two ids before it belong to the newcomer and the foreign node of a workload.
        let spare = NodeId(scenario.cluster.node_count + 3);
        let mut drill = Drill {
            simulator,
            cluster: &cluster.with_spare(scenario, spare),
            scenario,
            rng: simulator.rng("disasters"),
            nodes: cluster.nodes().collect(),
            spare: Some(spare),
            obligations: Obligations::default(),
            lineage: Vec::new(),
            round: Round::default(),
        };
        let violation = drill.run(&mut outcome).await.err();
        outcome.violation = violation.map(|what| format!("{what} (after: {})", drill.round.steps.join("; ")));
    }
    Some(outcome)
}

/// The row of the verdict.
pub(super) fn judge(outcome: &Outcome) -> ExpectationFact {
    let names: Vec<&str> = outcome.disasters.iter().map(|disaster| disaster.name()).collect();
    ExpectationFact {
        name: "disaster recovery".to_string(),
        demanded: "no unannounced loss".to_string(),
        observed: if names.is_empty() { "no disaster".to_string() } else { names.join(", ") },
        examined: outcome.writes_checked,
        held: match (&outcome.violation, outcome.writes_checked) {
            (Some(_), _) => Held::No,
            (None, 0) => Held::Vacuous,
            (None, _) => Held::Yes,
        },
        note: outcome.violation.clone().unwrap_or_default(),
    }
}

impl Drill<'_> {
    async fn run(&mut self, outcome: &mut Outcome) -> Step {
        // From here on frames go by address, so that a copy can run beside its original.
        for node in self.nodes.clone() {
            let machine = self.cluster.member(node);
            self.cluster.kill(node);
            let address = machine.address();
            machine.lock().address = Some(address);
            machine.start();
        }
        self.follow_runbooks().await?;
        let metadata = self.metadata().await?;
        self.lineage.push(metadata.cluster());
        self.replace_keyspaces(&metadata).await?;
        let mut copy = self.create_constraints().await?;
        for _ in 0..self.rng.within(1..4) {
            if self.nodes.len() < 3 {
                break;
            }
            self.round = Round::default();
            let disaster = Disaster::draw(&mut self.rng);
            outcome.disasters.push(disaster);
            self.strike(disaster, &mut copy).await?;
            self.follow_runbooks().await?;
            self.write(8).await;
            outcome.writes_checked += self.check_rows().await?;
            self.check_constraints(&mut copy).await?;
        }
        Ok(())
    }

    fn note(&mut self, step: String) {
        self.round.steps.push(format!("{:.1} s {step}", self.simulator.now_micros() as f64 / SECOND as f64));
    }

    /// Lets time pass, and checks meanwhile that no node serves another cluster.
    async fn wait(&self, micros: u64) -> Step {
        let end = self.simulator.now_micros() + micros;
        while self.simulator.now_micros() < end {
            self.simulator.sleep_micros((end - self.simulator.now_micros()).min(SECOND / 10)).await;
            self.check_clusters()?;
        }
        Ok(())
    }

    fn is_running(&self, node: NodeId) -> bool {
        self.cluster.member(node).machine.is_running()
    }

    fn start(&mut self, node: NodeId) {
        if !self.is_running(node) {
            self.note(format!("{node} starts"));
            self.round.started.insert(node, self.simulator.now_micros());
            self.cluster.member(node).start();
        }
    }

    async fn stop(&mut self, node: NodeId) {
        if self.is_running(node) {
            self.survey(node).await;
            self.note(format!("{node} stops"));
            self.cluster.kill(node);
        }
    }

    async fn shut_down(&mut self, node: NodeId) {
        if self.is_running(node) {
            self.survey(node).await;
            self.note(format!("{node} shuts down"));
            self.cluster.shut_down(node).await;
        }
    }

    fn any_node(&mut self) -> NodeId {
        *self.rng.pick(&self.nodes).expect("some node survives")
    }

    fn status(&self, node: NodeId) -> Option<GroupStatus> {
        Some(self.cluster.member(node).serving()?.group().view().status.clone())
    }

    /// The leader of the newest cluster.
    fn leader(&self) -> Option<GroupStatus> {
        let is_newest = |status: &GroupStatus| self.lineage.last().is_none_or(|newest| status.cluster == *newest);
        let statuses = self.nodes.iter().filter_map(|node| self.status(*node));
        statuses.filter(|status| status.role == "leader" && is_newest(status)).max_by_key(|status| status.term)
    }

    fn client(&self, node: NodeId) -> Option<Requester> {
        Some(self.cluster.member(node).serving()?.requester().without_session())
    }

    /// `None` if the node does not serve or does not respond.
    async fn ask(&self, node: NodeId, request: Request) -> Option<Result<Answer, Error>> {
        let mut client = self.client(node)?;
        self.cluster.unless_it_dies(client.administer(request, TIMEOUT), TIMEOUT).await
    }

    /// Sends a command through the leader, once. Returns whether it may have been applied.
    async fn command(&mut self, command: Command) -> bool {
        let Some(leader) = self.leader() else { return false };
        let answer = self.ask(leader.node, Request::Change(command.clone())).await;
        let may_be_applied = !matches!(answer, Some(Err(error)) if !error.is_unknown());
        if may_be_applied {
            self.note(format!("{command:?}"));
        }
        may_be_applied
    }

    /// The leader's metadata, if there is a leader.
    async fn try_metadata(&self) -> Option<Metadata> {
        let mut client = self.client(self.leader()?.node)?;
        self.cluster.unless_it_dies(client.topology(TIMEOUT, false), 4 * TIMEOUT).await?.ok()
    }

    async fn metadata(&self) -> Step<Metadata> {
        for _ in 0..60 {
            if let Some(metadata) = self.try_metadata().await {
                return Ok(metadata);
            }
            self.wait(SECOND / 2).await?;
        }
        Err("the metadata cannot be read although every node runs".to_string())
    }
}
