//! Runs one scenario of the Stormglass database in the simulator, and checks it. `sim` re-exports these modules.
//!
//! The modules, in the order in which a run uses them:
//!
//! ```text
//!   scenario       YAML ─▶ plan ─▶ fault schedule
//!   swarm          seed ─▶ plan: randomly generated scenarios
//!   world          simulated clocks, disks, network and tasks, set up for this database
//!   workload       chooses the keys that clients access
//!   run            runs nodes, clients and faults, waits for convergence, and produces the verdict
//!   check          history checkers, one invariant per file
//!   consensus      bare Raft state machines, without the simulator
//! ```
//!
//! The path of one write: `run::sessions` records the invocation in the `history` at true time and passes the write to the real
//! client. Its frames cross the simulated network to a real node on a simulated machine, whose engine appends and syncs
//! on its simulated disk. The reply completes the operation in the history. A read takes the same path. Every message, disk operation and
//! timer is hashed into the trace. The same scenario and seed give the same trace hash on every machine.
//!
//! No checker reads the database's own timestamps. What is hidden from this documentation is for `sim`, and is not a stable API.

pub mod check;
pub mod consensus;
pub mod run;
pub mod scenario;
pub mod swarm;
pub mod workload;
pub mod world;

use stormglass_check::history;
use stormglass_harness::{fault, yaml};
