//! Connections for long transfers: one node at a time, another when it fails, and a backoff between attempts.
//!
//! ```text
//!   attempt ─▶ some progress ─▶ short pause, the same node        no progress ─▶ longer pause, the next node ─▶ --retry-for: give up
//! ```

use std::sync::Arc;
use std::time::{Duration, Instant};

use clap::Args;
use stormglass_client::Client;
use stormglass_node::config::parse_duration;
use stormglass_node::outcome::Error;
use stormglass_node::world::NodeId;
use stormglass_server::members::Roster;

use super::keyspace::{Keyspace, KeyspaceArguments};
use crate::connection::connect;
use crate::error::Failed;

const PAUSE_LEAST: Duration = Duration::from_millis(10);
const PAUSE_MOST: Duration = Duration::from_secs(1);

/// A member that takes longer to answer is passed over.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Debug, Clone, Args)]
pub(super) struct NodeArguments {
    /// Connect only to --node, and not to the other members.
    #[arg(long)]
    single_node: bool,
    /// Give up when retries have made no progress for this long.
    #[arg(long, value_name = "TIME", default_value = "30s", value_parser = parse_duration)]
    retry_for: Duration,
}

/// The nodes that a transfer may use.
pub(super) struct Nodes {
    pub(super) target: KeyspaceArguments,
    retry_for: Duration,
    /// `None` if only the node given on the command line is used.
    roster: Option<Roster>,
}

impl Nodes {
    pub(super) async fn find(
        target: &KeyspaceArguments,
        arguments: &NodeArguments,
        keyspace: &Keyspace,
    ) -> Result<Arc<Self>, Failed> {
        let roster = match arguments.single_node || keyspace.is_local {
            true => None,
            false => Roster::read(&connect(&target.asked.address).await?, target.asked.timeout).await.ok(),
        };
        Ok(Arc::new(Self { target: target.clone(), retry_for: arguments.retry_for, roster }))
    }

    /// Connects to the first member from this position on that answers, or else to the node given on the command line.
    async fn connect(&self, position: &mut usize) -> Result<Client, Failed> {
        if let Some(roster) = &self.roster {
            let members: Vec<NodeId> = roster.nodes().collect();
            for _ in &members {
                let connecting = roster.connect(members[*position % members.len()], CONNECT_TIMEOUT);
                if let Ok(Ok(client)) = tokio::time::timeout(CONNECT_TIMEOUT, connecting).await {
                    return Ok(client);
                }
                *position += 1;
            }
        }
        connect(&self.target.asked.address).await
    }
}

/// A client that moves to another node when its own fails.
pub(super) struct Connection {
    pub(super) client: Client,
    pub(super) nodes: Arc<Nodes>,
    position: usize,
}

/// The retries of one piece of work.
pub(super) struct Backoff {
    last_progress: Instant,
    pause: Duration,
}

impl Backoff {
    pub(super) fn new() -> Self {
        Self { last_progress: Instant::now(), pause: PAUSE_LEAST }
    }
}

impl Connection {
    /// Connections with consecutive positions go to different nodes.
    pub(super) async fn open(nodes: Arc<Nodes>, mut position: usize) -> Result<Self, Failed> {
        let client = nodes
            .connect(&mut position)
            .await?
            .keyspace(&nodes.target.keyspace)
            .with_timeout(nodes.target.asked.timeout);
        Ok(Self { client, nodes, position })
    }

    /// Prepares the next attempt after a failure, or returns the failure if no attempt should follow.
    pub(super) async fn recover(
        &mut self,
        backoff: &mut Backoff,
        failure: Error,
        made_progress: bool,
    ) -> Result<(), Error> {
        if made_progress {
            *backoff = Backoff::new();
        }
        if failure.code.is_caller_error() || (!made_progress && backoff.last_progress.elapsed() >= self.nodes.retry_for)
        {
            return Err(failure);
        }
        tokio::time::sleep(backoff.pause).await;
        backoff.pause = PAUSE_MOST.min(backoff.pause * 2);
        if !made_progress && let Ok(next) = Self::open(self.nodes.clone(), self.position + 1).await {
            *self = next;
        }
        Ok(())
    }
}
