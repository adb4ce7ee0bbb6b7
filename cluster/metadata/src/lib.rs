//! The metadata of a Stormglass cluster, as a state machine without I/O. `stormglass-group` replicates and stores it. The modules:
//!
//! ```text
//!   compat    the released commands and requests, and the encodings of all of them
//!   coverage  which writes a backup covers
//!   machine   members, placement, keyspaces and settings, and the commands that change them
//! ```

#[doc(hidden)]
pub mod compat;
#[doc(hidden)]
pub mod coverage;
mod machine;

pub use compat::{Applied, Command, NotDone, Proposal, Reply, Request, Stranger};
pub use machine::*;
