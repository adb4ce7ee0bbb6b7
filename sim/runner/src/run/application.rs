//! Lets a package that this one does not compile use a scenario's cluster. Not a stable API.
//!
//! ```text
//!   register   the workload of `models: [tables]`, which runs beside all others
//!   host       the cluster and the faults alone, for as long as an application wants them
//! ```

use std::pin::Pin;
use std::sync::{Arc, OnceLock};

use cluster::node::Node;
use cluster::world::NodeId;

use super::nodes::Cluster;
use super::workloads::Boxed;
use super::{FAULTS, inject};
use crate::scenario::Scenario;
use crate::world::{Recording, Simulator, run_sealed_recording};

/// A simulated cluster.
#[derive(Clone)]
pub struct Stage {
    /// Its simulator.
    pub simulator: Simulator,
    cluster: Cluster,
    /// When the workload ends.
    pub end_micros: u64,
    /// A replication factor that loses no data in this scenario.
    pub replication: usize,
    /// Whether the nodes keep the true time.
    pub has_true_clocks: bool,
}

impl Stage {
    pub(super) fn new(simulator: &Simulator, cluster: &Cluster, plan: &Scenario, zero: u64) -> Self {
        Self {
            simulator: simulator.clone(),
            cluster: cluster.clone(),
            end_micros: zero + plan.workload.duration_micros,
            replication: plan.model_replication().into(),
            has_true_clocks: plan.keeps_true_time(),
        }
    }

    /// The members that serve now.
    pub fn serving(&self) -> Vec<(NodeId, Arc<Node>)> {
        self.cluster.serving()
    }
}

/// A workload with its own checks.
pub trait Application: Send {
    /// Sends requests until the workload ends.
    fn run(&mut self) -> Pin<Box<dyn Future<Output = ()> + Send + '_>>;

    /// Returns how much was compared, and what was wrong. A healthy cluster is also read as a whole.
    fn finish(&mut self, is_healthy: bool) -> Pin<Box<dyn Future<Output = (u64, Vec<String>)> + Send + '_>>;
}

type Constructor = fn(Stage) -> Box<dyn Application>;

static TABLES: OnceLock<Constructor> = OnceLock::new();

/// Supplies the workload of `models: [tables]` for this process.
pub fn register(tables: Constructor) {
    TABLES.get_or_init(|| tables);
}

pub(super) fn tables(stage: Stage) -> Option<Box<dyn Application>> {
    TABLES.get().map(|new| new(stage))
}

/// Starts the scenario's cluster and faults, and ends when `application` does.
///
/// # Errors
///
/// The cluster does not start.
pub fn host<F>(plan: &Scenario, seed: u64, application: impl FnOnce(Stage) -> F + Send + 'static) -> Result<(), String>
where
    F: Future<Output = ()> + Send + 'static,
{
    host_boxed(plan, seed, Box::new(|stage| Box::pin(application(stage))))
}

/// Not generic, so that the caller's crate does not compile the cluster again.
#[inline(never)]
fn host_boxed(
    plan: &Scenario,
    seed: u64,
    application: Box<dyn FnOnce(Stage) -> Boxed<'static, ()> + Send>,
) -> Result<(), String> {
    let plan = Arc::new(plan.clone());
    let hosted = run_sealed_recording(Recording::default(), seed, move |simulator| async move {
        simulator.limit_time(u64::MAX);
        let (cluster, failures) = Cluster::start(&simulator, &plan, None).await;
        if !failures.is_empty() {
            return Err(failures.join("; "));
        }
        let zero = simulator.now_micros();
        let _injections =
            inject::begin(&simulator, &cluster, &plan, plan.schedule(&simulator.rng(FAULTS)), (zero, None));
        application(Stage::new(&simulator, &cluster, &plan, zero)).await;
        Ok(())
    });
    hosted.value
}
