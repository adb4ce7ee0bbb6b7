//! The members of a cluster as operator commands reach them.
//!
//! An address is no identity: a node of another cluster may be listening there, so every connection checks which node answers.

use std::collections::BTreeMap;
use std::time::Duration;

use stormglass_node::client::Client;
use stormglass_node::world::NodeId;
use stormglass_node::world::real::RealClusterWorld;

use crate::cluster_commands::{members, status_of};
use crate::output::Failed;

type Connection = Client<RealClusterWorld>;

/// The members of one cluster, with their addresses.
#[derive(Debug, Clone)]
pub(crate) struct Roster {
    /// 0 for a cluster without a metadata group.
    pub(crate) cluster: u64,
    pub(crate) addresses: BTreeMap<NodeId, String>,
}

impl Roster {
    /// Reads the roster from the node that `client` is connected to.
    pub(crate) async fn read(client: &mut Connection, timeout: Duration) -> Result<Self, Failed> {
        let addresses = members(client, timeout).await?.into_iter().map(|(node, member)| (node, member.address));
        Ok(Self { addresses: addresses.collect(), cluster: status_of(client, timeout).await?.cluster })
    }

    /// Connects to a member, and fails if another node answers. A member with an empty disk belongs to no cluster yet, and is accepted.
    pub(crate) async fn connect(&self, node: NodeId, timeout: Duration) -> Result<Connection, Failed> {
        let address = self.addresses.get(&node).ok_or_else(|| Failed::usage(format!("{node} is not a member")))?;
        let (world, found) = crate::wiring::dial(address).await?;
        let mut client = Client::new(world, found);
        let cluster = if self.cluster == 0 { 0 } else { status_of(&mut client, timeout).await?.cluster };
        if ![0, self.cluster].contains(&cluster) {
            return Err(Failed::environment(format!("{found} of cluster {cluster:016x} answers at {address}")));
        }
        if found != node {
            return Err(Failed::environment(format!("{found} answers at {address} instead of {node}")));
        }
        Ok(client)
    }
}
