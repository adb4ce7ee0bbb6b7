//! The survey behind the CAP report: measures each combination of N, R and W under each fault type, over many runs.
//!
//! ```text
//!   cell     N, R, W, fault ──▶ scenario text ──▶ plan             `storm run` replays the same text
//!   measure  plan, seed ──▶ run ──▶ history ──▶ CapRun             raw counts and percentiles
//!   survey   cells x runs on all cores, round-robin so that an interrupted survey is balanced
//!   theory   properties that must hold for every seed: quorum intersection, unavailability of small sides, ...
//! ```
//!
//! The reports crate computes the ratios, confidence intervals and charts.

mod cell;
mod facts;
mod measure;
mod survey;
mod theory;

pub use cell::{Case, Condition, Keys};
pub use cell::{LEVELS, SIZES, Settings};
pub use facts::facts_of_cases;
pub use survey::Done;
pub use survey::survey_cases;
