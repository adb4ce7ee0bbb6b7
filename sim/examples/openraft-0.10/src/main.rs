//! A key-value store on openraft 0.10, unmodified and on tokio: three to seven nodes, whose leader keeps changing the set of voters.
//!
//! `network` and `store` implement openraft's traits. Reads use a quorum or the lease, and writes are single or in a batch.

mod network;
mod store;
mod types;

use std::ops::RangeInclusive;
use std::process::ExitCode;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::StreamExt as _;
use openraft10::raft::WriteOption;
use openraft10::{
    ChangeMembers, Config, LinearizerOption, Membership, Raft, ReadPolicy, SnapshotPolicy, StepDownPolicy,
};
use raft_parts::{Change, Invariants, Requests, draw_voters, locked, members};
use stormglass_harness::{
    Bytes, Error, Executor, Host, Model, NodeId, Operation, Reply, Setting, Simulation, System, Workload, setting,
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
}

fn config() -> Config {
    Config {
        heartbeat_interval: setting("heartbeat_ms"),
        heartbeat_min_interval: Some(setting("heartbeat_min_ms")),
        election_timeout_min: 300,
        election_timeout_max: 600,
        snapshot_policy: SnapshotPolicy::LogsSinceLast(setting("snapshot_every")),
        max_in_snapshot_log_to_keep: setting("logs_kept"),
        purge_batch_size: setting("purge_batch_size"),
        max_payload_entries: setting("payload_entries"),
        max_append_entries: Some(setting("append_entries")),
        api_batch_linger_ms: Some(setting("linger_ms")),
        api_channel_size: Some(setting("channel_size")),
        notification_channel_size: Some(setting("channel_size")),
        state_machine_channel_size: Some(setting("channel_size")),
        enable_unbounded_state_machine_buffer: Some(setting("unbounded_buffer")),
        broadcast_submitted_on_append: Some(setting("broadcast_on_append")),
        enable_local_lease_read: Some(setting("lease_reads")),
        enable_relaxed_read: Some(setting("relaxed_reads")),
        enable_pre_vote: Some(setting("pre_vote")),
        enable_leader_restore: Some(setting("leader_restore")),
        quorum_loss_probe_interval: setting::<bool>("check_quorum").then_some(1_500),
        removed_leader_step_down: StepDownPolicy::After(setting("step_down_ms")),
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
        Setting::new("snapshot_every", &["200", "10"]),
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
    ];
    const ACTIONS: &[&str] = &["elect", "heartbeat", "snapshot", "purge_log", "transfer_leader", "write_blank"];

    async fn start(&self, host: Host) -> Result<Node, Error> {
        let store = Store::open(host.clone(), self.invariants.clone()).await?;
        let requests = Requests::new(host.clone());
        let config = Arc::new(config().validate()?);
        let raft =
            Raft::new(host.id().0.into(), config, Network(requests.clone()), store.clone(), store.clone()).await?;
        tokio::spawn(network::serve(requests, raft.clone()));
        tokio::spawn(administer(host.clone(), raft.clone()));
        Ok(Node { host, raft, store })
    }

    async fn act(&self, Node { host, raft, .. }: &Node, action: &str) -> Result<(), Error> {
        let trigger = raft.trigger();
        match action {
            "elect" => trigger.elect(setting("pre_vote")).await?,
            "heartbeat" => trigger.heartbeat().await?,
            "snapshot" => trigger.snapshot().await?,
            "purge_log" => trigger.purge_log(u64::MAX - 1).await?,
            "transfer_leader" => {
                trigger.transfer_leader(1 + host.now().as_nanos() / 1_000 % host.nodes().len() as u64).await?
            }
            _ => _ = raft.write_blank().await?,
        }
        Ok(())
    }

    async fn stop(&self, node: &Node) {
        drop(node.raft.shutdown().await);
    }

    fn name_message(frame: &Bytes) -> &'static str {
        network::KINDS[usize::from(frame[0])]
    }
}

/// Forms the cluster, and then changes its voters now and then. The others stay as learners.
async fn administer(host: Host, raft: Raft<Types, Store>) {
    let mut rng = host.rng("voters");
    if host.id() == NodeId(1) {
        // It fails after a restart, when the cluster exists.
        let _ = raft.initialize(Membership::new_with_defaults(vec![members(&host)], [])).await;
    }
    loop {
        tokio::time::sleep(Duration::from_millis(rng.within(100..3_000))).await;
        let voters = draw_voters(&host, &mut rng);
        let change = if rng.below(4) == 0 {
            ChangeMembers::AddVoterIds(voters)
        } else {
            ChangeMembers::ReplaceAllVoters(voters)
        };
        // Only a leader succeeds.
        let _ = raft.change_membership(change, true).await;
    }
}

/// Clients follow a redirection, and otherwise try any node after a failure.
#[derive(Default)]
struct Registers {
    leader: Mutex<Option<NodeId>>,
}

impl Workload<Cluster> for Registers {
    const MODEL: Model = Model::CasRegister;

    fn node_for(&self, _: &Operation) -> Option<NodeId> {
        locked(&self.leader).take()
    }

    async fn invoke(&self, Node { raft, store, .. }: &Node, operation: Operation) -> Result<Reply, Error> {
        let leader = raft.current_leader().await;
        *locked(&self.leader) = leader.map(|leader| NodeId(leader as u16));
        if leader != Some(*raft.node_id()) {
            return Err(Error::not_applied("not the leader"));
        }
        let is_even = operation.value_bytes.is_multiple_of(2);
        let Some(change) = Change::of(&operation) else {
            let policy = if is_even && setting("lease_reads") { ReadPolicy::LeaseRead } else { ReadPolicy::ReadIndex };
            let option = LinearizerOption::from(policy).with_relaxed(setting("relaxed_reads"));
            raft.get_local_read_linearizer(option).await?.await_ready(raft).await?;
            return Ok(Reply::Value(store.read(operation.key)));
        };
        if is_even {
            return Change::reply(raft.client_write(change).await?.data);
        }
        let mut results = raft.client_write_many([change], WriteOption::default()).await?;
        Change::reply(results.next().await.ok_or("the write has no result")???.response)
    }
}

fn main() -> ExitCode {
    Simulation::<Cluster, Registers>::main()
}
