//! Anti-entropy repair: finds and reconciles diverged replicas, transferring only the rows that differ.
//!
//! ```text
//!   partition 7   one page of rows after the other, in key order, at most 1 MiB each
//!
//!   leader  ReplicaCompare "a".."f", root 8f3a ─▶ n2   the same root      ─▶ nothing                     60 bytes for a page
//!                                              ─▶ n3   a different root   ─▶ its leaves
//!           ReplicaMissing leaves 3 9, digests ─▶ n3   returns the rows that the leader lacks, and requests rows 4 and 17
//!           ReplicaHeal    rows 4 and 17       ─▶ n3   stored
//! ```
//!
//! Each page has a Merkle tree (`merkle_tree.rs`): rows, leaves that each sum the digests of about thirty rows, and a root. Very recent rows are
//! excluded because they may still be in flight. A page is repeated until a round stores nothing, so rows lost during repair are found
//! in the same pass. All steps are idempotent.
//!
//! The first live replica in the preference list leads.
//! `anti_entropy.rs` drives the repair; `replica/compare.rs` serves its requests.

mod anti_entropy;
mod comparison;
mod inventories;
mod pass;

pub(crate) use anti_entropy::{AntiEntropy, Repairs};
pub(crate) use pass::{Pass, Passes};
