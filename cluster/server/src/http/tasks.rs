//! The servers of a real node, as tasks. Each ends once its receiver has changed and its requests have finished.
//! Generic code is compiled in the crate that chooses its types. That happens here, because this package is optimised and the commands are not.

use std::collections::BTreeMap;
use std::sync::Arc;

use stormglass_node::node::Node;
use stormglass_node::world::NodeId;
use tokio::sync::watch;
use tokio::task::JoinHandle;

use super::dynamodb::serve_local;
use super::{Listener, serve, serve_dynamodb};
use crate::local::Databases;
use crate::security::AccessKeys;

/// Spawns [`serve`].
pub fn spawn_api(
    listener: Listener,
    node: Node,
    fixed: BTreeMap<NodeId, String>,
    stop: watch::Receiver<()>,
) -> JoinHandle<()> {
    tokio::spawn(async move { serve(listener, &node, fixed, changed(stop)).await })
}

/// Spawns [`serve_dynamodb`].
pub fn spawn_dynamodb(
    listener: Listener,
    node: Node,
    keys: Option<AccessKeys>,
    stop: watch::Receiver<()>,
) -> JoinHandle<()> {
    tokio::spawn(serve_dynamodb(listener, node, keys, changed(stop)))
}

/// Serves DynamoDB's protocol from the databases of the local mode.
pub fn spawn_local(listener: Listener, databases: Arc<Databases>, stop: watch::Receiver<()>) -> JoinHandle<()> {
    tokio::spawn(serve_local(listener, databases, changed(stop)))
}

async fn changed(mut stop: watch::Receiver<()>) {
    // A dropped sender stops the server too.
    let _ = stop.changed().await;
}
