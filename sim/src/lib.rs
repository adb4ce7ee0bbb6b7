//! The deterministic simulator and test harness. It runs the real engine and cluster code, and a seed determines every event.
//!
//! The modules, in the order in which a run uses them:
//!
//! ```text
//!   scenario       YAML ─▶ plan ─▶ fault schedule
//!   fault          each fault type, declared once: its YAML, its description and its effect on data; add new types here
//!   yaml           YAML values with units, source positions and errors; used by scenario and fault
//!   swarm          seed ─▶ plan: randomly generated scenarios
//!   world          simulated clocks, disks, network and tasks
//!   workload       chooses the keys that clients access
//!   run            runs nodes, clients and faults, waits for convergence, and produces the verdict
//!   real           runs a scenario against real node processes behind a proxy, with the same checks
//!   history        the operations that clients observed
//!   check          history checkers, one invariant per file
//!   campaign       runs many seeds on all cores, groups failures by cause and shrinks each to a readable scenario
//!   journal        operation histories of other databases, imported (from Jepsen, for example) or generated, for check
//!   cap            measures every choice of N, R and W under every fault type, for the CAP report
//!   crash          every possible power-loss outcome at every I/O boundary of the engine; corruption and I/O errors
//!   syscalls       the same for the system calls of the real binary, recorded with strace
//!   transactions   concurrent engine transactions, checked for dependency cycles
//!   threads        engine stress tests with real threads and a real disk
//!   consensus      randomized executions of the Raft state machine, and exhaustive model checking of small groups
//!   replica_sets   exhaustive model checking of the replica set rules
//!   amplify        amplification model: the engine's compaction picker over tables without data
//!   quantity       parses numbers with unit suffixes
//!   bin/storm      the command line (the separate reports crate renders the results)
//! ```
//!
//! The path of one write: `run::sessions` records the invocation in the `history` at true time and passes the write to the real
//! `cluster::client`. Its frames cross the simulated network to a real node on a simulated machine, whose engine appends and syncs
//! on its simulated disk. The reply completes the operation in the history. A read takes the same path. Every message, disk operation and
//! timer is hashed into the trace. The same scenario and seed give the same trace hash on every machine.
//!
//! `world`, `check`, `history`, `journal`, `fault` and `yaml` re-export packages that know no database; see `docs/architecture.md`.
//!
//! The default feature `tools` enables everything that is not needed to run a scenario. Without it, `cargo replay` compiles much faster.
//!
//! No checker reads the database's own timestamps. Only the runtime depends on madsim.

#![warn(missing_docs, unreachable_pub)]
#![cfg_attr(
    not(feature = "tools"),
    allow(dead_code, reason = "some shared helpers are used only by modules that are compiled out")
)]

#[cfg(feature = "tools")]
pub mod amplify;
#[cfg(feature = "tools")]
pub mod campaign;
#[cfg(feature = "tools")]
pub mod cap;
pub mod check;
#[cfg(feature = "tools")]
pub mod consensus;
#[cfg(feature = "tools")]
pub mod crash;
pub mod quantity;
#[cfg(feature = "tools")]
pub mod real;
#[cfg(feature = "tools")]
pub mod replica_sets;
pub mod run;
pub mod scenario;
pub mod swarm;
#[cfg(feature = "tools")]
pub mod syscalls;
#[cfg(feature = "tools")]
pub mod threads;
#[cfg(feature = "tools")]
pub mod transactions;
pub mod workload;
pub mod world;

pub use stormglass_check::{history, journal};
pub use stormglass_harness::fault;
use stormglass_harness::yaml;
