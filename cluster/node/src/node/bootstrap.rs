//! Bootstraps a cluster from the member list in the configuration.
//!
//! ```text
//!   existing static data   every node derives the same bootstrap state from its file, so a majority is enough
//!   new nodes              the first listed node bootstraps once all are up (`group/src/member/bootstrap.rs`)
//! ```
//!
//! Files for the same cluster may list different addresses, as when a machine calls itself `localhost`. So a cluster of the first kind
//! starts without addresses, and each node reports the addresses that it has for the others.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use stormglass_group::{Group, is_wildcard};
use stormglass_world::World;

use crate::config::NodeConfig;
use crate::context::NodeContext;
use crate::interceptor::WorkerKind;
use crate::metadata::command::{Command, Request};
use crate::metadata::{Answer, ConfiguredNodes, Founding, Member};
use crate::ring::Token;
use crate::worker::{Next, Worker};
use crate::world::NodeId;

/// The name prefix of member documents.
const MEMBER: &str = "member/";

/// The protocol version assumed for static members, regardless of their current builds.
const SPOKEN_BEFORE: u32 = 1;

/// The timeout and the retry delay for reporting an address to the metadata group.
const RETRY: Duration = Duration::from_secs(1);

/// The bootstrap state of a cluster with existing static data. It is identical on every member.
pub(super) fn of_fixed_members(config: &NodeConfig) -> Founding {
    let cluster = Token::of(config.fingerprint().as_bytes()).0.max(1);
    let member = |node: &NodeId| {
        let disk = Token::of(format!("{node} of {cluster:016x}").as_bytes()).0.max(1);
        (*node, Member { address: String::new(), disk, speaks: SPOKEN_BEFORE, ..Member::default() })
    };
    let members = config.nodes.keys().map(member).collect();
    Founding { cluster, members, replication: config.replication, partitions: config.partitions, follows_nodes: false }
}

pub(super) fn nodes_of(config: &NodeConfig, zones: BTreeMap<NodeId, String>, cluster_version: u32) -> ConfiguredNodes {
    let NodeConfig { nodes, replication, partitions, .. } = config;
    ConfiguredNodes {
        addresses: nodes.clone(),
        zones,
        replication: *replication,
        follows_nodes: config.follows_nodes,
        partitions: *partitions,
        cluster_version,
    }
}

/// Reports this node's configured addresses for members that have none in the metadata.
pub(super) struct AddressReporter {
    context: Arc<NodeContext>,
    group: Group,
    /// The client id and the last request number for the metadata group.
    client: u64,
    number: u64,
}

impl AddressReporter {
    pub(super) fn new(context: Arc<NodeContext>, group: Group) -> Self {
        Self { client: context.world.rng("addresses").next_u64(), number: 0, context, group }
    }
}

impl Worker for AddressReporter {
    const KIND: WorkerKind = WorkerKind::AddressReporter;

    async fn step(&mut self) -> Next {
        let config = &self.context.config;
        let group = &self.group;
        group.knows_epoch(1).await;
        let read = Request::Read { prefix: MEMBER.to_string(), after: String::new(), stale: true };
        let documents = match group.execute(read, (self.client, 0), RETRY).await {
            Ok(Answer::Documents { documents, .. }) => documents,
            _ => BTreeMap::new(),
        };
        let lost = lost_members(&documents, config);
        for node in &lost {
            self.number += 1;
            let command =
                Command::MoveNode { node: *node, address: config.nodes[node].clone(), instead_of: String::new() };
            // Another node may have reported it first. Other failures are retried.
            let _ = group.execute(Request::Change(command), (self.client, self.number), RETRY).await;
        }
        if !documents.is_empty() && lost.is_empty() { Next::Stop } else { Next::Sleep(RETRY) }
    }
}

/// Members without an address for which this node's configuration has a usable one. The node's own address, and loopback addresses in
/// a multi-machine cluster, may not work for other nodes.
fn lost_members(documents: &BTreeMap<String, serde_json::Value>, config: &NodeConfig) -> Vec<NodeId> {
    let lost = documents.iter().filter(|(_, member)| member["address"] == "");
    let nodes = lost.filter_map(|(name, _)| name.strip_prefix(MEMBER)?.parse().ok());
    let is_one_machine = config.nodes.values().all(|address| is_local(address));
    let is_for_all = |node: &NodeId, address| *node != config.node && (is_one_machine || !is_local(address));
    let is_alone = documents.len() == 1;
    nodes.filter(|node| config.nodes.get(node).is_some_and(|address| is_alone || is_for_all(node, address))).collect()
}

/// Whether an address reaches only the machine that uses it.
fn is_local(address: &str) -> bool {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']']);
    host == "localhost" || is_wildcard(address) || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    fn config(node: u16, addresses: [&str; 3]) -> NodeConfig {
        let [n1, n2, n3] = addresses;
        let text = format!("node: n{node}\ndata: d\nnodes:\n  n1: {n1}\n  n2: {n2}\n  n3: {n3}\n");
        NodeConfig::parse(Path::new("n.yaml"), &text).unwrap()
    }

    #[test]
    fn static_members_bootstrap_the_same_cluster_whatever_their_configured_addresses() {
        let one = of_fixed_members(&config(1, ["localhost:1", "h2:1", "h3:1"]));
        let other = of_fixed_members(&config(2, ["h1:1", "localhost:1", "h3.example:1"]));
        assert_eq!(one, other);
    }

    #[test]
    fn a_node_reports_the_addresses_of_its_peers_and_its_own_only_when_alone() {
        let config = config(1, ["localhost:1", "h2:1", "h3:1"]);
        let members = |addresses: &[(&str, &str)]| -> BTreeMap<String, serde_json::Value> {
            let member =
                |(node, address): &(&str, &str)| (format!("member/{node}"), serde_json::json!({ "address": address }));
            addresses.iter().map(member).collect()
        };
        assert_eq!(lost_members(&members(&[("n1", ""), ("n2", ""), ("n3", "h3:1")]), &config), [NodeId(2)]);
        assert_eq!(lost_members(&members(&[("n1", ""), ("n9", "")]), &config), []);
        assert_eq!(lost_members(&members(&[("n1", "")]), &config), [NodeId(1)]);
    }

    #[test]
    fn a_loopback_address_is_advertised_only_if_all_nodes_are_on_one_machine() {
        let all =
            ["n1", "n2", "n3"].map(|node| (format!("member/{node}"), serde_json::json!({ "address": "" }))).into();
        assert_eq!(lost_members(&all, &config(1, ["h1:1", "127.0.0.1:2", "h3:1"])), [NodeId(3)]);
        assert_eq!(lost_members(&all, &config(1, ["localhost:1", "127.0.0.1:2", "'[::1]:3'"])), [NodeId(2), NodeId(3)]);
    }
}
