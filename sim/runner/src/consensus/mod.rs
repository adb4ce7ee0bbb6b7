//! Checks the Raft state machine against the safety properties of the Raft paper.
//!
//! ```text
//!   group     test nodes with disks and messages             invariants   the paper's five properties, after every event
//!   walk      long, seeded, randomized executions            explore      every state that a small group can reach
//!   script    scripts/*.txt: commands and their expected output, readable as protocol traces
//! ```
//!
//! These tests bypass the simulator. The state machine has no clock, disk or network, so the caller controls all their behaviour,
//! and an execution of 1,500 events takes milliseconds.

mod explore;
mod group;
mod invariants;
#[cfg(test)]
mod script;
mod walk;

pub use explore::{Explored, Scope, explore};
pub use walk::{Walked, walk};
