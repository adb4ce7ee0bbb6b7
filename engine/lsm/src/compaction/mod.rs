//! Compaction: choosing which tables to merge, and merging them. `pick` uses only sizes and key ranges; it does no I/O and reads no clock.
//!
//! ```text
//!   shape + strategy + context ── pick ──▶ job ── rewrite ──▶ edit ── apply ──▶ shape
//!                              └─ debt ──▶ the backlog, used to throttle writes
//! ```
//!
//! The engine and the compaction simulator call the same functions; the simulator adds up sizes instead of merging tables.
//!
//! **Ordering invariant**: a newer version of a key lies above an older one (in a lower-numbered level, or in a newer run of the same
//! level). A job must therefore include every overlapping table between its newest input and its output. `pick` asserts this.
//!
//! `strategy` defines the target shape, `job` describes a compaction, `pick` chooses one, `filters` allocates Bloom filter memory, and
//! `rewrite` executes a merge and checks that no entry was lost. `pace` sizes its reads and appends.

mod filters;
mod job;
mod pace;
mod pick;
mod rewrite;
mod strategy;
mod undeleted;

pub use crate::shape::{Added, Edit, HasFacts, LEVELS_MOST, Misfit, Place, Run, Shape, TableFacts, applied, apply};
pub use filters::{false_positive_rate, filter_millibits};
pub use job::{Claim, Input as JobInput, Job, Kind, Reason};
pub(crate) use pace::{Pace, pause_for_commit};
pub use pick::{Context, Cursors, Debt, debt, pick};
pub(crate) use rewrite::{Books, Input, Output, OutputPlan, Surroundings, rewrite};
pub use strategy::{Fifo, LazyLeveled, Leveled, Strategy, StrategyError, Tiered};
pub(crate) use undeleted::Survivors;
