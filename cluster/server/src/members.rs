//! Connections to the members of a cluster.
//!
//! A node of another cluster may be listening at a member's address, so every connection checks which node answers.

use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use serde_json::Value;
use stormglass_client::tls::ClientSecurity;
use stormglass_node::client::Client;
use stormglass_node::metadata::{Answer, GroupStatus, Member, Request};
use stormglass_node::world::NodeId;
use stormglass_node::world::real::{Guard, RealClusterWorld};

use crate::Error;

/// The metadata group's status, as the connected node sees it.
pub async fn status_of(client: &Client, timeout: Duration) -> Result<GroupStatus, Error> {
    match client.admin().timeout(timeout).metadata(Request::Status).await? {
        Answer::Status(status) => Ok(*status),
        other => Err(Error::Unavailable(format!("unexpected reply from the node: {other:?}"))),
    }
}

/// The members according to the connected node's local metadata, which may be stale.
pub async fn members(client: &Client, timeout: Duration) -> Result<BTreeMap<NodeId, Member>, Error> {
    let read = Request::Read { prefix: "member/".to_string(), after: String::new(), stale: true };
    let Answer::Documents { documents, .. } = client.admin().timeout(timeout).metadata(read).await? else {
        return Ok(BTreeMap::new());
    };
    let member = |(name, member): (String, Value)| {
        Some((name.strip_prefix("member/")?.parse().ok()?, serde_json::from_value(member).ok()?))
    };
    Ok(documents.into_iter().filter_map(member).collect())
}

/// Explains that the connected node is not the member whose metadata it has, as after a restore; `None` if it is.
pub async fn describe_copy(client: &Client, timeout: Duration) -> Result<Option<String>, Error> {
    let GroupStatus { node, disk, .. } = status_of(client, timeout).await?;
    let member = members(client, timeout).await?.remove(&node).filter(|member| ![0, disk].contains(&member.disk));
    Ok(member.map(|_| format!("this {node} was restored or replaced and has not joined a cluster yet; its member list is that of the original cluster")))
}

/// The members of one cluster, with their addresses.
#[derive(Debug, Clone)]
pub struct Roster {
    /// 0 for a cluster without a metadata group.
    pub(crate) cluster: u64,
    pub(crate) addresses: BTreeMap<NodeId, String>,
}

impl Roster {
    /// The members, in order.
    pub fn nodes(&self) -> impl Iterator<Item = NodeId> {
        self.addresses.keys().copied()
    }

    /// Reads the roster from the node that `client` is connected to.
    pub async fn read(client: &Client, timeout: Duration) -> Result<Self, Error> {
        let addresses = members(client, timeout).await?.into_iter().map(|(node, member)| (node, member.address));
        Ok(Self { addresses: addresses.collect(), cluster: status_of(client, timeout).await?.cluster })
    }

    /// Connects to a member, and fails if another node answers. A member with an empty disk is not a member of a cluster yet, and is accepted.
    pub async fn connect(&self, node: NodeId, timeout: Duration) -> Result<Client, Error> {
        let address = self.addresses.get(&node).ok_or_else(|| Error::Invalid(format!("{node} is not a member")))?;
        let (world, found) = dial(address).await?;
        let client = pinned(world, found);
        let cluster = if self.cluster == 0 { 0 } else { status_of(&client, timeout).await?.cluster };
        if ![0, self.cluster].contains(&cluster) {
            return Err(Error::Unavailable(format!("{found} of cluster {cluster:016x} answers at {address}")));
        }
        if found != node {
            return Err(Error::Unavailable(format!("{found} answers at {address} instead of {node}")));
        }
        Ok(client)
    }
}

/// How this process connects to nodes. A command has one credential, and so has a node.
static SECURITY: OnceLock<Arc<dyn Guard>> = OnceLock::new();

/// Makes every later [`dial`] of this process use TLS. Call it at most once.
pub fn dial_securely(security: ClientSecurity) {
    assert!(SECURITY.set(Arc::new(security)).is_ok(), "a process has one credential");
}

/// A new client's world, and the node that answers at `address`. That may list several, separated by commas, which are tried in order.
pub async fn dial(address: &str) -> Result<(RealClusterWorld, NodeId), Error> {
    let addresses: Vec<&str> = address.split(',').map(str::trim).collect();
    if let Some(address) = addresses.iter().find(|address| !address.contains(':') || address.contains('/')) {
        let reason = format!("invalid node address `{address}`: expected HOST:PORT, such as 127.0.0.1:7101");
        return Err(Error::Invalid(reason));
    }
    if let [only] = addresses[..] {
        return dial_one(only).await;
    }
    let mut reasons = Vec::new();
    for address in addresses {
        match tokio::time::timeout(FAILOVER_TIMEOUT, dial_one(address)).await {
            Ok(Err(error)) if !error.code().is_denial() => reasons.push(error.to_string()),
            Ok(connected) => return connected,
            Err(_) => reasons.push(format!("no node answers at {address}")),
        }
    }
    Err(Error::Unavailable(reasons.join("; ")))
}

/// A client without a session, whose requests all have the dialled node as their coordinator.
pub fn pinned(world: RealClusterWorld, node: NodeId) -> Client {
    Client::builder().pinned().without_session().in_world(world, node, &[])
}

/// How long one of several addresses may take to answer.
const FAILOVER_TIMEOUT: Duration = Duration::from_secs(1);

async fn dial_one(address: &str) -> Result<(RealClusterWorld, NodeId), Error> {
    RealClusterWorld::connect_through(address, SECURITY.get().cloned()).await.map_err(|ending| {
        let explained = |why: &dyn std::fmt::Display| format!("cannot connect to a node at {address}: {why}");
        match ending.refusal() {
            Some(refusal) => Error::Refused(refusal.code, explained(&refusal.message)),
            None => Error::Unavailable(explained(&ending)),
        }
    })
}
