//! Commands that decide how many copies of the data there are: `replication`, `accept-loss`, `remove` and `upgrade`.
//!
//! Each waits for the transfers that it depends on, and says on standard error what it gives up.

use std::collections::{BTreeMap, BTreeSet};
use std::process::ExitCode;
use std::time::Duration;

use serde::Serialize;
use serde_json::json;
use stormglass_node::metadata::{CLUSTER_VERSION, Command, Metadata};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::ring::PartitionId;
use stormglass_node::upgrade::needs_full_stop;
use stormglass_node::wire::SPEAK_VERSION;
use stormglass_node::world::NodeId;
use stormglass_server::members::{Roster, status_of};
use tokio::time::Instant;

use super::rebalance::filling;
use crate::arguments::Asked;
use crate::connection::{admin, commit, connect};
use crate::error::Failed;
use crate::output::{print, say};

const POLL: Duration = Duration::from_millis(100);

/// What `cluster status` shows beside the members.
#[derive(Debug, Serialize)]
pub(crate) struct Transitions {
    cluster_version: u32,
    pending_sources: BTreeMap<NodeId, BTreeSet<PartitionId>>,
    /// The factor and its target, by keyspace.
    replication: BTreeMap<String, (usize, usize)>,
}

impl Transitions {
    pub(crate) fn of(metadata: &Metadata) -> Self {
        let pending_sources = metadata.placement().map(|placement| placement.pending_sources()).unwrap_or_default();
        Self { cluster_version: metadata.version(), pending_sources, replication: metadata.replication_changes() }
    }

    pub(crate) fn print(&self) {
        for (node, partitions) in &self.pending_sources {
            print(&format!(
                "\n{node} has yet to hand over {} partitions: it may hold the only copy of a write",
                partitions.len()
            ));
        }
        for (name, (now, target)) in &self.replication {
            let name = if name.is_empty() { "the default keyspace" } else { name };
            print(&format!("\nreplication of {} is changing from {now} to {target}", name.escape_debug()));
        }
        if needs_full_stop(self.cluster_version) {
            print(&format!(
                "\ncluster version {}: nodes of this build serve no data until it is upgraded;",
                self.cluster_version
            ));
            print("see \"Upgrade by a full stop\" in the manual");
        } else if self.cluster_version < CLUSTER_VERSION {
            print(&format!("\ncluster version {}: see `stormglass cluster upgrade --help`", self.cluster_version));
        }
    }
}

/// Prints progress when it has changed, at most once a second.
pub(crate) struct Ticker {
    line: String,
    changed_at: Instant,
}

impl Ticker {
    pub(crate) fn new() -> Self {
        Self { line: String::new(), changed_at: Instant::now() }
    }

    pub(crate) async fn tick(&mut self, line: String) {
        if !line.is_empty() && line != self.line && self.changed_at.elapsed() >= Duration::from_secs(1) {
            say(&line);
            *self = Self { line, changed_at: Instant::now() };
        }
        tokio::time::sleep(POLL).await;
    }
}

pub(crate) async fn upgrade(asked: &Asked, json: bool) -> Result<ExitCode, Failed> {
    if admin(asked).await?.cluster_version().await? < CLUSTER_VERSION {
        // Each node is asked itself: the metadata may not know yet that one was downgraded.
        let client = connect(&asked.address).await?;
        let members = client.admin().timeout(asked.timeout).topology(false).await?.members();
        let roster = Roster::read(&client, asked.timeout).await?;
        for (node, member) in members {
            let not_joined = || {
                let reason = format!(
                    "{node} has not joined with this build yet: nothing was changed; upgrade it, or try again if it has just started"
                );
                Failed::new(ErrorCode::UpgradeRequired, reason)
            };
            // A member of a former fixed ring has no address until it has joined.
            if member.address.is_empty() {
                return Err(not_joined());
            }
            let connected = roster.connect(node, asked.timeout).await;
            let unreachable = |error| {
                Failed::from(error).reworded(|why| format!("every member must be up, but {node} is not: {why}"))
            };
            let speaks = status_of(&connected.map_err(unreachable)?, asked.timeout).await?.speaks;
            if speaks.min(member.speaks) < SPEAK_VERSION {
                return Err(not_joined());
            }
        }
        commit(Command::Rules { version: CLUSTER_VERSION }, asked).await?;
    }
    print(&if json {
        json!({ "cluster_version": CLUSTER_VERSION }).to_string()
    } else {
        format!("cluster version {CLUSTER_VERSION}")
    });
    Ok(ExitCode::SUCCESS)
}

/// Changes the replication factor of a keyspace (the default one for an empty name) and waits until it is in effect. Returns the Raft log
/// index.
pub(crate) async fn set_replication(name: &str, replication: usize, asked: &Asked) -> Result<u64, Failed> {
    if replication == 0 {
        return Err(Failed::usage("invalid replication factor 0: the minimum is 1"));
    }
    let mut admin = admin(asked).await?;
    let entry = admin.commit(Command::SetReplication { keyspace: name.to_string(), replication }).await?;
    let client = connect(&asked.address).await?;
    let mut ticker = Ticker::new();
    loop {
        match admin.has_replication(name, replication, entry).await {
            Ok(true) => return Ok(entry),
            Ok(false) => ticker.tick(filling(&client, asked).await?).await,
            Err(stormglass_server::Error::Refused(code, reason)) => return Err(Failed::negative(code, reason)),
            Err(error) => return Err(error.into()),
        }
    }
}

/// Accepts the loss, and follows the node's rebuild for as long as it makes progress. Returns the Raft log index.
pub(crate) async fn accept_loss(node: NodeId, asked: &Asked) -> Result<u64, Failed> {
    let entry = commit(Command::AcceptLoss { node }, asked).await?;
    let client = connect(&asked.address).await?;
    let mut ticker = Ticker::new();
    while let Some(placement) = client.admin().timeout(asked.timeout).topology(false).await?.placement()
        && placement.is_filling(node, placement.disk(node).number)
    {
        if ticker.changed_at.elapsed() > asked.timeout {
            say(&format!("{node} will serve once it has copied the surviving data; see `stormglass cluster status`"));
            break;
        }
        ticker.tick(filling(&client, asked).await?).await;
    }
    Ok(entry)
}

/// Removes a drained node: after its hand-over if it is running, at once if it is down. Returns the Raft log index.
pub(crate) async fn remove(node: NodeId, asked: &Asked) -> Result<u64, Failed> {
    let client = connect(&asked.address).await?;
    let mut ticker = Ticker::new();
    loop {
        let placement = client.admin().timeout(asked.timeout).topology(false).await?.placement();
        let drained = placement.filter(|placement| !placement.members().contains(&node));
        let pending = drained.and_then(|placement| placement.pending_sources().get(&node).map(BTreeSet::len));
        // The leader refuses while it hears from a pending source.
        match (commit(Command::RemoveNode { node }, asked).await, pending) {
            (Ok(entry), Some(count)) => {
                say(&format!(
                    "{node} had not handed over {count} partitions: writes below quorum that only it had are lost"
                ));
                return Ok(entry);
            }
            (Err(_), Some(count)) if ticker.changed_at.elapsed() < asked.timeout => {
                ticker.tick(format!("{node} has yet to hand over {count} partitions")).await;
            }
            (Err(failed), _) => return Err(unless_draining(failed, node, asked).await),
            (done, _) => return done,
        }
    }
}

/// Rewords the refusal to remove a node that holds partitions, if the node is being drained already.
pub(crate) async fn unless_draining(failed: Failed, node: NodeId, asked: &Asked) -> Failed {
    if failed.code() != ErrorCode::InvalidState || !failed.is_not_applied() {
        return failed;
    }
    let topology =
        async { Ok::<_, Failed>(connect(&asked.address).await?.admin().timeout(asked.timeout).topology(true).await?) };
    let is_being_drained = |metadata: Metadata| {
        metadata.members().get(&node).is_some_and(|member| member.is_draining)
            && metadata.placement().is_some_and(|placement| placement.members().contains(&node))
    };
    if !topology.await.is_ok_and(is_being_drained) {
        return failed;
    }
    failed.reworded(|_| {
        format!(
            "not applied: {node} is being drained and still holds partitions; `stormglass cluster rebalance` waits \
             until they have moved, then repeat this command"
        )
    })
}
