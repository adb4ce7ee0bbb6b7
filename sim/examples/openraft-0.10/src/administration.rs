//! What an operator does with a node: changes of membership, triggers, runtime switches and inspection.
//!
//! Only a leader's changes of membership succeed.

use std::collections::BTreeSet;
use std::time::Duration;

use openraft10::async_runtime::watch::WatchReceiver as _;
use openraft10::{ChangeMembers, EmptyNode, Membership, Precondition, Raft};
use raft_parts::{draw_voters, members};
use stormglass_harness::{Error, Host, NodeId, Rng, always, setting};
use tokio::time::sleep;

use crate::Node;
use crate::store::Store;
use crate::types::Types;

pub const ACTIONS: &[&str] = &[
    "elect",
    "heartbeat",
    "snapshot",
    "purge_log",
    "transfer_leader",
    "write_blank",
    "tick",
    "reset_backoff",
    "refresh_server_state",
    "pause_ticks",
    "pause_heartbeats",
    "pause_elections",
    "switch_pre_vote",
    "inspect",
    "wait_for_recovery",
];

/// Forms the cluster, and then changes it now and then.
pub async fn change_members(host: Host, raft: Raft<Types, Store>) {
    let mut rng = host.rng("voters");
    if host.id() == NodeId(1) {
        // It fails after a restart, when the cluster exists.
        let _ = raft.initialize(Membership::new_with_defaults(vec![members(&host)], [])).await;
    }
    loop {
        sleep(Duration::from_millis(rng.within(100..3_000))).await;
        let voters = draw_voters(&host, &mut rng);
        if setting("removes_nodes") {
            drop(add_and_remove(&host, &raft, voters, &mut rng).await);
        } else if rng.chance(1, 4) {
            let _ = raft.change_membership(ChangeMembers::AddVoterIds(voters), true).await;
        } else {
            let _ = raft.change_membership(ChangeMembers::ReplaceAllVoters(voters), true).await;
        }
    }
}

/// Brings back the nodes that were removed, and then makes any kind of change. The `chosen` nodes stay.
async fn add_and_remove(
    host: &Host,
    raft: &Raft<Types, Store>,
    chosen: BTreeSet<u64>,
    rng: &mut Rng,
) -> Result<(), Error> {
    let known: BTreeSet<u64> = raft.voter_ids().chain(raft.learner_ids()).collect();
    for node in &members(host) - &known {
        raft.add_learner(node, EmptyNode {}, rng.chance(1, 2)).await?;
    }
    let others = &members(host) - &chosen;
    let change = match rng.below(5) {
        0 => ChangeMembers::AddVoterIds(chosen),
        1 => ChangeMembers::AddVoters(chosen.into_iter().map(|node| (node, EmptyNode {})).collect()),
        2 => ChangeMembers::RemoveVoters(others),
        3 => ChangeMembers::RemoveNodes(others),
        _ => ChangeMembers::ReplaceAllVoters(chosen),
    };
    // Removing learners leaves a joint configuration as it is.
    let keeps_voters = matches!(change, ChangeMembers::RemoveNodes(_));
    let last_membership_log_id = *raft.metrics().borrow_watched().membership_config.log_id();
    let precondition = rng.chance(1, 2).then_some(Precondition::LastMembershipLogId { last_membership_log_id });
    let response = raft.change_membership_if(change, rng.chance(1, 2), precondition).await?;
    always(
        "a change ends with one set of voters",
        keeps_voters || response.membership.is_some_and(|it| it.get_joint_config().len() == 1),
    );
    Ok(())
}

pub async fn act(node @ Node { host, raft, .. }: &Node, action: &str) -> Result<(), Error> {
    let (trigger, switches) = (raft.trigger(), raft.runtime_config());
    let switch = |is_on| match action {
        "pause_ticks" => switches.tick(is_on),
        "pause_heartbeats" => switches.heartbeat(is_on),
        _ => switches.elect(is_on),
    };
    match action {
        "elect" => trigger.elect(switches.is_pre_vote_enabled()).await?,
        "heartbeat" => trigger.heartbeat().await?,
        "snapshot" => trigger.snapshot().await?,
        "purge_log" => trigger.purge_log(u64::MAX - 1).await?,
        "transfer_leader" => {
            trigger.transfer_leader(1 + host.now().as_nanos() / 1_000 % host.nodes().len() as u64).await?;
        }
        "write_blank" => _ = raft.write_blank().await?,
        "tick" => trigger.tick().await?,
        "reset_backoff" => trigger.reset_backoff(members(host)).await?,
        "refresh_server_state" => trigger.refresh_server_state(None, None).await?,
        "switch_pre_vote" => switches.pre_vote(!switches.is_pre_vote_enabled()),
        "inspect" => inspect(node).await?,
        "wait_for_recovery" => {
            let metrics = raft.wait_for_recovery(Some(Duration::from_secs(5))).await?;
            always("a recovered node has applied its log", metrics.last_applied.is_some());
        }
        _ => {
            switch(false);
            sleep(Duration::from_secs(1)).await;
            switch(true);
        }
    }
    Ok(())
}

/// What the watchers have reported must be true when the node is asked afterwards.
async fn inspect(Node { raft, .. }: &Node) -> Result<(), Error> {
    let (applied, committed) = (raft.watch_apply_progress().get(), raft.watch_commit_progress().get());
    let (snapshot, vote) = (raft.watch_snapshot_progress().get(), raft.watch_vote_progress().get());
    let has_log = raft.data_metrics().borrow_watched().last_log.is_some();
    let (later_vote, last) = raft.with_raft_state(|state| (*state.vote_ref(), state.log_ids.last().copied())).await?;
    // A restarted leader marks its vote as uncommitted in memory, so only the term and the node are compared.
    always("a vote never moves back", vote.is_none_or(|vote| later_vote.leader_id >= vote.leader_id));
    always("a committed entry is in the log", committed <= last);
    always("a node with a log is initialized", raft.is_initialized().await? || !has_log);
    let in_machine = raft.with_state_machine(|store| Box::pin(async { store.applied() })).await?;
    always("a reported entry has been applied", in_machine >= applied);
    let stored = raft.get_snapshot().await?.and_then(|snapshot| snapshot.meta.last_log_id);
    always("a reported snapshot can be fetched", stored >= snapshot);
    Ok(())
}
