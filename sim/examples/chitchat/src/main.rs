//! chitchat, unmodified: two to five nodes gossip their keys and detect each other's failures.
//!
//! Nodes set and delete keys, with and without a TTL. Reads check each view against `history`. In the end, all nodes must see the same
//! live nodes and the same keys.

mod history;
mod observers;
mod transport;

use std::net::SocketAddr;
use std::ops::RangeInclusive;
use std::process::ExitCode;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use chitchat::{ChitchatConfig, ChitchatHandle, ChitchatId, FailureDetectorConfig, NodeState, spawn_chitchat};
use stormglass_harness::{
    Error, Executor, Host, Model, NodeId, Operation, Reply, Request, Rng, Setting, Simulation, System, Value, Workload,
    always, invariant, json, probe, setting, sometimes,
};
use stormglass_tokio::net::address_of;

use crate::history::{History, is_permanent};

const READY: &str = "ready";

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("a panic ends the run")
}

fn address(node: NodeId) -> SocketAddr {
    SocketAddr::new(address_of(node), 7_000)
}

fn millis(name: &str) -> Duration {
    Duration::from_millis(setting(name))
}

#[derive(Default)]
struct Cluster {
    generations: AtomicU64,
    transport: transport::Udp,
    history: Arc<Mutex<History>>,
    /// The views of the node that last took a snapshot, from which others catch up.
    snapshot: Mutex<Vec<NodeState>>,
}

struct Node {
    host: Host,
    handle: ChitchatHandle,
    history: Arc<Mutex<History>>,
}

fn config(host: &Host, generation: u64) -> ChitchatConfig {
    let seeds = if setting("all_are_seeds") { host.nodes() } else { &host.nodes()[..1] };
    let is_ready: Box<dyn Fn(&NodeState) -> bool + Send> = Box::new(|state| state.contains_key(READY));
    ChitchatConfig {
        chitchat_id: ChitchatId::new(host.id().to_string(), generation, address(host.id())),
        cluster_id: "cluster".to_string(),
        gossip_interval: millis("gossip_interval_ms"),
        listen_addr: address(host.id()),
        seed_nodes: seeds.iter().map(|node| address(*node).to_string()).collect(),
        failure_detector_config: FailureDetectorConfig {
            phi_threshold: setting("phi_threshold"),
            sampling_window_size: setting("sampling_window_size"),
            max_interval: millis("max_interval_ms"),
            initial_interval: millis("initial_interval_ms"),
            dead_node_grace_period: millis("dead_node_grace_period_ms"),
        },
        marked_for_deletion_grace_period: millis("deletion_grace_period_ms"),
        catchup_callback: Some(Box::new(|| probe("a node's state is reset"))),
        extra_liveness_predicate: setting::<bool>("liveness_predicate").then_some(is_ready),
        #[cfg(envelopes)]
        protocol_version: match (setting::<String>("protocol").as_str(), host.id().0 % 2) {
            ("v0", _) | ("mixed", 0) => chitchat::ProtocolVersion::V0,
            _ => chitchat::ProtocolVersion::V1,
        },
    }
}

impl System for Cluster {
    type Node = Node;
    const NODES: RangeInclusive<u16> = 2..=5;
    const EXECUTOR: Executor = stormglass_tokio::EXECUTOR;
    const SETTINGS: &[Setting] = &[
        Setting::new("gossip_interval_ms", &["500", "200", "50"]),
        Setting::new("deletion_grace_period_ms", &["3600000", "5000", "1000", "300"]),
        Setting::new("dead_node_grace_period_ms", &["86400000", "20000", "4000"]),
        Setting::new("phi_threshold", &["8", "4"]),
        Setting::new("sampling_window_size", &["1000", "10"]),
        Setting::new("max_interval_ms", &["3000", "1500"]),
        Setting::new("initial_interval_ms", &["1000", "500"]),
        Setting::new("all_are_seeds", &["true", "false"]),
        Setting::new("liveness_predicate", &["false", "true"]),
        Setting::new("protocol", &["v0", "v1", "mixed"]),
        Setting::new("value_bytes_max", &["100", "4000", "30000"]),
    ];
    const ACTIONS: &[&str] = &["gossip", "snapshot", "catch_up", "listen", "inspect", "foreign_node"];
    const SOMETIMES: &[&str] = &["a node's state is reset", "a node is dead", "a dead node is scheduled for deletion"];

    async fn start(&self, host: Host) -> Result<Node, Error> {
        let config = config(&host, self.generations.fetch_add(1, Ordering::Relaxed));
        let handle = spawn_chitchat(config, vec![(READY.to_string(), "yes".to_string())], &self.transport).await?;
        let chitchat = handle.chitchat();
        let mut chitchat = chitchat.lock().await;
        locked(&self.history).record(chitchat.self_node_state(), READY);
        chitchat
            .subscribe_event("k", |event| {
                always("a listener gets its keys, without the prefix", event.key.parse::<u64>().is_ok())
            })
            .forever();
        let (ended, own) = (handle.termination_watcher(), host.clone());
        tokio::spawn(async move { ended.await.map_err(|error| own.fail(format!("the server has ended: {error}"))) });
        Ok(Node { host, handle, history: self.history.clone() })
    }

    async fn act(&self, node @ Node { host, handle, .. }: &Node, action: &str) -> Result<(), Error> {
        match action {
            "listen" => return observers::listen(node).await,
            "inspect" => return observers::inspect(node).await,
            "foreign_node" => return observers::run_foreign_node(node, &self.transport).await,
            _ => {}
        }
        let chitchat = handle.chitchat();
        let mut chitchat = chitchat.lock().await;
        match action {
            "gossip" => host.nodes().iter().try_for_each(|node| handle.gossip(address(*node)))?,
            "snapshot" => *locked(&self.snapshot) = chitchat.state_snapshot().node_states,
            _ => {
                for view in locked(&self.snapshot).iter().filter(|view| view.chitchat_id() != handle.chitchat_id()) {
                    let values =
                        view.key_values_including_deleted().map(|(key, value)| (key.to_string(), value.clone()));
                    chitchat.reset_node_state_if_update(
                        view.chitchat_id(),
                        values,
                        view.max_version(),
                        view.last_gc_version(),
                    );
                }
            }
        }
        Ok(())
    }

    async fn stop(&self, node: &Node) {
        always("a running server can be shut down", node.handle.initiate_shutdown().is_ok());
        drop(node.handle.termination_watcher().await);
    }
}

/// A number, and padding that does not compress much.
fn padded(number: u64, bytes: usize) -> String {
    let mut rng = Rng::from_seed(number);
    let padding: String =
        (0..bytes.min(setting("value_bytes_max")) / 16).map(|_| format!("{:016x}", rng.next_u64())).collect();
    format!("{number} {padding}")
}

impl Workload<Self> for Cluster {
    const MODEL: Model = Model::Register;
    const LINEARIZABLE: bool = false;

    async fn invoke(&self, node: &Node, operation: Operation) -> Result<Reply, Error> {
        let (chitchat, key) = (node.handle.chitchat(), format!("k{}", operation.key));
        let mut chitchat = chitchat.lock().await;
        let mut history = locked(&node.history);
        if let Request::Write(number) = operation.request {
            let own = chitchat.self_node_state();
            match number % 8 {
                0 | 1 => own.delete(&key),
                2 => own.set_with_ttl(&key, padded(number, operation.value_bytes)),
                3 if own.contains_key(&key) => own.delete_after_ttl(&key),
                _ => own.set(&key, padded(number, operation.value_bytes)),
            }
            history.record(own, &key);
            return Ok(Reply::Done);
        }
        for view in chitchat.node_states().values() {
            invariant("a view is a prefix of its owner's changes", || history.check(view));
            always("no node of another cluster is known", &*view.chitchat_id().node_id != observers::FOREIGN);
            always("a prefix selects its keys", view.iter_prefix("").count() == view.num_key_values());
        }
        always(
            "no node is both live and dead",
            chitchat.dead_nodes().all(|dead| chitchat.live_nodes().all(|live| live != dead)),
        );
        let has_only_ready = chitchat.live_nodes_watcher().borrow().values().all(|view| view.contains_key(READY));
        always(
            "watchers see only nodes that pass the predicate",
            has_only_ready || !setting::<bool>("liveness_predicate"),
        );
        sometimes("a node is dead", chitchat.dead_nodes().next().is_some());
        sometimes("a dead node is scheduled for deletion", chitchat.scheduled_for_deletion_nodes().next().is_some());
        Ok(Reply::Value(chitchat.self_node_state().get(&key).and_then(|value| value.split(' ').next()?.parse().ok())))
    }

    /// The version of each key of each live node. Keys with a TTL expire at different times, and are left out.
    async fn state(&self, node: &Node) -> Result<Value, Error> {
        let chitchat = node.handle.chitchat();
        let chitchat = chitchat.lock().await;
        let mut state = json!({});
        for live in chitchat.live_nodes() {
            let view = chitchat.node_state(live).ok_or("a live node has no state")?;
            let keys = view.key_values_including_deleted().filter(|(_, value)| is_permanent(value));
            state[format!("{}.{}", live.node_id, live.generation_id)] =
                keys.map(|(key, value)| (key, value.version)).collect();
        }
        let (live, running) = (chitchat.live_nodes().count(), node.host.nodes().len());
        if live == running { Ok(state) } else { Err(format!("it sees {live} live nodes of {running}").into()) }
    }
}

fn main() -> ExitCode {
    Simulation::<Cluster>::main()
}
