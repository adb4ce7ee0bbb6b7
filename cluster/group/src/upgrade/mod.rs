//! Opens the data of a cluster below version 5. The operator stops all nodes and starts this build, which does the rest.
//!
//! ```text
//!   a fixed ring derives its metadata ─▶ Raft elects a leader, and commits the old log's tail by the old rules
//!       ─▶ every member that answers runs this build ─▶ the leader logs `UpgradeOffline` ─▶ version 5 in a new epoch: nodes serve
//! ```
//!
//! Until then a node has no placement, so it serves no data, its workers wait, and its leader logs nothing else. No other code need
//! know how an old cluster behaved. Rows, hints and feeds are not rewritten. What they may still hold is read where it is used:
//!
//! | old form | reader | sample |
//! |---|---|---|
//! | log entries, and results as text | `metadata`: `entry.rs`, `rules.rs`, `stored_text.rs` | all; the simulated disks |
//! | a migration without a tag | `node`: `kinds/documents/versions.rs` | 161a69c; the simulated disks |
//! | index entries without summaries | `model`: `documents/summary.rs` | 161a69c |
//! | a causal context without a fingerprint | `model`: `versioning/context.rs` | its unit tests |
//! | changes in the head of a feed | `node`: `feed/mod.rs` | ccebf750; the simulated disks |
//! | a stream without a span | `dynamodb`: `table/stream.rs` | ccebf750 |
//! | a backup without a manifest or metadata | `node`: `backup/store.rs`, `restore/source.rs` | e59ae59, 161a69c |
//! | long range bounds in the WAL | `engine`: `format/operation.rs` | its unit tests |
//!
//! The samples are the archives in `.ci/released`. `sim/tests/old_disks.rs` opens the simulated disks under crashes.

mod census;
pub mod fixed_ring;

use stormglass_metadata::ring::{Handover, Placement};
use stormglass_metadata::{Member, Metadata, OLDEST_SERVED_VERSION, newest_supported};

pub(crate) use self::census::{Census, Step};

/// Whether this is the metadata of a cluster that has yet to be upgraded.
pub(crate) fn is_pending(metadata: &Metadata) -> bool {
    metadata.plan().is_some() && needs_full_stop(metadata.version())
}

/// Whether nodes of this build serve a cluster of this version only after a full stop.
pub fn needs_full_stop(version: u32) -> bool {
    version < OLDEST_SERVED_VERSION
}

/// Whether a placement is from before the upgrade, so that no node may serve in it.
pub(crate) fn is_outdated(placement: &Placement) -> bool {
    placement.handover().map(Handover::cluster_version).is_none_or(needs_full_stop)
}

/// Whether 0.1.2 or earlier may have run on this disk. Those builds announce the number of its openings as its incarnation.
pub(crate) fn counts_every_opening(metadata: &Metadata) -> bool {
    is_pending(metadata) && metadata.version() < 3
}

/// Whether the first voters must be those with the lowest ids, because every founder must compute the same as 0.1.2 does.
pub(crate) fn takes_first_voters<'a>(founders: impl Iterator<Item = &'a Member>) -> bool {
    newest_supported(founders) < 3
}
