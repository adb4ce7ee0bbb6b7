//! Whether a member may recover from permanent quorum loss, and the log with which it then starts alone.
//!
//! ```text
//!   before   cluster 51: voters n1 n2 n3; n1 and n2 are lost        no leader can be elected
//!   after    cluster 87, follows 51: voter n3                       n1 and n2 rejoin with new disks; an operator tells other
//!                                                                   survivors to join 87 (`rejoin.rs`)
//! ```
//!
//! Changes known only to the lost voters are lost. The new log starts far beyond any index that a survivor may have, so that it
//! replaces their logs.

use std::time::Duration;

use stormglass_model::outcome::{Error, ErrorCode};
use stormglass_protocol::wire::{LogPosition, PeerState};
use stormglass_raft::{HardState, Membership, Snapshot, Stored};
use stormglass_world::NodeId;

use super::contacts::Contacts;
use super::local::Local;
use super::rejoin::Successors;
use super::survivors::Survivors;

/// Time allowed for an election. Recovering sooner could replace a healthy group.
const ELECTION: Duration = Duration::from_secs(5);

/// How many entries a survivor may be ahead of this node. Small enough that the change history is not swept.
const GAP: u64 = 1 << 13;

/// How many voters are up, how many there are, and whether they can elect a leader. During a change, the outgoing voters count too.
fn count_voters(membership: &Membership, is_up: impl Fn(NodeId) -> bool) -> (usize, usize, bool) {
    let voters = &membership.voters | &membership.outgoing;
    let alive = voters.iter().filter(|voter| is_up(**voter)).count();
    (alive, voters.len(), alive > 0 && membership.is_quorum(is_up))
}

/// Why a recovery from a log that ends at `own` would discard what another reachable member knows.
fn better_survivor(own: LogPosition, others: impl Iterator<Item = (NodeId, PeerState)>) -> Option<String> {
    let (node, state) = others.max_by_key(|(node, state)| (state.has_leader, state.log, std::cmp::Reverse(*node)))?;
    if state.has_leader {
        return Some(format!(
            "the metadata group does not need recovery: {node} has a leader, which this node does not reach"
        ));
    }
    (state.log > own).then(|| format!("{node} has later metadata than this node; run the command on {node}"))
}

/// Fails if a recovery on this node could replace a healthy group, split the cluster, or discard what another survivor knows.
pub(super) fn check(
    local: &Local,
    contacts: &Contacts,
    successors: &Successors,
    survivors: &Survivors,
    is_held_back: bool,
) -> Result<(), Error> {
    let (alive, voters, has_quorum) =
        count_voters(&local.machine.status().membership, |node| !contacts.is_silent(local, node));
    let (code, message) = if local.identity.cluster == 0 {
        (ErrorCode::NoCluster, "this node does not belong to a cluster; run the command on a member".to_string())
    } else if successors.is_joining {
        (ErrorCode::InvalidState, "this node is joining a recovered cluster; restart it to cancel that".to_string())
    } else if local.machine.is_leader() || (has_quorum && !is_held_back) {
        let message = format!(
            "the metadata group does not need recovery: at least {alive} of {voters} voters are up; if some have just failed, retry in a few \
             seconds"
        );
        (ErrorCode::InvalidState, message)
    } else if let Some(advice) = successors.forbids_recovery(local.now()) {
        (ErrorCode::InvalidState, advice)
    } else if let Some(advice) = better_survivor(local.log_position(), survivors.present(local.now())) {
        (ErrorCode::InvalidState, advice)
    } else if contacts.without_leader(local.now()) < ELECTION {
        (ErrorCode::Conflict, "a leader election may still be in progress; retry in a few seconds".to_string())
    } else {
        return Ok(());
    };
    Err(Error::not_applied(code, message))
}

/// Makes this node the only voter of a new cluster, which follows its present one.
pub(super) fn start_alone(local: &mut Local) {
    let status = local.machine.status();
    local.identity.cluster = local.new_id();
    local.is_identity_unsaved = true;
    // A restored node has discarded its log.
    let end = LogPosition { index: status.last_index.max(local.applied), ..local.log_position() };
    local.metadata = local.metadata_at_end_of_log();
    local.metadata.follow(local.identity.cluster, end);
    local.applied = end.index + GAP;
    let term = status.term + 1;
    let membership = Membership::settled([local.node], []);
    let snapshot = Snapshot { index: local.applied, term, membership, data: local.metadata.encode() };
    local.restart_machine(Stored { hard_state: HardState { term, vote: None }, snapshot, entries: Vec::new() });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_most_up_to_date_survivor_recovers() {
        let at = |term, index| LogPosition { term, index };
        let peer = |node, log, has_leader| (NodeId(node), PeerState { log, has_leader, ..PeerState::default() });
        let advice = |others: &[(NodeId, PeerState)]| better_survivor(at(2, 9), others.iter().copied());
        assert_eq!(advice(&[]), None);
        assert_eq!(advice(&[peer(2, at(2, 9), false), peer(3, at(1, 20), false)]), None);
        assert!(advice(&[peer(2, at(2, 10), false), peer(3, at(3, 9), false)]).unwrap().ends_with("on n3"));
        assert!(advice(&[peer(2, at(1, 1), true)]).unwrap().contains("n2 has a leader"));
    }

    #[test]
    fn a_group_that_lost_its_quorum_while_removing_the_lost_voters_needs_recovery() {
        let survivors = Membership::settled([NodeId(1), NodeId(2)], []);
        let joint = Membership { outgoing: (1..=5).map(NodeId).collect(), ..survivors.clone() };
        assert_eq!(count_voters(&joint, |node| node.0 <= 2), (2, 5, false));
        assert_eq!(count_voters(&survivors, |node| node.0 <= 2), (2, 2, true));
    }
}
