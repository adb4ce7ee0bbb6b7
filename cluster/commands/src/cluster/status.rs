//! `stormglass cluster status`: the metadata leader, and each member's state and Raft log position.
//! Every member is queried, because each knows only its own applied index.

use std::collections::BTreeMap;
use std::process::ExitCode;
use std::time::Duration;

use serde::Serialize;
use serde_json::json;
use stormglass_node::metadata::{GroupStatus, Member, PeerIdentity};
use stormglass_node::world::NodeId;
use stormglass_server::members::{Roster, describe_copy, members, status_of};

use super::STATUS;
use super::condition::{Condition, Facts};
use super::durability::Transitions;
use crate::arguments::Asked;
use crate::connection::{connect, wait_for};
use crate::error::{Failed, query_failed};
use crate::output::{print, say, wrapped, wrapped_at};

/// How long a member's health check waits for the other replicas. Their responses do not affect its state.
const PROBE: Duration = Duration::from_millis(100);

const COLUMNS: usize = 80;

/// What the reachable members report. Only the leader knows the followers' log positions, and only each member the rest.
struct Survey {
    all: BTreeMap<NodeId, GroupStatus>,
    facts: BTreeMap<NodeId, Facts>,
    /// A commit index that every member has had time to apply.
    committed: u64,
}

impl Survey {
    async fn take(roster: &Roster, nodes: impl Iterator<Item = NodeId>, asked: &GroupStatus) -> Self {
        let mut all = BTreeMap::new();
        let mut facts = BTreeMap::new();
        let mut clients = BTreeMap::new();
        for node in nodes {
            let Ok(client) = roster.connect(node, STATUS).await else { continue };
            let Ok(status) = status_of(&client, STATUS).await else { continue };
            let reported = match client.admin().timeout(PROBE).health().await {
                Ok(reported) => reported,
                Err(_) => client.admin().timeout(STATUS).status().await.unwrap_or_default(),
            };
            all.insert(node, status);
            facts.insert(node, Facts::from_iter(reported));
            clients.insert(node, client);
        }
        let is_ours = |status: &GroupStatus| status.cluster == asked.cluster;
        let committed = all.values().filter(|status| is_ours(status)).map(|status| status.committed).max().unwrap_or(0);
        let is_behind = |status: &GroupStatus| is_ours(status) && status.applied < committed;
        // A healthy member is an entry behind for a moment after each commit.
        wait_for(STATUS, async || {
            for (node, client) in &mut clients {
                if is_behind(&all[node])
                    && let Ok(status) = status_of(client, STATUS).await
                {
                    all.insert(*node, status);
                }
            }
            (!all.values().any(is_behind)).then_some(())
        })
        .await;
        Self { all, facts, committed }
    }
}

/// A member's state, and its cause if the state does not give it.
#[derive(Serialize)]
struct State {
    state: String,
    reason: Option<String>,
}

impl State {
    /// Prints a member's line of the table, which starts with `columns`.
    fn print(&self, columns: &str) {
        match &self.reason {
            Some(reason) if self.state == Condition::NOT_READY && columns.len() + reason.len() <= COLUMNS => {
                print(&format!("{columns}{reason}"));
            }
            reason => {
                print(&format!("{columns}{}", self.state));
                let lines = reason.iter().flat_map(|reason| wrapped_at(reason, COLUMNS - 6));
                lines.for_each(|line| print(&format!("      {line}")));
            }
        }
    }
}

pub(crate) async fn status(asked: &Asked, json: bool) -> Result<ExitCode, Failed> {
    let client = connect(&asked.address).await?;
    let own = status_of(&client, asked.timeout).await.map_err(query_failed)?;
    let members = members(&client, asked.timeout).await.map_err(query_failed)?;
    describe_copy(&client, asked.timeout)
        .await
        .map_err(query_failed)?
        .iter()
        .for_each(|copy| say(&format!("stormglass: {copy}")));
    let roster = Roster::read(&client, asked.timeout).await.map_err(query_failed)?;
    let Survey { all, facts, committed } = Survey::take(&roster, members.keys().copied(), &own).await;
    let fact_of_all = |name: &str| -> BTreeMap<NodeId, &String> {
        facts.iter().filter_map(|(node, facts)| Some((*node, facts.get(name)?))).collect()
    };
    let filling = fact_of_all("filling");
    let corruption = fact_of_all("corruption");
    let leads = |status: &&GroupStatus| status.role == "leader" && status.cluster == own.cluster;
    let leader = all.values().filter(leads).max_by_key(|status| status.term).cloned();
    let topology = client.admin().timeout(asked.timeout).topology(true).await.unwrap_or_default();
    let transitions = Transitions::of(&topology);
    let seen = leader.as_ref().unwrap_or(&own);
    let is_moving = topology.placement().is_some_and(|placement| placement.is_moving());
    let out_of_service = fact_of_all("out_of_service");
    let state_of = |node: &NodeId, member: &Member| {
        let own = all.get(node);
        let transition = match filling.get(node) {
            _ if own.is_some_and(|own| !topology.admits_build(own.speaks)) => Some("build is too old".to_string()),
            Some(progress) if is_moving && !out_of_service.contains_key(node) => {
                Some(format!("is receiving partitions: {progress}"))
            }
            Some(progress) => Some(format!("is rebuilding: {progress}")),
            None if corruption.contains_key(node) => Some(format!("has {}", corruption[node])),
            None => membership((*node, seen.cluster), member, own, seen.strangers.get(node)),
        };
        let condition = facts.get(node).and_then(Condition::of_disk);
        // A faulty disk holds up any transition, while a transition explains why a member lags or does not serve.
        if let (None, Some(state)) = (&condition, transition) {
            return State { state, reason: None };
        }
        let condition = condition
            .or_else(|| Condition::of_service(facts.get(node)?))
            .or_else(|| Condition::of_log(own?.applied, committed));
        match condition {
            Some(Condition { state, reason }) => {
                let reason = if member.is_draining { format!("draining; {reason}") } else { reason };
                State { state: state.to_string(), reason: Some(reason) }
            }
            None => State { state: if member.is_draining { "draining" } else { "well" }.to_string(), reason: None },
        }
    };
    let states: BTreeMap<NodeId, State> =
        members.iter().map(|(node, member)| (*node, state_of(node, member))).collect();
    if json {
        let status = json!({
            "asked": own, "members": members, "nodes": all, "filling": filling, "corruption": corruption,
            "transitions": transitions, "states": states, "cluster": format!("{:016x}", own.cluster),
        });
        print(&status.to_string());
        return Ok(ExitCode::SUCCESS);
    }
    if own.cluster == 0 {
        print(&format!(
            "{} is not a member of a cluster yet.\nA former member is readmitted automatically.\n\
             At a new address, it first needs `stormglass cluster move`.\n\
             A new node joins with `stormglass cluster add`.\nOnly a new cluster needs `stormglass cluster init`.",
            own.node
        ));
        return Ok(ExitCode::SUCCESS);
    }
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
        let log = text(held);
        let applied = text(own.map(|own| own.applied));
        let behind = text(behind);
        states[node].print(&format!(
            "{:<6}{:<22}{}{part:<9}{log:>9}{applied:>9}{behind:>8}  ",
            node.to_string(),
            member.address,
            zone(&member.zone)
        ));
    }
    transitions.print();
    Ok(ExitCode::SUCCESS)
}

/// The state of a member that is unreachable, or does not take part with the disk that the cluster knows.
fn membership(
    (node, cluster): (NodeId, u64),
    member: &Member,
    own: Option<&GroupStatus>,
    mismatch: Option<&PeerIdentity>,
) -> Option<String> {
    Some(match (own, mismatch) {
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
        _ => return None,
    })
}
