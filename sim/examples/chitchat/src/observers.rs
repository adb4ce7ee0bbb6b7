//! Actions that watch a node from outside: a listener, the accessors, and a node of another cluster.
//!
//! None of them changes a key.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use chitchat::transport::Transport;
use chitchat::{ChitchatId, spawn_chitchat};
use stormglass_harness::{Error, always};
use tokio::time::sleep;
use tokio_stream::StreamExt as _;

use crate::{Node, address, config, locked};

pub const FOREIGN: &str = "foreign";

/// A listener must hear of every value that arrives while it is subscribed, and of none afterwards.
pub async fn listen(Node { handle, .. }: &Node) -> Result<(), Error> {
    let (chitchat, heard) = (handle.chitchat(), Arc::new(Mutex::new(BTreeMap::new())));
    let (before, listener) = {
        let (chitchat, heard) = (chitchat.lock().await, heard.clone());
        let listener = chitchat.subscribe_event("", move |event| {
            locked(&heard).insert((event.node.clone(), event.key.to_string()), event.value.to_string());
        });
        (chitchat.node_states().clone(), listener)
    };
    sleep(Duration::from_secs(2)).await;
    for (owner, view) in chitchat.lock().await.node_states() {
        // A node's own `delete_after_ttl` changes a key's version, and not its value.
        for (key, value) in
            view.key_values().filter(|(key, value)| before.get(owner).and_then(|it| it.get(key)) != Some(value))
        {
            let last = locked(&heard).get(&(owner.clone(), key.to_string())).cloned();
            always("a listener hears the last value", last.as_deref() == Some(value));
        }
    }
    drop(listener);
    locked(&heard).clear();
    sleep(Duration::from_secs(1)).await;
    always("a dropped listener hears nothing", locked(&heard).is_empty());
    Ok(())
}

pub async fn inspect(Node { host, handle, .. }: &Node) -> Result<(), Error> {
    let (own, seeds) = (handle.chitchat_id(), config(host, 0).seed_nodes);
    let mut stream = handle
        .with_chitchat(|chitchat| {
            always("a node knows itself", chitchat.self_chitchat_id() == own && chitchat.cluster_id() == "cluster");
            always("a node is live in its own view", chitchat.live_nodes().any(|live| live == own));
            let known = chitchat.seed_nodes();
            always("a node knows its seeds", known.iter().all(|seed| seeds.contains(&seed.to_string())));
            #[cfg(envelopes)]
            always("a node does not time itself out", chitchat.failure_detection_timeout(own).is_none());
            for view in chitchat.node_states().values() {
                let present = view.key_values_including_deleted().filter(|(_, value)| !value.is_deleted());
                always("the accessors agree", view.key_values().eq(present.map(|(key, value)| (key, &*value.value))));
            }
            chitchat.live_nodes_watch_stream()
        })
        .await;
    let watched = stream.next().await.ok_or("the stream has ended")?;
    always("a watcher gets each view under its owner", watched.iter().all(|(id, view)| view.chitchat_id() == id));
    Ok(())
}

/// Runs a node of another cluster, whose seeds are the nodes of this one. Neither side may learn of the other.
pub async fn run_foreign_node(Node { host, .. }: &Node, transport: &dyn Transport) -> Result<(), Error> {
    let mut config = config(host, 0);
    config.listen_addr = SocketAddr::new(address(host.id()).ip(), 7_001);
    config.chitchat_id = ChitchatId::new(FOREIGN.to_string(), 0, config.listen_addr);
    config.cluster_id = FOREIGN.to_string();
    let foreign = spawn_chitchat(config, Vec::new(), transport).await?;
    sleep(Duration::from_secs(2)).await;
    always("a node of another cluster stays alone", foreign.with_chitchat(|it| it.node_states().len()).await == 1);
    if host.id().0.is_multiple_of(2) {
        foreign.abort();
        return Ok(());
    }
    always("a server shuts down without an error", foreign.shutdown().await.is_ok());
    Ok(())
}
