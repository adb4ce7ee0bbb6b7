//! The state with which a member of a new cluster begins.
//! Every founder derives the same one from the bootstrap record.

use stormglass_metadata::{Founding, Metadata};
use stormglass_raft::{HardState, Membership, Snapshot, Stored};
use stormglass_world::NodeId;

use crate::store::Identity;
use crate::voters;

/// The initial on-disk state of a bootstrap member, with its applied index.
pub(super) fn begin(
    node: NodeId,
    founding: &Founding,
) -> Result<(Identity, Stored, Metadata, u64), stormglass_metadata::Unreadable> {
    let metadata = Metadata::found(founding).map_err(|error| stormglass_metadata::Unreadable {
        name: "bootstrap record".to_string(),
        reason: error.to_string(),
    })?;
    let disk = founding.members.get(&node).map_or(0, |member| member.disk);
    assert!(disk != 0, "{node} must be a member of the cluster that it bootstraps");
    let membership: Membership = voters::founders(&metadata.members());
    // Entry 1 represents the bootstrap state, so members that join later must receive it as a snapshot.
    let snapshot = Snapshot { index: 1, term: 1, membership, data: metadata.encode() };
    let stored = Stored { hard_state: HardState { term: 1, vote: None }, snapshot, entries: Vec::new() };
    Ok((Identity { cluster: founding.cluster, disk }, stored, metadata, 1))
}
