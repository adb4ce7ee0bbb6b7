//! Exhaustive model checking of replica set reconfiguration. All protocol decisions come from `cluster::replica_set`. The model
//! supplies every possible behaviour of the disks, the network and the metadata group.
//!
//! ```text
//!   scope      the initial set, the sequence of target sets, and the disks that may be lost
//!   state      each disk's row and stored epoch, the current epoch, one operation in progress, and what clients have observed
//!   rule       disables one rule; the search must then find a counterexample
//! ```
//!
//! One completed operation and one read are enough. A violation consists of a completed write (or a read that returned it) and
//! a later read that misses it. Other operations matter only through the rows they leave on disks, so the step *any disk may get the
//! row at any time* covers any number of other writes, repairs, delayed messages and crashed coordinators.

mod explore;
pub mod handover;
mod rule;
mod state;

pub use explore::{Explored, Scope, explore};
pub use rule::Rule;
