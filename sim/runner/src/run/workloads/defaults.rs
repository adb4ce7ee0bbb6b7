//! The workload for keyspace-default consistency levels: clients specify no level. Meanwhile the defaults are altered repeatedly, other
//! keyspaces are created, used, dropped and recreated, and members change (see `members`).
//!
//! ```text
//!   defaults   read quorum, write quorum ─▶ read all, write quorum ─▶ read quorum, write all ...
//!   guests-1   created ─▶ empty? ─▶ written ─▶ dropped during writes ─▶ created again: refused ─▶ guests-2 created ─▶ empty? ...
//! ```
//!
//! The defaults never drop below the scenario's `consistency`, so its guarantees hold across changes. Nodes learn of a change at
//! different times, but all must apply the latest one after quiescence.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cluster::client::Client;
use cluster::coordinator::{Failure, FailureKind, Level};
use cluster::metadata::{Answer, Command, Keyspace, Request};
use cluster::outcome::ErrorCode;
use cluster::world::{ClientId, ClusterWorld, NodeId};
use engine::world::Rng;

use super::{Asked, AtRest, Boxed, Context, Operations, Workload, rows};
use crate::run::arrivals::Order;
use crate::run::members;
use crate::run::nodes::{Cluster, LOOK_MICROS};
use crate::scenario::Scenario;
use crate::world::{ClientWorld, SimulatedTask, Simulator};

const KEYSPACE: &str = "defaults";

/// The first client id for the temporary keyspaces.
const FIRST_CLIENT: u64 = 1 << 42;

const TIMEOUT: Duration = Duration::from_millis(500);

/// A key outside the checked workload.
const REST_KEY: &[u8] = b"used at rest";

/// Within this much virtual time after the faults every node must follow the latest settings.
const REST_MICROS: u64 = 30_000_000;

pub(super) struct Defaults;

impl Workload for Defaults {
    fn keyspace(&self) -> &'static str {
        KEYSPACE
    }

    fn create_keyspace(&self, plan: &Scenario) -> Option<Command> {
        Some(Command::CreateKeyspace { name: KEYSPACE.to_string(), keyspace: keyspace(plan) })
    }

    fn has_own_levels(&self) -> bool {
        true
    }

    fn needs_only_recorded_level(&self, _: &Scenario) -> bool {
        false
    }

    fn begin_changes(
        &self,
        simulator: &Simulator,
        cluster: &Cluster,
        plan: &Arc<Scenario>,
        zero: u64,
    ) -> Option<SimulatedTask<Vec<String>>> {
        let end = zero + plan.workload.duration_micros;
        Some(simulator.spawn(change(simulator.clone(), cluster.clone(), plan.clone(), end)))
    }

    fn check_at_rest<'a>(
        &self,
        AtRest { simulator, cluster, plan, is_healthy, .. }: AtRest<'a>,
    ) -> Boxed<'a, Vec<String>> {
        Box::pin(async move { if is_healthy { at_rest(simulator, cluster, plan).await } else { Vec::new() } })
    }
}

impl<W: ClusterWorld> Operations<W> for Defaults {
    fn perform<'a>(&self, client: &'a mut Client<W>, order: &'a Order, context: Context<'a>) -> Boxed<'a, Asked> {
        // Some sessions read at `all`, whatever the default.
        let level = Some(context.level(order.kind));
        let named = level.filter(|level| *level != context.plan.workload.consistency.of(order.kind));
        Box::pin(rows::perform_at(client, order, named, context))
    }
}

/// The initial keyspace settings, with the scenario's levels.
fn keyspace(plan: &Scenario) -> Keyspace {
    let (replication, levels) = (usize::from(plan.cluster.replication), plan.workload.consistency);
    // Deletes use the default write level.
    let asked = |level: &Level| level.required(replication).unwrap_or(replication);
    let write = [levels.write, levels.delete].into_iter().max_by_key(asked).unwrap_or_default();
    Keyspace { replication, write: write.to_string(), read: levels.read.to_string(), ..Keyspace::default() }
}

/// A random level that needs at least as many replicas as `level`.
fn at_least(level: &str, replication: usize, rng: &mut Rng) -> String {
    let level: Level = level.parse().unwrap_or_default();
    let required = level.required(replication).unwrap_or(replication);
    if level == Level::LocalQuorum || required == replication {
        return if rng.chance(1, 2) { level } else { Level::All }.to_string();
    }
    match rng.within(required as u64..replication as u64 + 1) as usize {
        number if number == required => level,
        number if number == replication => Level::All,
        number => Level::Number(u8::try_from(number).unwrap_or(u8::MAX)),
    }
    .to_string()
}

/// Alters, creates and drops keyspaces until the workload ends. Returns the violations found.
async fn change(simulator: Simulator, cluster: Cluster, plan: Arc<Scenario>, end: u64) -> Vec<String> {
    let mut guests = Guests::new(&simulator, &cluster, &plan, end);
    tokio::join!(
        alter(&simulator, &cluster, &plan, end),
        guests.come_and_go(),
        members::change(&simulator, &cluster, &plan, end)
    );
    guests.wrong
}

async fn alter(simulator: &Simulator, cluster: &Cluster, plan: &Scenario, end: u64) {
    let mut rng = simulator.rng("levels");
    loop {
        simulator.sleep_micros(rng.within(50_000..1_000_000)).await;
        if simulator.now_micros() >= end {
            return;
        }
        // After a timeout, continue with the next change.
        alter_once(cluster, plan, &mut rng).await;
    }
}

async fn alter_once(cluster: &Cluster, plan: &Scenario, rng: &mut Rng) -> bool {
    let least = keyspace(plan);
    let [write, read] = [&least.write, &least.read].map(|level| at_least(level, least.replication, rng));
    let alter = Command::AlterKeyspace { name: KEYSPACE.to_string(), keyspace: Keyspace { write, read, ..least } };
    matches!(cluster.operate(Request::Change(alter), TIMEOUT).await, Some(Ok(_)))
}

/// Creates, uses and drops temporary keyspaces.
struct Guests {
    simulator: Simulator,
    cluster: Cluster,
    settings: Keyspace,
    end: u64,
    rng: Rng,
    /// The number in the name of the last one.
    last: u32,
    clients: u64,
    wrong: Vec<String>,
}

impl Guests {
    fn new(simulator: &Simulator, cluster: &Cluster, plan: &Scenario, end: u64) -> Self {
        let settings = Keyspace { replication: usize::from(plan.cluster.replication), ..Keyspace::default() };
        let (simulator, cluster, rng) = (simulator.clone(), cluster.clone(), simulator.rng("guests"));
        Self { simulator, cluster, settings, end, rng, last: 1, clients: 0, wrong: Vec::new() }
    }

    async fn come_and_go(&mut self) {
        let nodes: Vec<NodeId> = self.cluster.nodes().collect();
        for life in 0_u32.. {
            let Some(name) = self.create().await else { return };
            let value = format!("{name} in life {life}");
            for written in [false, true] {
                for node in &nodes {
                    if self.simulator.now_micros() >= self.end {
                        return;
                    }
                    let mut client = self.client(*node, &name);
                    for owner in &nodes {
                        let read = client.get(Bytes::from(owner.to_string()), None, TIMEOUT).await.result;
                        let found = read.ok().and_then(|read| read.value);
                        if let Some(found) = found.filter(|found| !written || *found != value) {
                            let found = String::from_utf8_lossy(&found).into_owned();
                            self.wrong.push(format!("the new keyspace `{name}` has {owner} = `{found}`"));
                        }
                    }
                    if !written {
                        continue;
                    }
                    client.put(Bytes::from(node.to_string()), Bytes::from(value.clone()), None, TIMEOUT).await;
                }
            }
            self.simulator.sleep_micros(self.rng.within(1_000..300_000)).await;
            // Some nodes learn of the drop later than others and accept writes until then.
            let node = *self.rng.pick(&nodes).expect("a cluster has nodes");
            let mut client = self.client(node, &name);
            let writes = async {
                for _ in 0..10 {
                    client.put(Bytes::from(node.to_string()), Bytes::from(value.clone()), None, TIMEOUT).await;
                }
            };
            tokio::join!(self.drop_keyspace(&name), writes);
        }
    }

    /// Creates a keyspace, reusing the previous name if that is allowed; `None` at the deadline.
    async fn create(&mut self) -> Option<String> {
        let first = self.last;
        while self.simulator.now_micros() < self.end {
            let name = format!("guests-{}", self.last);
            let create = Command::CreateKeyspace { name: name.clone(), keyspace: self.settings.clone() };
            match self.cluster.operate(Request::Change(create), TIMEOUT).await {
                Some(Ok(_)) => return Some(name),
                Some(Err(failure)) if is_refused(&failure) => {
                    self.last += 1;
                    // A node may refuse every name, and without taking any time.
                    if self.last - first > 16 {
                        self.simulator.sleep_micros(LOOK_MICROS).await;
                    }
                }
                _ => self.simulator.sleep_micros(LOOK_MICROS).await,
            }
        }
        None
    }

    async fn drop_keyspace(&self, name: &str) {
        let drop = Command::DropKeyspace { name: name.to_string() };
        while self.simulator.now_micros() < self.end {
            match self.cluster.operate(Request::Change(drop.clone()), TIMEOUT).await {
                Some(Ok(_)) => return,
                Some(Err(failure)) if is_refused(&failure) => return,
                _ => self.simulator.sleep_micros(LOOK_MICROS).await,
            }
        }
    }

    fn client(&mut self, node: NodeId, keyspace: &str) -> Client<ClientWorld> {
        self.clients += 1;
        let world = self.simulator.client(ClientId(FIRST_CLIENT + self.clients), Some(node));
        Client::new(world, node).in_keyspace(keyspace).without_session()
    }
}

fn is_refused(failure: &Failure) -> bool {
    !failure.unknown && failure.kind == FailureKind::Refused
}

/// After quiescence, checks that every node learns of an altered keyspace and then of a new one. Returns the violations.
async fn at_rest(simulator: &Simulator, cluster: &Cluster, plan: &Scenario) -> Vec<String> {
    let end = simulator.now_micros() + REST_MICROS;
    let mut guests = Guests { clients: 1 << 20, ..Guests::new(simulator, cluster, plan, end) };
    let mut rng = simulator.rng("levels at rest");
    while !alter_once(cluster, plan, &mut rng).await && simulator.now_micros() < end {
        simulator.sleep_micros(LOOK_MICROS).await;
    }
    let mut wrong = Vec::new();
    for node in cluster.nodes() {
        let mut client = guests.client(node, KEYSPACE);
        while let Err(why) = uses_present_levels(cluster, plan, &mut client).await {
            if simulator.now_micros() >= end {
                wrong.push(format!("{node} does not apply its keyspace's settings: {why}"));
                break;
            }
            simulator.sleep_micros(LOOK_MICROS).await;
        }
    }
    let end = simulator.now_micros() + REST_MICROS;
    guests.end = end;
    let Some(name) = guests.create().await else {
        wrong.push("cannot create a keyspace".to_string());
        return wrong;
    };
    for node in cluster.nodes() {
        let mut client = guests.client(node, &name);
        loop {
            let read = client.get(Bytes::from_static(REST_KEY), None, TIMEOUT).await;
            // A consistency report shows that the node knows the keyspace and contacted its replicas.
            let (None, Err(failure)) = (read.report, read.result) else { break };
            if simulator.now_micros() >= end {
                wrong.push(format!("{node} does not serve the new keyspace `{name}`: {}", failure.reason));
                break;
            }
            simulator.sleep_micros(LOOK_MICROS).await;
        }
    }
    wrong
}

/// Checks that a node uses the keyspace's current defaults when the client specifies no level.
async fn uses_present_levels(
    cluster: &Cluster,
    plan: &Scenario,
    client: &mut Client<ClientWorld>,
) -> Result<(), String> {
    let document = format!("keyspace/{KEYSPACE}");
    let request = Request::Read { prefix: document.clone(), after: String::new(), stale: false };
    let Some(Ok(Answer::Documents { mut documents, .. })) = cluster.operate(request, TIMEOUT).await else {
        return Err("the metadata group does not answer".to_string());
    };
    let settings = documents.remove(&document).and_then(|found| serde_json::from_value::<Keyspace>(found).ok());
    let Keyspace { read, write, .. } = settings.ok_or("the keyspace no longer exists")?;
    let key = Bytes::from_static(REST_KEY);
    let mut reported = vec![("reads", read, client.get(key.clone(), None, TIMEOUT).await.report)];
    let put = client.put(key, Bytes::from_static(b"rest"), None, TIMEOUT).await;
    // A node whose clock is out of step refuses to coordinate writes, and reports no level.
    let is_refused = put.result.is_err_and(|failure| failure.code() == ErrorCode::ClockSkew);
    if plan.clocks_in_step() || !is_refused {
        reported.push(("writes", write, put.report));
    }
    for (what, wanted, report) in reported {
        // A node with no replica in its data centre rejects `local_quorum` immediately, without a report.
        if report.is_none() && wanted == Level::LocalQuorum.to_string() {
            continue;
        }
        let level = report.ok_or_else(|| format!("no answer to {what}"))?.level.to_string();
        if level != wanted {
            return Err(format!("{what} use level {level} instead of {wanted}"));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn altered_levels_never_ask_for_fewer_replicas() {
        let mut rng = Rng::from_seed(1);
        for (level, replication) in [("one", 3), ("quorum", 3), ("2", 5), ("all", 3), ("one", 1), ("quorum", 5)] {
            let required = |level: &str| level.parse::<Level>().unwrap().required(replication).unwrap();
            let drawn: Vec<usize> = (0..100).map(|_| required(&at_least(level, replication, &mut rng))).collect();
            assert_eq!(drawn.iter().min(), Some(&required(level)), "{level} of {replication}");
            assert_eq!(drawn.iter().max(), Some(&replication), "{level} of {replication}");
        }
        assert!((0..100).all(|_| ["local_quorum", "all"].contains(&&*at_least("local_quorum", 3, &mut rng))));
    }
}
