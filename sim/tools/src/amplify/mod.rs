//! The compaction simulator: estimates an LSM tree's write, read and space amplification by running the engine's own compaction
//! picker on SSTables that hold no data.
//!
//! ```text
//!   workload ─▶ memtables ─▶ tree: engine::compaction::pick ─▶ merge of expected contents ─▶ bytes written by source
//!                                                            popularity, contents
//!   evidence, structures   the model compared with the engine and theory; the engine's metadata overhead
//!   real     runs the real engine on the same workload, to validate the model
//! ```
//!
//! An SSTable is modeled as a key range and a write count. Its key count follows from the key distribution, and its size from entry
//! sizes measured on the real engine. Terabytes therefore take milliseconds, and no parameter is fitted to the results.

mod arrivals;
pub mod compare;
mod config;
mod contents;
pub mod evidence;
mod existing;
mod facts;
mod merge;
mod pace;
mod popularity;
pub mod real;
mod simulate;
mod stalls;
pub mod steady;
pub mod structures;
pub mod sustained;
pub mod textbook;
mod tree;
mod workload;

pub use arrivals::{Arrivals, Burst};
pub use config::Config;
pub use contents::Habits;
pub use existing::{Found, found};
pub use facts::{Progress, facts};
pub use merge::Sizes;
pub use pace::{Pace, Paced, Sample, simulate_paced};
pub use popularity::Distribution;
pub use simulate::{Held, Outcome, simulate};
pub use stalls::{Odds, odds};
pub use tree::{Traffic, Way};
pub use workload::{Load, Workload};
