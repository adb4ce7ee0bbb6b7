//! The reports that answer for the user's own workload. `storm` is their command line; nothing here is a stable API.
//!
//! The modules, in the order of data flow:
//!
//! ```text
//!   source        a workload from YCSB properties, a CSV trace or a cluster's statistics
//!   file          the workload file: a scenario's cluster, machines and workload, with targets
//!     ├─▶ replication   which replication factor and levels meet the targets; the staleness curve
//!     ├─▶ compaction    which strategy fits the disk
//!     └─▶ capacity      goodput and latency against offered load
//!   calibration   fits the simulator's CPU costs to measurements of real nodes
//!   skew          Zipf distributions over many keys
//!   words         numbers in sentences
//!   work          jobs, the time limit and progress
//! ```
//!
//! Each report first produces figures, and then words them as a `reports::advice::Advice`. Without a time limit, the same file gives
//! the same figures on every machine.

pub mod calibration;
pub mod capacity;
pub mod compaction;
pub mod file;
pub mod replication;
mod skew;
pub mod source;
mod words;
pub mod work;
