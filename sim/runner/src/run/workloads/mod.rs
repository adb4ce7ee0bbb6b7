//! The workloads, one for each `target:` of a scenario. Each is one file or folder, with one type that implements two traits.
//!
//! ```text
//!   Workload     its keyspace, what happens beside the clients, and its own checks
//!   Operations   what a client sends, in the simulator or to real nodes
//! ```
//!
//! The provided methods describe a keyspace with one value per key. Whatever follows from the kind of keyspace, such as the model of the
//! durability ledger, is derived from `WorkloadKind::kind`.

mod carts;
pub(super) mod cells;
mod defaults;
pub(super) mod documents;
mod registers;
mod rows;
mod settings;
pub mod values;

use std::collections::BTreeMap;
use std::pin::Pin;
use std::time::Duration;

use bytes::Bytes;
use cluster::client::Entry;
use cluster::client::requester::Requester;
use cluster::coordinator::{ConsistencyReport, Level, Said};
use cluster::metadata::{Command, Conflict, Keyspace, Kind};
use cluster::outcome::{Error, ErrorCode, Reported};
use cluster::ring::{PartitionId, Placement};
use cluster::versioning::Stamp;
use cluster::world::NodeId;
use engine::world::Rng;

use self::values::{stored_value, value_text};
use super::arrivals::Order;
use super::nodes::Cluster;
use crate::check::carts::Carts as SetFindings;
use crate::check::linearizable::Swap;
use crate::check::lost_writes::FinalValues;
use crate::check::removals::{Rewrite, Rewrites};
use crate::history::{History, OperationKind, Outcome};
use crate::scenario::{DataModel, KeyspaceKind, Scenario, WorkloadKind};
use crate::world::Simulator;

pub type Boxed<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// The version of a key on each replica.
pub type Versions = BTreeMap<String, Option<String>>;

/// A plan's workload.
pub fn of(plan: &Scenario) -> &'static dyn Workload {
    operations(plan)
}

/// A plan's workload, with its requests.
pub fn operations(plan: &Scenario) -> &'static dyn Operations {
    operations_of(plan.workload.target)
}

pub(super) fn operations_of(target: WorkloadKind) -> &'static dyn Operations {
    match target {
        WorkloadKind::Rows => &rows::Rows(""),
        WorkloadKind::Keyspace => &rows::Rows("users"),
        WorkloadKind::Defaults => &defaults::Defaults,
        WorkloadKind::Carts => &carts::Carts,
        WorkloadKind::Cells => &cells::Cells,
        WorkloadKind::Registers => &registers::Registers,
        WorkloadKind::Documents => &documents::Documents,
        WorkloadKind::Settings => &settings::Settings,
    }
}

/// The workload that knows how to read a kind of keyspace.
pub(super) fn operations_in(kind: KeyspaceKind) -> &'static dyn Operations {
    let mut targets = WorkloadKind::ALL.iter().map(|(_, target)| *target);
    operations_of(targets.find(|target| target.kind() == Some(kind)).expect("every kind has a workload"))
}

/// The parts of a workload that need no client.
pub trait Workload: Sync {
    /// The name of its keyspace; empty for the default one.
    fn keyspace(&self) -> &'static str;

    /// The command that creates its keyspace, unless that is the default one.
    fn create_keyspace(&self, plan: &Scenario) -> Option<Command> {
        let kind = plan.workload.target.kind().filter(|_| !self.keyspace().is_empty())?;
        Some(create_keyspace(plan, self.keyspace().to_string(), kind, plan.cluster.replication.into()))
    }

    /// What the write of a value with this number and length stores.
    fn stored(&self, _key: u32, (number, length): (u64, usize), compressible: bool) -> Bytes {
        stored_value(number, length, compressible)
    }

    /// The result of a read, as the history records it.
    fn contents(&self, read: &Entry) -> Option<String> {
        read.values.first().map(|value| value_text(value))
    }

    /// A key and a value that its keyspace accepts, and that no check reads.
    fn probe(&self, name: Bytes) -> (Bytes, Bytes) {
        (name, Bytes::from_static(b"rest"))
    }

    fn partition_of(&self, placement: &Placement, key: &str) -> PartitionId {
        placement.partition_of(key.as_bytes())
    }

    /// Whether a read may need every partition, even with `read_by: get`.
    fn may_scan(&self) -> bool {
        false
    }

    /// Whether its consistency levels are not those of the scenario.
    fn has_own_levels(&self) -> bool {
        false
    }

    /// Whether each operation needs only the replicas of the level that the history records for it.
    fn needs_only_recorded_level(&self, _plan: &Scenario) -> bool {
        true
    }

    /// How long after its write a value may expire.
    fn expiry_micros(&self) -> Option<u64> {
        None
    }

    /// Whether two reads may differ although no client writes.
    fn may_change_at_rest(&self) -> bool {
        self.expiry_micros().is_some()
    }

    /// Runs before the simulated clients start.
    fn prepare<'a>(&self, _simulator: &'a Simulator, _cluster: &'a Cluster, _deadline: u64) -> Boxed<'a, ()> {
        Box::pin(async {})
    }

    /// The data model whose driver runs beside it, even if the scenario does not name it.
    fn model(&self) -> Option<DataModel> {
        None
    }

    /// The changes that run beside the simulated clients. Returns the violations that they find.
    fn change<'a>(&self, _: &'a Simulator, _: &'a Cluster, _: &'a Scenario, _zero: u64) -> Boxed<'a, Vec<String>> {
        Box::pin(async { Vec::new() })
    }

    /// For real nodes, in place of `prepare`.
    fn first_commands(&self) -> Vec<Command> {
        Vec::new()
    }

    /// For real nodes, in place of `change`: commands, each with its time.
    fn timed_commands(&self, _plan: &Scenario, _rng: &Rng) -> Vec<(u64, Command)> {
        Vec::new()
    }

    /// What each replica holds for a key, as a fingerprint, or why it cannot read it.
    fn replicas<'a>(&self, cluster: &'a Cluster, key: &'a str) -> Boxed<'a, Vec<(NodeId, Held)>> {
        let keyspace = self.keyspace();
        Box::pin(async move {
            let mut held = Vec::new();
            for replica in cluster.explain(keyspace, key).replicas {
                let row = cluster.row_on(replica, keyspace, key).await;
                let row = row.map_err(|reason| format!("cannot read {key}: {reason}"));
                let fingerprint =
                    |(row, stored): super::nodes::HeldRow| format!("{} {:08x}", row.stamp, crc32fast::hash(&stored));
                held.push((replica, row.map(|row| row.map(fingerprint))));
            }
            held
        })
    }

    /// Its own checks, once the replicas have converged. Returns the violations.
    fn check_at_rest<'a>(&self, _rest: AtRest<'a>) -> Boxed<'a, Vec<String>> {
        Box::pin(async { Vec::new() })
    }

    /// If its keys are sets, their checks, which replace those of registers. `last` was read at `micros`.
    fn check_sets(
        &self,
        _: &Scenario,
        _: &History,
        _: &Rewrites,
        _last: &FinalValues,
        _micros: u64,
    ) -> Option<SetFindings> {
        None
    }
}

/// The requests of a workload.
pub trait Operations: Workload {
    /// Performs one operation of a session.
    fn perform<'a>(&self, client: &'a mut Requester, order: &'a Order, context: Context<'a>) -> Boxed<'a, Asked>;

    /// Reads a key after the workload.
    fn read<'a>(&'a self, client: &'a mut Requester, read: Read<'a>) -> Boxed<'a, Result<Option<String>, Error>> {
        Box::pin(async move {
            let found = client.read(Bytes::from(read.key.to_string()), Some(read.level), read.timeout).await;
            found.result.map(|values| self.contents(&values))
        })
    }

    /// The same through `node` of a real cluster, with what a client can learn of the replicas.
    fn read_versions<'a>(&'a self, client: &'a mut Requester, _node: NodeId, read: Read<'a>) -> Boxed<'a, Found> {
        Box::pin(read_versions(client, read, |values| self.contents(values)))
    }
}

/// A replica's value, or its error.
pub type Held = Result<Option<String>, String>;

/// A key's value, and its version on each replica.
pub type Found = Result<(Option<String>, Versions), Error>;

/// The circumstances of an operation.
#[derive(Clone, Copy)]
pub struct Context<'a> {
    pub plan: &'a Scenario,
    pub session: u32,
    pub timeout: Duration,
    /// Reads any clock.
    pub now_micros: &'a (dyn Fn() -> u64 + Sync),
    /// Whether another operation began a microsecond earlier.
    pub follows_another: bool,
}

impl Context<'_> {
    fn level(&self, kind: OperationKind) -> Level {
        self.plan.level(self.session, kind)
    }

    /// The level of the read that may precede an operation, and its own.
    fn levels(&self, order: &Order) -> (Level, Level) {
        (self.level(OperationKind::Read), self.level(order.kind))
    }
}

/// A read after the workload.
#[derive(Clone, Copy)]
pub struct Read<'a> {
    pub key: &'a str,
    /// Chooses among a workload's ways to read. Way 0 needs only the key's own replicas.
    pub way: u32,
    pub level: Level,
    pub timeout: Duration,
    pub now_micros: &'a (dyn Fn() -> u64 + Sync),
}

/// A cluster whose replicas have converged.
pub struct AtRest<'a> {
    pub(super) simulator: &'a Simulator,
    pub(super) cluster: &'a Cluster,
    pub(super) plan: &'a Scenario,
    /// Whether no node returns errors.
    pub(super) is_healthy: bool,
    /// Whether every key has enough readable replicas.
    pub(super) is_readable: bool,
}

/// An operation's outcome, its consistency report, and its compare-and-set or cart details.
pub struct Asked {
    pub outcome: Outcome,
    pub report: Option<ConsistencyReport>,
    pub swap: Option<Swap>,
    pub rewrite: Option<Rewrite>,
    /// The version that a put or a delete was acknowledged with.
    pub version: Option<Stamp>,
    /// Whether the database rejected an operation that it had to accept, such as a compare-and-set whose condition held.
    pub is_wrongly_rejected: bool,
}

impl Asked {
    /// A rejection that is a violation, because of `why`.
    fn wrongly_rejected(why: impl std::fmt::Display) -> Self {
        Self { is_wrongly_rejected: true, ..Outcome::Fail { reason: format!("rejected although {why}") }.into() }
    }
}

impl From<Outcome> for Asked {
    fn from(outcome: Outcome) -> Self {
        (outcome, None).into()
    }
}

impl From<(Outcome, Option<ConsistencyReport>)> for Asked {
    fn from((outcome, report): (Outcome, Option<ConsistencyReport>)) -> Self {
        Self { outcome, report, swap: None, rewrite: None, version: None, is_wrongly_rejected: false }
    }
}

impl From<Reported<Stamp>> for Asked {
    fn from(Reported { result, report, .. }: Reported<Stamp>) -> Self {
        let version = result.as_ref().ok().copied();
        Self { version, ..(result.map_or_else(outcome, |_| Outcome::acknowledged()), report).into() }
    }
}

pub fn outcome(failure: Error) -> Outcome {
    if failure.is_unknown() {
        Outcome::Unknown { reason: failure.to_reason() }
    } else {
        Outcome::Fail { reason: failure.to_reason() }
    }
}

/// The command that creates a keyspace of any kind.
pub(super) fn create_keyspace(plan: &Scenario, name: String, kind: KeyspaceKind, replication: usize) -> Command {
    let conflict = match kind {
        KeyspaceKind::Lww | KeyspaceKind::Wide => Conflict::Lww,
        KeyspaceKind::Siblings => Conflict::Siblings,
        KeyspaceKind::Linearizable | KeyspaceKind::Document => Conflict::Linearizable,
    };
    let order = if name == of(plan).keyspace() { plan.cluster.order } else { Default::default() };
    let keyspace = Keyspace { replication, conflict, order, ..Keyspace::default() };
    let kind = match kind {
        KeyspaceKind::Document => Kind::Document,
        KeyspaceKind::Wide => Kind::Wide(cells::layout(plan.cluster.partition_count)),
        _ => return Command::CreateKeyspace { name, keyspace },
    };
    Command::CreateKeyspaceOfKind { name, keyspace, kind }
}

/// Reads a key, and takes the replicas' versions from the consistency report.
async fn read_versions(
    client: &mut Requester,
    Read { key, level, timeout, .. }: Read<'_>,
    contents: impl Fn(&Entry) -> Option<String>,
) -> Found {
    let read = client.read(Bytes::from(key.to_string()), Some(level), timeout).await;
    let answers = read.report.into_iter().flat_map(|report| report.answers);
    let versions = answers.filter_map(|(replica, answer)| match answer.said {
        Said::Holds(version) => Some((replica.to_string(), version.map(|version| version.to_string()))),
        // A linearizable read may have had to complete a pending write first.
        Said::Applied => Some((replica.to_string(), Some("the value stored by the read".to_string()))),
        _ => None,
    });
    Ok((contents(&read.result?), versions.collect()))
}

/// The outcome of a write that the database has considered and declined, which is an answer and no outage.
fn declined(message: impl Into<String>) -> Outcome {
    outcome(Error::not_applied(ErrorCode::ConditionFailed, message))
}
