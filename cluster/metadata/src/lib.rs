//! The metadata of a Stormglass cluster, as a state machine without I/O. `stormglass-group` replicates and stores it. The modules:
//!
//! ```text
//!   coverage      which writes a backup covers
//!   machine       members, placement, keyspaces and settings, and the commands that change them
//!   ring          partitions and their replicas          replica_set   the rules for changing a replica set
//!   feature       what the newest cluster version adds   log_position  the end of a Raft log
//! ```

pub mod coverage;
mod feature;
mod log_position;
mod machine;
pub mod replica_set;
pub mod ring;

pub use feature::Feature;
pub use log_position::LogPosition;
pub use machine::*;
