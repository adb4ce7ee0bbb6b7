//! One endpoint for each node of a simulated cluster. A request runs in its node's process, and so ends with a crash.
//! The connection between an application and the node is not simulated.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::Bytes;
use engine::world::{TaskHandle, Tasks, World};
use parking_lot::Mutex;
use stormglass_dynamodb::store::NodeStore;
use stormglass_dynamodb::{Endpoint, Error, Response};
use stormglass_node::access::Credential;
use stormglass_node::node::Node;
use stormglass_node::world::NodeId;
use stormglass_runner::run::application::Stage;

/// How long a client waits for a response.
const PATIENCE_MICROS: u64 = 7_000_000;

#[derive(Clone)]
pub(crate) struct Endpoints {
    pub(crate) stage: Stage,
    by_node: Arc<Mutex<BTreeMap<NodeId, Arc<Endpoint>>>>,
}

impl Endpoints {
    pub(crate) fn new(stage: Stage) -> Self {
        Self { stage, by_node: Arc::default() }
    }

    /// Runs `work` on one of the nodes that serve. `None` if there is none, if it dies, or if it takes too long.
    async fn on_node<T, F>(&self, choice: u64, work: impl FnOnce(Arc<Endpoint>, Node) -> F) -> Option<T>
    where
        T: Send + 'static,
        F: Future<Output = T> + Send + 'static,
    {
        let task = {
            let serving = self.stage.serving();
            let (id, node) = serving.get(choice.checked_rem(serving.len() as u64)? as usize)?;
            let endpoint = self.by_node.lock().entry(*id).or_default().clone();
            node.world().tasks().spawn("dynamodb request", work(endpoint, Node::clone(node)))
        };
        tokio::select! {
            biased;
            ended = task.join() => ended.ok(),
            () = self.stage.simulator.sleep_micros(PATIENCE_MICROS) => None,
        }
    }

    /// Runs `work` with the endpoint and the store of a node.
    pub(crate) async fn with_store<T, F>(
        &self,
        choice: u64,
        work: impl FnOnce(Arc<Endpoint>, NodeStore) -> F + Send + 'static,
    ) -> Option<Result<T, Error>>
    where
        T: Send + 'static,
        F: Future<Output = T> + Send + 'static,
    {
        let replication = Some(self.stage.replication);
        let run = move |endpoint, node| async move {
            let mut store = NodeStore::new(&node, Credential::Node.into())?;
            store.replication = replication;
            Ok(work(endpoint, store).await)
        };
        self.on_node(choice, run).await
    }

    pub(crate) async fn send(&self, choice: u64, (target, body): (String, Bytes)) -> Option<Response> {
        let serve = |endpoint: Arc<Endpoint>, store| async move { endpoint.serve_from(&store, &target, &body).await };
        Some(self.with_store(choice, serve).await?.unwrap_or_else(|error| Endpoint::default().refuse(error)))
    }

    /// Deletes the expired items.
    pub(crate) async fn sweep(&self, choice: u64) {
        self.on_node(choice, |endpoint, node| async move { endpoint.sweep(&node).await }).await;
    }
}
