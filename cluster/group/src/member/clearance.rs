//! Keeps a process at a new address out of the metadata group until it is known not to be an outdated copy of the member.
//!
//! ```text
//!   Pending ─▶ no peer has seen more of this disk ─▶ Cleared
//!           ─▶ one has, and the member is recorded elsewhere ─▶ Withdrawn ─▶ `cluster move` ─▶ Cleared, and rebuilt
//!           ─▶ none has, but the original may still run, with sole replicas ─▶ Ambiguous ─▶ `cluster move` ─▶ Cleared
//! ```
//!
//! The members turn to the new address when the recorded one is silent, but the original may only be paused. Had the copy then
//! acknowledged an entry, the original would look rolled back. `workers/disk_check.rs` decides.

use stormglass_world::NodeId;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Clearance {
    /// It neither votes nor stores entries.
    #[default]
    Pending,
    Cleared,
    /// Nor does it announce its address or respond to probes, so that the members return to the recorded address.
    Withdrawn,
    /// It takes part in Raft, because all members may have crashed and moved, but it neither serves nor changes the recorded address.
    Ambiguous,
}

impl Clearance {
    /// Why a process at `address` waits for the operator, if it does.
    pub fn advice(self, node: NodeId, address: &str) -> Option<String> {
        let what = match self {
            Self::Withdrawn => "this is an outdated copy",
            Self::Ambiguous => "the last shutdown was not clean, so this may be a copy",
            Self::Pending | Self::Cleared => return None,
        };
        Some(format!(
            "{what} of {node}, which is registered at another address; stop it, or if no process runs there, run \
             `stormglass cluster move {node} {address}`"
        ))
    }
}
