//! Cluster metadata, replicated with Raft: members, partition placement by epoch, keyspaces and settings.
//! The state machine is in [`stormglass_metadata`], and its replication in [`stormglass_group`].

pub(crate) use stormglass_group::{Clearance, Ties, mark_restored};
pub use stormglass_group::{FOLDER, Group, OpenError, View};
pub use stormglass_metadata::*;
