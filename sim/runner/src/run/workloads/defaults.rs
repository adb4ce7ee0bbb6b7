//! The workload for keyspace-default consistency levels: clients specify no level. Meanwhile the defaults are altered repeatedly, the
//! model's driver drops and recreates another keyspace, and members change (see `members`).
//!
//! ```text
//!   defaults   read quorum, write quorum ─▶ read all, write quorum ─▶ read quorum, write all ...
//! ```
//!
//! The defaults never drop below the scenario's `consistency`, so its guarantees hold across changes. Nodes learn of a change at
//! different times, but all must apply the latest one after quiescence.

use std::time::Duration;

use bytes::Bytes;
use cluster::client::requester::Requester;
use cluster::coordinator::Level;
use cluster::metadata::{Answer, Command, Keyspace, Request};
use cluster::outcome::ErrorCode;
use cluster::world::ClientId;
use engine::world::Rng;

use super::{Asked, AtRest, Boxed, Context, Operations, Workload, rows};
use crate::run::arrivals::Order;
use crate::run::members;
use crate::run::nodes::{Cluster, LOOK_MICROS};
use crate::scenario::{DataModel, Scenario};
use crate::world::Simulator;

const KEYSPACE: &str = "defaults";

/// The first client id for the final checks.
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

    fn model(&self) -> Option<DataModel> {
        Some(DataModel::Keys)
    }

    fn change<'a>(
        &self,
        simulator: &'a Simulator,
        cluster: &'a Cluster,
        plan: &'a Scenario,
        zero: u64,
    ) -> Boxed<'a, Vec<String>> {
        let end = zero + plan.workload.duration_micros;
        Box::pin(async move {
            tokio::join!(alter(simulator, cluster, plan, end), members::change(simulator, cluster, plan, end));
            Vec::new()
        })
    }

    fn check_at_rest<'a>(
        &self,
        AtRest { simulator, cluster, plan, is_healthy, .. }: AtRest<'a>,
    ) -> Boxed<'a, Vec<String>> {
        Box::pin(async move { if is_healthy { at_rest(simulator, cluster, plan).await } else { Vec::new() } })
    }
}

impl Operations for Defaults {
    fn perform<'a>(&self, client: &'a mut Requester, order: &'a Order, context: Context<'a>) -> Boxed<'a, Asked> {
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

/// After quiescence, checks that every node learns of an altered keyspace. Returns the violations.
async fn at_rest(simulator: &Simulator, cluster: &Cluster, plan: &Scenario) -> Vec<String> {
    let end = simulator.now_micros() + REST_MICROS;
    let mut rng = simulator.rng("levels at rest");
    while !alter_once(cluster, plan, &mut rng).await && simulator.now_micros() < end {
        simulator.sleep_micros(LOOK_MICROS).await;
    }
    let mut wrong = Vec::new();
    for node in cluster.nodes() {
        let world = simulator.client(ClientId(FIRST_CLIENT + u64::from(node.0)), Some(node));
        let mut client = Requester::new(world, node).in_keyspace(KEYSPACE).without_session();
        while let Err(why) = uses_present_levels(cluster, plan, &mut client).await {
            if simulator.now_micros() >= end {
                wrong.push(format!("{node} does not apply its keyspace's settings: {why}"));
                break;
            }
            simulator.sleep_micros(LOOK_MICROS).await;
        }
    }
    wrong
}

/// Checks that a node uses the keyspace's current defaults when the client specifies no level.
async fn uses_present_levels(cluster: &Cluster, plan: &Scenario, client: &mut Requester) -> Result<(), String> {
    let document = format!("keyspace/{KEYSPACE}");
    let request = Request::Read { prefix: document.clone(), after: String::new(), stale: false };
    let Some(Ok(Answer::Documents { mut documents, .. })) = cluster.operate(request, TIMEOUT).await else {
        return Err("the metadata group does not answer".to_string());
    };
    let settings = documents.remove(&document).and_then(|found| serde_json::from_value::<Keyspace>(found).ok());
    let Keyspace { read, write, .. } = settings.ok_or("the keyspace no longer exists")?;
    let key = Bytes::from_static(REST_KEY);
    let mut reported = vec![("reads", read, client.read(key.clone(), None, TIMEOUT).await.report)];
    let put = client.put(key, Bytes::from_static(b"rest"), None, TIMEOUT).await;
    // A node whose clock is out of step refuses to coordinate writes, and reports no level.
    let is_refused = put.result.is_err_and(|failure| failure.code == ErrorCode::ClockSkew);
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
