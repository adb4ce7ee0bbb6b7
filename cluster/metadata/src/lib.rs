//! The metadata of a Stormglass cluster, as a state machine without I/O. `stormglass-group` replicates and stores it. The modules:
//!
//! ```text
//!   coverage  which writes a backup covers
//!   machine   members, placement, keyspaces and settings, and the commands that change them
//! ```

#[doc(hidden)]
pub mod coverage;
mod machine;

pub use machine::*;
