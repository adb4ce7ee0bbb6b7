//! Campaigns of the database's scenarios: many seeds on all cores, with the failures grouped by cause and shrunk.
//!
//! ```text
//!   scenarios  files, or the generator, as a campaign of the shared driver (`stormglass_harness::campaign`)
//!   coverage   abstract states reached by a run; coverage-guided scenarios derive from runs that reached new states
//!   matrix     which faults overlapped which features
//!   shrink     a failing scenario ─▶ a minimal one that fails the same way ─▶ failures  failures/*.yaml
//!   diff       where two traces diverge
//! ```
//!
//! The caller supplies the function that runs a scenario, so this module can be tested without running the database. One run in twenty
//! is executed twice and must produce the same trace, because a nondeterministic failure cannot be reproduced.

mod aimed;
mod coverage;
pub mod diff;
mod failures;
#[cfg(test)]
mod fixtures;
mod matrix;
mod scenarios;
pub mod shrink;
#[cfg(test)]
mod tests;

pub use aimed::{ProbeCounts, Searched, search_from, search_watched};
pub use failures::{Reproducer, ShrinkSettings, write_reproducers};
pub use matrix::read_matrix;
pub use scenarios::{ScenarioCampaign, Scenarios, Search, catch_harness_panic, run_scenario};
pub use stormglass_harness::campaign::INVARIANT;
pub use stormglass_harness::campaign::{
    Cause, Folder, FolderError, Identity, InvalidShard, Item, Judgement, NAMED_MAX, Outcome, ScenarioSummary, Shard,
    Signature, Summary, Work, unmet,
};
