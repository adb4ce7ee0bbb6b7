//! The database as a [`System`] of the general harness, and its workloads as [`Workload`]s: `Simulation::<Stormglass, Registers>`.
//!
//! Nodes start, and operations are performed, by the same code as in a scenario. Scenarios add what only this database has: clients on
//! the network, consistency levels, operators and the durability ledger.

use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::Bytes;
use cluster::client::requester::Requester;
use cluster::metadata::Request as MetadataRequest;
use cluster::node::Node;
use cluster::outcome::ErrorCode;
use stormglass_harness::{Error, Host, Model, Operation, Reply, Request, System, Workload};

use super::arrivals::Order;
use super::membership::Membership;
use super::setup::config;
use super::workloads::{self, Context};
use crate::history::{OperationKind, Outcome};
use crate::scenario::{Scenario, WorkloadKind};
use crate::world::protocol;

/// A value must hold its name and length.
const VALUE_BYTES_LEAST: usize = 16;

/// A cluster with a metadata group and three replicas.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Stormglass;

/// The default scenario, for a cluster of this size.
fn plan(nodes: usize) -> Scenario {
    let cluster = format!("cluster: {{ nodes: {nodes}, replication: 3 }}");
    let text = format!("name: system\nabout: The defaults.\n{cluster}\nexpect: {{ converged: true }}");
    Scenario::parse("system", &text).expect("the defaults are valid for three nodes or more")
}

impl System for Stormglass {
    type Node = (Host, Node);
    const NODES: RangeInclusive<u16> = 3..=5;

    async fn start(&self, host: Host) -> Result<Self::Node, Error> {
        let config = config(&plan(host.nodes().len()), host.id());
        let node = Membership::of_plain_founders().start(host.world().clone(), config).await?;
        let serving = node.clone();
        drop(host.spawn(async move { serving.serve().await }));
        Ok((host, node))
    }

    fn name_message(frame: &Bytes) -> &'static str {
        (protocol::protocol().name)(frame)
    }
}

/// The workload of a scenario's `target:`, at `quorum`. Each key must be a linearizable register.
#[derive(Debug)]
pub struct Keys<const TARGET: usize> {
    plan: Scenario,
    has_keyspace: AtomicBool,
}

/// `target: rows`.
pub type Rows = Keys<{ WorkloadKind::Rows as usize }>;
/// `target: registers`.
pub type Registers = Keys<{ WorkloadKind::Registers as usize }>;
/// `target: documents`.
pub type Documents = Keys<{ WorkloadKind::Documents as usize }>;
/// `target: settings`.
pub type Settings = Keys<{ WorkloadKind::Settings as usize }>;

impl<const TARGET: usize> Default for Keys<TARGET> {
    fn default() -> Self {
        let mut plan = plan(3);
        plan.workload.target = const { WorkloadKind::ALL[TARGET].1 };
        Self { plan, has_keyspace: AtomicBool::new(false) }
    }
}

impl<const TARGET: usize> Keys<TARGET> {
    async fn ensure_keyspace(&self, client: &mut Requester, timeout: Duration) -> Result<(), Error> {
        if self.has_keyspace.load(Ordering::Relaxed) {
            return Ok(());
        }
        let workload = workloads::of(&self.plan);
        for command in workload.create_keyspace(&self.plan).into_iter().chain(workload.first_commands()) {
            match client.administer(MetadataRequest::Change(command), timeout).await {
                Err(failure) if failure.code != ErrorCode::AlreadyExists => {
                    return Err(Error::not_applied(failure.to_reason()));
                }
                _ => {}
            }
        }
        self.has_keyspace.store(true, Ordering::Relaxed);
        Ok(())
    }
}

impl<const TARGET: usize> Workload<Stormglass> for Keys<TARGET> {
    const MODEL: Model = Model::Register;

    async fn invoke(&self, (host, node): &(Host, Node), operation: Operation) -> Result<Reply, Error> {
        let (plan, workload) = (&self.plan, workloads::operations(&self.plan));
        let timeout = Duration::from_micros(plan.cluster.coordinator_timeout_micros);
        let mut client = node.requester().in_keyspace(workload.keyspace());
        self.ensure_keyspace(&mut client, timeout).await?;
        let (kind, value) = match operation.request {
            Request::Write(number) => {
                (OperationKind::Write, Some((number, operation.value_bytes.max(VALUE_BYTES_LEAST))))
            }
            _ => (OperationKind::Read, None),
        };
        let order =
            Order { retries: 0, kind, key: operation.key as u32, value, node: host.id(), target: plan.workload.target };
        let now_micros = &|| host.now().as_micros();
        // The session number only chooses among the ways to read.
        let context = Context { plan, session: now_micros() as u32, timeout, now_micros, follows_another: false };
        let asked = workload.perform(&mut client, &order, context).await;
        match asked.outcome {
            Outcome::Ok { .. } if kind == OperationKind::Write => Ok(Reply::Done),
            Outcome::Ok { value: None } => Ok(Reply::Value(None)),
            Outcome::Ok { value: Some(name) } => {
                let number = name.strip_prefix('v').and_then(|number| number.parse().ok());
                Ok(Reply::Value(Some(number.unwrap_or_else(|| panic!("a read returned {name}")))))
            }
            Outcome::Fail { reason } if asked.is_wrongly_rejected => panic!("an operation was {reason}"),
            Outcome::Fail { reason } => Err(Error::not_applied(reason)),
            Outcome::Unknown { reason } => Err(reason.into()),
        }
    }
}
