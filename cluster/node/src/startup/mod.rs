//! The checks that run before a node or an embedded database opens its directory, and their errors.
//! `ownership.rs` records who a directory belongs to.

pub(crate) mod file_copy;
pub(crate) mod ownership;

use crate::metadata;
use crate::ring::PlacementError;

/// Why a node failed to start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The storage engine failed to open.
    #[error(transparent)]
    Engine(#[from] engine::Error),
    /// The node's metadata Raft member failed to open.
    #[error(transparent)]
    Metadata(#[from] metadata::OpenError),
    /// The configured placement is invalid.
    #[error(transparent)]
    Placement(#[from] PlacementError),
    /// The cluster state stored on disk cannot be decoded.
    #[error(
        "cannot read the placement stored in the data directory ({reason}); it may have been written by a newer version"
    )]
    PlacementRecord {
        /// Why.
        reason: String,
    },
    /// The data directory belongs to another node, cluster or embedded database.
    #[error(
        "{directory} holds the data of {found}, not of {expected}; use another directory, or the configuration \
         that it was created with"
    )]
    OtherOwner {
        /// The data directory.
        directory: String,
        /// The owner recorded in the directory.
        found: String,
        /// The owner that tried to open it.
        expected: String,
    },
}
