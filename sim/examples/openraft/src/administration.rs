//! What an operator does with a node: changes of membership, triggers, runtime switches and inspection.
//!
//! Only a leader's changes of membership succeed.

use std::collections::BTreeSet;
use std::time::Duration;

use openraft::{ChangeMembers, EmptyNode, Raft};
use raft_parts::{draw_voters, members};
use stormglass_harness::{Error, Host, NodeId, Rng, always, setting};

use crate::Types;

pub const ACTIONS: &[&str] = &[
    "elect",
    "heartbeat",
    "snapshot",
    "purge_log",
    "pause_ticks",
    "pause_heartbeats",
    "pause_elections",
    "inspect",
    "initialize_others",
];

/// Forms the cluster, and then changes it now and then.
pub async fn change_members(host: Host, raft: Raft<Types>) {
    let mut rng = host.rng("voters");
    if host.id() == NodeId(1) {
        // It fails after a restart, when the cluster exists.
        let _ = raft.initialize(members(&host)).await;
    }
    loop {
        host.sleep(Duration::from_millis(rng.within(100..3_000))).await;
        let voters = draw_voters(&host, &mut rng);
        if setting("removes_nodes") {
            drop(add_and_remove(&host, &raft, voters, &mut rng).await);
        } else {
            drop(change(&raft, ChangeMembers::ReplaceAllVoters(voters), true).await);
        }
    }
}

/// Brings back the nodes that were removed, and then makes any kind of change. The `chosen` nodes stay.
async fn add_and_remove(host: &Host, raft: &Raft<Types>, chosen: BTreeSet<u64>, rng: &mut Rng) -> Result<(), Error> {
    let membership = raft.server_metrics().borrow().membership_config.clone();
    for node in members(host).into_iter().filter(|node| membership.membership().get_node(node).is_none()) {
        raft.add_learner(node, EmptyNode {}, rng.chance(1, 2)).await?;
    }
    let others = &members(host) - &chosen;
    let request = match rng.below(5) {
        0 => ChangeMembers::AddVoterIds(chosen),
        1 => ChangeMembers::AddVoters(chosen.into_iter().map(|node| (node, EmptyNode {})).collect()),
        2 => ChangeMembers::RemoveVoters(others),
        3 => ChangeMembers::RemoveNodes(others),
        _ => ChangeMembers::ReplaceAllVoters(chosen),
    };
    change(raft, request, rng.chance(1, 2)).await
}

/// A change that succeeds must have had its effect.
async fn change(raft: &Raft<Types>, request: ChangeMembers<u64, EmptyNode>, retains: bool) -> Result<(), Error> {
    let membership =
        raft.change_membership(request.clone(), retains).await?.membership.expect("a change returns its membership");
    // Removing learners leaves a joint configuration as it is.
    let keeps_voters = matches!(request, ChangeMembers::RemoveNodes(_));
    always("a change ends with one set of voters", keeps_voters || membership.get_joint_config().len() == 1);
    let voters: BTreeSet<u64> = membership.voter_ids().collect();
    let has_effect = match request {
        ChangeMembers::AddVoterIds(added) => added.is_subset(&voters),
        ChangeMembers::AddVoters(added) => added.keys().all(|node| voters.contains(node)),
        ChangeMembers::RemoveVoters(removed) => removed.is_disjoint(&voters),
        ChangeMembers::RemoveNodes(removed) => removed.iter().all(|node| membership.get_node(node).is_none()),
        ChangeMembers::ReplaceAllVoters(new) => new == voters,
        other => unreachable!("{other:?} is never drawn"),
    };
    always("a change of membership has its effect", has_effect);
    Ok(())
}

pub async fn act(host: &Host, raft: &Raft<Types>, action: &str) -> Result<(), Error> {
    let switch = |is_on| match action {
        "pause_ticks" => raft.runtime_config().tick(is_on),
        "pause_heartbeats" => raft.runtime_config().heartbeat(is_on),
        _ => raft.runtime_config().elect(is_on),
    };
    match action {
        "elect" => raft.trigger().elect().await?,
        "heartbeat" => raft.trigger().heartbeat().await?,
        "snapshot" => raft.trigger().snapshot().await?,
        "purge_log" => raft.trigger().purge_log(u64::MAX - 1).await?,
        "initialize_others" => {
            let others = &members(host) - &[host.id().0.into()].into();
            always("a node founds no cluster without itself", raft.initialize(others).await.is_err());
        }
        "inspect" => inspect(raft).await?,
        _ => {
            switch(false);
            host.sleep(Duration::from_secs(1)).await;
            switch(true);
        }
    }
    Ok(())
}

/// What the metrics have reported must be true when the node is asked afterwards.
async fn inspect(raft: &Raft<Types>) -> Result<(), Error> {
    let (data, vote) = (raft.data_metrics().borrow().clone(), raft.server_metrics().borrow().vote);
    let (committed, later_vote) = raft.with_raft_state(|state| (state.committed, *state.vote_ref())).await?;
    always("a vote never moves back", later_vote >= vote);
    always("only committed entries are applied", data.last_applied <= committed);
    always("a node with a log is initialized", raft.is_initialized().await? || data.last_log.is_none());
    let snapshot = raft.get_snapshot().await?.and_then(|snapshot| snapshot.meta.last_log_id);
    always("a reported snapshot can be fetched", snapshot >= data.snapshot);
    Ok(())
}
