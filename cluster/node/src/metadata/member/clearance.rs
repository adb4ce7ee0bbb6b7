//! Keeps a process at a new address out of the metadata group until it is known not to be an outdated copy of the member.
//!
//! ```text
//!   Pending ─▶ no peer has seen more of this disk ─▶ Cleared
//!           ─▶ one has, and the member is recorded elsewhere ─▶ Withdrawn ─▶ `cluster move` ─▶ Cleared, and rebuilt
//! ```
//!
//! The members turn to the new address when the recorded one is silent, but the original may only be paused. Had the copy then
//! acknowledged an entry, the original would look rolled back. `workers/disk_check.rs` decides.

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum Clearance {
    /// It neither votes nor stores entries.
    #[default]
    Pending,
    Cleared,
    /// Nor does it announce its address or respond to probes, so that the members return to the recorded address.
    Withdrawn,
}
