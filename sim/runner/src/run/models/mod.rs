//! Data-model workloads: each draws its shapes from the seed, and compares every reply with a small reference model.
//!
//! | `models` | driver | reference |
//! |---|---|---|
//! | `keys`, `documents` | `documents.rs`, `lifecycle.rs`, `migrations.rs`, `queries.rs` | `records.rs` (states and TTLs), `structure.rs` (JSON) |
//! | `cells` | `cells.rs` | `columns.rs` (versions, deletes and retention) |
//! | `counters` | `counters.rs` | each client's own count |
//! | `transactions` | `transactions/` | invariants, and the transaction checker |
//! | `tables` | the package `stormglass-sim-dynamodb`, through `application.rs` | invariants |
//!
//! Except for the last three, one client for each model sends one request at a time, at quorum, beside the workload and its faults. The references share no code
//! with the database.

mod cells;
mod columns;
mod counters;
mod documents;
mod lifecycle;
mod migrations;
mod queries;
mod records;
mod session;
mod structure;
pub(super) mod transactions;

use cluster::metadata::{Command, Conflict, Keyspace, Kind};
use engine::world::{Rng, TaskHandle as _};
use reports::facts::{ExpectationFact, Held};

use self::cells::Cells;
use self::counters::Counters;
use self::documents::Documents;
use self::session::Session;
use self::transactions::Transactions;
use super::application::{self, Application, Stage};
use super::nodes::Cluster;
use crate::scenario::{DataModel, Scenario};
use crate::world::{SimulatedTask, Simulator};

/// The longest pause between two requests.
const PAUSE_MICROS: u64 = 60_000;

/// What the comparisons of a run found.
#[derive(Debug, Clone, Default)]
pub(super) struct Findings {
    /// Keys and columns that were compared.
    compared: u64,
    wrong: Vec<String>,
    pub(super) has_closed_migration: bool,
}

enum Driver {
    Documents(Box<Documents>),
    Cells(Box<Cells>),
    Counters(Box<Counters>),
    Transactions(Box<Transactions>),
}

pub(super) fn keyspace_name(model: DataModel) -> String {
    format!("model-{}", model.name())
}

impl Driver {
    /// The same for every call in a run.
    fn draw(simulator: &Simulator, plan: &Scenario, model: DataModel) -> Self {
        let rng: Rng = simulator.rng(&keyspace_name(model));
        match model {
            DataModel::Cells => Self::Cells(Box::new(Cells::draw(rng, plan))),
            DataModel::Counters => Self::Counters(Box::new(Counters::draw(rng, plan))),
            DataModel::Transactions => Self::Transactions(Box::new(Transactions::draw(rng, plan))),
            _ => Self::Documents(Box::new(Documents::draw(rng, model == DataModel::Documents))),
        }
    }
}

pub(super) fn create_keyspaces(simulator: &Simulator, plan: &Scenario) -> Vec<Command> {
    let create = |model| {
        let (kind, conflict) = match Driver::draw(simulator, plan, model) {
            Driver::Documents(documents) => documents.keyspace(),
            Driver::Cells(cells) => cells.keyspace(),
            Driver::Counters(_) | Driver::Transactions(_) => (Kind::Document, Conflict::Linearizable),
        };
        let keyspace = Keyspace { replication: plan.model_replication().into(), conflict, ..Keyspace::default() };
        let names = if model == DataModel::Transactions {
            transactions::keyspaces().into()
        } else {
            vec![keyspace_name(model)]
        };
        names.into_iter().map(move |name| Command::CreateKeyspaceOfKind {
            name,
            keyspace: keyspace.clone(),
            kind: kind.clone(),
        })
    };
    own_models(plan).flat_map(create).collect()
}

/// The models whose drivers are in this package.
fn own_models(plan: &Scenario) -> impl Iterator<Item = DataModel> {
    plan.models.iter().copied().filter(|model| *model != DataModel::Tables)
}

/// One task for each model.
pub(super) struct Drivers {
    own: Vec<SimulatedTask<(Driver, Session)>>,
    /// It returns `None` in a program that lacks the workload.
    tables: Option<SimulatedTask<Option<Box<dyn Application>>>>,
}

/// Sends requests until the workload ends.
pub(super) fn begin(simulator: &Simulator, cluster: &Cluster, plan: &Scenario, zero: u64) -> Drivers {
    let head_start = super::backups::head_start_micros(simulator, plan);
    let spawn = |model| {
        let mut driver = Driver::draw(simulator, plan, model);
        let mut session = Session::new(simulator, cluster, plan, model, zero);
        simulator.spawn(async move {
            if let Some(micros) = head_start {
                session.simulator.sleep_micros(micros).await;
            }
            while session.pause(PAUSE_MICROS).await {
                match &mut driver {
                    Driver::Documents(documents) => Box::pin(documents.step(&mut session)).await,
                    Driver::Cells(cells) => Box::pin(cells.step(&mut session)).await,
                    Driver::Counters(counters) => Box::pin(counters.step(&mut session)).await,
                    Driver::Transactions(transactions) => Box::pin(transactions.step(&mut session)).await,
                }
            }
            (driver, session)
        })
    };
    let own = own_models(plan).map(spawn).collect();
    let tables = plan.models.contains(&DataModel::Tables).then(|| {
        let tables = application::tables(Stage::new(simulator, cluster, plan, zero));
        simulator.spawn(async move {
            let mut tables = tables?;
            tables.run().await;
            Some(tables)
        })
    });
    Drivers { own, tables }
}

impl Drivers {
    /// Waits for the last requests. If the cluster is healthy, also finishes open migrations and compares all data.
    pub(super) async fn finish(self, is_healthy: bool) -> Findings {
        let mut all = Findings::default();
        if let Some(task) = self.tables {
            (all.compared, all.wrong) = match task.join().await.expect("drivers are not cancelled") {
                Some(mut tables) => tables.finish(is_healthy).await,
                None => (0, vec!["this program lacks the model `tables`; run the scenario with `storm`".to_string()]),
            };
        }
        for task in self.own {
            let (driver, mut session) = task.join().await.expect("drivers are not cancelled");
            match driver {
                Driver::Transactions(mut transactions) => Box::pin(transactions.finish(&mut session, is_healthy)).await,
                _ if !is_healthy => {}
                Driver::Documents(mut documents) => Box::pin(documents.finish(&mut session)).await,
                Driver::Cells(mut cells) => Box::pin(cells.finish(&mut session)).await,
                Driver::Counters(mut counters) => Box::pin(counters.finish(&mut session)).await,
            }
            all.compared += session.findings.compared;
            all.has_closed_migration |= session.findings.has_closed_migration;
            all.wrong.append(&mut session.findings.wrong);
        }
        all
    }
}

/// The verdict row; `None` if the plan has no models.
pub(super) fn judge(plan: &Scenario, Findings { compared, wrong, .. }: &Findings) -> Option<ExpectationFact> {
    (!plan.models.is_empty()).then(|| ExpectationFact {
        name: "reference models".to_string(),
        demanded: "equal".to_string(),
        observed: if wrong.is_empty() { "equal".to_string() } else { "different".to_string() },
        examined: *compared,
        held: if wrong.is_empty() { Held::Yes } else { Held::No },
        note: wrong.first().cloned().unwrap_or_default(),
    })
}
