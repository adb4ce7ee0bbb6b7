//! A cluster of local node processes, for experiments that kill and measure them.
//!
//! ```text
//!   folder/n1.yaml, data-n1, ...   one process each, on its own loopback port; stopped when the experiment ends
//! ```

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use stormglass_node::launcher::{self, NodeProcess};
use stormglass_node::world::NodeId;
use stormglass_server::members::status_of;

use crate::cluster::arguments::Init;
use crate::cluster::found_cluster;
use crate::connection::{self, connect};
use crate::error::Failed;

/// The experiment fails if any step takes longer than this.
pub(super) const PATIENCE: Duration = Duration::from_secs(60);

/// Timeout of one request.
pub(super) const ANSWER: Duration = Duration::from_secs(3);

/// The nodes, as processes.
pub(super) struct Nodes {
    pub(super) addresses: BTreeMap<NodeId, String>,
    processes: BTreeMap<NodeId, NodeProcess>,
    /// Extra arguments for `serve`.
    options: &'static [&'static str],
}

impl Nodes {
    pub(super) fn start(count: u16, folder: &Path) -> Result<Self, Failed> {
        Self::start_with(&[], count, folder)
    }

    pub(super) fn start_with(options: &'static [&'static str], count: u16, folder: &Path) -> Result<Self, Failed> {
        let failed = |error: std::io::Error| Failed::environment(format!("{}: {error}", folder.display()));
        let mut nodes = Self { addresses: BTreeMap::new(), processes: BTreeMap::new(), options };
        for (number, address) in (1..).zip(launcher::free_addresses(count.into()).map_err(failed)?) {
            let node = NodeId(number);
            let address = address.to_string();
            let text = format!("node: {node}\ndata: data-{node}\nlisten: {address}\n");
            std::fs::write(folder.join(format!("{node}.yaml")), text).map_err(failed)?;
            nodes.addresses.insert(node, address);
        }
        for number in 1..=count {
            nodes.begin(NodeId(number), folder)?;
        }
        Ok(nodes)
    }

    /// Waits until all nodes respond, and initializes a cluster of the first `founders`.
    pub(super) async fn found(&self, founders: u16, replication: Option<usize>, partitions: u32) -> Result<(), Failed> {
        for address in self.addresses.values() {
            wait_for("a node that answers", async || connect(address).await.ok()).await?;
        }
        let members = self.addresses.iter().take(founders.into()).map(|(node, address)| (*node, address.clone()));
        let init = Init { members: members.collect(), zones: Vec::new(), replication, partitions, timeout: PATIENCE };
        found_cluster(&init).await.map(drop)
    }

    pub(super) fn begin(&mut self, node: NodeId, folder: &Path) -> Result<(), Failed> {
        let failed = |error: std::io::Error| Failed::environment(format!("cannot start {node}: {error}"));
        let program = std::env::current_exe().map_err(failed)?;
        let mut command = launcher::serve(&program, &folder.join(format!("{node}.yaml")));
        self.processes.insert(node, NodeProcess::spawn(command.args(self.options)).map_err(failed)?);
        Ok(())
    }

    /// A node's process id.
    pub(super) fn process(&self, node: NodeId) -> u32 {
        self.processes.get(&node).map_or(0, NodeProcess::id)
    }

    /// Adds lines to its configuration, for the next start.
    pub(super) fn configure(&self, node: NodeId, folder: &Path, lines: &str) -> Result<(), Failed> {
        let path = folder.join(format!("{node}.yaml"));
        let failed = |error: std::io::Error| Failed::environment(format!("{}: {error}", path.display()));
        let text = std::fs::read_to_string(&path).map_err(failed)?;
        std::fs::write(&path, text + lines).map_err(failed)
    }

    /// Shuts a node down gracefully.
    pub(super) fn stop(&mut self, node: NodeId) -> Result<(), Failed> {
        let Some(process) = self.processes.remove(&node) else { return Ok(()) };
        let failed = |error: std::io::Error| Failed::environment(format!("cannot stop {node}: {error}"));
        process.stop().map_err(failed)
    }

    pub(super) fn kill(&mut self, node: NodeId) {
        self.processes.remove(&node);
    }
}

pub(super) async fn wait_for<T>(what: &str, look: impl AsyncFnMut() -> Option<T>) -> Result<T, Failed> {
    let found = connection::wait_for(PATIENCE, look).await;
    found.ok_or_else(|| Failed::check(format!("timed out after {PATIENCE:?} waiting for {what}")))
}

/// The node that claims leadership in the latest term, and that term.
pub(super) async fn leader(addresses: &BTreeMap<NodeId, String>) -> Option<(NodeId, u64)> {
    let mut leaders = BTreeMap::new();
    for address in addresses.values() {
        if let Ok(client) = connect(address).await
            && let Ok(status) = status_of(&client, ANSWER).await
            && status.role == "leader"
        {
            leaders.insert(status.term, status.node);
        }
    }
    leaders.pop_last().map(|(term, node)| (node, term))
}
