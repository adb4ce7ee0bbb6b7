//! The tools of the simulator beyond a single run. `sim` re-exports them, and `storm` is their command line.
//!
//! The modules:
//!
//! ```text
//!   real           runs a scenario against real node processes behind a proxy, with the same checks
//!   campaign       runs many seeds on all cores, groups failures by cause and shrinks each to a readable scenario
//!   explain        names the faults and settings behind a failure, and draws what led to it
//!   cap            measures every choice of N, R and W under every fault type, for the CAP report
//!   crash          every possible power-loss outcome at every I/O boundary of the engine; corruption and I/O errors
//!   syscalls       the same for the system calls of the real binary, recorded with strace
//!   transactions   concurrent engine transactions, checked for dependency cycles
//!   threads        engine stress tests with real threads and a real disk
//!   consensus      randomized executions of the Raft state machine, and exhaustive model checking of small groups
//!   replica_sets   exhaustive model checking of the replica set rules
//!   amplify        amplification model: the engine's compaction picker over tables without data
//!   quantity       parses numbers with unit suffixes
//! ```

pub mod amplify;
pub mod campaign;
pub mod cap;
pub mod crash;
pub mod explain;
pub mod quantity;
pub mod real;
pub mod replica_sets;
pub mod sources;
pub mod syscalls;
pub mod threads;
pub mod transactions;

pub use stormglass_runner::consensus;

use stormglass_check::history;
use stormglass_harness::fault;
use stormglass_runner::{check, run, scenario, swarm, workload, world};
