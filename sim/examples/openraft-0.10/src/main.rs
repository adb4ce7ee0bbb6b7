//! A key-value store on openraft 0.10, unmodified and on tokio: three to seven nodes, whose leader keeps changing the set of voters.
//!
//! `network` and `store` implement openraft's traits. `operations` has the reads and writes, and `administration` the rest.

mod administration;
mod network;
mod operations;
mod store;
mod types;

use std::ops::RangeInclusive;
use std::process::ExitCode;
use std::sync::{Arc, Mutex};

use openraft10::{Config, Raft, SnapshotPolicy, StepDownPolicy};
use raft_parts::{Change, Invariants, Requests, locked};
use stormglass_harness::{
    Bytes, Error, Executor, Host, Model, NodeId, Operation, Reply, Request, Setting, Simulation, System, Workload,
    setting,
};

use crate::network::Network;
use crate::store::Store;
use crate::types::{LogId, Types};

#[derive(Default)]
struct Cluster {
    invariants: Arc<Mutex<Invariants<LogId>>>,
}

struct Node {
    host: Host,
    raft: Raft<Types, Store>,
    store: Store,
    requests: Requests,
}

fn config() -> Config {
    Config {
        heartbeat_interval: setting("heartbeat_ms"),
        heartbeat_min_interval: Some(setting("heartbeat_min_ms")),
        election_timeout_min: 300,
        election_timeout_max: setting("election_timeout_max_ms"),
        install_snapshot_timeout: setting("snapshot_timeout_ms"),
        replication_lag_threshold: setting("lag_threshold"),
        snapshot_policy: match setting("snapshot_every") {
            0 => SnapshotPolicy::Never,
            logs => SnapshotPolicy::LogsSinceLast(logs),
        },
        max_in_snapshot_log_to_keep: setting("logs_kept"),
        purge_batch_size: setting("purge_batch_size"),
        max_payload_entries: setting("payload_entries"),
        max_append_entries: Some(setting("append_entries")),
        api_batch_linger_ms: Some(setting("linger_ms")),
        api_batch_capacity: Some(setting("batch_capacity")),
        api_channel_size: Some(setting("channel_size")),
        notification_channel_size: Some(setting("channel_size")),
        state_machine_channel_size: Some(setting("channel_size")),
        enable_unbounded_state_machine_buffer: Some(setting("unbounded_buffer")),
        broadcast_submitted_on_append: Some(setting("broadcast_on_append")),
        enable_local_lease_read: Some(setting("lease_reads")),
        enable_relaxed_read: Some(setting("relaxed_reads")),
        enable_pre_vote: Some(setting("pre_vote")),
        enable_leader_restore: Some(setting("leader_restore")),
        quorum_loss_probe_interval: setting::<bool>("check_quorum")
            .then(|| 3 * setting::<u64>("election_timeout_max_ms")),
        removed_leader_step_down: StepDownPolicy::After(setting("step_down_ms")),
        backoff: setting::<bool>("short_backoff").then(|| "10ms 20ms ...500ms".to_string()),
        reset_backoff_on_transfer_leader: Some(setting("transfer_resets_backoff")),
        ..Config::default()
    }
}

impl System for Cluster {
    type Node = Node;
    const NODES: RangeInclusive<u16> = 3..=7;
    const EXECUTOR: Executor = stormglass_tokio::EXECUTOR;
    const SETTINGS: &[Setting] = &[
        Setting::new("heartbeat_ms", &["100", "50"]),
        Setting::new("heartbeat_min_ms", &["0", "100"]),
        Setting::new("snapshot_every", &["200", "10", "0"]),
        Setting::new("logs_kept", &["50", "0"]),
        Setting::new("purge_batch_size", &["1", "16"]),
        Setting::new("payload_entries", &["300", "4"]),
        Setting::new("append_entries", &["4096", "1"]),
        Setting::new("linger_ms", &["0", "5"]),
        Setting::new("channel_size", &["65536", "2"]),
        Setting::new("unbounded_buffer", &["false", "true"]),
        Setting::new("broadcast_on_append", &["false", "true"]),
        Setting::new("lease_reads", &["false", "true"]),
        Setting::new("relaxed_reads", &["false", "true"]),
        Setting::new("pre_vote", &["false", "true"]),
        Setting::new("leader_restore", &["true", "false"]),
        Setting::new("check_quorum", &["false", "true"]),
        Setting::new("step_down_ms", &["150", "0"]),
        Setting::new("pipeline", &["1", "4"]),
        Setting::new("flush_ms", &["0", "2", "30"]),
        Setting::new("apply_ms", &["0", "10"]),
        Setting::new("save_committed", &["true", "false"]),
        Setting::new("election_timeout_max_ms", &["600", "1500"]),
        Setting::new("snapshot_timeout_ms", &["200", "2000"]),
        Setting::new("lag_threshold", &["5000", "200"]),
        Setting::new("batch_capacity", &["4096", "2"]),
        Setting::new("short_backoff", &["false", "true"]),
        Setting::new("transfer_resets_backoff", &["true", "false"]),
        Setting::new("append_as_stream", &["false", "true"]),
        Setting::new("removes_nodes", &["false", "true"]),
        Setting::new("follower_reads", &["false", "true"]),
        Setting::new("conditional_writes", &["false", "true"]),
    ];
    const ACTIONS: &[&str] = administration::ACTIONS;

    async fn start(&self, host: Host) -> Result<Node, Error> {
        let store = Store::open(host.clone(), self.invariants.clone()).await?;
        let requests = Requests::new(host.clone());
        let config = Arc::new(config().validate()?);
        let raft =
            Raft::new(host.id().0.into(), config, Network(requests.clone()), store.clone(), store.clone()).await?;
        tokio::spawn(network::serve(requests.clone(), raft.clone()));
        tokio::spawn(administration::change_members(host.clone(), raft.clone()));
        Ok(Node { host, raft, store, requests })
    }

    async fn act(&self, node: &Node, action: &str) -> Result<(), Error> {
        administration::act(node, action).await
    }

    async fn stop(&self, node: &Node) {
        drop(node.raft.shutdown().await);
    }

    fn name_message(frame: &Bytes) -> &'static str {
        network::KINDS[usize::from(frame[0])]
    }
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

    async fn invoke(&self, node: &Node, operation: Operation) -> Result<Reply, Error> {
        let leader = node.raft.current_leader().await;
        *locked(&self.leader) = leader.map(|leader| NodeId(leader as u16));
        let leader = leader.ok_or(Error::not_applied("not the leader"))?;
        let variant = operation.value_bytes;
        match (Change::of(&operation), leader == *node.raft.node_id()) {
            (Some(change), true) => return operations::write(&node.raft, change, variant).await,
            (None, true) => operations::confirm_leadership(&node.raft, variant).await?,
            (None, false) if setting("follower_reads") => operations::catch_up(node, leader, variant).await?,
            _ => return Err(Error::not_applied("not the leader")),
        }
        Ok(Reply::Value(node.store.read(operation.key)))
    }
}

fn main() -> ExitCode {
    Simulation::<Cluster, Registers>::main()
}
