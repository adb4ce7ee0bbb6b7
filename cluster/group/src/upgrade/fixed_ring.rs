//! Gives the fixed ring of 0.1.1 a metadata group.
//!
//! Every node derives the same bootstrap state from its file, so a majority is enough. That state must not change by a byte: some
//! nodes may have derived it with an earlier release.
//!
//! Files for the same cluster may list different addresses, as when a machine calls itself `localhost`. So the cluster starts without
//! addresses, and each node reports those that it has for the others.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use serde_json::Value;
use stormglass_metadata::ring::Token;
use stormglass_metadata::{Answer, Command, Founding, Member, Request};
use stormglass_model::outcome::Error;
use stormglass_world::any::BoxFuture;
use stormglass_world::{AnyClusterWorld, Clock, NodeId, World};

use crate::listened::is_wildcard;

/// The name prefix of member documents.
const MEMBER: &str = "member/";

/// The protocol version assumed for the members, regardless of their current builds.
const SPOKEN_BEFORE: u32 = 1;

/// The timeout and the retry delay for reporting an address.
const RETRY: Duration = Duration::from_secs(1);

/// The bootstrap state of the ring with these nodes.
pub fn founding(nodes: &[NodeId], replication: usize, partitions: u32) -> Founding {
    let names: Vec<String> = nodes.iter().map(ToString::to_string).collect();
    let fingerprint = format!("{} replication {replication} partitions {partitions}", names.join(" "));
    let cluster = Token::of(fingerprint.as_bytes()).0.max(1);
    let member = |node: &NodeId| {
        let disk = Token::of(format!("{node} of {cluster:016x}").as_bytes()).0.max(1);
        (*node, Member { address: String::new(), disk, speaks: SPOKEN_BEFORE, ..Member::default() })
    };
    Founding { cluster, members: nodes.iter().map(member).collect(), replication, partitions, follows_nodes: false }
}

/// Reports this node's configured addresses for the members that have none in the metadata, until all have one.
/// `execute` runs a request in the metadata group, with the ids of a client and its request, and a timeout.
pub async fn report_addresses<'a>(
    world: AnyClusterWorld,
    own: NodeId,
    configured: BTreeMap<NodeId, String>,
    execute: impl Fn(Request, (u64, u64), Duration) -> BoxFuture<'a, Result<Answer, Error>>,
) {
    let client = world.rng("addresses").next_u64();
    let mut number = 0;
    loop {
        let read = Request::Read { prefix: MEMBER.to_string(), after: String::new(), stale: true };
        let members = match execute(read, (client, 0), RETRY).await {
            Ok(Answer::Documents { documents, .. }) => documents,
            _ => BTreeMap::new(),
        };
        let missing = missing_addresses(&members, own, &configured);
        if !members.is_empty() && missing.is_empty() {
            return;
        }
        for node in missing {
            number += 1;
            let command = Command::MoveNode { node, address: configured[&node].clone(), instead_of: String::new() };
            // Another node may have reported it first. Other failures are retried.
            let _ = execute(Request::Change(command), (client, number), RETRY).await;
        }
        world.clock().sleep_until(world.clock().now() + RETRY).await;
    }
}

/// Members without an address for which this node's configuration has a usable one. The node's own address, and loopback addresses in
/// a multi-machine cluster, may not work for other nodes.
fn missing_addresses(
    members: &BTreeMap<String, Value>,
    own: NodeId,
    configured: &BTreeMap<NodeId, String>,
) -> Vec<NodeId> {
    let without_address = members.iter().filter(|(_, member)| member["address"] == "");
    let nodes = without_address.filter_map(|(name, _)| name.strip_prefix(MEMBER)?.parse().ok());
    let is_one_machine = configured.values().all(|address| is_local(address));
    let is_for_all = |node: &NodeId, address| *node != own && (is_one_machine || !is_local(address));
    let is_alone = members.len() == 1;
    nodes.filter(|node| configured.get(node).is_some_and(|address| is_alone || is_for_all(node, address))).collect()
}

/// Whether an address reaches only the machine that uses it.
fn is_local(address: &str) -> bool {
    let host = address.rsplit_once(':').map_or(address, |(host, _)| host).trim_matches(['[', ']']);
    host == "localhost" || is_wildcard(address) || host.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What n1 reports, if it has these addresses for n1 to n3.
    fn reported(recorded: &[(&str, &str)], configured: [&str; 3]) -> Vec<NodeId> {
        let member =
            |(node, address): &(&str, &str)| (format!("member/{node}"), serde_json::json!({ "address": address }));
        let configured = (1..).map(NodeId).zip(configured.map(String::from)).collect();
        missing_addresses(&recorded.iter().map(member).collect(), NodeId(1), &configured)
    }

    #[test]
    fn a_node_reports_the_addresses_of_its_peers_and_its_own_only_when_alone() {
        let configured = ["localhost:1", "h2:1", "h3:1"];
        assert_eq!(reported(&[("n1", ""), ("n2", ""), ("n3", "h3:1")], configured), [NodeId(2)]);
        assert_eq!(reported(&[("n1", ""), ("n9", "")], configured), []);
        assert_eq!(reported(&[("n1", "")], configured), [NodeId(1)]);
    }

    #[test]
    fn a_loopback_address_is_advertised_only_if_all_nodes_are_on_one_machine() {
        let all = [("n1", ""), ("n2", ""), ("n3", "")];
        assert_eq!(reported(&all, ["h1:1", "127.0.0.1:2", "h3:1"]), [NodeId(3)]);
        assert_eq!(reported(&all, ["localhost:1", "127.0.0.1:2", "[::1]:3"]), [NodeId(2), NodeId(3)]);
    }
}
