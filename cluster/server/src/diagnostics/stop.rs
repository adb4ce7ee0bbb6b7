//! Decides whether a node can be stopped now: every keyspace and the metadata group must keep their quorums without it.
//!
//! ```text
//!   the other nodes that are ready, intact and reach each other ─┬─▶ the read and write level of every partition?
//!                                                                └─▶ a majority of the voters?
//!   does the node hold writes that it has yet to hand over?
//! ```
//!
//! The answer reserves nothing: two callers can each be told that their node may stop.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::Serialize;
use serde_json::Value;
use stormglass_node::client::Client;
use stormglass_node::coordinator::{Demand, Shortfall, majority};
use stormglass_node::metadata::{Keyspaces, Request};
use stormglass_node::outcome::ErrorCode;
use stormglass_node::ring::Placement;
use stormglass_node::upgrade::needs_full_stop;
use stormglass_node::world::NodeId;

use super::gather::{Connections, summaries};
use super::health::NodeSummary;
use crate::Error;
use crate::members::{Roster, status_of};

/// Whether a node can be stopped.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct StopVerdict {
    /// The node's name.
    pub node: String,
    /// Whether `reasons` is empty.
    pub ok_to_stop: bool,
    /// What would fail, followed by the other nodes that cannot stand in.
    pub reasons: Vec<String>,
}

/// What the decision is based on.
struct Cluster<'a> {
    placement: &'a Placement,
    keyspaces: &'a Keyspaces,
    voters: &'a [NodeId],
    /// Why a read through the metadata leader failed, if it did.
    metadata_failure: Option<String>,
    nodes: &'a [NodeSummary],
}

/// Asks all members whether the cluster can do without `node`. Keyspaces in `ignored` may become unavailable.
///
/// # Errors
///
/// The node or an ignored keyspace does not exist, or the node of `client` cannot report the topology.
pub async fn ok_to_stop(
    client: &Client,
    connections: &Connections,
    (node, ignored): (NodeId, &[String]),
    timeout: Duration,
) -> Result<StopVerdict, Error> {
    // A read through the leader proves that the group has a quorum now.
    let read = Request::Read { prefix: "cluster".to_string(), after: String::new(), stale: false };
    let metadata_failure = client.admin().timeout(timeout).metadata(read).await.err().map(|failure| failure.message);
    let topology = client.admin().timeout(timeout).topology(metadata_failure.is_some()).await?;
    let Some(placement) = topology.placement() else {
        return Err(Error::Refused(ErrorCode::NoCluster, "the node that was asked belongs to no cluster".to_string()));
    };
    if !topology.members().contains_key(&node) {
        return Err(Error::Refused(ErrorCode::NotFound, format!("{node} is not a member of this cluster")));
    }
    let keyspaces = topology.keyspaces();
    if let Some(name) = ignored.iter().find(|name| keyspaces.get(name).is_none()) {
        let reason = format!("keyspace `{}` does not exist", name.escape_debug());
        return Err(Error::Refused(ErrorCode::KeyspaceNotFound, reason));
    }
    let nodes = summaries(&Roster::read(client, timeout).await?, connections).await;
    let voters = status_of(client, timeout).await?.voters;
    let cluster = Cluster { placement: &placement, keyspaces, voters: &voters, metadata_failure, nodes: &nodes };
    let mut reasons = cluster.reasons_against(node, ignored);
    if needs_full_stop(topology.version()) {
        reasons.push(format!(
            "the cluster is at version {}, so the node would not serve with this build; upgrade by a full stop",
            topology.version()
        ));
    }
    Ok(StopVerdict { node: node.to_string(), ok_to_stop: reasons.is_empty(), reasons })
}

impl Cluster<'_> {
    fn reasons_against(&self, node: NodeId, ignored: &[String]) -> Vec<String> {
        let others = || self.nodes.iter().filter(|seen| seen.node != node);
        let unfit: BTreeMap<NodeId, String> =
            others().filter_map(|seen| Some((seen.node, self.unfitness(seen, node)?))).collect();
        let able: BTreeSet<NodeId> =
            others().map(|seen| seen.node).filter(|other| !unfit.contains_key(other)).collect();
        let demands = [Demand::of_writes, Demand::of_reads].map(|of| of(self.placement, self.keyspaces));
        let shortfalls = demands.iter().flatten().filter_map(|demand| without(demand.shortfall(&able)?, ignored));
        let mut reasons: Vec<String> = shortfalls.map(|shortfall| format!("without {node}, {shortfall}")).collect();
        let voters = self.voters.len();
        let needed = majority(self.voters.len());
        let left = self.voters.iter().filter(|voter| able.contains(voter)).count();
        if let Some(failure) = &self.metadata_failure {
            reasons.push(format!("the metadata group has no quorum now: {failure}"));
        } else if left < needed {
            reasons.push(format!(
                "without {node}, the metadata group has {left} of {voters} voters ready, and needs {needed}"
            ));
        }
        if !reasons.is_empty() {
            reasons.extend(unfit.iter().map(|(other, why)| format!("{other} {why}")));
        }
        if let Some(partitions) = self.placement.pending_sources().get(&node) {
            let count = partitions.len();
            reasons
                .push(format!("{node} has yet to hand over {count} partitions: it may hold the only copy of a write"));
        }
        reasons
    }

    /// Why a node cannot be relied on while `stopped` is away.
    fn unfitness(&self, seen: &NodeSummary, stopped: NodeId) -> Option<String> {
        let summary = match seen.ready() {
            Ok(summary) => summary,
            Err(why) => return Some(why),
        };
        if let Some(corruption) = summary["corruption"].as_str() {
            return Some(format!("has {corruption}"));
        }
        let name = Value::from(seen.node.to_string());
        let misses_it = |summary: &Value| summary["away"].as_array().is_some_and(|away| away.contains(&name));
        let witness = self.nodes.iter().find(|other| other.node != stopped && other.ready().is_ok_and(misses_it))?;
        Some(format!("is down according to {}", witness.node))
    }
}

/// What is left of a shortfall without the ignored keyspaces.
fn without(mut shortfall: Shortfall, ignored: &[String]) -> Option<Shortfall> {
    let is_default = shortfall.keyspaces.is_empty();
    shortfall.keyspaces.retain(|name| !ignored.contains(name));
    (is_default || !shortfall.keyspaces.is_empty()).then_some(shortfall)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// The reasons against stopping n1 of five nodes that all hold every key. The other summaries are those of healthy nodes.
    fn reasons(voters: &[u16], summaries: &[(u16, Value)]) -> Vec<String> {
        let members: Vec<NodeId> = (1..=5).map(NodeId).collect();
        let seen = |node: &NodeId| {
            let summary = summaries.iter().find(|(of, _)| *of == node.0);
            let summary = summary.map_or(json!({ "ready": true }), |(_, summary)| summary.clone());
            NodeSummary { node: *node, address: String::new(), summary: Ok(summary) }
        };
        let placement = &Placement::new(1, &members, 5, 8).unwrap();
        let keyspaces = &Keyspaces::default();
        let nodes: &Vec<NodeSummary> = &members.iter().map(seen).collect();
        let voters: &Vec<NodeId> = &voters.iter().copied().map(NodeId).collect();
        Cluster { placement, keyspaces, voters, metadata_failure: None, nodes }.reasons_against(NodeId(1), &[])
    }

    #[test]
    fn the_voters_need_a_majority_even_if_the_data_has_one() {
        let hung = [(2, json!({ "ready": false, "not_ready_reason": "the disk is hung" }))];
        assert!(reasons(&[1, 2, 3], &[]).is_empty() && reasons(&[1, 3, 4], &hung).is_empty());
        assert_eq!(
            reasons(&[1, 2, 3], &hung),
            [
                "without n1, the metadata group has 1 of 3 voters ready, and needs 2",
                "n2 is not ready: the disk is hung"
            ]
        );
    }

    #[test]
    fn a_node_that_responds_may_still_be_unable_to_stand_in() {
        let corrupt = (4, json!({ "ready": true, "corruption": "1 corrupt block" }));
        let old_build_rebuilding = (5, json!({ "can_write": true, "filling": "0 of 8 partitions" }));
        let misses_n5 = (3, json!({ "ready": true, "away": ["n5"] }));
        for second in [old_build_rebuilding, misses_n5] {
            let reasons = reasons(&[1, 2, 3], &[corrupt.clone(), second]);
            assert_eq!(reasons[0], "without n1, 8 of 8 partitions have too few replicas for a quorum");
            assert!(reasons[1].starts_with("n4 has 1 corrupt") && reasons[2].starts_with("n5 is"), "{reasons:?}");
        }
        assert!(reasons(&[1, 2, 3], &[corrupt, (1, json!({ "ready": true, "away": ["n5"] }))]).is_empty());
    }
}
