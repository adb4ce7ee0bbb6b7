//! `stormglass cluster status`: the metadata leader, and each member's state and Raft log position.
//! Every member is queried, because each knows only its own applied index.

use std::collections::BTreeMap;
use std::process::ExitCode;

use serde_json::json;
use stormglass_node::metadata::{GroupStatus, Member, PeerIdentity};
use stormglass_node::world::NodeId;
use stormglass_node::world::real::RealClusterWorld;
use stormglass_server::members::{Roster, describe_copy, members, status_of};

use super::STATUS;
use super::durability::Transitions;
use crate::arguments::Asked;
use crate::connection::connect;
use crate::error::{Failed, query_failed};
use crate::output::{print, say, wrapped};

pub(crate) async fn status(asked: &Asked, json: bool) -> Result<ExitCode, Failed> {
    let mut client = connect(&asked.address).await?;
    let own = status_of(&mut client, asked.timeout).await.map_err(query_failed)?;
    let members = members(&mut client, asked.timeout).await.map_err(query_failed)?;
    describe_copy(&mut client, asked.timeout)
        .await
        .map_err(query_failed)?
        .iter()
        .for_each(|copy| say(&format!("stormglass: {copy}")));
    // Query every node: only the leader knows the followers' log positions, and only each node its applied index and rebuild progress.
    let mut all: BTreeMap<NodeId, GroupStatus> = BTreeMap::new();
    let mut filling: BTreeMap<NodeId, String> = BTreeMap::new();
    let mut corruption: BTreeMap<NodeId, String> = BTreeMap::new();
    let roster = Roster::read(&mut client, asked.timeout).await.map_err(query_failed)?;
    for node in members.keys() {
        if let Ok(mut client) = roster.connect::<RealClusterWorld>(*node, STATUS).await
            && let Ok(status) = status_of(&mut client, STATUS).await
        {
            all.insert(*node, status);
            let facts = client.status(STATUS).await.unwrap_or_default();
            corruption
                .extend(facts.iter().find(|(name, _)| name == "corruption").map(|(_, what)| (*node, what.clone())));
            filling
                .extend(facts.into_iter().find(|(name, _)| name == "filling").map(|(_, progress)| (*node, progress)));
        }
    }
    let leads = |status: &&GroupStatus| status.role == "leader" && status.cluster == own.cluster;
    let leader = all.values().filter(leads).max_by_key(|status| status.term).cloned();
    let topology = client.topology(asked.timeout, true).await.unwrap_or_default();
    let transitions = Transitions::of(&topology);
    if json {
        let status = json!({
            "asked": own, "members": members, "nodes": all, "filling": filling, "corruption": corruption,
            "transitions": transitions,
        });
        print(&status.to_string());
        return Ok(ExitCode::SUCCESS);
    }
    if own.cluster == 0 {
        print(&format!(
            "{} is not a member of a cluster yet.\nA former member is readmitted automatically.\n\
             A new node joins with `stormglass cluster add`.\nOnly a new cluster needs `stormglass cluster init`.",
            own.node
        ));
        return Ok(ExitCode::SUCCESS);
    }
    let seen = leader.as_ref().unwrap_or(&own);
    let leads = leader.as_ref().map_or("no leader".to_string(), |leader| format!("{} leads", leader.node));
    print(&format!("cluster {:016x}, epoch {}, term {}: {leads}", seen.cluster, seen.epoch, seen.term));
    seen.elected.iter().flat_map(|elected| wrapped(&format!("last election: {elected}"))).for_each(|line| print(&line));
    // Omit the zone column if no member has a zone.
    let widest = members.values().map(|member| member.zone.len()).max().unwrap_or(0);
    let zone =
        |name: &str| if widest == 0 { String::new() } else { format!("{name:<width$}", width = widest.max(4) + 2) };
    print(&format!(
        "\n{:<6}{:<22}{}{:<9}{:>9}{:>9}{:>8}  state",
        "node",
        "address",
        zone("zone"),
        "role",
        "log",
        "applied",
        "behind"
    ));
    for (node, member) in &members {
        let part = match node {
            _ if leader.as_ref().is_some_and(|leader| leader.node == *node) => "leader",
            _ if seen.voters.contains(node) => "voter",
            _ if seen.learners.contains(node) => "learner",
            _ => "-",
        };
        let own = all.get(node);
        // The leader records 0 for a follower that has not responded since the election.
        let held = own.map(|own| own.last).or(seen.held.get(node).copied().filter(|held| *held > 0));
        let text = |number: Option<u64>| number.map_or("?".to_string(), |number| number.to_string());
        let behind = held.map(|held| seen.last.saturating_sub(held));
        let state = match filling.get(node) {
            _ if own.is_some_and(|own| !topology.admits_build(own.speaks)) => "build is too old".to_string(),
            Some(progress) => format!("is rebuilding: {progress}"),
            None if corruption.contains_key(node) => format!("has {}", corruption[node]),
            None => state((*node, seen.cluster), member, own, seen.strangers.get(node)),
        };
        let log = text(held);
        let applied = text(own.map(|own| own.applied));
        let behind = text(behind);
        print(&format!(
            "{:<6}{:<22}{}{part:<9}{log:>9}{applied:>9}{behind:>8}  {state}",
            node.to_string(),
            member.address,
            zone(&member.zone)
        ));
    }
    transitions.print();
    Ok(ExitCode::SUCCESS)
}

fn state(
    (node, cluster): (NodeId, u64),
    member: &Member,
    own: Option<&GroupStatus>,
    mismatch: Option<&PeerIdentity>,
) -> String {
    match (own, mismatch) {
        (_, Some(mismatch)) if ![0, cluster].contains(&mismatch.cluster) => {
            format!("belongs to cluster {:016x}", mismatch.cluster)
        }
        (_, Some(_)) => {
            format!("{node} has a new disk; it is readmitted once a majority commits without the old one")
        }
        (None, _) if member.is_draining => "draining, unreachable".to_string(),
        (None, _) => "unreachable".to_string(),
        (Some(own), _) if own.cluster == 0 => "has an empty disk; waiting for a leader to readmit it".to_string(),
        (Some(own), _) if own.stopped.is_some() => own.stopped.clone().unwrap_or_default(),
        _ if member.disk == 0 => "has not joined yet".to_string(),
        (Some(own), _) if own.disk != member.disk => {
            "was restored or has a different disk; waiting to be readmitted".to_string()
        }
        _ if member.is_draining => "draining".to_string(),
        _ => "well".to_string(),
    }
}
