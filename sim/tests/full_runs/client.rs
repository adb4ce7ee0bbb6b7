//! Clones of one client, while frames are lost and duplicated and the nodes are killed in turn.
//! Failover must apply no increment twice, and the shared session must return no older value than a clone has written.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use cluster::client::requester::Requester;
use cluster::config::NodeConfig;
use cluster::metadata::{Command, Conflict, Keyspace, Request};
use cluster::node::Node;
use stormglass_client::{Bytes, Client, Level};
use stormglass_runtime::{ClientWorld, LinkSettings, NodeSettings, NodeWorld, SimulatedNode, Simulator, run_sealed};
use stormglass_world::{ClientId, Clock, NodeId, TaskHandle, Tasks, World};

const SECOND_MICROS: u64 = 1_000_000;
const ROUNDS: u64 = 60;

fn start(machine: &SimulatedNode, number: u16) {
    let nodes = r#"{ n1: "n1:7101", n2: "n2:7101", n3: "n3:7101" }"#;
    let text = format!("node: n{number}\ndata: /data\npartitions: 4\nnodes: {nodes}\n");
    let config = NodeConfig::parse(Path::new("/node.yaml"), &text).expect("it is valid");
    machine.start(async move |world: NodeWorld| {
        let started = Node::start_at_version(world, config, BTreeMap::new(), cluster::metadata::CLUSTER_VERSION);
        started.await.expect("the disk is healthy").serve().await;
    });
}

fn number(value: Option<Bytes>) -> u64 {
    value.map_or(0, |value| String::from_utf8_lossy(&value).parse().expect("only numbers are written"))
}

/// The outcomes of the increments of one key.
#[derive(Debug, Default)]
struct Increments {
    applied: u64,
    unknown: u64,
}

async fn work(world: ClientWorld, client: Client, key: String) -> Increments {
    let mut increments = Increments::default();
    for round in 1..=ROUNDS {
        match client.keyspace("counters").increment(&key, 1).await {
            Ok(_) => increments.applied += 1,
            Err(error) => increments.unknown += u64::from(error.is_unknown()),
        }
        if client.put(&key, round.to_string()).level(Level::ONE).await.is_ok()
            && let Ok(mut entries) = client.keyspace("").get_batch([&key]).level(Level::ONE).await
            && let Ok(entry) = entries.remove(0)
        {
            // A batch has no key to be routed by, so any replica may answer it.
            assert_eq!(number(entry.value().cloned()), round, "{key}");
        }
        world.clock().sleep_until(world.clock().now() + Duration::from_millis(100)).await;
    }
    increments
}

async fn run(simulator: Simulator) {
    let machines = [1, 2, 3].map(|number| (simulator.node(NodeId(number), NodeSettings::default()), number));
    machines.iter().for_each(|(machine, number)| start(machine, *number));
    simulator.sleep_micros(5 * SECOND_MICROS).await;
    let keyspace = Keyspace { replication: 3, conflict: Conflict::Linearizable, ..Keyspace::default() };
    let create = Request::Change(Command::CreateKeyspace { name: "counters".into(), keyspace });
    let mut operator = Requester::new(simulator.client(ClientId(1), None), NodeId(1));
    operator.administer(create, Duration::from_secs(5)).await.expect("the nodes are healthy");

    let world = simulator.client(ClientId(2), None);
    let client = Client::builder().timeout(Duration::from_secs(2)).in_world(world.clone(), NodeId(1), &[]);
    simulator.sleep_micros(SECOND_MICROS).await;
    simulator.network().set_default_link(LinkSettings {
        loss_ppm: 5_000,
        duplicate_ppm: 20_000,
        ..LinkSettings::default()
    });
    let keys = ["a", "b", "c", "d", "e", "f"];
    let tasks = keys.map(|key| world.tasks().spawn("work", work(world.clone(), client.clone(), key.into())));
    for (machine, number) in &machines {
        simulator.sleep_micros(2 * SECOND_MICROS).await;
        machine.kill();
        simulator.sleep_micros(2 * SECOND_MICROS).await;
        start(machine, *number);
    }
    simulator.network().set_default_link(LinkSettings::default());
    for (key, task) in keys.into_iter().zip(tasks) {
        let Increments { applied, unknown } = task.join().await.expect("the client is never killed");
        let count = number(client.keyspace("counters").get(key).await.expect("the faults are over"));
        assert!(
            (applied..=applied + unknown).contains(&count),
            "{key} is {count}: {applied} applied, {unknown} unknown"
        );
        assert!(applied >= ROUNDS * 3 / 4, "{key}: only {applied} applied");
    }
}

#[test]
fn failover_applies_each_increment_once_and_clones_read_their_writes() {
    for seed in 1..=3 {
        run_sealed(seed, run);
    }
}
