//! Tests your own system in a deterministic simulator: crashes, torn writes, partitions and wrong clocks, all drawn from one seed.
//!
//! Implement [`System`], which starts a node, and [`Workload`], which performs an operation on it. [`Simulation::main`] is then a
//! program with the commands `run`, `fuzz`, `shrink` and `determinism`, and [`Simulation::assert_holds`] is a test.
//! `sim/docs/your-system.md` is the tutorial.
//!
//! The modules:
//!
//! ```text
//!   system, host   what you implement, and what a node is given        executor   what runs its tasks
//!   declared       its constants, for the generator and for scenario files
//!   isolation      a process and a watchdog for each run
//!   scenario       a cluster, a workload and faults, in YAML            generate   seed ─▶ scenario
//!   simulation     runs, checks, reports and the command line           campaign   many seeds, of anything
//!
//!   fault          each fault type, declared once                       yaml, file, errors   values with units, and their errors
//!   schedule       faults ─▶ times and nodes                            inject, panics       carries them out; catches panics
//!   load           machines, spikes, and the checks against a twin run
//! ```
//!
//! The lower group is shared with the scenarios of the Stormglass database. What is hidden from this documentation is not a stable API.

#![warn(missing_docs)]

#[expect(missing_docs, reason = "for the simulator's other packages")]
pub mod aim;
pub mod campaign;
mod declared;
mod difference;
pub mod errors;
mod executor;
#[expect(missing_docs, reason = "for the simulator's other packages")]
pub mod fault;
pub mod file;
mod generate;
mod host;
pub mod inject;
mod isolation;
#[expect(missing_docs, reason = "for the simulator's other packages")]
pub mod load;
pub mod panics;
mod scenario;
pub mod schedule;
mod simulation;
mod system;
#[expect(missing_docs, reason = "for the simulator's other packages")]
pub mod yaml;

pub use bytes::Bytes;
pub use reports::facts::{RunFacts, Verdict};
pub use serde_json::{Value, json};
pub use stormglass_runtime::{self as runtime, BlockingFile, CountingAllocator, Listener, Stream};
pub use stormglass_world::{self as world, Limit, NodeId, Rng, invariant, probe};

pub use self::executor::Executor;
pub use self::executor::Spawner;
pub use self::host::{Host, log_prefix, setting, true_time};
pub use self::scenario::Scenario;
pub use self::simulation::{CampaignResults, Cause, Limits, Run, Simulation};
pub use self::system::{
    Call, Custom, CustomWorkload, Draw, Error, FAULTS, Model, Operation, Reply, Request, Setting, System, Workload,
    always, sometimes,
};
