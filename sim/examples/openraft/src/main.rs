//! A key-value store on openraft 0.9, unmodified: three to seven nodes, whose leader keeps changing the set of voters.
//!
//! `runtime`, `network` and `store` implement openraft's traits.

mod network;
mod runtime;
mod store;

use std::io::Cursor;
use std::ops::RangeInclusive;
use std::process::ExitCode;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use openraft::{Config, EmptyNode, LogId, Raft, SnapshotPolicy};
use raft_parts::{Change, Invariants, Requests, draw_voters, locked, members};
use stormglass_harness::{
    Bytes, Error, Host, Model, NodeId, Operation, Reply, Setting, Simulation, System, Workload, setting,
};
use tokio::runtime::{Builder, RngSeed};

use crate::network::Network;
use crate::store::Store;

openraft::declare_raft_types!(pub Types: D = Change, R = bool, Node = EmptyNode, AsyncRuntime = runtime::Simulated);

#[derive(Default)]
struct Cluster {
    invariants: Arc<Mutex<Invariants<LogId<u64>>>>,
}

impl System for Cluster {
    type Node = (Raft<Types>, Store);
    const NODES: RangeInclusive<u16> = 3..=7;
    const SETTINGS: &[Setting] = &[
        Setting::new("heartbeat_ms", &["100", "50"]),
        Setting::new("snapshot_every", &["200", "10"]),
        Setting::new("logs_kept", &["50", "0"]),
        Setting::new("purge_batch_size", &["1", "16"]),
        Setting::new("payload_entries", &["300", "4"]),
        Setting::new("snapshot_chunk_bytes", &["3145728", "256"]),
        Setting::new("lag_threshold", &["5000", "200"]),
    ];
    const ACTIONS: &[&str] = &["elect", "heartbeat", "snapshot", "purge_log"];

    async fn start(&self, host: Host) -> Result<Self::Node, Error> {
        let config = Config {
            heartbeat_interval: setting("heartbeat_ms"),
            election_timeout_min: 300,
            election_timeout_max: 600,
            snapshot_policy: SnapshotPolicy::LogsSinceLast(setting("snapshot_every")),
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
        host.spawn(network::serve(host.clone(), requests, raft.clone()));
        host.spawn(administer(host.clone(), raft.clone()));
        Ok((raft, store))
    }

    async fn act(&self, (raft, _): &Self::Node, action: &str) -> Result<(), Error> {
        Ok(match action {
            "elect" => raft.trigger().elect().await,
            "heartbeat" => raft.trigger().heartbeat().await,
            "snapshot" => raft.trigger().snapshot().await,
            _ => raft.trigger().purge_log(u64::MAX - 1).await,
        }?)
    }

    async fn stop(&self, (raft, _): &Self::Node) {
        drop(raft.shutdown().await);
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

/// Forms the cluster, and then changes its voters now and then. The others stay as learners.
async fn administer(host: Host, raft: Raft<Types>) {
    let mut rng = host.rng("voters");
    if host.id() == NodeId(1) {
        // It fails after a restart, when the cluster exists.
        let _ = raft.initialize(members(&host)).await;
    }
    loop {
        host.sleep(Duration::from_millis(rng.within(100..3_000))).await;
        // Only a leader succeeds.
        let _ = raft.change_membership(draw_voters(&host, &mut rng), true).await;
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

    async fn invoke(&self, (raft, store): &(Raft<Types>, Store), operation: Operation) -> Result<Reply, Error> {
        let metrics = raft.metrics().borrow().clone();
        *locked(&self.leader) = metrics.current_leader.map(|leader| NodeId(leader as u16));
        if metrics.current_leader != Some(metrics.id) {
            return Err(Error::not_applied("not the leader"));
        }
        let Some(change) = Change::of(&operation) else {
            raft.ensure_linearizable().await?;
            return Ok(Reply::Value(store.read(operation.key)));
        };
        Change::reply(raft.client_write(change).await?.data)
    }
}

fn main() -> ExitCode {
    Simulation::<Cluster, Registers>::main()
}
