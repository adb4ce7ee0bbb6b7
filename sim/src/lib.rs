//! The deterministic simulator and its tools. It runs the real engine and cluster code, and a seed determines every event.
//!
//! This crate builds `storm`, and re-exports the library under its released paths. The code is in nested packages:
//!
//! ```text
//!   cli       stormglass-sim       the program
//!   tools     stormglass-tools     campaigns, crash states, model checking, the CAP and amplification reports, real nodes
//!   runner    stormglass-runner    scenarios, their generator, and one run of the database with its checks
//!   harness   stormglass-harness   faults
//!   check     stormglass-check     histories and their checkers
//! ```
//!
//! See `docs/architecture.md`. The documentation of [`stormglass_runner`] follows the path of one write.

pub use stormglass_check::{history, journal};
pub use stormglass_harness::fault;
pub use stormglass_runner::{check, run, scenario, swarm, workload, world};
pub use stormglass_tools::explain;
pub use stormglass_tools::{
    amplify, campaign, cap, consensus, crash, quantity, real, replica_sets, syscalls, threads, transactions,
};
