//! A key-value store on openraft 0.9, unmodified: three to seven nodes, whose leader keeps changing the set of voters.
//!
//! `runtime`, `network` and `store` implement openraft's traits. Reads are served by the leader, or by any node after it asked the leader.

mod administration;
mod network;
mod runtime;
mod store;

use std::io::Cursor;
use std::ops::RangeInclusive;
use std::process::ExitCode;
use std::sync::{Arc, Mutex};

use openraft::{Config, EmptyNode, LogId, Raft, SnapshotPolicy};
use raft_parts::{Change, Invariants, Requests, locked};
use stormglass_harness::{
    Bytes, Error, Host, Model, NodeId, Operation, Reply, Request, Setting, Simulation, System, Value, Workload, json,
    probe, setting,
};
use tokio::runtime::{Builder, RngSeed};

use crate::network::Network;
use crate::store::Store;

openraft::declare_raft_types!(pub Types: D = Change, R = bool, Node = EmptyNode, AsyncRuntime = runtime::Simulated);

#[derive(Default)]
struct Cluster {
    invariants: Arc<Mutex<Invariants<LogId<u64>>>>,
}

struct Node {
    host: Host,
    raft: Raft<Types>,
    store: Store,
    requests: Requests,
}

impl System for Cluster {
    type Node = Node;
    const NODES: RangeInclusive<u16> = 3..=7;
    const SETTINGS: &[Setting] = &[
        Setting::new("heartbeat_ms", &["100", "50"]),
        Setting::new("snapshot_every", &["200", "10", "0"]),
        Setting::new("logs_kept", &["50", "0"]),
        Setting::new("purge_batch_size", &["1", "16"]),
        Setting::new("payload_entries", &["300", "4"]),
        Setting::new("snapshot_chunk_bytes", &["3145728", "256"]),
        Setting::new("lag_threshold", &["5000", "200"]),
        Setting::new("snapshot_timeout_ms", &["200", "2000"]),
        Setting::new("election_timeout_max_ms", &["600", "1500"]),
        Setting::new("removes_nodes", &["false", "true"]),
        Setting::new("follower_reads", &["false", "true"]),
        Setting::new("detached_writes", &["false", "true"]),
    ];
    const ACTIONS: &[&str] = administration::ACTIONS;

    async fn start(&self, host: Host) -> Result<Self::Node, Error> {
        let config = Config {
            heartbeat_interval: setting("heartbeat_ms"),
            election_timeout_min: 300,
            election_timeout_max: setting("election_timeout_max_ms"),
            install_snapshot_timeout: setting("snapshot_timeout_ms"),
            snapshot_policy: match setting("snapshot_every") {
                0 => SnapshotPolicy::Never,
                logs => SnapshotPolicy::LogsSinceLast(logs),
            },
            max_in_snapshot_log_to_keep: setting("logs_kept"),
            purge_batch_size: setting("purge_batch_size"),
            max_payload_entries: setting("payload_entries"),
            snapshot_max_chunk_size: setting("snapshot_chunk_bytes"),
            replication_lag_threshold: setting("lag_threshold"),
            ..Config::default()
        };
        let store = Store::open(host.clone(), self.invariants.clone())?;
        let requests = Requests::new(host.clone());
        let config = Arc::new(config.validate()?);
        let raft =
            Raft::new(host.id().0.into(), config, Network(requests.clone()), store.clone(), store.clone()).await?;
        host.spawn(network::serve(host.clone(), requests.clone(), raft.clone()));
        host.spawn(administration::change_members(host.clone(), raft.clone()));
        Ok(Node { host, raft, store, requests })
    }

    async fn act(&self, node: &Node, action: &str) -> Result<(), Error> {
        administration::act(&node.host, &node.raft, action).await
    }

    async fn stop(&self, node: &Node) {
        drop(node.raft.shutdown().await);
    }

    fn name_message(frame: &Bytes) -> &'static str {
        network::KINDS[usize::from(frame[0])]
    }

    /// openraft has an unbiased `select!`, which draws from tokio's generator. Within a runtime, that can be seeded.
    fn around(seed: u64, run: &mut dyn FnMut()) {
        let runtime = Builder::new_current_thread().rng_seed(RngSeed::from_bytes(&seed.to_le_bytes())).build();
        runtime.expect("it needs no resources").block_on(tokio::task::unconstrained(async { run() }));
    }
}

/// Asks the leader which entry a linearizable read needs, and waits until this node has applied it.
async fn catch_up(Node { raft, requests, .. }: &Node, leader: u64) -> Result<(), Error> {
    let needed: Option<Option<LogId<u64>>> = requests.call(leader, network::READ_INDEX, ()).await;
    let index = needed.ok_or("it is no longer the leader")?.map(|id| id.index);
    raft.wait(None).applied_index_at_least(index, "a read").await?;
    probe("a follower serves a read");
    Ok(())
}

/// Clients follow a redirection, and otherwise try any node after a failure.
#[derive(Default)]
struct Registers {
    leader: Mutex<Option<NodeId>>,
}

impl Workload<Cluster> for Registers {
    const MODEL: Model = Model::CasRegister;

    fn node_for(&self, operation: &Operation) -> Option<NodeId> {
        if operation.request == Request::Read && setting("follower_reads") { None } else { locked(&self.leader).take() }
    }

    async fn invoke(&self, node @ Node { raft, store, .. }: &Node, operation: Operation) -> Result<Reply, Error> {
        let metrics = raft.metrics().borrow().clone();
        *locked(&self.leader) = metrics.current_leader.map(|leader| NodeId(leader as u16));
        let leader = metrics.current_leader.ok_or(Error::not_applied("not the leader"))?;
        match (Change::of(&operation), leader == metrics.id) {
            (Some(change), true) if setting("detached_writes") => {
                return Change::reply(raft.client_write_ff(change).await?.await??.data);
            }
            (Some(change), true) => return Change::reply(raft.client_write(change).await?.data),
            (None, true) => drop(raft.ensure_linearizable().await?),
            (None, false) if setting("follower_reads") => catch_up(node, leader).await?,
            _ => return Err(Error::not_applied("not the leader")),
        }
        Ok(Reply::Value(store.read(operation.key)))
    }

    async fn state(&self, Node { raft, store, .. }: &Node) -> Result<Value, Error> {
        let metrics = raft.metrics().borrow().clone();
        metrics.running_state.clone()?;
        let members: Vec<u64> = metrics.membership_config.nodes().map(|(node, _)| *node).collect();
        let replicated = json!({ "term": metrics.current_term, "members": members, "registers": store.registers_if_reported(&metrics)? });
        Ok(json!({ "leads": metrics.state.is_leader(), "replicated": replicated }))
    }

    /// Every member agrees with the newest leader. Removed nodes need not.
    fn check(&self, states: &[Value]) -> Result<(), String> {
        let leaders = states.iter().filter(|state| state["leads"] == true).map(|state| &state["replicated"]);
        let leader = leaders.max_by_key(|state| state["term"].as_u64()).ok_or("no node leads")?;
        for member in leader["members"].as_array().into_iter().flatten().filter_map(Value::as_u64) {
            let state = &states[member as usize - 1]["replicated"];
            if state != leader {
                return Err(format!("n{member} has {state}, and the leader {leader}"));
            }
        }
        Ok(())
    }
}

fn main() -> ExitCode {
    Simulation::<Cluster, Registers>::main()
}
