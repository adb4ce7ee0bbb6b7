//! The survey behind the CAP report: measures each combination of N, R and W under each fault type, over many runs.
//!
//! ```text
//!   cell     N, R, W, fault ──▶ scenario text ──▶ plan             `storm run` replays the same text
//!   surveyed additional cells for siblings, linearizable registers and Raft group settings
//!   measure  plan, seed ──▶ run ──▶ history ──▶ CapRun             raw counts and percentiles
//!   survey   cells x runs on all cores, round-robin so that an interrupted survey is balanced
//!   theory   properties that must hold for every seed: quorum intersection, unavailability of small sides, ...
//! ```
//!
//! The reports crate computes the ratios, confidence intervals and charts.

mod cell;
mod compat;
mod facts;
mod measure;
mod survey;
mod surveyed;
mod theory;

pub use cell::{Cell, Fault, LEVELS, SIZES, Settings, cells};
pub use facts::facts;
pub use measure::measure;
pub use survey::{Done, survey};
pub use surveyed::{Surveyed, surveyed};
