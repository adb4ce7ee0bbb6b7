//! Tombstone GC frees the space of expired values, and their index entries, although nothing reads them.

use std::path::Path;
use std::time::Duration;

use cluster::client::Expiry;
use cluster::config::NodeConfig;
use cluster::documents::IndexDefinition;
use cluster::metadata::{Command, Conflict, Keyspace, Kind, Request};
use cluster::node::Node;
use cluster::world::NodeId;
use engine::world::{Clock, TaskHandle, World};
use sim::world::{NodeSettings, NodeWorld, Simulator, run_sealed};

const TIMEOUT: Duration = Duration::from_secs(5);

/// Returns which of an expired, a living and a permanent document are still on the disk.
async fn stored_after_a_minute(node: &Node, clock: &impl Clock, conflict: Conflict) -> Vec<&'static str> {
    let name = format!("{conflict:?}");
    let (mut client, keyspace) =
        (node.requester().in_keyspace(&name), Keyspace { replication: 1, conflict, ..Keyspace::default() });
    let on = IndexDefinition::new(&["a"], false, false).expect("the path is valid");
    for command in [
        Command::CreateKeyspaceOfKind { name: name.clone(), keyspace, kind: Kind::Document },
        Command::CreateIndex { keyspace: name.clone(), name: "a".to_string(), on },
    ] {
        client.administer(Request::Change(command), TIMEOUT).await.expect("the node is healthy");
    }
    let ttls = [("expired", Some(1)), ("living", Some(600)), ("permanent", None)];
    for (key, seconds) in ttls {
        client.set_expiry(seconds.map(|seconds| Expiry::After(Duration::from_secs(seconds))));
        client.put(key.into(), r#"{"a":1}"#.into(), None, TIMEOUT).await.result.expect("the node is healthy");
    }
    clock.sleep_until(clock.now() + Duration::from_secs(60)).await;
    assert_eq!(node.check_indexes(&name).await, Ok(Some((2, Vec::new()))));
    let mut stored = Vec::new();
    for (key, _) in ttls {
        stored.extend(node.local_row(&name, key.as_bytes()).await.expect("the disk is healthy").map(|_| key));
    }
    stored
}

#[test]
fn only_expired_values_are_purged() {
    let main = async |world: NodeWorld| {
        let text = "node: n1\ndata: /data\nreplication: 1\npartitions: 2\nnodes: { n1: \"n1:7101\" }\n";
        let (config, clock) = (NodeConfig::parse(Path::new("/n1.yaml"), text).expect("valid"), world.clock().clone());
        let node = Node::start_as_configured(world, config, None).await.expect("the disk is empty");
        node.keep_deletions_for(Duration::from_secs(8));
        let work = async {
            clock.sleep_until(clock.now() + TIMEOUT).await;
            let lww = stored_after_a_minute(&node, &clock, Conflict::Lww).await;
            [lww, stored_after_a_minute(&node, &clock, Conflict::Linearizable).await]
        };
        tokio::select! {
            biased;
            stored = work => stored,
            () = node.serve() => unreachable!("the node serves until it is dropped"),
        }
    };
    let run = run_sealed(1, async move |simulator: Simulator| {
        simulator.node(NodeId(1), NodeSettings::default()).start(main).join().await.expect("the node is never killed")
    });
    assert_eq!(run.value, [["living", "permanent"]; 2]);
}
