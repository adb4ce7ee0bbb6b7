//! One driver for the whole public interface, whose replies are compared with one reference model.
//!
//! ```text
//!   grammar ─▶ driver ─┬─ keys: items ─▶ request ─┬─▶ possible ─▶ reference, structure
//!                      ├─ listing ────────────────╯
//!                      ├─ cells ─▶ columns; siblings
//!                      ╰─ keyspace, follower, restore, administration, invalid, refusals
//! ```
//!
//! The scenario key `models` chooses its keyspaces. It runs beside the workload and its faults, at quorum. The DynamoDB endpoint has its
//! own driver, in the package `stormglass-sim-dynamodb` (see `application.rs`).

mod administration;
mod cells;
mod columns;
mod driver;
mod follower;
mod grammar;
mod invalid;
mod items;
mod keyspace;
mod listing;
mod possible;
mod reference;
mod refusals;
mod request;
mod restore;
mod session;
mod siblings;
mod structure;

use std::collections::BTreeSet;

use cluster::metadata::Command;
use cluster::metadata::Kind;
use engine::world::TaskHandle as _;
use reports::facts::ExpectationFact;
use stormglass_client::{Client, Error};

use self::cells::Cells;
use self::driver::Driver;
use self::grammar::Grammar;
use self::keyspace::Keyspace;
pub(super) use self::session::{Session, TIMEOUT};
use super::application::{self, Application, Stage};
use super::nodes::Cluster;
use crate::run::verdict;
use crate::scenario::{DataModel, Scenario};
use crate::world::{SimulatedTask, Simulator};

/// The longest pause between two requests.
const PAUSE_MICROS: u64 = 60_000;

/// The keyspaces of `models: [transactions]`, which have the accounts.
pub(super) const BANKS: [&str; 2] = ["model-transactions", "model-transactions-2"];

/// What the comparisons of a run found.
#[derive(Debug, Clone, Default)]
pub(super) struct Findings {
    /// The replies that were compared, and the keys, columns and changes in them.
    pub(super) replies: u64,
    pub(super) compared: u64,
    pub(super) wrong: Vec<String>,
    pub(super) has_closed_migration: bool,
}

pub(super) fn keyspace_name(model: DataModel) -> String {
    format!("model-{}", model.name())
}

/// The models that a plan names, and that of its workload unless its faults rule that out.
fn models(plan: &Scenario) -> BTreeSet<DataModel> {
    let of_workload = super::workloads::of(plan).model().filter(|_| plan.keeps_models());
    plan.models.iter().copied().chain(of_workload).collect()
}

/// The same for every call in a run.
fn draw(simulator: &Simulator, plan: &Scenario) -> Driver {
    let rng = &mut simulator.rng("models");
    let mut driver = Driver::default();
    driver.grammar = Grammar::draw(plan, rng);
    driver.closes_migrations = rng.chance(1, if plan.operator.backups == Some(true) { 4 } else { 10 });
    let mixes_factors = plan.keeps_single_replicas() && rng.chance(1, 2);
    for model in models(plan) {
        let most = plan.model_replication();
        let replication = if mixes_factors { 1 + rng.below(most.into()) as usize } else { most.into() };
        let name = keyspace_name(model);
        let keyspaces = &mut driver.keyspaces;
        match model {
            DataModel::Keys => {
                keyspaces.push(Keyspace::new(name, &Kind::Kv, rng.chance(2, 5), replication, rng));
                driver.siblings = rng.chance(1, 2).then(|| siblings::Siblings::new(replication));
            }
            DataModel::Documents => {
                keyspaces.push(Keyspace::new(name, &Kind::Document, rng.chance(3, 4), replication, rng))
            }
            DataModel::Counters => keyspaces.push(Keyspace::new(name, &Kind::Kv, true, replication, rng)),
            DataModel::Transactions => {
                driver.banks = Some([keyspaces.len(), keyspaces.len() + 1]);
                for (name, replication) in BANKS.into_iter().zip([replication, most.into()]) {
                    keyspaces.push(Keyspace::new(name.to_string(), &Kind::Document, true, replication, rng));
                }
            }
            DataModel::Cells => driver.cells = Some(Cells::draw(name, replication, rng.fork("cells"), plan)),
            DataModel::Tables => {}
        }
    }
    driver
}

pub(super) fn create_keyspaces(simulator: &Simulator, plan: &Scenario) -> Vec<Command> {
    draw(simulator, plan).create_keyspaces()
}

/// The running drivers.
pub(super) struct Drivers {
    own: Option<SimulatedTask<(Driver, Session)>>,
    tables: Option<SimulatedTask<Box<dyn Application>>>,
    /// Whether a scenario that was not generated asks for tables, in a program that lacks their driver.
    lacks_tables: bool,
}

/// Sends requests until the workload ends.
pub(super) fn begin(simulator: &Simulator, cluster: &Cluster, plan: &Scenario, zero: u64) -> Drivers {
    let own = models(plan).iter().any(|model| *model != DataModel::Tables).then(|| {
        let head_start = super::backups::head_start_micros(simulator, plan).unwrap_or(0);
        let mut driver = draw(simulator, plan);
        let mut session = Session::new(simulator, cluster, plan, zero, 0);
        simulator.spawn(async move {
            session.simulator.sleep_micros(head_start).await;
            driver.run(&mut session).await;
            (driver, session)
        })
    });
    let wants_tables = plan.models.contains(&DataModel::Tables);
    let tables = wants_tables.then(|| application::tables(Stage::new(simulator, cluster, plan, zero))).flatten();
    let tables = tables.map(|mut tables| {
        simulator.spawn(async move {
            tables.run().await;
            tables
        })
    });
    Drivers { own, lacks_tables: wants_tables && tables.is_none() && !plan.is_generated, tables }
}

impl Drivers {
    /// Waits for the last requests. If the cluster is healthy, also compares all data.
    pub(super) async fn finish(self, is_healthy: bool) -> Findings {
        let mut findings = Findings::default();
        if let Some(task) = self.own {
            let (mut driver, mut session) = task.join().await.expect("drivers are not cancelled");
            if is_healthy {
                Box::pin(driver.finish(&mut session)).await;
            }
            findings = session.findings;
        }
        if let Some(task) = self.tables {
            let (compared, wrong) = task.join().await.expect("drivers are not cancelled").finish(is_healthy).await;
            findings.compared += compared;
            findings.wrong.extend(wrong);
        }
        if self.lacks_tables {
            findings.wrong.push("this program lacks the model `tables`; run the scenario with `storm`".to_string());
        }
        findings
    }
}

/// Sends every type of request that the grammar has, to new keyspaces, until the judge has seen it succeed.
pub(super) async fn send_every_request(session: &mut Session, plan: &Scenario, may_back_up: bool) {
    let replication = session.cluster.placement().members().len().min(3);
    let mut driver = Driver::default();
    driver.keyspaces.push(Keyspace::new("calm".to_string(), &Kind::Document, true, replication, &mut session.rng));
    driver.cells = Some(Cells::draw("calm-cells".to_string(), replication, session.rng.fork("cells"), plan));
    let judge = session.cluster.judge.clone();
    for command in driver.create_keyspaces() {
        session.change(command).await;
    }
    driver.keyspaces[0].change_feed(session).await;
    let mut kinds = stormglass_protocol::api::Kind::ALL.to_vec();
    session.rng.shuffle(&mut kinds);
    for kind in kinds
        .into_iter()
        .filter(|kind| grammar::weight(*kind) > 0 && *kind != stormglass_protocol::api::Kind::ClusterBackup)
    {
        while !judge.has_succeeded_in_calm(kind) {
            if !session.pause(1_000).await {
                return session.wrong(format_args!("no request of the type {kind:?} succeeds"));
            }
            Box::pin(driver.step(session, kind)).await;
        }
    }
    if may_back_up && session.rng.chance(1, 6) {
        let keyspace = &mut driver.keyspaces[0];
        keyspace.change_index(session, keyspace::Index::Rank).await;
        keyspace.make_unique(session).await;
        session.pause(PAUSE_MICROS).await;
        keyspace.migrate(session).await;
        while !session.is_change_everywhere() && session.pause(1_000).await {}
        if let Err(error) = Box::pin(driver.compare_restored(session, 0)).await {
            session.wrong(format_args!("a backup cannot be restored: {}", error.message));
        }
    }
}

/// The sum of all accounts in copies of [`BANKS`], which must be 0.
pub(super) async fn sum_of_accounts(client: &Client, keyspaces: [&str; 2]) -> Result<i64, Error> {
    let mut sum = 0;
    for keyspace in keyspaces {
        for row in client.keyspace(keyspace).scan().await?.iter().filter(|row| items::is_account(&row.key)) {
            sum += items::parse(Some(&row.value))["n"].as_i64().unwrap_or(0);
        }
    }
    Ok(sum)
}

/// The verdict row; `None` if the plan has no models.
pub(super) fn judge(plan: &Scenario, Findings { compared, wrong, .. }: &Findings) -> Option<ExpectationFact> {
    (!plan.models.is_empty() || *compared > 0 || !wrong.is_empty())
        .then(|| verdict::row("reference models", "equal", ["equal", "different"], *compared, wrong))
}
